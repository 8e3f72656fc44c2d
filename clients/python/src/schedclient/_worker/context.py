"""What a handler knows about its job."""

from __future__ import annotations

import builtins
import itertools
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Mapping, Sequence
from contextlib import AbstractAsyncContextManager, AbstractContextManager
from contextvars import ContextVar
from datetime import datetime
from functools import cached_property
from typing import Any, TypeVar, cast, overload

from .. import _io
from .._codec import UNTYPED, escape_surrogates, typed_result
from .._contract import MAX_PROGRESS_NOTE_CHARS
from .._definitions import Definition
from .._durations import Duration, check_duration, to_seconds
from .._errors import JobCancelledError, ResultError
from .._models import ChildOutcome, Json, Progress, parse_time
from .._options import JobRef, PreparedJob
from .._waits import AwaitedTarget, WaitOutcome, parse_dependencies
from .children import MAX_CHILDREN, GroupRunner
from .guard import CallGuard
from .lease import Lease, StopReason
from .steps import StepRunner

R = TypeVar("R")

MAX_OUTPUT_BYTES = 1_000_000


class JobContext:
    """The running job. It can be used from any thread. In a coroutine, use ``aio`` for the methods that it has."""

    def __init__(self, lease: Lease) -> None:
        job = lease.job
        self.id: str = job["id"]
        self.type: str = job["type"]
        self.queue = lease.queue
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
        self._lease = lease
        self._guard = CallGuard(lease)
        self._has_lost_task = False  # Another job has cancelled a task that this job started.
        self._job = job

    @cached_property
    def _steps(self) -> StepRunner:
        """Most jobs have no steps. The guard admits only one thread to the first step."""
        return StepRunner(self._lease, self._guard)

    @property
    def aio(self) -> AsyncJobContext:
        """The methods that send requests, as coroutines."""
        return AsyncJobContext(self)

    @property
    def stop_reason(self) -> StopReason | None:
        """Why the handler should stop, or None."""
        return self._lease.stop_reason

    @property
    def cancelled(self) -> bool:
        """Whether the handler should stop. A coroutine is also cancelled; other functions must check this regularly."""
        return self._lease.cancelled

    def wait_cancelled(self, timeout: Duration | None = None) -> bool:
        """Blocks until the handler should stop, for at most ``timeout``, and returns ``cancelled``."""
        return self._lease.stopped.wait(None if timeout is None else to_seconds("timeout", timeout))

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
        self._lease.progress = Progress(int(percent), units.decode("utf-16-le", "ignore"))
        self._lease.request_report()

    def print(self, *values: object) -> None:
        """Appends a line to the job's output, up to 1 MB. ``schedctl job log`` and the dashboard show it live."""
        if len(self._lease.output) < MAX_OUTPUT_BYTES:
            self._lease.output += (" ".join(map(str, values)) + "\n").encode("utf-8", "replace")
            self._lease.request_report()

    @overload
    def predecessor_result(self) -> Any: ...
    @overload
    def predecessor_result(self, definition: Definition[..., R, Any]) -> R: ...
    def predecessor_result(self, definition: Definition[..., Any, Any] | None = None) -> Any:
        """In an ``on_success`` continuation, returns the result of the job that it follows, with its definition's type.

        Raises ``ResultError`` if the job has no successful predecessor, or if the result is unusable.
        """
        if self.headers.get("sched-parent-state") != "SUCCEEDED":
            raise ResultError(f"Job '{self.id}' is not the continuation of a successful job.")
        fields = {name.removeprefix("parent_"): value for name, value in self._job.items() if "parent_result" in name}
        codec = UNTYPED if definition is None else definition._handler.codec.result
        return typed_result({"id": self.headers.get("sched-parent", ""), **fields}, codec)

    def dependencies(self) -> list[AwaitedTarget]:
        """Fetches the outcomes and results of the jobs and then the batches in the option ``after``."""
        return parse_dependencies(_io.block_on(self._lease.read("awaited", must_decode=False)))

    def step(self, name: str, function: Callable[[], R], type: Any = None) -> R:
        """Runs the function and saves its value. If an earlier attempt has finished the step, returns that value.

        The handler runs from its start on every attempt, so put each side effect in a step. Steps run one at a time,
        and each has its own name of up to 128 characters. A job can have 1,000 steps, with 256 KiB per value and 4 MiB
        in total. A mistake in this fails the job permanently, even if the handler catches the ``Fail``. See
        docs/develop/resumable-jobs.md.

        Args:
            type: The value's type, such as a dataclass. Default: the function's return annotation. Without either, as
                for a lambda, the value must be plain JSON. It passes through JSON the first time too.

        Raises:
            JobCancelledError: The handler should stop, also because the worker is shutting down.
        """
        self._guard.admit(name)
        return cast(R, self._steps.run(name, function, type))

    def sleep(self, name: str, duration: Duration) -> None:
        """A step that suspends the job for a duration of at least 1 s, without using a slot or an attempt.

        The first call fixes the end of the sleep, and raises ``Suspended``. The handler then runs again from its start,
        and the call returns. Call it directly in the handler, not inside a step.
        """
        self._steps.suspend(name, self._admit_sleep(name, duration))

    @overload
    def wait_for_signal(self, name: str, *, timeout: None = None, type: builtins.type[R]) -> R: ...
    @overload
    def wait_for_signal(self, name: str, *, timeout: Duration | None, type: builtins.type[R]) -> R | None: ...
    @overload
    def wait_for_signal(self, name: str, *, timeout: Duration | None = None, type: Any = None) -> Any: ...
    def wait_for_signal(self, name: str, *, timeout: Duration | None = None, type: Any = None) -> Any:
        """A step that returns the value of the signal with this name, or None after the timeout.

        Unless the job has received the signal, the call raises ``Suspended``, and the job waits without a slot or an
        attempt. The handler then runs again from its start. Call it directly in the handler, not inside a step.

        Args:
            timeout: At least 1 s, from the first call. Default: none.
            type: The value's type, such as a dataclass. If the value does not fit, the job waits for another build.
                Default: plain JSON.
        """
        return self._steps.suspend(name, self._admit_signal_wait(name, timeout), type)

    @property
    def cursor(self) -> Any:
        """The value that the running step saved last, or None. Outside a step, it fails the job permanently."""
        return self._steps.cursor

    def save_cursor(self, cursor: object) -> None:
        """Saves a JSON value as the running step's ``cursor``, and returns once it is durable. Raises like ``step``."""
        _io.block_on(self._steps.save_cursor(cursor))

    def wait_for(
        self, jobs: Sequence[JobRef] = (), batches: Sequence[str] = (), timeout: Duration | None = None
    ) -> WaitOutcome:
        """Inside a step, waits for 1 to 100 existing jobs and closed batches, without using a slot or an attempt.

        It ends the handler by raising ``Suspended``. When the targets have finished, successfully or not, or after the
        timeout (1 s to 30 days; default: 1 day), the step runs again, and the same call returns the outcome. If the
        step then raises after a timeout or an unsuccessful target, its retry waits again. Other targets after the
        resume, or a second wait without ``save_cursor`` in between, fail the job permanently.
        """
        return _io.block_on(self._steps.wait_for(jobs, batches, timeout))

    def run_children(self, name: str, jobs: Iterable[PreparedJob[R]]) -> list[R]:
        """Runs 0 to 10,000 prepared jobs as children, and returns their results in order.

        Each child is created once. It inherits this job's queue, key, priority, headers and labels, unless it sets
        them. The call ends the handler by raising ``Suspended``, and the job waits without a slot, an attempt or a
        timeout. The handler then runs again, and must pass the same items in the same order, or the job waits for
        another build. The name follows the rules of ``step``. See docs/develop/children.md.

        Raises:
            ChildFailed: All children have finished, but not all have succeeded.
            SchedError: A child was rejected, for example for its unique key. The next attempt continues with it.
            JobCancelledError: The handler should stop, also because the worker is shutting down.
        """
        return self._run_group(name, self._admit_group(name, jobs), with_outcomes=False)

    def run_children_with_outcomes(self, name: str, jobs: Iterable[PreparedJob[R]]) -> list[ChildOutcome[R]]:
        """Like ``run_children``, but returns each child's outcome instead of raising ``ChildFailed``."""
        return self._run_group(name, self._admit_group(name, jobs), with_outcomes=True)

    def _admit_sleep(self, name: str, duration: Duration) -> Json:
        suspension = {"sleep": check_duration("duration", duration)}
        self._guard.admit(name)
        return suspension

    def _admit_signal_wait(self, name: str, timeout: Duration | None) -> Json:
        suspension = {"signal": {} if timeout is None else {"timeout": check_duration("timeout", timeout)}}
        self._guard.admit(name)
        return suspension

    def _admit_group(self, name: str, jobs: Iterable[PreparedJob[Any]]) -> list[PreparedJob[Any]]:
        children = list(itertools.islice(jobs, MAX_CHILDREN + 1))
        self._guard.admit(name)
        return children

    def _run_group(self, name: str, jobs: list[PreparedJob[Any]], *, with_outcomes: bool) -> list[Any]:
        with self._guard.running():
            group = GroupRunner(self._lease, self._guard, name, jobs)
            _io.block_on(group.run())
        return self._read_group(group, with_outcomes=with_outcomes)

    def _read_group(self, group: GroupRunner, *, with_outcomes: bool) -> list[Any]:
        if not all(each.succeeded for each in group.outcomes):
            self._steps.saved.ask_before_next_step()
        return group.outcomes if with_outcomes else group.results()


