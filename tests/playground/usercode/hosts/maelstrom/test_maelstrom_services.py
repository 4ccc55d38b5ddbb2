"""The shared services keep their promises and no more; topologies connect all servers; any reply can be checked."""

from __future__ import annotations

import json

import pytest
from helpers.own_nodes import scenario, subclass
from hypothesis import given, settings
from hypothesis import strategies as st

from algorithms.maelstrom.protocol import WORKLOADS
from playground.checks.histories.history import Compound, Operation
from playground.report.json_report import as_json
from playground.runner.evidence import run_scenario as run
from playground.usercode.hosts.maelstrom.report import staleness
from playground.usercode.hosts.maelstrom.server import topology
from playground.usercode.hosts.maelstrom.shared_services import Services

READ = {"type": "read", "key": [1]}


def test_a_compare_and_set_answers_with_maelstroms_codes() -> None:
    services, cas = Services(1), {"type": "cas", "key": [1], "from": 1, "to": {"a": 2}}
    requests = (READ, cas, {**cas, "create_if_not_exists": True}, cas, READ, {"type": "ts"})
    replies = [services.serve("lin-kv", "n0", each) for each in requests]
    assert [each.get("code", each.get("value")) for each in replies] == [20, 20, None, 22, {"a": 2}, 10]


def test_a_sequential_store_is_stale_for_others_and_never_goes_back() -> None:
    services, seen = Services(1), []
    for value in range(100):
        services.serve("seq-kv", "n0", {**READ, "type": "write", "value": value})
        assert services.serve("seq-kv", "n0", READ)["value"] == value
        seen.append(services.serve("seq-kv", "n1", READ).get("value", -1))
    assert seen == sorted(seen) != list(range(100))


def test_the_last_write_wins_in_the_end() -> None:
    services = Services(1)
    for value in range(9):
        services.serve("lww-kv", "n0", {**READ, "type": "write", "value": value})
    assert [services.serve("lww-kv", "n0", READ).get("value") for _ in range(50)][-10:] == [8] * 10


@pytest.mark.parametrize(
    ("shape", "neighbours"),
    [("grid", "bd ace b ae bd"), ("line", "b ac bd ce d"), ("tree2", "bc ade a b b"), ("tree4", "bcde a a a a")],
)
def test_a_topology_has_its_shape(shape: str, neighbours: str) -> None:
    assert " ".join(map("".join, topology(shape, tuple("abcde")).values())) == neighbours


SCALARS = st.none() | st.booleans() | st.integers(-2, 3) | st.sampled_from([2**70, 0.5, "r", "\x1b"])
PAIRS = st.dictionaries(st.sampled_from("01"), st.lists(st.tuples(SCALARS, SCALARS), max_size=3))
JSON = st.recursive(SCALARS | PAIRS, lambda inner: st.lists(inner, max_size=3), max_leaves=5)

ANY_REPLY = """
def on_message(self, m):
    import json
    values = json.loads({!r})
    value = values[m["msg_id"] % len(values)]
    txn = [[f, key, value if f == "r" else own] for f, key, own in m.get("txn", [])]
    self.reply(m, txn=txn, **dict.fromkeys("echo id messages value offset offsets msgs token".split(), value))
"""


@pytest.mark.slow
@settings(max_examples=settings().max_examples // 8, derandomize=True)
@given(st.sampled_from(list(WORKLOADS)), st.lists(JSON, min_size=1, max_size=3))
def test_whatever_a_server_replies_there_is_a_verdict(workload: str, values: list[object]) -> None:
    result = run(scenario(workload, subclass("Node", ANY_REPLY.format(json.dumps(values))), "nodes=1"))
    assert json.loads(as_json(result, 0))["verdict"] in ("pass", "fail")


def test_a_value_is_stale_until_the_last_read_that_lacks_it() -> None:
    steps = [("add", 1, None, 10), ("read", None, "[]", 40), ("add", 2, None, 50), ("read", None, "[1,2]", 90)]
    history = (Operation("c1", f, "", value, "ok", read and Compound(read), at, at, at) for f, value, read, at in steps)
    assert staleness(tuple(history)) == [0, 30]
