"""The synchronous and asynchronous clients."""

from __future__ import annotations

import inspect
from collections.abc import AsyncIterator, Callable, Coroutine, Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, ParamSpec, Protocol, Self, TypeVar, Unpack, overload

from . import _io
from ._batches import AsyncBatch, Batch
from ._calendars import AsyncCalendars, Calendars
from ._codec import UNTYPED, FunctionCodec
from ._core import Core, Handler, SubmitMiddleware, with_unique_key
from ._definitions import AsyncJobDefinition, JobDefinition
from ._durations import Duration, to_seconds
from ._encoder import Encoder
from ._handles import AsyncJobHandle, JobHandle
from ._hints import missing_attribute
from ._keys import AsyncKeys, Keys
from ._models import JobInfo, JobState, Json
from ._names import job_type_of
from ._options import (
    IMPLICIT_QUEUE,
    BatchOptions,
    CancelOptions,
    ClientOptions,
    DefinitionOptions,
    DueOptions,
    JobOptions,
    JobRef,
    JobTemplate,
    PreparedJob,
    QueueOptions,
    RequeueOptions,
    ScheduleOptions,
    check_names,
    check_options,
    job_id,
)
from ._outbox import AsyncOutbox, Outbox
from ._placeholders import is_placeholder
from ._scalars import check_flag, check_text, show
from ._schedules import AsyncScheduleMethods, ScheduleMethods
from ._transport import Transport
from ._worker.context import RunMiddleware
from ._worker.schedules import declare_queue, declare_schedule
from ._worker.settings import WorkerOptions
from ._worker.worker import Worker, run_in_new_loop

P = ParamSpec("P")
R = TypeVar("R")
OnSubmit = TypeVar("OnSubmit", bound=SubmitMiddleware)
OnRun = TypeVar("OnRun", bound=RunMiddleware)


class _Decorator(Protocol):
    @overload
    def __call__(
        self, function: Callable[P, Coroutine[Any, Any, R]], /
    ) -> JobDefinition[P, R, Coroutine[Any, Any, R]]: ...
    @overload
    def __call__(self, function: Callable[P, R], /) -> JobDefinition[P, R, R]: ...


class _AsyncDecorator(Protocol):
    @overload
    def __call__(
        self, function: Callable[P, Coroutine[Any, Any, R]], /
    ) -> AsyncJobDefinition[P, R, Coroutine[Any, Any, R]]: ...
    @overload
    def __call__(self, function: Callable[P, R], /) -> AsyncJobDefinition[P, R, R]: ...


