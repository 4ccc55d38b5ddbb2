"""The faults of a test's `async with` blocks. Each ends as with `for` in a script, and leaves the others in force."""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager

from nodes import faults
from playground.cluster import DOWN, Part, Session, StandingFault, StandingFaults, restarting_halted
from playground.io import BadInput
from playground.language import parse, undoing, write_command
from playground.model import Command, Group
from playground.scripts.steps import Script


class FaultBlocks:
    """Knows which faults are in force in a session, and which of them belong to open blocks."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._standing = StandingFaults()
        self._known = 0
        """How many of the session's commands `_standing` has seen. A test without blocks never reads them."""
        self._open = 0

    @contextmanager
    def holding(self, command: Command, names: Mapping[str, Group]) -> Iterator[None]:
        """Keep a fault in force during the block. Nothing here waits, so a cancellation cannot skip its end."""
        if undoing(command) is None:
            raise BadInput(
                f'"{write_command(command)}" is not a lasting fault, so a block cannot end it; use cluster.do'
            )
        own = self._begin(command, names)
        self._open += 1
        try:
            yield
        finally:
            self._open -= 1
            self._end(own)

    def _begin(self, command: Command, names: Mapping[str, Group]) -> StandingFault:
        session = self._session
        world = self._session.world
        session.run_until(world.now)
        self._catch_up()
        # No command stands for a node that has crashed by itself, as after a failed write.
        down = (name for name in world.names if not world.node(name).up)
        crashed = [name for name in down if not self._is_kept((faults.Kill, (name,)))]
        done = session.do(command, "the block", names)
        own = self._standing.add(parse(done.text), world.names, world.now, is_timed=True)
        self._known = len(session.interventions)
        for part in [(kind, place) for kind, place in own.parts if kind in DOWN and place[0] in crashed]:
            del own.parts[part]
        return own

    def _end(self, own: StandingFault) -> None:
        self._catch_up()
        # A script would restart such a node and kill it again, and the node would act in between.
        for part in [component for component in own.parts if self._is_kept(component, besides=own)]:
            del own.parts[part]
        with restarting_halted(self._session, "the end of the block"):
            for command in self._standing.take_back(own):
                self._session.do(command, "the end of the block")
        self._known = len(self._session.interventions)

    def _is_kept(self, part: Part, besides: StandingFault | None = None) -> bool:
        """Whether another fault keeps the same process from running."""
        kind, place = part
        if kind not in (*DOWN, faults.Pause, faults.StopService):
            return False
        alike = DOWN if kind in DOWN else (kind,)
        others = (fault for fault in self._standing if fault is not besides)
        return any((kind, place) in other.parts for other in others for kind in alike)

    def _catch_up(self) -> None:
        """Take note of the commands that came from elsewhere: from calls, scripts and random faults."""
        session = self._session
        for command in session.interventions[self._known :]:
            if not command.is_request:
                self._standing.add(parse(command.text), session.world.names, command.at)
        self._known = len(session.interventions)

    def share_with(self, script: Script) -> None:
        """Let a script that begins inside a block keep its faults in the same list.

        When its `for` ends, a script repeats the other faults that this has ended too. The repeated fault of a block
        would otherwise look like a new one, and outlast the block.
        """
        if self._open and script.follows_faults:
            script.standing = self._standing

    def advance(self, script: Script) -> None:
        """Carry out the steps of a script that are due."""
        if script.standing is not self._standing:
            script.advance()
            return
        self._catch_up()
        try:
            script.advance()
        finally:
            self._known = len(self._session.interventions)
