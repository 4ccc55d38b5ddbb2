"""Programs are started, and get their writes, with what their author would type."""

import re
import shlex
import shutil
import subprocess
import sys
import textwrap
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest
from helpers.programs import skip_shrinking

from playground.cli.main import _main
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.usercode.hosts.program import curl
from playground.usercode.hosts.program.start_line import StartLine, parse_start_line
from playground.usercode.testing.failed_run import failure_of
from playground.usercode.testing.options import Options
from playground.usercode.testing.preparation import prepare
from playground.usercode.testing.programs.transcript import Transcript
from playground.usercode.testing.sources import kind_of

PROMPTS = ("prompt_node.py 0", "prompt_node.py 1")
STORES = ("store.py 7001", "store.py 7002")
STORE = """
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer

class Handler(BaseHTTPRequestHandler):
    def do_PUT(self):
        print("stored", self.path, self.rfile.read(int(self.headers["Content-Length"])).decode())
        self.send_response(200)
        self.end_headers()

HTTPServer(("localhost", int(sys.argv[1])), Handler).serve_forever(60)
"""


@pytest.fixture(autouse=True)
def command(tmp_path, monkeypatch, capsys):
    shutil.copytree(Path(__file__).parent / "terminals", tmp_path, dirs_exist_ok=True)
    monkeypatch.chdir(tmp_path)
    Path("store.py").write_text(STORE)

    def run(*arguments):
        return _main(["test", "--jobs", "1", "--seeds", "1", *arguments]), "".join(capsys.readouterr())

    return run


def scenario(source, settings, steps="wait 1s"):
    Path("app.py").write_text(f"import asyncio, json, os, socket, sys, time\n{source}")
    cluster = f"[cluster]\nnodes = 1\nservices = ['program']\n[cluster.program]\n{settings}"
    return read_scenario(f"title = 't'\nsteps = '''{steps}'''\n{cluster}", "s", "s.toml")


def printed(played, until=990_000):
    transcript = Transcript()
    Run.of(played, observers=(transcript.watch,)).play_to(until)
    return [line for line in transcript.lines if line.by_program]


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("ID=1 python3 -u node.py", StartLine(("node.py",), ("ID=1",), "", "python3")),
        ("env A='b c' B= node.py x=1", StartLine(("node.py", "x=1"), ("A=b c", "B="), ignored=("env",))),
        ("nohup node.py 1 > 1.log 2>&1 &", StartLine(("node.py", "1"), ignored=("nohup", "> 1.log", "2>&1", "&"))),
        ("node.py <'my lines.txt' 1 >>log", StartLine(("node.py", "1"), (), "my lines.txt", ignored=(">>log",))),
        ("node.py '<' \"a > b\" <id> '' '&'", StartLine(("node.py", "<", "a > b", "<id>", "", "&"))),
        ("node.py < a < b | c ; d && e", StartLine(("node.py", "|", "c", ";", "d", "&&", "e"), (), "b", "", ("< a",))),
        ("node.py \\\n  --id 1", StartLine(("node.py", "--id", "1"))),
    ],
)
def test_a_start_line_is_read_as_a_shell_would_and_survives_saving(line, expected):
    assert parse_start_line(line) == expected
    assert parse_start_line(str(expected)) == expected._replace(interpreter="", ignored=())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (["compose.yml"], 'not a Python program; give the line that starts each server, as in "ID=1'),
        (["store.py <"], "the name of a file must follow <"),
        (["store.py < missing.txt"], "missing.txt"),
        (["ID=1"], "it names no script"),
        ([*STORES, "--write", "set x 1"], "it must contain {value}"),
        ([*STORES, "--write", "set x {value}"], "no program reads standard input"),
        ([*STORES, "--write", "curl https://localhost:7001/{value}"], "speaks only http://"),
        ([*STORES, "--write", "curl localhost:7001 -F a={value}"], "unrecognized arguments: -F"),
    ],
)
def test_what_cannot_be_typed_is_refused_in_one_sentence(command, arguments, words):
    Path("compose.yml").write_text("services:\n  first:\n    build: .\n")
    code, report = command(*arguments)
    assert (code, words in report, len(report.splitlines())) == (2, True, 1), report


def test_the_variables_of_a_start_line_win_and_its_file_ends_without_a_terminal():
    Path("lib").mkdir()
    Path("lib/part.py").write_text("")
    Path("lines").write_text("a\nb\n")
    settings = "program = 'PYTHONPATH=lib ID={node} app.py < lines'\nenv = ['ID=0']"
    (line,) = printed(scenario("import part\nprint(os.environ['ID'], sys.stdin.read().split())", settings))
    assert line.text == "n1 ['a', 'b']"


