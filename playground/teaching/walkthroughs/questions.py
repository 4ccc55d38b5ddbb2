"""Reads the question of a caption, with the parser of the lessons' `predict` block."""

from playground.io import brief
from playground.language import names_of
from playground.scripts.files import Comment, Scenario, names_after
from playground.teaching.lessons import Block, Place, Predict, Written, predict

KIND = "predict"


def place_of(scenario: Scenario) -> Place:
    """Return the script's name for errors, and the names that its questions may use."""
    names = names_of(scenario.spec)
    for line in scenario.lines:
        names = names_after(line.step, names, scenario.spec)
    return Place(scenario.where, names)


def question_of(comment: Comment, place: Place) -> Predict | None:
    """Parse a caption's question, if it has one. Raises BadInput with the line of the error."""
    if not comment.question:
        return None
    (first_line, opening), *lines = comment.question
    kind = opening.strip("` ")
    if kind.lower() != KIND:
        raise place.wrong(first_line, f'unknown block "{brief(kind)}"; a question in a script starts with ```{KIND}')
    if not lines or lines[-1][1].strip("` "):
        raise place.wrong(first_line, 'this question is never closed; end its comment lines with "# ```"')

    written = tuple(Written(number, text.strip(), is_indented=text.startswith(" ")) for number, text in lines[:-1])
    return predict(Block(first_line, KIND, written, source=""), place)
