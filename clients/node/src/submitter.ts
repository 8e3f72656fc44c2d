import { randomUUID } from "node:crypto";
import { hasReason, SchedError } from "./errors.js";
import { traceSubmit } from "./tracing.js";
import { backOff, type Transport } from "./transport.js";
import type { WireError, WireJobSpec, WireSubmitted } from "./wire.js";

// The cluster accepts 1,000 jobs and 4 MiB per request.
const JOBS_PER_REQUEST = 1_000;
const BYTES_PER_REQUEST = 3 << 20;

// Further submissions wait and share the next request, so requests grow with the load.
const CONCURRENT_REQUESTS = 4;

// One job can cause the cluster to reject a whole request for these reasons.
const CAUSED_BY_ONE_JOB = [
  "INVALID_FIELD",
  "MESSAGE_TOO_LARGE",
  "PAYLOAD_TOO_LARGE",
  "PERMISSION_DENIED",
  "REQUEST_TOO_LARGE",
];

interface Submission {
  json: string;
  deadline: number;
  failures: number;
  resolve(response: WireSubmitted): void;
  reject(error: unknown): void;
}

interface SubmitJobsResponse {
  results: ({ submitted: WireSubmitted } | { error: WireError })[];
}

/** Combines concurrent submissions into shared requests. Each job succeeds or fails on its own. */
export class Submitter {
  readonly #transport: Transport;
  readonly #waiting: Submission[] = [];
  #senders = 0;
  #isScheduled = false;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Takes ownership of `spec`. The job gets its ID before the first attempt, so that retries are idempotent. */
  async submit(spec: WireJobSpec): Promise<WireSubmitted> {
    const isGenerated = spec.id === undefined;
    spec.id ??= newId();
    const response = await traceSubmit(spec, () => this.#enqueue(JSON.stringify(spec)));

    // Only this client's own retry can have repeated a generated ID.
    return isGenerated ? { ...response, duplicate: false } : response;
  }

  #enqueue(json: string): Promise<WireSubmitted> {
    this.#scheduleSending();
    const deadline = performance.now() + this.#transport.timeoutMs;
    return new Promise((resolve, reject) => this.#waiting.push({ json, deadline, failures: 0, resolve, reject }));
  }

  #scheduleSending(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      while (this.#waiting.length > 0 && this.#senders < CONCURRENT_REQUESTS) void this.#sendWaiting();
    });
  }

  // The delay does not occupy a sender, so that the jobs of a full queue do not hold up those of other queues.
  async #retryLater(submissions: Submission[]): Promise<void> {
    await backOff(Math.min(...submissions.map((submission) => ++submission.failures)));
    this.#waiting.push(...submissions);
    this.#scheduleSending();
  }

  async #sendWaiting(): Promise<void> {
    this.#senders++;
    while (this.#waiting.length > 0) await this.#send(this.#takeRequest());
    this.#senders--;
  }

  #takeRequest(): Submission[] {
    let [count, bytes] = [0, 0];
    for (const { json } of this.#waiting) {
      bytes += Buffer.byteLength(json);
      if (count === JOBS_PER_REQUEST || (count > 0 && bytes > BYTES_PER_REQUEST)) break;
      count++;
    }

    return this.#waiting.splice(0, count);
  }

  // Settles every submission or schedules its retry. Never throws.
  async #send(submissions: Submission[]): Promise<void> {
    try {
      const unsettled = await this.#post(submissions);
      if (unsettled.length > 0) void this.#retryLater(unsettled);
    } catch (error) {
      if (submissions.length > 1 && hasReason(error, ...CAUSED_BY_ONE_JOB)) {
        // Halve the request until the invalid job is alone, so that it does not fail the jobs of other callers.
        const half = submissions.length >> 1;
        await this.#send(submissions.slice(0, half));
        await this.#send(submissions.slice(half));
      } else {
        for (const submission of submissions) submission.reject(error);
      }
    }
  }

  // Returns the submissions that failed transiently and may be retried.
  async #post(submissions: Submission[]): Promise<Submission[]> {
    const { results } = await this.#transport.request<SubmitJobsResponse>("POST", "/v1/jobs:submit", {
      body: `{"jobs":[${submissions.map(({ json }) => json).join(",")}]}`,
      retryMs: Math.max(...submissions.map(({ deadline }) => deadline)) - performance.now(),
    });
    return submissions.filter((submission, index) => {
      const result = results[index];
      if (!result) throw new Error(`The cluster returned ${results.length} results for ${submissions.length} jobs.`);
      if ("submitted" in result) {
        submission.resolve(result.submitted);
        return false;
      }

      const error = new SchedError(result.error);
      const isRetried = error.transient && performance.now() < submission.deadline;
      if (!isRetried) submission.reject(error);
      return isRetried;
    });
  }
}

// A UUIDv7 starts with a timestamp, which allows searching for jobs by ID prefix.
function newId(): string {
  const time = Date.now().toString(16).padStart(12, "0");
  return `${time.slice(0, 8)}-${time.slice(8)}-7${randomUUID().slice(15)}`;
}
