"""Submissions: shared requests, errors per job, retries and failover."""

import asyncio
import contextlib
import json
import socket
import threading
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from schedclient import AsyncJobHandle, AsyncSched, JobState, Sched, SchedError, SubmitManyError, _submitter, _transport
from schedclient._io import io_thread

from .support import Fault, Proxy, Request, eventually, free_port, list_jobs

# A node rejects a whole request if it cannot read the ID of one job.
UNREADABLE: dict[str, Any] = {"id": "\ud800"}


async def test_a_repeated_id_is_a_duplicate(sched: AsyncSched, name: str) -> None:
    first, second = [await sched.submit("t", id=name, delay="1h") for _ in range(2)]

    assert (first.id, first.duplicate, first.state) == (name, False, JobState.SCHEDULED)
    assert (second.id, second.duplicate, second.state) == (name, True, JobState.SCHEDULED)


async def test_concurrent_tasks_share_requests_and_get_their_own_jobs(proxy: Proxy, name: str) -> None:
    sched = AsyncSched(proxy.url)

    handles = await asyncio.gather(*(sched.submit("t", {"n": n}, queue=name) for n in range(1_200)))

    assert len(proxy.requests) < 100
    stored = {job["id"]: job["payload"]["n"] for request in proxy.requests for job in decoded(request.body)}
    assert [stored[handle.id] for handle in handles] == list(range(1_200))
    assert {uuid.UUID(handle.id).version for handle in handles} == {7}


def decoded(body: dict[str, Any]) -> list[dict[str, Any]]:
    return [job | {"payload": json.loads(job["payload"])} for job in body["jobs"]]


async def test_concurrent_threads_share_requests(proxy: Proxy, name: str) -> None:
    sched = Sched(proxy.url)
    with ThreadPoolExecutor(32) as threads:
        calls = [threads.submit(sched.submit, "t", queue=name) for _ in range(320)]
        handles = await asyncio.gather(*map(asyncio.wrap_future, calls))

    assert len({handle.id for handle in handles}) == 320
    assert len(proxy.requests) < 320


async def test_a_rejected_job_does_not_fail_the_jobs_that_share_its_request(sched: AsyncSched, name: str) -> None:
    options: list[dict[str, Any]] = [{}] * 20
    options[7], options[11], options[15] = {"due": "soon"}, {"priority": 9}, {"payload": "x" * 300_000}

    results = await asyncio.gather(*(sched.submit("t", queue=name, **each) for each in options), return_exceptions=True)

    reasons = {n: result.reason for n, result in enumerate(results) if isinstance(result, SchedError)}
    assert reasons == {7: "INVALID_FIELD", 11: "INVALID_FIELD", 15: "PAYLOAD_TOO_LARGE"}
    assert len(await list_jobs(sched, queue=name)) == 17


async def test_submit_many_reports_each_jobs_outcome(sched: AsyncSched, name: str) -> None:
    jobs = [
        sched.prepare("t", queue=name, unique_key=name),
        sched.prepare("t", unique_key=name),
        sched.prepare("t", due="x"),
    ]

    with pytest.raises(SubmitManyError) as error:
        await sched.submit_many(jobs)

    accepted, conflict, malformed = error.value.results
    assert isinstance(accepted, AsyncJobHandle)
    assert (conflict.reason, conflict.metadata["id"]) == ("UNIQUE_CONFLICT", accepted.id)
    assert malformed.reason == "INVALID_FIELD"


@pytest.mark.parametrize(("count", "size"), [(1_001, 1), (80, 60_000)])
async def test_submit_many_stays_within_the_request_limits(proxy: Proxy, name: str, count: int, size: int) -> None:
    sched = AsyncSched(proxy.url)

    handles = await sched.submit_many(sched.prepare("t", "x" * size, queue=name) for _ in range(count))

    assert [job["id"] for request in proxy.requests for job in request.body["jobs"]] == [each.id for each in handles]


