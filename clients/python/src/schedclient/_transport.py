"""Sends HTTP requests, with retries and failover between nodes. Its coroutines run on the I/O thread."""

import asyncio
import contextlib
import functools
import json
import math
import os
import random
import re
import ssl
import time
from collections.abc import AsyncGenerator, Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, ClassVar, NamedTuple, TypeVar
from urllib.parse import quote, urlsplit

import aiohttp
from yarl import URL

from ._codec import encode_request, parse_response
from ._contract import NON_IDEMPOTENT_ROUTES, NOT_APPLIED_REASONS
from ._credentials import Credentials
from ._errors import (
    RESOURCE_EXHAUSTED,
    UNAUTHENTICATED,
    UNAVAILABLE,
    UNKNOWN,
    SchedError,
    error_from_json,
    not_responding,
)
from ._events import EventParser
from ._io import io_thread
from ._models import Json
from ._multicall import Call, MulticallRejected, Multiplexer
from ._paths import proxy_safe
from ._scalars import redact
from ._splitting import MAX_RESETS, may_be_size_reset

T = TypeVar("T")

# The timeout of one attempt. A long poll adds its wait time.
RESPONSE_SECONDS = 15.0

# A node that has not responded for this long gets a health check, with a timeout of half this duration.
SILENCE_SECONDS = 2.0

# A node that fails the health check is tried last for this long.
AVOID_SECONDS = 30.0

# A stream that is silent for this long is reopened, in case its connection was dropped.
STREAM_IDLE_SECONDS = 60.0

# Ordered queues are declared again after this long, because an operator can delete an empty queue.
ORDERING_SECONDS = 10.0

# A leader's address is checked at most this often, so that an unreachable or overloaded leader costs little.
LEADER_CHECK_SECONDS = 10.0

# A leader that is not among the configured URLs is used for this long after one of those has responded. A worker needs
# them to keep its leases, so it must not take jobs without them.
BYPASS_SECONDS = 3.0

_CLUSTER_ID = "sched-cluster-id"

_NON_IDEMPOTENT = re.compile("|".join(NON_IDEMPOTENT_ROUTES))

_NETWORK_ERRORS = (aiohttp.ClientError, OSError)

# As in gRPC, these statuses mean UNAVAILABLE if they come from a proxy.
_UNAVAILABLE_STATUSES = (429, 502, 503, 504)


def segment(name: str) -> str:
    """Encodes a name as one segment of a path."""
    if not name:
        raise ValueError("An ID, key or name must not be empty.")
    return quote(name, safe="")


def new_call_id() -> str:
    return str(int.from_bytes(os.urandom(8)) >> 2)


async def back_off(failures: int, deadline: float = math.inf, nodes: int = 1) -> bool:
    """Waits before a retry, but not beyond the deadline. Returns whether time is left.

    If the retries take turns on several nodes, these share the longest delay of one second. So a node that is down does
    not keep the caller from the others for another second.
    """
    delay: float = min(0.05 * 2 ** min(failures, 5), 1 / nodes) * random.uniform(0.5, 1)
    left = deadline - time.monotonic()
    await asyncio.sleep(min(delay, left))
    return delay < left


@dataclass(eq=False)
class _Node:
    url: str
    avoided_until: float = 0
    probe: asyncio.Task[bool] | None = None
    probed_at: float = 0
    multiplexers: dict[asyncio.AbstractEventLoop, Multiplexer] = field(default_factory=dict)
    """One for each I/O thread. A forked process has a new one, and must not send the calls of its parent."""

    def __str__(self) -> str:
        return redact(self.url)


class _LeaderCheck(NamedTuple):
    url: str
    started_at: float
    task: asyncio.Task[None]


