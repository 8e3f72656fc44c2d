"""Helpers for the tests."""

import asyncio
import inspect
import json
import os
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import uuid
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import asynccontextmanager, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Literal, Self, TypeVar
from urllib.parse import urlencode

import aiohttp
import pytest
from aiohttp import web
from yarl import URL

from schedclient import AsyncSched, JobContext, JobInfo, JobState, SchedError, current_job

T = TypeVar("T")

SOURCE = Path(__file__).parents[1] / "src"

FAST_RETRY: dict[str, Any] = {"max_attempts": 2, "retry_delays": ["1ms"]}


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


async def resolve(value: Any) -> Any:
    return await value if inspect.isawaitable(value) else value


async def eventually(read: Callable[[], Awaitable[T]], holds: Callable[[T], object] = bool) -> T:
    """Polls until the condition holds. The test's timeout is the limit."""
    while not holds(value := await read()):  # noqa: ASYNC110
        await asyncio.sleep(0.05)
    return value


async def list_jobs(sched: AsyncSched, **query: str) -> list[dict[str, Any]]:
    jobs, token = [], ""
    while True:
        page = await sched.call("GET", f"/v1/jobs?{urlencode(query)}&page_size=1000&page_token={token}")
        jobs += page["jobs"]
        if not (token := page.get("next_page_token", "")):
            return jobs


async def run_job(
    sched: AsyncSched,
    name: str,
    handler: Callable[[JobContext], Any],
    *,
    max_attempts: int = 2,
    state: str | None = None,
    slots: int = 4,
    until: Callable[[JobInfo], object] | None = None,
) -> JobInfo:
    """Runs a job until it has finished. ``name`` is its ID and its queue, and ``state`` its initial saved state."""

    def blocking() -> None:
        handler(current_job())

    async def coroutine() -> None:
        await handler(current_job())

    function: Callable[[], Any] = coroutine if inspect.iscoroutinefunction(handler) else blocking
    handle = (
        await sched.job("handler", queue=name, **FAST_RETRY)(function)
        .using(id=name, max_attempts=max_attempts)
        .submit()
    )
    if state is not None:
        poll = {"session": str(uuid.uuid4()), "capabilities": ["saved_state"], "wait": "30s"}
        [leased] = (await sched.call("POST", f"/v1/queues/{name}:poll", poll))["jobs"]
        await sched.call("POST", f"/v1/leases/{leased['lease']}/state", {"number": 1, "state": state})
        await sched.call("POST", f"/v1/leases/{leased['lease']}", {"release": True})
    async with sched.worker(queues=[name], slots=slots):
        return await (eventually(handle.get, until) if until else handle.wait())


def waits_for_a_build(job: JobInfo) -> bool:
    return job.state is JobState.SCHEDULED and job.raw["history"][0]["outcome"] == "UNSUPPORTED"


@asynccontextmanager
async def python(url: str, directory: Path, *arguments: str) -> AsyncIterator[asyncio.subprocess.Process]:
    """Runs a Python process that can import the client. Its output and errors share one pipe."""
    process = await asyncio.create_subprocess_exec(
        sys.executable,
        "-u",
        *arguments,
        cwd=directory,
        env=os.environ | {"PYTHONPATH": str(SOURCE), "SCHED_ENDPOINTS": url},
        stdin=asyncio.subprocess.PIPE,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.STDOUT,
    )
    try:
        yield process
    finally:
        if process.returncode is None:
            process.kill()
        print((await process.communicate())[0].decode())


@contextmanager
def run_nginx(url: str, directory: Path) -> Iterator[str]:
    """Yields the URL at once. Clients retry until nginx listens."""
    address = f"127.0.0.1:{free_port()}"
    template = (SOURCE.parents[2] / "tests" / "nginx.conf").read_text()
    (directory / "nginx.conf").write_text(template.replace("@ADDRESS@", address).replace("@NODE@", url))

    # After a timeout, pytest exits without any cleanup.
    command = ["setpriv", "--pdeathsig", "KILL", "/usr/sbin/nginx", "-p", str(directory), "-c", "nginx.conf"]
    with subprocess.Popen(command) as process:
        try:
            yield f"http://{address}"
        finally:
            process.kill()


@contextmanager
def run_postgres() -> Iterator[tuple[int, Callable[[], object]]]:
    """Yields the port of a new PostgreSQL server, and a function that restarts it."""
    found = shutil.which("initdb") or max(map(str, Path("/usr/lib/postgresql").glob("*/bin/initdb")), default=None)
    programs = Path(found or pytest.fail("PostgreSQL is not installed. Run .ci/install.")).parent
    user, port = "postgres" if os.geteuid() == 0 else None, free_port()  # PostgreSQL does not run as root.
    options = f"-p {port} -c listen_addresses=127.0.0.1 -c unix_socket_directories='' -c fsync=off"
    with tempfile.TemporaryDirectory() as data:

        def run(program: str, *arguments: str) -> None:
            subprocess.run([programs / program, "-D", data, *arguments], user=user, cwd=data, check=True)

        if user:
            shutil.chown(data, user)
        run("initdb", "--auth", "trust", "--username", "postgres", "--no-sync")
        run("pg_ctl", "start", "--log", "log", "--options", options)
        try:
            yield port, lambda: run("pg_ctl", "restart", "--log", "log")
        finally:
            run("pg_ctl", "stop")


async def read_until(process: asyncio.subprocess.Process, text: str) -> None:
    assert process.stdout is not None
    await process.stdout.readuntil(text.encode())


