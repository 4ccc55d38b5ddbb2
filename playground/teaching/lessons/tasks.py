"""Parses the fenced blocks: lines to run, questions, goals and claims.

Questions to the cluster are conditions in braces, at the end of a line.
"""

import re
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import Record
from playground.cluster import Recording
from playground.io import BadInput, Range, read_duration, read_share, read_whole
from playground.language import Names, no_such, parse_condition, parse_step
from playground.migrations import migrate_settings, migrate_step
from playground.model import Both, Call, Condition, Constant, Line, Negation, Term, introduced
from playground.scripts.conditions import condition_on
from playground.system_api import planted_bug
from playground.teaching.lessons.blocks import Block, Written
from playground.teaching.lessons.lesson import (
    CounterRun,
    DeadEnd,
    Doubt,
    Exercise,
    Goal,
    Need,
    Obstacle,
    Option,
    Predict,
    Premise,
    Quiz,
    Setup,
    WrongSolution,
)

OTHERWISE = "otherwise"
RIGHT = "{right}"
MOST_OPTIONS = 9
"""Each has a digit."""
BUDGET = Range(0, 1_000)
SOLUTION_TIME_LIMIT = 10_000_000
"""The default time limit of a solution: ten virtual seconds."""
IN_GOAL = ("need", "then-need", "lost", "not-yet", "faults", "forbid", "hint", "within", "auto-time")
SETTING = re.compile(r"set\s+[\w.]+\s*=")
"""A command may begin with `set` too."""


Validate = Callable[[Condition], str]
"""Returns the error in a condition that decides an answer or a goal; empty if it is valid."""


class Entry(NamedTuple):
    """A line of a block with those that continue it. `word` is its keyword, or empty for free text."""

    number: int
    word: str
    text: str


class Place(Record, frozen=True):
    """The file that is being read, and the nodes and services that its sentences may name."""

    where: str
    names: Names

    def wrong(self, line: int, sentence: str) -> BadInput:
        """An error on this line, to be raised by the caller."""
        return BadInput(f"{self.where}, line {line}: {sentence}")

    @contextmanager
    def at(self, line: int) -> Iterator[None]:
        """Add the file and the line to an error inside the block."""
        try:
            yield
        except BadInput as error:
            raise self.wrong(line, str(error)) from None

    def condition(self, text: str, line: int) -> Condition:
        return parse_condition(migrate_step(text), self.where, line, self.names)

    def require_valid(self, condition: Condition, line: int, validate: Validate) -> Condition:
        """Return the condition, or raise BadInput with its error."""
        if error := validate(condition):
            raise self.wrong(line, error)
        return condition

    def braces(self, entry: Entry) -> tuple[str, str]:
        """The text before the braces that end a line, and the text in them."""
        before, brace, inside = entry.text.rpartition("{")
        if not brace or not inside.endswith("}"):
            raise self.wrong(entry.number, "the line must end with a condition in braces")
        return before.strip(), inside[:-1].strip()

    def term(self, entry: Entry) -> Term:
        """The question in the braces that end a line."""
        found = self.condition(self.braces(entry)[1], entry.number)
        if not isinstance(found, Term):
            raise self.wrong(entry.number, f'"{entry.word}" takes a question like {{role(n1)}}, not a comparison')
        return found

    def known(self, entry: Entry, known: tuple[str, ...]) -> str:
        """The text of a line, which must be one of `known`."""
        if entry.text not in known:
            raise self.wrong(entry.number, no_such(entry.word, entry.text, known, known))
        return entry.text


def entries_of(block: Block, keywords: tuple[str, ...]) -> list[Entry]:
    """The lines of a block without its comments, each with the keyword that it begins with."""
    entries: list[Entry] = []
    for line in _meant(block.lines):
        word, rest = first_word(line.text)
        continues = line.is_indented and bool(entries)
        if word in keywords and not (continues and word not in ("-", "why", "hint")):
            entries.append(Entry(line.number, word, rest))
        elif continues:
            entries[-1] = entries[-1]._replace(text=f"{entries[-1].text} {line.text}")
        else:
            entries.append(Entry(line.number, "", line.text))
    return entries


def first_word(text: str) -> tuple[str, str]:
    """Split a text at its first white space of any kind, such as a no-break space that was pasted from a page."""
    word, rest, *_ = (*text.split(maxsplit=1), "", "")
    return word, rest.strip()


def _meant(lines: Iterable[Written]) -> list[Written]:
    return [line for line in lines if not line.text.startswith("#")]


# ---------------------------------------------------------------- run, solution, counter


def read_steps(written: Iterable[Written], place: Place) -> tuple[tuple[Line, ...], Place]:
    """The steps, and a `Place` with the names that they give to nodes."""
    lines = []
    for line in _meant(written):
        step = parse_step(migrate_step(line.text), place.where, line.number, place.names)
        place = Place(place.where, place.names.and_nodes(introduced(step)))
        lines.append(Line(line.number, step))
    return tuple(lines), place


