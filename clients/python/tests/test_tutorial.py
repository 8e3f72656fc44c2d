"""The tutorial's examples of options and a schedule work as written."""

import re
from pathlib import Path

import pytest

from schedclient import AsyncSched

from .support import SOURCE, eventually, python

TUTORIAL = (SOURCE.parents[2] / "docs/tutorials/python.md").read_text()


async def test_the_example_runs_a_job_cancels_another_and_declares_a_schedule(
    url: str, name: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    _, app, calls = re.findall(r"^```python\n(.*?)^```", TUTORIAL, re.MULTILINE | re.DOTALL)
    [command] = re.findall(r"`python3 (-m schedclient [^`]*)`", TUTORIAL)
    (tmp_path / "app.py").write_text(app.replace("http://127.0.0.1:7070", url))
    await AsyncSched(url).call("PUT", f"/v1/namespaces/{name}", {})
    monkeypatch.setenv("SCHED_NAMESPACE", name)
    sched = AsyncSched(url)

    async with python(url, tmp_path, *command.split()), python(url, tmp_path, "-c", calls) as caller:
        output, _ = await caller.communicate()
        await eventually(lambda: sched.call("GET", "/v1/schedules"), lambda page: page["schedules"])

    *lines, warning = output.decode().splitlines()
    assert (lines, caller.returncode) == (["Reminded about order 7.", "SCHEDULED"], 0)
    assert "'weekly-reminder'" in warning
    assert await sched.find_by_unique_key("reminder-8") is None
