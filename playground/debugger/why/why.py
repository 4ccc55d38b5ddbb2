"""Explain why something happened in a run, for `playground why`, the terminal UI and HTML reports.

The explanations are built from a `Graph`, the happened-before relation of a run, which is obtained by *playing*
(replaying) its recording. Its *points* are faults and *turns* (a machine handling one event), and its *flights* are
messages. A *note* is a log message that a turn emits. A graph may start at a *keyframe*, a snapshot taken during the
run (`graph.start`, at the time `graph.since`), and then has no earlier turns.

`why` and the `of_*` functions find the point to explain, and `chains.chain` lists its causes from newest to oldest.
`of_role` plays the graph that it is given. The other `of_*` functions expect one that has already been played.

Each cause is a `Reason`. Its `text` appears in the full chain, and its `said` in the *summary*, which keeps a few
reasons chosen by `weight`. An `aside` supports the reason above it. `needs` is a time before the keyframe from which a
graph would explain the reason better.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import NamedTuple

from playground.checks import CheckResult, Finding
from playground.cluster import Recording, Session
from playground.debugger.why.absence import (
    lost_by,
    stalled_by,
)
from playground.debugger.why.chains import absence_reason, chain, fault_reason, hide_from_summary
from playground.debugger.why.graph import UNTRACED, Flight, Graph, Point
from playground.debugger.why.missed import missed_write
from playground.debugger.why.probes import Probe, probe_for, probe_or_none
from playground.debugger.why.replicas import diverged
from playground.debugger.why.sampling import Samples
from playground.debugger.why.summary import (
    Reason,
    Weight,
    is_routine,
    note_words,
    summary,
)
from playground.io import BadInput, brief
from playground.language import language, no_such, question_for
from playground.model import LogLine, Sort
from playground.narration import sentence
from playground.scripts.conditions import format_answer
from playground.text import difference, format_value

RECENT = 2_000_000
"""The final period of a run that is searched first for a change (us). Probing every turn can cost 1 ms per turn."""
MAX_UNABRIDGED_LENGTH = 40
"""The longest value that is shown in full in a change (characters). For longer ones, only the difference is shown."""

_MAX_OTHER_FAULTS = 3
"""How many faults outside the chain are listed before a violation, and how many after it."""
_MAX_VALUE_LENGTH = 120
"""The number of characters at which a value in a heading is truncated."""

MESSAGE = re.compile(r"#([0-9]{1,18})")
"""Matches a message number, such as `#48`."""
TIMED = re.compile(r"\b(rate|lease|hint-age|stopped|unread|unread-each)\(")
"""Matches the questions whose value depends on the clock, and so can change without a turn."""
ROLE = re.compile(r"^role\(([\w-]+), ([\w-]+)\)$")
"""Matches `role(NODE, SERVICE)`, the question that the terminal UI uses for a server."""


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


# ---------------------------------------------------------------- queries


def explain_subject(
    recording: Recording, subject: str, service: str = "", graph: Graph | None = None, samples: Samples | None = None
) -> Explanation:
    """Explain `subject` as of the end of the recording. Raises BadInput if the subject is invalid.

    The subject is one of:

    - a message number, such as `#48`;
    - a node, to explain its last action;
    - a field of a machine's view, such as `n3.term` or `n3.raft.term`;
    - a question or condition in the script language, such as `role(n1)`.

    `service` is the default for subjects that name none. Passing an existing `graph` of the run saves work, as do
    `samples` of the subject that were taken while the run was recorded.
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
        return explain_subject(
            recording, subject, service
        )  # The node has no turn since the keyframe, so search the whole run.

    start_of_run = -recording.spec.head_start  # A cluster may boot before time zero.
    if graph is None:
        samples = samples or Samples.of_replay(recording, subject, service)
        subject, probe, since = samples.last_change()
    else:
        subject, probe = probe_for(subject, graph.session, service)
        since = recording.until - RECENT

    # Probing requires a graph that has not been played. Try the end of the run first, because probing is slow.
    keyframe = graph.start if graph else None
    recent_change = _explain_last_change(Graph(recording, keyframe), subject, probe, since)
    if recent_change.reasons or (keyframe is None and since <= start_of_run):
        return recent_change
    return _explain_last_change(Graph(recording), subject, probe, since=start_of_run)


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
        reasons.append(fault_reason(graph, fault, f"{fate} because of: ")._replace(flights=(flight,)))
    return Explanation(graph, str(flight), reasons + chain(graph, flight.sender))


def of_event(graph: Graph, at: int, nodes: tuple[str, ...], service: str = "") -> Explanation:
    """Explain what one of `nodes` did at time `at` (us), or else its last action before then.

    An empty `nodes` matches every node, and an empty `service` matches every service.
    """
    point = _find_event(graph, at, nodes, service)
    if point is None:
        subject = ", ".join(nodes) or "the cluster"
        return Explanation(graph, f"No activity was found for {subject}", [])

    reasons = chain(graph, point)
    is_earlier_idle_turn = point.at < at and point.turn and not point.actions
    if graph.start is not None and is_earlier_idle_turn:  # The node's last action precedes the keyframe.
        reasons[0] = reasons[0]._replace(needs=graph.since)
    return Explanation(graph, str(point), reasons)


