"""Answers "why?" with a chain of reasons, newest first, each a moment of the run.

A turn follows from the turn that sent its message or set its timer, and a heartbeat from the decision that it passes
on. The chain ends at a command, at a fault that
explains a timeout, at the start of an operation, or at a boot. For the first decision of a server in it, the state that
the decision relied on is followed too. People read the `summary` first.

Messages that were needed are found by replaying the node's last 120 turns without one message at a time. State that a
decision relied on is found by setting each field of the server back to an earlier value, and letting it decide again.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from typing import NamedTuple

from msgspec.structs import astuple

from algorithms.kv import Pairs
from algorithms.machine import Invoke, Note, Record, counted
from nodes.faults import FireTimer
from playground.checks.verdict import CheckResult, Finding
from playground.debug.causes.absence import (
    MissingMessages,
    absences,
    delayed_by,
    first_of_series,
    has_older_silence,
    is_about_others,
    lost_by,
    resignation,
    setter,
    stalled_by,
)
from playground.debug.causes.evidence import evidence
from playground.debug.causes.graph import UNTRACED, Flight, Graph, Point
from playground.debug.causes.groundwork import groundwork
from playground.debug.causes.implied_service import spelt_out
from playground.debug.causes.missed import missed_write
from playground.debug.causes.reliance import Field, news_in, relied_on
from playground.debug.causes.replicas import diverged
from playground.debug.causes.summary import (
    Reason,
    Weight,
    decision_words,
    decisive_notes,
    fault_words,
    is_routine,
    note_aside,
    note_words,
    passing_words,
    summary,
    trigger_words,
)
from playground.io.amounts import duration
from playground.io.errors import BadInput
from playground.io.escaping import brief
from playground.io.wording import difference, format_value, join_with_and
from playground.runs.conditions.evaluation import calls_in, evaluate, look_up, tell
from playground.runs.conditions.impossible import impossible
from playground.runs.narration.captions.commands import sentence
from playground.session.events.faults import fault_line
from playground.session.events.log_line import LogLine, Sort
from playground.session.events.sentences import log_of
from playground.session.language import parse_condition
from playground.session.language.conditions import Call, Sum
from playground.session.language.names import no_such
from playground.session.language.table import language, question_for
from playground.session.language.write import write_condition
from playground.session.recording import Recording
from playground.session.session import Session

__all__ = ["Explanation", "Reason", "chain", "of_event", "of_line", "of_message", "of_role", "of_violation", "why"]

LONGEST = 14
"""The most turns in a chain. One can ask again about the last."""
RECENT = 2_000_000
"""A question is first asked after each turn of this last stretch only (us), because some take a millisecond."""
WHOLE = 40
"""Of a change between longer values than this, only the part that differs is shown (characters)."""

MESSAGE = re.compile(r"#([0-9]{1,18})")
FIELD = re.compile(r"[A-Za-z_]\w*(\.\w+)+")
TIMED = re.compile(r"\b(rate|lease|hint-age|stopped|unread|unread-each)\(")
"""The questions that read a clock."""
ROLE = re.compile(r"^role\(([\w-]+), ([\w-]+)\)$")
"""What the screen asks about a server."""

Probe = Callable[[Session], object]


class Explanation(NamedTuple):
    """What is so, and the reasons, whose points are in `graph`."""

    graph: Graph
    heading: str
    reasons: list[Reason]
    further_back: Callable[[], Explanation] | None = None
    """Answers again from a longer stretch of the run, if `graph` is only a part of it."""
    cut: str = ""
    """The end of the heading, if that warns that the chain begins before `graph`."""

    @property
    def story(self) -> list[Reason]:
        """The short form: a few of the reasons, oldest first."""
        return summary(self.reasons)


# ---------------------------------------------------------------- the chain


def chain(graph: Graph, point: Point) -> list[Reason]:
    """The reasons for a point, beginning with the point itself and ending with the faults that played a part."""
    reasons: list[Reason] = []
    faults: list[Point | None] = []
    told: list[tuple[str, str]] = []
    current: Point | None = point
    carried: Flight | None = None
    has_decided = False
    while current is not None and len(told) < LONGEST:
        what = current.node, current.received.kind if current.received else current.trigger
        if told.count(what) > 1 and not current.actions:  # One more round of a poll or a retry.
            if graph.untraced_cause(current) is not None:
                reasons[-1] = reasons[-1]._replace(is_cut=True)
            carried = current.received
            current = current.cause
            continue
        told.append(what)
        reasons += _turn(graph, current, is_asked_about=current is point)
        if not has_decided and current.turn and current.node not in graph.recording.spec.clients:
            has_decided = True
            _reliances(graph, current, reasons, faults)
        flight = current.received
        if flight is not None and (fault := delayed_by(graph, flight, current.at)):
            text = f"the message took {duration(current.at - flight.at)} ({fault})"
            said = f"{flight.sender.node}'s {flight.kind} to {flight.target} takes {duration(current.at - flight.at)}."
            reasons.append(Reason(flight.sender, text, aside=True, said=said, nodes=flight.ends))
            faults.append(fault)
        if _begins_operation(current):
            break
        if not current.timer:
            current = current.cause
            carried = flight
        else:
            current = _news(current, carried) or _timeout(graph, current, reasons, faults)
            carried = None
    last = sorted(dict.fromkeys(filter(None, faults)), key=lambda fault: -fault.number)
    if last:  # How things stood before the first fault does not tell what the fault led to.
        is_old = [reason.weight is Weight.BACKGROUND and reason.point.number < last[-1].number for reason in reasons]
        reasons = [reason._replace(said="") if old else reason for reason, old in zip(reasons, is_old, strict=True)]
        # Without the latest repair, the point would seem to have come about despite the fault.
        later = (it for it in graph.faults if last[-1].number < it.number < point.number and it not in last)
        repairs = [it for it in later if is_repair(it)]
        reasons += [_fault(graph, it, "meanwhile: ", Weight.RELIED_ON) for it in repairs[-1:]]
    return reasons + [_fault(graph, fault) for fault in last]


def is_repair(point: Point) -> bool:
    """Whether a fault's point heals something, or brings a node back."""
    return bool(point.faults) and fault_line(point.faults[0])[0] in (Sort.HEALED, Sort.UP)


