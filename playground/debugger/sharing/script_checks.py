"""Carries the steps that only read the cluster, such as `expect` and `show`, into a script that is saved from a run.

A recording has only commands. So each such step is placed where its script reaches it: at an instant, and after a
number of commands.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import NamedTuple

from playground.cluster import Intervention, Recording, Session
from playground.debugger.time_travel import Caption
from playground.io import BadInput
from playground.language import write_step
from playground.model import Expect, ExpectFor, Let, Line, Show, Sometimes, WaitUntil
from playground.scripts.conditions import asks_for_figures
from playground.scripts.files import Scenario, commentary_of
from playground.scripts.steps import Script


class PlacedStep(NamedTuple):
    """A step with its instant (us), the number of commands before it, and the time that it takes (us)."""

    at: int
    commands: int
    line: Line
    text: str
    duration: int = 0


def checks_in(scenario: Scenario) -> list[Line]:
    """Return the steps that check or report something, and the `let` steps if a question may use their names."""
    kinds: tuple[type, ...] = (Expect, ExpectFor, WaitUntil, Sometimes, Show)
    if _has_questions(scenario):
        kinds += (Let,)
    return [line for line in scenario.lines if isinstance(line.step, kinds)]


def depends_on_whole_run(scenario: Scenario) -> bool:
    """Return whether a script has checks or questions, whose results change if it is cut short or extended."""
    return bool(checks_in(scenario)) or _has_questions(scenario)


def _has_questions(scenario: Scenario) -> bool:
    return any(comment.question for comment in commentary_of(scenario.script_text).captions)


def script_along(scenario: Scenario, run: Recording, stops_after_steps: bool = False) -> tuple[Script, dict[int, str]]:
    """Play a script up to the end of a recording, and add the recorded commands that its steps do not give.

    Also return those commands by their indexes. They came from the user, or from options such as `--profile`. With
    `stops_after_steps`, the rest of the recording is not simulated once the script's last step has been executed.
    """
    session = Session(run.spec, run.seed)
    script = Script(session, scenario.lines, scenario.where, scenario.fault_schedule(run.seed))
    added: dict[int, str] = {}
    for index, command in enumerate(run.interventions):
        script.play_to(command.at, session.run_until)
        if stops_after_steps and script.has_ended:
            return script, added
        session.run_until(command.at)
        if len(session.interventions) == index:
            added[index] = command.text
            with suppress(BadInput):
                session.repeat(command, "save")
    script.play_to(run.until, session.run_until)
    if not (stops_after_steps and script.has_ended):
        session.run_until(run.until)
    return script, added


def placed_steps(scenario: Scenario, script: Script, run: Recording, notes: Sequence[Caption]) -> list[PlacedStep]:
    """Place the checks of a script that has ended, and the `let` steps that they may need, in a recording.

    A step is omitted if the recording ends or differs before it, or if it takes time in which something else happens.
    """
    commands = script.session.interventions
    closing = _closing_lines(scenario.lines)
    placed = []
    for step in _steps_of(scenario, script):
        end = step.at + step.duration
        later_commands = run.interventions[step.commands :]
        has_same_past = history_of(commands[: step.commands]) == history_of(run.interventions[: step.commands])
        if not has_same_past or end > run.until or any(command.at < end for command in later_commands):
            continue
        if any(step.at < note.at < end for note in notes):
            continue
        if step.line in closing:  # It covers the whole run, and is evaluated again after the settle phase.
            step = step._replace(at=run.until, commands=len(run.interventions))
        placed.append(step)
    checks = {line.number for line in checks_in(scenario)}
    has_checks = any(step.line.number in checks for step in placed)
    return placed if has_checks else []


def history_of(commands: Sequence[Intervention]) -> list[tuple[int, str]]:
    """Return what must be equal for two runs of one cluster to be the same."""
    return [(command.at, command.text) for command in commands]


def in_order(scenario: Scenario, notes: Sequence[Caption], steps: Sequence[PlacedStep]) -> list[Caption | PlacedStep]:
    """Merge notes and steps. At one position, they keep the order of the script, and the user's own notes come last."""
    captions = commentary_of(scenario.script_text).captions
    lines = {(comment.text, comment.markup): comment.line for comment in captions}
    after_all = len(scenario.script_text)

    def position(item: Caption | PlacedStep) -> tuple[int, int, int]:
        line = item.line.number if isinstance(item, PlacedStep) else lines.get((item.text, item.markup), after_all)
        return item.at, item.commands, line

    return sorted([*notes, *steps], key=position)


def _closing_lines(lines: Sequence[Line]) -> list[Line]:
    """Return the steps about metrics that no command and no wait of the user follows."""
    closing = []
    for line in reversed(lines):
        if isinstance(line.step, Expect | Show):
            if asks_for_figures(line.step):
                closing.append(line)
        elif line.number:
            break
    return closing


def _steps_of(scenario: Scenario, script: Script) -> Iterator[PlacedStep]:
    for index, line in enumerate(scenario.lines):
        start = script.starts[index]
        ended_at = script.ended_at[index]
        match line.step:
            case Expect() | ExpectFor() | Sometimes() | Show():
                yield PlacedStep(start.at, start.commands, line, write_step(line.step), ended_at - start.at)
            case WaitUntil(condition):  # The times of the commands include the wait, so only its check remains.
                commands = script.session.interventions[start.commands :]
                given_meanwhile = sum(command.at < ended_at for command in commands)
                yield PlacedStep(ended_at, start.commands + given_meanwhile, line, write_step(Expect(condition)))
            case Let(name):  # A selector such as `any` may now choose another node, so the step names the node.
                for reading in script.readings:
                    if reading.line is line:
                        (node,) = reading.names[name]
                        yield PlacedStep(start.at, start.commands, line, write_step(Let(name, node)))
