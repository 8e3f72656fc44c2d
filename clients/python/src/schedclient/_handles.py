"""Handles of submitted jobs."""

import base64
from collections.abc import AsyncGenerator, AsyncIterator, Coroutine, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import TYPE_CHECKING, Any, Generic, TypeVar, Unpack, cast

from . import _io
from ._codec import ValueCodec, encode_signal, typed_result
from ._core import Core
from ._durations import Duration
from ._errors import JobFailedError
from ._hints import missing_attribute
from ._models import JobInfo, JobState, Json
from ._options import CancelOptions, DueOptions, RequeueOptions, check_options
from ._transport import segment

R_co = TypeVar("R_co", covariant=True)

AWAITED_PATHS = ContextVar[list[str]]("schedclient.awaited_paths")


@contextmanager
def waiting_for(path: str) -> Iterator[None]:
    """If a handler is calling, records that it waits for the jobs that a GET of the path returns."""
    awaited = AWAITED_PATHS.get([])
    awaited.append(path)
    try:
        yield
    finally:
        awaited.remove(path)


class _Handle(Generic[R_co]):
    __slots__ = ("_codec", "_core", "duplicate", "id", "state")

    def __init__(self, core: Core, submitted: Json, codec: ValueCodec) -> None:
        self._core = core
        self._codec = codec
        self.id: str = submitted["id"]
        self.duplicate: bool = submitted.get("duplicate", False) or submitted.get("existing", False)
        """True if the cluster already had this job, or another job with its unique key. The handle is for that job."""
        self.state: JobState | None = JobState(submitted["state"]) if "state" in submitted else None
        """The state in the latest response for this handle, or None before the first response."""

    def __repr__(self) -> str:
        return f"{type(self).__name__}(id={self.id!r}, state={self.state}, duplicate={self.duplicate})"

    if not TYPE_CHECKING:  # A type checker would accept every name.

        def __getattr__(self, name):
            raise missing_attribute(self, name)

    @property
    def _path(self) -> str:
        return f"/v1/jobs/{segment(self.id)}"

    def _parse(self, job: Json) -> JobInfo:
        info = JobInfo.from_json(job)
        self.state = info.state
        return info

    def _result_of(self, job: JobInfo) -> R_co:
        if job.state is not JobState.SUCCEEDED:
            raise JobFailedError(job)
        return cast(R_co, typed_result(job.raw, self._codec))

    async def _get(self) -> JobInfo:
        return self._parse(await self._core.read(self._path))

    async def _wait(self, timeout: Duration | None) -> JobInfo:
        return await self._core.wait(f"Job '{self.id}'", self._path, self._parse, timeout)

    def _watch(self) -> AsyncGenerator[JobInfo, None]:
        return self._core.watch(self._path, self._parse)

    def _signal(self, name: str, value: object) -> Coroutine[Any, Any, Json]:
        return self._send_signal(self._signal_request(name, value))

    async def _send_signal(self, request: Json) -> Json:
        if self._core.encoder.has_codec:
            job = await self._core.transport.call("GET", self._path)
            request = await self._core.encoder.encode_signal(request, self.id, job.get("key", ""))
        return await self._core.transport.call("POST", f"{self._path}:signal", request)

    def _signal_request(self, name: str, value: object) -> Json:
        """Returns the request without the job's ID. The outbox stores it too."""
        return {"name": name, "value_base64": base64.b64encode(encode_signal(value).encode()).decode()}

    async def _change(self, verb: str, fields: Json) -> JobState:
        response = await self._core.transport.call("POST", f"/v1/jobs:{verb}", {"ids": [self.id], **fields})
        self.state = JobState(response["results"][0]["cancelled" if verb == "cancel" else "changed"]["state"])
        return self.state


