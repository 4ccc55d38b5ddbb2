"""What the brokers and their consumers have done since the first fault of an episode."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.topics import TopicPartition
from algorithms.machine import counted
from playground.status.response import Response, Stage, done, response_of, stuck, wordings_of, working
from playground.status.values import Health, Status
from playground.status.words import listed, they
from playground.systems.broker.state.service import BrokerState

REBALANCED = "Consumers rebalanced."


class Duties(NamedTuple):
    """Who led, copied and read each partition when an episode began."""

    records: Mapping[TopicPartition, PartitionRecord]
    readers: Mapping[TopicPartition, str]
    leader_changes: Mapping[TopicPartition, int]
    """How often another broker had taken over each partition until then."""
    generations: Mapping[str, int]
    """By group. Each rebalance begins a new one."""


def duties_of(state: BrokerState) -> Duties:
    members = (member for group in state.groups.values() for member in group.group.members.values())
    readers = {partition: member.client for member in members for partition in member.assignment}
    return Duties(
        records={record.partition: record for record in state.partitions},
        readers=readers,
        leader_changes={key: seat.changes for key, seat in state.timeline.shards.items()},
        generations={name: group.group.generation for name, group in state.groups.items()},
    )


def broker_response(state: BrokerState, status: Status, before: Duties | None) -> Response:
    """Partitions that take no writes come first, then what is under way, and then the greatest change."""
    if not state.partitions or state.diverged or state.zombies or not any(map(state.servers.runs, state.states)):
        return response_of(status)
    if down := state.down_shards(is_read=False):
        return _held_up(state, status, len(down))
    if under_way := _under_way(state, status):
        return under_way
    absent = state.gone or state.absent_controllers
    is_known_trouble = status.episode or state.under_replicated() or absent or state.behind
    if status.health is not Health.OK and not is_known_trouble:
        return response_of(status)
    if before is None:
        return done("Each partition has a leader.", "All partitions work.")
    return _changes(state, before, is_busy=bool(status.episode))


def _held_up(state: BrokerState, status: Status, count: int) -> Response:
    every = counted(len(state.partitions), "partition")
    some = f"All {every}" if 1 < count == len(state.partitions) else f"{count} of {every}"
    is_one = count == 1
    are_stuck = f"{some} {'is' if is_one else 'are'} stuck"
    few = counted(count, "partition")
    shorter = f"{are_stuck}.", f"{few} stuck."
    if state.is_controller_unheard:
        return stuck(f"{are_stuck}: the controller is cut off.", *shorter)
    if not state.can_fail_over:
        return stuck(f"{are_stuck}: no majority is left to replace nodes.", *shorter)
    is_mending = status.episode or any(_gets_leader_back(state, record) for record in state.leaderless())
    stage = Stage.WORKING if is_mending else Stage.STUCK
    leaderless = [record.leader for record in state.leaderless()]
    if state.too_few() or not all(leaderless):
        return Response(stage, (f"{are_stuck}: too few copies are up to date.", *shorter))
    awaited = [name for record in state.blocked() for name in _awaited(state, record)]
    names = _in_order(state, [*leaderless, *awaited])
    wait = "waits" if is_one else "wait"
    return Response(stage, (f"{some} {wait} for {listed(names, 3)}.", f"{some} {wait}.", f"{few} {wait}."))


def _gets_leader_back(state: BrokerState, record: PartitionRecord) -> bool:
    """Whether a broker that may lead the partition has returned, and only has to register with the controller."""
    heirs = (*record.in_sync_replicas, *record.eligible_leader_replicas)
    return not record.leader and any(name not in state.gone for name in heirs)


def _can_fill_up(state: BrokerState, record: PartitionRecord) -> bool:
    """Whether the partition's leader reaches enough replicas to take writes again once they have caught up."""
    reached = state.servers.reached(record.leader, record.replicas)
    return sum(name not in state.gone for name in reached) >= state.needed(record)


def _awaited(state: BrokerState, record: PartitionRecord) -> list[str]:
    """A leader that is gone reaches nobody, but it is the one that the others wait for."""
    return [record.leader] if record.leader in state.gone else state.awaited(record)


def _under_way(state: BrokerState, status: Status) -> Response | None:
    """Trouble of the consumers or of a reassignment. Writes succeed meanwhile."""
    if not state.can_fail_over and state.settings.separate_controllers:
        return stuck("Writes go on, but no controller could replace a broker.", "No controller works.")
    if not state.can_fail_over:
        return stuck("No majority is left to replace nodes.", "No majority is left.")
    for group in state.groups.values():
        if group.cannot_rebalance and _can_fill_up(state, state.image.partitions[group.home.partition]):
            return working("The consumers wait to share out the partitions.", "Consumers wait.")
        if group.cannot_rebalance:
            return stuck("The consumers cannot share out the partitions.", "Consumers are stuck.")
        if group.absent:
            return working(f"The partitions of {listed(group.absent, 3)} have no reader.", "A consumer is missing.")
        if not group.members and (backlog := group.backlog()):
            return stuck(backlog.sentence, "No consumer reads the records.", "No consumer reads.")
    if status.episode == "rebalance":
        return working("The consumers share out the partitions anew.", "Consumers rebalance.")
    if moving := state.moving():
        takers = _in_order(state, [name for record in moving for name in record.adding])
        if status.episode != "reassignment" or not takers:
            return response_of(status)
        copied = _shared_out(state, takers, {record.partition for record in moving})
        return working(f"{they(takers, 'copies', 'copy', 3)} {copied}.", "Partitions are moving.")
    if hindered := state.hindered_consumers():
        # Unless links are cut, a consumer that asks the wrong broker soon learns of the right one.
        cuts = (link for link in state.world.network.links() if link.blocked)
        is_cut = any(link.source in state.servers or link.target in state.servers for link in cuts)
        return Response(Stage.STUCK if is_cut else Stage.WORKING, wordings_of(hindered))
    return None


