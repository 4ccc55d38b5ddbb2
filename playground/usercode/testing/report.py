"""Reports an examination: as lines for people, as JSON, and as JUnit. All three follow its one decision."""

from collections.abc import Iterator, Sequence
from textwrap import wrap
from typing import Any

from algorithms.machine import counted
from algorithms.units import SECOND
from playground.checks import Decision, Evidence, Remark, decide
from playground.experiments import Counterexample, can_search
from playground.experiments.sweeps import span
from playground.io import OVER_LIMIT, Mask, TooManyMessages, as_argument, visible
from playground.model.catalogue import PROGRAM
from playground.report import Case, Suite
from playground.serve import remedy_for
from playground.text import join_with_and
from playground.usercode.testing import coverage
from playground.usercode.testing.failure import Failure, exception_in
from playground.usercode.testing.node_timeline import timeline_rows
from playground.usercode.testing.options import Limits, Options
from playground.usercode.testing.programs.streaks import LOOK_FOR
from playground.usercode.testing.programs.work import ONLY_IDS
from playground.usercode.testing.retrial import Retrial
from playground.usercode.testing.run_report import Row, cause_rows, run_rows
from playground.usercode.testing.saving import how_to_look
from playground.usercode.testing.search import THIN, Examination, summary
from playground.usercode.testing.slowness import blaming_a_flood
from playground.usercode.testing.sweep import Found

WIDTH = 100
"""Of a trace."""
LONGEST_PASS = 8
"""Lines, with the opening. A pass has little to teach, and a long one hides what was not tried."""
A_FLOOD = f"This is a message storm; {LOOK_FOR}."
SIGNS = {"still-fails": ("", "failure"), "gone": ("✓ ", "success"), "unknown": ("? ", "fault")}


def opening_rows(opening: Sequence[str]) -> list[Row]:
    return [Row(f"  {line}") if place else Row(line, "heading") for place, line in enumerate(opening)]


def retrial_rows(retrial: Retrial | None) -> list[Row]:
    """What has become of an earlier failure. After a pass, it is mentioned only if it comes back."""
    if retrial is None or (retrial.was_gone and retrial.outcome != "still-fails"):
        return []
    sign, style = SIGNS[retrial.outcome]
    text = Remark("earlier", retrial.fact).sentence
    if retrial.is_alone:
        text = sign + text
    return [Row(visible(text), style)]


def search_text(examination: Examination, verbose: bool = False) -> str:
    """The result of an examination that has had only the schedule search."""
    failures = examination.failures
    rows = failure_rows(examination, failures[0], verbose) if failures else verdict_rows(examination, verbose)
    return "\n".join(row.text for row in rows)


def result_rows(
    examination: Examination, options: Options, paths: Sequence[str], again: str, retry: str = ""
) -> Iterator[Row]:
    """All that follows the opening. `paths` are the files of the failures, and `again` is the command that searches.

    `retry` is the user's command, if that has only tried a saved failure.
    """
    experiment = examination.experiment
    failures = examination.failures
    if examination.is_only_a_retrial and not failures:
        yield Row(f"  Only the saved failure was tested. To search for other failures: {again}")
        return
    if not failures:
        yield from verdict_rows(examination, options.verbose, len(experiment.opening))
        return
    for failure, path in zip(failures, paths, strict=True):
        if failure.seed is not None:
            yield Row("")
        yield from failure_rows(examination, failure, options.verbose)
        if isinstance(failure.trace, Counterexample) and failure.trace.other_faults:
            yield Row(
                f"To test without the faults that triggered it: {again} --with faults={failure.trace.other_faults}"
            )
        yield from file_rows(examination, failure, path)
        if experiment.is_of_programs and isinstance(failure.trace, Found):
            yield from _hint_rows(failure.trace, options.restart is not None, again)
    if options.pdb is None and (experiment.is_of_programs or can_search(experiment.scenario)):
        yield Row(f"To debug the failure: {retry or again} --pdb")
    yield from _closing_rows(examination, again)
    if all(failure.is_survived for failure in failures):
        yield from _survival_rows(examination, again)


# ---------------------------------------------------------------- a failure


