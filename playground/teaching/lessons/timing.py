"""Finds the goals whose point is a race. There the reader lets time pass, since a whole reaction would be too long."""

from contextlib import closing

from msgspec.structs import replace

from playground.io import BadInput
from playground.model import Let, Line, commands_in
from playground.teaching.lessons.lesson import Goal, Lesson
from playground.teaching.lessons.reaction import ReactionWatch
from playground.teaching.lessons.scene import Scene, scene_at


def is_race(lesson: Lesson, page: int, goal: Goal) -> bool:
    """Whether the goal's solution fails when a reaction after each command replaces its waits.

    A trial decides that. A bug hunt is a race unless it asks for the trial: with longer waits, its check may fail for
    another reason than the bug. The caller's scene has planted the bug.
    """
    setup = lesson.setup_of(page)
    if setup.bug and goal.faults is not None and not goal.allows_auto_time:
        return True
    lines = _acting(goal)
    if len(lines) < 2:
        return False
    with closing(scene_at(lesson, page, replace(setup, bug=""))) as scene:
        scene.watch(goal)
        try:
            return not any(_reaches_goal(scene, line) for line in lines)
        except BadInput:  # What the command names, such as a candidate, is gone by then.
            return True


def without_waits(goal: Goal) -> Goal:
    """A goal that is no race, with its solution as the reader types it. A lone command was not tried that way."""
    lines = _acting(goal)
    return goal if len(lines) < 2 else replace(goal, solution=lines)


def _acting(goal: Goal) -> tuple[Line, ...]:
    return tuple(line for line in goal.solution if isinstance(line.step, Let) or any(commands_in(line.step)))


def _reaches_goal(scene: Scene, line: Line) -> bool:
    scene.reaction = None if isinstance(line.step, Let) else ReactionWatch(scene.session)
    scene.start((line,))
    while scene.is_busy and (at := scene.wants_at) is not None:
        scene.session.run_until(at)
        scene.look_if_due()
    return scene.is_reached
