"""The ring's picture against the machines: its scale, the walk from a key, the beats of a change, and its labels."""

import math
import re
from collections import Counter
from contextlib import closing
from itertools import pairwise

import pytest
from helpers.screen.boards import Watched, alone
from helpers.screen.pictures import LESSON, SIZES, SMALL_TILE, TILE, drawn, played, step_until, text_of
from helpers.screen.readers import reading, written
from msgspec.structs import replace

from algorithms.placement.ring import HashRing, Member
from algorithms.ring.table import differences
from playground.model.spec import Spec, service_of
from tui.drawing.blocks import BLOCKS
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import ASCII, in_ascii
from tui.drawing.style import Look
from tui.tiles.band import STRIPE, Arc, Oval, draw_band, striped

MS = 1_000
LOW, HIGH = (50, 10), (76, 20)
"""The picture of a scenario at 80x24 and at 120x36."""


def states(board, service="ring"):
    return board.run.session.state(service).states


def true_shares(ring):
    shares = Counter()
    for number, end in enumerate(ring.bounds):
        shares[ring.owner_of_range(number)] += (end - ring.bounds[number - 1]) % 2**64 / 2**64
    return shares


def words(board, size, service="ring"):
    """The sentences beside the ring, which begin in the column of the marked key's heading."""
    lines = text_of(board, service, size).splitlines()
    left = max(line.rfind("◉ ") for line in lines)
    return " ".join(" ".join(line[left:] for line in lines).split())


def labels(canvas, kind):
    """The targets of this kind with their text, without the cells of the ring's line."""
    found = ((each, "".join(canvas.page.chars[each.y][each.x : each.x + each.width])) for each in canvas.marks.targets)
    return [(each, text.strip()) for each, text in found if each.kind == kind]


def ring_box(canvas):
    """The left, right, top and bottom edge of the band, in cells. A click on any of it chooses a key."""
    cells = [each for each, text in labels(canvas, "item") if each.width == 1 and text not in "•○●◉→↓←↑"]
    columns = [each.x for each in cells]
    rows = [each.y for each in cells]
    return min(columns), max(columns) + 1, min(rows), max(rows) + 1


def place_of(canvas, x, y):
    """The direction of a position from the middle of the ring, in turns."""
    left, right, top, bottom = ring_box(canvas)
    return math.atan2(x - (left + right) / 2, top + bottom - 2 * y) / math.tau % 1


def tokens_of(canvas):
    """The names at the ticks, clockwise."""
    found = []
    for each, text in labels(canvas, "node"):
        row = canvas.page.chars[each.y]
        beside = [x for x in (each.x - 1, each.x + each.width) if 0 <= x < canvas.width and row[x] in "│╱─╲"]
        is_on_band = canvas.page.styles[each.y][each.x].bgcolor.name != canvas.ground and each.y < ring_box(canvas)[3]
        if text.endswith(each.value) and (beside or is_on_band):
            x = beside[0] + 0.5 if beside else each.x + each.width / 2
            found.append((place_of(canvas, x, each.y + 0.5), text))
    return [text for _, text in sorted(found)]


def stops_of(canvas):
    """The nodes of the walk, by their signs."""
    found = labels(canvas, "node")
    return {text[0]: each.value for each, text in found if text in ("1st", "2nd", "3rd") or len(text) == 1}


def thick(board):
    """The places of the cells that lie inside the usual band, in turns."""
    canvas = drawn(board, "ring", (54, 36), is_calm=True)
    left, right, top, bottom = ring_box(canvas)
    places = []
    for y in range(top, bottom):
        for x in range(left, right):
            radius = math.hypot(x + 0.5 - (left + right) / 2, 2 * y + 1 - top - bottom)
            if canvas.page.chars[y][x] == "█" and radius < (right - left) / 2 - 3:
                places.append(place_of(canvas, x + 0.5, y + 0.5))
    return places


# ---------------------------------------------------------------- scale


