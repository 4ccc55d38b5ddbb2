"""The steps of the argument in "Paxos Made Simple", section 2.2, for a single decree."""

from collections.abc import Iterator, Mapping
from typing import ClassVar

from algorithms.synod.agents import BACKOFF, LEARN, PROPOSER_CELL, RETRY
from algorithms.synod.machine import CELL, SynodMachine
from algorithms.synod.messages import Accept, Accepted, AcceptorState, LastRound, Prepare, Promise
from nodes.observation import Turn
from nodes.world import World
from playground.checks import Held, ProtocolInvariants, sent

PAPER = "Paxos Made Simple"


def _prepares(turn: Turn, state: SynodMachine, disk: Held, prepare: Prepare) -> str | None:
    saved = disk.cell(PROPOSER_CELL)
    if type(saved) is not LastRound or saved.round < prepare.ballot.round:
        return f"that it has begun {prepare.ballot}, but has not synced that round"
    return None


def _promises(turn: Turn, state: SynodMachine, disk: Held, promise: Promise) -> str | None:
    if disk.cell(CELL) != AcceptorState(promise.ballot, promise.accepted, promise.value):
        return (
            f"that it has promised {promise.ballot}, but has not synced that promise with the proposal that it reports"
        )
    return None


def _accepts(turn: Turn, state: SynodMachine, disk: Held, accepted: Accepted) -> str | None:
    saved = disk.cell(CELL)
    if type(saved) is not AcceptorState or (saved.accepted, saved.value) != (accepted.ballot, accepted.value):
        return f"that it has accepted {accepted.value} in {accepted.ballot}, but has not synced that proposal"
    return None


class SynodInvariants(ProtocolInvariants[SynodMachine]):
    """An acceptor keeps its word, and a proposal rests on a quorum of promises for its own ballot."""

    machine = SynodMachine
    cell = CELL
    claims: ClassVar = {Prepare: _prepares, Promise: _promises, Accepted: _accepts}

    def __init__(self, world: World, service: str, keeps_asking: bool = False) -> None:
        self._keeps_asking = keeps_asking
        super().__init__(world, service)
        self.receiving[Promise] = self._proposes

    def state_of(self, machine: SynodMachine) -> SynodMachine:
        return machine

    def promised(self, state: SynodMachine) -> AcceptorState:
        return state.acceptor.state

    def persistent(self, state: SynodMachine) -> Mapping[str, object]:
        return {"promise and proposal": state.acceptor.state, "last round": state.proposer.ballot.round}

    def timers(self, state: SynodMachine) -> Iterator[str]:
        phase = state.proposer.phase
        if phase != "idle":
            yield BACKOFF if phase == "waiting" else RETRY
        if self._keeps_asking and state.acceptor.state.value is not None and state.learner.chosen is None:
            yield LEARN

    def promise_changed(self, turn: Turn, state: SynodMachine, before: AcceptorState) -> None:
        now = state.acceptor.state
        if now.promised < max(before.promised, now.accepted):
            self.broken(turn.node, f"has responded to a ballot above its promise {now.promised}", f"{PAPER}, P1a")
        elif before.accepted != now.accepted < before.promised:
            self.broken(turn.node, f"accepts {now.accepted}, having promised {before.promised}", f"{PAPER}, P1a")

    def _proposes(self, turn: Turn, state: SynodMachine, promise: Promise) -> None:
        accept = next(sent(turn, Accept), None)
        if accept is None:
            return
        promises = [reply for reply in state.proposer.promises.values() if reply.ballot == accept.ballot]
        if len(promises) < state.quorums.phase_1:
            self.broken(turn.node, f"proposes in {accept.ballot} without the promises of a quorum", f"{PAPER} 2.2")
        elif (reported := max(promises, key=lambda reply: reply.accepted).value) not in (None, accept.value):
            self.broken(turn.node, f"proposes {accept.value}, though {reported} is reported", f"{PAPER}, P2c")
