"""Maelstrom programs in Python run unchanged in virtual time, however they read, wait and are started."""

from __future__ import annotations

import sys
from pathlib import Path

import pytest
from helpers.own_nodes import failures, scenario
from msgspec.structs import replace

from playground.cluster import recording
from playground.cluster.digest import Digest
from playground.cluster.session import Session, replay
from playground.config.own_code import hosting
from playground.io.errors import BadInput
from playground.io.notices import listening
from playground.runner.evidence import run_scenario as run
from playground.runner.run import played
from playground.usercode.hosts.maelstrom.guests.guest import ADMITTED, Input
from playground.usercode.hosts.maelstrom.hosting import PROGRAMS
from playground.usercode.hosts.maelstrom.recognition import recognise
from playground.usercode.hosts.maelstrom.specs import settings_of

pytestmark = pytest.mark.skipif(sys.platform == "win32", reason="asyncio has no pipes there, and nothing falls back")

TALK = """
import asyncio, fileinput, json, os, random, select, sys, threading, time
from concurrent.futures import ThreadPoolExecutor
def answer(line, **more):
    message = json.loads(line)
    body = message["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], "echo": body.get("echo"), **more}
    return json.dumps({"dest": message["src"], "body": reply}) + "\\n"
def serve(line, **more):
    print(answer(line, **more), end="")
"""
WAYS_TO_READ = {
    "for": "for line in sys.stdin: serve(line)",
    "readline": "while line := sys.stdin.readline(): serve(line)",
    "input": "while True: serve(input())",
    "buffer": "for line in sys.stdin.buffer: sys.stdout.buffer.write(answer(line).encode())",
    "os.read": "while True: [os.write(1, answer(line).encode()) for line in os.read(0, 9999).splitlines()]",
    "open": "for line in open(0): serve(line)",
    "fileinput": "for line in fileinput.input(): serve(line)",
    "select": "while True: serve(input()) if select.select([sys.stdin], [], [], 0)[0] else time.sleep(0.001)",
    "spinning": "while True: select.select([sys.stdin], [], [], 0)[0] and serve(input())",
    "executor": """
async def main():
    while True: serve(await asyncio.get_running_loop().run_in_executor(None, sys.stdin.readline))
asyncio.run(main())""",
    "pipes": """
async def main():
    loop, reader = asyncio.get_running_loop(), asyncio.StreamReader()
    await loop.connect_read_pipe(lambda: asyncio.StreamReaderProtocol(reader), sys.stdin)
    writer = asyncio.StreamWriter(*await loop.connect_write_pipe(asyncio.streams.FlowControlMixin, sys.stdout), reader, loop)
    async for line in reader:
        writer.write(answer(line).encode())
        await writer.drain()
asyncio.run(main())""",  # noqa: E501
    "trio": """
import trio
async def main():
    async for lines in trio.lowlevel.FdStream(os.dup(0)): [serve(line) for line in lines.splitlines()]
trio.run(main)""",
    "trio's threads": """
import trio
async def main():
    async for line in trio.wrap_file(sys.stdin): serve(line)
trio.run(main)""",
}


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)


def with_program(text: str, workload: str = "echo", changes: str = "", steps: str = "", command: str = "node.py"):
    Path("node.py").write_text(TALK + text, encoding="utf-8")
    plain = scenario(workload, None, f"nodes=1,{changes}", steps)
    return replace(plain, spec=hosting().with_node(plain.spec, command))


def on_each_request(statements: str) -> str:
    return f"serve(input())\nfor line in sys.stdin:\n    {statements}\n"


@pytest.mark.slow
@pytest.mark.parametrize("way", WAYS_TO_READ)
def test_a_program_is_served_in_virtual_time_however_it_reads(way: str) -> None:
    result = run(with_program(WAYS_TO_READ[way]))
    assert failures(result) == {}
    assert "ran in simulated time" in result.sections[0].lines[0]
    assert result.sections[0].facts.max_latency < 50_000


