"""What `playground test` advises for plain programs works: each test runs the command or the flag that it has read."""

import io
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from helpers.advice import Shell, consumer, written
from helpers.programs import scenario, skip_shrinking
from helpers.tiers import cases

from playground.checks.evidence import Evidence, Remark
from playground.experiments.causes import new_causes
from playground.io.deadline import OUT_OF_TIME
from playground.serve.cluster import allowing, served_scenario
from playground.usercode.hosts.maelstrom import hosting
from playground.usercode.hosts.program.real_ports import how_to_serve
from playground.usercode.testing.programs.streaks import MESSAGE_FLOOD
from playground.usercode.testing.slowness import blaming_a_flood, profile_slow_run

ROOT = Path(__file__).parents[4]


@pytest.fixture(autouse=True)
def shell(tmp_path, monkeypatch, capsys):
    shutil.copytree(ROOT / "examples" / "programs", tmp_path, dirs_exist_ok=True)
    shutil.copy(Path(__file__).parent / "bugs" / "tiny_raft.py", tmp_path)
    monkeypatch.chdir(tmp_path)
    skip_shrinking(monkeypatch)
    yield Shell(capsys)
    hosting.dismiss()


# ---------------------------------------------------------------- flags and commands

SOURCES = {
    "fragile.py": """
        import os, time
        if os.path.exists("began") and not os.path.exists("crashed"):
            open("crashed", "w").close()
            raise RuntimeError("a stale lock file")
        open("began", "w").close()
        print("working")
        time.sleep(1)
    """,
    "sleepy.py": """
        import os, time
        for _ in range(200 * os.path.exists("began")):
            time.sleep(1)
        open("began", "w").close()
        time.sleep(1)
    """,
    "late.py": """
        import time
        print("sent 1")
        for _ in range(200):
            time.sleep(1)
        while True:
            print("shipped 1")
            time.sleep(10)
    """,
    "ticks.py": "print('tick')",
    "jobs/worker.py": "import ticks",
}
RAFT = tuple(f"tiny_raft.py {me}" for me in range(3))
WRITES = ("--write", "set {key} {value}")


def write_programs():
    Path("jobs").mkdir()
    for name, source in SOURCES.items():
        written(source, name)
    written(Path("producer.py").read_text().replace('acks="all"', "acks=1"), "acks1.py")
    consumer('logging.warning("shipped %s", order["id"])')


def advice(arguments, code, words, then, promise, name):
    """The test with `arguments` ends with `code`, and what follows `words` in its output ends with `then`."""
    return pytest.param(arguments, code, words, then, promise, id=name)


LATE = "late.py", "--seeds", 1, "--acknowledged", r"sent (\d)", "--processed", r"shipped (\d)"
FRAGILE, ACKS_1 = ("fragile.py", "--seeds", 6), ("acks1.py", "--seed", 7)


@pytest.mark.parametrize(
    ("arguments", "code", "words", "then", "promise"),
    cases(
        slow=[advice(("jobs/worker.py", "--seeds", 1), 2, "so add ", 0, "passed", "--env")],
        long=[
            advice(FRAGILE, 1, "test with restarts: ", 0, "RuntimeError", "--restart"),
            advice(FRAGILE, 1, "or run: ", 0, "known", "--known"),
            advice(FRAGILE, 1, "other failures, add ", 1, "of 6 seeds failed", "--keep-going"),
            advice(FRAGILE, 1, "To reproduce it: ", 1, "RuntimeError", "run"),
            advice(ACKS_1, 1, "can tolerate this: ", 0, "passed", "--allow lost-write"),
            advice(ACKS_1, 1, "or run: ", 0, "passed", "--known lost-write"),
            advice(("producer.py", "--seeds", 20), 1, "can tolerate this: ", 0, "passed", "--allow duplicate"),
            advice(("sleepy.py", "--seeds", 6), 1, "need more time, add ", 0, "termination", "--patience"),
            advice(LATE, 2, "later, add ", 0, "passed", "late"),
            advice((*RAFT, *WRITES, "--seeds", 2), 1, "survive a restart, add ", 0, "passed", "--spare"),
            advice(("ticks.py", "--seeds", 1), 0, "; try ", 0, "in 50 seeds", "--seeds"),
            advice(("ticks.py", "--time", "1ms"), 3, "more time: ", 0, "passed", "--time"),
            advice(("producer_fixed.py", "--seeds", 1), 0, "timings, use ", 0, "Kafka's defaults", "--real-timings"),
            advice(
                ("consumer_fixed.py", "--seeds", 1), 0, "restarted. To change this, use ", 0, "no crash", "--no-restart"
            ),
            advice(("app.py", "--seeds", 1), 3, "reports success, add ", 0, "no lost record", "--processed"),
            advice((*RAFT, "--seeds", 1), 0, "were tested. To change this, use ", 1, "same-commits", "--write"),
        ],
    ),
)
def test_advice_does_what_it_promises(shell, arguments, code, words, then, promise):
    write_programs()
    told = shell.test(*arguments)
    assert told.code == code, told.text
    advised = told.after(words)
    if advised[0] != "playground":
        sentence = re.sub(r"(?<=\w)\.$|, or .*", "", " ".join(map(shlex.quote, advised)))
        told = shell.test(*arguments, *shlex.split(sentence))
    elif "--time" in advised:  # Without a number of seeds, it would use all that time.
        told = shell.run([*advised, "--seeds", 2])
    else:
        told = shell.run(advised)
    assert (told.code, promise in told.text) == (then, True), told.text


