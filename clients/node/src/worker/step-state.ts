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
  if (!Array.isArray(state?.steps) || !state.steps.every(isRecord)) {
    throw new Error(
      "The job's state was saved by code without steps, which this handler does not have. Deploy a build that has " +
        `it, or run \`schedctl job requeue ${job.id} --start-over\`.`,
    );
  }

  const json = `${job.saved_state ?? Buffer.from(job.saved_state_base64 ?? "", "base64")}`;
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

function isRecord(row: unknown): boolean {
  return Array.isArray(row) && row.length <= 3 && typeof row[0] === "string" && typeof row[1] === "string";
}
