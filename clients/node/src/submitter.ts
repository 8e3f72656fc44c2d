import { randomUUID } from "node:crypto";
// Unlike the global function, a test's fake timers do not replace this one.
import { setImmediate } from "node:timers";
import { MAX_JOBS_PER_REQUEST } from "./contract.js";
import { Deadline } from "./deadline.js";
import { hasReason, NOT_FOUND, SchedError } from "./errors.js";
import { bodyOf, countThatFits } from "./splitting.js";
import { traceSubmit } from "./tracing.js";
import { backOff, newCallId, type Transport } from "./transport.js";
import type { WireError, WireJobSpec, WireSubmitted } from "./wire.js";

// Further submissions wait and share the next request, so requests grow with the load.
const CONCURRENT_REQUESTS = 4;

// One job can cause the cluster to reject a whole request for these reasons.
const CAUSED_BY_ONE_JOB = [
  "INVALID_FIELD",
  "MESSAGE_TOO_LARGE",
  "PAYLOAD_TOO_LARGE",
  "PERMISSION_DENIED",
  "REQUEST_TOO_LARGE",
  "UNKNOWN_FIELD",
];

// The gRPC codes of a limit or an unknown outcome: UNKNOWN, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED and INTERNAL.
const RESUBMITTABLE = [2, 4, 8, 13];

interface Submission {
  spec: WireJobSpec;
  json: string;
  /**
   * The `submitMany` call of the job: for each job that was not created, the error that its dependents get, and the
   * error that has stopped the call.
   */
  call: { dependencyErrors: Map<string, unknown>; failure?: unknown } | undefined;
  deadline: Deadline;
  failures: number;
  /** The call ID of the job's first request. Its retries keep it, and so get the cluster's first answer. */
  callId?: string;
  /** The cluster's transient rejection of the job, while the job waits for its retry. */
  rejection?: SchedError | undefined;
  isSettled: boolean;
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
  submit(spec: WireJobSpec): Promise<WireSubmitted> {
    this.#scheduleSending();
    return this.#enqueue(spec, this.#waiting, Deadline.after(this.#transport.timeoutMs));
  }

  /** Like `submit` for each job, but sends the jobs in order, one request at a time. */
  submitMany(specs: WireJobSpec[]): Promise<WireSubmitted>[] {
    const queue: Submission[] = [];

    // A job does not time out while it waits for its request.
    const [deadline, call] = [Deadline.forRetries(Infinity), { dependencyErrors: new Map<string, unknown>() }];
    const responses = specs.map(async (spec) => this.#enqueue(spec, queue, deadline, call));
    void this.#sendInOrder(queue);
    return responses;
  }

  /** Completes `spec`, and passes its JSON and ID to `send`, within the job's span. The outbox stores that JSON. */
  serialize<T>(spec: WireJobSpec, send: (json: string, id: string) => Promise<T>): Promise<T> {
    const id = spec.id ?? newId();
    spec.id = id;
    return traceSubmit(spec, () => send(JSON.stringify(spec), id));
  }

  /** Applies the codec, once. So a job whose ID is generated later needs no fingerprint. */
  async encode(specs: WireJobSpec[]): Promise<WireJobSpec[]> {
    const encoded: WireJobSpec[] = [];
    for (const spec of specs) encoded.push(await this.#transport.encoder.encodeJob(spec, spec.id));
    return encoded;
  }

  #enqueue(
    spec: WireJobSpec,
    queue: Submission[],
    deadline: Deadline,
    call?: Submission["call"],
  ): Promise<WireSubmitted> {
    const isGenerated = spec.id === undefined;
    return this.serialize(spec, (json) => {
      return new Promise<WireSubmitted>((resolve, reject) => {
        const submission: Submission = {
          spec,
          json,
          call,
          deadline,
          failures: 0,
          isSettled: false,
          resolve: (response) => {
            clearTimeout(timer);

            // Only this client's own retry can have repeated a generated ID.
            resolve(isGenerated && response.duplicate ? { ...response, duplicate: false } : response);
          },
          reject: (error) => {
            clearTimeout(timer);
            reject(error);
          },
        };
        queue.push(submission);

        // The job can also time out while it waits for a sender, or in a request that it shares with a later call.
        const timer = deadline.startTimer((error) => fail(submission, submission.rejection ?? error));
      });
    });
  }

  #scheduleSending(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      while (this.#waiting.length > 0 && this.#senders < CONCURRENT_REQUESTS) void this.#sendWaiting();
    });
  }

  // The delay does not occupy a sender, so that the rejected jobs do not hold up other jobs.
  async #retryLater(submissions: Submission[]): Promise<void> {
    await backOffFor(submissions);
    this.#waiting.push(...submissions);
    this.#scheduleSending();
  }

  async #sendWaiting(): Promise<void> {
    this.#senders++;
    while (this.#waiting.length > 0) await this.#send(takeRequest(this.#waiting));
    this.#senders--;
  }

  async #sendInOrder(queue: Submission[]): Promise<void> {
    while (queue.length > 0) {
      const request = takeRequest(queue);
      const deadline = Deadline.after(this.#transport.timeoutMs);
      for (const submission of request) submission.deadline = deadline;
      await this.#send(request);
    }
  }

  // Settles every submission, or schedules the retry of unordered submissions. Never throws.
  async #send(request: Submission[]): Promise<void> {
    const submissions = request.filter(maySend);
    if (submissions.length === 0) return;
    try {
      const unsettled = await this.#post(submissions);
      if (unsettled[0]?.call) await backOffFor(unsettled).then(() => this.#send(unsettled));
      else if (unsettled.length > 0) void this.#retryLater(unsettled);
    } catch (error) {
      if (submissions.length > 1 && mayBeCausedBySharing(error)) {
        // Halve the request until the invalid job is alone, so that it does not fail the jobs of other callers.
        const half = submissions.length >> 1;
        await this.#send(submissions.slice(0, half));
        await this.#send(submissions.slice(half));
      } else {
        for (const submission of submissions) fail(submission, error);
      }
    }
  }

  // Returns the submissions that failed transiently and may be retried.
  async #post(request: Submission[]): Promise<Submission[]> {
    let submissions = request;
    const callId = request[0]?.callId ?? newCallId();
    for (const submission of request) submission.callId = callId;
    const { results } = await this.#transport.request<SubmitJobsResponse>("POST", "/v1/jobs:submit", {
      // A retry omits the jobs whose callers have received a timeout.
      body: bodyOf(() => {
        submissions = submissions.filter(({ isSettled }) => !isSettled);
        for (const submission of submissions) submission.rejection = undefined;
        return `{"jobs":[${submissions.map(({ json }) => json).join(",")}]}`;
      }, request.length),
      deadline: latestDeadline(request),
      callId,
      isAlone: true,
    });
    return submissions.filter((submission, index) => {
      const result = results[index];
      if (!result) throw new Error(`The cluster returned ${results.length} results for ${submissions.length} jobs.`);
      if ("submitted" in result) {
        submission.resolve(result.submitted);
        return false;
      }

      const error = new SchedError(result.error);
      const isRetried = error.transient && submission.deadline.allowsRetry;
      if (isRetried) submission.rejection = error;
      else fail(submission, error);
      return isRetried;
    });
  }
}

