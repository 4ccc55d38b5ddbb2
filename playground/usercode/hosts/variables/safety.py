"""Raft's guarantees (figure 3 of the paper), checked on the readings of a user's servers.

A server is not read at every step, and a reading that `is_midway` is not checked. So each rule here must hold for a
correct server whichever of its states are missed.

Entries are compared field by field. Those of different forms, such as a dict and a line of text, are compared by the
words of each field. One may have further fields. Flags, and fields for acknowledgements, counts, states and times, are
ignored.

Each check allows something that a correct server may do:

- `one-leader`: a leader takes a newer term and steps down in the same update. Otherwise it counts for that term too.
- `one-vote`: a server withdraws as a candidate, notes the elected leader as its vote, or restarts before it has sent
  the first vote.
- `same-commits`: a follower's commit index is ahead of its log.
- `commits-stay`: the server has restarted in between.
- `complete-leader`: late votes elect a leader in an older term.
"""

from collections.abc import Iterator
from itertools import takewhile
from typing import Any, Literal, NamedTuple

from playground.checks import Finding, Lead
from playground.usercode.hosts.variables.copies import shortened, written
from playground.usercode.hosts.variables.names import BASE, CANDIDATE, LEADER
from playground.usercode.hosts.variables.reading import VariableSnapshot, are_same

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
    reading: VariableSnapshot
    before: VariableSnapshot
    """The last reading of this process that was not midway; an empty one after a start."""
    receivers: frozenset[str] = frozenset()
    """The nodes to which the server has sent something in the same turn."""

    @property
    def is_elected(self) -> bool:
        """Whether it begins to lead a term. That includes a leader that adopts a newer term without stepping down."""
        has_led = self.before.leads and self.before.term == self.reading.term
        return self.reading.leads and not has_led and not self.reading.is_midway

    def lead(self, text: str) -> Lead:
        return Lead(self.at, self.node, text)


class Votes:
    """Finds a server that votes twice in a term.

    Two harmless habits look like that: a candidate gives up and supports a rival, and a follower notes the elected
    leader as its vote. So a vote for itself counts only while it stands, and the second must be for a candidate.
    """

    def __init__(self) -> None:
        self.count = 0
        self._candidates: dict[tuple[int | None, str], str] = {}
        """By term and by what each calls itself in its own vote."""
        self._winners: set[tuple[int | None, str]] = set()
        self._cast: dict[str, tuple[str, Step]] = {}
        """By server: its last vote."""

    def take(self, step: Step) -> Violations:
        node = step.node
        reading = step.reading
        before = step.before
        term = reading.term
        vote = reading.vote
        if reading.leads:
            self._winners.add((term, node))
        elif reading.role == CANDIDATE and vote:
            self._candidates.setdefault((term, vote), node)
        if node in self._cast and not self._is_binding(*self._cast[node], step):
            del self._cast[node]
        chosen = self._candidates.get((term, vote))
        if reading.is_midway or chosen is None or (term, chosen) in self._winners:
            return
        if chosen == node and reading.role == CANDIDATE:
            self._cast.setdefault(node, (node, step))
        if chosen == node or vote == before.vote:
            return
        self.count += 1
        rival, earlier = self._cast.get(node, (chosen, step))
        self._cast[node] = chosen, step
        if rival != chosen and earlier.reading.term == term:
            leads = step.lead(f"voted for {chosen}"), earlier.lead(f"voted for {rival}")
            sentence = f"{node} voted for both {rival} and {chosen} in term {term}"
            yield ONE_VOTE, Finding(sentence, step.at, (node,), leads=leads)

    @staticmethod
    def _is_binding(chosen: str, cast: Step, step: Step) -> bool:
        """Whether a vote still counts at a later step. A restart may undo one that has not been sent."""
        if (step.reading.term or 0) > (cast.reading.term or 0):
            return False
        if chosen == step.node and step.reading.role not in (CANDIDATE, LEADER):
            return False
        return bool(step.before.copies) or chosen in cast.receivers


