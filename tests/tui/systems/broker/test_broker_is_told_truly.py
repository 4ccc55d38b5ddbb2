"""What the screen says of the broker stays true under full disks, reassignments, transactions and several groups.

At first n1 is the controller and n2 the coordinator. p0 is on n1, n2 and n3, and p3 on n4, n5 and n1.
"""

import re
from contextlib import closing

import pytest
from helpers.screen import hunting
from helpers.screen.boards import Watched, alone
from helpers.screen.hunting import MS, Hunt, spec_of
from helpers.screen.pictures import lags_of, played, step_until, text_of
from msgspec.structs import replace

from tui.input.actions import add_machine

pytestmark = pytest.mark.slow

TO_P3 = "follow produce orders {} v --partition 3"
RESTART_WHILE_JOINING = 560, "add consumer", 20, "kill c3", 300, "restart c3", 300, "restart c1"
QUICK = (("revoke_time", 0),)
"""The moments of these tests are those of a group that rebalances as fast as its messages travel."""


def after(*actions):
    """A number lets so many milliseconds pass. The hunt checks every sentence on the way."""
    hunt = Hunt("broker", client=QUICK)
    for each in actions:
        if isinstance(each, int):
            hunt.run(each * MS)
        elif each.startswith("follow "):
            hunt.follow(each.removeprefix("follow "))
        else:
            hunt.do(each)
    assert not hunt.wrong
    return hunt


@pytest.mark.parametrize(
    ("actions", "words"),
    [
        (("disk n4 full", 200), "4 of 6 blocked: Controller n1 has waited"),
        (("disk n1 n2 n3 full", 900), "No controller has a majority"),
        (("shut down n4", 900), "Enough replicas are in sync, but n4 is shut down."),
        (("kill c1 c2", 100, "kill app1 app2", 1_500), 'The group "billing" has no consumers and is'),
        (("kill n4", 300, "kill n5", 50), "of 700 ms for n4's heartbeat."),
        (("drift n1 +300000ppm", "kill n4", 50), "By its clock, n1 has waited"),
        (("drift n2 +300000ppm", "kill c1", 50), "By its clock, n2 has waited"),
        (("kill c1", 100, "skew n2 +5s --monotonic"), "By its clock, n2 has waited over"),
        (("slow n4 -> n1 400ms", 600, "kill n4", 50), "of 700 ms for n4's heartbeat."),
        (("slow-node n1 5ms", "kill n4", 20), "of 700 ms for n4's heartbeat."),
        (("slow n4 -> n1 400ms", 600, "kill n4", 450), "of 700 ms for n4's heartbeat."),
        (("slow c1 -> n2 500ms", 400, "kill c1", 10), "ms for c1's heartbeat."),
        (("slow c1 -> n2 500ms", 400, "kill c1", 550), "ms for c1's heartbeat."),
        (("disk n1 full", 200), "for its broker's heartbeat."),
        (("kill n4", 900, "isolate app1", 300), "a producer is waiting: app1 cannot reach n"),
        (("cut n2 -> c1", 50), 'c1 cannot hear n2, the coordinator of "billing".'),
        (("restart c2", 500), 'The group "billing" is waiting for the old c2 to rejoin.'),
        (("slow n1 -> * 40ms", "kill n4", 750), "has waited over 700 ms for n4"),
        (("restart n1 n2 n3 n4 n5", 230), "The controller has not unfenced"),
        (("reassign orders/0 n1 n4 n5 --throttle 1kB/s", 20), "n4 is copying p0: "),
        ((*RESTART_WHILE_JOINING, 1_200), 'The group "billing" still includes the old c1.'),
        (("restart c1", 100, "kill c1", 300), 'The group "billing" is waiting for c1 to rejoin.'),
        (("kill c1", 600, "kill c2", 50), "c1 and c2 down: Coordinator n2 has waited 6"),
        (("cut n3 -- n2", "reassign orders/2 n2 n3 n5", 1_900), "The reassignment is blocked: n2 cannot reach n3."),
        ((560, "cut n1 n2", 4_000), "c1 still treats n2 as the leader of p1"),
        (("kill n4 n5", 2_000), "2 of 6 below minimum: Writes (acks=all) and the rebalance need"),
    ],
)
def test_the_status_names_what_holds_the_service_back(actions, words):
    status = after(*actions).monitor.status("broker")
    assert words in f"{status.headline}: {status.sentence}"


