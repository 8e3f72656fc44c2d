"""The worker's life cycle: start, graceful shutdown and exit."""

import asyncio
import contextlib
import logging
import os
import signal
import sys
import threading
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future
from typing import TYPE_CHECKING, Self

from .._core import Core
from .._greenlets import patcher
from .._io import io_thread
from .ack_batcher import AckBatcher
from .context import RunMiddleware
from .deadlocks import watch_waits
from .host import HandlerHost
from .keep_alive import KeepAlive
from .loop_guard import protect_task, run_despite_exits
from .poller import QueuePoller
from .schedules import ScheduleSet
from .settings import LOST_SLOTS_EXIT_CODE, WorkerOptions, WorkerSettings, log


class Worker:
    """Runs a client's jobs and applies its schedules. Coroutines run on the event loop that starts the worker.

    ``async with sched.worker():`` runs it in the background, and shuts it down gracefully at the end of the block.
    """

    def __init__(self, core: Core, options: WorkerOptions, *, owns_process: bool = False) -> None:
        if library := patcher():
            raise RuntimeError(
                f"A worker cannot run in a process that {library} has monkey-patched, because a busy handler would "
                "block timeouts and heartbeats. Start it in a separate process without monkey patching."
            )
        self._core = core
        self._settings = WorkerSettings.of(options)
        self._owns_process = owns_process
        if not self._queues and not core.name:
            is_default = self._settings.queues is None
            fix = "Import the modules with @sched.job before the worker starts." if is_default else "Omit 'queues'."
            raise ValueError(f"There is no queue to poll. {fix}")
        self._host: HandlerHost | None = None
        self._stopped: Future[None] | None = None

    @property
    def lost_slots(self) -> int:
        """The number of attempts whose handler, or cancelled call in a thread, outlasts ``stop_grace``."""
        return len(self._host.lost) if self._host else 0

    @property
    def _queues(self) -> list[str]:
        declared = self._core.queues
        known = {each.options["queue"] for each in self._core.handlers.values()} | declared.keys()
        served = (queue for queue in known if declared.get(queue, {}).get("run_worker", True))
        return sorted(set(served if self._settings.queues is None else self._settings.queues))

    async def __aenter__(self) -> Self:
        if self._host is not None:
            raise RuntimeError("A worker can be started only once. Create another with sched.worker().")
        if self._core.transport.stand_in is not None:
            log.info("The test mode is active, so the worker takes no jobs.")
            self._stopped = io_thread().start(asyncio.sleep(0))
            return self
        schedules = ScheduleSet(self._core) if self._core.name else None
        keep_alive = KeepAlive(self._core.transport, self._settings.session_ttl)
        middleware = _django_middleware() + self._core.run_middleware
        self._host = host = HandlerHost(self._settings, keep_alive, middleware, self._owns_process)
        self._core.has_started_worker = True
        self._core.unapplied.clear()
        acks = AckBatcher(self._core.transport)
        pollers = [QueuePoller(self._core, host, acks, queue) for queue in self._queues]
        self._stopped = io_thread().start(self._serve(host, pollers, schedules))
        return self

    async def __aexit__(self, *_: object) -> None:
        self.stop()
        await self.wait()

    if not TYPE_CHECKING:  # A type checker would accept the statement.

        def __enter__(self):
            raise TypeError("A worker needs 'async with sched.worker():'. In blocking code, call sched.run_worker().")

        def __exit__(self, *_):
            pass

    async def run(self) -> None:
        """Runs until SIGTERM, Ctrl-C, ``stop()`` or an operator's drain, and then waits for the running jobs."""
        if task := asyncio.current_task():
            protect_task(task)
        async with self:
            with self._in_foreground():
                await self.wait()

    def stop(self) -> None:
        """Begins a graceful shutdown. It can be called from any thread."""
        if self._host is not None:
            for event in (self._host.stopping, self._host.shutdown):
                io_thread().loop.call_soon_threadsafe(event.set)

    async def wait(self) -> None:
        """Waits until the worker has stopped."""
        await self._when_stopped(asyncio.get_running_loop())

    def _when_stopped(self, loop: asyncio.AbstractEventLoop) -> asyncio.Future[None]:
        if self._stopped is None:
            raise RuntimeError("The worker has not been started. Use 'async with worker' or 'await worker.run()'.")
        return asyncio.shield(asyncio.wrap_future(self._stopped, loop=loop))

    @contextlib.contextmanager
    def _in_foreground(self) -> Iterator[None]:
        with _handling_signals(self.stop):
            log.info("Polling for jobs in %s. Press Ctrl-C to stop.", ", ".join(self._queues))
            yield

    async def _serve(self, host: HandlerHost, pollers: Sequence[QueuePoller], schedules: ScheduleSet | None) -> None:
        try:
            host.keep_alive.start()
            async with asyncio.TaskGroup() as tasks:
                helpers = [
                    tasks.create_task(host.keep_alive.stand_by()),
                    tasks.create_task(host.watch_loop()),
                    tasks.create_task(watch_waits(self._core.transport, pollers)),
                    tasks.create_task(_interrupt_after(host.shutdown, self._settings.shutdown_timeout, pollers)),
                    tasks.create_task(_interrupt_after(host.exhausted, self._settings.stop_grace, pollers)),
                ]
                if schedules is not None:
                    tasks.create_task(schedules.keep(host.stopping))
                    await schedules.wait_for_queues()
                polling = [tasks.create_task(poller.run()) for poller in pollers]
                await asyncio.wait([*polling, tasks.create_task(host.stopping.wait())])
                for helper in helpers:
                    helper.cancel()
        except Exception:
            log.exception("The worker has failed.")
            raise
        finally:
            host.threads.close()
            host.keep_alive.close()
        if host.exhausted.is_set():
            _exit_process()


