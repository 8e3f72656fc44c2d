"""Runs the steps of one attempt.

Values are converted in the handler's thread. The coroutines send requests, and run on the I/O thread.
"""

from __future__ import annotations

import contextlib
import inspect
import json
from collections.abc import Callable, Coroutine, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any

from .. import _io
from .._codec import ValueCodec, return_annotation, to_exact_json
from .._durations import Duration, check_duration
from .._errors import JobCancelledError, Suspended
from .._models import Json, parse_if_json
from .._options import JobRef, job_ids
from .._payload_codec import CodecError
from .._scalars import show
from .._waits import WaitOutcome, parse_wait_outcome
from .guard import CallGuard
from .lease import Lease
from .saved_steps import FINISHED, MAX_STEPS, MAX_VALUE_BYTES, STARTED, WAITING, SavedSteps, StepRecord
from .settings import log


@dataclass
class _RunningStep:
    name: str
    is_in_wait: bool = False
    outcome: WaitOutcome | None = None
    """What a wait has returned since the last save."""


class StepRunner:
    """The methods that take a name need a step that the guard has admitted."""

    def __init__(self, lease: Lease, guard: CallGuard) -> None:
        self.saved = SavedSteps(lease, guard)
        self._lease = lease
        self._guard = guard
        self._step: _RunningStep | None = None
        self._reached: set[str] = set()
        self._has_warned = False

    def run(self, name: str, function: Callable[[], Any], annotation: Any) -> Any:
        with self._guard.running():
            codec = self._codec_of(name, function, annotation)
            if self.saved.needs_request_before(name):
                _io.block_on(self.saved.prepare(name))
            if self._must_run(name):
                step = _RunningStep(name)
                try:
                    with self._inside(step):
                        value = function()
                except Exception:
                    _io.block_on(self._discard_wait(step))
                    raise
                _io.block_on(self._finish(step, value, codec))
            return self._stored_value(name, lambda data: codec.load(json.loads(data or "null")))

    async def run_async(self, name: str, function: Callable[[], Any], annotation: Any) -> Any:
        with self._guard.running():
            codec = self._codec_of(name, function, annotation)
            if self.saved.needs_request_before(name):
                await _io.run(self.saved.prepare(name))
            if self._must_run(name):
                step = _RunningStep(name)
                try:
                    with self._inside(step):
                        if inspect.isawaitable(value := function()):
                            value = await value
                except Exception:
                    await _io.run(self._discard_wait(step))
                    raise
                await _io.run(self._finish(step, value, codec))
            return self._stored_value(name, lambda data: codec.load(json.loads(data or "null")))

    def suspend(self, name: str, suspension: Json, annotation: Any = None) -> Any:
        """Runs a sleep or a wait for a signal, and returns the signal's value."""
        with self._guard.running():
            codec = self._codec_of_signal(name, annotation)
            _io.block_on(self._suspend_unless_finished(name, suspension))
            return self._stored_value(name, lambda data: _load_signal(data, codec))

    async def suspend_async(self, name: str, suspension: Json, annotation: Any = None) -> Any:
        with self._guard.running():
            codec = self._codec_of_signal(name, annotation)
            await _io.run(self._suspend_unless_finished(name, suspension))
            return self._stored_value(name, lambda data: _load_signal(data, codec))

    @property
    def cursor(self) -> Any:
        return json.loads(self.saved[self._running_step("cursor").name].data or "null")

    def save_cursor(self, cursor: object) -> Coroutine[Any, Any, None]:
        step = self._running_step("save_cursor()")
        try:
            data = to_exact_json(cursor)
        except (TypeError, ValueError, RecursionError) as error:
            self._guard.fail(f"The cursor of step '{step.name}' cannot be stored. Save plain JSON. {error}")
        if (size := self._stored_size(data)) > MAX_VALUE_BYTES:
            self._guard.fail(
                f"The cursor of step '{step.name}' has {size:,} bytes, but the limit is {MAX_VALUE_BYTES:,}. Save a "
                "position, such as an ID, instead of the data."
            )
        is_waiting = self.saved[step.name].state == WAITING and step.outcome is None
        return self._save_cursor(step, StepRecord(WAITING if is_waiting else STARTED, data))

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

    def _codec_of_signal(self, name: str, annotation: Any) -> ValueCodec:
        try:
            return ValueCodec(f"The signal '{name}'", Any if annotation is None else annotation)
        except TypeError as error:
            self._guard.fail(f"The job cannot wait for its signal. {error}")

    def _must_run(self, name: str) -> bool:
        self._reached.add(name)
        records = self.saved.records
        if name in records:
            return records[name].state != FINISHED
        if len(records) >= MAX_STEPS:
            self._guard.fail(
                f"Step '{name}' cannot run, because the job has reached the limit of {MAX_STEPS:,} steps. Replace a "
                "loop of steps by a cursor or children."
            )
        if not self._has_warned and not records.keys() <= self._reached:
            self._has_warned = True
            message = "Job %s runs the new step '%s' before its stored steps %s. A renamed step repeats its work."
            log.warning(message, self._lease.id, name, [each for each in records if each not in self._reached])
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
        fix = f"Then run `schedctl job requeue {self._lease.id}`, which repeats only this step."
        try:
            data = codec.dump_exactly(value)
        except Exception as error:
            self._guard.fail(
                f"Step '{step.name}' has run, but its value cannot be serialized. Return plain JSON, annotate the "
                f"function's result, or pass its type. {fix} {error}"
            )
        if (size := self._stored_size(data)) > MAX_VALUE_BYTES:
            self._guard.fail(
                f"Step '{step.name}' has run, but its value has {size:,} bytes, and the limit is {MAX_VALUE_BYTES:,}. "
                f"Store the data elsewhere, and return a reference to it. {fix}"
            )
        return self._save_value(step.name, data)

    def _stored_size(self, data: str | None) -> int:
        """A codec changes the size, so only the cluster can check it then."""
        return 0 if self._lease.core.encoder.has_codec else len((data or "").encode())

    def _stored_value(self, name: str, load: Callable[[Any], Any]) -> Any:
        self._guard.check()
        try:
            value = load(self.saved[name].data)
        except (TypeError, ValueError) as error:
            self._guard.wait_for_another_build(f"This build cannot read what '{name}' has stored. {error}")
        self._guard.finish(name)
        return value

    async def _save_value(self, name: str, data: str | None) -> None:
        await self.saved.save(name, StepRecord(FINISHED, data))
        self._guard.check_at_safe_point()

    async def _save_cursor(self, step: _RunningStep, record: StepRecord) -> None:
        # A save that starts after its step has returned must not replace the step's value.
        if self._step is not step:
            self._guard.fail(f"Step '{step.name}' returned before it had saved its cursor. Await save_cursor().")
        outcome = step.outcome
        await self.saved.save(step.name, record)
        self._guard.check_at_safe_point()
        await self.saved.prepare(step.name)
        if outcome is not None:
            step.outcome = None

    async def _suspend_unless_finished(self, name: str, suspension: Json) -> None:
        await self.saved.prepare(name)
        if self._must_run(name):
            await self.saved.save(name, StepRecord(FINISHED if "sleep" in suspension else WAITING), suspension)

    async def _wait(self, step: _RunningStep, wait: Json) -> WaitOutcome:
        try:
            state, cursor = self.saved[step.name]
            if state == WAITING and (outcome := parse_wait_outcome(await self._lease.read("awaited"))).targets:
                step.outcome = self._match(step, outcome, wait)
                return step.outcome
            if self._step is not step:
                self._guard.fail(f"Step '{step.name}' returned before its wait had ended. Await wait_for().")
            self._guard.check()
            await self.saved.save(step.name, StepRecord(WAITING, cursor), {"wait": wait})
            raise Suspended
        except CodecError as error:
            self._guard.end(error)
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
            with contextlib.suppress(Exception, JobCancelledError):
                await self.saved.save(step.name, StepRecord(STARTED, self.saved[step.name].data))


def _load_signal(data: str | bytes | None, codec: ValueCodec) -> Any:
    """The HTTP API stores a bare string as its text, which may or may not look like JSON."""
    if data is None:
        return None
    try:
        return codec.load(parse_if_json(data))
    except TypeError:
        with contextlib.suppress(TypeError):
            return codec.load(data)
        raise
