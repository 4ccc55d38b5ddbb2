"""Removes the questions that a saved script cannot answer, because it is missing a `let` that they use."""

from playground.io import BadInput
from playground.scripts.files import commentary_of, script_scenario
from playground.teaching.walkthroughs.questions import place_of, questions_of


def without_unanswerable_questions(script: str) -> tuple[str, int]:
    """Return the script without each question that `learn` would reject, and their number. Captions keep their text."""
    captions = commentary_of(script).captions
    if not any(caption.question for caption in captions):
        return script, 0
    scenario = script_scenario(script, "the saved script", "save")
    place = place_of(scenario)

    rejected = []
    for asking in captions:
        if not asking.question:
            continue
        with_one_question = [caption if caption is asking else caption._replace(question=()) for caption in captions]
        try:
            questions_of(with_one_question, scenario, place)
        except BadInput:
            rejected.append(asking)

    removed_lines = {number for caption in rejected for number, _ in caption.question}
    lines = (line for number, line in enumerate(script.split("\n"), 1) if number not in removed_lines)
    return "\n".join(lines), len(rejected)
