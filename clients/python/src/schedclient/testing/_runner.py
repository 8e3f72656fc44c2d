"""Runs a job to its outcome, together with the jobs whose outcomes it needs."""

from collections import Counter
from collections.abc import Generator, Mapping
from typing import Any, Final, TypeVar

from .._codec import encode_signal, to_json
from .._contract import MAX_RESULT_BYTES
from .._models import Json
from ._attempt import Attempt
from ._jobs import SchedTestError, SubmittedJob
from ._matching import to_stored
from ._recorder import SUCCEEDED, Recorder
from ._steps import Journal

T = TypeVar("T")

# The caller runs each attempt, blocking or not, and sends back its ack.
Attempts = Generator[Attempt, Json | None, T]

PENDING: Final = object()
"""A job or batch that does not finish, or a signal that is never sent, so that a wait for it times out."""

# A handler that does not get beyond these limits would never finish in a test.
MAX_STARTS = 10_000
MAX_STARTS_FROM_ONE_STATE = 100

_FAILED = "TARGET_FAILED"
_PENDING = "TARGET_PENDING"


class Runner:
    """One call of ``SchedTest.run``."""

    def __init__(
        self,
        recorder: Recorder,
        stubs: Mapping[str, object],
        outcomes: Mapping[str, object],
        signals: Mapping[str, object],
        resumes: bool,
    ) -> None:
        self._recorder = recorder
        self._stubs = stubs
        self._outcomes = {name: outcome_of(each) for name, each in outcomes.items()}
        self._signals = {name: None if each is PENDING else encode_signal(each) for name, each in signals.items()}
        self._resumes = resumes
        self._running: set[SubmittedJob] = set()

    def run(self, job: SubmittedJob, attempt: int, predecessor: Json | None) -> Attempts[Json]:
        """Returns the outcome of a job that succeeds, and otherwise raises the handler's exception."""
        ack, error = yield from self._run(job, attempt, predecessor)
        if error is not None:
            if "fail" in ack:
                self._recorder.finish(job, {"status": _FAILED, "error": ack["fail"]})
            raise error
        self._recorder.finish(job, outcome := _success(ack["success"]))
        return outcome

    def _run(
        self, job: SubmittedJob, number: int = 1, predecessor: Json | None = None
    ) -> Attempts[tuple[Json, BaseException | None]]:
        if (handler := job._core.handlers.get(job.type)) is None:
            raise SchedTestError(f"{job!r} has no handler in its client. Import the handler, or stub() the type.")
        self._running.add(job)
        fields = {"attempt": number} | (yield from self._prepare(job, predecessor))
        starts = Counter[object]()
        while True:
            _count_start(job, self._recorder.journals[job.id], starts)
            attempt, unanswered = (
                Attempt(self._recorder, job, handler, fields, self._resumes),
                self._recorder.unanswered,
            )
            count = len(unanswered)
            ack = (yield attempt) or {"release": True}
            if len(unanswered) > count:  # The handler may have caught it.
                raise unanswered[count]
            if not ack.keys() & {"release", "suspended"}:
                self._running.discard(job)
                return ack, None if "success" in ack else attempt.error_of(ack)
            for child in attempt.requests.children:
                yield from self._finish(child)
            if attempt.requests.signal is not None:
                self._end_wait(job, attempt.requests.signal)
            if attempt.requests.wait is not None:
                targets = yield from self._targets(attempt.requests.wait)
                job._awaited |= {"targets": targets, "timed_out": any(each["status"] == _PENDING for each in targets)}

    def _end_wait(self, job: SubmittedJob, wait: Json) -> None:
        journal, name = self._recorder.journals[job.id], wait["name"]
        if name not in self._signals:
            raise SchedTestError(
                f"{job!r} waits for the signal '{name}'. Send it before run(), or pass run() its value in 'signals', "
                f"or PENDING for its timeout. The job has received {list(journal.signals)}."
            )
        if (value := self._signals[name]) is not None:
            journal.receive(name, value)
        elif "timeout" in wait:
            journal.signals[name] = None
        else:
            raise SchedTestError(f"The signal '{name}' cannot stay PENDING, because {job!r} waits without a timeout.")

    def _prepare(self, job: SubmittedJob, predecessor: Json | None) -> Attempts[Json]:
        """Finishes the job's dependencies and predecessor, and returns the lease's fields for the predecessor."""
        job._awaited["dependencies"] = yield from self._targets(job.raw.get("after", {}))
        origin = job._predecessor
        if predecessor is None:
            if origin is None:
                return {}
            predecessor = self._outcomes.get(origin.id) or (yield from self._finish(origin))
        has_succeeded = predecessor["status"] == SUCCEEDED
        if origin is not None and has_succeeded != (job is origin.on_success):
            how = "has succeeded" if has_succeeded else f"has failed: {predecessor.get('error')}"
            raise SchedTestError(f"{job!r} would never run, because its predecessor {how}")
        headers = {"sched-parent": "predecessor", "sched-parent-state": "SUCCEEDED" if has_succeeded else "DEAD"}
        if origin is not None:
            headers |= {"sched-parent": origin.id, "sched-parent-type": origin.type, "sched-parent-queue": origin.queue}
        headers |= {f"sched-parent-{name}": predecessor[name] for name in ("result", "error") if predecessor.get(name)}
        result = {f"parent_{name}": value for name, value in predecessor.items() if name.startswith("result")}
        return {"headers": {**job.headers, **headers}, **result}

    def _targets(self, names: Json) -> Attempts[list[Json]]:
        targets = []
        for id in names.get("jobs", ()):
            if id not in self._outcomes and id not in self._recorder.jobs:
                raise SchedTestError(f"This test has not submitted job '{id}'. Pass run() its outcome in 'outcomes'.")
            targets.append({"job": id} | (self._outcomes.get(id) or (yield from self._finish(self._recorder.jobs[id]))))
        for name in names.get("batches", ()):
            targets.append({"batch": name} | (self._outcomes.get(name) or (yield from self._finish_batch(name))))
        return targets

    def _finish_batch(self, name: str) -> Attempts[Json]:
        if (batch := self._recorder.batches.get(name)) is None or not batch.closed:
            raise SchedTestError(f"This test has not closed batch '{name}'. Close it, or pass its outcome to run().")
        statuses = set()
        for job in batch.jobs:  # It grows while its jobs add more.
            statuses.add((self._outcomes.get(job.id) or (yield from self._finish(job)))["status"])
        return {"status": next((each for each in (_PENDING, _FAILED) if each in statuses), SUCCEEDED)}

    def _finish(self, job: SubmittedJob) -> Attempts[Json]:
        """Returns a job's outcome. The job gets one attempt if it has none yet."""
        if job._outcome is not None:
            return job._outcome
        if job in self._running:
            raise SchedTestError(f"{job!r} waits for itself, directly or through other jobs. Remove that wait.")
        if job.type in self._stubs:
            stub = self._stubs[job.type]
            outcome = outcome_of(stub(job) if callable(stub) else stub)
        else:
            for type in self._stubs:
                self._recorder.check_spelling(type, job)
            ack, error = yield from self._run(job)
            if not ack.keys() & {"success", "fail", "retry"}:
                message = f"The outcome of {job!r} is needed, but it would run again later. Fix it, or stub() its type."
                raise SchedTestError(message) from error
            outcome = _success(ack["success"]) if error is None else outcome_of(error)
        if outcome["status"] != _PENDING:
            self._recorder.finish(job, outcome)
        elif job.parent is not None:
            raise SchedTestError(f"The child {job!r} cannot stay PENDING, because its parent waits without a timeout.")
        return outcome


def outcome_of(value: Any) -> Json:
    """Converts a result, an exception or ``PENDING`` to what the cluster reports about an awaited job."""
    if value is PENDING:
        return {"status": _PENDING}
    if isinstance(value, BaseException):
        return {"status": _FAILED, "error": str(value) or repr(value)}
    return _success(None if value is None else to_json(to_stored(value)))


def _success(result: str | None) -> Json:
    return {"status": SUCCEEDED, "result": result, "result_truncated": len((result or "").encode()) > MAX_RESULT_BYTES}


def _count_start(job: SubmittedJob, journal: Journal, starts: Counter[object]) -> None:
    steps = [tuple(each.values()) for each in journal.steps.values()]
    starts[state := (hash(tuple(steps)), len(job._groups))] += 1
    if starts[state] > MAX_STARTS_FROM_ONE_STATE or len(starts) > MAX_STARTS:
        raise SchedTestError(
            f"{job!r} has not finished after {starts.total() - 1:,} starts. Its last step is {steps[-1:]!s:.200}. A "
            "step must continue from its cursor. If the job just has this many saves, pass resume=False."
        )
