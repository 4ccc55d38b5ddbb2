"""The playground in one tab. The worker passes the page's messages to `Tab.receive`, and calls `Tab.turn` on time."""

from __future__ import annotations

import asyncio
import json
import os
import traceback
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from playground.cluster import Crash, StoredRun, save
from playground.debugger.sharing import read_address
from playground.io import BadInput, Job, RunFailed, download, tell_page, visible, without_collector
from tui.browser.inside.app import PageApp
from tui.browser.inside.loop import PageLoop
from tui.browser.inside.opening import Target, show
from tui.browser.inside.slices import InSlices
from tui.control.refusals import refuse_programs
from tui.screens.main import MainScreen
from tui.widgets.part import Part


class Tab:
    """Shows one screen after another: first that of the address, then those of dropped files."""

    def __init__(self) -> None:
        Job.make_runner = InSlices
        self._loop = PageLoop()
        self.turn = self._loop.turn
        self.app: PageApp | None = None
        self._next: Target | None = None

    def receive(self, message: str, content: Any = None) -> None:
        """Handle a message in JSON. `content` has the bytes of a dropped file."""
        asyncio._set_running_loop(self._loop)
        app = self.app
        match json.loads(message):
            case {"kind": "start", "fragment": fragment, "progress": progress}:
                _restore(progress)
                self._task = self._loop.create_task(self._run(fragment))
            case {"kind": "size", "columns": columns, "rows": rows}:
                os.environ.update(COLUMNS=str(columns), LINES=str(rows))
                if app and app.driver:
                    app.driver.resize(columns, rows)
            case {"kind": "typed", "text": text} if app and app.driver:
                app.driver.feed(text)
            case {"kind": "pointer", "isFinger": is_finger}:
                Part.clicks_are_taps = is_finger
            case {"kind": "share"} if app:
                app.attempt(app.share)
            case {"kind": "record"} if app:
                app.attempt(app.download_record)
            case {"kind": "save"} if app:
                app.main.call_later(app.main.tools.action_save)
            case {"kind": "file", "name": name} if app:
                data = content.to_bytes()
                app.attempt(lambda: self._take(app, Path(name).name, data))

    async def _run(self, fragment: str) -> None:
        try:
            self._next = read_address(fragment)
            while self._next is not None:
                target = self._next
                self._next = None
                with without_collector():  # For a quick start. The app turns it on again.
                    await show(target, self._make_app)
            tell_page("ended", text="You have left the playground.")
        except BadInput as mistake:
            tell_page("ended", text=f"This cannot be opened: {visible(str(mistake))}")
        except Exception as error:
            traceback.print_exception(error)  # For the browser's console.
            what = str(error) if isinstance(error, RunFailed) else f"{type(error).__name__}: {error}"
            kept = _download_crash(error) if isinstance(error, Crash) else ""
            tell_page("ended", text=f"This is a bug in the playground: {what}. {kept}")
        self.app = None

    def _make_app(self, main: MainScreen, saved_run: Sequence[str]) -> PageApp:
        self.app = PageApp(main, saved_run)
        return self.app

    def _take(self, app: PageApp, name: str, content: bytes) -> str:
        """A dropped file is the answer to a lesson's exercise, or a run to open. Raises BadInput."""
        from playground.debugger.sharing import stored_or_scenario

        if name.endswith(".py"):
            exercise = app.main.lesson.player.exercise if app.sitting else None  # type: ignore[attr-defined]
            if exercise is None:
                raise BadInput(f"{visible(name)} is a Python file; open a lesson's exercise page to use it")
            Path(exercise.file).write_bytes(content)
            return f"Press Enter to try {visible(name)}."
        Path(name).write_bytes(content)
        found = stored_or_scenario(name)
        refuse_programs((found.recording if isinstance(found, StoredRun) else found).spec, visible(name))
        app.main.run.settle()
        if words := app.main.tools.saving.on_replacing(with_recordings=not app.main.tools.irreplaceable):
            tell_page("notice", text=words)
        self._next = found  # A new app opens it, since a run may have a planted bug.
        tell_page("address", fragment="")
        app.exit(0)
        return ""


def _download_crash(crash: Crash) -> str:
    from playground.debugger.saved_runs import origin_of

    return download("crash.json", save(crash.recording, origin_of(crash.recording)).decode())


def _restore(progress: dict[str, list[str]]) -> None:
    if progress:
        from playground.teaching.lessons import ProgressStore
        from playground.teaching.practice import PAGE_KEY, PracticeStore

        for key, row in progress.items():
            with suppress(BadInput):
                store = PracticeStore() if key.startswith(PAGE_KEY) else ProgressStore()
                store.put(key, *row)
