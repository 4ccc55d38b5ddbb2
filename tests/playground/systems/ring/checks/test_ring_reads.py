"""Reads with R+W>N see what was acknowledged, and nothing that was gone (Dynamo 4.5, 4.7)."""

from __future__ import annotations

import pytest

from algorithms.machine import Erase, Save, Send
from algorithms.ring.commands import Quorum
from algorithms.ring.hints import Hint
from algorithms.ring.messages import Store
from algorithms.ring.versions import Versions
from nodes.faults import Kill, WipeDisk

FRESH = "fresh-reads"
GONE = "no-resurrection"


# ---------------------------------------------------------------- fresh reads


def test_a_read_that_sees_the_write_is_fresh(stage) -> None:
    play = stage()
    play.put("k", "a")
    play.get("k", play.homes("k")[1:])
    assert play.verdict(FRESH).detail == "1 read, none missed an acknowledged write covered by R+W>N"


def test_a_read_of_two_stand_ins_is_stale(stage) -> None:
    """The planted bug: a quorum of any available nodes, at both ends (Dynamo 4.6, sloppy quorums)."""
    play = stage()
    homes, outsider = play.homes("k"), play.outsider("k")
    play.put("k", "a", via=homes[0])
    play.put("k", "b", at=(homes[0], outsider), via=homes[0], by="c1")
    play.get("k", homes[1:], via=homes[1])
    assert play.failed() == {
        FRESH: f'0.071 s, c2, {homes[1]}: a write of the value "b" to the key k was acknowledged at 0.061 s. '
        f'Later, c2 read k through {homes[1]} and got "a". The write and the read each waited for 2 of 3 replicas; '
        f"cause: the write was stored on {min(homes[0], outsider)} and {max(homes[0], outsider)}, "
        "but the read did not find it"
    }


def test_a_read_may_see_what_replaced_the_write(stage) -> None:
    play = stage()
    seen = play.put("k", "a")
    play.put("k", "b", seen=seen, acknowledged=False)
    play.get("k", play.homes("k"))
    assert play.verdict(FRESH).verdict == "pass"


def test_a_read_that_began_before_the_acknowledgement_may_miss_the_write(stage) -> None:
    play = stage()
    play.get("k", found=Versions(), meanwhile=lambda: play.put("k", "a"))
    assert play.verdict(FRESH).verdict == "pass"


def test_a_read_of_one_replica_is_promised_nothing(stage) -> None:
    play = stage()
    play.put("k", "a", at=play.homes("k")[:2])
    play.get("k", play.homes("k")[2:], quorum=Quorum(r=1))
    assert play.failed() == {}


def test_a_read_of_all_sees_what_one_replica_wrote(stage) -> None:
    play = stage()
    play.put("k", "a", at=play.homes("k")[:1], quorum=Quorum(w=1, r=3))
    play.get("k", play.homes("k")[1:], quorum=Quorum(r=3))
    assert "The write waited for 1 of 3 replicas, and the read waited for 3 of them;" in play.failed()[FRESH]


def test_a_narrow_write_does_not_hide_a_wide_one(stage) -> None:
    """A read must see the newest write that shares a replica with it."""
    play = stage()
    seen = play.put("k", "a")
    play.put("k", "b", seen=seen, at=play.homes("k")[:1], quorum=Quorum(w=1))
    play.get("k", found=Versions())
    assert 'a write of the value "a" to the key k was acknowledged' in play.failed()[FRESH]


def test_last_write_wins_hides_a_write_from_its_readers(stage) -> None:
    play = stage(conflicts="last_write_wins")
    play.put("k", "a", written_at=2_000_000)
    play.put("k", "b", by="c2", via="n2", written_at=1_000_000)
    late = Versions(play.held("n1", "k").clock, play.held(play.homes("k")[0], "k").siblings[:1])
    play.get("k", found=late)
    assert 'a write of the value "b" to the key k was acknowledged' in play.failed()[FRESH]
    assert 'and got "a"' in play.failed()[FRESH]


# ---------------------------------------------------------------- resurrections


def collected_too_early(play) -> tuple[str, ...]:
    """Let one home node miss a delete, and collect the tombstones too early."""
    homes = play.homes("k")
    seen = play.put("k", "a", via=homes[0])
    play.delete("k", seen=seen, at=homes[:2], via=homes[0])
    play.run(2)
    play.collect(*homes[:2])
    return homes


def test_a_tombstone_collected_before_every_replica_had_it_lets_the_dead_return(stage) -> None:
    """The planted bug: a grace time shorter than the repair of replicas."""
    play = stage(tombstone_grace=1_000_000)
    homes = collected_too_early(play)
    play.get("k", homes[1:], via=homes[1])
    assert play.failed()[GONE] == (
        f'2.171 s, c2, {homes[1]}: c2 read k = "a", although the delete of k had replaced it '
        "(acknowledged at 0.061 s)"
        f"; cause: the tombstone was dropped by {homes[1]} at 2.065 s, and {homes[2]} still has the old value"
    )
    assert FRESH not in play.failed()


