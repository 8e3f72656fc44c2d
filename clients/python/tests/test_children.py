"""The client's part of children. See docs/reference/state-machine.md#children."""

import base64
import hashlib
import json
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, assert_type

import pytest

from schedclient import (
    AsyncSched,
    ChildFailed,
    ChildGroup,
    ChildOrigin,
    Fail,
    FailedChild,
    JobContext,
    JobState,
    PreparedJob,
    SchedError,
    Suspended,
    current_job,
)
from schedclient._worker.group_identity import fingerprint_of

from .support import FAST_RETRY, SOURCE, Fault, Proxy, Request, eventually, list_jobs, run_job


@dataclass
class Page:
    number: int


def calls(proxy: Proxy) -> list[dict[str, Any]]:
    return [each.body for each in proxy.requests if each.path.endswith("/children") and each.body]


async def submit_group(sched: AsyncSched, name: str, children: list[PreparedJob[Any]]) -> list[dict[str, Any]]:
    """Runs a parent until it is suspended, and returns its children in order."""
    parent = sched.job("parent", queue=name, **FAST_RETRY)(lambda: current_job().run_children("g", children))
    handle = await parent.using(id=name).submit()
    async with sched.worker():
        job = await eventually(handle.get, lambda job: job.suspended or job.finished)
    assert (job.error, job.attempts) == ("", 0)
    return sorted(await list_jobs(sched, parent=name), key=lambda child: child["child_of"].get("index", 0))


@pytest.mark.parametrize("count", [0, 3, 300])
async def test_children_return_typed_results_in_order_without_a_slot_or_an_attempt(
    sched: AsyncSched, name: str, count: int
) -> None:
    ran: list[int] = []
    results: list[object] = []

    @sched.job(queue=name)
    async def ocr(number: int) -> Page:
        ran.append(number)
        return Page(number)

    def handler(job: JobContext) -> None:
        results.append(assert_type(job.run_children("a b/&é", map(ocr.prepare, range(count))), list[Page]))

    job = await run_job(sched, name, handler, slots=1 if count < 10 else 20)

    assert (job.state, job.attempts, sorted(ran)) == (JobState.SUCCEEDED, 1, list(range(count)))
    assert results == [[Page(number) for number in range(count)]]


async def test_a_coroutine_runs_nested_children_of_any_type(sched: AsyncSched, name: str) -> None:
    @sched.job(queue=name)
    async def tree(depth: int) -> int:
        children: list[PreparedJob[int]] = [sched.prepare("tree", {"depth": depth - 1})] * (2 if depth else 0)
        return 1 + sum(await current_job().aio.run_children("below", children))

    async with sched.worker(slots=1):
        assert await (await tree.submit(2)).result() == 7


async def test_a_child_inherits_what_neither_it_nor_its_definition_sets(sched: AsyncSched, name: str) -> None:
    plain = sched.job("plain", delay="1h")(lambda: None)
    routed = sched.job("routed", delay="1h", queue="default", priority=5)(lambda: None)
    children = [plain.prepare(), sched.prepare("other", delay="1h"), routed.prepare()]
    children.append(plain.using(queue=f"{name}-2", key="own", headers={"own": "2"}).prepare())

    @sched.job(queue=name, key="tenant", priority=1, headers={"user": "1"})
    def parent() -> None:
        current_job().run_children("g", children)

    handle = await parent.submit()
    sched.on_submit(lambda job: job.using(key="middleware"))
    async with sched.worker(queues=[name]):
        job = await eventually(handle.get, lambda job: job.suspended)
    infos = [await sched.get(each["id"]) for each in await list_jobs(sched, parent=handle.id)]
    infos.sort(key=lambda info: info.child_of.index if info.child_of else -1)

    assert [info.child_of for info in infos] == [ChildOrigin(handle.id, "g", index) for index in range(4)]
    assert [(info.queue, *map(info.raw.get, ("key", "priority", "headers"))) for info in infos] == [
        (name, "tenant", 1, {"user": "1"}),
        (name, "tenant", 1, {"user": "1"}),
        ("default", "tenant", 5, {"user": "1"}),
        (f"{name}-2", "own", 1, {"user": "1", "own": "2"}),
    ]
    [group] = job.children
    assert (job.has_children, group.count, group.counts, group.finished) == (True, 4, {JobState.SCHEDULED: 4}, False)