READERS = {
    "input": "while True: print(input())",
    "add_reader": "loop = asyncio.new_event_loop()\nloop.add_reader(0, lambda: print(input()))\nloop.run_forever()",
}


@pytest.mark.parametrize("reader", READERS)
def test_a_question_is_answered_at_once_and_then_lines_come_one_by_one(reader):
    Path("lines").write_bytes(b"\xef\xbb\xbf7000\r\napple\r\npear")
    source = f"door = socket.create_server(('', int(input())))\n{READERS[reader]}"
    lines = printed(scenario(source, "program = 'app.py < lines'\ntyped = ['n1: set {key} {value}']"))
    assert [line.at // 200_000 for line in lines] == [1, 2, 3, 4]
    assert re.fullmatch(r"apple,pear,set k2 \d+,set k1 \d+", ",".join(line.text for line in lines))


@pytest.mark.slow
@pytest.mark.parametrize("ending", ["", "1 / 0", "time.sleep(99)"])
def test_a_writer_is_run_again_with_a_new_value_however_it_ends(ending):
    settings = "writers = ['c1']\nclient.c1 = {program = 'app.py {value}', timeout = '50ms'}"
    played = scenario(f"print(sys.argv[1])\n{ending}", settings, "at 450ms restart c1\nwait 550ms")
    values = [line.text for line in printed(played)]
    assert len(values) == len({*values}) >= 4
    assert failure_of(played, 1) is None


@pytest.mark.slow
def test_a_curl_line_for_one_server_reaches_each(monkeypatch):
    monkeypatch.setattr("playground.usercode.testing.programs.dry_run.ENOUGH", 200)  # Each write starts a process.
    options = Options(programs=STORES, writes=("curl -X PUT localhost:7001/{key} -d {value}",))
    lines = printed(prepare(options, "programs").scenario, 2_000_000)
    assert {line.node for line in lines if re.fullmatch(r"stored /k\d \d+", line.text)} == {"store7001", "store7002"}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (PROMPTS, "prompt_node0 and prompt_node1 wait for input"),
        (STORES, "the programs wait for requests"),
        pytest.param(
            (*STORES, "--write", "curl localhost:7001 -d {value}"),
            "no write succeeds (HTTP 501",
            marks=pytest.mark.long,
        ),
    ],
)
def test_programs_that_get_no_work_get_no_faults_and_no_tick(command, arguments, words):
    code, report = command(*arguments)
    assert (code, words in report, "--write" in report, "seed" in report) == (3, True, True, False), report


@pytest.mark.slow
def test_a_pass_without_writes_says_how_to_send_some(command):
    code, report = command("elect.py 0", "elect.py 1", "elect.py 2")
    assert (code, "only elections were tested" in report, report.count("To change this, use --write")) == (
        0,
        True,
        1,
    ), report


@pytest.mark.slow
def test_members_that_join_start_in_turn_and_are_not_hit_before():
    experiment = prepare(Options(programs=tuple(f"join_in_turn.py {number}" for number in range(3))), "programs")
    assert len(experiment.scenario.spec.nodes) == 3
    for seed in range(1, 7):
        transcript = Transcript()
        run = Run.of(experiment.scenario, seed, observers=(transcript.watch,)).play()
        assert [line.text for line in transcript.lines[:3]] == [f"member {number} has joined" for number in range(3)]
        assert transcript.lines[2].at <= run.recording.interventions[0].at


TORN = """if os.path.exists("state"):
    {}
with open("state", "w") as file:
    time.sleep(0.2)
    file.write("1")
time.sleep(99)"""


@pytest.mark.slow
def test_a_supervisor_cannot_help_a_program_whose_file_is_torn():
    settings, steps = "program = 'app.py'\nrestart = '1s'", "at 300ms restart n1\nat 400ms restart n1\nwait 100ms"
    failure = failure_of(scenario(TORN.format("json.load(open('state'))"), settings, steps), 1)
    assert failure.check.findings[0].sentence.endswith("(app.py, line 3), again after each restart")
    assert failure.background.pitfalls[0].fact.endswith("state, which it had written without fsync (app.py, line 4)")
    needs_a_peer = "open('state').read() or socket.create_connection(('c1', 80))"
    assert failure_of(scenario(TORN.format(needs_a_peer), settings, f"{steps}\nwait 5s"), 1) is None


LEASE = """if os.path.exists("lease") and float(open("lease").read()) > time.time():
    {}
with open("lease", "w") as file:
    file.write(str(time.time() + 5))
print("started")
time.sleep(99)"""


@pytest.mark.slow
@pytest.mark.parametrize("giving_up", ["sys.exit('held')", "raise RuntimeError('held')"])
def test_a_supervisor_helps_a_program_that_gives_up_until_a_lease_has_run_out(giving_up):
    played = scenario(LEASE.format(giving_up), "program = 'app.py'\nrestart = '1s'", "at 300ms restart n1\nwait 7s")
    assert failure_of(played, 1) is None
    assert [line.text for line in printed(played, until=7_000_000)].count("started") == 2


