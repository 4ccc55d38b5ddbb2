"""Lowers the load for the settle phase, in which no figure counts a request. No other code changes it there.

An overloaded service never empties its queues, so the final checks would wait in vain. The load never becomes 0, since
some consumers poll with their workload. It is lowered as late and as little as possible, so that the final checks
see the load that the user asked for.
"""

from nodes.work import NO_LIMIT
from playground.cluster import Session
from playground.model import IDLE_LOAD_FACTOR, Named, OnNodes, SetLoad, busy_clients, load_of, usual_rate

AFTER_EARLY_END = 0.1
"""The load after a comparison has ended a run early. The ring may wait 20 s for its hints then."""
FAINT = 0.0001
"""The load at which the highest rate that a client can have is one request a second."""
HEAVY_RATE = 50
"""Requests a second to one service. A default worker, or the default consumers together, can take no more."""
LIGHT_RATE = 10
"""Requests a second to one service, after a run with a capacity or a traffic."""
NOTICEABLE_RATE = 1
"""Requests a second to one service that can keep it busy, if its settings make it slow."""


def ease_after_early_end(session: Session) -> None:
    """Save the processor time of requests that the comparison's table does not count."""
    if busy_clients(session.spec):
        _set_load(session, AFTER_EARLY_END)


def lift_capacity(session: Session) -> None:
    """End any overload, because the final checks ask about faults. Commands do that, so that a recording has it."""
    spec = session.spec
    if servers := tuple(Named(name) for name, node in session.world.nodes.items() if node.work):
        session.do(OnNodes("capacity", servers, (NO_LIMIT,)), "the settle phase")
    if spec.load.capacity or spec.load.traffic:
        highest = max(usual_rate(spec, service.name) for service in spec.services)
        if highest * load_of(session.world, spec) > LIGHT_RATE:
            _set_load(session, max(FAINT, round(LIGHT_RATE / highest, 4)))


def lower_load(session: Session) -> None:
    """Lower the load to a trickle, or further if a trickle of some workload would still be heavy."""
    spec = session.spec
    highest = max(usual_rate(spec, service.name) for service in spec.services)
    factor = FAINT if highest * IDLE_LOAD_FACTOR >= HEAVY_RATE else IDLE_LOAD_FACTOR
    if busy_clients(spec) and load_of(session.world, spec) > factor:
        _set_load(session, factor)


def is_noticeable(session: Session, service: str) -> bool:
    """Whether a load that was eased may be why this service is late, and can be lowered further."""
    load = load_of(session.world, session.spec)
    return load > FAINT and usual_rate(session.spec, service) * load > NOTICEABLE_RATE


def ease_further(session: Session) -> None:
    _set_load(session, FAINT)


def _set_load(session: Session, factor: float) -> None:
    session.do(SetLoad(factor), "the settle phase")
