"""The test mode. Only the comparison with a real node needs a server."""

import asyncio
import itertools
import os
import socket
import subprocess
import sys
import threading
import tomllib
from collections.abc import Callable, Iterator
from contextlib import AbstractAsyncContextManager, asynccontextmanager, nullcontext
from dataclasses import dataclass
from datetime import UTC, date, datetime, timedelta, timezone
from decimal import Decimal
from pathlib import Path
from typing import Any, assert_type
from unittest.mock import ANY

import pytest

from schedclient import (
    AsyncSched,
    ChildFailed,
    Fail,
    JobContext,
    JobFailedError,
    RateLimited,
    ResultError,
    Sched,
    SchedError,
    Snooze,
    SubmitManyError,
    UnreadablePayload,
    current_job,
)
from schedclient.testing import PENDING, SchedTest, SchedTestError

from .support import SOURCE

sched = Sched(name="shop")
sched.queue("mail", ordering="BLOCK")


@dataclass
class Invoice:
    order_id: int
    due_on: date


INVOICE = Invoice(7, date(2031, 7, 1))


@sched.job(queue="mail")
def send_invoice(invoice: Invoice, copies: int = 1) -> Invoice:
    return invoice


@sched.job
async def square(number: int) -> int:
    if number < 0:
        raise ValueError(number)
    return number * number


@sched.job
def add_one() -> int:
    return current_job().predecessor_result(square) + 1


@pytest.fixture
def test(monkeypatch: pytest.MonkeyPatch) -> Iterator[SchedTest]:
    connections: list[object] = []
    monkeypatch.setattr(socket.socket, "connect", connections.append)
    with SchedTest() as test:
        yield test
    assert connections == []


def run(test: SchedTest, handler: Callable[[JobContext], Any], **options: Any) -> Any:
    """Runs a handler in a client that also defines ``square``."""
    client = Sched()
    client.job("square")(square._function)
    return test.run(client.job("handler")(lambda: handler(current_job())).prepare(), **options)


async def test_every_kind_of_submission_is_recorded(test: SchedTest) -> None:
    send_invoice.using(delay="1h", key="acme", on_success=add_one.prepare()).submit(INVOICE)
    await square.aio.submit(1)
    square.submit_many([{"number": 2}, {"number": 3}])
    square.set_by_unique_key("unique", 4)
    batch = await sched.aio.open_batch("batch", on_finish=square.prepare(6))
    await batch.submit(square.using(id="a", key="acme").prepare(5))
    await batch.close()
    AsyncSched().sync.submit("ocr-page", {"pageNumber": 7})

    job = test.assert_submitted(send_invoice, invoice=INVOICE, copies=1)
    assert (job.queue, job.key, job.delay) == ("mail", "acme", timedelta(hours=1))
    assert job.payload == {"invoice": {"orderId": 7, "dueOn": "2031-07-01"}}
    assert job.on_success is not None
    assert (job.on_success.type, job.on_success.key) == ("add-one", "acme")
    assert [each.arguments["number"] for each in test.submitted(square)] == [1, 2, 3, 4, 5]
    assert test.assert_submitted(square, number=4).unique_key == "unique"
    recorded = test.batch("batch")
    assert ([each.id for each in recorded.jobs], recorded.closed) == (["batch/a"], True)
    assert recorded.on_finish is not None
    assert (test.run(recorded.on_finish), recorded.on_finish.key) == (36, "acme")
    test.assert_submitted("ocr-page", page_number=7)
    test.assert_not_submitted("ocr-page", pageNumber=8)


def test_a_failed_assertion_lists_the_submitted_jobs(test: SchedTest) -> None:
    square.submit_many([{"number": 123}, {"number": 123}])

    for failing in (
        lambda: test.assert_submitted(square, number=5),
        lambda: test.assert_submitted(square),
        lambda: test.assert_submitted(send_invoice),
        lambda: test.assert_not_submitted(square, number=123),
    ):
        with pytest.raises(SchedTestError, match='"number":123'):
            failing()
    with pytest.raises(TypeError, match="numbr"):
        test.assert_not_submitted(add_one, numbr=123)


