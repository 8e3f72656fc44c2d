// The saved state of a job with steps. All clients use the same JSON: {"steps":[[NAME,STATUS,DATA],...]}.
import { decodeState, jsonMember, splitJson } from "../json.js";
import type { WireLease } from "../wire.js";

export const MAX_STATE_BYTES = 4_096;

export interface StepRecord {
  status: "done" | "started" | "waiting" | "lost";
  /** The value, the cursor, or the size of a lost value. It stays JSON text, so that saves never change it. */
  data?: string | undefined;
}

/** The records by name, in the order in which the steps first saved. */
export type StepRecords = ReadonlyMap<string, StepRecord>;

export function encodeSteps(records: StepRecords): string {
  const rows = [...records].map(([name, { status, data }]) => [JSON.stringify(name), JSON.stringify(status), data]);
  return `{"steps":[${rows.map((row) => `[${row.filter(Boolean).join()}]`).join()}]}`;
}

/** Returns undefined if the job has not saved, and throws if it has saved something other than steps. */
export function decodeSteps(job: WireLease): StepRecords | undefined {
  const state = decodeState(job) as { steps?: unknown } | null | undefined;
  if (state === undefined) return undefined;
  const json = `${job.saved_state ?? Buffer.from(job.saved_state_base64 ?? "", "base64")}`;
  if (isRc1State(state)) return decodeRc1Steps(state, json);
  if (!Array.isArray(state?.steps) || !state.steps.every(isRecord)) {
    throw new Error(
      "The job's state was saved by code without steps, which this handler does not have. Deploy a build that has " +
        `it, or run \`schedctl job requeue ${job.id} --start-over\`.`,
    );
  }

  const rows = splitJson(jsonMember(json, "steps")).map(splitJson) as [string, string, string?][];
  return new Map(rows.map(([name, status, data]) => [JSON.parse(name), { status: JSON.parse(status), data }]));
}

/** Replaces the parsed states of a poll's jobs by their text, because parsing can round numbers. */
export function keepStateText(jobs: WireLease[], response: string): void {
  let texts: string[] | undefined;
  for (const [index, job] of jobs.entries()) {
    if (typeof job.saved_state !== "object") continue;
    texts ??= splitJson(jsonMember(response, "jobs"));
    job.saved_state = jsonMember(texts[index] as string, "saved_state");
  }
}

/** The saved state of 1.0.0-rc.1, in which steps had no values. */
interface Rc1State {
  done: string[];
  step: string;
  cursor?: unknown;
  waiting?: unknown;
}

function isRc1State(state: unknown): state is Rc1State {
  const { done, step } = (state ?? {}) as Partial<Rc1State>;
  return Array.isArray(done) && [...done, step].every((name) => typeof name === "string");
}

function decodeRc1Steps({ done, step, cursor, waiting }: Rc1State, json: string): StepRecords {
  const records = new Map<string, StepRecord>(done.map((name) => [name, { status: "done" }]));
  const data = (cursor ?? null) === null ? undefined : jsonMember(json, "cursor");
  if (waiting || data) records.set(step, { status: waiting ? "waiting" : "started", data });
  return records;
}

function isRecord(row: unknown): boolean {
  return Array.isArray(row) && row.length <= 3 && typeof row[0] === "string" && typeof row[1] === "string";
}
