"""Follows the replicas of brokers at a cost that depends on how many have changed, and not on how many there are.

A replica has *changed* if any attribute of it or of its `LeaderState` was assigned. An append to its log is no change.
"""

from collections.abc import Callable, Iterable, Sequence
from operator import attrgetter

from algorithms.broker.changes import Changes
from algorithms.broker.replica import Replica
from algorithms.broker.state import State
from algorithms.broker.topics import TopicPartition


class ChangedReplicas:
    """One observer's position in the changes of each broker."""

    def __init__(self) -> None:
        self._positions: dict[str, tuple[Changes, int]] = {}

    def take_partitions(self, state: State) -> Sequence[TopicPartition]:
        """Return the partitions that have changed since the last call, or all at the first in the broker's life.

        They include those whose replicas the broker has dropped.
        """
        changes = state.changes
        followed, count = self._positions.get(state.name, (None, 0))
        if followed is not changes:
            count = 0
        elif count == changes.count:
            return ()
        self._positions[state.name] = changes, changes.count
        return changes.since(count)

    def take(self, state: State) -> Sequence[Replica]:
        """Like `take_partitions`, but return the replicas that the broker still has."""
        partitions = self.take_partitions(state)
        return _in_order(state, partitions) if partitions else ()

    def forget(self, broker: str) -> None:
        """Make the next `take` return all replicas of this broker."""
        self._positions.pop(broker, None)


class SelectedReplicas:
    """The replicas of each broker that meet a condition."""

    def __init__(self, condition: Callable[[Replica], bool]) -> None:
        self._condition = condition
        self._changed = ChangedReplicas()
        self._selected: dict[str, tuple[State, dict[TopicPartition, None]]] = {}

    def of(self, state: State) -> Sequence[Replica]:
        """Return the replicas of this broker that meet the condition now."""
        selected = self._update(state)
        return _in_order(state, selected) if selected else ()

    def has_any(self, state: State) -> bool:
        """Return whether any replica of this broker meets the condition now."""
        return bool(self._update(state))

    def recheck(self, state: State) -> None:
        """Test all replicas of this broker again, whether or not they have changed."""
        self._changed.forget(state.name)

    def _update(self, state: State) -> dict[TopicPartition, None]:
        owner, selected = self._selected.get(state.name, (None, {}))
        if owner is not state:  # The broker has restarted.
            selected = {}
            self._selected[state.name] = state, selected
        for partition in self._changed.take_partitions(state):
            replica = state.replicas.get(partition)
            if replica is not None and self._condition(replica):
                selected[partition] = None
            else:
                selected.pop(partition, None)
        return selected


def _in_order(state: State, partitions: Iterable[TopicPartition]) -> list[Replica]:
    """Return the broker's replicas of these partitions, in the order of `State.replicas`."""
    replicas = filter(None, map(state.replicas.get, partitions))
    return sorted(replicas, key=attrgetter("serial"))
