"""Token files as people save them, and secrets in messages."""

import asyncio
import traceback
from pathlib import Path
from typing import Any

import pytest

from schedclient import AsyncSched, SchedError
from schedclient._worker.keep_alive_process import send_keep_alive

from .support import Proxy, free_port

SECRET = "s3cret" + "A" * 37
TOKEN = f"sched_{SECRET}"


async def failure_of(*endpoints: str, **options: Any) -> str:
    """Returns the whole traceback of a submission, after checking that it has no secret."""
    with pytest.raises((SchedError, TypeError, ValueError)) as raised:
        await AsyncSched(*endpoints, **options).submit("t")
    text = "".join(traceback.format_exception(raised.value))
    assert "s3cret" not in text.replace("\\x00", "").replace("\0", "")
    return text


@pytest.fixture
def file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("SCHED_TOKEN_FILE", str(tmp_path / "token"))
    return tmp_path / "token"


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
@pytest.mark.parametrize("line_end", ["", "\n", "\r\n", "\r"])
async def test_a_token_file_is_read(proxy: Proxy, file: Path, encoding: str, line_end: str) -> None:
    await asyncio.to_thread(file.write_bytes, (TOKEN + line_end).encode(encoding))

    await AsyncSched(proxy.url).submit("t")

    assert proxy.requests[0].authorization == f"Bearer {TOKEN}"


@pytest.mark.parametrize(
    "content", [TOKEN.encode("utf-16"), TOKEN.encode("utf-16-le"), f"{TOKEN}\nold".encode(), TOKEN.encode() + b"\xe9"]
)
async def test_the_error_for_an_unusable_token_file_names_the_fix(url: str, file: Path, content: bytes) -> None:
    await asyncio.to_thread(file.write_bytes, content)

    text = await failure_of(url)

    assert str(file) in text
    assert "as UTF-8" in text


async def test_a_relative_token_file_survives_a_change_of_directory(
    proxy: Proxy, file: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(file.parent)
    monkeypatch.setenv("SCHED_TOKEN_FILE", file.name)
    await asyncio.to_thread(file.write_text, TOKEN)
    sched = AsyncSched(proxy.url)
    monkeypatch.chdir("/")

    await sched.submit("t")

    assert proxy.requests[0].authorization == f"Bearer {TOKEN}"


async def test_no_error_shows_a_misplaced_secret(url: str, monkeypatch: pytest.MonkeyPatch) -> None:
    assert "visible ASCII" in await failure_of(url, token=f"{TOKEN}\nold")
    assert "token" in await failure_of(url, token=TOKEN.encode())
    assert "not a valid node URL" in await failure_of(TOKEN)
    assert "not responding" in await failure_of(f"http://anna:{SECRET}@127.0.0.1:{free_port()}", timeout=0.2)
    monkeypatch.setenv("SCHED_TOKEN_FILE", TOKEN)
    assert "No such file" in await failure_of(url)


@pytest.mark.parametrize("variable", ["SCHED_CA_FILE", "SCHED_NAMESPACE"])
async def test_no_error_shows_a_token_in_another_variable(
    tls_proxy: Proxy, monkeypatch: pytest.MonkeyPatch, variable: str
) -> None:
    monkeypatch.setenv(variable, TOKEN)

    assert "***" in await failure_of(tls_proxy.url)


@pytest.mark.parametrize("option", ["timeout", "max_attempts", "delay", "delivery", "labels"])
def test_no_argument_error_shows_a_token(option: str) -> None:
    options: dict[str, Any] = {option: TOKEN}

    with pytest.raises((TypeError, ValueError), match=r"\*\*\*"):
        AsyncSched(**options) if option == "timeout" else AsyncSched().prepare("t", **options)


async def test_an_error_keeps_an_id_that_resembles_a_password(sched: AsyncSched) -> None:
    with pytest.raises(SchedError, match="welcome:anna@example"):
        await sched.call("GET", "/v1/jobs/welcome:anna@example")


def test_the_keep_alive_process_survives_an_unusable_token(url: str) -> None:
    assert not send_keep_alive(url, "session", 1, f"{TOKEN}\nold", "")
