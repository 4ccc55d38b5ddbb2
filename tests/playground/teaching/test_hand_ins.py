"""A text file of answers and commands is graded under the edition for which it was written."""

import json
from pathlib import Path

import pytest
from helpers.releases import playground
from helpers.tiers import cases

from playground.io.release import VERSION
from playground.teaching.lessons import library
from playground.teaching.lessons.grading import grade
from playground.teaching.lessons.hand_in import fitting, read_hand_in
from playground.teaching.lessons.hand_in_text import read_hand_in_text

RELEASED = Path(__file__).parents[2] / "released"
POINTS = {
    file.with_name(name): points
    for file in sorted(RELEASED.glob("*/hand-ins/points.json"))
    for name, points in json.loads(file.read_bytes()).items()
}
DISTINCT = list({(file.name, file.read_bytes()): file for file in POINTS}.values())
ADOPTION_OF_0_9_0 = 'answer 1 1\nanswer 2 2\ngoal 1\nisolate n2\npropose "blue" at n3 on c2\n'


def answers(count):
    return "".join(f"answer {number + 1} 1\n" for number in range(count))


@pytest.fixture
def graded(tmp_path):
    def graded(name, text, *options):
        (tmp_path / "hand-in.txt").write_text(text, "utf-8")
        return playground("grade", name, tmp_path / "hand-in.txt", *options)

    return graded


@pytest.mark.parametrize("file", cases(slow=DISTINCT), ids=lambda file: f"{file.parents[1].name}-{file.stem}")
def test_a_released_hand_in_keeps_its_full_marks(file):
    result = grade(library.load(file.stem), str(file))
    assert result.points == result.most == POINTS[file], result.report()


@pytest.mark.parametrize(
    ("name", "text", "release"),
    [
        pytest.param("paxos-adoption", answers(2), "0.9.0", id="the number of questions"),
        pytest.param("raft-log-replication", answers(2) + "answer 3 3", "0.8.0", id="an option"),
        pytest.param("virtual-nodes", "answer 3 64", "0.9.0", id="a typed answer"),
        pytest.param("hot-keys", "members n2 n3", "0.9.0", id="the nodes"),
        pytest.param("one-cut-five-reactions", answers(5) + "get cart", "0.9.0", id="the keys"),
        pytest.param("slow-or-dead", answers(2) + "pause n3", "1.0.0", id="unfinished, with the listed command"),
        pytest.param("slow-or-dead", "slow n1 -> n2 1s", "1.0.0", id="an unforeseen way"),
        pytest.param("paxos-adoption", "answer 1 oops\nanswer 2 1", "0.9.0", id="a mistyped answer"),
        pytest.param("slow-or-dead", "slow n1 -> n2 1s\nwiat 1s", "1.0.0", id="a mistyped command"),
        pytest.param("paxos-adoption", "", "1.0.0", id="empty"),
    ],
)
def test_the_form_of_a_file_finds_its_edition(name, text, release):
    releases = library.by_release(library.load(name))
    assert fitting(text, [releases[each] for each in ("1.0.0", "0.9.0", "0.8.0")])[0] == releases[release]


def test_the_report_names_the_edition_and_the_others_that_fit(graded):
    first, second, *_, last = graded("paxos-adoption", ADOPTION_OF_0_9_0).out.splitlines()
    assert "release 0.9.0" in first
    assert "also fits" in second
    assert last.endswith("5 of 5 points")


def test_a_better_score_does_not_choose_the_edition_but_a_teacher_does(graded):
    ambiguous = ("raft-log-replication", answers(3) + "restart n2", "--json")
    by_form = json.loads(graded(*ambiguous).out)
    fixed = json.loads(graded(*ambiguous, "--edition", "0.8.0").out)
    assert (by_form["edition"]["release"], fixed["edition"]["release"]) == ("0.9.0", "0.8.0")
    assert fixed["edition"] in by_form["also_fits"]
    assert fixed["points"] > by_form["points"]


@pytest.mark.parametrize(
    ("name", "text", "edition", "sentence"),
    [
        ("zab", "", "0.1.0", 'no edition "0.1.0"'),
        ("paxos-adoption", answers(3), "0.9.0", "unknown question 3"),
        ("raft-lab", "", VERSION, "not labs"),
        (RELEASED / "f579b7b6" / "three-copies.md", "", VERSION, "for built-in lessons"),
        ("retries", (RELEASED / "f579b7b6" / "retries.json").read_text("utf-8"), "0.9.0", "another edition"),
    ],
    ids=["unknown", "misfit", "lab", "own lesson", "record"],
)
def test_an_edition_that_cannot_apply_is_refused(name, text, edition, sentence, graded):
    ran = graded(name, text, "--edition", edition)
    assert ran.code == 2
    assert sentence in ran.err


PLAIN = "answer 1 yes\ngoal 1\nrestart n2\n"
SPELLINGS = {
    "capitals.txt": b"ANSWER 1 yes\nGoal 1\nrestart n2",
    "punctuation.txt": b"answer1:yes\ngoal 1.\nrestart n2",
    "misspelled.txt": b"anwser 1 yes\ngaol 1\nrestart n2",
    "gbk.txt": f"# \u4f5c\u4e1a\n{PLAIN}".encode("gbk"),
    "windows-1252.txt": PLAIN.replace("yes", "yes # s\u00fbr\u2026 oui").encode("cp1252"),
    "utf-16.txt": PLAIN.replace("\n", "\r\n").encode("utf-16"),
    "bom.txt": PLAIN.encode("utf-8-sig"),
    "headings.md": b"# Homework\n## Answer 1\n\n**yes**\n## Goal 1\n```text\nrestart n2\n```",
    "lists.md": b"- **Answer 1:** `yes`\n---\n**Goal 1**\n1. `restart n2`",
    "commented-out.md": f"{PLAIN}# answer 1 no".encode(),
}


@pytest.mark.parametrize("name", SPELLINGS)
def test_encoding_and_formatting_do_not_change_a_hand_in(name, tmp_path):
    path = tmp_path / name
    path.write_bytes(SPELLINGS[name])
    lesson = library.load("first-look")
    hand_in = read_hand_in(read_hand_in_text(str(path), 1000), lesson, name)
    (goal,) = lesson.goals
    assert [line.text for line in hand_in.commands[goal]] == ["restart n2"]
    assert [line.text for line in hand_in.answers.values()] == ["yes"]
    assert not hand_in.errors
