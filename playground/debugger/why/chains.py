"""Follow the causes of one point of a run backwards, and describe each as a `Reason`. `why.py` chooses the point.

A `Graph` is the happened-before relation of a run. Its *points* are faults and *turns* (a machine handling one event),
and its *flights* are messages. A *note* is a log message that a turn emits. An *absence* is a set of messages that a
timer waited for in vain. A graph may start at a *keyframe*, a snapshot taken during the run, and then has no earlier
turns.

A turn is caused by the turn that sent its message or set its timer, and a heartbeat by the decision that it carries. A
chain ends at a command, at a fault that explains a timeout, at the start of an operation, at a boot, or after
`MAX_CHAIN_TURNS` turns. Two kinds of cause are found by experiment:

- `evidence` finds the messages that a turn needed, by replaying the node's recent turns without one message at a time.
- `relied_on` finds the state that the chain's first server turn depended on, by resetting each field to an earlier
  value and repeating the turn.

A reason has two texts. `text` appears in the full chain, and `said` in the *summary*, which keeps a few reasons chosen
by `weight` and omits those whose `said` is empty. An `aside` supports the reason above it. `needs` and `is_cut` mark a
reason whose cause precedes the keyframe, at a known and at an unknown time respectively.
"""

from collections.abc import Iterator

from algorithms.machine import Invoke, Note, Words, counted
from nodes.faults import FireTimer
from playground.cluster.event_log import fault_line, log_of, note_clause
from playground.debugger.why.absence import (
    MissingMessages,
    absences,
    delayed_by,
    first_of_series,
    has_older_silence,
    is_about_others,
    resignation,
    timer_origin,
)
from playground.debugger.why.evidence import supporting_receipts
from playground.debugger.why.graph import UNTRACED, Flight, Graph, Point
from playground.debugger.why.reliance import Field, decision_carried_by, relied_on
from playground.debugger.why.summary import (
    Reason,
    Weight,
    decision_words,
    decisive_notes,
    fault_words,
    is_routine,
    note_aside,
    passing_words,
    trigger_words,
)
from playground.io import duration
from playground.model import Sort
from playground.system_api import EarlierNote
from playground.text import join_with_and

MAX_CHAIN_TURNS = 14
"""The maximum number of turns in a chain. The user can continue from the last one with another query."""
_MAX_FIELDS = 3
"""The maximum number of fields named in one reason."""


def chain(graph: Graph, point: Point) -> list[Reason]:
    """Return the reasons for `point`, starting with the point itself and ending with the faults that contributed."""
    return _ChainBuilder(graph).build(point)


