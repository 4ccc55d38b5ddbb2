"""Whether a line of output complains, and so is no proof of work.

A line that is logged as an error or a warning is one, whatever it says. Any other is judged by its words, because
programs also `print` their errors, and log at the level `info` that they skip a record.
"""

import re
from collections.abc import Iterable

from playground.usercode.hosts.program.calls import ERROR, HANDLING, INFO, WARNING


def _any_of(words: str) -> str:
    """An underscore separates words too, as in the event `order_rejected`."""
    return rf"(?<![a-z])(?:{words})(?![a-z])"


DEAD_LETTERS = r"dlq|dlt|dlx|dead.?letter\w*|poison\w*|quarantin\w*|parking.?lot"
REJECTED = r"fail(?:s|ed|ure|ing)?|invalid|reject\w*|malformed|bad|unpars\w+|unprocess\w+"
FAILURE = re.compile(
    _any_of(
        rf"{DEAD_LETTERS}|{REJECTED}|err|error|exception|traceback|fatal|skip(?:s|ped|ping)?|drop(?:s|ped|ping)?"
        r"|discard\w*|ignor(?:e[ds]?|ing)|refus\w+|abort\w*|corrupt\w*|nack\w*|cannot|can't|could not|couldn't|unable"
        r"|g[ia]v\w+ up|timed out|violat\w+|mismatch\w*"
    )
    + r"|(?-i:[a-z](?:Error|Exception)\b)|[❌✗✘]",
    re.IGNORECASE,
)
TROUBLE = re.compile(
    _any_of(
        r"not|\w+n't|(?<!order )no(?= [a-z]+(?![\w-]))(?! (?:more|new|further|message|record|job|work))"
        r"|missing|lacks|unknown|unexpected|unsupported|unhandled|unrecogni[sz]ed|incomplete"
        r"|wrong|oops|retrying|will retry|requeu\w+"
    ),
    re.IGNORECASE,
)
"""Words that a line of success may have too."""
WARNS = re.compile(_any_of("warn|warning") + "|⚠", re.IGNORECASE)
NO_EVENT = re.compile(
    r"""\w+["']?\s*[=:]\s*(?:none|null|false|0|\[\]|\{\}|""|'')(?=\s*(?:$|[,;|)}\]]|\w+[=:]))"""
    r"""|\w*(?:s|ed|count)(?:=|["']: ?)\d+\b"""
    r"|(?:\b(?:no|without|with 0|after \d+)|[,(] ?\d+) (?:err|fail|skip|drop|reject|invalid|warn|problem|issue)\w*"
    r"|corn\.error\b",
    re.IGNORECASE,
)
"""An empty field or a count, as in `"error": null`, `failed=0` and `after 2 failed attempts`. Uvicorn and its
like call their only logger `uvicorn.error`."""
DONE_BEFORE = re.compile(_any_of("already|duplicate"), re.IGNORECASE)
DEAD_LETTER_TOPIC = re.compile(_any_of(f"{DEAD_LETTERS}|{REJECTED}"), re.IGNORECASE)
TOKEN = re.compile(r"\w+(?:[.-]\w+)*")


def complaint_in(line: str, level: str, harmless: Iterable[str] = ()) -> str:
    """`ERROR`, `WARNING` or `HANDLING`; empty if the line has none. `level` is as in `calls.Print`.

    The `harmless` names mean nothing, although they sound like trouble: a topic may be called `failed-payments`.
    """
    if level == ERROR:
        return ERROR
    words = NO_EVENT.sub("", line)
    if harmless:
        words = TOKEN.sub(lambda token: "" if token[0] in harmless else token[0], words)
    if FAILURE.search(words):
        return ERROR
    if level == WARNING or TROUBLE.search(words) or (level != INFO and WARNS.search(words)):
        return WARNING
    return HANDLING if level == HANDLING else ""


def alarming_names(texts: Iterable[str]) -> tuple[str, ...]:
    """The names in these texts that would make a line a complaint."""
    tokens = dict.fromkeys(token for text in texts for token in TOKEN.findall(text))
    return tuple(token for token in tokens if complaint_in(token, ""))
