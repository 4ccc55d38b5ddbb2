"""Reads from the state of the servers why requests are not served."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Hashable, Iterable, Sequence
from functools import cached_property
from typing import NamedTuple

from playground.status.faults import absences, hindrances, overloads, queue_time, so, together
from playground.status.phases import Phase, Phases
from playground.status.state import WHOLE, ServiceState

NEARLY_ALL = 0.75
"""A shard belongs to an outage if it was down for this share of its time."""
MANY_FAULTS = 3
BACKING_OFF = "the links work again, but TCP has yet to retransmit (it doubles its wait after each loss)"


class Symptom(NamedTuple):
    """What one look at the servers has shown about some unserved requests."""

    cause: str
    is_down: bool = False
    """Whether the servers could not have served them, whoever had asked."""
    is_cut_off: bool = False
    """Whether their clients did not reach the servers."""
    is_hindered: bool = False
    """Whether a fault made answers late, as a slow link does."""
    shards: tuple[str, ...] = ()
    """All shards that were down, unless the whole service was."""
    earlier_cause: str = ""
    """For the main symptom of a stretch: what showed first, if a further fault has changed the cause since."""
    is_clients_turn: bool = False
    """Whether the servers are ready, and the clients still wait for one that is missing."""
    phases: tuple[Phase, ...] = ()
    """For the main symptom of a stretch: its causes in order, if it had several."""
    is_aftermath: bool = False
    """Whether it only follows from a fault that has ended. That fault stays the main cause."""
    share_timeout: int = 0
    """If clients ask all servers in turn, and only some cannot serve them: how long they wait for those (us)."""


class Diagnosis:
    """One look at a service. It is valid until the world goes on."""

    def __init__(self, state: ServiceState) -> None:
        self._state = state
        self._down = {is_read: state.down_shards(is_read) for is_read in (False, True)}
        self.down = (*dict.fromkeys((*self._down[False], *self._down[True])),)
        """The shards whose reads or writes are down."""
        self._shards = {is_read: () if WHOLE in down else tuple(down) for is_read, down in self._down.items()}
        self._of_servers: dict[tuple[str, bool], Symptom] = {}
        self._gaps: dict[str, str] = {}
        self._needed: dict[str, tuple[str, ...]] = {}
        """By shard: the servers that its requests wait for."""
        self._circumstances: dict[tuple[tuple[str, ...], str], Symptom] = {}
        self.shard_count = len(state.shards)

    def down_for(self, is_read: bool) -> Collection[str]:
        """The shards whose reads, or whose writes, are down."""
        return self._down[is_read]

    @cached_property
    def faults(self) -> Hashable:
        """A value that changes when a server goes missing or returns, or when links begin or cease to be weak."""
        return tuple(self._missing), self._state.servers.weak_links()

    @cached_property
    def _running(self) -> list[str]:
        servers = self._state.servers
        return list(filter(servers.runs, servers.names))

    @cached_property
    def _missing(self) -> list[str]:
        servers = self._state.servers
        return servers.missing(servers.names)

    @cached_property
    def _absences(self) -> list[str]:
        return absences(self._state.servers, self._missing)

    @cached_property
    def _full_disks(self) -> str:
        return self._state.servers.full_disks(self._running)

    def of_shard(self, shard: str, is_read: bool, clients: Collection[str]) -> Symptom:
        """Why the reads or the writes of these clients to one shard are not served."""
        return self.of_servers(shard, is_read) or self.of_clients(clients, shard)

    def of_servers(self, shard: str, is_read: bool) -> Symptom | None:
        """Why the reads or the writes of a shard are down for every client; None if they are not."""
        down = self._down[is_read]
        cause = down.get(WHOLE) or down.get(shard)
        if not cause:
            return None
        if (cause, is_read) not in self._of_servers:
            self._of_servers[cause, is_read] = Symptom(cause, is_down=True, shards=self._shards[is_read])
        return self._of_servers[cause, is_read]

    def of_service(self, clients: Collection[str]) -> Symptom:
        """Why these clients get no answer at all."""
        down = self._down[False] or self._down[True]
        if WHOLE in down:
            return Symptom(down[WHOLE], is_down=WHOLE in self._down[True])
        if down and not self._are_cut_off(clients):
            return self._stuck
        return self.of_clients(clients, WHOLE)

    @cached_property
    def _stuck(self) -> Symptom:
        """Clients that wait for each answer get stuck on one shard."""
        down = self._down[False] or self._down[True]
        return Symptom(commonest(down.values()), shards=tuple(down))

    def _are_cut_off(self, clients: Collection[str]) -> bool:
        return bool(clients) and all(map(self._gap, clients))

    def of_clients(self, clients: Collection[str], shard: str) -> Symptom:
        """Why these clients are not served by a shard that is not down."""
        state = self._state
        # The wait of several clients ends with that of the least patient.
        client = min(clients, key=state.timeout_of, default="")
        if self._are_cut_off(clients):
            symptom = Symptom(self._gap(next(iter(clients))), is_cut_off=True)
        else:
            if shard not in self._needed:
                self._needed[shard] = tuple(state.servers_of(shard))
            key = self._needed[shard], client
            if key not in self._circumstances:
                self._circumstances[key] = self._circumstance(*key)
            symptom = self._circumstances[key]
        is_share = state.clients_take_turns and symptom.cause and not symptom.is_hindered
        if is_share and state.servers.reached(client, self._running):
            return symptom._replace(share_timeout=state.timeout_of(client))
        return symptom

    def _gap(self, client: str) -> str:
        """Which of the servers that run are out of the client's reach; empty if none is."""
        if client not in self._gaps:
            state = self._state
            servers = self._state.servers
            running = self._running
            reached = set(servers.reached(client, running))
            beyond = [name for name in running if name not in reached] if servers.runs(client) else []
            if not beyond:
                self._gaps[client] = ""
            elif beyond == running:
                self._gaps[client] = f"{client} is cut off from every server"
            elif state.leader in beyond and not state.shards:
                self._gaps[client] = f"{servers.gap(client, state.leader)}, the leader"
            else:
                self._gaps[client] = servers.gap(client, *beyond)
        return self._gaps[client]

    def _circumstance(self, needed: Sequence[str], client: str) -> Symptom:
        """The fault that is in force, where the state does not say that the service must be down.

        A server that is slow matters only if it is `needed`. One that is missing may be needed no longer, and clients
        still wait for it.
        """
        state = self._state
        servers = state.servers
        late = hindrances(servers, needed, servers.clients)
        missing = self._absences
        if self._full_disks:
            return Symptom(together([self._full_disks, *late, *missing]))
        if not late and (busy := overloads(servers, needed, state.timeline.patience)):
            return Symptom(self._with_retries(together([*busy, *missing]), needed, client), is_hindered=True)
        if late:
            is_queued = any(queue_time(state.world.node(name)) >= state.timeline.patience for name in needed)
            faults = [*late, *missing]
            return Symptom(so(faults, "requests queue up") if is_queued else together(faults), is_hindered=True)
        if missing:  # The others could serve, so that alone is not the cause.
            return Symptom(f"{together(missing)}, and {self._habit(self._missing, client)}", is_clients_turn=True)
        if broken := servers.broken_link(servers.names):
            return Symptom(broken)
        transport = state.world.transport
        if transport and transport.is_backing_off(servers.service):
            return Symptom(BACKING_OFF, is_aftermath=True)
        return Symptom("")

    def _habit(self, gone: Sequence[str], client: str) -> str:
        """What clients do about missing servers. No timeout runs for one that refuses connections."""
        state = self._state
        habit = "clients have yet to turn to another server"
        if all(map(state.servers.refuses, gone)):
            return habit
        if state.clients_take_turns:
            return f"clients still send {'them' if gone[1:] else 'it'} a share of the requests"
        return state.timeline.decided_by(habit, state.client_timeout, client)

    def _with_retries(self, cause: str, needed: Sequence[str], client: str) -> str:
        """Once a queue is longer than the clients wait, each request in it comes again, and the queue feeds itself."""
        state = self._state
        longest = max(queue_time(state.world.node(name)) for name in needed)
        if state.retry_time is None or longest < (state.timeout_of(client) or state.retry_time):
            return cause
        cause = f"{cause}, and kept so by retries: requests queue for longer than clients wait"
        return state.timeline.decided_by(cause, state.client_timeout, client)


