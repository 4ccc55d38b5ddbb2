"""Tables, requests and votes, for the tests of changes of members."""

from __future__ import annotations

from algorithms.machine import Cell, Effect, Saved
from algorithms.placement.ring import Member
from algorithms.ring.commands import AddNode, RemoveNode, SetWeight
from algorithms.ring.machine import RingMachine
from algorithms.ring.messages import Accept, ChangeRequest, Prepare, Promise, RingResponse
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import Ring
from helpers.ring.server_talk import NODES, booted, sent, told, told_by_all

SMALL = RingSettings(virtual_nodes=8)
"""Few tokens, so that a new table costs little."""


def members(*numbers: int) -> tuple[Member, ...]:
    return tuple(Member(f"n{number}") for number in numbers)


FOUR = members(1, 2, 3, 4)
FIVE = members(1, 2, 3, 4, 5)
SIX = members(1, 2, 3, 4, 5, 6)
STEADY = Ring(2, FIVE, (), "n1")
JOINING = Ring(2, FIVE, SIX, "n1")
"""n6 joins."""
LEAVING = Ring(2, FIVE, FOUR, "n1")
"""n5 leaves."""


def server(ring: Ring, *cells: Cell, name: str = "n1", settings: RingSettings = SMALL) -> RingMachine:
    """A server that has booted with this table and these cells on its disk."""
    return booted(name, NODES, Saved((Cell("ring", ring), *cells)), settings)


def asked(
    machine: RingMachine, change: AddNode | RemoveNode | SetWeight, sequence: int = 1, now: int = 0
) -> list[Effect]:
    """A client's request for a change."""
    return told(machine, "c1", ChangeRequest("c1.1", sequence, change), now)


def statuses(effects: list[Effect]) -> dict[int, str]:
    """The answers to the client, by the sequence of its request."""
    return {each.sequence: each.status for _, each in sent(effects, RingResponse)}


def promise_for(effects: list[Effect]) -> Promise:
    """What an acceptor that has accepted nothing answers to the Prepare among the effects."""
    [prepare] = {each for _, each in sent(effects, Prepare)}
    return Promise(prepare.epoch, prepare.ballot, True, prepare.ballot, None, None)


def proposed(machine: RingMachine, effects: list[Effect]) -> Ring:
    """The table that the server asks to accept, when all members have answered the Prepare among the effects."""
    promised = told_by_all(machine, machine.state.ring.names, promise_for(effects), machine.state.clock)
    [accept] = {each for _, each in sent(promised, Accept)}
    return accept.ring
