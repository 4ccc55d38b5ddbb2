"""After any faults the log makes progress again, even in the middle of a configuration change."""

from __future__ import annotations

from itertools import product
from random import Random
from typing import Any

import pytest
from helpers.paxos.calm import recovers
from helpers.paxos.schedule import NAMES, World, world
from helpers.tiers import cases

from algorithms.machine import Received, Rule
from algorithms.replicated.messages import ChangeConfiguration
from playground.system_api.planted_bugs.mutation import Mutation, planted

QUICK: dict[str, Any] = {"pre_prepare": False, "leader_stickiness": False, "check_quorum": False}
SMALL: dict[str, Any] = {"snapshot_after": 5, "keep_slots": 1, "snapshot_chunk": 100, "max_batch": 2, "alpha": 3}


@pytest.mark.parametrize("seed", cases(quick=[0, 1], slow=[2, 3], long=range(4, 20)))
def test_after_all_that_can_happen_the_log_goes_on(seed: int) -> None:
    settings = {**(QUICK if seed % 3 == 0 else {}), **(SMALL if seed % 2 else {"alpha": 6})}
    random = Random(f"{seed}:schedule")
    played = world(NAMES[: 3 + seed % 3], **settings)
    played.run(bytes(int(random.random() * 256) for _ in range(10_000)))
    assert recovers(played)


def exchange(played: World) -> None:
    """Sync every disk, and deliver the messages that are then under way."""
    for server in played.servers:
        played.sync(server)
    packets, played.packets = played.packets, []
    for source, target, message in packets:
        played.turn(played.by_name[target], Received(source, message))


def goes_on(settings: dict[str, Any], acceptors: tuple[str, ...], victims: str, exchanges: int) -> bool:
    """Whether the log recovers from a crash that many exchanges after the request for these acceptors."""
    played = world(NAMES[:3], **settings)
    assert recovers(played)
    leader = played.a_leader(0)
    played.laws.wanted[acceptors] = None
    played.turn(leader, Received("c3", ChangeConfiguration(1, acceptors)))
    for _ in range(exchanges):
        exchange(played)
    for server in played.servers if victims == "all" else [leader]:
        played.crash(server, ())
    played.packets.clear()
    return recovers(played)


KINDS = list(product([SMALL, {"alpha": 6}], [("n3", "n4", "n5"), ("n4", "n5"), ("n2",)], ["leader", "all"]))
"""Settings, new acceptors and victims."""


def crashes(shift: int) -> list[tuple[Any, ...]]:
    """Each kind of crash once, each after another number of exchanges. Twelve shifts give all combinations."""
    return [(*kind, (place + shift) % 12) for place, kind in enumerate(KINDS)]


@pytest.mark.parametrize(
    ("settings", "acceptors", "victims", "exchanges"),
    cases(
        quick=crashes(0),
        slow=crashes(5),
        long=(each for shift in range(1, 12) if shift != 5 for each in crashes(shift)),
    ),
)
def test_the_log_goes_on_after_a_crash_at_each_step_of_a_change(settings, acceptors, victims, exchanges) -> None:
    assert goes_on(settings, acceptors, victims, exchanges)


def test_a_leader_that_drops_the_old_acceptors_too_early_is_noticed() -> None:
    old = "(*state.configurations.since(state.commit_index + 1), *proposed)"
    new = "(state.configurations.newest.configuration,)"
    bug = Mutation("m", "", "", "", Rule("", ""), "algorithms.paxos.reconfiguration:update_peers", old, new, ())
    with planted(bug):
        assert not all(goes_on({"alpha": 6}, ("n4", "n5"), "leader", exchanges) for exchanges in range(12))
