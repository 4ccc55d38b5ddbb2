"""Finds the line with which a program says that it has become leader, and makes a pattern for `--leader` of it."""

import re
from collections import defaultdict
from typing import NamedTuple

from playground.usercode.hosts.program.calls import ERROR
from playground.usercode.testing.programs.transcript import Printed

ROLE = r"(?:(?:the|a|new|now)\s+)*['\"]?(?:\w+\.)?(?:leader|primary|master|coordinator)\b"
ITSELF = re.compile(
    rf"\b(?:bec[ao]m\w*|i am|i'm|entering|(?:transition|chang|switch|convert|promot)\w*(?: \w+){{0,3}} to)\s+{ROLE}"
    rf"|(?:-+>|=+>|→)\s*{ROLE}|\b(?:won|wins)(?: the)? election\b",
    re.IGNORECASE,
)
"""Words that a program says mostly of itself."""
ANYBODY = re.compile(rf"\b(?:is|elected(?: as)?|now|new)\s+{ROLE}|\b(?:leads|leader(?= (?:for|of|in) ))", re.IGNORECASE)
"""Words that a follower may say too. A bare `LEADER` is none: it may stand before a line about any term."""
DENIAL = re.compile(
    r"\b(?:no|not|old|former|lost|dead|down|from|waiting|time[ds]? ?-?out\w*|step\w*|follow\w*|fail\w*|candida\w*"
    r"|vot(?:e|ed|ing)|request\w*|start\w*|try\w*|reject\w*|receiv\w*)\b|\bleader\W{0,3}(?:none|null|false|election)",
    re.IGNORECASE,
)
NEGATION = re.compile(r"\b(?:not|no longer|cannot|fail\w*|try\w*|waiting)\b", re.IGNORECASE)
TERM = re.compile(
    r"((?i:\b(?:current_?)?(?:term|epoch|ballot|view|round)(?: is| number)?)[^\w\n]{0,3}|\bT[=:]?)(\d+)\b"
)
STANDING = re.compile(
    r"\b(?:(?:start|begin|new)\w* (?:\w+ ){0,2}election|(?:\w+ing |bec[ao]m\w+ )?candidate)", re.IGNORECASE
)
OF_ANOTHER = re.compile(r"\b(?:receiv|grant|reject|den[iy]|vot(?:ed|ing)\b|from\b)", re.IGNORECASE)


class Proposal(NamedTuple):
    """A pattern, and the first line that it matches."""

    pattern: str
    example: Printed


def leader_pattern(lines: list[Printed]) -> Proposal | None:
    """None unless a line clearly says so, and it or an earlier one tells the term."""
    lines = [line for line in lines if line.by_program]
    for words, veto in ((ITSELF, NEGATION), (ANYBODY, DENIAL)):
        tried = set[str]()
        for place, line in enumerate(lines):
            if (claim := words.search(line.text)) is None or veto.search(line.text):
                continue
            if line.level == ERROR and (words is ANYBODY or line.text[0].isspace()):  # As in a traceback's source.
                continue
            pattern = _with_term(claim) or (words is ITSELF and _with_earlier_term(claim, line.node, lines[:place]))
            if pattern and pattern not in tried and _is_said_by_leaders(pattern, lines, veto, words is ITSELF):
                return Proposal(pattern, line)
            tried.add(pattern or "")
    return None


def _with_term(words: re.Match[str], group: str = "") -> str:
    """A pattern for these words and the term in their line; empty if that has none."""
    text = words.string
    term = TERM.search(text, words.end()) or TERM.search(text[: words.start()])
    if term is None:
        return ""
    first, second = sorted((words, term), key=re.Match.start)
    between = text[first.end() : second.start()]
    is_fixed = re.fullmatch(r"[\W]*(?:(?:for|in|of|at|with|on|the|now|state|new)\b\W*)*", between, re.IGNORECASE)
    parts = {words: _literal(words[0]), term: rf"{_literal(term[1])}({group}\d+)"}
    return f"{parts[first]}{_literal(between) if is_fixed else '.*?'}{parts[second]}"


def _with_earlier_term(claim: re.Match[str], node: str, earlier: list[Printed]) -> str:
    """A program that prints `I am the leader` has mostly told before in which term it stands."""
    for line in reversed(earlier):
        standing = STANDING.search(line.text) if line.node == node and not OF_ANOTHER.search(line.text) else None
        if standing and (pattern := _with_term(standing, "?P<next>")):
            own = (other for other in earlier if re.search(pattern, other.text))
            return "" if any(OF_ANOTHER.search(other.text) for other in own) else f"{pattern}|{_literal(claim[0])}"
    return ""


def _is_said_by_leaders(pattern: str, lines: list[Printed], veto: re.Pattern[str], is_of_itself: bool) -> bool:
    """Followers may repeat who leads. Two programs that each name themselves are no reason to doubt the pattern."""
    subjects: dict[str, dict[str, str]] = defaultdict(dict)
    for line in lines:
        if (match := re.search(pattern, line.text)) and not match.groupdict().get("next"):
            if veto.search(line.text):
                return False
            before = re.findall(r"\S*\d\S*|\b[A-Z]\b", line.text[: match.start()])
            subjects[match[1] or ""][line.node] = before[-1] if before else line.node
    return all(len({*named.values()} if is_of_itself else {0}) == len(named) for named in subjects.values())


def _literal(text: str) -> str:
    """`re.escape` would also escape the spaces, and make the pattern hard to read."""
    return re.sub(r"([][().*+?^$|{}\\])", r"\\\1", text)
