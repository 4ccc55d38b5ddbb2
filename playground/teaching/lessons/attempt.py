"""What one reader has done in one lesson, and what it is worth.

The moves are complete: played again, they give the same marks, which is how `grading` verifies a score.
"""

from hashlib import blake2b
from typing import Annotated, Literal

import msgspec
from msgspec import UNSET, Meta, Struct, UnsetType, field

from nodes.world import World
from playground.io import RELEASE_0BE8155, BadInput, Release, this_release
from playground.migrations import migrate_step
from playground.teaching.lessons.lesson import Goal, Lesson
from playground.teaching.lessons.prediction import NO_IDEA

VERSION = 3
"""The version of the format of a record. Those of version 1 name neither their version nor their release.

Version 3 has added the moves `restore` and `explain`.
"""

GOAL_POINTS = 3
"""A question is worth one point. Each hint costs one, but a goal that the reader has reached keeps at least one."""

Verb = Literal["next", "answer", "hint", "solution", "page", "command", "step", "submit", "restore", "explain"]
Natural = Annotated[int, Meta(ge=0)]


class Move(Struct, frozen=True, array_like=True):
    """Something that the reader did on a `page` (from 0) when the cluster's clock showed `at`, microseconds."""

    page: Natural

    at: Natural
    verb: Verb
    text: str = ""


class Mark(Struct, omit_defaults=True):
    """The result of one page. The first bet counts, and the first way to a goal."""

    answer: str = ""
    right: bool | None = None
    """None until the bet is decided."""
    hints: int = 0
    shown: bool = False
    """Whether the lesson has reached the goal for the reader."""
    reached: bool = False
    faults: int = 0
    numbers: tuple[str, ...] = ()
    """The values with which the goal's numbers were reached."""

    @property
    def is_answered(self) -> bool:
        """Whether the reader has placed a bet other than "I don't know"."""
        return self.answer not in ("", NO_IDEA)

    @property
    def points(self) -> int:
        return max(1, GOAL_POINTS - self.hints) if self.reached else int(bool(self.right))


class Score(Struct, frozen=True):
    """The sums over a lesson; `most` is the number of points that there are."""

    points: int
    most: int
    right: int
    questions: int
    reached: int
    goals: int
    hints: int
    shown: int


class Attempt(Struct):
    """`page` (from 0) and `until` (microseconds) are where the reader is; `seconds` is real time."""

    lesson: str
    edition: str
    page: Natural = 0
    furthest: Natural = 0
    until: Natural = 0
    done: bool = False
    seconds: float = 0.0
    marks: dict[int, Mark] = field(default_factory=dict)
    moves: list[Move] = field(default_factory=list)
    version: int = VERSION
    releases: list[Release] = field(default_factory=list)
    """The releases in which the moves were made. An attempt that is resumed after an upgrade has several."""
    bugs: list[str] = field(default_factory=list)
    """The bugs that the lesson had planted meanwhile."""
    checkpoints: dict[int, str] = field(default_factory=dict)
    """By the place of a move: the `state_digest` just before it."""
    ending: str = ""
    """The `state_digest` at `until`."""
    learner: str | UnsetType = UNSET
    """The name that the learner has put on a record."""

    def note(self, move: Move, world: World, bug: str) -> None:
        """Add a move that is about to be made in this world, which has the planted `bug`."""
        self.version = VERSION
        if move.verb == "restore":  # The world may have free play in it, which a replay leaves out.
            self.checkpoints[len(self.moves)] = self.ending
        elif move.verb != "page":  # It leaves its cluster, which a resumed attempt does not even have.
            self.checkpoints[len(self.moves)] = state_digest(world)
        self.moves.append(move)
        self.reach(world)
        if (release := this_release()) not in self.releases:
            self.releases.append(release)
        if bug and bug not in self.bugs:
            self.bugs.append(bug)

    def reach(self, world: World) -> None:
        """Let the attempt end at this world's present."""
        self.until = world.now
        self.ending = state_digest(world)

    def mark(self, page: int) -> Mark:
        """The mark of a page, to be filled in."""
        return self.marks.setdefault(page, Mark())

    def score(self, lesson: Lesson) -> Score:
        """The sums so far."""
        marks = self.marks.values()
        questions = sum(page.question is not None for page in lesson.pages)
        goals = sum(isinstance(page.task, Goal) for page in lesson.pages)
        return Score(
            points=sum(mark.points for mark in marks),
            most=questions + GOAL_POINTS * goals,
            right=sum(bool(mark.right) for mark in marks),
            questions=questions,
            reached=sum(mark.reached for mark in marks),
            goals=goals,
            hints=sum(mark.hints for mark in marks),
            shown=sum(mark.shown for mark in marks),
        )


def state_digest(world: World) -> str:
    """A digest of a world's counts, which soon differ between two runs. It needs no observer, unlike a history's."""
    counts = f"{world.now} {world.turns} {world.messages} {world.syncs}"
    return blake2b(counts.encode(), digest_size=4).hexdigest()


class _Versioned(Struct):
    version: int = 1


def read_attempt(text: str, where: str) -> Attempt:
    """A record of any release so far, in today's form. Raises BadInput for a newer one, and msgspec.DecodeError."""
    version = msgspec.json.decode(text, type=_Versioned).version
    if version > VERSION:
        sentence = f"it has version {version} of the format, and this playground reads up to {VERSION}"
        raise BadInput(f"{where} was saved by a newer playground: {sentence}")
    attempt = msgspec.json.decode(text, type=Attempt)
    if version < 2:
        attempt.version = VERSION
        attempt.releases = [RELEASE_0BE8155]
    for place, move in enumerate(attempt.moves):
        if move.verb == "step":
            attempt.moves[place] = msgspec.structs.replace(move, text=migrate_step(move.text))
    return attempt