@pytest.mark.parametrize("tokens", [1, 2, 6, 64, 256])
@pytest.mark.parametrize("size", [(18, 9), (40, 11), (64, 31)])
def test_the_length_of_a_nodes_arcs_is_its_share_of_the_hash_values(tokens, size):
    ring = HashRing(tuple(Member(f"n{number}") for number in range(1, 6)), tokens)
    colors = dict(zip(ring.nodes, Look().palette.nodes, strict=False))
    arcs = [Arc(end / 2**64, colors[ring.owner_of_range(number)]) for number, end in enumerate(ring.bounds)]
    arcs.append(arcs[0]._replace(end=1.0))
    canvas = Canvas.blank(*size, Look(), {})
    oval = Oval.within(*size)
    draw_band(canvas, oval, striped(oval, arcs) if tokens > 6 else arcs)
    inked = Counter()
    for chars, styles in canvas.page.rows():
        for char, style in zip(chars, styles, strict=True):
            inked[style.color.name] += BLOCKS[char].bit_count()
            inked[style.bgcolor.name] += BLOCKS["█"].bit_count() - BLOCKS[char].bit_count()
    band = sum(inked[color] for color in colors.values())
    for node, share in true_shares(ring).items():
        assert inked[colors[node]] / band == pytest.approx(share, abs=(STRIPE + 1) / oval.length), "a stripe and a cell"


def test_equal_shares_are_equally_long_on_a_stretched_ring():
    oval = Oval.within(60, 9, stretch=1.4)
    points = [oval.point(step / 8) for step in range(9)]
    chords = [((a - x) ** 2 + 4 * (b - y) ** 2) ** 0.5 for (x, y), (a, b) in pairwise(points)]
    assert oval.across > 1.3 * oval.down
    assert max(chords) < 1.08 * min(chords)


@pytest.mark.slow
def test_hundreds_of_tokens_are_all_drawn_with_each_nodes_share_and_keys():
    with played("ring-join") as board:
        board.do(then=2_500 * MS)
        text, servers = text_of(board, "ring", HIGH), states(board)
        shares = true_shares(servers["n1"].hash_ring)
        assert "n5 joined" in text
        for name, share in shares.items():
            held = sum(any(not it.deleted for it in each.siblings) for each in servers[name].storage.keys.values())
            assert re.search(rf"{name} +(\d+→)?{share:.0%} +[■+□·]+ +(\d+ ?→ *)?{held}\b", text), text
        plain = drawn(board, "ring", (44, 30), look=Look(monochrome=True))
        marks = Counter(text for _, text in labels(plain, "item") if text.isdecimal())
        assert all(marks[name[-1]] / marks.total() == pytest.approx(shares[name], abs=0.06) for name in shares)


# ---------------------------------------------------------------- the dashboard


@pytest.fixture
def board():
    with alone("ring") as watched:
        yield watched


@pytest.mark.parametrize("look", [Look(), Look(monochrome=True), Look(glyphs=ASCII)], ids=["colour", "none", "ascii"])
def test_every_token_of_the_dashboard_has_its_name_and_no_label_covers_another(board, look):
    ring = states(board)["n1"].hash_ring
    for size in SIZES[1:]:  # The smallest ring holds the bars, whose colours name its arcs.
        canvas = drawn(board, "ring", size, look=look)
        tokens = Counter(text for text in tokens_of(canvas) if text in ring.nodes)
        assert all(tokens[name] >= 2 for name in ring.nodes), canvas.page.plain()
        named = [(each, text) for each, text in labels(canvas, "node") if len(text) > 1]
        assert all(text in (each.value, "1st", "2nd", "3rd") for each, text in named), canvas.page.plain()
        cells = Counter((each.y, x) for each, text in named for x in range(each.x, each.x + len(text) + 1))
        assert max(cells.values()) == 1, canvas.page.plain()
        assert look.glyphs.braille or "?" not in map(in_ascii, canvas.page.plain())


@pytest.mark.parametrize("tokens", [2, 3, 4])
@pytest.mark.parametrize("size", [(30, 15), (36, 17), (44, 24)])
def test_the_tokens_are_all_named_in_their_order_on_the_ring(tokens, size):
    service = service_of("ring")
    service = replace(service, settings=replace(service.settings, virtual_nodes=tokens))
    with closing(Watched(Spec(nodes=("n1", "n2", "n3"), services=(service,)))) as board:
        board.do("put k 1", then=50 * MS)
        canvas = drawn(board, "ring", size, is_calm=True)
        ring = states(board)["n1"].hash_ring
    owners = [ring.owner_of_range(number) for number in range(3 * tokens)]
    turns = [owners[first:] + owners[:first] for first in range(len(owners))]
    assert tokens_of(canvas) in turns, canvas.page.plain()


@pytest.mark.slow
def test_the_numbers_of_the_walk_are_the_preference_list(board):
    for number in range(1, 25):
        board.view.chosen = {"ring": f"k{number}"}
        homes = states(board)["n1"].preference_list(f"k{number}")
        for size in (SMALL_TILE, TILE, HIGH):
            assert stops_of(drawn(board, "ring", size)) == dict(zip("123", homes, strict=True))


