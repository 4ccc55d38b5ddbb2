"""Selectors are replaced by names when a command is carried out, and a resolved command becomes faults."""

from __future__ import annotations

from random import Random
from typing import Any

import pytest

from algorithms import kv
from algorithms.replicated.messages import ChangeConfiguration, TransferLeadership
from nodes import faults as faults
from playground.io.errors import BadInput
from playground.language import affected_nodes, bind, faults_of, parse, resolve_command, resolve_node, write_command
from playground.language.faults import DESCRIPTIONS
from playground.model.values import Ask, Named
from playground.systems.raft.system import SYSTEM


def resolved(stage: Any, text: str, seed: int = 1) -> str:
    return write_command(resolve_command(parse(text), stage.world, stage.spec, Random(f"{seed}:commands")))


def no_file(sha256: str) -> Any:
    """The chunks of a file, which Raft does not need."""
    raise AssertionError(sha256)


def told(stage: Any, text: str) -> str:
    with pytest.raises(BadInput) as caught:
        resolved(stage, text)
    return str(caught.value)


# ---------------------------------------------------------------- selectors


def test_the_leader_is_the_one_with_the_newest_term(stage: Any) -> None:
    stage.set("n2", role="leader", current_term=3)
    stage.set("n4", role="leader", current_term=5)
    assert resolved(stage, "kill leader(raft)") == "kill n4"


def test_a_selector_that_matches_no_node_is_bad_input(stage: Any) -> None:
    assert told(stage, "kill leader(raft)") == "raft currently has no leader"


def test_a_node_that_is_down_has_no_role(stage: Any) -> None:
    stage.set("n2", role="leader")
    stage.world.inject(faults.Kill("n2"))
    assert told(stage, "kill leader(raft)") == "raft currently has no leader"


def test_the_same_stream_chooses_the_same_node(stage: Any) -> None:
    assert {resolved(stage, "kill random", 3) for _ in range(5)} == {resolved(stage, "kill random", 3)}
    assert {resolved(stage, "kill random", seed) for seed in range(50)} == {f"kill n{n}" for n in range(1, 6)}


def test_two_random_nodes_differ(stage: Any) -> None:
    for seed in range(30):
        _, one, other = resolved(stage, "kill random random", seed).split()
        assert one != other


def test_random_is_a_node_for_which_the_command_makes_sense(stage: Any) -> None:
    stage.world.inject(faults.Kill("n3"))
    assert {resolved(stage, "restart random", seed) for seed in range(20)} == {"restart n3"}
    assert "kill n3" not in {resolved(stage, "kill random", seed) for seed in range(50)}
    assert told(stage, "resume random") == "no node is currently eligible for this command"


def test_majority_and_minority_of_one_command_are_each_others_rest(stage: Any) -> None:
    for seed in range(20):
        _, _, groups = resolved(stage, "partition majority | minority", seed).partition(" ")
        majority, minority = (group.split() for group in groups.split(" | "))
        assert (len(majority), len(minority)) == (3, 2)
        assert sorted(majority + minority) == list(stage.spec.nodes)


def test_the_rest_is_whoever_the_command_does_not_name(stage: Any) -> None:
    stage.set("n4", role="leader")
    assert resolved(stage, "partition leader(raft) n2 | rest") == "partition n2 n4 | n1 n3 n5"
    assert resolved(stage, "partition rest | leader(raft)") == "partition n1 n2 n3 n5 | n4"


def test_an_empty_group_is_bad_input(stage: Any) -> None:
    assert told(stage, "partition all | n1 n2 n3 n4 n5 | rest") == "one of the partition groups would be empty"


def test_isolation_is_recorded_as_the_links_it_cuts(stage: Any) -> None:
    assert resolved(stage, "isolate n2") == "cut n2 -- n1 n3 n4 n5"


