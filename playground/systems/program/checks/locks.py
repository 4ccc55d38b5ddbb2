"""Who says that it holds which lock."""

from __future__ import annotations

from typing import NamedTuple

from playground.checks.findings import Findings
from playground.io.escaping import brief
from playground.systems.program.checks import ONE_HOLDER
from playground.systems.program.checks.statements import Report


class Tenure(NamedTuple):
    """A holder, since its `report`."""

    lock: str
    token: str | None
    report: Report


class Locks:
    """Adds a finding when a second holder appears.

    The tasks of one program can each call `holding`. But a line that a pattern has matched may only repeat that the
    program holds the lock, as at each heartbeat (`lines_repeat`).
    """

    def __init__(self, findings: Findings, lines_repeat: bool) -> None:
        self._findings, self._lines_repeat = findings, lines_repeat
        self._held: list[Tenure] = []
        self.acquisitions = 0

    def acquire(self, new: Tenure) -> None:
        same = [old for old in self._held if old.lock == new.lock]
        if self._lines_repeat and (own := next((old for old in same if old.report.node == new.report.node), None)):
            if own.token == new.token:
                return
            self._held.remove(own)
            same.remove(own)
        self.acquisitions += 1
        self._held.append(new)
        if old := next((old for old in same if old.token == new.token or None in (old.token, new.token)), None):
            taker, holder = new.report, old.report
            lock = f'the lock "{brief(new.lock)}"' if new.lock else "the lock"
            token = f' with the same token "{brief(new.token)}"' if new.token and old.token else ""
            sentence = f"{taker.node} took {lock}, which {holder.node} has held{token} since {holder.at / 1e6:.3f} s"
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
