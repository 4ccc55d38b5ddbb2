"""Why partitions are down: the faults of the brokers that they need, and the rule of Kafka that then stops them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from algorithms.broker.errors import Error
from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.topics import INTERNAL
from playground.status.faults import absences, hindrances, overloads, so, together
from playground.status.state import WHOLE
from playground.status.words import they
from playground.systems.broker.language.verbs import write_partition
from playground.systems.broker.state.partitions import PartitionState

UNSTEADY = 5
"""Several elections within so many session timeouts are no single fail-over."""


class Need(NamedTuple):
    """Brokers that would have to work with `partner`, which is their leader or the controller."""

    brokers: Sequence[str]
    partner: str


class Shortage(NamedTuple):
    """What some partitions lack for as long as a fault lasts."""

    records: Sequence[PartitionRecord]
    needs: Sequence[Need]
    alone: str
    """The mechanism, if no other partition is down."""
    having: str
    """What follows `orders/3 has`, if others are down for another reason, or if the topic is an internal one."""


def down_partitions(state: PartitionState, is_read: bool) -> dict[str, str]:
    """The partitions that serve no reads, or no writes. They share one reason, since they make one outage."""
    if cause := why_no_broker(state):
        return {WHOLE: cause}
    needs_all = not is_read and state.timeline.spec.client.acks == "all"
    stuck = state.blocked() if needs_all else state.leaderless()
    known = {record.partition for record in stuck}
    thin = [record for record in state.too_few() if record.partition not in known] if needs_all else []
    if not stuck and not thin:
        return {}
    partitions = sorted(record.partition for record in (*stuck, *thin))
    return dict.fromkeys(map(write_partition, partitions), why_down(state, stuck, thin))


def why_no_broker(state: PartitionState) -> str:
    """The cause if not a single broker works; otherwise empty."""
    if any(map(state.servers.runs, state.states)):
        return ""
    return "no broker can write to its disk" if state.servers.full(state.states) else "no broker runs"


def why_down(state: PartitionState, stuck: Sequence[PartitionRecord], thin: Sequence[PartitionRecord]) -> str:
    """The gravest cause for these partitions. What lasts only until a timeout is told if there is nothing worse."""
    if stuck and not state.can_fail_over:
        missing = {*state.servers.missing(state.voters), *state.unfenced}
        faults = absences(state.servers, [name for name in state.world.names if name in missing])
        if state.is_controller_unheard:
            return so([*faults, f"the controller {state.leader} reaches no broker"], "lost brokers are not replaced")
        return so(faults, "no controller has the majority to replace lost brokers")
    lacks = [lack for lack in _lacks(state, stuck, thin) if lack.records]
    if not lacks:
        return _why_waiting(state, stuck)
    faults = _faults(state, [need for lack in lacks for need in lack.needs])
    if len(lacks) == 1 and lacks[0].records[0].partition.topic not in INTERNAL:
        return so(faults, lacks[0].alone)
    clauses = []
    for lack in lacks:
        names = [write_partition(record.partition) for record in lack.records]
        clauses.append(f"{they(names, 'has', 'have', 3)} {lack.having}")
    return so(faults, together(clauses))


def _lacks(
    state: PartitionState, stuck: Sequence[PartitionRecord], thin: Sequence[PartitionRecord]
) -> Iterator[Shortage]:
    offline = [record for record in stuck if not record.leader]
    dead = [record for record in offline if not any(map(state.servers.runs, record.replicas))]
    needs = [Need(record.replicas, state.leader) for record in dead]
    yield Shortage(dead, needs, alone="no replica is left to lead", having="no replica left to lead")

    # Only a replica that has every committed record may lead, so the faults of the others do not matter.
    behind = [record for record in offline if record not in dead]
    needs = [Need((*each.in_sync_replicas, *each.eligible_leader_replicas), state.leader) for each in behind]
    yield Shortage(behind, needs, alone="no in-sync replica is left to lead", having="no in-sync replica left to lead")

    too_few = f"fewer than {max(map(state.needed, thin), default=0)} replicas"
    error = f" ({Error.NOT_ENOUGH_REPLICAS.name})" if state.timeline.spec.client.acks == "all" else ""
    needs = [Need(state.out_of_sync([record]), record.leader) for record in thin]
    yield Shortage(thin, needs, alone=f"{too_few} are in sync{error}", having=f"{too_few} in sync{error}")


def _faults(state: PartitionState, needs: Sequence[Need]) -> list[str]:
    """What is wrong with the brokers that are needed, or between them and their partners."""
    servers = state.servers
    gone: set[str] = set()
    in_touch: set[str] = set()
    gaps = []
    for brokers, partner in needs:
        for name in brokers:
            if name in state.gone or not servers.runs(name):
                gone.add(name)
            elif partner in state.gone:
                gone.add(partner)
            elif partner and not servers.talk(partner, name):
                gaps.append(servers.gap(partner, name))
            else:
                in_touch.update((name, partner))
    involved = [name for name in servers.names if name in in_touch]
    found = absences(servers, [name for name in state.world.names if name in gone])
    found += gaps[:1]
    found += hindrances(servers, involved)
    return found + overloads(servers, involved, state.timeline.patience)


def _why_waiting(state: PartitionState, stuck: Sequence[PartitionRecord]) -> str:
    """The timeouts after which these partitions go on. A missing broker matters more than a cut between two others."""
    servers = state.servers
    cut = [record for record in stuck if _waits_for_shrinking(state, record)]
    gap = servers.gap(cut[0].leader, *state.awaited(cut[0])) if cut else ""
    others = [record for record in stuck if record not in cut]
    if not others:
        return state.timeline.decided_by(f"{gap}, and the in-sync replicas have not shrunk yet", "replica_lag_time_max")
    cause = _why_not_replaced(state, others)
    # Without the missing broker's fault, a cut between two others would still hold up partitions.
    is_apart = bool(cut) and not {*state.awaited(cut[0])} & {*state.gone}
    return f"{cause}; also, {gap}" if is_apart else cause


def _waits_for_shrinking(state: PartitionState, record: PartitionRecord) -> bool:
    """Whether its leader cannot reach a follower that the controller can, so that no fencing will end the wait."""
    leader = record.leader
    is_led = state.servers.runs(leader) and leader not in state.gone and leader not in state.restarting
    return is_led and not {*state.awaited(record)} <= {*state.gone}


def _why_not_replaced(state: PartitionState, stuck: Sequence[PartitionRecord]) -> str:
    servers = state.servers
    record = next((each for each in state.leaderless() if each in stuck), stuck[0])
    if record.leader in state.restarting:
        cause = f"{record.leader} has restarted, and no new leader is named yet"
        return state.timeline.decided_by(cause, "broker_session_timeout")
    awaited = state.awaited(record) if servers.runs(record.leader) else [record.leader]
    missing = state.unfenced or awaited
    cause = f"{together(absences(servers, missing))}, and not yet fenced by the controller"
    if late := _late_controller(state, missing):
        return f"{cause}, because {together(late)}"
    return state.timeline.decided_by(cause, "broker_session_timeout")


def _late_controller(state: PartitionState, missing: Sequence[str]) -> list[str]:
    """The faults that delay a fencing, if its timeout no longer explains the wait.

    A new controller begins every session anew, so one that is replaced again and again never fences anybody.
    """
    timeout = state.settings.broker_session_timeout
    now = state.world.now
    is_unsteady = sum(now - each.since < UNSTEADY * timeout for each in state.timeline.elected[1:]) > 1
    if state.leader and not is_unsteady:
        own = state.states[state.leader]
        silences = (own.now - own.active.contact.get(name, own.now) for name in missing)
        if max(silences, default=0) <= timeout + state.timeline.patience:
            return []
    return hindrances(state.servers, state.voters)
