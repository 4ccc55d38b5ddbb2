"""Carries out the commands of a step, and ends each fault that has a duration, as in `kill n1 for 2s`.

An *action* is one command of a step, with the delay before it and the time for which it lasts. `act` carries out the
actions of a step in order. Like most functions here, it is a `Thread`: a generator that yields the virtual time at
which it wants to resume. So `yield script.now + delay` reads as "sleep for `delay`".

Actions come from three places, which differ in how strictly they are checked:

    the script's sequence   An impossible command fails its step, and the outcomes of requests are checked.
    loops and triggers      An impossible command is skipped, and the report remarks on it. An administrative command
                            that does not take effect fails its step.
    random faults           An impossible command is skipped and counted.

A chaos script runs under `spec.script_rules`, which make it wait where a person at the dashboard would: for a leader to
be elected, and for a request to be answered.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from contextlib import nullcontext
from typing import TYPE_CHECKING

from msgspec.structs import replace

from algorithms.units import SECOND
from nodes.random_streams import RandomStream
from playground import cluster
from playground.cluster import (
    WAITED,
    Delay,
    StandingFault,
    at_an_operators_pace,
    carry_out,
    is_shutting_down,
    leaving_nodes,
    moving_service,
    restarting_halted,
)
from playground.io import BadInput
from playground.language import IT, NoLeader, bind, parse, resolve_command
from playground.model import (
    Ask,
    Changes,
    Command,
    Every,
    Group,
    Line,
    Named,
    OnNodes,
    OnPoint,
    StepAction,
    StepActions,
    Who,
    is_several,
    request_of,
)
from playground.scripts.steps.claims import claim, refusal_remedy, with_remedy
from playground.scripts.steps.request_outcomes import StepRequest
from playground.scripts.steps.requested_changes import is_administrative
from playground.scripts.steps.saved_steps import is_recorded_request
from playground.scripts.steps.state import GRID, LONGEST_WAIT, ScriptState, Thread

if TYPE_CHECKING:
    from playground.cluster import Session
    from playground.system_api import Done


def act(
    script: ScriptState,
    actions: StepActions,
    names: dict[str, Group],
    line: Line | None = None,
    origin: Line | None = None,
) -> Thread:
    """Carry out the actions of a step in order. Raises BadInput at a command that is impossible.

    Pass the step as `line` if it runs in the script's sequence; the outcomes of its requests are then checked. Pass it
    as `origin` if it runs beside the sequence, as a loop does. Random faults have neither.

    `names` maps the names of `let` to their nodes. Each command that concerns nodes updates the name `it` there.
    """
    source_line = origin if line is None else line
    is_random_fault = source_line is None

    for action in actions:
        if action.delay:
            yield script.now + action.delay
        yield from _until_its_turn(script, action, source_line)
        if line is not None:
            yield from until_elected(script.session, bind(action.command, names))
            _note_progress(script, line, action)

        try:
            if is_several(action.command):
                yield from _act_several_times(script, action, names, line, source_line)
                continue
            with restarting_halted(script.session, script.where) if is_random_fault else nullcontext():
                done, undo = _carry_out(script, action, names, source_line)
        except BadInput as error:
            if line is None:
                raise
            _accept_rejection(script, line, action, error)
            continue

        _track_kills(script, action.command, done, is_in_sequence=line is not None)
        if line is not None:
            _track_outcome(script, line, action, done)
        if done.nodes:
            names[IT] = done.nodes

        while is_shutting_down(script.session, done):
            yield script.now + GRID

        if undo is None:
            continue
        ends_at = script.now + action.lasts
        if line is not None and action is actions[-1]:
            # The next step waits for the fault's end, unless it has a time of its own. So this thread must not wait
            # here, and the end gets a thread of its own.
            script.undone_at = max(script.undone_at, ends_at)
            script.begin(ends_at, undo)
        else:
            yield ends_at
            yield from undo


def act_if_possible(
    script: ScriptState, actions: StepActions, names: Mapping[str, Group], origin: Line | None = None
) -> Thread:
    """Carry out actions beside the script's sequence, and skip the rest once a command is impossible.

    `origin` is their step, or None for random faults.
    """
    if origin is None:
        script.has_random_faults = True
    try:
        yield from act(script, actions, dict(names), origin=origin)
    except BadInput as error:
        script.left_out += 1
        if origin is not None:
            text = f"a command was skipped at {script.now / SECOND:.1f} s: {error}"
            script.step_warnings.note(origin.number, "left out", text)


def _act_several_times(
    script: ScriptState, action: StepAction, names: dict[str, Group], line: Line | None, source_line: Line | None
) -> Thread:
    """Carry out a command such as `add 2 nodes`. Afterwards, `it` means all of its nodes."""
    concerned: list[Who] = []
    leaving = leaving_nodes(script.session, action.command)
    for command in at_an_operators_pace(lambda: script.session, action.command):
        if isinstance(command, int):
            yield command
            continue
        if isinstance(command, Delay):
            if source_line is not None:
                script.step_warnings.note(source_line.number, WAITED, f"the next node {command.clause}")
            continue
        done, _ = _carry_out(script, replace(action, command=command), names, source_line, leaving)
        if line is not None:
            _track_outcome(script, line, action, done)
        concerned += done.nodes
    if concerned:
        names[IT] = tuple(concerned)


# ---------------------------------------------------------------- one command


def _carry_out(
    script: ScriptState,
    action: StepAction,
    names: Mapping[str, Group],
    line: Line | None,
    leaving: Collection[str] = (),
) -> tuple[Done, Thread | None]:
    """Give one command to the session. Returns what was done and, if it has a duration, the thread that undoes it."""
    if not is_administrative(action.command):
        return _give(script, action, names, line, leaving)

    script.changes.update(script.session)
    requests = script.session.answers.requests
    earlier = len(requests)
    done, undo = _give(script, action, names, line, leaving)
    sent = list(requests)[earlier:]
    if line is None or not sent or not _must_take_effect(script, line, action.command):
        return done, undo

    if done.request_id is None and len(sent) > 1:  # An `add node` that no service takes part in can still move data.
        done = replace(done, request_id=sent[0])
    script.changes.add(sent)
    if isinstance(line.step, Every | Changes) and not action.refused:
        script.changes_beside[sent[0]] = line
    return done, undo


def _must_take_effect(script: ScriptState, line: Line, command: Command) -> bool:
    """Return whether an administrative command fails its step unless it takes effect.

    A request that was saved from a run repeats what happened there, which may be a timeout under random faults.
    """
    return not is_recorded_request(line) or bool(moving_service(script.session, command))


def _give(
    script: ScriptState, action: StepAction, names: Mapping[str, Group], line: Line | None, leaving: Collection[str]
) -> tuple[Done, Thread | None]:
    """Do the work of `_carry_out`, and keep track of the faults that are in force."""
    session = script.session
    has_duration = bool(action.lasts)
    if not script.follows_faults and not has_duration:
        return carry_out(session, action.command, script.where, names, leaving), None

    line_number = 0 if line is None else line.number
    reports_warnings = line is not None and session.spec.script_rules
    with script.step_warnings.watching(line_number) if reports_warnings else nullcontext():
        done = carry_out(session, action.command, script.where, names, leaving)
        # The recorded text of a fault names the nodes that its selectors have chosen.
        resolved = parse(done.text) if done.client is None else action.command
        standing = script.standing.add(resolved, session.world.names, script.now, line_number, is_timed=has_duration)

    if not has_duration:
        return done, None
    session.note_duration(action.lasts)
    return done, _undo(script, standing)


def _undo(script: ScriptState, standing: StandingFault) -> Thread:
    """End a fault that is in force. This never waits, but as a thread it can be put off until the fault's end."""
    script.step_warnings.look()
    with restarting_halted(script.session, script.where):
        for command in script.standing.take_back(standing):
            script.session.do(command, script.where)
    yield from ()


