"""A run as the data that the page plays: pictures of the tiles, states that change, messages that fly, and events.

The page cannot simulate, so the run is played here and written down. Roles and faults have their exact times. The
figures of the servers are sampled, and of a very busy run only the messages and events nearest to the important events
are kept, so that a page stays small enough to mail. Times are microseconds.
"""

from bisect import bisect_left
from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import dataclass
from itertools import pairwise
from typing import Any

from msgspec.structs import replace

from algorithms.machine import Answer, Failed, Note, Received, Send, Unknown
from nodes.agenda import Arrival
from nodes.network import Link
from nodes.observation import Lost, Observation, Turn, Watch
from playground.checks import CheckResult
from playground.cluster import Recording
from playground.cluster.event_log import RunLog, is_routine, merged, repeats, sentence, together, violations
from playground.debugger import Replicas
from playground.health import Detail
from playground.io import brief
from playground.model import LogLine, Sort
from playground.record import RunRecord

SAMPLES = 600
"""How often at most the figures of a service are noted, apart from changes of a role."""
MOST_MESSAGES = 200_000
MOST_EVENTS = 12_000
MOST_TILES = 600
"""The most pictures of a tile, of all services together."""
MOST_TILES_OF_A_CLIP = 120
"""The same for a clip, of which a page may have many."""
LONGEST = 400
"""Characters of an event or a status."""


@dataclass(slots=True)
class _Message:
    """`route` is service, kind, source and target. `ended` is None while it is under way."""

    route: tuple[str, str, str, str]
    sent: int
    ended: int | None = None
    lost: bool = False


class _Track:
    """A value over time: the instants at which it changed, and what it became."""

    def __init__(self) -> None:
        self.times: list[int] = []
        self.values: list[Any] = []

    def note(self, at: int, value: Any) -> None:
        if self.values[-1:] != [value]:
            self.times.append(at)
            self.values.append(value)

    def packed(self) -> dict[str, Any]:
        return {"gaps": _gaps(self.times), "values": self.values}


def _gaps(times: Iterable[int]) -> list[int]:
    """Differences compress better than times."""
    return [later - earlier for earlier, later in pairwise((0, *times))]


