"""Runs the nodes of any release on loopback, and calls their HTTP API."""

import hashlib
import json
import os
import signal
import socket
import subprocess
import time
import urllib.error
import urllib.request
from contextlib import suppress
from pathlib import Path

PATIENCE_SECONDS = 180
THIS_BUILD = Path(os.environ.get("SCHED_PROGRAMS", Path(__file__).parents[2] / "bin")).resolve()
_SECRET = "5e" * 32
_HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def until(check, what):
    """Polls until the check returns something true, and returns that."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while time.monotonic() < deadline:
        with suppress(OSError):
            if result := check():
                return result
        time.sleep(0.1)
    raise TimeoutError(f"Timed out waiting for {what}.")


def hash_files(directory):
    return {path: hashlib.sha256(path.read_bytes()).digest() for path in directory.rglob("*") if path.is_file()}


def copy(source, target):
    subprocess.run(["cp", "--archive", "--sparse=always", source, target], check=True)


class Node:
    def __init__(self, cluster, name):
        self.cluster, self.name, self.process = cluster, name, None
        self.api, raft, peer, self.http = (cluster.reserve_port() for _ in range(4))
        self.member = f"{name}=127.0.0.1:{raft}:{peer}"
        self.data, self.log = cluster.directory / name, cluster.directory / f"{name}.log"

    def start(self, build, *flags):
        members = [word for node in self.cluster.nodes for word in ("--member", node.member)]
        with self.log.open("w") as log:
            self.process = self.cluster.spawn(
                build / "schedd",
                *("--name", self.name, "--data-dir", self.data, "--secret-file", self.cluster.secret),
                *("--api", f"127.0.0.1:{self.api}", "--http", f"127.0.0.1:{self.http}", "--expected-jobs", "200000"),
                *members,
                *flags,
                stdout=log,
                stderr=log,
            )

    def wait_until_ready(self):
        url = f"http://127.0.0.1:{self.http}/health/ready"
        until(lambda: self.process.poll() is not None or _HTTP.open(url, timeout=10).read() or True, self.name)
        assert self.process.poll() is None, self.log.read_text()

    def wait_for_exit(self):
        """Returns the exit code and the log."""
        return self.process.wait(PATIENCE_SECONDS), self.log.read_text()

    def stop(self, how=signal.SIGTERM):
        if self.process:
            self.process.send_signal(how)
            self.process.wait(PATIENCE_SECONDS)


class Cluster:
    """Ends its processes when it is closed. With `now`, their clocks start at that Unix time."""

    def __init__(self, directory, size=1, now=None):
        directory.mkdir(parents=True, exist_ok=True)
        self.directory, self.secret, self.token, self._processes = directory, directory / "secret", "", []
        self.secret.touch(0o600)
        self.secret.write_text(_SECRET)
        self._sockets = []
        self.nodes = [Node(self, f"n{number + 1}") for number in range(size)]
        self._environment = {name: value for name, value in os.environ.items() if not name.startswith("SCHED_")}
        self._clock_offset = 0 if now is None else round(now - time.time())
        if now is not None:
            self._environment |= {
                "LD_PRELOAD": str(next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))),
                "FAKETIME": f"{self._clock_offset:+d}",
                "FAKETIME_DONT_FAKE_MONOTONIC": "1",
                "FAKETIME_FORCE_MONOTONIC_FIX": "0",
                "NO_FAKE_STAT": "1",
            }

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for process in self._processes:
            process.kill()
            process.wait()
        for each in self._sockets:
            each.close()

    def reserve_port(self):
        """Returns a port on which a node can listen, and which the OS gives to nobody else while that node is down."""
        self._sockets.append(reserved := socket.socket())
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        return reserved.getsockname()[1]

    @property
    def now(self):
        """The Unix time on the nodes' clocks."""
        return time.time() + self._clock_offset

    def spawn(self, *words, **options):
        endpoints = ",".join(f"http://127.0.0.1:{node.api}" for node in self.nodes)
        environment = self._environment | {"HOME": str(self.directory)}
        if words[0].name == "schedctl":
            environment |= {"SCHED_ENDPOINTS": endpoints, "SCHED_TOKEN": self.token}
        self._processes.append(subprocess.Popen(words, env=environment, stdin=subprocess.DEVNULL, text=True, **options))
        return self._processes[-1]

    def run(self, *words, code=0):
        """Runs a program that must exit with the code. Returns its output, or its errors if it fails."""
        process = self.spawn(*words, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        output, errors = process.communicate(timeout=PATIENCE_SECONDS)
        assert process.returncode == code, (words, process.returncode, output, errors)
        return output + errors if code else output.strip()

    def bootstrap(self, build):
        self.start(build, "--bootstrap")
        admin = self.nodes[0].data / "admin.sock"
        self.token = self.run(build / "schedctl", "token", "create", "admin", "--role", "admin", "--socket", admin)

    def start(self, build, *flags):
        for node in self.nodes:
            node.start(build, *flags)
        for node in self.nodes:
            node.wait_until_ready()

    def stop(self, how=signal.SIGTERM):
        for node in self.nodes:
            node.stop(how)

    def request(self, node, path, body=None, method=None, token=None):
        data = None if body is None else json.dumps(body).encode()
        headers = {"Authorization": f"Bearer {token or self.token}", "Content-Type": "application/json"}
        request = urllib.request.Request(f"http://127.0.0.1:{node.api}/v1/{path}", data, headers, method=method)
        return _HTTP.open(request, timeout=PATIENCE_SECONDS).read()

    def api(self, path, body=None, **options):
        """Tries each node until one can answer."""

        def try_nodes():
            for node in self.nodes:
                try:
                    return [json.loads(self.request(node, path, body, **options))]
                except urllib.error.HTTPError as error:
                    if error.code not in (429, 503, 504):
                        raise RuntimeError(f"{path}: {error.read()}") from None
                except OSError:
                    continue
            return None

        return until(try_nodes, path)[0]

    @property
    def level(self):
        return self.api("cluster").get("feature_level", 1)

    def finalize(self):
        """Raises the feature level, which is refused until the leader knows every member's version."""
        level = self.level
        until(lambda: any(self.request(node, "cluster:finalize-upgrade", {}) for node in self.nodes), "finalization")
        until(lambda: self.level > level, "the next level")

    def rewrite_stores(self):
        revision = int(self.api("cluster:rewrite-stores", {})["revision"])

        def is_done(member):
            return int(member["applied_index"]) >= revision and "store_rewrite" not in member

        until(lambda: all(map(is_done, self.api("cluster")["members"])), "the rewrite")

    def lead(self, node):
        def transfer():
            self.spawn(THIS_BUILD / "schedctl", "cluster", "transfer", node.name).wait()
            return self.api("cluster").get("leader") == node.name

        until(transfer, f"{node.name} to lead")

    def follow(self, build, repository):
        """Starts a continuous backup, and returns its process after the first base."""
        repository.mkdir(0o700)
        follower = self.spawn(build / "schedctl", "backup", repository, "--follow", stdout=subprocess.DEVNULL)
        until(lambda: self.archived_until(build, repository), "the first base")
        return follower

    def archived_until(self, build, repository):
        words = (build / "schedctl", "backup", "list", repository, "-o", "json")
        process = self.spawn(*words, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        return max((json.loads(line)["until"] for line in process.communicate()[0].splitlines()), default="")

    def checkpoint(self):
        for node in self.nodes:
            self.request(node, "backup")  # The node that sends a backup takes a checkpoint.
