"""The requests for one leased job: heartbeats, output, saves, children and the ack. They run on the I/O thread."""

import asyncio
import base64
import contextlib
import threading
import time
from collections.abc import Callable
from dataclasses import asdict
from enum import StrEnum
from functools import cached_property

from .._codec import UNSTORED_RESULT
from .._core import Core
from .._errors import INVALID_ARGUMENT, JobCancelledError, SchedError, Suspended
from .._io import io_thread
from .._models import Json, Progress, parse_seconds
from .._transport import back_off
from .ack_batcher import AckBatcher
from .settings import WorkerSettings, log

# The job was reassigned or has finished.
LOST_REASONS = ("LEASE_LOST", "LEASE_NOT_OWNED", "ALREADY_ACKED", "SESSION_EXPIRED")

OUTPUT_CHUNK_BYTES = 60_000

# How long one heartbeat, save or ack is retried before the worker reconsiders it.
RETRY_SECONDS = 5.0

# The minimum interval between two reports of progress or output.
REPORT_SECONDS = 0.25

# How long Suspended may unwind a coroutine before it is cancelled. The job cannot start again sooner.
UNWIND_SECONDS = 1.0

# Ten times the interval at which Python code passes the GIL to another thread.
PROBE_SECONDS = 0.05


class StopReason(StrEnum):
    """Why a handler should stop."""

    CANCELLED = "CANCELLED"
    RUN_TIMEOUT = "RUN_TIMEOUT"
    LEASE_LOST = "LEASE_LOST"
    WORKER_STOPPING = "WORKER_STOPPING"
    SUSPENDED = "SUSPENDED"


