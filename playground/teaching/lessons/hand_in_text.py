"""Reads a student's file as plain lines, whichever encoding and Markdown formatting their editor used."""

import re
from codecs import BOM_UTF8

from playground.io import encoding_of, read_bytes

FENCE_OR_RULE = re.compile(r"(?:`{3,}|~{3,})[\w ]*|[-=*_]{3,}")
LIST_MARKER = re.compile(r"^(?:[-*+•>]|\d{1,4}[.)])\s+")
FORMATTED_START = re.compile(r"^(\*\*|__|`)(.+?)\1")


def read_hand_in_text(path: str, limit: int) -> str:
    """Read a text hand-in of at most `limit` bytes, preserving its line numbers. Raises BadInput."""
    text = _decode(read_bytes(path, limit))
    is_record = text.lstrip().startswith("{")
    if is_record:
        return text
    lines = [_without_block_markers(line.strip()) for line in text.splitlines()]
    if path.lower().endswith(".md"):
        for keyword in ("goal", "answer"):
            lines = _with_plain_headings(lines, keyword)
    return "\n".join(lines)


def without_formatting(text: str) -> str:
    """Remove Markdown's bold or code markers from the start of `text`."""
    return FORMATTED_START.sub(r"\2", text)


def _decode(content: bytes) -> str:
    encoding = encoding_of(content)
    if encoding != "utf-8":
        return content.decode(encoding, errors="replace")
    return "\n".join(_decode_line(line) for line in content.removeprefix(BOM_UTF8).splitlines())


def _decode_line(line: bytes) -> str:
    try:
        return line.decode()
    except UnicodeDecodeError:
        # Keywords and `#` are ASCII, so they survive even if the real encoding is another one, such as GBK.
        return line.decode("cp1252", errors="replace")


def _without_block_markers(line: str) -> str:
    if FENCE_OR_RULE.fullmatch(line):
        return ""
    return without_formatting(LIST_MARKER.sub("", line))


def _with_plain_headings(lines: list[str], keyword: str) -> list[str]:
    """Turn `## Goal 1` into `Goal 1`. In a file that also has the plain form, such lines remain comments."""
    plain = rf"{keyword}\s*\d"
    if any(re.match(plain, line, re.IGNORECASE) for line in lines):
        return lines
    marker = re.compile(rf"^#+\s*(?=(?:\*\*)?{plain})", re.IGNORECASE)
    return [without_formatting(marker.sub("", line)) for line in lines]
