"""The profiles of random faults. Each is a record of weights and lengths, as in TigerBeetle's simulator.

A seed keeps its run under a released profile, so a better mix gets a new name.
"""

from __future__ import annotations

import re
from typing import Literal, NamedTuple

from msgspec.structs import replace

from algorithms.machine import Record
from algorithms.units import MS, SECOND
from playground.io.errors import BadInput
from playground.runs.chaos.fault_kinds import OF_ALL
from playground.runs.chaos.nemesis import Nemesis
from playground.session.language.names import no_such

UNIFORM = "uniform"
SWARM = "swarm"
PROGRAMS = "programs"
BLACKOUTS = "blackouts"
DEPLOYMENTS = "deployments"
PEERS = "peers"
CONSUMERS = "consumers"
SINKS = "sinks"
LEASES = "leases"
RECOVERY = "recovery"
OUTAGES = "outages"
RETRIES = "retries"
ROUNDS = "rounds"

CHOICES = (
    "nodes", "clients", "network", "disk", "workload", "settings", "kinds", "victims", "gap", "longest", "aim", "core",
    "duration",
)  # fmt: skip
"""What a scenario can keep from being drawn."""
VICTIMS = ("one", "leader", "minority", "majority", "all")


class Chaos(Record, frozen=True):
    """The settings of random faults. Times are microseconds.

    Faults begin at random, on average one per `gap`, and last up to `longest`. `kinds` are the permitted ones.
    """

    start: int = 1 * SECOND
    duration: int = 60 * SECOND
    gap: int = 400 * MS
    longest: int = 4 * SECOND
    kinds: tuple[str, ...] = OF_ALL
    profile: str = SWARM
    """One of `PROFILES`."""
    fixed: tuple[str, ...] = ()
    """The items of `CHOICES` that are not drawn."""
    unfair: bool = False
    """Whether any number of servers may be out at once. Liveness is not checked then."""
    like: tuple[int, ...] = ()
    """Seeds whose draws are kept for the most part. Each is a variation of the one before."""
    nemesis: Nemesis | None = None
    """If there is one, it makes the partitions of the profile `uniform`."""
    spare: tuple[str, ...] = ()
    """Nodes that the profiles for programs never kill."""
    stated: tuple[str, ...] = ()
    """The items of `CHOICES` that a file states, if it names a profile. Other files have them in `fixed`."""
    varied: tuple[str, ...] = ()
    """The items of `CHOICES` that are drawn although a system's `FaultModel.fixed` has them."""
    is_served: bool = False
    """Whether real clients use the cluster. Faults then aim at what those have made, and add nothing to it."""
    ends_in_disorder: bool = False
    """Whether, in the profile `uniform`, all messages but those of clients may overtake each other from the end of the
    other faults to that of the run. A later write hides one that was overtaken, so only the last ones can show it."""
    fitted: tuple[str, ...] = ()
    """Which of `duration`, `gap` and `longest` follow from the timeouts of the cluster `production`."""


class WeightedFault(NamedTuple):
    """A kind of fault, what it hits in a test of programs, and how often it is chosen.

    `peer` is the node that a program talks to, and `link` the link between them. `majority` and `servers` go down
    together, `everything` includes the programs, and `in turn` is a rolling restart. `service` stands for the faults
    that a system aims at its own topics or groups. Among servers that are programs, `minority` includes the `leader`.
    """

    kind: str
    hits: Literal[
        "program",
        "link",
        "peer",
        "majority",
        "servers",
        "everything",
        "in turn",
        "service",
        "leader",
        "minority",
        "followers",
    ]
    weight: int


