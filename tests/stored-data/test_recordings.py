"""This build must open the recorded data of every release, whole, and must not touch data that it does not know."""

import shutil
import signal
import subprocess
from pathlib import Path

import pytest

import state
from cluster import THIS_BUILD, Cluster, Node, copy, hash_files, until
from recording import RECORDINGS, restore, unpack

SCHEDD, SCHEDCTL = THIS_BUILD / "schedd", THIS_BUILD / "schedctl"
UNSUPPORTED_FORMAT = 72
RELEASES = sorted({path.name.removesuffix(".tar.xz") for path in RECORDINGS.iterdir()} - {"format-14"})


@pytest.fixture
def recorded(release, tmp_path):
    """A stopped single node whose clock continues where the recording ends, and the recording's index."""
    index = unpack(release, tmp_path / "recording")
    with Cluster(tmp_path, now=index["time"]) as cluster:
        cluster.token = index["token"]
        yield cluster, index


def install(cluster, name):
    shutil.rmtree(cluster.nodes[0].data, ignore_errors=True)
    copy(cluster.directory / "recording" / name, cluster.nodes[0].data)
    return cluster.nodes[0].data


def assert_refused(cluster, *flags):
    """A start and a verification must exit with 72 and change nothing. Returns what they print."""
    node = cluster.nodes[0]
    before = hash_files(node.data)
    node.start(THIS_BUILD, *flags)
    code, said = node.wait_for_exit()
    assert code == UNSUPPORTED_FORMAT, said
    verified = cluster.run(SCHEDD, "verify", "--data-dir", node.data, *flags, code=UNSUPPORTED_FORMAT)
    assert hash_files(node.data) == before
    assert "corrupt" not in said + verified
    return said, verified


@pytest.mark.parametrize("release", RELEASES)
def test_a_directory_opens_whole_and_reaches_the_latest_level(recorded):
    cluster, index = recorded
    for name, expected in index["directories"].items():
        if name != "ambiguous":
            before = hash_files(data := install(cluster, name))
            cluster.run(SCHEDD, "verify", "--data-dir", data)
            assert hash_files(data) == before
            cluster.start(THIS_BUILD)
            assert state.differences(expected, state.read(cluster)) == [], name
            state.check_latest_level(cluster, expected)
            cluster.stop(signal.SIGKILL)


@pytest.mark.parametrize("release", RELEASES)
def test_a_backup_restores_whole(recorded):
    cluster, index = recorded
    for each in index["restores"]:
        cluster.run(SCHEDCTL, "backup", "verify", cluster.directory / "recording" / each["source"][0])
        restore(cluster, THIS_BUILD, cluster.directory / "recording", each["source"])
        assert state.differences(each["state"], state.read(cluster)) == [], each["source"]


@pytest.mark.parametrize("release", ["0.1-to-rc.1", "0.1-to-rc.2"])
def test_a_log_that_either_candidate_can_have_written_needs_the_answer_once(recorded, release):
    cluster, index = recorded
    install(cluster, "ambiguous")

    assert all("--written-by" in said for said in assert_refused(cluster))
    for flags in (["--written-by", release.removeprefix("0.1-to-")], []):
        cluster.start(THIS_BUILD, *flags)
        assert state.differences(index["directories"]["ambiguous"], state.read(cluster)) == []
        cluster.stop(signal.SIGKILL)


@pytest.mark.parametrize(("release", "wrong"), [("1.0.0-rc.1", "rc.2"), ("1.0.0-rc.2", "rc.1")])
def test_an_answer_that_the_data_contradicts_is_refused(recorded, wrong):
    install(recorded[0], "log-only")

    assert all("--written-by" in said for said in assert_refused(recorded[0], "--written-by", wrong))


@pytest.mark.parametrize("release", ["1.0.0-rc.1"])
@pytest.mark.parametrize("directory", ["log-only", "checkpoint-and-log"])
def test_a_new_member_does_not_replay_rc1_under_later_rules(recorded, directory):
    cluster, index = recorded
    install(cluster, directory)
    cluster.start(THIS_BUILD)
    cluster.nodes.append(new := Node(cluster, "n2"))
    new.start(THIS_BUILD)

    cluster.run(SCHEDCTL, "cluster", "add", new.member)
    cluster.lead(new)

    state.check_latest_level(cluster, index["directories"][directory])


@pytest.mark.parametrize("release", ["1.0.0-rc.2"])
def test_a_fallback_to_a_corrupt_checkpoint_commits_nothing(recorded):
    cluster, _ = recorded
    data = install(cluster, "checkpoint-and-log")
    cluster.start(THIS_BUILD, "--checkpoint-entries", "10", "--checkpoint-min-interval-ms", "0")
    state.fill(cluster, "new-")
    until(lambda: cluster.nodes[0].log.read_text().count("Wrote checkpoint") > 1, "two checkpoints")
    cluster.stop()
    for path in data.glob("checkpoints/*/engine"):
        path.write_bytes(path.read_bytes()[:-1])
    current = (data / "CURRENT").read_bytes()

    cluster.nodes[0].start(THIS_BUILD)

    assert "Both checkpoints" in cluster.nodes[0].wait_for_exit()[1]
    assert (data / "CURRENT").read_bytes() == current


@pytest.mark.parametrize("release", ["format-14"])
def test_an_older_format_is_left_alone(recorded):
    cluster, index = recorded
    for name in index["directories"]:
        install(cluster, name)
        assert all("format 14" in said for said in assert_refused(cluster))
    assert_backup_refused(cluster, cluster.directory / "recording" / "backup")


def test_a_later_release_is_left_alone(tmp_path):
    mutants = Path(__file__).parents[2] / "artifacts/bin/Mutants/release/Sched.Tests.Mutants"
    subprocess.run([mutants, "next", (THIS_BUILD / "schedd").resolve().parent, tmp_path], check=True)
    later = tmp_path / "next"
    (later / "schedctl").unlink(missing_ok=True)
    (later / "schedctl").symlink_to(SCHEDCTL)
    with Cluster(tmp_path) as cluster:
        cluster.bootstrap(later)
        level = f"level {cluster.level}"
        cluster.stop(signal.SIGKILL)
        assert all(level in said for said in assert_refused(cluster))

        cluster.start(later)
        cluster.run(SCHEDCTL, "backup", tmp_path / "backup")
        follower = cluster.follow(THIS_BUILD, tmp_path / "repository")
        follower.terminate()
        follower.wait()
        cluster.stop()
        assert all(level in said for said in assert_refused(cluster))
        assert_backup_refused(cluster, tmp_path / "backup")
        assert_backup_refused(cluster, tmp_path / "repository")


def assert_backup_refused(cluster, backup):
    target = cluster.directory / "restored"
    for words in ((SCHEDCTL, "backup", "verify", backup), (SCHEDD, "restore", backup, "--data-dir", target)):
        assert "schedd" in cluster.run(*words, code=UNSUPPORTED_FORMAT)
    cluster.run(SCHEDD, "restore", backup, "--dev", code=UNSUPPORTED_FORMAT)
    assert not hash_files(target)
