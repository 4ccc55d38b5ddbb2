"""Sees in a dry run whether the programs reject their records or jobs, so that no line can be taken for work.

A record is rejected if an error names it, or if any complaint is the last that is heard of it. A complaint that names
no record is about those that its program has just named. What a program also says before the first record arrives is a
habit, and about none.
"""

import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence

from algorithms.units import MS
from playground.io import brief
from playground.text import join_with_and
from playground.usercode.hosts.program import BEGINNING, DEAD_LETTER_TOPIC, FRAME, alarming_names, complaint_in
from playground.usercode.hosts.program.calls import CAUGHT, ERROR
from playground.usercode.testing.programs.observations import ProgramObservations
from playground.usercode.testing.programs.patterns import NAME
from playground.usercode.testing.programs.setup import BURSTS, Setup, topic_of_record
from playground.usercode.testing.programs.transcript import Printed

BATCH = 100 * MS
"""Records that are named so shortly after each other may be rejected together."""
NEARLY_ALL = 0.9
"""A program that skips duplicates may take the first record, and all others for copies of it."""
LONGEST_QUOTE = 160
OF_THE_RECORD = re.compile(
    r"KeyError: '(?![A-Z_]+')[A-Za-z_]\w*'|error: unpack|IntegrityError: NOT NULL"
    r"|(?:Value|Index|\w*(?:Validation|Decod\w+|Schema|[sS]erializ\w+|Unpickling))Error\b"
    r"|(?:Type|Attribute)Error: .*(?:NoneType|__init__\(\)|indices must be|'dict' object)"
    r"|\w*(?:Invalid|Malformed|Missing|Bad)(?:Record|Message|Event|Field|Payload|Order|Data|Input)"
)
"""How Python and its libraries say that a value lacks a field, or has the wrong format.

A key in capitals is a missing environment variable.
"""


class Complaints:
    """Sorts the complaints in some lines by the records that they are about.

    `name` is the pattern of a record's name, and the first record arrives at `begin` (us).
    """

    def __init__(self, lines: Iterable[Printed], name: str, harmless: Collection[str], begin: int = 0) -> None:
        self._name = re.compile(name)
        self._begin = begin
        self.harmless = harmless
        self.all: list[Printed] = []
        """The complaints that are no habit."""
        self.named_at: dict[str, int] = {}
        """By record: when a line has last named it."""
        self._against: dict[str, list[Printed]] = defaultdict(list)
        self._habits: set[str] = set()
        self._preludes: set[str] = set()
        """What has come before any record was named. It belongs to the next record, and not to the last one."""
        self._batches: dict[str, dict[str, int]] = defaultdict(dict)
        """By node: the records that it has just named, and when."""
        for line in lines:
            if line.by_program or line.level:
                self._take(line)

    def grade(self, line: Printed) -> str:
        """As `complaint_in`. An exception that the program has kept to itself is `CAUGHT`."""
        return CAUGHT if line.level == CAUGHT else complaint_in(line.text, line.level, self.harmless)

    def _take(self, line: Printed) -> None:
        names = [] if line.level == CAUGHT else self._name.findall(line.text)
        if names:
            self.named_at |= dict.fromkeys(names, line.at)
            recent = {name: at for name, at in self._batches[line.node].items() if line.at - at < BATCH}
            self._batches[line.node] = recent | dict.fromkeys(names, line.at)
        if self.grade(line):
            self._take_complaint(line, names)
            return
        for name in names:  # It has got over a warning, as about a field for which it has a default.
            self._against[name] = [earlier for earlier in self._against[name] if self.grade(earlier) == ERROR]

    def _take_complaint(self, line: Printed, names: list[str]) -> None:
        if not names:
            shape = re.sub(r"\d+", "", line.text)
            if line.at < self._begin:
                self._habits.add(shape)
            if shape in self._habits:
                return
            if not self.named_at and self.grade(line) != ERROR:
                self._preludes.add(shape)
            if shape not in self._preludes:
                names = [*self._batches[line.node]]
        self.all.append(line)
        for name in names:
            self._against[name].append(line)

    @property
    def rejected(self) -> set[str]:
        return {name for name, complaints in self._against.items() if complaints}

    def against_nearly_all(self, records: Collection[str]) -> Printed | None:
        """The first complaint, if these records are rejected. The run may have ended amid the work for the last."""
        rejected = self.rejected
        end = max(self.named_at.values(), default=0)
        named = [name for name in self.named_at if name in records]
        settled = [name for name in named if name in rejected or end - self.named_at[name] >= BATCH]
        found = [name for name in settled if name in rejected]
        if not found or len(found) < NEARLY_ALL * len(settled) or 2 * len(found) < len(named):
            return None
        complaints = self._against[found[0]]
        return next((line for line in complaints if line.by_program), complaints[0])

    def quote(self, first: Printed) -> str:
        """A clause such as `app printed "invalid order"`. Of a traceback, only the exception is of interest."""
        if first.level == CAUGHT:
            return f"{first.node} raised {brief(first.text, LONGEST_QUOTE)}"
        if not first.by_program:
            return f"{first.node} {first.text}"
        same_turn = [line.text for line in self.all if line.by_program and line[:2] == first[:2]]
        texts = _exception_in(same_turn) or [first.text]
        return f'{first.node} printed "{brief(" ".join(text.strip() for text in texts), LONGEST_QUOTE)}"'


