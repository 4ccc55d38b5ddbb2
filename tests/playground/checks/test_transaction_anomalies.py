"""Every anomaly of transactions is planted once, and the search for cycles is compared with listing them all."""

from __future__ import annotations

from itertools import permutations
from random import Random
from typing import Any

import pytest
from helpers.histories import simulated, transactions

from playground.checks.graph import realtime_order
from playground.checks.models import check
from playground.checks.transactions.cycles import RW, WR, WW, anomalous_cycles
from playground.checks.transactions.levels import CYCLES, STRICT, forbidden


def history(text: str, lists: bool = True) -> list[dict[str, Any]]:
    """Transactions such as `ax1 rx12`; one that ends in `!` fails. They are concurrent, apart from chains: in `A > B`
    B begins after A has ended, and in `A , B` the same process runs both."""

    def step(word: str) -> list[Any]:
        values = [int(digit) for digit in word[2:]]
        return [
            "append" if word[0] == "a" else word[0],
            word[1],
            values if lists and word[0] == "r" else max(values, default=None),
        ]

    first, middle, last = [], [], []
    for number, chain in enumerate(text.split("|")):
        events = []
        for place, words in enumerate(chain.replace(",", ">").split(">")):
            steps = [step(word) for word in words.replace("!", "").split()]
            event = {"process": 10 * number + (place if ">" in chain else 0), "f": "txn", "value": steps}
            events += event | {"type": "invoke"}, event | {"type": "fail" if "!" in words else "ok"}
        first, middle, last = first + events[:1], middle + events[1:-1], last + events[-1:]
    return first + middle + last


PLANTED = {
    "internal": ("ax1 rx", "read-atomic"),
    "future-read": ("rx1 ax1", "read-committed"),
    "garbage-read": ("rx1", "read-uncommitted"),
    "duplicate-elements": ("ax1 | rx11", "read-uncommitted"),
    "incompatible-order": ("ax1 | ax2 | rx12 | rx21", "read-committed"),
    "dirty-update": ("ax1 ! | ax2 | rx12", "read-committed"),
    "lost-update": ("rx ax1 | rx ax2", "cursor-stability"),
    "G1a": ("ax1 ! | rx1", "read-committed"),
    "G1b": ("ax1 ax2 | rx1", "read-committed"),
    "G0": ("ax1 ay1 | ax2 ay2 | rx12 ry21", "read-uncommitted"),
    "G1c": ("ax1 ry1 | ay1 rx1", "read-committed"),
    "G-single": ("ax1 ay1 | rx1 ry", "consistent-view repeatable-read"),
    "G-nonadjacent": ("ax1 | ay1 | rx1 ry | ry1 rx", "snapshot-isolation repeatable-read"),
    "G2-item": ("rx ay1 | ry ax1", "repeatable-read"),
    "G0-process": ("ax1 , ax2 | rx21", "strong-session-read-uncommitted"),
    "G1c-process": ("rx1 , ax1", "strong-session-read-committed"),
    "G-single-process": ("ax1 , rx", "strong-session-snapshot-isolation"),
    "G-nonadjacent-process": ("ax1 , ry | ay1 | ry1 rx", "strong-session-snapshot-isolation"),
    "G2-item-process": ("ax1 , ry | ay1 rx", "strong-session-serializable"),
    "G0-realtime": ("ax1 > ax2 | rx21", "strong-read-uncommitted"),
    "G1c-realtime": ("rx1 > ax1", "strong-read-committed"),
    "G-single-realtime": ("ax1 > rx", "strong-snapshot-isolation"),
    "G-nonadjacent-realtime": ("ax1 > ry | ay1 | ry1 rx", "strong-snapshot-isolation"),
    "G2-item-realtime": ("ax1 > ry | ay1 rx", STRICT),
}


@pytest.mark.parametrize("anomaly", PLANTED)
def test_an_anomaly_planted_among_good_transactions_violates_its_models_and_no_weaker_one(anomaly: str) -> None:
    text, weakest = PLANTED[anomaly]
    events = simulated(Random(anomaly), transactions("append", "pq"), 20)[1] + history(text)
    facts = check(events).facts
    assert anomaly in facts["anomalies"]
    assert facts["violated"] == weakest.split()
    assert all(check(events, consistency=level).holds for level in facts["standing"])
    assert not any(check(events, consistency=level).holds for level in facts["violated"])


