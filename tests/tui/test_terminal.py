"""The program in a real terminal: what a person sees, and what remains after it has ended."""

from __future__ import annotations

import os
import pty
import re
import shlex
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from helpers.warm import run_python

pytestmark = [
    pytest.mark.terminal,
    pytest.mark.skipif(shutil.which("tmux") is None, reason="tmux is not there"),
]

PATIENCE = 60.0
LEFT = re.compile(r"left with \d+\s+ready>")
"""The exit code and the shell's next prompt, which comes a moment later. Only then is the screen complete."""
PLAY = [sys.executable, "-c", "from playground.cli.main import main; main()", "play", "--seed", "7"]


class Terminal:
    """A separate tmux server with one shell."""

    def __init__(self, home: Path) -> None:
        self.home = home
        self._socket = str(home / "tmux")
        folders = {f"XDG_{each}_HOME": str(home / each) for each in ("CONFIG", "STATE", "CACHE")}
        plain = {"PATH": os.environ["PATH"], "TERM": "screen-256color", "LANG": "C.UTF-8", "PS1": "ready> "}
        settings = [f"{name}={value}" for name, value in {**folders, **plain, "HOME": str(home)}.items()]
        size = ["-x", "120", "-y", "36"]
        self._tmux("-f", "/dev/null", "new-session", "-d", *size, "env", "-i", *settings, "sh")

    def _tmux(self, *words: str) -> str:
        done = subprocess.run(["tmux", "-S", self._socket, *words], capture_output=True, text=True, check=True)
        return done.stdout

    def type(self, *keys: str) -> None:
        self._tmux("send-keys", *keys)

    @property
    def screen(self) -> str:
        return self._tmux("capture-pane", "-p")

    @property
    def alternate(self) -> bool:
        return self._tmux("display-message", "-p", "#{alternate_on}").strip() == "1"

    def wait(self, what: Callable[[str], object]) -> str:
        """Wait for the first screen for which `what` is true."""
        deadline = time.monotonic() + PATIENCE
        while not what(screen := self.screen):
            assert time.monotonic() < deadline, f"It did not come to that:\n{screen}"
            time.sleep(0.05)
        return screen

    def close(self) -> None:
        self._tmux("kill-server")


@pytest.fixture
def terminal(tmp_path: Path) -> Iterator[Terminal]:
    made = Terminal(tmp_path)
    made.wait(lambda screen: "ready>" in screen)
    yield made
    made.close()


def leading(screen: str) -> str:
    """Raft's leader according to its tile."""
    found = re.search(r"(n\d) (?:is the leader|was elected|still leads|leads term)", screen)
    return found.group(1) if found else ""


@pytest.mark.slow
def test_a_leader_is_killed_in_a_real_terminal_which_is_as_it_was_afterwards(terminal: Terminal) -> None:
    terminal.type(f"{shlex.join(PLAY)} --speed 0.5; echo left with $?", "Enter")
    old = leading(terminal.wait(leading))
    assert terminal.alternate
    terminal.type(old[1])
    terminal.type("-H", "e9", b"x".hex())  # A byte that is not UTF-8 must not take the next key with it.
    new = leading(terminal.wait(lambda screen: leading(screen) not in ("", old)))
    assert new != old
    terminal.type("q")
    left = terminal.wait(LEFT.search)
    assert "left with 0" in left
    assert left.rstrip().endswith("ready>")
    assert "What happened" not in left
    assert not terminal.alternate


@pytest.mark.slow
def test_the_tour_leads_a_newcomer_through_an_election_in_a_real_terminal(terminal: Terminal) -> None:
    terminal.type(shlex.join(PLAY[:3]), "Enter")
    old = leading(terminal.wait(lambda screen: "the Raft leader" in screen and leading(screen)))
    terminal.type("x")
    stopped = terminal.wait(lambda screen: "Space: continue" in screen and "paused" in screen)
    assert f"{leading(stopped)} has won votes" in stopped
    assert leading(stopped) != old
    terminal.type("R")
    terminal.wait(lambda screen: "replay: step 1" in screen and f"Killed {old}." in screen)


def test_a_bug_in_a_machine_is_a_sentence_and_the_terminal_is_as_it_was(terminal: Terminal) -> None:
    breaking = (
        "import algorithms.raft.machine as raft; whole = raft.RaftMachine.handle\n"
        "def handle(self, event, now):\n"
        "    assert now < 50_000, 'the planted bug'\n"
        "    return whole(self, event, now)\n"
        "raft.RaftMachine.handle = handle\n"
        "from playground.cli.main import main; main()"
    )
    command = shlex.join([sys.executable, "-c", breaking, "play", "--seed", "7", "--speed", "1"])
    terminal.type(command, "Enter")
    terminal.wait(lambda screen: "Toreplaytherun:playgroundreplay" in "".join(screen.split()))
    terminal.type("echo left with $?", "Enter")
    left = terminal.wait(lambda screen: "left with 70" in screen)
    assert "theplantedbug" in "".join(left.split())
    assert "seed7" in "".join(left.split())
    assert not terminal.alternate


# ---------------------------------------------------------------- signals


