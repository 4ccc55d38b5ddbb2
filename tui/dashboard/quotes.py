"""The messages of a lesson's scene: those that its caption speaks of carry their content in words."""

from __future__ import annotations

from collections.abc import Callable

from playground.session.plugin.speech import is_named_response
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
        Flight(each.source, each.target, display.kind(each.message), 0.5, number=each.number, message=each.message)
        for each in run.session.world.held
        if each.service == service
    ]
    spoken = [
        each._replace(quote=quote)
        for each in (*moving, *held)
        if each.message is not None and (quote := display.quote(each.message, staging.messages))
    ]
    # An answer with a name of its own, such as Promise, is here only if the caption names it.
    requests = [each for each in spoken if not is_named_response(each.message)]
    if requests or "messages" not in view.hidden:
        spoken = requests
    spoken = [each for each in spoken if run.session.world.node(each.target).up] or spoken
    spoken = [*{(each.source, each.target, each.quote): each for each in spoken}.values()]
    numbers = {each.number for each in spoken}
    others = [each for each in moving if each.number not in numbers]
    if "messages" in view.hidden and run.following is None:  # Only a sign that moves explains itself.
        others = [] if run.standing else [each._replace(words="") for each in others]
    return [*spoken, *others]
