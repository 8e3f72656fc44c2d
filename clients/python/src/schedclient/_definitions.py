"""Job definitions, which ``@sched.job`` returns."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable, Iterable, Mapping
from typing import TYPE_CHECKING, Any, Generic, ParamSpec, Self, TypeVar, Unpack

from ._codec import payload_fields
from ._core import Core, Handler, with_unique_key
from ._durations import Duration
from ._handles import AsyncJobHandle, JobHandle
from ._hints import missing_attribute, option_for
from ._models import Json
from ._options import JobOptions, JobRef, PreparedJob, check_options, job_id, merge_options
from ._scalars import show

P = ParamSpec("P")

# R is the job's result. T is what a direct call returns: R, or a coroutine that returns R.
R = TypeVar("R")
T = TypeVar("T")


class Definition(Generic[P, R, T]):
    def __init__(self, core: Core, handler: Handler, function: Callable[P, T], options: Json) -> None:
        functools.update_wrapper(self, function, updated=())
        self._core = core
        self._handler = handler
        self._function = function
        self._options = options

    @property
    def type(self) -> str:
        """The job type."""
        return self._handler.type

    def __call__(self, /, *args: P.args, **kwargs: P.kwargs) -> T:
        """Calls the function directly, without a job. Raises NotImplementedError for an external definition."""
        if self.type not in self._core.handlers:
            raise NotImplementedError(f"Another application runs '{self.type}', so it cannot be called. Use submit().")
        return self._function(*args, **kwargs)

    if not TYPE_CHECKING:  # A type checker would accept every name.

        def __getattr__(self, name):
            raise missing_attribute(self, name)

    def using(self, **options: Unpack[JobOptions]) -> Self:
        """Returns a copy with more options: ``thumbnail.using(delay="5m").submit("a.png")``."""
        copy = object.__new__(self.__class__)  # The constructor would copy the function's attributes again.
        vars(copy).update(vars(self), _options=merge_options(self._options, check_options(options, JobOptions)))
        return copy

    def prepare(self, /, *args: P.args, **kwargs: P.kwargs) -> PreparedJob[R]:
        """Returns a job with these arguments without submitting it, for a child, continuation, batch or schedule."""
        return self._prepare(args, kwargs)

    def submit_on_commit(self, /, *args: P.args, **kwargs: P.kwargs) -> None:
        """Submits a job after the transaction of Django's default database commits, or now if there is none.

        A rollback discards the job. This is not atomic: a crash or a ``SchedError`` after the commit loses the job.
        On PostgreSQL, ``Sched.in_transaction`` is atomic.
        """
        from django.db import transaction

        transaction.on_commit(self._core.defer_submission(self._prepare(args, kwargs)))

    def _prepare(self, args: tuple[Any, ...], kwargs: Mapping[str, Any]) -> PreparedJob[R]:
        codec = self._handler.codec
        try:
            payload = payload_fields(codec.dump_arguments(args, kwargs), None)
        except TypeError:
            self._reject_options(kwargs)
            raise
        return PreparedJob(self.type, payload, self._options, codec.result, self._core)

    def _reject_options(self, kwargs: Mapping[str, Any]) -> None:
        """Options are separate from arguments, so that a new parameter, such as ``key``, cannot change a call."""
        parameters = inspect.signature(self._function).parameters
        if any(each.kind is each.VAR_KEYWORD for each in parameters.values()):
            return
        for name in kwargs:
            if name not in parameters and (option := option_for(name, JobOptions.__annotations__)):
                fix = f"To set the job's option, write definition.using({option}=...).submit(...)."
                raise TypeError(f"The job '{self.type}' has no parameter '{name}'. {fix}") from None

    def _prepare_each(self, arguments: Iterable[Mapping[str, Any]]) -> list[PreparedJob[R]]:
        for name in ("id", "unique_key"):
            if name in self._options:
                fix = f"sched.submit_many(definition.using({name}=...).prepare(...) for ...)"
                raise ValueError(f"The jobs of submit_many cannot share one '{name}'. Set it for each job: {fix}.")
        jobs = []
        for each in arguments:
            if not isinstance(each, Mapping):
                raise TypeError(f"submit_many takes a dictionary of named arguments for each job, not {show(each)}.")
            jobs.append(self._prepare((), each))
        return jobs


class JobDefinition(Definition[P, R, T]):
    """A function that can run as a job. Its arguments are stored as a JSON object of up to 256 KiB."""

    @property
    def aio(self) -> AsyncJobDefinition[P, R, T]:
        """The same definition with asynchronous methods."""
        return AsyncJobDefinition(self._core, self._handler, self._function, self._options)

    def submit(self, /, *args: P.args, **kwargs: P.kwargs) -> JobHandle[R]:
        """Submits a job with these arguments, and returns once it is durable. Concurrent calls share requests."""
        return self._core.submit(self._prepare(args, kwargs), JobHandle)

    def submit_many(self, arguments: Iterable[Mapping[str, Any]]) -> list[JobHandle[R]]:
        """Submits one job per dictionary of arguments. Raises ``SubmitManyError`` if any job is rejected."""
        return self._core.submit_many(self._prepare_each(arguments), JobHandle)

    def set_by_unique_key(self, unique_key: str, /, *args: P.args, **kwargs: P.kwargs) -> JobHandle[R]:
        """Submits a job that replaces the waiting job of a unique key, or waits behind its running job."""
        return self._core.submit(with_unique_key(self._prepare(args, kwargs), unique_key), JobHandle)

    def result(self, id: JobRef, timeout: Duration | None = None) -> R:
        """Like ``Sched.result``, but returns the result with the type that the function declares."""
        return JobHandle[R](self._core, {"id": job_id(id)}, self._handler.codec.result).result(timeout)


class AsyncJobDefinition(Definition[P, R, T]):
    """The asynchronous form of ``JobDefinition``."""

    @property
    def sync(self) -> JobDefinition[P, R, T]:
        """The same definition with blocking methods."""
        return JobDefinition(self._core, self._handler, self._function, self._options)

    async def submit(self, /, *args: P.args, **kwargs: P.kwargs) -> AsyncJobHandle[R]:
        """Submits a job with these arguments, and returns once it is durable. Concurrent calls share requests."""
        return await self._core.submit_async(self._prepare(args, kwargs), AsyncJobHandle)

    async def submit_many(self, arguments: Iterable[Mapping[str, Any]]) -> list[AsyncJobHandle[R]]:
        """Submits one job per dictionary of arguments. Raises ``SubmitManyError`` if any job is rejected."""
        return await self._core.submit_many_async(self._prepare_each(arguments), AsyncJobHandle)

    async def set_by_unique_key(self, unique_key: str, /, *args: P.args, **kwargs: P.kwargs) -> AsyncJobHandle[R]:
        """Submits a job that replaces the waiting job of a unique key, or waits behind its running job."""
        return await self._core.submit_async(with_unique_key(self._prepare(args, kwargs), unique_key), AsyncJobHandle)

    async def result(self, id: JobRef, timeout: Duration | None = None) -> R:
        """Like ``AsyncSched.result``, but returns the result with the type that the function declares."""
        return await AsyncJobHandle[R](self._core, {"id": job_id(id)}, self._handler.codec.result).result(timeout)
