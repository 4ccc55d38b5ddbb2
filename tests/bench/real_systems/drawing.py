"""Draws experiments from a seed, as ordinary chaos scripts. Times are in seconds.

The systems take turns. The first faults of each go through all kinds before one repeats. Half of its experiments have
a second fault on another node, half begin with a long fault, and three in eight change a timeout.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from random import Random
from typing import NamedTuple

from real_systems.experiment import SYSTEM_OF, written_list
from real_systems.measuring import SYSTEMS

FAULTS = {
    "kill": ("kill {node} for {length}s",),
    "pause": ("pause {node} for {length}s",),
    "shutdown": ("shut down {node} --whole for {length}s",),
    "restart": ("restart {node}",),
    "cut": ("isolate {node} for {length}s", "cut {node} -- * for {length}s"),
    "oneway": ("cut {node} -> rest for {length}s", "cut rest -> {node} for {length}s"),
    "loss": tuple(f"lose {{node}} -- * {percent}% for {{length}}s" for percent in (2, 5, 10, 20, 30)),
}
RESTARTING = {"kill", "shutdown", "restart"}
NAMES = ("first", "second")
CONSUMER = "c2"
PLAIN_BROKER = "random but controller(broker)"


class Space(NamedTuple):
    """What can be drawn for one service."""

    workload: tuple[str, ...]
    targets: tuple[tuple[str, str], ...]
    """Of the first fault and of the second."""
    short: tuple[float, float]
    long: tuple[float, float]
    """The lengths of faults, below and above the time in which the servers notice a silent node."""
    aftermath: int
    timeouts: tuple[tuple[str, ...], ...]


def _by_role(service: str) -> tuple[tuple[str, str], ...]:
    """The targets in a service with one leader, which gets half of the first faults."""
    leader = f"leader({service})"
    follower = f"follower({service})"
    return (leader, follower), (leader, follower), (follower, leader), (follower, f"{follower} but first")


SPACES = {
    "raft": Space(
        workload=("rate=50", "get=0"),
        targets=_by_role("raft"),
        short=(0.3, 1.0),
        long=(2, 9),
        aftermath=8,
        timeouts=(
            ("election_timeout_shortest=500ms", "election_timeout_longest=1s"),
            ("election_timeout_shortest=2s", "election_timeout_longest=4s"),
            ("client.request_timeout=2s",),
        ),
    ),
    "broker": Space(
        workload=("rate=60",),
        targets=(
            ("controller(broker)", PLAIN_BROKER),
            (PLAIN_BROKER, "controller(broker)"),
            (PLAIN_BROKER, CONSUMER),
            (CONSUMER, PLAIN_BROKER),
        ),
        short=(1, 6),
        long=(11, 16),
        aftermath=12,
        timeouts=(
            ("broker_session_timeout=5s",),
            ("client.request_timeout=5s",),
            ("client.request_timeout=3s", "client.delivery_timeout=6s"),
        ),
    ),
    "ring": Space(
        workload=("rate=50",),
        targets=(("random", "random but first"),),
        short=(1, 8),
        long=(21, 25),
        aftermath=10,
        timeouts=(("client.request_timeout=1s",), ("client.request_timeout=6s",)),
    ),
    "keeper": Space(
        workload=("rate=5",),
        targets=_by_role("keeper"),
        short=(1, 8),
        long=(12, 25),
        aftermath=12,
        timeouts=(("tick_time=500ms",), ("sync_limit=2",), ("client.session_timeout=6s",)),
    ),
}


class Drawn(NamedTuple):
    kind: str
    target: str
    delay: float
    """From the beginning of the first fault."""
    length: float


def draw(seed: int, count: int, start_times: Mapping[str, float]) -> dict[str, str]:
    """The scripts by their names. `start_times` name the systems, and say how long each takes to start."""
    services = [service for service in SPACES if SYSTEM_OF[service] in start_times]
    streams = [_scripts(service, Random(f"{seed} {service}"), start_times[SYSTEM_OF[service]]) for service in services]
    return dict(next(streams[number % len(streams)]) for number in range(count))


def _dealt[T](cards: Sequence[T], rng: Random) -> Iterator[T]:
    """All of them in a random order, again and again. A small draw thus has each in its share."""
    while True:
        yield from rng.sample(cards, len(cards))


def _scripts(service: str, rng: Random, start_time: float) -> Iterator[tuple[str, str]]:
    space = SPACES[service]
    second_kinds = _dealt([*FAULTS], rng)
    timeouts = _dealt(space.timeouts, rng)
    targets = _dealt(space.targets, rng)
    shapes = _dealt([(is_long, has_second) for is_long in (False, True) for has_second in (False, True)], rng)
    changes = _dealt([True] * 3 + [False] * 5, rng)
    for number, kind in enumerate(_dealt([*FAULTS], rng), start=1):
        is_long, has_second = next(shapes)
        first, second = next(targets)
        length = rng.uniform(*(space.long if is_long else space.short))
        faults = [Drawn(kind, first, 0, length)]
        if has_second:
            # It begins during the first one, and both together are no longer than one long fault can be.
            delay = rng.uniform(0, length * 3 / 4)
            faults.append(Drawn(next(second_kinds), second, delay, rng.uniform(space.short[0], space.long[1] - delay)))
        settings = [f"{service}.{each}" for each in next(timeouts)] if next(changes) else []
        kinds = [fault.kind for fault in faults]
        aftermath = space.aftermath
        if RESTARTING.intersection(kinds):
            aftermath += round(start_time)
            settings.append(f"start_time={round(start_time * 1000)}ms")
        name = "-".join([SYSTEM_OF[service], f"{number:02}", *kinds])
        yield name, "\n".join([*_lines(service, settings, faults, rng), f"wait {aftermath}s\n"])


def _lines(service: str, settings: list[str], faults: list[Drawn], rng: Random) -> Iterator[str]:
    space = SPACES[service]
    yield "use production"
    yield f'set services=["{service}"]'
    yield "set nodes=3"
    yield f"set workload.{service}.clients={written_list(SYSTEMS[SYSTEM_OF[service]].SENDERS)}"
    yield from (f"set workload.{service}.{each}" for each in space.workload)
    yield from (f"set {each}" for each in settings)
    start = 1
    if any(fault.target == CONSUMER for fault in faults):
        yield "set broker.client.session_timeout=10s"  # No fault is as long as the default of 45 s.
        start = 5  # By then each consumer has committed what it has read.
    yield f"wait {start}s"
    named = dict(zip(NAMES, faults, strict=False))
    yield from (f"let {name} = {fault.target}" for name, fault in named.items())
    for name, fault in named.items():
        command = rng.choice(FAULTS[fault.kind]).format(node=name, length=f"{fault.length:.1f}")
        yield f"at {start + fault.delay:.1f}s {command}"
