"""Watchers forget the distant past, and still agree with the checkers, who forget nothing.

The limits are tiny here, so that a short run forgets many times.
"""

from __future__ import annotations

from typing import Any

import pytest

from nodes.observation import Watch
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.system_api.planted_bugs.catalogue import with_bug

pytestmark = pytest.mark.slow

LIMITS = (
    "ring.checks.ledger.KEPT",
    "keeper.checks.sequence.KEPT",
    "keeper.checks.servers.KEPT",
    "primary_backup.checks.checker.KEPT",
    "broker.checks.retained.SLACK",
)
LIMIT = 5
LAGGARD = "wait 700ms\nkill n2\nwait 1s\nrestart n2\nwait 500ms\nkill n1\nwait 500ms\nrestart n1"
"""A server comes back after the watcher has forgotten where it stopped."""
ALL_WIPED = "".join(f"\nkill {node}\ndisk {node} wipe" for node in ("n1", "n2", "n3")) + "\nrestart n1\nwait 100ms"
SHORT_RETENTION = """
[cluster.broker]
auto_create_topics_enable = true
retention_bytes = 300
segment_bytes = 150
log_retention_check_interval = "100ms"
"""


@pytest.fixture(autouse=True)
def tiny_limits(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in LIMITS:
        monkeypatch.setattr(f"playground.systems.{name}", LIMIT)
    monkeypatch.setattr("playground.io.packed_list.BLOCK", LIMIT)


def watched(system: str, steps: str, more: str = "") -> tuple[Any, Run]:
    """The watcher and the run, after these steps under a workload."""
    cluster = f'[cluster]\nnodes = 3\nclients = 2\nservices = ["{system}"]\n[workload]\nrate = 20\nkeys = 2\n{more}'
    run = Run(read_scenario(f'title = "T"\nsteps = """\n{steps}\n"""\n{cluster}', "t", "t.toml"), 1)
    watcher = run.session.system(system).checking.watcher(run.session.world, system)
    run.session.world.add_observer(Watch(watcher.observe, system))
    for _ in run.go_on():
        pass
    return watcher, run


def broken(watcher: Any) -> set[str]:
    return {each.partition(":")[0] for each in watcher.violations}


def test_a_ring_watcher_keeps_few_of_a_workloads_writes() -> None:
    watcher, _ = watched("ring", LAGGARD, "delete = 1")
    assert broken(watcher) == set()
    assert watcher._checker.quorums.count > 10 * LIMIT
    assert sum(map(len, watcher._checker.evidence.ledger.writes.values())) < 4 * LIMIT


def test_a_keeper_watcher_keeps_few_transactions() -> None:
    watcher, _ = watched("keeper", LAGGARD)
    assert broken(watcher) == set()
    assert watcher._servers.sequence.floor
    assert len(watcher._servers.sequence.order) < 2 * LIMIT


def test_a_primary_backup_watcher_keeps_few_writes() -> None:
    watcher, _ = watched("primary_backup", "wait 3s")
    assert broken(watcher) == set()
    assert len(watcher._writes) < 3 * LIMIT


def test_a_broker_watcher_forgets_what_retention_has_deleted_and_the_ledger_still_answers() -> None:
    watcher, run = watched("broker", f"wait 2s\n{LAGGARD}", SHORT_RETENTION)
    ledger: Any = run.session.ledgers["broker"]
    assert (broken(watcher), ledger.lost("orders"), ledger.count_duplicates("orders")) == (set(), (), 0)
    for indexes in (watcher._replication._batches, watcher._replication._held._committed):
        assert 0 < sum(len(each.batches) for each in indexes.values()) < len(ledger.acknowledged) / 3


@pytest.mark.parametrize(("system", "check"), [("ring", "durable-copies"), ("primary_backup", "lost-write")])
def test_a_loss_is_noticed_after_much_was_forgotten(system: str, check: str) -> None:
    watcher, _ = watched(system, f"wait 2s{ALL_WIPED}")
    assert check in broken(watcher)


def test_a_planted_truncation_is_noticed_after_much_was_forgotten() -> None:
    with with_bug("truncated-to-the-high-watermark"):
        watcher, _ = watched("broker", f"wait 2s\n{LAGGARD}", SHORT_RETENTION)
    assert "committed-stays" in broken(watcher)
