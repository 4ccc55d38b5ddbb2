"""What a learner needs works in a Windows build of Python, and gives the same runs as here.

Every test works in a folder with a space and letters outside ASCII in its name.

It needs `wine` and `micromamba`, and installs Python into `build/wine`. Wine is not Windows. Its console does not
interpret escape sequences, so the test sees that the screen draws text, takes keys and closes, but not how it looks. It
also lacks a socket control that Trio uses at its start, so the test replaces that call in its copy of Trio.

For Windows and macOS, mypy looks for missing names, and the fall-backs are tested on Linux with a feature such as
`fork` taken away.
"""

from __future__ import annotations

import json
import re
import shutil
import subprocess
import sys
from contextlib import closing
from pathlib import Path

import pytest
from helpers import wine
from helpers.own_nodes import subclass

pytestmark = [
    pytest.mark.long,
    pytest.mark.outside,
    pytest.mark.skipif(sys.platform != "linux" or bool(wine.MISSING), reason=f"needs {', '.join(wine.MISSING)}"),
]

ECHO = (wine.ROOT / "tests" / "helpers" / "solutions" / "echo.py").read_text(encoding="utf-8")
SCENARIO = 'title = "Zoë"\nsteps = """\nwait 1s\nput "größe" 1\nkill leader(raft)\nwait 1s\nget "größe"\n"""\n'


@pytest.fixture(scope="module")
def windows():
    with wine.running(), closing(wine.Playground(PLAYGROUND_DEBUG="1", PLAYGROUND_RUN_PROGRAMS="1")) as playground:
        yield playground


@pytest.fixture(autouse=True)
def in_a_folder(tmp_path, monkeypatch):
    (tmp_path / "Zoë 日本" / "my labs").mkdir(parents=True)
    monkeypatch.chdir(tmp_path / "Zoë 日本")


def here(*arguments):
    command = [sys.executable, "-m", "playground", *arguments]
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8")


def output(ran, code=0):
    assert ran.returncode == code, (ran.stdout + ran.stderr).decode("cp1252", "replace")
    return ran.stdout.decode("cp1252").replace("\r\n", "\n")


def digest(text):
    return re.search(r"digest\W+([0-9a-f]{64})", text)[1]


def as_powershell_writes(path, text):
    Path(path).write_text(text, encoding="utf-16", newline="\r\n")


@pytest.mark.parametrize("system", ["raft", "ring", "kafka", "zookeeper", "paxos"])
def test_a_run_has_the_same_digest(windows, system):
    assert digest(output(windows("run", system))) == digest(here("run", system).stdout)


def test_a_repeat_line_works_in_cmd_and_as_an_argument(windows):
    as_powershell_writes("my labs/a&b.toml", SCENARIO)
    report = output(windows("run", r"my labs\a&b.toml", "--seed", "3", "--set", "raft.pre_vote=false"))
    assert "v a&b: Zoë" in report
    line = re.search("repeat: (.*)", report)[1]
    Path("again.cmd").write_text(line, encoding="ascii")
    wanted = digest(here("run", "my labs/a&b.toml", "--seed", "3", "--set", "raft.pre_vote=false").stdout)
    assert digest(report) == digest(output(wine.wine("cmd", "/c", "again.cmd", cwd="."))) == wanted
    assert output(windows("why", line), 2) == output(windows("why", r"my labs\a&b.toml"), 2)


def test_a_sweep_on_two_cores_has_the_same_runs_and_is_stored(windows):
    as_powershell_writes("my labs/a.toml", SCENARIO)
    arguments = ("sweep", "my labs/a.toml", "--seeds", "4", "--jobs", "2", "--json", "-")
    ran = wine.wine("playground", *arguments, "--store", "runs.db", cwd=".")
    output(ran)
    found, wanted = (json.loads(each.stdout)["runs"] for each in (ran, here(*arguments, "--no-store")))
    assert [each["digest"] for each in found] == [each["digest"] for each in wanted]
    assert len(found) == 4
    assert "a.toml" in output(windows("history", "--store", "runs.db"))


def test_a_run_is_saved_replayed_shared_checked_and_exported(windows):
    as_powershell_writes("a.toml", SCENARIO)
    files = ("--save", "run.json", "--history", "history.jsonl", "--html", "report.html", "--junit", "junit.xml")
    output(windows("run", "a.toml", *files))
    ran = windows("run", "a.toml", *files, "--json", "-")  # It replaces its own files.
    wanted = json.loads(ran.stdout)["digest"]
    assert wanted[:12] in output(windows("replay", "run.json"))
    assert wanted[:12] in here("replay", "run.json").stdout
    as_powershell_writes("line.txt", output(windows("share", "run.json")))
    assert wanted[:12] in output(windows("replay", "line.txt"))
    as_powershell_writes("history.jsonl", Path("history.jsonl").read_text(encoding="utf-8"))
    assert "Linearizable" in output(windows("check", "history.jsonl"))
    output(windows("export", "run.json", "--html", "film.html"))
    here("export", "run.json", "--html", "wanted.html")
    assert Path("film.html").read_bytes() == Path("wanted.html").read_bytes()


