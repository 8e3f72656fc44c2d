"""Keeps the cluster's schedules in sync with those declared in code, with the same protocol as Sched.Hosting.

During a deployment, builds with different declarations run at the same time. Each claims the application's schedule
set, and only the newest running build owns the set and applies its schedules.
"""

import asyncio
import contextlib
import hashlib
import json
import os
import secrets
from collections.abc import Iterable, Mapping
from typing import Any
from urllib.parse import urlencode

from .._codec import encode_request
from .._core import Core
from .._errors import SchedError
from .._models import Json
from .._options import PreparedJob, ScheduleOptions, check_continuation, check_options
from .._transport import segment
from .settings import log

SET_LABEL = "sched/set"

# Marks schedules that were paused because the application no longer declares them.
UNDECLARED_LABEL = "sched/undeclared"

# The owner renews its claim, which expires after ten minutes. Other builds retry sooner, to take over quickly.
RENEW_SECONDS = 120.0
RETRY_SECONDS = 10.0
RELEASE_SECONDS = 2.0

# One pass without a change is not enough, because an older build may apply its schedules just after a takeover.
QUIET_PASSES = 3

MAX_MARKS = 1_000

_TIMES = ("cron", "every", "every_days", "rrule", "at", "fixed_delay", "manual")


def declare_schedule(core: Core, name: str, job: PreparedJob[Any] | str, options: Mapping[str, Any]) -> None:
    if not core.name:
        raise ValueError(f"The schedule '{name}' needs an application name as its owner. Pass name= to the client.")
    if name in core.schedules:
        raise ValueError(f"Two schedules have the name '{name}'. Rename one.")
    check_continuation("job", job)
    checked = check_options(options, ScheduleOptions)
    if not any(checked.get(rule) for rule in _TIMES):
        raise ValueError(f"The schedule '{name}' would never fire. Set one of: {', '.join(_TIMES)}.")
    _spec_of(core, name, job, checked)
    core.schedules[name] = (job, checked)


def _spec_of(core: Core, name: str, job: PreparedJob[Any] | str, options: Json) -> Json:
    template = core.spec_of(job)
    for option in ("id", "due", "delay", "unique", "batch"):
        if option in template:
            raise ValueError(f"The job of the schedule '{name}' cannot have the option '{option}'. Remove it.")
    labels = {**options.get("labels", {}), SET_LABEL: core.name}
    spec: Json = json.loads(encode_request({**options, "name": name, "job": template, "labels": labels}))
    return spec


