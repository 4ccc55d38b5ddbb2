"""Answers questions in conditions about Multi-Paxos."""

from playground.scripts.conditions import Answer, Inquiry
from playground.systems.paxos.narration.report import PaxosLedger


def _no_ops(inquiry: Inquiry, service: str) -> int | None:
    """The number of no-ops, taken from the session's ledger because servers forget what their snapshots cover."""
    ledger = inquiry.session.ledgers.get(inquiry.service(service))
    return len(ledger.no_ops) if isinstance(ledger, PaxosLedger) else None


ANSWERS: dict[str, Answer] = {"no-ops": _no_ops}
