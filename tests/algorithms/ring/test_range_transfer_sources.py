"""From which owners a node fetches a range, when it has enough, and whom it still waits for (Dynamo 4.9)."""

from __future__ import annotations

import pytest
from helpers.ring.change_talk import members, server
from helpers.ring.quorum_talk import alive, dead, to
from helpers.ring.server_talk import explained, fired, saves, sent, timers, told
from helpers.ring.values import written
from msgspec.structs import replace

from algorithms.machine import Cell, Save
from algorithms.ring import rules
from algorithms.ring.messages import Compare, Differ, Fetch, Fetched, FetchKeys, KeysFetched, RangesHeld, RingIs
from algorithms.ring.range_transfer import SOURCES
from algorithms.ring.ranges import MovingSaved, Unheard, UnheardSaved, Unit, gains
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import Ring, Span
from algorithms.ring.view import Progress

TOKENS = RingSettings(virtual_nodes=1, initial_tokens=("n1=0", "n2=25", "n3=50", "n4=75"))
THREE = members(1, 2, 3)
FOUR = members(1, 2, 3, 4)
LEAVES = Ring(2, FOUR, THREE, "n1")
"""n4 leaves, and n1 gains one range: that of n2's token, which n2, n3 and n4 own."""
LEFT = Ring(3, THREE, (), "n1", ("n4",))
RETURNING = Ring(3, THREE, FOUR, "n1")
"""n1 owns the range, and n4 is on its way back."""
SPAN = Span(0, 2**62)
ELSEWHERE = Span(2**62, 2**63)


def gainer(*down, settings=TOKENS):
    """n1, and the effects of its hearing that n4 leaves."""
    machine = server(Ring(1, FOUR), settings=settings)
    dead(machine, *down)
    return machine, told(machine, "n2", RingIs(LEAVES))


def question(effects):
    [(owner, compare)] = sent(effects, Compare)
    return owner, compare


def finished(machine, effects, unheard=()):
    """Let the owner that was asked answer that it has nothing more."""
    owner, compare = question(effects)
    return told(machine, owner, Differ(compare.exchange, compare.step, (), (), (), (), (), (), unheard))


def timed_out(machine, effects):
    fired(machine, f"exchange {question(effects)[1].exchange}")
    return fired(machine, "moving")


def test_a_gained_range_has_its_owners_and_the_one_that_loses_it():
    assert gains(FOUR, THREE, TOKENS)["n1"] == (Unit(SPAN, ("n2", "n3", "n4"), "n4"),)


def test_the_leaving_owner_alone_is_enough_and_the_range_is_on_disk_before_it_is_reported():
    machine, effects = gainer()
    assert explained(effects, rules.TRANSFER) == [{"count": 1, "held": 0}]
    assert question(effects)[0] == "n4"
    effects = finished(machine, effects)
    assert effects.index(Save("moving", MovingSaved(2, "1"))) < min(
        place for place, each in enumerate(effects) if sent([each], RangesHeld)
    )
    assert sent(effects, RangesHeld) == [(each, RangesHeld(2)) for each in ("n1", "n2", "n3")]
    assert sent(effects, Compare) == []


def test_the_report_is_repeated_until_the_epoch_ends_and_nothing_is_saved_again():
    machine, effects = gainer()
    finished(machine, effects)
    effects = fired(machine, "moving")
    assert (to(effects, RangesHeld), saves(effects)) == (["n1", "n2", "n3"], {})
    assert timers(effects) == {"moving": (2 * TOKENS.exchange_timeout,) * 2}
    told(machine, "n2", RingIs(LEFT))
    assert fired(machine, "moving") == []


def test_a_node_that_gains_nothing_has_no_move():
    machine = server(Ring(1, FOUR), name="n4", settings=TOKENS)
    assert sent(told(machine, "n2", RingIs(LEAVES)), Compare | RangesHeld) == []
    assert machine.view().moving is None


def test_a_range_is_fetched_from_one_owner_at_a_time():
    machine, _ = gainer("n4")
    effects = fired(machine, "moving")
    assert sent(effects, Compare) == []
    assert timers(effects) == {"moving": (TOKENS.exchange_timeout,) * 2}


