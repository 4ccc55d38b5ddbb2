"""Defines the profiles that control random fault injection.

`Chaos` holds a scenario's settings for random faults, and names a `Profile`: a table of weights and durations, as in
TigerBeetle's simulator. From the profile, each seed *draws* (picks at random) the faults and often the cluster of its
run. Most profiles use *swarm testing*: a seed enables only a few kinds of faults, because faults can mask one another.
The profiles for *programs* target the user's own code, running on simulated nodes.

This module holds only data. `PROFILES` lists all profiles by name, and `with_profile` parses the argument of
`--profile`. Among the sibling modules, `fault_kinds` defines the kinds of faults that are named here (such as `bounce`
or `halves`), `drawing` makes a seed's draws, and `schedule` generates the faults from them.
"""

import re
from typing import Literal, NamedTuple

from msgspec.structs import replace

from algorithms.machine import Record
from algorithms.units import MS, SECOND
from playground.io import BadInput
from playground.language import no_such
from playground.nemesis.fault_kinds import OF_ALL
from playground.nemesis.nemesis import Nemesis

# Names of profiles. `PROFILES` describes each one.
UNIFORM = "uniform"
SWARM = "swarm"
PROGRAMS = "programs"
BLACKOUTS = "blackouts"
DEPLOYMENTS = "deployments"
PEERS = "peers"
RESPONSES = "responses"
CONSUMERS = "consumers"
SINKS = "sinks"
LEASES = "leases"
RECOVERY = "recovery"
OUTAGES = "outages"
RETRIES = "retries"
ROUNDS = "rounds"

CHOICES = (
    # The cluster and its load.
    "nodes",
    "clients",
    "network",
    "disk",
    "workload",
    "settings",
    # The faults. Each comment names the field of `Profile` that controls the draw.
    "kinds",  # kinds
    "victims",  # victims
    "gap",  # gaps
    "longest",  # shorter_faults
    "aim",  # aims
    "core",  # core
    "duration",  # shorter_runs
)
"""The aspects of a run that a seed can draw. A scenario can pin any of them with `Chaos.fixed`."""
VICTIMS = ("one", "leader", "minority", "majority", "all")
"""The groups of servers that a fault can target."""


class Chaos(Record, frozen=True):
    """A scenario's settings for random faults. Times are microseconds.

    Faults start at random times, on average one per `gap`, and each lasts up to `longest`. Injection starts at `start`
    and continues for `duration`. `kinds` lists the permitted kinds of faults, by default those that any cluster allows.

    Three fields refer to `CHOICES`. `fixed` prevents a draw, `varied` permits one that the system would prevent, and
    `stated` records what the scenario's file has set.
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
    """Whether any number of servers may be unavailable at the same time. If so, the liveness check may fail."""
    like: tuple[int, ...] = ()
    """Seeds whose draws this run mostly reuses. Each seed is a variation of the previous one."""
    nemesis: Nemesis | None = None
    """If set, generates the network partitions of the `uniform` profile."""
    spare: tuple[str, ...] = ()
    """Nodes that the profiles for programs never kill."""
    stated: tuple[str, ...] = ()
    """The items of `CHOICES` that a file sets explicitly. If the file names no profile, they are in `fixed` instead."""
    varied: tuple[str, ...] = ()
    """The items of `CHOICES` that are drawn even though a system's `FaultModel.fixed` lists them."""
    is_served: bool = False
    """Whether real clients use the cluster. If so, faults target what those clients created, and create nothing."""
    ends_in_disorder: bool = False
    """Whether the `uniform` profile reorders messages, except those of clients, from the last fault to the run's end.

    A later write hides a reordered one, so only the final writes of a run can expose the reordering.
    """
    fitted: tuple[str, ...] = ()
    """Which of `duration`, `gap` and `longest` were derived from the timeouts of the `production` cluster."""


