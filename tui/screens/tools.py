"""The keys and console commands of the program itself: help, themes, files, the clipboard, leaving.

What they need is imported when it is first used, since the first picture needs none of it.
"""

from __future__ import annotations

import os
import re
from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Any

from textual.app import App
from textual.message import Message
from textual.screen import Screen

from playground.cluster import Origin, Recording, keep_picture
from playground.debugger.time_travel import Branches
from playground.io import IN_BROWSER, BadInput, Output, as_argument, hint, tell_page
from playground.scripts.files import Scenario, load
from tui.control.console import verbs
from tui.control.controls import Controls
from tui.control.refusals import refuse_programs
from tui.drawing.glyphs import SETS
from tui.drawing.theme import OWN
from tui.live.drafts import Draft
from tui.screens.saving import Saving, saved

if TYPE_CHECKING:
    from playground.teaching.lessons import LessonSession
    from tui.screens.shelves import Item


class Loaded(Message):
    """Asks the app for a new main screen, since another cluster has other tiles. `words` are for its status line.

    A scenario that `plays` starts at once. Otherwise the run is paused.
    """

    def __init__(
        self,
        run: Recording | Scenario,
        words: str,
        saved_run: tuple[str, ...] = (),
        plays: bool = False,
        branches: Branches | None = None,
    ) -> None:
        super().__init__()
        self.run = run
        self.words = words
        self.saved_run = saved_run
        self.plays = plays
        self.branches = branches


class LessonChosen(Message):
    """Asks the app to open a lesson in place of the cluster."""

    def __init__(self, sitting: LessonSession) -> None:
        super().__init__()
        self.sitting = sitting


class Leaving(Message):
    """Asks the app to end, or to go back to the cluster from which the lesson was opened."""


class Tools:
    """Nothing here changes a history, so nothing here is recorded."""

    def __init__(self, controls: Controls) -> None:
        self._controls = controls
        self._screen = controls.screen
        self._voice = controls.voice
        self.irreplaceable = ""
        """Why no other run can be loaded into this screen; empty if one can."""
        self.has_library = True
        self.language = "en"
        """The language in which the library lists and opens the built-in lessons."""
        self.practice_topics: tuple[str, ...] = ()
        """What the key for practice asks about; everything if this is empty."""
        self.saving = Saving(controls)
        self.help: Callable[[], Screen[None]] = self._usual_help
        """Makes the window with help."""
        controls.console.readers.append(verbs(load=self._load, quit=self._quit, exit=self._quit))
        controls.travel.verbs |= {"save": self._save, "export": self._export, "share": self._share}

    # ------------------------------------------------------------ windows

    def action_help(self) -> None:
        """Open help for the focused pane."""
        self._screen.app.push_screen(self.help())

    def _usual_help(self) -> Screen[None]:
        from tui.screens.help import Help

        return Help(self._controls)

    def action_palette(self) -> None:
        self.action_help()

    def action_theme(self) -> None:
        """Switch to the next of the playground's own themes."""
        app = self._screen.app
        names = list(OWN)
        app.theme = names[(names.index(app.theme) + 1) % len(names) if app.theme in names else 0]
        is_overruled = self._controls.config.theme not in ("", app.theme)
        text = f"Theme: {app.theme}."
        if is_overruled:
            text += " Your configured theme will apply at the next start."
        self._voice.say(text)

    def action_leave(self) -> None:
        """Leave the program, or a lesson that was opened from the library."""
        self._screen.app.post_message(Leaving())

    def _quit(self, argument: str) -> str:
        if argument:
            raise BadInput('quit and exit take no arguments; to stop a node, type "kill n1"')
        self._screen.app.exit(0)
        return ""

    def action_lesson_hint(self) -> None:
        """The keys of a lesson come here only if none is open."""
        self._voice.warn(f"No lesson is open. Press {self._controls.key_names['library']} for the list.")

    action_lesson_solution = action_lesson_hint

    # ------------------------------------------------------------ files

    def _load(self, argument: str) -> str | None:
        """Whatever can fail does so here, while the present run is still there."""
        if re.fullmatch(r"[\d.]+x?", argument) and not os.path.exists(argument):
            return None  # This is the cluster's command, which sets the rate of its clients.
        if self.irreplaceable:
            how = hint('"playground open FILE" opens a run in another terminal', "drop the file on the page")
            raise BadInput(f"{self.irreplaceable}; {how}")
        if not argument:
            raise BadInput('usage: load FILE, as in "load mine.toml"')
        return self._controls.jobs.work_out("loading", partial(_read_run, argument.strip('"')), self._replace_run)

    def _replace_run(self, event: Loaded) -> str:
        if IN_BROWSER:
            refuse_programs(event.run.spec, "this scenario" if isinstance(event.run, Scenario) else "this run")
        self._screen.app.post_message(event)
        return event.words

    def action_library(self, words: str = "") -> None:
        """Open the list of lessons and scenarios, with a search for `words` if there are any."""
        from tui.screens.library import Library

        if self.has_library:
            self._screen.app.push_screen(Library(self._controls, self._attempt_to_open, self.language, words))
        else:
            self._voice.warn(f'{self.irreplaceable}; run "playground" in another terminal for the library')
            self._voice.paint()

    def _attempt_to_open(self, item: Item) -> None:
        self._voice.attempt(lambda: self._open(item))

    def _open(self, item: Item) -> None:
        from playground.teaching.lessons import Course, LessonSession, ProgressStore

        if item.topics:
            self._practise(item.topics)
        elif item.number:
            course = Course(item.folder) if item.folder else Course(language=self.language)
            self._screen.app.post_message(LessonChosen(LessonSession(course, item.name, ProgressStore())))
        else:
            self._replace_run(Loaded(load(item.scenario), "", plays=True))

    def action_practice(self) -> None:
        """Open practice on the systems of the lesson."""
        self._practise(self.practice_topics)

    def _practise(self, topics: tuple[str, ...]) -> None:
        """Open practice on these topics, or on all, over the cluster."""
        from playground.teaching.practice import PracticeStore, Quiz, kinds_called
        from tui.screens.practice import Practice

        quiz = Quiz(kinds_called(topics), PracticeStore())
        self._screen.app.push_screen(Practice(quiz, SETS[self._controls.config.glyphs]))

    @property
    def _recording(self) -> Recording:
        return self._controls.run.session.recording()

    def action_screenshot(self) -> None:
        """Save a picture of the screen as SVG."""
        self._voice.attempt(self._screenshot)

    def _screenshot(self) -> None:
        path = keep_picture(self._screen.app.export_screenshot(title="cluster playground"), self._recording)
        self._voice.say(saved(path, f"screenshot saved: {path}"), "$text-success")

    def action_save(self) -> None:
        self._voice.attempt(lambda: self._voice.say(self.saving.save(), "$text-success"))

    def _save(self, path: str) -> str:
        return self.saving.save_as(_new_file("save", path)) if path else self.saving.save()

    def _export(self, path: str) -> str:
        from playground.export import render_film_page

        output = _new_file("export", path)
        run = self._controls.run
        runs = {branch.name: branch.recording(run.session.world.seed) for branch in run.branches.all}

        def write(html: str) -> str:
            output.write(html.encode())
            return saved(path, f"saved: open {as_argument(path)} in a browser")

        sources = {branch.name: self.saving.source_of(branch) for branch in run.branches.all}
        tiles = self._controls.view.viewpoint.tiles
        export = partial(render_film_page, runs, "A session on the screen", saved=sources, tiles=tiles)
        return self._controls.jobs.work_out("exporting the page", export, write)

    # ------------------------------------------------------------ the clipboard

    def action_copy(self) -> None:
        """Copy the text of the focused pane, by the terminal's escape sequence OSC 52."""
        self._voice.attempt(self._copy)

    def _copy(self) -> None:
        self._voice.say(copied(self._screen.app, self._controls.view.text()))

    def _share(self, _: str) -> str:
        from playground.debugger.saved_runs import origin_of, with_script
        from playground.debugger.sharing import as_line

        run = self._recording
        draft = self.saving.draft()
        if draft.has_notes:
            pack = partial(_packed_walkthrough, draft)
            return self._controls.jobs.work_out("preparing to share", pack, partial(_shared_script, self._screen.app))

        source = self.saving.source_of(self._controls.run.branches.current)

        def copy(origin: Origin) -> str:
            return shared(self._screen.app, as_line(run, with_script(origin, source, run)))

        work = partial(origin_of, run, whole=False, expect=self.saving.expectations())
        return self._controls.jobs.work_out("preparing to share", work, copy)