def read_lines(block: Block, place: Place) -> tuple[tuple[Line, ...], Place]:
    """The lines of a block, which must not be empty."""
    if not _meant(block.lines):
        raise place.wrong(block.line, f"this {block.kind} is empty")
    return read_steps(block.lines, place)


def counter(block: Block, setup: Setup, usual: tuple[Line, ...], place: Place) -> tuple[CounterRun, str]:
    """Parse `if TEXT`, `set KEY=VALUE`, `plant BUG`, `seed NUMBER`, and steps that replace the `usual` ones.

    Also return the note about retired settings, if there is one.
    """
    text = ""
    steps = []
    settings = []
    for line in block.lines:
        word, rest = first_word(line.text)
        with place.at(line.number):
            if word == "if":
                text = rest.rstrip(".")
            elif word == "seed":
                setup = replace(setup, seed=read_whole(rest))
            elif word == "plant":
                setup = replace(setup, bug="" if rest == "nothing" else planted_bug(rest).mutation.name)
            elif SETTING.match(line.text):
                settings.append(rest)
            else:
                steps.append(line)
    settings, note = migrate_settings(settings, {service.name: service.kind for service in setup.spec.services})
    if settings:
        from playground.debugger.time_travel import with_settings  # It loads all checkers.

        with place.at(block.line):
            setup = replace(setup, spec=with_settings(Recording(setup.spec, setup.seed, (), 0), settings).spec)
        place = Place(place.where, place.names.and_nodes((*setup.spec.nodes, *setup.spec.clients)))
    return CounterRun(block.line, text, setup, read_steps(steps, place)[0] or usual), note


# ---------------------------------------------------------------- claim


def premises(block: Block, place: Place) -> tuple[Premise, ...]:
    """Parse a block with one condition per line."""
    return tuple(Premise(line.number, place.condition(line.text, line.number)) for line in _meant(block.lines))


# ---------------------------------------------------------------- predict and quiz


def predict(block: Block, place: Place, validate: Validate) -> Predict:
    """Parse the question, followed by `- TEXT {CONDITION}` for each option, or by `answer {TERM}`."""
    entries = entries_of(block, ("-", "why", "answer", "tolerance"))
    text, why, offered = _question(block, entries, place)
    options = []
    for entry, reason in offered:
        before, inside = place.braces(entry)
        condition = None
        if inside != OTHERWISE:
            condition = place.require_valid(place.condition(inside, entry.number), entry.number, validate)
        options.append(Option(before, condition, reason))
    term = None
    tolerance = 0.0
    for entry in entries:
        if entry.word == "answer":
            term = place.term(entry)
            place.require_valid(condition_on(term), entry.number, validate)
        elif entry.word == "tolerance":
            with place.at(entry.number):
                tolerance = read_share(entry.text)
    if len(options) == 1 or bool(options) == (term is not None):
        sentence = 'a predict has options ("- TEXT {CONDITION}", two or more) or one "answer {TERM}"'
        raise place.wrong(block.line, sentence)
    return Predict(text, tuple(options), term, tolerance, why)


def quiz(block: Block, place: Place) -> Quiz:
    """Parse the question, followed by `- TEXT` for each option, of which one ends with `{right}`."""
    text, why, offered = _question(block, entries_of(block, ("-", "why")), place)
    right = [number for number, (entry, _) in enumerate(offered, 1) if entry.text.endswith(RIGHT)]
    if len(offered) < 2 or len(right) != 1:
        raise place.wrong(block.line, f'a quiz has two or more options ("- TEXT"), and exactly one ends with {RIGHT}')
    options = tuple(Option(entry.text.removesuffix(RIGHT).strip(), None, reason) for entry, reason in offered)
    return Quiz(text, options, right[0], why)


def _question(block: Block, entries: list[Entry], place: Place) -> tuple[str, str, list[tuple[Entry, str]]]:
    """The question, its own `why`, and each option with the `why` that follows it."""
    offered: list[Entry] = []
    reasons = [""]
    for entry in entries:
        if entry.word == "-":
            offered.append(entry)
            reasons.append("")
        elif entry.word == "why":
            reasons[-1] = f"{reasons[-1]} {entry.text}".strip()
        elif not entry.word and offered:
            raise place.wrong(entry.number, 'after an option comes "why TEXT", another option, or an indented line')
    text = " ".join(entry.text for entry in entries if not entry.word)
    if not text:
        raise place.wrong(block.line, f"this {block.kind} asks nothing")
    if len(offered) > MOST_OPTIONS:
        raise place.wrong(block.line, f"a {block.kind} has {MOST_OPTIONS} options at most")
    return text, reasons[0], list(zip(offered, reasons[1:], strict=True))


# ---------------------------------------------------------------- goal