class _ChainBuilder:
    """One walk backwards through a graph. Call `build` once.

    The `_add_*` methods append reasons in display order. They only collect the faults that they come across, which
    `_end_with_faults` then lists once each.
    """

    def __init__(self, graph: Graph) -> None:
        self._graph = graph
        self._reasons: list[Reason] = []
        self._faults: list[Point | None] = []
        """The faults that delayed or lost messages, with repeats. None stands for an absence without a known fault."""

    def build(self, point: Point) -> list[Reason]:
        """Follow the causes of `point`, and return the finished chain."""
        graph = self._graph
        listed_turns: list[tuple[str, str]] = []  # The node and the trigger of each turn in the chain.
        current: Point | None = point
        sent_message: Flight | None = None  # The message from `current` that the chain has just followed backwards.
        has_explained_state = False

        while current is not None and len(listed_turns) < MAX_CHAIN_TURNS:
            trigger = current.received.kind if current.received else current.trigger
            is_repetition = listed_turns.count((current.node, trigger)) > 1 and not current.actions
            if is_repetition:  # Skip further rounds of a poll or a retry.
                if graph.untraced_cause(current) is not None:
                    self._reasons[-1] = self._reasons[-1]._replace(is_cut=True)
                sent_message = current.received
                current = current.cause
                continue

            listed_turns.append((current.node, trigger))
            self._reasons += _turn_reasons(graph, current, is_subject=current is point)
            if not has_explained_state and current.turn and current.node not in graph.recording.spec.clients:
                has_explained_state = True
                self._add_state_reasons(current)
            self._add_delay_reason(current)

            if _begins_operation(current):
                break
            if current.timer:
                decision = _heartbeat_decision(current, sent_message)
                current = decision or self._add_timeout_reasons(current)
                sent_message = None
            else:
                sent_message = current.received
                current = current.cause

        return _end_with_faults(graph, point, self._reasons, self._faults)

    def _add_state_reasons(self, point: Point) -> None:
        """Add the turns that wrote the state that `point` relied on, and explain any timeouts among them.

        These turns matter most for a response to a client, whose chain would otherwise contain only the request.
        Within a protocol, the chain already has the decisive turns, and the state mostly counts the same messages.
        """
        is_response = _is_from_a_client(self._graph, point)
        weight = Weight.RELIED_ON if is_response else Weight.BACKGROUND
        peer = point.received.sender.node if point.received else ""

        for writer, all_fields in relied_on(self._graph, point):
            if not is_response and any(writer.received in reason.flights for reason in self._reasons):
                continue

            fields = all_fields[:_MAX_FIELDS]
            field_names = join_with_and([str(field) for field in fields])
            text = f"depends on {field_names}, set by {writer}"
            reason = note_aside(self._graph, writer, text, decisive_notes(writer, about=peer), weight)
            if not reason.said and is_response and not _is_from_a_client(self._graph, writer):
                readable_names = join_with_and([_format_field(field) for field in fields])
                reason = reason._replace(said=f"{trigger_words(writer)} and updates {readable_names}.")
            self._reasons.append(reason)

            if writer.timer and writer.notes:
                self._add_timer_origin(writer, weight)

    def _add_timer_origin(self, timeout: Point, weight: Weight) -> None:
        """Add the decision that set the timer of `timeout`, if any, and the messages that faults kept from arriving."""
        origin, _ = timer_origin(timeout)
        if origin is None or not origin.notes:
            return
        notes = [] if is_about_others(self._graph, timeout, origin) else decisive_notes(origin)
        self._reasons.append(note_aside(self._graph, origin, f"that timer was set by {origin}", notes, weight))

        missed = [absence for absence in absences(self._graph, timeout) if absence.fault]
        for absence in missed:
            # One fault can cut many links, and a line for each would crowd the decisions out of the summary.
            absence_weight = Weight.BACKGROUND if absence.fault in self._faults else Weight.DECISION
            self._reasons.append(absence_reason(absence, absence_weight))
            self._faults.append(absence.fault)

    def _add_delay_reason(self, point: Point) -> None:
        """If a fault delayed the message that `point` received, add the delay and collect the fault."""
        flight = point.received
        if flight is None:
            return
        if fault := delayed_by(self._graph, flight, point.at):
            delay = duration(point.at - flight.at)
            text = f"the message took {delay} ({fault})"
            short_text = f"{flight.sender.node}'s {flight.kind} to {flight.target} takes {delay}."
            self._reasons.append(Reason(flight.sender, text, aside=True, said=short_text, nodes=flight.ends))
            self._faults.append(fault)

    def _add_timeout_reasons(self, point: Point) -> Point | None:
        """Add the reasons why the timer of `point` expired, and return the next point of the chain.

        Returns None if the chain ends here: a fault explains the timeout, the earlier rounds of a periodic check were
        about other peers, or no earlier cause is known.
        """
        forced_expiry = FireTimer(point.node, point.service, point.timer)
        for fault in self._graph.faults:
            if fault.at == point.at and forced_expiry in fault.faults:
                return fault

        # A system can name the reasons for a timer's decision itself.
        prerequisites, undone_turn = timer_prerequisites(self._graph, point)
        if prerequisites:
            self._reasons += prerequisites
            return undone_turn

        origin, repeats = timer_origin(point)
        missed = list(absences(self._graph, point))
        is_explained = any(absence.fault for absence in missed)
        if self._graph.start is not None:
            self._reasons[-1] = _mark_if_incomplete(self._reasons[-1], self._graph, point, is_explained)
        if origin is not None:
            text = _describe_timer(point, origin, repeats)
            notes = _takeover_notes(origin, missed)
            self._reasons.append(note_aside(self._graph, origin, text, notes, Weight.ESSENTIAL))

        weight = Weight.PASSING if point.node in self._graph.recording.spec.clients else Weight.DECISION
        self._reasons += [absence_reason(absence, weight) for absence in missed]
        self._faults += [absence.fault for absence in missed]

        if is_explained:
            return None
        if repeats and origin is not None and is_about_others(self._graph, point, origin):
            return None
        first_timeout = first_of_series(point)
        if first_timeout is not point:
            return first_timeout
        # A peer that changed its role, and so stopped sending, explains more than the turn that set the timer.
        return resignation(self._graph, point) or origin


# ---------------------------------------------------------------- turns and timeouts


def _turn_reasons(graph: Graph, point: Point, is_subject: bool) -> Iterator[Reason]:
    """Yield the reason that describes `point`, and then one for each other message that the turn needed.

    `is_subject` marks the point that is being explained, which the summary must include.
    """
    if point.number == UNTRACED:  # The point stands for a turn before the keyframe.
        yield Reason(point, str(point), needs=point.at)
        return
    if point.turn is None:
        yield fault_reason(graph, point)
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

    for receipts in supporting_receipts(point):
        flights = tuple(receipt.received for receipt in receipts if receipt.received)
        alternative = ", or on a later one" if len(flights) > 1 else ""
        yield Reason(receipts[0], f"also depends on {flights[0]}{alternative}", aside=True, flights=flights)


def _begins_operation(point: Point) -> bool:
    """Return whether a workload's timer starts a request in this turn."""
    if not point.turn or not point.timer:
        return False
    return any(type(effect) is Invoke for effect in point.turn.effects)


