"""What a seed draws before its faults begin: its kinds of fault, their rates, and the cluster itself.

Faults hide one another: with every kind in every run, none lasts or repeats long enough to reach a deep state. So each
seed leaves most kinds out (Groce and others, "Swarm Testing", ISSTA 2012), as TigerBeetle's simulator does.

The cluster and its workload are drawn from alternatives, each of which is settings as `--set` takes them.
"""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from functools import reduce
from itertools import count, islice
from typing import Any

from msgspec.structs import replace

from algorithms.machine import Record, counted
from algorithms.units import SECOND
from nodes.random_streams import RandomStream
from playground.config import apply_set_options, cluster_table, workload_table
from playground.io import BadInput, write_duration
from playground.language import words_in
from playground.model import Spec, WorkloadSpec
from playground.nemesis.fault_kinds import KINDS, LISTED
from playground.nemesis.profiles import Chaos, profile_of
from playground.nemesis.subject import (
    EXTRA_REQUEST,
    ExtraRequests,
    budget_of,
    models_of,
    survived_kinds,
    survives_full_restart,
)
from playground.nemesis.timescales import stated_timeouts
from playground.system_api import system_of, write_list

FAMILIES = (
    ([name for name, kind in KINDS.items() if kind.takes_out], 1.0),
    (["kill", "bounce", "power-loss"], 0.5),
    ([name for name, kind in KINDS.items() if kind.is_late], 0.75),
    ([name for name, kind in KINDS.items() if kind.hits == "client"], 0.4),
)
"""The probability that a seed has one kind of each family. Most kinds only slow things down, and one that unseats a
leader gives the others something to disturb."""

AT_THE_BUDGET = "as many servers were out as the system can do without"
"""A sweep in which this holds in fewer than one run of ten is vacuous."""

VARIED = 0.25
"""The share of its draws in which a run differs from the one that it is `like`."""
LONGEST_CHAOS = 10 * SECOND
"""Short runs try more different draws in the same time."""
LONGEST_OUTAGE = 90 * SECOND
"""Longer times in settings are mostly periods of retention, which no run could afford to wait for."""
CORE_TIMEOUTS = 20
"""Election timeouts within which a healthy core must serve a client."""
VARIED_SHARES = ("get", "put", "cas", "append", "create", "set", "delete")
"""The operations of which a swarm may ask for more, where a workload has them."""

Row = tuple[str, ...]
"""Alternatives, of which a seed draws one. An empty text changes nothing."""
Variations = Iterator[tuple[str, Row]]
"""Each row with the name under which a scenario can keep it from being drawn."""

OF_MACHINES: tuple[tuple[str, Row], ...] = (
    ("network", ("", *(f"network.latency={latency}" for latency in ("100us..500us", "1ms..10ms", "1ms..20ms")))),
    ("network", ("", "shuffle_ties=true")),
    ("disk", ("", *(f"disk.sync={latency}" for latency in ("100us", "5ms", "10ms")))),
)


def cluster_variations(
    spec: Spec, steps: str, sizes: tuple[int, ...], is_light: bool, keeps_names: bool = False
) -> Variations:
    """What every profile draws, except `uniform`. Nodes or clients that the `steps` name are kept as they are.

    With `keeps_names`, servers are only added, and named like those that there are. A user's code may know them.
    """
    cluster = cluster_table(spec)
    named = words_in(f"{steps} {workload_table(spec)} {cluster | {'nodes': 0, 'clients': 0}}")
    if not any(node in named for node in spec.nodes):
        yield "nodes", tuple(f"nodes={_grown(spec.nodes, size) if keeps_names else size}" for size in sizes)
    if spec.clients and not any(client in named for client in spec.clients):
        yield "clients", ("clients=2", "clients=3", *(["clients=5"] if not is_light else []))
    yield from OF_MACHINES
    for service in spec.services:
        if (work := spec.work(service.name)) is not None:
            for row in _light_loads(work) if is_light else _loads(work):
                yield "workload", _prefixed(f"workload.{service.name}", row)
        yield from _open_settings(cluster, service.name, system_of(service.kind).fault_model.variations)


def server_variations(spec: Spec) -> Variations:
    """What a seed may change under programs. They know the servers' names, and bring their own clients."""
    yield from OF_MACHINES
    cluster = cluster_table(spec)
    for service in spec.services:
        rows = (row for row in system_of(service.kind).fault_model.variations if "client." not in " ".join(row))
        yield from _open_settings(cluster, service.name, rows)


