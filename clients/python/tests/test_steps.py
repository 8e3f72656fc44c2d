"""The rules of steps. See docs/reference/state-machine.md#steps."""

import asyncio
import functools
import threading
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass
from datetime import date
from typing import Any, assert_type

import pytest

from schedclient import (
    AsyncSched,
    Fail,
    JobCancelledError,
    JobContext,
    JobState,
    SchedError,
    StepInfo,
    StopReason,
    Suspended,
    current_job,
)

from .support import FAST_RETRY, Fault, Proxy, Request, run_job, saved_steps, saves, waits_for_a_build


@dataclass
class Upload:
    id: str
    day: date


def upload(id: str = "u") -> Upload:
    return Upload(id, date(2031, 7, 1))


async def test_a_finished_step_returns_its_typed_value_without_running(proxy: Proxy, name: str) -> None:
    ran: list[str] = []
    received: list[object] = []

    def handler(job: JobContext) -> None:
        annotated = assert_type(job.step("annotated", upload), Upload)
        partial = job.step("partial", functools.partial(upload, "p"))
        explicit = job.step("explicit", lambda: [upload("e")], list[Upload])
        plain = job.step("plain", lambda: ("é", 0))
        received.append([annotated, partial, explicit, plain, job.step("none", lambda: ran.append("none"))])
        if len(received) == 1:
            raise RuntimeError

    job = await run_job(AsyncSched(proxy.url), name, handler)

    assert (job.state, ran) == (JobState.SUCCEEDED, ["none"])
    assert received == 2 * [[upload(), upload("p"), [upload("e")], ["é", 0], None]]
    assert saved_steps(proxy)[-2:] == ['plain finished ["é",0]', "none finished"]


async def test_a_coroutine_runs_steps_with_and_without_awaitables(sched: AsyncSched, name: str) -> None:
    ran: list[str] = []

    async def fetch() -> Upload:
        ran.append("fetch")
        return upload()

    async def handler(job: JobContext) -> None:
        assert assert_type(await job.aio.step("fetch", fetch), Upload) == upload()
        assert assert_type(await job.aio.step("lambda", lambda: asyncio.sleep(0, 7)), int) == 7
        assert await job.aio.step("blocking", upload) == upload()
        ran.append("end")
        if ran.count("end") == 1:
            raise RuntimeError

    assert (await run_job(sched, name, handler)).state is JobState.SUCCEEDED
    assert ran == ["fetch", "end", "end"]


async def test_each_attempt_receives_the_last_cursor_and_progress_renews_the_attempts(proxy: Proxy, name: str) -> None:
    cursors: list[Any] = ["7", {"é": [1.5, None]}, 0, "\x7f"]
    received: list[Any] = []

    def load() -> None:
        job = current_job()
        received.append(job.cursor)
        if len(received) <= len(cursors):
            job.save_cursor("replaced")
            job.save_cursor(cursors[len(received) - 1])
            assert job.cursor == cursors[len(received) - 1]
            raise RuntimeError

    proxy.once("lose response", lambda request: request.path.endswith("/steps"))
    job = await run_job(AsyncSched(proxy.url), name, lambda job: job.step("load", load))

    assert (job.state, received) == (JobState.SUCCEEDED, [None, *cursors])
    assert [each["number"] for each in saves(proxy)][:5] == [1, 1, 2, 3, 1]
    assert ["step" in each for each in saves(proxy)][:5] == [False, False, True, True, True]


async def test_a_redelivered_lease_continues_its_save_numbers(sched: AsyncSched, proxy: Proxy, name: str) -> None:
    proxied, polls = AsyncSched(proxy.url), asyncio.Queue[Request]()

    @proxied.job(queue=name, **FAST_RETRY)
    async def resume() -> list[Any]:
        job = current_job()
        first = await job.aio.step("a", lambda: 0)
        await job.aio.step("b", lambda: 2)
        return [first, [each.name for each in (await sched.get(job.id)).steps]]

    def lose_poll(request: Request) -> Fault | None:
        if not request.path.endswith(":poll"):
            return None
        polls.put_nowait(request)
        return "lose request"

    handle = await resume.submit()
    proxy.fault = lose_poll
    async with proxied.worker():
        poll = await polls.get()
        [leased] = (await sched.call("POST", poll.path, poll.body))["jobs"]
        save = {"number": 5, "step": {"name": "a", "state": "STEP_FINISHED", "value": "1"}}
        await sched.call("POST", f"/v1/leases/{leased['lease']}/steps", save)
        proxy.fault = lambda _: None
        assert await handle.result() == [1, ["a", "b"]]


