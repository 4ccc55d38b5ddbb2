"""The short form of an answer: its few weightiest reasons as the story's sentences, in the order of time."""

from collections.abc import Sequence
from enum import IntEnum
from typing import NamedTuple

from algorithms.machine import Answer, Asked, Note, Received, TimerFired
from playground.cluster.event_log import log_of, mentioned_nodes, note_clause, note_sentence
from playground.debugger.why.graph import Flight, Graph, Point
from playground.debugger.why.sentences import completion_words
from playground.language import parse
from playground.model import Sort
from playground.narration import action_lines, caption
from playground.text import join_with_and

MOST_LINES = 8
FEWEST_LINES = 4
"""Turns that only pass a message on are told only to reach this many lines, as for a machine that writes no notes."""
LONGEST_PAIR = 160
"""A turn's second remark is told only if both fit into this many characters."""


class Weight(IntEnum):
    """Which reasons a short answer keeps; the first are kept first."""

    ESSENTIAL = 0
    """What was asked about, the fault behind it, and what it missed."""
    RELIED_ON = 1
    DECISION = 2
    BACKGROUND = 3
    """Other faults, and older state."""
    PASSING = 4


class Reason(NamedTuple):
    """A line of an answer. An `aside` supports the line above it. `source` is a paper's section.

    `said` is its sentence in the short form; without one it is only in the full chain.
    """

    point: Point
    text: str
    source: str = ""
    aside: bool = False
    flights: tuple[Flight, ...] = ()
    said: str = ""
    weight: Weight = Weight.ESSENTIAL
    needs: int | None = None
    """An instant before the graph's keyframe, from which on a graph would explain it better (us)."""
    is_cut: bool = False
    """Whether it follows from routine that began before the keyframe, at an unknown time, such as heartbeats."""
    is_remark: bool = False
    """Whether it states a rule, and not something that has happened."""
    nodes: tuple[str, ...] = ()
    """For an aside: the nodes that `said` is about."""

    def __str__(self) -> str:
        source = f"  [{self.source}]" if self.source else ""
        return f"{self.point.at / 1e6:>11.6f}  {'  · ' if self.aside else ''}{self.text}{source}"

    @property
    def at(self) -> int:
        """When it happened. Messages that are missed can be lost after the turn that sent them."""
        return max([self.point.at, *(flight.lost_at for flight in self.flights[:1] if self.aside and flight.loss)])

    @property
    def line(self) -> str:
        """The line of the short form."""
        return f"{self.at / 1e6:>8.3f} s  {self.said}"


def summary(reasons: Sequence[Reason]) -> list[Reason]:
    """At most `MOST_LINES` of the reasons, oldest first. Among equals, those that come first in the chain are kept."""
    kept: dict[str, Reason] = {}
    for candidate in sorted(reasons, key=lambda reason: reason.weight):
        is_wanted = len(kept) < (FEWEST_LINES if candidate.weight is Weight.PASSING else MOST_LINES)
        is_repeated = candidate.weight is Weight.PASSING and any(
            other.point is candidate.point for other in kept.values()
        )
        if candidate.said and is_wanted and not is_repeated:
            kept.setdefault(candidate.said, candidate)
    return sorted(
        kept.values(), key=lambda reason: (reason.at, reason.at > reason.point.at, reason.point.number, reason.aside)
    )


def fault_words(point: Point, servers: Sequence[str]) -> str:
    """`Killed n3.`"""
    return " ".join(line.text for line in action_lines(point.at, point.faults, servers)) or f"{point.command}."


def is_routine(point: Point, note: Note) -> bool:
    """Whether a healthy cluster writes such notes all the time, at least while it serves requests."""
    log = log_of(point.system)
    commits = (rule for rule, sort in log.notes.items() if sort is Sort.COMMIT)
    if note.words is not None and note.words.rule in log.routine_under_load:
        return True
    return any(rule.id == note.rule for rule in (*log.routine, *commits))


def decision_words(point: Point) -> str:
    """What a turn has decided, in one or two sentences; empty if it has no note."""
    return note_words(point, decisive_notes(point))


def decisive_notes(point: Point, about: str = "") -> list[Note]:
    """The first two notes of a turn, without routine unless there is nothing else.

    Of more than two, those `about` this node are taken.
    """
    if not point.notes:
        return []
    log = log_of(point.system)
    routine = {
        rule.id for rule in (*log.routine, *(note_rule for note_rule, sort in log.notes.items() if sort is Sort.COMMIT))
    }
    notes = [note for note in point.notes if note.rule not in routine] or point.notes
    if notes[2:]:
        notes = [note for note in notes if mentioned_nodes(note, [about])] or notes
    length = sum(len(note_clause(point.system, point.node, note)) for note in notes[:2])
    return notes[: 1 if length > LONGEST_PAIR else 2]


def note_words(point: Point, notes: Sequence[Note]) -> str:
    """These notes of a turn as sentences."""
    return " ".join(note_sentence(point.system, point.node, note) for note in notes)


def note_aside(graph: Graph, point: Point, text: str, notes: Sequence[Note], weight: Weight) -> Reason:
    """An aside on a turn, whose short form is these notes of it."""
    nodes = point.node, *graph.mentioned_in(notes)
    return Reason(point, text, aside=True, said=note_words(point, notes), weight=weight, nodes=nodes)


def trigger_words(point: Point) -> str:
    """Describe the event of a turn, as in `n1 receives Prepare from n2`."""
    node = point.node
    event = point.turn and point.turn.event
    if isinstance(event, Received):
        kind = f"{point.received.kind}{point.received.contents}" if point.received else type(event.message).__name__
        return f"{node} receives {kind} from {event.source}"
    if isinstance(event, TimerFired):
        return f'{node}\'s "{event.name}" timer expires'
    if isinstance(event, Asked):
        return caption(parse(point.command)).removesuffix(".") if point.command else f"{node} {point.trigger}"
    return f"{node} starts"


def passing_words(point: Point) -> str:
    """A turn by its event and its messages, or by the answer that it gives."""
    effects = point.turn.effects if point.turn else ()
    if answer := next((effect for effect in effects if type(effect) is Answer), None):
        return f"{point.node}'s request {completion_words(answer.result)}."
    targets: dict[str, dict[str, None]] = {}
    for flight in point.sent:
        if flight.target != point.node:
            targets.setdefault(flight.kind, {})[flight.target] = None
    sends = join_with_and([f"{kind} to {join_with_and(list(names))}" for kind, names in targets.items()])
    if point.turn is not None and isinstance(point.turn.event, Asked):
        sends = ""
    subject = " it" if point.timer else ""
    return f"{trigger_words(point)}{f', and{subject} sends {sends}' if sends else ''}."
