"""Writes random transactions until it is killed: app.py DATABASE_URL. app.mjs does the same. See OutboxKillTests."""

import random
import sys

import psycopg

from schedclient import Outbox, Sched

sched = Sched(name="shop")
sched.queue("ordered", ordering="BLOCK")

# The lock on the subject's row makes the commit order visible: each transaction gets the next number.
NEXT = """
    INSERT INTO subjects VALUES (%s, 1, %s) ON CONFLICT (name)
    DO UPDATE SET number = subjects.number + 1, is_set = EXCLUDED.is_set RETURNING number"""


def change_subject(connection: psycopg.Connection, outbox: Outbox) -> None:
    kind, is_set = random.choice(["ordered", "key", "schedule"]), random.random() < 0.7
    name = f"{kind}-{random.randrange(8)}"
    [(number,)] = connection.execute(NEXT, [name, is_set])
    if kind == "ordered":
        outbox.submit("t", number, queue="ordered", key=name)
    elif kind == "key" and is_set:
        outbox.set_by_unique_key(name, sched.prepare("t", queue="keys", delay="1d", labels={"number": f"{number}"}))
    elif kind == "key":
        outbox.cancel_by_unique_key(name)
    elif is_set:
        outbox.put_schedule(name, "t", manual=True, labels={"number": f"{number}"})
    else:
        outbox.delete_schedule(name)


with psycopg.connect(sys.argv[1], autocommit=True) as connection:
    while True:
        with connection.transaction(force_rollback=random.random() < 0.2):
            outbox, is_signalled = sched.in_transaction(connection), random.random() < 0.2
            id = outbox.submit("t", queue="orders", delay="1d")
            connection.execute("INSERT INTO orders VALUES (%s, 'python', %s)", [id, is_signalled])
            if is_signalled:
                outbox.signal(id, "paid")
            change_subject(connection, outbox)

            # Most kills then hit a transaction that has recorded its operations.
            connection.execute("SELECT pg_sleep(0.01)")
