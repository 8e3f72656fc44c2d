"""Reads and writes the steps that the cluster keeps for a job. The coroutines run on the I/O thread."""

from __future__ import annotations

from typing import NamedTuple, NoReturn

from .._errors import SchedError
from .._models import Json, read_bytes_field
from .._payload_codec import CodecError
from .guard import CallGuard
from .lease import Lease

MAX_STEPS = 1_000
MAX_VALUE_BYTES = 256 << 10

STARTED, WAITING, FINISHED = "STEP_STARTED", "STEP_WAITING", "STEP_FINISHED"

# The cluster has not been upgraded, or its upgrade has not been finalized.
UNSUPPORTED_REASONS = ("FEATURE_NOT_ENABLED", "UNKNOWN_METHOD")

PERMANENT_REASONS = ("INVALID_STATE", "INVALID_FIELD", "STEPS_TOO_LARGE", "DUE_OUT_OF_RANGE")


class StepRecord(NamedTuple):
    state: str
    data: str | bytes | None = None
    """The JSON text of the value or the cursor. Only a signal's value can be anything else."""

    @staticmethod
    def parse(step: Json) -> StepRecord:
        return StepRecord(step["state"], read_bytes_field(step, "value") or None)


class SavedSteps:
    def __init__(self, lease: Lease, guard: CallGuard) -> None:
        self.records: dict[str, StepRecord] = {}
        self._lease = lease
        self._guard = guard
        self._must_read = not lease.job.keys().isdisjoint(("has_saved", "saved_state", "saved_state_base64"))
        self._must_ask = not self._must_read

    def __getitem__(self, name: str) -> StepRecord:
        return self.records.get(name, StepRecord(STARTED))

    def ask_before_next_step(self) -> None:
        """Makes the job move past its finished groups before a step can act on their outcomes."""
        self._must_ask = True

    def needs_request_before(self, name: str) -> bool:
        return self._must_read or (self._must_ask and self[name].state != FINISHED)

    async def prepare(self, name: str) -> None:
        """A job that cannot save, or must wait for capacity, finds out before the step has had any effect."""
        if self._must_read:
            await self._read()
        if self.needs_request_before(name):
            await self._send(name, {})
            self._guard.check_at_safe_point()

    async def save(self, name: str, record: StepRecord, suspension: Json | None = None) -> None:
        """Raises ``Suspended`` if the job has to wait."""
        step = {"name": name, "state": record.state, "value": record.data or ""}
        response = await self._send(name, {"step": step, **(suspension or {})})
        self.records[name] = StepRecord.parse(response["step"]) if "step" in response else record

    async def _read(self) -> None:
        index: int | None = 0
        while index is not None:
            try:
                page = await self._lease.read(f"steps?first_index={index}")
            except SchedError as error:
                self._end(error)
            if page.get("has_raw_state"):
                self._guard.wait_for_another_build(
                    "The job's state was saved by code without steps, which this handler does not have. Deploy a build "
                    f"that has it, or run `schedctl job requeue {self._lease.id} --start-over`."
                )
            self.records |= {step["name"]: StepRecord.parse(step) for step in page.get("steps", ())}
            self._must_ask |= page.get("short_of_space", False)
            index = page.get("next_index") or None
        self._must_read = False

    async def _send(self, name: str, request: Json) -> Json:
        try:
            response = await self._lease.save_step(request)
        except CodecError as error:
            self._guard.end(error)
        except SchedError as error:
            # A step can handle a rejected wait, for example for a job that does not exist.
            if "wait" in request and error.reason not in ("STEPS_TOO_LARGE", *UNSUPPORTED_REASONS):
                raise
            if error.reason in PERMANENT_REASONS or error.metadata.get("limit") == "suspensions":
                self._guard.fail(f"Step '{name}' was rejected with {error.reason}. {error}")
            self._end(error)
        self._must_ask = response.get("short_of_space", False)
        return response

    def _end(self, error: SchedError) -> NoReturn:
        if error.reason in UNSUPPORTED_REASONS:
            self._guard.wait_for_another_build(f"The job waits for the cluster's upgrade. {error}")
        self._guard.end(error)
