"""The state and operations that the synchronous and asynchronous APIs share."""

import asyncio
import contextlib
import json
import os
import secrets
import time
from collections.abc import AsyncGenerator, Callable, Coroutine, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, TypeVar, cast

from . import _io, _tracing
from ._codec import (
    JSON_TYPE,
    UNTYPED,
    FunctionCodec,
    ValueCodec,
    check_readable_as_json,
    encode_request,
    payload_fields,
)
from ._contract import MAX_CONTINUATIONS
from ._durations import Duration, to_seconds
from ._encoder import Encoder
from ._errors import SchedError, SubmitManyError, copy_of
from ._models import BatchInfo, JobInfo, Json
from ._names import job_type_of
from ._options import CONTINUATIONS, IMPLICIT_QUEUE, JobOptions, PreparedJob, check_options, fields_of, merge_options
from ._scalars import check_text, show
from ._submitter import Links, Outcome, Submitter, links_of
from ._transport import Transport, back_off, segment
from ._unapplied import UnappliedDeclarations

H = TypeVar("H")
Info = TypeVar("Info", JobInfo, BatchInfo)

# Creates a handle from the cluster's response to a submission.
HandleFactory = Callable[["Core", Json, ValueCodec], H]

SubmitMiddleware = Callable[[PreparedJob[Any]], PreparedJob[Any]]

LONG_POLL_SECONDS = 30

_NO_CODEC = Encoder()


@dataclass(frozen=True)
class Handler:
    type: str
    codec: FunctionCodec
    is_coroutine: bool
    options: Json


