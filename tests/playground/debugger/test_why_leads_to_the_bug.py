"""`why` explains the check that failed the run, and reaches the place where things went wrong, in words."""

from __future__ import annotations

import re
import shlex
from enum import Enum

import pytest
from msgspec.structs import replace

from algorithms import kv
from algorithms.machine import Record
from playground.checks.verdict import CheckResult, Finding
from playground.cli.handlers.causes import explain
from playground.cli.main import _main
from playground.cli.repeat_line import without_command
from playground.cluster.recording import Intervention, Recording
from playground.debugger.time_travel.comparison import divergence
from playground.debugger.violations import choose
from playground.debugger.why.graph import Graph
from playground.debugger.why.missed import missed_write
from playground.debugger.why.sentences import contents_words
from playground.io.errors import BadInput, NothingFails
from playground.model.spec import Spec
from playground.runner.evidence import run_scenario as run
from playground.runner.run import Run, played
from playground.scripts.files.scenario import Expectations, load, read_scenario
from playground.system_api.planted_bugs.catalogue import with_bug
from playground.text.values import difference, format_value

REPR = re.compile(r"\w\(\w+=|\b[A-Z]\w+\(\)|\b(None|True|False)\b|[(\[ ]b?'[^']*'[,)\]]|<\w+[. ]")

LAZY = """
from algorithms.maelstrom import Node

class Lazy(Node):
    workload = "broadcast"

    def on_start(self):
        self.seen = []

    def on_broadcast(self, message):
        self.seen.append(message["message"])
        self.send("n1", "rumour", v=message["message"])
        self.reply(message)

    def on_rumour(self, message):
        self.seen.append(message["v"])

    def on_read(self, message):
        self.reply(message, messages=self.seen)
"""

MISCOPYING = """
from algorithms.maelstrom import Node

class Miscopying(Node):
    workload = "lin-kv"

    def on_start(self):
        self.store, self.last_applied = {}, 0

    def on_write(self, message):
        for peer in self.peers:
            self.send(peer, "copy", value=message["value"])
        self.store["1"], self.last_applied = message["value"] + 1000, 1
        self.reply(message)

    def on_copy(self, message):
        self.store["1"], self.last_applied = message["value"], 1

    def on_read(self, message):
        self.reply(message, value=self.store.get("1"))
"""


def scenario(text):
    return read_scenario(f'title = "t"\n{text}', "t", "t.toml")


def texts(run, subject="violation", bug=None):
    with with_bug(bug):
        return [each.text for each in explain(run, subject, None).reasons]


def failed(name, at):
    return CheckResult(name, "fail", name, (Finding(name, at),))


# ---------------------------------------------------------------- which check


@pytest.mark.parametrize(
    ("expect", "name", "chosen"),
    [
        (Expectations(), "", "early"),
        (Expectations(may_fail=("early",)), "", "late"),
        (Expectations(fails=("early",)), "", "late"),
        (Expectations(fails=("late",), may_fail=("early",)), "", "late"),
        (Expectations(may_fail=("early",)), "early", "early"),
    ],
)
def test_the_check_that_failed_the_run_is_chosen(expect, name, chosen):
    assert choose([failed("late", 2), failed("early", 1)], name, expect).name == chosen


def test_neither_an_allowed_failure_nor_a_demonstrated_one_stands_in_for_an_unmet_step():
    with pytest.raises(NothingFails, match='allows "early" to fail'):
        choose([failed("early", 1)], "", Expectations(may_fail=("early",)))
    with pytest.raises(NothingFails, match=r"steps do not count as checks \(steps"):
        choose([failed("early", 1), failed("steps", 2)], "", Expectations(fails=("early",)))


@pytest.mark.slow
def test_a_saved_run_remembers_what_may_fail(tmp_path, capsys):
    source, saved = tmp_path / "s.toml", str(tmp_path / "run.json")
    steps = "wait 200ms\ncut n1 -- n2\nput x 2\nwait 20ms\nkill n1\nwait 1s\nget x\nwait 1s"
    cluster = 'cluster = {services = ["primary_backup"], nodes = 2, primary_backup.replication = "asynchronous"}'
    source.write_text(
        f'title = "t"\nsteps = """{steps}"""\n{cluster}\nexpect.may_fail = ["linearizable", "lost-write"]'
    )
    assert _main(["run", str(source), "--save", saved]) == 0
    assert _main(["why", saved]) == 2
    advised = shlex.split(capsys.readouterr().err.partition("run this: playground ")[2])
    assert _main(advised) == 0
    assert capsys.readouterr().out.startswith(f"The check `{advised[-1]}` failed")
    assert _main(["why", saved, "linearizable"]) == 0


# ---------------------------------------------------------------- the repeat line