async def test_the_hash_covers_each_type_and_payload(proxy: Proxy, name: str) -> None:
    sched = AsyncSched(proxy.url)

    await submit_group(sched, name, [sched.prepare("t", each, delay="1h") for each in ("é", b"\xff", None)])

    parts = b'\0\0\0\1t\0\0\0\4"\xc3\xa9"' + b"\0\0\0\1t\0\0\0\1\xff" + b"\0\0\0\1t\0\0\0\0"
    assert {base64.b64decode(each["hash_base64"]) for each in calls(proxy)} == {hashlib.sha256(parts).digest()}
    assert [len(each["jobs"]) for each in calls(proxy)] == [0, 3]


@pytest.mark.parametrize(("count", "size", "pages"), [(1_001, 1, [1_000, 1]), (12, 50_000, [10, 2])])
async def test_a_large_group_is_validated_and_then_sent_in_pages(
    proxy: Proxy, name: str, count: int, size: int, pages: list[int]
) -> None:
    sched = AsyncSched(proxy.url)

    children = await submit_group(sched, name, [sched.prepare("t", "x" * size, delay="1h")] * count)

    assert len(children) == count
    sent = [(each.get("validate_only", False), len(each["jobs"])) for each in calls(proxy)[1:]]
    assert sent == [(True, page) for page in pages] + [(False, page) for page in pages]
    assert calls(proxy)[3]["quota_bytes"] > count * size


async def test_a_page_that_a_proxy_rejects_is_halved(proxy: Proxy, name: str) -> None:
    sched = AsyncSched(proxy.url)
    proxy.fault = lambda request: "too large" if len(json.dumps(request.body)) > 3_000 else None

    children = await submit_group(sched, name, [sched.prepare("t", "x" * 1_000, delay="1h")] * 9)

    assert [each["child_of"].get("index", 0) for each in children] == list(range(9))


async def test_each_child_is_created_once_although_every_response_is_lost_once(proxy: Proxy, name: str) -> None:
    sched, seen = AsyncSched(proxy.url), list[object]()

    def lose_first(request: Request) -> Fault | None:
        if not request.path.endswith("/children") or request.body in seen:
            return None
        seen.append(request.body)
        return "lose response"

    proxy.fault = lose_first
    children = await submit_group(sched, name, [sched.prepare("t", "x" * 50_000, delay="1h")] * 12)

    assert [each["child_of"].get("index", 0) for each in children] == list(range(12))


async def test_the_next_attempt_continues_with_a_rejected_child(sched: AsyncSched, name: str) -> None:
    holder = await sched.submit("holder", unique_key=name, delay="1h")
    ran: list[int] = []
    reasons: list[str] = []

    @sched.job(queue=name)
    def child(number: int) -> None:
        ran.append(number)

    def handler(job: JobContext) -> None:
        try:
            job.run_children("g", [child.prepare(0), child.using(unique_key=name).prepare(1), child.prepare(2)])
        except SchedError as error:
            reasons.append(error.reason)
            sched.sync.cancel(holder.id)
            raise

    job = await run_job(sched, name, handler)

    assert (job.state, reasons, sorted(ran)) == (JobState.SUCCEEDED, ["UNIQUE_CONFLICT"], [0, 1, 2])


