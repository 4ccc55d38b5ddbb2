"""Observes a run, and says how each service is doing and what has happened.

What it records depends on the observations alone, never on when somebody asks. So a replay has the same story and the
same lanes, however fast it runs.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Sequence
from functools import partial
from itertools import groupby

from nodes.agenda import Arrival
from nodes.faults import Fault, HealLink, Kill, LinkFault, Release, StopService, When
from nodes.observation import Booted, Crashed, Injected, Observation, Watch
from nodes.world import World
from playground.figures.balance import BalanceMeter
from playground.figures.recovery import RecoveryWork
from playground.runs.commands.add_and_remove_nodes import removed_nodes
from playground.runs.commands.halts import Halts
from playground.runs.commands.no_effect import ends_partition, is_void, worth_telling
from playground.runs.narration.story.actions import action_line, continues, fired
from playground.runs.narration.story.episode import Episode
from playground.runs.narration.story.service_monitor import ServiceMonitor
from playground.session.load import load_of
from playground.session.session import Session
from playground.session.spec import Spec
from playground.status.timeline import Timeline
from playground.status.values import Health, Line, LineKind, RequestCounts, Status

MAX_LINES = 1_000


class Monitor:
    """Watches the world of a session from now on. After unpickling, call `attach` again."""

    def __init__(
        self, world: World, spec: Spec, watchers: Sequence[object] = (), listener: Callable[[Line], None] | None = None
    ) -> None:
        """`watchers` are those of the spec's services, if any observe the world. Only they notice lost writes.

        A `listener` gets each line at once, and in place of the story. So no lines are joined or left out.
        """
        self._listener = listener
        self._world = world
        self._spec = spec
        self.is_production = spec.production
        self.skips_start = spec.script_rules
        self.limits = spec.load
        self.first_nodes = world.names
        self.halts: Halts | None = None
        self.recovery: dict[str, RecoveryWork] = {}
        self.balance: dict[str, BalanceMeter] = {}
        self._load = load_of(world, spec)
        self._clients = list(spec.clients)
        self._lines: deque[Line] = deque(maxlen=MAX_LINES)
        self.told = 0
        """How many lines the story has had, including those that it has dropped."""
        self._links: dict[Fault, bool] = {}
        """What the present command has done to links, each with `is_void`."""
        self._faults: list[Fault] = []
        self._trigger: When | None = None
        """The faults of the story's last line, and what has fired them."""
        by_name = {service.name: watcher for service, watcher in zip(spec.services, watchers, strict=False)}
        self.services = {
            service.name: ServiceMonitor(
                self, Timeline.of(world, service.name), spec.work(service.name), by_name.get(service.name)
            )
            for service in spec.services
        }
        self.episode: Episode = Episode(world, tuple(self.services.values()))
        self.attach()

    def attach(self) -> None:
        """Become the world's last observer, so as to tell of losses in the turn in which a watcher finds them."""
        for observer in (self._notice, *(monitor.observe for monitor in self.services.values())):
            self._world.remove_observer(observer)
        self._world.add_observer(Watch(self._notice, nodes=(), after_faults=self._end_command))
        for name, service in self.services.items():
            self._world.add_observer(Watch(service.observe, name, after_faults=service.after_faults))

    def follow(self, session: Session) -> None:
        """Also note the crashes, recovery and moves that an overview needs. After unpickling, call this again."""
        if self.halts is None:
            self.halts = Halts(session)
            self.recovery = {
                name: RecoveryWork(session, name, monitor.meter) for name, monitor in self.services.items()
            }
            for name, monitor in self.services.items():
                self.balance[name] = BalanceMeter(session, name, monitor.meter, partial(removed_nodes, session))
        elif not self.halts.is_attached:
            self.halts.attach()
            for work in self.recovery.values():
                work.attach(session)
            for balance in self.balance.values():
                balance.attach()

    def status(self, service: str) -> Status:
        """How the service is doing at this instant."""
        return self.services[service].status()

    def served(self, service: str, slices: int, width_us: int) -> tuple[RequestCounts, ...]:
        """The clients' requests in the last `slices` slices of time, oldest first.

        Slices begin at multiples of `width_us`, which is best a multiple of 10 ms. The last one contains the present.
        """
        return self.services[service].requests.served(self._world.now, slices, width_us)

    def lane(self, service: str) -> Sequence[tuple[int, Health]]:
        """The instants at which the service's health changed, each with the health from then on."""
        watched = self.services[service]
        lane = watched.timeline.healths
        health = watched.status().health
        if lane and lane[-1][1] is health:
            return tuple(lane)
        changes = (*lane, *watched.while_idle(), (self._world.now, health))
        return tuple(next(same) for _, same in groupby(changes, key=lambda change: change[1]))

    @property
    def story(self) -> Sequence[Line]:
        """The latest lines of what happened, in the order of time."""
        return self._lines

    def title(self, service: str) -> str:
        """What sentences call the service: "Raft", "the ring", or the name that the user gave it."""
        return self.services[service].meter.title

    def episode_of(self, packet: Arrival, with_details: bool = True) -> str:
        """What a message under way is part of, such as "election"; empty for routine, or if it will be lost."""
        watched = self.services[packet.service]
        if not with_details and isinstance(packet.message, watched.narrator.details):
            return ""
        noun = watched.narrator.episode_of(packet, watched.system.messaging.payload(packet.message) or packet.message)
        return noun if noun and watched.timeline.servers.hears(packet.target, packet.source) else ""

    def is_ready(self, service: str, has_workload: bool) -> bool:
        """Whether a new service has started: it is healthy, and has served its workload's first request."""
        watched = self.services[service]
        is_serving = watched.requests.succeeded > 0 or not has_workload
        return is_serving and watched.status().health is Health.OK and watched.narrator.is_ready(watched.state())

    def tell(self, line: Line) -> None:
        """Add a line to the story, unless its service has just said the same. A loop would push out all else."""
        if self._listener is not None:
            self._listener(line)
            return
        last = self._lines[-1] if self._lines else None
        if last is not None and line.service and (last.service, last.text) == (line.service, line.text):
            return
        self._lines.append(line)
        self._faults = []
        self.told += 1

    def _notice(self, seen: Observation) -> None:
        if type(seen) is Crashed or (type(seen) is Injected and self._is_action(seen.fault)):
            self.episode.note_action(seen.at, restarts_recovery=not _sets_link_fault(seen))
        if type(seen) is Injected and self._world.is_exiting:
            if type(seen.fault) is Kill:
                self.tell(Line(seen.at, "", f"{seen.fault.node} has shut down.", (seen.fault.node,), actor="node"))
        elif type(seen) is Injected and type(seen.fault) is StopService and (why := self._why_halted(seen.fault)):
            text = f"The {seen.fault.service} on {seen.fault.node} has halted: {why}."
            self.tell(Line(seen.at, "", text, (seen.fault.node,), Health.DOWN, actor="node"))
        elif type(seen) is Injected and isinstance(seen.fault, LinkFault) and not self._world.firing:
            self._links.setdefault(seen.fault, is_void(seen.fault, self._world))
        elif type(seen) is Injected and (isinstance(seen.fault, LinkFault) or not is_void(seen.fault, self._world)):
            if ends_partition(seen.fault, self._world):
                ending = Line(seen.at, "", "Ended the earlier partition.", faults=(seen.fault,))
                self.tell(fired(ending, self._world.firing))
            self._tell_of(seen.at, seen.fault)
        elif type(seen) is Crashed:
            text = f"{seen.node} crashed: {seen.reason}."
            self.tell(Line(seen.at, "", text, (seen.node,), Health.DOWN, actor="node"))
        elif type(seen) is Booted and seen.life == 1 and seen.at == self._world.node(seen.node).booted_at > 0:
            self.episode.note_action(seen.at)
            is_cut = any(link.blocked for link in self._world.network.links())
            links = ", connected to all nodes" if is_cut else ""
            text = f"Added node {seen.node}{links}."
            self.tell(Line(seen.at, "", text, (seen.node,), kind=LineKind.MACHINE_ADDED))

    def _why_halted(self, fault: StopService) -> str:
        node = self._world.node(fault.node)
        return "its disk is full" if node.must_halt(fault.service) else node.failed_starts.get(fault.service, "")

    def _is_action(self, fault: Fault) -> bool:
        """Whether a command changes anything. A needless `heal` must leave the figures on the screen."""
        return not self._world.is_exiting and not is_void(fault, self._world)

    def _end_command(self) -> None:
        links = worth_telling(self._links)
        self._links = {}
        if links:
            self.tell(action_line(self._world.now, links, self._servers()))
        before = self._load
        self._load = load_of(self._world, self._spec)
        if self._load != before:
            self.episode.note_action(self._world.now)
            level = "the usual level" if self._load == 1 else f"{self._load:g} times the usual level"
            verb, way = ("Raised", "up") if self._load > before else ("Lowered", "down")
            brief = f"load {way} to {self._load:g}x"
            self.tell(Line(self._world.now, "", f"{verb} the load to {level}.", brief=brief))

    def _servers(self) -> list[str]:
        return [name for name in self._world.names if name not in self._clients]

    def _tell_of(self, at: int, fault: Fault) -> None:
        done = self._faults
        trigger = self._world.firing
        is_same_moment = bool(self._lines) and (self._lines[-1].at, self._trigger) == (at, trigger)
        if done and is_same_moment and continues(done[-1], fault):
            self._lines.pop()
            self.told -= 1
        else:
            done = []
        self.tell(fired(action_line(at, [*done, fault], self._servers()), trigger))
        self._faults = [*done, fault]
        self._trigger = trigger


def _sets_link_fault(seen: Observation) -> bool:
    return (
        type(seen) is Injected and isinstance(seen.fault, LinkFault) and not isinstance(seen.fault, HealLink | Release)
    )
