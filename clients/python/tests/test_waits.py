"""Dependencies, and steps that wait for existing jobs."""

import asyncio
from contextlib import suppress
from typing import Any

import pytest

from schedclient import (
    AsyncSched,
    Fail,
    JobContext,
    JobState,
    ResultError,
    StepInfo,
    StopReason,
    Suspended,
    WaitTarget,
    current_job,
)

from .support import Proxy, eventually, run_job, saved_steps, saves


async def cancelled_jobs(sched: AsyncSched, count: int) -> list[str]:
    handles = await sched.submit_many([sched.prepare("slow", delay="1h")] * count)
    for handle in handles:
        await handle.cancel()
    return [handle.id for handle in handles]


async def test_a_suspended_job_frees_its_slot_and_sends_no_ack(proxy: Proxy, name: str) -> None:
    sched = AsyncSched(proxy.url)

    @sched.job(queue=name)
    def target(fails: bool) -> int:
        if fails:
            raise Fail("no")
        return 7

    def collect(ids: list[str]) -> list[Any]:
        good, bad = current_job().wait_for(ids).targets
        with pytest.raises(ResultError):
            bad.result()
        return [good.result(target), bad.status, bad.error, current_job().attempt]

    @sched.job(queue=name)
    def waiter() -> list[Any]:
        ids = current_job().step("submit", lambda: [target.sync.submit(fails).id for fails in (False, True)])
        return current_job().step("collect", lambda: collect(ids))

    async with sched.worker(slots=1):
        assert await (await waiter.submit()).result() == [7, "FAILED", "no", 1]

    [suspension] = [each for each in proxy.requests if "wait" in each.body and each.path.endswith("/steps")]
    assert all("heartbeat" in each.body for each in proxy.requests if f"{each.path}/steps" == suspension.path)


async def test_a_coroutine_that_swallows_its_suspension_is_asked_to_stop(sched: AsyncSched, name: str) -> None:
    slow, seen = await sched.submit("slow", delay="1h"), asyncio.Queue[object]()

    async def wait() -> None:
        with pytest.raises(Suspended):
            await current_job().aio.wait_for([slow])

    @sched.job(queue=name)
    async def swallow() -> None:
        job = current_job()
        with pytest.raises(Suspended):
            await job.aio.step("wait", wait)
        try:
            await asyncio.Event().wait()
        finally:
            seen.put_nowait((job.cancelled, job.stop_reason))

    async with sched.worker():
        handle = await swallow.submit()
        assert await seen.get() == (True, StopReason.SUSPENDED)
    assert (await handle.get()).steps == (StepInfo("wait", "WAITING"),)


async def test_a_wait_ends_at_its_timeout(sched: AsyncSched, name: str) -> None:
    slow = await sched.submit("slow", delay="1h")

    async def wait() -> list[object]:
        job = current_job()
        if job.cursor is None:
            await job.aio.save_cursor("submitted")
        outcome = await job.aio.wait_for([slow], timeout="1h")
        return [job.cursor, outcome.timed_out, outcome.targets[0].status]

    @sched.job(queue=name)
    async def waiter() -> list[object]:
        return await current_job().aio.step("wait", wait)

    async with sched.worker():
        handle = await waiter.submit()
        job = await eventually(handle.get, lambda job: job.suspended)
        assert (job.step, job.waits_for) == ("wait", (WaitTarget(slow.id, "", "PENDING"),))
        assert (await slow.get()).awaited_by == (handle.id,)
        await handle.reschedule()
        assert await handle.result() == ["submitted", True, "PENDING"]


@pytest.mark.parametrize("mentioned", ["twice", "run_children()", "WaitOutcome"])
async def test_a_mistake_with_a_wait_fails_the_job_permanently(sched: AsyncSched, name: str, mentioned: str) -> None:
    ids = await cancelled_jobs(sched, 2)
    steps = {
        "twice": lambda: [current_job().wait_for(ids), current_job().wait_for(ids)],
        "run_children()": lambda: current_job().wait_for([ids.pop()]).timed_out,
        "WaitOutcome": lambda: current_job().wait_for(ids),
    }

    def handler(job: JobContext) -> None:
        with suppress(Fail):
            job.step("a", steps[mentioned])

    job = await run_job(sched, name, handler)

    assert (job.state, job.attempts) == (JobState.DEAD, 1)
    assert mentioned in job.error


