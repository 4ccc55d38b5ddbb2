"""What a keeper goes through: the sorts of its events, and its story."""

from __future__ import annotations

from typing import Any, ClassVar

from algorithms.keeper import rules
from algorithms.keeper.machine import KeeperMachine
from algorithms.keeper.zab import messages as zab
from nodes.observation import Turn
from playground.session.events.chapter import Chapter, rules_in
from playground.session.events.common_sentences import GATEWAYS
from playground.session.events.happening import Sort
from playground.session.events.service_log import ServiceNotes
from playground.status.election_story import ElectionNarrator
from playground.status.elections import ElectionState
from playground.status.story import cites
from playground.status.values import Health
from playground.systems.keeper.state import KeeperState

KEEPER = Chapter(
    "keeper",
    rules_in(rules),
    "A coordination service like ZooKeeper, which replicates with the Zab protocol. A znode is a node in its "
    "tree of data. A zxid is the id of a transaction, written in hexadecimal: 0x1_0000000c is transaction 12 "
    "of epoch 1. An epoch is like a Raft term. A tick is the servers' unit of time. DIFF, TRUNC, SNAP and "
    "UPTODATE are the messages with which a leader brings a follower up to date.",
    {
        "applied": "0x1_00000009",
        "event": "created",
        "floor": "0x1_00000009",
        "theirs": "0x1_0000000f",
        "first": "0x1_00000009",
        "path": "/lock",
        "phase": "discovery",
        "recipe": "lock",
        "resource": "printer",
        "session": 7,
        "token": 0x1_0000000C,
        "znode": "lock-0000000003",
        "zxid": "0x1_0000000c",
        "ticks": 5,
    },
    of_clients=(
        rules.CONNECTED,
        rules.DISCONNECTED,
        rules.CLIENT_EXPIRED,
        rules.WATCH_EVENT,
        rules.LOCK,
        rules.LOCK_GUID,
        rules.LOCK_WITHOUT_GUID,
        rules.FORMER_SESSION,
        rules.LOST_WITH_SESSION,
    ),
)


class KeeperLog(ServiceNotes):
    chapters = (KEEPER, GATEWAYS)
    routine_under_load = (rules.WATCH_EVENT, rules.DATA_EVENT, rules.CHILDREN_EVENT, rules.SNAPSHOT)
    notes: ClassVar = {
        rules.ELECTED: Sort.ELECTION, rules.ESTABLISHED: Sort.LEADER, rules.TRUNCATE: Sort.MOVE,
        rules.LEARNER_SILENT: Sort.SUSPICION, rules.SESSION_EXPIRED: Sort.SUSPICION,
        rules.CLIENT_EXPIRED: Sort.SUSPICION, rules.LOCK: Sort.EPOCH,
    }  # fmt: skip
    steps_down = (rules.NO_QUORUM, rules.ROLLOVER, rules.NEWER_PROMISE, rules.NEWER_HISTORY, rules.INIT_LIMIT)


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
        tracked, sessions = machine.state.leadership.tracker.expires_at, machine.state.tree.sessions
        for client in (client for number, client in self._expiring.items() if number not in sessions):
            which = "An old" if any(each.client == client for each in sessions.values()) else "The"
            text = f"{which} session of {client} expires, and with it its locks and ephemeral znodes."
            self.say(text, (state.leader, client), Health.DEGRADED)
        due = sessions if turn is not None and cites(turn, rules.SESSION_EXPIRED) else self._expiring
        self._expiring = {key: each.client for key, each in sessions.items() if key in due and key not in tracked}
        self.is_expecting |= bool(self._expiring)
