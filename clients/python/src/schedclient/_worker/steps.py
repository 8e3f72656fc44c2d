"""Named steps with a cursor, on top of saved state. All clients use the same JSON object as the state."""

from __future__ import annotations

import inspect
from collections.abc import Awaitable, Callable, Collection, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from .._models import Json
from .._options import job_ids

if TYPE_CHECKING:
    from .._options import Duration, JobRef
    from .._waits import WaitOutcome
    from .context import JobContext


class _Step:
    def __init__(self, job: JobContext, state: Json) -> None:
        self.name: str = state["step"]
        self.cursor: Any = state.get("cursor")
        """The value that this step saved last, or None."""
        self._job = job
        self._done: list[str] = state["done"]
        self._is_waiting: bool = state.get("waiting", False)
        self._has_waited = False
        self._is_closed = False

        # The outcome that a wait has returned since the last save.
        self._outcome: WaitOutcome | None = None

    def _state(self, cursor: object, *, waiting: bool) -> Json:
        return {"done": self._done, "step": self.name, "cursor": cursor, "waiting": waiting}

    def _check_open(self) -> None:
        if self._is_closed:
            raise RuntimeError(f"Step '{self.name}' has already returned. Finish its saves and waits before that.")

    @contextmanager
    def _saving(self, cursor: object) -> Iterator[Json]:
        self._check_open()
        ends_wait = self._outcome is not None
        yield self._state(cursor, waiting=self._is_waiting and not ends_wait)
        self.cursor = cursor
        if ends_wait:
            self._outcome, self._is_waiting, self._has_waited = None, False, False

    @contextmanager
    def _waiting(self) -> Iterator[None]:
        self._check_open()
        if self._has_waited:
            raise RuntimeError(
                f"Step '{self.name}' waits twice. Pass all targets to one call, or save a cursor between the waits."
            )
        self._has_waited = True
        try:
            yield
        except BaseException:
            self._has_waited = False
            raise

    def _consume(self, outcome: WaitOutcome, jobs: Sequence[str], batches: Sequence[str]) -> WaitOutcome | None:
        """Returns the outcome in the order of the targets, or None if it belongs to a wait for other targets."""
        self._check_open()
        found = {(each.job, each.batch): each for each in outcome.targets}
        names = [batches] if isinstance(batches, str) else batches
        wanted = [(job, "") for job in jobs] + [("", name) for name in names]
        if wanted and set(wanted) == set(found):
            self._outcome = replace(outcome, targets=[found[key] for key in wanted])
        return self._outcome

    def _must_wait_again(self) -> bool:
        """An outcome never changes, so every retry of a failed step would fail in the same way."""
        if self._outcome is None or self._job.cancelled:
            return False
        return self._outcome.timed_out or any(each.status != "SUCCEEDED" for each in self._outcome.targets)


class Step(_Step):
    """The running step of ``JobContext.run_steps``.

    Its methods raise the same errors as ``JobContext.save``, and RuntimeError after the step has returned.
    """

    def save(self, cursor: object) -> None:
        """Saves a JSON value, which later attempts receive as this step's ``cursor``."""
        with self._saving(cursor) as state:
            self._job.save(state, self.name)

    def wait_for(
        self, jobs: Sequence[JobRef] = (), batches: Sequence[str] = (), timeout: Duration | None = None
    ) -> WaitOutcome:
        """Suspends like ``JobContext.suspend``. The step then runs again, and the same call returns the outcome.

        Raises RuntimeError for a second wait without a save in between. The cursor must make the step skip its earlier
        waits. If the step raises after a timeout or an unsuccessful target, its retry waits again.
        """
        ids = job_ids(jobs)
        with self._waiting():
            if self._is_waiting and (outcome := self._consume(self._job.wait_outcome(), ids, batches)):
                return outcome
            return self._job.suspend(self._state(self.cursor, waiting=True), ids, batches, timeout, self.name)

    def _run(self, function: Callable[[Step], object]) -> None:
        try:
            if inspect.iscoroutine(result := function(self)):
                result.close()
                raise TypeError(f"Step '{self.name}' is a coroutine. Use 'await job.aio.run_steps(...)'.")
        except Exception:
            self._is_closed = True
            if self._must_wait_again():
                with suppress(Exception):
                    self._job.save(self._state(self.cursor, waiting=False), self.name)
            raise
        finally:
            self._is_closed = True

        # A step that was asked to stop may have returned early.
        self._job.raise_if_cancelled()


class AsyncStep(_Step):
    """The asynchronous form of ``Step``."""

    async def save(self, cursor: object) -> None:
        """See ``Step.save``."""
        with self._saving(cursor) as state:
            await self._job.aio.save(state, self.name)

    async def wait_for(
        self, jobs: Sequence[JobRef] = (), batches: Sequence[str] = (), timeout: Duration | None = None
    ) -> WaitOutcome:
        """See ``Step.wait_for``."""
        ids = job_ids(jobs)
        with self._waiting():
            if self._is_waiting and (outcome := self._consume(await self._job.aio.wait_outcome(), ids, batches)):
                return outcome
            return await self._job.aio.suspend(self._state(self.cursor, waiting=True), ids, batches, timeout, self.name)

    async def _run(self, function: Callable[[AsyncStep], Awaitable[object]]) -> None:
        try:
            await function(self)
        except Exception:
            self._is_closed = True
            if self._must_wait_again():
                with suppress(Exception):
                    await self._job.aio.save(self._state(self.cursor, waiting=False), self.name)
            raise
        finally:
            self._is_closed = True
        self._job.raise_if_cancelled()


def plan_steps(job: JobContext, names: Collection[str]) -> Iterator[tuple[Json, Json]]:
    """For each unfinished step, yields the state in which it starts and the state to save after it."""
    if not all(isinstance(name, str) and name for name in names):
        raise ValueError(f"The steps are {list(names)}, but each name must be a non-empty string.")
    saved = _read_state(job, names)
    done = saved["done"]
    resumed = saved["step"] if saved.get("cursor") is not None or saved.get("waiting") is True else ""
    pending = sorted((name for name in names if name not in done), key=lambda name: name != resumed)
    for index, name in enumerate(pending):
        start: Json = {"done": done, "step": name}
        if name == resumed:
            start |= {"cursor": saved.get("cursor"), "waiting": saved.get("waiting") is True}
        done = [*done, name]
        yield start, {"done": done, "step": pending[index + 1] if index + 1 < len(pending) else ""}


def _read_state(job: JobContext, names: Collection[str]) -> Json:
    fix = f"Deploy a build that has it, or run `schedctl job requeue {job.id} --start-over`."
    match job.saved_state:
        case None:
            return {"done": [], "step": ""}
        case {"done": list(), "step": str(step)}:
            if step and step not in names:
                raise RuntimeError(f"The job was saved in step '{step}', which this handler does not have. {fix}")
            return dict(job.saved_state)
    raise RuntimeError(f"The job's state was saved by code without steps, which this handler does not have. {fix}")
