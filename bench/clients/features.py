"""Measures each feature through each client, beside the peers. Prints a Markdown report, the worst ratio first.

Each system has one driver process. A driver has the arguments SYSTEM ADDRESSES, reads the size of its payloads from
PAYLOAD_BYTES, prints the names of its features as JSON, and then responds to each line of its input with a number:

  rate FEATURE SECONDS    64 callers repeat the feature. Responds with the number of repetitions, once all are done.
  alone FEATURE SECONDS   One caller repeats it. Responds with the median duration, in milliseconds.

docs/concepts/benchmarks.md describes the method.
"""

import argparse
import contextlib
import json
import math
import os
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from dataclasses import astuple, dataclass
from pathlib import Path

from postgresql import start_postgresql
from servers import TIMEOUT_SECONDS, Processes, call_sched, start_redis, start_sched

ROOT = Path(__file__).resolve().parents[2]
CLIENTS = ("node", "http", "python", "dotnet")
PEERS = ("bullmq", "celery", "dbos")
BASELINE = " (baseline)"

# The jobs or steps in one repetition, which the rates and CPU times count. The default is 1.
UNITS = {"steps": 5, "children": 10, "follow-up": 2, "dependency": 2}


@dataclass(frozen=True)
class Result:
    rate: float
    client_cpu_us: float
    server_cpu_us: float
    alone_ms: float


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__.splitlines()[0], formatter_class=argparse.ArgumentDefaultsHelpFormatter
    )
    systems = CLIENTS + PEERS
    parser.add_argument("--systems", nargs="+", choices=systems, default=systems, help="what to measure")
    parser.add_argument("--features", nargs="+", help="otherwise all that a system has")
    parser.add_argument("--payload-bytes", type=int, default=100, help="of each payload and step value, except 'large'")
    parser.add_argument("--rounds", type=int, default=3, help="how often each feature is measured")
    parser.add_argument("--warm-up-secs", type=float, default=3, help="the duration of each feature's warm-up")
    parser.add_argument("--secs", type=float, default=3, help="the duration of each feature's load")
    parser.add_argument("--schedd", type=Path, default=ROOT / "artifacts/sched/schedd", help="the nodes' program")
    parser.add_argument("--baseline", type=Path, help="another checkout, after 'make build node-client publish'")
    return parser.parse_args()


class Driver:
    """A system's load generator, in a checkout, with the servers that it calls."""

    def __init__(
        self, stack: contextlib.ExitStack, system: str, root: Path, servers: Processes, addresses: str, **variables: str
    ) -> None:
        self._system, self._servers, self._clients = system, servers, stack.enter_context(Processes())
        command = (
            (root / "artifacts/bin/Drivers/release/Sched.Drivers", "features")
            if system == "dotnet"
            else (sys.executable, root / "bench/clients/features_driver.py")
            if system in ("python", "celery")
            else ("node", root / "bench/clients/features_driver.mjs")
        )
        environment = os.environ | variables | {"PYTHONPATH": str(root / "clients/python/src")}
        self._process = self._clients.start(
            *command, system, addresses, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE
        )
        self.features: list[str] = json.loads(self._read_line("its start", TIMEOUT_SECONDS))

    def call(self, operation: str, feature: str, seconds: float) -> float:
        print(operation, feature, seconds, file=self._process.stdin, flush=True)
        return float(self._read_line(feature, seconds + TIMEOUT_SECONDS))

    def measure(self, feature: str, seconds: float) -> Result:
        before = self._read_clocks()
        count = self.call("rate", feature, seconds) * UNITS.get(feature, 1)
        elapsed, client_cpu, server_cpu = (end - start for start, end in zip(before, self._read_clocks(), strict=True))
        alone_ms = self.call("alone", feature, seconds / 8)
        return Result(count / elapsed, client_cpu / count * 1e6, server_cpu / count * 1e6, alone_ms)

    def _read_clocks(self) -> tuple[float, float, float]:
        return time.monotonic(), self._clients.cpu_seconds(), self._servers.cpu_seconds()

    def _read_line(self, subject: str, seconds: float) -> str:
        failure = f"The driver of {self._system} has failed at {subject}"
        signal.signal(signal.SIGALRM, lambda *_: sys.exit(f"{failure}: it took more than {seconds} s."))
        signal.alarm(math.ceil(seconds))
        line = self._process.stdout.readline() if self._process.stdout else ""
        signal.alarm(0)
        return line or sys.exit(f"{failure}.")


