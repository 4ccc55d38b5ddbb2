"""Passes the messages of a server with a capacity through its `WorkQueue`, and puts the jobs' ends on the agenda."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from algorithms.machine import Effect, Send
from nodes.agenda import Arrival, Worked
from nodes.losses import SHED
from nodes.node import Node
from nodes.work import Cost

if TYPE_CHECKING:
    from nodes.environment import Environment


def charge_for_packet(world: Environment, node: Node, packet: Arrival) -> bool:
    """Queue the work of a packet that has arrived. Returns whether the machine gets the packet at once."""
    queue = node.work.get(packet.service)
    if queue is None or type(packet.message) not in queue.prices.receiving:
        return True

    cost = queue.prices.receiving[type(packet.message)](packet.message, node.machines[packet.service])
    is_taken = _offer(world, node, packet.service, cost, packet)
    if not is_taken:
        world.lose(packet, SHED)
    if cost.if_late is not None and (not is_taken or queue.backlog > cost.late_after):
        world.send_for(node, packet.service, Send(packet.source, cost.if_late))
    return not cost.waits


def charge_for_effects(world: Environment, node: Node, service: str, effects: Sequence[Effect]) -> Sequence[Effect]:
    """Queue the work of what a turn sends. Returns the effects that do not wait in the queue."""
    queue = node.work.get(service)
    if queue is None:
        return effects

    at_once = []
    for effect in effects:
        if type(effect) is Send and effect.target != node.name and type(effect.message) in queue.prices.sending:
            target = world.nodes.get(effect.target)
            is_to_server = target is not None and service in target.work
            cost = queue.prices.sending[type(effect.message)](effect.message, is_to_server)
            _offer(world, node, service, cost, effect)
            if cost.waits:
                continue
        at_once.append(effect)
    return at_once


def finish_job(world: Environment, node: Node, service: str) -> Arrival | Send | None:
    """End the job in progress and begin the next. Returns the message that has waited for it, if one has."""
    queue = node.work[service]
    job = queue.finish()
    if queue.jobs:
        queue.begin(world.now)
        _plan_end(world, node, service)
    return job.message


def set_capacity(world: Environment, node: Node, capacity: int | None) -> None:
    """Give each of the node's queues this capacity, or with None, its initial one."""
    for service, queue in node.work.items():
        queue.change_capacity(queue.usual_capacity if capacity is None else capacity, world.now)
        if queue.jobs:
            _plan_end(world, node, service)


def _offer(world: Environment, node: Node, service: str, cost: Cost, message: Arrival | Send) -> bool:
    queue = node.work[service]
    was_idle = not queue.jobs
    is_taken = queue.offer(cost, message, world.now)
    if was_idle and queue.jobs:
        queue.begin(world.now)
        _plan_end(world, node, service)
    return is_taken


def _plan_end(world: Environment, node: Node, service: str) -> None:
    queue = node.work[service]
    world.agenda.push(queue.done_at, Worked(node.name, service, queue.ticket))