@pytest.mark.slow
def test_the_walk_passes_a_dead_node_and_ends_where_the_hint_really_goes(board):
    first, dead, third = states(board)["n1"].preference_list("k7")
    board.view.chosen = {"ring": "k7"}
    board.do(f"kill {dead}", then=1_500 * MS)
    board.do("ring: put k7 new", then=400 * MS)
    stops = stops_of(drawn(board, "ring", HIGH))
    keeper = stops["◪"]
    assert board.run.session.world.node(keeper).disk.durable.cells["ring", f"hint/{dead}/k7"].counted
    assert stops == {"1": first, "✕": dead, "3": third, "◪": keeper}
    assert f'{keeper} ◪ hint for {dead}: "new"' in text_of(board, "ring", HIGH)
    assert f"{first}✓ {dead}✕ {third}✓ hint {keeper}◪" in text_of(board, "ring", TILE)


@pytest.mark.slow
def test_copies_label_each_bar_and_hints_have_their_own_mark(board):
    board.do("kill n5", then=2_000 * MS)
    hints = {name: sum(count for _, count in each.hints.counts()) for name, each in states(board).items()}
    assert any(hints.values())
    for size in ((36, 28), HIGH):
        text = text_of(board, "ring", size)
        for name, state in states(board).items():
            held = rf" ?◪ {hints[name]}\b" if hints[name] else r"\b(?! ?◪)"
            assert re.search(rf"{name} +(?:\d+% +)?[■·]+ +{len(state.storage)}{held}", text), text


@pytest.mark.slow
def test_the_count_on_the_ring_is_that_of_the_bar_and_the_line_in_every_frame():
    with played("two-designs-ring-and-buckets") as board:
        board.do(then=1_000 * MS)
        board.view.tiles, seen = ("ring",), set()
        for _ in range(60):
            board.do(then=10 * MS)
            counts = re.search(
                r"(?s)(\d+) of 27.* 0 → +(\d+).* (\d+) of 27 replicas moved\s+│", board.frame((50, 40), 0.01)
            )
            if counts:
                assert len({*counts.groups()}) == 1, counts[0]
                seen.add(counts[1])
        assert len(seen) > 5


# ---------------------------------------------------------------- a change of members


def test_a_join_keeps_every_token_named_and_compares_its_share_of_copies_with_hash_mod_n(board):
    board.do("ring: add node n6", then=300 * MS)
    movement = board.run.session.state("ring").change().movement
    assert (movement.moved, movement.copies) == (122, 720)
    for size in (TILE, (63, 39)):
        canvas = drawn(board, "ring", size)
        assert Counter(tokens_of(canvas)) == dict.fromkeys(("n1", "n2", "n3", "n4", "n5", "+n6"), 2)
        left, right, _, _ = ring_box(canvas)
        assert right - left > 0.5 * size[0], "the ring fills its tile"
    board.do(then=1_000 * MS)
    for size in (TILE, (63, 39)):
        assert re.search(rf"17% .*moved.*\n.*mod n: {movement.by_modulo / 720:.0%}", text_of(board, "ring", size))


