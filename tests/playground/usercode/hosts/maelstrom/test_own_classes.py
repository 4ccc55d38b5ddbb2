"""A person's class is run, checked and repeated like a system of the playground, whatever it does."""

from __future__ import annotations

from pathlib import Path
from typing import get_args

import pytest
from helpers.own_nodes import failures, scenario, subclass
from msgspec.structs import replace

from algorithms.maelstrom.examples import EXAMPLES
from algorithms.maelstrom.protocol import WORKLOADS
from playground.cli.main import _main
from playground.cluster.digest import Digest
from playground.cluster.session import Session
from playground.io.errors import BadInput
from playground.runner.evidence import run_scenario as run
from playground.runner.run import played
from playground.scripts.files.scenario import load
from playground.usercode.hosts.maelstrom.guests import supervision
from playground.usercode.hosts.maelstrom.settings import Workload

ALONE = "on_message = Node.on_message"
"""Every server of a central example then works on its own state."""
ON_ECHO = "def on_echo(self, m): "


def test_every_workload_has_an_example_and_a_scenario() -> None:
    assert tuple(WORKLOADS) == tuple(EXAMPLES) == get_args(Workload)[:-1]  # The last is `own`.
    assert [load(f"maelstrom-{name}").spec.services[0].settings.workload for name in WORKLOADS] == list(WORKLOADS)


@pytest.mark.slow
@pytest.mark.parametrize("workload", WORKLOADS)
def test_no_check_blames_an_example_for_faults(workload: str) -> None:
    steps = "wait 600ms; isolate n1; power-loss n0; wait 200ms; restart n0 c1; pause n2; wait 400ms"
    assert failures(run(scenario(workload, changes="nodes=3,availability=0", steps=steps))) == {}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("workload", "base", "body", "words"),
    [
        ("echo", "Echo", ON_ECHO + "self.reply(m, echo=None)", "wrong-echo"),
        ("unique-ids", "Node", "def on_generate(self, m): self.reply(m, id=2**100 + m['msg_id'])", "issued twice"),
        ("broadcast", "GrowOnlySet", "def on_gossip(self, m): pass", "lost"),
        ("g-set", "GrowOnlySet", "def everything(self): return [{}, *super().everything()]", "unexpected"),
        ("g-counter", "Counter", "def everything(self): return set(super().everything())", "wrong-count"),
        ("pn-counter", "Counter", "def everything(self): return map(abs, super().everything())", "wrong-count"),
        ("kafka", "Logs", ALONE, "offset"),
        ("lin-kv", "Node", "def on_message(self, m): self.forward(m, 'seq-kv')", "not linearizable"),
        ("lin-kv", "Node", "def on_message(self, m): self.forward(m, 'lww-kv')", "not linearizable"),
        ("txn-list-append", "Transactions", ALONE, "incompatible-order"),
        ("txn-rw-register", "Transactions", ALONE, "G"),
        ("lock", "Lock", "def on_acquire(self, m): self.reply(m, token=int(self.now * 1e6))", "held it"),
        ("lock", "Lock", "def commit(self, m, **_): self.reply(m, token=1)", "token 1 had already been issued"),
        ("lock", "Lock", "def on_release(self, m): self.reply(m)", "while the lock was free"),
    ],
)
def test_each_workload_catches_wrong_answers(workload: str, base: str, body: str, words: str) -> None:
    assert words in failures(run(scenario(workload, subclass(base, body), "rate=120,lasting=0s")))["consistency"]


def test_a_weaker_consistency_allows_more() -> None:
    alone = scenario("txn-rw-register", subclass("Transactions", ALONE), "consistency=read-committed")
    assert played(alone).result().verdict == "pass"


@pytest.mark.parametrize(
    ("body", "check", "words"),
    [
        ("m['text']", "no-crash", "n0: raised KeyError: 'text' (mine.py, line 3)"),
        ("print('\\x1b[2Jbye'); raise SystemExit", "no-crash", "last output:\n    \\x1b[2Jbye"),
        ("self.on_echo(m)", "no-crash", "RecursionError"),
        ("self.reply(m, echo=self)", "no-crash", "TypeError"),
        ("self.send('linkv', 'read')", "protocol", 'there is no node "linkv"; did you mean "lin-kv"?'),
        ("self.set_timer('t', -1)", "protocol", ">= 0"),
        ("[self.send('disk', 'append', name='j', index=i, values=[1]) for i in (0, 5)]", "protocol", "no gap"),
        ("[self.cancel_timer('t') for _ in range(10_001)]", "protocol", "more than 10,000 messages"),
        ("self.reply(m)", "protocol", '"echo" is missing'),
        ("self.reply(m, type='ok')", "protocol", 'must be "echo_ok" or "error"'),
        ("self.send(m['src'], 'echo_ok')", "protocol", '"in_reply_to"'),
        ("self.fail(m, 'busy')", "protocol", 'a number in "code"'),
        ("self.fail(m, 11, 'busy')", "availability", "error 11 (temporarily-unavailable): busy"),
        ("m['msg_id'] == 3 or super().on_echo(m)", "availability", "(100% required)"),
    ],
)
def test_a_mistake_is_a_failed_check_that_names_it(body: str, check: str, words: str) -> None:
    assert words in failures(run(scenario("echo", subclass("Echo", ON_ECHO + body), "lasting=0s")))[check]


