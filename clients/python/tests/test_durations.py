"""Wherever a duration is accepted, it can be seconds, a timedelta or text."""

import argparse
import functools
import math
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from typing import Any, cast, get_type_hints, is_typeddict

import pytest

import schedclient
from schedclient import AsyncSched, Duration, JobContext, JobState, RateLimited, Sched, Snooze, current_job
from schedclient._command import add_worker_arguments
from schedclient._models import parse_seconds

from .support import eventually, resolve, run_job

Json = dict[str, Any]

TWO_MINUTES = [120, 120.0, timedelta(minutes=2), "2m"]
INVALID = [True, math.nan, math.inf, 1e300, -1, timedelta(seconds=-1), "-5s", "30", "soon", datetime.now(UTC).date()]

in_every_form = pytest.mark.parametrize("duration", TWO_MINUTES, ids=repr)


def duration_options(schema: type) -> list[str]:
    return [name for name, annotation in get_type_hints(schema).items() if "timedelta" in str(annotation)]


def places() -> dict[str, Callable[[Any], object]]:
    """Returns a call for every option whose annotation has a duration, and for the positional durations."""
    sched: Any = Sched("http://127.0.0.1:1", name="app", timeout=0.01)
    job = sched.job("t")(lambda: None)
    calls: dict[type, Callable[..., object]] = {
        schedclient.ClientOptions: Sched,
        schedclient.DefinitionOptions: sched.job,
        schedclient.JobOptions: job.using,
        schedclient.DueOptions: functools.partial(sched.reschedule, "id"),
        schedclient.PauseOptions: functools.partial(sched.keys.pause, "q", "k"),
        schedclient.RateLimit: lambda **rate: sched.queue("q", key_rate={"count": 1, **rate}),
        schedclient.ScheduleOptions: functools.partial(sched.schedule, "s", "t", cron="@daily"),
        schedclient.WorkerOptions: sched.worker,
    }
    exported = [getattr(schedclient, name) for name in schedclient.__all__]
    assert set(calls) == {each for each in exported if is_typeddict(each) and duration_options(each)}

    def call_with(call: Callable[..., object], name: str, value: object) -> object:
        return call(**{name: value})

    return {
        **{
            f"{schema.__name__}.{name}": functools.partial(call_with, call, name)
            for schema, call in calls.items()
            for name in duration_options(schema)
        },
        "list.retry_delays": lambda value: job.using(retry_delays=["1s", value]),
        "override.period": lambda value: sched.keys.set_override("q", "k", rate={"count": 1, "period": value}),
        "Snooze.delay": Snooze,
        "RateLimited.retry_after": RateLimited,
        "wait.timeout": functools.partial(sched.wait, "id"),
        "result.timeout": functools.partial(job.result, "id"),
        "batch.timeout": sched.batch("b").wait,
    }


@pytest.mark.parametrize("place", places())
def test_an_invalid_duration_is_rejected_with_the_name_of_its_option(place: str) -> None:
    for value in INVALID:
        with pytest.raises((TypeError, ValueError), match=f"{place.split('.')[1]}' is "):
            places()[place](value)


@in_every_form
async def test_the_durations_of_a_job_are_stored(sched: AsyncSched, name: str, duration: Any) -> None:
    names = set(duration_options(schedclient.JobOptions))
    options: Json = dict.fromkeys(names - {"retry_delays"}, duration)
    follow_up = sched.prepare("t", retry_delays=[duration, duration])

    job = await (await sched.submit("t", queue=name, on_success=follow_up, **options)).get()

    raw, retry = job.raw, job.raw["retry"]
    stored = {
        option: raw.get(option) or retry[option.removeprefix("retry_")] for option in names - {"delay", "retry_delays"}
    }
    assert stored == dict.fromkeys(stored, "2m")
    assert raw["on_success"]["retry"]["delays"] == ["2m", "2m"]
    assert minutes_after(raw["submitted_at"], job.due_at) == 2


def minutes_after(start: str, end: datetime | None) -> int:
    assert end is not None
    return round((end - datetime.fromisoformat(start)) / timedelta(minutes=1))