class WeightedFault(NamedTuple):
    """A kind of fault in a profile for programs, with its target (`hits`) and its relative frequency (`weight`).

    The less obvious targets are:

    - `peer`: the node that a program communicates with;
    - `link`: the link between the program and that peer;
    - `majority`, `servers`: a majority of the servers, or all of them, at the same time;
    - `everything`: the servers and the programs;
    - `in turn`: one server after another, as in a rolling restart;
    - `service`: a system's own topics or groups, with faults that the system defines;
    - `minority`: where the servers are programs, a minority that includes the `leader`.

    `kind` is empty for the target `service`, because the system chooses the fault.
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
    """A recipe for random faults: which kinds occur, how often, and for how long. Times are microseconds.

    For tuples of alternatives, such as `gaps` and `sizes`, each seed draws one value. A value that is listed twice is
    twice as likely. Fields that end in `_runs`, except `shorter_runs`, are fractions between 0 and 1. *Own* kinds
    of faults are those that a system defines for itself, such as a membership change.
    """

    summary: str
    """A short description for users."""
    schedule: Literal["uniform", "swarm", "recovery", "outages", "retries", "rounds", "programs", "peers"]
    """The algorithm that generates the sequence of faults."""
    times: Chaos = Chaos()
    """The defaults for a scenario's `start`, `duration`, `gap` and `longest`."""
    weight: int = 1
    """The profile's relative amount of work in a sweep (a search over many seeds) that mixes profiles."""
    light_weight: int = 0
    """If nonzero, replaces `weight` unless the workload is fixed. For profiles that are cheap due to a light load."""

    # What a seed draws. Faults mask one another, so each seed omits most kinds.
    kinds: tuple[str, ...] = ()
    """The general kinds to draw from; empty for all that the scenario permits. It does not restrict own kinds."""
    sure_kinds: tuple[str, ...] = ()
    """The kinds that are enabled in every seed, provided that the scenario permits them."""
    own_runs: float = 0.65
    """The fraction of seeds that may include own kinds."""
    own_kinds: float = 0.7
    """The probability with which such a seed enables each own kind."""
    calm_runs: float = 0.0
    """The fraction of seeds that only delay or repeat messages. Some races need a cluster that works at full speed."""
    victims: tuple[str, ...] = (
        "one",
        "leader",
        "leader one",
        "leader minority",
        "leader one one majority",
        " ".join(VICTIMS),
    )
    """Space-separated lists of `VICTIMS`. A seed draws one list (the first, if fixed), and each fault one entry."""
    gaps: tuple[int, ...] = (10 * MS, 30 * MS, 60 * MS, 100 * MS, 100 * MS, 200 * MS, 300 * MS, 1 * SECOND)
    """The mean time between two faults."""
    shorter_faults: tuple[int, ...] = (1, 1, 2, 2, 2, 4, 4, 8, 8, 100)
    """Divisors for the scenario's `longest`: with 4, the faults of a seed last at most a quarter of that time."""
    shorter_runs: tuple[int, ...] = (1,)
    """Divisors for the period during which faults are injected."""
    aims: tuple[int, ...] = (3, 10, 20, 30, 50)
    """The percentage of critical moments, such as the start of an election, at which a fault strikes."""
    sizes: tuple[int, ...] = (3, 3, 3, 3, 5, 5, 5, 7)
    """The number of servers."""
    sizes_for_changes: tuple[int, ...] = ()
    """Replaces `sizes` in seeds with own kinds, so that more have the extra servers that a membership change needs."""
    light_loads: tuple[bool, ...] = (False,)
    """Whether a light workload replaces the scenario's. Requests cost more to simulate than faults."""
    core: Literal["never", "in the end", "between rounds"] = "never"
    """When to heal only a majority of the servers (the *core*), which must then be able to serve clients."""
    is_thorough: bool = False
    """Whether seeds also draw rare settings and requests.

    Such a profile preserves what a guarantee may depend on: the `nodes`, `network` and `disk` that a file sets, and
    the clients that a system exempts from faults.
    """
    outlasts_timeouts: bool = False
    """Whether faults may last longer than `longest`, unless a file sets `longest` explicitly."""
    crashes_tests: bool = False
    """Whether clients crash even if an async test runs on one, which cannot crash with it."""

    # Faults for programs.
    targets: tuple[WeightedFault, ...] = ()
    """The faults to choose from. Empty unless the profile is for programs."""
    counts: tuple[int, ...] = ()
    """The basic number of faults in a run, or of rounds of faults for `peers`. The schedule may multiply it."""
    wide_runs: float = 0.0
    """The fraction of seeds in which several servers may be down together, and `wide_targets` are enabled."""
    wide_targets: tuple[WeightedFault, ...] = ()
    """The additional faults of those seeds."""
    race_runs: float = 0.0
    """The fraction of seeds that stage one of the general races among the servers, instead of other faults."""
    varied_runs: float = 0.0
    """The fraction of seeds that draw the latencies, the sync times and the servers' settings."""
    graceful_runs: float = 0.0
    """The fraction of seeds in which a program gets SIGTERM instead of being killed; for `peers`, of kills."""
    outlasts_programs: bool = False
    """Whether faults also outlast the timeouts on which the programs' own code waits."""
    commit_every: int = 0
    """If nonzero, seeds that are multiples of this kill a consumer just after it commits, instead of other faults.

    These seeds are not chosen at random, so that even a test with few seeds includes some.
    """
    commit_fault: str = "kill"
    """The kind of fault in those seeds. A power loss also discards writes that were flushed but not synced."""
    lease_every: int = 0
    """If nonzero, seeds that are multiples of this pause lock holders until their leases expire.

    That replaces the other faults. `commit_every` takes precedence if both apply to a seed.
    """
    lost_response_every: int = 0
    """If nonzero, seeds that are multiples of this drop responses to the workload's writes, instead of other faults."""

    @property
    def is_for_programs(self) -> bool:
        """Whether the profile is meant for testing the user's own programs."""
        return bool(self.targets)

    @property
    def draws_a_cluster(self) -> bool:
        """Whether each seed draws its own cluster settings and kinds of faults."""
        return self.schedule not in ("uniform", "programs", "peers")

    @property
    def is_general(self) -> bool:
        """Whether the profile implies nothing about which faults a system tolerates, so a sweep may mix in others."""
        return self.schedule in ("uniform", "swarm") and not self.kinds


