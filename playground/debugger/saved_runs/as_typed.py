"""Repeats a recording's commands as they were typed, so that `leader(raft)` is whoever leads in this run."""

from bisect import bisect_right
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import partial

from playground.cluster import Intervention, Name, Recording, reads_a_file
from playground.io import BadInput, brief
from playground.language import parse
from playground.model import Group, Named, OnNodes
from playground.runner import Run

WHERE = "the recording"
GRID = 5_000
"""Virtual time between two tries of a selector that denotes nobody yet, microseconds."""


class AsTyped:
    """Plays a recording in `running`.

    A command keeps its time if it can. One that finds nobody, such as `kill leader(raft)` during an election, waits
    until the next command is due, and is left out then.
    """

    def __init__(self, running: Run, recording: Recording) -> None:
        self.changes: list[str] = []
        """A line for each command that came out otherwise than in the saved run."""
        self._running = running
        self._session = running.session
        self._recording = recording
        self._given: dict[Name, Group] = {}
        """The nodes that `let` has chosen."""
        self._concerned: dict[int, Group] = {}
        """By a command's place: the nodes that `it` denotes after it."""

    def play(self) -> Iterator[int]:
        """Run to the recording's end. Yields the virtual time at intervals, microseconds."""
        commands = self._recording.interventions
        times = [*(command.at for command in commands), self._recording.until]
        lets: dict[int, list[Name]] = {}
        for name in dict.fromkeys(name for command in commands for name in command.names if name.selector):
            lets.setdefault(name.place, []).append(name)
        for place, command in enumerate(commands):
            latest = times[min(bisect_right(times, command.at), len(commands))]
            for name in sorted(lets.get(place, ()), key=lambda name: name.at):
                yield from self._go_to(min(name.at, command.at))
                with suppress(BadInput):  # The commands that use the name report it.
                    self._given[name] = self._retry_until(partial(self._denoted, name.selector), latest)
            yield from self._go_to(command.at)
            self._do(place, command, latest)
        yield from self._go_to(self._recording.until)

    def _go_to(self, at: int) -> Iterator[int]:
        return self._running.follow((), max(at, self._session.world.now))

    def _retry_until[T](self, attempt: Callable[[], T], latest: int) -> T:
        while self._session.world.now < latest:
            with suppress(BadInput):
                return attempt()
            self._running.replay((), min(latest, self._session.world.now + GRID))
        return attempt()

    def _denoted(self, selector: str) -> Group:
        about = parse(f"kill {selector}", WHERE)  # The grammar has no start for a selector alone.
        return (Named(self._session.pick(about.nodes[0])),) if isinstance(about, OnNodes) else ()

    def _do(self, place: int, command: Intervention, latest: int) -> None:
        typed = command.typed or command.text
        try:
            names = {binding.name: self._nodes_of(binding) for binding in command.names}
            parsed = parse(typed, WHERE)
            # Consent is given for the resolved command, which also has the file's digest.
            do = partial(self._session.do, command.text if reads_a_file(parsed) else parsed, WHERE, names)
            done = self._retry_until(do, latest if command.typed else 0)
        except BadInput as error:
            outcome = f"is left out: {brief(str(error), 200)}"
        else:
            self._concerned[place] = done.nodes
            now = self._session.world.now
            if (done.text, now) == (command.text, command.at):
                return
            when = f" at {now / 1e6:.6f} s" if now != command.at else ""
            outcome = f'was "{brief(command.text)}", and is now "{brief(done.text)}"{when}'
        self.changes.append(f'at {command.at / 1e6:.6f} s "{brief(typed)}" {outcome}')

    def _nodes_of(self, name: Name) -> Group:
        found = self._given.get(name) if name.selector else self._concerned.get(name.place)
        if not found:
            raise BadInput(f"{name.selector or name.name} denotes no node in this run")
        return found
