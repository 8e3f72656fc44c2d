"""The transactional outbox. See docs/develop/outbox.md."""

import asyncio
import json
import logging
import time
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from typing import Any, Unpack
from weakref import WeakKeyDictionary, WeakValueDictionary

from . import _io, _tracing
from ._codec import UNTYPED, encode_request
from ._core import Core, check_prepared, with_unique_key
from ._errors import error_from_json
from ._handles import JobHandle
from ._models import Json
from ._options import JobOptions, JobRef, JobTemplate, PreparedJob, ScheduleOptions, job_id
from ._scalars import check_flag, check_text
from ._schedules import put_request
from ._transactions import Rows, async_query_in, first_column, query_in
from ._transport import Transport, segment

# Looking for late rows reads the table, so each client does it only this often.
RELAY_CHECK_SECONDS = 60.0

_READ_ID = "SELECT CAST(txid_current() AS text)"

# Outside a transaction, each statement has its own ID. The rows would then commit even after a rollback.
_ADD = (
    "SELECT sched_outbox_add(CAST(CAST($1 AS text) AS json), CAST($2 AS text), CAST(CAST($3 AS text) AS boolean)) "
    "WHERE CAST(txid_current() AS text) = CAST($4 AS text)"
)

_next_relay_checks = WeakKeyDictionary[Core, float]()

# Keeps the concurrent calls of a transaction in order, although a codec delays some. The key has the transaction's ID.
_turns = WeakValueDictionary[tuple[asyncio.AbstractEventLoop, str], asyncio.Lock]()

log = logging.getLogger("schedclient")


@dataclass(frozen=True)
class _Operations:
    """Requests of one kind, in the JSON of the HTTP API."""

    kind: str
    requests: list[bytes]
    key: str = ""  # The fairness key of a signal's job.

    @property
    def job_ids(self) -> list[str]:
        return [json.loads(request)["id"] for request in self.requests]


class _Recorder:
    """Builds the requests with the functions of the direct calls, on the caller's thread."""

    def __init__(self, core: Core) -> None:
        self._core = core

    def _job(self, job: PreparedJob[Any] | str, payload: object, options: Mapping[str, Any]) -> _Operations:
        return self._jobs([self._core.to_prepared(job, payload, options)])

    def _jobs(self, jobs: Iterable[PreparedJob[Any]]) -> _Operations:
        requests = []
        for job in map(check_prepared, jobs):
            with _tracing.submit_span(job.type, job._options.get("queue", "default")):
                requests.append(self._core.serialize(job))
        return _Operations("submit", requests)

    def _set(self, unique_key: str, job: PreparedJob[Any]) -> _Operations:
        return self._jobs([with_unique_key(check_prepared(job), unique_key)])

    def _cancel(self, unique_key: str) -> _Operations:
        return _one("cancel_by_unique_key", {"unique_key": check_text("unique_key", unique_key)})

    def _put(self, name: str, job: JobTemplate, options: Mapping[str, Any]) -> _Operations:
        return _one("put_schedule", put_request(self._core, name, job, options)["schedules"][0])

    def _delete(self, name: str, cancel_running: bool) -> _Operations:
        check_flag("cancel_running", cancel_running)
        return _one("delete_schedule", {"names": [check_text("name", name)], "cancel_running": cancel_running})

    def _signal(self, id: JobRef, name: str, value: object, key: str | None) -> _Operations:
        if self._core.encoder.has_codec and not isinstance(key, str):
            raise TypeError(f"'key' is {key!r}, but the codec needs the fairness key of the job, or '' if it has none.")
        job = JobHandle[Any](self._core, {"id": job_id(id)}, UNTYPED)
        return replace(_one("signal", job._signal_request(name, value) | {"id": job.id}), key=key or "")

    async def _apply_codec(self, operations: _Operations) -> _Operations:
        encoder, requests = self._core.encoder, []
        for request in map(json.loads, operations.requests):
            match operations.kind:
                case "submit":
                    requests.append(await encoder.encode_job(request, request["id"]))
                case "put_schedule":
                    requests += await encoder.encode_schedules([request])
                case "signal":
                    requests.append(await encoder.encode_signal(request, request["id"], operations.key))
                case _:
                    return operations
        return replace(operations, requests=[*map(encode_request, requests)])

    def _values(self, operations: _Operations, transaction: Rows) -> list[str]:
        transport, ordering = self._core.transport, b""
        if not transport.namespace and transport.credentials.read_token():
            raise ValueError("The outbox cannot look up the API token's namespace. Set 'namespace' or SCHED_NAMESPACE.")

        # The relay declares the ordered queues, because an operation would otherwise create them unordered.
        if transport.orderings and operations.kind in ("submit", "put_schedule"):
            ordering = b',"declare_ordering":%b' % encode_request({"queues": transport.orderings})
        items = b",".join(b'{"%b":%b%b}' % (operations.kind.encode(), each, ordering) for each in operations.requests)

        now = time.monotonic()
        if checks_relay := _next_relay_checks.get(self._core, now) <= now:
            _next_relay_checks[self._core] = now + RELAY_CHECK_SECONDS
        return [
            f"[{items.decode()}]",
            transport.namespace or "default",
            str(checks_relay),
            first_column(transaction[0]),
        ]

    async def _record_in_test_mode(self, operations: _Operations) -> None:
        for request in operations.requests:
            response = await self._core.transport.call("POST", *_direct_request(operations.kind, json.loads(request)))
            for result in response.get("results", ()):
                if "error" in result:
                    raise error_from_json(result["error"])


