"""Removes the questions that a saved script cannot answer, because it is missing a `let` that they use."""

from playground.io import BadInput
from playground.scripts.files import commentary_of, script_scenario
from playground.teaching.walkthroughs.questions import place_of, question_parser


def without_unanswerable_questions(script: str) -> tuple[str, int]:
    """Return the script without each question that `learn` would reject, and their number. Captions keep their text."""
    captions = commentary_of(script).captions
    if not any(caption.question for caption in captions):
        return script, 0
    scenario = script_scenario(script, "the saved script", "save")
    parse = question_parser(captions, scenario, place_of(scenario))

    rejected = []
    for caption in captions:
        if not caption.question:
            continue
        try:
            parse(caption)
        except BadInput:
            rejected.append(caption)

    removed_lines = {number for caption in rejected for number, _ in caption.question}
    lines = (line for number, line in enumerate(script.split("\n"), 1) if number not in removed_lines)
    return "\n".join(lines), len(rejected)
