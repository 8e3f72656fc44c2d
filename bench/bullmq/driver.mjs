// The BullMQ load generator of 'make bench'. Usage: node driver.mjs REDIS_PORT
// It mirrors bench/drivers; bench/cluster/peers/DriverProtocol.cs describes the requests and responses.
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { Queue, Worker } from 'bullmq';
import { Redis } from 'ioredis';

const PAYLOAD_BYTES = 100;

// The same prime as in bench/cluster/StartTimeRecorder.cs, so that all systems get the same delays.
const DELAY_STRIDE_MS = 7919;

// "Parallelism and Concurrency" calls 100 to 300 a standard setting. The default of 1 would wait for an fsync per job.
const CONCURRENCY = 200;

// "Going to production": workers require maxRetriesPerRequest: null.
const connect = () => new Redis({ host: '127.0.0.1', port: Number(process.argv[2]), maxRetriesPerRequest: null });
const queue = new Queue('bench', { connection: connect() });
const now = () => performance.timeOrigin + performance.now();
const payload = (number, dueMs) => `${dueMs} ${number}`.padEnd(PAYLOAD_BYTES, 'x');
const range = (first, count) => Array.from({ length: count }, (_, i) => first + i);
const percentile = (values, share) => Float64Array.from(values).sort()[Math.ceil(share * values.length) - 1] ?? 0;
let starts = [];

// Jobs have no keys, because groups are a feature of the commercial BullMQ Pro.
async function submit({ callers, batchSize, maxJobs, maxSeconds, dueMs, jobsPerSecond, dueWithinMs }) {
  const start = now();
  let claimed = 0;
  let acknowledged = 0;

  // A job counts from its planned time even if it is submitted later, which avoids coordinated omission.
  async function pace(number) {
    const planned = start + (1000 * number) / jobsPerSecond;
    while (planned > now()) {
      await delay(planned - now());
    }

    return planned;
  }

  async function call() {
    while (now() - start < 1000 * maxSeconds && claimed < maxJobs) {
      const numbers = range(claimed, Math.min(batchSize, maxJobs - claimed));
      claimed += numbers.length;
      const planned = jobsPerSecond > 0 ? await pace(numbers[0]) : now();
      const due = dueMs || planned + ((numbers[0] * DELAY_STRIDE_MS) % Math.max(1, dueWithinMs));

      // The delay counts from the timestamp, so all jobs are due in the same millisecond.
      const timestamp = Date.now();
      const opts = dueMs || dueWithinMs ? { timestamp, delay: Math.max(0, Math.ceil(due - timestamp)) } : {};
      const jobs = numbers.map((number) => ({ name: 'noop', data: payload(number, due), opts }));
      await (batchSize > 1 ? queue.addBulk(jobs) : queue.add('noop', jobs[0].data, opts));
      acknowledged += jobs.length;
    }
  }

  await Promise.all(range(0, callers).map(call));
  return acknowledged;
}

const operations = {
  version: () => createRequire(import.meta.url)('bullmq/package.json').version,

  async work() {
    const handle = async (job) => {
      const dueMs = parseFloat(job.data);
      starts.push({ dueMs, latencyMs: now() - dueMs });
    };
    await new Worker(queue.name, handle, { connection: connect(), concurrency: CONCURRENCY }).waitUntilReady();
  },

  submit: ({ submission }) => submit(submission),

  async time({ submission }) {
    const end = now() + 1000 * submission.maxSeconds;
    const timesMs = [];
    do {
      const start = now();
      await queue.add('noop', payload(timesMs.length, submission.dueMs), { delay: submission.dueMs - Date.now() });
      timesMs.push(now() - start);
    } while (now() < end);

    return { count: timesMs.length, p50Ms: percentile(timesMs, 0.5) };
  },

  async schedule({ count, dueMs }) {
    const pattern = `${new Date(dueMs).getUTCSeconds()} * * * * *`;
    await Promise.all(range(0, count).map((number) =>
      queue.upsertJobScheduler(`schedule-${number}`, { pattern }, { name: 'noop', data: payload(number, dueMs) })));
  },

  count: () => queue.getJobCountByTypes('delayed', 'waiting', 'active', 'failed'),

  async wait({ count }) {
    while (starts.length < count) {
      await delay(10);
    }
  },

  starts({ window }) {
    const count = starts.length;
    const measured = starts.filter(({ dueMs }) => !window || (dueMs >= window.fromMs && dueMs < window.toMs));
    const seconds = [];
    for (const { dueMs, latencyMs } of window ? measured : []) {
      (seconds[Math.floor((dueMs - window.fromMs) / 1000)] ??= []).push(latencyMs);
    }

    starts = [];
    const latenciesMs = measured.map(({ latencyMs }) => latencyMs);
    const mediansMs = Object.values(seconds).map((second) => percentile(second, 0.5));
    return { count, p50Ms: percentile(latenciesMs, 0.5), p99Ms: percentile(latenciesMs, 0.99), mediansMs };
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  const request = JSON.parse(line);
  console.log(JSON.stringify((await operations[request.operation](request)) ?? true));
}

process.exit();
