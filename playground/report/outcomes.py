"""States the outcome of the changes that a run has made, for its headline: elections, joins and lock handovers."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from algorithms.machine import counted
from playground.health.holdings import Held
from playground.io.escaping import visible
from playground.record.figures import ServiceFigures
from playground.record.overview import Overview
from playground.record.words.moves import has_spare_consumers, idle_words
from playground.record.words.outages import instant
from playground.text.phrases import they
from playground.text.values import join_with_and


def outcome_sentences(services: Sequence[ServiceFigures]) -> Iterator[str]:
    """Yield when data had moved and was fully replicated again, which voters and locks changed, and who is idle."""
    yield from _data_outcome(services)
    for figures in services:
        yield from _voter_outcome(figures)
        yield from _lock_outcome(figures)
        yield from _idle_consumers(figures)


def leader_outcome(overview: Overview) -> Iterator[str]:
    """Yield the last election of each service whose clients use its leader, or that the faults have caused none."""
    for end in overview.end_states.values():
        elections = len(end.elected) - 1
        if elections > 0 and not end.has_shard_leaders:
            last = end.elected[-1]
            count = f", in the last of {elections:,} elections" if elections > 1 else ""
            yield f"{last.node} was elected leader at {instant(last.since)}{count}."
        elif elections == 0 and end.leader and overview.faults and not end.has_shard_leaders:
            yield f"{end.leader} remained the leader."


def _data_outcome(services: Sequence[ServiceFigures]) -> Iterator[str]:
    moves = [move for figures in services for move in figures.moves if move.kind.is_data and move.gained]
    if any(move.is_open for move in moves):
        yield "Data was still moving when the run ended."
    elif moves:
        yield f"The last move ended at {instant(max(move.until for move in moves))}."

    under_replicated = [figures.title for figures in services if any(period.is_open for period in figures.shortages)]
    if under_replicated:
        yield f"Some data in {join_with_and(under_replicated)} was still under-replicated at the end."


def _idle_consumers(figures: ServiceFigures) -> Iterator[str]:
    for group in figures.holdings:
        if has_spare_consumers(group):
            yield visible(f'In the group "{group.group}", {idle_words(group)}.')


def _voter_outcome(figures: ServiceFigures) -> Iterator[str]:
    moves = [move for move in figures.moves if move.kind is Held.VOTES and (move.joined or move.left)]
    if not moves:
        return
    last = moves[-1]
    change = they(last.joined, "joined", "joined") if last.joined else they(last.left, "left", "left")
    voters = counted(len(last.after.counts), "voter")
    yield f"{change} {figures.title} at {instant(last.until)} (now {voters})."


def _lock_outcome(figures: ServiceFigures) -> Iterator[str]:
    """Yield the handover of a lock, if there was exactly one. More of them are the routine of a workload."""
    moves = [move for move in figures.moves if move.kind is Held.LOCKS]
    handovers = [(move.until, handover) for move in moves for handover in move.hand_overs if handover.new]
    if len(handovers) == 1:
        at, handover = handovers[0]
        if handover.old and handover.new != handover.old:
            yield visible(f"The lock {handover.item} passed from {handover.old} to {handover.new} at {instant(at)}.")
