"""The command line: ``python -m schedclient work MODULE:NAME``."""

import argparse
import os
import sys

from ._command import add_worker_arguments, run_worker


def main() -> None:
    parser = argparse.ArgumentParser(prog="schedclient", description="Runs the jobs defined with @sched.job.")
    commands = parser.add_subparsers(required=True, metavar="work")
    add_worker_arguments(commands.add_parser("work", help="poll for jobs and run them"))
    sys.path.insert(0, os.getcwd())
    run_worker(parser, vars(parser.parse_args()))


if __name__ == "__main__":
    main()
