"""Keeps the records that each `consume` command has received, so that reports and the console can print them.

A workload produces far more records than anyone can read. The records of `produce` commands are therefore listed in
preference to those, and the rest are counted.
"""

from collections import deque

from algorithms.broker.commands import Consume, Consumed, ProduceRecord, StopConsuming
from algorithms.broker.topics import write_partition
from algorithms.machine import Asked, counted
from nodes.observation import Turn
from playground.model import Received
from playground.systems.broker.state.batches import polled_in

MOST_LISTED = 10
"""The most records of `produce` commands that one description lists."""
MOST_SAMPLES = 3
"""The most records of a workload that it lists, if it has no others."""


def format_record(record: Consumed) -> str:
    """Format a record with its partition and offset, as in `orders/5:3 k1 = hello`."""
    key = f"{record.key} = " if record.key is not None else ""
    value = record.value if record.value is not None else "null"
    return f"{write_partition(record.partition)}:{record.offset} {key}{value}"


class _Subscription:
    """The number of records that one `consume` command has received, and the latest of them with their numbers."""

    def __init__(self) -> None:
        self.total = 0
        self.latest_at = 0
        self.of_commands: deque[tuple[int, Consumed]] = deque(maxlen=MOST_LISTED)
        self.of_workload: deque[tuple[int, Consumed]] = deque(maxlen=MOST_SAMPLES)


class ReceivedRecords:
    """The records that the `consume` commands of one service have received. Pass it every turn of a client."""

    def __init__(self) -> None:
        self._subscriptions: dict[int, _Subscription] = {}
        """By request id."""
        self._active: dict[str, _Subscription] = {}
        """By client. A client has one consumer, which the next `consume` replaces."""
        self._produced: set[tuple[str, str | None, str | None]] = set()
        """The topic, key and value of each `produce` command."""

    def observe(self, turn: Turn) -> None:
        """Record a client's command, and the records that its consumer has polled."""
        if type(turn.event) is Asked:
            self._record_command(turn.node, turn.event)
        subscription = self._active.get(turn.node)
        if subscription is not None and (records := polled_in(turn)):
            subscription.latest_at = turn.at
            self._add(subscription, records)

    def _record_command(self, client: str, asked: Asked) -> None:
        command = asked.command
        if isinstance(command, Consume):
            self._active[client] = self._subscriptions[asked.request_id] = _Subscription()
        elif isinstance(command, StopConsuming):
            self._active.pop(client, None)
        elif isinstance(command, ProduceRecord):
            self._produced.add((command.topic, command.key, command.value))

    def _add(self, subscription: _Subscription, records: tuple[Consumed, ...]) -> None:
        for record in records:
            subscription.total += 1
            is_of_command = (record.partition.topic, record.key, record.value) in self._produced
            latest = subscription.of_commands if is_of_command else subscription.of_workload
            latest.append((subscription.total, record))

    def describe(self, request_id: int, skipped: int) -> Received:
        """Describe the records that a `consume` command has received after the first `skipped`."""
        subscription = self._subscriptions.get(request_id)
        if subscription is None or subscription.total <= skipped:
            return Received(skipped, "no records")

        of_commands = [record for number, record in subscription.of_commands if number > skipped]
        listed = of_commands or [record for number, record in subscription.of_workload if number > skipped]
        count = subscription.total - skipped
        text = f"{counted(count, 'record')}: {', '.join(map(format_record, listed))}"
        if count > len(listed):
            text += f" and {count - len(listed):,} more"
        return Received(subscription.total, text, is_from_command=bool(of_commands), latest_at=subscription.latest_at)