@pytest.mark.slow
def test_timers_count_virtual_time_and_a_seed_repeats_threads_and_random_numbers() -> None:
    later = on_each_request("threading.Timer(0.3, serve, [line], {'id': random.random()}).start()")
    first, again = (run(with_program(later, "unique-ids")) for _ in range(2))
    assert failures(first) == {}
    assert 300_000 < first.sections[0].facts.median_latency < 310_000
    assert first.digest == again.digest


def test_a_program_that_polls_has_few_turns_and_all_its_wake_ups() -> None:
    with_program("""
serve(line := input())
began = time.monotonic()
for _ in range(10_000): time.sleep(0.001)
serve(line, took=round(time.monotonic() - began, 6))
input()""")
    guest = PROGRAMS["node.py"].simulated()
    output = guest.react(Input('{"src": "c0", "dest": "n0", "body": {"type": "init", "msg_id": 1}}', 0, 0))
    times = []
    while output.wake is not None:
        times.append(output.wake)
        output = guest.react(Input("", output.wake, 0))
    assert '"took": 10.000001}' in output.lines[0]  # A reading takes a microsecond.
    assert len(times) < 200
    assert 10_000_000 <= times[-1] <= 10_100_000


def test_two_readings_of_a_clock_differ_as_on_a_real_computer() -> None:
    text = on_each_request("assert time.time() < time.time() and time.time_ns() < time.time_ns(); serve(line)")
    assert failures(run(with_program(text))) == {}


def test_a_skew_moves_the_wall_clock_and_not_the_monotonic_one() -> None:
    text = on_each_request("serve(line, id=round(time.time() - time.monotonic()))")
    session = Session(with_program(text, "unique-ids", "rate=0").spec, 1)
    differences = []
    for offset in ("0s", "+5s"):
        session.do(f"skew n0 {offset}")
        request = session.do("maelstrom: rpc n0 generate").request_id
        session.run_until(session.world.now + 100_000)
        differences.append(session.outcome(request).value)
    assert differences[1] - differences[0] == 5


def test_after_a_pause_the_clock_has_jumped_and_a_timer_runs_out_once() -> None:
    ticking = """
ticks = []
def tick():
    while True: time.sleep(0.1); ticks.append(1)
threading.Thread(target=tick).start()
for line in sys.stdin: serve(line, id=len(ticks))"""
    session = Session(with_program(ticking, "unique-ids", "rate=0").spec, 1)
    session.run_until(50_000)
    session.do("pause n0")
    session.run_until(2_000_000)
    session.do("resume n0")
    request = session.do("maelstrom: rpc n0 generate").request_id
    session.run_until(2_050_000)
    assert session.outcome(request).value == 1


@pytest.mark.slow
@pytest.mark.parametrize("command", ["python3 -u node.py", "./script", "python -m node"])
def test_a_command_or_a_script_with_a_helper_beside_it_is_recognised(command: str) -> None:
    Path("talk.py").write_text(TALK + "def run():\n    " + WAYS_TO_READ["for"], encoding="utf-8")
    Path("script").write_text("#!/usr/bin/env python3\nimport talk\ntalk.run()", encoding="utf-8")
    found = with_program("import talk\ntalk.run()", command=command)
    assert (recognise(command), settings_of(found.spec).mode) == ("python-program", "virtual-time")
    assert failures(run(found)) == {}


@pytest.mark.slow
def test_a_node_whose_library_is_elsewhere_is_recognised_by_its_answer() -> None:
    Path("lib").mkdir()
    Path("lib/talk.py").write_text(TALK + WAYS_TO_READ["for"], encoding="utf-8")
    Path("node.py").write_text("import sys\nsys.path.append('lib')\nimport talk", encoding="utf-8")
    Path("plain.py").write_text("print(input())", encoding="utf-8")
    assert [recognise(name) for name in ("node.py", "plain.py", "cat")] == ["python-program", "", ""]


