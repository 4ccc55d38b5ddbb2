"""A trace shows the cause of a failure as steps, and says which faults it needs."""

from __future__ import annotations

from functools import partial
from pathlib import Path

import pytest
from helpers.own_nodes import failures, scenario

from playground.cluster.session import replay
from playground.experiments.own_nodes import search_node
from playground.runner.evidence import run_scenario
from playground.usercode.hosts.maelstrom.search.aftermath import Aftermath
from playground.usercode.hosts.maelstrom.search.clients import WRITE, Request
from playground.usercode.hosts.maelstrom.search.cluster import Cluster
from playground.usercode.hosts.maelstrom.search.endings import Broken
from playground.usercode.hosts.maelstrom.search.guests import BareGuest, SharedCode
from playground.usercode.hosts.maelstrom.search.narrator import Narrator
from playground.usercode.hosts.maelstrom.search.plan import Setting
from playground.usercode.hosts.maelstrom.search.searching import plan_for
from playground.usercode.hosts.maelstrom.search.story import Story
from playground.usercode.testing.failed_run import failure_of
from playground.usercode.testing.node_timeline import timeline_rows
from playground.usercode.testing.preparation import prepare_scenario

COUNTER = """
from playground import Node

class Counter(Node):
    workload = "g-counter"

    def on_add(self, request):
        def write(reply):
            total = reply.get("value", 0) + request["delta"]
            self.call("lin-kv", "write", lambda _: self.reply(request), key="sum", value=total)
        self.call("lin-kv", "read", write, key="sum")

    def on_read(self, request):
        self.call("lin-kv", "read", lambda reply: self.reply(request, value=reply.get("value", 0)), key="sum")
"""
IMPATIENT = """
from playground import Node

class Ids(Node):
    workload = "unique-ids"

    def on_generate(self, request):
        def answer(reply):
            self.cancel_timer("late")
            self.reply(request, id=reply["ts"])
        self.call("lin-tso", "ts", answer)
        self.set_timer("late", 2)

    def on_timer(self, name):
        raise TimeoutError
"""
FLOOD = """
from playground import Node

class Flood(Node):
    workload = "broadcast"

    def on_start(self):
        self.seen = set()

    def on_broadcast(self, request):
        self.on_tell(request)
        self.reply(request)

    def on_tell(self, message):
        if message["message"] not in self.seen:
            self.seen.add(message["message"])
            for peer in self.peers:
                self.send(peer, "tell", message=message["message"])

    def on_read(self, request):
        self.reply(request, messages=sorted(self.seen))
"""
GOSSIP = """
    def on_timer(self, name):
        for value in self.seen:
            for peer in self.peers:
                self.send(peer, "tell", message=value)
        self.set_timer("again", 0.002)
"""
LOCK = """
from playground import Node

class Lock(Node):
    workload = "lock"

    def on_start(self):
        self.clock, self.stamp, self.request, self.missing = 0, None, None, set()

    def on_acquire(self, request):
        if self.request:
            return self.fail(request, 11)
        self.clock += 1
        self.stamp, self.request, self.missing = [self.clock, int(self.name[1:])], request, set(self.peers)
        self.on_timer("ask")

    def on_timer(self, name):
        for peer in sorted(self.missing):
            self.send(peer, "want", stamp=self.stamp)
            self.set_timer("ask", 1)

    def on_want(self, message):
        self.clock = max(self.clock, message["stamp"][0])
        if not self.request or message["stamp"] < self.stamp:
            self.send(message["src"], "go", stamp=message["stamp"])

    def on_go(self, message):
        if message["stamp"] == self.stamp and self.missing:
            self.missing.discard(message["src"])
            if not self.missing:
                self.reply(self.request, token=10 * self.stamp[0] + self.stamp[1])

    def on_release(self, request):
        if not self.request or request["src"] != self.request["src"]:
            return self.fail(request, 22)
        self.request, self.missing = None, set()
        self.reply(request)
"""
"""Ricart and Agrawala's lock, in which a server asks again instead of being remembered."""
CRASHES_LATER = """
import json, sys, threading

def send(source, target, **body):
    print(json.dumps({"src": source, "dest": target, "body": body}), flush=True)

for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    if body["type"] == "add" and "delta" in body:
        threading.Timer(5, send, (message["dest"], "n1"), {"type": "merge"}).start()
    reply = {"init": "init_ok", "add": "add_ok", "read": "read_ok"}[body["type"]]
    send(message["dest"], message["src"], type=reply, in_reply_to=body["msg_id"], value=0)
"""


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def found(source, steps=1_000, sizes=(3,), **options):
    Path("node.py").write_text(source, encoding="utf-8")
    searched = search_node(prepare_scenario("node.py").scenario, steps, sizes=sizes, **options)
    assert searched.failure or not searched.evidence.doubts
    return searched.failure