def test_the_end_of_an_isolation_heals_every_link_of_the_node(stage: Any) -> None:
    links = faults_of(parse(resolved(stage, "heal n2")))
    others = [name for name in stage.world.names if name != "n2"]
    assert sorted(links, key=str) == sorted(
        [faults.HealLink("n2", other) for other in others] + [faults.HealLink(other, "n2") for other in others],
        key=str,
    )


def test_a_star_is_every_node_and_leaves_the_other_end_free_to_be_chosen(stage: Any) -> None:
    stage.set("n4", role="leader")
    found = faults_of(parse(resolved(stage, "cut * -> leader(raft)")))
    assert found == tuple(faults.Cut(name, "n4") for name in stage.world.names if name != "n4")


def test_a_link_to_itself_is_bad_input(stage: Any) -> None:
    assert told(stage, "cut n1 -> n1") == "a link must connect two different nodes"


def test_what_was_left_out_of_a_request_is_the_specs_first(stage: Any) -> None:
    assert resolved(stage, "put x 1") == "raft: put x 1 on c1"


def test_a_server_cannot_be_asked_as_a_client(stage: Any) -> None:
    assert told(stage, "get x on n1").startswith('unknown client "n1"')


def test_only_a_disk_of_a_node_that_is_down_can_be_wiped(stage: Any) -> None:
    assert told(stage, "disk n2 wipe") == "n2 is up; kill it before wiping its disk"
    stage.world.inject(faults.Kill("n2"))
    assert resolved(stage, "disk n2 wipe") == "disk n2 wipe"


def test_a_second_follower_is_another_one(stage: Any) -> None:
    stage.set("n2", role="leader")
    chosen = {resolved(stage, "kill follower(raft) but n1", seed) for seed in range(50)}
    assert chosen == {"kill n3", "kill n4", "kill n5"}
    assert resolved(stage, "kill all but n2") == "kill n1 n3 n4 n5"
    assert told(stage, "kill leader(raft) but n2") == "raft currently has no other leader"


def test_any_number_of_nodes_are_different_ones(stage: Any) -> None:
    stage.set("n2", role="leader")
    for seed in range(30):
        _, *followers = resolved(stage, "kill any 2 of follower(raft)", seed).split()
        assert len({*followers} - {"n2"}) == 2
    assert resolved(stage, "partition leader(raft) n1 | any 3 of rest") == "partition n1 n2 | n3 n4 n5"
    assert told(stage, "kill any 5 of follower(raft)") == "cannot select 5 nodes: follower(raft) currently matches 4"


def test_names_of_a_scenario_count_within_selectors(stage: Any) -> None:
    names = {"old": (Named("n1"),)}
    assert write_command(bind(parse("kill follower(raft) but old"), names)) == "kill follower(raft) but n1"


def test_an_unknown_node_is_reported_with_the_nearest(stage: Any) -> None:
    assert told(stage, "kill n33") == 'unknown node "n33"; did you mean "n3"?'


def test_an_unknown_message_is_reported_with_the_nearest(stage: Any) -> None:
    assert told(stage, "cut n1 -> n2 of AppendEntry") == (
        'unknown message "AppendEntry"; did you mean "AppendEntries"?'
    )


def test_a_service_can_be_stopped_on_servers_only(stage: Any) -> None:
    assert told(stage, "stop paxos on n1") == 'unknown service "paxos"; valid services: raft'
    assert told(stage, "stop raft on c1").startswith("c1 is a client")


@pytest.mark.parametrize("text", ["kill c1", "pause c1", "power-loss c1", "mute c1", "restart c1"])
def test_a_client_can_be_named_like_a_server(stage: Any, text: str) -> None:
    assert resolved(stage, text) == text


def test_at_a_point_it_is_the_node_that_does_something(stage: Any) -> None:
    stage.set("n4", role="leader")
    command = bind(parse("when leader(raft) saves log kill it"), {"it": (Named("n1"),)})
    assert write_command(resolve_command(command, stage.world, stage.spec, Random(1))) == "when n4 saves log kill n4"


