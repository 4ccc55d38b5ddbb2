"""The guarantees of primary-backup replication, which hold only as long as silence means a crash.

Both checks observe every turn and know from which state each state was derived. A write is lost when no server has a
state derived from one that contains it, whatever values the store holds by then.
"""

from collections.abc import Callable, Iterator
from itertools import pairwise
from typing import NamedTuple

from algorithms import kv
from algorithms.machine import Answer, Ok, Received, Send, TimerFired
from algorithms.primary_backup.machine import STATE, PrimaryBackupMachine
from algorithms.primary_backup.messages import StateUpdate
from algorithms.replicated.client_view import words
from algorithms.replicated.messages import ClientRequest, ClientResponse
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.checks import LINEARIZABLE, CheckResult, Findings, Harm, never
from playground.systems import replicated

ONE_PRIMARY = "one-primary"
LOST_WRITE = "lost-write"

NAMES = (ONE_PRIMARY, LOST_WRITE)
GUARANTEES = {
    ONE_PRIMARY: "no two servers acknowledge requests as primaries at one time [Budhiraja et al. 1993, Pb1]",
    LOST_WRITE: "some server still has every write that was acknowledged",
    LINEARIZABLE: replicated.GUARANTEES[LINEARIZABLE],
}
"""What each check guarantees, in the order of a report. Linearizability is checked as for a replicated log."""

KEPT = 2_000
"""The newest acknowledged writes that a live checker remembers one by one."""

Place = tuple[int, str, int]
"""A state, by its `StateUpdate.order`: epoch, primary, version."""


class Leadership:
    """The period in which a server is the primary."""

    def __init__(self, began: int) -> None:
        self.began = began
        self.acknowledged_at = -1
        self.rivals: dict[str, None] = {}
        """Other primaries that have already been reported."""


class Write(NamedTuple):
    """A client's command, and the states with which it was applied: two, if two primaries have done it."""

    words: str
    places: list[Place]
    command: kv.Command | None = None


