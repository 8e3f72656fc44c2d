"""Keeps the tasks and callbacks of a job from stopping the event loop, which all jobs and the application share."""

import asyncio
from collections.abc import Callable
from contextvars import Context
from typing import Any

from .context import CURRENT_JOB, JobContext
from .settings import log

# The methods through which callbacks and the steps of tasks are scheduled, and the position of their callback.
_SCHEDULERS = {"call_soon": 0, "call_soon_threadsafe": 0, "call_later": 1, "call_at": 1}


def guard_loop(loop: asyncio.AbstractEventLoop) -> None:
    """asyncio stops for a SystemExit or KeyboardInterrupt in any task or callback, and has no hook against that."""
    if "stop" not in vars(loop):
        guarded = {name: _guard_scheduler(getattr(loop, name), index) for name, index in _SCHEDULERS.items()}
        vars(loop).update(guarded, stop=_guard_stop(loop.stop))


def _guard_scheduler(schedule: Callable[..., Any], index: int) -> Callable[..., Any]:
    def guarded(*args: Any, context: Context | None = None, **named: Any) -> Any:
        job = CURRENT_JOB.get(None) if context is None else context.get(CURRENT_JOB)
        if job is None or named:
            return schedule(*args, context=context, **named)
        return schedule(*args[:index], _run_callback, job, *args[index:], context=context)

    return guarded


def _run_callback(job: JobContext, callback: Callable[..., object], *args: Any) -> None:
    try:
        callback(*args)
    except (SystemExit, KeyboardInterrupt) as error:
        # A task has stored the exception by now, so whoever awaits the task receives it.
        log.warning("A task or callback of job %s has raised %r. The worker continues.", job.id, error)


def _guard_stop(stop: Callable[[], None]) -> Callable[[], None]:
    def guarded() -> None:
        if CURRENT_JOB.get(None) is not None:
            raise RuntimeError("A job cannot stop the event loop, which other jobs share. Return from the handler.")
        stop()

    return guarded