@pytest.mark.parametrize("order", ["key", "unique_key"])
@pytest.mark.parametrize("is_bisected", [False, True])
async def test_submit_many_does_not_overtake_a_job_that_a_quota_rejects(
    url: str, name: str, order: str, is_bisected: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_submitter, "MAX_JOBS_PER_REQUEST", 4 if is_bisected else 2)
    await AsyncSched(url).call("PUT", f"/v1/namespaces/{name}", {"limits": {"bytes": 10_000}})
    sched = AsyncSched(url, namespace=name)
    same: dict[str, Any] = {order: "a"}
    unreadable = UNREADABLE if is_bisected else {}
    malformed = sched.prepare("t", **unreadable)
    jobs = [
        sched.prepare("t", "x" * 20_000, **same),
        malformed,
        sched.prepare("t", **same),
        sched.prepare("t", key="b"),
    ]

    with pytest.raises(SubmitManyError) as error:
        await sched.submit_many(jobs)

    first, _, second, other = error.value.results
    assert [each.reason for each in (first, second, other)] == ["QUOTA_EXCEEDED"] * 3


async def test_a_quota_does_not_stop_the_single_submissions_of_a_bisected_request(url: str, name: str) -> None:
    await AsyncSched(url).call("PUT", f"/v1/namespaces/{name}", {"limits": {"bytes": 10_000}})
    sched = AsyncSched(url, namespace=name)
    options: list[dict[str, Any]] = [{"payload": "x" * 20_000}, UNREADABLE, {}, {}] * 5

    results = await asyncio.gather(*(sched.submit("t", **each) for each in options), return_exceptions=True)

    assert [getattr(each, "reason", "") for each in results] == ["QUOTA_EXCEEDED", "INVALID_FIELD", "", ""] * 5


@pytest.mark.parametrize("jobs_per_request", [1, 3])
async def test_submit_many_rejects_the_dependents_of_a_rejected_job(
    sched: AsyncSched, name: str, jobs_per_request: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_submitter, "MAX_JOBS_PER_REQUEST", jobs_per_request)
    await sched.submit("old", id=name, queue=name)
    jobs = [
        sched.prepare("t", id=name),
        sched.prepare("t", id=f"{name}-b", after=[name]),
        sched.prepare("t", after=[f"{name}-b"]),
    ]

    with pytest.raises(SubmitManyError) as error:
        await sched.submit_many(jobs)

    assert [each.reason for each in error.value.results] == ["JOB_ID_REUSED", "JOB_NOT_FOUND", "JOB_NOT_FOUND"]


@pytest.mark.parametrize("jobs_per_request", [1, 2])
async def test_submit_many_rejects_the_dependent_of_a_superseded_job(
    sched: AsyncSched, name: str, jobs_per_request: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_submitter, "MAX_JOBS_PER_REQUEST", jobs_per_request)
    await sched.submit("t", "new", id=name, queue=name, unique_key=name, on_conflict="LATEST", unique_version=5)
    jobs = [
        sched.prepare("t", "old", id=name, queue=name, unique_key=name, on_conflict="LATEST", unique_version=3),
        sched.prepare("t", after=[name]),
    ]

    with pytest.raises(SubmitManyError) as error:
        await sched.submit_many(jobs)

    assert [getattr(each, "reason", None) for each in error.value.results] == [None, "JOB_NOT_FOUND"]


async def test_a_submission_whose_response_is_lost_creates_one_job(proxy: Proxy, name: str) -> None:
    sched = AsyncSched(proxy.url)
    proxy.once("lose response", lambda _: True)

    handle = await sched.submit("t", queue=name)

    assert len(proxy.requests) == 2
    assert [job["id"] for job in await list_jobs(sched, queue=name)] == [handle.id]


async def test_a_cancelled_caller_does_not_affect_the_others(sched: AsyncSched, name: str) -> None:
    tasks = [asyncio.create_task(sched.submit("t", queue=name)) for _ in range(10)]
    asyncio.get_running_loop().call_soon(tasks[5].cancel)

    results = await asyncio.gather(*tasks, return_exceptions=True)

    assert [isinstance(result, AsyncJobHandle) for result in results] == [n != 5 for n in range(10)]


async def test_a_cancelled_submission_is_not_retried(proxy: Proxy, name: str) -> None:
    sched = AsyncSched(proxy.url)
    stale = asyncio.create_task(sched.set_by_unique_key(name, sched.prepare("t", "stale", queue=name)))
    other = asyncio.create_task(sched.submit("t", "other", queue=name))
    is_failing = True

    def fault(request: Request) -> Fault | None:
        nonlocal is_failing
        if is_failing and "stale" in str(request.body):
            is_failing = False
            stale.cancel()
            return "lose request"
        return None

    proxy.fault = fault
    await asyncio.wait([stale, other])
    await eventually(lambda: asyncio.to_thread(lambda: not sched._core.submitter._requests))

    assert [job["id"] for job in await list_jobs(sched, queue=name)] == [other.result().id]


