"""What a handler knows about its job."""

from __future__ import annotations

import threading
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from contextlib import AbstractAsyncContextManager, AbstractContextManager, contextmanager
from contextvars import ContextVar
from datetime import datetime
from enum import StrEnum
from typing import TYPE_CHECKING, Any, NoReturn, TypeVar, overload

from .. import _io
from .._codec import UNTYPED, escape_surrogates, to_json, typed_result
from .._contract import MAX_PROGRESS_NOTE_CHARS
from .._errors import JobCancelledError, ResultError, Suspended
from .._models import Json, Progress, parse_time, read_saved_state
from .._options import Duration, JobRef, job_ids
from .._waits import AwaitedTarget, WaitOutcome, parse_parents, parse_wait_outcome
from .steps import AsyncStep, Step, plan_steps

if TYPE_CHECKING:
    from .._definitions import Definition
    from .lease import Lease

R = TypeVar("R")

MAX_OUTPUT_BYTES = 1_000_000


class StopReason(StrEnum):
    """Why a handler should stop."""

    CANCELLED = "CANCELLED"
    RUN_TIMEOUT = "RUN_TIMEOUT"
    LEASE_LOST = "LEASE_LOST"
    WORKER_STOPPING = "WORKER_STOPPING"
    SUSPENDED = "SUSPENDED"


class JobContext:
    """The running job. It can be used from any thread. In a coroutine, use ``aio`` for the methods that it has."""

    def __init__(self, job: Json, queue: str, lease: Lease) -> None:
        self.id: str = job["id"]
        self.type: str = job["type"]
        self.queue = queue
        self.attempt: int = job["attempt"]
        """1 for the first attempt."""
        self.execution_id: str = job["execution_id"]
        """The same in every attempt, so it can serve as an idempotency key."""
        self.fencing_token = int(job["fencing_token"])
        """Greater in every later attempt. See docs/develop/fencing.md."""
        self.key: str = job.get("key", "")
        self.headers: Mapping[str, str] = job.get("headers", {})
        self.labels: Mapping[str, str] = job.get("labels", {})
        self.batch: str = job.get("batch", "")
        """The name of the batch that the handler can add jobs to, or an empty string."""
        self.schedule: str = job.get("schedule", "")
        self.scheduled_fire_time: datetime | None = parse_time(job.get("scheduled_fire_time_local"))
        """For a schedule run: its fire time, with the UTC offset of the schedule's time zone."""
        self.time_zone: str = job.get("time_zone", "")
        self.saved_state: Any = read_saved_state(job)
        """The value that an earlier attempt saved last, or None. This attempt's saves do not change it."""
        self.stop_reason: StopReason | None = None
        self._stopped = threading.Event()
        self._lease = lease
        self._output = bytearray()
        self._progress: Progress | None = None
        self._job = job
        self._awaited: list[str] = []

    @property
    def aio(self) -> AsyncJobContext:
        """The methods that send requests, as coroutines."""
        return AsyncJobContext(self)

    @property
    def cancelled(self) -> bool:
        """Whether the handler should stop. A coroutine is also cancelled; other functions must check this regularly."""
        return self._stopped.is_set()

    def wait_cancelled(self, timeout: float | None = None) -> bool:
        """Blocks until the handler should stop, for at most ``timeout`` seconds, and returns ``cancelled``."""
        return self._stopped.wait(timeout)

    def raise_if_cancelled(self) -> None:
        """Raises ``JobCancelledError`` if the handler should stop. Returning instead would report success."""
        if self.cancelled:
            raise JobCancelledError(self.stop_reason)

    def progress(self, percent: int, note: str = "") -> None:
        """Reports progress from 0 to 100. The note is cut to 256 characters. Only the latest report is kept."""
        if not 0 <= percent <= 100:
            raise ValueError(f"The progress is {percent}, but must be from 0 to 100.")

        # The cluster counts UTF-16 code units.
        units = escape_surrogates(note).encode("utf-16-le")[: 2 * MAX_PROGRESS_NOTE_CHARS]
        self._progress = Progress(int(percent), units.decode("utf-16-le", "ignore"))
        self._lease.request_report()

    def print(self, *values: object) -> None:
        """Appends a line to the job's output, up to 1 MB. ``schedctl job log`` and the dashboard show it live."""
        if len(self._output) < MAX_OUTPUT_BYTES:
            self._output += (" ".join(map(str, values)) + "\n").encode("utf-8", "replace")
            self._lease.request_report()

    @overload
    def parent_result(self) -> Any: ...
    @overload
    def parent_result(self, parent: Definition[..., R, Any]) -> R: ...
    def parent_result(self, parent: Definition[..., Any, Any] | None = None) -> Any:
        """In an ``on_success`` continuation, returns the parent's result, with the type that its definition declares.

        Raises ``ResultError`` if the job has no successful parent, or if the result is unusable.
        """
        if self.headers.get("sched-parent-state") != "SUCCEEDED":
            raise ResultError(f"Job '{self.id}' is not the continuation of a successful job.")
        fields = {name.removeprefix("parent_"): value for name, value in self._job.items() if "parent_result" in name}
        codec = UNTYPED if parent is None else parent._handler.codec.result
        return typed_result({"id": self.headers.get("sched-parent", ""), **fields}, codec)

    def save(self, state: object, step: str = "") -> None:
        """Saves a JSON value of up to 4 KiB for later attempts, and returns once it is durable.

        ``step`` is a name for display, of up to 128 characters. Raises ``JobCancelledError`` if the handler should
        stop, also when the worker is shutting down. Raises ``SchedError`` if the cluster rejects the save, as it does
        for a job with a single attempt. See docs/develop/resumable-jobs.md.
        """
        _io.block_on(self._lease.save(_save_request(state, step)))

    def suspend(
        self,
        state: object,
        jobs: Sequence[JobRef] = (),
        batches: Sequence[str] = (),
        timeout: Duration | None = None,
        step: str = "",
    ) -> NoReturn:
        """Saves like ``save``, and ends the handler by raising ``Suspended``. This uses no attempt.

        The handler starts again when the 1 to 100 jobs and closed batches have finished, successfully or not, or after
        the timeout (1 s to 30 days; default: 1 day). ``cancelled`` becomes true, and a coroutine that is still running
        1 s later is cancelled.
        """
        _io.block_on(self._lease.suspend(_suspend_request(state, jobs, batches, timeout, step)))
        raise Suspended

    def wait_outcome(self) -> WaitOutcome:
        """Fetches the outcomes and results of the last suspension. It has no targets if there was no suspension."""
        return parse_wait_outcome(_io.block_on(self._lease.list_awaited()))

    def parents(self) -> list[AwaitedTarget]:
        """Fetches the outcomes and results of the jobs and then the batches in the option ``after``."""
        return parse_parents(_io.block_on(self._lease.list_awaited()))

    def run_steps(self, steps: Mapping[str, Callable[[Step], object]]) -> None:
        """Runs the named steps in order, and saves after each. It skips those that an earlier attempt has finished.

        Work since the last save runs again. The steps own the saved state, so do not also call ``save`` or ``suspend``.
        A step that returns after the handler was asked to stop is not finished. A step that has saved a cursor or is
        waiting continues first, even if a new build has inserted steps before it. Raises RuntimeError if the job was
        saved in a step that is missing.
        """
        for start, end in plan_steps(self, steps):
            Step(self, start)._run(steps[start["step"]])
            self.save(end, end["step"])


