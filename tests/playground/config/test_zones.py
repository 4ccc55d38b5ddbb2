"""Zones: who is in which, what the selector and the network make of that, and where replicas go."""

import pytest
from helpers.cheap_runs import bare, cheap_run, unhealed_result
from helpers.measured import scenario_of
from helpers.releases import playground

from algorithms.zoning import zone_in
from nodes.faults import Constant
from playground.cluster.recording import Recording, load, save
from playground.cluster.session import Session
from playground.config.variation import varied
from playground.config.zones import zoning_of
from playground.io.errors import BadInput
from playground.model.spec import Spec, service_of
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.systems.broker import lookup

SECOND = 1_000_000
IN_PAIRS = 'zones=["a","a","b","b","c","c"]'


def cluster(*settings):
    return varied(Spec(clients=("c1", "c2", "c3")), settings)


def resolved(line, *settings):
    return Session(cluster(*settings), 1).do(line).text


@pytest.mark.parametrize(
    ("settings", "zones"),
    [
        (["zones=3"], "abcabca"),
        (["zones=2", "nodes=3"], "abababa"),
        (['zones=["x","x","y","y","z"]'], "xxyyzxx"),
        (['zones=["n2=x","n1=y"]', "nodes=2"], "yxyxyxy"),
    ],
)
def test_nodes_take_the_zones_in_turn_and_so_do_added_ones(settings, zones):
    zoning = zoning_of(cluster(*settings))
    assert "".join(zone_in(zoning, f"n{number}") for number in range(1, 8)) == zones


def test_a_zone_selects_its_servers_and_the_clients_that_live_in_it():
    living = "zones=3", 'client_zones=["c1=a","c2=b"]'
    assert resolved("kill zone a", *living) == "kill n1 n4 c1"
    assert resolved("isolate zone a", *living) == "cut n1 n4 c1 -- n2 n3 n5 c2"
    assert resolved("partition zone a | rest", *living) == "partition n1 n4 c1 | n2 n3 n5 c2"
    assert resolved("kill any 2 of zone a", *living) in ("kill n1 n4", "kill n4 n1")
    assert resolved("shut down zone b", *living) == "shut down n2 n5 c2 --whole"
    assert resolved("kill zone b but n2", *living) == "kill n5 c2"
    assert resolved("kill all but zone c", *living) == "kill n1 n2 n4 n5"


def test_a_node_or_a_service_may_still_have_one_of_the_new_words_as_its_name():
    assert resolved("kill zone b", 'nodes=["zone","b","c"]') == "kill zone b"
    text = 'title = "T"\nsteps = "kill zone b"\n[cluster]\nnodes = ["zone", "b", "c"]\nservices = ["zones"]\n'
    assert read_scenario(f'{text}[cluster.zones]\nkind = "raft"', "t", "t").spec.zones == ()


def test_only_links_between_two_zones_have_the_longer_latency_also_after_healing():
    session = Session(
        cluster("zones=3", "network.latency=1ms", "network.between_zones=20ms", 'client_zones=["c1=a"]'), 1
    )
    session.do("heal")
    far = {
        (source, target)
        for source, target in (("n1", "n4"), ("n1", "n2"), ("c1", "n1"), ("c1", "n2"), ("c2", "n2"))
        if session.world.network.link(source, target).latency == Constant(20_000)
    }
    assert far == {("n1", "n2"), ("c1", "n2")}


@pytest.mark.parametrize(
    ("settings", "complaint"),
    [
        (["zones=a"], "must be a number, or a list"),
        (['zones=["a b"]'], "must be names"),
        (['zones=["n1=a"]'], "has no zone for n2"),
        (["zones=2", "client_zones=c"], 'unknown zone "c"'),
        (["zones=2", 'client_zones=["n1=a"]'], 'unknown client "n1"'),
        (["network.between_zones=9ms"], "has no zones"),
        (["zone_aware=false"], 'requires the "zones" setting'),
    ],
)
def test_zones_that_cannot_be_meant_are_refused(settings, complaint):
    with pytest.raises(BadInput, match=complaint):
        cluster(*settings)


