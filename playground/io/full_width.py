"""Converts the full-width characters that Chinese, Japanese and Korean input methods produce to ASCII."""

from __future__ import annotations

import re
from unicodedata import normalize

FULL_WIDTH = "[\uff01-\uff5e]"
"""A pattern that matches the full-width form of any ASCII character."""

_QUOTED_OR_FULL_WIDTH = re.compile(rf"""("[^"]*"|'[^']*')|{FULL_WIDTH}""")


def to_ascii(text: str) -> str:
    """Convert all full-width characters except those in quotes."""
    return _QUOTED_OR_FULL_WIDTH.sub(lambda found: found[1] or normalize("NFKC", found[0]), text)


def ascii_setting(setting: str) -> str:
    """Convert a setting whose equals sign is full-width. In other settings, such characters belong to the value."""
    key = setting.partition("=")[0]
    return to_ascii(setting) if "\uff1d" in key else setting
