"""Quotes single words, so that the parser reads them back unchanged."""

from __future__ import annotations

import json
import re

from algorithms import kv
from playground.io import as_literal
from playground.language.grammar import is_bare

PATH = re.compile(r"/([^\s\"()]|\([^\s\"()]*\))*(?<![,;])")
"""A path that the lexer reads as one word: `/a/b`."""
NAME_AND_NUMBER = re.compile(r"[A-Za-z_][A-Za-z0-9_-]*(\.[A-Za-z0-9_-]+)*/[0-9]+")
"""A numbered name that the lexer reads as one word: `orders/0`."""


def write_key(key: str) -> str:
    """A name, quoted if it is reserved or not a bare word."""
    return key if is_bare(key) else quote(key)


def write_value(value: kv.Value) -> str:
    """A value. Strings are always quoted, so that they are not read as numbers."""
    return quote(value) if isinstance(value, str) else json.dumps(value)


def write_place(key: str) -> str:
    """The argument of a selector: a key, a path or a numbered name."""
    if key.startswith("/"):
        return key if _is_plain_path(key) else json.dumps(key)
    if "/" in key:
        return key if NAME_AND_NUMBER.fullmatch(key) else json.dumps(key)
    return write_key(key)


def _is_plain_path(key: str) -> bool:
    """Whether the lexer reads it as one word, and no reader of paths refuses it."""
    parts = key[1:].split("/") if key != "/" else []
    is_shown = key.isprintable() and max(key) < "\ufff0"
    return bool(PATH.fullmatch(key)) and is_shown and not any(part in ("", ".", "..") for part in parts)


def write_number(number: float) -> str:
    """The number, without a decimal point if it is whole."""
    return str(int(number)) if number.is_integer() else repr(number)


def quote(text: str) -> str:
    """The text as a JSON string, which fits on one line whatever it contains."""
    return as_literal(text)
