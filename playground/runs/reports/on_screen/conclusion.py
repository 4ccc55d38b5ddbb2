"""What a scenario comes to, for people: what each service's clients got, what was lost, and which checks failed.

It is made from the run alone, so every scenario has one. A verdict says whether a run went as expected. A conclusion
says whether harm was done: a write that is lost on purpose is still lost. A chaos script is a test, so its
conclusion begins with its verdict.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import counted
from playground.checks.harm import Harm
from playground.checks.invariants import INVARIANTS
from playground.checks.verdict import LINEARIZABLE, CheckResult
from playground.figures.measures import value_of
from playground.figures.record import ServiceFigures
from playground.figures.wording import sentences_of
from playground.io.escaping import visible
from playground.runs.playing.background import in_background
from playground.runs.playing.result import LIVENESS, STEPS, outcome_of
from playground.runs.playing.run import Run, allowed_to_fail
from playground.runs.reports.on_screen import first_sentence
from playground.runs.reports.on_screen.ending import POINT, Cell, Ending, as_sentence
from playground.runs.reports.on_screen.first_sentence import Gist
from playground.runs.reports.on_screen.services import (
    AtLastStep,
    ServiceResult,
    replay_and_measure,
    service_result,
    watch_uncounted,
    with_seen,
)
from playground.runs.scenarios.scenario import Scenario
from playground.session.language.requests import verb_of
from playground.session.plugin.followed import Tone
from playground.session.spec import Spec
from playground.status.backlog import LONG_UNREAD
from playground.status.patience import patience_on
from playground.status.words import listed, they

UNEXPECTED = "not as the scenario expects"
LATE = " The result includes the final checks: off screen, they end all faults and send more requests."
VERDICTS = {
    "pass": Cell("the script passes", "good"),
    "fail": Cell("the script fails", "bad"),
    "undecided": Cell("the script is undecided", "waiting"),
}

FIRST_REMARKS = 4
FEW_TROUBLES = 4
FEWEST_FOR_MEDIAN = 10


class Row(NamedTuple):
    """A figure, with one cell for each service."""

    label: str
    cells: tuple[Cell, ...]


class Conclusion(NamedTuple):
    """The result that the screen shows at the end of a scenario.

    `harm` has a few words for each service that lost or falsified data, or broke a check; "" is the run itself.
    The result begins with `sentence`, and `table` and `notes` add to it without repeating it. `headline` is for a line
    that is shown without them.
    """

    headline: Cell
    services: tuple[str, ...]
    rows: tuple[Row, ...]
    harm: dict[str, str]
    notes: tuple[Cell, ...]
    sentence: Cell = Cell("")
    told: tuple[str, ...] = ()
    """The labels of the rows that the sentence states."""
    is_late: bool = False
    """Whether some harm may have come only with the final checks. A run that goes on need not meet it."""

    @property
    def table(self) -> list[Row]:
        """The rows that add something to the sentence."""
        return [row for row in self.rows if row.label not in self.told]


def conclude(ending: Ending) -> Conclusion:
    """Play the run again with all checks, let it settle, and sum it up. This takes as long as `playground run`."""
    scenario, recording = ending.scenario, ending.recording
    expect = replace(scenario.expect, may_fail=allowed_to_fail(scenario))
    run = Run(replace(scenario, spec=recording.spec, lines=(), chaos=None, expect=expect), recording.seed)
    uncounted = watch_uncounted(run.session)
    moved = replay_and_measure(run, recording)
    before = {name: AtLastStep.of(run, name) for name in run.histories}
    counting = " ".join(_what_counts(run, uncounted))
    checks, figures = _final_checks(run, scenario.spec)
    figures = {name: with_seen(own, ending.seen.get(name, Harm())) for name, own in figures.items()}
    is_late = _is_late(ending, figures, checks)
    for name in in_background(scenario, recording.interventions, checks):
        del figures[name]
    results = {
        name: service_result(run.session, name, own, before[name], moved.get(name), checks)
        for name, own in figures.items()
    }
    services, nodes = list(results.values()), run.session.world.names

    harm = _harm_by_service(results, checks)
    unmet = () if STEPS in (*expect.fails, *expect.may_fail) else ending.unmet
    if scenario.is_script and not unmet:
        unmet = _unmet_after_healing(run, scenario)
    titles = {name: service.title for name, service in results.items() if len(results) > 1}
    headline, gist = _summed_up(_headline(harm, checks, unmet, ending.remarks, titles), services, checks, ending)
    if scenario.is_script:
        headline, gist = _with_verdict(headline, gist, checks, unmet)
    is_price = not scenario.is_script and not unmet and _is_accepted(harm, results, checks, recording.spec)
    if is_price:
        headline = headline._replace(tone="waiting")
    passes = scenario.is_script and headline.tone == "good"
    if passes or is_price:  # As during the run, only a lost write marks a tile.
        harm = {name: words for name, words in harm.items() if name and figures[name].lost_writes}
    sentence = Cell(as_sentence(gist.text, (*nodes, *figures)) + (LATE if is_late else ""), headline.tone)
    rows = tuple(_rows(services, patience_on(scenario.spec.network.slowest)))

    # A scenario's own words may be false if the run has gone otherwise.
    is_as_written = not unmet and not scenario.is_edited
    because = as_sentence(expect.because.strip(), nodes) if expect.because and is_as_written else ""
    notes = list(_check_notes(checks, because, is_by_design=scenario.is_script or is_price))
    if unmet:  # Only the first is told, because later steps build on it.
        notes.append(Cell(unmet[0], "bad"))
    if allowed := [service.title for service in services if service.figures.stale_reads and not service.broken]:
        notes.append(Cell(f"No check forbids the stale reads: {they(allowed, 'does', 'do')} not promise fresh ones."))
    notes += (Cell(line, "waiting") for line in _troubles(figures))
    if counting and rows and rows[0].label == first_sentence.ANSWERED:
        notes.append(Cell(counting))
    remarks = [*ending.remarks, *(_untold_answers(ending, gist, nodes) if is_as_written else ())]
    # A long list of remarks must not push the checks off the screen.
    below = (*remarks, *notes) if len(remarks) <= FIRST_REMARKS else (*notes, *remarks)
    return Conclusion(headline, tuple(figures), rows, harm, below, sentence, gist.told, is_late)


def _troubles(figures: Mapping[str, ServiceFigures]) -> list[str]:
    """What the services went through. After many faults, all of it would push their pictures off the screen."""
    lines = [line for name, own in figures.items() for line in sentences_of(name, own)]
    if len(lines) <= FEW_TROUBLES:
        return lines
    return [line for name, own in figures.items() for line in sentences_of(name, own, is_brief=True)]


def _what_counts(run: Run, uncounted: set[int]) -> Iterator[str]:
    """A sentence for where the count of requests differs from what a reader would count."""
    session = run.session
    asks = (ask for number, ask in session.answers.requests.items() if number in uncounted)
    if verbs := list(dict.fromkeys(f'"{verb_of(ask.request).removesuffix(" PATH")}"' for ask in asks)):
        yield f"Not counted as requests: {listed(verbs, 4)}."


def _final_checks(run: Run, spec: Spec) -> tuple[list[CheckResult], dict[str, ServiceFigures]]:
    """Let the run settle, and return its checks and figures. It is a replay, so the check of its steps is left out."""
    # Servers that are played from a transcript cannot go on after its end, and would be blamed for that.
    can_settle = not any(getattr(service.settings, "transcript", "") for service in spec.services)
    if can_settle:
        run.finish()
    left_out = (STEPS,) if can_settle else (STEPS, LIVENESS)
    result = run.result()
    return [check for check in result.checks if check.name not in left_out], result.figures or run.figures()


def _unmet_after_healing(run: Run, scenario: Scenario) -> tuple[str, ...]:
    """A write may turn out to be lost only when the faults have ended."""
    run.reconsider(scenario.lines)
    return tuple(f'"{claim.text}" fails: {claim.detail}.' for claim in run.script.claims if not claim.held)


def _untold_answers(ending: Ending, gist: Gist, nodes: Sequence[str]) -> Iterator[Cell]:
    """The answers to `show` steps that the opening sentence has left out."""
    for answer in ending.shown:
        if first_sentence.SHOWN_AS_FIGURES.get(answer.question, answer.question) not in (*gist.told, POINT):
            yield Cell(as_sentence(answer.line, nodes))


def _is_late(ending: Ending, figures: Mapping[str, ServiceFigures], checks: Sequence[CheckResult]) -> bool:
    """Whether there is more harm than the screen has shown, or a check that fails only after the last step."""
    for name, seen in ending.seen.items():
        if (figures[name].lost_writes or 0) > seen.lost or (figures[name].stale_reads or 0) > seen.stale:
            return True
    return any(_is_after(check, ending.recording.until) for check in checks if check.holds is False)


def _is_after(check: CheckResult, end: int) -> bool:
    return check.name == LIVENESS or all((finding.at or 0) > end for finding in check.violations)


def _summed_up(
    headline: Cell, services: Sequence[ServiceResult], checks: Sequence[CheckResult], ending: Ending
) -> tuple[Cell, Gist]:
    """The headline, which a service that serves nobody changes, and the sentence. What is amiss comes first."""
    if harm := first_sentence.of_harm(services):
        return headline, harm
    if failed := [check for check in checks if check.holds is False]:
        # The scenario knows best who is to blame for a failure that it has arranged.
        point = first_sentence.of_point(ending.shown) if all(check.is_expected_failure for check in failed) else None
        blamed = ((service.title, service.broken) for service in services if service.broken)
        who, broken = next(blamed, ("", (*failed,)))
        return headline, point or first_sentence.of_broken(who if services[1:] else "", broken)
    if headline.tone != "good":
        is_unexpected = headline.text == UNEXPECTED
        return headline, Gist("the run did not go as the scenario expects" if is_unexpected else headline.text)
    if refused := [service for service in services if service.figures.error and not service.figures.served]:
        errors = ((service.title, visible(service.figures.error)) for service in refused)
        text = "; ".join(f"{title} served no request (one error: {error})" for title, error in errors)
        return Cell(f"{listed([service.title for service in refused])} served no request", "waiting"), Gist(text)
    return headline, first_sentence.of_success(
        services, sum(remark.tone == "good" for remark in ending.remarks), ending.shown
    )


def _with_verdict(headline: Cell, gist: Gist, checks: Sequence[CheckResult], unmet: Sequence[str]) -> tuple[Cell, Gist]:
    """The headline and the sentence of a script, which begin with the verdict of `playground run`."""
    verdict = VERDICTS["fail" if unmet else outcome_of(checks)]
    return Cell(f"{verdict.text}: {headline.text}", verdict.tone), gist._replace(text=f"{verdict.text}: {gist.text}")


def _harm_by_service(services: Mapping[str, ServiceResult], checks: Sequence[CheckResult]) -> dict[str, str]:
    harm = {name: words for name, service in services.items() if (words := _harm(service))}
    if general := [check.name for check in checks if check.holds is False and not check.service]:
        harm[""] = f"{listed(general)} fails"
    return harm


def _is_accepted(
    harm: Mapping[str, str], services: Mapping[str, ServiceResult], checks: Sequence[CheckResult], spec: Spec
) -> bool:
    """Whether the only harm is stale reads that the clients accept. The dashboard has raised no alarm for them."""
    if not harm or "" in harm or outcome_of(checks) != "pass":
        return False
    if any(services[name].figures.lost_writes or not services[name].figures.stale_reads for name in harm):
        return False
    return all(getattr(spec.work(name), "accepts_stale_reads", False) for name in harm)


def _harm(service: ServiceResult) -> str:
    if words := Harm(service.figures.lost_writes or 0, service.figures.stale_reads or 0).words:
        return words
    if service.twice:
        return counted(service.twice, "duplicate write")
    return f"{_names(service.broken)[0]} fails" if service.broken else ""


def _names(checks: Sequence[CheckResult]) -> list[str]:
    """The checks' names without services. The invariants come last: they fail with most others, and say least."""
    names = dict.fromkeys(check.name.rpartition(":")[2] for check in checks)
    return sorted(names, key=lambda name: name == INVARIANTS)