def _begins_operation(point: Point) -> bool:
    """Whether a workload's timer begins a request in this turn."""
    return bool(point.turn and point.timer and any(type(effect) is Invoke for effect in point.turn.effects))


def _news(point: Point, carried: Flight | None) -> Point | None:
    """If the point is a heartbeat: the decision that its message passes on. That says more than who set the timer."""
    origin, repeats = setter(point)
    news = news_in(carried) if carried and repeats and not point.notes else None
    taker = carried.receiver if carried else None
    if news and taker and taker.notes:
        is_commit = all(_sort(news, note) is Sort.COMMIT for note in news.notes)
        if is_commit and not is_routine(taker, taker.notes[0]):
            return None  # The receiver has reacted to the heartbeat itself, and not to the commit that it carries.
    return news if news and (origin is None or news.number > origin.number) else None


def _sort(point: Point, note: Note) -> Sort | None:
    return next((sort for rule, sort in log_of(point.system).notes.items() if rule.id == note.rule), None)


def _fault(graph: Graph, point: Point, label: str = "", weight: Weight = Weight.ESSENTIAL) -> Reason:
    return Reason(point, f"{label}{point}", said=fault_words(point, graph.recording.spec.nodes), weight=weight)


def _absence(absence: MissingMessages, weight: Weight, aside: bool = True) -> Reason:
    return Reason(absence.point, absence.text, "", aside, absence.flights, absence.said, weight, nodes=absence.nodes)


