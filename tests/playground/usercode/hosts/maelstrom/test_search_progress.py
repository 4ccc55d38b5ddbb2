"""Progress must last, in the schedule search and in the settle phase; and the faults and stories that this needs."""

from __future__ import annotations

from functools import partial
from pathlib import Path

import pytest
from helpers.own_bugs import source_of
from helpers.own_nodes import failures, scenario, subclass
from helpers.tiers import cases

from playground.checks.decision import decide
from playground.experiments.own_nodes import Searched, search_node
from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import load
from playground.usercode.hosts.maelstrom.search.clients import WRITE, Request
from playground.usercode.hosts.maelstrom.search.cluster import Cluster
from playground.usercode.hosts.maelstrom.search.guests import BareGuest, SharedCode
from playground.usercode.hosts.maelstrom.search.moves import moves_of
from playground.usercode.hosts.maelstrom.search.plan import Plan, Setting, Tolerance
from playground.usercode.hosts.maelstrom.search.realization import replay_in_simulator
from playground.usercode.hosts.maelstrom.search.unrepeated import unrepeated
from playground.usercode.hosts.maelstrom.search.values import Writer, changes
from playground.usercode.hosts.maelstrom.settings import MaelstromSettings
from playground.usercode.testing.preparation import prepare_scenario

STORE = """
from playground import Node

class Store(Node):
    def on_start(self):
        self.store, self.writes = {}, 0

    def on_read(self, request):
        if self.name != "n0":
            return self.forward(request, "n0")
        self.reply(request, value=self.store.get(request["key"]))

    def on_write(self, request):
        if self.name != "n0":
            return self.forward(request, "n0")
        self.writes += 1
        if True:
            self.store[request["key"]] = request["value"]
            self.reply(request)
"""
"""It never repeats a lost message, and need not: its clients do."""
STRICT_LOCK = """
workload = "lock"
def on_release(self, request):
    if self.state.get("holder") != request["src"]:
        return self.fail(request, 22)
    super().on_release(request)
"""
FOUR_SAVES = """
def on_write(self, request):
    for name in ("a", "same", "b", "same too"):
        self.save(name, 0 if "same" in name else request["value"])
"""
LOG = """
import json, select, sys, time

waiting, ids = {}, iter(range(1, 10**9))

def handle(body):
    key = body.get("key")
    while body["type"] == "send":
        old = (yield {"type": "read", "key": key}).get("value")
        if old is None:
            print("creating", key, file=sys.stderr)
            old = []
            yield {"type": "write", "key": key, "value": old}
        swap = {"type": "cas", "key": key, "from": old, "to": [*old, body["msg"]], "create_if_not_exists": True}
        if (yield swap)["type"] == "cas_ok":
            return {"offset": len(old)}
    logs = {}
    for key, first in body["offsets"].items() if body["type"] == "poll" else ():
        logs[key] = list(enumerate((yield {"type": "read", "key": key}).get("value", [])))[first:]
    return {"msgs": logs} if body["type"] in ("poll", "init") else {"type": "error", "code": 11}

while True:
    if not select.select([sys.stdin], [], [], 0)[0]:
        time.sleep(0.001)
        continue
    message = json.loads(sys.stdin.readline())
    answer = message["body"]
    if "in_reply_to" in answer:
        message, task = waiting.pop(answer["in_reply_to"])
    else:
        task, answer = handle(answer), None
    try:
        target, body = "lin-kv", {**task.send(answer), "msg_id": next(ids)}
        waiting[body["msg_id"]] = message, task
    except StopIteration as end:
        asked = message["body"]
        target, body = message["src"], {"type": asked["type"] + "_ok", "in_reply_to": asked["msg_id"], **end.value}
    print(json.dumps({"src": message["dest"], "dest": target, "body": body}), flush=True)
"""
"""A program that polls. Its blind write can erase the first message of another server."""


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def written(source: str) -> str:
    Path("node.py").write_text(source, encoding="utf-8")
    return "node.py"


def searched(source: str, steps: int = 2_000, **options) -> Searched:
    return search_node(prepare_scenario(written(source)).scenario, steps, **options)


