"""What a seed draws before its faults begin: its kinds of fault, their rates, and the cluster itself.

Faults hide one another: with every kind in every run, none lasts or repeats long enough to reach a deep state. So each
seed leaves most kinds out (Groce and others, "Swarm Testing", ISSTA 2012), as TigerBeetle's simulator does.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import TypeVar

from msgspec.structs import replace

from algorithms.machine import Record, counted
from algorithms.units import MS, SECOND
from nodes.dice import Dice
from playground.io.errors import BadInput
from playground.runs.chaos.fault_kinds import FaultKind
from playground.runs.chaos.schedule import PROGRAMS, UNIFORM, Chaos, kinds_for
from playground.runs.chaos.timescales import stated_timeouts
from playground.runs.chaos.variations import cluster_variations, further_variations
from playground.session.language import write_duration
from playground.session.language.names import no_such
from playground.session.plugin.registry import system_of
from playground.session.recording import changed
from playground.session.spec import Spec

T = TypeVar("T")

RELATIVES = {
    "mute": "one-way-cut", "deafen": "one-way-cut", "swizzle": "cut", "lose-kind": "lose", "slow-kind": "reorder",
    "strobe": "skew", "full-disk": "failing-disk", "client-crash": "kill", "client-pause": "pause", "client-cut": "cut",
    "hold": "reorder", "hold-kind": "reorder", "echo": "duplicate",
}  # fmt: skip
"""Kinds that `uniform` lacks. Each takes part if the scenario allows its relative."""

RECOVERY, OUTAGES, RETRIES, ROUNDS = SEQUENCES = "recovery", "outages", "retries", "rounds"
"""The profiles whose faults come in sequences that follow what the cluster does."""
OF_CLIENTS = ("client-crash", "client-pause", "client-cut")

PROFILES: dict[str, str] = {
    "swarm": "",
    "calm": "delay duplicate reorder slow-disk slow-kind hold-kind echo",
    "leaders": "kill bounce power-loss pause halves isolate mute deafen",
    "partitions": "halves bridge isolate cut one-way-cut mute deafen swizzle lose-kind hold",
    "disks": "power-loss bounce slow-disk failing-disk lying-disk full-disk",
    "clocks": "skew drift strobe pause halves",
    "clients": "client-crash client-pause client-cut duplicate bounce",
    "membership": "kill halves",
    RECOVERY: "",
    OUTAGES: "",
    RETRIES: "client-crash client-pause client-cut kill bounce duplicate delay lose echo slow-kind",
    ROUNDS: "",
    UNIFORM: "",
}
"""The kinds that each one draws from; none for all. `membership` adds those of the systems themselves."""
PROFILE_NAMES = (*PROFILES, PROGRAMS)

OF_THE_LEADER = {
    "kill-leader": "kill", "pause-leader": "pause", "leader-in-minority": "halves", "deaf-leader": "deafen",
}  # fmt: skip
"""Here the victim is a choice of its own."""

VICTIMS = ("one", "leader", "minority", "majority", "all")
CHOICES = (
    "nodes", "clients", "network", "disk", "workload", "settings", "kinds", "victims", "gap", "longest", "aim", "core",
    "duration",
)  # fmt: skip
"""What a scenario can keep from being drawn."""

SEVERE = ("kill", "power-loss", "pause", "halves", "isolate", "mute", "deafen", "swizzle", "failing-disk", "full-disk")
"""The kinds that put their victims out. They count against the budget."""
EXTRA_REQUEST = "errand"
"""The kind of `FaultModel.extra_requests`. It takes part where the system's own kinds do. In `SEQUENCES` it also
does for a system without such kinds, unless the scenario excludes any kind."""
LATE = ("hold", "hold-kind", "slow-kind", "echo", "lose-kind")
"""The kinds that make servers disagree about how far things have come."""

AT_THE_BUDGET = "as many servers were out as the system can do without"
"""A sweep in which this holds in fewer than one run of ten is vacuous."""

CALM = 0.1
"""The share of a swarm's runs with nothing but late messages. Some races need a cluster that works at full speed."""
VARIED = 0.25
"""The share of its draws in which a run differs from the one that it is `like`."""
LONGEST_CHAOS = 10 * SECOND
"""Short runs try more different draws in the same time."""
LONGEST_OUTAGE = 90 * SECOND
"""Longer times in settings are mostly periods of retention, which no run could afford to wait for."""
CORE_TIMEOUTS = 20
"""Election timeouts within which a healthy core must serve a client."""


