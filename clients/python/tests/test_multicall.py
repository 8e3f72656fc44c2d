"""Concurrent calls share requests, and each behaves as if it were alone."""

import asyncio
import json
import threading
from collections.abc import Coroutine
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from schedclient import AsyncSched, JobState, SchedError, _io, _multicall, _transport
from schedclient._events import EventParser

from .support import Fault, Proxy, Request

MULTICALL = "/v1/multicall"


async def submit(sched: AsyncSched, name: str, count: int = 3) -> list[str]:
    jobs = await sched.submit_many(sched.prepare("t", id=f"{name}-{i}", delay="1h") for i in range(count))
    return [job.id for job in jobs]


def start_together(*calls: Coroutine[Any, Any, Any]) -> list[asyncio.Task[Any]]:
    """Holds the I/O thread until all calls have reached it."""
    reached = threading.Event()
    _io.io_thread().inbox.post(reached.wait)
    tasks = [asyncio.create_task(call) for call in calls]
    asyncio.get_running_loop().call_soon(reached.set)
    return tasks


async def together(*calls: Coroutine[Any, Any, Any]) -> list[Any]:
    return await asyncio.gather(*start_together(*calls), return_exceptions=True)


def paths(proxy: Proxy) -> list[str]:
    return [each.path for each in proxy.requests]


def is_multicall(request: Request) -> bool:
    return request.path == MULTICALL


class Stall:
    """Holds the calls about one job in the proxy."""

    def __init__(self, proxy: Proxy, job_id: str) -> None:
        self.started, self.released, self.aborted = asyncio.Event(), asyncio.Event(), asyncio.Event()
        proxy.hold = lambda request: self._wait() if job_id in request.path else None

    async def _wait(self) -> None:
        self.started.set()
        try:
            await self.released.wait()
        except asyncio.CancelledError:
            self.aborted.set()
            raise


async def test_calls_share_a_request_and_each_gets_its_own_outcome(sched: AsyncSched, proxy: Proxy, name: str) -> None:
    client, ids, proxy.unpacks_multicalls = AsyncSched(proxy.url), await submit(sched, name), False

    read, missing, cancelled = await together(client.get(ids[0]), client.get(f"{name}/?"), client.cancel(ids[1]))

    assert (read.id, missing.reason, cancelled) == (ids[0], "JOB_NOT_FOUND", JobState.CANCELLED)
    assert paths(proxy) == [MULTICALL]


async def test_threads_share_requests(sched: AsyncSched, proxy: Proxy, name: str) -> None:
    client, ids = AsyncSched(proxy.url).sync, await submit(sched, name, 200)

    with ThreadPoolExecutor(50) as threads:
        jobs = await asyncio.gather(*(asyncio.wrap_future(threads.submit(client.get, each)) for each in ids))

    assert [job.id for job in jobs] == ids
    assert any(each.is_shared for each in proxy.requests)


async def test_a_lone_call_takes_its_own_route(sched: AsyncSched, proxy: Proxy, name: str) -> None:
    ids, proxy.unpacks_multicalls = await submit(sched, name), False

    await AsyncSched(proxy.url).get(ids[0])

    assert paths(proxy) == [f"/v1/jobs/{ids[0]}"]


async def test_long_large_unsafe_and_generic_calls_stay_alone(sched: AsyncSched, proxy: Proxy, name: str) -> None:
    client, ids = AsyncSched(proxy.url), await submit(sched, name)
    await sched.cancel(ids[0])

    await together(
        client.wait(ids[0]),
        client.signal(ids[1], "large", "x" * 16_384),
        client.call("GET", "/v1/queues"),
        client.reschedule(ids[1]),
        client.submit("t", delay="1h"),
        client.get(ids[2]),
        client.get(ids[2]),
    )

    assert len(proxy.requests) == 7
    assert [each.path for each in proxy.requests if each.is_shared] == [f"/v1/jobs/{ids[2]}"] * 2


async def test_a_multicall_stays_within_its_limits(sched: AsyncSched, proxy: Proxy, name: str) -> None:
    client, ids, proxy.unpacks_multicalls = AsyncSched(proxy.url), await submit(sched, name, 60), False

    await together(*(client.get(ids[0]) for _ in range(300)))
    await together(*(client.signal(each, "s", "x" * 10_000) for each in ids))

    assert [len(each.body["calls"]) for each in proxy.requests].count(256) == 1
    assert 490 << 10 < max(len(json.dumps(each.body, separators=(",", ":"))) for each in proxy.requests) <= 512 << 10


@pytest.mark.parametrize("fault", ["not found", "too large"])
async def test_calls_are_sent_alone_after_a_rejected_multicall(
    sched: AsyncSched, proxy: Proxy, name: str, fault: Fault
) -> None:
    client, ids, proxy.unpacks_multicalls = AsyncSched(proxy.url), await submit(sched, name), False
    proxy.once(fault, is_multicall)

    states = await together(*map(client.cancel, ids))
    jobs = await together(*map(client.get, ids))

    assert states == [job.state for job in jobs] == [JobState.CANCELLED] * 3
    assert paths(proxy).count(MULTICALL) == 1


async def test_a_lost_response_repeats_calls_with_their_numbers(sched: AsyncSched, proxy: Proxy, name: str) -> None:
    client, ids, proxy.unpacks_multicalls = AsyncSched(proxy.url), await submit(sched, name), False
    proxy.once("lose response", is_multicall)

    assert await together(*map(client.cancel, ids)) == [JobState.CANCELLED] * 3

    lost, *repeated = [[call["number"] for call in it.body.get("calls", ())] or [it.call_id] for it in proxy.requests]
    assert sorted(number for each in repeated for number in each) == sorted(lost)


