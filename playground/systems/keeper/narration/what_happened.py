"""The lines of the keeper under "what happened"."""

from typing import Any, ClassVar

from algorithms.keeper import rules
from algorithms.keeper.machine import KeeperMachine
from algorithms.keeper.zab import messages as zab
from nodes.observation import Turn
from playground.health import ElectionNarrator, ElectionState, Health, LineKind, cites
from playground.systems.keeper.state import KeeperState


class KeeperNarrator(ElectionNarrator):
    """Adds to the story of elections that a log is cut back, and that sessions expire."""

    cues = (
        rules.LEADER_SILENT, rules.LEADER_LOST, rules.NO_QUORUM, rules.VOTE, rules.ELECTED, rules.ESTABLISHED,
        rules.TRUNCATE, rules.SESSION_EXPIRED,
    )  # fmt: skip
    episodes: ClassVar = dict.fromkeys(
        (zab.Notification, zab.FollowerInfo, zab.LeaderInfo, zab.AckEpoch, zab.NewLeader, zab.AckNewLeader), "election"
    )
    timer = KeeperState.timer

    def __init__(self, *given: Any) -> None:
        super().__init__(*given)
        self._expiring: dict[int, str] = {}
        """The clients of the sessions whose end the leader has proposed."""

    def tell_turn(self, turn: Turn) -> None:
        if cites(turn, rules.TRUNCATE):
            text = f"{turn.node} drops the transactions that the new leader has never seen."
            self.say(text, (turn.node,), Health.DEGRADED)

    def narrate(self, state: ElectionState, turn: Turn | None) -> None:
        """A leader only proposes the end of a session. It has ended once that is committed."""
        super().narrate(state, turn)
        machine = self.world.machine(state.leader, self.service) if state.leader else None
        if not isinstance(machine, KeeperMachine) or machine.state.leadership is None:
            return
        tracked = machine.state.leadership.tracker.expires_at
        sessions = machine.state.tree.sessions
        for client in (client for number, client in self._expiring.items() if number not in sessions):
            which = "An old" if any(session.client == client for session in sessions.values()) else "The"
            text = f"{which} session of {client} expires, releasing its locks and ephemeral znodes."
            self.say(text, (state.leader, client), Health.DEGRADED, kind=LineKind.SESSION_EXPIRED, subjects=[client])
        due = sessions if turn is not None and cites(turn, rules.SESSION_EXPIRED) else self._expiring
        self._expiring = {key: session.client for key, session in sessions.items() if key in due and key not in tracked}
        self.is_expecting |= bool(self._expiring)
