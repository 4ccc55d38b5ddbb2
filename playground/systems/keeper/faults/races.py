"""Stages the hard moments of Zab's recovery, for the profile `rounds`.

A restart ends an epoch much sooner than a timeout does, so the races restart servers wherever they need an election.
Each write creates a znode of its own below the root. The workload never overwrites it, and any `ls /` shows its loss.
"""

from __future__ import annotations

from collections.abc import Callable, Generator
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from algorithms.keeper.commands import Create, GetChildren, Reconnect
from algorithms.keeper.machine import KeeperMachine
from algorithms.keeper.view import KeeperClientView
from algorithms.keeper.zab.messages import Diff, NewLeader
from algorithms.keeper.zab.state import State
from algorithms.machine import Received, Record
from algorithms.units import MS
from nodes.observation import Turn
from playground.model import Ask, Line
from playground.nemesis import ECHO, GLANCE, ROUND_TRIP, STEP_TIMEOUT, Lines, Names, Race, Stage, minority_of
from playground.systems.keeper import lookup
from playground.systems.keeper.lookup import carried
from playground.systems.keeper.workload import KeeperWorkload

if TYPE_CHECKING:
    from playground.model import ServiceSpec

LINKS = "the links between the voters"
"""The name under which the injector knows the cuts and holds of a race."""
STALLED = 2 * STEP_TIMEOUT
"""A sync that takes this long is still under way when the power fails."""


class Sides(NamedTuple):
    """The voters after a change of leaders. `stale` is a minority that begins with the old leader."""

    stale: Names
    leader: str
    others: Names


def races(stage: Stage, service: ServiceSpec) -> list[Race]:
    """The races that the scenario permits. One that is listed twice is worth twice the time."""
    own = KeeperRaces(stage, service.name)
    permits = stage.injector.permits
    if len(stage.picker.servers) < 3 or not (permits("cut") and permits("restart")):
        return []
    if not (permits("power-loss") and permits("disk slow")):
        return [own.return_to_a_deposed_leader]
    series = [own.lose_power_during_the_diff, own.lose_power_after_newleader]
    series += [own.elect_a_server_that_forgets] if permits("hold") else []
    return [partial(own.in_a_row, series)] * 10


