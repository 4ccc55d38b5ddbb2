"""Reads of a single partition, once and without a group.

A read changes nothing, so it never ends as Unknown. It continues to the end of the log or up to
`max_poll_records`, in fetches that are small enough for the link.
"""

from __future__ import annotations

from algorithms.broker.client.outcomes import Outcomes
from algorithms.broker.client.positions import UNKNOWN, Position
from algorithms.broker.client.session import Pending, Session
from algorithms.broker.commands import Polled, ReadPartition
from algorithms.broker.errors import Error
from algorithms.broker.fetch_window import FetchWindow
from algorithms.broker.messages import FetchRequest, FetchResponse, ListOffsetsRequest, ListOffsetsResponse, Response
from algorithms.broker.messages.data import EARLIEST, FetchedPartition, FetchPartition, OffsetAsked


class Read:
    """One read. Its position is unknown at first if it starts at the beginning of the log."""

    __slots__ = ("asked", "command", "position", "request_id", "wait_until", "window")

    def __init__(self, request_id: int, command: ReadPartition, window: FetchWindow) -> None:
        self.request_id = request_id
        self.command = command
        self.window = window
        self.position = Position(command.partition)
        if command.offset >= 0:
            self.position.begin_at(command.offset)
        self.asked = 0
        """The correlation id of the request under way; 0: none."""
        self.wait_until = 0


class Reads:
    """Every read under way."""

    def __init__(self, session: Session, outcomes: Outcomes) -> None:
        self._session = session
        self._outcomes = outcomes
        self._reads: dict[int, Read] = {}

    def begin(self, request_id: int, command: ReadPartition) -> None:
        settings = self._session.settings
        self._session.want(command.partition.topic)
        window = FetchWindow(settings.fetch_max_bytes, settings.request_timeout)
        read = self._reads[request_id] = Read(request_id, command, window)
        self._set_timer(read)

    def _set_timer(self, read: Read) -> None:
        """Set the time within which the leader has to return something. On a slow link an answer may come after its
        timeout."""
        self._session.timer(f"consumer read {read.request_id}", self._session.settings.request_timeout * 2)

    def step(self) -> None:
        """At the end of each turn: send the next request of every read that has none under way."""
        for read in tuple(self._reads.values()):
            if not read.asked and read.wait_until <= self._session.now:
                leader = self._session.leader(read.command.partition)
                if leader:
                    self._ask(read, leader)
                else:
                    self._session.refresh_soon()

    def _ask(self, read: Read, leader: str) -> None:
        partition = read.command.partition
        settings = self._session.settings
        committed = settings.isolation_level == "read_committed"
        request: FetchRequest | ListOffsetsRequest
        if read.position.position == UNKNOWN:
            request = ListOffsetsRequest("", 0, committed, (OffsetAsked(partition, EARLIEST),))
        else:
            topic_id = read.position.topic_id = self._session.topic_id(partition.topic)
            wanted = (FetchPartition(partition, read.position.position, topic_id=topic_id),)
            request = FetchRequest("", 0, "", -1, 0, 1, read.window.max_bytes, committed, "", wanted)
        read.asked = self._session.ask(leader, request, "consumer", f"read {read.request_id}")

    def _of(self, pending: Pending) -> Read | None:
        read = self._reads.get(int(pending.purpose.partition(" ")[2]))
        if read is not None and read.asked == pending.request.correlation_id:
            read.asked = 0
        return read

    def take(self, pending: Pending, response: Response) -> None:
        """The leader has answered."""
        read = self._of(pending)
        if read is None:
            return
        match response:
            case ListOffsetsResponse(partitions=(listed,)) if listed.error is Error.NONE:
                read.position.begin_at(listed.offset)
            case FetchResponse(partitions=(found,)) if found.error is Error.NONE:
                read.window.answered(self._session.now - pending.asked_at, response.size)
                if isinstance(pending.request, FetchRequest):
                    self._go_on_from(read, pending.request.partitions[0].fetch_offset, found)
            case FetchResponse(partitions=(found,)) if found.error is Error.OFFSET_OUT_OF_RANGE:
                self._fail(read, found.error, self._range(read, found))
            case FetchResponse(partitions=()):
                self._finish(read)
            case _:
                read.wait_until = self._session.now + self._session.settings.retry_backoff
                self._session.refresh_soon()

    def _range(self, read: Read, found: FetchedPartition) -> str:
        where = f"{found.log_start_offset} to {found.high_watermark}"
        return f"{read.command.partition} has offsets {where}, not {read.position.position}"

    def _go_on_from(self, read: Read, offset: int, found: FetchedPartition) -> None:
        """Take the records fetched at `offset`, unless an earlier answer has already brought them."""
        position = read.position
        settings = self._session.settings
        if position.position == offset:
            position.take(found.batches, found.aborted, settings.isolation_level == "read_committed")
            self._set_timer(read)
        is_all = position.position >= found.last_stable_offset or not found.batches
        if is_all or len(position.buffer) >= settings.max_poll_records:
            self._finish(read)

    def _finish(self, read: Read) -> None:
        records = tuple(read.position.take_records(self._session.settings.max_poll_records))
        fresh = (read.command.partition,) if records else ()
        self._end(read, Polled(records, 0, (read.command.partition,), fresh))

    def unanswered(self, pending: Pending) -> None:
        """No answer came: ask again, perhaps another broker."""
        read = self._of(pending)
        if read is not None:
            read.window.unanswered()
        self._session.refresh()

    def on_timer(self, timer: str) -> None:
        """Timer `consumer read N`: the read has taken too long."""
        _, what, number = (*timer.split(" "), "")[:3]
        read = self._reads.get(int(number)) if what == "read" else None
        if read is not None:
            topic = read.command.partition.topic
            unknown = topic in self._session.unknown_topics
            known = self._session.partitions(topic)
            if unknown or (known and read.command.partition not in known):
                self._fail(read, Error.UNKNOWN_TOPIC_OR_PARTITION, "")
            else:
                self._fail(read, Error.LEADER_NOT_AVAILABLE, "")

    def _fail(self, read: Read, error: Error, what: str) -> None:
        del self._reads[read.request_id]
        self._outcomes.fail(read.request_id, read.command, error, what)

    def _end(self, read: Read, outcome: Polled) -> None:
        del self._reads[read.request_id]
        self._outcomes.answer(read.request_id, read.command, outcome)
