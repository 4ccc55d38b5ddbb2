"""A newcomer's first guesses on rebalancing do what they say, in scripts and at the console."""

import re
from collections import Counter
from functools import cache

import pytest
from helpers import measured
from helpers.tiers import cases

from algorithms.units import SECOND
from playground.cluster.commands.add_and_remove_nodes import removed_nodes
from playground.cluster.session import Session, replay
from playground.config.default_cluster import named_cluster, showcase
from playground.config.variation import varied
from playground.io.errors import BadInput
from playground.language import complete_word, parse, parse_step, write_command, write_step
from playground.model.requests import verb_of
from playground.model.values import names_in
from playground.narration.captions.steps import step_captions
from playground.narration.console import carry_out
from playground.report.headline import headline
from playground.scripts.files.chaos_script import read_script
from playground.scripts.hints.for_the_console import advise_console
from playground.scripts.hints.situation import Situation
from playground.scripts.steps.script import Script
from playground.systems.broker import lookup
from playground.systems.broker.language.consumers import consumers

BROKER = 'set services=["broker"]'
RING = 'set services=["ring"]'


def played(*lines, then="wait 10ms"):
    read = read_script("\n".join((*lines, then)), "test")
    session = Session(read.spec, read.seed)
    script = Script(session, read.lines, "test")
    script.play()
    failures = [claim.detail for claim in script.checked_claims() if not claim.held]
    return session, failures


def recorded(session):
    return [(each.at, each.text) for each in session.interventions]


@cache
def started(spec):
    session = Session(spec, 1)
    session.run_until(SECOND)
    return session


def console(spec):
    session = started(spec).fork()
    services = [each.name for each in spec.services]
    return Situation(session, services[0], session.world.names, services)


def type_in(situation, line):
    return carry_out(situation, line, situation.session.do)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("guess", "spelt_out"),
    [
        ("add 2 nodes", "add node then add node"),
        ("add two more brokers then kill it", "add node n6 then add node n7 then kill n6 n7"),
        ("remove node n5 then remove 1 node", "remove node n5 then remove node n4"),
        ("remove broker n3", "remove node n3"),
        ("add 3 consumers", "add consumer c3 then add consumer c4 then add consumer c5"),
        ("remove 2 consumers", "remove consumer c2 then remove consumer c1"),
        ("add partitions 3", "topic alter orders --partitions 9"),
        (
            "add 3 partitions to orders then add 1 partition",
            "topic alter orders --partitions 9 then topic alter orders --partitions 10",
        ),
        ("kill leader(orders/1)", "kill partition-leader(orders/1)"),
        ("kill coordinator", "kill coordinator(billing)"),
    ],
)
def test_a_first_guess_records_what_its_long_form_does(guess, spelt_out):
    session, failures = played(BROKER, guess)
    assert not failures
    assert recorded(session) == recorded(played(BROKER, spelt_out)[0])


@pytest.mark.slow
def test_nodes_that_leave_together_give_each_other_nothing():
    """n4 has few replicas, and so would be the first choice for those of n5."""
    cluster = (BROKER, "set partitions=2", "topic create audit --partitions 1", "wait 1s", "reassign audit/0 n5 n1 n2")
    before, _ = played(*cluster, then="wait 1s")
    session, failures = played(*cluster, "wait 1s", "remove 2 nodes", then="wait 3s")
    assert not failures
    assert removed_nodes(session) == ["n5", "n4"]
    assert not held_by(session, "n4") | held_by(session, "n5")

    moves = [ask.request for ask in session.answers.requests.values() if verb_of(ask.request) == "reassign"]
    assert {move.partition for move in moves if "n4" in names_in(move.replicas)} <= held_by(before, "n4")


def held_by(session, node):
    partitions = lookup.newest_image(session.world, "broker").partitions
    return {partition for partition, record in partitions.items() if node in record.replicas}


