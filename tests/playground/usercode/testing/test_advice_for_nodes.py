"""Each command or flag that a report on a class or a Maelstrom program advises is run, and keeps its promise."""

import shutil
from pathlib import Path

import pytest
from helpers.advice import Shell, written
from helpers.own_nodes import subclass
from helpers.tiers import cases

from playground.usercode.hosts.maelstrom import hosting
from playground.usercode.testing.options import Options
from playground.usercode.testing.preparation import prepare
from playground.usercode.testing.sources import kind_of

BRIEFLY = ("--steps", "400", "--seeds", "1")
REGISTER = """
workload = "lin-kv"
def on_start(self):
    self.values = {}
def on_read(self, message):
    self.reply(message, value=self.values.get(message["key"]))
def on_write(self, message):
    self.values[message["key"]] = message["value"]
    self.reply(message)
"""
BROKEN_CAS = "def on_cas(self, message):\n    self.fail(message, 11)\n"
SENDS_ONCE = """
workload = "g-set"
def on_start(self):
    self.elements = set()
def on_add(self, message):
    self.elements.add(message["element"])
    self.reply(message)
    for peer in self.peers:
        self.send(peer, "tell", element=message["element"])
def on_tell(self, message):
    self.elements.add(message["element"])
def on_read(self, message):
    self.reply(message, value=sorted(self.elements))
"""


@pytest.fixture
def shell(tmp_path, monkeypatch, capsys):
    shutil.copytree(Path(__file__).with_name("bugs"), tmp_path, dirs_exist_ok=True)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    yield Shell(capsys)
    hosting.dismiss()


def flag_after(told, words):
    """A flag and its value, without the full stop of its sentence."""
    flag, value, *_ = told.after(words)
    return flag, value.rstrip(".")


@pytest.mark.parametrize(
    ("body", "flags", "words"),
    cases(
        slow=[
            (REGISTER, (), "it may be meant for a single server, but it is tested on several. To change this, use "),
            (REGISTER + BROKEN_CAS, ("--nodes", "1"), "or a register without cas, add "),
        ]
    ),
    ids=lambda value: "class" if "def " in value else None,
)
def test_the_flag_for_a_wrong_guess_lets_correct_code_pass(shell, body, flags, words):
    code = written(subclass("Node", body)), *flags, *BRIEFLY
    first = shell.test(*code)
    assert first.code != 0
    assert shell.test(*code, *flag_after(first, words)).code == 0


STALE = ("stale.py", "--workload", "g-counter", "--steps", "1", "--seeds", "1")
ONLY_A_SIMULATION = ("once.py", "--with", "faults=partition,time=1s", "--steps", "1", "--seeds", "5")


@pytest.mark.parametrize(
    ("arguments", "words", "effort", "codes"),
    cases(
        slow=[(("once.py", "--with", "faults=lose+reorder,time=1s", *BRIEFLY), "that triggered it:", (), (1, 0))],
        long=[
            (ONLY_A_SIMULATION, "To reproduce it:", (), (1, 1)),
            (STALE, "To reproduce:", ("--steps", "1", "--seeds", "20"), (3, 1)),
            (("once.py", *BRIEFLY), "edit this command:", BRIEFLY, (1, 1)),
        ],
    ),
)
def test_an_advised_command_gives_the_verdict_that_it_promises(shell, arguments, words, effort, codes):
    written(subclass("Node", SENDS_ONCE), "once.py")
    locked = Path("counter.py").read_text().replace("with asyncio.Lock()", "with shared_lock")
    written(locked.replace("lin-kv", "seq-kv"), "stale.py")
    first = shell.test(*arguments)
    assert (first.code, shell.run([*first.after(words), *effort]).code) == codes


@pytest.mark.slow
def test_the_command_to_edit_keeps_to_real_time(shell):
    options = Options(programs=("counter.py",), workload="g-counter", real_time=True, varied=("faults=none",))
    assert prepare(options, kind_of(options)).opening[1].endswith(" --real-time")