class Outbox(_Recorder):
    """Records operations in a PostgreSQL transaction. A relay sends them if and only if the transaction commits.

    Invalid options raise TypeError or ValueError. The database's errors pass through, such as for a payload above 256
    KiB. Without an open transaction, a call raises RuntimeError and adds nothing. An operation that the cluster rejects
    after the commit stays in the table, and the client logs a warning.
    """

    def __init__(self, core: Core, transaction: object) -> None:
        super().__init__(core)
        self._query = None if Transport.stand_in else query_in(transaction)

    def submit(self, job: PreparedJob[Any] | str, /, payload: object = None, **options: Unpack[JobOptions]) -> str:
        """Records a prepared job, or a job of a type with a payload.

        Returns its ID, which the cluster knows only after the relay has sent the job.
        """
        return self._write(self._job(job, payload, options)).job_ids[0]

    def submit_many(self, jobs: Iterable[PreparedJob[Any]]) -> list[str]:
        """Records prepared jobs in order, with one statement, and returns their IDs."""
        return self._write(self._jobs(jobs)).job_ids

    def set_by_unique_key(self, unique_key: str, job: PreparedJob[Any], /) -> str:
        """Records a job that replaces a unique key's waiting job. A key's operations take effect in commit order."""
        return self._write(self._set(unique_key, job)).job_ids[0]

    def cancel_by_unique_key(self, unique_key: str) -> None:
        """Records the cancellation of a unique key's waiting job and running job, if there are any."""
        self._write(self._cancel(unique_key))

    def put_schedule(self, name: str, job: JobTemplate, **options: Unpack[ScheduleOptions]) -> None:
        """Records ``Sched.put_schedule``. The times are checked after the commit: use ``preview_schedule`` first."""
        self._write(self._put(name, job, options))

    def delete_schedule(self, name: str, *, cancel_running: bool = False) -> None:
        """Records ``Sched.delete_schedule``."""
        self._write(self._delete(name, cancel_running))

    def signal(self, id: JobRef, name: str, value: object = True, *, key: str | None = None) -> None:
        """Records ``Sched.signal``. The relay sends it after the job, and discards it with a warning if it is late.

        A client with a codec needs the job's fairness key in ``key``, or "" if it has none.
        """
        self._write(self._signal(id, name, value, key))

    def _write(self, operations: _Operations) -> _Operations:
        if self._query is None:
            _io.block_on(self._record_in_test_mode(operations))
        else:
            stored = _io.block_on(self._apply_codec(operations)) if self._core.encoder.has_codec else operations
            _check_added(self._query(_ADD, self._values(stored, self._query(_READ_ID, []))))
        return operations


class AsyncOutbox(_Recorder):
    """The asynchronous form of ``Outbox``. Await each call before the commit."""

    def __init__(self, core: Core, transaction: object) -> None:
        super().__init__(core)
        self._query = None if Transport.stand_in else async_query_in(transaction)

    async def submit(
        self, job: PreparedJob[Any] | str, /, payload: object = None, **options: Unpack[JobOptions]
    ) -> str:
        """See ``Outbox.submit``."""
        return (await self._write(self._job(job, payload, options))).job_ids[0]

    async def submit_many(self, jobs: Iterable[PreparedJob[Any]]) -> list[str]:
        """See ``Outbox.submit_many``."""
        return (await self._write(self._jobs(jobs))).job_ids

    async def set_by_unique_key(self, unique_key: str, job: PreparedJob[Any], /) -> str:
        """See ``Outbox.set_by_unique_key``."""
        return (await self._write(self._set(unique_key, job))).job_ids[0]

    async def cancel_by_unique_key(self, unique_key: str) -> None:
        """See ``Outbox.cancel_by_unique_key``."""
        await self._write(self._cancel(unique_key))

    async def put_schedule(self, name: str, job: JobTemplate, **options: Unpack[ScheduleOptions]) -> None:
        """See ``Outbox.put_schedule``."""
        await self._write(self._put(name, job, options))

    async def delete_schedule(self, name: str, *, cancel_running: bool = False) -> None:
        """See ``Outbox.delete_schedule``."""
        await self._write(self._delete(name, cancel_running))

    async def signal(self, id: JobRef, name: str, value: object = True, *, key: str | None = None) -> None:
        """See ``Outbox.signal``."""
        await self._write(self._signal(id, name, value, key))

    async def _write(self, operations: _Operations) -> _Operations:
        if self._query is None:
            await _io.run(self._record_in_test_mode(operations))
        else:
            transaction = await self._query(_READ_ID, [])
            async with _turns.setdefault((asyncio.get_running_loop(), first_column(transaction[0])), asyncio.Lock()):
                stored = await _io.run(self._apply_codec(operations)) if self._core.encoder.has_codec else operations
                _check_added(await self._query(_ADD, self._values(stored, transaction)))
        return operations


def _one(kind: str, request: Json) -> _Operations:
    return _Operations(kind, [encode_request(request)])


def _check_added(rows: Rows) -> None:
    if not rows:
        raise RuntimeError(
            "Nothing was added to the outbox, because the connection is in autocommit mode. Make this call inside a "
            "transaction, such as 'with connection.transaction()' or Django's 'with transaction.atomic()'."
        )
    if warning := first_column(rows[0]):
        log.warning("%s", warning)


def _direct_request(kind: str, request: Json) -> tuple[str, Json]:
    match kind:
        case "submit":
            return "/v1/jobs:submit", {"jobs": [request]}
        case "cancel_by_unique_key":
            return "/v1/unique-keys:cancel", {"cancellations": [request]}
        case "put_schedule":
            return "/v1/schedules", {"schedules": [request]}
        case "delete_schedule":
            return "/v1/schedules:delete", request
    return f"/v1/jobs/{segment(request.pop('id'))}:signal", request
