"""Creates the `LiveRun` that the screen shows: a new cluster, a scenario, a recording, or another moment of a run.

The simulation is deterministic, so going back in time means replaying. `run_at_moment` restores the last *keyframe* (a
saved state of the session) before the target, and repeats the *interventions* (the recorded commands) from there. A
command given in the past starts a new *branch*, an alternative history of the same cluster.

A run's *host* advances the world in short slices, so that the screen can handle keys in between. Running the world
directly is faster, and is used here for stretches that are never displayed. A thread can have only one host, so a
run must be closed before its successor starts.

A run's *story* issues the commands that the user does not type: it is `Scripted` for a scenario, and `Remembered` for a
replay. Its *finale* shows the description at the start and the result at the end. Times are virtual microseconds.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Sequence

from msgspec.structs import replace

from playground.cluster import Origin, Recording, Session, play_again
from playground.debugger.sharing import Preface, upcoming_captions
from playground.debugger.time_travel import Branch, Branches, Keyframe
from playground.io import checkpoint
from playground.model import At, Spec, Wait
from playground.narration import Opening, opening_of
from playground.scripts.files import Scenario
from playground.scripts.steps import Script
from tui.capture.log import ScreenLog
from tui.live.finale import Finale
from tui.live.keyframe_saver import FEWEST_TURNS, QUICK_REPLAY, restore
from tui.live.live import LiveRun
from tui.live.pace import Pace
from tui.live.story import Remembered, Scripted

READINESS_POLL_INTERVAL = 10_000
"""The interval at which a starting cluster is checked for readiness."""

STEP_BACK_MARGIN = 10_000
"""How far before its target a repeated step back leaves a keyframe, since more steps back are likely to follow.

The first step, a short replay and a longer jump leave no keyframe, because making one would double their duration.
"""

MAX_DIRECT_REPLAY = 2_000_000
"""The longest stretch after a keyframe that is replayed without the host, which is faster but handles no keys."""

UNSEEN_KEYFRAME_INTERVAL = 2_000_000
"""The distance between the keyframes of a branch that is simulated off the screen."""

LONGEST_START = 10_000_000
"""The time after which a starting cluster is shown even if it is not ready."""

SET_UP = 1_900_000
"""When an open-ended scenario is first shown, unless it is still shutting down a node then.

Its own steps follow a warm-up of one second, and a fault that `--set` adds comes at least a second after that.
"""

_STARTUP_KEYFRAME_DELAY = 0.15
"""Real seconds by which a new cluster's keyframes are postponed."""


def new_cluster_run(
    spec: Spec, seed: int | str, pace: Pace, paused: bool = False, defers_host: bool = False
) -> LiveRun:
    """Create a cluster at time 0 that the user controls.

    With `defers_host`, the caller must run the world directly until `LiveRun.catch_up`, as `run_until_ready` does.
    """
    log = ScreenLog.of(spec, is_archived=True)
    return LiveRun(Session(spec, seed, (log,)), log, pace, paused=paused, defers_host=defers_host)


def run_until_ready(run: LiveRun) -> None:
    """Run a new cluster until every service is healthy and has responded to a client, or until `LONGEST_START`.

    Without this, the user would watch half a minute of start-up. Going back in time still shows the start-up.
    """
    # Keyframes would delay the first frame, and the start-up is quick to replay without them.
    run.keyframe_saver.postpone(_STARTUP_KEYFRAME_DELAY)

    services = deque(service.name for service in run.session.spec.services)
    while run.now < LONGEST_START and not _poll_readiness(run, services):
        # Run the world directly, since going through the host would take a third longer.
        run.session.world.run_until(run.now + READINESS_POLL_INTERVAL)
        checkpoint(run.now)
    run.catch_up()


def ready_cluster_run(spec: Spec, seed: int | str, pace: Pace) -> LiveRun:
    """Create a cluster and run it until it is ready.

    The run has no host yet, so a background job can create it while another run is on the screen.
    """
    run = new_cluster_run(spec, seed, pace, defers_host=True)
    run_until_ready(run)
    return run


def _poll_readiness(run: LiveRun, services: deque[str]) -> bool:
    """Return whether all `services` are ready, and rotate the deque past those that are.

    The first service that is not ready is left at the front of the deque, so the next call usually checks only that.
    """
    for _ in range(len(services)):
        service = services[0]
        workload = run.session.spec.work(service)
        has_workload = workload is not None and not 0 < workload.until <= workload.start
        if not run.monitor.is_ready(service, has_workload):
            return False
        services.rotate()
    return True


def scenario_run(
    scenario: Scenario, seed: int | str, pace: Pace, paused: bool = False, defers_host: bool = False
) -> LiveRun:
    """Create a cluster at time 0 that is driven by the scenario's script."""
    scenario = scenario.drawn_for_seed(seed)
    run = new_cluster_run(scenario.spec, seed, pace, paused=paused, defers_host=defers_host)
    script = Script(run.session, scenario.lines, scenario.where, scenario.fault_schedule(seed))
    run.branches.current.script = script
    run.branches.current.upcoming = upcoming_captions(scenario)
    run.branches.scenario = scenario
    run.branches.preface = Preface.of(scenario)
    run.story = Scripted(script)
    return run


