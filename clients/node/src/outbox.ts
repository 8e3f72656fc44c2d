import { type DefinitionServices, JobDefinition, specsOf, withUniqueKey } from "./definition.js";
import { SchedError } from "./errors.js";
import { JobHandle, type JobRef } from "./handle.js";
import type { JobTemplate, PreparedJob, SetOptions, SubmitOptions } from "./options.js";
import { type OutboxTransaction, TransactionWriter } from "./outbox-transaction.js";
import type { ScheduleOptions } from "./schedule-options.js";
import { changeRequest, type DeleteScheduleOptions } from "./schedules.js";
import { Transport } from "./transport.js";
import { invalid, nonEmptyText } from "./validation.js";
import type { WireError } from "./wire.js";

/** What an outbox needs from its client. */
export interface OutboxServices extends DefinitionServices {
  definitionOf(type: string): JobDefinition<unknown, unknown>;
  scheduleToPut(name: string, job: JobTemplate | string, options: ScheduleOptions): Promise<object>;
}

type Kind = keyof typeof DIRECT_REQUESTS;

// The path and the body with which the test mode records each kind of operation.
const DIRECT_REQUESTS = {
  submit: (job: object) => ["/v1/jobs:submit", { jobs: [job] }],
  cancel_by_unique_key: (cancellation: object) => ["/v1/unique-keys:cancel", { cancellations: [cancellation] }],
  put_schedule: (schedule: object) => ["/v1/schedules", { schedules: [schedule] }],
  delete_schedule: (request: object) => ["/v1/schedules:delete", request],
  signal: ({ id = "", ...signal }: { id?: string }) => [`/v1/jobs/${encodeURIComponent(id)}:signal`, signal],
} satisfies Record<string, (request: object) => [string, object]>;

// Looking for late rows reads the table, so each client does it only this often.
const RELAY_CHECK_MS = 60_000;
const nextRelayChecks = new WeakMap<Transport, number>();

/**
 * Records operations in a PostgreSQL transaction. `schedctl outbox relay` sends them to the cluster if and only if the
 * transaction commits. Await each call before the commit. See docs/develop/outbox.md.
 *
 * Invalid options throw `TypeError`. The database's errors pass through, such as for a payload above 256 KiB. An
 * operation that the cluster rejects after the commit stays in the table, and the client logs a warning.
 */
export class Outbox {
  readonly #services: OutboxServices;
  readonly #writer: TransactionWriter | undefined;

  constructor(services: OutboxServices, transaction: OutboxTransaction) {
    this.#services = services;
    this.#writer = Transport.standIn ? undefined : new TransactionWriter(transaction);
  }

  /** Records a job, and returns its ID. The cluster knows the ID only after the relay has sent the job. */
  submit<Payload>(job: JobDefinition<Payload, unknown>, payload: Payload, options?: SubmitOptions): Promise<string>;
  submit(type: string, payload?: unknown, options?: SubmitOptions): Promise<string>;
  async submit(job: JobDefinition<unknown, unknown> | string, payload?: unknown, options: SubmitOptions = {}) {
    const definition = typeof job === "string" ? this.#services.definitionOf(job) : job;
    if (!(definition instanceof JobDefinition)) invalid("The job", "a job definition or a job type", job);
    const [id] = await this.submitMany([definition.prepare(payload, options)]);
    return id;
  }

