"""The steps of a run as plain data, with all that the simulator needs to repeat them."""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.machine import Record
from nodes.draws import POWER_LOSS
from playground.systems.maelstrom.client import Call
from playground.systems.maelstrom.search.cluster import CALM, Step


class Move(Record, frozen=True):
    """`other` is the sender of a message, the name of a timer, a client, or `POWER_LOSS`. `number` is the place of a
    message on its link, or how many unsynced writes a restart spares."""

    at: int
    kind: str
    node: str
    other: str
    number: int
    call: Call | None


def moves_of(steps: Sequence[Step]) -> tuple[Move, ...]:
    """Up to the end of the faults. The simulator has its own way to let servers converge."""
    moves = []
    for step in steps:
        other, number = (step.packet.source, step.packet.place) if step.packet else (step.timer, step.amount)
        moves.append(
            Move(
                step.at,
                step.kind,
                step.node,
                POWER_LOSS if step.loses_writes else other or step.client,
                number,
                step.call,
            )
        )
        if step.kind == CALM:
            break
    return tuple(moves)
