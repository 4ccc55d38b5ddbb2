"""The Textual application, and the functions that start it.

`play` opens the dashboard on a cluster, a scenario, a lesson or a recording. `prepared` does the same for a caller that
already has an event loop, and `serve` for a cluster that real clients connect to.

A *run* is one simulation of a cluster, and its *pace* is how fast virtual time passes. `PlaygroundApp` shows one
`MainScreen` with one run, and replaces both when the user opens another run.

A *scenario* is a scripted run, a *recording* is a saved one, and a *what-if* is a cluster or scenario with changed
settings. A screen is *irreplaceable* if a lesson or real clients depend on its run.

However the app ends, the terminal is restored and the run is closed. `crash_handler` reports an exception, and `Ending`
handles signals. A run that leaves the screen, by any exit or because another run replaces it, is saved with its notes;
see `tui.screens.saving`.
"""

from __future__ import annotations

import asyncio
import os
import sys
from collections import deque
from collections.abc import Callable, Coroutine, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager, suppress
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple, cast

from textual import events
from textual.dom import DOMNode
from textual.theme import BUILTIN_THEMES
from textual.timer import Timer
from textual.worker import WorkerFailed

from playground.checks import CheckResult
from playground.cluster import Crash, CrashHandler, Origin, Recording, crash_handler
from playground.config import hosting, is_hosted, showcase, unlimited_showcase
from playground.io import (
    BUG,
    IN_BROWSER,
    BadInput,
    Outlet,
    as_argument,
    freeze_loaded_code,
    nearest,
    say,
    with_short_collections,
)
from playground.model import Spec
from playground.scripts.files import Scenario
from tui.config import USUAL, Config, load, over
from tui.drawing.stylesheet import QuickStylesheet
from tui.drawing.theme import OWN
from tui.live.pace import AUTOMATIC, STORY_SPEED, Pace, gentle
from tui.live.runs import (
    go_to_result,
    is_open_ended,
    loaded,
    new_cluster_run,
    replay_to_end,
    run_at_moment,
    scenario_run_for_viewer,
)
from tui.live.signals import Ending
from tui.screens.main import MainScreen
from tui.screens.restarting import MOST_EARLIER, Replaced, Shown
from tui.screens.tools import LessonChosen, Loaded
from tui.terminal.abilities import has_light_background
from tui.terminal.app import TerminalApp
from tui.widgets.part import Part
from tui.widgets.themes import first_theme, remember_theme, themes

if TYPE_CHECKING:
    from rich.console import RenderableType
    from textual.screen import Screen

    from playground.runner import Run
    from playground.serve import Binding, Server
    from playground.teaching.lessons import LessonSession
    from tui.live.what_if import WhatIf

    if sys.platform == "win32":
        Terminal = Any
    else:
        from tui.terminal.driver import Terminal

START = 0.5
"""Real seconds allowed for painting the first frame. If the garbage collector was paused for that, it then resumes."""

SECOND_PRESS = 3.0
"""Real seconds within which a second Ctrl+C quits."""

STEADY = Config(speed=STORY_SPEED, hurry=1.0)
"""The defaults for a cluster that is shown once it is ready. Waits are not sped up, so a timer can be watched."""

_RESIZE_CHECK_DELAY = 0.1
"""Real seconds after a resize at which the app checks that its screens have received the new size."""


