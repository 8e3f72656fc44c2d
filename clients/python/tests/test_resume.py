"""Saved state, dependencies and suspension."""

import asyncio
from typing import Any

import pytest

from schedclient import (
    AsyncSched,
    AsyncStep,
    Fail,
    JobCancelledError,
    JobState,
    ResultError,
    RetryPolicy,
    SchedError,
    Step,
    StopReason,
    Suspended,
    WaitTarget,
    current_job,
)

from .support import Fault, Proxy, Request, eventually

FAST_RETRY: RetryPolicy = {"delays": ["1ms"]}


async def test_each_attempt_receives_the_last_save_unchanged(proxy: Proxy, name: str) -> None:
    sched = AsyncSched(proxy.url)
    states: list[Any] = ["7", {"é": [1.5, None]}, 0, "\x7f"]
    received: list[Any] = []

    @sched.job(queue=name, retry=FAST_RETRY)
    def resume() -> None:
        job = current_job()
        received.append(job.saved_state)
        if job.attempt <= len(states):
            job.save("replaced")
            job.save(states[job.attempt - 1])
            raise RuntimeError

    proxy.once("lose response", lambda request: request.path.endswith("/state"))
    async with sched.worker():
        await (await resume.submit()).result()

    assert received == [None, *states]
    assert [each.body["number"] for each in proxy.requests if each.path.endswith("/state")][:4] == [1, 1, 2, 1]


async def test_a_redelivered_lease_continues_its_save_numbers(sched: AsyncSched, proxy: Proxy, name: str) -> None:
    proxied, polls = AsyncSched(proxy.url), asyncio.Queue[Request]()

    @proxied.job(queue=name, retry={"max_attempts": 2, "delays": ["1ms"]})
    async def resume() -> list[Any]:
        job = current_job()
        await job.aio.save(2)
        return [job.saved_state, (await sched.handle(job.id).get()).saved_state]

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
        await sched.call("POST", f"/v1/leases/{leased['lease']}/state", {"number": 5, "state": "1"})
        proxy.fault = lambda _: None
        assert await handle.result() == [1, 2]


@pytest.mark.parametrize(("force", "reason"), [(False, StopReason.CANCELLED), (True, StopReason.LEASE_LOST)])
async def test_a_save_stops_the_handler_of_a_cancelled_job(
    sched: AsyncSched, name: str, force: bool, reason: StopReason
) -> None:
    loop, stopped = asyncio.get_running_loop(), asyncio.Queue[StopReason | None]()

    @sched.job(queue=name)
    def cancel_itself() -> None:
        job = current_job()
        sched.sync.handle(job.id).cancel(force=force)
        with pytest.raises(JobCancelledError):
            job.save(1)
        loop.call_soon_threadsafe(stopped.put_nowait, job.stop_reason)

    async with sched.worker():
        await cancel_itself.submit()
        assert await stopped.get() is reason


async def test_a_stopping_worker_releases_a_job_at_its_next_save(sched: AsyncSched, name: str) -> None:
    @sched.job(queue=name)
    async def load() -> None:
        worker.stop()
        await current_job().aio.save({"row": 5}, "load")

    handle = await load.submit()
    worker = sched.worker(shutdown_timeout=None)
    async with worker:
        await worker.wait()

    job = await handle.get()
    assert (job.state, job.attempts, job.saved_state, job.step) == (JobState.READY, 0, {"row": 5}, "load")


async def test_a_rejected_save_raises_the_clusters_error(sched: AsyncSched, name: str) -> None:
    @sched.job(queue=name, retry={"max_attempts": 1})
    def once() -> str:
        with pytest.raises(SchedError) as error:
            current_job().save(1)
        return error.value.reason

    async with sched.worker():
        assert await (await once.submit()).result() == "INVALID_STATE"


