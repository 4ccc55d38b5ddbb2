"""The automatic operator evicts a node that stays dead, and lets it join again."""

from __future__ import annotations

import pytest
from helpers.ring.change_talk import FIVE, FOUR, JOINING, LEAVING, SIX, SMALL, STEADY, asked, members, proposed, server
from helpers.ring.quorum_talk import alive, dead
from helpers.ring.server_talk import NODES, cancelled, explained, fired, sent, timers, told, told_by_all
from msgspec.structs import replace

from algorithms.machine import Send
from algorithms.placement.ring import Member
from algorithms.ring import rules
from algorithms.ring.commands import AddNode, RemoveNode
from algorithms.ring.eviction import Obstacle, obstacle
from algorithms.ring.messages import DeadNodes, Ping, Prepare, RingIs, Status, WhoIsDead
from algorithms.ring.table import Ring

AFTER = 7_000_000
SETTINGS = replace(SMALL, remove_dead_after=AFTER)
HEAVY = Member("n5", 2.0)
EVICTED = Ring(3, FOUR, (), "n1", ("n5",), evicted=(HEAVY,))


def hears(machine, *nodes, status="dead"):
    ring = machine.state.ring
    return told(machine, "n0", Ping(1, ring.epoch, ring.proposer, tuple(Status(each, status, 9) for each in nodes)))


def polling(ring, *nodes, name="n1"):
    """A server that takes these nodes for dead, and the number of its poll."""
    machine = server(ring, name=name, settings=SETTINGS)
    dead(machine, *nodes)
    [question] = {each for _, each in sent(fired(machine, "operator"), WhoIsDead)}
    return machine, question.poll


@pytest.mark.parametrize(
    ("ring", "down", "w", "found"),
    [
        (STEADY, ("n5",), 2, None),
        (STEADY, ("n5", "n9"), 2, None),
        (Ring(1, FOUR), ("n4",), 2, None),
        (Ring(1, FOUR), ("n4", "n3"), 3, Obstacle.NO_MAJORITY),
        (Ring(1, members(1, 2, 3)), ("n3",), 2, Obstacle.TOO_FEW_NODES),
        (Ring(2, FOUR, members(1, 2, 3)), ("n3",), 2, Obstacle.TOO_FEW_NODES),
        (JOINING, ("n5",), 2, Obstacle.CHANGE_UNDER_WAY),
        (JOINING, ("n6", "n5", "n4"), 2, None),
        (JOINING, ("n6", "n5", "n4", "n3"), 2, Obstacle.NO_MAJORITY),
        (STEADY, ("n5",), 1, Obstacle.ONLY_COPIES),
        (STEADY, ("n5", "n4"), 2, Obstacle.ONLY_COPIES),
        (STEADY, ("n5", "n4"), 3, Obstacle.SEVERAL_DEAD),
    ],
)
def test_what_keeps_the_first_of_the_dead_nodes_in_the_ring(ring, down, w, found):
    assert obstacle(ring, down[0], down, replace(SETTINGS, w=w, r=4 - w)) == found


# ---------------------------------------------------------------- the countdown


def test_the_countdown_starts_once_when_a_member_is_dead_and_not_when_it_is_suspected():
    machine = server(STEADY, settings=SETTINGS)
    assert "operator" not in timers(hears(machine, "n5", status="suspected"))
    assert timers(hears(machine, "n5"))["operator"] == (AFTER, AFTER)
    assert "operator" not in timers(fired(machine, "probe"))


@pytest.mark.parametrize(
    ("ring", "name", "node", "settings"),
    [
        pytest.param(STEADY, "n1", "n5", SMALL, id="without the setting"),
        pytest.param(STEADY, "n1", "n9", SETTINGS, id="for a stranger"),
        pytest.param(LEAVING, "n1", "n5", SETTINGS, id="for a node that is leaving"),
        pytest.param(STEADY, "n9", "n5", SETTINGS, id="on a stranger"),
        pytest.param(JOINING, "n1", "n5", SETTINGS, id="with an obstacle"),
        pytest.param(EVICTED, "n1", "n5", SETTINGS, id="for a node that was evicted"),
    ],
)
def test_there_is_no_countdown(ring, name, node, settings):
    machine = server(ring, name=name, settings=settings)
    assert "operator" not in timers(hears(machine, node))
    assert fired(machine, "operator") == []


def test_the_countdown_stops_when_the_node_is_back():
    machine = server(STEADY, settings=SETTINGS)
    hears(machine, "n5")
    assert "operator" in cancelled(told(machine, "n5", Ping(1, 2, "n1", ())))
    assert fired(machine, "operator") == []


def test_the_countdown_starts_anew_after_an_obstacle():
    machine = server(STEADY, settings=SETTINGS)
    hears(machine, "n5")
    assert "operator" in cancelled(hears(machine, "n4"))
    assert timers(told(machine, "n4", Ping(1, 2, "n1", ())))["operator"] == (AFTER, AFTER)


# ---------------------------------------------------------------- the poll


def test_all_members_are_polled_again_and_again():
    machine, _ = polling(STEADY, "n5")
    effects = fired(machine, "operator")
    assert [to for to, _ in sent(effects, WhoIsDead)] == list(NODES)
    assert timers(effects) == {"operator": (2 * SETTINGS.exchange_timeout,) * 2}


