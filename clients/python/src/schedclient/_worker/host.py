"""The resources that all queues of a worker share. It is used on the I/O thread."""

import asyncio
import contextvars
import time
from collections.abc import Sequence

from .._core import Handler
from .._inbox import Inbox
from .._models import Json
from .context import RunMiddleware
from .execution import Execution
from .keep_alive import KeepAlive
from .lease import Lease, StopReason
from .loop_guard import guard_loop
from .settings import WorkerSettings, log
from .threads import DefaultExecutor, ThreadPool

# An event loop that is unresponsive for this long is reported.
BLOCKED_SECONDS = 5.0

# How long a failure waits for the event loop to handle a stop signal that may have caused it.
SIGNAL_SECONDS = 0.25


class HandlerHost:
    """Runs handlers, and replaces the slots of handlers that do not stop."""

    def __init__(
        self, settings: WorkerSettings, keep_alive: KeepAlive, middleware: Sequence[RunMiddleware], owns_process: bool
    ) -> None:
        """Captures the caller's event loop and context variables for the handlers."""
        self.settings = settings
        self.keep_alive = keep_alive
        self.threads = ThreadPool()
        self.stopping = asyncio.Event()
        self.exhausted = asyncio.Event()
        self.lost: dict[Execution, asyncio.Task[None]] = {}

        # An operator's drain stops the polls without setting this, so its handlers finish and fail as usual.
        self.shutdown = asyncio.Event()
        self._middleware = middleware
        self._owns_process = owns_process
        self._loop = asyncio.get_running_loop()
        self._loop_inbox = Inbox(self._loop)
        DefaultExecutor.install(self._loop)
        guard_loop(self._loop)
        self._context = contextvars.copy_context()
        self._probe: asyncio.Future[None] | None = None

    async def execute(self, handler: Handler, lease: Lease) -> Json | None:
        """Returns the handler's ack, or None if the lease did not allow it to start."""
        execution = Execution(handler, self._middleware, lease, self._loop)
        execution.start(self.threads, self._loop_inbox, self._context.copy())
        await lease.wait()
        if not execution.ack.done():
            execution.cancel()
            await execution.wait_until_ended(self.settings.stop_grace)
            self._lose_slot_unless_ended(execution, lease)
        elif not execution.has_ended:
            asyncio.get_running_loop().call_later(
                self.settings.stop_grace, self._lose_slot_unless_ended, execution, lease
            )
        if execution.ack.done():
            outcome = await self._release_if_shutting_down(execution.ack.result(), lease)
        else:
            detail = f"The handler did not stop within {self.settings.stop_grace:g} s; its slot is lost."
            outcome = lease.interrupted(detail)

        # A released job runs again immediately, and only the exit of the process stops what is left of this attempt.
        is_exiting = self._owns_process or self.exhausted.is_set()
        lease.is_left_to_expire = "release" in (outcome or ()) and not execution.has_ended and not is_exiting
        return outcome

    async def loop_responds(self, timeout: float) -> bool:
        """Whether the application's event loop runs a callback within the timeout."""
        if self._probe is None or self._probe.done():
            io_loop = asyncio.get_running_loop()
            self._probe = probe = io_loop.create_future()
            try:
                self._loop.call_soon_threadsafe(io_loop.call_soon_threadsafe, probe.set_result, None)
            except RuntimeError:  # The application has closed its event loop without stopping the worker.
                self.stopping.set()
        return bool((await asyncio.wait([self._probe], timeout=timeout))[0])

    async def watch_loop(self) -> None:
        """Reports a blocked event loop. If a handler that cannot be stopped may be blocking it, all slots are lost."""
        while True:
            await asyncio.sleep(BLOCKED_SECONDS / 5)
            since = time.monotonic()
            if await self.loop_responds(BLOCKED_SECONDS):
                continue
            log.warning(
                "The event loop has been blocked for %g s. Running jobs keep their leases, but no new job starts. "
                "Move blocking code to a 'def' handler or to asyncio.to_thread().",
                BLOCKED_SECONDS,
            )
            while not await self.loop_responds(BLOCKED_SECONDS):
                if any(execution.is_on_loop for execution in self.lost):
                    log.critical("The event loop is still blocked, and a coroutine on it cannot be cancelled.")
                    self._exhaust()
                    return
            log.warning("The event loop was blocked for %.0f s.", time.monotonic() - since)

    async def _release_if_shutting_down(self, ack: Json | None, lease: Lease) -> Json | None:
        """The stop signal may also have reached the handler's subprocesses, so its failure uses no attempt."""
        if ack is None or "retry" not in ack or lease.stop_reason not in (None, StopReason.WORKER_STOPPING):
            return ack
        await self.loop_responds(SIGNAL_SECONDS)
        return {"release": True} if self.shutdown.is_set() else ack

    def _lose_slot_unless_ended(self, execution: Execution, lease: Lease) -> None:
        if execution.has_ended:
            return
        self.lost[execution] = asyncio.create_task(execution.wait_until_ended())
        self.lost[execution].add_done_callback(lambda _: self.lost.pop(execution))
        limit = self.settings.max_lost_slots
        log.error(
            "Lost a slot: %s %s of type '%s' did not stop within %g s of %s. %d are lost; the worker exits at %d.",
            "an asyncio.to_thread or sync_to_async call of job" if execution.ack.done() else "job",
            lease.id,
            lease.type,
            self.settings.stop_grace,
            lease.stop_reason or "the end of its handler",
            len(self.lost),
            limit,
        )

        # The handlers that outlast a shutdown must not make it skip the application's cleanup.
        if len(self.lost) >= limit and lease.stop_reason is not StopReason.WORKER_STOPPING:
            self._exhaust()

    def _exhaust(self) -> None:
        self.exhausted.set()
        self.stopping.set()
