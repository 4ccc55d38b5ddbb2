"""Explain why something happened in a run, as a chain of causes from newest to oldest.

The explanations are built from a `Graph`, the happened-before relation of a run. Its *points* are faults and *turns*
(a machine handling one event), and its *flights* are messages. A *note* is a log message that a turn emits. A graph may
start at a *keyframe*, a snapshot taken during the run, and then has no earlier turns.

`why` and the `of_*` functions find the point to explain, and `chain` follows its causes. A turn is caused by the turn
that sent its message or set its timer, and a heartbeat by the decision that it carries. A chain ends at a command, at a
fault that explains a timeout, at the start of an operation, or at a boot. Its short form is the `summary`.

Two kinds of cause are found by experiment. `evidence` finds the messages that a turn needed, by replaying the node's
last 120 turns without one message at a time. `relied_on` finds the state that the chain's first server turn depended
on, by resetting each field to an earlier value and repeating the turn.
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
from playground.runs.conditions.evaluation import calls_in, evaluate, format_answer, look_up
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
"""The maximum number of turns in a chain. The user can continue from the last one with another query."""
RECENT = 2_000_000
"""The final period of a run that is searched first for a change (us). Probing every turn can cost 1 ms per turn."""
MAX_UNABRIDGED_LENGTH = 40
"""The longest value that is shown in full in a change (characters). For longer ones, only the difference is shown."""

_MAX_FIELDS = 3
"""The maximum number of fields named in one reason."""
_MAX_OTHER_FAULTS = 3
"""How many faults outside the chain are listed before a violation, and how many after it."""
_MAX_VALUE_LENGTH = 120

MESSAGE = re.compile(r"#([0-9]{1,18})")
FIELD = re.compile(r"[A-Za-z_]\w*(\.\w+)+")
TIMED = re.compile(r"\b(rate|lease|hint-age|stopped|unread|unread-each)\(")
"""Matches the questions whose value depends on the clock, and so can change without a turn."""
ROLE = re.compile(r"^role\(([\w-]+), ([\w-]+)\)$")
"""Matches `role(NODE, SERVICE)`, the question that the terminal UI uses for a server."""

Probe = Callable[[Session], object]
"""A function that reads the value to be explained from the current state of a session."""


class Explanation(NamedTuple):
    """A heading that states what happened, and the reasons for it, which refer to points in `graph`."""

    graph: Graph
    heading: str
    reasons: list[Reason]
    further_back: Callable[[], Explanation] | None = None
    """Recomputes the explanation from a longer part of the run, if `graph` does not cover all of it."""
    cut: str = ""
    """The suffix of the heading that warns that the chain starts before `graph`; empty if there is none."""

    @property
    def story(self) -> list[Reason]:
        """The short form: a few of the reasons, oldest first."""
        return summary(self.reasons)


# ---------------------------------------------------------------- the chain


def chain(graph: Graph, point: Point) -> list[Reason]:
    """Return the reasons for `point`, starting with the point itself and ending with the faults that contributed."""
    reasons: list[Reason] = []
    faults: list[Point | None] = []
    listed_turns: list[tuple[str, str]] = []  # The node and the trigger of each turn in the chain.
    current: Point | None = point
    sent_message: Flight | None = None  # The message from `current` that the chain has just followed backwards.
    has_explained_state = False

    while current is not None and len(listed_turns) < LONGEST:
        trigger = current.received.kind if current.received else current.trigger
        is_repetition = listed_turns.count((current.node, trigger)) > 1 and not current.actions
        if is_repetition:  # Skip further rounds of a poll or a retry.
            if graph.untraced_cause(current) is not None:
                reasons[-1] = reasons[-1]._replace(is_cut=True)
            sent_message = current.received
            current = current.cause
            continue

        listed_turns.append((current.node, trigger))
        reasons += _turn_reasons(graph, current, is_subject=current is point)
        if not has_explained_state and current.turn and current.node not in graph.recording.spec.clients:
            has_explained_state = True
            _add_state_reasons(graph, current, reasons, faults)
        _add_delay_reason(graph, current, reasons, faults)

        if _begins_operation(current):
            break
        if current.timer:
            decision = _heartbeat_decision(current, sent_message)
            current = decision or _add_timeout_reasons(graph, current, reasons, faults)
            sent_message = None
        else:
            sent_message = current.received
            current = current.cause

    return _end_with_faults(graph, point, reasons, faults)


def _end_with_faults(graph: Graph, point: Point, reasons: list[Reason], faults: list[Point | None]) -> list[Reason]:
    """Return the reasons for `point`, followed by the latest repair and by the distinct `faults`, newest first."""
    distinct_faults = sorted(dict.fromkeys(filter(None, faults)), key=lambda fault: -fault.number)
    if not distinct_faults:
        return reasons
    first_fault = distinct_faults[-1]

    completed = []
    for reason in reasons:
        # The state before the first fault does not show what the fault caused.
        is_outdated = reason.weight is Weight.BACKGROUND and reason.point.number < first_fault.number
        completed.append(_hide_from_summary(reason) if is_outdated else reason)

    # Without the latest repair, the point would seem to have happened while the fault was still active.
    between = (fault for fault in graph.faults if first_fault.number < fault.number < point.number)
    repairs = [fault for fault in between if fault not in distinct_faults and is_repair(fault)]
    if repairs:
        completed.append(_fault_reason(graph, repairs[-1], "meanwhile: ", Weight.RELIED_ON))
    return completed + [_fault_reason(graph, fault) for fault in distinct_faults]


def _hide_from_summary(reason: Reason) -> Reason:
    """Return a copy of the reason that appears only in the full chain."""
    return reason._replace(said="")


def _add_delay_reason(graph: Graph, point: Point, reasons: list[Reason], faults: list[Point | None]) -> None:
    """If a fault delayed the message that `point` received, add the delay to `reasons` and the fault to `faults`."""
    flight = point.received
    if flight is None:
        return
    if fault := delayed_by(graph, flight, point.at):
        delay = duration(point.at - flight.at)
        text = f"the message took {delay} ({fault})"
        short_text = f"{flight.sender.node}'s {flight.kind} to {flight.target} takes {delay}."
        reasons.append(Reason(flight.sender, text, aside=True, said=short_text, nodes=flight.ends))
        faults.append(fault)


def is_repair(point: Point) -> bool:
    """Return whether the point heals a fault or brings a node back up."""
    if not point.faults:
        return False
    sort, _, _ = fault_line(point.faults[0])
    return sort in (Sort.HEALED, Sort.UP)


def _begins_operation(point: Point) -> bool:
    """Return whether a workload's timer starts a request in this turn."""
    if not point.turn or not point.timer:
        return False
    return any(type(effect) is Invoke for effect in point.turn.effects)


