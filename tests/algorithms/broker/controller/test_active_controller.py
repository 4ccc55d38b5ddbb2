"""The active controller: when it decides, when it answers, and when it gives its role up (KIP-631)."""

import pytest
from helpers.broker.controller_talk import Active
from helpers.broker.talk import NODES, ORDERS, SECOND, sent, timers
from helpers.raft.server_talk import cites

from algorithms.broker import rules
from algorithms.broker.controller import active
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AdministrationResponse,
    AllocateProducerIdsRequest,
    AlterPartitionRequest,
    BrokerHeartbeatRequest,
    BrokerHeartbeatResponse,
    BrokerRegistrationRequest,
    CreateTopicsRequest,
    DeleteTopicsRequest,
    MetadataQuorum,
    ShutDownRequest,
)
from algorithms.broker.metadata import BrokerRegistrationChangeRecord
from algorithms.broker.topics import TopicConfig
from algorithms.machine import Answer, Asked, Ok, Terminate
from algorithms.raft.messages import AppendEntries, AppendEntriesResponse, LogSaved, TimeoutNow
from algorithms.replicated.messages import ChangeConfiguration

CREATE = CreateTopicsRequest("c1.1", 1, "orders", 1, 3)
DELETE = DeleteTopicsRequest("c1.1", 2, "orders")
SESSION = 900_000


def errors(effects, target="c1"):
    return [each.error for each in sent(effects, target) if not isinstance(each, MetadataQuorum)]


def beat(talk, name, broker_epoch=None):
    epoch = broker_epoch or talk.state.image.brokers[name].broker_epoch
    return talk.hear(name, BrokerHeartbeatRequest(f"{name}.1", 1, name, epoch, 99))


def tick(talk, now, heard=NODES):
    """The controller's timer runs out, just after heartbeats of these brokers. Its decisions are committed."""
    talk.at(now)
    for name in heard:
        beat(talk, name)
    talk.fire("controller")
    talk.commit()


def fence(talk, name):
    talk.decide(BrokerRegistrationChangeRecord(name, 0, is_fenced=True, is_shutting_down=False))


def depose(talk):
    return talk.hear("n2", MetadataQuorum(AppendEntries(2, "n2", 0, 0, (), 0, 1)))


def test_a_controller_is_active_as_soon_as_the_first_entry_of_its_term_is_applied():
    talk = Active(is_settled=False)
    assert sent(talk.hear("c1", DELETE), "c1") == [AdministrationResponse("c1.1", 2, Error.NOT_CONTROLLER, hint="n1")]
    talk.commit()
    assert errors(talk.hear("c1", DELETE)) == [Error.UNKNOWN_TOPIC_OR_PARTITION]


@pytest.mark.parametrize(
    "asked",
    [
        BrokerHeartbeatRequest("n3.1", 4, "n3", 5, 0),
        BrokerRegistrationRequest("n3.1", 4, "n3", 1, ""),
        AlterPartitionRequest("n3.1", 4, "n3", 5, ()),
        AllocateProducerIdsRequest("n3.1", 4, "n3", 5),
    ],
)
def test_a_deposed_controller_names_its_successor_in_the_response_that_belongs_to_the_request(asked):
    talk = Active()
    depose(talk)
    (response,) = sent(talk.hear("n3", asked), "n3")
    assert type(response).__name__ == type(asked).__name__.replace("Request", "Response")
    assert (response.correlation_id, response.error, response.hint) == (4, Error.NOT_CONTROLLER, "n2")


def test_a_decision_is_answered_when_it_is_committed_and_the_next_one_builds_on_it():
    talk = Active()
    assert errors(talk.hear("c1", CREATE)) == []
    assert errors(talk.hear("c1", DELETE)) == []
    assert sent(talk.commit(), "c1") == [AdministrationResponse("c1.1", 1)]
    assert "orders" in talk.state.image.topics
    assert sent(talk.commit(), "c1") == [AdministrationResponse("c1.1", 2)]
    assert "orders" not in talk.state.image.topics


def test_a_deposed_controller_refuses_what_waits_and_says_nothing_of_what_it_has_proposed():
    talk = Active()
    talk.hear("c1", CREATE)
    talk.hear("c1", DELETE)
    assert sent(depose(talk), "c1") == [AdministrationResponse("c1.1", 2, Error.NOT_CONTROLLER, hint="n2")]
    assert talk.fire("controller") == []


def test_a_routine_heartbeat_does_not_wait_for_the_draft():
    talk = Active()
    talk.hear("c1", CREATE)
    assert sent(beat(talk, "n2"), "n2") == [BrokerHeartbeatResponse("n2.1", 1, is_caught_up=True, is_fenced=False)]


