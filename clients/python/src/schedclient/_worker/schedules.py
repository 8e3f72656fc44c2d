"""Sends the declared schedules and queues to the cluster, which decides which build's declarations apply."""

import asyncio
import contextlib
import hashlib
import json
import logging
import os
import secrets
from collections.abc import Mapping, Sequence
from typing import Any

from .._codec import encode_request
from .._core import Core
from .._errors import UNAVAILABLE, SchedError
from .._models import Json, parse_seconds
from .._options import JobTemplate, QueueOptions, check_options, check_template
from .._payload_codec import CodecError
from .._scalars import check_text
from .._schedules import check_schedule_options, schedule_spec
from .._splitting import MAX_ITEM_BYTES_PER_REQUEST, body_of
from .settings import log

# The delays after a failed request. After a response, the cluster sets the delay.
TRANSIENT_ERROR_SECONDS = 10.0
PERMANENT_ERROR_SECONDS = 120.0

RELEASE_SECONDS = 2.0

# Extends each attempt. The cluster reads every schedule of the namespace, which can take longer than the timeout.
APPLY_SECONDS = 120.0

_LIMITS = ("max_concurrency", "rate", "max_concurrency_per_key", "key_rate")


def _check_can_declare(core: Core, kind: str, name: str) -> None:
    check_text("name", name)
    other = " At run time, use put_schedule()." if kind == "schedule" else ""
    if not core.name:
        fix = f"Pass name= to the client.{other}"
        raise ValueError(f"The {kind} '{name}' needs an application name as its owner. {fix}")
    if core.has_started_worker:
        fix = f"Declare all {kind}s before a worker starts.{other}"
        raise RuntimeError(f"The {kind} '{name}' is declared too late. {fix}")


def declare_queue(core: Core, name: str, options: Mapping[str, Any]) -> None:
    _check_can_declare(core, "queue", name)
    if name in core.queues:
        raise ValueError(f"The queue '{name}' is declared twice. Remove one declaration.")
    checked = check_options(options, QueueOptions)
    for limit in ("max_concurrency", "max_concurrency_per_key"):
        if checked.get(limit, 1) < 1:
            raise ValueError(f"'{limit}' is {checked[limit]}, but must be at least 1. For no limit, omit it.")
    core.queues[name] = checked
    if "ordering" in checked:
        core.transport.orderings.append({"name": name, "ordering": checked["ordering"]})
    elif checked.keys() & _LIMITS:
        core.unapplied.add(f"the limits of the queue '{name}'")


def _queue_spec_of(name: str, options: Json) -> Json:
    limits = {limit: options[limit] for limit in _LIMITS if limit in options}
    spec: Json = json.loads(encode_request({"name": name, "limits": limits}))
    return spec | {"ordering": options["ordering"]} if "ordering" in options else spec


def declare_schedule(core: Core, name: str, template: JobTemplate, options: Mapping[str, Any]) -> None:
    _check_can_declare(core, "schedule", name)
    if name in core.schedules:
        raise ValueError(f"Two schedules have the name '{name}'. Rename one. At run time, use put_schedule().")
    job = check_template("job", template)
    checked = check_schedule_options(options)
    schedule_spec(core, name, job, checked)
    core.schedules[name] = (job, checked)
    core.unapplied.add(f"the schedule '{name}'")


