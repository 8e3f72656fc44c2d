// The jobs and batches that a job waits for: its dependencies, its children, or the targets of a wait.
import type { JobDefinition } from "./definition.js";
import { decodeResult } from "./json.js";
import { type Converter, list, nonEmptyText, type Optional, type Schema } from "./validation.js";
import type { WireTarget } from "./wire.js";

/** 1 to 100 distinct jobs and batches of the namespace. See docs/develop/combining-jobs.md. */
export type WaitTargets = Optional<{
  /** IDs or handles. */
  jobs: readonly (string | { readonly id: string })[];
  /** The names of batches that are no longer open. */
  batches: readonly string[];
}>;

/** A `FAILED` target can still succeed after a requeue. A `GONE` target has failed and is no longer retained. */
export type TargetStatus = "PENDING" | "SUCCEEDED" | "FAILED" | "CANCELLED" | "EXPIRED" | "DELETED" | "GONE";

/** A job or batch that a job waits for. Exactly one of `job` (an ID) and `batch` (a name) is set. */
export interface WaitTarget {
  job: string | undefined;
  batch: string | undefined;
  status: TargetStatus;
}

/** A job or batch at the end of a wait. */
export interface AwaitedTarget extends WaitTarget {
  /** The last error of a job that has not succeeded. */
  error: string | undefined;
  /**
   * Returns the job's result. Pass its definition to get a typed result.
   *
   * @throws {Error} The target is a batch, or has not succeeded.
   * @throws {ResultError} The job was deleted, or its result exceeds 256 KiB or is not JSON.
   */
  result<Result = unknown>(definition?: JobDefinition<never, Result>): Result;
}

/** How a wait ended. */
export interface WaitOutcome {
  /** The jobs and then the batches, in their order. */
  targets: AwaitedTarget[];
  /** Whether some targets are still `PENDING`. */
  timedOut: boolean;
}

/** How a child finished. */
export interface ChildOutcome<Result = unknown> {
  id: string;
  /** The child's position in its group, from 0. */
  index: number;
  /** Never `PENDING`. `FAILED` means that the child is `DEAD` or `UNKNOWN`. */
  status: TargetStatus;
  succeeded: boolean;
  /** The start of the last error of a child that has not succeeded. */
  error: string | undefined;
  /**
   * Returns the child's result. A result that exceeded 256 KiB or was not JSON fails the parent permanently.
   *
   * @throws {ChildFailed} The child has not succeeded.
   */
  result(): Result;
}

export const jobId: Converter<string> = (value, path) =>
  nonEmptyText((value as { id?: unknown } | null)?.id ?? value, path);

export const WAIT_TARGETS = { jobs: list(jobId), batches: list(nonEmptyText) } satisfies Schema<WaitTargets>;

export function waitTargetOf({ job, batch, status }: WireTarget): WaitTarget {
  return { job, batch, status: status.replace(/^TARGET_/, "") as TargetStatus };
}

export function awaitedTargetOf(wire: WireTarget): AwaitedTarget {
  const target = { ...waitTargetOf(wire), error: wire.error };
  const { job: id, batch, status, error = "" } = target;
  return {
    ...target,
    result: <Result>() => {
      if (id === undefined) throw new Error(`Batch '${batch}' has no result. Only jobs have results.`);
      if (status !== "SUCCEEDED") throw new Error(`Job '${id}' has no result: it is ${status}. ${error}`.trimEnd());
      return decodeResult({ ...wire, id, deleted: wire.result_deleted ?? false }) as Result;
    },
  };
}