class Profile(NamedTuple):
    """Which faults come, how often and for how long.

    A seed draws one value of each tuple; a value that is listed twice is twice as likely. Times are microseconds.
    """

    summary: str
    schedule: Literal["uniform", "swarm", "recovery", "outages", "retries", "rounds", "programs", "peers"]
    times: Chaos = Chaos()
    """The `start`, `duration`, `gap` and `longest` of a scenario that states none."""
    weight: int = 1
    """Its share of the work in a sweep that mixes profiles."""
    light_weight: int = 0
    """That share where it may lighten the load, if it always does so. Its faults are then far cheaper than others."""

    # What a seed draws. Faults hide one another, so each seed leaves most kinds out.
    kinds: tuple[str, ...] = ()
    """The kinds to draw from; empty for all that the scenario permits."""
    sure_kinds: tuple[str, ...] = ()
    """Every seed has these."""
    own_runs: float = 0.65
    """The share of seeds that have faults of the systems themselves, such as a change of members."""
    own_kinds: float = 0.7
    """The share of those kinds that such a seed has."""
    calm_runs: float = 0.0
    """The share of seeds with nothing but late messages. Some races need a cluster that works at full speed."""
    victims: tuple[str, ...] = (
        "one", "leader", "leader one", "leader minority", "leader one one majority", " ".join(VICTIMS),
    )  # fmt: skip
    """Each fault of a seed hits one of the words of its value. If `victims` is fixed, the value is the first."""
    gaps: tuple[int, ...] = (10 * MS, 30 * MS, 60 * MS, 100 * MS, 100 * MS, 200 * MS, 300 * MS, 1 * SECOND)
    """The mean time between two faults."""
    shorter_faults: tuple[int, ...] = (1, 1, 2, 2, 2, 4, 4, 8, 8, 100)
    """What the scenario's `longest` is divided by."""
    shorter_runs: tuple[int, ...] = (1,)
    """What the time for faults is divided by."""
    aims: tuple[int, ...] = (3, 10, 20, 30, 50)
    """The percentage of critical moments at which a fault strikes."""
    sizes: tuple[int, ...] = (3, 3, 3, 3, 5, 5, 5, 7)
    """The number of servers."""
    sizes_for_changes: tuple[int, ...] = ()
    """Replaces `sizes` in a seed with the systems' own faults: a change of members needs more than three."""
    light_loads: tuple[bool, ...] = (False,)
    """Whether a light workload replaces the scenario's. Requests cost more to simulate than faults."""
    core: Literal["never", "in the end", "between rounds"] = "never"
    """When only a majority is healed, which must then serve clients."""
    is_thorough: bool = False
    """Whether it draws rare settings and requests too. It then keeps what a guarantee may depend on: the `nodes`,
    `network` and `disk` that a file states, and the clients that a system spares."""
    outlasts_timeouts: bool = False
    """Whether faults may be longer than `longest`, unless a file states that."""
    crashes_tests: bool = False
    """Whether clients crash even if an async test runs on one, which cannot crash with it."""

    # Faults for programs.
    targets: tuple[WeightedFault, ...] = ()
    counts: tuple[int, ...] = ()
    """How many faults a run has."""
    wide_runs: float = 0.0
    """The share of seeds in which several servers may be out at once, and `wide_targets` take part."""
    wide_targets: tuple[WeightedFault, ...] = ()
    race_runs: float = 0.0
    """The share of seeds that stage one of the general races among the servers, in place of the other faults."""
    varied_runs: float = 0.0
    """The share of seeds that draw the latencies, the sync times and the servers' settings."""
    graceful_runs: float = 0.0
    """The share of seeds in which a program gets SIGTERM where it would be killed; for `peers`, of the kills."""
    outlasts_programs: bool = False
    """Whether faults also outlast the timeouts on which the programs' own code waits."""
    commit_every: int = 0
    """The multiples of this seed kill a consumer just after it has committed, in place of the other faults. They are
    not drawn, so that even a test with few seeds has some."""
    commit_fault: str = "kill"
    """The kind of fault in those seeds. A power loss also discards writes that were flushed but not synced."""
    lease_every: int = 0
    """The multiples of this seed pause lock holders until their leases expire, in place of the other faults."""

    @property
    def is_for_programs(self) -> bool:
        return bool(self.targets)

    @property
    def draws_a_cluster(self) -> bool:
        """Whether each seed has settings and kinds of faults of its own."""
        return self.schedule not in ("uniform", "programs", "peers")

    @property
    def is_general(self) -> bool:
        """Whether it says nothing about what a system survives, so that a sweep may mix others in."""
        return self.schedule in ("uniform", "swarm") and not self.kinds


