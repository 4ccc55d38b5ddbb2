"""What the ring says of deleted keys, of copies on nodes that are down, and of files that do not come back."""

import re
from contextlib import closing

import pytest
from helpers.screen.boards import Watched
from helpers.screen.costs import table_of
from helpers.screen.hunting import MS, Hunt, spec_of
from helpers.screen.pictures import LESSON, TILE, ZOOM, played, text_of
from msgspec.structs import replace

from algorithms.placement.ring import Member
from algorithms.ring import rules
from algorithms.ring.table import differences
from playground.config.variation import varied
from playground.narration.follow.follower import Follower
from playground.systems.ring.narration.report import holdings, section_of

QUICK = {"preloaded_keys": 20, "transfer_rate": 0}


def watched(**settings):
    """The ring of the first screen with hashed tokens, and without its workload and its operator."""
    spec = spec_of("ring", tuple({**QUICK, "initial_tokens": (), "remove_dead_after": 0, **settings}.items()))
    return closing(Watched(replace(spec, workload=None)))


def state_of(board):
    return board.run.session.state("ring")


def steps_of(hunt):
    return " ".join(step.text for step in hunt.follower.steps)


def test_a_deleted_key_is_neither_a_key_nor_a_copy():
    with watched() as board:
        board.do("delete never", "delete k1", then=50 * MS)
        text, stores = text_of(board, "ring", LESSON), state_of(board).stores
        assert all(words in text for words in ("19 keys", "3 replicas each", "k1 deleted on")), text
        assert sum(len(each.copies) for each in stores.values()) == 57
        board.do("add node n6", then=30 * MS)
        assert state_of(board).change().movement.copies == 57


def test_a_key_is_deleted_although_a_replica_that_is_down_still_has_it():
    with watched() as board:
        board.do("kill replica(k1, 2)", "delete k1", then=700 * MS)
        text, states = text_of(board, "ring", LESSON), state_of(board).states.values()
        assert "19 keys" in text
        assert f"{sum(key != 'k1' for each in states for key in each.storage.keys)}/{19 * 3} replicas" in text
        assert "on running nodes" in text


def test_a_value_that_is_the_word_deleted_lives():
    with watched() as board:
        board.do("put x deleted", then=50 * MS)
        assert "x lives on" in text_of(board, "ring")


def test_a_change_counts_the_keys_whose_replicas_are_all_down():
    with watched(n=1, r=1, w=1) as board:
        board.do("kill owner(k1)", "add node n6", then=700 * MS)
        assert state_of(board).timeline.memory.movement.copies == 20


def test_a_node_that_was_killed_has_no_copy_that_it_had_erased():
    with watched() as board:
        board.do("remove node n2", then=1_200 * MS)
        assert not state_of(board).stores["n2"].keys
        board.do("kill n2", "add node n2", then=700 * MS)
        arrived, total = state_of(board).copies
        assert arrived == 0 < total


@pytest.mark.slow
def test_a_rebalance_cannot_end_without_enough_owners_of_a_range():
    hunt = Hunt("ring", preloaded_keys=20)
    ring, settings = hunt.facts.ring, hunt.facts.settings
    coming = (*ring.members, Member("n6"))
    _, before, after = next(iter(differences(ring.members, coming, settings)))
    (loser,) = {*before} - {*after}
    hunt.do(f"kill {loser} {next(name for name in before if name != loser)}", then=1_500 * MS)
    hunt.do("add node n6", then=700 * MS)
    assert (hunt.monitor.status("ring").headline, hunt.wrong) == ("rebalance is blocked", [])


def test_a_coordinator_that_has_waited_in_vain_says_whom_it_turns_to():
    hunt = Hunt("ring", preloaded_keys=0, probe_interval=60_000 * MS)
    first, second, _ = hunt.facts.state("n1").homes("zq1z")
    hunt.do(f"disk {first} {second} slow 2s")
    hunt.follow()
    hunt.run(1_000 * MS, until="gets its response")
    assert not hunt.wrong
    assert "has too few responses in time, so it turns to" in steps_of(hunt)
    assert not any(name in steps_of(hunt).partition("without waiting")[2].split(".")[0] for name in (first, second))