class SwarmDraw(Record, frozen=True, tag="Climate"):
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

    def lines(self) -> Iterator[str]:
        """For the report."""
        if self.has_rounds:
            yield f"faults come in short rounds for {write_duration(self.duration)}"
        else:
            yield f"kinds of faults: {' '.join(self.kinds) or 'none'}; victims: {' '.join(self.victims)}"
            yield (
                f"for {write_duration(self.duration)}, a fault begins about every {write_duration(self.gap)} and at "
                f"{self.aim}% of critical moments, and lasts up to {write_duration(self.longest)}; "
                f"fault budget: {counted(self.budget, 'server') if self.budget else 'none'}"
            )
        if self.settings:
            yield f"settings: {' '.join(self.settings)}"


def with_profile(chaos: Chaos, text: str) -> Chaos:
    """Read a profile with its options, as in `swarm,unfair,fixed=aim,like=7`. Raises BadInput."""
    name, *options = text.split(",")
    if name not in PROFILE_NAMES:
        raise BadInput(no_such("profile", name, list(PROFILE_NAMES), list(PROFILE_NAMES)))
    if name == PROGRAMS and options:
        raise BadInput(f'the profile "{PROGRAMS}" has no options')
    known = ["unfair", "like=SEED", *(f"fixed={each}" for each in CHOICES)]
    for each in options:
        if re.fullmatch(r"like=-?[0-9]{1,19}", each):
            chaos = replace(chaos, like=(*chaos.like, int(each.removeprefix("like="))))
        elif each in known[2:]:
            chaos = replace(chaos, fixed=(*chaos.fixed, each.removeprefix("fixed=")))
        elif each == "unfair":
            chaos = replace(chaos, unfair=True)
        else:
            raise BadInput(no_such("option of a profile", each, known, known))
    if name == UNIFORM and {*options} - {"unfair"}:
        raise BadInput(f'the profile "{UNIFORM}" makes no random choices that could be fixed or varied; use "swarm"')
    return replace(chaos, profile=name)


