"""Every documented sentence can be parsed, and written sentences are read back as the same value."""

from __future__ import annotations

import re

import pytest
from hypothesis import given
from hypothesis import strategies as st

from algorithms import kv
from nodes import faults
from playground.language import (
    COMMANDS,
    QUESTIONS,
    STEPS,
    Names,
    parse,
    parse_condition,
    parse_step,
    write_command,
    write_condition,
    write_step,
)
from playground.language.faults import DESCRIPTIONS
from playground.language.grammar import keywords, literals
from playground.language.table import BUILT_IN
from playground.model.conditions import (
    Both,
    Call,
    Condition,
    Constant,
    Either,
    Negation,
    ValueComparison,
    Word,
)
from playground.model.steps import (
    After,
    At,
    Changes,
    Every,
    Expect,
    ExpectFor,
    Let,
    Now,
    Show,
    Step,
    StepAction,
    Wait,
    WaitUntil,
    introduced,
)
from playground.model.values import (
    Ask,
    Calm,
    Choice,
    Command,
    HealAll,
    InRole,
    Named,
    OnLinks,
    OnMessage,
    OnNodes,
    OnPoint,
    Partition,
    PlaceSelector,
    Reach,
    SetLoad,
    Some,
)
from playground.systems.replicated.language.verbs import Members, Transfer
from playground.systems.ring.language.verbs import AddNode, Delete, GetFile, PutFile, RemoveNode, SetWeight

# ---------------------------------------------------------------- values for properties

names = st.sampled_from(("n1", "n2", "n3", "c1", "old-leader", "it"))
services = st.sampled_from(("raft", "paxos"))
kinds = st.sampled_from([each for each in Choice if each is not Choice.EVERYONE])
places = st.builds(PlaceSelector, st.sampled_from(("owner", "outsider")), st.text()) | st.builds(
    PlaceSelector, st.just("replica"), st.text(), st.integers(1, 9)
)
who = (
    st.builds(Named, names)
    | st.builds(InRole, st.sampled_from(BUILT_IN.roles), services)
    | st.builds(Some, kinds)
    | places
)
groups = st.lists(who, min_size=1, max_size=4).map(tuple)
ends = groups | st.just((Some(Choice.EVERYONE),))
times = st.integers(0, 10**12)
shares = st.floats(0, 1)
latencies = (
    st.builds(faults.Constant, times)
    | st.tuples(times, times).map(lambda two: faults.Uniform(min(two), max(two)))
    | st.builds(faults.Exponential, times, times)
)
arguments_of_nodes = {
    "slow-node": st.tuples(st.none() | times),
    "skew": st.tuples(st.integers(-(10**9), 10**9)),
    "drift": st.tuples(st.integers(-500_000, 500_000)),
    "disk slow": st.tuples(times),
    "fire": st.tuples(st.text(), st.none() | services),
    "postpone": st.tuples(st.text(), st.none() | services, times),
    "stop": st.tuples(services),
    "start": st.tuples(services),
}
arguments_of_links = {
    "slow": st.tuples(times),
    "delay": st.tuples(st.none() | latencies),
    "lose": st.tuples(shares),
    "duplicate": st.tuples(shares),
    "reorder": st.tuples(shares, times),
    "limit": st.tuples(st.integers(1, 10**10), st.integers(0, 10**7)) | st.just((0, 65_536)),
}


def arguments(subject, fault, varied):
    """A fault that `varied` does not list gets the arguments of its example."""
    if fault in varied:
        return varied[fault]
    (example,) = (parse(each.example) for each in DESCRIPTIONS if (each.subject, each.name) == (subject, fault))
    return st.just(example.arguments)


def faults_on(subject):
    return sorted(each.name for each in DESCRIPTIONS if each.subject == subject)


