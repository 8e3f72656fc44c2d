import { createHash, randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { hasReason, messageOf, SchedError } from "./errors.js";
import type { Logger } from "./logger.js";
import type { Transport } from "./transport.js";
import type { WireSchedule, WireScheduleSpec } from "./wire.js";

const SET_LABEL = "sched/set";

// This note distinguishes the application's own pause from an operator's, which must not be undone.
const UNDECLARED_NOTE = "The application no longer has this schedule.";

// A claim expires after ten minutes. Claims are more frequent after a change, and while another build owns the set.
const CLAIM_INTERVAL_MS = 120_000;
const UNSETTLED_INTERVAL_MS = 10_000;
const GOODBYE_TIMEOUT_MS = 2_000;

// An older build may still apply its schedules just after this build takes over, so one unchanged pass is not enough.
const QUIET_PASSES = 3;

// The cluster stores at most this many numbers with a schedule set.
const MARKS_MAX = 1_000;

interface Claim {
  is_owner?: boolean;
  state: string[];
}

/**
 * Keeps the cluster's schedules in sync with those declared in code. During a deployment, builds with different
 * declarations run at the same time. Each build claims the set, and only the newest running build applies its
 * schedules. A build is identified by its declarations.
 */
export class ScheduleSet {
  readonly #transport: Transport;
  readonly #logger: Logger;
  readonly #name: string;
  readonly #declared: WireScheduleSpec[];
  readonly #build: string;
  readonly #process = String(randomInt(2 ** 48 - 1));
  readonly #reported = new Set<string>();
  #quietPasses = 0;

  constructor(transport: Transport, logger: Logger, name: string, declared: ReadonlyMap<string, WireScheduleSpec>) {
    this.#transport = transport;
    this.#logger = logger;
    this.#name = name;
    this.#declared = [...declared.values()]
      .sort((a, b) => (a.name < b.name ? -1 : 1))
      .map((schedule) => ({ ...schedule, labels: { ...schedule.labels, [SET_LABEL]: name } }));
    this.#build = hash(JSON.stringify(this.#declared)).toString("hex", 0, 8);
  }

  /** Renews the claim until the signal is aborted, and then releases it. Never throws. */
  async keep(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        await this.reconcile(signal);
      } catch (error) {
        if (!signal.aborted)
          this.#report("error", `Cannot apply the schedules of '${this.#name}': ${messageOf(error)}`);
      }

      const intervalMs = this.#quietPasses < QUIET_PASSES - 1 ? UNSETTLED_INTERVAL_MS : CLAIM_INTERVAL_MS;
      await sleep(intervalMs, undefined, { signal }).catch(() => {});
    }

    await this.release();
  }

  /** Claims the set, and applies the declarations if this build owns it. */
  async reconcile(signal?: AbortSignal): Promise<void> {
    const claim = await this.#claim({}, signal);
    const marks = claim.state.map(BigInt);

    // The build's own mark reveals a newer build that was deployed and rolled back between two claims.
    const buildMark = markOf("", this.#build);
    if (!claim.is_owner || !marks.includes(buildMark)) this.#quietPasses = 0;
    if (!claim.is_owner) {
      this.#report("info", `A newer build of '${this.#name}' is running. Its schedules apply until it stops.`);
    } else if (this.#quietPasses < QUIET_PASSES) {
      const { applied, hasChanged } = await this.#apply(marks, signal);
      const added = [...applied, buildMark].filter((mark) => !marks.includes(mark));
      const kept = marks.filter((old) => !added.some((mark) => mark >> 32n === old >> 32n));
      if (added.length > 0) await this.#claim({ state: [...kept, ...added].slice(-MARKS_MAX).map(String) }, signal);
      this.#quietPasses = hasChanged ? 0 : this.#quietPasses + 1;
    }
  }

  /** Lets an older build take over if this was the build's last process. Otherwise the claim expires later. */
  async release(): Promise<void> {
    await this.#claim({ stopping: true }, AbortSignal.timeout(GOODBYE_TIMEOUT_MS)).catch(() => {});
  }

  // The marks record the definitions that were applied, and so tell a deleted schedule from a new one.
  async #apply(marks: bigint[], signal: AbortSignal | undefined) {
    const existing = await this.#list(signal);
    const applied: bigint[] = [];
    let hasChanged = false;
    for (const schedule of this.#declared) {
      const [current, mark] = [existing.get(schedule.name), markOf(schedule.name, JSON.stringify(schedule))];
      existing.delete(schedule.name);
      if (!current && marks.includes(mark)) {
        this.#report(
          "info",
          `The schedule '${schedule.name}' was deleted, and stays so until its declaration changes.`,
        );
        continue;
      }

      try {
        hasChanged = (await this.#put(schedule, current, signal)) || hasChanged;
        applied.push(mark);
      } catch (error) {
        if (!(error instanceof SchedError) || error.transient) throw error;
        this.#report("error", `The schedule '${schedule.name}' was rejected: ${error.message}`);
      }
    }

    // Undeclared schedules are paused rather than deleted, because a rollback needs them again.
    for (const { name, state } of existing.values()) {
      if (state !== "ACTIVE") continue;
      const body = { names: [name], note: UNDECLARED_NOTE };
      await this.#transport.request("POST", "/v1/schedules:pause", { body, signal });
      this.#logger.warn(
        `The schedule '${name}' is paused, because '${this.#name}' no longer declares it. ` +
          `To delete it: schedctl schedule delete ${name}`,
      );
      hasChanged = true;
    }

    return { applied, hasChanged };
  }

  // Returns whether anything changed.
  async #put(schedule: WireScheduleSpec, current: WireSchedule | undefined, signal: AbortSignal | undefined) {
    const etag = current?.etag ?? (await this.#etagToAdopt(schedule.name, signal));
    const { results } = await this.#transport.request<{ results: [{ changed: { unchanged?: boolean } }] }>(
      "POST",
      "/v1/schedules",
      { body: { schedules: [{ ...schedule, etag }] }, signal },
    );
    const isResumed = current?.state === "PAUSED" && current.pause_note === UNDECLARED_NOTE;
    if (isResumed) {
      await this.#transport.request("POST", "/v1/schedules:resume", { body: { names: [schedule.name] }, signal });
    }

    return isResumed || !results[0].changed.unchanged;
  }

  // The application adopts a schedule that is in no set, such as one that was created manually.
  async #etagToAdopt(name: string, signal: AbortSignal | undefined): Promise<string> {
    try {
      const path = `/v1/schedules/${encodeURIComponent(name)}`;
      const { etag, labels } = await this.#transport.request<WireSchedule>("GET", path, { signal });
      const owner = labels?.[SET_LABEL] ?? this.#name;
      if (owner === this.#name) return etag;
      throw new SchedError({ code: 6, message: `It belongs to '${owner}'. Give the schedule another name.` });
    } catch (error) {
      if (hasReason(error, "SCHEDULE_NOT_FOUND", "PERMISSION_DENIED")) return "none";
      throw error;
    }
  }

  async #list(signal: AbortSignal | undefined): Promise<Map<string, WireSchedule>> {
    const schedules = new Map<string, WireSchedule>();
    const query = new URLSearchParams({ [`labels.${SET_LABEL}`]: this.#name });
    for (;;) {
      const page = await this.#transport.request<{ schedules: WireSchedule[]; next_page_token?: string }>(
        "GET",
        `/v1/schedules?${query}`,
        { signal },
      );
      for (const schedule of page.schedules) schedules.set(schedule.name, schedule);
      if (!page.next_page_token) return schedules;
      query.set("page_token", page.next_page_token);
    }
  }

  #claim(fields: object, signal: AbortSignal | undefined): Promise<Claim> {
    const body = { build: this.#build, process: this.#process, ...fields };
    const path = `/v1/schedule-sets/${encodeURIComponent(this.#name)}:claim`;
    return this.#transport.request("POST", path, { body, signal });
  }

  // Logs a message once, because every pass would repeat it.
  #report(level: keyof Logger, message: string): void {
    if (!this.#reported.has(message)) this.#logger[level](message);
    this.#reported.add(message);
  }
}

// The upper 32 bits hash the name, and the lower 32 bits hash the definition.
function markOf(name: string, definition: string): bigint {
  return (BigInt(hash(name).readInt32LE()) << 32n) | BigInt(hash(definition).readUInt32LE());
}

function hash(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}
