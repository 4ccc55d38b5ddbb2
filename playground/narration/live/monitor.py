"""Observes a run to provide the status of each service and a log of notable events, for the dashboard and reports.

`Monitor` logs what concerns the whole cluster: injected faults, crashes, added nodes and changes of load. It owns one
`ServiceMonitor` per service, and those add their own lines through `Monitor.tell`. The log is called the *story*. A
service's health over time is its *lane*, and an `Episode` tracks the reaction to recent actions.

A *command* is one action of the user or the scenario, such as `isolate n1`, and can expand into many faults. A
*trigger* (`When`) is a fault that waits for an event on a node, and then injects further faults.

What is recorded depends only on the observations, never on when it is read. A replay therefore has the same story and
the same lanes at any speed. Times are microseconds.
"""

from collections import deque
from collections.abc import Callable, Sequence
from itertools import groupby

from nodes.agenda import Arrival
from nodes.faults import Fault, HealLink, Kill, LinkFault, Release, StopService, When
from nodes.observation import Booted, Crashed, Injected, Observation, Turn, Watch
from playground.cluster import changes_nothing, ends_partition, faults_to_log
from playground.health import Health, Line, LineKind, RequestCounts, Status
from playground.meters import LiveRecorder
from playground.model import load_of
from playground.narration.live.actions import action_line, attribute_to_trigger, can_share_line
from playground.narration.live.episode import Episode
from playground.narration.live.service_monitor import ServiceMonitor

MAX_LINES = 1_000
"""The capacity of the story. Older lines are dropped."""

_CLUSTER_WIDE = ""
"""The `service` of a line that does not belong to any one service."""


