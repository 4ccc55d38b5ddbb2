"""One learner at some kinds of question: which case comes next, and what an answer does to the progress."""

import secrets
from collections import Counter
from collections.abc import Sequence
from itertools import count

from msgspec.structs import replace

from playground.io import BadInput
from playground.teaching.practice.answers import is_no_idea
from playground.teaching.practice.case import Kind
from playground.teaching.practice.progress import PracticeStore, Standing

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
        if self._was_finished or not self.standing.is_finished:
            return ""
        if self._unfinished(self.kinds) or len(self.kinds) == 1:
            return "This kind is finished."
        return "All kinds are finished."

    def answer(self, typed: str) -> None:
        """Mark the answer to the present case, and save. Raises BadInput for a line that is no answer."""
        assert self.was_right is None, "A case takes one answer."
        self.was_right = not is_no_idea(typed) and self.case.answer.is_right(typed)
        self._standings[self.kind.name] = self.standing.after(self._pitfall, self.was_right)
        try:
            self._store.save({self.kind.name: self.standing})
        except BadInput as error:
            self.trouble = str(error)
        else:
            self.trouble = ""

    def go_on(self) -> None:
        """Ask the next case: of the same kind until its streak is complete, and then of the next unfinished one."""
        if self.standing.streak < self.standing.needed:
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
        self._pitfall = self._next_pitfall(number)
        self.case = kind.case(self._seed, number, self._pitfall)
        self.was_right = None
        self._was_finished = self.standing.is_finished

    def _next_pitfall(self, number: int) -> str:
        """A missed one that is due. Otherwise the next in the seed's order, passing over those that are done."""
        standing = self.standing
        due, just_missed = standing.upcoming
        if due in self.kind.pitfalls:
            return due
        wanted = [pitfall for pitfall in standing.remaining if pitfall != just_missed] or self.kind.pitfalls
        in_order = (self.kind.pitfall(self._seed, later) for later in count(number))
        return next(pitfall for pitfall in in_order if pitfall in wanted)

    def _standing_of(self, kind: Kind) -> Standing:
        if (standing := self._standings.get(kind.name)) is None:
            return Standing(remaining=kind.pitfalls, in_a_row=kind.in_a_row)
        # A stored pitfall may be one that this release no longer has.
        return replace(standing, remaining=tuple(pitfall for pitfall in standing.remaining if pitfall in kind.pitfalls))

    def _unfinished(self, kinds: Sequence[Kind]) -> tuple[Kind, ...]:
        return tuple(kind for kind in kinds if not self._standing_of(kind).is_finished)
