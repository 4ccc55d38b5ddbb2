"""Wherever the cards stand, each has its cells to itself."""

import random
from collections import Counter
from itertools import combinations, product

import pytest

from playground.cluster.commands.topology import arrange
from tui.tiles.cards import layout
from tui.tiles.cards.layout import lay_out

CLIENTS = ("c1", "c2")


def servers(count):
    return tuple(f"n{number}" for number in range(1, count + 1))


def split(names, *sides, clients=CLIENTS):
    """The topology in which each of the `sides` is cut off from all other machines."""
    blocked = set()
    for side in sides:
        others = [name for name in (*names, *clients) if name not in side]
        blocked |= {*product(side, others), *product(others, side)}
    return arrange(names, clients, frozenset(blocked))


def drawn_case(chance):
    names = servers(chance.randint(1, 9))
    clients = tuple(f"c{number}" for number in range(1, chance.randint(1, 5)))
    colours = {name: chance.randrange(chance.choice((1, 2, 2, 3))) for name in (*names, *clients)}
    sides = [[name for name in colours if colours[name] == colour] for colour in (1, 2)]
    size = chance.randint(16, 120), chance.randint(3, 29)
    return size, split(names, *sides, clients=clients), clients


def check_drawn_cases(count):
    chance = random.Random(1)
    seen = Counter()
    for _ in range(count):
        (width, height), topology, clients = drawn_case(chance)
        founders = topology.servers[: chance.choice((0, 3, 5))]
        found = lay_out.__wrapped__(width, height, topology, clients, chance.random() < 0.5, founders)
        if found is None:
            continue
        seen[len(topology.sides)] += 1
        cells = Counter(product(found.walls, range(height)))
        for x, y, columns, rows in found.boxes.values():
            cells.update(product(range(x, x + columns), range(y, y + rows)))
        assert max(cells.values()) == 1, "Two things share a cell."
        assert all(0 <= x < width and 0 <= y < height for x, y in cells), "A card is out of sight."
        rooms = [
            {sum(wall < found.boxes[name].x for wall in found.walls) for name in side.servers}
            for side in topology.sides
        ]
        assert sorted(map(sorted, rooms)) == [[room] for room in range(len(topology.sides))]
    assert {1, 2, 3} <= {*seen}


def test_no_two_machines_share_a_cell_and_each_side_has_its_walls():
    check_drawn_cases(400)


@pytest.mark.parametrize("size", [(25, 9), (36, 10), (36, 11), (36, 13), (63, 18)])
def test_cards_keep_clear_of_the_wall_at_the_usual_sizes(size):
    found = lay_out(*size, split(servers(5), ("n4", "n5")))
    (wall,) = found.walls
    assert all(box.x + box.width < wall or box.x > wall + 1 for box in found.boxes.values())


def test_cards_that_overlap_are_noticed(monkeypatch):
    monkeypatch.setattr(layout.Shape, "pitch", 1)
    monkeypatch.setattr(layout.Box, "touches", lambda *_: False)
    with pytest.raises(AssertionError, match="share a cell"):
        check_drawn_cases(400)


@pytest.mark.parametrize(("count", "size"), [(5, (24, 9)), (9, (36, 15)), (9, (62, 22))])
def test_the_default_screens_have_room_for_cards_under_any_split_in_two(count, size):
    names = servers(count)
    for minority in range(2 if count == 5 else 0, count // 2 + 1):
        assert lay_out(*size, split(names, names[:minority])) is not None, minority


@pytest.mark.parametrize("corner", ["n2", "n3"])
def test_a_wall_cuts_a_corner_off_a_lessons_triangle_without_moving_a_card(corner):
    before = lay_out(76, 15, split(servers(3)), CLIENTS).boxes
    after = lay_out(76, 15, split(servers(3), (corner, "c2")), CLIENTS, may_swap=True).boxes
    assert all(after[name] == before[name] for name in servers(3))


@pytest.mark.parametrize("size", [(30, 16), (36, 13), (41, 14), (63, 18)])
@pytest.mark.parametrize("minority", [*combinations(servers(5), 2)])
def test_a_card_leaves_its_seat_only_to_get_to_its_side_of_the_wall(size, minority):
    names = servers(5)
    seats = lay_out(*size, split(names), founders=names).boxes
    topology = split(names, minority)
    found = lay_out(*size, topology, founders=names)
    (wall,) = found.walls
    left, right = topology.sides
    staying = [name for name in left.servers if seats[name].x + seats[name].width < wall]
    staying += [name for name in right.servers if seats[name].x > wall + 1]
    assert {name: found.boxes[name] for name in staying} == {name: seats[name] for name in staying}


def test_a_new_server_takes_a_free_place():
    founders = servers(5)
    seats = lay_out(63, 18, split(founders), founders=founders).boxes
    grown = lay_out(63, 18, split(servers(6)), founders=founders).boxes
    assert grown == {**seats, "n6": grown["n6"]}
