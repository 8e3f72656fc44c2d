"""The conformance driver of the Python client. DESIGN.md describes the protocol."""

import asyncio
import json
import os
import random
import re
import signal
import sys
import threading
import time
import traceback
import uuid
from collections import defaultdict
from contextvars import ContextVar
from dataclasses import asdict, dataclass
from datetime import UTC, datetime, timedelta
from enum import Enum

from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider

from schedclient import (
    AesGcmCodec,
    AsyncSched,
    ChildFailed,
    Fail,
    JobFailedError,
    RateLimited,
    Sched,
    SchedError,
    Snooze,
    SubmitManyError,
    current_job,
)

CLIENT = "python"
NAMESPACE = sys.argv[2] if sys.argv[1:2] == ["--namespace"] else "conformance"
KINDS = {False: "new", True: "duplicate"}
UNPREFIXED = ("max_attempts", "on_conflict")
TUNING = {"max_attempts": 4, "retry_delays": ["5s", "1m"], "run_timeout": "2m"}

codec = AesGcmCodec({"a": secret}, "a", secret) if (secret := os.environ.get("CODEC_KEY")) else None
encode_errors = "CODEC_ERRORS" in os.environ
sched = AsyncSched(namespace=NAMESPACE, name=CLIENT, timeout=60, codec=codec, encode_errors=encode_errors)
blocking = Sched(namespace=NAMESPACE, timeout=60, codec=codec)
gates = defaultdict(asyncio.Event)
thread_gates = defaultdict(threading.Event)
handles = {}
releases = {}
ambient = ContextVar("ambient", default=0)


@dataclass
class Reply:
    value: int
    client: str
    trace: str


def write(line):
    os.write(1, f"{line}\n".encode())


def trace_id():
    return trace.format_trace_id(trace.get_current_span().get_span_context().trace_id)


def begin(value):
    write(f"run {current_job().id} {current_job().attempt}")
    return Reply(value, CLIENT, trace_id())


@sched.job(queue=CLIENT)
def add(a: int, b: int) -> Reply:
    return begin(a + b)


@sched.job(queue=CLIENT)
async def twice() -> Reply:
    return begin(2 * current_job().predecessor_result(add).value)


@sched.job(queue=CLIENT)
async def hold(gate: str) -> Reply:
    reply = begin(0)
    current_job().progress(50, "half")
    try:
        await gates[gate].wait()
    except asyncio.CancelledError:
        write(f"cancelled {current_job().id}")
        raise
    return reply


@sched.job(queue=CLIENT, max_attempts=1, run_timeout="2s")
def hang(gate: str) -> Reply:
    reply = begin(0)
    thread_gates[gate].wait()
    return reply


@sched.job(queue=CLIENT, max_attempts=3, retry_delays=["10ms"])
async def flaky(failures: int, permanent: bool) -> Reply:
    reply = begin(current_job().attempt)
    if reply.value <= failures:
        raise (Fail if permanent else RuntimeError)(f"boom-{reply.value}")
    return reply


@sched.job(queue=CLIENT)
async def remember(value: int) -> Reply:
    reply = begin(ambient.get())
    ambient.set(value)
    return reply


@sched.job(queue=CLIENT, max_attempts=1)
async def stray(awaits: bool) -> Reply:
    async def fail():
        sys.exit("stray-task")

    reply, task = begin(0), asyncio.create_task(fail())
    await (task if awaits else asyncio.wait([task]))
    return reply


def fail_unless_open(gate):
    if not thread_gates[gate].is_set():
        raise Fail(f"closed-{gate}")


@sched.job(queue=CLIENT)
def gated(gate: str, value: int) -> Reply:
    reply = begin(value)
    fail_unless_open(gate)
    return reply


@sched.job(queue=CLIENT)
def limited() -> Reply:
    raise RateLimited("30m")


@sched.job("sumDependencies", queue=CLIENT)
def sum_dependencies() -> Reply:
    return begin(1 + sum(each.result(add).value for each in current_job().dependencies()))


@sched.job(queue=CLIENT, retry_delays=["10ms"])
def stepped() -> Reply:
    job, reply = current_job(), begin(3)

    def count():
        for number in range((job.cursor or 0) + 1, 4):
            write(f"step {job.id} count {number}")
            job.save_cursor(number)
            if number == 2:
                raise RuntimeError("Not now.")

    job.step("first", lambda: write(f"step {job.id} first"))
    job.step("count", count)
    return reply


