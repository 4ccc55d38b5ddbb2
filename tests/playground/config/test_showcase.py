"""The cluster that `playground` opens: what it starts with, how fast it reacts, and what its keys do."""

from collections import Counter, deque

import pytest
from helpers.screen.hunting import spec_of
from helpers.small_clusters import side_by_side
from helpers.tiers import cases
from msgspec.structs import replace

from playground.cluster.commands.implied_targets import in_view
from playground.cluster.digest import Digest
from playground.cluster.recording import load, save
from playground.cluster.session import Session, replay
from playground.config.default_cluster import APPLICATION, showcase
from playground.io.errors import BadInput
from playground.language import parse_step
from playground.model.line import Line
from playground.model.load import load_of
from playground.model.spec import Spec
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.systems.broker import lookup as brokers
from playground.systems.ring import lookup as ring
from tui.input import actions
from tui.input.key_commands import CannotNow

MS = 1_000
REVOKING = 750 * MS
"""The consumers take so long to let go of their partitions."""


def started(seed=1, observers=()):
    session = Session(showcase(), seed, observers)
    session.run_until(800 * MS)
    return session


def with_brokers_alone():
    session = Session(spec_of("broker", ()), 1)
    session.run_until(800 * MS)
    return session


def wait(session, time):
    session.run_until(session.world.now + time)


def within(session, time, holds):
    end = session.world.now + time
    while not holds() and session.world.now < end:
        wait(session, 20 * MS)
    return holds()


def orders(session):
    return brokers.newest_image(session.world, "broker").of_topic("orders")


def billing(session):
    return brokers.groups(session.world, "broker").get("billing")


def shares(session):
    """The number of partitions of each member of the group; empty during a rebalance."""
    group = billing(session)
    is_stable = group is not None and group.state == "Stable"
    return sorted(len(each.assignment) for each in group.members.values()) if is_stable else []


def lag(session):
    return sum((session.state("broker").committed_lags(billing(session).name) or {}).values())


def names(session):
    return [(each.name, each.up) for each in actions.consumers(session)]


def test_the_three_main_systems_come_first_and_have_data_within_a_second():
    session = started()
    assert [each.name for each in session.spec.services] == ["ring", "raft", "broker", "paxos", "keeper"]
    assert sum(len(each.storage) for each in ring.servers(session.world, "ring").values()) == 720
    assert [len(each.in_sync_replicas) for each in orders(session)] == [3] * 6
    assert sorted(Counter(each.leader for each in orders(session)).values()) == [1, 1, 1, 1, 2]
    assert shares(session) == [3, 3]
    assert all(session.world.view(app, name).done for app in APPLICATION for name in ("ring", "raft", "broker"))
    assert not session.interventions


def test_consumer_machines_hold_no_session_of_another_system():
    session = started()
    assert [bool(session.world.view(name, "keeper").session_id > 0) for name in ("app1", "c1")] == [True, False]


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["kill n1", "isolate n2"])
def test_every_system_has_reacted_to_a_fault_within_one_and_a_half_seconds(fault):
    session, node = started(), fault.split()[1]
    session.do(fault)
    wait(session, 1_500 * MS)
    assert session.leader("raft") not in (None, node)
    assert all(each.leader not in ("", node) and node not in each.in_sync_replicas for each in orders(session))
    assert not ring.servers(session.world, "ring")["n3"].is_alive(node)


@pytest.mark.slow
def test_a_new_machine_gets_its_share_of_keys_in_batches_and_of_partitions():
    session = started()
    machine = actions.add_machine(session)
    for line in machine.commands:
        session.do(line)
    assert "does not move partitions to a new broker by itself" in machine.remark
    held = set()
    for _ in range(100):
        wait(session, 20 * MS)
        held.add(len(ring.servers(session.world, "ring")["n6"].storage))
    assert max(held) == 122
    assert len(held) > 10
    assert Counter(name for each in orders(session) for name in each.replicas) == {f"n{n}": 3 for n in range(1, 7)}
    assert len({each.replicas[0] for each in orders(session)}) == 6


@pytest.mark.slow
def test_a_broker_that_is_down_does_not_hold_up_the_moves_to_a_new_one():
    session = started()
    session.do("kill n3")
    wait(session, 1_500 * MS)
    for line in actions.add_machine(session).commands:
        session.do(line)
    assert within(session, 2_000 * MS, lambda: sum("n6" in each.in_sync_replicas for each in orders(session)) == 3)
    assert not any(each.adding for each in orders(session))


def test_the_group_rebalances_soon_after_a_join_or_a_leave():
    session = with_brokers_alone()
    assert session.do(actions.add_consumer(session)).text == "broker: consume orders --group billing on c3"
    assert within(session, REVOKING + 600 * MS, lambda: shares(session) == [2, 2, 2])
    session.do(actions.remove_consumer(session, "c1"))
    # First the leaving member runs its listener, and then the others do.
    assert within(session, 2 * REVOKING + 600 * MS, lambda: shares(session) == [3, 3])
    session.do("restart c1")
    wait(session, 100 * MS)
    assert names(session) == [("c2", True), ("c3", True)]


