import type { SubmitMiddleware } from "./middleware.js";
import { type JobTemplate, template } from "./options.js";
import {
  type Converter,
  type Duration,
  duration,
  flag,
  integer,
  invalid,
  list,
  message,
  nonEmptyText,
  type Optional,
  oneOf,
  positiveInteger,
  type Schema,
  type Time,
  text,
  textMap,
  time,
} from "./validation.js";
import type { WireScheduleSpec } from "./wire.js";

type OneOrMany<T> = T | readonly T[];

/** When a schedule fires, and how it handles missed and overlapping runs. See docs/reference/schedule-syntax.md. */
export type ScheduleOptions = Optional<{
  /** Cron expressions, such as `30 2 * * *`. */
  cron: OneOrMany<string>;
  /** Fixed intervals, such as `15m`. */
  every: OneOrMany<Duration>;
  /** The time from which `every` is counted. Default: 1970-01-01T00:00Z. */
  phase: Time;
  /** Every n days at local times such as `09:00`, counted from the date `anchor`. */
  everyDays: { days: number; at: OneOrMany<string>; anchor?: string | undefined };
  /** The time from the end of a run to the next run. Excludes other rules, jitter, `overlap` and `misfire`. */
  fixedDelay: Duration;
  /** The schedule has no times, and runs only when it is triggered. */
  manual: boolean;
  /** RFC 5545 recurrence rules. */
  rrule: OneOrMany<string>;
  /** One-off times. A string without a UTC offset is in the schedule's time zone. */
  at: OneOrMany<Time>;
  /** Local dates or ranges without runs, such as `2031-12-24/2031-12-26`. */
  exclude: OneOrMany<string>;
  /** The name of a calendar of non-business days; see `Sched.calendars`. */
  calendar: string;
  /** Skips a run on a non-business day, or moves it to the next or previous business day. Default: `SKIP`. */
  nonBusinessDay: "SKIP" | "NEXT" | "PREVIOUS";
  /** Runs on the calendar's nth business day of each month; -1 is the last. `cron` gives the time: `0 9 * * *`. */
  businessDay: number;
  /** An IANA time zone. Default: UTC. */
  timeZone: string;
  /** What happens to local times that a clock change skips. */
  dstGap: "NEXT_VALID" | "SKIP" | "SHIFT";
  /** What happens to local times that occur twice. */
  dstRepeat: "AUTO" | "FIRST" | "LAST" | "BOTH";
  /** The inclusive start of the schedule. */
  start: Time;
  /** The exclusive end of the schedule. */
  end: Time;
  /** What happens when a run is due and `maxConcurrency` runs are active. Default: `SKIP`. */
  overlap: "SKIP" | "BUFFER_ONE" | "BUFFER_ALL" | "CANCEL_OTHER" | "TERMINATE_OTHER" | "ALLOW_ALL";
  /** The maximum number of active runs, 1 to 1,000. Default: 1. */
  maxConcurrency: number;
  /** Which missed runs start after an outage. Default: `LATEST`. */
  misfire: "LATEST" | "SKIP" | "ALL";
  /** How late a run may be without counting as missed, 1 s to 1 hour. Default: 1 minute. */
  misfireThreshold: Duration;
  /** How late a missed run may start. Default: no limit, or 1 hour with `misfire: "ALL"`. */
  catchupWindow: Duration;
  /** With `misfire: "ALL"`, the maximum number of missed runs to start, 1 to 1,000. Default: 100. */
  maxMissed: number;
  /** With `misfire: "ALL"`, the minimum interval between missed runs, up to 1 hour. Default: none. */
  missedInterval: Duration;
  /** Delays each run by up to this duration, at most 1 day. Default: none. */
  jitter: Duration;
  /** Completes the schedule after this many runs. Default: no limit. */
  maxRuns: number;
  /** Pauses the schedule after this many failed runs in a row. Default: never. */
  pauseAfterFailures: number;
  /** Applies the misfire policy to runs that were missed during a pause. Default: false. */
  catchUp: boolean;
  /** How long after its due time a run must have succeeded before an alert fires, 1 s to 1 year. */
  lateAfter: Duration;
  /** Pauses or resumes the schedule. In a declaration, it applies only to a new schedule. Default: no change. */
  paused: boolean;
  /** The schedule's own labels. */
  labels: Readonly<Record<string, string>>;
  /** Instructions or a link for handling a failed run, up to 200 characters. */
  runbook: string;
}>;

// The cluster also reads an interval in ISO 8601, such as "PT6H".
const interval: Converter = (value, path) =>
  typeof value === "string" && value.startsWith("P") ? value : duration(value, path);

const scheduleOptions = message({
  cron: list(nonEmptyText),
  every: list(interval),
  phase: time,
  everyDays: message({ days: integer, at: list(nonEmptyText), anchor: nonEmptyText }),
  fixedDelay: interval,
  // The kinds of schedule exclude each other, even if one is sent as false.
  manual: (value, path) => flag(value, path) || undefined,
  rrule: list(nonEmptyText),
  at: list(time),
  exclude: list(nonEmptyText),
  calendar: nonEmptyText,
  nonBusinessDay: oneOf("SKIP", "NEXT", "PREVIOUS"),
  businessDay: (value, path) => integer(value, path) || invalid(path, "a day such as 1 or -1", value),
  timeZone: nonEmptyText,
  dstGap: oneOf("NEXT_VALID", "SKIP", "SHIFT"),
  dstRepeat: oneOf("AUTO", "FIRST", "LAST", "BOTH"),
  start: time,
  end: time,
  overlap: oneOf("SKIP", "BUFFER_ONE", "BUFFER_ALL", "CANCEL_OTHER", "TERMINATE_OTHER", "ALLOW_ALL"),
  maxConcurrency: positiveInteger,
  misfire: oneOf("LATEST", "SKIP", "ALL"),
  misfireThreshold: duration,
  catchupWindow: duration,
  maxMissed: positiveInteger,
  missedInterval: duration,
  jitter: duration,
  maxRuns: positiveInteger,
  pauseAfterFailures: positiveInteger,
  catchUp: flag,
  lateAfter: duration,
  paused: flag,
  labels: textMap,
  runbook: text,
} satisfies Schema<ScheduleOptions>);

/** Returns the options as the fields of the HTTP API. */
export function scheduleFields(options: ScheduleOptions): Record<string, unknown> {
  const schedule = scheduleOptions(options, "options");
  if (options.manual && options.fixedDelay !== undefined) {
    throw new TypeError("options.manual and options.fixedDelay are mutually exclusive. Remove one.");
  }

  return schedule;
}

export function scheduleSpec(
  name: string,
  job: JobTemplate,
  options: ScheduleOptions,
  middleware: readonly SubmitMiddleware[] = [],
): WireScheduleSpec {
  nonEmptyText(name, "The schedule name");
  const spec = template(job, "The second argument of (name, job, options)").toSubmission(middleware);
  const schedule = scheduleFields(options);
  if (spec.delay || spec.due || spec.unique) {
    throw new TypeError(
      `The job of the schedule '${name}' cannot have a delay, a due time or a unique key. Remove it.`,
    );
  }

  return { ...schedule, name, job: spec };
}