def test_an_endless_loop_is_ended(monkeypatch: pytest.MonkeyPatch) -> None:
    endless = scenario("echo", subclass("Node", "def on_start(self):\n    while True: pass"))
    monkeypatch.setattr(supervision, "TURN", 0.1)
    assert "EndlessTurn" in failures(run(endless))["no-crash"]


@pytest.mark.slow
@pytest.mark.parametrize(("code", "is_definite"), [(0, False), (13, False), (1000, False), (14, True), (30, True)])
def test_only_definite_errors_promise_that_nothing_was_done(code: int, is_definite: bool) -> None:
    stats = run(scenario("echo", subclass("Node", ON_ECHO + f"self.fail(m, {code})"))).stats
    assert (stats.operations_refused > 0, stats.operations_unknown == 0) == (is_definite, is_definite)


@pytest.mark.parametrize(
    "target", ["messages_per_operation=1", "median_latency=1ms", "max_latency=5ms", "disk_bytes=9"]
)
def test_a_missed_target_fails(target: str) -> None:
    assert list(failures(run(scenario("g-counter", changes=f"nodes=5,{target}")))) == ["targets"]


def test_faults_and_questions_know_a_message_by_its_json_type() -> None:
    steps = """cut all -- all of gossip;
        maelstrom: rpc n0 broadcast 5; wait 1s; maelstrom: rpc n1 read; wait until answer() == "[]" within 1s;
        heal; wait 1s; maelstrom: rpc n1 read; wait until answer() == "[5]" within 1s;
        expect messages(maelstrom, broadcast) == 1"""
    assert failures(run(scenario("broadcast", changes="rate=0", steps=steps.replace("\n", "")))) == {}


RANDOM = """
import random
seen = []
class Plain:
    def __init__(self):
        self.first = self.name
    def on_message(self, message):
        seen.append(self.name)
        assert set(seen) == {self.first}
        self.reply(message, id=random.random())
"""


def test_a_plain_class_has_globals_of_its_own_and_random_numbers_from_the_seed() -> None:
    first, again, other = (run(scenario("unique-ids", RANDOM), seed) for seed in (1, 1, 2))
    assert failures(first) == {}
    assert first.digest == again.digest != other.digest


def test_a_fork_goes_on_as_the_original_does_although_a_node_cannot_be_pickled() -> None:
    source = subclass("Counter", "def __init__(self): self.function = lambda: None")
    session = Session(scenario("g-counter", source).spec, 1)
    session.run_until(500_000)
    digests = Digest(), Digest()
    for each, digest in zip((session, session.fork()), digests, strict=True):
        each.world.add_observer(digest.observe)
        each.run_until(1_000_000)
    assert digests[0].hexdigest() == digests[1].hexdigest()


OUR_RAFT = """
from algorithms.raft import RaftMachine, RaftSettings
from algorithms.raft.messages import Configuration
class Mine(RaftMachine):
    def __init__(self, name, nodes):
        super().__init__(name, Configuration(nodes), RaftSettings())
"""


def test_the_playgrounds_own_raft_runs_as_a_machine_with_its_records_and_its_disk() -> None:
    steps = "wait 1s; expect leader(maelstrom); power-loss all; restart all; expect term(n0) > 0"
    assert failures(run(scenario("election", OUR_RAFT, "nodes=3", steps))) == {}


def test_a_damaged_transcript_is_refused() -> None:
    spec = scenario("echo").spec
    service = replace(spec.services[0], settings=replace(spec.services[0].settings, node="x", transcript="AAAA"))
    with pytest.raises(BadInput, match="damaged"):
        Session(replace(spec, services=(service,)), 1)


@pytest.mark.parametrize(
    ("arguments", "source", "words"),
    [
        ("a.py", "def f(:", "a.py, line 1: "),
        ("a.py", "from playground import Node\n1 / 0", "ZeroDivisionError: division by zero (a.py, line 2)"),
        ("a.py", "from playground import Node", "has no subclass of Node"),
        ("a.py", "import sys", "is a plain program"),
        ("a.py", "dest = in_reply_to = input()", "a.py --workload echo"),
        ("a.py", subclass("Node", "workload = 'eco'"), 'did you mean "echo"'),
        ("a.py --node cat", "", "use only one"),
        ("b.py", "", "cannot be read"),
        ("raft-leader-crash --node cat", "", "a service of kind maelstrom"),
        ("maelstrom-echo --node no-such-program", "", "no such program"),
        ("maelstrom-echo --node '", "", "no closing quotation"),
        ("maelstrom-echo --lockstep", "", "--node"),
        ("maelstrom-echo --with node=3", "", 'did you mean "nodes"'),
        ("maelstrom-echo --with nodes=0", "", "from 1 to 50"),
        ("maelstrom-echo --with faults=partitions", "", 'did you mean "partition"'),
        ("maelstrom-echo --with topology=tree", "", "--with"),
    ],
)
def test_bad_input_is_one_sentence(
    arguments: str, source: str, words: str, tmp_path: Path, monkeypatch, capsys
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("a.py").write_text(source, encoding="utf-8")
    assert _main(["run", *arguments.split()]) == 2
    (line,) = capsys.readouterr().err.splitlines()
    assert words in line
