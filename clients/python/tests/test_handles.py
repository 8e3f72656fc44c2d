"""Handles of jobs and batches, and jobs by key."""

import asyncio
import contextlib
import threading
from collections.abc import AsyncGenerator, Awaitable, Callable
from datetime import UTC, datetime
from typing import Any

import pytest

from schedclient import AsyncSched, BatchState, Fail, JobFailedError, JobState, Sched, SchedError, _io, current_job

from .support import Proxy, resolve


@pytest.mark.parametrize("suffix", ["", "/a b?c#d%2F", ":watch"])
def test_a_job_is_rescheduled_cancelled_and_watched(url: str, name: str, suffix: str) -> None:
    sched, due = Sched(url), datetime(2040, 1, 1, tzinfo=UTC)
    handle = sched.submit("t", id=name + suffix, delay="1h")

    assert handle.reschedule(due=due) is JobState.SCHEDULED
    assert handle.get().due_at == due
    updates = handle.watch()
    assert next(updates).state is JobState.SCHEDULED
    assert handle.cancel() is JobState.CANCELLED
    assert list(updates)[-1].state is JobState.CANCELLED
    with pytest.raises(JobFailedError) as error:
        handle.result()
    assert error.value.job.state is JobState.CANCELLED


@pytest.mark.parametrize("kind", [Sched, AsyncSched])
async def test_a_job_is_read_rescheduled_and_cancelled_by_its_id(url: str, name: str, kind: type) -> None:
    sched, due, id = kind(url), datetime(2040, 1, 1, tzinfo=UTC), f"{name}/a b?"
    handle = await AsyncSched(url).submit("t", id=id, delay="1h")

    assert await resolve(sched.reschedule(id, due=due)) is JobState.SCHEDULED
    assert (await resolve(sched.get(id))).due_at == due
    assert await resolve(sched.cancel(handle)) is JobState.CANCELLED
    assert (await resolve(sched.wait(id))).finished_at is not None
    updates = sched.watch(id)
    assert (next(updates) if kind is Sched else await anext(updates)).state is JobState.CANCELLED
    with pytest.raises(JobFailedError):
        await resolve(sched.result(id))


@pytest.mark.parametrize("kind", [Sched, AsyncSched])
@pytest.mark.parametrize("start_over", [False, True])
async def test_a_dead_job_is_requeued_by_its_id(sched: AsyncSched, name: str, kind: type, start_over: bool) -> None:
    steps: list[int] = []
    errors = [Fail()]
    client: Any = sched.sync if kind is Sched else sched

    @sched.job(queue=name)
    def flaky() -> int:
        current_job().step("count", lambda: steps.append(1))
        if errors:
            raise errors.pop()
        return len(steps)

    async with sched.worker():
        assert (job := await (await flaky.submit()).wait()).state is JobState.DEAD
        assert await resolve(client.requeue(job.id, start_over=start_over)) is not JobState.DEAD
        assert await resolve(client.result(job.id)) == 1 + start_over


async def test_a_missing_job_is_an_error(sched: AsyncSched, name: str) -> None:
    actions: list[Callable[[str], Awaitable[object]]] = [sched.get, sched.wait, sched.result, sched.cancel]
    actions += [sched.requeue, sched.reschedule, lambda id: anext(sched.watch(id))]
    for action in actions:
        with pytest.raises(SchedError) as error:
            await action(name)
        assert error.value.reason == "JOB_NOT_FOUND"


async def test_a_job_in_an_ordered_queue_names_the_job_it_is_behind(sched: AsyncSched, name: str) -> None:
    await sched.call("PUT", f"/v1/queues/{name}", {"ordering": "BLOCK"})
    first = await sched.submit("t", queue=name, key="k")
    second = await sched.submit("t", queue=name, key="k")

    assert (await first.get()).behind is None
    assert (await second.get()).behind == first.id


async def test_a_timeout_ends_only_the_wait(sched: AsyncSched) -> None:
    handle = await sched.submit("t", delay="1h")

    with pytest.raises(TimeoutError):
        await handle.result(timeout=0.05)

    assert (await handle.get()).state is JobState.SCHEDULED


async def test_waiting_is_a_long_poll_that_outlasts_the_request_timeout(proxy: Proxy, sched: AsyncSched) -> None:
    handle = await sched.submit("t", delay="1h")
    retried = asyncio.Event()
    proxy.fault = lambda _: "lose request" if len(proxy.requests) < 3 else retried.set()

    waiting = asyncio.create_task(AsyncSched(proxy.url, timeout=0.001).wait(handle.id))
    await retried.wait()
    await handle.cancel()

    assert (await waiting).state is JobState.CANCELLED
    assert len(proxy.requests) == 3


async def test_a_watch_resumes_after_its_stream_is_cut(proxy: Proxy) -> None:
    handle = await AsyncSched(proxy.url).submit("t", delay="1h")
    proxy.once("cut stream", lambda request: request.path.endswith(":watch"))

    async for _ in handle.watch():
        await handle.cancel()

    assert handle.state is JobState.CANCELLED
    assert sum(request.path.endswith(":watch") for request in proxy.requests) == 2


