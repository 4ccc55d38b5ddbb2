"""A consumer's fetches: at most one under way to each broker (KIP-74, KIP-320, KIP-392).

A fetch continues at the position. If the log no longer has that offset, the reset policy decides where reading
continues; if the log was truncated, its leader epochs do.

Fetches are delivered in the order of their arrival, so a slow consumer starves no partition. In Kafka's source, that
is in `FetchCollector.collectFetch` and `AbstractFetch.prepareFetchRequests`.
"""

from __future__ import annotations

from collections.abc import Iterable

from algorithms.broker import rules
from algorithms.broker.client.positions import UNKNOWN, Position
from algorithms.broker.client.session import Pending, Session
from algorithms.broker.errors import Error
from algorithms.broker.fetch_window import FetchWindow
from algorithms.broker.messages import FetchRequest, FetchResponse, ListOffsetsRequest, ListOffsetsResponse, Response
from algorithms.broker.messages.data import EARLIEST, LATEST, EpochEnd, FetchedPartition, FetchPartition, OffsetAsked
from algorithms.broker.topics import TopicPartition

Positions = dict[TopicPartition, Position]


class Fetcher:
    """The fetches of one consumer."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self.positions: Positions = {}
        self.lost: list[TopicPartition] = []
        """Partitions whose offset is out of range while the policy is `none`."""
        self._out: dict[str, int] = {}
        """The correlation id of the fetch under way, by broker."""
        self._windows: dict[str, FetchWindow] = {}
        """By broker."""

    def in_order_of_delivery(self) -> Iterable[Position]:
        """Order the partitions as a poll takes their records. A buffer holds one fetch, which came at `served_at`."""
        return sorted(self.positions.values(), key=lambda position: position.served_at)

    # ------------------------------------------------------------ asking

    def fetch(self) -> None:
        """Send a fetch to every broker that leads some of the partitions and has none under way."""
        by_target: dict[str, list[Position]] = {}
        for position in self._fetchable():
            target = self._source(position)
            if target and target not in self._out:
                by_target.setdefault(target, []).append(position)
            elif not target:
                self._session.refresh_soon()
        for target, positions in by_target.items():
            request = self._request(positions, self._window(target).max_bytes)
            self._out[target] = self._session.ask(target, request, "consumer", "fetch")

    @property
    def is_fetch_due(self) -> bool:
        """Whether `fetch` would send a request now."""
        sources = map(self._source, self._fetchable())
        return any(source and source not in self._out for source in sources)

    def _fetchable(self) -> list[Position]:
        """List the partitions that the next fetch from their broker may ask for."""
        return [
            position
            for position in self._of_drained_brokers()
            if position.position != UNKNOWN and position.wait_until <= self._session.now and not position.is_revoked
        ]

    def _of_drained_brokers(self) -> list[Position]:
        """List the partitions of the brokers from which no records are buffered.

        Kafka's consumer skips any other broker, because its fetch session would drop the buffered partitions.
        """
        positions = self.positions.values()
        busy = [self._source(position) for position in positions if position.buffer and not position.is_revoked]
        if not busy:
            return list(positions)
        return [position for position in positions if self._source(position) not in busy]

    def _source(self, position: Position) -> str:
        """The broker to fetch from; empty if none is known."""
        return position.preferred or self._session.leader(position.partition)

    def _window(self, target: str) -> FetchWindow:
        settings = self._session.settings
        if target not in self._windows:
            self._windows[target] = FetchWindow(settings.fetch_max_bytes, settings.request_timeout)
        return self._windows[target]

    def _request(self, positions: list[Position], max_bytes: int) -> FetchRequest:
        """Put the partitions that returned records longest ago first: the answer may not have room for all."""
        settings = self._session.settings
        partitions = tuple(
            self._asked(position) for position in sorted(positions, key=lambda candidate: candidate.served_at)
        )
        return FetchRequest(
            "",
            0,
            replica="",
            broker_epoch=-1,
            max_wait=settings.fetch_max_wait,
            min_bytes=settings.fetch_min_bytes,
            max_bytes=max_bytes,
            read_committed=self.read_committed,
            rack=settings.client_rack,
            partitions=partitions,
        )

    @property
    def read_committed(self) -> bool:
        """Whether only committed transactions are read."""
        return self._session.settings.isolation_level == "read_committed"

    def _asked(self, position: Position) -> FetchPartition:
        known = self._session.known(position.partition)
        epoch = known.leader_epoch if known is not None and not position.preferred else -1
        return FetchPartition(
            position.partition, position.position, epoch, position.epochs.latest, topic_id=position.topic_id
        )

    def assign(self, partition: TopicPartition) -> Position:
        """Add the partition. Its position is not known yet."""
        position = self.positions[partition] = Position(partition, self._session.topic_id(partition.topic))
        return position

    def recreated(self) -> tuple[TopicPartition, ...]:
        """Partitions whose topic was deleted and created again: the old position means nothing in the new topic
        (KAFKA-12257)."""
        return tuple(
            partition
            for partition, position in self.positions.items()
            if position.topic_id != self._session.topic_id(partition.topic)
        )

    def forget_preferred_replicas(self) -> None:
        """Return to the leaders, with each update of the metadata.

        Only a leader knows whether a preferred replica is still in sync. One that is cut off would go on answering,
        without new records (KIP-392).
        """
        for position in self.positions.values():
            position.preferred = ""

    def find_beginnings(self) -> None:
        """Look up the first position of every partition that has no committed offset."""
        by_leader: dict[str, list[OffsetAsked]] = {}
        policy = self._session.settings.auto_offset_reset
        for position in self.positions.values():
            if position.is_resetting and position.wait_until <= self._session.now:
                leader = self._session.leader(position.partition)
                if leader:
                    position.wait_until = self._session.now + self._session.settings.request_timeout
                    where = LATEST if policy == "latest" else EARLIEST
                    by_leader.setdefault(leader, []).append(OffsetAsked(position.partition, where))
                else:
                    self._session.refresh_soon()
        for leader, asked in by_leader.items():
            request = ListOffsetsRequest("", 0, self.read_committed, tuple(asked))
            self._session.ask(leader, request, "consumer", "beginning")

    # ------------------------------------------------------------ answers

    def take(self, pending: Pending, response: Response) -> None:
        """A broker has answered a fetch or a ListOffsets request."""
        match response:
            case FetchResponse(partitions=partitions):
                self._window(pending.target).answered(self._session.now - pending.asked_at, response.size)
                if self._out.get(pending.target) == response.correlation_id:
                    del self._out[pending.target]
                assert isinstance(pending.request, FetchRequest)
                asked = {fetch.partition: fetch for fetch in pending.request.partitions}
                for result in partitions:
                    position = self.positions.get(result.partition)
                    fetch = asked[result.partition]
                    if position is not None and position.is_at(fetch.topic_id, fetch.fetch_offset):
                        self._take(position, result, fetch.current_leader_epoch)
            case ListOffsetsResponse(partitions=listed):
                for found in listed:
                    position = self.positions.get(found.partition)
                    if position is not None and position.is_resetting:
                        self._begin(position, found.error, found.offset)
            case _:
                raise AssertionError(f"a consumer did not fetch {response}")

    def _begin(self, position: Position, error: Error, offset: int) -> None:
        if error is Error.NONE:
            position.wait_until = 0
            position.begin_at(max(offset, 0))
        else:
            self._back_off(position)

    def _take(self, position: Position, found: FetchedPartition, leader_epoch: int) -> None:
        if found.preferred_read_replica:
            position.preferred = found.preferred_read_replica
        elif found.diverging is not None and not position.preferred:
            if 0 <= leader_epoch < position.epochs.latest:
                # The metadata was stale, and led to a deposed leader. Its log says nothing about later epochs.
                self._back_off(position)
            else:
                self._go_back(position, found.diverging)
        elif found.error is Error.NONE:
            position.high_watermark = max(found.high_watermark, found.last_stable_offset)
            position.take(found.batches, found.aborted, self.read_committed)
            position.served_at = self._session.now if found.batches else position.served_at
        elif found.error is Error.OFFSET_OUT_OF_RANGE and not position.preferred:
            self._reset(position)
        else:
            self._back_off(position)

    def _back_off(self, position: Position) -> None:
        """Wait for newer metadata: another broker leads the partition, or soon will."""
        session = self._session
        position.preferred = ""
        position.wait_until = session.now + session.settings.retry_backoff
        session.refresh()
        session.timer("consumer fetch", session.settings.retry_backoff)

    def _go_back(self, position: Position, end: EpochEnd) -> None:
        """The leader's log was truncated below the position, and may have grown again since: go back (KIP-320)."""
        before = position.position
        if self._session.settings.auto_offset_reset == "none":
            self.lost.append(position.partition)
            return
        position.truncated(end)
        self._session.explain(
            rules.TRUNCATED_POSITION, offset=position.position, partition=position.partition, before=before
        )

    def _reset(self, position: Position) -> None:
        """The log does not have the position's offset: apply `auto.offset.reset`."""
        policy = self._session.settings.auto_offset_reset
        partition = position.partition
        if policy == "none":
            self.lost.append(partition)
        else:
            self._session.explain(rules.RESET_OFFSET, partition=partition, policy=policy, offset=position.position)
            position.position = UNKNOWN
            position.is_resetting = True
            position.buffer = []

    def unanswered(self, pending: Pending) -> None:
        """No answer came: fetch again, perhaps from another broker."""
        if pending.purpose == "fetch":
            self._out.pop(pending.target, None)
            self._window(pending.target).unanswered()
            assert isinstance(pending.request, FetchRequest)
            for asked in pending.request.partitions:
                if asked.partition in self.positions:
                    self.positions[asked.partition].preferred = ""
        self._session.refresh()