def test_every_anomaly_of_lists_is_planted() -> None:
    assert forbidden(STRICT) - set(PLANTED) == {"cyclic-versions", "altered-steps"}


def test_a_cycle_leaves_out_the_transactions_that_merely_pass_the_time() -> None:
    (proof,) = check(history("ax1 > ay1 > ay2 > ry12 > rx")).proofs
    assert [(each.began, kind) for each, kind in proof.cycle] == [(1, "realtime"), (9, "rw")]


@pytest.mark.parametrize(
    ("text", "assume", "holds"),
    [
        ("wx1 > wx2 > rx2", "", True),
        ("wx1 > wx2 > rx1", "", False),
        ("wx1 > wx2 > rx1", "sequential-keys", False),
        ("wx1 , wx2 , rx1", "sequential-keys", False),
        ("wx1 > wx2 > rx1", "linearizable-keys", False),
        ("wx1 > rx1 wx2 > rx1", "wfr-keys", False),
        ("wx1 > rx", "", False),
        ("wx1 > rx7", "", None),
        ("wx1 > rx7", "linearizable-keys", False),
        ("wx1 > rx7", "complete-history", False),
    ],
)
def test_the_order_of_a_registers_versions_follows_only_from_assumptions(
    text: str, assume: str, holds: bool | None
) -> None:
    assert check(history(text, lists=False), assume=tuple(assume.split())).holds is holds


def test_write_skew_breaks_snapshot_isolation_if_both_also_append_to_a_list_that_is_never_read() -> None:
    result = check(history("rx ay1 az1 | ry ax1 az2"), consistency="snapshot-isolation")
    assert result.facts["violated"] == ["snapshot-isolation", "repeatable-read"]
    assert result.proofs[0].reasons == (
        'If T1 wrote key "z" before T2: T1 before T2 before T1.',
        'If T2 wrote key "z" before T1: T2 before T1 before T2.',
    )


def test_a_fractured_read_is_not_read_atomic() -> None:
    assert check(history("ax1 ay1 | rx1 ry"), consistency="read-atomic").holds is False


@pytest.mark.parametrize("level", [STRICT, "serializable", "snapshot-isolation"])
def test_an_order_of_versions_is_found_for_a_long_history(level: str) -> None:
    assert check(simulated(Random(1), transactions("w", "uvxyz"), 600, 10)[1], consistency=level).holds


@pytest.mark.slow
def test_the_worst_cycle_is_that_of_listing_all_cycles() -> None:
    def rank(kinds: list[int]) -> int:
        adjacent = any(kind == RW == kinds[place - 1] for place, kind in enumerate(kinds))
        return 4 if adjacent else min(kinds.count(RW), 2) + 1 if RW in kinds else int(WR in kinds)

    rng = Random(1)
    walks = [walk for size in range(2, 7) for walk in permutations(range(6), size) if walk[0] == min(walk)]
    for _ in range(400):
        graph = [
            {to: rng.choice((WW, WR, RW, RW, RW)) for to in rng.sample(range(6), 2) if to != at} for at in range(6)
        ]
        edges = ([graph[walk[place - 1]].get(to) for place, to in enumerate(walk)] for walk in walks)
        worst = sorted(rank(kinds) for kinds in edges if all(kinds))[:1]
        assert list(anomalous_cycles(graph))[:1] == [CYCLES[each] for each in worst]


def test_the_order_of_real_time_is_its_transitive_reduction() -> None:
    calls, events = simulated(Random(1), transactions("append"), 40, 5)
    before = {(i, j) for i, one in enumerate(calls) for j, other in enumerate(calls) if one.ended < other.began}
    direct = {(i, j) for i, j in before if not any((i, k) in before and (k, j) in before for k in range(40))}
    assert set(realtime_order(check(events).history)) == direct
