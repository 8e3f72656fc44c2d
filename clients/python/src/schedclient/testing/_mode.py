"""The test mode's public methods."""

from __future__ import annotations

import asyncio
import json
import sys
import threading
from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any, Self, TypedDict, TypeVar, Unpack, overload
from zoneinfo import ZoneInfo

from .._codec import encode_request, typed_result
from .._core import core_of
from .._definitions import Definition
from .._handles import AsyncJobHandle, JobHandle
from .._options import JobRef, PreparedJob, check_names, job_ids
from .._transport import Transport
from .._unapplied import UnappliedDeclarations
from ._jobs import SchedTestError, SubmittedBatch, SubmittedJob
from ._matching import select
from ._recorder import Recorder
from ._rules import check_limits
from ._runner import Attempts, Runner, outcome_of
from ._schedules import SubmittedSchedule

R = TypeVar("R")

JobType = Definition[..., Any, Any] | str
Runnable = PreparedJob[R] | JobHandle[R] | AsyncJobHandle[R]

MAX_LISTED_JOBS = 20


class RunOptions(TypedDict, total=False):
    """The options of ``SchedTest.run``. An outcome is a result, or an exception for a job that has failed."""

    attempt: int
    """The attempt number that the handler sees. Default: 1."""
    resume: bool
    """Starts the handler again from its saved state after each step and each changed cursor. Default: true."""
    fire_time: datetime | str
    """Makes the job a schedule's run with this fire time. Default: none, or now for the job of a schedule."""
    predecessor_result: object
    """The outcome of the job that this job follows."""
    outcomes: Mapping[str, object]
    """The outcomes of dependencies and of the targets of waits, by job ID or batch name. ``PENDING`` is a timeout."""
    signals: Mapping[str, object]
    """The values of the signals that arrive when a job waits for them, by name. ``PENDING`` is a timeout."""


