// The JSON of the HTTP API, as far as this package reads it. Responses omit fields that are empty, 0 or false.
import type { BatchState } from "./batch.js";
import type { Weekday } from "./calendars.js";
import type { JobState } from "./handle.js";
import type { PauseSource } from "./pause.js";
import type { RateLimit } from "./queue-options.js";

export interface WireError {
  code: number;
  message: string;
  reason?: string;
  metadata?: Record<string, string>;
}

export interface WireJobSpec {
  type: string;
  queue: string;
  id?: string;
  batch?: string;
  key?: string;
  unique?: { key: string };
  after?: { jobs?: string[] };
  payload?: string;
  payload_base64?: string;
  headers?: Record<string, string>;
  labels?: Record<string, string>;
  [field: string]: unknown;
}

/** A child without a queue inherits its parent's. */
export type WireChildSpec = Pick<WireJobSpec, "type" | "payload" | "payload_base64"> & { queue: string | undefined };

export interface WireSubmitted {
  id: string;
  state: JobState;
  duplicate?: boolean;
  existing?: boolean;
}

export interface WireResult {
  id: string;
  result?: unknown;
  result_base64?: string | undefined;
  result_truncated?: boolean | undefined;
  deleted?: boolean;
  redacted?: boolean;
  /** Set by the client, if it cannot decode the result. */
  codec_error?: string;
}

export interface WireSavedState {
  saved_state?: unknown;
  saved_state_base64?: string;
}

export interface WireTarget extends Omit<WireResult, "id"> {
  job?: string;
  batch?: string;
  status: string;
  error?: string;
  result_deleted?: boolean;
}

export interface WireAwaited {
  dependencies?: WireTarget[];
  targets?: WireTarget[];
  timed_out?: boolean;
}

export interface WireStep {
  name: string;
  state: "STEP_STARTED" | "STEP_WAITING" | "STEP_FINISHED";
  /** The JSON text of the value or the cursor. Only a signal's value can be anything else. */
  value?: string | undefined;
  value_base64?: string;
}

export interface WireSuspension {
  wait?: { jobs?: string[]; batches?: string[] };
  sleep?: string;
  signal?: { timeout?: string };
}

export interface WireSaveResponse {
  suspended?: boolean;
  cancelling?: boolean;
  short_of_space?: boolean;
  step?: WireStep;
}

export interface WireStepPage {
  steps?: WireStep[];
  next_index?: number;
  short_of_space?: boolean;
  has_raw_state?: boolean;
}

export interface WireGroupIdentity {
  name: string;
  count: number;
  hash_base64: string;
  fingerprint_base64: string;
}

export interface WireChildrenResponse {
  state?: "CHILDREN_NEW" | "CHILDREN_INCOMPLETE" | "CHILDREN_SUSPENDED" | "CHILDREN_FINISHED";
  next_index?: number;
  quota_bytes?: string;
  payloads_changed?: boolean;
}

export interface WireChildGroup {
  name: string;
  count?: number;
  states?: { state: JobState; count?: string }[];
  finished?: boolean;
  failures?: { id?: string; index?: number; state: JobState; error?: string }[];
  wait_reason?: string;
  uncaught?: boolean;
}

export interface WireJob extends WireResult, WireSavedState {
  type: string;
  queue: string;
  state: JobState;
  cancelling?: boolean;
  attempts?: number;
  due_at?: string;
  finished_at?: string;
  progress?: { percent?: number; note?: string };
  error?: string;
  wait_reason?: string;
  behind?: string;
  pauses?: WirePause[];
  held_by_override?: boolean;
  followed_by?: string;
  step?: string;
  waits_for?: WireTarget[];
  suspended?: boolean;
  awaited_by?: string[];
  child_of?: { parent: string; group: string; index?: number };
  steps?: { name?: string; state?: string }[];
  children?: WireChildGroup[];
  has_children?: boolean;
  waits_for_signal?: string;
  signals?: { name: string }[];
}

export interface WireBatch {
  name: string;
  state: BatchState;
  jobs?: string;
  unfinished?: string;
  finished?: { state: JobState; count?: string }[];
  failed?: boolean;
  awaited_by?: string[];
}

export interface WireCalendarResult {
  schedules_without_runs?: string[];
}

export interface WireCalendar {
  name: string;
  dates?: string[];
  weekend: (Weekday | "none")[];
  description?: string;
  last_date?: string;
  schedule_count?: number;
  schedules?: string[];
}

export interface WirePause {
  source: PauseSource;
  until?: string;
  note?: string;
  key?: string;
}

export interface WireKeyLimits {
  max_concurrency?: number;
  rate?: RateLimit;
  weight?: number;
}

export interface WireKeySettings {
  queue: string;
  key: string;
  override?: WireKeyLimits;
  effective_limits?: WireKeyLimits;
  pauses?: WirePause[];
}

export interface WireKeyPage {
  keys: WireKeySettings[];
  next_page_token?: string;
}

export interface WireLease extends WireSavedState {
  lease: string;
  id: string;
  type: string;
  attempt: number;
  execution_id: string;
  fencing_token: string;
  payload?: unknown;
  payload_base64?: string;
  content_type?: string;
  headers?: Record<string, string>;
  labels?: Record<string, string>;
  key?: string;
  batch?: string;
  schedule?: string;
  scheduled_fire_time_local?: string;
  time_zone?: string;
  run_timeout?: string;
  parent_result?: unknown;
  parent_result_base64?: string;
  parent_result_truncated?: boolean;
  /** Set by the client, if it cannot decode the payload of a schedule's job. */
  codec_error?: string;
  save_number?: string;
  has_saved?: boolean;
  cancelling?: boolean;
}

export type WireAck =
  | { success: string | null }
  | { retry: string }
  | { fail: string }
  | { snooze: string }
  | { rate_limited: { retry_after: string; whole_queue: boolean; message: string } }
  | { release: true }
  | { unsupported_type: true }
  | { unreadable_payload: string };

export interface WireScheduleSpec {
  name: string;
  [field: string]: unknown;
}

export interface WireOccurrence {
  scheduled_fire_time: string;
  due: string;
  local?: string;
}

export interface WireOccurrenceRecord {
  outcome: string;
  first: string;
  last: string;
  count?: number;
  job_id?: string;
  state?: JobState;
  error?: string;
}

export interface WireSchedulePreview {
  description?: string;
  next?: WireOccurrence[];
}

export interface WireSchedule extends WireScheduleSpec, WireSchedulePreview {
  state: string;
  job: WireJobSpec;
  cron?: string[];
  time_zone?: string;
  labels?: Record<string, string>;
  pause_note?: string;
  running?: string[];
  recent_runs?: WireOccurrenceRecord[];
  is_backfill?: boolean;
}

export interface WireDeclaredQueue {
  name: string;
  ordering: string | undefined;
  limits: object;
}

export interface WireAppliedSet {
  rejected_queues?: { name: string; error: WireError }[];
  is_owner?: boolean;
  settled?: boolean;
  next_request_delay?: string;
  schedules?: { name: string; outcome: string; error?: WireError }[];
}
