"""The profile `uniform`: generates a schedule of random faults from a seed, in the language of scenarios.

The same seed, nodes and settings always give the same schedule. It stays within the fault model that consensus
algorithms tolerate: processes that crash and restart, power losses, disks that fail or are slow, wrong clocks, and
arbitrary behaviour of links. It never wipes a disk, and a node whose disk lies about syncs never loses power: a server
that forgets its promises is outside that model (Raft, paper section 5.2 and Figure 2, "persistent state"), so losing an
acknowledged write would not be a bug. The servers that may have lying disks (a minority) and those that may lose power
are chosen once for the whole schedule.

The faults of a single system are generated in its package.

Every fault ends by itself. Faults may overlap, and may leave no majority for a while; the cluster has to make progress
only after the last one.
"""

from __future__ import annotations

import heapq
import math
from collections.abc import Iterable, Iterator, Sequence
from typing import TypeVar

from msgspec.structs import replace

from algorithms.machine import Record
from algorithms.units import MS, SECOND
from nodes.dice import Dice
from nodes.faults import Exponential, Uniform
from playground.io.keywords import old_keywords
from playground.runs.chaos.fault_kinds import OF_ALL, FaultKind
from playground.runs.chaos.nemesis import PARTITIONS, Nemesis
from playground.runs.script import Line
from playground.session.language import values
from playground.session.language.steps import At, StepAction, StepActions
from playground.session.language.values import Ask, Choice, Group, Named, Some
from playground.session.plugin.faults import ServiceFaults
from playground.session.plugin.registry import HOSTS, names, system_of
from playground.session.spec import Spec

UNIFORM = "uniform"
"""The profile that this module generates: every kind in every run, on the scenario's own cluster."""
PROGRAMS = "programs"
"""The profile for users' programs, which the module of that name generates."""

T = TypeVar("T")


class Chaos(Record, frozen=True):
    """The settings of random faults. Times are microseconds.

    Faults begin at random, on average one per `gap`, and last up to `longest`. `kinds` are the permitted ones.
    """

    start: int = 1 * SECOND
    duration: int = 60 * SECOND
    gap: int = 400 * MS
    longest: int = 4 * SECOND
    kinds: tuple[str, ...] = OF_ALL
    profile: str = "swarm"
    """One of `profiles.PROFILES`."""
    fixed: tuple[str, ...] = ()
    """Those of `profiles.CHOICES` that are not drawn."""
    unfair: bool = False
    """Whether any number of servers may be out at once. Liveness is not checked then."""
    like: tuple[int, ...] = ()
    """Seeds whose draws are kept for the most part. Each is a variation of the one before."""
    nemesis: Nemesis | None = None
    """If there is one, it makes the partitions of the profile `uniform`."""
    spare: tuple[str, ...] = ()
    """Nodes that the profile `programs` never kills."""
    stated: tuple[str, ...] = ()
    """Those of `profiles.CHOICES` that a file states, if it names a profile. Other files have them in `fixed`."""


def kinds_for(spec: Spec) -> tuple[str, ...]:
    """The names of all faults that are possible in this cluster, in the order in which random numbers refer to
    them."""
    general = tuple(FaultKind) if _with_leader(spec) else OF_ALL
    return (*general, *(kind for each in service_faults(spec, ()) for kind in each.kinds))


def uniform_faults(chaos: Chaos, seed: int | str, spec: Spec, requests: Sequence[Ask] = ()) -> Iterator[Line]:
    """The faults in order of time, each as a line for a `Script`.

    They are generated lazily, so a schedule can be of any length. `requests` are the client requests of the scenario's
    steps.
    """
    if chaos.nemesis is None:
        return _independent_faults(chaos, seed, spec, requests)
    partitions = chaos.nemesis.lines(seed, spec.nodes, chaos.start, chaos.start + chaos.duration)
    kinds = tuple(each for each in chaos.kinds if each not in PARTITIONS)
    others = _independent_faults(replace(chaos, kinds=kinds), seed, spec, requests) if kinds else ()
    return heapq.merge(partitions, others, key=time_of)


def time_of(line: Line) -> int:
    """When a line of a fault schedule is due (us)."""
    assert isinstance(line.step, At), "Every line of a fault schedule has its time."
    return line.step.at


def _independent_faults(chaos: Chaos, seed: int | str, spec: Spec, requests: Sequence[Ask]) -> Iterator[Line]:
    own = service_faults(spec, requests)
    generator = FaultGenerator(chaos, Dice(seed, "chaos"), spec.nodes, spec.clients, _with_leader(spec), own)
    at = chaos.start + generator.gap()
    while at < chaos.start + chaos.duration:
        yield Line(0, At(at, generator.fault(at)))
        at += generator.gap()


def _with_leader(spec: Spec) -> str:
    """The first service with a leader, which is the target of all faults of leaders; empty if there is none."""
    return next((each.name for each in spec.services if "leader" in system_of(each.kind).inspection.roles), "")


