"""How long members of a group had no partitions."""

from __future__ import annotations

import pytest

from playground.cluster.session import Session
from playground.systems.broker.narration.ledger import BrokerLedger

pytestmark = pytest.mark.slow

SECOND = 1_000_000


def ledger(session: Session) -> BrokerLedger:
    found = session.ledgers["broker"]
    assert isinstance(found, BrokerLedger)
    return found


def done(session: Session, *lines: str) -> None:
    for line in lines:
        session.do(line)
        session.run_until(session.world.now + 2 * SECOND)


def test_a_group_without_members_has_no_stopped_time(brokers: Session) -> None:
    assert ledger(brokers).stopped("g") is None
    done(brokers, "group g add c1 orders")
    assert ledger(brokers).stopped("g") == 0


def test_a_rebalance_stops_a_member_that_had_partitions(brokers: Session) -> None:
    done(brokers, "group g add c1 orders", "group g add c2")
    stopped = ledger(brokers).stopped("g")
    assert stopped is not None
    assert 0 < stopped < SECOND


def test_a_member_that_never_had_partitions_does_not_count(brokers: Session) -> None:
    done(brokers, "group g add c1 orders", "group g add c2", "group g add c3")
    before = ledger(brokers).stopped("g")
    brokers.run_until(brokers.world.now + 5 * SECOND)
    assert ledger(brokers).stopped("g") == before


def test_a_member_that_crashed_or_left_does_not_count(brokers: Session) -> None:
    done(brokers, "group g add c1 orders", "group g add c2")
    done(brokers, "kill c1", "group g remove c2")
    before = ledger(brokers).stopped("g")
    brokers.run_until(brokers.world.now + 5 * SECOND)
    assert ledger(brokers).stopped("g") == before
