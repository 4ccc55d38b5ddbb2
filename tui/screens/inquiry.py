"""The keys and console commands that look into the run: why, the diagram, violations, and another history beside it."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING

from textual.screen import Screen

from playground.checks.verdict import CheckResult
from playground.debug.causes.latest_change import latest_change
from playground.debug.travel.journal import past_of
from playground.io.errors import BadInput, NothingFails
from playground.session.events.sentences import in_all
from playground.session.timelines import title_of
from playground.status.slow_threshold import SLOW_THRESHOLD
from tui.control.background import Background
from tui.control.controls import Controls
from tui.dashboard.picture import Cell
from tui.live.live import LiveRun

if TYPE_CHECKING:
    from tui.screens.answers import Answer, Answers

TRACING = "tracing the run"
CHECKING = "checking the run"


def _with_heading(heading: str, answer: Answer) -> Answer:
    """For an answer whose subject the user has not picked: the heading says why it is this one."""
    window: Callable[..., Screen[None]] = answer[0]
    return partial(window, heading=heading.strip()), heading.strip()


def _ends_with_typed_request(run: LiveRun, cell: Cell) -> bool:
    """Whether the user has sent a request since the cell's action. It has no row, but is the latest news."""
    return any(
        intervention.is_request and intervention.at >= cell.time.start + SLOW_THRESHOLD
        for intervention in run.session.interventions[-1:]
    )


