"""Checks the strings, integers and Booleans that callers pass as options."""

import re
from collections.abc import Collection

# Any other empty string would count as absent, so that a job with an empty ID would not be idempotent.
_MAY_BE_EMPTY = frozenset(("key", "token", "ca_file", "runbook", "note", "description"))

# The cluster reads a 0 in these options as their default, or rejects it only when a worker declares the schedule.
_NOT_ZERO = frozenset(
    (
        *("max_concurrency", "max_concurrency_per_key", "burst", "weight", "unique_version"),
        *("max_runs", "max_missed", "pause_after_failures", "business_day"),
    )
)

_TOKEN = re.compile(r"sched_[\w-]{43}")
_USER_INFO = re.compile(r"[^/\s']+:[^/\s]+(?=@)")


def redact_tokens(text: str) -> str:
    """Hides API tokens. Unlike ``redact``, it suits any text, because it keeps IDs such as 'welcome:anna@example'."""
    return _TOKEN.sub("***", text)


def redact(text: str) -> str:
    """Hides a URL's user and password, and an API token that was given instead of a path or URL."""
    return redact_tokens(_USER_INFO.sub("***", text))


def show(value: object) -> str:
    """Shows an invalid argument in its error."""
    return redact(repr(value))


def check_text(name: str, value: object) -> str:
    if not isinstance(value, str):
        raise TypeError(f"'{name}' is {show(value)}, but must be a string.")
    if not value and name not in _MAY_BE_EMPTY:
        raise ValueError(f"'{name}' is '', but must not be empty.")
    return value


def check_integer(name: str, value: object) -> int:
    if isinstance(value, bool) or not isinstance(value, int):
        raise TypeError(f"'{name}' is {show(value)}, but must be an integer.")
    if value == 0 and name.rpartition(".")[2] in _NOT_ZERO:
        raise ValueError(f"'{name}' must not be 0. For its default, omit it.")
    return value


def check_flag(name: str, value: object) -> bool:
    if not isinstance(value, bool):
        raise TypeError(f"'{name}' is {show(value)}, but must be True or False.")
    return value


def check_choice(choices: Collection[str], name: str, value: object) -> object:
    if value not in choices:
        raise ValueError(f"'{name}' is {show(value)}, but must be one of: {', '.join(choices)}.")
    return value