def test_a_followed_read_tells_a_tombstone_from_nothing():
    hunt = Hunt("ring", preloaded_keys=0)
    hunt.do("delete zq1z", then=50 * MS)
    hunt.follow("get {}")
    hunt.session.run_until(hunt.world.now + 50 * MS)
    hunt.follower.look()
    assert "has a tombstone. That is 2 of R=2." in steps_of(hunt)


@pytest.mark.parametrize(("key", "stale"), [("file/f/000000", 0), ("file/f", 1)])
def test_a_chunk_that_does_not_come_back_is_no_stale_read(key, stale, tmp_path):
    (tmp_path / "f").write_text("one chunk", encoding="utf-8")
    with watched(n=1, r=1, w=1, virtual_nodes=8) as board:
        board.do(f'file put "{tmp_path / "f"}"', then=100 * MS)
        homes = {each: state_of(board).states["n1"].homes(each) for each in ("file/f", "file/f/000000")}
        assert len({*homes.values()}) == 2
        board.do(f"kill {homes[key][0]}", "file get f", then=1_500 * MS)
        text = board.whole((120, 36))
        assert table_of(board).totals["ring"].get("stale", 0) == stale
        assert ("✕ Not read: " if stale else "✕ 1 of 1 chunk did not come back.") in text


def test_a_chunk_that_fails_is_marked_while_the_read_goes_on(tmp_path):
    (tmp_path / "f").write_bytes(b"".join(number.to_bytes(4) for number in range(100_000)))
    with watched(n=1, r=1, w=1, virtual_nodes=8) as board:
        board.do(f'file put "{tmp_path / "f"}"', then=200 * MS)
        homes = state_of(board).states["n1"].homes
        chunks = [homes(f"file/f/{number:06}")[0] for number in range(7)]
        wiped, slow, *_ = (name for name in dict.fromkeys(chunks) if name != homes("file/f")[0])
        board.do(f"kill {wiped}", f"disk {wiped} wipe", f"restart {wiped}", f"slow-node {slow} 40ms")
        board.do("file get f", then=35 * MS)
        text = board.text("ring", (118, 30))
        assert "app1  ✕ ▃ ▆" in text
        assert "Reading: " in text


def test_the_report_counts_tombstones():
    with watched() as board:
        board.do("get k1", then=50 * MS)
        board.do("delete k1", then=50 * MS)
        assert " 3 tombstones;" in section_of(board.run.session.world, "ring").lines[0]


def test_a_node_whose_hints_expire_is_named_once():
    hunt = Hunt("ring", sloppy_quorum=False, hint_lifetime=200 * MS)  # A stand-in's hint never expires.
    hunt.do("kill n1", then=1_500 * MS)
    told = [
        each.text for each in hunt.monitor.story if "drops hints that have expired according to its clock" in each.text
    ]
    assert (len(told) == len({*told}) > 0, hunt.wrong) == (True, [])


@pytest.mark.slow
def test_a_key_is_not_deleted_on_a_former_member_that_still_has_it():
    with played("ring-removed-node-returns") as board:
        board.run.run_to(3_000 * MS)
        board.view.chosen = {"ring": "x"}
        assert "x deleted on n3✓ n4✓ n2✓ but still on n5✕" in text_of(board, "ring", (44, 16))
        assert text_of(board, "ring", TILE).rstrip().endswith("x deleted on n3✓ n4✓ n2✓")


@pytest.mark.slow
@pytest.mark.parametrize(("command", "times"), [("restart {}", 1), ("put k1 new", 0)])
def test_the_story_tells_once_of_a_deleted_value_that_is_back_and_not_of_a_new_one(command, times):
    with watched(tombstone_grace=500 * MS, hinted_handoff=False) as board:
        sleeper = next(name for name, each in state_of(board).stores.items() if "k1" in each.keys)
        board.do(f"kill {sleeper}", then=1_500 * MS)
        board.do("delete k1", then=4_000 * MS)
        board.do(command.format(sleeper), then=3_000 * MS)
        assert sum("k1" in each.copies for each in state_of(board).stores.values()) == 3
        assert sum("A deleted value of k1 is back" in each.text for each in board.run.monitor.story) == times
        assert board.run.monitor.status("ring").headline == ("deleted data is back" if times else f"{sleeper} down")