def test_a_negative_assertion_finds_a_job_in_any_spelling_of_its_values(test: SchedTest) -> None:
    noon = datetime(2031, 7, 1, 12, tzinfo=UTC)
    send_invoice.submit(INVOICE)
    sched.submit("ship-order", {"sentAt": "2031-07-01T12:00:00.000Z", "price": "1.10", "tags": ["b", "a"]})
    sched.submit("ship-order", {"invoice": {"orderId": 7, "dueOn": "2031-07-01"}})
    cases: list[tuple[Any, str, object, object]] = [
        ("ship-order", "sent_at", noon.astimezone(timezone(timedelta(hours=2))), noon + timedelta(seconds=1)),
        ("ship-order", "price", Decimal("1.1"), Decimal(2)),
        ("ship-order", "tags", {"a", "b"}, {"a"}),
        ("ship-order", "tags", ("b", ANY), ("a", ANY)),
        ("send-invoice", "copies", 1, 2),
    ]
    for type in ("ship-order", "send-invoice", send_invoice):
        cases.append((type, "invoice", INVOICE, Invoice(8, INVOICE.due_on)))
        cases.append((type, "invoice", {"order_id": 7}, {"order_id": 8}))
        cases.append((type, "invoice", {"dueOn": "2031-07-01"}, {"dueOn": date(2031, 7, 2)}))

    for type, name, same, other in cases:
        assert len(test.submitted(type, **{name: same})) == 1
        test.assert_not_submitted(type, **{name: other})


def test_an_assertion_that_could_never_match_fails(test: SchedTest) -> None:
    send_invoice.submit(INVOICE)
    sched.submit("ship-order", {"orderId": 7, "sentAt": "2031-07-01T12:00:00Z"})
    cases: list[tuple[Any, dict[str, object], str]] = [
        ("send_invoice", {}, "'send-invoice'"),
        ("ShipOrder", {}, "'ship-order'"),
        ("ship-odrer", {}, "'ship-order'"),
        ("ship-order", {"order": 7}, "'order'"),
        ("send-invoice", {"copy": 1}, "'copy'"),
        ("ship-order", {"order_id": "7"}, "'order_id'"),
        ("ship-order", {"order_id": object()}, "'order_id'"),
        ("ship-order", {"sent_at": datetime(2031, 7, 1, 12)}, "'sent_at'"),  # noqa: DTZ001
        (send_invoice, {"invoice": {"order": 7}}, "'invoice.order'"),
    ]

    for type, arguments, mentioned in cases:
        with pytest.raises(SchedTestError, match=mentioned):
            test.assert_not_submitted(type, **arguments)
    test.assert_not_submitted("ship-parcel", order=7)
    test.assert_not_submitted(Sched().job("ship-orders")(square._function))


def test_a_stub_is_serialized_like_a_result_and_is_not_ignored_if_misspelt(test: SchedTest) -> None:
    test.stub("other", [INVOICE])
    test.stub("Square", 1)

    assert run(test, lambda job: job.run_children("g", [sched.prepare("other")])) == [
        [{"orderId": 7, "dueOn": "2031-07-01"}]
    ]
    with pytest.raises(SchedTestError, match="'square'"):
        run(test, lambda job: job.run_children("g", [square.prepare(2)]))


@pytest.mark.parametrize(
    ("options", "mentioned"),
    [
        ({}, "DEPENDENCY_CYCLE"),
        ({"key": ""}, "DEPENDENCY_CYCLE"),
        ({"key": "other", "id": "own"}, "'id'"),
        ({"key": "other", "unique_key": "u", "on_conflict": "RETURN_EXISTING"}, "INVALID_FIELD"),
    ],
)
def test_a_child_that_a_node_would_reject_fails_its_parent(test: SchedTest, options: Any, mentioned: str) -> None:
    client = Sched(name="shop")
    client.queue("ordered", ordering="BLOCK")
    child = client.job("child")(lambda: 1)

    @client.job(queue="ordered", key="acme")
    def parent(options: Any) -> list[int]:
        return current_job().run_children("g", [child.using(**options).prepare()])

    with pytest.raises(Fail, match=mentioned):
        test.run(parent.prepare(options))
    assert [test.run(parent.prepare(each)) for each in ({"key": "other"}, {"queue": "other"})] == [[1], [1]]


