"""Compares Sched's Node.js client with BullMQ, and its Python client with Celery. Prints a Markdown report.

Each system gets new servers and one driver process. A driver has the arguments SYSTEM ADDRESSES, prints its library's
version, and then responds to each line of its input with a line of JSON:

  saturate SECONDS   64 callers submit jobs as fast as they are run. Responds with the number of jobs.
  pace SECONDS       The callers submit 100 jobs per second. Responds with the start latencies, in milliseconds.

A driver responds when all jobs have started. docs/concepts/benchmarks.md describes the method.
"""

import argparse
import contextlib
import json
import math
import os
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections import defaultdict
from collections.abc import Callable, Iterator
from importlib.util import find_spec
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]

NAMES = {"sched-node": "Sched, Node.js", "bullmq": "BullMQ", "sched-python": "Sched, Python", "celery": "Celery"}

METRICS = (
    "submitted and run (jobs/s)",
    "client CPU per job (µs)",
    "server CPU per job (µs)",
    "p50 start latency at 100 jobs/s (ms)",
    "p99 start latency at 100 jobs/s (ms)",
)

# Limits a server's start, and the time in which a driver's backlog must drain.
TIMEOUT_SECONDS = 60


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__.splitlines()[0], formatter_class=argparse.ArgumentDefaultsHelpFormatter
    )
    parser.add_argument("--systems", help=f"any of {','.join(NAMES)}; otherwise all that are installed")
    parser.add_argument("--rounds", type=int, default=1, help="how often each system is measured")
    parser.add_argument("--warm-up-secs", type=float, default=45, help="the duration of the warm-up")
    parser.add_argument("--secs", type=float, default=10, help="the duration of each workload")
    for option, default, meaning in (
        ("--schedd", "artifacts/sched/schedd", "the program of the nodes"),
        ("--node-client", "clients/node/dist/index.js", "the main module of the Node.js client"),
        ("--python-client", "clients/python/src", "the directory that contains the package schedclient"),
    ):
        parser.add_argument(option, type=lambda path: Path(path).resolve(), default=ROOT / default, help=meaning)
    options = parser.parse_args()
    is_named = options.systems is not None
    options.systems = options.systems.split(",") if is_named else list(NAMES)
    for system in options.systems.copy():
        if system not in NAMES:
            parser.error(f"--systems has no '{system}'. Use {', '.join(NAMES)}.")
        if missing := find_missing(system, options):
            problem = f"{NAMES[system]} requires {missing}. Run .ci/install, and then: make bench-clients"
            if is_named:
                parser.error(problem)
            print(f"Skipped: {problem}", file=sys.stderr)
            options.systems.remove(system)
    return options


def find_missing(system: str, options: argparse.Namespace) -> object:
    programs, files, modules = {
        "sched-node": (["node"], [options.schedd, options.node_client], []),
        "bullmq": (["node", "redis-server"], [ROOT / "bench/bullmq/node_modules/bullmq"], []),
        "sched-python": ([], [options.schedd, options.python_client / "schedclient"], ["aiohttp", "pydantic"]),
        "celery": (["redis-server"], [], ["celery", "redis"]),
    }[system]
    missing = [each for each in programs if not shutil.which(each)]
    missing += [each for each in files if not each.exists()] + [each for each in modules if not find_spec(each)]
    return missing[0] if missing else None


class Processes(contextlib.ExitStack):
    """Starts programs in process groups of their own, and kills the groups at the end."""

    def __init__(self) -> None:
        super().__init__()
        self._groups: set[int] = set()

    def start(self, *command: object, **settings: object) -> subprocess.Popen[str]:
        process = self.enter_context(subprocess.Popen(map(str, command), text=True, process_group=0, **settings))
        self._groups.add(process.pid)
        self.callback(kill_group, process.pid)
        return process

    def cpu_seconds(self) -> float:
        """The user and kernel time of the groups' processes, and of their children, also those that have exited."""
        ticks = 0
        for stat in Path("/proc").glob("[0-9]*/stat"):
            with contextlib.suppress(OSError):  # The process has exited.
                fields = stat.read_text().rpartition(")")[2].split()
                ticks += sum(map(int, fields[11:15])) if self._groups & {int(fields[1]), int(fields[2])} else 0
        return ticks / os.sysconf("SC_CLK_TCK")


def kill_group(group: int) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(group, signal.SIGKILL)


def free_addresses(count: int) -> list[str]:
    with contextlib.ExitStack() as stack:
        listeners = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [f"127.0.0.1:{listener.getsockname()[1]}" for listener in listeners]


def retry(attempt: Callable[[], object]) -> object:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while True:
        try:
            return attempt()
        except OSError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.1)


