"""The ring's arcs, its bars and its line, against the tokens and the disks, in rebalances and under drawn faults."""

import math
import random
import re
from collections import Counter
from contextlib import suppress
from dataclasses import replace

import pytest
from helpers.screen.boards import LOOK, alone
from helpers.tiers import cases

from algorithms.ring.table import placement
from playground.health.response import Stage
from playground.io.errors import BadInput
from playground.systems.ring.lookup import store_of
from playground.systems.ring.movement import shares_of
from playground.systems.ring.narration import tile_line
from tui.dashboard.board import Board
from tui.drawing.blocks import BLOCKS
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import ASCII, in_ascii
from tui.drawing.style import Look
from tui.input.actions import add_machine
from tui.systems.ring import circle, move
from tui.systems.ring.values import Circle

MS = 1_000
SMALL, USUAL, LARGE = (25, 10), (36, 18), (63, 37)
"""The ring's canvas at 80x24, 120x36 and 200x60. Only the last is not calm."""
BAR = re.compile(r"(n\d+)([ ✕╳‖]) *(?:[\d→]+% +)?(■*)(\+*)(□*)(·*) +(?:(\d+) ?→ *)?(\d+)\b(?![%→]| of)")
QUICK = {"remove_dead_after": 100 * MS, "suspicion_time": 200 * MS}


class Film:
    """Consecutive frames of the ring's picture."""

    def __init__(self, board):
        self.board = board
        self._frames = Board()

    def canvas(self, size, look=LOOK, seconds=0.15):
        picture = self._frames.take(self.board.run, self.board.view, seconds)
        canvas = Canvas.blank(*size, look, picture.machines)
        self.board.run.log.displays["ring"].picture(canvas, replace(picture.scene("ring"), is_calm=size != LARGE))
        return canvas

    def text(self, size, look=LOOK):
        return self.canvas(size, look).page.plain()


def state_of(board):
    return board.run.session.state("ring")


def keys_of(board):
    """By server: the keys on its disk."""
    session = board.run.session
    servers = (name for name in session.world.names if name not in session.spec.clients)
    return {name: set(store_of(session.world, "ring", name).keys) for name in servers}


def line_of(board):
    watched = board.run.monitor.services["ring"]
    return watched.narrator.response(watched.state(), None)


def run_until(board, condition):
    for _ in range(500):
        if condition(state_of(board)):
            return
        board.do(then=20 * MS)
    raise AssertionError("The condition never held.")


def bars(text):
    """By node: the columns of each part of its bar, the number before the arrow or None, and the number of copies."""
    found = {}
    for name, _, *parts, before, held in BAR.findall(text):
        found[name] = [len(part) for part in parts], int(before) if before else None, int(held)
    return found


def band(canvas, least=0.5):
    """The place and the colour of each cell that a round ring mostly fills, and half a cell's width in turns."""
    chars = canvas.page.chars
    cells = [(each.x, each.y) for each in canvas.marks.targets if each.kind == "item" and each.width == 1]
    columns = [x for x, y in cells if chars[y][x] not in "◉→↓←↑"]
    rows = [y for x, y in cells if chars[y][x] not in "◉→↓←↑"]
    found = []
    for x, y in cells:
        style = canvas.page.styles[y][x]
        inked = BLOCKS.get(chars[y][x], 0).bit_count() / BLOCKS["█"].bit_count()
        color = style.color.name if inked >= least else style.bgcolor.name
        if chars[y][x] in BLOCKS and color != canvas.ground:
            angle = math.atan2(x - (min(columns) + max(columns)) / 2, min(rows) + max(rows) - 2 * y)
            found.append((angle / math.tau % 1, color))
    return found, 1.5 / (math.pi * (max(columns) - min(columns)))


# ---------------------------------------------------------------- what must hold in every picture


def check_arcs(board, canvas):
    """A cell has the colour of a node that owns its place, or is about to. Only those in trouble have another."""
    state = state_of(board)
    rings = [placement(members, state.settings) for members in (state.ring.members, state.ring.goal)]
    sides = state.sides
    cells, reach = band(canvas)
    assert len(cells) > 25
    for place, color in cells:
        positions = [int((place + reach * step / 3) % 1 * 2**64) for step in range(-3, 4)]
        owners = {ring.owner_of_range(ring.range_of(position)) for ring in rings for position in positions}
        may_be_dim = any(not state.servers.runs(owner) or len(sides) > 1 for owner in owners)
        is_dim = color not in canvas.colors.nodes
        assert may_be_dim if is_dim else color in map(canvas.color_of, owners), f"a wrong arc at {place:.2f}"


