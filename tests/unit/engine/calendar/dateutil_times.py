"""Expands RRULEs with dateutil, for RRuleLibraryTests: dateutil_times.py MAX_TIMES

An input line is "DTSTART RULE LAST_YEAR". Its answer is "TIMES|CASE|CORRECTED": dateutil's times, the listed cases that
the rule belongs to, and the times that Sched must have. Without a case, those are dateutil's times.
"""

# ruff: noqa: DTZ001, DTZ007 - RRULEs have local times without a zone.
import datetime
import itertools
import sys
from collections.abc import Iterable, Iterator

from dateutil.rrule import rrulestr  # type: ignore[import-untyped]

Parts = dict[str, str]
WEEKDAYS = ["MO", "TU", "WE", "TH", "FR", "SA", "SU"]
FORMAT = "%Y%m%dT%H%M%S"
WEEK = datetime.timedelta(weeks=1)


def expand(parts: Parts, start: datetime.datetime, last_year: int) -> Iterator[datetime.datetime]:
    # dateutil searches until this year, whatever UNTIL is. The last week of a year can end in the next.
    setattr(datetime, "MAXYEAR", last_year + 1)  # noqa: B010
    return iter(rrulestr(";".join(f"{name}={value}" for name, value in parts.items()), dtstart=start))


def start_of_week(parts: Parts, time: datetime.datetime) -> datetime.datetime:
    days = (time.weekday() - WEEKDAYS.index(parts.get("WKST", "MO"))) % 7
    return datetime.datetime(time.year, time.month, time.day) - datetime.timedelta(days=days)


def list_periods(parts: Parts, start: datetime.datetime, last_year: int) -> Iterator[list[datetime.datetime]]:
    """Yields the starts of the selected weeks of each period: one week, or those of a year of whole weeks."""
    interval, week = int(parts.get("INTERVAL", 1)), start_of_week(parts, start)
    if parts["FREQ"] == "WEEKLY":
        while week.year <= last_year:
            yield [week]
            week += interval * WEEK
        return
    numbers = {int(number) for number in parts["BYWEEKNO"].split(",")}
    for year in range((week + datetime.timedelta(days=3)).year, last_year + 2, interval):
        first, end = (start_of_week(parts, datetime.datetime(each, 1, 4)) for each in (year, year + 1))
        count = (end - first) // WEEK
        yield [first + i * WEEK for i in range(count) if {i + 1, i - count} & numbers]


def get_filters(parts: Parts, start: datetime.datetime) -> Parts:
    """The BY lists that select single times, so that they do not depend on the start."""
    times = {"BYHOUR": str(start.hour), "BYMINUTE": str(start.minute), "BYSECOND": str(start.second)}
    return times | {name: parts[name] for name in parts if name[:2] == "BY" and name not in ("BYSETPOS", "BYWEEKNO")}


def expand_whole_weeks(parts: Parts, start: datetime.datetime, last_year: int) -> Iterator[list[datetime.datetime]]:
    """Yields the times of each period. dateutil selects them without regard to weeks, and they are grouped here."""
    by_week: dict[datetime.datetime, list[datetime.datetime]] = {}
    for time in expand({"FREQ": "YEARLY"} | get_filters(parts, start), start - 54 * WEEK, last_year + 1):
        by_week.setdefault(start_of_week(parts, time), []).append(time)
    for weeks in list_periods(parts, start, last_year):
        yield [time for week in weeks for time in by_week.get(week, [])]


def expand_in_month_of_start(
    parts: Parts, start: datetime.datetime, last_year: int
) -> Iterator[list[datetime.datetime]]:
    yearly = {"FREQ": "YEARLY", "INTERVAL": parts.get("INTERVAL", "1")} | get_filters(parts, start)
    times = expand(yearly, datetime.datetime(start.year, 1, 1), last_year)
    for _, in_year in itertools.groupby(times, lambda time: time.year):
        yield [time for time in in_year if time.month == start.month]


