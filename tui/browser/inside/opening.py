"""Finds what an address or a dropped file names, and shows it."""

from __future__ import annotations

import gc
from collections.abc import Callable, Collection, Sequence
from pathlib import Path

from playground.cluster import StoredRun
from playground.debugger.sharing import Address
from playground.io import BadInput, brief, nearest, tell_page
from playground.scripts.files import Scenario, all_names, load
from tui.app import PlaygroundApp, prepared
from tui.control.refusals import refuse_programs
from tui.screens.main import MainScreen

MakeApp = Callable[[MainScreen, Sequence[str]], PlaygroundApp]
Target = Address | StoredRun | Scenario


async def show(target: Target, make_app: MakeApp) -> None:
    """Until the user leaves. Raises BadInput and RunFailed."""
    if isinstance(target, StoredRun):
        await _show_run(target, make_app)
    elif isinstance(target, Scenario):
        await _show_scenario(target, None, make_app)
    elif target.run:
        from playground.debugger.sharing import read_line

        await _show_run(read_line(target.run), make_app)
    elif target.script:
        await _show_walkthrough(target.script, make_app)
    elif target.lesson:
        await _show_lesson(target, make_app)
    elif target.scenario:
        own = _own_file(target.scenario, ".toml", all_names(), "scenario")
        await _show_scenario(load(str(own or target.scenario)), target.seed, make_app)
    else:
        with prepared(seed=1 if target.seed is None else target.seed, coach=True, make_app=make_app) as screen:
            await screen


def _own_file(name: str, suffix: str, usual: Collection[str], kind: str) -> Path | None:
    """The teacher's file of this name; None if the name is among the `usual` ones. Raises BadInput."""
    from tui.screens.shelves import COURSE

    own = {path.stem: path for path in COURSE.glob(f"*{suffix}")}
    if name not in own and name not in usual:
        raise BadInput(f'unknown {kind} "{brief(name)}"{nearest(name, [*own, *usual])}')
    return own.get(name)


async def _show_scenario(scenario: Scenario, seed: int | None, make_app: MakeApp) -> None:
    refuse_programs(scenario.spec, "this scenario")
    with prepared(seed=scenario.seed if seed is None else seed, scenario=scenario, make_app=make_app) as screen:
        await screen


async def _show_lesson(address: Address, make_app: MakeApp) -> None:
    from playground.teaching.lessons import HOME, Course, LessonSession, ProgressStore

    own = _own_file(address.lesson, ".md", [path.stem for path in HOME.glob("*.md")], "lesson")
    course = Course(str(own.parent) if own else None, address.lang)
    sitting = LessonSession(course, address.lesson, ProgressStore(), address.restart)
    if address.scene is not None:
        sitting.open_at(address.scene)
    with prepared(lesson=sitting, make_app=make_app) as screen:
        await screen


async def _show_walkthrough(packed: str, make_app: MakeApp) -> None:
    from playground.teaching.walkthroughs import WalkthroughSession, linked_walkthrough

    tell_page("state", text="Running the link's script to prepare its walkthrough.")
    gc.enable()  # The start of the page has turned it off, and the script's runs may be long.
    walkthrough = linked_walkthrough(packed)
    sitting = WalkthroughSession(walkthrough, walkthrough.lesson.name)
    sitting.fragment = f"script={packed}"
    with prepared(lesson=sitting, make_app=make_app) as screen:
        await screen


async def _show_run(stored: StoredRun, make_app: MakeApp) -> None:
    from msgspec.structs import replace

    from playground.debugger.saved_runs import applicable, compare, is_known, whole_account
    from playground.system_api import with_bug

    run = stored.recording
    account = tuple[str, ...]()
    refuse_programs(run.spec, "this run")
    run = replace(run, plant=run.plant if is_known(run.plant) else "")
    if (divergence := compare(stored)) is not None:
        run, ending = applicable(run)
        account = whole_account(stored, divergence, ending)
    with (
        with_bug(run.plant or None),
        prepared(recording=run, saved_run=account, origin=stored.origin, make_app=make_app) as screen,
    ):
        await screen
