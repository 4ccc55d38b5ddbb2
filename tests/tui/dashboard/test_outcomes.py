"""A tile answers the latest action: what the system did, what its clients got, and which key mends it."""

import random
import re
from contextlib import closing

import pytest
from helpers.screen.boards import LOOK, Watched, alone
from helpers.screen.hunting import MS, spec_of
from helpers.screen.pictures import outcome_of
from helpers.tiers import cases

from playground.figures.history import Quality, RequestHistory, Spans
from playground.runs.narration.story import outcome
from tui.input.keys import KEYS

WIDE = (60, 20)


@pytest.fixture
def board():
    with closing(Watched(spec_of("raft", ()))) as watched:
        watched.view.keys = {key.action: key.shown for key in KEYS}
        watched.view.node = "n1"
        watched.do(then=300 * MS)
        yield watched


def said(board, service="raft", size=WIDE):
    return outcome_of(board.text(service, size))


def test_a_healthy_tile_has_no_colour_of_trouble(board):
    inks = {style.color.name for row in board.canvas("raft", WIDE).page.styles for style in row}
    assert not inks & {LOOK.palette.gold, LOOK.palette.vermilion}
    assert said(board) == f"✓ {board.run.session.leader('raft')} is the leader. No client has to wait."


def test_after_an_election_the_tile_has_both_leaders_and_the_outage_of_the_figures(board):
    old = board.run.session.leader("raft")
    board.do(f"kill {old}", then=900 * MS)
    outage = board.run.monitor.services["raft"].meter.figures(board.run.now).longest_outage
    new = board.run.session.leader("raft")
    assert said(board).startswith(f"✓ {new} was elected in {old}'s place. All clients waited for {outage / 1e6:.1f} s.")
    assert "░" in board.text("raft", WIDE).splitlines()[-1]
    board.do(f"restart {old}", then=400 * MS)
    assert said(board) == f"✓ {old} follows the leader {new} again. No client had to wait."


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
    for size in (WIDE, (27, 16), (120, 20)):
        assert re.search(rf"✕ No (leader|majority).* 0\.[45] s.* (Press {key} to|{key}:) ", said(board, size=size))
        assert ("key", key) in [target[3:] for target in board.canvas("raft", size).marks.targets]
    board.do(repair, then=900 * MS)
    assert re.fullmatch(r"✓ .* All clients waited for .* All are served now\.", said(board))


@pytest.mark.parametrize(("fault", "words"), [("kill", "Press x to restart"), ("pause", "Press z to resume")])
def test_one_key_mends_the_selected_node(board, fault, words):
    board.view.node = leader = board.run.session.leader("raft")
    board.do(f"{fault} {leader}")
    while "have waited" not in said(board):
        board.do(then=10 * MS)
        assert not board.run.session.state("raft").leader
    assert f"{words} {leader}." in said(board)


def test_a_long_sentence_about_the_clients_leaves_the_remedy_whole(board, monkeypatch):
    wordings = ("Clients have waited for a very long time, and there is no end to that in sight.", "Clients wait.")
    monkeypatch.setattr(outcome.SinceAction, "clients", lambda *_: outcome.Clients(outcome.Got.SUFFERING, wordings))
    board.do("kill n1 n2 n3", then=200 * MS)
    assert re.search(r"Clients wait\. +Press C to ", board.text("raft", (90, 20)))


def test_a_page_without_keys_names_none(board):
    board.view.keys = {}
    board.do("kill n1 n2 n3", then=200 * MS)
    assert "Press" not in said(board)


def test_a_client_that_is_cut_off_is_named(board):
    board.do("isolate app1", then=900 * MS)
    assert re.search(r"! n\d still leads\. app1 has waited for 0\.\d s", said(board))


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
        assert said(board, "broker").startswith("✓ c3 reads p4 and p5 now, in place of c2. No write had to wait.")


@pytest.mark.slow
def test_a_request_that_outlasts_the_outage_is_not_called_served():
    with alone("broker") as board:
        board.do("cut n3 n1")  # n3 is fenced, but does not learn it, and producers keep asking it.
        service = board.run.monitor.services["broker"]
        longest = 0
        for _ in range(30):
            board.do(then=60 * MS)
            overdue = [request.took for request in service.meter.overdue(board.run.now)]
            longest = max([longest, *overdue])
            words = service.outcome().clients.wordings[0]
            assert not (overdue and "All are served" in words)
        assert longest > max(outage.length for outage in service.meter.outages.certain(board.run.now)) + 100 * MS
        assert float(re.search(r"waited for ([\d.]+) s", words)[1]) >= round(longest / 1e6, 1)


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
    """The outcomes of consecutive frames in which clients have waited less than before, without an action between."""
    chance = random.Random(seed)
    fallen = []
    waits = 0
    with alone(service) as board:
        for _ in range(actions):
            board.do(chance.choice(FAULTS).format(*chance.sample(board.run.session.spec.nodes, 2)))
            longest = {}
            for _ in range(40):
                board.do(then=30 * MS)
                words = " ".join(board.run.monitor.services[service].outcome().clients.wordings[:1])
                for kind, time in re.findall(r"(waited for|waited, up to|Consumers) \D*([\d.]+) s", words):
                    waits += 1
                    if float(time) < longest.get(kind, 0):
                        fallen.append((board.run.now, longest[kind], words))
                    longest[kind] = float(time)
    assert waits
    return fallen


SYSTEMS = ("ring", "raft", "broker")


@pytest.mark.parametrize(
    ("service", "seed", "actions"),
    cases(slow=[(name, 1, 3) for name in SYSTEMS], long=[(name, seed, 8) for name in SYSTEMS for seed in (2, 3, 4)]),
)
def test_a_duration_only_grows(service, seed, actions):
    assert times_that_fell(service, seed, actions) == []


@pytest.mark.slow
def test_a_duration_that_falls_is_noticed(monkeypatch):
    monkeypatch.setattr(outcome, "in_tenths", lambda time: f"{time % 300_000 / 1e6:.1f} s")
    assert times_that_fell("broker", 1, 2)
