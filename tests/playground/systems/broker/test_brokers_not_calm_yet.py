"""Brokers have not settled while some lack the newest metadata or one has just crashed."""

from __future__ import annotations

from playground.cluster.session import Session
from playground.systems.broker.lookup import leading_replicas, newest_image
from playground.systems.broker.state.settling import unrest


def unrests(session: Session, upto: int) -> list[str]:
    """Every sentence up to this time (us), checked five times a millisecond."""
    found: dict[str, None] = {}
    while session.world.now < upto:
        session.run_until(session.world.now + 200)
        found[unrest(session.world, "broker")] = None
    return list(found)


def test_a_broker_that_does_not_know_a_partition_yet_is_unrest(brokers: Session) -> None:
    brokers.do("topic create more --partitions 1 --replicas 3")
    found = unrests(brokers, 2_500_000)
    assert any(each.endswith("does not know more/0 yet") for each in found)
    assert unrest(brokers.world, "broker") == ""


def test_a_broker_that_is_down_but_not_fenced_yet_is_unrest(brokers: Session) -> None:
    image = newest_image(brokers.world, "broker")
    assert image is not None
    follower = next(iter(image.partitions.values())).replicas[-1]
    brokers.do(f"kill {follower}")
    assert unrest(brokers.world, "broker") == f"{follower} is down"


def test_a_leader_with_an_outdated_high_watermark_is_unrest(brokers: Session) -> None:
    leader = next(iter(leading_replicas(brokers.world, "broker", "orders").values()))  # type: ignore[union-attr]
    leader.high_watermark -= 1
    assert unrest(brokers.world, "broker").endswith("does not know yet that all of orders/0 is committed")
