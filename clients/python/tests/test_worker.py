"""The worker, on the test's event loop."""

import asyncio
import functools
import logging
import sys
import threading
from collections.abc import Awaitable, Callable
from datetime import timedelta
from typing import Any

import pytest

from schedclient import AsyncSched, Fail, JobContext, JobState, Progress, SchedError, Snooze, StopReason, current_job
from schedclient._worker import host, lease, poller, settings

from .support import Fault, Proxy, Request, eventually


async def forever(started: asyncio.Queue[JobContext], stopped: asyncio.Queue[StopReason | None]) -> None:
    started.put_nowait(current_job())
    try:
        await asyncio.Event().wait()
    finally:
        stopped.put_nowait(current_job().stop_reason)


class Hanging:
    """Defines a job whose coroutine runs until it is cancelled."""

    def __init__(self, sched: AsyncSched, queue: str) -> None:
        self.started = asyncio.Queue[JobContext]()
        self.stopped = asyncio.Queue[StopReason | None]()

        @sched.job(queue=queue, max_attempts=1)
        async def hang() -> None:
            await forever(self.started, self.stopped)

        self.job = hang


async def test_coroutines_run_on_the_applications_loop_and_functions_in_threads(sched: AsyncSched, name: str) -> None:
    loop = asyncio.get_running_loop()

    def hidden(function: Callable[[], Awaitable[bool]]) -> Callable[[], Any]:
        return functools.wraps(function)(lambda: function())

    async def on_loop() -> bool:
        return asyncio.get_running_loop() is loop and current_job().queue == name

    @sched.job(queue=name)
    def in_thread() -> bool:
        return threading.current_thread() is not threading.main_thread() and current_job().queue == name

    jobs = [sched.job(queue=name)(on_loop), sched.job("hidden", queue=name)(hidden(on_loop)), in_thread]
    async with sched.worker():
        assert [await (await job.submit()).result() for job in jobs * 2] == [True] * 6
    with pytest.raises(LookupError):
        current_job()


async def test_a_worker_fills_its_slots_and_no_more(sched: AsyncSched, name: str) -> None:
    barrier, running, most = asyncio.Barrier(3), set[str](), 0

    @sched.job(queue=name)
    async def meet() -> None:
        nonlocal most
        running.add(current_job().id)
        most = max(most, len(running))
        await barrier.wait()
        running.remove(current_job().id)

    async with sched.worker(slots=3):
        jobs = [await handle.wait() for handle in await meet.submit_many([{}] * 12)]

    assert (most, {(job.state, job.attempts) for job in jobs}) == (3, {(JobState.SUCCEEDED, 1)})


