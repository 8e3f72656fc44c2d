"""Submits a steady load, and checks what became of it. Both commands work in the current directory.

    load.py submit PREFIX   submits five jobs a second while the file 'submitting' exists, and records them in 'acked'
    load.py check SECONDS   fails on a lost or repeated job, or on a longer pause; the worker records runs in 'ran'
"""
import collections
import http.client
import itertools
import json
import os
import pathlib
import ssl
import sys
import time


def submit(prefix):
    context = ssl.create_default_context(cafile=os.environ["SCHED_CA_FILE"])
    host = os.environ["SCHED_ENDPOINTS"].removeprefix("https://")
    headers = {"Authorization": "Bearer " + pathlib.Path(os.environ["SCHED_TOKEN_FILE"]).read_text().strip()}
    connection = http.client.HTTPSConnection(host, timeout=2, context=context)

    def is_accepted(job):
        try:
            connection.request("POST", "/v1/jobs", json.dumps({"id": job, "type": "load", "queue": "load"}), headers)
            response = connection.getresponse()
            body = response.read()
            if response.status == 200:
                return True
            print(time.strftime("%T"), response.status, body, flush=True)
        except (OSError, http.client.HTTPException) as error:
            print(time.strftime("%T"), repr(error), flush=True)
        connection.close()
        return False

    with open("acked", "a", buffering=1, encoding="utf-8") as acked:
        for number in itertools.count():
            while not is_accepted(f"{prefix}-{number}"):
                time.sleep(0.1)
            print(f"{prefix}-{number}", time.time(), file=acked)
            if not os.path.exists("submitting"):
                return
            time.sleep(0.2)


def read(path):
    return [(job, float(at)) for job, at in map(str.split, pathlib.Path(path).read_text().splitlines())]


def longest_pause(rows):
    return max(later - earlier for earlier, later in itertools.pairwise(sorted(at for _, at in rows)))


def check(pause_max):
    acked, ran = read("acked"), read("ran")
    runs = collections.Counter(job for job, _ in ran)
    lost = [job for job, _ in acked if job not in runs]
    repeated = [job for job, count in runs.items() if count > 1]
    pauses = longest_pause(acked), longest_pause(ran)
    print(f"{len(acked)} jobs, {len(lost)} lost, {len(repeated)} repeated; "
          f"longest pause {pauses[0]:.1f} s between submissions, {pauses[1]:.1f} s between runs")
    if lost or repeated or max(pauses) > float(pause_max):
        sys.exit(f"Lost: {lost[:10]}. Repeated: {repeated[:10]}. The limit for a pause is {pause_max} s.")


{"submit": submit, "check": check}[sys.argv[1]](sys.argv[2])
