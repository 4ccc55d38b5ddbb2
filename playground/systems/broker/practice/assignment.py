"""The question on a consumer group: which member gets which partition.

The answer comes from the assignors that a group's leader runs. The sticky ones are left out: Kafka promises only that
their result is balanced and moves little, so more than one answer would be right.
"""

import re
from collections.abc import Mapping
from typing import NamedTuple

from algorithms.broker.groups.assignors import TopicCount, assign
from algorithms.broker.messages.group import JoinedMember, Subscription
from algorithms.machine import counted
from algorithms.wording import join_with_and
from playground.teaching.practice import NONE, Case, Draws, Kind, Table, name_meant, no_answer, words_in

CONSUMERS = ("c1", "c2", "c3", "c4", "c5")
TOPICS = ("A", "B")

CLASSES = {"range": "RangeAssignor", "round_robin": "RoundRobinAssignor"}
RULES = {
    "range": "Each topic is cut into runs for its subscribers. If it does not divide evenly, the first get one more.",
    "round_robin": "All topics are dealt out in one go, each partition to the next member that subscribes to it.",
}


class Owners(NamedTuple):
    """The consumer of each partition. It is typed as a row of consumers, or with the partitions beside them."""

    consumers: tuple[str, ...]
    right: Mapping[str, str]
    """By partition, in order."""

    @property
    def form(self) -> str:
        return f"the consumers of {' '.join(self.right)}, in this order"

    @property
    def text(self) -> str:
        return " ".join(self.right.values())

    def is_right(self, typed: str) -> bool:
        words = words_in(re.sub(r"(?<=[abAB])-(?=[0-9])", "", typed))
        words = [word for word in words if word not in ("gets", "has", "goes", *NONE)]
        if len(words) == 1 and words[0].isdigit():
            words = list(words[0])
        names = [word.upper() if word.upper() in self.right else name_meant(word, self.consumers) for word in words]
        known = [name for name in names if name is not None]
        pairs = self._pairs(known)
        if None in names or sorted(partition for partition, _ in pairs) != sorted(self.right):
            raise no_answer(typed, f"one consumer for each of {join_with_and([*self.right])}")
        return dict(pairs) == self.right

    def _pairs(self, names: list[str]) -> list[tuple[str, str]]:
        """Partitions with their consumers. A consumer stands before its partitions if the line begins with one."""
        if not any(name in self.right for name in names):
            return list(zip(self.right, names, strict=True)) if len(names) == len(self.right) else []
        pairs = []
        consumer = ""
        for name in reversed(names) if names[0] in self.right else names:
            if name not in self.right:
                consumer = name
            elif consumer:
                pairs.append((name, consumer))
        return pairs


class _Group(NamedTuple):
    assignor: str
    topics: int
    has_one_exception: bool = False
    """Whether one member subscribes to only one of the topics."""


GROUPS = {
    "a remainder": _Group("range", 1),
    "the first get more of each topic": _Group("range", 2),
    "each topic has its own subscribers": _Group("range", 2, has_one_exception=True),
    "no runs": _Group("round_robin", 1),
    "the next topic goes on": _Group("round_robin", 2),
    "a member is skipped": _Group("round_robin", 2, has_one_exception=True),
}
"""By pitfall."""


def _assignment(draws: Draws, pitfall: str) -> Case | None:
    group = GROUPS[pitfall]
    names = draws.some(draws.between(2, 4), CONSUMERS)
    sizes = (4, 7) if group.topics == 1 else (2, 4)
    topics = tuple(TopicCount(topic, draws.between(*sizes)) for topic in TOPICS[: group.topics])
    if topics[0].partitions % len(names) == 0:
        return None
    subscriptions = dict.fromkeys(sorted(names), TOPICS[: group.topics])
    if group.has_one_exception:
        subscriptions[names[0]] = (draws.any(TOPICS),)
    members = tuple(JoinedMember(name, "", Subscription(wanted)) for name, wanted in subscriptions.items())
    shares = {
        assignment.member_id: [f"{entry.topic}{entry.partition}" for entry in assignment.partitions]
        for assignment in assign(group.assignor, members, topics)
    }
    owners = sorted((partition, name) for name, partitions in shares.items() for partition in partitions)
    counts = join_with_and([f"{entry.topic} has {counted(entry.partitions, 'partition')}" for entry in topics])
    return Case(
        picture=Table(
            ("consumer", "subscribes to"),
            tuple((name, join_with_and(topic_names)) for name, topic_names in subscriptions.items()),
        ),
        given=(
            f"A Kafka consumer group with the {CLASSES[group.assignor]}. The members' ids sort as shown, and there "
            f"are no racks. The topic {counts}; A0 is partition 0 of A."
        ),
        question="Which consumer gets which partition?",
        answer=Owners(tuple(subscriptions), dict(owners)),
        reason="; ".join(f"{name} gets {join_with_and(share) or 'nothing'}" for name, share in shares.items()) + ".",
        rule=RULES[group.assignor],
        source=f"Kafka's {CLASSES[group.assignor]}",
    )


ASSIGNMENT = Kind(
    name="broker-assignment",
    title="Broker: who gets which partition?",
    pitfalls=tuple(GROUPS),
    attempt=_assignment,
    lessons=("consumer-protocol",),
)
