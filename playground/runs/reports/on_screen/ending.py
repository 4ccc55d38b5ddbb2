"""A scenario on the screen at its last step: what must be read from the live run, before a thread takes over."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import counted
from playground.checks.harm import Harm
from playground.runs.narration.captions.progress import unmet_caption
from playground.runs.scenarios.scenario import Scenario
from playground.runs.steps.script import Script
from playground.runs.steps.show import GAP
from playground.session.language import write_term
from playground.session.language.conditions import Call
from playground.session.language.requests import request_of
from playground.session.language.steps import Show
from playground.session.plugin.followed import Tone
from playground.session.recording import Recording
from playground.session.session import Session

POINT = "point"
"""Takes the place of the question if a `show` has its own sentence."""
LONGER = 3
"""A scenario's time to recover is measured for its own faults. After a user's, a service gets so many times that."""
SHA_256 = re.compile(r"\b([0-9a-f]{8})[0-9a-f]{56}\b")


class Cell(NamedTuple):
    """A text of the result, with the tone that gives it its colour."""

    text: str
    tone: Tone = "plain"


class Shown(NamedTuple):
    """The answer to a `show` step. `about` is the question's first argument, such as a service or a group."""

    question: str
    about: str
    value: str
    line: str


class Ending(NamedTuple):
    """A scenario at its last step, as values that another thread may work on."""

    scenario: Scenario
    recording: Recording
    unmet: tuple[str, ...]
    """A sentence for each step that did not come true."""
    remarks: tuple[Cell, ...]
    """Files that were read back, and warnings."""
    seen: Mapping[str, Harm]
    """By service: the harm that the screen has shown. It includes what no check forbids."""
    shown: tuple[Shown, ...] = ()
    """The answers to `show` steps. Their labels describe the run that the scenario expects, so any other has none."""

    @classmethod
    def of(cls, scenario: Scenario, script: Script, seen: Mapping[str, Harm] | None = None) -> Ending:
        """The ending of a script that is over. Its session must still be at that instant."""
        session = script.session
        script.miss()
        unmet = tuple(
            unmet_caption(claim, scenario.lines, script) for claim in script.checked_claims() if not claim.held
        )
        warnings = (
            Cell(as_sentence(warning, session.world.names), "waiting") for warning in session.remarks(warnings=True)
        )
        remarks = (*_files(session), *warnings, *_unanswered(script))
        shown = () if unmet else (*_shown(scenario, script),)
        return cls(scenario, session.recording(), unmet, remarks, seen or {}, shown)

    def without_point(self) -> Ending:
        """The ending of a run in which the user has acted. The scenario's words and time to recover need not hold."""
        expect = replace(self.scenario.expect, settle=LONGER * self.scenario.expect.settle, because="")
        return self._replace(shown=(), scenario=replace(self.scenario, expect=expect))


def _unanswered(script: Script) -> Iterator[Cell]:
    """A remark on open requests. A last step often waits only for the servers, so their clients need not be stuck."""
    count = sum(script.session.answers.outcome(asked.request_id) is None for asked in script.asked if asked.line)
    if count:
        yield Cell(f"The scenario ends with {counted(count, 'step')} still unanswered.")


def _shown(scenario: Scenario, script: Script) -> Iterator[Shown]:
    """The answers to `show` steps, without tables. A step is known by its label."""
    steps = (line.step for line in scenario.lines)
    asked = {show.label or write_term(show.what): show.what for show in steps if isinstance(show, Show)}
    for block in (block for block in script.shown if not block.rows):
        what = asked.get(block.label)
        question, arguments = (what.function, what.arguments) if isinstance(what, Call) else ("", ())
        about = write_term(arguments[0]) if arguments else ""
        for answer, line in zip(block.answers, block.lines, strict=True):
            if question == "chosen":
                answer, line = answer.replace("|", " and "), line.replace("|", " and ")
            yield Shown(POINT if GAP in block.label else question, about, answer, line)


def _files(session: Session) -> Iterator[Cell]:
    """Whether the files came back. Reads with the same result share a line."""
    told: Counter[Cell] = Counter()
    names: dict[str, str] = {}  # By SHA-256: the first file with that content.
    for number, ask in session.answers.requests.items():
        row, remark = request_of(type(ask.request)), session.remark(number)
        outcome = session.answers.outcome(number)
        if row is None or row.is_intact is None or outcome is None:
            continue
        short = SHA_256.sub(r"\1...", remark)
        if row.is_intact(ask.request, outcome, session):
            name, digest = short.rpartition(": ")[0], SHA_256.search(remark)
            first = names.setdefault(digest[0], name) if digest else name
            twin = f"; it has the same content as {first}" if first != name else ""
            told[Cell(f"File {short} matches{twin}", "good")] += 1
        else:
            told[Cell(f"File {short}", "bad")] += 1
    for (text, tone), count in told.items():
        yield Cell(f"{text}{f' ({count} reads)' if count > 1 else ''}.", tone)


def as_sentence(clause: str, names: Sequence[str]) -> str:
    """The clause with a capital and a full stop. One of these `names` keeps its spelling at the beginning."""
    is_a_name = clause.partition(" ")[0].removesuffix("'s").rstrip(",").replace("=", "_") in names
    return f"{clause[0] if is_a_name else clause[0].upper()}{clause[1:].rstrip('.')}."
