"""What Windows and macOS need, tried on any system by taking a feature away or by claiming to be one of them.

`tests/test_under_wine.py` runs a real Windows build of Python.
"""

from __future__ import annotations

import errno
import io
import json
import os
import subprocess
import sys
from contextlib import closing
from pathlib import Path

import pytest
from helpers.own_nodes import subclass
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from playground.cli.repeat_line import without_command
from playground.config.own_code import hosting, with_node
from playground.io import output_file, processes, sandbox
from playground.io.errors import BadInput
from playground.io.escaping import as_argument, as_command, command_words
from playground.io.terminal import Outlet, say, say_file, say_json
from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import load
from playground.usercode.hosts.maelstrom.guests.guest import Input
from playground.usercode.hosts.maelstrom.guests.python_class import Code
from playground.usercode.hosts.maelstrom.guests.sandbox import Sandbox

pytestmark = pytest.mark.filterwarnings("ignore:the sandbox could not install")


@pytest.fixture(autouse=True)
def in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def windows(monkeypatch):
    monkeypatch.setattr(sys, "platform", "win32")


# ---------------------------------------------------------------- printed commands


@pytest.mark.parametrize(
    ("text", "quoted"),
    [
        ("raft.pre_vote=false", "raft.pre_vote=false"),
        ("--seed", "--seed"),
        ("", '""'),
        (r"labs\echo.py", r'"labs\echo.py"'),
        (r"C:\Zoë's labs", '"C:\\Zoë\'s labs"'),
        ("my labs\\", r'"my labs\\"'),
        ("nodes=3,faults=kill", '"nodes=3,faults=kill"'),
        ("a&b", '"a&b"'),
        ("@a", '"@a"'),
        ("-a.b", '"-a.b"'),
        ('name="x"', '"name=""x"""'),
        ("it's $5", "'it''s $5'"),
    ],
)
def test_an_argument_is_quoted_for_cmd_and_powershell(windows, text, quoted):
    assert as_argument(text) == quoted


@pytest.mark.slow
@pytest.mark.parametrize("platform", ["win32", "darwin"])
@settings(max_examples=150, derandomize=True)
@given(st.lists(st.text("aé \\\"'$`%’“", max_size=6), max_size=3))
def test_a_printed_command_is_read_back_as_the_same_words(platform, words):
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(sys, "platform", platform)
        read = command_words(as_command(words))
    assert read == words


def test_a_pasted_repeat_line_keeps_its_backslashes(windows):
    line = r"repeat: playground run labs\a.toml --node 'my node.py'"
    assert without_command([line]) == [r"labs\a.toml", "--node", "my node.py"]
    with pytest.raises(BadInput, match="unclosed quotation mark"):
        without_command(['playground run "a b'])


# ---------------------------------------------------------------- output


def test_json_and_files_are_utf8_where_output_is_in_a_code_page(monkeypatch):
    written = io.BytesIO()
    monkeypatch.setattr(sys, "stdout", Outlet(io.TextIOWrapper(written, encoding="cp1252", newline=""), True))
    say_json('{"name": "Zoë"}')
    say_file("Zoë → 日本")
    say("✓ Zoë")
    as_json, file, report = written.getvalue().splitlines()
    assert (json.loads(as_json), file.decode(), report.decode("cp1252")) == ({"name": "Zoë"}, "Zoë → 日本", "v Zoë")


def test_a_closed_pipe_is_no_error_although_windows_calls_it_an_invalid_argument(windows):
    class Closed(io.TextIOWrapper):
        def write(self, text):
            raise OSError(errno.EINVAL, "Invalid argument")

    with Closed(io.FileIO("pipe", "w")) as stream:
        assert Outlet(stream, True).write("more") == 4


@pytest.mark.parametrize(("refusals", "content"), [(3, b"new"), (99, b"old")])
def test_a_file_that_is_open_elsewhere_is_tried_again_and_then_left_whole(windows, monkeypatch, refusals, content):
    left, real = iter(range(refusals)), os.replace

    def replace_unless_open(new, old):
        if next(left, None) is not None:
            raise PermissionError(errno.EACCES, "Access is denied")
        real(new, old)

    monkeypatch.setattr(os, "replace", replace_unless_open)
    monkeypatch.setattr(output_file, "PAUSE", 0)
    Path("a.xml").write_bytes(b"old")
    output = output_file.Output("--junit", "a.xml", force=True)
    if content == b"old":
        with pytest.raises(BadInput, match=r"a\.xml cannot be written: it is open in another program"):
            output.write(b"new")
    else:
        output.write(b"new")
    assert {each.name: each.read_bytes().strip() for each in Path().iterdir()} == {"a.xml": content}


