"""The world performs effects and carries out faults."""

from __future__ import annotations

import pickle
from functools import partial

import pytest
from helpers.toys import MS, Seen, Toy, Word, heard, losses, tell, toys, watched

from algorithms.machine import Failed, Ok, Received, Unknown
from nodes.faults import (
    Calm,
    Cut,
    Deafen,
    DelayMessage,
    DeliverMessage,
    DoubleMessage,
    Drift,
    DropMessage,
    FailDisk,
    Fault,
    FireTimer,
    HealLink,
    Hold,
    HoldMessage,
    Kill,
    Lose,
    Mute,
    OfKind,
    Partition,
    Pause,
    PostponeTimer,
    Release,
    Restart,
    Resume,
    Skew,
    Slow,
    SlowNode,
    StartService,
    StopService,
    When,
)
from nodes.observation import Booted, Injected
from nodes.world import MachineFailed, World


def test_a_message_arrives_after_the_links_latency() -> None:
    world = toys()
    tell(world, "n1", "send")
    world.run_until(10_000)
    assert heard(world, "n2") == ("1000 n1 hello",)


def test_time_stands_at_the_limit_when_everything_before_it_has_happened() -> None:
    world = toys()
    world.run_until(5_000)
    assert world.now == 5_000


def test_the_result_of_a_request_has_its_id() -> None:
    world = toys()
    request = tell(world, "n1", "send")
    world.run_until(10)
    assert world.woken == [request]
    assert world.outcomes == {request: Ok("send")}


def test_a_message_to_a_node_that_is_down_is_lost_when_it_arrives() -> None:
    world = toys()
    watch = watched(world)
    tell(world, "n1", "send")
    world.inject(Kill("n2"))
    world.run_until(5_000)
    assert losses(watch) == [(1_000, "the node is down")]


def test_a_cut_loses_packets_in_one_direction_even_those_under_way() -> None:
    world = toys()
    watch = watched(world)
    tell(world, "n1", "send")
    world.run_until(500)
    world.inject(Cut("n1", "n2"))
    tell(world, "n1", "send")
    world.run_until(600)
    assert losses(watch) == [(500, "the link was cut"), (500, "the link is cut")]
    assert not world.network.blocked("n2", "n1")


def test_a_held_link_keeps_packets_back_until_it_is_released() -> None:
    world = toys()
    tell(world, "n1", "send", 1)
    world.run_until(500)
    world.inject(Hold("n1", "n2"))
    tell(world, "n1", "send", 2)
    world.run_until(5_000)
    assert [packet.message for packet in world.held] == [Word("hello", 1), Word("hello", 2)]
    assert heard(world, "n2") == ()
    world.inject(Release("n1", "n2"))
    world.run_until(5_000)
    assert heard(world, "n2") == ("5000 n1 hello", "5000 n1 hello")


def test_what_was_held_is_lost_with_the_link_and_arrives_when_it_heals() -> None:
    world = toys()
    watch = watched(world)
    for fault in (HealLink, Cut):
        world.inject(Hold("n1", "n2"))
        tell(world, "n1", "send")
        world.run_until(world.now + 1)
        world.inject(fault("n1", "n2"))
        world.run_until(world.now)
    assert losses(watch) == [(2, "the link was cut")]
    assert heard(world, "n2") == ("1 n1 hello",)


def test_a_fault_of_one_kind_of_message_leaves_the_others_alone() -> None:
    world = toys()
    world.inject(OfKind("Word", Lose("n1", "n2", 1.0)))
    world.inject(OfKind("Sentence", Cut("n2", "n3")))
    tell(world, "n1", "send")
    tell(world, "n2", "send")
    world.run_until(5_000)
    assert (heard(world, "n2"), heard(world, "n3")) == ((), ("1000 n2 hello",))


