"""The settings with which a server follows Cassandra's rules."""

from __future__ import annotations

import pytest
from helpers.ring.quorum_talk import (
    FIRST,
    HOMES,
    NEW,
    SECOND,
    THIRD,
    coordinator,
    dead,
    number,
    read,
    response,
    silence,
    to,
    write,
)
from helpers.ring.server_talk import fired, live_until, sent, timers, told

from algorithms.machine import Send
from algorithms.ring.hints import Hint
from algorithms.ring.messages import ClientPing, Fetch, Ping, Status, Store
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import first_ring, placement
from algorithms.units import MS
from algorithms.without_tcp import ConnectionReset


def strict(**settings):
    return RingSettings(sloppy_quorum=False, **settings)


@pytest.mark.parametrize("suspects_are_alive", [False, True])
def test_a_suspect_is_asked_until_it_counts_as_dead(suspects_are_alive):
    machine = coordinator(strict(suspects_are_alive=suspects_are_alive))
    told(machine, "n0", Ping(1, 1, "", (Status(FIRST, "suspected", 9), Status(SECOND, "suspected", 9))))
    assert to(write(machine), Store) == (list(HOMES) if suspects_are_alive else [])
    dead(machine, FIRST, SECOND)
    assert response(read(machine)).error == "UnavailableException"


def test_a_read_asks_a_quorum_with_its_own_node_first_and_the_others_later():
    machine = coordinator(strict(speculative_retry=10 * MS, read_timeout=5_000 * MS), name=THIRD)
    effects = read(machine)
    timer = f"op {number(effects)}"
    assert to(effects, Fetch) == [THIRD, FIRST]
    assert timers(effects)[timer] == (10 * MS, 10 * MS)
    effects = silence(machine, number(effects), now=10 * MS)
    assert to(effects, Fetch) == [SECOND]
    assert timers(effects)[timer] == (4_990 * MS, 4_990 * MS)


def test_without_a_replica_timeout_a_hint_waits_for_the_timeout_of_the_write():
    effects = write(coordinator(strict(replica_timeout=0, operation_timeout=2_000 * MS)))
    assert timers(effects)[f"op {number(effects)}"] == (2_000 * MS, 2_000 * MS)


def hint_for_first(machine, key, now):
    live_until(machine, now * MS)
    machine.state.hints.put(Hint(FIRST, key, NEW, counted=False), now * MS)


def delivered(machine, now):
    """The keys of the hints that a round sends."""
    return [store.key for _, store in sent(fired(machine, "hints", now * MS), Store)]


def test_a_hint_is_flushed_and_its_file_closed_before_a_round_sends_it():
    machine = coordinator(strict(hint_files=True))
    hint_for_first(machine, "a", 100)
    assert delivered(machine, 500) == []
    fired(machine, "flush", 700 * MS)
    assert [delivered(machine, 1_000), delivered(machine, 1_500)] == [[], ["a"]]


def test_a_delivery_takes_the_open_file_along_but_not_the_buffer():
    machine = coordinator(strict(hint_files=True))
    hint_for_first(machine, "closed", 100)
    fired(machine, "flush", 200 * MS)
    delivered(machine, 500)
    hint_for_first(machine, "open", 600)
    fired(machine, "flush", 700 * MS)
    hint_for_first(machine, "buffered", 900)
    assert delivered(machine, 1_000) == ["closed", "open"]


@pytest.mark.parametrize("resets", [False, True])
def test_the_end_of_a_process_resets_the_connections_of_its_clients(resets):
    machine = coordinator(strict(kill_resets_connections=resets))
    write(machine)
    told(machine, "c2", ClientPing())
    expected = [Send("c1", ConnectionReset()), Send("c2", ConnectionReset())]
    assert machine.reset_connections_at_exit() == (expected if resets else [])


@pytest.mark.parametrize(("n", "zones"), [(4, "ababab"), (5, "aaaabc"), (3, "aabbcc"), (2, "aabbcc"), (4, "aaaaab")])
def test_replicas_are_the_first_node_of_each_rack_and_then_the_nearest(n, zones):
    zone_of = {f"n{place}": zone for place, zone in enumerate(zones, 1)}
    entries = tuple(map("=".join, zone_of.items()))
    settings = RingSettings(n=n, virtual_nodes=16, zones=entries, rack_repeats=True)
    ring = placement(first_ring(tuple(zone_of), settings).members, settings)
    for range_number in range(len(ring.bounds)):
        nodes = list(ring.clockwise(range_number))
        firsts = {zone_of[node]: node for node in reversed(nodes)}.values()
        expected = sorted(nodes, key=lambda node: node not in firsts)[:n]
        assert set(ring.preference_list_at(range_number, n)) == set(expected)
        assert sorted(ring.walk(range_number)) == sorted(nodes)