def _heartbeat_decision(point: Point, sent_message: Flight | None) -> Point | None:
    """Return the decision that a heartbeat carries, which explains more than the turn that set its timer.

    Returns None if `point` is not a heartbeat, or if `sent_message` carries no decision made since the timer was set.
    """
    origin, repeats = setter(point)
    if not sent_message or not repeats or point.notes:
        return None
    decision = news_in(sent_message)
    if decision is None:
        return None

    receiver = sent_message.receiver
    if receiver and receiver.notes:
        is_commit = all(_classify_note(decision, note) is Sort.COMMIT for note in decision.notes)
        if is_commit and not is_routine(receiver, receiver.notes[0]):
            return None  # The receiver reacted to the heartbeat itself, not to the commit that it carries.
    return decision if origin is None or decision.number > origin.number else None


def _classify_note(point: Point, note: Note) -> Sort | None:
    """Return the note's category in the event log, or None if its system defines none."""
    sorts_by_rule = log_of(point.system).notes
    return next((sort for rule, sort in sorts_by_rule.items() if rule.id == note.rule), None)


def _fault_reason(graph: Graph, point: Point, label: str = "", weight: Weight = Weight.ESSENTIAL) -> Reason:
    return Reason(point, f"{label}{point}", said=fault_words(point, graph.recording.spec.nodes), weight=weight)


def _absence_reason(absence: MissingMessages, weight: Weight, aside: bool = True) -> Reason:
    return Reason(
        absence.point,
        absence.text,
        aside=aside,
        flights=absence.flights,
        said=absence.said,
        weight=weight,
        nodes=absence.nodes,
    )