def _find_event(graph: Graph, at: int, nodes: tuple[str, ...], service: str) -> Point | None:
    """Return the latest matching point up to `at`, preferring that exact time, and then faults and turns that act.

    If the graph has no match and all `nodes` are stopped, return their latest fault, which may precede the keyframe.
    """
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

    faults = [fault_reason(graph, fault) for fault in reversed(graph.faults) if fault.at == line.at]
    if faults:
        return Explanation(graph, "Faults and repairs at that time:", faults)
    return nearest._replace(heading=f"The nearest event, which may not be the cause: {nearest.heading}")


def _find_lost_message(graph: Graph, line: LogLine, senders: tuple[str, ...]) -> Flight | None:
    """Return the message whose loss the line reports, or None if there is no such message."""
    if line.sort is not Sort.LOST or line.words is None:
        return None
    target = line.words.values.get("target")
    for flight in graph.flights.values():
        was_lost_then = line.at in (flight.lost_at, *flight.setbacks)  # Setbacks are losses that TCP retries.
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

    # The first note is taken to be a detection, as is every other note of the same rule.
    detections = [note for note in notes if note.rule == notes[0].rule]
    notes_up_to_line = notes[: notes.index(line_note) + 1]
    detection = [note for note in notes_up_to_line if note in detections][-1]
    kept_notes = [line_note] if line_note is detection else [detection, line_note]
    other_peers = set(graph.mentioned_in(detections)) - {point.node, *graph.mentioned_in(kept_notes)}

    narrowed = [reasons[0]._replace(said=note_words(point, kept_notes))]
    for reason in reasons[1:]:
        is_about_other_peer = not other_peers.isdisjoint(reason.nodes)
        narrowed.append(hide_from_summary(reason) if is_about_other_peer else reason)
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
                reasons[index] = hide_from_summary(reason)
    if omissions := _omission_reasons(graph, finding, check.service):
        reasons = _move_faults_to_end([*reasons, *omissions])

    all_reasons = _surround_with_other_faults(graph, reasons, at, is_lasting=finding.lasting)
    return Explanation(graph, finding.as_failure_of(check.name), all_reasons)


def _surround_with_other_faults(graph: Graph, reasons: list[Reason], at: int, is_lasting: bool) -> list[Reason]:
    """Return the reasons for a violation at time `at` (us), with the nearest faults that they do not mention.

    Later faults are listed only for a lasting violation, which is dated by its start and can have later causes.
    """
    listed_points = [reason.point for reason in reasons]
    other_faults = [fault for fault in graph.faults if fault not in listed_points]
    later_faults = []
    if is_lasting:
        later_faults = [fault for fault in other_faults if fault.at > at][:_MAX_OTHER_FAULTS]
    elif reasons:  # A fault with the same timestamp may have come after the violation.
        other_faults = [fault for fault in other_faults if fault.at < at or fault.number < reasons[0].point.number]
    earlier_faults = [fault for fault in other_faults if fault.at <= at][-_MAX_OTHER_FAULTS:]

    later = [fault_reason(graph, fault, "later: ") for fault in reversed(later_faults)]
    earlier = [fault_reason(graph, fault, "earlier: ", Weight.BACKGROUND) for fault in reversed(earlier_faults)]
    return [*later, *reasons, *earlier]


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
    reasons += [absence_reason(absence, Weight.ESSENTIAL, aside=index > 0) for index, absence in enumerate(missed)]
    return reasons + [fault_reason(graph, absence.fault) for absence in missed if absence.fault]


# ---------------------------------------------------------------- changes of a value


def _explain_last_change(graph: Graph, subject: str, probe: Probe, since: int) -> Explanation:
    """Play the graph, and explain the last change in the value of `probe` from time `since` (us) onwards.

    The result has no reasons if no point changed the value, or if time alone has changed it since the last point.
    """
    change, latest_values = _find_last_change(graph, probe, since)
    if change is not None and (role := ROLE.match(subject)):  # After a restart, the boot determines the role.
        boots = [point for point in graph.between(change.at, change.at) if point.is_boot and point.cause is change]
        change = next((boot for boot in boots if (boot.node, boot.service) == role.groups()), change)

    value = probe(graph.session)
    subject = ROLE.sub(r"\1's role in \2", subject)
    if latest_values and value != latest_values[-1]:
        heading = f"{subject} is {_format_briefly(value)} because time has passed since the last event"
        return Explanation(graph, heading, [])
    if change is None and value is None:
        return Explanation(graph, f"No value of {subject} was found in this run", [])
    if change is None:
        heading = f"{subject} is {_format_briefly(value)} and has not changed since the start{_help_suffix(subject)}"
        return Explanation(graph, heading, [])

    previous_value = latest_values[0]
    heading = _describe_change(subject, previous_value, value, f"{change.at / 1e6:.6f} s")
    if value and TIMED.search(subject):
        heading += " or just before; it also depends on elapsed time, so this event may not be the cause"
    return Explanation(graph, heading, chain(graph, change))


def _find_last_change(graph: Graph, probe: Probe, since: int) -> tuple[Point | None, list[object]]:
    """Play the graph, and probe after every point from time `since` (us) onwards.

    Returns the last point that changed the value (or None), and up to two of the latest values, oldest first.
    """
    values = [probe_or_none(probe, graph.session)] if since <= graph.since else []
    change = None
    for point in graph.play():
        if point.at < since:
            continue
        value = probe_or_none(probe, graph.session)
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


def _format_briefly(value: object) -> str:
    text = value if isinstance(value, str) else format_value(value)
    return brief(text, _MAX_VALUE_LENGTH)
