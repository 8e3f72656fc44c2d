// One start of a handler, through the same code as in a worker.
import { ChildFailed, Fail } from "../errors.js";
import type { RunMiddleware } from "../middleware.js";
import type { WireAck, WireLease } from "../wire.js";
import { Attempt } from "../worker/attempt.js";
import { DeadlockDetector } from "../worker/deadlock-detector.js";
import { workerSettings } from "../worker/settings.js";
import type { RecordedJob } from "./jobs.js";
import { LeaseRecorder, type Recorder } from "./recorder.js";

export interface Ending {
  ack: WireAck;
  /** What stands for the ack of an unsuccessful attempt. */
  error: unknown;
  requests: LeaseRecorder;
}

let fencingToken = 0;

/** With `resumes`, the handler is stopped after each save, exactly as by a worker that is shutting down. */
export async function runAttempt(
  recorder: Recorder,
  job: RecordedJob,
  fields: Partial<WireLease>,
  resumes: boolean,
): Promise<Ending> {
  const { run_timeout: _, ...spec } = job.raw;
  const identity = { id: job.id, execution_id: job.executionId, fencing_token: `${++fencingToken}`, batch: job.batch };
  const { name, timeZone, fireTimeLocal } = job.schedule ?? {};
  const schedule = { schedule: name, time_zone: timeZone, scheduled_fire_time_local: fireTimeLocal };
  const lease = {
    ...spec,
    ...schedule,
    ...fields,
    ...identity,
    lease: `test.${fencingToken}.1`,
    has_saved: true,
  };
  const requests = new LeaseRecorder(recorder, job);
  recorder.leases.set(lease.lease, requests);

  let error: unknown;
  const trap: RunMiddleware = (_job, next) =>
    next().catch((thrown) => {
      error = thrown;
    });
  const { transport } = job;
  const middleware = [trap, ...transport.client.middleware];
  const services = { ...transport.client, transport, middleware, settings: workerSettings({}, [], false) };
  const attempt = new Attempt(
    {
      ...services,
      acks: { tryAck: async () => true },
      deadlockDetector: new DeadlockDetector(services),
      isStopping: () => resumes && requests.hasProgressed,
      onLostSlot: () => {},
    },
    job.queue,
    lease as WireLease,
  );
  const ack = await attempt.execute();
  await attempt.acknowledge(ack, async () => {});
  return { ack, error: errorOf(ack, error), requests };
}

// A mistake in the use of steps ends the attempt even if the handler catches it or throws something else.
function errorOf(ack: WireAck, thrown: unknown): unknown {
  if ("fail" in ack && !(thrown instanceof Fail || thrown instanceof ChildFailed)) {
    return new Fail(ack.fail, { cause: thrown });
  }

  return "retry" in ack && thrown === undefined ? new Error(ack.retry) : thrown;
}
