"""Fits a handler's outcome into an ack: within the size limit, and encoded by the client's codec."""

from .._contract import MAX_RESULT_BYTES
from .._encoder import CodecErrorText
from .._models import Json
from .._payload_codec import CodecError, KeyDeletedError
from .lease import Lease
from .settings import log


def limit_result(lease: Lease, result: str) -> str:
    """Leaves an oversized result just long enough for the cluster to mark it as truncated."""
    if len(result) <= MAX_RESULT_BYTES // 4 or len(data := result.encode()) <= MAX_RESULT_BYTES:
        return result
    message = "The result of job %s has %d bytes, but the limit is %d, so it cannot be read. Return a reference."
    log.warning(message, lease.id, len(data), MAX_RESULT_BYTES)
    return data[: MAX_RESULT_BYTES + 4].decode(errors="ignore")


async def encode_ack(lease: Lease, ack: Json) -> Json:
    """Raises ``CodecError`` if the result cannot be encoded."""
    encoder, ((kind, value),) = lease.core.encoder, ack.items()
    if kind == "success" and value:
        value = limit_result(lease, await encoder.encode_text(value, lease.key))
    elif kind in ("retry", "fail", "unreadable_payload"):
        value = await encoder.encode_error(value, lease.key)
    elif kind == "rate_limited":
        value = value | {"message": await encoder.encode_error(value["message"], lease.key)}
    return {kind: value}


def ack_of_codec_error(lease: Lease, error: CodecError) -> Json:
    log.error("Job %s: %s", lease.id, error)
    if isinstance(error.__cause__, KeyDeletedError):
        return {"fail": CodecErrorText(error)}
    return {"unreadable_payload" if error.operation == "decode" else "retry": CodecErrorText(error)}
