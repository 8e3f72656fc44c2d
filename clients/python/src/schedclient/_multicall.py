"""Lets the concurrent calls to one node share requests. It runs on the I/O thread."""

import asyncio
import json
import math
import time
from collections import deque
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from itertools import islice

from ._contract import MAX_CALLS_PER_REQUEST
from ._errors import SchedError, copy_of, error_from_json, not_responding
from ._models import Json
from ._splitting import count_that_fits, is_size_reset

# A larger call gains little from sharing a request.
MAX_SHARED_BYTES = 16 << 10

# Further calls wait and share the next request, so requests grow with the load.
MAX_REQUESTS = 2

# A request that takes longer no longer counts, so that a slow call does not delay later calls.
MAX_WAIT_SECONDS = 0.01

# After a node or a proxy has rejected a multicall, calls are sent alone for this long.
ALONE_SECONDS = 10.0


@dataclass(slots=True)
class Call:
    """One attempt at a call. ``target`` has the query string, and ``deadline`` is a value of ``time.monotonic``."""

    method: str
    target: str
    body: bytes | None
    call_id: str
    deadline: float
    prefers_leader: bool


class MulticallRejected(Exception):
    """A proxy or an older node has rejected a multicall, possibly after it ran. Its calls may succeed alone."""


# Sends a multicall, and passes its results to the function as they arrive. The function returns whether to read on.
SendShared = Callable[[Call, Callable[[list[Json]], bool]], Awaitable[None]]


@dataclass(slots=True)
class _WaitingCall:
    call: Call
    item: bytes
    response: asyncio.Future[Json | None]
    """None if the caller should send the call alone."""
    request: "_SharedRequest | None" = None
    release: Callable[[], None] | None = None
    """Set if the call's own request counts as in flight."""


class Multiplexer:
    """A call without company takes its own route.

    Each call gets the response or the error that it would get alone, so its caller retries it in the same way.
    """

    def __init__(self, node: str, send_alone: Callable[[Call], Awaitable[Json]], send_shared: SendShared) -> None:
        self._node = node
        self._send_alone = send_alone
        self._send_shared = send_shared
        self._loop = asyncio.get_running_loop()
        self._waiting: deque[_WaitingCall] = deque()
        self._in_flight: set[Callable[[], None]] = set()
        self._tasks: set[asyncio.Task[None]] = set()
        self._will_dispatch = False
        self._alone_until = -math.inf

    async def send(self, call: Call) -> Json:
        if len(call.body or b"") > MAX_SHARED_BYTES or time.monotonic() < self._alone_until:
            return await self._send_alone(call)
        waiting = _WaitingCall(call, _item_of(call), self._loop.create_future())
        self._waiting.append(waiting)
        self._schedule_dispatch()
        try:
            response = await waiting.response
            return await self._send_alone(call) if response is None else response
        except asyncio.CancelledError:
            if waiting.request is not None:
                waiting.request.abort_if_abandoned()
            raise
        finally:
            if waiting.release is not None:
                waiting.release()

    def _schedule_dispatch(self) -> None:
        if not self._will_dispatch and self._waiting and len(self._in_flight) < MAX_REQUESTS:
            self._will_dispatch = True
            self._loop.call_soon(self._dispatch)

    def _dispatch(self) -> None:
        self._will_dispatch = False
        while self._waiting and len(self._in_flight) < MAX_REQUESTS:
            sizes = [len(each.item) for each in islice(self._waiting, MAX_CALLS_PER_REQUEST)]
            calls = _drop_ended([self._waiting.popleft() for _ in range(count_that_fits(sizes))], self._node)
            if len(calls) == 1:
                calls[0].release = self._count_request()
                _send_each_alone(calls)
            elif time.monotonic() < self._alone_until:
                _send_each_alone(calls)
            elif calls:
                task = self._loop.create_task(self._share(calls, self._count_request()))
                self._tasks.add(task)
                task.add_done_callback(self._tasks.discard)

    def _count_request(self) -> Callable[[], None]:
        """Counts a request as in flight until the returned function is called, or for ``MAX_WAIT_SECONDS``."""

        def release() -> None:
            timer.cancel()
            self._in_flight.discard(release)
            self._schedule_dispatch()

        timer = self._loop.call_later(MAX_WAIT_SECONDS, release)
        self._in_flight.add(release)
        return release

    async def _share(self, calls: list[_WaitingCall], release: Callable[[], None]) -> None:
        try:
            if calls := _drop_ended(calls, self._node):
                await (request := _SharedRequest(self._node, calls, release)).send(self._send_shared)
                _fail(calls, not_responding(self._node, EOFError("the response has no result")))
        except MulticallRejected:
            self._alone_until = time.monotonic() + ALONE_SECONDS
            _send_each_alone(calls)
        except SchedError as error:
            if is_size_reset(request.body, error):
                self._alone_until = time.monotonic() + ALONE_SECONDS
            _fail(calls, error)
        except Exception as error:  # No caller may be left waiting.
            _fail(calls, not_responding(self._node, error))
        finally:
            release()


