"""The values that brokers were asked to write, and whether any of them did.

The acknowledgement of a duplicate may lack the offset. In a log whose old records are deleted, clients then cannot tell
a lost record from a deleted one.
"""

from algorithms.broker.messages import ProduceRequest
from algorithms.broker.records import ExternalBatch, RecordBatch
from algorithms.machine import Append
from nodes.observation import Turn


class WrittenValues:
    """Follows the batches of simulated producers. A real one may lose a batch in this way, as it does in Kafka."""

    def __init__(self) -> None:
        self._is_written: dict[str, bool] = {}

    @property
    def never(self) -> dict[str, None]:
        """The values that have reached a broker, and that none has appended."""
        return {value: None for value, is_written in self._is_written.items() if not is_written}

    def produced(self, turn: Turn, request: ProduceRequest) -> None:
        """A broker has received this. A leader appends a batch in the turn in which it arrives, or not at all."""
        for partition_batch in request.batches:
            if type(partition_batch.batch) is not ExternalBatch:
                for value in _values(partition_batch.batch):
                    self._is_written.setdefault(value, False)
        for batch in (batch for effect in turn.effects if type(effect) is Append for batch in effect.records):
            if isinstance(batch, RecordBatch):
                self._is_written.update(dict.fromkeys(_values(batch), True))


def _values(batch: RecordBatch) -> list[str]:
    return [record.value for record in batch.records if isinstance(record.value, str)]
