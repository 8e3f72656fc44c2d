"""Answers the clients' requests in place of a cluster."""

import base64
import json
import re
from collections import defaultdict
from collections.abc import Callable
from urllib.parse import parse_qsl, unquote

from .._codec import encode_request
from .._core import Core, core_of
from .._errors import FAILED_PRECONDITION, SchedError
from .._models import Json
from .._transport import Transport
from .._worker.saved_steps import FINISHED
from ._jobs import Group, SchedTestError, SubmittedBatch, SubmittedJob, inherit
from ._matching import is_similar
from ._rules import check_child, check_duplicate, check_limits
from ._schedules import ScheduleRecorder
from ._steps import Journal

SUCCEEDED = "TARGET_SUCCEEDED"


class Recorder:
    """Stores what is submitted and saved. It never decides which job runs, or when."""

    def __init__(self) -> None:
        self.jobs: dict[str, SubmittedJob] = {}
        self.batches: dict[str, SubmittedBatch] = {}
        self.schedules = ScheduleRecorder(self._trigger)
        self.leases: dict[str, LeaseRecorder] = {}
        self.journals = defaultdict[str, Journal](Journal)
        """By job ID. A signal is also recorded for a job that the test has not submitted."""
        self.unanswered: list[SchedTestError] = []
        self.known_types: set[str] = set()
        """The job types that were submitted, or that the test has named by their definition."""

    def answer(self, transport: Transport, method: str, path: str, body: object) -> Json:
        """Runs on the I/O thread."""
        request = json.loads(body if isinstance(body, bytes) else encode_request(body))
        route, _, query = path.partition("?")
        try:
            return self._route(
                core_of(transport), method, route, dict(parse_qsl(query)) if method == "GET" else request
            )
        except SchedTestError as error:
            self.unanswered.append(error)
            raise

    def add(self, job: SubmittedJob) -> None:
        self.jobs[job.id] = job
        self.known_types.add(job.type)
        if job.batch:
            batch = self.batches.setdefault(job.batch, SubmittedBatch(job.batch))
            for follow_up in () if batch.jobs else filter(None, (batch.on_success, batch.on_finish)):
                follow_up.raw = inherit(follow_up.raw, job.raw, "queue", "key")
            batch.jobs.append(job)

    def finish(self, job: SubmittedJob, outcome: Json) -> None:
        job._outcome = outcome
        follow_up = job.on_success if outcome["status"] == SUCCEEDED else job.on_dead
        if follow_up and follow_up.id not in self.jobs:
            self.add(follow_up)

    def check_spelling(self, type: str, job: SubmittedJob) -> None:
        """Raises if an assertion or a stub names an unknown job type that resembles this job's."""
        if type not in self.known_types and type not in job._core.definitions and is_similar(type, job.type):
            raise SchedTestError(
                f"No job has the type '{type}'. Did you mean '{job.type}'? If it is another type, pass its definition."
            )

    def _route(self, core: Core, method: str, route: str, request: Json) -> Json:
        match method, *map(unquote, re.split("[/:]", route.removeprefix("/v1/"))):
            case "POST", "jobs", "submit":
                return {"results": [self._submit(core, spec) for spec in request["jobs"]]}
            case "GET", "jobs", id, *verb if verb in ([], ["watch"]):
                return self._describe_finished(id)
            case "POST", "jobs", id, "signal":
                outcome = self.jobs[id]._outcome if id in self.jobs else None
                has_finished = outcome is not None and outcome["status"] == SUCCEEDED
                value = base64.b64decode(request["value_base64"]).decode()
                self.journals[id].receive(request["name"], value, has_finished=has_finished)
                return {}
            case "POST", "batches":
                return _describe(self._open_batch(core, request))
            case "POST", "batches", name, "close":
                batch = self.batches.setdefault(name, SubmittedBatch(name))
                batch.closed = True
                return _describe(batch)
            case "GET", "batches", name if name in self.batches and "wait" not in request:
                return _describe(self.batches[name])
            case "GET", "schedules", _ if ":" in route:
                pass  # A method such as ':preview', and not a schedule's name.
            case _, "schedules", *path if answer := self.schedules.answer(core, method, path, request):
                return answer
            case _, "leases", lease, *resource if lease in self.leases:
                return self.leases[lease].answer(method, resource, request)
            case "POST", "sessions", _, "output":
                [piece] = request["pieces"]
                return {"lengths": [int(piece["offset"]) + len(base64.b64decode(piece["data_base64"]))]}
        raise SchedTestError(
            f"The test mode cannot answer {method} {route}: it records submissions and runs handlers, but does not "
            "imitate the scheduler. Mock this call, or test it against 'schedd --dev'."
        )

    def _submit(self, core: Core, spec: Json) -> Json:
        job = SubmittedJob(core, spec)
        try:
            check_limits(spec)
            if (existing := self.jobs.get(job.id)) is None:
                self.add(job)
            else:
                check_duplicate(existing, job)
        except SchedError as error:
            return {"error": {"code": error.code, "reason": error.reason, "message": str(error)}}
        state = "SCHEDULED" if spec.keys() & {"delay", "due", "after"} else "READY"
        return {"submitted": {"id": job.id, "state": state, "duplicate": existing is not None}}

    def _trigger(self, run: SubmittedJob) -> Json:
        if not (is_duplicate := run.id in self.jobs):
            self.add(run)
        return {"id": run.id, "state": "READY", "duplicate": is_duplicate}

    def _describe_finished(self, id: str) -> Json:
        if (job := self.jobs.get(id)) is None or job._outcome is None:
            raise SchedTestError(
                f"The test mode cannot read or wait for job '{id}', because it has not finished, and no job runs by "
                "itself. Pass the job or its handle to run() first."
            )
        state = "SUCCEEDED" if job._outcome["status"] == SUCCEEDED else "DEAD"
        return {**job._outcome, "id": id, "type": job.type, "queue": job.queue, "state": state}

    def _open_batch(self, core: Core, request: Json) -> SubmittedBatch:
        name, follow_ups = request["name"], {}
        for field in request.keys() & {"on_success", "on_finish"}:
            check_limits(spec := request[field])
            follow_ups[field] = SubmittedJob(core, inherit(spec, {"headers": {"sched-batch": name}}))
        batch = SubmittedBatch(name, on_success=follow_ups.get("on_success"), on_finish=follow_ups.get("on_finish"))
        return self.batches.setdefault(name, batch)