def test_a_file_that_is_open_is_refused_and_kept(windows):
    output(windows("run", "raft", "--save", "run.json"))
    before = Path("run.json").read_bytes()
    source = (
        "from playground.io.output_file import Output\n"
        "with open('run.json'): Output('--save', 'run.json', force=True).write(b'')"
    )
    assert b"it is open in another program" in wine.wine("python", "-c", source, cwd=".").stderr
    assert Path("run.json").read_bytes() == before


def test_a_failure_is_shrunk_and_a_model_is_explored(windows):
    shrunk = windows("shrink", "primary-backup-split-brain", "--check", "linearizable", "--time", "3s")
    output(shrunk)
    Path("small.toml").write_bytes(shrunk.stdout)
    assert digest(output(windows("run", "small.toml"), 1)) == digest(here("run", "small.toml").stdout)
    wanted = here("explore", "synod-small-quorums", "--save", "here.json")
    output(windows("explore", "synod-small-quorums", "--save", "there.json"), wanted.returncode)
    assert digest(here("replay", "there.json").stdout) == digest(here("replay", "here.json").stdout)


def test_a_lesson_is_listed_verified_played_and_printed(windows):
    assert "first-look" in output(windows("learn"))
    output(windows("learn", "first-look", "--check", "--seeds", "1"))
    typed = b"\r\n" * 3 + b"quit\r\n"
    assert len(output(windows("learn", "first-look", "--plain", typed=typed))) > 200
    page = windows("learn", "first-look", "--html").stdout
    assert page.isascii()
    assert b"</html>" in page


def test_a_node_in_python_has_the_same_run_and_its_endless_loop_is_ended(windows):
    as_powershell_writes("my labs/echo.py", ECHO)
    arguments = ("run", "echo-lab/1-correct/1-echo", "--node", "my labs/echo.py")
    assert digest(output(windows(*arguments))) == digest(here(*arguments).stdout)
    Path("loop.py").write_text(subclass("Echo", "def on_start(self):\n    while True: pass"), encoding="utf-8")
    assert "no return after" in output(windows(*arguments[:3], "loop.py"), 1)


def test_a_lab_is_graded_with_consent(windows):
    assert 'playground grade echo-lab "my labs"' in output(windows("lab", "echo-lab", "my labs"))
    Path("my labs/echo.py").write_text(ECHO, encoding="utf-8-sig", newline="\r\n")
    ran = windows("grade", "echo-lab", "my labs", "--part", "correct")
    assert "50 of 50 points" in output(ran)


CLIENT = """
import os, socket, sys
host, port = os.environ["REDIS_URL"].rpartition("/")[2].split(":")
with socket.create_connection((host, int(port))) as server, server.makefile("rb") as replies:
    server.sendall(b"SET a 1\\r\\nGET a\\r\\n")
    assert [replies.readline() for _ in range(3)] == [b"+OK\\r\\n", b"$1\\r\\n", b"1\\r\\n"]
from playground.serve.running import call
print(call(None, "/do", {"command": "kill n2"}))
"""


def test_a_served_cluster_answers_a_client_and_its_control_api(windows):
    Path("client.py").write_text(CLIENT, encoding="utf-8")
    report = output(windows("serve", "raft", "--save", "served.json", "--", "python", "client.py"))
    assert "kill n2" in report
    assert digest(report)[:12] in here("replay", "served.json").stdout


@pytest.mark.parametrize(
    "arguments",
    [("run", "maelstrom-echo", "--node", "node.exe"), ("maelstrom", "test", "-w", "echo", "--bin", "a.exe")],
)
def test_what_cannot_work_names_wsl_in_one_sentence(windows, arguments):
    ran = windows(*arguments)
    output(ran, 2)
    (line,) = ran.stderr.splitlines()
    assert b"WSL" in line


def test_the_screen_opens_takes_a_command_and_closes(windows):
    from helpers.screen.real_terminal import keys_in_a_terminal

    variables = [f"{name}={value}" for name, value in wine.environment().items()]
    command = [shutil.which("env"), *variables, "wine", "playground", "play", "raft-leader-crash"]
    keys = [("n1", " "), ("", ":kill n1\r"), ("kill n1", "\x11")]
    assert keys_in_a_terminal(command, keys, Path.cwd()) == 0
