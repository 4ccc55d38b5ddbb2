"""Chooses the messages that go with marks: what led to a decision, what it sent, and what was waited for in vain."""

from collections.abc import Iterable, Iterator
from itertools import pairwise

from algorithms.machine import Answer, Asked
from playground.debugger.sequence.rows import Choice, Mark, Stretch, examples_of, speech_of
from playground.debugger.sequence.wording import SLOW
from playground.debugger.why import Flight, Point, absences, delayed_by, is_needless, lost_by, supporting_receipts

MOST_OF_A_REQUEST = 40
"""The most messages that are drawn for one request."""
MOST_STRUCK = 3
"""The most kinds of message that show what a fault does, if no decision does."""


def around(stretch: Stretch, marks: list[Mark]) -> Choice:
    """These marks, with the messages that explain them."""
    choice = Choice()
    decisions: dict[str, list[Point]] = {}
    explained: set[str] = set()
    """The kinds of timer whose wait has been shown since the last fault."""
    for mark in sorted(marks, key=lambda mark: mark.point.number):
        point = mark.point
        if point.turn is None:
            explained.clear()
        elif point.command:
            choice.flights.update(_of_request(stretch, point))
        elif point not in decisions.setdefault(point.node, [])[-1:]:
            decisions[point.node].append(point)
            choice.flights.update(_led_to(stretch, mark), _told_by(point))
            kind = point.timer.partition(" ")[0]
            if point.timer and kind not in explained and _add_silence(stretch, point, choice, is_first=not explained):
                explained.add(kind)
        choice.marks.append(mark)
    for turns in decisions.values():
        for point, following in pairwise(turns):
            choice.flights.update(_answers(choice.flights.intersection(point.sent), by=following))
    if not explained:
        decided_at = min((turns[0].at for turns in decisions.values()), default=stretch.until)
        if not any(flight.at <= decided_at and _is_struck(stretch, flight) for flight in choice.flights):
            choice.flights.update(_struck(stretch))
    return choice


def _is_answer(flight: Flight) -> bool:
    return speech_of(flight).is_answer(flight.message)


def _is_slow(stretch: Stretch, flight: Flight) -> bool:
    return not flight.loss and (flight.receiver.at if flight.receiver else stretch.until) - flight.at >= SLOW


def _led_to(stretch: Stretch, mark: Mark) -> Iterator[Flight]:
    """The message that the turn took. An answer comes with its question, and with the others' answers so far."""
    point = mark.point
    flight = point.received
    if flight is None:
        return
    question = flight.sender.received
    is_named = flight.sender.node in (*mark.about, *stretch.graph.mentioned_in(point.notes))
    if not _is_answer(flight) or question is None or question.sender.node != point.node:
        yield flight
    elif is_named or not speech_of(question).is_routine(question.message):
        questions = [flight for flight in question.sender.sent if flight.kind == question.kind]
        if len({flight.target for flight in questions}) < len(questions):  # One message of a batch stands for the rest.
            questions = [question]
        yield from questions
        yield from _answers(questions, by=point)


def _told_by(point: Point) -> Iterable[Flight]:
    """What a turn tells or asks others, without its routine. The first message of a batch stands for the rest."""
    first: dict[tuple[str, str], Flight] = {}
    for flight in point.sent:
        if not _is_answer(flight) and not speech_of(flight).is_routine(flight.message):
            first.setdefault((flight.target, flight.kind), flight)
    return first.values()


def _answers(questions: Iterable[Flight], by: Point) -> Iterator[Flight]:
    """The answers that the asker has at this turn, and those that were lost before it."""
    for question in questions:
        for flight in question.receiver.sent if question.receiver else ():
            is_in_time = (
                flight.receiver.number <= by.number if flight.receiver else flight.loss and flight.lost_at <= by.at
            )
            if flight.target == question.sender.node and _is_answer(flight) and is_in_time:
                yield flight


def _add_silence(stretch: Stretch, point: Point, choice: Choice, is_first: bool) -> bool:
    """Add what a timer has waited for, and return whether that is known. Only the first one gets a remark."""
    if unanswered := list(_unanswered(point)):
        choice.flights.update(unanswered)
        return True
    missed = [absence for absence in absences(stretch.graph, point) if absence.said] if is_first else []
    choice.flights.update(examples_of(absence.flights for absence in missed))
    for absence in missed:
        if not any(flight.loss for flight in absence.flights):
            begins_here = absence.point is absence.fault and absence.point.at >= stretch.since
            choice.marks.append(Mark(absence.point if begins_here else point, absence.said, is_remark=True))
    return bool(missed)


def _unanswered(point: Point) -> Iterator[Flight]:
    """The questions that left when the timer was set, and had no answer in time, with any late or lost answers."""
    origin = point.cause
    if origin is None or origin.timer == point.timer:
        return
    for question in origin.sent:
        onward = question.receiver.sent if question.receiver else []
        answers = [flight for flight in onward if flight.target == point.node]
        if _asks(question) and any(_is_missing(flight, point) for flight in (question, *answers)):
            yield question
            yield from answers
        # A helper may have asked in the node's place, as in an indirect probe.
        if passed_on := [flight for flight in onward if _asks(flight) and _is_missing(flight, point)]:
            yield question
            yield from passed_on


def _asks(flight: Flight) -> bool:
    return speech_of(flight).expects_answer(flight.message)


def _is_missing(flight: Flight, at: Point) -> bool:
    return flight.receiver is None or flight.receiver.number > at.number


def _of_request(stretch: Stretch, asked: Point) -> Iterator[Flight]:
    """The messages that follow from a request, until its client has the answer."""
    event = asked.turn.event if asked.turn else None
    assert isinstance(event, Asked), "A turn has a command only if it is asked."
    effects = {asked}
    count = 0
    for point in stretch.graph.between(asked.at, stretch.until):
        is_timer_of_server = bool(point.timer) and point.node != asked.node
        if (point is asked or point.cause in effects) and not is_timer_of_server and count < MOST_OF_A_REQUEST:
            effects.add(point)
            count += len(point.sent)
            yield from point.sent
        if point.turn and any(type(it) is Answer and it.request_id == event.request_id for it in point.turn.effects):
            yield from _behind(point)
            return


def _behind(answered: Point) -> Iterator[Flight]:
    """A client's answer, and the quorum that it rests on. That may have been asked in a batch, by another turn."""
    answer = answered.received
    if answer is not None:
        yield answer
        for point in (answer.sender, *(receipts[0] for receipts in supporting_receipts(answer.sender))):
            if point.received is not None:
                yield from filter(None, (point.received, point.received.sender.received))


def _struck(stretch: Stretch) -> list[Flight]:
    """The first messages that the stretch's faults have lost or delayed, one of each kind."""
    first: dict[str, Flight] = {}
    for flight in stretch.flights:
        if flight.kind not in first and len(first) < MOST_STRUCK and _is_struck(stretch, flight):
            first[flight.kind] = flight
    return list(first.values())


def _is_struck(stretch: Stretch, flight: Flight) -> bool:
    """What an earlier fault does to a message would be taken for the work of the action above it."""
    graph = stretch.graph
    source = flight.sender.node
    if source == flight.target or not (flight.loss or flight.setbacks or _is_slow(stretch, flight)):
        return False
    ended_at = flight.receiver.at if flight.receiver else stretch.until
    fault = lost_by(graph, flight) if flight.loss else delayed_by(graph, flight, ended_at)
    if fault is None or fault.at < stretch.since:
        return False
    return not is_needless(graph, fault, source, flight.target, max(flight.at, fault.at))
