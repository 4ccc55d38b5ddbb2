"""The consumer (Kafka's KafkaConsumer): it joins a group, fetches, delivers records to the application, and commits.

Only what the application has finished is committed. Within one assignment a record is delivered once; a new
assignment continues at the committed offset, so records after it may be delivered again.
"""

from __future__ import annotations

from algorithms.broker import rules
from algorithms.broker.client.commits import Commits
from algorithms.broker.client.delivery import Delivery
from algorithms.broker.client.fetcher import Fetcher
from algorithms.broker.client.membership import Membership
from algorithms.broker.client.outcomes import Outcomes
from algorithms.broker.client.positions import UNKNOWN
from algorithms.broker.client.reads import Reads
from algorithms.broker.client.reconciler import FENCING, Reconciler
from algorithms.broker.client.session import Pending, Session
from algorithms.broker.commands import (
    CommitOffsets,
    Consume,
    Consumed,
    ConsumeWithoutAutoStore,
    ReadPartition,
    Seek,
    StopConsuming,
    StoreOffset,
)
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    ConsumerGroupHeartbeatResponse,
    FetchResponse,
    HeartbeatResponse,
    JoinGroupResponse,
    ListOffsetsResponse,
    OffsetCommitResponse,
    OffsetFetchRequest,
    OffsetFetchResponse,
    Response,
    SyncGroupResponse,
)
from algorithms.broker.messages.group import CommittedOffset
from algorithms.broker.topics import TopicPartition
from algorithms.broker.view import ConsumedPartition
from algorithms.machine import Failed, Ok, Record, Unknown

TRY_ELSEWHERE = (Error.NOT_COORDINATOR, Error.COORDINATOR_NOT_AVAILABLE, Error.COORDINATOR_LOAD_IN_PROGRESS)
NO_MEMBER = (Error.UNKNOWN_MEMBER_ID, Error.ILLEGAL_GENERATION)


