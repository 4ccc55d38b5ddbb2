"""A hint names the rule that a wrong solution breaks, and speaks only of what the report shows."""

from __future__ import annotations

from pathlib import Path

import pytest
from helpers.lab_solutions import MISTAKES, keep_only
from helpers.shown_steps import unseen
from helpers.tiers import cases
from helpers.wrong_rafts import SOLUTIONS, changed

from playground.config.own_code import NodeOptions, node_options
from playground.experiments.failure_description import LATE_MESSAGE, FailureDescription, ToldStep
from playground.experiments.own_nodes import search_node
from playground.labs import grading
from playground.labs.hints import search_hint
from playground.labs.lab import Lab, PartSearch, find
from playground.labs.reports import lines

BLAMES = {"restart": "loads again", "duplicate": "for the second time", "late": "acts on a message"}


@pytest.fixture
def graded(tmp_path, monkeypatch):
    """Grades a wrong solution in its part, by one test."""
    monkeypatch.chdir(tmp_path)

    def graded(test, mistake):
        lab = find(test.partition("/")[0])
        part = keep_only(monkeypatch, lab, [test])
        style, texts = next(iter(MISTAKES[lab.name][part][mistake].items()))
        source = (SOLUTIONS / f"{style}.py").read_text("utf-8")
        Path("mine.py").write_text(changed(*zip(texts[::2], texts[1::2], strict=True), source=source), "utf-8")
        with node_options(NodeOptions("mine.py")):
            return list(grading.grade(lab, None, part))

    return graded


ELECTION = "raft-lab/1-election/2-new-leader"
LOG = "raft-lab/2-log/1-agreement"
PERSISTENCE = "raft-lab/3-persistence/1-restart"
VALUE = "paxos-lab/1-value/1-one-value"


@pytest.mark.parametrize(
    ("test", "mistake", "rule", "blamed"),
    cases(
        slow=[
            (PERSISTENCE, "does not save as the leader", "the log must survive", "restart"),
            (VALUE, "half is a majority", "more than half", None),
        ],
        long=[
            (ELECTION, "counts votes of old terms", "earlier term", "late"),
            (LOG, "commits entries of old terms", "only an entry of its own term", None),
            (LOG, "ignores the previous term", "the entry before the new ones", None),
            (LOG, "refuses what is open when it is deposed", "error 11", None),
            (ELECTION, "counts a vote twice", "counted or done twice", "duplicate"),
            (PERSISTENCE, "forgets its vote", "the vote", "restart"),
            (VALUE, "takes the lowest ballot's value", "highest ballot", None),
        ],
    ),
)
def test_the_search_names_the_broken_rule_and_shows_every_step_that_it_speaks_of(
    test, mistake, rule, blamed, graded, monkeypatch
):
    results = []

    def search_until_it_fails(scenario, steps, faults, sizes, seed, checks_progress):
        results.append(search_node(scenario, 500_000, faults, sizes, seed, checks_progress=False))
        return results[-1]

    monkeypatch.setattr(grading, "search_node", search_until_it_fails)
    *tested, searched = graded(test, mistake)
    assert rule in searched.hint
    assert [fault for fault, words in BLAMES.items() if words in searched.hint] == [blamed] * bool(blamed)
    after_a_failure = [tested[0]._replace(complaint="it fails")]
    assert unseen("\n".join(lines(searched, after_a_failure)), results[-1].failure.told) == []


@pytest.mark.slow
@pytest.mark.parametrize(
    ("test", "mistake", "complaint", "rule"),
    [
        ("paxos-lab/1-value/3-rivals", "accepts despite a promise", "agreement", "below what it has promised"),
        ("paxos-lab/1-value/2-majority", "never tries again", "did not answer", "begins a higher one"),
    ],
)
def test_a_test_that_aims_at_another_mistake_still_names_the_rule(test, mistake, complaint, rule, graded, monkeypatch):
    monkeypatch.setattr(Lab, "search", lambda lab, part: PartSearch(steps=0))
    (mark,) = graded(test, mistake)
    assert (complaint in mark.complaint, rule in mark.hint) == (True, True)


@pytest.mark.parametrize(
    ("term", "changes", "is_blamed"), [(2, ("votes+=[n1]",), True), (2, (), False), (1, ("votes+=[n1]",), False)]
)
def test_a_late_message_is_blamed_only_if_it_is_of_an_earlier_term_and_has_an_effect(term, changes, is_blamed):
    sent = ToldStep(1, 100, "fire", "n1", "", term=1)
    got = ToldStep(2, 200, "deliver", "n0", "", "n1", sent_in=1, changes=changes, term=term, fault=LATE_MESSAGE)
    told = FailureDescription("one-leader", "mine.py", ("n0", "n1"), {}, {}, (sent, got), (), "")
    assert (BLAMES["late"] in search_hint(told, {})) == is_blamed


def test_a_part_has_the_hints_of_the_parts_before_it_and_none_of_later_ones():
    lab = find("raft-lab")
    assert lab.hints("log").items() < lab.hints("persistence").items()
    assert "restart" not in lab.hints("log")


@pytest.mark.parametrize("lab", ["paxos-lab", "raft-lab", "ring-lab"])
def test_no_hint_of_a_larger_lab_is_given_whatever_has_failed(lab):
    assert [part for part in find(lab).parts() if find(lab).search(part).hint] == []
