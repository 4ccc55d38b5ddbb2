"""What a scenario comes to, for people: what each service's clients got, what was lost, and which checks failed.

It is made from the run alone, so every scenario has one. A verdict says whether a run went as expected. A conclusion
says whether harm was done: a write that is lost on purpose is still lost.
"""

from __future__ import annotations

import re
from bisect import bisect_right
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import Asked, counted
from nodes.observation import Booted, Observation, Turn, Watch
from playground.checks.harm import Harm
from playground.checks.histories.history import Operation
from playground.checks.invariants import INVARIANTS
from playground.checks.stale_reads import stale_reads
from playground.checks.verdict import LINEARIZABLE, CheckResult
from playground.io.escaping import visible
from playground.runs import gist
from playground.runs.captions.progress import unmet_caption
from playground.runs.gist import Figures, Gist, Leaders, Shown
from playground.runs.result import LIVENESS, STEPS
from playground.runs.run import Run, allowed_to_fail
from playground.runs.scenario import Scenario
from playground.runs.script import Script
from playground.runs.shown import GAP
from playground.runs.statistics import is_awaited, latencies, longest_of, longest_outage
from playground.session.language import Ask, parse, write_term
from playground.session.language.conditions import Call
from playground.session.language.requests import request_of, verb_of
from playground.session.language.steps import Show
from playground.session.plugin.followed import Tone
from playground.session.plugin.system import Holdings
from playground.session.recording import Intervention, Recording
from playground.session.session import Session
from playground.session.timelines import state_of, title_of
from playground.status.outages import patience_on
from playground.status.timeline import Timeline
from playground.status.words import lasting, listed, they

LOST = ("lost-write", "acknowledged-writes")
"""The checks each of whose findings is a write that was acknowledged and is gone."""
STALE = ("fresh-reads", "strict-reads")
"""The checks each of whose findings is a stale read."""
TWICE = ("duplicate",)

UNITS = dict.fromkeys(("put", "cas", "append", "write", "create", "set", "txn"), "write") | dict.fromkeys(
    ("send", "produce"), "record"
)
"""By the name of an operation in a history: what it stores."""
UNEXPECTED = "not as the scenario expects"
LATE = " The result includes the final checks: off screen, they end all faults and send more requests."
LONGER = 3
"""A scenario's time to recover is measured for its own faults. After a user's, a service gets so many times that."""

FIRST_REMARKS = 4
FEWEST_FOR_USUAL = 10

SHA_256 = re.compile(r"\b([0-9a-f]{8})[0-9a-f]{56}\b")


class Cell(NamedTuple):
    text: str
    tone: Tone = "plain"


class Row(NamedTuple):
    """A figure, with one cell for each service."""

    label: str
    cells: tuple[Cell, ...]


class Conclusion(NamedTuple):
    """`harm` has a few words for each service that lost or falsified data, or broke a check; "" is the run itself.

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
        return [each for each in self.rows if each.label not in self.told]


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
    """Their labels describe the run that the scenario expects, so any other run has none."""

    @classmethod
    def of(cls, scenario: Scenario, script: Script, seen: Mapping[str, Harm] | None = None) -> Ending:
        """The script must have ended, and its session must be at that instant."""
        session = script.session
        unmet = tuple(unmet_caption(each, scenario.lines, script) for each in script.checked_claims() if not each.held)
        warnings = (Cell(_sentence(each, session.world.names), "waiting") for each in session.remarks(warnings=True))
        remarks = (*_files(session), *warnings, *_unanswered(script))
        shown = () if unmet else (*_shown(scenario, script),)
        return cls(scenario, session.recording(), unmet, remarks, seen or {}, shown)

    def without_point(self) -> Ending:
        """For a run in which the user has acted: the scenario's words need not be true, nor its time to recover."""
        expect = replace(self.scenario.expect, settle=LONGER * self.scenario.expect.settle, because="")
        return self._replace(shown=(), scenario=replace(self.scenario, expect=expect))


