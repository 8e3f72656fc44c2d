// Writes random transactions until it is killed: app.mjs DATABASE_URL. app.py does the same. See OutboxKillTests.
import pg from "pg";
import { Sched } from "schedclient";

const sched = new Sched({ name: "shop" });
sched.queue("ordered", { ordering: "BLOCK" });

// The lock on the subject's row makes the commit order visible: each transaction gets the next number.
const NEXT = `
  INSERT INTO subjects VALUES ($1, 1, $2) ON CONFLICT (name)
  DO UPDATE SET number = subjects.number + 1, is_set = EXCLUDED.is_set RETURNING number`;

const below = (limit) => Math.floor(Math.random() * limit);

async function changeSubject(client, outbox) {
  const [kind, isSet] = [["ordered", "key", "schedule"][below(3)], Math.random() < 0.7];
  const name = `${kind}-${below(8)}`;
  const [{ number }] = (await client.query(NEXT, [name, isSet])).rows;
  const labels = { number: `${number}` };
  if (kind === "ordered") await outbox.submit("t", number, { queue: "ordered", key: name });
  else if (kind === "key" && isSet) await outbox.setByUniqueKey(name, "t", 0, { queue: "keys", delay: "1d", labels });
  else if (kind === "key") await outbox.cancelByUniqueKey(name);
  else if (isSet) await outbox.putSchedule(name, "t", { manual: true, labels });
  else await outbox.deleteSchedule(name);
}

const client = new pg.Client(process.argv[2]);
await client.connect();
while (true) {
  await client.query("BEGIN");
  const [outbox, isSignalled] = [sched.in(client), Math.random() < 0.2];
  const id = await outbox.submit("t", 0, { queue: "orders", delay: "1d" });
  await client.query("INSERT INTO orders VALUES ($1, 'node', $2)", [id, isSignalled]);
  if (isSignalled) await outbox.signal(id, "paid");
  await changeSubject(client, outbox);

  // Most kills then hit a transaction that has recorded its operations.
  await client.query("SELECT pg_sleep(0.01)");
  await client.query(Math.random() < 0.2 ? "ROLLBACK" : "COMMIT");
}
