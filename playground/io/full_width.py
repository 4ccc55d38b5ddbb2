"""Converts the full-width characters of East Asian input methods, and the smart quotes of editors, to ASCII."""

import re
from unicodedata import normalize

FULL_WIDTH = "[\uff01-\uff5e]"
"""A pattern that matches the full-width form of any ASCII character."""

SMART_QUOTES = "“”„«»"
_STRAIGHT_QUOTES = str.maketrans(dict.fromkeys(SMART_QUOTES, '"') | dict.fromkeys("‘’‚", "'"))

_QUOTED_OR_FULL_WIDTH = re.compile(rf"""("[^"]*"|'[^']*')|{FULL_WIDTH}""")


def to_ascii(text: str) -> str:
    """Convert all full-width characters except those in quotes."""
    return _QUOTED_OR_FULL_WIDTH.sub(lambda found: found[1] or normalize("NFKC", found[0]), text)


def with_straight_quotes(text: str) -> str:
    """Replace smart quotes by straight ones. An editor may have converted only one of a pair."""
    return text.translate(_STRAIGHT_QUOTES)


def ascii_setting(setting: str) -> str:
    """Convert a setting whose equals sign is full-width. In other settings, such characters belong to the value."""
    key = setting.partition("=")[0]
    return to_ascii(setting) if "\uff1d" in key else setting
