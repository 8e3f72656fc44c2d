"""Treats a handler's ``sys.exit(0)`` as a return, unless it may have left concurrent work unfinished."""

import inspect
import traceback
from collections.abc import Awaitable, Callable
from types import FrameType
from typing import Any

from . import threads


def call_until_exit(function: Callable[[], Any]) -> Any:
    try:
        return function()
    except SystemExit as error:
        if not _is_return(error):
            raise


async def await_until_exit(awaitable: Awaitable[Any]) -> Any:
    try:
        return await awaitable
    except SystemExit as error:
        if not _is_return(error):
            raise


def _is_return(error: SystemExit) -> bool:
    if error.code:
        return False

    # The first two frames are the catcher and its callee. A process pool replaces its frames with a cause.
    frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__)][2:]
    if error.__cause__ is None and not any(map(_may_be_concurrent, frames)):
        return True
    error.add_note("An exit from a task, an awaited call or an executor may leave work unfinished. Return instead.")
    return False


def _may_be_concurrent(frame: FrameType) -> bool:
    """A traceback does not show whether a coroutine was awaited directly or ran as a task."""
    is_executor = frame.f_globals.get("__name__", "").startswith(("concurrent.futures", threads.__name__))
    return is_executor or bool(frame.f_code.co_flags & inspect.CO_COROUTINE)