def _headline(
    harm: dict[str, str],
    checks: Sequence[CheckResult],
    unmet: Sequence[str],
    remarks: Sequence[Cell],
    titles: dict[str, str],
) -> Cell:
    if harm:
        service, words = next(iter(harm.items()))
        failed = [check for check in checks if check.holds is False]
        is_expected = bool(failed) and all(check.is_expected_failure for check in failed)
        where = f" in {titles[service]}" if service in titles else ""
        return Cell(f"{words}{where}{', as expected' if is_expected else ''}", "bad")
    if any(remark.tone == "bad" for remark in remarks):
        return Cell("a file did not come back", "bad")
    if unmet or any(check.verdict == "fail" for check in checks):
        return Cell(UNEXPECTED, "waiting")
    if any(check.holds is None for check in checks):
        return Cell("some checks are undecided", "waiting")
    return Cell("nothing lost", "good")


def _rows(services: Sequence[ServiceResult], patience: int) -> Iterator[Row]:
    """The figures that have something to say."""
    figures = [service.figures for service in services]

    def counts(label: str, numbers: Sequence[int | None], tone: Tone) -> Iterator[Row]:
        if any(numbers):
            yield Row(label, tuple(Cell("-" if n is None else f"{n:,}", tone if n else "plain") for n in numbers))

    def times(label: str, name: str, least: int) -> Iterator[Row]:
        if any((getattr(own, name) or 0) >= least for own in figures):
            tones: list[Tone] = ["waiting" if (getattr(own, name) or 0) >= patience else "plain" for own in figures]
            yield Row(label, tuple(Cell(value_of(own, name), tone) for own, tone in zip(figures, tones, strict=True)))

    if any(own.longest_wait is not None for own in figures):
        yield Row(first_sentence.ANSWERED, tuple(Cell(f"{own.served:,}") for own in figures))
    yield from counts("requests that failed", [own.failed for own in figures], "waiting")
    yield from counts("of those, perhaps done", [own.unknown for own in figures], "waiting")
    yield from counts("still waiting", [own.waiting for own in figures], "waiting")
    if any(service.figures.lost_writes or (service.is_cleared and service.unit) for service in services):
        yield Row(first_sentence.LOST, tuple(map(_lost, services)))
    yield from counts(first_sentence.STALE, [own.stale_reads for own in figures], "bad")
    yield from counts(first_sentence.TWICE, [service.twice for service in services], "bad")
    if any(service.moved for service in services):
        shares = (Cell("-" if service.moved is None else f"{service.moved:.0%}") for service in services)
        yield Row(first_sentence.MOVED, tuple(shares))
    yield from times("longest outage", "longest_outage", 1)
    yield from times(first_sentence.LONGEST, "longest_wait", 1)
    if any(own.requests >= FEWEST_FOR_MEDIAN for own in figures):
        yield from times("latency p50", "latency_p50", 1)
    yield from times("unread for", "unread_for", LONG_UNREAD)