class Inquiry:
    """Each question pauses the run. Its answer is worked out in the background, and then opens in a window."""

    def __init__(self, controls: Controls) -> None:
        self._controls = controls
        self._screen = controls.screen
        self._selection = controls.selection
        self._voice = controls.voice
        self.background = Background(controls.screen, controls.playback, controls.voice)
        self.opens_violations = True
        self.fatal: CheckResult | None = None
        """A violation to explain as soon as the screen is shown."""
        controls.parts.insert(0, self.background)
        controls.travel.verbs |= {"why": self.explain, "compare": self.compare}

    def _ask(self, doing: str, question: Callable[[Answers], Answer]) -> str:
        self._controls.playback.stand_still()
        run = self._controls.run
        about = run.session.recording(), run.branches, self._selection.service, past_of(run.session)
        harm = " and ".join(filter(None, (monitor.harm.words for monitor in run.monitor.services.values())))
        result = run.finale.known_at(run.branches, run.now) if run.finale is not None else None

        def work() -> Answer:
            from tui.screens.answers import Answers  # In the thread, since the first import would delay the keys.

            try:
                return question(Answers(*about))
            except NothingFails:
                if result is not None and result.harm and not harm:
                    raise NothingFails("only the final checks fail, so there is no single event to explain") from None
                if harm:  # The screen shows it, which may look like a check that fails.
                    raise NothingFails(f"{harm}, but no check forbids that in this run") from None
                raise

        return self.background.ask(doing, work, self._open)

    def _open(self, answer: Answer) -> str:
        window, words = answer
        self._screen.app.push_screen(window(self._controls))
        return in_all(words)

    def _attempt(self, doing: str, question: Callable[[Answers], Answer]) -> None:
        self._voice.attempt(partial(self._ask, doing, question))

    def explain(self, subject: str) -> str:
        """Open the answer for a subject of `playground why`. Returns what to say about it, or raises BadInput."""
        return self._ask(TRACING, lambda answers: answers.why(subject))

    def action_why(self) -> None:
        """Explain the selected event; elsewhere, a server's role or its service's change, or a client's last step."""
        session = self._controls.run.session
        node = self._selection.node
        service = self._selection.service
        if (line := self._controls.view.picked_event()) is not None:
            self._attempt(TRACING, lambda answers: answers.event(line))
        elif node in session.spec.clients:
            self._attempt(TRACING, lambda answers: answers.why(node))
        else:
            self._attempt(TRACING, self._about_server(node, service))

    def _about_server(self, node: str, service: str) -> Callable[[Answers], Answer]:
        """Its role if it leads or if that is news, and else the latest change of the service.

        If the answer is about the time before the last action, its heading begins by saying that nothing has changed.
        """
        self._controls.playback.stand_still()
        session = self._controls.run.session
        world = session.world
        inspection = session.system(service).inspection
        has_roles = inspection.roles and any(inspection.current_role(world, service, it) for it in session.spec.nodes)
        held = past_of(session).roles.get((node, service))
        change = latest_change(self._controls.run.log.lines, service, node)
        acted_at, last_action = self._last_action()
        title = title_of(session.spec, service)

        state = ""
        if world.machine(node, service) is None:
            state = f"{node} does not run {service}." if world.node(node).up else f"{node} is down."
        elif world.node(node).paused:
            state = f"{node} is paused."
        elif change is not None and has_roles:
            is_old = change.line.at < acted_at
            if held is None or held.since > change.after or is_old or session.timelines[service].leader == node:
                change = None
            elif held.role:
                state = f"{node}'s role is {held.role.replace('_', '-')}."

        if change is not None:
            change = change._replace(follows_last_fault=change.line.at >= acted_at)
            no_change = f"Nothing major has changed in {title} since {last_action}."
            unchanged = "" if change.follows_last_fault else no_change
            heading = " ".join(filter(None, (state, unchanged, change.words(title))))
            return lambda answers: _with_heading(heading, answers.event(change.line))
        if has_roles and held is not None and held.role and held.since < acted_at:
            role = held.role.replace("_", "-")
            heading = f'{state} {node} has had the role "{role}" in {title} since {held.since / 1e6:.3f} s.'
            heading += f" That was before {last_action}."
            return lambda answers: _with_heading(heading, answers.why(f"role({node}, {service})"))
        if has_roles:
            return lambda answers: answers.why(f"role({node}, {service})")
        heading = f"{state} The event log has no major change in {title}. This is the latest event of {node}."
        return lambda answers: _with_heading(heading, answers.why(node))

    def _last_action(self) -> tuple[int, str]:
        """The instant of the last row of the table of costs, and a phrase that names it; 0 if there is no row."""
        rows = self._controls.view.still().costs()
        if not rows:
            return 0, ""
        return rows[-1].time.start, f'the last action, "{rows[-1].names[0]}"'

    def action_diagram(self) -> None:
        """Open the sequence diagram for the selected cell of the table of costs, or else of the selected service."""
        self._controls.playback.stand_still()
        picture = self._controls.view.still()
        cell = picture.selected_cell()
        if cell is None or (picture.view.clicked_cell is None and _ends_with_typed_request(picture.run, cell)):
            self._attempt(TRACING, lambda answers: answers.diagram())
            return
        is_latest = picture.run.now in cell.time
        until = None if is_latest else cell.time.stop - 1
        self._attempt(TRACING, lambda answers: answers.diagram(cell.service, until))

    def action_violation(self) -> None:
        """Run all checks on the run so far, and open the first violation."""
        self._attempt(CHECKING, lambda answers: answers.why("violation"))

    def report_violation(self) -> None:
        """The first broken invariant of a branch opens by itself, unless a lesson or real clients set the pace."""
        run = self._controls.run
        if (check := self.fatal) is not None:
            self._screen.call_after_refresh(self._attempt, TRACING, lambda answers: answers.violation(check))
            self.fatal = None
            run.branches.current.is_reported = True
        is_new = run.violation_count and not run.branches.current.is_reported
        if is_new and self._screen.is_active and run.rushing_to is None:
            run.branches.current.is_reported = True
            is_part_of_the_show = run.expects_failure and not self._controls.view.viewpoint.zoom
            if self.opens_violations and not is_part_of_the_show and run.can_go_back:
                self._screen.call_after_refresh(self.action_violation)

    def action_compare(self) -> None:
        """Show this branch beside the one that it came from, or else beside the newest."""
        branches = self._controls.run.branches
        self._voice.attempt(lambda: self.compare((branches.current.parent or branches.all[-1]).name))

    def compare(self, name: str) -> str:
        """Open another branch or a saved run beside this branch; see `Answers.comparison`. Raises BadInput."""
        self._controls.playback.stand_still()
        run = self._controls.run
        run.note_branch()
        if name == run.branches.current.name:
            how = ': rewind and run a command, or change a setting in "What if"' if run.can_go_back else ""
            raise BadInput(f"comparing requires another branch{how or ', and this run cannot have one'}")
        shown = self.shown_services()
        return self._ask("comparing the two runs", lambda answers: answers.comparison(name, shown))

    def shown_services(self) -> list[str]:
        """The services that have a tile, the selected one first."""
        return list(dict.fromkeys((self._selection.service, *self._controls.view.viewpoint.tiles)))
