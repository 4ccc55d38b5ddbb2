"""Plain programs are checked by their variables: correct Rafts of three styles pass, and classic bugs are found."""

import os
from itertools import product
from pathlib import Path

import pytest
from helpers.programs import failures, played, scenario
from helpers.raft_mutants import copy_the_rafts, generate_stubs, plant
from helpers.tiers import cases

from playground.cli.main import _main
from playground.io.errors import BadInput

WRITE = ("--write", "put.py {key} {value}")
SHORT = ("--seed", "2")
"""Seed 1 has a long quiet ending, and the next five have more faults instead."""
SEEDS = int(os.environ.get("RAFT_SEEDS", "3"))
"""For each correct Raft, in the long tests."""


@pytest.fixture(autouse=True)
def command(tmp_path, monkeypatch, capsys):
    copy_the_rafts(tmp_path)
    monkeypatch.chdir(tmp_path)

    def run(script, *options, seeds=1):
        code = _main(["test", *(f"{script} {me}" for me in range(3)), "--jobs", "1", "--seeds", str(seeds), *options])
        return code, "".join(capsys.readouterr())

    return run


@pytest.mark.slow
def test_reading_changes_no_digest():
    servers = "one_host = true\non = ['n1: threads.py 0', 'n2: threads.py 1', 'n3: threads.py 2']\n"
    steps = "at 1s restart n1\nwait 1s"
    plain, read = (
        played(scenario(steps=steps, settings=servers + more, nodes=3))[0] for more in ("", "consensus = true")
    )
    assert plain.digest == read.digest
    assert [check.saw_nothing for check in read.checks if check.name == "one-vote"] == [False]


ACCOUNT = """
import os, threading, time
class Account:
    def __init__(self):
        self.cash, self.savings, self.lock = 10, 0, threading.RLock()
    def move(self):
        with {guard}:
            self.cash -= 1
            {pause}
            self.savings += 1
def main():
    account = Account()
    while True:
        time.sleep(0.1)
        account.move()
main()
"""
RULE = "from playground import always\n@always\ndef money_stays(self):\n    return self.cash + self.savings == 10\n"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("guard", "pause", "is_broken"),
    [
        ("self.lock", "time.sleep(0.01)", False),
        ("open('file', 'w') as file", "os.fsync(file)", False),
        ("open('file', 'w') as file", "time.sleep(0.01)", True),
    ],
)
def test_a_rule_is_not_applied_to_an_update_that_is_half_done(guard, pause, is_broken):
    Path("money.py").write_text(RULE)
    found = failures(scenario(ACCOUNT.format(guard=guard, pause=pause), steps="wait 1s", settings="rules = 'money.py'"))
    assert ['violated the rule "money stays": n1 has cash=9, savings=0' in text for text in found] == [True] * is_broken


@pytest.mark.parametrize(("value", "count"), [("'x'", 0), ("os.environ['PLAYGROUND_NODE']", 1)])
@pytest.mark.parametrize("pattern", [r"(?P<value>\w+) at (\d+)", r"(\w+) at (?P<index>\d+)"])
def test_servers_must_apply_the_same_value_at_an_index(pattern, value, count):
    found = failures(scenario(f"import os\nprint({value}, 'at 7')", settings=f"applied = '{pattern}'", nodes=2))
    assert ["at index 7" in text for text in found] == [True] * count


def test_the_checks_of_a_later_service_keep_their_names():
    result, _ = played(scenario("pass", steps="wait 1s", services='"program", "raft"'))
    assert not any(check.name.endswith("same-commits") for check in result.checks)


NODE = """
import json, sys
class Raft:
    def __init__(self):
        self.state, self.current_term, self.voted_for = "follower", 0, None
raft = Raft()
for line in sys.stdin:
    message = json.loads(line)
    body = {"type": "init_ok", "in_reply_to": message["body"]["msg_id"]}
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}), flush=True)
    raft.state, raft.current_term = "leader", 1
"""
CLASS = """
from playground import Node
FOLLOWER, LEADER = 0, 1
class Raft(Node):
    def on_start(self):
        self.raft = {"type": LEADER, "term": 1, "log": []}
"""