def _add_state_reasons(graph: Graph, point: Point, reasons: list[Reason], faults: list[Point | None]) -> None:
    """Add the turns that wrote the state that `point` relied on, and explain any timeouts among them.

    These turns matter most for a response to a client, whose chain would otherwise contain only the request. Within a
    protocol, the chain already has the decisive turns, and the state mostly counts the same messages.
    """
    is_response = _is_from_a_client(graph, point)
    weight = Weight.RELIED_ON if is_response else Weight.BACKGROUND
    peer = point.received.sender.node if point.received else ""

    for writer, all_fields in relied_on(graph, point):
        if not is_response and any(writer.received in reason.flights for reason in reasons):
            continue

        fields = all_fields[:_MAX_FIELDS]
        field_names = join_with_and([str(field) for field in fields])
        text = f"it relied on {field_names}, set by: {writer}"
        reason = note_aside(graph, writer, text, decisive_notes(writer, about=peer), weight)
        if not reason.said and is_response and not _is_from_a_client(graph, writer):
            readable_names = join_with_and([_format_field(field) for field in fields])
            reason = reason._replace(said=f"{trigger_words(writer)}, and records {readable_names}.")
        reasons.append(reason)

        if writer.timer and writer.notes:
            _add_timer_origin(graph, writer, weight, reasons, faults)


def _add_timer_origin(
    graph: Graph, timeout: Point, weight: Weight, reasons: list[Reason], faults: list[Point | None]
) -> None:
    """Add the decision that set the timer of `timeout`, if any, and the messages that faults kept from arriving."""
    origin, _ = setter(timeout)
    if origin is None or not origin.notes:
        return
    notes = [] if is_about_others(graph, timeout, origin) else decisive_notes(origin)
    reasons.append(note_aside(graph, origin, f"that timer was set by: {origin}", notes, weight))

    missed = [absence for absence in absences(graph, timeout) if absence.fault]
    for absence in missed:
        # One fault can cut many links, and a line for each would crowd the decisions out of the summary.
        absence_weight = Weight.BACKGROUND if absence.fault in faults else Weight.DECISION
        reasons.append(_absence_reason(absence, absence_weight))
        faults.append(absence.fault)


def _format_field(field: Field) -> str:
    """Format a field as prose: `"lease began"` for `lease_began`, or `"match index" of n2` for `match_index[n2]`."""
    name = field.name.replace("_", " ")
    return f'"{name}" of {field.key}' if field.key else f'"{name}"'


def _is_from_a_client(graph: Graph, point: Point) -> bool:
    return point.received is not None and point.received.sender.node in graph.recording.spec.clients


def _turn_reasons(graph: Graph, point: Point, is_subject: bool) -> Iterator[Reason]:
    """Yield the reason that describes `point`, and then one for each other message that the turn needed.

    `is_subject` marks the point that is being explained, which the summary must include.
    """
    if point.number == UNTRACED:
        yield Reason(point, str(point), needs=point.at)
        return
    if point.turn is None:
        yield _fault_reason(graph, point)
        return

    is_client = point.node in graph.recording.spec.clients
    decision = decision_words(point)
    if decision:
        short_text = decision
    elif is_client and point.timer and not is_subject:
        short_text = ""  # A client's retries affect only when its request arrives.
    else:
        short_text = passing_words(point)

    if is_subject:
        weight = Weight.ESSENTIAL
    elif decision and not is_client:
        weight = Weight.DECISION
    else:
        weight = Weight.PASSING

    citations = ", ".join(dict.fromkeys(note.source for note in point.notes if note.source))
    flights: tuple[Flight, ...] = (point.received,) if point.received else ()
    needs = None if _begins_operation(point) else graph.untraced_cause(point)
    yield Reason(point, str(point), citations, flights=flights, said=short_text, weight=weight, needs=needs)

    for receipts in evidence(point):
        flights = tuple(receipt.received for receipt in receipts if receipt.received)
        alternative = ", or a later one" if len(flights) > 1 else ""
        yield Reason(receipts[0], f"it also needed {flights[0]}{alternative}", aside=True, flights=flights)