def _changes(state: BrokerState, before: Duties, is_busy: bool) -> Response:
    thin = state.under_replicated()
    lacking = state.out_of_sync(thin)
    if (catching_up := [name for name in lacking if name not in state.gone]) and is_busy:
        catch_up = f"{they(catching_up, 'catches', 'catch', 3)} up"
        return working(f"{catch_up} with the leaders.", f"{catch_up}.", "Copies catch up.")
    now = duties_of(state)
    if difference := _difference(state, before, now):
        return difference
    if thin:
        without = f"without {listed(lacking, 3)}."
        go_on = f"{state.listed(thin)} {'goes' if len(thin) == 1 else 'go'} on"
        return done(f"{go_on} {without}", f"It goes on {without}", "It has fewer copies.")
    return _as_before(before, now)


def _difference(state: BrokerState, before: Duties, now: Duties) -> Response | None:
    """The duties that are in other hands than before; None if none is."""
    pairs = [(before.records[key], record) for key, record in now.records.items() if key in before.records]
    read = [key for key, reader in now.readers.items() if before.readers.get(key, reader) != reader]
    if read and {*now.readers.values()} != {*before.readers.values()}:  # A consumer has come or gone.
        return _new_readers(state, read, now.readers, before.readers)
    if gained := [(name, new) for old, new in pairs for name in new.replicas if name not in old.replicas]:
        takers = _in_order(state, [name for name, _ in gained])
        partitions = _shared_out(state, takers, {record.partition for _, record in gained})
        taken = f"{they(takers, 'has', 'have', 3)} taken over copies"
        return done(f"{taken} of {partitions}.", f"{taken}.", "Copies have moved.")
    if led := [(old, new) for old, new in pairs if old.leader != new.leader]:
        return _new_leaders(state, led)
    if read:
        return _new_readers(state, read, now.readers, before.readers)
    return None


def _as_before(before: Duties, now: Duties) -> Response:
    """Each duty is where it was. Only the counters tell whether it has been elsewhere meanwhile."""
    if any(count > before.leader_changes.get(key, 0) for key, count in now.leader_changes.items()):
        back = "All partitions are back"
        return done(f"{back} with their old leaders.", f"{back}.", "Partitions are back.")
    if any(before.records.get(key, record) != record for key, record in now.records.items()):
        return done("All copies are up to date again.", "All copies caught up.")
    if now.generations != before.generations:
        return done("The consumers have shared out the partitions anew.", REBALANCED)
    return done("No partition had to move.", "No partition moved.")


def _new_leaders(state: BrokerState, led: Sequence[tuple[PartitionRecord, PartitionRecord]]) -> Response:
    former = _in_order(state, [old.leader for old, _ in led])
    leading = _pairs(state, "lead", {now.partition: now.leader for _, now in led})
    shorter = f"{leading} now.", f"{counted(len(led), 'partition')} changed leader.", "Leaders have changed."
    if len(former) == 1:
        return done(f"{leading} in {former[0]}'s place.", *shorter)
    return done(*shorter)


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
    reading = _pairs(state, "read", {key: readers[key] for key in taken}) + " now"
    if len(former) > 1 or former[0] in takers:
        return done(f"{reading}.", REBALANCED)
    return done(f"{reading}, in place of {former[0]}.", f"{reading}.", REBALANCED)


def _pairs(state: BrokerState, verb: str, holders: Mapping[TopicPartition, str]) -> str:
    """`n3 leads p2 and n1 leads p4`. More pairs than two would not fit into a tile."""
    names = _in_order(state, list(holders.values()))
    if len(names) == len(holders) == 2:
        return " and ".join(f"{name} {verb}s {state.names([key])}" for key, name in sorted(holders.items()))
    return f"{they(names, f'{verb}s', verb, 3)} {_shared_out(state, names, holders)}"


def _shared_out(state: BrokerState, machines: Sequence[str], partitions: Collection[TopicPartition]) -> str:
    """The partitions of these machines. Two lists would be read as pairs, so the second is then only counted."""
    return state.names(partitions) if 1 in (len(machines), len(partitions)) else f"{len(partitions)} partitions"


def _in_order(state: BrokerState, names: Sequence[str]) -> list[str]:
    """Each machine once, and n9 before n10."""
    return [name for name in state.world.names if name in names]