class LeaseRecorder:
    """Answers the requests of one start of a handler."""

    def __init__(self, recorder: Recorder, job: SubmittedJob, on_progress: Callable[[], None]) -> None:
        self.wait: Json | None = None
        """The jobs and batches that have suspended the job."""
        self.signal: Json | None = None
        """The name and timeout of the wait for a signal that has suspended the job."""
        self.children: list[SubmittedJob] = []
        """The children that have suspended the job."""
        self._recorder = recorder
        self._job = job
        self._journal = recorder.journals[job.id]
        self._on_progress = on_progress

    def answer(self, method: str, resource: list[str], request: Json) -> Json:
        match method, *resource:
            case "POST", "steps":
                self._check_repeatable()
                return self._save(request) if "step" in request else {}
            case "GET", "steps":
                return {"steps": list(self._journal.steps.values())}
            case "GET", "awaited":
                return self._job._awaited
            case "POST", "children":
                return self._run_children(request)
            case "GET", "children":
                children = self._job._groups[request["name"]].children[int(request["first_index"]) :]
                return {"outcomes": [{"job": child.id, **(child._outcome or {})} for child in children]}
        return {}

    def _save(self, request: Json) -> Json:
        step, name = request["step"], request["step"]["name"]
        if "signal" in request and name in self._journal.signals:
            self._journal.save(step := step | {"state": FINISHED, "value": self._journal.signals[name] or ""})
            return {"step": step}
        has_progressed = self._journal.save(step)
        if request.keys() & {"wait", "sleep", "signal"}:
            self._journal.suspend(name)
            self.wait = request.get("wait")
            self.signal = request["signal"] | {"name": name} if "signal" in request else None
            return {"suspended": True}
        if has_progressed:
            self._on_progress()
        return {}

    def _run_children(self, request: Json) -> Json:
        self._check_repeatable()
        job, name, specs = self._job, request["name"], request["jobs"]
        group = job._groups.get(name, Group(request["hash_base64"], request["count"]))
        if group.hash != request["hash_base64"]:
            message = "It has other children than before the resume. Compute their payloads in a step."
            raise SchedError(message, "CHILDREN_CHANGED", code=FAILED_PRECONDITION)
        children = [SubmittedJob(job._core, inherit(spec, job.raw, "queue", "key", "priority")) for spec in specs]
        for child in children:
            child.parent = job
            check_child(child)
        for child in () if request.get("validate_only") else children:
            job._groups[name] = group
            group.children.append(child)
            self._recorder.add(child)
        if len(group.children) < group.count:
            state = "CHILDREN_INCOMPLETE" if group.children else "CHILDREN_NEW"
            return {"state": state, "next_index": len(group.children)}
        self.children = [child for child in group.children if child._outcome is None]
        return {"state": "CHILDREN_SUSPENDED" if self.children else "CHILDREN_FINISHED"}

    def _check_repeatable(self) -> None:
        if self._job.max_attempts == 1 or self._job.raw.get("delivery") == "AT_MOST_ONCE":
            message = "A job with a single attempt cannot be resumed. Allow more attempts."
            raise SchedError(message, "INVALID_STATE", code=FAILED_PRECONDITION)


def _describe(batch: SubmittedBatch) -> Json:
    counts = {"jobs": len(batch.jobs), "unfinished": sum(job._outcome is None for job in batch.jobs)}
    return {"name": batch.name, "state": "CLOSED" if batch.closed else "OPEN", **counts}