class ScheduleSet:
    def __init__(self, core: Core) -> None:
        self._transport = core.transport
        self._set = core.name or ""
        self._declared = {name: _spec_of(core, name, *declaration) for name, declaration in core.schedules.items()}
        self._build = _digest([os.environ.get("SCHED_WORKER_VERSION", ""), self._declared])[:8].hex()
        # Stored with the applied definitions. It reveals a build that was deployed and rolled back between two claims.
        self._build_mark = _mark_of({"name": "", "build": self._build})
        self._process = secrets.randbits(63)

    async def keep(self, stopping: asyncio.Event) -> None:
        """Claims the set until the worker stops, and then releases it for an older build that is still running."""
        async with asyncio.TaskGroup() as tasks:
            claiming = tasks.create_task(self._keep_claim())
            await stopping.wait()
            claiming.cancel()

        # If this fails, the claim expires anyway.
        with contextlib.suppress(SchedError, TimeoutError):
            await asyncio.wait_for(self._claim(stopping=True), RELEASE_SECONDS)

    async def _keep_claim(self) -> None:
        quiet, was_owner = 0, True
        while True:
            try:
                claim = await self._claim()
                is_owner = claim.get("is_owner", False)
                marks = [int(mark) for mark in claim.get("state", ())]
                if not is_owner or self._build_mark not in marks:
                    quiet = 0
                if not is_owner:
                    if was_owner:
                        log.info("A newer build of '%s' is running. Its schedules apply until it stops.", self._set)
                elif quiet < QUIET_PASSES:
                    quiet = 0 if await self._apply(marks) else quiet + 1
                was_owner = is_owner
                delay = RETRY_SECONDS if quiet < QUIET_PASSES - 1 else RENEW_SECONDS
            except SchedError as error:
                # The worker keeps running: its API token may be allowed to run jobs but not to manage schedules.
                log.error("Cannot apply the schedules of '%s': %s", self._set, error)
                delay = RETRY_SECONDS if error.transient else RENEW_SECONDS
            await asyncio.sleep(delay)

    async def _claim(self, **fields: object) -> Json:
        body = {"build": self._build, "process": str(self._process), **fields}
        return await self._transport.call("POST", f"/v1/schedule-sets/{segment(self._set)}:claim", body)

    async def _apply(self, marks: list[int]) -> bool:
        """Returns whether anything changed. The marks identify the definitions that the application has applied."""
        known = await self._list()
        undeclared = [each for name, each in known.items() if name not in self._declared and each["state"] == "ACTIVE"]
        for schedule in undeclared:
            await self._pause(schedule)

        changed, applied = bool(undeclared), []
        for name, spec in self._declared.items():
            try:
                if name in known:
                    if await self._is_paused_as_undeclared(known[name]):
                        await self._transport.call("POST", "/v1/schedules:resume", {"names": [name]})
                    changed |= await self._put(spec, known[name]["etag"])
                else:
                    changed |= await self._create(spec, marks)
                applied.append(_mark_of(spec))
            except SchedError as error:
                if error.transient:
                    raise
                if error.reason == "ETAG_MISMATCH":  # Another process has just changed it; the next pass checks again.
                    changed = True
                else:
                    log.error("The schedule '%s' was rejected and does not run as declared: %s", name, error)

        if added := [mark for mark in [*applied, self._build_mark] if mark not in marks]:
            kept = [mark for mark in marks if mark >> 32 not in _name_hashes(added)]
            await self._claim(state=[str(mark) for mark in (kept + added)[-MAX_MARKS:]])
        return changed

    async def _list(self) -> dict[str, Json]:
        known: dict[str, Json] = {}
        query = {f"labels.{SET_LABEL}": self._set}
        while True:
            page = await self._transport.call("GET", f"/v1/schedules?{urlencode(query)}")
            known |= {schedule["name"]: schedule for schedule in page["schedules"]}
            if not page.get("next_page_token"):
                return known
            query["page_token"] = page["next_page_token"]

    async def _put(self, spec: Json, etag: str) -> bool:
        response = await self._transport.call("POST", "/v1/schedules", {"schedules": [spec | {"etag": etag}]})
        return not response["results"][0]["changed"].get("unchanged", False)

    async def _create(self, spec: Json, marks: list[int]) -> bool:
        """Creates a schedule unless an operator deleted it, or adopts an existing schedule that is in no set."""
        name = spec["name"]
        try:
            existing = await self._transport.call("GET", f"/v1/schedules/{segment(name)}")
        except SchedError as error:
            if error.reason != "SCHEDULE_NOT_FOUND":
                raise
            if await self._was_applied(spec, marks):
                log.info("The schedule '%s' was deleted, and stays deleted until its declaration changes.", name)
                return False
            return await self._put(spec, "none")
        owner = existing.get("labels", {}).get(SET_LABEL, self._set)
        if owner != self._set:
            raise SchedError(f"It belongs to '{owner}'. Give it another name.")
        return await self._put(spec, existing["etag"])

    async def _was_applied(self, spec: Json, marks: list[int]) -> bool:
        mark = _mark_of(spec)
        if mark >> 32 in _name_hashes(marks):
            return mark in marks

        # The marks are saved in a separate request, which may have failed. The history then shows the deletion.
        match await self._last_changes(spec["name"]):
            case [{"kind": "DELETE", "before": dict(before)}, *_]:
                return before.get("labels", {}).get(SET_LABEL) == self._set and _rules_of(before) == _rules_of(spec)
        return False

    async def _pause(self, schedule: Json) -> None:
        """Pauses rather than deletes an undeclared schedule, because a rollback may need it."""
        name = schedule["name"]

        # The label is set first. Otherwise a crash between the two steps would look like an operator's pause.
        labels = schedule["labels"] | {UNDECLARED_LABEL: self._build}
        try:
            await self._put({"name": name, "labels": labels, "update_mask": "labels"}, schedule["etag"])
        except SchedError as error:
            if error.reason == "ETAG_MISMATCH":
                return
            raise
        note = "The application no longer has this schedule."
        await self._transport.call("POST", "/v1/schedules:pause", {"names": [name], "note": note})
        log.warning(
            "The schedule '%s' is paused, because '%s' no longer declares it. Delete it: schedctl schedule delete %s",
            name,
            self._set,
            name,
        )

    async def _is_paused_as_undeclared(self, schedule: Json) -> bool:
        if schedule["state"] != "PAUSED" or UNDECLARED_LABEL not in schedule["labels"]:
            return False

        # Any other history means that an operator paused the schedule.
        return [change["kind"] for change in await self._last_changes(schedule["name"])] == ["PAUSE", "PUT"]

    async def _last_changes(self, name: str) -> list[Json]:
        try:
            page = await self._transport.call("GET", f"/v1/schedules:changes?name={segment(name)}&page_size=2")
        except SchedError as error:
            if error.reason in ("SCHEDULE_NOT_FOUND", "PERMISSION_DENIED"):
                return []
            raise
        return list(page["changes"])


def _digest(value: object) -> bytes:
    return hashlib.sha256(json.dumps(value, sort_keys=True).encode()).digest()


def _mark_of(spec: Json) -> int:
    """The upper 32 bits hash the schedule's name, and the lower 32 bits hash its definition."""
    return int.from_bytes(_digest(spec["name"])[:4] + _digest(spec)[:4], signed=True)


def _name_hashes(marks: Iterable[int]) -> set[int]:
    return {mark >> 32 for mark in marks}


def _rules_of(spec: Json) -> list[Any]:
    """Returns the rules that set the fire times, as the cluster returns them: a single rule is a list of one."""
    rules = [spec.get("time_zone", "UTC"), *(spec.get(name, []) for name in _TIMES)]
    return [[rule] if isinstance(rule, str) else rule for rule in rules]
