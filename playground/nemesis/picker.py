"""The random choices of a run that concern its cluster: whom a fault hits, and the systems' own faults."""

from collections.abc import Callable, Collection, Sequence

from nodes.random_streams import RandomStream
from playground.cluster import Session
from playground.model import Ask, At, Line, Spec
from playground.model.catalogue import HOSTS
from playground.nemesis.choices import Choices
from playground.nemesis.drawing import SwarmDraw
from playground.nemesis.profiles import Chaos, profile_of
from playground.nemesis.subject import LEADING, ExtraRequests, service_faults, spared_clients
from playground.system_api import FaultDraws

Names = tuple[str, ...]


def minority_of(servers: Names) -> int:
    """How many servers a majority can do without, but at least one."""
    return max(1, (len(servers) - 1) // 2)


class Picker(Choices):
    """The `FaultDraws` of a run. `requests` are those of the scenario's steps."""

    session: Session
    """Only a schedule that watches the cluster has it."""

    def __init__(self, chaos: Chaos, drawn: SwarmDraw, seed: int | str, spec: Spec, requests: Sequence[Ask]) -> None:
        super().__init__(RandomStream(seed, "chaos"))
        profile = profile_of(chaos)
        self.drawn = drawn
        self.end = chaos.start + drawn.duration
        """When the time for faults is over (us)."""
        self._must_strike = "gap" in chaos.fitted and spec.production
        self.servers = spec.nodes
        self.clients = spec.clients
        shuffled = self.shuffled(spec.nodes)
        minority = (len(spec.nodes) - 1) // 2
        self.liars = shuffled[:minority] if "lying-disk" in drawn.kinds else ()
        """The servers whose disks may lie. They are chosen once, and never lose power."""
        self.honest = shuffled[minority:]
        self.ordinary_clients = _ordinary_clients(chaos, spec)
        """The clients that may crash, pause or be cut off."""
        self.cut_clients = self.ordinary_clients if "cut" in chaos.kinds or not profile.is_thorough else ()
        """The clients whose links the faults of servers' links may include."""
        self.out: Callable[[], Collection[str]] = tuple
        """Returns the servers that a swarm has put out."""
        is_live = chaos.is_served or profile.is_for_programs
        own = (*service_faults(spec, requests, profile.is_thorough, is_live), ExtraRequests(spec, profile.is_thorough))
        self._services = [service for service in spec.services if profile.is_for_programs and service.kind not in HOSTS]
        """The services whose leaders matter to programs, which have none themselves."""
        self._own = {kind: faults for faults in own for kind in faults.kinds}
        for faults in own:
            faults.begin(self)

    def in_time(self, now: int, due: int) -> int:
        """When the first fault of a run strikes, which was drawn for `due` (us).

        Real timeouts make the gaps long, so a short run would often have no fault, and test nothing. A fault that
        would come too late therefore moves into the first half of the time that is left.
        """
        if not (self._must_strike and now < self.end <= due):
            return due
        half = max(1, (self.end - now) // 2)
        return now + 1 + (due - now) % half

    def target(self, among: Sequence[str]) -> str:
        """Often one that is out: operators remove dead nodes, and leaders hand over to those that have just died."""
        out = [node for node in among if node in self.out()]
        return self.any(out if out and self.sometimes(0.5) else among)

    def present(self) -> Names:
        """The servers that exist now."""
        return tuple(server for server in self.servers if server in self.session.world.nodes)

    def leading(self) -> str:
        """The leader of a random service; empty if it has none."""
        service = self.any(self._services or self.session.spec.services).name
        inspection = self.session.system(service).inspection
        roles = (role for role in inspection.roles if role in LEADING)
        return next((name for role in roles for name in inspection.in_role(self.session.world, service, role)), "")

    def leader_first(self) -> Names:
        """The servers that exist now, in a random order after the leader."""
        leader = self.leading()
        return tuple(sorted(self.shuffled(self.present()), key=lambda server: server != leader))

    def own_kinds(self) -> list[str]:
        """The kinds of the systems' own faults that the seed has drawn."""
        return [kind for kind in self.drawn.kinds if kind in self._own]

    def own_fault(self, kind: str, at: int, lasts: int, draws: FaultDraws | None = None) -> Line:
        """A fault of one of those kinds, which ends by itself. The line is empty if there is nothing to aim at."""
        actions = self._own[kind].actions(kind, lasts, draws or self) if kind in self._own else ()
        return Line(0, At(at, actions), kind)


def _ordinary_clients(chaos: Chaos, spec: Spec) -> Names:
    if chaos.is_served:
        return spec.gateways
    if not profile_of(chaos).is_thorough:
        return spec.clients
    return tuple(client for client in spec.clients if client not in (*spec.gateways, *spared_clients(spec)))
