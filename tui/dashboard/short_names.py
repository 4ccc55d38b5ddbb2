"""Gives a thing one name on the screen: that in its picture. Commands and sentences write `orders/2` for p2."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from msgspec.structs import replace

from playground.system_api import Followed

if TYPE_CHECKING:
    from tui.live.live import LiveRun

WORD_OR_QUOTE = re.compile(r'`[^`]*`?|"[^"]*"?|\w+(?:[-./]\w+)*')
"""A quote is a command or a value, and stays as it is."""


class ShortNames:
    """The short names of one service, as it is now."""

    def __init__(self, run: LiveRun, service: str) -> None:
        self._short = run.log.displays[service].short_names(run.session.state(service))
        self._nodes = run.session.world.nodes

    def in_text(self, text: str) -> str:
        return WORD_OR_QUOTE.sub(lambda word: self._short.get(word[0], word[0]), text) if self._short else text

    def undone(self, text: str) -> str:
        """The text with the names that the event log knows."""
        long = {short: name for name, short in reversed([*self._short.items()]) if short not in self._nodes}
        return WORD_OR_QUOTE.sub(lambda word: long.get(word[0], word[0]), text)

    def in_filter(self, only: str) -> str:
        """A diagram's filter, with both long names beside each short one: notes have one, and messages the other."""
        words = only.replace(",", " ").split()
        names = [(name, short) for name, short in self._short.items() if short not in self._nodes]
        long = [sign + name for name, short in names for sign in ("", "-") if sign + short in words]
        return " ".join([*words, *long])

    def in_walk(self, followed: Followed) -> Followed:
        latest = followed.latest
        return replace(
            followed,
            steps=tuple(replace(step, text=self.in_text(step.text)) for step in followed.steps),
            latest=latest and replace(latest, text=self.in_text(latest.text)),
            ahead=tuple(map(self.in_text, followed.ahead)),
            remarks=tuple(replace(remark, text=self.in_text(remark.text)) for remark in followed.remarks),
            carriers=tuple(replace(carrier, label=self.in_text(carrier.label)) for carrier in followed.carriers),
            answer=self.in_text(followed.answer),
        )
