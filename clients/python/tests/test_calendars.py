"""Named calendars, and the schedules that use them."""

import asyncio
from datetime import date

import pytest

from schedclient import AsyncSched, CalendarInfo, SchedError

from .support import eventually


async def test_a_calendar_moves_a_schedule_and_is_kept_while_in_use(url: str, name: str) -> None:
    sched = AsyncSched(url, name=name)
    await sched.calendars.put(name, dates=[date(2041, 1, 1), "2041-01-02/2041-01-03"], weekend=[], description="d")
    sched.schedule(name, "t", at="2041-01-01T09:00", calendar=name, non_business_day="NEXT")
    async with sched.worker():
        await eventually(lambda: sched.calendars.get(name), lambda calendar: calendar.schedules)

    dates = ("2041-01-01", "2041-01-02/2041-01-03")
    assert await sched.calendars.get(name) == CalendarInfo(name, dates, (), "d", date(2041, 1, 3), 1, (name,))
    assert (await sched.call("GET", f"/v1/schedules/{name}"))["next"][0]["due"] == "2041-01-04T09:00:00.000Z"
    with pytest.raises(SchedError) as raised:
        await sched.calendars.delete(name)
    assert raised.value.reason == "CALENDAR_IN_USE"


async def test_a_business_day_is_counted_and_a_schedule_without_runs_is_reported(url: str, name: str) -> None:
    sched = AsyncSched(url, name=name)
    await sched.calendars.put(name, dates=["2041-01-31"])
    sched.schedule(f"{name}-closing", "t", cron="0 0 9 * * * 2041", calendar=name, business_day=-2)
    sched.schedule(name, "t", at="2041-01-02T09:00", calendar=name)
    async with sched.worker():
        await eventually(lambda: sched.calendars.get(name), lambda calendar: calendar.schedule_count == 2)

    assert (await sched.call("GET", f"/v1/schedules/{name}-closing"))["next"][0]["due"] == "2041-01-29T09:00:00.000Z"
    assert (await sched.calendars.put(name, dates=["2041-01-02"])).schedules_without_runs == (name,)


async def test_the_blocking_client_puts_lists_and_deletes(sched: AsyncSched, name: str) -> None:
    def use() -> None:
        calendars = sched.sync.calendars
        calendars.put(name)
        assert calendars.get(name).weekend == ("SAT", "SUN")
        assert name in [each.name for each in calendars.list()]
        assert [calendars.delete(name) for _ in range(2)] == [True, False]
        assert name not in [each.name for each in calendars.list()]

    await asyncio.to_thread(use)
