"""Starts the servers of the client benchmarks, and measures their CPU time."""

import contextlib
import json
import os
import signal
import socket
import subprocess
import time
import urllib.request
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

# Limits a server's start, and the time in which a driver's backlog must drain.
TIMEOUT_SECONDS = 60


class Processes(contextlib.ExitStack):
    """Starts programs in process groups of their own, and kills the groups at the end."""

    def __init__(self) -> None:
        super().__init__()
        self._groups: set[int] = set()

    def start(self, *command: object, **settings: Any) -> subprocess.Popen[str]:
        process = subprocess.Popen(list(map(str, command)), text=True, process_group=0, **settings)
        self.enter_context(process)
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


def retry(attempt: Callable[[], object]) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while True:
        try:
            attempt()
            return
        except OSError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.1)


def call_sched(url: str, method: str, path: str) -> Any:
    request = urllib.request.Request(f"{url}/v1/{path}", method=method)
    with urllib.request.urlopen(request, timeout=TIMEOUT_SECONDS) as response:
        return json.load(response)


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

    for api, _, _ in nodes.values():
        retry(partial(call_sched, f"http://{api}", "GET", "queues"))
    leader = call_sched(f"http://{nodes['n1'][0]}", "GET", "cluster")["leader"]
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
