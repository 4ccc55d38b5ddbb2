"""Lessons, which a reader plays, and questions for practice.

Start with `lessons`: texts with questions that a cluster answers. `walkthroughs` turns a chaos script into a lesson.
`practice` asks about fresh cases, and `first_steps` says what a newcomer is offered first. Nothing here knows the
screen. The labs are in `playground.labs`.
"""

# mypy: implicit-reexport
lazy from . import lessons, practice, walkthroughs
lazy from .first_steps import FIRST_STEPS, SECOND_HOUR, SECTIONS, UNLISTED, WHOLE_COURSE
lazy from .topics import WORD, Document, TopicIndex, keywords