# ---------------------------------------------------------------- bookkeeping for the verdict on the steps


def _accept_rejection(script: ScriptState, line: Line, action: StepAction, error: BadInput) -> None:
    """Record that a command marked `refused` was rejected before it was sent. Raises BadInput if it is not marked."""
    if action.refused:
        claim(script, line, held=True, detail=str(error))
    elif isinstance(action.command, Ask):
        raise BadInput(with_remedy(str(error), refusal_remedy(line, action))) from None
    else:
        raise error


def _note_progress(script: ScriptState, line: Line, action: StepAction) -> None:
    """Record that the current step is about to give its next command."""
    script.actions_done += 1
    script.since = script.now
    if line.is_followed:
        script.note_followed(line, action)


def _track_kills(script: ScriptState, command: Command, done: Done, *, is_in_sequence: bool) -> None:
    """Record which nodes were killed from outside the sequence. No step is to blame if those refuse a request."""
    if not isinstance(command, OnNodes) or command.fault not in ("kill", "restart"):
        return

    is_killed_by_chaos = command.fault == "kill" and not is_in_sequence
    for node in done.nodes:
        script.killed_by_chaos[node] = is_killed_by_chaos
    if not is_in_sequence:
        _excuse_open_requests(script, done.nodes)


def _excuse_open_requests(script: ScriptState, killed: tuple[Who, ...]) -> None:
    """Let the open requests of killed clients fail.

    A step is not to blame if a random fault kills its client before the client has taken the request.
    """
    answered_at = script.session.world.answered_at
    for index, request in enumerate(script.asked):
        if Named(request.client) not in killed:
            continue
        was_open_until_now = answered_at.get(request.request_id, script.now) == script.now
        if was_open_until_now:
            script.asked[index] = replace(request, is_expected=True)


