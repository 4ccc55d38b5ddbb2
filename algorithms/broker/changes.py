"""Records which of a broker's replicas have changed, so that checkers and meters need not visit them all.

The assignment itself makes the record, so no rule has to announce a change, and a faulty rule cannot omit it.
No rule reads these records, and reading them changes nothing.
"""

from __future__ import annotations

from algorithms.broker.topics import TopicPartition


class Changes:
    """The latest change of each partition on one broker. Changes are numbered from 1."""

    __slots__ = ("_latest", "count")
    is_bookkeeping = True
    """No decision depends on it, so `why` does not try other values for its fields."""

    def __init__(self) -> None:
        self.count = 0
        self._latest: dict[TopicPartition, int] = {}
        """The number of each partition's latest change, in ascending order."""

    def add(self, partition: TopicPartition) -> None:
        self.count += 1
        self._latest.pop(partition, None)
        self._latest[partition] = self.count

    def since(self, count: int) -> list[TopicPartition]:
        """Return the partitions that have changed after the first `count` changes, latest first."""
        partitions = []
        for partition, number in reversed(self._latest.items()):
            if number <= count:
                break
            partitions.append(partition)
        return partitions


class Tracked:
    """A part of a replica that adds its `partition` to `changes` whenever one of its attributes is assigned.

    A subclass has both in its slots. A list or a log that is changed in place is not assigned, and so is not tracked.
    """

    __slots__ = ()
    partition: TopicPartition
    changes: Changes

    def __init__(self, partition: TopicPartition, changes: Changes) -> None:
        object.__setattr__(self, "partition", partition)
        object.__setattr__(self, "changes", changes)

    def __setattr__(self, name: str, value: object) -> None:
        object.__setattr__(self, name, value)
        self.changes.add(self.partition)

    def __setstate__(self, state: tuple[None, dict[str, object]]) -> None:
        """Fill a copy. That is no change, and a shallow copy shares its `changes` with the original."""
        _, slots = state
        for name, value in slots.items():
            object.__setattr__(self, name, value)
