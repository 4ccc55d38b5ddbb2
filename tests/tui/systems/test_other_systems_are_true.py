"""Moments at which the keeper, primary-backup, Redis, the balancer or the synod could be told wrongly."""

import re
from contextlib import closing

import pytest
from helpers.screen.boards import Watched
from helpers.screen.hunting import MS, Hunt, spec_of
from helpers.screen.pictures import SIZES, TILE, played, text_of

from algorithms.keeper.rules import SESSION_EXPIRED
from algorithms.keeper.zxid import zxid_of
from nodes.observation import Turn, Watch
from playground.health.story import cites
from playground.health.values import Health


def story_of(hunt):
    assert not hunt.wrong
    return " ".join(line.text for line in hunt.monitor.story)


def steps_of(hunt):
    return " ".join(step.text for step in hunt.follower.steps)


def sentence_of(hunt):
    assert not hunt.wrong
    return hunt.session.state(hunt.kind).status.sentence


def watched(kind, **settings):
    return closing(Watched(spec_of(kind, tuple(settings.items()))))


def test_the_primary_that_is_lost_is_the_one_that_won_the_split_brain():
    hunt = Hunt("primary_backup")
    hunt.do("partition n1 n2 | n3 n4 | n5", then=1_000 * MS)
    hunt.do("heal", then=200 * MS)
    hunt.do("kill n5", then=MS)
    assert "The primary n5 is down." in story_of(hunt)


def test_a_primary_that_has_given_up_on_backups_says_so_when_it_answers():
    hunt = Hunt("primary_backup")
    hunt.do("partition n1 n2 | n3 n4 n5")
    hunt.follow()
    hunt.run(200 * MS)
    assert "n1 decides to respond without waiting for n3, n4 and n5." in steps_of(hunt)


def test_no_replica_is_about_to_take_over_without_a_majority():
    hunt = Hunt("redis_server", failover=True)
    hunt.do("partition n1 n2 | n3 n4 | n5")
    assert sentence_of(hunt).startswith("n1 is the primary; ")
    hunt.do("kill n1")
    assert sentence_of(hunt) == "No primary runs, and too few replicas are in touch to promote one."
    hunt.do("heal")
    assert "its timer has" in sentence_of(hunt)


def test_a_primary_that_restarts_is_not_promoted():
    hunt = Hunt("redis_server")
    hunt.do("kill n1")
    hunt.follow()
    hunt.do("restart n1", then=100 * MS)
    assert "Restarted n1." in steps_of(hunt)
    assert "promote" not in steps_of(hunt)


@pytest.mark.slow
def test_a_replaced_primary_dooms_no_write_of_its_successor():
    with watched("redis_server", failover=True) as board:
        board.do("isolate n1", then=2_000 * MS)
        board.do("put x 1", then=2_000 * MS)
        board.do("cut c1 c2 -- n1", "put y 2", then=2_000 * MS)
        board.do("put y 2", then=1_000 * MS)
        board.do(f"kill {board.run.session.state('redis_server').leader}", then=MS)
        text = board.text("redis_server", (70, 24))
        assert "SET y" in text
        assert "✕SET" not in text


def test_jobs_for_workers_that_are_gone_are_no_overload():
    hunt = Hunt("balancer")
    hunt.do("isolate n1", *["get a"] * 8, then=450 * MS)
    assert "out of rotation" in story_of(hunt)
    assert "pile up" not in story_of(hunt)


def test_a_burst_of_requests_is_an_overload():
    hunt = Hunt("balancer")
    hunt.do(*["get a"] * 60, then=10 * MS)
    assert sentence_of(hunt) == "Requests pile up at n2, n3, n4 and n5."


def test_the_first_balancer_does_not_speak_for_the_second():
    hunt = Hunt("balancer", balancers=2)
    assert sentence_of(hunt) == "n1 and n2 spread requests over 3 workers."
    hunt.do("isolate n2")
    assert sentence_of(hunt) == "n2 can talk to none of its workers."


def test_a_paused_balancer_routes_nothing():
    with watched("balancer") as board:
        board.do("pause n1")
        assert "routes nothing" in board.text("balancer", (60, 20))


def test_a_paused_proposer_tries_nothing():
    hunt = Hunt("synod")
    hunt.do("propose red", then=2 * MS)
    hunt.do("pause n1")
    assert sentence_of(hunt) == "No value is chosen yet; n1 is paused."


@pytest.mark.slow
def test_a_replaced_leader_ends_no_session():
    hunt = Hunt("keeper")
    old, notes = hunt.session.leader("keeper"), []
    hunt.world.add_observer(
        Watch(lambda turn: notes.append(type(turn) is Turn and cites(turn, SESSION_EXPIRED)), "keeper")
    )
    hunt.run(500 * MS)
    hunt.do(f"pause {old}", then=3_000 * MS)
    hunt.do("resume all", then=200 * MS)
    assert any(notes)
    assert "expires" not in story_of(hunt)
    hunt.do("kill app1", then=3_000 * MS)
    assert "The session of app1 expires" in story_of(hunt)


def test_a_refused_change_is_never_called_a_safe_write():
    hunt = Hunt("keeper")
    hunt.do("create /a", then=100 * MS)
    hunt.follow("create /a")
    hunt.run(100 * MS)
    steps = hunt.follower.steps
    assert ("invalid" in steps[-2].text, "NODEEXISTS" in steps[-1].text) == (True, True)
    assert "good" not in [each.tone for each in steps]


