"""A fault that is lifted leaves nothing behind that keeps the world slow."""

from random import Random

import pytest
from helpers.toys import Word, heard, tell, toys
from msgspec.msgpack import encode

from nodes.faults import (
    Calm,
    Constant,
    Delay,
    Drift,
    Heal,
    HealLink,
    Hold,
    Limit,
    OfKind,
    Reorder,
    Slow,
    SlowDisk,
    SlowNode,
    Uniform,
)
from nodes.observation import Turn

MS = 1_000
SECOND = 1_000_000
SIZE = len(encode(Word("hello", 1)))
ONE_A_SECOND = Limit("n1", "n2", SIZE)
LONG = 20 * SECOND


def arrivals(world):
    """A list that fills with the time and number of each message that n2 takes."""
    taken = []

    def observe(observation):
        if type(observation) is Turn and observation.node == "n2" and hasattr(observation.event, "message"):
            taken.append((observation.at, observation.event.message.number))

    world.add_observer(observe)
    return taken


def sending(fault, count=3, **options):
    """The world half a second after n1 has sent `count` messages under this fault, and what n2 takes."""
    world = toys(**options)
    taken = arrivals(world)
    world.inject(fault)
    for number in range(count):
        tell(world, "n1", "send", number)
    world.run_until(500 * MS)
    return world, taken


@pytest.mark.parametrize(
    ("fault", "end"),
    [
        (ONE_A_SECOND, Limit("n1", "n2", 0)),
        (ONE_A_SECOND, HealLink("n1", "n2")),
        (ONE_A_SECOND, Heal()),
        (ONE_A_SECOND, Calm()),
        (OfKind("Word", ONE_A_SECOND), OfKind("Word", Limit("n1", "n2", 0))),
        (OfKind("Word", ONE_A_SECOND), Heal()),
        (Slow("n1", "n2", LONG), Slow("n1", "n2", 0)),
        (Slow("n1", "n2", LONG), Calm()),
        (Delay("n1", "n2", Constant(LONG)), Delay("n1", "n2", None)),
        (SlowNode("n1", LONG), SlowNode("n1", None)),
        (SlowNode("n1", LONG), Calm()),
    ],
    ids=str,
)
def test_waiting_packets_arrive_within_one_latency_of_the_end_and_before_new_ones(fault, end):
    world, taken = sending(fault)
    assert taken == []
    world.inject(end)
    tell(world, "n1", "send", 3)
    world.run_until(501 * MS)
    assert [number for _, number in taken] == [0, 1, 2, 3]


OUT_OF_LINE = [Reorder("n1", "n2", 1.0, 1_000 * SECOND), OfKind("Word", Slow("n1", "n2", LONG))]


@pytest.mark.parametrize("fault", OUT_OF_LINE, ids=str)
def test_packets_that_were_singled_out_stay_as_late_as_they_were_and_hold_up_no_other(fault):
    undisturbed, planned = sending(fault)
    undisturbed.run_until(1_001 * SECOND)

    world, taken = sending(fault)
    world.inject(Heal())
    tell(world, "n1", "send", 3)
    world.run_until(1_001 * SECOND)
    assert taken == [(501 * MS, 3), *planned]


@pytest.mark.parametrize("fault", OUT_OF_LINE, ids=str)
def test_over_tcp_such_packets_would_hold_up_the_others_and_so_arrive_at_the_end_of_their_fault(fault):
    world = toys()
    world.network.link("n1", "n2").tcp = True
    taken = arrivals(world)
    world.inject(fault)
    tell(world, "n1", "send", 0)
    world.run_until(500 * MS)
    world.inject(Heal())
    tell(world, "n1", "send", 1)
    world.run_until(501 * MS)
    assert [number for _, number in taken] == [0, 1]


@pytest.mark.parametrize(
    ("bandwidth", "departures"),
    [(2 * SIZE, (750, 1_250, 1_750, 2_250)), (SIZE, (1_000, 2_000, 3_000, 4_000))],
)
def test_a_queue_drains_at_the_new_bandwidth_and_a_new_packet_waits_behind_it(bandwidth, departures):
    """Half of the first packet has left when the limit changes."""
    world, taken = sending(ONE_A_SECOND)
    world.inject(Limit("n1", "n2", bandwidth))
    tell(world, "n1", "send", 3)
    world.run_until(LONG)
    assert taken == [(leaves * MS + MS, number) for number, leaves in enumerate(departures)]