class Lease:
    def __init__(
        self,
        core: Core,
        settings: WorkerSettings,
        shutdown: asyncio.Event,
        job: Json,
        queue: str,
        requested_at: float,
    ) -> None:
        self.core = core
        self.job = job
        self.name: str = job["lease"]
        self.id: str = job["id"]
        self.type: str = job["type"]
        self.key: str = job.get("key", "")
        self.queue = queue
        self.stop_reason: StopReason | None = None
        self.output = bytearray()
        self.progress: Progress | None = None
        self.awaited_paths: list[str] = []
        self.is_left_to_expire = False
        """If set, no ack is sent, so the attempt ends with the session, as if the worker had been killed."""
        self.is_suspended = False
        """If set, a suspension has ended the lease, so no ack is sent."""
        self.has_caught_interruption = False
        self._may_be_suspended = False
        self._has_passed_proxy = False
        self._save_number = int(job.get("save_number", 0))
        self._shutdown = shutdown
        self._transport = core.transport
        self._settings = settings
        self.io = io_thread()
        self.loop = self.io.loop
        self._path = f"/v1/leases/{self.name}"
        self._confirmed_at = requested_at
        self._heartbeat_failures = 0
        self._run_timeout = parse_seconds(job.get("run_timeout", ""))
        self._deadline = time.monotonic() + self._run_timeout if self._run_timeout else None
        self._has_report = False
        self._output_stored = 0
        self._is_maintained = False
        self._is_stop_announced = False
        self._wakeup: asyncio.Future[None] | None = None
        self._maintenance: tuple[asyncio.TimerHandle | asyncio.Task[None], ...] = ()
        self._has_reporters = False
        if job.get("cancelling"):
            self.stop(StopReason.CANCELLED)

    # Most jobs never use these. The garbage collector's time for the objects of a short job limits the throughput.
    _change_lock = cached_property(lambda _: asyncio.Lock())
    _output_lock = cached_property(lambda _: asyncio.Lock())
    _heartbeat_due = cached_property(lambda _: asyncio.Event())
    _output_due = cached_property(lambda _: asyncio.Event())

    @property
    def stopped(self) -> threading.Event:
        """Most jobs never need it. Unlike with ``cached_property``, all threads get the same event."""
        event: threading.Event = vars(self).setdefault("_stop_event", threading.Event())
        if self.cancelled:
            event.set()
        return event

    @property
    def cancelled(self) -> bool:
        return self.stop_reason is not None

    def may_start(self) -> bool:
        """Whether the lease is certainly still held. The handler's own thread calls this just before it starts."""
        now = time.monotonic()
        is_recent = now - self._confirmed_at < self._settings.session_ttl / 2
        return is_recent and (self._deadline is None or now < self._deadline) and not self.cancelled

    def stop(self, reason: StopReason) -> None:
        if self.stop_reason is None:
            self.stop_reason = reason
            if event := vars(self).get("_stop_event"):
                event.set()
            if reason is StopReason.SUSPENDED:
                self._maintenance += (self.loop.call_later(UNWIND_SECONDS, self._announce_stop),)
            else:
                self.loop.call_soon_threadsafe(self._announce_stop)

    def wait(self) -> asyncio.Future[None]:
        """Completes at the next ``wake``, or when the handler must be stopped. It is cheaper than ``asyncio.wait``."""
        self._wakeup = self.loop.create_future()
        if self._is_stop_announced:
            self.wake()
        return self._wakeup

    def wake(self) -> None:
        if self._wakeup is not None and not self._wakeup.done():
            self._wakeup.set_result(None)

    def stop_if_shutting_down(self) -> None:
        """It can be called from any thread."""
        if self._shutdown.is_set():
            self.stop(StopReason.WORKER_STOPPING)

    def interrupted(self, detail: str) -> Json:
        """Returns the ack for a handler that was asked to stop and did not succeed."""
        reason = self.stop_reason
        if reason is StopReason.WORKER_STOPPING:
            return {"release": True}
        if reason is StopReason.RUN_TIMEOUT:
            # The cluster recognizes a timeout by this prefix.
            return {"retry": f"RUN_TIMEOUT: it ran for longer than {self._run_timeout:g} s. {detail}".rstrip()}
        return {"retry": f"{reason}: the handler was asked to stop. {detail}".rstrip()}

    def start_maintenance(self) -> None:
        """Sends reports, and enforces the run timeout, until ``stop_maintenance``."""
        self._is_maintained = True
        if self._deadline is not None:
            left = self._deadline - time.monotonic()
            self._maintenance += (self.loop.call_later(left, self.stop, StopReason.RUN_TIMEOUT),)

    def start_heartbeats(self) -> None:
        """Sends a heartbeat now, and then regularly until ``stop_maintenance``."""
        self._heartbeat_due.set()
        self._start_reporters()

    def stop_maintenance(self) -> None:
        for each in self._maintenance:
            each.cancel()
        self._is_maintained, self._maintenance = False, ()

    async def heartbeat(self) -> None:
        sent_at, body = time.monotonic(), {"heartbeat": True}
        progress = self.progress
        try:
            request = body | ({"progress": asdict(progress)} if progress else {})
            response = await self._transport.call("POST", self._path, request, timeout=RETRY_SECONDS, is_alone=True)
        except SchedError as error:
            # A suspension ends the lease, and its response may arrive after this one.
            if self.is_suspended or (self._may_be_suspended and error.reason in LOST_REASONS):
                return

            # A failure proves nothing if a handler's C code delayed this thread, because the keep-alives continue.
            if error.reason not in LOST_REASONS and await _is_delayed():
                return
            self._heartbeat_failures += 1
            is_expired = time.monotonic() - self._confirmed_at > self._settings.session_ttl
            if error.reason in LOST_REASONS or (is_expired and self._heartbeat_failures > 1):
                self.stop(StopReason.LEASE_LOST)
            return
        self._confirmed_at, self._heartbeat_failures = sent_at, 0
        self._stop_if_cancelling(response)

    async def save_step(self, request: Json) -> Json:
        """Raises ``Suspended`` if the job has to wait, as the request asks or for capacity."""
        encoder = self.core.encoder
        async with self._change_lock:
            if encoder.has_codec and (step := request.get("step")):
                value = await encoder.encode_text(step["value"], self.key, f"{self.id}/{step['name']}")
                request = request | {"step": step | {"value": value}}
            response = await self._change("steps", self._numbered(request), lambda response: "suspended" in response)
        return await encoder.decode(response, "value")

    async def run_children(self, body: bytes) -> Json:
        """Raises ``Suspended`` if the job has to wait for its children or for capacity."""
        async with self._change_lock:
            return await self._change("children", body, lambda response: response.get("state") == "CHILDREN_SUSPENDED")

    async def read(self, resource: str, *, must_decode: bool = True) -> Json:
        """Reads steps or outcomes. See ``Encoder.decode``."""
        response = await self._call_for_handler("GET", resource)
        return await self.core.encoder.decode(response, "value", "result", must_decode=must_decode)

    async def acknowledge(self, ack: Json, batcher: AckBatcher, stopping: asyncio.Event) -> None:
        """Sends the ack until the cluster decides on it. A stopping worker gives up when its session has expired."""
        await self._send_output()
        if self.is_left_to_expire:
            return
        if not self.is_suspended:
            await self._send_ack(ack, batcher, stopping)
        if self.has_caught_interruption:
            await self._report_caught_interruption()

    async def _send_ack(self, ack: Json, batcher: AckBatcher, stopping: asyncio.Event) -> None:
        give_up_at = time.monotonic() + self._settings.session_ttl
        if await batcher.try_ack(self.name, ack):
            return
        is_replaced = False
        while True:
            try:
                await self._transport.call("POST", self._path, ack, timeout=RETRY_SECONDS)
                return
            except SchedError as error:
                if error.reason == "ALREADY_ACKED":
                    return
                log.warning("The ack for job %s was not accepted: %s", self.id, error)
                if error.reason in LOST_REASONS or (stopping.is_set() and time.monotonic() > give_up_at):
                    return
                if not is_replaced and await self._is_content_rejected(error):
                    ack, is_replaced = _without_content(ack, error), True
                    continue
            await back_off(5)

    def request_report(self) -> None:
        """Schedules a report of the progress and output. It can be called from any thread."""
        if not self._has_report:
            self._has_report = True
            self.loop.call_soon_threadsafe(self._report)

    def _announce_stop(self) -> None:
        self._is_stop_announced = True
        self.wake()

    def _stop_if_cancelling(self, response: Json) -> None:
        if response.get("cancelling"):
            # The cluster starts the run timeout slightly earlier than this worker does.
            is_timeout = self._deadline is not None and time.monotonic() > self._deadline - 0.5
            self.stop(StopReason.RUN_TIMEOUT if is_timeout else StopReason.CANCELLED)

    def _numbered(self, request: Json) -> Json:
        self._save_number += 1
        return {**request, "number": self._save_number}

    async def _change(self, resource: str, body: Json | bytes, ends_lease: Callable[[Json], bool]) -> Json:
        """Sends a request that can end the lease. The caller holds ``_change_lock``, which keeps them in order."""
        await self._send_output()
        self._may_be_suspended = True
        try:
            response = await self._call_for_handler("POST", resource, body)
        finally:
            self._may_be_suspended = False
        self._stop_if_cancelling(response)
        if ends_lease(response):
            self.is_suspended = True
            self.stop(StopReason.SUSPENDED)
            raise Suspended
        return response

    async def _is_content_rejected(self, error: SchedError) -> bool:
        """An error without a reason is a proxy's. The content is its cause if a heartbeat passes between two such."""
        if error.reason or error.transient:
            return error.code == INVALID_ARGUMENT or error.reason in ("MESSAGE_TOO_LARGE", "FEATURE_NOT_ENABLED")
        if self._has_passed_proxy:
            return True
        try:
            await self._transport.call("POST", self._path, {"heartbeat": True}, timeout=RETRY_SECONDS)
            self._has_passed_proxy = True
        except SchedError as rejection:
            self._has_passed_proxy = rejection.reason in LOST_REASONS
        return False

    async def _report_caught_interruption(self) -> None:
        """Tries once, because the report must not hold up the worker's stop."""
        log.warning(
            "The handler of job %s caught a suspension or a stop, so its error handling may have run although nothing "
            "had failed. Catch Exception, and not BaseException.",
            self.id,
        )
        with contextlib.suppress(SchedError):
            path = f"{self._path}/caught-interruption"
            await self._transport.call("POST", path, {}, timeout=RETRY_SECONDS, may_retry=lambda: False)

    async def _call_for_handler(self, method: str, resource: str, body: Json | bytes | None = None) -> Json:
        """Sends a request at least once, and retries it until the handler should stop."""
        if self.is_suspended:
            raise Suspended
        while True:
            try:
                return await self._transport.call(
                    method,
                    f"{self._path}/{resource}",
                    body,
                    timeout=RETRY_SECONDS,
                    may_retry=lambda: not self.cancelled,
                )
            except SchedError as error:
                if error.reason in LOST_REASONS:
                    self.stop(StopReason.LEASE_LOST)
                elif not error.transient:
                    raise
                if self.cancelled:
                    raise JobCancelledError(self.stop_reason) from error

    def _report(self) -> None:
        self._has_report = False
        self._output_due.set()
        if self.progress is not None:
            self._heartbeat_due.set()
        self._start_reporters()

    def _start_reporters(self) -> None:
        """Most jobs finish before they need these tasks, which cost more than the rest of a short job."""
        if self._is_maintained and not self._has_reporters:
            self._has_reporters = True
            heartbeats = self._send_heartbeats(self._settings.heartbeat_interval)
            self._maintenance += (asyncio.create_task(heartbeats), asyncio.create_task(self._stream_output()))

    async def _send_heartbeats(self, interval: float) -> None:
        while True:
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(self._heartbeat_due.wait(), interval)
            self._heartbeat_due.clear()
            await self.heartbeat()
            await asyncio.sleep(min(REPORT_SECONDS, interval))

    async def _stream_output(self) -> None:
        while True:
            await self._output_due.wait()
            self._output_due.clear()
            await self._send_output()
            await asyncio.sleep(REPORT_SECONDS)

    async def _send_output(self) -> None:
        if not (output := self.output):
            return
        session, fencing_token, job_seq = self.name.split(".")
        async with self._output_lock:
            # The stored length is -1 once the lease is lost, and may decrease after a leader change.
            while 0 <= (offset := self._output_stored) < len(output):
                data = base64.b64encode(output[offset : offset + OUTPUT_CHUNK_BYTES]).decode()
                piece = {"job_seq": job_seq, "fencing_token": fencing_token, "offset": offset, "data_base64": data}
                try:
                    response = await self._transport.call(
                        "POST", f"/v1/sessions/{session}/output", {"pieces": [piece]}, timeout=15
                    )
                except SchedError as error:
                    log.warning("The output of job %s could not be stored: %s", self.id, error)
                    return
                self._output_stored = int(response["lengths"][0])
                if self._output_stored == offset:
                    return


def may_have_expired(job: Json, requested_at: float) -> bool:
    """The run timeout in a response is at most the time that the lease had left, and "none" if that was negative."""
    return "run_timeout" in job and time.monotonic() - requested_at >= parse_seconds(job["run_timeout"])


async def _is_delayed() -> bool:
    """Whether this thread has to wait long for the GIL."""
    started_at = time.monotonic()
    await asyncio.sleep(PROBE_SECONDS)
    return time.monotonic() - started_at > 3 * PROBE_SECONDS


def _without_content(ack: Json, error: SchedError) -> Json:
    """The handler has already run, so the replacement keeps its outcome and drops only what was rejected."""
    if "success" in ack:
        return {"success": f"{UNSTORED_RESULT}{error}"}
    return {"fail" if "fail" in ack else "retry": f"The handler's outcome could not be stored: {error}"}
