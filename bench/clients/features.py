"""Measures each feature through each client, beside the peers. Prints a Markdown report, the worst ratio first.

Each system gets new servers and one driver process. A driver has the arguments SYSTEM ADDRESSES, prints the names of
its features as JSON, and then responds to each line of its input with a number:

  rate FEATURE SECONDS    64 callers repeat the feature. Responds with the number of repetitions, once all are done.
  alone FEATURE SECONDS   One caller repeats it. Responds with the median duration, in milliseconds.

docs/concepts/benchmarks.md describes the method.
"""

import argparse
import json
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

from compare import HERE, ROOT, TIMEOUT_SECONDS, Processes, start_redis, start_sched, time_limit
from postgresql import start_postgresql

NODE_DRIVER = ("node", HERE / "features_driver.mjs")
PYTHON_DRIVER = (sys.executable, HERE / "features_driver.py")
DRIVERS = {
    "node": NODE_DRIVER,
    "http": NODE_DRIVER,
    "python": PYTHON_DRIVER,
    "dotnet": (ROOT / "artifacts/bin/Drivers/release/Sched.Drivers", "features"),
    "bullmq": NODE_DRIVER,
    "celery": PYTHON_DRIVER,
    "dbos": NODE_DRIVER,
}
PEERS = ("bullmq", "celery", "dbos")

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
    parser.add_argument("--systems", nargs="+", choices=DRIVERS, default=list(DRIVERS), help="what to measure")
    parser.add_argument("--features", nargs="+", help="otherwise all that a system has")
    parser.add_argument("--rounds", type=int, default=3, help="how often each system is measured")
    parser.add_argument("--warm-up-secs", type=float, default=3, help="the duration of each feature's warm-up")
    parser.add_argument("--secs", type=float, default=4, help="the duration of each feature's load")
    parser.add_argument("--schedd", type=Path, default=ROOT / "artifacts/sched/schedd", help="the nodes' program")
    return parser.parse_args()


def measure(system: str, options: argparse.Namespace) -> dict[str, Result]:
    with tempfile.TemporaryDirectory(prefix="sched-") as name, Processes() as servers, Processes() as clients:
        if system in PEERS:
            addresses = (start_postgresql if system == "dbos" else start_redis)(servers, Path(name))
        else:
            addresses = start_sched(servers, options.schedd.resolve(), Path(name))
        environment = os.environ | {"PYTHONPATH": str(ROOT / "clients/python/src")}
        driver = clients.start(
            *DRIVERS[system], system, addresses, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE
        )
        output = driver.stdout or sys.exit("The driver has no output.")

        def call(operation: str, feature: str, seconds: float) -> float:
            print(operation, feature, seconds, file=driver.stdin, flush=True)
            with time_limit(seconds + TIMEOUT_SECONDS):
                return float(output.readline() or sys.exit(f"The driver of {system} has failed at {feature}."))

        features = json.loads(output.readline() or sys.exit(f"The driver of {system} has exited."))
        features = [each for each in features if each in (options.features or features)]

        # All warm-ups come first, because the nodes go on optimizing their code for a while after each.
        for feature in features:
            call("rate", feature, options.warm_up_secs)
        results = {}
        for feature in features:
            before = time.monotonic(), clients.cpu_seconds(), servers.cpu_seconds()
            count = call("rate", feature, options.secs) * UNITS.get(feature, 1)
            after = time.monotonic(), clients.cpu_seconds(), servers.cpu_seconds()
            seconds, client_cpu, server_cpu = (end - start for start, end in zip(before, after, strict=True))
            alone_ms = call("alone", feature, options.secs / 8)
            results[feature] = Result(count / seconds, client_cpu / count * 1e6, server_cpu / count * 1e6, alone_ms)
        return results


def show(value: float) -> str:
    return f"{float(f'{value:.3g}'):,g}"


def print_report(medians: dict[tuple[str, str], Result]) -> None:
    """A feature's peer is the one with the highest rate. Features without a peer come last."""
    rows = []
    for (system, feature), own in medians.items():
        peers = [(peer, medians[peer, feature]) for peer in PEERS if (peer, feature) in medians]
        peer, other = max(peers, key=lambda each: each[1].rate, default=("", None))
        if system in PEERS and system == peer:
            continue
        ratio = own.rate / other.rate if other else None
        sides = [astuple(each) for each in (own, other) if each]
        cells = [" / ".join(map(show, values)) for values in zip(*sides, strict=True)]
        order = (system in PEERS, ratio is None, ratio)
        rows.append((order, [feature, system, peer, f"{ratio:.2f}" if ratio else "", *cells]))

    header = ["Feature", "System", "Fastest peer", "Ratio", "Per second", "Client CPU (µs)", "Server CPU (µs)"]
    for row in ([*header, "Alone (ms)"], ["---"] * 8, *(row for _, row in sorted(rows))):
        print("|", " | ".join(row), "|")


def main() -> None:
    options = parse_options()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    rounds = defaultdict(list)
    for number in range(options.rounds):
        # Every second round runs in reverse, so that a drift in the machine's speed favors no system.
        for system in options.systems[:: -1 if number % 2 else 1]:
            for feature, result in measure(system, options).items():
                rounds[system, feature].append(astuple(result))
                print(f"Round {number + 1}, {system}, {feature}: {result.rate:,.0f}/s", file=sys.stderr)
    if not rounds:
        sys.exit(f"None of these systems has the features {', '.join(options.features)}.")
    print_report({key: Result(*map(statistics.median, zip(*each, strict=True))) for key, each in rounds.items()})


if __name__ == "__main__":
    main()