class KeeperRaces:
    """The races of one service. Each gives up unless there is a leader and all of at least three voters are up."""

    def __init__(self, stage: Stage, service: str) -> None:
        self._injector = stage.injector
        self._picker = stage.picker
        self._steps = stage.steps
        self._service = service

    def in_a_row(self, series: list[Race]) -> Lines:
        """These races are short, and each reaches its aim only if a power loss drops the right writes."""
        injector = self._injector
        first = self._picker.between(0, len(series) - 1)
        for race in (*series[first:], *series[:first]):
            yield from race()
            yield from injector.end_all_but([ECHO])
            yield from injector.wait(MS)
            if not (yield from injector.wait_until_recovered(STEP_TIMEOUT)) or injector.now >= injector.until:
                return

    def return_to_a_deposed_leader(self) -> Lines:
        """A client writes in a new epoch, and then reads at the old leader, which believes that it still leads."""
        yield from self._depose()

    def lose_power_during_the_diff(self) -> Lines:
        """Stale servers lose power while they take committed writes from a new leader. Then one meets the others."""
        injector = self._injector
        if not (sides := (yield from self._depose())):
            return
        stale, leader, others = sides
        yield from injector.crash(stale)
        if (zab := self._zab(leader)) and zab.snapshot_zxid == zab.last_committed:  # A DIFF would have nothing.
            yield from self._ask(self._client(), Reconnect(leader), *self._write())
        yield from injector.crash(others)
        for _ in range(5):  # A disk keeps a random part of its unsynced writes, and often nothing of interest.
            yield from self._synchronise_until(Diff, leader, stale)
            yield from injector.begin("power-loss", stale)
            yield from injector.end(stale)
            yield from injector.wait(MS)
            if not self._lacks_epoch_and_log(stale[0], leader):
                break
        yield from self._go_on_without_the_leader(sides)

    def lose_power_after_newleader(self) -> Lines:
        """Lose power after NEWLEADER, with a write that only the leader has. If the epoch begins, a client reads
        that."""
        injector = self._injector
        client = self._client()
        if not (sides := (yield from self._depose())):
            return
        stale, leader, others = sides
        yield from injector.crash(stale)
        yield from self._ask(client, Reconnect(leader))
        yield from injector.crash(others)
        yield from self._ask(client, *self._write(), within=ROUND_TRIP)
        yield from self._synchronise_until(NewLeader, leader, stale)
        yield from self._wait_until(lambda: bool(self._leader((leader,))), ROUND_TRIP)
        yield from self._ask(client, Reconnect(leader), GetChildren("/"), within=2 * ROUND_TRIP)
        yield from injector.begin("power-loss", stale)
        yield from injector.end(stale)
        yield from self._go_on_without_the_leader(sides)

    def elect_a_server_that_forgets(self) -> Lines:
        """A follower wins votes with writes that it has not synced. It loses power, and gets the votes afterwards."""
        injector = self._injector
        voters = self._voters()
        if not voters or (zab := self._zab(voters[0])) is None:
            return
        leader = voters[0]
        followers = voters[1:]
        client = self._client()
        winner = max(followers, key=zab.voters.index)  # Of equal histories, the last in the ensemble wins.
        others = tuple(follower for follower in followers if follower != winner)

        def votes_for_the_winner(turn: Turn) -> bool:
            state = self._zab(turn.node) if turn.node in others else None
            return bool(state and state.role == "looking" and state.vote and state.vote.leader == winner)

        yield from injector.begin("disk slow", (winner,), STALLED)
        yield from self._ask(client, Reconnect(leader), *self._write(self._picker.between(3, 5)))
        yield from injector.crash((leader,))
        if (yield from self._steps.wait_for(injector, votes_for_the_winner, STEP_TIMEOUT)):
            yield from injector.hold(LINKS, others, (winner,))
            yield from injector.pause(MS, ROUND_TRIP)
            yield from injector.begin("power-loss", (winner,))
            yield from injector.end((winner, LINKS))
            yield from self._let_clients_see(followers)

    # ------------------------------------------------------------ their parts

    def _depose(self) -> Generator[Line, None, Sides | None]:
        """Cut off the leader's minority, and send a client there from the new epoch. The cut remains."""
        injector = self._injector
        voters = self._voters()
        client = self._client()
        if not voters:
            return None
        stale = voters[: minority_of(voters)]
        current = voters[minority_of(voters) :]
        yield from injector.cut(LINKS, stale, current, both=True)
        yield from injector.begin("pause", stale)
        yield from injector.restart(current)
        yield from self._wait_until(lambda: bool(self._leader(current)), STEP_TIMEOUT)
        if not (leader := self._leader(current)):
            return None
        yield from self._ask(client, Reconnect(leader), *self._write())
        yield from injector.end(stale)
        yield from self._ask(client, Reconnect(self._picker.any(stale)), GetChildren("/"), within=2 * ROUND_TRIP)
        return Sides(stale, leader, tuple(server for server in current if server != leader))

    def _synchronise_until(self, message: type[Record], leader: str, stale: Names) -> Lines:
        """Begin an epoch with the stale servers. Their disks stall, and the first of them gets this message."""
        injector = self._injector
        steps = self._steps

        def sends_its_history(turn: Turn) -> bool:
            zab = self._zab(leader) if turn.node == leader else None
            return zab is not None and zab.phase == "synchronisation"

        def arrives(turn: Turn) -> bool:
            event = turn.event
            return turn.node == stale[0] and type(event) is Received and type(carried(event.message)) is message

        yield from injector.restart((leader,))
        yield from injector.end((LINKS, *stale))
        if (yield from steps.wait_for(injector, sends_its_history, STEP_TIMEOUT)):
            yield from injector.begin("disk slow", stale, STALLED)
            yield from steps.wait_for(injector, arrives, 2 * ROUND_TRIP)

    def _go_on_without_the_leader(self, sides: Sides) -> Lines:
        yield from self._injector.crash((sides.leader, *sides.stale[1:]))
        yield from self._injector.end(sides.others)
        yield from self._let_clients_see((sides.stale[0], *sides.others))

    def _let_clients_see(self, servers: Names) -> Lines:
        """The client that has seen least goes first, because a server refuses one that has seen a lost write."""
        yield from self._wait_until(lambda: bool(self._leader(servers)), STEP_TIMEOUT)
        clients = self._clients()
        for client in sorted(clients, key=lambda name: clients[name].last_zxid)[:2]:
            if leader := self._leader(servers):
                yield from self._ask(client, Reconnect(leader), *self._write(), GetChildren("/"), within=3 * ROUND_TRIP)

    # ------------------------------------------------------------ servers and clients

    def _zab(self, server: str) -> State | None:
        world = self._picker.session.world
        machine = world.machine(server, self._service) if server in world.nodes else None
        return machine.state.zab.state if isinstance(machine, KeeperMachine) else None

    def _lacks_epoch_and_log(self, server: str, leader: str) -> bool:
        its = self._zab(server)
        wanted = self._zab(leader)
        if its is None or wanted is None:
            return False
        return its.current_epoch < wanted.current_epoch and its.last_logged != wanted.last_logged

    def _leader(self, among: Names) -> str:
        leaders = self._picker.session.state(self._service).in_role("leader")
        return next((leader for leader in leaders if leader in among), "")

    def _voters(self) -> Names:
        """The leader, and then the others in a random order. Empty if no race can begin."""
        leader = self._leader(self._picker.present())
        zab = self._zab(leader) if leader else None
        if zab is None or len(zab.voters) < 3 or not all(map(self._zab, zab.voters)):
            return ()
        return leader, *(voter for voter in self._picker.shuffled(zab.voters) if voter != leader)

    def _clients(self) -> dict[str, KeeperClientView]:
        """The clients that are up and may be disturbed."""
        views = lookup.clients(self._picker.session.world, self._service)
        return {name: view for name, view in views.items() if name in self._picker.ordinary_clients}

    def _client(self) -> str:
        """A random one; empty if there is none."""
        return self._picker.any([*self._clients()] or [""])

    def _write(self, count: int = 1) -> list[Create]:
        """Nothing unless the workload creates znodes, too. Otherwise the scenario may expect a certain tree."""
        work = self._picker.session.spec.work(self._service)
        if not (isinstance(work, KeeperWorkload) and work.create):
            return []
        return [Create(f"/race-{self._injector.now}-{number}") for number in range(count)]

    def _ask(self, client: str, *commands: Record, within: int = 5 * ROUND_TRIP) -> Lines:
        """Let the client send these, if there is one, and wait until it has all replies."""

        def is_served() -> bool:
            machine = lookup.client_of(self._picker.session.world, client, self._service)
            return machine is None or (machine.state.is_up and not machine.state.requests)

        if client:
            yield from self._injector.do(*(Ask(command, client, self._service) for command in commands))
            yield from self._injector.wait(MS)
            yield from self._wait_until(is_served, within)

    def _wait_until(self, holds: Callable[[], bool], within: int) -> Lines:
        yield from self._injector.wait_until(holds, within, GLANCE // 2)