@pytest.mark.slow
def test_only_some_seeds_of_a_raft_have_a_quiet_ending():
    played = prepare(Options(programs=("raft.py 0", "raft.py 1", "raft.py 2")), "programs").scenario
    runs = [Run.of(played, seed).play() for seed in (1, 2)]
    long, short = (run.recording.until - run.recording_before_settling.until for run in runs)
    assert long > 10_000_000
    assert short < 3_000_000


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("curl"), reason="curl is not installed")
@pytest.mark.parametrize(
    "line",
    [
        "URL/set?k=1",
        """-sXPUT URL/k -H 'content-type: application/json' -d '{"v": "é"}'""",
        "-d a=1 --data-urlencode 'b=x&y' --url URL",
        "-G -d a=1 URL/set?b=2",
        "-L -d a=1 URL/302",
        "-L -d a=1 URL/307",
        "-X POST URL/302",
    ],
)
def test_the_simulated_curl_sends_what_the_real_one_does(line, monkeypatch):
    requests = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            body = self.rfile.read(int(self.headers["Content-Length"] or 0))
            requests.append((self.command, self.path, self.headers["Content-Type"], body))
            self.send_response(int(self.path[1:]) if self.path[1:].isdigit() else 200)
            self.send_header("Location", "/leader")
            self.end_headers()

        do_PUT = do_POST = do_GET

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        words = ["curl", *shlex.split(line.replace("URL", f"127.0.0.1:{server.server_port}"))]
        subprocess.run([*words, "--noproxy", "*"], check=True, capture_output=True)
        real, requests[:] = requests[:], []
        monkeypatch.setattr(sys, "argv", words)
        assert (curl.main(), requests) == (None, real)
        server.shutdown()


@pytest.mark.slow
@pytest.mark.parametrize("loop", ["while not done: pass", "while True:\n    if done:\n        break"])
def test_another_thread_runs_while_one_spins(loop):
    start = "import threading\ndone = []\nthreading.Timer(0.5, done.append, [1]).start()"
    Path("part.py").write_text(f"def wait(done):\n{textwrap.indent(loop, '    ')}")
    for waiting in (loop, "import part\npart.wait(done)"):
        (line,) = printed(scenario(f"{start}\n{waiting}\nprint('done')", "program = 'app.py'"))
        assert 500_000 <= line.at < 550_000


def electors(arguments, steps):
    lines = [f"n{number + 1}: elect.py {number} {arguments}" for number in range(3)]
    settings = f"on = {lines}\ntalking = 'some'\nlasting = '5s'\none_host = true\nvariables = 'auto'\nconsensus = true"
    cluster = f"[cluster]\nnodes = 3\nservices = ['program']\n[cluster.program]\n{settings}"
    return read_scenario(f"title = 't'\nsteps = '''{steps}'''\n{cluster}", "s", "s.toml")


@pytest.mark.slow
def test_elections_that_run_away_after_a_fault_break_progress():
    steps = "hold * -> *\nwait 7500ms\nrelease * -> *"
    failure = failure_of(electors("storm", steps), 1)
    assert "elections do not converge" in failure.check.findings[0].sentence
    assert failure.whole.until < 9_000_000  # It is not watched for `lasting`.
    assert failure_of(electors("", steps), 1) is None


@pytest.mark.slow
def test_a_leader_that_steps_down_must_get_a_successor():
    source = Path("elect.py").read_text().replace("vote in (None, second)", "term == 1 and vote is None")
    Path("elect.py").write_text(source)
    failure = failure_of(electors("", "wait 8s\nhold * -> *\nwait 8s\nrelease * -> *\nwait 1s"), 1)
    assert "no program has become leader since" in failure.check.findings[0].sentence


def test_a_node_behind_env_stays_a_node():
    line = "env A=1 python store.py"
    assert kind_of(Options(programs=(line,))) == "programs"
    assert kind_of(Options(programs=(line,), workload="echo")) == "other-program"


@pytest.mark.slow
def test_typed_lines_are_compared_and_a_failure_opens_with_what_is_simulated(command, monkeypatch):
    skip_shrinking(monkeypatch)
    Path("lines").write_text("apple\npear\n")
    Path("prompt_node.py").write_text("import grpc\n" + Path("prompt_node.py").read_text())
    code, report = command(*(f"{line} < lines" for line in PROMPTS), "--applied", r"applied (\d+): (.*)")
    opening, _, failure = report.partition("✗")
    assert (code, "gRPC library is simulated" in opening, "apple from 1" in failure) == (1, True, True), report
