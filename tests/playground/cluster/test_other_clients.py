"""The setting `clients` replaces the clients of a named cluster, and what depends on them follows."""

import pytest

from playground.config.default_cluster import CLUSTERS, named_cluster
from playground.config.variation import varied
from playground.io.errors import BadInput
from playground.scripts.files.scenario import read_scenario


@pytest.mark.parametrize("cluster", CLUSTERS)
@pytest.mark.parametrize("count", [1, 3, 9])
def test_workloads_that_lose_all_their_clients_run_on_the_new_ones(cluster: str, count: int) -> None:
    spec = varied(named_cluster(cluster, ""), [f"clients={count}"])
    assert spec.clients == tuple(f"c{number + 1}" for number in range(count))
    assert all(spec.work(each.name).clients == spec.clients for each in spec.services)
    assert read_scenario(f'title = "x"\nuse = "{cluster}"\n[cluster]\nclients = {count}', "x", "x").spec == spec


def test_a_workload_keeps_the_clients_that_stay_unless_it_is_given_others() -> None:
    spec = varied(named_cluster("side-by-side", ""), ['clients=["app1", "x"]', 'workload.ring.clients=["x"]'])
    assert spec.work("raft").clients == ("app1",)
    assert spec.work("ring").clients == ("x",)


def test_a_setting_for_a_client_that_is_gone_is_refused() -> None:
    with pytest.raises(BadInput, match="c4"):
        varied(named_cluster("side-by-side", ""), ["clients=3", "broker.client.c4.group_id=a"])
