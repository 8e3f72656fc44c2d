"""Applies a client's codec to the JSON of the HTTP API. The coroutines run on the I/O thread.

A ``scope`` identifies what the cluster compares a value for, such as a job's ID. It is part of the fingerprint, so that
fingerprints do not reveal equal values in different jobs. It is empty if the value is never compared. See
docs/reference/clients.md#encoded-values.
"""

import base64
import contextlib
import re
from collections.abc import Awaitable, Callable, Sequence
from typing import Any, Literal

from ._models import Json, parse_if_json
from ._payload_codec import CodecError, PayloadCodec

_PREFIX = "sched-encoded:"
_FINGERPRINT_BYTES = 16

# The first line of an encoded error. The cluster shows it in lists, and groups errors by it.
_ENCODED_ERROR = "The error is encoded."

# An error is encoded in two parts, because the copy in a follow-up's header has only its first KiB.
_ERROR_PARTS = (slice(384), slice(384, 3_072))

_ERROR_FIELDS = ("error", "sched-parent-error")

# These hold the user's own JSON or names.
_OPAQUE_FIELDS = ("payload", "result", "parent_result", "saved_state", "labels")

_CONTROL_CHARACTER = re.compile(r"[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f]")


class ClientErrorText(str):
    """An error that the client has written. It can quote a value, so it is always encoded."""


class CodecErrorText(str):
    """An error of the codec. It stays clear, because it explains why nothing can be decoded."""


class Encoder:
    """Without a codec, it returns what it is given. The methods that need the codec raise ``CodecError``."""

    def __init__(self, codec: PayloadCodec | None = None, encodes_errors: bool = False) -> None:
        has_methods = all(callable(getattr(codec, name, None)) for name in ("encode", "decode", "fingerprint"))
        if codec is not None and not (has_methods and re.fullmatch(r"[\w.-]{1,64}", getattr(codec, "name", ""), re.A)):
            # The error must not show the value, which may hold keys.
            raise TypeError(
                "'codec' needs the methods encode, decode and fingerprint, and a name of 1 to 64 letters, digits, "
                "dots, hyphens and underscores."
            )
        if encodes_errors and codec is None:
            raise ValueError("'encode_errors' requires 'codec'.")
        self._codec = codec
        self._encodes_errors = encodes_errors
        self.has_codec = codec is not None

    async def encode_text(self, text: str, key: str, scope: str = "") -> str:
        """Empty text stays empty."""
        return await _encode(self._codec, text.encode(), key, scope) if self._codec is not None and text else text

    async def encode_job(self, job: Json, scope: str, inherited_key: str = "") -> Json:
        """Returns a copy with the payloads of a job and its follow-ups encoded.

        An empty payload is encoded too, which keeps the job from workers without the codec. It also takes a batch or a
        trigger. Those have no type, and get no payload if they have none.
        """
        if self._codec is None:
            return job
        key, encoded = job.get("key") or inherited_key, dict(job)
        if job.keys() & ("type", "payload", "payload_base64"):
            text = job.get("payload", "").encode(errors="replace")
            data = base64.b64decode(encoded.pop("payload_base64", "")) or text
            encoded["payload"] = await _encode(self._codec, data, key, scope)
        for name in job.keys() & ("on_success", "on_dead", "on_finish"):
            encoded[name] = await self.encode_job(job[name], scope, key)
        return encoded

    async def encode_schedules(self, schedules: Sequence[Json]) -> list[Json]:
        """The first byte of the scope lets a codec have a schedule encrypted with a new key."""
        return [each | {"job": await self.encode_job(each["job"], f"\x01{each['name']}")} for each in schedules]

    async def encode_signal(self, request: Json, job_id: str, key: str) -> Json:
        text = base64.b64decode(request["value_base64"]).decode()
        value = await self.encode_text(text, key, f"{job_id}/{request['name']}")
        return request | {"value_base64": base64.b64encode(value.encode()).decode()}

    async def encode_error(self, error: str, key: str) -> str:
        """Encodes an attempt's error, if the client should. Never raises."""
        is_secret = self._encodes_errors or isinstance(error, ClientErrorText)
        if self._codec is None or not error or not is_secret or isinstance(error, CodecErrorText):
            return error
        headline = f"RUN_TIMEOUT: {_ENCODED_ERROR}" if error.startswith("RUN_TIMEOUT") else _ENCODED_ERROR
        if error.startswith("Traceback "):  # Its message is at the end, which may be cut off.
            error = f"{error.splitlines()[-1]}\n{error}"
        try:
            parts = [await _encode(self._codec, data, key, "") for at in _ERROR_PARTS if (data := error.encode()[at])]
        except CodecError as failure:
            return f"{headline} Its text was lost. {failure}"
        return "\n".join([headline, *parts])

    async def salt_of_children(self, parent_id: str, key: str) -> bytes:
        """Returns the secret that keeps the hashes of a job's children from revealing their payloads."""
        return b"" if self._codec is None else await _fingerprint(self._codec, f"\0{parent_id}".encode(), key)

    async def decode(self, response: Json, *fields: str, must_decode: bool = True) -> Json:
        """Decodes a response in place: its errors as far as possible, and these bytes fields at any depth.

        Without ``must_decode``, a field that cannot be decoded stays as it is, beside a ``codec_error``.
        """
        for message, name, value in _find_encoded(response, fields):
            try:
                if name in fields:
                    _set_bytes(message, name, await self._decode(value))
                else:
                    message[name] = await self._decode_error(value)
            except CodecError as error:
                if must_decode:
                    raise
                message["codec_error"] = str(error)
        return response

    async def _decode(self, value: str) -> bytes:
        try:
            _, name, key, _, data = value.split(":")
            arguments = base64.b64decode(data), base64.b64decode(key).decode()
        except ValueError as error:
            raise CodecError("decode", "It is malformed.") from error
        if self._codec is None or self._codec.name != name:
            raise CodecError("decode", f"It was encoded with '{name}', which is not this client's codec. Configure it.")
        return await _call("decode", self._codec.decode, *arguments)

    async def _decode_error(self, error: str) -> str:
        headline, *lines = error.split("\n")
        text = b""
        with contextlib.suppress(CodecError):
            for line in lines:
                text += await self._decode(line)
        return text.decode(errors="replace") or headline