def _unanswered(script: Script) -> Iterator[Cell]:
    """A last step often waits for the servers alone, so a client that looks stuck may be about to get its answer."""
    if count := sum(script.session.answers.outcome(each.request_id) is None for each in script.asked if each.line):
        yield Cell(f"The scenario ends with {counted(count, 'step')} still unanswered.")


def _shown(scenario: Scenario, script: Script) -> Iterator[Shown]:
    """The answers to `show` steps, without tables. A step is known by its label."""
    steps = (line.step for line in scenario.lines)
    asked = {each.label or write_term(each.what): each.what for each in steps if isinstance(each, Show)}
    for block in (each for each in script.shown if not each.rows):
        what = asked.get(block.label)
        question, arguments = (what.function, what.arguments) if isinstance(what, Call) else ("", ())
        about = write_term(arguments[0]) if arguments else ""
        lines = [each.replace("|", " and ") if question == "chosen" else each for each in block.lines]
        question = gist.POINT if GAP in block.label else question
        yield from (Shown(question, about, line.removeprefix(f"{block.label}: "), line) for line in lines)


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


def conclude(ending: Ending) -> Conclusion:
    """Play the run again with all checks, let it settle, and sum it up. This takes as long as `playground run`."""
    scenario, recording = ending.scenario, ending.recording
    expect = replace(scenario.expect, may_fail=allowed_to_fail(scenario))
    run = Run(replace(scenario, spec=recording.spec, lines=(), chaos=None, expect=expect), recording.seed)
    boots, uncounted = _watch_clients(run.session)
    moved = _replay(run, recording)
    asks = (ask for number, ask in run.session.answers.requests.items() if number in uncounted)
    verbs = list(dict.fromkeys(f'"{verb_of(ask.request).removesuffix(" PATH")}"' for ask in asks))
    world, patience = run.session.world, patience_on(scenario.spec.network.latency)
    figures = {name: _figures(run, name, each, moved.get(name), boots) for name, each in run.histories.items()}
    counting = [f"Not counted as requests: {listed(verbs, 4)}."] if verbs else []
    polled = (each for name, each in run.histories.items() if "poll" in state_of(run.session.system(name)).blocking)
    if any(each.f == "commit" for history in polled for each in history):
        counting.append("Automatic offset commits count as requests.")
    # Servers that are played from a transcript cannot go on after its end, and would be blamed for that.
    can_settle = not any(getattr(service.settings, "transcript", "") for service in scenario.spec.services)
    if can_settle:
        run.finish()
    checks = [check for check in run.result().checks if check.name != STEPS and (can_settle or check.name != LIVENESS)]
    figures = {name: _checked(each, name, checks, ending.seen.get(name, Harm())) for name, each in figures.items()}
    late = any(figures[name].lost > old.lost or figures[name].stale > old.stale for name, old in ending.seen.items())
    late |= any(_is_after(each, recording.until) for each in checks if each.holds is False)
    harm = {name: words for name, each in figures.items() if (words := _harm(each))}
    if general := [each.name for each in checks if each.holds is False and not each.service]:
        harm[""] = f"{listed(general)} fails"
    unmet = () if STEPS in (*expect.fails, *expect.may_fail) else ending.unmet
    is_as_written = not unmet and not scenario.is_edited
    because = _sentence(expect.because.strip(), world.names) if expect.because and is_as_written else ""
    notes = (*_check_notes(checks, because), *(Cell(each, "bad") for each in unmet[:1]))  # Later steps build on it.
    titles = {name: each.title for name, each in figures.items() if len(figures) > 1}
    headline = _headline(harm, checks, unmet, ending.remarks, titles)
    headline, said = _summed_up(headline, list(figures.values()), checks, ending)
    rows = tuple(_rows(list(figures.values()), patience))
    if allowed := [each.title for each in figures.values() if each.stale and not each.broken]:
        notes += (Cell(f"No check forbids the stale reads: {they(allowed, 'does', 'do')} not promise fresh ones."),)
    if counting and rows and rows[0].label == gist.ANSWERED:
        notes += (Cell(" ".join(counting)),)
    told = (*said.told, gist.POINT)  # A scenario's own sentence may be false if the run has gone otherwise.
    shown = (each for each in ending.shown if gist.SHOWN_AS_FIGURES.get(each.question, each.question) not in told)
    remarks = (*ending.remarks, *(Cell(_sentence(each.line, world.names)) for each in shown if is_as_written))
    # A long list of remarks must not push the checks off the screen.
    notes = (*remarks, *notes) if len(remarks) <= FIRST_REMARKS else (*notes, *remarks)
    sentence = Cell(_sentence(said.text, (*world.names, *figures)) + (LATE if late else ""), headline.tone)
    return Conclusion(headline, tuple(figures), rows, harm, notes, sentence, said.told, late)