async def test_a_step_that_raises_can_be_tried_again_under_its_name(sched: AsyncSched, name: str) -> None:
    def handler(job: JobContext) -> None:
        with pytest.raises(ZeroDivisionError):
            job.step("a", lambda: 1 / 0)
        assert (job.step("a", lambda: 1), job.step("b", lambda: 2)) == (1, 2)

    job = await run_job(sched, name, handler)

    assert (job.state, job.attempts) == (JobState.SUCCEEDED, 1)


async def test_a_job_of_rc2_continues_and_a_new_step_before_its_stored_steps_warns(
    proxy: Proxy, name: str, caplog: pytest.LogCaptureFixture
) -> None:
    unknown = '["gone","done",{"n":[0.10000000000000000000001,1.10,12345678901234567890],"s":"]\\",:"}]'
    ran: list[object] = []

    def handler(job: JobContext) -> None:
        for step in ("inserted", "also", "b"):
            job.step(step, lambda: ran.append(job.cursor))

    await run_job(AsyncSched(proxy.url), name, handler, state=f'{{"steps":[{unknown},["b","started",0]]}}')

    assert ran == [None, None, 0]
    assert saved_steps(proxy) == ["inserted finished", "also finished", "b finished"]
    warnings = [each.args for each in caplog.records if isinstance(each.args, tuple) and name in each.args]
    assert warnings == [(name, "inserted", ["gone", "b"])]


@pytest.mark.parametrize(("saved", "cursor"), [('{"n":7}', {"n": 7}), ("0", 0), ("null", None)])
async def test_a_job_of_rc1_keeps_its_finished_steps_and_its_cursor(
    proxy: Proxy, name: str, saved: str, cursor: object
) -> None:
    ran: list[object] = []

    def handler(job: JobContext) -> None:
        job.step("a", lambda: ran.append("a"))
        job.step("b", lambda: ran.append(job.cursor))

    await run_job(AsyncSched(proxy.url), name, handler, state=f'{{"done":["a"],"step":"b","cursor":{saved}}}')

    assert ran == [cursor]
    assert saved_steps(proxy) == ["b finished"]


@pytest.mark.parametrize("state", ['{"done":[5],"step":"a"}', '{"steps":[5]}', "text", '{"steps":[["a","done",5]]}'])
async def test_unreadable_state_waits_for_another_build(sched: AsyncSched, name: str, state: str) -> None:
    ran: list[int] = []

    def handler(job: JobContext) -> None:
        with suppress(Exception):
            job.step("a", lambda: ran.append(1), Upload)
        ran.append(2)

    job = await run_job(sched, name, handler, state=state, until=waits_for_a_build)

    assert (job.state, job.attempts, ran) == (JobState.SCHEDULED, 0, [])


def after_a_raising_step(job: JobContext) -> None:
    with suppress(ZeroDivisionError):
        job.step("raised", lambda: 1 / 0)
    job.step("next", int)


def after_its_step(job: JobContext) -> None:
    job.step("a", int)
    job.save_cursor(1)


MISTAKES: list[tuple[str, Callable[[JobContext], object]]] = [
    ("'twice'", lambda job: [job.step("twice", int), job.step("twice", int)]),
    ("'shared'", lambda job: [job.step("shared", int), job.run_children("shared", [])]),
    ("'outer'", lambda job: job.step("outer", lambda: job.step("inner", int))),
    ("'group'", lambda job: job.step("outer", lambda: job.run_children("group", []))),
    ("'raised'", after_a_raising_step),
    ("128", lambda job: job.step("", int)),
    ("128", lambda job: job.step("😀" * 65, int)),
    ("cursor", lambda job: job.cursor),
    ("save_cursor()", after_its_step),
    ("wait_for()", lambda job: job.wait_for(["x"])),
    ("262,144", lambda job: job.step("a", lambda: job.save_cursor("x" * 300_000))),
    ("not inside a step", lambda job: job.step("a", lambda: job.sleep("nap", "1s"))),
    ("not inside a step", lambda job: job.step("a", lambda: job.wait_for_signal("go"))),
    ("'nan'", lambda job: job.step("nan", lambda: job.save_cursor(float("nan")))),
    ("'called'", lambda job: job.step("called", 5)),  # type: ignore[arg-type]
    ("job.aio.step", lambda job: job.step("a", lambda: asyncio.sleep(0))),
    ("'untyped'", lambda job: job.step("untyped", threading.Event, threading.Event)),
]


@pytest.mark.parametrize(("mentioned", "mistake"), MISTAKES)
async def test_a_mistake_fails_the_job_permanently_even_if_it_is_caught(
    sched: AsyncSched, name: str, mentioned: str, mistake: Callable[[JobContext], object]
) -> None:
    ran: list[int] = []

    def handler(job: JobContext) -> None:
        with suppress(Fail):
            mistake(job)
        with suppress(Fail):
            job.step("later", lambda: ran.append(1))

    job = await run_job(sched, name, handler)

    assert (job.state, job.attempts, ran) == (JobState.DEAD, 1, [])
    assert mentioned in job.error


