"""Finds out which faults a failure needs, by taking its steps again without each kind.

That says something about these steps only. Another run may reach the same bug with other faults.
"""

from bisect import bisect_left
from collections.abc import Callable
from functools import partial
from math import inf

from algorithms.machine import Record
from algorithms.units import MS
from playground.text import join_with_and
from playground.usercode.hosts.maelstrom.search.cluster import Cluster
from playground.usercode.hosts.maelstrom.search.plan import Tolerance
from playground.usercode.hosts.maelstrom.search.shrinking import counterpart, take
from playground.usercode.hosts.maelstrom.search.steps import FIRE, RESTART, STALL, WAIT, Packet, Step
from playground.usercode.hosts.maelstrom.search.values import roughly
from playground.usercode.hosts.maelstrom.settings import SERVICES_NODE

WORDS = {
    "loses_power": "a power loss",
    "restarts": "a restart",
    "copies": "a duplicate message",
    "reorders": "a reordered message",
    "pauses": "a server pause",
    "delays": "a delayed message",
    "loses": "a lost message",
}
"""By field of `Tolerance`. They are left out in this order, so that the most common faults remain as the reason."""

Attempt = Callable[[Tolerance, Callable[[Cluster], None]], Cluster | None]
"""Drives a run that has only these faults. Returns its cluster if it has the same failure."""


class Needs(Record, frozen=True):
    """Without the `faults`, which are fields of `Tolerance`, the steps do not fail in this way."""

    faults: tuple[str, ...] = ()
    sentence: str = "The failure occurs without any faults."


def needs_of(failed: Cluster, steps: list[Step], attempt: Attempt) -> Needs:
    """`steps` are the chosen ones of the run that has `failed`."""

    failure_under = partial(_failure_under, failed, steps, attempt)
    left = Tolerance.only(_faults_in(failed))
    if not left.faults or failure_under(Tolerance.only(())):
        return Needs()
    needed = list[str]()
    reasons = list[str]()
    run: Cluster | None = failed
    while run is not None:  # Other faults may do as well: a very slow message is as good as a lost one.
        least = left.faults
        for fault in WORDS:
            if {fault} < least and (milder := failure_under(Tolerance.only(least - {fault}))):
                least = least - {fault}
                run = milder
        needed += sorted(least)
        reasons.append(_in_words(least, run, partial(failure_under, Tolerance.only(least))))
        left = Tolerance.only(left.faults - least)
        run = failure_under(left) if left.faults else None
    return Needs(tuple(needed), f"This trace fails only with {', or else '.join(reasons)}.")


def without_slow_services(failed: Cluster, steps: list[Step], attempt: Attempt) -> Cluster | None:
    """The same failure without any fault, if a timer has overtaken a service's message in the run that has `failed`.

    Its trace would suggest that the service has never answered.
    """
    if not any(packet.is_reliable for packet in _delays(failed).values()):
        return None
    return _failure_under(failed, steps, attempt, Tolerance.only(()))


def _failure_under(
    failed: Cluster, steps: list[Step], attempt: Attempt, faults: Tolerance, longest_delay: float = inf
) -> Cluster | None:
    # A program's timeouts may be hidden in its readings of the clock, so it also gets the steps at their old times.
    timings = (False,) if failed.plan.settings.mode == "class" else (False, True)
    runs = (attempt(faults, partial(_retake, steps, timed, longest_delay)) for timed in timings)
    return next(filter(None, runs), None)


def _faults_in(run: Cluster) -> set[str]:
    """The allowed faults, without those that the run has plainly not had."""
    has_copies = any(packet.deliveries > 1 for packet in run.links.packets())
    has = {
        "loses_power": any(step.kind == STALL or step.loses_writes for step in run.steps),
        "restarts": any(step.kind == RESTART for step in run.steps),
        "copies": has_copies,
        "reorders": has_copies or run.links.has_reordered(run.plan.tolerance),
    }
    return {fault for fault in run.plan.tolerance.faults if has.get(fault, True)}


def _in_words(faults: set[str], run: Cluster, fails_with_delays_of: Callable[[float], object]) -> str:
    words = dict(WORDS)
    delays = _delays(run) if "delays" in faults else {}
    if "loses" in faults:  # Only a message that cannot be lost can be made to arrive sooner.
        delays = {length: one for length, one in delays.items() if one.is_reliable}
    lengths = sorted(delays)
    least = bisect_left(lengths, True, key=lambda length: bool(fails_with_delays_of(length)))
    if least < len(lengths):
        packet = delays[lengths[least]]
        service = packet.message.src if packet.source == SERVICES_NODE else packet.message.dest
        words["delays"] = f"a {f'{service} call' if service else 'message'} that takes over {roughly(lengths[least])}"
    named = faults - {"restarts"} if "loses_power" in faults else faults
    return join_with_and([words[fault] for fault in words if fault in named])


def _delays(run: Cluster) -> dict[int, Packet]:
    """The packets that a timer has overtaken, by how long they had been under way then (us, in whole milliseconds)."""
    timers = [step.at for step in run.steps if step.kind == FIRE]
    arrivals = [(packet, run.now + 1) for packet in run.bound_to_arrive()]
    arrivals += [(step.packet, step.at) for step in run.steps if step.packet is not None]
    return {
        round(at - packet.sent_at, -3): packet
        for packet, arrival in arrivals
        for at in timers[bisect_left(timers, packet.sent_at + MS) : bisect_left(timers, arrival)]
    }


def _retake(steps: list[Step], keeps_times: bool, longest_delay: float, cluster: Cluster) -> None:
    """Take the steps. Where one would need a fault that is not allowed, first do what that fault has prevented."""
    allows = cluster.plan.tolerance
    spare_id = max((step.id for step in steps), default=0) + 1
    for step in steps:
        cluster.next_id = spare_id + len(cluster.steps)
        timer = cluster.hosts[step.node].timers.get(step.timer) if step.kind == FIRE else None
        if keeps_times:
            _advance(cluster, step.at, longest_delay)
        elif timer is not None:
            _advance(cluster, timer.earliest, longest_delay)
        elif step.kind == WAIT:
            _advance(cluster, cluster.now + step.amount, longest_delay)
        packet = step.packet and counterpart(cluster, step.packet)
        if packet and not allows.reorders and (packet.is_reliable or not allows.loses):
            _deliver(cluster, cluster.links[packet.source, packet.target][: packet.place])
        cluster.next_id = step.id
        has_fired = timer is not None and cluster.hosts[step.node].timers.get(step.timer) is not timer
        if step.kind != WAIT and not has_fired:
            take(cluster, step, step.amount if allows.pauses and not keeps_times else 0)
    cluster.next_id = spare_id + len(cluster.steps)


def _advance(cluster: Cluster, until: int, longest_delay: float) -> None:
    """Let time pass. The messages that may not be late arrive first, and the timers that may not be late run out."""
    allows = cluster.plan.tolerance
    while until > cluster.now + MS:
        reliable = cluster.bound_to_arrive()
        overdue = [packet for packet in reliable if packet.sent_at + longest_delay <= cluster.now + MS]
        if _deliver(cluster, overdue if allows.delays else reliable):
            continue
        due, node, name = cluster.next_timer() or (until, "", "")
        if allows.pauses or due >= until:
            cluster.wait(until - cluster.now)
            return
        if not cluster.fire(node, name, due - cluster.hosts[node].timers[name].earliest):
            return


def _deliver(cluster: Cluster, packets: list[Packet]) -> int:
    """Deliver those that have not arrived yet. Returns how many could be."""
    return sum(cluster.deliver(packet) for packet in packets if not packet.deliveries)
