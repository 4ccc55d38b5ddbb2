"""What the brokers and their consumers have done about the latest action."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.topics import TopicPartition
from algorithms.machine import counted
from playground.status.response import Response, Stage, done, response_of, stuck, working
from playground.status.values import Health, Status
from playground.status.words import listed, they
from playground.systems.broker.state.service import BrokerState


class Duties(NamedTuple):
    """Who led, copied and read each partition, at the moment of an action."""

    records: Mapping[TopicPartition, PartitionRecord]
    readers: Mapping[TopicPartition, str]


def duties_of(state: BrokerState) -> Duties:
    members = (member for group in state.groups.values() for member in group.group.members.values())
    readers = {partition: member.client for member in members for partition in member.assignment}
    return Duties(records={record.partition: record for record in state.partitions}, readers=readers)


def broker_response(state: BrokerState, status: Status, before: Duties | None) -> Response:
    """Partitions that take no writes come first, then what is under way, and then the greatest change."""
    if not state.partitions or state.diverged or state.zombies or not any(map(state.servers.runs, state.states)):
        return response_of(status)
    if down := state.down_shards(is_read=False):
        return _held_up(state, status, len(down))
    if under_way := _under_way(state, status):
        return under_way
    is_known_trouble = status.episode or state.under_replicated() or state.gone or state.behind
    if status.health is not Health.OK and not is_known_trouble:
        return response_of(status)
    if before is None:
        return done("Each partition has a leader.")
    return _changes(state, before, is_busy=bool(status.episode))


def _held_up(state: BrokerState, status: Status, count: int) -> Response:
    every = counted(len(state.partitions), "partition")
    some = f"All {every}" if 1 < count == len(state.partitions) else f"{count} of {every}"
    is_one = count == 1
    are_stuck = f"{some} {'is' if is_one else 'are'} stuck"
    if not state.can_fail_over:
        return stuck(f"{are_stuck}: no majority is left to replace nodes.", f"{are_stuck}.")
    stage = Stage.WORKING if status.episode else Stage.STUCK
    leaderless = [record.leader for record in state.leaderless()]
    if state.too_few() or not all(leaderless):
        return Response(stage, (f"{are_stuck}: too few copies are up to date.", f"{are_stuck}."))
    awaited = [name for record in state.blocked() for name in _awaited(state, record)]
    names = _in_order(state, [*leaderless, *awaited])
    return Response(stage, (f"{some} {'waits' if is_one else 'wait'} for {listed(names, 3)}.",))


def _awaited(state: BrokerState, record: PartitionRecord) -> list[str]:
    """A leader that is gone reaches nobody, but it is the one that the others wait for."""
    return [record.leader] if record.leader in state.gone else state.awaited(record)


def _under_way(state: BrokerState, status: Status) -> Response | None:
    """Trouble of the consumers or of a reassignment. Writes succeed meanwhile."""
    if not state.can_fail_over:
        return stuck("No majority is left to replace nodes.")
    for group in state.groups.values():
        if group.cannot_rebalance:
            return stuck("The consumers cannot share out the partitions.")
        if group.absent:
            return working(f"The partitions of {listed(group.absent, 3)} have no reader.")
        if not group.members and (backlog := group.backlog()):
            return stuck(backlog.sentence, "No consumer reads the records.")
    if status.episode == "rebalance":
        return working("The consumers share out the partitions anew.")
    if moving := state.moving():
        takers = _in_order(state, [name for record in moving for name in record.adding])
        if status.episode != "reassignment" or not takers:
            return response_of(status)
        return working(f"{they(takers, 'copies', 'copy', 3)} {state.listed(moving)}.")
    if hindered := state.hindered_consumers():
        return stuck(hindered.sentence)
    return None


def _changes(state: BrokerState, before: Duties, is_busy: bool) -> Response:
    pairs = [(before.records[now.partition], now) for now in state.partitions if now.partition in before.records]
    readers = duties_of(state).readers
    read = [key for key, reader in readers.items() if before.readers.get(key, reader) != reader]
    if read and {*readers.values()} != {*before.readers.values()}:  # A consumer has come or gone.
        return _new_readers(state, read, readers, before.readers)
    if gained := [(name, now) for old, now in pairs for name in now.replicas if name not in old.replicas]:
        takers = _in_order(state, [name for name, _ in gained])
        partitions = state.names({record.partition for _, record in gained})
        return done(f"{they(takers, 'has', 'have', 3)} taken over copies of {partitions}.")
    if led := [(old, now) for old, now in pairs if old.leader != now.leader]:
        return _new_leaders(state, led)
    if read:
        return _new_readers(state, read, readers, before.readers)
    thin = state.under_replicated()
    lacking = state.out_of_sync(thin)
    if (catching_up := [name for name in lacking if name not in state.gone]) and is_busy:
        return working(f"{they(catching_up, 'catches', 'catch', 3)} up with the leaders.")
    if thin:
        return done(f"{state.listed(thin)} {'goes' if len(thin) == 1 else 'go'} on without {listed(lacking, 3)}.")
    if back := state.out_of_sync(old for old, _ in pairs):
        return done(f"{they(back, 'has', 'have', 3)} caught up.")
    return done("No partition had to move.")


def _new_leaders(state: BrokerState, led: Sequence[tuple[PartitionRecord, PartitionRecord]]) -> Response:
    leaders = _in_order(state, [now.leader for _, now in led])
    former = _in_order(state, [old.leader for old, _ in led])
    leading = f"{they(leaders, 'leads', 'lead', 3)} {state.listed([now for _, now in led])}"
    if len(former) == 1:
        return done(f"{leading} in {former[0]}'s place.", f"{leading} now.")
    if former:
        return done(f"{leading} in place of {listed(former, 3)}.", f"{leading} now.")
    return done(f"{leading} now.")


def _new_readers(
    state: BrokerState,
    changed: Sequence[TopicPartition],
    readers: Mapping[TopicPartition, str],
    before: Mapping[TopicPartition, str],
) -> Response:
    """A consumer that has just joined is the news, also if the others have swapped partitions among themselves."""
    taken = [key for key in changed if readers[key] not in before.values()] or changed
    takers = _in_order(state, [readers[key] for key in taken])
    former = _in_order(state, [before[key] for key in taken])
    reading = f"{they(takers, 'reads', 'read', 3)} {state.names(taken)} now"
    if {*takers} & {*former}:
        return done(f"{reading}.")
    return done(f"{reading}, in place of {listed(former, 3)}.", f"{reading}.")


def _in_order(state: BrokerState, names: Sequence[str]) -> list[str]:
    """Each machine once, and n9 before n10."""
    return [name for name in state.world.names if name in names]