def test_a_coordinator_that_stands_in_does_not_ask_itself():
    with watched() as board:
        notes = []
        board.run.session.world.add_observer(
            lambda seen: notes.extend((seen, it) for it in getattr(seen, "effects", ()))
        )
        board.do("kill n3 n4 n5", *(f"put k{number} v" for number in range(20)), then=3_000 * MS)
        said = [(turn.node, it.words) for turn, it in notes if getattr(it, "rule", "") == rules.STAND_IN.id]
        cases = {(words.values["stand_in"] == node, words.rule) for node, words in said}
        assert cases == {(False, rules.STAND_IN), (True, rules.STANDS_IN_ITSELF)}


def times_told(hunt, words):
    return sum(words in each.text for each in hunt.monitor.story)


def test_no_hint_is_marked_while_there_is_none():
    with watched() as board:
        board.do("kill replica(k1, 2)", then=1_000 * MS)
        assert "◪" not in text_of(board, "ring", ZOOM)


def test_a_small_tile_names_the_other_holders_of_a_key():
    with watched() as board:
        board.do("put q 1 --n 5 --w 5", then=20 * MS)
        assert "q lives on n1✓ n4✓ n3✓ and n2→ n5→" in text_of(board, "ring", TILE)


def test_hints_that_a_node_finds_on_its_disk_are_no_news():
    hunt = Hunt("ring", **QUICK)
    hunt.do("kill n3", then=600 * MS)
    hunt.do("kill app1 app2", then=400 * MS)
    hunt.do("kill n1 n2 n4 n5", "restart n1 n2 n4 n5", then=100 * MS)
    assert times_told(hunt, "hinted handoff") == 1


def test_a_node_with_a_full_disk_is_not_said_to_keep_hints():
    hunt = Hunt("ring", **QUICK)
    hunt.do("disk n1 n2 n4 n5 full", "kill n3", then=800 * MS)
    assert not times_told(hunt, "hinted handoff")


@pytest.mark.slow
def test_a_verdict_that_the_tile_counts_down_to_is_told_also_the_second_time():
    hunt = Hunt("ring", **QUICK)
    hunt.do("kill n3", then=1_500 * MS)
    hunt.do("restart n1 n2 n4 n5", then=1_500 * MS)
    assert (times_told(hunt, "declared dead"), hunt.wrong) == (2, [])


def test_new_sides_do_not_inherit_the_verdicts_of_the_old_ones():
    hunt = Hunt("ring", **QUICK)
    hunt.do("partition n1 n2 | n3 n4 n5", then=2_000 * MS)
    hunt.do("partition n1 n3 | n2 n4 n5")
    assert ("have not yet declared" in hunt.monitor.status("ring").sentence, hunt.wrong) == (True, [])


@pytest.mark.slow
def test_a_cut_in_one_direction_never_becomes_a_split():
    with watched() as board:
        board.do("cut n1 n2 n3 n4 -> n5")
        for _ in range(15):
            board.do(then=200 * MS)
            assert state_of(board).status.headline == "links are cut"


def test_no_verdict_is_awaited_on_a_member_that_one_side_does_not_know():
    with watched() as board:
        board.do("add node n6", "partition n1 | n2 n3 n4 n5 n6 app1", then=1_000 * MS)
        assert state_of(board).status.sentence == "The nodes disagree about the ring's membership."


@pytest.mark.slow
def test_a_followed_key_that_moves_has_no_single_count_and_is_not_overwritten_where_it_was():
    hunt = Hunt("ring")
    hunt.do("add node n6", then=100 * MS)
    hunt.follow("put k1 5")
    for duration in (50, 2_500):
        hunt.session.run_until(hunt.world.now + duration * MS)
        hunt.follower.look()
    assert "of W=2" not in steps_of(hunt)
    assert "k1" not in hunt.facts.state("n5").storage.keys
    assert "n5" not in [each.node for each in hunt.follower.followed().remarks]


