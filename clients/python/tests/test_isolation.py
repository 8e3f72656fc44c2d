"""What one job must not do to its worker and the other jobs."""

import asyncio
import multiprocessing
import sys
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from schedclient import AsyncSched, JobState

from .support import python, read_until, run_job

APP = """
import asyncio, contextvars, socket, sys
from schedclient import Sched
sched, gate = Sched(), asyncio.Event()
job = sched.job(queue=sys.argv[1], max_attempts=1)

class Unprintable(Exception):
    def __bool__(self):
        raise ValueError

async def throw(error):
    raise error

async def in_group(coroutine):
    async with asyncio.TaskGroup() as tasks:
        tasks.create_task(coroutine)

async def then_wait(_):
    await asyncio.sleep(0.01)

async def cancel_itself():
    asyncio.current_task().cancel()

async def when_readable(callback):
    loop, called, (reader, writer) = asyncio.get_running_loop(), asyncio.Event(), socket.socketpair()
    with reader, writer:
        loop.add_reader(reader, lambda: (loop.remove_reader(reader), called.set(), callback()))
        writer.send(b"x")
        await called.wait()

def from_thread(coroutine):
    loop = asyncio.get_running_loop()
    return loop.run_in_executor(None, lambda: asyncio.run_coroutine_threadsafe(coroutine, loop).result())

@job
async def misbehave(code: str):
    loop = asyncio.get_running_loop()
    await eval(code)

@job
async def hold():
    print("holding")
    await gate.wait()
    await asyncio.to_thread(int)

@job
async def hold_in_task():
    await asyncio.create_task(hold())

@job
async def release():
    gate.set()
"""

# The code of a handler, and a part of its job's error.
MISTAKES = {
    "asyncio.gather(throw(SystemExit(3)))": "SystemExit: 3",
    "asyncio.create_task(throw(KeyboardInterrupt()))": "KeyboardInterrupt",
    "asyncio.Task(throw(SystemExit(3)))": "SystemExit: 3",
    "in_group(throw(SystemExit(3)))": "SystemExit: 3",
    "throw(Unprintable())": "Unprintable",
    "then_wait(loop.stop())": "cannot stop the event loop",
    "loop.shutdown_default_executor()": "cannot shut down the default executor",
    "when_readable(lambda: sys.exit(3))": "",
    "then_wait(asyncio.create_task(throw(SystemExit(3))))": "",
    "then_wait(loop.call_soon(sys.exit, 3))": "",
    "then_wait(loop.call_later(0, sys.exit, 3))": "",
    "then_wait(loop.call_soon_threadsafe(loop.stop))": "",
    "cancel_itself()": "",
}

# These run without the job's context variables, so on the application's loop they would count as the application's.
ANONYMOUS_MISTAKES = {
    "from_thread(throw(SystemExit(3)))": "SystemExit: 3",
    "from_thread(throw(KeyboardInterrupt()))": "KeyboardInterrupt",
    "asyncio.create_task(throw(SystemExit(3)), context=contextvars.Context())": "SystemExit: 3",
    "then_wait(loop.call_soon(loop.stop, context=contextvars.Context()))": "",
}


@pytest.mark.parametrize(
    ("start", "mistakes"),
    [("sched.run_worker()", ANONYMOUS_MISTAKES | MISTAKES), ("asyncio.run(sched.worker().run())", MISTAKES)],
)
async def test_the_tasks_and_callbacks_of_a_job_affect_only_that_job(
    sched: AsyncSched, url: str, name: str, tmp_path: Path, start: str, mistakes: dict[str, str]
) -> None:
    neighbor = await sched.submit("hold", queue=name, max_attempts=1)
    async with python(url, tmp_path, "-c", APP + start, name) as worker:
        await read_until(worker, "holding")
        for code, error in mistakes.items():
            handle = await sched.submit("misbehave", {"code": code}, queue=name, max_attempts=1)
            job = await handle.wait(timeout=20)
            assert job.state == (JobState.DEAD if error else JobState.SUCCEEDED), code
            assert error in job.error

        await sched.submit("release", queue=name)
        assert (await neighbor.wait()).state == JobState.SUCCEEDED


