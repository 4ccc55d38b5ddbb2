"""What the commands that open the screen do. They import it last, so that bad input is reported quickly."""

import sys
from collections.abc import Sequence

from playground.cli.handlers.loading import load_argument
from playground.config import OPTIONS, apply_set_options, is_hosted
from playground.io import BadInput, as_argument, brief, can_show_screen, showing_progress, tell
from playground.model import Spec
from playground.model.catalogue import FIRST_SYSTEMS, OWN_CODE, SIDE_BY_SIDE, system_called
from playground.scripts.files import Scenario, built_in_scenarios, is_built_in

SCRIPTING = ("faults", "time", "nemesis_interval", "server_latency", "recovery")
"""The keys of `--with` that ask for a scenario's steps or random faults."""


def _needs_terminal(instead: str) -> None:
    if not can_show_screen():
        raise BadInput(f'the interactive UI needs a terminal; "{instead}" works without one')


def announce() -> None:
    """Loading the screen takes seconds on a busy machine, and the terminal would be blank meanwhile."""
    if sys.stdout.isatty() and sys.stderr.isatty():
        tell("Opening the screen...")


def show_cluster(
    scenario: str | None,
    seed: int | None,
    speed: float | None,
    glyphs: str | None,
    from_zero: bool,
    coach: bool,
    settings: Sequence[str] = (),
    profile: str | None = None,
) -> int:
    """Show the screen until the person leaves it. Returns the exit code."""
    if scenario == "-":
        raise BadInput('standard input is needed for the keyboard; pass a file, as in "playground play my.chaos"')
    loaded = load_argument(scenario, settings).with_profile(profile) if scenario else None
    if settings:
        _try(loaded, settings)
    _needs_terminal(f"playground run {as_argument(scenario or 'raft-leader-crash')}{OPTIONS.get()}")
    announce()
    from tui.app import play as show

    seed = (loaded.seed if loaded else 1) if seed is None else seed
    if loaded and scenario and profile is None and (spec := _cluster_to_watch(scenario, loaded)):
        return show(spec, seed, speed, glyphs=glyphs, from_zero=from_zero, settings=settings)
    return show(None, seed, speed, loaded, None, glyphs, from_zero, coach=coach, settings=settings)


def show_lecture(
    name: str | None,
    seed: int | None,
    speed: float | None,
    glyphs: str | None,
    from_zero: bool,
    settings: Sequence[str],
) -> int:
    """Show the lecture screen of the system that `name` stands for, on the quiet cluster. Returns the exit code."""
    from playground.config import lecture_cluster
    from playground.scripts.files import edited

    system = FIRST_SYSTEMS[0] if name is None else system_called(name)
    if system not in SIDE_BY_SIDE:
        raise BadInput(
            f'--present cannot show "{brief(name or "")}"; valid systems: {", ".join(SIDE_BY_SIDE)}. '
            "To stop at each result of a scenario, open it without --present and press P."
        )
    if OPTIONS.get().node:
        raise BadInput("--present shows the built-in systems, and cannot be combined with --node")

    spec = lecture_cluster()
    services = edited(Scenario.of_spec(spec), settings).spec.services
    service = next((service.name for service in services if service.kind == system), None)
    if service is None:
        raise BadInput(f'--present cannot show "{system}", because the settings remove it from the cluster')

    _needs_terminal("playground run raft-leader-crash")
    announce()
    from tui.app import play as show

    seed = 1 if seed is None else seed
    return show(spec, seed, speed, glyphs=glyphs, from_zero=from_zero, settings=settings, present=service)


def show_programs(
    lines: tuple[str, ...],
    writes: tuple[str, ...],
    variables: str,
    seed: int | None,
    speed: float | None,
    glyphs: str | None,
    settings: Sequence[str],
) -> int:
    """Show the cluster that `playground test` would test, from its start. The faults are the user's to cause."""
    from playground.usercode.testing import Options, kind_of, prepare

    if is_built_in(lines[0]) or lines[0].endswith((".toml", ".chaos")):
        raise BadInput(f'unexpected argument "{brief(lines[1])}"; play accepts only one scenario')
    options = Options(programs=lines, writes=writes, variables=variables)
    kind = kind_of(options)
    _needs_terminal("playground test")
    announce()
    scenario = prepare(options, kind).scenario
    _try(scenario, settings)
    from tui.app import play as show

    return show(scenario.spec, 1 if seed is None else seed, speed, glyphs=glyphs, from_zero=True, settings=settings)


def _cluster_to_watch(name: str, scenario: Scenario) -> Spec | None:
    """The bare cluster, if the user has named their code but no steps or faults. Then the faults are theirs to cause.

    Its clients look for a server that answers, or the refusals of followers would look like an outage.
    """
    options = OPTIONS.get()
    spec = scenario.spec
    asked = {change.partition("=")[0].strip() for change in options.changes.split(",")}
    is_bare = name.lower().endswith(".py") or (bool(options.node) and name in built_in_scenarios())
    if not (is_bare and is_hosted(spec) and asked.isdisjoint(SCRIPTING)):
        return None
    return (
        spec if asked & {"find_leader", "server"} else apply_set_options(spec, [f"{OWN_CODE}.client.find_leader=true"])
    )


def _try(scenario: Scenario | None, settings: Sequence[str]) -> None:
    """Raise BadInput if the scenario, or else the default cluster, cannot have these settings."""
    from playground.config import unlimited_showcase
    from playground.scripts.files import edited

    edited(scenario or Scenario.of_spec(unlimited_showcase()), settings)


def open_recording(run: str, why: bool, check: str, seed: int | None = None, settings: Sequence[str] = ()) -> int:
    """Show a run at its last moment or at a violation, and a found one as a film. Returns the exit code."""
    from playground.cli.handlers.opening import opened, read_run
    from playground.cluster import Recording
    from playground.debugger import fatal_moment
    from playground.debugger.sharing import recorded
    from playground.experiments import story_of

    source = read_run(run, settings)
    _needs_terminal("playground why" if why or check else "playground replay")
    found = opened(source, seed, settings=settings).varied(None, None, settings)
    told = None if why or check else story_of(found.stored)
    announce()
    if told is not None and found.stored is not None:
        from tui.screens.film import show_film

        if not show_film(told, found.stored.recording):
            return found.code
    from tui.app import play as show

    with found.playing():
        if found.divergence is not None:
            with showing_progress("Running"):
                recording = recorded(found.run)
            return show(recording=recording, saved_run=found.saved_run(), origin=found.source)
        if why or check:
            with showing_progress("Looking for the violation"):
                recording, violation = fatal_moment(found.run, check, found.expect)
            return show(recording=recording, violation=violation, origin=found.source)
        if isinstance(found.run, Recording):
            origin = found.stored.origin if found.stored else None
            return show(recording=found.run, origin=origin)
        return _show_finished(found.run)


def _show_finished(scenario: Scenario) -> int:
    """Run a scenario, and show it as its recording would be shown. Returns the exit code."""
    from playground.debugger.saved_runs import stored_run_of
    from tui.app import play as show

    with showing_progress(f"Running {scenario.name}"):
        stored = stored_run_of(scenario)
    return show(recording=stored.recording, origin=stored.origin)