@pytest.mark.slow
@pytest.mark.parametrize("source", [NODE, CLASS], ids=["program", "class"])
def test_the_leaders_of_nodes_are_read_in_the_same_way(source, capsys):
    Path("node.py").write_text(source)
    code = _main(["test", "node.py", "--workload", "election", "--steps", "200", "--seeds", "1", "--jobs", "1"])
    report = "".join(capsys.readouterr())
    assert (code, "both leaders of term 1" in report) == (1, True), report


def test_a_pattern_of_applied_needs_two_groups():
    with pytest.raises(BadInput, match="needs groups for the index and the value"):
        scenario("pass", settings=r"applied = 'applied (\d+)'")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "words"),
    [
        (("--variables", "Sever"), 'called "Sever"'),
        (("--rules", "absent.py"), "absent.py"),
        (("--rules", "client.py"), "client.py has no rule"),
    ],
)
def test_an_option_that_would_check_nothing_is_refused(command, options, words):
    code, report = command("threads.py", *options)
    assert (code, words in report) == (2, True), report


@pytest.mark.slow
def test_a_trace_has_calls_and_variables_and_ends_at_the_failure(command):
    generate_stubs()
    output = r"""print('"GET / HTTP/1.1" 200 -\nwon\tit')"""
    plant("grpc_raft.py", "node.update(type=LEADER,", f"{output}; node.update(type=LEADER,")
    code, report = command("grpc_raft.py", "--never", "won", *SHORT)
    trace = report.partition("What happened:\n")[2].partition("\n\n")[0]
    assert code == 1, report
    assert all(words in trace for words in (": RequestVote(term=1 ", "sets type=candidate", " won it")), report
    assert ("HTTP" in trace, "✗" in trace.splitlines()[-1]) == (False, True), report


WORK = {"raft.py": WRITE, "threads.py": ("--client", "client.py"), "grpc_raft.py": ()}


@pytest.mark.parametrize(("script", "seeds"), cases(slow=[("grpc_raft.py", 1)], long=product(WORK, [SEEDS])))
def test_a_correct_raft_is_not_accused(command, script, seeds):
    generate_stubs()
    code, report = command(script, *WORK[script], seeds=seeds)
    assert (code, "no committed entries lost or changed" in report) == (0, True), report


@pytest.mark.parametrize("seeds", cases(slow=[1], long=[4]))
def test_a_leader_may_wait_under_its_lock_before_it_steps_down(command, seeds):
    generate_stubs()
    plant(
        "grpc_raft.py",
        '        node["type"] = FOLLOWER\n',
        '        time.sleep(0.03)\n        node["type"] = FOLLOWER\n',
    )
    code, report = command("grpc_raft.py", *SHORT, seeds=seeds)
    assert (code, "one leader per term" in report) == (0, True), report


SNAPSHOTS = """
class Log:
    def __init__(self, entries):
        self.gone, self.entries = [], entries
    def __len__(self):
        return len(self.gone) + len(self.entries)
    def __getitem__(self, place):
        return (self.gone + self.entries)[place]
    def __setitem__(self, tail, entries):
        self.entries = (self[: tail.start] + entries)[len(self.gone) :]
    def append(self, entry):
        self.entries.append(entry)
    def compact(self, length):
        if length > len(self.gone) + 3:
            self.gone, self.entries = self[:length], self[length:]
"""


@pytest.mark.parametrize("seeds", cases(slow=[1], long=[6]))
def test_a_log_that_is_cut_under_an_unknown_name_is_skipped_and_the_pass_says_so(command, seeds):
    plant("raft.py", "class Server", f"{SNAPSHOTS}class Server")
    plant("raft.py", "self.log], file", "self.log[:]], file")
    plant("raft.py", "= Role.FOLLOWER, -1", "= Role.FOLLOWER, -1; self.log = Log(self.log)")
    plant("raft.py", "sleep(HEARTBEAT)", "sleep(HEARTBEAT); self.log.compact(self.commit_index + 1)")
    code, report = command("raft.py", *WRITE, seeds=seeds)
    assert (code, "Snapshots truncate the logs" in report) == (0, True), report
    assert "no committed entries lost" not in report
