"""Which errors the client retries."""

import asyncio
import contextlib
from typing import Any

import pytest
from aiohttp import ClientResponse, web
from aiohttp.test_utils import RawTestServer

from schedclient import AsyncSched, SchedError, _io, _transport


async def count_requests(method: str, path: str, status: int, body: dict[str, Any] | None) -> int:
    """Makes one call to a server that fails the first request."""
    requests = 0

    async def respond(_: web.BaseRequest) -> web.Response:
        nonlocal requests
        requests += 1
        if requests > 1:
            return web.json_response({})
        return web.json_response({**body, "message": "No."}, status=status) if body else web.Response(status=status)

    async with RawTestServer(respond) as server:
        with contextlib.suppress(SchedError):
            await AsyncSched(str(server.make_url(""))).call(method, path)
    return requests


@pytest.mark.parametrize(
    ("status", "body", "is_retried"),
    [
        (429, {"code": 8, "reason": "OVERLOADED"}, True),
        (429, {"code": 8, "reason": "QUOTA_EXCEEDED"}, False),
        (429, {"code": 8, "reason": "DISK_FULL"}, False),
        (429, {"code": 8, "reason": "FROM_A_NEWER_NODE"}, False),
        (503, {"code": 14, "reason": "FROM_A_NEWER_NODE"}, True),
        (429, None, True),
        (500, None, False),
        (502, None, True),
        (502, {"code": 502}, True),
    ],
)
async def test_the_reason_or_else_the_status_decides_a_retry(
    status: int, body: dict[str, Any] | None, is_retried: bool
) -> None:
    assert await count_requests("GET", "/v1/queues", status, body) == (2 if is_retried else 1)


@pytest.mark.parametrize(("reason", "requests"), [("NO_LEADER", 2), ("STOPPING", 1), ("FROM_A_NEWER_NODE", 1)])
async def test_a_non_idempotent_request_is_repeated_only_if_it_had_no_effect(reason: str, requests: int) -> None:
    assert await count_requests("POST", "/v1/jobs:requeue", 503, {"code": 14, "reason": reason}) == requests


@pytest.mark.parametrize("stage", ["headers", "body"])
async def test_a_stalled_response_is_retried_on_a_new_connection(stage: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_transport, "RESPONSE_SECONDS", 0.5)
    connections: list[object] = []
    finished = asyncio.Event()

    async def respond(request: web.BaseRequest) -> web.StreamResponse:
        connections.append(request.transport)
        if len(connections) > 1:
            return web.json_response({"revision": 1})
        response = web.StreamResponse()
        if stage == "body":
            await response.prepare(request)
            await response.write(b"{")
        await finished.wait()
        return response

    async with RawTestServer(respond) as server:
        try:
            result = await AsyncSched(str(server.make_url(""))).call("GET", "/v1/queues")
        finally:
            finished.set()

    assert result == {"revision": 1}
    assert connections[0] is not connections[-1]


@pytest.mark.parametrize("is_watch", [False, True])
async def test_the_only_node_that_is_up_is_soon_reached(sched: AsyncSched, url: str, name: str, is_watch: bool) -> None:
    await (await sched.submit("t", id=name, delay="1h")).cancel()

    # A whole delay before each of these nodes would add up to a minute.
    client = AsyncSched([*["http://127.0.0.1:1"] * 100, url])
    async with asyncio.timeout(20):
        jobs = [job async for job in client.watch(name)] if is_watch else [await client.get(name)]

    assert [job.id for job in jobs] == [name]


@pytest.mark.parametrize("endpoints", [1, 2])
async def test_a_watch_that_is_cancelled_closes_the_stream(
    sched: AsyncSched, url: str, name: str, endpoints: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    await sched.submit("t", id=name, delay="1h")
    transport = AsyncSched([url] * endpoints)._core.transport
    open_stream = transport._open

    async def is_closed_after_cancellation() -> bool:
        responses: list[ClientResponse] = []

        async def open_and_record(*arguments: Any) -> ClientResponse:
            responses.append(await open_stream(*arguments))
            return responses[0]

        monkeypatch.setattr(transport, "_open", open_and_record)
        await anext(events := transport.events(f"/v1/jobs/{name}:watch"))
        watch = asyncio.ensure_future(anext(events))
        asyncio.get_running_loop().call_soon(watch.cancel)
        with pytest.raises(asyncio.CancelledError):
            await watch
        return responses[0].closed

    assert await _io.run(is_closed_after_cancellation())