@pytest.mark.parametrize("line", ["add 1 node", "ring: remove 2 nodes", "add 3 consumers", "add 2 partitions orders"])
def test_a_count_is_written_as_it_is_read(line):
    assert write_command(parse(line)) == line


@pytest.mark.parametrize("word", ["nodes", "consumers", "partitions"])
def test_the_new_keywords_stay_names(word):
    assert write_step(parse_step(f"let {word} = n1")) == f"let {word} = n1"
    assert write_command(parse(f"kill {word}")) == f"kill {word}"
    assert parse(f"put {word} {word}").request.key == word


@pytest.mark.parametrize("name", ["consumers", "topics"])
def test_a_script_that_writes_a_key_named_like_a_shorthand_still_runs(name):
    read = read_script(f"set {name} 3", "test")
    assert f"put {name} 3" in [write_step(line.step) for line in read.lines]
    assert f'"set {name}=3"' in read.remarks[0]


@pytest.mark.parametrize(
    ("header", "line", "words"),
    [
        (BROKER, "add 6 consumers", "for 5 more consumers, not 6"),
        (BROKER, "remove 3 consumers", "cannot remove 3 consumers"),
        (BROKER, "remove 5 nodes", "would leave none"),
        (BROKER, "add 195 partitions", "the limit is 200"),
        (BROKER, "add 3 partitions order", 'unknown topic "order"'),
        (f"{BROKER}\nset topics=2", "add 3 partitions", 'as in "add 3 partitions orders"'),
        (f"{BROKER}\nset broker.client.c2.group_id=audit", "kill coordinator", "specify one, as in coordinator(audit)"),
    ],
)
def test_a_guess_that_cannot_be_done_whole_does_nothing(header, line, words):
    session, (failure,) = played(header, line)
    assert words in failure
    assert not session.interventions


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("add 0 nodes", "from 1 to 50, not 0"),
        ("add 46 nodes", "limit of 50 nodes"),
        ("add 1000000000 consumers", "from 1 to 100"),
        ("set consumers=1000000000", "at most 50"),
        ("set consumers=1,3", "compare consumers=1,3"),
        ("set clients=3\nset consumers=4", "only 3"),
        ("set topics=0", "at least 1"),
        (f"{RING}\nset topics=2", 'to the "broker" service'),
        ("set assignor=sticky", "partition.assignment.strategy"),
        ("set vnodes=16", "num_tokens"),
    ],
)
def test_a_bad_number_or_name_is_refused_before_the_run(line, words):
    with pytest.raises(BadInput, match=re.escape(words)):
        read_script(f"{line}\nwait 1s", "test")


@pytest.mark.parametrize(
    ("line", "meant"),
    [
        ("remove 2 partitions", "Kafka cannot"),
        ("scale down", "remove 1 node"),
        ("rebalance partitions", "add node"),
        ("drain n3", "remove node n3"),
        ("replace n3", "remove node n3"),
        ("move orders/2 to n4", "reassign orders/2 n4 "),
        ("kill leader(p2)", "kill leader(orders/2)"),
        ("kill leader(orders-2)", "kill leader(orders/2)"),
        ("add topic payments", "topic create payments"),
    ],
)
def test_a_refused_guess_gets_what_it_meant_in_a_script_and_at_the_console(line, meant):
    with pytest.raises(BadInput, match=re.escape(meant)):
        read_script(line, "test")
    situation = console(varied(showcase(), ['services=["broker","ring"]']))
    with pytest.raises(BadInput) as refused:
        type_in(situation, line)
    assert meant in advise_console(situation, line, refused.value)


def test_completion_offers_what_can_be_counted():
    assert {"nodes", "consumers", "partitions"} <= set(complete_word("add 3 ", 6, showcase()))


def test_a_step_of_an_operator_is_told_as_an_instruction():
    steps = [parse_step(line) for line in ("add node", "remove node n2", "add 3 consumers", "add consumer c4")]
    told = [each.text for each in step_captions(steps, ["ring", "broker"])]
    assert told == ["Add a node.", "Remove n2.", "Add 3 consumers.", "c4 joins the group of consumers."]


