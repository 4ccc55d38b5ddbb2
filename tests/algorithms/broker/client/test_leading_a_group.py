"""The leader of a group notices new partitions of its topics and has them assigned (KIP-62, KIP-814)."""

from __future__ import annotations

import pytest
from helpers.broker.client_talk import Talk, partition

from algorithms.broker.commands import Consume
from algorithms.broker.messages import (
    HeartbeatRequest,
    JoinGroupRequest,
    JoinGroupResponse,
    SyncGroupRequest,
    SyncGroupResponse,
)
from algorithms.broker.messages.group import JoinedMember, Subscription

ALONE = (JoinedMember("i1", "c1", Subscription(("orders",))),)


def joining(leaders: tuple[str, ...]) -> Talk:
    """A static member that waits for the answer to its JoinGroup. It knows a partition for each of `leaders`."""
    talk = Talk(static_membership=True)
    talk.ask(1, Consume(("orders",), "g"))
    talk.metadata(leaders)
    talk.coordinator()
    return talk


def joined(talk: Talk, **fields: object) -> list[int]:
    """It becomes the leader of generation 5. Returns how many partitions it assigns to each member."""
    answer = {"generation": 5, "protocol": "range", "leader": "i1", "member_id": "i1", "members": ALONE}
    talk.answer(talk.take(JoinGroupRequest), JoinGroupResponse, **answer, **fields)
    return [len(each.partitions) for each in talk.requests[-1][1].assignments]  # type: ignore[attr-defined]


def synced(talk: Talk, *numbers: int) -> None:
    """It gets these partitions."""
    request = talk.take(SyncGroupRequest)
    talk.answer(request, SyncGroupResponse, protocol="range", partitions=tuple(partition(each) for each in numbers))


def refresh(talk: Talk, leaders: tuple[str, ...]) -> None:
    """It refreshes its metadata, which now have a partition for each of `leaders`."""
    talk.fire("session age")
    talk.metadata(leaders)


def test_a_leader_whose_topic_grows_joins_again() -> None:
    talk = joining(("n1",))
    assert joined(talk) == [1]
    synced(talk, 0)
    refresh(talk, ("n1",))
    assert not talk.has(JoinGroupRequest)
    refresh(talk, ("n1", "n2"))
    assert talk.has(JoinGroupRequest)


def test_a_leader_whose_topic_grows_while_it_assigns_joins_again() -> None:
    talk = joining(("n1",))
    joined(talk)
    refresh(talk, ("n1", "n2"))
    synced(talk, 0)
    assert talk.has(JoinGroupRequest)


@pytest.mark.parametrize(("known", "again"), [(("n1",), False), (("n1", "n2"), True)])
def test_a_static_leader_that_returns_joins_again_if_its_topic_has_grown(known: tuple[str, ...], again: bool) -> None:
    talk = joining(known)
    assert joined(talk, skip_assignment=True, assigned=(partition(0),)) == []
    synced(talk, 0)
    assert talk.has(JoinGroupRequest) == again


def test_a_static_leader_that_returns_still_watches_its_topic() -> None:
    """KAFKA-13435."""
    talk = joining(("n1",))
    joined(talk, skip_assignment=True, assigned=(partition(0),))
    synced(talk, 0)
    refresh(talk, ("n1", "n2"))
    assert talk.has(JoinGroupRequest)
    assert not talk.has(HeartbeatRequest)


def test_a_member_that_has_led_an_earlier_generation_leaves_a_grown_topic_to_the_present_leader() -> None:
    talk = Talk()
    talk.ask(1, Consume(("orders",), "g"))
    members = (JoinedMember("m", "", Subscription(("orders",))),)
    leads = {"generation": 4, "protocol": "range", "leader": "m", "member_id": "m", "members": members}
    talk.answer(talk.until(JoinGroupRequest), JoinGroupResponse, **leads)
    talk.serve(talk.until(HeartbeatRequest))
    talk.serve(talk.until(SyncGroupRequest))
    talk.fire("session age")
    talk.metadata(leaders=("n1", "n2"))
    assert talk.machine.consumer.state_word == "stable"
