"""Behind a real nginx, a job that would succeed alone also succeeds in a shared request."""

import asyncio
import json

import pytest

from schedclient import AsyncSched, SchedError, SubmitManyError, current_job

from .support import FAST_RETRY, Proxy, eventually, list_jobs

PAYLOAD = "x" * 1_500


@pytest.mark.parametrize("location", ["", "/413", "/reset", "/403"])
async def test_a_burst_of_submissions_is_stored(sched: AsyncSched, nginx: str, name: str, location: str) -> None:
    client = AsyncSched(nginx + location)

    await asyncio.gather(*(client.submit("t", PAYLOAD, queue=name) for _ in range(1_000)))
    await client.submit_many(client.prepare("t", PAYLOAD, queue=name) for _ in range(1_000))

    assert len(await list_jobs(sched, queue=name)) == 2_000


async def test_a_shared_request_stays_within_512_kib(proxy: Proxy, name: str) -> None:
    client = AsyncSched(proxy.url)

    await asyncio.gather(*(client.submit("t", PAYLOAD, queue=name) for _ in range(1_000)))

    assert 500 << 10 < max(len(json.dumps(each.body, separators=(",", ":"))) for each in proxy.requests) <= 512 << 10


async def test_only_the_job_that_exceeds_the_limit_alone_fails(nginx: str, name: str) -> None:
    client = AsyncSched(f"{nginx}/413")

    # JSON escapes a control character with six bytes.
    payloads = ["small", "\x01" * 60_000, "small"]
    with pytest.raises(SubmitManyError) as raised:
        await client.submit_many(client.prepare("t", each, queue=name, content_type="text/plain") for each in payloads)

    reasons = [each.reason if isinstance(each, SchedError) else "" for each in raised.value.results]
    assert reasons == ["", "MESSAGE_TOO_LARGE", ""]


@pytest.mark.parametrize("location", ["", "/reset"])
async def test_large_children_are_submitted(nginx: str, name: str, location: str) -> None:
    client = AsyncSched(nginx + location)

    @client.job(queue=name)
    async def measure(text: str) -> int:
        return len(text)

    @client.job(queue=name, **FAST_RETRY)
    async def parent() -> int:
        return sum(await current_job().aio.run_children("all", [measure.prepare("x" * 40_000)] * 30))

    async with client.worker():
        assert await (await parent.submit()).result() == 30 * 40_000


@pytest.mark.parametrize("location", ["", "/413", "/reset"])
async def test_a_large_schedule_set_is_applied_and_pauses_only_undeclared_schedules(
    sched: AsyncSched, nginx: str, name: str, location: str
) -> None:
    async def deploy(numbers: range, expected: list[str]) -> None:
        client = AsyncSched(nginx + location, name=name)
        for number in numbers:
            client.schedule(f"{name}-{number:02}", client.prepare("t", "x" * 40_000), cron="0 0 1 1 *")
        async with client.worker():
            await eventually(states, expected.__eq__)

    async def states() -> list[str]:
        schedules = [each async for each in sched.list_schedules(labels={"sched/set": name})]
        return [each.state for each in sorted(schedules, key=lambda each: each.name)]

    await deploy(range(30), ["ACTIVE"] * 30)
    await deploy(range(1, 31), ["PAUSED"] + ["ACTIVE"] * 30)


async def test_a_watch_is_not_buffered(nginx: str, name: str) -> None:
    handle = await AsyncSched(nginx).submit("t", queue=name)

    states = []
    async for job in handle.watch():
        states.append(job.state.name)
        if not job.finished:
            await handle.cancel()

    assert states == ["READY", "CANCELLED"]
