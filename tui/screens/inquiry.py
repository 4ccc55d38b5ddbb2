"""Handles the keys and console commands that investigate a run: why, the sequence diagram, violations and comparisons.

`MainScreen` creates one `Inquiry`. Each action picks a *question*, a function that takes an `Answers` (which analyses
the run so far) and returns an `Answer`: a window to open and a line for the status bar. Answering may replay the run,
so it happens in a background thread.

The dashboard's *impact table* shows the impact of each action (a row) on each service (a column).
A *branch* is one alternative history of the cluster. `Controls` gives access to the screen's other controllers, among
them the *voice*, which writes to the status line. Times are virtual microseconds.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from typing import TYPE_CHECKING

from textual.screen import Screen

from playground.checks import CheckResult
from playground.cluster import title_of
from playground.cluster.event_log import reason_for_all_attempts
from playground.debugger.time_travel import past_of
from playground.debugger.why import find_latest_change
from playground.health import SLOW_THRESHOLD
from playground.io import BadInput, NothingFails
from playground.model import LogLine
from tui.control.background import Background
from tui.control.controls import Controls
from tui.dashboard.picture import Cell
from tui.live.live import LiveRun
from tui.screens.affected import Affected, last_affecting

if TYPE_CHECKING:
    from tui.screens.answers import Answer, Answers

# Progress messages, shown while an answer is being computed.
TRACING = "tracing the run"
CHECKING = "checking the run"


def _with_heading(sentences: Sequence[str], answer: Answer) -> Answer:
    """Add a heading to an answer whose subject the user did not pick, to explain why that subject was chosen."""
    make_window, _summary = answer
    window: Callable[..., Screen[None]] = make_window  # `Answer` does not declare the argument `heading`.
    heading = " ".join(filter(None, sentences))
    return partial(window, heading=heading), heading


def _explain_event(sentences: Sequence[str], line: LogLine, answers: Answers) -> Answer:
    return _with_heading(sentences, answers.event(line))


def _has_later_request(run: LiveRun, cell: Cell) -> bool:
    """Return whether the user's last command is a request, sent at least `SLOW_THRESHOLD` after the cell's action.

    Such a request has no row in the impact table, but it is more recent than the action.
    """
    if not run.session.interventions:
        return False
    last_command = run.session.interventions[-1]
    return last_command.is_request and last_command.at >= cell.time.start + SLOW_THRESHOLD


class Inquiry:
    """The controller for questions about the run.

    Each question pauses the run. The answer is computed in the background, and then opens in a window.
    """

    def __init__(self, controls: Controls) -> None:
        self._controls = controls
        self._screen = controls.screen
        self._selection = controls.selection
        self._voice = controls.voice
        self.background = Background(controls.screen, controls.playback, controls.voice)
        self.opens_violations = True
        """Whether the first violation of a branch opens its explanation automatically."""
        self.fatal: CheckResult | None = None
        """A violation to explain as soon as the screen is shown."""

        controls.parts.insert(0, self.background)  # First in line for keys, so that Escape can cancel a question.
        # Register the console commands.
        controls.travel.verbs |= {"why": self.explain, "compare": self.compare}

    def _ask(self, activity: str, question: Callable[[Answers], Answer]) -> str:
        """Pause the run and start answering a question. Return the text for the status line, or raise BadInput.

        `activity` is the progress message.
        """
        self._controls.playback.stand_still()

        # The background thread must leave the live run alone, so collect its inputs here.
        run = self._controls.run
        inputs = run.session.recording(), run.branches, self._selection.service, past_of(run.session)
        harm_by_service = [monitor.harm.words for monitor in run.monitor.services.values()]
        visible_harm = " and ".join(filter(None, harm_by_service))
        conclusion = run.finale.known_at(run.branches, run.now) if run.finale is not None else None

        def compute_answer() -> Answer:
            from tui.screens.answers import Answers  # Imported in the thread, since the first import would delay keys.

            try:
                return question(Answers(*inputs))
            except NothingFails:
                if visible_harm:  # On the screen, this may look like a failed check.
                    raise NothingFails(f"{visible_harm}, but no check forbids that in this run") from None
                if conclusion is not None and conclusion.harm:
                    raise NothingFails("only the final checks fail, so there is no single event to explain") from None
                raise

        return self.background.ask(activity, compute_answer, self._open_answer)

    def _open_answer(self, answer: Answer) -> str:
        """Open the answer's window, and return the text for the status line."""
        make_window, summary = answer
        self._screen.app.push_screen(make_window(self._controls))
        return reason_for_all_attempts(summary)

    def _try_ask(self, activity: str, question: Callable[[Answers], Answer]) -> None:
        """Call `_ask`, and show its result or its error in the status line."""
        self._voice.attempt(partial(self._ask, activity, question))

    def explain(self, subject: str) -> str:
        """Explain a subject of `playground why` in a window. Return the text for the status line, or raise BadInput."""
        return self._ask(TRACING, lambda answers: answers.why(subject))

    def action_why(self) -> None:
        """Explain the selected event, or else the selected client's last step, or else the selected server's state."""
        session = self._controls.run.session
        node = self._selection.node
        service = self._selection.service
        if (line := self._controls.view.picked_event()) is not None:
            self._try_ask(TRACING, lambda answers: answers.event(line))
        elif node in session.spec.clients:
            self._try_ask(TRACING, lambda answers: answers.why(node))
        else:
            self._try_ask(TRACING, self._question_about_server(node, service))

    def _question_about_server(self, node: str, service: str) -> Callable[[Answers], Answer]:
        """Pause the run, and choose what "why?" means for a server.

        The heading begins with the last action that affected the server. If none did, the question is about its role.
        """
        self._controls.playback.stand_still()
        run = self._controls.run
        outage = self._describe_outage(node, service)
        rows = self._controls.view.still().costs()
        affected = last_affecting(rows, run.log.lines, node, service, is_running=not outage)
        if affected is not None:
            return self._question_about_action(node, service, affected)

        title = title_of(run.session.spec, service)
        sentences = [f"No action has affected {node}.", outage]
        tenure = past_of(run.session).roles.get((node, service))  # The server's role, and since when it has had it.
        if self._has_roles(service) and tenure is not None and tenure.role:
            role = tenure.role.replace("_", "-")
            sentences.append(f'{node} has had the role "{role}" in {title} since {tenure.since / 1e6:.3f} s.')
            if tenure.since > 0:  # The role with which a server starts has no causes to show.
                return lambda answers: _with_heading(sentences, answers.why(f"role({node}, {service})"))
        if (change := find_latest_change(run.log.lines, service, node)) is not None:
            sentences.append(change._replace(follows_last_fault=True).words(title))
            return lambda answers: _with_heading(sentences, answers.event(change.line))
        sentences.append(f"These are the latest messages in {title}.")
        return lambda answers: _with_heading(sentences, answers.diagram(service))

    def _question_about_action(self, node: str, service: str, affected: Affected) -> Callable[[Answers], Answer]:
        """Choose what to explain about the action that last affected a server.

        That is the server's role in `service` if the action has changed it. Otherwise it is the main change after the
        action, preferably in `service`. Without any change, the answer is the diagram of the action.
        """
        session = self._controls.run.session
        row = affected.row
        acted_at = row.time.start
        outage = self._describe_outage(node, service)
        sentences = [f'The last action that affected {node} was "{row.names[0]}" at {acted_at / 1e6:.3f} s.', outage]

        tenure = past_of(session).roles.get((node, service))
        # A role from the very instant of the action is the one with which the server has started.
        has_new_role = tenure is not None and tenure.role and tenure.since > acted_at
        if has_new_role and not outage and row.reactions.get(service) and self._has_roles(service):

            def explain_role(answers: Answers) -> Answer:
                make_window, summary = answers.why(f"role({node}, {service})")
                return _with_heading([*sentences, summary], (make_window, summary))

            return explain_role

        # A change that does not mention the server still concerns it if the action was aimed at it.
        candidates = [line.service for line in affected.lines]
        if node in row.nodes or service in candidates:
            candidates.insert(0, service)
        for candidate in dict.fromkeys(candidates):
            time = row.reactions.get(candidate, range(0))
            change = find_latest_change(
                (line for line in self._controls.run.log.lines if line.at in time), candidate, node
            )
            if change is not None:
                sentences.append(change._replace(follows_last_fault=True).words(title_of(session.spec, candidate)))
                return partial(_explain_event, sentences, change.line)

        if not row.reactions.get(service):
            service = row.worst(service)
        sentences.append(f"No major change followed in {title_of(session.spec, service)}.")
        until = None if session.world.now in row.time else row.time.stop - 1
        return lambda answers: _with_heading(sentences, answers.diagram(service, until))

    def _has_roles(self, service: str) -> bool:
        """Return whether any server has a role in `service`, such as leader."""
        session = self._controls.run.session
        inspection = session.system(service).inspection
        if not inspection.roles:
            return False
        return any(inspection.current_role(session.world, service, server) for server in session.spec.nodes)

    def _describe_outage(self, node: str, service: str) -> str:
        """Return a sentence on why `service` is not running on `node`; empty if it is running."""
        world = self._controls.run.session.world
        if world.machine(node, service) is None:
            return f"{node} does not run {service}." if world.node(node).up else f"{node} is down."
        if world.node(node).paused:
            return f"{node} is paused."
        return ""

    def action_diagram(self) -> None:
        """Open the sequence diagram for the selected cell of the impact table, or else for the selected service."""
        self._controls.playback.stand_still()
        picture = self._controls.view.still()
        cell = picture.selected_cell()
        # A cell that was selected automatically gives way to a more recent request.
        if cell is None or (picture.view.clicked_cell is None and _has_later_request(picture.run, cell)):
            self._try_ask(TRACING, lambda answers: answers.diagram())
            return

        is_latest = picture.run.now in cell.time  # `cell.time` is the range of instants that the cell covers.
        until = None if is_latest else cell.time.stop - 1
        self._try_ask(TRACING, lambda answers: answers.diagram(cell.service, until))

    def action_violation(self) -> None:
        """Run all checks on the run so far, and open the first violation."""
        self._try_ask(CHECKING, lambda answers: answers.why("violation"))

    def report_violation(self) -> None:
        """Open the explanation of a branch's first violation, if that has just occurred. Called after every frame.

        A violation in `fatal` always opens. Any other opens only if the run can go back in time, which rules out a
        lesson, and not if the scenario expects it while nothing is enlarged. Each branch is reported only once.
        """
        run = self._controls.run
        branch = run.branches.current
        if (check := self.fatal) is not None:
            self._screen.call_after_refresh(self._try_ask, TRACING, lambda answers: answers.violation(check))
            self.fatal = None
            branch.is_reported = True

        has_new_violation = run.violation_count and not branch.is_reported
        is_fast_forwarding = run.rushing_to is not None
        if has_new_violation and self._screen.is_active and not is_fast_forwarding:
            branch.is_reported = True
            is_expected = run.expects_failure and not self._controls.view.viewpoint.zoom
            if self.opens_violations and not is_expected and run.can_go_back:
                self._screen.call_after_refresh(self.action_violation)

    def action_compare(self) -> None:
        """Compare the current branch with its parent, or with the newest branch if it has no parent."""
        branches = self._controls.run.branches
        other_branch = branches.current.parent or branches.all[-1]
        self._voice.attempt(lambda: self.compare(other_branch.name))

    def compare(self, name: str) -> str:
        """Open the branch or saved run called `name` beside the current branch; see `Answers.comparison`.

        Return the text for the status line, or raise BadInput.
        """
        self._controls.playback.stand_still()
        run = self._controls.run
        run.update_branch()  # The comparison reads the branch, which may be missing the latest commands.
        if name == run.branches.current.name:
            if run.can_go_back:
                advice = ': rewind and run a command, or change a setting in "What if"'
            else:
                advice = ", and this run cannot have one"
            raise BadInput(f"comparing requires another branch{advice}")

        shown = self.shown_services()
        return self._ask("comparing the two runs", lambda answers: answers.comparison(name, shown))

    def shown_services(self) -> list[str]:
        """Return the services that have a tile, with the selected one first."""
        return list(dict.fromkeys((self._selection.service, *self._controls.view.viewpoint.tiles)))
