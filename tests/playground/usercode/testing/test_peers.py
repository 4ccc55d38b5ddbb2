"""Programs that are started in three terminals meet at localhost, and get a tick only if they were seen to work."""

import shutil
from pathlib import Path

import pytest
from helpers.programs import skip_shrinking
from helpers.tiers import cases

from playground.cli.main import _main
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.usercode.testing.programs.elections import leader_pattern
from playground.usercode.testing.programs.transcript import Printed, Transcript

TERMINALS = Path(__file__).parent / "terminals"
RAFTS = ("raft.py 0", "raft.py 1", "raft.py 2")
CLIENT = ("--client", "client.py")


@pytest.fixture(autouse=True)
def command(tmp_path, monkeypatch, capsys):
    shutil.copytree(TERMINALS, tmp_path, dirs_exist_ok=True)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(
        "playground.experiments.sweeps.progress.LOG_EVERY", float("inf")
    )  # These lines go by the clock.

    def run(*arguments, seeds=20):
        code = _main(["test", "--jobs", "1", "--seeds", str(seeds), "--time", "1h", *arguments])
        return code, "".join(capsys.readouterr())

    return run


def plant(old, new):
    source = Path("raft.py").read_text()
    assert source.count(old) == 1
    Path("raft.py").write_text(source.replace(old, new))


def printed(source, steps="wait 1s", one_host=True):
    """What `peer.py 0` on n1 and `peer.py 1` on n2 print."""
    Path("peer.py").write_text(f"import socket, sys, time\nme = int(sys.argv[1])\n{source}")
    settings = f"on = ['n1: peer.py 0', 'n2: peer.py 1']\none_host = {str(one_host).lower()}\nreal_connections = true"
    cluster = f"[cluster]\nnodes = 2\nservices = ['program']\n[cluster.program]\n{settings}"
    text = f"title = 't'\nsteps = '''{steps}'''\n{cluster}"
    transcript = Transcript()
    Run.of(read_scenario(text, "s", "s.toml"), observers=(transcript.watch,)).play_to(1_000_000)
    return [line.text for line in transcript.lines if line.by_program]


GREETING = """
family, kind, host, target = socket.{}, socket.{}, {}, {}
sock = socket.socket(family, kind)
if me == 0:
    sock.bind((host, 7000))
    if kind == socket.SOCK_STREAM:
        sock.listen()
        sock, source = sock.accept()
        sock.send(b"hello")
    else:
        _, source = sock.recvfrom(9)
        sock.sendto(b"hello", source)
    print("from", source[0])
else:
    sock.settimeout(0.5)
    try:
        sock.connect((target, 7000))
        sock.send(b"hi")
        print(sock.recv(9).decode())
    except OSError as error:
        print(type(error).__name__)
time.sleep(9)
"""


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["SOCK_STREAM", "SOCK_DGRAM"])
@pytest.mark.parametrize(
    ("family", "host", "target", "source"),
    [
        ("AF_INET", "'127.0.0.1'", "'localhost'", "127.0.0.1"),
        ("AF_INET", "'0.0.0.0'", "'127.0.0.1'", "127.0.0.1"),
        ("AF_INET", "socket.gethostname()", "socket.gethostname()", "127.0.0.1"),
        ("AF_INET", "'192.168.1.5'", "'192.168.1.5'", "127.0.0.1"),
        ("AF_INET6", "'::1'", "'::1'", "::1"),
    ],
)
def test_a_port_of_the_shared_host_is_reached_and_answers(family, kind, host, target, source):
    assert printed(GREETING.format(family, kind, host, target)) == [f"from {source}", "hello"]


@pytest.mark.slow
def test_localhost_is_private_without_the_setting_and_a_link_that_gets_faults_with_it():
    source = GREETING.format("AF_INET", "SOCK_STREAM", "'localhost'", "'localhost'")
    assert printed(source, one_host=False) == ["ConnectionRefusedError"]
    assert printed(source, "cut n1 -- n2\nwait 1s") == ["TimeoutError"]
    assert printed(source, "at 100ms restart n2\nat 101ms kill n1\nwait 1s")[-1] == "ConnectionRefusedError"


@pytest.mark.parametrize(
    ("lines", "pattern"),
    [
        (["a: [A] Became Leader (term 1)"], r"Became Leader \(term (\d+)"),
        (["a: 127.0.0.1:5000 becomes the leader of term 3"], r"becomes the leader of term (\d+)"),
        (["a: term=2 node 1: CANDIDATE -> LEADER"], r"term=(\d+).*?-> LEADER"),
        (["a: Node 1 is the leader in term 4"], r"is the leader in term (\d+)"),
        (["a: Node 1 became leader, term 1", "b: Node 2 became leader, term 1"], r"became leader, term (\d+)"),
        (
            ["a: Starting election for term 1", "a: I am the leader"],
            r"Starting election for term (?P<next>\d+)|I am the leader",
        ),
        (["a: Node 1 is the leader in term 4", "b: Node 1 is the leader in term 4"], None),
        (["a: Node 1 became leader, term 1", "b: Node 1 became leader, term 1"], None),
        (["a: Leader timed out, starting an election for term 1"], None),
        (["a: Trying to become leader in term 1"], None),
        (["b: Heartbeat from leader 1, term 1"], None),
        (["a: I am the leader"], None),
        (["a: [LEADER] reply: {'term': 0, 'success': True}"], None),
    ],
)
def test_a_pattern_is_proposed_only_for_a_line_that_the_leader_alone_prints(lines, pattern):
    found = leader_pattern([Printed(0, *line.split(": ", 1)) for line in lines])
    assert (found and found.pattern) == pattern


