"""The APIs of idempotent and transactional producers (KIP-98, KIP-360, KIP-447).

The gateway does not announce the feature `transaction.version` 2 (KIP-890). So a producer adds its partitions itself,
and keeps its epoch from one transaction to the next.
"""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.broker import messages
from algorithms.broker.errors import Error
from algorithms.broker.messages import Request, Response
from playground.systems.broker.kafka.call import BLANK, Call, by_partition, by_topic, microseconds
from playground.systems.broker.kafka.codec import Fields
from playground.systems.broker.kafka.groups import commit_reply, group_name, offsets_of


def _error(response: Response, version: int, since: int = 2) -> Error:
    """The error as a client knows it: PRODUCER_FENCED came with the version `since` of its request (KIP-588)."""
    is_unknown = response.error is Error.PRODUCER_FENCED and version < since
    return Error.INVALID_PRODUCER_EPOCH if is_unknown else response.error


class InitProducerId(Call[messages.InitProducerIdResponse]):
    """A producer's id and epoch. One that names those it has gets the next epoch, unless it is fenced (KIP-360)."""

    key, versions = 22, (0, 5)
    newest_of_2_3 = 1

    def ask(self) -> Sequence[Request | messages.InitProducerIdResponse]:
        body, name = self.body, self.body.transactional_id or ""
        if (body.producer_id < 0) != (body.producer_epoch < 0):
            return [messages.InitProducerIdResponse(*BLANK, Error.INVALID_REQUEST)]
        had = (body.producer_id, body.producer_epoch) if body.producer_id >= 0 else (-1, -1)
        # A second copy of a producer's first request would fence the producer that the first copy was answered to.
        self.is_repeatable = not name or body.producer_id >= 0
        return [messages.InitProducerIdRequest(*BLANK, name, microseconds(body.transaction_timeout), *had)]

    def answer(self, responses: Sequence[messages.InitProducerIdResponse]) -> Fields:
        (response,) = responses
        error = _error(response, self.version, since=4)
        return {"error_code": error, "producer_id": response.producer_id, "producer_epoch": response.producer_epoch}


class AddPartitionsToTxn(Call[Response]):
    """The partitions that a transaction is about to write to."""

    key, versions = 24, (0, 3)
    newest_of_2_3 = 2

    def ask(self) -> Sequence[Request]:
        body, name = self.body, self.body.v3_and_below_transactional_id
        self.producer = body.v3_and_below_producer_id, body.v3_and_below_producer_epoch
        self.partitions = tuple(by_partition(body.v3_and_below_topics, "name", "partitions"))
        return [messages.AddPartitionsToTxnRequest(*BLANK, name, *self.producer, self.partitions)]

    def answer(self, responses: Sequence[Response]) -> Fields:
        error = _error(responses[0], self.version)
        if error is Error.NONE:
            self.context.operations.added(self.producer, self.partitions)
        found = {each: {"partition_error_code": error} for each in self.partitions}
        return {"results_by_topic_v3_and_below": by_topic(found, "name", "results_by_partition", "partition_index")}


class _OfProducer(Call[Response]):
    """A request within a transaction."""

    @property
    def producer(self) -> tuple[int, int]:
        """The id and epoch that it names."""
        return self.body.producer_id, self.body.producer_epoch


class AddOffsetsToTxn(_OfProducer):
    """The group whose offsets a transaction is about to commit."""

    key, versions = 25, (0, 4)
    newest_of_2_3 = 2

    def ask(self) -> Sequence[Request]:
        name, group = self.body.transactional_id, group_name(self.body.group_id)
        return [messages.AddOffsetsToTxnRequest(*BLANK, name, *self.producer, group)]

    def answer(self, responses: Sequence[Response]) -> Fields:
        error = _error(responses[0], self.version)
        if error is Error.NONE:
            self.context.operations.added(self.producer, (self.body.group_id,))
        return {"error_code": error}


class TxnOffsetCommit(_OfProducer):
    """Offsets that count if the transaction commits."""

    key, versions = 28, (0, 4)
    newest_of_2_3 = 3

    def ask(self) -> Sequence[Request | Response]:
        body = self.body
        if not self.context.operations.is_added(self.producer, body.group_id):
            return [Response(*BLANK, Error.INVALID_TXN_STATE)]
        names = body.transactional_id, group_name(body.group_id)
        generation, member = body.generation_id, (body.member_id, body.group_instance_id or "")
        return [messages.TxnOffsetCommitRequest(*BLANK, *names, *self.producer, generation, *member, offsets_of(body))]

    def answer(self, responses: Sequence[Response]) -> Fields:
        return commit_reply(self.body, responses[0].error)


class EndTxn(_OfProducer):
    """The decision to commit or abort."""

    key, versions = 26, (0, 4)
    newest_of_2_3 = 2

    def ask(self) -> Sequence[Request]:
        body = self.body
        return [messages.EndTxnRequest(*BLANK, body.transactional_id, *self.producer, body.committed, keeps_epoch=True)]

    def answer(self, responses: Sequence[Response]) -> Fields:
        error = _error(responses[0], self.version)
        if error is Error.NONE:
            self.context.operations.ended(self.producer, self.body.committed)
        return {"error_code": error}


CALLS = InitProducerId, AddPartitionsToTxn, AddOffsetsToTxn, TxnOffsetCommit, EndTxn