def check_bars(board, text):
    """Each number is that of the disk, and each part of a bar has its length on one scale."""
    state = state_of(board)
    stored = keys_of(board)
    goal = placement(state.ring.goal, state.settings)
    shown = bars(text)
    assert {name: held for name, (_, _, held) in shown.items()} == {name: len(keys) for name, keys in stored.items()}
    staying = {name: sum(name in goal.homes(key, 3) for key in keys) for name, keys in stored.items()}
    solid = {name: parts[0] + parts[1] for name, (parts, _, _) in shown.items()}
    fullest = max(staying, key=staying.get)
    for name, keys in stored.items():
        expected = staying[name] * solid[fullest] / staying[fullest]
        assert abs(solid[name] - expected) <= 2, f"a wrong bar for {name}:\n{text}"
        if len(keys) > staying[name]:
            assert shown[name][0][2], f"a wrong bar for {name}, whose leaving part is not hollow:\n{text}"


def check_line(board):
    """Its counts are those of the disks, and the worst comes first. The clients reach every node that runs."""
    state = state_of(board)
    stored = keys_of(board)
    wanted = min(3, len(state.ring.members))
    keys = set().union(*(stored[name] for name in state.ring.everyone))
    copies = Counter(max(sum(key in stored[name] for name in side) for side in state.sides) for key in keys)
    short = sum(copies[count] for count in range(1, wanted))
    response = line_of(board)
    longest = response.wordings[0]
    assert len(response.wordings[-1]) <= 22
    if copies[0]:
        assert longest == f"{copies[0]} of {len(keys)} keys have no reachable replica", "a wrong line"
    elif response.stage is Stage.STUCK:
        assert state.missing_quorum or state.blocked_move, "a wrong line"
    elif short and state.missing:
        fewest, most = min(copies), max(count for count in copies if count < wanted)
        left = fewest if fewest == most else f"{fewest}-{most}"
        assert re.match(rf"(split: )?{short} keys? ha\w+ {left} of {wanted} replicas", longest), "a wrong line"
    elif re.match(r"\d+ of \d+ replicas moved", longest):
        moves = state.timeline.memory.movement.moves
        arrived = sum(key in stored[node] for key, node in moves)
        assert longest.startswith(f"{arrived} of {len(moves)} replicas moved"), "a wrong line"
    elif longest.startswith("all "):
        assert (longest, short, state.ring.coming) == (f"all {len(keys)} keys have {wanted} replicas", 0, ())


def play_drawn(seed):
    """Four drawn actions, with a look at the picture at three drawn moments after each."""
    chance = random.Random(seed)
    with alone("ring", **QUICK) as board:
        film = Film(board)
        for kind in chance.sample(("add", "kill", "kill three", "remove", "pause", "isolate", "calm"), 4):
            nodes = chance.sample(state_of(board).present, min(3, len(state_of(board).present) - 1))
            others = " ".join(name for name in keys_of(board) if name not in nodes[:1])
            commands = {
                "add": add_machine(board.run.session).commands,
                "kill three": [f"kill {' '.join(nodes)}"],
                "remove": [f"remove node {' '.join(nodes[:1])}"],
                "isolate": [f"partition {' '.join(nodes[:1])} | {others}"],
                "calm": ["calm"],
            }
            with suppress(BadInput):
                board.do(*commands.get(kind, [f"{kind} {' '.join(nodes[:1])}"]))
            for _ in range(3):
                board.do(then=chance.choice((60, 250, 700)) * MS)
                check_line(board)
                for size in (SMALL, USUAL, LARGE):
                    canvas = film.canvas(size)
                    check_bars(board, canvas.page.plain())
                    if size != SMALL:
                        check_arcs(board, canvas)


@pytest.mark.parametrize("seed", cases(slow=[1], long=range(2, 40)))
def test_arcs_bars_and_line_are_true_after_drawn_actions(seed):
    play_drawn(seed)


def owner_of_the_arc_before(self, place):
    return self.owners[sum(bound < place % 1 for bound in self.bounds) - 1]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("target", "name", "bug", "finding"),
    [
        (Circle, "owner_at", owner_of_the_arc_before, "a wrong arc"),
        (move, "belonging", lambda keys, ring, n: dict.fromkeys(ring.nodes, keys), "a wrong bar"),
        (tile_line, "_copies_wanted", lambda state: 2, "a wrong line"),
    ],
)
def test_a_wrong_arc_bar_or_line_is_noticed(monkeypatch, target, name, bug, finding):
    monkeypatch.setattr(target, name, bug)
    with pytest.raises(AssertionError, match=finding):
        play_drawn(1)


# ---------------------------------------------------------------- a calm ring, and a rebalance


def test_a_calm_ring_has_its_nodes_its_counts_and_a_write_that_moves():
    with alone("ring") as board:
        film = Film(board)
        places = set()
        for _ in range(30):
            board.do(then=30 * MS)
            text = film.text(USUAL)
            assert set(re.findall(r"[a-z]\w*", text)) <= {*keys_of(board), "keys", "replicas", "each", "write"}
            places.add(text.find("•"))
        assert len(places) > 5
        assert all(words in text for words in ("240 keys", "3 replicas each")), text
        assert "→" not in text, "An arrow without a word would need a legend."
        board.view.chosen = {"ring": "k7"}
        assert all(words in film.text(USUAL) for words in ("1st", "k7 walks"))