class AsyncJobContext:
    """The asynchronous form of the methods of ``JobContext`` that send requests.

    A step, a group or a wait starts with its call, so one that is never awaited fails the job permanently.
    """

    def __init__(self, job: JobContext) -> None:
        self._job = job

    async def dependencies(self) -> list[AwaitedTarget]:
        """See ``JobContext.dependencies``."""
        return parse_dependencies(await _io.run(self._job._lease.read("awaited", must_decode=False)))

    @overload
    def step(self, name: str, function: Callable[[], Awaitable[R]], type: Any = None) -> Coroutine[Any, Any, R]: ...
    @overload
    def step(self, name: str, function: Callable[[], R], type: Any = None) -> Coroutine[Any, Any, R]: ...
    def step(self, name: str, function: Callable[[], Any], type: Any = None) -> Coroutine[Any, Any, Any]:
        """See ``JobContext.step``. The function runs on the event loop, and can return an awaitable."""
        self._job._guard.admit(name)
        return self._job._steps.run_async(name, function, type)

    def sleep(self, name: str, duration: Duration) -> Coroutine[Any, Any, None]:
        """See ``JobContext.sleep``."""
        return self._job._steps.suspend_async(name, self._job._admit_sleep(name, duration))

    @overload
    def wait_for_signal(self, name: str, *, timeout: None = None, type: type[R]) -> Coroutine[Any, Any, R]: ...
    @overload
    def wait_for_signal(
        self, name: str, *, timeout: Duration | None, type: type[R]
    ) -> Coroutine[Any, Any, R | None]: ...
    @overload
    def wait_for_signal(
        self, name: str, *, timeout: Duration | None = None, type: Any = None
    ) -> Coroutine[Any, Any, Any]: ...
    def wait_for_signal(
        self, name: str, *, timeout: Duration | None = None, type: Any = None
    ) -> Coroutine[Any, Any, Any]:
        """See ``JobContext.wait_for_signal``."""
        return self._job._steps.suspend_async(name, self._job._admit_signal_wait(name, timeout), type)

    async def save_cursor(self, cursor: object) -> None:
        """See ``JobContext.save_cursor``."""
        await _io.run(self._job._steps.save_cursor(cursor))

    def wait_for(
        self, jobs: Sequence[JobRef] = (), batches: Sequence[str] = (), timeout: Duration | None = None
    ) -> Coroutine[Any, Any, WaitOutcome]:
        """See ``JobContext.wait_for``."""
        return _io.run(self._job._steps.wait_for(jobs, batches, timeout))

    def run_children(self, name: str, jobs: Iterable[PreparedJob[R]]) -> Coroutine[Any, Any, list[R]]:
        """See ``JobContext.run_children``."""
        return self._run_group(name, self._job._admit_group(name, jobs), with_outcomes=False)

    def run_children_with_outcomes(
        self, name: str, jobs: Iterable[PreparedJob[R]]
    ) -> Coroutine[Any, Any, list[ChildOutcome[R]]]:
        """See ``JobContext.run_children_with_outcomes``."""
        return self._run_group(name, self._job._admit_group(name, jobs), with_outcomes=True)

    async def _run_group(self, name: str, jobs: list[PreparedJob[Any]], *, with_outcomes: bool) -> list[Any]:
        with self._job._guard.running():
            group = GroupRunner(self._job._lease, self._job._guard, name, jobs)
            await _io.run(group.run())
        return self._job._read_group(group, with_outcomes=with_outcomes)


RunMiddleware = Callable[[JobContext], AbstractContextManager[Any] | AbstractAsyncContextManager[Any]]

CURRENT_JOB = ContextVar[JobContext]("schedclient.current_job")


def current_job() -> JobContext:
    """Returns the job that the calling handler is running. Raises LookupError outside a handler."""
    try:
        return CURRENT_JOB.get()
    except LookupError:
        raise LookupError("current_job() is available only in a handler that a worker has started.") from None