@pytest.mark.parametrize(("w", "sources"), [(1, ["n2", "n3"]), (2, ["n2", "n3"]), (3, ["n2"])])
def test_without_the_leaving_owner_n_minus_w_plus_1_others_are_needed_or_all(w, sources):
    machine, effects = gainer("n4", settings=replace(TOKENS, w=w))
    for source in sources:
        assert (question(effects)[0], sent(effects, RangesHeld)) == (source, [])
        effects = finished(machine, effects)
    assert saves(effects) == {"moving": MovingSaved(2, "1", (Unheard("n4", SPAN, max(2, w)),))}


def test_an_owner_that_does_not_answer_is_asked_last():
    machine, effects = gainer()
    owners = []
    for _ in range(3):
        owners.append(question(effects)[0])
        effects = timed_out(machine, effects)
    assert owners == ["n4", "n2", "n3"]


def test_a_leaving_owner_that_is_back_is_needed_again():
    machine, effects = gainer("n4", settings=replace(TOKENS, w=3))
    alive(machine, "n4")
    effects = finished(machine, effects)
    assert (question(effects)[0], sent(effects, RangesHeld)) == ("n4", [])


def test_the_leaving_owner_is_enough_even_if_it_dies_just_after_its_answer():
    machine, effects = gainer()
    dead(machine, "n4")
    assert saves(finished(machine, effects)) == {"moving": MovingSaved(2, "1")}


def test_an_owner_that_answers_after_all_is_no_longer_taken_for_silent():
    machine, effects = gainer("n3", "n4")
    finished(machine, timed_out(machine, effects))
    assert not machine.state.moving.silent


def test_a_range_that_nobody_loses_comes_from_n_minus_w_plus_1_owners_and_leaves_nobody_unheard():
    machine = server(Ring(1, members(1, 2)), name="n3", settings=replace(TOKENS, w=1))
    effects = told(machine, "n1", RingIs(Ring(2, members(1, 2), THREE, "n1")))
    waiting = sent(effects, Compare)
    fetched = []
    while waiting:
        owner, compare = waiting.pop()
        fetched.append((compare.span, owner))
        effects = told(machine, owner, Differ(compare.exchange, compare.step, (), (), (), (), (), ()))
        waiting += sent(effects, Compare)
    units = gains(members(1, 2), THREE, TOKENS)["n3"]
    assert len(fetched) == 2 * len(units)
    assert set(fetched) == {(unit.span, owner) for unit in units for owner in ("n1", "n2")}
    assert saves(effects)["moving"].unheard == ()


def test_at_most_four_owners_are_asked_at_a_time():
    settings = RingSettings(virtual_nodes=16)
    before = members(*range(1, 8))
    after = members(*range(1, 9))
    assert len({unit.loser for unit in gains(before, after, settings)["n8"]}) > SOURCES
    machine = server(Ring(1, before), name="n8", settings=settings)
    assert len(sent(told(machine, "n1", RingIs(Ring(2, before, after))), Compare)) == SOURCES


@pytest.mark.parametrize(("rate", "pause"), [(4_000, 10_000), (1, 10_000_000), (0, None)])
def test_fetched_keys_are_counted_and_each_source_has_a_quarter_of_the_rate(rate, pause):
    machine, effects = gainer(settings=replace(TOKENS, transfer_rate=rate))
    owner, compare = question(effects)
    differ = Differ(compare.exchange, compare.step, (), (), (), (1,), ("a", "b"), (5, 5))
    [(_, fetch)] = sent(told(machine, owner, differ), FetchKeys)
    effects = told(machine, owner, KeysFetched(fetch.exchange, fetch.step, ("a",), (written("ten bytes."),)))
    assert timers(effects).get(f"paced {fetch.exchange}") == (pause and (pause, pause))
    assert machine.view().moving == Progress(epoch=2, units=1, units_done=0, keys=1, bytes=10)
    assert machine.view().bytes_taken == 10


GOSSIP = replace(TOKENS, membership="gossip")


def test_with_gossip_any_one_owner_is_enough():
    assert sent(finished(*gainer("n4", settings=GOSSIP)), RangesHeld)


@pytest.mark.parametrize(("settings", "is_lost"), [(GOSSIP, True), (TOKENS, False)])
def test_only_with_gossip_a_range_without_a_live_owner_is_given_up(settings, is_lost):
    machine, effects = gainer("n2", "n3", "n4", settings=settings)
    assert explained(effects, rules.LOST_RANGE) == [{"owners": ("n2", "n3", "n4")}] * is_lost
    assert bool(sent(fired(machine, "moving"), RangesHeld)) == is_lost