def scenario_run_for_viewer(
    scenario: Scenario, seed: int | str, pace: Pace, defers_host: bool = False, from_zero: bool = False
) -> LiveRun:
    """Create a scenario's run for a viewer. It starts paused on the scenario's description, and stops on the result.

    Unless `from_zero` is set, the run skips ahead to its opening, where there is something to see. An open-ended
    scenario neither starts paused nor stops.
    """
    has_end = not is_open_ended(scenario)
    if not has_end:
        scenario = _without_final_waits(scenario)
    opening = Opening()
    if not from_zero:
        opening = opening_of(scenario.drawn_for_seed(seed), seed) if has_end else Opening(SET_UP)
    run = scenario_run(scenario, seed, pace, paused=has_end, defers_host=defers_host or opening.at > 0)
    if has_end:
        run.finale = Finale(opening)

    script = run.branches.current.script
    if opening.at and script:
        _play_to(opening.at, script)
        nodes = run.session.world.nodes.values()
        while not has_end and run.now < LONGEST_START and any(node.up and node.is_shutting_down for node in nodes):
            _play_to(run.now + READINESS_POLL_INTERVAL, script)
        run.catch_up()
    return run


def _play_to(at: int, script: Script) -> None:
    script.play_to(at, script.session.run_until)
    script.session.run_until(at)


def is_open_ended(scenario: Scenario | None) -> bool:
    """Return whether a scenario only sets up a cluster, as the output of Kafka's tools does.

    None of its steps is a line of a file, so there is no result to stop at, and the user takes over after them.
    """
    if scenario is None or not scenario.is_script or scenario.chaos is not None:
        return False
    return not any(line.number for line in scenario.lines)


def _without_final_waits(scenario: Scenario) -> Scenario:
    lines = scenario.lines
    while lines and isinstance(lines[-1].step, Wait):
        lines = lines[:-1]
    return replace(scenario, lines=lines)


def replay_to_end(run: LiveRun, recording: Recording) -> None:
    """Replay a recording to its end, in a fresh run with the recording's spec and seed. Raises BadInput."""
    _queue_interventions(run, recording)
    run.run_to(recording.until)


def go_to_result(run: LiveRun, recording: Recording, origin: Origin | None) -> None:
    """Replay a recording as `replay_to_end` does, but stop on its result.

    If the recording ends with a recovery phase, the run stops before that phase, as the report's metrics do.
    """
    # Imported here because most runs have no end, and start sooner without this module.
    from playground.live_report import Ending

    ending = Ending.of_recording(recording, origin)
    stop_at = ending.recording.until
    has_recovery_phase = ending.recording is not recording  # `Ending` has cut that phase off.
    if has_recovery_phase:
        stop_at = max(0, stop_at - 1)  # The faults are healed at exactly `until`.

    _queue_interventions(run, recording)
    run.run_to(stop_at)
    run.finale = Finale()
    run.finale.end(ending, run.branches.current, run.now, run.monitor)


def _queue_interventions(run: LiveRun, recording: Recording) -> None:
    """Pause the run, and set it up to repeat the recording's interventions as time advances."""
    branch = run.branches.current
    branch.interventions = tuple(replace(intervention, reason="") for intervention in recording.interventions)
    branch.end = recording.until
    run.story = Remembered(run.session, branch)
    run.paused = True
    run.actor = "step"  # Do not attribute the replayed commands to the user.


def loaded(saved: Recording | Scenario, pace: Pace, branches: Branches | None = None) -> LiveRun:
    """Create a run from a saved file, and pause it. `branches` have the script and the notes of a recording.

    A recording or a saved session pauses at its last moment, and any other scenario at its first.
    """
    if isinstance(saved, Recording):
        run = new_cluster_run(saved.spec, saved.seed, pace)
        run.branches = branches or run.branches
        end = saved.until
        _queue_interventions(run, saved)
    else:
        run = scenario_run(saved, saved.seed, pace)
        end = _saved_end_time(saved)
    run.rush_to(end)
    return run


def _saved_end_time(scenario: Scenario) -> int:
    """Return the end time of a scenario that has only commands at fixed times, as `save` writes them; otherwise 0."""
    end = 0
    for line in scenario.lines:
        match line.step:
            case At(at):
                end = max(end, at)
            case Wait(duration):
                if line.number:  # The implicit wait after a script's last line has no line number.
                    end += duration
            case _:
                return 0
    return end


