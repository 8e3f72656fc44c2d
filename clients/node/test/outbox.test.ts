// The outbox, with a real PostgreSQL server and a real relay. SCHEDCTL is the path of schedctl.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { after, it, type TestContext } from "node:test";
import pg from "pg";
import { AesGcmCodec, type Outbox, Sched, type SchedOptions } from "schedclient";
import { SchedTest } from "schedclient/testing";
import { connect, eventually, type Json, PACKAGE, Program } from "./support.js";

const SCHEDCTL = process.env.SCHEDCTL ?? join(dirname(process.env.SCHEDD ?? ""), "schedctl");

// PostgreSQL does not run as root.
const USER = process.getuid?.() === 0 ? ["--reuid=postgres", "--regid=postgres", "--clear-groups"] : [];
const programs = `/usr/lib/postgresql/${readdirSync("/usr/lib/postgresql").sort().at(-1)}/bin`;
const directory = mkdtempSync(join(tmpdir(), "sched-pg-"));
chmodSync(directory, 0o777);
const initdb = [`${programs}/initdb`, "-D", "data", "-U", "postgres", "-A", "trust", "-E", "UTF8", "--no-sync"];
execFileSync("setpriv", [...USER, ...initdb], { cwd: directory });
const postgres = [`${programs}/postgres`, "-D", "data", "-k", directory, "-h", "", "-F"];
const server = spawn("setpriv", [...USER, ...postgres], { cwd: directory, stdio: "ignore" });

const DATABASE_URL = `postgresql://postgres@/postgres?host=${directory}`;
const pool = new pg.Pool({ connectionString: DATABASE_URL });
await eventually(() => pool.query("SELECT 1").catch(() => undefined));
execFileSync(SCHEDCTL, ["outbox", "install", "--database", DATABASE_URL]);

const { sched, namespace, client, read, list } = await connect();
const relay = spawn(SCHEDCTL, ["outbox", "relay", "--database", DATABASE_URL, "--namespace", namespace], {
  stdio: "inherit",
});

after(async () => {
  relay.kill("SIGKILL");
  await pool.end();
  server.kill("SIGTERM");
  await once(server, "exit");
  rmSync(directory, { recursive: true });
});

async function transact<T>(use: (outbox: Outbox) => Promise<T>, end = "COMMIT", own = sched): Promise<T> {
  const connection = await pool.connect();
  try {
    await connection.query("BEGIN");
    return await use(own.in(connection));
  } finally {
    await connection.query(end);
    connection.release();
  }
}

async function count(space: string): Promise<number> {
  return (await pool.query("SELECT FROM sched_outbox WHERE namespace = $1 AND rejected IS NULL", [space])).rows.length;
}

const KEY = Buffer.alloc(32);
const aes = () => new AesGcmCodec({ keys: { a: KEY }, currentKeyId: "a", fingerprintKey: KEY });
const relayed = () => eventually(async () => (await count(namespace)) === 0);
const idsIn = async (queue: string) => (await list(`queue=${queue}`)).map(({ id }: Json) => id).sort();

it("a job exists only after its commit", async () => {
  const job = sched.job<{ n: number }>("counted", { queue: "commit" });
  await transact((outbox) => outbox.submit(job, { n: 1 }), "ROLLBACK");
  const ids = await transact(async (outbox) => [await outbox.submit(job, { n: 2 }), await outbox.submit("counted")]);
  await relayed();

  assert.deepEqual(await idsIn("commit"), ids.sort());
  // @ts-expect-error The payload has the definition's type.
  void (() => sched.in(pool).submit(job, { n: "1" }));
});

it("a job equals its direct submission", async () => {
  const own = client();
  own.onSubmit((job) => ({ ...job, labels: { tenant: "zoë" } }));
  const options = { queue: "equal", key: "k", priority: 1, retryDelays: [1, "2m"] as const, onDead: own.prepare("x") };
  const jobs = [
    own.prepare("t", { a: "\\u0000 \0 😀 $1 ' ?" }, { ...options, id: "json" }),
    own.prepare("t", "a\0b", { ...options, id: "text", contentType: "text/plain" }),
    own.prepare("t", Buffer.alloc(250_000, 255), { ...options, id: "bytes" }),
  ];
  assert.deepEqual(await transact((outbox) => outbox.submitMany(jobs), "COMMIT", own), ["json", "text", "bytes"]);
  await relayed();

  // The cluster rejects a repeated ID unless the content is the same.
  assert.ok((await own.submitMany(jobs)).every(({ duplicate }) => duplicate));
});

