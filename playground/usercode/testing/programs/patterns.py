"""Makes patterns of the lines with which programs say that they have accepted or processed something."""

import re
from collections import Counter, defaultdict
from collections.abc import Collection
from typing import NamedTuple

from playground.usercode.testing.programs.transcript import Printed

NAME = r"record-\d+"
FEWEST = 3
"""Fewer jobs could be a coincidence."""
NAMING = re.compile(r"\b([A-Za-z]{2,}):? +(?=(\S+))")
"""A word, and what follows it, as in `sent job-7`."""


def processed_pattern(lines: list[Printed], record: str) -> tuple[str, str] | None:
    """A pattern for the last line that names each record, and an example; None if no line names any.

    A program may say "got record-1" and later "shipped record-1". The pattern then asks for the word "shipped".
    """
    naming: dict[str, list[str]] = {}
    for line in lines:
        for name in dict.fromkeys(re.findall(NAME, line.text)):
            naming.setdefault(name, []).append(line.text)
    if not naming:
        return None
    # The run may have stopped in the middle of the work for a record, and another may have been tried twice.
    usual = Counter(map(len, naming.values())).most_common(1)[0][0]
    naming = {name: texts for name, texts in naming.items() if len(texts) == usual}
    last = [texts[-1] for texts in naming.values()]
    elsewhere = _words(" ".join((record, "record", *(text for texts in naming.values() for text in texts[:-1]))))
    telling = [word for word in _words(last[0]) if word not in elsewhere and all(word in _words(text) for text in last)]
    if not telling or any(len({*re.findall(NAME, text)}) > 1 for text in last):
        return NAME, last[0]
    # Neither the level of a logger nor its name, which errors have too.
    word = max(telling, key=lambda candidate: (not candidate.isupper(), candidate.endswith("ed"), len(candidate)))
    is_before = last[0].index(word) < last[0].index("record-")
    return (f"{word}.*?({NAME})" if is_before else f"({NAME}).*{word}"), last[0]


def _words(text: str) -> list[str]:
    return re.findall(r"\b[A-Za-z]{2,}\b", text)


class Verb(NamedTuple):
    """A word in front of the names of jobs, and the first line that has it."""

    word: str
    example: str
    start: str
    """A pattern for what may stand before the word."""

    @property
    def pattern(self) -> str:
        return rf"{self.start}{self.word}:? +(\S+)"


def job_verbs(
    lines: list[Printed], senders: Collection[str], failed: Collection[str] = (), are_senders_running: bool = False
) -> tuple[Verb, Verb] | None:
    """How the `senders` say that a job is accepted, and how the others say that it is done; None if they do not.

    If a worker names each job several times, as in `got job-7` and `shipped job-7`, the last one counts. It need not
    name the jobs that have `failed`. Unless the senders are still running, the last job must be done after it is sent.
    """
    named: dict[bool, dict[str, list[tuple[str, int]]]] = {True: defaultdict(list), False: defaultdict(list)}
    for place, line in enumerate(lines):
        for word, name in NAMING.findall(line.text) if line.by_program else ():
            named[line.node in senders][word].append((name, place))
    # A sender names each job once, and a worker later names the same jobs with a word that no sender uses.
    found = []
    for sent, jobs in named[True].items():
        names = {name for name, _ in jobs}
        if len(names) < max(FEWEST, len(jobs)) or sent in named[False]:
            continue
        for done, work in named[False].items():
            finished = {name for name, _ in work}
            last_sent = max((place for name, place in jobs if name in finished), default=0)
            is_in_order = are_senders_running or last_sent < work[-1][1]
            if done not in named[True] and names - {*failed} <= finished <= names and is_in_order:
                found.append((jobs[0][1], work[0][1], sent, done))
    if not found:
        return None
    _, _, sent, done = max(found)
    return (
        _verb(sent, [lines[place].text for _, place in named[True][sent]]),
        _verb(done, [lines[place].text for _, place in named[False][done]]),
    )


def _verb(word: str, texts: list[str]) -> Verb:
    """The word with the narrowest pattern that fits these lines.

    Faults bring warnings and tracebacks, in which a line such as `    sent = 0` must not count as a job.
    """
    if all(re.match(rf"{word}:? ", text) for text in texts):
        return Verb(word, texts[0], "^")
    is_indented = any(text[0].isspace() for text in texts)
    return Verb(word, texts[0], r"\b" if is_indented else r"^(?!\s).*?\b")
