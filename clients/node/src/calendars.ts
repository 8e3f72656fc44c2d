import type { Transport } from "./transport.js";
import { fields, list, nonEmptyText, type Optional, type Schema, text } from "./validation.js";
import type { WireCalendar, WireCalendarResult } from "./wire.js";

export type Weekday = "MON" | "TUE" | "WED" | "THU" | "FRI" | "SAT" | "SUN";

export type CalendarOptions = Optional<{
  /** Holidays, such as `2031-12-24` or the inclusive range `2031-12-24/2031-12-26`. Default: none. */
  dates: readonly string[];
  /** The weekend days; empty for none. Default: SAT and SUN. */
  weekend: readonly Weekday[];
  /** For display, up to 200 characters. */
  description: string;
}>;

/** A calendar and its use. */
export interface CalendarInfo {
  name: string;
  /** Empty in a list. */
  dates: string[];
  weekend: Weekday[];
  description: string;
  /** The last of the dates. */
  lastDate: string | undefined;
  scheduleCount: number;
  /** The names of up to 20 schedules that use the calendar. Empty in a list. */
  schedules: string[];
}

/** The result of putting a calendar. */
export interface CalendarResult {
  /** The names of the schedules that had a future run, and have none with the new calendar. */
  schedulesWithoutRuns: string[];
}

const calendarOptions = fields({
  dates: list(text),
  weekend: list(text),
  description: text,
} satisfies Schema<CalendarOptions>);

/** Manages the calendars of non-business days that schedules share. */
export class Calendars {
  readonly #transport: Transport;

  /** @internal */
  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Creates or replaces a calendar, and replans the schedules that use it. Idempotent. */
  async put(name: string, options: CalendarOptions = {}): Promise<CalendarResult> {
    const body = { name: nonEmptyText(name, "The calendar name"), ...calendarOptions(options, "options") };
    if (body.weekend?.length === 0) body.weekend = ["none"];
    const result = await this.#transport.request<WireCalendarResult>("POST", "/v1/calendars", { body });
    return { schedulesWithoutRuns: result.schedules_without_runs ?? [] };
  }

  /** Reads a calendar. Throws `SchedError` with the reason `CALENDAR_NOT_FOUND` if it does not exist. */
  async get(name: string): Promise<CalendarInfo> {
    return infoOf(await this.#transport.request<WireCalendar>("GET", pathOf(name)));
  }

  /** Lists the namespace's calendars by name, without their dates. */
  async list(): Promise<CalendarInfo[]> {
    const { calendars = [] } = await this.#transport.request<{ calendars?: WireCalendar[] }>("GET", "/v1/calendars");
    return calendars.map(infoOf);
  }

  /**
   * Deletes a calendar, and returns whether it existed. Throws `SchedError` with the reason `CALENDAR_IN_USE` while a
   * schedule uses it.
   */
  async delete(name: string): Promise<boolean> {
    const path = `${pathOf(name)}:delete`;
    const { existed = false } = await this.#transport.request<{ existed?: boolean }>("POST", path, { body: {} });
    return existed;
  }
}

function pathOf(name: string): string {
  return `/v1/calendars/${encodeURIComponent(nonEmptyText(name, "The calendar name"))}`;
}

function infoOf(calendar: WireCalendar): CalendarInfo {
  return {
    name: calendar.name,
    dates: calendar.dates ?? [],
    weekend: calendar.weekend.filter((day) => day !== "none"),
    description: calendar.description ?? "",
    lastDate: calendar.last_date,
    scheduleCount: calendar.schedule_count ?? 0,
    schedules: calendar.schedules ?? [],
  };
}