class _Client:
    def __init__(self, endpoints: str | Sequence[str] | None = None, **options: Unpack[ClientOptions]) -> None:
        """Creates a client. It connects at first use, needs no closing, and can be shared by threads and event loops.

        Args:
            endpoints: The URLs of the nodes, as a list or comma-separated. Default: SCHED_ENDPOINTS, or
                http://127.0.0.1:7070.
        """
        check_names(options, ClientOptions, positional=["endpoints"])
        given = check_options(options, ClientOptions)
        if not (timeout := to_seconds("timeout", given.get("timeout", 30))):
            raise ValueError("'timeout' is 0, but must be over 0.")
        urls = endpoints.replace(",", " ").split() if isinstance(endpoints, str) else list(endpoints or ())
        if endpoints is not None and not urls:
            raise ValueError(f"'endpoints' is {endpoints!r}, but needs at least one URL. For the default, omit it.")
        transport = Transport(urls, given.get("token"), given.get("namespace"), timeout, given.get("ca_file"))
        self._core = Core(transport, given.get("name"), Encoder(given.get("codec"), given.get("encode_errors", False)))

    if not TYPE_CHECKING:  # A type checker would accept every name.

        def __getattr__(self, name):
            raise missing_attribute(self, name)

    def prepare(self, type: str, payload: object = None, **options: Unpack[JobOptions]) -> PreparedJob[Any]:
        """Returns a job of any type without submitting it. The payload is a JSON value, or bytes."""
        return self._core.prepare(type, payload, check_options(options, JobOptions))

    def queue(self, name: str, **options: Unpack[QueueOptions]) -> None:
        """Declares a queue, which this client's workers also poll. Call it before the first job or worker.

        The ordering is applied before this client's first job, and the limits when a worker starts. A limit that an
        operator sets overrides the declared one. Raises ``RuntimeError`` if a worker has started.
        """
        declare_queue(self._core, name, options)

    def schedule(self, name: str, job: JobTemplate, **options: Unpack[ScheduleOptions]) -> None:
        """Declares a schedule, which the workers of the application's newest running build create and update.

        A schedule that is no longer declared is paused. A schedule that an operator pauses stays paused, and a deleted
        schedule stays deleted until its declaration changes. Raises ``RuntimeError`` if a worker has started. A process
        without a worker only logs a warning: use ``put_schedule`` there.
        """
        declare_schedule(self._core, name, job, options)

    def on_submit(self, middleware: OnSubmit) -> OnSubmit:
        """Adds a function that receives each job before its submission, and returns it or ``job.using(...)``.

        The functions run in the order of registration, in the submitter's thread or task, and can raise to reject the
        job. They are called for the job of ``put_schedule``, but not for children, continuations, batch follow-ups and
        schedule runs.
        """
        if inspect.iscoroutinefunction(middleware):
            raise TypeError("An on_submit function also runs in blocking calls. Define it with 'def', not 'async def'.")
        self._core.submit_middleware.append(middleware)
        return middleware

    def on_run(self, middleware: OnRun) -> OnRun:
        """Adds a function that receives the ``JobContext``, and returns a context manager that surrounds the attempt.

        Add it before the worker starts. The first one is outermost. A synchronous manager runs where the handler does,
        and an asynchronous manager on the event loop. Both apply to every handler, which sees their context variables.
        An exception counts as the handler's own. A manager can replace the handler's exception, but cannot suppress it.
        """
        kinds = (inspect.isgeneratorfunction, inspect.isasyncgenfunction, inspect.iscoroutinefunction)
        if any(is_kind(middleware) for is_kind in kinds):
            raise TypeError("on_run needs a context manager. Put @contextmanager or @asynccontextmanager below it.")
        if self._core.has_started_worker:
            raise RuntimeError("on_run is called too late. Add all middleware before a worker starts.")
        self._core.run_middleware.append(middleware)
        return middleware

    def worker(self, **options: Unpack[WorkerOptions]) -> Worker:
        """Returns a worker for the running event loop. Start it with ``async with``, or await its ``run()``."""
        return Worker(self._core, options)

    def run_worker(self, **options: Unpack[WorkerOptions]) -> None:
        """Runs a worker on a new event loop until SIGTERM or Ctrl-C, and then waits for its running jobs.

        Let the process exit afterwards: the jobs of handlers that did not stop have been released to other workers.
        """
        run_in_new_loop(Worker(self._core, options, owns_process=True))

    @classmethod
    def _sharing(cls, core: Core) -> Self:
        client = cls.__new__(cls)
        client._core = core
        return client

    def _define(self, kind: type[Any], target: Any, is_external: bool, options: Mapping[str, Any]) -> Any:
        name, function = (check_text("type", target), None) if isinstance(target, str) else (None, target)
        check_flag("external", is_external)

        # The queue is always explicit, because a continuation would otherwise inherit the queue of its predecessor.
        checked = {"queue": IMPLICIT_QUEUE} | check_options(options, DefinitionOptions)

        def define(function: Callable[..., Any]) -> Any:
            if not callable(function):
                raise TypeError(f"@sched.job takes a function, not {show(function)}. For a job type, pass a string.")
            job_type = name or job_type_of(function.__name__)
            if job_type in self._core.definitions:
                raise ValueError(f"Two functions have the type '{job_type}'. Change one: @sched.job('other-type').")
            if not is_external and is_placeholder(function):
                raise TypeError(
                    f"The body of '{job_type}' is only '...', so a worker would complete its jobs without doing them. "
                    "If another application runs them, write @sched.job(external=True). To do nothing, write 'pass'."
                )
            handler = Handler(
                job_type, FunctionCodec(function, job_type), inspect.iscoroutinefunction(function), checked
            )
            self._core.definitions[job_type] = handler
            if not is_external:
                self._core.handlers[job_type] = handler
            return kind(self._core, handler, function, checked)

        return define if function is None else define(function)

    async def _open_batch(self, name: str, options: Mapping[str, Any]) -> None:
        body: Json = {"name": name}
        for field, job in check_options(options, BatchOptions).items():
            body[field] = self._core.spec_of(job)
        await self._core.transport.call("POST", "/v1/batches", await self._core.encoder.encode_job(body, name))