def further_variations(spec: Spec, is_light: bool, is_free: bool, unlimited: tuple[str, ...] = ()) -> Variations:
    """What the profiles with sequences of faults draw in addition.

    Each rare setting is drawn in one run of four. With many at once, a run would hardly resemble a real cluster.
    `is_free` says that the scenario has no steps and lets its settings be drawn. `unlimited` are the kinds of faults
    that it permits on any number of servers and for any time.
    """
    cluster = cluster_table(spec)
    for service in spec.services:
        name = service.name
        model = system_of(service.kind).fault_model
        work = spec.work(service.name)
        yield from _open_settings(cluster, name, ((*row, *[""] * (3 * len(row) - 1)) for row in model.rare_variations))
        yield from (("settings", _prefixed(name, row)) for row in model.small_variations if is_light)
        is_open = is_free and not spec.gateways
        barred = [
            f"{name}.{setting}"
            for setting in model.needs_its_workload
            if not is_open or _is_set(cluster[name], setting)
        ]
        barred += [
            f"workload.{name}.{setting}" for setting, kinds in model.workload_faults if not {*kinds} <= {*unlimited}
        ]
        for variation in model.workload_variations(name, work, spec.clients) if work is not None else ():
            if not any(setting.partition("=")[0] in barred for setting in variation.split()):
                yield "workload", ("", "", variation)


def _grown(nodes: tuple[str, ...], size: int) -> str:
    more = (name for number in count(len(nodes)) if (name := f"n{number}") not in nodes)
    return write_list((*nodes, *islice(more, max(0, size - len(nodes)))))


def _loads(work: WorkloadSpec) -> Iterator[Row]:
    yield "", f"rate={work.rate // 3 + 1}", f"rate={work.rate * 2}"
    yield "", "keys=3", "keys=8", "skew=1"
    yield "", *(f"{operation}={4 * share}" for operation, share in _shares(work).items())


def _light_loads(work: WorkloadSpec) -> Iterator[Row]:
    """Requests do not pile up during an outage. There are few keys, or hardly any request would see another's write.

    An append overwrites nothing, so it shows what was lost before, and it is preferred.
    """
    loops = (1, 60), (1, 60), (1, 150), (1, 150), (1, 300), (3, 400)
    yield tuple(f"kind=closed concurrency={many} think={think}ms" for many, think in loops)
    yield "keys=1", "keys=1", "keys=2", "keys=4"
    more = {operation: f"{operation}={4 * share}" for operation, share in _shares(work).items()}
    yield "", *more.values(), *([f"append={3 * sum(_shares(work).values())}"] * 5 if "append" in more else [])


def _shares(work: WorkloadSpec) -> dict[str, int]:
    return {
        operation: getattr(work, operation)
        for operation in VARIED_SHARES
        if operation in work.MIX and getattr(work, operation)
    }


def _prefixed(table: str, row: Iterable[str]) -> Row:
    return tuple(" ".join(f"{table}.{one}" for one in variation.split()) for variation in row)


def _open_settings(cluster: dict[str, Any], name: str, rows: Iterable[Row]) -> Variations:
    """The rows of a service's variations of which the scenario sets nothing. The default is added to each."""
    for row in rows:
        if not any(_is_set(cluster[name], setting) for setting in " ".join(row).split()):
            yield "settings", _prefixed(name, ("", *row))


def _is_set(table: dict[str, Any], setting: str) -> bool:
    """Whether the scenario has its own value for it."""
    *path, key = setting.partition("=")[0].split(".")
    return key in reduce(dict.__getitem__, path, table)


class SwarmDraw(Record, frozen=True):
    """The draws of one seed. Times are microseconds."""

    kinds: tuple[str, ...]
    victims: tuple[str, ...]
    duration: int
    gap: int
    longest: int
    budget: int
    """Once this many servers are out, no further one is struck; 0 for no limit."""
    aim: int
    """The percentage of critical moments at which a fault strikes."""
    core: int
    """How long only a majority is healthy after the other faults; 0 if that is not tried."""
    settings: tuple[str, ...] = ()
    has_rounds: bool = False
    """Whether the faults come in rounds. Those choose their own kinds, victims and times."""
    has_only_settings: bool = False
    """Whether nothing else was drawn, as for programs."""

    def lines(self) -> Iterator[str]:
        """For the report."""
        if self.has_rounds:
            yield f"faults come in short rounds for {write_duration(self.duration)}"
        elif not self.has_only_settings:
            yield f"kinds of faults: {' '.join(self.kinds) or 'none'}; victims: {' '.join(self.victims)}"
            yield (
                f"for {write_duration(self.duration)}, a fault begins about every {write_duration(self.gap)} and at "
                f"{self.aim}% of critical moments, and lasts up to {write_duration(self.longest)}; "
                f"fault budget: {counted(self.budget, 'server') if self.budget else 'none'}"
            )
        if self.settings:
            yield f"settings: {' '.join(self.settings)}"


