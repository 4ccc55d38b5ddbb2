"""Reads the questions of a script's captions, with the parser of the lessons' `predict` block."""

from bisect import bisect_right
from collections.abc import Callable, Sequence
from functools import partial
from math import inf

from playground.io import brief
from playground.model import Condition, Expect, Let, Show
from playground.scripts.conditions import ConditionValidator
from playground.scripts.files import Comment, Scenario, names_at_end
from playground.teaching.lessons import Block, Place, Predict, Written, predict

KIND = "predict"


def place_of(scenario: Scenario) -> Place:
    """Return the script's name for errors, and the names that its steps define."""
    return Place(scenario.where, names_at_end((line.step for line in scenario.lines), scenario.spec))


def questions_of(captions: Sequence[Comment], scenario: Scenario, place: Place) -> dict[int, Predict]:
    """Parse and validate the questions, by the lines of their captions. Raises BadInput with the line of an error."""
    parse = question_parser(captions, scenario, place)
    return {caption.line: parse(caption) for caption in captions if caption.question}


def question_parser(captions: Sequence[Comment], scenario: Scenario, place: Place) -> Callable[[Comment], Predict]:
    """Return a function that parses and validates the question of one of the captions, or raises BadInput."""
    validator = ConditionValidator(scenario.spec, [line.step for line in scenario.lines])
    defined_at = {line.step.name: line.number for line in reversed(scenario.lines) if isinstance(line.step, Let)}
    acting_lines = [
        line.number for line in scenario.lines if line.number and not isinstance(line.step, Let | Expect | Show)
    ]
    caption_lines = [caption.line for caption in captions]

    def validate(condition: Condition, answered_at: float) -> str:
        defined = [name for name in place.names.nodes if defined_at.get(name, 0) < answered_at]
        error = validator.error_in(condition, defined)
        if error and not validator.error_in(condition, place.names.nodes):
            return f'{error}; move its "let" above line {answered_at}, where the question is answered'
        return error

    def parse(caption: Comment) -> Predict:
        answered_at = _first_below(_first_below(caption.line, acting_lines), caption_lines)
        return predict(_block_of(caption, place), place, partial(validate, answered_at=answered_at))

    return parse


def _first_below(line: float, lines: Sequence[int]) -> float:
    """Return the first of the sorted `lines` that follows a line, or infinity for the end of the script."""
    index = bisect_right(lines, line)
    return lines[index] if index < len(lines) else inf


def _block_of(caption: Comment, place: Place) -> Block:
    (first_line, opening), *lines = caption.question
    kind = opening.strip("`").strip()
    if kind.lower() != KIND:
        raise place.wrong(first_line, f'unknown block "{brief(kind)}"; a question in a script starts with ```{KIND}')
    if not lines or lines[-1][1].strip("` "):
        raise place.wrong(first_line, 'this question is never closed; end its comment lines with "# ```"')

    written = tuple(Written(number, text.strip(), is_indented=text.startswith(" ")) for number, text in lines[:-1])
    return Block(first_line, KIND, written, source="")