class Sched(_Client, ScheduleMethods):
    """A client with blocking methods, and the registry of an application's jobs and schedules."""

    @property
    def aio(self) -> AsyncSched:
        """The same client with asynchronous methods."""
        return AsyncSched._sharing(self._core)

    @property
    def calendars(self) -> Calendars:
        """The calendars of non-business days that schedules share."""
        return Calendars(self._core)

    @property
    def keys(self) -> Keys:
        """The limits, weights and pauses of single fairness keys."""
        return Keys(self._core)

    @overload
    def job(self, function: Callable[P, Coroutine[Any, Any, R]], /) -> JobDefinition[P, R, Coroutine[Any, Any, R]]: ...
    @overload
    def job(self, function: Callable[P, R], /) -> JobDefinition[P, R, R]: ...
    @overload
    def job(
        self, /, type: str | None = None, *, external: bool = False, **options: Unpack[DefinitionOptions]
    ) -> _Decorator: ...
    def job(self, /, type: Any = None, *, external: bool = False, **options: Any) -> Any:
        """Defines a job. A worker runs a coroutine function on its event loop, and any other function in a thread.

        ``type`` is the job type. Default: the function's name in kebab case, such as ``ocr-page`` for ``ocr_page``.
        The options apply to all jobs of this type.

        With ``external=True``, another application runs the job, and the function only declares its arguments and
        result. Otherwise a function whose body is only ``...`` raises TypeError.
        """
        return self._define(JobDefinition, type, external, options)

    def submit(
        self, type: PreparedJob[Any] | str, payload: object = None, **options: Unpack[JobOptions]
    ) -> JobHandle[Any]:
        """Submits a prepared job, or a job of any type, such as one that another application handles."""
        return self._core.submit(self._core.to_prepared(type, payload, options), JobHandle)

    def submit_many(self, jobs: Iterable[PreparedJob[R]]) -> list[JobHandle[R]]:
        """Submits prepared jobs, in order. Raises ``SubmitManyError`` if any job is rejected."""
        return self._core.submit_many(jobs, JobHandle)

    def set_by_unique_key(self, unique_key: str, job: PreparedJob[R], /) -> JobHandle[R]:
        """Submits a job that replaces the waiting job of a unique key, or waits behind its running job."""
        return self._core.submit(with_unique_key(job, unique_key), JobHandle)

    def in_transaction(self, transaction: object, /) -> Outbox:
        """Returns the calls that take effect if and only if a PostgreSQL transaction commits.

        ``transaction`` is a psycopg or Django connection, a SQLAlchemy session or connection, or a function that runs
        SQL with $1 placeholders and a list of values, and returns the rows. See docs/develop/outbox.md.
        """
        return Outbox(self._core, transaction)

    def find_by_unique_key(self, unique_key: str) -> JobInfo | None:
        """Returns the unfinished job of a unique key, or None. A waiting job takes precedence over a running job."""
        return _io.block_on(self._core.find_by_unique_key(unique_key))

    def cancel_by_unique_key(self, unique_key: str) -> list[str]:
        """Cancels the jobs of a unique key, and returns their IDs. Succeeds if the key has no job.

        It is not retried after a lost response, because a retry would also cancel a job submitted in the meantime.
        """
        return _io.block_on(self._core.cancel_by_unique_key(unique_key))

    def get(self, id: JobRef) -> JobInfo:
        """Returns a job as it is now. Raises ``SchedError`` with the reason JOB_NOT_FOUND if it does not exist."""
        return self._handle(id).get()

    def wait(self, id: JobRef, timeout: Duration | None = None) -> JobInfo:
        """Waits for a job's final state, through retries and outages. Raises TimeoutError after ``timeout``."""
        return self._handle(id).wait(timeout)

    def result(self, id: JobRef, timeout: Duration | None = None) -> Any:
        """Waits like ``wait``, and returns the result. Otherwise raises ``JobFailedError`` or ``ResultError``."""
        return self._handle(id).result(timeout)

    def watch(self, id: JobRef) -> Iterator[JobInfo]:
        """Yields a job's state and progress until it finishes. Updates other than the last may be skipped."""
        return self._handle(id).watch()

    def cancel(self, id: JobRef, **options: Unpack[CancelOptions]) -> JobState:
        """Cancels a job. A running handler is asked to stop and may still succeed, unless ``force`` is set."""
        return self._handle(id).cancel(**options)

    def signal(self, id: JobRef, name: str, value: object = True) -> None:
        """Sends a signal to a job, which keeps it until its handler calls ``wait_for_signal``.

        The value is JSON of up to 256 KiB, a dataclass or a model. The first signal with a name wins, and a repeat with
        the same value succeeds again.

        Raises:
            SchedError: With the reason ``SIGNAL_TOO_LATE`` if another value came first, the wait has timed out, or the
                job has finished. ``metadata["cause"]`` says which.
        """
        self._handle(id).signal(name, value)

    def requeue(self, id: JobRef, **options: Unpack[RequeueOptions]) -> JobState:
        """Runs a dead job again, with a new set of attempts. It is not retried after a lost response."""
        return self._handle(id).requeue(**options)

    def reschedule(self, id: JobRef, **options: Unpack[DueOptions]) -> JobState:
        """Changes the due time of a job that is not running. Default: now."""
        return self._handle(id).reschedule(**options)

    def open_batch(self, name: str, **options: Unpack[BatchOptions]) -> Batch:
        """Opens a batch, or reopens it if it exists with the same follow-ups."""
        _io.block_on(self._open_batch(name, options))
        return self.batch(name)

    def batch(self, name: str) -> Batch:
        """Returns a handle for an existing batch, such as ``current_job().batch``, without sending a request."""
        return Batch(self._core, name)

    def call(self, method: str, path: str, body: object = None) -> dict[str, Any]:
        """Sends any request in docs/reference/http-routes.md. Idempotent requests are retried."""
        return _io.block_on(self._core.transport.call(method, path, body, is_alone=True))

    def _handle(self, id: JobRef) -> JobHandle[Any]:
        return JobHandle(self._core, {"id": job_id(id)}, UNTYPED)


