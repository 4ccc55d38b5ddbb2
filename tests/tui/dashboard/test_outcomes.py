"""A tile's line tells how its system is doing now, and the header names the key that mends it."""

import re
from contextlib import closing

import pytest
from helpers.screen.boards import LOOK, Watched, alone
from helpers.screen.costs import latest_cell
from helpers.screen.hunting import MS, spec_of
from helpers.screen.pictures import outcome_of
from helpers.tiers import cases

from algorithms.units import SECOND
from playground.health.response import done
from playground.narration.live.outcome import Outcome
from playground.record.measured.history import Quality, RequestHistory, Spans
from tui.dashboard.narrative import given_at
from tui.dashboard.request_strip import ACTION
from tui.input.keys import KEYS

WIDE = (60, 24)
SMALL = (26, 16)


@pytest.fixture
def board():
    with closing(Watched(spec_of("raft", ()))) as watched:
        watched.view.keys = {key.action: key.shown for key in KEYS}
        watched.view.node = "n1"
        watched.do(then=300 * MS)
        yield watched


def said(board, service="raft", size=WIDE):
    return outcome_of(board.text(service, size))


def prompt(board, width=120):
    return board.text("prompt", (width, 1))


def test_a_healthy_tile_has_no_colour_of_trouble(board):
    inks = {style.color.name for row in board.canvas("raft", WIDE).page.styles for style in row}
    assert not inks & {LOOK.palette.gold, LOOK.palette.vermilion}
    assert said(board) == f"✓ {board.run.session.leader('raft')} leads term 1"


def test_the_line_forgets_an_outage_that_is_over(board):
    board.do(f"kill {board.run.session.leader('raft')}", then=900 * MS)
    board.do("calm", then=SECOND)
    assert re.fullmatch(rf"✓ {board.run.session.leader('raft')} leads term \d", said(board))
    strip = board.text("raft", WIDE).splitlines()[-1].split()[2]
    assert strip.index("▂") < strip.index(ACTION), "The outage precedes the last action."
    assert strip.count(ACTION) == 1


def test_a_request_that_waits_for_its_client_dates_from_when_it_was_given(board):
    asked_at = board.run.now
    board.do("slow-node app1 5ms", "put x 1 on app1", "transfer n1 on app1", then=50 * MS)
    assert given_at(board.run, board.run.monitor.episode.acted_at) == asked_at < board.run.monitor.episode.acted_at


@pytest.mark.parametrize("size", [WIDE, SMALL])
def test_an_outage_of_some_partitions_is_not_shown_as_a_full_one(size):
    with alone("broker") as board:
        board.do("kill n3", then=500 * MS)
        assert re.search(r"[1-5] of 6 partitions (are )?(unavailable|down)", said(board, "broker", size))


@pytest.mark.parametrize(
    ("faults", "key", "repair"),
    [
        (["kill n1 n2 n3"], "C", "calm"),
        (["partition n1 n2 | n3 n4 | n5"], "H", "heal"),
        (["kill n1 n2", "isolate n3"], "C", "calm"),
    ],
)
def test_a_system_that_suffers_names_the_key_that_mends_it_at_any_size(board, faults, key, repair):
    board.do(*faults, then=500 * MS)
    for size in (WIDE, SMALL, (120, 20)):
        assert re.match(r"✕ no (leader|majority)", said(board, size=size))
    for size in ((80, 23), (120, 35), (200, 59)):
        assert board.whole(size).count(f" {key}: ") == 1
        assert ("key", key) in [target[3:] for target in board.canvas("prompt", (size[0], 1)).marks.targets]
    board.do(repair, then=900 * MS)
    assert said(board).startswith("✓")
    assert "Suggestion" not in prompt(board)


@pytest.mark.parametrize(("fault", "words"), [("kill", "x: restart n1"), ("pause", "z: resume n1")])
def test_one_key_mends_the_selected_node(board, fault, words):
    board.do("members n1 n3", then=800 * MS)
    board.do(f"{fault} n1", then=500 * MS)
    assert words in prompt(board)


SYSTEMS = ("ring", "raft", "broker")


