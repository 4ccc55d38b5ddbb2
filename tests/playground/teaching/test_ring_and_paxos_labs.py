"""The labs with rules of their own give full marks to right solutions, and name what is wrong with others."""

from __future__ import annotations

from pathlib import Path

import pytest
from helpers.wrong_rafts import SOLUTIONS

from playground.teaching.labs.grading import POINTS, grade
from playground.teaching.labs.lab import find
from playground.teaching.labs.reports import lines

VOTE = 'self.send(message["src"], "accepted", ballot=message["ballot"])'
WRONG_PAXOS = {
    "keeps its own value": ("value", "max(earlier)[1] if earlier else ", ""),
    "takes the lowest ballot's value": ("value", "max(earlier)", "min(earlier)"),
    "counts old promises": ("value", 'message["ballot"] == self.ballot and not', "self.ballot and not"),
    "accepts despite a promise": ("value", "        if self.takes(message):", "        if True:"),
    "half is a majority": ("value", "2 * len(servers) >", "2 * len(servers) >="),
    "invents a value": ("value", 'else self.waiting[0]["value"]', "else 0"),
    "accepts without promising": (
        "value",
        'self.promised[message["slot"]] = message["ballot"]',
        'self.promised[message["slot"]] = message["ballot"] if message["type"] == "prepare" else promised',
    ),
    "shares its ballots": ("value", "[self.round, self.name]", "[self.round]"),
    "drops a slot that is decided": ("value", "self.chosen |= ", "self.accepted = {}; self.chosen |= "),
    "forgets its promise": ("restarts", "dict(promised), dict", "{}, dict"),
    "does not save its vote": ("restarts", "self.persist()  # The vote.", ""),
    "votes before it saves": ("restarts", "self.persist()  # The vote.", f"{VOTE}; self.persist(); return"),
    "claims a slot that it has lost": ("log", ' and request["value"] == self.chosen[self.slot]', ""),
}
WRONG_RINGS = {
    "serves before its keys have come": ("move", "owner != self.name or self.awaited", "owner != self.name"),
    "takes a parcel twice": (
        "move",
        'if message["epoch"] == self.epoch and',
        'self.store |= message["keys"]\n        if message["epoch"] == self.epoch and',
    ),
    "skips ahead": ("move", "while not self.awaited and self.epoch", "while self.epoch"),
    "does not save a write": ("crash", "self.persist()  # The write.", ""),
    "does not save new keys": ("crash", "self.persist()  # The new keys.", ""),
    "acknowledges before it saves": (
        "crash",
        "self.persist()  # The new keys.",
        'self.send(message["src"], "received", epoch=message["epoch"]); self.persist()',
    ),
    "does not save its parcels": ("crash", "self.awaited, self.parcels])", "self.awaited, []])"),
}
HOME = 'ring[bisect_left(ring, (position(key), "")) % len(ring)][1]'


def marks(lab: str, part: str, old: str, new: str, folder: Path) -> list:
    name = find(lab).skeleton.name
    source = (SOLUTIONS / name).read_text(encoding="utf-8")
    assert source.count(old) == 1
    (folder / name).write_text(source.replace(old, new), encoding="utf-8")
    return list(grade(find(lab), str(folder), part))


@pytest.mark.long
@pytest.mark.parametrize("solution", ["paxos", "paxos_with_calls", "ring", "ring_by_pulling"])
def test_a_right_solution_gets_all_points(solution: str) -> None:
    found = list(grade(find(f"{solution.partition('_')[0]}-lab"), str(SOLUTIONS / f"{solution}.py")))
    assert [(mark.name, mark.complaint) for mark in found if mark.complaint or mark.is_undecided] == []
    assert sum(mark.points for mark in found) == pytest.approx(POINTS)


@pytest.mark.long
@pytest.mark.parametrize("mistake", WRONG_PAXOS)
def test_a_classic_bug_of_paxos_is_unsafe(mistake: str, tmp_path: Path) -> None:
    assert any(mark.is_unsafe for mark in marks("paxos-lab", *WRONG_PAXOS[mistake], tmp_path))


@pytest.mark.long
@pytest.mark.parametrize("mistake", WRONG_RINGS)
def test_a_classic_bug_of_a_hand_over_is_unsafe(mistake: str, tmp_path: Path) -> None:
    assert any(mark.is_unsafe for mark in marks("ring-lab", *WRONG_RINGS[mistake], tmp_path))


@pytest.mark.long
def test_every_client_that_waits_must_be_answered(tmp_path: Path) -> None:
    found = marks("paxos-lab", "value", "self.waiting.append(request)", "self.waiting = [request]", tmp_path)
    assert "rivals" in [mark.name for mark in found if mark.complaint]


@pytest.mark.long
def test_every_failure_is_told_in_a_whole_sentence_with_a_command(tmp_path: Path) -> None:
    found = marks("ring-lab", "move", 'self.store |= message["keys"]', "pass", tmp_path)
    told = [" ".join(" ".join(lines(mark, found[:place])).split()) for place, mark in enumerate(found[:3])]
    assert all("consistency: at " in text and "see it: " in text and "..." not in text for text in told)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("part", "old", "new", "words"),
    [
        ("place", HOME, "members[0]", "one server has everything"),
        ("place", "POINTS = 100", "POINTS = 1", "give each server 100 or more"),
        pytest.param("move", HOME, "members[position(key) % len(members)]", "hash mod n", marks=pytest.mark.long),
    ],
)
def test_a_bad_placement_is_told_why(part: str, old: str, new: str, words: str, tmp_path: Path) -> None:
    found = marks("ring-lab", part, old, new, tmp_path)
    assert any(words in mark.complaint for mark in found)
    assert not any(mark.is_unsafe for mark in found)