def test_a_lower_limit_slows_the_waiting_packets_down():
    world, taken = sending(Limit("n1", "n2", 2 * SIZE))
    world.inject(ONE_A_SECOND)
    world.run_until(LONG)
    assert taken == [(501 * MS, 0), (1_501 * MS, 1), (2_501 * MS, 2)]


def test_the_end_of_a_delay_leaves_the_queue_of_a_limit_alone():
    world = toys()
    taken = arrivals(world)
    world.inject(ONE_A_SECOND)
    world.inject(Slow("n1", "n2", LONG))
    for number in range(2):
        tell(world, "n1", "send", number)
    world.run_until(500 * MS)
    world.inject(Slow("n1", "n2", 0))
    world.run_until(LONG)
    assert taken == [(1_001 * MS, 0), (2_001 * MS, 1)]


@pytest.mark.parametrize("fault", [ONE_A_SECOND, Slow("n1", "n2", LONG)], ids=str)
def test_packets_that_were_held_keep_no_later_one_waiting(fault):
    world, taken = sending(fault)
    world.inject(Hold("n1", "n2"))
    world.inject(Heal())
    tell(world, "n1", "send", 3)
    world.run_until(501 * MS)
    assert [number for _, number in taken] == [0, 1, 2, 3]


@pytest.mark.parametrize("delay", [510 * MS, SECOND, LONG])
@pytest.mark.parametrize("extra_left", [0, 5 * MS])
def test_a_delay_of_any_length_ends_with_its_fault(delay, extra_left):
    world, taken = sending(Slow("n1", "n2", delay), count=1)
    world.inject(Slow("n1", "n2", extra_left))
    world.run_until(2 * LONG)
    assert taken == [(501 * MS + extra_left, 0)]


@pytest.mark.parametrize("seed", range(30))
def test_no_change_of_speed_loses_or_reorders_a_packet_and_none_outlasts_the_healing(seed):
    chance = Random(seed)
    world = toys(seed, Uniform(MS, 3 * MS), shuffle=chance.random() < 0.5)
    taken = arrivals(world)
    world.inject(ONE_A_SECOND)
    for number in range(60):
        if chance.random() < 0.3:
            limit = Limit("n1", "n2", chance.choice((0, SIZE, 7 * SIZE, 500 * SIZE)))
            world.inject(chance.choice((limit, limit, Slow("n1", "n2", chance.choice((0, 100 * MS, LONG))), Heal())))
        tell(world, "n1", "send", number)
        world.run_until(world.now + chance.randrange(1, 200 * MS))
    world.inject(Heal())
    world.run_until(world.now + 3 * MS)
    assert [number for _, number in taken] == list(range(60))


@pytest.mark.parametrize("latency", [1_100 * MS, LONG])
@pytest.mark.parametrize("end", [SlowDisk("n1", None), Calm()], ids=str)
def test_a_slow_sync_ends_at_the_usual_speed(end, latency):
    world = toys(sync_latency=MS)
    world.inject(SlowDisk("n1", latency))
    tell(world, "n1", "save")
    world.run_until(SECOND)
    world.inject(end)
    world.run_until(LONG)
    assert heard(world, "n2") == (f"{SECOND + 2 * MS} n1 saved",)


@pytest.mark.parametrize("end", [Drift("n1", 0), Calm()], ids=str)
def test_a_timer_that_a_slow_clock_has_stretched_fires_when_that_clock_has_counted_its_time(end):
    world = toys()
    world.inject(Drift("n1", -750_000))
    world.run_until(4 * MS)
    tell(world, "n1", "timer", 5 * SECOND)
    world.run_until(4 * SECOND)
    world.inject(end)
    world.run_until(LONG)
    assert heard(world, "n1") == (f"{MS + 5 * SECOND} timer alarm",)


def test_a_timer_from_before_a_drift_does_not_fire_early():
    world = toys()
    tell(world, "n1", "timer", LONG)
    world.run_until(0)
    world.inject(Drift("n1", -750_000))
    world.run_until(SECOND)
    world.inject(Calm())
    world.run_until(LONG - 1)
    assert heard(world, "n1") == ()
