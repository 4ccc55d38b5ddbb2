"""The timeline has each leadership and each time without a leader, for built-in systems and for plug-ins."""

import pytest
from msgspec.structs import replace

from playground.cluster.session import Session
from playground.meters.recorder.live import LiveRecorder
from playground.model.catalogue import forget_plugins
from playground.model.spec import Spec, service_of
from playground.narration.live.monitor import Monitor
from playground.system_api.inspection import Inspection
from playground.systems.raft import system as raft
from playground.systems.raft.state import RaftState

MS, SECOND = 1_000, 1_000_000


def started(*kinds):
    session = Session(Spec(services=tuple(map(service_of, kinds))), 1)
    session.run_until(SECOND)
    return session


def after(session, command, duration):
    session.do(command)
    session.run_until(session.world.now + duration)


@pytest.mark.parametrize("kind", ["raft", "paxos", "keeper", "broker", "primary_backup"])
def test_a_leadership_ends_at_the_crash_and_the_next_has_a_newer_term(kind):
    session = started(kind)
    timeline = session.timelines[kind]
    vacant = timeline.seat.time_vacant(SECOND)
    after(session, f"kill {timeline.leader}", 2 * SECOND)
    first, gap, second = timeline.leaderships
    assert (gap.since, gap.node) == (SECOND, "")
    assert (second.term > first.term, second.node, timeline.elections) == (True, session.state(kind).leader, 2)
    assert timeline.seat.time_vacant(session.world.now) == vacant + second.since - SECOND


def test_a_leader_that_is_cut_off_leads_but_does_not_work():
    session = started("raft")
    old = session.leader("raft")
    after(session, f"isolate {old}", 50 * MS)
    timeline = session.timelines["raft"]
    assert (timeline.leader, timeline.seat.leader, timeline.seat.since) == (old, "", SECOND)


def test_a_leader_that_steps_down_is_not_dated_back_to_another_services_fault():
    session = started("raft", "keeper")
    after(session, "raft: shut down leader(raft)", 10 * MS)
    asked = session.world.now
    after(session, "keeper: shut down leader(keeper)", 10 * MS)
    assert session.timelines["keeper"].leaderships[1].since >= asked


def test_what_was_committed_stays_so_when_every_server_has_forgotten_it():
    session = started("raft")
    after(session, "put x 1", 100 * MS)
    committed = session.state("raft").progress[""]
    after(session, "restart all", MS)
    assert (session.state("raft").progress[""], session.timelines["raft"].committed) == (0, committed)


def test_a_fork_has_a_timeline_of_its_own():
    session = started("raft")
    fork = session.fork()
    after(fork, "kill leader", SECOND)
    assert (session.timelines["raft"].elections, fork.timelines["raft"].elections) == (1, 2)


def test_a_follower_that_lacks_committed_entries_is_behind():
    session = started("raft")
    monitor, state = Monitor(LiveRecorder.unchecked(session)), session.state("raft")
    slow = state.in_role("follower")[0]
    session.do(f"slow {state.leader} -> {slow} 2s")
    after(session, "put x 1", 400 * MS)
    assert monitor.status("raft").sentence.endswith(f"{slow} is behind.")


# ---------------------------------------------------------------- plug-ins without a state


@pytest.fixture
def with_raft(monkeypatch):
    """Replaces parts of Raft."""

    def change(**parts):
        monkeypatch.setattr(raft, "SYSTEM", replace(raft.SYSTEM, **parts))
        forget_plugins()

    yield change
    forget_plugins()


class Roles(Inspection):
    roles = ("leader", "follower")

    def term(self, world, service, node):
        return getattr(world.view(node, service), "current_term", None)


class OwnRoles(Roles):
    """It reads the role from the machine, as a system must whose views have none."""

    def current_role(self, world, service, node):
        state = getattr(world.machine(node, service), "state", None)
        return "leader" if getattr(state, "leading", None) else "follower"


@pytest.mark.slow
@pytest.mark.parametrize("inspection", [Roles(), OwnRoles()])
def test_roles_and_terms_give_the_same_timeline_as_a_state(with_raft, inspection):
    def leaderships():
        session = started("raft").fork()
        after(session, f"kill {session.timelines['raft'].leader}", SECOND)
        return list(session.timelines["raft"].leaderships)

    expected = leaderships()
    with_raft(inspection=inspection)
    assert leaderships() == expected
    assert type(started("raft").state("raft")) is not RaftState
