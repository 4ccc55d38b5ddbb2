"""Keys and console commands that look into the run: why, the diagram, violations, and another history beside it."""

from __future__ import annotations

from functools import partial

from playground.causes.command import VIOLATION, judged, violation
from playground.causes.graph import Graph
from playground.causes.why import Explanation, of_event, of_violation, why
from playground.checks.verdict import CheckResult
from playground.errors import BadInput
from playground.outside.escaping import brief
from playground.recording import Recording
from playground.runs.run import check_names
from playground.travel.keyframes import Keyframes
from playground.travel.sharing import named, recorded
from tui.control.controls import Controls
from tui.live.live import LiveRun
from tui.screens.causes import TRACING, Causes
from tui.screens.comparison import Comparison, Pair, Side

LOOK_BACK = 5_000_000
"""A graph begins at the last keyframe that is this much older than what is asked about (us)."""


class Inquiry:
    """Each question pauses the run."""

    def __init__(self, controls: Controls) -> None:
        self._controls, self._screen = controls, controls.screen
        self._playback, self._selection = controls.playback, controls.selection
        self._voice, self._jobs = controls.voice, controls.jobs
        self.opens_violations = True
        self.fatal: CheckResult | None = None
        """A violation to explain as soon as the screen is shown."""
        controls.travel.verbs |= {"why": self.explain, "compare": self._compare}

    @property
    def _run(self) -> LiveRun:
        return self._playback.run

    def _recording(self) -> Recording:
        self._playback.stand_still()
        return self._run.session.recording()

    def _graph(self, recording: Recording, at: int) -> Graph:
        return Graph.of(recording, self._run.branches.keyframes.before(at - LOOK_BACK, recording.interventions))

    def _answer(self, answer: Explanation, proof: str = "") -> str:
        self._screen.app.push_screen(Causes(self._controls, answer.graph, answer, proof))
        return answer.heading

    def explain(self, subject: str) -> str:
        """Open the answer for a subject of `playground why`, and return its heading. Raises BadInput."""
        run = self._recording()
        if subject == VIOLATION or subject in check_names(run.spec):
            return self._jobs.work_out(
                "judging the run", lambda: self._judge(run, subject), lambda both: self._answer(*both)
            )
        return self._jobs.work_out(
            TRACING, lambda: why(run, subject, self._selection.service, self._graph(run, run.until)), self._answer
        )

    def _judge(self, run: Recording, subject: str) -> tuple[Explanation, str]:
        return self._with_proof(run, violation(judged(run), "" if subject == VIOLATION else subject))

    def _explain_check(self, check: CheckResult) -> None:
        run = self._recording()
        self._jobs.work_out(TRACING, lambda: self._with_proof(run, check), lambda both: self._answer(*both))

    def _with_proof(self, run: Recording, check: CheckResult) -> tuple[Explanation, str]:
        rule = f"rule {check.rule}" + f": {check.promise}" * bool(check.promise)
        proof = "\n".join((rule, *filter(None, check.detail.splitlines()[1:])))
        return of_violation(self._graph(run, check.violations[0].at or run.until), check), proof

    def _explain_event(self, at: int, nodes: tuple[str, ...], service: str) -> None:
        run = self._recording()
        self._jobs.work_out(TRACING, lambda: of_event(self._graph(run, at), at, nodes, service), self._answer)

    def action_why(self) -> None:
        """Explain the selected event; elsewhere, a server's role or the last thing that a client did."""
        line, session = self._controls.views.current.picked_event(), self._run.session
        if line is not None:
            self._voice.attempt(lambda: self._explain_event(line.at, tuple(line.node.split()), line.service))
        elif self._selection.node in session.spec.clients or not session.system(self._selection.service).roles:
            self._voice.attempt(lambda: self.explain(self._selection.node))
        else:
            self._voice.attempt(lambda: self.explain(f"role({self._selection.node}, {self._selection.service})"))

    def action_diagram(self) -> None:
        """Open the space-time diagram."""
        run = self._recording()
        self._voice.attempt(
            lambda: self._jobs.work_out(TRACING, lambda: self._graph(run, run.until), self._open_diagram)
        )

    def _open_diagram(self, graph: Graph) -> str:
        self._screen.app.push_screen(Causes(self._controls, graph))
        return ""

    def action_violation(self) -> None:
        """Judge the run so far by all checks, and open the first violation."""
        self._voice.attempt(lambda: self.explain(VIOLATION))

    def report_violation(self) -> None:
        """The first broken invariant of a branch opens by itself, unless a lesson or real clients set the pace."""
        run = self._run
        if self.fatal is not None:
            self._screen.call_after_refresh(self._voice.attempt, partial(self._explain_check, self.fatal))
            self.fatal, run.branches.current.is_reported = None, True
        is_new = run.violation_count and not run.branches.current.is_reported
        if is_new and self._screen.is_active and run.rushing_to is None:
            run.branches.current.is_reported = True
            if self.opens_violations and (run.story is None or run.story.can_go_back()):
                self._screen.call_after_refresh(self.action_violation)

    def action_compare(self) -> None:
        """Show this branch beside the one that it came from, or else beside the newest."""
        branches = self._run.branches
        self._voice.attempt(lambda: self._compare((branches.current.parent or branches.all[-1]).name))

    def _compare(self, name: str) -> str:
        self._playback.stand_still()
        self._run.note_branch()
        ours = self._run.branches.current
        if name == ours.name:
            raise BadInput('this needs another branch: go back and give a command, or type "setting KEY=VALUE"')

        def show(pair: Pair) -> str:
            self._screen.app.push_screen(Comparison(self._controls, pair))
            return f"{brief(name)} beside {ours.name}"

        return self._jobs.work_out("comparing the two runs", lambda: self._pair(name), show)

    def _pair(self, name: str) -> Pair:
        branches, seed = self._run.branches, self._run.session.seed
        ours = branches.current
        if name in branches.names:
            theirs, keyframes = branches.named(name).recording(seed), branches.named(name).keyframes
        else:
            theirs, keyframes = recorded(named(name)), Keyframes()
        end = max(ours.end, theirs.until)
        one = Side(f"A: {brief(name)}", theirs.up_to(end), keyframes)
        other = Side(f"B: {ours.name}", ours.recording(seed).up_to(end), ours.keyframes)
        return Pair(one, other, self._run.now, self._selection.service)