class Consumer:
    """One consumer; it is in one group at a time, or reads without one."""

    fetcher_type = Fetcher

    def __init__(self, session: Session, outcomes: Outcomes) -> None:
        self._session = session
        self._outcomes = outcomes
        self._membership = Membership(session)
        self._fetcher = self.fetcher_type(session)
        self._delivery = Delivery(session, outcomes, self._fetcher)
        self._commits = Commits(session, outcomes, self._membership, self._fetcher)
        self._reads = Reads(session, outcomes)
        self._reconciler: Reconciler | None = None
        """Takes the place of JoinGroup, SyncGroup and Heartbeat with the consumer protocol."""
        if session.settings.group_protocol == "consumer":
            self._reconciler = Reconciler(session, self._membership, self._fetcher, self._delivery, self._commits)
        self._waiting: tuple[int, Consume] | None = None
        """The Consume request that waits for the first assignment, since `_waits_since`."""
        self._waits_since = 0
        self._topics: tuple[str, ...] = ()
        self._is_on = False
        self._needs_offsets = False

    # ------------------------------------------------------------ for others

    @property
    def group(self) -> str:
        """The group; empty without one."""
        return self._membership.group

    @property
    def topics(self) -> tuple[str, ...]:
        """The topics of the last Consume request."""
        return self._topics

    @property
    def member_id(self) -> str:
        return self._membership.member_id

    @property
    def generation(self) -> int:
        """The generation of the last assignment, or the member epoch; -1 without a membership."""
        return self._membership.generation

    @property
    def instance_id(self) -> str:
        """group.instance.id; empty without one."""
        return self._membership.instance_id if self.group else ""

    @property
    def state_word(self) -> str:
        """Empty, `joining`, `syncing`, `stable`, or `assigned` without a group."""
        if not self._is_on:
            return ""
        return (self._membership.state or "joining") if self.group else "assigned"

    def positions_to_commit(self) -> tuple[CommittedOffset, ...]:
        """What has been delivered and is not committed, for a transaction to commit."""
        if not self.group:
            return ()
        return self._delivery.to_commit()

    def transaction_committed(self, offsets: tuple[CommittedOffset, ...]) -> None:
        """A transaction has committed these offsets."""
        self._needs_offsets |= self._delivery.committed(offsets if self.group else ())
        self._delivery.transaction_ended()

    def transaction_aborted(self, in_doubt: tuple[CommittedOffset, ...] = ()) -> None:
        """Go back to the committed offsets, so that the records are delivered again. `in_doubt` are the offsets of a
        transaction that may have committed after all."""
        self._needs_offsets |= self._delivery.rewind(in_doubt if self.group else ())
        self._delivery.transaction_ended()

    def poll_now(self) -> tuple[Consumed, ...]:
        """Take the buffered records for a transaction."""
        return self._delivery.poll_for_transaction()

    def hold(self, on: bool) -> None:
        """Suspend the consumer's own polls and commits while transactions poll."""
        if self._delivery.is_held and not on:
            self._commits.begin()
        self._delivery.is_held = on

    def consumed_view(self) -> tuple[ConsumedPartition, ...]:
        """The consumer's positions, for onlookers."""
        return self._delivery.view()

    def reading(self) -> list[TopicPartition]:
        """The partitions whose records it would deliver now."""
        return [key for key, it in self._fetcher.positions.items() if it.position != UNKNOWN and not it.is_revoked]

    def next_to_fetch(self, partition: TopicPartition) -> int:
        """The offset after all that it has fetched from the partition; -1 if it does not read there."""
        position = self._fetcher.positions.get(partition)
        return position.position if position is not None else UNKNOWN

    @property
    def is_busy(self) -> bool:
        """Whether the application is still processing its last poll."""
        return self._delivery.is_busy

    @property
    def auto_store(self) -> bool:
        """Whether a polled record counts as finished without a `StoreOffset`."""
        return self._delivery.auto_store

    @property
    def is_handing_over(self) -> bool:
        """Whether its last commit before a rebalance is unanswered."""
        return self._commits.is_last_under_way

    @property
    def is_leaving(self) -> bool:
        """Whether its last commit, or its request to leave the group, is unanswered."""
        return self._commits.is_under_way or self._session.is_asking("consumer", "leave")

    @property
    def partition_count(self) -> int:
        """The number of partitions it reads."""
        return len(self._fetcher.positions)

    @property
    def consumed_records(self) -> int:
        """Records delivered so far."""
        return self._delivery.count

    # ------------------------------------------------------------ what is asked for

    def begin(self, request_id: int, command: Record) -> None:
        """Carry out Consume, ReadPartition, StopConsuming, CommitOffsets, Seek or StoreOffset."""
        match command:
            case Consume():
                self._consume(request_id, command)
            case ReadPartition():
                self._reads.begin(request_id, command)
            case StopConsuming():
                self._stop("consuming was stopped before the first assignment")
                self._outcomes.answer(request_id, command, Ok())
            case CommitOffsets():
                self._commits.asked(request_id, command)
            case Seek(partition, offset) if partition in self._fetcher.positions:
                self._fetcher.positions[partition].begin_at(offset)
                self._outcomes.answer(request_id, command, Ok())
            case StoreOffset(partition, offset) if partition in self._fetcher.positions:
                self._fetcher.positions[partition].store(offset)
                self._outcomes.answer(request_id, command, Ok())
            case Seek(partition) | StoreOffset(partition):
                self._outcomes.answer(request_id, command, Failed(f"{partition} is not assigned to this consumer"))
            case _:
                raise AssertionError(f"a consumer cannot carry out {command}")

    def _consume(self, request_id: int, command: Consume) -> None:
        if self._is_on:
            self._stop("another consume command replaced this one")
        self._is_on = True
        self._topics = command.topics
        self._delivery.auto_store = not isinstance(command, ConsumeWithoutAutoStore)
        self._waiting = (request_id, command)
        self._waits_since = self._session.now
        membership = self._membership
        membership.forget()
        membership.group = command.group
        membership.topics = command.topics
        membership.must_join = bool(command.group)
        for topic in command.topics:
            self._session.want(topic)
        self._session.refresh_soon()
        self._commits.begin()

    def close(self) -> None:
        """Commit what is finished, and leave the group, because the process is to end."""
        self._stop("the consumer was shut down before its first assignment")

    def _stop(self, why: str, error: Error = Error.NONE) -> None:
        if self._waiting is not None:
            request_id, command = self._waiting
            self._waiting = None
            self._outcomes.fail(request_id, command, error if error is not Error.NONE else Error.UNKNOWN_MEMBER_ID, why)
        if self._is_on and self.group and error is not Error.FENCED_INSTANCE_ID:
            self._commits.last_one()
            (self._reconciler or self._membership).leave()
        self._is_on = False
        self._fetcher.positions = {}
        self._membership.forget()
        self._membership.group = ""

    # ------------------------------------------------------------ the next step

    def step(self) -> None:
        """At the end of each turn: take every step that is due."""
        self._reads.step()
        if not self._is_on:
            return
        if not self._know_topics():
            return
        if not self.group:
            self._assign_all()
        elif self._reconciler is not None:
            self._reconciler.step()
        elif self._membership.is_join_due and not self._commits.is_under_way:
            self._join()
        if self._needs_offsets and self.group and self._membership.state == "stable":
            self._ask_offsets()
        if not self._is_about_to_revoke():
            self._delivery.poll(self.group, self.generation)
        if self._reconciler is not None:
            self._delivery.poll_again_soon()
        self._fetcher.find_beginnings()
        self._fetcher.fetch()
        if self._fetcher.lost:
            lost = self._fetcher.lost
            self._fetcher.lost = []
            self._session.explain(rules.NO_RESET, partition=lost[0])
            self._stop("auto.offset.reset is none", Error.OFFSET_OUT_OF_RANGE)

    def _is_about_to_revoke(self) -> bool:
        """Kafka's eager member reads nothing after its last commit, since the next owner would read that again
        (ConsumerCoordinator.maybeMarkPartitionsPendingRevocation)."""
        is_eager = self._reconciler is None and not self._membership.is_cooperative
        return self._session.settings.exact_auto_commit and is_eager and self._commits.is_last_under_way

    def _know_topics(self) -> bool:
        """Whether there is metadata for all topics.

        Before the first assignment, a topic that stays unknown for two request timeouts does not exist, and the request
        fails. One that is deleted later does not keep the others from being read; it may be created again.
        """
        if all(map(self._session.topics.get, self._topics)):
            return True
        missing = [topic for topic in self._topics if not self._session.partitions(topic)]
        gone = [topic for topic in missing if topic in self._session.unknown_topics]
        timeout = 2 * self._session.settings.request_timeout
        if self._waiting is not None and gone and self._session.now - self._waits_since >= timeout:
            self._stop(f"there is no topic {gone[0]}", Error.UNKNOWN_TOPIC_OR_PARTITION)
            return False
        if gone:
            self._session.refresh_soon()
        return self._waiting is None

    def _assign_all(self) -> None:
        """Without a group: read every partition, from where `auto.offset.reset` says."""
        for topic in self._topics:
            for partition in self._session.partitions(topic):
                if partition not in self._fetcher.positions:
                    self._fetcher.assign(partition).is_resetting = True
        self._answer_first(0)

    def _answer_first(self, generation: int) -> None:
        if self._waiting is not None:
            request_id, command = self._waiting
            self._waiting = None
            self._outcomes.answer(request_id, command, Ok(generation))

    # ------------------------------------------------------------ the group

    def _join(self) -> None:
        """Join the group. An eager member first commits what it has finished and gives up all its partitions."""
        if not self._membership.is_cooperative and self._fetcher.positions:
            if self._commits.before_rebalance():
                return  # The answer to the commit makes another turn.
            self._membership.remember(tuple(self._fetcher.positions))
            self._fetcher.positions = {}
            if revoke_time := self._session.settings.revoke_time:
                self._membership.back_off(revoke_time)
                return
        elif self._session.settings.exact_auto_commit and self._commits.before_rebalance():
            return
        self._membership.join(tuple(self._fetcher.positions))

    def _assigned(self, partitions: tuple[TopicPartition, ...]) -> None:
        """Take over a new assignment. A cooperative member gives up what is missing from it, and joins again
        (KIP-429)."""
        membership = self._membership
        before = self._fetcher.positions
        membership.state = "stable"
        membership.remember(partitions)
        revoked = [partition for partition in before if partition not in partitions]
        if self._session.settings.exact_auto_commit:
            self._commits.begin()
        elif revoked:
            self._commits.give_up(tuple(revoked))
        if revoked:
            self._session.explain(rules.REVOKE, partitions=tuple(revoked))
            membership.must_join = membership.is_cooperative
        self._fetcher.positions = {}
        for partition in partitions:
            if partition in before:
                self._fetcher.positions[partition] = before[partition]
            else:
                self._fetcher.assign(partition)
        self._needs_offsets = any(position.position == UNKNOWN for position in self._fetcher.positions.values())
        self._session.timer("consumer heartbeat", self._session.settings.heartbeat_interval)
        self._answer_first(membership.generation)
        self.metadata_changed()  # It may have changed during the rebalance.

    def _ask_offsets(self) -> None:
        wanted = tuple(
            position.partition for position in self._fetcher.positions.values() if position.position == UNKNOWN
        )
        self._needs_offsets = False
        if wanted:
            # The answer to an earlier request may be from before other members' commits, and would set this one back.
            self._session.withdraw("consumer", ("offsets",))
        member = (self.member_id, self.generation) if self._reconciler is not None else ()
        request = OffsetFetchRequest("", 0, self.group, wanted, self._fetcher.read_committed, *member)
        if wanted and not self._membership.ask(request, "offsets"):
            self._needs_offsets = True

    def _begin_at(self, response: OffsetFetchResponse, wanted: tuple[TopicPartition, ...]) -> None:
        committed = {offset.partition: offset for offset in response.offsets}
        for partition in wanted:
            position = self._fetcher.positions.get(partition)
            if position is None or position.position != UNKNOWN:
                continue
            found = committed.get(partition)
            own = self._commits.in_doubt(partition)
            if found is not None and found.topic_id == position.topic_id:
                position.committed = found.offset
                position.begin_at(found.offset, found.leader_epoch)
            if own is not None and own.topic_id == position.topic_id and position.position < own.offset:
                # Only a static member begins twice in one generation. Its next commit must not undo a late one.
                position.begin_at(own.offset, own.leader_epoch)
            if position.position != UNKNOWN:
                continue
            if self._session.settings.auto_offset_reset == "none":
                self._fetcher.lost.append(partition)
            else:
                position.is_resetting = True

    def _lost_membership(self, error: Error) -> None:
        """Other members have the partitions now: drop them without a commit, and join again."""
        self._session.explain(rules.LOST_MEMBERSHIP, group=self.group, error=error)
        self._fetcher.positions = {}
        self._membership.forget()
        self._membership.must_join = True

    def metadata_changed(self) -> None:
        """Restart partitions whose topic was created again under its old name. If a topic has grown, the group's leader
        joins again, which starts a rebalance."""
        self._fetcher.forget_preferred_replicas()
        for partition in self._fetcher.recreated():
            self._session.explain(rules.RECREATED_POSITION, partition=partition)
            self._fetcher.assign(partition).is_resetting = not self.group
            self._needs_offsets = bool(self.group)
        if self.group and self._membership.topics_have_changed():
            self._session.explain(rules.PARTITIONS_CHANGED, group=self.group)
            self._membership.must_join = True

    # ------------------------------------------------------------ answers

    def take(self, pending: Pending, response: Response) -> None:
        """A broker has answered."""
        if pending.purpose.startswith("read"):
            self._reads.take(pending, response)
        elif isinstance(response, FetchResponse | ListOffsetsResponse):
            self._fetcher.take(pending, response)
        elif isinstance(response, OffsetCommitResponse):
            self._commits.take(pending, response)
            self._take_error(response)
        elif not self._is_on or pending.purpose == "leave":
            pass
        elif isinstance(response, ConsumerGroupHeartbeatResponse):
            self._take_heartbeat(response)
        elif response.error is not Error.NONE:
            self._refused(pending, response)
        else:
            self._take_of_group(pending, response)

    def _take_heartbeat(self, response: ConsumerGroupHeartbeatResponse) -> None:
        assert self._reconciler is not None, f"a classic consumer did not ask for {response}"
        error = response.error
        held = self.partition_count
        if error is Error.NONE:
            self._reconciler.answered(response)
            self._needs_offsets |= self.partition_count > held
            self._answer_first(self.generation)
        elif error in TRY_ELSEWHERE:
            self._session.lose_coordinator("GROUP", self.group)
            self._reconciler.failed()
        elif error in FENCING and (self._membership.state or error is not Error.GROUP_ID_NOT_FOUND):
            self._lost_membership(error)
        else:
            self._session.explain(rules.NO_ENTRY, group=self.group, failure=error.words(response.message))
            self._stop(response.message or error.value, error)

    def _take_of_group(self, pending: Pending, response: Response) -> None:
        match response:
            case JoinGroupResponse() if self._fetcher.positions and self._membership.has_missed_one(response):
                self._lost_membership(Error.ILLEGAL_GENERATION)
            case JoinGroupResponse():
                self._membership.is_asking = False
                self._membership.joined(response)
            case SyncGroupResponse(partitions=partitions):
                self._membership.is_asking = False
                self._assigned(partitions)
            case OffsetFetchResponse():
                assert isinstance(pending.request, OffsetFetchRequest)
                self._begin_at(response, pending.request.partitions)
            case HeartbeatResponse():
                pass
            case _:
                raise AssertionError(f"a consumer did not ask for {response}")

    def _refused(self, pending: Pending, response: Response) -> None:
        if isinstance(response, JoinGroupResponse | SyncGroupResponse):
            self._membership.refused(is_for_now=response.error in TRY_ELSEWHERE)
        if isinstance(response, OffsetFetchResponse):
            self._needs_offsets = True
            self._wait()
            self._needs_offsets = False
        self._take_error(response)

    def _take_error(self, response: Response) -> None:
        error = response.error
        if error is Error.NONE or not self._is_on:
            return
        if error in TRY_ELSEWHERE:
            self._session.lose_coordinator("GROUP", self.group)
            self._wait()
        elif error in NO_MEMBER and isinstance(response, JoinGroupResponse | SyncGroupResponse | HeartbeatResponse):
            self._lost_membership(error)
        elif error in (*NO_MEMBER, Error.REBALANCE_IN_PROGRESS):
            self._membership.must_join = True
        elif error is Error.FENCED_INSTANCE_ID:
            self._session.explain(rules.REPLACED_MEMBER, instance_id=self.instance_id, group=self.group)
            self._stop(error.value, error)
        elif isinstance(response, JoinGroupResponse):
            self._stop(error.value, error)

    def _wait(self) -> None:
        """Continue after `retry_backoff`; the timer `consumer again` makes a turn."""
        self._session.timer("consumer again", self._session.settings.retry_backoff)

    def unanswered(self, pending: Pending) -> None:
        """No answer came."""
        if pending.purpose.startswith("read"):
            self._reads.unanswered(pending)
        elif pending.purpose in ("fetch", "beginning"):
            self._fetcher.unanswered(pending)
        else:
            self._session.lose_coordinator("GROUP", self.group)
            if pending.purpose in ("join", "sync"):
                self._membership.is_asking = False
                self._membership.must_join = True
            elif pending.purpose == "heartbeat" and self._reconciler is not None:
                self._reconciler.failed()
            elif pending.purpose == "offsets":
                self._needs_offsets = True
            elif pending.purpose.startswith("commit"):
                self._commits.unanswered(
                    pending, Unknown(Error.REQUEST_TIMED_OUT.words("the coordinator did not answer in time"))
                )

    # ------------------------------------------------------------ time

    def on_timer(self, timer: str) -> None:
        """Timers for heartbeats, the application's processing time and poll limit, commits, and retries."""
        match timer:
            case "consumer heartbeat" if self._reconciler is not None:
                self._membership.must_join = bool(self.group)
            case "consumer heartbeat" if self._is_on and self.group:
                self._session.timer(timer, self._session.settings.heartbeat_interval)
                if self._membership.state == "stable":
                    self._membership.heartbeat()
            case "consumer rejoin":
                self._membership.is_backing_off = False
            case "consumer busy":
                self._delivery.finished()
            case "consumer poll-limit" if self._is_on and self._delivery.is_busy:
                self._session.explain(rules.POLL_LIMIT)
                (self._reconciler or self._membership).leave()
                self._lost_membership(Error.UNKNOWN_MEMBER_ID)
            case "consumer commit":
                self._commits.on_timer(self._is_on and not self._delivery.is_held)
            case "consumer again" if self.group and self._membership.state == "stable":
                self._needs_offsets = any(
                    position.position == UNKNOWN and not position.is_resetting
                    for position in self._fetcher.positions.values()
                )
            case _:
                self._reads.on_timer(timer)
