"""A Django project with a real PostgreSQL server."""

from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from schedclient import AsyncSched, JobState

from .support import eventually, list_jobs, python, read_until, run_postgres

SETTINGS = """
SECRET_KEY = "test"
INSTALLED_APPS = ["schedclient.django", "shop"]
DATABASES = {"default": {
    "ENGINE": "django.db.backends.postgresql", "NAME": "postgres", "USER": "postgres", "HOST": "127.0.0.1",
    "PORT": %d, "CONN_MAX_AGE": None, "CONN_HEALTH_CHECKS": True,
}}
"""

JOBS = """
import asyncio, functools, threading
from asgiref.sync import sync_to_async
from django.db import connection
from . import sched

@sched.job
def query(n=0):
    with connection.cursor() as cursor:
        cursor.execute("SELECT pg_backend_pid()")
        return cursor.fetchone()[0]

@sched.job
async def query_async():
    return await sync_to_async(lambda: query())()

@sched.job
def is_connected(backend):
    with connection.cursor() as cursor:
        cursor.execute("SELECT 1 FROM pg_stat_activity WHERE pid = %s", [backend])
        return cursor.fetchone() is not None

def decorate(function):
    return functools.wraps(function)(lambda: function())

@sched.job
@decorate
async def query_decorated():
    return await sync_to_async(lambda: query())()

@sched.job
async def abandon_call():
    loop, started = asyncio.get_running_loop(), asyncio.Event()
    hang = sync_to_async(lambda: (loop.call_soon_threadsafe(started.set), threading.Event().wait()))
    call = asyncio.create_task(hang())
    await started.wait()
    call.cancel()
    await asyncio.wait([call])
"""

DJANGO = ("-m", "django")

Restart = Callable[[], object]


@pytest.fixture(scope="module")
def postgres() -> Iterator[tuple[int, Restart]]:
    """The port of a server, and a function that restarts it."""
    with run_postgres() as server:
        yield server


@pytest.fixture
def project(tmp_path: Path, postgres: tuple[int, Restart], monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "shop").mkdir()
    (tmp_path / "shop/__init__.py").write_text("from schedclient import Sched\nsched = Sched()\n")
    (tmp_path / "shop/jobs.py").write_text(JOBS)
    (tmp_path / "settings.py").write_text(SETTINGS % postgres[0])
    monkeypatch.setenv("DJANGO_SETTINGS_MODULE", "settings")
    return tmp_path


async def test_20_of_20_jobs_succeed_after_a_database_restart(
    sched: AsyncSched, url: str, name: str, project: Path, postgres: tuple[int, Restart]
) -> None:
    async def run_20_jobs() -> list[JobState]:
        types = ["query", "query-async", "query", "query-decorated"] * 5
        handles = await sched.submit_many(sched.prepare(t, {}, queue=name, max_attempts=1) for t in types)
        return [(await handle.wait()).state for handle in handles]

    async with python(url, project, *DJANGO, "sched_worker", "shop:sched", "--queue", name) as worker:
        assert await run_20_jobs() == [JobState.SUCCEEDED] * 20
        postgres[1]()
        assert await run_20_jobs() == [JobState.SUCCEEDED] * 20

        worker.terminate()
        assert await worker.wait() == 0


async def test_a_hung_sync_to_async_call_is_a_lost_slot_and_delays_neither_jobs_nor_the_exit(
    sched: AsyncSched, url: str, name: str, project: Path
) -> None:
    command = ("sched_worker", "shop:sched", "--queue", name, "--stop-grace", "0.1")
    async with python(url, project, *DJANGO, *command) as worker:
        assert (await (await sched.submit("abandon-call", {}, queue=name)).wait()).state is JobState.SUCCEEDED
        await read_until(worker, "Lost a slot")
        backend = await (await sched.submit("query-async", {}, queue=name)).result()

        # The attempt's thread closes its connection, although nothing waits for that.
        async def is_connected() -> bool:
            return bool(await (await sched.submit("is-connected", {"backend": backend}, queue=name)).result())

        await eventually(is_connected, lambda connected: not connected)
        worker.terminate()
        assert await worker.wait() == 0


async def test_submit_on_commit_submits_only_what_was_committed(
    sched: AsyncSched, url: str, name: str, project: Path
) -> None:
    script = f"""
from django.db import transaction
from shop.jobs import query, sched
job, tenant = query.using(queue="{name}"), "at the call"
sched.on_submit(lambda job: job.using(key=tenant))
sched.call("PUT", "/v1/queues/{name}", {{}})
with transaction.atomic():
    job.submit_on_commit(1)
    tenant = "later"
    with transaction.atomic():
        job.submit_on_commit(2)
        transaction.set_rollback(True)
    assert sched.call("GET", "/v1/jobs?queue={name}")["jobs"] == []
with transaction.atomic():
    job.submit_on_commit(3)
    transaction.set_rollback(True)
job.submit_on_commit(4)
"""
    async with python(url, project, "-c", script) as process:
        assert await process.wait() == 0

    jobs = [(await sched.get(each["id"])).raw for each in await list_jobs(sched, queue=name)]
    assert sorted((each["payload"]["n"], each["key"]) for each in jobs) == [(1, "at the call"), (4, "later")]
