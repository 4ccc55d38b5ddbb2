"""Which causes of one trouble are told, and for which time."""

import pytest

from playground.health.phases import Phases

TENTH = 100_000


def told(looks, main, with_first=False):
    """`looks` has a letter for each tenth of a second. Returns each phase's cause and its end, in tenths."""
    phases = Phases()
    for number, cause in enumerate(looks):
        phases.add(cause.strip(), number * TENTH)
    return [(phase.cause, phase.until // TENTH) for phase in phases.told(main, with_first)]


@pytest.mark.parametrize(
    ("looks", "main", "phases"),
    [
        ("a" * 30, "a", []),
        ("a" * 30 + "b" * 20, "a", [("a", 29), ("b", 49)]),
        ("a" * 30 + "x" * 3 + " " * 3 + "a" * 30, "a", []),
        ("x" * 3 + "a" * 30, "a", []),
        ("a" * 300 + "b" * 20, "a", []),
        ("aabb" * 30, "a", []),
    ],
)
def test_a_cause_is_told_for_its_own_time_unless_it_only_passes(looks, main, phases):
    assert told(looks, main) == phases


def test_a_trigger_is_told_however_short_it_was():
    assert told("x" * 3 + "a" * 30, "a", with_first=True) == [("x", 2), ("a", 32)]


def test_causes_that_differ_only_in_what_their_words_leave_out_are_one_phase():
    phases = Phases()
    for number, cause in enumerate("a" * 20 + "A" * 20 + "b" * 30):
        phases.add(cause, number * TENTH)
    assert [phase.cause for phase in phases.told("b", with_first=False, words=str.lower)] == ["a", "b"]