@pytest.mark.parametrize(
    ("actions", "words"),
    [
        (("disk n4 full", 300), "n4 is out of disk space, but still listed as in sync, which blocks"),
        (("topic delete orders", 200), "The topic orders is deleted. The topic orders is recreated."),
        (("reassign orders/0 n2", 100), "The controller picks n2 to lead p0."),
        (("kill n2 n3", 50), "but still listed as in sync, which blocks p0, p1, p2, p4 and p5."),
        (
            ("skew n1 +5s --monotonic", 50),
            "n1 declares n2, n3, n4, n5 and its own broker dead (fenced): no heartbeat for over 700 ms by its clock.",
        ),
        (("cut n4 -- n5", "skew n4 +5s --monotonic", 700), "n5 has fallen behind on p3 by the leader's clock"),
        (("kill c1", "skew n2 +5s --monotonic", 900), "times out waiting for c1 by its clock"),
        (("reassign orders/0 n1 n2 n4", 100), "The reassignment is complete: p0 is now on n1, n2 and n4."),
        (("reassign orders/0 n1 n2 n5", "reassign orders/1 n2 n3 n5", 100), "n5 has gained replicas of p0 and p1."),
        (("restart c2", 100), 'c2 joins the group "billing", which rebalances.'),
        ((*RESTART_WHILE_JOINING, 1_200), "4 consumers get 6 partitions, including the old c1."),
        (("restart c1", 100, "kill c1", 50), "Killed c1. c1 is down"),
        (("restart c2", 400), "c1 has released all partitions"),
        ((*["add consumer"] * 5, 400), "6 consumers read 6 partitions, and 1 is idle."),
        (("partition n1 n2 c1 | n3 n4 n5 c2", 3_500), 'The group "billing" is stable: c2 reads p0, p1, p2, p3'),
        (("partition n1 n2 n3 | n3 n4 n5", 2_600), "c2 still treats n5 as the leader of p4"),
        (("cut n4 -> n5", "cut n2 -> n3", 1_700, "heal n5", 900), "n5 is back in sync."),
        (("kill c1", 500, "kill c2", "add consumer", 1_500), "The coordinator times out waiting for c1"),
        (
            ("consume orders --group audit on c7", 200, "pause c1", 50),
            'but still in the group "billing", with p0, p1 and p2.',
        ),
        (
            ("kill n3", 900, "reassign orders/0 n1 n3", 200, "reassign orders/0 cancel", 200),
            "The reassignment of p0 is cancelled.",
        ),
    ],
)
def test_the_story_gives_the_true_cause_and_effect(actions, words):
    assert words in " ".join(each.text for each in after(*actions).monitor.story)


@pytest.mark.parametrize(
    ("actions", "words"),
    [
        (("disk n4 full", TO_P3, 50, "calm", 50), "n4 gets the record, but cannot store .* n4 appends the record"),
        ((TO_P3, 20, "kill n5", "disk n5 wipe", 20), "n5 drops the record: it is not on its disk."),
        (("kill c2", TO_P3, 2_500), "not read it. No running consumer reads orders/3 .*Consumer c1 of the group"),
        (
            (225, "duplicate app1 -> * 100%", "follow produce orders {} v --acks 1 --partition 0", 400),
            r"a duplicate at offset (\d+).*offset \1, the next to read, so billing has not yet passed the duplicate",
        ),
        (("kill n3 n4 n5", TO_P3, 3_200), "cannot know the outcome: .*no acknowledgement came in time"),
        (("cut c2 -- n4", TO_P3, 1_300), "billing has not read it. c2 cannot reach n4, the leader of orders/3."),
        (("pause c2", TO_P3, 20, "kill n4 n5 n1", 1_300), "not read it. orders/3 has no working leader."),
        (("pause c2", TO_P3, 20, "reassign orders/3 n4 n1", 200), "n5 drops the record: its replica is deleted."),
    ],
)
def test_a_followed_record_is_where_its_steps_say(actions, words):
    assert re.search(words, " ".join(each.text for each in after(*actions).follower.steps))