def failure_rows(examination: Examination, failure: Failure, unfolded: bool = False) -> Iterator[Row]:
    """What has failed, the choices of the plan that it may be due to, and the trace."""
    experiment = examination.experiment
    trace = failure.trace
    questions = [
        Row(f"  {visible(choice.sentence)}", "fault")
        for choice in experiment.plan.choices
        if choice.suspect_in in failure.circumstances and failure.check in (choice.checks or [failure.check])
    ]
    if isinstance(trace, Counterexample):
        yield from _step_rows(examination, trace, questions, unfolded, failure.is_survived)
    else:
        rows = [*run_rows(trace.first, trace.smallest, questions)]
        if not experiment.is_of_programs:
            rows += timeline_rows(trace.smallest)
        mask = Mask()  # The trace quotes requests, which may contain a secret.
        yield from (row._replace(text=mask(row.text)) for row in rows)
    if not experiment.is_of_programs:
        yield from _remark_rows(examination.evidence)


def _step_rows(
    examination: Examination, trace: Counterexample, questions: list[Row], unfolded: bool, is_survived: bool
) -> Iterator[Row]:
    size = f"{counted(trace.steps, 'step')} on {counted(trace.servers, 'server')}"
    lines = trace.unfolded if unfolded else trace.story
    more = "" if lines == trace.unfolded else " (-v shows every step)"
    check = f"{trace.check} check (in a thread or task)" if is_survived else f"{trace.check} check"
    yield Row(f"✗ {visible(examination.experiment.name)} failed the {check} in {size}{more}", "failure")
    yield from map(Row, lines)
    yield from (
        Row(f"  {line}", "fault") for line in wrap(visible(trace.told.needs), WIDTH - 2, break_on_hyphens=False)
    )
    yield from questions
    if trace.is_hurried:
        advice = examination.limits.more_time
        yield Row(f"Shrinking stopped at the time limit, so a shorter trace may exist; {advice}", "faint")


def file_rows(examination: Examination, failure: Failure, path: str) -> Iterator[Row]:
    """The commands for the failure's file. `path` is empty if it could not be saved."""
    experiment = examination.experiment
    file = as_argument(path)
    if not path:
        return
    if failure.seed is None:
        yield Row(how_to_look(path, experiment.name))
    elif failure.suffix_for(path) == ".json":
        yield Row(f"To reproduce it: playground replay {file}")
        yield Row(f"To watch it: playground open {file}")
    elif experiment.is_of_programs:
        yield Row("")
        yield Row(f"To reproduce it: playground run {file}")
        yield Row(f"To watch it: playground play {file}")
        yield Row(f"To see the cause: playground open {file} --check {failure.check}")
    else:
        yield Row(f"To reproduce it: playground run {file} --node {as_argument(experiment.name)}")
        yield Row(f"To watch it: playground play {file} --node {as_argument(experiment.name)}")


def _hint_rows(found: Found, knows_restart: bool, again: str) -> Iterator[Row]:
    """The options that take a test of programs past this failure."""
    check = found.smallest.check
    exception = exception_in(check)
    is_final = exception in (AssertionError.__name__, *OVER_LIMIT)  # A supervisor makes up for none of these.
    has_crashed = check.name == "no-crash" and found.smallest.faults and found.smallest.background.crashes
    if exception == TooManyMessages.__name__:
        yield Row(A_FLOOD, "faint")
    elif has_crashed and not knows_restart and not is_final:
        yield Row(
            f"If a supervisor restarts this program in production, test with restarts: {again} --restart", "faint"
        )
    elif check.service not in ("", PROGRAM):
        if remedy := remedy_for(check, found.smallest.run.spec):
            yield Row(f"To prevent {check.name}, {remedy}.", "faint")
        yield Row(f"If your programs can tolerate this: {again} --allow {check.name}", "faint")


def _survival_rows(examination: Examination, again: str) -> Iterator[Row]:
    """An exception in a thread may be harmless, so its reader needs to know what became of the data."""
    if held := examination.verified_data_properties:
        data = f"The data checks passed: {held}."
    elif examination.retrial is not None and examination.retrial.failure is not None:
        data = "Only that failure was replayed, so the data was not checked."
    else:
        data = "This test did not verify that the data is correct."
    yield Row(f"Only a thread or task crashed; the program kept running. {data}")
    yield Row(f"To ignore crashes and run the other checks: {again} --allow no-crash", "faint")


def _remark_rows(evidence: Evidence) -> list[Row]:
    """The opening has already named the libraries that are simulated, and a pass says itself how thin it is."""
    remarks = (remark for remark in evidence.remarks if remark.kind not in ("stand-in", THIN))
    return [Row(f"  {visible(remark.sentence)}", "fault") for remark in remarks]


# ---------------------------------------------------------------- no failure to show


