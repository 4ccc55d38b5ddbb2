"""Where servers may only restart, a crash loop forces a failover, and so shows clients what the followers lack."""

from __future__ import annotations

from itertools import groupby

import pytest

from playground.nemesis.picker import Picker
from playground.nemesis.sequences import fail_over_and_back
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.system_api.planted_bugs.catalogue import with_bug

SCENARIO = """title = "t"
    [cluster]
    services = ["primary_backup"]
    nodes = 3
    clients = 2
    quiet = true
    [cluster.primary_backup]
    takeover_timeout = "400ms"
    [workload]
    keys = 3
    rate = 20
    until = "6s"
    [chaos]
    start = "600ms"
    duration = "5s"
    longest = "1s"
    only = ["bounce", "duplicate", "reorder"]
    fixed = ["nodes", "clients", "network", "disk", "workload", "settings", "kinds", "duration", "aim"]"""


def result(monkeypatch, *, has_late_copies):
    def once(injector, bursts):
        yield from fail_over_and_back(injector)
        injector.until = 0

    monkeypatch.setattr("playground.nemesis.sequences._recover", once)
    monkeypatch.setattr(Picker, "sometimes", lambda *_: has_late_copies)
    return Run(read_scenario(SCENARIO, "t", "t").with_profile("recovery"), 1).play().result()


def failed(found):
    return {each.name for each in found.checks if each.verdict != "pass"}


@pytest.mark.slow
@pytest.mark.parametrize("has_late_copies", [False, True])
def test_the_primary_restarts_until_it_is_replaced_and_so_does_its_successor(monkeypatch, has_late_copies):
    found = result(monkeypatch, has_late_copies=has_late_copies)
    restarts = (each.text for each in found.faults if each.text.startswith("restart"))
    assert [text for text, _ in groupby(restarts)] == ["restart n1", "restart n2"]
    assert failed(found) == set()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("bug", "has_late_copies"), [("backups-not-awaited", False), ("old-state-taken", True), ("epoch-not-raised", True)]
)
def test_a_failover_lets_clients_see_a_bug_of_the_servers(monkeypatch, bug, has_late_copies):
    with with_bug(bug):
        assert "lost-write" in failed(result(monkeypatch, has_late_copies=has_late_copies))