class Monitor:
    """The status and event log of a simulated cluster, from the moment when the monitor is created.

    It narrates what its `recorder` measures. The constructor subscribes both to the world. After unpickling, call
    `attach` to subscribe them again.

    The world calls `_on_fault` before each fault takes effect, and `_end_command` after a command's last fault. Similar
    faults end up in one line in two ways:

    - The link faults of a command collect in `_pending_link_faults`, and `_end_command` logs them together.
    - Other faults, and those of a trigger, are logged immediately. `_log_fault` may then replace the story's last line
      by one that includes the new fault.
    """

    def __init__(self, recorder: LiveRecorder, listener: Callable[[Line], None] | None = None) -> None:
        """Attach a new `recorder`, and start observing its session.

        If a `listener` is given, it receives every line immediately and the story stays empty, so no lines are merged
        or dropped.
        """
        session = recorder.session
        world = session.world
        spec = session.spec
        self.recorder = recorder
        self._listener = listener
        self._world = world
        self._spec = spec
        self.is_production = spec.production
        """Whether the cluster is the preset `production`."""
        self.limits = spec.load
        """The load settings, such as the servers' capacity."""

        self._load_factor = load_of(world, spec)
        """The load after the latest command, as a multiple of the usual load."""
        self._clients = list(spec.clients)
        self._lines: deque[Line] = deque(maxlen=MAX_LINES)
        self.told = 0
        """The total number of lines in the story so far, including those that have been dropped."""
        self._pending_link_faults: dict[Fault, bool] = {}
        """The link faults of the current command, each mapped to whether it had no effect."""
        self._last_line_faults: list[Fault] = []
        """The faults that the story's last line describes. A similar fault can be merged into that line."""
        self._last_line_trigger: When | None = None
        """The trigger that fired those faults, if any."""

        self.services = {
            name: ServiceMonitor(self, session.timelines[name], service) for name, service in recorder.services.items()
        }
        for name, service in self.services.items():
            workload = spec.work(name)
            # Without traffic, the end of a move is the last news of a service, so it must not come early.
            service.narrator.awaits_holders = workload is not None and 0 < workload.until <= workload.start
        self.episode: Episode = Episode(world, tuple(self.services.values()))
        self.attach()

    def attach(self) -> None:
        """Subscribe to the world, before and after the recorder.

        An episode must start before the meters count the impact of its first fault. The services are narrated last,
        which reports a lost write in the same turn in which a watcher detects it.
        """
        self._world.add_observer(Watch(self._observe, nodes=self._spec.clients, after_faults=self._end_command))
        self.recorder.attach()
        for name, monitor in self.services.items():
            self._world.add_observer(Watch(monitor.observe, service=name, after_faults=monitor.look))

    def status(self, service: str) -> Status:
        """Return the current status of a service."""
        return self.services[service].status()

    def served(self, service: str, slices: int, width_us: int) -> tuple[RequestCounts, ...]:
        """Return the request counts of the last `slices` time slices, oldest first.

        Slices start at multiples of `width_us`, ideally a multiple of 10 ms. The last one contains the current time.
        """
        return self.services[service].requests.served(self._world.now, slices, width_us)

    def lane(self, service: str) -> Sequence[tuple[int, Health]]:
        """Return each time at which the service's health changed, paired with the new health."""
        monitor = self.services[service]
        recorded = monitor.timeline.healths
        current_health = monitor.status().health
        if recorded:
            _, last_health = recorded[-1]
            if last_health is current_health:
                return tuple(recorded)

        # The timeline is out of date. Extend it to the present, and keep the first sample of each run of equal health.
        samples = (*recorded, *monitor.while_idle(), (self._world.now, current_health))
        return tuple(next(run) for _, run in groupby(samples, key=lambda sample: sample[1]))

    @property
    def story(self) -> Sequence[Line]:
        """The most recent lines of the event log, oldest first."""
        return self._lines

    def title(self, service: str) -> str:
        """Return the service's name for use in sentences: "Raft", "the ring", or the name that the user gave it."""
        return self.services[service].meter.title

    def episode_of(self, packet: Arrival, with_details: bool = True) -> str:
        """Return the activity that a message in flight belongs to, such as "election".

        The result is empty for routine traffic and for a message that cannot be delivered. Without `with_details`,
        it is also empty for the message types that the service's narrator considers details.
        """
        monitor = self.services[packet.service]
        if not with_details and isinstance(packet.message, monitor.narrator.details):
            return ""

        payload = monitor.system.messaging.payload(packet.message) or packet.message
        activity = monitor.narrator.episode_of(packet, payload)
        if activity and monitor.timeline.servers.hears(listener=packet.target, speaker=packet.source):
            return activity
        return ""

    def is_ready(self, service: str, has_workload: bool) -> bool:
        """Return whether a new service has started: it is healthy and, given a workload, has served a request."""
        monitor = self.services[service]
        is_serving = monitor.requests.succeeded > 0 or not has_workload
        return is_serving and monitor.status().health is Health.OK and monitor.narrator.is_ready(monitor.state())

    def tell(self, line: Line) -> None:
        """Append a line to the story, or pass it to the listener if there is one.

        A service's line that repeats the previous line is dropped, because a loop would otherwise evict all others.
        """
        if self._listener is not None:
            self._listener(line)
            return

        if self._lines and line.service:
            previous = self._lines[-1]
            if previous.service == line.service and previous.text == line.text:
                return
        self._lines.append(line)
        self._last_line_faults = []  # Nothing can be merged into this line, unless `_log_fault` added it.
        self.told += 1

    # ------------------------------------------------------------ cluster-wide events

    def _observe(self, observation: Observation) -> None:
        """Log an injected fault, a crash or a new node. The recorder has not seen the observation yet."""
        if type(observation) is Turn:  # Only clients' turns arrive here.
            self.services[observation.service].note_idle_time(observation.at)
        elif type(observation) is Injected:
            self._on_fault(observation.at, observation.fault)
            for monitor in self.services.values():
                monitor.note_idle_time(observation.at)
        elif type(observation) is Crashed:
            self._on_crash(observation)
        elif type(observation) is Booted:
            self._on_boot(observation)

    def _on_fault(self, at: int, fault: Fault) -> None:
        """Log a fault that is about to take effect. The link faults of a command are deferred to `_end_command`."""
        world = self._world
        if world.is_exiting:  # The fault is part of a node's own shutdown, not a new action.
            if type(fault) is Kill:
                self.tell(Line(at, _CLUSTER_WIDE, f"{fault.node} has shut down.", nodes=(fault.node,), actor="node"))
            return

        # A fault without effect, such as a needless `heal`, must not reset the metrics on the dashboard.
        has_no_effect = changes_nothing(fault, world)
        if not has_no_effect:
            self.episode.note_action(at, restarts_recovery=not _degrades_link(fault))

        if type(fault) is StopService and (reason := self._halt_reason(fault)):
            text = f"The {fault.service} on {fault.node} has halted: {reason}."
            self.tell(Line(at, _CLUSTER_WIDE, text, nodes=(fault.node,), health=Health.DOWN, actor="node"))
        elif isinstance(fault, LinkFault) and not world.firing:  # `firing` is the trigger that injects it, if any.
            self._pending_link_faults.setdefault(fault, has_no_effect)
        elif isinstance(fault, LinkFault) or not has_no_effect:
            # A link fault is logged even without effect, or a cut might seem to be in one direction only.
            if ends_partition(fault, world):
                line = Line(at, _CLUSTER_WIDE, "Ended the earlier partition.", faults=(fault,))
                self.tell(attribute_to_trigger(line, world.firing))
            self._log_fault(at, fault)

    def _on_crash(self, crash: Crashed) -> None:
        self.episode.note_action(crash.at, restarts_recovery=True)
        text = f"{crash.node} crashed: {crash.reason}."
        self.tell(Line(crash.at, _CLUSTER_WIDE, text, nodes=(crash.node,), health=Health.DOWN, actor="node"))

    def _on_boot(self, boot: Booted) -> None:
        """Log a node that was added during the run. Restarts and the initial boot at time 0 are ignored."""
        is_first_boot = boot.life == 1  # `life` counts a node's incarnations.
        is_new_node = is_first_boot and boot.at > 0 and boot.at == self._world.node(boot.node).booted_at
        if not is_new_node:
            return

        self.episode.note_action(boot.at)
        has_cut_links = any(link.blocked for link in self._world.network.links())
        connectivity = ", connected to all nodes" if has_cut_links else ""
        text = f"Added node {boot.node}{connectivity}."
        self.tell(Line(boot.at, _CLUSTER_WIDE, text, nodes=(boot.node,), kind=LineKind.MACHINE_ADDED))

    def _halt_reason(self, fault: StopService) -> str:
        """Return why a service stopped by itself (a full disk or a failed start); empty if neither applies."""
        node = self._world.node(fault.node)
        if node.must_halt(fault.service):
            return "its disk is full"
        return node.failed_starts.get(fault.service, "")

    def _end_command(self) -> None:
        """Log a finished command's link faults as one line, and any change that it made to the load."""
        link_faults = faults_to_log(self._pending_link_faults)
        self._pending_link_faults = {}
        if link_faults:
            self.tell(action_line(self._world.now, link_faults, self._servers()))

        previous_factor = self._load_factor
        self._load_factor = load_of(self._world, self._spec)
        if self._load_factor != previous_factor:
            self.episode.note_action(self._world.now)
            self.tell(_load_change_line(self._world.now, previous_factor, self._load_factor))

    def _servers(self) -> list[str]:
        return [name for name in self._world.names if name not in self._clients]

    def _log_fault(self, at: int, fault: Fault) -> None:
        """Add a line for a fault, or merge it into the last line if that has similar faults of the same instant."""
        trigger = self._world.firing
        group = [fault]
        if self._can_merge(at, fault, trigger):
            group = [*self._last_line_faults, fault]
            self._lines.pop()
            self.told -= 1

        self.tell(attribute_to_trigger(action_line(at, group, self._servers()), trigger))
        # This must follow `tell`, which clears `_last_line_faults`.
        self._last_line_faults = group
        self._last_line_trigger = trigger

    def _can_merge(self, at: int, fault: Fault, trigger: When | None) -> bool:
        """Return whether the story's last line can be extended to include this fault."""
        if not self._lines or not self._last_line_faults:
            return False
        is_same_occasion = self._lines[-1].at == at and self._last_line_trigger == trigger
        return is_same_occasion and can_share_line(self._last_line_faults[-1], fault)


def _degrades_link(fault: Fault) -> bool:
    """Return whether a fault impairs a link, as opposed to repairing one or targeting something else."""
    return isinstance(fault, LinkFault) and not isinstance(fault, HealLink | Release)


def _load_change_line(at: int, previous_factor: float, factor: float) -> Line:
    """Describe a change of load. The factors are multiples of the usual load."""
    level = "the usual level" if factor == 1 else f"{factor:g} times the usual level"
    verb, direction = ("Raised", "up") if factor > previous_factor else ("Lowered", "down")
    return Line(at, _CLUSTER_WIDE, f"{verb} the load to {level}.", brief=f"load {direction} to {factor:g}x")
