"""Kafka's side of the faults at the wire: the reply that refuses a request, and what a request is about."""

import dataclasses
from collections.abc import Hashable, Iterator, Sequence
from functools import cache
from types import SimpleNamespace
from typing import Any, get_args, get_origin

from kio.schema.errors import ErrorCode

from algorithms.broker.errors import Error
from algorithms.broker.messages import Response
from playground.protocols.kafka.call import Call, topic_id_of
from playground.protocols.kafka.codec import Fields
from playground.protocols.kafka.data import Produce
from playground.protocols.kafka.topics import Metadata
from playground.serve import Slot

ERRORS = tuple(each.name.upper() for each in ErrorCode if each)
"""All of Kafka's, including those that no simulated broker returns."""

SAME = (
    ("name", "topic", "topic_name"),
    ("partition_index", "index", "partition", "partition_id"),
    ("group_id",), ("key",), ("topic_id",), ("member_id",), ("group_instance_id",), ("resource_type",),
    ("resource_name",), ("transactional_id",),
)  # fmt: skip
"""The fields by which a reply says what it is about. Those of one row are different names for one thing."""
ABSENT = (
    "base_offset", "log_start_offset", "high_watermark", "last_stable_offset", "offset", "committed_offset",
    "generation_id", "node_id", "port", "producer_id", "producer_epoch", "preferred_read_replica",
    "low_watermark", "end_offset", "leader_epoch",
)  # fmt: skip
"""The fields that are -1 beside an error."""
ERROR_FIELDS = ("error_code", "partition_error_code")
OF_THE_PARTS = {
    "OffsetFetch": ("UNSTABLE_OFFSET_COMMIT", "UNKNOWN_TOPIC_OR_PARTITION", "TOPIC_AUTHORIZATION_FAILED"),
    "LeaveGroup": ("UNKNOWN_MEMBER_ID", "FENCED_INSTANCE_ID"),
    "OffsetDelete": ("GROUP_SUBSCRIBED_TO_TOPIC", "UNKNOWN_TOPIC_OR_PARTITION", "TOPIC_AUTHORIZATION_FAILED"),
}
"""Clients look for these errors at the partitions or members of such a reply, and for all others at its group."""
OF_THE_WHOLE = ("FETCH_SESSION_ID_NOT_FOUND", "INVALID_FETCH_SESSION_EPOCH", "REBOOTSTRAP_REQUIRED")
"""These errors never concern a single topic or partition."""
TIMED = ("Produce", "Fetch", "OffsetCommit", "TxnOffsetCommit", "EndTxn")
"""The requests that a program waits for. Others run in the background, or are slow by design."""
ROUTINE = (Error.NONE, Error.MEMBER_ID_REQUIRED, Error.REBALANCE_IN_PROGRESS)
"""These errors are steps of the protocol, and no failures."""
WITH_TOPICS = (
    "Produce", "Fetch", "ListOffsets", "Metadata", "OffsetCommit", "OffsetFetch", "TxnOffsetCommit",
    "AddPartitionsToTxn", "OffsetForLeaderEpoch", "DeleteRecords", "CreateTopics", "CreatePartitions", "DeleteTopics",
)  # fmt: skip
"""The requests that a fault can pick by a topic that they name."""


def is_retriable(error: str) -> bool:
    """Whether clients repeat a request after the error of this name."""
    return bool(ErrorCode[error.lower()].retriable)


def _arrays(schema: Any) -> Iterator[tuple[str, Any]]:
    """The name of each array of structures, with their schema."""
    for field in dataclasses.fields(schema):
        inner = next(
            (get_args(each)[0] for each in (field.type, *get_args(field.type)) if get_origin(each) is tuple), 0
        )
        if dataclasses.is_dataclass(inner) and "tag" not in field.metadata:
            yield field.name, inner


@cache
def has_error(schema: Any) -> bool:
    """Whether a structure of this schema, or one inside it, has an error code."""
    return _has_own_error(schema) or any(has_error(inner) for _, inner in _arrays(schema))


def _has_own_error(schema: Any) -> bool:
    return any(field in schema.__dataclass_fields__ for field in ERROR_FIELDS)


