"""A pass names a property only if the work behind it has happened."""

import shlex
from pathlib import Path

import pytest
from helpers.programs import failures, scenario, skip_shrinking
from helpers.tiers import cases

from playground.cli.main import _main
from playground.usercode.hosts.maelstrom import hosting
from playground.usercode.testing import coverage, options
from playground.usercode.testing.preparation import prepare
from playground.usercode.testing.programs import dry_run
from playground.usercode.testing.search import Examination

PROPERTIES = coverage.OF_CONDUCT | coverage.OF_DATA


@pytest.fixture(autouse=True)
def command(tmp_path, monkeypatch, capsys):
    """Tests a source. Returns the exit code, the line with the tick if there is one, and standard error."""
    monkeypatch.chdir(tmp_path)
    skip_shrinking(monkeypatch)
    monkeypatch.setattr(Examination, "_look_without_faults", lambda self: None)

    def run(source, flags="", effort="--seeds 1"):
        Path("app.py").write_text(source)
        Path("client.py").write_text("def get(key): pass\ndef put(key, value): pass")
        code = _main(["test", "--jobs", "1", *shlex.split(f"{effort} {flags}"), *["app.py"] * ("app.py" not in flags)])
        out, err = capsys.readouterr()
        return code, "".join(line for line in out.splitlines() if line.startswith("✓")), err

    yield run
    hosting.dismiss()


# ---------------------------------------------------------------- each property


def node(workload, body="", **replies):
    handlers = "".join(f"    def on_{kind}(self, m): self.reply(m, {fields})\n" for kind, fields in replies.items())
    source = f"from playground import Node, always\nclass Idle(Node):\n    workload = {workload!r}\n"
    return f"{source}    {body}\n{handlers}", "--nodes 1 --steps 60"


REFUSAL = "type='error', code=22"
ONLY_READS = "**{'txn': m['txn']} if all(f == 'r' for f, _, _ in m['txn']) else {'type': 'error', 'code': 30}"
ECHO = "echo=m['echo']"
HELLO, CRASH = "print('hello')", "print('hello')\nraise KeyError"
RECORDS = "--acknowledged 'sent (.)' --processed 'done (.)'"
LOCK = "--acquired entered --released left"
LISTENER = "import socket\nsocket.create_server(('', 7000)).accept()"
SLEEPING_RAFT = f"""
class Raft:
    def __init__(self):
        self.current_term, self.voted_for, self.role, self.log, self.commit_index = 0, None, "follower", [], 0
raft = Raft()
{LISTENER}
"""
MODEL = "model = (lambda: 0), (lambda state, op: (op.result == state, state + 1))"
IDLE = {
    "no-crash": ("", ""),
    "one-leader": node("election", "role, term = 'follower', 0"),
    "elected": node("election", "role = 'follower'"),
    "one-vote": (SLEEPING_RAFT, "--server app.py"),
    "same-commits": (SLEEPING_RAFT, "--server app.py"),
    "one-holder": (CRASH, f"{LOCK} --allow no-crash"),
    "progress": (HELLO, "--progress done"),
    "liveness": node("echo", "def on_echo(self, m): pass"),
    "ends": (CRASH, "--allow no-crash"),
    "echo": node("echo", echo=REFUSAL),
    "unique-ids": node("unique-ids", generate=REFUSAL),
    "broadcast": node("broadcast", broadcast="", topology="", read="messages=[]"),
    "g-set": node("g-set", add="", read="value=[]"),
    "g-counter": node("g-counter", add="", read="value=0"),
    "pn-counter": node("pn-counter", add=REFUSAL, read="value=0"),
    "kafka": node("kafka", send=REFUSAL, poll="msgs={}", commit_offsets="", list_committed_offsets="offsets={}"),
    "lin-kv": node("lin-kv", read="type='error', code=20", write="", cas="type='error', code=20"),
    "txn-list-append": node("txn-list-append", txn=ONLY_READS),
    "txn-rw-register": node("txn-rw-register", txn=ONLY_READS),
    "lock": node("lock", acquire=REFUSAL, release=""),
    "own": node({"take": {}}, MODEL, take=REFUSAL),
    "linearizable": (LISTENER, "--client client.py"),
    "same-applied": ("print('applied 1 a')", "--applied 'applied (.) (.)'"),
    "same-store": node("echo", "last_applied, store = 0, {}", echo=ECHO),
    "at-least-once": ("print('sent 1')", "--acknowledged 'sent (.)'"),
    "durable-output": (CRASH, "--output-file out.txt --allow no-crash"),
    "at-most-once": (CRASH, "--exactly-once --allow no-crash"),
    "in-order": ("print('sent 1')\nprint('done 1')", f"{RECORDS} --in-order"),
    "rule": node("echo", "@always\n    def says_nothing(servers): pass", echo=ECHO),
    "always": ("", "--never wrong"),
    "eventually": (HELLO, "--eventually done"),
}
"""By property: a source in which its work never happens, and the flags."""


