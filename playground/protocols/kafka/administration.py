"""What the requests of administrators have in common."""

from collections.abc import Sequence
from types import SimpleNamespace

from algorithms.broker.errors import Error
from algorithms.broker.messages import DescribeClusterRequest, DescribeClusterResponse, Request, Response
from playground.protocols.kafka.call import BLANK, Call, Context
from playground.protocols.kafka.codec import Fields
from playground.serve import ProtocolError

MOST_TOPICS = 100
"""How many topics one request may create, alter or delete."""
SPREADING = 100_000
"""How long a decision of the controller takes to reach the other brokers, with its next heartbeat (us)."""


class Inquiry(Call[DescribeClusterResponse]):
    """A request that any broker answers from its copy of the metadata."""

    def ask(self) -> Sequence[Request]:
        return [DescribeClusterRequest(*BLANK)]

    def accepts(self, response: DescribeClusterResponse) -> bool:
        return has_started(response)


class Administration(Call[Response]):
    """A request to the controller. Its reply waits for the other brokers, because programs use a new topic at once.

    It is repeated if the controller dies, as a Kafka broker repeats what it has passed on (KIP-590).
    """

    reply_delay = SPREADING

    def __init__(self, body: SimpleNamespace, version: int, context: Context) -> None:
        super().__init__(body, version, context)
        self.is_repeatable = context.kafka_version != "2.3"

    def look_up(self) -> Sequence[Request]:
        """The message for a round that only reads the metadata."""
        self.reply_delay = 0
        return [DescribeClusterRequest(*BLANK)]

    def follow_up(self, responses: Sequence[Response]) -> Sequence[Request | Response]:
        match responses:
            case [DescribeClusterResponse() as cluster]:
                self.reply_delay = SPREADING
                return self.decide(cluster)
            case _:
                return ()

    def decide(self, cluster: DescribeClusterResponse) -> Sequence[Request | Response]:
        """The messages for the controller, after `look_up`."""
        return ()

    def accepts(self, response: Response) -> bool:
        return not isinstance(response, DescribeClusterResponse) or has_started(response)


def has_started(response: Response) -> bool:
    """Kafka has no way to say that a broker is still starting: its port would not be open yet."""
    return response.error is not Error.BROKER_NOT_AVAILABLE


def limited[T](topics: list[T]) -> list[T]:
    """The topics of a request. Raises ProtocolError if they are too many."""
    if len(topics) > MOST_TOPICS:
        raise ProtocolError(f"a request for {len(topics):,} topics, and the limit is {MOST_TOPICS}")
    return topics


def outcome(response: Response) -> Fields:
    """The error of a response, with its sentence."""
    return {"error_code": response.error, "error_message": response.message or response.error.value or None}
