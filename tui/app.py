"""The Textual application, and the function that opens it.

However a run ends, the terminal and the thread are given back and the run's recording is kept: after an exception by
`crash_handler`, as in every run, after a signal by `Ending`.
"""

from __future__ import annotations

import asyncio
import os
import sys
from collections import deque
from collections.abc import Callable, Coroutine, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from typing import TYPE_CHECKING, Any, cast

from textual import events
from textual.app import App
from textual.dom import DOMNode
from textual.driver import Driver
from textual.theme import BUILTIN_THEMES
from textual.timer import Timer
from textual.worker import WorkerFailed

from playground.checks.verdict import CheckResult
from playground.io.errors import BUG, BadInput, nearest
from playground.io.garbage import freeze_loaded_code, with_short_collections
from playground.io.terminal import Outlet, say
from playground.runs.scenarios.scenario import Scenario
from playground.session.default_cluster import showcase, unlimited_showcase
from playground.session.failure import crash_handler, how_to_see
from playground.session.origin import Origin
from playground.session.own_code import hosting, is_hosted
from playground.session.recording import Recording
from playground.session.spec import Spec
from tui.config import USUAL, Config, load, over
from tui.drawing.stylesheet import QuickStylesheet
from tui.drawing.theme import OWN
from tui.live.pace import AUTOMATIC, Pace, gentle
from tui.live.runs import fresh, go_through, go_to_result, loaded, moment, presented
from tui.live.signals import Ending
from tui.screens.main import MainScreen
from tui.screens.restarting import MOST_EARLIER, Replaced, Shown
from tui.screens.tools import LessonChosen, Loaded
from tui.terminal.abilities import has_light_background
from tui.terminal.choice import own_driver
from tui.widgets.part import Part
from tui.widgets.themes import first_theme, remember_theme, themes

if TYPE_CHECKING:
    from rich.console import RenderableType
    from textual.screen import Screen

    from playground.extras.serving.ports import Binding
    from playground.extras.serving.server import Server
    from playground.runs.playing.run import Run
    from playground.teaching.lessons.progress import LessonSession
    from tui.live.what_if import WhatIf

    if sys.platform == "win32":
        Terminal = Any
    else:
        from tui.terminal.driver import Terminal

STORY_SPEED = 0.02
"""Virtual seconds per real second, at least, for scenarios and lessons: they are slower than single messages."""

START = 0.5
"""Real seconds after which the first frame is painted, and the garbage collector may run if it was paused for that."""

SECOND_PRESS = 3.0
"""Real seconds within which a second Ctrl+C quits."""

STEADY = Config(speed=STORY_SPEED, hurry=1.0)
"""The defaults for a cluster that is shown when it is ready. Time never hurries, so a timer can be watched."""


