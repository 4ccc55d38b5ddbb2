"""A consumer that takes few records with each poll gets more time to settle."""

from __future__ import annotations

import pytest

from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.settings import BrokerSettings
from algorithms.units import SECOND
from playground.cluster.session import Session
from playground.model.spec import ServiceSpec, Spec
from playground.systems.broker.state.settling import repair_time


@pytest.mark.parametrize(("max_poll_records", "polls"), [(1, 4), (500, 0)])
def test_each_full_poll_of_the_backlog_may_wait_for_a_heartbeat(max_poll_records: int, polls: int) -> None:
    client = BrokerClientSettings(max_poll_records=max_poll_records, enable_auto_commit=False)
    service = ServiceSpec("broker", "broker", BrokerSettings(initial_topics=("orders",)), client)
    session = Session(Spec(clients=("c1",), services=(service,)), 1)
    session.run_until(SECOND)
    for command in (*(f"produce orders k v{each}" for each in range(4)), "group g add c1 orders"):
        session.do(command)
    session.run_until(2 * SECOND)
    assert repair_time(session.world, "broker") == polls * client.heartbeat_interval
