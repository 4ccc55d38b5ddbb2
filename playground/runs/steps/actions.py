"""Carries out the commands of a step, and ends each fault that has a duration, as in `kill n1 for 2s`."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import nullcontext
from typing import TYPE_CHECKING

from msgspec.structs import replace

from algorithms.units import SECOND
from nodes.random_streams import RandomStream
from playground.io.errors import BadInput
from playground.runs.commands.add_and_remove_nodes import carry_out, is_shutting_down
from playground.runs.commands.standing_faults import Standing, restarting_halted
from playground.runs.steps.claims import claim
from playground.runs.steps.line import Line
from playground.runs.steps.request_outcomes import StepRequest
from playground.runs.steps.state import GRID, LONGEST_WAIT, ScriptState, Thread
from playground.session.language import parse
from playground.session.language.names import IT
from playground.session.language.requests import request_of
from playground.session.language.resolve import NoLeader, bind, resolve
from playground.session.language.steps import StepAction, StepActions
from playground.session.language.values import Ask, Command, Group, Named, OnNodes, OnPoint, Who

if TYPE_CHECKING:
    from playground.session.plugin.running import Done
    from playground.session.session import Session


def act(
    script: ScriptState,
    actions: StepActions,
    names: dict[str, Group],
    line: Line | None = None,
    origin: Line | None = None,
) -> Thread:
    """Carry out the commands in turn. Raises BadInput at one that is impossible.

    `line` is their step if it runs in sequence, and then the outcomes of its requests are checked. `origin` is their
    step if it runs beside the others, as a loop does. Random faults have neither.
    """
    is_random = line is None and origin is None
    for action in actions:
        if action.delay:
            yield script.now + action.delay
        if line is not None:
            yield from until_elected(script.session, bind(action.command, names))
            script.actions_done += 1
            script.since = script.now
            if line.is_followed:
                script.note_followed(line, action)
        try:
            with restarting_halted(script.session, script.where) if is_random else nullcontext():
                done, undo = _carry_out(script, action, names, line or origin)
        except BadInput as error:
            if line is None or not action.refused:
                raise
            claim(script, line, True, str(error))
            continue
        _remember(script, action, done, line)
        if done.nodes:
            names[IT] = done.nodes
        while is_shutting_down(script.session, done):
            yield script.now + GRID
        if undo is None:
            continue
        if line is not None and action is actions[-1]:
            # The next step waits for the fault's end, unless it has a time of its own. So the end gets a thread.
            script.undone_at = max(script.undone_at, script.now + action.lasts)
            script.begin(script.now + action.lasts, undo)
        else:
            yield script.now + action.lasts
            yield from undo


def act_if_possible(
    script: ScriptState, actions: StepActions, names: Mapping[str, Group], origin: Line | None = None
) -> Thread:
    """Carry out the commands until one is impossible. `origin` is their step, unless they are random faults."""
    try:
        yield from act(script, actions, dict(names), origin=origin)
    except BadInput as error:
        script.left_out += 1
        if origin is not None:
            text = f"a command was left out at {script.now / SECOND:.1f} s: {error}"
            script.shortfalls.note(origin.number, "left out", text)


def _carry_out(
    script: ScriptState, action: StepAction, names: Mapping[str, Group], line: Line | None
) -> tuple[Done, Thread | None]:
    """Returns what was done and, if it has a duration, the thread that takes it back."""
    session = script.session
    if not (script.follows_faults or action.lasts):
        return carry_out(session, action.command, script.where, names), None
    number = line.number if line else 0
    with script.shortfalls.watching(number) if line and session.spec.script_rules else nullcontext():
        done = carry_out(session, action.command, script.where, names)
        # The text of a fault names the nodes that its selectors have chosen.
        resolved = parse(done.text) if done.client is None else action.command
        standing = script.standing.add(resolved, session.world.names, script.now, number, bool(action.lasts))
    if not action.lasts:
        return done, None
    session.note_duration(action.lasts)
    return done, _take_back(script, standing)


def _take_back(script: ScriptState, standing: Standing) -> Thread:
    script.shortfalls.look()
    with restarting_halted(script.session, script.where):
        for command in script.standing.take_back(standing):
            script.session.do(command, script.where)
    yield from ()  # It is a thread so that it can be put off until the fault's end.


def _remember(script: ScriptState, action: StepAction, done: Done, line: Line | None) -> None:
    """Keep what the verdict on the steps needs to know of a command."""
    command = action.command
    if isinstance(command, OnNodes) and command.fault in ("kill", "restart"):
        script.killed_by_chaos |= dict.fromkeys(done.nodes, line is None and command.fault == "kill")
        if line is None:
            _excuse_open_requests(script, done.nodes)
    if line is None:
        return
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
        )
        script.asked.append(request)
    elif action.refused:
        claim(script, line, False, "it was not refused")
    if isinstance(command, OnPoint) and not command.always:
        script.awaited.append((line, done.text))


def _excuse_open_requests(script: ScriptState, killed: tuple[Who, ...]) -> None:
    """A step is not to blame if a random fault kills its client before the client has taken the request."""
    answered_at = script.session.world.answered_at
    for place, each in enumerate(script.asked):
        if Named(each.client) in killed and answered_at.get(each.request_id, script.now) == script.now:
            script.asked[place] = replace(each, is_expected=True)


def until_elected(session: Session, command: Command) -> Thread:
    """Under the rules of scripts, wait for the leader that the command names, as a person at the dashboard would."""
    world = session.world
    latest = world.now + LONGEST_WAIT
    while session.spec.script_rules and world.now < latest:
        try:
            resolve(command, world, session.spec, RandomStream(session.seed, "dry run"))
            return
        except NoLeader:
            yield world.now + GRID
        except BadInput:  # Carrying it out reports that.
            return


def until_answered(script: ScriptState, command: Command) -> Thread:
    """Under the rules of scripts, a `get` comes after the `put` above it. A change of members is not waited for."""
    if not (script.session.spec.script_rules and isinstance(command, Ask) and script.asked):
        return
    row = request_of(type(command.request))
    if row is None or row.nodes or row.picks_client:
        return
    latest = script.now + LONGEST_WAIT
    while script.now < latest and script.session.answers.outcome(script.asked[-1].request_id) is None:
        yield script.next_look(latest)
        script.session.answers.look(script.session.world)