def refusal(call: Call[Any], schema: Any, error: str) -> Fields:
    """The reply of this `schema` that has the error for every topic, partition or group that the call names."""
    kind = type(call).__name__
    is_outermost = error not in OF_THE_PARTS[kind] if kind in OF_THE_PARTS else error in OF_THE_WHOLE
    fields = _mirrored(schema, call.body, ErrorCode[error.lower()], is_outermost)
    if kind == "Metadata":  # A client that is told of no brokers has nobody to ask again.
        fields["brokers"] = call.context.addresses(call.context.brokers.ports)
        fields["controller_id"] = -1
    return fields


def _mirrored(schema: Any, asked: Any, code: ErrorCode, is_outermost: bool) -> dict[str, Any]:
    """A structure for the part `asked` of a request. The error takes the innermost or the outermost place for one."""
    fields: dict[str, Any] = {**dict.fromkeys(ABSENT, -1), "records": b"", **_identity(asked)}
    lists = [each for each in vars(asked).values() if isinstance(each, list)] if _is_structure(asked) else []
    parts = lists[0] if lists and not (is_outermost and _has_own_error(schema)) else []
    inside: dict[str, Any] = {
        name: [_mirrored(inner, part, code, is_outermost) for part in parts]
        for name, inner in _arrays(schema)
        if parts and has_error(inner)
    }
    return fields | (inside or dict.fromkeys(ERROR_FIELDS, code))


def _is_structure(value: object) -> bool:
    return isinstance(value, SimpleNamespace)


def _identity(asked: Any) -> dict[str, Any]:
    if not _is_structure(asked):  # A bare number is a partition, and a bare text names whatever the list is of.
        return dict.fromkeys(SAME[1] if isinstance(asked, int) else (*SAME[0], "group_id", "key"), asked)
    given = vars(asked)
    return {name: given[each] for row in SAME for each in row if given.get(each) is not None for name in row}


def subjects_of(call: Call[Any]) -> list[Hashable]:
    """Each partition is a subject of its own, so that a success with one does not end the stall of another."""
    kind = type(call).__name__
    body = call.body
    if kind == "Produce":
        return [(kind, topic.name, each.index) for topic in body.topic_data for each in topic.partition_data]
    if kind == "Fetch":
        topics = ((topic.topic if call.version < 13 else topic.topic_id, topic.partitions) for topic in body.topics)
        return [(kind, topic, entry.partition) for topic, partitions in topics for entry in partitions]
    return [kind]


def topics_of(call: Call[Any]) -> list[str]:
    """The topics that a request names, by name or by id."""
    if type(call).__name__ not in WITH_TOPICS:
        return []
    parts = (call.body, *getattr(call.body, "groups", ()))
    names = call.context.memory.topic_names
    lists = (getattr(part, field, None) for part in parts for field in ("topics", "topic_data", "v3_and_below_topics"))
    topics = [vars(topic) for topic_list in lists for topic in topic_list or ()]
    found = (it.get("name") or it.get("topic") or names.get(topic_id_of(it.get("topic_id")), "") for it in topics)
    return [*found, *getattr(call.body, "topic_names", ())]


def before_request(slot: Slot, call: Call[Any]) -> None:
    """Note how long the call may take without being a stall."""
    if slot.request is not None:
        slot.request.usual_wait = call.usual_wait if type(call).__name__ in TIMED else None


def before_reply(slot: Slot, call: Call[Any], responses: Sequence[Any]) -> None:
    """Note whether the call has failed, and whether its client may never learn how it has ended."""
    if slot.request is None:
        return
    error = next((each for each in _errors(call, responses) if each not in ROUTINE), None)
    slot.request.has_failed = error is not None
    if error is None and isinstance(call, Metadata) and not call.wants_all:
        error = call.first_error(responses)  # The request has succeeded, but its client cannot go on.
    slot.request.error = error.name if error else ""
    if slot.request.fault is not None and isinstance(call, Produce):
        # Records that come again after this are retries. Those with a sequence are recognised in any case.
        for partition, sending in list(call.sent.items()):
            if sending.sent.batch.producer_id < 0:
                call.context.operations.doubt(call.sent.pop(partition), "the reply was cut short or delayed")


def _errors(call: Call[Any], responses: Sequence[Response]) -> Iterator[Error]:
    for response in responses:
        for each in (response, *getattr(response, "partitions", ())):
            yield getattr(each, "error", Error.NONE)
    yield from call.own_errors()