class Core:
    def __init__(self, transport: Transport, name: str | None, encoder: Encoder = _NO_CODEC) -> None:
        self.transport = transport
        transport._core = self
        self.name = name
        self.definitions: dict[str, Handler] = {}
        self.handlers: dict[str, Handler] = {}  # The definitions that are not external.
        self.queues: dict[str, Json] = {}
        self.schedules: dict[str, tuple[PreparedJob[Any] | str, Json]] = {}
        self.submit_middleware: list[SubmitMiddleware] = []
        self.run_middleware: list[Callable[[Any], Any]] = []
        self.has_started_worker = False
        self.unapplied = UnappliedDeclarations()
        self._submitter: Submitter | None = None
        self._encoder = encoder

    @property
    def encoder(self) -> Encoder:
        """The test mode records jobs as they are."""
        return _NO_CODEC if Transport.stand_in else self._encoder

    @property
    def submitter(self) -> Submitter:
        # A forked process has a new I/O thread, and must not send the jobs that its parent had queued.
        io = _io.io_thread()
        if (submitter := self._submitter) is None or submitter.io is not io:
            submitter = self._submitter = Submitter(self.transport, io)
        return submitter

    def to_prepared(self, job: PreparedJob[Any] | str, payload: object, options: Mapping[str, Any]) -> PreparedJob[Any]:
        """Takes the arguments of ``submit``: a prepared job, or a job type and a payload."""
        checked = check_options(options, JobOptions)
        if not isinstance(job, PreparedJob):
            return self.prepare(job, payload, checked)
        if payload is not None:
            raise TypeError(f"The prepared job '{job.type}' already has its arguments. Pass them to prepare().")
        return job._using(checked)

    def prepare(self, job_type: str, payload: object, options: Json) -> PreparedJob[Any]:
        """Prepares a job by its type. If this client defines the type, the definition's options apply."""
        if not isinstance(job_type, str):
            raise TypeError(f"The job type must be a string, not {job_type!r}. A definition has its own submit().")
        handler = self.definitions.get(job_type)
        if handler is None and "_" in job_type and (defined := job_type_of(job_type)) in self.definitions:
            raise ValueError(f"This client defines the job type '{defined}', not '{job_type}'. Use '{defined}'.")
        options = merge_options(handler.options, options) if handler else options
        fields = payload_fields(payload, options.get("content_type"))
        return PreparedJob(job_type, fields, options, handler.codec.result if handler else UNTYPED, self)

    def spec_of(self, job: PreparedJob[Any] | str, depth: int = 0) -> Json:
        """Returns a job as the HTTP API takes it."""
        if isinstance(job, str):
            job = self.prepare(job, None, {})
        if depth > MAX_CONTINUATIONS:
            raise ValueError(f"The chain with '{job.type}' has over {MAX_CONTINUATIONS} continuations, or a cycle.")
        if "content_type" in job._options:
            _check_content_type(job, job._options["content_type"])
        spec = {"type": job.type, **job._payload, **fields_of(job._options)}
        for name in CONTINUATIONS:
            if name in spec:
                spec[name] = self.spec_of(spec[name], depth + 1)
        return spec

    def spec_of_child(self, job: PreparedJob[Any]) -> Json:
        spec = self.spec_of(check_prepared(job))
        if spec.get("queue") is IMPLICIT_QUEUE:
            del spec["queue"]
        return spec

    def submit(self, job: PreparedJob[Any], new_handle: HandleFactory[H]) -> H:
        job = self._apply_middleware(job)
        with _tracing.submit_span(job.type, job._options.get("queue", "default")):
            return new_handle(self, self._send(self._encode(job)), job._result)

    async def submit_async(self, job: PreparedJob[Any], new_handle: HandleFactory[H]) -> H:
        job = self._apply_middleware(job)
        with _tracing.submit_span(job.type, job._options.get("queue", "default")):
            data = self._encode(job)
            data = await _io.run(self.apply_codec(data)) if self.encoder.has_codec else data
            return new_handle(self, _accepted(await self.submitter.submit_async(data)), job._result)

    def defer_submission(self, job: PreparedJob[Any]) -> Callable[[], object]:
        """Applies the middleware and encodes the job now. The returned function submits it."""
        encoded = self.serialize(job)
        return lambda: self._send(encoded)

    async def apply_codec(self, job: bytes) -> bytes:
        """Encodes the payloads in the JSON of a submission."""
        spec = json.loads(job)
        return encode_request(await self.encoder.encode_job(spec, spec["id"]))

    def serialize(self, job: PreparedJob[Any]) -> bytes:
        """Applies the middleware, and returns the JSON that a submission would send. The outbox stores it."""
        return self._encode(self._apply_middleware(job))

    def submit_many(self, jobs: Iterable[PreparedJob[Any]], new_handle: HandleFactory[H]) -> list[H]:
        jobs = [self._apply_middleware(job) for job in jobs]
        outcomes = _io.block_on(self._submit_all(jobs))
        return self._handles(jobs, outcomes, new_handle)

    async def submit_many_async(self, jobs: Iterable[PreparedJob[Any]], new_handle: HandleFactory[H]) -> list[H]:
        jobs = [self._apply_middleware(job) for job in jobs]
        outcomes = await _io.run(self._submit_all(jobs))
        return self._handles(jobs, outcomes, new_handle)

    async def trigger(self, name: str, payload: object, operation_id: str | None, new_handle: HandleFactory[H]) -> H:
        if operation_id is not None:
            check_text("operation_id", operation_id)
        path = f"/v1/schedules/{segment(name)}"
        deadline = time.monotonic() + self.transport.timeout

        # The run keeps the schedule's content type, which determines how its payload is encoded.
        job = (await self.transport.call("GET", path))["job"]
        if not isinstance(payload, PreparedJob):
            fields = payload_fields(payload, job.get("content_type", ""))
        elif payload.type == job["type"]:
            _check_content_type(payload, job.get("content_type") or JSON_TYPE)
            fields = payload._payload
        else:
            raise ValueError(f"The schedule '{name}' runs jobs of type '{job['type']}', not '{payload.type}'.")
        body = {key: value for key, value in fields.items() if key != "content_type"}
        body["operation_id"] = secrets.token_hex(8) if operation_id is None else operation_id
        body = await self.encoder.encode_job(body, body["operation_id"], job.get("key", ""))
        run = await self.transport.call("POST", f"{path}:trigger", body, timeout=deadline - time.monotonic())
        if operation_id is None:
            # Only this call's own retry can have used the ID.
            run["duplicate"] = False
        handler = self.definitions.get(job["type"])
        return new_handle(self, run, handler.codec.result if handler else UNTYPED)

    async def read(self, path: str, *fields: str, wait: float = 0) -> Json:
        """Gets a resource, and decodes its errors and these bytes fields as far as possible."""
        return await self.encoder.decode(await self.transport.call("GET", path, wait=wait), *fields, must_decode=False)

    async def find_by_unique_key(self, unique_key: str) -> JobInfo | None:
        try:
            return JobInfo.from_json(await self.read(f"/v1/unique-keys/{segment(unique_key)}"))
        except SchedError as error:
            if error.reason == "JOB_NOT_FOUND":
                return None
            raise

    async def cancel_by_unique_key(self, unique_key: str) -> list[str]:
        # aiohttp and proxies repeat a DELETE after a lost response, but not a POST.
        body = {"cancellations": [{"unique_key": check_text("unique_key", unique_key)}]}
        response = await self.transport.call("POST", "/v1/unique-keys:cancel", body)
        return [job["id"] for job in response["results"][0]["cancelled"].get("jobs", ())]

    async def wait(self, subject: str, path: str, parse: Callable[[Json], Info], timeout: Duration | None) -> Info:
        """Long-polls the job or batch that ``subject`` names until it has finished. Only the timeout limits retries."""
        poll = f"{path}?wait={LONG_POLL_SECONDS}s"
        seconds = None if timeout is None else to_seconds("timeout", timeout)
        failure: SchedError | None = None
        try:
            async with asyncio.timeout(seconds):
                while True:
                    try:
                        info = parse(await self.read(poll, "result", wait=LONG_POLL_SECONDS))
                        if info.finished:
                            return info
                        failure = None
                    except SchedError as error:
                        if not error.transient:
                            raise
                        failure = error
                    await back_off(0)
        except TimeoutError:
            message = f"{subject} has not finished within {seconds} s. The timeout does not cancel it."
            raise TimeoutError(message) from failure

    async def watch(self, path: str, parse: Callable[[Json], Info]) -> AsyncGenerator[Info, None]:
        """Streams a job or batch until it has finished, and reconnects after transient errors."""
        failures = 0
        while True:
            failure = None
            try:
                async with contextlib.aclosing(self.transport.events(f"{path}:watch")) as events:
                    async for event in events:
                        failures = 0
                        yield (info := parse(await self.encoder.decode(event)))
                        if info.finished:
                            return
            except SchedError as error:
                if not error.transient:
                    raise
                failure = error
            await self.transport.back_off_after(failure, failures)
            failures += 1

    def _apply_middleware(self, job: PreparedJob[Any]) -> PreparedJob[Any]:
        check_prepared(job)
        for middleware in self.submit_middleware:
            if not isinstance(job := middleware(job), PreparedJob):
                raise TypeError(f"The on_submit function {middleware!r} must return the job, not {show(job)}.")
        return job

    def _submit_all(self, jobs: Sequence[PreparedJob[Any]]) -> Coroutine[Any, Any, list[Outcome]]:
        """Encodes the jobs on the caller's thread, which has the trace context."""
        encoded = [self._encode(job) for job in jobs]
        return self._send_all(encoded, [links_of(job._options) for job in jobs])

    async def _send_all(self, jobs: Sequence[bytes], links: Sequence[Links]) -> list[Outcome]:
        if self.encoder.has_codec:
            jobs = [await self.apply_codec(job) for job in jobs]
        return await self.submitter.submit_many(jobs, links)

    def _send(self, job: bytes) -> Json:
        return _accepted(self.submitter.submit(_io.block_on(self.apply_codec(job)) if self.encoder.has_codec else job))

    def _encode(self, job: PreparedJob[Any]) -> bytes:
        spec = self.spec_of(job)
        if "id" not in spec:
            if spec.get("batch"):
                raise ValueError("A job in a batch needs an ID that is the same in every run. Set it with using(id=).")
            spec["id"] = _new_id()
        if headers := _tracing.with_trace_headers(spec.get("headers", {})):
            spec["headers"] = headers
        return encode_request(spec)

    def _handles(
        self, jobs: Sequence[PreparedJob[Any]], outcomes: Sequence[Outcome], new_handle: HandleFactory[H]
    ) -> list[H]:
        results = [
            outcome if isinstance(outcome, SchedError) else new_handle(self, outcome, job._result)
            for job, outcome in zip(jobs, outcomes, strict=True)
        ]
        handles = [result for result in results if not isinstance(result, SchedError)]
        if len(handles) < len(results):
            raise SubmitManyError(results)
        return handles


