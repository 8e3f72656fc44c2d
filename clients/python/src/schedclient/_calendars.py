"""Named calendars, whose non-business days schedules skip or move their runs from."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import date
from typing import Literal, Self, TypedDict, Unpack

from . import _io
from ._core import Core
from ._models import Json
from ._options import check_options
from ._transport import segment

Weekday = Literal["MON", "TUE", "WED", "THU", "FRI", "SAT", "SUN"]


class CalendarOptions(TypedDict, total=False):
    """A calendar's content.

    Attributes:
        dates: Holidays: dates, or strings such as "2031-12-24" or the inclusive range "2031-12-24/2031-12-26".
        weekend: The weekend days; empty for none. Default: SAT and SUN.
        description: For display, up to 200 characters.
    """

    dates: Iterable[date | str]
    weekend: Sequence[Weekday]
    description: str


@dataclass(frozen=True, slots=True)
class CalendarInfo:
    """A calendar and its use. In a list, ``dates`` and ``schedules`` are empty. ``schedules`` has at most 20 names."""

    name: str
    dates: tuple[str, ...]
    weekend: tuple[Weekday, ...]
    description: str
    last_date: date | None
    schedule_count: int
    schedules: tuple[str, ...]

    @classmethod
    def _parse(cls, json: Json) -> Self:
        return cls(
            name=json["name"],
            dates=tuple(json.get("dates", ())),
            weekend=tuple(day for day in json["weekend"] if day != "none"),
            description=json.get("description", ""),
            last_date=date.fromisoformat(json["last_date"]) if json.get("last_date") else None,
            schedule_count=json.get("schedule_count", 0),
            schedules=tuple(json.get("schedules", ())),
        )


@dataclass(frozen=True, slots=True)
class CalendarResult:
    """The result of putting a calendar."""

    schedules_without_runs: tuple[str, ...]
    """The names of the schedules that had a future run, and have none with the new calendar."""


class AsyncCalendars:
    """The asynchronous form of ``Calendars``."""

    def __init__(self, core: Core) -> None:
        self._transport = core.transport

    async def put(self, name: str, **options: Unpack[CalendarOptions]) -> CalendarResult:
        """Creates or replaces a calendar, and replans the schedules that use it. Idempotent."""
        body = check_options(options, CalendarOptions)
        dates = body.get("dates", ())
        body["dates"] = [str(each) for each in ([dates] if isinstance(dates, str | date) else dates)]
        if "weekend" in body:
            body["weekend"] = body["weekend"] or ["none"]
        response = await self._call("POST", "", {"name": name, **body})
        return CalendarResult(tuple(response.get("schedules_without_runs", ())))

    async def get(self, name: str) -> CalendarInfo:
        """Returns a calendar. Raises ``SchedError`` with the reason CALENDAR_NOT_FOUND if it does not exist."""
        return CalendarInfo._parse(await self._call("GET", f"/{segment(name)}"))

    async def list(self) -> Sequence[CalendarInfo]:
        """Returns the namespace's calendars by name, without their dates."""
        return [CalendarInfo._parse(each) for each in (await self._call("GET", "")).get("calendars", ())]

    async def delete(self, name: str) -> bool:
        """Deletes a calendar, and returns whether it existed.

        Raises ``SchedError`` with the reason CALENDAR_IN_USE while a schedule uses it.
        """
        return bool((await self._call("POST", f"/{segment(name)}:delete", {})).get("existed"))

    async def _call(self, method: str, path: str, body: Json | None = None) -> Json:
        return await _io.run(self._transport.call(method, f"/v1/calendars{path}", body))


class Calendars:
    """Manages the calendars of a namespace."""

    def __init__(self, core: Core) -> None:
        self._aio = AsyncCalendars(core)

    def put(self, name: str, **options: Unpack[CalendarOptions]) -> CalendarResult:
        """Creates or replaces a calendar, and replans the schedules that use it. Idempotent."""
        return _io.block_on(self._aio.put(name, **options))

    def get(self, name: str) -> CalendarInfo:
        """Returns a calendar. Raises ``SchedError`` with the reason CALENDAR_NOT_FOUND if it does not exist."""
        return _io.block_on(self._aio.get(name))

    def list(self) -> Sequence[CalendarInfo]:
        """Returns the namespace's calendars by name, without their dates."""
        return _io.block_on(self._aio.list())

    def delete(self, name: str) -> bool:
        """Deletes a calendar, and returns whether it existed.

        Raises ``SchedError`` with the reason CALENDAR_IN_USE while a schedule uses it.
        """
        return _io.block_on(self._aio.delete(name))