def test_in_a_join_arcs_take_the_new_colour_and_the_givers_numbers_change_at_the_end():
    with alone("ring") as board:
        film = Film(board)
        before = {name: len(keys) for name, keys in keys_of(board).items()}
        board.do("add node n6", then=100 * MS)
        coloured = []
        while state_of(board).ring.coming:
            canvas = film.canvas(LARGE)
            coloured.append(sum(color == canvas.color_of("n6") for _, color in band(canvas)[0]))
            text = film.text(USUAL)
            shown = bars(text)
            assert all(shown[name][1:] == (None, count) for name, count in before.items()), text
            assert f"{shown['n6'][2]} of 122" in text
            board.do(then=100 * MS)
        assert coloured == sorted(coloured)
        assert len(set(coloured)) > 3
        board.do(then=1_500 * MS)
        for size in (SMALL, USUAL, LARGE):
            shown = bars(film.text(size))
            for name, keys in keys_of(board).items():
                (_, gained, hollow, _), former, held = shown[name]
                was = before.get(name, 0)
                assert (former, held) == (None if was == len(keys) else was, len(keys))
                assert (bool(gained), bool(hollow)) == (held > was, held < was)


@pytest.mark.slow
def test_the_marks_of_a_rebalance_go_after_a_while(monkeypatch):
    monkeypatch.setattr(move, "AFTERWARDS", 1_500 * MS)
    with alone("ring") as board:
        board.do("add node n6", then=1_500 * MS)
        assert "n6 joined" in Film(board).text(USUAL)
        board.do(then=1_300 * MS)
        assert not re.search(r"[+□]|\d →|joined", Film(board).text(USUAL))


@pytest.mark.slow
def test_the_names_on_a_calm_ring_stay_in_place_when_a_node_joins():
    def names(board):
        rows = Film(board).text(USUAL).splitlines()[: USUAL[1] - 6]
        return {(name[0], name.start(), y) for y, row in enumerate(rows) for name in re.finditer("n[1-5]", row)}

    with alone("ring") as board:
        before = names(board)
        board.do(*add_machine(board.run.session).commands)
        for _ in range(4):
            board.do(then=500 * MS)
            assert names(board) == before
        assert len(before) == 10


def test_without_colours_gaps_part_the_arcs_and_those_in_trouble_are_faint():
    with alone("ring") as board:
        canvas = Film(board).canvas(LARGE, Look(monochrome=True))
        cells, reach = band(canvas, least=1)
        tokens = [bound / 2**64 for bound in state_of(board).states["n1"].hash_ring.bounds]
        assert all(abs(math.remainder(place - token, 1)) > reach / 4 for place, _ in cells for token in tokens)
        assert "░" not in canvas.page.plain()
        board.do("isolate n3")
        for size in (SMALL, USUAL):
            assert "░" in Film(board).text(size, Look(monochrome=True))


def test_a_ring_is_painted_again_only_when_it_has_changed(monkeypatch):
    painted = []
    draw_band = circle.draw_band
    monkeypatch.setattr(circle, "draw_band", lambda *given: painted.append(draw_band(*given)))
    with alone("ring") as board:
        film = Film(board)
        for _ in range(10):
            board.do(then=30 * MS)
            film.canvas(USUAL)
        assert len(painted) == 1


@pytest.mark.slow
def test_twelve_nodes_get_fair_shares_and_a_bar_each_and_every_size_has_ascii():
    with alone("ring") as board:
        for _ in range(7):
            board.do(*add_machine(board.run.session).commands)
        run_until(board, lambda state: len(state.ring.coming) == 12)
        board.do(then=100 * MS)
        for size in (SMALL, USUAL, LARGE):
            check_bars(board, Film(board).text(size))
        for width in range(16, 70, 9):
            for height in range(3, 24, 4):
                assert "?" not in map(in_ascii, Film(board).text((width, height), Look(glyphs=ASCII)))
        run_until(board, lambda state: not state.ring.coming)
        assert min(shares_of(state_of(board).states["n1"].hash_ring).values()) > 0.5 / 12


def test_keys_that_only_an_unreached_node_has_are_out_of_reach():
    with alone("ring", n=1, r=1, w=1) as board:
        board.do(f"partition n1 n2 n4 n5 {' '.join(board.run.session.spec.clients)} | n3")
        assert line_of(board).wordings[0] == f"{len(keys_of(board)['n3'])} of 240 keys have no reachable replica"


def test_the_row_of_machines_does_not_cover_a_ring_beside_narrow_figures():
    with alone("ring") as board:
        canvas = board.canvas("ring", (60, 20))
        row = next(each.y for each in canvas.marks.targets if each.value == "app1")
        assert all(each.y < row for each in canvas.marks.targets if each.kind == "item")