def store_that_writes_if(condition: str) -> str:
    return STORE.replace("if True", f"if {condition}")


# ---------------------------------------------------------------- the search


@pytest.mark.slow
def test_a_node_that_leaves_retries_to_its_clients_passes() -> None:
    found = searched(STORE, 1_000)
    assert (found.failure, decide((), found.evidence).outcome) == (None, "pass")
    assert found.counts["lost"]
    assert found.counts["recoveries"]


@pytest.mark.slow
def test_a_node_that_never_answers_a_write_gets_no_pass() -> None:
    found = searched(store_that_writes_if("False"), 600)
    assert (found.failure, decide((), found.evidence).reason) == (None, "no write ever succeeded")


@pytest.mark.parametrize("condition", cases(slow=["self.now < 200"], long=["self.writes < 25"]))
def test_a_node_that_stops_late_is_stuck_and_its_story_ends_with_who_waits(condition: str) -> None:
    failure = searched(store_that_writes_if(condition), sizes=(3,)).failure
    assert failure.check == "liveness"
    assert "no write" in failure.told.conclusion
    assert [fact.node for fact in failure.told.facts][:3] == ["n0", "n1", "n2"]
    assert "never responds to" in failure.told.facts[0].text
    assert len(failure.story) < 100


@pytest.mark.slow
def test_progress_is_not_checked_for_a_caller_that_wants_only_safety() -> None:
    assert searched(store_that_writes_if("self.writes < 3"), 500, checks_progress=False).failure is None


@pytest.mark.slow
def test_a_candidate_that_never_tries_again_is_stuck() -> None:
    gives_up = """
    class Mine(Raft):
        def set_timer(self, name, *times):
            if self.role != "candidate":
                super().set_timer(name, *times)
    """
    source = source_of("raft") + gives_up.replace("\n    ", "\n")
    failure = searched(source, 20_000).failure
    assert failure.check == "liveness"
    assert any("has no timer set" in fact.text for fact in failure.told.facts)


@pytest.mark.slow
def test_a_quorum_of_half_is_found_on_four_servers() -> None:
    failure = searched(
        source_of("register").replace("len(self.nodes) // 2 + 1", "(len(self.nodes) + 1) // 2"), 20_000
    ).failure
    assert (failure.check, failure.servers) == ("consistency", 4)


def test_the_power_goes_between_two_saves_that_change_something_here_and_in_the_simulator() -> None:
    source, offers = subclass("Node", FOUR_SAVES), []
    settings = MaelstromSettings("lin-kv", node="node.py", duplicates="never")
    plan = Plan("maelstrom", settings, Tolerance.of(("power-loss",)), (("n0",),), ("{}",), True, 1_000_000)
    cluster = Cluster(plan, Setting(("n0",), "{}", 1), partial(BareGuest, SharedCode("node.py", source)))
    cluster.start()
    cluster.ask("n0", Request(WRITE, 0, 101))
    cluster.cuts_power = lambda gaps: offers.append(gaps) or gaps[0]
    cluster.ask("n0", Request(WRITE, 0, 102))
    assert offers == [range(1, 3)]
    world = replay_in_simulator(load(written(source)).spec, plan, cluster.setting, moves_of(cluster)).session.world
    for disk in (cluster.hosts["n0"].disk.saved(""), world.node("n0").disk.saved("maelstrom")):
        assert (disk.cell("a").text, disk.cell("b").text) == ("102", "101")


@pytest.mark.slow
@pytest.mark.parametrize(("lease", "is_safe"), [("self.now < self.elected_at + 0.1", False), ("False", True)])
def test_a_lease_that_is_counted_from_a_late_reply_is_found(lease: str, is_safe: bool) -> None:
    leased = f"""
    class Mine(Raft):
        elected_at = -1
        def on_message(self, m):
            is_current = self.role == "leader" and self.last_applied
            if m["type"] == "read" and is_current and {lease}:
                return self.reply(m, value=self.store.get(str(m["key"])))
            applied = self.last_applied
            super().on_message(m)
            if self.role != "leader":
                self.elected_at = -1
            elif self.last_applied > applied:
                self.elected_at = self.now
    """
    found = searched(source_of("raft") + leased.replace("\n    ", "\n"), 5_000 if is_safe else 50_000)
    assert (found.failure is None) == is_safe