class _SharedRequest:
    """A multicall, and the task that sends it. A call that times out or is cancelled affects no other."""

    def __init__(self, node: str, calls: Sequence[_WaitingCall], on_results: Callable[[], None]) -> None:
        self.body = b'{"calls":[%b]}' % b",".join([each.item for each in calls])
        self._node = node
        self._calls = calls
        self._on_results = on_results
        self._missing_results = len(calls)
        self._task = asyncio.current_task()
        self._timer: asyncio.TimerHandle | None = None

    async def send(self, send_shared: SendShared) -> None:
        for each in self._calls:
            each.request = self
        deadline = max([each.call.deadline for each in self._calls])
        prefers_leader = any(each.call.prefers_leader for each in self._calls)
        self._start_timer(self._calls)
        try:
            await send_shared(Call("POST", "/v1/multicall", self.body, "", deadline, prefers_leader), self._deliver)
        finally:
            if self._timer is not None:
                self._timer.cancel()
            for each in self._calls:
                each.request = None

    def abort_if_abandoned(self) -> None:
        if self._task is not None and self._is_abandoned:
            self._task.cancel()

    @property
    def _is_abandoned(self) -> bool:
        # After its last result, a response is read to its end, so that its connection can be used again.
        return self._missing_results > 0 and all(each.response.done() for each in self._calls)

    def _deliver(self, results: list[Json]) -> bool:
        for result in results:
            if (response := self._calls[result.get("index", 0)].response).done():
                continue
            if "error" in result:
                response.set_exception(error_from_json(result["error"]))
            else:
                response.set_result(result["response"])
        self._missing_results -= len(results)
        self._on_results()
        return not self._is_abandoned

    def _start_timer(self, calls: Sequence[_WaitingCall]) -> None:
        """One timer serves all calls, because a timer for each is a large part of their cost."""
        seconds = min([each.call.deadline for each in calls]) - time.monotonic()
        self._timer = asyncio.get_running_loop().call_later(seconds, self._expire)

    def _expire(self) -> None:
        if calls := _drop_ended(self._calls, self._node):
            self._start_timer(calls)
        self.abort_if_abandoned()


def _item_of(call: Call) -> bytes:
    number = f',"number":"{call.call_id}"' if call.call_id else ""
    method = json.dumps(f"{call.method} {call.target}")
    head = f'{{"method":{method}{number}'.encode()
    return head + b"}" if call.body is None else b'%b,"request":%b}' % (head, call.body)


def _drop_ended(calls: Sequence[_WaitingCall], node: str) -> list[_WaitingCall]:
    """Fails the calls that have timed out, and returns those whose callers still wait."""
    now = time.monotonic()
    if expired := [each for each in calls if each.call.deadline <= now]:
        _fail(expired, not_responding(node, TimeoutError()))
    return [each for each in calls if not each.response.done()]


def _send_each_alone(calls: Sequence[_WaitingCall]) -> None:
    for each in calls:
        if not each.response.done():
            each.response.set_result(None)


def _fail(calls: Sequence[_WaitingCall], error: SchedError) -> None:
    for each in calls:
        if not each.response.done():
            each.response.set_exception(copy_of(error))