class PlaygroundApp(TerminalApp[int]):
    """The application that shows one run at a time. Its return value is the exit code.

    A thread can have only one open run, so every handler that replaces the run calls `_close_main` before it starts
    the new run, and `_open_main` afterwards. `close` closes the last run.

    The underscore members that this class does not define, and its overrides of `_display`, `_handle_exception` and
    `_fatal_error`, are internals of Textual's `App`. Check them when upgrading Textual.

    If `main` shows a saved run whose replay has diverged from the original, `saved_run` holds the lines of the report
    on that.
    """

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
        """The speed given on the command line, or None if none was."""
        self.earlier: deque[Shown] = deque(maxlen=MOST_EARLIER)
        """The latest runs that others have replaced, oldest first, except irreplaceable ones. They are closed."""
        self._before_lesson: Shown | None = None
        """The run to return to when the user leaves the current lesson."""
        self._where_saved = ""
        """The sentence on where the run that was closed last has been saved; empty if it had nothing to save."""
        self._quit_timer: Timer | None = None
        """Set during the `SECOND_PRESS` seconds that follow a first Ctrl+C."""
        self._until_closed = ExitStack()
        """The cleanups that `close` runs."""

        self.set_class(main.config.glyphs == "ascii", "plain")
        for theme in themes():
            self.register_theme(theme)
        self.theme = main.config.theme or first_theme(self.available_themes, has_light_background(os.environ))

    def on_mount(self) -> None:
        """Apply the user's key bindings, and show the main screen."""
        loop = asyncio.get_running_loop()
        loop.set_exception_handler(self._handle_loop_exception)

        custom_keys = {key.action: key.keys for key in self.main.controls.keys if key.action in self.main.config.keys}
        self.set_keymap(custom_keys)
        self.watch(self, "theme", remember_theme, init=False)

        self.push_screen(self.main)
        self._report_missing_script()
        self._show_divergence_report(self._saved_run)

        collector_timer = loop.call_later(START, self._resume_garbage_collector)
        self._until_closed.callback(collector_timer.cancel)

    def _report_missing_script(self) -> None:
        """Warn in the status line if the recording that has just been opened is missing parts of its script."""
        voice = self.main.controls.voice
        if notice := self.main.run.branches.preface.notice:
            self.main.call_after_refresh(voice.attempt, lambda: voice.warn(notice))

    def _show_divergence_report(self, lines: Sequence[str]) -> None:
        """Open a window with the report on a saved run that has diverged. Do nothing if `lines` is empty."""
        if not lines:
            return
        from playground.debugger.saved_runs import Account
        from tui.screens.saved_run import SavedRun

        self.main.run.branches.diverges_at = lines.diverges_at if isinstance(lines, Account) else 0
        self.push_screen(SavedRun(self.main.controls, lines))

    def _resume_garbage_collector(self) -> None:
        self._until_closed.enter_context(with_short_collections())

    def on_resize(self) -> None:
        """Make sure that the screens receive the new size.

        Textual 8.2 forwards the size on an 8 ms timer. If the process stalls for that long just as the timer starts,
        the timer is skipped, and this size and all later ones are lost.
        """
        asyncio.get_running_loop().call_later(_RESIZE_CHECK_DELAY, self._check_resize)
        if self._terminal is not None:
            self._terminal.picture.forget()  # The driver's copy of the terminal's cells no longer applies.

    @property
    def _terminal(self) -> Terminal | None:
        """The playground's own terminal driver, or None if the app uses another driver."""
        return cast("Terminal", self._driver) if hasattr(self._driver, "frame_for") else None

    def _display(self, screen: Screen[Any], renderable: RenderableType | None) -> None:
        """Display a frame. A real terminal gets only the changed cells, and only as fast as it can show them."""
        if self._terminal:
            renderable = self._terminal.frame_for(renderable)
        super()._display(screen, renderable)

    async def on_event(self, event: events.Event) -> None:
        """Dispatch an event, so that keys take effect in the order in which they were typed, however fast."""
        if isinstance(event, events.InputEvent | events.Paste):
            await self.main.controls.mounts.settled()  # The input may be meant for a widget that is being mounted.

        if isinstance(event, events.Key):
            self.main.inquiry.background.give_way()  # A background job would slow down the handling of the key.
            event = self.main.as_meant(event)  # This corrects for Caps Lock and for other keyboard layouts.
            if await self._handle_key_directly(event):
                return

        await super().on_event(event)

    async def _handle_key_directly(self, event: events.Key) -> bool:
        """Handle a key before any widget sees it, if possible. Return whether the key was handled.

        Textual runs a binding only after its key has bubbled up from the focused pane, so a later priority key could
        overtake it.
        """
        key = event.key
        if event.is_forwarded or not key:
            return False
        if await self.main.intercepts(event):
            return True
        if self._is_pane_focused and await self._check_bindings(key):
            self.main.flush()
            return True
        return False

    @property
    def _is_pane_focused(self) -> bool:
        """Whether a pane of the main screen has the focus. False while a lesson reads keys as they bubble up."""
        return self.main.is_active and not self.main.reads_keys and isinstance(self.main.focused, Part)

    def update_styles(self, node: DOMNode, animate: bool = True) -> None:
        """Update the styles of `node`, always with `animate` set.

        Nothing in this app has a transition, but Textual skips unchanged widgets only when it animates.
        """
        super().update_styles(node, animate=True)

    # ------------------------------------------------------------ replacing the main screen

    async def _close_main(self, is_loading: bool = False) -> MainScreen:
        """Close all screens, save and close the run, and return its screen.

        The run is added to `earlier` unless it is irreplaceable. In a page, its recording is downloaded only if another
        one `is_loading`, or each restart would be a download.
        """
        while len(self.screen_stack) > 1:
            await self.pop_screen()
        self.main.farewell()  # A lesson saves its progress.
        self.main.run.update_branch()
        is_replaceable = not self.main.tools.irreplaceable
        with_recordings = is_replaceable and (is_loading or not IN_BROWSER)
        self._where_saved = self.main.tools.saving.on_replacing(with_recordings)
        self.main.run.close()
        if is_replaceable:
            self.earlier.append(self.main.shown)
        return self.main

    async def _open_main(self, main: MainScreen, message: str = "") -> None:
        """Show a new main screen, with `message` in its status line. Presentation mode carries over if it can."""
        main.tools.saving.take_over(self.main.tools.saving)
        message = f"{message} {self._where_saved}".strip()
        keeps_presenting = self.main.controls.presenting.is_on and main.run.can_go_back
        main.controls.presenting.turn(keeps_presenting)

        self.main = main
        await self.push_screen(main)
        if message:
            main.call_after_refresh(main.controls.voice.attempt, lambda: main.status.say(message))

    async def on_loaded(self, event: Loaded) -> None:
        """Show the scenario or recording that the user has loaded, in place of the current run."""
        old_main = await self._close_main(is_loading=True)

        source = event.run
        if event.plays and isinstance(source, Scenario):
            scenario_pace = pace(source.spec, old_main.config, STORY_SPEED)
            if _uses_automatic_pace(source.spec, self.speed):
                scenario_pace = AUTOMATIC
            run = scenario_run_for_viewer(source, source.seed, scenario_pace)
        else:
            run = loaded(source, old_main.run.pace, event.branches)

        heading = source.title if isinstance(source, Scenario) else _recording_heading(source, event.saved_run)
        self._before_lesson = None
        await self._open_main(MainScreen(run, old_main.config, heading), event.words)
        self._report_missing_script()
        self._show_divergence_report(event.saved_run)

    async def on_lesson_chosen(self, event: LessonChosen) -> None:
        """Open the chosen lesson, and remember the run that it replaces."""
        old_main = await self._close_main()
        if not old_main.tools.irreplaceable:
            self._before_lesson = self.earlier[-1]  # `_close_main` has just added it.

        main = lesson_screen(event.sitting, old_main.config)
        leave_key = main.controls.key_names["leave"]
        message = f"Press {leave_key} to go back to your cluster." if self._before_lesson else ""
        await self._open_main(main, message)

    async def on_leaving(self) -> None:
        """Return to the run that the current lesson replaced, or exit if there is none."""
        if self._before_lesson is None:
            self.exit(0)
            return

        pause_key = self.main.controls.key_names["pause"]
        message = f"Your cluster is as you left it. Press {pause_key} to resume."
        await self._switch_to_run(Replaced(self._before_lesson, message))

    async def on_replaced(self, event: Replaced) -> None:
        """Show a run that already exists, in place of the current one."""
        await self._switch_to_run(event)

    async def _switch_to_run(self, event: Replaced) -> None:
        """Open a main screen on the event's run, which is either new or an earlier, closed one."""
        shown = event.shown
        self._before_lesson = None
        if shown in self.earlier:
            self.earlier.remove(shown)
        old_main = await self._close_main()

        run = shown.run
        is_new = not run.closed
        if not is_new:
            run = run_at_moment(run, run.now)  # A closed run cannot continue, so rebuild it at the same instant.
        main = MainScreen(run, old_main.config, shown.heading)
        main.restarting.what_if = shown.what_if

        if event.keeps_view or not is_new:
            main.mark_key_of(old_main)
        if event.keeps_view:
            main.look_like(old_main)
        elif is_new:
            spec = run.session.spec
            run.pace = AUTOMATIC if _uses_automatic_pace(spec, self.speed) else pace(spec, old_main.config)
            service_with_elections = main.selection.service_for_action("elect")
            main.selection.select_service(service_with_elections)
        main.selection.select_leader()
        await self._open_main(main, event.words)

    def action_help_quit(self) -> None:
        """Quit on the second Ctrl+C in a row. Where there is something to copy, Ctrl+C copies instead.

        Quitting on the first press would end the run of a user who meant to copy but had selected nothing.
        """
        if self._quit_timer is not None:
            self.exit(0)
            return
        self.notify("Press ctrl+c again to quit.", timeout=SECOND_PRESS)
        self._quit_timer = self.set_timer(SECOND_PRESS, self._clear_quit_timer)

    def _clear_quit_timer(self) -> None:
        self._quit_timer = None

    # ------------------------------------------------------------ failures and shutdown

    def _handle_exception(self, error: Exception) -> None:
        """Store an exception from a widget, a timer or a worker, to report it once the terminal is restored.

        An exception after the app has exited is dropped, because a key that was still queued then finds no screen.
        """
        has_exited = self._exit or (self._is_mounted and not self._running)
        if has_exited:
            return

        cause = error.error if isinstance(error, WorkerFailed) else error
        self.failure = self.failure or cause
        super()._handle_exception(error)
        self._return_code = BUG

    def _fatal_error(self) -> None:
        """Shut down as Textual does, but without printing its traceback with local variables."""
        self._close_messages_no_wait()

    def _handle_loop_exception(self, loop: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
        """End the app after an exception in an event loop callback, such as one that runs the simulation."""
        error = context.get("exception")
        if isinstance(error, Exception):
            self._handle_exception(error)

    def abandon(self) -> None:
        """Restore the terminal immediately, without an orderly shutdown. The app cannot continue afterwards."""
        if self._terminal is not None:
            self._terminal.abandon()
        elif self._driver is not None:
            self._driver.stop_application_mode()
            self._driver.close()

    def close(self) -> None:
        """Close the run, so that this thread can open another. It is safe to call this twice."""
        self._until_closed.close()
        self.main.run.close()

    def on_unmount(self) -> None:
        """Close the run, however the app has ended."""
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
    present: str = "",
) -> int:
    """Open the dashboard on a cluster, a scenario, a lesson or the end of a recording, and return the exit code.

    - `speed` is in virtual seconds per real second. With None, the speed adapts to what happens.
    - `from_zero` shows the start-up too. Otherwise a plain cluster is shown once it is ready.
    - `coach` starts the guided tour when a plain cluster is ready, unless the user's configuration turns it off.
    - `violation` is a failed check of the recording, which is explained immediately.
    - `saved_run` is the report to show first if the recording's replay has diverged from the original.
    - `settings` change the cluster or the scenario, as `--set` does.
    - `origin` is the origin of the recording's file, with its script and its notes.
    - `present` names the service whose lecture screen is shown first, for a plain cluster.

    Raises BadInput for an invalid setting, and RunFailed after an exception in the run.
    """
    with prepared(
        spec=spec,
        seed=seed,
        speed=speed,
        scenario=scenario,
        lesson=lesson,
        glyphs=glyphs,
        from_zero=from_zero,
        recording=recording,
        coach=coach,
        violation=violation,
        saved_run=saved_run,
        settings=settings,
        origin=origin,
        present=present,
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
    present: str = "",
) -> Iterator[Coroutine[None, None, int]]:
    """Set up the dashboard as `play` does, and yield a coroutine that shows it and returns the exit code.

    This is for a caller that already has an event loop, and it must await the coroutine inside the `with` block.
    `make_app` builds the app in place of `PlaygroundApp`. The other parameters are those of `play`.
    """
    starts_when_ready = not (scenario or lesson or recording or from_zero)
    is_plain = starts_when_ready or is_open_ended(scenario)
    config = _load_config(speed, glyphs, STEADY if is_plain else USUAL)

    spec, seed, scenario, what_if = _choose_cluster(spec, seed, scenario, lesson, recording, settings)

    freeze_loaded_code()  # This must precede the first cluster, or the garbage collector could never free that.
    ending = Ending()
    heading = what_if.heading if what_if else _recording_heading(recording, saved_run)
    with ending.watched(), _crash_handler_with_results(spec, seed) as handler:
        if starts_when_ready:
            run = new_cluster_run(spec, seed, pace(spec, config), paused=config.paused, defers_host=True)
            main = MainScreen(run, config, heading)
        else:
            main = _new_main_screen(spec, seed, config, scenario, lesson, title=heading, from_zero=from_zero)
        main.restarting.what_if = what_if
        if recording is not None and origin is not None:
            from playground.debugger.saved_runs import restored_branches

            main.run.branches = restored_branches(recording, origin)
            main.show_script_tiles()

        app_factory = make_app or PlaygroundApp
        app = app_factory(main, saved_run)
        handler.recording = lambda: app.main.run.session.recording()  # The run may be replaced before a crash.
        app.speed = speed
        if lesson is None and _uses_automatic_pace(spec, speed):
            app.main.run.pace = AUTOMATIC

        has_nothing_to_explain = violation is None and not saved_run
        if recording is not None and recording.until and has_nothing_to_explain:
            go_to_result(app.main.run, recording, origin)
        elif recording is not None:
            replay_to_end(app.main.run, recording)
            app.main.inquiry.fatal = violation
        elif starts_when_ready:
            app.main.start_when_ready(coach and config.coach)
        if present:
            app.main.start_lecture(present)
        yield _show(app, ending)