def test_every_property_has_a_planted_bug():
    assert IDLE.keys() == PROPERTIES.keys()


@pytest.mark.parametrize("key", cases(slow=[key for key in IDLE if key != "linearizable"], long=["linearizable"]))
def test_work_that_never_happens_gets_no_tick(command, key):
    code, tick, errors = command(*IDLE[key])
    assert code in (0, 1, 3), errors
    assert PROPERTIES[key] not in tick


@pytest.mark.slow
def test_two_records_have_an_order(command):
    source = "for line in 'sent 1', 'sent 2', 'done 1', 'done 2': print(line)"
    assert PROPERTIES["in-order"] in command(source, f"{RECORDS} --in-order")[1]


# ---------------------------------------------------------------- pipelines


def stage(topic, work):
    start = "from kafka import KafkaConsumer, KafkaProducer\nsend = KafkaProducer().send\n"
    return f"{start}for r in KafkaConsumer({topic!r}, group_id={topic!r}, auto_offset_reset='earliest'):\n    {work}\n"


PRINT = "print('stored', r.value)"
SINK, STRICT_SINK = stage("clean", PRINT), stage("clean", f"assert b'!' in r.value; {PRINT}")
RELAY = stage("raw", "send('clean', r.value + b'!')")
TWO_RELAYS = stage("raw", "send('half', r.value)"), stage("half", "send('clean', r.value + b'!')")
LATE_RELAY = stage("raw", "import time; time.sleep(6); send('clean', r.value)")
"""Its first record comes 2 s after the dry run would have ended, if every stage had got one."""
REQUEUE = stage("raw", f"{PRINT} if b'!' in r.value else send('raw', r.value + b'!')")


@pytest.mark.parametrize(
    ("sources", "given", "fed", "doubts"),
    cases(
        slow=[
            ((RELAY, STRICT_SINK), (), {"raw"}, []),
            ((stage("raw", "send('claen', r.value)"), SINK), (), {"clean"}, ["dead-end", "unfed"]),
            ((stage("raw", f"send('claen', r.value); {PRINT}"), SINK), (), {"raw", "clean"}, ["dead-end"]),
            ((stage("raw", f"send('report', r.value); {PRINT}"), SINK), (), {"raw", "clean"}, []),
            ((stage("raw", "pass"), SINK), (), {"clean"}, ["unfed"]),
            ((stage("raw", PRINT), SINK), ("raw",), {"raw"}, ["unfed"]),
            ((SINK,), ("raw",), {"raw"}, ["unfed"]),
            ((*TWO_RELAYS, STRICT_SINK), (), {"raw"}, []),
            ((LATE_RELAY, SINK), ("raw",), {"raw"}, []),
            ((REQUEUE, SINK), (), {"raw", "clean"}, []),
            ((SINK, stage("clean-dlq", PRINT)), ("clean",), {"clean"}, []),
        ],
    ),
)
def test_a_pipeline_is_fed_at_its_start_and_every_stage_must_get_records(monkeypatch, sources, given, fed, doubts):
    monkeypatch.setattr(dry_run, "HORIZON", 10_000_000)  # Stages that get no record are watched until then.
    scripts = tuple(f"stage{number}.py" for number in range(len(sources)))
    for script, source in zip(scripts, sources, strict=True):
        Path(script).write_text(source)
    plan = prepare(options.Options(programs=scripts, input=given, nodes=1, duration="1s"), "programs").plan
    assert ({*plan.setup.input}, [doubt.kind for doubt in plan.evidence.doubts]) == (fed, doubts)