class Transport:
    stand_in: ClassVar[Callable[["Transport", str, str, object], Json] | None] = None
    """In test mode, it answers the requests of all clients instead of a cluster."""

    _core: object  # See core_of.

    def __init__(
        self,
        urls: Sequence[str],
        token: str | None,
        namespace: str | None,
        timeout: float,
        ca_file: str | os.PathLike[str] | None,
    ) -> None:
        urls = urls or os.environ.get("SCHED_ENDPOINTS", "").replace(",", " ").split() or ["http://127.0.0.1:7070"]
        self.urls = [_check_url(url) for url in urls]
        self.credentials = Credentials(token)
        self.ca_file = os.fspath(ca_file or os.environ.get("SCHED_CA_FILE", ""))
        self.namespace = namespace or os.environ.get("SCHED_NAMESPACE", "")
        self.timeout = timeout
        # The ordered queues that the client has declared, and when each is due to be sent again.
        self.orderings: list[Json] = []
        self._ordering_due: dict[str, float] = {}
        self._nodes = [_Node(url) for url in self.urls]
        self._node = self._nodes[0]
        # A reachable leader that is not among the URLs, as behind a load balancer. It receives only polls and acks.
        self._unlisted_leader: _Node | None = None
        self._bypass_until = -math.inf
        self._leader_check: _LeaderCheck | None = None
        self._trust: ssl.SSLContext | None = None
        self._trusted_pem = b""

    async def call(
        self,
        method: str,
        path: str,
        body: object = None,
        *,
        timeout: float | None = None,
        wait: float = 0,
        call_id: str = "",
        always_retry: bool = False,
        may_retry: Callable[[], bool] = lambda: True,
        prefers_leader: bool = False,
        is_alone: bool = False,
    ) -> Json:
        """Sends a request. Transient failures are retried on the next node until the timeout.

        Args:
            body: A JSON value, or encoded JSON.
            timeout: Limits all attempts together, in seconds. Default: the client's timeout.
            wait: How long the cluster may hold the request, in seconds. It extends the timeout of an attempt.
            call_id: Set if other requests of the same call may repeat this one's items.
            always_retry: Repeats the request after a lost response even if its route is not idempotent.
            may_retry: Is checked just before each retry.
            prefers_leader: Goes directly to a reachable leader even if its URL is not configured.
            is_alone: Never shares a request with other calls. A long poll never does.
        """
        if stand_in := Transport.stand_in:
            return stand_in(self, method, path, body)
        deadline = time.monotonic() + (self.timeout if timeout is None else timeout)
        if self.orderings and method != "GET" and _may_create_queues(path):
            await self._declare_orderings(deadline)
        data = body if body is None or isinstance(body, bytes) else encode_request(body)

        # All attempts have the same call ID, so that the cluster can recognize a change made by an earlier attempt.
        call_id = "" if method == "GET" else call_id or new_call_id()
        target = self._target_of(path)

        # The calls of a rejected multicall are sent again, and a proxy can reject it after it has run.
        is_idempotent = always_retry or _is_idempotent(method, path)
        is_shared = is_idempotent and not (is_alone or wait)
        failures, resets, previous = 0, 0, None
        while True:
            may_bypass = prefers_leader and time.monotonic() < self._bypass_until
            node = (self._unlisted_leader if may_bypass else None) or self._node
            until = min(time.monotonic() + RESPONSE_SECONDS, deadline) + wait
            call = Call(method, target, data, call_id, until, prefers_leader)
            try:
                return await (self._multiplexer(node).send(call) if is_shared else self._send_alone(node, call))
            except SchedError as error:
                # The load balancer that an unlisted leader bypasses may be what adds the API token.
                if not (error.transient or (error.code == UNAUTHENTICATED and node not in self._nodes)):
                    raise
                self._fail_over(node)
                if (resets := resets + may_be_size_reset(data, error)) == MAX_RESETS:
                    raise _too_large(node, "the connection was reset") from error
                if not (is_idempotent or _was_not_applied(error)):
                    message = f"The change may have been applied. Check before you retry. {error}"
                    raise SchedError(message, error.reason, error.metadata, error.code) from error
                if previous is not None and isinstance(error.__cause__, TimeoutError) and time.monotonic() >= deadline:
                    raise previous from previous.__cause__  # It explains more than the attempt that was cut short.
                if not await self.back_off_after(error, failures, deadline) or not may_retry():
                    raise
                previous = error
            failures += 1

    async def back_off_after(self, error: SchedError | None, failures: int, deadline: float = math.inf) -> bool:
        """Like ``back_off``. An overloaded cluster gets the whole delay, because all nodes forward to one leader."""
        return await back_off(failures, deadline, len(self._nodes) if error and error.code == UNAVAILABLE else 1)

    async def events(self, path: str) -> AsyncGenerator[Json, None]:
        """Yields the server-sent events of one request. The caller reconnects after a transient error."""
        if stand_in := Transport.stand_in:
            yield stand_in(self, "GET", path, None)
            return
        node, headers, events = self._node, self._headers() | {"accept": "text/event-stream"}, EventParser()
        try:
            opening = self._open(node, "GET", self._target_of(path), None, headers)
            async with await self._while_alive(node, opening, RESPONSE_SECONDS) as response:
                while piece := await self._while_alive(node, response.content.readany(), STREAM_IDLE_SECONDS):
                    for event in events.parse(piece):
                        yield event
        except SchedError as error:
            if error.transient:
                self._fail_over(node)
            raise

    async def _declare_orderings(self, deadline: float) -> None:
        """Creates the ordered queues before a job, batch or schedule can create them unordered."""
        now = time.monotonic()
        due = [queue for queue in self.orderings if self._ordering_due.get(queue["name"], now) <= now]
        if not due:
            return
        try:
            response = await self.call("POST", "/v1/queues:declare-ordering", {"queues": due}, timeout=deadline - now)
        except SchedError as error:
            # A submission would be rejected for the same reason, but the caller's request may be of another kind.
            if error.reason not in ("PERMISSION_DENIED", "NAMESPACE_NOT_FOUND"):
                raise
            return
        for queue in due:
            if queue["name"] not in response.get("missing_queues", ()):
                self._ordering_due[queue["name"]] = now + ORDERING_SECONDS

    def _target_of(self, path: str) -> str:
        path = proxy_safe(path)
        return f"{path}{'&' if '?' in path else '?'}namespace={segment(self.namespace)}" if self.namespace else path

    def _multiplexer(self, node: _Node) -> Multiplexer:
        if (multiplexer := node.multiplexers.get(loop := asyncio.get_running_loop())) is None:
            alone, shared = functools.partial(self._send_alone, node), functools.partial(self._send_shared, node)
            multiplexer = node.multiplexers[loop] = Multiplexer(str(node), alone, shared)
        return multiplexer

    async def _send_alone(self, node: _Node, call: Call) -> Json:
        headers = self._headers() | ({"sched-call": call.call_id} if call.call_id else {})

        async def read() -> Json:
            async with await self._open(node, call.method, call.target, call.body, headers) as response:
                try:
                    content: Json = parse_response(await response.read())
                except ValueError:
                    raise _unexpected_response(node, response.status) from None
            self._record_success(node, response.headers, call.prefers_leader)
            return content

        return await self._while_alive(node, read(), call.deadline - time.monotonic())

    async def _send_shared(self, node: _Node, call: Call, deliver: Callable[[list[Json]], bool]) -> None:
        async def read() -> None:
            async with await self._request(node, call.method, call.target, call.body, self._headers()) as response:
                if response.status != 200:
                    error = await _error_of(node, response)
                    raise MulticallRejected if 400 <= response.status < 500 and not error.transient else error
                self._record_success(node, response.headers, call.prefers_leader)
                events = EventParser()
                while piece := await response.content.readany():
                    if not all(deliver(event["results"]) for event in events.parse(piece)):
                        return

        await self._while_alive(node, read(), call.deadline - time.monotonic())

    async def _open(
        self, node: _Node, method: str, target: str, data: bytes | None, headers: Mapping[str, str]
    ) -> aiohttp.ClientResponse:
        response = await self._request(node, method, target, data, headers)
        if response.status == 200:
            return response
        async with response:
            raise await _error_of(node, response)

    async def _request(
        self, node: _Node, method: str, path: str, data: bytes | None, headers: Mapping[str, str]
    ) -> aiohttp.ClientResponse:
        url = URL(node.url + path, encoded=True)
        trust = self._load_trust() if url.scheme == "https" else True

        # Redirects are not followed, because the API token is only for this URL.
        return await io_thread().session.request(
            method, url, data=data, headers=headers, allow_redirects=False, ssl=trust
        )

    def _load_trust(self) -> ssl.SSLContext:
        """Reloads the CA file when it changes, so that the CA can be rotated. A half-written file is ignored."""
        try:
            pem = Path(self.ca_file).read_bytes() if self.ca_file else b""

            # gevent replaces the class, and aiohttp would ignore a context of the original class.
            if not isinstance(self._trust, ssl.SSLContext) or pem != self._trusted_pem:
                self._trust, self._trusted_pem = ssl.create_default_context(cafile=self.ca_file or None), pem
        except OSError as error:
            if self._trust is None:
                message = f"Cannot read certificates from '{self.ca_file}' (ca_file or SCHED_CA_FILE): {error}."
                raise SchedError(message) from None  # The cause would show the path without redaction.
        return self._trust

    async def _while_alive(self, node: _Node, operation: Awaitable[T], timeout: float) -> T:
        """Waits for an operation, but gives up early on a node that is frozen while its connections stay open."""
        loop = asyncio.get_running_loop()
        watch: asyncio.TimerHandle | asyncio.Task[None]

        def start_watching() -> None:
            nonlocal watch
            watch = loop.create_task(self._expire_if_frozen(node, limit))

        # Most operations end long before they need the task.
        watch = loop.call_later(SILENCE_SECONDS, start_watching)
        try:
            async with asyncio.timeout(timeout) as limit:
                return await operation
        except aiohttp.ClientConnectorCertificateError as error:
            # Another node may have a valid certificate, so the error is transient.
            fix = "Set SCHED_CA_FILE to the output of 'schedctl cluster ca', and use a name that the certificate has."
            message = f"The certificate of {node} is not trusted: {error.certificate_error}. {fix}"
            raise SchedError(message, code=UNAVAILABLE) from error
        except _NETWORK_ERRORS as error:
            raise not_responding(node, error) from error
        finally:
            watch.cancel()

    async def _expire_if_frozen(self, node: _Node, limit: asyncio.Timeout) -> None:
        if self._nodes == [node]:
            return
        while await self._is_alive(node):  # noqa: ASYNC110
            await asyncio.sleep(SILENCE_SECONDS)
        if not limit.expired():
            limit.reschedule(0)

    async def _is_alive(self, node: _Node) -> bool:
        # All waiting requests share one health check, unless it was started before a fork.
        is_recent = time.monotonic() - node.probed_at <= SILENCE_SECONDS
        if node.probe is None or not is_recent or node.probe.get_loop() is not asyncio.get_running_loop():
            node.probe, node.probed_at = asyncio.create_task(self._probe(node)), time.monotonic()
        return await asyncio.shield(node.probe)

    async def _probe(self, node: _Node) -> bool:
        try:
            async with asyncio.timeout(SILENCE_SECONDS / 2):
                async with await self._request(node, "GET", "/health/live", None, {}):
                    return True
        except _NETWORK_ERRORS:
            node.avoided_until = time.monotonic() + AVOID_SECONDS
            return False

    def _record_success(self, source: _Node, headers: Mapping[str, str], prefers_leader: bool) -> None:
        """If the response names the leader, moves to it after checking it in the background."""
        if source in self._nodes:
            self._bypass_until = time.monotonic() + BYPASS_SECONDS
        if not ((address := headers.get("sched-leader")) and (cluster_id := headers.get(_CLUSTER_ID))):
            return
        url, now, last = f"{urlsplit(source.url).scheme}://{address}", time.monotonic(), self._leader_check
        listed = next((node for node in self._nodes if node.url == url), None)
        is_checked = last is not None and last.url == url and now - last.started_at < LEADER_CHECK_SECONDS
        is_followed = self._unlisted_leader is not None and self._unlisted_leader.url == url
        if not (is_checked or is_followed) and (listed or prefers_leader):
            task = asyncio.create_task(self._move_if_leading(listed or _Node(url), cluster_id))
            self._leader_check = _LeaderCheck(url, now, task)

    async def _move_if_leading(self, node: _Node, cluster_id: str) -> None:
        """The check sends no API token."""
        with contextlib.suppress(*_NETWORK_ERRORS, ValueError):
            async with asyncio.timeout(SILENCE_SECONDS / 2):
                async with await self._request(node, "GET", "/health/leader", None, {}) as response:
                    if response.status == 200 and response.headers.get(_CLUSTER_ID) == cluster_id:
                        self._node, self._unlisted_leader = (node, None) if node in self._nodes else (self._node, node)

    def _fail_over(self, failed: _Node) -> None:
        if self._unlisted_leader is failed:
            self._unlisted_leader = None
        if self._node is failed:
            after, now = self._nodes.index(failed) + 1, time.monotonic()
            others = self._nodes[after:] + self._nodes[: after - 1]
            self._node = min(others, key=lambda node: node.avoided_until > now, default=failed)

    def _headers(self) -> dict[str, str]:
        headers = {"content-type": "application/json", "sched-client": "schedclient-python"}
        if token := self.credentials.read_token():
            headers["authorization"] = f"Bearer {token}"
        return headers


