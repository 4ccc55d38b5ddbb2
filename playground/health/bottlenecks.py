"""Finds the nodes and links that are delaying or blocking a service's messages now.

A *bottleneck* is read from the simulated disks, CPUs, links and sockets. It does not have to affect any request:
`request_paths` decides which bottlenecks a client's requests must pass. Times are microseconds.
"""

from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache
from typing import NamedTuple

from algorithms.units import SECOND
from nodes.network import Link
from nodes.node import Node
from nodes.world import World
from playground.health.causes import Reason
from playground.health.slow_threshold import HOPS
from playground.io import write_share, write_size
from playground.text import lasting

BLOCKED = 60 * SECOND
"""The `Bottleneck.delay` of a message that makes no progress at all."""
QUEUED = SECOND
"""The `Bottleneck.delay` of a long queue. It is a constant, so that a bottleneck does not change at every sample."""
SMALL_MESSAGE = 100
"""The bytes of a short request or response. Even without a queue, a limited link needs the time to send them."""


class Bottleneck(NamedTuple):
    """A node, or the link between two nodes, that delays messages."""

    reason: Reason
    nodes: tuple[str, ...]
    """The node, or the two ends of the link."""
    delay: int
    """Roughly the time that it adds to a message (us). It is used for ranking, and is never displayed."""
    detail: str = ""
    """The `Cause.subject`, such as an amount or a message type."""
    is_work_queue: bool = False
    """Whether the delay is in the queue of a server with a capacity."""


def queue_time(node: Node) -> int:
    """Return how long a message that arrives now waits for the node's CPU. A paused node is not overloaded."""
    return 0 if node.paused else len(node.inbox) * node.service_time


def node_bottlenecks(nodes: Iterable[Node], service: str, slow_threshold: int) -> Iterator[Bottleneck]:
    """Yield the disks, CPUs and work queues for which the service's processes on these nodes are waiting."""
    for node in nodes:
        if service not in node.machines or node.paused:
            continue
        name = (node.name,)
        disk = node.disk
        if node.waiting[service]:  # These messages are not sent until the disk has synced.
            if disk.full:
                yield Bottleneck(Reason.FULL_DISK, name, BLOCKED)
            elif disk.latency > disk.usual_latency:
                yield Bottleneck(Reason.SLOW_DISK, name, disk.latency, lasting(disk.latency))

        has_long_inbox = bool(node.inbox) and queue_time(node) >= slow_threshold
        work = node.work.get(service)
        if node.service_time > node.usual_service_time:
            delay = max(node.service_time, QUEUED) if has_long_inbox else node.service_time
            yield Bottleneck(Reason.SLOW_NODE, name, delay, lasting(node.service_time))
        elif has_long_inbox:
            yield Bottleneck(Reason.OVERLOAD, name, QUEUED)
        if work is not None and work.backlog >= slow_threshold:
            yield Bottleneck(Reason.OVERLOAD, name, QUEUED, is_work_queue=True)


def is_draining(link: Link, world: World, service: str, slow_threshold: int) -> bool:
    """Return whether new packets on a link without faults must wait for packets that an earlier fault delayed."""
    if link.last_arrival(service) - world.now >= slow_threshold + link.longest_delay:
        return True
    return world.transport is not None and world.transport.awaits_late_packet(link, service)


def link_bottlenecks(link: Link, service: str, now: int, slow_threshold: int) -> Iterator[Bottleneck]:
    """Yield what delays the service's messages on a link, other than a cut of the whole link."""
    ends = (link.source, link.target)
    for kind, part in (("", link), *link.kinds.items()):
        if not part.has_carried(service):
            continue
        if kind and part.undelivered_probability >= 1:
            yield Bottleneck(Reason.BLOCKED_MESSAGES, ends, BLOCKED, kind)
            continue

        if part.has_lost and part.loss_share:
            detail = _detail("{} packet loss", write_share, part.loss_share, kind)
            yield Bottleneck(Reason.DEGRADED_LINK, ends, round(part.loss_share * SECOND), detail)
        if part.extra or part.latency != part.usual:
            latency = part.one_way
            yield Bottleneck(Reason.DEGRADED_LINK, ends, latency, _detail("a latency of {}", lasting, latency, kind))
        if part.reorder:
            detail = _detail("packet reordering of up to {}", lasting, part.window, kind)
            yield Bottleneck(Reason.DEGRADED_LINK, ends, part.window, detail)
        if part.limit and (delay := _limit_delay(part.limit, part.sent_until - now, slow_threshold)):
            yield Bottleneck(Reason.BANDWIDTH, ends, delay, _detail("{}/s", write_size, part.limit, kind))


def _limit_delay(limit: int, backlog: int, slow_threshold: int) -> int:
    """Return the delay of a bandwidth limit, or 0. A low limit always counts, since a sample can miss a short queue."""
    if backlog >= slow_threshold:
        return QUEUED
    is_low = limit * slow_threshold <= HOPS * SMALL_MESSAGE * SECOND
    return slow_threshold // 2 if backlog > 0 or is_low else 0


@lru_cache(maxsize=64)
def _detail(template: str, write: Callable[..., str], amount: float, kind: str) -> str:
    """Format the amount of a link's fault. It is cached, because each sample repeats it for every link."""
    detail = template.format(write(amount))
    return f"{detail} for {kind} messages" if kind else detail