def _add_timeout_reasons(graph: Graph, point: Point, reasons: list[Reason], faults: list[Point | None]) -> Point | None:
    """Add the reasons why the timer of `point` expired, and return the next point of the chain.

    Returns None if the chain ends here, because a fault explains the timeout or no earlier cause is known.
    """
    forced_expiry = FireTimer(point.node, point.service, point.timer)
    for fault in graph.faults:
        if fault.at == point.at and forced_expiry in fault.faults:
            return fault

    prerequisites, undone_turn = groundwork(graph, point)
    if prerequisites:
        reasons += prerequisites
        return undone_turn

    origin, repeats = setter(point)
    missed = list(absences(graph, point))
    is_explained = any(absence.fault for absence in missed)
    if graph.start is not None:
        reasons[-1] = _mark_if_incomplete(reasons[-1], graph, point, is_explained)
    if origin is not None:
        text = _describe_timer(point, origin, repeats)
        reasons.append(note_aside(graph, origin, text, _takeover_notes(origin, missed), Weight.ESSENTIAL))

    weight = Weight.PASSING if point.node in graph.recording.spec.clients else Weight.DECISION
    reasons += [_absence_reason(absence, weight) for absence in missed]
    faults += [absence.fault for absence in missed]

    if is_explained:
        return None
    if repeats and origin is not None and is_about_others(graph, point, origin):
        return None
    first_timeout = first_of_series(point)
    if first_timeout is not point:
        return first_timeout
    return resignation(graph, point) or origin


def _describe_timer(timeout: Point, origin: Point, repeats: int) -> str:
    """Describe when `origin` set the timer, and how often it expired before `timeout`."""
    text = f"it was set {duration(timeout.at - origin.at)} before"
    if origin.received:
        text += f", on {origin.received}"
    if repeats:
        text += f", and had run out {counted(repeats, 'time')} since"
    return text


def _takeover_notes(origin: Point, missed: list[MissingMessages]) -> list[Note]:
    """Return the note in which `origin` became leader, if that was after a fault that caused the `missed` messages."""
    follows_fault = any(absence.fault and absence.fault.number < origin.number for absence in missed)
    if origin.timer or not follows_fault:
        return []
    leader_notes = [note for note in origin.notes if _classify_note(origin, note) is Sort.LEADER]
    return leader_notes[:1]


def _mark_if_incomplete(reason: Reason, graph: Graph, timeout: Point, is_explained: bool) -> Reason:
    """Return the reason, marked as incomplete if the timeout's cause may precede the graph's keyframe."""
    origin, _ = setter(timeout)
    lacks_message = origin is not None and origin.received is not None and origin.cause is None
    may_lack_fault = graph.faults and timeout.notes and has_older_silence(graph, timeout)
    if reason.needs is None and (lacks_message or may_lack_fault):
        return reason._replace(needs=graph.since)
    return reason._replace(is_cut=origin is None and not is_explained)


# ---------------------------------------------------------------- queries


def why(recording: Recording, subject: str, service: str = "", graph: Graph | None = None) -> Explanation:
    """Explain `subject` as of the end of the recording. Raises BadInput if the subject is invalid.

    The subject is one of:

    - a message number, such as `#48`;
    - a node, to explain its last action;
    - a field of a machine's view, such as `n3.term` or `n3.raft.term`;
    - a question or condition in the script language, such as `role(n1)`.

    `service` is the default for subjects that name none. Passing an existing `graph` of the run saves work.
    """
    subject = subject.strip()
    if message := MESSAGE.fullmatch(subject):
        return _explain_message_number(recording, int(message[1]), graph)

    if subject.isidentifier():
        graph = graph or Graph.of(recording)
        if subject not in graph.nodes:
            raise BadInput(no_such("node", subject, graph.nodes, graph.nodes))
        explanation = of_event(graph, recording.until, (subject,), service)
        if explanation.reasons or graph.start is None:
            return explanation
        return why(recording, subject, service)  # The node has no turn since the keyframe, so search the whole run.

    if FIELD.fullmatch(subject):
        probe = _field_probe(subject, service or recording.spec.services[0].name)
    else:
        session = (graph or Graph.of(recording)).session
        subject, probe = _question_probe(subject, session, service)

    keyframe = graph.start if graph else None
    recent_change = _explain_last_change(Graph(recording, keyframe), subject, probe, recording.until - RECENT)
    if recent_change.reasons:
        return recent_change
    return _explain_last_change(Graph(recording), subject, probe, -recording.spec.head_start)


