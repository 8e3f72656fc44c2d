"""Parses server-sent events."""

from collections.abc import Iterator

from ._codec import parse_response
from ._errors import error_from_json
from ._models import Json


class EventParser:
    """Takes a response in pieces of any size."""

    def __init__(self) -> None:
        self._partial_line: list[bytes] = []
        self._event = b""

    def parse(self, piece: bytes) -> Iterator[Json]:
        """Yields the data of the events that the piece completes. Raises ``SchedError`` for an error event."""
        *ends, rest = piece.split(b"\n")
        for end in ends:
            field, _, value = b"".join([*self._partial_line, end]).partition(b":")
            self._partial_line.clear()
            if field == b"event":
                self._event = value.strip()
            elif field == b"data":
                if self._event == b"error":
                    raise error_from_json(parse_response(value))
                yield parse_response(value)
        self._partial_line.append(rest)
