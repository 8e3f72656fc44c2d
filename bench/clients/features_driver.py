"""The Python load generator of features.py, which describes its protocol. The system is python or celery."""

import asyncio
import base64
import importlib
import itertools
import json
import logging
import multiprocessing
import os
import statistics
import sys
import time
import warnings
from collections import deque
from collections.abc import Awaitable, Callable
from concurrent.futures import ThreadPoolExecutor

CALLERS = 64
SLOTS = 200
STEPS = "abcde"
CHILDREN = 10
KEY = base64.b64encode(bytes(32)).decode()
SMALL, LARGE = "x" * int(os.environ.get("PAYLOAD_BYTES", "100")), "x" * 32_000

# A caller pauses while this many of its repetitions are unfinished, so that submitting does not starve the worker.
MAX_OPEN = 16

# A feature starts repetition n. It or the repetition's last handler calls finish(n).
Feature = Callable[[int], Awaitable[object]]

numbers = itertools.count(1)
unfinished: dict[int, asyncio.Future[None]] = {}
workers: list[asyncio.Task[None]] = []


def finish(n: int) -> None:
    if done := unfinished.pop(n, None):
        done.set_result(None)


async def start_sched(addresses: str) -> dict[str, Feature]:
    from schedclient import AesGcmCodec, AsyncSched, current_job

    os.environ["SCHED_ENDPOINTS"] = addresses
    sched, encrypting = AsyncSched(), AsyncSched(codec=AesGcmCodec({"k": KEY}, "k", KEY))

    async def run_plain(n: int, pad: str = "") -> None:
        finish(n)

    plain, encrypted = sched.job(run_plain), encrypting.job(queue="encrypted")(run_plain)

    @sched.job
    async def leaf(pad: str) -> int:
        return 1

    @sched.job(retry_delays=[0.001])
    async def flaky(n: int) -> None:
        if n % 5 == 0 and current_job().attempt == 1:
            raise RuntimeError("The first attempt fails.")
        finish(n)

    @sched.job
    async def steps(n: int) -> None:
        for name in STEPS:
            await current_job().aio.step(name, lambda: SMALL)
        finish(n)

    @sched.job
    async def parent(n: int) -> None:
        await current_job().aio.run_children("c", [leaf.prepare(SMALL) for _ in range(CHILDREN)])
        finish(n)

    @sched.job
    async def approval(n: int) -> None:
        await current_job().aio.wait_for_signal("go")
        finish(n)

    async def result(n: int) -> None:
        await (await leaf.submit(SMALL)).result()
        finish(n)

    async def signal(n: int) -> None:
        await (await approval.submit(n)).signal("go")

    async def dependency(n: int) -> None:
        await plain.using(after=[await leaf.submit(SMALL)]).submit(n)

    async def cancel(n: int) -> None:
        await (await later.submit(SMALL)).cancel()
        finish(n)

    async def read(n: int) -> None:
        await waiting.get()
        finish(n)

    async def schedule(n: int) -> None:
        await sched.put_schedule(f"s{n}", leaf.prepare(""), cron="0 8 1 1 *")
        await sched.delete_schedule(f"s{n}")
        finish(n)

    workers.extend(asyncio.create_task(client.worker(slots=SLOTS).run()) for client in (sched, encrypting))
    later = leaf.using(delay="1d")
    waiting = await later.submit(SMALL)
    return {
        "plain": lambda n: plain.submit(n, SMALL),
        "large": lambda n: plain.submit(n, LARGE),
        "encrypted": lambda n: encrypted.submit(n, SMALL),
        "unique": lambda n: plain.using(unique_key=str(n)).submit(n, SMALL),
        "retry": flaky.submit,
        "result": result,
        "steps": steps.submit,
        "children": parent.submit,
        "signal": signal,
        "follow-up": lambda n: leaf.using(on_success=plain.prepare(n)).submit(SMALL),
        "dependency": dependency,
        "cancel": cancel,
        "read": read,
        "schedule": schedule,
    }


async def start_celery(address: str) -> dict[str, Feature]:
    """One solo worker per core, because a pool would only add overhead. It reports a repetition through a pipe."""
    celery = importlib.import_module("celery")  # It has no type annotations.
    warnings.filterwarnings("ignore", "You're running the worker with superuser privileges")
    app = celery.Celery(broker=address)
    app.conf.update(
        task_acks_late=True,
        task_ignore_result=True,
        worker_prefetch_multiplier=128,
        broker_pool_limit=CALLERS,
        worker_disable_rate_limits=True,
    )
    reader, writer = multiprocessing.Pipe(duplex=False)

    def run_plain(n: int, pad: str = "") -> None:
        writer.send(n)

    def run_leaf(pad: str) -> int:
        return 1

    plain, leaf = app.task(run_plain), app.task(run_leaf)
    for number in range(os.cpu_count() or 1):
        options = ["--pool=solo", f"--hostname=w{number}", "--without-gossip", "--without-mingle"]
        arguments = ["--quiet", "worker", *options, "--without-heartbeat"]
        multiprocessing.get_context("fork").Process(target=app.worker_main, args=[arguments]).start()

    loop, threads = asyncio.get_running_loop(), ThreadPoolExecutor(CALLERS)
    loop.add_reader(reader.fileno(), lambda: finish(reader.recv()))
    return {
        "plain": lambda n: loop.run_in_executor(threads, plain.delay, n, SMALL),
        "large": lambda n: loop.run_in_executor(threads, plain.delay, n, LARGE),
        "follow-up": lambda n: loop.run_in_executor(threads, lambda: leaf.apply_async([SMALL], link=plain.si(n))),
    }


async def start(feature: Feature) -> asyncio.Future[None]:
    """Returns when the caller's calls have returned, with the future of the repetition's end."""
    n = next(numbers)
    done = unfinished[n] = asyncio.get_running_loop().create_future()
    await feature(n)
    return done


async def rate(feature: Feature, end: float) -> float:
    async def run_caller() -> int:
        count, opened = 0, deque[asyncio.Future[None]]()
        while time.monotonic() < end:
            count += 1
            opened.append(await start(feature))
            if len(opened) == MAX_OPEN:
                await opened.popleft()
        await asyncio.gather(*opened)
        return count

    return sum(await asyncio.gather(*(run_caller() for _ in range(CALLERS))))


async def alone(feature: Feature, end: float) -> float:
    durations: list[float] = []
    while not durations or time.monotonic() < end:
        started_at = time.monotonic()
        await (await start(feature))
        durations.append(1_000 * (time.monotonic() - started_at))
    return statistics.median(durations)


async def main(system: str, addresses: str) -> None:
    logging.getLogger("schedclient").setLevel(logging.CRITICAL)
    features = await {"python": start_sched, "celery": start_celery}[system](addresses)
    print(json.dumps(list(features)), flush=True)
    while line := await asyncio.to_thread(sys.stdin.readline):
        operation, name, seconds = line.split()
        measure = {"rate": rate, "alone": alone}[operation]
        print(await measure(features[name], time.monotonic() + float(seconds)), flush=True)


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