def test_a_replica_still_has_the_write_when_its_disk_refuses_a_hint():
    hunt = Hunt("ring", preloaded_keys=0, n=5)
    hunt.follow()
    hunt.run(50 * MS, until="sends the write")
    coordinator = hunt.follower.steps[0].nodes[1]
    hunt.do(f"kill {'n1' if coordinator != 'n1' else 'n2'}", then=50 * MS)
    hunt.do(f"disk {coordinator} full", then=100 * MS)
    assert "cannot store it on disk" in steps_of(hunt)
    assert coordinator in hunt.follower.followed().holders


@pytest.mark.slow
def test_keys_without_a_replica_and_a_join_without_a_majority_are_told():
    hunt = Hunt("ring", **QUICK, remove_dead_after=0)
    hunt.do("kill n1 n2 n3", then=3_000 * MS)
    assert hunt.monitor.status("ring").sentence == "Some key ranges have no running replicas."
    hunt.do("add node n6", then=500 * MS)
    assert (hunt.monitor.status("ring").sentence, hunt.wrong) == (
        "A membership change is pending: 3 of 5 must agree.",
        [],
    )


@pytest.mark.slow
def test_a_join_does_not_get_the_tokens_and_keys_of_a_new_weight():
    with watched(preloaded_keys=240, transfer_rate=800) as board:
        board.do("add node n6", "weight n1 3", then=300 * MS)
        assert "6 tokens come or go" in text_of(board, "ring", (150, 38))
        assert any("The weights change and n6 joins" in line.text for line in board.run.monitor.story)


def test_the_story_and_the_buckets_have_the_same_divisor():
    with played("two-designs-ring-and-buckets") as board:
        board.do("modulo: weight n1 2", then=1_200 * MS)
        assert "mod 5" in text_of(board, "modulo")
        assert any("mod 4 becomes hash mod 5" in line.text for line in board.run.monitor.story)


def test_each_is_not_said_of_a_mean():
    with watched() as board:
        board.do("put a 1 --n 1 --w 1", "put b 2 --n 5 --w 5", then=20 * MS)
        assert re.search(r"(?s)64 replicas.* 2 more to delete", text_of(board, "ring"))


def test_what_a_full_disk_refuses_is_no_copy():
    with watched(n=5) as board:
        board.do("disk n1 n2 full", "put x 5", then=500 * MS)
        assert "103 replicas" in text_of(board, "ring")


def test_a_change_that_cut_links_hold_up_is_not_said_to_complete():
    with watched(transfer_rate=80) as board:
        board.do("add node n6", "cut n6 -> n1", "cut n6 n5", then=3_000 * MS)
        assert state_of(board).ring.coming
        assert "cut" in state_of(board).status.headline


def test_the_copies_of_a_node_that_returns_have_not_moved():
    with watched() as board:
        board.do("kill n2")
        before = holdings(board.run.session.world, "ring", None)
        board.do("restart n2", then=100 * MS)
        assert holdings(board.run.session.world, "ring", before).moved == 0


def test_copies_that_were_wiped_before_their_turn_have_not_moved():
    hunt = Hunt("ring", n=1, r=1, w=1)
    hunt.do("remove node n2", then=100 * MS)
    hunt.do("kill n2", "disk n2 wipe", "restart n2", then=500 * MS)
    assert hunt.facts.arrived() < len(hunt.facts.moves())
    assert (times_told(hunt, "replicas were created"), hunt.wrong) == (1, [])


@pytest.mark.slow
def test_a_change_that_got_a_new_goal_on_its_way_ends_without_a_count():
    with watched(transfer_rate=80) as board:
        board.do("remove node n1", then=50 * MS)
        board.do("remove node n2", then=12_000 * MS)
        assert "The store now has 3 nodes." in board.text("story", (300, 20))
        said = [text_of(board, "ring"), *(line.text for line in board.run.monitor.story)]
        assert not re.search("moved|made|created|copied", " ".join(said))
        board.do("add node n6", then=12_000 * MS)
        assert "replicas were created" in board.text("story", (300, 20))


@pytest.mark.slow
def test_a_stand_in_for_a_future_replica_is_told():
    hunt = Hunt("ring")
    hunt.do("add node n6", then=100 * MS)
    hunt.do("kill n6", then=2_500 * MS)
    hunt.follow("put k1 5")
    hunt.session.run_until(hunt.world.now + 300 * MS)
    hunt.follower.look()
    assert all(words in steps_of(hunt) for words in ("does not ask n6", "stands in"))