def test_with_gossip_a_range_whose_owners_are_busy_is_not_given_up():
    machine = server(Ring(1, THREE), name="n4", settings=replace(GOSSIP, virtual_nodes=8))
    dead(machine, "n3")
    assert explained(told(machine, "n1", RingIs(Ring(2, THREE, FOUR))), rules.LOST_RANGE) == []


# ---------------------------------------------------------------- unheard owners


def test_the_owners_that_the_leaving_one_has_not_heard_are_unheard_here_except_this_node():
    machine, effects = gainer()
    assert saves(finished(machine, effects, ("n1", "n3")))["moving"].unheard == (Unheard("n3", SPAN, 2),)


def holding(unheard):
    """n1 has the range, but lacks what this owner may have."""
    return server(LEAVES, Cell("moving", MovingSaved(2, "1", (unheard,))), settings=TOKENS)


def test_unheard_owners_are_on_disk_before_the_table_that_ends_the_move():
    unheard = Unheard("n4", SPAN, 2)
    effects = told(holding(unheard), "n2", RingIs(RETURNING))
    assert list(saves(effects).items())[:2] == [("unheard", UnheardSaved((unheard,))), ("ring", RETURNING)]
    assert timers(effects)["unheard"] == (TOKENS.hint_interval,) * 2


def test_a_move_that_is_called_off_leaves_nobody_unheard():
    effects = told(holding(Unheard("n4", SPAN, 2)), "n2", RingIs(Ring(3, FOUR)))
    assert (list(saves(effects)), timers(effects)) == (["ring"], {})


def test_an_owner_that_has_left_with_the_move_is_not_waited_for_even_after_a_power_loss():
    machine = holding(Unheard("n4", SPAN, 2))
    assert next(iter(saves(told(machine, "n2", RingIs(LEFT))))) == "ring"
    assert machine.state.unheard == ()


def waiting_for(*unheard):
    return server(Ring(3, FOUR), Cell("unheard", UnheardSaved(unheard)), settings=TOKENS)


def test_a_node_that_has_left_waits_for_nobody():
    effects = told(waiting_for(Unheard("n2", SPAN, 2)), "n2", RingIs(Ring(4, FOUR[1:])))
    assert saves(effects)["unheard"] == UnheardSaved()


def test_each_live_unheard_owner_is_asked_for_one_range_at_a_time():
    machine = waiting_for(Unheard("n2", SPAN, 2), Unheard("n2", ELSEWHERE, 2), Unheard("n3", SPAN, 2))
    dead(machine, "n3")
    effects = fired(machine, "unheard")
    assert [(owner, each.span) for owner, each in sent(effects, Compare)] == [("n2", SPAN)]
    assert "unheard" in timers(effects)
    assert sent(fired(machine, "unheard"), Compare) == []
    effects = finished(machine, effects)
    assert [(owner, each.span) for owner, each in sent(effects, Compare)] == [("n2", ELSEWHERE)]
    assert explained(effects, rules.FORMER_OWNERS_HEARD) == []


def test_hearing_an_owner_adds_those_that_it_has_not_heard_and_the_last_one_is_noted():
    machine = waiting_for(Unheard("n2", SPAN, 3))
    effects = finished(machine, fired(machine, "unheard"), ("n1", "n3"))
    assert saves(effects) == {"unheard": UnheardSaved((Unheard("n3", SPAN, 3),))}
    assert explained(finished(machine, effects), rules.FORMER_OWNERS_HEARD) == [{}]


def test_an_unheard_owner_stops_reads_only_in_its_range():
    machine = waiting_for(Unheard("n2", SPAN, 2))
    for key in "abcdefghijkl":
        is_inside = SPAN.has(machine.state.storage.position(key))
        effects = told(machine, "n3", Fetch(3, 1, key, 1))
        assert bool(sent(effects, Fetched)) != is_inside
        assert explained(effects, rules.FORMER_OWNER) == [{"key": key}] * is_inside


def test_a_comparison_in_a_round_names_no_unheard_owners():
    effects = told(waiting_for(Unheard("n2", SPAN, 2)), "n3", Compare(3, 1, 1, None, (1,), (0,)))
    assert [each.unheard for _, each in sent(effects, Differ)] == [()]


def test_a_difference_names_the_unheard_owners_too():
    effects = told(waiting_for(Unheard("n2", SPAN, 2)), "n3", Compare(3, 1, 1, SPAN, (1,), (5,)))
    assert [(each.leaves, each.unheard) for _, each in sent(effects, Differ)] == [((1,), ("n2",))]
