"""Handles the keys and console commands that investigate a run: why, the sequence diagram, violations and comparisons.

`MainScreen` creates one `Inquiry`. Each action picks a *question*, a function that takes an `Answers` (which analyses
the run so far) and returns an `Answer`: a window to open and a line for the status bar. Answering may replay the run,
so it happens in a background thread.

The dashboard's *impact table* shows the impact of each action (a row) on each service (a column).
A *branch* is one alternative history of the cluster. `Controls` gives access to the screen's other controllers, among
them the *voice*, which writes to the status line. Times are virtual microseconds.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING

from textual.screen import Screen

from playground.checks.verdict import CheckResult
from playground.debug.causes.latest_change import Change, latest_change
from playground.debug.travel.journal import past_of
from playground.io.errors import BadInput, NothingFails
from playground.session.events.sentences import reason_for_all_attempts
from playground.session.timelines import title_of
from playground.status.slow_threshold import SLOW_THRESHOLD
from tui.control.background import Background
from tui.control.controls import Controls
from tui.dashboard.picture import Cell
from tui.live.live import LiveRun

if TYPE_CHECKING:
    from tui.screens.answers import Answer, Answers

# Progress messages, shown while an answer is being computed.
TRACING = "tracing the run"
CHECKING = "checking the run"


def _with_heading(heading: str, answer: Answer) -> Answer:
    """Add a heading to an answer whose subject the user did not pick, to explain why that subject was chosen."""
    make_window, _summary = answer
    window: Callable[..., Screen[None]] = make_window  # `Answer` does not declare the argument `heading`.
    heading = heading.strip()
    return partial(window, heading=heading), heading


def _heading_for_change(change: Change, status: str, title: str, last_action: str) -> str:
    """Introduce the latest major change of the service called `title`, after a sentence on the server's `status`."""
    sentences = [status]
    if not change.follows_last_fault:
        sentences.append(f"Nothing major has changed in {title} since {last_action}.")
    sentences.append(change.words(title))
    return " ".join(filter(None, sentences))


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

        The default is the service's latest major change. A running server with a role is asked about that role instead
        if it is the leader, if the role is new, or if the change predates the user's last action. Without any change,
        the question is about the server's role or its latest event. A heading points out an answer that predates the
        last action.
        """
        self._controls.playback.stand_still()
        session = self._controls.run.session
        world = session.world
        inspection = session.system(service).inspection
        has_roles = inspection.roles and any(
            inspection.current_role(world, service, server) for server in session.spec.nodes
        )
        tenure = past_of(session).roles.get((node, service))  # The server's role, and since when it has had it.
        change = latest_change(self._controls.run.log.lines, service, node)
        acted_at, last_action = self._last_action()
        title = title_of(session.spec, service)

        status = self._describe_outage(node, service)
        if not status and change is not None and has_roles:
            is_change_old = change.line.at < acted_at
            # `change.after` is the time of the fault or repair that the change followed.
            is_role_new = tenure is None or tenure.since > change.after
            if is_role_new or is_change_old or session.timelines[service].leader == node:
                change = None  # Explain the role instead.
            elif tenure is not None and tenure.role:
                role = tenure.role.replace("_", "-")
                status = f"{node}'s role is {role}."

        if change is not None:
            change = change._replace(follows_last_fault=change.line.at >= acted_at)
            heading = _heading_for_change(change, status, title, last_action)
            return lambda answers: _with_heading(heading, answers.event(change.line))

        if not has_roles:
            heading = f"{status} The event log has no major change in {title}. This is the latest event of {node}."
            return lambda answers: _with_heading(heading, answers.why(node))

        role_subject = f"role({node}, {service})"
        if tenure is not None and tenure.role and tenure.since < acted_at:
            role = tenure.role.replace("_", "-")
            heading = f'{status} {node} has had the role "{role}" in {title} since {tenure.since / 1e6:.3f} s.'
            heading += f" That was before {last_action}."
            return lambda answers: _with_heading(heading, answers.why(role_subject))
        return lambda answers: answers.why(role_subject)

    def _describe_outage(self, node: str, service: str) -> str:
        """Return a sentence on why `service` is not running on `node`; empty if it is running."""
        world = self._controls.run.session.world
        if world.machine(node, service) is None:
            return f"{node} does not run {service}." if world.node(node).up else f"{node} is down."
        if world.node(node).paused:
            return f"{node} is paused."
        return ""

    def _last_action(self) -> tuple[int, str]:
        """Return the time of the last action in the impact table, and a phrase that names it; `(0, "")` if none."""
        rows = self._controls.view.still().costs()
        if not rows:
            return 0, ""
        return rows[-1].time.start, f'the last action, "{rows[-1].names[0]}"'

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
