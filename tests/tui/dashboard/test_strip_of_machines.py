"""The strip of machines shows every fault of a node or a link where it is, and a broken link can be clicked."""

import random
import re
from contextlib import closing
from itertools import permutations

import pytest
from helpers.screen.boards import Watched
from helpers.screen.hunting import MS, spec_of
from helpers.screen.piloting import click_on, opened, press, texts
from helpers.tiers import cases
from textual import events

from playground.model.spec import Spec
from playground.scripts.files.what_if import varied
from tui.dashboard import layout


def cluster(*settings):
    return closing(Watched(varied(spec_of("raft", ()), settings, "test")))


@pytest.fixture
def board():
    with closing(Watched(spec_of("raft", ()))) as watched:
        yield watched


def strip(board, width=120):
    return board.text("machines", (width, 4))


def lines_of(canvas):
    """By the link that a click on it would heal: the machines at the two ends of each line."""
    found = {}
    for line in canvas.marks.targets:
        if line.kind == "broken link" and line.width > 1:
            ends = (canvas.marks.at(x, 1) for x in (line.x, line.x + line.width - 1))
            found[line.value] = {end.value for end in ends}
    return found


@pytest.mark.parametrize(
    ("fault", "link", "words"),
    [
        ("cut n3 n1", "n1 -- n3", "link n1–n3 cut"),
        ("cut n4 -> n1", "n4 -> n1", "link n4→n1 cut one way"),
        ("slow n2 -- n5 200ms", "n2 -- n5", "link n2–n5 slow: +200 ms"),
        ("lose n1 -> n5 20%", "n1 -> n5", "link n1→n5 lossy one way: 20% lost"),
        ("cut app1 -- n2", "n2 -- app1", "link n2–app1 cut"),
    ],
)
def test_a_broken_link_is_a_line_between_its_two_ends(board, fault, link, words):
    board.do(fault)
    canvas = board.canvas("machines", (120, 4))
    assert lines_of(canvas) == {link: set(link.split()[::2])}
    assert words in canvas.page.plain()
    assert not set("╳✕") & set(canvas.page.plain()), "A cross means a death or a partition."


def test_a_line_covers_neither_a_dead_node_nor_a_partition(board):
    board.do("partition n4 n5 | rest", "cut n1 n3", "kill n2", then=1_500 * MS)
    assert all(words in strip(board) for words in ("link n1–n3 cut", "killed 1.5 s ago", "minority: 2 of 5"))


@pytest.mark.parametrize(
    ("faults", "words"),
    [
        (["cut n1 n2 -- n4 n5"], "links n1–n4, n1–n5, n2–n4 and n2–n5 cut"),
        (["lose n3 -> * 50%"], "links from n3 lossy one way: 50% lost"),
        (["slow n1 n2 n3 n4 n5 -- n1 n2 n3 n4 n5 20ms", "cut n1 n2"], "link n1–n2 cut; 9 links slow: +20 ms"),
    ],
)
def test_many_broken_links_are_told_in_words(board, faults, words):
    board.do(*faults)
    assert words in strip(board, 80)
    assert lines_of(board.canvas("machines", (80, 4))) == {}


@pytest.mark.parametrize("settings", cases(quick=["nodes=12", "nodes=5"], slow=["nodes=6 zones=3"], long=["nodes=9"]))
def test_every_server_is_in_sight_and_the_lines_heal_all_broken_links_or_words_tell_them(settings):
    rng = random.Random(settings)
    with cluster(*settings.split()) as board:
        servers, network = board.run.session.spec.nodes, board.run.session.world.network
        for _ in range(12):
            board.do("calm", f"kill {rng.choice(servers)}")
            for source, target in rng.sample(list(permutations(servers, 2)), rng.randint(1, 3)):
                link = f"{source} {rng.choice(['--', '->'])} {target}"
                board.do(rng.choice([f"cut {link}", f"slow {link} 20ms", f"lose {link} 20%"]))
            canvas = board.canvas("machines", (rng.choice([80, 120, 200]), 4))
            rows, lines = canvas.page.plain().splitlines(), lines_of(canvas)
            assert sorted(re.findall(r"n\d+", rows[1])) == sorted(servers)
            assert re.search("killed|down", rows[2])
            assert all(ends == set(link.split()[::2]) for link, ends in lines.items())
            board.do(*(f"heal {link}" for link in lines))
            is_healed = not any(each.blocked or each.is_disturbed for each in network.links())
            assert is_healed if lines else "link" in rows[3]


def test_twelve_nodes_fit_into_80_columns_on_both_sides_of_a_wall():
    with cluster("nodes=12") as board:
        board.do("partition n1 n2 n11 app1 | n3 n4 n5 n6 n7 n8 n9 n10 n12 app2", "kill n10")
        assert len(set(re.findall(r"n\d+", strip(board, 80).splitlines()[1]))) == 12


def test_the_age_of_a_fault_counts_from_when_the_node_stopped(board):
    board.do("pause n1", "kill n4", then=300 * MS)
    board.do("kill n4", "kill n2", then=200 * MS)
    assert re.findall(r"\w+ \d+ ms ago", strip(board)) == [
        "paused 500 ms ago",
        "killed 200 ms ago",
        "killed 500 ms ago",
    ]


def test_clients_are_counted_until_it_matters_which_is_which(board):
    assert re.search(r"\d clients", strip(board))
    assert "app1" not in strip(board)
    board.view.node = "app1"
    assert "▸app1◂app2" in strip(board)


@pytest.mark.slow
async def test_a_drag_draws_its_line_and_a_click_on_a_broken_link_heals_it():
    async with opened(size=(120, 50)) as (app, pilot):
        await press(pilot, "escape")
        part = app.main.view.parts[layout.MACHINES]
        places = {each.value: (each.x + 1, each.y) for each in part.marks.targets}
        await pilot.mouse_down(part, offset=places["n2"])
        await pilot._post_mouse_events([events.MouseMove], part, places["n4"], button=1)
        line = part.plain.splitlines()[2]
        assert (line.index("╰"), line.index("╯")) == (places["n2"][0], places["n4"][0])
        await pilot.mouse_up(part, offset=places["n4"])
        await press(pilot, "f2", "o")
        await click_on(pilot, "n2→n4 cut")
        assert texts(app) == ["cut n2 -> n4", "heal n2 -> n4"]
        assert "╰" not in part.plain.splitlines()[2]


@pytest.mark.slow
async def test_the_menus_kill_restart_and_isolate_the_zone_of_a_node():
    async with opened(spec=Spec(zones=("a", "b", "c"))) as (app, pilot):
        world = app.main.run.session.world
        await press(pilot, "*", "o")
        assert [name for name in world.names if not world.node(name).up] == ["n1", "n4"]
        await press(pilot, "*", "o", "p", "a")
        assert all(node.up for node in world.nodes.values())
        assert [name for name in world.names if world.network.blocked("n4", name)] == ["n2", "n3", "n5"]
