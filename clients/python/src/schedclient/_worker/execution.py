"""Runs handlers, in threads or on the application's event loop, and converts their outcomes to acks."""

import asyncio
import contextlib
import contextvars
import functools
import inspect
import traceback
from collections.abc import Awaitable, Sequence
from typing import Any

from .. import _tracing
from .._codec import UNSTORED_RESULT, escape_surrogates, read_payload, to_json
from .._core import Handler
from .._encoder import ClientErrorText
from .._errors import ChildFailed, ClientFail, Fail, RateLimited, ResultError, Snooze, UnreadablePayload
from .._handles import AWAITED_PATHS
from .._inbox import Inbox
from .._models import Json
from .._payload_codec import CodecError
from .acks import ack_of_codec_error, limit_result
from .context import CURRENT_JOB, JobContext, RunMiddleware
from .exits import await_until_exit, call_until_exit
from .lease import Lease
from .loop_guard import protect_task
from .middleware import await_on_loop, run_coroutine, run_function
from .settings import log
from .threads import CURRENT_CALLS, ThreadCalls, ThreadPool

# The cluster stores only a few KiB of an error, so longer text need not be sent.
MAX_TEXT_CHARS = 32_000

# The causes of an exception may form a cycle.
MAX_CAUSES = 16


class Execution:
    """One call of a handler. It has ended when the calls that it abandoned in other threads have also returned."""

    def __init__(
        self, handler: Handler, middleware: Sequence[RunMiddleware], lease: Lease, loop: asyncio.AbstractEventLoop
    ) -> None:
        self.ack: asyncio.Future[Json | None] = lease.loop.create_future()
        """Completes on the I/O thread when the handler returns, with None if the lease did not allow it to start."""
        self._calls = ThreadCalls()
        self._handler = handler
        self._middleware = middleware
        self._lease = lease
        self.context = JobContext(lease)
        self._loop = loop
        self._task: asyncio.Task[Any] | None = None
        self._is_awaiting = False
        self._task_ack: Json | None = None

    @property
    def is_on_loop(self) -> bool:
        """Whether the handler has started on the event loop and has not returned."""
        return self._is_awaiting

    @property
    def has_ended(self) -> bool:
        return self.ack.done() and self._calls.find_abandoned() is None

    def start(self, threads: ThreadPool, loop_inbox: Inbox, context: contextvars.Context) -> None:
        if self._handler.is_coroutine:
            loop_inbox.post(functools.partial(context.run, self._create_task))
        else:
            threads.submit(functools.partial(context.run, self._run_function), self._on_return)

    async def wait_until_ended(self, timeout: float | None = None) -> None:
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(timeout):
                await asyncio.wait([self.ack])
                while call := self._calls.find_abandoned():
                    returned = asyncio.Event()
                    call.add_done_callback(functools.partial(self._set_from_thread, returned))
                    await returned.wait()

    def cancel(self) -> None:
        """Cancels a coroutine. A function can only observe ``JobContext.cancelled``."""
        with contextlib.suppress(RuntimeError):  # The application has closed its event loop.
            self._loop.call_soon_threadsafe(self._cancel_task)

    def _set_from_thread(self, event: asyncio.Event, _: object) -> None:
        self._lease.loop.call_soon_threadsafe(event.set)

    def _create_task(self) -> None:
        self._task = self._loop.create_task(self._run_task(), name=f"job {self._lease.id}")
        protect_task(self._task, self.context)
        self._task.add_done_callback(self._on_task_done)

    async def _run_task(self) -> None:
        # A task that is cancelled during its last step discards its result, and the handler would then run again.
        self._task_ack = await self._run_coroutine()

    def _on_task_done(self, _: object) -> None:
        self._on_return(self._task_ack)

    def _on_return(self, ack: Json | None) -> None:
        self._lease.io.inbox.post(functools.partial(self._set_ack, ack))

    def _set_ack(self, ack: Json | None) -> None:
        self.ack.set_result(ack)
        self._lease.wake()

    def _cancel_task(self) -> None:
        if self._task is not None and self._is_awaiting:
            self._task.cancel()

    async def _run_coroutine(self) -> Json | None:
        if not self._lease.may_start():
            return None
        with self._scope():
            try:
                attempt = run_coroutine(self._middleware, self.context, lambda: await_until_exit(self._call()))
                return self._success(await self._await(attempt))
            except BaseException as error:  # Even sys.exit() ends only the job. It would otherwise stop the event loop.
                return self._failure(error)

    def _run_function(self) -> Json | None:
        if not self._lease.may_start():
            return None
        with self._scope():
            try:
                return self._success(run_function(self._middleware, self.context, self._block, self._loop))
            except BaseException as error:
                return self._failure(error)

    def _block(self) -> Any:
        result = call_until_exit(self._call)
        if inspect.isawaitable(result):  # A decorator has hidden that the handler is a coroutine function.
            return await_on_loop(self._await(await_until_exit(result)), self._loop)
        return result

    async def _await(self, awaitable: Awaitable[Any]) -> Any:
        self._task, self._is_awaiting = asyncio.current_task(), True
        if self._lease.cancelled and not self._handler.is_coroutine:
            self._cancel_task()
        try:
            return await awaitable
        finally:
            self._is_awaiting = False

    def _call(self) -> Any:
        return self._handler.codec.call(read_payload(self._lease.job))

    def _scope(self) -> contextlib.AbstractContextManager[Any]:
        CURRENT_JOB.set(self.context)
        AWAITED_PATHS.set(self._lease.awaited_paths)
        CURRENT_CALLS.set(self._calls)
        return _tracing.run_span(self._lease.job, self._lease.queue)

    def _success(self, result: Any) -> Json:
        self.context._guard.observe()
        if ending := self.context._guard.close(has_returned=True):
            return self._failure(ending)
        if result is None:
            return {"success": None}
        try:
            text = to_json(self._handler.codec.result.dump(result))

            # A codec changes the size, so the limit applies after it.
            return {"success": text if self._lease.core.encoder.has_codec else limit_result(self._lease, text)}
        except Exception as error:  # The work is done, so it must not be repeated.
            log.warning("The result of job %s could not be stored: %s", self._lease.id, error)
            return {"success": _shorten(f"{UNSTORED_RESULT}{error}")}

    def _failure(self, error: BaseException) -> Json:
        """Never raises, because the slot would stay in use."""
        try:
            return self._describe_failure(error)
        except BaseException:  # The exception's own methods run, and so do the application's logging handlers.
            return {"retry": f"{type(error).__name__} was raised, and could not be described."}

    def _describe_failure(self, error: BaseException) -> Json:
        guard = self.context._guard
        guard.observe(error)
        error = guard.close(has_returned=False) or error
        if self._lease.is_suspended:
            # The guard holds the exception, and its frames hold the guard. Collecting such cycles is slow.
            error.__traceback__ = None
            return {"suspended": True}  # It is never sent.
        try:
            if failure := _find_child_failure(error):
                _tracing.record_failure(error)
                return {"fail": _shorten(str(error) if error is failure else f"{error!r} was caused by: {failure}")}

            # A task group wraps the exceptions of its tasks.
            while isinstance(error, BaseExceptionGroup) and error.split((Fail, Snooze, RateLimited))[1] is None:
                error = error.exceptions[0]
            if isinstance(error, Snooze):
                return {"snooze": error.delay}
            if isinstance(error, RateLimited):
                pause = {"retry_after": error.retry_after, "whole_queue": error.whole_queue}
                return {"rate_limited": {**pause, "message": _shorten(error.reason)}}
            _tracing.record_failure(error)
            if isinstance(error, CodecError):
                return ack_of_codec_error(self._lease, error)
            if isinstance(error, UnreadablePayload):
                log.error("Job %s waits for another build. %s", self._lease.id, error)
                return {"unreadable_payload": ClientErrorText(_shorten(str(error)))}
            if isinstance(error, ClientFail):
                return {"fail": ClientErrorText(_shorten(str(error)))}
            if isinstance(error, Fail):
                return {"fail": _shorten(str(error) or "Fail")}
        except Exception as invalid:
            error = invalid

        frames = error.__traceback__
        while frames and frames.tb_next and frames.tb_frame.f_globals.get("__name__", "").startswith("schedclient."):
            frames = frames.tb_next
        text = _shorten("".join(traceback.format_exception(type(error), error, frames)))
        context = self.context
        if context.cancelled:
            log.warning("Job %s was stopped: %s.", context.id, context.stop_reason)
            return self._lease.interrupted(f"\n{text}")
        if context._has_lost_task and isinstance(error, asyncio.CancelledError):
            log.warning("Job %s runs again, because another job has cancelled one of its tasks.", context.id)
            return {"release": True}
        log.error("Job %s has failed.", context.id, exc_info=(type(error), error, frames))
        return {"retry": ClientErrorText(text) if isinstance(error, ResultError) else text}


def _find_child_failure(error: BaseException | None, depth: int = 0) -> ChildFailed | None:
    """Follows ``raise ... from`` and task groups, but not an exception that was only being handled."""
    if isinstance(error, ChildFailed):
        return error
    if error is None or depth == MAX_CAUSES:
        return None
    causes = [error.__cause__, *(error.exceptions if isinstance(error, BaseExceptionGroup) else ())]
    return next(filter(None, (_find_child_failure(cause, depth + 1) for cause in causes)), None)


def _shorten(text: str) -> str:
    half = MAX_TEXT_CHARS // 2
    return escape_surrogates(text if len(text) <= MAX_TEXT_CHARS else f"{text[:half]}\n...\n{text[-half:]}")
