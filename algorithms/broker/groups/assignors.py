"""The assignors of the classic group protocol: which member reads which partitions, as functions on values.

`range` and `round_robin` (Kafka's RangeAssignor and RoundRobinAssignor) know nothing of earlier assignments. `sticky`
(KIP-54) keeps as much of the last one as a balanced assignment allows. `cooperative_sticky` (KIP-429) makes the same
assignment in two steps, so that members keep reading during a rebalance.

The same members and topics give the same assignment, in whatever order they are given.
"""

from __future__ import annotations

from algorithms.broker.messages.group import JoinedMember, MemberAssignment
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Record


class TopicCount(Record, frozen=True, order=True):
    """A topic and how many partitions it has."""

    topic: str
    partitions: int


Members = tuple[JoinedMember, ...]
Topics = tuple[TopicCount, ...]
Owned = dict[str, list[TopicPartition]]
"""The partitions of each member, by member id."""
Readers = dict[str, list[str]]
"""The members that subscribe to each topic, in order."""


def assign(protocol: str, members: Members, topics: Topics) -> tuple[MemberAssignment, ...]:
    """Assign every partition of the subscribed topics to a subscriber; the result is sorted by member id."""
    assert protocol in ASSIGNORS, f"there is no assignor {protocol}"
    owned = ASSIGNORS[protocol](tuple(sorted(members, key=_order)), tuple(sorted(topics)))
    return tuple(MemberAssignment(member, tuple(sorted(owned[member]))) for member in sorted(owned))


def _order(member: JoinedMember) -> tuple[bool, str, str]:
    """Static members by instance id, before the others: they keep their partitions over a restart (KIP-345)."""
    return not member.instance_id, member.instance_id, member.member_id


def _all_partitions(topics: Topics) -> list[TopicPartition]:
    return [TopicPartition(entry.topic, number) for entry in topics for number in range(entry.partitions)]


# ---------------------------------------------------------------- range and round robin


def range_assignor(members: Members, topics: Topics) -> Owned:
    """Give each subscriber a run of consecutive partitions, topic by topic.

    Where a topic does not divide evenly the first members get one more. They are the same for every topic, so over many
    small topics the first member can end up with most of the work.
    """
    owned: Owned = {member.member_id: [] for member in members}
    for entry in topics:
        readers = [member.member_id for member in members if entry.topic in member.subscription.topics]
        if readers:
            per_consumer, more = divmod(entry.partitions, len(readers))
            begin = 0
            for place, reader in enumerate(readers):
                end = begin + per_consumer + (1 if place < more else 0)
                owned[reader] += [TopicPartition(entry.topic, number) for number in range(begin, end)]
                begin = end
    return owned


def round_robin(members: Members, topics: Topics) -> Owned:
    """Deal out the partitions of all topics one by one, each to the next member that subscribes to its topic."""
    owned: Owned = {member.member_id: [] for member in members}
    turn = 0
    for partition in _all_partitions(topics):
        if not any(partition.topic in member.subscription.topics for member in members):
            continue
        while partition.topic not in members[turn % len(members)].subscription.topics:
            turn += 1
        owned[members[turn % len(members)].member_id].append(partition)
        turn += 1
    return owned


# ---------------------------------------------------------------- sticky


def sticky(members: Members, topics: Topics) -> Owned:
    """Start from what each member had, give free partitions to those with the fewest, then move some until it is even.

    It is even when no member could take over a partition from one that has at least two more.
    """
    readers: Readers = {
        entry.topic: [member.member_id for member in members if entry.topic in member.subscription.topics]
        for entry in topics
    }
    wanted = [partition for partition in _all_partitions(topics) if readers[partition.topic]]
    owned = _kept(members, wanted, readers)
    _release_surplus(owned, wanted, readers)
    taken = {partition: None for partitions in owned.values() for partition in partitions}
    for partition in sorted(
        wanted, key=lambda partition: (len(readers[partition.topic]), partition)
    ):  # Fewest subscribers first.
        if partition not in taken:
            least = min(readers[partition.topic], key=lambda name: len(owned[name]))
            owned[least].append(partition)
    _balance(owned, readers)
    return owned


def _kept(members: Members, wanted: list[TopicPartition], readers: Readers) -> Owned:
    """What each member had and still subscribes to.

    Two members may both claim a partition, if one of them missed a rebalance. The claim of the newer generation counts;
    of two equal ones, neither (KIP-341).
    """
    exists = dict.fromkeys(wanted)
    newest: dict[TopicPartition, tuple[int, list[str]]] = {}
    for member in members:
        subscription = member.subscription
        for partition in subscription.owned_partitions:
            if partition in exists and member.member_id in readers[partition.topic]:
                generation, claimants = newest.get(partition, (-2, []))
                if subscription.generation > generation:
                    newest[partition] = (subscription.generation, [member.member_id])
                elif subscription.generation == generation:
                    claimants.append(member.member_id)
    owned: Owned = {member.member_id: [] for member in members}
    for partition, (_, claimants) in newest.items():
        if len(claimants) == 1:
            owned[claimants[0]].append(partition)
    for partitions in owned.values():
        partitions.sort()
    return owned


def _release_surplus(owned: Owned, wanted: list[TopicPartition], readers: Readers) -> None:
    """Where all members subscribe to the same topics, cut each one's partitions down to its share."""
    if any(len(names) != len(owned) for names in readers.values()) or not owned:
        return
    share, more = divmod(len(wanted), len(owned))
    for partitions in owned.values():
        bound = share + 1 if more > 0 else share
        if len(partitions) >= bound > share:
            more -= 1
        del partitions[bound:]


def _balance(owned: Owned, readers: Readers) -> None:
    """Move single partitions from members with many to members with at least two fewer, until there is none to move."""
    moved = True
    while moved:
        moved = False
        for giver in sorted(owned, key=lambda name: (-len(owned[name]), name)):
            moved = _move_one(owned, readers, giver)
            if moved:
                break


def _move_one(owned: Owned, readers: Readers, giver: str) -> bool:
    for partition in reversed(owned[giver]):
        taker = min(readers[partition.topic], key=lambda name: len(owned[name]))
        if len(owned[taker]) < len(owned[giver]) - 1:
            owned[giver].remove(partition)
            owned[taker].append(partition)
            return True
    return False


def cooperative_sticky(members: Members, topics: Topics) -> Owned:
    """The sticky assignment, without the partitions that another member still has.

    Such a partition is assigned to nobody. Its old owner sees that it is missing from its assignment, stops reading it
    and joins again; the rebalance that follows gives it to the new owner. So no partition ever has two readers, and the
    partitions that stay where they are are read all the time.
    """
    target = sticky(members, topics)
    owners: dict[TopicPartition, str] = {}
    newest: dict[TopicPartition, int] = {}
    for member in members:
        for partition in member.subscription.owned_partitions:
            if member.subscription.generation >= newest.get(partition, -2):
                owners[partition] = member.member_id
                newest[partition] = member.subscription.generation
    return {
        name: [partition for partition in partitions if owners.get(partition, name) == name]
        for name, partitions in target.items()
    }


ASSIGNORS = {
    "range": range_assignor,
    "round_robin": round_robin,
    "sticky": sticky,
    "cooperative_sticky": cooperative_sticky,
}
