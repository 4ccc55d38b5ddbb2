"""The keys and console commands for breakpoints. They change no history, so they are not recorded."""

from __future__ import annotations

from playground.io import BadInput
from tui.control.console import ConsoleControl, verbs
from tui.control.menus import Menus
from tui.control.playback import Playback
from tui.control.selection import Selection
from tui.control.voice import Voice
from tui.input.key_commands import Choice
from tui.live.live import LiveRun


class BreakpointControl:
    """The breakpoints themselves belong to the run, and pass on to the run that replaces it."""

    def __init__(
        self, playback: Playback, selection: Selection, voice: Voice, menus: Menus, console: ConsoleControl,
    ) -> None:  # fmt: skip
        self._playback = playback
        self._selection = selection
        self._voice = voice
        self._menus = menus
        self._console = console
        console.readers.append(verbs(**{"break": self._break, "unbreak": self._unbreak, "continue": self._continue}))
        playback.before_new_run.append(self._pass_on)

    def _pass_on(self, run: LiveRun) -> None:
        run.breakpoints = self._playback.run.breakpoints
        run.breakpoints.start_over(run.session, run.violation_count)

    def _break(self, text: str) -> str:
        run = self._playback.run
        points = run.breakpoints
        run.settle()
        numbers = [points.add(text, run.session, run.violation_count)] if text else list(points.all)
        return "\n".join(f"breakpoint {number}: {points.all[number]}" for number in numbers) or "no breakpoints set"

    def _unbreak(self, which: str) -> str:
        if not which:
            raise BadInput('usage: unbreak NUMBER or unbreak all; "break" lists the numbers')
        self._playback.run.breakpoints.delete(which)
        return "deleted all breakpoints" if which == "all" else f"deleted breakpoint {which}"

    def _continue(self, argument: str = "") -> str:
        run = self._playback.run
        if argument:
            raise BadInput("continue takes no arguments")
        if not run.breakpoints.all:
            raise BadInput('no breakpoints set; see "help break"')
        self._playback.refuse_if_held()
        run.paused = False
        run.seeking = True
        self._voice.say("")
        self._playback.update_frame_timer()
        return "running to the next breakpoint"

    def action_run_on(self) -> None:
        """Run at full speed until a breakpoint is hit."""
        self._voice.attempt(self._continue)

    def action_breakpoints(self) -> None:
        """Open the menu that lists, deletes and sets breakpoints."""
        run = self._playback.run
        service = self._selection.service
        choices = [
            Choice(str(number) if number < 10 else " ", f"delete: break {point}", f"unbreak {number}")
            for number, point in run.breakpoints.all.items()
        ]
        if "leader" in run.session.system(service).inspection.roles:
            line = f"break when leader({service}) changes"
            choices.append(Choice("l", line, line))
        choices += [Choice("v", "break on violation", "break on violation"), Choice("c", "break when ...", "")]
        self._menus.open("breakpoints", tuple(choices), self._picked)

    def _picked(self, choice: Choice) -> None:
        if choice.command:
            self._voice.attempt(lambda: self._voice.say(self._console.answer(choice.command)))
        else:
            self._console.action_console("break when ")
