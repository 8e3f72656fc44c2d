"""Computes what the cluster compares a group's children by. All clients compute the same bytes.

See docs/reference/state-machine.md#comparing-children.
"""

import base64
import hashlib
import json
import struct
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from typing import Any

from .._models import Json

VERSION, SALTED_VERSION = b"\x01", b"\x02"
MAX_COLUMNS = 32
CONSTANT = b"\xff" * 8
MAX_SAFE_INTEGER = 2**53 - 1

# A value in a payload: the child's index, the value's index in each array that contains it, and the value as text.
_Cell = tuple[int, str, str]


def identity_of(specs: Sequence[Json], salt: bytes = b"") -> Json:
    """Returns the fields of a request that identify its children. With a secret salt, no guess can be tested."""
    children = [(spec["type"], _payload_of(spec)) for spec in specs]
    digest = hashlib.sha256(salt)
    for type, payload in children:
        for part in (type.encode(), payload):
            digest.update(len(part).to_bytes(4, "big") + part)
    return {
        "count": len(children),
        "hash_base64": base64.b64encode(digest.digest()).decode(),
        "fingerprint_base64": base64.b64encode(fingerprint_of(children, salt)).decode(),
    }


def fingerprint_of(children: Sequence[tuple[str, bytes]], salt: bytes = b"") -> bytes:
    """Takes each child's type and payload."""
    counts = Counter(type for type, _ in children)
    columns = defaultdict[tuple[str, str], list[_Cell]](list)
    for child, (type, payload) in enumerate(children):
        for path, indexes, value in _values_of(payload):
            columns[type, path].append((child, indexes, value))
    hashes = {_column_of(type + path, cells, counts[type], salt) for (type, path), cells in columns.items()}
    hashes.add(_column_of("", [(child, "", type) for child, (type, _) in enumerate(children)], len(children), salt))
    return (SALTED_VERSION if salt else VERSION) + b"".join(sorted(hashes)[:MAX_COLUMNS])


def _payload_of(spec: Json) -> bytes:
    return base64.b64decode(spec.get("payload_base64", "")) or str(spec.get("payload", "")).encode()


def _column_of(path: str, cells: list[_Cell], child_count: int, salt: bytes) -> bytes:
    # Any value of a type's only child may be its item.
    varies = (child_count == 1 and path != "") or len({cell[1:] for cell in cells}) * child_count > len(cells)
    return (_hash_of(cells, salt) if varies else CONSTANT) + hashlib.sha256(path.encode(errors="replace")).digest()[:4]


def _hash_of(column: list[_Cell], salt: bytes) -> bytes:
    # A constant in the items of arrays varies only in its positions.
    is_constant = len(column) > 1 and column[0][1] != "" and len({value for _, _, value in column}) == 1
    digest = hashlib.sha256(salt)
    for child, indexes, value in column:
        digest.update(f"{child}{indexes}={'' if is_constant else value}\0".encode(errors="replace"))
    return digest.digest()[:8]


def _values_of(payload: bytes) -> list[tuple[str, str, str]]:
    try:
        values = _flatten(_DECODER.decode(payload.decode() or "null"), "", "")

        # Serializers can omit default values.
        return [each for each in values if each[2] not in ("", "0", "false")]
    except (ValueError, RecursionError):
        return [("", "", hashlib.sha256(payload).hexdigest().upper())]


def _flatten(value: Any, path: str, indexes: str) -> Iterator[tuple[str, str, str]]:
    if isinstance(value, dict):
        for name, member in value.items():
            yield from _flatten(member, f"{path}\0.{name}", indexes)
    elif isinstance(value, list):
        for index, item in enumerate(value):
            yield from _flatten(item, f"{path}\0[", f"{indexes}.{index}")
    elif value:
        yield path, indexes, "true" if value is True else str(value)


def _normalize(number: str) -> str:
    if (value := float(number)).is_integer() and abs(value) <= MAX_SAFE_INTEGER:
        return str(int(value))
    return struct.pack(">d", value).hex().upper()


_DECODER = json.JSONDecoder(parse_int=str, parse_float=_normalize)
