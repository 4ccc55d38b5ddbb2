"""No command opens the screen on a terminal if its keys would come from elsewhere."""

import io
import sys
from contextlib import redirect_stderr, redirect_stdout
from pathlib import Path

import pytest

from playground.cli.main import _main
from playground.io.terminal import can_show_screen

RECORDING = Path(__file__).parents[2] / "released" / "c06ae8ac" / "real-timings.json"


class Terminal(io.StringIO):
    def isatty(self):
        return True


@pytest.fixture(autouse=True)
def _no_screen(tmp_path, monkeypatch):
    """An import of the screen fails, so a command that tries to open it cannot hang the test."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setitem(sys.modules, "tui.app", None)
    monkeypatch.setattr(sys, "stdin", io.StringIO())


def on_a_terminal(*arguments):
    with redirect_stdout(Terminal()) as out, redirect_stderr(io.StringIO()) as err:
        return _main(list(arguments)), out.getvalue(), err.getvalue()


@pytest.mark.parametrize(
    "arguments",
    [
        [],
        ["play"],
        ["play", "raft-leader-crash"],
        ["play", "a.py 0", "a.py 1"],
        ["open", str(RECORDING)],
        ["open", "raft-leader-crash", "--why"],
        ["learn", "first-look"],
    ],
    ids=lambda arguments: " ".join(Path(each).name for each in arguments),
)
def test_a_command_says_that_the_screen_needs_a_terminal(arguments):
    Path("a.py").write_text("print('up')\n", encoding="utf-8")
    code, out, err = on_a_terminal(*arguments)
    assert (code, out, err.count("\n")) == (2, "", 1), err
    assert "the interactive UI needs a terminal" in err


def test_serve_does_without_the_screen():
    code, out, err = on_a_terminal("serve", "raft", "--port", "0", "--", sys.executable, "-c", "pass")
    assert "raft speaks" in out, (code, err)


@pytest.mark.parametrize(("keys", "can"), [(Terminal(), True), (io.StringIO(), False), (None, False)])
def test_keys_come_from_a_terminal_or_a_browser(keys, can, monkeypatch):
    monkeypatch.setattr(sys, "platform", "linux")  # Windows asks the console behind the stream.
    monkeypatch.setattr(sys, "stdin", keys)
    with redirect_stdout(Terminal()):
        assert can_show_screen() == can
        monkeypatch.setenv("TEXTUAL_DRIVER", "textual.drivers.web_driver:WebDriver")
        assert can_show_screen()
