"""What a handler knows about its job."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractAsyncContextManager, AbstractContextManager, contextmanager
from contextvars import ContextVar
from datetime import datetime
from enum import StrEnum
from typing import TYPE_CHECKING, Any, TypeVar, overload

from .._codec import UNTYPED, escape_surrogates, typed_result
from .._errors import JobCancelledError, ResultError
from .._models import Json, Progress, parse_time

if TYPE_CHECKING:
    from .._definitions import Definition

R = TypeVar("R")

MAX_OUTPUT_BYTES = 1_000_000
MAX_NOTE_CHARS = 256


class StopReason(StrEnum):
    """Why a handler should stop."""

    CANCELLED = "CANCELLED"
    RUN_TIMEOUT = "RUN_TIMEOUT"
    LEASE_LOST = "LEASE_LOST"
    WORKER_STOPPING = "WORKER_STOPPING"


class JobContext:
    """The running job. No method performs I/O, so they can be called from coroutines and from any thread."""

    def __init__(self, job: Json, queue: str, on_report: Callable[[], object]) -> None:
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
        self.stop_reason: StopReason | None = None
        self._stopped = threading.Event()
        self._on_report = on_report
        self._output = bytearray()
        self._progress: Progress | None = None
        self._job = job
        self._awaited: list[str] = []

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
        units = escape_surrogates(note).encode("utf-16-le")[: 2 * MAX_NOTE_CHARS]
        self._progress = Progress(int(percent), units.decode("utf-16-le", "ignore"))
        self._on_report()

    def print(self, *values: object) -> None:
        """Appends a line to the job's output, up to 1 MB. ``schedctl job log`` and the dashboard show it live."""
        if len(self._output) < MAX_OUTPUT_BYTES:
            self._output += (" ".join(map(str, values)) + "\n").encode("utf-8", "replace")
            self._on_report()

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