class AsyncSched(_Client, AsyncScheduleMethods):
    """The asynchronous form of ``Sched``."""

    @property
    def sync(self) -> Sched:
        """The same client with blocking methods."""
        return Sched._sharing(self._core)

    @property
    def calendars(self) -> AsyncCalendars:
        """The calendars of non-business days that schedules share."""
        return AsyncCalendars(self._core)

    @property
    def keys(self) -> AsyncKeys:
        """The limits, weights and pauses of single fairness keys."""
        return AsyncKeys(self._core)

    @overload
    def job(
        self, function: Callable[P, Coroutine[Any, Any, R]], /
    ) -> AsyncJobDefinition[P, R, Coroutine[Any, Any, R]]: ...
    @overload
    def job(self, function: Callable[P, R], /) -> AsyncJobDefinition[P, R, R]: ...
    @overload
    def job(
        self, /, type: str | None = None, *, external: bool = False, **options: Unpack[DefinitionOptions]
    ) -> _AsyncDecorator: ...
    def job(self, /, type: Any = None, *, external: bool = False, **options: Any) -> Any:
        """Defines a job. A worker runs a coroutine function on its event loop, and any other function in a thread.

        ``type`` is the job type. Default: the function's name in kebab case, such as ``ocr-page`` for ``ocr_page``.
        The options apply to all jobs of this type.

        With ``external=True``, another application runs the job, and the function only declares its arguments and
        result. Otherwise a function whose body is only ``...`` raises TypeError.
        """
        return self._define(AsyncJobDefinition, type, external, options)

    async def submit(
        self, type: PreparedJob[Any] | str, payload: object = None, **options: Unpack[JobOptions]
    ) -> AsyncJobHandle[Any]:
        """Submits a prepared job, or a job of any type, such as one that another application handles."""
        return await self._core.submit_async(self._core.to_prepared(type, payload, options), AsyncJobHandle)

    async def submit_many(self, jobs: Iterable[PreparedJob[R]]) -> list[AsyncJobHandle[R]]:
        """Submits prepared jobs, in order. Raises ``SubmitManyError`` if any job is rejected."""
        return await self._core.submit_many_async(jobs, AsyncJobHandle)

    async def set_by_unique_key(self, unique_key: str, job: PreparedJob[R], /) -> AsyncJobHandle[R]:
        """Submits a job that replaces the waiting job of a unique key, or waits behind its running job."""
        return await self._core.submit_async(with_unique_key(job, unique_key), AsyncJobHandle)

    def in_transaction(self, transaction: object, /) -> AsyncOutbox:
        """Like ``Sched.in_transaction``, for an asynchronous connection, session or function."""
        return AsyncOutbox(self._core, transaction)

    async def find_by_unique_key(self, unique_key: str) -> JobInfo | None:
        """Returns the unfinished job of a unique key, or None. A waiting job takes precedence over a running job."""
        return await _io.run(self._core.find_by_unique_key(unique_key))

    async def cancel_by_unique_key(self, unique_key: str) -> list[str]:
        """Cancels the jobs of a unique key, and returns their IDs. Succeeds if the key has no job.

        It is not retried after a lost response, because a retry would also cancel a job submitted in the meantime.
        """
        return await _io.run(self._core.cancel_by_unique_key(unique_key))

    async def get(self, id: JobRef) -> JobInfo:
        """Returns a job as it is now. Raises ``SchedError`` with the reason JOB_NOT_FOUND if it does not exist."""
        return await self._handle(id).get()

    async def wait(self, id: JobRef, timeout: Duration | None = None) -> JobInfo:
        """Waits for a job's final state, through retries and outages. Raises TimeoutError after ``timeout``."""
        return await self._handle(id).wait(timeout)

    async def result(self, id: JobRef, timeout: Duration | None = None) -> Any:
        """Waits like ``wait``, and returns the result. Otherwise raises ``JobFailedError`` or ``ResultError``."""
        return await self._handle(id).result(timeout)

    def watch(self, id: JobRef) -> AsyncIterator[JobInfo]:
        """Yields a job's state and progress until it finishes. Updates other than the last may be skipped."""
        return self._handle(id).watch()

    async def cancel(self, id: JobRef, **options: Unpack[CancelOptions]) -> JobState:
        """Cancels a job. A running handler is asked to stop and may still succeed, unless ``force`` is set."""
        return await self._handle(id).cancel(**options)

    async def signal(self, id: JobRef, name: str, value: object = True) -> None:
        """See ``Sched.signal``."""
        await self._handle(id).signal(name, value)

    async def requeue(self, id: JobRef, **options: Unpack[RequeueOptions]) -> JobState:
        """Runs a dead job again, with a new set of attempts. It is not retried after a lost response."""
        return await self._handle(id).requeue(**options)

    async def reschedule(self, id: JobRef, **options: Unpack[DueOptions]) -> JobState:
        """Changes the due time of a job that is not running. Default: now."""
        return await self._handle(id).reschedule(**options)

    async def open_batch(self, name: str, **options: Unpack[BatchOptions]) -> AsyncBatch:
        """Opens a batch, or reopens it if it exists with the same follow-ups."""
        await _io.run(self._open_batch(name, options))
        return self.batch(name)

    def batch(self, name: str) -> AsyncBatch:
        """Returns a handle for an existing batch, such as ``current_job().batch``, without sending a request."""
        return AsyncBatch(self._core, name)

    async def call(self, method: str, path: str, body: object = None) -> dict[str, Any]:
        """Sends any request in docs/reference/http-routes.md. Idempotent requests are retried."""
        return await _io.run(self._core.transport.call(method, path, body, is_alone=True))

    def _handle(self, id: JobRef) -> AsyncJobHandle[Any]:
        return AsyncJobHandle(self._core, {"id": job_id(id)}, UNTYPED)
