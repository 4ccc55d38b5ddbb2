"""The messages of a lesson's scene: those that its caption speaks of carry their content in words."""

from __future__ import annotations

from collections.abc import Callable

from playground.system_api import is_named_response
from tui.dashboard.picture import Staging, Viewpoint
from tui.frame.scene import Flight
from tui.live.live import LiveRun


def quoted(
    flights: Callable[[], list[Flight]], view: Viewpoint, staging: Staging, run: LiveRun, service: str
) -> list[Flight]:
    """The service's `flights`, and the held messages that are spoken of.

    Answers are quoted once no request is, and only in a lesson that hides all other messages. Elsewhere, one that
    happens to be under way is seldom the one that is meant. A repetition is not quoted, and a message to a dead
    machine only if there is no other.
    """
    display = run.log.displays[service]
    moving = flights()
    held = [
        Flight(
            packet.source,
            packet.target,
            display.kind(packet.message),
            0.5,
            number=packet.number,
            message=packet.message,
        )
        for packet in run.session.world.held
        if packet.service == service
    ]
    spoken = [
        flight._replace(quote=quote)
        for flight in (*moving, *held)
        if flight.message is not None and (quote := display.quote(flight.message, staging.messages))
    ]
    # An answer with a name of its own, such as Promise, is here only if the caption names it.
    requests = [flight for flight in spoken if not is_named_response(flight.message)]
    if requests or "messages" not in view.hidden:
        spoken = requests
    spoken = [flight for flight in spoken if run.session.world.node(flight.target).up] or spoken
    spoken = [*{(flight.source, flight.target, flight.quote): flight for flight in spoken}.values()]
    numbers = {flight.number for flight in spoken}
    others = [flight for flight in moving if flight.number not in numbers]
    if "messages" in view.hidden and run.following is None:  # Only a sign that moves explains itself.
        others = [] if run.is_time_stopped else [flight._replace(words="") for flight in others]
    return [*spoken, *others]
