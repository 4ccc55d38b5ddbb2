"""Keys and console commands that move in time and between branches."""

from __future__ import annotations

import os
from collections.abc import Callable
from functools import partial

from playground.errors import BadInput
from playground.language import read_duration
from playground.language.keywords import NAME
from playground.language.names import no_such
from playground.language.sockets import is_socket_line
from playground.outside.escaping import as_argument
from playground.outside.output_file import Output
from playground.player.page import page
from playground.spec import LONGEST_NAME
from playground.travel.branches import Branch
from playground.travel.landmarks import UNITS, landmark
from playground.travel.sharing import as_line, as_scenario
from tui.input.completion import PLACES, TRAVEL
from tui.input.key_commands import CannotNow, Choice
from tui.live.reloading import INTERVAL, ClassFile
from tui.live.runs import moment
from tui.live.story import Remembered
from tui.screens.menu import Menu
from tui.screens.run import RunScreen
from tui.widgets.cells import InstantPicked


class TravelScreen(RunScreen):
    """Nothing here is an intervention, so nothing here is recorded."""

    service: str
    _unit = "fault"
    """What the keys jump by."""

    def _refuse_in_a_lesson(self) -> None:
        if self.run.story is not None and not self.run.story.can_go_back():
            raise CannotNow("a lesson goes back by pages: b for the one before, R to repeat this one")

    def go_to_moment(self, at: int, branch: Branch | None = None) -> str:
        """Show the instant `at` (us) of this branch or another one. Returns what it says about it."""
        self._refuse_in_a_lesson()
        self.continue_with(moment(self.run, at, branch))
        where = f"at {at / 1e6:.6f} s of {self.run.branches.current.name}"
        text = f"back {where}: space plays it again, a command starts a branch" if at < self.run.end else where
        self.say(text)
        return text

    # ------------------------------------------------------------ a person's own class

    def on_mount(self) -> None:
        """Watch the file of the servers, if there is one."""
        file = ClassFile(self.run.session.spec)
        if file.path and (self.run.story is None or self.run.story.can_go_back()):
            self.set_interval(INTERVAL, partial(self._look_at_file, file))

    def _look_at_file(self, file: ClassFile) -> None:
        if file.has_changed():
            self.attempt(partial(self._reload, file))

    def _reload(self, file: ClassFile) -> None:
        was_paused = self.run.paused
        file.reload(self.run)
        self.go_to_moment(self.run.now)
        self.run.paused &= was_paused
        self.go_or_stand()
        self.say(f"{os.path.basename(file.path)} was loaded again: this is the same run with the new code")

    # ------------------------------------------------------------ keys

    def go_back(self, at: int) -> None:
        """Show an earlier moment."""
        if at >= self.run.now:
            raise CannotNow("this is the first moment: space continues, . steps")
        self.go_to_moment(at)

    def go_forth(self) -> None:
        """Jump to the next command that was given, or to the latest moment."""
        known = [each.at for each in self.run.story.left] if isinstance(self.run.story, Remembered) else []
        later = [at for at in (*known, self.run.end) if at > self.run.now]
        if not later:
            raise CannotNow("this is the latest moment: space continues, . steps")
        self.go_to_moment(min(later))

    def action_step_back(self) -> None:
        """Go back to the event before the last one."""
        self.attempt(lambda: self.go_back(self.run.log.previous))

    def action_jump_back(self) -> None:
        """Go to the previous fault, or whatever was jumped by last."""
        self.attempt(lambda: self._jump("previous", self._unit))

    def action_jump_forth(self) -> None:
        """Go to the next one."""
        self.attempt(lambda: self._jump("next", self._unit))

    def _jump(self, way: str, unit: str) -> str:
        if unit not in UNITS:
            raise BadInput(f"write go {way} {'|'.join(UNITS)}")
        self._refuse_in_a_lesson()
        run, self._unit = self.run, unit
        run.note_branch()
        search = partial(landmark, run.branches, run.session.seed, run.now, unit, way == "next", self.service)

        def arrive(at: int | None) -> str:
            if at is None:
                raise BadInput(f"there is no {way} {unit}")
            return self.go_to_moment(at)

        return self.work_out(f"looking for the {way} {unit}", search, arrive)

    def on_instant_picked(self, event: InstantPicked) -> None:
        """A click on the timeline goes to that instant, or to the latest one that has happened."""
        self.attempt(lambda: self.go_to_moment(min(event.at, self.run.end)))

    def action_branches(self) -> None:
        """Open the tree of branches."""
        self.run.note_branch()
        branches = self.run.branches
        choices = tuple(
            Choice(
                str(number) if number < 10 else " ",
                f"{'*' if each is branches.current else ' '} {'  ' * depth}{each}",
                each.name,
            )
            for number, (depth, each) in enumerate(branches.tree(), 1)
        )
        self.app.push_screen(
            Menu("branches", choices, lambda choice: self.attempt(lambda: self._switch(choice.command)))
        )

    # ------------------------------------------------------------ the console

    def travel(self, text: str) -> str | None:
        """Carry out a line that begins with a verb of `TRAVEL`, and return the answer; None for other lines."""
        verb, _, argument = text.partition(" ")
        form = next((each for each in TRAVEL if each.verb == verb), None)
        if form is None:
            return None
        argument = argument.strip().strip('"') if argument.lstrip().startswith('"') else argument.strip()
        if bool(argument) != (" " in form.form):
            raise BadInput(f'write {form.form}, as in "{form.example}"')
        self.run.note_branch()
        return self.travel_verbs()[verb](argument)

    def travel_verbs(self) -> dict[str, Callable[[str], str]]:
        """The function for each verb, which takes the rest of the line."""
        return {
            "setting": self._setting,
            "go": self._go,
            "mark": self._mark,
            "switch": self._switch,
            "rename": self._rename,
            "prune": self._prune,
            "save": self._save,
            "export": self._export,
            "share": self._share,
        }

    def _setting(self, text: str) -> str:
        self._refuse_in_a_lesson()
        run, settings = self.run, [each for each in text.split() if each != "--as-decided"]
        remake = partial(run.branches.with_settings, run.session, settings or [""], "--as-decided" in text.split())
        return self.work_out("playing the run with that setting", remake, partial(self.go_to_moment, run.now))

    def _go(self, place: str) -> str:
        run, bookmarks = self.run, self.run.branches.bookmarks
        if place in bookmarks:
            branch, at = bookmarks[place]
            return self.go_to_moment(at, branch)
        way, _, unit = place.partition(" ")
        if way in ("next", "previous"):
            return self._jump(way, unit.strip())
        if place in PLACES:
            commands = [each.at for each in run.session.interventions if not is_socket_line(each.text)]
            if place == "before" and not any(commands):
                raise BadInput("no command has been given between the start and this moment")
            return self.go_to_moment(0 if place == "start" else run.end if place == "end" else commands[-1] - 1)
        if place[0].isalpha():
            raise BadInput(no_such("bookmark", place, (*PLACES, *bookmarks), (*PLACES, *bookmarks)))
        return self.go_to_moment(max(0, read_duration(place) + (run.now if place[0] in "+-" else 0)))

    def _mark(self, name: str) -> str:
        self.run.branches.bookmarks[_name(name)] = self.run.branches.current, self.run.now
        return f"go {name} comes back to this moment"

    def _switch(self, name: str) -> str:
        """To the same instant, so that switching to and fro compares the two."""
        branch = self.run.branches.named(name)
        return self.go_to_moment(min(self.run.now, branch.end), branch)

    def _rename(self, name: str) -> str:
        self.run.branches.rename(_name(name))
        return str(self.run.branches.current)

    def _prune(self, name: str) -> str:
        self.run.branches.delete(name)
        return f"the branch {name} is gone"

    def _save(self, path: str) -> str:
        _new_file("save", path).write(as_scenario(self.run.session.recording(), "A session on the screen").encode())
        return f"saved: playground run {as_argument(path)}"

    def _export(self, path: str) -> str:
        output, seed = _new_file("export", path), self.run.session.world.seed
        runs = {each.name: each.recording(seed) for each in self.run.branches.all}

        def write(html: str) -> str:
            output.write(html.encode())
            return f"saved: open {as_argument(path)} in a browser"

        return self.work_out("making the page", partial(page, runs, "A session on the screen"), write)

    def _share(self, _: str) -> str:
        self.app.copy_to_clipboard(f"playground open {as_line(self.run.session.recording())}")
        return "sent to the terminal's clipboard; if it has none, press S and use playground share FILE"


def _new_file(verb: str, path: str) -> Output:
    if os.path.lexists(path):
        raise BadInput(f"{path} exists already; choose another name")
    return Output(verb, path)


def _name(text: str) -> str:
    if not NAME.fullmatch(text) or len(text) > LONGEST_NAME or text in PLACES:
        raise BadInput(f"a name is one word of {LONGEST_NAME} letters and digits at most, and not {', '.join(PLACES)}")
    return text