@pytest.mark.parametrize("step", cases(slow=["search", "pdb", "fixed"]))
def test_the_advice_after_a_saved_failure_keeps_its_flags(shell, monkeypatch, step):
    app = written("print('bad news')\nprint('worse news')")
    assert shell.test(app, "--never", "bad", "--seeds", 1).code == 1
    if step == "fixed":
        written("print('good news')")
    told = shell.test(app, "app-failure.toml")
    if step == "pdb":
        monkeypatch.setattr("sys.stdin", io.StringIO("q\n"))
        assert "(Pdb)" in shell.run(told.after("To debug the failure: ")).text
    else:
        told = shell.run([*told.after("or run: " if step == "search" else "for other failures: "), "--seeds", 1])
        assert (told.code, "known" in told.text or "your rules" in told.text) == (0, True), told.text


LOSSY = """
import time, redis
def again(request):
    while True:
        try:
            return request()
        except redis.RedisError:
            time.sleep(0.2)
store = redis.Redis(socket_timeout=1)
for order in range(30):
    again(lambda: store.sadd("orders", order)), time.sleep(0.1)
assert again(lambda: store.scard("orders")) == 30
"""


@pytest.mark.outside
@pytest.mark.long
def test_without_lossy_only_the_programs_own_mistakes_are_left(shell):
    pytest.importorskip("fakeredis")
    arguments = written(LOSSY), "--spare", "app", "--seeds", 20
    assert "omit --lossy" in shell.test(*arguments, "--lossy").text
    assert shell.test(*arguments).code == 0


@pytest.mark.slow
def test_a_loss_that_is_allowed_or_known_does_not_come_back_under_another_name():
    same_loss = ["lost-write", "inconsistent-offsets", "nonmonotonic-send"]
    served = served_scenario(["broker"], None, (), print)
    assert sorted(allowing(served, ["lost-write"]).expect.may_fail) == sorted(same_loss)
    assert new_causes([*same_loss, "duplicate"], ["lost-write"]) == ["duplicate"]
    assert new_causes(["nonmonotonic-send"], ["lost-write"]) == ["nonmonotonic-send"]


# ---------------------------------------------------------------- what cannot be imported

NODE = "\nimport sys\nfor line in sys.stdin:\n    print('init_ok')"


@pytest.mark.parametrize(
    ("line", "blames_python"),
    cases(
        slow=[
            ("from outbox_fixed import nothing", False),
            ("import jobs.nothing", False),
            ("from . import outbox", False),
            ("from typing import Nothing", True),
        ]
    ),
)
def test_only_what_another_python_may_have_is_blamed_on_ours(shell, line, blames_python):
    write_programs()
    written("", "outbox_fixed.py")
    told = shell.test(written(line + NODE), "--as", "node", "--workload", "echo")
    assert (told.code, "line 1" in told.text, "playground's Python" in told.text) == (2, True, blames_python)


# ---------------------------------------------------------------- real ports


@pytest.mark.parametrize(
    ("code", "topics"),
    [
        ('c.subscribe(["orders", "refunds"], on_assign=log)', ["orders", "refunds"]),
        ('TOPIC = os.getenv("KAFKA_TOPIC", "orders")\nc.subscribe([settings.TOPIC])\np.produce("mail", x)', ["orders"]),
        ("await consumer.subscribe({ topic: 'orders', fromBeginning: true })", ["orders"]),
        ("c.subscribe(sys.argv[1:])", ["TOPIC"]),
        ('c.subscribe(["orders"])\np.produce("orders", x)', []),
        ('p.produce("orders", x)', []),
    ],
)
def test_a_consumer_is_told_to_fill_the_topics_that_it_does_not_write(code, topics):
    how = how_to_serve("broker", 9092, "python app.py", code)
    assert re.findall(r"topic create (\w+)", how) == re.findall(r"produce (\w+)", how) == topics
    assert ("-- python app.py" in how) == (not topics)


