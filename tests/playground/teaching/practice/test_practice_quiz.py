"""Typed answers, the order of cases, stored progress, and the command without a screen."""

import json
import re

import pytest
from helpers.practice import KINDS
from helpers.warm import run_python
from msgspec.structs import replace

from playground.io.errors import BadInput
from playground.systems.broker.practice.assignment import Owners
from playground.systems.broker.practice.replication import WriteOutcome
from playground.teaching.lessons import names
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.progress import LessonSession
from playground.teaching.practice import progress
from playground.teaching.practice.answers import Digits, Number, OneOf, SomeOf, yes_or_no
from playground.teaching.practice.case import Case, Kind, Table
from playground.teaching.practice.catalogue import kinds_called
from playground.teaching.practice.plain import converse
from playground.teaching.practice.progress import PracticeStore, Standing
from playground.teaching.practice.quiz import Quiz

NODES = SomeOf("nodes", ("n1", "n2", "n3", "n4"), ("n1", "n3"))
KEYS = SomeOf("keys", ("A", "F", "U"), ("A", "U"))
VALUE = OneOf({"red": ("own",), "green": (), "white": ()}, "red")
VOTE = yes_or_no(False, yes=("granted",), no=("refused",))
PROMISE = OneOf({"empty": ("not value",), "value": (), "reject": ()}, "empty")
GROUP = Owners(("c1", "c3"), {"A0": "c1", "A1": "c1", "B0": "c3"})


@pytest.mark.parametrize(
    ("answer", "right", "wrong", "unreadable"),
    [
        (yes_or_no(False), ["n", "No.", " NO ", "no, it does not"], ["y", "Yes"], ["maybe", "yes no", "1"]),
        (VALUE, ["Red", "r", "its own"], ["green"], ["blue", "red or green", "not red"]),
        (NODES, ["n3 n1", "N1, N3", "n1 and n3", "3,1", "13", "{n1;n3}", "n1n3"], ["n1", "none", "all"], ["n9", ","]),
        (VOTE, ["not granted", "It isn't granted", "refused"], ["granted", "not refused"], ["not that it is granted"]),
        (PROMISE, ["no value", "a promise without a value"], ["with a value"], ["it doesn't reject"]),
        (NODES, ["n3@67 n1@2", "n1 at 4 and n3 at 12", "nodes 1 and 3"], ["n1@3", "no one"], ["@3", "not n2"]),
        (Number("an index", 4, before=2), ["4"], ["unchanged", "it stays the same"], ["not the same"]),
        (Digits("terms", (1, 3), before=(1, 3)), ["Unchanged.", "no change", "it doesn't change"], [], ["same and 4"]),
        (WriteOutcome(False, (5,)), ["not acknowledged, 5", "no offset 5"], ["acked, 5", "yes, no records"], ["not 5"]),
        (KEYS, ["u a", "A and U", "au"], ["a f u"], ["b", "1"]),
        (Number("an index", 4), ["4", "index 4", "up to 4."], ["5"], ["four", "4 5", "9" * 5000]),
        (Digits("terms", (1, 1, 3)), ["1 1 3", "113", "[1, 1, 3]"], ["1 3 1", "1 1"], ["same", "-"]),
        (
            WriteOutcome(True, (4, 5, 6)),
            ["yes 4 5 6", "Y, 6,5,4", "4-6 yes", "y4 to 6"],
            ["no 4-6", "yes 4 6"],
            ["yes", "4 5"],
        ),
        (WriteOutcome(False, ()), ["no none", "No, nothing"], ["yes none", "no 3"], ["no", "none", "no none 3"]),
        (
            GROUP,
            [
                "c1 c1 c3",
                "113",
                "c3: B0; c1: a-0, A-1",
                "A0=c1 A1=c1 B0=c3",
                "a0 a1 c1 b0 c3",
                "c1 gets A0 and A1; c3 gets B0",
            ],
            ["c1 c3 c1", "c1: A0 c3: A1 B0"],
            ["c1 c3", "c1 c1 c2", "c1: A0 A1", "c1 A0 A1 B0 c3 B0"],
        ),
    ],
)
def test_an_answer_is_read_generously_and_a_line_that_is_none_is_refused(answer, right, wrong, unreadable):
    assert [typed for typed in right if not answer.is_right(typed)] == []
    assert [typed for typed in wrong if answer.is_right(typed)] == []
    for typed in unreadable:
        with pytest.raises(BadInput, match="is no answer here; type "):
            answer.is_right(typed)


