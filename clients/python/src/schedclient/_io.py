"""The background thread that performs all network I/O.

The synchronous and asynchronous APIs share it, so submissions from any thread or event loop share requests, and a
worker's heartbeats do not depend on the application's event loop. Handlers never run on it.
"""

import asyncio
import atexit
import contextvars
import ctypes
import os
import sys
import threading
from collections.abc import AsyncGenerator, AsyncIterator, Callable, Coroutine, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import AbstractContextManager
from typing import Any, TypeVar

import aiohttp

T = TypeVar("T")

# Limits the length of one line of a server-sent event.
_READ_BUFFER_BYTES = 1 << 20


class _ResolverPool(ThreadPoolExecutor):
    """Resolves host names. A plain pool rejects calls once the main thread has ended, although others may still run."""

    def submit(self, function: Callable[..., T], /, *args: Any, **kwargs: Any) -> Future[T]:
        try:
            return super().submit(function, *args, **kwargs)
        except RuntimeError:
            future = Future[T]()
            future.set_result(function(*args, **kwargs))
            return future


class IoThread:
    def __init__(self) -> None:
        self.loop = asyncio.new_event_loop()
        self.loop.set_default_executor(_ResolverPool(thread_name_prefix="schedclient-dns"))
        self._session: aiohttp.ClientSession | None = None
        self.thread = threading.Thread(target=self.loop.run_forever, name="schedclient-io", daemon=True)
        self.thread.start()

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
        return self._session

    def start(self, coroutine: Coroutine[Any, Any, T]) -> Future[T]:
        # An empty context keeps the caller's trace and job out of requests that it shares with other callers.
        return contextvars.Context().run(asyncio.run_coroutine_threadsafe, coroutine, self.loop)

    async def close_session(self) -> None:
        if self._session is not None:
            await self._session.close()


_lock = threading.Lock()
_current: IoThread | None = None


def io_thread() -> IoThread:
    """Returns this process's I/O thread, and starts it if necessary."""
    global _current
    if _current is None:
        with _lock:
            _current = _current or IoThread()
    return _current


def check_can_block() -> None:
    """Raises RuntimeError if waiting for the I/O thread would never end."""
    if sys.is_finalizing():
        raise RuntimeError("The interpreter has stopped its threads. Use the client earlier, such as in atexit.")
    if _current is not None and _current.thread.ident == threading.get_ident():
        raise RuntimeError("The client cannot block its own I/O thread. In a logging handler, use a QueueHandler.")


def block_on(coroutine: Coroutine[Any, Any, T]) -> T:
    """Runs a coroutine on the I/O thread, and blocks until it finishes."""
    try:
        check_can_block()
    except RuntimeError:
        coroutine.close()
        raise
    future = io_thread().start(coroutine)
    try:
        return future.result()
    finally:
        future.cancel()


async def run(coroutine: Coroutine[Any, Any, T]) -> T:
    """Runs a coroutine on the I/O thread. Cancelling the caller cancels it."""
    return await asyncio.wrap_future(io_thread().start(coroutine))


def block_on_each(items: AsyncGenerator[T, None], scope: Callable[[], AbstractContextManager[None]]) -> Iterator[T]:
    """Iterates over a generator that runs on the I/O thread, within the scope."""
    try:
        with scope():
            while (item := block_on(_next(items))) is not None:
                yield item
    except GeneratorExit:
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
    except GeneratorExit:
        io_thread().start(items.aclose())
        raise


async def _next(items: AsyncGenerator[T, None]) -> T | None:
    return await anext(items, None)


def _forget_parent() -> None:
    global _current, _lock
    if _current is not None:
        # The parent's connections must never be finalized here, not even at exit: closing them would remove them from
        # the selector, which both processes share.
        ctypes.pythonapi.Py_IncRef(ctypes.py_object(_current))
    _current, _lock = None, threading.Lock()


@atexit.register
def _close_connections() -> None:
    if _current is not None:
        block_on(_current.close_session())


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_forget_parent)
