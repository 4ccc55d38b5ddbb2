"""The labs with rules of their own give full marks to right solutions, and name what is wrong with others."""

from __future__ import annotations

from pathlib import Path

import pytest
from helpers.lab_solutions import write_solutions
from helpers.wrong_rafts import SOLUTIONS
from msgspec.structs import replace

from playground.runs.scenarios.scenario import load
from playground.search.own_nodes import search_node
from playground.session.own_code import with_node
from playground.teaching.labs.grading import first_failure, grade
from playground.teaching.labs.lab import find
from playground.teaching.labs.reports import lines

HOME = 'ring[bisect_left(ring, (position(key), "")) % len(ring)][1]'


def marks(lab: str, part: str, old: str, new: str, folder: Path) -> list:
    name = find(lab).skeleton.name
    source = (SOLUTIONS / name).read_text(encoding="utf-8")
    assert source.count(old) == 1
    (folder / name).write_text(source.replace(old, new), encoding="utf-8")
    return list(grade(find(lab), str(folder), part))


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
        assert "broke the rule" in first_failure(replace(scenario, spec=spec), [1])[1]


@pytest.mark.slow
def test_the_search_cuts_the_power_between_a_proposal_and_the_own_vote() -> None:
    source = (SOLUTIONS / "paxos.py").read_text("utf-8").replace(", self.round])", ", 0])")
    test = load("paxos-lab/2-restarts/5-storm")
    test = replace(test, spec=with_node(test.spec, "mine.py", source))
    failure = search_node(test, 15_000, "partition+network+crash", (3,), checks_progress=False).failure
    assert failure.check in ("one-value-per-ballot", "agreement")


@pytest.mark.long
def test_a_torn_save_has_a_short_trace_and_a_hint(tmp_path: Path) -> None:
    write_solutions("ring-lab", tmp_path)
    file = tmp_path / "wrong/crash/saves in several steps (ring_with_outbox).py"
    *_, searched = grade(find("ring-lab"), str(file), "crash")
    assert (searched.is_unsafe, len(searched.story) < 40, "one save" in searched.hint) == (True, True, True)


@pytest.mark.long
def test_every_client_that_waits_must_be_answered(tmp_path: Path) -> None:
    found = marks("paxos-lab", "value", "self.waiting.append(request)", "self.waiting = [request]", tmp_path)
    assert "rivals" in [mark.name for mark in found if mark.complaint]


@pytest.mark.long
def test_every_failure_is_told_in_a_whole_sentence_with_a_command(tmp_path: Path) -> None:
    found = marks("ring-lab", "move", 'self.store |= message["keys"]', "pass", tmp_path)
    told = [" ".join(" ".join(lines(mark, found[:place])).split()) for place, mark in enumerate(found[:3])]
    assert all("consistency: at " in text and "see it: " in text and "..." not in text for text in told)


@pytest.mark.long
@pytest.mark.parametrize(
    ("part", "old", "new", "words"),
    [
        ("place", HOME, "members[0]", "one server has everything"),
        ("place", "POINTS = 100", "POINTS = 1", "give each server 100 or more"),
        ("move", HOME, "members[position(key) % len(members)]", "hash mod n"),
    ],
)
def test_a_bad_placement_is_told_why(part: str, old: str, new: str, words: str, tmp_path: Path) -> None:
    found = marks("ring-lab", part, old, new, tmp_path)
    assert any(words in mark.complaint for mark in found)
    assert not any(mark.is_unsafe for mark in found)
