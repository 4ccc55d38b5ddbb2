"""The keys that try another cluster: this one with other settings, or the default one."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import TYPE_CHECKING, Any, cast

from msgspec import Struct
from msgspec.structs import replace
from textual.message import Message

from playground.config import is_hosted, programs_of, showcase
from playground.scripts.files import Scenario
from tui.control.controls import Controls
from tui.drawing.glyphs import SETS, Glyphs
from tui.input.key_commands import CannotNow, Choice
from tui.live.live import LiveRun
from tui.live.pace import Pace
from tui.live.runs import ready_cluster_run, scenario_run_for_viewer
from tui.screens.tools import Tools

if TYPE_CHECKING:
    from tui.live.answering import Answer
    from tui.live.what_if import WhatIf
    from tui.screens.comparison import HistoryFrame
    from tui.screens.inquiry import Inquiry
    from tui.systems.what_if import Question

MOST_EARLIER = 5
"""Runs that stay in memory after another has taken their place. Each has its keyframes."""

MORE = Choice("m", "More: change the main settings", "")
SEARCH = Choice("s", "Search all settings", "")


class Shown(Struct, frozen=True, eq=False):
    """A run with what its screen knew of it. `what_if` is None unless it has changed settings."""

    run: LiveRun
    heading: str = ""
    what_if: WhatIf | None = None

    def __str__(self) -> str:
        return f"{self.heading or 'the cluster'}, at {self.run.now / 1e6:.2f} s"


class Replaced(Message):
    """Asks the app to show another run: a new one that has not been hosted yet, or an earlier one, which is closed.

    With `keeps_view`, it has the same services, and is shown with the same tiles.
    """

    def __init__(self, shown: Shown, words: str, keeps_view: bool = False) -> None:
        super().__init__()
        self.shown = shown
        self.words = words
        self.keeps_view = keeps_view


class Restarting:
    """The run that makes room stays in memory with all its branches, and the app saves it."""

    def __init__(self, controls: Controls, tools: Tools, inquiry: Inquiry) -> None:
        self._controls = controls
        self._tools = tools
        self._inquiry = inquiry
        self._voice = controls.voice
        self.what_if: WhatIf | None = None
        """How the cluster on the screen came about, if it has changed settings."""
        controls.console.readers.append(self._read_settings)

    # ------------------------------------------------------------ other numbers

    def action_what_if(self) -> None:
        self._voice.attempt(self._offer_questions)

    def _offer_questions(self) -> None:
        """The form opens at once if there is no question to offer."""
        from tui.live.last_fault import last_fault
        from tui.live.what_if import suggestions

        run = self._controls.run
        spec = run.session.spec
        self._reject_fixed_settings()
        run.update_branch()
        present = self._present()
        fault = last_fault(run.branches.current.interventions, spec)
        questions = suggestions(run, present, fault, self._inquiry.shown_services())
        if not questions or not run.can_go_back:
            self._open_form()
            return
        by_key = {str(number): question for number, question in enumerate(questions, 1)}

        def ask(choice: Choice) -> None:
            if question := by_key.get(choice.key):
                self._ask(present.with_further(question.settings), question)
            elif choice == SEARCH:
                self._open_search()
            else:
                self._open_form()

        choices = [Choice(key, f"{question.words}?", "") for key, question in by_key.items()]
        opening = f"{_capitalised(fault.words)}. What if ..." if fault.words else "What if ..."
        self._controls.menus.open("what if", (*choices, MORE, SEARCH), ask, opening=opening)

    def _reject_fixed_settings(self) -> None:
        """Raise CannotNow if this screen cannot run its cluster with other settings."""
        spec = self._controls.run.session.spec
        if self._tools.irreplaceable:
            raise CannotNow(f"Settings cannot be changed here: {self._tools.irreplaceable}.")
        if is_hosted(spec) or programs_of(spec):
            raise CannotNow('This cluster runs your own code. To change its settings, use "playground play --set".')

    def _read_settings(self, text: str) -> str | None:
        """Answer a console line `set SETTING=VALUE ...`, or return None for any other line. Raises BadInput."""
        from playground.scripts.hints import settings_in

        run = self._controls.run
        settings = settings_in(text, run.session.spec)
        if not settings:
            return None
        from tui.live.own_question import own_question

        self._reject_fixed_settings()
        run.update_branch()
        present = self._present()
        question = own_question(run, present, settings)
        return self._compare(present.with_further(settings), question, is_typed=True)

    def _open_search(self) -> None:
        from tui.dialogs.setting_search import SettingSearch

        controls = self._controls
        search = SettingSearch(controls.screen, controls.run.session.spec, controls.console.action_console)
        controls.screen.app.push_screen(search)

    def _open_form(self) -> None:
        from tui.dashboard.form import Form
        from tui.dialogs.form import FormWindow

        run = self._controls.run
        has_faults = bool(run.branches.current.interventions) and run.can_go_back
        form = Form(self._present(), run.monitor.title, self._inquiry.shown_services(), has_faults)
        window = FormWindow(form, self._glyphs, self._start_afresh, self._ask, self._open_search)
        self._controls.screen.app.push_screen(window)

    @property
    def _glyphs(self) -> Glyphs:
        return SETS[self._controls.config.glyphs]

    def _present(self) -> WhatIf:
        """A branch, or the seed of a profile, may have changed the settings further."""
        from tui.live.what_if import WhatIf, spec_of

        spec = self._controls.run.session.spec
        scenario = self._controls.run.branches.scenario
        if self.what_if is not None and spec_of(self.what_if.applied()) == spec:
            return self.what_if
        return WhatIf(spec if scenario is None else replace(scenario, spec=spec))

    def _ask(self, what_if: WhatIf, question: Question) -> None:
        self._voice.attempt(lambda: self._compare(what_if, question))

    def _compare(self, what_if: WhatIf, question: Question, is_typed: bool = False) -> str:
        """Repeat this run's faults in a branch that has the question's settings, and show the answer.

        Return the console's response. That of a question which `is_typed` has the answer too, so that it stays.
        """
        from tui.dialogs.what_if import AnswerWindow
        from tui.live.answering import answer_to
        from tui.live.what_if import spec_of

        self._controls.playback.stand_still()
        run = self._controls.run
        run.update_branch()
        shown = self._inquiry.shown_services()
        work = partial(answer_to, question, spec_of(what_if.applied()), run.session, run.branches, shown)

        def show(answer: Answer) -> str:
            window = AnswerWindow(answer, self._glyphs, partial(self._watch, answer), self.action_what_if)
            self._controls.screen.app.push_screen(window)
            return answer.sentence if is_typed else ""

        return self._controls.jobs.work_out("simulating both runs", work, show)

    def _watch(self, answer: Answer) -> None:
        from tui.screens.watching import Watching, first_glimpses

        def show(first: list[HistoryFrame]) -> str:
            self._controls.screen.app.push_screen(Watching(self._controls, answer, first))
            return ""

        work = partial(first_glimpses, answer, self._controls.run.session.seed)
        self._voice.attempt(lambda: self._controls.jobs.work_out("simulating both runs", work, show))

    def _start_afresh(self, what_if: WhatIf) -> None:
        pace = self._controls.run.pace
        self._voice.attempt(lambda: self._start(what_if, self._controls.run.session.seed, pace, keeps_view=True))

    def _start(self, what_if: WhatIf, seed: int | str, pace: Pace, keeps_view: bool) -> None:
        """A large cluster takes a while to start. Until it has, the present one is untouched."""
        what = what_if.applied()
        if isinstance(what, Scenario):
            heading = what.title
            make = partial(scenario_run_for_viewer, what, seed, pace, defers_host=True)
        else:
            heading = what_if.heading
            make = partial(ready_cluster_run, what, seed, pace)

        def show(run: LiveRun) -> str:
            self._controls.screen.post_message(Replaced(Shown(run, heading, what_if), self._way_back(), keeps_view))
            return ""

        self._controls.jobs.work_out("starting the cluster", make, show)

    def _way_back(self) -> str:
        """Return how to get the present run back after it has been replaced."""
        if self._tools.irreplaceable:
            return ""
        return f'"Home" in help ({self._controls.key_names["help"]}) returns to the previous run.'

    # ------------------------------------------------------------ the way back

    def action_home(self) -> None:
        """Open a menu of the default cluster and the earlier runs."""
        earlier: Sequence[Shown] = cast(Any, self._controls.screen.app).earlier
        if not self._tools.has_library:
            self._voice.warn(f"The cluster cannot be replaced here: {self._tools.irreplaceable}.")
            return
        runs = {str(number): run for number, run in enumerate(reversed(earlier), 1)}
        choices = (Choice(key, f"Back to {run}", "") for key, run in runs.items())

        def go(choice: Choice) -> None:
            from tui.live.what_if import WhatIf

            if choice.key in runs:
                words = f"This run is as you left it. {self._way_back()}"
                self._controls.screen.post_message(Replaced(runs[choice.key], words))
            else:
                self._voice.attempt(
                    lambda: self._start(WhatIf(showcase()), 1, self._controls.run.pace, keeps_view=False)
                )

        self._controls.menus.open("go to", (Choice("d", "The default dashboard", ""), *choices), go)


def _capitalised(clause: str) -> str:
    """A node's name keeps its case."""
    first = clause.partition(" ")[0]
    return clause[0].upper() + clause[1:] if first in ("the", "several") else clause