class AsyncJobContext:
    """The asynchronous form of the methods of ``JobContext`` that send requests."""

    def __init__(self, job: JobContext) -> None:
        self._job = job

    async def save(self, state: object, step: str = "") -> None:
        """See ``JobContext.save``."""
        await _io.run(self._job._lease.save(_save_request(state, step)))

    async def suspend(
        self,
        state: object,
        jobs: Sequence[JobRef] = (),
        batches: Sequence[str] = (),
        timeout: Duration | None = None,
        step: str = "",
    ) -> NoReturn:
        """See ``JobContext.suspend``."""
        await _io.run(self._job._lease.suspend(_suspend_request(state, jobs, batches, timeout, step)))
        raise Suspended

    async def wait_outcome(self) -> WaitOutcome:
        """See ``JobContext.wait_outcome``."""
        return parse_wait_outcome(await _io.run(self._job._lease.list_awaited()))

    async def parents(self) -> list[AwaitedTarget]:
        """See ``JobContext.parents``."""
        return parse_parents(await _io.run(self._job._lease.list_awaited()))

    async def run_steps(self, steps: Mapping[str, Callable[[AsyncStep], Awaitable[object]]]) -> None:
        """See ``JobContext.run_steps``."""
        for start, end in plan_steps(self._job, steps):
            await AsyncStep(self._job, start)._run(steps[start["step"]])
            await self.save(end, end["step"])


def _save_request(state: object, step: str) -> Json:
    return {"state": to_json(state), "step": step}


def _suspend_request(
    state: object, jobs: Sequence[JobRef], batches: Sequence[str], timeout: Duration | None, step: str
) -> Json:
    wait: Json = {"jobs": job_ids(jobs), "batches": batches}
    if timeout is not None:
        wait["timeout"] = timeout
    return {**_save_request(state, step), "wait": wait}


RunMiddleware = Callable[[JobContext], AbstractContextManager[Any] | AbstractAsyncContextManager[Any]]

CURRENT_JOB = ContextVar[JobContext]("schedclient.current_job")


@contextmanager
def waiting_for(path: str) -> Iterator[None]:
    """If a handler is calling, records that it waits for the jobs that a GET of the path returns."""
    awaited = job._awaited if (job := CURRENT_JOB.get(None)) else []
    awaited.append(path)
    try:
        yield
    finally:
        awaited.remove(path)


def current_job() -> JobContext:
    """Returns the job that the calling handler is running. Raises LookupError outside a handler."""
    try:
        return CURRENT_JOB.get()
    except LookupError:
        raise LookupError("current_job() is available only in a handler that a worker has started.") from None
