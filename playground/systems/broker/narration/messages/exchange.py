"""What all requests and responses share: a request expects a response, and any response can be a refusal."""

from collections.abc import Iterable

from algorithms.broker.errors import Error
from algorithms.broker.messages import Request, Response
from algorithms.broker.topics import TopicPartition
from algorithms.wording import join_with_and
from playground.system_api import Flag, Saying, Text, few, holds, worded
from playground.systems.broker.narration.record_copies import format_partition
from playground.text import stated_fields

REFUSALS = {
    Error.NOT_LEADER_OR_FOLLOWER: "I do not lead {place}.",
    Error.UNKNOWN_TOPIC_OR_PARTITION: "I do not know {place}.",
    Error.FENCED_LEADER_EPOCH: "Your epoch of {place} is too old.",
    Error.UNKNOWN_LEADER_EPOCH: "Your epoch of {place} is new to me.",
    Error.NOT_CONTROLLER: "I am not the controller.",
    Error.NOT_COORDINATOR: "I am not the coordinator.",
    Error.COORDINATOR_LOAD_IN_PROGRESS: "Not yet: I am still loading.",
    Error.COORDINATOR_NOT_AVAILABLE: "There is no coordinator now.",
    Error.NOT_ENOUGH_REPLICAS: "No: too few replicas are in sync.",
    Error.NOT_ENOUGH_REPLICAS_AFTER_APPEND: "Written, but too few are in sync.",
    Error.REQUEST_TIMED_OUT: "Unsure: the replicas took too long.",
    Error.DUPLICATE_SEQUENCE_NUMBER: "I have written that already.",
    Error.REBALANCE_IN_PROGRESS: "The group rebalances. Join again.",
    Error.UNKNOWN_MEMBER_ID: "You are not a member.",
    Error.MEMBER_ID_REQUIRED: "Join again, with this member id.",
    Error.CONCURRENT_TRANSACTIONS: "Wait for the last transaction to end.",
    Error.PRODUCER_FENCED: "No: a newer producer has taken over.",
    Error.DUPLICATE_BROKER_REGISTRATION: "No: your old session is still valid.",
}
"""The frequent errors, and those that are no plain "no". The others have their general sentence."""
SHORT_REFUSALS = {Error.REBALANCE_IN_PROGRESS: "join again", Error.UNKNOWN_MEMBER_ID: "you are not a member"}


def places(partitions: Iterable[TopicPartition], most: int = 1) -> str:
    """`orders/0`, or `3 partitions` for more than `most`. A name is not cut, because its number comes last."""
    names = [format_partition(partition) for partition in partitions]
    return join_with_and(names) if 0 < len(names) <= most else few(names, "partition", 0)


def request(phrase: Text, asks: Flag = True, routine: Flag = False, short: Text = "") -> Saying:
    """The saying of a `Request`."""
    return Saying(phrase, asks=asks, routine=routine, short=short, fields=_header_last)


def response(phrase: Text, routine: Flag = False) -> Saying:
    """The saying of a `Response`. The arguments apply only to one without an error."""
    return Saying(
        lambda it: _refusal(it) or worded(phrase, it),
        answers=True,
        routine=lambda it: holds(routine, it) and not _errors(it),
        short=lambda it: SHORT_REFUSALS.get(it.error, ""),
        fields=_header_last,
    )


def _header_last(message: Request | Response) -> dict[str, object]:
    """The end of the details may be cut off, and the header matters least."""
    fields = stated_fields(message)
    header = {name: fields.pop(name) for name in Request.__struct_fields__}
    return fields | header


def _errors(answer: Response) -> dict[Error, list[TopicPartition]]:
    """The partitions that each error concerns; none if it concerns the whole request."""
    if answer.error is not Error.NONE:
        return {answer.error: []}
    found: dict[Error, list[TopicPartition]] = {}
    for part in getattr(answer, "partitions", ()):
        if not isinstance(part, TopicPartition) and part.error is not Error.NONE:
            found.setdefault(part.error, []).append(part.partition)
    return found


def _refusal(answer: Response) -> str:
    """The first error. Its partitions are named, since the others of the request may have succeeded."""
    error, partitions = next(iter(_errors(answer).items()), (Error.NONE, []))
    if error is Error.NONE:
        return ""
    advice = f" Ask {answer.hint}." if answer.hint else ""
    if error not in REFUSALS:
        verdict = f"Not {places(partitions)}" if partitions else "No"
        return f"{verdict}: {answer.message or error.value}.{advice}"
    template = REFUSALS[error]
    if partitions and "{place}" not in template:
        template = template.removesuffix(".") + " ({place})."
    return template.format(place=places(partitions) if partitions else "that topic or partition") + advice
