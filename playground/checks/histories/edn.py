"""Reads EDN, the notation in which Jepsen writes histories, into the values that JSON has.

Keywords, symbols and characters become strings, lists and sets become arrays, the keys of a map become strings, and
tags are dropped. Ratios become floats. The package `edn-format` is not used, because a history needs the line of each
map and must be read as a stream, and because Clojure prints things into histories that are not EDN, such as
`#object[Socket 0x1f "n1"]`.
"""

import json
import re
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from itertools import islice
from typing import Any

import msgspec

from playground.checks.histories.values import KEYWORD_MARK
from playground.io import brief

TOKEN = re.compile(r"""[\[\](){}]|"(?:[^"\\]++|\\.)*+"|".*|;[^\n]*|\#[{_]|\#<[^>]*>|\\.\w*|[^\s,\[\](){}";]+""", re.S)
STRING_END = re.compile(r'(?:[^"\\]++|\\.)*+"', re.S)
WHOLE = re.compile(r"[-+]?[0-9]{1,1000}N?")
DECIMAL = re.compile(r"[-+]?[0-9]+(\.[0-9]*)?([eE][-+]?[0-9]+)?M?")
CLOSING = {"[": "]", "(": ")", "{": "}", "#{": "}"}
CONSTANTS = {"nil": None, "true": True, "false": False}
HEXADECIMAL = re.compile(r"[-+]?0[xX][0-9a-fA-F]{1,800}N?")
RATIO = re.compile(r"([-+]?[0-9]{1,300})/([1-9][0-9]{0,300})")
ESCAPED_MARK = json.dumps(KEYWORD_MARK)[1:-1]
DISCARD = "#_"
DEEPEST = 100
MOST_REMEMBERED = 20_000
"""Words whose values are kept because they tend to recur."""

UNREADABLE = (msgspec.DecodeError, UnicodeDecodeError, RecursionError)
"""What decoding JSON can raise."""
BATCH = 200
"""Lines that are rewritten as JSON together."""
STRING = re.compile(rb'("(?:[^"\\\n]++|\\.)*+")')
FIELD = re.compile(rb":(?<=([{,]):)([-\w?]++) ")
KEYWORD = re.compile(rb":([-\w?./]++)")
MOST_FIELDS = 30
"""Different names in one batch. Lines with further ones are left to the parser."""
HOLE = b"\0"
"""Marks the place of a string."""
COLON = b"\1"
"""Marks a colon of JSON while there are still keywords."""
PUNCTUATION = bytes.maketrans(b" :" + COLON, b",?:")


class NotEdn(ValueError):
    """Raised for text that is not EDN. The message says why, and `line` where."""

    def __init__(self, line: int, what: str) -> None:
        super().__init__(what)
        self.line = line


def values(text: str, mark: str = "") -> list[Any]:
    """All values in a text. Keywords begin with `mark`, unless they are the keys of a map. Raises NotEdn."""
    parser = _Parser(unwrap=False, mark=mark)
    found = parser.feed(1, text)
    parser.finish()
    return [value for _, value in found]


def elements(
    lines: Iterable[tuple[int, bytes]], decode: Callable[[bytes], Any], mark: str = ""
) -> Iterator[tuple[int, Any]]:
    """The values in numbered lines, each with its first line. An outermost list of collections yields its elements.

    A line with one plain map goes to `decode` as JSON, which is many times faster than the parser. If that finds it
    `UNREADABLE`, the parser takes the line after all. `mark` is as in `values`. Raises NotEdn.
    """
    parser = _Parser(unwrap=True, mark=mark)
    is_between_values = True
    lines = iter(lines)
    while batch := list(islice(lines, BATCH)):
        for (number, text), rewritten in zip(batch, _as_json([text.strip() for _, text in batch], mark), strict=True):
            if is_between_values and rewritten[:1] == b"{":
                try:
                    yield number, decode(rewritten)
                    continue
                except UNREADABLE:
                    pass
            yield from parser.feed(number, text.decode(errors="replace"))
            is_between_values = not parser.open and not parser.string
    parser.finish()


def _as_json(lines: list[bytes], mark: str) -> list[bytes]:
    """Each line as JSON, if it is spaced as Clojure prints it. Any other line becomes something that is not JSON."""
    parts = STRING.split(b"\n".join(lines))
    text = HOLE.join(parts[::2])
    strings = len(parts) // 2
    if text.count(HOLE) > strings or b'"' in text or COLON in text or b"null" in text:
        return [b""] * len(lines)
    for old, new in (b"#jepsen.history.Op{", b"{"), (b" nil", b" null"), (b"[nil", b"[null"), (b", ", b","):
        text = text.replace(old, new)
    for _ in range(MOST_FIELDS):  # Nearly all lines have the same few, and `replace` is far faster than a pattern.
        if not (field := FIELD.search(text)):
            break
        text = text.replace(field[1] + field[0], b'%b"%b"%b' % (field[1], field[2], COLON))
    words = KEYWORD.split(text)
    prefix = mark.encode()
    words[1::2] = [prefix + word for word in words[1::2]]
    parts[::2] = b'"'.join(words).translate(PUNCTUATION).split(HOLE)
    return b"".join(parts).split(b"\n")


