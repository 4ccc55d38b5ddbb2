"""An error is reported on one line with place, line, column, and the nearest valid word."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from playground.io.errors import BadInput
from playground.language import COMMANDS, Names, parse, parse_condition, parse_step

NAMES = Names(("n1", "n2", "n3", "c1"), ("raft",))


def told(text: str) -> str:
    with pytest.raises(BadInput) as caught:
        parse(text, "story.toml", 12, NAMES)
    return str(caught.value)


def mistake_in(text: str) -> str | None:
    try:
        parse(text)
    except BadInput as mistake:
        return str(mistake)
    return None


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ("kil n3", 'column 1: unknown command "kil"; did you mean "kill"?'),
        ("kill n9", 'column 6: unknown node "n9"; did you mean "n3"?'),
        ("kill majorty", 'column 6: unknown node "majorty"; did you mean "majority"?'),
        ("kill leeder(raft)", 'column 6: unknown role "leeder"; did you mean "leader"?'),
        ("kill leader(rft)", 'column 13: unknown service "rft"; did you mean "raft"?'),
        ("get x on n33", 'column 10: unknown node "n33"; did you mean "n3"?'),
        ("disk n2 slo", 'column 9: unexpected "slo"; did you mean "slow"?'),
        ("partition n1 |", "column 15: unexpected end of line; expected a name"),
        ("cut n1", 'column 1: cut requires two endpoints, as in "cut n1 n2"'),
        ("load 0", "column 6: the load factor must be from 0.0001 to 100, not 0"),
        ("cut n1 ->", 'column 10: unexpected end of line; expected a name, "all", "any", "majority"'),
        ("lose n1 -> n2 120%", "column 15: 120% exceeds the maximum of 100%"),
        ("lose n1 -> n2 0.2", "column 15: expected a percentage, not 0.2; did you mean: lose n1 -> n2 20%"),
        ("slow-node n1 4", "column 14: 4 needs a unit (4ms, 4s or 4min)"),
        ("put x 1 --w", "column 9: --w needs a value, such as 1"),
        ("produce orders k v --acks", "column 20: --acks needs a value, such as all"),
        ("produce orders k v --akcs all", 'column 20: unknown flag --akcs; did you mean "--acks"?'),
        ("put on c1 x 1", 'column 5: "on CLIENT" must come last in a request, as in "put x 1 on c1"'),
        ("wait 3s", 'column 1: "wait" is a scenario step, not a command'),
        ("delay n1 -> n2 1.5us", "column 16: 1.5us is too precise; the resolution is 1us"),
        ("drift n1 +600000ppm", "column 10: +600000ppm is out of range"),
        ('put x "\\q"', 'column 7: "\\q" contains an invalid JSON escape sequence'),
        ("put x 1 --w 0", "column 13: --w must be at least 1, not 0"),
        ("put x 1 --r 2", "column 9: put does not accept --r; valid flags: --n and --w"),
        ("delete x --r 2", "column 10: delete does not accept --r; valid flags: --n and --w"),
        ("get x --w 1", "column 7: get does not accept --w; valid flags: --n and --r"),
        ("get x --r 1 --r 2", "column 13: --r is specified twice"),
        ("weight n1 0", "column 11: a weight must be above 0 (from 0.001 to 1000), not 0"),
        ("weight n1 -2", "column 11: a weight must be above 0"),
        ("add node n6 --weight 0", "column 22: a weight must be above 0"),
        ("remove node n9", 'column 13: unknown node "n9"; did you mean "n3"?'),
        ("remove nod n1", 'column 8: unexpected "nod"; did you mean "node"?'),
        ("kill replica(x)", "column 6: wrong number of arguments for replica; usage: replica(KEY, NUMBER)"),
        ("kill replica(x, 0)", "column 17: replicas are numbered from 1, not 0"),
        ("kill owner(x, 2)", "column 15: wrong number of arguments for owner; usage: owner(KEY)"),
        ("kill ownr(x)", 'column 6: unknown role "ownr"; did you mean "owner"?'),
        ('kill leader("raft")', "column 13: leader takes a service name; usage: leader(SERVICE)"),
        ('file put ""', 'column 10: "" is not a file path'),
        ("file pot x", 'column 6: unexpected "pot"; did you mean "put"?'),
        ("kill n1 @", "column 9: unexpected character '@'"),
        ("", "column 1: the command is empty"),
    ],
)
def test_a_mistake_names_its_column_and_what_may_have_been_meant(text: str, sentence: str) -> None:
    assert told(text).startswith(f"story.toml, line 12, {sentence}")


@pytest.mark.parametrize("verb", ["pause", "resume"])
def test_the_message_for_a_bare_pause_says_that_it_needs_a_node(verb: str) -> None:
    assert f'a name, "all", "any", "majority", "minority", "random", "rest" or "zone", as in "{verb} n2"' in told(verb)


def test_the_message_for_a_misspelt_step_suggests_the_nearest() -> None:
    with pytest.raises(BadInput, match='unknown command "evry"; did you mean "every"'):
        parse_step("evry 5s for 3s heal")


def test_the_message_for_a_wrong_question_shows_its_form() -> None:
    with pytest.raises(BadInput, match=r"column 1: wrong number of arguments for up; usage: up\(NODE\)"):
        parse_condition("up(n1, n2)")


def test_the_message_for_an_unknown_question_suggests_the_nearest() -> None:
    with pytest.raises(BadInput, match='unknown function "comit"; did you mean "commit"'):
        parse_condition("comit(raft) > 3")


@pytest.mark.slow
@given(st.text() | st.sampled_from([each.example for each in COMMANDS]).map(lambda text: text[: len(text) * 2 // 3]))
def test_whatever_is_typed_is_a_command_or_a_single_line_error(text: str) -> None:
    mistake = mistake_in(text)
    assert mistake is None or mistake.startswith("console, line 1, column ")
    assert mistake is None or "\n" not in mistake.replace(text, "")