def verdict_rows(examination: Examination, verbose: bool = False, printed: int = 0) -> list[Row]:
    """The end of an examination that has no trace to show. `printed` counts the lines that have come before it."""
    decision = examination.decision
    evidence = examination.evidence
    name = visible(examination.experiment.name)
    if decision.outcome == "fail":
        held = (Row(f"  {line}") for line in _hoped_lines(examination))
        return [*_unrepeated_rows(examination), *held, *_remark_rows(evidence)]
    if not evidence.steps and not examination.sweep.tried:
        return [*_undecided_rows(name, decision), *_remark_rows(evidence)]
    tried = _tried(examination)
    if decision.outcome == "pass":
        risk = "".join(f" {remark.sentence}" for remark in evidence.remarks if remark.kind == THIN)
        lines = (f"No checks failed in {tried}.{risk}", *_real_time_lines(examination))
        first = [*_pass_rows(examination), *(Row(f"  {visible(line)}") for line in lines)]
    else:
        first = [*_undecided_rows(name, decision), Row(f"  No checks failed in {tried}.")]
    # What qualifies the verdict is never left out. The counts take the room that is left.
    known = (Row(f"  {line}") for line in examination.sweep.outcomes.known_lines())
    rows = [*first, *_remark_rows(evidence), *known]
    counts = [Row(f"  {visible(line)}") for line in _count_lines(examination, verbose)]
    return [*rows, *counts[: None if verbose else max(1, LONGEST_PASS - printed - len(rows))]]


def _pass_rows(examination: Examination) -> list[Row]:
    """Return the headline of a pass and the choices that narrow it."""
    experiment = examination.experiment
    narrowing = [choice for choice in experiment.plan.choices if choice.narrows]
    covered = coverage.in_words(examination.checked, examination.evidence)
    if any(choice.topic == ONLY_IDS for choice in narrowing):
        covered += "; only ids were compared"
    if examination.is_short_of_seeds:
        covered += f". The time limit expired after {counted(examination.sweep.tried, 'seed')}"
    headline = f"{visible(experiment.name)} passed: {covered}."
    return [Row(f"✓ {headline}", "success"), *(Row(f"  {visible(choice.sentence)}") for choice in narrowing)]


def _undecided_rows(name: str, decision: Decision) -> list[Row]:
    reason = visible(decision.reason) or "a check was inconclusive"
    advice = (Row(f"  {visible(sentence)}") for sentence in decision.advice())
    return [Row(f"? {name} is undecided: {reason}.", "fault"), *advice]


def _tried(examination: Examination) -> str:
    parts = []
    if examination.searched is not None and examination.searched.steps:
        parts.append(f"{counted(examination.searched.steps, 'step')} of schedule search")
    if seeds := examination.sweep.tried:
        parts.append(f"{counted(seeds, 'seed')} ({span(examination.sweep.outcomes.virtual_time / SECOND)} simulated)")
    return join_with_and(parts)


def _real_time_lines(examination: Examination) -> Iterator[str]:
    if examination.experiment.is_in_real_time:
        few = "real time allows few runs and no schedule search, so rare bugs are likely to be missed"
        yield examination.limits.lack_of_time(few).sentence


def _count_lines(examination: Examination, verbose: bool) -> Iterator[str]:
    evidence = examination.evidence
    yield from _hoped_lines(examination)
    lines = coverage.fault_lines(examination.experiment, evidence, verbose)
    lines += evidence.seen_lines() or evidence.work_lines()
    yield from (line[0].upper() + line[1:] for line in lines)


def _hoped_lines(examination: Examination) -> list[str]:
    hoped = examination.sweep.outcomes.sometimes.items()
    return [f"{visible(condition)} was true in {counted(runs, 'run')}." for condition, runs in hoped if runs]


def _unrepeated_rows(examination: Examination) -> Iterator[Row]:
    """The failures that have no small run to show."""
    sweep = examination.sweep
    yield from _untold_rows(examination)
    if sweep.flaky_seed is not None:
        yield Row(f"✗ Seed {sweep.flaky_seed} failed once, but passed when it was rerun.", "failure")
        firsts = (group.first for group in sweep.outcomes.groups.values())
        yield from (Row(f"  {first.complaint}") for first in firsts if first.seed == sweep.flaky_seed)
        yield Row("  The code depends on something besides its seed, such as the real clock or a file that changes.")