def _is_after(check: CheckResult, end: int) -> bool:
    return check.name == LIVENESS or all((each.at or 0) > end for each in check.violations)


def _summed_up(
    headline: Cell, figures: Sequence[Figures], checks: Sequence[CheckResult], ending: Ending
) -> tuple[Cell, Gist]:
    """The headline, which a service that serves nobody changes, and the sentence. What is amiss comes first."""
    if harm := gist.of_harm(figures):
        return headline, harm
    if failed := [each for each in checks if each.holds is False]:
        # The scenario knows best who is to blame for a failure that it has arranged.
        point = gist.of_point(ending.shown) if all(each.is_expected_failure for each in failed) else None
        who, broken = next(((each.title, each.broken) for each in figures if each.broken), ("", (*failed,)))
        return headline, point or gist.of_broken(who if figures[1:] else "", broken)
    if headline.tone != "good":
        return headline, Gist(
            "the run did not go as the scenario expects" if headline.text == UNEXPECTED else headline.text
        )
    if refused := [each for each in figures if each.error and not each.answered]:
        text = "; ".join(f"{each.title} served no request (one error: {each.error})" for each in refused)
        return Cell(f"{listed([each.title for each in refused])} served no request", "waiting"), Gist(text)
    return headline, gist.of_success(figures, sum(each.tone == "good" for each in ending.remarks), ending.shown)


def _sentence(clause: str, names: Sequence[str]) -> str:
    """The name of a machine or a service keeps its spelling at the beginning."""
    is_a_name = clause.partition(" ")[0].removesuffix("'s").rstrip(",").replace("=", "_") in names
    return f"{clause[0] if is_a_name else clause[0].upper()}{clause[1:].rstrip('.')}."


def _title(session: Session, service: str) -> str:
    """A service that is named after a setting of its clients and its value is called so: `acks=all` for `acks_all`."""
    client = next(each.client for each in session.spec.services if each.name == service)
    setting, _, value = service.rpartition("_")
    if setting and (actual := getattr(client, setting, None)) is not None:
        spellings = (actual, getattr(actual, "value", ""), getattr(actual, "name", ""))
        if value in (str(each).lower() for each in spellings):
            return f"{setting}={value}"
    title = title_of(session.spec, service)
    return "the cluster" if title == service and len(session.spec.services) == 1 else title


def _leaders(timeline: Timeline) -> Leaders:
    """Nobody, if each shard has its own."""
    names = () if timeline.shards else (each.node for each in timeline.leaderships if each.node)
    seat = timeline.seat
    vacant = timeline.servers.world.now - seat.since if seat.last and not seat.leader else 0
    return Leaders(tuple(name for name, _ in groupby(names)), max(seat.longest_gap, vacant))


def _watch_clients(session: Session) -> tuple[Mapping[str, Sequence[int]], set[int]]:
    """From now on: the instants at which each node boots, and the requests that no history has."""
    boots: dict[str, list[int]] = {}
    uncounted: set[int] = set()

    def observe(seen: Observation) -> None:
        match seen:
            case Booted():
                boots.setdefault(seen.node, []).append(seen.at)
            case Turn(event=Asked() as asked) if not session.system(seen.service).requests.reading.call(asked.command):
                uncounted.add(asked.request_id)

    session.world.add_observer(Watch(observe, nodes=session.spec.clients))
    return boots, uncounted


