"""Creates the runs that the screen shows: new ones, scenarios, and earlier moments of a run.

An earlier moment is reached from the last keyframe before it, by repeating the interventions from there.
"""

from __future__ import annotations

from collections import deque
from pathlib import Path

from msgspec.structs import replace

from nodes.observation import Watch
from playground.debug.travel.branches import Branch
from playground.debug.travel.keyframes import Keyframe
from playground.io.job import checkpoint
from playground.runs.narration.opening import Opening, opening_of
from playground.runs.scenarios.scenario import Scenario
from playground.runs.steps.script import Script
from playground.session.language.steps import At, Wait
from playground.session.origin import Origin
from playground.session.recording import Recording
from playground.session.saved_files import keep_recording
from playground.session.session import Session, play_again
from playground.session.spec import Spec
from tui.capture.log import ScreenLog
from tui.live.finale import Finale
from tui.live.live import FEWEST_TURNS, QUICK_REPLAY, LiveRun
from tui.live.pace import Pace
from tui.live.story import Remembered, Scripted

LOOK = 10_000
"""Microseconds between two checks whether a cluster is ready."""

NEAR = 10_000
"""A second step back is often followed by more, so it leaves a keyframe this far before its goal (us).

The first step, a short replay and a longer jump leave none, since making one would take as long again.
"""

DIRECT = 2_000_000
"""So much virtual time after a keyframe is played without the host, which is faster but takes no keys (us)."""

LONGEST_START = 10_000_000
"""Microseconds after which a cluster is shown even if it is not ready."""


def fresh(spec: Spec, seed: int | str, pace: Pace, paused: bool = False, defers_host: bool = False) -> LiveRun:
    """A new cluster at time 0, controlled by the user. One that `defers_host` must `go_to_work` next."""
    log = ScreenLog.of(spec)
    return LiveRun(Session(spec, seed, (log,)), log, pace, paused, defers_host=defers_host)


def go_to_work(run: LiveRun) -> None:
    """Run a new cluster to the first instant at which every service is healthy and has answered a client.

    Without this, the user would watch half a minute of start-up. Going back in time still shows it. A cluster that is
    not ready by `LONGEST_START` is shown as it is then.
    """
    run.put_off_keyframes(0.3)  # They would delay the first picture, and the start is quick to replay.
    services = deque(service.name for service in run.session.spec.services)
    while run.now < LONGEST_START and not _are_ready(run, services):
        run.session.world.run_until(run.now + LOOK)  # Without the host, which takes a third longer.
        checkpoint(run.now)
    run.catch_up()


def started(spec: Spec, seed: int | str, pace: Pace) -> LiveRun:
    """A new cluster that is ready. It has no host yet, so a job can make it while another run is on the screen."""
    run = fresh(spec, seed, pace, defers_host=True)
    go_to_work(run)
    return run


def _are_ready(run: LiveRun, services: deque[str]) -> bool:
    """The first that is not stays in front, so the next call usually has to assess only that one."""
    for _ in range(len(services)):
        if not run.monitor.is_ready(services[0], run.session.spec.work(services[0]) is not None):
            return False
        services.rotate()
    return True


def staged(scenario: Scenario, seed: int | str, pace: Pace, paused: bool = False, defers_host: bool = False) -> LiveRun:
    """A new cluster on which a scenario runs."""
    scenario = scenario.under(seed)
    run = fresh(scenario.spec, seed, pace, paused, defers_host)
    run.branches.current.script = Script(run.session, scenario.lines, scenario.where, scenario.fault_schedule(seed))
    run.branches.scenario = scenario
    run.story = Scripted(run.branches.current.script)
    return run


def presented(
    scenario: Scenario, seed: int | str, pace: Pace, defers_host: bool = False, from_zero: bool = False
) -> LiveRun:
    """As `staged`, for a viewer: it waits on its description, with something to see, and stops on its result."""
    opening = Opening() if from_zero else opening_of(scenario.under(seed), seed)
    run = staged(scenario, seed, pace, paused=True, defers_host=defers_host or opening.at > 0)
    run.finale = Finale(opening)
    if opening.at and (script := run.branches.current.script):
        script.play_to(opening.at, run.session.run_until)
        run.session.run_until(opening.at)
        run.catch_up()
    return run


def go_through(run: LiveRun, recording: Recording) -> None:
    """Take a fresh run of the recording's spec and seed to the recording's end. Raises BadInput."""
    _remember(run, recording)
    run.run_to(recording.until)


