"""When a server is audited, which means that its whole state is compared with its disk and with rebuilt values.

An audit costs as much as many turns, and more with a large disk. So audits have a budget, which is counted in turns to
keep verdicts repeatable. Turns that write something unusual may draw on it in advance, because that is where a disk or
a cache is most often forgotten. The first truncations of a journal are always audited, since they are rare and the next
writes may hide what they have left behind.
"""

from collections import Counter
from collections.abc import Hashable

PAUSE = 500
"""The turns of a service that pay for one audit of an empty server."""
PAUSE_PER_RECORD = 8
"""The further turns for each record on its disk."""
ADVANCE = 6_000
"""How many turns ahead of the budget an unusual turn may be audited."""
TRUNCATIONS = 12
"""How many turns that truncate a journal are audited whatever the budget."""


class Audits:
    """The budget of one service. The caller counts `turns`, and audits when they reach `due`."""

    __slots__ = ("_seen", "_truncations", "due", "turns")

    def __init__(self, records: int) -> None:
        """`records`: how many a server has on its disk at the beginning."""
        self.turns = 0
        self.due = PAUSE // 2 + PAUSE_PER_RECORD * records
        self._seen = Counter[Hashable]()
        self._truncations = 0

    def wants(self, kind: Hashable, truncates: bool) -> bool:
        """Whether to audit an unusual turn: the first, second, fourth, eighth and so on of its kind."""
        if truncates and self._truncations < TRUNCATIONS:
            self._truncations += 1
            return True
        count = self._seen[kind] = self._seen[kind] + 1
        return count & (count - 1) == 0 and self.due <= self.turns + ADVANCE // count

    def pay(self, records: int) -> None:
        """Count an audit of a server with this many records on its disk."""
        self.due = min(self.due, self.turns + ADVANCE) + PAUSE + PAUSE_PER_RECORD * records