@pytest.mark.parametrize(
    "mentioned", ["INVALID_FIELD", "'id'", "DEPENDENCY_CYCLE", "10,000", "256 KiB", "'g' had raised"]
)
async def test_a_mistake_with_children_fails_the_job_permanently_even_if_it_is_caught(
    sched: AsyncSched, name: str, mentioned: str
) -> None:
    child = sched.job("child", queue=name)(lambda size: "x" * size)
    await sched.submit("holder", unique_key=name, delay="1h")

    def handler(job: JobContext) -> None:
        children = {
            "INVALID_FIELD": [child.prepare(1), child.using(priority=8).prepare(1)],
            "'id'": [child.prepare(1), child.using(id="own").prepare(1)],
            "DEPENDENCY_CYCLE": [child.using(after=[name]).prepare(1)],
            "10,000": [child.prepare(1)] * 10_001,
            "256 KiB": [child.prepare(300_000)],
            "'g' had raised": [child.using(unique_key=name).prepare(1)],
        }
        with suppress(Fail, SchedError):
            job.run_children("g", children[mentioned])
        with suppress(Fail):
            job.step("later", int)

    job = await run_job(sched, name, handler)

    assert (job.state, job.attempts, job.steps) == (JobState.DEAD, 1, ())
    assert mentioned in job.error


async def test_a_handler_that_swallows_its_suspension_cannot_continue(sched: AsyncSched, name: str) -> None:
    child, ran = sched.job("child", queue=name)(lambda: 7), list[object]()

    def handler(job: JobContext) -> None:
        results = None
        with suppress(Suspended):
            results = job.run_children("g", [child.prepare()])
        with suppress(Suspended):
            job.step("later", lambda: ran.append(results))

    job = await run_job(sched, name, handler)

    assert (job.state, ran) == (JobState.SUCCEEDED, [[7]])
    await eventually(lambda: sched.get(name), lambda job: "went on" in job.raw["history"][0].get("error", ""))


async def test_a_changed_constant_or_an_added_property_does_not_stop_a_parent(sched: AsyncSched, name: str) -> None:
    sched.job("child", queue=name)(lambda page, **_: page)
    builds, results = [{"locale": "en"}, {"locale": "de", "added": "x"}], list[object]()

    def handler(job: JobContext) -> None:
        extra = builds.pop(0)
        results.extend(job.run_children("g", [sched.prepare("child", {"page": page, **extra}) for page in (1, 2)]))

    job = await run_job(sched, name, handler)

    assert (job.state, job.attempts, results) == (JobState.SUCCEEDED, 1, [1, 2])
    assert "error" not in job.raw["history"][0]


async def test_a_parent_with_another_order_waits_until_a_build_passes_the_same(sched: AsyncSched, name: str) -> None:
    ran: list[object] = []
    child, builds = sched.job("child", queue=name)(lambda page: ran.append(page)), [[1, 2], [2, 1], [1, 2]]

    def handler(job: JobContext) -> None:
        try:
            job.run_children("g", map(child.prepare, builds.pop(0)))
        except Exception:
            ran.append("refund")

    job = await run_job(sched, name, handler)

    assert (job.state, job.attempts, sorted(map(str, ran))) == (JobState.SUCCEEDED, 1, ["1", "2"])
    assert "CHILDREN_CHANGED" in job.raw["history"][0]["error"]


def test_fingerprints_equal_those_of_the_other_clients() -> None:
    vectors = json.loads((SOURCE.parents[2] / "tests/conformance/group-fingerprints.json").read_text("utf-8"))

    for group in (vector[side] for vector in vectors for side in ("before", "after")):
        children = [(type, payload.encode()) for type, payload in (each.split(" ", 1) for each in group["children"])]
        assert fingerprint_of(children).hex() == group["fingerprint"], group


