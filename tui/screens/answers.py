"""Works out the answers to questions about a run. This runs in a thread, on copies of the run."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial

from textual.screen import Screen

from playground.checks import CheckResult, Operation
from playground.cluster import Recording
from playground.debugger import VIOLATION, checked, violation
from playground.debugger.saved_runs import NOT_SAVED, playable
from playground.debugger.sequence import latest_reaction
from playground.debugger.sharing import recorded
from playground.debugger.time_travel import NO_PAST, Branches, Keyframes, Past
from playground.debugger.why import (
    LATER,
    ROLE,
    Explanation,
    Graph,
    Question,
    explain_subject,
    of_event,
    of_line,
    of_role,
    of_violation,
)
from playground.io import brief
from playground.model import LogLine, Sort
from playground.runner import check_names
from tui.control.controls import Controls
from tui.screens.causes import Causes
from tui.screens.comparison import Comparison, Pair, Side

LOOK_BACK = 5_000_000
"""So much is traced before a violation, and for a typed question whose moment is not known (us)."""

Answer = tuple[Callable[[Controls], Screen[None]], str]
"""What makes the window with an answer, and the words for the status line."""


def _played_past(graph: Graph, at: int) -> Graph:
    """Play beyond the instant `at` (us), until the messages whose packets were lost then have met their fate."""
    points = graph.play()
    next((point for point in points if point.at > at), None)
    held_up = [flight for flight in graph.flights.values() if at in flight.setbacks]
    for _ in points:
        if all(flight.receiver or flight.loss for flight in held_up):
            graph.recording = graph.recording.up_to(graph.session.world.now)
            break
    return graph


class Answers:
    """About `run`, which is the current one of `branches` up to the moment shown, and about its `service`."""

    def __init__(self, run: Recording, branches: Branches, service: str, past: Past = NO_PAST) -> None:
        self._run = run
        self._branches = branches
        self._service = service
        self._past = past

    def _traced(self, since: int, until: int, service: str, ask: Callable[[Graph], Explanation]) -> Explanation:
        """The answer about a stretch (us), which grows backwards as far as the chain needs."""
        run = self._run.up_to(min(max(0, until), self._run.until))
        return Question(run, self._branches.keyframes, service, ask).answer(since)

    def why(self, subject: str) -> Answer:
        """For a subject of `playground why`. Raises BadInput."""
        run = self._run
        if subject == VIOLATION or subject in check_names(run.spec):
            return self.violation(violation(checked(run), "" if subject == VIOLATION else subject))
        answer = self._explanation(subject)
        return partial(Causes, graph=answer.graph, answer=answer), answer.heading

    def _explanation(self, subject: str) -> Explanation:
        run = self._run
        service = self._service
        now = run.until
        if (asked := ROLE.match(subject)) and (held := self._past.roles.get((asked[1], asked[2]))):
            return self._traced(held.since, held.since, asked[2], partial(of_role, node=asked[1], service=asked[2]))
        if subject in (*run.spec.nodes, *run.spec.clients, *(node for node, _ in self._past.roles)):
            return self._traced(now, now, service, lambda graph: of_event(graph.complete(), now, (subject,), service))
        return self._traced(
            now - LOOK_BACK, now, "", lambda graph: explain_subject(run, subject, service, graph.complete())
        )

    def violation(self, check: CheckResult) -> Answer:
        """How a check came to fail, with its proof."""
        rule = f"rule {check.rule}" + (f": {check.promise}" if check.promise else "")
        proof = "\n".join((rule, *filter(None, check.detail.splitlines()[1:])))
        finding = check.violations[0]
        moments = [finding.at or self._run.until, *(lead.at for lead in finding.leads)]
        moments += (
            operation.invoked_at
            for operation in finding.evidence
            if isinstance(operation, Operation) and operation.invoked_at
        )
        since = min(moments) - LOOK_BACK
        until = self._run.until if finding.lasting else max(moments) + LATER
        answer = self._traced(since, until, check.service, lambda graph: of_violation(graph.complete(), check))
        return partial(Causes, graph=answer.graph, answer=answer, proof=proof), answer.heading

    def event(self, line: LogLine) -> Answer:
        """Why a line of the event log happened."""
        # TCP sends a lost packet again, so the fate of its message is decided later.
        is_open = line.sort is Sort.LOST and self._run.spec.production
        until = self._run.until if is_open else line.at
        answer = self._traced(line.at, until, line.service, lambda graph: of_line(_played_past(graph, line.at), line))
        return partial(Causes, graph=answer.graph, answer=answer), answer.heading

    def diagram(self, service: str = "", until: int | None = None) -> Answer:
        """How a service, by default the selected one, has reacted to the last action up to the instant `until`."""
        recording = self._run if until is None else self._run.up_to(until)
        excerpt = latest_reaction(recording, self._branches.keyframes, service or self._service)
        return partial(Causes, graph=excerpt.stretch.graph, excerpt=excerpt), ""

    def comparison(self, name: str, shown: Sequence[str]) -> Answer:
        """Another branch or a saved run, beside the current branch. Raises BadInput.

        The table is about the services that are `shown`, the selected one first.
        """
        branches = self._branches
        seed = self._run.seed
        ours = branches.current
        sides = [Side(ours.name, ours.recording(seed), ours.keyframes, ours)]
        if name in branches.names:
            theirs = branches.named(name)
            side = Side(name, theirs.recording(seed), theirs.keyframes, theirs)
            sides.insert(1 if theirs.parent is ours else 0, side)
        else:
            found = playable(name)
            label = f"{brief(name)} ({NOT_SAVED})" if found.saved_run else brief(name)
            sides.insert(0, Side(label, recorded(found.run), Keyframes()))
        end = max(side.recording.until for side in sides)
        one, other = (side._replace(recording=side.recording.up_to(end)) for side in sides)
        pair = Pair(one, other, self._run.until, shown)
        return partial(Comparison, pair=pair), f"{one.name} beside {other.name}"
