"""The exceptions that the client raises, and those that handlers raise."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import UTC, datetime, timedelta
from typing import Any

from ._contract import RETRYABLE_BY_REASON
from ._durations import Duration, to_timedelta
from ._models import ChildOutcome, JobInfo
from ._scalars import redact_tokens

UNKNOWN, INVALID_ARGUMENT, DEADLINE_EXCEEDED, PERMISSION_DENIED, RESOURCE_EXHAUSTED = 2, 3, 4, 7, 8
NOT_FOUND, INTERNAL, UNAVAILABLE, UNAUTHENTICATED = 5, 13, 14, 16
ALREADY_EXISTS, FAILED_PRECONDITION = 6, 9


class SchedError(Exception):
    """A request failed. The message suggests a fix.

    Attributes:
        reason: A reason from docs/reference/errors.md, such as ``JOB_NOT_FOUND``. Empty if no node responded.
        metadata: Details, such as the ``id`` of the job that holds a unique key.
        code: The gRPC status code.
    """

    def __init__(
        self, message: str, reason: str = "", metadata: Mapping[str, str] | None = None, code: int = UNKNOWN
    ) -> None:
        super().__init__(redact_tokens(message))
        self.reason = reason
        self.metadata = {name: redact_tokens(value) for name, value in (metadata or {}).items()}
        self.code = code

    @property
    def transient(self) -> bool:
        """Whether the same request may succeed later. The client has already retried it until its timeout."""
        return RETRYABLE_BY_REASON.get(self.reason, self.code == UNAVAILABLE)


class SubmitManyError(SchedError):
    """Some jobs of ``submit_many`` were rejected. The reason and metadata are those of the first rejection.

    After a transient error, a quota or limit, or an unknown outcome, the call stops: the unsent jobs fail with the same
    error, so that resubmitting the failed jobs keeps their order. The dependents of a rejected job are rejected too.

    Attributes:
        results: For each job in order, its handle or its ``SchedError``.
    """

    def __init__(self, results: Sequence[Any]) -> None:
        errors = [result for result in results if isinstance(result, SchedError)]
        first = errors[0]
        message = f"{len(errors)} of {len(results)} jobs were rejected. The first error: {first}"
        super().__init__(message, first.reason, first.metadata, first.code)
        self.results = results


class JobFailedError(Exception):
    """A job has no result, because it finished in a state other than ``SUCCEEDED``.

    Attributes:
        job: The job, with its ``state`` and ``error``.
    """

    def __init__(self, job: JobInfo) -> None:
        super().__init__(job)
        self.job = job

    def __str__(self) -> str:
        return f"Job '{self.job.id}' is {self.job.state}. {self.job.error}".rstrip()


class ChildFailed(Exception):
    """All children of ``JobContext.run_children`` have finished, but not all have succeeded.

    If this leaves the handler, also as the cause in ``raise ... from``, the job is dead without retries. Requeuing the
    job then requeues the group's dead children.

    Attributes:
        group: The group's name.
        count: The number of children in the group.
        failed_count: The number of children that have not succeeded.
        failures: The first ten of those children.
    """

    def __init__(self, group: str, count: int, failed_count: int, failures: Sequence[ChildOutcome[Any]]) -> None:
        super().__init__(group, count, failed_count, failures)
        self.group = group
        self.count = count
        self.failed_count = failed_count
        self.failures = failures

    def __str__(self) -> str:
        summary = f"{self.failed_count} of the {self.count} children in group '{self.group}' did not succeed."
        lines = (f"Child {each.index} (job '{each.id}') is {each.status}. {each.error}" for each in self.failures)
        return "\n".join([summary, *map(str.rstrip, lines)])


class ResultError(Exception):
    """A job succeeded, but its result was too large, could not be stored, or does not have the declared type."""


class JobCancelledError(BaseException):
    """Ends a handler that should stop. Like ``asyncio.CancelledError``, it passes ``except Exception``.

    ``JobContext.raise_if_cancelled``, steps and children raise it, also when the worker of a healthy job stops.
    """


class Suspended(BaseException):
    """Ends a handler whose job continues in a later attempt. Do not catch it: the attempt is over."""


class UnreadablePayload(Exception):
    """A payload does not fit its handler's parameters. The job waits for another build, without using an attempt."""

    def __str__(self) -> str:
        return f"This build cannot read the payload. {super().__str__()}"


class UnreadableState(UnreadablePayload):
    """A build cannot continue what an earlier attempt has stored. The handler receives ``Suspended`` instead."""

    def __str__(self) -> str:
        return Exception.__str__(self)


class Fail(Exception):
    """Raise this in a handler to fail the job permanently, without retries."""


class ClientFail(Fail):
    """A permanent failure that the client has detected. Its message can quote a value."""


class Snooze(Exception):
    """Raise this in a handler to run the job again later, without using an attempt.

    Args:
        delay: Seconds, a ``timedelta``, or text such as ``"10m"``. It is clamped to between 1 s and 7 days.
    """

    def __init__(self, delay: Duration) -> None:
        super().__init__(delay)
        self.delay = min(max(to_timedelta("delay", delay), timedelta(seconds=1)), timedelta(days=7))


class RateLimited(Exception):
    """Raise this in a handler to pause the job's fairness key, because a service has limited its rate.

    The job keeps its place, and the first 100 times use no attempt. A job without a key is snoozed instead, and a job
    with a single attempt fails. Below the cluster's feature level 2, the attempt fails and nothing is paused.

    Args:
        retry_after: The length of the pause, such as ``30`` (seconds) or ``"2m"``, or its end. The cluster clamps the
            length to between 1 s and the queue's ``max_handler_pause`` (default: 1 h).
        whole_queue: Pauses the queue instead of the key.
        reason: Appears in the job's history.
    """

    def __init__(self, retry_after: Duration | datetime, *, whole_queue: bool = False, reason: str = "") -> None:
        super().__init__(retry_after)
        self.retry_after = (
            _time_until(retry_after) if isinstance(retry_after, datetime) else to_timedelta("retry_after", retry_after)
        )
        self.whole_queue = whole_queue
        self.reason = reason


def _time_until(end: datetime) -> timedelta:
    if end.utcoffset() is None:
        raise ValueError(f"'retry_after' is {end}, which has no time zone. If it is local, call its astimezone().")
    return max(end - datetime.now(UTC), timedelta(0))


def error_from_json(error: Mapping[str, Any]) -> SchedError:
    return SchedError(error["message"], error.get("reason", ""), error.get("metadata"), error.get("code", UNKNOWN))


def not_responding(node: object, cause: BaseException) -> SchedError:
    error = SchedError(f"{node} is not responding: {str(cause) or 'timeout'}.", code=UNAVAILABLE)
    error.__cause__ = cause
    return error


def copy_of(error: SchedError) -> SchedError:
    """Callers that shared a request share its error. Each raises a copy, which gets its own traceback."""
    copy = SchedError(str(error), error.reason, error.metadata, error.code)
    copy.__cause__ = error.__cause__
    return copy