class _Camera:
    """Plays a recording and notes what happens from `since` on."""

    def __init__(
        self,
        recording: Recording,
        since: int,
        most_tiles: int,
        hidden: frozenset[Detail],
        replicas: Replicas | None,
        result: RunRecord | None,
        tiles: tuple[str, ...],
    ) -> None:
        from tui.filming.tiles import TileCamera  # The screen's painters are loaded only when a page is made.

        self.recording = recording
        self.since = since
        self.log = RunLog(recording.spec.services)
        self.messages: dict[int, _Message] = {}
        self.links = _Track()
        self.leaders = {service: _Track() for service in self.log.systems}
        self.machines: dict[str, dict[str, _Track]] = {service: {} for service in self.log.systems}
        """By service and node: role, status, and whether it leads. The node "" stands for the whole service."""
        self._outcomes: dict[tuple[str, str], list[int]] = {}
        self._due = dict.fromkeys(self.log.systems, 0)
        """When the next sample of each service may be taken."""
        self._changed: dict[str, list[str]] = {}
        """The services that had a turn since their last sample, with the nodes that have just explained a decision."""
        self._is_disturbed = True
        observers = self.log, Watch(self._observe, tap=self._tap)
        self.tiles = TileCamera(recording, since, most_tiles, observers, hidden, replicas, result, tiles)
        self.session = self.tiles.session
        self.log.commands = self.session.interventions

    def play(self) -> None:
        for intervention in self.recording.interventions:
            self._run(intervention.at)
            self.session.do(intervention.text, "the recording")
        self._run(self.recording.until)

    def _run(self, until: int) -> None:
        world = self.session.world
        if world.now < self.since:
            self.tiles.run_until(min(until, self.since))
        while world.now >= self.since:
            following = world.next_at()
            if following is None or following > until:
                self._look(max(self._due.values(), default=0))
                break
            self._look(following)
            self.tiles.run_until(following)
        self.tiles.run_until(until)

    def _tap(self, packet: Arrival, what: Send | str) -> None:
        if self.recording.spec.head_start and packet.sent <= 0:
            return  # A head start is over before the session exists, and before the page begins.
        if isinstance(what, Send):
            if packet.source != packet.target:
                kind = self.log.message_words(packet.service, packet.message)
                self.messages[packet.number] = _Message(
                    (packet.service, kind, packet.source, packet.target), packet.sent
                )
        elif (message := self.messages.get(packet.number)) and message.ended is None:
            # Machines send as they boot, before the session is there to tell the time.
            message.ended = self.session.world.now if packet.sent else 0
            message.lost = True

    def _observe(self, seen: Observation) -> None:
        if type(seen) is not Turn:
            self._is_disturbed = self._is_disturbed or type(seen) is not Lost
            return
        deciders = self._changed.setdefault(seen.service, [])
        may_end_message = type(seen.event) is Received and self.messages
        if may_end_message and (message := self.messages.get(self.session.world.received_message_number)):
            message.ended = seen.at
            message.lost = False
        for effect in seen.effects:
            if type(effect) is Note:
                deciders.append(seen.node)
            elif type(effect) is Answer and seen.node not in self.recording.spec.gateways:
                place = 1 if isinstance(effect.result, Failed) else 2 if isinstance(effect.result, Unknown) else 0
                self._outcomes.setdefault((seen.service, seen.node), [0, 0, 0])[place] += 1

    def _look(self, following: int) -> None:
        """Sample what cannot wait until the instant `following`."""
        world = self.session.world
        if self._is_disturbed:
            troubled = [link for link in world.network.links() if link.source != link.target and _trouble(link)]
            self.links.note(world.now, [(link.source, link.target, _trouble(link)) for link in troubled])
            for service in self.machines:
                self._sample(service)
            self._is_disturbed = False
        for service, deciders in list(self._changed.items()):
            tracks = self.machines[service]
            has_new_leader = self.leaders[service].values[-1] != self.session.timelines[service].leader
            has_new_role = any(tracks[node].values[-1][0] != self._role(service, node) for node in deciders)
            deciders.clear()
            if has_new_leader or has_new_role or following >= self._due[service]:
                self._sample(service)

    def _role(self, service: str, node: str) -> str:
        world = self.session.world
        if world.machine(node, service) is None:
            return "off" if world.node(node).up else "down"
        if world.node(node).paused:
            return "paused"
        if node in self.recording.spec.clients:
            return "client"
        return (self.log.systems[service].inspection.current_role(world, service, node) or "").replace("_", "-")

    def _sample(self, service: str) -> None:
        world = self.session.world
        self._changed.pop(service, None)
        self._due[service] = world.now + (self.recording.until - self.since) // SAMPLES
        self.leaders[service].note(world.now, self.session.timelines[service].leader)
        status: dict[str, list[str]] = {node: [] for node in (*world.names, "")}
        for line in self.log.systems[service].inspection.status(world, service):
            node, _, rest = line.partition(": ")
            status[node if node in status else ""].append(rest if node in status else line)
        for client in self.recording.spec.clients:
            counts = zip(self._outcomes.get((service, client), ()), ("ok", "failed", "unknown"), strict=False)
            status[client] += [f"{count} {word}" for count, word in counts if count]
        leaders = [leader.node for leader in self.session.state(service).leaders]
        for node, lines in status.items():
            state = node and self._role(service, node), brief("; ".join(lines), LONGEST), node in leaders
            self.machines[service].setdefault(node, _Track()).note(world.now, state)


def _trouble(link: Link) -> str:
    if link.blocked:
        return "cut"
    return "disturbed" if link.is_disturbed else ""