def go_to_result(run: LiveRun, recording: Recording, origin: Origin | None) -> None:
    """As `go_through`, but stop on the result. A settle phase is still to come then, as in the report's figures."""
    from playground.runs.reports.on_screen.ending import Ending  # Most runs have no end, and start sooner without it.

    ending = Ending.of_recording(recording, origin)
    last = ending.recording.until
    _remember(run, recording)
    run.run_to(last if ending.recording is recording else max(0, last - 1))  # The healing comes in that very instant.
    run.finale = Finale()
    run.finale.end(ending, run.branches.current, run.now, run.monitor)


def _remember(run: LiveRun, recording: Recording) -> None:
    branch = run.branches.current
    branch.interventions = tuple(replace(intervention, reason="") for intervention in recording.interventions)
    branch.end = recording.until
    run.story = Remembered(run.session, branch)
    run.paused = True
    run.actor = "step"  # Whoever gave the saved commands, it was not the user just now.


def loaded(saved: Recording | Scenario, pace: Pace) -> LiveRun:
    """A recording or a saved session at its last moment, or any other scenario at its first. It pauses there."""
    if isinstance(saved, Recording):
        run = fresh(saved.spec, saved.seed, pace)
        end = saved.until
        _remember(run, saved)
    else:
        run = staged(saved, saved.seed, pace)
        end = _saved_at(saved)
    run.rush_to(end)
    return run


def _saved_at(scenario: Scenario) -> int:
    """The end of a scenario that has only commands at fixed times, as `save` writes it; else 0."""
    end = 0
    for line in scenario.lines:
        match line.step:
            case At(at):
                end = max(end, at)
            case Wait(duration):
                end += duration if line.number else 0  # Not the wait that a script gets after its last line.
            case _:
                return 0
    return end


def keep_branches(run: LiveRun) -> Path | None:
    """Save each branch up to its end, whichever moment is shown. Returns the file of the current one.

    A run in which the user has done nothing is not saved. Raises BadInput.
    """
    run.note_branch()
    branches = run.branches
    if not any(branch.typed if branches.scenario is not None else branch.interventions for branch in branches.all):
        return None
    paths = {branch: keep_recording(branch.recording(run.session.seed)) for branch in branches.all}
    return paths[branches.current]


def moment(run: LiveRun, at: int, branch: Branch | None = None) -> LiveRun:
    """The instant `at` of the run's branch or of another one: paused there, or still on its way. Closes `run`.

    Interventions after `at` are repeated when time continues.
    """
    run.note_branch()
    known = run.branches.keyframes.before(at, run.branches.current.interventions) if at > run.now else None
    if at > run.now and (known is None or known.at < run.now):
        run.keep()  # From an older keyframe, a long jump forwards would first show earlier times.
    run.close()
    branches = run.branches
    left = branches.current
    branch = branches.current = branch or branches.current
    # Whatever is followed is told again from its beginning.
    following = run.following if branch is left else None
    began = following.follower.began if following is not None and following.follower is not None else at + 1
    latest = began - 1 if began <= at else min(at, branch.end)
    keyframe = branches.keyframes.before(latest, branch.interventions)
    if keyframe is None:
        other = fresh(branch.spec, run.session.seed, run.pace, paused=True)
        other.session.kept = run.session.kept
    else:
        near = latest - NEAR
        other = _restored(keyframe, branch, near if NEAR < near - keyframe.at < DIRECT else keyframe.at, run.pace)
    other.branches = branches
    other.story = Remembered(other.session, branch)
    other.max_blocking_time = run.max_blocking_time
    other.watched = run.watched
    other.actor = run.actor
    other.awaited = run.awaited if branch is left and at >= run.now else {}
    other.finale = run.finale
    other.following = following.again(other.session, other.monitor) if following is not None and began <= at else None
    if keyframe is not None and other.now > keyframe.at and abs(run.now - at) < NEAR:
        other.put_off_keyframes(QUICK_REPLAY)
        if run.now < left.end and other.session.world.turns >= keyframe.turns + FEWEST_TURNS:
            other.keep()
    other.rush_to(at)
    return other


def _restored(keyframe: Keyframe, branch: Branch, at: int, pace: Pace) -> LiveRun:
    session, (log, watchers, monitor) = keyframe.restore()
    session.world.add_observer(log)
    for service, watcher in zip(session.spec.services, watchers, strict=True):
        session.world.add_observer(Watch(watcher.observe, service.name))
    monitor.follow(session)
    monitor.attach()
    play_again(session, branch.recording(session.seed), at)
    for watcher in watchers:
        session.world.remove_observer(watcher.observe)
    return LiveRun(session, log, pace, paused=True, watchers=watchers, monitor=monitor)
