"""Starts PostgreSQL for a benchmark."""

import os
import shutil
import subprocess
from pathlib import Path

from servers import Processes, free_addresses, retry


def start_postgresql(servers: Processes, directory: Path) -> str:
    """Returns the URL of a new server with default settings."""
    programs = Path(shutil.which("initdb") or max(Path("/usr/lib/postgresql").glob("*/bin/initdb"))).resolve().parent
    user = "postgres" if os.geteuid() == 0 else None  # PostgreSQL does not run as root.
    if user:
        shutil.chown(directory, user)
    [address] = free_addresses(1)
    host, port = address.split(":")

    def run(program: str, *arguments: str) -> subprocess.CompletedProcess[bytes]:
        command = [str(programs / program), *arguments]
        return subprocess.run(command, user=user, cwd=directory, check=False, stdout=subprocess.DEVNULL)

    def check_ready() -> None:
        if run("pg_isready", "-h", host, "-p", port).returncode:
            raise ConnectionError(f"PostgreSQL does not accept connections at {address}.")

    run("initdb", "--auth", "trust", "--username", "postgres", "data").check_returncode()
    options = ("-D", "data", "-h", host, "-p", port, "-k", "")
    servers.start(programs / "postgres", *options, user=user, cwd=directory, stderr=subprocess.DEVNULL)
    retry(check_ready)
    return f"postgresql://postgres@{address}/postgres"
