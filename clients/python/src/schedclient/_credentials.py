"""Reads the API token. No error shows it."""

import os
import re
from pathlib import Path

from ._errors import SchedError
from ._scalars import redact

# What an HTTP header can carry. The errors of HTTP libraries quote a value that it cannot.
_TOKEN = re.compile("[!-~]*")


class Credentials:
    def __init__(self, token: str | None) -> None:
        self._source = "SCHED_TOKEN" if token is None else "'token'"
        self.token = (os.environ.get("SCHED_TOKEN", "") if token is None else token).strip()

        # A handler may change the working directory.
        file = os.environ.get("SCHED_TOKEN_FILE", "") if token is None else ""
        self.file = file and str(Path(file).absolute())

    def read_token(self) -> str:
        """Returns "" if there is no API token. Its file is read every time, so that it can be rotated."""
        source = f"SCHED_TOKEN_FILE ('{redact(self.file)}')" if self.file else self._source
        try:
            token = Path(self.file).read_text("utf-8-sig", "replace").strip() if self.file else self.token
        except OSError as error:
            raise SchedError(f"Cannot read the file in {source}: {error.strerror}.") from None
        if not _TOKEN.fullmatch(token):
            fix = "Save only the token in that file, as UTF-8." if self.file else "Set it to only the token."
            raise SchedError(f"The API token in {source} has characters other than visible ASCII. {fix}")
        return token
