"""The outbox, with a real PostgreSQL server and a real relay. SCHEDCTL has the path of schedctl."""

import asyncio
import os
import re
import subprocess
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, contextmanager, suppress
from pathlib import Path
from typing import Any

import psycopg
import pytest
import sqlalchemy
from psycopg.rows import dict_row, scalar_row
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine
from sqlalchemy.orm import Session, sessionmaker

from schedclient import AesGcmCodec, AsyncSched, JobState, Sched, SchedError
from schedclient.testing import SchedTest

from .support import SOURCE, eventually, list_jobs, python, run_postgres

SCHEDCTL = os.environ.get("SCHEDCTL") or Path(os.environ.get("SCHEDD", "")).parent / "schedctl"

DJANGO = """
import os, django, psycopg
from django.conf import settings
port = psycopg.conninfo.conninfo_to_dict(os.environ["DATABASE_URL"])["port"]
database = {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres", "USER": "postgres", "HOST": "127.0.0.1"}
settings.configure(DATABASES={"default": database | {"PORT": port}})
"""


class Rollback(Exception):
    pass


@pytest.fixture(scope="module")
def database(url: str) -> Iterator[str]:
    """The URL of a database whose outbox has a relay for the default namespace."""
    with run_postgres() as (port, _):
        address = f"postgresql://postgres@127.0.0.1:{port}/postgres"
        subprocess.run([SCHEDCTL, "outbox", "install", "--database", address], check=True)

        # After a timeout, pytest exits without any cleanup.
        relay = ["setpriv", "--pdeathsig", "KILL", SCHEDCTL, "outbox", "relay", "--database", address]
        with subprocess.Popen([*relay, "--endpoint", url, "--namespace", "default"]) as process:
            yield address
            process.kill()


def rows(database: str, query: str, *values: object) -> list[Any]:
    with psycopg.connect(database, row_factory=scalar_row) as connection:
        return connection.execute(query, values).fetchall()


async def relayed(database: str) -> None:
    query = "SELECT id FROM sched_outbox WHERE namespace = 'default' AND rejected IS NULL"
    await eventually(lambda: asyncio.to_thread(rows, database, query), lambda waiting: not waiting)


async def ids_in(sched: AsyncSched, queue: str) -> list[str]:
    return sorted(job["id"] for job in await list_jobs(sched, queue=queue))


@contextmanager
def begin(library: str, database: str) -> Iterator[object]:
    if library == "psycopg":
        with psycopg.connect(database, row_factory=lambda _: lambda values: object()) as connection:
            yield connection
    elif library == "adapter":
        with psycopg.connect(database, cursor_factory=psycopg.RawCursor, row_factory=dict_row) as raw:
            yield lambda sql, values: raw.execute(sql, values).fetchall()
    else:
        engine = sqlalchemy.create_engine(database.replace(":", "+psycopg:", 1), poolclass=sqlalchemy.NullPool)
        with engine.begin() if library == "connection" else sessionmaker(engine).begin() as transaction:
            yield transaction


@asynccontextmanager
async def begin_async(library: str, database: str) -> AsyncIterator[object]:
    engine = create_async_engine(database.replace(":", "+psycopg:", 1), poolclass=sqlalchemy.NullPool)
    if library == "session":
        async with AsyncSession(engine) as session, session.begin():
            yield session
    elif library == "connection":
        async with engine.begin() as transaction:
            yield transaction
    else:
        async with await psycopg.AsyncConnection.connect(database) as connection:

            async def adapter(sql: str, values: list[str]) -> list[Any]:
                return await (await psycopg.AsyncRawCursor(connection).execute(sql, values)).fetchall()

            yield adapter if library == "adapter" else connection


@pytest.mark.parametrize("library", ["psycopg", "connection", "session", "adapter"])
async def test_a_job_exists_only_after_its_commit(sched: AsyncSched, database: str, name: str, library: str) -> None:
    with suppress(Rollback), begin(library, database) as transaction:
        sched.sync.in_transaction(transaction).submit("t", queue=name)
        raise Rollback
    with suppress(Rollback):
        async with begin_async(library, database) as transaction:
            await sched.in_transaction(transaction).submit("t", queue=name)
            raise Rollback

    with begin(library, database) as transaction:
        first = sched.sync.in_transaction(transaction).submit("t", "100% :a $1 '", queue=name)
    async with begin_async(library, database) as transaction:
        second = await sched.in_transaction(transaction).submit(sched.prepare("t"), queue=name)
    await relayed(database)

    assert await ids_in(sched, name) == sorted([first, second])