def service_faults(spec: Spec, requests: Sequence[Ask], has_rare_ones: bool = False) -> tuple[ServiceFaults, ...]:
    """The faults of single services. Of several services with the same kinds, only the first takes part.

    They are in the order of the registry, so the order of services in a file does not affect random choices.
    """
    order = (*names(), *HOSTS)
    found: dict[tuple[str, ...], ServiceFaults] = {}
    for service in sorted(spec.services, key=lambda each: order.index(each.kind)):
        model = system_of(service.kind).fault_model
        made = (model.rare_faults if has_rare_ones else model.faults)(service, requests, spec.clients)
        if made is not None:
            found.setdefault(made.kinds, made)
    return tuple(found.values())


class FaultGenerator:
    """The random generator and the nodes of a fault schedule.

    `honest` are the servers that may lose power, because their disks never lie.
    """

    @old_keywords(storms="own")
    def __init__(
        self,
        chaos: Chaos,
        dice: Dice,
        servers: tuple[str, ...],
        clients: tuple[str, ...],
        service: str,
        own: Sequence[ServiceFaults],
    ) -> None:
        self.chaos, self.dice, self.servers, self.clients, self.service = chaos, dice, servers, clients, service
        shuffled = self.shuffled(servers)
        self.liars = shuffled[: (len(servers) - 1) // 2]
        self.honest = shuffled[len(self.liars) :]
        self._own = {kind: each for each in own for kind in each.kinds}
        for each in own:
            each.begin(self)

    # ------------------------------------------------------------ random choices

    def gap(self) -> int:
        """The time until the next fault. It is exponentially distributed, so faults come in bursts."""
        return 1 + int(-math.log(1.0 - self.dice.random()) * self.chaos.gap)

    def between(self, least: int, most: int) -> int:
        return least + int(self.dice.random() * (most - least + 1))

    def milliseconds(self, least: int, most: int) -> int:
        return self.between(least, most) * MS

    def any(self, among: Sequence[T]) -> T:
        return among[int(self.dice.random() * len(among))]

    def target(self, among: Sequence[str]) -> str:
        """The node that a system's own fault concerns."""
        return self.any(among)

    def shuffled(self, names: tuple[str, ...]) -> tuple[str, ...]:
        return tuple(name for _, name in sorted((self.dice.random(), name) for name in names))

    def sometimes(self, probability: float) -> bool:
        return self.dice.random() < probability

    # ------------------------------------------------------------ faults

    def fault(self, at: int) -> StepActions:
        """A random fault, including its end."""
        kind = self.any(self.chaos.kinds)
        most = min(self.chaos.longest, self.chaos.start + self.chaos.duration - at)
        lasts = self.between(min(50 * MS, most), most)
        if kind in _OF_NODES:
            return self._of_nodes(kind, lasts)
        if kind in _OF_LINKS:
            return self._of_links(kind, lasts)
        if kind in self._own:
            return self._own[kind].deeds(kind, lasts, self)
        return self._of_all(kind, lasts)

    misfortune = fault  # The released name.

    def _of_nodes(self, kind: str, lasts: int) -> StepActions:
        node: Group = (Named(self.any(self.servers)),)
        match kind:
            case FaultKind.KILL:
                return _verbs("kill", node, "restart", lasts)
            case FaultKind.KILL_LEADER:
                return _verbs("kill", self._leader(), "restart", lasts)
            case FaultKind.POWER_LOSS:
                return _verbs("power-loss", (Named(self.any(self.honest)),), "restart", lasts)
            case FaultKind.BOUNCE:
                return (StepAction(values.OnNodes("restart", node)),)
            case FaultKind.PAUSE:
                return _verbs("pause", node, "resume", lasts)
            case FaultKind.PAUSE_LEADER:
                return _verbs("pause", self._leader(), "resume", lasts)
            case FaultKind.SLOW_NODE:
                return _for_a_while("slow-node", node, self.between(100, 20 * MS), None, lasts)
            case FaultKind.SKEW:
                return (StepAction(values.OnNodes("skew", node, (self.milliseconds(-500, 500),))),)
            case FaultKind.DRIFT:
                return _for_a_while("drift", node, self.between(-100_000, 100_000), 0, lasts)
            case FaultKind.SLOW_DISK:
                slow = values.OnNodes("disk slow", node, (self.milliseconds(5, 500),))
                return StepAction(slow), StepAction(values.OnNodes("disk ok", _it()), lasts)
            case FaultKind.FAILING_DISK:
                return _verbs("disk fail", node, "restart", lasts)
            case _:
                return self._lying_disk(lasts)

    def _lying_disk(self, lasts: int) -> StepActions:
        """Let a disk lie about syncs. Only servers that never lose power are chosen."""
        if not self.liars:
            return (StepAction(values.OnNodes("restart", (Named(self.any(self.servers)),))),)
        return _verbs("disk lie", (Named(self.any(self.liars)),), "disk honest", lasts)

    def _leader(self) -> Group:
        return (values.InRole("leader", self.service),)

    # ------------------------------------------------------------ of links

    def _of_links(self, kind: str, lasts: int) -> StepActions:
        sources, targets = self._ends()
        both = kind != FaultKind.ONE_WAY_CUT and self.sometimes(0.5)
        fault, arguments = self._link_fault(kind)
        both = both or kind == FaultKind.CUT
        start = values.OnLinks(fault, sources, targets, both, arguments)
        end = values.OnLinks("heal", sources, targets, both)
        return StepAction(start), StepAction(end, lasts)

    def _ends(self) -> tuple[Group, Group]:
        """The ends of a random link: between two servers, of a client, or of all links of one server."""
        a, b = self.shuffled(self.servers)[:2] if len(self.servers) > 1 else (self.servers[0], self.servers[0])
        if self.clients and self.sometimes(0.15):
            a = self.any(self.clients)
        if self.sometimes(0.25) or a == b:
            return (Named(a),), (Some(Choice.EVERYONE),)
        return (Named(a),), (Named(b),)

    def _link_fault(self, kind: str) -> tuple[str, tuple[values.Argument, ...]]:
        match kind:
            case FaultKind.SLOW_LINK:
                return "slow", (self.milliseconds(5, 400),)
            case FaultKind.DELAY:
                return "delay", (self._latency(),)
            case FaultKind.LOSE:
                return "lose", (self.between(5, 80) / 100,)
            case FaultKind.DUPLICATE:
                return "duplicate", (self.between(5, 100) / 100,)
            case FaultKind.REORDER:
                return "reorder", (self.between(5, 90) / 100, self.milliseconds(1, 200))
            case FaultKind.LIMIT:
                return "limit", (self.between(1, 50) * 1_000, self.between(2, 64) * 1_000)
            case _:
                return "cut", ()

    def _latency(self) -> Uniform | Exponential:
        if self.sometimes(0.5):
            return Exponential(self.milliseconds(2, 100), MS)
        shortest = self.milliseconds(1, 50)
        return Uniform(shortest, shortest + self.milliseconds(0, 150))

    # ------------------------------------------------------------ of all

    def _of_all(self, kind: str, lasts: int) -> StepActions:
        match kind:
            case FaultKind.HALVES:
                groups: tuple[Group, ...] = ((Some(Choice.MAJORITY),), (Some(Choice.MINORITY),))
                return _until_healed(values.Partition(groups), lasts)
            case FaultKind.LEADER_IN_MINORITY:
                friends = (Some(Choice.RANDOM),) * ((len(self.servers) - 1) // 2 - 1)
                return _until_healed(values.Partition(((*self._leader(), *friends), (Some(Choice.REST),))), lasts)
            case FaultKind.BRIDGE:
                return _until_healed(self._bridge(), lasts)
            case FaultKind.ISOLATE:
                return _verbs("isolate", (Named(self.any(self.servers)),), "heal", lasts)
            case _:
                return self._deaf_leader(lasts)

    def _bridge(self) -> values.Command:
        order = self.shuffled(self.servers)
        middle = len(order) // 2
        return values.Partition((_named(order[: middle + 1]), _named(order[middle:])))

    def _deaf_leader(self, lasts: int) -> StepActions:
        """Cut all links to the leader. It can still send, so the followers remain calm, but nothing commits."""
        everyone: Group = (Some(Choice.EVERYONE),)
        deaf = values.OnLinks("cut", everyone, self._leader())
        return StepAction(deaf), StepAction(values.HealAll(), lasts)


_OF_NODES = (
    FaultKind.KILL, FaultKind.KILL_LEADER, FaultKind.POWER_LOSS, FaultKind.BOUNCE, FaultKind.PAUSE,
    FaultKind.PAUSE_LEADER, FaultKind.SLOW_NODE, FaultKind.SKEW, FaultKind.DRIFT, FaultKind.SLOW_DISK,
    FaultKind.FAILING_DISK, FaultKind.LYING_DISK,
)  # fmt: skip

_OF_LINKS = (
    FaultKind.CUT, FaultKind.ONE_WAY_CUT, FaultKind.SLOW_LINK, FaultKind.DELAY, FaultKind.LOSE,
    FaultKind.DUPLICATE, FaultKind.REORDER, FaultKind.LIMIT,
)  # fmt: skip


def _named(names: Iterable[str]) -> Group:
    return tuple(Named(name) for name in names)


def _it() -> Group:
    return (Named("it"),)


def _verbs(fault: str, nodes: Group, end: str, lasts: int) -> StepActions:
    return StepAction(values.OnNodes(fault, nodes)), StepAction(values.OnNodes(end, _it()), lasts)


def _for_a_while(fault: str, nodes: Group, value: int, usual: int | None, lasts: int) -> StepActions:
    return StepAction(values.OnNodes(fault, nodes, (value,))), StepAction(values.OnNodes(fault, _it(), (usual,)), lasts)


def _until_healed(command: values.Command, lasts: int) -> StepActions:
    return StepAction(command), StepAction(values.HealAll(), lasts)