def _explain_message_number(recording: Recording, number: int, graph: Graph | None) -> Explanation:
    """Explain a message, replaying the whole run unless `graph` has its sender. Raises BadInput if it is unknown."""
    if graph is None or number not in graph.flights or graph.flights[number].sender.number == UNTRACED:
        graph = Graph.of(recording)
    if number not in graph.flights:
        raise BadInput(f"message #{number} not found (messages sent so far: {len(graph.flights):,})")
    return of_message(graph, graph.flights[number])


def of_role(graph: Graph, node: str, service: str) -> Explanation:
    """Play the graph, and explain the last change of a server's role. The result has no reasons if none occurred."""
    inspection = graph.session.system(service).inspection

    def probe(session: Session) -> str | None:
        if node not in session.world.nodes:
            return None
        role = inspection.current_role(session.world, service, node)
        return None if role is None else format_answer(role).replace("_", "-")

    return _explain_last_change(graph, f"role({node}, {service})", probe, graph.since)


def of_message(graph: Graph, flight: Flight) -> Explanation:
    """Explain why a message was sent, and which fault caused its loss or delayed it in TCP, if any."""
    if flight.loss:
        fault = lost_by(graph, flight)
        fate = "lost"
    else:
        waited_until = flight.receiver.at if flight.receiver else graph.recording.until
        fault = stalled_by(graph, flight, waited_until)
        fate = "late"

    reasons = []
    if fault:
        reasons.append(_fault_reason(graph, fault, f"{fate} because of: ")._replace(flights=(flight,)))
    return Explanation(graph, str(flight), reasons + chain(graph, flight.sender))


def of_event(graph: Graph, at: int, nodes: tuple[str, ...], service: str = "") -> Explanation:
    """Explain what one of `nodes` did at time `at` (us), or else its last action before then.

    An empty `nodes` matches every node, and an empty `service` matches every service.
    """
    point = _find_event(graph, at, nodes, service)
    if point is None:
        subject = ", ".join(nodes) or "the cluster"
        return Explanation(graph, f"No turn of {subject} was found", [])

    reasons = chain(graph, point)
    is_earlier_idle_turn = point.at < at and point.turn and not point.actions
    if graph.start is not None and is_earlier_idle_turn:  # The node's last action precedes the keyframe.
        reasons[0] = reasons[0]._replace(needs=graph.since)
    return Explanation(graph, str(point), reasons)


def _find_event(graph: Graph, at: int, nodes: tuple[str, ...], service: str) -> Point | None:
    """Return the latest matching point up to `at`, preferring that exact time, and then faults and turns that act."""
    points = list(reversed(graph.between(0, at)))
    if nodes:
        points = [point for point in points if _involves(point, nodes)]
    if service:
        points = [point for point in points if point.service in ("", service)]

    candidates = [point for point in points if point.at == at] or points
    for candidate in candidates:
        if candidate.turn is None or candidate.actions:
            return candidate
    if candidates:
        return candidates[0]

    if all(graph.roles.is_stopped(node, service, at) for node in nodes):
        return next((fault for fault in reversed(graph.faults) if fault.at <= at and _involves(fault, nodes)), None)
    return None


def _involves(point: Point, nodes: tuple[str, ...]) -> bool:
    """Return whether the point happened on one of `nodes`, or is a fault that targets one."""
    return point.node in nodes or any(getattr(fault, "node", "") in nodes for fault in point.faults)


