"""The payload codec."""

import asyncio
import base64
import json
import os
from typing import Any

import pytest

from schedclient import AesGcmCodec, AsyncSched, CodecError, Fail, JobState, ResultError, current_job

from .support import SOURCE, Proxy, eventually

OLD, NEW, FINGERPRINT = os.urandom(32), os.urandom(32), os.urandom(32)
SECRET = "anna@secret.example"


def aes(**keys: bytes | None) -> AesGcmCodec:
    return AesGcmCodec(keys or {"old": OLD}, [*keys][-1] if keys else "old", FINGERPRINT)


async def test_the_codec_reads_the_shared_test_vectors() -> None:
    vectors = json.loads((SOURCE.parents[2] / "tests/conformance/aes-gcm.json").read_text("utf-8"))
    codec = AesGcmCodec(vectors["keys"], "2026", vectors["fingerprintKey"])

    for each in vectors["values"]:
        fingerprint, data = map(base64.b64decode, each["encoded"].split(":")[3:])
        computed = await codec.fingerprint(f"{each['scope']}\0{each['value']}".encode(), each["key"])
        assert await codec.decode(data, each["key"]) == each["value"].encode()
        assert fingerprint == (computed[:16] if each["scope"] else b"")
        with pytest.raises(ValueError, match="is not the one"):
            await codec.decode(data, "another")


def test_a_malformed_key_or_codec_is_rejected_without_showing_it() -> None:
    not_a_codec: Any = {"keys": "c2VjcmV0"}
    with pytest.raises(ValueError, match="is not 32 bytes") as key:
        AesGcmCodec({"old": "c2VjcmV0"}, "old", FINGERPRINT)
    with pytest.raises(TypeError, match="needs the methods") as codec:
        AsyncSched(codec=not_a_codec)
    with pytest.raises(ValueError, match="requires 'codec'"):
        AsyncSched(encode_errors=True)

    assert "c2VjcmV0" not in f"{key.value}{codec.value}"


async def test_no_request_has_any_kind_of_value_in_the_clear(proxy: Proxy, name: str) -> None:
    sched = AsyncSched(proxy.url, name=name, codec=aes(), encode_errors=True)
    seen: list[str] = []

    @sched.job(queue=name)
    def echo(text: str) -> str:
        seen.append(text)
        return text

    @sched.job(queue=name, max_attempts=1)
    def dying() -> None:
        raise ValueError(SECRET)

    @sched.job(queue=name, on_success=echo.prepare(SECRET))
    def parent(text: str) -> list[str]:
        job = current_job()

        def save() -> Any:
            job.save_cursor(text)
            return job.cursor

        step = job.step("step", save)
        return [step, job.wait_for_signal("go"), *job.run_children("children", [echo.prepare(text)])]

    sched.schedule(f"{name}-declared", echo.prepare(SECRET), manual=True)
    async with sched.worker():
        [handle] = await parent.submit_many([{"text": SECRET}])
        await handle.signal("go", SECRET)
        await sched.put_schedule(name, echo.prepare(SECRET), manual=True)
        await (await sched.open_batch(name, on_finish=echo.prepare(SECRET))).close()

        assert await handle.result() == [SECRET] * 3
        assert await (await sched.trigger(name, echo.prepare(f"{SECRET}2"))).result() == f"{SECRET}2"
        assert await asyncio.to_thread(lambda: echo.sync.submit(SECRET).result()) == SECRET
        assert (await (await dying.submit()).wait()).error.startswith(f"ValueError: {SECRET}\nTraceback")
        await eventually(lambda: asyncio.sleep(0, len(seen) == 5))
        assert (await sched.get_schedule(f"{name}-declared")).job.payload == {"text": SECRET}

    [signal] = [each.body["value_base64"] for each in proxy.requests if each.body.get("name") == "go"]
    assert "secret" not in f"{[each.body for each in proxy.requests]}{base64.b64decode(signal)!r}"


async def test_a_payload_that_looks_encoded_is_encoded_too(proxy: Proxy, name: str) -> None:
    sched, text = AsyncSched(proxy.url, codec=aes()), f"sched-encoded:aes-gcm:::{SECRET}"
    sched.job("echo", queue=name)(lambda text: text)

    handle = await sched.submit("echo", text, content_type="text/plain")

    assert "secret" not in f"{[each.body for each in proxy.requests]}"
    async with sched.worker():
        assert await handle.result() == text


async def test_a_job_without_a_payload_waits_for_a_worker_with_the_codec(url: str, name: str) -> None:
    sched, plain = AsyncSched(url, codec=aes()), AsyncSched(url)
    handle = await sched.submit("t", queue=name)
    for each in (sched, plain):
        each.job("t", queue=name)(lambda text="default": text)

    async with plain.worker():
        await eventually(handle.get, lambda job: "CODEC_MISSING" in job.wait_reason or job.state == JobState.SUCCEEDED)
    assert (await handle.get()).state != JobState.SUCCEEDED
    async with sched.worker():
        assert await handle.result() == "default"


