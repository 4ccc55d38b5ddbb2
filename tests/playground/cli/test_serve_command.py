"""`playground serve` without the screen."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import pytest
import redis

from playground.cli.handlers.replay import Options, replay
from playground.cli.main import app
from playground.io.errors import BadInput


@pytest.mark.slow
@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no SIGTERM")
def test_it_serves_obeys_its_input_and_reports_after_a_signal(tmp_path: Path) -> None:
    saved = str(tmp_path / "run.json")
    command = [sys.executable, "-m", "playground", "serve", "raft", "--port", "0", "--json", "--save", saved]
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    with subprocess.Popen(command, text=True, bufsize=1, **pipes) as process:
        try:
            address = json.loads(process.stdout.readline())["ports"][0]["address"]
            process.stdin.write("put x 5\n")
            assert process.stderr.readline().endswith("raft: put x 5 on c1: ok\n")
            with redis.from_url(f"redis://{address}", socket_timeout=120) as store:
                assert store.incr("x") == 6
        finally:
            process.terminate()
        report = json.loads(process.communicate()[0])
    assert (process.returncode, report["verdict"], report["stats"]["connections"]) == (0, "pass", 1)
    assert replay(saved, Options()).text.endswith(report["digest"])


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        ("keper", 'did you mean "keeper"'),
        ("synod", "synod does not support real clients"),
        ("raft raft-leader-crash", "specify it on its own"),
        ("raft-leader-crash --nodes 3", "--nodes cannot be used with a scenario"),
        ("raft --host example.org", "--host must be an IP address"),
        ("raft --set raft.raeds=local", 'did you mean "reads"'),
        ("raft --time -1s", "-1s"),
    ],
)
def test_bad_input_is_one_sentence(arguments: str, words: str) -> None:
    with pytest.raises(BadInput, match=words):
        app.main(["serve", *arguments.split()], standalone_mode=False)