@dataclass
class Request:
    path: str
    body: dict[str, Any]
    authorization: str
    call_id: str = "0"
    is_shared: bool = False

    def count_acks(self, kind: str) -> int:
        """Counts the acks of a kind, such as "success", whether they share the request or not."""
        return sum(kind in ack for ack in self.body.get("acks", [self.body]))


Fault = Literal["lose request", "lose response", "cut stream", "too large", "not found"] | SchedError | dict[str, Any]
"""A dictionary is the response, in place of the node's."""


# What the client makes of the proxy's own responses.
_PROXY_ERRORS = {
    404: {"code": 2, "message": "HTTP 404"},
    413: {"code": 8, "reason": "MESSAGE_TOO_LARGE", "message": "HTTP 413"},
    503: {"code": 14, "message": "HTTP 503"},
    504: {"code": 14, "message": "HTTP 504"},
}


class Proxy:
    """Forwards requests to the node, records them, and injects faults.

    The calls of a multicall count as requests of their own, unless ``unpacks_multicalls`` is false.
    """

    def __init__(self, target: str, tls: ssl.SSLContext | None = None) -> None:
        self.requests: list[Request] = []
        self.fault: Callable[[Request], Fault | None] = lambda _: None
        self.headers: dict[str, str] = {}
        self.unpacks_multicalls = True
        self.hold: Callable[[Request], Awaitable[object] | None] = lambda _: None
        """Returns what a request must wait for before it is forwarded."""
        self._target = target
        self._tls = tls

    async def __aenter__(self) -> Self:
        self._session = aiohttp.ClientSession()
        app = web.Application(client_max_size=8 << 20)
        app.router.add_route("*", "/{path:.*}", self._forward)
        self._runner = web.AppRunner(app, shutdown_timeout=0.1, handler_cancellation=True)
        await self._runner.setup()
        await web.TCPSite(self._runner, "127.0.0.1", 0, ssl_context=self._tls).start()
        self.url = f"{'https' if self._tls else 'http'}://127.0.0.1:{self._runner.addresses[0][1]}"
        return self

    async def __aexit__(self, *_: object) -> None:
        await self._runner.cleanup()
        await self._session.close()

    def once(self, fault: Fault, matches: Callable[[Request], object]) -> None:
        """Injects the fault into the next matching request."""
        remaining = [fault]
        self.fault = lambda request: remaining.pop() if remaining and matches(request) else None

    async def _forward(self, incoming: web.Request) -> web.StreamResponse:
        data, headers = await incoming.read(), incoming.headers
        body = json.loads(data or "{}")
        if incoming.path == "/v1/multicall" and self.unpacks_multicalls:
            return await self._unpack(incoming, body["calls"])
        request = Request(incoming.path, body, headers.get("authorization", ""), headers.get("sched-call", "0"))
        return await self._respond(incoming, request, incoming.method, incoming.raw_path, data)

    async def _unpack(self, incoming: web.Request, calls: list[dict[str, Any]]) -> web.StreamResponse:
        stream = web.StreamResponse(headers=self.headers)
        await stream.prepare(incoming)

        async def forward(index: int, call: dict[str, Any]) -> None:
            method, target = call["method"].split(" ")
            path, authorization = URL(target, encoded=True).path, incoming.headers.get("authorization", "")
            request = Request(path, call.get("request", {}), authorization, call.get("number", "0"), is_shared=True)
            data = json.dumps(call["request"]).encode() if "request" in call else b""
            response = await self._respond(incoming, request, method, target, data)
            assert isinstance(response, web.Response)
            content = _PROXY_ERRORS.get(response.status) if response.content_type == "text/plain" else None
            result = {"response" if response.status == 200 else "error": content or json.loads(response.text or "")}
            await stream.write(f"data: {json.dumps({'results': [{'index': index, **result}]})}\n\n".encode())

        await asyncio.gather(*(forward(index, call) for index, call in enumerate(calls)))
        return stream

    async def _respond(
        self, incoming: web.Request, request: Request, method: str, path: str, data: bytes
    ) -> web.StreamResponse:
        self.requests.append(request)
        await resolve(self.hold(request))
        if (fault := self.fault(request)) == "lose request":
            return web.Response(status=503, text="")
        if fault == "too large":
            return web.Response(status=413, text="<html>")
        if fault == "not found":
            return web.Response(status=404, text="<html>")
        if isinstance(fault, dict):
            return web.json_response(fault)
        if isinstance(fault, SchedError):
            return web.json_response({"code": fault.code, "reason": fault.reason, "message": str(fault)}, status=400)
        target, headers = URL(self._target + path, encoded=True), {"sched-call": request.call_id}
        async with self._session.request(method, target, data=data or None, headers=headers) as response:
            if fault == "lose response":
                if request.path == "/v1/multicall":
                    await response.read()  # Its calls have then been applied.
                return web.Response(status=504, text="")
            if response.content_type != "text/event-stream":
                return web.Response(status=response.status, body=await response.read(), headers=self.headers)
            stream = web.StreamResponse()
            await stream.prepare(incoming)
            async for line in response.content:
                await stream.write(line)
                if fault == "cut stream":
                    await stream.write(b'\ndata: {"id":')
                    break
            return stream


def saves(proxy: Proxy) -> list[dict[str, Any]]:
    return [each.body for each in proxy.requests if each.path.endswith("/steps") and each.body]


def saved_steps(proxy: Proxy) -> list[str]:
    """Returns each saved step as its name, its state and its value."""
    steps = (each["step"] for each in saves(proxy) if "step" in each)
    return [f"{step['name']} {step['state'].removeprefix('STEP_').lower()} {step['value']}".rstrip() for step in steps]