def _narrow(summary: str, kinds: str) -> Profile:
    """A swarm of a few related kinds."""
    return Profile(summary, "swarm", kinds=tuple(kinds.split()), own_runs=0.0, core="in the end")


_SEQUENCES = Profile("", "recovery", light_loads=(True, False), is_thorough=True)

_PROGRAMS = Profile(
    "A few long faults hit your programs, their links and one server at a time.",
    "programs",
    # Faults begin within `duration`, and may last beyond it.
    times=Chaos(start=2 * SECOND, duration=5 * SECOND, longest=300 * SECOND),
    counts=(1, 2, 2, 3, 3, 4),
    targets=(
        WeightedFault("kill", "program", 3),
        WeightedFault("power-loss", "program", 2),
        WeightedFault("pause", "program", 3),
        WeightedFault("cut", "program", 2),
        WeightedFault("one-way-cut", "link", 3),
        WeightedFault("slow-link", "link", 1),
        WeightedFault("kill", "peer", 5),
        WeightedFault("power-loss", "peer", 1),
        WeightedFault("pause", "peer", 1),
        WeightedFault("isolate", "peer", 1),
    ),
)

_BLACKOUTS = _PROGRAMS._replace(
    summary="Like `programs`, but some seeds take down several servers, aim at a protocol step, or vary settings.",
    wide_runs=0.5,
    race_runs=0.15,
    varied_runs=0.3,
    wide_targets=(
        WeightedFault("kill", "majority", 3),
        WeightedFault("kill", "servers", 5),
        WeightedFault("power-loss", "servers", 4),
        WeightedFault("power-loss", "everything", 3),
        WeightedFault("kill", "everything", 2),
        WeightedFault("kill", "in turn", 3),
        WeightedFault("", "service", 4),
    ),
)

_DEPLOYMENTS = _BLACKOUTS._replace(
    summary="Like `blackouts`, but programs are also shut down and started, and faults outlast their own timeouts.",
    graceful_runs=0.25,
    outlasts_programs=True,
)

_SINKS = _DEPLOYMENTS._replace(
    summary="Like `consumers`, but the consumer loses power after its commit, which also discards unsynced output.",
    commit_every=5,
    commit_fault="power-loss",
)