def test_a_late_copy_of_a_request_that_has_succeeded_does_not_undo_a_later_one():
    talk = Active()
    for request in (CREATE, DELETE):
        talk.hear("c1", request)
        talk.commit()
    assert errors(talk.hear("c1", CREATE)) == [Error.NONE]
    assert not talk.state.active.deciding


def test_a_copy_of_a_request_that_was_refused_is_tried_again():
    talk = Active()
    talk.hear("c1", DELETE)
    talk.hear("c1", CREATE)
    talk.commit()
    talk.hear("c1", DELETE)
    assert errors(talk.commit()) == [Error.NONE]


def test_only_the_latest_requests_are_recognised(monkeypatch):
    monkeypatch.setattr(active, "REMEMBERED", 1)
    talk = Active()
    for request in (CREATE, DELETE):
        talk.hear("c1", request)
        talk.commit()
    assert list(talk.state.active.carried_out) == [DELETE]


def test_a_copy_of_a_brokers_request_is_decided_anew():
    talk = Active()
    firsts = []
    for _ in range(2):
        talk.hear("n9", AllocateProducerIdsRequest("n3.1", 4, "n3", 5))
        firsts += [each.first for each in sent(talk.commit(), "n9")]
    assert firsts == [0, 1_000]


def test_a_new_node_becomes_a_learner_of_the_metadata_once():
    talk = Active()
    for name in ("n4", "n4", "n2"):
        talk.hear(name, BrokerRegistrationRequest(f"{name}.2", 1, name, 2, ""))
    assert talk.state.raft.configuration.learners == ("n4",)


# ---------------------------------------------------------------- silent brokers


def test_a_broker_is_fenced_when_it_was_silent_for_longer_than_its_session():
    talk = Active()
    tick(talk, SESSION, heard=("n1", "n2"))
    assert talk.state.image.active_brokers() == NODES
    tick(talk, SESSION + 1, heard=())
    assert talk.state.image.active_brokers() == ("n1", "n2")


def test_a_fenced_broker_is_not_fenced_again():
    talk = Active()
    tick(talk, SECOND, heard=("n1", "n2"))
    talk.fire("controller")
    assert not talk.state.active.deciding


def test_a_heartbeat_of_an_earlier_life_does_not_keep_a_broker_from_being_fenced():
    talk = Active()
    assert errors(beat(talk.at(SESSION), "n3", broker_epoch=4), "n3") == [Error.STALE_BROKER_EPOCH]
    tick(talk, SECOND, heard=("n1", "n2"))
    assert not talk.state.image.is_active("n3")


def test_the_heartbeat_that_unfences_a_broker_begins_its_session():
    talk = Active()
    tick(talk, SECOND, heard=("n1", "n2"))
    beat(talk, "n3")
    talk.commit()
    tick(talk, SECOND + SESSION, heard=())
    assert talk.state.image.is_active("n3")


def test_a_new_controller_gives_every_broker_a_whole_session():
    talk = Active(is_settled=False)
    talk.at(5 * SECOND).commit()
    tick(talk, 5 * SECOND + SESSION, heard=())
    assert talk.state.image.active_brokers() == NODES


def test_the_only_controller_fences_nobody_until_the_tick_after_a_stall():
    talk = Active(controllers=1)
    talk.at(SECOND).hear("c1", DELETE)
    tick(talk, SECOND, heard=())
    assert talk.state.image.active_brokers() == NODES
    tick(talk, SECOND + talk.state.settings.broker_heartbeat_interval, heard=("n1",))
    assert talk.state.image.active_brokers() == ("n1",)


# ---------------------------------------------------------------- what it does by itself


@pytest.mark.parametrize(("is_enabled", "leader"), [(True, "n1"), (False, "n2")])
def test_partitions_return_to_their_preferred_leaders_at_the_interval(is_enabled, leader):
    talk = Active(auto_leader_rebalance_enable=is_enabled, leader_imbalance_check_interval=SECOND)
    talk.topic()
    talk.partition(leader="n2")
    tick(talk, SECOND - 1)
    assert talk.replica.leader == "n2"
    tick(talk, SECOND)
    assert talk.replica.leader == leader


def test_the_initial_topics_are_created_once_even_if_they_are_deleted():
    talk = Active(initial_topics=("orders",))
    tick(talk, 0)
    assert talk.state.image.partitions[ORDERS].replicas == NODES
    talk.hear("c1", DELETE)
    talk.commit()
    tick(talk, 1)
    assert talk.state.image.topics == {}


def test_the_initial_topics_wait_for_a_missing_broker_for_two_sessions():
    talk = Active(initial_topics=("orders",), default_replication_factor=2)
    fence(talk, "n3")
    tick(talk, 2 * SESSION, heard=("n1", "n2"))
    assert talk.state.image.topics == {}
    tick(talk, 2 * SESSION + 1, heard=())
    assert talk.state.image.partitions[ORDERS].replicas == ("n1", "n2")


