"""A consumer's membership in its group (KIP-62, KIP-345, KIP-429).

With an eager assignor a member gives up all its partitions before it joins. With a cooperative one it keeps
them, gives up those that the new assignment takes away, and joins again. A member that was removed has lost all of
them.
"""

from __future__ import annotations

from algorithms.broker.client.session import Session
from algorithms.broker.groups.assignors import TopicCount, assign
from algorithms.broker.messages import (
    HeartbeatRequest,
    JoinGroupRequest,
    JoinGroupResponse,
    LeaveGroupRequest,
    Request,
    SyncGroupRequest,
    SyncGroupResponse,
)
from algorithms.broker.messages.group import GroupProtocol, MemberAssignment, Subscription
from algorithms.broker.topics import TopicPartition

REMEMBERING = ("sticky", "cooperative_sticky")
"""Assignors that use the members' last assignments."""


class Membership:
    """One membership. `state` is empty, `joining`, `syncing` or `stable`."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self.group = ""
        self.topics: tuple[str, ...] = ()
        self.member_id = ""
        self.generation = -1
        self.state = ""
        self.leads = False
        self.counted: tuple[TopicCount, ...] = ()
        """The partitions of each topic that have an owner, as far as the group's leader knows."""
        self.must_join = False
        """Whether to join, or with the consumer protocol to send a heartbeat, as soon as that is possible."""
        self.is_asking = False
        self.is_backing_off = False
        """Whether the timer `consumer rejoin` must run out before it joins."""
        self.deferred: JoinGroupResponse | SyncGroupResponse | None = None
        """A response that a cooperative member received during a batch, and handles in its next poll."""
        self._remembered: tuple[TopicPartition, ...] = ()
        self._syncs_since = 0

    @property
    def instance_id(self) -> str:
        """group.instance.id; empty for a dynamic member."""
        settings = self._session.settings
        return settings.group_instance_id or (self._session.name if settings.static_membership else "")

    @property
    def strategy(self) -> str:
        return self._session.settings.partition_assignment_strategy

    @property
    def is_cooperative(self) -> bool:
        """Whether partitions are kept during a rebalance."""
        return self.strategy == "cooperative_sticky"

    def ask(self, request: Request, purpose: str, timeout: int = 0) -> bool:
        """Send the request to the coordinator. False: the coordinator is still being looked up."""
        coordinator = self._session.coordinator("GROUP", self.group)
        if coordinator:
            self._session.ask(coordinator, request, "consumer", purpose, timeout)
        return bool(coordinator)

    # ------------------------------------------------------------ joining

    def join(self, owned: tuple[TopicPartition, ...]) -> None:
        """Send JoinGroup, which is answered when every member has joined. It is repeated until then: an answer may be
        lost, and a second copy changes nothing for the coordinator."""
        settings = self._session.settings
        remembered = (owned or self._remembered) if self.strategy in REMEMBERING else ()
        subscription = Subscription(self.topics, remembered, self.generation, settings.client_rack)
        request = JoinGroupRequest(
            "",
            0,
            self.group,
            self.member_id,
            self.instance_id,
            settings.session_timeout,
            settings.max_poll_interval,
            (GroupProtocol(self.strategy, subscription),),
        )
        if self.ask(request, "join"):
            self.state = "joining"
            self.is_asking = True
            self.must_join = False

    def refused(self, is_for_now: bool) -> None:
        """JoinGroup or SyncGroup has failed, so the member joins again.

        A coordinator with too few replicas in sync begins a generation for each round of joins, and then cannot store
        its assignment. Kafka's client sleeps after such an error (AbstractCoordinator.joinGroupIfNeeded).
        """
        self.state = "joining"
        self.is_asking = False
        self.must_join = True
        if is_for_now and (backoff := self._session.settings.rejoin_backoff):
            self.is_backing_off = True
            self._session.timer("consumer rejoin", backoff)

    @property
    def is_join_due(self) -> bool:
        """Whether to send JoinGroup now."""
        return self.must_join and not self.is_asking and not self.is_backing_off

    def has_missed_one(self, response: JoinGroupResponse) -> bool:
        """Whether a generation has passed without this member's knowledge.

        A late copy of an old JoinGroup may have stood for it there. That copy did not claim its partitions, so others
        may have read them since. A group without a leader uses the consumer protocol, whose epochs may leap.
        """
        return bool(response.leader) and response.generation > self.generation + 1

    def joined(self, response: JoinGroupResponse) -> None:
        """A generation has begun. If this member leads the group, it assigns the partitions."""
        self.member_id = response.member_id
        self.generation = response.generation
        self.leads = response.leader == response.member_id
        assignments: tuple[MemberAssignment, ...] = ()
        if self.leads and response.members:
            self.counted = self._count(response)
            if not response.skip_assignment:
                assignments = assign(response.protocol, response.members, self.counted)
        self.state = "syncing"
        self._syncs_since = self._session.now
        names = self.group, self.generation, self.member_id, self.instance_id
        self.is_asking = self.ask(SyncGroupRequest("", 0, *names, assignments), "sync")
        self.must_join = not self.is_asking

    def repeat_sync(self, request: Request) -> bool:
        """Send an unanswered SyncGroup again if the group's leader may still be in a batch. Return whether it was sent.

        Kafka's request timeout of 30 s outlasts such a batch, but one that is sized for lost packets does not. Joining
        again would start another rebalance, and a busy cooperative group would never finish one.
        """
        settings = self._session.settings
        may_wait = self.is_cooperative and not settings.keep_connections
        is_recent = self._session.now - self._syncs_since < settings.session_timeout
        return may_wait and is_recent and self.state == "syncing" and self.ask(request, "sync")

    def defer(self, response: JoinGroupResponse | SyncGroupResponse) -> None:
        """Keep a response for the application's next poll.

        Kafka's heartbeat thread is off between JoinGroup and its response, so a batch that outlasts the session timeout
        at that point ends the membership. After SyncGroup the heartbeats continue.
        """
        self.deferred = response
        self.is_asking = False
        if isinstance(response, JoinGroupResponse):
            self.must_join = True
        else:
            self.state = "stable"
            self._session.timer("consumer heartbeat", self._session.settings.heartbeat_interval)

    def _count(self, response: JoinGroupResponse) -> tuple[TopicCount, ...]:
        topics = dict.fromkeys(topic for member in response.members for topic in member.subscription.topics)
        for topic in topics:
            self._session.want(topic)
        if response.skip_assignment:
            owned = [partition.topic for partition in response.assigned]
            return tuple(TopicCount(topic, owned.count(topic)) for topic in sorted(topics))
        return tuple(TopicCount(topic, len(self._session.partitions(topic))) for topic in sorted(topics))

    def topics_have_changed(self) -> bool:
        """Whether this member leads the group and a topic has other partitions than those with an owner. Topics without
        metadata do not count."""
        session = self._session
        seen = (count for count in self.counted if session.has_heard_of(count.topic))
        return (
            self.leads
            and self.state == "stable"
            and any(len(session.partitions(count.topic)) != count.partitions for count in seen)
        )

    def remember(self, partitions: tuple[TopicPartition, ...]) -> None:
        """Remember the assignment, for a sticky assignor."""
        self._remembered = partitions

    # ------------------------------------------------------------ staying and leaving

    def heartbeat(self) -> None:
        self.ask(HeartbeatRequest("", 0, self.group, self.generation, self.member_id, self.instance_id), "heartbeat")

    def leave(self) -> None:
        """Send LeaveGroup. A static member does not: it may come back (KIP-345)."""
        if self.member_id and not self.instance_id:
            self.ask(LeaveGroupRequest("", 0, self.group, self.member_id, ""), "leave")

    def forget(self) -> None:
        """End this membership, and ignore the answers to its requests.

        An assignment that is still on its way would make the next membership read partitions that were just given back,
        from before the last commit.
        """
        self._session.withdraw("consumer", ("join", "sync", "heartbeat", "offsets"))
        self.member_id = ""
        self.generation = -1
        self._remembered = ()
        self.state = ""
        self.is_asking = False
        self.deferred = None