@pytest.mark.slow
def test_the_group_notices_a_dead_consumer_at_its_session_timeout_and_a_restart_brings_it_back():
    session = with_brokers_alone()
    session.do("add consumer")
    wait(session, REVOKING + 600 * MS)
    session.do("kill c3")
    wait(session, 900 * MS)
    assert shares(session) == [2, 2, 2]
    assert names(session) == [("c1", True), ("c2", True), ("c3", False)]
    with pytest.raises(CannotNow, match="c3 is down"):
        actions.remove_consumer(session, "c3")
    assert within(session, REVOKING + 1_000 * MS, lambda: shares(session) == [3, 3])
    session.do("restart c3")
    assert within(session, REVOKING + 600 * MS, lambda: shares(session) == [2, 2, 2])


def test_there_are_consumer_machines_for_one_more_than_the_partitions():
    session = with_brokers_alone()
    for _ in range(5):
        session.do("add consumer")
    wait(session, MS)
    assert [name for name, _ in names(session)] == ["c1", "c2", "c3", "c4", "c5", "c6", "c7"]
    with pytest.raises(CannotNow, match="no client node is free"):
        actions.add_consumer(session)


@pytest.mark.slow
@pytest.mark.parametrize("relief", ["load 1", "add consumer"])
def test_lag_builds_under_load_and_drains(relief):
    session = with_brokers_alone()
    session.do(actions.change_load(session, up=True))
    wait(session, 3_000 * MS)
    assert lag(session) > 30
    session.do(relief)
    piled = 4 * REVOKING * (relief == "add consumer")  # Three consumers read only a quarter more than arrives.
    assert within(session, 5_000 * MS + piled, lambda: (lag(session) or 0) in range(1, 21))


@pytest.mark.slow
def test_the_load_has_steps_and_reaches_a_client_that_is_down():
    session = started()
    session.do("kill app2")
    assert [session.do(actions.change_load(session, up=True)).text for _ in range(2)] == ["load 3", "load 6"]
    with pytest.raises(CannotNow, match="highest"):
        actions.change_load(session, up=True)
    session.do("restart app2")
    wait(session, 1_000 * MS)
    assert load_of(session.world, session.spec) == 6
    assert 50 <= session.world.view("app2", "ring").done <= 70


def test_keys_without_a_meaning_say_why():
    with pytest.raises(CannotNow, match="no load to change"):
        actions.change_load(Session(side_by_side(), 1), up=True)
    with pytest.raises(BadInput, match="no workload"):
        Session(Spec(), 1).do("load 2")
    with pytest.raises(CannotNow, match="supports adding nodes"):
        actions.add_machine(Session(Spec(), 1))
    with pytest.raises(CannotNow, match='no command "add consumer"'):
        actions.add_consumer(Session(Spec(), 1))


def test_a_bare_role_is_that_of_the_service_in_view_or_else_of_the_first_that_has_it():
    session = started()
    assert in_view(session, "kill leader", "paxos") == "kill leader(paxos)"
    assert in_view(session, "put leader 1", "paxos") == "paxos: put leader 1"
    leader = session.leader("raft")
    assert session.do(in_view(session, "kill leader", "ring")).text == f"kill {leader}"


@pytest.mark.slow
def test_what_the_keys_did_is_replayed_from_a_saved_recording():
    first, second = Digest(), Digest()
    session = started(observers=(first.observe,))
    for line in (*actions.add_machine(session).commands, "add consumer", "load 3", "kill c1", "cut n1 n4"):
        session.do(line)
    wait(session, 700 * MS)
    replay(load(save(session.recording()), "saved"), observers=(second.observe,))
    assert first.hexdigest() == second.hexdigest()


TOUR = """
wait 1s
kill leader
wait 2s
restart it
wait 1s
partition n1 n2 app2 c2 | rest app1 c1
wait 2s
heal
wait 1s
add node n6
reassign orders/0 n6 n2 n3 --throttle 4kB/s --wait 5s
load 3
kill c1
wait 2s
restart c1
add consumer
load 1
wait 1s
"""


@pytest.mark.parametrize("seed", cases(slow=[1], long=[2, 3]))
def test_all_checks_pass_under_kills_partitions_and_joins(seed):
    assert failing(TOUR, seed) == []


@pytest.mark.slow
def test_a_run_that_ends_with_a_backlog_gets_the_time_to_work_it_off():
    assert failing("wait 600ms\nremove consumer\nload 6\nwait 1500ms", 1) == []


def failing(steps, seed):
    lines = tuple(Line(number, parse_step(text)) for number, text in enumerate(steps.strip().splitlines(), 1))
    scenario = read_scenario('title = "A tour"\nsteps = "wait 1s"', "tour", "tour")
    run = Run(replace(scenario, spec=showcase(), lines=lines, is_measured=False), seed)
    deque(run.go_on(), maxlen=0)
    return [(each.name, each.detail) for each in run.result().checks if each.verdict != "pass"]
