"""A membership change cannot succeed without a quorum, so the report offers the forced recovery."""

import pytest
from helpers.measured import script

from playground.cluster.commands.step_warnings import NO_QUORUM

pytestmark = pytest.mark.slow

ETCD = 'use production\nset services=["raft"]\nset workload.rate=2\n'


def remedies(text):
    return [warning.remedy for warning in script(text)[1].shortfalls if warning.kind == NO_QUORUM]


@pytest.mark.parametrize(
    "text",
    [
        f"{ETCD}kill n1 n2 n3\nadd node refused\nwait 1s",
        f"{ETCD}kill n1 n2 n3\nwait 3s\nadd node refused\nwait 11s",
        f"{ETCD}kill n1 n2 n3\nwait 3s\nremove node n1 refused\nwait 11s",
        'set services=["raft"]\nkill n1 n2 n3\nwait 1s\nmembers n3 n4 n5 refused\nwait 3s',
        'set services=["paxos"]\nkill n1 n2 n3\nwait 1s\nmembers n3 n4 n5 refused\nwait 3s',
    ],
)
def test_the_offered_command_makes_the_survivors_available(text):
    (remedy,) = remedies(text)
    _, result = script(f"{text}\n{remedy}\nwait 10s")
    (end_state,) = result.overview.end_states.values()
    assert {*end_state.voters} - {"n6"} == {"n4", "n5"}  # A pending `add node` succeeds once there is a quorum.
    assert end_state.leader


@pytest.mark.parametrize("steps", ["kill n1 n2 n3", "kill n1 n2\nwait 3s\nadd node refused"])
def test_it_is_not_offered_without_a_change_or_with_a_quorum(steps):
    assert remedies(f"{ETCD}{steps}\nwait 1s") == []
