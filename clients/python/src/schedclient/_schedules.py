"""The clients' methods that read and change schedules at run time."""

import json
import secrets
from collections.abc import AsyncGenerator, AsyncIterator, Iterator, Mapping
from contextlib import nullcontext
from datetime import datetime
from typing import Any, Unpack
from urllib.parse import urlencode

from . import _io
from ._codec import encode_request
from ._core import Core
from ._handles import AsyncJobHandle, JobHandle
from ._models import Json
from ._options import (
    BackfillOptions,
    JobTemplate,
    PreparedJob,
    ScheduleFilter,
    ScheduleOptions,
    check_options,
    check_template,
    check_times,
)
from ._scalars import check_flag, check_text
from ._schedule_info import ScheduleInfo, SchedulePreview
from ._transport import segment

MAX_PAGE_SIZE = 1_000

_TIMES = ("cron", "every", "every_days", "rrule", "at", "fixed_delay", "manual")


class ScheduleMethods:
    """A part of ``Sched``. A missing schedule raises ``SchedError`` with the reason SCHEDULE_NOT_FOUND."""

    _core: Core

    def put_schedule(self, name: str, job: JobTemplate, **options: Unpack[ScheduleOptions]) -> None:
        """Creates a schedule, or replaces its whole definition. It needs no worker, and is idempotent.

        The job supplies the payload, the fairness key, the queue and the retries:
        ``sched.put_schedule("digest-17", digest.using(key="17").prepare(17), cron="0 8 * * *")``.
        """
        _io.block_on(_put(self._core, put_request(self._core, name, job, options)))

    def get_schedule(self, name: str) -> ScheduleInfo:
        """Returns a schedule, with its next and past runs."""
        return _io.block_on(_get(self._core, name))

    def list_schedules(self, **filter: Unpack[ScheduleFilter]) -> Iterator[ScheduleInfo]:
        """Yields the matching schedules of all pages, in no particular order. Default: all schedules."""
        pages = _io.block_on_each(_list_pages(self._core, _query_of(filter)), nullcontext)
        return (schedule for page in pages for schedule in page)

    def preview_schedule(self, name: str | None = None, /, **options: Unpack[ScheduleOptions]) -> SchedulePreview:
        """Returns when a schedule would fire, and stores nothing. ``name`` matters only for H in a cron expression.

        Raises ``SchedError`` with the reason INVALID_FIELD or NEVER_FIRES, and a message that names the fix.
        """
        return _io.block_on(_preview(self._core, name, options))

    def pause_schedule(self, name: str, *, note: str = "") -> None:
        """Stops starting a schedule's runs. Existing runs continue. ``note`` has up to 200 characters."""
        _io.block_on(_change(self._core, "pause", name, note=check_text("note", note)))

    def resume_schedule(self, name: str, *, catch_up: bool = False) -> None:
        """Resumes a paused schedule. With ``catch_up``, the misfire policy applies to the runs that it has missed."""
        _io.block_on(_change(self._core, "resume", name, catch_up=check_flag("catch_up", catch_up)))

    def delete_schedule(self, name: str, *, cancel_running: bool = False) -> bool:
        """Deletes a schedule and cancels its waiting runs. Returns whether it existed."""
        check_flag("cancel_running", cancel_running)
        return _io.block_on(_change(self._core, "delete", name, cancel_running=cancel_running))

    def trigger_schedule(self, name: str, payload: object = None, *, operation_id: str | None = None) -> JobHandle[Any]:
        """Runs a schedule's job once, now.

        ``payload`` replaces the stored payload for this run: a JSON value, bytes, or a prepared job of the schedule's
        type, whose options are not used. ``operation_id`` is an idempotency key of up to 128 characters.
        """
        return _io.block_on(self._core.trigger(name, payload, operation_id, JobHandle))

    def trigger(self, schedule: str, payload: object = None, *, operation_id: str | None = None) -> JobHandle[Any]:
        """Short for ``trigger_schedule``."""
        return self.trigger_schedule(schedule, payload, operation_id=operation_id)

    def backfill_schedule(
        self, name: str, start: datetime | str, end: datetime | str, **options: Unpack[BackfillOptions]
    ) -> str:
        """Runs the occurrences from ``start`` until before ``end``, even those that have run.

        Requires the role ``operate``. Returns the name of the backfill, which is a schedule too.
        """
        return _io.block_on(_backfill(self._core, name, start, end, options))


