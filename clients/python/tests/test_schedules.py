"""Schedules declared in code, through deployments and rollbacks."""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from schedclient import AsyncSched, JobContext, Sched, current_job
from schedclient._worker import schedules

from .support import Proxy, eventually

YEARLY, MONTHLY = "0 0 1 1 *", "0 0 1 * *"


@pytest.fixture(autouse=True)
def short_intervals(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(schedules, "parse_seconds", lambda _: 0.05)
    monkeypatch.setattr(schedules, "TRANSIENT_ERROR_SECONDS", 0.05)
    monkeypatch.setattr(schedules, "RELEASE_SECONDS", 60)


class Application:
    def __init__(self, url: str, name: str) -> None:
        self.name = name
        self._url = url
        self._operator = AsyncSched(url)

    @asynccontextmanager
    async def build(self, passes: int = 1, /, **crons: str) -> AsyncIterator[None]:
        """Runs a build with these schedules, from the end of this many passes."""
        async with Proxy(self._url) as proxy:
            sched = AsyncSched(proxy.url, name=self.name)
            for name, cron in crons.items():
                sched.schedule(f"{self.name}-{name}", "t", cron=cron)

            async def requests() -> int:
                return sum(each.path.endswith(":apply") for each in proxy.requests)

            async with sched.worker():
                await eventually(requests, lambda count: count > passes)
                yield

    async def deploy(self, **crons: str) -> dict[str, tuple[str, str]]:
        async with self.build(**crons):
            return await self.read()

    async def read(self) -> dict[str, tuple[str, str]]:
        page = await self._operator.call("GET", f"/v1/schedules?contains={self.name}")
        return {each["name"].partition("-")[2]: (each["cron"][0], each["state"]) for each in page["schedules"]}

    async def operate(self, verb: str, name: str) -> None:
        await self._operator.call("POST", f"/v1/schedules:{verb}", {"names": [f"{self.name}-{name}"]})


@pytest.fixture
def app(url: str, name: str) -> Application:
    return Application(url, name)


async def test_a_declared_schedule_runs_its_job(url: str, name: str) -> None:
    sched, runs = AsyncSched(url, name=name), asyncio.Queue[tuple[int, JobContext]]()

    @sched.job(queue=name)
    async def report(days: int) -> None:
        runs.put_nowait((days, current_job()))

    sched.schedule(name, report.prepare(7), every=timedelta(seconds=1), time_zone="Asia/Tokyo", max_runs=1)
    async with sched.worker():
        days, job = await runs.get()

    assert job.scheduled_fire_time is not None
    assert (days, job.schedule, job.scheduled_fire_time.utcoffset()) == (7, name, timedelta(hours=9))


async def test_the_newest_build_wins_and_a_rollback_restores_the_old_schedules(app: Application) -> None:
    old = {"a": (YEARLY, "ACTIVE"), "b": (YEARLY, "ACTIVE")}
    new = {"a": (MONTHLY, "ACTIVE"), "b": (YEARLY, "PAUSED"), "c": (YEARLY, "ACTIVE")}
    async with app.build(a=YEARLY, b=YEARLY):
        assert await app.read() == old
        async with app.build(a=MONTHLY, c=YEARLY):
            await eventually(app.read, lambda now: now == new)

            # A restarted process of the old build changes nothing.
            assert await app.deploy(a=YEARLY, b=YEARLY) == new

        await eventually(app.read, lambda now: now == old | {"c": (YEARLY, "PAUSED")})


async def test_a_rollback_between_two_requests_restores_the_old_schedules(app: Application, sched: AsyncSched) -> None:
    async with app.build(5, a=YEARLY):
        newer = {"set": app.name, "build": "newer", "process": "1"}
        schedule = {"name": f"{app.name}-a", "cron": MONTHLY, "job": {"type": "t"}}
        await sched.call("POST", "/v1/schedule-sets:apply", newer | {"schedules": [schedule]})
        assert await app.read() == {"a": (MONTHLY, "ACTIVE")}
        await sched.call("POST", "/v1/schedule-sets:apply", newer | {"stopping": True})
        await eventually(app.read, lambda now: now == {"a": (YEARLY, "ACTIVE")})


async def test_an_operators_pause_and_deletion_last(app: Application) -> None:
    await app.deploy(a=YEARLY, b=YEARLY)
    await app.operate("pause", "a")
    await app.operate("delete", "b")

    assert await app.deploy(a=MONTHLY, b=YEARLY) == {"a": (MONTHLY, "PAUSED")}
    assert await app.deploy(a=MONTHLY, b=MONTHLY) == {"a": (MONTHLY, "PAUSED"), "b": (MONTHLY, "ACTIVE")}


async def test_only_a_schedule_without_an_owner_is_adopted(
    app: Application, sched: AsyncSched, caplog: pytest.LogCaptureFixture
) -> None:
    for name, owner in (("a", ""), ("b", "other")):
        schedule = {"name": f"{app.name}-{name}", "cron": YEARLY, "job": {"type": "t"}, "set": owner}
        await sched.call("POST", "/v1/schedules", {"schedules": [schedule]})

    assert await app.deploy(bad="no cron", a=MONTHLY, b=MONTHLY) == {"a": (MONTHLY, "ACTIVE"), "b": (YEARLY, "ACTIVE")}
    errors = [record.getMessage() for record in caplog.records if record.levelname == "ERROR"]
    assert [sum(f"'{app.name}-{name}'" in error for error in errors) for name in ("a", "b", "bad")] == [0, 1, 1]


async def test_every_schedule_option_is_stored(url: str, name: str) -> None:
    options: dict[str, Any] = {
        "cron": [YEARLY],
        "every": ["9h"],
        "every_days": {"days": 3, "at": ["09:00"], "anchor": "2030-01-01"},
        "rrule": ["FREQ=WEEKLY;BYDAY=MO;BYHOUR=9"],
        "at": ["2041-01-01T09:00"],
        "time_zone": "Europe/Berlin",
        "phase": "2030-01-01T00:00:00.000Z",
        "exclude": ["2040-12-24"],
        "dst_gap": "SKIP",
        "dst_repeat": "LAST",
        "start": "2040-01-01T00:00:00.000Z",
        "end": "2042-01-01T00:00:00.000Z",
        "overlap": "BUFFER_ONE",
        "max_concurrency": 2,
        "misfire": "ALL",
        "misfire_threshold": "5m",
        "catchup_window": "2h",
        "max_missed": 7,
        "jitter": "3m",
        "max_runs": 9,
        "pause_after_failures": 4,
        "catch_up": True,
        "missed_interval": "1m",
        "late_after": "6h",
        "labels": {"team": "shop"},
        "runbook": "wiki/report",
    }
    sched = AsyncSched(url, name=name)
    declared: dict[str, Any] = options | {"start": datetime(2040, 1, 1, tzinfo=UTC), "paused": True}
    sched.schedule(name, "t", **declared)
    async with sched.worker():
        await eventually(lambda: sched.call("GET", f"/v1/schedules?contains={name}"), lambda page: page["schedules"])

    stored = await sched.call("GET", f"/v1/schedules/{name}")
    assert {option: stored[option] for option in options} == options
    assert (stored["state"], stored["set"]) == ("PAUSED", name)


async def test_a_fixed_delay_is_stored(url: str, name: str) -> None:
    sched = AsyncSched(url, name=name)
    sched.schedule(name, "t", fixed_delay=timedelta(seconds=90), manual=False, paused=True)
    async with sched.worker():
        await eventually(lambda: sched.call("GET", f"/v1/schedules?contains={name}"), lambda page: page["schedules"])

    assert (await sched.call("GET", f"/v1/schedules/{name}"))["fixed_delay"] == "90000ms"


async def test_a_manual_schedule_runs_with_the_stored_or_the_given_payload(url: str, name: str) -> None:
    sched = AsyncSched(url, name=name)

    @sched.job(queue=name)
    def greet(who: str) -> str:
        return who

    sched.schedule(name, greet.prepare("stored"), manual=True, max_concurrency=5)
    async with sched.worker():
        await eventually(lambda: sched.call("GET", f"/v1/schedules?contains={name}"), lambda page: page["schedules"])
        runs = [await sched.trigger(name, each) for each in (None, greet.prepare("typed"), {"who": "raw"})]
        assert [await run.result() for run in runs] == ["stored", "typed", "raw"]

    assert [(await sched.trigger(name, "a", operation_id="1")).duplicate for _ in range(2)] == [False, True]
    with pytest.raises(ValueError, match="other"):
        await sched.trigger(name, sched.prepare("other"))


def test_an_invalid_declaration_is_rejected() -> None:
    sched = Sched(name="app")
    sched.schedule("taken", "t", cron=YEARLY)
    rejections: list[tuple[type[Exception], Callable[[], None]]] = [
        (ValueError, lambda: Sched().schedule("s", "t", cron=YEARLY)),
        (ValueError, lambda: sched.schedule("taken", "t", cron=YEARLY)),
        (ValueError, lambda: sched.schedule("s", "t")),
        (ValueError, lambda: sched.schedule("s", "t", fixed_delay="1m", manual=True)),
        (TypeError, lambda: sched.schedule("s", "t", cron=YEARLY, timezone="UTC")),  # type: ignore[call-arg]
    ]
    for error, declare in rejections:
        with pytest.raises(error):
            declare()


async def test_the_queues_are_applied_if_the_schedules_are_rejected_as_a_whole(url: str, name: str) -> None:
    sched = AsyncSched(url, name=name)
    sched.queue(name, max_concurrency=2)
    for i in range(1001):
        sched.schedule(f"{name}-{i}", "t", cron=YEARLY)

    async def limits() -> list[Any]:
        page = await sched.call("GET", f"/v1/queues?contains={name}")
        return [queue.get("limits", {}).get("max_concurrency") for queue in page.get("queues", ())]

    async with sched.worker():
        await eventually(limits, lambda found: found == [2])
