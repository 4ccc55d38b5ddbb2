"""The steps of a run as plain data, with all that the simulator needs to repeat them."""

from algorithms.machine import Record
from nodes.draws import POWER_LOSS
from playground.usercode.hosts.maelstrom.client import Call
from playground.usercode.hosts.maelstrom.search.cluster import Cluster
from playground.usercode.hosts.maelstrom.search.steps import CALM, FIRE, Step
from playground.usercode.hosts.maelstrom.server import WAKE

WOKEN = "woken"
"""The kind of a move that is no step: a program is woken to read its input."""


class Move(Record, frozen=True):
    """One step, for the simulator to repeat.

    `other` is the sender of a message, the name of a timer, a client, or `POWER_LOSS`. `number` is the place of a
    message on its link, or else the step's `amount`.
    """

    at: int
    kind: str
    node: str
    other: str
    number: int = 0
    call: Call | None = None


def moves_of(cluster: Cluster, handover: int | None = None) -> tuple[Move, ...]:
    """The moves of a run. From the time `handover` on, the simulator has its own way to let servers recover."""
    moves = [_move(step) for step in (*cluster.prelude, *cluster.steps) if step.kind != CALM]
    moves += [Move(at, WOKEN, node, WAKE) for at, node in cluster.wakes]
    if handover is not None:
        moves = [*(move for move in moves if move.at <= handover), Move(handover, CALM, "", "")]
    return tuple(sorted(moves, key=lambda move: move.at))


def _move(step: Step) -> Move:
    if step.packet is not None and step.packet.timer:
        return Move(step.at, FIRE, step.node, step.packet.timer)
    if step.packet is not None:
        return Move(step.at, step.kind, step.node, step.packet.source, step.packet.place)
    other = POWER_LOSS if step.loses_writes else step.timer or step.client
    return Move(step.at, step.kind, step.node, other, step.amount, step.call)
