"""After the two hours, a goal's commands are its first hint, because their list would give many solutions away."""

from playground.teaching.first_steps import DEEPER, HUNTS
from playground.teaching.lessons.lesson import Goal, Lesson


def has_free_hint(lesson: Lesson, goal: Goal) -> bool:
    """Whether the goal lists its commands only on request. Asking costs no point, and is no move of a record."""
    return lesson.is_trusted and lesson.name in (*DEEPER, *HUNTS) and goal.exercise is None
