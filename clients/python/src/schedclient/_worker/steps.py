"""Runs the steps of one attempt.

Values are converted in the handler's thread. The coroutines send requests, and run on the I/O thread.
"""

from __future__ import annotations

import contextlib
import inspect
import json
from collections.abc import Callable, Coroutine, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any, NoReturn

from .. import _io
from .._codec import ValueCodec, return_annotation, to_exact_json
from .._durations import Duration, check_duration
from .._errors import JobCancelledError, SchedError
from .._models import Json
from .._options import JobRef, job_ids
from .._scalars import show
from .._waits import WaitOutcome, parse_wait_outcome
from .guard import CallGuard
from .lease import Lease
from .settings import log
from .step_state import MAX_STATE_BYTES, StepRecord, decode_state, encode_state

# No marker of a lost value is longer.
LARGEST_MARKER = StepRecord("lost", "9" * 10)


@dataclass
class _RunningStep:
    name: str
    is_in_wait: bool = False
    outcome: WaitOutcome | None = None
    """What a wait has returned since the last save."""


class StepRunner:
    """``run`` and ``run_async`` take a step that the guard has admitted."""

    def __init__(self, lease: Lease, guard: CallGuard) -> None:
        self._lease = lease
        self._guard = guard
        self._step: _RunningStep | None = None
        self._reached: set[str] = set()
        self._has_state = False
        self._has_warned = False

    @cached_property
    def _records(self) -> dict[str, StepRecord]:
        try:
            records = decode_state(self._lease.job)
        except RuntimeError as error:
            self._guard.wait_for_another_build(str(error))
        self._has_state = records is not None
        return records or {}

    def run(self, name: str, function: Callable[[], Any], annotation: Any) -> Any:
        with self._guard.running():
            codec = self._codec_of(name, function, annotation)
            if self._must_run(name):
                if not self._has_state:
                    _io.block_on(self._save_empty_state())
                step = _RunningStep(name)
                try:
                    with self._inside(step):
                        value = function()
                except Exception:
                    _io.block_on(self._discard_wait(step))
                    raise
                _io.block_on(self._finish(step, value, codec))
            return self._stored_value(name, codec)

    async def run_async(self, name: str, function: Callable[[], Any], annotation: Any) -> Any:
        with self._guard.running():
            codec = self._codec_of(name, function, annotation)
            if self._must_run(name):
                if not self._has_state:
                    await _io.run(self._save_empty_state())
                step = _RunningStep(name)
                try:
                    with self._inside(step):
                        if inspect.isawaitable(value := function()):
                            value = await value
                except Exception:
                    await _io.run(self._discard_wait(step))
                    raise
                await _io.run(self._finish(step, value, codec))
            return self._stored_value(name, codec)

    @property
    def cursor(self) -> Any:
        return json.loads(self._record_of(self._running_step("cursor")).data or "null")

    def save_cursor(self, cursor: object) -> Coroutine[Any, Any, None]:
        step = self._running_step("save_cursor()")
        try:
            data = to_exact_json(cursor)
        except (TypeError, ValueError, RecursionError) as error:
            self._guard.fail(f"The cursor of step '{step.name}' cannot be stored. Save plain JSON. {error}")
        old = self._record_of(step)
        record = StepRecord("waiting" if old.status == "waiting" and step.outcome is None else "started", data)
        if (size := self._size_with(step.name, record)) > MAX_STATE_BYTES:
            self._guard.fail(
                f"The cursor of step '{step.name}' does not fit: the saved state would have {size:,} bytes, but the "
                f"limit is {MAX_STATE_BYTES:,}. Save a position, such as an ID, instead of the data."
            )
        return self._save_cursor(step, record, is_progress=data != old.data)

    def wait_for(
        self, jobs: Sequence[JobRef], batches: Sequence[str], timeout: Duration | None
    ) -> Coroutine[Any, Any, WaitOutcome]:
        step = self._running_step("wait_for()")
        self._guard.check()
        if step.is_in_wait or step.outcome is not None:
            self._guard.fail(
                f"Step '{step.name}' waits twice. Pass all targets to one call, or give each wait its own step."
            )
        wait: Json = {"jobs": job_ids(jobs), "batches": [batches] if isinstance(batches, str) else list(batches)}
        if timeout is not None:
            wait["timeout"] = check_duration("timeout", timeout)
        step.is_in_wait = True
        return self._wait(step, wait)

    def _codec_of(self, name: str, function: Callable[[], Any], annotation: Any) -> ValueCodec:
        if not callable(function):
            self._guard.fail(f"Step '{name}' needs a function, not {show(function)}. Pass it without calling it.")
        try:
            annotation = return_annotation(function) if annotation is None else annotation
            return ValueCodec(f"The value of step '{name}'", annotation)
        except TypeError as error:
            self._guard.fail(f"Step '{name}' cannot run. {error}")

    def _must_run(self, name: str) -> bool:
        self._reached.add(name)
        record = self._records.get(name)
        if record is not None and record.status == "done":
            return False
        if record is not None and record.status == "lost":
            self._fail_for_lost_value(name, record)
        if self._size_with(name, LARGEST_MARKER) > MAX_STATE_BYTES:
            self._guard.fail(
                f"Step '{name}' cannot run, because {len(self._records)} steps have filled the saved state of "
                f"{MAX_STATE_BYTES:,} bytes. Return smaller values, or replace a loop of steps by a cursor or children."
            )
        skipped = [each for each in self._records if each not in self._reached]
        if record is None and skipped and not self._has_warned:
            self._has_warned = True
            message = "Job %s runs the new step '%s' before its stored steps %s. A renamed step repeats its work."
            log.warning(message, self._lease.id, name, skipped)
        return True

    @contextlib.contextmanager
    def _inside(self, step: _RunningStep) -> Iterator[None]:
        self._step = step
        try:
            yield
        finally:
            self._step = None

    def _running_step(self, member: str) -> _RunningStep:
        if (step := self._step) is None:
            self._guard.fail(f"{member} is available only inside a step. Use it in the function of job.step().")
        return step

    def _finish(self, step: _RunningStep, value: Any, codec: ValueCodec) -> Coroutine[Any, Any, None]:
        if inspect.iscoroutine(value):
            value.close()
            self._guard.fail(f"Step '{step.name}' returned a coroutine. Use 'await job.aio.step(...)', and await it.")

        # A step that was asked to stop may have returned early.
        self._guard.observe()
        self._guard.check()
        if step.is_in_wait:
            self._guard.fail(f"Step '{step.name}' returned before its wait had ended. Await wait_for().")
        if isinstance(value, WaitOutcome):
            self._guard.fail(f"Step '{step.name}' returned a WaitOutcome. Return what you need, such as a result.")
        try:
            data = codec.dump_exactly(value)
        except Exception as error:
            return self._lose_value(step.name, StepRecord("lost"), error)
        record = StepRecord("done", data)
        if self._size_with(step.name, record) > MAX_STATE_BYTES:
            return self._lose_value(step.name, StepRecord("lost", f"{len((data or '').encode())}"))
        return self._save({step.name: record}, step.name)

    def _stored_value(self, name: str, codec: ValueCodec) -> Any:
        self._guard.check()
        try:
            value = codec.load(json.loads(self._records[name].data or "null"))
        except (TypeError, ValueError) as error:
            self._guard.wait_for_another_build(f"This build cannot read a stored step. {error}")
        self._guard.finish(name)
        return value

    def _record_of(self, step: _RunningStep) -> StepRecord:
        return self._records.get(step.name, StepRecord("started"))

    def _size_with(self, name: str, record: StepRecord) -> int:
        return len(encode_state(self._records | {name: record}).encode())

    async def _lose_value(self, name: str, record: StepRecord, error: Exception | None = None) -> None:
        await self._save({name: record}, name, may_release=False)
        self._fail_for_lost_value(name, record, error)

    def _fail_for_lost_value(self, name: str, record: StepRecord, error: Exception | None = None) -> NoReturn:
        if record.data is None:
            problem = "cannot be serialized. Return plain JSON, annotate the function's result, or pass its type"
        else:
            problem = (
                f"of {record.data} bytes does not fit: all steps share {MAX_STATE_BYTES:,} bytes. Store the data "
                "elsewhere, and return a reference to it"
            )
        fix = f"Then run `schedctl job requeue {self._lease.id} --start-over`, which repeats all steps."
        self._guard.fail(f"Step '{name}' has run, but its value {problem}. {fix} {error or ''}".rstrip())

    async def _save_empty_state(self) -> None:
        """A job that cannot save, or must wait for capacity, finds out before its first step has had any effect."""
        await self._save({}, "", without_progress=True)
        self._has_state = True

    async def _save_cursor(self, step: _RunningStep, record: StepRecord, *, is_progress: bool) -> None:
        # A save that starts after its step has returned must not replace the step's value.
        if self._step is not step:
            self._guard.fail(f"Step '{step.name}' returned before it had saved its cursor. Await save_cursor().")
        outcome = step.outcome
        await self._save({step.name: record}, step.name, without_progress=not is_progress)
        if outcome is not None:
            step.outcome = None

    async def _wait(self, step: _RunningStep, wait: Json) -> WaitOutcome:
        try:
            is_resumed = self._record_of(step).status == "waiting"
            if is_resumed and (outcome := parse_wait_outcome(await self._lease.read("awaited"))).targets:
                step.outcome = self._match(step, outcome, wait)
                return step.outcome

            # The cluster keeps only the last suspension, so any other waiting step has to wait again.
            waiting = {name: each for name, each in self._records.items() if each.status == "waiting"}
            changes = {name: StepRecord("started", each.data) for name, each in waiting.items()}
            changes[step.name] = StepRecord("waiting", self._record_of(step).data)
            if self._step is not step:
                self._guard.fail(f"Step '{step.name}' returned before its wait had ended. Await wait_for().")
            self._guard.check()
            state = encode_state(self._records | changes)
            await self._lease.suspend({"state": state, "step": step.name, "wait": wait})
        finally:
            step.is_in_wait = False

    def _match(self, step: _RunningStep, outcome: WaitOutcome, wait: Json) -> WaitOutcome:
        """Returns the outcome in the order of the targets."""
        found = {(each.job, each.batch): each for each in outcome.targets}
        wanted = [(job, "") for job in wait["jobs"]] + [("", name) for name in wait["batches"]]
        if set(wanted) != set(found):
            self._guard.fail(
                f"Step '{step.name}' waits for other targets than before its suspension. It runs again from its start, "
                "so it must not submit the jobs that it waits for. Use run_children(), or submit in an earlier step."
            )
        return replace(outcome, targets=[found[key] for key in wanted])

    async def _discard_wait(self, step: _RunningStep) -> None:
        """An outcome never changes, so every retry of the failed step would fail in the same way."""
        if (outcome := step.outcome) is None or self._lease.cancelled:
            return
        if outcome.timed_out or any(each.status != "SUCCEEDED" for each in outcome.targets):
            record = StepRecord("started", self._record_of(step).data)
            with contextlib.suppress(Exception, JobCancelledError):
                await self._save({step.name: record}, step.name, without_progress=True, may_release=False)

    async def _save(
        self, changes: dict[str, StepRecord], step: str, *, without_progress: bool = False, may_release: bool = True
    ) -> None:
        request = {"state": encode_state(self._records | changes), "step": step, "without_progress": without_progress}
        try:
            await self._lease.save(request)
        except SchedError as error:
            if error.reason == "INVALID_STATE":
                self._guard.fail(f"The job cannot have steps. {error}")
            self._guard.end(error)
        self._records = self._records | changes
        if may_release:
            self._guard.check_at_safe_point()
