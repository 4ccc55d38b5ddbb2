"""Messages and bytes by type, and packets by the cause of their loss."""

from __future__ import annotations

import json
from pathlib import Path

import msgspec
import pytest

from algorithms.broker.messages import MetadataQuorum
from algorithms.machine import Record, Send, TimerFired
from algorithms.raft.messages import AppendEntries, RequestVote
from nodes.observation import Lost, Turn
from playground.cli.main import _main
from playground.meters.recorder.traffic import BATCH, Traffic
from playground.model.spec import service_of

BEAT, VOTE = AppendEntries(3, "n1", 0, 0, (), 0, 1), RequestVote(3, "n1", 0, 0)


def traffic(service: str, *sent: Record) -> Traffic:
    made = Traffic((service_of(service),))
    made.observe(Turn(1, "n1", service, TimerFired("beat"), tuple(Send(f"n{n}", each) for n, each in enumerate(sent))))
    return made


def test_messages_are_counted_and_measured_by_their_type() -> None:
    size = len(msgspec.msgpack.encode(BEAT))
    vote = len(msgspec.msgpack.encode(VOTE))
    assert traffic("raft", BEAT, BEAT, VOTE).facts()["sent"] == {
        "raft": {
            "AppendEntries": {"messages": 2, "bytes": 2 * size},
            "RequestVote": {"messages": 1, "bytes": vote},
        }
    }


@pytest.mark.parametrize("read_every", [1, 50, 3 * BATCH])
def test_each_message_is_counted_once_whenever_the_counts_are_read(read_every: int) -> None:
    made = traffic("raft")
    size = len(msgspec.msgpack.encode(BEAT))
    for count in range(1, 3 * BATCH + 1):
        made.observe(Turn(count, "n1", "raft", TimerFired("beat"), (Send("n2", BEAT),)))
        if count % read_every == 0:
            assert made.sent["raft"] == {"AppendEntries": [count, count * size]}


def test_a_message_is_called_what_its_envelope_carries() -> None:
    assert list(traffic("broker", MetadataQuorum(BEAT)).sent["broker"]) == ["AppendEntries"]


def test_lost_packets_are_counted_by_cause() -> None:
    made = traffic("raft")
    reasons = (
        "the link is cut",
        "the network was partitioned",
        "lost in transit",
        "the node is down",
        "the node went down",
    )
    for reason in reasons:
        made.observe(Lost(5, 4, "n1", "n2", "raft", BEAT, reason))
    assert made.facts()["lost"] == {"cut": 2, "loss": 1, "full queue": 0, "dead": 2}


def test_the_json_report_has_the_numbers_of_a_run(tmp_path: Path) -> None:
    path = tmp_path / "report.json"
    assert _main(["run", "raft-leader-crash", "--json", str(path)]) == 0
    stats = json.loads(path.read_text(encoding="utf-8"))["stats"]
    assert stats["leaders_elected"] == {"raft": 2}
    assert sum(stats["lost"].values()) == stats["messages_lost"]
    assert sum(each["messages"] for each in stats["sent"]["raft"].values()) >= stats["messages_sent"]
    assert stats["disk_syncs"] > 10


@pytest.mark.parametrize("cluster", ["side-by-side", "production"])
@pytest.mark.parametrize(
    ("fault", "cause"), [("lose n3 -- * 20%", "loss"), ("isolate n3", "cut"), ("partition n1 n2 | n3 n4 n5", "cut")]
)
def test_a_fault_of_links_is_the_only_cause_with_and_without_tcp(
    tmp_path: Path, cluster: str, fault: str, cause: str
) -> None:
    script, report = tmp_path / "a.chaos", tmp_path / "report.json"
    lines = (f"use {cluster}", 'set services=["raft"]', f"{fault} for 500ms", f"expect lost({cause}) > 0")
    script.write_text("\n".join(lines), encoding="utf-8")
    assert _main(["run", str(script), "--json", str(report)]) == 0
    lost = json.loads(report.read_text(encoding="utf-8"))["stats"]["lost"]
    assert [name for name, count in lost.items() if count] == [cause]
