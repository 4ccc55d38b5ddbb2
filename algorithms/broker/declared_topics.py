"""The settings that a topic has from the start, in place of the brokers' defaults.

`BrokerSettings.topic_settings` stores each topic as one string, such as "clicks partitions=6 replicas=2", because a
setting is a flat value in scenarios and recordings.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from algorithms.broker.topics import TopicConfig


class DeclaredTopic(NamedTuple):
    """One topic. None stands for the brokers' default."""

    name: str
    partitions: int | None = None
    replicas: int | None = None
    min_isr: int | None = None
    unclean: int | None = None
    """1 if an out-of-sync replica may become the leader, and 0 if not."""

    @property
    def config(self) -> TopicConfig:
        """The settings with which the controller creates it."""
        is_unclean = None if self.unclean is None else bool(self.unclean)
        return TopicConfig(min_insync_replicas=self.min_isr, unclean_leader_election_enable=is_unclean)

    @property
    def entry(self) -> str:
        """Its string in `topic_settings`."""
        stated = (f"{field}={getattr(self, field)}" for field in self._fields[1:] if getattr(self, field) is not None)
        return " ".join((self.name, *stated))


def read_topics(entries: Iterable[str]) -> dict[str, DeclaredTopic]:
    """Parse `topic_settings` into the topics by name. Raises ValueError for a malformed entry."""
    topics = {}
    for entry in entries:
        name, *pairs = entry.split()
        values = {}
        for pair in pairs:
            field, _, number = pair.partition("=")
            if field not in DeclaredTopic._fields[1:]:
                raise ValueError(field)
            values[field] = int(number)
        topics[name] = DeclaredTopic(name, **values)
    return topics
