"""A member's side of the consumer protocol: it sends heartbeats, and follows the assignments that it gets (KIP-848).

Heartbeats run in the background, but a *reconciliation* with a new assignment needs the application's thread. As in
Kafka 4.3 (`AbstractMembershipManager.maybeReconcile` and `AsyncKafkaConsumer.poll`), it takes one step in each poll:

1. Stop reading the revoked partitions, and start an auto-commit.
2. Run the listener `onPartitionsRevoked`, if any partitions are revoked.
3. Adopt the assignment, and acknowledge it. Only now can the coordinator reassign the revoked partitions.

Each of these polls then waits for records of the partitions that the member keeps, and the application processes them.
Only every second poll of a saturated member can take the first step. Such a member therefore needs two or three
batches, after the one in which it has received the assignment. A member with nothing to fetch needs a few milliseconds.
"""

from __future__ import annotations

from enum import Enum, auto

from algorithms.broker import rules
from algorithms.broker.client.commits import Commits
from algorithms.broker.client.delivery import Delivery
from algorithms.broker.client.fetcher import Fetcher
from algorithms.broker.client.membership import Membership
from algorithms.broker.client.session import Session
from algorithms.broker.errors import Error
from algorithms.broker.messages import ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse
from algorithms.broker.messages.consumer_group import AWAY, JOINING, LEAVING, Assignment, Owned, partitions_of
from algorithms.broker.topics import TopicPartition

FENCING = (Error.UNKNOWN_MEMBER_ID, Error.FENCED_MEMBER_EPOCH, Error.GROUP_ID_NOT_FOUND)
"""After these errors a member drops its partitions and joins again."""
START_UP = 300_000
"""A member that joined less than this long ago has no state yet that its listener would take time to save (us).

This protocol has no initial rebalance delay, so in a starting group the first member gets all partitions for a moment.
"""
COMMIT_ATTEMPTS = 3
"""How often a member tries to commit what it gives up: once after each heartbeat."""


class Stage(Enum):
    """What a reconciliation is waiting for."""

    NONE = auto()
    COMMIT = auto()
    POLL_TO_REVOKE = auto()
    LISTENER = auto()
    POLL_TO_ASSIGN = auto()


