"""The command line: ``python -m schedclient work MODULE:NAME``."""

import argparse
import importlib
import logging
import os
import sys

from . import AsyncSched, Sched


def main() -> None:
    parser = argparse.ArgumentParser(prog="schedclient", description="Runs the jobs defined with @sched.job.")
    work = parser.add_subparsers(required=True, metavar="work").add_parser(
        "work", help="poll for jobs and run them", argument_default=argparse.SUPPRESS
    )
    work.add_argument("app", metavar="MODULE:NAME", help="the Sched or AsyncSched object, such as app:sched")
    work.add_argument("--slots", type=int, metavar="N", help="concurrent jobs per queue (default: 4)")
    work.add_argument("--queue", dest="queues", action="append", metavar="NAME", help="only this queue; repeatable")
    for flag, description in (
        ("--shutdown-timeout", "how long a shutdown waits before it cancels handlers (default: 20)"),
        ("--stop-grace", "how long a cancelled handler has to return (default: 5)"),
        ("--heartbeat-interval", "how often a running job checks for cancellation (default: 5)"),
        ("--session-ttl", "how long the cluster waits for a silent worker (default: 15)"),
    ):
        work.add_argument(flag, type=float, metavar="SECONDS", help=description)
    work.add_argument("--max-lost-slots", type=int, metavar="N", help="exit at this many hung handlers (default: 10)")
    options = vars(parser.parse_args())

    sys.path.insert(0, os.getcwd())
    module, _, name = options.pop("app").partition(":")
    sched = getattr(importlib.import_module(module), name or "sched", None)
    if not isinstance(sched, Sched | AsyncSched):
        parser.error(f"Module '{module}' has no Sched or AsyncSched named '{name or 'sched'}'. Pass MODULE:NAME.")

    # This has no effect if the application has configured logging.
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
    try:
        sched.worker(**options)
    except ValueError as error:
        parser.error(str(error))
    sched.work(**options)


if __name__ == "__main__":
    main()
