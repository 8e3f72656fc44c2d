"""What one job must not do to its worker and the other jobs."""

from pathlib import Path

import pytest

from schedclient import AsyncSched, JobState

from .support import python, read_until

APP = """
import asyncio, sys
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

@job
async def misbehave(code: str):
    loop = asyncio.get_running_loop()
    await eval(code)

@job
async def hold():
    print("holding")
    await gate.wait()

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
    "then_wait(asyncio.create_task(throw(SystemExit(3))))": "",
    "then_wait(loop.call_soon(sys.exit, 3))": "",
    "then_wait(loop.call_later(0, sys.exit, 3))": "",
    "then_wait(loop.call_soon_threadsafe(loop.stop))": "",
    "cancel_itself()": "",
}


@pytest.mark.parametrize("start", ["sched.run_worker()", "asyncio.run(sched.worker().run())"])
async def test_the_tasks_and_callbacks_of_a_job_affect_only_that_job(
    sched: AsyncSched, url: str, name: str, tmp_path: Path, start: str
) -> None:
    neighbor = await sched.submit("hold", queue=name, max_attempts=1)
    async with python(url, tmp_path, "-c", APP + start, name) as worker:
        await read_until(worker, "holding")
        for code, error in MISTAKES.items():
            handle = await sched.submit("misbehave", {"code": code}, queue=name, max_attempts=1)
            job = await handle.wait(timeout=20)
            assert job.state == (JobState.DEAD if error else JobState.SUCCEEDED), code
            assert error in job.error

        await sched.submit("release", queue=name)
        assert (await neighbor.wait()).state == JobState.SUCCEEDED


async def test_a_job_that_cancels_all_tasks_does_not_stop_a_worker_process(
    sched: AsyncSched, url: str, name: str, tmp_path: Path
) -> None:
    code = "then_wait([task.cancel() for task in asyncio.all_tasks() - {asyncio.current_task()}])"
    async with python(url, tmp_path, "-c", APP + "sched.run_worker(slots=1)", name):
        for _ in range(3):
            handle = await sched.submit("misbehave", {"code": code}, queue=name)
            assert (await handle.wait(timeout=20)).state == JobState.SUCCEEDED
