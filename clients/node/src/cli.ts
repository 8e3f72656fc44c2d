#!/usr/bin/env node
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import type { Sched } from "./client.js";
import { messageOf } from "./errors.js";
import type { Duration } from "./validation.js";

const USAGE = `Usage: schedclient FILE [OPTIONS]

Runs a worker for the Sched object that FILE exports.

  --concurrency N              Concurrent jobs per queue. Default: 4.
  --queue NAME                 A queue to poll. Repeatable. Default: the queues of all handlers.
  --shutdown-timeout DURATION  How long running jobs may take after SIGTERM. Default: 20s.`;

function exitWithUsage(problem: string): never {
  console.error(`${problem}\n\n${USAGE}`);
  process.exit(2);
}

function orUsage<T>(operation: () => T): T {
  try {
    return operation();
  } catch (error) {
    return exitWithUsage(messageOf(error));
  }
}

const { values, positionals } = orUsage(() =>
  parseArgs({
    allowPositionals: true,
    options: {
      concurrency: { type: "string" },
      queue: { type: "string", multiple: true },
      "shutdown-timeout": { type: "string" },
      help: { type: "boolean", short: "h" },
    },
  }),
);
if (values.help) {
  console.log(USAGE);
  process.exit(0);
}

const [file, ...others] = positionals;
if (!file || others.length > 0) exitWithUsage("Pass exactly one file.");
const exported = await import(pathToFileURL(file).href);

// The exports of a CommonJS file are in `default`. A bundle has its own copy of the class, so instanceof would fail.
const sched = Object.values<Sched | undefined>({ ...exported.default, ...exported }).find(
  (value) => typeof value?.runWorker === "function",
);
if (!sched) exitWithUsage(`${file} exports no Sched object. Write: export const sched = new Sched();`);

await orUsage(() =>
  sched.runWorker({
    concurrency: values.concurrency === undefined ? undefined : Number(values.concurrency),
    queues: values.queue,
    shutdownTimeout: values["shutdown-timeout"] as Duration | undefined,
  }),
);
