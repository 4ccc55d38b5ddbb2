"""What a Raft service goes through: the sorts of its events, and its story."""

from __future__ import annotations

from typing import ClassVar

from algorithms.machine import Append, Record
from algorithms.raft import rules
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import RequestVote, RequestVoteResponse, TimeoutNow
from nodes.observation import Turn
from playground.session.events.happening import Sort
from playground.status.election_story import ElectionNarrator
from playground.status.story import cites
from playground.status.values import Health
from playground.systems.replicated.narration.event_log import ReplicatedLog
from playground.systems.replicated.narration.raft_chapter import raft_chapter


class RaftLog(ReplicatedLog):
    """A won election and requests for votes are important."""

    chapters = (raft_chapter(rules), *ReplicatedLog.chapters)
    routine_under_load = (*ReplicatedLog.routine_under_load, rules.TAKE_SNAPSHOT)
    notes: ClassVar = {rules.COMMIT: Sort.COMMIT, rules.LEARN_COMMIT: Sort.COMMIT, rules.TRUNCATE: Sort.MOVE}

    def sort_of(self, turn: Turn) -> Sort:
        return Sort.LEADER if cites(turn, rules.WIN) else super().sort_of(turn)

    def sort_of_message(self, message: Record) -> Sort | None:
        return Sort.ELECTION if type(message) is RequestVote else super().sort_of_message(message)


class RaftNarrator(ElectionNarrator):
    """Adds to the story of elections that a log is cut back."""

    cues = (
        rules.PRE_VOTE, rules.CAMPAIGN, rules.WIN, rules.CHECK_QUORUM, rules.NEWER_TERM, rules.FOLLOW, rules.TRUNCATE,
        rules.LEARNERS, rules.CHANGE_DONE,
    )  # fmt: skip
    episodes: ClassVar = dict.fromkeys((RequestVote, RequestVoteResponse, TimeoutNow), "election")

    def tell_turn(self, turn: Turn) -> None:
        if cites(turn, rules.TRUNCATE):
            index = next(effect.index for effect in turn.effects if type(effect) is Append)
            # A leader has all that is committed, unless disks have lied or were wiped.
            leader = self.world.machine(self.timeline.leader, self.service) if self.timeline.leader else None
            is_whole = not isinstance(leader, RaftMachine) or leader.state.log.last_index >= self.timeline.committed
            kind = "committed " if cites(turn, rules.LOST_COMMIT) else "uncommitted " if is_whole else ""
            text = f"{turn.node} drops its {kind}entries from index {index} on, and takes the leader's."
            self.say(text, (turn.node,), Health.DEGRADED, is_outcome=True)