# ---------------------------------------------------------------- settings


@pytest.mark.parametrize("cluster", ["side-by-side", "production"])
def test_the_usual_numbers_leave_the_cluster_as_it_is(cluster):
    spec = named_cluster(cluster, "test")
    assert varied(spec, ["consumers=2", "topics=1"]) == spec


@pytest.mark.parametrize("count", cases(quick=[0, 8], slow=[1, 3]))
def test_the_group_begins_with_so_many_consumers_and_has_room_for_five_more(count):
    session, failures = played(BROKER, f"set consumers={count}", "add 5 consumers")
    assert not failures
    assert len(consumers(session.world, session.spec.services[0])) == count + 5


@pytest.mark.slow
@pytest.mark.parametrize(("assignor", "sizes"), [("range", {2: 6, 0: 2}), ("round_robin", {2: 4, 1: 4})])
def test_only_the_range_assignor_leaves_consumers_of_two_topics_idle(assignor, sizes):
    strategy = f"set broker.client.partition_assignment_strategy={assignor}"
    session, _ = played(BROKER, "set topics=2", "set consumers=8", strategy, then="wait 4s")
    group = lookup.groups(session.world, "broker")["billing"]
    assert Counter(len(member.assignment) for member in group.members.values()) == sizes

    partitions = [each for each in lookup.newest_image(session.world, "broker").partitions if each.topic[0] != "_"]
    assert len(partitions) == 12
    assert all(lookup.leading_replica(session.world, "broker", each).log.size for each in partitions)


# ---------------------------------------------------------------- the console, and production


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["load 1", "partition n1 n2 | n3 n4 n5"])
def test_the_console_adds_nodes_as_a_script_does(fault):
    services = 'set services=["ring","broker"]'
    session, _ = played(services, fault, "add 2 nodes")
    situation = console(session.spec)
    type_in(situation, fault)
    type_in(situation, "add 2 nodes")
    assert recorded(situation.session) == recorded(session)
    assert any("reassign" in text for _, text in recorded(session))


@pytest.mark.slow
@pytest.mark.parametrize("service", cases(slow=["ring", "raft"], long=["broker"]))
@pytest.mark.parametrize("verb", ["add", "remove"])
def test_in_production_a_node_waits_until_the_one_before_is_done(verb, service):
    session, failures = played("use production", f'set services=["{service}"]', f"{verb} 2 nodes", then="wait 8s")
    assert not failures
    requests = session.answers.ids_by_place()
    first, second = (place for place, each in enumerate(session.interventions) if f"{verb} node" in each.text)
    answered = [session.world.answered_at.get(requests[place], 0) for place in range(first, second)]
    assert max(answered) <= session.interventions[second].at
    assert recorded(replay(session.recording())) == recorded(session)


@pytest.mark.slow
def test_an_operator_adds_no_second_node_after_etcd_has_refused_the_first():
    etcd = ("use production", 'set services=["raft"]', "set nodes=3")
    session, failures = played(*etcd, "kill n2", "wait 1s", "add 2 nodes")
    assert "the remaining nodes were skipped" in failures[-1]
    assert "n5" not in session.world.names

    situation = console(session.spec)
    type_in(situation, "kill n2")
    situation.session.run_until(2 * SECOND)
    answer = type_in(situation, "add 2 nodes")
    assert "n4" in answer
    assert "The remaining nodes were skipped" in answer


@pytest.mark.slow
@pytest.mark.parametrize(
    ("script", "impact"), [("add node", "no outages"), ("add node\nwait 2s\nkill n1 for 2s", "were unavailable")]
)
def test_a_headline_states_the_client_impact_and_then_what_has_moved(script, impact):
    _, result = measured.script(f"{BROKER}\n{script}\nwait 4s")
    first, *later = headline(result).split(". ")
    assert impact in first
    assert "moved" in " ".join(later)