# ---------------------------------------------------------------- the order of cases


def toy(name, pitfalls="abc"):
    """Its answer is always yes, and its question is the pitfall."""

    def attempt(draws, pitfall):
        picture = Table(("node",), (("n1",),))
        return Case(picture=picture, given="", question=pitfall, answer=yes_or_no(True), reason="", rule="", source="")

    return Kind(name=name, title=name, pitfalls=tuple(pitfalls), attempt=attempt)


TOYS = (toy("first"), toy("second"))


@pytest.fixture
def store(tmp_path):
    return PracticeStore(tmp_path / "data" / "practice.json")


def answered(quiz, *lines):
    """The kinds and pitfalls of the cases that these lines answer."""
    asked = []
    for line in lines:
        asked.append((quiz.kind.name, quiz.case.question))
        quiz.answer(line)
        quiz.go_on()
    return asked


def test_three_right_in_a_row_finish_a_kind_and_a_mistake_begins_the_count_again(store):
    asked = answered(Quiz(TOYS, store, 1), "y", "y", "n", "y", "y", "y", "y")
    assert [name for name, _ in asked] == ["first"] * 6 + ["second"]
    assert {name: each.is_finished for name, each in store.standings().items()} == {"first": True, "second": False}


@pytest.mark.parametrize("seed", range(5))
def test_each_missed_pitfall_comes_back_two_cases_later_even_in_another_sitting(store, seed):
    kinds = [toy("many", "abcdefghijklmnopqrst")]
    missed = answered(Quiz(kinds, store, seed), "n", "?")
    assert answered(Quiz(kinds, store, seed + 100), "y", "y") == missed


@pytest.mark.parametrize("seed", range(5))
def test_a_kind_is_finished_by_one_right_answer_to_each_pitfall_over_several_sittings(store, seed):
    kinds = [toy("six", "abcdef")]
    *before, _ = answered(Quiz(kinds, store, seed), "y", "y", "n")
    quiz = Quiz(kinds, store, seed + 100)
    after = answered(quiz, "y", "y", "y")
    assert quiz.standing.summary == "3 of 4 right in a row"
    after += answered(quiz, "y")
    assert sorted(pitfall for _, pitfall in before + after) == list("abcdef")
    answered(quiz, "n")
    assert quiz.standing.summary == "finished"


@pytest.mark.parametrize("line", ["?", "No idea", "no clue!", "I don't know", "dont know", "not sure"])
def test_not_knowing_is_never_the_answer_no(store, line):
    kind = replace(KINDS["ring-read"], pitfalls=("the quorums just overlap",))
    quiz = Quiz([kind], store, 1)
    quiz.answer(line)
    assert (quiz.case.answer.text, quiz.was_right) == ("no", False)


def test_each_kind_names_lessons_that_exist():
    lessons = set(names())
    assert [name for name, kind in KINDS.items() if not kind.lessons or not lessons.issuperset(kind.lessons)] == []


@pytest.mark.parametrize(
    ("lesson", "offered"),
    [
        ("first-look", ()),  # It runs Raft, and does not teach it.
        ("raft-election", ("raft-vote",)),  # Its first cluster is not Raft.
        ("raft-log-replication", ("raft-vote", "raft-winners")),
        ("raft-figure-8", ("raft-commit",)),
        ("retries", ()),  # Its shop is a Raft server, but only as a prop.
        ("scaling-out", ()),  # It visits Raft and the ring, and deepens neither.
        ("hunt-second-value", ("paxos-acceptor", "paxos-value")),
        ("file-on-three-nodes", ("ring-replicas", "ring-moves")),
        ("partitions-and-order", ()),
    ],
)
def test_a_lesson_offers_practice_on_what_it_teaches_or_deepens(lesson, offered):
    assert LessonSession(Course(), lesson).practice == offered


def test_a_line_that_is_no_answer_does_not_count(store):
    quiz = Quiz(TOYS, store, 1)
    with pytest.raises(BadInput):
        quiz.answer("perhaps")
    assert (quiz.was_right, store.path.exists()) == (None, False)


