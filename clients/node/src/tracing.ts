// Creates the same spans as the .NET SDK, if the application has installed @opentelemetry/api.

import { createRequire } from "node:module";
import type * as OpenTelemetry from "@opentelemetry/api";
import { MAX_HEADER_BYTES, MAX_HEADERS } from "./contract.js";
import { messageOf, RateLimited, Snooze } from "./errors.js";
import type { WireJobSpec, WireLease } from "./wire.js";

const api = loadApi();
const tracer = api?.trace.getTracer("schedclient");

/** Runs `submit` in a producer span, after adding the span's context to the job's headers. */
export function traceSubmit<T>(spec: WireJobSpec, submit: () => Promise<T>): Promise<T> {
  if (!api || !tracer) return submit();
  const attributes = attributesOf("submit", "send", spec.queue, spec);
  const span = tracer.startSpan(`submit ${spec.type}`, { kind: api.SpanKind.PRODUCER, attributes });
  const carrier: Record<string, string> = {};
  api.propagation.inject(api.trace.setSpan(api.context.active(), span), carrier);

  // Duplicate detection ignores only these two headers, so baggage would break idempotent submissions.
  const { traceparent, tracestate } = carrier;
  if (traceparent && !spec.headers?.traceparent) {
    const headers = { ...spec.headers, traceparent, ...(tracestate && { tracestate }) };
    if (isWithinLimits(headers)) spec.headers = headers;
  }

  return endAfter(span, submit);
}

/** Runs a handler in a consumer span that continues the trace of the submission. A suspended job has not failed. */
export function traceRun<T>(job: WireLease, queue: string, run: () => Promise<T>, suspended: () => boolean) {
  if (!api || !tracer) return run();
  const parent = api.propagation.extract(api.ROOT_CONTEXT, job.headers ?? {});
  const attributes = attributesOf("run", "process", queue, job);
  attributes["sched.job.attempt"] = job.attempt;
  const options = { kind: api.SpanKind.CONSUMER, attributes };
  return tracer.startActiveSpan(`run ${job.type}`, options, parent, (span) => endAfter(span, run, suspended));
}

function endAfter<T>(span: OpenTelemetry.Span, operation: () => Promise<T>, suspended = () => false): Promise<T> {
  return span.isRecording() ? recordUntilEnd(span, operation, suspended) : operation();
}

async function recordUntilEnd<T>(
  span: OpenTelemetry.Span,
  operation: () => Promise<T>,
  suspended: () => boolean,
): Promise<T> {
  try {
    return await operation();
  } catch (error) {
    if (api && !(error instanceof Snooze || error instanceof RateLimited || suspended()))
      span.setStatus({ code: api.SpanStatusCode.ERROR, message: messageOf(error) });
    throw error;
  } finally {
    span.end();
  }
}

function attributesOf(
  name: string,
  type: string,
  queue: string,
  job: { id?: string; type: string },
): OpenTelemetry.Attributes {
  return {
    "messaging.system": "sched",
    "messaging.operation.name": name,
    "messaging.operation.type": type,
    "messaging.destination.name": queue,
    "messaging.message.id": job.id,
    "sched.job.type": job.type,
  };
}

function isWithinLimits(headers: Record<string, string>): boolean {
  const entries = Object.entries(headers);
  return entries.length <= MAX_HEADERS && Buffer.byteLength(entries.flat().join("")) <= MAX_HEADER_BYTES;
}

// A dynamic import would need top-level await, which prevents CommonJS applications from requiring this package.
function loadApi(): typeof OpenTelemetry | undefined {
  try {
    return createRequire(import.meta.url)("@opentelemetry/api");
  } catch {
    return undefined;
  }
}
