"""The report's section on a Paxos log: the ballots with a leader, and the content of the slots. Times are true us."""

from __future__ import annotations

from algorithms.machine import Record
from algorithms.paxos.view import PaxosView
from algorithms.units import SECOND
from nodes.world import World
from playground.session.plugin.system import Section
from playground.systems.paxos.ledger import PaxosLedger
from playground.systems.replicated.views import log_views

MOST = 6
"""The maximum number of leaders in the report."""


class PaxosFacts(Record, frozen=True):
    """The facts about one service."""

    leaders: int
    ballots: int
    """The number of ballots that were started."""
    highest_ballot: str
    refused: int
    chosen: int
    """The number of slots known to be chosen, according to the server that knows most."""
    no_ops: int


def section_of(world: World, service: str, ledger: PaxosLedger) -> Section:
    """The section at the end of a run."""
    views = [each for each in log_views(world, service).values() if isinstance(each, PaxosView)]
    highest = str(max(ledger.prepared)) if ledger.prepared else "-"
    chosen = max((each.commit_index for each in views), default=0)
    facts = PaxosFacts(len(ledger.led), len(ledger.prepared), highest, ledger.refused, chosen, len(ledger.no_ops))
    lines = (_leaders(ledger), _slots(facts), *ledger.vacancies.lines())
    return Section(service, tuple(filter(None, lines)), facts, (lines[0], *lines[2:]))


def _leaders(ledger: PaxosLedger) -> str:
    if not ledger.led:
        return "no server ever became the leader"
    shown = [f"{ballot.proposer} (ballot {ballot}, from {at / SECOND:.3f} s)" for at, ballot in ledger.led[:MOST]]
    more = f" and {len(ledger.led) - MOST} more" if len(ledger.led) > MOST else ""
    return f"leaders: {', '.join(shown)}{more}"


def _slots(facts: PaxosFacts) -> str:
    holes = f", {facts.no_ops} of them filled with a no-op" if facts.no_ops else ""
    return f"{facts.chosen:,} slots chosen{holes}; {facts.ballots} ballots started, {facts.refused} refusals"
