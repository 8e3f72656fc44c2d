"""The background thread that performs all network I/O.

The synchronous and asynchronous APIs share it, so submissions from any thread or event loop share requests, and a
worker's heartbeats do not depend on the application's event loop. Handlers never run on it.
"""

import _thread
import asyncio
import atexit
import contextlib
import contextvars
import ctypes
import os
import sys
import threading
from collections.abc import AsyncGenerator, AsyncIterator, Callable, Coroutine, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import AbstractContextManager
from typing import Any, Generic, TypeVar

import aiohttp

from ._greenlets import GreenletLoop, new_event_loop, patcher, result_of
from ._inbox import Inbox

T = TypeVar("T")

# What a caller waits for, in a coroutine or in a thread.
CallerFuture = asyncio.Future[T] | Future[T]

# Reading pauses while a response has this much unread data.
_READ_BUFFER_BYTES = 1 << 20


class _Resolver(ThreadPoolExecutor):
    """Resolves each host name in a daemon thread.

    A pool rejects calls once the main thread has ended, although other threads may still run. Its threads would also
    block the exit of a process that uWSGI has forked.
    """

    def submit(self, function: Callable[..., T], /, *args: Any, **kwargs: Any) -> Future[T]:
        future = Future[T]()
        future.set_running_or_notify_cancel()

        def resolve() -> None:
            try:
                future.set_result(function(*args, **kwargs))
            except Exception as error:
                future.set_exception(error)

        try:
            _thread.start_new_thread(resolve, ())  # Thread.start would wait, and so switch greenlets within a task.
        except RuntimeError:  # The interpreter is shutting down.
            resolve()
        return future


_Outcome = tuple[asyncio.Future[Any], Any, BaseException | None]


class IoThread:
    """An event loop in a native thread, or in a greenlet if ``threading`` is monkey-patched."""

    def __init__(self) -> None:
        self.loop = new_event_loop()
        self.loop.set_default_executor(_Resolver())
        self.inbox = Inbox(self.loop)
        self._session: aiohttp.ClientSession | None = None
        self._outcomes: dict[asyncio.AbstractEventLoop, list[_Outcome]] = {}

    @property
    def session(self) -> aiohttp.ClientSession:
        """The connection pool of all clients. Use it only on this thread."""
        if self._session is None or self._session.closed:
            self._session = aiohttp.ClientSession(
                connector=aiohttp.TCPConnector(limit=0),
                cookie_jar=aiohttp.DummyCookieJar(),
                timeout=aiohttp.ClientTimeout(total=None),
                read_bufsize=_READ_BUFFER_BYTES,
            )

            # aiohttp would resend a DELETE or PUT after a lost response, and has no public option against that.
            self._session._retry_connection = False
        return self._session

    def launch(self) -> None:
        # A forked process must never finalize this object, not even at exit: closing the parent's connections would
        # remove them from the selector, which both processes share.
        ctypes.pythonapi.Py_IncRef(ctypes.py_object(self))
        if isinstance(self.loop, GreenletLoop):
            self.loop.start()
        else:
            threading.Thread(target=self._run, name="schedclient-io", daemon=True).start()

    def start(self, coroutine: Coroutine[Any, Any, T]) -> Future[T]:
        # An empty context keeps the caller's trace and job out of requests that it shares with other callers.
        return contextvars.Context().run(asyncio.run_coroutine_threadsafe, coroutine, self.loop)

    def settle(self, future: CallerFuture[Any], result: object, error: BaseException | None = None) -> None:
        """Passes a result or an exception to a caller, unless it has left. Use it only on this thread."""
        if isinstance(future, Future):
            if future.set_running_or_notify_cancel():
                future.set_result(result) if error is None else future.set_exception(error)
            return

        # Waking another thread is expensive, so each event loop is woken only once for a burst of outcomes.
        if not self._outcomes:
            self.loop.call_soon(self._send_outcomes)
        self._outcomes.setdefault(future.get_loop(), []).append((future, result, error))

    async def close_session(self) -> None:
        if self._session is not None:
            await self._session.close()

    def _send_outcomes(self) -> None:
        while self._outcomes:
            loop, outcomes = self._outcomes.popitem()
            with contextlib.suppress(RuntimeError):  # The caller's event loop is closed.
                loop.call_soon_threadsafe(_set_outcomes, outcomes)

    def _run(self) -> None:
        # The requests on this thread keep their connection pool if the process is monkey-patched later.
        _threads[os.getpid(), threading.get_native_id()] = self
        self.loop.run_forever()


