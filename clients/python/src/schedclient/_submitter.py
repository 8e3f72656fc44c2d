"""Combines concurrent submissions into shared requests."""

import asyncio
import concurrent.futures
import contextvars
import functools
import time
from collections import deque
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from ._contract import MAX_JOBS_PER_REQUEST
from ._errors import (
    DEADLINE_EXCEEDED,
    INTERNAL,
    INVALID_ARGUMENT,
    NOT_FOUND,
    PERMISSION_DENIED,
    RESOURCE_EXHAUSTED,
    UNAVAILABLE,
    UNKNOWN,
    SchedError,
    error_from_json,
)
from ._greenlets import result_of
from ._io import CallerFuture, IoThread, check_can_block
from ._models import Json
from ._splitting import body_of, count_that_fits
from ._transport import Transport, back_off, new_call_id

# A lone job is sent immediately. Jobs that arrive while this many requests are in flight share the next request.
MAX_REQUESTS = 2

# A request lasts until the deadline of its last job. A job with a deadline this much earlier gets its own timer.
DEADLINE_TOLERANCE_SECONDS = 0.1

Outcome = Json | SchedError


class Links(NamedTuple):
    """What connects a job to the other jobs of its ``submit_many`` call."""

    id: str | None
    dependencies: Sequence[str]


@dataclass(slots=True)
class _Submission:
    job: bytes
    future: CallerFuture[Outcome]
    deadline: float
    links: Links | None = None
    is_settled: bool = False

    @property
    def is_abandoned(self) -> bool:
        return self.is_settled or self.future.cancelled()


class _Call:
    """Sends consecutive requests of ``submit_many``, without the dependents of a failed job.

    A failed job that can be resubmitted stops the call. Later jobs would overtake it, and an unreachable cluster would
    cost one timeout per request. A job without links was submitted alone, and does not affect other jobs.
    """

    def __init__(self) -> None:
        self._stop_error: SchedError | None = None

        # For each job that was not created, the error that its dependents get.
        self._dependency_errors: dict[str | None, SchedError] = {}

    async def send(
        self, jobs: Sequence[_Submission], send: Callable[[Sequence[_Submission]], Awaitable[list[Outcome]]]
    ) -> list[Outcome]:
        outcomes: dict[int, Outcome] = {}
        for i, job in enumerate(jobs):
            if job.is_abandoned:
                outcomes[i] = _unconfirmed()
            elif error := self.find_dependency_error(job) or self._stop_error:
                outcomes[i] = self.record(job, error)
        if sent := [i for i in range(len(jobs)) if i not in outcomes]:
            for i, outcome in zip(sent, await send([jobs[i] for i in sent]), strict=True):
                outcomes[i] = self.record(jobs[i], outcome)
        return [outcomes[i] for i in range(len(jobs))]

    def record(self, job: _Submission, outcome: Outcome) -> Outcome:
        if job.links is None:
            return outcome
        job_id = job.links.id
        if isinstance(outcome, SchedError) and _can_resubmit(outcome):
            self._stop_error = self._stop_error or outcome
            self._dependency_errors[job_id] = outcome
        elif isinstance(outcome, SchedError) or outcome.get("superseded"):
            message = f"Cannot wait for job '{job_id}', because it was rejected earlier in this call. Fix it first."
            self._dependency_errors[job_id] = SchedError(message, "JOB_NOT_FOUND", {"id": f"{job_id}"}, NOT_FOUND)
        return outcome

    def find_dependency_error(self, job: _Submission) -> SchedError | None:
        """In a request without the failed dependency, an older job with its ID would take its place."""
        dependencies = job.links.dependencies if job.links else ()
        return next(filter(None, map(self._dependency_errors.get, dependencies)), None)