class Logs:
    """Compares the committed parts of the logs.

    A snapshot shifts the entries of a log, and so looks like a violation. A violation that may be due to one ends the
    comparison, and stays a `doubt`. It is reported after all if the lost entries return to their places.
    """

    def __init__(self, counting: Counting) -> None:
        self._offset = int(counting == "position")
        self._committed: list[tuple[Any, Step]] = []
        """Each entry, and the step that first showed it as committed."""
        self._latest: dict[str, VariableSnapshot] = {}
        self._known: dict[str, list[Any]] = {}
        """By server: what it has committed since its start. Its commit index may have fallen since."""
        self._highest_commit = 0
        self._loser = ""
        """The server whose loss of entries is the doubt, until it restarts."""
        self.count = 0
        """How many entries the servers have committed while they were watched."""
        self.may_be_cut = False
        """Whether a log has lost its first entries."""
        self.has_snapshots = False
        """Whether something else than that loss shows a snapshot."""
        self.doubt: Finding | None = None

    def take(self, step: Step) -> Violations:
        node = step.node
        reading = step.reading
        if not step.before.copies:
            self._known.pop(node, None)
            self._loser = "" if node == self._loser else self._loser
        self._look_for_snapshots(step)
        if reading.is_midway:
            return
        if self.doubt is not None:
            if node == self._loser and self._has_its_entries_again(step):
                self._loser = ""
                yield COMMITS_STAY, self.doubt
        elif reading.log is None:
            if self._known.get(node):
                self.doubt = Finding(f"the log of {node} no longer counts from 0 or 1", step.at, (node,))
        elif violation := next(self._violations(step, reading.log), None):
            if self.may_be_cut:
                self.doubt = violation[1]
                self._loser = node if violation[0] == COMMITS_STAY else ""
            else:
                yield violation

    def _violations(self, step: Step, log: list[Any]) -> Violations:
        node = step.node
        known = self._known.get(step.node, [])
        if (place := _first_missing(known, log)) is not None:
            sentence = f"{node} had committed {self._entry(known, place)}, and now has {_instead(log, place)}"
            yield COMMITS_STAY, Finding(sentence, step.at, (node,))
        entries = self._committed_in(step.reading)
        self._known[node] = max(entries, known, key=len)
        yield from self._take_commits(step, entries, len(known))
        if step.is_elected:
            yield from self._check_leader(step, log)

    def _look_for_snapshots(self, step: Step) -> None:
        """Two things show one: a snapshot index grows, or a leader commits more entries than its log still has."""
        reading = step.reading
        latest = self._latest.get(step.node, step.reading)
        self._latest[step.node] = reading
        bases = reading.value(BASE), latest.value(BASE) or 0
        if all(type(base) is int for base in bases) and bases[0] > max(0, bases[1]):
            self.may_be_cut = self.has_snapshots = True
        if (log := reading.log) is not None:
            self.may_be_cut = self.may_be_cut or self._has_lost_its_front(latest, step, log)
        commit = reading.commit or 0
        if commit > self._highest_commit:  # Only a leader gets there first.
            self._highest_commit = commit
            self.has_snapshots |= log is None or (self.may_be_cut and commit + self._offset > len(log))

    def _has_its_entries_again(self, step: Step) -> bool:
        """A snapshot never gives entries back."""
        log = step.reading.log or []
        fits = step.reading.commit is None or step.reading.commit + self._offset <= len(log)
        return fits and not self.has_snapshots and _first_missing(self._known[step.node], log) is None

    def _has_lost_its_front(self, latest: VariableSnapshot, step: Step, log: list[Any]) -> bool:
        """Whether a snapshot may have replaced entries. The variable that counts those may have any name."""
        commits = (commit for commit in (step.reading.commit, step.before.commit) if commit is not None)
        is_short = any(commit + self._offset > len(log) for commit in commits)
        old = latest.log or []
        if (place := _first_missing(old[:FRONT], log)) is not None:
            return is_short or any(entry in old[place + 1 :] for entry in log[place : place + FRONT])
        front = [entry for entry, _ in self._committed[: min(FRONT, len(log))]]
        return is_short and _first_missing(front, log) is not None  # It has been sent a snapshot.

    def _committed_in(self, reading: VariableSnapshot) -> list[Any]:
        """A follower may take over its leader's commit index before it has all those entries."""
        return [] if reading.commit is None else (reading.log or [])[: max(0, reading.commit + self._offset)]

    def _take_commits(self, step: Step, entries: list[Any], known: int) -> Violations:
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
            sentence = (
                f"{step.node} became leader in term {term} without the committed entry at index {self._index(place)}"
            )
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
