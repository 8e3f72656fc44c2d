"""The outcomes of the jobs and batches that a job has waited for."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any, TypeVar, overload

from ._codec import UNTYPED, typed_result
from ._definitions import Definition
from ._errors import ResultError
from ._models import Json, WaitTarget

R = TypeVar("R")


@dataclass(frozen=True, slots=True)
class AwaitedTarget(WaitTarget):
    """A job or batch at the end of a wait. ``error`` is the last error of a job that has not succeeded."""

    error: str
    _raw: Json = field(repr=False)

    @overload
    def result(self) -> Any: ...
    @overload
    def result(self, definition: Definition[..., R, Any]) -> R: ...
    def result(self, definition: Definition[..., Any, Any] | None = None) -> Any:
        """Returns the job's result, with the type that its definition declares.

        Raises ``ResultError`` if the target is a batch or has not succeeded, or if its result is deleted or unusable.
        """
        if self.batch:
            raise ResultError(f"Batch '{self.batch}' has no result. Only jobs have results.")
        if self.status != "SUCCEEDED":
            raise ResultError(f"Job '{self.job}' has no result, because it is {self.status}. {self.error}".rstrip())
        codec = UNTYPED if definition is None else definition._handler.codec.result
        return typed_result({**self._raw, "id": self.job, "deleted": self._raw.get("result_deleted")}, codec)


@dataclass(frozen=True, slots=True)
class WaitOutcome:
    """How a wait ended. ``targets`` has its jobs and then its batches. After a timeout, some are pending."""

    targets: list[AwaitedTarget]
    timed_out: bool


def parse_dependencies(response: Json) -> list[AwaitedTarget]:
    return [_parse_target(each) for each in response.get("dependencies", ())]


def parse_wait_outcome(response: Json) -> WaitOutcome:
    return WaitOutcome([_parse_target(each) for each in response.get("targets", ())], response.get("timed_out", False))


def _parse_target(message: Json) -> AwaitedTarget:
    target = WaitTarget.parse(message)
    return AwaitedTarget(target.job, target.batch, target.status, message.get("error", ""), message)
