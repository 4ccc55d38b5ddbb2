"""The environment of the machines: it performs their effects and reports what happens to the observers.

A machine does no I/O. Each *turn* (one call of its `handle`) returns *effects*, such as `Send`, `SetTimer` and `Save`.
`Environment._perform` turns them into items on the *agenda*, the queue of future events: a packet's arrival, a timer's
expiry, the end of a sync. `World`, in `world.py`, takes the items off the agenda again. Start reading at `_perform`.

Timers take effect at once. Sends, answers and writes of one machine keep their order, and whatever follows a synced
write waits until the disk has synced it: the write puts a `Fence` into the service's queue `Node.waiting`. One sync
covers everything that a service has written when it begins, as in a database's group commit.

A node's *life* lasts from a boot until it goes down. `Environment.end` drops all that belongs to it.

This code runs for every packet, so a few functions repeat a helper's lines to save the call. Comments mark them.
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
from nodes.agenda import Agenda, Arrival, Exit, Item, Question, Synced, TimerDue, is_between, is_cut_short
from nodes.disk import File
from nodes.draws import Draws
from nodes.faults import DiskFault, Fault, Latency, PostponeTimer, TimerFault, WipeDisk
from nodes.losses import NO_TARGET, SERVICE_STOPPED, WENT_DOWN
from nodes.network import Link, Network
from nodes.node import CLIENT_WENT_DOWN, LOST_POWER, Fence, Node, Timer
from nodes.observation import Crashed, Lost, Observation, Observer, ObserverSet, Watch
from nodes.random_streams import BatchedStream, RandomStream

if TYPE_CHECKING:
    from nodes.tcp.transport import Transport


class Wiring(Protocol):
    """Connects the machines of different services on one node, which messages cannot. It is pickled with the world."""

    def carry(self, node: str, message: Record) -> None:
        """Take the result of an `Answer` that no request from outside waits for."""

    def follow(self, fault: Fault | None) -> None:
        """React to a fault. `fault` is None after a node has ended its own life, or has booted after its start time."""


class Environment:
    """Simulates the network, timers and disks for the machines' effects.

    It is the lower half of a `World`, which adds the nodes' turns.
    """

    def __init__(self, seed: int | str, latency: Latency, shuffle_ties: bool) -> None:
        self.seed = seed
        self.now = 0
        """True time (us). A node's own clock may differ from it."""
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
        self.replans_lifted_faults = True
        """Whether work that is under way gets its speed back when a fault is lifted (`nodes/lifted_faults.py`)."""
        self._audience = ObserverSet()
        """The observers, with what each of them wants to see."""

    # ------------------------------------------------------------ observers

    def add_observer(self, observer: Observer | Watch) -> None:
        """Pass every observation to `observer` from now on, or what a `Watch` wants. It must not change the world."""
        watch = observer if isinstance(observer, Watch) else Watch(observer)
        self._audience = ObserverSet((*self._audience.watches, watch))

    def remove_observer(self, observer: Observer) -> None:
        """Pass nothing more to `observer`."""
        remaining = tuple(watch for watch in self._audience.watches if watch.observer != observer)
        self._audience = ObserverSet(remaining)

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
        observers = self._audience.of_losses
        if observers:
            lost = Lost(self.now, packet.sent, packet.source, packet.target, packet.service, packet.message, reason)
            for observer in observers:
                observer(lost)

    def lose_on_link(self, packet: Arrival, reason: str) -> None:
        """Lose a packet on its way. Its message is lost too, unless TCP sends it again."""
        if packet.socket and self.transport is not None:
            self.transport.miss(packet, reason)
        else:
            self.lose(packet, reason)

    # ------------------------------------------------------------ effects

    def _perform(self, node: Node, service: str, effects: Sequence[Effect]) -> None:
        """Perform the effects of one turn. If the disk fails, the node crashes and the rest is dropped."""
        waiting = node.waiting[service]
        needs_sync = False
        for effect in effects:
            if type(effect) is Send:
                if waiting and not effect.at_once:
                    waiting.append(effect)
                else:
                    self._send(node, service, effect)
            elif type(effect) is SetTimer:
                self._set_timer(node, service, effect)
            elif type(effect) is CancelTimer:
                # The timer's item stays on the agenda, where `_set_timer` may reuse it.
                key = (service, effect.name)
                timer = node.timers.pop(key, None)
                if timer is not None:
                    node.cancelled[key] = timer
            elif type(effect) is Note or type(effect) is Invoke:
                continue  # These are only for the observers.
            elif type(effect) is Answer:
                if waiting:
                    waiting.append(effect)
                else:
                    self._reply(node, effect)
            elif self._write(node, service, effect):  # All other effects are writes.
                needs_sync = needs_sync or effect.sync
            else:
                return

        if needs_sync:
            self._sync(node, service)

    def send_for(self, node: Node, service: str, effect: Send) -> None:
        """Send a packet of a node's operating system, which outlives a process that is killed."""
        self._send(node, service, effect)

    def _send(self, node: Node, service: str, effect: Send) -> None:
        """Put a packet on its link. It leaves when the turn's service time is over."""
        if self.transport is not None and self.transport.send(node, service, effect):
            return  # TCP has taken it over.

        # This is `packet_of`, written out to save a call for each packet.
        self.messages += 1
        source = node.name
        target = effect.target
        packet = Arrival(source, target, service, effect.message, self.now, self.messages)
        if self._audience.tap is not None:
            self._audience.tap(packet, effect)

        # `Network.link` makes a link when it is first used. Looking it up here saves that call for later packets.
        link = self.network.links_from[source].get(target)
        if link is None and target != source and target in self.network.links_from:
            link = self.network.link(source, target)

        leaves_at = self.now + node.service_time
        if link is not None:
            if link.plain and self.draws is None:  # The fast path, for a link without faults.
                self.agenda.push(link.passes(service, leaves_at), packet)
            else:
                self.put_on_link(link, leaves_at, (packet,))
        elif target == source:  # A message to oneself has no link, but must not overtake an earlier one.
            node.self_due = max(leaves_at, node.self_due)
            self.agenda.push(node.self_due, packet)
        else:
            self.lose(packet, NO_TARGET)

    def packet_of(self, source: str, service: str, effect: Send, socket: int = 0, sequence: int = 0) -> Arrival:
        """Wrap a message that is sent in a packet, which gets the next message number."""
        self.messages += 1
        packet = Arrival(source, effect.target, service, effect.message, self.now, self.messages, socket, sequence)
        if self._audience.tap is not None:
            self._audience.tap(packet, effect)
        return packet

    def put_on_link(self, link: Link, leaves: int, packets: Sequence[Arrival]) -> None:
        """Send packets over a link that may have faults, at the time `leaves`. All share the fate of the first."""
        # The fate is the reason of a loss, or the times of arrival: none if it is held, several if it is duplicated.
        first = packets[0]
        if self.draws is None:
            fate = link.carry(first.service, leaves, first.message, first.number)
        else:
            fate = self.draws.carry(link, leaves, first)

        for packet in packets:
            if isinstance(fate, str):
                self.lose_on_link(packet, fate)
            elif not fate:
                self.held.append(packet)
            else:
                if len(fate) > 1 and not packet.socket:
                    self._duplicated[packet.source] = None
                for arrives_at in fate:
                    self.agenda.push(arrives_at, packet)

    def _reply(self, node: Node, effect: Answer) -> None:
        """Pass a result to the caller outside. The operations of a workload have no caller."""
        service = node.asked.pop(effect.request_id, None)
        if service is None:
            if self.wiring is not None:
                self.wiring.carry(node.name, effect.result)
            return

        result = self._in_hindsight(node, service, effect)
        self._answer(effect.request_id, result)

        agrees_to_terminate = effect.request_id in node.terminating and type(effect.result) is Ok
        if agrees_to_terminate:
            self.agenda.push(self.now, Exit(node.name, service, node.life))

    def _in_hindsight(self, node: Node, service: str, answer: Answer) -> Record:
        """Return the answer's result, or a better account of an unknown outcome if the client has one."""
        hindsight = getattr(node.machines.get(service), "hindsight", None)
        if isinstance(hindsight, Hindsight) and type(answer.result) is Unknown:
            return hindsight.outcome(answer.request_id, answer.result, node.name in self._duplicated)
        return answer.result

    def _answer(self, request_id: int, result: Record) -> None:
        """End a request from outside: store its result, and have the host wake whoever waits for it."""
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
            rng = node.timer_rngs.get(key)
            if rng is None:
                rng = self._timer_rng(node, service, effect.name)
            duration += rng.below(effect.longest - duration + 1)
            if self.draws is not None:
                duration = self.draws.duration(node.name, service, effect, duration)
        if node.clock.wrong:
            duration = node.clock.duration(duration)
        due = self.now + duration

        # A timer that is only put off needs no change on the agenda: the world sees the new `due` when it looks.
        timer = node.timers.get(key)
        if timer is None or due < timer.looked_at:
            if timer is None:
                timer = node.cancelled.pop(key, None)
            if timer is not None and timer.item_at <= due:
                timer.ticket = self.agenda.ticket(due, timer.item)
                timer.looked_at = due
            else:
                item = TimerDue(node.name, service, effect.name)
                timer = Timer(item, self.now, due, due, due)  # `looked_at` and `item_at` begin equal to `due`.
                self.agenda.push(due, item)
            node.timers[key] = timer
        timer.set_at = self.now
        timer.due = due

    def _move_timer(self, node: Node, fault: TimerFault) -> None:
        """Postpone a timer or let it fire now, if it is set."""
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
        item = TimerDue(node.name, service, name)
        node.timers[service, name] = Timer(item, set_at, due, looked_at=due, item_at=due)
        self.agenda.push(due, item)

    def _timer_rng(self, node: Node, service: str, name: str) -> RandomStream:
        """Return a timer's random stream, which it shares with all timers whose names have the same first word."""
        first_word = name.partition(" ")[0]
        key = (service, first_word)
        rng = node.timer_rngs.get(key)
        if rng is None:
            rng = BatchedStream(self.seed, "timer", node.name, service, first_word)
            node.timer_rngs[key] = rng

        if not name[-1].isdigit():  # Numbered names, such as `try 17`, would fill this cache without end.
            node.timer_rngs[service, name] = rng
        return rng

    # ------------------------------------------------------------ disks

    def _write(self, node: Node, service: str, effect: Save | Append | Trim | Erase) -> bool:
        """Pass a write to the disk; a synced one puts a fence into the queue. Returns False if the disk has failed."""
        # The fate is the reason of a crash, or how many writes must be synced before later effects; 0 if none must.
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
        """Schedule the end of a sync, which covers what the service has written so far."""
        file.syncing = True
        self.agenda.push(self.now + node.disk.latency, Synced(node.name, service, node.life, file.written))

    def _finish_sync(self, node: Node, service: str, writes: int) -> None:
        """Make the service's first `writes` writes durable, and release what waited for them.

        A paused process notices the sync only when it resumes.
        """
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

    def _disturb_disk(self, node: Node, fault: DiskFault) -> None:
        """Carry out a fault or a repair of a disk, and let the work go on that the old state held up."""
        assert not (node.up and type(fault) is WipeDisk), f"{node.name} is up; its disk cannot be wiped."
        disk = node.disk
        was_full = disk.full
        old_latency = disk.latency
        disk.disturb(fault, RandomStream(self.seed, "corrupt", node.name, node.life))

        # A sync that is under way was planned with the old latency.
        is_quicker = disk.latency < old_latency and self.transport is not None  # Runs without TCP keep their digests.
        ends_long_sync = self.replans_lifted_faults and is_cut_short(old_latency, disk.latency)
        if is_quicker or ends_long_sync:
            self.agenda.hurry(Synced, node.name, self.now + disk.latency)

        if was_full and not disk.full:
            blocked_services = [service for service, effects in node.waiting.items() if effects]
            for service in blocked_services:
                self._sync(node, service)

    # ------------------------------------------------------------ the end of a life

    def end(self, node: Node, reason: str) -> None:
        """End a node's life. Its timers, its inbox and its waiting effects are lost.

        Unless the power is gone, its operating system goes on, and resets the connections.
        """
        # `Node.clear` drops these, and they are needed below.
        inbox = node.inbox
        open_requests = list(node.asked)
        machines = node.machines
        refusals = node.refusals
        node.clear()
        node.down_reason = reason
        for file in node.disk.files.values():
            file.blocked.clear()

        # Packets to other nodes stay in flight. Those to itself never left the node.
        for service in node.work:
            self._lose_work(node, service, WENT_DOWN)
        self._lose_inbox(inbox)
        is_to_itself = partial(is_between, node.name, node.name)
        for packet in self.agenda.take_arrivals(is_to_itself):
            self.lose(packet, WENT_DOWN)
        for request_id in open_requests:
            self._answer(request_id, Unknown(CLIENT_WENT_DOWN.format(node.name)))

        if self.transport is not None:
            self.transport.end_processes(node)
        if reason == LOST_POWER:
            return
        node.refusals = refusals
        for service, machine in machines.items():
            self._close_connections(node, service, machine)

    def _close_connections(self, node: Node, service: str, machine: Machine) -> None:
        """Act as the operating system of a process that has ended: refuse new packets, and reset its connections.

        This is for a machine that imitates its connections, as the keeper's does, and any without TCP.
        """
        if isinstance(machine, Listens):
            refusal = machine.refusal_after_exit()
            if refusal:
                node.refusals[service] = refusal
        if isinstance(machine, HasConnections):
            for reset in machine.reset_connections_at_exit():
                self._send(node, service, reset)

    def _crash(self, node: Node, reason: str) -> None:
        """End a node's life because of its own failure, such as a bad disk, and tell the observers."""
        self.end(node, reason)
        self._report(Crashed(self.now, node.name, reason))
        if self.wiring is not None:
            self.wiring.follow(None)

    def _stop(self, node: Node, service: str) -> None:
        """End the machine of one service. Its timers, its part of the inbox and its waiting effects are lost."""
        machine = node.machines.pop(service)
        node.timers = {(owner, name): timer for (owner, name), timer in node.timers.items() if owner != service}
        node.waiting[service].clear()
        node.disk.file(service).blocked.clear()
        if service in node.work:
            self._lose_work(node, service, SERVICE_STOPPED)

        inbox = node.inbox
        node.inbox = deque[Item]()
        for item in inbox:
            is_for_service = isinstance(item, Arrival | Question) and item.service == service
            if is_for_service:
                self._lose_inbox(deque([item]))
            else:
                node.inbox.append(item)

        def is_to_itself(packet: Arrival) -> bool:
            return packet.service == service and is_between(node.name, node.name, packet)

        for packet in self.agenda.take_arrivals(is_to_itself):
            self.lose(packet, SERVICE_STOPPED)

        open_requests = [request_id for request_id, asked_service in node.asked.items() if asked_service == service]
        for request_id in open_requests:
            del node.asked[request_id]
            self._answer(request_id, Unknown(f"{service} was stopped on {node.name}"))

        if self.transport is not None:
            self.transport.end_processes(node)
        if isinstance(machine, Listens):
            self._close_connections(node, service, machine)

    def _lose_work(self, node: Node, service: str, reason: str) -> None:
        """Empty the queue of a process that has ended, and report its packets as lost."""
        queue = node.work[service]
        for packet in queue.packets():
            self.lose(packet, reason)
        queue.clear()

    def _lose_inbox(self, inbox: deque[Item]) -> None:
        """Report the packets of an inbox as lost. Its requests have failed for certain, as no machine saw them."""
        for item in inbox:
            if isinstance(item, Arrival):
                self.lose(item, WENT_DOWN)
            elif isinstance(item, Question):
                self._answer(item.request_id, Failed(CLIENT_WENT_DOWN.format(item.node)))