class Symptoms:
    """What the looks during one stretch of unserved requests have shown."""

    def __init__(self) -> None:
        self._counts: Counter[Symptom] = Counter()
        self._balance = 0
        self._faults: dict[str, Hashable] = {}
        """By cause, in the order in which they showed: the faults at that look."""
        self._phases = Phases()
        self._phases_of_servers = Phases()

    def add(self, symptom: Symptom, diagnosis: Diagnosis, now: int) -> None:
        self._phases.add(symptom.cause, now)
        if not symptom.is_cut_off:
            self._phases_of_servers.add(symptom.cause, now)
        if symptom.cause and symptom.cause not in self._faults:
            self._faults[symptom.cause] = diagnosis.faults
        self._counts[symptom] += 1
        self._balance += symptom.is_down - symptom.is_cut_off

    @property
    def is_down(self) -> bool:
        """Whether the servers are to blame. A brief fault of theirs does not explain a client's long isolation."""
        return self._balance > 0

    @property
    def main(self) -> Symptom:
        """The symptom that was seen most often, with the shards that were down nearly all the time.

        If the servers are to blame, it is one of theirs.
        """
        main = self._commonest()
        seen = self._phases_of_servers if self.is_down else self._phases
        phases = seen.told(main.cause, with_first=bool(main.earlier_cause))
        told = {main.cause, *(phase.cause for phase in phases)}
        explained = sum(count for symptom, count in self._counts.items() if symptom.cause in told)
        if len({*self._faults.values()}) >= MANY_FAULTS and 2 * explained < self._counts.total():
            # No one fault is to blame, as when each new leader is killed.
            return main._replace(cause=f"one fault follows another; most often, {main.cause}")
        return main._replace(phases=phases)

    def _commonest(self) -> Symptom:
        fitting = {symptom: count for symptom, count in self._counts.items() if symptom.is_down or not self.is_down}
        causes: Counter[str] = Counter()
        for symptom, count in fitting.items():
            causes[symptom.cause] += 0 if symptom.is_aftermath else count
        main = max(fitting, key=lambda one: (bool(one.cause), causes[one.cause], fitting[one]), default=Symptom(""))
        if main.cause:
            first = next(iter(self._faults))
            if self._faults[first] != self._faults[main.cause]:  # Under the same faults, it is only another phase.
                main = main._replace(earlier_cause=first)
        if not main.is_down:
            return main
        # A client's timeout can be much longer than the servers' fail-over, and then it decides the length.
        waits = (symptom for symptom in self._counts if symptom.is_clients_turn)
        wait = max(waits, key=self._counts.__getitem__, default=None)
        if wait is not None and self._counts[wait] > sum(fitting.values()):
            main = main._replace(cause=wait.cause, earlier_cause=main.cause)
        # A look that found the whole service down counts for every shard. `least` is how many others a shard needs.
        all_down = sum(count for one, count in fitting.items() if not one.shards)
        least = NEARLY_ALL * sum(fitting.values()) - all_down
        if least <= 0:
            return main._replace(shards=())
        shards: Counter[str] = Counter()
        for symptom, count in fitting.items():
            shards.update(dict.fromkeys(symptom.shards, count))
        return main._replace(shards=tuple(shard for shard, count in shards.items() if count >= least) or main.shards)


def commonest(texts: Iterable[str]) -> str:
    """The text that occurs most often, and the first of several; empty if there is none."""
    counts = Counter(texts)
    return max(counts, key=counts.__getitem__, default="")