async def test_a_response_without_results_is_a_failed_attempt(sched: AsyncSched, proxy: Proxy, name: str) -> None:
    client, ids, proxy.unpacks_multicalls = AsyncSched(proxy.url), await submit(sched, name), False
    proxy.once({}, is_multicall)

    jobs = await together(*map(client.get, ids))

    assert ([job.id for job in jobs], paths(proxy)[0]) == (ids, MULTICALL)
    assert len(proxy.requests) > 1


async def test_stalled_calls_delay_no_other_call(
    sched: AsyncSched, proxy: Proxy, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_transport, "RESPONSE_SECONDS", 1_000)
    client, ids = AsyncSched(proxy.url, timeout=1_000), await submit(sched, name)
    stall, stalled = Stall(proxy, ids[0]), []
    for _ in range(_multicall.MAX_REQUESTS + 1):
        stall.started.clear()
        stalled += start_together(client.get(ids[0]), client.get(ids[0]))
        await stall.started.wait()

    slow, fast = start_together(client.get(ids[0]), client.get(ids[1]))

    assert (await fast).id == ids[1]
    stall.released.set()
    assert {job.id for job in await asyncio.gather(slow, *stalled)} == {ids[0]}


async def test_a_call_that_is_cancelled_before_it_is_sent_is_dropped(
    sched: AsyncSched, proxy: Proxy, name: str
) -> None:
    client, ids = AsyncSched(proxy.url), await submit(sched, name)

    async def cancel_one() -> None:
        calls = [asyncio.create_task(client._core.transport.call("GET", f"/v1/jobs/{each}")) for each in ids]
        asyncio.get_running_loop().call_soon(calls[0].cancel)
        await asyncio.gather(*calls[1:])

    await _io.run(cancel_one())

    assert sorted(paths(proxy)) == [f"/v1/jobs/{each}" for each in ids[1:]]


async def test_a_cancelled_call_affects_no_other_call(sched: AsyncSched, proxy: Proxy, name: str) -> None:
    client, ids = AsyncSched(proxy.url), await submit(sched, name)
    stall = Stall(proxy, ids[0])
    cancelled, kept = start_together(client.get(ids[0]), client.get(ids[0]))
    await stall.started.wait()

    cancelled.cancel()
    await client.get(ids[1])
    stall.released.set()

    assert ((await kept).id, len(proxy.requests), stall.aborted.is_set()) == (ids[0], 3, False)


async def test_a_request_is_aborted_when_its_last_caller_leaves(
    sched: AsyncSched, proxy: Proxy, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_transport, "RESPONSE_SECONDS", 1_000)
    client, ids = AsyncSched(proxy.url, timeout=1_000), await submit(sched, name)
    stall = Stall(proxy, ids[0])
    slow, fast = start_together(client.get(ids[0]), client.get(ids[1]))
    await fast

    slow.cancel()

    await stall.aborted.wait()


async def test_a_call_times_out_without_the_others_of_its_request(
    sched: AsyncSched, proxy: Proxy, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_transport, "RESPONSE_SECONDS", 1_000)
    transport, ids = AsyncSched(proxy.url)._core.transport, await submit(sched, name)
    stall, path = Stall(proxy, ids[0]), f"/v1/jobs/{ids[0]}"
    short, long = start_together(*(_io.run(transport.call("GET", path, timeout=each)) for each in (0.3, 1_000)))

    with pytest.raises(SchedError) as raised:
        await short
    stall.released.set()

    assert (raised.value.transient, (await long)["id"], stall.aborted.is_set()) == (True, ids[0], False)


async def test_shared_calls_use_the_namespace_of_their_client(sched: AsyncSched, proxy: Proxy, name: str) -> None:
    client, ids = AsyncSched(proxy.url, namespace=name), await submit(sched, name)
    proxy.unpacks_multicalls = False

    errors = await together(*map(client.get, ids))

    assert ({error.reason for error in errors}, paths(proxy)) == ({"NAMESPACE_NOT_FOUND"}, [MULTICALL])


async def test_the_leader_that_a_multicall_names_is_checked(sched: AsyncSched, proxy: Proxy, name: str) -> None:
    async with Proxy(proxy.url) as follower:
        follower.headers = {"sched-leader": proxy.url.removeprefix("http://"), "sched-cluster-id": "c"}
        client, ids = AsyncSched([follower.url, proxy.url]), await submit(sched, name)
        check = Stall(proxy, "/health/leader")

        await together(*map(client.get, ids))

        await check.started.wait()
        check.released.set()


@pytest.mark.parametrize("location", ["", "/prefix", "/413", "/reset", "/403"])
async def test_a_burst_of_calls_passes_nginx(sched: AsyncSched, nginx: str, name: str, location: str) -> None:
    client, ids = AsyncSched(nginx + location), await submit(sched, name, 60)

    assert await together(*(client.signal(each, "s", "x" * 10_000) for each in ids)) == [None] * 60
    assert [job.signals for job in await together(*map(client.get, ids))] == [("s",)] * 60


@pytest.mark.parametrize("size", [1, 7, 100])
def test_events_are_parsed_from_pieces_of_any_size(size: int) -> None:
    stream, parser = ': ping\r\n\r\ndata: {"a":"é"}\r\n\r\ndata: {"b":2}\n\ndata: {"cut'.encode(), EventParser()

    events = [event for at in range(0, len(stream), size) for event in parser.parse(stream[at : at + size])]

    assert events == [{"a": "é"}, {"b": 2}]
