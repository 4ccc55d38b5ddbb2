"""Cassandra and Kafka in `production` add and remove servers by their real rules, also under random faults."""

from random import Random

import pytest
from helpers.drawn_scripts import LASTING
from helpers.tiers import cases

from algorithms.machine import Ok
from algorithms.ring import driver
from algorithms.ring.cassandra import CassandraState
from playground.health.holdings import Held
from playground.model.requests import nodes_of
from playground.model.values import names_in
from playground.runner.run import Run
from playground.scripts.files.scenario import script_scenario
from playground.systems.broker.language.verbs import Reassign
from playground.systems.ring.language.verbs import RemoveNode
from playground.systems.ring.lookup import table

CASSANDRA = 'use production\nset services=["ring"]\nset workload.rate=4\nset ring.preloaded_keys=40\n'
KAFKA = 'use production\nset services=["broker"]\nset workload.rate=2\n'


def played(script):
    return Run(script_scenario(script, "test.chaos", "test.chaos")).play()


def passing(script):
    result = played(script).result()
    assert result.verdict == "pass"
    assert not result.failed_steps
    return result


# ---------------------------------------------------------------- removing a node of Cassandra


REASON = '"not enough live nodes to maintain the replication factor (RF = 3, N = 3); add a node first, or use --force"'


@pytest.mark.slow
def test_a_decommission_must_leave_as_many_nodes_as_replicas():
    steps = "remove node n4\nwait 2s\nremove node n3\nwait 1s\nexpect not member(n4) and member(n3)"
    passing(f"{CASSANDRA}set nodes=4\n{steps}\nexpect reason() == {REASON}")


@pytest.mark.slow
@pytest.mark.parametrize(
    "steps",
    ["remove node n3 --force", "kill n3\nremove node n3"],
    ids=["forced", "dead"],
)
def test_other_removals_may_leave_fewer(steps):
    result = passing(f"{CASSANDRA}set nodes=3\n{steps}\nwait until not member(n3) within 5s")
    assert result.figures["ring"].lost_writes == 0


TWO_DEAD = "set nodes=6\nkill n2 n5\nwait 1s\nremove node n2\n"


@pytest.mark.slow
def test_the_removal_of_a_dead_node_skips_another_one_which_then_needs_a_repair():
    # Without the wipe, n2 would send n5 its keys when the settle phase restarts it.
    steps = f"{TWO_DEAD}wait until not member(n2) within 5s\nexpect member(n5)\ndisk n2 wipe\nrestart n5\nwait 10s\n"
    assert "replicas-converge" in passing(CASSANDRA + steps).excused
    assert not passing(f"{CASSANDRA}{steps}repair\nwait 5s").excused


@pytest.mark.slow
def test_a_removal_waits_for_a_receiver_that_dies_later():
    steps = "set nodes=6\nset ring.transfer_rate=100\nkill n2\nwait 1s\nremove node n2\nwait 200ms\nkill n5\n"
    passing(f"{CASSANDRA}{steps}expect member(n2) for 25s\nrestart n5\nwait until not member(n2) within 60s")


@pytest.mark.slow
def test_the_invariants_catch_a_move_that_skips_a_node_without_saying_so(monkeypatch):
    monkeypatch.setattr(CassandraState, "skipped_in_removal", lambda state, node: ())
    monkeypatch.setattr("algorithms.ring.range_transfer.gainers", lambda state: ("n1",))
    result = played(f"{CASSANDRA}set ring.r=1\nset ring.w=3\n{TWO_DEAD}wait 5s").result()
    assert [check.name for check in result.checks if check.verdict == "fail"][:1] == ["lemmas"]


# ---------------------------------------------------------------- tokens


def range_imbalance(settings):
    return passing(f"{CASSANDRA}{settings}add node\nwait 2s").figures["ring"].spread.range_imbalance


@pytest.mark.slow
def test_tokens_are_allocated_unless_the_setting_makes_them_random():
    random = range_imbalance("set allocate_tokens_for_local_replication_factor=null\n")
    assert range_imbalance("") <= 103 < random