class _Cluster(NamedTuple):
    """The cluster on which the dashboard opens. `spec` and `scenario` already include the changes of `what_if`."""

    spec: Spec
    seed: int | str
    scenario: Scenario | None
    what_if: WhatIf | None


def _choose_cluster(
    spec: Spec | None,
    seed: int | str,
    scenario: Scenario | None,
    lesson: LessonSession | None,
    recording: Recording | None,
    settings: Sequence[str],
) -> _Cluster:
    """Resolve the arguments of `play` to one cluster, and apply `settings` to it. Raises BadInput."""
    # A lesson, a recording or a scenario brings its own cluster.
    source = lesson.lesson if lesson else recording
    if source:
        spec = source.spec
        seed = source.seed
    if scenario is not None:
        spec = scenario.spec
    elif spec is None:
        spec = unlimited_showcase() if settings else showcase()  # The default cluster, without or with a capacity.

    if not settings:
        return _Cluster(spec, seed, scenario, what_if=None)
    from tui.live.what_if import WhatIf  # Most runs have no settings, and start sooner without it.

    what_if = WhatIf(scenario or spec, tuple(settings))
    changed = what_if.applied()
    if isinstance(changed, Scenario):
        return _Cluster(changed.spec, seed, scenario=changed, what_if=what_if)
    return _Cluster(changed, seed, scenario=None, what_if=what_if)


