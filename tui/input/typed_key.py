"""Parses the key, and the optional value, that the user types for the client panel."""

from __future__ import annotations

from typing import NamedTuple

from playground.io import BadInput, is_legible

LONGEST = 40
"""The most characters of a key or a value. Longer ones could not be told apart in the panel's cells."""


class TypedKey(NamedTuple):
    """A key, with the value for its next write; that is empty if the panel is to choose one."""

    key: str
    value: str = ""


def parse_typed_key(text: str) -> TypedKey:
    """Parse `KEY` or `KEY=VALUE`, ignoring spaces around either. Raises BadInput.

    Every other character is part of the key or the value, including quotes.
    """
    key, _, value = text.partition("=")
    typed = TypedKey(key.strip(), value.strip())
    if not typed.key:
        raise BadInput("The key is empty. Type a key such as user1, or user1=hello.")
    for noun, word in typed._asdict().items():
        if len(word) > LONGEST:
            raise BadInput(f"The {noun} has {len(word):,} characters; the limit is {LONGEST}.")
        if not is_legible(word):
            character = next(character for character in word if not character.isprintable())
            raise BadInput(f"The {noun} contains the unprintable character U+{ord(character):04X}.")
    return typed
