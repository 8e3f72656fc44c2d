"""One start of a handler, through the same code as in a worker."""

import asyncio
import contextvars
import itertools
import sys
import time
from types import TracebackType

from .. import _io
from .._core import Handler
from .._errors import ChildFailed, Fail
from .._models import Json
from .._worker.execution import Execution
from .._worker.lease import Lease
from .._worker.settings import WorkerSettings
from ._jobs import SubmittedJob
from ._recorder import LeaseRecorder, Recorder

_fencing_tokens = itertools.count(1)


class Attempt:
    """With ``resumes``, the handler is stopped after each save, exactly as by a worker that is shutting down."""

    def __init__(self, recorder: Recorder, job: SubmittedJob, handler: Handler, fields: Json, resumes: bool) -> None:
        shutdown, token = asyncio.Event(), next(_fencing_tokens)
        leased = {name: value for name, value in job.raw.items() if name != "run_timeout"} | job._schedule | fields
        leased |= {"id": job.id, "execution_id": job._execution_id, "has_saved": True}
        leased |= {"lease": f"test.{token}.1", "fencing_token": token, "batch": job.batch or ""}

        async def create_lease() -> Lease:
            return Lease(job._core, WorkerSettings(), shutdown, leased, job.queue, time.monotonic())

        self.requests = LeaseRecorder(recorder, job, shutdown.set if resumes else lambda: None)
        recorder.leases[leased["lease"]] = self.requests
        self._lease = _io.block_on(create_lease())
        self._handler = handler
        self._trap = _ErrorTrap()

    def run(self, spare_loop: asyncio.AbstractEventLoop) -> Json | None:
        """Returns the ack. A function runs in the caller's thread, which has the test's database transaction."""
        execution = self._execution(spare_loop)
        if not self._handler.is_coroutine:
            return contextvars.copy_context().run(execution._run_function)
        if _uses_django():
            from asgiref.sync import async_to_sync  # It runs the handler's queries in the caller's thread.

            return contextvars.copy_context().run(async_to_sync(execution._run_coroutine))
        return asyncio.run_coroutine_threadsafe(execution._run_coroutine(), spare_loop).result()

    async def run_async(self) -> Json | None:
        execution = self._execution(asyncio.get_running_loop())
        if self._handler.is_coroutine:
            return await asyncio.create_task(execution._run_coroutine())
        if _uses_django():
            from asgiref.sync import sync_to_async

            return await sync_to_async(lambda: contextvars.copy_context().run(execution._run_function))()
        return await asyncio.to_thread(execution._run_function)

    def error_of(self, ack: Json) -> BaseException:
        """Returns the exception that stands for the ack of an unsuccessful attempt."""
        error = self._context._guard.close(has_returned=False) or self._trap.error
        while isinstance(error, BaseExceptionGroup) and ack.keys() & {"snooze", "rate_limited"}:
            error = error.exceptions[0]
        if error is None or ("fail" in ack and not isinstance(error, Fail | ChildFailed)):
            failure = Fail(ack["fail"])
            failure.__cause__ = error
            return failure
        return error

    def _execution(self, loop: asyncio.AbstractEventLoop) -> Execution:
        # Unlike a worker, it does not renew Django's connections, because that would end the test's transaction.
        middleware = [lambda _: self._trap, *self._lease.core.run_middleware]
        execution = Execution(self._handler, middleware, self._lease, loop)
        self._context = execution.context
        return execution


class _ErrorTrap:
    error: BaseException | None = None

    def __enter__(self) -> None:
        pass

    def __exit__(self, kind: object, error: BaseException | None, frames: TracebackType | None) -> None:
        self.error = error


def _uses_django() -> bool:
    return "django.conf" in sys.modules and bool(sys.modules["django.conf"].settings.configured)
