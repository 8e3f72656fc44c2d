"""Snapshots of schedules."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum
from typing import Any, Self

from ._codec import read_payload
from ._models import JobState, Json, parse_time


class ScheduleState(StrEnum):
    """A ``COMPLETED`` schedule has no more occurrences."""

    ACTIVE = "ACTIVE"
    PAUSED = "PAUSED"
    COMPLETED = "COMPLETED"


@dataclass(frozen=True, slots=True)
class UpcomingOccurrence:
    """A time at which a schedule will fire.

    Attributes:
        due: When the run is due: after its jitter, or where a calendar moves it.
        local: The fire time with the UTC offset of the schedule's time zone. None in a list.
    """

    scheduled_fire_time: datetime
    due: datetime
    local: datetime | None

    @classmethod
    def _parse(cls, json: Json) -> Self:
        fire_time, due = datetime.fromisoformat(json["scheduled_fire_time"]), datetime.fromisoformat(json["due"])
        return cls(fire_time, due, parse_time(json.get("local")))


@dataclass(frozen=True, slots=True)
class OccurrenceRecord:
    """The outcome of one past occurrence, or of consecutive occurrences with the same outcome.

    Attributes:
        outcome: Such as ``FIRED`` or ``SKIPPED_OVERLAP``. See docs/reference/state-machine.md#schedules.
        first: The fire time of the first occurrence, as ``last`` is of the last.
        job_id: The run's job, if one was started.
        state: The run's final state. None while it is active.
        error: In a list, only the last failure has its error.
    """

    outcome: str
    first: datetime
    last: datetime
    count: int
    job_id: str | None
    state: JobState | None
    error: str

    @classmethod
    def _parse(cls, json: Json) -> Self:
        return cls(
            outcome=json["outcome"],
            first=datetime.fromisoformat(json["first"]),
            last=datetime.fromisoformat(json["last"]),
            count=json.get("count", 1),
            job_id=json.get("job_id"),
            state=JobState(json["state"]) if "state" in json else None,
            error=json.get("error", ""),
        )


@dataclass(frozen=True, slots=True)
class SchedulePreview:
    """When a schedule would fire.

    Attributes:
        description: A sentence for users, such as ``every day at 02:30, Europe/Berlin``.
        next: Up to ten upcoming occurrences.
    """

    description: str
    next: tuple[UpcomingOccurrence, ...]

    @classmethod
    def _parse(cls, json: Json) -> Self:
        return cls(json.get("description", ""), tuple(map(UpcomingOccurrence._parse, json.get("next", ()))))


@dataclass(frozen=True, slots=True)
class ScheduleJob:
    """The job of each of a schedule's runs."""

    type: str
    queue: str
    key: str | None
    _raw: Json = field(repr=False)

    @property
    def payload(self) -> Any:
        """The stored JSON value, or bytes. None if the API token may not read it."""
        return read_payload(self._raw)


@dataclass(frozen=True, slots=True)
class ScheduleInfo:
    """A schedule as it was when it was read.

    Attributes:
        description: A sentence for users, such as ``every day at 02:30, Europe/Berlin``.
        next: Up to ten upcoming occurrences, or two in a list. A paused schedule has none.
        running: The IDs of the active runs, oldest first.
        recent_runs: The outcomes of the last occurrences, newest first, up to 20 records.
        is_backfill: Whether ``backfill_schedule`` has created this schedule.
        raw: All fields, as in docs/reference/openapi.json.
    """

    name: str
    state: ScheduleState
    pause_note: str
    cron: tuple[str, ...]
    time_zone: str
    labels: Mapping[str, str]
    job: ScheduleJob
    description: str
    next: tuple[UpcomingOccurrence, ...]
    running: tuple[str, ...]
    recent_runs: tuple[OccurrenceRecord, ...]
    is_backfill: bool
    raw: Mapping[str, Any] = field(repr=False)

    @classmethod
    def _parse(cls, json: Json) -> Self:
        job, times = json["job"], SchedulePreview._parse(json)
        return cls(
            name=json["name"],
            state=ScheduleState(json["state"]),
            pause_note=json.get("pause_note", ""),
            cron=tuple(json.get("cron", ())),
            time_zone=json.get("time_zone", "UTC"),
            labels=json.get("labels", {}),
            job=ScheduleJob(job["type"], job.get("queue", "default"), job.get("key"), job),
            description=times.description,
            next=times.next,
            running=tuple(json.get("running", ())),
            recent_runs=tuple(map(OccurrenceRecord._parse, json.get("recent_runs", ()))),
            is_backfill=json.get("is_backfill", False),
            raw=json,
        )
