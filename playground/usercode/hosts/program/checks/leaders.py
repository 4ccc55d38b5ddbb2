"""Who says that it leads which term."""

from typing import NamedTuple

from playground.checks import Findings, Lead
from playground.io import brief
from playground.usercode.hosts.program.checks import ONE_LEADER
from playground.usercode.hosts.program.checks.statements import Report


class Claim(NamedTuple):
    """`leader` is the node that has printed the line, unless the line names another. Variables have no line."""

    term: str
    leader: str
    report: Report

    @property
    def lead(self) -> Lead:
        node, at, line, _ = self.report
        return self.report.lead if line else Lead(at, node, f"became leader in term {self.term}")

    @property
    def rank(self) -> tuple[int, str]:
        """Orders terms that are numbers."""
        return len(self.term), self.term


class Leaders:
    """Adds a finding when a term gets a second leader, and knows when a new leader is due."""

    def __init__(self, findings: Findings) -> None:
        self._findings = findings
        self.terms: dict[str, Claim] = {}
        """The first claim to each."""
        self._living: dict[str, Claim] = {}
        """By node: its program's last claim for itself, while that program runs."""
        self.lost: tuple[Claim, int] | None = None
        """The last leader and when its program ended (us), while no other has followed it."""

    def claim(self, new: Claim) -> None:
        self.lost = None
        if new.leader == new.report.node:
            self._living[new.leader] = new
        if (old := self.terms.setdefault(new.term, new)).leader != new.leader:
            sentence = f"term {brief(new.term)} has two leaders, {brief(old.leader)} and {brief(new.leader)}"
            nodes = tuple(dict.fromkeys((new.report.node, old.report.node)))
            self._findings.add(ONE_LEADER, sentence, nodes, leads=(new.lead, old.lead))

    def end(self, node: str, at: int) -> None:
        """The node's program no longer runs, or its variables show that it has stepped down.

        A former leader never says that it has stepped down. It may rightly go on without a word if the programs that
        knew of a later term have forgotten it, so the end of any of those lifts the demand for a new one.
        """
        claim = self._living.pop(node, None)
        if claim is not None and all(other.rank < claim.rank for other in self._living.values()):
            self.lost = claim, at
        elif self._living and (self.lost is None or self.lost[0].leader != node):
            self.lost = None
