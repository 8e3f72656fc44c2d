"""The options and timing constants of a worker."""

import logging
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any, Self, TypedDict

from .._contract import MAX_SESSION_TTL_MS, MIN_SESSION_TTL_MS
from .._durations import Duration, to_seconds
from .._options import check_names
from .._scalars import check_integer, check_text, show

log = logging.getLogger("schedclient")

# A stopping worker lets its polls finish, so that no job is left in transit. This bounds that delay.
POLL_SECONDS = 2

# The exit code of a worker that has lost too many slots (EX_SOFTWARE).
LOST_SLOTS_EXIT_CODE = 70


class WorkerOptions(TypedDict, total=False):
    """The options of a worker. A duration that is a number is in seconds, and so are the defaults."""

    slots: int
    """The maximum number of concurrent jobs per queue. Default: 4."""
    queues: Sequence[str] | None
    """With an empty list, the worker only applies schedules and queues. Default: the queues of all job definitions."""
    shutdown_timeout: Duration | None
    """How long a shutdown waits before it cancels handlers and releases their jobs, or None. Default: 20."""
    stop_grace: Duration
    """How long a cancelled handler has to return before its slot counts as lost and is replaced. Default: 5."""
    max_lost_slots: int
    """When this many slots are lost at the same time, the process exits with code 70. Default: 10."""
    heartbeat_interval: Duration
    """How often each running job checks whether it was cancelled, up to 15. Default: 5."""
    session_ttl: Duration
    """How long the cluster waits for a silent worker before it reassigns its jobs, 10 to 43,200. Default: 15."""


_DURATIONS = ("shutdown_timeout", "stop_grace", "heartbeat_interval", "session_ttl")


@dataclass(frozen=True)
class WorkerSettings:
    slots: int = 4
    queues: Sequence[str] | None = None
    shutdown_timeout: float | None = 20
    stop_grace: float = 5
    max_lost_slots: int = 10
    heartbeat_interval: float = 5
    session_ttl: float = 15

    @classmethod
    def of(cls, options: WorkerOptions) -> Self:
        check_names(options, WorkerOptions)
        given: dict[str, Any] = dict(options)
        for name in _DURATIONS:
            if name in given and not (name == "shutdown_timeout" and given[name] is None):
                given[name] = to_seconds(name, given[name])
        if isinstance(given.get("queues"), Iterator):
            given["queues"] = list(given["queues"])
        return cls(**given)

    def __post_init__(self) -> None:
        if isinstance(self.queues, str):
            raise TypeError(f"'queues' must be a list of names. Pass queues=[{show(self.queues)}].")
        for queue in self.queues or ():
            check_text("queues", queue)
        for name in ("slots", "max_lost_slots"):
            if (value := check_integer(name, getattr(self, name))) < 1:
                raise ValueError(f"'{name}' is {value}, but must be at least 1.")
        if not 0 < self.heartbeat_interval <= 15:
            raise ValueError(f"'heartbeat_interval' is {self.heartbeat_interval} s, but must be over 0, up to 15 s.")
        least, most = MIN_SESSION_TTL_MS // 1_000, MAX_SESSION_TTL_MS // 1_000
        if not least <= self.session_ttl <= most:
            raise ValueError(f"'session_ttl' is {self.session_ttl} s, but must be between {least} and {most:,} s.")