def film(
    recording: Recording,
    checks: Iterable[CheckResult] = (),
    since: int = 0,
    most_tiles: int = MOST_TILES,
    hidden: frozenset[Detail] = frozenset(),
    replicas: Replicas | None = None,
    result: RunRecord | None = None,
    tiles: tuple[str, ...] = (),
) -> dict[str, Any]:
    """Return the run from the instant `since` on as JSON, with an event for each violation that the `checks` found.

    With the `result` of the run, it includes the impact table. `tiles` limits the tiles to these services.
    """
    checks = list(checks)
    expected = {(check.service, check.rule) for check in checks if check.is_expected_failure}
    since = min(since, recording.until)
    until = recording.until
    camera = _Camera(recording, since, most_tiles, hidden, replicas, result, tiles)
    camera.play()
    lines = merged(line for line in camera.log.lines if not is_routine(line))
    events = [event for event in together(lines, _violations_up_to(checks, until)) if event.at >= since]
    messages = [message for message in camera.messages.values() if message.ended is None or message.ended >= since]
    marks = [since, *(event.at for event in events if event.loud)]
    kept_events = _nearest(events, lambda event: event.at, marks, MOST_EVENTS)
    kept_messages = _nearest(messages, lambda message: message.sent, marks, MOST_MESSAGES)
    servers = [node for node in camera.session.world.names if node not in recording.spec.clients]
    services = [_service(camera, service, kept_messages) for service in camera.machines]
    return {
        "since": since,
        "until": until,
        "servers": servers,
        "clients": recording.spec.clients,
        "links": camera.links.packed(),
        "services": services,
        "board": camera.tiles.packed(),
        "events": [_event(event, expected) for event in kept_events],
        "omitted": {"messages": len(messages) - len(kept_messages), "events": len(events) - len(kept_events)},
    }


def _violations_up_to(checks: Iterable[CheckResult], until: int) -> Iterator[LogLine]:
    """Yield an event for each violation. One that the final checks found after the last step is placed at that step."""
    for violation in violations(checks, until):
        if violation.at <= until:
            yield violation
        else:
            yield replace(violation, at=until, text=f"{violation.text} (found by the final checks)")


def _service(camera: _Camera, service: str, messages: list[_Message]) -> dict[str, Any]:
    machines = [(node, track.packed()) for node, track in camera.machines[service].items()]
    own_messages = [message for message in messages if message.route[0] == service]
    return {
        "name": service,
        "leader": camera.leaders[service].packed(),
        "machines": machines,
        "messages": _columns(own_messages),
    }


def _nearest[Item](items: list[Item], time: Callable[[Item], int], marks: list[int], most: int) -> list[Item]:
    """Up to `most` items in their order: those that are nearest in time to a mark."""

    def distance(place: int) -> int:
        at = time(items[place])
        after = bisect_left(marks, at)
        return min(abs(at - mark) for mark in marks[max(0, after - 1) : after + 1])

    return (
        items
        if len(items) <= most
        else [items[place] for place in sorted(sorted(range(len(items)), key=distance)[:most])]
    )


def _columns(messages: list[_Message]) -> dict[str, Any]:
    """`routes` has each kind, source, target and whether it is lost. One that is still under way has no duration."""
    routes: dict[tuple[str, str, str, bool], int] = {}
    numbers = [routes.setdefault((*message.route[1:], message.lost), len(routes)) for message in messages]
    durations = [None if message.ended is None else message.ended - message.sent for message in messages]
    return {
        "routes": list(routes),
        "route": numbers,
        "gaps": _gaps(message.sent for message in messages),
        "took": durations,
    }


def _event(line: LogLine, expected: Collection[tuple[str, str]]) -> tuple[Any, ...]:
    """Pack an event. `expected` has the service and the rule of each check that the scenario allows to fail."""
    text = brief(sentence(line), LONGEST) + repeats(line)
    source = brief(line.source, LONGEST)
    is_expected = line.sort is Sort.WRONG and (line.service, line.rule) in expected
    return line.at, line.sort.value, line.loud, line.service, line.node, text, source, is_expected