class PrimaryBackupChecker:
    """Checks a run of one service, and watches it live: a `Checker` and a `Watcher`.

    A `live` one notices that old writes are lost, but cannot name them all.
    """

    names = NAMES
    rules = len(NAMES)

    def __init__(self, world: World, service: str, live: bool = False) -> None:
        self._live = live
        self.findings = Findings(world)
        self.harm = Harm()
        self._world = world
        self._service = service
        self._leaderships: dict[str, Leadership] = {}
        """By server, while it is the primary."""
        self._held: dict[str, Place] = {name: state.order for name, state in self._states()}
        """The state that each server had after its last turn."""
        self._made_from: dict[tuple[int, str], list[Place]] = {}
        """By epoch and primary: the state with which it took over; several, if a bug made it reuse the epoch."""
        self._writes: dict[tuple[str, int], Write] = {}
        """By client and sequence."""
        self._acknowledged: dict[tuple[str, int], tuple[str, str]] = {}
        """For each acknowledged write that is not lost: the server that acknowledged it, and the client."""

    def observe(self, observation: Observation) -> None:
        if not isinstance(observation, Turn) or observation.service != self._service:
            return
        machine = self._world.machine(observation.node, self._service)
        if isinstance(machine, PrimaryBackupMachine):
            self._server(observation, machine)
        else:
            self._client(observation)

    @property
    def violations(self) -> tuple[str, ...]:
        return self.findings.sentences()

    def look(self, world: World) -> None:
        """Nothing to do: every turn is observed."""

    def results(self, world: World, expired: Callable[[], bool] = never) -> tuple[CheckResult, ...]:
        """The verdicts so far."""
        self._find_lost()
        return tuple(self.findings.result(name, GUARANTEES[name]) for name in NAMES)

    # ------------------------------------------------------------ servers

    def _server(self, turn: Turn, machine: PrimaryBackupMachine) -> None:
        before = self._held.get(turn.node, StateUpdate().order)
        now = machine.state.order
        self._held[turn.node] = now
        if turn.event == TimerFired("takeover"):
            self._leaderships[turn.node] = Leadership(turn.at)
            self._made_from.setdefault(now[:2], []).append(before)
        elif not machine.is_primary:
            self._leaderships.pop(turn.node, None)
            if not self._is_made_from(now, before):
                replaced = f"replaced its data with a copy from the new primary {now[1]}, which lacked the write"
                whose = replaced if now[1] else "restarted with an empty disk"
                self._find_lost(f"{turn.node} {whose}")
        elif isinstance(turn.event, Received) and isinstance(turn.event.message, ClientRequest):
            self._applied(turn.event.message, now)
        if any(_is_ok(effect.message) for effect in turn.effects if isinstance(effect, Send)):
            self._acknowledges(turn)

    def _acknowledges(self, turn: Turn) -> None:
        """Two leaderships overlap if both primaries have acknowledged something since the later one began."""
        ours = self._leaderships.setdefault(turn.node, Leadership(turn.at))
        ours.acknowledged_at = turn.at
        for name, theirs in self._leaderships.items():
            machine = self._world.machine(name, self._service)
            alive = isinstance(machine, PrimaryBackupMachine) and machine.is_primary
            if name != turn.node and alive and theirs.acknowledged_at >= ours.began and name not in ours.rivals:
                ours.rivals[name] = theirs.rivals[turn.node] = None
                both = tuple(sorted((turn.node, name)))
                self.findings.add(
                    ONE_PRIMARY,
                    f"{' and '.join(both)} both acknowledge requests as the primary",
                    both,
                    f"{max((ours.began, turn.node), (theirs.began, name))[1]} took over while the other was up",
                )

    # ------------------------------------------------------------ writes

    def _applied(self, message: ClientRequest, place: Place) -> None:
        """Record that the primary has applied the request, unless its state is derived from one that contained it."""
        request = message.request
        if isinstance(request.command, kv.Get):
            return
        identity = request.client_id, request.sequence
        write = self._writes.setdefault(identity, Write(words(request.command), [], request.command))
        if not any(self._is_made_from(place, ancestor) for ancestor in write.places):
            write.places.append(place)

    def _client(self, turn: Turn) -> None:
        """A write is acknowledged when the client ends its request with ok. A later answer does not count."""
        if not isinstance(turn.event, Received) or not isinstance(turn.event.message, ClientResponse):
            return
        identity = turn.event.message.client_id, turn.event.message.sequence
        ended = any(isinstance(effect, Answer) and isinstance(effect.result, Ok) for effect in turn.effects)
        if ended and identity in self._writes:
            self._acknowledged[identity] = turn.event.source, turn.node
            if self._live and len(self._acknowledged) >= 2 * KEPT + len(self._made_from):
                self._forget_old()

    def _forget_old(self) -> None:
        """Of the older writes keep the last of each leadership: a state that lacks an earlier one lacks it, too."""
        old = [write_id for write_id in list(self._acknowledged)[:-KEPT] if len(self._writes[write_id].places) == 1]
        in_order = sorted((self._writes[write_id].places[0], write_id) for write_id in old)
        for (place, identity), (next_place, _) in pairwise(in_order):
            if place[:2] == next_place[:2]:
                del self._acknowledged[identity], self._writes[identity]

    def _find_lost(self, cause: str = "") -> None:
        """Find lost writes. Call this when a server may have dropped something."""
        states = [state.order for _, state in self._states()]
        for identity, (server, client) in list(self._acknowledged.items()):
            write = self._writes[identity]
            if not any(self._is_made_from(state, place) for state in states for place in write.places):
                del self._acknowledged[identity]
                sentence = f"{server} acknowledged {client}'s `{write.words}`, but no server has that write any more"
                self.findings.add(LOST_WRITE, sentence, (server,), cause)
                self.harm.lose(1, f"no server has what {server} told {client} it had stored", server, client)
                if isinstance(write.command, kv.Put):
                    self.harm.trace_loss(write.command.key, kv.text_of(write.command.value), self._world.now)

    def _states(self) -> Iterator[tuple[str, StateUpdate]]:
        """The state of each server: in memory, or on disk if the server is down."""
        for name in self._world.names:
            machine = self._world.machine(name, self._service)
            disk = self._world.node(name).disk.durable.cells.get((self._service, STATE))
            state = machine.state if isinstance(machine, PrimaryBackupMachine) else disk
            if isinstance(state, StateUpdate):
                yield name, state

    def _is_made_from(self, state: Place, older: Place) -> bool:
        """Whether `state` is derived from `older` by further writes only."""
        lineage = [state]
        for ancestor in lineage:
            if ancestor[:2] == older[:2] and ancestor[2] >= older[2]:
                return True
            origins = self._made_from.get(ancestor[:2], ())
            lineage += [origin for origin in origins if origin[2] <= ancestor[2] and origin not in lineage]
        return False


def _is_ok(message: object) -> bool:
    return isinstance(message, ClientResponse) and message.status == "ok"
