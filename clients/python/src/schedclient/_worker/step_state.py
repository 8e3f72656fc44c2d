"""The saved state of a job with steps. All clients use the same JSON: ``{"steps":[[NAME,STATUS,DATA],...]}``."""

import json
from collections.abc import Mapping
from typing import Literal, NamedTuple

from .._codec import json_member, split_json, to_json
from .._models import Json, read_bytes_field, read_saved_state

MAX_STATE_BYTES = 4_096


class StepRecord(NamedTuple):
    status: Literal["done", "started", "waiting", "lost"]
    data: str | None = None
    """The value, the cursor, or the size of a lost value. It stays JSON text, so that saves never change it."""


def encode_state(records: Mapping[str, StepRecord]) -> str:
    rows = (filter(None, (to_json(name), to_json(status), data)) for name, (status, data) in records.items())
    return '{"steps":[' + ",".join(f"[{','.join(row)}]" for row in rows) + "]}"


def decode_state(job: Json) -> dict[str, StepRecord] | None:
    """Returns None if the job has not saved. Raises RuntimeError if it has saved something other than steps."""
    if (text := read_bytes_field(job, "saved_state")) is None:
        return None
    match read_saved_state(job):
        case {"done": list(done), "step": str()} if all(isinstance(name, str) for name in done):
            return _decode_rc1_state(text.decode() if isinstance(text, bytes) else text)
        case {"steps": list(rows)} if all(map(_is_record, rows)):
            steps = json_member(text.decode() if isinstance(text, bytes) else text, "steps")
            return {
                json.loads(name): StepRecord(json.loads(status), *data)
                for name, status, *data in map(split_json, split_json(steps))
            }
    raise RuntimeError(
        "The job's state was saved by code without steps, which this handler does not have. Deploy a build that has "
        f"it, or run `schedctl job requeue {job['id']} --start-over`."
    )


def keep_state_text(jobs: list[Json], response: str) -> None:
    """Replaces the parsed states of a poll's jobs by their text, because parsing can round numbers."""
    if any(isinstance(job.get("saved_state"), dict) for job in jobs):
        for job, text in zip(jobs, split_json(json_member(response, "jobs")), strict=True):
            if isinstance(job.get("saved_state"), dict):
                job["saved_state"] = json_member(text, "saved_state")


def _decode_rc1_state(text: str) -> dict[str, StepRecord]:
    """Reads the saved state of 1.0.0-rc.1, in which steps had no values."""
    state = json.loads(text)
    records = dict.fromkeys(state["done"], StepRecord("done"))
    cursor = None if state.get("cursor") is None else json_member(text, "cursor")
    if state.get("waiting") or cursor:
        records[state["step"]] = StepRecord("waiting" if state.get("waiting") else "started", cursor)
    return records


def _is_record(row: object) -> bool:
    match row:
        case [str(), str(), *data]:
            return len(data) <= 1
    return False
