"""The keep-alive process. It runs as a script and imports only the standard library, so that it stays small.

Its input is JSON lines: first the configuration, then a session with one of its leases, or with null once it has none.
"""

import contextlib
import http.client
import json
import os
import signal
import ssl
import sys
import threading
import time
from urllib.parse import urlsplit

TIMEOUT_SECONDS = 3


def send_heartbeat(url: str, lease: str, token: str, ca_file: str) -> bool:
    """Returns whether the cluster handled the request."""
    node = urlsplit(url)
    headers = {"content-type": "application/json"} | ({"authorization": f"Bearer {token}"} if token else {})
    try:
        connection = http.client.HTTPConnection(node.netloc, timeout=TIMEOUT_SECONDS)
        if node.scheme == "https":
            trust = ssl.create_default_context(cafile=ca_file or None)
            connection = http.client.HTTPSConnection(node.netloc, timeout=TIMEOUT_SECONDS, context=trust)
        with contextlib.closing(connection):
            connection.request("POST", f"{node.path}/v1/leases/{lease}", b'{"heartbeat":true}', headers)
            return connection.getresponse().status in (200, 410)
    except (OSError, http.client.HTTPException):
        return False


def renew_sessions(
    leases: dict[str, str | None], urls: list[str], token: str, token_file: str, ca_file: str, interval: float
) -> None:
    worker = os.getppid()
    while True:
        time.sleep(interval)
        if os.getppid() != worker:
            os._exit(0)  # The input stays open if a handler has forked a process.
        if token_file:
            with contextlib.suppress(OSError), open(token_file, encoding="utf-8") as file:
                token = file.read().strip()
        for lease in filter(None, list(leases.values())):
            for _ in urls:
                if send_heartbeat(urls[0], lease, token, ca_file):
                    break
                urls = [*urls[1:], urls[0]]


def main() -> None:
    # The worker finishes its jobs after these signals.
    for name in ("SIGINT", "SIGTERM", "SIGBREAK"):
        if hasattr(signal, name):
            signal.signal(getattr(signal, name), signal.SIG_IGN)
    leases: dict[str, str | None] = {}
    threading.Thread(target=renew_sessions, args=(leases, *json.loads(sys.stdin.readline())), daemon=True).start()
    for line in sys.stdin:
        session, lease = json.loads(line)
        leases[session] = lease


if __name__ == "__main__":
    main()
