"""Arguments and results: their types, and the JSON that other languages read."""

import base64
import functools
import json
import sys
from dataclasses import dataclass
from datetime import UTC, datetime
from decimal import Decimal
from typing import Any, assert_type

import pydantic
import pytest

from schedclient import AsyncSched, JobHandle, JobState, ResultError, Sched, current_job
from schedclient._codec import ValueCodec, encode_request, parse_response, read_result


@dataclass
class Price:
    amount: Decimal
    at: datetime


PRICE = Price(Decimal("12.50"), datetime(2040, 1, 1, tzinfo=UTC))
PRICE_JSON = {"amount": "12.50", "at": "2040-01-01T00:00:00Z"}


def test_a_result_that_is_nested_too_deeply_is_returned_as_text() -> None:
    nested = "[" * 100_000 + "]" * 100_000

    assert read_result({"id": "a", "result": nested}) == nested


@pytest.mark.parametrize("text", ['"\\ud800"', "[" * 300 + "]" * 300, '[1e400,0.1,12345678901234567890123,"é"]'])
def test_a_response_is_parsed_as_by_the_standard_library(text: str) -> None:
    assert parse_response(text.encode()) == json.loads(text)


@pytest.mark.parametrize("text", ['é"\\\n\0', "\ud800"])
def test_a_long_payload_survives_its_request(text: str) -> None:
    job = {"type": "t", "payload": text * 2_000, "headers": {"payload": "h"}}

    assert json.loads(encode_request(job)) == job


def test_equal_unions_keep_the_order_of_their_members() -> None:
    values = [ValueCodec("The value", each).load("1") for each in (int | float, float | int)]

    assert [type(each) for each in values] == [int, float]


async def test_annotated_values_keep_their_types_and_are_plain_json(sched: AsyncSched, name: str) -> None:
    received = []

    @sched.job(queue=name)
    async def quote(price: Price, count: int = 1, **extra: datetime) -> Price:
        received.append((price, count, extra))
        return price

    async with sched.worker():
        handle = await quote.submit(PRICE, since=PRICE.at)
        assert assert_type(await handle.result(), Price) == PRICE

    job = (await handle.get()).raw
    assert received == [(PRICE, 1, {"since": PRICE.at})]
    assert (job["payload"], job["result"]) == ({"price": PRICE_JSON, "since": PRICE_JSON["at"]}, PRICE_JSON)
    assert job["content_type"] == "application/json"
    assert quote.sync.result(handle.id) == PRICE
    assert await sched.result(handle.id) == PRICE_JSON


async def test_every_json_value_arrives_unchanged(sched: AsyncSched, name: str) -> None:
    @sched.job(queue=name)
    async def echo(value: Any = None) -> Any:
        return base64.b64encode(value).decode() if isinstance(value, bytes) else value

    values = [None, "", "42", 42, 2**70, 0.5, False, '{"a": 1}', [1], "\x7f\x00", "\ud800", "я" * 2_000]
    async with sched.worker(slots=50):
        named = await echo.submit_many({"value": value} for value in values)
        bare = await sched.submit_many(sched.prepare("echo", value) for value in [*values, b"\xff", b"abc"])

        assert [await handle.result() for handle in named] == values
        assert [await handle.result() for handle in bare] == [*values, "/w==", "YWJj"]
    assert (await named[2].get()).raw["result"] == '"42"'
    assert (await sched.submit("t", "я" * 20_000)).id


def test_a_redacted_result_is_an_error() -> None:
    with pytest.raises(ResultError):
        read_result({"id": "a", "state": "SUCCEEDED", "redacted": True})


async def test_a_job_succeeds_once_even_if_its_result_cannot_be_stored(sched: AsyncSched, name: str) -> None:
    cycle: list[Any] = []
    cycle.append(cycle)
    results = [Decimal("12.50"), {1, 2}, cycle, float("nan"), "x" * 300_000, "x" * 10_000_000]

    @sched.job(queue=name)
    def odd(number: int) -> Any:
        return results[number] if number >= 0 else sys.exit()

    async with sched.worker():
        for handle in await odd.submit_many({"number": number} for number in range(len(results))):
            with pytest.raises(ResultError):
                await handle.result()
            assert (handle.state, (await handle.get()).attempts) == (JobState.SUCCEEDED, 1)
        assert await (await odd.submit(-1)).result() is None


class Login(pydantic.BaseModel, extra="forbid"):
    user: str
    password: pydantic.SecretStr | None = None

    @pydantic.computed_field
    def upper(self) -> str:
        return self.user.upper()


async def test_a_model_arrives_unchanged_or_is_rejected(sched: AsyncSched, name: str) -> None:
    @sched.job(queue=name, max_attempts=1)
    def echo(logins: list[Login]) -> list[Login]:
        return logins

    async with sched.worker():
        assert await (await echo.submit([Login(user="*" * 10)])).result() == [Login(user="*" * 10)]
    with pytest.raises(TypeError):
        echo.prepare([Login(user="anna", password=pydantic.SecretStr("hunter2"))])


async def test_a_continuation_reads_its_predecessors_whole_result(sched: AsyncSched, name: str) -> None:
    @sched.job(queue=name)
    async def quote(count: int) -> list[Price]:
        return [PRICE] * count

    @sched.job(queue=name)
    async def total() -> int:
        return len([price.amount for price in current_job().predecessor_result(quote)])

    async with sched.worker():
        for count in (1, 60):
            batch = await sched.open_batch(f"{name}-{count}")
            first = await batch.submit(quote.using(id="1", on_success=total.prepare()).prepare(count))
            await batch.close()
            await batch.wait()
            assert await total.result((await first.get()).followed_by or "") == count
        orphan = await (await total.using(max_attempts=1).submit()).wait()

    assert "ResultError" in orphan.error


def test_calls_are_checked_by_mypy_and_at_run_time(url: str, name: str) -> None:
    """Strict mypy fails on an unused 'type: ignore', so each one asserts that the call is a type error."""
    sched = Sched(url)

    @sched.job(queue=name)
    def double(number: int) -> int:
        return 2 * number

    assert assert_type(double(2), int) == 4
    assert_type(double.submit(2), JobHandle[int])
    with pytest.raises(TypeError):
        double.submit("2")  # type: ignore[arg-type]
    with pytest.raises(TypeError):
        double.set_by_unique_key("key", numbr=2)  # type: ignore[call-arg]
    with pytest.raises(TypeError):
        double.using(dealy="5m")  # type: ignore[call-arg]
    with pytest.raises(TypeError):
        sched.job(attempts=1)  # type: ignore[call-overload]
    assert_type(functools.partial(double.result, "id"), functools.partial[int])
