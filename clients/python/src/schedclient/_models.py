"""Snapshots of jobs and batches."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum
from typing import Any, Self

Json = dict[str, Any]


class JobState(StrEnum):
    """See docs/concepts/job-lifecycle.md."""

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


@dataclass(frozen=True, slots=True)
class Progress:
    """A handler's latest progress report. ``percent`` is from 0 to 100."""

    percent: int
    note: str = ""


@dataclass(frozen=True, slots=True)
class JobInfo:
    """A job at one point in time. ``raw`` has every field of the HTTP API's response.

    For a ready job in an ordered queue, ``behind`` is the ID of the job that is first in line for its key.
    """

    id: str
    type: str
    queue: str
    state: JobState
    attempts: int
    due_at: datetime | None
    progress: Progress | None
    error: str
    behind: str | None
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
            due_at=parse_time(job.get("due_at")),
            progress=None if progress is None else Progress(progress.get("percent", 0), progress.get("note", "")),
            error=job.get("error", ""),
            behind=job.get("behind") or None,
            raw=job,
        )


@dataclass(frozen=True, slots=True)
class BatchInfo:
    """A batch at one point in time. ``counts`` has its finished jobs by state, and ``raw`` has the whole response."""

    name: str
    state: BatchState
    jobs: int
    unfinished: int
    counts: Mapping[JobState, int]
    failed: bool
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
            counts={JobState(each["state"]): int(each.get("count", 0)) for each in batch.get("finished", ())},
            failed=batch.get("failed", False),
            raw=batch,
        )


def parse_time(text: str | None) -> datetime | None:
    return datetime.fromisoformat(text) if text else None