@pytest.mark.slow
@pytest.mark.parametrize(("name", "sign"), [("ring-node-joins", "+"), ("ring-node-leaves", "-")])
def test_a_change_has_three_beats_and_names_the_keys_that_really_move(name, sign):
    with played(name) as board:
        board.do(then=900 * MS)
        before = {node: set(state.storage.keys) for node, state in states(board).items()}

        def signs(size):
            found = (
                re.fullmatch(r"([•○●]?)(\w+)([•○●]?)", text) for _, text in labels(drawn(board, "ring", size), "item")
            )
            return {each[2]: each[1] + each[3] for each in found if each and each[1] + each[3]}

        step_until(board, lambda: any(each.ring.coming for each in states(board).values()))
        assert tokens_of(drawn(board, "ring", HIGH)).count(f"{sign}n4") == 2
        assert set(signs(LOW).values()) == {"•"}
        assert not thick(board)
        step_until(board, lambda: all(each.ring.coming for each in states(board).values()))
        assert "Only keys on the thick arcs, before n4's tokens, move." in words(board, LOW)
        state = states(board)["n1"]
        spans = [span for span, _, _ in differences(state.ring.members, state.ring.coming, state.settings)]
        places = [[int((place + off) % 1 * 2**64) for off in (-0.02, 0, 0.02)] for place in thick(board)]
        assert all(any(span.has(each) for span in spans for each in near) for near in places)
        assert all(any(span.has(each) for near in places for each in near) for span in spans)
        marked = {key for key, each in signs(LOW).items() if each == "○"}
        step_until(board, lambda: board.run.session.state("ring").copies[0] == 1)
        assert "cat, ham and pig must move" in words(board, LOW)
        assert Counter(signs(HIGH).values()) == {"●": 1, "○": 2, "•": 5}
        board.do(then=2_000 * MS)
        moved = {
            key for node, state in states(board).items() for key in set(state.storage.keys) - before.get(node, set())
        }
        for size in (LOW, LESSON, HIGH):
            assert {key for key, each in signs(size).items() if each == "●"} == moved == marked == {"cat", "ham", "pig"}
            assert len(signs(size)) == 8
        assert "Others stayed: their walk misses n4." in words(board, LOW)
        for size in (LESSON, HIGH):
            why = "ends before it meets" if sign == "+" else "never met"
            assert f"The other 5 keys stayed: their walk {why} n4." in words(board, size)


@pytest.mark.slow
def test_hash_mod_n_is_a_row_of_buckets_with_their_real_owners():
    with played("two-designs-ring-and-buckets") as board:
        board.do(then=900 * MS)
        old = states(board, "modulo")["n1"].hash_ring
        board.do(then=2_000 * MS)
        new = states(board, "modulo")["n1"].hash_ring
        rows = ["".join(each.owner_of_range(number)[-1] for number in range(24)) for each in (old, new)]
        text = text_of(board, "modulo", TILE)
        assert f"mod 3 {rows[0]}\nmod 4 {rows[1]}\n" in text
        assert text.count("↑") == sum(a != b for a, b in zip(*rows, strict=True)) == 18
        assert "18 of 24 buckets changed owner." in text
        for size in SIZES:
            assert not re.search("ring|token|walk|arc|⣿", text_of(board, "modulo", size))


def test_a_key_is_shown_whose_replicas_own_no_bucket(tmp_path):
    path = tmp_path / "one.toml"
    cluster = '[cluster]\nservices = ["ring"]\nring = { placement = "modulo", buckets = 1 }\n'
    path.write_text(f'title = "One bucket"\nsteps = "put x 1 --w 3"\n{cluster}', encoding="utf-8")
    with played(str(path)) as board:
        board.do(then=100 * MS)
        assert "◉ x lives on n1✓ n2✓ n3✓" in text_of(board, "ring", TILE)


@pytest.mark.parametrize(("size", "marks"), [(SMALL_TILE, ["n3╳"]), (TILE, ["n3 ■"])])
def test_a_partition_marks_the_nodes_that_are_cut_off_and_the_ring_stays_in_place(board, size, marks):
    def circle():
        return {each[:2] for each in drawn(board, "ring", size).marks.targets if each.kind == "item"}

    before = circle()
    board.do("isolate n3")
    assert re.findall(r"(n\d(?:╳| ■(?=.*cut off)))", text_of(board, "ring", size)) == marks
    assert circle() == before


def test_the_countdown_to_a_removal_is_one_phrase_about_the_future():
    with alone("ring") as board:
        board.do("kill n3", then=2_000 * MS)
        seconds = board.run.session.state("ring").eviction.seconds
        assert f"removing n3 in {seconds} s" in text_of(board, "ring", HIGH)
        assert re.search(rf"removing n3.*\n.* in {seconds} s", text_of(board, "ring", TILE))


@pytest.mark.slow
async def test_a_lesson_counts_many_keys_and_says_what_a_change_has_made_of_them():
    ring = 'hash = "murmur3", n = 1, r = 1, w = 1, preloaded_keys = 300, virtual_nodes = 1'
    cluster = f'[cluster]\nservices = ["ring"]\nnodes = 3\nring = {{ {ring} }}\n'
    body = "```setup\nadd node n4\nwait 1s\n```\n```show\nhide table captions\n```\nLook.\n"
    async with reading(written(body, cluster)) as reader:
        rows = re.findall(r"(n\d) +1 token, (\d+) keys(?: \(was (\d+)\))?", reader.picture)
    assert rows == [("n1", "101", "224"), ("n2", "55", ""), ("n3", "21", ""), ("n4", "123", "0")]
