"""Records the data of a release, with what that release shows for it: recording.py NAME PROGRAMS [OLDER]

With the programs of an older release, that one creates the cluster, which is then upgraded.
"""

import json
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import state
from cluster import Cluster, copy, until

RECORDINGS = Path(__file__).parent / "recordings"


def record(target, build, older=None):
    """Writes data directories, a backup and a repository, and 'index.json' with the state that each must have."""
    target.mkdir()
    directories, restores = {}, []
    with tempfile.TemporaryDirectory() as scratch, Cluster(Path(scratch)) as cluster:
        node, schedctl, repository = cluster.nodes[0], build / "schedctl", target / "repository"

        def crash_and_keep(name):
            directories[name] = state.read(cluster)
            cluster.stop(signal.SIGKILL)
            copy(node.data, target / name)
            cluster.start(build)

        cluster.bootstrap(older or build)
        if older:
            state.fill(cluster, "older-")
            cluster.checkpoint()
            cluster.stop()
            cluster.start(build)
            cluster.finalize()
            state.add_late_job(cluster, "late")
            crash_and_keep("ambiguous")
        state.fill(cluster, "a-")
        crash_and_keep("upgraded" if older else "log-only")
        cluster.run(schedctl, "backup", target / "backup")
        sources = [["backup"]]
        if "--follow" in cluster.run(schedctl, "backup", "--help"):
            follower = cluster.follow(build, repository)
            state.fill(cluster, "b-")
            middle = state.timestamp(time.time())
            state.fill(cluster, "c-")
            end = state.timestamp(time.time())
            until(lambda: cluster.archived_until(build, repository) > end, "the end of the log")
            follower.terminate()
            follower.wait()
            sources += [["repository"], ["repository", "--until", middle]]
        else:
            state.fill(cluster, "b-")
        crash_and_keep("checkpoint-and-log")
        if cluster.level >= 3:
            cluster.rewrite_stores()
            state.fill(cluster, "d-")
            crash_and_keep("rewritten")

        # A restore ends leases and pauses the cluster, so the release's own restore is the reference.
        for source in sources:
            restore(cluster, build, target, source)
            restores.append({"source": source, "state": state.read(cluster)})
        index = {"time": time.time(), "token": cluster.token, "directories": directories, "restores": restores}
    (target / "index.json").write_text(json.dumps(index))


def unpack(name, directory):
    """Returns the recording's index."""
    directory.mkdir()
    subprocess.run(["tar", "--extract", "--file", RECORDINGS / f"{name}.tar.xz"], cwd=directory, check=True)
    return json.loads((directory / "index.json").read_text())


def restore(cluster, build, recording, source):
    """Replaces the data of a single node, and starts it."""
    cluster.stop(signal.SIGKILL)
    shutil.rmtree(cluster.nodes[0].data, ignore_errors=True)
    cluster.run(build / "schedd", "restore", recording / source[0], *source[1:], "--data-dir", cluster.nodes[0].data)
    cluster.start(build)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as directory:
        record(recorded := Path(directory, "recording"), *(Path(each).resolve() for each in sys.argv[2:]))
        with (RECORDINGS / f"{sys.argv[1]}.tar.xz").open("xb") as archive:
            pack = ["tar", "--create", "--xz", "--sparse", "--owner=0", "--group=0", "--exclude=*.sock", "."]
            subprocess.run(pack, cwd=recorded, stdout=archive, check=True)