async def test_django_records_a_job_only_in_a_committed_atomic_block(
    sched: AsyncSched, url: str, database: str, name: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    script = f"""{DJANGO}
import pytest
from django.db import connection, transaction
from schedclient import Sched
outbox = Sched().in_transaction(connection)
with transaction.atomic():
    outbox.submit("t", id="{name}-kept", queue="{name}")
    with transaction.atomic():
        outbox.submit("t", id="{name}-savepoint", queue="{name}")
        transaction.set_rollback(True)
with pytest.raises(RuntimeError, match="autocommit"):
    outbox.submit("t", id="{name}-autocommit", queue="{name}")
"""
    monkeypatch.setenv("DATABASE_URL", database)
    async with python(url, tmp_path, "-c", script) as process:
        assert await process.wait() == 0
    await relayed(database)

    assert await ids_in(sched, name) == [f"{name}-kept"]


async def test_a_client_with_a_codec_records_only_encoded_values(url: str, database: str, name: str) -> None:
    sched = AsyncSched(url, codec=AesGcmCodec({"a": bytes(32)}, "a", bytes(32)))
    job = sched.prepare("t", "secret", id=name, queue=name, key="k", on_dead=sched.prepare("t", "secret"))
    async with begin_async("psycopg", database) as transaction:
        await sched.in_transaction(transaction).submit(job)
    with begin("psycopg", database) as transaction:
        outbox = sched.sync.in_transaction(transaction)
        outbox.put_schedule(name, sched.prepare("t", "secret"), manual=True)
        with pytest.raises(TypeError, match="'key' is None"):
            outbox.signal(name, "go", "secret")
        outbox.signal(name, "go", "secret", key="k")
    await relayed(database)

    stored = [(await AsyncSched(url).get(name)).raw, (await AsyncSched(url).get_schedule(name)).raw]
    assert "secret" not in str(stored)
    assert len(stored[0]["signals"]) == 1
    assert (await sched.submit_many([job]))[0].duplicate
    await sched.signal(name, "go", "secret")


async def test_a_job_equals_its_direct_submission(sched: AsyncSched, database: str, name: str) -> None:
    sched.on_submit(lambda job: job.using(labels={"tenant": "zoë"}))
    follow_up = sched.prepare("next", {"n": 2**70})
    options: Any = {"queue": name, "key": "k", "priority": 1, "retry_delays": [1, "2m"], "on_dead": follow_up}
    jobs = [
        sched.prepare("t", payload, id=f"{name}-{number}", content_type=content_type, **options)
        for number, (payload, content_type) in enumerate(
            [({"a": "\\u0000 \0 😀"}, None), ("a\0b", "text/plain"), (bytes(range(256)) * 1000, None), (None, None)]
        )
    ]
    async with begin_async("psycopg", database) as connection:
        ids = await sched.in_transaction(connection).submit_many(jobs)
    await relayed(database)

    # The cluster rejects a repeated ID unless the content is the same.
    assert [(handle.id, handle.duplicate) for handle in await sched.submit_many(jobs)] == [(id, True) for id in ids]


@pytest.mark.parametrize("is_blocking", [True, False])
async def test_keys_schedules_and_signals_follow_their_last_commit(
    sched: AsyncSched, database: str, name: str, is_blocking: bool
) -> None:
    async def commit(method: str, *arguments: object, **options: object) -> Any:
        if is_blocking:
            with begin("psycopg", database) as connection:
                return getattr(sched.sync.in_transaction(connection), method)(*arguments, **options)
        async with begin_async("psycopg", database) as connection:
            return await getattr(sched.in_transaction(connection), method)(*arguments, **options)

    later = sched.prepare("t", queue=name, delay="1h")
    await commit("set_by_unique_key", name, later)
    last = await commit("set_by_unique_key", name, later)
    await commit("signal", last, "approval", {"by": "anna"})
    await commit("put_schedule", name, sched.prepare("t", queue=name), cron="0 8 1 1 *", time_zone="Europe/Berlin")
    await relayed(database)
    job = await sched.find_by_unique_key(name)
    assert job is not None
    assert (job.id, [each["name"] for each in job.raw["signals"]]) == (last, ["approval"])
    assert (await sched.get_schedule(name)).raw["time_zone"] == "Europe/Berlin"

    await commit("cancel_by_unique_key", name)
    await commit("delete_schedule", name)
    await relayed(database)
    assert (await sched.get(last)).state is JobState.CANCELLED
    with pytest.raises(SchedError) as missing:
        await sched.get_schedule(name)
    assert missing.value.reason == "SCHEDULE_NOT_FOUND"


async def test_a_later_put_keeps_the_pause_of_an_undelivered_put(sched: AsyncSched, database: str, name: str) -> None:
    async with begin_async("psycopg", database) as connection:
        outbox, job = sched.in_transaction(connection), sched.prepare("t", queue=name)
        await outbox.put_schedule(name, job, cron="0 8 1 1 *", paused=True)
        await outbox.put_schedule(name, job, cron="0 9 1 1 *", time_zone="Europe/Berlin")
    await relayed(database)

    schedule = (await sched.get_schedule(name)).raw
    assert (schedule["state"], schedule["time_zone"]) == ("PAUSED", "Europe/Berlin")


async def test_the_relay_creates_a_declared_queue_with_its_ordering(url: str, database: str, name: str) -> None:
    sched = AsyncSched(url, name=name)
    sched.queue(name, ordering="BLOCK")
    async with begin_async("psycopg", database) as connection:
        await sched.in_transaction(connection).submit("t", queue=name, key="k")
    await relayed(database)

    assert (await sched.call("GET", f"/v1/queues/{name}/ordering"))["ordering"] == "BLOCK"


def test_a_client_warns_once_about_a_row_that_no_relay_takes(
    database: str, name: str, caplog: pytest.LogCaptureFixture
) -> None:
    with psycopg.connect(database) as connection:
        Sched(namespace=name).in_transaction(connection).submit("t", id="forgotten")
        assert caplog.messages == []
        connection.execute("UPDATE sched_outbox SET created_at = now() - INTERVAL '5 min' WHERE id = 'forgotten'")
        outbox = Sched(namespace=name).in_transaction(connection)
        outbox.submit("t")
        outbox.submit("t")
        connection.rollback()

    [warning] = caplog.messages
    assert re.search(f"'forgotten'.* 300 s.*schedctl outbox relay.*{name}", warning)


def test_a_call_that_could_not_be_atomic_is_rejected(database: str, name: str) -> None:
    sched, engine = Sched(namespace=name), sqlalchemy.create_engine(database.replace(":", "+psycopg:", 1))
    with psycopg.connect(database, autocommit=True) as connection:
        with pytest.raises(RuntimeError, match="autocommit"):
            sched.in_transaction(connection).submit("t")
        with pytest.raises(ValueError, match="SCHED_NAMESPACE"):
            Sched(token="secret").in_transaction(connection).submit("t")
        with pytest.raises(TypeError, match=r"sched\.sync"):
            sched.aio.in_transaction(connection)
    with pytest.raises(TypeError, match=r"sched\.aio"):
        sched.in_transaction(AsyncSession())
    for wrong in (engine, sessionmaker(engine), database, None):
        with pytest.raises(TypeError, match="must be a psycopg"):
            sched.in_transaction(wrong)
    with pytest.raises(TypeError, match="prepare"):
        sched.in_transaction(Session()).submit(sched.prepare("t"), {"lost": True})

    assert rows(database, "SELECT id FROM sched_outbox WHERE namespace = %s", name) == []


def test_the_test_mode_records_the_operations_without_a_database() -> None:
    with SchedTest() as test:
        outbox = Sched().in_transaction(None)
        id = outbox.submit("t", {"n": 1})
        outbox.signal(id, "approval", 7)
        outbox.put_schedule("kept", "t", every="1h")
        outbox.put_schedule("deleted", "t", every="1h")
        outbox.delete_schedule("deleted")
        with pytest.raises(SchedError):
            outbox.submit("t", {"n": 2}, id=id)

        assert (test.assert_submitted("t", n=1).id, test.signals(id)) == (id, {"approval": 7})
        test.assert_scheduled("kept")
        test.assert_not_scheduled("deleted")


async def test_the_examples_of_the_guide_submit_their_jobs(
    sched: AsyncSched, url: str, database: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    guide = (SOURCE.parents[2] / "docs/develop/outbox.md").read_text()
    examples = "\n".join(re.findall(r"^```python\n(.*?)^```", guide, re.DOTALL | re.MULTILINE))
    with psycopg.connect(database) as connection:
        connection.execute("CREATE TABLE orders (id SERIAL, items INT)")
    monkeypatch.setenv("DATABASE_URL", database)

    async with python(url, tmp_path, "-c", DJANGO + examples) as process:
        assert await process.wait() == 0
    await relayed(database)

    assert len(await ids_in(sched, "receipts")) == 3


async def test_concurrent_calls_keep_their_order_with_a_slow_codec(database: str, url: str, name: str) -> None:
    loop = asyncio.get_running_loop()

    class Slow(AesGcmCodec):
        async def encode(self, data: bytes, key: str) -> bytes:
            # Each query queues behind those that the outbox has started, so a cancel that does not wait comes first.
            for _ in range(3):
                await asyncio.wrap_future(asyncio.run_coroutine_threadsafe(connection.execute("SELECT 1"), loop))
            return await super().encode(data, key)

    sched = AsyncSched(url, codec=Slow({"a": bytes(32)}, "a", bytes(32)))
    async with await psycopg.AsyncConnection.connect(database) as connection:
        await asyncio.gather(
            sched.in_transaction(connection).set_by_unique_key(name, sched.prepare("t", 1, queue=name, delay="1h")),
            sched.in_transaction(connection).cancel_by_unique_key(name),
        )
    await relayed(database)

    assert await sched.find_by_unique_key(name) is None


async def test_a_direct_submit_takes_a_prepared_job_as_the_outbox_does(database: str, url: str, name: str) -> None:
    sched = AsyncSched(url)
    job = sched.prepare("t", 1, queue=name)
    with psycopg.connect(database) as connection:
        sched.sync.in_transaction(connection).submit(job, id=name)
    await relayed(database)

    assert (await sched.submit(job, id=name)).duplicate
    assert (await asyncio.to_thread(sched.sync.submit, job, id=name)).duplicate
    with pytest.raises(TypeError, match="already has its arguments"):
        await sched.submit(job, 2)