@pytest.mark.slow
def test_the_messages_of_a_service_are_steps_that_the_recording_has_at_the_same_times():
    failure, seen = found(COUNTER), []
    steps = failure.told.steps
    assert [step.message_type for step in steps if step.node == "services"] == [*["read"] * 2, *["write"] * 2, "read"]
    assert (failure.told.needs, failure.other_faults) == ("The failure occurs without any faults.", "")
    replay(failure.recording, observers=(seen.append,))
    turns = {(turn.at, turn.node) for turn in seen if hasattr(turn, "effects")}
    assert {(step.at, step.node) for step in steps if step.node} <= turns


@pytest.mark.slow
def test_a_late_crash_is_the_last_step_and_has_its_traceback():
    failure = found(CRASHES_LATER)
    assert [(step.kind, step.node) for step in failure.told.steps] == [("ask", "n0"), ("fire", "n0"), ("deliver", "n1")]
    assert any('File "node.py", line 12' in line for line in failure.story)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("source", "needs", "others"),
    [
        (IMPATIENT, "a lin-tso call that takes over 2 s.", "partition+duplicate"),
        (FLOOD, "a lost message.", "duplicate+delay"),
    ],
    ids=["delay", "loss"],
)
def test_a_failure_names_its_fault_and_the_search_passes_without_it(source, needs, others):
    failure = found(source, faults="partition+duplicate+delay")
    assert failure.told.needs.startswith(f"This trace fails only with {needs}")
    assert failure.other_faults == others
    assert found(source, faults=others) is None


@pytest.mark.slow
def test_a_value_that_is_passed_on_without_end_fails_with_a_short_trace():
    failure = found(FLOOD.replace('message["message"] not in self.seen', "True"))
    assert "one broadcast causes messages without end" in failure.sentence
    assert failure.steps < 15


def test_gossip_that_repeats_itself_quickly_is_not_endless():
    source = FLOOD.replace("= set()", "= set()\n        self.on_timer('again')") + GOSSIP
    assert not failures(run_scenario(scenario("broadcast", source, "nodes=2,rate=20,time=300ms,lasting=0s")))


@pytest.mark.slow
def test_a_deadlock_fails_although_a_client_could_end_it_by_giving_up():
    assert found(LOCK, 5_000, (2,)) is None
    failure = found(LOCK.replace('"stamp"] < self.stamp', '"stamp"][0] < self.stamp[0]'), 20_000, (2,))
    assert (failure.check, failure.told.needs) == ("liveness", "The failure occurs without any faults.")


def test_a_full_simulation_shows_the_replies_that_contradict_each_other_and_nothing_later():
    source = IMPATIENT.replace('self.reply(request, id=reply["ts"])', 'self.reply(request, id=reply["ts"] % 7)')
    rows = [row.text for row in timeline_rows(failure_of(scenario("unique-ids", source), 1))]
    first, second = (row for row in rows if " replies to " in row)
    assert first.split()[-1] == second.split()[-1]
    assert rows[-1] == second
    assert sum(" sends to " in row for row in rows) == 2


def test_a_long_trace_leaves_out_the_steps_that_do_not_lead_to_the_failure():
    plan, narrator = plan_for(scenario("unique-ids", IMPATIENT), (), "pause", ()), Narrator({}, shows_keys=False)
    guest = partial(BareGuest, SharedCode("node.py", IMPATIENT))
    cluster = Cluster(plan, Setting(("n0", "n1", "n2"), "{}", 1), guest, narrator.observe)
    cluster.start()
    for node in ("n0", *["n1", "n2"] * 15):
        cluster.ask(node, Request(WRITE, 0, 0))
    with pytest.raises(Broken) as raised:
        cluster.fire("n0", "late")
    story = Story(cluster, narrator, raised.value, Aftermath(cluster, narrator, raised.value), None)
    assert [line.split()[0] for line in story.lines(folds=True)[:3]] == ["1", "2-31", "32"]
    assert len(story.lines(folds=False)) > 32


def test_no_disk_stays_stalled_after_the_faults_even_if_its_server_may_not_restart():
    plan = plan_for(scenario("unique-ids", IMPATIENT), (), "crash", ())
    cluster = Cluster(plan, Setting(("n0", "n1", "n2"), "{}", 1), partial(BareGuest, SharedCode("node.py", IMPATIENT)))
    cluster.start()
    assert (cluster.restart("n1"), cluster.stall("n0")) == (True, True)
    cluster.heal()
    assert ([step.kind for step in cluster.steps], cluster.hosts["n0"].is_stalled) == (["restart"], False)