def _read_run(argument: str) -> Loaded:
    """Read the run that the console's `load` names. Call this in a job. Raises BadInput."""
    from playground.debugger.saved_runs import playable, restored_branches

    run, saved_run, origin = playable(argument)
    branches = restored_branches(run, origin) if isinstance(run, Recording) and origin is not None else None
    return Loaded(run, "Loaded.", saved_run, branches=branches)


def _new_file(verb: str, path: str) -> Output:
    if os.path.lexists(path):
        raise BadInput(f"{path} already exists; choose another name")
    return Output(verb, path)


def copied(app: App[Any], text: str) -> str:
    """Put text on the clipboard."""
    app.copy_to_clipboard(text)
    return hint("sent to the terminal's clipboard", "Copied.")


def _packed_walkthrough(draft: Draft) -> str:
    """Return the run with its notes as the value of `#script=`. Raises BadInput if its recipient would reject it."""
    from playground.debugger.sharing import pack
    from playground.teaching.walkthroughs import linked_walkthrough

    script = draft.completed().as_file()
    if script is None:
        raise BadInput("no chaos script can describe this cluster, so its notes cannot be shared")
    packed = pack(script.text, "session.chaos")
    linked_walkthrough(packed)
    return packed


def _shared_script(app: App[Any], packed: str) -> str:
    """Copy the link, or the command with it, that opens a walkthrough."""
    from playground.debugger.sharing import LOCAL_SITE, link_to, site_address

    if IN_BROWSER:
        tell_page("share", fragment=f"script={packed}")
        return "The link opens this run as a walkthrough with your notes."
    site = site_address()
    link = link_to(packed, site)
    words = copied(app, f'playground learn "{link}"' if site == LOCAL_SITE else link)
    return f"a link to the walkthrough was {words}; if it has none, save the run and use playground share FILE"


def shared(app: App[Any], line: str) -> str:
    """Copy the command or the link that opens the run in this share line."""
    if IN_BROWSER:
        tell_page("share", fragment=f"run={line}")
        return "The link opens this run at this moment."
    return f"{copied(app, f'playground open {line}')}; if it has none, save the run and use playground share FILE"