def test_its_files_outlast_a_restart_and_never_reach_the_real_disk() -> None:
    counting = on_each_request("print('.', file=(f := open('count', 'a'))); f.close(); serve(line, id=os.stat('count').st_size)")  # fmt: skip  # noqa: E501
    steps = "wait 300ms; restart n0; wait 300ms; restart n0; wait 300ms"
    assert failures(run(with_program(counting, "unique-ids", "availability=0", steps))) == {}
    assert not Path("count").exists()


def test_a_recording_replays_without_the_program() -> None:
    running = played(with_program(on_each_request("time.sleep(0.01); serve(line)")))
    saved, digest = recording.load(recording.save(running.recording), "saved"), Digest()
    del ADMITTED["node.py"]
    replay(saved, observers=(digest.observe,))
    assert digest.hexdigest() == running.digest


@pytest.mark.slow
@pytest.mark.parametrize(
    ("statements", "words"),
    [
        ("{}['x']", "n0: raised KeyError: 'x' (node.py, line 13)"),
        ("serve(line); threading.Thread(target=lambda: 1 / 0).start()", "(node.py, line 13) in a thread"),
        ("serve(line); ThreadPoolExecutor().submit(lambda: {}['x'])", "KeyError: 'x' (node.py, line 13) in a task"),
        ("sys.exit()", "exited, although its input has not ended"),
    ],
)
def test_what_goes_wrong_in_it_fails_no_crash(statements: str, words: str) -> None:
    assert words in failures(run(with_program(on_each_request(statements))))["no-crash"]


@pytest.mark.slow
@pytest.mark.parametrize("is_at_once", [True, False])
def test_a_program_that_is_refused_runs_in_real_time_and_is_told_why(is_at_once: bool) -> None:
    text = "os.system('true')\n" * is_at_once + on_each_request("os.system('true'); serve(line)")
    heard = []
    with listening(heard.append):
        found = with_program(text, changes="time=200ms")
        result = run(found)
    assert failures(result) == {}
    assert hosting().is_real_time(found.spec) == is_at_once
    assert not result.sections[0].facts.reproducible
    for text in (*heard, result.sections[0].lines[0]):
        assert "node.py starts another process (node.py, line" in text


@pytest.mark.slow
@pytest.mark.parametrize("line", ["import no_such_library", "import broken"])
def test_a_program_that_our_python_cannot_load_is_bad_input_unless_it_names_another(line: str) -> None:
    Path("broken.py").write_text("def broken(:", encoding="utf-8")
    with pytest.raises(BadInput, match=r"node.py raised \w+Error.*line 11.* under the playground's Python 3"):
        with_program(line)
    Path("python3").symlink_to(sys.executable)
    assert settings_of(with_program(line, command="./python3 node.py").spec).mode == "real-time"


def test_real_time_can_be_asked_for() -> None:
    plain = with_program(WAYS_TO_READ["for"]).spec
    modes = [hosting().with_node(plain, "node.py", None, lockstep, True) for lockstep in (False, True)]
    assert [settings_of(spec).mode for spec in modes] == ["real-time", "lockstep"]


@pytest.mark.slow
def test_the_report_tells_of_requests_that_stop_succeeding_and_of_tracebacks() -> None:
    giving_up = """
import traceback
for count, line in enumerate(sys.stdin):
    try: serve(line, id=range(6)[count])
    except IndexError: traceback.print_exc(); serve(line, type="error", code=11)"""
    result = run(with_program(giving_up, "unique-ids", "concurrency=1,rate=100,availability=0"))
    stoppage, tracebacks = result.sections[0].lines[:2]
    assert stoppage.startswith("no generate succeeded after request 5 of")
    assert f"logged {result.stats.operations_refused} tracebacks; the first on n0: IndexError" in tracebacks
