"""Upgrades three nodes of each real release. SCHED_RELEASES has a directory of programs for each."""

import os
import signal
from pathlib import Path

import pytest

import state
from cluster import THIS_BUILD, Cluster


@pytest.fixture
def old(release):
    return Path(os.environ["SCHED_RELEASES"], release).resolve()


@pytest.fixture
def cluster(old, tmp_path):
    with Cluster(tmp_path, size=3) as cluster:
        cluster.bootstrap(old)
        state.fill(cluster, "a-")
        yield cluster


@pytest.mark.parametrize("release", ["0.1", "1.0.0-rc.1", "1.0.0-rc.2"])
@pytest.mark.parametrize("has_checkpoint", [False, True])
def test_all_nodes_are_upgraded_after_a_crash_and_one_of_them_lags(cluster, has_checkpoint):
    if has_checkpoint:
        cluster.checkpoint()
    cluster.lead(cluster.nodes[0])
    cluster.nodes[2].stop(signal.SIGKILL)
    state.fill(cluster, "b-")
    expected = state.read(cluster)
    cluster.stop(signal.SIGKILL)

    cluster.start(THIS_BUILD)

    for node in cluster.nodes:
        cluster.lead(node)
        assert state.differences(expected, state.read(cluster)) == [], node.name
    state.check_latest_level(cluster, expected)


@pytest.mark.parametrize("release", ["1.0.0-rc.2"])
def test_a_rolling_upgrade_is_rolled_back(cluster, old):
    for step, build in enumerate((THIS_BUILD, old)):
        for node in cluster.nodes:
            expected = state.read(cluster)
            node.stop()
            node.start(build)
            node.wait_until_ready()
            cluster.lead(node)
            assert state.differences(expected, state.read(cluster)) == [], node.name
            state.fill(cluster, f"{step}{node.name}-")
            cluster.checkpoint()


@pytest.mark.parametrize("release", ["0.1", "1.0.0-rc.1"])
def test_a_mixed_cluster_is_refused(cluster, old):
    node, expected = cluster.nodes[2], state.read(cluster)
    node.stop()

    node.start(THIS_BUILD)

    code, said = node.wait_for_exit()
    assert (code, "Stop all" in said) == (72, True), said
    node.start(old)
    node.wait_until_ready()
    cluster.lead(node)
    assert state.differences(expected, state.read(cluster)) == []
