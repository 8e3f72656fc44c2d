"""Combines the acks of a worker's jobs into shared requests. It runs on the I/O thread."""

import asyncio
import itertools
from collections import deque

from .._codec import encode_request
from .._contract import MAX_ACKS_PER_REQUEST
from .._models import Json
from .._splitting import count_that_fits
from .._transport import Transport

# Further acks wait and share the next request, so requests grow with the load.
MAX_REQUESTS = 2

# After this long, the acks of a request are sent alone.
TIMEOUT_SECONDS = 5.0

_WaitingAck = tuple[bytes, asyncio.Future[bool]]


class AckBatcher:
    """Neither retries nor interprets errors."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self._waiting: deque[_WaitingAck] = deque()
        self._senders: set[asyncio.Task[None]] = set()

    def try_ack(self, lease: str, ack: Json) -> asyncio.Future[bool]:
        """Returns whether the cluster has confirmed the ack. If not, the caller sends it alone, which is idempotent.

        So sharing a request never fails an ack, whether the cause is another ack, a proxy's limit or an older node.
        """
        is_accepted: asyncio.Future[bool] = asyncio.get_running_loop().create_future()
        self._waiting.append((encode_request({"lease": lease, **ack}), is_accepted))
        if len(self._waiting) == 1 and len(self._senders) < MAX_REQUESTS:
            self._senders.add(asyncio.create_task(self._send_waiting()))
        return is_accepted

    async def _send_waiting(self) -> None:
        try:
            while self._waiting:
                sizes = [len(encoded) for encoded, _ in itertools.islice(self._waiting, MAX_ACKS_PER_REQUEST)]
                await self._send([self._waiting.popleft() for _ in range(count_that_fits(sizes))])
        finally:
            self._senders.discard(asyncio.current_task())

    async def _send(self, acks: list[_WaitingAck]) -> None:
        body = b'{"acks":[%b]}' % b",".join(encoded for encoded, _ in acks)
        try:
            response = await self._transport.call(
                "POST",
                "/v1/leases:ack",
                body,
                timeout=TIMEOUT_SECONDS,
                may_retry=lambda: False,
                prefers_leader=True,
                is_alone=True,
            )
            accepted = ["acked" in result for result in response["results"]]
        except Exception:  # No ack may be left waiting, and its own request reports the cause.
            accepted = []
        for i, (_, is_accepted) in enumerate(acks):
            if not is_accepted.done():
                is_accepted.set_result(i < len(accepted) and accepted[i])
