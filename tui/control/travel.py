"""The keys and console commands that move in time and between branches."""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from functools import partial

from textual.message_pump import MessagePump

from playground.debug.travel.branches import Branch
from playground.debug.travel.chronicle import Chronicle
from playground.debug.travel.journal import past_of
from playground.debug.travel.landmarks import UNITS, landmark
from playground.io.errors import BadInput
from playground.session.language import read_duration
from playground.session.language.keywords import NAME
from playground.session.language.names import no_such
from playground.session.language.sockets import is_socket_line
from playground.session.spec_tables import LONGEST_NAME
from playground.status.values import Line
from tui.control.jobs import Jobs
from tui.control.menus import Menus
from tui.control.playback import Playback
from tui.control.selection import Selection
from tui.control.voice import Voice
from tui.dashboard.narrative import action_at, given_at
from tui.input.completion import PLACES, TRAVEL
from tui.input.key_commands import CannotNow, Choice
from tui.live.live import LiveRun
from tui.live.reloading import INTERVAL, ClassFile
from tui.live.runs import moment
from tui.live.story import Remembered


class Travel:
    """Nothing here changes a history, so nothing here is recorded."""

    def __init__(self, playback: Playback, selection: Selection, voice: Voice, jobs: Jobs, menus: Menus) -> None:
        self._playback = playback
        self._selection = selection
        self._voice = voice
        self._jobs = jobs
        self._menus = menus
        self.verbs: dict[str, Callable[[str], str]] = {
            "setting": self._setting,
            "go": self._go,
            "mark": self._mark,
            "switch": self._switch,
            "rename": self._rename,
            "prune": self._prune,
        }
        """The function for each verb of `TRAVEL`, which takes the rest of the line. Other controllers add theirs."""
        self.shortcut: Callable[[int, Branch | None], str | None] = lambda at, branch: None
        """May show a moment in a way of its own, and then returns what it says about it."""
        self.unit = "fault"
        """What the keys jump by."""

    @property
    def _run(self) -> LiveRun:
        return self._playback.run

    def _refuse_in_a_lesson(self) -> None:
        if not self._run.can_go_back:
            raise CannotNow("lessons rewind by page; press b for the previous page or R to repeat this one")

    def go_to_moment(self, at: int, branch: Branch | None = None, action: Line | None = None) -> str:
        """Show the instant `at` (us) of this branch or another one, just before the `action` if one is given.

        Returns what it says about it.
        """
        if (said := self.shortcut(at, branch)) is not None:
            return said
        self._refuse_in_a_lesson()
        self._playback.continue_with(moment(self._run, at, branch))
        if self._run.is_at_the_end:
            self._voice.say("")
            return f"now at the end, {self._run.now / 1e6:.2f} s"
        branches = self._run.branches
        instant = f"{at / 1e6:.2f} s"
        if len(branches.all) > 1:
            instant += f" on branch {branches.current.name}"
        if at < self._run.end or action is not None:
            before = f', just before "{action.text.removesuffix(".")}"' if action is not None else ""
            self._voice.say(text := f"Back at {instant}{before}. Space replays from here.")
            return text
        self._voice.say("")  # The header has the time, and tells of a jump until it has arrived.
        return f"{'now at' if self._run.rushing_to is None else 'going to'} {instant}"

    # ------------------------------------------------------------ a person's own class

    def watch_class_file(self, screen: MessagePump) -> None:
        """Watch the file of the servers, if there is one, on a timer of the screen."""
        file = ClassFile(self._run.session.spec)
        if file.path and self._run.can_go_back:
            screen.set_interval(INTERVAL, partial(self._look_at_file, file))

    def _look_at_file(self, file: ClassFile) -> None:
        if file.has_changed():
            self._voice.attempt(partial(self._reload, file))

    def _reload(self, file: ClassFile) -> None:
        was_paused = self._run.paused
        file.reload(self._run)
        self.go_to_moment(self._run.now)
        self._run.branches.current.seen = Chronicle()  # Leaving the run has noted what the old code did.
        self._run.paused &= was_paused
        self._playback.go_or_stand()
        self._voice.say(f"{os.path.basename(file.path)} was reloaded; this is the same run with the new code")

    # ------------------------------------------------------------ keys

    def go_back(self, at: int) -> None:
        """Show an earlier moment."""
        if at >= self._run.now:
            raise CannotNow("Already at the start of the run.")
        self.go_to_moment(at)

    def go_forth(self) -> None:
        """Jump to the next command that was given, or to the latest moment."""
        known = (
            [intervention.at for intervention in self._run.story.left]
            if isinstance(self._run.story, Remembered)
            else []
        )
        later = [at for at in (*known, self._run.end) if at > self._run.now]
        if not later:
            raise CannotNow("Already at the latest point in the run.")
        self.go_to_moment(min(later))

    def go_to_mark_before(self) -> None:
        """Go to the previous mark on the timeline of the selected service."""
        marks = self._run.log.marks_of(self._selection.service)
        self.go_back(max((at for at, _ in marks if at < self._run.now), default=0))

    def action_step_back(self) -> None:
        """Go back to the last change but one in the selected service."""
        self._voice.attempt(lambda: self.go_back(self._run.log.changes.previous[self._selection.service]))

    def action_jump_back(self) -> None:
        """Go to the moment before the previous fault, or to whatever was jumped by last."""
        self._voice.attempt(lambda: self._jump("previous", self.unit))

    def action_jump_forth(self) -> None:
        """Go to the next one."""
        self._voice.attempt(lambda: self._jump("next", self.unit))

    def _jump(self, way: str, unit: str) -> str:
        if unit not in UNITS:
            raise BadInput(f"usage: go {way} {'|'.join(UNITS)}")
        self._refuse_in_a_lesson()
        run = self._run
        self.unit = unit
        nothing = f"No {unit} found {'after' if way == 'next' else 'before'} this moment."
        if (way, unit) == ("previous", "fault"):
            if acted_at := given_at(run, run.monitor.episode.acted_at):
                return self.go_to_moment(acted_at - 1, action=action_at(run, acted_at))
            # Any later fault would be an action. A search would replay the whole run to learn that.
            if run.now and any(not fault.is_void for fault in past_of(run.session).faults):
                return self.go_to_moment(0)
            raise BadInput(nothing)
        run.note_branch()
        services = self._selection.service, run.watched
        search = partial(landmark, run.branches, run.session.seed, run.now, unit, way == "next", *services)

        def arrive(at: int | None) -> str:
            if at is None:
                raise BadInput(nothing)
            return self.go_to_moment(at)

        if unit == "outcome":  # They are known without a replay.
            at = search()
            said = arrive(run.end if at is None and way == "next" and run.now < run.end else at)
            self._voice.say(said := outcome_words(run, run.branches.current.seen.outcomes, at) or said)
            return said
        return self._jobs.work_out(f"looking for the {way} {unit}", search, arrive)

    def action_branches(self) -> None:
        self._run.note_branch()
        branches = self._run.branches
        choices = tuple(
            Choice(
                str(number) if number < 10 else " ",
                f"{'*' if branch is branches.current else ' '} {'  ' * depth}{branch}",
                branch.name,
            )
            for number, (depth, branch) in enumerate(branches.tree(), 1)
        )
        self._menus.open("branches", choices, lambda choice: self._voice.attempt(lambda: self._switch(choice.command)))

    # ------------------------------------------------------------ the console

    def read(self, text: str) -> str | None:
        """Carry out a line that begins with a verb of `TRAVEL`, and return the answer; None for other lines."""
        verb, _, argument = text.partition(" ")
        form = next((candidate for candidate in TRAVEL if candidate.verb == verb), None)
        if form is None:
            return None
        argument = argument.strip().strip('"') if argument.lstrip().startswith('"') else argument.strip()
        if bool(argument) != (" " in form.form) and not form.form.startswith(f"{verb} ["):
            raise BadInput(f'usage: {form.form}, as in "{form.example}"')
        self._run.note_branch()
        return self.verbs[verb](argument)

    def _setting(self, text: str) -> str:
        self._refuse_in_a_lesson()
        run = self._run
        settings = [word for word in text.split() if word != "--as-decided"]
        as_decided = "--as-decided" in text.split()
        service = self._selection.service
        remake = partial(run.branches.with_settings, run.session, settings or [""], as_decided, service)
        return self._jobs.work_out("replaying the run with that setting", remake, partial(self.go_to_moment, run.now))

    def _go(self, place: str) -> str:
        run = self._run
        bookmarks = self._run.branches.bookmarks
        if place in bookmarks:
            branch, at = bookmarks[place]
            return self.go_to_moment(at, branch)
        way, _, unit = place.partition(" ")
        if way in ("next", "previous"):
            return self._jump(way, unit.strip())
        if place in PLACES:
            commands = [
                intervention.at for intervention in run.session.interventions if not is_socket_line(intervention.text)
            ]
            if place == "before" and not any(commands):
                raise BadInput("no commands were run before this point")
            return self.go_to_moment(0 if place == "start" else run.end if place == "end" else commands[-1] - 1)
        if place[0].isalpha():
            raise BadInput(no_such("bookmark", place, (*PLACES, *bookmarks), (*PLACES, *bookmarks)))
        at = max(0, read_duration(place) + (run.now if place[0] in "+-" else 0))
        finale = run.finale
        if finale is not None and finale.branch is run.branches.current and run.now < finale.at and at > run.end:
            at = finale.at  # As the first time, when the end was not known yet.
        return self.go_to_moment(at)

    def _mark(self, name: str) -> str:
        self._run.branches.bookmarks[_name(name)] = self._run.branches.current, self._run.now
        return f"go {name} returns to this moment"

    def _switch(self, name: str) -> str:
        """To the same instant, so that switching to and fro compares the two."""
        branch = self._run.branches.named(name)
        return self.go_to_moment(min(self._run.now, branch.end), branch)

    def _rename(self, name: str) -> str:
        self._run.branches.rename(_name(name))
        return str(self._run.branches.current)

    def _prune(self, name: str) -> str:
        self._run.branches.delete(name)
        return f"deleted branch {name}"


def outcome_words(run: LiveRun, lines: Sequence[Line], at: int | None) -> str:
    """The last of these lines that is an outcome of this instant, of a service on the screen; empty if none is."""
    for line in reversed(lines):
        if line.at == at and line.is_outcome and line.service in run.watched:
            who = run.monitor.title(line.service).removeprefix("the ")
            return f"{who}: {line.text}" if len(run.watched) > 1 else line.text
    return ""


def _name(text: str) -> str:
    if not NAME.fullmatch(text) or len(text) > LONGEST_NAME or text in PLACES:
        raise BadInput(
            f"a name must be one word of up to {LONGEST_NAME} letters and digits, other than {', '.join(PLACES)}"
        )
    return text
