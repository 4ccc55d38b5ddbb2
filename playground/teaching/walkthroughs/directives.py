"""Reads the directives of the captions: the tile that a scene enlarges, and the details that it hides."""

from collections.abc import Sequence
from typing import NamedTuple

from playground.health import DETAILS, Detail
from playground.io import brief
from playground.scripts.files import HIDE, ZOOM, Comment
from playground.teaching.lessons import Flaw

NOTHING = "nothing"
RESULTS = "results"
HIDEABLE = (*DETAILS, RESULTS)


class Framing(NamedTuple):
    """What the author has chosen for the picture of one scene."""

    zoom: str = ""
    """The service whose tile is enlarged; empty for the walkthrough's usual tiles."""
    hidden: tuple[Detail, ...] = ()
    hides_results: bool = False
    """Whether to omit the responses and the expectations that are met. Failures and `show` values remain."""

    @property
    def has_lower_pane(self) -> bool:
        """Whether the impact table or the client panel may take rows from the tiles."""
        return not (self.zoom or self.hides_results)


def framings_of(comments: Sequence[Comment], services: Sequence[str]) -> tuple[list[Framing], list[Flaw]]:
    """Return the framing of each caption, and the directives that are ignored.

    An invalid directive is no error, because an ordinary comment may start with the same word.
    """
    framings = []
    problems: dict[int, str] = {}
    framing = Framing()
    for comment in comments:
        framing = framing._replace(zoom="")
        for line, text in comment.directives:
            words = text.partition(":")[2].replace(",", " ").split()
            if text.startswith(ZOOM) and len(words) == 1 and words[0] in services:
                framing = framing._replace(zoom=words[0])
            elif text.startswith(HIDE) and words and (words == [NOTHING] or set(words) <= set(HIDEABLE)):
                hidden = tuple(detail for detail in DETAILS if detail in words)
                framing = framing._replace(hidden=hidden, hides_results=RESULTS in words)
            else:
                problems[line] = _describe_invalid(text, services)
        framings.append(framing)
    return framings, [Flaw(line, problem, []) for line, problem in problems.items()]


def _describe_invalid(directive: str, services: Sequence[str]) -> str:
    if directive.startswith(ZOOM):
        valid = f"one of {', '.join(services)}"
    else:
        valid = f'"{NOTHING}" alone, or some of {", ".join(HIDEABLE)}'
    return f'the comment "{brief(directive)}" is ignored because it must name {valid}'
