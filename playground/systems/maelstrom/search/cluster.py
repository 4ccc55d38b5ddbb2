"""Carries out the steps of one run. It chooses nothing, so the same steps always give the same run.

A message that no step delivers is lost, and one that two steps deliver is copied. Requests and replies of clients, and
what a server sends to itself, arrive within the step that sends them. Disks sync at once, unless a step stalls one.
Every step has an exact time, at which the simulator can repeat it.
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Callable, Sequence
from typing import NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from algorithms.machine import (
    Append,
    CancelTimer,
    Effect,
    Erase,
    Event,
    Received,
    Save,
    Send,
    SetTimer,
    Started,
    TimerFired,
    Trim,
)
from algorithms.maelstrom.protocol import CONVERGENT, Message
from algorithms.units import MS, SECOND
from nodes.disk import Image
from playground.checks.verdict import Finding
from playground.systems.maelstrom.checks import Agreement
from playground.systems.maelstrom.client import Call
from playground.systems.maelstrom.consistency import CONSISTENCY, violation
from playground.systems.maelstrom.guests.guest import Guest
from playground.systems.maelstrom.search.clients import NAMES, READ, Caller, Clients, Request
from playground.systems.maelstrom.search.plan import Plan, Setting
from playground.systems.maelstrom.server import FLOOD, FLOODED, Lives, Offence, Server
from playground.systems.maelstrom.settings import SERVICES_NODE, MaelstromClientSettings, Setup

DELIVER, FIRE, ASK, RESTART, STALL, WAIT, CALM = "deliver", "fire", "ask", "restart", "stall", "wait", "calm"
STEP = 100
"""Virtual microseconds between two steps."""
MOST_TO_ITSELF = 200
"""The most messages of a server to itself in one step. Beyond that it is probably waiting for another message."""
MOST_STEPS = 5_000
"""Of a run, with those that it takes to converge."""
CLIENT = MaelstromClientSettings(timeout=3_600 * SECOND, server="own")


class Packet(Struct, eq=False, gc=False):
    """A message between two servers, or to or from a service. It is the `place`-th on its link, counted from 0."""

    source: str
    target: str
    message: Message
    place: int
    cause: int
    """The id of the step that sent it."""
    sent_at: int
    deliveries: int = 0


class Step(Struct, gc=False):
    """Its `id` stays the same when other steps are removed."""

    id: int
    kind: str
    node: str
    at: int
    packet: Packet | None = None
    timer: str = ""
    request: Request | None = None
    amount: int = 0
    """How long a wait takes (us), or how many unsynced writes a restart spares."""
    loses_writes: bool = False
    client: str = ""
    call: Call | None = None


class Broken(Exception):
    """Raised by the step in which a check fails."""

    def __init__(self, check: str, finding: Finding) -> None:
        self.check, self.finding = check, finding


class Abandoned(Exception):
    """Raised when a run cannot go on, although no check has failed. Its text is a clause that says why."""


class Timer(NamedTuple):
    """When a timer may run out, and when it would have without a pause (us)."""

    earliest: int
    latest: int


class Host:
    """A server with its timers and its disk."""

    def __init__(self, lives: Lives) -> None:
        self.lives, self.name = lives, lives.name
        self.server = Server(lives)
        self.timers: dict[str, Timer] = {}
        self.disk = Image()
        self.unsynced: list[Save | Append | Trim | Erase] = []
        self.is_stalled = self.is_fenced = False
        """Whether its disk has stopped syncing, and whether its messages wait for a sync."""

    def write(self, write: Save | Append | Trim | Erase) -> None:
        self.unsynced.append(write)
        if write.sync and self.is_stalled:
            self.is_fenced = True
        elif write.sync:
            self.keep(len(self.unsynced))

    def keep(self, count: int) -> None:
        """Make the first of the unsynced writes durable, and lose the others."""
        for each in self.unsynced[:count]:
            self.disk.do("", each)
        self.unsynced.clear()

    @property
    def has_data(self) -> bool:
        return bool(self.disk.cells or self.disk.journals or self.unsynced)


Onlooker = Callable[["Cluster", str, Event, Sequence[Effect]], None]
"""Called after each turn of a server or a service, before its effects are carried out."""


class Cluster:
    """Call `start` first. The method of each kind of step returns False if the step is impossible now, or is a fault
    that the plan does not allow. Each may raise `Broken` or `Abandoned`."""

    def __init__(self, plan: Plan, setting: Setting, guest: Callable[[], Guest], onlooker: Onlooker | None = None):
        self.plan, self.setting, self.names, self._allows = plan, setting, setting.nodes, plan.tolerance
        self._guest, self._onlooker = guest, onlooker
        setup = Setup(replace(plan.settings, init=setting.init), CLIENT, NAMES, f"{setting.seed}:{plan.service}")
        self.hosts = {name: Host(Lives(name, self.names, setup)) for name in self.names}
        self.clients = Clients(plan.service, self.names, setup)
        self.now = 0
        self.steps: list[Step] = []
        self.next_id = 1
        self.links: dict[tuple[str, str], list[Packet]] = {}
        """Everything that was ever sent."""
        self.fresh: deque[Packet] = deque()
        """What was sent since the caller last took packets from here."""
        self._passed: dict[tuple[str, str], int] = {}
        """By link: the place of the newest packet that has arrived."""
        self.turns = self.overtaken = 0
        self.broken_off = ""
        """Why the run was given up, if it was."""
        self._jumped_at = -1
        """When time last moved on by more than a step."""
        self._restarted: set[str] = set()
        self.agreement = Agreement()
        self._is_calm = False

    def start(self) -> None:
        """Boot all servers."""
        for host in self.hosts.values():
            self._boot(host)

    # ------------------------------------------------------------ steps

    def deliver(self, packet: Packet) -> bool:
        if not self._keep_time() or not self.can_deliver(packet):
            return False
        link = packet.source, packet.target
        passed = self._passed.get(link, -1)
        self._passed[link] = max(packet.place, passed)
        self.overtaken += packet.place < passed and not packet.deliveries
        packet.deliveries += 1
        self._begin(DELIVER, packet.target).packet = packet
        if packet.target == SERVICES_NODE:
            self._serve(packet)
        else:
            self._turns(self.hosts[packet.target], Received(packet.source, packet.message))
        return True

    def can_deliver(self, packet: Packet) -> bool:
        """The links of the services may be slow, and have no other fault."""
        allows, passed = self._allows, self._passed.get((packet.source, packet.target), -1)
        if packet.sent_at < self._jumped_at and not allows.delays:
            return False
        if packet.place == passed + 1 or self._is_calm:
            return True
        if SERVICES_NODE in (packet.source, packet.target):
            return False
        if packet.deliveries and (packet.deliveries > 1 or not allows.copies):
            return False
        return allows.reorders or (allows.loses if packet.place > passed else packet.place == passed)

    def fire(self, node: str, name: str) -> bool:
        """Let a timer run out, at the earliest time that is possible. The timers of one server keep their order."""
        timers = self.hosts[node].timers
        timer = timers.get(name)
        if timer is None or not self._keep_time(timer.earliest) or timers.get(name) is not timer:
            return False
        return all(each.latest >= timer.earliest for each in timers.values()) and self._fire(node, name)

    def _fire(self, node: str, name: str) -> bool:
        host = self.hosts[node]
        if not self._jump(host.timers[name].earliest):
            return False
        del host.timers[name]
        self._begin(FIRE, node).timer = name
        self._turns(host, TimerFired(name))
        return True

    def ask(self, node: str, request: Request) -> Caller | None:
        """Returns the client that has asked."""
        begun = self.clients.begin(node, request, self.now + STEP) if self._keep_time() else None
        if begun is None:
            return None
        caller, message = begun
        step = self._begin(ASK, node)
        step.request, step.client, step.call = request, caller.name, caller.call
        self._turns(self.hosts[node], Received(caller.name, message))
        return caller

    def stall(self, node: str) -> bool:
        """The server's disk syncs nothing until it restarts. If it did, that would only be a delay of messages."""
        if not self._allows.loses_power or self.hosts[node].is_stalled or not self._keep_time():
            return False
        self._begin(STALL, node)
        self.hosts[node].is_stalled = True
        return True

    def restart(self, node: str, spared: int = 0) -> bool:
        """Servers without data on their disks can only recover from each other, so a majority of them stays up."""
        host, restarted = self.hosts[node], self._restarted | {node}
        if not self._allows.restarts or not self._keep_time():
            return False
        if 2 * len(restarted) >= len(self.names) and not any(each.has_data for each in self.hosts.values()):
            return False
        self._restarted, step = restarted, self._begin(RESTART, node)
        step.amount = min(spared, len(host.unsynced)) if self._allows.loses_power else len(host.unsynced)
        step.loses_writes = step.amount < len(host.unsynced)
        host.keep(step.amount)
        self._boot(host)
        return True

    def wait(self, duration: int) -> bool:
        """Let time pass, for servers that read their clocks."""
        until = self.now + duration
        if not self._keep_time(until) or not self._jump(until):
            return False
        self._begin(WAIT, "").amount = duration
        return True

    def _begin(self, kind: str, node: str) -> Step:
        if len(self.steps) > MOST_STEPS:
            raise Abandoned(self._restlessness())
        self.now += STEP
        self.steps.append(step := Step(self.next_id, kind, node, self.now))
        self.next_id += 1
        return step

    def _restlessness(self) -> str:
        sent = Counter(packet.message.type_name for link in self.links.values() for packet in link)
        mostly = "".join(f', and sent {count:,} messages "{kind}"' for kind, count in sent.most_common(1))
        return f"the servers did not come to rest in {MOST_STEPS:,} steps{mostly}"

    # ------------------------------------------------------------ time

    def next_timer(self) -> tuple[int, str, str] | None:
        """The latest time, the server and the name of the timer that must run out first."""
        timers = ((each.latest, host.name, name) for host in self.hosts.values() for name, each in host.timers.items())
        return min(timers, default=None)

    def _keep_time(self, until: int = 0) -> bool:
        """Unless timers may be late, fire those that must run out before the next step, or before `until`."""
        if self._allows.pauses:
            return True
        own_id, self.next_id = self.next_id, -MOST_STEPS + len(self.steps)  # No chosen step has such an id.
        try:
            while (first := self.next_timer()) and first[0] < max(until, self.now):
                if not self._fire(*first[1:]):
                    return False
        finally:
            self.next_id = own_id
        return True

    def _jump(self, at: int) -> bool:
        """Make `at` the time of the next step. What is under way is then late, or else lost."""
        if at > self.now + MS and not self._allows.delays:
            for link, packets in self.links.items():
                is_reliable = not self._allows.loses or SERVICES_NODE in link
                if is_reliable and not all(each.deliveries for each in packets):
                    return False
            self._jumped_at = at
        self.now = max(self.now, at - STEP)
        return True

    # ------------------------------------------------------------ turns

    def _boot(self, host: Host) -> None:
        host.timers.clear()
        host.is_stalled = host.is_fenced = False
        host.server = host.lives()
        host.server.guest = self._guest()
        self._turns(host, Started(host.disk.saved("")))

    def _turns(self, host: Host, event: Event) -> None:
        """The server's turn, and those for its messages to itself."""
        events = [event]
        for each in events:
            status, self.turns = host.server.status, self.turns + 1
            effects = host.server.handle(each, self.now)
            if self._onlooker is not None:
                self._onlooker(self, host.name, each, effects)
            self._perform(host, effects, events)
            if host.lives.offences:
                self._fail(host.lives.offences[0])
            if host.server.status is not status:
                for check, finding in self.agreement.compare(host.name, host.server.status, self.now):
                    raise Broken(check, finding)
            if len(events) > MOST_TO_ITSELF:
                raise Abandoned(f"{host.name} sent itself more than {MOST_TO_ITSELF} messages in a row")

    def _perform(self, host: Host, effects: Sequence[Effect], to_itself: list[Event]) -> None:
        for effect in effects:
            if type(effect) is Send:
                if host.is_fenced:
                    continue
                if effect.target == host.name:
                    to_itself.append(Received(host.name, effect.message))
                else:
                    self._send(host.name, effect)
            elif type(effect) is SetTimer:
                host.timers[effect.name] = Timer(self.now + effect.shortest, self.now + effect.longest)
            elif type(effect) is CancelTimer:
                host.timers.pop(effect.name, None)
            elif isinstance(effect, Save | Append | Trim | Erase):
                host.write(effect)

    def _send(self, source: str, effect: Send) -> None:
        target, message = effect.target, effect.message
        assert isinstance(message, Message), "Servers and services send nothing else."
        if target in self.hosts or target == SERVICES_NODE:
            link = self.links.setdefault((source, target), [])
            cause = self.steps[-1].id if self.steps else 0
            link.append(packet := Packet(source, target, message, len(link), cause, self.now))
            self.fresh.append(packet)
        elif caller := self.clients.callers.get(target):
            self.clients.turn(caller, Received(source, message), self.now)
            if caller.machine.lives.offences:
                self._fail(caller.machine.lives.offences[0])

    def _serve(self, packet: Packet) -> None:
        event = Received(packet.source, packet.message)
        replies = self.clients.turn(self.clients.named(SERVICES_NODE), event, self.now)
        if self._onlooker is not None:
            self._onlooker(self, SERVICES_NODE, event, replies)
        for each in replies:
            self._send(SERVICES_NODE, each)

    def _fail(self, offence: Offence) -> None:
        if FLOODED in offence.sentence:  # Time hardly passes here, so the rate of messages means nothing.
            raise Abandoned(f"{offence.node} sent more than {FLOOD:,} messages in a second")
        raise Broken(offence.check, Finding(offence.sentence.partition("\n  its last")[0], self.now, (offence.node,)))

    # ------------------------------------------------------------ the end

    def finish(self) -> None:
        """Check the history. Where reads may be stale, the faults end first, and the servers get time to converge."""
        is_convergent = self.plan.settings.workload in CONVERGENT
        finding = self._converge() if is_convergent else self._violation()
        if finding is not None:
            raise Broken(CONSISTENCY, finding)

    def _violation(self) -> Finding | None:
        return violation(self.plan.settings, self.clients.history.operations) if self.clients.succeeded else None

    def _converge(self) -> Finding | None:
        """What is under way between servers is lost, if that is allowed. The pauses between reads double."""
        for name in [each.name for each in self.hosts.values() if each.is_stalled]:
            self.restart(name)
        self._begin(CALM, "")
        kept = (each for link, each in self.links.items() if not self._allows.loses or SERVICES_NODE in link)
        self.fresh = deque(each for packets in kept for each in packets if not each.deliveries)
        self._allows = replace(self._allows, delays=True, pauses=True)
        self._is_calm = self.clients.is_over = True
        end, pause = self.now + self.plan.settle, 250 * MS
        while True:
            self._run_calmly(min(end, self.now + pause))
            for name in self.names:
                if not self.ask(name, Request(READ, 0, 0)):
                    return None
            self._run_calmly(self.now)
            finding, pause = self._violation(), 2 * pause
            if finding is None or self.now >= end:
                return finding

    def _run_calmly(self, until: int) -> None:
        while True:
            while self.fresh:
                self.deliver(self.fresh.popleft())
            first = self.next_timer()
            if first is None or first[0] > until:
                self.now = max(self.now, until)
                return
            self._fire(*first[1:])