def test_a_client_outlives_its_event_loop(sched: AsyncSched) -> None:
    assert asyncio.run(sched.submit("t")).id != asyncio.run(sched.submit("t")).id


def test_a_refusing_and_a_frozen_node_are_skipped(url: str, monkeypatch: pytest.MonkeyPatch) -> None:
    # Without the health check, the request would wait for longer than the test's timeout.
    monkeypatch.setattr(_transport, "RESPONSE_SECONDS", 1_000)
    with socket.create_server(("127.0.0.1", 0)) as frozen:
        sched = Sched([f"http://127.0.0.1:{free_port()}", f"http://127.0.0.1:{frozen.getsockname()[1]}", url])

        assert sched.submit("t").state is not None


def test_an_unreachable_cluster_is_a_transient_error() -> None:
    with pytest.raises(SchedError) as error:
        Sched(f"http://127.0.0.1:{free_port()}", timeout=0.5).submit("t")

    assert (error.value.transient, error.value.reason) == (True, "")


async def test_a_rotated_token_file_is_read_again(
    proxy: Proxy, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    file = tmp_path / "token"
    monkeypatch.setenv("SCHED_TOKEN_FILE", str(file))
    sched = AsyncSched(proxy.url)
    for token in ("first", "second"):
        file.write_text(f"{token}\n")
        await sched.submit("t")

    assert [request.authorization for request in proxy.requests] == ["Bearer first", "Bearer second"]


@pytest.mark.parametrize("variable", ["SCHED_TOKEN", "SCHED_TOKEN_FILE"])
async def test_an_empty_token_overrides_the_environment(
    proxy: Proxy, variable: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv(variable, "secret")

    await AsyncSched(proxy.url, token="").submit("t")

    assert [request.authorization for request in proxy.requests] == [""]


async def test_a_line_break_after_a_token_is_ignored(proxy: Proxy) -> None:
    await AsyncSched(proxy.url, token="secret\n").submit("t")

    assert proxy.requests[0].authorization == "Bearer secret"


async def test_a_certificate_is_trusted_only_through_the_ca_file(
    tls_proxy: Proxy, monkeypatch: pytest.MonkeyPatch
) -> None:
    await AsyncSched(tls_proxy.url).submit("t")

    for ca_file in ("", "missing.pem"):
        monkeypatch.setenv("SCHED_CA_FILE", ca_file)
        with pytest.raises(SchedError, match="SCHED_CA_FILE"):
            await AsyncSched(tls_proxy.url, timeout=0.5).submit("t")
    assert len(tls_proxy.requests) == 1


async def test_the_namespace_applies_to_every_request(sched: AsyncSched, url: str, name: str) -> None:
    await sched.call("PUT", f"/v1/namespaces/{name}", {})

    handle = await AsyncSched(url, namespace=name).submit("t", delay="1h")
    await handle.cancel()

    assert (await handle.wait()).raw["namespace"] == name


async def test_a_confirmed_job_does_not_wait_for_the_other_jobs_of_its_request(proxy: Proxy, name: str) -> None:
    sched = AsyncSched(proxy.url)

    def fault(request: Request) -> Fault | None:
        jobs = request.body["jobs"]
        return "too large" if len(jobs) > 1 else "lose request" if jobs[0]["type"] == "late" else None

    proxy.fault = fault
    with held_io_thread():
        early, late = (asyncio.create_task(sched.submit(each, queue=name)) for each in ("early", "late"))
        await asyncio.sleep(0)

    await early
    assert not late.done()
    proxy.fault = lambda _: None
    await late
    assert len(proxy.requests[0].body["jobs"]) == 2


async def test_a_cancelled_submission_is_not_sent_again_when_its_request_is_halved(proxy: Proxy, name: str) -> None:
    sched = AsyncSched(proxy.url)
    with held_io_thread():
        cancelled, kept = (asyncio.create_task(sched.submit(each, queue=name)) for each in ("cancelled", "kept"))
        await asyncio.sleep(0)
    proxy.once("too large", lambda _: cancelled.cancel())

    await kept

    assert [[job["type"] for job in each.body["jobs"]] for each in proxy.requests] == [["cancelled", "kept"], ["kept"]]


@contextlib.contextmanager
def held_io_thread() -> Iterator[None]:
    """The submissions of the block share a request."""
    released = threading.Event()
    io_thread().loop.call_soon_threadsafe(released.wait)
    try:
        yield
    finally:
        released.set()
