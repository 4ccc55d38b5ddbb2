"""What a machine looked like before its last turn.

Taking a view at every turn would slow every run down. But a run can be repeated, so the view is taken only when it is
wanted, in a copy of the run that starts at the last keyframe before that turn.
"""

from __future__ import annotations

from algorithms.machine import Record, Started
from nodes.observation import Observation, Turn, Watch
from nodes.world import World
from playground.cluster import Session, play_again
from tui.live.live import LiveRun

MAX_TURNS = 50_000
"""The most turns to repeat: about a second of work."""


class LastTurn:
    """Observes one machine until `close`. `before` is its view before its last turn; None if that is not known."""

    def __init__(self, world: World, node: str, service: str, before: Record | None = None) -> None:
        self.before = before
        self._world = world
        self._after = world.view(node, service)
        world.add_observer(Watch(self._observe, service, (node,)))

    def _observe(self, seen: Observation) -> None:
        if type(seen) is Turn:
            self.before = None if type(seen.event) is Started else self._after
            self._after = self._world.view(seen.node, seen.service)

    def close(self) -> None:
        self._world.remove_observer(self._observe)


def view_before(run: LiveRun, node: str, service: str) -> Record | None:
    """The machine's view before its last turn; None if it had none, or if finding it would take too long."""
    turn = run.log.last_turns.get((node, service))
    session = run.session
    if turn is None or not turn.at:
        return None
    keyframe = run.branches.keyframes.before(turn.at - 1, session.interventions)
    if session.world.turns - (keyframe.turns if keyframe else 0) > MAX_TURNS:
        return None
    copy = keyframe.session() if keyframe else Session(session.spec, session.seed, given=session.given)
    copy.kept = session.kept
    play_again(copy, session.recording(), turn.at - 1)
    if node not in copy.world.names:
        return None
    last = LastTurn(copy.world, node, service)
    play_again(copy, session.recording(), turn.at)
    return last.before