@pytest.mark.slow
def test_several_hints_are_counted_because_a_label_would_cut_their_list():
    hunt = Hunt("ring", preloaded_keys=0)
    hunt.do(f"kill {' '.join(hunt.facts.state('n1').homes('zq1z'))}", then=3_000 * MS)
    hunt.follow()
    hunt.run(3_000 * MS, until="gets its response")
    assert "as 2 hints" in [each.text for each in hunt.follower.followed().remarks]


def test_an_overwrite_counts_as_a_loss_only_if_it_updates_an_older_value():
    with watched(conflicts="last_write_wins") as board:
        one, other = board.run.session.spec.clients[:2]
        for line in (f"put x 0 on {one}", f"put x 1 on {other}", f"get x on {one}", f"put x 2 on {other}"):
            board.do(line, then=100 * MS)
        assert table_of(board).totals["ring"]["lost"] == 0
        board.do(f"put x 3 on {one}", then=300 * MS)
        assert "whose writer had not seen the other" in board.text("story", (300, 20))


@pytest.mark.slow
def test_a_node_that_joined_the_losing_ring_is_told_to_be_dropped():
    with played("ring-double-view") as board:
        board.do(then=8_000 * MS)
        told = [line.text for line in board.run.monitor.story if "no longer a member" in line.text]
        assert told == ["n6 adopts the ring that n5 has announced, and is no longer a member."]
        assert "n6" not in state_of(board).states["n6"].everyone


def test_only_generated_values_are_shown_without_their_dots():
    with watched() as board:
        assert '"v1"' in text_of(board, "ring", ZOOM)
        board.do('put x "wait for it..."', then=50 * MS)
        assert '"wait for it..."' in text_of(board, "ring", ZOOM)


@pytest.mark.parametrize("is_wiped", [False, True])
def test_a_followed_write_is_lost_with_the_disks_of_nodes_that_are_down(is_wiped):
    hunt = Hunt("ring", preloaded_keys=0)
    hunt.follow()
    hunt.run(100 * MS, until="is reached")
    hunt.do("kill all", *["disk all wipe"] * is_wiped, then=50 * MS)
    assert (hunt.follower.is_lost, bool(hunt.follower.followed().holders)) == (is_wiped, not is_wiped)


def test_no_confirmation_is_counted_after_the_answer():
    hunt = Hunt("ring")
    hunt.follow()
    hunt.run(100 * MS, until="waits for")
    hunt.do("pause n1 n3", then=600 * MS)
    hunt.do("resume all", then=50 * MS)
    assert "of W=2" not in steps_of(hunt).split("gets its response")[1]


@pytest.mark.slow
def test_an_even_load_has_no_hottest_keys():
    with closing(Watched(varied(spec_of("ring", ()), ["workload.skew=0"]))) as board:
        board.do(then=4_000 * MS)
        assert "Hottest keys" not in text_of(board, "ring", ZOOM)


def test_a_key_that_lacks_a_copy_counts_while_it_is_written():
    with watched() as board:
        board.do("kill n1", "disk n1 wipe", "restart n1", "slow * -> n1 50ms", "put k1 5", then=6 * MS)
        held = sum(len(each.keys) for each in state_of(board).stores.values())
        assert state_of(board).status.sentence == f"{60 - held} keys have fewer than 3 replicas."


def test_a_change_that_alters_the_number_of_copies_names_no_total():
    with watched(n=5) as board:
        board.do("remove node n5", then=500 * MS)
        assert any(", so 0 replicas must move" in each.text for each in board.run.monitor.story)


def test_a_request_with_its_own_n_says_what_the_store_has():
    hunt = Hunt("ring")
    hunt.follow("put {} a --n 5 --w 4")
    hunt.run(20 * MS)
    assert "N=5 replicas for this request (the store has N=3)." in steps_of(hunt)


@pytest.mark.slow
def test_a_read_says_why_a_new_owner_is_silent():
    with played("ring-displaced-replica") as board:
        board.run.run_to(2_340 * MS)
        follower = Follower(board.run.session, board.run.session.do("get plan --r 3 on c1").request_id)
        board.do(then=20 * MS)
        assert any(each.text.startswith("n6 does not respond: a former owner") for each in follower.steps)