def start_sched(servers: Processes, schedd: Path, directory: Path) -> str:
    """Starts three nodes. The URLs begin with a follower's, as two in three clients would."""
    addresses = iter(free_addresses(9))
    nodes = {f"n{number}": (next(addresses), next(addresses), next(addresses)) for number in (1, 2, 3)}
    members = [f"--member={name}={raft}:{peer.split(':')[1]}" for name, (_, raft, peer) in nodes.items()]
    for name, (api, raft, peer) in nodes.items():
        servers.start(
            *(schedd, "--name", name, "--data-dir", directory / name, "--api", api, "--raft", raft, "--peer", peer),
            *(*members, "--bootstrap", "--no-auth", "--disk-reserve-mb", 64),
            stdout=servers.enter_context((directory / f"{name}.log").open("w")),
            stderr=subprocess.STDOUT,
        )

    def read(api: str, path: str) -> dict[str, str]:
        with urllib.request.urlopen(f"http://{api}/v1/{path}", timeout=TIMEOUT_SECONDS) as response:
            return json.load(response)

    for api, _, _ in nodes.values():
        retry(lambda api=api: read(api, "queues"))
    leader = read(nodes["n1"][0], "cluster")["leader"]
    return ",".join(f"http://{nodes[name][0]}" for name in sorted(nodes, key=lambda name: name == leader))


def start_redis(servers: Processes, directory: Path) -> str:
    """The settings are those of bench/cluster/peers/systems/RedisSystem.cs."""
    [address] = free_addresses(1)
    host, port = address.split(":")
    servers.start(
        *("redis-server", "--bind", host, "--port", port, "--dir", directory, "--save", ""),
        *("--appendonly", "yes", "--appendfsync", "always", "--maxmemory-policy", "noeviction"),
        stdout=subprocess.DEVNULL,
    )
    retry(lambda: socket.create_connection((host, int(port))).close())
    return f"redis://{address}"


def measure(system: str, options: argparse.Namespace) -> tuple[str, list[float]]:
    """Returns the version of the system's library, and its metrics."""
    with tempfile.TemporaryDirectory(prefix="sched-") as name, Processes() as servers, Processes() as clients:
        is_sched, directory = system.startswith("sched"), Path(name)
        addresses = start_sched(servers, options.schedd, directory) if is_sched else start_redis(servers, directory)
        is_node = system in ("sched-node", "bullmq")
        command = ("node", HERE / "driver.mjs") if is_node else (sys.executable, HERE / "driver.py")
        paths = {"SCHED_NODE_CLIENT": str(options.node_client), "PYTHONPATH": str(options.python_client)}
        driver = clients.start(
            *command, system, addresses, env=os.environ | paths, stdin=subprocess.PIPE, stdout=subprocess.PIPE
        )

        def call(operation: str, seconds: float) -> object:
            print(operation, seconds, file=driver.stdin, flush=True)
            with time_limit(seconds + TIMEOUT_SECONDS):
                return json.loads(driver.stdout.readline() or sys.exit(f"The driver of {system} has exited."))

        version = driver.stdout.readline().strip()
        call("saturate", options.warm_up_secs)
        before = time.monotonic(), clients.cpu_seconds(), servers.cpu_seconds()
        jobs = call("saturate", options.secs)
        after = time.monotonic(), clients.cpu_seconds(), servers.cpu_seconds()
        seconds, client_cpu, server_cpu = (end - start for start, end in zip(before, after, strict=True))

        # The first run lets the system finish the acks and cleanup of the saturating load.
        call("pace", options.secs / 10)
        latencies = sorted(call("pace", options.secs))
        percentiles = [latencies[math.ceil(share * len(latencies)) - 1] for share in (0.5, 0.99)]
        return version, [jobs / seconds, client_cpu / jobs * 1e6, server_cpu / jobs * 1e6, *percentiles]


@contextlib.contextmanager
def time_limit(seconds: float) -> Iterator[None]:
    signal.signal(signal.SIGALRM, lambda *_: sys.exit(f"The jobs have not all started within {seconds} s."))
    signal.alarm(math.ceil(seconds))
    try:
        yield
    finally:
        signal.alarm(0)


def summarize(values: tuple[float, ...]) -> str:
    """The median and the range, with three significant digits."""
    median, low, high = (f"{float(f'{each(values):.3g}'):,g}" for each in (statistics.median, min, max))
    return median if low == high else f"{median} ({low}\N{EN DASH}{high})"


def main() -> None:
    options = parse_options()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    versions, rounds = {}, defaultdict(list)
    for number in range(options.rounds):
        # Every second round runs in reverse, so that a drift in the machine's speed favors no system.
        for system in options.systems[:: -1 if number % 2 else 1]:
            versions[system], metrics = measure(system, options)
            rounds[system].append(metrics)
            print(f"Round {number + 1}, {NAMES[system]}: {metrics[0]:,.0f} jobs/s", file=sys.stderr)

    columns = [["Workload", *METRICS]]
    for system in options.systems:
        columns.append(
            [f"{NAMES[system]} {versions[system]}".strip(), *map(summarize, zip(*rounds[system], strict=True))]
        )
    print(f"\n### Node.js and Python clients\n\nRounds: {options.rounds}. Each workload runs for {options.secs:g} s.\n")
    widths = [max(map(len, column)) for column in columns]
    header, *rows = zip(*columns, strict=True)
    for row in (header, ["-" * width for width in widths], *rows):
        print("|", " | ".join(map(str.ljust, row, widths)), "|")


if __name__ == "__main__":
    main()