on_nodes = st.sampled_from(faults_on("nodes")).flatmap(
    lambda fault: st.builds(OnNodes, st.just(fault), groups, arguments("nodes", fault, arguments_of_nodes))
)
on_links = st.sampled_from(faults_on("links")).flatmap(
    lambda fault: st.builds(
        OnLinks,
        st.just(fault),
        ends,
        ends,
        st.booleans(),
        arguments("links", fault, arguments_of_links),
        st.sampled_from(("", "AppendEntries")),
    )
)
on_messages = st.sampled_from(faults_on("MESSAGE")).flatmap(
    lambda fault: st.builds(
        OnMessage, st.just(fault), st.integers(0, 10**9), arguments("MESSAGE", fault, {"delay": st.tuples(times)})
    )
)
on_points = st.builds(
    OnPoint,
    who,
    st.sampled_from(("receives", "sends", "saves", "syncs")),
    st.text(),
    on_nodes | on_links | st.just(HealAll()),
    st.booleans(),
)
whole = st.integers(-(2**63), 2**63 - 1)
values = st.none() | st.booleans() | whole | st.floats(allow_nan=False, allow_infinity=False) | st.text()
weights = st.floats(0.001, 1_000)
paths = st.text().filter(lambda text: "\0" not in text)
requests = (
    st.builds(kv.Put, st.text(), values)
    | st.builds(kv.Get, st.text())
    | st.builds(kv.CompareAndSet, st.text(), values, values)
    | st.builds(kv.Append, st.text(), st.text())
    | st.builds(Transfer, who)
    | st.builds(Members, groups)
    | st.builds(AddNode, st.sampled_from(("n6", "A")), weights)
    | st.builds(RemoveNode, who)
    | st.builds(SetWeight, who, weights)
    | st.builds(PutFile, paths, st.text(), st.just("") | st.text("0123456789abcdef", min_size=64, max_size=64))
    | st.builds(GetFile, st.text())
)
some = st.integers(0, 9)
reaching = st.builds(
    Ask, st.builds(kv.Get, st.text()), st.none() | names, st.none() | services, st.builds(Reach, some, some)
) | st.builds(
    Ask,
    st.builds(kv.Put, st.text(), values) | st.builds(Delete, st.text()),
    st.none() | names,
    st.none() | services,
    st.builds(Reach, n=some, w=some),
)
commands: st.SearchStrategy[Command] = (
    on_nodes
    | on_links
    | on_messages
    | on_points
    | st.builds(Partition, st.lists(groups, min_size=2, max_size=4).map(tuple))
    | st.just(HealAll())
    | st.just(Calm())
    | st.builds(SetLoad, st.floats(0.01, 100))
    | st.builds(Ask, requests, st.none() | names, st.none() | services)
    | reaching
)
constants = st.builds(Constant, st.booleans() | whole | st.floats(0, 10**6) | st.text())
calls = st.builds(
    Call, st.sampled_from(BUILT_IN.roles), st.builds(Word, services).map(lambda word: (word,))
) | st.sampled_from((Call("answer", ()), Call("file", (Word("report"),)), Call("holds", (Word("n1"), Constant("a b")))))
terms = st.builds(Word, names) | constants | calls
conditions: st.SearchStrategy[Condition] = st.recursive(
    terms | st.builds(ValueComparison, st.sampled_from(("==", "!=", "<", "<=", ">", ">=")), terms, terms),
    lambda inner: (
        st.builds(Negation, inner)
        | st.builds(Both, st.lists(inner, min_size=2, max_size=3).map(tuple))
        | st.builds(Either, st.lists(inner, min_size=2, max_size=3).map(tuple))
    ),
    max_leaves=6,
)
actions = st.tuples(commands, st.lists(st.builds(StepAction, commands, times), max_size=2)).map(
    lambda parts: (StepAction(parts[0]), *parts[1])
)
steps: st.SearchStrategy[Step] = (
    st.builds(Now, actions)
    | st.builds(At, times, actions)
    | st.builds(After, times, actions)
    | st.builds(Every, st.integers(1_000, 10**9), times, actions)
    | st.builds(Changes, st.builds(InRole, st.just("leader"), services) | places, actions, st.booleans())
    | st.builds(Wait, times)
    | st.builds(WaitUntil, conditions, times)
    | st.builds(Expect, conditions)
    | st.builds(ExpectFor, conditions, times)
    | st.builds(Let, names, who)
    | st.builds(Show, calls | st.just(Word("holdings")), st.text())
)


@pytest.mark.slow
@given(commands)
def test_a_command_that_was_written_reads_as_the_same_command(command: Command) -> None:
    assert parse(write_command(command)) == command


@pytest.mark.slow
@given(conditions)
def test_a_condition_that_was_written_reads_as_the_same_condition(condition: Condition) -> None:
    assert parse_condition(write_condition(condition)) == condition


@pytest.mark.slow
@given(steps)
def test_a_step_that_was_written_reads_as_the_same_step(step: Step) -> None:
    assert parse_step(write_step(step)) == step


# ---------------------------------------------------------------- the tables of help


@pytest.mark.parametrize("example", [each.example for each in COMMANDS])
def test_every_example_of_a_command_is_one(example: str) -> None:
    assert parse(write_command(parse(example))) == parse(example)


@pytest.mark.parametrize("example", [each.example for each in STEPS])
def test_every_example_of_a_step_is_one(example: str) -> None:
    assert parse_step(write_step(parse_step(example))) == parse_step(example)


@pytest.mark.parametrize("example", [each.example for each in QUESTIONS])
def test_every_example_of_a_question_is_one(example: str) -> None:
    assert parse_condition(write_condition(parse_condition(example))) == parse_condition(example)


def test_every_verb_of_the_grammar_has_its_help() -> None:
    helped = {each.verb for each in (*COMMANDS, *STEPS) if not each.form.startswith("SERVICE: ")}
    begins = {"then", "within", "until", "from", "of", "by", "queue", "on", "and", "or", "not", "as", "node"}
    points = {"receives", "sends", "saves", "syncs", "changes"}
    states = {"exponential", "true", "false", "null"}
    states |= {word for each in DESCRIPTIONS for word in re.findall("[a-z][a-z-]*", each.usage)} - helped
    selectors = {"random", "majority", "minority", "rest", "all", "any", "but", "zone"}
    second = {"alter", "cancel", "down", "begin", "commit", "abort", "session", "enter", "check", "records"}
    second |= {"consumer", "consumers", "nodes", "partitions", "offset"}
    assert keywords() - points - begins - states - selectors - second == helped