def serve(
    scenario: Scenario, binding: Binding, begin: Callable[[Run, Server], Callable[[], bool]] | None = None
) -> tuple[Run, Server, int]:
    """Open the dashboard on a cluster that real clients can connect to.

    `begin` is called once the ports are open. It returns a predicate, and the dashboard closes when that is true.
    Returns the run and the server, which the caller needs for its checks, and the exit code.
    """
    from tui.live.served import ServedRun
    from tui.screens.serving import ServingScreen

    config = _load_config(speed=None, glyphs=None)
    ending = Ending()
    with ending.watched(), _crash_handler_with_results(scenario.spec, scenario.seed) as handler:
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
    """Run the app until the user quits or a signal ends it, and return the exit code."""
    loop = asyncio.get_running_loop()

    def abandon() -> None:
        app.abandon()
        _save_after_signal(app, ending)

    ending.abandon = abandon
    ending.leave = lambda: loop.call_soon_threadsafe(app.exit)
    try:
        try:
            await app.run_async()
        finally:
            ending.screen_closed()
            app.close()
        if app.failure is not None:
            raise app.failure
    except BaseException:
        _print_if_possible(_save_on_exit(app, has_crashed=True))
        raise

    if ending.number:  # This is the number of the signal, or 0 if there was none.
        _save_after_signal(app, ending)
        return ending.code
    if notice := _save_on_exit(app):
        say(notice)
    return app.return_code or 0


