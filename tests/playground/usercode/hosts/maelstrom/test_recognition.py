"""What kind of code a file is follows from its syntax tree. No command runs it for real to find that out."""

import socket
from pathlib import Path

import pytest

from playground.cli.main import _main
from playground.usercode.hosts.maelstrom.recognition import recognise

ECHO = "    def on_message(self, message):\n        self.reply(message)\n"
TURN = "    def handle(self, event, now):\n        return []\n"
BESIDE = {
    "base.py": "from playground import Node as Ours\nclass Base(Ours): ...",
    "algorithms/__init__.py": "",
    "algorithms/sorting.py": "class Node: ...",
    "algorithms/raft.py": "class RaftMachine: ...",
}
PLAIN = {
    "on_message": "class Worker:\n    def on_message(self, text):\n        work()\nWorker().on_message('echo')\n",
    "its own reply": f"class Worker:\n{ECHO}    def reply(self, message):\n        work()\nWorker().on_message(1)\n",
    "a field": f"class Worker:\n    reply = print\n{ECHO}work()\n",
    "a library's base": f"class Worker(socket.socket):\n{ECHO}work()\n",
    "its own algorithms": "from algorithms.sorting import Node\nclass Leaf(Node): ...\nwork()\n",
    "its own raft": f"from algorithms.raft import RaftMachine\nclass Mine(RaftMachine):\n{TURN}work()\n",
    "a node beside it": "import base\nclass Late(Exception): ...\nwork()\n",
    "a docstring": '"""\nfrom playground import Node\n"""\nwork()  # stdin, dest, in_reply_to\n',
}


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("algorithms").mkdir()
    for name, text in BESIDE.items():
        Path(name).write_text(text)


@pytest.mark.parametrize(
    ("source", "kind"),
    [
        ("import playground\nclass A(playground.Node): ...", "class"),
        ("import algorithms.maelstrom as m\nclass A(m.Node): ...", "class"),
        ("from playground import *\nclass A(Node): ...", "class"),
        ("from base import Base\nclass A(Base): ...  # Not stdin.", "class"),
        (f"class A:\n{ECHO}print('loaded')  # Not __main__.", "class"),
        ("class A:\n    def on_message(node, message):\n        node.reply(message)", "class"),
        (f"from algorithms.machine import Send\nclass A:\n{TURN}", "machine"),
        *((source, "") for source in PLAIN.values()),
    ],
)
def test_the_syntax_tree_tells_a_class(source, kind):
    Path("mine.py").write_text(source)
    assert recognise("mine.py") == kind


@pytest.mark.slow
@pytest.mark.parametrize("shape", ["on_message", "its own algorithms"])
@pytest.mark.parametrize("command", ["test --seeds 1 --jobs 1", "run", "sweep", "explore", "shrink"])
def test_no_command_lets_a_plain_program_touch_a_real_file_or_port(shape, command):
    Path("ledger.txt").write_text("kept")
    with socket.create_server(("127.0.0.1", 0)) as listener:
        connect = f"socket.socket().connect_ex({listener.getsockname()})"
        work = f"import socket\ndef work():\n    open('ledger.txt', 'w').write('echo')\n    {connect}\n"
        Path("worker.py").write_text(work + PLAIN[shape])
        assert _main([*command.split(), "worker.py"]) == (3 if command.startswith("test") else 2)
        listener.setblocking(False)
        with pytest.raises(BlockingIOError):
            listener.accept()
    assert Path("ledger.txt").read_text() == "kept"
