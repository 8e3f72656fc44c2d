"""The keep-alive process. It runs as a script and imports only the standard library, so that it stays small.

Its input is JSON lines: first the configuration, then the slots of all sessions whenever they change.
"""

import contextlib
import http.client
import json
import os
import signal
import ssl
import subprocess
import sys
import threading
import time
from urllib.parse import urlsplit

TIMEOUT_SECONDS = 3

contexts: dict[str, ssl.SSLContext] = {}


def trust(ca_file: str) -> ssl.SSLContext:
    """Reads the CA file every time, so that the CA can be rotated. A half-written file is ignored."""
    try:
        if ca_file or ca_file not in contexts:
            contexts[ca_file] = ssl.create_default_context(cafile=ca_file or None)
    except OSError:
        if ca_file not in contexts:
            raise
    return contexts[ca_file]


def send_keep_alive(url: str, session: str, slots: int, token: str, ca_file: str) -> bool:
    """Returns whether the cluster handled the request."""
    node = urlsplit(url)
    headers = {"content-type": "application/json", "sched-client": "schedclient-python"}
    headers |= {"authorization": f"Bearer {token}"} if token else {}
    try:
        connection = http.client.HTTPConnection(node.netloc, timeout=TIMEOUT_SECONDS)
        if node.scheme == "https":
            connection = http.client.HTTPSConnection(node.netloc, timeout=TIMEOUT_SECONDS, context=trust(ca_file))
        with contextlib.closing(connection):
            body = json.dumps({"slots": slots}).encode()
            connection.request("POST", f"{node.path}/v1/sessions/{session}:renew", body, headers)
            return connection.getresponse().status in (200, 410)
    except (OSError, ValueError, http.client.HTTPException):  # The error for an invalid header quotes the API token.
        return False


def is_suspended(pid: int) -> bool:
    """Whether a signal or a debugger has stopped the process. False if that cannot be determined, as on Windows."""
    state = b""
    with contextlib.suppress(OSError):
        if os.path.exists("/proc/self/stat"):
            with open(f"/proc/{pid}/stat", "rb") as file:
                state = file.read().rpartition(b")")[2]
        elif os.name == "posix":
            state = subprocess.run(["/bin/ps", "-o", "state=", "-p", str(pid)], capture_output=True).stdout
    return state.strip().startswith((b"T", b"t"))


class Sessions:
    def __init__(self) -> None:
        self.slots: dict[str, int] = {}

    def renew(self, urls: list[str], token: str, token_file: str, ca_file: str, interval: float) -> None:
        worker = os.getppid()
        while True:
            time.sleep(interval)
            if os.getppid() != worker:
                os._exit(0)  # The input stays open if a handler has forked a process.
            if is_suspended(worker):
                continue
            if token_file:
                with contextlib.suppress(OSError, ValueError), open(token_file, encoding="utf-8-sig") as file:
                    token = file.read().strip()
            for session, slots in self.slots.items():
                for _ in urls:
                    if send_keep_alive(urls[0], session, slots, token, ca_file):
                        break
                    urls = [*urls[1:], urls[0]]


def main() -> None:
    # The worker finishes its jobs after these signals.
    for name in ("SIGINT", "SIGTERM", "SIGBREAK"):
        if hasattr(signal, name):
            signal.signal(getattr(signal, name), signal.SIG_IGN)
    sessions = Sessions()
    threading.Thread(target=sessions.renew, args=json.loads(sys.stdin.readline()), daemon=True).start()
    for line in sys.stdin:
        sessions.slots = json.loads(line)


if __name__ == "__main__":
    main()