def start_drivers(stack: contextlib.ExitStack, options: argparse.Namespace) -> dict[str, Driver]:
    """The clients of a checkout share one cluster, each in a namespace of its own."""

    def prepare() -> tuple[Processes, Path]:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="sched-")))
        return stack.enter_context(Processes()), directory

    os.environ["PAYLOAD_BYTES"] = str(options.payload_bytes)
    drivers, clients = {}, [each for each in options.systems if each in CLIENTS]
    checkouts = [("", ROOT, options.schedd)]
    if options.baseline:
        checkouts.append((BASELINE, options.baseline.resolve(), options.baseline / "artifacts/sched/schedd"))
    for suffix, root, schedd in checkouts if clients else []:
        servers, directory = prepare()
        addresses = start_sched(servers, schedd.resolve(), directory)
        for system in clients:
            call_sched(addresses.split(",")[0], "PUT", f"namespaces/{system}")
            drivers[system + suffix] = Driver(stack, system, root, servers, addresses, SCHED_NAMESPACE=system)
    for system in (each for each in options.systems if each in PEERS):
        servers, directory = prepare()
        address = (start_postgresql if system == "dbos" else start_redis)(servers, directory)
        drivers[system] = Driver(stack, system, ROOT, servers, address)
    return drivers


def measure(drivers: dict[str, Driver], options: argparse.Namespace) -> dict[tuple[str, str], list[Result]]:
    """The systems take turns at each feature, so that a drift in the machine's speed hardly changes their ratio."""
    offered = dict.fromkeys(feature for driver in drivers.values() for feature in driver.features)
    features = [each for each in offered if each in (options.features or offered)]
    if not features:
        sys.exit(f"None of these systems has the features {', '.join(options.features)}.")
    systems = {feature: [name for name in drivers if feature in drivers[name].features] for feature in features}

    # All warm-ups come first, because the nodes go on optimizing their code for a while after each.
    for feature in features:
        for system in systems[feature]:
            drivers[system].call("rate", feature, options.warm_up_secs)
    rounds = defaultdict(list)
    for number in range(options.rounds):
        for feature in features:
            for system in systems[feature][:: -1 if number % 2 else 1]:
                rounds[system, feature].append(result := drivers[system].measure(feature, options.secs))
                print(f"Round {number + 1}, {system}, {feature}: {result.rate:,.0f}/s", file=sys.stderr)
    return rounds


def show(value: float) -> str:
    return f"{float(f'{value:.3g}'):,g}"


def print_report(rounds: dict[tuple[str, str], list[Result]]) -> None:
    """A feature's peer is the one with the highest rate. Features without a peer come last."""
    medians = {
        key: Result(*map(statistics.median, zip(*map(astuple, each), strict=True))) for key, each in rounds.items()
    }
    rows = []
    for (system, feature), own in medians.items():
        peers = [(peer, medians[peer, feature]) for peer in PEERS if (peer, feature) in medians]
        peer, other = max(peers, key=lambda each: each[1].rate, default=("", None))
        if system == peer:
            continue
        pairs = zip(rounds[system, feature], rounds[peer, feature], strict=True) if other else None
        ratio = statistics.median(mine.rate / theirs.rate for mine, theirs in pairs) if pairs else None
        sides = [astuple(each) for each in (own, other) if each]
        cells = [" / ".join(map(show, values)) for values in zip(*sides, strict=True)]
        order = (system in PEERS, system.endswith(BASELINE), ratio is None, ratio)
        rows.append((order, [feature, system, peer, f"{ratio:.2f}" if ratio else "", *cells]))

    header = ["Feature", "System", "Fastest peer", "Ratio", "Per second", "Client CPU (µs)", "Server CPU (µs)"]
    for row in ([*header, "Alone (ms)"], ["---"] * 8, *(row for _, row in sorted(rows))):
        print("|", " | ".join(row), "|")


def main() -> None:
    options = parse_options()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    with contextlib.ExitStack() as stack:
        print_report(measure(start_drivers(stack, options), options))


if __name__ == "__main__":
    main()
