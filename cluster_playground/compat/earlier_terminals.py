"""Restores the method `Words.PERCENT`, which a plug-in's `Verbs` inherited up to release 1.1.0."""

from typing import Any

BUILDER = "playground.session.language.build"


def adapt(words: Any) -> None:
    """Add the method to the class in `playground.session.language.words`."""
    words.Words.PERCENT = _percent


def _percent(self: Any, token: Any) -> Any:
    # Lark calls this on the built-in transformer too, whose rules need the token to apply their own upper limits.
    return token if type(self).__module__ == BUILDER else self._share(token)
