"""Opens the console, and carries out what is typed there."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import cached_property
from typing import TYPE_CHECKING

from textual.dom import DOMNode

from playground.io import BadInput, state_folder
from tui.control.playback import Playback
from tui.control.selection import Selection
from tui.control.view import Mounts
from tui.control.voice import Voice
from tui.input.actions import idle_clients
from tui.input.history import TypedLines
from tui.input.transcript import Transcript

if TYPE_CHECKING:
    from playground.model import Form
    from playground.scripts.hints import Situation
    from tui.widgets.console import Console

Reader = Callable[[str], str | None]
"""Carries out a typed line and returns the answer; None if the line is not meant for it. Raises BadInput."""

AWAITED = 10_000_000
"""A typed line waits for a jump in time that has at most this far to go (us)."""


class ConsoleControl:
    """A line that none of the `readers` takes is a command for the cluster.

    Its widget is added below the view when the console is first opened. `refocus` gives the focus back to the view.
    """

    def __init__(
        self,
        screen: DOMNode,
        mounts: Mounts,
        transcript: Transcript,
        playback: Playback,
        selection: Selection,
        voice: Voice,
        keys: Mapping[str, str],
        refocus: Callable[[], None],
    ) -> None:
        self._screen = screen
        self._mounts = mounts
        self._playback = playback
        self._voice = voice
        self._selection = selection
        self.transcript = transcript
        self.keys = dict(keys)
        self._refocus = refocus
        self.forms: list[Form] = []
        """Further lines that the `readers` take, for help and hints."""
        self.readers: list[Reader] = [verbs(help=self._help, status=self._status, wait=self._wait)]
        self.afterword: Callable[[], str] = lambda: ""
        """What follows the answer to each command."""

    @cached_property
    def widget(self) -> Console:
        """Made when it is first needed, since the first picture has no line to type into."""
        from tui.widgets.console import Console

        return Console(self.transcript, TypedLines(state_folder() / "console-history"), self.offer, id="console")

    @property
    def plain(self) -> str:
        """All answers as text."""
        return self.transcript.text.plain

    def offer(self, text: str) -> list[str]:
        """The lines that complete the last word of this one."""
        from tui.input.completion import completions, instrument_completions, travel_completions

        run = self._playback.run
        spec = run.session.spec
        world = run.session.world
        own = travel_completions(text, run.branches) + instrument_completions(text, spec, world)
        return completions(text, spec, world) + own

    def _situation(self) -> Situation:
        from playground.scripts.hints import Situation
        from tui.input.completion import INSTRUMENTS, TIME_TRAVEL, TRAVEL, WAIT

        run = self._playback.run
        run.settle()
        machines = [name for name in run.session.world.names if name not in idle_clients(run.session)]
        forms = [form for form in (*TRAVEL, *INSTRUMENTS) if run.can_go_back or form.verb not in TIME_TRAVEL]
        if run.can_go_back:  # A lesson has a `wait` of its own.
            forms.append(WAIT)
        return Situation(run.session, self._selection.service, machines, run.watched, forms + self.forms, self.keys)

    def _help(self, word: str) -> str:
        from playground.scripts.hints import explain

        return explain(self._situation(), word)

    def _status(self, rest: str) -> str | None:
        monitor = self._playback.run.monitor
        lines = (f"{name}: {watched.told().sentence}" for name, watched in monitor.services.items())
        return None if rest else "\n".join(lines)

    def _wait(self, time: str) -> str:
        if not time[:1].isdigit():
            raise BadInput(
                'expected a duration, as in "wait 2s"; for a condition, use "break when CONDITION" and "continue"'
            )
        return self.answer(f"go +{time}")

    def action_console(self, text: str = "") -> None:
        """Open the console, with `text` already typed."""
        self._screen.add_class("typing")
        self._mounts.show(self.widget, lambda: self.widget.begin(text))

    def on_console_left(self, _: Console.Left) -> None:
        self.close()

    def close(self) -> None:
        self._screen.remove_class("typing")
        self._refocus()
        self._screen.call_next(self._voice.paint)  # The tour selects no tile while the console is open.

    def close_if_open(self) -> None:
        if self._screen.has_class("typing"):
            self.close()

    def on_console_said(self, event: Console.Said) -> None:
        """Carry out the typed line."""
        self._voice.attempt(lambda: self.enter(event.text))

    def enter(self, text: str) -> None:
        """Carry out a line, and put the answer or the mistake into the transcript."""
        try:
            self.transcript.reply(self.answer(text))
        except BadInput as mistake:
            from playground.scripts.hints import advise_console

            self.transcript.complain(advise_console(self._situation(), text, mistake))

    def answer(self, text: str) -> str:
        """Carry out a line, and return the answer. Raises BadInput."""
        from playground.narration import carry_out
        from playground.scripts.hints import remark_on_name

        self._playback.run.arrive(within=AWAITED)
        for read in self.readers:
            if (answer := read(text)) is not None:
                return answer
        run = self._playback.run
        situation = self._situation()
        with run.one_action():
            answer = carry_out(situation, text, run.do, run.run_to)
        if remark := remark_on_name(situation, text):
            answer += f"\nThis wrote a key. {remark}"
        self._voice.say("")  # It was about the cluster as it was before.
        return f"{run.now / 1e6:.3f} s  {answer}{self.afterword()}"


def verbs(**table: Reader) -> Reader:
    """A reader of the lines that begin with one of these verbs. Each of them reads the rest of the line."""

    def read(text: str) -> str | None:
        verb, _, rest = text.partition(" ")
        return table[verb](rest.strip()) if verb in table else None

    return read
