"""Lists what a lesson offers once it is over: the next lesson, a deeper one, a bug hunt, practice and labs."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from playground.teaching.lessons import ENGLISH, GO_DEEPER, HUNT, Offer, Passage, Tone, in_english
from tui.live.lesson import LessonScript
from tui.views.lesson import LessonView

DETOUR_ACTIONS = {GO_DEEPER: "deeper", HUNT: "hunt"}
"""By offer: the action whose key takes it."""


class Ending:
    """The offers at the end of a lesson. `key_names` has the key of each action, as it is shown."""

    def __init__(self, taught: LessonScript, view: LessonView, key_names: Mapping[str, str]) -> None:
        self._sitting = taught.sitting
        self._player = taught.player
        self._view = view
        self._key_names = key_names
        self.offers: list[Offer] = []
        """The lessons that this one leads to; empty until it is over."""

    @property
    def detours(self) -> dict[str, Offer]:
        """The offers that have a key of their own, by its action. On the dashboard, the keys are the dashboard's."""
        if not self._view.is_reading:
            return {}
        return {DETOUR_ACTIONS[offer.phrase]: offer for offer in self.offers if offer.phrase in DETOUR_ACTIONS}

    def passages(self) -> Iterator[Passage]:
        """Yield the text below the lesson's last slide."""
        words = self._player.say
        for place, (phrase, cover) in enumerate(self.offers):
            tone: Tone = "ask" if place == 0 else "muted"
            title = Passage(tone, cover.title, words(phrase))
            is_translated = self._sitting.course.language_of(cover.name) != ENGLISH
            if is_translated:
                yield title
            else:
                yield from in_english(title, self._player)

        if self._sitting.practice:
            yield Passage("muted", words("practice", self._key_names["practice"]))
        if self._sitting.leads_to_labs:
            yield Passage("ask", "", words("labs"))
        yield Passage("muted", words("yours"))