def _reliances(graph: Graph, point: Point, reasons: list[Reason], faults: list[Point | None]) -> None:
    """Add the turns that had set the state which the point relied on. A timeout among them is explained too.

    They weigh most for the answer to a client, whose chain is otherwise only its request. Within a protocol the chain
    has the decisive turns already, and the state is mostly a count of the same messages.
    """
    is_answer = _is_from_a_client(graph, point)
    weight = Weight.RELIED_ON if is_answer else Weight.BACKGROUND
    peer = point.received.sender.node if point.received else ""
    for setting, fields in relied_on(graph, point):
        if not is_answer and any(setting.received in reason.flights for reason in reasons):
            continue
        shown = fields[:3]
        text = f"it relied on {join_with_and([str(field) for field in shown])}, set by: {setting}"
        reason = note_aside(graph, setting, text, decisive_notes(setting, about=peer), weight)
        if not reason.said and is_answer and not _is_from_a_client(graph, setting):
            said = f"{trigger_words(setting)}, and records {join_with_and([_field_words(field) for field in shown])}."
            reason = reason._replace(said=said)
        reasons.append(reason)
        origin = setter(setting)[0] if setting.timer and setting.notes else None
        if origin is not None and origin.notes:
            notes = [] if is_about_others(graph, setting, origin) else decisive_notes(origin)
            reasons.append(note_aside(graph, origin, f"that timer was set by: {origin}", notes, weight))
            missed = [absence for absence in absences(graph, setting) if absence.fault]
            for absence in missed:  # A line for each link of one fault would crowd out the decisions.
                reasons.append(_absence(absence, Weight.BACKGROUND if absence.fault in faults else Weight.DECISION))
                faults.append(absence.fault)


def _field_words(field: Field) -> str:
    """`"lease began"` for `lease_began`, and `"match index" of n2` for `match_index[n2]`."""
    words = field.name.replace("_", " ")
    return f'"{words}" of {field.key}' if field.key else f'"{words}"'


def _is_from_a_client(graph: Graph, point: Point) -> bool:
    return point.received is not None and point.received.sender.node in graph.recording.spec.clients


def _turn(graph: Graph, point: Point, is_asked_about: bool) -> Iterator[Reason]:
    if point.number == UNTRACED:
        yield Reason(point, str(point), needs=point.at)
        return
    if point.turn is None:
        yield _fault(graph, point)
        return
    source = ", ".join(dict.fromkeys(note.source for note in point.notes if note.source))
    # A client's retries only decide when its request arrives.
    is_client = point.node in graph.recording.spec.clients
    decision = decision_words(point)
    weight = Weight.DECISION if decision and not is_client else Weight.PASSING
    said = "" if is_client and point.timer and not decision else decision or passing_words(point)
    flights: tuple[Flight, ...] = (point.received,) if point.received else ()
    if is_asked_about:
        said = said or passing_words(point)
        weight = Weight.ESSENTIAL
    needs = None if _begins_operation(point) else graph.untraced_cause(point)
    yield Reason(point, str(point), source, False, flights, said, weight, needs)
    for receipts in evidence(point):
        flights = tuple(receipt.received for receipt in receipts if receipt.received)
        later = ", or a later one" if len(flights) > 1 else ""
        yield Reason(receipts[0], f"it also needed {flights[0]}{later}", aside=True, flights=flights)


def _timeout(graph: Graph, point: Point, reasons: list[Reason], faults: list[Point | None]) -> Point | None:
    """Add why a timer ran out. Returns where the chain goes on; None if a fault explains it, or nothing."""
    forced = FireTimer(point.node, point.service, point.timer)
    if fired := next((fault for fault in graph.faults if fault.at == point.at and forced in fault.faults), None):
        return fired
    awaited, undone = groundwork(graph, point)
    if awaited:
        reasons += awaited
        return undone
    (origin, repeats) = setter(point)
    missed = list(absences(graph, point))
    is_explained = any(absence.fault for absence in missed)
    if graph.start is not None:
        reasons[-1] = _with_limits(reasons[-1], graph, point, is_explained)
    if origin is not None:
        how = f", on {origin.received}" if origin.received else ""
        again = f", and had run out {counted(repeats, 'time')} since" if repeats else ""
        text = f"it was set {duration(point.at - origin.at)} before{how}{again}"
        reasons.append(note_aside(graph, origin, text, _takeover(origin, missed), Weight.ESSENTIAL))
    weight = Weight.PASSING if point.node in graph.recording.spec.clients else Weight.DECISION
    reasons += [_absence(absence, weight) for absence in missed]
    faults += [absence.fault for absence in missed]
    if is_explained or (repeats and origin is not None and is_about_others(graph, point, origin)):
        return None
    first = first_of_series(point)
    return first if first is not point else resignation(graph, point) or origin


def _takeover(origin: Point, missed: list[MissingMessages]) -> list[Note]:
    """The note that a node has set its timer as a new leader, if that was after the fault."""
    if origin.timer or not any(absence.fault and absence.fault.number < origin.number for absence in missed):
        return []
    return [note for note in origin.notes if _sort(origin, note) is Sort.LEADER][:1]