async def test_a_save_keeps_the_wait_until_its_outcome_was_returned_in_the_requested_order(
    proxy: Proxy, name: str
) -> None:
    sched = AsyncSched(proxy.url)
    ids = await cancelled_jobs(sched, 2)

    def wait() -> None:
        job = current_job()
        job.save_cursor(1)
        ids.reverse()
        assert [each.job for each in job.wait_for(ids).targets] == ids
        job.save_cursor(2)

    await run_job(sched, name, lambda job: job.step("a", wait))

    assert saved_steps(proxy) == ["a started 1", "a waiting 1", "a waiting 1", "a started 2", "a finished"]


@pytest.mark.parametrize("is_async", [False, True])
@pytest.mark.parametrize(("succeeds", "suspensions"), [(True, 1), (False, 2)])
async def test_a_failed_step_waits_again_only_if_a_target_did_not_succeed(
    proxy: Proxy, name: str, is_async: bool, succeeds: bool, suspensions: int
) -> None:
    sched = AsyncSched(proxy.url)
    target = await sched.job("t", queue=name, max_attempts=1)(lambda: 1 / succeeds).submit()

    def fail() -> None:
        raise KeyError(current_job().wait_for([target]))

    async def fail_async() -> None:
        raise KeyError(await current_job().aio.wait_for([target]))

    async def handler(job: JobContext) -> None:
        await (job.aio.step("a", fail_async) if is_async else asyncio.to_thread(job.step, "a", fail))

    job = await run_job(sched, name, handler)

    assert (job.state, job.attempts) == (JobState.DEAD, 2)
    assert sum("wait" in each for each in saves(proxy)) == suspensions


async def test_a_waiting_step_waits_again_after_an_inserted_step_has_waited(sched: AsyncSched, name: str) -> None:
    first, second = await cancelled_jobs(sched, 2)

    def handler(job: JobContext) -> None:
        assert job.step("new", lambda: job.wait_for([first]).targets[0].job) == first
        assert job.step("old", lambda: [job.cursor, job.wait_for([second]).targets[0].job]) == [3, second]

    job = await run_job(sched, name, handler, state='{"steps":[["old","waiting",3]]}')

    assert (job.state, job.error) == (JobState.SUCCEEDED, "")


async def test_a_waiting_step_waits_again_if_the_cluster_has_no_outcome(sched: AsyncSched, name: str) -> None:
    ids = await cancelled_jobs(sched, 1)

    def handler(job: JobContext) -> None:
        assert job.step("a", lambda: job.wait_for(ids).targets[0].status) == "CANCELLED"

    job = await run_job(sched, name, handler, state='{"steps":[["a","waiting"]]}')

    assert (job.state, job.error) == (JobState.SUCCEEDED, "")


async def test_a_dependent_reads_the_outcomes_of_its_jobs_and_batches(sched: AsyncSched, name: str) -> None:
    @sched.job(queue=name)
    def last() -> list[list[str]]:
        return [[each.job, each.batch, each.status] for each in current_job().dependencies()]

    first = await sched.submit("first", delay="1h")
    await (await sched.open_batch(name)).close()
    handle = await last.using(after={"jobs": [first], "batches": [name]}, on_dependency_failure="RUN").submit()
    assert handle.state is JobState.SCHEDULED
    await first.cancel()

    async with sched.worker():
        assert await handle.result() == [[first.id, "", "CANCELLED"], ["", name, "SUCCEEDED"]]


async def test_the_result_of_a_deleted_dependency_cannot_be_read(sched: AsyncSched, name: str) -> None:
    @sched.job(queue=name)
    def first() -> int:
        return 7

    @sched.job(queue=name, max_attempts=1)
    async def last() -> str:
        await sched.call("POST", "/v1/jobs:delete", {"ids": [name]})
        [dependency] = await current_job().aio.dependencies()
        try:
            return f"{dependency.result()}"
        except ResultError:
            return "unreadable"

    await first.using(id=name).submit()
    async with sched.worker():
        assert await (await last.using(after=[name]).submit()).result() == "unreadable"