def test_what_can_never_happen_at_a_point_is_refused(stage: Any) -> None:
    assert told(stage, "when n1 receives AppendEntry kill n1").endswith('did you mean "AppendEntries"?')
    assert "the node must be down first" in told(stage, "when n1 saves log disk n2 wipe")


def test_it_needs_something_before(stage: Any) -> None:
    assert told(stage, "restart it") == '"it" needs an earlier command that names nodes'


def test_whatever_is_resolved_stays_as_it_is(stage: Any) -> None:
    stage.set("n4", role="leader")
    for text in ("kill leader(raft)", "partition minority | majority", "isolate random", "transfer follower(raft)"):
        once = resolved(stage, text)
        assert resolved(stage, once, 99) == once


def test_one_node_can_be_meant(stage: Any) -> None:
    stage.set("n4", role="leader")
    assert resolve_node(parse("kill leader(raft)").nodes[0], stage.world, stage.spec, Random(1)) == "n4"  # type: ignore[union-attr]


def test_names_that_a_scenario_gave_are_replaced() -> None:
    names = {"old": (Named("n1"), Named("n2"))}
    assert write_command(bind(parse("kill old n3"), names)) == "kill n1 n2 n3"
    assert write_command(bind(parse("cut old -> n3"), names)) == "cut n1 n2 -> n3"
    assert write_command(bind(parse("partition old | rest"), names)) == "partition n1 n2 | rest"


@pytest.mark.parametrize(
    ("text", "whom"), [("kill n1 n2", "n1 n2"), ("cut n1 -> n2", "n1"), ("partition n1 | n2", "n1"), ("heal", "")]
)
def test_it_means_the_nodes_of_the_previous_command(text: str, whom: str) -> None:
    assert " ".join(who.name for who in affected_nodes(parse(text)) if isinstance(who, Named)) == whom