def draw(chaos: Chaos, spec: Spec, steps: str, seed: int | str) -> tuple[SwarmDraw, Spec]:
    """The draws and the cluster of a seed. Nodes or clients that the `steps` name are kept as they are."""
    chaos = replace(chaos, fixed=(*chaos.fixed, *_also_fixed(chaos, spec)))

    def pick(choice: str, among: Sequence[T], fixed: T) -> T:
        return fixed if choice in chaos.fixed else among[_dice(chaos, seed, choice).below(len(among))]

    has_sequences, models = chaos.profile in SEQUENCES, [system_of(each.kind).fault_model for each in spec.services]
    has_requests = any(each.extra_requests or (has_sequences and each.rare_requests) for each in models)
    kinds = _kinds(chaos, _dice(chaos, seed, "kinds"), has_requests, {*chaos.kinds} >= {*kinds_for(spec)})
    is_light = has_sequences and pick("workload", (True, chaos.profile == ROUNDS), False)
    variations = [*cluster_variations(spec, steps, _sizes(chaos.profile, kinds), is_light)]
    is_free = not steps and "settings" not in chaos.fixed
    unlimited = () if {"victims", "longest"} & {*chaos.fixed, *chaos.stated} else chaos.kinds
    variations += further_variations(spec, is_light, is_free, unlimited) if has_sequences else ()
    rows = (row for choice, row in variations if choice not in chaos.fixed)
    unfair = [] if chaos.unfair else _unfair_settings(spec, kinds, chaos.profile)
    chosen = (row[_dice(chaos, seed, *row).below(len(row))].split() for row in rows)
    spec, settings = _applied(spec, [[each for each in group if each not in unfair] for group in chosen])
    # A round ends only its own faults. One of a step could leave the core without a majority.
    core = 0 if chaos.profile == ROUNDS and steps else pick("core", (_core_time(chaos, spec, kinds),), 0)
    victims = ("one", "leader", "leader one", "leader minority", "leader one one majority", " ".join(VICTIMS))
    gaps = (300, 1_000, 3_000) if chaos.profile == RETRIES else (10, 30, 60, 100, 100, 200, 300, 1_000)
    duration = min(chaos.duration - core, usual_duration(chaos, spec))
    # Only the last fault of a run can leave the cluster stuck for good, so some runs are short.
    duration //= pick("duration", (1, 1, 3, 8), 1) if chaos.profile == ROUNDS else 1
    drawn = SwarmDraw(
        kinds,
        ("leader",) if chaos.profile == "leaders" else tuple(pick("victims", victims, "one").split()),
        duration,
        pick("gap", [each * MS for each in gaps], chaos.gap),
        pick("longest", [chaos.longest // each for each in (1, 1, 2, 2, 2, 4, 4, 8, 8, 100)], chaos.longest),
        0 if chaos.unfair else budget_of(spec),
        pick("aim", (3, 10, 20, 30, 50), 0),
        core,
        settings,
        chaos.profile == ROUNDS,
    )
    return drawn, _ending_earlier(spec, chaos.duration - drawn.duration - core, chaos.start + chaos.duration)


def kept_for_fairness(chaos: Chaos, spec: Spec) -> tuple[str, ...]:
    """Those of `CHOICES` on which a guarantee may depend, as a lease does on the latency that the file states."""
    stated = (each for each in ("nodes", "network", "disk") if each in chaos.stated)
    own = (choice for each in spec.services for choice in system_of(each.kind).fault_model.fixed)
    return tuple(each for each in dict.fromkeys((*stated, *own)) if each not in chaos.fixed)


def _also_fixed(chaos: Chaos, spec: Spec) -> tuple[str, ...]:
    return kept_for_fairness(chaos, spec) if chaos.profile in SEQUENCES else ()


def usual_duration(chaos: Chaos, spec: Spec) -> int:
    """How long the faults of a run go on at most (us). An outage needs room for the longest timeout."""
    if chaos.profile == UNIFORM or "duration" in (*chaos.fixed, *_also_fixed(chaos, spec)):
        return chaos.duration
    timeouts = stated_timeouts(spec, longest_outage(chaos) * 4 // 5) if chaos.profile == OUTAGES else []
    return min(chaos.duration, LONGEST_CHAOS + max(timeouts, default=0))


def longest_outage(chaos: Chaos) -> int:
    """How long a fault of the profile `outages` may last (us). Only a `longest` that was asked for limits it."""
    is_limited = "longest" in (*chaos.stated, *chaos.fixed)
    return chaos.longest if is_limited else max(chaos.longest, min(chaos.duration * 2 // 3, LONGEST_OUTAGE))


def budget_of(spec: Spec) -> int:
    """How many servers every service can do without, but at least one."""
    minority = (len(spec.nodes) - 1) // 2
    own = (system_of(each.kind).fault_model.budget(each.settings) for each in spec.services)
    return max(1, min([minority, *(each for each in own if each is not None)]))


def _dice(chaos: Chaos, seed: int | str, *choice: str) -> Dice:
    """Each choice has a random stream of its own, so fixing or varying one changes no other."""
    lineage: tuple[int | str, ...] = (*chaos.like, seed)
    varied = (each for each in lineage[:0:-1] if Dice(each, "varied", *choice).random() < VARIED)
    return Dice(next(varied, lineage[0]), "swarm", *choice)


def _unfair_settings(spec: Spec, kinds: tuple[str, ...], profile: str) -> list[str]:
    pairs = ((each.name, *pair) for each in spec.services for pair in system_of(each.kind).fault_model.unfair_with)
    return [f"{service}.{setting}" for service, cause, setting in pairs if cause in kinds or cause == profile]


def _applied(spec: Spec, drawn: list[list[str]]) -> tuple[Spec, tuple[str, ...]]:
    """The cluster with those groups of settings that contradict no earlier one, and these settings."""
    settings = tuple(each for group in drawn for each in group)
    with suppress(BadInput):
        return changed(spec, settings), settings
    settings = ()
    for group in filter(None, drawn):
        with suppress(BadInput):
            spec, settings = changed(spec, group), (*settings, *group)
    return spec, settings


def _kinds(chaos: Chaos, dice: Dice, has_extra_requests: bool, permits_all: bool) -> tuple[str, ...]:
    own = [each for each in chaos.kinds if each not in tuple(FaultKind)]
    allowed = [OF_THE_LEADER.get(each, str(each)) for each in chaos.kinds if each not in own]
    if "kinds" in chaos.fixed:
        return tuple(dict.fromkeys((*allowed, *own)))
    own += [EXTRA_REQUEST] * (has_extra_requests and bool(own or (permits_all and chaos.profile in SEQUENCES)))
    allowed += [kind for kind, relative in RELATIVES.items() if relative in allowed]
    if chaos.profile in SEQUENCES and "reorder" not in allowed:
        allowed = [each for each in allowed if each != "echo"]
    wanted = [each for each in dict.fromkeys(allowed) if each in (PROFILES[chaos.profile].split() or allowed)]
    # Most kinds only slow things down. One that unseats a leader gives the others something to disturb.
    odds = (SEVERE, 1), (("kill", "bounce", "power-loss"), 0.5), (LATE, 0.75), (OF_CLIENTS, 0.4)
    families = [each for each, probability in odds if dice.random() < probability]
    pools = [[each for each in wanted if each in family] for family in families] + [wanted] * (1 + dice.below(3))
    chosen = [each[dice.below(len(each))] for each in pools if each]
    usual = 0.7 * (dice.random() < 0.65)
    share = usual if chaos.profile in ("swarm", *SEQUENCES) else float(chaos.profile == "membership")
    chosen += ["client-crash"] * (chaos.profile == RETRIES and "client-crash" in wanted)
    chosen += [each for each in own if dice.random() < share]
    if chaos.profile == "swarm" and dice.random() < CALM:
        chosen = [each for each in wanted if each in ("echo", "slow-kind")] or chosen
    return tuple(dict.fromkeys(chosen))


def _core_time(chaos: Chaos, spec: Spec, kinds: tuple[str, ...]) -> int:
    """0 unless any majority of the nodes is one of every service, and clients keep asking until the end."""
    timeouts = [system_of(each.kind).fault_model.election_timeout(each.settings) or 0 for each in spec.services]
    works = [spec.work(each.name) for each in spec.services]
    end, time = chaos.start + chaos.duration, CORE_TIMEOUTS * max(timeouts)
    is_busy = all(each and each.start <= chaos.start and (each.until or end) >= end for each in works)
    may_change = any(each.members for each in spec.services) or not {*kinds} <= {*FaultKind, *RELATIVES}
    is_wanted = "kill" in chaos.kinds and chaos.profile not in ("calm", RECOVERY, OUTAGES, RETRIES) and not chaos.unfair
    return time if is_wanted and is_busy and all(timeouts) and not may_change and 2 * time <= chaos.duration else 0


def _sizes(profile: str, kinds: tuple[str, ...]) -> tuple[int, ...]:
    """The numbers of nodes to draw from. A change of members needs more than three to change much."""
    if profile != ROUNDS:
        return 3, 3, 3, 3, 5, 5, 5, 7
    return (3, 3, 3, 5) if {*kinds} <= {*FaultKind, *RELATIVES} else (3, 5)


def _ending_earlier(spec: Spec, by: int, end: int) -> Spec:
    """Workloads that last until the `end` of the faults are shortened with them."""
    works = {each.name: spec.work(each.name) for each in spec.services}
    ends = {
        name: work.until - by for name, work in works.items() if work and work.until >= max(end, work.start + by + 1)
    }
    return changed(spec, [f"workload.{name}.until={write_duration(until)}" for name, until in ends.items()])