@pytest.mark.parametrize(
    ("faults", "arrivals"),
    [
        ([DeliverMessage(1)], ("200", "1000")),
        ([DropMessage(1)], ("1000",)),
        ([DoubleMessage(1)], ("1000", "1000", "1000")),
        ([DelayMessage(1, 300)], ("1000", "1300")),
        ([HoldMessage(1)], ("1000",)),
        ([HoldMessage(1), DeliverMessage(1)], ("200", "1000")),
        ([DropMessage(9)], ("1000", "1000")),
    ],
)
def test_a_single_message_has_its_own_fate(faults: list[Fault], arrivals: tuple[str, ...]) -> None:
    world = toys()
    tell(world, "n1", "send")
    tell(world, "n1", "send")
    world.run_until(200)
    for fault in faults:
        world.inject(fault)
    world.run_until(5_000)
    assert heard(world, "n2") == tuple(f"{at} n1 hello" for at in arrivals)


def test_a_timer_runs_out_early_or_late() -> None:
    world = toys()
    for name in world.names:
        tell(world, name, "timer", 1_000)
    world.run_until(200)
    world.inject(FireTimer("n1", "toy", "alarm"))
    world.inject(PostponeTimer("n2", "toy", "alarm", 500))
    world.inject(FireTimer("n3", "toy", "no such timer"))
    world.run_until(5_000)
    assert [heard(world, name) for name in world.names] == [
        ("200 timer alarm",),
        ("1500 timer alarm",),
        ("1000 timer alarm",),
    ]


@pytest.mark.parametrize(
    ("trigger", "what", "at"), [("saves", "cell", 0), ("sends", "Word", 0), ("syncs", "Word", 500)]
)
def test_a_node_dies_before_or_after_its_disk_has_synced_but_before_it_says_so(
    trigger: str, what: str, at: int
) -> None:
    world = toys(sync_latency=500)
    watch = watched(world)
    world.inject(When("n1", trigger, what, (Kill("n1"),)))
    tell(world, "n1", "save")
    world.run_until(5_000)
    assert watch[-1] == Injected(at, Kill("n1"))
    assert heard(world, "n2") == ()


@pytest.mark.parametrize(("always", "times"), [(False, 1), (True, 3)])
def test_a_point_is_reached_once_or_every_time(always: bool, times: int) -> None:
    world = toys()
    watch = watched(world)
    world.inject(When("n2", "receives", "Word", (Restart("n2"),), always))
    for _ in range(3):
        tell(world, "n1", "send")
        world.run_until(world.now + 2_000)
    assert sum(isinstance(each, Injected) and each.fault == Restart("n2") for each in watch) == times
    world.inject(Calm())
    tell(world, "n1", "send")
    world.run_until(world.now + 2_000)
    assert world.node("n2").life == 1 + times


def test_a_mute_node_hears_and_a_deaf_one_is_heard() -> None:
    world = toys()
    world.inject(Mute("n2"))
    world.inject(Deafen("n1"))
    for name in world.names:
        tell(world, name, "send")
    world.run_until(5_000)
    assert [heard(world, name) for name in world.names] == [(), ("1000 n1 hello",), ()]


def test_a_stopped_service_loses_its_timers_and_packets_and_starts_from_its_disk() -> None:
    world = World(1, MS)
    for name in ("n1", "n2"):
        world.add_node(name, {"first": partial(Toy, "n2"), "second": partial(Toy, "n2")}, sync_latency=0)
    world.start()
    watch = watched(world)
    for service in ("first", "second"):
        world.ask("n2", service, Word("cache", 7))
        world.ask("n2", service, Word("timer", 500))
        world.ask("n1", service, Word("send"))
    world.run_until(10)
    world.inject(StopService("n2", "first"))
    world.run_until(5_000)
    assert world.view("n2", "first") is None
    assert losses(watch)[-1] == (1_000, "the node has no such service")
    world.inject(StartService("n2", "first"))
    first, second = world.view("n2", "first"), world.view("n2", "second")
    assert isinstance(first, Seen)
    assert isinstance(second, Seen)
    assert (first.saved.cell("cell"), first.heard) == (Word("x", 7), ())
    assert second.heard[-2:] == ("500 timer alarm", "1000 n1 hello")