@pytest.mark.slow
@pytest.mark.parametrize("zones", [0, 3])
def test_the_driver_has_the_servers_tokens_after_nodes_have_come_and_gone(zones):
    steps = "add node\nwait 3s\nremove node n2\nwait 3s\nadd node\nwait 3s"
    world = played(f"{CASSANDRA}set zones={zones}\n{steps}").session.world
    machine = world.machine("app1", "ring")
    client = machine.client
    assert isinstance(client, driver.DriverPolicies)
    assert client._members == table(world, "ring").members


# ---------------------------------------------------------------- Kafka's leaders


def led_by_lone_broker(steps):
    figures = passing(f"{KAFKA}set zones=3\n{steps}\nwait 1s").figures["broker"]
    return next(shares.counts["n3"] for shares in figures.holdings if shares.kind is Held.LEADERS)


@pytest.mark.slow
@pytest.mark.parametrize("steps", ["set num.partitions=60", "add 54 partitions", "topic create more --partitions 54"])
def test_the_lone_broker_of_a_zone_leads_about_a_third(steps):
    assert 15 <= led_by_lone_broker(steps) <= 24


# ---------------------------------------------------------------- random faults

FAULTS = [fault for fault in LASTING if "lie" not in fault and "{c}" not in fault]
"""Those that destroy no data, and leave a majority."""


def drawn_changes(head, seed):
    """Two to four joins and removals, each just after a fault or just before one. Half of the faults are kills."""
    chance = Random(f"members {seed}")
    service = "ring" if head is CASSANDRA else "broker"
    members = [f"n{number}" for number in range(1, chance.randint(4, 6) + 1)]
    lines = [f"seed {seed}", f"set nodes={len(members)}", f"set zones={chance.choice((0, 0, 2, 3, 4))}"]
    for step in range(chance.randint(2, 4)):
        a, b = chance.sample(members, 2)
        form = chance.choice((chance.choice(FAULTS), chance.choice(("kill {a}", "kill {a} {b}"))))
        fault = form.format(a=a, b=b, service=service, client="app1")
        if len(members) > 3 and chance.random() < 0.6:
            leaving = chance.choice((a, chance.choice(members)))
            members.remove(leaving)
            change = f"remove node {leaving}"
        else:
            change = f"add node n{7 + step}"
        at = 1_000 + 8_000 * step
        pair = chance.sample((change, f"{fault} for {chance.choice((1, 3, 7))}s"), 2)
        lines += [f"at {at}ms {pair[0]}", f"at {at + chance.choice((20, 100, 900))}ms {pair[1]}"]
    return head + "\n".join((*lines, "wait 2s\n"))


def unfinished_reassignments(run):
    """The reassignments that got no successful response, and whose partitions do not have the requested replicas."""
    answers = run.session.answers
    partitions = run.session.state("broker").image.partitions
    failed = (ask.request for number, ask in answers.requests.items() if not isinstance(answers.outcome(number), Ok))
    moves = (request for request in failed if isinstance(request, Reassign))
    return [move for move in moves if partitions[move.partition].replicas != names_in(move.replicas)]


@pytest.mark.parametrize("seed", cases(slow=[2], long=[1, *range(3, 40)]))
@pytest.mark.parametrize("head", [CASSANDRA, KAFKA], ids=["cassandra", "kafka"])
def test_random_faults_during_joins_and_removals_raise_no_false_alarm(head, seed):
    run = played(drawn_changes(head, seed))
    result = run.result()
    assert {check.name for check in result.checks if check.verdict != "pass"} <= {"steps"}
    # A step may fail only if its change has really not happened.
    for claim in result.failed_steps:
        if head is KAFKA:
            assert unfinished_reassignments(run)
            continue
        ring = table(run.session.world, "ring")
        (request,) = (request for request in run.script.asked if request.line == claim.line)
        change = run.session.answers.requests[request.request_id].request
        (node,) = names_in(nodes_of(change))
        assert (node in ring.names) == isinstance(change, RemoveNode)
    assert {figures.lost_writes for figures in result.figures.values()} == {0}
