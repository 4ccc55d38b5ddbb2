"""What the screen shows of a run's report: the same headline, tables and timeline, with what matters most on top."""

from collections.abc import Iterator
from dataclasses import dataclass, field

from msgspec.structs import replace
from rich.text import Text

from playground import system_api
from playground.checks import CheckResult, Harm
from playground.io import visible
from playground.live_report.ending import Cell, Ending
from playground.model import Claim
from playground.record import LIVENESS, STEPS, RunRecord, WalkBlock, without_background
from playground.report import (
    GROUPS,
    OVER_TIME,
    SUMMARY,
    RunReport,
    assumption_list,
    blocks_to_show,
    brief_lines,
    broken_checks,
    caveats,
    check_lines,
    lasting_harm,
    part_section,
    remarks,
    report_of,
    result_sections,
    results_of,
    seconds,
    unserved_line,
    verdict_line,
)
from playground.runner import ProgramWatcher, Run, earned, expectations_for_replay, expected, with_suspects_tested
from playground.scripts.steps import VALUE_PLACEHOLDER
from playground.text import Block, Paragraph, Tone, as_sentence, bullets, lines_of

LATE = "This includes the final checks, which clear all faults and send more requests off screen."
TONES: dict[system_api.Tone, Tone] = {"plain": Tone.PLAIN, "good": Tone.GOOD, "waiting": Tone.WARNING, "bad": Tone.BAD}


@dataclass
class Conclusion:
    """The `result` of a run, for the screen. It begins with the report's `sentence`, and the `notes` follow."""

    result: RunRecord
    sentence: Cell
    notes: tuple[Cell, ...]
    harm: dict[str, str]
    """A few words for each service that lost data or broke a check; "" is the run itself."""
    is_late: bool
    """Whether some harm may have come only with the final checks. A run that goes on need not meet it."""
    _lines: dict[int, list[Text]] = field(default_factory=dict)
    report: RunReport | None = None
    """The report of the `result`, if it has been built already."""

    @classmethod
    def without_text(cls, result: RunRecord) -> Conclusion:
        """Return only what the tiles and the impact table need of a result."""
        return cls(result, Cell(""), (), _harm(result), is_late=False)

    @property
    def has_violation(self) -> bool:
        return bool(broken_checks(self.result))

    def lines(self, width: int) -> list[Text]:
        """All of it, so many columns wide."""
        if width not in self._lines:
            room = max(1, width)
            tone = "waiting" if self.sentence.tone == "plain" else self.sentence.tone  # It reports past trouble.
            opening = lines_of([Paragraph(visible(self.sentence.text), TONES[tone])], room)
            for line in opening:
                line.style = f"bold {line.style}"
            self._lines = {width: [*opening, *lines_of(self._blocks(), room)]}
        return self._lines[width]

    def _blocks(self) -> Iterator[Block]:
        report = self.report or _report(self.result)
        yield from (Paragraph(visible(note.text), TONES[note.tone]) for note in self.notes)
        yield assumption_list(report.decisive_assumptions, Tone.DIM)

        if report.results is not None:
            yield part_section(report.results.overview)

        # The screen has drawings of its own, and the summary belongs on its first page.
        sections = [section for section in result_sections(report) if section.heading not in (OVER_TIME, GROUPS)]
        for section in sections:
            yield from section.blocks if section.heading == SUMMARY else ()
        yield from (section for section in sections if section.heading != SUMMARY)

        yield from (*remarks(report), *caveats(report.result, verbose=True))
        # The systems' sections describe the servers after the final healing, which the picture does not show.
        yield bullets(map(visible, brief_lines(replace(self.result, sections=()), with_faults=False)))
        shown = tuple(block for block in self.result.shown if not isinstance(block, WalkBlock))
        yield from blocks_to_show(replace(self.result, shown=shown), verbose=False)  # The screen has walks of its own.
        yield assumption_list(report.minor_assumptions, Tone.DIM)


def conclude(ending: Ending) -> Conclusion:
    """Play the run again with all checks, let it settle, and sum it up. This takes as long as `playground run`."""
    run, result = _played(ending) if ending.is_as_written else _replayed(ending)
    result = without_background(run.with_overview(result))
    is_late = _is_late(ending, result)
    notes = [*_own_words(run, result), *_complaints(ending, result)]
    if is_late:
        notes.append(Cell(LATE))
    report = _report(result)
    sentence = Cell(_sentence(report), _tone(report))
    return Conclusion(result, sentence, tuple(notes), _harm(result), is_late, report=report)


def _report(result: RunRecord) -> RunReport:
    """Build the report with every step. The screen has no -v, but it can scroll."""
    report = report_of(result)
    overview = report.result.overview
    return report._replace(results=results_of(overview, report.result, verbose=True)) if overview else report


# ---------------------------------------------------------------- the run


