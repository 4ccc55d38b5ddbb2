"""A node that is paused, a client that is down and the last node of a large cluster are as plain as any other."""

import re
from contextlib import closing

import pytest
from helpers.screen.boards import LOOK, Watched, alone
from helpers.screen.hunting import spec_of
from helpers.tiers import cases

from algorithms.placement.ring import Member
from algorithms.ring.table import placement
from playground.config.variation import varied
from playground.systems.ring.movement import shares_of


def test_each_token_of_a_paused_node_has_its_sign():
    with alone("ring") as board:
        board.view.tiles = ("ring", "ring")  # Side by side, the picture is the calm one.
        board.do("pause n2")
        tokens = board.run.session.spec.services[0].settings.virtual_nodes
        assert board.text("ring").count(f"{LOOK.glyphs.frozen}n2") == tokens


@pytest.mark.parametrize(("fault", "sign"), [("kill", "✕"), ("pause", LOOK.glyphs.frozen)])
def test_the_sign_of_a_client_does_not_touch_the_name_before_it(fault, sign):
    with alone("ring") as board:
        board.do(f"{fault} app2")
        assert f"app1 {sign}app2" in board.text("machines", (80, 4))
        assert f"app1 {sign}app2" in board.text("tabs", (120, 1))


@pytest.mark.parametrize("count", range(5, 16))
def test_each_node_owns_more_than_half_and_less_than_twice_an_equal_share(count):
    members = tuple(Member(f"n{number}") for number in range(1, count + 1))
    shares = shares_of(placement(members, spec_of("ring", ()).services[0].settings))
    assert all(0.5 < share * count < 2 for share in shares.values())


@pytest.mark.parametrize("count", cases(quick=[12], slow=[25]))
def test_the_row_above_a_zoom_names_or_counts_every_server(count):
    with closing(Watched(varied(spec_of("ring", ()), [f"nodes={count}"]))) as board:
        board.view.node = f"n{count}"
        board.do("partition n1 n2 n3 | rest", "kill n2")
        row = board.text("tabs", (80, 1))
    names = re.findall(r"n\d+", row)
    assert board.view.node in names
    hidden = count - len({*names})
    assert f"+{hidden} more" in row if hidden else "more" not in row
