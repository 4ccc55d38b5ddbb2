"""Says why a figure has the value that a failed condition has found, in the words of the report."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from playground.figures.record import ServiceFigures
from playground.figures.wording import of_held_back, of_misread, of_requests, of_stayed_down, of_unread
from playground.runs.checking.checked_session import CheckedSession
from playground.session.language.conditions import Call, Word
from playground.status.backlog import NEVER_READ, READ_TWICE

if TYPE_CHECKING:
    from playground.session.session import Session

OF_REQUESTS = ("availability", "served-within", "outage", "outages", "total-outage", "full-outage", "latency")
OF_SERVICE = dict.fromkeys(OF_REQUESTS, of_requests) | {
    "stayed-down-for": of_stayed_down,
    "held-back-for": of_held_back,
}
OF_UNREAD = ("unread-for", "peak-lag")
OF_MISREAD = {"never-read": NEVER_READ, "read-twice": READ_TWICE}


def causes_behind(calls: Sequence[Call], session: Session) -> tuple[str, ...]:
    """The sentences on the figures that these questions ask for, as they are now. A bare session has no figures."""
    if (run := CheckedSession.around(session)) is None:
        return ()
    return tuple(dict.fromkeys(sentence for call in calls for sentence in _behind(call, run)))


def _behind(call: Call, run: CheckedSession) -> Iterator[str]:
    words = [argument.text for argument in call.arguments if isinstance(argument, Word)]
    services = [name for name in run.measurements if name in words[:1]] or list(run.measurements)
    if call.function in OF_MISREAD:
        for service, figures in run.figures(*run.misread(*services)).items():
            yield from of_misread(service, figures, OF_MISREAD[call.function])
    elif call.function in (*OF_SERVICE, *OF_UNREAD):
        for service, experience in run.experiences(*services).items():
            if call.function in OF_SERVICE:
                yield from OF_SERVICE[call.function](service, experience.figures)
            else:
                yield from _of_groups(service, experience.figures, words)


def _of_groups(service: str, figures: ServiceFigures, words: list[str]) -> Iterator[str]:
    for name, group in figures.groups.items():
        if words in ([], [service], [name]) and group.longest and group.longest.cause:
            yield of_unread(service, group.longest, figures)
