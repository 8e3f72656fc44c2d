"""The options of jobs and schedules. See docs/reference/clients.md#options."""

import functools
import os
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from types import MappingProxyType, NoneType, UnionType
from typing import (
    Any,
    Generic,
    Literal,
    Protocol,
    Required,
    Self,
    TypedDict,
    TypeVar,
    Union,
    Unpack,
    get_args,
    get_origin,
    get_type_hints,
    runtime_checkable,
)

from ._codec import ValueCodec, encode_request
from ._durations import Duration, check_duration
from ._hints import suggest_option, suggest_spelling
from ._models import Json
from ._payload_codec import PayloadCodec
from ._scalars import check_choice, check_flag, check_integer, check_text, show

R_co = TypeVar("R_co", covariant=True)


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
    _result: ValueCodec = field(repr=False)
    _core: object = field(repr=False, compare=False)  # See core_of.

    @property
    def options(self) -> Mapping[str, Any]:
        """The job's options, including those of its definition."""
        return MappingProxyType(self._options)

    def using(self, **options: Unpack["JobOptions"]) -> Self:
        """Returns a copy with more options."""
        return self._using(check_options(options, JobOptions))

    def _using(self, options: Json) -> Self:
        return replace(self, _options=merge_options(self._options, options))


@runtime_checkable
class Preparable(Protocol):
    def prepare(self) -> PreparedJob[Any]: ...


JobTemplate = PreparedJob[Any] | Preparable | str
"""A job that the cluster submits later: the result of ``prepare``, a definition without arguments, or a job type."""


class ClientOptions(TypedDict, total=False):
    """The options of a client, besides its ``endpoints``. ``None`` is the same as omitting an option."""

    token: str | None
    """The API token, or "" for none. Default: the content of SCHED_TOKEN_FILE, or SCHED_TOKEN."""
    ca_file: str | os.PathLike[str] | None
    """A PEM file with the only CAs to trust for https URLs. Other connections of the process are not affected. It is
    reloaded when it changes. Default: SCHED_CA_FILE, or the system's CAs."""
    namespace: str | None
    """Default: SCHED_NAMESPACE, or the API token's only namespace."""
    name: str | None
    """The application's name, which identifies its schedule set. Required to declare schedules or queues."""
    timeout: Duration | None
    """The longest duration of a call, with its retries. ``submit_many`` has this long for each request of up to 1,000
    jobs. It does not limit ``wait``, ``result`` or ``watch``. Default: 30 s."""
    codec: PayloadCodec | None
    """Encodes payloads, results, step values, cursors and signals, such as an ``AesGcmCodec``. Default: none."""
    encode_errors: bool | None
    """Whether the codec also encodes the errors of this client's handlers. Default: false."""


class After(TypedDict, total=False):
    """A job's dependencies: 1 to 100 jobs and closed batches. See docs/develop/combining-jobs.md."""

    jobs: Sequence[JobRef]
    batches: Sequence[str]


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
    max_attempts: int | None
    """The number of attempts including the first, 1 to 1,000. Default: the queue's, or 12."""
    retry_delays: Sequence[Duration] | None
    """The exact delay after each failure, 1 to 16. The last delay repeats. Excludes a backoff."""
    retry_backoff: Duration | None
    """The upper bound of the first retry delay. It doubles with each failure."""
    retry_backoff_max: Duration | None
    """The upper limit of the backoff. Default: 1 hour."""
    retry_max_age: Duration | None
    """How long after its due time the job may be retried, 1 s to 1 year. Default: no limit."""
    delivery: Literal["AT_LEAST_ONCE", "AT_MOST_ONCE"] | None
    start_deadline: Duration | None
    run_timeout: Duration | None
    """The time limit per attempt, 1 s to 7 days, or "none". Default: the queue's."""
    on_success: JobTemplate | None
    """A continuation."""
    on_dead: JobTemplate | None
    unique_key: str | None
    """A string of 1 to 128 characters that at most one unfinished job may hold. See docs/develop/unique-jobs.md."""
    on_conflict: Literal["REJECT", "RETURN_EXISTING", "REPLACE", "LATEST"] | None
    """What happens while another job holds the unique key. Default: REJECT."""
    unique_scope: Literal["WHILE_ACTIVE", "WHILE_PENDING"] | None
    """How long the job holds its unique key. Default: WHILE_ACTIVE."""
    runbook: str | None


class JobOptions(DefinitionOptions, total=False):
    """Options for one job. ``headers`` and ``labels`` are merged with those of the definition."""

    id: str | None
    """Makes the submission idempotent. Default: a new UUID. Required in a batch."""
    due: datetime | str | None
    batch: str | None
    after: After | Sequence[JobRef] | None
    """The jobs and batches that must finish first. They must exist, or come earlier in the same ``submit_many``."""
    on_dependency_failure: Literal["WAIT", "CANCEL", "RUN"] | None
    """If a dependency fails, the job waits for its requeue, is cancelled, or runs anyway. Default: WAIT."""
    unique_version: int | None
    """With LATEST, the cluster ignores a job whose version is not above the unique key's highest. Default: none."""


