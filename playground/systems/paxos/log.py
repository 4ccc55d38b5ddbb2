"""What the event log learns from the turns of Multi-Paxos."""

from __future__ import annotations

from typing import ClassVar

from algorithms.paxos import messages as log
from algorithms.paxos import rules
from nodes.observation import Turn
from playground.session.events.happening import Sort
from playground.systems.paxos.sentences import PAXOS
from playground.systems.replicated.log import ReplicatedLog


class PaxosLog(ReplicatedLog):
    """Only a server with promises from a quorum sends heartbeats and accepts."""

    sentences = PAXOS
    notes: ClassVar = {
        rules.PRE_PREPARE: Sort.ELECTION, rules.PHASE_1A: Sort.ELECTION, rules.LEAD: Sort.LEADER,
        rules.HOLES: Sort.MOVE, rules.CHOSEN: Sort.COMMIT, rules.LEARN: Sort.COMMIT, rules.CATCH_UP: Sort.COMMIT,
    }  # fmt: skip
    steps_down = (rules.CHECK_QUORUM, rules.REMOVED, rules.PHASE_1B, rules.OUTSIDER, rules.P1A, rules.FOLLOW)

    def __init__(self) -> None:
        super().__init__()
        self.on_send[log.Heartbeat] = self.on_send[log.Accept] = self._leads

    def _leads(self, turn: Turn, _: str, message: log.Heartbeat | log.Accept) -> None:
        ballot = message.ballot
        self.crown(turn, (ballot.round, ballot.proposer), f"ballot {ballot}")