it("keys, schedules and signals follow their last commit", async () => {
  const set = (outbox: Outbox) => outbox.setByUniqueKey("reminder", "t", 1, { delay: "1h" });
  await transact(set);
  const last = await transact(set);
  await transact((outbox) => outbox.signal(last, "approval", { by: "anna" }));
  await transact((outbox) => outbox.putSchedule("digest", "t", { cron: "0 8 1 1 *", timeZone: "Europe/Berlin" }));
  await transact((outbox) => outbox.cancelByUniqueKey("reminder"), "ROLLBACK");
  await relayed();
  const job = await sched.findByUniqueKey("reminder");
  assert.deepEqual([job?.id, job?.signals], [last, ["approval"]]);
  assert.equal((await read("schedules/digest")).time_zone, "Europe/Berlin");

  await transact((outbox) => Promise.all([outbox.cancelByUniqueKey("reminder"), outbox.deleteSchedule("digest")]));
  await relayed();
  assert.equal((await sched.get(last)).state, "CANCELLED");
  await assert.rejects(sched.getSchedule("digest"), { reason: "SCHEDULE_NOT_FOUND" });
});

it("a client with a codec records only encoded values", async () => {
  const own = client({ codec: aes() });
  const job = own.prepare("t", "secret", { id: "encoded", key: "k", onDead: own.prepare("t", "secret") });
  const record = async (outbox: Outbox) => {
    await outbox.submitMany([job]);
    await outbox.putSchedule("encoded", own.prepare("t", "secret"), { manual: true });
    await assert.rejects(outbox.signal("encoded", "go", "secret"), /options.key/);
    await outbox.signal("encoded", "go", "secret", { key: "k" });
  };
  await transact(record, "COMMIT", own);
  await relayed();

  const stored = [await read("jobs/encoded"), await read("schedules/encoded")];
  assert.doesNotMatch(JSON.stringify(stored), /secret/);
  assert.equal(stored[0].signals.length, 1);
  assert.ok((await own.submitMany([job]))[0]?.duplicate);
  await own.signal("encoded", "go", "secret");
});

it("a client with a codec returns the IDs of its jobs", async () => {
  const record = async (outbox: Outbox) => [
    await outbox.submit("t", 1, { queue: "ids" }),
    await outbox.setByUniqueKey("ids", "t", 1, { queue: "ids" }),
  ];
  const ids = await transact(record, "COMMIT", client({ codec: aes() }));
  await relayed();

  assert.deepEqual(ids.sort(), await idsIn("ids"));
});

it("concurrent calls keep their order with a slow codec", async () => {
  const codec = aes();
  const encode = codec.encode.bind(codec);
  const connection = await pool.connect();
  try {
    // Each query queues behind those that the outbox has started, so a cancel that does not wait is recorded first.
    codec.encode = async (data, key) => {
      for (let i = 0; i < 3; i++) await connection.query("SELECT 1");
      return encode(data, key);
    };
    const own = client({ codec });
    await connection.query("BEGIN");
    const set = own.in(connection).setByUniqueKey("slow", "t", 1, { delay: "1h" });
    const invalid = assert.rejects(own.in(connection).putSchedule("slow", "t", { cron: 1 as never }), TypeError);
    await Promise.all([set, invalid, own.in(connection).cancelByUniqueKey("slow")]);
  } finally {
    await connection.query("COMMIT");
    connection.release();
  }

  await relayed();
  assert.equal(await sched.findByUniqueKey("slow"), undefined);
});