def test_a_member_names_the_dead_but_not_the_suspected_and_waits_for_its_disk():
    machine = server(STEADY)
    hears(machine, "n4", status="suspected")
    hears(machine, "n5")
    assert told(machine, "n2", WhoIsDead(8)) == [Send("n2", DeadNodes(8, ("n5",)), at_once=False)]


def test_a_member_is_evicted_when_all_others_have_answered_and_a_majority_takes_it_for_dead():
    machine, poll = polling(Ring(2, (*FOUR, HEAVY)), "n5")
    assert told_by_all(machine, ("n1", "n2", "n3"), DeadNodes(poll, ("n5",))) == []
    effects = told(machine, "n4", DeadNodes(poll, ()))
    assert explained(effects, rules.EVICT) == [{"peer": "n5"}]
    assert proposed(machine, effects) == Ring(3, (*FOUR, HEAVY), FOUR, "n1", evicted=(HEAVY,))


def test_half_of_the_members_cannot_evict():
    machine, poll = polling(Ring(2, FOUR), "n4")
    assert told(machine, "n3", DeadNodes(poll, ("n2",))) == []
    assert told_by_all(machine, ("n1", "n2"), DeadNodes(poll, ("n4",))) == []


def test_a_member_that_answers_the_poll_is_not_evicted():
    machine, poll = polling(STEADY, "n5")
    told(machine, "n5", DeadNodes(poll, ()))
    assert told_by_all(machine, NODES[:4], DeadNodes(poll, ("n5",))) == []


def test_a_majority_is_enough_to_evict_a_node_that_is_joining():
    machine, poll = polling(JOINING, "n6")
    effects = told_by_all(machine, ("n1", "n2", "n3"), DeadNodes(poll, ("n6",)))
    assert proposed(machine, effects) == Ring(3, FIVE, (), "n1", evicted=SIX[5:])


def test_a_confirmed_eviction_is_neither_polled_nor_noted_again():
    machine, poll = polling(STEADY, "n5")
    told_by_all(machine, NODES[:4], DeadNodes(poll, ("n5",)))
    assert told(machine, "n2", DeadNodes(poll, ("n5",))) == []
    assert fired(machine, "operator") == []


def test_an_eviction_waits_for_a_proposal_that_is_under_way():
    machine, poll = polling(STEADY, "n5")
    asked(machine, AddNode("n6"))
    assert sent(told_by_all(machine, NODES[:4], DeadNodes(poll, ("n5",))), Prepare) == []
    assert proposed(machine, fired(machine, "proposal")).coming == SIX


def test_an_eviction_is_not_proposed_before_it_is_confirmed():
    machine, _ = polling(STEADY, "n5")
    asked(machine, AddNode("n6"))
    assert sent(fired(machine, "proposal", 500_000), Prepare) == []


def test_an_eviction_is_not_proposed_again_when_the_node_is_back():
    machine, poll = polling(STEADY, "n5")
    told_by_all(machine, NODES[:4], DeadNodes(poll, ("n5",)))
    assert sent(fired(machine, "proposal"), Prepare)
    alive(machine, "n5")
    assert sent(fired(machine, "proposal"), Prepare) == []


# ---------------------------------------------------------------- the return


@pytest.mark.parametrize(
    ("ring", "wants_to_return"),
    [
        (EVICTED, True),
        (replace(EVICTED, members=(*FOUR, HEAVY), coming=FOUR), True),
        (replace(EVICTED, coming=members(1, 2, 3, 4, 6)), False),
        (replace(EVICTED, evicted=()), False),
    ],
)
def test_an_evicted_node_returns_unless_another_node_moves(ring, wants_to_return):
    effects = told(server(STEADY, name="n5", settings=SETTINGS), "n1", RingIs(ring))
    assert timers(effects).get("operator") == ((2 * SETTINGS.hint_interval,) * 2 if wants_to_return else None)


def test_a_node_returns_with_its_weight_when_a_majority_takes_it_for_alive():
    machine, poll = polling(EVICTED, name="n5")
    assert told_by_all(machine, ("n1", "n2", "n3"), DeadNodes(poll, ("n5",))) == []
    assert told_by_all(machine, ("n1", "n2"), DeadNodes(poll, ())) == []
    effects = told(machine, "n4", DeadNodes(poll, ()))
    assert explained(effects, rules.REJOIN) == [{}]
    assert proposed(machine, effects) == Ring(4, FOUR, (*FOUR, HEAVY), "n5", ("n5",))


def test_a_node_cancels_its_own_eviction_without_waiting_for_all_members():
    machine, poll = polling(replace(LEAVING, evicted=FIVE[4:]), name="n5")
    effects = told_by_all(machine, ("n1", "n2", "n5"), DeadNodes(poll, ()))
    assert proposed(machine, effects) == Ring(3, FIVE, (), "n5")


def test_an_evicted_node_that_is_also_removed_on_request_does_not_return():
    machine = server(EVICTED)
    ring = proposed(machine, asked(machine, RemoveNode("n5")))
    assert (ring.members, ring.coming, ring.evicted) == (FOUR, (), ())