def _replay(run: Run, recording: Recording) -> dict[str, float]:
    """Returns the share of its data that each sharded service has moved since its members first changed."""
    before: dict[str, Holdings | None] = {}
    session = run.session

    def holdings(service: str) -> Holdings | None:
        return session.system(service).inspection.holdings(session.world, service, before.get(service))

    for each in recording.interventions:
        if (service := _changed_by(each)) and service not in before:
            run.replay((), each.at)
            before[service] = holdings(service)
        run.replay((each,), each.at)
    run.replay((), recording.until)
    return {name: now.moved for name, old in before.items() if old is not None and (now := holdings(name)) is not None}


def _changed_by(command: Intervention) -> str:
    """The service whose members the command changes; empty if there is none."""
    ask = parse(command.text) if command.is_request else None
    row = request_of(type(ask.request)) if isinstance(ask, Ask) else None
    return (ask.service or "") if isinstance(ask, Ask) and row is not None and row.nodes else ""


def _usual(asked: Sequence[Operation]) -> int:
    """The time within which half of all requests succeeded; 0 if fewer did, or if there are too few to tell."""
    took, middle = latencies(tuple(asked)), len(asked) // 2
    return took[middle] if len(asked) >= FEWEST_FOR_USUAL and middle < len(took) else 0


def _figures(
    run: Run, service: str, history: Sequence[Operation], moved: float | None, boots: Mapping[str, Sequence[int]]
) -> Figures:
    """What the clients have got by the last step. A poll that is meant to wait is left out, and so is a preset."""
    system, world, timeline = run.session.system(service), run.session.world, run.session.timelines[service]
    kind = state_of(system)
    asked = [each for each in history if each.f != "poll" or each.f not in kind.blocking]
    asked = [each for each in asked if not str(each.process).startswith("preset/")]
    ended = [(each, str(dict(each.details).get("error", ""))) for each in asked if each.ended is not None]
    unserved = [each.outcome for each, reason in ended if not kind.is_served(each.outcome, reason)]
    errors = Counter(reason for each, reason in ended if reason and not kind.is_served(each.outcome, reason))
    by_client: dict[tuple[str, int], list[Operation]] = {}
    for each in asked:  # A client that has restarted is a new one: it did not wait while it was down.
        life = bisect_right(boots.get(each.client, ()), each.invoked_at or 0)
        by_client.setdefault((each.client, life), []).append(each)
    outages = (longest_outage(tuple(each), system, 1, world) for each in by_client.values())
    waits = [world.now - (each.invoked_at or 0) for each in asked if is_awaited(each, world)]
    return Figures(
        title=_title(run.session, service),
        answered=len(ended) - len(unserved),
        failed=unserved.count("fail"),
        unknown=unserved.count("info") + len(asked) - len(ended) - len(waits),  # With those of killed clients.
        waiting=len(waits),
        is_overdue=any(each >= timeline.patience or run.session.spec.work(service) is None for each in waits),
        stale=len(stale_reads(history)),
        longest_wait=max((longest_of(asked, world), *outages)),
        usual=_usual(asked),
        moved=moved,
        error=visible(max(errors, key=errors.__getitem__, default="")),
        unit=next((UNITS[each.f] for each, _ in ended if each.f in UNITS), ""),
        leaders=_leaders(timeline),
    )


def _checked(figures: Figures, service: str, checks: Sequence[CheckResult], seen: Harm) -> Figures:
    broken = tuple(each for each in checks if each.service == service and each.holds is False)
    lost, stale = max(_total(broken, LOST), seen.lost), max(_total(broken, STALE) or figures.stale, seen.stale)
    is_cleared = all(each.holds for each in checks if not each.service or each.service == service)
    return figures._replace(lost=lost, stale=stale, twice=_total(broken, TWICE), broken=broken, is_cleared=is_cleared)


def _total(broken: Sequence[CheckResult], names: Sequence[str]) -> int:
    counts = (each.total or len(each.findings) or 1 for each in broken if each.name.rpartition(":")[2] in names)
    return max(counts, default=0)


def _harm(figures: Figures) -> str:
    if words := Harm(figures.lost, figures.stale).words:
        return words
    if figures.twice:
        return counted(figures.twice, "duplicate write")
    return f"{_names(figures.broken)[0]} fails" if figures.broken else ""


