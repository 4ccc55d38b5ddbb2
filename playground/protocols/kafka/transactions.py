"""The APIs of idempotent and transactional producers (KIP-98, KIP-360, KIP-447).

The gateway does not announce the feature `transaction.version` 2 (KIP-890). So a producer adds its partitions itself,
and keeps its epoch from one transaction to the next.
"""

from collections.abc import Sequence

from algorithms.broker import messages
from algorithms.broker.errors import Error
from algorithms.broker.messages import Request, Response
from playground.protocols.kafka.call import BLANK, Call, Context, by_partition, by_topic, microseconds
from playground.protocols.kafka.codec import Fields
from playground.protocols.kafka.groups import commit_reply, group_name, offsets_of
from playground.protocols.kafka.operations import Producer


def why_not_added(context: Context, producer: Producer, knows_abortable: bool) -> Error:
    """What Kafka's coordinator says if asked about a write that is not part of a transaction (KIP-890)."""
    producer_id, epoch = producer
    if context.memory.producer_epochs.get(producer_id, epoch) != epoch:
        return Error.INVALID_PRODUCER_EPOCH
    return Error.TRANSACTION_ABORTABLE if knows_abortable else Error.INVALID_TXN_STATE


def _error(response: Response, version: int, since: int = 2) -> Error:
    """The error as a client knows it: PRODUCER_FENCED came with the version `since` of its request (KIP-588)."""
    is_unknown = response.error is Error.PRODUCER_FENCED and version < since
    return Error.INVALID_PRODUCER_EPOCH if is_unknown else response.error


class InitProducerId(Call[messages.InitProducerIdResponse]):
    """A producer's id and epoch. One that names those it has gets the next epoch, unless it is fenced (KIP-360)."""

    key = 22
    versions = (0, 5)
    newest_of_2_3 = 1

    def ask(self) -> Sequence[Request | messages.InitProducerIdResponse]:
        body = self.body
        name = self.body.transactional_id or ""
        if body.transactional_id == "" or (body.producer_id < 0) != (body.producer_epoch < 0):
            return [messages.InitProducerIdResponse(*BLANK, Error.INVALID_REQUEST)]
        had = (body.producer_id, body.producer_epoch) if body.producer_id >= 0 else (-1, -1)
        # A second copy of a producer's first request would fence the producer that the first copy was answered to.
        self.is_repeatable = not name or body.producer_id >= 0
        return [messages.InitProducerIdRequest(*BLANK, name, microseconds(body.transaction_timeout), *had)]

    def answer(self, responses: Sequence[messages.InitProducerIdResponse]) -> Fields:
        (response,) = responses
        error = _error(response, self.version, since=4)
        if error is Error.NONE:
            self.context.operations.first_batches.begin(response.producer_id)
        if error is Error.NONE and self.body.transactional_id:
            self.context.memory.note_producer(response.producer_id, response.producer_epoch)
        return {"error_code": error, "producer_id": response.producer_id, "producer_epoch": response.producer_epoch}


class AddPartitionsToTxn(Call[Response]):
    """The partitions that a transaction is about to write to."""

    key = 24
    versions = (0, 3)
    newest_of_2_3 = 2

    def ask(self) -> Sequence[Request]:
        body = self.body
        name = self.body.v3_and_below_transactional_id
        self.producer = body.v3_and_below_producer_id, body.v3_and_below_producer_epoch
        self.partitions = tuple(by_partition(body.v3_and_below_topics, "name", "partitions"))
        return [messages.AddPartitionsToTxnRequest(*BLANK, name, *self.producer, self.partitions)]

    def follow_up(self, responses: Sequence[Response]) -> Sequence[Request]:
        """The coordinator does not say which of the partitions is unknown."""
        is_unclear = responses[0].error is Error.UNKNOWN_TOPIC_OR_PARTITION and len(self.partitions) > 1
        return [messages.DescribeClusterRequest(*BLANK)] if is_unclear else ()

    def answer(self, responses: Sequence[Response]) -> Fields:
        (response,) = responses
        if isinstance(response, messages.DescribeClusterResponse):
            known = {metadata.partition for topic in response.topics for metadata in topic.partitions}
            unknown = [partition for partition in self.partitions if partition not in known] or self.partitions
            errors = dict.fromkeys(unknown, Error.UNKNOWN_TOPIC_OR_PARTITION)
            errors |= {
                partition: Error.OPERATION_NOT_ATTEMPTED for partition in self.partitions if partition not in errors
            }
        else:
            errors = dict.fromkeys(self.partitions, _error(response, self.version))
            if response.error is Error.NONE:
                self.context.operations.added(self.producer, self.partitions)
        found = {partition: {"partition_error_code": error} for partition, error in errors.items()}
        return {"results_by_topic_v3_and_below": by_topic(found, "name", "results_by_partition", "partition_index")}


class _OfProducer(Call[Response]):
    """A request within a transaction."""

    @property
    def producer(self) -> tuple[int, int]:
        """The id and epoch that it names."""
        return self.body.producer_id, self.body.producer_epoch


class AddOffsetsToTxn(_OfProducer):
    """The group whose offsets a transaction is about to commit."""

    key = 25
    versions = (0, 4)
    newest_of_2_3 = 2

    def ask(self) -> Sequence[Request]:
        name = self.body.transactional_id
        group = group_name(self.body.group_id)
        return [messages.AddOffsetsToTxnRequest(*BLANK, name, *self.producer, group)]

    def answer(self, responses: Sequence[Response]) -> Fields:
        error = _error(responses[0], self.version)
        if error is Error.NONE:
            self.context.operations.added(self.producer, (self.body.group_id,))
        return {"error_code": error}


class TxnOffsetCommit(_OfProducer):
    """Offsets that count if the transaction commits."""

    key = 28
    versions = (0, 4)
    newest_of_2_3 = 3

    def ask(self) -> Sequence[Request | Response]:
        body = self.body
        if not self.context.operations.is_added(self.producer, body.group_id):
            error = why_not_added(self.context, self.producer, knows_abortable=self.version >= 4)
            return [messages.TxnOffsetCommitResponse(*BLANK, error)]
        names = body.transactional_id, group_name(body.group_id)
        generation = body.generation_id_or_member_epoch
        member = (body.member_id, body.group_instance_id or "")
        request = messages.TxnOffsetCommitRequest(
            *BLANK, *names, *self.producer, generation, *member, offsets_of(body), reports_missing=True
        )
        return [request]

    def answer(self, responses: Sequence[Response]) -> Fields:
        (response,) = responses
        assert isinstance(response, messages.TxnOffsetCommitResponse), f"{response} does not answer a commit"
        error = Error.ILLEGAL_GENERATION if response.error is Error.GROUP_ID_NOT_FOUND else response.error
        return commit_reply(self.body, error, [result.partition for result in response.partitions])


class EndTxn(_OfProducer):
    """The decision to commit or abort."""

    key = 26
    versions = (0, 4)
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