def run_in_new_loop(worker: Worker) -> None:
    """Like ``Worker.run``, but on an event loop that only the worker can stop."""
    runner = asyncio.Runner()
    try:
        runner.run(worker.__aenter__())
        loop = runner.get_loop()
        try:
            with worker._in_foreground():
                run_despite_exits(worker._when_stopped(loop))
        finally:
            worker.stop()
            loop.run_until_complete(worker._when_stopped(loop))
    finally:
        # Closing the runner would wait forever for a coroutine that ignores cancellation.
        if not worker.lost_slots:
            runner.close()


def _django_middleware() -> list[RunMiddleware]:
    """Applies to every worker in a Django process, however the worker was started."""
    if not ("django.conf" in sys.modules and sys.modules["django.conf"].settings.configured):
        return []
    from ..django._connections import ConnectionRenewal

    return [lambda _: ConnectionRenewal()]


async def _interrupt_after(event: asyncio.Event, delay: float | None, pollers: Sequence[QueuePoller]) -> None:
    if delay is not None:
        await event.wait()
        await asyncio.sleep(delay)
        for poller in pollers:
            poller.interrupt()


def _exit_process() -> None:
    """Only the end of the process stops a hung handler, and a normal exit could wait for that handler."""
    log.critical("The worker has lost too many slots, and exits so that its supervisor can restart it.")
    try:
        logging.shutdown()
        sys.stdout.flush()
    finally:
        os._exit(LOST_SLOTS_EXIT_CODE)


@contextlib.contextmanager
def _handling_signals(stop: Callable[[], None]) -> Iterator[None]:
    """Uses the signal module, because the event loop's handlers do not exist on Windows and need a responsive loop."""
    is_main_thread = threading.current_thread() is threading.main_thread()
    names = ("SIGINT", "SIGTERM", "SIGBREAK") if is_main_thread else ()
    numbers = [getattr(signal, name) for name in names if hasattr(signal, name)]
    worker_pid = os.getpid()

    def handle(received: int, _: object) -> None:
        for number in numbers:
            signal.signal(number, signal.SIG_DFL)
        if os.getpid() != worker_pid:
            # A process that a handler has forked inherits this function. Ctrl-C reaches it too, but is for the worker.
            if received == signal.SIGTERM:
                signal.raise_signal(received)
            return
        stop()
        with contextlib.suppress(OSError):  # Ctrl-C may also have ended the reader of a pipe.
            os.write(2, b"Waiting for running jobs to finish. Press Ctrl-C again to exit immediately.\n")

    previous = {number: signal.signal(number, handle) for number in numbers}
    try:
        yield
    finally:
        for number, handler in previous.items():
            signal.signal(number, signal.SIG_DFL if handler is None else handler)