async def forget_step(job: JobContext) -> None:
    job.aio.step("a", int).close()


async def forget_children(job: JobContext) -> None:
    job.aio.run_children("a", []).close()


async def forget_wait(job: JobContext) -> None:
    await job.aio.step("a", lambda: job.aio.wait_for(["x"]).close())


async def leave_running(job: JobContext) -> None:
    started = asyncio.Event()

    async def run() -> None:
        started.set()
        await asyncio.Event().wait()

    asyncio.ensure_future(job.aio.step("a", run))  # noqa: RUF006
    await started.wait()


async def run_together(job: JobContext) -> None:
    await asyncio.gather(job.aio.step("a", int), job.aio.step("b", int))


async def wait_together(job: JobContext) -> None:
    await job.aio.step("a", lambda: asyncio.gather(job.aio.wait_for(["x"]), job.aio.wait_for(["y"])))


@pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")
@pytest.mark.parametrize(
    "handler", [forget_step, forget_children, forget_wait, leave_running, run_together, wait_together]
)
async def test_a_call_that_is_not_awaited_in_turn_fails_the_job_permanently(
    sched: AsyncSched, name: str, handler: Callable[[JobContext], Awaitable[None]]
) -> None:
    job = await run_job(sched, name, handler)

    assert (job.state, job.attempts, job.steps) == (JobState.DEAD, 1, ())
    assert "'a'" in job.error


@pytest.mark.parametrize(
    ("value", "annotation", "size"),
    [
        ("é" * 131_072, None, ["262,146"]),
        (upload(), None, []),
        ([float("nan")], None, []),
        (float("nan"), float | None, []),
        ({"pages": {1: "a"}}, None, []),
        (print, None, []),
        ("7", int, []),
    ],
    ids=["large", "untyped", "nan", "typed nan", "key", "function", "mistyped"],
)
async def test_a_value_that_cannot_be_stored_fails_the_job_and_a_requeue_repeats_only_its_step(
    sched: AsyncSched, name: str, value: object, annotation: object, size: list[str]
) -> None:
    ran: list[str] = []

    def produce() -> Any:
        ran.append("a")
        return value

    def handler(job: JobContext) -> None:
        job.step("before", lambda: ran.append("before"))
        job.step("a", lambda: ran.append("fixed")) if "a" in ran else job.step("a", produce, annotation)

    job = await run_job(sched, name, handler)
    assert (job.state, job.attempts, job.steps) == (JobState.DEAD, 1, (StepInfo("before", "FINISHED"),))
    assert all(each in job.error for each in ["'a'", f"requeue {name}`", *size])

    await sched.requeue(name)
    async with sched.worker():
        assert ((await sched.wait(name)).state, ran) == (JobState.SUCCEEDED, ["before", "a", "fixed"])