class Reconciler:
    """The `generation` of the membership is the member epoch, and its `must_join` says that a heartbeat is due."""

    def __init__(
        self, session: Session, membership: Membership, fetcher: Fetcher, delivery: Delivery, commits: Commits
    ) -> None:
        self._session = session
        self._membership = membership
        self._fetcher = fetcher
        self._delivery = delivery
        self._commits = commits

        self._stage = Stage.NONE
        self._current: Assignment = ()
        """The assignment that the latest complete reconciliation has adopted."""
        self._adopting: Assignment = ()
        """The assignment of the reconciliation in progress, or else the current one."""
        self._target: Assignment = ()
        """The coordinator's latest assignment. It waits for any reconciliation in progress."""
        self._target_at = 0
        self._joined_at = 0

        self._is_full_heartbeat_due = True
        self._is_acknowledgement_due = False
        self._commit_attempts = 0
        self._may_commit = False

    @property
    def is_reconciled(self) -> bool:
        """Whether this is a member that has adopted its latest assignment."""
        return self._membership.state == "stable" and self._stage is Stage.NONE and self._target == self._current

    def step(self) -> bool:
        """Advance the reconciliation, and send the heartbeat that is due. Return whether partitions were added."""
        if self._membership.state != "stable":
            self._stage = Stage.NONE
            self._current = self._adopting = self._target = ()
            self._is_full_heartbeat_due = True
            if self._delivery.is_blocked:  # A member that was removed rejoins in its next poll.
                return False

        before = self._current
        self._reconcile()
        if self._membership.must_join and not self._session.is_asking("consumer", "heartbeat"):
            self._heartbeat()
        return self._current is not before and bool(_without(self._current, before))

    # ------------------------------------------------------------ heartbeats

    def _heartbeat(self) -> None:
        """Send a heartbeat, which omits what the coordinator knows. A member makes up its own id (KIP-1082)."""
        membership = self._membership
        settings = self._session.settings
        membership.member_id = self._session.client_id
        who = membership.group, membership.member_id, max(JOINING, membership.generation), membership.instance_id
        if self._is_full_heartbeat_due:
            wants = settings.max_poll_interval, membership.topics, self._owned(), settings.group_remote_assignor or None
            request = ConsumerGroupHeartbeatRequest("", 0, *who, *wants, rack=settings.client_rack or None)
        else:
            owned = self._owned() if self._is_acknowledgement_due else None
            request = ConsumerGroupHeartbeatRequest("", 0, *who, owned=owned)
        if membership.ask(request, "heartbeat"):
            membership.must_join = False
            self._is_full_heartbeat_due = False
            self._is_acknowledgement_due = False

    def _owned(self) -> Owned:
        """List the partitions to report as owned, including those that the member is about to adopt.

        The coordinator could otherwise reassign one of those while the heartbeat is in flight, and two members would
        read it.
        """
        return tuple(entry.key for entry in sorted({*self._current, *self._adopting, *self._target}))

    def _acknowledge(self) -> None:
        self._is_acknowledgement_due = True
        self._membership.must_join = True

    def answered(self, response: ConsumerGroupHeartbeatResponse) -> None:
        """Take over the member epoch, and record any new assignment as the target."""
        if self._membership.state != "stable":
            self._joined_at = self._session.now
        self._membership.state = "stable"
        self._membership.generation = response.member_epoch
        self._session.timer("consumer heartbeat", response.heartbeat_interval)
        self._may_commit = True

        target = self._target if response.assignment is None else tuple(sorted(response.assignment))
        if target != self._target:
            self._target = target
            self._target_at = self._session.now
            if self.is_reconciled:  # The coordinator has withdrawn partitions that the member has not adopted yet.
                self._acknowledge()

    def failed(self) -> None:
        """Retry with a full heartbeat, because the member cannot know what the coordinator has received or sent."""
        self._is_full_heartbeat_due = True
        self._session.timer("consumer heartbeat", self._session.settings.retry_backoff)

    def leave(self) -> None:
        """Send the last heartbeat. A static member says that it will come back."""
        membership = self._membership
        if membership.member_id:
            epoch = AWAY if membership.instance_id else LEAVING
            who = membership.group, membership.member_id, epoch, membership.instance_id
            membership.ask(ConsumerGroupHeartbeatRequest("", 0, *who), "leave")

    # ------------------------------------------------------------ reconciliation

    def _reconcile(self) -> None:
        """Take the next step, unless the application is busy, or is still in the poll of the previous step."""
        if self._stage is Stage.COMMIT:
            self._await_commit()

        is_new = self._stage is Stage.NONE and self._target != self._current
        if self._delivery.is_blocked:
            # With nothing to commit or revoke, Kafka's background thread takes the first step.
            if is_new and not self._session.settings.enable_auto_commit and not _without(self._current, self._target):
                self._start()
            return
        if self._delivery.is_waiting_for_records:
            return

        if is_new:
            if not self._delivery.skips_assignment_check:
                self._start()
        elif self._stage is Stage.POLL_TO_REVOKE:
            self._run_listener()
        elif self._stage is Stage.LISTENER:
            self._stage = Stage.POLL_TO_ASSIGN
        elif self._stage is Stage.POLL_TO_ASSIGN:
            self._adopt()
        else:
            return
        if self._stage is not Stage.LISTENER and not self.is_reconciled:
            self._delivery.wait_for_records()

    def _revoked(self) -> tuple[TopicPartition, ...]:
        """List the partitions that the reconciliation in progress takes away."""
        return partitions_of(_without(self._current, self._adopting))

    def _start(self) -> None:
        """Stop reading the revoked partitions, and commit what the application has processed."""
        self._adopting = self._target
        for partition in self._revoked():
            self._fetcher.positions[partition].is_revoked = True

        self._delivery.catch_up()
        self._stage = Stage.COMMIT
        self._commit_attempts = 0
        self._may_commit = True
        if not self._commits.is_under_way:
            self._commit()
        self._await_commit()

    def _commit(self) -> None:
        self._may_commit = False
        self._commit_attempts += 1
        self._commits.auto_commit_now()

    def _await_commit(self) -> None:
        """Go to the next stage once the revoked partitions' offsets are committed, or all attempts have failed."""
        revoked = self._revoked()
        is_in_transaction = any(self._fetcher.positions[partition].is_in_transaction for partition in revoked)
        if is_in_transaction or self._commits.is_under_way:
            return
        if self._commit_attempts == COMMIT_ATTEMPTS or not self._commits.owes(revoked):
            self._stage = Stage.POLL_TO_REVOKE if revoked else Stage.POLL_TO_ASSIGN
        elif self._may_commit:
            self._commit()

    def _run_listener(self) -> None:
        if self._target_at - self._joined_at >= START_UP:
            self._delivery.run_listener(len(self._revoked()), len(self._current))
        self._stage = Stage.LISTENER if self._delivery.is_revoking else Stage.POLL_TO_ASSIGN

    def _adopt(self) -> None:
        """Drop the revoked partitions, add the new ones, and acknowledge the assignment."""
        if revoked := self._revoked():
            self._session.explain(rules.GIVE_UP, partitions=revoked)
        for partition in revoked:
            del self._fetcher.positions[partition]
        for entry in _without(self._adopting, self._current):
            self._fetcher.assign(entry.partition)

        self._current = self._adopting
        self._stage = Stage.NONE
        self._commits.begin()  # The auto-commit interval restarts with each assignment.
        self._acknowledge()


def _without(assignment: Assignment, other: Assignment) -> Assignment:
    return tuple(entry for entry in assignment if entry not in other)