def draw(chaos: Chaos, spec: Spec, steps: str, seed: int | str) -> tuple[SwarmDraw, Spec]:
    """The draws and the cluster of a seed. Nodes or clients that the `steps` name are kept as they are."""
    profile = profile_of(chaos)
    chaos = replace(chaos, fixed=all_fixed(chaos, spec))

    def pick[T](choice: str, among: Sequence[T], fixed: T) -> T:
        return fixed if choice in chaos.fixed else among[_rng(chaos, seed, choice).below(len(among))]

    kinds = _kinds(chaos, _rng(chaos, seed, "kinds"), spec)
    variations = _variations(chaos, spec, steps, kinds, is_light=pick("workload", profile.light_loads, False))
    rows = [row for choice, row in variations if choice not in chaos.fixed]
    spec, settings = _varied(chaos, spec, seed, rows, kinds)
    # A round ends only its own faults. One of a step could leave the core without a majority.
    core = 0 if profile.core == "between rounds" and steps else pick("core", (_core_time(chaos, spec, kinds),), 0)
    drawn = SwarmDraw(
        kinds,
        tuple(pick("victims", profile.victims, profile.victims[0]).split()),
        min(chaos.duration - core, usual_duration(chaos, spec)) // pick("duration", profile.shorter_runs, 1),
        pick("gap", profile.gaps, chaos.gap),
        chaos.longest // pick("longest", profile.shorter_faults, 1),
        0 if chaos.unfair else budget_of(spec),
        pick("aim", profile.aims, 0),
        core,
        settings,
        has_rounds=profile.schedule == "rounds",
    )
    return drawn, _ending_earlier(spec, chaos.duration - drawn.duration - core, chaos.start + chaos.duration)


def draw_for_programs(chaos: Chaos, spec: Spec, seed: int | str) -> tuple[SwarmDraw | None, Spec]:
    """Like `draw`, but only settings, and None for most seeds. What a file states is kept."""
    if RandomStream(seed, "varied settings").random() >= profile_of(chaos).varied_runs:
        return None, spec
    kept = (*chaos.fixed, *chaos.stated, *kept_for_fairness(chaos, spec))
    rows = [row for choice, row in server_variations(spec) if choice not in kept]
    spec, settings = _varied(chaos, spec, seed, rows, chaos.kinds)
    return replace(as_stated(chaos), settings=settings, has_only_settings=True), spec


def as_stated(chaos: Chaos) -> SwarmDraw:
    """What takes the place of draws under a profile that makes none."""
    return SwarmDraw(chaos.kinds, ("one",), chaos.duration, chaos.gap, chaos.longest, budget=0, aim=0, core=0)


def kept_for_fairness(chaos: Chaos, spec: Spec) -> tuple[str, ...]:
    """The items of `CHOICES` on which a guarantee may depend, as a lease does on the latency that the file states."""
    stated = (choice for choice in ("nodes", "network", "disk") if choice in chaos.stated)
    own = (choice for _, model in models_of(spec) for choice in model.fixed if choice not in chaos.varied)
    return tuple(choice for choice in dict.fromkeys((*stated, *own)) if choice not in chaos.fixed)


def all_fixed(chaos: Chaos, spec: Spec) -> tuple[str, ...]:
    """The items of `CHOICES` that are not drawn, for whatever reason."""
    for_fairness = kept_for_fairness(chaos, spec) if profile_of(chaos).is_thorough else ()
    return (*chaos.fixed, *for_fairness, *(() if survives_full_restart(spec) else ("victims",)))


