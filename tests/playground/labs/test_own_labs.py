"""A teacher's lab proves itself, and a slip in it is never charged to a student."""

import csv
import shutil
from pathlib import Path

import pytest
from helpers.own_nodes import subclass

from playground.cli.handlers import grade as handler
from playground.cli.main import _main
from playground.io.errors import BadInput
from playground.labs import gradebook
from playground.labs.grading import LabError, Mark, grade, unearned
from playground.labs.lab import find
from playground.labs.reports import lines

TEST = """\
title = "A ticket"
steps = "maelstrom: rpc n0 take\\nwait 100ms"
[cluster]
services = ["maelstrom"]
nodes = ["n0"]
maelstrom.workload = "own"
"""
RULES = """\
from playground import always, in_the_end
workload = {"take": {}}
def init(): return 0
def step(last, op): return op.unknown or op.result == last + 1, last + 1
model = init, step
"""
START = "def on_start(self): self.last = 0"
CORRECT = subclass("Node", f"{START}\ndef on_take(self, m): self.last += 1; self.reply(m, value=self.last)")
ONE, SEARCH = "lab/1-count/1-one.toml", {"lab/search.toml": "[count]\nsteps = 300"}


def write(files):
    for name, text in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text, "utf-8")


@pytest.fixture(autouse=True)
def a_lab(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(handler, "cores", lambda: 1)
    write({"lab/README.md": "# Tickets", "lab/tickets.py": subclass("Node", START), "lab/rules.py": RULES, ONE: TEST})
    write({"lab/search.toml": "[count]\nsteps = 0", "class/ada.py": CORRECT})


def marks():
    return list(grade(find("lab"), "class/ada.py"))


def rule(condition, when="always"):
    return f"@{when}\ndef is_fine(self): return {condition}\n"


@pytest.mark.parametrize(
    ("file", "text", "words"),
    [
        ("lab/rules.py", RULES.replace("model =", "modle ="), 'line 4: step checks nothing without the line "model'),
        ("lab/rules.py", RULES + rule("True") * 2, "line 9: is_fine would replace the rule"),
        ("lab/rules.py", RULES + "def is_fine(servers): return False", "is_fine is never checked"),
        ("lab/rules.py", RULES + "@always\ndef is_fine(self): self.last >= 0", "is never true"),
        ("lab/rules.py", "def f(:", "is not valid Python"),
        ("lab/1-count/rules.py", RULES.replace("workload", "unused"), 'the same file sets "workload"'),
        ("lab/1-count/rules.py", rule("False"), "the file is not read"),
        (ONE, TEST.replace('"own"', '"echo"'), 'no test has workload = "own"'),
        (ONE, TEST.replace('services = ["maelstrom"]', ""), r'line 6: .* services = \["maelstrom"\]'),
        (ONE, TEST.replace('["n0"]', "3"), 'line 2: unknown server "n0"; valid servers: n1, n2, n3'),
        (ONE, TEST.replace("take", "tkae"), 'line 2: unknown request "tkae"'),
        ("lab/marks.toml", "[count.tests]\nnoe = 2", 'line 2: .* did you mean "one"'),
        ("lab/hints.toml", '[count]\nconsistensy = "A hint."', 'line 2: .* did you mean "consistency"'),
        ("lab/marks.toml", "[count]\nweight = 0", "must be at least 1"),
        ("lab/marks.toml", 'goals = ["is_fast"]', 'invalid value "is_fast"'),
    ],
    ids=lambda text: text.splitlines()[-1][:40],
)
def test_a_slip_in_a_lab_is_refused(file, text, words):
    write({file: text})
    with pytest.raises(BadInput, match=words):
        marks()


def test_weights_divide_the_points_among_parts_and_then_among_tests():
    write({"lab/1-count/2-two.toml": TEST, "lab/2-more/1-one.toml": TEST})
    write({"lab/marks.toml": "[count]\nweight = 60\ntests.two = 3\n[more]\nweight = 40"})
    worths = [mark.worth for part in ("count", "more") for mark in unearned(find("lab"), part, "")]
    assert worths == pytest.approx([15, 45, 40])
    write({"lab/marks.toml": "[count]\nweight = 60"})
    with pytest.raises(BadInput, match=r'"more\.weight" is missing'):
        marks()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("rules", "words"),
    [
        (RULES + rule("{}[0]"), "the test count/one: .*KeyError"),
        (RULES + rule("{}[0]", "in_the_end"), "KeyError"),
        (RULES + rule("self.lsat"), 'no attribute "lsat"'),
        (RULES + rule("self.last < 9 or {}[0]"), "the search of count: .*KeyError"),
        (RULES.replace("op.result", "op.reply"), "step raised AttributeError"),
    ],
    ids=["always", "in the end", "misspelt", "search", "model"],
)
def test_a_rule_or_model_that_raises_gives_no_mark(rules, words):
    write({"lab/rules.py": rules, **SEARCH})
    with pytest.raises(LabError, match=words):
        marks()


