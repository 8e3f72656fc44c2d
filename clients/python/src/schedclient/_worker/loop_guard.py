"""Keeps the tasks and callbacks of a job from disturbing the event loop, which all jobs and the application share."""

import asyncio
import weakref
from collections.abc import Callable
from typing import Any

from .context import CURRENT_JOB, JobContext
from .settings import log

# The methods through which callbacks and the steps of tasks are scheduled, and the position of their callback.
_SCHEDULERS = {
    "call_soon": 0,
    "call_soon_threadsafe": 0,
    "call_later": 1,
    "call_at": 1,
    "add_reader": 1,
    "add_writer": 1,
}

# The methods that would break the other jobs, and what they do.
_FORBIDDEN = {"stop": "stop the event loop", "shutdown_default_executor": "shut down the default executor"}


def run_despite_exits(future: asyncio.Future[None]) -> None:
    """Runs the worker's own loop until the future is done. Nothing else stops it, wherever it comes from."""
    loop, has_finished = future.get_loop(), False

    def finish(_: object) -> None:
        nonlocal has_finished
        has_finished = True
        loop.stop()

    future.add_done_callback(finish)
    while not has_finished:
        try:
            loop.run_forever()
        except (SystemExit, KeyboardInterrupt) as error:
            log.warning("A task or callback has raised %r. The worker continues.", error, exc_info=True)
    future.result()


def guard_loop(loop: asyncio.AbstractEventLoop) -> None:
    """asyncio stops for a SystemExit or KeyboardInterrupt in any task or callback, and has no hook against that.

    An application must still be able to stop its own loop, so only what runs with a job's context variables is guarded.
    """
    if "stop" not in vars(loop):
        guarded = {name: _guard_scheduler(getattr(loop, name), index) for name, index in _SCHEDULERS.items()}
        guarded["create_task"] = _guard_task_creation(loop.create_task)
        vars(loop).update(guarded | {name: _forbid(getattr(loop, name), action) for name, action in _FORBIDDEN.items()})


def protect_task(task: asyncio.Task[Any], owner: JobContext | None = None) -> None:
    """Keeps other jobs, which find it with ``asyncio.all_tasks()``, from cancelling a handler's or a worker's task."""
    task.cancel = _GuardedCancel(task, owner, is_protected=True)  # type: ignore[method-assign]


def _guard_task_creation(create_task: Callable[..., asyncio.Task[Any]]) -> Callable[..., asyncio.Task[Any]]:
    """Other jobs may cancel the tasks that a job starts, such as the reader of a shared connection."""

    def guarded(*args: Any, **named: Any) -> asyncio.Task[Any]:
        task = create_task(*args, **named)
        if (owner := CURRENT_JOB.get(None)) is not None:
            task.cancel = _GuardedCancel(task, owner, is_protected=False)  # type: ignore[method-assign]
        return task

    return guarded


class _GuardedCancel:
    """Replaces a task's ``cancel``. A cancellation by another job is rejected, or recorded for the task's owner."""

    __slots__ = ("_is_protected", "_owner", "_task")

    def __init__(self, task: asyncio.Task[Any], owner: JobContext | None, *, is_protected: bool) -> None:
        self._task = weakref.ref(task)  # A cycle would delay the report of an exception that is never retrieved.
        self._owner = owner
        self._is_protected = is_protected

    def __call__(self, msg: object = None) -> bool:
        task, job = self._task(), CURRENT_JOB.get(None)
        if task is None or task.done():
            return False
        if job is not None and job is not self._owner:
            if self._is_protected:
                message = "Job %s has tried to cancel a task of another job or of the worker. The task continues."
                log.warning(message, job.id)
                return False
            if self._owner is not None:
                self._owner._has_lost_task = True
        return type(task).cancel(task, msg)


def _guard_scheduler(schedule: Callable[..., Any], index: int) -> Callable[..., Any]:
    def guarded(*args: Any, **named: Any) -> Any:
        context = named.get("context")
        job = CURRENT_JOB.get(None) if context is None else context.get(CURRENT_JOB)
        if job is None or len(args) <= index:
            return schedule(*args, **named)
        return schedule(*args[:index], _run_callback, job, *args[index:], **named)

    return guarded


def _run_callback(job: JobContext, callback: Callable[..., object], *args: Any) -> None:
    try:
        callback(*args)
    except (SystemExit, KeyboardInterrupt) as error:
        # A task has stored the exception by now, so whoever awaits the task receives it.
        log.warning("A task or callback of job %s has raised %r. The worker continues.", job.id, error)


def _forbid(method: Callable[..., Any], action: str) -> Callable[..., Any]:
    def guarded(*args: Any, **named: Any) -> Any:
        if CURRENT_JOB.get(None) is not None:
            raise RuntimeError(f"A job cannot {action}, which other jobs share. Return from the handler.")
        return method(*args, **named)

    return guarded