def pid(terminal: Terminal, command: list[str]) -> int:
    """Start the command from the shell, as a child that prints its process id."""
    told = terminal.home / "pid"
    script = f"echo $$ > {told}; exec {shlex.join(command)}"
    terminal.type(f"{shlex.join(['sh', '-c', script])}; echo left with $?", "Enter")
    terminal.wait(leading)
    return int(told.read_text())


def left(terminal: Terminal) -> str:
    """The screen of the shell after the program has ended."""
    return terminal.wait(LEFT.search)


def replayed(sentence: str) -> subprocess.CompletedProcess[str]:
    """Run the command that the program printed on the terminal, which has wrapped its lines."""
    [path] = re.findall(r"playgroundreplay(/\S+?\.json)", "".join(sentence.split()))
    return run_python("-m", "playground", "replay", path)


@pytest.mark.slow
@pytest.mark.parametrize(("number", "code"), [(signal.SIGTERM, 143), (signal.SIGHUP, 129), (signal.SIGINT, 130)])
def test_a_signal_ends_the_screen_and_the_run_is_kept(terminal: Terminal, number: int, code: int) -> None:
    os.kill(pid(terminal, [*PLAY, "--speed", "0.5"]), number)
    screen = left(terminal)
    assert f"left with {code}" in screen
    assert not terminal.alternate
    assert replayed(screen).returncode == 0


@pytest.mark.slow
def test_a_signal_ends_even_what_never_returns(terminal: Terminal) -> None:
    now, hung = terminal.home / "now", terminal.home / "hung"
    hanging = (
        "import pathlib, time, tui.widgets.part as widgets\n"
        "usual = widgets.Part.repaint\n"
        "def paint(*given):\n"
        f"    while pathlib.Path('{now}').exists(): pathlib.Path('{hung}').touch(); time.sleep(0.05)\n"
        "    return usual(*given)\n"
        "widgets.Part.repaint = paint\n"
        "from playground.cli.main import main; main()"
    )
    number = pid(terminal, [sys.executable, "-c", hanging, "play", "--speed", "0.5"])
    now.touch()
    terminal.wait(lambda _: hung.exists())
    os.kill(number, signal.SIGTERM)
    screen = left(terminal)
    assert "left with 143" in screen
    assert not terminal.alternate
    assert replayed(screen).returncode == 0


@pytest.mark.slow
def test_a_terminal_that_goes_away_ends_the_screen_and_the_run_is_kept(tmp_path: Path) -> None:
    child, master = pty.fork()
    if child == 0:
        os.environ.update(TERM="xterm", XDG_STATE_HOME=str(tmp_path), COLUMNS="120", LINES="36")
        os.execv(PLAY[0], PLAY)
    while b"leads" not in os.read(master, 100_000):
        pass
    os.close(master)
    assert os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) == 129
    assert len(list(tmp_path.glob("cluster-playground/saved/*.json"))) == 1


@pytest.mark.slow
@pytest.mark.parametrize("is_ignored", [False, True])
def test_the_screen_ends_with_its_terminal_even_if_no_signal_reaches_it(tmp_path: Path, is_ignored: bool) -> None:
    """The shell leads the session, so it alone gets the SIGHUP. Like make, it goes on waiting for its child."""
    ignore = "trap '' HUP; " if is_ignored else "trap : HUP; "
    child, master = pty.fork()
    if child == 0:
        os.environ.update(TERM="xterm", XDG_STATE_HOME=str(tmp_path), COLUMNS="120", LINES="36")
        os.execvp("sh", ["sh", "-c", f"{ignore}{shlex.join(PLAY)}; exit $?"])
    while b"leads" not in os.read(master, 100_000):
        pass
    os.close(master)
    deadline = time.monotonic() + PATIENCE
    while not (ended := os.waitpid(child, os.WNOHANG))[0]:
        if time.monotonic() > deadline:
            os.killpg(child, signal.SIGKILL)
        time.sleep(0.05)
    assert os.waitstatus_to_exitcode(ended[1]) == 129
    assert is_ignored or len(list(tmp_path.glob("cluster-playground/saved/*.json"))) == 1


@pytest.mark.slow
def test_ctrl_z_goes_to_the_shell_and_fg_comes_back(terminal: Terminal) -> None:
    terminal.type(f"{shlex.join(PLAY)} --speed 0.5", "Enter")
    terminal.wait(leading)
    for _ in range(2):
        terminal.type("C-z")
        terminal.wait(lambda screen: screen.rstrip().endswith("ready>"))
        assert not terminal.alternate
        terminal.type("echo a shell", "Enter")
        terminal.wait(lambda screen: "\na shell" in screen)
        terminal.type("clear; fg", "Enter")
        terminal.wait(lambda screen: leading(screen) and "What happened" in screen and "ready>" not in screen)
        assert terminal.alternate
    terminal.type("q")
    terminal.wait(lambda screen: screen.rstrip().endswith("ready>"))
    assert not terminal.alternate


@pytest.mark.slow
def test_the_message_of_a_bug_can_be_followed(terminal: Terminal) -> None:
    """PLAYGROUND_DEBUG is not a setting of the screen."""
    terminal.type(f"PLAYGROUND_DEBUG=1 {shlex.join(PLAY)} --speed 0.5; echo left with $?", "Enter")
    terminal.wait(leading)
    terminal.type("q")
    assert "left with 0" in left(terminal)