PROFILES: dict[str, Profile] = {
    SWARM: Profile(
        "Each seed picks a few kinds of faults, and its own cluster.",
        "swarm",
        weight=2,
        calm_runs=0.1,
        core="in the end",
    ),
    "calm": _narrow(
        "Messages are delayed, duplicated and reordered. Nothing crashes.",
        "delay duplicate reorder slow-disk slow-kind hold-kind echo",
    )._replace(core="never"),
    "leaders": _narrow(
        "Faults hit the leader, so that a new one must be elected.",
        "kill bounce power-loss pause halves isolate mute deafen",
    )._replace(victims=("leader",)),
    "partitions": _narrow(
        "The network splits, and nodes become unable to send or to receive.",
        "halves bridge isolate cut one-way-cut mute deafen swizzle lose-kind hold",
    ),
    "disks": _narrow(
        "Nodes lose power. Disks become slow, fill up, fail, or lie about syncing.",
        "power-loss bounce slow-disk failing-disk lying-disk full-disk",
    ),
    "clocks": _narrow("Clocks drift and jump, among pauses and partitions.", "skew drift strobe pause halves"),
    "clients": _narrow(
        "Clients crash, pause or are cut off.", "client-crash client-pause client-cut duplicate bounce"
    )._replace(crashes_tests=True),
    "membership": _narrow(
        "Members change and partitions of topics move, among crashes and network partitions.", "kill halves"
    )._replace(own_runs=1.0, own_kinds=1.0),
    RECOVERY: _SEQUENCES._replace(
        summary="Bursts of faults alternate with restarts that expose lost data, also of the whole cluster.", weight=2
    ),
    OUTAGES: _SEQUENCES._replace(
        summary="Like `recovery`, but nodes also stay away until a timeout has expired.",
        schedule="outages",
        outlasts_timeouts=True,
    ),
    RETRIES: _SEQUENCES._replace(
        summary="Faults hit a client or its server just when the client retries or gives up.",
        schedule="retries",
        kinds=(
            "client-crash", "client-pause", "client-cut", "kill", "bounce", "duplicate", "delay", "lose", "echo",
            "slow-kind",
        ),
        sure_kinds=("client-crash",),
        gaps=(300 * MS, 1 * SECOND, 3 * SECOND),
    ),
    ROUNDS: _SEQUENCES._replace(
        summary="Each fault interrupts the recovery from the last one. Some are timed to hit a step of the protocol.",
        schedule="rounds",
        weight=2,
        light_weight=6,
        # Only the last fault of a run can leave the cluster stuck for good, so some runs are short.
        shorter_runs=(1, 1, 3, 8),
        sizes=(3, 3, 3, 5),
        sizes_for_changes=(3, 5),
        light_loads=(True,),
        core="between rounds",
    ),
    UNIFORM: Profile("Every run has all kinds of faults at random times, on the scenario's own cluster.", "uniform"),
    PROGRAMS: _PROGRAMS,
    BLACKOUTS: _BLACKOUTS,
    DEPLOYMENTS: _DEPLOYMENTS,
    CONSUMERS: _DEPLOYMENTS._replace(
        summary="Like `deployments`, but every fifth seed kills a consumer just after it has committed its offsets.",
        commit_every=5,
    ),
    SINKS: _SINKS,
    LEASES: _SINKS._replace(
        summary="Like `sinks`, but every third seed pauses lock holders until their sessions or leases have expired.",
        lease_every=3,
    ),
    PEERS: Profile(
        "Faults hit servers that are your programs, their leader most of all, and last until the others react.",
        "peers",
        times=Chaos(start=2 * SECOND, duration=2 * SECOND, longest=600 * SECOND),
        counts=(2, 3, 4, 6),
        graceful_runs=0.25,
        targets=(
            WeightedFault("isolate", "leader", 6),
            WeightedFault("isolate", "program", 3),
            WeightedFault("halves", "minority", 2),
            WeightedFault("cut", "leader", 2),
            WeightedFault("one-way-cut", "leader", 2),
            WeightedFault("kill", "leader", 5),
            WeightedFault("kill", "program", 3),
            WeightedFault("kill", "servers", 2),
            WeightedFault("bounce", "leader", 3),
            WeightedFault("power-loss", "program", 1),
            WeightedFault("power-loss", "servers", 1),
            WeightedFault("pause", "leader", 3),
            WeightedFault("pause", "followers", 2),
            WeightedFault("reorder", "servers", 4),
            WeightedFault("reorder", "program", 2),
            WeightedFault("slow-link", "servers", 2),
            WeightedFault("lose", "servers", 1),
        ),
    ),
}  # fmt: skip


def profile_of(chaos: Chaos) -> Profile:
    return PROFILES[chaos.profile]


def with_profile(chaos: Chaos, text: str) -> Chaos:
    """Read a profile with its options, as in `swarm,unfair,fixed=aim,like=7`. Raises BadInput."""
    name, *options = text.split(",")
    if name not in PROFILES:
        raise BadInput(no_such("profile", name, list(PROFILES), list(PROFILES)))
    if PROFILES[name].is_for_programs and options:
        raise BadInput(f'the profile "{name}" has no options')
    known = ["unfair", "like=SEED", *(f"fixed={choice}" for choice in CHOICES)]
    for option in options:
        if re.fullmatch(r"like=-?[0-9]{1,19}", option):
            chaos = replace(chaos, like=(*chaos.like, int(option.removeprefix("like="))))
        elif option in known[2:]:
            chaos = replace(chaos, fixed=(*chaos.fixed, option.removeprefix("fixed=")))
        elif option == "unfair":
            chaos = replace(chaos, unfair=True)
        else:
            raise BadInput(no_such("profile option", option, known, known))
    if not PROFILES[name].draws_a_cluster and {*options} - {"unfair"}:
        raise BadInput(f'the profile "{name}" makes no random choices that could be fixed or varied; use "{SWARM}"')
    return replace(chaos, profile=name)