def of_line(graph: Graph, line: LogLine) -> Explanation:
    """Explain a line of the event log, which may report a turn, a lost message or a fault."""
    nodes = tuple(line.node.split())
    if flight := _find_lost_message(graph, line, nodes):
        return of_message(graph, flight)

    nearest = of_event(graph, line.at, nodes, line.service)
    if line.service and nearest.reasons:
        point = nearest.reasons[0].point
        if point.at == line.at and point.actions:
            return nearest._replace(reasons=_narrow_to_line(graph, nearest.reasons, line))

    faults = [_fault_reason(graph, fault) for fault in reversed(graph.faults) if fault.at == line.at]
    if faults:
        return Explanation(graph, "The faults and repairs of that moment:", faults)
    return nearest._replace(heading=f"The nearest turn, which need not be the cause: {nearest.heading}")


def _find_lost_message(graph: Graph, line: LogLine, senders: tuple[str, ...]) -> Flight | None:
    """Return the message whose loss the line reports, or None if there is no such message."""
    if line.sort is not Sort.LOST or line.words is None:
        return None
    target = line.words.values.get("target")
    for flight in graph.flights.values():
        was_lost_then = line.at in (flight.lost_at, *flight.setbacks)
        sender = flight.sender
        if was_lost_then and sender.node in senders and sender.service == line.service and flight.target == target:
            return flight
    return None


def _narrow_to_line(graph: Graph, reasons: list[Reason], line: LogLine) -> list[Reason]:
    """Restrict the summary of a timeout to the peers that `line` is about.

    One timeout can detect several unresponsive peers. The summary keeps the line's own note and the detection that
    led to it.
    """
    point = reasons[0].point
    notes = [note for note in point.notes if not is_routine(point, note)]
    line_note = next((note for note in notes if note.text == line.text), None)
    if line_note is None or not point.timer:
        return reasons

    detections = [note for note in notes if note.rule == notes[0].rule]
    notes_up_to_line = notes[: notes.index(line_note) + 1]
    detection = [note for note in notes_up_to_line if note in detections][-1]
    kept_notes = [line_note] if line_note is detection else [detection, line_note]
    other_peers = set(graph.mentioned_in(detections)) - {point.node, *graph.mentioned_in(kept_notes)}

    narrowed = [reasons[0]._replace(said=note_words(point, kept_notes))]
    for reason in reasons[1:]:
        is_about_other_peer = not other_peers.isdisjoint(reason.nodes)
        narrowed.append(_hide_from_summary(reason) if is_about_other_peer else reason)
    return narrowed


def of_violation(graph: Graph, check: CheckResult) -> Explanation:
    """Explain the first violation of a check.

    The chain starts at the turn in which the violation appeared, or at an earlier one in which a replica diverged. It
    is followed by what should have happened but did not, and by the most recent other faults.
    """
    finding = check.violations[0]
    at, reasons = _violation_chain(graph, finding, check.service)
    if finding.lasting:  # The turn itself was correct. Its effect was undone later.
        for index, reason in enumerate(reasons):
            if reason.weight is Weight.RELIED_ON:
                reasons[index] = _hide_from_summary(reason)
    if omissions := _omission_reasons(graph, finding, check.service):
        reasons = _move_faults_to_end([*reasons, *omissions])

    listed_points = [reason.point for reason in reasons]
    other_faults = [fault for fault in graph.faults if fault not in listed_points]
    later_faults = []
    if finding.lasting:
        later_faults = [fault for fault in other_faults if fault.at > at][:_MAX_OTHER_FAULTS]
    elif reasons:  # A fault with the same timestamp may have come after the violation.
        other_faults = [fault for fault in other_faults if fault.at < at or fault.number < reasons[0].point.number]
    earlier_faults = [fault for fault in other_faults if fault.at <= at][-_MAX_OTHER_FAULTS:]

    later = [_fault_reason(graph, fault, "later: ") for fault in reversed(later_faults)]
    earlier = [_fault_reason(graph, fault, "earlier: ", Weight.BACKGROUND) for fault in reversed(earlier_faults)]
    return Explanation(graph, f"{check.name}: {finding.in_words}", [*later, *reasons, *earlier])


