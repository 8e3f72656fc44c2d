"""Warns about declarations that no worker of this process applies."""

import atexit
import logging
import threading
from typing import ClassVar

# An application may load for this long between its declarations and the start of its worker.
GRACE_SECONDS = 10.0

log = logging.getLogger("schedclient")


class UnappliedDeclarations:
    """Warns if no worker starts soon after a client's declarations, or before the process exits."""

    is_silenced: ClassVar[bool] = False
    """Set by the test mode, because tests import declarations without applying them."""

    def __init__(self) -> None:
        self._subjects: list[str] = []
        self._timer: threading.Timer | None = None

    def add(self, subject: str) -> None:
        self._subjects.append(subject)

        # A forked process has no timer thread.
        if self._timer is None or not self._timer.is_alive():
            self._timer = threading.Timer(GRACE_SECONDS, self._warn)
            self._timer.daemon = True
            self._timer.start()
            atexit.register(self._warn)

    def clear(self) -> list[str]:
        subjects, timer, self._subjects, self._timer = self._subjects, self._timer, [], None
        if timer is not None:
            timer.cancel()
        atexit.unregister(self._warn)
        return subjects

    def _warn(self) -> None:
        if (subjects := self.clear()) and not self.is_silenced:
            log.warning(
                "This process runs no worker, so it has not applied %s%s. Only a worker applies declarations. To "
                "create a schedule at run time, use sched.put_schedule().",
                subjects[0],
                f" or {len(subjects) - 1} more" if len(subjects) > 1 else "",
            )