@pytest.mark.parametrize("is_frozen", [False, True])
async def test_a_full_worker_is_listed_with_its_slots_and_with_none_while_it_stops(
    proxy: Proxy, sched: AsyncSched, name: str, is_frozen: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    # A frozen application has no keep-alive process.
    monkeypatch.setattr(sys, "frozen", is_frozen, raising=False)
    working, finished = AsyncSched(proxy.url), threading.Event()
    await working.job("t", queue=name)(lambda: finished.wait()).submit_many([{}] * 3)

    async def listed() -> list[tuple[int, int]]:
        workers = (await sched.call("GET", f"/v1/workers?queue={name}"))["workers"]
        return [(each.get("slots", 0), each.get("leased", 0)) for each in workers]

    async with working.worker(slots=3) as worker:
        try:
            await eventually(listed, lambda workers: workers and workers[0][1] == 3)
            assert await listed() == [(3, 3)]
            worker.stop()
            await eventually(listed, lambda workers: workers == [(0, 3)])
        finally:
            finished.set()

    assert {each.body["session_ttl"] for each in proxy.requests if each.path.endswith(":poll")} == {"15000ms"}


async def test_exceptions_retry_fail_or_snooze(sched: AsyncSched, name: str) -> None:
    runs: list[JobContext] = []
    errors = [Snooze(timedelta(seconds=1)), KeyError("k"), OSError(), Fail("invalid")]

    @sched.job(queue=name, retry_delays=["1ms"])
    def flaky() -> None:
        runs.append(current_job())
        raise errors.pop(0)

    async with sched.worker():
        job = await (await flaky.submit()).wait()

    assert (job.state, job.error, [run.attempt for run in runs]) == (JobState.DEAD, "invalid", [1, 1, 2, 3])
    assert [run.fencing_token for run in runs] == sorted({run.fencing_token for run in runs})
    assert {run.execution_id for run in runs} == {job.raw["execution_id"]}
    trace = job.raw["history"][1]["error"]
    assert ("KeyError" in trace, "in flaky" in trace, "execution.py" in trace) == (True, True, False)


async def test_fail_keeps_its_meaning_in_a_task_group(sched: AsyncSched, name: str) -> None:
    async def step(error: Exception) -> None:
        raise error

    @sched.job(queue=name, max_attempts=3, retry_delays=["1ms"])
    async def fan_out() -> None:
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(step(Fail("invalid")))
            tasks.create_task(step(KeyError() if current_job().attempt == 1 else Fail("also")))

    async with sched.worker():
        job = await (await fan_out.submit()).wait()

    assert (job.state, job.attempts, job.error) == (JobState.DEAD, 2, "invalid")


async def test_a_base_exception_ends_only_its_job(sched: AsyncSched, name: str) -> None:
    errors = [SystemExit(3), KeyboardInterrupt(), asyncio.CancelledError(), GeneratorExit()]

    def function(n: int) -> None:
        raise errors[n]

    async def coroutine(n: int) -> None:
        raise errors[n]

    handlers: dict[str, Any] = {"function": function, "coroutine": coroutine, "hidden": lambda n: coroutine(n)}
    jobs = [sched.job(key, queue=name, max_attempts=1)(each) for key, each in handlers.items()]
    async with sched.worker():
        for job in jobs:
            for n, error in enumerate(errors):
                assert type(error).__name__ in (await (await job.submit(n)).wait()).error


async def test_a_job_without_a_handler_is_returned(sched: AsyncSched, name: str) -> None:
    handle = await sched.submit("unknown", queue=name)

    async with sched.worker(queues=[name]):
        job = await eventually(handle.get, lambda job: job.raw.get("history"))

    assert job.raw["history"][0]["outcome"] == "UNSUPPORTED"


async def test_progress_and_output_are_visible_while_the_job_runs(sched: AsyncSched, name: str) -> None:
    seen = asyncio.Event()

    @sched.job(queue=name)
    async def export() -> None:
        current_job().print("page", 1)
        current_job().progress(40, "😀" * 200)
        await seen.wait()
        current_job().print("done")

    async with sched.worker():
        handle = await export.submit()
        read_output = functools.partial(sched.call, "GET", f"/v1/jobs/{handle.id}/output")
        async for update in handle.watch():
            if update.progress and not seen.is_set():
                assert update.progress == Progress(40, "😀" * 128)
                await eventually(read_output, lambda output: output.get("data"))
                seen.set()

    assert (await read_output())["data"] == "page 1\ndone\n"


async def test_a_run_timeout_cancels_the_coroutine_and_frees_its_slot(sched: AsyncSched, name: str) -> None:
    hanging = Hanging(sched, name)
    handles = await hanging.job.using(run_timeout="1s").submit_many([{}, {}])

    async with sched.worker(slots=1) as worker:
        for handle in handles:
            assert await hanging.stopped.get() is StopReason.RUN_TIMEOUT
            assert (await handle.wait()).state is JobState.DEAD

    assert worker.lost_slots == 0


@pytest.mark.parametrize(("force", "reason"), [(False, StopReason.CANCELLED), (True, StopReason.LEASE_LOST)])
async def test_cancelling_a_job_stops_its_handler(
    sched: AsyncSched, name: str, force: bool, reason: StopReason
) -> None:
    hanging, loop = Hanging(sched, name), asyncio.get_running_loop()

    @sched.job(queue=name)
    def wait() -> None:
        loop.call_soon_threadsafe(hanging.started.put_nowait, current_job())
        current_job().wait_cancelled()
        loop.call_soon_threadsafe(hanging.stopped.put_nowait, current_job().stop_reason)
        current_job().raise_if_cancelled()

    async with sched.worker(heartbeat_interval=0.1):
        for submit in (hanging.job.submit, wait.submit):
            handle = await submit()
            await hanging.started.get()
            await handle.cancel(force=force)
            assert await hanging.stopped.get() is reason
            assert (await handle.wait()).state is JobState.CANCELLED


async def test_a_handler_that_does_not_stop_is_replaced_until_it_returns(sched: AsyncSched, name: str) -> None:
    release, started = threading.Event(), threading.Semaphore(0)

    @sched.job(queue=name)
    def stuck() -> None:
        started.release()
        release.wait()

    @sched.job(queue=name)
    async def stubborn() -> None:
        started.release()
        try:
            await asyncio.Event().wait()
        finally:
            await asyncio.to_thread(release.wait)

    @sched.job(queue=name)
    def healthy() -> None:
        pass

    async with sched.worker(slots=1, stop_grace=0.1, max_lost_slots=3, heartbeat_interval=0.1) as worker:
        for job in (stuck, stubborn):
            handle = await job.submit()
            await asyncio.to_thread(started.acquire)
            await handle.cancel()
            assert (await handle.wait()).state is JobState.CANCELLED
        await (await healthy.submit()).result()
        assert worker.lost_slots == 2

        release.set()
        await eventually(lambda: asyncio.to_thread(lambda: worker.lost_slots == 0))


@pytest.mark.parametrize("fault", ["lose request", "lose response"])
async def test_a_lost_ack_is_resent_without_running_the_job_again(proxy: Proxy, name: str, fault: Fault) -> None:
    sched, runs = AsyncSched(proxy.url), []
    job = sched.job("t", queue=name)(lambda: runs.append(1))
    proxy.fault = lambda request: fault if request.count_acks("success") and acks(proxy) < 3 else None

    async with sched.worker():
        await (await job.submit()).result()

    assert (runs, acks(proxy)) == ([1], 3)


def acks(proxy: Proxy) -> int:
    return sum(request.count_acks("success") for request in proxy.requests)


async def test_an_at_most_once_job_in_a_lost_response_runs_once(proxy: Proxy, name: str) -> None:
    sched, runs = AsyncSched(proxy.url), []
    handle = await sched.job("t", queue=name, delivery="AT_MOST_ONCE")(lambda: runs.append(1)).submit()
    proxy.once("lose response", lambda request: request.path.endswith(":poll"))

    async with sched.worker():
        job = await handle.wait()

    assert (job.state, job.attempts, runs) == (JobState.SUCCEEDED, 1, [1])


@pytest.mark.parametrize("is_revoked", [False, True])
async def test_an_old_lease_is_confirmed_before_its_handler_starts(
    proxy: Proxy, sched: AsyncSched, name: str, is_revoked: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    working, runs = AsyncSched(proxy.url), []
    handle = await working.job("t", queue=name)(lambda: runs.append(len(heartbeats(proxy)))).submit()
    create = lease.Lease.__init__

    def create_after_a_pause(
        self: lease.Lease, transport: Any, options: Any, shutdown: Any, job: Any, queue: str, at: float
    ) -> None:
        create(self, transport, options, shutdown, job, queue, at - options.session_ttl)

    def revoke(request: Request) -> None:
        if is_revoked and "heartbeat" in request.body:
            sched.sync.cancel(handle.id, force=True)

    monkeypatch.setattr(lease.Lease, "__init__", create_after_a_pause)
    proxy.fault = revoke
    async with working.worker():
        await handle.wait()

    assert [count > 0 for count in runs] == ([] if is_revoked else [True])


@pytest.mark.parametrize("time_left", ["none", "1ms"])
async def test_a_job_whose_lease_has_expired_in_transit_starts_only_if_redelivered(
    sched: AsyncSched, name: str, time_left: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    deliveries: list[Any] = []
    runs: list[int] = []
    handle = await sched.job("t", queue=name)(lambda: runs.append(len(deliveries))).submit()
    poll = poller.QueuePoller._poll

    async def expire_first_delivery(self: poller.QueuePoller) -> Any:
        response = await poll(self)
        deliveries.extend(response["jobs"])
        if len(deliveries) == 1:
            deliveries[0]["run_timeout"] = time_left
        return response

    monkeypatch.setattr(poller.QueuePoller, "_poll", expire_first_delivery)
    async with sched.worker():
        job = await handle.wait()

    assert (job.state, job.attempts, runs) == (JobState.SUCCEEDED, 1, [2])


def heartbeats(proxy: Proxy) -> list[Request]:
    return [request for request in proxy.requests if "heartbeat" in request.body]


async def test_a_handler_stops_when_no_heartbeat_has_arrived_for_the_session_ttl(
    proxy: Proxy, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    sched = AsyncSched(proxy.url)
    hanging = Hanging(sched, name)
    monkeypatch.setattr(lease, "RETRY_SECONDS", 0.5)
    async with sched.worker(slots=1, heartbeat_interval=0.1) as worker:
        await hanging.job.submit()
        await hanging.started.get()
        proxy.fault = lambda request: "lose request" if "heartbeat" in request.body else None
        with monkeypatch.context() as patch:
            patch.setitem(vars(worker._settings), "session_ttl", 0.1)

            assert await hanging.stopped.get() is StopReason.LEASE_LOST


async def test_a_worker_polls_again_promptly_after_the_cluster_was_unavailable(
    sched: AsyncSched, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    poll, pauses = poller.QueuePoller._poll, [600]

    async def fail_first(self: poller.QueuePoller) -> Any:
        # This setting is also the pause after other errors.
        monkeypatch.setattr(settings, "POLL_SECONDS", pauses[0] if pauses else 1)
        if pauses:
            pauses.clear()
            raise SchedError("No.", "NO_LEADER", code=14)
        return await poll(self)

    monkeypatch.setattr(poller.QueuePoller, "_poll", fail_first)
    hanging = Hanging(sched, name)
    await hanging.job.submit()

    async with sched.worker(shutdown_timeout=0):
        await asyncio.wait_for(hanging.started.get(), 60)

    assert not pauses


async def test_a_blocked_event_loop_is_reported_and_keeps_its_lease(
    sched: AsyncSched, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    reported = threading.Event()
    monkeypatch.setattr(host, "BLOCKED_SECONDS", 0.2)
    monkeypatch.setattr(logging.getLogger("schedclient"), "warning", lambda *_: reported.set())

    @sched.job(queue=name)
    async def block() -> None:
        reported.clear()
        reported.wait()

        # Progress travels with a heartbeat.
        current_job().progress(1)
        next(update for update in sched.sync.watch(current_job().id) if update.progress)

    async with sched.worker():
        job = await (await block.submit()).wait()

    assert (job.state, job.attempts) == (JobState.SUCCEEDED, 1)


async def test_a_shutdown_cancels_handlers_after_its_timeout(sched: AsyncSched, name: str) -> None:
    hanging = Hanging(sched, name)
    handle = await hanging.job.using(max_attempts=2, retry_delays=["1h"]).submit()

    async with sched.worker(shutdown_timeout=0):
        await hanging.started.get()

    assert hanging.stopped.get_nowait() is StopReason.WORKER_STOPPING
    job = await handle.get()
    assert (job.state, job.attempts) == (JobState.READY, 0)


async def test_a_drained_worker_finishes_its_job_without_a_timeout(
    sched: AsyncSched, name: str, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level(logging.INFO, "schedclient")

    @sched.job(queue=name)
    async def drain() -> None:
        [me] = (await sched.call("GET", f"/v1/workers?queue={name}"))["workers"]
        await sched.call("POST", f"/v1/workers/{me['name']}:drain", {})
        await eventually(lambda: sched.get(current_job().id), lambda _: "drained" in caplog.text)
        await sched.get(current_job().id)

    async with sched.worker(shutdown_timeout=0) as worker:
        handle = await drain.submit()
        await worker.wait()

    assert (await handle.get()).state is JobState.SUCCEEDED
