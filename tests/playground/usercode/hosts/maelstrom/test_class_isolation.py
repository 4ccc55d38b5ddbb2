"""Each server of a class is alone with its modules, and a test keeps it from real files and sockets."""

from __future__ import annotations

import importlib
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest
from helpers.own_nodes import failures, scenario, subclass, verdict

import nodes.world
from playground.cli.main import _main
from playground.io.errors import BadInput
from playground.io.run_limits import without_real_io
from playground.usercode.hosts.maelstrom.search.guests import SharedCode

COUNTER = "last = 0\ndef fresh():\n    global last\n    last += 1\n    return last\n"


@pytest.fixture(autouse=True)
def in_an_empty_folder(tmp_path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)


def write(path: str, text: str) -> None:
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    Path(path).write_text(text)


def echo(handler: str, imports: str = "import logging, os, pathlib, socket, sqlite3, subprocess, sys"):
    """The result of two servers. The handler is in line 4."""
    body = f"count = 0\ndef on_echo(self, m): self.count += 1; {handler}; super().on_echo(m)"
    return verdict(scenario("echo", subclass("Echo", body) + imports, "nodes=2,lasting=0s"))


@pytest.mark.slow
@pytest.mark.parametrize("is_late", [False, True])
@pytest.mark.parametrize("has_init", [False, True])
@pytest.mark.parametrize("module", ["idlib.deep.numbering", "nodes.world", "algorithms.kv", "rich"])
def test_each_server_has_its_own_copy_of_a_module(module: str, has_init: bool, is_late: bool) -> None:
    write(f"{module.replace('.', '/')}.py", COUNTER)
    if has_init and "." in module:
        write(f"{module.partition('.')[0]}/__init__.py", "")
    importing, check = f"import {module}", f"assert {module}.fresh() == self.count"
    assert failures(echo(f"{importing}; {check}") if is_late else echo(check, importing)) == {}
    assert not hasattr(sys.modules.get(module), "fresh")
    assert nodes.world.World


def test_a_module_that_the_caller_has_imported_from_elsewhere_is_not_shared(monkeypatch) -> None:
    write("src/own_numbering.py", COUNTER)
    monkeypatch.syspath_prepend(Path("src").absolute())
    callers = importlib.import_module("own_numbering")
    assert failures(echo("assert fresh() == self.count", "from own_numbering import fresh")) == {}
    assert sys.modules.pop("own_numbering") is callers
    assert callers.last == 0


@pytest.mark.parametrize(
    "definition",
    [
        "def make(seen): return lambda: seen.append(1)\nfresh = make([])",
        "def fresh(): fresh.last = 1",
        "def fresh(*, seen=[]): seen.append(1)",
    ],
)
def test_the_search_notices_state_that_hides_in_a_function(definition: str) -> None:
    code = SharedCode("mine.py", subclass("Echo", "pass") + definition)
    code.load()
    assert not code.was_tainted()
    code.modules.main.fresh()
    assert code.was_tainted()


@pytest.mark.parametrize(
    ("handler", "advice"),
    [
        ("pathlib.Path('kept').write_text('x'); os.path.getsize('kept')", "self.save"),
        ("os.path.exists('wal'); open('wal', 'a')", "self.save"),
        ("open('kept', 'r+')", "self.save"),
        ("os.open('kept', os.O_WRONLY | os.O_TRUNC)", "self.save"),
        ("os.remove('kept')", "self.save"),
        ("sqlite3.connect('data.db')", "self.save"),
        ("subprocess.run([sys.executable, '-V'])", "its handlers"),
        ("socket.create_connection(ADDRESS)", "self.send"),
    ],
)
def test_real_io_is_refused_with_its_line_and_what_to_use(handler: str, advice: str) -> None:
    write("kept", "as before")
    with socket.create_server(("127.0.0.1", 0)) as listener, without_real_io():
        with pytest.raises(BadInput, match=rf"\(mine.py, line 4\).*{advice}"):
            echo(handler.replace("ADDRESS", str(listener.getsockname())))
        listener.setblocking(False)
        with pytest.raises(BlockingIOError):
            listener.accept()
    assert {path.name: path.read_text() for path in Path().iterdir()} == {"kept": "as before"}


@pytest.fixture
def temporary_folder(tmp_path_factory, monkeypatch) -> Path:
    folder = tmp_path_factory.mktemp("temporary")
    monkeypatch.setattr(tempfile, "tempdir", str(folder))
    return folder


IMPORTS = "import platform, shelve, shutil, tempfile, uuid; temporary = tempfile.gettempdir()"