async def test_handlers_run_through_serialization_and_middleware(test: SchedTest) -> None:
    client, seen = AsyncSched(), []
    client.on_submit(lambda job: job.using(key="acme"))

    @asynccontextmanager
    async def observe(job: JobContext) -> Any:
        seen.append((job.key, job.attempt))
        yield

    def middleware(job: JobContext) -> AbstractAsyncContextManager[None]:
        return observe(job)

    client.on_run(middleware)

    @client.job
    def blocking(pair: Any) -> Any:
        current_job().print("Hello")
        current_job().progress(50)
        return [pair, current_job().step("thread", threading.get_ident)]

    @client.job
    async def coroutine() -> int:
        await square.aio.submit(3)
        return id(asyncio.get_running_loop())

    handle = await blocking.submit((1, 2))
    assert test.run(handle, attempt=3, resume=False) == [[1, 2], threading.get_ident()]
    assert (await handle.result())[0] == [1, 2]
    assert (await test.aio.run(blocking.prepare(1), resume=False))[1] != threading.get_ident()
    assert await test.aio.run(coroutine.prepare()) == id(asyncio.get_running_loop())
    assert seen == [("acme", 3), ("", 1), ("", 1)]
    assert test.run(test.assert_submitted(square)) == 9
    assert assert_type(test.run(send_invoice.prepare(INVOICE)), Invoice) == INVOICE


@pytest.mark.parametrize("error", [Fail("No."), Snooze("1m"), RateLimited("30s"), OSError(), AssertionError()])
def test_run_raises_the_exception_of_the_handler(test: SchedTest, error: Exception) -> None:
    def handler(_: JobContext) -> None:
        raise error

    with pytest.raises(type(error)) as raised:
        run(test, handler)

    assert raised.value is error


def test_a_payload_or_result_that_does_not_fit_fails_the_test(test: SchedTest) -> None:
    with pytest.raises(UnreadablePayload):
        test.run(sched.prepare("square", {"numbr": 3}))
    for result in ({1, 2}, "x" * 262_143):
        with pytest.raises(ResultError):
            run(test, lambda _, result=result: result)  # type: ignore[misc]
    with pytest.raises(Fail):
        run(test, lambda job: job.step("large", lambda: "x" * 262_144))
    assert len(run(test, lambda _: "x" * 262_142)) == 262_142


def test_the_handler_starts_again_after_each_step_and_cursor(test: SchedTest) -> None:
    events: list[object] = []

    def handler(job: JobContext) -> list[int]:
        events.append("start")
        local: list[int] = []

        def copy() -> None:
            for page in range(job.cursor or 0, 2):
                events.append(page)
                job.save_cursor(page + 1)

        job.step("first", lambda: local.append(1))
        job.step("copy", copy)
        return local

    assert run(test, handler) == []
    assert events == ["start", "start", 0, "start", 1, "start", "start"]
    assert run(test, handler, resume=False) == [1]


async def test_a_recorded_job_continues_from_its_saved_state_after_a_failure(test: SchedTest) -> None:
    numbers = itertools.count(1)

    @AsyncSched().job
    async def export() -> int:
        job = current_job()
        number = await job.aio.step("number", lambda: next(numbers))
        await square.aio.using(id="once").submit(number)
        if job.attempt == 1:
            raise ConnectionError
        return number

    handle = await export.submit()
    with pytest.raises(ConnectionError):
        await test.aio.run(handle)

    assert await test.aio.run(handle, attempt=2) == 1
    test.assert_submitted(square)


def test_a_step_that_ignores_its_cursor_fails_the_test(test: SchedTest) -> None:
    def copy() -> None:
        for page in (1, 2):
            current_job().save_cursor(page)

    with pytest.raises(SchedTestError):
        run(test, lambda job: job.step("copy", copy))


def test_children_run_their_handlers_unless_they_are_stubbed(test: SchedTest) -> None:
    def parent(job: JobContext) -> list[int]:
        return job.run_children("none", []) + job.run_children("squares", map(square.prepare, [2, 3]))

    assert run(test, parent) == [4, 9]
    assert test.assert_submitted(square, number=2).parent is not None
    with pytest.raises(ChildFailed) as failed:
        run(test, lambda job: job.run_children("squares", map(square.prepare, [2, -1])))
    assert [each.index for each in failed.value.failures] == [1]

    def other_language(job: JobContext) -> list[Any]:
        children = (sched.prepare("ocr", {"page": page}) for page in range(1_001))
        return [sum(job.run_children("pages", children))]

    with pytest.raises(SchedTestError, match="ocr"):
        run(test, other_language)
    test.stub("ocr", lambda child: child.payload["page"])
    assert run(test, other_language) == [500_500]


