"""Escapes texts from outside before they reach a terminal.

Characters in files, arguments and names that would control the terminal or reorder the text after them are shown as
escapes instead: `\\x1b`, `\\u202e`. Joiners and directional marks stay, because Persian, Hebrew and emoji need
them. A printed command is quoted for the shells of the system that prints it.
"""

import json
import re
import shlex
import sys
from collections.abc import Iterable

LONGEST = 80
"""Characters of a value that an error message repeats."""

DIRECTIONAL_MARKS = "\u061c\u200e\u200f"

_INVISIBLE = re.compile(f"[{DIRECTIONAL_MARKS}\u00ad\u180e\u200b-\u200d\u2060]")
"""Characters without width that belong to a text: directional marks, joiners and places for a line break."""
_COMMANDS = (
    "\x00-\x1f\x7f-\x9f"  # C0, DEL and C1
    "\u2028-\u202e\u2061-\u206f\ufeff"  # line ends, directional overrides and isolates, other format controls
    "\ud800-\udfff"  # surrogates, which Python uses for bytes of a file name that are not UTF-8
)
_ALL = re.compile(f"[{_COMMANDS}]")
_BUT_LINES = re.compile(f"(?![\n\t])[{_COMMANDS}]")

_BARE = re.compile(r"(?!-[^-].*[.:])[\w+=:./-]+", re.ASCII)
"""What neither cmd nor PowerShell changes. PowerShell splits a word such as `-a.b`."""
_ACTIVE = re.compile("[$`\u201c-\u201e]")
"""What PowerShell interprets between double quotes."""
_SINGLE = "['\u2018-\u201b]"
"""What PowerShell takes for a single quote."""
_PART = re.compile(r""""((?:[^"]|"")*+)"|'((?:[^']|'')*+)'|([^\s"']+)""")


def visible(text: str) -> str:
    """Text as one line: line ends and tabs are escaped as well."""
    return _ALL.sub(_escape, text)


def visible_lines(text: str) -> str:
    """Text of many lines, which keeps its line ends and tabs."""
    return _BUT_LINES.sub(_escape, text)


def visible_sentence(text: str) -> str:
    """Text as one line, except that the calls of a traceback (`  a.py, line 3, in f`) keep their own lines."""
    return "\n".join(map(visible, re.split(r"\n(?=    line \d+, in |  \S[^\n]*, line \d+, in )", text)))


def visible_json(text: str) -> str:
    """JSON with the same meaning. Control characters can only occur in its strings, where JSON has escapes for them."""
    return _ALL.sub(lambda found: f"\\u{ord(found[0]):04x}", text)


def as_cell(value: object) -> object:
    """A value for a CSV file. A text that a spreadsheet would take for a formula gets an apostrophe in front."""
    if not isinstance(value, str):
        return value
    text = visible(value)
    return f"'{text}" if text.lstrip().startswith(("=", "+", "-", "@")) else text


def as_argument(text: str) -> str:
    """Text quoted for a shell, with escapes for characters that cannot be typed."""
    shown = visible(text)
    if sys.platform == "win32":
        return _for_windows(shown)
    if shown == text:
        return shlex.quote(text)
    return "$'" + visible(text.replace("\\", "\\\\").replace("'", "\\'")) + "'"


def _for_windows(text: str) -> str:
    """Double quotes mean the same in cmd, PowerShell and Git's bash. Where they cannot, PowerShell is preferred."""
    if _BARE.fullmatch(text):
        return text
    if _ACTIVE.search(text):
        return "'" + re.sub(_SINGLE, r"\g<0>\g<0>", text) + "'"
    # A program on Windows splits its own command line, and takes backslashes before a quote for escapes.
    return '"' + re.sub(r'(\\+)(?="|$)', r"\1\1", text).replace('"', '""') + '"'


def as_command(words: Iterable[str]) -> str:
    """A line that a person can paste into a shell."""
    return " ".join(map(as_argument, words))


def command_words(line: str) -> list[str]:
    """The words of a line from `as_command`. Raises ValueError if a quotation mark is not closed."""
    if sys.platform != "win32":
        return shlex.split(line)
    if _PART.sub("", line).strip():
        raise ValueError("No closing quotation")
    return [_PART.sub(_unquoted, word[0]) for word in re.finditer(f"(?:{_PART.pattern})+", line)]


def _unquoted(part: re.Match[str]) -> str:
    double, single, bare = part.groups()
    if double is not None:
        return re.sub(r'(\\+)\1(?="|$)', r"\1", double.replace('""', '"'))
    return bare if single is None else re.sub(f"({_SINGLE})\\1", r"\1", single)


def brief(text: str, longest: int = LONGEST) -> str:
    """A word of any length, shortened for an error message."""
    shown = visible(text if len(text) <= longest else f"{text[: longest - 3]}...")
    return _INVISIBLE.sub(_escape, shown) if _looks_like_ascii(text) else shown


def is_legible(text: str) -> bool:
    """Return whether a key or a value can be shown as it is, without escapes."""
    if text.isascii():
        return text.isprintable()
    return not _ALL.search(text) and not _looks_like_ascii(text)


def as_literal(value: object) -> str:
    """Format a key or a value as JSON that fits on one line. Only a text that is not legible gets escapes."""
    return json.dumps(value, ensure_ascii=not is_legible(str(value)))


def _looks_like_ascii(text: str) -> bool:
    """Return whether the text cannot be told from an ASCII one, as a name that was pasted with a zero-width space."""
    return "".join(_INVISIBLE.sub("", text).split()).isascii()


def written(value: object) -> str:
    """The `repr` of a value, shortened for an error message."""
    try:
        return brief(repr(value))
    except RecursionError, ValueError:  # Nested without end, or a number of thousands of digits.
        return f"this {type(value).__name__}"


def _escape(found: re.Match[str]) -> str:
    code = ord(found[0])
    if 0xDC80 <= code <= 0xDCFF:
        return f"\\x{code - 0xDC00:02x}"
    return f"\\x{code:02x}" if code < 0x100 else f"\\u{code:04x}"
