// The Node.js driver of outbox.py, which describes its output.
import { EventEmitter, once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { Sched } from "../../clients/node/dist/index.js";
import pg from "../../clients/node/node_modules/pg/lib/index.js";

const [TRANSACTIONS, STARTS, CONNECTIONS, SECONDS] = [2_000, 100, 8, 5];

const sched = new Sched({ logger: new console.Console(process.stderr) });
const starts = new EventEmitter();
const probe = sched.job("probe", { queue: "node" }, () => void starts.emit("start", performance.now()));

// Returns the time at which the commit began.
async function transact(client, queue) {
  await client.query("BEGIN");
  await client.query("INSERT INTO orders VALUES (1)");
  if (queue) await sched.in(client).submit(probe, undefined, { queue });
  const committing = performance.now();
  await client.query("COMMIT");
  return committing;
}

async function drain(client) {
  while ((await client.query("SELECT FROM sched_outbox LIMIT 1")).rowCount > 0) await sleep(20);
}

async function writeUntil(client, end) {
  let count = 0;
  while ((await transact(client, "idle")) < end) count++;
  return count;
}

const clients = Array.from({ length: CONNECTIONS }, () => new pg.Client(process.argv[2]));
await Promise.all(clients.map((client) => client.connect()));
const [first, times] = [clients[0], { plain: [], outbox: [], direct: [], relayed: [] }];
for (let i = 0; i < 2 * TRANSACTIONS; i++) {
  const start = performance.now();
  await transact(first, i % 2 ? "idle" : undefined);
  times[i % 2 ? "outbox" : "plain"].push(performance.now() - start);
}

await drain(first);
const worker = sched.startWorker();
for (let i = 0; i < 2 * STARTS; i++) {
  // The relay becomes idle, and the commit has a random distance from its next read.
  if (i % 2) await sleep(200 + 100 * Math.random());
  const [started, now] = [once(starts, "start"), performance.now()];
  const start = i % 2 ? await transact(first, "node") : await probe.submit().then(() => now);
  times[i % 2 ? "relayed" : "direct"].push((await started)[0] - start);
}

await worker.stop();
const start = performance.now();
const counts = await Promise.all(clients.map((client) => writeUntil(client, start + SECONDS * 1_000)));
await drain(first);
const rate = (counts.reduce((a, b) => a + b) * 1_000) / (performance.now() - start);
console.log(JSON.stringify({ ...times, rate }));
await Promise.all(clients.map((client) => client.end()));
