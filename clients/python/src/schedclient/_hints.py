"""Suggests the right name for a misspelt one, or for a name from Celery, BullMQ or Hangfire."""

import difflib
from collections.abc import Collection

# Each option, with the names that other job queues use for it.
_OPTIONS = {
    "endpoints": "url endpoint host hosts nodes servers address base_url broker broker_url connection",
    "slots": "concurrency max_concurrency worker_count workers threads",
    "queues": "queue",
    "shutdown_timeout": "stop_timeout timeout",
    "session_ttl": "ttl lock_duration visibility_timeout",
    "id": "job_id task_id idempotency_key",
    "queue": "queue_name routing_key",
    "key": "fairness_key tenant group",
    "due": "eta at run_at start_at scheduled_at due_at enqueue_at when",
    "delay": "countdown run_in enqueue_in after",
    "unique_key": "unique deduplication debounce",
    "max_attempts": "attempts tries retry retries max_retries",
    "retry_delays": "retry_delay default_retry_delay",
    "retry_backoff": "backoff",
    "run_timeout": "timeout time_limit soft_time_limit job_timeout",
    "start_deadline": "expires ttl deadline",
    "on_success": "then link",
    "on_dead": "on_failure on_error link_error",
    "after": "depends_on dependencies",
    "labels": "tags",
    "name_prefix": "prefix",
    "operation_id": "idempotency_key id",
    "cron": "pattern crontab repeat schedule",
    "every": "interval",
    "time_zone": "tz zone",
    "max_concurrency": "concurrency",
    "rate": "rate_limit limiter",
    "force": "terminate",
}

_NOTES = {
    "max_attempts": " It includes the first attempt. For the delays, set 'retry_delays' or 'retry_backoff'.",
}

# What to do instead of setting an option that belongs to another call.
_ELSEWHERE = {
    "cron every repeat schedule": "Declare a schedule: sched.schedule(name, job, cron=...).",
    "concurrency max_concurrency slots": "Set the worker's 'slots', or sched.queue(name, max_concurrency=...).",
    "rate rate_limit limiter": "Declare the queue's limit: sched.queue(name, rate=...).",
    "args kwargs payload": "Pass the job's arguments to its definition's submit() or prepare().",
    "name": "Pass the job type as the first argument.",
}

_METHODS = {
    "submit": "enqueue delay apply_async send send_task add",
    "submit_many": "enqueue_many add_bulk",
    "using": "options with_options",
    "prepare": "s si signature",
    "job": "task",
    "get": "get_job handle status",
    "result": "get_result",
    "cancel": "cancel_job revoke remove",
    "requeue": "requeue_job retry",
    "schedule": "cron periodic add_periodic_task",
    "put_schedule": "add_schedule create_schedule set_schedule update_schedule upsert_schedule",
    "get_schedule": "describe_schedule next_runs schedule_history",
    "list_schedules": "get_schedules schedules",
    "delete_schedule": "remove_schedule unschedule",
    "resume_schedule": "unpause_schedule",
    "trigger_schedule": "run_schedule",
    "preview_schedule": "explain_schedule validate_schedule",
    "run_worker": "work run start start_worker",
}

# What to do instead of calling a method that the client does not have.
_WITHOUT_METHOD = {
    "close aclose disconnect connect": "A client connects at first use, and needs no closing.",
    "list list_jobs jobs": "Send the request with call(method, path); see docs/reference/http-routes.md.",
}

# Each export, with the names that other job queues use for it.
_EXPORTS = {
    "Fail": "PermanentError PermanentFailure NonRetryableError UnrecoverableError FatalError NoRetry Reject Abort",
    "Snooze": "Retry RetryLater DelayedError",
    "Sched": "Client SchedClient Scheduler",
}


def suggest_option(name: str, known: Collection[str]) -> str | None:
    """Returns a sentence with the fix for an option that is not among the known ones, or None."""
    if option := option_for(name, known):
        return f"Use '{option}'.{_NOTES.get(option, '')}"
    return _advice(name, _ELSEWHERE)


def suggest_spelling(name: str, known: Collection[str]) -> str:
    similar = difflib.get_close_matches(name, known, n=1)
    return f"Did you mean '{similar[0]}'?" if similar else f"The options are: {', '.join(known)}."


def option_for(name: str, known: Collection[str]) -> str | None:
    """Returns the known option that a name means, or None."""
    return _match(name, known, _OPTIONS)


def missing_attribute(owner: object, name: str) -> AttributeError:
    public = [each for each in dir(type(owner)) if not each.startswith("_") and each != name]
    method = _match(name, public, _METHODS)
    fix = f"Use {method}()." if method else _advice(name, _WITHOUT_METHOD if "call" in public else {})
    message = f"'{type(owner).__name__}' object has no attribute '{name}'. {fix or ''}"
    return AttributeError(message.rstrip(), name=name, obj=owner)


def missing_export(name: str) -> Exception:
    """``from schedclient import ...`` would discard the message of an AttributeError."""
    if export := next((each for each, others in _EXPORTS.items() if name in others.split()), None):
        return ImportError(f"schedclient has no '{name}'. Use '{export}'.", name="schedclient")
    return AttributeError(f"module 'schedclient' has no attribute '{name}'")


def _advice(name: str, fixes: dict[str, str]) -> str | None:
    return next((fix for names, fix in fixes.items() if _is_among(name, names)), None)


def _match(name: str, known: Collection[str], others: dict[str, str]) -> str | None:
    return next((each for each in known if _is_among(name, f"{each} {others.get(each, '')}")), None)


def _is_among(name: str, names: str) -> bool:
    return name.replace("_", "").lower() in names.replace("_", "").split()
