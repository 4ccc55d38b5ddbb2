"""A tile tells of the latest episode: what the system did, what its clients paid, and which key mends it."""

import random
import re
from contextlib import closing

import pytest
from helpers.screen.boards import LOOK, Watched, alone
from helpers.screen.hunting import MS, spec_of
from helpers.screen.pictures import figures_of, microseconds, outcome_of
from helpers.tiers import cases

from algorithms.machine import Unknown
from algorithms.units import SECOND
from playground.figures.measure.history import Quality, RequestHistory, Spans
from playground.figures.words import cost
from playground.figures.words.cost import main_figures
from playground.session.spec import Spec
from tui.dashboard.narrative import given_at
from tui.input.keys import KEYS
from tui.live.pace import AUTOMATIC
from tui.live.runs import fresh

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


def figures(board):
    return figures_of(board.text("raft", WIDE))


def border(board, size=WIDE):
    return board.text("raft", size).splitlines()[0]


def test_a_healthy_tile_has_no_colour_of_trouble(board):
    inks = {style.color.name for row in board.canvas("raft", WIDE).page.styles for style in row}
    assert not inks & {LOOK.palette.gold, LOOK.palette.vermilion}
    assert said(board) == f"✓ {board.run.session.leader('raft')} is the leader."


def test_the_figures_count_from_the_first_fault_to_the_recovery_and_stay_until_the_next(board):
    old = board.run.session.leader("raft")
    killed_at = board.run.now
    board.do(f"kill {old}", then=900 * MS)
    outage = board.run.monitor.services["raft"].meter.figures(board.run.now).longest_outage
    new = board.run.session.leader("raft")
    assert re.fullmatch(rf"✓ {new} was elected in {old}'s place\. \d+ slow requests", said(board))
    assert "_" in board.text("raft", WIDE).splitlines()[-1]
    board.do(f"restart {old}", then=1_000 * MS)
    paid = figures(board)
    assert paid["down"] == f"{outage / MS:.0f} ms"
    board.do("heal", "calm", then=500 * MS)
    assert figures(board) == paid
    assert f"since you killed {old} at {killed_at / 1e6:.1f} s, until " in board.text("header", (120, 1))
    board.do(f"kill {old}")
    assert (figures(board)["down"], figures(board)["failed"]) == ("-", "0 of 0")


def test_keys_that_are_pressed_while_time_stands_are_one_action(board):
    board.do("kill n3", "kill n1", "kill n2", then=10 * MS)
    assert "since you killed n3, n1 and n2 at " in board.text("header", (120, 1))


def test_the_released_names_for_the_latest_action_still_answer(board):
    from playground.runs.narration.story.outcome import Got, SinceAction
    from tui.dashboard.narrative import last_action

    watched = board.run.monitor.services["raft"]
    counted = SinceAction(watched.meter, board.run.now)
    board.do("kill n1 n2 n3", then=400 * MS)
    assert counted.clients(board.run.now, watched.outcome().response.stage).got is Got.SUFFERING
    assert watched.outcome().needs_help
    assert last_action(board.run).text == "Killed n1, n2 and n3."


def test_a_request_that_waits_for_its_client_dates_from_when_it_was_given(board):
    asked_at = board.run.now
    board.do("slow-node app1 5ms", "put x 1 on app1", "transfer n1 on app1", then=50 * MS)
    assert given_at(board.run, board.run.monitor.episode.acted_at) == asked_at < board.run.monitor.episode.acted_at


def test_a_fault_at_the_very_start_is_counted_beyond_its_repair():
    with closing(Watched(run=fresh(spec_of("raft", ()), 1, AUTOMATIC, paused=True))) as board:
        board.do("kill n1 n2 n3", then=1_500 * MS)
        board.do("calm", then=500 * MS)
        assert float(figures(board)["down"].split()[0]) > 1


def test_requests_whose_outcome_is_unknown_count_as_failed():
    with closing(Watched(Spec())) as board:
        board.do("put x 0", then=200 * MS)
        board.do("cut * -> c1")  # The write is carried out, and its answer is lost.
        number = board.run.do("put x 1 on c1").request_id
        while (result := board.run.session.outcome(number)) is None:
            board.do(then=500 * MS)
        assert isinstance(result, Unknown)
        assert figures(board)["failed"] == "1 of 1"


@pytest.mark.parametrize("size", [WIDE, SMALL])
def test_an_outage_of_some_partitions_is_not_shown_as_a_full_one(size):
    with alone("broker") as board:
        board.do("kill n3", then=500 * MS)
        assert re.search(r"the outage hit [1-5] of 6 partitions|partly down", said(board, "broker", size))


