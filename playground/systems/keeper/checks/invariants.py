"""The steps of Zab's proof that concern epochs (Junqueira, Reed, Serafini 2011, sections 4 and 5)."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from itertools import dropwhile

from algorithms.channels.segment import Segment
from algorithms.keeper.machine import KeeperMachine
from algorithms.keeper.messages import ConnectRequest
from algorithms.keeper.state import State
from algorithms.keeper.zab.messages import Epochs, Transaction
from algorithms.keeper.zab.state import EPOCHS, Leading
from algorithms.keeper.zxid import ZERO, Zxid
from algorithms.machine import Append, Effect, Save, Trim
from nodes.observation import Turn
from nodes.world import World
from playground.checks.invariants import Derived, ProtocolInvariants, source_of
from playground.systems.keeper.checks import general


class KeeperInvariants(ProtocolInvariants[State]):
    """Epochs only grow, begin with the newest history of a quorum, and reach a disk after that history."""

    machine = KeeperMachine
    cell = EPOCHS
    claims = general.CLAIMS

    def __init__(self, world: World, service: str) -> None:
        self._logged: dict[str, int] = {}
        """By server: the length of its log before the turn that is being judged."""
        self._reigning: dict[str, int] = {}
        """By server: the last epoch in which it has led."""
        super().__init__(world, service)
        self._initial: dict[int, Zxid] = {}
        """By epoch: the end of its initial history."""
        self.receiving[Segment] = self._connects

    def promised(self, state: State) -> tuple[int, int]:
        zab = state.zab.state
        return zab.accepted_epoch, zab.current_epoch

    def promise_in(self, saved: Epochs) -> object:
        return saved.accepted, saved.current

    def persistent(self, state: State) -> Mapping[str, object]:
        return general.persistent(state)

    def derived(self, state: State) -> Iterable[Derived]:
        return general.derived(state)

    def promise_changed(self, turn: Turn, state: State, before: tuple[int, int]) -> None:
        zab, (accepted, current) = state.zab.state, before
        if not zab.votes:
            return
        if zab.accepted_epoch < accepted or current != zab.current_epoch < zab.accepted_epoch:
            self.broken(turn.node, f"joins an epoch before {accepted}, which it has accepted", "Zab, phase 1")
        elif zab.current_epoch != current and zab.leading is not None:
            self._begins(turn.node, zab.leading, current)
        elif zab.current_epoch != current:
            self._joins(turn, zab.current_epoch, zab.last_logged)

    def booted(self, name: str, state: State) -> None:
        zab = state.zab.state
        self._logged[name], self._reigning[name] = len(zab.log.transactions), zab.current_epoch

    def turn(self, turn: Turn, state: State) -> None:
        name, zab = turn.node, state.zab.state
        before, self._logged[name] = self._logged[name], len(zab.log.transactions)
        if self._logged[name] < before and not any(type(each) in (Append, Trim) for each in turn.effects):
            self.broken(name, "shortens its log, but not on its disk", "ZOOKEEPER-1154")
        if state.reign is not None and self._reigning[name] != zab.current_epoch:
            self._reigning[name] = zab.current_epoch
            if state.tree.sessions.keys() - state.reign.tracker.expires_at.keys():
                self.broken(name, "inherits sessions that can never expire", "Hunt, Konar, Junqueira, Reed 2010, 4.4")

    def _connects(self, turn: Turn, state: State, segment: Segment) -> None:
        request = segment.carried
        if type(request) is ConnectRequest and request.last_zxid_seen > state.tree.last_zxid:
            client = source_of(turn)
            if (client, -segment.connection) in state.connections:
                what = f"admits {client}, which has seen {request.last_zxid_seen}, at {state.tree.last_zxid}"
                self.broken(turn.node, what, "Hunt, Konar, Junqueira, Reed 2010, 4.4")

    def _begins(self, name: str, leading: Leading, previous: int) -> None:
        self._initial[leading.epoch] = leading.initial
        for other, learner in leading.learners.items():
            theirs = learner.epoch
            if theirs and theirs.counts and (theirs.current_epoch, theirs.zxid) > (previous, leading.initial):
                what = f"begins epoch {leading.epoch} at {leading.initial}, though {other} has reported {theirs.zxid}"
                self.broken(name, what, "Zab, phase 1")

    def _joins(self, turn: Turn, epoch: int, last: Zxid) -> None:
        initial = self._initial.get(epoch, ZERO)
        later = dropwhile(lambda each: not (type(each) is Save and each.cell == EPOCHS), turn.effects)
        if last < initial or _logs_up_to(later, initial):
            self.broken(turn.node, f"saves epoch {epoch} before its history up to {initial}", "Zab, phase 2")


def _logs_up_to(effects: Iterable[Effect], zxid: Zxid) -> bool:
    logged = (each for write in effects if type(write) is Append for each in write.records)
    return any(type(each) is Transaction and each.zxid <= zxid for each in logged)
