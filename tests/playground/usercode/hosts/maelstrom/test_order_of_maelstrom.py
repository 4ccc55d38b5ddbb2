"""Programs meet the orders that Maelstrom has, and no others.

The values are from its source: `db.clj` and `workload/broadcast.clj` for setting up, and `net.clj` for the network.
"""

import shutil
import sys
from contextlib import closing
from pathlib import Path

import pytest
from helpers.own_nodes import failures, scenario
from helpers.programs import skip_shortening, skip_shrinking
from helpers.tiers import cases
from msgspec.structs import replace

from algorithms.machine import Note
from nodes.observation import Turn
from playground.cli.main import _main
from playground.config.own_code import NodeOptions, node_options
from playground.experiments.own_nodes import search_node
from playground.runner.run import Run
from playground.usercode.hosts.maelstrom import hosting
from playground.usercode.hosts.maelstrom.search.clients import WRITE, Request
from playground.usercode.hosts.maelstrom.search.cluster import Cluster
from playground.usercode.hosts.maelstrom.search.guests import guests_of
from playground.usercode.hosts.maelstrom.search.plan import Setting
from playground.usercode.hosts.maelstrom.search.searching import plan_for
from playground.usercode.testing.preparation import prepare_scenario
from playground.usercode.testing.search import Examination

pytestmark = pytest.mark.skipif(sys.platform == "win32", reason="nothing falls back to real time there")

TALK = """
import json, sys, time
me = None
def send(dest, **body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)
def messages():
    global me
    for line in sys.stdin:
        message = json.loads(line)
        me = message["dest"]
        yield message["src"], message["body"]["type"], message["body"]
def answer(source, body, **fields):
    send(source, type=body["type"] + "_ok", in_reply_to=body["msg_id"], **fields)
"""
WITNESS = (
    TALK
    + """
for source, kind, body in messages():
    stage = kind if kind in ("init", "topology") else "request"
    print("begins", stage, file=sys.stderr)
    time.sleep({("init", "n1"): SLOW, ("topology", "n2"): SLOW}.get((kind, me), 0))
    print("ends", stage, file=sys.stderr)
    answer(source, body, **({"messages": []} if kind == "read" else {}))
"""
)
"""One server is slow to answer `init`, and another to answer `topology`."""
ONE_TOTAL = (
    TALK
    + """
waiting = {}
def ask(then, **body):
    waiting[len(waiting) + 1] = then
    send("lin-kv", msg_id=len(waiting), key="total", **body)
def add(source, body):
    def swap(read):
        done = lambda reply: answer(source, body) if reply["type"] == "cas_ok" else add(source, body)
        ask(done, type="cas", to=read["value"] + body["delta"], **{"from": read["value"]})
    ask(swap, type="read")
for source, kind, body in messages():
    if "in_reply_to" in body:
        waiting[body["in_reply_to"]](body)
    elif kind == "init":
        ask(lambda _, to=(source, body): answer(*to), type="write", value=0)
    elif kind == "add":
        add(source, body)
    else:
        ask(lambda read, to=(source, body): answer(*to, value=read["value"]), type="read")
"""
)
"""A correct counter. Each server sets the total to 0 before it responds `init`, which is before any `add`."""
IN_TURN = (
    TALK
    + """
clients = []
for source, kind, body in messages():
    if kind == "init":
        answer(source, body)
    elif kind == "echo":
        clients.append((source, body))
        send(VIA, type="ts", msg_id=body["echo"])
    else:
        answer(*clients.pop(0), echo=body.get("in_reply_to", body.get("msg_id")))
"""
)
"""Passes each echo through `VIA`, and wrongly expects them to come back in their order."""
SENDS_TWO = """
for source, kind, body in messages():
    if kind == "init":
        answer(source, body)
    elif kind == "echo":
        send(VIA, type="ts", msg_id=1)
        send(VIA, type="ts", msg_id=2)
"""
SLOW_ECHO = """
for source, kind, body in messages():
    time.sleep(7 if kind == "init" else 0)
    answer(source, body, echo=body.get("echo"))
"""


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    shutil.copytree(Path(__file__).with_name("programs"), tmp_path, dirs_exist_ok=True)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    yield
    hosting.dismiss()


def written(source):
    Path("node.py").write_text(source, encoding="utf-8")
    return "node.py"


def planned(node, workload, changes):
    with node_options(NodeOptions(node, changes=changes)):
        return prepare_scenario(f"maelstrom-{workload}").scenario


def started(source, workload, faults, onlooker=None):
    test = scenario(workload, changes="nodes=3", command=written(source))
    plan = plan_for(test, (), faults, ())
    cluster = Cluster(plan, Setting(plan.clusters[0], "{}", 1), guests_of("node.py", None).guest, onlooker)
    cluster.start()
    return closing(cluster)


def logged(effects):
    return [effect.text for effect in effects if type(effect) is Note and effect.text.startswith(("begins", "ends"))]


def assert_one_stage_after_the_other(log):
    stages = [line.split()[1] for line in log]
    assert log.count("ends topology") == 3
    assert "request" in stages
    assert stages == sorted(stages, key=["init", "topology", "request"].index)


# ---------------------------------------------------------------- setting up