@pytest.mark.slow
def test_a_program_that_polls_is_searched_and_its_log_is_in_the_story() -> None:
    failure = searched(LOG, 10_000, sizes=(2,)).failure
    assert (failure.check, failure.steps <= 30) == ("consistency", True)
    assert any(step.printed for step in failure.told.steps)
    assert all(step.kind != "fire" for step in failure.told.steps)


@pytest.mark.parametrize(
    ("source", "cause"),
    [("from datetime import datetime as d\nd.now()", "real clock"), ("import uuid\nuuid.uuid4()", "random numbers")],
)
def test_a_failure_that_does_not_repeat_names_its_cause(source: str, cause: str) -> None:
    assert cause in unrepeated("it failed once", [source]).fact


# ---------------------------------------------------------------- stories


@pytest.mark.slow
def test_what_is_printed_stands_under_its_step() -> None:
    failure = searched(STORE.replace('value=self.store.get(request["key"])', 'value=print("looking") or 7')).failure
    place = failure.story.index("          | looking")
    assert "REPLIES to" in failure.story[place - 1]


@pytest.mark.slow
def test_the_refusal_of_a_write_that_was_read_is_a_fact() -> None:
    failure = searched(STORE.replace("self.reply(request)", "self.fail(request, 11)")).failure
    assert "write 101" in failure.told.facts[0].text
    assert "error 11" in failure.told.facts[0].text


LONG = [{"term": 1, "value": value} for value in range(9)]


@pytest.mark.parametrize(
    ("old", "new", "told"),
    [
        ({0: 5}, {"0": 5}, 'x={"0": 5} (was {0: 5})'),
        ((1, 2), [1, 2], "x=[1, 2] (was (1, 2))"),
        (LONG, [*LONG[:4], {"term": 2, "value": 4}, *LONG[5:]], "x[4][term]=2 (was 1)"),
        (LONG, LONG[:8], "x[8:]=[] (was [{term: 1, value: 8}])"),
        (
            f"{'a' * 50}old{'z' * 50}",
            f"{'a' * 50}new{'z' * 50}",
            f"x=…{'a' * 12}new{'z' * 12}… (was …{'a' * 12}old{'z' * 12}…)",
        ),
    ],
)
def test_a_change_shows_the_part_that_differs(old: object, new: object, told: str) -> None:
    plain = Writer({}, False).plain
    assert changes({"x": plain(old)}, {"x": plain(new)}, with_old=True) == [told]


# ---------------------------------------------------------------- the settle phase


@pytest.mark.slow
@pytest.mark.parametrize(
    ("condition", "said"), [("self.now < 0.8", "before"), ("self.now < 2.5", "after the faults too")]
)
def test_a_type_of_request_that_stops_working_fails_liveness(condition: str, said: str) -> None:
    detail = failures(run(scenario("lin-kv", store_that_writes_if(condition), "cas=0")))["liveness"]
    assert 'no "write"' in detail
    assert detail.endswith(said)


@pytest.mark.slow
def test_progress_must_outlast_the_servers_own_timer() -> None:
    source = store_that_writes_if("self.writes >= 0").replace("{}, 0", "{}, 0\n        self.set_timer('end', 9)")
    source += "\n    def on_timer(self, name):\n        self.writes = -10**6\n"
    assert "liveness" in failures(run(scenario("lin-kv", source, "cas=0")))
    assert not failures(run(scenario("lin-kv", source, "cas=0,lasting=0s")))


def test_a_lock_may_refuse_a_release_by_a_client_that_does_not_hold_it() -> None:
    assert not failures(run(scenario("lock", subclass("Lock", STRICT_LOCK))))


def test_a_lock_that_stops_granting_fails_liveness() -> None:
    stops = STRICT_LOCK + "def on_acquire(self, request):\n    if self.now < 0.7:\n        super().on_acquire(request)"
    assert '"acquire"' in failures(run(scenario("lock", subclass("Lock", stops))))["liveness"]
