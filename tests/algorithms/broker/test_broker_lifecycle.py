"""A broker's life: its boot, its heartbeats, and its controlled shutdown (KIP-631)."""

from __future__ import annotations

import pytest
from helpers.broker.talk import NODES, ORDERS, Talk, batch, leading, sent, timers
from helpers.raft.server_talk import is_behind

from algorithms.broker.errors import Error
from algorithms.broker.machine import CONTROLLER_RETRY, BrokerMachine
from algorithms.broker.messages import (
    AdministrationResponse,
    BrokerHeartbeatRequest,
    BrokerHeartbeatResponse,
    BrokerRegistrationResponse,
    MetadataQuorum,
    ShutDownRequest,
)
from algorithms.broker.metadata import RegisterBrokerRecord
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.storage import Checkpoint, CleanShutdown
from algorithms.lives import Life
from algorithms.machine import (
    Answer,
    Append,
    Asked,
    Cell,
    Effect,
    Erase,
    Failed,
    Journal,
    Ok,
    Save,
    Saved,
    Send,
    SetTimer,
    Started,
    Terminate,
    Torn,
)
from algorithms.raft.messages import AppendEntries, RequestVote, RequestVoteResponse


def boot(saved: Saved) -> list[Effect]:
    return BrokerMachine("n1", NODES, BrokerSettings()).handle(Started(saved), 0)


def shut_down(talk: Talk) -> list[Effect]:
    """c1 asks the broker to stop, and the controller lets it."""
    talk.hear("c1", ShutDownRequest("c1.1", 1))
    return talk.hear("n1", BrokerHeartbeatResponse(talk.state.client_id, 1, should_shut_down=True))


def test_the_number_of_a_life_is_saved_before_anything_else() -> None:
    assert boot(Saved((Cell("life", Life(4)),)))[0] == Save("life", Life(5))


def test_a_torn_last_batch_is_dropped_from_the_disk_too() -> None:
    checkpoint = Cell("checkpoint orders-0", Checkpoint(ORDERS, 0, 0, ()))
    journal = Journal("log orders-0", 1, (batch("a", epoch=0), Torn()))
    assert Append("log orders-0", 2, (), sync=False) in boot(Saved((checkpoint,), (journal,)))


def test_the_mark_of_a_clean_shutdown_is_on_disk_before_the_answer() -> None:
    mark, answer = shut_down(Talk())[-2:]
    assert mark == Save("clean shutdown", CleanShutdown(1))
    assert answer == Send("c1", AdministrationResponse("c1.1", 1))


def registration(effects):
    (request,) = [each.message for each in effects if isinstance(each, Send)]
    return request


def with_a_controller():
    """n1 knows that n2 is the active controller."""
    talk = Talk()
    talk.hear("n2", MetadataQuorum(AppendEntries(1, "n2", 0, 0, (), 0, 1)))
    return talk


def test_the_mark_of_a_clean_shutdown_counts_for_one_boot() -> None:
    effects = boot(Saved((Cell("clean shutdown", CleanShutdown(1)),)))
    assert registration(effects).is_clean
    assert is_behind(effects, Send, Erase)
    assert not registration(boot(Saved())).is_clean


@pytest.mark.parametrize(
    ("name", "racks", "rack"),
    [("n2", (), ""), ("n2", ("a", "b", "c"), "b"), ("n2", ("n2=c", "n1=a"), "c"), ("n9", ("a", "b", "c"), "")],
)
def test_a_broker_registers_with_its_rack(name, racks, rack):
    effects = BrokerMachine(name, NODES, BrokerSettings(racks=racks)).handle(Started(), 0)
    assert registration(effects).rack == rack


def test_a_registration_is_repeated_to_other_voters_until_the_controller_answers() -> None:
    talk = Talk()
    asked = [each.target for _ in NODES for each in talk.fire("controller 1") if isinstance(each, Send)]
    assert sorted(asked) == list(NODES)
    refused = talk.hear("n2", BrokerRegistrationResponse("n1.1", 1, Error.NOT_CONTROLLER))
    assert timers(refused) == {"controller 1": CONTROLLER_RETRY}
    assert "heartbeat" in timers(talk.hear("n3", BrokerRegistrationResponse("n1.1", 1, broker_epoch=9)))
    assert talk.fire("controller 1") == []


def test_a_heartbeat_goes_to_the_controller_if_one_is_known() -> None:
    assert sent(with_a_controller().fire("heartbeat"), "n2") == [BrokerHeartbeatRequest("n1.1", 2, "n1", 1, 0)]
    assert [type(each) for each in Talk().fire("heartbeat")] == [SetTimer]