class PlaygroundApp(App[int]):
    """One cluster on the screen. The app closes the run that it was given, or the one that replaced it."""

    TITLE = "cluster playground"
    ENABLE_COMMAND_PALETTE = False  # The playground has its own palette.
    CSS = """
    .plain #console, .plain #tutor, .plain #waiting, .plain #finder { border: ascii $primary; }
    .plain OptionList, .plain VerticalScroll { scrollbar-size: 0 0; }
    """

    def __init__(self, main: MainScreen, saved_run: Sequence[str] = ()) -> None:
        super().__init__()
        self.stylesheet = QuickStylesheet(variables=self.stylesheet._variables)
        self.main = main
        self._saved_run = saved_run
        self.failure: BaseException | None = None
        """The exception that ended the program, if one did."""
        self.speed: float | None = None
        """The speed given on the command line."""
        self.earlier: deque[Shown] = deque(maxlen=MOST_EARLIER)
        """The runs that others have replaced, oldest first. They are closed."""
        self._before_lesson: Shown | None = None
        self._second_press: Timer | None = None
        """Runs while another Ctrl+C quits."""
        self._until_closed = ExitStack()
        self.set_class(main.config.glyphs == "ascii", "plain")
        for theme in themes():
            self.register_theme(theme)
        self.theme = main.config.theme or first_theme(self.available_themes, has_light_background(os.environ))

    def on_mount(self) -> None:
        """Show the main screen."""
        asyncio.get_running_loop().set_exception_handler(self._on_loop_failed)
        self.set_keymap(
            {key.action: key.keys for key in self.main.controls.keys if key.action in self.main.config.keys}
        )
        self.watch(self, "theme", remember_theme, init=False)
        self.push_screen(self.main)
        self._tell_saved_run(self._saved_run)
        collecting = asyncio.get_running_loop().call_later(START, self._resume_collector)
        self._until_closed.callback(collecting.cancel)

    def _tell_saved_run(self, lines: Sequence[str]) -> None:
        if lines:
            from playground.debug.stored.telling import Account
            from tui.screens.saved_run import SavedRun

            self.main.run.branches.diverges_at = lines.diverges_at if isinstance(lines, Account) else 0
            self.push_screen(SavedRun(self.main.controls, lines))

    def _resume_collector(self) -> None:
        self._until_closed.enter_context(with_short_collections())

    def on_resize(self) -> None:
        """Make sure that the screens get the new size.

        Textual 8.2 passes it on by a timer of 8 ms. If the process is held up for that long as the timer starts, the
        timer is skipped, and this size and all later ones are lost.
        """
        asyncio.get_running_loop().call_later(0.1, self._check_resize)
        if self._terminal is not None:
            self._terminal.picture.forget()

    @property
    def _terminal(self) -> Terminal | None:
        return cast("Terminal", self._driver) if hasattr(self._driver, "frame_for") else None

    def _display(self, screen: Screen[Any], renderable: RenderableType | None) -> None:
        """A real terminal gets only the cells that have changed, and only as fast as it can show them."""
        super()._display(screen, self._terminal.frame_for(renderable) if self._terminal else renderable)

    async def on_event(self, event: events.Event) -> None:
        """Carry out the keys of a pane in the order in which they were typed, however fast they come.

        Textual runs a binding only after its key has bubbled up from the pane, so a priority key would overtake it.
        A lesson reads keys on that way up.
        """
        if isinstance(event, events.InputEvent | events.Paste):
            await self.main.controls.mounts.settled()
        if isinstance(event, events.Key):
            self.main.inquiry.background.give_way()
            event = self.main.as_meant(event)
        key = event.key if isinstance(event, events.Key) and not event.is_forwarded else ""
        if isinstance(event, events.Key) and key and await self.main.intercepts(event):
            return
        if key and self._is_in_a_pane and await self._check_bindings(key):
            self.main.flush()
        else:
            await super().on_event(event)

    @property
    def _is_in_a_pane(self) -> bool:
        return self.main.is_active and not self.main.reads_keys and isinstance(self.main.focused, Part)

    def update_styles(self, node: DOMNode, animate: bool = True) -> None:
        """Always pass `animate`: nothing here has a transition, but only then does Textual skip unchanged widgets."""
        super().update_styles(node, animate=True)

    # ------------------------------------------------------------ another main screen

    async def _close_main(self) -> MainScreen:
        """Close the main screen and its run, and return the screen. A thread can have only one open run."""
        while len(self.screen_stack) > 1:
            await self.pop_screen()
        self.main.farewell()  # A lesson saves its progress.
        self.main.run.note_branch()
        self.main.run.close()
        if not self.main.tools.irreplaceable:
            self.earlier.append(self.main.shown)
        return self.main

    async def _open_main(self, main: MainScreen, words: str = "") -> None:
        main.controls.presenting.turn(self.main.controls.presenting.is_on and main.run.can_go_back)
        self.main = main
        await self.push_screen(main)
        if words:
            main.call_after_refresh(main.controls.voice.attempt, lambda: main.status.say(words))

    async def on_loaded(self, event: Loaded) -> None:
        """Replace the main screen by one with another run."""
        old = await self._close_main()
        found = event.run
        if event.plays and isinstance(found, Scenario):
            speed = pace(found.spec, old.config, STORY_SPEED)
            run = presented(found, found.seed, AUTOMATIC if _sets_its_own_pace(found.spec, self.speed) else speed)
        else:
            run = loaded(found, old.run.pace)
        title = found.title if isinstance(found, Scenario) else _title(found, event.saved_run)
        self._before_lesson = None
        await self._open_main(MainScreen(run, old.config, title), event.words)
        self._tell_saved_run(event.saved_run)

    async def on_lesson_chosen(self, event: LessonChosen) -> None:
        """Open the lesson, and remember the cluster whose place it takes."""
        old = await self._close_main()
        if not old.tools.irreplaceable:
            self._before_lesson = self.earlier[-1]
        main = lesson_screen(event.sitting, old.config)
        way_back = f"Press {main.controls.key_names['leave']} to go back to your cluster."
        await self._open_main(main, way_back if self._before_lesson else "")

    async def on_leaving(self) -> None:
        """After a lesson from the library, show the cluster as it was left. Otherwise end."""
        if self._before_lesson is None:
            self.exit(0)
            return
        pause = self.main.controls.key_names["pause"]
        words = f"Your cluster is as you left it. Press {pause} to resume."
        await self._replace(Replaced(self._before_lesson, words))

    async def on_replaced(self, event: Replaced) -> None:
        """Replace the main screen by one with a run that has been made already."""
        await self._replace(event)

    async def _replace(self, event: Replaced) -> None:
        run = event.shown.run
        self._before_lesson = None
        if event.shown in self.earlier:
            self.earlier.remove(event.shown)
        old = await self._close_main()
        is_new = not run.closed
        main = MainScreen(run if is_new else moment(run, run.now), old.config, event.shown.heading)
        main.restarting.what_if = event.shown.what_if
        if event.keeps_view:
            main.look_like(old)
        elif is_new:
            spec = run.session.spec
            run.pace = AUTOMATIC if _sets_its_own_pace(spec, self.speed) else pace(spec, old.config)
            main.selection.look_at(main.selection.able("elect"))
        main.selection.select_leader()
        await self._open_main(main, event.words)

    def action_help_quit(self) -> None:
        """Ctrl+C copies where there is something to copy. Elsewhere it quits, if it is pressed twice in a row.

        Once would end the run of whoever meant to copy, and had selected nothing.
        """
        if self._second_press is not None:
            self.exit(0)
            return
        self.notify("Press ctrl+c again to quit.", timeout=SECOND_PRESS)
        self._second_press = self.set_timer(SECOND_PRESS, self._forget_first_press)

    def _forget_first_press(self) -> None:
        self._second_press = None

    def get_driver_class(self) -> type[Driver]:
        return own_driver() or super().get_driver_class()

    # ------------------------------------------------------------ the end

    def _handle_exception(self, error: Exception) -> None:
        """Keep the exception of a widget, a timer or a worker, to report it once the terminal is restored.

        An exception after the app has exited is dropped: a key that was still queued then finds no screen.
        """
        if self._exit or (self._is_mounted and not self._running):
            return
        cause = error.error if isinstance(error, WorkerFailed) else error
        self.failure = self.failure or cause
        super()._handle_exception(error)
        self._return_code = BUG

    def _fatal_error(self) -> None:
        """As Textual's, without its page of local variables."""
        self._close_messages_no_wait()

    def _on_loop_failed(self, loop: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
        """End the app after an exception in a callback of the event loop, such as one that runs the world."""
        if isinstance(error := context.get("exception"), Exception):
            self._handle_exception(error)

    def abandon(self) -> None:
        """Give the terminal back at once. The app cannot continue afterwards."""
        if self._terminal is not None:
            self._terminal.abandon()
        elif self._driver is not None:
            self._driver.stop_application_mode()
            self._driver.close()

    def close(self) -> None:
        """Close the run, so that this thread can have another. Closing twice is fine."""
        self._until_closed.close()
        self.main.run.close()

    def on_unmount(self) -> None:
        """Called however the screen ends."""
        self.close()


def play(
    spec: Spec | None = None,
    seed: int | str = 1,
    speed: float | None = None,
    scenario: Scenario | None = None,
    lesson: LessonSession | None = None,
    glyphs: str | None = None,
    from_zero: bool = False,
    recording: Recording | None = None,
    coach: bool = False,
    violation: CheckResult | None = None,
    saved_run: Sequence[str] = (),
    settings: Sequence[str] = (),
    origin: Origin | None = None,
) -> int:
    """Open the screen on a cluster, a scenario, a lesson or the end of a recording, and return the exit code.

    `speed` is virtual seconds per real second; None lets it follow what happens. Without a scenario or
    lesson, the cluster is shown once it is ready, unless `from_zero`; `coach` then starts the tour.
    A recording's `violation` is explained at once. The lines of `saved_run` come first, if it has diverged.
    `settings` change the cluster or the scenario, as `--set` does. `origin` is that of the recording's file.
    Raises BadInput for a wrong setting, and RunFailed after an exception in the run.
    """
    with prepared(
        spec,
        seed,
        speed,
        scenario,
        lesson,
        glyphs,
        from_zero,
        recording,
        coach,
        violation,
        saved_run,
        settings=settings,
        origin=origin,
    ) as show:
        return asyncio.run(show)


@contextmanager
def prepared(
    spec: Spec | None = None,
    seed: int | str = 1,
    speed: float | None = None,
    scenario: Scenario | None = None,
    lesson: LessonSession | None = None,
    glyphs: str | None = None,
    from_zero: bool = False,
    recording: Recording | None = None,
    coach: bool = False,
    violation: CheckResult | None = None,
    saved_run: Sequence[str] = (),
    make_app: Callable[[MainScreen, Sequence[str]], PlaygroundApp] | None = None,
    settings: Sequence[str] = (),
    origin: Origin | None = None,
) -> Iterator[Coroutine[None, None, int]]:
    """`play` for a caller that has an event loop. It must await the screen inside the block."""
    when_ready = not (scenario or lesson or recording or from_zero)
    config = _settings(speed, glyphs, STEADY if when_ready else USUAL)
    if given := lesson.lesson if lesson else recording:
        spec = given.spec
        seed = given.seed
    if scenario is not None:
        spec = scenario.spec
    elif spec is None:
        spec = unlimited_showcase() if settings else showcase()
    what_if = _what_if(scenario or spec, settings) if settings else None
    if what_if is not None:
        changed = what_if.applied()
        scenario, spec = (changed, changed.spec) if isinstance(changed, Scenario) else (None, changed)
    freeze_loaded_code()
    ending = Ending()
    heading = what_if.heading if what_if else _title(recording, saved_run)
    with crash_handler(spec, seed) as handler, ending.watched():
        if when_ready:
            main = MainScreen(fresh(spec, seed, pace(spec, config), config.paused, defers_host=True), config, heading)
        else:
            main = _screen(spec, seed, config, scenario, lesson, heading, from_zero)
        main.restarting.what_if = what_if
        app = (make_app or PlaygroundApp)(main, saved_run)
        handler.recording = lambda: app.main.run.session.recording()
        app.speed = speed
        if lesson is None and _sets_its_own_pace(spec, speed):
            app.main.run.pace = AUTOMATIC
        if recording is not None and recording.until and violation is None and not saved_run:
            go_to_result(app.main.run, recording, origin)
        elif recording is not None:
            go_through(app.main.run, recording)
            app.main.inquiry.fatal = violation
        elif when_ready:
            app.main.start_when_ready(coach and config.coach)
        yield _show(app, ending)


def _what_if(base: Spec | Scenario, settings: Sequence[str]) -> WhatIf:
    from tui.live.what_if import WhatIf  # Most runs have no settings, and start sooner without it.

    return WhatIf(base, tuple(settings))


def serve(
    scenario: Scenario, binding: Binding, begin: Callable[[Run, Server], Callable[[], bool]] | None = None
) -> tuple[Run, Server, int]:
    """Open the screen on a cluster with ports. Returns what is needed to check it, and the exit code.

    `begin` is called when the ports are open. The screen closes when the function that it returns is true.
    """
    from tui.live.served import ServedRun
    from tui.screens.serving import ServingScreen

    config = _settings(None, None)
    ending = Ending()
    with crash_handler(scenario.spec, scenario.seed) as handler, ending.watched():
        live = ServedRun(scenario, binding)
        handler.recording = live.session.recording
        with closing(live.ports):
            screen = ServingScreen(live, config)
            if begin is not None:
                screen.serving.is_over = begin(live.checked_run, live.server)
            app = PlaygroundApp(screen)
            app.main.selection.select_leader()
            code = asyncio.run(_show(app, ending))
            live.ports.hang_up()
    return live.checked_run, live.server, code


async def _show(app: PlaygroundApp, ending: Ending) -> int:
    """Run the app until the user leaves or a signal ends it. Returns the exit code."""
    loop = asyncio.get_running_loop()

    def abandon() -> None:
        again = how_to_see(app.main.run.session.recording())
        app.abandon()
        _tell(ending, again)

    ending.abandon = abandon
    ending.leave = lambda: loop.call_soon_threadsafe(app.exit)
    try:
        await app.run_async()
    finally:
        ending.screen_closed()
        app.close()
    if app.failure is not None:
        raise app.failure
    if (farewell := app.main.farewell()) and not ending.number:
        say(farewell)
    if ending.number:
        _tell(ending, how_to_see(app.main.run.session.recording()))
        return ending.code
    if not app.main.tools.irreplaceable and (kept := app.main.tools.saving.on_quitting()):
        say(kept)
    return app.return_code or 0


def _tell(ending: Ending, again: str) -> None:
    """Report the signal on the terminal, if there still is one."""
    stream: Any = Outlet(sys.__stderr__, must_arrive=False)  # Textual may still hold `sys.stderr`.
    print(f"playground: ended by {ending.name}.\n{again}", file=stream, flush=True)


def _settings(speed: float | None, glyphs: str | None, usual: Config = USUAL) -> Config:
    flags = {"speed": (speed, "--speed"), "glyphs": (glyphs, "--glyphs")}
    config = over(load(os.environ, usual), {name: flag for name, flag in flags.items() if flag[0] is not None})
    known = (*OWN, *BUILTIN_THEMES)
    if config.theme and config.theme not in known:
        raise BadInput(f'unknown theme "{config.theme}"{nearest(config.theme, known)}')
    return config


def _sets_its_own_pace(spec: Spec, speed: float | None) -> bool:
    """Whether the user has configured neither `speed` nor `hurry`, and no program needs real time."""
    given = _settings(speed, None, Config(speed=0.0, hurry=0.0))
    return not (given.speed or given.hurry or (is_hosted(spec) and hosting().is_real_time(spec)))


def _screen(
    spec: Spec,
    seed: int | str,
    config: Config,
    scenario: Scenario | None,
    lesson: LessonSession | None,
    title: str,
    from_zero: bool,
) -> MainScreen:
    if lesson is not None:
        return lesson_screen(lesson, config)
    if scenario is not None:
        run = presented(scenario, seed, pace(scenario.spec, config, STORY_SPEED), from_zero=from_zero)
        return MainScreen(run, config, scenario.title)
    return MainScreen(fresh(spec, seed, pace(spec, config), config.paused), config, title)


def _title(recording: Recording | None, saved_run: Sequence[str]) -> str:
    """What must stay in view about a recording; usually nothing."""
    if recording is None:
        return ""
    from playground.debug.stored.loading import NOT_SAVED

    bug = f"planted bug: {recording.plant}" if recording.plant else ""
    return ", ".join(filter(None, (NOT_SAVED if saved_run else "", bug)))


def lesson_screen(lesson: LessonSession, config: Config) -> MainScreen:
    """The main screen with a lesson."""
    # Importing the widgets for Markdown takes a tenth of a second, and most runs have no lesson.
    from tui.live.lesson import LessonRun, LessonScript
    from tui.screens.lesson import LessonScreen

    taught = LessonScript(lesson)
    run = LessonRun(taught, pace(taught.player.scene.setup.spec, config, STORY_SPEED))
    return LessonScreen(run, config, lesson.greeting(taught.player))


def pace(spec: Spec, config: Config, minimum: float = 0.0) -> Pace:
    """The configured speed, or one at which messages can be followed, but at least `minimum`."""
    if is_hosted(spec) and hosting().is_real_time(spec):  # The timers of programs know no slow motion.
        minimum = 1.0
    return Pace(config.speed or max(gentle(spec.network.latency), minimum), config.hurry)