def _with_limits(reason: Reason, graph: Graph, timeout: Point, is_explained: bool) -> Reason:
    """The reason, with what a graph from a keyframe cannot tell about the timeout."""
    origin, _ = setter(timeout)
    lacks_message = origin is not None and origin.received is not None and origin.cause is None
    may_lack_fault = graph.faults and timeout.notes and has_older_silence(graph, timeout)
    if reason.needs is None and (lacks_message or may_lack_fault):
        return reason._replace(needs=graph.since)
    return reason._replace(is_cut=origin is None and not is_explained)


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
        if graph is None or number not in graph.flights or graph.flights[number].sender.number == UNTRACED:
            graph = Graph.of(recording)
        if number not in graph.flights:
            raise BadInput(f"message #{number} not found (messages sent so far: {len(graph.flights):,})")
        return of_message(graph, graph.flights[number])
    if subject.isidentifier():
        graph = graph or Graph.of(recording)
        if subject not in graph.nodes:
            raise BadInput(no_such("node", subject, graph.nodes, graph.nodes))
        answer = of_event(graph, recording.until, (subject,), service)
        return answer if answer.reasons or graph.start is None else why(recording, subject, service)
    if FIELD.fullmatch(subject):
        probe = _field(subject, service or recording.spec.services[0].name)
    else:
        subject, probe = _asks(subject, (graph or Graph.of(recording)).session, service)
    recent = _last_change(Graph(recording, graph.start if graph else None), subject, probe, recording.until - RECENT)
    return recent if recent.reasons else _last_change(Graph(recording), subject, probe, -recording.spec.head_start)


def of_role(graph: Graph, node: str, service: str) -> Explanation:
    """Play the graph, and explain the last change of a server's role. There are no reasons if it has none."""
    inspection = graph.session.system(service).inspection

    def probe(session: Session) -> str | None:
        role = inspection.current_role(session.world, service, node) if node in session.world.nodes else None
        return None if role is None else tell(role).replace("_", "-")

    return _last_change(graph, f"role({node}, {service})", probe, graph.since)


def of_message(graph: Graph, flight: Flight) -> Explanation:
    """Why a message was sent, and why it was lost or held up by TCP if it was."""
    if flight.loss:
        fault = lost_by(graph, flight)
        fate = "lost"
    else:
        fault = stalled_by(graph, flight, flight.receiver.at if flight.receiver else graph.recording.until)
        fate = "late"
    loss = [_fault(graph, fault, f"{fate} because of: ")._replace(flights=(flight,))] if fault else []
    return Explanation(graph, str(flight), loss + chain(graph, flight.sender))


def of_event(graph: Graph, at: int, nodes: tuple[str, ...], service: str = "") -> Explanation:
    """Explain what one of the nodes did at the instant `at`, or else the last thing that it remarked on before."""
    points = [
        point
        for point in reversed(graph.between(0, at))
        if (not nodes or _is_of(point, nodes)) and (not service or point.service in ("", service))
    ]
    exact = [point for point in points if point.at == at] or points
    point = next(
        (candidate for candidate in exact if candidate.turn is None or candidate.actions), next(iter(exact), None)
    )
    if point is None and all(graph.roles.is_stopped(node, service, at) for node in nodes):
        point = next((fault for fault in reversed(graph.faults) if fault.at <= at and _is_of(fault, nodes)), None)
    if point is None:
        return Explanation(graph, f"No turn of {', '.join(nodes) or 'the cluster'} was found", [])
    reasons = chain(graph, point)
    if graph.start is not None and point.at < at and point.turn and not point.actions:  # Its last remark is older.
        reasons[0] = reasons[0]._replace(needs=graph.since)
    return Explanation(graph, str(point), reasons)


def _is_of(point: Point, nodes: tuple[str, ...]) -> bool:
    return point.node in nodes or any(getattr(fault, "node", "") in nodes for fault in point.faults)


