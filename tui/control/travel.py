"""Time travel: the keys and console commands that move through a run's history and between its branches.

A *branch* is one history of a run. A command that is entered after going back starts a new branch, and the old one is
kept. `Travel` works out which instant of which branch the user wants. `tui.live.runs.run_at_moment` then rebuilds the
run at that instant, and `Playback` shows it. `Travel` also replays the run when the file with the user's own server
class changes.

Besides a time, the destination can be one of these:

- A *bookmark* is an instant of a branch that the user has named with the console's `mark` command.
- A *mark* is an important event on a service's timeline.
- An *outcome* is a line of the narration that ends a service's reaction to a fault or a change.

Times are in microseconds, so `at - 1` is the last instant before whatever happens at `at`. A method that returns a
string returns its response for the console. Key actions run inside `Voice.attempt`, which shows a CannotNow or a
BadInput in the status line.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from functools import partial

from textual.message_pump import MessagePump

from playground.config import LONGEST_NAME
from playground.debugger.time_travel import UNITS, Branch, Chronicle, landmark, past_of
from playground.health import Line
from playground.io import BadInput, read_duration
from playground.language import NAME, no_such
from playground.model import is_socket_line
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
from tui.live.runs import branch_with_settings, run_at_moment
from tui.live.story import Remembered

_AS_DECIDED = "--as-decided"
"""The option of `setting` that repeats the commands on the same nodes, instead of choosing the nodes anew."""

_LAST_SHORTCUT = 9
"""The number of the last menu entry that has a shortcut, which is a single digit."""


class Travel:
    """The controller for time travel. Its commands do not act on the cluster, so they are not recorded.

    Moving in time closes the current run and replaces it. Read `_run` again after `go_to_moment`.
    """

    def __init__(self, playback: Playback, selection: Selection, voice: Voice, jobs: Jobs, menus: Menus) -> None:
        self._playback = playback
        self._selection = selection
        self._voice = voice
        self._jobs = jobs
        self._menus = menus

        self.verbs: dict[str, Callable[[str], str]] = {
            "setting": self._replay_with_settings,
            "go": self._go,
            "mark": self._add_bookmark,
            "switch": self._switch_branch,
            "rename": self._rename_branch,
            "prune": self._delete_branch,
        }
        """The handler for each verb of `TRAVEL`, called with the rest of the line. Other controllers add theirs."""
        self.shortcut: Callable[[int, Branch | None], str | None] = lambda at, branch: None
        """A hook that can take over `go_to_moment`. It returns the response, or None to decline."""
        self.unit = "fault"
        """The kind of event that the jump keys go to, one of `UNITS`. Each jump sets it."""

    @property
    def _run(self) -> LiveRun:
        return self._playback.run

    def _reject_in_lesson(self) -> None:
        """Raise CannotNow if the run is a lesson, where time travel would lose the page."""
        if not self._run.can_go_back:
            raise CannotNow("lessons rewind by page; press b for the previous page or R to repeat this one")

    def go_to_moment(self, at: int, branch: Branch | None = None, action: Line | None = None) -> str:
        """Show the instant `at` of `branch`, by default the current one, and return the response.

        `action` is the narration of the action that comes just after `at`, if the response should quote it. Raises
        CannotNow in a lesson.
        """
        response = self.shortcut(at, branch)
        if response is not None:
            return response

        self._reject_in_lesson()
        self._playback.continue_with(run_at_moment(self._run, at, branch))
        return self._announce_arrival(at, action)

    def _announce_arrival(self, at: int, action: Line | None) -> str:
        """Update the status line after a move to the instant `at`, and return the response."""
        run = self._run
        if run.is_at_the_end:
            self._voice.say("")
            return f"now at the end, {run.now / 1e6:.2f} s"

        position = f"{at / 1e6:.2f} s"
        if len(run.branches.all) > 1:
            position += f" on branch {run.branches.current.name}"
        if action is not None:
            action_text = action.text.removesuffix(".")
            position += f', just before "{action_text}"'

        if at < run.end or action is not None:
            response = f"Back at {position}. Space replays from here."
            self._voice.say(response)
            return response

        self._voice.say("")  # The header already shows the time, and any jump that is still in progress.
        if run.rushing_to is None:
            return f"now at {position}"
        return f"going to {position}"

    # ------------------------------------------------------------ reloading the user's server class

    def watch_class_file(self, screen: MessagePump) -> None:
        """Poll the file that defines the user's server class, if there is one, on a timer of `screen`."""
        file = ClassFile(self._run.session.spec)
        if file.path and self._run.can_go_back:
            screen.set_interval(INTERVAL, partial(self._reload_if_changed, file))

    def _reload_if_changed(self, file: ClassFile) -> None:
        if file.has_changed():
            self._voice.attempt(partial(self._reload, file))

    def _reload(self, file: ClassFile) -> None:
        """Load the changed class, and replay the run with it up to the current instant."""
        was_paused = self._run.paused
        file.reload(self._run)
        self.go_to_moment(self._run.now)

        # Leaving the old run recorded what the old code did, which no longer applies.
        self._run.branches.current.seen = Chronicle()
        if not was_paused:
            self._run.paused = False
        self._playback.update_frame_timer()
        self._voice.say(f"{os.path.basename(file.path)} was reloaded; this is the same run with the new code")

    # ------------------------------------------------------------ keys

    def go_back(self, at: int) -> None:
        """Show the earlier instant `at`. Raises CannotNow if it is not before the current one."""
        if at >= self._run.now:
            raise CannotNow("Already at the start of the run.")
        self.go_to_moment(at)

    def go_forth(self) -> None:
        """Jump to the next recorded command, or else to the end of the branch. Raises CannotNow at the end."""
        run = self._run
        candidates = [run.end]
        if isinstance(run.story, Remembered):  # The run is replaying recorded commands.
            candidates += [command.at for command in run.story.left]

        later = [at for at in candidates if at > run.now]
        if not later:
            raise CannotNow("Already at the latest point in the run.")
        self.go_to_moment(min(later))

    def go_to_mark_before(self) -> None:
        """Go to the previous mark on the selected service's timeline, or to the start if there is none."""
        marks = self._run.log.marks_of(self._selection.service)
        earlier = [at for at, _ in marks if at < self._run.now]
        self.go_back(max(earlier, default=0))

    def action_step_back(self) -> None:
        """Go back to the change before the latest one in the selected service."""
        self._voice.attempt(lambda: self.go_back(self._run.log.changes.previous[self._selection.service]))

    def action_jump_back(self) -> None:
        """Jump to the previous event of the kind `unit`, which is a fault by default."""
        self._voice.attempt(lambda: self._jump("previous", self.unit))

    def action_jump_forth(self) -> None:
        """Jump to the next event of the kind `unit`, which is a fault by default."""
        self._voice.attempt(lambda: self._jump("next", self.unit))

    def _jump(self, direction: str, unit: str) -> str:
        """Go to the "next" or "previous" event of the kind `unit`, and make that the kind for the jump keys.

        Raises BadInput if the kind is unknown, or if there is no such event.
        """
        if unit not in UNITS:
            raise BadInput(f"usage: go {direction} {'|'.join(UNITS)}")
        self._reject_in_lesson()
        self.unit = unit

        is_forward = direction == "next"
        preposition = "after" if is_forward else "before"
        not_found = f"No {unit} found {preposition} this moment."
        if direction == "previous" and unit == "fault":
            return self._jump_before_last_fault(not_found)

        run = self._run
        run.update_branch()  # The search reads the branch, which must therefore be up to date.
        service = self._selection.service
        find_instant = partial(
            landmark,
            run.branches,
            run.session.seed,
            run.now,
            unit,
            forward=is_forward,
            service=service,
            shown=run.watched,
        )

        def go_to_match(at: int | None) -> str:
            if at is None:
                raise BadInput(not_found)
            return self.go_to_moment(at)

        if unit != "outcome":  # A slow search continues in the background, and calls `go_to_match` when it ends.
            return self._jobs.work_out(f"looking for the {direction} {unit}", find_instant, go_to_match)

        # Outcomes are known without a replay, so this search needs no background job.
        outcome_at = find_instant()
        is_past_last_outcome = outcome_at is None and is_forward and run.now < run.end
        response = go_to_match(run.end if is_past_last_outcome else outcome_at)
        response = outcome_words(run, run.branches.current.seen.outcomes, outcome_at) or response
        self._voice.say(response)
        return response

    def _jump_before_last_fault(self, not_found: str) -> str:
        """Go to just before the latest fault or repair. Raises BadInput with the text `not_found` if there is none."""
        run = self._run
        took_effect_at = run.monitor.episode.acted_at
        acted_at = given_at(run, took_effect_at)  # The command may have been given a little earlier.
        if acted_at:
            return self.go_to_moment(acted_at - 1, action=action_at(run, acted_at))

        # Any fault that had an effect must be at time 0, since a later one was handled above. Checking the run's
        # journal avoids a search, which would replay the whole run.
        if run.now and any(not fault.is_void for fault in past_of(run.session).faults):
            return self.go_to_moment(0)
        raise BadInput(not_found)

    def action_branches(self) -> None:
        """Open a menu that shows the tree of branches, and switches to the one that the user chooses."""
        self._run.update_branch()
        branches = self._run.branches

        choices = []
        for number, (depth, branch) in enumerate(branches.tree(), 1):
            key = str(number) if number <= _LAST_SHORTCUT else " "
            marker = "*" if branch is branches.current else " "
            indent = "  " * depth
            choices.append(Choice(key, f"{marker} {indent}{branch}", branch.name))

        def switch_to(choice: Choice) -> None:
            self._voice.attempt(lambda: self._switch_branch(choice.command))

        self._menus.open("branches", tuple(choices), switch_to)

    # ------------------------------------------------------------ the console

    def read(self, text: str) -> str | None:
        """Execute a console line and return the response, or return None if its verb is not in `TRAVEL`.

        Raises BadInput if the argument is missing, unexpected or invalid.
        """
        verb, _, argument = text.partition(" ")
        syntax = next((candidate for candidate in TRAVEL if candidate.verb == verb), None)
        if syntax is None:
            return None

        argument = argument.strip()
        if argument.startswith('"'):
            argument = argument.strip('"')

        # A form is a line of usage, such as "setting KEY=VALUE ...". Brackets enclose an optional argument.
        takes_argument = " " in syntax.form
        is_optional = syntax.form.startswith(f"{verb} [")
        if bool(argument) != takes_argument and not is_optional:
            raise BadInput(f'usage: {syntax.form}, as in "{syntax.example}"')

        self._run.update_branch()
        return self.verbs[verb](argument)

    def _replay_with_settings(self, text: str) -> str:
        """Replay the run on a new branch with the settings in `text`, and show the same instant there."""
        self._reject_in_lesson()
        words = text.split()
        as_decided = _AS_DECIDED in words
        settings = [word for word in words if word != _AS_DECIDED]

        run = self._run
        replay = partial(branch_with_settings, run, settings or [""], as_decided, self._selection.service)
        show_branch = partial(self.go_to_moment, run.now)
        return self._jobs.work_out("replaying the run with that setting", replay, show_branch)

    def _go(self, destination: str) -> str:
        """Go to a bookmark, the next or previous event of a kind, one of `PLACES`, or a time."""
        bookmarks = self._run.branches.bookmarks
        if destination in bookmarks:
            branch, at = bookmarks[destination]
            return self.go_to_moment(at, branch)

        direction, _, unit = destination.partition(" ")
        if direction in ("next", "previous"):
            return self._jump(direction, unit.strip())

        if destination in PLACES:
            return self.go_to_moment(self._resolve_place(destination))
        if destination[0].isalpha():
            names = (*PLACES, *bookmarks)
            raise BadInput(no_such("bookmark", destination, names, names))
        return self.go_to_moment(self._resolve_time(destination))

    def _resolve_place(self, place: str) -> int:
        """Return the instant of one of `PLACES`: the start, the end, or just before the last command."""
        run = self._run
        if place == "start":
            return 0
        if place == "end":
            return run.end

        command_times = [command.at for command in run.session.interventions if not is_socket_line(command.text)]
        if not any(command_times):  # Nothing comes before a command at time 0.
            raise BadInput("no commands were run before this point")
        return command_times[-1] - 1

    def _resolve_time(self, text: str) -> int:
        """Return the instant that a time such as "2.5s" refers to. With a sign, it is relative to the present."""
        run = self._run
        at = read_duration(text)
        if text[0] in "+-":
            at += run.now
        at = max(0, at)

        # A jump beyond the end of the branch stops at the scenario's end, if that lies on the way. The run stops there
        # by itself only the first time, when it discovers the end.
        finale = run.finale
        if finale is None or finale.branch is not run.branches.current:
            return at
        if run.now < finale.at and at > run.end:
            return finale.at
        return at

    def _add_bookmark(self, name: str) -> str:
        self._run.branches.bookmarks[_validate_name(name)] = self._run.branches.current, self._run.now
        return f"go {name} returns to this moment"

    def _switch_branch(self, name: str) -> str:
        """Switch to the named branch at the same instant, so that switching back and forth compares the two."""
        branch = self._run.branches.named(name)
        return self.go_to_moment(min(self._run.now, branch.end), branch)

    def _rename_branch(self, name: str) -> str:
        self._run.branches.rename(_validate_name(name))
        return str(self._run.branches.current)

    def _delete_branch(self, name: str) -> str:
        self._run.branches.delete(name)
        return f"deleted branch {name}"


def outcome_words(run: LiveRun, lines: Sequence[Line], at: int | None) -> str:
    """Return the text of the last outcome at the instant `at` in a service on the screen, or "" if there is none.

    `lines` is the narration to search. If several services are on the screen, the text starts with the service's name.
    """
    for line in reversed(lines):
        if line.at == at and line.is_stop and line.service in run.watched:
            title = run.monitor.title(line.service).removeprefix("the ")
            return f"{title}: {line.text}" if len(run.watched) > 1 else line.text
    return ""


def _validate_name(text: str) -> str:
    """Return `text` if it is a valid name for a bookmark or a branch. Otherwise raise BadInput."""
    if not NAME.fullmatch(text) or len(text) > LONGEST_NAME or text in PLACES:
        raise BadInput(
            f"a name must be one word of up to {LONGEST_NAME} letters and digits, other than {', '.join(PLACES)}"
        )
    return text
