"""The rules that steps and groups of children share. See docs/reference/state-machine.md#steps."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import NoReturn

from .._errors import ClientFail, Fail, JobCancelledError, Suspended, UnreadableState
from .._payload_codec import CodecError
from .lease import Lease

MAX_NAME_CHARS = 128

_INTERRUPTIONS = (Suspended, JobCancelledError, asyncio.CancelledError)


class CallGuard:
    """Admits one step or group of an attempt at a time, and records the exception that has ended the attempt.

    That exception is a permanent mistake, a suspension, a stop, unreadable state or a rejected save. Catching it
    changes nothing. After all but the first, the job continues later, so the handler receives an interruption that
    passes ``except Exception``.
    """

    def __init__(self, lease: Lease) -> None:
        self._lease = lease
        self._lock = threading.Lock()
        self._names: set[str] = set()
        self._running: str | None = None
        self._raised: str | None = None
        self._ending: BaseException | None = None
        self._is_closed = False
        self._has_interrupted = False

    def fail(self, message: str) -> NoReturn:
        """Fails the job permanently."""
        self.end(ClientFail(message))

    def wait_for_another_build(self, message: str) -> NoReturn:
        """Ends the attempt without counting it."""
        self.end(UnreadableState(message))

    def end(self, error: BaseException) -> NoReturn:
        """Ends the attempt with this exception, unless another one has ended it."""
        ending = self._ending = self._ending or error
        self._has_interrupted = not isinstance(ending, Fail)
        if isinstance(ending, Fail) or not isinstance(ending, Exception):
            raise ending
        raise (JobCancelledError(self._lease.stop_reason) if self._lease.cancelled else Suspended()) from ending

    def observe(self, error: BaseException | None = None) -> None:
        """Notes if the handler's code has gone on after an interruption, or has raised this other exception."""
        is_interruption = isinstance(error, _INTERRUPTIONS) or (
            isinstance(error, BaseExceptionGroup) and error.subgroup(_INTERRUPTIONS) is not None
        )
        if (self._has_interrupted or self._lease.is_suspended) and not is_interruption:
            self._lease.has_caught_interruption = True

    def check(self) -> None:
        """Raises if the attempt has ended, or if the handler should stop."""
        if self._ending is not None:
            self.end(self._ending)
        if self._is_closed:
            raise RuntimeError("The handler has already returned. Finish its steps and children before that.")
        if self._lease.is_suspended:
            self.end(Suspended())
        if self._lease.cancelled:
            self.end(JobCancelledError(self._lease.stop_reason))

    def check_at_safe_point(self) -> None:
        """Like ``check``, but a stopping worker also releases the job, because no work would be lost."""
        self._lease.stop_if_shutting_down()
        self.check()

    def admit(self, name: str) -> None:
        """Starts a step or group. It counts as running until its ``running`` block ends."""
        with self._lock:
            self.observe()
            self.check_at_safe_point()

            # The cluster counts UTF-16 code units.
            if not (isinstance(name, str) and 0 < len(name.encode("utf-16-le", "replace")) <= 2 * MAX_NAME_CHARS):
                self.fail(f"The name of a step or group is {name!r}, but must have 1 to {MAX_NAME_CHARS} characters.")
            if self._running is not None:
                self.fail(
                    f"'{name}' started while '{self._running}' was running. Steps, sleeps, waits for signals and "
                    "groups of children run one at a time: await each before the next, and call it directly in the "
                    "handler, not inside a step. For parallel work, use run_children()."
                )
            if self._raised not in (None, name):
                self.fail(
                    f"'{name}' started after '{self._raised}' had raised an exception, so a resume would run "
                    f"'{self._raised}' again. Catch the exception inside the step, and return a value."
                )
            if name in self._names:
                self.fail(f"The name '{name}' is used twice. Give each step and group its own name, such as 'page-7'.")
            self._running, self._raised = name, name

    @contextmanager
    def running(self) -> Iterator[None]:
        """Surrounds the admitted call. Unless it reaches ``finish``, only the same name may be tried again."""
        try:
            yield
        except BaseException as error:
            self.observe(error)
            if self._lease.cancelled or self._has_interrupted or isinstance(error, CodecError):
                self.end(error)
            raise
        finally:
            self._running = None

    def finish(self, name: str) -> None:
        self._names.add(name)
        self._raised = None

    def close(self, *, has_returned: bool) -> BaseException | None:
        """Ends the attempt, and returns the exception that replaces the handler's outcome, if any."""
        self._is_closed = True
        if has_returned and self._ending is None and (name := self._running) is not None:
            return ClientFail(
                f"The handler returned before '{name}' had finished. Await each step and group of children."
            )
        return self._ending
