"""Keeps the requests that the client assembles from several items within the size limits of proxies."""

from collections.abc import Sequence

import aiohttp

from ._errors import SchedError

# With its other fields, a request stays within 512 KiB. By default, nginx accepts 1 MiB.
MAX_ITEM_BYTES_PER_REQUEST = 511 << 10

# A proxy may close the connection instead of reading a large request. A single reset is more likely a node's restart.
MAX_RESETS = 2
MIN_SUSPECT_BYTES = 32 << 10


class SplittableBody(bytes):
    """A request body with several items. After ``MESSAGE_TOO_LARGE``, the caller sends them in smaller requests."""


def body_of(encoded: bytes, items: int) -> bytes:
    return SplittableBody(encoded) if items > 1 else encoded


def count_that_fits(sizes: Sequence[int], max_bytes: int = MAX_ITEM_BYTES_PER_REQUEST) -> int:
    total = 0
    for count, size in enumerate(sizes):
        total += size + len(",")
        if total > max_bytes:
            return max(count, 1)
    return len(sizes)


def may_be_size_reset(body: bytes | None, error: SchedError) -> bool:
    """Whether the size of a request that can be split may have caused its connection to be closed."""
    return isinstance(body, SplittableBody) and is_size_reset(body, error)


def is_size_reset(body: bytes, error: SchedError) -> bool:
    """Whether a request's size may have caused this error."""
    cause = error.__cause__
    is_reset = isinstance(cause, aiohttp.ClientConnectionError) and not isinstance(cause, aiohttp.ClientConnectorError)
    return is_reset and len(body) >= MIN_SUSPECT_BYTES