# ---------------------------------------------------------------- processes


def python(source, *arguments):
    command = [sys.executable, "-c", source, *arguments]
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8", errors="replace")


def test_cores_are_counted_without_affinities(monkeypatch):
    monkeypatch.delattr(os, "sched_getaffinity", raising=False)
    monkeypatch.setattr(os, "cpu_count", lambda: 7)
    assert processes.cores() == 7


HAS_INHERITED = """
import multiprocessing, sys, threading
import playground.text.values
from playground.io.processes import spread
multiprocessing.set_start_method("forkserver")  # The default from Python 3.14 on.
sys.is_parent = True
if sys.argv[1] == "thread":
    threading.Thread(target=threading.Event().wait, daemon=True).start()
questions = ["hasattr(__import__('sys'), 'is_parent')", "'playground.text.values' in __import__('sys').modules"]
print(*spread(eval, questions, 2))
"""


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="only Linux forks")
@pytest.mark.parametrize(("company", "is_forked"), [("none", True), ("thread", False)])
def test_workers_have_the_project_imported_but_a_process_with_threads_is_not_forked(company, is_forked):
    ran = python(HAS_INHERITED, company)
    assert ran.stdout == f"{is_forked} True\n", ran.stderr


@pytest.mark.slow
def test_workers_that_start_from_nothing_get_the_node_and_give_the_same_runs():
    Path("my node.py").write_text(subclass("Echo", "workload = 'echo'"), encoding="utf-8")
    source = "import multiprocessing as m, playground.cli.main as c; m.set_start_method('spawn'); c.main()"
    ran = python(
        source, "sweep", "maelstrom-echo", "--node", "my node.py", "--seeds", "2", "--jobs", "2", "--json", "-"
    )
    assert ran.returncode == 0, ran.stderr
    scenario = load("maelstrom-echo")
    scenario = replace(scenario, spec=with_node(scenario.spec, "my node.py"))
    assert [each["digest"] for each in json.loads(ran.stdout)["runs"]] == [run(scenario, n).digest for n in (1, 2)]


ENDLESS = """
import signal, threading
from playground.io.time_limit import TimeLimit
vars(signal).pop("setitimer", None)
ended = threading.Event()
limit = TimeLimit(ended.set)
limit.start(0.05)
while not ended.is_set(): pass
limit.stop()
print("interrupted")
"""


@pytest.mark.slow
def test_an_endless_loop_is_interrupted_without_a_timer_of_processor_time():
    assert python(ENDLESS).stdout == "interrupted\n"


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no setrlimit")
def test_the_other_limits_are_set_if_the_one_on_memory_is_refused(monkeypatch):
    taken = []

    def as_on_macos(kind, limits):
        if kind == sandbox.RLIMIT_AS:
            raise ValueError("current limit exceeds maximum limit")
        taken.append(kind)

    monkeypatch.setattr(sandbox, "setrlimit", as_on_macos)
    sandbox._limit_resources()
    assert taken == [sandbox.RLIMIT_CPU, sandbox.RLIMIT_FSIZE, sandbox.RLIMIT_CORE]


@pytest.mark.slow
def test_a_sandbox_without_fork_gives_the_history_that_the_learner_sees(monkeypatch):
    monkeypatch.delattr(os, "fork", raising=False)
    Path("echo.py").write_text(subclass("Echo", "def on_start(self): __import__('os').write(1, b'noise')"), "utf-8")
    test = load("echo-lab/1-correct/1-echo")
    with hosting().confined("echo.py") as admit:
        confined = run(replace(test, spec=admit(test.spec)))
    assert (confined.verdict, confined.digest) == (
        "pass",
        run(replace(test, spec=with_node(test.spec, "echo.py"))).digest,
    )


@pytest.mark.slow
def test_a_sandbox_without_fork_confines_and_ends_a_submission(monkeypatch):
    monkeypatch.delattr(os, "fork", raising=False)
    source = "import os, threading\n" + subclass("Node", "def on_start(self): exec(self.init['attempt'])")
    Path("echo.py").write_text(source, encoding="utf-8")

    def end_of(attempt):
        init = {"type": "init", "node_id": "n0", "node_ids": ["n0"], "attempt": attempt}
        return box.guest().react(Input(json.dumps({"src": "c0", "body": init}), 0, 0)).end

    with closing(Sandbox(Code("echo.py", source), timeout=300)) as box:
        assert "may not open" in end_of("open('results.json', 'w')")
        assert "ended its process" in end_of("os._exit(0)")
        box.timeout = 0.1
        assert "did not return" in end_of("threading.Event().wait(999)")