def _save_on_exit(app: PlaygroundApp, has_crashed: bool = False) -> str:
    """Save a lesson's progress, the run and all unsaved notes, and return where they are."""
    farewell = app.main.farewell()
    announce = partial(_print_if_possible, "Saving... To skip this, press Ctrl+C twice.")
    files = app.main.tools.saving.on_quitting(not app.main.tools.irreplaceable, announce, has_crashed)
    return "\n".join(filter(None, (farewell, files)))


def _save_after_signal(app: PlaygroundApp, ending: Ending) -> None:
    """Save as on any exit, and also the moment that was shown, whether or not the user has given a command."""
    recording = app.main.run.session.recording()
    _print_if_possible(f"playground: ended by {ending.name}.")
    try:
        again = f"To replay the run: playground replay {as_argument(str(app.main.tools.saving.record(recording)))}"
    except BadInput as reason:
        again = f"The run could not be saved: {reason}"
    _print_if_possible(_save_on_exit(app))
    _print_if_possible(again)


def _print_if_possible(text: str) -> None:
    """Print a text to standard error, unless it is empty or the terminal is gone."""
    if text and not IN_BROWSER:
        stream: Any = Outlet(sys.__stderr__, must_arrive=False)  # Textual may still hold `sys.stderr`.
        print(text, file=stream, flush=True)


