"""The exceptions that the client raises, and those that handlers raise."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import timedelta
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from ._models import JobInfo

UNKNOWN, INVALID_ARGUMENT, DEADLINE_EXCEEDED, PERMISSION_DENIED, RESOURCE_EXHAUSTED = 2, 3, 4, 7, 8
INTERNAL, UNAVAILABLE = 13, 14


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
        super().__init__(message)
        self.reason = reason
        self.metadata = dict(metadata or {})
        self.code = code

    @property
    def transient(self) -> bool:
        """Whether the same request may succeed later. The client has already retried it until its timeout."""
        is_overload = self.code == RESOURCE_EXHAUSTED and self.reason in ("OVERLOADED", "")
        return is_overload or self.code in (DEADLINE_EXCEEDED, UNAVAILABLE)


class SubmitManyError(SchedError):
    """Some jobs of ``submit_many`` were rejected. The reason and metadata are those of the first rejection.

    If a job fails with a transient error or exceeds a quota, the later jobs of its key fail with the same error, so
    that resubmitting the failed jobs keeps their order.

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


class ResultError(Exception):
    """A job succeeded, but its result was too large, could not be stored, or does not have the declared type."""


class JobCancelledError(Exception):
    """Raised by ``JobContext.raise_if_cancelled`` in a handler that should stop."""


class Fail(Exception):
    """Raise this in a handler to fail the job permanently, without retries."""


class Snooze(Exception):
    """Raise this in a handler to run the job again in 1 s to 7 days, without using an attempt."""

    def __init__(self, delay: timedelta | str) -> None:
        super().__init__(delay)
        self.delay = delay


def error_from_json(error: Mapping[str, Any]) -> SchedError:
    return SchedError(error["message"], error.get("reason", ""), error.get("metadata"), error.get("code", UNKNOWN))