def _focused_swarm(summary: str, kinds: str) -> Profile:
    """Create a swarm profile that is restricted to a few related `kinds`, given as a space-separated list."""
    return Profile(summary, schedule="swarm", kinds=tuple(kinds.split()), own_runs=0.0, core="in the end")


_SEQUENCES = Profile(summary="", schedule="recovery", light_loads=(True, False), is_thorough=True)
"""The common base of the profiles `recovery`, `outages`, `retries` and `rounds`."""

# The profiles for the clients of a service derive from this one. Each `_replace` lists only the differences.
_PROGRAMS = Profile(
    summary="A few long faults hit your programs, their links and one server at a time.",
    schedule="programs",
    # Faults start within `duration`, and may last beyond it.
    times=Chaos(start=2 * SECOND, duration=5 * SECOND, longest=300 * SECOND),
    counts=(1, 2, 2, 3, 3, 4),
    targets=(
        WeightedFault("kill", hits="program", weight=3),
        WeightedFault("power-loss", hits="program", weight=2),
        WeightedFault("pause", hits="program", weight=3),
        WeightedFault("cut", hits="program", weight=2),
        WeightedFault("one-way-cut", hits="link", weight=3),
        WeightedFault("slow-link", hits="link", weight=1),
        WeightedFault("kill", hits="peer", weight=5),
        WeightedFault("power-loss", hits="peer", weight=1),
        WeightedFault("pause", hits="peer", weight=1),
        WeightedFault("isolate", hits="peer", weight=1),
    ),
)