async def test_a_trigger_without_a_payload_keeps_the_payload_of_its_schedule(url: str, name: str) -> None:
    sched = AsyncSched(url, codec=aes())
    await sched.put_schedule(name, sched.job("echo", queue=name)(lambda text: text).prepare(SECRET), manual=True)

    async with sched.worker():
        assert await (await sched.trigger(name)).result() == SECRET


async def test_the_clients_errors_about_a_value_are_encoded_without_encode_errors(proxy: Proxy, name: str) -> None:
    sched = AsyncSched(proxy.url, codec=aes())

    @sched.job(queue=name)
    def count(counts: dict[int, int]) -> None:
        pass

    @sched.job(queue=name)
    def store() -> None:
        value: Any = SECRET
        current_job().step("step", lambda: value, int)

    @sched.job(queue=name)
    def numbers() -> dict[int, int]:
        return {}

    @sched.job(queue=name, max_attempts=1)
    def follow() -> None:
        current_job().predecessor_result(numbers)

    first = sched.job("first", queue=name, on_success=follow.prepare())(lambda: {SECRET: 1})
    async with sched.worker():
        unreadable = await sched.submit("count", {"counts": {SECRET: 1}})
        await eventually(unreadable.get, lambda job: "encoded" in job.wait_reason or SECRET in job.wait_reason)
        assert SECRET in (await (await store.submit()).wait()).error
        handle = await first.submit()
        done = await eventually(handle.get, lambda job: "followed_by" in job.raw)
        assert SECRET in (await sched.wait(done.raw["followed_by"])).error

    assert "secret" not in f"{[each.body for each in proxy.requests]}"


async def test_an_error_of_a_handler_that_looks_like_the_codecs_is_encoded_too(proxy: Proxy, name: str) -> None:
    sched = AsyncSched(proxy.url, codec=aes(), encode_errors=True)

    @sched.job(queue=name)
    def dying() -> None:
        raise Fail(f"CODEC_FAILED: {SECRET}")

    async with sched.worker():
        assert (await (await dying.submit()).wait()).error == f"CODEC_FAILED: {SECRET}"

    assert "secret" not in f"{[each.body for each in proxy.requests]}"


async def test_a_repeat_with_a_rotated_key_is_a_duplicate(url: str, name: str) -> None:
    async def call(sched: AsyncSched) -> tuple[bool, bool, str]:
        job = await sched.submit("t", 1, id=name, queue=name)
        await job.signal("go", 1)
        await sched.put_schedule(name, sched.prepare("t", 1, queue=name), manual=True)
        run = await sched.trigger(name, 2, operation_id="o")
        return job.duplicate, run.duplicate, (await sched.get_schedule(name)).raw["etag"]

    *_, etag = await call(AsyncSched(url, codec=aes()))

    assert await call(AsyncSched(url, codec=aes())) == (True, True, etag)
    *duplicates, rotated_etag = await call(AsyncSched(url, codec=aes(old=OLD, much_newer=NEW)))
    assert duplicates == [True, True]
    assert rotated_etag != etag


@pytest.mark.parametrize("in_step", [False, True])
async def test_a_job_waits_for_an_unknown_key_and_dies_of_a_deleted_one(url: str, name: str, in_step: bool) -> None:
    caught = []

    def wait(text: str = "") -> None:
        try:
            current_job().wait_for_signal("go")
        except Exception as error:
            caught.append(error)

    owner, lacking = AsyncSched(url, codec=aes()), AsyncSched(url, codec=aes(new=NEW))
    deleted = AsyncSched(url, codec=aes(old=None, new=NEW), encode_errors=True)
    for sched in (lacking, deleted):
        sched.job(queue=name)(wait)
    handle = await (AsyncSched(url) if in_step else owner).submit("wait", {"text": SECRET}, queue=name)
    await owner.signal(handle.id, "go")

    async with lacking.worker():
        await eventually(handle.get, lambda job: "The key 'old' is unknown" in job.wait_reason)
    async with deleted.worker():
        job = await handle.wait()

    assert (job.state, job.attempts, caught) == (JobState.DEAD, 1, [])
    assert "The key 'old' was deleted" in job.error


async def test_a_client_without_the_codec_gets_an_error_instead_of_the_ciphertext(url: str, name: str) -> None:
    sched = AsyncSched(url, codec=aes())
    handle = await sched.job("t", queue=name)(lambda: SECRET).submit()

    async with sched.worker():
        with pytest.raises(ResultError, match="encoded with 'aes-gcm'"):
            await AsyncSched(url).result(handle.id)


async def test_no_job_of_a_call_is_sent_if_one_cannot_be_encoded(url: str, name: str) -> None:
    class Failing(AesGcmCodec):
        async def encode(self, data: bytes, key: str) -> bytes:
            if not key:
                raise LookupError("The job has no customer.")
            return await super().encode(data, key)

    sched = AsyncSched(url, codec=Failing({"old": OLD}, "old", FINGERPRINT))

    with pytest.raises(CodecError):
        await sched.submit_many([sched.prepare("t", 1, key="a", unique_key=name), sched.prepare("t", 2)])

    assert await sched.find_by_unique_key(name) is None