def usual_duration(chaos: Chaos, spec: Spec) -> int:
    """How long the faults of a run go on at most (us). An outage needs room for the longest timeout."""
    profile = profile_of(chaos)
    if not profile.draws_a_cluster or "duration" in all_fixed(chaos, spec):
        return chaos.duration
    timeouts = stated_timeouts(spec, longest_fault(chaos) * 4 // 5) if profile.outlasts_timeouts else []
    return min(chaos.duration, LONGEST_CHAOS + max(timeouts, default=0))


def longest_fault(chaos: Chaos) -> int:
    """How long a fault may last (us). Only a `longest` that was asked for limits one that must outlast a timeout."""
    if not profile_of(chaos).outlasts_timeouts or "longest" in (*chaos.stated, *chaos.fixed):
        return chaos.longest
    return max(chaos.longest, min(chaos.duration * 2 // 3, LONGEST_OUTAGE))


def _rng(chaos: Chaos, seed: int | str, *choice: str) -> RandomStream:
    """Each choice has a random stream of its own, so fixing or varying one changes no other."""
    lineage: tuple[int | str, ...] = (*chaos.like, seed)
    varied = (ancestor for ancestor in lineage[:0:-1] if RandomStream(ancestor, "varied", *choice).random() < VARIED)
    return RandomStream(next(varied, lineage[0]), "swarm", *choice)


def _variations(chaos: Chaos, spec: Spec, steps: str, kinds: tuple[str, ...], is_light: bool) -> Variations:
    profile = profile_of(chaos)
    sizes = profile.sizes if {*kinds} <= {*KINDS} else profile.sizes_for_changes or profile.sizes
    yield from cluster_variations(spec, steps, sizes, is_light, keeps_names="nodes" in chaos.varied)
    if profile.is_thorough:
        is_free = not steps and "settings" not in chaos.fixed
        unlimited = () if {"victims", "longest"} & {*chaos.fixed, *chaos.stated} else chaos.kinds
        yield from further_variations(spec, is_light, is_free, unlimited)


def _varied(
    chaos: Chaos, spec: Spec, seed: int | str, rows: list[Row], kinds: tuple[str, ...]
) -> tuple[Spec, tuple[str, ...]]:
    """The cluster with one alternative of each row, and those settings."""
    unfair = [] if chaos.unfair else _unfair_settings(spec, kinds, chaos.profile)
    chosen = (row[_rng(chaos, seed, *row).below(len(row))].split() for row in rows)
    return _applied(spec, [[setting for setting in group if setting not in unfair] for group in chosen])


def _unfair_settings(spec: Spec, kinds: tuple[str, ...], profile: str) -> list[str]:
    pairs = ((service.name, *pair) for service, model in models_of(spec) for pair in model.unfair_with)
    return [f"{service}.{setting}" for service, cause, setting in pairs if cause in (*kinds, profile)]


def _applied(spec: Spec, drawn: list[list[str]]) -> tuple[Spec, tuple[str, ...]]:
    """The cluster with those groups of settings that contradict no earlier one, and these settings."""
    settings = tuple(setting for group in drawn for setting in group)
    with suppress(BadInput):
        return apply_set_options(spec, settings), settings
    settings = ()
    for group in filter(None, drawn):
        with suppress(BadInput):
            spec = apply_set_options(spec, group)
            settings = (*settings, *group)
    return spec, settings


def _kinds(chaos: Chaos, rng: RandomStream, spec: Spec) -> tuple[str, ...]:
    profile = profile_of(chaos)
    own = [kind for kind in chaos.kinds if kind not in LISTED]
    allowed = [KINDS[kind].of_leader or kind for kind in chaos.kinds if kind in LISTED]
    if "kinds" in chaos.fixed:
        return tuple(dict.fromkeys((*allowed, *own)))
    wants_requests = own or (profile.is_thorough and {*chaos.kinds} >= {*survived_kinds(spec)})
    if wants_requests and not chaos.is_served and ExtraRequests(spec, profile.is_thorough).texts:
        own.append(EXTRA_REQUEST)
    allowed += [name for name, kind in KINDS.items() if kind.comes_with in allowed]
    if profile.is_thorough and "reorder" not in allowed:  # Late copies overtake other packets.
        allowed = [kind for kind in allowed if kind != "echo"]
    wanted = [kind for kind in dict.fromkeys(allowed) if kind in (profile.kinds or allowed)]
    families = [family for family, probability in FAMILIES if rng.random() < probability]
    pools = [[kind for kind in wanted if kind in family] for family in families] + [wanted] * (1 + rng.below(3))
    chosen = [pool[rng.below(len(pool))] for pool in pools if pool]
    share = profile.own_kinds if rng.random() < profile.own_runs else 0.0
    chosen += [kind for kind in profile.sure_kinds if kind in wanted]
    chosen += [kind for kind in own if rng.random() < share]
    if rng.random() < profile.calm_runs:
        chosen = [kind for kind in wanted if kind in ("echo", "slow-kind")] or chosen
    return tuple(dict.fromkeys(chosen))


def _core_time(chaos: Chaos, spec: Spec, kinds: tuple[str, ...]) -> int:
    """0 unless any majority of the nodes is one of every service, and clients keep asking until the end."""
    timeouts = [model.election_timeout(service.settings) or 0 for service, model in models_of(spec)]
    works = [spec.work(service.name) for service in spec.services]
    end = chaos.start + chaos.duration
    time = CORE_TIMEOUTS * max(timeouts)
    is_busy = all(workload and workload.start <= chaos.start and (workload.until or end) >= end for workload in works)
    may_change = any(service.members for service in spec.services) or not {*kinds} <= {*KINDS}
    is_wanted = "kill" in chaos.kinds and profile_of(chaos).core != "never" and not chaos.unfair
    return time if is_wanted and is_busy and all(timeouts) and not may_change and 2 * time <= chaos.duration else 0


def _ending_earlier(spec: Spec, by: int, end: int) -> Spec:
    """Workloads that last until the `end` of the faults are shortened with them."""
    works = {service.name: spec.work(service.name) for service in spec.services}
    ends = {
        name: work.until - by for name, work in works.items() if work and work.until >= max(end, work.start + by + 1)
    }
    return apply_set_options(spec, [f"workload.{name}.until={write_duration(until)}" for name, until in ends.items()])
