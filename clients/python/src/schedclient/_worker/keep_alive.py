"""Keeps sessions alive from a separate process, because C code that holds the GIL blocks every thread."""

import contextlib
import json
import subprocess
import sys
from collections import Counter
from pathlib import Path

from .._transport import Transport
from . import settings
from .settings import log


class KeepAlive:
    """A heartbeat renews the whole session, even for a finished lease, so the process needs one lease per session."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self._process: subprocess.Popen[bytes] | None = None
        self._leases = Counter[str]()

    def start(self) -> None:
        if getattr(sys, "frozen", False) or not sys.executable:
            return  # A frozen or embedded application has no interpreter to start.
        script = Path(__file__).with_name("keep_alive_process.py")
        self._process = subprocess.Popen(
            [sys.executable, "-I", "-S", script], stdin=subprocess.PIPE, bufsize=0, start_new_session=True
        )
        transport, interval = self._transport, settings.SESSION_TTL_SECONDS / 4
        self._send([transport.urls, transport.token, transport.token_file, transport.ca_file, interval])

    def add(self, lease: str) -> None:
        session = lease.partition(".")[0]
        self._leases[session] += 1
        if self._leases[session] == 1:
            self._send([session, lease])

    def remove(self, lease: str) -> None:
        session = lease.partition(".")[0]
        self._leases[session] -= 1
        if self._leases[session] == 0:
            del self._leases[session]
            self._send([session, None])

    def close(self) -> None:
        if (process := self._process) is not None:
            self._process = None
            with contextlib.suppress(OSError), process:
                process.kill()  # Its input stays open if a handler has forked a process.

    def _send(self, message: object) -> None:
        if self._process is not None and self._process.stdin is not None:
            try:
                self._process.stdin.write(json.dumps(message).encode() + b"\n")
            except OSError:
                log.warning("The keep-alive process has exited. A handler that holds the GIL can now lose its lease.")
                self.close()