def of_line(graph: Graph, line: LogLine) -> Explanation:
    """Explain a line of the event log or the story. Many of those tell of a loss or a fault, and not of a turn."""
    nodes = tuple(line.node.split())
    if line.sort is Sort.LOST and line.words is not None:
        lost = line.service, line.words.values.get("target")
        for flight in graph.flights.values():
            is_then = line.at in (flight.lost_at, *flight.setbacks)
            if is_then and flight.sender.node in nodes and (flight.sender.service, flight.target) == lost:
                return of_message(graph, flight)
    found = of_event(graph, line.at, nodes, line.service)
    if line.service and any(reason.point.at == line.at and reason.point.actions for reason in found.reasons[:1]):
        return found._replace(reasons=_narrowed(graph, found.reasons, line))
    if faults := [_fault(graph, fault) for fault in reversed(graph.faults) if fault.at == line.at]:
        return Explanation(graph, "The faults and repairs of that moment:", faults)
    return found._replace(heading=f"The nearest turn, which need not be the cause: {found.heading}")


def _narrowed(graph: Graph, reasons: list[Reason], line: LogLine) -> list[Reason]:
    """One timeout can find several peers silent. The story keeps the line's own note, and the finding behind it."""
    point = reasons[0].point
    notes = [note for note in point.notes if not is_routine(point, note)]
    asked = next((note for note in notes if note.text == line.text), None)
    if asked is None or not point.timer:
        return reasons
    findings = [note for note in notes if note.rule == notes[0].rule]
    finding = [note for note in notes[: notes.index(asked) + 1] if note in findings][-1]
    kept = [asked] if asked is finding else [finding, asked]
    other_peers = set(graph.mentioned_in(findings)) - {point.node, *graph.mentioned_in(kept)}
    narrowed = [reasons[0]._replace(said=note_words(point, kept))]
    for reason in reasons[1:]:
        is_about_another = not other_peers.isdisjoint(reason.nodes)
        narrowed.append(reason._replace(said="") if is_about_another else reason)
    return narrowed


def of_violation(graph: Graph, check: CheckResult) -> Explanation:
    """The chain of the turn in which a check's first finding showed, or in which a replica diverged before that.

    It is followed by what should have happened and did not, and by the last other faults.
    """
    finding = check.violations[0]
    at = graph.recording.until if finding.at is None else finding.at
    nodes = tuple(node for node in finding.nodes if node in graph.nodes)
    if (origin := diverged(graph, finding, check.service)) is not None:
        at = origin.point.at
        reasons = [Reason(origin.point, origin.text, said=f"{origin.text}."), *chain(graph, origin.point)]
    else:
        reasons = [] if finding.at is None else of_event(graph, at, nodes, check.service).reasons
        if reasons and reasons[0].point.at < at == graph.recording.until:
            reasons = []  # It was found in the final state. What the nodes did last has no bearing on it.
    if finding.lasting:  # The turn itself was in order. What undid it came later.
        reasons = [reason._replace(said="") if reason.weight is Weight.RELIED_ON else reason for reason in reasons]
    if omissions := _omissions(graph, finding, check.service):
        both = [*reasons, *omissions]
        faults = {reason.point: reason for reason in both if reason.point.turn is None and not reason.aside}
        reasons = [*(reason for reason in both if reason.point.turn or reason.aside), *faults.values()]
    told = [reason.point for reason in reasons]
    others = [fault for fault in graph.faults if fault not in told]
    if reasons and not finding.lasting:  # A fault of the same instant may have come after the violation.
        others = [fault for fault in others if fault.at < at or fault.number < reasons[0].point.number]
    later = [_fault(graph, fault, "later: ") for fault in others if finding.lasting and fault.at > at][:3]
    earlier = [_fault(graph, fault, "earlier: ", Weight.BACKGROUND) for fault in others if fault.at <= at][-3:]
    return Explanation(graph, f"{check.name}: {finding.in_words}", [*later[::-1], *reasons, *earlier[::-1]])


def _omissions(graph: Graph, finding: Finding, service: str) -> list[Reason]:
    """The moments that the check points to, and the write that a read has missed with the faults that kept it away."""
    reasons = []
    for lead in finding.leads:
        turns = [
            point for point in graph.between(lead.at, lead.at) if (point.node, point.service) == (lead.node, service)
        ]
        for point in turns[-1:]:
            reasons += [Reason(point, lead.text, said=sentence(lead.text)), Reason(point, str(point), aside=True)]
    missed = list(missed_write(graph, finding, service))
    reasons += [_absence(absence, Weight.ESSENTIAL, place > 0) for place, absence in enumerate(missed)]
    return reasons + [_fault(graph, absence.fault) for absence in missed if absence.fault]