function takeRequest(queue: Submission[]): Submission[] {
  const count = countThatFits(queue, MAX_JOBS_PER_REQUEST);
  const other = queue.findIndex(({ callId }, index) => index === count || callId !== queue[0]?.callId);
  return queue.splice(0, other < 0 ? count : other);
}

function backOffFor(submissions: Submission[]): Promise<void> {
  const failures = Math.min(...submissions.map((submission) => ++submission.failures));
  return backOff(failures, undefined, latestDeadline(submissions));
}

function latestDeadline(submissions: Submission[]): Deadline {
  return submissions.map(({ deadline }) => deadline).reduce((a, b) => (a.retryUntil > b.retryUntil ? a : b));
}

// If the caller may submit the job again, the error also stops its `submitMany` call. Later jobs would overtake the
// job, and an unreachable cluster would cost one timeout per request.
function fail(submission: Submission, error: unknown): void {
  const { call, reject } = submission;
  submission.isSettled = true;
  failDependents(submission, canResubmit(error) ? error : undefined);
  if (call && canResubmit(error)) call.failure ??= error;
  reject(error);
}

// In a request without this job, the cluster would let an older job with the same ID take its place as a dependency.
function failDependents({ spec, call }: Submission, error?: unknown): void {
  if (!call) return;
  const id = spec.batch ? `${spec.batch}/${spec.id}` : `${spec.id}`;
  const message = `Cannot wait for job '${id}', because it was rejected earlier in this call. Fix that job first.`;
  call.dependencyErrors.set(
    id,
    error ?? new SchedError({ code: NOT_FOUND, message, reason: "JOB_NOT_FOUND", metadata: { id } }),
  );
}

// An error without a reason is a proxy's, which may reject a request's size or content with any status.
function mayBeCausedBySharing(error: unknown): boolean {
  return hasReason(error, ...CAUSED_BY_ONE_JOB) || (error instanceof SchedError && !error.reason && !error.transient);
}

function canResubmit(error: unknown): boolean {
  if (!(error instanceof SchedError)) return true;
  return error.transient || (RESUBMITTABLE.includes(error.code) && error.reason !== "MESSAGE_TOO_LARGE");
}

// Fails a job that has no time left for its retry, whose call has stopped, or whose dependency has failed.
function maySend(submission: Submission): boolean {
  const { spec, call, rejection, deadline } = submission;
  const dependencyError = spec.after?.jobs?.map((id) => call?.dependencyErrors.get(id)).find(Boolean);
  const isStopped = !deadline.allowsRetry || call?.failure;
  const error = dependencyError ?? (isStopped ? (rejection ?? call?.failure) : undefined);
  if (error) fail(submission, error);
  return !submission.isSettled;
}

// A UUIDv7 starts with a timestamp, so IDs sort by their creation time.
function newId(): string {
  const time = Date.now().toString(16).padStart(12, "0");
  return `${time.slice(0, 8)}-${time.slice(8)}-7${randomUUID().slice(15)}`;
}