def branch_with_settings(run: LiveRun, settings: Sequence[str], as_decided: bool, service: str) -> Branch:
    """Add a branch that repeats the current one under other settings. Call this in a job. Raises BadInput.

    It is observed like a run on the screen, so that neither showing it nor saving it has to simulate it again.
    """
    opened: list[LiveRun] = []

    def open_session(spec: Spec, seed: int | str) -> Session:
        opened.append(new_cluster_run(spec, seed, run.pace, defers_host=True))
        return opened[0].session

    repetition = run.branches.repetition(run.session, settings, as_decided, service, open_session=open_session)
    (unseen,) = opened
    unseen.branches.current.keyframes = repetition.keyframes
    for at in range(UNSEEN_KEYFRAME_INTERVAL, repetition.end, UNSEEN_KEYFRAME_INTERVAL):
        repetition.play_to(at)
        unseen.save_keyframe()

    branch = repetition.finish()
    branch.observed = unseen.observed
    run.branches.all.append(branch)
    return branch


def run_at_moment(run: LiveRun, at: int, branch: Branch | None = None) -> LiveRun:
    """Close `run`, and return a new run at the instant `at` of `branch` (default: the current branch).

    The new run is paused at `at`, or is still on its way there if the replay is long. Interventions after `at` are
    repeated when time continues.
    """
    run.update_branch()  # Copies the latest commands into the branch, from which the new run replays them.
    if at > run.now:
        _keep_keyframe_for_jump(run, at)
    run.close()

    old_branch = run.branches.current
    branch = branch or old_branch
    run.branches.current = branch
    is_same_branch = branch is old_branch

    # Whatever the user is following step by step must be replayed from its start, so that its steps are seen again.
    following = run.following if is_same_branch else None
    if following is not None and following.follower is not None and following.follower.began <= at:
        latest_start = following.follower.began - 1
    else:
        following = None
        latest_start = min(at, branch.end)

    keyframe = run.branches.keyframes.before(latest_start, branch.interventions)
    new_run = _start_replay(run, branch, keyframe, latest_start)
    _carry_over(run, new_run, branch)
    # Responses that are still to be shown stay relevant only if the same history continues.
    new_run.requests.awaited = run.requests.awaited if is_same_branch and at >= run.now else {}
    new_run.following = None if following is None else following.again(new_run.session, new_run.monitor)

    # After a small step, more are likely to follow; see `STEP_BACK_MARGIN`. `QUICK_REPLAY` (real seconds of work) and
    # `FEWEST_TURNS` (events handled) are the usual distances between two keyframes.
    is_small_step = abs(run.now - at) < STEP_BACK_MARGIN
    if keyframe is not None and new_run.now > keyframe.at and is_small_step:
        new_run.keyframe_saver.postpone(QUICK_REPLAY)
        was_in_past = run.now < old_branch.end
        if was_in_past and new_run.session.world.turns >= keyframe.turns + FEWEST_TURNS:
            new_run.save_keyframe()

    new_run.rush_to(at)
    return new_run


def _start_replay(old_run: LiveRun, branch: Branch, keyframe: Keyframe | None, latest_start: int) -> LiveRun:
    """Return a paused run of `branch` that starts from `keyframe`, or from time 0 if that is None.

    If the stretch is neither tiny nor longer than `MAX_DIRECT_REPLAY`, the run is advanced to `STEP_BACK_MARGIN` before
    `latest_start`.
    """
    if keyframe is None:
        new_run = new_cluster_run(branch.spec, old_run.session.seed, old_run.pace, paused=True)
        new_run.session.kept = old_run.session.kept  # The data that systems keep outside the world.
        return new_run

    near_target = latest_start - STEP_BACK_MARGIN
    resume_at = near_target if STEP_BACK_MARGIN < near_target - keyframe.at < MAX_DIRECT_REPLAY else keyframe.at
    return _restore_run(keyframe, branch, resume_at, old_run.pace)


def _carry_over(old_run: LiveRun, new_run: LiveRun, branch: Branch) -> None:
    """Give `new_run` the state that does not depend on the moment shown, and a story that replays `branch`."""
    new_run.branches = old_run.branches
    new_run.story = Remembered(new_run.session, branch)
    new_run.max_blocking_time = old_run.max_blocking_time
    new_run.watched = old_run.watched
    new_run.actor = old_run.actor
    new_run.finale = old_run.finale


def _keep_keyframe_for_jump(run: LiveRun, target: int) -> None:
    """Keep a keyframe of the present before a jump forwards, unless one already lies between now and `target`.

    Starting from an older keyframe, a long jump would first show earlier times.
    """
    keyframe = run.branches.keyframes.before(target, run.branches.current.interventions)
    if keyframe is None or keyframe.at < run.now:
        run.save_keyframe()


def _restore_run(keyframe: Keyframe, branch: Branch, at: int, pace: Pace) -> LiveRun:
    """Restore a keyframe, replay `branch` up to `at` without the host, and return the result as a paused run."""
    session, log, monitor = restore(keyframe)
    play_again(session, branch.recording(session.seed), at)
    return LiveRun(session, log, pace, paused=True, monitor=monitor)
