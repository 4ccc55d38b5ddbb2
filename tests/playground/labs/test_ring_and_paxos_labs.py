"""The labs with rules of their own give full marks to right solutions, and name what is wrong with others."""

from __future__ import annotations

from pathlib import Path

import pytest
from helpers.lab_solutions import keep_only, write_solutions
from helpers.tiers import cases
from helpers.wrong_rafts import SOLUTIONS, changed
from msgspec.structs import replace

from playground.config.own_code import with_node
from playground.experiments.own_nodes import search_node
from playground.labs.grading import first_failure, grade
from playground.labs.lab import Lab, PartSearch, find
from playground.labs.reports import lines
from playground.scripts.files.scenario import load

HOME = 'ring[bisect_left(ring, (position(key), "")) % len(ring)][1]'


@pytest.fixture
def marks(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    """Grades a changed solution by one test, without the search."""

    def marks(test: str, old: str, new: str) -> list:
        lab = find(test.partition("/")[0])
        source = (SOLUTIONS / lab.skeleton.name).read_text(encoding="utf-8")
        (tmp_path / lab.skeleton.name).write_text(changed((old, new), source=source), encoding="utf-8")
        monkeypatch.setattr(Lab, "search", lambda lab, part: PartSearch(steps=0))
        return list(grade(lab, str(tmp_path), keep_only(monkeypatch, lab, [test])))

    return marks


@pytest.mark.slow
@pytest.mark.parametrize(
    ("mistake", "test"),
    [
        ("counts a promise twice", "1-value/7-promise-twice"),
        ("counts a vote twice", "1-value/7-vote-twice"),
        ("keeps the promises of an old ballot", "1-value/6-new-count"),
        ("chooses again after a late promise", "1-value/6-late-promise"),
        ("uses a ballot again", "2-restarts/4-used-ballot"),
    ],
)
def test_a_test_of_paxos_catches_the_mistake_that_it_names(mistake: str, test: str, tmp_path: Path) -> None:
    write_solutions("paxos-lab", tmp_path)
    scenario, files = load(f"paxos-lab/{test}"), list(tmp_path.glob(f"wrong/*/{mistake} *"))
    assert len(files) >= 2
    for file in files:
        spec = with_node(scenario.spec, "mine.py", file.read_text("utf-8"))
        assert "violated the rule" in first_failure(replace(scenario, spec=spec), [1])[1]


@pytest.mark.slow
def test_the_search_cuts_the_power_between_a_proposal_and_the_own_vote() -> None:
    source = (SOLUTIONS / "paxos.py").read_text("utf-8").replace(", self.round])", ", 0])")
    test = load("paxos-lab/2-restarts/5-storm")
    test = replace(test, spec=with_node(test.spec, "mine.py", source))
    failure = search_node(test, 15_000, "partition+network+crash", (3,), checks_progress=False).failure
    assert failure.check in ("one-value-per-ballot", "agreement")


@pytest.mark.slow
def test_a_torn_save_has_a_short_trace_and_a_hint(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    write_solutions("ring-lab", tmp_path)
    file = tmp_path / "wrong/crash/saves in several steps (ring_with_outbox).py"
    part = keep_only(monkeypatch, find("ring-lab"), ["ring-lab/3-crash/3-stalled-disk"])
    *_, searched = grade(find("ring-lab"), str(file), part)
    assert (searched.is_unsafe, len(searched.story) < 40, "one save" in searched.hint) == (True, True, True)


@pytest.mark.slow
def test_every_client_that_waits_must_be_answered(marks) -> None:
    (mark,) = marks("paxos-lab/1-value/3-rivals", "self.waiting.append(request)", "self.waiting = [request]")
    assert mark.complaint


@pytest.mark.parametrize(
    ("test", "check"), cases(slow=[("3-churn", "consistency")], long=[("2-leave", "each-key-has-one-home")])
)
def test_every_failure_is_told_in_a_whole_sentence_with_a_command(test: str, check: str, marks) -> None:
    (mark,) = marks(f"ring-lab/2-move/{test}", 'self.store |= message["keys"]', "pass")
    text = " ".join(" ".join(lines(mark, [])).split())
    assert (f"{check}: at " in text, "see it: " in text, "..." in text) == (True, True, False), text


@pytest.mark.parametrize(
    ("test", "old", "new", "words"),
    cases(
        slow=[("1-place/1-three-servers", HOME, "members[0]", "one server has everything")],
        long=[
            ("1-place/2-eight-servers", "POINTS = 100", "POINTS = 1", "give each server 100 or more"),
            ("2-move/1-join", HOME, "members[position(key) % len(members)]", "hash mod n"),
        ],
    ),
)
def test_a_bad_placement_is_told_why(test: str, old: str, new: str, words: str, marks) -> None:
    (mark,) = marks(f"ring-lab/{test}", old, new)
    assert words in mark.complaint
    assert not mark.is_unsafe