def _track_outcome(script: ScriptState, line: Line, action: StepAction, done: Done) -> None:
    """Record what must still come of a command in the sequence: an answer, a refusal, or the point of a `when`."""
    if done.request_id is not None:
        client = done.client or ""
        request = StepRequest(
            line=line.number,
            text=done.text,
            at=script.now,
            request_id=done.request_id,
            refused=action.refused,
            is_expected=script.killed_by_chaos.get(Named(client), False),
            client=client,
            remedy=refusal_remedy(line, action),
        )
        script.asked.append(request)
    elif action.refused:
        claim(script, line, held=False, detail="it was not rejected")

    if isinstance(action.command, OnPoint) and not action.command.always:
        script.awaited.append((line, done.text))


def excuse_pending_requests(script: ScriptState, lines: Sequence[Line]) -> None:
    """Let the requests fail that were pending when a session was saved. Its recording ends before their responses.

    Call this at the last step. The report still lists each rejection.
    """
    if not script.is_saved_session:
        return
    answers = script.session.answers
    answers.copy_outcomes_from(script.session.world)
    recorded = {line.number for line in lines if is_recorded_request(line)}
    for index, request in enumerate(script.asked):
        if request.line in recorded and answers.outcome(request.request_id) is None:
            script.asked[index] = replace(request, is_expected=True)


# ---------------------------------------------------------------- the waits of a chaos script


def _until_its_turn(script: ScriptState, action: StepAction, line: Line | None) -> Thread:
    """Delay a membership change until the service can accept it, unless its step expects a rejection.

    A random fault has no `line`, and never waits, so that it also tests the rejections. A request that was saved from a
    recording must be repeated at the same instant.
    """
    if line is None or is_recorded_request(line):
        return
    if action.refused:
        yield from cluster.until_answered(lambda: script.session, action.command)
        return
    delay = yield from cluster.until_accepted(lambda: script.session, action.command, script.undone_at)
    if delay is not None:
        script.step_warnings.note(line.number, WAITED, f"this step {delay.clause}")


def until_elected(session: Session, command: Command) -> Thread:
    """In a chaos script, wait until the leader that the command names exists, for `LONGEST_WAIT` at most."""
    world = session.world
    deadline = world.now + LONGEST_WAIT
    while session.spec.script_rules and world.now < deadline:
        try:
            # A throwaway random stream, so that this trial does not change the nodes that the command will choose.
            resolve_command(command, world, session.spec, RandomStream(session.seed, "dry run"))
            return
        except NoLeader:
            yield world.now + GRID
        except BadInput:
            # Waiting cures no other mistake. It is reported when the command is carried out.
            return


def until_answered(script: ScriptState, command: Command) -> Thread:
    """In a chaos script, wait for the answer to a request, so that a `get` comes after the `put` above it.

    It waits for `LONGEST_WAIT` at most, and not at all for a change of membership.
    """
    if not script.session.spec.script_rules:
        return
    if not isinstance(command, Ask) or not script.asked:
        return
    form = request_of(type(command.request))
    if form is None or form.nodes or form.picks_client:
        return

    deadline = script.now + LONGEST_WAIT
    while script.now < deadline and script.session.answers.outcome(script.asked[-1].request_id) is None:
        yield script.next_look(deadline)
        script.session.answers.copy_outcomes_from(script.session.world)
