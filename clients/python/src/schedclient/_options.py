"""The options of jobs and schedules. Their names are those of docs/reference/http-api.md."""

import difflib
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from types import MappingProxyType
from typing import Any, Generic, Literal, Protocol, Required, Self, TypedDict, TypeVar, Unpack

from ._codec import UNTYPED, ValueCodec, encode_request
from ._models import Json

R_co = TypeVar("R_co", covariant=True)

Duration = timedelta | str
"""A ``timedelta``, or text such as ``"500ms"``, ``"5m"`` or ``"1h30m"``."""


class HasId(Protocol):
    @property
    def id(self) -> str: ...


JobRef = str | HasId
"""A job's ID, or its handle."""


@dataclass(frozen=True, slots=True)
class PreparedJob(Generic[R_co]):
    """A job that has not been submitted: a continuation, a child, a schedule's job, or one for ``submit_many``."""

    type: str
    _payload: Json = field(repr=False)
    _options: Json
    _result: ValueCodec = field(default=UNTYPED, repr=False)

    @property
    def options(self) -> Mapping[str, Any]:
        """The job's options, including those of its definition."""
        return MappingProxyType(self._options)

    def using(self, **options: Unpack["JobOptions"]) -> Self:
        """Returns a copy with more options."""
        return self._using(check_options(options, JobOptions))

    def _using(self, options: Json) -> Self:
        return replace(self, _options=merge_options(self._options, options))


class RetryPolicy(TypedDict, total=False):
    """Set either ``delays``, or ``backoff`` and ``backoff_max``. See docs/develop/retries.md."""

    max_attempts: int
    backoff: Duration
    backoff_max: Duration
    delays: Sequence[Duration]
    max_age: Duration


class UniqueKey(TypedDict, total=False):
    """See docs/develop/unique-jobs.md."""

    key: Required[str]
    scope: Literal["WHILE_ACTIVE", "WHILE_PENDING"]
    on_conflict: Literal["REJECT", "RETURN_EXISTING", "REPLACE", "LATEST"]
    version: int


class After(TypedDict, total=False):
    """A job's dependencies: 1 to 100 jobs and closed batches. See docs/develop/dependencies.md."""

    jobs: Sequence[JobRef]
    batches: Sequence[str]
    on_failure: Literal["WAIT", "CANCEL", "RUN"]
    """If a dependency fails, the job waits for its requeue, is cancelled, or runs anyway. Default: WAIT."""


class DefinitionOptions(TypedDict, total=False):
    """Options for all jobs of a definition. ``None`` is the same as omitting an option."""

    queue: str | None
    key: str | None
    """The fairness key, such as a customer ID."""
    delay: Duration | None
    priority: int | None
    """From 0 (most urgent) to 7. Default: 3."""
    content_type: str | None
    headers: Mapping[str, str] | None
    labels: Mapping[str, str] | None
    retry: RetryPolicy | None
    delivery: Literal["AT_LEAST_ONCE", "AT_MOST_ONCE"] | None
    start_deadline: Duration | None
    run_timeout: Duration | None
    on_success: PreparedJob[Any] | str | None
    """A continuation: a prepared job, or a job type."""
    on_dead: PreparedJob[Any] | str | None
    unique: UniqueKey | str | None
    runbook: str | None


class JobOptions(DefinitionOptions, total=False):
    """Options for one job. ``headers``, ``labels`` and ``retry`` are merged with those of the definition."""

    id: str | None
    """Makes the submission idempotent. Default: a new UUID. Required in a batch."""
    due: datetime | str | None
    batch: str | None
    after: After | Sequence[JobRef] | None
    """The jobs and batches that must finish first. They must exist, or come earlier in the same ``submit_many``."""


class DayInterval(TypedDict, total=False):
    days: Required[int]
    at: str | Sequence[str]
    anchor: str


class ScheduleOptions(TypedDict, total=False):
    """When a schedule fires, and its policies. See docs/reference/schedule-syntax.md."""

    cron: str | Sequence[str]
    every: Duration | Sequence[Duration]
    every_days: DayInterval
    fixed_delay: Duration
    manual: bool
    rrule: str | Sequence[str]
    at: datetime | str | Sequence[datetime | str]
    time_zone: str
    phase: datetime | str
    exclude: str | Sequence[str]
    calendar: str
    non_business_day: Literal["SKIP", "NEXT", "PREVIOUS"]
    business_day: int
    """Runs on the calendar's nth business day of each month; -1 is the last. ``cron`` gives the time: "0 9 * * *"."""
    dst_gap: Literal["NEXT_VALID", "SKIP", "SHIFT"]
    dst_repeat: Literal["AUTO", "FIRST", "LAST", "BOTH"]
    start: datetime | str
    end: datetime | str
    overlap: Literal["SKIP", "BUFFER_ONE", "BUFFER_ALL", "CANCEL_OTHER", "TERMINATE_OTHER", "ALLOW_ALL"]
    max_concurrency: int
    misfire: Literal["LATEST", "SKIP", "ALL"]
    misfire_threshold: Duration
    catchup_window: Duration
    max_missed: int
    jitter: Duration
    max_runs: int
    pause_after_failures: int
    catch_up: bool
    missed_interval: Duration
    late_after: Duration
    labels: Mapping[str, str]
    paused: bool
    runbook: str


