"""Creates every kind of state that a release has, reads it back, and compares it."""

import base64
import json
import os
import signal
import time
import uuid
from datetime import UTC, datetime
from urllib.parse import quote

from cluster import THIS_BUILD, until

# These depend on the time of the request or on the leader's memory.
_VOLATILE = {
    *("wait_reason", "typical_duration", "last_used_at", "workers", "oldest_ready_age", "oldest_ready_at", "stats"),
    *("revision", "last_attempt_at", "estimated_end", "slots", "rate", "running", "alerts"),
}
_LATEST_LEVEL = 3
STEPS_OF_RC1 = {"done": ["download"], "step": "import", "cursor": {"page": 42}}
_LARGE = {"numbers": list(range(9000))}


def timestamp(seconds):
    return datetime.fromtimestamp(seconds, UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def take(cluster, queue):
    poll = {"session": str(uuid.uuid4()), "max": 1, "wait": "5s", "session_ttl": "12h"}
    if "/v1/leases/{lease}/state" in _routes(cluster):
        poll["capabilities"] = ["saved_state", *(["steps"] if cluster.level >= 3 else [])]
    return until(lambda: cluster.api(f"queues/{queue}:poll", poll).get("jobs"), f"a job in {queue}")[0]


def fill(cluster, prefix):
    """Adds what the running release supports, under names with this prefix."""

    def job(name, queue=None, **more):
        return {"id": prefix + name, "type": "t", "queue": prefix + (queue or name), **more}

    def submit(jobs):
        results = cluster.api("jobs:submit", {"jobs": list(jobs)})["results"]
        assert not any("error" in result for result in results), results

    def start(name, **more):
        submit([job(name, **more)])
        return f"leases/{take(cluster, prefix + name)['lease']}"

    submit(
        job(f"wait-{n}", "wait", delay=f"{48 + n}h", key=f"k{n % 7}", priority=n % 8, payload="é" * (n * 97 % 2000))
        | {"labels": {"n": str(n)}, "headers": {"h": "v"}}
        for n in range(30)
    )
    submit([job("ready", unique=f"{prefix}unique", on_success="next"), job("once", "ready", delivery="AT_MOST_ONCE")])
    submit([job("cancelled", "wait", delay="99h")])
    cluster.api("jobs:cancel", {"ids": [f"{prefix}cancelled"]})
    cluster.api(start("dead"), {"fail": "No."})
    cluster.api(start("done"), {"success": {"n": 1}})
    cluster.api(start("retrying", retry={"delays": ["20h"]}), {"retry": "Later."})
    start("running")

    cluster.api("batches", {"name": f"{prefix}batch", "on_success": "report"})
    submit(job(f"member-{n}", "batch", batch=f"{prefix}batch") for n in range(5))
    cluster.api(f"batches/{prefix}batch:close", {})
    cluster.api(f"leases/{take(cluster, prefix + 'batch')['lease']}", {"success": None})

    _add_settings(cluster, prefix)
    add_late_job(cluster, f"{prefix}late")

    routes = _routes(cluster)
    if "/v1/leases/{lease}/state" not in routes or cluster.level < 2:
        return
    cluster.api(f"queues/{prefix}wait/keys:override", {"key": "k1", "limits": {"weight": 5}})
    cluster.api(f"queues/{prefix}wait/keys:pause", {"key": "k2"})
    cluster.api(start("limited", key="tenant"), {"rate_limited": {"retry_after": "20h"}})
    submit([job("dependent", "ready", after={"jobs": [f"{prefix}wait-1"]})])
    lease = start("steps")
    cluster.api(f"{lease}/state", {"number": 1, "step": "import", "state": STEPS_OF_RC1})
    cluster.api(lease, {"release": True})
    cluster.api(f"{start('suspended')}/state", {"number": 1, "state": {}, "wait": {"jobs": [f"{prefix}wait-2"]}})

    lease, child = start("parent"), {"type": "child", "queue": f"{prefix}child"}
    if "/v1/leases/{lease}/children" in routes:
        cluster.api(f"{lease}/children", {"name": "g", "count": 1, "hash_base64": "AQ==", "jobs": [child]})
    else:
        made = cluster.api("jobs", child | {"id": f"{prefix}child", "parent_lease": lease.removeprefix("leases/")})
        cluster.api(f"{lease}/state", {"number": 1, "step": "children", "state": {}, "wait": {"jobs": [made["id"]]}})

    if cluster.level >= 3:
        _add_steps(cluster, prefix, start)
        cluster.api(start("large", payload=_LARGE), {"success": _LARGE})
        lease = start("interrupted")
        cluster.api("jobs:cancel", {"ids": [f"{prefix}interrupted"]})
        cluster.api(lease, {"retry": "Interrupted."})
        _add_finished_parent(cluster, prefix, start("family", key="kept"))
        submit([job("erased", "wait", key=f"{prefix}erased", delay="99h")])
        cluster.api("bulk-operations", {"id": f"{prefix}erasure", "erase": {"key": f"{prefix}erased"}})
        until(lambda: cluster.api(f"bulk-operations/{prefix}erasure")["state"] == "BULK_DONE", "the erasure")


def add_late_job(cluster, name):
    """Runs a job that 1.0.0-rc.2 expires instead. Both write the same submission to the log."""
    late = {"id": name, "type": "t", "queue": name, "due": timestamp(cluster.now - 7200), "start_deadline": "1h"}
    cluster.api("jobs", late)
    if cluster.api(f"jobs/{name}")["state"] != "EXPIRED":
        cluster.api(f"leases/{take(cluster, name)['lease']}", {"success": None})


def read(cluster):
    """Returns everything that the API shows, by kind and name."""
    found = {}
    for job in _list_jobs(cluster):
        path = f"jobs/{quote(job['id'], safe='')}"
        found[f"job {job['id']}"], found[f"attempts {job['id']}"] = cluster.api(path), cluster.api(f"{path}/attempts")
    for kind in ("schedules", "calendars", "batches", "queues", "tokens", "namespaces", "notification-channels"):
        for each in next((items for items in cluster.api(kind).values() if isinstance(items, list)), []):
            found[f"{kind} {each['name']}"] = each
    if "/v1/queues/{queue}/keys" in _routes(cluster):
        for queue in cluster.api("queues").get("queues", []):
            if keys := cluster.api(f"queues/{queue['name']}/keys").get("keys"):
                found[f"keys {queue['name']}"] = keys
    return found


def differences(old, new, path=""):
    """Lists each old value that the new state lacks or has changed, and each object that only it has."""
    if isinstance(old, dict) and isinstance(new, dict):
        names = sorted((old.keys() if path else old.keys() | new.keys()) - _VOLATILE)
        return [each for name in names for each in differences(old.get(name), new.get(name), f"{path}/{name}")]
    if isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        return [each for n, pair in enumerate(zip(old, new, strict=True)) for each in differences(*pair, f"{path}/{n}")]
    if old == [] and new is None:  # After a rollback, the older release does not know the newer one's empty lists.
        return []
    return [] if old == new else [f"{path}: {json.dumps(old)[:200]} -> {json.dumps(new)[:200]}"]


def check_latest_level(cluster, old):
    """Raises the level. Only the parents of 1.0.0-rc.1 may change, and a restart must change nothing."""
    parents = [job["id"] for name, job in old.items() if name.startswith("job ") and job.get("step") == "children"]
    cluster.api("calendars", {"name": "first-change", "dates": ["2040-01-01"]})  # This suffices for 1.0.0-rc.1.
    until(lambda: not parents or cluster.level == _LATEST_LEVEL, "every node to apply the first change")
    while cluster.level < _LATEST_LEVEL:
        cluster.finalize()

    new, changed = read(cluster), ["calendars first-change"]
    for parent in parents:
        assert new[f"job {parent}"]["state"] == "DEAD"
        assert "requeue" in new[f"job {parent}"]["error"]
        child = old[f"job {parent}"]["waits_for"][0]["job"]
        assert new[f"job {child}"]["state"] == "READY"
        changed += [f"job {parent}", f"attempts {parent}", f"queues {parent}", f"job {child}", "namespaces default"]
    found = differences(old | {name: new[name] for name in changed}, new)
    assert not found, "\n".join(found)

    cluster.stop(signal.SIGKILL)
    cluster.start(THIS_BUILD)
    assert differences(new, read(cluster)) == []
    if "job a-steps" in old:
        assert take(cluster, "a-steps")["saved_state"] == STEPS_OF_RC1
    if "job a-stepped" in old:
        steps = cluster.api(f"leases/{take(cluster, 'a-stepped')['lease']}/steps")["steps"]
        assert [json.loads(step["value"]) for step in steps] == [_LARGE, 42]
    fill(cluster, "new-")


def _add_steps(cluster, prefix, start):
    def save(lease, number, name, state, value=None, **more):
        step = {"name": name, "state": state} | ({} if value is None else {"value": json.dumps(value)})
        cluster.api(f"{lease}/steps", {"number": number, "step": step, **more})

    lease = start("stepped")
    save(lease, 1, "download", "STEP_FINISHED", _LARGE)
    save(lease, 2, "import", "STEP_STARTED", 42)
    cluster.api(lease, {"release": True})
    save(start("sleeping"), 1, "nap", "STEP_FINISHED", sleep="72h")
    save(start("signalled"), 1, "approval", "STEP_WAITING", signal={"timeout": "72h"})
    cluster.api(f"jobs/{prefix}signalled:signal", {"name": "early", "value": {"by": "ops"}})


def _add_finished_parent(cluster, prefix, lease):
    group = {"name": "g", "count": 1, "hash_base64": "AQ==", "jobs": [{"type": "child", "queue": f"{prefix}family"}]}
    cluster.api(f"{lease}/children", group)
    for _ in ("child", "parent"):
        cluster.api(f"leases/{take(cluster, f'{prefix}family')['lease']}", {"success": None})


def _add_settings(cluster, prefix):
    month = (time.gmtime(cluster.now).tm_mon + 5) % 12 + 1  # No schedule fires during a test.
    job = {"type": "report", "payload": "all"}
    cluster.api("calendars", {"name": f"{prefix}holidays", "dates": ["2040-12-25"]})
    schedules = [
        {"name": f"{prefix}cron", "cron": f"30 2 1 {month} *", "time_zone": "Europe/Berlin", "job": job},
        {"name": f"{prefix}rrule", "rrule": f"FREQ=YEARLY;BYMONTH={month};BYDAY=1MO", "job": job},
        {"name": f"{prefix}paused", "cron": f"0 9 * {month} MON", "overlap": "BUFFER_ONE", "job": job},
    ]
    if cluster.level >= 3:
        schedules.append({"name": f"{prefix}keyed", "cron": f"0 9 2 {month} *", "job": job | {"key": "kept"}})
    assert "error" not in json.dumps(cluster.api("schedules", {"schedules": schedules}))
    cluster.api("schedules:pause", {"names": [f"{prefix}paused"]})
    tuned = {"limits": {"max_concurrency": 3}, "retention": {"failed": "48h"}, "ordering": "BLOCK"}
    cluster.api(f"queues/{prefix}tuned", tuned, method="PUT")
    cluster.api(f"queues/{prefix}tuned:pause", {})
    cluster.api(f"namespaces/{prefix}tenant", {}, method="PUT")
    token = {"name": f"{prefix}app", "hash_base64": base64.b64encode(os.urandom(32)).decode()}
    cluster.api("tokens", token | {"grants": [{"role": "APP", "namespace": f"{prefix}tenant"}]})
    channel = {"name": f"{prefix}channel", "queue": "alerts", "namespaces": [f"{prefix}tenant"]}
    cluster.api("notification-channels", channel)


def _list_jobs(cluster, page_token=""):
    page = cluster.api(f"jobs?page_size=1000&page_token={quote(page_token)}")
    return page.get("jobs", []) + (_list_jobs(cluster, token) if (token := page.get("next_page_token")) else [])


def _routes(cluster):
    return cluster.api("openapi.json")["paths"]
