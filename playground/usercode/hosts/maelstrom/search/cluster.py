"""Carries out the steps of one run. It chooses nothing, so the same steps always give the same run.

Messages of clients arrive once, within the step that sends them. So does what a server sends to itself, unless the plan
has a `latency_to_itself`. `links` has the rules for all others. Disks sync at once, unless a step stalls one. While no
server has anything on its disk, only a minority restarts.

Every step has an exact time, at which the simulator can repeat it. A stall and the end of the faults take no time, so
they can be entered afterwards.
"""

from collections import Counter, deque
from collections.abc import Callable, Sequence
from math import inf

from msgspec.structs import replace

from algorithms.machine import (
    CancelTimer,
    Effect,
    Event,
    Received,
    Send,
    SetTimer,
    Started,
    TimerFired,
)
from algorithms.maelstrom.protocol import Message
from algorithms.units import MS, SECOND
from playground.checks import Finding
from playground.usercode.hosts.maelstrom.checks import Agreement
from playground.usercode.hosts.maelstrom.guests.guest import Guest
from playground.usercode.hosts.maelstrom.search.clients import NAMES, Caller, Clients, Request
from playground.usercode.hosts.maelstrom.search.endings import Abandoned, Broken, Endless
from playground.usercode.hosts.maelstrom.search.host import Host, Timer
from playground.usercode.hosts.maelstrom.search.links import Links
from playground.usercode.hosts.maelstrom.search.plan import Plan, Setting
from playground.usercode.hosts.maelstrom.search.steps import (
    ASK,
    CALM,
    DELIVER,
    FIRE,
    MEMBERS,
    RESTART,
    STALL,
    STEP,
    WAIT,
    Packet,
    Step,
    Write,
)
from playground.usercode.hosts.maelstrom.server import FLOOD, HANDSHAKE, NO_CRASH, OTHERS, WAKE, Lives, Offence
from playground.usercode.hosts.maelstrom.settings import SERVICES_NODE, MaelstromClientSettings, Setup
from playground.usercode.hosts.maelstrom.shared import MembersChanged, Shared

MOST_TO_ITSELF = 200
"""The most messages of a server to itself in one step. Beyond that it is probably waiting for another message."""
MOST_WAKES = 200
"""How often a program that polls is woken in one step, until it has read its input."""
USUAL_NAP = 500 * MS
"""A program that polls sleeps longer than this only when it has been idle for seconds."""
LONGEST_NAP = 10 * SECOND
NAP = 0.25
"""While there are no faults, such a program may sleep this share of the time for which it has been idle."""
MOST_STEPS = 5_000
"""Of a run, with those that it takes to converge."""
CLIENT = MaelstromClientSettings(timeout=1_000_000 * SECOND, server="own")

Onlooker = Callable[["Cluster", str, Event, Sequence[Effect]], None]
"""Called after each turn of a server or a service, before its effects are carried out."""


