"""The environment of the machines: it performs their effects and reports what happens to the observers.

Timers take effect at once. Sends, answers and writes of one machine keep their order, and whatever follows a synced
write waits until the disk has synced it. One sync covers everything that a service has written when it begins, as in a
database's group commit.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Sequence
from functools import partial
from typing import TYPE_CHECKING, Protocol

from algorithms.connections import Disconnected
from algorithms.hindsight import Hindsight
from algorithms.machine import (
    Answer,
    Append,
    CancelTimer,
    Effect,
    Erase,
    Failed,
    HasConnections,
    Invoke,
    Machine,
    Note,
    Ok,
    Record,
    Save,
    Send,
    SetTimer,
    Trim,
    Unknown,
)
from algorithms.without_tcp import Listens
from nodes.agenda import Agenda, Arrival, Exit, Item, Question, Synced, TimerDue, is_between
from nodes.disk import File
from nodes.draws import Draws
from nodes.faults import DiskFault, Fault, Latency, PostponeTimer, TimerFault, WipeDisk
from nodes.losses import NO_TARGET, SERVICE_STOPPED, WENT_DOWN
from nodes.network import Link, Network
from nodes.node import CLIENT_WENT_DOWN, LOST_POWER, Fence, Node, Timer
from nodes.observation import Audience, Crashed, Lost, Observation, Observer, Watch
from nodes.random_streams import BatchedStream, RandomStream
from nodes.remnants import is_cut_short

if TYPE_CHECKING:
    from nodes.tcp.transport import Transport


class Wiring(Protocol):
    """Connects the machines of different services on one node, which messages cannot. It is pickled with the world."""

    def carry(self, node: str, message: Record) -> None:
        """Take the result of an `Answer` that no request from outside waits for."""

    def follow(self, fault: Fault | None) -> None:
        """Called after each fault, and with None after a node has ended its own life."""


class Environment:
    """The lower half of a `World`, which adds the nodes' turns. `now` is true time (us)."""

    def __init__(self, seed: int | str, latency: Latency, shuffle_ties: bool) -> None:
        self.seed = seed
        self.now = 0
        self.messages = 0
        """How many messages were sent."""
        self.syncs = 0
        """How many syncs the disks have finished."""
        self.agenda = Agenda(seed if shuffle_ties else None)
        self.network = Network(latency, seed)
        self.nodes: dict[str, Node] = {}
        self.transport: Transport | None = None
        """TCP, for the services that have it. Set it before the first boot."""
        self.held: list[Arrival] = []
        """Packets that a fault holds back, in the order in which they were sent."""
        self.outcomes: dict[int, Record] = {}
        """By request from outside: its result, until the caller takes it."""
        self.answered_at: dict[int, int] = {}
        """By request from outside: when it ended. The host drops the entry with the result."""
        self._duplicated: dict[str, None] = {}
        """The nodes of which the network has duplicated a packet."""
        self.woken: list[int] = []
        """Keys of wakes that are due and ids of requests that were answered, until the host takes them."""
        self.draws: Draws | None = None
        """Overrules the random choices. Set it before the first boot."""
        self.wiring: Wiring | None = None
        self.ends_remnants = True
        """Whether work that is under way gets its speed back when a fault is lifted (`nodes/remnants.py`)."""
        self._audience = Audience()

    # ------------------------------------------------------------ observers

    def add_observer(self, observer: Observer | Watch) -> None:
        """Pass every observation to `observer` from now on, or what a `Watch` wants. It must not change the world."""
        watch = observer if isinstance(observer, Watch) else Watch(observer)
        self._audience = Audience((*self._audience.watches, watch))

    def remove_observer(self, observer: Observer) -> None:
        """Pass nothing more to `observer`."""
        self._audience = Audience(tuple(watch for watch in self._audience.watches if watch.observer != observer))

    @property
    def observers(self) -> tuple[Observer, ...]:
        """All observers, in the order in which they were added."""
        return tuple(watch.observer for watch in self._audience.watches)

    def end_faults(self) -> None:
        """Tell the observers that the faults of one command are complete."""
        for watch in self._audience.watches:
            if watch.after_faults is not None:
                watch.after_faults()

    def _report(self, observation: Observation) -> None:
        """Pass an observation other than a turn to all observers."""
        for watch in self._audience.watches:
            watch.observer(observation)

    def lose(self, packet: Arrival, reason: str) -> None:
        """Report that the packet will not arrive."""
        if type(packet.message) is Disconnected:
            return  # Mostly the other end has closed the connection too, and nobody misses it.
        if self._audience.tap is not None:
            self._audience.tap(packet, reason)
        if watching := self._audience.of_losses:
            lost = Lost(self.now, packet.sent, packet.source, packet.target, packet.service, packet.message, reason)
            for observer in watching:
                observer(lost)

    def lose_on_link(self, packet: Arrival, reason: str) -> None:
        """A packet is lost on its way. So is its message, unless TCP sends it again."""
        if packet.socket and self.transport is not None:
            self.transport.miss(packet, reason)
        else:
            self.lose(packet, reason)

    # ------------------------------------------------------------ effects

    def _perform(self, node: Node, service: str, effects: Sequence[Effect]) -> None:
        """Perform the effects of one turn. If the disk fails, the node crashes and the rest is dropped."""
        waiting = node.waiting[service]
        wrote = False
        for effect in effects:
            if type(effect) is Send:
                if waiting and not effect.at_once:
                    waiting.append(effect)
                else:
                    self._send(node, service, effect)
            elif type(effect) is SetTimer:
                self._set_timer(node, service, effect)
            elif type(effect) is CancelTimer:
                key = (service, effect.name)
                timer = node.timers.pop(key, None)
                if timer is not None:
                    node.cancelled[key] = timer
            elif type(effect) is Note or type(effect) is Invoke:
                continue
            elif type(effect) is Answer:
                if waiting:
                    waiting.append(effect)
                else:
                    self._reply(node, effect)
            elif self._write(node, service, effect):
                wrote = wrote or effect.sync
            else:
                return
        if wrote:
            self._sync(node, service)

    def send_for(self, node: Node, service: str, effect: Send) -> None:
        """Send a packet of a node's operating system, which outlives a process that is killed."""
        self._send(node, service, effect)

    def _send(self, node: Node, service: str, effect: Send) -> None:
        """Put a packet on its link. It leaves when the turn's service time is over."""
        if self.transport is not None and self.transport.send(node, service, effect):
            return
        self.messages += 1  # `packet_of`, without a call for each packet.
        name = node.name
        target = effect.target
        packet = Arrival(name, target, service, effect.message, self.now, self.messages)
        if self._audience.tap is not None:
            self._audience.tap(packet, effect)
        leaves = self.now + node.service_time
        link = self.network.links_from[name].get(target)  # `Network.link`, without a call for each packet.
        if link is None and target != name and target in self.network.links_from:
            link = self.network.link(name, target)
        if link is not None and link.plain and self.draws is None:
            self.agenda.push(link.passes(service, leaves), packet)
        elif link is not None:
            self.put_on_link(link, leaves, (packet,))
        elif target == name:  # A message to oneself has no link, but must not overtake an earlier one.
            node.self_due = max(leaves, node.self_due)
            self.agenda.push(node.self_due, packet)
        else:
            self.lose(packet, NO_TARGET)

    def packet_of(self, source: str, service: str, effect: Send, socket: int = 0, sequence: int = 0) -> Arrival:
        """Give a message that is sent its number."""
        self.messages += 1
        packet = Arrival(source, effect.target, service, effect.message, self.now, self.messages, socket, sequence)
        if self._audience.tap is not None:
            self._audience.tap(packet, effect)
        return packet

    def put_on_link(self, link: Link, leaves: int, packets: Sequence[Arrival]) -> None:
        """Send packets over a link that may have faults. All share the fate of the first."""
        first = packets[0]
        if self.draws is None:
            carried = link.carry(first.service, leaves, first.message, first.number)
        else:
            carried = self.draws.carry(link, leaves, first)
        for packet in packets:
            if isinstance(carried, str):
                self.lose_on_link(packet, carried)
            elif not carried:
                self.held.append(packet)
            else:
                if len(carried) > 1 and not packet.socket:
                    self._duplicated[packet.source] = None
                for due in carried:
                    self.agenda.push(due, packet)

    def _reply(self, node: Node, effect: Answer) -> None:
        """Pass a result to the caller outside. The operations of a workload have no caller."""
        service = node.asked.pop(effect.request_id, None)
        if service is not None:
            self._answer(effect.request_id, self._in_hindsight(node, service, effect))
            if effect.request_id in node.terminating and type(effect.result) is Ok:
                self.agenda.push(self.now, Exit(node.name, service, node.life))
        elif self.wiring is not None:
            self.wiring.carry(node.name, effect.result)

    def _in_hindsight(self, node: Node, service: str, answer: Answer) -> Record:
        """The result, or a better account of an unknown outcome if the client has one."""
        hindsight = getattr(node.machines.get(service), "hindsight", None)
        if isinstance(hindsight, Hindsight) and type(answer.result) is Unknown:
            return hindsight.outcome(answer.request_id, answer.result, node.name in self._duplicated)
        return answer.result

    def _answer(self, request_id: int, result: Record) -> None:
        self.outcomes[request_id] = result
        self.answered_at[request_id] = self.now
        self.woken.append(request_id)

    # ------------------------------------------------------------ timers

    def _set_timer(self, node: Node, service: str, effect: SetTimer) -> None:
        """Set a timer, measured by the node's own clock.

        Removing an item from a heap is slow, so the agenda item of the last timer with this name is reused if it comes
        early enough; `World._look_at_timer` then moves it on. It gets the ticket that a new item would have got now, so
        the order of turns is the same.
        """
        key = (service, effect.name)
        duration = effect.shortest
        if effect.longest > duration:
            rng = node.timer_rngs.get(key) or self._timer_rng(node, service, effect.name)
            duration += rng.below(effect.longest - duration + 1)
            if self.draws is not None:
                duration = self.draws.duration(node.name, service, effect, duration)
        if node.clock.wrong:
            duration = node.clock.duration(duration)
        due = self.now + duration
        timer = node.timers.get(key)
        if timer is None or due < timer.looked_at:
            timer = timer or node.cancelled.pop(key, None)
            if timer is not None and timer.item_at <= due:
                timer.ticket = self.agenda.ticket(due, timer.item)
                timer.looked_at = due
            else:
                timer = Timer(TimerDue(node.name, service, effect.name), self.now, due, due, due)
                self.agenda.push(due, timer.item)
            node.timers[key] = timer
        timer.set_at = self.now
        timer.due = due

    def _move_timer(self, node: Node, fault: TimerFault) -> None:
        timer = node.timers.get((fault.service, fault.timer))
        if timer is None:
            return
        if isinstance(fault, PostponeTimer):
            timer.due += fault.extra
        else:
            self._set_timer(node, fault.service, SetTimer(fault.timer, 0, 0))

    def advance_timer(self, node: Node, service: str, name: str, due: int) -> None:
        """Let a timer that is set run out earlier, at the true time `due`."""
        set_at = node.timers[service, name].set_at
        timer = Timer(TimerDue(node.name, service, name), set_at, due, due, due)
        node.timers[service, name] = timer
        self.agenda.push(due, timer.item)

    def _timer_rng(self, node: Node, service: str, name: str) -> RandomStream:
        """The random stream of a timer, which it shares with all timers whose names have the same first word."""
        key = (service, name.partition(" ")[0])
        rng = node.timer_rngs.get(key)
        if rng is None:
            rng = node.timer_rngs[key] = BatchedStream(self.seed, "timer", node.name, *key)
        if not name[-1].isdigit():  # Numbered names, such as `try 17`, would fill this cache without end.
            node.timer_rngs[service, name] = rng
        return rng

    # ------------------------------------------------------------ disks

    def _write(self, node: Node, service: str, effect: Save | Append | Trim | Erase) -> bool:
        """Pass a write to the disk; a synced one puts a fence into the queue. Returns False if the disk has failed."""
        fate = node.disk.attempt(service, effect)
        if isinstance(fate, str):
            self._crash(node, fate)
            return False
        if node.disk.full and node.must_halt(service):
            self.agenda.push(self.now, Exit(node.name, service, node.life))
            return False
        if fate:
            node.waiting[service].append(Fence(fate))
        return True

    def _sync(self, node: Node, service: str) -> None:
        """Start a sync. While one is under way, later writes wait for the next."""
        file = node.disk.file(service)
        if node.disk.latency == 0:
            self._finish_sync(node, service, file.written)
        elif not file.syncing:
            self._start_sync(node, service, file)

    def _start_sync(self, node: Node, service: str, file: File) -> None:
        file.syncing = True
        self.agenda.push(self.now + node.disk.latency, Synced(node.name, service, node.life, file.written))

    def _finish_sync(self, node: Node, service: str, writes: int) -> None:
        """The disk reports the first `writes` writes of the service as durable. A paused process notices it later."""
        self.syncs += 1
        node.disk.sync(service, writes)
        if not node.paused:
            self._release(node, service)

    def _release(self, node: Node, service: str) -> None:
        """Perform the effects whose writes are synced. Start another sync if some still wait."""
        waiting = node.waiting[service]
        file = node.disk.file(service)
        while waiting:
            effect = waiting[0]
            if type(effect) is Fence and effect.writes > file.synced:
                break
            waiting.popleft()
            if type(effect) is Send:
                self._send(node, service, effect)
            elif type(effect) is Answer:
                self._reply(node, effect)
        if waiting and not file.syncing and file.written > file.synced:
            self._start_sync(node, service, file)

    def _damage(self, node: Node, fault: DiskFault) -> None:
        disk = node.disk
        was_full = node.disk.full
        latency = node.disk.latency
        assert not (node.up and type(fault) is WipeDisk), f"{node.name} is up; its disk cannot be wiped."
        disk.disturb(fault, RandomStream(self.seed, "corrupt", node.name, node.life))
        is_quicker = disk.latency < latency and self.transport is not None  # Runs without TCP keep their digests.
        if is_quicker or (self.ends_remnants and is_cut_short(latency, disk.latency)):
            self.agenda.hurry(Synced, node.name, self.now + disk.latency)
        if was_full and not disk.full:
            for service in [service for service, effects in node.waiting.items() if effects]:
                self._sync(node, service)

    # ------------------------------------------------------------ the end of a life

    def end(self, node: Node, reason: str) -> None:
        """End a node's life. Its timers, its inbox and its waiting effects are lost.

        Unless the power is gone, its operating system goes on, and resets the connections.
        """
        inbox = node.inbox
        asked = list(node.asked)
        machines = node.machines
        refusals = node.refusals
        node.clear()
        node.down_reason = reason
        for file in node.disk.files.values():
            file.blocked.clear()
        self._lose_inbox(inbox)
        for packet in self.agenda.take_arrivals(partial(is_between, node.name, node.name)):
            self.lose(packet, WENT_DOWN)
        for request_id in asked:
            self._answer(request_id, Unknown(CLIENT_WENT_DOWN.format(node.name)))
        if self.transport is not None:
            self.transport.end_processes(node)
        if reason == LOST_POWER:
            return
        node.refusals = refusals
        for service, machine in machines.items():
            self._close_connections(node, service, machine)

    def _close_connections(self, node: Node, service: str, machine: Machine) -> None:
        """For a machine that imitates its connections, as the keeper's does, and any without TCP."""
        if isinstance(machine, Listens) and (refusal := machine.refusal_after_exit()):
            node.refusals[service] = refusal
        if isinstance(machine, HasConnections):
            for reset in machine.reset_connections_at_exit():
                self._send(node, service, reset)

    def _crash(self, node: Node, reason: str) -> None:
        """The node ends its own life."""
        self.end(node, reason)
        self._report(Crashed(self.now, node.name, reason))
        if self.wiring is not None:
            self.wiring.follow(None)

    def _stop(self, node: Node, service: str) -> None:
        """End the machine of one service. Its timers, its part of the inbox and its waiting effects are lost."""
        machine = node.machines.pop(service)
        node.timers = {key: timer for key, timer in node.timers.items() if key[0] != service}
        node.waiting[service].clear()
        node.disk.file(service).blocked.clear()
        inbox = node.inbox
        node.inbox = deque[Item]()
        for item in inbox:
            concerned = isinstance(item, Arrival | Question) and item.service == service
            if concerned:
                self._lose_inbox(deque([item]))
            else:
                node.inbox.append(item)
        for packet in self.agenda.take_arrivals(
            lambda packet: packet.service == service and is_between(node.name, node.name, packet)
        ):
            self.lose(packet, SERVICE_STOPPED)
        for request_id in [number for number, asked in node.asked.items() if asked == service]:
            del node.asked[request_id]
            self._answer(request_id, Unknown(f"{service} was stopped on {node.name}"))
        if self.transport is not None:
            self.transport.end_processes(node)
        if isinstance(machine, Listens):
            self._close_connections(node, service, machine)

    def _lose_inbox(self, inbox: deque[Item]) -> None:
        for item in inbox:
            if isinstance(item, Arrival):
                self.lose(item, WENT_DOWN)
            elif isinstance(item, Question):
                self._answer(item.request_id, Failed(CLIENT_WENT_DOWN.format(item.node)))
