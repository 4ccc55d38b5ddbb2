"""Random keys, clicks, text and resizing cause no exception, no frozen screen and no broken terminal."""

from __future__ import annotations

import fcntl
import os
import pty
import signal
import struct
import sys
import termios
import time
from pathlib import Path
from random import Random
from select import select

import pytest
from helpers.screen.monkey import play
from helpers.tiers import cases


@pytest.mark.parametrize(("seed", "count"), cases(slow=[(1, 150)], long=[(0, 300), (2, 300), (3, 300), (101, 300)]))
async def test_a_monkey_breaks_nothing(seed: int, count: int) -> None:
    await play(seed, count)


PLAY = [sys.executable, "-c", "from playground.cli.main import main; main()", "play", "--speed", "0.1"]

PIECES = (b"\x1b[<0;%d;%dM", b"\x1b[<0;%d;%dm", b"\x1b[<64;%d;%dM", b"\x1b[%d;%dR", b"\x1b[8;%d;%dt", b"\x1b[%d;%du")
"""Input that terminals generate: clicks, the wheel, answers to queries."""


def noise(rng: Random) -> bytes:
    """Random bytes, as from a cat on the keyboard or a broken connection, without the keys that quit."""
    piece = rng.choice(PIECES) % (rng.randint(0, 300), rng.randint(0, 99))
    raw = bytes(rng.randrange(256) for _ in range(rng.randint(1, 20)))
    return rng.choice((piece, raw, b"\x1b", "é漢🙂".encode()[: rng.randint(1, 9)])).translate(None, b"qQ\x11\x1a")


class Window:
    """A terminal that runs the program; `seen` is its whole output."""

    def __init__(self, home: Path) -> None:
        self.seen = b""
        self.child, self.master = pty.fork()
        if self.child == 0:
            os.environ.update(TERM="xterm-256color", XDG_STATE_HOME=str(home), XDG_CONFIG_HOME=str(home))
            os.execv(PLAY[0], PLAY)

    def read(self, seconds: float = 60.0, until: bytes = b"\0") -> None:
        """Read the output for this time, or until `until` appears."""
        end = time.monotonic() + seconds
        while until not in self.seen and select([self.master], [], [], max(0.0, end - time.monotonic()))[0]:
            try:
                self.seen += os.read(self.master, 100_000)
            except OSError:
                pytest.fail(f"the program has left: {self.seen[-3000:].decode(errors='replace')}")

    def resize(self, width: int, height: int) -> None:
        fcntl.ioctl(self.master, termios.TIOCSWINSZ, struct.pack("HHHH", height, width, 0, 0))


@pytest.mark.terminal
@pytest.mark.parametrize("count", cases(slow=[50], long=[150]))
def test_bytes_that_no_keyboard_sends_break_no_terminal(tmp_path: Path, count: int) -> None:
    rng, window = Random(0), Window(tmp_path)
    before = termios.tcgetattr(window.master)
    window.read(until=b"nodes")
    assert b"nodes" in window.seen
    for _ in range(count):
        os.write(window.master, noise(rng))
        if rng.random() < 0.1:
            window.resize(rng.randint(1, 250), rng.randint(1, 80))
        window.read(0.01)
    os.kill(window.child, signal.SIGTERM)
    window.read(until=b"ended by SIGTERM")
    assert os.waitstatus_to_exitcode(os.waitpid(window.child, 0)[1]) == 143
    assert window.seen.rindex(b"\x1b[?1049l") > window.seen.rindex(b"\x1b[?1049h")
    assert termios.tcgetattr(window.master) == before
    os.close(window.master)