def _set_outcomes(outcomes: list[_Outcome]) -> None:
    for future, result, error in outcomes:
        if not future.done():
            future.set_result(result) if error is None else future.set_exception(error)


class _Handoff(Generic[T]):
    """Runs a coroutine on the I/O thread for a caller. ``run_coroutine_threadsafe`` would wake both sides each time."""

    __slots__ = ("_coroutine", "_future", "_io", "_task")

    def __init__(self, coroutine: Coroutine[Any, Any, T], future: CallerFuture[T]) -> None:
        self._io = io_thread()
        self._coroutine = coroutine
        self._future = future
        self._task: asyncio.Task[T] | None = None

    def start(self) -> None:
        self._io.inbox.post(self._create_task)

    def cancel(self) -> None:
        self._future.cancel()
        self._io.inbox.post(lambda: self._task and self._task.cancel())

    def _create_task(self) -> None:
        self._task = self._io.loop.create_task(self._coroutine)
        self._task.add_done_callback(self._finish)

    def _finish(self, task: asyncio.Task[T]) -> None:
        error = asyncio.CancelledError() if task.cancelled() else task.exception()
        self._io.settle(self._future, task.result() if error is None else None, error)


_threads: dict[tuple[int, int | None], IoThread] = {}


def _key() -> tuple[int, int | None]:
    """The process, because uWSGI forks without calling Python's hooks, and a greenlet's native thread."""
    return os.getpid(), threading.get_native_id() if patcher() else None


def io_thread() -> IoThread:
    """Returns the caller's I/O thread, and starts it if necessary."""
    if (io := _threads.get(key := _key())) is None:
        # A lock could be left locked by a fork, or block all greenlets.
        if (io := _threads.setdefault(key, new := IoThread())) is new:
            new.launch()
        else:
            new.loop.close()
    return io


def check_can_block() -> None:
    """Raises RuntimeError if waiting for the I/O thread would never end."""
    if sys.is_finalizing():
        raise RuntimeError("The interpreter has stopped its threads. Use the client earlier, such as in atexit.")
    if (io := _threads.get(_key())) is not None and io.loop is asyncio._get_running_loop():
        raise RuntimeError("The client cannot block its own I/O thread. In a logging handler, use a QueueHandler.")


def block_on(coroutine: Coroutine[Any, Any, T]) -> T:
    """Runs a coroutine on the I/O thread, and blocks until it finishes."""
    try:
        check_can_block()
    except RuntimeError:
        coroutine.close()
        raise
    handoff = _Handoff(coroutine, future := Future[T]())
    try:
        handoff.start()
        return result_of(future)
    finally:
        if not future.done():
            handoff.cancel()


async def run(coroutine: Coroutine[Any, Any, T]) -> T:
    """Runs a coroutine on the I/O thread. Cancelling the caller cancels it."""
    future: asyncio.Future[T] = asyncio.get_running_loop().create_future()
    handoff = _Handoff(coroutine, future)
    try:
        handoff.start()
        return await future
    except asyncio.CancelledError:
        handoff.cancel()
        raise


def block_on_each(items: AsyncGenerator[T, None], scope: Callable[[], AbstractContextManager[None]]) -> Iterator[T]:
    """Iterates over a generator that runs on the I/O thread, within the scope."""
    try:
        with scope():
            while (item := block_on(_next(items))) is not None:
                yield item
    except BaseException:
        # A traceback would keep the generator open. One that is still running is being cancelled, which closes it.
        io_thread().start(items.aclose())
        raise


async def run_each(
    items: AsyncGenerator[T, None], scope: Callable[[], AbstractContextManager[None]]
) -> AsyncIterator[T]:
    """Iterates over a generator that runs on the I/O thread, within the scope."""
    try:
        with scope():
            while (item := await run(_next(items))) is not None:
                yield item
    except BaseException:
        # A traceback would keep the generator open. One that is still running is being cancelled, which closes it.
        io_thread().start(items.aclose())
        raise


async def _next(items: AsyncGenerator[T, None]) -> T | None:
    return await anext(items, None)


@atexit.register
def _close_connections() -> None:
    if (io := _threads.get(_key())) is not None:
        block_on(io.close_session())


if hasattr(os, "register_at_fork"):
    # A process can get the ID of an ancestor that has exited.
    os.register_at_fork(after_in_child=_threads.clear)
