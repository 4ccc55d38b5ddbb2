"""Answers questions in conditions about balancers and workers."""

from collections.abc import Mapping
from functools import partial

from algorithms.balancer.view import BalancerView, WorkerView
from playground.scripts.conditions import Answer, Inquiry
from playground.systems.balancer.report import BalancerLedger, views


def _service(inquiry: Inquiry, subject: str) -> str:
    """The service that a question about this service or node goes to; empty if it has no balancers."""
    ours = [name for name, ledger in inquiry.session.ledgers.items() if isinstance(ledger, BalancerLedger)]
    if inquiry.subject(subject) in inquiry.world.names:
        return inquiry.first_of(ours)
    return subject if subject in ours else ""


def _queued(inquiry: Inquiry, subject: str) -> int | None:
    service = _service(inquiry, subject)
    queues = {name: view.queue for name, view in views(inquiry.world, service, WorkerView).items()}
    return sum(queues.values()) if subject == service else queues.get(subject)


def _counted(what: str, inquiry: Inquiry, subject: str) -> int | None:
    if not (service := _service(inquiry, subject)):
        return None
    counts: Mapping[str, int] = getattr(inquiry.session.ledgers[service], what)
    return sum(counts.values()) if subject == service else counts[subject]


def _healthy(inquiry: Inquiry, node: str) -> bool:
    balancers = views(inquiry.world, _service(inquiry, inquiry.node(node)), BalancerView).values()
    return any(backend.name == node and backend.healthy for view in balancers for backend in view.pool)


ANSWERS: dict[str, Answer] = {
    "queued": _queued,
    **{what: partial(_counted, what) for what in ("served", "shed", "retries", "errors")},
    "healthy": _healthy,
}
