"""What a program that prints nothing must do to count as having worked."""

from pathlib import Path

import pytest
from helpers.releases import playground

LISTENS = "import socket, time\nport = socket.create_server(('127.0.0.1', 7401))\n"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("source", "code"),
    [(LISTENS + "time.sleep(1)", 0), (LISTENS + "port.accept()", 3), ("import time\ntime.sleep(1)", 3)],
    ids=["opens-a-port-and-ends", "is-never-asked", "only-sleeps"],
)
def test_it_passes_only_if_it_has_done_something_and_ended(source, code):
    Path("quiet.py").write_text(source, "utf-8")
    assert playground("test", "quiet.py", "--seeds", 3, "--jobs", 1).code == code