def test_a_healed_link_does_not_wait_for_lost_packets() -> None:
    world = toys()
    world.inject(Slow("n1", "n2", 60_000))
    tell(world, "n1", "send")
    world.run_until(10)
    world.inject(Cut("n1", "n2"))
    world.inject(HealLink("n1", "n2"))
    tell(world, "n1", "send")
    world.run_until(5_000)
    assert heard(world, "n2") == ("1010 n1 hello",)


def test_a_link_keeps_order_when_it_becomes_faster() -> None:
    world = toys()
    world.inject(Slow("n1", "n2", 60_000))
    tell(world, "n1", "save")
    world.run_until(10)
    world.inject(Slow("n1", "n2", 0))
    tell(world, "n1", "send")
    world.run_until(100_000)
    assert heard(world, "n2") == ("1010 n1 saved", "1010 n1 hello")


def test_messages_to_oneself_keep_order_when_turns_become_shorter() -> None:
    world = World(1, MS)
    world.add_node("n1", {"toy": partial(Toy, "n1")}, sync_latency=100, service_time=5_000)
    world.start()
    world.run_until(5_000)
    tell(world, "n1", "save")
    world.run_until(5_200)
    world.inject(SlowNode("n1", 0))
    tell(world, "n1", "send")
    world.run_until(50_000)
    assert heard(world, "n1") == ("5200 n1 saved", "5200 n1 hello")


def test_a_partition_loses_packets_under_way() -> None:
    world = toys()
    watch = watched(world)
    tell(world, "n1", "send")
    world.run_until(500)
    world.inject(Partition((("n1",), ("n2", "n3"))))
    assert losses(watch) == [(world.now, "the network was partitioned")]


def test_a_paused_process_handles_its_inbox_when_it_resumes() -> None:
    world = toys()
    world.inject(Pause("n2"))
    tell(world, "n2", "timer", 300)
    tell(world, "n1", "send")
    world.run_until(5_000)
    assert heard(world, "n2") == ()
    world.inject(Resume("n2"))
    while world.step():
        pass
    assert heard(world, "n2") == ("5000 n1 hello", "5300 timer alarm")


def test_the_inbox_of_a_paused_process_is_lost_in_a_crash() -> None:
    world = toys()
    world.inject(Pause("n2"))
    watch = watched(world)
    request = tell(world, "n2", "send")
    tell(world, "n1", "send")
    world.run_until(5_000)
    world.inject(Kill("n2"))
    assert losses(watch) == [(5_000, "the node went down")]
    assert world.outcomes[request] == Failed("n2 went down")
    world.inject(Restart("n2"))
    world.run_until(10_000)
    assert heard(world, "n2") == ()


def test_a_crash_in_the_middle_of_the_inbox_loses_the_rest_of_it() -> None:
    world = toys()
    world.inject(Pause("n1"))
    requests = [tell(world, "n1", word) for word in ("send", "save", "send")]
    world.inject(FailDisk("n1"))
    world.run_until(100)
    world.inject(Resume("n1"))
    world.run_until(100)
    outcomes = [world.outcomes[request] for request in requests]
    assert outcomes == [Ok("send"), Unknown("n1 went down"), Failed("n1 went down")]


def test_a_busy_processor_makes_messages_queue_up() -> None:
    world = toys(service_time=400)
    for _ in range(3):
        tell(world, "n1", "send")
    while world.step():
        pass
    assert heard(world, "n2") == ("1800 n1 hello", "2200 n1 hello", "2600 n1 hello")


def test_a_slow_node_takes_longer_for_each_turn() -> None:
    world = toys()
    world.inject(SlowNode("n1", 5_000))
    tell(world, "n1", "send")
    tell(world, "n1", "send")
    while world.step():
        pass
    assert heard(world, "n2") == ("6000 n1 hello", "11000 n1 hello")


def test_a_timer_runs_by_the_nodes_own_clock() -> None:
    world = toys()
    world.inject(Skew("n1", 50_000, monotonic=True))
    world.inject(Skew("n2", 50_000))
    world.inject(Drift("n2", 1_000_000))
    tell(world, "n1", "timer", 300)
    tell(world, "n2", "timer", 300)
    while world.step():
        pass
    assert heard(world, "n1") == ("50300 timer alarm",)
    assert heard(world, "n2") == ("300 timer alarm",)
    assert world.now == 300


