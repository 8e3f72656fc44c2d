"""Snapshots of jobs and batches."""

import base64
import functools
import json
import re
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum
from typing import Any, Generic, Self, TypeVar

Json = dict[str, Any]

R_co = TypeVar("R_co", covariant=True)

_UNIT_SECONDS = {"ms": 0.001, "s": 1, "m": 60, "h": 3_600, "d": 86_400}


class JobState(StrEnum):
    """See docs/concepts/overview.md#job-lifecycle."""

    SCHEDULED = "SCHEDULED"
    READY = "READY"
    LEASED = "LEASED"
    SUCCEEDED = "SUCCEEDED"
    DEAD = "DEAD"
    CANCELLED = "CANCELLED"
    EXPIRED = "EXPIRED"
    UNKNOWN = "UNKNOWN"


class BatchState(StrEnum):
    """See docs/develop/batches.md."""

    OPEN = "OPEN"
    CLOSED = "CLOSED"
    DONE = "DONE"
    CANCELLED = "BATCH_CANCELLED"


class PauseSource(StrEnum):
    """Who paused a key or a queue. Each source has its own pause, which no other source shortens or ends."""

    OPERATOR = "OPERATOR"
    APPLICATION = "APPLICATION"
    HANDLER = "HANDLER"


@dataclass(frozen=True, slots=True)
class Pause:
    """A pause that is in effect. ``until`` is None if it has no end, and ``key`` is None if it pauses a whole queue."""

    source: PauseSource
    until: datetime | None
    note: str
    key: str | None


@dataclass(frozen=True, slots=True)
class Progress:
    """A handler's latest progress report. ``percent`` is from 0 to 100."""

    percent: int
    note: str = ""


@dataclass(frozen=True, slots=True)
class WaitTarget:
    """A job or batch that a job waits for. One of ``job`` (an ID) and ``batch`` (a name) is an empty string.

    ``status`` is PENDING, SUCCEEDED, FAILED, CANCELLED, EXPIRED, DELETED, or GONE (failed, and no longer retained).
    """

    job: str
    batch: str
    status: str

    @staticmethod
    def parse(target: Json) -> "WaitTarget":
        return WaitTarget(target.get("job", ""), target.get("batch", ""), target["status"].removeprefix("TARGET_"))


@dataclass(frozen=True, slots=True)
class ChildOrigin:
    """A child's parent (an ID), the name of its group, and its position in the group, from 0."""

    parent: str
    group: str
    index: int

    @staticmethod
    def parse(origin: Json) -> "ChildOrigin":
        return ChildOrigin(origin["parent"], origin["group"], origin.get("index", 0))


@dataclass(frozen=True, slots=True)
class StepInfo:
    """A step that a job has saved. ``state`` is STARTED, WAITING or FINISHED."""

    name: str
    state: str

    @staticmethod
    def parse(step: Json) -> "StepInfo":
        return StepInfo(step.get("name", ""), step.get("state", "").removeprefix("STEP_"))


@dataclass(frozen=True, slots=True)
class FailedChild:
    """A child that has finished without success, with the start of its error."""

    id: str
    index: int
    state: JobState
    error: str

    @staticmethod
    def parse(child: Json) -> "FailedChild":
        return FailedChild(child.get("id", ""), child.get("index", 0), JobState(child["state"]), child.get("error", ""))


@dataclass(frozen=True, slots=True)
class ChildGroup:
    """The children of one ``run_children`` call. ``counts`` has those that exist, by state.

    ``failures`` has the first ten that have failed, and ``wait_reason`` is that of the first waiting child.
    ``uncaught`` is true if children have failed, and a requeue of the dead parent would run them again.
    """

    name: str
    count: int
    counts: Mapping[JobState, int]
    finished: bool
    failures: tuple[FailedChild, ...]
    wait_reason: str
    uncaught: bool

    @staticmethod
    def parse(group: Json) -> "ChildGroup":
        return ChildGroup(
            name=group["name"],
            count=group.get("count", 0),
            counts=_parse_counts(group.get("states", ())),
            finished=group.get("finished", False),
            failures=tuple(map(FailedChild.parse, group.get("failures", ()))),
            wait_reason=group.get("wait_reason", ""),
            uncaught=group.get("uncaught", False),
        )


