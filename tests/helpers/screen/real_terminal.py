"""Runs an installed program in a pseudo-terminal."""

from __future__ import annotations

import os
import pty
import re
import select
import subprocess
import time

PATIENCE = 120.0
QUIET = 0.5
"""Seconds between two keys, so that Escape is not read as the start of a sequence."""
CONTROLS = re.compile(r"\x1b\[[0-9;?<>=$]*[A-Za-z]")


def keys_in_a_terminal(command, steps, home):
    """For each step, wait until its text is drawn and then type its keys. Returns the exit code."""
    ours, theirs = pty.openpty()
    environment = {"HOME": str(home), "TERM": "xterm-256color", "LANG": "C.UTF-8", "COLUMNS": "120", "LINES": "36"}
    streams = dict.fromkeys(("stdin", "stdout", "stderr"), theirs)
    process = subprocess.Popen(command, cwd=home, env=environment, start_new_session=True, **streams)
    try:
        for text, keys in steps:
            _read(ours, lambda drawn, text=text: text in drawn or process.poll() is not None)
            assert process.poll() is None, f"It ended before it showed {text!r}."
            os.write(ours, keys.encode())
        _read(ours, lambda drawn: process.poll() is not None)
        return process.returncode
    finally:
        process.kill()
        process.wait()
        os.close(ours)
        os.close(theirs)


def _read(terminal, is_done):
    began, output = time.monotonic(), b""
    while True:
        if select.select([terminal], [], [], 0.05)[0]:
            output += os.read(terminal, 1 << 16)
        drawn = CONTROLS.sub("", output.decode(errors="replace"))
        assert "Traceback" not in drawn, drawn[-3_000:]
        assert time.monotonic() < began + PATIENCE, drawn[-3_000:]
        if time.monotonic() > began + QUIET and is_done(drawn):
            return
