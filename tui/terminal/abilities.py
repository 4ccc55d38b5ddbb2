"""What a terminal can show, as far as the environment tells."""

from __future__ import annotations

import locale
import sys
from collections.abc import Mapping
from typing import Literal

Depth = Literal["none", "standard", "256", "truecolor"]

WITHOUT_GLYPHS = ("linux", "vt100", "vt102", "vt220", "dumb")
"""Values of TERM. The fonts of Linux's console have no Braille dots, and few other symbols."""

COERCED_LOCALES = ("C.UTF-8", "C.utf8", "UTF-8")
"""Where the locale is C or is not installed, Python sets LC_CTYPE to one of these (PEP 538)."""


def colour_depth(environment: Mapping[str, str], detected: str | None) -> Depth:
    """How many colours to use. `detected` is Rich's name for them, which trusts COLORTERM."""
    if environment.get("NO_COLOR"):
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
    is_from_python = own in COERCED_LOCALES and _has_coerced_locale()
    name = environment.get("LC_ALL") or ("" if is_from_python else own) or environment.get("LANG", "")
    if not name or sys.platform == "win32":
        return False
    if name in ("C", "POSIX"):
        return True
    encoding = name.partition(".")[2].partition("@")[0] or locale.getencoding()
    return encoding.lower().replace("-", "") != "utf8"


def _has_coerced_locale() -> bool:
    """Return whether Python has set LC_CTYPE, as opposed to the user. Only its C API reports that."""
    import ctypes

    get_option = ctypes.PYFUNCTYPE(ctypes.py_object, ctypes.c_char_p)(("PyConfig_Get", ctypes.pythonapi))
    return bool(get_option(b"coerce_c_locale"))