class Cluster:
    """The servers, links and clients of one run, with a method for each kind of step. Call `start` first.

    Such a method returns False if the step is impossible now, or is a fault that the plan does not allow. Each may
    raise `Broken` or `Abandoned`.
    """

    def __init__(self, plan: Plan, setting: Setting, guest: Callable[[], Guest], onlooker: Onlooker | None = None):
        plan = plan.for_run(setting)
        self.plan = plan
        self.setting = setting
        self.names = setting.nodes
        self._allows = plan.tolerance
        self._guest = guest
        self._onlooker = onlooker
        setup = Setup(replace(plan.settings, init=setting.init), CLIENT, NAMES, f"{setting.seed}:{plan.service}")
        self.shared = Shared(setup.settings, self.names)
        self.hosts = {name: Host(Lives(name, self.names, setup, self.shared)) for name in self.names}
        self.clients = Clients(plan.service, self.names, setup, self.shared)
        self.now = 0
        self.steps: list[Step] = []
        self.prelude: list[Step] = []
        """The steps that have set up the servers. Nobody chooses them, and no trace numbers them."""
        self._is_set_up = False
        self.wakes: list[tuple[int, str]] = []
        """When and where a program was woken within a step, to read its input."""
        self.most_steps = MOST_STEPS
        self.next_id = 1
        self.cuts_power: Callable[[range], int | None] | None = None
        """It is offered the `gaps` of a turn. If it chooses one, the server loses power there, and restarts."""
        self.longest_timer = 0
        self.recoveries: list[int] = []
        """For each check of progress that has passed: the longest that a request has taken to succeed (us)."""
        self.links = Links()
        self.fresh: deque[Packet] = deque()
        """What was sent since the caller last took packets from here."""
        self.turns = 0
        self.broken_off = ""
        """Why the run was given up, if it was."""
        self._nothing_due_before = 0.0
        self._jumped_at = -1
        """When time last moved on by more than a step."""
        self._restarted: set[str] = set()
        self.agreement = Agreement()
        self._is_calm = False

    def start(self) -> None:
        """Boot all servers, and set them up without any fault. What is under way by then is `fresh`."""
        for host in self.hosts.values():
            self._boot(host)
        self._allows = replace(self._allows, delays=True, pauses=True)
        while not self.shared.setting_up.is_over():
            self._go_on_setting_up()
        self._allows = self.plan.tolerance
        self._is_set_up = True

    def _go_on_setting_up(self) -> None:
        """Take the next step. A server that waits for the others is left alone until they are ready."""
        ignored = "" if self.shared.setting_up.may_send_topology() else OTHERS
        due, node, name = min(
            (timer.earliest + (self.lateness(host.name, NAP) if name == WAKE else 0), host.name, name)
            for host in self.hosts.values()
            for name, timer in host.timers.items()
            if name != ignored
        )
        if self.fresh and due > self.now:
            self.deliver(self.fresh.popleft())
        else:
            self._fire(node, name, due - self.hosts[node].timers[name].earliest)

    def close(self) -> None:
        """End the processes of programs."""
        for host in self.hosts.values():
            host.close()

    # ------------------------------------------------------------ steps

    def deliver(self, packet: Packet) -> bool:
        if not self._keep_time() or not self.can_deliver(packet):
            return False
        self.links.note_arrival(packet)
        self._begin(DELIVER, packet.target).packet = packet
        if packet.target == SERVICES_NODE:
            self._serve(packet)
        elif packet.timer:
            self._turns(self.hosts[packet.target], TimerFired(packet.timer))
        else:
            self._turns(self.hosts[packet.target], Received(packet.source, packet.message))
        return True

    def can_deliver(self, packet: Packet) -> bool:
        """Whether the plan allows the delay, loss, copy or reordering that it takes to deliver this packet now."""
        if packet.sent_at < self._jumped_at and not self._allows.delays:
            return False
        if packet.timer and packet.deliveries:
            return False
        return self._is_calm or self.links.may_be_next(packet, self._allows)

    def fire(self, node: str, name: str, late: int = 0) -> bool:
        """Let a timer run out, `late` after its earliest time or else now. The timers of a server keep their order."""
        timers = self.hosts[node].timers
        timer = timers.get(name)
        if timer is None or (timer.earliest + late > timer.latest and not self._allows.pauses):
            return False
        if not self._keep_time(timer.earliest + late) or timers.get(name) is not timer:
            return False
        return all(other.latest >= timer.earliest for other in timers.values()) and self._fire(node, name, late)

    def _fire(self, node: str, name: str, late: int = 0) -> bool:
        host = self.hosts[node]
        if not self._jump(host.timers[name].earliest + late):
            return False
        timer = host.timers.pop(name)
        idle_since = host.idle_since
        step = self._begin(FIRE, node)
        step.timer = name
        step.amount = late
        effects = self._turns(host, TimerFired(name))
        if name == WAKE and not any(isinstance(effect, Send | Write) for effect in effects):
            step.is_idle = True
            host.idle_since = timer.set_at if idle_since is None else idle_since
        return True

    def lateness(self, node: str, share: float) -> int:
        """How late to wake a program that has woken up in vain: it may sleep this share of its idle time (us)."""
        host = self.hosts[node]
        timer = host.timers.get(WAKE)
        if timer is None or host.idle_since is None or not self._allows.pauses:
            return 0
        idle = timer.set_at - host.idle_since
        nap = min(round(share * idle), max(USUAL_NAP, idle // 4), LONGEST_NAP)
        return max(0, timer.set_at + nap - timer.earliest)

    def ask(self, node: str, request: Request) -> Caller | None:
        """Let a client send the request to a member. Returns that client; None if the step is impossible."""
        is_possible = node in self.shared.members and self._keep_time()
        begun = self.clients.begin(node, request, self.now + STEP) if is_possible else None
        if begun is None:
            return None
        caller, message = begun
        step = self._begin(ASK, node)
        step.request = request
        step.client = caller.name
        step.call = caller.call
        self._turns(self.hosts[node], Received(caller.name, message))
        return caller

    def stall(self, node: str) -> bool:
        """Let the server's disk sync nothing until it restarts. A shorter stall would only delay messages."""
        if not self._allows.loses_power or self.hosts[node].is_stalled or not self._keep_time():
            return False
        self._enter(STALL, node, len(self.steps), self.now)
        self.hosts[node].is_stalled = True
        return True

    def restart(self, node: str, spared: int = 0) -> bool:
        """Restart the server. If the plan has power losses, only the first `spared` of its unsynced writes survive."""
        host = self.hosts[node]
        restarted = self._restarted | {node}
        if not self._allows.restarts or not self._keep_time():
            return False
        # Servers without data on their disks can only recover from each other, so a majority of them stays up.
        if 2 * len(restarted) >= len(self.names) and not any(other.has_data for other in self.hosts.values()):
            return False
        step = self._begin(RESTART, node)
        self._restarted = restarted
        step.unsynced = tuple(host.unsynced)
        step.amount = min(spared, len(host.unsynced)) if self._allows.loses_power else len(host.unsynced)
        host.keep(step.amount)
        self._boot(host)
        return True

    def change_members(self, node: str) -> bool:
        """The server leaves, or joins again. Each server hears of that when its timer `NEWS` runs out."""
        if self.shared.members == (node,) or not self._keep_time():
            return False
        self.shared.toggle(node)
        self._begin(MEMBERS, node).amount = int(node in self.shared.members)
        for host in self.hosts.values():
            self._turns(host, Received(host.name, MembersChanged()))
        return True

    def wait(self, duration: int) -> bool:
        """Let time pass, for servers that read their clocks."""
        until = self.now + duration
        if not self._keep_time(until) or not self._jump(until):
            return False
        self._begin(WAIT, "").amount = duration
        return True

    def _begin(self, kind: str, node: str) -> Step:
        if max(len(self.steps), len(self.prelude)) > self.most_steps:
            raise Abandoned(self._restlessness())
        self.now += STEP
        if not self._is_set_up:
            self.prelude.append(step := Step(0, kind, node, self.now))
            return step
        self.steps.append(step := Step(self.next_id, kind, node, self.now))
        self.next_id += 1
        return step

    def _enter(self, kind: str, node: str, place: int, after: int) -> None:
        """Enter a step that takes no time."""
        self.steps.insert(place, Step(self.next_id, kind, node, after + STEP // 2))
        self.next_id += 1

    def _restlessness(self) -> str:
        sent = Counter(packet.message.type_name for packet in self.links.packets())
        mostly = "".join(f', and sent {count:,} "{kind}" messages' for kind, count in sent.most_common(1))
        return f"the servers did not become idle within {self.most_steps:,} steps{mostly}"

    # ------------------------------------------------------------ time

    def next_timer(self) -> tuple[int, str, str] | None:
        """The latest time, the server and the name of the timer that must run out first."""
        first = None
        for host in self.hosts.values():
            for name, timer in host.timers.items():
                if first is None or (timer.latest <= first[0] and (timer.latest, host.name, name) < first):
                    first = timer.latest, host.name, name
        return first

    def _keep_time(self, until: int = 0) -> bool:
        """Unless timers may be late, fire those that must run out before the next step, or before `until`."""
        if self._allows.pauses or max(until, self.now) <= self._nothing_due_before:
            return True
        # No chosen step has such an id.
        own_id = self.next_id
        self.next_id = -self.most_steps + len(self.steps)
        try:
            while (first := self.next_timer()) and first[0] < max(until, self.now):
                if not self._fire(*first[1:]):
                    return False
        finally:
            self.next_id = own_id
        self._nothing_due_before = first[0] if first else inf
        return True

    def _jump(self, at: int) -> bool:
        """Make `at` the time of the next step. What is under way is then late, or else lost."""
        if at > self.now + MS and not self._allows.delays:
            if self.bound_to_arrive():
                return False
            self._jumped_at = at
        self.now = max(self.now, at - STEP)
        return True

    # ------------------------------------------------------------ turns

    def _boot(self, host: Host) -> None:
        host.timers.clear()
        for packet in self.links.get((host.name, host.name), ()):  # They were timers, and so end with the life.
            if not packet.deliveries:
                self.links.note_arrival(packet)
        host.is_stalled = host.is_fenced = False
        host.close()
        host.server = host.lives()
        host.server.guest = self._guest()
        self._turns(host, Started(host.disk.saved("")))

    def _turns(self, host: Host, event: Event) -> list[Effect]:
        """The server's turn, those for its messages to itself, and those that a program needs to read its input.

        Returns the effects of the first.
        """
        host.idle_since = None
        effects = self._turn(host, event)
        events = [event]
        spared = None
        if self.cuts_power and not host.is_stalled and type(event) is not Started:
            # Rounds stall the disks of those who are about to answer, but nothing foresees a hand-over.
            gaps = host.gaps(effects, after_sending=self.shared.referee.declared.handles_members)
            spared = self.cuts_power(gaps) if gaps else None
        if spared is not None:  # The power fails within this turn's writes, so the disk has stalled before this step.
            self._enter(STALL, host.name, len(self.steps) - 1, self.now - STEP)
            host.is_stalled = True
        self._perform(host, effects, events)
        taken = wakes = 1
        while taken < len(events) or (wakes < MOST_WAKES and self._wake_to_read(host, events)):
            wakes += type(events[taken]) is TimerFired
            self._perform(host, self._turn(host, events[taken]), events)
            taken += 1
            if len(events) - wakes > MOST_TO_ITSELF:
                raise Abandoned(f"{host.name} sent itself more than {MOST_TO_ITSELF} messages in a row")
        if spared is not None:
            self.restart(host.name, spared)
        return effects

    def _wake_to_read(self, host: Host, events: list[Event]) -> bool:
        """Add a wake-up to `events` if the program has unread input. Returns whether it has.

        The time until then counts as latency, and makes no other message late.
        """
        if not host.server.has_unread or WAKE not in host.timers:
            return False
        self.now = max(self.now + STEP, host.timers.pop(WAKE).earliest)
        self.wakes.append((self.now, host.name))
        events.append(TimerFired(WAKE))
        return True

    def _turn(self, host: Host, event: Event) -> list[Effect]:
        self.turns += 1
        effects = host.server.handle(event, self.now)
        if self._onlooker is not None:
            self._onlooker(self, host.name, event, effects)
        return effects

    def _perform(self, host: Host, effects: Sequence[Effect], to_itself: list[Event]) -> None:
        """Carry out the effects of a turn, and check what the server has done and reported."""
        for effect in effects:
            if type(effect) is Send:
                if host.is_fenced:
                    continue
                if effect.target == host.name:
                    to_itself.append(Received(host.name, effect.message))
                else:
                    self._send(host.name, effect)
            elif type(effect) is SetTimer:
                self._set_timer(host, effect)
            elif type(effect) is CancelTimer:
                host.timers.pop(effect.name, None)
            elif isinstance(effect, Write):
                host.write(effect)
        if host.lives.offences:
            self._check_offences(host)
        if host.server.status is not host.status:
            host.status = host.server.status
            for check, finding in self.agreement.compare(host.name, host.status, self.now):
                raise Broken(check, finding)

    def _set_timer(self, host: Host, effect: SetTimer) -> None:
        if effect.name in host.server.to_itself:  # A strategy chooses when it runs out, as for any other message.
            self._put_under_way(host.name, host.name, host.server.to_itself[effect.name], effect.name)
            return
        host.timers[effect.name] = Timer(self.now + effect.shortest, self.now + effect.longest, self.now)
        self._nothing_due_before = min(self._nothing_due_before, self.now + effect.longest)
        if effect.longest > self.longest_timer and effect.name not in (HANDSHAKE, OTHERS):
            self.longest_timer = effect.longest

    def _check_offences(self, host: Host) -> None:
        for offence in host.lives.offences:
            if offence.check in self.plan.may_fail and offence.is_survived:
                continue
            if offence.check != NO_CRASH or not self.plan.ignores_crashes:
                self._fail(offence)
        if host.server.end:
            raise Abandoned(f"{host.name} has crashed")

    def _send(self, source: str, effect: Send) -> None:
        target = effect.target
        message = effect.message
        assert isinstance(message, Message), "Servers and services send nothing else."
        if target in self.hosts or target == SERVICES_NODE:
            self._put_under_way(source, target, message)
        elif caller := self.clients.callers.get(target):
            self.clients.turn(caller, Received(source, message), self.now)
            if caller.machine.lives.offences:
                self._fail(caller.machine.lives.offences[0])

    def _put_under_way(self, source: str, target: str, message: Message, timer: str = "") -> None:
        link = self.links.setdefault((source, target), [])
        cause = self.steps[-1].id if self.steps else 0
        packet = Packet(source, target, message, place=len(link), cause=cause, sent_at=self.now, timer=timer)
        link.append(packet)
        self.fresh.append(packet)

    def _serve(self, packet: Packet) -> None:
        event = Received(packet.source, packet.message)
        replies = self.clients.turn(self.clients.named(SERVICES_NODE), event, self.now)
        if self._onlooker is not None:
            self._onlooker(self, SERVICES_NODE, event, replies)
        for reply in replies:
            self._send(SERVICES_NODE, reply)

    def _fail(self, offence: Offence) -> None:
        if offence.is_flood:  # Time hardly passes here, so the rate of messages means nothing.
            raise Abandoned(f"{offence.node} sent more than {FLOOD:,} messages in a second")
        finding = Finding(offence.sentence, self.now, (offence.node,), exception=offence.exception)
        _, *calls = offence.sentence.split("\n")
        raise (Endless if offence.is_endless else Broken)(offence.check, finding, cause="".join(calls[-1:]))

    # ------------------------------------------------------------ the end of the faults

    def heal(self) -> None:
        """Mend the disks. What is under way between servers is lost if that is allowed, and else is `fresh` again."""
        self.cuts_power = None
        for name in [host.name for host in self.hosts.values() if host.is_stalled]:
            if not self.restart(name):  # No disk has any data, so the stall has held up nothing, and is undone.
                self.hosts[name].is_stalled = False
                self.steps.remove([step for step in self.steps if (step.kind, step.node) == (STALL, name)][-1])
        self.fresh = deque(self.bound_to_arrive())

    def bound_to_arrive(self) -> list[Packet]:
        """What is under way on the links that may not lose it."""
        return self.links.bound_to_arrive(self._allows)

    def mark_calm(self, place: int, at: int) -> None:
        """The faults have ended before the step in this place. The later steps follow from the earlier ones."""
        self._enter(CALM, "", place, at)

    def calm_down(self) -> None:
        """Lift the plan's limits on time and order, for `run_calmly`. Reads count as final from now on."""
        self._allows = replace(self._allows, delays=True, pauses=True)
        self._is_calm = True
        self.clients.is_over = True

    def run_calmly(self, until: int) -> None:
        """Let time pass without faults: every message arrives at once, and timers run out in their order."""
        while True:
            while self.fresh:
                self.deliver(self.fresh.popleft())
            first = self.next_timer()
            if first is None or first[0] > until:
                self.now = max(self.now, until)
                return
            self._fire(*first[1:])