@pytest.mark.slow
def test_a_correct_raft_passes_with_what_was_seen(command):
    code, report = command(*RAFTS, *CLIENT, "--seed", "2", seeds=1)
    assert code == 0, report
    assert all(seen in report for seen in ("from the Raft object", "entries committed", "terms with a leader", "put "))
    assert len(report.splitlines()) <= 8


@pytest.mark.slow
def test_two_leaders_are_shown_with_their_lines_and_the_saved_run_fails_too(command):
    plant("self.vote in (None, peer) and ", "")
    code, report = command(*RAFTS, "--variables", "none")
    assert (code, report.count('printed "Node'), "failed the one-leader check" in report) == (1, 2, True), report
    assert _main(["run", "raft-failure.toml"]) == 1


BUGS = {
    "reads without the log": (
        "        self.waiting[len(self.log)] = address\n",
        """        if message["value"] is None:
            sock.sendto(json.dumps({"ok": True, "value": self.store.get(message["key"])}).encode(), address)
            return
        self.waiting[len(self.log)] = address\n""",
        CLIENT,
        1,
        "failed the linearizable check",
    ),
    "saves nothing": ('with open("new", "w") as file:', "for file in ():", CLIENT, 1, "lost all state on restart"),
    "needs every vote": ("> len(PORTS) // 2", "== len(PORTS)", (), 1, "no program has become leader since"),
    "stands only once": (
        "elif time.monotonic() >",
        "elif not self.term and time.monotonic() >",
        (),
        1,
        "failed the progress check",
    ),
    "loses its timer": (
        "self.term + 1, me, {me}",
        "self.term + 1, me, {me / (self.term < 2)}",
        (),
        1,
        "a thread crashed with ZeroDivisionError",
    ),
    "never elects": ('self.send(peer, "vote")', "pass", (), 3, "no server ever became leader"),
    "never connected": (
        '("localhost", PORTS[peer])',
        '("localhost", PORTS[peer] + 10)',
        (),
        3,
        "No program listens on 127.0.0.1:701",
    ),
    "mute": ('sock.sendto(json.dumps({"kind"', '(json.dumps({"kind"', (), 3, "never sent each other a message"),
    "never answers a write": (
        "self.waiting.pop(self.applied, None)",
        "not value and self.waiting.pop(self.applied, None)",
        CLIENT,
        3,
        "no put ever succeeded",
    ),
}
AT_ONCE = ("loses its timer",)
"""The first seed shows these. Further ones would only look for something worse."""


@pytest.mark.parametrize("bug", cases(slow=AT_ONCE, long=[bug for bug in BUGS if bug not in AT_ONCE]))
def test_a_broken_raft_gets_no_tick(command, monkeypatch, bug):
    skip_shrinking(monkeypatch)
    old, new, options, expected, words = BUGS[bug]
    plant(old, new)
    code, report = command(*RAFTS, *options, seeds=40 if expected == 1 and bug not in AT_ONCE else 1)
    print(report)
    assert (code, words in report) == (expected, True), report


TICKS = "import time\nwhile True:\n    print('tick')\n    time.sleep(0.5)\n"


@pytest.mark.slow
def test_several_servers_each_run_their_own_program(command):
    Path("ticks.py").write_text(TICKS)
    Path("fails.py").write_text("raise SystemExit(3)")
    code, report = command("--server", "fails.py", "--server", "ticks.py", seeds=1)
    assert (code, "crashed with SystemExit: 3 (fails.py" in report, "n2  tick" in report) == (1, True, True), report


def test_a_repeated_pattern_is_rejected_because_one_would_go_unchecked(command):
    Path("ticks.py").write_text(TICKS)
    code, report = command("ticks.py", "--processed", "a", "--processed", "b")
    assert (code, "--processed can be given only once" in report) == (2, True), report


@pytest.mark.slow
def test_a_fault_outlasts_the_timeout_that_a_program_waits_on(command, monkeypatch):
    skip_shrinking(monkeypatch)
    Path("follower.py").write_text("""
import os, socket, time
sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
sock.bind(("0.0.0.0", 7000))
sock.settimeout(40)
while os.environ["PLAYGROUND_NODE"] != "n1":
    sock.recv(10)
while True:
    sock.sendto(b"beat", ("n2", 7000)), sock.sendto(b"beat", ("n3", 7000))
    time.sleep(1)
""")
    code, report = command("--server", "follower.py")
    assert (code, "TimeoutError" in report) == (1, True), report
