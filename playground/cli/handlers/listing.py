"""What `playground list WORD` prints on a terminal. A pipe gets only the scenarios, which scripts go on to run."""

from collections.abc import Sequence

from playground.io import BadInput
from playground.scripts.files import scenario_list
from playground.teaching.lessons import Course, not_covered

MOST_LESSONS = 5
KINDS = ("all", "scenarios", "example", "examples")
"""Words that ask for a kind of scenario, and are no topic."""


def with_lessons(words: Sequence[str]) -> str:
    """The scenarios that match the words, and the lessons on them. Raises BadInput if there are neither."""
    topic = " ".join(words)
    if not topic or topic.casefold() in KINDS:
        return scenario_list(False, words)
    covers = [hit.key for hit in Course().search(topic) if hit.is_on_topic][:MOST_LESSONS]
    if not covers:
        return _without_lessons(words, not_covered(topic))
    width = max(len(cover.name) for cover in covers)
    rows = [f"  {cover.name:<{width}}  {cover.title}" for cover in covers]
    lessons = "\n".join(("lessons", *rows, "", f"Take one:       playground learn {covers[0].name}"))
    try:
        return f"{scenario_list(False, words)}\n\n{lessons}"
    except BadInput:  # No scenario matches.
        return lessons


def _without_lessons(words: Sequence[str], reason: str) -> str:
    """Return the scenarios that match the words, and the reason why no lesson does. Raises BadInput without any."""
    try:
        return f"{scenario_list(False, words)}\n\nNote: {reason}."
    except BadInput as error:
        raise BadInput(f"{reason}, and {error}") from None
