"""The schedules that the test mode has recorded. None of them fires."""

from collections.abc import Callable
from typing import Any

from .._core import Core
from .._errors import NOT_FOUND, SchedError
from .._models import Json
from ._jobs import SubmittedJob
from ._rules import check_limits


class SubmittedSchedule:
    """A schedule as the cluster would have stored it. Its times are not validated, and ``raw`` has all its fields."""

    def __init__(self, core: Core, spec: Json, paused: bool) -> None:
        cron = spec.get("cron", ())
        self.raw = spec
        self.name: str = spec["name"]
        self.cron: tuple[str, ...] = (cron,) if isinstance(cron, str) else tuple(cron)
        self.time_zone: str = spec.get("time_zone", "UTC")
        self.paused = paused
        self._core = core

    @property
    def job(self) -> SubmittedJob:
        """A new run, which ``SchedTest.run`` accepts."""
        return self._new_run(self.raw["job"])

    def _new_run(self, spec: Json) -> SubmittedJob:
        run = SubmittedJob(self._core, spec)
        run._schedule = {"schedule": self.name, "time_zone": self.time_zone}
        return run

    def _describe(self) -> Json:
        return self.raw | {"cron": self.cron, "state": "PAUSED" if self.paused else "ACTIVE"}

    def _matches(self, query: Json) -> bool:
        fields = {f"labels.{name}": value for name, value in self.raw.get("labels", {}).items()}
        fields["key"] = self.raw["job"].get("key")
        wanted = (name for name in query if name == "key" or name.startswith("labels."))
        return self.name.startswith(query.get("name_prefix", "")) and all(fields.get(n) == query[n] for n in wanted)


class ScheduleRecorder:
    """Answers the requests for schedules that need no calendar."""

    def __init__(self, submit: Callable[[SubmittedJob], Json]) -> None:
        self.all: dict[str, SubmittedSchedule] = {}
        self._submit = submit

    def answer(self, core: Core, method: str, path: list[str], request: Json) -> Json | None:
        """Returns None for any other request."""
        match method, *path:
            case ["POST"] if not request.get("validate_only"):
                return {"results": [self._put(core, spec) for spec in request["schedules"]]}
            case ["GET"]:
                return {"schedules": [each._describe() for each in self.all.values() if each._matches(request)]}
            case "GET", name:
                return self._get(name)._describe()
            case "POST", "pause" | "resume" as verb:
                self._get(request["names"][0]).paused = verb == "pause"
                return {"results": [{"changed": {}}]}
            case "POST", "delete":
                return {"results": [{"changed": {"existed": self.all.pop(request["names"][0], None) is not None}}]}
            case "POST", name, "trigger":
                return self._trigger(self._get(name), **request)
        return None

    def _put(self, core: Core, spec: Json) -> Json:
        check_limits(spec["job"])
        previous = self.all.get(spec["name"])
        self.all[spec["name"]] = SubmittedSchedule(core, spec, spec.get("paused", bool(previous and previous.paused)))
        return {"changed": {"name": spec["name"]}}

    def _trigger(self, schedule: SubmittedSchedule, operation_id: str, **payload: Any) -> Json:
        job = {name: value for name, value in schedule.raw["job"].items() if not (payload and "payload" in name)}
        return self._submit(schedule._new_run(job | payload | {"id": f"{schedule.name}/trigger-{operation_id}"}))

    def _get(self, name: str) -> SubmittedSchedule:
        if name not in self.all:
            message = f"This test has not put the schedule '{name}'. The test mode does not apply declarations."
            raise SchedError(message, "SCHEDULE_NOT_FOUND", code=NOT_FOUND)
        return self.all[name]
