import { randomBytes } from "node:crypto";
import { JobHandle } from "./handle.js";
import { encodePayload } from "./json.js";
import { schedulePath } from "./schedules.js";
import type { Transport } from "./transport.js";
import { fields, nonEmptyText } from "./validation.js";
import type { WireJobSpec, WireSubmitted } from "./wire.js";

export interface TriggerOptions<Payload = unknown> {
  /** Replaces the schedule's payload for this run. Default: the stored payload. */
  payload?: Payload | undefined;
  /** An idempotency key of up to 128 characters, such as a UUID. Default: a new ID. */
  operationId?: string | undefined;
}

const triggerOptions = fields({ payload: (value: unknown) => value, operationId: nonEmptyText });

/** Starts one run of a schedule. If `type` is given, the schedule must run jobs of that type. */
export async function trigger<Result>(
  transport: Transport,
  schedule: string,
  options: TriggerOptions,
  type?: string,
): Promise<JobHandle<Result>> {
  triggerOptions(options, "options");
  const path = schedulePath(schedule);

  // The run keeps the schedule's content type, which determines how its payload is encoded.
  const { job } = await transport.request<{ job: WireJobSpec }>("GET", path);
  if (type !== undefined && type !== job.type) {
    throw new TypeError(`The schedule '${schedule}' runs jobs of type '${job.type}', not '${type}'.`);
  }

  const { payload, payload_base64 } = encodePayload(options.payload, job.content_type ?? "");
  const id = options.operationId ?? randomBytes(8).toString("hex");
  const body = await transport.encoder.encodeJob({ payload, payload_base64, operation_id: id }, id, job.key);
  const run = await transport.request<WireSubmitted>("POST", `${path}:trigger`, { body });

  // Only this call's own retry can have used a generated ID.
  return new JobHandle(transport, options.operationId === undefined ? { ...run, duplicate: false } : run);
}