def test_a_timer_that_is_reset_fires_once_at_its_new_time() -> None:
    world = toys()
    tell(world, "n1", "timer", 300)
    world.run_until(200)
    tell(world, "n1", "timer", 500)
    while world.step():
        pass
    assert heard(world, "n1") == ("700 timer alarm",)


def test_a_timer_can_be_reset_to_an_earlier_time() -> None:
    world = toys()
    tell(world, "n1", "timer", 900)
    tell(world, "n1", "timer", 100)
    while world.step():
        pass
    assert heard(world, "n1") == ("100 timer alarm",)


@pytest.mark.parametrize(
    ("word", "fires"), [("timer", ("100700 timer alarm",)), ("cancel", ()), ("send", ("100000 timer alarm",))]
)
def test_a_timer_that_ran_out_during_a_pause_can_still_be_reset_or_cancelled(word: str, fires: tuple[str, ...]) -> None:
    world = toys()
    tell(world, "n1", "timer", 300)
    world.run_until(100)
    world.inject(Pause("n1"))
    tell(world, "n1", word, 700)
    world.run_until(100_000)
    world.inject(Resume("n1"))
    world.run_until(200_000)
    assert heard(world, "n1") == fires


def test_a_running_timer_keeps_its_length_when_the_clock_starts_to_drift() -> None:
    world = toys()
    tell(world, "n1", "timer", 300)
    world.run_until(100)
    world.inject(Drift("n1", 1_000_000))
    world.run_until(1_000)
    assert heard(world, "n1") == ("500 timer alarm",)


def test_a_timer_ends_with_its_life() -> None:
    world = toys()
    tell(world, "n1", "timer", 300)
    world.run_until(0)
    world.inject(Restart("n1"))
    while world.step():
        pass
    assert heard(world, "n1") == ()


def test_a_message_to_oneself_ends_with_its_life() -> None:
    world = World(1)
    world.add_node("n1", {"toy": partial(Toy, "n1")}, service_time=5_000)
    world.start()
    watch = watched(world)
    tell(world, "n1", "send")
    world.run_until(6_000)
    world.inject(Restart("n1"))
    while world.step():
        pass
    assert heard(world, "n1") == ()
    assert losses(watch) == [(6_000, "the node went down")]


def test_a_request_to_a_node_that_is_down_fails() -> None:
    world = toys()
    world.inject(Kill("n1"))
    request = tell(world, "n1", "send")
    world.run_until(0)
    assert world.outcomes == {request: Failed("n1 is down")}


def test_calm_ends_all_faults() -> None:
    world = toys()
    world.inject(Cut("n1", "n2"))
    world.inject(Kill("n2"))
    world.inject(Pause("n3"))
    world.inject(Calm())
    assert all(node.up and not node.paused for node in world.nodes.values())
    assert all(link.plain for link in world.network.links())


def test_observers_see_a_fault_before_its_effects() -> None:
    world = toys()
    watch = watched(world)
    world.inject(Restart("n1"))
    assert watch[:2] == [Injected(0, Restart("n1")), Booted(0, "n1", 2)]
    world.remove_observer(watch)
    world.inject(Kill("n1"))
    assert len(watch) == 3


def test_the_error_of_a_failed_machine_has_seed_time_node_and_last_items() -> None:
    world = toys(seed=99)
    tell(world, "n1", "send")
    tell(world, "n1", "dance")
    with pytest.raises(MachineFailed, match=r"n1 failed at 0.000000 s \(seed 99\).*A toy does not know dance"):
        world.run_until(0)


def test_a_pickled_world_continues_with_the_same_history() -> None:
    world = toys(seed=3, sync_latency=200, service_time=10)
    for node in world.names:
        tell(world, node, "tick")
    while world.now < 50_000:
        world.step()
    copy = pickle.loads(pickle.dumps(world))
    watches = []
    for each in (world, copy):
        watches.append(watched(each))
        while each.now < 200_000:
            each.step()
    assert watches[0] == watches[1]
    assert Received("n1", Word("tick")) in watches[0].turns("n2")