@dataclass(frozen=True, slots=True)
class JobInfo:
    """A job at one point in time. ``raw`` has every field of the HTTP API's response.

    ``cancelling`` is true if the handler has been asked to stop. ``wait_reason`` says why an unfinished job is waiting.
    ``followed_by`` is the ID of a finished job's follow-up.

    For a ready job in an ordered queue, ``behind`` is the ID of the job that is first in line for its key.
    ``pauses`` has the pauses of a waiting job's key and queue. ``held_by_override`` is true if a limit in its key's
    override holds a ready job back.

    ``step`` is the step of the handler's last save, and ``saved_state`` the raw state of a handler without steps.
    ``waits_for`` has the job's dependencies, or the targets of its wait. ``suspended`` is true while the handler
    sleeps, or waits for those targets, ``waits_for_signal``, its children or capacity.
    ``awaited_by`` has the IDs of up to 100 jobs that wait for it.

    ``child_of`` is set for a child. ``steps``, ``signals`` (the names of those received) and ``children`` (the last 100
    groups) are kept while the job can run again; ``has_children`` remains true after that.
    """

    id: str
    type: str
    queue: str
    state: JobState
    attempts: int
    cancelling: bool
    due_at: datetime | None
    finished_at: datetime | None
    progress: Progress | None
    error: str
    wait_reason: str
    followed_by: str | None
    behind: str | None
    pauses: tuple[Pause, ...]
    held_by_override: bool
    saved_state: Any = field(repr=False)
    step: str
    waits_for: tuple[WaitTarget, ...]
    suspended: bool
    awaited_by: tuple[str, ...]
    child_of: ChildOrigin | None
    steps: tuple[StepInfo, ...]
    children: tuple[ChildGroup, ...]
    has_children: bool
    waits_for_signal: str | None
    signals: tuple[str, ...]
    raw: Mapping[str, Any] = field(repr=False)

    @property
    def finished(self) -> bool:
        """Whether the job is in a final state."""
        return self.state not in (JobState.SCHEDULED, JobState.READY, JobState.LEASED)

    @classmethod
    def from_json(cls, job: Json) -> Self:
        progress = job.get("progress")
        return cls(
            id=job["id"],
            type=job.get("type", ""),
            queue=job.get("queue", ""),
            state=JobState(job["state"]),
            attempts=job.get("attempts", 0),
            cancelling=job.get("cancelling", False),
            due_at=parse_time(job.get("due_at")),
            finished_at=parse_time(job.get("finished_at")),
            progress=None if progress is None else Progress(progress.get("percent", 0), progress.get("note", "")),
            error=job.get("error", ""),
            wait_reason=job.get("wait_reason", ""),
            followed_by=job.get("followed_by") or None,
            behind=job.get("behind") or None,
            pauses=parse_pauses(job),
            held_by_override=job.get("held_by_override", False),
            saved_state=parse_if_json(read_bytes_field(job, "saved_state")),
            step=job.get("step", ""),
            waits_for=tuple(map(WaitTarget.parse, job.get("waits_for", ()))),
            suspended=job.get("suspended", False),
            awaited_by=tuple(job.get("awaited_by", ())),
            child_of=ChildOrigin.parse(job["child_of"]) if "child_of" in job else None,
            steps=tuple(map(StepInfo.parse, job.get("steps", ()))),
            children=tuple(map(ChildGroup.parse, job.get("children", ()))),
            has_children=job.get("has_children", False),
            waits_for_signal=job.get("waits_for_signal") or None,
            signals=tuple(each["name"] for each in job.get("signals", ())),
            raw=job,
        )


@dataclass(frozen=True, slots=True)
class BatchInfo:
    """A batch at one point in time. ``counts`` has its finished jobs by state, and ``raw`` has the whole response.

    After ``get``, ``awaited_by`` has the IDs of up to 100 jobs that wait for the batch.
    """

    name: str
    state: BatchState
    jobs: int
    unfinished: int
    counts: Mapping[JobState, int]
    failed: bool
    awaited_by: tuple[str, ...]
    raw: Mapping[str, Any] = field(repr=False)

    @property
    def finished(self) -> bool:
        """Whether the batch is done or cancelled."""
        return self.state in (BatchState.DONE, BatchState.CANCELLED)

    @classmethod
    def from_json(cls, batch: Json) -> Self:
        return cls(
            name=batch["name"],
            state=BatchState(batch["state"]),
            jobs=int(batch.get("jobs", 0)),
            unfinished=int(batch.get("unfinished", 0)),
            counts=_parse_counts(batch.get("finished", ())),
            failed=batch.get("failed", False),
            awaited_by=tuple(batch.get("awaited_by", ())),
            raw=batch,
        )


def _parse_counts(counts: Iterable[Json]) -> dict[JobState, int]:
    return {JobState(each["state"]): int(each.get("count", 0)) for each in counts}


def read_bytes_field(message: Mapping[str, Any], name: str) -> Any:
    encoded = message.get(f"{name}_base64")
    return message.get(name) if encoded is None else base64.b64decode(encoded)


def parse_if_json(value: Any) -> Any:
    """Decodes a bytes field. Content that is not JSON, as from a shell worker, stays text or bytes."""
    try:
        return json.loads(value) if isinstance(value, str | bytes) else value
    except (ValueError, RecursionError):
        return value


def parse_time(text: str | None) -> datetime | None:
    return datetime.fromisoformat(text) if text else None


@functools.lru_cache(maxsize=256)
def parse_seconds(duration: str) -> float:
    """Converts a duration in a response, such as ``1m30s``, to seconds."""
    return sum(float(count) * _UNIT_SECONDS[unit] for count, unit in re.findall(r"([\d.]+)(ms|[smhd])", duration))


def parse_pauses(message: Json) -> tuple[Pause, ...]:
    return tuple(
        Pause(PauseSource(each["source"]), parse_time(each.get("until")), each.get("note", ""), each.get("key"))
        for each in message.get("pauses", ())
    )


@dataclass(frozen=True, slots=True)
class ChildOutcome(Generic[R_co]):
    """How a child finished. ``index`` is its position in its group, and ``error`` the start of its last error.

    ``status`` is as in ``WaitTarget``, but never PENDING. FAILED means that the child is DEAD or UNKNOWN.
    """

    id: str
    index: int
    status: str
    error: str
    _read_result: Callable[[int], R_co] = field(repr=False, compare=False)

    @property
    def succeeded(self) -> bool:
        return self.status == "SUCCEEDED"

    def result(self) -> R_co:
        """Returns the child's result. A result that was too large or could not be stored fails the parent permanently.

        Raises ``ChildFailed`` if the child has not succeeded. If the result has another type, the parent waits for
        another build.
        """
        return self._read_result(self.index)
