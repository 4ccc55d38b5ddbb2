"""The steps of the argument in "Paxos Made Simple" that the checks of chosen values see only by their consequences."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from algorithms.ballots import Ballot
from algorithms.paxos.machine import PaxosMachine
from algorithms.paxos.messages import AcceptorState, Configuration, Heartbeat, HeartbeatReply, Promise
from algorithms.paxos.state import State
from nodes.observation import Turn
from nodes.world import World
from playground.checks.invariants import Derived, sent, source_of
from playground.systems.paxos.checks import general
from playground.systems.replicated.invariants import ReadInvariants

PAPER = "Paxos Made Simple"


class PaxosInvariants(ReadInvariants[State]):
    """Of promises, of the values that a proposer adopts, and of the slots in which a configuration counts."""

    machine = PaxosMachine
    cell = "acceptor"
    claims = general.CLAIMS

    def __init__(self, world: World, service: str) -> None:
        super().__init__(world, service)
        self._counted: dict[tuple[str, str], Ballot] = {}
        """By proposer and acceptor: the last ballot in which the promise was complete."""
        self._leading: dict[str, Ballot] = {}
        self.receiving[Promise] = self._adopts
        self.receiving[Heartbeat] = self._follows

    def promised(self, state: State) -> Ballot:
        return state.acceptor.promised

    def promise_in(self, saved: AcceptorState) -> object:
        return saved.promised

    def persistent(self, state: State) -> Mapping[str, object]:
        return general.persistent(state)

    def derived(self, state: State) -> Iterable[Derived]:
        return general.derived(state)

    def promise_changed(self, turn: Turn, state: State, before: Ballot) -> None:
        if state.promised < before:
            self.broken(turn.node, f"lowers its promise from {before} to {state.promised}", f"{PAPER}, P1a")

    def _follows(self, turn: Turn, state: State, heartbeat: Heartbeat) -> None:
        promised = state.acceptor.promised
        if heartbeat.ballot is not promised and heartbeat.ballot < promised and any(sent(turn, HeartbeatReply)):
            self.broken(turn.node, f"follows {heartbeat.ballot}, having promised {promised}", f"{PAPER}, P1a")

    def _adopts(self, turn: Turn, state: State, promise: Promise) -> None:
        """Judge the promises that phase 1 counts. Those that come after it, or again, change nothing."""
        preparation, pair = state.preparation, (turn.node, source_of(turn))
        if preparation is None or pair[1] not in preparation.promised or self._counted.get(pair) == state.ballot:
            return
        self._counted[pair] = state.ballot
        if promise.ballot != state.ballot:
            self.broken(turn.node, f"counts a promise of {promise.ballot} for {state.ballot}", f"{PAPER} 2.2")
        for each in promise.accepted if self._leading.get(turn.node) != state.ballot else ():
            adopted = preparation.adopted.get(each.slot)
            if adopted is not None and adopted.ballot < each.ballot:
                what = f"keeps the proposal of {adopted.ballot} for slot {each.slot}, though {each.ballot} is reported"
                self.broken(turn.node, what, f"{PAPER}, P2c")

    def turn(self, turn: Turn, state: State) -> None:
        ReadInvariants.turn(self, turn, state)
        if state.leading is not None:
            self._leading[turn.node] = state.ballot
            if state.preparation is not None and state.commit_index < state.preparation.known:
                what = f"leads without knowing what was chosen up to slot {state.preparation.known}"
                self.broken(turn.node, what, f"{PAPER} 3")

    def committed(self, turn: Turn, state: State, before: int) -> None:
        """Values may have been proposed up to alpha slots ahead, so the acceptors of these slots are fixed."""
        slot = state.commit_index
        if type(state.chosen(slot)) is Configuration and state.configurations.newest.slot < slot + state.settings.alpha:
            what = f"lets the acceptors chosen in slot {slot} count from slot {state.configurations.newest.slot} on"
            self.broken(turn.node, what, f"{PAPER} 3")
