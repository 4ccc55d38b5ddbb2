"""The layout of the dashboard, the sides of a partition, and the time of animations."""

import math
from itertools import combinations

import pytest

from playground.cluster.commands.topology import Cut, Side
from playground.cluster.commands.topology import arrange as topology
from tui.dashboard.layout import most_tiles, usual_tiles
from tui.dashboard.picture import Viewpoint
from tui.dashboard.regions import regions
from tui.frame.screen_time import Glide, ScreenTime

SERVERS = ("n1", "n2", "n3", "n4")


def both_ways(ones, others):
    return {pair for one in ones for other in others for pair in ((one, other), (other, one))}


@pytest.mark.parametrize("size", [(80, 22), (99, 28), (120, 34), (200, 58), (300, 40)])
@pytest.mark.parametrize("tour", [None, ("word " * 40, "x: kill n1.")])
def test_the_parts_cover_the_screen_without_overlap(size, tour):
    for tiles in range(1, min(8, most_tiles(*size)) + 1):
        placed = regions(*size, Viewpoint(tuple(map(str, range(tiles))), tour=tour))
        assert sum(each.area for each in placed.values()) == size[0] * size[1]
        assert not any(one.intersection(other).area for one, other in combinations(placed.values(), 2))
        assert sum(name.startswith("tile") for name in placed) == tiles


def test_three_tiles_fit_the_smallest_screen_and_five_a_large_one():
    assert (usual_tiles(80, 21, True), usual_tiles(120, 34, True), usual_tiles(200, 58, False)) == (3, 3, 3)
    assert usual_tiles(200, 58, is_scenario=True) >= 5


def test_a_client_stands_on_the_side_that_it_reaches():
    blocked = both_ways(["n2", "c1"], ["n1", "n3", "n4"]) | both_ways(["c3"], SERVERS)
    found = topology(SERVERS, ("c1", "c2", "c3"), frozenset(blocked))
    assert found.sides == (Side(("n1", "n3", "n4")), Side(("n2",), ("c1",)))
    assert (found.shared, found.stranded, found.cuts) == (("c2",), ("c3",), ())


def test_a_client_that_reaches_both_sides_still_shows_its_own_cut():
    blocked = both_ways(["n2"], ["n1", "n3", "n4"]) | both_ways(["c1"], ["n3"])
    found = topology(SERVERS, ("c1",), frozenset(blocked))
    assert (found.shared, found.cuts) == (("c1",), (Cut(("n3",), ("c1",), False),))


def test_a_bridge_and_a_deaf_node_are_cuts_and_no_sides():
    bridged = topology(SERVERS, (), frozenset(both_ways(["n1", "n2"], ["n4"])))
    assert bridged.cuts == (Cut(("n1", "n2"), ("n4",), False),)
    deaf = topology(SERVERS, (), frozenset((each, "n1") for each in SERVERS[1:]))
    assert (deaf.is_split, deaf.cuts) == (False, (Cut(SERVERS[1:], ("n1",), True),))


def test_an_event_ages_with_the_frames_whatever_the_speed_and_not_while_paused():
    time = ScreenTime()
    for now in (0, 10, 20, 50_000, 50_000):
        time.advance(now, 0.25)
    time.advance(50_000, None)
    assert (time.age(15), time.age(30_000), time.age(0)) == (0.75, 0.5, math.inf)


def test_nothing_that_a_jump_has_passed_is_new():
    time = ScreenTime()
    time.advance(0, 0.1)
    time.advance(5_000_000, None)
    assert time.age(4_999_000) == math.inf


def test_a_thing_glides_while_time_runs_and_is_at_its_place_in_a_still_picture():
    glide = Glide()
    glide.towards({"n1": (0.0, 0.0)}, 0.03)
    assert 0 < glide.towards({"n1": (20.0, 0.0)}, 0.03)["n1"][0] < 20
    assert glide.towards({"n1": (20.0, 0.0)}, math.inf) == {"n1": (20.0, 0.0)}
