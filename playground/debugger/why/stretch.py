"""Traces a stretch of a run from a keyframe, so that the cost of a question does not grow with the run.

All services are played, even for a question about one: they share the nodes' processors and the messages' numbers.
"""

from collections.abc import Callable
from functools import partial
from typing import NamedTuple

from playground.cluster import Recording
from playground.debugger.time_travel import Keyframe, Keyframes
from playground.debugger.why.chains import chain, is_repair
from playground.debugger.why.graph import Flight, Graph, Point
from playground.debugger.why.summary import is_routine
from playground.debugger.why.why import Explanation, of_message

MARGIN = 200_000
"""A stretch begins at least so long before the oldest moment that is known to matter (us)."""
AFTERMATH = 5_000_000
"""For so long, a fault is a likely cause of whatever is unusual (us)."""
GROWTH = 3
"""A stretch that was too short is followed by one at least so many times as long."""
MOST_TURNS = 15_000
"""A stretch grows by more turns than this only on request."""


def graph_of(recording: Recording, keyframes: Keyframes, since: int, until: int, service: str = "") -> Graph:
    """An unplayed graph that ends at `until`, and begins before the commands of the instant `since` (us).

    With a `service`, the turns of the others are left out.
    """
    return Graph(recording.up_to(until), _start(recording, keyframes, since), service=service)


def _start(recording: Recording, keyframes: Keyframes, since: int) -> Keyframe | None:
    return keyframes.before(
        since, [intervention for intervention in recording.interventions if intervention.at < since]
    )


class Question(NamedTuple):
    """A "why?" about one `service` of a recording, or about all. `ask` plays a graph, and answers from it."""

    recording: Recording
    keyframes: Keyframes
    service: str
    ask: Callable[[Graph], Explanation]

    def answer(self, since: int, spare_turns: int = MOST_TURNS) -> Explanation:
        """Trace from the instant `since` (us), and from earlier ones while the chain needs that.

        The heading says where the stretch begins, unless it is the whole run.
        """
        start = _start(self.recording, self.keyframes, since - MARGIN)
        if start is None or start.is_early:
            return self.ask(Graph(self.recording, service=self.service))
        found = self.ask(Graph(self.recording, start, service=self.service))
        if found.graph.start is None:  # It has needed the whole run.
            return found
        until = found.graph.recording.until
        earlier = until - GROWTH * (until - start.at)
        needed = [reason.needs for reason in found.reasons if reason.needs is not None]
        suspects = _suspects(found)
        wanted = min([*needed, *(suspects or [earlier])])
        next_start = _start(self.recording, self.keyframes, wanted - MARGIN)
        added_turns = start.turns - (next_start.turns if next_start else 0)
        if not found.reasons:
            return self.answer(wanted)
        if (needed or suspects) and added_turns <= spare_turns:
            return self.answer(wanted, spare_turns - added_turns)
        is_cut = needed or any(reason.is_cut for reason in found.reasons)
        limit = "The chain of causes starts before" if is_cut else "Causes were not traced before"
        limit = f"({limit} {start.at / 1e6:.1f} s.)"
        heading = f"{found.heading} {limit}".lstrip()
        return found._replace(heading=heading, further_back=partial(self.answer, earlier), cut=limit if is_cut else "")


def explained(graph: Graph, keyframes: Keyframes, subject: Point | Flight) -> Explanation:
    """Why a turn of the graph was taken, or a message was sent. The chain may begin before the graph."""
    point = subject.sender if isinstance(subject, Flight) else subject

    def ask(other: Graph) -> Explanation:
        if isinstance(subject, Flight):
            return of_message(other, other.flights[subject.number])
        same = (
            candidate for candidate in other.between(point.at, point.at) if point.turn and candidate.turn == point.turn
        )
        return Explanation(other, "", chain(other, point if other is graph else next(same, point)))

    if graph.start is None or not point.service:
        return ask(graph)
    return Question(graph.recording, keyframes, point.service, lambda other: ask(other.complete())).answer(point.at)


def _suspects(found: Explanation) -> list[int]:
    """The time of a fault shortly before the stretch, if an unusual event has no other to explain it.

    It may have left the state that the event relied on, as when a node keeps a hint for one that it believes dead.
    """
    points = [reason.point for reason in found.reasons if not reason.aside]
    if not points or any(point.turn is None for point in points):
        return []
    if all(is_routine(points[0], note) for note in points[0].notes):
        return []
    recent = [fault for fault in found.graph.faults if fault.at >= points[0].at - AFTERMATH and not is_repair(fault)]
    return [fault.at for fault in recent[-1:] if fault.number < 0]