@sched.job(queue=CLIENT, retry_delays=["10ms"])
def export(gate: str) -> Reply:
    job = current_job()

    def create() -> Reply:
        number = random.randrange(1, 2**31)
        write(f"step {job.id} create {number}")
        return Reply(number, CLIENT, trace_id())

    def send_parts():
        if job.cursor is None:
            job.save_cursor(1)
            raise RuntimeError("Not now.")
        write(f"step {job.id} parts")
        while not thread_gates[gate].wait(0.05):
            job.save_cursor(job.cursor + 1)

    upload = job.step("create", create)
    job.step("parts", send_parts)
    return begin(upload.value)


@sched.job(queue=CLIENT)
async def order(unique: bool) -> Reply:
    job = current_job()

    async def pay():
        options = {"unique_key": job.id, "on_conflict": "RETURN_EXISTING"} if unique else {}
        await job.aio.wait_for(jobs=[await add.using(key=job.key, **options).submit(1, 1)])

    await job.aio.step("pay", pay)
    return begin(0)


@sched.job(queue=CLIENT, max_attempts=3, retry_delays=["10ms", "1h"])
async def backfill(pages: int, stride: int) -> Reply:
    job = current_job()

    async def copy():
        if (page := job.cursor or 0) < pages:
            await job.aio.save_cursor(page + stride)
            raise ConnectionError("Not now.")

    await job.aio.step("pages", copy)
    return begin(pages)


@sched.job(queue=CLIENT)
def versioned() -> Reply:
    job = current_job()
    names, snoozing = releases[job.id]

    def run_step(name):
        write(f"step {job.id} {name} {job.cursor or 0}")
        if name == snoozing:
            job.save_cursor((job.cursor or 0) + 1)
            raise Snooze("1h")

    for name in names:
        job.step(name, lambda name=name: run_step(name))
    return begin(0)


@dataclass
class Approval:
    approved_by: str


@sched.job(queue=CLIENT)
def review(text: str) -> Reply:
    job = current_job()
    draft = job.step("draft", lambda: f"{CLIENT} {text}")
    job.sleep("cool-off", "1s")
    approval = job.wait_for_signal("approval", type=Approval)
    veto = job.wait_for_signal("veto", timeout="1s", type=Approval)
    return Reply(0 if veto is None else 1, CLIENT, f"{draft} {approval.approved_by}")


def report(reply, values):
    write(f"results {current_job().id} {','.join(map(str, values))}")
    reply.value = sum(each for each in values if isinstance(each, int))
    return reply


@sched.job(queue=CLIENT)
async def parent(count: int, depth: int = 0) -> Reply:
    reply = begin(0)
    children = (parent.prepare(count, depth - 1) if depth else add.prepare(i, 1) for i in range(count))
    return report(reply, [each.value for each in await current_job().aio.run_children("fanOut", children)])


@sched.job(queue=CLIENT)
def group(children: list[dict], outcomes: bool) -> Reply:
    job, reply, prepared = current_job(), begin(0), [prepare(each) for each in children]
    if not outcomes:
        return report(reply, [each.value for each in job.run_children("group", prepared)])
    finished = job.run_children_with_outcomes("group", prepared)
    return report(reply, [each.result().value if each.succeeded else f"{each.id} {each.error}" for each in finished])


@sched.job(queue=CLIENT)
async def document(gate: str) -> Reply:
    job = current_job()
    await job.aio.run_children("pages", [add.prepare(page, 1) for page in range(3)])
    name = await job.aio.step("name", lambda: f"{job.id}-{uuid.uuid4()}")

    async def submit_rows():
        batch = await sched.open_batch(name)
        await batch.submit_many(add.using(id=str(row), key=job.key).prepare(row, 1) for row in range(3))
        await batch.close()

    async def wait():
        await job.aio.wait_for(batches=[name])

    await job.aio.step("submit", submit_rows)
    await job.aio.step("wait", wait)
    fail_unless_open(gate)
    return begin(0)


class Urgency(Enum):
    NORMAL = "Normal"
    VERY_HIGH = "VeryHigh"


@dataclass
class CropBox:
    top_left: int
    line_width: int


@dataclass
class OcrResult:
    worker_name: str
    last_box: CropBox
    seen_values: list[str]


@sched.job(queue=CLIENT)
def ocr_page(
    page_number: int,
    crop_boxes: list[CropBox],
    word_counts: dict[str, int],
    urgency: Urgency,
    time_limit: timedelta,
    scanned_at: datetime,
) -> OcrResult:
    hours = time_limit // timedelta(hours=1)
    seen = [page_number, word_counts["first_line"], urgency.value, hours, int(scanned_at.timestamp())]
    return OcrResult(CLIENT, crop_boxes[-1], list(map(str, seen)))


