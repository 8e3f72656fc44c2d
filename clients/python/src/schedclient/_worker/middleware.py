"""Runs the middleware of an attempt, in the handler's thread or on the event loop."""

import asyncio
import contextlib
import contextvars
from collections.abc import Awaitable, Callable, Iterator, Sequence
from concurrent.futures import FIRST_COMPLETED, Future, wait
from contextlib import AbstractAsyncContextManager, AbstractContextManager
from typing import Any

from .context import JobContext, RunMiddleware

# A result, or an exception. Raising SystemExit in a task would stop the event loop.
_Outcome = tuple[Any, BaseException | None]


async def run_coroutine(middleware: Sequence[RunMiddleware], job: JobContext, handler: Callable[[], Any]) -> Any:
    """Returns the handler's result. A middleware can replace an exception, but cannot suppress it."""
    if not middleware:
        return await handler()
    async with contextlib.AsyncExitStack() as stack:
        if isinstance(manager := middleware[0](job), AbstractAsyncContextManager):
            await stack.enter_async_context(manager)
        else:
            stack.enter_context(manager)
        try:
            return await run_coroutine(middleware[1:], job, handler)
        except BaseException as error:
            suppressed = error
            raise
    raise suppressed


def run_function(
    middleware: Sequence[RunMiddleware], job: JobContext, handler: Callable[[], Any], loop: asyncio.AbstractEventLoop
) -> Any:
    """The form of ``run_coroutine`` for a handler's thread."""
    if not middleware:
        return handler()
    manager = middleware[0](job)
    with manager if isinstance(manager, AbstractContextManager) else _on_loop(manager, loop):
        try:
            return run_function(middleware[1:], job, handler, loop)
        except BaseException as error:
            suppressed = error
            raise
    raise suppressed


def await_on_loop(awaitable: Awaitable[Any], loop: asyncio.AbstractEventLoop) -> Any:
    return _unwrap(asyncio.run_coroutine_threadsafe(_capture(awaitable), loop).result())


@contextlib.contextmanager
def _on_loop(manager: AbstractAsyncContextManager[Any], loop: asyncio.AbstractEventLoop) -> Iterator[None]:
    """Enters and exits the manager in one task, and gives this thread the context variables that it sets."""
    entered, handled = Future[Any](), Future[_Outcome]()

    async def hold() -> None:
        async with manager:
            entered.set_result(contextvars.copy_context())
            _unwrap(await asyncio.shield(asyncio.wrap_future(handled)))

    exited = asyncio.run_coroutine_threadsafe(_capture(hold()), loop)
    wait((entered, exited), return_when=FIRST_COMPLETED)
    if not entered.done():
        _unwrap(exited.result())
    for variable, value in entered.result().items():
        variable.set(value)
    try:
        yield
        handled.set_result((None, None))
    except BaseException as error:
        handled.set_result((None, error))
    _unwrap(exited.result())


async def _capture(awaitable: Awaitable[Any]) -> _Outcome:
    try:
        return await awaitable, None
    except BaseException as error:
        return None, error


def _unwrap(outcome: _Outcome) -> Any:
    result, error = outcome
    if error is not None:
        raise error
    return result
