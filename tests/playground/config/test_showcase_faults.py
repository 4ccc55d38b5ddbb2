"""Whom each system of the default cluster serves under each basic fault, once it has had time to react.

The table follows the systems' own documents:

- The ring (Dynamo 4.6) takes a write wherever any W = 2 nodes work together, also in a minority.
- Raft (section 2 of its paper), Paxos ("Paxos Made Simple", 2.2) and the keeper (ZooKeeper's administrator's guide)
  serve those who reach a majority.
- A partition of the brokers (Kafka's "Replication") takes a write with acks=all while two of its three replicas are in
  sync. Its set of in-sync replicas shrinks only where a majority of the controllers is.
"""

import pytest
from helpers.tiers import cases

from playground.cluster.session import Session
from playground.config.default_cluster import APPLICATION, showcase
from playground.meters.recorder.live import LiveRecorder
from playground.narration.live.monitor import Monitor

SECOND = 1_000_000
ALL, SOME, LARGE_SIDE, SOME_ON_LARGE_SIDE, NOBODY = "all", "some", "large side", "some on large side", "nobody"

TABLE = [
    # The fault; the ring; Raft, Paxos and the keeper; the brokers.
    ("kill follower(raft)", ALL, ALL, ALL),
    ("kill leader(raft)", ALL, ALL, ALL),
    ("pause leader(raft)", ALL, ALL, ALL),
    ("isolate leader(raft)", ALL, ALL, ALL),
    ("kill n1 n2", ALL, ALL, SOME),
    ("partition n1 n2 app2 | rest app1", ALL, LARGE_SIDE, SOME_ON_LARGE_SIDE),
    ("kill n1 n2 n3", ALL, NOBODY, NOBODY),
    ("kill n1 n2 n3 n4", NOBODY, NOBODY, NOBODY),
]


def started():
    session = Session(showcase(), 1)
    session.run_until(SECOND)
    return session


def done(session, service):
    return [session.world.view(client, service).done for client in APPLICATION]


def who_is_served(session, monitor, service, before):
    """`ALL` means at once, too: in the last second no request was slow, overdue or failed."""
    (last_second,) = monitor.served(service, 1, SECOND)
    large, small = (now - then for now, then in zip(done(session, service), before, strict=True))
    if not large:
        return "small side" if small else NOBODY
    if small:
        return SOME if last_second.slow or last_second.failed or last_second.waiting else ALL
    return LARGE_SIDE if large >= session.spec.work(service).rate - 1 else SOME_ON_LARGE_SIDE


@pytest.mark.parametrize(("fault", "ring", "majority", "broker"), cases(slow=TABLE))
def test_each_system_serves_those_whom_its_documents_promise(fault, ring, majority, broker):
    session = started()
    monitor = Monitor(LiveRecorder.unchecked(session))
    session.do(fault)
    session.run_until(4 * SECOND)
    before = {service: done(session, service) for service in monitor.services}
    session.run_until(5 * SECOND - 1)
    found = {service: who_is_served(session, monitor, service, before[service]) for service in monitor.services}
    assert found == {"ring": ring, "raft": majority, "paxos": majority, "keeper": majority, "broker": broker}


@pytest.mark.slow
def test_a_node_of_the_ring_that_returns_coordinates_requests_again():
    session = started()
    session.do("kill n5")
    session.run_until(2 * SECOND)
    session.do("restart n5")
    session.run_until(3 * SECOND + SECOND // 2)
    assert session.world.view("n5", "ring").coordinated > 0