it("a cancel and a submission with its unique key take effect in order", async () => {
  const options = (uniqueKey: string) => ({ uniqueKey, delay: "1h" }) as const;
  const keys = Array.from({ length: 20 }, (_, index) => `order-${index}`);
  for (const key of keys) await sched.submit("t", 1, options(key));

  const ids = await transact(async (outbox) => {
    const added: string[] = [];
    for (const key of keys) {
      await outbox.cancelByUniqueKey(key);
      added.push(await outbox.submit("t", 2, options(key)), await outbox.submit("t", 2, options(`${key}-new`)));
      await outbox.cancelByUniqueKey(`${key}-new`);
    }

    return added;
  });
  await relayed();

  const states = await Promise.all(ids.map(async (id) => (await sched.get(id)).state));
  assert.deepEqual(
    states,
    keys.flatMap(() => ["SCHEDULED", "CANCELLED"]),
  );
});

it("the relay creates a declared queue with its ordering", async () => {
  const own = client({ name: "shop" });
  own.queue("ordered", { ordering: "BLOCK" });
  await transact((outbox) => outbox.submit("t", 1, { queue: "ordered", key: "k" }), "COMMIT", own);
  await relayed();

  assert.equal((await read("queues/ordered/ordering")).ordering, "BLOCK");
});

it("a call outside its transaction adds nothing", async () => {
  const own = new Sched({ namespace: "unrelayed" });
  await assert.rejects(own.in(pool).submit("t"), /no open transaction/);

  // The caller does not await the call, so its statement follows the rollback.
  const [late] = await transact(async (outbox) => [outbox.submit("t").catch((error) => error)], "ROLLBACK", own);
  assert.match(`${await late}`, /no open transaction/);
  assert.equal(await count("unrelayed"), 0);
  assert.throws(() => own.in({ query: {} } as never), TypeError);
  await assert.rejects(own.in(async () => 1).submit("t"), TypeError);
  await assert.rejects(new Sched({ token: "secret" }).in(pool).submit("t"), /SCHED_NAMESPACE/);
});

it("a client warns once about a row that no relay takes", async () => {
  const warnings: string[] = [];
  const logger = { info() {}, warn: (text: string) => warnings.push(text), error() {} };
  const options: SchedOptions = { namespace: "forgotten", logger };
  await transact((outbox) => outbox.submit("t", 1, { id: "old" }), "COMMIT", new Sched(options));
  assert.equal(warnings.length, 0);
  await pool.query("UPDATE sched_outbox SET created_at = now() - INTERVAL '5 min' WHERE id = 'old'");

  await transact(async (outbox) => [await outbox.submit("t"), await outbox.submit("t")], "COMMIT", new Sched(options));
  assert.equal(warnings.length, 1);
  assert.match(`${warnings[0]}`, /'old'.* 3\d\d s.*schedctl outbox relay.*forgotten/);
});

it("the examples of the guide submit their jobs, with pg and with Drizzle", async (t) => {
  const guide = readFileSync(join(PACKAGE, "../../docs/develop/outbox.md"), "utf8");
  const examples = [...guide.matchAll(/^```js\n(.*?)^```/gms)].map(([, code]) => code).join("\n");
  await pool.query("CREATE TABLE orders (id SERIAL, items INT)");
  const command = [process.execPath, "--input-type=module", "--eval", `${examples}\nawait pool.end();`];
  const program = new Program(t, command, { DATABASE_URL, SCHED_NAMESPACE: namespace });

  assert.equal(await program.exit, 0, program.output);
  await relayed();
  assert.equal((await idsIn("receipts")).length, 2);
});

it("the test mode records the operations without a database", async (t: TestContext) => {
  const test = SchedTest.start();
  t.after(() => test.stop());
  const outbox = sched.in(undefined as never);

  const id = await outbox.submit("t", { n: 1 });
  await outbox.signal(id, "approval", 7);
  await outbox.putSchedule("kept", "t", { every: "1h" });
  await outbox.putSchedule("deleted", "t", { every: "1h" });
  await outbox.deleteSchedule("deleted");

  await assert.rejects(outbox.submit("t", { n: 2 }, { id }), { reason: "JOB_ID_REUSED" });
  assert.deepEqual([test.assertSubmitted("t", { n: 1 }).id, test.signals(id)], [id, { approval: 7 }]);
  test.assertScheduled("kept");
  test.assertNotScheduled("deleted");
});