def test_with_too_few_brokers_only_a_request_for_another_topic_brings_the_initial_ones():
    talk = Active(initial_topics=("first",))
    fence(talk, "n3")
    tick(talk, 3 * SESSION, heard=("n1", "n2"))
    assert talk.state.image.topics == {}
    talk.hear("c1", CREATE)
    talk.commit()
    assert list(talk.state.image.topics) == ["first", "orders"]


# ---------------------------------------------------------------- handing over


def stopped():
    talk = Active()
    talk.hear("c1", ShutDownRequest("c1.1", 1))
    talk.hear("n1", BrokerHeartbeatResponse(talk.state.client_id, 1, should_shut_down=True))
    return talk


def successors(talk):
    """The voters that the next tick tells to take over."""
    effects = talk.fire("controller")
    return [name for name in ("n2", "n3", "n4") if MetadataQuorum(TimeoutNow(1)) in sent(effects, name)]


def test_a_controller_that_was_shut_down_finishes_its_draft_and_then_hands_over_once():
    talk = stopped()
    talk.hear("c1", CREATE)
    assert not cites(talk.fire("controller"), rules.HAND_OVER)
    talk.commit()
    assert cites(talk.fire("controller"), rules.HAND_OVER)
    assert not cites(talk.fire("controller"), rules.HAND_OVER)


def test_a_controller_that_hands_over_begins_no_draft():
    talk = stopped()
    assert successors(talk) == ["n2"]
    talk.hear("c1", CREATE)
    assert not talk.state.active.deciding


def test_the_successor_is_the_voter_with_the_longest_log():
    talk = stopped()
    talk.hear("c1", CREATE)
    talk.hear("n3", MetadataQuorum(AppendEntriesResponse(1, True, 2, 1)))
    talk.hear("n1", MetadataQuorum(LogSaved(1, 2)))
    assert successors(talk) == ["n3"]


def test_a_fenced_an_unknown_or_an_unreachable_voter_is_no_successor():
    talk = stopped()
    fence(talk, "n2")
    assert successors(talk) == ["n3"]

    talk = stopped()
    del talk.state.image.brokers["n2"]
    assert successors(talk) == ["n3"]

    talk = stopped()
    talk.state.raft.leading.progress["n2"].unheard = 2
    assert successors(talk) == ["n3"]


def test_a_controller_with_only_a_learner_to_turn_to_stays():
    talk = stopped()
    talk.hear("n4", BrokerRegistrationRequest("n4.1", 1, "n4", 1, ""))
    talk.commit()
    talk.decide(BrokerRegistrationChangeRecord("n4", 0, is_fenced=False, is_shutting_down=False))
    for name in ("n2", "n3"):
        fence(talk, name)
    assert not cites(talk.fire("controller"), rules.HAND_OVER)


def test_a_controller_that_has_stopped_agrees_to_end_only_when_another_one_is_active():
    talk = stopped()
    assert Answer(7, Ok()) not in talk.machine.handle(Asked(7, Terminate()), 0)
    assert Answer(7, Ok()) in depose(talk)


def test_a_controller_ticks_twice_in_a_heartbeat_interval_from_its_activation_on():
    talk = Active(is_settled=False)
    assert timers(talk.commit())["controller"] == timers(talk.fire("controller"))["controller"] == 100_000


def test_a_draft_is_sent_to_the_other_voters_and_explained():
    effects = Active().hear("c1", CREATE)
    assert [type(each.message) for each in sent(effects, "n2")] == [AppendEntries]
    assert cites(effects, rules.CREATE_TOPIC)


def test_the_next_look_for_preferred_leaders_comes_a_whole_interval_later():
    talk = Active(leader_imbalance_check_interval=SECOND)
    tick(talk, SECOND)
    talk.topic()
    talk.partition(leader="n2")
    tick(talk, 2 * SECOND - 1)
    assert talk.replica.leader == "n2"


def test_at_that_interval_a_topic_that_now_allows_it_gets_an_unclean_election():
    talk = Active(leader_imbalance_check_interval=SECOND)
    fence(talk, "n3")
    talk.topic(TopicConfig(unclean_leader_election_enable=True))
    talk.partition(leader="", isr=("n3",))
    tick(talk, SECOND, heard=("n1", "n2"))
    assert talk.replica.leader == "n1"


def test_a_new_node_is_not_admitted_while_the_voters_are_being_changed():
    talk = Active()
    talk.hear("c1", MetadataQuorum(ChangeConfiguration(1, ("n1", "n2"), force=True)))
    talk.hear("n4", BrokerRegistrationRequest("n4.1", 1, "n4", 1, ""))
    assert talk.state.raft.configuration.learners == ()
