"""The event log gives the true reason for a fencing, and no placeholder for a missing leader epoch."""

import json

import pytest

from algorithms.broker import rules
from playground.cli.main import _main

NO_COMMON_EPOCH = """
set broker.unclean_leader_election_enable=true
topic create t --partitions 1 --replicas 2 --min-isr 1
reassign t/0 n1 n2
wait 1s
kill n2
wait 2s
produce t a b
kill n1
restart n2
wait 2s
restart n1
wait 1s
"""


def events_of(rule, steps, tmp_path):
    script = tmp_path / "t.chaos"
    script.write_text(f'set services=["broker"]\nset nodes=3\n{steps}', encoding="utf-8")
    log = tmp_path / "events.jsonl"
    _main(["run", str(script), "--events-to", str(log)])
    events = map(json.loads, log.read_text(encoding="utf-8").splitlines())
    texts = [event[field] for event in events if event.get("rule") == rule.id for field in ("what", "sentence")]
    assert texts
    return texts


@pytest.mark.parametrize(("fault", "reason"), [("shut down", "controlled shutdown"), ("kill", "no heartbeat")])
def test_a_fencing_names_its_reason(fault, reason, tmp_path):
    for text in events_of(rules.FENCE, f"wait 1s\n{fault} n2\nwait 2s", tmp_path):
        assert reason in text


def test_a_truncation_without_a_common_epoch_names_no_epoch(tmp_path):
    for text in events_of(rules.TRUNCATE_TO_LEADER, NO_COMMON_EPOCH, tmp_path):
        assert "-1" not in text
