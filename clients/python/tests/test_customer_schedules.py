"""Schedules that an application creates at run time."""

import asyncio
import contextlib
import logging
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

from schedclient import AsyncSched, Sched, SchedError, _unapplied, current_job
from schedclient.testing import SchedTest, SchedTestError

from .support import eventually, python, resolve

YEARLY: dict[str, Any] = {"cron": "0 8 1 1 *", "time_zone": "Asia/Tokyo"}


async def names_of(sched: Any, **filter: Any) -> list[str]:
    listed = sched.list_schedules(**filter)
    return sorted(each.name for each in (listed if isinstance(sched, Sched) else [each async for each in listed]))


@pytest.mark.parametrize("kind", [Sched, AsyncSched])
@pytest.mark.parametrize("mode", [contextlib.nullcontext, SchedTest])
async def test_a_customers_schedules_are_put_listed_paused_and_deleted(
    url: str, name: str, kind: type, mode: type
) -> None:
    await AsyncSched(url).call("PUT", f"/v1/namespaces/{name}", {})
    sched = kind(url, namespace=name)
    digest = sched.job("digest", queue="mail")(lambda customer: None)
    sched.on_submit(lambda job: job if "key" in job.options else job.using(key="ambient"))

    with mode():
        await resolve(sched.put_schedule("a-1", digest.using(key="a").prepare(1), **YEARLY, labels={"x.y": "1"}))
        await resolve(sched.put_schedule("b-1", digest.prepare(2), **YEARLY, paused=True))
        await resolve(sched.put_schedule("b-1", digest.prepare(3), **YEARLY))

        read = await resolve(sched.get_schedule("b-1"))
        assert (read.state, read.cron, read.time_zone) == ("PAUSED", ("0 8 1 1 *",), "Asia/Tokyo")
        assert (read.job.queue, read.job.key, read.job.payload) == ("mail", "ambient", {"customer": 3})
        assert await names_of(sched) == ["a-1", "b-1"]
        assert await names_of(sched, key="a") == await names_of(sched, labels={"x.y": "1"}) == ["a-1"]
        assert await names_of(sched, name_prefix="b-") == ["b-1"]
        assert await names_of(sched, name_prefix="b-", key="a") == []
        with pytest.raises(ValueError, match="'key'"):
            await names_of(sched, key="")

        await resolve(sched.resume_schedule("b-1", catch_up=True))
        await resolve(sched.pause_schedule("a-1", note="unpaid"))
        assert [(await resolve(sched.get_schedule(each))).state for each in ("a-1", "b-1")] == ["PAUSED", "ACTIVE"]
        runs = [await resolve(sched.trigger_schedule("b-1", digest.prepare(4), operation_id="1")) for _ in range(2)]
        assert [run.duplicate for run in runs] == [False, True]
        assert [await resolve(sched.delete_schedule("a-1", cancel_running=True)) for _ in range(2)] == [True, False]
        with pytest.raises(SchedError) as error:
            await resolve(sched.pause_schedule("a-1"))
        assert error.value.reason == "SCHEDULE_NOT_FOUND"


def test_the_blocking_client_previews_and_backfills(url: str, name: str) -> None:
    sched, start, end = Sched(url), datetime(2020, 6, 1, tzinfo=UTC), datetime(2021, 6, 1, tzinfo=UTC)
    options: dict[str, Any] = {"every_days": {"days": 400, "at": ["09:00", "10:00"]}, "labels": {"a": "b"}}
    options.update(YEARLY, catch_up=True)
    sched.put_schedule(name, sched.prepare("t", queue=name), **options)

    assert sched.preview_schedule(name, **options).next == sched.get_schedule(name).next
    assert sched.get_schedule(sched.backfill_schedule(name, start, end, max_concurrency=2)).is_backfill


def test_a_test_asserts_on_a_schedule_and_runs_its_job_with_a_fire_time() -> None:
    sched, fire_time = Sched(), "2031-07-01T12:00:00Z"

    @sched.job
    def digest(customer: int) -> str:
        return f"{customer} {current_job().schedule} {current_job().scheduled_fire_time}"

    with SchedTest() as mode:
        sched.put_schedule("s", digest.prepare(7), cron="@daily", time_zone="America/St_Johns")

        schedule = mode.assert_scheduled("s", digest)
        assert (schedule.cron, schedule.paused) == (("@daily",), False)
        assert mode.run(schedule.job, fire_time=fire_time) == "7 s 2031-07-01 09:30:00-02:30"
        assert mode.run(digest.prepare(8), fire_time=fire_time) == "8 digest 2031-07-01 12:00:00+00:00"
        assert mode.run(sched.trigger_schedule("s", digest.prepare(9))).startswith("9 s 2")
        for wrong in (("s", "other"), ("other", None)):
            with pytest.raises(SchedTestError):
                mode.assert_scheduled(*wrong)
        with pytest.raises(SchedTestError):
            mode.assert_not_scheduled("s")
        sched.delete_schedule("s")
        mode.assert_not_scheduled("s")


async def test_a_process_that_exits_without_a_worker_warns_about_its_declarations(url: str, tmp_path: Path) -> None:
    code = """
from schedclient import Sched
sched = Sched(name="app")
sched.queue("crm", max_concurrency=2)
sched.schedule("s", "t", cron="@daily")
"""
    async with python(url, tmp_path, "-c", code) as process:
        assert b"queue 'crm' or 1 more" in (await process.communicate())[0]


async def test_only_a_client_that_starts_no_worker_warns_about_its_declarations(
    url: str, name: str, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(_unapplied.UnappliedDeclarations, "is_silenced", False)
    worker, web = AsyncSched(url, name=name), AsyncSched(url, name=name)
    worker.schedule(f"{name}-applied", "t", **YEARLY)
    async with worker.worker(queues=[]):
        assert worker._core.unapplied.clear() == []
    monkeypatch.setattr(_unapplied, "GRACE_SECONDS", 0)

    with caplog.at_level(logging.WARNING):
        web.schedule(f"{name}-ignored", "t", **YEARLY)
        await eventually(lambda: asyncio.sleep(0, f"'{name}-ignored'" in caplog.text))