def test_a_recording_keeps_its_zones():
    spec = cluster("zones=3", "zone_aware=false", "network.between_zones=20ms", "client_zones=b")
    content = save(Recording(spec, 1, (), 0))
    assert load(content, "t").spec == spec


@pytest.mark.parametrize(
    ("service", "setting"), [("ring", 'zones = ["n1=a", "n2=b", "n3=c"]'), ("broker", 'racks = ["a", "b", "c"]')]
)
def test_an_added_node_takes_a_services_own_zones_in_turn_in_toml_too(service, setting):
    text = f'title = "T"\n[cluster]\nnodes = 3\nservices = ["{service}"]\n{service}.{setting}'
    zoning = zoning_of(read_scenario(text, "t", "t.toml").spec)
    assert [zone_in(zoning, node) for node in ("n4", "n5")] == ["a", "b"]


def test_a_script_may_name_the_zones_that_only_the_command_line_gives_it(tmp_path):
    (path := tmp_path / "t.chaos").write_text('set services=["raft"]\nkill zone b\nwait 100ms', encoding="utf-8")
    assert "kill n2 n5" in playground("run", path, "--set", "zones=3", "-v").out
    assert "has no zones" in playground("run", path).err


def test_the_setting_of_one_service_places_the_nodes_but_leaves_other_services_as_they_were():
    scenario = scenario_of('set broker.racks=["a","a","b","b","c"]\nkill zone a')
    session = Session(scenario.spec, 1)
    assert {member.zone for member in session.world.machine("n1", "ring").state.ring.members} == {""}
    assert session.do("kill zone a").text == "kill n1 n2"


def zones_of_replicas(run):
    """How many zones each partition is in, and the zone of each broker."""
    image = lookup.newest_image(run.session.world, "broker")
    racks = {name: broker.rack for name, broker in image.brokers.items()}
    return {len({racks[name] for name in each.replicas}) for each in image.partitions.values()}, racks


@pytest.mark.slow
@pytest.mark.parametrize("zones", [IN_PAIRS, 'broker.racks=["a","a","b","b","c","c"]'])
def test_partitions_stay_in_three_zones_when_a_broker_comes_and_another_goes(zones):
    steps = "add node; wait 2s; remove node n3; wait 2s"
    run = cheap_run(f'set services=["broker"]; set nodes=6; set {zones}; {steps}', bare)
    run.play_to(5 * SECOND)
    counts, racks = zones_of_replicas(run)
    assert (counts, racks["n7"]) == ({3}, "a")
    assert any("n7" in each.replicas for each in lookup.newest_image(run.session.world, "broker").partitions.values())


def test_an_added_node_joins_the_ring_in_its_zone():
    session = Session(varied(Spec(services=(service_of("ring"),)), ["zones=3"]), 1)
    session.do("add node n6")
    session.run_until(2 * SECOND)
    assert [member.zone for member in session.world.machine("n1", "ring").state.ring.members] == list("abcabc")


@pytest.mark.slow
def test_the_loss_of_a_zone_stops_exactly_the_partitions_that_had_two_replicas_in_it():
    """With min.insync.replicas=2 of three replicas. Spread over three zones, none has two in one."""
    for is_aware in ("true", "false"):
        text = f'set services=["broker"]\nset nodes=6\nset {IN_PAIRS}\nset zone_aware={is_aware}\nkill zone a\nwait 3s'
        before = Run(bare(scenario_of(text)))
        before.play_to(SECOND - 1)
        partitions = lookup.newest_image(before.session.world, "broker").of_topic("orders")
        doomed = [each for each in partitions if {"n1", "n2"} <= set(each.replicas)]
        outage = unhealed_result(scenario_of(text)).figures["broker"].outage
        assert (len(outage.shards) if outage.is_open else 0) == len(doomed)
        assert bool(doomed) == (is_aware == "false")