@in_every_form
async def test_the_durations_of_schedules_and_queues_are_stored(url: str, name: str, duration: Any) -> None:
    sched = AsyncSched(url, name=name)
    options: Json = dict.fromkeys(set(duration_options(schedclient.ScheduleOptions)) - {"fixed_delay"}, duration)
    sched.schedule(name, "t", misfire="ALL", paused=True, **options)
    sched.schedule(f"{name}-fixed", "t", fixed_delay=duration, paused=True)
    sched.queue(name, rate={"count": 1, "period": duration})

    async with sched.worker():
        await eventually(
            lambda: sched.call("GET", f"/v1/schedules?contains={name}"), lambda page: len(page["schedules"]) == 2
        )

    stored, fixed = [await sched.call("GET", f"/v1/schedules/{each}") for each in (name, f"{name}-fixed")]
    period = (await sched.call("GET", f"/v1/queues?contains={name}"))["queues"][0]["limits"]["rate"]["period"]
    durations = [*stored["every"], *(stored[each] for each in options if each != "every"), fixed["fixed_delay"], period]
    assert set(map(parse_seconds, durations)) == {120}


@in_every_form
async def test_a_reschedule_a_pause_and_a_rate_take_a_duration(sched: AsyncSched, name: str, duration: Any) -> None:
    handle = await sched.submit("t", queue=name)

    await sched.reschedule(handle.id, delay=duration)
    await sched.keys.pause(name, "k", duration=duration)
    key = await sched.keys.set_override(name, "k", rate={"count": 1, "period": duration})

    job = await handle.get()
    assert [minutes_after(job.raw["submitted_at"], end) for end in (job.due_at, key.pauses[0].until)] == [2, 2]
    assert key.effective_limits["rate"]["period"] == "2m"


@pytest.mark.parametrize("kind", ["Snooze", "RateLimited", "wait_for"])
async def test_a_handler_postpones_its_job_without_using_an_attempt(sched: AsyncSched, name: str, kind: str) -> None:
    target = await sched.submit("target", delay="1h")

    @sched.job(queue=name, max_attempts=2, retry_delays=["1h"])
    def postpone(index: int) -> None:
        job, duration = current_job(), cast(Duration, TWO_MINUTES[index])
        if kind == "wait_for":
            job.step("wait", lambda: job.wait_for([target], timeout=duration))
        raise getattr(schedclient, kind)(duration)

    handles = await postpone.submit_many({"index": index} for index in range(len(TWO_MINUTES)))
    async with sched.worker():
        jobs = [await eventually(each.get, lambda job: job.state is JobState.SCHEDULED) for each in handles]

    assert {minutes_after(job.raw["submitted_at"], job.due_at) for job in jobs} == {2}


def test_a_snooze_of_under_a_second_lasts_a_second() -> None:
    assert (Snooze(0.2).delay, Snooze("30d").delay) == (timedelta(seconds=1), timedelta(days=7))


async def test_a_handlers_timeouts_are_durations(sched: AsyncSched, name: str) -> None:
    def handler(job: JobContext) -> None:
        timeouts: list[Duration] = [0.001, timedelta(milliseconds=1), "1ms"]
        assert not any(map(job.wait_cancelled, timeouts))
        for value in cast(list[Any], INVALID):
            with pytest.raises((TypeError, ValueError), match="'timeout' is "):
                job.wait_cancelled(value)
        with pytest.raises(ValueError, match="'timeout' is "):
            job.step("wait", lambda: job.wait_for(["other"], timeout=-1))

    job = await run_job(sched, name, handler)

    assert (job.state, job.error) == (JobState.SUCCEEDED, "")


@pytest.mark.parametrize("kind", [Sched, AsyncSched])
@pytest.mark.parametrize("timeout", [0.01, timedelta(milliseconds=10), "10ms"])
async def test_a_wait_ends_at_its_timeout(url: str, name: str, kind: type, timeout: Any) -> None:
    sched = kind(url)
    handle = await resolve(sched.submit("t", delay="1h"))
    batch = await resolve(sched.open_batch(name))

    by_id = [functools.partial(each, handle.id) for each in (sched.wait, sched.result)]
    for wait in (handle.wait, handle.result, batch.wait, *by_id):
        with pytest.raises(TimeoutError, match=rf"^(Job '{handle.id}'|Batch '{name}') has not finished within 0\.01 s"):
            await resolve(wait(timeout=timeout))


@pytest.mark.parametrize("duration", [12, timedelta(seconds=12), "12s"])
def test_the_durations_of_a_client_and_its_worker_become_seconds(duration: Any) -> None:
    names = duration_options(schedclient.WorkerOptions)
    parser = argparse.ArgumentParser()
    add_worker_arguments(parser)
    text = "12000ms" if isinstance(duration, timedelta) else duration
    flags = vars(parser.parse_args(["app", *(f"--{name.replace('_', '-')}={text}" for name in names)]))
    sched: Any = Sched(name="app", timeout=duration)

    for options in (dict.fromkeys(names, duration), {name: flags[name] for name in names}):
        settings = sched.worker(**options)._settings
        assert {getattr(settings, name) for name in names} == {12}
    assert sched._core.transport.timeout == 12
