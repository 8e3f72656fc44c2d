"""The hook that encodes user data, and the codec that encrypts it. See docs/develop/encryption.md."""

import base64
import hmac
import os
from collections.abc import Mapping
from typing import TYPE_CHECKING, Literal, Protocol

if TYPE_CHECKING:
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM

_KEY_BYTES = 32
_NONCE_BYTES = 12
_MAX_ID_BYTES = 255


class PayloadCodec(Protocol):
    """Encodes user data before it leaves the process. ``key`` is the job's fairness key, or an empty string.

    The methods run concurrently on the client's own event loop. Put blocking calls into ``asyncio.to_thread``.
    """

    @property
    def name(self) -> str:
        """Marks the data that this codec has encoded: 1 to 64 letters, digits, dots, hyphens and underscores."""

    async def encode(self, data: bytes, key: str) -> bytes:
        """Returns the bytes to store. They may differ in each call."""

    async def decode(self, data: bytes, key: str) -> bytes:
        """Reverses ``encode``. After an exception, the job waits for a worker that can, without using an attempt.

        Raises:
            KeyDeletedError: No worker will ever be able to.
        """

    async def fingerprint(self, data: bytes, key: str) -> bytes:
        """Returns a keyed hash of at least 16 bytes, such as an HMAC.

        It must not change when other keys rotate, unless the data starts with the byte 1. That marks a schedule, which
        is encrypted again only if its hash changes.
        """


class KeyDeletedError(Exception):
    """Raise this in a codec if an encryption key is gone for good. A job that needs the key fails permanently."""


class CodecError(Exception):
    """A value could not be encoded or decoded. The codec's own exception is the ``__cause__``."""

    def __init__(self, operation: Literal["encode", "decode"], problem: str) -> None:
        super().__init__(operation, problem)
        self.operation = operation

    def __str__(self) -> str:
        return f"CODEC_FAILED: cannot {self.operation} a value. {self.args[1]}"


class AesGcmCodec:
    """Encrypts with AES-256-GCM and a random nonce. All clients read each other's data.

    It needs the extra ``schedclient[encryption]``. A key has 32 random bytes, which a string holds in Base64.
    ``openssl rand -base64 32`` prints one.

    Args:
        keys: The encryption keys by ID, with all that stored data still needs. None marks a key as gone for good.
        current_key_id: The ID of the key that encrypts new data. It is stored in the clear.
        fingerprint_key: The key for fingerprints. Keep it when you rotate the others.

    Raises:
        ValueError: A key is malformed, or the current key is missing.
    """

    name = "aes-gcm"

    def __init__(
        self, keys: Mapping[str, str | bytes | None], current_key_id: str, fingerprint_key: str | bytes
    ) -> None:
        try:
            from cryptography.hazmat.primitives.ciphers.aead import AESGCM
        except ImportError as error:
            raise ImportError("AesGcmCodec needs the package cryptography. Install schedclient[encryption].") from error
        self._ciphers = {
            id: None if key is None else AESGCM(_read_key(f"The key '{id}'", key)) for id, key in keys.items()
        }
        self._current_key_id = current_key_id
        self._fingerprint_key = _read_key("The fingerprint key", fingerprint_key)
        if self._ciphers.get(current_key_id) is None or len(current_key_id.encode()) > _MAX_ID_BYTES:
            raise ValueError(
                f"'current_key_id' is {current_key_id!r}, but must name a key, in up to {_MAX_ID_BYTES} bytes."
            )

    async def encode(self, data: bytes, key: str) -> bytes:
        """See ``PayloadCodec.encode``."""
        id, nonce = self._current_key_id.encode(), os.urandom(_NONCE_BYTES)
        return bytes([len(id)]) + id + nonce + self._cipher(self._current_key_id).encrypt(nonce, data, key.encode())

    async def decode(self, data: bytes, key: str) -> bytes:
        """See ``PayloadCodec.decode``."""
        id, body = data[1 : 1 + data[0]].decode(), data[1 + data[0] :]
        cipher = self._cipher(id)
        try:
            return cipher.decrypt(body[:_NONCE_BYTES], body[_NONCE_BYTES:], key.encode())
        except Exception as error:
            raise ValueError(f"The key '{id}' is not the one that encrypted the data, or it was changed.") from error

    async def fingerprint(self, data: bytes, key: str) -> bytes:
        """See ``PayloadCodec.fingerprint``."""
        key_id = self._current_key_id if data.startswith(b"\x01") else ""
        return hmac.digest(self._fingerprint_key, f"{key}\0{key_id}".encode() + data, "sha256")

    def _cipher(self, id: str) -> "AESGCM":
        if id not in self._ciphers:
            raise LookupError(f"The key '{id}' is unknown. Add it to the codec's keys.")
        if (cipher := self._ciphers[id]) is None:
            raise KeyDeletedError(f"The key '{id}' was deleted.")
        return cipher


def _read_key(subject: str, key: str | bytes) -> bytes:
    """The error must not show the key."""
    try:
        data = base64.b64decode(key) if isinstance(key, str) else key
    except ValueError:
        data = b""
    if not isinstance(data, bytes) or len(data) != _KEY_BYTES:
        raise ValueError(f"{subject} is not {_KEY_BYTES} bytes, or their Base64. Create one: openssl rand -base64 32")
    return data