def _is_from_a_client(graph: Graph, point: Point) -> bool:
    return point.received is not None and point.received.sender.node in graph.recording.spec.clients


def _heartbeat_decision(point: Point, sent_message: Flight | None) -> Point | None:
    """Return the decision that a heartbeat carries, which explains more than the turn that set its timer.

    Returns None if `point` is not a heartbeat, or if `sent_message` carries no decision made since the timer was set.
    """
    origin, repeats = timer_origin(point)
    if not sent_message or not repeats or point.notes:
        return None
    decision = decision_carried_by(sent_message)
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


def _format_field(field: Field) -> str:
    """Format a field as prose: `"lease began"` for `lease_began`, or `"match index" of n2` for `match_index[n2]`."""
    name = field.name.replace("_", " ")
    return f'"{name}" of {field.key}' if field.key else f'"{name}"'


def _describe_timer(timeout: Point, origin: Point, repeats: int) -> str:
    """Describe when `origin` set the timer, and how often it expired before `timeout`."""
    text = f"the timer was set {duration(timeout.at - origin.at)} earlier"
    if origin.received:
        text += f", on receipt of {origin.received}"
    if repeats:
        text += f", and had already expired {'once' if repeats == 1 else counted(repeats, 'time')}"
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
    origin, _ = timer_origin(timeout)
    lacks_message = origin is not None and origin.received is not None and origin.cause is None
    may_lack_fault = graph.faults and timeout.notes and has_older_silence(graph, timeout)
    if reason.needs is None and (lacks_message or may_lack_fault):
        return reason._replace(needs=graph.since)
    return reason._replace(is_cut=origin is None and not is_explained)


# ---------------------------------------------------------------- faults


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
        completed.append(hide_from_summary(reason) if is_outdated else reason)

    # Without the latest repair, the point would seem to have happened while the fault was still active.
    between = (fault for fault in graph.faults if first_fault.number < fault.number < point.number)
    repairs = [fault for fault in between if fault not in distinct_faults and is_repair(fault)]
    if repairs:
        completed.append(fault_reason(graph, repairs[-1], "meanwhile: ", Weight.RELIED_ON))
    return completed + [fault_reason(graph, fault) for fault in distinct_faults]


def is_repair(point: Point) -> bool:
    """Return whether the point heals a fault or brings a node back up."""
    if not point.faults:
        return False
    sort, _, _ = fault_line(point.faults[0])
    return sort in (Sort.HEALED, Sort.UP)


def fault_reason(graph: Graph, point: Point, label: str = "", weight: Weight = Weight.ESSENTIAL) -> Reason:
    """Describe a fault or a repair. `label` is a prefix for the text in the full chain, such as "earlier: "."""
    return Reason(point, f"{label}{point}", said=fault_words(point, graph.recording.spec.nodes), weight=weight)


def absence_reason(absence: MissingMessages, weight: Weight, aside: bool = True) -> Reason:
    """Describe messages that did not arrive."""
    return Reason(
        absence.point,
        absence.text,
        aside=aside,
        flights=absence.flights,
        said=absence.said,
        weight=weight,
        nodes=absence.nodes,
    )


def hide_from_summary(reason: Reason) -> Reason:
    """Return a copy of the reason that appears only in the full chain."""
    return reason._replace(said="")


def timer_prerequisites(graph: Graph, point: Point) -> tuple[list[Reason], Point | None]:
    """Return the reasons that its system names for a timer's first note, and the turn that it undoes, if traced.

    These are the earlier decisions that a periodic check has acted on. No message or timer leads from them to it.
    """
    words = point.notes[0].words if point.notes else None
    reversal = log_of(point.system).reversals.get(words.rule) if words else None
    if words is None or reversal is None:
        return [], None
    turns = [turn for turn in graph.points[: point.number] if turn.service == point.service]
    # Another node may have decided the same without effect, after it was deposed.
    own = [turn for turn in turns if turn.node == point.node]
    undone = _latest_note(graph, own, reversal.undoes, words) or _latest_note(graph, turns, reversal.undoes, words)
    if undone is not None:
        turns = turns[turns.index(undone.point) :]
    may_be_older = undone is None or undone.point.node != point.node
    needs = graph.since if may_be_older and graph.start is not None else None
    rule = Reason(point, reversal.remark, aside=True, said=reversal.remark, needs=needs, is_remark=True)
    steps = filter(None, (_latest_note(graph, turns, prerequisite, words) for prerequisite in reversal.waits_for))
    return [rule, *steps], undone.point if undone else None


def _latest_note(graph: Graph, turns: list[Point], wanted: EarlierNote, later: Words) -> Reason | None:
    for turn in reversed(turns):
        for note in turn.notes:
            if note.words is not None and wanted.fits(note.words, later):
                clause = note_clause(turn.system, turn.node, note)
                return note_aside(graph, turn, f"waited for this event: {clause}", [note], Weight.RELIED_ON)
    return None
