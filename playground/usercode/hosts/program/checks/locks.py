"""Who says that it holds which lock."""

import re
from typing import NamedTuple

from playground.checks import Findings
from playground.io import brief
from playground.usercode.hosts.program.checks import ONE_HOLDER
from playground.usercode.hosts.program.checks.statements import Report


class Tenure(NamedTuple):
    """A holder, since its `report`."""

    lock: str
    token: str | None
    report: Report

    def clashes_with(self, other: Tenure) -> bool:
        """Whether the two must not overlap. With different fencing tokens they may."""
        return self.lock == other.lock and (self.token == other.token or None in (self.token, other.token))

    @property
    def lock_in_words(self) -> str:
        return f'the lock "{brief(self.lock)}"' if self.lock else "the lock"


class Locks:
    """Adds a finding when a second holder appears.

    The tasks of one program can each call `holding`. But a line that a pattern has matched may only repeat that the
    program holds the lock, as at each heartbeat (`lines_repeat`).
    """

    def __init__(self, findings: Findings, lines_repeat: bool) -> None:
        self._findings = findings
        self._lines_repeat = lines_repeat
        self._held: list[Tenure] = []
        self.acquisitions = 0
        self.heartbeats = 0

    def acquire(self, new: Tenure) -> None:
        same = [old for old in self._held if old.lock == new.lock]
        if self._lines_repeat and (own := next((old for old in same if old.report.node == new.report.node), None)):
            if own.token == new.token:
                self.heartbeats += 1
                return
            self._held.remove(own)
            same.remove(own)
        self.acquisitions += 1
        self._held.append(new)
        if old := next((old for old in same if old.clashes_with(new)), None):
            taker = new.report
            holder = old.report
            lock = new.lock_in_words
            token = f' with the same token "{brief(new.token)}"' if new.token and old.token else ""
            sentence = (
                f"{taker.node} acquired {lock}, which {holder.node} had held{token} since {holder.at / 1e6:.3f} s"
            )
            nodes = tuple(dict.fromkeys((taker.node, holder.node)))
            self._findings.add(ONE_HOLDER, sentence, nodes, leads=(taker.lead, holder.lead))

    def release(self, lock: str, node: str, token: str | None) -> None:
        """A pattern of releases need not name the lock or the token."""
        own = (held for held in self._held if held.report.node == node and lock in ("", held.lock))
        if (tenure := next((held for held in own if token in (None, held.token)), None)) is not None:
            self._held.remove(tenure)

    def end(self, node: str) -> None:
        """A program that no longer runs holds nothing."""
        self._held = [held for held in self._held if held.report.node != node]


class Overlap(NamedTuple):
    """Two tenures in one program, of which one has been released with these `words`."""

    first: Tenure
    second: Tenure
    words: str


class Rivals:
    """Adds a finding when two threads or tasks of one program have held a lock at once, by the lines that they print.

    A second thread that says it has the lock may only renew it for the first. So the two count as rivals once each has
    also released it, in the same words of the pattern `released`: a renewer may say "lost" before the holder's "left".
    """

    def __init__(self, findings: Findings, released: str) -> None:
        self._findings = findings
        self._released = released
        self._inside: dict[tuple[str, str], dict[int, Tenure]] = {}
        """By node and lock, and by task: who has claimed it since its last release."""
        self._left_behind: dict[tuple[str, str], dict[int, Overlap]] = {}
        """Likewise: who was inside when another task released it."""

    def acquire(self, new: Tenure) -> None:
        if self._released:
            key = new.report.node, new.lock
            self._inside.setdefault(key, {}).setdefault(new.report.task, new)
            self._left_behind.setdefault(key, {}).pop(new.report.task, None)

    def release(self, lock: str, report: Report) -> None:
        match = re.search(self._released, report.line)
        words = match[0] if match else ""
        for key in self._keys(report.node, lock):
            overlap = self._left_behind[key].pop(report.task, None)
            if overlap is not None and overlap.words == words:
                self._report(overlap)
            inside = self._inside.pop(key, {})
            if (own := inside.pop(report.task, None)) is None:
                continue
            for task, other in inside.items():
                first, second = sorted((own, other), key=lambda tenure: tenure.report.at)
                # A thread may print just after its release, when the next one has entered in the same instant.
                if own.clashes_with(other) and second.report.at < report.at:
                    self._left_behind[key][task] = Overlap(first, second, words)

    def end(self, node: str) -> None:
        for key in self._keys(node, ""):
            self._inside.pop(key, None)
            del self._left_behind[key]

    def _keys(self, node: str, lock: str) -> list[tuple[str, str]]:
        return [(owner, name) for owner, name in self._left_behind if owner == node and lock in ("", name)]

    def _report(self, overlap: Overlap) -> None:
        holder = overlap.first.report
        taker = overlap.second.report
        taking = f"a thread or task of {taker.node} acquired {overlap.first.lock_in_words} at {taker.at / 1e6:.3f} s"
        sentence = f"{taking}, which another had held since {holder.at / 1e6:.3f} s"
        self._findings.add(ONE_HOLDER, sentence, (taker.node,), leads=(taker.lead, holder.lead))
