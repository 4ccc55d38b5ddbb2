"""Follows the batch that a consumer's application is working through. Times are microseconds of true time.

A poll hands over up to `max.poll.records` records at once, but the application takes `process_time` for each. Until it
starts on a record, that record is still part of the group's lag.
"""

from collections import Counter, deque
from collections.abc import Iterator, Sequence

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.commands import Consumed, Poll, Polled
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Answer, Invoke
from nodes.observation import Turn


def polled_in(turn: Turn) -> tuple[Consumed, ...]:
    """Return the records of the consumer's own poll in this turn. A plain read of a partition is no such poll."""
    poll_id = None
    for effect in turn.effects:
        if type(effect) is Invoke and type(effect.command) is Poll:
            poll_id = effect.request_id
        elif type(effect) is Answer and effect.request_id == poll_id and type(effect.result) is Polled:
            return effect.result.records
    return ()


class Batch:
    """The records of one poll on which the application has not started yet."""

    def __init__(self, records: Sequence[Consumed], client: BrokerClient, life: int, now: int) -> None:
        settings = client.session.settings
        self.group = client.consumer.group
        self.life = life
        """The life of the client's node. A batch ends with its process."""
        self.is_too_long = len(records) * settings.process_time > settings.max_poll_interval
        """Whether the batch will cost the client its membership."""
        self._process_time = settings.process_time
        self._next_start = now
        self._records = deque(records)
        self._counts = Counter(record.partition for record in records)

    @property
    def is_done(self) -> bool:
        """Whether the application has started on the last record."""
        return not self._records

    def holds(self, partition: TopicPartition) -> bool:
        """Return whether records of a partition are still waiting."""
        return self._counts[partition] > 0

    def disregard(self, partition: TopicPartition) -> None:
        """Stop reporting a partition's records, because the application has sought to another offset."""
        del self._counts[partition]

    def take_started(self, now: int) -> Iterator[Consumed]:
        """Remove and yield the records on which the application has started by now."""
        while self._records and self._next_start <= now:
            record = self._records.popleft()
            self._next_start += self._process_time
            if self.holds(record.partition):
                self._counts[record.partition] -= 1
                yield record