class JobHandle(_Handle[R_co]):
    """Refers to a job in the cluster. Its methods raise ``SchedError`` if the cluster rejects a request."""

    __slots__ = ()

    def get(self) -> JobInfo:
        """Returns the job as it is now."""
        return _io.block_on(self._get())

    def wait(self, timeout: Duration | None = None) -> JobInfo:
        """Waits for any final state, through retries and outages. Raises TimeoutError after ``timeout``."""
        with waiting_for(self._path):
            return _io.block_on(self._wait(timeout))

    def result(self, timeout: Duration | None = None) -> R_co:
        """Waits like ``wait``, and returns the result. Otherwise raises ``JobFailedError`` or ``ResultError``."""
        return self._result_of(self.wait(timeout))

    def watch(self) -> Iterator[JobInfo]:
        """Yields the job's state and progress until it finishes. Updates other than the last may be skipped."""
        return _io.block_on_each(self._watch(), lambda: waiting_for(self._path))

    def cancel(self, **options: Unpack[CancelOptions]) -> JobState:
        """Cancels the job. A running handler is asked to stop and may still succeed, unless ``force`` is set."""
        return _io.block_on(self._change("cancel", check_options(options, CancelOptions)))

    def signal(self, name: str, value: object = True) -> None:
        """Sends a signal to the job, which keeps it until its handler calls ``wait_for_signal``.

        The value is JSON of up to 256 KiB, a dataclass or a model. The first signal with a name wins, and a repeat with
        the same value succeeds again.

        Raises:
            SchedError: With the reason ``SIGNAL_TOO_LATE`` if another value came first, the wait has timed out, or the
                job has finished. ``metadata["cause"]`` says which.
        """
        _io.block_on(self._signal(name, value))

    def requeue(self, **options: Unpack[RequeueOptions]) -> JobState:
        """Runs a dead job again, with a new set of attempts. It is not retried after a lost response."""
        return _io.block_on(self._change("requeue", check_options(options, RequeueOptions)))

    def reschedule(self, **options: Unpack[DueOptions]) -> JobState:
        """Changes the due time of a job that is not running. Default: now."""
        return _io.block_on(self._change("reschedule", check_options(options, DueOptions)))


class AsyncJobHandle(_Handle[R_co]):
    """The asynchronous form of ``JobHandle``. Cancelling a task that waits for the job does not cancel the job."""

    __slots__ = ()

    async def get(self) -> JobInfo:
        """Returns the job as it is now."""
        return await _io.run(self._get())

    async def wait(self, timeout: Duration | None = None) -> JobInfo:
        """Waits for any final state, through retries and outages. Raises TimeoutError after ``timeout``."""
        with waiting_for(self._path):
            return await _io.run(self._wait(timeout))

    async def result(self, timeout: Duration | None = None) -> R_co:
        """Waits like ``wait``, and returns the result. Otherwise raises ``JobFailedError`` or ``ResultError``."""
        return self._result_of(await self.wait(timeout))

    def watch(self) -> AsyncIterator[JobInfo]:
        """Yields the job's state and progress until it finishes. Updates other than the last may be skipped."""
        return _io.run_each(self._watch(), lambda: waiting_for(self._path))

    async def cancel(self, **options: Unpack[CancelOptions]) -> JobState:
        """Cancels the job. A running handler is asked to stop and may still succeed, unless ``force`` is set."""
        return await _io.run(self._change("cancel", check_options(options, CancelOptions)))

    async def signal(self, name: str, value: object = True) -> None:
        """See ``JobHandle.signal``."""
        await _io.run(self._signal(name, value))

    async def requeue(self, **options: Unpack[RequeueOptions]) -> JobState:
        """Runs a dead job again, with a new set of attempts. It is not retried after a lost response."""
        return await _io.run(self._change("requeue", check_options(options, RequeueOptions)))

    async def reschedule(self, **options: Unpack[DueOptions]) -> JobState:
        """Changes the due time of a job that is not running. Default: now."""
        return await _io.run(self._change("reschedule", check_options(options, DueOptions)))
