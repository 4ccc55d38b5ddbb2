"""Which faults a system claims to survive, and those that it adds to the random faults of nodes and links."""

from __future__ import annotations

import json
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any, Protocol

from playground.model import Ask, StepActions

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable

    from algorithms.machine import Record
    from nodes.world import World
    from playground.checks import Key
    from playground.health import Work
    from playground.model import ServiceSpec, Spec
    from playground.system_api.cures import Cure, Exposure


class FaultDraws(Protocol):
    """The nodes of a run, and the random choices that its seed makes for the fault schedule."""

    servers: tuple[str, ...]
    clients: tuple[str, ...]
    honest: tuple[str, ...]
    """The servers that may lose power, because their disks never lie about a sync."""

    def between(self, least: int, most: int) -> int:
        """Both ends are possible."""

    def any[T](self, among: Sequence[T]) -> T:
        """Each is equally likely."""

    def target(self, among: Sequence[str]) -> str:
        """The node that a fault should hit. A profile may prefer some nodes."""

    def shuffled(self, names: tuple[str, ...]) -> tuple[str, ...]:
        """The same names in a random order."""

    def sometimes(self, probability: float) -> bool:
        """True with this probability."""


class ServiceFaults(Protocol):
    """The faults of one service, in addition to those of nodes and links."""

    @property
    def kinds(self) -> tuple[str, ...]:
        """The names of its faults in scenarios, which must be unique among all systems."""

    def begin(self, draws: FaultDraws, /) -> None:
        """Make the random choices that hold for the whole fault schedule."""

    def actions(self, kind: str, lasts: int, draws: FaultDraws, /) -> StepActions:
        """Generate a fault of this kind that ends after `lasts` us."""


def write_list(names: Sequence[str]) -> str:
    """A list as `--set` takes it, without spaces, because those separate the settings of a variation."""
    return json.dumps(names, separators=(",", ":"))


