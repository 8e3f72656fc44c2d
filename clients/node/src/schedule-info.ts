import type { JobState } from "./handle.js";
import { decodePayload } from "./json.js";
import type { WireLease, WireOccurrenceRecord, WireSchedule, WireSchedulePreview } from "./wire.js";

/** A `COMPLETED` schedule has no more occurrences. */
export type ScheduleState = "ACTIVE" | "PAUSED" | "COMPLETED";

/** See docs/reference/state-machine.md#schedules. */
export type OccurrenceOutcome =
  | "FIRED"
  | "FIRED_LATE"
  | "SKIPPED_OVERLAP"
  | "SKIPPED_MISFIRE"
  | "SKIPPED_PAUSED"
  | "SKIPPED_QUOTA"
  | "DROPPED_BUFFER"
  | "MERGED";

/** A time at which a schedule will fire. */
export interface UpcomingOccurrence {
  scheduledFireTime: Date;
  /** When the run is due: after its jitter, or where a calendar moves it. */
  due: Date;
  /** The fire time in the schedule's time zone, such as `2031-07-01T08:00:00+09:00`. Undefined in a list. */
  local: string | undefined;
}

/** The outcome of one past occurrence, or of consecutive occurrences with the same outcome. */
export interface OccurrenceRecord {
  outcome: OccurrenceOutcome;
  /** The fire times of the first and the last occurrence. */
  first: Date;
  last: Date;
  count: number;
  /** The run's job, if one was started. */
  jobId: string | undefined;
  /** The run's final state. Undefined while it is active. */
  state: JobState | undefined;
  /** In a list, only the last failure has its error. */
  error: string | undefined;
}

/** When a schedule fires. */
export interface SchedulePreview {
  /** A sentence for users, such as `every day at 02:30, Europe/Berlin`. */
  description: string;
  /** Up to ten upcoming occurrences, or two in a list. A paused schedule has none. */
  next: UpcomingOccurrence[];
}

/** A schedule as it was when it was read. */
export interface ScheduleInfo extends SchedulePreview {
  name: string;
  state: ScheduleState;
  pauseNote: string;
  cron: string[];
  timeZone: string;
  labels: Record<string, string>;
  /** The job of each run. Its payload is undefined if the API token may not read it. */
  job: { type: string; queue: string; key: string | undefined; payload: unknown };
  /** The IDs of the active runs, oldest first. */
  running: string[];
  /** The outcomes of the last occurrences, newest first, up to 20 records. */
  recentRuns: OccurrenceRecord[];
  /** Whether `backfillSchedule` has created this schedule. */
  isBackfill: boolean;
  /** All fields, as in docs/reference/openapi.json. */
  raw: Readonly<Record<string, unknown>>;
}

export function previewOf({ description = "", next = [] }: WireSchedulePreview): SchedulePreview {
  return {
    description,
    next: next.map(({ scheduled_fire_time: fireTime, due, local }) => ({
      scheduledFireTime: new Date(fireTime),
      due: new Date(due),
      local,
    })),
  };
}

export function scheduleInfoOf(schedule: WireSchedule): ScheduleInfo {
  const { type, queue, key } = schedule.job;
  return {
    ...previewOf(schedule),
    name: schedule.name,
    state: schedule.state as ScheduleState,
    pauseNote: schedule.pause_note ?? "",
    cron: schedule.cron ?? [],
    timeZone: schedule.time_zone ?? "UTC",
    labels: schedule.labels ?? {},
    job: {
      type,
      queue,
      key,
      // Another application's invalid JSON must not end a list.
      get payload() {
        return decodePayload(schedule.job as unknown as WireLease);
      },
    },
    running: schedule.running ?? [],
    recentRuns: (schedule.recent_runs ?? []).map(recordOf),
    isBackfill: schedule.is_backfill ?? false,
    raw: schedule,
  };
}

function recordOf(record: WireOccurrenceRecord): OccurrenceRecord {
  return {
    outcome: record.outcome as OccurrenceOutcome,
    first: new Date(record.first),
    last: new Date(record.last),
    count: record.count ?? 1,
    jobId: record.job_id,
    state: record.state,
    error: record.error,
  };
}
