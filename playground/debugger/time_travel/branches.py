"""The histories of one cluster. A command in the past begins a branch, and the old future is kept."""

from __future__ import annotations

from bisect import insort
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from itertools import count
from typing import NamedTuple

from playground.cluster import Intervention, Recording, Session
from playground.config import varied
from playground.debugger.sharing import Preface, UpcomingCaption
from playground.debugger.time_travel.chronicle import Chronicle
from playground.debugger.time_travel.keyframes import Keyframes
from playground.debugger.time_travel.same_faults import SameFaults, acks_set_by
from playground.io import BadInput, hint
from playground.language import no_such, write_command
from playground.live_report import ObservedRun
from playground.model import Spec
from playground.scripts.files import Scenario
from playground.scripts.steps import LONGEST_WAIT, Script

LOOK = 50_000
"""How often a repeated command looks for the leader that it awaits (us)."""


class Caption(NamedTuple):
    """A note of the user or a caption of a script, with its instant (us) and the number of commands before it."""

    at: int
    commands: int
    text: str
    markup: tuple[str, ...] = ()
    """The comment lines with its question and its directives, which only a walkthrough interprets."""


@dataclass(eq=False)
class Branch:
    """One history, as far as it has been played."""

    name: str
    spec: Spec
    parent: Branch | None = None
    first: Intervention | None = None
    """What it did differently from its parent."""
    interventions: tuple[Intervention, ...] = ()
    """All of them, from time 0 on."""
    end: int = 0
    """The latest instant that it has reached (us)."""
    violation: str = ""
    """The first one up to there."""
    script: Script | None = None
    """The steps of a scenario that are to come after `end`."""
    steps_until: int | None = None
    """The instant at which it left the scenario, if it has."""
    settles_from: int | None = None
    """If it was opened as a finished run: the number of commands before the settle phase."""
    typed: dict[int, str] = field(default_factory=dict)
    """The commands that a person gave, with their selectors, by their places in `interventions`."""
    keyframes: Keyframes = field(default_factory=Keyframes)
    """Shared by all branches with the same settings."""
    is_reported: bool = False
    """Whether a violation of this history has been shown."""
    recorded_spec: Spec | None = None
    """The spec of its session at `end`."""
    seen: Chronicle = field(default_factory=Chronicle)
    """As far as the screen has shown it."""
    observed: ObservedRun | None = None
    """The run that has shown its end, from which its recording is saved."""
    remarks: tuple[str, ...] = ()
    """If it repeats its parent under other settings: the commands that were not given to the letter."""
    captions: list[Caption] = field(default_factory=list)
    """The notes, in the order of the run. They describe this history, so other settings start without them."""
    upcoming: list[UpcomingCaption] = field(default_factory=list)
    """The captions of its `script` that lie after `end`. Each becomes a note when the script reaches it."""

    def extend_to(self, session: Session) -> None:
        """Let the branch end where this session of it is now."""
        self.interventions = tuple(session.interventions)
        self.end = session.world.now
        self.recorded_spec = session.recorded_spec()
        while self.upcoming and self.script is not None:
            position = self.upcoming[0].position_in(self.script, self.typed)
            if position is None:
                break
            reached = self.upcoming.pop(0)
            self.add_caption(Caption(*position, reached.text, reached.markup))

    def add_caption(self, caption: Caption) -> None:
        """Insert a note after all others with the same or an earlier position."""
        insort(self.captions, caption, key=lambda note: (note.at, note.commands))

    def recording(self, seed: int | str) -> Recording:
        """The branch up to its end."""
        return Recording(self.recorded_spec or self.spec, seed, self.interventions, self.end)

    def __str__(self) -> str:
        how = f"{self.first.text} at {self.first.at / 1e6:.3f} s, " if self.first is not None else ""
        return f"{self.name}: {how}played to {self.end / 1e6:.3f} s, {self.violation or 'no violation'}"


