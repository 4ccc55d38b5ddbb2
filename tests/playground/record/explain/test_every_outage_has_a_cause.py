"""Every fault of the script language, on every production system, leaves no outage without a cause."""

from functools import cache
from itertools import product

import pytest
from helpers.measured import figures_after, lean_scenario, scenario_of
from helpers.tiers import cases

from algorithms.units import MS, SECOND
from playground.language.faults import DESCRIPTIONS
from playground.model.catalogue import BUILT_IN
from playground.runner.run import Run
from playground.system_api.registry import load_system

BUSY_SERVERS = {"raft": "leader", "broker": "partition-leader(orders/0)", "ring": "n1", "keeper": "leader"}
"""By production system: a server that many requests need."""
CLIENT = "app1"

SEVERE = {
    "kill": "kill {node} for 3s",
    "shut down": "shut down {node} for 3s",
    "restart": "restart {node}",
    "power-loss": "power-loss {node} for 3s",
    "pause": "pause {node} for 3s",
    "stop": "stop {system} on {node} for 3s",
    "slow-node": "slow-node {node} 200ms for 2s",
    "slow-consumer": "slow-consumer c1 2s for 3s",
    "capacity": "set capacity=200\ncapacity {node} 2 for 3s",
    "skew": "skew {node} +40s --monotonic",
    "drift": "drift {node} +400000ppm for 2s",
    "disk slow": "disk {node} slow 2s for 3s",
    "disk fail": "disk {node} fail",
    "disk lie": "disk {node} lie\npower-loss {node} for 1s",
    "disk corrupt": "disk {node} corrupt\nrestart {node}",
    "disk unreadable": "disk {node} unreadable\nrestart {node}",
    "disk full": "disk {node} full for 3s",
    "disk wipe": "disk {node} wipe",
    "partition": "partition {node} | * for 3s",
    "isolate": "isolate {node} for 3s",
    "mute": "mute {node} for 3s",
    "deafen": "deafen {node} for 3s",
    "cut": "cut {node} -> * for 3s",
    "hold": "hold {node} -- * for 3s",
    "slow": "slow {node} -- * 1s for 3s",
    "delay": "delay {node} -- * 100ms..2s for 3s",
    "lose": "lose {node} -- * 50% for 3s",
    "duplicate": "duplicate {node} -- * 100% for 1s",
    "reorder": "reorder {node} -- * 50% within 2s for 3s",
    "limit": "limit {node} -- * 300B/s for 3s",
    "deliver #": "wait {wait}ms\ndeliver #{number}",
    "hold #": "wait {wait}ms\nhold #{number}",
    "drop #": "wait {wait}ms\ndrop #{number}",
    "double #": "wait {wait}ms\ndouble #{number}",
    "delay #": "wait {wait}ms\ndelay #{number} 1500ms",
    "fire": 'fire "{timer}" on n1',
    "postpone": 'postpone "{timer}" on n1 by 3s',
    "when": "when {node} receives {message} pause it",
    "whenever": "whenever {node} receives {message} isolate it",
}
"""By fault: steps in which it is severe enough to cause an outage, if it ever can."""
REPAIRS = ("resume", "start", "disk honest", "disk ok", "heal", "release", "release #", "calm")

NAMES = dict.fromkeys(f"{fault.name} #" if fault.subject == "MESSAGE" else fault.name for fault in DESCRIPTIONS)
FAULTS = [name for name in NAMES if name not in REPAIRS]
ON_LINKS = [fault.name for fault in DESCRIPTIONS if fault.subject == "links"]
ON_CLIENTS = ("partition", "isolate", "mute", "deafen", *ON_LINKS)


def scenario(system, steps):
    """Only the requests of producers make an outage of a broker, so it has consumers only for a fault of theirs."""
    settings = ["consumers=0"] if system == "broker" and "consumer" not in steps else []
    read = scenario_of if "power-loss" in steps else lean_scenario  # Invariants see few power losses elsewhere.
    return read(f'use production\nset services=["{system}"]\nset nodes=3\n{steps}\nwait 2s\n', *settings)


@cache
def targets(system):
    """Find a timer of n1, and a message that is in flight between two servers soon after the start."""
    run = Run(scenario(system, ""))
    run.play_to(SECOND)
    world = run.session.world
    _, timer = next(iter(world.node("n1").timers))
    for wait in range(1, 1_000):
        run.play_to(SECOND + wait * MS)
        for _, packet in world.in_flight():
            if packet.source != packet.target and {packet.source, packet.target} <= {*run.session.spec.nodes}:
                return {"timer": timer, "wait": wait, "number": packet.number, "message": type(packet.message).__name__}
    raise AssertionError(f"The servers of {system} send no messages.")


def all_cases():
    for system, fault in product(BUSY_SERVERS, FAULTS):
        if fault == "capacity" and not load_system(system).capacity:
            continue
        if fault == "slow-consumer" and system != "broker":  # Only its clients consume.
            continue
        yield system, fault, BUSY_SERVERS[system]
        if fault in ON_CLIENTS:
            yield system, fault, CLIENT


@pytest.mark.slow
def test_the_cases_cover_every_fault_and_every_production_system():
    assert sorted(SEVERE) == sorted(FAULTS)
    assert {name for name in BUILT_IN if load_system(name).production} == set(BUSY_SERVERS)


@pytest.mark.parametrize(("system", "fault", "node"), cases(slow=list(all_cases())))
def test_no_outage_is_left_without_a_cause(system, fault, node):
    steps = SEVERE[fault].format(node=node, system=system, **targets(system))
    periods = figures_after(scenario(system, steps))[system].periods
    assert [period for period in periods if not period.phases] == []