def _last_change(graph: Graph, subject: str, probe: Probe, since: int) -> Explanation:
    """Play the graph, and ask after every point from the instant `since` on."""
    values = [_tried(probe, graph.session)] if since <= graph.since else []
    change = None
    for point in graph.play():
        if point.at >= since and [value := _tried(probe, graph.session)] != values[-1:]:
            change = point if values else None
            values = [*values[-1:], value]
    if change is not None and (role := ROLE.match(subject)):  # After a restart, it is the boot that gives the role.
        boots = [point for point in graph.between(change.at, change.at) if point.is_boot and point.cause is change]
        change = next((boot for boot in boots if (boot.node, boot.service) == role.groups()), change)
    now = probe(graph.session)
    subject = ROLE.sub(r"\1's role in \2", subject)
    if values and now != values[-1]:
        return Explanation(graph, f"{subject} is {_told(now)}: time has changed it since the last turn", [])
    if change is None and now is None:
        return Explanation(graph, f"No value of {subject} was found in this run", [])
    if change is None:
        return Explanation(graph, f"{subject} is {_told(now)}, as it has been from the start{_meaning(subject)}", [])
    doubt = ", or just before: time alone can change it, so this turn need not be the cause"
    heading = _change(subject, values[0], now, f"{change.at / 1e6:.6f} s")
    return Explanation(graph, heading + (doubt if now and TIMED.search(subject) else ""), chain(graph, change))


def _meaning(subject: str) -> str:
    """Whoever asks why about a value that has not changed may have had another one in mind."""
    name, _, rest = subject.partition("(")
    question = question_for(name, [rest.partition(")")[0]])
    return f" ({name}: {question.help})" if question and question in language().of_systems else ""


def _change(subject: str, before: object, now: object, when: str) -> str:
    if now is None:
        return f"{subject} was {_told(before)} until {when}, and has had no value since"
    if before is None:
        return f"{subject} became {_told(now)} at {when}"
    old = _told(before)
    new = _told(now)
    if max(len(old), len(new)) > WHOLE:
        place, old, new = difference(before, now)
        subject += f", at {place}," if place else ""
    return f"{subject} changed from {old} to {new} at {when}"


def _tried(probe: Probe, session: Session) -> object:
    try:
        return probe(session)
    except BadInput:  # What it names does not exist yet.
        return None


def _told(value: object) -> str:
    return brief(value if isinstance(value, str) else format_value(value), 120)


def _asks(subject: str, session: Session, service: str) -> tuple[str, Probe]:
    """The question as it is understood, and what answers it."""
    for service_spec in sorted(session.spec.services, key=lambda candidate: candidate.name != service):
        inspection = session.system(service_spec.name).inspection
        for role in (*inspection.roles, *inspection.stand_ins):
            subject = re.sub(rf"(?<![\w-]){re.escape(role)}\(\s*\)", f"{role}({service_spec.name})", subject)
    typed = parse_condition(subject, "why")
    if not any(calls_in(typed)):
        raise BadInput(f'{brief(subject)} does not refer to anything in this run; try "role(n1)", n1.term or "#48"')
    asked = spelt_out(typed, session, service)
    if not isinstance(asked, Call | Sum) and (mistake := impossible(asked, session)):
        raise BadInput(mistake)

    def probe(then: Session) -> str | None:
        value = look_up(asked, then) if isinstance(asked, Call | Sum) else evaluate(asked, then)
        if value is None:
            return None
        return tell(value).replace("_", "-") if subject.startswith("role(") else tell(value)

    return subject if asked == typed else write_condition(asked), probe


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
            if name in fields:
                value = getattr(value, name)
            elif isinstance(value, Pairs):
                value = next((pair.value for pair in value.pairs if str(pair.key) == name), None)
            elif isinstance(value, tuple):
                value = _item(value, name)
            elif value is not None:
                raise BadInput(no_such("field", name, fields, fields))
        return value

    return probe


def _item(items: tuple[object, ...], name: str) -> object:
    """By its place, or as in the inspector by its first field, such as a peer's name."""
    named = {str(first): item for item in items if isinstance(item, Record) for first in astuple(item)[:1]}
    return (named | {str(place): item for place, item in enumerate(items)}).get(name)
