"""One learner at some kinds of question: which case comes next, and what an answer does to the progress."""

from __future__ import annotations

import secrets
from collections import Counter
from collections.abc import Sequence

from playground.io.errors import BadInput
from playground.teaching.practice.case import Kind
from playground.teaching.practice.progress import IN_A_ROW, PracticeStore, Standing

DO_NOT_KNOW = "?"


class Quiz:
    """It stays with a kind until that is finished. Without a `seed`, the cases are new each time.

    A store that fails does not end the quiz; `trouble` says why nothing is kept. With `restart`, the kinds begin
    anew, and each replaces its stored standing with its first answer.
    """

    def __init__(
        self, kinds: Sequence[Kind], store: PracticeStore, seed: int | None = None, restart: bool = False
    ) -> None:
        self.kinds = tuple(kinds)
        self.trouble = ""
        self.was_right: bool | None = None
        """None until the present case is answered."""
        self._store = store
        self._seed = secrets.randbits(48) if seed is None else seed
        self._asked = Counter[str]()
        self._standings: dict[str, Standing] = {}
        try:
            stored = store.standings()
        except BadInput as error:
            self.trouble = str(error)
        else:
            self._standings = {} if restart else stored
        self._ask((self._unfinished(self.kinds) or self.kinds)[0])

    @property
    def standing(self) -> Standing:
        """The learner's standing in the present kind."""
        return self._standing_of(self.kind)

    @property
    def finished(self) -> int:
        """The number of finished kinds."""
        return len(self.kinds) - len(self._unfinished(self.kinds))

    @property
    def outlook(self) -> str:
        """What the answer to the present case means for the next ones; often nothing."""
        if self.was_right is False:
            return "A similar case will come."
        if not self.was_right or self.standing.streak != IN_A_ROW:
            return ""
        if self._unfinished(self.kinds) or len(self.kinds) == 1:
            return "Three in a row: this kind is finished."
        return "Three in a row: all kinds are finished."

    def answer(self, typed: str) -> None:
        """Mark the answer to the present case, and save. Raises BadInput for a line that is no answer."""
        assert self.was_right is None, "A case takes one answer."
        self.was_right = typed.strip() != DO_NOT_KNOW and self.case.answer.is_right(typed)
        self._standings[self.kind.name] = self.standing.after(self._pitfall, self.was_right)
        try:
            self._store.save({self.kind.name: self.standing})
        except BadInput as error:
            self.trouble = str(error)
        else:
            self.trouble = ""

    def go_on(self) -> None:
        """Ask the next case: of the same kind until its streak is complete, and then of the next unfinished one."""
        if self.standing.streak < IN_A_ROW:
            self._ask(self.kind)
            return
        place = self.kinds.index(self.kind) + 1
        others = self.kinds[place:] + self.kinds[:place]
        self._ask((self._unfinished(others) or others)[0])

    def skip(self, by: int = 1) -> None:
        """Ask a case of the next kind, or of the one before, finished or not."""
        self._ask(self.kinds[(self.kinds.index(self.kind) + by) % len(self.kinds)])

    def _ask(self, kind: Kind) -> None:
        self.kind = kind
        number = self._asked[kind.name]
        self._asked[kind.name] += 1
        missed = self.standing.upcoming[0]
        # A stored pitfall may be one that this release no longer has.
        self._pitfall = missed if missed in kind.pitfalls else kind.pitfall(self._seed, number)
        self.case = kind.case(self._seed, number, self._pitfall)
        self.was_right = None

    def _standing_of(self, kind: Kind) -> Standing:
        return self._standings.get(kind.name, Standing())

    def _unfinished(self, kinds: Sequence[Kind]) -> tuple[Kind, ...]:
        return tuple(kind for kind in kinds if not self._standing_of(kind).is_finished)
