"""A class that loops over a set of strings gives the same run each time that a command is typed."""

import os
import subprocess
import sys

import pytest

NODE = """
from playground import Node


class Gossip(Node):
    workload = "echo"

    def on_echo(self, message):
        self.reply(message, echo=message["echo"])
        self.send(self.name, "note", order=list({f"name {number}" for number in range(20)}))

    def on_note(self, message):
        pass
"""


@pytest.mark.slow
@pytest.mark.skipif(os.name != "posix", reason="Windows cannot replace a process")
def test_the_order_of_a_set_is_the_same_in_every_process(tmp_path):
    (tmp_path / "gossip.py").write_text(NODE)
    environment = {name: value for name, value in os.environ.items() if name != "PYTHONHASHSEED"}
    command = [sys.executable, "-m", "playground", "run", "gossip.py", "--with", "time=1s,faults=none"]
    first, second = (
        subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True) for _ in range(2)
    )
    assert "digest" in first.stdout
    assert first.stdout == second.stdout