def _lost(service: ServiceResult) -> Cell:
    if lost := service.figures.lost_writes:
        return Cell(f"{lost:,}", "bad")
    return Cell("0", "good") if lost == 0 and service.is_cleared else Cell("-")


def _glossed(names: Sequence[str]) -> str:
    """The names as a list, with an explanation of `linearizable`. The others say what they are about."""
    return listed([f"{name} (acting as one copy)" if name == LINEARIZABLE else name for name in names], 6)


def _check_notes(checks: Sequence[CheckResult], because: str, is_by_design: bool) -> Iterator[Cell]:
    failed = [check for check in checks if check.holds is False]
    if unexpected := _names([check for check in failed if not check.is_expected_failure]):
        yield Cell(f"Checks that fail: {_glossed(unexpected)}.", "bad")
    if expected := [name for name in _names(failed) if name not in (*unexpected, INVARIANTS)]:
        if is_by_design:
            yield Cell(f"Checks that fail by design: {_glossed(expected)}.", "waiting")
        else:
            yield Cell(f"Checks that fail as expected: {_glossed(expected)}.", "bad")
    if because and expected:
        yield Cell(because)
    if held := _names([check for check in checks if check.expected == "fail" and check.holds]):
        yield Cell(f"Expected to fail, but held: {listed(held, 6)}.", "waiting")
    if undecided := _names([check for check in checks if check.holds is None]):
        yield Cell(f"Not decided: {listed(undecided, 6)}.", "waiting")
    elif not failed and (idle := _names([check for check in checks if check.saw_nothing])):
        yield Cell(f"No check fails, but these saw nothing: {listed(idle, 6)}.")
    elif not failed:
        passed = f"Off screen, any faults were then ended: all {len(checks)} checks pass."
        yield Cell("The only check passes." if len(checks) == 1 else passed)