async def submit_ocr(queue):
    times = timedelta(hours=25), datetime(1970, 1, 2, tzinfo=UTC)
    handle = await ocr_page.using(queue=queue).submit(7, [CropBox(3, 2)], {"first_line": 5}, Urgency.VERY_HIGH, *times)
    result = await handle.result()
    return {"client": result.worker_name, "value": result.last_box.top_left, "results": result.seen_values}


@sched.job(queue="tuned", **TUNING)
def tuned() -> Reply:
    return begin(0)


@sched.job("python-tick", queue=CLIENT, **TUNING)
def tick() -> Reply:
    return begin(0)


def pad(number, padding):
    return f"{number}:{padding}:{chr(ord('a') + number % 26) * padding}" if padding else str(number)


def unpad(text):
    """Returns the number of a padded text, or -1 if the text is damaged."""
    number, padding, *_ = f"{text}:0".split(":")
    return number if text == pad(int(number), int(padding)) else "-1"


def run_stage(job, name, stage, catches):
    """Returns the step's value, or the children's results."""
    if "children" in stage:
        options = {"queue": "plain"} | ({"delay": stage["ms"] / 1000} if stage["ms"] else {})
        children = [blocking.prepare("scripted", each, **options) for each in stage["children"]]
        if not catches:
            return job.run_children(name, children)
        return [each.result() if each.succeeded else "0" for each in job.run_children_with_outcomes(name, children)]

    if stage.get("awaitsSignal"):
        return [unpad(job.wait_for_signal(name, timeout=stage["ms"] / 1000) or "0")]
    if stage.get("sleeps"):
        job.sleep(name, stage["ms"] / 1000)
        return ["0"]

    def step():
        write(f"ran {job.fencing_token}")
        if "targets" in stage:
            job.wait_for(stage["targets"], timeout=stage["ms"] / 1000)
        else:
            time.sleep(stage["ms"] / 1000)
        return pad(job.fencing_token, stage.get("valuePadding", 0))

    return [unpad(job.step(name, step))]


@sched.job(queue=CLIENT)
def scripted(behaviors: list[dict], stages: list[dict] | None = None) -> str:
    job = current_job()
    behavior, token, outcome = behaviors[job.fencing_token % 101 % len(behaviors)], str(job.fencing_token), "Stopped"

    def raise_unless_success():
        nonlocal outcome
        if behavior["outcome"] != "Success":
            outcome = behavior["outcome"]
            raise {
                "Fail": Fail("Never."),
                "Snooze": Snooze("1s"),
                "RateLimited": RateLimited("2s"),
                "Retry": RuntimeError("Not now."),
            }[outcome]

    def run_with_cursor():
        write(f"state {token} {job.cursor or 0}")
        time.sleep(behavior["ms"] / 1000)
        if behavior.get("saves"):
            sent = time.time() * 1000
            job.save_cursor(token)
            write(f"saved {token} {sent}")
        raise_unless_success()
        return ""

    write(f"start {token} {time.time() * 1000} {job.attempt} {job.queue} {job.id}")
    try:
        if any(each.get("saves") for each in behaviors):
            job.step("cursor", run_with_cursor)
        else:
            time.sleep(behavior["ms"] / 1000)
        for index, stage in enumerate(stages[: len(stages) - behavior.get("skips", 0)] if stages else []):
            write(f"stage {token} {time.time() * 1000}")
            values = run_stage(job, f"s{index}", stage, behavior.get("catches"))
            write(" ".join(["returned", token, str(time.time() * 1000), *values]))
        raise_unless_success()
        outcome = "Success"
        return token
    except ChildFailed:
        write(f"child-failed {token}")
        outcome = "Fail"
        raise
    except (Fail, SchedError) as error:
        reason = getattr(error, "reason", None) or next(iter(re.findall("[A-Z]+_[A-Z_]+", str(error))), "UNKNOWN")
        if outcome != "Stopped" or reason == "LEASE_LOST" or getattr(error, "transient", False):
            raise
        write(f"stage-rejected {token} {reason}")
        outcome = "Fail"
        raise Fail("Never.") from error
    finally:
        write(f"end {token} {time.time() * 1000} {outcome}")


sched.schedule("python-tick", tick.prepare(), cron="0 4 1 1 *", time_zone="Europe/Berlin")
RESUMABLE = (export, order, backfill, versioned, review, group, document)
PLAIN = (add, twice, hold, hang, flaky, remember, stray, gated, limited, tuned)
DEFINITIONS = {each.type: each for each in (*PLAIN, *RESUMABLE)}


