"""Answers "why?" with a chain of reasons, newest first, each a moment of the run.

A turn follows from the turn that sent its message or set its timer. The chain ends at a command, at a fault that
explains a timeout, at the start of an operation, or at a boot.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from typing import NamedTuple

from algorithms.machine import Invoke, counted
from nodes.faults import FireTimer
from playground.checks.verdict import CheckResult, Finding
from playground.debug.causes.absence import absences, delayed_by, lost_by, setter
from playground.debug.causes.evidence import evidence
from playground.debug.causes.graph import Flight, Graph, Point
from playground.debug.causes.missed import missed_write
from playground.debug.causes.replicas import diverged
from playground.io.amounts import duration
from playground.io.errors import BadInput
from playground.io.escaping import brief
from playground.io.wording import difference, value_words
from playground.runs.predicates import evaluate, look_up, tell
from playground.session.language import parse_condition
from playground.session.language.conditions import Call, Constant, Sum, Word
from playground.session.language.names import no_such
from playground.session.recording import Recording
from playground.session.session import Session

LONGEST = 14
"""The most turns in a chain. One can ask again about the last."""
RECENT = 2_000_000
"""A question is first asked after each turn of this last stretch only (us), because some take a millisecond."""
WHOLE = 40
"""Of a change between longer values than this, only the part that differs is shown (characters)."""

MESSAGE = re.compile(r"#([0-9]{1,18})")
FIELD = re.compile(r"[A-Za-z_]\w*(\.\w+)+")

Probe = Callable[[Session], object]


class Reason(NamedTuple):
    """A line of an answer. An `aside` supports the line above it. `source` is a paper's section."""

    point: Point
    text: str
    source: str = ""
    aside: bool = False
    flights: tuple[Flight, ...] = ()

    def __str__(self) -> str:
        source = f"  [{self.source}]" if self.source else ""
        return f"{self.point.at / 1e6:>11.6f}  {'  · ' if self.aside else ''}{self.text}{source}"


class Explanation(NamedTuple):
    """What is so, and the reasons, whose points are in `graph`."""

    graph: Graph
    heading: str
    reasons: list[Reason]


# ---------------------------------------------------------------- the chain


def chain(graph: Graph, point: Point) -> list[Reason]:
    """The reasons for a point, beginning with the point itself and ending with the faults that played a part."""
    reasons: list[Reason] = []
    faults: list[Point | None] = []
    told: list[tuple[str, str]] = []
    current: Point | None = point
    while current is not None and len(told) < LONGEST:
        what = current.node, current.received.kind if current.received else current.trigger
        if told.count(what) > 1 and not current.deeds:  # One more round of a poll or a retry.
            current = current.cause
            continue
        told.append(what)
        reasons += _turn(current)
        flight = current.received
        if flight is not None and (fault := delayed_by(graph, flight, current.at)):
            text = f"the message took {duration(current.at - flight.at)} ({fault})"
            reasons.append(Reason(flight.sender, text, aside=True))
            faults.append(fault)
        if current.turn and current.timer and any(type(each) is Invoke for each in current.turn.effects):
            break
        current = _timeout(graph, current, reasons, faults) if current.timer else current.cause
    last = sorted(dict.fromkeys(filter(None, faults)), key=lambda each: -each.number)
    return reasons + [Reason(each, str(each)) for each in last]


def _turn(point: Point) -> Iterator[Reason]:
    source = ", ".join(dict.fromkeys(each.source for each in point.notes if each.source))
    yield Reason(point, str(point), source, flights=(point.received,) if point.received else ())
    for receipts in evidence(point):
        flights = tuple(each.received for each in receipts if each.received)
        later = ", or a later one" if len(flights) > 1 else ""
        yield Reason(receipts[0], f"it also needed {flights[0]}{later}", aside=True, flights=flights)


def _timeout(graph: Graph, point: Point, reasons: list[Reason], faults: list[Point | None]) -> Point | None:
    """Add why a timer ran out. Returns where the chain goes on; None if a fault explains it."""
    forced = FireTimer(point.node, point.service, point.timer)
    if fired := next((each for each in graph.faults if each.at == point.at and forced in each.faults), None):
        return fired
    (origin, repeats), missed = setter(point), list(absences(graph, point))
    if origin is not None:
        how = f", on {origin.received}" if origin.received else ""
        again = f", and had run out {counted(repeats, 'time')} since" if repeats else ""
        reasons.append(Reason(origin, f"it was set {duration(point.at - origin.at)} before{how}{again}", aside=True))
    reasons += [Reason(each.point, each.text, aside=True, flights=each.flights) for each in missed]
    faults += [each.fault for each in missed]
    return None if any(each.fault for each in missed) else origin


# ---------------------------------------------------------------- what one can ask about


def why(recording: Recording, subject: str, service: str = "", graph: Graph | None = None) -> Explanation:
    """Explain something at the recording's end. Raises BadInput.

    `subject` is a question or condition, a field of a machine's view (`n3.term`, `n3.raft.term`), a message (`#48`), or
    a node, for the last thing that it did. `service` is the one meant where none is named. A `graph` of the run saves
    work.
    """
    subject = subject.strip()
    if found := MESSAGE.fullmatch(subject):
        number = int(found[1])
        graph = graph if graph and number in graph.flights else Graph.of(recording)
        if number not in graph.flights:
            raise BadInput(f"there is no message #{number} yet; {len(graph.flights):,} have been sent")
        return of_message(graph, graph.flights[number])
    if subject.isidentifier():
        graph = graph or Graph.of(recording)
        if subject not in graph.nodes:
            raise BadInput(no_such("node", subject, graph.nodes, graph.nodes))
        return of_event(graph, recording.until, (subject,), service)
    probe = _field(subject, service or recording.spec.services[0].name) if FIELD.fullmatch(subject) else _asks(subject)
    recent = _last_change(Graph(recording, graph.start if graph else None), subject, probe, recording.until - RECENT)
    return recent if recent.reasons else _last_change(Graph(recording), subject, probe, 0)