def _played(ending: Ending) -> tuple[Run, RunRecord]:
    run = Run(ending.scenario, ending.recording.seed)
    programs = ProgramWatcher(run)
    result = earned(run, run.play().result(), programs)
    return run, with_suspects_tested(result, ending.scenario)


def _replayed(ending: Ending) -> tuple[Run, RunRecord]:
    """The commands take the place of the steps, whose outcome the ending has."""
    scenario = ending.scenario
    recording = ending.recording
    expect = expectations_for_replay(scenario)
    run = Run(replace(scenario, spec=recording.spec, lines=(), chaos=None, expect=expect), recording.seed)
    run.replay(recording.interventions, recording.until)
    run.script.claims += [
        Claim(line=0, text="", at=recording.until, held=False, detail=detail) for detail in ending.unmet
    ]
    # Servers that are played from a transcript cannot go on after its end, and would be blamed for that.
    can_settle = not any(getattr(service.settings, "transcript", "") for service in recording.spec.services)
    if can_settle:
        run.finish()
        run.reconsider(scenario.lines)
    result = run.result()
    checks = (check for check in result.checks if can_settle or check.name != LIVENESS)
    adjusted = (expected(check, (), ending.allowed) if check.verdict == "fail" else check for check in checks)
    return run, replace(result, checks=tuple(adjusted), cluster_line="")


def _is_late(ending: Ending, result: RunRecord) -> bool:
    """Whether there is more harm than the screen has shown, or a check that fails only after the last step."""
    for name, figures in result.figures.items():
        seen = ending.seen.get(name)
        if seen and ((figures.lost_writes or 0) > seen.lost or (figures.stale_reads or 0) > seen.stale):
            return True
    return any(_is_after(check, ending.recording.until) for check in broken_checks(result))


def _is_after(check: CheckResult, end: int) -> bool:
    return check.name == LIVENESS or all((finding.at or 0) > end for finding in check.violations)


# ---------------------------------------------------------------- the words


def _sentence(report: RunReport) -> str:
    """As in the report, the checks come first unless they pass."""
    result = report.result
    checks = verdict_line(result, verbose=True)
    if result.outcome == "pass":
        return " ".join(report.headline) or checks
    return f"{checks} {lasting_harm(result)}".rstrip()


def _tone(report: RunReport) -> system_api.Tone:
    """Choose green only if nothing was down, failed, lost or stale, because the sentence reports those.

    A guarantee that is broken on purpose is still broken.
    """
    result = report.result
    if result.outcome == "fail" or broken_checks(result):
        return "bad"
    is_stale = any(figures.stale_reads for figures in result.figures.values())
    is_harmed = is_stale or result.excused or result.unserved or lasting_harm(result)
    if is_harmed or result.is_undecided:
        return "waiting"
    has_recovered = any(figures.failed or figures.outage for figures in result.figures.values())
    return "plain" if has_recovered and report.headline else "good"


def _harm(result: RunRecord) -> dict[str, str]:
    """Stale reads that break no check raise no alarm, as during the run."""
    harm = {}
    for check in reversed(broken_checks(result)):
        harm[check.service] = f"the check {check.name.rpartition(':')[2]} fails"
    for name, figures in result.figures.items():
        if figures.lost_writes or (figures.stale_reads and name in harm):
            harm[name] = Harm(figures.lost_writes or 0, figures.stale_reads or 0).words
    return harm


def _own_words(run: Run, result: RunRecord) -> Iterator[Cell]:
    """The scenario's point, and its reason for a failure. They may be false if the run has gone otherwise."""
    if result.outcome != "pass" or result.failed_steps or run.scenario.is_edited:
        return
    names = (*run.session.world.names, *run.session.timelines)
    points = [line for block in run.script.shown if VALUE_PLACEHOLDER in block.label for line in block.lines]
    reasons = [result.because.strip()] if result.because and broken_checks(result) else []
    yield from (Cell(as_sentence(clause, names)) for clause in (*points, *reasons))


def _complaints(ending: Ending, result: RunRecord) -> Iterator[Cell]:
    """The first step and the first check that have failed, since later ones build on them, and what is undecided."""
    if result.unserved:
        yield Cell(unserved_line(result), "waiting")
    if any(check.name == STEPS and check.verdict == "fail" for check in result.checks):
        yield from (Cell(_failed_step(step, ending), "bad") for step in result.failed_steps[:1])
    for check in broken_checks(result)[:1]:
        _, violation, *_ = check_lines(check)
        yield Cell(f"{check.name}: {violation}", "bad")
    for check in result.checks:
        if check.verdict != "pass" and check.holds is not False:
            yield Cell(f"{check.name}: {check_lines(check)[0]}", "waiting")


def _failed_step(step: Claim, ending: Ending) -> str:
    """Who has written a script knows its lines. Who watches a scenario has seen only their captions."""
    if ending.unmet and not (step.line and ending.scenario.is_script):
        return ending.unmet[0]
    return f"line {step.line}: {step.text}, at {seconds(step.at)}: {step.detail}"
