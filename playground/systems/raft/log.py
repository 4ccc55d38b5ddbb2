"""What the event log learns from Raft's turns."""

from __future__ import annotations

from typing import ClassVar

from algorithms.machine import Record
from algorithms.raft import rules
from algorithms.raft.messages import AppendEntries, RequestVote
from nodes.observation import Turn
from playground.session.events.happening import Sort
from playground.systems.replicated.log import ReplicatedLog
from playground.systems.replicated.raft_sentences import RAFT


class RaftLog(ReplicatedLog):
    """Only a leader sends AppendEntries."""

    sentences = RAFT
    notes: ClassVar = {rules.COMMIT: Sort.COMMIT, rules.LEARN_COMMIT: Sort.COMMIT, rules.TRUNCATE: Sort.MOVE}

    def __init__(self) -> None:
        super().__init__()
        self.on_send[AppendEntries] = self._leads

    def _leads(self, turn: Turn, _: str, message: AppendEntries) -> None:
        self.crown(turn, (message.term, ""))

    def sort_of_message(self, message: Record) -> Sort | None:
        """A new leader's first message and requests for votes are important."""
        if type(message) is AppendEntries and message.term > self.term:
            return Sort.LEADER
        return Sort.ELECTION if type(message) is RequestVote else super().sort_of_message(message)
