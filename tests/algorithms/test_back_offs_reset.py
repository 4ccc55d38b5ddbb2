"""A wait that has grown during one outage is short again in the next."""

from helpers.ring import client_talk

from algorithms.broker.client.without_tcp import ConnectedSession
from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.errors import Error
from algorithms.broker.messages.data import MetadataResponse, PartitionMetadata, TopicMetadata
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Received, SetTimer, TimerFired
from algorithms.replicated.client_settings import LogClientSettings
from algorithms.replicated.messages import Connected
from algorithms.replicated.without_tcp import RoundRobinClient
from algorithms.ring.messages import ClientAck
from algorithms.units import SECOND
from algorithms.without_tcp import ConnectionReset

ATTEMPTS = 4


def wait_in(effects, timer):
    """The time to which the timer was last set."""
    return [each.longest for each in effects if isinstance(each, SetTimer) and each.name == timer][-1]


def assert_begins_anew(first, second):
    """Each argument has the waits of one outage."""
    assert first[0] < first[-1]
    assert second == first


def kafka_session():
    return ConnectedSession("c1", ("n1",), BrokerClientSettings(retry_backoff_max=60 * SECOND))


def test_a_kafka_client_reconnects_soon_after_a_connection_that_worked():
    session = kafka_session()

    def outage():
        for _ in range(ATTEMPTS):
            session.reset("n1")
            yield wait_in(session.effects, "session reconnect n1")
            session.on_timer("session reconnect n1")
            session.is_ready("n1")

    session.is_ready("n1")
    first = list(outage())
    session.connected("n1")
    assert_begins_anew(first, list(outage()))


def waits_for_metadata(session, leader_epoch):
    partition = PartitionMetadata(TopicPartition("t", 0), Error.NONE, "n1", leader_epoch, ("n1",), ("n1",))
    response = MetadataResponse("c1", 1, Error.NONE, topics=(TopicMetadata("t", Error.NONE, (partition,)),))
    for _ in range(ATTEMPTS):
        session.take_metadata(response)
        yield wait_in(session.effects, "session quiet")


def test_a_kafka_client_asks_for_metadata_soon_after_it_has_learnt_of_a_new_leader():
    session = kafka_session()
    first = list(waits_for_metadata(session, leader_epoch=1))
    assert_begins_anew(first, list(waits_for_metadata(session, leader_epoch=2)))


def test_a_kafka_client_asks_for_metadata_soon_when_it_needs_another_topic():
    session = kafka_session()
    first = list(waits_for_metadata(session, leader_epoch=1))
    session.want("other")
    assert_begins_anew(first, list(waits_for_metadata(session, leader_epoch=1)))


def test_an_etcd_client_reconnects_soon_after_a_connection_that_worked():
    client = RoundRobinClient("c1", ("n1",), LogClientSettings())

    def outage():
        events = [Received("n1", ConnectionReset()), *[TimerFired("reconnect n1")] * ATTEMPTS]
        return [wait_in(client.handle(event, 0), "reconnect n1") for event in events]

    first = outage()
    client.handle(Received("n1", Connected(("n1",))), 0)
    assert_begins_anew(first, outage())


def test_a_ring_client_pings_soon_after_the_node_was_up_again():
    client = client_talk.client(("n1",), avoid_down_nodes=True)

    def outage(request):
        client_talk.ask(client, client_talk.GET, request)
        timers = [f"try {request}", *["ping n1"] * ATTEMPTS]
        return [wait_in(client_talk.fire(client, timer), "ping n1") for timer in timers]

    first = outage(1)
    client.handle(Received("n1", ClientAck()), 0)
    assert_begins_anew(first, outage(2))
