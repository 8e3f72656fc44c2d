"""The jobs and batches that the test mode has recorded."""

from __future__ import annotations

import uuid
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any

from .._codec import read_payload
from .._core import Core
from .._models import Json, parse_seconds, parse_time


class SchedTestError(AssertionError):
    """An assertion about jobs has failed, or the test mode cannot answer a call."""


@dataclass
class Group:
    hash: str
    count: int
    children: list[SubmittedJob] = field(default_factory=list)


class SubmittedJob:
    """A job as the cluster would have received it, after middleware and serialization.

    An option that the job does not set is None. ``raw`` has all its fields, as in docs/reference/http-api.md.
    """

    def __init__(self, core: Core, spec: Json, predecessor: SubmittedJob | None = None) -> None:
        self.raw = spec
        self.id: str = spec.get("id") or str(uuid.uuid4())
        self.type: str = spec["type"]
        self.batch: str | None = predecessor.batch if predecessor else spec.get("batch") or None
        if spec.get("batch"):
            self.id = f"{self.batch}/{self.id}"
        self.parent: SubmittedJob | None = None
        """The job that has run this job as a child."""
        self.on_success = self._follow_up(core, "on_success")
        self.on_dead = self._follow_up(core, "on_dead")
        self._core = core
        self._predecessor = predecessor
        self._execution_id = str(uuid.uuid4())
        self._schedule: Json = {}  # The lease's fields for a schedule's run.
        self._groups: dict[str, Group] = {}
        self._awaited: Json = {}
        self._outcome: Json | None = None

    @property
    def payload(self) -> Any:
        """The stored JSON value, or bytes."""
        return read_payload(self.raw)

    @property
    def arguments(self) -> dict[str, Any]:
        """The arguments that the handler would receive. Requires a definition in the client that submitted the job."""
        if (handler := self._core.definitions.get(self.type)) is None:
            raise SchedTestError(f"The client does not define the type '{self.type}'. Read the job's payload instead.")
        return handler.codec.load_arguments(self.payload)

    @property
    def queue(self) -> str:
        return str(self.raw.get("queue", "default"))

    @property
    def key(self) -> str | None:
        return self.raw.get("key")

    @property
    def priority(self) -> int | None:
        return self.raw.get("priority")

    @property
    def delay(self) -> timedelta | None:
        return timedelta(seconds=parse_seconds(self.raw["delay"])) if "delay" in self.raw else None

    @property
    def due(self) -> datetime | None:
        return parse_time(self.raw.get("due"))

    @property
    def unique_key(self) -> str | None:
        unique: Json | str = self.raw.get("unique", {})
        return unique if isinstance(unique, str) else unique.get("key")

    @property
    def max_attempts(self) -> int | None:
        retry: Json = self.raw.get("retry", {})
        return retry.get("max_attempts")

    @property
    def headers(self) -> Mapping[str, str]:
        return dict(self.raw.get("headers", {}))

    @property
    def labels(self) -> Mapping[str, str]:
        return dict(self.raw.get("labels", {}))

    def __repr__(self) -> str:
        follow_ups = {"on_success": self.on_success, "on_dead": self.on_dead}
        details = "".join(f", {name}={job!r}" for name, job in follow_ups.items() if job)
        return f"<{self.type} {self.raw.get('payload', self.raw.get('payload_base64', ''))} in '{self.queue}'{details}>"

    def _follow_up(self, core: Core, name: str) -> SubmittedJob | None:
        if name not in self.raw:
            return None
        return SubmittedJob(core, inherit(self.raw[name], self.raw, "queue", "key"), self)


@dataclass(eq=False)
class SubmittedBatch:
    """A batch that the test has opened or added jobs to."""

    name: str
    jobs: list[SubmittedJob] = field(default_factory=list)
    closed: bool = False
    on_success: SubmittedJob | None = None
    on_finish: SubmittedJob | None = None


def inherit(spec: Json, origin: Json, *names: str) -> Json:
    """Returns a child or follow-up with the headers, labels and named fields of its origin, unless it sets them."""
    maps = {name: {**origin.get(name, {}), **spec.get(name, {})} for name in ("headers", "labels")}
    inherited = {name: origin[name] for name in names if name in origin and spec.get(name, "") == ""}
    return spec | inherited | {name: each for name, each in maps.items() if each}