def test_a_zero_is_dim_and_a_small_tile_leaves_it_out(board):
    board.do("kill n1 n2 n3", then=500 * MS)
    page = board.canvas("raft", WIDE).page
    row = page.plain().splitlines()[-2]
    inks = [page.styles[-2][row.index(cell)].color.name for cell in (figures(board)["down"], "0 writes")]
    assert inks == [LOOK.palette.vermilion, LOOK.palette.dim]
    assert re.findall("down|failed|stale|lost", said(board, size=SMALL)) == ["down"]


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
        assert re.match(r"✕ No (leader|majority)", said(board, size=size))
        assert f" {key}: " in border(board, size=size)
        assert ("key", key) in [target[3:] for target in board.canvas("raft", size).marks.targets]
    board.do(repair, then=900 * MS)
    assert said(board).startswith("✓")
    assert ":" not in border(board)


@pytest.mark.parametrize(("fault", "words"), [("kill", "press x: restart n1"), ("pause", "press z: resume n1")])
def test_one_key_mends_the_selected_node(board, fault, words):
    board.do("members n1 n3", then=800 * MS)
    board.do(f"{fault} n1", then=500 * MS)
    assert words in border(board)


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


def test_a_page_without_keys_names_none(board):
    board.view.keys = {}
    board.do("kill n1 n2 n3", then=200 * MS)
    assert ":" not in border(board)


def test_a_client_that_is_cut_off_is_named_and_gets_help(board):
    board.do("isolate app1", then=3_500 * MS)
    assert re.search(r"! n\d still leads.* app1 unserved for 3\.\d s.* wait", said(board))
    assert figures(board)["down"] == "0 s"
    assert "H: heal" in border(board)


@pytest.mark.slow
def test_the_ring_names_the_nodes_that_have_got_a_dead_nodes_keys():
    with alone("ring") as board:
        before = {name: {*store.keys} for name, store in board.run.session.state("ring").stores.items()}
        board.do("kill n3", then=5_500 * MS)
        stores = board.run.session.state("ring").stores
        takers = [name for name, store in stores.items() if name != "n3" and len({*store.keys} - before[name]) > 5]
        who, _, rest = said(board, "ring").partition(" took over ")
    assert (re.findall(r"n\d", who), rest.startswith("n3's keys.")) == (takers, True)


@pytest.mark.slow
def test_the_broker_names_the_partitions_of_a_new_consumer():
    with alone("broker") as board:
        board.do("add consumer", then=1_600 * MS)
        assert said(board, "broker").startswith("✓ c3 reads p4 and p5 now, in place of c2.")


@pytest.mark.slow
def test_a_request_that_outlasts_the_outage_is_not_called_served():
    with alone("broker") as board:
        board.do("cut n3 n1")  # n3 is fenced, but does not learn it, and producers keep asking it.
        service = board.run.monitor.services["broker"]
        outlasted = 0
        for _ in range(30):
            board.do(then=60 * MS)
            overdue = service.meter.overdue(board.run.now)
            outlasted += bool(overdue) and service.meter.present_outage(board.run.now) is None
            assert bool(re.search(rf"{len(overdue)} requests? still wait", said(board, "broker"))) == bool(overdue)
        assert outlasted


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


FAULTS = ("kill {0}", "kill {0} {1}", "pause {0}", "cut {0} -- {1}", "partition {0} {1} | rest", "isolate app1", "calm")


def times_that_fell(service, seed, actions):
    """The frames in which the time down is less than in the one before, without an action between."""
    chance = random.Random(seed)
    fallen = []
    with alone(service) as board:
        for _ in range(actions):
            board.do(chance.choice(FAULTS).format(*chance.sample(board.run.session.spec.nodes, 2)))
            longest = 0
            for _ in range(40):
                board.do(then=30 * MS)
                down = main_figures(board.run.monitor.services[service].outcome().cost)[0]
                time = microseconds(down.cells[0])
                if time < longest:
                    fallen.append((board.run.now, longest, time))
                longest = time
    return fallen


@pytest.mark.parametrize(
    ("service", "seed", "actions"),
    cases(slow=[(name, 1, 3) for name in SYSTEMS], long=[(name, seed, 8) for name in SYSTEMS for seed in (2, 3, 4)]),
)
def test_a_duration_only_grows(service, seed, actions):
    assert times_that_fell(service, seed, actions) == []


@pytest.mark.slow
def test_a_duration_that_falls_is_noticed(monkeypatch):
    monkeypatch.setattr(cost, "in_tenths", lambda time: f"{time % 300_000 / 1e6:.1f} s")
    assert times_that_fell("broker", 1, 2)


def test_a_cross_stands_before_the_loss_and_not_before_what_went_well():
    with alone("ring") as board:
        board.do(then=500 * MS)
        board.do("kill n1 n2 n3 n4 n5", "disk n1 n2 n3 n4 n5 wipe", "restart n1 n2 n3 n4 n5", then=2 * SECOND)
        assert re.search(r"✕ \d+ (acknowledged writes lost|stale reads)\.", board.text("ring", WIDE))


def test_no_outage_is_denied_while_nobody_has_asked():
    with alone("raft") as board:
        board.do(then=500 * MS)
        board.do("kill app1 app2", "kill n1 n2 n3", then=SECOND)
        assert main_figures(board.run.monitor.services["raft"].outcome().cost)[0].cells == ("-",)
