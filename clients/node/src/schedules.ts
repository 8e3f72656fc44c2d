// The requests that read and change schedules at run time.
import { randomBytes } from "node:crypto";
import { previewOf, type ScheduleInfo, type SchedulePreview, scheduleInfoOf } from "./schedule-info.js";
import { type ScheduleOptions, scheduleFields } from "./schedule-options.js";
import type { Transport } from "./transport.js";
import {
  fields,
  flag,
  message,
  nonEmptyText,
  type Optional,
  positiveInteger,
  type Schema,
  type Time,
  text,
  textMap,
  time,
} from "./validation.js";
import type { WireSchedule } from "./wire.js";

/** Selects the schedules that meet all conditions. An index serves them, however many schedules exist. */
export type ScheduleFilter = Optional<{
  /** The fairness key of the schedule's job, such as a customer's ID. */
  key: string;
  /** The start of the schedule's name (case-sensitive). */
  namePrefix: string;
  /** Labels that the schedule itself must have. */
  labels: Readonly<Record<string, string>>;
}>;

export type PauseScheduleOptions = Optional<{
  /** The reason for the pause, up to 200 characters. */
  note: string;
}>;

export type ResumeScheduleOptions = Optional<{
  /** Applies the misfire policy to the runs that were due during the pause. Default: they are skipped. */
  catchUp: boolean;
}>;

export type DeleteScheduleOptions = Optional<{
  /** Also asks running handlers to stop. Default: they finish. */
  cancelRunning: boolean;
}>;

export type BackfillOptions = Optional<{
  /** An idempotency key of up to 128 characters. Default: a new ID. */
  operationId: string;
  /** The maximum number of active runs, 1 to 1,000. Default: 1. */
  maxConcurrency: number;
}>;

const MAX_PAGE_SIZE = 1_000;

const scheduleFilter = fields({
  key: nonEmptyText,
  namePrefix: nonEmptyText,
  labels: textMap,
} satisfies Schema<ScheduleFilter>);

const backfillOptions = message({
  operationId: nonEmptyText,
  maxConcurrency: positiveInteger,
} satisfies Schema<BackfillOptions>);

const CHANGE_OPTIONS = {
  pause: message({ note: text } satisfies Schema<PauseScheduleOptions>),
  resume: message({ catchUp: flag } satisfies Schema<ResumeScheduleOptions>),
  delete: message({ cancelRunning: flag } satisfies Schema<DeleteScheduleOptions>),
};

export function schedulePath(name: string): string {
  return `/v1/schedules/${encodeURIComponent(nonEmptyText(name, "The schedule name"))}`;
}

export async function getSchedule(transport: Transport, name: string): Promise<ScheduleInfo> {
  const schedule = await transport.request<WireSchedule>("GET", schedulePath(name));
  return scheduleInfoOf(await transport.encoder.tryDecode(schedule, "payload"));
}

export async function* listSchedules(transport: Transport, filter: ScheduleFilter): AsyncGenerator<ScheduleInfo, void> {
  const { key, namePrefix, labels = {} } = scheduleFilter(filter, "filter");
  const query = new URLSearchParams({ page_size: `${MAX_PAGE_SIZE}` });
  if (key) query.set("key", key);
  if (namePrefix) query.set("name_prefix", namePrefix);
  for (const [name, value] of Object.entries(labels)) query.set(`labels.${name}`, value);
  while (true) {
    type Page = { schedules?: WireSchedule[]; next_page_token?: string };
    const page = await transport.request<Page>("GET", `/v1/schedules?${query}`);
    yield* ((await transport.encoder.tryDecode(page, "payload")).schedules ?? []).map(scheduleInfoOf);
    if (!page.next_page_token) return;
    query.set("page_token", page.next_page_token);
  }
}

export async function previewSchedule(
  transport: Transport,
  options: ScheduleOptions,
  name: string | undefined,
): Promise<SchedulePreview> {
  // A put's options are accepted, but these have no effect on the times.
  const { labels: _labels, paused: _paused, runbook: _runbook, ...times } = scheduleFields(options);
  const query = new URLSearchParams(toQuery(times));
  if (name !== undefined) query.set("name", nonEmptyText(name, "The schedule name"));
  return previewOf(await transport.request("GET", `/v1/schedules:preview?${query}`));
}

function toQuery(value: unknown, path = ""): [string, string][] {
  if (Array.isArray(value)) return value.flatMap((each) => toQuery(each, path));
  if (typeof value !== "object" || value === null) return value === undefined ? [] : [[path, `${value}`]];
  return Object.entries(value).flatMap(([name, each]) => toQuery(each, path ? `${path}.${name}` : name));
}

/** Returns whether a deleted schedule existed. */
export async function changeSchedule(
  transport: Transport,
  verb: keyof typeof CHANGE_OPTIONS,
  name: string,
  options: object,
): Promise<boolean> {
  type Changed = { results: [{ changed: { existed?: boolean } }] };
  const body = changeRequest(verb, name, options);
  const { results } = await transport.request<Changed>("POST", `/v1/schedules:${verb}`, { body });
  return results[0].changed.existed ?? false;
}

export function changeRequest(verb: keyof typeof CHANGE_OPTIONS, name: string, options: object): object {
  return { names: [nonEmptyText(name, "The schedule name")], ...CHANGE_OPTIONS[verb](options, "options") };
}

export async function backfillSchedule(
  transport: Transport,
  name: string,
  from: Time,
  to: Time,
  options: BackfillOptions,
): Promise<string> {
  const range = { from: time(from, "The start of the backfill"), to: time(to, "The end of the backfill") };
  const body = { ...range, operation_id: randomBytes(8).toString("hex"), ...backfillOptions(options, "options") };
  return (await transport.request<{ name: string }>("POST", `${schedulePath(name)}:backfill`, { body })).name;
}