CONFLUENT = """
import json, sys
from confluent_kafka import Consumer
consumer = Consumer({"bootstrap.servers": sys.argv[1], "group.id": "g", "auto.offset.reset": "earliest"})
consumer.subscribe(["orders"])
while (record := consumer.poll(1)) is None or record.error():
    pass
print("shipped", json.loads(record.value())["id"])
"""


@pytest.mark.outside
@pytest.mark.long
def test_the_commands_for_real_ports_give_a_consumer_its_records(shell):
    """They run as they are printed, but on a free port."""
    pytest.importorskip("confluent_kafka")
    told = shell.test(written(CONFLUENT))
    serve = shlex.split(re.search(r'start "(.*?)"', told.text)[1].replace("9092", "0"))
    words = told.after("terminal run: ")
    feed, program = words[: words.index("&&")], words[words.index("&&") + 1 :]
    python = [sys.executable, "-m"]
    with subprocess.Popen([*python, *serve, "--json"], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as served:
        try:
            opened = json.loads(served.stdout.readline())
            control = {"PLAYGROUND_CONTROL": opened["control"]["url"], "PLAYGROUND_TOKEN": opened["control"]["token"]}
            subprocess.run([*python, *feed], env=os.environ | control, check=True, timeout=60)
            addresses = ",".join(port["address"] for port in opened["ports"])
            output = subprocess.check_output([sys.executable, *program[1:], addresses], timeout=120)
        finally:
            served.kill()
    assert output.split() == [b"shipped", b"record-1"]


# ---------------------------------------------------------------- floods

UDP = """
import os, socket, time
wire, me = socket.socket(type=socket.SOCK_DGRAM), os.environ["PLAYGROUND_NODE"]
wire.bind(("", 7000))
others = [(peer, 7000) for peer in ("n1", "n2", "n3") if peer != me]
"""
MULTIPLYING = """
wire.settimeout(1)
while True:
    try:
        wire.recv(9)
    except OSError:
        pass
    for other in others:
        wire.sendto(b"beat", other)
"""
HEARTBEATS = """
due = 0
while True:
    if time.monotonic() >= due:
        due = time.monotonic() + 0.01
        for other in others:
            wire.sendto(b"beat", other)
    wire.settimeout(max(0.0001, due - time.monotonic()))
    try:
        message, sender = wire.recvfrom(9)
        if message == b"beat":
            wire.sendto(b"ok", sender)
    except OSError:
        pass
"""
TCP = """
import itertools, os, socket, threading
door = socket.create_server(("", 7000))
def serve():
    line = door.accept()[0]
    while line.recv(65_000):
        {answer}
if os.environ["PLAYGROUND_NODE"] == "n1":
    serve()
elif os.environ["PLAYGROUND_NODE"] == "n2":
    for attempt in itertools.count():
        try:
            {attempt}
        except OSError:
            pass
"""
CONNECTED = "line = line if attempt else socket.create_connection(('n1', 7000))"
TRAFFIC = {
    "messages that multiply": (UDP + MULTIPLYING, True),
    "retries": (
        TCP.format(answer="line.send(b'no')", attempt=f"{CONNECTED}; line.send(b'%d' % attempt); line.recv(9)"),
        True,
    ),
    "refused connections": (TCP.format(answer="pass", attempt="socket.create_connection(('n1', 7001))"), True),
    "heartbeats": (UDP + HEARTBEATS, False),
    "a large file": (TCP.format(answer="pass", attempt=f"{CONNECTED}; line.sendall(bytes(99_999))"), False),
}


@pytest.mark.parametrize("kind", cases(slow=TRAFFIC))
def test_a_flood_is_told_from_other_traffic(kind):
    source, is_flood = TRAFFIC[kind]
    remarks = profile_slow_run(scenario(source, steps="wait 3s", nodes=3), 1, 1)
    assert [remark.kind == MESSAGE_FLOOD for remark in remarks] == [is_flood]


def test_only_a_flood_takes_the_place_of_more_time():
    late, flood, slow = Remark(OUT_OF_TIME, "late"), Remark(MESSAGE_FLOOD, "storm"), Remark("slowness", "slow")
    assert blaming_a_flood(Evidence(doubts=(late,), remarks=(flood,))) == Evidence(doubts=(flood,))
    for evidence in Evidence(doubts=(late,), remarks=(slow,)), Evidence(remarks=(flood,)):
        assert blaming_a_flood(evidence) == evidence


@pytest.mark.parametrize("time", cases(slow=["1ms"], long=["3s", "10s", "20s"]))
def test_a_flood_is_named_however_far_the_test_gets(shell, time):
    told = shell.test("--server", written(UDP + MULTIPLYING), "--time", time)
    assert (told.code in (1, 3), "message storm" in told.text, "more time" in told.text) == (True, True, False)
