"""What a terminal can show, as far as the environment tells."""

from __future__ import annotations

import locale
import sys
from collections.abc import Mapping
from typing import Literal

Depth = Literal["none", "standard", "256", "truecolor"]

WITHOUT_GLYPHS = ("linux", "vt100", "vt102", "vt220", "dumb")
"""Values of TERM. The fonts of Linux's console have no Braille dots, and few other symbols."""


def colour_depth(environment: Mapping[str, str], detected: str | None) -> Depth:
    """How many colours to use. `detected` is Rich's name for them, which trusts COLORTERM."""
    if "NO_COLOR" in environment:
        return "none"
    is_screen = "STY" in environment or environment.get("TERM", "").startswith("screen")
    # GNU screen passes COLORTERM on from the terminal around it, but misreads 24-bit colours as other attributes.
    if is_screen and "TMUX" not in environment and "TEXTUAL_COLOR_SYSTEM" not in environment:
        return "256"
    return "truecolor" if detected == "truecolor" else "256" if detected == "256" else "standard"


def has_light_background(environment: Mapping[str, str]) -> bool:
    """COLORFGBG ends with the background's number among the 16 colours, of which 0 to 6 and 8 are dark."""
    return environment.get("COLORFGBG", "").rpartition(";")[2] in map(str, (7, *range(9, 16)))


def needs_ascii(environment: Mapping[str, str]) -> bool:
    """Whether the terminal or the locale lacks Unicode. No locale at all, as in most containers, says nothing."""
    if environment.get("TERM") in WITHOUT_GLYPHS:
        return True
    own = environment.get("LC_CTYPE", "")
    # Where the locale is C or not installed, Python sets LC_CTYPE to UTF-8 and turns on its UTF-8 mode (PEP 538).
    is_from_python = bool(sys.flags.utf8_mode) and own in ("C.UTF-8", "C.utf8", "UTF-8")
    name = environment.get("LC_ALL") or ("" if is_from_python else own) or environment.get("LANG", "")
    if not name or sys.platform == "win32":
        return False
    if name in ("C", "POSIX"):
        return True
    encoding = name.partition(".")[2].partition("@")[0] or locale.getencoding()
    return encoding.lower().replace("-", "") != "utf8"
