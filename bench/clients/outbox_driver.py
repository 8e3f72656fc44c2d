"""The Python driver of outbox.py, which describes its output."""

import asyncio
import json
import random
import sys
import time
from collections import defaultdict

from psycopg import AsyncConnection

from schedclient import AsyncSched

TRANSACTIONS, STARTS, CONNECTIONS, SECONDS = 2_000, 100, 8, 5

sched = AsyncSched()
starts = asyncio.Queue[float]()


@sched.job(queue="python")
async def probe() -> None:
    starts.put_nowait(time.perf_counter())


async def transact(connection: AsyncConnection, queue: str | None) -> float:
    """Returns the time at which the commit began."""
    await connection.execute("INSERT INTO orders VALUES (1)")
    if queue:
        await sched.in_transaction(connection).submit(probe.prepare(), queue=queue)
    committing = time.perf_counter()
    await connection.commit()
    return committing


async def drain(connection: AsyncConnection) -> None:
    while await (await connection.execute("SELECT pg_sleep(0.02) FROM sched_outbox LIMIT 1")).fetchall():
        pass


async def write_until(connection: AsyncConnection, end: float) -> int:
    count = 0
    while await transact(connection, "idle") < end:
        count += 1
    return count


async def main(url: str) -> None:
    connections = [await AsyncConnection.connect(url) for _ in range(CONNECTIONS)]
    first, times = connections[0], defaultdict(list)
    for name, queue in [("plain", None), ("outbox", "idle")] * TRANSACTIONS:
        start = time.perf_counter()
        await transact(first, queue)
        times[name].append((time.perf_counter() - start) * 1_000)
    await drain(first)

    async with sched.worker():
        for name in ["direct", "relayed"] * STARTS:
            # The relay becomes idle, and the commit has a random distance from its next read.
            await asyncio.sleep(random.uniform(0.2, 0.3) if name == "relayed" else 0)
            start = time.perf_counter()
            if name == "relayed":
                start = await transact(first, "python")
            else:
                await probe.submit()
            times[name].append((await starts.get() - start) * 1_000)

    start = time.perf_counter()
    counts = await asyncio.gather(*(write_until(each, start + SECONDS) for each in connections))
    await drain(first)
    print(json.dumps({**times, "rate": sum(counts) / (time.perf_counter() - start)}))


asyncio.run(main(sys.argv[1]))