@pytest.mark.slow
def test_a_watch_that_a_client_has_left_behind_on_a_paused_server_is_not_drawn():
    with watched("keeper") as board:
        board.do("create /w 1 on app1", "get /w --watch on app1", then=100 * MS)

        def row():
            return next(line for line in board.text("keeper", (100, 30)).splitlines() if " w  " in line)

        assert "app1 watches" in row()
        board.do(f"pause {board.run.session.world.view('app1', 'keeper').server}", then=1_500 * MS)
        board.do("set /w 2 on app1", then=200 * MS)
        assert ('"2"' in row(), "watches" in row()) == (True, False)


def test_a_followed_transaction_has_the_name_that_the_picture_gives_it():
    hunt = Hunt("keeper")
    hunt.do(*(f"create /p{each}" for each in range(10)), then=50 * MS)
    hunt.follow()
    hunt.run(50 * MS)
    counter = zxid_of(hunt.follower.followed().index).counter
    assert (hunt.wrong, counter > 9, f"as transaction 1_{counter:x}, " in steps_of(hunt)) == ([], True, True)


def test_a_read_from_one_of_two_primaries_that_disagree_gets_no_tick():
    hunt = Hunt("primary_backup")
    hunt.do("partition n1 c1 | n2 n3 n4 n5 c2", then=1_000 * MS)
    hunt.do("put x 5 on c2", then=500 * MS)
    hunt.follow("get x on c1")
    hunt.run(50 * MS)
    assert (hunt.follower.steps[-1].tone, "primary too, and there x is 5." in steps_of(hunt)) == ("bad", True)


def test_a_compare_and_set_that_changes_nothing_is_no_write_at_a_primary():
    hunt = Hunt("primary_backup")
    hunt.follow("cas {} 1 2")
    hunt.run(50 * MS)
    assert (hunt.follower.steps[-1].tone, "write" in steps_of(hunt)) == ("plain", False)


def test_a_backlog_is_not_gone_while_a_worker_that_has_left_the_pool_has_it():
    hunt = Hunt("balancer")
    hunt.do(*["get a"] * 60, then=10 * MS)
    hunt.do("pause n5", "members n2 n3 n4", then=1_000 * MS)
    assert len(hunt.world.machine("n5", "balancer").queue) > 3
    assert "No running worker has a backlog now." not in story_of(hunt)
    hunt.do("resume n5", then=1_000 * MS)
    assert "No running worker has a backlog now." in story_of(hunt)


@pytest.mark.slow
@pytest.mark.parametrize("command", ["kill n5", 'unseen: propose "red" at n2 on c2'])
def test_the_lane_of_an_idle_service_is_healthy_from_its_last_turn_and_stays_so_later(command):
    with played("paxos-value-adoption") as board:
        board.do(then=15_000 * MS)
        lane = board.run.monitor.lane("unseen")
        assert (lane[-1][0] < 2_000 * MS, lane[-1][1]) == (True, Health.OK)
        board.do(command, then=500 * MS)
        assert board.run.monitor.lane("unseen")[: len(lane)] == lane


@pytest.mark.slow
def test_a_balancer_that_has_served_nobody_since_an_outage_shows_no_latency():
    with played("balancer-retry-storm") as board:
        for step in (8_500, 6_000):
            board.do(then=step * MS)
            assert ["median" in text_of(board, name, TILE) for name in ("eager", "budget")] == [False, True]


@pytest.mark.slow
def test_a_remark_on_a_znode_is_whole_or_ends_with_an_ellipsis():
    with played("keeper-orphan-lock-node") as board:
        board.do(then=1_300 * MS)
        sizes = (*SIZES, *((width, 16) for width in range(20, 32)))
        remarks = {
            each for size in sizes for each in re.findall(r"lock-\S* +(c\d.*\S)", text_of(board, "keeper", size))
        }
        assert {each.partition(" ◕")[0] for each in remarks if not each.endswith("…")} == {
            "c1 waits",
            "c2 waits for c1",
        }


def test_no_session_expires_while_its_end_cannot_be_committed():
    hunt = Hunt("keeper")
    hunt.run(500 * MS)
    hunt.do("kill app1", then=900 * MS)
    hunt.do("disk n1 n2 n3 full", then=1_000 * MS)
    assert "expires" not in story_of(hunt)


@pytest.mark.slow
def test_an_election_is_for_the_epoch_that_its_winner_then_leads():
    hunt = Hunt("keeper")
    hunt.run(500 * MS)
    hunt.do("kill leader(keeper)")
    headlines = set()
    for _ in range(600):
        hunt.run(MS)
        headlines.add(hunt.session.state("keeper").status.headline)
    assert {each for each in headlines if "epoch" in each} == {"election, epoch 2"}


def test_a_primary_whose_successor_is_down_is_still_replaced():
    hunt = Hunt("redis_server", failover=True)
    hunt.do("partition n1 | n2 n3 n4 n5", then=2_000 * MS)
    hunt.do("kill n2 n3 n4 n5", then=100 * MS)
    assert re.fullmatch(r"n1 acts as primary, but n\d was promoted in a newer epoch\.", sentence_of(hunt))


def test_a_paused_worker_shows_no_queue():
    with watched("balancer") as board:
        board.do("pause n2", then=100 * MS)
        assert re.search(r"n2 +paused +.$", board.text("balancer"), re.MULTILINE)


def test_acceptors_that_suffice_for_phase_2_are_too_few_only_for_phase_1():
    with played("paxos-flexible-quorums") as board:
        board.run.run_to(130 * MS)
        assert board.run.monitor.status("synod").sentence.endswith("available, phase 1 needs 4).")


def test_the_start_of_a_loop_is_a_next_step():
    with played("raft-lying-disk-amnesia") as board:
        board.run.run_to(10 * MS)
        assert board.run.next_step().words == "Start a loop"
