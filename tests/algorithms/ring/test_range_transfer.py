"""Range transfer: the ranges that nodes gain, their sources, and when ownership passes (Dynamo 4.9)."""

from __future__ import annotations

from helpers.few_examples import few_examples
from helpers.ring.server_talk import NODES, booted, fired, saves, sent, told
from helpers.ring.values import at_random
from hypothesis import given

from algorithms.machine import Cell, Saved
from algorithms.placement.ring import Member
from algorithms.ring.messages import Compare, Prepare, RangesHeld, RingIs, RingResponse
from algorithms.ring.ranges import MovingSaved, gains
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import Ring, first_ring, placement
from algorithms.ring.versions import Interval, VectorClock

SETTINGS = RingSettings(virtual_nodes=8)
FIVE = first_ring(NODES, SETTINGS).members
SIX = (*FIVE, Member("n6"))
ASKED = VectorClock((Interval("c1.1", 1, 1),))
"""The `changes` of a table that the first request of c1 has led to."""


def joining(epoch: int = 2) -> Ring:
    return Ring(epoch, FIVE, SIX, "n1")


def test_when_a_node_joins_only_it_gains_ranges() -> None:
    assert list(gains(FIVE, SIX, SETTINGS)) == ["n6"]


def test_when_a_node_leaves_the_others_gain_its_ranges() -> None:
    gained = gains(SIX, FIVE, SETTINGS)
    assert list(gained) == list(NODES)
    assert all("n6" in unit.owners for units in gained.values() for unit in units)


KEYS = [f"k{number}" for number in range(100)]


def test_a_key_is_gained_by_the_new_nodes_of_its_preference_list() -> None:
    old, new = placement(FIVE, SETTINGS), placement(SIX, SETTINGS)
    for key in KEYS:
        owners = [unit.owners for unit in gains(FIVE, SIX, SETTINGS)["n6"] if unit.span.has(old.position(key))]
        assert owners == [old.preference_list(key, 3)] * ("n6" in new.preference_list(key, 3))


def test_a_range_is_taken_from_the_owner_that_loses_it() -> None:
    machine = booted("n6", NODES, settings=SETTINGS)
    compares = sent(told(machine, "n1", RingIs(joining())), Compare)
    assert compares
    assert all(compare.epoch == 2 for _, compare in compares)
    units = {unit.span: unit.loser for unit in gains(FIVE, SIX, SETTINGS)["n6"]}
    assert all(owner == units[compare.span] for owner, compare in compares)


MEMBERS = at_random(lambda rng: tuple(sorted(rng.sample(SIX, rng.randint(3, 5)), key=lambda each: each.name)))


@few_examples
@given(MEMBERS, MEMBERS)
def test_each_gainer_of_a_key_takes_the_place_of_another_loser(
    old: tuple[Member, ...], new: tuple[Member, ...]
) -> None:
    """So a write has as many copies afterwards as before, whatever W was."""
    units = [unit for gained in gains(old, new, SETTINGS).values() for unit in gained]
    for key in KEYS[:10]:
        position = placement(old, SETTINGS).position(key)
        before, after = (placement(ring, SETTINGS).preference_list(key, 3) for ring in (old, new))
        assert sorted(unit.loser for unit in units if unit.span.has(position)) == sorted(set(before) - set(after))


def test_each_owner_is_asked_for_one_range_at_a_time() -> None:
    machine = booted("n6", NODES, settings=SETTINGS)
    owners = [owner for owner, _ in sent(told(machine, "n1", RingIs(joining())), Compare)]
    assert len(owners) == len(set(owners)) <= 4


def test_an_owner_that_seems_dead_is_not_asked() -> None:
    from algorithms.ring.messages import Ping, Status

    machine = booted("n6", NODES, settings=SETTINGS)
    dead = (Status("n1", "dead", 9), Status("n2", "dead", 9))
    told(machine, "n3", Ping(1, 1, "", dead))
    asked = [owner for owner, _ in sent(told(machine, "n3", RingIs(joining())), Compare)]
    assert asked
    assert not {"n1", "n2"} & set(asked)


def test_a_node_that_holds_all_its_ranges_reports_it() -> None:
    units = gains(FIVE, SIX, SETTINGS)["n6"]
    every = MovingSaved(2, f"{(1 << len(units)) - 1:x}")
    machine = booted("n6", NODES, Saved((Cell("moving", every), Cell("ring", joining()))), SETTINGS)
    effects = fired(machine, "moving")
    assert [to for to, _ in sent(effects, RangesHeld)] == ["n1", "n2", "n3"]


def test_a_move_resumes_after_a_crash() -> None:
    saved = Saved((Cell("moving", MovingSaved(2, "5")), Cell("ring", joining())))
    machine = booted("n6", NODES, saved, SETTINGS)
    assert machine.state.moving is not None
    assert [place for place, held in enumerate(machine.state.moving.held) if held] == [0, 2]


def test_the_saved_state_of_another_epoch_is_ignored() -> None:
    saved = Saved((Cell("moving", MovingSaved(2, "5")), Cell("ring", joining(4))))
    machine = booted("n6", NODES, saved, SETTINGS)
    assert machine.state.moving is not None
    assert not any(machine.state.moving.held)


def test_ownership_passes_when_all_gainers_hold_their_ranges() -> None:
    machine = booted("n1", (*NODES, "n6"), settings=SETTINGS)
    leaving = Ring(2, SIX, FIVE, "n1")
    told(machine, "n2", RingIs(leaving))
    for name in ("n1", "n2", "n3", "n4"):
        told(machine, name, RangesHeld(2))
    assert not machine.state.transition.settling
    told(machine, "n5", RangesHeld(2))
    assert machine.state.transition.settling
    [(_, prepare), *_] = sent(fired(machine, "settle"), Prepare)
    assert prepare.epoch == 3


def test_a_new_epoch_is_on_disk_before_any_message_leaves() -> None:
    machine = booted("n6", NODES, settings=SETTINGS)
    effects = told(machine, "n1", RingIs(joining()))
    assert saves(effects)["ring"] == joining()
    assert type(effects[0]).__name__ == "Save"


def test_a_change_can_be_reverted_while_ranges_move() -> None:
    from algorithms.ring.commands import RemoveNode
    from algorithms.ring.messages import Accept, Ballot, ChangeRequest, Promise

    machine = booted("n1", NODES, settings=SETTINGS)
    told(machine, "n2", RingIs(joining()))
    told(machine, "c1", ChangeRequest("c1.1", 1, RemoveNode("n6")))
    effects = []
    for name in ("n1", "n2", "n3"):
        effects += told(machine, name, Promise(3, Ballot(1, "n1"), True, Ballot(1, "n1"), None, None))
    [(_, accept), *_] = sent(effects, Accept)
    assert accept.ring == Ring(3, FIVE, (), "n1", changes=ASKED)


def test_with_gossip_a_single_server_changes_the_members() -> None:
    from algorithms.ring.commands import AddNode
    from algorithms.ring.messages import ChangeRequest

    settings = RingSettings(virtual_nodes=8, membership="gossip")
    machine = booted("n1", NODES, settings=settings)
    effects = told(machine, "c1", ChangeRequest("c1.1", 1, AddNode("n6")))
    assert machine.state.ring == Ring(2, FIVE, SIX, "n1", changes=ASKED)
    assert [to for to, _ in sent(effects, RingIs)] == ["n2", "n3", "n4", "n5", "n6"]
    assert [response.status for _, response in sent(effects, RingResponse)] == ["ok"]