class SchedTest:
    """A context manager that puts all clients of the process into test mode, so that they send no requests.

    Submissions are recorded, workers take no jobs, and a call that needs a scheduler raises ``SchedTestError``.
    """

    def __init__(self) -> None:
        self._recorder = Recorder()
        self._stubs: dict[str, object] = {}
        self._spare_loop: asyncio.AbstractEventLoop | None = None

    def __enter__(self) -> Self:
        if Transport.stand_in is not None:
            raise RuntimeError("The test mode is already active. It applies to the whole process, so use only one.")
        Transport.stand_in = self._recorder.answer
        UnappliedDeclarations.is_silenced = True
        return self

    def __exit__(self, *_: object) -> None:
        Transport.stand_in = None
        if self._spare_loop is not None:
            self._spare_loop.call_soon_threadsafe(self._spare_loop.stop)
            self._spare_loop = None

    @property
    def aio(self) -> AsyncSchedTest:
        """``run`` as a coroutine."""
        return AsyncSchedTest(self)

    def submitted(self, type: JobType | None = None, /, **arguments: object) -> list[SubmittedJob]:
        """Returns the recorded jobs in order: all, or those of a definition or job type that have these arguments.

        They include children, and the follow-ups of jobs that have finished. An argument is compared with what the
        handler would receive, and with its stored JSON. A dictionary may omit properties.

        Raises:
            SchedTestError: The job type looks misspelt, or no job of the type has such an argument or kind of value.
        """
        jobs = list(self._recorder.jobs.values())
        if type is None and not arguments:
            return jobs
        name, codec = self._name_of(type), type._handler.codec if isinstance(type, Definition) else None
        if codec is not None:
            codec.check_argument_names(arguments)
        for job in jobs:
            self._recorder.check_spelling(name, job)
        jobs = [job for job in jobs if job.type == name]
        return select(jobs, arguments, codec) if arguments else jobs

    def assert_submitted(self, type: JobType, /, **arguments: object) -> SubmittedJob:
        """Returns the only job that ``submitted`` finds. Raises ``SchedTestError`` if there are none or several."""
        __tracebackhide__ = True
        if len(jobs := self.submitted(type, **arguments)) != 1:
            raise self._mismatch("one", type, arguments, len(jobs))
        return jobs[0]

    def assert_not_submitted(self, type: JobType, /, **arguments: object) -> None:
        """Raises ``SchedTestError`` if ``submitted`` finds a job."""
        __tracebackhide__ = True
        if jobs := self.submitted(type, **arguments):
            raise self._mismatch("no", type, arguments, len(jobs))

    def assert_scheduled(self, name: str, type: JobType | None = None) -> SubmittedSchedule:
        """Returns a schedule that the test has put. Raises ``SchedTestError`` if it is missing or runs another type."""
        __tracebackhide__ = True
        schedules = self._recorder.schedules.all
        if name not in schedules:
            raise SchedTestError(f"There is no schedule '{name}'. The schedules are {list(schedules)}.")
        if type is not None and self._name_of(type) != (job := schedules[name].job).type:
            raise SchedTestError(f"The schedule '{name}' runs {job!r}, not '{self._name_of(type)}'.")
        return schedules[name]

    def assert_not_scheduled(self, name: str) -> None:
        """Raises ``SchedTestError`` if the test has put this schedule and has not deleted it."""
        __tracebackhide__ = True
        if name in self._recorder.schedules.all:
            raise SchedTestError(f"The schedule '{name}' exists.")

    def batch(self, name: str) -> SubmittedBatch:
        """Returns a recorded batch with its jobs and follow-ups. Raises ``SchedTestError`` if there is none."""
        if name not in self._recorder.batches:
            raise SchedTestError(f"There is no batch '{name}'. The batches are {list(self._recorder.batches)}.")
        return self._recorder.batches[name]

    def signals(self, id: JobRef) -> dict[str, Any]:
        """Returns the JSON values of the signals that were sent to a job, by name. The job need not be recorded."""
        signals = self._recorder.journals[job_ids([id])[0]].signals
        return {name: json.loads(value) for name, value in signals.items() if value is not None}

    def stub(self, type: JobType, outcome: object) -> None:
        """Replaces a type's handler wherever another job needs its outcome, such as a parent or a dependent.

        ``outcome`` is a result, an exception, or a function that receives the ``SubmittedJob`` and returns either.
        """
        self._stubs[self._name_of(type)] = outcome

    @overload
    def run(self, job: Runnable[R], /, **options: Unpack[RunOptions]) -> R: ...
    @overload
    def run(self, job: SubmittedJob, /, **options: Unpack[RunOptions]) -> Any: ...
    def run(self, job: Runnable[Any] | SubmittedJob, /, **options: Unpack[RunOptions]) -> Any:
        """Runs one attempt of a prepared or recorded job, through serialization and the ``on_run`` middleware.

        Returns the deserialized result, or raises the handler's exception, such as ``Fail`` or ``Snooze``. A recorded
        job continues from its saved state if it is run again. Its children, dependencies, awaited jobs and predecessor
        get one attempt each, unless they have finished, or an option or a stub gives their outcome. A sleep ends
        at once.

        A function runs in the caller's thread, and a coroutine on another event loop. See also ``aio.run``.

        Raises:
            UnreadablePayload: The payload does not fit the handler.
            ResultError: The result is too large, or does not survive serialization.
            SchedTestError: An outcome is unknown, or the handler has made a call that the test mode cannot answer.
        """
        attempts, ack = self._attempts(job, options), None
        while True:
            try:
                attempt = attempts.send(ack)
            except StopIteration as end:
                return end.value
            ack = attempt.run(self._start_spare_loop())

    def _attempts(self, runnable: Runnable[Any] | SubmittedJob, options: RunOptions) -> Attempts[Any]:
        check_names(options, RunOptions)
        if Transport.stand_in != self._recorder.answer:
            raise RuntimeError("The test mode is not active. Call run() inside 'with SchedTest() as sched_test:'.")
        job = self._find(runnable)
        _set_fire_time(job, options.get("fire_time"))
        runner = Runner(
            self._recorder,
            self._stubs,
            options.get("outcomes", {}),
            options.get("signals", {}),
            options.get("resume", True),
        )
        predecessor = outcome_of(options["predecessor_result"]) if "predecessor_result" in options else None
        outcome = yield from runner.run(job, options.get("attempt", 1), predecessor)
        return typed_result({"id": job.id, **outcome}, job._core.handlers[job.type].codec.result)

    def _find(self, job: Runnable[Any] | SubmittedJob) -> SubmittedJob:
        if isinstance(job, SubmittedJob):
            return job
        if isinstance(job, PreparedJob):
            check_limits(spec := json.loads(encode_request(core_of(job).spec_of(job))))
            return SubmittedJob(core_of(job), spec)
        if not isinstance(job, JobHandle | AsyncJobHandle):
            raise TypeError(f"run() takes the result of prepare(), submit() or assert_submitted(), not {job!r}.")
        if job.id not in self._recorder.jobs:
            raise SchedTestError(f"This test has not submitted job '{job.id}'.")
        return self._recorder.jobs[job.id]

    def _name_of(self, type: object) -> str:
        if isinstance(type, str):
            return type
        if not isinstance(type, Definition):
            raise TypeError(f"Expected a job definition or a job type, not {type!r}.")
        self._recorder.known_types.add(type.type)
        return type.type

    def _start_spare_loop(self) -> asyncio.AbstractEventLoop:
        if self._spare_loop is None:
            self._spare_loop = asyncio.new_event_loop()
            threading.Thread(target=_serve, args=[self._spare_loop], name="schedclient-test", daemon=True).start()
        return self._spare_loop

    def _mismatch(self, expected: str, type: JobType, arguments: Mapping[str, object], found: int) -> SchedTestError:
        name = self._name_of(type)
        wanted = ", ".join(f"{key}={value!r}" for key, value in arguments.items())
        jobs = sorted(self.submitted(), key=lambda job: job.type != name)
        lines = [f"Expected {expected} '{name}' job{wanted and f' with {wanted}'}, but found {found}."]
        lines += [f"Submitted jobs: {len(jobs)}", *(f"  {job!r}" for job in jobs[:MAX_LISTED_JOBS])]
        if "django.db" in sys.modules and _has_commit_callbacks():
            lines.append("Django's transaction has not committed. Use captureOnCommitCallbacks(execute=True).")
        return SchedTestError("\n".join(lines))