def test_a_record_of_an_open_transaction_is_not_called_safe(monkeypatch):
    spec = spec_of("broker", ())
    (service,) = spec.services
    *others, c7 = service.special
    c7 = replace(c7, settings=replace(c7.settings, transactional_id="app"))
    spec = replace(spec, services=(replace(service, special=(*others, c7)),))
    monkeypatch.setattr(hunting, "spec_of", lambda *_: spec)
    steps = after("pause c2", "transaction begin on c7", 300, f"{TO_P3} on c7", 200).follower.steps
    assert steps[-1].text.endswith("It counts only if its transaction commits.")
    assert all(each.tone != "good" for each in steps)


def test_a_leader_that_is_to_leave_is_marked_so():
    with closing(Watched(spec_of("broker", ()))) as board:
        board.do("cut n4 -- n2", "reassign orders/3 n5 n1 n2", then=100 * MS)
        text = board.text("broker", (100, 24))
        assert re.search(r"p3 +-n4", text)
        assert "- leaving" in text


def test_metadata_that_the_controller_has_lost_are_not_drawn_as_the_newest():
    with alone("broker") as board:
        board.do("kill n1 n2 n5", "disk n1 n2 n5 wipe", "restart n1 n2 n5", then=1_000 * MS)
        text = board.text("broker", (80, 16))
        response = board.run.monitor.services["broker"].narrator.response(board.run.session.state("broker"), None)
        assert response.wordings[0] == "n3 and n4 have metadata that the controller has lost"
        assert "no leader" not in text


def test_the_log_of_a_stopped_broker_says_so():
    with closing(Watched(spec_of("broker", ()))) as board:
        board.do("stop broker on n4", then=50 * MS)
        assert re.search("n4 +stopped", board.text("broker", (118, 30)))


def test_a_deposed_leader_drops_its_copy_although_the_new_leader_has_the_retry():
    text = " ".join(each.text for each in after("isolate n4", TO_P3, 2_500, "heal", 1_000).follower.steps)
    assert "It is on 2 in-sync replicas" in text
    assert "n4 drops the record: it must fetch it from the leader." in text


def test_a_fenced_leader_that_keeps_its_followers_is_not_said_to_commit_nothing():
    hunt = after("isolate n3", 900, "partition n1 n2 n3 | n4 n5 app1", "heal n3 -- n1 n2", 1_200)
    assert "n4 is fenced, but still acts as the leader of p2." in [each.text for each in hunt.monitor.story]
    assert [each.partition.partition for each in hunt.session.state("broker").blocked()] == []


def test_a_group_without_consumers_stays_in_the_tile_while_it_has_no_coordinator():
    with closing(Watched(spec_of("broker", ()))) as board:
        board.do("remove consumer", "remove consumer", then=(750 + 200) * MS)  # They run their listeners first.
        board.do("kill n2", then=50 * MS)
        text = board.text("broker", (40, 16))
        assert "group billing: no coordinator" in text
        assert re.search(r"p0 .* none", text)


