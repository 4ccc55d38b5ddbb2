"""The words in which faults at the wire name the requests and errors of a protocol."""

from collections.abc import Callable, Collection
from typing import NamedTuple

from algorithms.machine import Record
from playground.io import BadInput, brief, nearest, read_duration
from playground.model import ANY, DelayNext, FailNext, RequestFault

MOST_LISTED = 40
"""A message about an unknown name lists the known ones, unless there are more."""


class Vocabulary(NamedTuple):
    """The names of a protocol's requests and errors. Commands may write them in any case."""

    requests: Collection[str] = ()
    errors: Collection[str] = ()
    has_error: Callable[[str], bool] = lambda request: True
    """Whether the reply to a request of this name has a place for an error."""
    with_topics: Collection[str] = ()
    """The requests that name topics."""

    def why_not(self, fault: Record) -> str:
        """Why the fault is impossible in this protocol; empty if it is possible."""
        if not isinstance(fault, RequestFault):
            return ""
        request = _spelt(fault.request, (ANY, *self.requests))
        if request is None:
            return _unknown("request", fault.request, (ANY, *self.requests))
        if fault.topic and not self.with_topics:
            return "the protocol has no topics"
        if fault.topic and request not in (ANY, *self.with_topics):
            return f"{request} has no topic field; requests with topics: {', '.join(self.with_topics)}"
        if isinstance(fault, FailNext) and _spelt(fault.error, self.errors) is None:
            return _unknown("error", fault.error, self.errors)
        if isinstance(fault, FailNext) and request != ANY and not self.has_error(request):
            return f"the reply to {request} has no error field"
        return _why_no_time(fault.time) if isinstance(fault, DelayNext) else ""


def _spelt(word: str, known: Collection[str]) -> str | None:
    return next((candidate for candidate in known if candidate.lower() == word.lower()), None)


def _unknown(what: str, word: str, known: Collection[str]) -> str:
    listed = list(known)[:MOST_LISTED]
    others = f"; valid values: {', '.join(listed)}{' and more' if len(known) > len(listed) else ''}"
    hint = nearest(word, known) or nearest(word.upper(), known) or others
    return f'unknown {what} "{brief(word)}"{hint}'


def _why_no_time(text: str) -> str:
    try:
        return "" if read_duration(text) > 0 else f"a delay must be longer than {text}"
    except BadInput as mistake:
        return str(mistake)
