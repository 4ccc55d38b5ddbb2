"""Reads a key that was typed with Caps Lock, or under another keyboard layout, as the key in its place."""

from __future__ import annotations

from unicodedata import normalize

_LETTERS = {
    "йцукенгшщзфывапролдячсмитьі": "qwertyuiopasdfghjklzxcvbnms",  # Russian, and the Ukrainian letter on s.
    "ςερτυθιοπασδφγηξκλζχψωβνμ": "wertyuiopasdfghjklzxcvbnm",  # Greek.
}
_PLACES = {
    **{own: latin for pair in _LETTERS.items() for case in (str, str.upper)
       for own, latin in zip(*map(case, pair), strict=True)},
    **dict(zip("хъбюБЮЖ。《》【】", "[],.<>:.<>[]", strict=True)),
}  # fmt: skip


def in_latin(character: str) -> str:
    """What the same key gives under the US layout, without full-width forms. An unknown character stays as it is."""
    return _PLACES.get(character) or (normalize("NFKC", character) if _is_full_width(character) else character)


def _is_full_width(character: str) -> bool:
    return "\uff01" <= character <= "\uff5e" or character == "\u3000"


def why_nothing(character: str, help_key: str) -> str:
    """Why this character has done nothing."""
    layout = "" if character.isascii() else " Switch the keyboard to a Latin layout."
    return f'"{character}" is not bound.{layout} Press {help_key} for help.'
