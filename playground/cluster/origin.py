"""The *record* in a recording: which release saved the run, and what happened in it.

It holds only text and numbers, so it can be shown without the simulator, whatever has become of the run's recipe.
"""

import zlib
from base64 import b64decode, b64encode
from collections.abc import Sequence
from typing import Annotated, Literal

from msgspec import Meta, Struct
from msgspec.structs import replace

from playground.io import MB, Release, unpack
from playground.language import parse_condition
from playground.model import Condition

MOST_KEPT = 8 * MB
"""Bytes that a recording keeps of each of the history, the event log and the report, before compression."""
MOST_CHECKPOINTS = 64
CHECKPOINTS_OF_A_LINE = 8
PREFIX = 12
"""Hexadecimal digits of a checkpoint's digest."""

Natural = Annotated[int, Meta(ge=0, le=(1 << 63) - 1)]
Instant = Annotated[int, Meta(ge=-(1 << 63), le=(1 << 63) - 1)]
"""It is negative during a head start."""
Verdict = Literal["", "pass", "fail", "undecided"]


class Checkpoint(Struct, frozen=True, array_like=True):
    """The beginning of the digest of the first `count` observations, the last of which was at `at` (us)."""

    count: Natural
    at: Instant
    digest: Annotated[str, Meta(pattern="^[0-9a-f]{8,64}$")]


class SavedCheck(Struct, frozen=True):
    """A check that did not hold, or that failed because it held. The fields are those of the JSON report."""

    name: str
    verdict: Literal["pass", "fail", "unknown"]
    held: bool | None
    expected: Literal["pass", "fail", "either"]
    detail: str
    at: Instant | None = None


class SavedNote(Struct, frozen=True, omit_defaults=True):
    """A note of the user or a caption of a script, with its instant (us) and the number of commands before it."""

    at: Instant
    commands: Natural
    text: str
    markup: tuple[str, ...] = ()
    """The comment lines with its question and its directives."""


class SavedScript(Struct, frozen=True, omit_defaults=True):
    """The chaos script that a run was made from, as its author wrote it. A replay needs only the recipe."""

    text: str
    settings: tuple[str, ...] = ()
    """All its settings, if options such as `--set` have changed them."""
    may_fail: tuple[str, ...] = ()
    """The checks that it or those options allow to fail."""
    left_at: Instant | None = None
    """The instant from which the run did not follow its steps, because the user started a branch."""


class PackedLines(Struct, frozen=True):
    """JSON lines, compressed. `omitted` lines did not fit into `MOST_KEPT`."""

    zlib: str
    omitted: Natural = 0

    @classmethod
    def of(cls, lines: Sequence[bytes], wanted: int = 0) -> PackedLines:
        """As many successive lines as fit, around the one at the place `wanted`. Each has its line ending."""
        kept = range_that_fits([len(line) for line in lines], wanted)
        return cls(b64encode(zlib.compress(b"".join(lines[kept.start : kept.stop]))).decode(), len(lines) - len(kept))

    def content(self, what: str) -> bytes:
        """The lines. Raises BadInput, in which they are called `what`."""
        return unpack(lambda: b64decode(self.zlib), MOST_KEPT, what)


def range_that_fits(sizes: Sequence[int], wanted: int) -> range:
    """Return the places of as many successive items as fit into `MOST_KEPT`, around the place `wanted`."""
    first = wanted
    last = wanted
    room = MOST_KEPT // 2
    while first > 0 and sizes[first - 1] <= room:
        first -= 1
        room -= sizes[first]
    room += MOST_KEPT // 2
    while last < len(sizes) and sizes[last] <= room:
        room -= sizes[last]
        last += 1
    while first > 0 and sizes[first - 1] <= room:
        first -= 1
        room -= sizes[first]
    return range(first, last)


class Accepted(Struct, frozen=True, omit_defaults=True):
    """The failures that a run's scenario accepts: the checks that may fail, and the conditions that it requires."""

    may_fail: tuple[str, ...] = ()
    conditions: tuple[str, ...] = ()

    def parsed_conditions(self) -> tuple[Condition, ...]:
        """Parse the conditions. Raises BadInput."""
        return tuple(parse_condition(text, "the recording") for text in self.conditions)


class Origin(Struct, frozen=True, omit_defaults=True):
    """Only `release` is always there: files of 0.1.0 have nothing else, nor has a run whose cluster did not boot.

    The last of the `checkpoints` is the end of the run, with the whole digest.
    """

    release: Release
    verdict: Verdict = ""
    checks: tuple[SavedCheck, ...] = ()
    checkpoints: Annotated[tuple[Checkpoint, ...], Meta(max_length=1_000)] = ()
    history: PackedLines | None = None
    events: PackedLines | None = None
    files: dict[str, str] = {}
    """By the path of each file of the run's programs: a hash of it."""
    libraries: dict[str, str] = {}
    """By the name of each library that they need: its version."""
    story: PackedLines | None = None
    """Of a run that the search of a user's nodes has found: one line, which `experiments.stored_story` reads."""
    recipe: str = ""
    """Of a failure in a user's code: how to try it again after an edit. `usercode.testing.recipe` reads it."""
    settles_from: Natural | None = None
    """If the run has a settle phase: how many commands came before it. A report's figures end there."""
    report: PackedLines | None = None
    """One line: the report that `playground run --json` writes."""
    notes: tuple[SavedNote, ...] = ()
    script: SavedScript | None = None
    unchecked: Accepted | None = None
    """Set if the verdict is that of the dashboard's live checks. It has what the final checks of a replay need."""

    @property
    def digest(self) -> str:
        """The digest of the whole run; empty if it is not known."""
        return self.checkpoints[-1].digest if self.checkpoints else ""

    def short(self) -> Origin:
        """The part that a share line has room for."""
        step = -(-len(self.checkpoints) // CHECKPOINTS_OF_A_LINE) or 1
        checkpoints = self.checkpoints[::-step][::-1]
        return replace(self, checkpoints=checkpoints, history=None, events=None, story=None, recipe="", report=None)
