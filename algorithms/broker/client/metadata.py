"""When a client with `keep_connections` asks for metadata, and which it believes (Kafka's Metadata)."""

from __future__ import annotations

from msgspec.structs import replace

from algorithms.broker.client.backoff import backoff_timer
from algorithms.broker.client.session import Session
from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.errors import Error
from algorithms.broker.messages import MetadataResponse
from algorithms.broker.messages.data import PartitionMetadata, PartitionProduceResponse, TopicMetadata


class MetadataSession(Session):
    def __init__(self, name: str, servers: tuple[str, ...], settings: BrokerClientSettings) -> None:
        super().__init__(name, servers, settings)
        self._wants_metadata = False
        self._is_quiet = False
        """Whether the timer `session quiet` must run out before the next request for metadata."""
        self._fruitless = 0
        """Requests for metadata in a row that have brought no new leader."""

    def on_timer(self, timer: str) -> None:
        if timer == "session quiet":
            self._is_quiet = False
            if self._wants_metadata:
                self.refresh()
        else:
            super().on_timer(timer)

    def refresh(self) -> None:
        """Request metadata, but the less often the longer they have stayed the same (`Metadata.timeToAllowUpdate`)."""
        self._wants_metadata = self._is_quiet
        if not self._is_quiet:
            super().refresh()

    def refresh_soon(self) -> None:
        self.refresh()

    def _keep_quiet(self) -> None:
        waits = self.settings.retry_backoff, self.settings.retry_backoff_max
        self.effects.append(backoff_timer("session quiet", *waits, max(0, self._fruitless - 1)))
        self._is_quiet = True
        self._fruitless += 1

    def want(self, topic: str) -> None:
        if topic not in self._wanted:
            self._is_quiet = False
            self._fruitless = 0
        super().want(topic)

    def take_metadata(self, response: MetadataResponse) -> None:
        """Take over the metadata, except for partitions of which this client knows a later leader epoch."""
        topics = tuple(map(self._newest, response.topics))
        if any(map(self._has_news, topics)):
            self._fruitless = 0
        self._keep_quiet()
        super().take_metadata(replace(response, topics=topics))

    def _newest(self, topic: TopicMetadata) -> TopicMetadata:
        if topic.topic_id != self.topic_id(topic.topic):
            return topic
        return replace(topic, partitions=tuple(map(self._newer_of, topic.partitions)))

    def _newer_of(self, told: PartitionMetadata) -> PartitionMetadata:
        known = self.known(told.partition)
        return known if known is not None and known.leader_epoch > told.leader_epoch else told

    def _has_news(self, topic: TopicMetadata) -> bool:
        known = self.topics.get(topic.topic, ())
        return [partition.leader_epoch for partition in known] != [
            partition.leader_epoch for partition in topic.partitions
        ]

    def take_hint(self, answer: PartitionProduceResponse) -> None:
        known = self.known(answer.partition)
        if known is not None and answer.leader and answer.leader_epoch > known.leader_epoch:
            newer = replace(known, error=Error.NONE, leader=answer.leader, leader_epoch=answer.leader_epoch)
            topic = answer.partition.topic
            self.topics[topic] = tuple(newer if metadata is known else metadata for metadata in self.topics[topic])
