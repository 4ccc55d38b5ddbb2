"""The client as a whole: restarts, its view, and what it knows of the brokers."""

from __future__ import annotations

import pickle

import pytest
from helpers.broker.client_talk import SERVERS, Talk, ready, record

from algorithms.broker.client.machine import BrokerClient, BrokerClientSettings
from algorithms.broker.commands import CommitOffsets, Consume, DeleteTopic, Poll, StopConsuming, Transact
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    DeleteTopicsRequest,
    FindCoordinatorRequest,
    FindCoordinatorResponse,
    MetadataRequest,
    MetadataResponse,
    ProduceRequest,
)
from algorithms.lives import Life
from algorithms.machine import Asked, Cell, Invoke, Save, Saved, Started, TimerFired


def test_the_number_of_a_boot_is_on_disk_before_it_is_used() -> None:
    machine = BrokerClient("c1", ("n1",), BrokerClientSettings())
    assert machine.handle(Started(Saved((Cell("life", Life(4)),))), 0) == [Save("life", Life(5))]
    assert machine.view().client_id == "c1.5"


def test_an_unknown_command_is_a_bug() -> None:
    with pytest.raises(AssertionError, match="a consumer polls by itself"):
        Talk().turn(Asked(1, Poll("g")))
    with pytest.raises(AssertionError, match="before it started"):
        BrokerClient("c1", ("n1",), BrokerClientSettings()).handle(Asked(1, DeleteTopic("t")), 0)


def test_it_can_be_pickled_at_any_time_and_continues() -> None:
    talk = ready()
    talk.ask(2, record())
    talk.ask(3, DeleteTopic("old"))
    talk.machine = pickle.loads(pickle.dumps(talk.machine))
    talk.produced(talk.take(ProduceRequest), offset=1)
    assert 2 in talk.answers
    assert talk.has(DeleteTopicsRequest)


def test_its_view_counts_outcomes_and_open_requests() -> None:
    talk = ready()
    talk.ask(2, record(value="x" * 2_000_000))
    talk.ask(3, record())
    view = talk.machine.view()
    assert (view.producer_id, view.producer_epoch, view.transaction) == (7, 0, "")
    assert (view.done, view.failed, view.unknown) == (1, 1, 0)
    assert (view.in_flight, view.buffered, view.produced_records) == (1, 0, 1)


def test_old_metadata_are_refreshed() -> None:
    talk = ready()
    assert not talk.has(MetadataRequest)
    talk.fire("session age")
    assert (talk.now, talk.has(MetadataRequest)) == (30_000_000, True)


def test_the_next_metadata_request_avoids_a_silent_broker() -> None:
    talk = Talk()
    talk.ask(1, record())
    first, request = talk.take_from(MetadataRequest)
    talk.silence(request)
    assert talk.take_from(MetadataRequest)[0] != first


def test_a_missing_coordinator_is_looked_up_again_after_a_backoff() -> None:
    talk = Talk(transactional_id="app")
    talk.ask(1, Transact(()))
    talk.answer(talk.take(FindCoordinatorRequest), FindCoordinatorResponse)
    assert not talk.has(FindCoordinatorRequest)
    talk.fire("session coordinators")
    assert talk.has(FindCoordinatorRequest)


def deployed(saved, **settings):
    """The effects of a client's boot."""
    return BrokerClient("c1", SERVERS, BrokerClientSettings(**settings)).handle(Started(saved), 0)


def consumes(effects):
    return [each.command for each in effects if isinstance(each, Invoke)]


@pytest.mark.parametrize(
    ("last", "expected"),
    [
        (None, [Consume(("orders",), "g")]),
        (Consume(("other",), "h"), [Consume(("other",), "h")]),
        (StopConsuming(), []),
    ],
)
def test_a_deployed_consumer_does_what_it_was_told_last_or_else_what_its_settings_say(last, expected):
    saved = Saved((Cell("subscription", last),) if last else ())
    assert consumes(deployed(saved, group_id="g", subscribe=("orders",))) == expected


def test_a_deployed_consumer_without_topics_waits_for_a_command() -> None:
    assert consumes(deployed(Saved(), group_id="g")) == []


@pytest.mark.parametrize("command", [Consume(("orders",), "g"), StopConsuming(), CommitOffsets("g")])
@pytest.mark.parametrize("group_id", ["g", ""])
def test_only_a_deployed_consumer_saves_a_command_and_only_one_that_starts_or_stops_it(group_id, command):
    is_saved = Save("subscription", command) in Talk(group_id=group_id).ask(1, command)
    assert is_saved is (bool(group_id) and not isinstance(command, CommitOffsets))


def test_a_deployed_consumer_that_has_given_up_tries_again_later() -> None:
    talk = Talk(group_id="g", subscribe=("orders",))
    assert "subscription" not in talk.timers
    talk.now = 2 * talk.machine.session.settings.request_timeout
    talk.metadata(leaders=())
    due = talk.timers["subscription"]
    talk.ask(1, CommitOffsets("g"), wait=5)
    assert talk.timers["subscription"] == due
    assert consumes(talk.fire("subscription")) == [Consume(("orders",), "g")]


def test_a_deployed_consumer_that_runs_is_not_started_again() -> None:
    assert Talk(group_id="g", subscribe=("orders",)).turn(TimerFired("subscription")) == []


def test_the_metadata_of_a_broker_that_is_not_ready_change_nothing_and_are_requested_again() -> None:
    talk = ready()
    talk.fire("session age")
    talk.answer(talk.take(MetadataRequest), MetadataResponse, error=Error.BROKER_NOT_AVAILABLE)
    assert talk.machine.session.controller == "n1"
    talk.fire("session refresh")
    assert talk.has(MetadataRequest)


def test_the_timer_of_a_request_that_was_answered_does_nothing() -> None:
    assert ready().turn(TimerFired("request 1")) == []


def test_a_topic_with_an_id_is_forgotten_when_the_metadata_say_that_it_does_not_exist() -> None:
    talk = Talk()
    talk.ask(1, record())
    talk.metadata(topic_id=4)
    talk.fire("session age")
    talk.metadata(leaders=())
    assert talk.machine.session.partitions("orders") == ()