class _Parser:
    """Takes lines and returns the values that end in them. `unwrap` is as in `elements`."""

    def __init__(self, unwrap: bool, mark: str) -> None:
        self.open: list[tuple[str, int, list[Any]]] = []
        """The collections that have not ended: opening bracket, line and elements."""
        self.string: list[str] = []
        """The lines of a string that has not ended."""
        self._string_line = 0
        self._unwrap = unwrap
        self._mark = mark
        self._wrapper: tuple[str, int] | None = None
        self._known: dict[str, Any] = dict(CONSTANTS)
        self._done: list[tuple[int, Any]] = []

    def feed(self, line: int, text: str) -> list[tuple[int, Any]]:
        """The values that end in this line, each with the line on which it begins."""
        self._done = []
        if self.string:
            self.string.append(text)
            if not STRING_END.match(text):
                return []
            text = "".join(self.string)
            self.string = []
        known = self._known
        for token in TOKEN.findall(text):
            if token in known:
                self._add(line, known[token])
            elif token in CLOSING or token == DISCARD:
                self._begin(line, token)
            elif token in "])}":
                self._end(line, token)
            else:
                self._word(line, token)
        return self._done

    def finish(self) -> None:
        """Raises NotEdn if something has not ended."""
        if self.string:
            raise NotEdn(self._string_line, "a string begins here and never ends")
        unclosed = self.open[-1][:2] if self.open else self._wrapper
        if unclosed:
            raise NotEdn(unclosed[1], f'"{unclosed[0]}" is never closed')

    def _word(self, line: int, token: str) -> None:
        if token[0] == '"':
            if STRING_END.match(token, 1):
                self._add(line, _string(token))
            else:
                self.string = [token]
                self._string_line = line
        elif token[0] not in ";#" or token[:2] in ("##", "#<", "#'"):
            value = self._mark + token[1:] if token[0] == ":" else _atom(token)
            if len(self._known) < MOST_REMEMBERED:
                self._known[token] = value
            self._add(line, value)

    def _begin(self, line: int, bracket: str) -> None:
        if self._unwrap and not self.open and self._wrapper is None and bracket in "[(":
            self._wrapper = bracket, line
        elif len(self.open) == DEEPEST:
            raise NotEdn(line, "it is nested too deeply")
        else:
            self.open.append((bracket, line, []))

    def _end(self, line: int, bracket: str) -> None:
        if not self.open:
            if self._wrapper is None or CLOSING[self._wrapper[0]] != bracket:
                raise NotEdn(line, f'"{bracket}" closes nothing')
            self._wrapper = None
            return
        opening, first, items = self.open.pop()
        if CLOSING.get(opening) != bracket:
            raise NotEdn(line, f'"{bracket}" does not close the "{opening}" of line {first}')
        if opening != "{":
            self._add(first, sorted(items, key=_rank) if opening == "#{" else items)
        elif len(items) % 2:
            last = key_text(items[-1]).replace(KEYWORD_MARK, ":").replace(ESCAPED_MARK, ":")
            raise NotEdn(first, f"a map has a key without a value; it ends with {brief(last)}")
        else:
            self._add(first, _map(first, items))

    def _add(self, line: int, value: Any) -> None:
        if not self.open and self._wrapper and self._wrapper[1] == line and not isinstance(value, list | dict):
            self.open.append((*self._wrapper, [value]))  # The list is a value itself.
            self._wrapper = None
        elif not self.open:
            self._done.append((line, value))
        elif self.open[-1][0] == DISCARD:
            self.open.pop()
        else:
            self.open[-1][2].append(value)


def key_text(key: Any) -> str:
    """A value as the key of a JSON object."""
    return key if isinstance(key, str) else json.dumps(key, separators=(",", ":"))


def _map(line: int, items: list[Any]) -> dict[str, Any]:
    keys = [key_text(key).replace(KEYWORD_MARK, "").replace(ESCAPED_MARK, "") for key in items[::2]]
    found = dict(zip(keys, items[1::2], strict=True))
    if len(found) < len(keys):
        raise NotEdn(line, f"a map has the key {brief(Counter(keys).most_common(1)[0][0])} twice")
    return found


def _rank(element: Any) -> tuple[float, str]:
    """Sets are sorted, so that equal sets become equal arrays."""
    return (element, "") if isinstance(element, int | float) else (0, repr(element))


def _string(token: str) -> str:
    if "\\" not in token:
        return token[1:-1]
    try:
        return str(json.loads(token, strict=False)).encode(errors="backslashreplace").decode()
    except ValueError:  # Regular expressions have escapes of their own.
        return token[1:-1]


def _atom(token: str) -> Any:
    if token[0] == "\\":
        return token[1:]
    if WHOLE.fullmatch(token):
        return int(token.removesuffix("N"))
    if HEXADECIMAL.fullmatch(token):
        return int(token.removesuffix("N"), 16)
    if ratio := RATIO.fullmatch(token):
        return int(ratio[1]) / int(ratio[2])
    return float(token.removesuffix("M")) if DECIMAL.fullmatch(token) else token