def goal(block: Block, solution: tuple[Line, ...], place: Place, validate: Validate) -> tuple[Goal, list[Doubt]]:
    """Parse the task in words, `{CONDITION}`, and the lines that begin with a keyword.

    A line of the task may itself begin with "lost" or "not-yet", so one without a condition is text.
    """
    others = []
    dead_ends = []
    obstacles = []
    doubts = []
    for entry in entries_of(block, IN_GOAL):
        if entry.word not in ("lost", "not-yet"):
            others.append(entry)
            continue
        try:
            text, condition = _reason(entry, place)
        except BadInput as error:
            others.append(_as_text(entry))
            if "{" in entry.text:
                doubts.append(shown_as_text(entry.number, error))
            continue
        place.require_valid(condition, entry.number, validate)
        if entry.word == "lost":
            dead_ends.append(DeadEnd(text, condition))
        else:
            obstacles.append(Obstacle(text, condition))
    found = Goal("", (), SOLUTION_TIME_LIMIT, (), solution, dead_ends=tuple(dead_ends), obstacles=tuple(obstacles))
    return _filled(found, others, block, place, validate), doubts


def shown_as_text(line: int, error: BadInput) -> Doubt:
    """Return the doubt about something that looks like a part of a goal, but has this `error`."""
    return Doubt(line, f"readers see this as text, because of a mistake ({error})")


def _as_text(entry: Entry) -> Entry:
    return Entry(entry.number, "", f"{entry.word} {entry.text}")


def _reason(entry: Entry, place: Place) -> tuple[str, Condition]:
    text, inside = place.braces(entry)
    if not text:
        example = f"{entry.word} n1 has been restarted. {{up(n1)}}"
        raise place.wrong(entry.number, f'a "{entry.word}" tells the reader why, as in "{example}"')
    return text, place.condition(inside, entry.number)


def wrong_solution(block: Block, place: Place) -> WrongSolution:
    """Parse one line that says what is tried, followed by the steps."""
    lines = _meant(block.lines)
    # If the words were left out, the first step would pass for them, and be missing from what is tried.
    if len(lines) < 2 or _is_step(lines[0].text):
        raise place.wrong(block.line, "a wrong solution has a first line in words, and its steps below that")
    return WrongSolution(block.line, lines[0].text, read_steps(lines[1:], place)[0])


def _is_step(text: str) -> bool:
    try:
        parse_step(text)
    except BadInput:
        return False
    return text[0].islower()


def exercise(
    block: Block, skeleton: Block, reference: Block, trial: tuple[Line, ...], place: Place, validate: Validate
) -> Goal:
    """Parse the task in words, `file NAME.py`, `hint` and `need`. Every check of the cluster must hold too."""
    entries = entries_of(block, ("file", "need", "hint"))
    file = next((entry.text for entry in entries if entry.word == "file"), "")
    if not re.fullmatch(r"\w{1,40}\.py", file, re.ASCII):
        raise place.wrong(block.line, 'a code names the file of the reader, without a folder, as in "file echo.py"')
    checks = tuple(Need("", Negation(Call("broken", (Constant(check),)))) for check in place.names.checks)
    found = Goal("", checks, 0, (), trial, exercise=Exercise(file, f"{skeleton.source}\n", f"{reference.source}\n"))
    return _filled(found, [entry for entry in entries if entry.word != "file"], block, place, validate)


def _filled(found: Goal, entries: list[Entry], block: Block, place: Place, validate: Validate) -> Goal:
    for entry in entries:
        if entry.word in ("need", "then-need") or (not entry.word and entry.text.startswith("{")):
            text, inside = place.braces(entry)
            whole = place.require_valid(place.condition(inside, entry.number), entry.number, validate)
            parts = whole.conditions if isinstance(whole, Both) and not text else (whole,)
            needs = (Need(text, part, entry.word == "then-need") for part in parts)
            found = replace(found, needs=(*found.needs, *needs))
        else:
            with place.at(entry.number):
                found = _with(found, entry)
    if not found.needs or not found.text:
        raise place.wrong(block.line, "a goal needs a task in words, and in braces the condition that ends it")
    return found


def _with(found: Goal, entry: Entry) -> Goal:
    match entry.word:
        case "hint":
            return replace(found, hints=(*found.hints, entry.text))
        case "within":
            return replace(found, within=read_duration(entry.text))
        case "faults":
            return replace(found, faults=read_whole(entry.text, BUDGET))
        case "auto-time":
            if entry.text:
                raise BadInput('"auto-time" stands alone on its line')
            return replace(found, allows_auto_time=True)
        case "forbid":
            words = (word.strip('"') for word in re.findall(r'"[^"]+"|[^\s,]+', entry.text))
            return replace(found, forbidden=(*found.forbidden, *words))
        case _:
            return replace(found, text=f"{found.text} {entry.text}".strip())