@pytest.mark.parametrize(
    ("typed", "meant"),
    [
        ("'  repeat: playground run a.toml --seed 7' --to b", "a.toml --seed 7 --to b"),
        ("repeat: playground run a --profile swarm --plant b --seed 7", "a --profile swarm --plant b --seed 7"),
        ("--json \"playground run a --node 'python3 n.py' --seed 7\" c1", "--json a --node 'python3 n.py' --seed 7 c1"),
        ("'repeat: pytest t.py::test_a --chaos-seed 7'", "t.py::test_a --seed 7"),
        ("'playground replay run.json'", "run.json"),
        ("a 'role(n1) == leader'", "a 'role(n1) == leader'"),
    ],
)
def test_a_repeat_line_becomes_the_arguments_of_the_command(typed, meant):
    assert without_command(shlex.split(typed)) == shlex.split(meant)


def test_a_repeat_line_that_was_cut_short_is_refused():
    with pytest.raises(BadInput, match="copy the whole line"):
        without_command(["playground run a --node 'python3"])


def test_why_explains_the_run_whose_repeat_line_it_is_given(tmp_path, capsys):
    file = tmp_path / "two words.toml"
    file.write_text('title = "t"\nchaos = {start = "100ms", duration = "300ms"}')
    assert _main(["run", str(file), "--profile", "leaders", "--plant", "vote-not-saved", "--seed", "4"]) == 1
    report = capsys.readouterr().out
    assert _main(["why", report.splitlines()[-1]]) == 0
    with with_bug("vote-not-saved"):
        result = Run(load(str(file)).with_profile("leaders"), 4).play().result()
    failed = [(check.name, check.violations[0]) for check in result.checks if check.verdict == "fail"]
    name, finding = min(failed, key=lambda pair: pair[1].at)
    violation = f"at {finding.at / 1e6:.3f} s: {finding.sentence}"
    assert capsys.readouterr().out.startswith(f"The check `{name}` failed {violation}")
    line = report.partition(f"✗ {name}: this check failed.")[2].splitlines()[1]
    assert f"violation {violation}" in re.sub(r" \(the first of \d+\)", "", line)


# ---------------------------------------------------------------- where it leads


@pytest.mark.slow
def test_the_answer_starts_where_a_replica_diverged_and_shows_the_difference():
    first, second, *_ = texts(load("raft-minority-leader"), "same-store", "unverified-entries-committed")
    assert first == 'n3 diverged at entry 18: ak1 is "c1.2 c1.5 " there, and "c1.2 c1.9 " on n2, n4 and n5'
    assert second.startswith("n3: receives AppendEntries")
    assert "committed up to index 18" in second


def test_the_replica_that_diverged_need_not_be_the_one_at_which_the_check_noticed(tmp_path, capsys):
    node, file = tmp_path / "miscopying.py", tmp_path / "s.toml"
    node.write_text(MISCOPYING)
    cluster = 'cluster = {services = ["maelstrom"], nodes = ["n0", "n1", "n2"], maelstrom.workload = "lin-kv"}'
    file.write_text(f'title = "t"\nsteps = """at 100ms maelstrom: rpc n0 write 1 5\nwait 100ms"""\n{cluster}')
    assert _main(["why", str(file), "same-store", "-v", "--node", str(node)]) == 0
    _, first, second, *_ = capsys.readouterr().out.splitlines()
    assert first.endswith("n0 diverged at entry 1: key 1 is 1005 there, and 5 on n1 and n2")
    assert "n0: receives write #1 from c1" in second


def test_a_stale_read_leads_to_the_write_that_it_missed_and_to_where_that_should_have_been_sent():
    found = texts(load("primary-backup-lost-write"))
    place = found.index("the read missed c1's write of 2 to x, which n1 acknowledged here")
    assert found[place + 1 : place + 4] == [
        "the write had reached only n1 when n2 responded",
        "no server sent the value to n2; n1 could have sent it here:",
        "n1: receives ClientRequest #6 from c1 → sends ClientResponse",
    ]


@pytest.mark.slow
def test_a_missed_write_is_found_without_the_help_of_the_check():
    found = texts(load("ring-sloppy-quorum-stale-read"))
    assert 'the read missed c1\'s write of "new" to x, which n4 acknowledged here' in found
    assert "the write had reached only n1, n2 and n4 when n3 responded" in found


def test_a_write_that_the_read_has_seen_replaced_is_not_called_missed():
    commands = (Intervention(300_000, "put x 1"), Intervention(400_000, "put x 2"), Intervention(500_000, "get x"))
    running = played(Recording(Spec(), 1, commands, 600_000))
    first, second, read = running.operations
    graph = Graph.of(running.recording)
    assert not list(missed_write(graph, Finding("", read.ended_at, evidence=(first, second, read)), "raft"))
    stale = Finding("", read.ended_at, evidence=(first, second, replace(read, result=1)))
    assert "write of 2 to x" in next(missed_write(graph, stale, "raft")).text


