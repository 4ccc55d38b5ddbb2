"""Queries what a subscription, such as `consume orders`, has received in a session."""

from playground.cluster.session import Session
from playground.model import Received, request_of


def received_by(session: Session, request_id: int, skipped: int = 0) -> Received | None:
    """Return what a subscription has received after its first `skipped` items; None for any other request."""
    ask = session.answers.requests[request_id]
    form = request_of(type(ask.request))
    if form is None or form.received is None:
        return None
    return form.received(session.ledgers[ask.service or ""], request_id, skipped)
