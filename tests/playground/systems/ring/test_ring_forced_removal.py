"""A move that waits for a dead node says so, and `remove node --force` ends it at the price of that node's data."""

import pytest
from helpers.scripted import broken, script_run, state_at
from helpers.tiers import cases
from msgspec.structs import replace

from algorithms.ring import expulsion
from algorithms.ring.table import placement
from playground.io.errors import BadInput
from playground.language import parse, write_command

pytestmark = pytest.mark.slow

ALONE = 'set cluster.services=["ring"]'
SMALL = f"{ALONE}; set ring.preloaded_keys=40; set ring.transfer_rate=400"
SECOND_DEATH = f"{SMALL}; kill n2; ring: remove node n2; wait 100ms; kill n3; wait 3s"
TWO_REMOVED = f"{SMALL}; kill n2 n3; wait 2s; ring: remove node n2; ring: remove node n3; wait 1s"
TWO_REPLACED = f"{TWO_REMOVED}; ring: add node n6; ring: add node n7; wait 1s"


def test_the_flag_is_written_as_it_was_read():
    assert write_command(parse("ring: remove node n2 --force")) == "ring: remove node n2 --force"


def test_a_move_that_waits_for_a_dead_node_names_it_and_the_ways_out():
    state = state_at(SECOND_DEATH, "ring", 4)
    ways_out = "restart n3, or: remove node n3 --force"
    assert state.blocked_moves() == (f"the removal of n2 is waiting for n3, which is down; {ways_out}",)
    assert state.status.sentence == f"Removal of n2 waits for n3; {ways_out}"


def test_a_move_that_needs_no_missing_node_is_not_blocked():
    state = state_at(f"{SMALL}; kill n2; ring: remove node n2; wait 1s", "ring", 1.1)
    assert state.ring.coming
    assert state.blocked_moves() == ()


def test_force_is_not_offered_without_a_majority():
    state = state_at(f"{SMALL}; ring: remove node n2; wait 50ms; kill n1 n3; pause n4; wait 1s", "ring", 1.5)
    ways_out = "restart n1 n3 and resume n4"
    assert state.blocked_moves() == (f"the removal of n2 is waiting for n1, n3 and n4, which are missing; {ways_out}",)


@pytest.mark.parametrize(
    ("steps", "seconds", "members"),
    cases(slow=[(SECOND_DEATH, 4.1, "n1 n4 n5"), (TWO_REMOVED, 4, "n1 n4 n5"), (TWO_REPLACED, 5, "n1 n4 n5 n6 n7")]),
)
def test_the_command_that_is_offered_ends_the_move(steps, seconds, members):
    (clause,) = state_at(steps, "ring", seconds).blocked_moves()
    run = script_run(f"{steps}; ring: {clause.partition('or: ')[2]}; wait 6s; expect not moving(ring)")
    result = run.play().result()
    assert {*broken(result)} <= {"fresh-reads"}
    assert run.session.state("ring").ring.names == tuple(members.split())
    assert result.figures["ring"].lost_writes == 0


ALL_REPLICAS_DIE = (
    f"{ALONE}; "
    "set ring.n=2; set ring.r=2; set ring.w=2; set ring.preloaded_keys=40; set workload.ring.keys=40; wait 10ms; "
    "kill n1 n2; ring: remove node n1{flag}; wait 100ms; ring: remove node n2{flag}; wait 3s"
)


def test_exactly_the_keys_whose_replicas_are_all_removed_are_lost_although_the_healing_restarts_them():
    run = script_run(ALL_REPLICAS_DIE.format(flag=" --force"))
    state = run.session.state("ring")
    tokens = placement(state.ring.members, state.settings)
    doomed = sum({*tokens.homes(f"k{number}", 2)} == {"n1", "n2"} for number in range(1, 41))
    result = run.play().result()
    assert result.figures["ring"].lost_writes == doomed > 0
    assert (result.verdict, result.by_design[0].harm["lost write"]) == ("fail", doomed)
    assert not run.session.state("ring").stores["n1"].keys


def test_the_same_removals_without_force_lose_nothing():
    result = script_run(ALL_REPLICAS_DIE.format(flag=" refused")).play().result()
    assert result.figures["ring"].lost_writes == 0
    assert {*broken(result)} <= {"fresh-reads"}


def test_a_node_that_was_removed_by_force_can_be_added_again():
    run = script_run(f"{SMALL}; ring: remove node n2 --force; wait 1s; ring: add node n2; wait 3s")
    assert broken(run.play().result()) == []
    ring = run.session.state("ring").ring
    assert (len(ring.members), ring.expelled) == (5, ())


def test_a_forced_removal_that_drops_another_member_too_breaks_an_invariant(monkeypatch):
    without = expulsion.without

    def drops_two(ring, node):
        table = without(ring, node)
        return replace(table, members=table.members[:-1], departed=(*table.departed, table.names[-1]))

    monkeypatch.setattr(expulsion, "without", drops_two)
    run = script_run(f"{SMALL}; wait 10ms; ring: remove node n2 --force; wait 1s")
    run.play_to(100_000)
    assert any(name.endswith("lemmas") for name in broken(run.result()))


def test_a_stranger_cannot_be_removed_by_force(ring):
    ring.do("remove node n5")
    ring.run_until(3_000_000)
    with pytest.raises(BadInput, match="n5 is not a member of the ring"):
        ring.do("remove node n5 --force")