def test_a_sitting_begins_with_an_unfinished_kind_unless_it_restarts(store):
    answered(Quiz(TOYS, store), "y", "y", "y", "y")
    assert Quiz(TOYS, store).kind.name == "second"
    answered(Quiz(TOYS[:1], store, restart=True), "n")
    assert [(each.is_finished, each.streak) for each in store.standings().values()] == [(False, 0), (False, 1)]


# ---------------------------------------------------------------- stored progress

VERSION_1 = """{"version": 1, "kinds": {"first":
    {"answered": 5, "right": 3, "streak": 2, "is_finished": false, "upcoming": ["a pitfall that is gone", ""]}}}"""


def test_a_file_of_version_1_goes_on(store):
    store.path.parent.mkdir()
    store.path.write_text(VERSION_1)
    answered(Quiz(TOYS, store), "y")
    assert store.standings() == {"first": Standing(answered=6, right=4, streak=3, is_finished=True)}


def test_two_sittings_keep_each_others_kinds(store):
    quizzes = [Quiz([kind], store) for kind in TOYS]
    for quiz in quizzes:
        quiz.answer("y")
    assert list(store.standings()) == ["first", "second"]


@pytest.mark.parametrize(
    ("content", "words"),
    [
        (VERSION_1[:60].encode(), "is damaged"),
        (b"", "is damaged"),
        (VERSION_1.replace("2,", "-2,").encode(), "is damaged"),
        (b"\xff\x00\x80", "practice.json"),
        (b'{"version": 2, "kinds": []}', "saved by a newer playground"),
    ],
)
def test_a_file_that_cannot_be_read_gets_one_sentence_and_stays_as_it_is(store, content, words):
    store.path.parent.mkdir()
    store.path.write_bytes(content)
    said = []
    converse(Quiz(TOYS, store), ["y", "y", "y"], said.append)
    assert ("".join(said).count(words), store.path.read_bytes()) == (1, content)
    assert "You have finished 1 of 2 kinds." in said[-1]


def test_a_web_page_gets_back_the_rows_that_it_was_told(store, tmp_path, monkeypatch):
    told = []
    monkeypatch.setattr(progress, "tell_page", lambda kind, key, row: told.append((key, *row)))
    answered(Quiz(TOYS, store), "y", "n")
    reloaded = PracticeStore(tmp_path / "other.json")
    for row in (*told, (told[0][0], "1", "{damaged")):
        reloaded.put(*row)
    assert reloaded.standings() == store.standings() != {}


# ---------------------------------------------------------------- the command


def practice(*arguments):
    return run_python("-m", "playground", "practice", *arguments)


def test_a_topic_is_called_by_a_system_a_product_or_a_kind():
    names = [kind.name for kind in kinds_called(["Kafka", "synod", "paxos", "raft-vote"])]
    assert names == [name for name in KINDS if name.startswith(("broker", "paxos"))] + ["raft-vote"]


@pytest.mark.slow
def test_the_key_of_a_sheet_has_the_answers_that_the_dialogue_of_the_same_seed_accepts(store):
    sheet, key = (practice("ring-read", "--seed", 5, "--count", 8, *more).stdout for more in ([], ["--key"]))
    headings = re.findall(r"(?m)^\d+\. .*", sheet)
    assert (len(headings), headings) == (8, re.findall(r"(?m)^\d+\. .*", key))
    assert "Dynamo 4." not in sheet
    said = []
    converse(Quiz(kinds_called(["ring-read"]), store, 5), re.findall(r"Answer: (.*)", key), said.append)
    assert "You have finished 1 of 1 kind." in said[-1]
    assert json.loads(store.path.read_text())["version"] == progress.VERSION


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (["raft-votes"], 'did you mean "raft-vote"?'),
        (["zookeeper"], "valid topics: ring, raft, broker, paxos"),
        (["--key"], "--key requires the same --count"),
        (["--plain", "--count", "2"], "mutually exclusive"),
        (["ring"], "--plain"),
    ],
)
def test_bad_input_gets_one_sentence(arguments, words):
    result = practice(*arguments)
    assert (result.returncode, result.stdout, len(result.stderr.splitlines())) == (2, "", 1)
    assert words in result.stderr
