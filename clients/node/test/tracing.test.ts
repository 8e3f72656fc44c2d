import assert from "node:assert/strict";
import { it } from "node:test";
import { context, propagation, SpanKind, SpanStatusCode, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { W3CTraceContextPropagator } from "@opentelemetry/core";
import { BasicTracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace-base";
import { Fail } from "schedclient";
import { connect, work } from "./support.js";

const exporter = new InMemorySpanExporter();
trace.setGlobalTracerProvider(new BasicTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }));
context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
propagation.setGlobalPropagator(new W3CTraceContextPropagator());

it("each handler continues the trace of its own submission", async (t) => {
  const { sched } = await connect();
  const job = sched.job("t", { headers: { h: "1" } }, (fails: boolean) => {
    if (fails) throw new Fail("no");
    return trace.getActiveSpan()?.spanContext().traceId;
  });
  work(t, sched);
  const inTrace = (fails: boolean) =>
    trace.getTracer("test").startActiveSpan("request", async (span) => {
      const handle = await job.submit(fails);
      await handle.wait();
      return { handle, traceId: span.spanContext().traceId };
    });

  const [good, bad] = await Promise.all([inTrace(false), inTrace(true)]);

  assert.equal(await good.handle.result(), good.traceId);
  const spans = exporter.getFinishedSpans().filter((span) => span.spanContext().traceId === bad.traceId);
  const [submit, run] = ["submit t", "run t"].map((name) => spans.find((span) => span.name === name));
  assert.deepEqual([submit?.kind, run?.kind], [SpanKind.PRODUCER, SpanKind.CONSUMER]);
  assert.equal(run?.parentSpanContext?.spanId, submit?.spanContext().spanId);
  assert.deepEqual([run?.status.code, run?.attributes["messaging.message.id"]], [SpanStatusCode.ERROR, bad.handle.id]);
});

it("the trace context breaks neither idempotency nor the header limit", async () => {
  const job = (await connect()).sched.job("t");
  const headers = Object.fromEntries(Array.from({ length: 32 }, (_, index) => [`h${index}`, "1"]));

  await job.submit(undefined, { headers });
  await job.submit(undefined, { id: "1" });

  assert.equal((await job.submit(undefined, { id: "1" })).duplicate, true);
});
