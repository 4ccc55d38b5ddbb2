"""The marks of the Raft lab, and what a student is told about them."""

import shutil
from pathlib import Path

import pytest
from helpers.lab_solutions import keep_only
from helpers.own_nodes import subclass
from helpers.tiers import cases
from helpers.wrong_rafts import SOLUTIONS, SUBTLE, WRONG, changed

from playground.config.own_code import NodeOptions, node_options
from playground.io.errors import BadInput
from playground.labs import grading
from playground.labs.grading import grade
from playground.labs.lab import Lab, PartSearch, find
from playground.labs.reports import lines

LAB = find("raft-lab")
PLAIN = (SOLUTIONS / "raft_plain.py").read_text("utf-8")
SUBMISSIONS = SOLUTIONS.with_name("raft_submissions")


@pytest.fixture(autouse=True)
def in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def without_search(monkeypatch):
    monkeypatch.setattr(Lab, "search", lambda lab, part: PartSearch(steps=0))


def handed_in(name):
    return (SUBMISSIONS / f"{name}.py").read_text("utf-8")


def marks_of(source, part=None, lab=LAB):
    """Outside the sandbox, which gives the same runs more slowly."""
    Path("mine.py").write_text(source, "utf-8")
    with node_options(NodeOptions("mine.py")):
        return list(grade(lab, None, part))


def points(marks):
    return round(sum(mark.points for mark in marks), 2)


def failures(marks):
    return {mark.name: mark for mark in marks if mark.complaint}


@pytest.mark.slow
@pytest.mark.usefixtures("without_search")
def test_a_forgotten_timer_costs_points_in_the_election_and_no_other_rule_is_blamed(monkeypatch):
    ((name, mark),) = failures(marks_of(handed_in("mistake_timer"), "election")).items()
    assert (name, "has not stood for 5 s" in mark.complaint, "timer" in mark.hint) == ("new-leader", True, True)
    keep_only(monkeypatch, LAB, ["raft-lab/2-log/4-figure-8"])
    later = failures(marks_of(handed_in("mistake_timer"), "log"))["figure-8"]
    assert ("reaches a majority, but has not stood for 5 s" in later.complaint, later.hint) == (True, "")


@pytest.mark.usefixtures("without_search")
@pytest.mark.parametrize("part", cases(slow=["persistence"], long=["snapshot"]))
def test_what_is_not_there_earns_nothing(part):
    assert points(marks_of(handed_in("mistake_part_2_only"), part)) == 0


@pytest.mark.slow
@pytest.mark.usefixtures("without_search")
@pytest.mark.parametrize(
    ("mistake", "rule"),
    [
        ("wins with half", "A majority is more than half of all servers."),
        ("counts a vote twice", "Count voters, and not messages."),
        ("reads under a lease", "under a lease"),
        ("forgets its term", "Save the term"),
    ],
)
def test_the_first_hint_is_about_the_broken_rule(mistake, rule, monkeypatch):
    test, *change = WRONG[mistake]
    part = test.split("/")[0][2:]
    keep_only(monkeypatch, LAB, [each for each in LAB.parts()[part] if each <= f"raft-lab/{test}"])
    first, *_ = failures(marks_of(changed(change), part)).values()
    assert rule in first.hint


@pytest.mark.slow
@pytest.mark.usefixtures("without_search")
def test_an_error_11_for_an_overwritten_entry_is_unsafe_even_without_the_search(monkeypatch):
    part = keep_only(monkeypatch, LAB, ["raft-lab/2-log/1-agreement", "raft-lab/2-log/2-deposed-leader"])
    passed, failed = marks_of(handed_in("unsafe_refuses_overwritten"), part)
    assert (passed.points, failed.points) == (pytest.approx(0.4 * passed.worth), 0)
    assert "error 11" in failed.hint


@pytest.mark.slow
def test_half_of_four_votes_is_unsafe():
    marks = marks_of(handed_in("unsafe_half_is_enough"), "election")
    assert (points(marks), "on 4 servers" in failures(marks)["search"].complaint) == (6, True)


def own_lab(search):
    shutil.copytree(find("echo-lab").folder, "own")
    Path("own/search.toml").write_text(search, "utf-8")
    return find("own")


@pytest.mark.slow
def test_only_a_part_that_passes_every_test_gets_the_long_search(monkeypatch):
    asked, search = [], grading.search_node
    monkeypatch.setattr(
        grading,
        "search_node",
        lambda test, steps, *more, **named: asked.append(steps) or search(test, 500, *more, **named),
    )
    keep_only(monkeypatch, LAB, ["raft-lab/3-persistence/2-vote", "raft-lab/3-persistence/1-restart"])
    marks_of(PLAIN, "persistence")
    marks_of(changed(WRONG["forgets its vote"][1:]), "persistence")
    assert asked == [LAB.search("persistence").full_marks_steps, LAB.search("persistence").steps]


@pytest.mark.slow
def test_servers_that_the_search_gets_stuck_lose_less_than_unsafe_ones():
    lab = own_lab('[correct]\nfaults = "crash"')
    forgetful = "def on_start(self): self.is_first = not self.load('ran', False); self.save('ran', True)"
    answers = "def on_echo(self, message):\n        if self.is_first: super().on_echo(message)"
    marks = marks_of(subclass("Echo", f"{forgetful}\n{answers}"), "correct", lab)
    assert (points(marks), marks[-1].complaint.split()[0]) == (40, "liveness")
    assert "liable to get stuck" in next(lines(marks[0], []))


def test_a_wrong_list_of_sizes_is_refused():
    with pytest.raises(BadInput, match='"servers" must be a number from 1 to 9, or a list'):
        own_lab("[correct]\nservers = [3, 0]").search("correct")


@pytest.mark.parametrize(
    "mistake",
    cases(
        slow=["forgets its vote when it follows"],
        long=[
            "reads until a timer ends its lease",
            "cuts its log after a late append",
            "takes a reply for its whole log",
        ],
    ),
)
def test_a_mistake_that_no_test_is_aimed_at_makes_its_part_unsafe(mistake):
    part, *change = SUBTLE[mistake]
    assert any(mark.is_unsafe for mark in marks_of(changed(change), part))


@pytest.mark.parametrize(
    ("lab", "part"),
    cases(
        slow=[("raft-lab", "election")],
        long=[("paxos-lab", "restarts"), ("ring-lab", "place"), ("unique-ids-lab", "correct"), ("lock-lab", "cheap")],
    ),
)
def test_the_solution_of_a_lab_gets_full_marks_in_the_sandbox(lab, part):
    marks = list(grade(find(lab), str(SOLUTIONS / find(lab).skeleton.name), part))
    assert marks
    assert [mark for mark in marks if mark.points != mark.worth or mark.is_undecided] == []
