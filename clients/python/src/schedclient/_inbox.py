"""Passes calls between the I/O thread, the application's event loop and the threads of handlers."""

import asyncio
import contextvars
from collections import deque
from collections.abc import Callable


class Inbox:
    """Runs calls from any thread on an event loop, in order. A burst of calls wakes the loop only once.

    ``call_soon_threadsafe`` makes a system call each time, which costs more than a short job.
    """

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self._loop = loop
        self._calls: deque[Callable[[], object]] = deque()
        self._will_run = False

    def post(self, call: Callable[[], object]) -> None:
        """The call must not raise. Raises RuntimeError if the event loop is closed."""
        self._calls.append(call)
        if not self._will_run or self._loop.is_closed():
            try:
                self._will_run = True

                # An empty context keeps this caller's trace and job out of the calls and requests of other callers.
                self._loop.call_soon_threadsafe(self._run, context=contextvars.Context())
            except BaseException:  # A signal handler can raise anywhere, and no later call would run.
                self._will_run = False
                raise

    def _run(self) -> None:
        # The flag is cleared before the queue is read, so that no lock is needed to avoid a lost wakeup.
        self._will_run = False
        while self._calls:
            self._calls.popleft()()
