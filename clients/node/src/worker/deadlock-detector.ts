import type { WireJob } from "../wire.js";
import type { Wait } from "./attempt-scope.js";
import type { JobContext } from "./context.js";
import type { WorkerServices } from "./settings.js";

// A wait is examined once it has lasted this long, so another worker has had time to take the job.
const CHECK_MS = 2_000;

// Limits the requests of one check for a handler that waits for many jobs.
const MAX_READS_PER_HANDLER = 3;

/** Warns once per job type about handlers that wait for a job which cannot start until they return. */
export class DeadlockDetector {
  readonly #services: WorkerServices;
  readonly #handlers = new Map<JobContext, Set<Wait>>();
  readonly #reportedTypes = new Set<string>();
  #timer: NodeJS.Timeout | undefined;

  constructor(services: WorkerServices) {
    this.#services = services;
  }

  /** Observes what a job's handler waits for, until the returned function is called. */
  observe(job: JobContext, waits: Set<Wait>): () => void {
    this.#handlers.set(job, waits);
    this.#scheduleCheck();
    return () => this.#handlers.delete(job);
  }

  #scheduleCheck(): void {
    this.#timer ??= setTimeout(async () => {
      await this.#check();
      this.#timer = undefined;
      if (this.#handlers.size > 0) this.#scheduleCheck();
    }, CHECK_MS).unref();
  }

  async #check(): Promise<void> {
    // A handler whose signal is aborted is about to free or lose its slot.
    const waiting = [...this.#handlers].filter(([job, waits]) => waits.size > 0 && !job.signal.aborted);
    const { queues, slots } = this.#services.settings;
    const blocked = queues.filter((queue) => waiting.filter(([job]) => job.queue === queue).length >= slots);
    for (const [job, waits] of waiting) {
      if (blocked.length === 0 && !job.key) continue;
      for (const { jobsPath, startedAt } of [...waits].slice(0, MAX_READS_PER_HANDLER)) {
        if (this.#reportedTypes.has(job.type) || performance.now() - startedAt < CHECK_MS) break;
        const cause = await this.#findCause(job, jobsPath, blocked);
        if (cause) this.#report(job, cause);
      }
    }
  }

  async #findCause(waiter: JobContext, jobsPath: string, blockedQueues: string[]): Promise<string | undefined> {
    // The handler's own wait reports a failure.
    const response = await this.#services.transport
      .request<WireJob | { jobs: WireJob[] }>("GET", jobsPath)
      .catch(() => ({ jobs: [] }));
    for (const { id, queue, state, behind } of "jobs" in response ? response.jobs : [response]) {
      if (behind === waiter.id) return `job '${id}', which is behind it in the ordered queue '${queue}'`;
      if (state === "READY" && blockedQueues.includes(queue)) {
        return (
          `job '${id}' in queue '${queue}', but all of this worker's slots for that queue are held by waiting ` +
          "handlers, and no other worker has taken the job"
        );
      }
    }

    return undefined;
  }

  #report({ id, type }: JobContext, cause: string): void {
    this.#reportedTypes.add(type);
    this.#services.logger.warn(
      `Possible deadlock: job '${id}' (${type}) waits for ${cause}. ` +
        "Use a continuation (onSuccess) instead of waiting, or submit the awaited job to another queue.",
    );
  }
}
