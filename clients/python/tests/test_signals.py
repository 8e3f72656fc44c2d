"""Signals and sleep."""

from dataclasses import dataclass
from typing import Any, assert_type

import pytest

from schedclient import AsyncSched, JobContext, JobState, ResultError, SchedError, current_job

from .support import Proxy, eventually, run_job, waits_for_a_build


@dataclass
class Approval:
    approved_by: str


async def test_a_job_waits_for_a_typed_signal_without_a_slot_or_an_attempt(sched: AsyncSched, name: str) -> None:
    @sched.job(queue=name)
    def review() -> str:
        return assert_type(current_job().wait_for_signal("approval", type=Approval), Approval).approved_by

    async with sched.worker(slots=1):
        first, second = await review.submit(), await review.submit()
        job = await eventually(second.get, lambda job: job.suspended)
        assert (job.waits_for_signal, job.due_at, job.attempts) == ("approval", None, 0)
        await second.signal("approval", Approval("anna"))
        await sched.call("POST", f"/v1/jobs/{first.id}:signal", {"name": "approval", "value": {"approvedBy": "bert"}})
        assert [await first.result(), await second.result()] == ["bert", "anna"]


async def test_early_signals_keep_their_values_and_the_first_for_a_name_wins(sched: AsyncSched, name: str) -> None:
    values = {"text": "42", "number": 42, "false": False, "zero": 0, "empty": "", "large": "é" * 131_071}

    @sched.job(queue=name)
    async def collect() -> bool:
        job = current_job()
        received = {each: await job.aio.wait_for_signal(each) for each in [*values, "default", "bare"]}
        assert await job.aio.wait_for_signal("digits", type=str) == "7"
        return repr(received) == repr(values | {"default": True, "bare": "yes"})

    handle = await collect.using(max_attempts=2).submit()
    for each, value in [*values.items(), ("text", "42")]:
        await sched.signal(handle.id, each, value)
    await handle.signal("default")
    for each, text in {"bare": "yes", "digits": "7"}.items():
        await sched.call("POST", f"/v1/jobs/{handle.id}:signal", {"name": each, "value": text})
    with pytest.raises(SchedError) as late:
        await handle.signal("text", 42)
    with pytest.raises(ValueError, match="None"):
        await handle.signal("none", None)

    assert (late.value.reason, late.value.metadata["cause"]) == ("SIGNAL_TOO_LATE", "signalled")
    assert (await handle.get()).signals == (*values, "default", "bare", "digits")
    async with sched.worker():
        assert await handle.result()
    assert (await handle.get()).raw["history"] == []


async def test_a_sleep_and_a_timeout_each_suspend_the_job_once(sched: AsyncSched, name: str) -> None:
    events: list[Any] = []

    async def handler(job: JobContext) -> None:
        events.append("start")
        await job.aio.sleep("cool-off", 1)
        events.append(await job.aio.wait_for_signal("approval", timeout="1s", type=Approval))
        with pytest.raises(SchedError, match="timed out"):
            await sched.signal(name, "approval")

    job = await run_job(sched, name, handler)

    assert (job.state, job.attempts, events) == (JobState.SUCCEEDED, 1, ["start", "start", "start", None])


async def test_a_signal_of_another_type_waits_for_another_build(sched: AsyncSched, name: str) -> None:
    def handler(job: JobContext) -> None:
        job.step("send", lambda: sched.sync.signal(name, "approval", {"approver": "anna"}))
        job.wait_for_signal("approval", type=Approval)

    job = await run_job(sched, name, handler, until=waits_for_a_build)

    assert job.attempts == 0
    assert "approvedBy" in job.wait_reason


async def test_a_sleep_waits_for_the_upgrade_of_the_cluster_without_an_attempt(proxy: Proxy, name: str) -> None:
    proxy.once(SchedError("No.", "FEATURE_NOT_ENABLED", code=9), lambda request: "sleep" in request.body)

    job = await run_job(AsyncSched(proxy.url), name, lambda job: job.sleep("nap", "1h"), until=waits_for_a_build)

    assert (job.attempts, job.steps) == (0, ())


async def test_payloads_and_results_of_256_kib_pass_nginx_and_a_larger_result_warns(
    nginx: str, name: str, caplog: pytest.LogCaptureFixture
) -> None:
    sched, text = AsyncSched(nginx), '"' * 131_000
    repeat = sched.job("repeat", queue=name)(lambda text, times: text * times)

    async with sched.worker(slots=8):
        *fitting, large = await repeat.submit_many({"text": text, "times": times} for times in [1] * 7 + [2])
        assert [await each.result() for each in fitting] == [text] * 7
        with pytest.raises(ResultError, match="256 KiB"):
            await large.result()

    assert [each.args for each in caplog.records if "result" in each.msg] == [(large.id, 524_002, 262_144)]
