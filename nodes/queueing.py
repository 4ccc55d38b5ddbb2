"""Passes the messages of a server with a capacity through its `WorkQueue`, and puts the jobs' ends on the agenda."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from algorithms.machine import Effect, Event, Received, Send
from nodes.agenda import Arrival, Worked
from nodes.losses import SHED
from nodes.node import Node
from nodes.work import FREE, Context, Cost

if TYPE_CHECKING:
    from nodes.environment import Environment


def charge_for_packet(world: Environment, node: Node, packet: Arrival) -> bool:
    """Queue the work of a packet that has arrived. Return whether the machine gets the packet immediately."""
    service = packet.service
    queue = node.work.get(service)
    if queue is None:
        return True

    price = queue.prices.receiving.get(type(packet.message))
    if price is None:
        return True

    cost = price(packet.message, Context(node.machines[service], _is_server(world, packet.source, service)))
    is_held = queue.holds(cost)
    is_taken = _offer(world, node, service, cost, packet)
    if not is_taken:
        world.lose(packet, SHED)
    if cost.if_late is not None and (not is_taken or queue.backlog > cost.late_after):
        world.send_for(node, service, Send(packet.source, cost.if_late))
    if cost.if_transferring is not None and queue.is_transferring:
        world.send_for(node, service, Send(packet.source, cost.if_transferring))
    return is_taken and not is_held


def charge_for_effects(
    world: Environment, node: Node, service: str, effects: Sequence[Effect], event: Event | None = None
) -> Sequence[Effect]:
    """Queue the work of what a turn sends in response to `event`. Return the effects that do not wait in the queue."""
    queue = node.work.get(service)
    if queue is None:
        return effects

    at_once = []
    for effect in effects:
        if type(effect) is Send and effect.target != node.name:
            cost = _cost_of_sending(world, node, service, effect, event)
            if cost is not FREE:
                is_held = queue.holds(cost)
                _offer(world, node, service, cost, effect)
                if is_held:
                    continue
        at_once.append(effect)
    return at_once


def _cost_of_sending(world: Environment, node: Node, service: str, send: Send, event: Event | None) -> Cost:
    price = node.work[service].prices.sending.get(type(send.message))
    if price is None:
        return FREE
    cause = event.message if type(event) is Received else None
    return price(send.message, Context(node.machines[service], _is_server(world, send.target, service), cause))


def _is_server(world: Environment, name: str, service: str) -> bool:
    node = world.nodes.get(name)
    return node is not None and service in node.work


def finish_job(world: Environment, node: Node, service: str) -> Arrival | Send | None:
    """End the job in progress and start the next. Return the message that has waited for it, if one has."""
    job = node.work[service].finish()
    _proceed(world, node, service)
    return job.message


def set_capacity(world: Environment, node: Node, capacity: int | None) -> None:
    """Give each of the node's queues this capacity, or with None, its initial one."""
    for service, queue in node.work.items():
        queue.change_capacity(queue.usual_capacity if capacity is None else capacity, world.now)
        if queue.jobs:
            _plan_end(world, node, service)
        else:
            _proceed(world, node, service)  # A throttled transfer may be able to continue.


def _offer(world: Environment, node: Node, service: str, cost: Cost, message: Arrival | Send) -> bool:
    queue = node.work[service]
    was_idle = not queue.jobs
    is_taken = queue.offer(cost, message)
    if was_idle:
        _proceed(world, node, service)
    return is_taken


def _proceed(world: Environment, node: Node, service: str) -> None:
    if node.work[service].proceed(world.now):
        _plan_end(world, node, service)


def _plan_end(world: Environment, node: Node, service: str) -> None:
    queue = node.work[service]
    world.agenda.push(queue.done_at, Worked(node.name, service, queue.ticket))