# ---------------------------------------------------------------- faults


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("kill n1 n2", (faults.Kill("n1"), faults.Kill("n2"))),
        ("restart n3", (faults.Restart("n3"),)),
        ("power-loss n2", (faults.PowerLoss("n2"),)),
        ("pause n2", (faults.Pause("n2"),)),
        ("resume n2", (faults.Resume("n2"),)),
        ("slow-node n2 5ms", (faults.SlowNode("n2", 5_000),)),
        ("slow-node n2 off", (faults.SlowNode("n2", None),)),
        ("skew n2 -150ms", (faults.Skew("n2", -150_000),)),
        ("drift n2 +500ppm", (faults.Drift("n2", 500),)),
        ("disk n2 slow 50ms", (faults.SlowDisk("n2", 50_000),)),
        ("disk n2 fail", (faults.FailDisk("n2"),)),
        ("disk n2 lie", (faults.LyingDisk("n2"),)),
        ("disk n2 honest", (faults.LyingDisk("n2", False),)),
        ("disk n2 corrupt", (faults.CorruptDisk("n2"),)),
        ("disk n2 wipe", (faults.WipeDisk("n2"),)),
        ("disk n2 ok", (faults.MendDisk("n2"),)),
        ("disk n2 corrupt snapshot", (faults.CorruptDisk("n2", "snapshot"),)),
        ("skew n2 -1ms --monotonic", (faults.Skew("n2", -1_000, True),)),
        ("partition n1 n2 | n2 n3", (faults.Partition((("n1", "n2"), ("n2", "n3"))),)),
        ("cut n1 -- n2", (faults.Cut("n1", "n2"), faults.Cut("n2", "n1"))),
        ("heal n1 -> n2", (faults.HealLink("n1", "n2"),)),
        ("heal", (faults.Heal(),)),
        ("calm", (faults.Calm(),)),
        ("slow n1 -> n2 200ms", (faults.Slow("n1", "n2", 200_000),)),
        ("delay n1 -> n2 3ms", (faults.Delay("n1", "n2", faults.Constant(3_000)),)),
        ("delay n1 -> n2 5ms..20ms", (faults.Delay("n1", "n2", faults.Uniform(5_000, 20_000)),)),
        (
            "delay n1 -> n2 exponential 10ms from 1ms",
            (faults.Delay("n1", "n2", faults.Exponential(10_000, 1_000)),),
        ),
        ("delay n1 -> n2 off", (faults.Delay("n1", "n2", None),)),
        ("lose n1 -> n2 20%", (faults.Lose("n1", "n2", 0.2),)),
        ("duplicate n1 -> n2 5%", (faults.Duplicate("n1", "n2", 0.05),)),
        ("reorder n1 -> n2 20% within 30ms", (faults.Reorder("n1", "n2", 0.2, 30_000),)),
        ("limit n1 -> n2 10kB/s queue 2kB", (faults.Limit("n1", "n2", 10_000, 2_000),)),
        ("limit n1 -> n2 off", (faults.Limit("n1", "n2", 0),)),
        ("mute n2", (faults.Mute("n2"),)),
        ("deafen n2", (faults.Deafen("n2"),)),
        ("stop raft on n2", (faults.StopService("n2", "raft"),)),
        ("start raft on n2", (faults.StartService("n2", "raft"),)),
        ("deliver #7", (faults.DeliverMessage(7),)),
        ("release #7", (faults.DeliverMessage(7),)),
        ("hold #7", (faults.HoldMessage(7),)),
        ("drop #7", (faults.DropMessage(7),)),
        ("double #7", (faults.DoubleMessage(7),)),
        ("delay #7 5ms", (faults.DelayMessage(7, 5_000),)),
        ("fire raft: election on n2", (faults.FireTimer("n2", "raft", "election"),)),
        ("postpone raft: election on n2 by 1ms", (faults.PostponeTimer("n2", "raft", "election", 1_000),)),
        (
            "when n2 receives Ping kill n2",
            (faults.When("n2", "receives", "Ping", (faults.Kill("n2"),)),),
        ),
        (
            "whenever n2 saves log mute n2",
            (faults.When("n2", "saves", "log", (faults.Mute("n2"),), always=True),),
        ),
        ("hold n1 -> n2", (faults.Hold("n1", "n2"),)),
        ("release n1 -> n2", (faults.Release("n1", "n2"),)),
        ("lose n1 -> n2 30% of Ping", (faults.OfKind("Ping", faults.Lose("n1", "n2", 0.3)),)),
        ("put x 1", ()),
    ],
)
def test_each_command_comes_to_its_faults(text: str, expected: tuple[faults.Fault, ...]) -> None:
    assert faults_of(parse(text)) == expected


def test_every_fault_there_is_can_be_said() -> None:
    lines = [each.example.replace("leader(raft)", "n1").replace("*", "n3") for each in DESCRIPTIONS if each.fault]
    lines += ["partition n1 | n2", "heal", "calm", "when n1 saves log kill n1"]
    said = [fault for line in lines for fault in faults_of(parse(line))]
    said += [each.fault for each in said if isinstance(each, faults.OfKind)]
    assert set(map(type, said)) == set(faults.Fault.__args__)


@pytest.mark.parametrize(
    ("text", "command"),
    [
        ("put x 1", kv.Put("x", 1)),
        ("get x", kv.Get("x")),
        ("cas x 1 2", kv.CompareAndSet("x", 1, 2)),
        ('append x "a"', kv.Append("x", "a")),
        ("transfer n3", TransferLeadership(0, "n3")),
        ("members n3 n1", ChangeConfiguration(0, ("n1", "n3"))),
    ],
)
def test_each_request_comes_to_what_a_client_is_asked(stage: Any, text: str, command: object) -> None:
    request = resolve_command(parse(text), stage.world, stage.spec, Random(1))
    assert isinstance(request, Ask)
    assert request.client == "c1"
    assert request.service == "raft"
    assert SYSTEM.requests.request(request, no_file) == command


@pytest.mark.parametrize("text", ["members n1 n2 c1", "transfer c1"])
def test_a_client_is_no_server(stage: Any, text: str) -> None:
    assert told(stage, text).startswith("c1 is a client, not a server")
