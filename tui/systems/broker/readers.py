"""Who reads which partition, and how far.

The coordinator says who belongs to a group. What a member reads is its own account: in a rebalance a consumer gives its
partitions up long before the coordinator hands out new ones.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from algorithms.broker.groups.group import REBALANCING, Member
from algorithms.broker.groups.group import Group as Stored
from algorithms.broker.messages.consumer_group import ConsumerMember, partitions_of
from algorithms.broker.topics import TopicPartition
from algorithms.broker.view import BrokerClientView
from playground.io import visible
from playground.systems.broker import BrokerState, GroupState
from tui.drawing.paper import clip
from tui.frame.scene import Scene

LONGEST_CLIENT_ID = 12
"""Characters of a real client's id that the screen shows."""


class Reader(NamedTuple):
    """A consumer and the partitions that it reads. If it is down, they are those that the group still counts as its."""

    name: str
    partitions: tuple[TopicPartition, ...]
    is_joining: bool = False
    plan: ConsumerMember | None = None
    """What the coordinator of the consumer protocol has given it, and has in store for it."""


class Group(NamedTuple):
    """A consumer group. It has no name if its readers are in no group, and no `state` while nobody coordinates it."""

    name: str
    state: GroupState | None
    readers: tuple[Reader, ...]
    outsiders: tuple[str, ...]
    """Consumers that want to read, and that the coordinator does not count: they are expelled, or not admitted yet."""
    positions: Mapping[TopicPartition, int]
    committed: Mapping[TopicPartition, int]
    lags: Mapping[TopicPartition, int]
    former: tuple[Reader, ...] = ()
    """With the consumer protocol: earlier lives of restarted consumers, which are members until their sessions end."""

    @property
    def is_rebalancing(self) -> bool:
        """Whether the assignment is still open."""
        is_open = self.state is not None and self.state.group.state in REBALANCING
        return is_open or any(consumer.is_joining for consumer in self.readers)

    def reader_of(self, partition: TopicPartition) -> Reader | None:
        return next((consumer for consumer in self.readers if partition in consumer.partitions), None)

    def owner_of(self, partition: TopicPartition) -> Reader | None:
        """The consumer that reads the partition, or the former one that still holds it."""
        return next((consumer for consumer in (*self.readers, *self.former) if partition in consumer.partitions), None)

    def heir_of(self, partition: TopicPartition) -> Reader | None:
        """The consumer that is meant to get the partition and does not read it yet."""
        heirs = (
            consumer for consumer in self.readers if consumer.plan is not None and partition not in consumer.partitions
        )
        return next(
            (consumer for consumer in heirs if consumer.plan and partition in partitions_of(consumer.plan.target)), None
        )


EMPTY_GROUP = Group("", None, (), (), {}, {}, {})


def clients_of(scene: Scene) -> dict[str, BrokerClientView]:
    """The views of the clients that run."""
    views = ((name, scene.moment.view(name, scene.spec.name)) for name in scene.moment.aim.clients)
    return {name: view for name, view in views if isinstance(view, BrokerClientView)}


def groups_of(scene: Scene, state: BrokerState) -> list[Group]:
    """All groups, that of the selected consumer first."""
    consumers = {name: view for name, view in clients_of(scene).items() if view.consumer_state}
    selected = [consumers[scene.selected].group] if scene.selected in consumers else []
    stored = state.uncoordinated()
    names = dict.fromkeys(
        (*selected, *sorted((*state.groups, *stored)), *(consumer.group for consumer in consumers.values()))
    )
    return [_group(scene, state, name, consumers, stored.get(name)) for name in names]


def _group(
    scene: Scene, state: BrokerState, name: str, views: Mapping[str, BrokerClientView], stored: Stored | None
) -> Group:
    """While a group has no coordinator, its members and offsets are those that are `stored` in its log."""
    known = state.groups.get(name)
    consumers = {client: view for client, view in views.items() if view.group == name}
    readers = {client: _reader(view) for client, view in consumers.items()}
    former: tuple[Reader, ...] = ()
    committed = {}
    outsiders = []
    if (group := known.group if known else stored) is not None:
        members = group.members.values()
        committed = {key: commit.offset for key, commit in group.offsets.items()}
        lives = [Reader(_name_of(member, members), member.assignment, plan=member.consumer) for member in members]
        counted = {consumer.name: consumer for consumer in lives}
        former = tuple(it._replace(name=f"old {it.name}") for it in lives if it.plan and it is not counted[it.name])
        outsiders = [it if state.servers.runs(it) else f"{it} (paused)" for it in readers if it not in counted]
        readers = {
            client: readers.get(client, consumer)._replace(plan=consumer.plan) for client, consumer in counted.items()
        }
    consumed = (
        it for client in consumers if client in readers for it in consumers[client].consumed if it.position >= 0
    )
    positions = known.positions if known else committed | {it.partition: it.position for it in consumed}
    lags = {key: max(0, end - max(low, positions[key])) for key, (low, end) in state.ends.items() if key in positions}
    in_order = tuple(readers[client] for client in sorted(readers, key=lambda client: (len(client), client)))
    return Group(visible(name), known, in_order, tuple(outsiders), positions, committed, lags, former)


def _reader(view: BrokerClientView) -> Reader:
    return Reader(view.name, tuple(progress.partition for progress in view.consumed), is_joining(view))


def is_joining(view: BrokerClientView) -> bool:
    return view.consumer_state in ("joining", "syncing")


def _name_of(member: Member, members: Iterable[Member]) -> str:
    """A simulated member is called by its node. A real one is called by its client id, to which a gateway has added
    the number of its connection. That number stays if several members share a client id."""
    connection = member.client_id
    client, _, number = connection.rpartition("-")
    if not number.isdigit() or connection.startswith(f"{member.client}."):
        return member.client
    is_shared = sum(peer.client_id.rpartition("-")[0] == client for peer in members) > 1
    return clip(visible(client), LONGEST_CLIENT_ID) + (f"-{number}" if is_shared else "")