class ScheduleSet:
    def __init__(self, core: Core) -> None:
        self._transport = core.transport
        self._encoder = core.encoder
        self._encoded: list[Json] | None = None
        self._set = core.name or ""
        self._declared = [schedule_spec(core, name, *core.schedules[name]) for name in sorted(core.schedules)]
        self._queues = [_queue_spec_of(name, core.queues[name]) for name in sorted(core.queues)]
        content = json.dumps([os.environ.get("SCHED_WORKER_VERSION", ""), self._declared, self._queues], sort_keys=True)
        self._build = hashlib.sha256(content.encode()).hexdigest()[:16]
        self._process = secrets.randbits(63)
        self._logged: set[str] = set()
        self._queues_declared = asyncio.Event()

    async def wait_for_queues(self) -> None:
        """Waits until the cluster has applied or rejected the declared queues, or the worker stops."""
        if self._queues:
            await self._queues_declared.wait()

    async def keep(self, stopping: asyncio.Event) -> None:
        """Applies the set until the worker stops, and then releases it for an older build that is still running."""
        async with asyncio.TaskGroup() as tasks:
            applying = tasks.create_task(self._apply_repeatedly())
            await stopping.wait()
            applying.cancel()
            self._queues_declared.set()

        # If this fails, the cluster counts the build as stopped after a timeout.
        with contextlib.suppress(SchedError, TimeoutError):
            await asyncio.wait_for(self._send(stopping=True), RELEASE_SECONDS)

    async def _apply_repeatedly(self) -> None:
        previous = {"settled": False, "was_owner": False}
        while True:
            try:
                response = await self._apply(previous)
                self._queues_declared.set()
                self._log_response(response)
                previous = {"settled": response.get("settled", False), "was_owner": response.get("is_owner", False)}
                delay = parse_seconds(response["next_request_delay"])
            except SchedError as error:
                # The worker keeps running: its API token may be allowed to run jobs but not to manage schedules.
                log.error("Cannot apply the schedules of '%s': %s", self._set, error)
                delay = TRANSIENT_ERROR_SECONDS if error.transient else PERMANENT_ERROR_SECONDS
                if not error.transient:
                    self._queues_declared.set()
            await asyncio.sleep(delay)

    async def _apply(self, previous: Mapping[str, bool]) -> Json:
        try:
            self._encoded = self._encoded or await self._encoder.encode_schedules(self._declared)
            return await self._send_in_parts(self._encoded, {"queues": self._queues, "keep": [], **previous})
        except CodecError as error:
            raise SchedError(str(error), code=UNAVAILABLE) from error
        except SchedError as error:
            # The schedules may be the cause, and the worker must not start without its limits and ordering.
            if self._queues and not error.transient:
                self._log_response(await self._send(queues=self._queues, partial=True))
            raise

    async def _send_in_parts(self, schedules: Sequence[Json], fields: Json) -> Json:
        """Halves a request that is too large. The last part completes the set, and names the earlier schedules."""
        if len(schedules) < 2 or len(encode_request([schedules, fields])) <= MAX_ITEM_BYTES_PER_REQUEST:
            try:
                return await self._send(schedules, **fields)
            except SchedError as error:
                if len(schedules) < 2 or error.reason != "MESSAGE_TOO_LARGE":
                    raise
        half = len(schedules) // 2
        first = await self._send_in_parts(schedules[:half], fields | {"partial": True, "keep": []})
        if not first.get("is_owner"):
            return first
        keep = fields["keep"] + [schedule["name"] for schedule in schedules[:half]]
        last = await self._send_in_parts(schedules[half:], fields | {"queues": [], "keep": keep})
        lists = {name: first.get(name, []) + last.get(name, []) for name in ("schedules", "rejected_queues")}
        return (last if first.get("settled") or not last.get("is_owner") else first) | lists

    async def _send(self, schedules: Sequence[Json] = (), **fields: object) -> Json:
        identity = {"set": self._set, "build": self._build, "process": str(self._process)}
        body = body_of(encode_request({**identity, "schedules": schedules, **fields}), len(schedules))
        return await self._transport.call("POST", "/v1/schedule-sets:apply", body, wait=APPLY_SECONDS)

    def _log_response(self, response: Json) -> None:
        if not response.get("is_owner"):
            self._log_once(
                logging.INFO, "A newer build of '%s' is running. Its schedules apply until it stops.", self._set
            )
        for queue in response.get("rejected_queues", ()):
            level = logging.ERROR if queue["error"]["reason"] == "INVALID_STATE" else logging.INFO
            self._log_once(level, "%s", queue["error"]["message"])
        for schedule in response.get("schedules", ()):
            name = schedule["name"]
            match schedule["outcome"]:
                case "REJECTED":
                    message = "The schedule '%s' was rejected and does not run as declared: %s"
                    self._log_once(logging.ERROR, message, name, schedule["error"]["message"])
                case "STAYS_DELETED":
                    message = "The schedule '%s' was deleted, and stays deleted until its declaration changes."
                    self._log_once(logging.INFO, message, name)
                case "PAUSED":
                    log.warning(
                        "The schedule '%s' is paused, because '%s' no longer declares it. "
                        "Delete it: schedctl schedule delete %s",
                        name,
                        self._set,
                        name,
                    )

    def _log_once(self, level: int, message: str, *arguments: str) -> None:
        if (line := message % arguments) not in self._logged:
            self._logged.add(line)
            log.log(level, message, *arguments)
