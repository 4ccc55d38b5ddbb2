"""Who says that it holds which lock."""

from __future__ import annotations

from typing import NamedTuple

from playground.checks.findings import Findings
from playground.io.escaping import brief
from playground.systems.program.checks import ONE_HOLDER


class Tenure(NamedTuple):
    """A holder, since an instant (us)."""

    lock: str
    node: str
    since: int
    token: str | None


class Locks:
    """Adds a finding when a second holder appears."""

    def __init__(self, findings: Findings) -> None:
        self._findings = findings
        self._held: list[Tenure] = []
        self.acquisitions = 0

    def acquire(self, new: Tenure) -> None:
        self.acquisitions += 1
        for old in self._held:
            if old.lock == new.lock and (old.token == new.token or None in (old.token, new.token)):
                lock = f'the lock "{brief(new.lock)}"' if new.lock else "the lock"
                token = f' with the same token "{brief(new.token)}"' if new.token and old.token else ""
                sentence = f"{new.node} took {lock}, which {old.node} has held{token} since {old.since / 1e6:.3f} s"
                self._findings.add(ONE_HOLDER, sentence, tuple(dict.fromkeys((new.node, old.node))))
        self._held.append(new)

    def release(self, lock: str, node: str, token: str | None) -> None:
        """A pattern of releases need not name the lock or the token."""
        own = (each for each in self._held if each.node == node and lock in ("", each.lock))
        if (tenure := next((each for each in own if token in (None, each.token)), None)) is not None:
            self._held.remove(tenure)

    def end(self, node: str) -> None:
        """A program that no longer runs holds nothing."""
        self._held = [each for each in self._held if each.node != node]
