"""Lowers the load for the settle phase, in which no figure counts a request. No other code changes it there.

An overloaded service never empties its queues, so the final checks would wait in vain. The load never becomes 0, since
some consumers poll with their workload. It is lowered as late and as little as possible, because the settle phase is
part of a run's digest.
"""

from __future__ import annotations

from algorithms.units import SECOND
from playground.session.language.values import SetLoad
from playground.session.load import busy_clients, load_of
from playground.session.session import Session
from playground.session.spec import Spec
from playground.session.workload import TRICKLE

AFTER_EARLY_END = 0.1
"""The load after a comparison has ended a run early. The ring may wait 20 s for its hints then."""
FAINT = 0.0001
"""The load at which the highest rate that a client can have is one request a second."""
HEAVY_RATE = 50
"""Requests a second to one service. A default worker, or the default consumers together, can take no more."""
NOTICEABLE_RATE = 1
"""Requests a second to one service that can keep it busy, if its settings make it slow."""


def ease_after_early_end(session: Session) -> None:
    """Save the processor time of requests that the comparison's table does not count."""
    if busy_clients(session.spec):
        _set_load(session, AFTER_EARLY_END)


def ease(session: Session) -> None:
    """Lower the load to a trickle, or further if a trickle of some workload would still be heavy."""
    spec = session.spec
    highest = max(_usual_rate(spec, service.name) for service in spec.services)
    factor = FAINT if highest * TRICKLE >= HEAVY_RATE else TRICKLE
    if load_of(session.world, spec) > factor:
        _set_load(session, factor)


def is_noticeable(session: Session, service: str) -> bool:
    """Whether a load that was eased may be why this service is late, and can be lowered further."""
    load = load_of(session.world, session.spec)
    return load > FAINT and _usual_rate(session.spec, service) * load > NOTICEABLE_RATE


def ease_further(session: Session) -> None:
    _set_load(session, FAINT)


def _set_load(session: Session, factor: float) -> None:
    session.do(SetLoad(factor), "the settle phase")


def _usual_rate(spec: Spec, service: str) -> float:
    """The most requests a second that all clients send to the service at the load 1."""
    work = spec.work(service)
    if work is None:
        return 0
    clients = sum(name == service for _, name in busy_clients(spec))
    if work.kind == "open":
        return clients * work.rate
    if not work.think:
        return float("inf") if clients else 0  # A trickle does not slow such a loop down.
    return clients * work.concurrency * SECOND / work.think
