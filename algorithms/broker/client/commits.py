"""A consumer's commits.

Each commit is an operation of its own in the history, and covers only what the application has finished.
"""

from __future__ import annotations

from algorithms.broker.client.fetcher import Fetcher
from algorithms.broker.client.membership import Membership
from algorithms.broker.client.outcomes import Outcomes
from algorithms.broker.client.positions import UNKNOWN
from algorithms.broker.client.session import Pending, Session
from algorithms.broker.commands import CommitOffsets, OffsetsCommitted, PartitionOffset
from algorithms.broker.errors import Error
from algorithms.broker.messages import OffsetCommitRequest, OffsetCommitResponse
from algorithms.broker.messages.group import CommittedOffset
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Failed, Ok, Record, Unknown


class Commits:
    def __init__(self, session: Session, outcomes: Outcomes, membership: Membership, fetcher: Fetcher) -> None:
        self._session = session
        self._outcomes = outcomes
        self._membership = membership
        self._fetcher = fetcher
        self._out: dict[int, CommitOffsets] = {}
        """Unanswered commits, by operation."""
        self._rebalance_is_announced = False
        self._in_doubt: dict[TopicPartition, OffsetCommitRequest] = {}
        """By partition: its last commit, if the outcome of that is unknown."""

    @property
    def is_under_way(self) -> bool:
        """Whether a commit is unanswered."""
        return bool(self._out)

    @property
    def is_last_under_way(self) -> bool:
        """Whether the commit before a rebalance is unanswered."""
        return self._rebalance_is_announced and self.is_under_way

    def in_doubt(self, partition: TopicPartition) -> CommittedOffset | None:
        """The offset of a commit that the coordinator may still accept, because its generation has not ended."""
        request = self._in_doubt.get(partition)
        membership = self._membership
        if request is None or (request.group, request.generation) != (membership.group, membership.generation):
            return None
        return next(offset for offset in request.offsets if offset.partition == partition)

    def begin(self) -> None:
        """Start committing at an interval, if `enable_auto_commit` is set."""
        if self._session.settings.enable_auto_commit and self._membership.group:
            self._session.timer("consumer commit", self._session.settings.auto_commit_interval)

    def on_timer(self, is_on: bool) -> None:
        """Timer `consumer commit`: commit, and set the timer again."""
        if is_on and self._membership.group:
            self.begin()
            if self._membership.state == "stable" and not self._out:
                self.now(tuple(self._fetcher.positions))

    def _due(self, partitions: tuple[TopicPartition, ...]) -> tuple[CommittedOffset, ...]:
        positions = (
            self._fetcher.positions[partition] for partition in partitions if partition in self._fetcher.positions
        )
        return tuple(
            position.to_commit(position.processed)
            for position in positions
            if position.processed not in (UNKNOWN, position.committed)
        )

    def now(self, partitions: tuple[TopicPartition, ...]) -> bool:
        """Commit what the application has finished in these partitions. Returns whether there was anything."""
        due = self._due(partitions)
        if due and self._membership.group:
            command = CommitOffsets(self._membership.group)
            self._send(self._outcomes.own(command), command, due)
        return bool(due)

    def asked(self, request_id: int, command: CommitOffsets) -> None:
        """Commit on request."""
        group = self._membership.group
        if not group or command.group not in ("", group):
            what = f"this client is not a member of {command.group or 'any group'}"
            self._outcomes.fail(request_id, command, Error.UNKNOWN_MEMBER_ID, what)
            return
        due = self._due(tuple(self._fetcher.positions))
        if due:
            self._send(request_id, command, due)
        else:
            self._outcomes.answer(request_id, command, OffsetsCommitted(self._membership.generation, ()))

    def before_rebalance(self) -> bool:
        """Commit before a rebalance takes all partitions away, once for each rebalance. Returns whether to wait for the
        answer."""
        if self._rebalance_is_announced or not self._session.settings.enable_auto_commit:
            self._rebalance_is_announced = False
            return False
        self._rebalance_is_announced = self.now(tuple(self._fetcher.positions))
        return self._rebalance_is_announced and self.is_under_way

    def owes(self, partitions: tuple[TopicPartition, ...]) -> bool:
        """Return whether an auto-commit would include any of these partitions."""
        return self._session.settings.enable_auto_commit and bool(self._due(partitions))

    def auto_commit_now(self) -> None:
        """Commit without waiting for the interval, if `enable_auto_commit` is set."""
        if self._session.settings.enable_auto_commit:
            self.now(tuple(self._fetcher.positions))

    def _send(self, operation: int, command: CommitOffsets, offsets: tuple[CommittedOffset, ...]) -> None:
        membership = self._membership
        names = membership.group, membership.generation, membership.member_id, membership.instance_id
        if membership.ask(OffsetCommitRequest("", 0, *names, offsets), f"commit {operation}"):
            self._out[operation] = command
        else:
            self._outcomes.fail(operation, command, Error.COORDINATOR_NOT_AVAILABLE)

    # ------------------------------------------------------------ answers

    def take(self, pending: Pending, response: OffsetCommitResponse) -> None:
        """The coordinator has answered. After some errors it may have written the offsets, and they may still count."""
        request = pending.request
        assert isinstance(request, OffsetCommitRequest), f"{request} is no commit"
        if response.error is Error.NONE:
            refused = [result.partition for result in response.partitions]
            committed = [offset for offset in request.offsets if offset.partition not in refused]
            for entry in committed:
                position = self._fetcher.positions.get(entry.partition)
                if position is not None:
                    position.committed = entry.offset
            offsets = tuple(PartitionOffset(entry.partition, entry.offset, entry.topic_id) for entry in committed)
            self._end(pending, OffsetsCommitted(request.generation, offsets))
        else:
            # Offsets that were refused only for now may have been committed from another copy of the request.
            perhaps = response.error.is_retriable or response.error in (Error.NOT_COORDINATOR, Error.REQUEST_TIMED_OUT)
            words = response.error.words()
            self._end(pending, Unknown(words) if perhaps else Failed(words))

    def unanswered(self, pending: Pending, outcome: Record) -> None:
        """No answer came."""
        self._end(pending, outcome)

    def _end(self, pending: Pending, outcome: Record) -> None:
        operation = int(pending.purpose.partition(" ")[2])
        command = self._out.pop(operation, None)
        request = pending.request
        assert isinstance(request, OffsetCommitRequest), f"{request} is no commit"
        for offset in request.offsets:
            if isinstance(outcome, Unknown):
                self._in_doubt[offset.partition] = request
            elif isinstance(outcome, OffsetsCommitted):
                self._in_doubt.pop(offset.partition, None)
        if command is not None:
            assert not isinstance(outcome, Ok), "a commit ends with what it has committed"
            self._outcomes.answer(operation, command, outcome)