def _violation_chain(graph: Graph, finding: Finding, service: str) -> tuple[int, list[Reason]]:
    """Return the time at which a violation originated (us), and its chain, which is empty if no turn caused it."""
    divergence = diverged(graph, finding, service)
    if divergence is not None:
        reason = Reason(divergence.point, divergence.text, said=f"{divergence.text}.")
        return divergence.point.at, [reason, *chain(graph, divergence.point)]

    end_of_run = graph.recording.until
    if finding.at is None:
        return end_of_run, []

    nodes = tuple(node for node in finding.nodes if node in graph.nodes)
    reasons = of_event(graph, finding.at, nodes, service).reasons
    if reasons and finding.at == end_of_run and reasons[0].point.at < end_of_run:
        return end_of_run, []  # The violation was found in the final state, so the nodes' last actions are irrelevant.
    return finding.at, reasons


def _move_faults_to_end(reasons: list[Reason]) -> list[Reason]:
    """Return the reasons with the faults last, and with each fault listed only once."""
    turns_and_asides = [reason for reason in reasons if reason.point.turn or reason.aside]
    faults = {reason.point: reason for reason in reasons if reason.point.turn is None and not reason.aside}
    return [*turns_and_asides, *faults.values()]


def _omission_reasons(graph: Graph, finding: Finding, service: str) -> list[Reason]:
    """Return reasons for the turns that a finding cites, and for a write that a read missed, with its faults."""
    reasons = []
    for lead in finding.leads:
        simultaneous = graph.between(lead.at, lead.at)
        turns = [point for point in simultaneous if point.node == lead.node and point.service == service]
        if turns:
            turn = turns[-1]
            reasons.append(Reason(turn, lead.text, said=sentence(lead.text)))
            reasons.append(Reason(turn, str(turn), aside=True))

    missed = list(missed_write(graph, finding, service))
    reasons += [_absence_reason(absence, Weight.ESSENTIAL, aside=index > 0) for index, absence in enumerate(missed)]
    return reasons + [_fault_reason(graph, absence.fault) for absence in missed if absence.fault]


# ---------------------------------------------------------------- changes of a value


def _explain_last_change(graph: Graph, subject: str, probe: Probe, since: int) -> Explanation:
    """Play the graph, and explain the last change in the value of `probe` from time `since` (us) onwards."""
    change, values = _find_last_change(graph, probe, since)
    if change is not None and (role := ROLE.match(subject)):  # After a restart, the boot determines the role.
        boots = [point for point in graph.between(change.at, change.at) if point.is_boot and point.cause is change]
        change = next((boot for boot in boots if (boot.node, boot.service) == role.groups()), change)

    value = probe(graph.session)
    subject = ROLE.sub(r"\1's role in \2", subject)
    if values and value != values[-1]:
        return Explanation(graph, f"{subject} is {_format_briefly(value)}: time has changed it since the last turn", [])
    if change is None and value is None:
        return Explanation(graph, f"No value of {subject} was found in this run", [])
    if change is None:
        heading = f"{subject} is {_format_briefly(value)}, as it has been from the start{_help_suffix(subject)}"
        return Explanation(graph, heading, [])

    heading = _describe_change(subject, values[0], value, f"{change.at / 1e6:.6f} s")
    if value and TIMED.search(subject):
        heading += ", or just before: time alone can change it, so this turn need not be the cause"
    return Explanation(graph, heading, chain(graph, change))


def _find_last_change(graph: Graph, probe: Probe, since: int) -> tuple[Point | None, list[object]]:
    """Play the graph, and probe after every point from time `since` (us) onwards.

    Returns the last point that changed the value (or None), and up to two of the latest values, oldest first.
    """
    values = [_probe_or_none(probe, graph.session)] if since <= graph.since else []
    change = None
    for point in graph.play():
        if point.at < since:
            continue
        value = _probe_or_none(probe, graph.session)
        if not values:
            values = [value]
        elif value is not values[-1] and value != values[-1]:  # NaN differs from itself, but has not changed.
            change = point
            values = [values[-1], value]
    return change, values


def _help_suffix(subject: str) -> str:
    """Return the help text of a system-specific question in parentheses, or "" for any other subject.

    A user who queries a value that never changed may have had a different value in mind.
    """
    name, _, rest = subject.partition("(")
    arguments, _, _ = rest.partition(")")
    question = question_for(name, [arguments])
    if question and question in language().of_systems:
        return f" ({name}: {question.help})"
    return ""