def test_signs_are_no_keywords() -> None:
    assert "|" in literals().values()
    assert "|" not in keywords()


# ---------------------------------------------------------------- single sentences


def test_several_nodes_are_separated_by_spaces() -> None:
    assert parse("kill n1 n2") == OnNodes("kill", (Named("n1"), Named("n2")))


def test_a_node_in_two_groups_is_a_bridge() -> None:
    assert parse("partition n1 n2 n3 | n3 n4 n5") == Partition(
        ((Named("n1"), Named("n2"), Named("n3")), (Named("n3"), Named("n4"), Named("n5")))
    )


def test_arrows_need_no_spaces() -> None:
    assert parse("cut n1->n2") == parse("cut n1 -> n2")
    assert parse("cut n1--n2") == parse("cut n1 -- n2")


def test_names_may_have_hyphens() -> None:
    assert parse("cut my-node -- n-2") == OnLinks("cut", (Named("my-node"),), (Named("n-2"),), True)


def test_a_word_is_a_text_and_a_number_is_a_number() -> None:
    assert [parse(f"put x {text}").request for text in ("hello", '"1"', "1", "1.5", "true", "null")] == [  # type: ignore[union-attr]
        kv.Put("x", value) for value in ("hello", "1", 1, 1.5, True, None)
    ]


def test_what_is_appended_is_always_text() -> None:
    assert parse("append x 1") == Ask(kv.Append("x", "1"))


def test_a_service_precedes_a_request_and_a_client_follows_it() -> None:
    assert parse("raft: get x on c2") == Ask(kv.Get("x"), "c2", "raft")


def test_a_number_sign_with_digits_is_a_message_and_all_else_a_comment() -> None:
    assert parse("drop #48") == OnMessage("drop", 48)
    assert parse("kill n1 # 48 is too late") == parse("kill n1 #48th try") == parse("kill n1")


def test_a_comment_ends_a_line() -> None:
    assert parse("kill n1  # the leader") == parse("kill n1")


def test_and_binds_tighter_than_or_and_not_tightest() -> None:
    up = [Call("up", (Word(f"n{number}"),)) for number in (1, 2, 3)]
    assert parse_condition("up(n1) or not up(n2) and up(n3)") == Either((up[0], Both((Negation(up[1]), up[2]))))


def test_a_chain_of_actions_has_its_delays() -> None:
    assert parse_step("every 5s for 60s kill random then restart it after 2s") == Every(
        5_000_000,
        60_000_000,
        (
            StepAction(OnNodes("kill", (Some(Choice.RANDOM),))),
            StepAction(OnNodes("restart", (Named("it"),)), 2_000_000),
        ),
    )


# ---------------------------------------------------------------- rings


def test_a_flag_needs_its_number_and_a_node_may_be_called_like_one() -> None:
    assert parse("put x 1 --n 3 --w 2") == Ask(kv.Put("x", 1), reach=Reach(3, 0, 2))
    assert parse("cut a--n") == parse("cut a -- n")
    assert parse("slow a--n 200ms") == parse("slow a -- n 200ms")


def test_flags_may_stand_in_any_order() -> None:
    assert parse("get x --r 1 --n 3 on c1") == parse("get x --n 3 --r 1 on c1")


def test_the_input_of_a_run_is_a_word_and_a_file_of_that_name_is_quoted() -> None:
    assert parse("file put input") == Ask(PutFile(""))
    assert parse('file put "input"') == Ask(PutFile("input"))
    for path in ("/tmp/report.pdf", "./a", "../b.txt", "~/c", "README.md", "docs/screen.svg"):
        assert parse(f"file put {path} as r") == Ask(PutFile(path, "r"))


def test_a_digest_follows_the_name() -> None:
    digest = "0a" * 32
    assert parse(f'file put "a b" as c sha256 {digest}') == Ask(PutFile("a b", "c", digest))


def test_a_key_may_look_like_a_digest() -> None:
    key = "ab" * 32
    assert parse(f"get {key}") == Ask(kv.Get(key))


def test_a_node_that_is_added_is_known_to_the_rest_of_the_line_and_to_later_lines() -> None:
    names = Names(("n1", "c1"), ("ring",))
    step = parse_step("add node n6 then kill n6 after 2s", names=names)
    assert introduced(step) == ("n6",)
    assert introduced(parse_step("let old = n1")) == ("old",)
    assert introduced(parse_step("kill n1")) == ()


def test_a_selector_of_a_place_takes_any_key() -> None:
    assert parse('kill replica("a b", 2)') == OnNodes("kill", (PlaceSelector("replica", "a b", 2),))