class RateLimit(TypedDict, total=False):
    count: Required[int]
    period: Duration
    """Default: 1 s."""
    burst: int


class QueueOptions(TypedDict, total=False):
    """What an application declares for a queue. See docs/develop/concurrency.md."""

    ordering: Literal["BLOCK", "CONTINUE"]
    """Strict order per key. Omitting it leaves the queue's ordering as it is."""
    max_concurrency: int
    rate: RateLimit
    max_concurrency_per_key: int
    key_rate: RateLimit
    run_worker: bool
    """If false, workers poll the queue only if their option ``queues`` lists it. Default: true."""


class _ImplicitQueue(str):
    __slots__ = ()


IMPLICIT_QUEUE = _ImplicitQueue("default")
"""The queue of a definition that sets none. Unlike an explicit "default", it lets a child inherit its queue."""

CONTINUATIONS = ("on_success", "on_dead")

_NESTED: dict[str, type] = {
    "retry": RetryPolicy,
    "unique": UniqueKey,
    "every_days": DayInterval,
    "rate": RateLimit,
    "key_rate": RateLimit,
}

# Setting an option removes the inherited options that it excludes.
_EXCLUDED = {
    "due": ("delay",),
    "delay": ("due",),
    "delays": ("backoff", "backoff_max"),
    "backoff": ("delays",),
    "backoff_max": ("delays",),
}


def check_names(names: Collection[str], schema: type, prefix: str = "") -> None:
    """Raises TypeError for a name that is not a key of the TypedDict."""
    known = schema.__annotations__
    for name in names:
        if name not in known:
            similar = difflib.get_close_matches(name, known, n=1)
            fix = f"Did you mean '{prefix}{similar[0]}'?" if similar else f"The options are: {', '.join(known)}."
            raise TypeError(f"'{prefix}{name}' is not one of the {schema.__name__}. {fix}")


def check_options(options: Mapping[str, Any], schema: type, prefix: str = "") -> Json:
    """Returns a copy of the options without None values. The cluster checks the ranges of the values."""
    check_names(options, schema, prefix)
    checked = {name: value for name, value in options.items() if value is not None}
    for name, value in checked.items():
        if name in CONTINUATIONS:
            check_continuation(name, value)
        elif name == "after":
            after = check_options(value if isinstance(value, Mapping) else {"jobs": value}, After, "after.")
            checked[name] = after | {"jobs": job_ids(after.get("jobs", ()))}
        elif isinstance(value, Mapping):
            checked[name] = check_options(value, _NESTED[name], f"{name}.") if name in _NESTED else dict(value)
        elif name in ("headers", "labels", "retry"):
            raise TypeError(f"'{name}' must be a dictionary, not {value!r}.")
        elif isinstance(value, datetime):
            encode_request(value)  # This rejects a time without a time zone.
        if conflict := next((other for other in _EXCLUDED.get(name, ()) if other in checked), None):
            raise ValueError(f"'{prefix}{name}' and '{prefix}{conflict}' are mutually exclusive. Remove one.")
    return checked


def check_continuation(name: str, value: object) -> None:
    if not isinstance(value, PreparedJob | str):
        raise TypeError(f"'{name}' must be a job type or the result of prepare(), not {value!r}.")


def job_ids(jobs: Iterable[JobRef]) -> list[str]:
    if isinstance(jobs, str) or not isinstance(jobs, Iterable):
        raise TypeError(f"The jobs to wait for must be a list of IDs or handles, not {jobs!r}.")
    return [job if isinstance(job, str) else job.id for job in jobs]


def merge_options(inherited: Json, overrides: Json) -> Json:
    merged = _override(inherited, overrides)
    for name in ("headers", "labels", "retry"):
        if name in inherited and name in overrides:
            old, new = inherited[name], overrides[name]
            merged[name] = _override(old, new) if name == "retry" else old | new
    return merged


def _override(inherited: Json, overrides: Json) -> Json:
    merged = inherited | overrides
    for name in overrides:
        for excluded in _EXCLUDED.get(name, ()):
            merged.pop(excluded, None)
    return merged
