"""Names and labels in the keeper's picture."""

from __future__ import annotations

from contextlib import closing
from types import SimpleNamespace

import pytest
from helpers.screen.boards import Watched
from helpers.screen.hunting import Hunt

from playground.scripts.files.scenario import load
from playground.systems.keeper.narration.abbreviations import short_name
from tui.systems.keeper.tile import _words


def test_names_of_sequential_znodes_are_short() -> None:
    assert short_name("lock-0000000007") == "lock-0007"
    assert short_name("c1.1.3-read-0000012345") == "read-12345"
    assert short_name("c1.1.-19-lock-0000000007") == "lock-0007"
    assert short_name("n_0000000001") == "n_0001"
    assert short_name("config") == "config"


@pytest.mark.parametrize(
    ("words", "label"),
    [
        ("has the history of epoch 2", "has history"),
        ("follows it; is at 1_4 of epoch 1", "follows it"),
        ("DIFF of 3 transactions", "DIFF"),
        ("session 0x3 has moved away", "session 0x3 h…"),
    ],
)
def test_a_label_is_whole_or_shows_that_it_is_cut(words, label):
    assert _words(SimpleNamespace(words=words)) == label


def test_an_observer_stays_one_without_a_leader_and_a_former_session_is_marked():
    with closing(Watched(load("keeper-observer").spec)) as watched:
        watched.do(then=300_000)
        watched.do("kill c1", "restart c1", then=300_000)
        assert watched.text("keeper", (80, 30)).count("abandoned") == 1
        watched.do("kill n2 n3", then=600_000)
        assert watched.text("keeper", (80, 30)).count("observer") == 2


def test_a_killed_client_has_no_connection_and_one_without_a_znode_is_last_in_the_queue():
    with closing(Watched(load("keeper-semaphore").spec)) as watched:
        for command in ("lock /l on c1", "lock /l on c2", "isolate c3", "lock /l on c3"):
            watched.do(command, then=100_000)
        assert "← c2 ← c3" in watched.text("keeper", (80, 30))
        watched.do("kill c1", then=1_000)
        assert "no connection" in watched.text("keeper", (80, 30))


@pytest.mark.parametrize(("verb", "watches"), [("get", False), ("exists", True)])
def test_only_exists_sets_a_watch_on_a_missing_znode(verb, watches):
    hunt = Hunt("keeper")
    hunt.follow(f"{verb} /missing --watch")
    hunt.run(50_000)
    assert [("sets a watch" in each.text) for each in hunt.follower.steps if "own tree" in each.text] == [watches]
