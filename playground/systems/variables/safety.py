"""Raft's guarantees (figure 3 of the paper), checked on the readings of a user's servers.

A server is not read at every step, and a reading that `is_midway` is not checked. So each rule here must hold for a
correct server whichever of its states are missed.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import takewhile
from typing import Any, Literal, NamedTuple

from playground.checks.verdict import Finding, Lead
from playground.systems.variables.copies import shortened, written
from playground.systems.variables.names import BASE, CANDIDATE
from playground.systems.variables.reading import Reading, are_same

GUARANTEES = {
    "one-vote": "no server votes for two candidates in one term",
    "same-commits": "no two servers commit different entries at one index",
    "commits-stay": "no server changes or removes an entry that it has committed",
    "complete-leader": "a new leader has every entry that was committed in an earlier term",
}
ONE_VOTE, SAME_COMMITS, COMMITS_STAY, COMPLETE_LEADER = GUARANTEES
OF_LOGS = (SAME_COMMITS, COMMITS_STAY, COMPLETE_LEADER)

FRONT = 2
"""A snapshot changes one of so many first entries of a log. The very first may be a dummy that stays."""

Counting = Literal["", "position", "length"]
"""What the commit index is: the position of the last committed entry in the list, or how many are committed."""
Violations = Iterator[tuple[str, Finding]]


class Step(NamedTuple):
    """A server's variables have changed at an instant (us)."""

    at: int
    node: str
    reading: Reading
    before: Reading
    """The last reading of this process that was not midway; an empty one after a start."""

    @property
    def is_elected(self) -> bool:
        """A leader whose term grows has not won that term. It is about to step down."""
        return self.reading.leads and not self.before.leads and not self.reading.is_midway

    def lead(self, text: str) -> Lead:
        return Lead(self.at, self.node, text)


class Votes:
    """Finds a server that votes twice in a term.

    Two harmless habits look like that: a candidate gives up and supports a rival, and a follower notes the elected
    leader as its vote. So both votes must be for other servers, and the second for one that is still a candidate.
    """

    def __init__(self) -> None:
        self.count = 0
        self._candidates: dict[tuple[int | None, str], str] = {}
        """By term and by what each calls itself in its own vote."""
        self._winners: set[tuple[int | None, str]] = set()
        self._cast: dict[str, tuple[str, Step]] = {}
        """By server: its last vote. One from before a restart may never have been saved or sent."""

    def take(self, step: Step) -> Violations:
        at, node, reading, before = step
        term, vote = reading.term, reading.vote
        if not before.copies:
            self._cast.pop(node, None)
        if reading.leads:
            self._winners.add((term, node))
        elif reading.role == CANDIDATE and vote:
            self._candidates.setdefault((term, vote), node)
        chosen = self._candidates.get((term, vote), node)
        if reading.is_midway or vote == before.vote or chosen == node or (term, chosen) in self._winners:
            return
        self.count += 1
        rival, earlier = self._cast.get(node, (chosen, step))
        self._cast[node] = chosen, step
        if rival != chosen and earlier.reading.term == term:
            leads = step.lead(f"voted for {chosen}"), earlier.lead(f"voted for {rival}")
            sentence = f"{node} voted for both {rival} and {chosen} in term {term}"
            yield ONE_VOTE, Finding(sentence, at, (node,), leads=leads)


class Logs:
    """Compares the committed parts of the logs, until a snapshot shifts the entries of one."""

    def __init__(self, counting: Counting) -> None:
        self._offset = int(counting == "position")
        self._committed: list[tuple[Any, Step]] = []
        """Each entry, and the step that first showed it as committed."""
        self._latest: dict[str, Reading] = {}
        self.count = 0
        """How many entries the servers have committed while they were watched."""
        self.is_compacted = False

    def take(self, step: Step) -> Violations:
        _, node, reading, before = step
        if (log := reading.log) is None:
            return
        self.is_compacted |= self._has_lost_its_front(self._latest.get(node, reading), step, log)
        self._latest[node] = reading
        if self.is_compacted or reading.is_midway:
            return
        known = self._committed_in(before)
        if (place := _first_missing(known, log)) is not None:
            sentence = f"{node} had committed {self._entry(known, place)}, and now has {_instead(log, place)}"
            yield COMMITS_STAY, Finding(sentence, step.at, (node,))
            return
        yield from self._take_commits(step, len(known))
        if step.is_elected:
            yield from self._check_leader(step, log)

    def _has_lost_its_front(self, latest: Reading, step: Step, log: list[Any]) -> bool:
        """Whether a snapshot may have replaced entries. The variable that counts those may have any name."""
        bases = step.reading.value(BASE), latest.value(BASE) or 0
        if all(type(base) is int for base in bases) and bases[0] > max(0, bases[1]):
            return True
        is_short = max(step.reading.commit or 0, step.before.commit or 0) + self._offset > len(log)
        old = latest.log or []
        if (place := _first_missing(old[:FRONT], log)) is not None:
            return is_short or any(entry in old[place + 1 :] for entry in log[place : place + FRONT])
        front = [entry for entry, _ in self._committed[: min(FRONT, len(log))]]
        return is_short and _first_missing(front, log) is not None  # It has been sent a snapshot.

    def _committed_in(self, reading: Reading) -> list[Any]:
        """A follower may take over its leader's commit index before it has all those entries."""
        return [] if reading.commit is None else (reading.log or [])[: max(0, reading.commit + self._offset)]

    def _take_commits(self, step: Step, known: int) -> Violations:
        entries = self._committed_in(step.reading)
        for place in range(known, len(entries)):
            if place == len(self._committed):
                self._committed.append((entries[place], step))
                self.count += bool(step.before.copies)
            entry, first = self._committed[place]
            if not are_same(entry, entries[place]):
                leads = step.lead(f"committed {_text(entries[place])}"), first.lead(f"committed {_text(entry)}")
                nodes = tuple(dict.fromkeys((first.node, step.node)))
                sentence = f"{' and '.join(nodes)} committed different entries at index {self._index(place)}"
                yield SAME_COMMITS, Finding(sentence, step.at, nodes, leads=leads)
                return

    def _check_leader(self, step: Step, log: list[Any]) -> Violations:
        """Late votes may elect a leader of an old term, which need not have what later terms have committed."""
        term = step.reading.term or 0
        earlier = takewhile(lambda commit: (commit[1].reading.term or 0) < term, self._committed)
        entries = [entry for entry, _ in earlier]
        if (place := _first_missing(entries, log)) is not None:
            leads = (
                step.lead(f"became leader with {_instead(log, place)}"),
                self._committed[place][1].lead(f"committed {self._entry(entries, place)}"),
            )
            sentence = f"{step.node} leads term {term} without the committed entry at index {self._index(place)}"
            yield COMPLETE_LEADER, Finding(sentence, step.at, (step.node,), leads=leads)

    def _index(self, place: int) -> int:
        """As the servers' commit index counts."""
        return place + 1 - self._offset

    def _entry(self, entries: list[Any], place: int) -> str:
        return f"{_text(entries[place])} at index {self._index(place)}"


def _first_missing(entries: list[Any], log: list[Any]) -> int | None:
    """The position of the first entry that the log does not have in the same place."""
    if entries == log[: len(entries)]:
        return None
    return next((at for at, entry in enumerate(entries) if at >= len(log) or not are_same(entry, log[at])), None)


def _instead(log: list[Any], place: int) -> str:
    return f"{_text(log[place]) if place < len(log) else 'no entry'} there"


def _text(entry: object) -> str:
    return shortened(written(entry))
