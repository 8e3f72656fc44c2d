"""Handles of batches. See docs/develop/batches.md."""

from collections.abc import AsyncIterator, Iterable, Iterator
from typing import Any, TypeVar

from . import _io
from ._core import Core, check_prepared
from ._durations import Duration
from ._handles import AsyncJobHandle, JobHandle, waiting_for
from ._models import BatchInfo
from ._options import PreparedJob
from ._transport import segment

R = TypeVar("R")


class _Batch:
    def __init__(self, core: Core, name: str) -> None:
        self.name = name
        self._core = core
        self._path = f"/v1/batches/{segment(name)}"
        self._ready_jobs_path = f"/v1/jobs?batch={segment(name)}&states=READY"

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.name!r})"

    def _member(self, job: PreparedJob[Any]) -> PreparedJob[Any]:
        other = check_prepared(job)._options.get("batch", self.name)
        if other != self.name:
            raise ValueError(f"A job of batch '{other}' cannot be added to batch '{self.name}'. Remove its 'batch'.")
        return job._using({"batch": self.name})

    async def _get(self) -> BatchInfo:
        return BatchInfo.from_json(await self._core.transport.call("GET", self._path))

    async def _wait(self, timeout: Duration | None) -> BatchInfo:
        return await self._core.wait(f"Batch '{self.name}'", self._path, BatchInfo.from_json, timeout)

    async def _change(self, verb: str) -> BatchInfo:
        return BatchInfo.from_json(await self._core.transport.call("POST", f"{self._path}:{verb}", {}))


class Batch(_Batch):
    """A group of jobs. Each job needs an ``id`` that is the same in every run, so that a crashed program can resume."""

    def submit(self, job: PreparedJob[R]) -> JobHandle[R]:
        """Adds a job. If the batch already has its ID, that job is left unchanged."""
        return self._core.submit(self._member(job), JobHandle)

    def submit_many(self, jobs: Iterable[PreparedJob[R]]) -> list[JobHandle[R]]:
        """Adds jobs. Raises ``SubmitManyError`` if any job is rejected; it is safe to retry."""
        return self._core.submit_many(map(self._member, jobs), JobHandle)

    def close(self) -> BatchInfo:
        """Lets the batch finish when its last job does."""
        return _io.block_on(self._change("close"))

    def cancel(self) -> BatchInfo:
        """Cancels the batch's jobs, and drops its follow-ups."""
        return _io.block_on(self._change("cancel"))

    def get(self) -> BatchInfo:
        """Returns the batch as it is now."""
        return _io.block_on(self._get())

    def wait(self, timeout: Duration | None = None) -> BatchInfo:
        """Waits until the batch is done or cancelled. Raises TimeoutError after ``timeout``."""
        with waiting_for(self._ready_jobs_path):
            return _io.block_on(self._wait(timeout))

    def watch(self) -> Iterator[BatchInfo]:
        """Yields the batch's counts until it is done or cancelled."""
        return _io.block_on_each(
            self._core.watch(self._path, BatchInfo.from_json), lambda: waiting_for(self._ready_jobs_path)
        )


class AsyncBatch(_Batch):
    """The asynchronous form of ``Batch``."""

    async def submit(self, job: PreparedJob[R]) -> AsyncJobHandle[R]:
        """Adds a job. If the batch already has its ID, that job is left unchanged."""
        return await self._core.submit_async(self._member(job), AsyncJobHandle)

    async def submit_many(self, jobs: Iterable[PreparedJob[R]]) -> list[AsyncJobHandle[R]]:
        """Adds jobs. Raises ``SubmitManyError`` if any job is rejected; it is safe to retry."""
        return await self._core.submit_many_async(map(self._member, jobs), AsyncJobHandle)

    async def close(self) -> BatchInfo:
        """Lets the batch finish when its last job does."""
        return await _io.run(self._change("close"))

    async def cancel(self) -> BatchInfo:
        """Cancels the batch's jobs, and drops its follow-ups."""
        return await _io.run(self._change("cancel"))

    async def get(self) -> BatchInfo:
        """Returns the batch as it is now."""
        return await _io.run(self._get())

    async def wait(self, timeout: Duration | None = None) -> BatchInfo:
        """Waits until the batch is done or cancelled. Raises TimeoutError after ``timeout``."""
        with waiting_for(self._ready_jobs_path):
            return await _io.run(self._wait(timeout))

    def watch(self) -> AsyncIterator[BatchInfo]:
        """Yields the batch's counts until it is done or cancelled."""
        return _io.run_each(
            self._core.watch(self._path, BatchInfo.from_json), lambda: waiting_for(self._ready_jobs_path)
        )