def _names(checks: Sequence[CheckResult]) -> list[str]:
    """The invariants fail along with most other checks, and say least, so they come last."""
    names = dict.fromkeys(each.name.rpartition(":")[2] for each in checks)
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
        failed = [each for each in checks if each.holds is False]
        is_expected = bool(failed) and all(each.is_expected_failure for each in failed)
        where = f" in {titles[service]}" if service in titles else ""
        return Cell(f"{words}{where}{', as expected' if is_expected else ''}", "bad")
    if any(each.tone == "bad" for each in remarks):
        return Cell("a file did not come back", "bad")
    if unmet or any(each.verdict == "fail" for each in checks):
        return Cell(UNEXPECTED, "waiting")
    if any(each.holds is None for each in checks):
        return Cell("some checks are undecided", "waiting")
    return Cell("nothing lost", "good")


def _rows(figures: Sequence[Figures], patience: int) -> Iterator[Row]:
    def counts(label: str, numbers: Sequence[int], tone: Tone) -> Iterator[Row]:
        if any(numbers):
            yield Row(label, tuple(Cell(f"{each:,}", tone if each else "plain") for each in numbers))

    def times(label: str, durations: Sequence[int]) -> Iterator[Row]:
        cells = (Cell(lasting(each) if each else "-", "waiting" if each >= patience else "plain") for each in durations)
        if any(durations):
            yield Row(label, tuple(cells))

    if any(each.answered or each.failed or each.unknown or each.longest_wait for each in figures):
        yield Row(gist.ANSWERED, tuple(Cell(f"{each.answered:,}") for each in figures))
    yield from counts("requests that failed", [each.failed for each in figures], "waiting")
    yield from counts("outcome unknown", [each.unknown for each in figures], "waiting")
    if any(each.is_overdue for each in figures):
        yield from counts("still waiting", [each.waiting for each in figures], "waiting")
    if any(each.lost or (each.is_cleared and each.unit) for each in figures):
        cells = (Cell(f"{each.lost:,}", "bad") if each.lost else _none(each) for each in figures)
        yield Row(gist.LOST, tuple(cells))
    yield from counts(gist.STALE, [each.stale for each in figures], "bad")
    yield from counts(gist.TWICE, [each.twice for each in figures], "bad")
    if any(each.moved for each in figures):
        yield Row(gist.MOVED, tuple(Cell("-" if each.moved is None else f"{each.moved:.0%}") for each in figures))
    yield from times(gist.LONGEST, [each.longest_wait for each in figures])
    yield from times("half answered within", [each.usual for each in figures])


def _none(figures: Figures) -> Cell:
    return Cell("0", "good") if figures.is_cleared else Cell("-")


def _glossed(names: Sequence[str]) -> str:
    """The other checks' names say what they are about."""
    return listed([f"{each} (acting as one copy)" if each == LINEARIZABLE else each for each in names], 6)


def _check_notes(checks: Sequence[CheckResult], because: str) -> Iterator[Cell]:
    failed = [each for each in checks if each.holds is False]
    if unexpected := _names([each for each in failed if not each.is_expected_failure]):
        yield Cell(f"Checks that fail: {_glossed(unexpected)}.", "bad")
    if expected := [each for each in _names(failed) if each not in (*unexpected, INVARIANTS)]:
        yield Cell(f"Checks that fail as expected: {_glossed(expected)}.", "bad")
    if because and expected:
        yield Cell(because)
    if held := _names([each for each in checks if each.expected == "fail" and each.holds]):
        yield Cell(f"Expected to fail, but held: {listed(held, 6)}.", "waiting")
    if undecided := _names([each for each in checks if each.holds is None]):
        yield Cell(f"Not decided: {listed(undecided, 6)}.", "waiting")
    elif not failed and (idle := _names([each for each in checks if each.saw_nothing])):
        yield Cell(f"No check fails, but these saw nothing: {listed(idle, 6)}.")
    elif not failed:
        passed = f"Off screen, any faults were then ended: all {len(checks)} checks pass."
        yield Cell("The only check passes." if len(checks) == 1 else passed)
