"""A keyword is a name as well, so that a new verb changes the meaning of no file."""

from __future__ import annotations

import re

import pytest

from playground.io.errors import BadInput
from playground.language import COMMANDS, STEPS, Names, complete_word, parse, parse_step, write_step
from playground.language.grammar import keywords, lexed, literals, parser
from playground.language.keywords import RESERVED, classify_keywords
from playground.language.parser_tables import grammar, make_parser
from playground.model.spec import Spec, service_of

FREE = sorted(keywords() - set(RESERVED))
PLAIN = "zzz"
"""A name that is no keyword."""


def assert_reads_as_a_name(line, word):
    """The line means the same with `word` in it as with any other name, also after it was written and read again."""
    step = parse_step(line.replace(PLAIN, word))
    assert repr(step) == repr(parse_step(line)).replace(PLAIN, word), line.replace(PLAIN, word)
    assert parse_step(write_step(step)) == step


def test_the_reserved_words_are_frozen():
    frozen = "all random majority minority rest but of on then refused corrupt cancel stop true false null"
    assert list(RESERVED) == frozen.split()


@pytest.mark.slow
@pytest.mark.parametrize(
    "line",
    ["put zzz 1", "delete zzz", "produce zzz zzz 1", "topic create zzz", "group zzz add c1 zzz", "kill owner(zzz)"],
)
def test_every_keyword_is_a_key_a_topic_and_a_group(line):
    for word in sorted(keywords() - ({"on", "then", "refused"} if line.endswith("c1 zzz") else set())):
        assert_reads_as_a_name(line, word)


@pytest.mark.slow
@pytest.mark.parametrize(
    "line",
    [
        "put x zzz on zzz",
        "consume zzz zzz --group zzz",
        "kill zzz zzz then restart zzz zzz after 1s",
        "disk zzz zzz ok",
        "zzz: get x",
        "expect role(zzz, zzz) == zzz",
    ],
)
def test_every_keyword_that_is_not_reserved_is_a_value_a_node_and_a_service(line):
    for word in FREE:
        assert_reads_as_a_name(line, word)


@pytest.mark.slow
def test_no_keyword_can_be_mistaken_for_a_name_in_any_example():
    """A name is put in the place of each word, and behind it. The keywords that fit in that place are tried there."""
    tried = 0
    for example in dict.fromkeys(each.example for each in (*COMMANDS, *STEPS)):
        tokens, _ = lexed(example)
        interactive = parser().parse_interactive("", start="step")
        for token in classify_keywords(parser(), tokens, "step").tokens:
            interactive.feed_token(token)
            rivals = [literals()[each] for each in interactive.choices() if literals().get(each) in FREE]
            before, rest = example[: token.end_pos], example[token.end_pos :]
            lines = (f"{before} {PLAIN}{rest}", before + re.sub(r"^(\W*)[\w-]+", rf"\1{PLAIN}", rest))
            for line in (each for each in lines if rivals and token != ":" and is_sentence(each)):
                for word in rivals:
                    assert_reads_as_a_name(line, word)
                    tried += 1
    assert tried > 100


def is_sentence(line):
    try:
        parse_step(line)
    except BadInput:
        return False
    return PLAIN in line


@pytest.mark.slow
def test_a_new_verb_takes_no_name_away():
    later = make_parser(
        grammar().replace("?client_request: ", '?client_request: "scan" key | "get" "range" key key | ')
    )
    for line in ("put scan range", "get range", "scan: get range", "kill scan"):
        tokens = classify_keywords(later, list(later.lex(line)), "command").tokens
        assert {each.type for each in tokens if each in ("scan", "range")} == {"NAME"}


@pytest.mark.parametrize("word", RESERVED)
def test_a_reserved_word_is_a_keyword_where_that_fits_and_a_name_in_quotes(word):
    tokens = classify_keywords(parser(), lexed(RESERVED[word])[0], "step").tokens
    assert next(each for each in tokens if each == word).type != "NAME"
    for line in (f'consume "{word}"', f'put x "{word}"', f'kill "{word}"'):
        step = parse_step(line)
        assert repr(step) == repr(parse_step(line.replace(f'"{word}"', PLAIN))).replace(PLAIN, word)
        assert parse_step(write_step(step)) == step


@pytest.mark.parametrize("line", ["consume stop orders", "create /a on", "consume orders then"])
def test_the_error_says_to_quote_a_reserved_word(line):
    with pytest.raises(BadInput, match=r'is a reserved word, so quote it to use it as a name: "(stop|on|then)"'):
        parse_step(line)


def test_null_is_not_compared_as_if_it_were_a_text():
    with pytest.raises(BadInput, match="null is a reserved word and cannot be compared; quote it"):
        parse_step("expect value(x) == null")


def test_a_mistake_behind_a_keyword_that_is_a_name_is_the_one_reported():
    with pytest.raises(BadInput, match="column 10: unexpected end of line"):
        parse("put start")
    with pytest.raises(BadInput, match='column 16: unknown node "c9"'):
        parse("put start 1 on c9", names=Names(("c1",), ("raft",)))


@pytest.mark.slow
def test_a_long_line_of_words_with_two_readings_is_refused_without_trying_every_combination():
    with pytest.raises(BadInput, match='unexpected "'):
        parse("disk " + "ok slow " * 2_000 + "|")


def test_completion_goes_on_behind_a_keyword_that_is_a_name():
    line = "put start 1 on "
    assert complete_word(line, len(line), Spec(("n1",), ("c1",), (service_of("raft"),))) == ["c1"]