def test_it_need_not_be_read_to_be_a_resurrection(stage) -> None:
    play = stage(tombstone_grace=1_000_000)
    homes = collected_too_early(play)
    assert f'{homes[2]} holds k = "a"' in play.failed()[GONE]
    assert play.failed()[GONE] == play.failed()[GONE]


@pytest.mark.parametrize("cell", ["key/k", "hint/{home}/k"])
def test_the_cell_that_brought_it_back_is_named(stage, cell: str) -> None:
    """The planted bug: a grace time shorter than the absence of a node with a copy or a hint."""
    play = stage(tombstone_grace=1_000_000)
    homes, away = play.homes("k"), play.outsider("k")
    cell = cell.format(home=homes[0])
    seen = play.put("k", "a", via=homes[0])
    old = play.held(homes[0], "k")
    play.act(away, Save(cell, old if cell.startswith("key") else Hint(homes[0], "k", old)))
    play.delete("k", seen=seen, via=homes[0])
    play.run(2)
    play.collect(*homes)
    play.act(away, Send(homes[0], Store(1, 7, "k", old)))
    play.run(0.005)
    play.get("k", homes[:1])
    assert "the tombstone was dropped by" in play.failed()[GONE]
    assert f"{away} brought the old value back to {homes[0]} at 2.1" in play.failed()[GONE]
    assert ("(as a hint for" in play.failed()[GONE]) == cell.startswith("hint/")


def test_a_read_that_only_missed_the_delete_is_stale_and_no_more(stage) -> None:
    play = stage()
    homes = play.homes("k")
    seen = play.put("k", "a")
    play.delete("k", seen=seen, at=homes[:2])
    play.get("k", homes[2:])
    assert list(play.failed()) == [FRESH]


def test_what_a_read_knows_to_be_replaced_must_not_come_with_it(stage) -> None:
    """The planted bug: a join that keeps versions that the other side knows to be replaced."""
    play = stage()
    seen = play.put("k", "a")
    old = play.held(play.homes("k")[0], "k")
    play.put("k", "b", seen=seen)
    new = play.held(play.homes("k")[0], "k")
    play.get("k", found=Versions(new.clock, (*old.siblings, *new.siblings)))
    assert 'read k = "a", although k = "b" had replaced it (acknowledged at 0.066 s)' in play.failed()[GONE]


def test_a_home_that_hands_a_delete_on_has_not_forgotten_it(stage) -> None:
    """It erases its copy because it no longer owns the key; the others still know of the delete."""
    play = stage()
    homes = play.homes("k")
    seen = play.put("k", "a")
    play.delete("k", seen=seen, at=homes[:2])
    play.act(homes[0], Erase("key/k"))
    play.run(0.1)
    play.get("k", homes[2:])
    assert GONE not in play.failed()


def test_what_no_disk_remembers_to_be_replaced_may_return(stage) -> None:
    play = stage()
    homes = play.homes("k")
    seen = play.put("k", "a", via=homes[0])
    play.put("k", "b", seen=seen, at=homes[:1], via=homes[0])
    play.inject(Kill(homes[0]), WipeDisk(homes[0]))
    play.get("k", homes[1:], via=homes[1])
    assert "cause: no disk remembers what replaced it" in play.failed()[GONE]


@pytest.mark.parametrize("conflicts", ["vector_clocks", "last_write_wins"])
def test_a_clock_that_runs_behind_undoes_a_delete_only_where_the_last_write_wins(stage, conflicts: str) -> None:
    play = stage(conflicts=conflicts)
    seen = play.put("k", "a", written_at=2_000_000)
    [first] = play.held(play.homes("k")[0], "k").siblings
    play.delete("k", seen=seen, written_at=1_000_000)
    if conflicts == "last_write_wins":
        clock = play.held(play.homes("k")[0], "k").clock
        play.get("k", found=Versions(clock, (first,)))
    assert (GONE in play.failed()) == (conflicts == "last_write_wins")


def test_replaced_writes_that_stay_away_are_counted(stage) -> None:
    play = stage()
    seen = play.put("k", "a")
    play.put("k", "b", seen=seen)
    assert play.verdict(GONE).detail == "1 replaced write, none reappeared"


def test_a_hint_for_a_node_that_has_the_write_is_not_named_as_its_place(stage) -> None:
    play = stage()
    homes, away = play.homes("k"), play.outsider("k")
    play.put("k", "a", at=homes[:2], via=homes[0])
    play.act(away, Save(f"hint/{homes[0]}/k", Hint(homes[0], "k", play.held(homes[0], "k"))))
    play.get("k", (homes[2], away), via=homes[2])
    assert f"the write was stored on {min(homes[:2])} and {max(homes[:2])}," in play.failed()[FRESH]


def test_a_value_whose_replacement_waits_in_a_hint_has_not_come_back(stage) -> None:
    play = stage()
    homes, away = play.homes("k"), play.outsider("k")
    play.put("k", "b", seen=play.put("k", "a", via=homes[0]), at=(away,), via=away)
    play.act(away, Save(f"hint/{homes[0]}/k", Hint(homes[0], "k", play.held(away, "k"))))
    play.run(0.005)
    assert play.verdict(GONE).verdict == "pass"
    play.act(away, Erase(f"hint/{homes[0]}/k"))
    play.run(0.005)
    assert GONE in play.failed()
