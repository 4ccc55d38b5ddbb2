"""The names of the keeper's znodes on the screen."""

from __future__ import annotations

from tui.systems.keeper.words import short_name


def test_names_of_sequential_znodes_are_short() -> None:
    assert short_name("lock-0000000007") == "lock-0007"
    assert short_name("c1.1.3-read-0000012345") == "read-12345"
    assert short_name("n_0000000001") == "n_0001"
    assert short_name("config") == "config"
