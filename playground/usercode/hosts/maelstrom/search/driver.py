"""What all strategies do with a cluster: make requests, let a group talk, and ask a majority what it knows.

Nothing here knows an algorithm. The `role` that a server reports only saves steps: it tells when an election is over.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import partial
from itertools import chain
from random import Random

from algorithms.machine import Failed
from algorithms.maelstrom.protocol import CONVERGENT, OWN
from algorithms.units import MS
from nodes.disk import Image
from playground.usercode.hosts.maelstrom.local_services import Stored
from playground.usercode.hosts.maelstrom.rules.declared import requests_of
from playground.usercode.hosts.maelstrom.search.clients import CAS, FIRST_VALUE, READ, WRITE, Caller, Request
from playground.usercode.hosts.maelstrom.search.cluster import Cluster
from playground.usercode.hosts.maelstrom.search.steps import Packet
from playground.usercode.hosts.maelstrom.server import NEWS, WAKE
from playground.usercode.hosts.maelstrom.settings import SERVICES_NODE

LEADING = ("leader", "primary")
NOT_LEADING = ("follower", "candidate", "pre_candidate", "pre-candidate", "precandidate", "backup")
KEYS = {
    "lin-kv": (1, 1, 1, 1, 2, 3),
    OWN: (1, 1, 2, 3),
    "kafka": (1, 1, 2),
    "txn-list-append": (1, 2, 2, 3),
    "txn-rw-register": (1, 2, 2, 3),
}
"""How many keys a run may use."""
MAX_TICKS = 8
"""Some servers count ticks, and act only after several."""
QUIET = 12
"""Hops after which an exchange is broken off."""
ELECTIONS = (2, 2, 2, 3, 4, QUIET)
"""How many hops an election may take."""
WITH_HALVES = 0.2
"""The share of the runs on an even number of servers that take half of them for a majority. In correct code every
election then fails, which takes many steps and shows nothing else."""
MOST_SUSPICIONS = 2
"""Audits on suspicion in one run. Where keys are not replicated, a majority lacks every value, and rightly so."""
WAKES = 20
"""How often a program is woken in a row until it does something. As its naps grow, that is about ten seconds."""
RARE_WAKING = 0.005
"""The least chance that waking a program is tried."""
FORGIVEN = 8
"""How often it may be in vain once it has paid."""


@dataclass
class Experience:
    """What the earlier runs of a batch have shown."""

    worked: set[str] = field(default_factory=set)
    """The kinds of requests that have succeeded."""
    has_leaders: bool = False
    reads_locally: bool = False
    """Whether a server has answered a read of a key without asking another."""
    slowest_recovery: int = 0
    """Microseconds."""
    wakes_in_vain: int = 0
    """How often in a row a program had `WAKES` wake-ups and did nothing, beyond what is forgiven."""

    def learn(self, cluster: Cluster) -> None:
        self.worked.update(kind for kind, _ in cluster.clients.worked)
        self.has_leaders |= bool(cluster.agreement.leaders)
        reads = (operation for operation in cluster.clients.history.operations if operation.f == "get")
        self.reads_locally |= any(read.outcome == "ok" and read.ended_at == read.invoked_at for read in reads)
        self.slowest_recovery = max((self.slowest_recovery, *cluster.recoveries))


class Driver:
    """Drives the cluster of one run for a strategy. It draws the run's keys and its mix of requests."""

    def __init__(self, cluster: Cluster, rng: Random, experience: Experience) -> None:
        self.cluster = cluster
        self.rng = rng
        self.names = cluster.names
        self._experience = experience
        self.allows = cluster.plan.tolerance
        self.workload = cluster.plan.settings.workload
        self.majority = len(self.names) // 2 + 1
        if len(self.names) % 2 == 0 and self.chance(WITH_HALVES):
            self.majority -= 1
        if self.chance(self.rate(self.allows.loses_power, 0, 0, 1)):
            cluster.cuts_power = partial(self._choose_gap, rng.choice((0.1, 0.3, 0.6)))
        self.changes = rng.choice((0, 1, 1, 2, 2, 3)) if cluster.shared.referee.declared.handles_members else 0
        """How often the members may still change. That moves only some keys, so such a run has more."""
        counts = (2, 3, 4) if self.changes else KEYS.get(self.workload, (1,))
        self.keys = rng.sample(range(16 if self.changes else 4), rng.choice(counts))
        has_cas = self.workload == "kafka" or (self.workload == "lin-kv" and cluster.plan.has_cas)
        read_weight = rng.choice((1, 1, 2))
        cas_weight = rng.choice((0, 0, 2))
        self._kinds = [WRITE, WRITE, *[READ] * read_weight]
        if has_cas:
            self._kinds += [CAS] * cas_weight
        self._types = [*requests_of(cluster.plan.settings)]
        if self.workload == OWN:
            self._kinds = [kind for kind in self._types for _ in range(rng.choice((1, 1, 3)))]
        self._value = FIRST_VALUE - 1
        self._election = rng.choice(ELECTIONS)
        """The hops of an election, for servers that report no role."""
        self._probes = self.chance(0.8)
        """Whether a request then tests who leads."""
        self._has_leaders = False
        self._audited: object = None
        self._suspicions = 0
        self.loss = self.copies = 0.0
        """The shares of the packets within a group that `talk` loses, and delivers twice."""

    def rate(self, is_allowed: bool, *rates: float) -> float:
        """One of the rates for a kind of fault; 0 if it is not allowed."""
        return self.rng.choice(rates) if is_allowed else 0

    def chance(self, share: float) -> bool:
        return self.rng.random() < share

    # ------------------------------------------------------------ requests

    def ask(self, node: str, kind: str = "", key: int | None = None) -> Caller | None:
        """Make a request, by default of a random kind."""
        if not self._types:
            return None
        rng = self.rng
        parts = None
        members = self.cluster.shared.members
        if self.workload.startswith("txn"):
            most = min(3, self.cluster.plan.settings.max_txn_length)
            keys = rng.sample(self.keys, min(most, len(self.keys)))
            keys = keys if kind or self.chance(0.5) else rng.choices(self.keys, k=rng.randint(1, most))
            parts = tuple((kind or rng.choice((READ, WRITE)), part_key, self._unique()) for part_key in keys)
        request = Request(
            kind or rng.choice(self._kinds), rng.choice(self.keys) if key is None else key, self._unique(), parts or ()
        )
        return self.cluster.ask(node if node in members else rng.choice(members), request)

    def _unique(self) -> int:
        self._value += 1
        return self._value

    # ------------------------------------------------------------ groups

    def around(self, node: str, size: int, *preferred: Collection[str]) -> list[str]:
        """A random group of this size that begins with the server. Those in the first of `preferred` come next."""
        others = [name for name in self.names if name != node]
        self.rng.shuffle(others)
        return [node, *sorted(others, key=lambda name: [name not in group for group in preferred])[: size - 1]]

    def talk(self, group: Collection[str], hops: int = QUIET, until_leads: str = "") -> None:
        """Deliver what is sent within the group, and to and from services. The rest is lost, or comes later."""
        cluster = self.cluster
        fresh = self.cluster.fresh
        for _ in range(hops):
            if not fresh or (until_leads and self.leads(until_leads)):
                return
            for packet in [fresh.popleft() for _ in range(len(fresh))]:
                if packet.is_reliable:
                    if packet.source in group or packet.target in group or not self.allows.delays:
                        self.deliver(packet)
                elif packet.source in group and packet.target in group and not self.chance(self.loss):
                    cluster.deliver(packet)
                    if self.chance(self.copies) and not (until_leads and self.leads(until_leads)):
                        cluster.deliver(packet)

    def deliver(self, packet: Packet) -> None:
        """Deliver the packet. On a link that loses nothing, the earlier ones arrive first."""
        if not packet.is_reliable:
            self.cluster.deliver(packet)
            return
        for earlier in self.cluster.links[packet.source, packet.target][: packet.place + 1]:
            if not earlier.deliveries:
                self.cluster.deliver(earlier)

    def _old_packets(self, source: str, target: str, before: int) -> list[Packet]:
        packets = self.cluster.links.get((source, target), ())
        return [packet for packet in packets if packet.sent_at < before and self.cluster.can_deliver(packet)]

    def deliver_stragglers(self, node: str, before: int, share: float) -> None:
        """The last message of each type from each server arrives, late or a second time, with this chance."""
        for source in (*self.names, SERVICES_NODE):
            last = {packet.message.type_name: packet for packet in self._old_packets(source, node, before)}
            for packet in last.values():
                if self.chance(share):
                    self.cluster.deliver(packet)

    def echo(self, node: str) -> None:
        """A few random messages arrive, late or a second time."""
        packets = [packet for source in self.names for packet in self._old_packets(source, node, self.cluster.now)]
        for packet in self.rng.sample(packets, min(len(packets), self.rng.randint(1, 4))):
            self.cluster.deliver(packet)
            self.audit_if_suspicious()

    def time_out(self, node: str) -> bool:
        """Let the first timer of the server run out."""
        timers = self.cluster.hosts[node].timers
        return bool(timers) and self.fire(node, min(timers, key=timers.__getitem__))

    def fire(self, node: str, name: str) -> bool:
        """Let this timer run out. Returns False if that is impossible, or has no effect on a program.

        A program is woken until it does something. That is tried ever more rarely if it only waits for input.
        """
        cluster = self.cluster
        experience = self._experience
        if name != WAKE:
            return cluster.fire(node, name)
        if not self.chance(max(RARE_WAKING, 2.0 ** (1 - experience.wakes_in_vain))):
            return False
        for _ in range(WAKES):
            if not cluster.fire(node, WAKE, cluster.lateness(node, 1)):
                return False
            if not cluster.steps[-1].is_idle:
                experience.wakes_in_vain = -FORGIVEN
                return True
        experience.wakes_in_vain += 1
        return False

    def _provoke(self, node: str) -> bool:
        """Let timers run out until the server sends something. Returns False if it has none."""
        before = len(self.cluster.fresh)
        for count in range(MAX_TICKS):
            if len(self.cluster.fresh) > before or not self.time_out(node):
                return count > 0
        return True

    def restart(self, node: str) -> None:
        unsynced = len(self.cluster.hosts[node].unsynced)
        self.cluster.restart(node, self.rng.randrange(unsynced) if unsynced else 0)

    def change_members(self) -> None:
        """Let a server leave, or more often come back. Most servers hear of it at once, and the others later."""
        cluster = self.cluster
        rng = self.rng
        former = [name for name in self.names if name not in cluster.shared.members]
        self.changes -= 1
        cluster.change_members(rng.choice(former if former and self.chance(0.6) else self.names))
        share = rng.choice((0.5, 0.8, 1))
        for name in rng.sample(self.names, len(self.names)):
            if self.chance(share):
                self._tell_members(name)

    def _tell_members(self, node: str) -> None:
        """Fire the server's timer `NEWS`. Its timers keep their order, so earlier ones may have to run out first."""
        for _ in range(MAX_TICKS):
            if NEWS not in self.cluster.hosts[node].timers or self.cluster.fire(node, NEWS) or not self.time_out(node):
                return

    def _choose_gap(self, share: float, gaps: range) -> int | None:
        return self.rng.choice(gaps) if self.chance(share) else None

    # ------------------------------------------------------------ taking over

    def leads(self, node: str) -> bool | None:
        """Whether the server reports that it leads; None if it reports no role that we know."""
        role = self.cluster.hosts[node].server.status.role
        if role in LEADING:
            return True
        return False if role in NOT_LEADING else None

    def learn_news(self, node: str, informed: Sequence[str]) -> None:
        """A former leader reaches one of these servers, which may tell it that it has been deposed."""
        if informed and self.leads(node) is not False and self.time_out(node):
            self.talk((node, self.rng.choice(informed)), 2)

    def needs_a_leader(self) -> bool:
        """Whether the servers report roles, or refuse a request before any timer has run out. Ask before all else."""
        first = self.rng.choice(self.names)
        self._has_leaders = self.leads(first) is not None or _is_refused(self.ask(first))
        return self._has_leaders

    def take_over(
        self, node: str, group: Sequence[str], meanwhile: Callable[[], None] | None = None, may_ask: bool = True
    ) -> bool:
        """Let the server's timers run out while the group hears it, until it leads or takes a request.

        Where servers lead in turn, that may take as many tries as there are servers. `meanwhile` is called in each.
        Unless it `may_ask`, a server without a role is taken to lead once the group's answers make it send more.
        """
        for attempt in range(len(self.names) + 2):
            if self.leads(node) or (attempt > 1 and self.cluster.hosts[node].server.status.role == "candidate"):
                break
            if attempt and self.chance(0.2):  # Some algorithms wait until several servers have lost their patience.
                for other in group[1:]:
                    self._provoke(other)
            if attempt > 1 and self.chance(0.3):  # Or until a lease has run out.
                self.wait()
            if not self._provoke(node):
                return self.leads(node) is None
            if meanwhile is not None:
                meanwhile()
            if self.leads(node) is not None:
                self.talk(group, until_leads=node)
            elif self._has_leaders and not may_ask:
                self.talk(group, 2)
                if any(packet.source == node for packet in self.cluster.fresh):
                    return True
            elif self._takes_requests(node, group):
                return True
        return bool(self.leads(node))

    def _takes_requests(self, node: str, group: Sequence[str]) -> bool:
        """Let the group talk until a server that reports no role accepts a request. Returns whether it does.

        The election is broken off as soon as it is won, so that the group does not hear what the winner does.
        """
        for _ in range(QUIET // 2):
            self.talk(group, 2 if self._has_leaders else self._election)
            if not self._probes and self.chance(0.5):
                return True
            is_over = not self.cluster.fresh
            if not _is_refused(self.ask(node)):
                return True
            if is_over:
                break
        return False

    def wait(self) -> None:
        self.cluster.wait(self.rng.choice((30, 100, 100, 300, 300, 1_000, 3_000)) * MS)

    # ------------------------------------------------------------ the end

    def ignorant(self) -> list[str]:
        """The servers whose disks lack the value that clients have last seen stored; none if that is not known."""
        value = self.cluster.clients.newest
        hosts = self.cluster.hosts.values()
        if value is None or not any(host.has_data for host in hosts):
            return []
        text = str(value)
        found = [host.name for host in hosts if not any(text in record for record in _texts(host.disk))]
        return found if len(found) < len(hosts) else []

    def audit_if_suspicious(self) -> None:
        """Audit if a majority seems not to have what clients have seen. Each value is audited once."""
        if self.cluster.clients.newest == self._audited or self._suspicions >= MOST_SUSPICIONS:
            return
        ignorant = self.ignorant()
        if len(ignorant) >= self.majority:
            self._suspicions += 1
            self.audit(len(ignorant))
            self._audited = self.cluster.clients.newest

    def audit(self, candidates: int, preferred: Collection[str] = (), first: str = "") -> None:
        """Let a majority go on without the others, and read everything through it. If it cannot, all servers do.

        The majority is made of the ignorant servers, and then of the `preferred`. Up to `candidates` of them try to
        take over, beginning with `first`.
        """
        if self.workload in CONVERGENT or not self._types:
            return
        self.loss = 0
        self.copies = 0
        self._election = QUIET
        self._probes = True
        for node in [name for name in self.names if self.cluster.hosts[name].is_stalled]:
            self.restart(node)
        ignorant = self.ignorant()
        first = first or self.rng.choice(ignorant or sorted(preferred) or self.names)
        group = self.around(first, self.majority if self.allows.loses else len(self.names), ignorant, preferred)
        if any(self._is_audited_by(node, group) for node in group[:candidates]) or self.leads(first) is not None:
            return
        for node in self.around(first, len(self.names)):
            self._provoke(node)
            self.talk(self.names)
        self._read_everything(first, self.names)

    def _is_audited_by(self, node: str, group: Sequence[str]) -> bool:
        if self.leads(node):  # It may have been deposed.
            self.time_out(node)
            self.talk(group)
        return self.take_over(node, group) and self._read_everything(node, group)

    def _read_everything(self, node: str, group: Sequence[str]) -> bool:
        """Read every key through `node`. Returns whether all reads were served."""
        if not all(self.is_served(node, group, READ, key) for key in self._keys_to_read()):
            return False
        # A lost write may only show in what the next one gets. And those outside may not know that they are behind.
        if (self.workload != "lin-kv" or self.chance(0.5)) and self.is_served(node, group, WRITE):
            self.read_at(name for name in self.names if name not in group)
            if self.workload != "lin-kv":
                self.is_served(node, group, READ)
        return True

    def _keys_to_read(self) -> Sequence[int]:
        """The keys that need a request each. One transaction reads them all."""
        return self.keys[:1] if self.workload.startswith("txn") else self.keys

    def read_at(self, nodes: Iterable[str], key: int | None = None) -> None:
        """Ask each of these servers, which hears nobody else."""
        if self.workload != "lin-kv":
            return
        for node in nodes:
            if self.leads(node) is not False or self.chance(0.2):
                self.ask(node, READ, key)

    def is_served(self, node: str, group: Sequence[str], kind: str, key: int | None = None) -> bool:
        """Make a request, and let the group talk until it is answered."""
        caller = self.ask(node, kind, key)
        if caller is None:
            return self.workload == "lock"  # Nobody there has a lock to release.
        self.talk(group)
        for _ in range(3):
            if caller.outcome is None and self.time_out(node):
                self.talk(group)
        return caller.outcome is not None and not _is_refused(caller)


def _is_refused(caller: Caller | None) -> bool:
    return caller is not None and isinstance(caller.outcome, Failed)


def _texts(disk: Image) -> Iterator[str]:
    records = chain(disk.cells.values(), *(journal.records for journal in disk.journals.values()))
    return (record.text for record in records if isinstance(record, Stored))
