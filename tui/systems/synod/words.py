"""What single-decree Paxos has chosen or is waiting for, in sentences."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from algorithms.ballots import why_broken
from algorithms.machine import counted
from algorithms.synod.view import SynodView
from playground.status.words import listed
from playground.systems.synod.state import SynodState


def synod_sentences(state: SynodState) -> Iterator[str]:
    """What the tile's own sentence leaves out, the most important first."""
    views, chosen = [*state.views.values()], state.chosen
    if len(chosen) > 1:
        yield f"Agreement is broken: {' and '.join(chosen)} are both chosen."
    elif chosen:
        if why_broken(len(state.voters or state.servers.names), state.quorums):
            yield "These quorums need not overlap, so a later ballot can choose another value."
        else:
            yield f"Every later ballot can only choose {chosen[0]} again."
        if late := [view.name for view in views if view.chosen is None]:
            yield f"{listed(late)} {'has' if len(late) == 1 else 'have'} not learned it yet."
    yield from _proposals(views)
    if not chosen:
        for (_, value), names in list(state.votes.items())[:1]:
            yield f"A proposer that hears from {' or '.join(names)} must adopt {value}."
    quorums = state.quorums
    yield f"It takes {counted(quorums.phase_1, 'promise')} to propose, and {quorums.phase_2} acceptors to choose."


def _proposals(views: Sequence[SynodView]) -> Iterator[str]:
    for view in views:
        if view.phase == "prepare":
            lacks = counted(view.quorums.phase_1 - len(view.promises), "more promise")
            yield f"{view.name} needs {lacks} of {view.ballot} before it may propose."
        elif view.phase == "accept":
            adopted = "" if view.wanted in (None, view.proposing) else f", which it adopted in place of {view.wanted}"
            yield f"{view.name} proposes {view.proposing} in {view.ballot}{adopted}."