class AsyncScheduleMethods:
    """The asynchronous form of ``ScheduleMethods``."""

    _core: Core

    async def put_schedule(self, name: str, job: JobTemplate, **options: Unpack[ScheduleOptions]) -> None:
        """Creates a schedule, or replaces its whole definition. It needs no worker, and is idempotent.

        The job supplies the payload, the fairness key, the queue and the retries.
        """
        await _io.run(_put(self._core, put_request(self._core, name, job, options)))

    async def get_schedule(self, name: str) -> ScheduleInfo:
        """Returns a schedule, with its next and past runs."""
        return await _io.run(_get(self._core, name))

    async def list_schedules(self, **filter: Unpack[ScheduleFilter]) -> AsyncIterator[ScheduleInfo]:
        """Yields the matching schedules of all pages, in no particular order. Default: all schedules."""
        async for page in _io.run_each(_list_pages(self._core, _query_of(filter)), nullcontext):
            for schedule in page:
                yield schedule

    async def preview_schedule(self, name: str | None = None, /, **options: Unpack[ScheduleOptions]) -> SchedulePreview:
        """Returns when a schedule would fire, and stores nothing. ``name`` matters only for H in a cron expression.

        Raises ``SchedError`` with the reason INVALID_FIELD or NEVER_FIRES, and a message that names the fix.
        """
        return await _io.run(_preview(self._core, name, options))

    async def pause_schedule(self, name: str, *, note: str = "") -> None:
        """Stops starting a schedule's runs. Existing runs continue. ``note`` has up to 200 characters."""
        await _io.run(_change(self._core, "pause", name, note=check_text("note", note)))

    async def resume_schedule(self, name: str, *, catch_up: bool = False) -> None:
        """Resumes a paused schedule. With ``catch_up``, the misfire policy applies to the runs that it has missed."""
        await _io.run(_change(self._core, "resume", name, catch_up=check_flag("catch_up", catch_up)))

    async def delete_schedule(self, name: str, *, cancel_running: bool = False) -> bool:
        """Deletes a schedule and cancels its waiting runs. Returns whether it existed."""
        check_flag("cancel_running", cancel_running)
        return await _io.run(_change(self._core, "delete", name, cancel_running=cancel_running))

    async def trigger_schedule(
        self, name: str, payload: object = None, *, operation_id: str | None = None
    ) -> AsyncJobHandle[Any]:
        """Runs a schedule's job once, now.

        ``payload`` replaces the stored payload for this run: a JSON value, bytes, or a prepared job of the schedule's
        type, whose options are not used. ``operation_id`` is an idempotency key of up to 128 characters.
        """
        return await _io.run(self._core.trigger(name, payload, operation_id, AsyncJobHandle))

    async def trigger(
        self, schedule: str, payload: object = None, *, operation_id: str | None = None
    ) -> AsyncJobHandle[Any]:
        """Short for ``trigger_schedule``."""
        return await self.trigger_schedule(schedule, payload, operation_id=operation_id)

    async def backfill_schedule(
        self, name: str, start: datetime | str, end: datetime | str, **options: Unpack[BackfillOptions]
    ) -> str:
        """Runs the occurrences from ``start`` until before ``end``, even those that have run.

        Requires the role ``operate``. Returns the name of the backfill, which is a schedule too.
        """
        return await _io.run(_backfill(self._core, name, start, end, options))


def check_schedule_options(options: Mapping[str, Any]) -> Json:
    # The kinds of schedule exclude each other, even if one is sent as false.
    checked = check_options({**options, "manual": options.get("manual") or None}, ScheduleOptions)
    if "manual" in checked and "fixed_delay" in checked:
        raise ValueError("'manual' and 'fixed_delay' are mutually exclusive. Remove one.")
    if not any(checked.get(rule) for rule in _TIMES):
        raise ValueError(f"The schedule would never fire. Set one of: {', '.join(_TIMES)}.")
    return checked