class DueOptions(TypedDict, total=False):
    """When a job is due. Set at most one option. Default: now."""

    delay: Duration | None
    due: datetime | str | None


class CancelOptions(TypedDict, total=False):
    force: bool
    """Revokes the lease of a running job, instead of asking its handler to stop. Default: false."""


class RequeueOptions(TypedDict, total=False):
    start_over: bool
    """Discards the job's saved state, so that all its steps and children run again. Default: false."""
    allow_duplicate_run: bool
    """Also runs an UNKNOWN job, which may have run already. Default: false."""


class BatchOptions(TypedDict, total=False):
    """The follow-ups of a batch."""

    on_success: JobTemplate | None
    """Submitted when all jobs of the batch have succeeded."""
    on_finish: JobTemplate | None
    """Submitted when all jobs of the batch have finished, regardless of their outcomes."""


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
    paused: bool | None
    """Pauses or resumes the schedule. In a declaration, it applies only to a new schedule. Default: no change."""
    runbook: str


class ScheduleFilter(TypedDict, total=False):
    """Selects the schedules that meet all conditions. An index serves them, however many schedules exist."""

    key: str | None
    """The fairness key of the schedule's job, such as a customer's ID."""
    name_prefix: str | None
    """The start of the schedule's name (case-sensitive)."""
    labels: Mapping[str, str] | None
    """Labels that the schedule itself must have."""


class BackfillOptions(TypedDict, total=False):
    operation_id: str | None
    """An idempotency key of up to 128 characters. Default: a new ID."""
    max_concurrency: int | None
    """The maximum number of active runs, 1 to 1,000. Default: 1."""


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

# The options that the HTTP API groups in objects, each with its object and its field.
_GROUPED = {
    "max_attempts": ("retry", "max_attempts"),
    "retry_delays": ("retry", "delays"),
    "retry_backoff": ("retry", "backoff"),
    "retry_backoff_max": ("retry", "backoff_max"),
    "retry_max_age": ("retry", "max_age"),
    "unique_key": ("unique", "key"),
    "on_conflict": ("unique", "on_conflict"),
    "unique_scope": ("unique", "scope"),
    "unique_version": ("unique", "version"),
    "on_dependency_failure": ("after", "on_failure"),
}

_REQUIRED = {
    "on_conflict": "unique_key",
    "unique_scope": "unique_key",
    "unique_version": "unique_key",
    "on_dependency_failure": "after",
}

# Setting an option removes the inherited options that it excludes.
_EXCLUDED = {
    "due": ("delay",),
    "delay": ("due",),
    "retry_delays": ("retry_backoff", "retry_backoff_max"),
    "retry_backoff": ("retry_delays",),
    "retry_backoff_max": ("retry_delays",),
}


def check_names(names: Collection[str], schema: type, prefix: str = "", positional: Sequence[str] = ()) -> None:
    """Raises TypeError for a name that is neither a key of the TypedDict nor a positional parameter."""
    known = [*positional, *schema.__annotations__] if positional else schema.__annotations__
    for name in names:
        if name not in known:
            fix = suggest_option(name, known)
            if not fix and schema in (DefinitionOptions, ScheduleOptions) and name in JobOptions.__annotations__:
                fix = f"Set it for the job: using({name}=...)."
            fix = fix or suggest_spelling(name, known)
            raise TypeError(f"'{prefix}{name}' is not one of the {schema.__name__}. {fix}")


def check_options(options: Mapping[str, Any], schema: type, prefix: str = "") -> Json:
    """Returns the options without None values, and with seconds as timedeltas. The cluster checks the ranges."""
    check_names(options, schema, prefix)
    checked = {name: value for name, value in options.items() if value is not None}
    for name, value in checked.items():
        if check := _checks_of(schema).get(name):
            checked[name] = check(f"{prefix}{name}", value)
        for other in _EXCLUDED.get(name, ()):
            if other in checked:
                raise ValueError(f"'{prefix}{name}' and '{prefix}{other}' are mutually exclusive. Remove one.")
    return checked


@functools.cache
def _checks_of(schema: type) -> dict[str, Callable[[str, Any], object]]:
    """Selects each option's check by its annotation, so that a new option cannot lack one."""
    by_member: list[tuple[object, Callable[[str, Any], object]]] = [
        (Sequence[Duration], _check_durations),
        (timedelta, _check_duration),
        (datetime, check_times),
        (Preparable, _check_follow_up),
        (After, _check_after),
        (Mapping[str, str], _check_mapping),
        (DayInterval, functools.partial(_check_nested, DayInterval)),
        (RateLimit, functools.partial(_check_nested, RateLimit)),
        (Sequence[str], _check_texts),
        (os.PathLike[str], _check_path),
        (str, check_text),
        (int, check_integer),
        (bool, check_flag),
    ]
    checks: dict[str, Callable[[str, Any], object]] = {}
    for name, annotation in get_type_hints(schema).items():
        is_union = get_origin(annotation) in (Union, UnionType)
        members = [each for each in get_args(annotation) if each is not NoneType] if is_union else [annotation]
        if get_origin(members[0]) is Literal:
            checks[name] = functools.partial(check_choice, get_args(members[0]))
        elif check := next((check for member, check in by_member if member in members), None):
            checks[name] = check
    return checks