def test_children_that_change_after_a_resume_stop_their_parent(test: SchedTest) -> None:
    numbers = itertools.count()

    with pytest.raises(UnreadablePayload, match="CHILDREN_CHANGED"):
        run(test, lambda job: job.run_children("squares", [square.prepare(next(numbers))]))


@sched.job
def review(timeout: str | None = "3d") -> object:
    job = current_job()
    job.sleep("cool-off", "1h")
    return job.wait_for_signal("approval", timeout=timeout)


def test_a_signal_is_sent_early_or_by_the_test_or_times_out(test: SchedTest) -> None:
    early, waiting, expired = review.submit(), review.submit(), review.submit()
    early.signal("approval", {"by": "anna"})
    sched.signal("elsewhere", "approval")

    assert test.run(early) == {"by": "anna"}
    assert test.run(review.prepare(), signals={"approval": False}) is False
    assert test.run(expired, signals={"approval": PENDING}) is None
    with pytest.raises(SchedTestError, match="'approval'"):
        test.run(waiting, signals={"aproval": 1})
    waiting.signal("approval", "42")
    with pytest.raises(SchedError, match="signalled"):
        waiting.signal("approval", 42)
    assert test.run(waiting) == "42"
    with pytest.raises(SchedError, match="finished"):
        expired.signal("approval")
    with pytest.raises(SchedTestError, match="without a timeout"):
        test.run(review.prepare(None), signals={"approval": PENDING})
    assert (test.signals("elsewhere"), test.signals(expired)) == ({"approval": True}, {})


@pytest.mark.parametrize(("count", "size", "mentioned"), [(1_001, 0, "1,000"), (17, 250_000, "STEPS_TOO_LARGE")])
def test_the_limits_of_steps_fail_the_job(test: SchedTest, count: int, size: int, mentioned: str) -> None:
    with pytest.raises(Fail, match=mentioned):
        run(test, lambda job: [job.step(f"s{i}", lambda: "x" * size) for i in range(count)], resume=False)


def test_a_wait_gets_real_or_given_outcomes(test: SchedTest) -> None:
    target, batch = square.submit(3), sched.open_batch("batch")
    batch.submit(square.using(id="a").prepare(-1))
    batch.close()

    def handler(job: JobContext) -> Any:
        def wait() -> Any:
            outcome = job.wait_for([target, "other"], ["batch"])
            return [outcome.timed_out, outcome.targets[0].result(), *(each.status for each in outcome.targets)]

        return job.step("wait", wait)

    assert run(test, handler, outcomes={"other": PENDING}) == [True, 9, "SUCCEEDED", "PENDING", "FAILED"]
    given = {target.id: 1, "other": Fail(), "batch": None}
    assert run(test, handler, outcomes=given) == [False, 1, "SUCCEEDED", "FAILED", "SUCCEEDED"]
    with pytest.raises(SchedTestError, match="other"):
        run(test, handler)


def test_dependents_and_follow_ups_get_real_or_given_results(test: SchedTest) -> None:
    @Sched().job
    def total() -> int:
        return sum(each.result() for each in current_job().dependencies())

    assert test.run(total.using(after=[square.submit(2), "old"]).prepare(), outcomes={"old": 10}) == 14
    assert test.run(add_one.prepare(), predecessor_result=4) == 5

    first = square.using(on_success=add_one.prepare(), on_dead=send_invoice.prepare(INVOICE)).submit(3)
    test.assert_not_submitted(add_one)
    test.run(first)
    assert test.run(test.assert_submitted(add_one)) == 10
    test.assert_not_submitted(send_invoice)

    test.stub(square, Fail("No."))
    dead = square.using(on_dead=add_one.prepare()).submit(4)
    with pytest.raises(ResultError):
        test.run(test.assert_submitted(square, number=4).on_dead or pytest.fail("It has no follow-up."))
    with pytest.raises(JobFailedError):
        dead.result()


