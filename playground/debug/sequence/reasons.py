"""Chooses the rows that show the answer to "why?": its reasons, and the messages that lead from one to the next."""

from __future__ import annotations

from collections.abc import Iterator

from playground.debug.causes.graph import Flight
from playground.debug.causes.summary import Reason, Weight
from playground.debug.causes.why import Explanation
from playground.debug.sequence.preface import last_repair, other_faults
from playground.debug.sequence.rows import Choice, Excerpt, Mark, Stretch, examples_of, phrase_of
from playground.debug.sequence.wording import action_words


def of_answer(answer: Explanation, is_short: bool) -> Excerpt:
    """The answer's story if it `is_short`, and else all its reasons."""
    graph = answer.graph
    # A missing message that no fault explains would pass for a cause.
    shown = (each for each in answer.reasons if each.said or not is_short or not _is_about_missing(each))
    flights = {flight for example in examples_of(each.flights for each in shown) for flight in _drawn_with(example)}
    service = next((each.point.service for each in answer.reasons if each.point.service), "")
    marks = list(_story(answer, service, flights) if is_short else _all_reasons(answer.reasons))
    marks.sort(key=lambda each: each.is_remark)  # A remark follows the turn or fault that it is about.
    times = [each.at for each in marks] or [graph.recording.until]
    ends = [each.receiver.at if each.receiver else max(each.at, each.lost_at) for each in flights]
    stretch = Stretch(graph, min(times + ends), max(times + ends), service)
    drawn = [each.point for each in marks]
    preface = [*last_repair(graph, stretch.until, drawn), *other_faults(graph, stretch.until, drawn)]
    return Excerpt(stretch, Choice(flights, marks, preface))


def _is_about_missing(reason: Reason) -> bool:
    """A reason stands at the turn that took its message, or at the sender's if the message had not come by then."""
    return any(each.receiver is None or each.sender is reason.point for each in reason.flights)


def _drawn_with(flight: Flight) -> Iterator[Flight]:
    """The message, with the copies for other nodes. An answer would seem unasked without its question."""
    phrase = phrase_of(flight)
    yield from (each for each in flight.sender.sent if each.kind == flight.kind and phrase_of(each) == phrase)
    question = flight.sender.received
    if question is not None and question.sender.node == flight.target:
        yield question


def _story(answer: Explanation, service: str, flights: set[Flight]) -> Iterator[Mark]:
    for each in answer.story:
        is_first_boot = each.weight is Weight.PASSING and each.point.is_boot and each.at <= 0
        if each.point.faults and not each.aside:
            yield Mark(each.point, action_words(answer.graph, each.point, [service]))
        elif not is_first_boot and not _is_told_by_arrows(each, flights):
            is_no_decision = each.aside and (bool(each.flights) or not each.point.notes)
            yield Mark(each.point, each.said, is_remark=each.is_remark or is_no_decision)


def _all_reasons(reasons: list[Reason]) -> Iterator[Mark]:
    """An aside, such as "it also needed ...", stands below the turn that it supports."""
    supported = None
    for each in reasons:
        if each.aside and supported is not None:
            yield Mark(supported, f"· {each.text}", is_remark=True)
        else:
            supported = each.point
            yield Mark(each.point, each.said or each.text)


def _is_told_by_arrows(reason: Reason, flights: set[Flight]) -> bool:
    """A sentence on a loss would stand where the message was sent, which can be before the fault that lost it."""
    if any(each.loss and each.sender is reason.point for each in reason.flights[:1]):
        return True
    return reason.weight is Weight.PASSING and reason.point.received in flights and not reason.point.actions