async def test_a_suspended_job_frees_its_slot_and_sends_no_ack(proxy: Proxy, name: str) -> None:
    sched = AsyncSched(proxy.url)

    @sched.job(queue=name)
    def child(fails: bool) -> int:
        if fails:
            raise Fail("no")
        return 7

    def fan_out(step: Step) -> None:
        step.wait_for([child.sync.using(child=f"{fails}").submit(fails) for fails in (False, True)])

    @sched.job(queue=name)
    def parent() -> list[Any]:
        current_job().run_steps({"fan out": fan_out})
        good, bad = current_job().wait_outcome().targets
        with pytest.raises(ResultError):
            bad.result()
        return [good.result(child), bad.status, bad.error, current_job().attempt]

    async with sched.worker(slots=1):
        assert await (await parent.submit()).result() == [7, "FAILED", "no", 1]

    [suspension] = [each for each in proxy.requests if "wait" in each.body and each.path.endswith("/state")]
    assert all("heartbeat" in each.body for each in proxy.requests if f"{each.path}/state" == suspension.path)


async def test_a_coroutine_that_swallows_its_suspension_is_asked_to_stop(sched: AsyncSched, name: str) -> None:
    slow, seen = await sched.submit("slow", delay="1h"), asyncio.Queue[object]()

    @sched.job(queue=name)
    async def swallow() -> None:
        job = current_job()
        with pytest.raises(Suspended):
            await job.aio.suspend(1, [slow])
        try:
            await asyncio.Event().wait()
        finally:
            seen.put_nowait((job.cancelled, job.stop_reason))

    async with sched.worker():
        await swallow.submit()
        assert await seen.get() == (True, StopReason.SUSPENDED)


async def test_a_wait_ends_at_its_timeout_and_cannot_be_repeated_without_a_save(sched: AsyncSched, name: str) -> None:
    slow = await sched.submit("slow", delay="1h")
    seen: list[object] = []

    async def wait(step: AsyncStep) -> None:
        if step.cursor is None:
            await step.save("submitted")
        outcome = await step.wait_for([slow], timeout="1h")
        with pytest.raises(RuntimeError):
            await step.wait_for([slow])
        seen.append((step.cursor, outcome.timed_out, outcome.targets[0].status))

    @sched.job(queue=name)
    async def waiter() -> None:
        await current_job().aio.run_steps({"wait": wait})

    async with sched.worker():
        handle = await waiter.submit()
        job = await eventually(handle.get, lambda job: job.suspended)
        assert (job.step, job.waits_for) == ("wait", (WaitTarget(slow.id, "", "PENDING"),))
        assert (await slow.get()).awaited_by == (handle.id,)
        await handle.reschedule()
        await handle.result()

    assert seen == [("submitted", True, "PENDING")]


@pytest.mark.parametrize("state", [{"done": [], "step": "removed"}, 5])
async def test_a_state_without_a_matching_step_fails_the_attempt(sched: AsyncSched, name: str, state: object) -> None:
    ran: list[Step] = []

    @sched.job(queue=name, retry={"max_attempts": 2, "delays": ["1ms"]})
    def changed() -> None:
        if current_job().attempt == 1:
            current_job().save(state)
            raise RuntimeError
        current_job().run_steps({"new": ran.append})

    async with sched.worker():
        job = await (await changed.submit()).wait()

    assert (job.state, ran) == (JobState.DEAD, [])
    assert f"schedctl job requeue {job.id} --start-over" in job.error


async def test_a_dependent_reads_the_outcomes_of_its_jobs_and_batches(sched: AsyncSched, name: str) -> None:
    @sched.job(queue=name)
    def last() -> list[list[str]]:
        return [[each.job, each.batch, each.status] for each in current_job().parents()]

    first = await sched.submit("first", delay="1h")
    await (await sched.open_batch(name)).close()
    handle = await last.using(after={"jobs": [first], "batches": [name], "on_failure": "RUN"}).submit()
    assert handle.state is JobState.SCHEDULED
    await first.cancel()

    async with sched.worker():
        assert await handle.result() == [[first.id, "", "CANCELLED"], ["", name, "SUCCEEDED"]]


async def test_the_result_of_a_deleted_parent_cannot_be_read(sched: AsyncSched, name: str) -> None:
    @sched.job(queue=name)
    def first() -> int:
        return 7

    @sched.job(queue=name, retry={"max_attempts": 1})
    async def last() -> str:
        await sched.call("POST", "/v1/jobs:delete", {"ids": [name]})
        [parent] = await current_job().aio.parents()
        try:
            return f"{parent.result()}"
        except ResultError:
            return "unreadable"

    await first.using(id=name).submit()
    async with sched.worker():
        assert await (await last.using(after=[name]).submit()).result() == "unreadable"
