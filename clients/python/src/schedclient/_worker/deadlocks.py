"""Warns of handlers that wait for a job which cannot start until they return. It runs on the I/O thread."""

import asyncio
from collections.abc import Collection, Sequence

from .._errors import SchedError
from .._transport import Transport
from .lease import Lease
from .poller import QueuePoller
from .settings import log

# A wait is examined from its second check on, so another worker has had this long to take the job.
CHECK_SECONDS = 2.0

# Limits the requests of one check for a handler that waits for many jobs.
MAX_READS_PER_HANDLER = 3


async def watch_waits(transport: Transport, pollers: Sequence[QueuePoller]) -> None:
    """Warns once per attempt, until it is cancelled."""
    earlier: dict[Lease, list[str]] = {}
    warned: set[Lease] = set()
    while True:
        await asyncio.sleep(CHECK_SECONDS)
        waits = {job: job.awaited_paths.copy() for poller in pollers for job in poller.leases}
        blocked = [poller.queue for poller in pollers if poller.are_all_slots_waiting]
        warned &= waits.keys()
        for job in waits.keys() - warned:
            for path in [path for path in earlier.get(job, ())[:MAX_READS_PER_HANDLER] if path in waits[job]]:
                if cause := await _find_cause(transport, job, path, blocked):
                    log.warning(
                        "Possible deadlock: job %s waits for %s. Use a continuation (on_success) instead of waiting, "
                        "or submit the awaited job to another queue.",
                        job.id,
                        cause,
                    )
                    warned.add(job)
                    break
        earlier = waits


async def _find_cause(transport: Transport, waiter: Lease, path: str, blocked: Collection[str]) -> str | None:
    if not blocked and not waiter.job.get("key"):
        return None
    try:
        response = await transport.call("GET", path)
    except SchedError:  # The handler's own wait reports the failure.
        return None
    for job in response.get("jobs", [response]):
        if job.get("behind") == waiter.id:
            return f"job {job['id']}, which is behind it in the ordered queue '{waiter.queue}'"
        if job.get("state") == "READY" and job.get("queue") in blocked:
            return (
                f"job {job['id']} in queue '{job['queue']}', but all of this worker's slots for that queue are held "
                "by waiting handlers, and no other worker has taken the job"
            )
    return None
