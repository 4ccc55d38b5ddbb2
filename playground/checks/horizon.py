"""The horizon of a state of one key: the last operation that could distinguish it from other states.

After its horizon a state is dead, like one that no operation ever asks for, and a write that only leads to dead states
can do one thing, replace the state before it. This keeps the search small when writes may take effect at any time:
writes past their horizon are counted and no longer distinguished.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable

from playground.checks.model import Atom, Special, State, text_of

ALWAYS = 1 << 62
"""The horizon of a state that an operation with an unknown end asks for."""
LAST_CHARACTER = "\U0010ffff"


class Horizon:
    """`asked` has the values that operations ask for, each with the number of the event at which the operation returns.

    The numbers never fall. With `appends`, the prefixes of these values matter as well.
    """

    def __init__(self, asked: Iterable[tuple[Atom, int]], appends: bool) -> None:
        self._last = dict(asked)
        self.last = max(self._last.values(), default=-1)
        """The last event at which any operation asks for a value."""
        self._texts = sorted(value for value in self._last if isinstance(value, str)) if appends else []
        self._ends = [self._last[text] for text in self._texts]
        self._known: dict[State, int] = {}

    def of(self, state: State) -> int:
        """The last event for which it matters whether the state is `state`; -1 if there is none."""
        known = self._known.get(state)
        if known is None:
            known = self._known[state] = -1 if isinstance(state, Special) else self._find(state)
        return known

    def of_part(self, text: str) -> int:
        """The last event for which it matters whether `text` has been appended."""
        return max((end for line, end in zip(self._texts, self._ends, strict=True) if text in line), default=-1)

    def _find(self, state: Atom) -> int:
        last = self._last.get(state, -1)
        if self._texts:
            text = text_of(state)
            first = bisect_left(self._texts, text)
            behind = bisect_left(self._texts, text + LAST_CHARACTER)
            last = max(last, max(self._ends[first:behind], default=-1))
        return last