def test_a_broker_is_fenced_as_the_controller_says_and_a_refusal_says_nothing() -> None:
    talk = Talk()
    talk.hear("n2", BrokerHeartbeatResponse("n1.1", 2, is_fenced=False))
    talk.hear("n2", BrokerHeartbeatResponse("n1.1", 3, Error.NOT_CONTROLLER))
    assert not talk.state.is_fenced
    talk.hear("n2", BrokerHeartbeatResponse("n1.1", 4, is_fenced=True))
    assert talk.state.is_fenced


@pytest.mark.parametrize("cells", [(), (Cell("clean shutdown", CleanShutdown(1)),)], ids=["crashed", "clean"])
def test_an_unregistered_broker_ends_at_once_and_hides_no_crash_from_the_controller(cells):
    machine = BrokerMachine("n1", NODES, BrokerSettings())
    machine.handle(Started(Saved(cells)), 0)
    effects = machine.handle(Asked(7, Terminate()), 0)
    assert Answer(7, Ok()) in effects
    assert [effect.cell for effect in effects if isinstance(effect, Save)] == [cell.name for cell in cells]


def test_a_running_broker_asks_to_shut_down_at_once_and_only_once():
    talk = with_a_controller()
    assert [each.want_shut_down for each in sent(talk.hear("c1", ShutDownRequest("c1.1", 1)), "n2")] == [True]
    assert talk.hear("c1", ShutDownRequest("c1.1", 2)) == []


def test_a_broker_that_has_stopped_serves_nobody_and_sends_no_heartbeat() -> None:
    talk = leading()
    shut_down(talk)
    assert talk.produce("a") == []
    assert talk.fire("heartbeat") == []
    assert talk.fire("isr") == []
    assert talk.hear("n2", BrokerHeartbeatResponse("n1.1", 2, should_shut_down=True)) == []


def test_a_broker_that_has_stopped_still_confirms_that_and_votes_on_the_metadata() -> None:
    talk = Talk()
    shut_down(talk)
    assert sent(talk.hear("c1", ShutDownRequest("c1.1", 2)), "c1") == [AdministrationResponse("c1.1", 2)]
    vote = sent(talk.hear("n2", MetadataQuorum(RequestVote(1, "n2", 0, 0))), "n2")
    assert vote == [MetadataQuorum(RequestVoteResponse(1, True))]


def test_a_broker_agrees_to_end_only_when_it_has_stopped() -> None:
    talk = Talk()
    assert not any(isinstance(each, Answer) for each in talk.machine.handle(Asked(7, Terminate()), 0))
    assert Answer(7, Ok()) in talk.hear("n2", BrokerHeartbeatResponse("n1.1", 2, should_shut_down=True))


def test_a_broker_takes_no_other_command() -> None:
    (answer,) = Talk().machine.handle(Asked(7, ShutDownRequest("c1.1", 1)), 0)
    assert isinstance(answer.result, Failed)


def test_a_broker_takes_no_role_before_its_metadata_include_this_life() -> None:
    talk = Talk()
    talk.state.broker_epoch = 9
    talk.topic()
    talk.partition()
    assert talk.state.replicas == {}
    talk.decide(RegisterBrokerRecord("n1", 2, ""))
    assert talk.replica.leading is not None


def test_a_broker_campaigns_for_the_metadata_when_the_timer_of_its_quorum_runs_out() -> None:
    assert sent(Talk().fire("metadata election"), "n2") == [MetadataQuorum(RequestVote(1, "n1", 0, 0, pre_vote=True))]


@pytest.mark.parametrize(
    ("timer", "wait"),
    [
        ("checkpoint", 500_000),
        ("isr", 1_500_000),
        ("retention", 1_500_000),
        ("metadata election", 150_000),
        ("controller 1", 300_000),
    ],
)
def test_a_boot_sets_the_timers_that_set_themselves_again(timer, wait):
    assert timers(boot(Saved()))[timer] == wait
    assert timers(Talk().fire(timer))[timer] == wait


def test_a_request_is_repeated_to_the_controller_as_soon_as_one_is_known() -> None:
    talk = with_a_controller()
    assert [len(sent(talk.fire("controller 1"), "n2")) for _ in range(2)] == [1, 1]


def test_a_broker_that_is_to_end_asks_to_shut_down_and_saves_its_checkpoints_before_the_mark() -> None:
    talk = leading()
    talk.produce("a")
    talk.machine.handle(Asked(7, Terminate()), 0)
    assert talk.state.is_shutting_down
    effects = talk.hear("n2", BrokerHeartbeatResponse("n1.1", 2, should_shut_down=True))
    assert [each.cell for each in effects if isinstance(each, Save)] == ["checkpoint orders-0", "clean shutdown"]
