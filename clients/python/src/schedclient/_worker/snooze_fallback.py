"""Snoozes a rate-limited job if the cluster is too old to pause its key."""

from datetime import timedelta

from .._errors import INVALID_ARGUMENT, SchedError
from .._models import Json
from .settings import log

# The default limits of a handler's pause.
MIN_SNOOZE = timedelta(seconds=1)
MAX_SNOOZE = timedelta(hours=1)


class SnoozeFallback:
    """It replaces only a rejected ack, so the worker starts pausing keys as soon as an upgrade is finalized."""

    def __init__(self) -> None:
        self._has_warned = False

    def replace(self, ack: Json, error: SchedError) -> Json | None:
        """Returns the ack to send instead, or None if the error has another cause."""
        # A node of an older version rejects the unknown field.
        is_unsupported = error.code == INVALID_ARGUMENT or error.reason == "FEATURE_NOT_ENABLED"
        if "rate_limited" not in ack or not is_unsupported:
            return None
        if not self._has_warned:
            self._has_warned = True
            log.warning("RateLimited requires feature level 2. Until then, it only snoozes its job: %s", error)
        return {"snooze": min(max(ack["rate_limited"]["retry_after"], MIN_SNOOZE), MAX_SNOOZE)}
