"""Puts each remark on what `add node` or `remove node` has left undone under that command's own step."""

from collections.abc import Sequence
from typing import NamedTuple

from playground.cluster import NOT_ADDED, NOT_REMOVED, StepWarning
from playground.io import visible
from playground.language import ADD_NODE, REMOVE_NODE
from playground.record import Moment

_VERBS = {NOT_ADDED: ADD_NODE, NOT_REMOVED: REMOVE_NODE}
"""By kind of remark: the command that it is about."""


class MemberRemark(NamedTuple):
    """A remark on one service, which belongs to the moment with the index `place`."""

    place: int
    service: str
    sentence: str


def place_of(remark: StepWarning, moments: Sequence[Moment]) -> int | None:
    """Return the index of the last command that the remark is about, if it is about a change of members."""
    for place in reversed(range(len(moments))):
        moment = moments[place]
        if moment.span and moment.verb == _VERBS.get(remark.kind) and {*moment.span.targets} & {*remark.nodes}:
            return place
    return None


def member_remarks(remarks: Sequence[StepWarning], moments: Sequence[Moment]) -> list[MemberRemark]:
    """Word the remarks in order of time. A service's advice is for the end state, so its last remark gets that."""
    placed = [(place, remark) for remark in remarks if (place := place_of(remark, moments)) is not None]
    placed.sort(key=lambda pair: pair[0])
    remedies = {remark.service: remark.remedy for remark in remarks if remark.remedy}
    last_remarks = {remark.service: remark for _, remark in placed}

    worded = []
    for place, remark in placed:
        sentence = f"{remark.text}."
        if remark is last_remarks[remark.service] and remark.service in remedies:
            sentence += f" To change that: {remedies[remark.service]}"
        worded.append(MemberRemark(place, remark.service, visible(sentence)))
    return worded