@pytest.mark.parametrize(
    ("service", "fault"),
    cases(
        quick=[("raft", "kill leader")],
        slow=[("ring", "kill n3"), ("broker", "kill controller"), ("broker", "pause n2"), ("broker", "kill c1")],
        long=[(service, f"{verb} n{number}") for service in SYSTEMS for verb in ("kill", "pause") for number in (1, 4)],
    ),
)
def test_no_key_is_advised_while_a_system_recovers_by_itself(service, fault):
    with alone(service) as board:
        board.do(fault)
        for _ in range(100):
            assert not board.run.monitor.services[service].outcome().cannot_recover
            board.do(then=50 * MS)


@pytest.mark.parametrize("width", [60, 80, 120])
def test_a_title_that_does_not_fit_is_clipped_and_not_replaced(board, width):
    board.view.title = "Which balancing policy copes with a slow worker? " * 3
    assert board.view.title[:15] in board.text("header", (width, 1))


@pytest.mark.parametrize("service", SYSTEMS)
def test_a_service_is_degraded_while_a_server_is_missing(service):
    with alone(service) as board:
        watched = board.run.monitor.services[service]
        assert not watched.outcome().response.is_degraded
        board.do("kill n2", then=2 * SECOND)
        assert watched.outcome().response.is_degraded


def test_a_page_without_keys_names_none(board):
    board.view.keys = {}
    board.do("kill n1 n2 n3", then=200 * MS)
    assert "Suggestion" not in prompt(board)


def test_a_client_that_is_cut_off_is_named_and_gets_help(board):
    board.do("isolate app1", then=3_500 * MS)
    assert re.search(r"! n\d leads term 1, but app1 is not being served", said(board))
    assert "H: heal" in prompt(board)


@pytest.mark.slow
def test_a_request_that_outlasts_the_outage_is_not_called_served():
    with alone("broker") as board:
        board.do("cut n3 n1")  # n3 is fenced, but does not learn it, and producers keep asking it.
        meter = board.run.monitor.services["broker"].meter
        for _ in range(30):
            board.do(then=60 * MS)
            if meter.overdue(board.run.now):
                assert "harm" not in latest_cell(board, "broker")
        assert meter.troubled


@pytest.mark.slow
def test_a_single_replica_that_refuses_writes_while_it_moves_is_counted():
    with alone("broker") as board:
        board.do("topic create news --partitions 1 --replicas 1", then=300 * MS)
        leader = next(each.leader for each in board.run.session.state("broker").partitions if not each.replicas[1:])
        target = "n4" if leader != "n4" else "n5"
        board.do(f"cut {target} -- {leader}", f"reassign news/0 {target}", then=200 * MS)
        number = board.run.do("produce news k v --acks all").request_id
        board.do(then=200 * MS)
        assert board.run.session.outcome(number) is None
        assert "news/0" in board.run.session.state("broker").down_shards(is_read=False)


def test_a_short_outage_does_not_vanish_from_a_long_strip():
    history = RequestHistory(until=1_000, served=((0, 1_000),), outages=((510, 511),))
    assert history.slices(4, 0, 1_000) == [Quality.SERVED, Quality.SERVED, Quality.OUTAGE, Quality.SERVED]


def test_spans_stay_few_and_cover_all_that_was_added():
    spans = Spans(gap=1)
    for at in range(0, 30_000, 10):
        spans.add(at, at + 1)
    assert len(spans.all) <= 500
    assert (spans.all[0][0], spans.all[-1][1]) == (0, 29_991)


def test_a_loss_is_a_badge_and_leaves_the_line_to_the_present_state():
    with alone("ring") as board:
        board.do(then=500 * MS)
        board.do("kill n1 n2 n3 n4 n5", "disk n1 n2 n3 n4 n5 wipe", "restart n1 n2 n3 n4 n5", then=2 * SECOND)
        tile = board.text("ring", WIDE)
        assert re.search(r"\d+ acknowledged writes lost", tile.splitlines()[0])
        assert not said(board, "ring").startswith("✓")
        assert "acknowledged" not in said(board, "ring"), "The line is about the present."


def test_consumers_that_are_behind_are_told_once():
    lagging = done("the group is 36 records behind")
    outcome = Outcome(lagging, is_suffering=True, cannot_recover=False, waiting=("consumers are behind",))
    assert [wording.count("behind") for wording in outcome.wordings] == [1]