def _check_duration(name: str, value: object) -> object:
    # The cluster reads these forms: a job without a timeout, and a schedule's interval in ISO 8601.
    is_unlimited = name == "run_timeout" and value == "none"
    is_iso = name in ("every", "fixed_delay") and isinstance(value, str) and value.startswith("P")
    return value if is_unlimited or is_iso else check_duration(name, value)


def _check_durations(name: str, value: object) -> object:
    if name == "retry_delays" and not _items(value):
        raise ValueError("'retry_delays' is empty, but needs at least one delay. For no retries, set max_attempts=1.")
    return [_check_duration(name, each) for each in _items(value)]


def _check_texts(name: str, value: object) -> object:
    for each in _items(value):
        check_text(name, each)
    return value


def _check_path(name: str, value: object) -> object:
    return check_text(name, os.fspath(value) if isinstance(value, os.PathLike) else value)


def check_times(name: str, value: object) -> object:
    for each in _items(value):
        if not isinstance(each, datetime | str):
            fix = " For a time from now, set 'delay'." if name == "due" else ""
            raise TypeError(f"'{name}' is {show(each)}, but must be a datetime or RFC 3339 text.{fix}")
        encode_request(each)  # This rejects a time without a time zone.
    return value


def _items(value: object) -> Sequence[object]:
    return value if isinstance(value, Sequence) and not isinstance(value, str | bytes) else [value]


def _check_after(name: str, value: object) -> object:
    after = check_options(value if isinstance(value, Mapping) else {"jobs": value}, After, f"{name}.")
    return after | {"jobs": job_ids(after.get("jobs", ()))}


def _check_mapping(name: str, value: object) -> Json:
    if not isinstance(value, Mapping):
        raise TypeError(f"'{name}' must be a dictionary, not {show(value)}.")
    for key, item in value.items():
        if not (isinstance(key, str) and isinstance(item, str)):
            raise TypeError(f"'{name}' has the entry {show(key)}: {show(item)}, but names and values must be strings.")
    return dict(value)


def _check_nested(schema: type, name: str, value: object) -> object:
    if not isinstance(value, Mapping):
        raise TypeError(f"'{name}' must be a dictionary with {', '.join(schema.__annotations__)}, not {show(value)}.")
    return check_options(value, schema, f"{name}.")


def _check_follow_up(name: str, value: object) -> object:
    job = check_template(name, value)
    for option in ("id", "batch", "after"):
        if isinstance(job, PreparedJob) and option in job._options:
            raise ValueError(f"The job for '{name}' cannot have the option '{option}'. Remove it.")
    return job


def check_template(name: str, value: object) -> PreparedJob[Any] | str:
    if isinstance(value, PreparedJob | str):  # The check for a protocol is slow.
        return value
    job = value.prepare() if isinstance(value, Preparable) else value
    if not isinstance(job, PreparedJob | str):
        raise TypeError(f"'{name}' must be a job definition, the result of prepare(), or a type, not {show(value)}.")
    return job


def fields_of(options: Json) -> Json:
    """Returns a job's options as the fields of the HTTP API."""
    fields = dict(options)
    for name in [name for name in options if name in _GROUPED]:
        if (required := _REQUIRED.get(name, name)) not in options:
            raise ValueError(f"'{name}' requires '{required}'. Set it, or remove '{name}'.")
        group, member = _GROUPED[name]
        fields[group] = {**fields.get(group, {}), member: fields.pop(name)}
    return fields


def job_ids(jobs: Iterable[JobRef]) -> list[str]:
    if isinstance(jobs, str) or not isinstance(jobs, Iterable):
        raise TypeError(f"The jobs to wait for must be a list of IDs or handles, not {show(jobs)}.")
    return [job_id(job) for job in jobs]


def job_id(job: JobRef) -> str:
    if not isinstance(found := getattr(job, "id", job), str):
        raise TypeError(f"Expected a job's ID as a string, or its handle, not {show(job)}.")
    return found


def merge_options(inherited: Json, overrides: Json) -> Json:
    merged = inherited | overrides
    for name in ("headers", "labels"):
        if name in inherited and name in overrides:
            merged[name] = inherited[name] | overrides[name]
    for name in overrides:
        for excluded in _EXCLUDED.get(name, ()):
            merged.pop(excluded, None)
    return merged
