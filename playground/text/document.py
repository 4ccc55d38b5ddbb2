"""A report as a value: a title and a list of blocks, which say what a text is and not how it looks.

`console`, `markdown` and `html` each render any document, so a block that is added to a report appears in all three.
Every text is plain, and the renderers escape it. They omit a block without content, and a section without any.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Sequence
from enum import IntEnum, StrEnum, auto
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from rich.text import Text

    from playground.text.svg import Svg


class Tone(StrEnum):
    """What a text means to the reader. Each renderer chooses its colours."""

    PLAIN = auto()
    STRONG = auto()
    DIM = auto()
    GOOD = auto()
    WARNING = auto()
    BAD = auto()
    ACTION = auto()
    """A fault or another command."""


class Wrap(IntEnum):
    """Where a long line of plain text may be broken."""

    ALWAYS = auto()
    ON_SCREEN = auto()
    """It stays whole in a file or a pipe, so that grep finds it."""
    NEVER = auto()
    """It has something to copy."""


class Paragraph(NamedTuple):
    """One or more sentences."""

    text: str
    tone: Tone = Tone.PLAIN
    wrap: Wrap = Wrap.ALWAYS
    lead: str = ""
    """Words before the text, such as the name of a check. If there are any, only they have the tone."""
    advice: str = ""
    """A last sentence with something to copy, which is never broken."""
    depth: int = 0
    """1 for a detail of the paragraph above."""
    hang: int = 2
    """The columns by which plain text indents the rest of a broken line."""

    @property
    def whole(self) -> str:
        """The lead, the text and the advice."""
        return f"{self.lead}{self.text} {self.advice}".rstrip()


class Bullets(NamedTuple):
    """A list, which is nested by the `depth` of its items. Plain text has no bullet signs."""

    items: Sequence[Paragraph]


class Legend(NamedTuple):
    """An explanation for a reader who does not know the playground. The terminal omits it."""

    text: str


class Command(NamedTuple):
    """A shell command after a label such as `repeat:`. It is never broken."""

    label: str
    command: str
    tone: Tone = Tone.PLAIN
    depth: int = 0


class Code(NamedTuple):
    """Lines whose spaces matter, such as a script or a proof in columns."""

    text: str
    depth: int = 0


type Cell = str | tuple[str, ...]
"""A text, or a value followed by its details. A narrow table puts the details on further lines."""
type Row = Sequence[Cell]


class Table(NamedTuple):
    """Rows of cells, of which the first has the headings."""

    rows: Sequence[Row]
    layout: Callable[[Table, int], Iterable[Paragraph]]
    """Fits the table into so many columns of plain text, as one paragraph for each line. `layout` has the choices."""
    numeric: Collection[int] = ()
    """The indices of the columns that are aligned to the right."""
    tones: Sequence[Tone] = ()
    """The tone of each row below the headings, if any has one."""
    has_notes: bool = False
    """Whether the last column has sentences, which belong below their row."""
    wrap: Wrap = Wrap.ALWAYS

    @property
    def texts(self) -> list[list[str]]:
        """The rows, with each cell as one text."""
        return [[cell if isinstance(cell, str) else ", ".join(cell) for cell in row] for row in self.rows]


class Drawing(NamedTuple):
    """A picture in characters, as markup, or both. A page prefers the markup, and the other formats cannot show it."""

    paint: Callable[[int], Iterable[Text]] | None = None
    """Returns the lines for a width."""
    markup: Callable[[], Svg] | None = None
    caption: str = ""
    """An explanation of the markup."""


class Section(NamedTuple):
    """Blocks under a heading. The terminal omits the heading, to save lines."""

    heading: str
    blocks: Sequence[Block]
    is_spaced: bool = True
    """Whether the terminal sets it off by empty lines."""
    is_folded: bool = False
    """Whether a page shows it only after a click."""


type Block = Paragraph | Bullets | Legend | Command | Code | Table | Drawing | Section


class Document(NamedTuple):
    """A whole report."""

    title: Paragraph
    blocks: Sequence[Block]


def bullets(texts: Iterable[str], tone: Tone = Tone.PLAIN, wrap: Wrap = Wrap.ALWAYS) -> Bullets:
    """Make a list of texts that have one tone."""
    return Bullets([Paragraph(text, tone, wrap) for text in texts])