class AsyncSchedTest:
    """The asynchronous form of ``SchedTest.run``."""

    def __init__(self, test: SchedTest) -> None:
        self._test = test

    @overload
    async def run(self, job: Runnable[R], /, **options: Unpack[RunOptions]) -> R: ...
    @overload
    async def run(self, job: SubmittedJob, /, **options: Unpack[RunOptions]) -> Any: ...
    async def run(self, job: Runnable[Any] | SubmittedJob, /, **options: Unpack[RunOptions]) -> Any:
        """See ``SchedTest.run``. A coroutine runs on the caller's event loop, and a function in another thread."""
        attempts, ack = self._test._attempts(job, options), None
        while True:
            try:
                attempt = attempts.send(ack)
            except StopIteration as end:
                return end.value
            ack = await attempt.run_async()


def _set_fire_time(job: SubmittedJob, given: datetime | str | None) -> None:
    if given is None and (not job._schedule or "scheduled_fire_time_local" in job._schedule):
        return
    time = datetime.fromisoformat(given) if isinstance(given, str) else given or datetime.now(UTC)
    if time.utcoffset() is None:
        raise ValueError(f"'fire_time' is {time}, which has no time zone. Add a UTC offset.")
    fields = job._schedule or {"schedule": job.type, "time_zone": "UTC"}
    zone = UTC if fields["time_zone"] == "UTC" else ZoneInfo(fields["time_zone"])
    job._schedule = fields | {"scheduled_fire_time_local": time.astimezone(zone).isoformat()}


def _has_commit_callbacks() -> bool:
    from django import conf, db

    return conf.settings.configured and any(each.run_on_commit for each in db.connections.all(initialized_only=True))


def _serve(loop: asyncio.AbstractEventLoop) -> None:
    with asyncio.Runner(loop_factory=lambda: loop):
        loop.run_forever()
