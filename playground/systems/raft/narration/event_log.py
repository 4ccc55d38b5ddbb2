"""The events of Raft in the event log: their sorts, and its chapter of `playground events`."""

from typing import ClassVar

from algorithms.machine import Record
from algorithms.raft import rules
from algorithms.raft.messages import RequestVote
from nodes.observation import Turn
from playground.health import cites
from playground.model import Sort
from playground.systems.replicated import ReplicatedLog, raft_chapter


class RaftLog(ReplicatedLog):
    """A won election and requests for votes are important."""

    chapters = (raft_chapter(rules), *ReplicatedLog.chapters)
    routine_under_load = (*ReplicatedLog.routine_under_load, rules.TAKE_SNAPSHOT)
    notes: ClassVar = {rules.COMMIT: Sort.COMMIT, rules.LEARN_COMMIT: Sort.COMMIT, rules.TRUNCATE: Sort.MOVE}

    def sort_of(self, turn: Turn) -> Sort:
        return Sort.LEADER if cites(turn, rules.WIN) else super().sort_of(turn)

    def sort_of_message(self, message: Record) -> Sort | None:
        return Sort.ELECTION if type(message) is RequestVote else super().sort_of_message(message)
