"""Joins the steps of a ring store's mechanisms, and says what they wait for and when they are over."""

from collections.abc import Sequence

from algorithms.machine import counted
from algorithms.ring.machine import RingMachine
from algorithms.ring.membership import SUSPECTED
from algorithms.ring.state import State
from algorithms.ring.table import names_of
from nodes.observation import Turn
from playground.health import Servers, Timeline
from playground.system_api import NO_LOST_WRITE, Remark, SparingReaction, Trail
from playground.systems.ring import lookup
from playground.systems.ring.narration.eviction import Countdown, HeldBack, eviction_of
from playground.systems.ring.narration.fault_walkthrough.hints import HintSteps
from playground.systems.ring.narration.fault_walkthrough.moves import MoveSteps
from playground.systems.ring.narration.fault_walkthrough.repair import RepairSteps
from playground.systems.ring.narration.fault_walkthrough.suspicion import SuspicionSteps
from playground.systems.ring.state import RingState
from playground.text import lasting, listed, they


class RingReaction(SparingReaction):
    """A ring store's reaction."""

    safety = NO_LOST_WRITE

    def __init__(self, trail: Trail) -> None:
        super().__init__(trail)
        self._suspicion = SuspicionSteps(self)
        self._hints = HintSteps(self)
        self._moves = MoveSteps(self)
        self._repair = RepairSteps(self)
        self.notice_action()

    def notice_action(self) -> None:
        self._suspicion.acted_at = self.trail.world.now
        self._moves.begin_anew()
        if ring := lookup.table(self.trail.world, self.trail.service):
            self._repair.notice_missing(self._servers(ring.names).missing(ring.names))

    def take(self, turn: Turn) -> None:
        if isinstance(machine := self.trail.machine(turn.node), RingMachine):
            self._suspicion.take(turn, machine.state)
            self._hints.take(turn, machine.state)
            self._moves.take(turn, machine.state)
            self._repair.take(turn, machine.state)

    def _working(self) -> dict[str, State]:
        states = lookup.servers(self.trail.world, self.trail.service)
        return {name: state for name, state in states.items() if self.trail.is_working(name)}

    def _servers(self, everyone: Sequence[str]) -> Servers:
        world = self.trail.world
        return Servers(world, self.trail.service, [name for name in world.names if name not in everyone])

    def remarks(self) -> Sequence[Remark]:
        return [remark for state in self._working().values() if (remark := _remark(state))]

    # ------------------------------------------------------------ how things stand

    def unfinished(self) -> str:
        working = self._working()
        newest = lookup.newest(self.trail.world, self.trail.service)
        if newest is None or not any(name in working for name in newest.everyone):
            return "No member of the ring is running."
        everyone = newest.ring.everyone
        servers = self._servers(everyone)
        if undecided := self._suspicion.unfinished(servers, working, everyone):
            return undecided
        eviction = self._eviction(servers, working, newest)
        if isinstance(eviction, Countdown) and eviction.node in names_of(newest.ring.goal):
            time = lasting(newest.settings.remove_dead_after)
            return f"{eviction.node} stays a member until it has counted as dead for {time}, and the others agree."
        if blocked := self._moves.blocked(servers, working, newest):
            return blocked
        if under_way := self._moves.unfinished(working, newest) or self._hints.unfinished(working, everyone):
            return under_way
        missing = servers.missing(everyone)
        if behind := self._repair.unfinished({name: working[name] for name in everyone if name not in missing}):
            return behind
        held_back = eviction.sentence if isinstance(eviction, HeldBack) else ""
        return f"{held_back} {self._hints.blocked(working)}".strip()

    def _eviction(self, servers: Servers, working: dict[str, State], newest: State) -> Countdown | HeldBack | None:
        if not newest.settings.remove_dead_after:
            return None
        side = [working[name] for name in servers.sides(newest.ring.everyone)[0]]
        return eviction_of(self.trail.world, self.trail.service, newest.ring, side)

    def before_outcome(self) -> str:
        """Whether the ring takes writes without its missing members, and at what price."""
        state = Timeline.of(self.trail.world, self.trail.service).state()
        assert isinstance(state, RingState), "The service is a ring."
        settings = state.settings
        if not state.present or state.missing_quorum or not (settings.sloppy_quorum and settings.hinted_handoff):
            return ""  # The outcome says which writes fail.
        if not state.needs_stand_ins:
            return ""
        where = f"On a side with at least W={settings.w} nodes, the ring" if state.is_split else "The ring"
        takes = f"{where} still takes every write, since other nodes stand in for missing replicas (sloppy quorum)."
        if state.is_split:
            return f"{takes} The price: a read misses what the other side has written, and versions can conflict."
        return (
            f"{takes} The price: a read can miss an acknowledged write that only {they(state.missing, 'has', 'have')}."
        )

    def conclusion(self) -> str:
        ring = lookup.table(self.trail.world, self.trail.service)
        if ring is None:
            return ""
        servers = self._servers(ring.names)
        if missing := servers.missing(ring.names):
            return f"{servers.absence(missing)}, but still in the ring, so no key gets a new owner."
        if self.trail.steps and self.trail.steps[-1].tone == "good":
            return ""
        return f"The ring consists of {listed(ring.names, 6)}, and no running node has a hint or an old replica."


def _remark(state: State) -> Remark | None:
    """What the node is busy with, or else what it thinks of the others."""
    node = state.name
    members = state.membership
    if (moving := state.moving) is not None:
        return Remark(node, f"has {sum(moving.held)} of {counted(len(moving.units), 'range')}", "waiting")
    if strays := len(state.ownership.strays):
        return Remark(node, counted(strays, "old replica", "old replicas"), "waiting")
    if suspects := [name for name in state.everyone if members.status(name) == SUSPECTED]:
        return Remark(node, f"suspects {_few(suspects)}", "waiting")
    if hints := sum(count for _, count in state.hints.counts()):
        return Remark(node, f"keeps {counted(hints, 'hint')}", "waiting")
    if dead := [name for name in state.everyone if name in members.dead]:
        return Remark(node, f"thinks {_few(dead)} dead")
    return None


def _few(names: Sequence[str]) -> str:
    return listed(names) if len(names) == 1 else f"{len(names)} nodes"