def of_message(graph: Graph, flight: Flight) -> Explanation:
    """Why a message was sent, and why it was lost if it was."""
    fault = lost_by(graph, flight) if flight.loss else None
    loss = [Reason(fault, f"lost because of: {fault}", flights=(flight,))] if fault else []
    return Explanation(graph, str(flight), loss + chain(graph, flight.sender))


def of_event(graph: Graph, at: int, nodes: tuple[str, ...], service: str = "") -> Explanation:
    """Explain what one of the nodes did at the instant `at`, or else the last thing that it remarked on before."""
    points = [
        each
        for each in reversed(graph.between(0, at))
        if (not nodes or each.node in nodes) and (not service or each.service in ("", service))
    ]
    exact = [each for each in points if each.at == at] or points
    point = next((each for each in exact if each.turn is None or each.deeds), next(iter(exact), None))
    if point is None:
        return Explanation(graph, f"{', '.join(nodes) or 'the cluster'} has done nothing yet", [])
    return Explanation(graph, str(point), chain(graph, point))


def of_violation(graph: Graph, check: CheckResult) -> Explanation:
    """The chain of the turn in which a check's first finding showed, or in which a replica diverged before that.

    It is followed by what should have happened and did not, and by the last other faults.
    """
    finding = check.violations[0]
    at = graph.recording.until if finding.at is None else finding.at
    nodes = tuple(each for each in finding.nodes if each in graph.nodes)
    if (origin := diverged(graph, finding, check.service)) is not None:
        at, reasons = origin.point.at, [Reason(origin.point, origin.text), *chain(graph, origin.point)]
    else:
        reasons = [] if finding.at is None else of_event(graph, at, nodes, check.service).reasons
    if omissions := _omissions(graph, finding, check.service):
        both = [*reasons, *omissions]
        faults = {each.point: each for each in both if each.point.turn is None and not each.aside}
        reasons = [*(each for each in both if each.point.turn or each.aside), *faults.values()]
    told = [each.point for each in reasons]
    others = [each for each in graph.faults if each not in told]
    later = [Reason(each, f"later: {each}") for each in others if finding.lasting and each.at > at][:3]
    earlier = [Reason(each, f"earlier: {each}") for each in others if each.at <= at][-3:]
    return Explanation(graph, f"{check.name}: {finding.in_words}", [*later[::-1], *reasons, *earlier[::-1]])


def _omissions(graph: Graph, finding: Finding, service: str) -> list[Reason]:
    """The moments that the check points to, and the write that a read has missed with the faults that kept it away."""
    reasons = []
    for lead in finding.leads:
        turns = [each for each in graph.between(lead.at, lead.at) if (each.node, each.service) == (lead.node, service)]
        for point in turns[-1:]:
            reasons += [Reason(point, lead.text), Reason(point, str(point), aside=True)]
    missed = list(missed_write(graph, finding, service))
    reasons += [Reason(each.point, each.text, "", place > 0, each.flights) for place, each in enumerate(missed)]
    return reasons + [Reason(each.fault, str(each.fault)) for each in missed if each.fault]


def _last_change(graph: Graph, subject: str, probe: Probe, since: int) -> Explanation:
    """Play the graph, and ask after every point from the instant `since` on."""
    values = [_tried(probe, graph.session)] if since <= graph.since else []
    change = None
    for point in graph.play():
        if point.at >= since and [value := _tried(probe, graph.session)] != values[-1:]:
            values, change = [*values[-1:], value], point if values else None
    now = probe(graph.session)
    if change is None:
        return Explanation(graph, f"{subject} is {_told(now)}, as it has been from the start", [])
    return Explanation(graph, _change(subject, values[0], now, f"{change.at / 1e6:.6f} s"), chain(graph, change))


def _change(subject: str, before: object, now: object, when: str) -> str:
    if now is None:
        return f"{subject} was {_told(before)} until {when}, and has had no value since"
    old, new = _told(before), _told(now)
    if before is not None and max(len(old), len(new)) > WHOLE:
        place, old, new = difference(before, now)
        subject += f", at {place}," if place else ""
    return f"{subject} changed from {old} to {new} at {when}"


def _tried(probe: Probe, session: Session) -> object:
    try:
        return probe(session)
    except BadInput:  # What it names does not exist yet.
        return None


def _told(value: object) -> str:
    return brief(value if isinstance(value, str) else value_words(value), 120)


def _asks(subject: str) -> Probe:
    condition = parse_condition(subject, "why")
    if isinstance(condition, Word | Constant):
        raise BadInput(f'{brief(subject)} never changes; ask about something like "role(n1)", n1.term or "#48"')
    if isinstance(condition, Call | Sum):
        return lambda session: tell(look_up(condition, session))
    return lambda session: tell(evaluate(condition, session))


def _field(subject: str, usual: str) -> Probe:
    node, *path = subject.split(".")

    def probe(session: Session) -> object:
        world = session.world
        if node not in world.names:
            raise BadInput(no_such("node", node, world.names, world.names))
        service, *names = path if path[0] in world.node(node).factories else (usual, *path)
        value: object = world.view(node, service)
        for name in names:
            fields: tuple[str, ...] = getattr(value, "__struct_fields__", ())
            if isinstance(value, tuple):
                value = next((each for place, each in enumerate(value) if str(place) == name), None)
            elif name in fields:
                value = getattr(value, name)
            elif value is not None:
                raise BadInput(no_such("field", name, fields, fields))
        return value

    return probe