def _exception_in(texts: Sequence[str]) -> Sequence[str]:
    """The first lines after the frames of a traceback; empty if there is none."""
    is_in_frames = False
    for place, text in enumerate(texts):
        if text.endswith(BEGINNING) or FRAME.match(text):
            is_in_frames = True
        elif is_in_frames and not text[0].isspace():
            has_details = any(later[0].isspace() and not FRAME.match(later) for later in texts[place + 1 : place + 3])
            return texts[place : place + 3] if has_details else [text]
    return []


def harmless_names(setup: Setup, seen: ProgramObservations) -> tuple[str, ...]:
    """The topics, nodes and words of our records that sound like trouble. A topic for dead letters does mean it."""
    written = (str(call.key) for call in seen.operations if call.f == "produce")
    topics = (topic for topic in written if not DEAD_LETTER_TOPIC.search(topic))
    return alarming_names((*setup.input, *topics, setup.record, *seen.programs))


def complaints_about_input(setup: Setup, seen: ProgramObservations) -> Complaints:
    lines = sorted((*seen.lines, *_dead_letters(setup, seen)), key=lambda line: line.at)
    return Complaints(lines, NAME, harmless_names(setup, seen), setup.window.start)


def _dead_letters(setup: Setup, seen: ProgramObservations) -> Iterator[Printed]:
    """What the programs write to a topic for dead letters, as if they had said so."""
    for call in seen.operations:
        topic = str(call.key)
        if call.f == "produce" and topic not in setup.input and DEAD_LETTER_TOPIC.search(topic):
            text = f"sent {join_with_and(re.findall(NAME, str(call.argument)) or ['a record'])} to {topic}"
            yield Printed(call.invoked_at or 0, call.client, text, by_program=False, level=ERROR)


def rejection_of_input(setup: Setup, seen: ProgramObservations, complaints: Complaints) -> Printed | None:
    """The first complaint, if the programs reject the records of some topic."""
    by_topic = defaultdict(list)
    for name in complaints.named_at:
        by_topic[topic_of_record(setup.input, int(name.partition("-")[2]))].append(name)
    if by_topic:
        return next(filter(None, map(complaints.against_nearly_all, by_topic.values())), None)
    # No line names a record. A client library complains too, but only while it settles down.
    found = complaints.all
    has_given_up = any(complaints.grade(line) in (ERROR, CAUGHT) and line.node in seen.ended for line in found)
    halfway = setup.window.start + len(setup.window) // 2
    goes_on = any(found[0].at < line.at and line.at > halfway for line in found)
    if not has_given_up and not goes_on:
        return None
    return next((line for line in reversed(found) if line.by_program), found[-1])


def crash_on_input(setup: Setup, seen: ProgramObservations) -> str:
    """A clause that names the exception, if the first of the records that we have made up seem to cause it."""
    if not setup.input or setup.is_record_given:
        return ""
    crashes = ((node, failure) for node, life in seen.lives for failure in life.crashes)
    deaths = ((node, death.failure) for node, life in seen.lives for death in life.raised if death.is_own)
    for node, failure in (*crashes, *deaths):
        at = next((line.at for line in seen.lines if not line.by_program and failure in line.text), 0)
        named = {name for line in seen.lines if line.at <= at for name in re.findall(NAME, line.text)}
        if OF_THE_RECORD.match(failure) and at >= setup.window.start and len(named) <= max(BURSTS):
            return f"{node} failed with {brief(failure, LONGEST_QUOTE)}"
    return ""