  /** Records prepared jobs in order, with one statement, and returns their IDs. */
  async submitMany(jobs: Iterable<PreparedJob>): Promise<string[]> {
    const specs = specsOf(this.#services, jobs);
    const { submitter, transport } = this.#services;
    const ids: string[] = [];
    const requests = specs.map(async (spec, index) =>
      submitter.serialize(await transport.encoder.encodeJob(spec, spec.id), async (json, id) => {
        ids[index] = id;
        return json;
      }),
    );
    await this.#write("submit", requests);
    return ids;
  }

  /** Records a job that replaces the waiting job of a unique key. A key's operations take effect in commit order. */
  setByUniqueKey<Payload>(
    uniqueKey: string,
    job: JobDefinition<Payload, unknown>,
    payload: Payload,
    options?: SetOptions,
  ): Promise<string>;
  setByUniqueKey(uniqueKey: string, type: string, payload?: unknown, options?: SetOptions): Promise<string>;
  async setByUniqueKey(uniqueKey: string, job: unknown, payload?: unknown, options: SetOptions = {}) {
    return this.submit(job as string, payload, withUniqueKey(uniqueKey, options));
  }

  /** Records the cancellation of a unique key's waiting job and running job, if there are any. */
  async cancelByUniqueKey(uniqueKey: string): Promise<void> {
    await this.#writeOne("cancel_by_unique_key", { unique_key: nonEmptyText(uniqueKey, "The unique key") });
  }

  /** Records `Sched.putSchedule`. Its times are checked after the commit, so check a user's with `previewSchedule`. */
  async putSchedule(name: string, job: JobTemplate | string, options: ScheduleOptions): Promise<void> {
    await this.#writeOne("put_schedule", this.#services.scheduleToPut(name, job, options));
  }

  /** Records `Sched.deleteSchedule`. */
  async deleteSchedule(name: string, options: DeleteScheduleOptions = {}): Promise<void> {
    await this.#writeOne("delete_schedule", changeRequest("delete", name, options));
  }

  /**
   * Records `Sched.signal`. The relay sends it after the job, and discards it with a warning if it is too late. A client
   * with a codec needs the job's fairness key in `options.key`, or `""` if it has none.
   */
  async signal(id: JobRef, name: string, ...rest: [value?: unknown, options?: { key?: string }]): Promise<void> {
    const [job, key] = [JobHandle.of(this.#services.transport, id), rest[1]?.key];
    if (this.#services.transport.encoder.hasCodec && typeof key !== "string") {
      invalid("options.key", 'the fairness key of the job, or "", because the codec needs it', key);
    }

    const value: [value?: unknown] = rest.length > 0 ? [rest[0]] : [];
    const request = job.signalRequest(name, value, key).then((signal) => ({ ...signal, id: job.id }));
    await this.#writeOne("signal", request);
  }

  #writeOne(kind: Kind, request: object | Promise<object>): Promise<void> {
    return this.#write(kind, [Promise.resolve(request).then((ready) => JSON.stringify(ready))]);
  }

  async #write(kind: Kind, pending: Promise<string>[]): Promise<void> {
    const { transport } = this.#services;
    const [writer, ready] = [this.#writer, Promise.all(pending)];
    if (!writer) return recordInTestMode(transport, kind, await ready);

    // A failure is thrown below, in its turn.
    ready.catch(() => {});
    await writer.inTurn(async (id) => {
      const operations = this.#format(kind, await ready);
      const warning = await writer.add(id, operations, namespaceOf(transport), isRelayCheckDue(transport));
      if (warning) transport.client.logger.warn(warning);
    });
  }

  #format(kind: Kind, requests: string[]): string {
    // The relay declares the ordered queues, because an operation would otherwise create them unordered.
    const queues = [...this.#services.transport.orderings].map(([name, ordering]) => ({ name, ordering }));
    const declares = queues.length > 0 && (kind === "submit" || kind === "put_schedule");
    const ordering = declares ? `,"declare_ordering":${JSON.stringify({ queues })}` : "";
    return `[${requests.map((request) => `{"${kind}":${request}${ordering}}`).join(",")}]`;
  }
}

function namespaceOf(transport: Transport): string {
  if (transport.namespace || !transport.credentials.readToken()) return transport.namespace || "default";
  throw new Error("The outbox cannot look up the API token's namespace. Set the option namespace or SCHED_NAMESPACE.");
}

function isRelayCheckDue(transport: Transport): boolean {
  const now = performance.now();
  if (now < (nextRelayChecks.get(transport) ?? now)) return false;
  nextRelayChecks.set(transport, now + RELAY_CHECK_MS);
  return true;
}

async function recordInTestMode(transport: Transport, kind: Kind, requests: string[]): Promise<void> {
  for (const request of requests) {
    const [path, body] = DIRECT_REQUESTS[kind](JSON.parse(request));
    const { results } = await transport.request<{ results?: { error?: WireError }[] }>("POST", path, { body });
    if (results?.[0]?.error) throw new SchedError(results[0].error);
  }
}
