"""The lines of a timeline that stand between its faults: typed requests with their answers, and what steps saw."""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from itertools import groupby
from typing import NamedTuple

from playground.health import SLOW_THRESHOLD
from playground.io import brief, visible
from playground.record import Moment, Reply, StepKind, instant
from playground.text import lasting

MOST_ALIKE = 3
"""More requests of one verb in a row are summed up, if they are of one client and have one kind of answer."""
MOST_UNLIKE = 8
"""The same limit for any other requests of one verb."""
LONGEST_REQUEST = 100
LONGEST_ERROR = 200
LONGEST_JOINED = 140
"""Characters up to which the confirmations of one instant share an entry."""


class Aside(NamedTuple):
    """One line. `place` is the index of its first moment."""

    at: int
    place: int
    text: str
    outcome: str = ""


def asides(moments: Sequence[Moment], told: Collection[int], verbose: bool) -> Iterator[Aside]:
    """The lines for all moments but those at the places that the steps have `told`."""
    observed = (place for place, moment in enumerate(moments) if moment.kind not in (StepKind.FAULT, StepKind.REPAIR))
    last_observed = max(observed, default=0)
    for _, group in groupby(range(len(moments)), lambda place: _likeness(moments[place])):
        places = [place for place in group if place not in told]
        alike = [moments[place] for place in places]
        if not alike:
            continue
        first = alike[0]
        if first.kind is StepKind.CONFIRMED:
            yield from (Aside(first.at, places[0], visible(f"✓ {text}")) for text in _confirmations(alike))
        elif first.kind is StepKind.REPAIR:
            if places[0] < last_observed:  # Otherwise the duration of its fault says enough.
                yield Aside(first.at, places[0], visible("; ".join(moment.text for moment in alike)))
        elif first.kind is StepKind.REQUEST and _are_too_many(alike) and not verbose:
            yield _summed_up(alike, places[0])
        else:
            for place, moment in zip(places, alike, strict=True):
                if moment.kind is not StepKind.FAULT or shown_answer(moment):
                    text = (
                        brief(moment.text, LONGEST_REQUEST) if moment.kind is StepKind.REQUEST else visible(moment.text)
                    )
                    yield Aside(moment.at, place, text, _answer(moment.reply) if moment.reply else "")


def shown_answer(change: Moment) -> str:
    """Return what a report prints beside a change of the cluster: its rejection, or the records that it received."""
    if change.reply is not None and change.reply.lists_records:
        return _answer(change.reply)
    return refusal(change)


def refusal(change: Moment) -> str:
    """The answer to a change of the cluster, unless it has succeeded. Of several services, it names each."""
    reply = change.reply
    if reply is None or reply.is_success:
        return ""
    if change.span and len(change.span.services) > 1:
        return "; ".join(f"{failure.service}: {_answer(failure)}" for failure in (reply, *change.further_failures))
    return _answer(reply)


def _confirmations(moments: Sequence[Moment]) -> list[str]:
    clauses = [text for text, _ in groupby(moment.text for moment in moments)]
    joined = "; ".join(clauses)
    return [joined] if len(joined) <= LONGEST_JOINED else clauses


def _likeness(moment: Moment) -> tuple[StepKind, str]:
    return moment.kind, moment.verb or instant(moment.at)


def _are_too_many(requests: Sequence[Moment]) -> bool:
    kinds = {(request.sender, request.reply and request.reply.gist) for request in requests}
    return len(requests) > (MOST_ALIKE if len(kinds) == 1 else MOST_UNLIKE)


def _answer(reply: Reply) -> str:
    wait = ""
    if reply.is_late:
        wait = ", after all faults were cleared"
    elif reply.took >= SLOW_THRESHOLD:
        wait = f", after {lasting(reply.took)}"
    return f"{visible(reply.words)}{wait}{_error(reply)}"


def _error(reply: Reply) -> str:
    return f' ("{brief(reply.error, LONGEST_ERROR)}")' if reply.error and reply.error not in reply.words else ""


def _summed_up(requests: Sequence[Moment], place: int) -> Aside:
    first = requests[0]
    last = instant(requests[-1].at)
    until = f" until {last}" if last != instant(first.at) else ""
    text = f"{brief(first.text, LONGEST_REQUEST)}, and {len(requests) - 1:,} more like it{until}"
    replies = [request.reply for request in requests if request.reply]
    are_varied = len({reply.gist for reply in replies}) > MOST_ALIKE
    counts = Counter("ok" if reply.is_success and are_varied else reply.gist for reply in replies)
    outcome = "; ".join(f"{visible(words)} ({count:,} of {len(requests):,})" for words, count in counts.items())
    if late := sum(reply.is_late for reply in replies):
        outcome += f"; {late:,} only after all faults were cleared"
    if error := next((reply.error for reply in replies if reply.error), ""):
        outcome += f'; the first error is "{brief(error, LONGEST_ERROR)}"'
    return Aside(first.at, place, text, outcome)
