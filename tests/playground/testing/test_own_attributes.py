"""A test may keep its own attributes on the cluster, and may ask whether the cluster has one."""

import pytest

from playground import BadInput, Cluster
from playground.cluster.session import Session
from playground.model.catalogue import BUILT_IN
from playground.model.spec import Spec

ALWAYS_READ_ONLY = ("nodes", "here", "world", "now")
"""No release has let a test set these. A name that joined them would break the tests that use it for themselves."""


def test_every_other_name_can_be_set():
    cluster = Cluster(Session(Spec(), 1))
    for name in (*dir(cluster), *BUILT_IN):
        if not name.startswith("_") and name not in ALWAYS_READ_ONLY:
            setattr(cluster, name, "mine")
            assert getattr(cluster, name) == "mine"


@pytest.mark.cluster(nodes=3, services=["raft"])
async def test_a_tests_own_clients_do_not_disturb_its_requests(cluster):
    cluster.clients = []
    await cluster.raft.put("x", 1)
    assert await cluster.raft.get("x") == 1


@pytest.mark.cluster(nodes=3, services=["raft"])
async def test_a_system_that_does_not_run_is_no_attribute(cluster):
    assert [name for name in BUILT_IN if hasattr(cluster, name)] == ["raft"]
    with pytest.raises(BadInput, match="this cluster runs no broker"):
        await cluster.broker.create_topic("t")


def test_a_cluster_that_is_not_open_has_no_clients_of_systems():
    assert getattr(Cluster(Session(Spec(), 1)), "raft", None) is None