def _untold_rows(examination: Examination) -> Iterator[Row]:
    if (result := examination.sweep.untold) is not None:
        yield Row(f"✗ {visible(examination.experiment.name)} failed with seed {result.seed}.", "failure")
        yield Row(f"  {result.complaint}")
        if TooManyMessages.__name__ in result.details.exceptions:
            yield Row(f"  {A_FLOOD}")
        else:
            yield Row(f"  There was no time to reproduce and shrink the failure; {examination.limits.more_time}")


def _closing_rows(examination: Examination, again: str) -> Iterator[Row]:
    """What follows the failures of a sweep. `again` is the command that has made it."""
    yield from _untold_rows(examination)
    for lesser in examination.lesser_failures:
        seed = "" if lesser.seed is None else f" with seed {lesser.seed}"
        yield Row(f"The {lesser.check} check also failed{seed}: {summary(lesser.sentence)}", "fault")
    if examination.limits.keeps_going:
        yield from (Row(""), *cause_rows(examination.sweep))
    elif examination.experiment.is_of_programs and isinstance(found := examination.failures[0].trace, Found):
        known = visible(as_argument(found.cause))
        yield Row(f"To look for other failures, add --keep-going, or run: {again} --known {known}", "faint")


# ---------------------------------------------------------------- for programs that read it


def facts(examination: Examination, paths: Sequence[str]) -> dict[str, Any]:
    """For JSON. `paths` are the files of the failures, in their order; an untold one has none."""
    failures = zip(_failures(examination), (*paths, ""), strict=False)
    return {
        "code": examination.experiment.name,
        **examination.decision.facts(),
        "concluded": examination.experiment.opening,
        "choices": [choice.facts() for choice in examination.experiment.plan.choices],
        "checked": examination.checked,
        "interrupted": examination.is_interrupted,
        "steps": examination.evidence.steps,
        "seeds": examination.sweep.tried,
        "wall_seconds": round(examination.seconds, 3),
        "tried": examination.evidence.facts(),
        "failures": [failure | {"saved": path} for failure, path in failures],
        "lesser_failures": [
            {"check": lesser.check, "violation": lesser.sentence} for lesser in examination.lesser_failures
        ],
        "earlier_failure": examination.retrial and examination.retrial.outcome,
    }


def _failures(examination: Examination) -> Iterator[dict[str, Any]]:
    for failure in examination.failures:
        known = {"check": failure.check, "violation": failure.sentence}
        if isinstance(failure.trace, Counterexample):
            yield {**known, "story": failure.trace.unfolded}
        else:
            yield {**known, "story": [row.text for row in failure_rows(examination, failure)], "seed": failure.seed}
    if (result := examination.sweep.untold) is not None:
        name = result.checks.partition(" ")[0]
        yield {"check": name, "violation": result.complaint, "story": [], "seed": result.seed}


def suite(examination: Examination, rows: Sequence[Row], repeat: str) -> Suite:
    """For JUnit: one case, whose text is the report in `rows`."""
    return _suite(examination.experiment.name, examination.decision, rows, repeat, examination.seconds)


def _suite(name: str, decision: Decision, rows: Sequence[Row], repeat: str, seconds: float) -> Suite:
    case = Case(name, decision.verdict, "\n".join(row.text for row in rows).strip(), repeat, seconds)
    failures, errors = (int(decision.outcome == outcome) for outcome in ("fail", "undecided"))
    return Suite(name, 1, failures, errors, seconds, [case])


# ---------------------------------------------------------------- no examination


class Unprepared:
    """The result, in all three forms, for code whose dry run has taken all the time."""

    def __init__(self, name: str, limits: Limits, remarks: tuple[Remark, ...] = ()) -> None:
        self._name = name
        self._seconds = limits.sweep_time
        fact = f"the runs without faults did not finish within {span(self._seconds)}"
        self._evidence = blaming_a_flood(Evidence(doubts=(limits.lack_of_time(fact),), remarks=remarks))
        self.decision = decide((), self._evidence)
        self.rows = [*_undecided_rows(visible(name), self.decision), *_remark_rows(self._evidence)]

    def facts(self) -> dict[str, Any]:
        """The same fields as for an examination."""
        nothing = {"concluded": [], "interrupted": False, "steps": 0, "seeds": 0, "wall_seconds": self._seconds}
        nothing |= {"choices": [], "checked": [], "lesser_failures": [], "earlier_failure": None}
        return {"code": self._name, **self.decision.facts(), **nothing, "tried": self._evidence.facts(), "failures": []}

    def suite(self, repeat: str) -> Suite:
        return _suite(self._name, self.decision, self.rows, repeat, self._seconds)
