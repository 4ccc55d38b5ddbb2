"""Chooses the rows that show the answer to "why?": its reasons, and the messages that lead from one to the next."""

from collections.abc import Iterator

from playground.debugger.sequence.preface import last_repair, other_faults
from playground.debugger.sequence.rows import Choice, Excerpt, Mark, Stretch, examples_of, phrase_of
from playground.debugger.sequence.wording import action_words
from playground.debugger.why import Explanation, Flight, Reason, Weight


def of_answer(answer: Explanation, is_short: bool) -> Excerpt:
    """The answer's story if it `is_short`, and else all its reasons."""
    graph = answer.graph
    # A missing message that no fault explains would pass for a cause.
    shown = (reason for reason in answer.reasons if reason.said or not is_short or not _is_about_missing(reason))
    flights = {flight for example in examples_of(reason.flights for reason in shown) for flight in _drawn_with(example)}
    service = next((reason.point.service for reason in answer.reasons if reason.point.service), "")
    marks = list(_story(answer, service, flights) if is_short else _all_reasons(answer.reasons))
    marks.sort(key=lambda mark: mark.is_remark)  # A remark follows the turn or fault that it is about.
    times = [mark.at for mark in marks] or [graph.recording.until]
    ends = [flight.receiver.at if flight.receiver else max(flight.at, flight.lost_at) for flight in flights]
    stretch = Stretch(graph, min(times + ends), max(times + ends), service)
    drawn = [mark.point for mark in marks]
    preface = [*last_repair(graph, stretch.until, drawn), *other_faults(graph, stretch.until, drawn)]
    return Excerpt(stretch, Choice(flights, marks, preface))


def _is_about_missing(reason: Reason) -> bool:
    """A reason stands at the turn that took its message, or at the sender's if the message had not come by then."""
    return any(flight.receiver is None or flight.sender is reason.point for flight in reason.flights)


def _drawn_with(flight: Flight) -> Iterator[Flight]:
    """The message, with the copies for other nodes. An answer would seem unasked without its question."""
    phrase = phrase_of(flight)
    yield from (
        sibling for sibling in flight.sender.sent if sibling.kind == flight.kind and phrase_of(sibling) == phrase
    )
    question = flight.sender.received
    if question is not None and question.sender.node == flight.target:
        yield question


def _story(answer: Explanation, service: str, flights: set[Flight]) -> Iterator[Mark]:
    for reason in answer.story:
        is_first_boot = reason.weight is Weight.PASSING and reason.point.is_boot and reason.at <= 0
        if reason.point.faults and not reason.aside:
            yield Mark(reason.point, action_words(answer.graph, reason.point, [service]))
        elif not is_first_boot and not _is_told_by_arrows(reason, flights):
            is_no_decision = reason.aside and (bool(reason.flights) or not reason.point.notes)
            yield Mark(reason.point, reason.said, is_remark=reason.is_remark or is_no_decision)


def _all_reasons(reasons: list[Reason]) -> Iterator[Mark]:
    """An aside, such as "it also needed ...", stands below the turn that it supports."""
    supported = None
    for reason in reasons:
        if reason.aside and supported is not None:
            yield Mark(supported, f"· {reason.text}", is_remark=True)
        else:
            supported = reason.point
            yield Mark(reason.point, reason.said or reason.text)


def _is_told_by_arrows(reason: Reason, flights: set[Flight]) -> bool:
    """A sentence on a loss would stand where the message was sent, which can be before the fault that lost it."""
    if any(flight.loss and flight.sender is reason.point for flight in reason.flights[:1]):
        return True
    return reason.weight is Weight.PASSING and reason.point.received in flights and not reason.point.actions
