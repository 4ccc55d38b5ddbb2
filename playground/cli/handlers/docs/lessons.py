"""Lists the lessons of the built-in course for the manual. On the website, `docs/hooks.py` replaces this list."""

from playground.cli.handlers.docs.command_line import Table
from playground.teaching import SECTIONS
from playground.teaching.lessons import ENGLISH, Course, Phrases


def course_tables(table: Table) -> str:
    """Return a heading for each section of the course, with its lessons' names and English titles in a `table`."""
    titles = {cover.name: cover.title for cover in Course().covers}
    phrases = Phrases(ENGLISH)
    parts = []
    for heading_id, names in SECTIONS.items():
        rows = [(f"`{name}`", titles[name]) for name in names]
        parts.append(f"### {phrases(heading_id)}\n")
        parts.append(table(("lesson", "title"), rows))
    return "\n".join(parts)
