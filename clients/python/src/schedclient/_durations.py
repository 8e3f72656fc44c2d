"""Checks and converts the durations that callers pass."""

import re
from datetime import timedelta
from numbers import Real

from ._models import parse_seconds
from ._scalars import show

Duration = float | timedelta | str
"""Seconds, a ``timedelta``, or text such as ``"500ms"``, ``"5m"`` or ``"1h30m"``. It must not be negative."""

_TEXT = re.compile(r"(\d+(\.\d+)?(ms|[smhd]))+", re.ASCII)


def to_timedelta(name: str, value: object) -> timedelta:
    """Raises TypeError or ValueError, which mention ``name``, if the value is not a ``Duration``."""
    if isinstance(value, bool) or not isinstance(value, Real | timedelta | str):
        raise TypeError(_problem(name, value))
    try:
        if isinstance(value, timedelta) and value >= timedelta(0):
            return value
        if isinstance(value, Real) and float(value) >= 0:
            return timedelta(seconds=float(value))
        if isinstance(value, str) and _TEXT.fullmatch(value):
            return timedelta(seconds=parse_seconds(value))
    except OverflowError:
        pass
    raise ValueError(_problem(name, value))


def to_seconds(name: str, value: object) -> float:
    return to_timedelta(name, value).total_seconds()


def check_duration(name: str, value: object) -> timedelta | str:
    """Returns a duration for a request. Text stays as it is, because a schedule shows its intervals as written."""
    duration = to_timedelta(name, value)
    return value if isinstance(value, str) else duration


def _problem(name: str, value: object) -> str:
    forms = "seconds, a timedelta, or text such as '1h30m'"
    return f"'{name}' is {show(value)}, but must be a duration of 0 or more: {forms}."