async def test_values_of_256_kib_pass_nginx_and_are_read_in_pages_until_they_fill_4_mib(nginx: str, name: str) -> None:
    value, ran = '"' * ((256 << 10) // 2 - 1), list[int]()

    def produce() -> str:
        ran.append(1)
        return value

    def handler(job: JobContext) -> None:
        assert [job.step(f"s{i}", produce) for i in range(15)] == [value] * 15
        if len(ran) == 15 and job.attempt == 1:
            raise RuntimeError
        job.step("last", produce)
        job.step("beyond", produce)

    job = await run_job(AsyncSched(nginx), name, handler)

    assert (job.state, len(ran) - len(job.steps), len(job.steps) in (15, 16)) == (JobState.DEAD, 1, True)
    assert "STEPS_TOO_LARGE" in job.error


async def test_a_worker_asks_before_each_step_and_after_each_cursor_while_space_is_short(
    proxy: Proxy, name: str
) -> None:
    def handler(job: JobContext) -> None:
        job.step("a", lambda: job.save_cursor(1))
        job.step("b", int)

    proxy.fault = lambda request: {"short_of_space": True} if request.path.endswith("/steps") else None
    await run_job(AsyncSched(proxy.url), name, handler)

    assert ["step" in each for each in saves(proxy)] == [False, True, False, True, False, True]


async def test_a_job_with_one_attempt_fails_before_its_first_step(sched: AsyncSched, name: str) -> None:
    ran: list[int] = []

    def handler(job: JobContext) -> None:
        with suppress(Fail):
            job.step("a", lambda: ran.append(1))

    job = await run_job(sched, name, handler, max_attempts=1)

    assert (job.state, ran) == (JobState.DEAD, [])
    assert "max_attempts" in job.error


async def test_a_rejected_save_fails_the_attempt_even_if_it_is_caught(proxy: Proxy, name: str) -> None:
    events: list[str] = []

    def handler(job: JobContext) -> None:
        try:
            events.append(job.step("a", lambda: f"attempt {job.attempt}"))
        except Suspended as error:
            events.append(getattr(error.__cause__, "reason", ""))

    proxy.once(SchedError("No.", "PERMISSION_DENIED", code=7), lambda request: request.path.endswith("/steps"))
    job = await run_job(AsyncSched(proxy.url), name, handler)

    assert (job.state, events) == (JobState.SUCCEEDED, ["PERMISSION_DENIED", "attempt 2"])


async def test_a_job_that_waits_for_capacity_runs_no_step_and_sends_no_ack(proxy: Proxy, name: str) -> None:
    events: list[object] = []

    def handler(job: JobContext) -> None:
        try:
            job.step("a", lambda: events.append("ran"))
        except Suspended:
            events.append(job.stop_reason)

    # The cluster has not ended the lease, so the next poll delivers it again.
    proxy.once({"suspended": True}, lambda request: request.path.endswith("/steps"))
    job = await run_job(AsyncSched(proxy.url), name, handler)

    assert (job.state, job.attempts, events) == (JobState.SUCCEEDED, 1, [StopReason.SUSPENDED, "ran"])
    assert sum(each.count_acks("success") for each in proxy.requests) == 1


@pytest.mark.parametrize(("force", "reason"), [(False, StopReason.CANCELLED), (True, StopReason.LEASE_LOST)])
async def test_a_step_that_returns_after_a_stop_is_not_finished(
    proxy: Proxy, name: str, force: bool, reason: StopReason
) -> None:
    sched, stopped = AsyncSched(proxy.url), list[StopReason | None]()

    def cancel_itself() -> None:
        sched.sync.cancel(name, force=force)
        with pytest.raises(JobCancelledError):
            current_job().save_cursor(1)

    def handler(job: JobContext) -> None:
        with pytest.raises(JobCancelledError):
            job.step("a", cancel_itself)
        stopped.append(job.stop_reason)

    job = await run_job(sched, name, handler)

    assert (job.state, stopped) == (JobState.CANCELLED, [reason])
    assert saved_steps(proxy) == ["a started 1"]


@pytest.mark.parametrize(
    ("point", "steps"),
    [("step", []), ("children", []), ("cursor", ["STEP_STARTED 5"]), ("value", ["STEP_FINISHED 7"])],
)
async def test_a_stopping_worker_releases_a_job_at_its_next_step_save_or_call(
    sched: AsyncSched, name: str, point: str, steps: object
) -> None:
    async def stop_at(*points: str) -> None:
        if point in points:
            worker.stop()
            await current_job().aio.dependencies()

    async def load() -> int:
        await stop_at("cursor")
        await current_job().aio.save_cursor(5)
        await stop_at("value")
        return 7

    @sched.job(queue=name)
    async def swallow() -> None:
        job = current_job()
        await stop_at("step", "children")
        with suppress(JobCancelledError, asyncio.CancelledError):
            await (job.aio.run_children("a", []) if point == "children" else job.aio.step("a", load))

    handle = await swallow.submit()
    worker = sched.worker(shutdown_timeout=None)
    async with worker:
        await worker.wait()

    job = await handle.get()
    saved = [f"{each['state']} {each['value']}" for each in job.raw.get("steps", ())]
    assert (job.state, job.attempts, saved) == (JobState.READY, 0, steps)
    assert job.step == ("a" if steps else "")


@pytest.mark.parametrize("step_raises", [False, True])
@pytest.mark.parametrize(("caught", "events"), [(Exception, []), (BaseException, ["refund"])])
async def test_a_stop_passes_except_exception_and_is_recorded_if_it_is_caught(
    sched: AsyncSched, name: str, caught: type[BaseException], events: list[str], step_raises: bool
) -> None:
    ran: list[str] = []

    def charge() -> None:
        worker.stop()
        if step_raises and current_job().wait_cancelled():
            raise ConnectionError

    @sched.job(queue=name)
    def checkout() -> None:
        try:
            current_job().step("charge", charge)
            current_job().step("ship", lambda: ran.append("ship"))
        except caught:
            ran.append("refund")
            raise Fail("Refunded.") from None

    handle = await checkout.submit()
    worker = sched.worker(shutdown_timeout=0 if step_raises else None)
    async with worker:
        await worker.wait()

    job = await handle.get()
    assert (job.state, job.attempts, ran) == (JobState.READY, 0, events)
    assert ("went on" in job.raw["history"][0].get("error", "")) == bool(events)
