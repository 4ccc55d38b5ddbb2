"""A real terminal gets few bytes, colours that it has, and no more frames than it can take."""

from __future__ import annotations

import os
import subprocess
import sys
from types import SimpleNamespace

import pytest
from rich.segment import Segment
from rich.style import Style
from textual._compositor import ChopsUpdate, LayoutUpdate
from textual.geometry import Region
from textual.strip import Strip

from tui import config
from tui.terminal.abilities import colour_depth, needs_ascii
from tui.terminal.colours import FIXED_COLOURS, Pen, nearest_of_256, pen_of
from tui.terminal.flow import RESPONSE_TIMEOUT, Flow
from tui.terminal.output import Output

RED, BOLD_RED = Style(color="#ff0000"), Style(color="#ff0000", bold=True)


def showing(*lines):
    output = Output("truecolor")
    output.take(LayoutUpdate([[Strip([Segment(each, RED)])] for each in lines], Region(0, 0, 9, len(lines))))
    output.render_segments()
    return output


def write(output, x, y, text, style=RED):
    strip = Strip([Segment(text, style)])
    output.take(ChopsUpdate([{x: strip}] * (y + 1), [(y, x, x + strip.cell_length)], []))


def test_only_changed_cells_and_changed_attributes_are_sent():
    output = showing("term 1 n3", "votes 1/3")
    write(output, 0, 0, "term 1 n3")
    write(output, 0, 1, "votes 2/3")
    write(output, 8, 1, "3", BOLD_RED)
    assert output.render_segments() == "\x1b[2;7H\x1b[0;38;2;255;0;0m2\x1b[9G\x1b[1m3\x1b[m"


def test_frames_that_are_left_out_cost_nothing():
    output = showing("abc")
    for text in ("xyz", "123", "abc"):
        write(output, 0, 0, text)
    assert output.render_segments() == ""


def test_wide_characters_and_accents_keep_the_columns():
    output = showing("北京e\u0301 x")
    write(output, 0, 0, "北海e\u0301 y")
    assert output.render_segments() == "\x1b[1;3H\x1b[0;38;2;255;0;0m海\x1b[7Gy\x1b[m"


def test_everything_is_sent_again_after_a_resize():
    output = showing("abc")
    output.forget()
    assert "abc" in output.render_segments()


def test_without_colour_the_terminal_keeps_its_own_background():
    def pen(text, ground):
        return pen_of(Style(color=text, bgcolor=ground), "none", 15)

    assert pen("#d5deeb", "#0f1520") == Pen()
    assert pen("#0b0f17", "#ffc53d") == Pen(("7",))
    assert pen("#43516a", "#0b0f17") == Pen(("2",))


def test_a_dark_tint_stays_dark_in_256_colours():
    assert max(FIXED_COLOURS[nearest_of_256((0x3C, 0x33, 0x1F))]) < 70


@pytest.mark.parametrize(
    ("environment", "depth"),
    [
        ({"TERM": "xterm-256color"}, "truecolor"),
        ({"TERM": "screen.xterm-256color"}, "256"),
        ({"TERM": "xterm", "STY": "1.pts"}, "256"),
        ({"TERM": "screen-256color", "TMUX": "/s"}, "truecolor"),
        ({"NO_COLOR": "1"}, "none"),
        ({"NO_COLOR": ""}, "truecolor"),
    ],
)
def test_gnu_screen_gets_256_colours_whatever_colorterm_says(environment, depth):
    assert colour_depth(environment, "truecolor") == depth


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no locale in its environment")
@pytest.mark.parametrize(
    ("environment", "is_ascii"),
    [
        ({}, False),
        ({"LANG": "en_US.UTF-8"}, False),
        ({"LANG": "de_DE.utf8@euro"}, False),
        ({"LANG": "en_US.UTF-8", "TERM": "linux"}, True),
        ({"LANG": "en_US.UTF-8", "LC_ALL": "C"}, True),
        ({"LANG": "POSIX"}, True),
        ({"LC_CTYPE": "ja_JP.eucJP"}, True),
    ],
)
def test_ascii_is_chosen_where_unicode_is_missing(environment, is_ascii):
    assert needs_ascii(environment) == is_ascii


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no locale in its environment")
@pytest.mark.parametrize(("variables", "is_ascii"), [({}, True), ({"LC_CTYPE": "C.UTF-8"}, False)])
def test_lc_ctype_overrides_lang_only_if_the_user_has_set_it(variables, is_ascii):
    environment = {name: value for name, value in os.environ.items() if not name.startswith("LC_")}
    environment |= {"TERM": "xterm", "LANG": "C", **variables}
    code = "import os, tui.terminal.abilities as abilities; print(abilities.needs_ascii(os.environ))"
    assert subprocess.check_output([sys.executable, "-c", code], env=environment, text=True).strip() == str(is_ascii)


def test_a_setting_beats_the_choice_of_ascii(tmp_path):
    environment = {"TERM": "linux", "XDG_CONFIG_HOME": str(tmp_path)}
    assert config.load(environment).glyphs == "ascii"
    assert config.load(environment | {"PLAYGROUND_GLYPHS": "unicode"}).glyphs == "unicode"


def send(flow, size, now, took=0.0):
    flow.sent(size, now)
    flow.written(size, now, now + took)
    return flow.asks(now)


def test_frames_wait_for_a_terminal_that_has_fallen_behind():
    flow = Flow()
    assert send(flow, 100, 0.0)
    flow.answered(0.01)
    assert send(flow, 20_000, 1.0)
    assert not flow.is_ready(2.0)
    flow.answered(2.25)
    assert flow.is_ready(2.25)


def test_a_terminal_that_stops_answering_still_gets_frames():
    flow = Flow()
    send(flow, 100, 0.0)
    flow.answered(0.01)
    send(flow, 20_000, 1.0)
    assert flow.is_ready(1.1 + RESPONSE_TIMEOUT)
    assert not send(flow, 20_000, 2 + RESPONSE_TIMEOUT)


def test_blocking_writes_limit_the_speed_below_that_of_the_link_for_a_while():
    flow = Flow()
    for now in (0.0, 0.5):
        send(flow, 8_000, now, took=0.5)
    send(flow, 8_000, 1.0)
    assert (flow.is_ready(1.6), flow.is_ready(2.0)) == (False, True)
    send(flow, 8_000, 60.0)
    assert flow.is_ready(60.01)


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no job control")
@pytest.mark.parametrize("handler", ["_sigtstp_application", "_sigcont_application"])
def test_a_signal_handler_only_hands_its_work_to_the_event_loop(handler):
    from tui.terminal.driver import Terminal

    terminal, handed = Terminal.__new__(Terminal), []
    terminal._loop_of_screen = SimpleNamespace(call_soon_threadsafe=lambda *work: handed.append(work))
    getattr(terminal, handler)()
    assert len(handed) == 1