def _find_encoded(message: Any, fields: Sequence[str]) -> list[tuple[Json, str, str]]:
    found: list[tuple[Json, str, str]] = []
    if isinstance(message, list):
        for item in message:
            found += _find_encoded(item, fields)
    elif isinstance(message, dict):
        for name, value in message.items():
            if not isinstance(value, str):
                if value and name not in _OPAQUE_FIELDS:
                    found += _find_encoded(value, () if name == "headers" else fields)
            elif (name in _ERROR_FIELDS and value.partition("\n")[0].endswith(_ENCODED_ERROR)) or (
                name in fields and value.startswith(_PREFIX) and not message.get(f"{name}_truncated")
            ):
                found.append((message, name, value))
    return found


def _set_bytes(message: Json, name: str, data: bytes) -> None:
    """Sets a bytes field as the HTTP API would have returned it."""
    del message[name]
    if not data:
        return
    with contextlib.suppress(UnicodeDecodeError):
        if not _CONTROL_CHARACTER.search(text := data.decode()):
            is_inlined = name == "payload" and not message.get("content_type") and text.startswith(("{", "["))
            message[name] = parse_if_json(text) if is_inlined else text
            return
    message[f"{name}_base64"] = base64.b64encode(data).decode()


async def _encode(codec: PayloadCodec, data: bytes, key: str, scope: str) -> str:
    fingerprint = await _fingerprint(codec, f"{scope}\0".encode() + data, key) if scope else b""
    fields = (key.encode(), fingerprint, await _call("encode", codec.encode, data, key))
    return ":".join([_PREFIX + codec.name, *(base64.b64encode(each).decode() for each in fields)])


async def _fingerprint(codec: PayloadCodec, data: bytes, key: str) -> bytes:
    if len(digest := await _call("encode", codec.fingerprint, data, key)) < _FINGERPRINT_BYTES:
        raise CodecError("encode", f"The codec's fingerprint has {len(digest)} bytes, but needs {_FINGERPRINT_BYTES}.")
    return digest[:_FINGERPRINT_BYTES]


async def _call(
    operation: Literal["encode", "decode"], method: Callable[[bytes, str], Awaitable[bytes]], data: bytes, key: str
) -> bytes:
    try:
        return bytes(memoryview(await method(data, key)))
    except Exception as error:
        raise CodecError(operation, str(error) or repr(error)) from error