@pytest.mark.slow
def test_a_consumer_that_is_left_without_a_partition_raises_no_doubt():
    scripts = tuple(f"stage{number}.py" for number in range(4))
    for script in scripts:
        Path(script).write_text(SINK)
    plan = prepare(options.Options(programs=scripts), "programs").plan
    assert (plan.setup.input, plan.evidence.doubts) == (("clean",), ())


# ---------------------------------------------------------------- holders in one program

THREADS = """
import threading, time
def work(lines):
    for line in lines.split():
        print(line)
        time.sleep(1)
for lines in {}:
    threading.Thread(target=work, args=(lines,)).start()
    time.sleep(0.1)
"""
TASK = """
import {0}
async def work():
    print("entered")
    await {0}.sleep(1)
    print("left")
async def main():
"""
ASYNCIO = TASK.format("asyncio") + "    await asyncio.gather(work(), work())\nasyncio.run(main())"
TRIO = TASK.format("trio") + "    async with trio.open_nursery() as n: n.start_soon(work); await work()\ntrio.run(main)"
HOLDERS = {
    "two threads": (THREADS.format(["entered left", "entered left"]), True),
    "one within the other": (THREADS.format(["entered - left", "entered left"]), True),
    "asyncio": (ASYNCIO, True),
    "trio": (TRIO, True),
    "in turn": (THREADS.format(["entered left", "- entered left"]), False),
    "fencing tokens": (THREADS.format(["entered1 left", "entered2 left"]), False),
    "heartbeat": (THREADS.format(["entered entered left left"]), False),
    "renewer": (THREADS.format(["entered - left", "entered entered"]), False),
    "renewer that gives up": (THREADS.format(["entered - left", "entered lost"]), False),
}


@pytest.mark.slow
@pytest.mark.parametrize(("source", "clash"), HOLDERS.values(), ids=HOLDERS)
def test_threads_and_tasks_are_holders_and_heartbeats_are_not(source, clash):
    settings = "acquired = 'entered(?P<token>.)?'\nreleased = 'left|lost'"
    assert ["acquired the lock" in failure for failure in failures(scenario(source, settings=settings))] == [
        True
    ] * clash


@pytest.mark.slow
def test_threads_that_may_be_rivals_narrow_the_claim(command):
    assert "no lock held by two programs" in command(THREADS.format(["entered", "entered"]), LOCK)[1]


# ---------------------------------------------------------------- leaders without terms, and few seeds


@pytest.mark.slow
@pytest.mark.parametrize(("servers", "code"), [(1, 0), (2, 1)])
def test_leaders_without_terms_are_counted_in_the_end(command, servers, code):
    source, _ = node("election", "def on_start(self): self.role = 'leader'")
    found, tick, _ = command(source, f"--nodes {servers} --steps 60")
    assert (found, "one leader at the end" in tick, "per term" in tick) == (code, code == 0, False)


@pytest.mark.slow
def test_a_headline_counts_the_seeds_if_the_time_has_left_few(command, monkeypatch):
    monkeypatch.setattr(options, "SWEEP_TIME", 0)
    monkeypatch.setattr(options, "LEAST_SEEDS", 2)
    assert command(HELLO, effort="")[1].endswith("The time limit expired after 2 seeds.")


@pytest.mark.slow
def test_a_failure_is_named_before_it_is_shrunk(command):
    errors = command(HELLO, "--never hello")[2]
    assert errors.index('failed the always check: it printed the forbidden line "hello"') < errors.index("Shrinking")
