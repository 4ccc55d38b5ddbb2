"""Finds the records that a real producer has lost because its second batch overtook its first (KAFKA-14359).

A leader accepts any sequence number from a producer that it does not know. A producer that sends the missing batch
again is refused, and so learns of the gap. One that never does has concluded from the later success that the batch was
written, and has told its program so. No broker has acknowledged those records, so only a gateway can see the loss.
"""

from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple, Protocol, runtime_checkable

from algorithms.broker.topics import TopicPartition, write_partition
from algorithms.machine import counted

REMEMBERED = 10_000
"""How many producers are followed. The oldest are forgotten."""


class Sequenced(NamedTuple):
    """What identifies a batch of an idempotent producer."""

    partition: TopicPartition
    producer_id: int
    epoch: int
    sequence: int


class Skipped(NamedTuple):
    """The first batch that a log has of a producer, though it is not the producer's first. `at` is in us."""

    batch: Sequenced
    client: str
    at: int

    def __str__(self) -> str:
        batch = self.batch
        where = write_partition(batch.partition)
        return (
            f"{where} lacks the first {counted(batch.sequence, 'record')} of {self.client}, which went on as"
            f" if nothing were missing: its first batch was refused, and its next one was acknowledged"
        )


CAUSE = "as in Kafka, a leader accepts any sequence number from a producer that it does not know (KAFKA-14359)"


class FirstBatches:
    """Follows the producers that got their ids through one gateway."""

    def __init__(self) -> None:
        self._accounted: dict[int, Counter[Sequenced]] = {}
        """By producer id and first batch: the attempts that may be written, or whose failure the producer knows of."""
        self._skipped: dict[Sequenced, Skipped] = {}

    def __iter__(self) -> Iterator[Skipped]:
        return iter(self._skipped.values())

    def begin(self, producer_id: int) -> None:
        """A producer has got its id."""
        self._accounted.setdefault(producer_id, Counter())
        if len(self._accounted) > REMEMBERED:
            del self._accounted[next(iter(self._accounted))]

    def sent(self, batch: Sequenced) -> None:
        """A batch has arrived at the gateway."""
        if batch.sequence == 0 and batch.producer_id in self._accounted:
            self._accounted[batch.producer_id][batch] += 1
            self._skipped.pop(batch, None)

    def postponed(self, batch: Sequenced) -> None:
        """This attempt has written nothing, and its error tells the producer to try again."""
        if batch.sequence == 0 and batch.producer_id in self._accounted:
            self._accounted[batch.producer_id][batch] -= 1

    def acknowledged(self, batch: Sequenced, client: str, now: int) -> None:
        """The producer learns that a batch is written."""
        accounted = self._accounted.get(batch.producer_id)
        first = batch._replace(sequence=0)
        if accounted is not None and accounted[first] <= 0:
            accounted[first] = 1
            self._skipped[first] = Skipped(batch, client, now)


@runtime_checkable
class WithFirstBatches(Protocol):
    """A gateway for Kafka's protocol."""

    @property
    def first_batches(self) -> FirstBatches:
        """What it has seen of its producers."""