async def test_a_call_that_needs_a_scheduler_fails_at_once(test: SchedTest) -> None:
    handle = square.submit(1)
    calls: list[Callable[[], object]] = [
        handle.result,
        handle.cancel,
        lambda: list(handle.watch()),
        sched.open_batch("batch").wait,
        lambda: sched.preview_schedule(cron="@daily"),
        lambda: sched.find_by_unique_key("key"),
        lambda: sched.keys.pause("mail", "acme"),
        lambda: run(test, swallow),
    ]

    def swallow(_: JobContext) -> None:
        with pytest.raises(SchedTestError):
            handle.cancel()

    async with sched.worker():
        for call in calls:
            with pytest.raises(SchedTestError):
                call()


def test_submissions_are_rejected_as_by_a_real_node(url: str, name: str) -> None:
    client = Sched(url)
    jobs = [
        client.prepare("t", b"x" * 262_144, id=name, queue=name),
        client.prepare("t", b"x" * 262_144, id=name, queue=name),
        client.prepare("t", "other", id=name, queue=name),
        client.prepare("t", "я" * 32_768),
        client.prepare("t", on_success=client.prepare("t", b"x" * 65_537)),
        client.prepare("t", headers={f"h{number}": "" for number in range(33)}),
        client.prepare("t", headers={"h": "x" * 4_096}),
        client.prepare("t", due="tomorrow"),
        client.prepare("t", after=[]),
    ]
    pairs: list[tuple[Any, Any]] = [
        ({"delay": "1h"}, {"delay": 3_600}),
        ({"delay": "1h"}, {"delay": "2h"}),
        ({"due": "2040-01-01T00:00:00Z"}, {"due": "2040-01-01T02:00:00+02:00"}),
        ({"due": "2040-01-01T00:00:00Z"}, {"due": "2040-01-01T00:00:01Z"}),
        ({}, {"delay": 0, "priority": 3, "queue": "default", "key": "", "labels": {}, "delivery": "AT_LEAST_ONCE"}),
        ({}, {"headers": {"traceparent": f"00-{'1' * 32}-{'1' * 16}-01"}}),
        ({"retry_delays": ["1m"]}, {"retry_delays": [60]}),
        *(({}, {option: "x"}) for option in ("queue", "key", "runbook", "on_dead")),
        *(({}, {option: {"a": "1"}}) for option in ("headers", "labels")),
        *(({}, {option: 2}) for option in ("priority", "max_attempts", "run_timeout")),
        ({"batch": name}, {"batch": name, "delay": "1h"}),
        ({"batch": name}, {"batch": name, "queue": "x"}),
    ]
    jobs += [client.prepare("t", id=f"{name}-{i}", **each) for i, pair in enumerate(pairs) for each in pair]
    client.open_batch(name)
    outcomes = []

    for mode in (SchedTest(), nullcontext()):
        with mode, pytest.raises(SubmitManyError) as raised:
            client.submit_many(jobs)
        results = raised.value.results
        outcomes.append(
            [(each.reason, each.code) if isinstance(each, SchedError) else each.duplicate for each in results]
        )

    assert outcomes[0] == outcomes[1]


DJANGO_TESTS = """
import django, pytest
from django.conf import settings
settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "shop.db"}})
django.setup()
from asgiref.sync import sync_to_async
from django.db import connection, transaction
from schedclient import Sched

sched = Sched()

@sched.job
def count() -> int:
    return connection.cursor().execute("SELECT count(*) FROM orders").fetchone()[0]

@sched.job
async def count_async() -> int:
    return await sync_to_async(count)()

def test_commit(sched_test):
    with transaction.atomic():
        count.submit_on_commit()
        with pytest.raises(AssertionError, match="captureOnCommitCallbacks"):
            sched_test.assert_submitted(count)
    sched_test.assert_submitted(count)

def test_transaction(sched_test):
    assert sched_test.submitted() == []
    with transaction.atomic():
        connection.cursor().execute("CREATE TABLE orders AS SELECT 1")
        assert [sched_test.run(each.prepare()) for each in (count, count_async, count)] == [1, 1, 1]
"""


def test_the_fixture_works_with_django_transactions(tmp_path: Path) -> None:
    plugin = tomllib.loads((SOURCE.parent / "pyproject.toml").read_text())["project"]["entry-points"]["pytest11"]
    (tmp_path / "test_shop.py").write_text(DJANGO_TESTS)
    environment = os.environ | {"PYTHONPATH": str(SOURCE), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}

    subprocess.run(
        [sys.executable, "-m", "pytest", "-p", plugin["schedclient"]], cwd=tmp_path, env=environment, check=True
    )
