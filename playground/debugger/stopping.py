"""`--pdb`: repeats a run with the user's code, and stops in Python's debugger at one of its steps."""

import re
from collections.abc import Sequence
from contextlib import suppress
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import Note, Received, Send
from algorithms.units import SECOND
from nodes.observation import Observation, Turn
from playground.checks import Finding
from playground.cluster import Recording, Session, Stop, play_again, replay, with_breakpoints
from playground.config import hosting, is_hosted
from playground.io import BadInput, brief, tell
from playground.runner import Run
from playground.scripts.files import Scenario
from playground.system_api import system_of

SEEDS = range(1, 21)
"""The seeds under which a breakpoint is looked for."""
TIME = re.compile(r"(?:([\w-]+)@)?(\d{1,9}(?:\.\d{1,6})?) ?s?")


class Step(NamedTuple):
    """A turn of the user's code. In a numbered story it has a `number`, and `text` is its line there."""

    at: int
    node: str
    message_type: str = ""
    number: int = 0
    text: str = ""


def stop_in_story(recording: Recording, steps: Sequence[Step], asked: str) -> None:
    """Stop at the step with the number `asked`, or else at the last. `steps` are those in which a server acts.

    Raises BadInput.
    """
    chosen = next((step for step in steps if str(step.number) == asked), None) if asked else [Step(0, ""), *steps][-1]
    if chosen is None:
        numbers = ", ".join(str(step.number) for step in steps[-20:])
        raise BadInput(f'--pdb takes a step in which your code runs, such as {numbers}; not "{brief(asked)}"')
    chosen = chosen if chosen.node else Step(0, recording.spec.nodes[0])  # It fails while it starts.
    _repeat(recording, chosen, {step.at: f", step {step.number}: {step.text}" for step in steps})


def stop_in_run(recording: Recording, finding: Finding | None, asked: str) -> None:
    """Stop at the first turn from the time `asked` on, such as `1.25` or `n2@1.25`, or else at the last one before the
    finding. Raises BadInput."""
    steps = _steps_of(recording)
    if not asked:
        end = recording.until if finding is None or finding.at is None or finding.lasting else finding.at
        earlier = [step for step in steps if step.at <= end]
        chosen = [step for step in earlier if finding is not None and step.node in finding.nodes] or earlier
        del chosen[:-1]
    elif found := TIME.fullmatch(asked):
        start = round(float(found[2]) * SECOND)
        chosen = [step for step in steps if step.at >= start and found[1] in (None, step.node)]
    else:
        raise BadInput(f'here --pdb takes a time in seconds, like 1.25 or n2@1.25, not "{brief(asked)}"')
    if not chosen:
        raise BadInput(f"your code does nothing {f'from {asked} on' if asked else 'in this run'}, so --pdb cannot stop")
    _repeat(recording, chosen[0], {})


def stop_at_breakpoints(scenario: Scenario) -> None:
    """Where nothing has failed: run one seed after another until one reaches a `breakpoint()`."""
    with with_breakpoints() as visit, suppress(KeyboardInterrupt):
        for seed in SEEDS:
            with Run.guarded(scenario, seed) as run:
                run.finish()
            if visit.has_stopped:
                return
        tell(f"None of {len(SEEDS)} runs has reached a breakpoint.")


def _steps_of(recording: Recording) -> list[Step]:
    """The turns in which the user's code has sent or printed something."""
    spec = recording.spec
    steps = list[Step]()
    programs = {service.name for service in spec.services if system_of(service.kind).user_code.programs(service)}
    hosted = {service.name for service in spec.services if is_hosted(replace(spec, services=(service,)))}

    def observe(turn: Observation) -> None:
        if type(turn) is Turn and (turn.service in programs or (turn.service in hosted and turn.node in spec.nodes)):
            message_type = getattr(turn.event.message, "type_name", "") if type(turn.event) is Received else ""
            if message_type or any(type(effect) in (Send, Note) for effect in turn.effects):
                steps.append(Step(turn.at, turn.node, message_type))

    replay(recording, observers=(observe,))
    return steps


def _repeat(recording: Recording, step: Step, headings: dict[int, str]) -> None:
    if is_hosted(recording.spec):
        recording = replace(recording, spec=hosting().without_transcript(recording.spec))
        if not hosting().simulated_node(recording.spec):
            raise BadInput("--pdb needs a class, or a program in Python that runs in simulated time")
    stop = Stop(step.node, step.message_type)
    with with_breakpoints(headings) as visit, suppress(KeyboardInterrupt):
        visit.stop = None if step.at else stop
        session = Session(recording.spec, recording.seed)
        if step.at:
            play_again(session, recording, step.at - 1)
            visit.stop = stop
        play_again(session, recording)
        tell("The run is over." if visit.has_stopped else f"No line of your code has run on {step.node} from then on.")