async def test_a_watch_that_is_cancelled_as_an_update_arrives_is_closed() -> None:
    loop, closed = asyncio.get_running_loop(), threading.Event()

    async def updates() -> AsyncGenerator[int, None]:
        try:
            loop.call_soon_threadsafe(watching.cancel)
            yield 1
        finally:
            closed.set()

    async def watch(items: AsyncGenerator[int, None]) -> None:
        await anext(_io.run_each(items, contextlib.nullcontext))

    # This reference stands for the task's traceback.
    items = updates()
    watching = asyncio.create_task(watch(items))
    await asyncio.wait([watching])

    assert watching.cancelled()
    assert await asyncio.to_thread(closed.wait, 20)


async def test_a_reschedule_whose_response_is_lost_is_not_repeated(proxy: Proxy) -> None:
    handle = await AsyncSched(proxy.url).submit("t", delay="1h")
    proxy.once("lose response", lambda _: True)

    with pytest.raises(SchedError):
        await handle.reschedule(delay="2h")

    assert len(proxy.requests) == 2


async def test_a_raw_delete_of_a_unique_key_whose_response_is_lost_is_not_repeated(proxy: Proxy, name: str) -> None:
    sched = AsyncSched(proxy.url)
    await sched.submit("t", unique_key=name, delay="1h")
    proxy.once("lose response", lambda _: True)

    with pytest.raises(SchedError):
        await sched.call("DELETE", f"/v1/unique-keys/{name}")

    assert [request.path for request in proxy.requests[1:]] == [f"/v1/unique-keys/{name}"]


async def test_a_raw_submission_without_an_id_creates_one_job_after_a_lost_response(proxy: Proxy, name: str) -> None:
    proxy.once("lose response", lambda _: True)

    response = await AsyncSched(proxy.url).call("POST", "/v1/jobs", {"type": "t", "queue": name})

    assert response["duplicate"]


async def test_a_cancel_by_unique_key_whose_response_is_lost_is_not_repeated(proxy: Proxy, name: str) -> None:
    sched = AsyncSched(proxy.url)
    handle = await sched.submit("t", unique_key=name, delay="1h")
    proxy.once("lose response", lambda _: True)

    with pytest.raises(SchedError) as raised:
        await sched.cancel_by_unique_key(name)

    assert raised.value.code == 14
    assert [request.path for request in proxy.requests[1:]] == ["/v1/unique-keys:cancel"]
    assert (await handle.get()).state is JobState.CANCELLED


async def test_set_replaces_the_waiting_job_and_the_key_is_reusable(sched: AsyncSched, name: str) -> None:
    @sched.job(delay="1h")
    def remind(key: str) -> None:
        pass

    key = f"{name}/1"
    first, second = await remind.set_by_unique_key(key, key="a"), await remind.set_by_unique_key(key, key="b")

    assert (await first.get()).state is JobState.CANCELLED
    assert (found := await sched.find_by_unique_key(key))
    assert (found.id, found.state) == (second.id, JobState.SCHEDULED)
    assert await sched.cancel_by_unique_key(key) == [second.id]
    assert sched.sync.find_by_unique_key(key) is None
    assert sched.sync.cancel_by_unique_key(key) == []
    assert remind.sync.set_by_unique_key(key, "c").state is JobState.SCHEDULED


async def test_concurrent_sets_of_one_key_leave_one_job(sched: AsyncSched, name: str) -> None:
    handles = await asyncio.gather(
        *(sched.set_by_unique_key(name, sched.prepare("t", n, delay="1h")) for n in range(20))
    )

    assert [(await handle.get()).state for handle in handles].count(JobState.SCHEDULED) == 1


async def test_a_batch_resumes_and_finishes_with_its_follow_up(sched: AsyncSched, name: str) -> None:
    reported = asyncio.Event()

    @sched.job(queue=name)
    async def send(to: str) -> None:
        pass

    @sched.job(queue=name)
    async def report() -> None:
        reported.set()

    for readers, duplicates in (("a", [False]), ("ab", [True, False])):
        batch = await sched.open_batch(name, on_success=report.prepare())
        handles = await batch.submit_many(send.using(id=reader).prepare(reader) for reader in readers)
        assert [handle.duplicate for handle in handles] == duplicates
    await batch.close()
    async with sched.worker():
        updates = [update async for update in batch.watch()]
        await reported.wait()

    assert (updates[-1].state, updates[-1].failed) == (BatchState.DONE, False)
    assert (await batch.wait()).counts == {JobState.SUCCEEDED: 2}


def test_cancelling_a_batch_cancels_its_jobs(url: str, name: str) -> None:
    sched = Sched(url)
    batch = sched.open_batch(name)
    handle = batch.submit(sched.prepare("t", id="1", delay="1h"))
    assert (batch.get().state, next(batch.watch()).jobs) == (BatchState.OPEN, 1)

    batch.cancel()

    assert (batch.wait().state, handle.wait().state) == (BatchState.CANCELLED, JobState.CANCELLED)