def test_machines_that_are_added_at_once_get_different_partitions_and_each_move_is_announced():
    with closing(Watched()) as board:
        board.do(*add_machine(board.run.session).commands)
        board.do(*add_machine(board.run.session).commands, then=1_000 * MS)
        partitions = board.run.session.state("broker").partitions
        assert [sum(name in each.replicas for each in partitions) for name in ("n6", "n7")] == [18 // 6, 18 // 7]
        asked = " ".join(each.text for each in board.run.monitor.story if "reassignment is requested" in each.text)
        assert len(re.findall(r"p\d", asked)) == 5


def test_every_new_broker_gets_its_share_even_if_all_partitions_are_moving_already():
    with closing(Watched()) as board:
        for _ in range(4):
            board.do(*add_machine(board.run.session).commands)
        board.do(then=2_000 * MS)
        partitions = board.run.session.state("broker").partitions
        assert all(len(each.replicas) == 3 for each in partitions)
        assert min(sum(f"n{number}" in each.replicas for each in partitions) for number in range(6, 10)) == 18 // 9


def test_a_consumer_is_said_to_give_up_its_partitions_while_the_group_still_waits_for_a_dead_one():
    with alone("broker") as watched:
        watched.do("kill c1", then=100 * MS)
        watched.do("consume orders --group billing on c3", then=1_000 * MS)
        assert watched.run.monitor.story[-1].text.startswith("c2 has released all partitions")
        watched.do(then=1_000 * MS)
        assert sum("released all" in each.text for each in watched.run.monitor.story) == 1


def test_a_topic_has_no_single_number_of_replicas_while_a_partition_moves():
    with alone("broker") as watched:
        watched.do("isolate n5", "broker: reassign orders/0 n1 n2 n5", then=200 * MS)
        assert "orders has 3 to 4 replicas" in watched.text("broker", (118, 40))


def play(board, actions):
    """The tile after these actions. A number is a time in ms."""
    for each in actions:
        board.do(then=each * MS) if isinstance(each, int) else board.do(each)
    return text_of(board, "broker", (36, 16))


def lags_and_tiles(actions, further):
    """The lags of the partitions after these actions, the tile at that time, and the tile after the further ones."""
    with alone("broker", client=QUICK) as board:
        before = play(board, actions)
        lags = [lag for _, lag in sorted(lags_of(board).items()) if lag]
        return lags, before, play(board, further)


def assert_rows_have(lags, tile):
    assert re.search(".*".join(rf"\b{lag} unread" for lag in lags), tile, re.DOTALL), tile
    assert len(re.findall(r"\d unread(?! for)", tile)) == len(lags) > 0


def tile_after(*actions):
    with alone("broker", client=QUICK) as board:
        return play(board, actions)


def test_the_rows_add_up_to_the_lag_which_does_not_shrink_when_brokers_go_down():
    unread = "kill c1 c2", 1_500, "kill app1 app2", 300
    lags, before, text = lags_and_tiles(unread, ("kill n3 n4 n5", 300))
    assert len(lags) == 6
    assert_rows_have(lags, text)
    assert all(f"lag {sum(lags)}" in each for each in (before, text))


@pytest.mark.parametrize("victims", ["n1", "n2", "n1 n2 n3"])
def test_deleted_records_are_no_lag_whoever_is_down(victims):
    deleted = 1_000, "kill c1 c2", 1_500, "kill app1 app2", 300, "delete records orders/0 7", 600
    lags, before, then = lags_and_tiles(deleted, [f"kill {victims}"])
    assert_rows_have(lags, before)
    assert_rows_have(lags, then)


def test_what_a_paused_broker_has_of_a_deleted_topic_is_no_lag_in_the_new_one():
    assert ", lag 0" in tile_after(2_000, "pause n5", 1_500, "topic delete orders", 300, "kill app1 app2", 1_500)


def test_without_a_leader_no_record_is_said_to_be_readable_or_not():
    with closing(Watched(spec_of("broker", ()))) as board:
        board.do(then=1_000 * MS)
        board.do("kill n1", "disk n1 wipe", then=50 * MS)
        text = text_of(board, "broker", (116, 17))
        assert "░ stored" in text
        assert not re.search("[■□]", text)


def test_producers_that_start_before_their_topic_are_said_to_lack_it():
    with played("broker-hot-partition") as board:
        board.run.run_to(800 * MS)
        assert board.run.monitor.status("broker").sentence == "c1 is trying to write, but no topic exists."
        board.run.run_to(1_100 * MS)
        assert not board.run.monitor.story


def test_a_group_keeps_its_members_while_it_has_no_coordinator():
    text = tile_after("isolate c1", 1_500, "kill c2 n2", 50)
    assert all(each in text for each in ("no coordinator", "c1 outside the group", "✕c2"))


def test_a_consumer_that_joins_does_not_shift_the_rows_of_the_others():
    five = *["add consumer"] * 3, 500, "pause c1 c2 c3 c4 c5"
    before, text = (tile_after(*five, *more, 50) for more in ((), ("add consumer",)))
    assert "c6" in text
    assert text.splitlines()[:13] == before.splitlines()[:13]


@pytest.mark.parametrize(
    ("name", "ms", "words"),
    [("broker-transaction", 1_600, "given up"), ("broker-recreated-topic", 3_000, "in sync again")],
)
def test_nobody_gives_up_what_it_never_had_and_no_deleted_replica_catches_up(name, ms, words):
    with played(name) as board:
        for now in range(0, ms, 100):
            board.run.run_to(now * MS)
            board.run.monitor.status("broker")
        assert not [each.text for each in board.run.monitor.story if words in each.text]


def logs_at(board, ms):
    """The signs in each replica's log, and the whole picture."""
    board.run.run_to(ms * MS)
    text = text_of(board, "broker", (70, 18))
    rows = re.findall(r"^.(n\d)((?:  [·■□✕░])+)", text, re.MULTILINE)
    return {name: signs.replace(" ", "") for name, signs in rows}, text


def test_deleted_records_are_not_readable_although_their_segment_is_still_on_the_disk():
    with played("broker-seek-and-delete-records") as board:
        logs, text = logs_at(board, 3_000)
        assert "down" in text
        assert [*logs.values()] == ["··░"] * 3
        assert "· removed" in text


def test_records_that_were_deleted_while_a_replica_was_down_are_not_readable_there_and_not_counted():
    with played("broker-seek-and-delete-records") as board:
        board.run.run_to(6_000 * MS)
        board.do("delete records orders/0 3")
        assert sorted(logs_at(board, 7_000)[0].values()) == ["···", "···", "··□"]
        state = board.run.session.state("broker")
        (record,) = state.partitions
        assert sorted(state.records_of(record.partition, name) for name in record.replicas) == [0, 0, 1]


def test_two_records_at_one_offset_are_not_said_to_be_on_all_replicas_nor_to_be_dropped():
    with played("broker-fast-double-failover") as board:
        logs, text = logs_at(board, 2_700)
        assert logs == {"n5": "░░", "n4": "░✕"}
        assert "✕ not on newest leader" in text


def test_records_that_compaction_has_removed_are_not_in_the_log():
    with played("broker-deleted-key") as board:
        logs, text = logs_at(board, 5_000)
        assert logs["n1"] == "···■■■"
        assert "6 acknowledged, 3 in the log, 3 removed" in text


def test_only_the_consumer_that_commits_is_labelled_so():
    hunt = after(TO_P3)
    hunt.run(1_000 * MS, until="Consumer c2")
    hunt.do("kill c2", then=3_000 * MS)
    assert [each.node for each in hunt.follower.followed().remarks if each.text == "committed"] == ["c1"]


def test_consumers_without_partitions_are_named_below_the_rows():
    with closing(Watched(spec_of("broker", ()))) as board:
        board.do("kill c2", then=300 * MS)
        board.do("add consumer", then=300 * MS)
        assert "c1 c3 joining" in text_of(board, "broker", (36, 19))


@pytest.mark.parametrize("deletion", ["topic delete orders", "delete records orders/3 3"])
def test_a_record_that_is_deleted_on_purpose_is_not_lost(deletion):
    follower = after("pause c2 app2", TO_P3, 20, deletion, 300).follower
    assert (follower.is_over, follower.is_lost) == (True, False)
    assert any(each.text.startswith("The record is deleted") for each in follower.steps)


def test_a_record_is_not_lost_while_a_copy_is_on_its_way():
    hunt = after(f"{TO_P3} --acks 1", "slow n4 -> n5 n1 60ms", 20, "kill n4", "disk n4 wipe", 1_500)
    assert not hunt.follower.is_lost
    assert any("processes the record" in each.text for each in hunt.follower.steps)


def test_a_loss_is_counted_at_the_instant_at_which_the_new_leader_takes_over():
    with closing(Watched(spec_of("broker", ()))) as board:
        board.do("cut n4 -- n5 n1", "produce orders k v --acks 1 --partition 3", then=600 * MS)
        step_until(
            board, lambda: (it := board.run.session.state("broker")).states["n5"].leading(it.partitions[3].partition)
        )
        assert board.run.monitor.services["broker"].harm.lost == 1


def test_a_consumer_that_goes_back_lags_although_it_has_committed_more():
    state = after("kill app1 app2", 1_000, "cut c1 -- n1", "seek orders/0 0 on c1", 1).session.state("broker")
    assert state.groups["billing"].lag == state.end_of(state.partitions[0].partition, "n1") > 0


def test_acknowledgements_are_not_counted_once_a_producer_has_forgotten_its_own():
    with played("broker-deleted-key") as board:
        assert " acknowledged, " in logs_at(board, 3_000)[1]
        board.do("restart c1", "produce profiles k v on c2")
        assert " acknowledged, " not in logs_at(board, 4_500)[1]


@pytest.mark.parametrize("fault", ["kill", "restart"])
def test_a_topic_keeps_its_minimum_while_no_broker_has_the_metadata_in_memory(fault):
    state = after("topic alter orders --min-isr 3", 100, f"{fault} n1 n2 n3 n4 n5").session.state("broker")
    assert state.needed(state.partitions[0]) == 3


def test_a_record_that_compaction_removes_is_not_lost():
    hunt = Hunt("broker", log_retention_check_interval=100 * MS)
    hunt.do("topic alter orders --cleanup compact --segment-bytes 200", "pause c1 c2", then=100 * MS)
    hunt.follow("produce orders {} v")
    for number in range(8):
        hunt.do(f"produce orders {hunt.write.token} w{number}", then=100 * MS)
    assert (hunt.follower.steps[-1].text, hunt.follower.is_lost) == ("The record is deleted, by compaction.", False)


def test_a_consumer_that_returns_after_its_offsets_have_expired_has_no_lag_and_nothing_to_give_up():
    with played("broker-offsets-expire") as board:
        board.run.run_to(8_300 * MS)
        assert "0 consumers, no offsets" in text_of(board, "broker")
        board.run.run_to(9_000 * MS)
        assert not any("given up" in each.text for each in board.run.monitor.story)


def test_a_machine_that_is_kept_for_a_consumer_is_drawn_when_it_produces():
    with closing(Watched()) as board:
        board.do("produce orders x 1 on c3", then=100 * MS)
        assert "c3" in text_of(board, "broker", (200, 40))


def test_no_broker_is_said_to_have_a_record_that_is_deleted_after_its_story_has_ended():
    hunt = after(TO_P3, 600)
    assert any(each.text.startswith("has ") for each in hunt.follower.followed().remarks)
    hunt.do("topic delete orders", then=100 * MS)
    assert not any(each.text.startswith("has ") for each in hunt.follower.followed().remarks)


def test_the_remarks_on_a_record_move_with_its_partition():
    hunt = after(TO_P3, 600, "reassign orders/3 n2 n3", 1_000)
    assert [each.node for each in hunt.follower.followed().remarks if each.text.startswith("has ")] == ["n2", "n3"]


def test_a_consumer_does_not_catch_up_because_its_records_are_deleted():
    hunt = after(1_540, "cut c1 n1", 3_000, "delete records orders/0 14", 600)
    state = hunt.session.state("broker")
    key = state.partitions[0].partition
    assert state.groups["billing"].positions[key] < state.ends[key][0]
    assert not any("caught up" in each.text for each in hunt.monitor.story)