def _check_url(url: Any) -> str:
    if not isinstance(url, str):
        raise TypeError(f"Each of the 'endpoints' must be a URL as a string, not {redact(repr(url))}.")
    parts = urlsplit(url.strip())
    if parts.scheme not in ("http", "https") or not parts.hostname:
        raise ValueError(f"'{redact(url)}' is not a valid node URL. Use http://HOST:PORT or https://HOST:PORT.")
    return url.strip().rstrip("/")


async def _error_of(node: _Node, response: aiohttp.ClientResponse) -> SchedError:
    content = await response.read()
    if response.status == 413 and b'"reason"' not in content:
        return _too_large(node, "HTTP 413")
    try:
        error = error_from_json(json.loads(content))
    except (ValueError, KeyError, TypeError):
        return _unexpected_response(node, response.status)
    if not error.reason and response.status in _UNAVAILABLE_STATUSES:
        error.code = UNAVAILABLE
    return error


def _too_large(node: _Node, evidence: str) -> SchedError:
    message = f"The request is too large for {node} ({evidence}). Raise the proxy's size limit."
    return SchedError(message, "MESSAGE_TOO_LARGE", code=RESOURCE_EXHAUSTED)


def _unexpected_response(node: _Node, status: int) -> SchedError:
    message = f"{node} returned HTTP {status} without an API response. Is this a node's API URL?"
    return SchedError(message, code=UNAVAILABLE if status in _UNAVAILABLE_STATUSES else UNKNOWN)


def _may_create_queues(path: str) -> bool:
    return path.endswith("/children") or not path.startswith(("/v1/queues", "/v1/leases", "/v1/sessions"))


def _is_idempotent(method: str, path: str) -> bool:
    return not _NON_IDEMPOTENT.fullmatch(f"{method.upper()} {path.partition('?')[0]}")


def _was_not_applied(error: SchedError) -> bool:
    return error.reason in NOT_APPLIED_REASONS or isinstance(error.__cause__, aiohttp.ClientConnectorError)
