"""Gives an attempt the database connections that Django gives a request."""

import functools
import threading
from collections import deque
from collections.abc import Callable
from concurrent.futures import Executor, Future
from typing import Any, TypeVar

from asgiref.sync import SyncToAsync, ThreadSensitiveContext
from django import db

from .._worker.threads import CURRENT_CALLS, ThreadCall

T = TypeVar("T")


class ConnectionRenewal:
    """Closes broken and expired connections. They belong to a thread, so coroutines get a thread for their queries."""

    def __enter__(self) -> None:
        db.reset_queries()
        db.close_old_connections()

        # A function can also run coroutines, as a decorator of a coroutine function does.
        self._executor = _QueryExecutor.install()

    def __exit__(self, *_: object) -> None:
        self._executor.close()
        db.close_old_connections()

    async def __aenter__(self) -> None:
        self._executor = _QueryExecutor.install()

    async def __aexit__(self, *_: object) -> None:
        self._executor.close()


class _QueryExecutor(Executor):
    """Runs an attempt's ``sync_to_async`` calls in one thread. Unlike asgiref's, it never delays the loop or exit."""

    def __init__(self) -> None:
        self._calls = CURRENT_CALLS.get()
        self._changed = threading.Condition()  # Protects the next three fields.
        self._waiting: deque[ThreadCall] = deque()
        self._has_thread = False
        self._is_closed = False

    @classmethod
    def install(cls) -> "_QueryExecutor":
        """Applies to the attempt's context variables. asgiref has no public way to set a context's executor."""
        executor = cls()
        context = ThreadSensitiveContext()  # type: ignore[no-untyped-call]
        SyncToAsync.context_to_thread_executor[context] = executor  # type: ignore[assignment]
        SyncToAsync.thread_sensitive_context.set(context)
        return executor

    def submit(self, function: Callable[..., T], /, *args: Any, **kwargs: Any) -> Future[T]:
        call = self._calls.create(functools.partial(function, *args, **kwargs))
        with self._changed:
            if not self._has_thread:
                threading.Thread(target=self._serve, name="schedclient-queries", daemon=True).start()
                self._has_thread = True
            self._waiting.append(call)
            self._changed.notify()
        return call

    def close(self) -> None:
        """Lets the thread close its connections after its last call. A task that outlives the attempt gets another."""
        with self._changed:
            self._is_closed = True
            self._changed.notify()

    def _serve(self) -> None:
        while call := self._take_call():
            call.run()
        db.connections.close_all()

    def _take_call(self) -> ThreadCall | None:
        with self._changed:
            self._changed.wait_for(lambda: self._waiting or self._is_closed)
            self._has_thread = bool(self._waiting)
            return self._waiting.popleft() if self._waiting else None