async def test_a_worker_process_logs_an_exit_of_unknown_origin_and_still_stops_on_a_signal(
    sched: AsyncSched, url: str, name: str, tmp_path: Path
) -> None:
    code = "then_wait(loop.call_soon(sys.exit, 3, context=contextvars.Context()))"
    await sched.submit("misbehave", {"code": code}, queue=name)
    async with python(url, tmp_path, "-c", APP + "sched.run_worker()", name) as worker:
        await read_until(worker, "SystemExit(3). The worker continues.")
        worker.terminate()

        assert await worker.wait() == 0


@pytest.mark.parametrize("start", ["sched.run_worker()", "asyncio.run(sched.worker().run())"])
async def test_a_job_that_cancels_all_tasks_costs_the_other_jobs_no_attempt(
    sched: AsyncSched, url: str, name: str, tmp_path: Path, start: str
) -> None:
    code = "then_wait([task.cancel() for task in asyncio.all_tasks() - {asyncio.current_task()}])"
    neighbors = [await sched.submit("hold", queue=name, max_attempts=1)]
    async with python(url, tmp_path, "-c", APP + start, name) as worker:
        await read_until(worker, "holding")
        neighbors.append(await sched.submit("hold-in-task", queue=name, max_attempts=2))
        await read_until(worker, "holding")

        await (await sched.submit("misbehave", {"code": code}, queue=name)).result(timeout=20)

        await sched.submit("release", queue=name)
        jobs = [await each.wait(timeout=20) for each in neighbors]
        assert [(job.state, job.attempts) for job in jobs] == [(JobState.SUCCEEDED, 1)] * 2


async def exit_with_0(_: object = None) -> None:
    sys.exit(0)


async def exit_in_a_task_group(_: object) -> None:
    async with asyncio.TaskGroup() as tasks:
        tasks.create_task(exit_with_0())
        tasks.create_task(asyncio.Event().wait())


async def exit_around_a_task(_: object) -> None:
    async with asyncio.TaskGroup() as tasks:
        tasks.create_task(asyncio.Event().wait())
        sys.exit(0)


async def exit_in_gather(_: object) -> None:
    await asyncio.gather(exit_with_0(), asyncio.Future())


async def exit_in_the_default_executor(_: object) -> None:
    await asyncio.gather(asyncio.get_running_loop().run_in_executor(None, sys.exit), asyncio.Future())


async def exit_in_a_process_pool(_: object) -> None:
    with ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as pool:
        await asyncio.gather(asyncio.get_running_loop().run_in_executor(pool, sys.exit), asyncio.Future())


def exit_in_a_thread_pool(_: object) -> None:
    with ThreadPoolExecutor(1) as pool:
        list(pool.map(sys.exit, [0, 1]))


def exit_in_another_loop(_: object) -> None:
    asyncio.run(exit_in_gather(None))


@pytest.mark.parametrize(
    "handler",
    [
        exit_in_a_task_group,
        exit_around_a_task,
        exit_in_gather,
        exit_in_the_default_executor,
        exit_in_a_process_pool,
        exit_in_a_thread_pool,
        exit_in_another_loop,
    ],
)
async def test_an_exit_with_0_fails_a_job_whose_other_work_may_be_unfinished(
    sched: AsyncSched, name: str, handler: Callable[[object], Any]
) -> None:
    job = await run_job(sched, name, handler, max_attempts=1)

    assert job.state == JobState.DEAD
    assert "Return instead" in job.error


@pytest.mark.parametrize("handler", [lambda: sys.exit(0), exit_with_0, lambda: exit_with_0()])
async def test_an_exit_with_0_in_the_handler_itself_is_a_return(
    sched: AsyncSched, name: str, handler: Callable[[], Any]
) -> None:
    handle = await sched.job("exit", queue=name, max_attempts=1)(handler).submit()
    async with sched.worker():
        assert await handle.result() is None