@contextmanager
def _crash_handler_with_results(spec: Spec, seed: int | str) -> Iterator[CrashHandler]:
    """Act as `crash_handler`, and add the results to the recording that the crash report names."""
    try:
        with crash_handler(spec, seed) as handler:
            yield handler
    except Crash as crash:
        if not IN_BROWSER:  # A page downloads its own copy.
            from playground.debugger.saved_runs import keep_with_record

            with suppress(BadInput):  # The crash report states that the run could not be saved.
                keep_with_record(crash.recording)
        raise


def _load_config(speed: float | None, glyphs: str | None, defaults: Config = USUAL) -> Config:
    """Load the user's configuration, and apply the command-line options that are not None. Raises BadInput."""
    options = {"speed": (speed, "--speed"), "glyphs": (glyphs, "--glyphs")}
    overrides = {name: (value, flag) for name, (value, flag) in options.items() if value is not None}
    config = over(load(os.environ, defaults), overrides)

    known_themes = (*OWN, *BUILTIN_THEMES)
    if config.theme and config.theme not in known_themes:
        raise BadInput(f'unknown theme "{config.theme}"{nearest(config.theme, known_themes)}')
    return config


def _uses_automatic_pace(spec: Spec, speed: float | None) -> bool:
    """Return whether the speed should adapt to what happens, because neither the user nor a program fixes it."""
    # With zeros as the defaults, any other value comes from the user.
    config = _load_config(speed, glyphs=None, defaults=Config(speed=0.0, hurry=0.0))
    if config.speed or config.hurry:
        return False
    return not _needs_real_time(spec)


def _needs_real_time(spec: Spec) -> bool:
    """Return whether the cluster hosts a program whose timers run in real time, and so cannot be slowed down."""
    return is_hosted(spec) and hosting().is_real_time(spec)


def _new_main_screen(
    spec: Spec,
    seed: int | str,
    config: Config,
    scenario: Scenario | None,
    lesson: LessonSession | None,
    title: str,
    from_zero: bool,
) -> MainScreen:
    """Create the main screen with its run: a lesson, a scenario, or else a plain cluster at time 0."""
    if lesson is not None:
        return lesson_screen(lesson, config)
    if scenario is not None:
        run = scenario_run_for_viewer(scenario, seed, pace(scenario.spec, config, STORY_SPEED), from_zero=from_zero)
        main = MainScreen(run, config, scenario.title)
        if is_open_ended(scenario):
            run.paused = config.paused
            main.selection.select_leader()
        return main
    run = new_cluster_run(spec, seed, pace(spec, config), paused=config.paused)
    return MainScreen(run, config, title)


def _recording_heading(recording: Recording | None, saved_run: Sequence[str]) -> str:
    """Return the warnings about a recording that stay in the header: a divergence or a planted bug. Usually empty."""
    if recording is None:
        return ""
    from playground.debugger.saved_runs import NOT_SAVED

    warnings = []
    if saved_run:
        warnings.append(NOT_SAVED)
    if recording.plant:
        warnings.append(f"planted bug: {recording.plant}")
    return ", ".join(warnings)


def lesson_screen(lesson: LessonSession, config: Config) -> MainScreen:
    """Create the main screen for a lesson, with its run."""
    # Importing the widgets for Markdown takes a tenth of a second, and most runs have no lesson.
    from tui.live.lesson import LessonRun, LessonScript
    from tui.screens.lesson import LessonScreen

    script = LessonScript(lesson)
    spec = script.player.scene.setup.spec
    run = LessonRun(script, pace(spec, config, STORY_SPEED))
    return LessonScreen(run, config, lesson.greeting(script.player))


def pace(spec: Spec, config: Config, minimum: float = 0.0) -> Pace:
    """Return the configured pace or, if no speed is configured, one slow enough to follow single messages.

    `minimum` is a lower bound for that default, in virtual seconds per real second. It is replaced by 1 for a cluster
    that needs real time.
    """
    if _needs_real_time(spec):
        minimum = 1.0
    speed = config.speed or max(gentle(spec.network.latency), minimum)  # A configured speed of 0 means none.
    return Pace(speed, config.hurry)
