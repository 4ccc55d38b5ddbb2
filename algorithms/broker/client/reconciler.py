"""A member's side of the consumer protocol: it sends heartbeats, and follows the assignments that it gets (KIP-848).

A member reports a partition as its own until the application has finished with it, its offset is committed and the
rebalance listener has returned. It keeps all other partitions meanwhile.
"""

from __future__ import annotations

from algorithms.broker import rules
from algorithms.broker.client.commits import Commits
from algorithms.broker.client.delivery import Delivery
from algorithms.broker.client.fetcher import Fetcher
from algorithms.broker.client.membership import Membership
from algorithms.broker.client.session import Session
from algorithms.broker.errors import Error
from algorithms.broker.messages import ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse
from algorithms.broker.messages.consumer_group import AWAY, JOINING, LEAVING, Assignment, Owned, partitions_of

FENCING = (Error.UNKNOWN_MEMBER_ID, Error.FENCED_MEMBER_EPOCH, Error.GROUP_ID_NOT_FOUND)
"""After these errors a member drops its partitions and joins again."""
START_UP = 300_000
"""A member that joined less than this long ago has no state yet that its listener would take time to save (us).

This protocol has no initial rebalance delay, so in a starting group the first member gets all partitions for a moment.
"""
COMMIT_ATTEMPTS = 3
"""How often a member tries to commit what it gives up: once after each heartbeat."""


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
        self._held: Assignment = ()
        self._revoking: Assignment = ()
        self._reported: Owned | None = None
        """What the coordinator knows that this member owns; None if the next heartbeat must be a full one."""
        self._attempts = 0
        self._may_commit = False
        self._must_mark = False
        """Whether the positions do not show yet which partitions are being revoked."""
        self._has_run_listener = False
        self._joined_at = 0

    def step(self) -> None:
        """At the end of a turn: finish a revocation if it can be finished, and send the heartbeat that is due."""
        if self._membership.state != "stable":
            self._held = ()
            self._revoking = ()
            self._reported = None
            if self._delivery.is_blocked:  # A member that was removed rejoins in its next poll.
                return
        if self._must_mark:
            self._mark_revoked()
        if self._revoking and self._is_done_with_revoked():
            self._finish_revocation()
        if self._membership.must_join and not self._session.is_asking("consumer", "heartbeat"):
            self._heartbeat()

    # ------------------------------------------------------------ heartbeats

    def _heartbeat(self) -> None:
        """A heartbeat leaves out what the coordinator knows. A member makes up its own id (KIP-1082)."""
        membership = self._membership
        settings = self._session.settings
        membership.member_id = self._session.client_id
        who = membership.group, membership.member_id, max(JOINING, membership.generation), membership.instance_id
        owned = tuple(partition.key for partition in self._held)
        if self._reported is None:
            wants = settings.max_poll_interval, membership.topics, owned, settings.group_remote_assignor or None
            request = ConsumerGroupHeartbeatRequest("", 0, *who, *wants, rack=settings.client_rack or None)
        else:
            request = ConsumerGroupHeartbeatRequest("", 0, *who, owned=owned if owned != self._reported else None)
        if membership.ask(request, "heartbeat"):
            membership.must_join = False
            self._reported = owned

    def answered(self, response: ConsumerGroupHeartbeatResponse) -> None:
        """Take over the member epoch and the assignment. A new assignment is acknowledged at once."""
        if self._membership.state != "stable":
            self._joined_at = self._session.now
        self._membership.state = "stable"
        self._membership.generation = response.member_epoch
        self._session.timer("consumer heartbeat", response.heartbeat_interval)
        self._may_commit = True
        if response.assignment is None:
            return
        positions = self._fetcher.positions
        assigned = response.assignment
        revoking = tuple(partition for partition in self._held if partition not in assigned)
        if revoking != self._revoking:
            self._revoking = revoking
            self._attempts = 0
            self._has_run_listener = self._session.now - self._joined_at < START_UP
        gained = [entry for entry in assigned if entry.partition not in positions]
        for entry in gained:
            self._fetcher.assign(entry.partition)
            self._membership.must_join = True
        self._held = tuple(sorted((*self._held, *gained)))
        self._mark_revoked()

    def failed(self) -> None:
        """The member cannot know what the coordinator has heard or answered, so it tells and asks for everything."""
        self._reported = None
        self._session.timer("consumer heartbeat", self._session.settings.retry_backoff)

    def leave(self) -> None:
        """Send the last heartbeat. A static member says that it will come back."""
        membership = self._membership
        if membership.member_id:
            epoch = AWAY if membership.instance_id else LEAVING
            who = membership.group, membership.member_id, epoch, membership.instance_id
            membership.ask(ConsumerGroupHeartbeatRequest("", 0, *who), "leave")

    # ------------------------------------------------------------ giving up partitions

    def _mark_revoked(self) -> None:
        """Stop reading the revoked partitions, from the application's next poll on (`maybeReconcile`)."""
        self._must_mark = self._delivery.is_blocked
        if not self._must_mark:
            for entry in self._held:
                self._fetcher.positions[entry.partition].is_revoked = entry in self._revoking

    def _is_done_with_revoked(self) -> bool:
        """Commit in the revoked partitions once the application is done. Returns whether nothing is left to do."""
        partitions = partitions_of(self._revoking)
        is_in_transaction = any(self._fetcher.positions[partition].is_in_transaction for partition in partitions)
        if self._delivery.is_busy or self._delivery.is_revoking or is_in_transaction or self._commits.is_under_way:
            return False
        self._delivery.catch_up()
        if self._attempts == COMMIT_ATTEMPTS or not self._commits.owes(partitions):
            return True
        if self._may_commit:
            self._may_commit = False
            self._attempts = self._attempts + 1
            self._commits.give_up(partitions)
        return False

    def _finish_revocation(self) -> None:
        """Run the rebalance listener, and give up the partitions when it has returned."""
        if not self._has_run_listener:
            self._has_run_listener = True
            self._delivery.run_listener(len(self._revoking), len(self._held))
        if not self._delivery.is_revoking:
            self._give_up()

    def _give_up(self) -> None:
        partitions = partitions_of(self._revoking)
        for partition in partitions:
            del self._fetcher.positions[partition]
        self._session.explain(rules.GIVE_UP, partitions=partitions)
        self._held = tuple(partition for partition in self._held if partition not in self._revoking)
        self._revoking = ()
        self._membership.must_join = True
