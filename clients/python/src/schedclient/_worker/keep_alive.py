"""Keeps sessions alive from a separate process, because C code that holds the GIL blocks every thread."""

import asyncio
import contextlib
import json
import subprocess
import sys
from pathlib import Path

from .._errors import SchedError
from .._transport import Transport
from .settings import log


class KeepAlive:
    """Renews sessions and reports their slots. It is used on the I/O thread, which stands in for the process."""

    def __init__(self, transport: Transport, session_ttl: float) -> None:
        self._transport = transport
        self._interval = session_ttl / 4
        self._process: subprocess.Popen[bytes] | None = None
        self._slots: dict[str, int] = {}

    def start(self) -> None:
        if getattr(sys, "frozen", False) or not sys.executable:
            return  # A frozen or embedded application has no interpreter to start.
        script = Path(__file__).with_name("keep_alive_process.py")
        self._process = subprocess.Popen(
            [sys.executable, "-I", "-S", script], stdin=subprocess.PIPE, bufsize=0, start_new_session=True
        )
        transport, credentials = self._transport, self._transport.credentials
        self._send([transport.urls, credentials.token, credentials.file, transport.ca_file, self._interval])

    def keep(self, session: str, slots: int) -> None:
        """Starts the keep-alives of a session, or changes the slots that they report."""
        self._slots[session] = slots
        self._send(self._slots)

    def release(self, session: str) -> None:
        del self._slots[session]
        self._send(self._slots)

    async def stand_by(self) -> None:
        """Sends the keep-alives whenever there is no process, until it is cancelled."""
        while True:
            await asyncio.sleep(self._interval)
            if self._process is not None and self._process.poll() is not None:
                log.warning("The keep-alive process has exited. A handler that holds the GIL can now lose its lease.")
                self.close()
            if self._process is None:
                await asyncio.gather(*(self._renew(session, slots) for session, slots in self._slots.items()))

    def close(self) -> None:
        if (process := self._process) is not None:
            self._process = None
            with contextlib.suppress(OSError), process:
                process.kill()  # Its input stays open if a handler has forked a process.

    async def _renew(self, session: str, slots: int) -> None:
        with contextlib.suppress(SchedError):  # Polls and heartbeats report the same failure.
            path = f"/v1/sessions/{session}:renew"
            await self._transport.call("POST", path, {"slots": slots}, timeout=self._interval, is_alone=True)

    def _send(self, message: object) -> None:
        if self._process is not None and self._process.stdin is not None:
            with contextlib.suppress(OSError):  # stand_by notices that the process has exited.
                self._process.stdin.write(json.dumps(message).encode() + b"\n")
