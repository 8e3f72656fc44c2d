"""The steps and signals that a cluster would keep for a job."""

from .._errors import FAILED_PRECONDITION, INVALID_ARGUMENT, SchedError
from .._models import Json
from .._worker.saved_steps import FINISHED, MAX_VALUE_BYTES, STARTED, WAITING

MAX_TOTAL_BYTES = 4 << 20


class Journal:
    def __init__(self) -> None:
        self.steps: dict[str, Json] = {}
        self.signals: dict[str, str | None] = {}
        """Each signal's JSON text, or None if its wait has timed out."""

    def save(self, step: Json) -> bool:
        """Returns whether the job has made progress."""
        steps = self.steps | {step["name"]: step}
        if (size := sum(len(each["value"].encode()) for each in steps.values())) > MAX_TOTAL_BYTES:
            message = f"The steps would have {size:,} bytes, but the limit is {MAX_TOTAL_BYTES:,}. Return references."
            raise SchedError(message, "STEPS_TOO_LARGE", code=FAILED_PRECONDITION)
        old, self.steps = self.steps.get(step["name"], {}), steps
        return bool(step["state"] == FINISHED or step["value"] != old.get("value", ""))

    def suspend(self, name: str) -> None:
        """Only the step of the last suspension is waiting."""
        for other, step in self.steps.items():
            if other != name and step["state"] == WAITING:
                self.steps[other] = step | {"state": STARTED}

    def receive(self, name: str, value: str, *, has_finished: bool = False) -> None:
        if (size := len(value.encode())) > MAX_VALUE_BYTES:
            message = f"The signal '{name}' has {size:,} bytes, but the limit is {MAX_VALUE_BYTES:,}. Send a reference."
            raise SchedError(message, "INVALID_FIELD", code=INVALID_ARGUMENT)
        if self.signals.get(name) == value:
            return
        if has_finished or name in self.signals:
            cause = "finished" if has_finished else "signalled" if self.signals[name] else "timed_out"
            message = f"The signal '{name}' is too late: {cause}."
            raise SchedError(message, "SIGNAL_TOO_LATE", {"cause": cause}, FAILED_PRECONDITION)
        self.signals[name] = value