def limit(
    parts: Parts, start: datetime.datetime, periods: Iterable[list[datetime.datetime]]
) -> Iterator[datetime.datetime]:
    """Applies BYSETPOS, DTSTART, UNTIL and COUNT."""
    positions = {int(each) for each in parts["BYSETPOS"].split(",")} if "BYSETPOS" in parts else None
    selected = (
        time
        for times in periods
        for i, time in enumerate(times)
        if positions is None or {i + 1, i - len(times)} & positions
        if time >= start and time.strftime(FORMAT) <= parts.get("UNTIL", "9")
    )
    return itertools.islice(selected, int(parts["COUNT"]) if "COUNT" in parts else None)


def correct(parts: Parts, start: datetime.datetime, last_year: int) -> tuple[list[str], Iterable[datetime.datetime]]:
    """Returns the listed cases of a rule, and its times in Sched."""
    cases, parts, is_yearly = [], dict(parts), parts["FREQ"] == "YEARLY"
    days = parts.get("BYDAY", "").split(",")
    if len({len(day) == 2 for day in days}) == 2:
        # RFC 5545: a list matches if any element does. dateutil requires both a plain and a numbered weekday.
        cases.append("BYDAY with and without numbers")
        last = 53 if is_yearly and "BYMONTH" not in parts else 5
        every = [f"{number}{day}" for day in days if len(day) == 2 for number in range(1, last + 1)]
        parts["BYDAY"] = ",".join(every + [day for day in days if len(day) > 2])

    if is_yearly and "BYMONTHDAY" in parts and not {"BYMONTH", "BYYEARDAY", "BYWEEKNO"} & parts.keys():
        # Open: the RFC's table expands to all months, and its text takes the month from DTSTART. Sched rejects this in
        # a new schedule, and otherwise follows the text. Numbered weekdays still count in the year.
        cases.append("YEARLY with BYMONTHDAY and no BYMONTH")
        return cases, limit(parts, start, expand_in_month_of_start(parts, start, last_year))

    is_by_week = "BYWEEKNO" in parts or (parts["FREQ"] == "WEEKLY" and "BYSETPOS" in parts)
    if is_by_week and not {"BYDAY", "BYMONTHDAY", "BYYEARDAY"} & parts.keys():
        # RFC 5545: what a rule omits comes from DTSTART. With BYWEEKNO, dateutil fires on every day of the week.
        cases += ["BYWEEKNO without a day"] if is_yearly else []
        parts["BYDAY"] = WEEKDAYS[start.weekday()]

    if is_by_week:
        # RFC 5545: BYSETPOS counts from the start of the week, and numbered weeks are those of ISO 8601. dateutil
        # starts the first week at DTSTART, and cuts weeks at New Year. Open: the year from which INTERVAL counts if
        # DTSTART is in another year's week. Sched rejects that in a new schedule, and otherwise takes the week's year.
        cases.append("weeks that span two years" if is_yearly else "BYSETPOS in the first week")
        return cases, limit(parts, start, expand_whole_weeks(parts, start, last_year))

    return cases, expand(parts, start, last_year)


def format_times(times: Iterable[datetime.datetime], last_year: int) -> str:
    compared = itertools.takewhile(lambda time: time.year <= last_year, times)
    return ",".join(time.strftime(FORMAT) for time in itertools.islice(compared, int(sys.argv[1])))


def main() -> None:
    for line in sys.stdin:
        start_text, rule, year_text = line.split()
        start, last_year = datetime.datetime.strptime(start_text, FORMAT), int(year_text)
        parts = dict(part.split("=") for part in rule.split(";"))
        theirs = format_times(expand(parts, start, last_year), last_year)
        cases, times = correct(parts, start, last_year)
        print(theirs, " + ".join(cases), format_times(times, last_year) if cases else theirs, sep="|", flush=True)


main()