@pytest.mark.slow
def test_an_attribute_of_the_skeleton_is_the_students_to_keep():
    write({"lab/rules.py": RULES + rule("self.last >= 0"), "class/ada.py": CORRECT.replace("last", "count")})
    assert 'no attribute "last"' in marks()[0].complaint


@pytest.mark.slow
@pytest.mark.parametrize("culprit", ["lab's own code", "playground"])
def test_a_class_gets_a_row_with_the_cause_and_without_a_mark(culprit, monkeypatch, capsys):
    write({"lab/rules.py": RULES + rule("{}[0]")})
    if culprit == "playground":
        monkeypatch.setattr(gradebook, "grade", lambda *given, secret: {}[0])
    assert _main(["grade", "lab", "class", "--csv"]) == 0
    (row,) = csv.DictReader(capsys.readouterr().out.splitlines())
    assert (row["status"], row["score"], row["count"], f"{culprit} failed" in row["note"]) == ("error", "", "", True)
    assert "points" not in Path("class-reports", row["report"]).read_text("utf-8")


@pytest.mark.slow
@pytest.mark.parametrize("is_goal", [False, True])
@pytest.mark.parametrize(("limit", "finder"), [(1, "one"), (9, "search")])
def test_a_rule_is_as_grave_in_a_test_as_in_the_search(limit, finder, is_goal):
    write({"lab/rules.py": RULES + rule(f"self.last < {limit}", "in_the_end"), **SEARCH})
    write({"lab/marks.toml": 'goals = ["is_fine"]' * is_goal})
    (failed,) = (mark for mark in marks() if mark.complaint)
    assert (failed.name, failed.is_unsafe) == (finder, not is_goal)
    assert failed.hint or finder == "one"


@pytest.mark.slow
def test_the_check_fails_for_each_solution_that_is_not_graded_as_it_should_be(capsys):
    wrong = CORRECT.replace("+= 1", "+= 2")
    write({"s/correct/a.py": CORRECT, "s/correct/b.py": wrong, "s/wrong/count/c.py": wrong})
    write({"s/wrong/count/d.py": CORRECT, "s/wrong/count/e.py": "def f(:"})
    assert _main(["grade", "lab", "s", "--check"]) == 1
    told = capsys.readouterr().out
    assert [line[0] for line in told.splitlines() if line[0] in "✓✗"] == list("✓✗✓✗✗")
    assert "test count/one (unsafe): consistency" in told
    shutil.move("s/wrong/count", "s/wrong/cuont")
    assert _main(["grade", "lab", "s", "--check"]) == 2


def test_solutions_are_not_handed_out():
    write({"lab/solutions/correct/a.py": CORRECT})
    find("lab").hand_out("mine")
    assert sorted(path.name for path in Path("mine").rglob("*")) == ["README.md", "tickets.py"]


def test_only_a_traceback_is_cut_to_its_end_and_a_proof_never():
    complaint = "\n".join(f"line {number}" for number in range(30))
    crash = Mark("part", "test", "Title", 0, complaint, check="no-crash")
    short = "\n".join(lines(crash, []))
    assert ("line 1\n" in short, "line 29" in short) == (False, True)
    assert "line 1\n" in "\n".join(lines(crash, [], is_full=True))
    assert "line 1\n" in "\n".join(lines(crash._replace(check="consistency"), []))