class Submitter:
    """Every job has an ID, so any request can be repeated."""

    def __init__(self, transport: Transport, io: IoThread) -> None:
        self.io = io
        self._transport = transport
        self._waiting: deque[_Submission] = deque()
        self._requests: set[asyncio.Task[None]] = set()
        self._will_dispatch = False

    def submit(self, job: bytes) -> Outcome:
        check_can_block()
        future = concurrent.futures.Future[Outcome]()
        try:
            self._enqueue(job, future)
            return result_of(future)
        except BaseException:
            future.cancel()
            raise

    def submit_async(self, job: bytes) -> asyncio.Future[Outcome]:
        future: asyncio.Future[Outcome] = asyncio.get_running_loop().create_future()
        self._enqueue(job, future)
        return future

    async def submit_many(self, jobs: Sequence[bytes], links: Sequence[Links]) -> list[Outcome]:
        """Submits jobs in order, one request at a time, so that other callers need not wait for all of them."""
        outcomes: list[Outcome] = []
        call = _Call()

        # Cancelling this coroutine ends its retries, so the jobs need no futures of their own.
        unused = concurrent.futures.Future[Outcome]()
        while (start := len(outcomes)) < len(jobs):
            end = start + count_that_fits([len(job) for job in jobs[start : start + MAX_JOBS_PER_REQUEST]])
            deadline = time.monotonic() + self._transport.timeout
            request = [_Submission(jobs[i], unused, deadline, links[i]) for i in range(start, end)]
            outcomes += await call.send(request, self._send)
        return outcomes

    def _enqueue(self, job: bytes, future: CallerFuture[Outcome]) -> None:
        self._waiting.append(_Submission(job, future, time.monotonic() + self._transport.timeout))
        if not self._will_dispatch:
            try:
                self._will_dispatch = True
                self.io.loop.call_soon_threadsafe(self._dispatch, context=contextvars.Context())
            except BaseException:  # A signal handler can raise anywhere, and no later job would be sent.
                self._will_dispatch = False
                raise

    def _dispatch(self, finished: asyncio.Task[None] | None = None) -> None:
        if finished is not None:
            self._requests.discard(finished)

        # The flag is cleared before the queue is read, so that no lock is needed to avoid a lost wakeup.
        self._will_dispatch = False
        while self._waiting and len(self._requests) < MAX_REQUESTS:
            if chunk := self._take():
                request = asyncio.create_task(self._complete(chunk))
                self._requests.add(request)
                request.add_done_callback(self._dispatch)
        if len(self._requests) == MAX_REQUESTS:
            self._will_dispatch = True

    def _take(self) -> list[_Submission]:
        sizes = [len(self._waiting[i].job) for i in range(min(len(self._waiting), MAX_JOBS_PER_REQUEST))]
        taken = [self._waiting.popleft() for _ in range(count_that_fits(sizes))]
        return [each for each in taken if not each.future.cancelled()]

    async def _complete(self, chunk: list[_Submission]) -> None:
        timers = [
            self.io.loop.call_later(each.deadline - time.monotonic(), self._deliver, each, _unconfirmed())
            for each in chunk
            if each.deadline < chunk[-1].deadline - DEADLINE_TOLERANCE_SECONDS
        ]
        try:
            outcomes = await self._send(chunk)
        except Exception as error:  # No caller may be left waiting.
            outcomes = [SchedError(f"The submission failed unexpectedly: {error!r}")] * len(chunk)
        for timer in timers:
            timer.cancel()
        for job, outcome in zip(chunk, outcomes, strict=True):
            self._deliver(job, outcome)

    def _deliver(self, job: _Submission, outcome: Outcome) -> None:
        if not job.is_settled:
            job.is_settled = True
            self.io.settle(job.future, outcome)

    async def _send(self, jobs: Sequence[_Submission]) -> list[Outcome]:
        """Returns each job's outcome. Jobs with transient errors are resent until the deadline.

        A job whose caller no longer waits is not resent, because it could replace a newer job of the same key.
        """
        deadline = jobs[-1].deadline

        # All requests have one call ID, so that a job that is sent again gets its first answer.
        send = functools.partial(self._send_once, deadline=deadline, call_id=new_call_id())
        outcomes = await send(jobs)
        failures = 0
        while time.monotonic() < deadline:
            _fail_dependents(jobs, outcomes)
            failed = [i for i, outcome in enumerate(outcomes) if isinstance(outcome, SchedError) and outcome.transient]
            if failed and not await back_off(failures, deadline):
                break
            if not (again := [i for i in failed if not jobs[i].is_abandoned]):
                break
            failures += 1
            for i, outcome in zip(again, await send([jobs[i] for i in again]), strict=True):
                outcomes[i] = outcome
        return outcomes

    async def _send_once(self, jobs: Sequence[_Submission], deadline: float, call_id: str) -> list[Outcome]:
        body = body_of(b'{"jobs":[%b]}' % b",".join(each.job for each in jobs), len(jobs))
        try:
            response = await self._transport.call(
                "POST",
                "/v1/jobs:submit",
                body,
                timeout=deadline - time.monotonic(),
                call_id=call_id,
                is_alone=True,
                may_retry=lambda: not any(each.is_abandoned for each in jobs),
            )
        except SchedError as error:
            if len(jobs) == 1 or not _may_be_caused_by_sharing(error):
                return [error] * len(jobs)

            # One job can fail the whole request. Bisect, so that it does not fail the jobs of other callers.
            half, call = len(jobs) // 2, _Call()
            send = functools.partial(self._send_once, deadline=deadline, call_id=call_id)
            return await call.send(jobs[:half], send) + await call.send(jobs[half:], send)
        outcomes: list[Outcome] = [
            error_from_json(result["error"]) if "error" in result else result["submitted"]
            for result in response["results"]
        ]

        # A caller must not wait, and perhaps time out, while other jobs of its request are retried.
        for job, outcome in zip(jobs, outcomes, strict=True):
            if job.links is None and not (isinstance(outcome, SchedError) and outcome.transient):
                self._deliver(job, outcome)
        return outcomes


def links_of(options: Json) -> Links:
    prefix = f"{batch}/" if (batch := options.get("batch")) else ""
    job_id = f"{prefix}{options['id']}" if "id" in options else None
    return Links(job_id, options["after"]["jobs"] if "after" in options else ())


def _may_be_caused_by_sharing(error: SchedError) -> bool:
    """An error without a reason is a proxy's, which may reject a request's size or content with any status."""
    if not error.reason:
        return not error.transient
    return error.code in (INVALID_ARGUMENT, PERMISSION_DENIED) or error.reason == "MESSAGE_TOO_LARGE"


def _can_resubmit(error: SchedError) -> bool:
    is_limit = error.code == RESOURCE_EXHAUSTED and error.reason != "MESSAGE_TOO_LARGE"
    return error.transient or is_limit or error.code in (DEADLINE_EXCEEDED, INTERNAL, UNKNOWN)


def _fail_dependents(jobs: Sequence[_Submission], outcomes: list[Outcome]) -> None:
    """Replaces the transient errors of the jobs whose dependencies will not be sent again."""
    call = _Call()
    for i, job in enumerate(jobs):
        if isinstance(outcome := outcomes[i], SchedError):
            error = call.find_dependency_error(job) if outcome.transient else outcome
            outcomes[i] = call.record(job, error) if error else outcome
        else:
            call.record(job, outcome)


def _unconfirmed() -> SchedError:
    return SchedError("No node has confirmed the submission within the timeout.", code=UNAVAILABLE)
