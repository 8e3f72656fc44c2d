"""A name from another job queue is rejected with Sched's name for it."""

from collections.abc import Callable
from typing import Any

import pytest

from schedclient import AsyncSched, Sched

client: Any = Sched
sched = client(name="app")
remind = sched.job("remind")(lambda user: None)

CALLS: dict[str, Callable[..., object]] = {
    "client": client,
    "definition": sched.job,
    "using": remind.using,
    "arguments": lambda **options: remind.submit(7, **options),
    "submit": lambda **options: sched.submit("t", **options),
    "schedule": lambda **options: sched.schedule("s", "t", **options),
    "queue": lambda **options: sched.queue("q", **options),
    "worker": sched.worker,
    "cancel": lambda **options: sched.cancel("id", **options),
    "reschedule": lambda **options: sched.reschedule("id", **options),
}


@pytest.mark.parametrize(
    ("call", "wrong", "fix"),
    [
        ("client", "url", "'endpoints'"),
        ("client", "broker", "'endpoints'"),
        ("definition", "max_retries", "'max_attempts'"),
        ("definition", "retry", "'max_attempts'"),
        ("definition", "time_limit", "'run_timeout'"),
        ("definition", "cron", "sched.schedule("),
        ("definition", "rate_limit", "sched.queue("),
        ("definition", "id", "using(id="),
        ("using", "countdown", "'delay'"),
        ("using", "eta", "'due'"),
        ("using", "unique", "'unique_key'"),
        ("using", "uniqueKey", "'unique_key'"),
        ("using", "dealy", "'delay'"),
        ("arguments", "delay", "using(delay="),
        ("arguments", "countdown", "using(delay="),
        ("submit", "jobId", "'id'"),
        ("submit", "attempts", "'max_attempts'"),
        ("schedule", "tz", "'time_zone'"),
        ("schedule", "queue", "using(queue="),
        ("queue", "concurrency", "'max_concurrency'"),
        ("worker", "concurrency", "'slots'"),
        ("cancel", "terminate", "'force'"),
        ("reschedule", "eta", "'due'"),
    ],
)
def test_an_unknown_option_is_rejected_with_the_right_name(call: str, wrong: str, fix: str) -> None:
    with pytest.raises(TypeError) as error:
        CALLS[call](**{wrong: 1})

    assert f"'{wrong}'" in str(error.value)
    assert fix in str(error.value)


@pytest.mark.parametrize(
    ("owner", "wrong", "fix"),
    [
        (remind, "delay", "submit()"),
        (remind.aio, "apply_async", "submit()"),
        (sched, "enqueue", "submit()"),
        (sched, "task", "job()"),
        (AsyncSched(), "get_job", "get()"),
        (sched, "work", "run_worker()"),
        (sched, "list_jobs", "call("),
        (sched._handle("id"), "revoke", "cancel()"),
    ],
)
def test_an_unknown_method_is_rejected_with_the_right_name(owner: object, wrong: str, fix: str) -> None:
    with pytest.raises(AttributeError) as error:
        getattr(owner, wrong)

    assert fix in str(error.value)


def test_a_guessed_exception_is_rejected_with_the_right_name() -> None:
    with pytest.raises(ImportError, match="'Fail'"):
        from schedclient import PermanentError  # type: ignore[attr-defined]  # noqa: F401


def test_a_worker_in_a_blocking_with_statement_names_the_alternatives() -> None:
    with pytest.raises(TypeError, match=r"async with.*run_worker"), sched.worker():
        pass


def test_submit_many_rejects_bare_arguments() -> None:
    with pytest.raises(TypeError, match="dictionary"):
        remind.submit_many([7])


def test_a_parameter_with_the_name_of_an_option_is_an_argument() -> None:
    job = Sched().job("t")(lambda delay, queue: None).prepare(delay=5, queue="q")

    assert dict(job.options) == {"queue": "default"}
