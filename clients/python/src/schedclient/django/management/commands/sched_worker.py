"""``manage.py sched_worker MODULE:NAME``."""

import argparse
from typing import Any

from django.core.management.base import BaseCommand
from django.utils.module_loading import autodiscover_modules

from ...._command import add_worker_arguments, run_worker


class Command(BaseCommand):
    help = "Imports the 'jobs' module of every installed app, and runs a Sched worker."

    def add_arguments(self, parser: argparse.ArgumentParser) -> None:
        add_worker_arguments(parser)
        self._parser = parser

    def handle(self, **arguments: Any) -> None:
        autodiscover_modules("jobs")
        run_worker(self._parser, arguments)
