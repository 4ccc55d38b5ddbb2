"""A kind of question, and one case of it: a picture, what is given, the question, the answer and its reason."""

from collections.abc import Callable
from typing import NamedTuple

from msgspec import Struct

from playground.teaching.practice.answers import Answer
from playground.teaching.practice.draws import Draws

MOST_ATTEMPTS = 10_000
IN_A_ROW = 3
POSITIONS = 100
"""The number of positions on a ring in a picture."""


class LogRow(NamedTuple):
    """One server's log. An entry is its term, or None in a log whose terms do not matter."""

    node: str
    entries: tuple[int | None, ...]
    remark: str = ""


class LogPicture(NamedTuple):
    """Logs below their positions. `place` is the word for a position, and `first` the number of the first one."""

    place: str
    first: int
    rows: tuple[LogRow, ...]


class Point(NamedTuple):
    """A token of the node `name`, or the key `name`, at a position from 0 to 99."""

    position: int
    name: str


class CirclePicture(NamedTuple):
    """A hash ring. The points of each group are sorted. `joining` are the tokens of a node that is not on it yet."""

    tokens: tuple[Point, ...]
    keys: tuple[Point, ...]
    joining: tuple[Point, ...] = ()


class Table(NamedTuple):
    """A row of words for each node. Each row begins with the node's name."""

    headings: tuple[str, ...]
    rows: tuple[tuple[str, ...], ...]


Picture = LogPicture | CirclePicture | Table


class Case(Struct, frozen=True, kw_only=True):
    """All that a learner sees of one question."""

    picture: Picture
    given: str
    """Every assumption on which the answer depends, and what happens."""
    question: str
    answer: Answer
    reason: str
    """Why it is so in this case: the machine's own note, where it has one."""
    rule: str
    """The rule in general."""
    source: str


class Kind(Struct, frozen=True, kw_only=True):
    """One question, with endless cases."""

    name: str
    """For the command line and for stored progress, so it never changes."""
    title: str
    pitfalls: tuple[str, ...]
    """The sorts of case, each aimed at one classic mistake. They come equally often, so they balance the answers."""
    attempt: Callable[[Draws, str], Case | None]
    """Makes a case with this pitfall. None if the machines have not reached a suitable state this time."""
    in_a_row: int = IN_A_ROW
    """So many right answers in a row rule out luck. The fewer answers there are to guess from, the more it takes."""
    lessons: tuple[str, ...] = ()
    """The lessons that teach whatever a case does not say itself, in the order of the course."""

    def pitfall(self, seed: int, number: int) -> str:
        """The pitfall of the case with this number, from 0. Each comes once before any comes again."""
        deal, place = divmod(number, len(self.pitfalls))
        return Draws(seed, self.name, "pitfalls", deal).shuffled(self.pitfalls)[place]

    def case(self, seed: int, number: int, pitfall: str = "") -> Case:
        """The case with this number, which is the same for the same arguments."""
        pitfall = pitfall or self.pitfall(seed, number)
        draws = Draws(seed, self.name, number)
        for _ in range(MOST_ATTEMPTS):
            if (case := self.attempt(draws, pitfall)) is not None:
                return case
        raise AssertionError(f"The machines reach no case of {self.name} with the pitfall {pitfall}.")