def definition_of(job):
    options = {name: job.get(name) for name in ("id", "key", "queue", "delay")}
    on_success = prepare(job["onSuccess"]) if "onSuccess" in job else None
    return DEFINITIONS[job["type"]].using(**options, on_success=on_success)


def prepare(job):
    return definition_of(job).prepare(**job["payload"])


def describe(job):
    return {"state": job.state, "error": job.error}


async def submit(job):
    with trace.get_tracer(CLIENT).start_as_current_span("request"):
        handle = await definition_of(job).submit(**job["payload"])
        handles[handle.id] = handle
        return {"id": handle.id, "duplicate": handle.duplicate, "trace": trace_id()}


async def submit_many(jobs):
    try:
        results = await sched.submit_many(map(prepare, jobs))
    except SubmitManyError as error:
        results = error.results
    return {"results": [each.reason if isinstance(each, SchedError) else each.id for each in results]}


def prepare_spec(spec):
    """Converts a job in the JSON of the HTTP API."""
    options = {name: prepare_spec(each) if name.startswith("on_") else each for name, each in spec.items()}
    for group in ("retry", "unique"):
        for name, value in options.pop(group, {}).items():
            options[name if name in UNPREFIXED else f"{group}_{name}"] = value
    return sched.prepare(**options, on_dependency_failure=options.get("after", {}).pop("on_failure", None))


async def submit_specs(client, specs):
    try:
        results = await client.submit_many(map(prepare_spec, specs))
    except SubmitManyError as error:
        results = error.results
    return {"results": [each.reason if isinstance(each, SchedError) else KINDS[each.duplicate] for each in results]}


async def submit_to_ordered_queue(queue, job):
    declaring = AsyncSched(namespace="conformance", name=queue)
    declaring.queue(queue, ordering="BLOCK")
    handle = await declaring.submit(job["type"], job["payload"], queue=queue, key=job["key"])
    return {"id": handle.id}


async def diamond(id):
    a, b, c, d = (f"{id}-{name}" for name in "abcd")
    graph = {b: [a], c: [a], d: [b, c]}
    dependents = [sum_dependencies.using(id=each, after=after).prepare() for each, after in graph.items()]
    submitted = await sched.submit_many([add.using(id=a).prepare(1, 2), *dependents])
    return asdict(await submitted[-1].result())


async def watch(id):
    async for update in handles[id].watch():
        if update.progress:
            write(f"progress {id} {update.progress.percent} {update.progress.note}")
    return describe(update)


