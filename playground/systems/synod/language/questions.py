"""Answers questions in conditions about single-decree Paxos. Servers that are down are not asked.

Without a service, a question refers to the first one of this kind. Questions about ballots and promises also apply to
Multi-Paxos, whose servers have the same ones.
"""

from collections.abc import Callable
from functools import partial

from algorithms.ballots import Ballot
from algorithms.synod.view import SynodView
from playground.scripts.conditions import Answer, Inquiry, Nodes, Value
from playground.systems.synod import lookup
from playground.systems.synod.report import SynodLedger


def _service(inquiry: Inquiry, named: str) -> str:
    return inquiry.service(named) if named else inquiry.first_of(lookup.services(inquiry.world))


def _chosen(inquiry: Inquiry, subject: str, service: str = "") -> str | None:
    """For a node, the value that it has learned; for a service, every value that was ever chosen."""
    if inquiry.subject(subject) in inquiry.world.names:
        return _of_node(lambda view: view.chosen, inquiry, subject, service)  # type: ignore[return-value]
    ledger = inquiry.session.ledgers.get(subject)
    return "|".join(sorted(ledger.chosen())) or None if isinstance(ledger, SynodLedger) else None


def _of_node(read: Callable[[SynodView], Value], inquiry: Inquiry, node: str, service: str = "") -> Value:
    view = lookup.views(inquiry.world, _service(inquiry, service)).get(inquiry.node(node))
    return read(view) if view is not None else None


def _acceptors(inquiry: Inquiry, value: str, service: str = "") -> Nodes:
    views = lookup.views(inquiry.world, _service(inquiry, service)).items()
    return Nodes(tuple(name for name, view in views if view.accepted_value == value))


# ---------------------------------------------------------------- of every Paxos


def _ballot(inquiry: Inquiry, subject: str, service: str = "") -> int | None:
    """For a node, the ballot in its first Paxos service, or in the named one; for a service, the newest ballot."""
    if inquiry.subject(subject) in inquiry.world.names:
        return _round("ballot", inquiry, subject, service)
    found = (_round("ballot", inquiry, name, subject) for name in inquiry.world.names)
    return max((ballot for ballot in found if ballot is not None), default=None)


def _round(field: str, inquiry: Inquiry, node: str, service: str = "") -> int | None:
    """The round of the ballot in this field of the server's view."""
    inquiry.node(node)
    views = (inquiry.world.view(node, service_name) for service_name in inquiry.services(service))
    ballots = (getattr(view, field, None) for view in views)
    return next((ballot.round for ballot in ballots if isinstance(ballot, Ballot)), None)


ANSWERS: dict[str, Answer] = {
    "chosen": _chosen,
    "ballot": _ballot,
    "promised": partial(_round, "promised"),
    "accepted": partial(_of_node, lambda view: view.accepted_value),
    "acceptors": _acceptors,
    "phase": partial(_of_node, lambda view: view.phase),
}