def _describe_change(subject: str, before: object, after: object, when: str) -> str:
    """Return the heading for a change of value. None means that the subject had no value."""
    if after is None:
        return f"{subject} was {_format_briefly(before)} until {when}, and has had no value since"
    if before is None:
        return f"{subject} became {_format_briefly(after)} at {when}"

    old_text = _format_briefly(before)
    new_text = _format_briefly(after)
    if max(len(old_text), len(new_text)) > MAX_UNABRIDGED_LENGTH:
        location, old_text, new_text = difference(before, after)
        if location:
            subject += f", at {location},"
    return f"{subject} changed from {old_text} to {new_text} at {when}"


def _probe_or_none(probe: Probe, session: Session) -> object:
    try:
        return probe(session)
    except BadInput:  # The subject does not exist yet at this point of the run.
        return None


def _format_briefly(value: object) -> str:
    text = value if isinstance(value, str) else format_value(value)
    return brief(text, _MAX_VALUE_LENGTH)


def _question_probe(subject: str, session: Session, service: str) -> tuple[str, Probe]:
    """Parse a question or condition, and return its text with implied services filled in, and a probe for it.

    Raises BadInput if the subject is malformed, refers to nothing in the run, or is an impossible condition.
    """
    subject = _fill_in_role_services(subject, session, service)
    parsed = parse_condition(subject, "why")
    if not any(calls_in(parsed)):
        raise BadInput(f'{brief(subject)} does not refer to anything in this run; try "role(n1)", n1.term or "#48"')
    expression = spelt_out(parsed, session, service)
    if not isinstance(expression, Call | Sum) and (error := impossible(expression, session)):
        raise BadInput(error)

    def probe(state: Session) -> str | None:
        value = look_up(expression, state) if isinstance(expression, Call | Sum) else evaluate(expression, state)
        if value is None:
            return None
        text = format_answer(value)
        return text.replace("_", "-") if subject.startswith("role(") else text

    full_subject = subject if expression == parsed else write_condition(expression)
    return full_subject, probe


def _fill_in_role_services(subject: str, session: Session, preferred_service: str) -> str:
    """Expand calls such as `leader()` to `leader(raft)`, using the preferred service if it has that role."""
    preferred_first = sorted(session.spec.services, key=lambda service: service.name != preferred_service)
    for service in preferred_first:
        inspection = session.system(service.name).inspection
        for role in (*inspection.roles, *inspection.stand_ins):
            subject = re.sub(rf"(?<![\w-]){re.escape(role)}\(\s*\)", f"{role}({service.name})", subject)
    return subject


def _field_probe(subject: str, default_service: str) -> Probe:
    """Return a probe for a path such as `n3.term` or `n3.raft.term`. The probe raises BadInput for unknown names."""
    node, *path = subject.split(".")

    def probe(session: Session) -> object:
        world = session.world
        if node not in world.names:
            raise BadInput(no_such("node", node, world.names, world.names))
        if path[0] in world.node(node).factories:
            service, *names = path
        else:
            service = default_service
            names = path

        value: object = world.view(node, service)
        for name in names:
            value = _find_member(value, name)
        return value

    return probe


def _find_member(value: object, name: str) -> object:
    """Return a record's field, a key's value or a tuple's item. A missing key or item gives None, as does None itself.

    Raises BadInput for any other unknown name.
    """
    fields: tuple[str, ...] = getattr(value, "__struct_fields__", ())
    if name in fields:
        return getattr(value, name)
    if isinstance(value, Pairs):
        return next((pair.value for pair in value.pairs if str(pair.key) == name), None)
    if isinstance(value, tuple):
        return _find_item(value, name)
    if value is None:
        return None
    raise BadInput(no_such("field", name, fields, fields))


def _find_item(items: tuple[object, ...], name: str) -> object:
    """Return the item whose index is `name`, or else the record whose first field is, such as a peer's name."""
    by_name: dict[str, object] = {}
    for item in items:
        if isinstance(item, Record) and (fields := astuple(item)):
            by_name[str(fields[0])] = item
    by_index = {str(index): item for index, item in enumerate(items)}
    return (by_name | by_index).get(name)
