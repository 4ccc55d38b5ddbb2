"""Rewrites a line that the grammar refuses into one that it accepts.

The parser leads the search: a rule of `spellings` is tried only where the parser got stuck, and is kept only if the
parser then gets past what the rule wrote. So `1m` becomes a minute in `wait 1m`, and stays a text in `put x 1m`.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence

from playground.session.language.spellings import Spelling

LONGEST_LINE = 1_000
"""A longer line is left as it is; some patterns take a time that grows with the square of its length."""
MOST_TRIES = 300
"""How many rewritten lines are parsed at most."""
MOST_CHARACTERS = 20_000
"""The same in characters, since a try takes longer in a long line, and the screen waits for the answer."""

_STRING = re.compile(r'"(?:\\.|[^"\\])*"')
_COMMENT = re.compile(rf"{_STRING.pattern}|(?<!\w)'[^']*'|(\s#(?!\d+\b).*)")

StuckAt = Callable[[str], int | None]
"""The index in a line at which the parser gives up; None if it accepts the line."""


def respell(text: str, stuck_at: StuckAt, spellings: Sequence[Spelling]) -> str | None:
    """The first line that these rules make of `text` and that is accepted; None if there is none."""
    if len(text) > LONGEST_LINE:
        return None
    comment = next((each.start() for each in _COMMENT.finditer(text) if each[1]), len(text))
    line = text[:comment].strip(" \t")
    stuck = stuck_at(line)
    tries = min(MOST_TRIES, MOST_CHARACTERS // max(1, len(line)))
    return None if stuck is None else _Search(stuck_at, spellings, tries).finish(line, stuck)


class _Search:
    """A depth-first search."""

    def __init__(self, stuck_at: StuckAt, spellings: Sequence[Spelling], most_tries: int) -> None:
        self._stuck_at, self._spellings, self._most_tries = stuck_at, spellings, most_tries
        self._tried: set[str] = set()

    def finish(self, line: str, stuck: int, spent: tuple[Spelling, ...] = ()) -> str | None:
        """`spent` has the rules that were applied since the parser last got further; they could go on for ever."""
        for spelling, start, end, meant in self._edits(line, stuck):
            edited = f"{line[:start]}{meant}{line[end:]}"
            if len(self._tried) >= self._most_tries:
                break
            if spelling in spent or edited == line or edited in self._tried or len(edited) > 2 * LONGEST_LINE:
                continue
            self._tried.add(edited)
            further = self._stuck_at(edited)
            if further is None:
                return edited
            gain = (len(line) - stuck) - (len(edited) - further)
            if gain < 0 or further < start + len(meant.rstrip()):
                continue
            if (found := self.finish(edited, further, () if gain else (*spent, spelling))) is not None:
                return found
        return None

    def _edits(self, line: str, stuck: int) -> Iterator[tuple[Spelling, int, int, str]]:
        """The rule, the start, the end and the new text of each edit near the place where the parser is stuck."""
        words = [each.span() for each in re.finditer(r"[^ \t]+", line)]
        first = max((start for start, end in words if end <= stuck), default=0)
        last = min((end for _, end in words if end > stuck), default=len(line))
        strings = [range(each.start() + 1, each.end()) for each in _STRING.finditer(line)]
        for spelling in self._spellings:
            if not re.search(spelling.line, line):
                continue
            for found in re.finditer(spelling.pattern, line):
                is_near = found.start() <= last and found.end() >= first - 1
                if spelling.is_the_mistake:
                    is_near = found.start() <= stuck < found.end()
                if is_near and not any(found.start() in each for each in strings):
                    meant = spelling.meant(found) if callable(spelling.meant) else found.expand(spelling.meant)
                    if meant is not None:
                        yield spelling, found.start(), found.end(), meant