@pytest.mark.slow
@pytest.mark.parametrize(
    "handler",
    [
        "f = tempfile.TemporaryFile('w+'); f.write('x'); f.flush(); os.fsync(f); f.seek(0); assert f.read() == 'x'",
        "f = tempfile.NamedTemporaryFile(); f.write(b'x'); f.flush(); assert open(f.name).read() == 'x'; f.close()",
        "d, p = tempfile.mkstemp(dir='.'); os.close(d); open(p, 'w').write('x'); assert os.path.getsize(p) == 1",
        "d = tempfile.mkdtemp(); os.makedirs(d + '/a/b'); open(d + '/a/b/c', 'x'); os.rename(d + '/a', d + '/e')",
        "d = tempfile.mkdtemp(); os.mkdir(d + '/a'); open(d + '/a/b', 'w'); shutil.rmtree(d)",
        "d = tempfile.TemporaryDirectory(); sqlite3.connect(d.name + '/db').execute('create table t (a)'); d.cleanup()",
        "s = shelve.open(tempfile.mkdtemp() + '/s'); s['a'] = 1; s.close()",
        "p = f'{temporary}/{uuid.uuid4()}'; open(p, 'w').write('x'); assert open(p).read() == 'x'",
        "p = f'{temporary}/scratch'; open(p, 'w').write('x'); assert open(p).read() == 'x'; os.remove(p)",
        "print('x', file=open(f'{temporary}/server.log', 'a'))",
        "f = open('audit.log', 'a'); f.write('x'); f.flush(); os.fsync(f.fileno())",
        "platform._uname_cache = None; platform.processor(); platform.architecture()",
        "socket.gethostbyname('localhost'); socket.getaddrinfo('127.0.0.1', 80)",
    ],
)
def test_what_no_other_server_can_see_is_allowed_and_tidied_up(handler: str, temporary_folder: Path) -> None:
    with without_real_io():
        result = echo(f"{IMPORTS}; {handler}")
    assert failures(result) == {}
    assert [*Path().iterdir(), *temporary_folder.iterdir()] == []


@pytest.mark.parametrize(
    ("handler", "words"),
    [
        ("p = f'{temporary}/state'; os.path.exists(p) and open(p).read(); open(p, 'w').write('x')", "real file"),
        ("sqlite3.connect(f'{temporary}/state').execute('create table if not exists t (a)')", "shares the real file"),
        ("os.replace(tempfile.mkstemp()[1], 'state')", "changes a real file"),
        ("os.listdir(); f = open('wal', 'a'); os.fsync(f.fileno())", "keeps data in a real file"),
        ("shutil.rmtree(temporary)", "changes a real file"),
    ],
)
def test_a_file_that_servers_would_share_is_refused(handler: str, words: str, temporary_folder: Path) -> None:
    with without_real_io(), pytest.raises(BadInput, match=words):
        echo(f"{IMPORTS}; {handler}")
    assert [*Path().iterdir(), *temporary_folder.iterdir()] == []


def test_the_search_gives_each_server_the_scratch_folder_that_its_module_makes(temporary_folder: Path) -> None:
    with without_real_io():
        code = SharedCode("mine.py", subclass("Echo", "pass") + "import tempfile\nFOLDER = tempfile.mkdtemp()")
        code.guarded(code.load)
        assert code.was_tainted()


@pytest.mark.slow
@pytest.mark.parametrize("logs", ["pathlib.Path('logs/a').write_text('x')", "logging.FileHandler('logs/a').close()"])
def test_a_log_file_is_discarded_in_a_test_and_real_in_a_run(logs: str) -> None:
    handler = f"os.makedirs('logs', exist_ok=True); {logs}"
    with without_real_io():
        result = echo(handler)
    assert (failures(result), [remark.kind for remark in result.effort.remarks]) == ({}, ["discarded-file"])
    assert not any(Path().iterdir())
    echo(handler)
    assert Path("logs/a").exists()


def test_the_command_guards_a_class_from_its_first_line(capsys) -> None:
    write("kept", "as before")
    write("mine.py", "import os\nfrom playground import Node\nos.remove('kept')\nclass Mine(Node): pass")
    assert _main(["test", "mine.py"]) == 2
    assert "changes a real file (mine.py, line 3)" in capsys.readouterr().err
    assert Path("kept").exists()


@pytest.mark.slow
def test_servers_need_not_talk_if_they_turn_clients_away() -> None:
    body = "def on_message(self, m): super().on_message(m) if self.name == 'n0' else self.fail(m, 11)"
    assert verdict(scenario("txn-list-append", subclass("Transactions", body))).gaps == ()


@pytest.mark.slow
def test_endless_output_ends_the_server_at_its_line() -> None:
    found = failures(echo("any(print('x' * 999) for _ in range(200_000))"))["no-crash"]
    assert "TooMuchOutput: it printed more than 16 MB at once (mine.py, line 4)" in found


LEAK = """
from own_nodes import failures, scenario, subclass, verdict
from playground.io import run_limits
run_limits.MEMORY = 64 * 2**20
handler = "kept = []\\ndef on_echo(self, m): self.kept.append(b'x' * {}); super().on_echo(m)"
for size in (10**6, 1):
    test = scenario("echo", subclass("Echo", handler.format(size)), "rate=500,time=4s")
    print(failures(verdict(test)).get("no-crash"))
"""


@pytest.mark.slow
def test_a_leak_over_many_turns_ends_the_server_and_harms_no_later_run(monkeypatch) -> None:
    monkeypatch.setenv("PYTHONPATH", str(Path(__file__).parents[4] / "helpers"))
    lines = subprocess.run([sys.executable, "-c", LEAK], capture_output=True, text=True, check=True).stdout.splitlines()
    assert "TooMuchMemory: it uses more than 64 MiB" in lines[0]
    assert lines[-1] == "None"