@pytest.mark.parametrize("mode", cases(quick=["virtual-time"], slow=["real-time"]))
def test_a_simulation_sets_all_servers_up_before_the_next_stage(mode):
    test = scenario("broadcast", changes="nodes=3,time=1500ms")
    node = written(WITNESS.replace("SLOW", "0.1"))
    log = []

    def observe(seen):
        if type(seen) is Turn:
            log.extend(logged(seen.effects))

    spec = hosting.with_node(test.spec, node, real_time=mode == "real-time")
    with Run.guarded(replace(test, spec=spec), observers=(observe,)) as run:
        while "ends request" not in log and run.session.world.now < 20_000_000:
            run.session.run_until(run.session.world.now + 100_000)
    assert_one_stage_after_the_other(log)


def test_the_schedule_search_does_so_too_and_numbers_none_of_it():
    log = []
    with started(WITNESS.replace("SLOW", "0.1"), "broadcast", "all", lambda *turn: log.extend(logged(turn[-1]))) as run:
        run.ask("n0", Request(WRITE, 0, 101))
    assert_one_stage_after_the_other(log)
    assert len(run.steps) == 1


def test_a_slow_start_counts_against_no_request():
    """Maelstrom waits 10 s for `init`, and a client only 5 s for its reply."""
    test = scenario("echo", changes="time=8s,availability=100,max_latency=100ms", command=written(TALK + SLOW_ECHO))
    running = Run(test).play()
    assert not failures(running.result())
    assert running.operations


@pytest.mark.parametrize("fault", cases(quick=["kill n1"], slow=["pause n1"]))
def test_nobody_waits_for_a_server_that_a_fault_has_stopped_and_gossip_waits_for_it(fault):
    end = {"kill n1": "restart n1", "pause n1": "resume n1"}[fault]
    steps = f"wait 10ms;{fault};wait 480ms;{end};wait 300ms"
    running = Run(scenario("broadcast", changes="nodes=3,rate=50", steps=steps, command="early_gossip.py")).play()
    assert "no-crash" not in failures(running.result())
    assert min(operation.ended_at for operation in running.operations if operation.outcome == "ok") < 490_000


@pytest.mark.parametrize(
    ("source", "workload", "steps"),
    cases(slow=[(ONE_TOTAL, "g-counter", 300)], long=[(ONE_TOTAL, "g-counter", 10_000), ("", "broadcast", 10_000)]),
    ids=lambda value: value if len(str(value)) < 20 else "one total",
)
def test_a_program_may_rely_on_that_order(source, workload, steps):
    node = written(source) if source else "early_gossip.py"
    searched = search_node(planned(node, workload, "faults=partition+lose+delay+reorder+pause"), steps)
    assert (searched.failure, searched.evidence.doubts) == (None, ())


# ---------------------------------------------------------------- the network


@pytest.mark.parametrize("via", ["lin-tso", "n0"])
@pytest.mark.parametrize(
    ("faults", "possible"),
    [("lose+delay+duplicate", [False, True, False, True]), ("reorder+lose+duplicate", [True, True, False, False])],
)
def test_messages_to_a_service_or_oneself_may_overtake_but_arrive_exactly_once(via, faults, possible):
    with started(TALK + SENDS_TWO.replace("VIA", repr(via)), "echo", faults) as cluster:
        cluster.ask("n0", Request(WRITE, 0, 101))
        packets = [*cluster.links.packets()]
        if via == "n0" and "reorder" not in faults:
            assert not packets  # They have arrived at once.
            return
        first, second = packets
        assert cluster.bound_to_arrive() == packets
        assert [cluster.deliver(packet) for packet in (second, first, first, second)] == possible


@pytest.mark.parametrize("via", cases(slow=["me", '"lin-tso"']))
def test_the_search_finds_a_program_that_relies_on_their_order_and_the_simulator_repeats_it(via):
    node = written(IN_TURN.replace("VIA", via))
    failure = search_node(planned(node, "echo", "faults=reorder"), 2_000).failure
    assert failure.check == "consistency"
    assert "a reordered message" in failure.told.needs


@pytest.mark.parametrize(
    ("effort", "headline"),
    cases(
        slow=[(("--steps", "2000", "--seeds", "1", "--jobs", "1"), "✗ blind_counter.py failed the consistency check")],
        long=[(("--real-time", "--seeds", "8"), "failed the consistency check:")],
    ),
)
def test_a_write_to_a_service_that_is_overtaken_is_found_by_default(capsys, monkeypatch, effort, headline):
    skip_shrinking(monkeypatch)
    skip_shortening(monkeypatch)
    monkeypatch.setattr(Examination, "_look_without_faults", lambda self: None)
    assert _main(["test", "blind_counter.py", "--workload", "g-counter", *effort]) == 1
    assert headline in capsys.readouterr().out


@pytest.mark.slow
def test_full_simulations_find_it_too_since_their_last_messages_overtake_each_other():
    test = planned("blind_counter.py", "g-counter", "faults=reorder,nodes=1,time=1s,rate=100")
    assert any(Run(test, seed).play().is_broken("consistency") for seed in range(1, 6))


@pytest.mark.parametrize(("latency", "is_in_order"), cases(slow=[("50ms", True), ("1ms..100ms", False)]))
def test_a_latency_that_varies_reorders_what_a_program_sends_to_itself(latency, is_in_order):
    changes = f"nodes=2,concurrency=8,rate=100,time=1s,server_latency={latency}"
    test = planned(written(IN_TURN.replace("VIA", "me")), "echo", changes)
    assert Run(test, 1).play().is_broken("consistency") != is_in_order