_BLACKOUTS = _PROGRAMS._replace(
    summary="Like `programs`, but some seeds take down several servers, aim at a protocol step, or vary settings.",
    wide_runs=0.5,
    race_runs=0.15,
    varied_runs=0.3,
    wide_targets=(
        WeightedFault("kill", hits="majority", weight=3),
        WeightedFault("kill", hits="servers", weight=5),
        WeightedFault("power-loss", hits="servers", weight=4),
        WeightedFault("power-loss", hits="everything", weight=3),
        WeightedFault("kill", hits="everything", weight=2),
        WeightedFault("kill", hits="in turn", weight=3),
        WeightedFault("", hits="service", weight=4),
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

_PEERS = Profile(
    summary="Faults hit servers that are your programs, their leader most of all, and last until the others react.",
    schedule="peers",
    times=Chaos(start=2 * SECOND, duration=2 * SECOND, longest=600 * SECOND),
    counts=(2, 3, 4, 6),
    graceful_runs=0.25,
    targets=(
        WeightedFault("isolate", hits="leader", weight=6),
        WeightedFault("isolate", hits="program", weight=3),
        WeightedFault("halves", hits="minority", weight=2),
        WeightedFault("cut", hits="leader", weight=2),
        WeightedFault("one-way-cut", hits="leader", weight=2),
        WeightedFault("kill", hits="leader", weight=5),
        WeightedFault("kill", hits="program", weight=3),
        WeightedFault("kill", hits="servers", weight=2),
        WeightedFault("bounce", hits="leader", weight=3),
        WeightedFault("power-loss", hits="program", weight=1),
        WeightedFault("power-loss", hits="servers", weight=1),
        WeightedFault("pause", hits="leader", weight=3),
        WeightedFault("pause", hits="followers", weight=2),
        WeightedFault("reorder", hits="servers", weight=4),
        WeightedFault("reorder", hits="program", weight=2),
        WeightedFault("slow-link", hits="servers", weight=2),
        WeightedFault("lose", hits="servers", weight=1),
    ),
)

PROFILES: dict[str, Profile] = {
    SWARM: Profile(
        summary="Each seed picks a few kinds of faults, and its own cluster.",
        schedule="swarm",
        weight=2,
        calm_runs=0.1,
        core="in the end",
    ),
    "calm": _focused_swarm(
        summary="Messages are delayed, duplicated and reordered. Nothing crashes.",
        kinds="delay duplicate reorder slow-disk slow-kind hold-kind echo",
    )._replace(core="never"),
    "leaders": _focused_swarm(
        summary="Faults hit the leader, so that a new one must be elected.",
        kinds="kill bounce power-loss pause halves isolate mute deafen",
    )._replace(victims=("leader",)),
    "partitions": _focused_swarm(
        summary="The network splits, and nodes become unable to send or to receive.",
        kinds="halves bridge isolate cut one-way-cut mute deafen swizzle lose-kind hold",
    ),
    "disks": _focused_swarm(
        summary="Nodes lose power. Disks become slow, fill up, fail, or lie about syncing.",
        kinds="power-loss bounce slow-disk failing-disk lying-disk full-disk",
    ),
    "clocks": _focused_swarm(
        summary="Clocks drift and jump, among pauses and partitions.",
        kinds="skew drift strobe pause halves",
    ),
    "clients": _focused_swarm(
        summary="Clients crash, pause or are cut off.",
        kinds="client-crash client-pause client-cut duplicate bounce",
    )._replace(crashes_tests=True),
    "membership": _focused_swarm(
        summary="Members change and partitions of topics move, among crashes and network partitions.",
        kinds="kill halves",
    )._replace(own_runs=1.0, own_kinds=1.0),
    RECOVERY: _SEQUENCES._replace(
        summary="Bursts of faults alternate with restarts that expose lost data, also of the whole cluster.",
        weight=2,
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
            "client-crash",
            "client-pause",
            "client-cut",
            "kill",
            "bounce",
            "duplicate",
            "delay",
            "lose",
            "echo",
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
        # Only the last fault of a run can leave the cluster permanently stuck, so some runs are short.
        shorter_runs=(1, 1, 3, 8),
        sizes=(3, 3, 3, 5),
        sizes_for_changes=(3, 5),
        light_loads=(True,),
        core="between rounds",
    ),
    UNIFORM: Profile(
        summary="Every run has all kinds of faults at random times, on the scenario's own cluster.",
        schedule="uniform",
    ),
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
    PEERS: _PEERS,
    RESPONSES: _PEERS._replace(
        summary="Like `peers`, but every fourth seed drops responses to writes, and delays the clients' retries.",
        lost_response_every=4,
    ),
}
"""All profiles, by the name that `--profile` and `Chaos.profile` use."""


def profile_of(chaos: Chaos) -> Profile:
    """Return the profile that these settings name."""
    return PROFILES[chaos.profile]


def with_profile(chaos: Chaos, text: str) -> Chaos:
    """Return `chaos` with the profile and the options in `text`, such as `swarm,unfair,fixed=aim,like=7`.

    Raises BadInput if the profile or an option is unknown, or if the profile does not support an option.
    """
    name, *options = text.split(",")
    if name not in PROFILES:
        raise BadInput(no_such("profile", name, words=list(PROFILES), known=list(PROFILES)))
    profile = PROFILES[name]
    if profile.is_for_programs and options:
        raise BadInput(f'the profile "{name}" has no options')

    for option in options:
        chaos = _with_option(chaos, option)

    controls_draws = any(option != "unfair" for option in options)
    if controls_draws and not profile.draws_a_cluster:
        raise BadInput(f'the profile "{name}" makes no random choices that could be fixed or varied; use "{SWARM}"')
    return replace(chaos, profile=name)


def _with_option(chaos: Chaos, option: str) -> Chaos:
    """Return `chaos` with one profile option applied. Raises BadInput if the option is unknown."""
    if option == "unfair":
        return replace(chaos, unfair=True)

    if re.fullmatch(r"like=-?[0-9]{1,19}", option):
        seed = int(option.removeprefix("like="))
        return replace(chaos, like=(*chaos.like, seed))

    fixed_options = [f"fixed={choice}" for choice in CHOICES]
    if option in fixed_options:
        return replace(chaos, fixed=(*chaos.fixed, option.removeprefix("fixed=")))

    valid_options = ["unfair", "like=SEED", *fixed_options]
    raise BadInput(no_such("profile option", option, words=valid_options, known=valid_options))