class FaultModel:
    """What a system is built to survive, and what random faults can aim at."""

    survives: tuple[str, ...] = ()
    """The kinds of faults that its servers are built to survive, as in `only`; empty for all. A scenario that lists no
    kinds gets these."""
    survives_full_restart: bool = True
    """Whether most or all of its servers may be down at once. If not, each fault hits one server."""
    survives_full_power_loss: bool = True
    """Whether it syncs what it acknowledges. If not, a test of programs never cuts the power of several servers."""
    variations: tuple[tuple[str, ...], ...] = ()
    """Settings under which it keeps its guarantee, for a swarm to draw from. Each tuple has alternatives to the
    default, such as `("reads=log", "reads=lease lease_drift_bound=50ms")` or `("client.linger=5ms",)`."""
    rare_variations: tuple[tuple[str, ...], ...] = ()
    """More variations, each drawn in one run of four. `swarm` and the narrow profiles do not draw them."""
    small_variations: tuple[tuple[str, ...], ...] = ()
    """Settings under which a few dozen requests reach what otherwise needs many, such as snapshots. Where the
    profile `rounds` lightens the load, one of each tuple replaces the scenario's value. An empty text keeps that."""
    waived_by_variations: tuple[tuple[str, str], ...] = ()
    """Pairs of a setting and a check. The check may fail in a run that has drawn the setting, which no user chose."""
    needs_its_workload: tuple[str, ...] = ()
    """Settings that are safe only with the workload that `workload_variations` gives them. Such a variation is not
    drawn if the scenario sets one of them, or if it has steps or gateways, which can make any request."""
    workload_faults: tuple[tuple[str, tuple[str, ...]], ...] = ()
    """Settings of the workload that inject faults of their own, each with the kinds that it uses. A variation with one
    of them is drawn only if the scenario permits all these kinds, and limits neither `victims` nor `longest`."""
    unfair_with: tuple[tuple[str, str], ...] = ()
    """Pairs of a kind of fault, or a profile, and a setting of `variations` under which the system does not claim to
    survive it."""
    extra_requests: tuple[str, ...] = ()
    """Steps with requests that no workload makes, for a swarm to add. `{service}` stands for the service's name."""
    rare_requests: tuple[str, ...] = ()
    """More requests, which join `extra_requests` in the profiles that draw `rare_variations`."""
    races: str = ""
    """A module with races that need knowledge of the protocol, for the profile `rounds`. Its function
    `races(stage, service)` lists those that the scenario permits."""
    spared: tuple[str, ...] = ()
    """Client nodes that stand for reliable infrastructure. The profiles that a sweep mixes in spare them."""
    fixed: tuple[str, ...] = ()
    """What those profiles do not draw, such as `nodes` or `network`."""
    commit_requests: tuple[type[Record], ...] = ()
    """The messages with which a consumer commits its position. The profile `consumers` kills it right then."""

    def faults(self, service: ServiceSpec, asked: Sequence[Ask], clients: tuple[str, ...]) -> ServiceFaults | None:
        """The service's own faults. `asked` are the requests in the scenario's steps."""
        return None

    def rare_faults(self, service: ServiceSpec, asked: Sequence[Ask], clients: tuple[str, ...]) -> ServiceFaults | None:
        """What replaces `faults` in the profiles that draw `rare_variations`. It must have the same kinds."""
        return self.faults(service, asked, clients)

    def live_faults(self, service: ServiceSpec, spec: Spec) -> ServiceFaults | None:
        """What replaces `faults` where real clients or programs use the service. It has some of the same kinds.

        These faults aim at what exists when they strike, which `draws.session` shows, and add no client and no data.
        """
        return None

    def workload_variations(self, service: str, workload: Any, clients: tuple[str, ...]) -> Iterable[str]:
        """Changes of the workload that reach more of the system, such as a third contender for a lock.

        Each is settings as `--set` takes them. Where `rare_variations` are drawn, each is used in one run of three.
        """
        return ()

    def read_through(self, server: str, f: str, key: Key) -> tuple[Record, ...]:
        """The requests that read, through this server, what the operation `f` of a history has written to `key`.

        With none, a system that has the command `get` is read by a client whose links to the other servers are cut.
        """
        return ()

    def has_recovered(self, world: World, service: str) -> bool:
        """Whether no server is catching up or waiting for anything at this instant. This must change nothing.

        Between its faults, the profile `rounds` sometimes waits for that. If it waits in vain, it injects no more
        faults, which might free a server that is stuck. The check `liveness` then gives the verdict.
        """
        return True

    def has_targets(self, settings: Any) -> bool:
        """Whether it is checked against figures, such as a latency, that hold only under the scenario's own faults."""
        return False

    def budget(self, settings: Any) -> int | None:
        """How many servers may be out while the service still serves all clients; None for any minority."""
        return None

    def failover_time(self, settings: Any) -> int:
        """How long its servers need to notice that one is dead (us). The faults of a served cluster outlast that."""
        return self.election_timeout(settings) or 0

    def reaction_time(self, service: ServiceSpec) -> int:
        """By then every timeout that one fault starts has run out, the clients' too, even after a split vote (us)."""
        return 3 * self.failover_time(service.settings)

    def adjustment_time(self, service: ServiceSpec, is_announced: bool) -> int:
        """So long after the loss of a server, a timeout may still change what the others can do (us)."""
        return 0 if is_announced else self.failover_time(service.settings)

    def cure(self, service: ServiceSpec, exposure: Exposure) -> Cure | None:
        """The changes with which it should survive the loss of any one failure domain; None if it knows none."""
        return None

    def caveats(self, service: ServiceSpec, members: tuple[str, ...], stopped: Collection[Work]) -> Iterable[str]:
        """Sentences on the risks of this design that single faults do not show. Those have `stopped` some work."""
        return ()

    def election_timeout(self, settings: Any) -> int | None:
        """The longest election timeout (us), if any healthy majority serves clients whatever the other servers do."""
        return None
