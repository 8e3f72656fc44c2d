"""The rules of steps, in the synchronous and the asynchronous form, with a lease that needs no cluster."""

import asyncio
import json
from typing import Any, cast

import pytest

from schedclient import AsyncStep, JobCancelledError, JobContext, Step, Suspended

WAITING = {"done": [], "step": "a", "waiting": True}


class FakeLease:
    """Records the saves. Its last suspension has waited for the jobs x and y."""

    def __init__(self, state: object, status: str = "SUCCEEDED") -> None:
        job = {"id": "j", "type": "t", "attempt": 1, "execution_id": "j", "fencing_token": 1}
        self.job = JobContext(job, "q", cast(Any, self))
        self.job.saved_state = state
        self.states: list[Any] = []
        self.waits: list[Any] = []
        self._status = status

    async def save(self, request: dict[str, Any]) -> None:
        self.states.append(json.loads(request["state"]))

    async def suspend(self, request: dict[str, Any]) -> None:
        self.waits.append(request["wait"]["jobs"])

    async def list_awaited(self) -> dict[str, Any]:
        return {"targets": [{"job": job, "status": f"TARGET_{self._status}"} for job in "xy"]}


async def test_a_step_that_returns_after_a_stop_is_not_saved_as_finished() -> None:
    lease = FakeLease(None)
    lease.job._stopped.set()

    with pytest.raises(JobCancelledError):
        lease.job.run_steps({"a": lambda _: None})
    with pytest.raises(JobCancelledError):
        await lease.job.aio.run_steps({"a": lambda _: asyncio.sleep(0)})

    assert lease.states == []


async def test_a_concurrent_wait_is_rejected() -> None:
    async def wait(step: AsyncStep) -> None:
        results = await asyncio.gather(step.wait_for(["x", "y"]), step.wait_for(["z"]), return_exceptions=True)
        assert [isinstance(each, RuntimeError) for each in results] == [False, True]

    await FakeLease(WAITING).job.aio.run_steps({"a": wait})


async def test_a_resumed_wait_for_other_targets_suspends_again() -> None:
    lease = FakeLease(WAITING)

    with pytest.raises(Suspended):
        lease.job.run_steps({"a": lambda step: step.wait_for(["x"])})
    with pytest.raises(Suspended):
        await lease.job.aio.run_steps({"a": lambda step: step.wait_for(["x", "z"])})

    assert lease.waits == [["x"], ["x", "z"]]


def test_a_save_keeps_the_wait_until_its_outcome_was_returned_in_the_requested_order() -> None:
    lease = FakeLease(WAITING)

    def wait(step: Step) -> None:
        step.save(1)
        assert [each.job for each in step.wait_for(["y", "x"]).targets] == ["y", "x"]
        step.save(2)

    lease.job.run_steps({"a": wait})

    assert [state.get("waiting") for state in lease.states] == [True, False, None]


@pytest.mark.parametrize(("cursor", "expected"), [(None, [("a", None), ("b", None)]), (0, [("b", 0), ("a", None)])])
def test_a_step_with_a_cursor_continues_before_an_inserted_step(cursor: object, expected: object) -> None:
    ran: list[Step] = []

    FakeLease({"done": [], "step": "b", "cursor": cursor}).job.run_steps({"a": ran.append, "b": ran.append})

    assert [(step.name, step.cursor) for step in ran] == expected


def test_a_finished_step_cannot_save_or_wait() -> None:
    ran: list[Step] = []
    FakeLease(None).job.run_steps({"a": ran.append})

    with pytest.raises(RuntimeError):
        ran[0].save(1)
    with pytest.raises(RuntimeError):
        ran[0].wait_for(["x"])


@pytest.mark.parametrize(("status", "expected"), [("SUCCEEDED", []), ("FAILED", [False, False])])
async def test_a_failed_step_discards_its_wait_only_if_a_target_did_not_succeed(status: str, expected: object) -> None:
    lease = FakeLease(WAITING, status)

    def fail(step: Step) -> None:
        raise KeyError(step.wait_for(["x", "y"]))

    async def fail_async(step: AsyncStep) -> None:
        raise KeyError(await step.wait_for(["x", "y"]))

    with pytest.raises(KeyError):
        lease.job.run_steps({"a": fail})
    with pytest.raises(KeyError):
        await lease.job.aio.run_steps({"a": fail_async})

    assert [state["waiting"] for state in lease.states] == expected