async def run(request):
    match request:
        case {"op": "submit", "job": job}:
            return await submit(job)
        case {"op": "submitMany", "jobs": jobs}:
            return await submit_many(jobs)
        case {"op": "set", "name": name, "job": job}:
            return {"id": (await definition_of(job).set_by_unique_key(name, **job["payload"])).id}
        case {"op": "findByUniqueKey", "name": name}:
            found = await sched.find_by_unique_key(name)
            return {"id": found.id if found else ""}
        case {"op": "result", "id": id}:
            return asdict(await handles[id].result())
        case {"op": "wait", "id": id}:
            return describe(await handles[id].wait())
        case {"op": "watch", "id": id}:
            return await watch(id)
        case {"op": "cancel", "id": id}:
            await handles[id].cancel()
        case {"op": "signal", "id": id, "name": name, "text": text}:
            await sched.signal(id, name, Approval(text))
        case {"op": "cancelByKey", "name": name}:
            await sched.cancel_by_unique_key(name)
        case {"op": "reschedule", "id": id, "delay": delay}:
            await handles[id].reschedule(delay=delay)
        case {"op": "batch", "name": name, "jobs": jobs, "job": follow_up}:
            batch = await sched.open_batch(name, on_success=prepare(follow_up))
            await batch.submit_many(map(prepare, jobs))
            await batch.close()
        case {"op": "waitBatch", "name": name}:
            return {"succeeded": (await sched.batch(name).wait()).counts["SUCCEEDED"]}
        case {"op": "setKeyOverride", "name": name, "maxConcurrency": concurrency, "weight": weight}:
            rate = {"count": request["ratePerMinute"], "period": "1m"}
            await sched.keys.set_override(CLIENT, name, max_concurrency=concurrency, rate=rate, weight=weight)
        case {"op": "removeKeyOverride", "name": name}:
            await sched.keys.remove_override(CLIENT, name)
        case {"op": "pauseKey", "name": name, "delay": delay}:
            await sched.keys.pause(CLIENT, name, duration=delay)
        case {"op": "resumeKey", "name": name}:
            await sched.keys.resume(CLIENT, name)
        case {"op": "getKey", "name": name}:
            key = await sched.keys.get(CLIENT, name)
            return {"value": key.effective_limits["weight"], "results": [pause.source for pause in key.pauses]}
        case {"op": "listKeys"}:
            return {"results": [each.key async for each in sched.keys.list(CLIENT)]}
        case {"op": "putSchedule", "name": name, "job": job, "cron": cron}:
            prepared = prepare(job).using(key=job.get("key"))
            await sched.put_schedule(name, prepared, cron=cron, time_zone="Asia/Tokyo", paused=request.get("paused"))
            return {}
        case {"op": "getSchedule", "name": name}:
            schedule = await sched.get_schedule(name)
            results = [schedule.description, *(each.local.isoformat() for each in schedule.next)]
            value = sum(run.state == "SUCCEEDED" for run in schedule.recent_runs)
            return {"state": schedule.state, "value": value, "results": results}
        case {"op": "listSchedules"}:
            listed = sched.list_schedules(key=request.get("key"), name_prefix=request.get("name"))
            return {"results": [each.name async for each in listed]}
        case {"op": "previewSchedule", "cron": cron}:
            preview = await sched.preview_schedule(cron=cron, time_zone="Asia/Tokyo")
            return {"results": [preview.description, *(each.local.isoformat() for each in preview.next)]}
        case {"op": "pauseSchedule", "name": name}:
            return await sched.pause_schedule(name) or {}
        case {"op": "resumeSchedule", "name": name}:
            return await sched.resume_schedule(name) or {}
        case {"op": "deleteSchedule", "name": name}:
            await sched.delete_schedule(name)
            return {}
        case {"op": "triggerSchedule", "name": name, "id": id}:
            run = await sched.trigger_schedule(name, operation_id=id)
            return {"id": run.id, "duplicate": run.duplicate}
        case {"op": "backfillSchedule", "name": name, "names": [start, end], "id": id}:
            return {"id": await sched.backfill_schedule(name, start, end, operation_id=id)}
        case {"op": "diamond", "id": id}:
            return await diamond(id)
        case {"op": "ocr", "name": queue}:
            return await submit_ocr(queue)
        case {"op": "steps", "id": id}:
            return asdict(await (await stepped.using(id=id).submit()).result())
        case {"op": "fanOut", "id": id, "count": count}:
            return asdict(await (await parent.using(id=id).submit(count)).result())
        case {"op": "deploy", "id": id, "names": names}:
            releases[id] = names, request.get("name")
        case {"op": "open", "name": name}:
            gates[name].set()
            thread_gates[name].set()
        case {"op": "submitWithEnvironment", "id": id, "variables": variables}:
            os.environ.update(variables)
            try:
                await AsyncSched(namespace=request.get("name")).submit("configured", id=id)
            except SchedError as error:
                return {"error": str(error)}
        case {"op": "submitToOrderedQueue", "name": name, "job": job}:
            return await submit_to_ordered_queue(name, job)
        case {"op": "submitSpecs", "specs": specs}:
            return await submit_specs(sched, specs)
        case {"op": "submitSpecsTo", "endpoint": endpoint, "name": name, "specs": specs}:
            return await submit_specs(AsyncSched(endpoint, namespace=name, timeout=15), specs)
        case {"op": "cancelById", "id": id, "force": force}:
            await sched.cancel(id, force=force)
        case _:
            raise ValueError(f"Unknown request {request}.")
    return {}


async def respond(request):
    try:
        response = await run(request)
    except JobFailedError as error:
        response = describe(error.job)
    except SchedError as error:
        response = {"rejected": error.reason}
    except Exception:
        response = {"exception": traceback.format_exc()}
    write(f"#{request['number']} {json.dumps(response)}")


async def serve():
    reader = asyncio.StreamReader(limit=1 << 24)
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(reader), sys.stdin)
    async with asyncio.TaskGroup() as tasks:
        async for line in reader:
            tasks.create_task(respond(json.loads(line)))
        os._exit(1)


async def main():
    serving = asyncio.create_task(serve())
    if sys.argv[1:] == ["--submit-only"]:
        await serving
    if "--workload" in sys.argv:
        await sched.worker(queues=["plain", "block", "continue"]).run()
    trace.set_tracer_provider(TracerProvider())

    # The worker replaces the signal handler, but the event loop still learns of the signal from its wakeup descriptor.
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, write, "stopping")
    await sched.worker(queues=[CLIENT], slots=2, stop_grace=0.5, heartbeat_interval=0.5).run()


asyncio.run(main())
