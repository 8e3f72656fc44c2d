"""Measures the outbox of the Python and Node.js clients, with one node, one relay and PostgreSQL. Prints Markdown.

Usage: outbox.py DIRECTORY, which contains schedd and schedctl. A driver takes the database's URL, and prints JSON:

  plain, outbox   The durations of transactions that insert one row, without and with a job, in milliseconds.
  direct, relayed The times from just before a direct submission, or a commit, until the handler starts.
  rate            Transactions per second with one row and one job, from 8 connections, until the outbox is empty.
"""

import contextlib
import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

import psycopg
from postgresql import start_postgresql
from servers import Processes, free_addresses

HERE = Path(__file__).resolve().parent
DRIVERS = {"Python": [sys.executable, HERE / "outbox_driver.py"], "Node.js": ["node", HERE / "outbox_driver.mjs"]}
LATENCIES = {
    "plain": "Transaction without a job",
    "outbox": "Transaction with a job",
    "direct": "Direct submission to start",
    "relayed": "Commit to start",
}
BACKLOG = 100_000
FILL = """
    SELECT COUNT(sched_outbox_add(json_build_object('submit', json_build_object(
        'id', 'backlog-' || n, 'type', 't', 'queue', 'backlog', 'payload', repeat('x', 100)))))
    FROM generate_series(1, %s) AS n"""


@contextlib.contextmanager
def running(*command: object) -> Iterator[None]:
    with subprocess.Popen(list(map(str, command)), stdout=subprocess.DEVNULL) as process:
        try:
            yield
        finally:
            process.terminate()


def main(programs: Path) -> None:
    api, relay = free_addresses(1)[0], (programs / "schedctl", "outbox", "relay")
    with (
        tempfile.TemporaryDirectory() as directory,
        Processes() as servers,
        psycopg.connect(url := start_postgresql(servers, Path(directory)), autocommit=True) as database,
        tempfile.TemporaryDirectory() as data,
        running(programs / "schedd", "--dev", "--api", api, "--data-dir", data),
    ):
        source = str(HERE.parents[1] / "clients/python/src")
        os.environ |= {"SCHED_ENDPOINTS": f"http://{api}", "SCHED_OUTBOX_DATABASE": url, "PYTHONPATH": source}
        subprocess.run([programs / "schedctl", "outbox", "install"], check=True, stdout=subprocess.DEVNULL)
        database.execute("CREATE TABLE orders (items INT)")
        with running(*relay):
            results = [json.loads(subprocess.check_output([*map(str, command), url])) for command in DRIVERS.values()]

        database.execute(FILL, [BACKLOG])
        start = time.monotonic()
        with running(*relay):
            while database.execute("SELECT FROM sched_outbox ORDER BY position DESC LIMIT 1").fetchall():
                time.sleep(0.1)
            seconds = time.monotonic() - start

    print(f"| | {' | '.join(DRIVERS)} |\n|---|--:|--:|")
    for name, title in LATENCIES.items():
        quantiles = [statistics.quantiles(result[name], n=100, method="inclusive") for result in results]
        print(f"| {title}, p50 / p99 (ms) | {' | '.join(f'{each[49]:.1f} / {each[98]:.1f}' for each in quantiles)} |")
    print("| Transactions with a job, from 8 connections (1/s) |", *(f"{result['rate']:,.0f} |" for result in results))
    print(f"\nOne relay sent a backlog of {BACKLOG:,} jobs at {BACKLOG / seconds:,.0f} jobs/s.")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