async def test_failed_children_can_be_caught_or_read_as_outcomes(sched: AsyncSched, name: str) -> None:
    @sched.job(queue=name)
    def child(number: int) -> Page:
        if number > 0:
            raise Fail(f"no {number}")
        return Page(number)

    async def handler(job: JobContext) -> None:
        with pytest.raises(ChildFailed) as caught:
            await job.aio.run_children("caught", map(child.prepare, range(13)))
        error = caught.value
        assert (error.group, error.count, error.failed_count) == ("caught", 13, 12)
        failures = [(each.index, each.status, each.error) for each in error.failures]
        assert failures == [(number, "FAILED", f"no {number}") for number in range(1, 11)]
        assert all(each.id in str(error) for each in error.failures)

        good, bad = await job.aio.run_children_with_outcomes("read", map(child.prepare, range(2)))
        assert (good.succeeded, assert_type(good.result(), Page), bad.succeeded) == (True, Page(0), False)
        with pytest.raises(ChildFailed):
            bad.result()
        assert (await sched.get(bad.id)).child_of == ChildOrigin(name, "read", 1)

    job = await run_job(sched, name, handler)

    assert (job.state, job.error) == (JobState.SUCCEEDED, "")


def reraise(error: ChildFailed) -> None:
    raise error


def wrap(error: ChildFailed) -> None:
    raise KeyError from error


def group(error: ChildFailed) -> None:
    raise ExceptionGroup("tasks", [KeyError(), error])


def own(_: ChildFailed) -> None:
    raise Fail("Its own.")


@pytest.mark.parametrize("leave", [reraise, wrap, group, own])
async def test_an_uncaught_failure_makes_the_parent_dead_and_its_requeue_runs_the_dead_children(
    proxy: Proxy, name: str, leave: Callable[[ChildFailed], None]
) -> None:
    sched, ran = AsyncSched(proxy.url), list[int]()

    @sched.job(queue=name)
    def child(number: int) -> None:
        ran.append(number)
        if number == 1 and ran.count(1) == 1:
            raise Fail("no")

    def handler(job: JobContext) -> None:
        try:
            job.run_children("g", map(child.prepare, range(2)))
        except ChildFailed as error:
            leave(error)

    job = await run_job(sched, name, handler)

    [dead] = await list_jobs(sched, parent=name, states="DEAD")
    counts, failure = {JobState.DEAD: 1, JobState.SUCCEEDED: 1}, FailedChild(dead["id"], 1, JobState.DEAD, "no")
    assert (job.state, job.attempts) == (JobState.DEAD, 1)
    assert job.children == (ChildGroup("g", 2, counts, True, (failure,), "", uncaught=True),)
    assert (dead["id"] in job.error) == (leave is not own)
    await sched.call("POST", "/v1/jobs:requeue", {"ids": [name]})
    async with sched.worker():
        assert ((await sched.wait(name)).state, sorted(ran)) == (JobState.SUCCEEDED, [0, 1, 1])


async def test_an_exception_during_the_handling_of_a_failure_is_retried(proxy: Proxy, name: str) -> None:
    sched = AsyncSched(proxy.url)
    child = sched.job("child", queue=name, max_attempts=1)(lambda: 1 / 0)

    async def handler(job: JobContext) -> None:
        try:
            await job.aio.run_children("g", [child.prepare()])
        except ChildFailed:
            raise KeyError  # noqa: B904

    job = await run_job(sched, name, handler)

    assert (job.state, job.attempts) == (JobState.DEAD, 2)


async def test_a_requeue_does_not_reopen_a_group_once_a_step_has_begun_to_compensate(
    sched: AsyncSched, name: str
) -> None:
    ran: list[str] = []

    @sched.job(queue=name)
    def ship() -> None:
        ran.append("ship")
        raise Fail("no")

    def refund() -> None:
        ran.append("refund")
        raise Fail("The refund's response was lost.")

    def handler(job: JobContext) -> None:
        job.step("charge", int)
        try:
            job.run_children("ship", [ship.prepare()])
        except ChildFailed:
            job.step("refund", refund)

    await run_job(sched, name, handler)
    await sched.requeue(name)
    async with sched.worker():
        await sched.wait(name)

    assert ran == ["ship", "refund", "refund"]