class Branches:
    """A tree of branches, with the bookmarks that they share."""

    def __init__(self, spec: Spec) -> None:
        self.current = Branch("main", spec)
        self.all = [self.current]
        self.scenario: Scenario | None = None
        """The one whose steps the first branch follows."""
        self.preface = Preface()
        """That of the chaos script from which the run was opened."""
        self.unsaved_notes: dict[Caption, Branch] = {}
        """The user's notes that are in no file yet, each with its branch, even if that has been deleted."""
        self.bookmarks: dict[str, tuple[Branch, int]] = {}
        """By name: a branch and an instant (us)."""
        self.diverges_at: int | None = None
        """The instant from which a run that was opened from a file may differ from the saved one."""

    @cached_property
    def steps(self) -> set[str]:
        """The commands of the scenario, which must be set first."""
        lines = self.scenario.lines if self.scenario else ()
        return {write_command(action.command) for line in lines for action in getattr(line.step, "actions", ())}

    @property
    def names(self) -> list[str]:
        return [branch.name for branch in self.all]

    @property
    def keyframes(self) -> Keyframes:
        return self.current.keyframes

    def named(self, name: str) -> Branch:
        """Raises BadInput if there is no such branch."""
        if name not in self.names:
            raise BadInput(no_such("branch", name, self.names, self.names))
        return self.all[self.names.index(name)]

    def _child(self, spec: Spec, first: Intervention) -> Branch:
        name = next(f"b{number}" for number in count(len(self.all)) if f"b{number}" not in self.names)
        return Branch(name, spec, self.current, first, steps_until=self.current.steps_until)

    def fork(self, interventions: Sequence[Intervention]) -> None:
        """Leave the current branch by the last of these interventions."""
        old = self.current
        first = interventions[-1]
        new = self.current = self._child(old.spec, first)
        self.all.append(new)
        new.keyframes = old.keyframes
        new.typed = {place: text for place, text in old.typed.items() if place < len(interventions) - 1}
        new.captions = [note for note in old.captions if note.at <= first.at and note.commands < len(interventions)]
        new.steps_until = first.at if old.steps_until is None else min(first.at, old.steps_until)

    def repetition(
        self,
        session: Session,
        settings: Sequence[str],
        as_decided: bool,
        service: str = "",
        spec: Spec | None = None,
        is_what_if: bool = False,
        open_session: Callable[[Spec, int | str], Session] = Session,
    ) -> Repetition:
        """Begin a branch that repeats the current one under other settings. Raises BadInput. The caller adds it.

        Steps and selectors choose their nodes anew, and what hit the leader of `service` hits its new leader, unless
        `as_decided`. What has become impossible is left out. `spec` is the new cluster, if the caller has made it.

        With `is_what_if`, the clients may differ, and a setting of `acks` also applies to a person's writes that have a
        value of their own.
        """
        old = self.current
        spec = spec or varied(old.spec, settings, "setting")
        if _services(spec) != _services(old.spec) or (spec.clients != old.spec.clients and not is_what_if):
            way_out = hint("; `playground diff` can change those", "")
            raise BadInput(f"all branches have the same clients and services{way_out}")
        new = self._child(spec, Intervention(0, " ".join(settings)))
        again = open_session(spec, session.seed)
        again.given = session.given
        again.kept = session.kept
        scenario = None if as_decided else self.scenario
        if scenario is not None:
            new.script = Script(again, scenario.lines, scenario.where, scenario.fault_schedule(session.seed))
        else:
            new.steps_until = -1
        overruled = acks_set_by(settings, spec) if is_what_if else ()
        return Repetition(old, new, again, None if as_decided else SameFaults(session, again, service, overruled))

    def rename(self, name: str) -> None:
        """Name the current branch. Raises BadInput if the name is taken."""
        if name in self.names:
            raise BadInput(f'there is a branch "{name}" already')
        self.current.name = name

    def delete(self, name: str) -> None:
        """Forget a branch and its bookmarks. Those that came from it stay. Raises BadInput."""
        gone = self.named(name)
        if gone is self.current:
            raise BadInput(f"{name} is the branch that you are in; switch to another one first")
        self.all.remove(gone)
        self.bookmarks = {mark: place for mark, place in self.bookmarks.items() if place[0] is not gone}
        for branch in self.all:
            if branch.parent is gone:
                branch.parent = gone.parent

    def tree(self, parent: Branch | None = None, depth: int = 0) -> Iterator[tuple[int, Branch]]:
        """Every branch with its depth, followed by those that came from it."""
        for branch in self.all:
            if branch.parent is parent:
                yield depth, branch
                yield from self.tree(branch, depth + 1)


def _services(spec: Spec) -> list[tuple[str, str]]:
    return [(service.name, service.kind) for service in spec.services]


class Repetition:
    """Plays the branch `old` again as the branch `new`, in a `session` with other settings, as far as it is asked to.

    Without `faults`, each command is given as it was recorded.
    """

    def __init__(self, old: Branch, new: Branch, session: Session, faults: SameFaults | None) -> None:
        self.session = session
        self.delay = 0
        """By how much waiting for a leader has put the commands off so far (us)."""
        self._old = old
        self._new = new
        self._faults = faults
        self._remarks: list[str] = []
        self._old_end = old.end
        # A script gives its own commands again, so only those of a person are left.
        self._left = deque(place for place in range(len(old.interventions)) if new.script is None or place in old.typed)

    @property
    def keyframes(self) -> Keyframes:
        """The keyframes of the new branch."""
        return self._new.keyframes

    @property
    def end(self) -> int:
        """The instant that corresponds to the end of the old branch, unless a further command has to wait."""
        return self._old_end + self.delay

    @property
    def remarks(self) -> tuple[str, ...]:
        """The commands so far that were not given to the letter."""
        return tuple(self._faults.remarks if self._faults else self._remarks)

    @property
    def omitted_faults(self) -> tuple[str, ...]:
        """The faults so far that could not be carried over. With any, the branches differ in more than settings."""
        return tuple(self._faults.omitted) if self._faults else ()

    def play_to(self, until: int) -> None:
        """Play up to and including this instant. After the `end`, time passes without any command."""
        while self._left:
            given = self._old.interventions[self._left[0]]
            if given.at + self.delay > until:
                break
            self._play_steps(given.at + self.delay)
            if self._faults and self._faults.awaits_leader(given) and self.delay < LONGEST_WAIT:
                self.delay += LOOK
            else:
                self._give(self._left.popleft())
        self._play_steps(until)

    def finish(self) -> Branch:
        """Play what is left, and return the new branch."""
        while self._left or self.session.world.now < self.end:
            self.play_to(self.end)
        self._play_steps(self.end)
        new = self._new
        new.extend_to(self.session)
        new.end = self.end
        new.remarks = self.remarks
        if new.steps_until is not None:
            new.script = None
        return new

    def _give(self, place: int) -> None:
        old = self._old
        given = old.interventions[place]
        first = len(self.session.interventions)
        if self._faults is None:
            try:
                self.session.do(given.text)
            except BadInput as error:
                self._remarks.append(f'"{given.text}" is left out: {error}')
            else:
                self._new.typed[first] = given.text
        elif self._faults.do(given, old.typed.get(place, given.text), old.interventions[place + 1 : place + 2]):
            for number, done in enumerate(self.session.interventions[first:], first):
                self._new.typed[number] = done.typed or done.text

    def _play_steps(self, until: int) -> None:
        new = self._new
        if new.script is not None:
            last = self.end if new.steps_until is None else new.steps_until
            new.script.play_to(min(until, last), self.session.run_until)
        self.session.run_until(until)
