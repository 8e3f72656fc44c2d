// The jobs and batches that the test mode has recorded.
import { randomUUID } from "node:crypto";
import { decodePayload } from "../json.js";
import type { Transport } from "../transport.js";
import { milliseconds } from "../validation.js";
import type { WireAwaited, WireJobSpec, WireLease, WireTarget } from "../wire.js";

/** An assertion about jobs has failed, or the test mode cannot answer a call. */
export class SchedTestError extends Error {
  override readonly name = "SchedTestError";
}

declare const resultType: unique symbol;

/** A job as the cluster would have received it, after middleware and serialization. Unset options are undefined. */
export interface SubmittedJob<Payload = unknown, Result = unknown> {
  readonly id: string;
  readonly type: string;
  /** What the handler would receive. */
  readonly payload: Payload;
  readonly queue: string;
  readonly key: string | undefined;
  readonly priority: number | undefined;
  /** In milliseconds. */
  readonly delay: number | undefined;
  readonly due: Date | undefined;
  readonly uniqueKey: string | undefined;
  readonly maxAttempts: number | undefined;
  readonly headers: Readonly<Record<string, string>>;
  readonly labels: Readonly<Record<string, string>>;
  readonly batch: string | undefined;
  /** The job that has run this job as a child. */
  readonly parent: SubmittedJob | undefined;
  readonly onSuccess: SubmittedJob | undefined;
  readonly onDead: SubmittedJob | undefined;
  /** All fields, as in docs/reference/http-api.md. */
  readonly raw: Readonly<Record<string, unknown>>;
  readonly [resultType]?: Result;
}

/** A batch that the test has opened or added jobs to. */
export interface SubmittedBatch {
  readonly name: string;
  readonly jobs: readonly SubmittedJob[];
  readonly closed: boolean;
  readonly onSuccess?: SubmittedJob | undefined;
  readonly onFinish?: SubmittedJob | undefined;
}

export interface RecordedBatch extends SubmittedBatch {
  jobs: RecordedJob[];
  closed: boolean;
  onSuccess?: RecordedJob | undefined;
  onFinish?: RecordedJob | undefined;
}

export interface Group {
  hash: string;
  count: number;
  children: RecordedJob[];
}

/** A submitted job, with what a cluster would store about its progress. */
export class RecordedJob implements SubmittedJob {
  readonly id: string;
  readonly type: string;
  readonly batch: string | undefined;
  readonly onSuccess: RecordedJob | undefined;
  readonly onDead: RecordedJob | undefined;
  readonly executionId = randomUUID();
  readonly groups = new Map<string, Group>();
  readonly awaited: WireAwaited = {};
  parent: RecordedJob | undefined;
  /** For a schedule's run. Without a fire time, its first attempt uses the current time. */
  schedule: { name: string; timeZone: string; fireTimeLocal?: string } | undefined;
  outcome: WireTarget | undefined;

  constructor(
    readonly transport: Transport,
    public raw: WireJobSpec,
    readonly predecessor?: RecordedJob,
  ) {
    const followUp = (spec: unknown) =>
      spec ? new RecordedJob(transport, inherit(spec as WireJobSpec, raw, "queue", "key"), this) : undefined;
    this.id = `${raw.batch ? `${raw.batch}/` : ""}${raw.id ?? randomUUID()}`;
    this.type = raw.type;
    this.batch = predecessor?.batch ?? raw.batch;
    this.onSuccess = followUp(raw.on_success);
    this.onDead = followUp(raw.on_dead);
  }

  get payload(): unknown {
    return decodePayload(this.raw as unknown as WireLease);
  }

  get queue(): string {
    return this.raw.queue;
  }

  get key(): string | undefined {
    return this.raw.key;
  }

  get priority(): number | undefined {
    return this.raw.priority as number | undefined;
  }

  get delay(): number | undefined {
    return this.raw.delay === undefined ? undefined : milliseconds(this.raw.delay, "The delay");
  }

  get due(): Date | undefined {
    return this.raw.due === undefined ? undefined : new Date(this.raw.due as string);
  }

  get uniqueKey(): string | undefined {
    return this.raw.unique?.key;
  }

  get maxAttempts(): number | undefined {
    return (this.raw.retry as { max_attempts?: number } | undefined)?.max_attempts;
  }

  get headers(): Record<string, string> {
    return { ...this.raw.headers };
  }

  get labels(): Record<string, string> {
    return { ...(this.raw.labels as object | undefined) };
  }

  toString(): string {
    const followUps = Object.entries({ onSuccess: this.onSuccess, onDead: this.onDead })
      .map(([name, job]) => (job ? `, ${name}: ${job}` : ""))
      .join("");
    return `<${this.type} ${this.raw.payload ?? this.raw.payload_base64 ?? ""} in '${this.queue}'${followUps}>`;
  }

  // A failed assertion of a test runner would otherwise print the whole client.
  [Symbol.for("nodejs.util.inspect.custom")](): string {
    return this.toString();
  }
}

/** Returns a child or follow-up with the headers and the named fields of its origin, unless it sets its own. */
export function inherit(spec: WireJobSpec, origin: Partial<WireJobSpec>, ...names: string[]): WireJobSpec {
  const isInherited = (name: string) => names.includes(name) && (spec[name] ?? "") === "";
  const inherited = Object.fromEntries(Object.entries(origin).filter(([name]) => isInherited(name)));
  const merged = (name: "headers" | "labels") => origin[name] && { [name]: { ...origin[name], ...spec[name] } };
  return { ...spec, ...inherited, ...merged("headers"), ...merged("labels") };
}