def schedule_spec(core: Core, name: str, job: PreparedJob[Any] | str, options: Json) -> Json:
    """Returns a schedule as the HTTP API takes it."""
    template = core.spec_of(job)
    for option in ("id", "due", "delay", "unique", "batch", "after"):
        if option in template:
            shown = "unique_key" if option == "unique" else option
            raise ValueError(f"The job of the schedule '{name}' cannot have the option '{shown}'. Remove it.")
    spec: Json = json.loads(encode_request({**options, "name": name, "job": template}))
    return spec


def put_request(core: Core, name: str, template: JobTemplate, options: Mapping[str, Any]) -> Json:
    """Runs on the caller's thread, which has the context variables that the middleware reads."""
    job = check_template("job", template)
    job = core._apply_middleware(core.prepare(job, None, {}) if isinstance(job, str) else job)
    spec = schedule_spec(core, check_text("name", name), job, check_schedule_options(options))
    return {"schedules": [spec | {"resume": True} if spec.get("paused") is False else spec]}


async def _put(core: Core, request: Json) -> None:
    schedules = await core.encoder.encode_schedules(request["schedules"])
    await core.transport.call("POST", "/v1/schedules", request | {"schedules": schedules})


async def _get(core: Core, name: str) -> ScheduleInfo:
    return ScheduleInfo._parse(await core.read(_path_of(name), "payload"))


def _query_of(filter: Mapping[str, Any]) -> Json:
    query = check_options(filter, ScheduleFilter)
    if query.get("key") == "":
        raise ValueError("'key' is '', which would select every customer's schedules. To list all, omit it.")
    labels = {f"labels.{name}": value for name, value in query.pop("labels", {}).items()}
    return query | labels | {"page_size": MAX_PAGE_SIZE}


async def _list_pages(core: Core, query: Json) -> AsyncGenerator[list[ScheduleInfo], None]:
    while True:
        page = await core.read(f"/v1/schedules?{urlencode(query)}", "payload")
        yield [ScheduleInfo._parse(each) for each in page.get("schedules", ())]
        if not page.get("next_page_token"):
            return
        query["page_token"] = page["next_page_token"]


async def _preview(core: Core, name: str | None, options: Mapping[str, Any]) -> SchedulePreview:
    fields = check_schedule_options(options) | ({} if name is None else {"name": check_text("name", name)})

    # A put's options are accepted, but these have no effect on the times.
    times = {option: value for option, value in fields.items() if option not in ("labels", "paused", "runbook")}
    query = urlencode(_flatten(json.loads(encode_request(times))))
    return SchedulePreview._parse(await core.transport.call("GET", f"/v1/schedules:preview?{query}"))


def _flatten(value: object, path: str = "") -> list[tuple[str, str]]:
    if isinstance(value, dict):
        return [pair for name, each in value.items() for pair in _flatten(each, f"{path}.{name}".lstrip("."))]
    if isinstance(value, list):
        return [pair for each in value for pair in _flatten(each, path)]
    return [(path, value if isinstance(value, str) else json.dumps(value))]


async def _change(core: Core, verb: str, name: str, **fields: object) -> bool:
    """Returns whether a deleted schedule existed."""
    body = {"names": [check_text("name", name)], **fields}
    response = await core.transport.call("POST", f"/v1/schedules:{verb}", body)
    return bool(response["results"][0]["changed"].get("existed"))


async def _backfill(core: Core, name: str, start: object, end: object, options: Mapping[str, Any]) -> str:
    body = {"from": check_times("start", start), "to": check_times("end", end), "operation_id": secrets.token_hex(8)}
    body |= check_options(options, BackfillOptions)
    return str((await core.transport.call("POST", f"{_path_of(name)}:backfill", body))["name"])


def _path_of(name: str) -> str:
    return f"/v1/schedules/{segment(check_text('name', name))}"