def check_prepared(job: PreparedJob[Any]) -> PreparedJob[Any]:
    if not isinstance(job, PreparedJob):
        raise TypeError(f"Expected the result of prepare(), not {show(job)}.")
    return job


def with_unique_key(job: PreparedJob[Any], unique_key: str) -> PreparedJob[Any]:
    """Makes a job the only waiting job of a unique key. Unlike a PUT of the unique key, it can share a request."""
    for name in ("unique_key", "on_conflict", "unique_scope"):
        if name in job._options:
            raise ValueError(f"Cannot set '{job.type}' by the unique key '{unique_key}': it has the option '{name}'.")
    return job._using({"unique_key": check_text("unique_key", unique_key), "on_conflict": "LATEST"})


def core_of(part: PreparedJob[Any] | Transport) -> Core:
    """Returns the client that a job or a transport belongs to. Their modules are below this one."""
    return cast(Core, part._core)


def _check_content_type(job: PreparedJob[Any], content_type: str) -> None:
    if job._payload.get("content_type") == JSON_TYPE and job.type in core_of(job).definitions:
        check_readable_as_json(job.type, content_type)


def _accepted(outcome: Outcome) -> Json:
    if isinstance(outcome, SchedError):
        raise copy_of(outcome)
    return outcome


def _new_id() -> str:
    """Returns a UUIDv7. It starts with a timestamp, so IDs sort by their creation time."""
    now, bits = f"{time.time_ns() // 1_000_000:012x}", os.urandom(10).hex()
    return f"{now[:8]}-{now[8:]}-7{bits[:3]}-{'89ab'[int(bits[3], 16) & 3]}{bits[4:7]}-{bits[7:19]}"
