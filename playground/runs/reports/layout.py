"""Fits the strips, the table and the causes of a run into the lines that its report has left for them.

Details go one at a time, the least important first, until the rest fits; -v shows them all. If even that is not enough,
the reader has to scroll anyway, and gets every sentence.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from textwrap import wrap
from typing import Any, NamedTuple

from msgspec.structs import replace
from rich.text import Text

from playground.figures.record import ServiceFigures
from playground.runs.playing.overview import Overview
from playground.runs.playing.result import RunResult
from playground.runs.playing.scoreboard import traffic_rows
from playground.runs.reports.figure_table import GLUE, OUTAGE, ROWS, UNREAD, recovery_sentence, run_rows, table_lines
from playground.runs.reports.sentences import Urgency, idle_lines, ranked_causes, shortfall_lines
from playground.runs.reports.strips import Strips, names_of_strips

FEWEST_LANES = 3
AXIS_AND_LEGEND = 2
ROOMY_COLUMN = 19
SHORT_TIMEOUTS = "short timeouts"
"""No longer than the labels of the table's rows."""
ROWS_OF_RECOVERY, SENTENCE, FIRST_KINDS, NO_RECOVERY = "rows", "sentence", "first kinds", "none"
"""How the work of recovery is told, from full to brief."""


class Brevity(NamedTuple):
    """What a report leaves out."""

    recovery: str = ROWS_OF_RECOVERY
    with_quiet_rows: bool = True
    detailed: Collection[str] = ROWS
    """The rows whose cells keep their details."""
    with_cluster_line: bool = True
    """Otherwise the corner of the table says what matters most of it."""
    dropped: frozenset[str] = frozenset()
    """Sentences on causes."""
    with_clients: bool = True
    """Whether a client that was cut off has a strip of its own."""
    with_unread_row: bool = True
    """A group that was behind for longer than the outage has a sentence with that time."""
    with_phases: bool = True
    """Otherwise only the main sentences are left, and an outage has only its main cause."""


