"""Polls one queue, and supervises its jobs from lease to ack. It runs on the I/O thread."""

import asyncio
import os
import platform
import time
import uuid

from .._contract import MAX_JOBS_PER_POLL
from .._core import Core, Handler
from .._errors import UNAVAILABLE, SchedError
from .._models import Json
from .._payload_codec import CodecError
from .._transport import back_off, segment
from . import settings
from .ack_batcher import AckBatcher
from .acks import ack_of_codec_error, encode_ack
from .host import HandlerHost
from .lease import Lease, StopReason, may_have_expired
from .settings import log


class QueuePoller:
    def __init__(self, core: Core, host: HandlerHost, acks: AckBatcher, queue: str) -> None:
        self._core = core
        self._host = host
        self._acks = acks
        self.queue = queue
        self._path = f"/v1/queues/{segment(queue)}:poll"
        self._session = str(uuid.uuid4())
        self._is_interrupted = False
        self._poll_lock = asyncio.Lock()

        # A lease stays here until its ack is decided, so the cluster never redelivers a job that has run.
        self._leases: dict[str, Lease] = {}
        self._expiring_leases: list[str] = []
        self._lease_ended = asyncio.Event()

        # A revoked lease frees its slot in the cluster before its handler returns, so slots are also counted here.
        self._slots = asyncio.Semaphore(host.settings.slots)

    @property
    def leases(self) -> list[Lease]:
        return list(self._leases.values())

    @property
    def are_all_slots_waiting(self) -> bool:
        """Whether every slot has a handler that waits for another job."""
        return sum(bool(lease.awaited_paths) for lease in self.leases) >= self._host.settings.slots

    async def run(self) -> None:
        """Polls until the worker stops, and then waits for the jobs."""
        self._host.keep_alive.keep(self._session, self._host.settings.slots)
        stopping = asyncio.create_task(self._report_stopping())
        try:
            await self._take_jobs()
        finally:
            stopping.cancel()
            self._host.keep_alive.release(self._session)

    def interrupt(self) -> None:
        """Asks all handlers to stop."""
        self._is_interrupted = True
        for lease in self._leases.values():
            lease.stop(StopReason.WORKER_STOPPING)

    async def _report_stopping(self) -> None:
        await self._host.stopping.wait()
        self._host.keep_alive.keep(self._session, 0)

    async def _take_jobs(self) -> None:
        loop, has_skipped_jobs = asyncio.get_running_loop(), False
        async with asyncio.TaskGroup() as jobs:
            while has_skipped_jobs or await self._wait_for_capacity():
                requested_at, has_skipped_jobs = time.monotonic(), False
                try:
                    async with self._poll_lock:
                        response = await self._poll()
                except SchedError as error:
                    log.warning("Cannot poll queue %s: %s", self.queue, error)

                    # The transport has retried an unavailable cluster all along, and an election may end at any moment.
                    await (back_off(0) if error.code == UNAVAILABLE else asyncio.sleep(settings.POLL_SECONDS))
                    continue
                for job in response["jobs"]:
                    if may_have_expired(job, requested_at):
                        has_skipped_jobs = True  # The next poll redelivers the job if its lease is still held.
                    elif job["lease"] not in self._leases:
                        lease = Lease(
                            self._core, self._host.settings, self._host.shutdown, job, self.queue, requested_at
                        )
                        self._leases[lease.name] = lease
                        jobs.create_task(self._supervise(lease))
                if names := [job["lease"] for job in response["jobs"]]:
                    # Most jobs finish sooner, so they share a timer that does not keep them in memory.
                    loop.call_later(self._host.settings.heartbeat_interval, self._start_heartbeats, names)
                if response.get("stop"):
                    log.info("An operator has drained this worker.")
                    self._host.stopping.set()

    def _start_heartbeats(self, lease_names: list[str]) -> None:
        for lease in filter(None, map(self._leases.get, lease_names)):
            lease.start_heartbeats()

    async def _wait_for_capacity(self) -> bool:
        """Returns False if the worker is stopping. No job is leased while the event loop could not start it."""
        while len(self._leases) >= self._host.settings.slots:
            self._lease_ended.clear()
            await self._lease_ended.wait()
        while not self._host.stopping.is_set():
            if await self._host.loop_responds(settings.POLL_SECONDS):
                return not self._host.stopping.is_set()
        return False

    async def _poll(self) -> Json:
        request = {
            "session": self._session,
            "worker": f"{platform.node()}-{os.getpid()}",
            "version": os.environ.get("SCHED_WORKER_VERSION", ""),
            "slots": self._host.settings.slots,
            "max": min(self._host.settings.slots - len(self._leases), MAX_JOBS_PER_POLL),
            "wait": f"{settings.POLL_SECONDS}s",
            "session_ttl": f"{round(self._host.settings.session_ttl * 1_000)}ms",
            "held_leases": [*self._leases, *self._expiring_leases],
            "capabilities": ["saved_state", "steps", *(["codec"] if self._core.encoder.has_codec else [])],
        }

        # A poll with a session is safe to repeat, because it redelivers the leases of a lost response.
        return await self._core.transport.call(
            "POST",
            self._path,
            request,
            timeout=10,
            wait=settings.POLL_SECONDS,
            always_retry=True,
            prefers_leader=True,
        )

    async def _supervise(self, lease: Lease) -> None:
        lease.start_maintenance()
        try:
            if handler := self._core.handlers.get(lease.type):
                execute = self._execute_with_codec if self._core.encoder.has_codec else self._execute
                ack = await execute(handler, lease)
            else:
                log.warning("There is no handler for jobs of type '%s'.", lease.type)
                ack = {"unsupported_type": True}
            if "release" in ack:
                # A poll in progress would take the job again. Aborting the poll could lose jobs in transit, which the
                # cluster counts as started.
                async with self._poll_lock:
                    pass
            await lease.acknowledge(ack, self._acks, self._host.stopping)
        finally:
            lease.stop_maintenance()
            del self._leases[lease.name]
            if lease.is_left_to_expire:
                self._expiring_leases.append(lease.name)
            self._lease_ended.set()

    async def _execute_with_codec(self, handler: Handler, lease: Lease) -> Json:
        try:
            decoding = asyncio.create_task(self._core.encoder.decode(lease.job, "payload", "parent_result"))
            decoding.add_done_callback(lambda _: lease.wake())
            await lease.wait()
            if decoding.cancel():
                return lease.interrupted("It had not started.")
            decoding.result()
            return await encode_ack(lease, await self._execute(handler, lease))
        except CodecError as error:
            return ack_of_codec_error(lease, error)

    async def _execute(self, handler: Handler, lease: Lease) -> Json:
        async with self._slots:
            if self._is_interrupted:
                lease.stop(StopReason.WORKER_STOPPING)
            while not lease.cancelled:
                if ack := await self._host.execute(handler, lease):
                    return ack

                # The process was paused, so the job may have been reassigned. Only the cluster can allow the start.
                await lease.heartbeat()
                await back_off(0)
        return lease.interrupted("It had not started.")
