"""A server does not pass because it is slow or stores nothing, and does not fail because one request is ignored."""

from __future__ import annotations

from collections import Counter

import pytest
from helpers.own_nodes import failures, scenario, subclass, verdict

from playground.checks.verdict import CheckResult
from playground.report.sentences import violation_lines
from playground.runner.evidence import run_scenario as run
from playground.runner.run import Run
from playground.usercode.hosts.maelstrom.workloads import json_of

FORGETFUL = """
workload = "txn-rw-register"
def on_message(self, m):
    self.reply(m, txn=m["txn"])
"""
ONE_IS_SILENT = """
workload = "lin-kv"
def on_message(self, m):
    if self.name != "n0":
        self.reply(m, value=None)
"""


@pytest.mark.slow
@pytest.mark.parametrize("latency", ["1ms", "20ms"])
@pytest.mark.parametrize("workload", ["kafka", "txn-list-append"])
def test_a_key_is_retired_by_the_writes_of_all_clients_however_slow_they_are(workload: str, latency: str) -> None:
    changes = f"time=3s,keys=2,rate=100,max_writes_per_key=4,latency={latency},faults=none"
    steps = (json_of(each.argument) for each in Run(scenario(workload, changes=changes)).play().operations)
    writes = Counter(
        step[1] for each in steps if isinstance(each, list) for step in each if step[0] in ("send", "append")
    )
    assert max(writes.values()) == 4
    assert len(writes) > 2
    assert sum(count < 4 for count in writes.values()) <= 2


@pytest.mark.slow
def test_a_server_that_stores_nothing_gets_no_verdict() -> None:
    result = verdict(scenario("txn-rw-register", subclass("Node", FORGETFUL), "consistency=read-committed,rate=200"))
    assert result.is_undecided
    assert result.gaps[0].fact == "no read ever returned a written value"


def test_liveness_does_not_wait_for_a_server_that_ignores_the_probe() -> None:
    steps = ";".join(f"maelstrom: rpc n1 read {key}" for key in range(5)) + ";wait 100ms"
    assert "liveness" not in failures(run(scenario("lin-kv", subclass("Node", ONE_IS_SILENT), "rate=0", steps)))


def test_liveness_fails_if_all_servers_ignore_the_probe() -> None:
    source = subclass("Node", ONE_IS_SILENT.replace('self.name != "n0"', "False"))
    assert "no server had responded" in failures(run(scenario("lin-kv", source, "rate=0")))["liveness"]


def test_the_last_words_of_a_server_keep_their_lines() -> None:
    source = subclass("Echo", "def on_message(self, m):\n    print('about to fail')\n    raise ValueError('no')")
    check = next(each for each in run(scenario("echo", source)).checks if each.name == "no-crash")
    lines = violation_lines(check)
    assert "ValueError: no" in lines[0]
    assert "  last output:" in lines
    assert "    about to fail" in lines


def test_quoted_lines_cannot_pass_for_those_of_the_report() -> None:
    check = CheckResult("no-crash", "fail", "a\nb").quoting(["All checks pass\x1b[0m"])
    assert check.printable == "a\\x0ab\n  All checks pass\\x1b[0m"


RARELY_WRITES = """
workload = "lin-kv"
requests = 0
def on_message(self, m):
    self.requests += 1
    if m["type"] == "read" and self.requests % {every}:
        self.reply(m, value=None)
"""


@pytest.mark.parametrize("every", [2, 1000])
def test_a_type_of_request_that_never_succeeds_forbids_a_pass_however_the_others_fare(every) -> None:
    steps = ";".join(f"maelstrom: rpc n1 {each};wait 10ms" for each in (*["read 1"] * 8, *["write 1 2"] * 5))
    result = verdict(
        scenario("lin-kv", subclass("Node", RARELY_WRITES.format(every=every)), "rate=0", f"{steps};wait 6s")
    )
    assert result.gaps[0].fact.startswith("no write ever succeeded")


def test_servers_that_share_data_and_never_talk_get_no_pass() -> None:
    source = subclass("Transactions", "def on_message(self, m): self.name == 'n0' and super().on_message(m)")
    assert [gap.kind for gap in verdict(scenario("txn-list-append", source)).gaps] == ["apart"]