class Layout:
    """The middle of a report, `width` columns wide. It does not repeat the sentences that were `told` above it."""

    def __init__(self, result: RunResult, overview: Overview, width: int, verbose: bool, told: Collection[str]) -> None:
        self._result = result
        self._overview = overview
        self._width = width
        self._causes = [(urgency, sentence) for urgency, sentence in ranked_causes(result) if sentence not in told]
        plain = ranked_causes(replace(result, figures=_without_phases(result.figures)))
        self._main_causes = [
            sentence for urgency, sentence in plain if urgency is Urgency.MAIN and sentence not in told
        ]
        by_design = (line for finding in result.by_design if finding.is_accepted for line in finding.lines())
        self._remarks = _in_few_lines([*by_design, *shortfall_lines(result, verbose)], width)
        self._idle = _in_few_lines(list(idle_lines(overview)), width)
        self._lanes = len(self.strips().lanes)

    def strips(self, most_lanes: int = FEWEST_LANES, with_clients: bool = True) -> Strips:
        """The picture. Its faults get `most_lanes`, but never fewer than `FEWEST_LANES`."""
        overview = self._overview
        if not with_clients:
            experiences = {name: own._replace(client_outages={}) for name, own in overview.experiences.items()}
            overview = replace(overview, experiences=experiences)
        return Strips(overview, self._width, max(FEWEST_LANES, most_lanes))

    def fitted(self, room: int | None) -> tuple[Strips, list[Text]]:
        """The picture, and all lines with it. They are at most `room`, if that can be had."""
        fitting = (each for each in self._brevities() if room is None or self._height(each) <= room)
        brevity = next(fitting, Brevity(recovery=SENTENCE, with_quiet_rows=False))
        brevity = self._with_sentences_back(brevity, room or 0)
        spare = (room or 0) - self._height(brevity)
        strips = self.strips(self._lanes + spare, brevity.with_clients)
        picture = list(strips.lines())
        if strips.names_faults and len(strips.lanes) - self._lanes < spare:
            picture.append(Text())
        return strips, [*(Text(line, "yellow") for line in self._idle), *picture, *self._below_strips(brevity)]

    def _with_sentences_back(self, brevity: Brevity, room: int) -> Brevity:
        """A later cut may have saved more lines than were needed. The most urgent sentences get them."""
        for _, sentence in sorted(self._causes, key=lambda cause: -cause[0]):
            fuller = brevity._replace(dropped=brevity.dropped - {sentence})
            if fuller != brevity and self._height(fuller) <= room:
                brevity = fuller
        return brevity

    def _height(self, brevity: Brevity) -> int:
        overview = self._overview
        strips = len(names_of_strips(overview)) if brevity.with_clients else len(overview.experiences)
        return len(self._idle) + AXIS_AND_LEGEND + self._lanes + strips + len(self._below_strips(brevity))

    def _brevities(self) -> Iterator[Brevity]:
        """From full to brief."""
        brevity = Brevity()
        has_wide_columns = (len(self._overview.figures) + 1) * ROOMY_COLUMN <= self._width
        for with_quiet_rows in (True, False):
            for recovery in (ROWS_OF_RECOVERY, SENTENCE) if has_wide_columns else (SENTENCE,):
                brevity = brevity._replace(recovery=recovery, with_quiet_rows=with_quiet_rows)
                yield brevity
        for cut in self._cuts():
            brevity = brevity._replace(**cut)
            yield brevity

    def _cuts(self) -> Iterator[dict[str, Any]]:
        """Each is a change of `Brevity` that comes on top of the earlier ones."""
        dropped: set[str] = set()

        def sentences(urgency: Urgency) -> Iterator[dict[str, Any]]:
            for sentence in (sentence for own, sentence in reversed(self._causes) if own is urgency):
                dropped.add(sentence)
                yield {"dropped": frozenset(dropped)}

        yield {"recovery": FIRST_KINDS}
        yield {"recovery": NO_RECOVERY}
        yield from sentences(Urgency.REPEATS)
        yield {"detailed": (OUTAGE,)}
        yield {"with_cluster_line": not self._result.short_timeouts}
        yield from sentences(Urgency.FAIL_OVER)
        yield {"with_clients": False}
        yield {"detailed": ()}
        yield from sentences(Urgency.DETAIL)
        yield {"with_unread_row": False}
        yield {"with_phases": False}

    def _below_strips(self, brevity: Brevity) -> list[Text]:
        result = self._result
        with_recovery = brevity.recovery == ROWS_OF_RECOVERY
        rows = run_rows(self._overview, with_recovery, brevity.with_quiet_rows, brevity.detailed)
        rows = [row for row in rows if brevity.with_unread_row or row[0] != UNREAD]
        heading, *table = table_lines([*rows, *traffic_rows(result.shown)], self._width)
        assumed = wrapped(result.cluster_line or result.short_timeouts, self._width)
        if not brevity.with_cluster_line:
            heading = SHORT_TIMEOUTS + heading[len(SHORT_TIMEOUTS) :]
            assumed = []
        sentences = [sentence for _, sentence in self._causes if sentence not in brevity.dropped]
        if not brevity.with_phases:
            sentences = self._main_causes
        if brevity.recovery in (SENTENCE, FIRST_KINDS):
            sentences.insert(0, recovery_sentence(self._overview, 1 if brevity.recovery == FIRST_KINDS else None))
        return [
            Text(heading, "bold"),
            *map(Text, table),
            *(Text(line) for sentence in sentences for line in wrapped(sentence, self._width)),
            *(Text(line, "yellow") for line in self._remarks),
            *(Text(line, "dim") for line in assumed),
        ]


def _without_phases(services: Mapping[str, ServiceFigures]) -> dict[str, ServiceFigures]:
    return {
        name: replace(figures, outage=figures.outage and replace(figures.outage, phases=()))
        for name, figures in services.items()
    }


def _in_few_lines(lines: Sequence[str], width: int) -> list[str]:
    """The lines within this width. An indented one joins the rest of a wrapped one, if it fits there as a whole."""
    found: list[str] = []
    for line in lines:
        if line.startswith(" ") and found[-1].startswith(" ") and len(f"{found[-1]} {line.lstrip()}") <= width:
            found[-1] += f" {line.lstrip()}"
        else:
            found += [line] if line.startswith(" ") else wrapped(line, width)
    return found


def wrapped(sentence: str, width: int) -> list[str]:
    """With a hanging indent. A time stays on one line with its unit."""
    glued = re.sub(r"(?<=\d) (?=m?s\b)", GLUE, sentence)
    return [line.replace(GLUE, " ") for line in wrap(glued, width, subsequent_indent="  ", break_on_hyphens=False)]