@pytest.mark.slow
def test_a_missing_watch_event_leads_to_the_turn_that_should_have_sent_it():
    steps = "at 500ms watch / --recursive on c1\nat 700ms reconnect n2 on c1\n"
    steps += "at 900ms ls / on c1\nat 1.1s create /a x on c1\nwait 100ms"
    keeper = scenario(f'steps = """{steps}"""\ncluster = {{services = ["keeper"], nodes = 3}}')
    with with_bug("watches-not-set-again"):
        reasons = explain(keeper, "violation", None).reasons
    (due,) = (each for each in reasons if each.text.endswith("should have sent the event to c1"))
    (connected,) = (each for each in reasons if each.text.startswith("c1 connected to n2 here"))
    assert (due.point.node, due.point.received.kind, due.point.at // 100_000) == ("n2", "Commit", 11)
    assert (connected.point.received.kind, connected.point.at // 100_000) == ("ConnectResponse", 7)


@pytest.mark.slow
def test_the_messages_of_a_users_own_node_are_shown_with_their_contents(tmp_path, capsys):
    node, file = tmp_path / "lazy.py", tmp_path / "s.toml"
    node.write_text(LAZY)
    steps = "at 100ms cut n0 -> n1\nat 200ms maelstrom: rpc n0 broadcast 77\nwait 100ms"
    cluster = 'cluster = {services = ["maelstrom"], nodes = ["n0", "n1"], maelstrom.workload = "broadcast"}'
    file.write_text(f'title = "t"\nsteps = """{steps}"""\n{cluster}')
    assert _main(["why", str(file), "-v", "--node", str(node)]) == 0
    out = capsys.readouterr().out
    assert re.search(r'receives read_ok #\d+ from n1 \(\{"type":"read_ok","messages":\[\]', out)
    assert "the read missed c1's write of 77, which n0 acknowledged here" in out
    assert re.search(r"rumour #\d+ from n0 to n1: lost \(the link is cut\)\n.*  cut n0 -> n1", out)


def test_a_report_lists_every_failed_step_with_its_time():
    steps = "\n".join(f"wait 10ms\nexpect term(n1) == {100 + each}" for each in range(12))
    check = run(scenario(f'steps = """{steps}"""\ncluster.nodes = 1')).checks[-1]
    assert [each.at for each in check.findings] == list(range(10_000, 130_000, 10_000))
    places = [check.detail.index(f", at {finding.at // 1_000}ms") for finding in check.findings]
    assert (places, check.detail.count(", at ")) == (sorted(places), 12)


# ---------------------------------------------------------------- words


class Colour(Enum):
    DARK_RED = 1


class Parcel(Record, frozen=True):
    to_whom: str
    parts: tuple = ()
    data: bytes = b""
    colour: Colour | None = None


@pytest.mark.parametrize(
    ("value", "words"),
    [
        (Parcel("a"), 'Parcel (to whom "a")'),
        (
            Parcel("a", (1, None, True), colour=Colour.DARK_RED),
            'Parcel (to whom "a", parts [1, nothing, true], colour dark red)',
        ),
        (b"GET /\r\n", '"GET /\\r\\n"'),
        (b"\xff\x00", "0xff00"),
        ({"a": {2, 1}}, '{"a": [1, 2]}'),
    ],
)
def test_a_value_is_told_without_pythons_notation(value, words):
    assert format_value(value) == words


def test_of_a_packet_with_bytes_only_those_are_shown():
    assert contents_words(Parcel("a", data=b"hello")) == '"hello"'
    assert contents_words(Parcel("a", (1,))) == 'to whom "a", parts [1]'


def test_a_difference_is_shown_where_it_is():
    same = "x" * 100
    one, other = (kv.Pairs((kv.Pair("a", 1), kv.Pair("b", f"{same}{end}"))) for end in ("left", "right"))
    assert difference(one, other) == ("b", '...xxxxxxxxxxxxleft"', '...xxxxxxxxxxxxright"')
    assert difference({"a": [1, 2]}, {"a": [1]}) == ("a.1", "2", "nothing")


def test_diff_says_in_words_what_each_run_does():
    one, other = (Recording(Spec(), 1, (Intervention(8_000, each),), 10_000) for each in ("get k17", "put k1 5"))
    found = divergence(one, other)
    assert found.one.startswith("0.008000 s  c1 (raft) receives the command: get k17 → sends ClientRequest to n")
    assert found.other.startswith("0.008000 s  c1 (raft) receives the command: put k1 5 → ")
    assert not REPR.search(found.one + found.other)


@pytest.mark.slow
@pytest.mark.parametrize(
    "system", ["raft", "ring", "paxos", "synod", "broker", "keeper", "primary-backup", "balancer", "maelstrom"]
)
def test_no_turn_of_a_busy_cluster_is_told_in_pythons_notation(system):
    running = Run.of(load("maelstrom-lin-kv" if system == "maelstrom" else f"{system}-random-chaos"))
    running.play_to({"broker": 2_300_000, "synod": 3_000_000, "primary-backup": 3_000_000}.get(system, 1_200_000))
    told = [str(each) for each in Graph.of(running.recording).points]
    assert any(re.search("the request (succeeds|returns|completes|fails|ends)", each) for each in told)
    assert [each for each in told if REPR.search(each)] == []
