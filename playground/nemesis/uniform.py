"""The schedule `uniform`: independent faults at random times, each of which ends by itself.

It does not look at the cluster, so the same seed, nodes and settings always give the same lines. Faults may overlap,
and may leave no majority for a while; the cluster has to make progress only after the last one.
"""

from heapq import merge
from itertools import chain

from algorithms.units import MS
from playground.language import IT
from playground.model import (
    At,
    Choice,
    Command,
    Group,
    HealAll,
    InRole,
    Line,
    OnLinks,
    OnNodes,
    Partition,
    Some,
    StepAction,
    StepActions,
)
from playground.nemesis.fault_kinds import KINDS, PARTITIONS, Kind, ending, named
from playground.nemesis.injector import Injector, Lines, line_of, time_of
from playground.nemesis.picker import Picker
from playground.nemesis.subject import service_with_leader, spared_clients

EVERYONE: Group = (Some(Choice.EVERYONE),)
DISORDER = 200 * MS
"""The longest delay at the end of a run, as under Maelstrom's `--latency 100 --latency-dist uniform`."""


def uniform(injector: Injector) -> Lines:
    """The lines are generated lazily, so a schedule can be of any length."""
    if injector.chaos.ends_in_disorder:
        return chain(_random_faults(injector), [_disorder(injector)])
    return _random_faults(injector)


def _random_faults(injector: Injector) -> Lines:
    chaos = injector.chaos
    if chaos.nemesis is None:
        return _independent(injector, chaos.kinds)
    partitions = chaos.nemesis.lines(injector.seed, injector.spec.nodes, chaos.start, injector.until)
    kinds = tuple(kind for kind in chaos.kinds if kind not in PARTITIONS)
    return merge(partitions, _independent(injector, kinds), key=time_of)


def _disorder(injector: Injector) -> Line:
    """Reorder the messages on all links between servers and services, for the end of the run.

    The end matters most, because a later write hides one that was overtaken. This begins just after the other faults
    have ended, because their ends restore the links.
    """
    spec = injector.spec
    with_services = [client for client in spec.clients if client in spared_clients(spec)] or spec.clients[:1]
    ends = named((*spec.nodes, *with_services))
    return line_of(injector.until + MS, OnLinks("reorder", ends, ends, False, (1.0, DISORDER)))


def _independent(injector: Injector, kinds: tuple[str, ...]) -> Lines:
    chaos = injector.chaos
    picker = injector.picker
    service = service_with_leader(injector.spec)
    at = picker.in_time(chaos.start, chaos.start + picker.exponential(chaos.gap))
    while kinds and at < injector.until:
        if chaos.is_served:
            yield Line(0, At(at, ()))  # A system's own fault aims at what exists when it strikes.
        yield one_fault(picker, kinds, service, at, min(chaos.longest, injector.until - at))
        at += picker.exponential(chaos.gap)


def one_fault(picker: Picker, kinds: tuple[str, ...], service: str, at: int, longest: int) -> Line:
    """A random fault with its end. A fault that aims at a leader takes that of `service`."""
    kind = picker.any(kinds)
    leader = (InRole("leader", service),)
    lasts = picker.between(min(50 * MS, longest), longest)
    if kind not in KINDS:
        return picker.own_fault(kind, at, lasts)
    return Line(0, At(at, _with_its_end(KINDS[kind], _command(KINDS[kind], picker, leader), lasts)))


def _with_its_end(kind: Kind, command: Command, lasts: int) -> StepActions:
    # By then a selector may mean other nodes: `it` is the node that was hit, and a plain `heal` finds any link.
    if isinstance(command, OnNodes):
        end = ending(OnNodes(command.fault, named([IT])))
    else:
        end = HealAll() if kind.hits == "network" else ending(command)
    return (StepAction(command),) if end is None else (StepAction(command), StepAction(end, lasts))


def _command(kind: Kind, picker: Picker, leader: Group) -> Command:
    if kind.hits == "link":
        sources, targets = _ends(picker)
        both = not kind.is_one_way and (picker.sometimes(0.5) or kind.amount is None)
        return OnLinks(kind.begin, sources, targets, both, kind.amount(picker) if kind.amount else ())
    if kind.hits == "network":
        return _partition(kind, picker, leader)
    victim = named([picker.any(picker.servers)])
    if kind.name == "power-loss":
        victim = named([picker.any(picker.honest)])
    elif kind.name == "lying-disk":
        victim = named([picker.any(picker.liars or picker.servers)])
        kind = kind if picker.liars else KINDS["bounce"]
    return OnNodes(kind.begin, leader if kind.of_leader else victim, kind.amount(picker) if kind.amount else ())


def _ends(picker: Picker) -> tuple[Group, Group]:
    """The ends of a random link: between two servers, of a client, or of all links of one server."""
    one, other = picker.shuffled(picker.servers)[:2] if len(picker.servers) > 1 else picker.servers * 2
    if picker.clients and picker.sometimes(0.15):
        one = picker.any(picker.clients)
    return named([one]), EVERYONE if picker.sometimes(0.25) or one == other else named([other])


def _partition(kind: Kind, picker: Picker, leader: Group) -> Command:
    match kind.name:
        case "halves":
            return Partition(((Some(Choice.MAJORITY),), (Some(Choice.MINORITY),)))
        case "leader-in-minority":
            friends = (Some(Choice.RANDOM),) * ((len(picker.servers) - 1) // 2 - 1)
            return Partition(((*leader, *friends), (Some(Choice.REST),)))
        case "bridge":
            order = picker.shuffled(picker.servers)
            middle = len(picker.servers) // 2
            return Partition((named(order[: middle + 1]), named(order[middle:])))
        case _:  # The leader can still send, so the followers remain calm, but nothing commits.
            return OnLinks("cut", EVERYONE, leader)
