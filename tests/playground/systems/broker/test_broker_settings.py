"""Impossible settings of brokers, clients and workloads are refused."""

from __future__ import annotations

import pytest
from helpers.measured import scenario_of

from playground.io.errors import BadInput
from playground.model.spec import Spec
from playground.scripts.files.scenario import read_scenario

HEAD = 'title = "a"\nstory = "b"\nsteps = "wait 1ms"\n[cluster]\nservices = ["broker"]\n'


def spec(text: str) -> Spec:
    return read_scenario(HEAD + text, "s", "s.toml").spec


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ('[cluster.broker]\nracks = ["a"]', "there are 5 nodes but 1 racks; specify one rack per node, in order"),
        ("[cluster.broker]\ncontrollers = 6", "the number of controllers (6) exceeds the number of nodes (5)"),
        ("[cluster.broker]\ndefault_replication_factor = 6", "replication factor 6 exceeds the node count (5)"),
        ("[cluster.broker]\noffsets_topic_replication_factor = 7", "replication factor 7 exceeds the node count (5)"),
        ('[cluster.broker]\nreplica_lag_time_max = "400ms"', "must not exceed replica_lag_time_max"),
        ('[cluster.broker]\nreplica_fetch_timeout = "400ms"', "must be at least replica_fetch_wait_max"),
        ('[cluster.broker]\nbroker_session_timeout = "100ms"', "heartbeat interval must be shorter"),
        ('[cluster.broker]\ntruncation = "none"', "truncation"),
        ("[cluster.broker]\nmin_insync = 2", 'did you mean "min_insync_replicas"'),
        ("[cluster.broker.client]\nmax_in_flight = 6", "which allows 5 batches"),
        ('[cluster.broker.client]\nacks = "1"\ntransactional_id = "a"', "a transactional producer needs acks"),
        ('[cluster.broker.client]\nheartbeat_interval = "9s"', "must be shorter than session_timeout"),
        ("[workload]\nput = 1", 'a broker workload has no "put"'),
        ("[workload]\nproduce = 0", "a positive weight for one of produce, transact"),
        ("[workload]\naborted = 101", '"aborted" must be at most 100, not 101'),
        ('[workload]\ntransactors = ["c9"]', "c9"),
        ('[cluster.broker.client]\ndelivery_timeout = "10ms"', "delivery_timeout must be at least linger"),
        ("[cluster.preset.n1]\nterms = [1]\n", "does not support a preset log"),
    ],
)
def test_what_makes_no_sense_is_refused(text: str, sentence: str) -> None:
    with pytest.raises(BadInput) as caught:
        spec(text)
    assert sentence in str(caught.value)
    assert "\n" not in str(caught.value)


def production(*settings: str) -> Spec:
    lines = ("use production", 'set services=["broker"]', *(f"set {setting}" for setting in settings), "wait 1s")
    return scenario_of("\n".join(lines)).spec


@pytest.mark.parametrize(
    ("name", "side", "valid", "invalid"),
    [
        ("session.timeout.ms", "min", 45_000, 44_999),
        ("session.timeout.ms", "max", 60_000, 60_001),
        ("heartbeat.interval.ms", "min", 5_000, 4_999),
        ("heartbeat.interval.ms", "max", 15_000, 15_001),
    ],
)
def test_production_has_kafkas_bounds_on_the_times_of_kip_848(name: str, side: str, valid: int, invalid: int) -> None:
    """The values are the defaults of GroupCoordinatorConfig."""
    key = f"group.consumer.{name}"
    bound = f"group.consumer.{side}.{name}"
    production(f"{key}={valid}")
    production(f"{key}={invalid}", f"{bound}={invalid}")
    with pytest.raises(BadInput, match=bound):
        production(f"{key}={invalid}")


def test_a_cluster_with_short_timeouts_has_only_the_bounds_that_it_sets() -> None:
    short = '[cluster.broker]\ngroup_consumer_session_timeout = "400ms"\ngroup_consumer_heartbeat_interval = "50ms"\n'
    spec(short)
    with pytest.raises(BadInput, match=r"group\.consumer\.min\.session"):
        spec(short + 'group_consumer_min_session_timeout = "1s"')


@pytest.mark.parametrize("role", ["leader", "follower"])
def test_kafkas_name_for_the_throttle_leads_to_the_throttle(role: str) -> None:
    with pytest.raises(BadInput, match="--throttle"):
        production(f"{role}.replication.throttled.rate=500")


def test_one_client_can_have_its_own_settings() -> None:
    (service,) = spec(
        'clients = 3\n[cluster.broker.client]\nlinger = "5ms"\n[cluster.broker.client.c3]\nacks = "1"'
    ).services
    usual, special = service.client_settings("c1"), service.client_settings("c3")
    assert (usual.acks, usual.linger) == ("all", 5_000)  # type: ignore[union-attr]
    assert (special.acks, special.linger) == ("1", 5_000)  # type: ignore[union-attr]
