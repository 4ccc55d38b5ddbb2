"""The lines of Raft under "what happened"."""

from typing import ClassVar

from algorithms.machine import Append
from algorithms.raft import rules
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import RequestVote, RequestVoteResponse, TimeoutNow
from nodes.observation import Turn
from playground.health import ElectionNarrator, Health, LineKind, cites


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
            text = f"{turn.node} replaces its {kind}entries from index {index} onward with the leader's."
            self.say(text, (turn.node,), Health.DEGRADED, is_outcome=True, kind=LineKind.ENTRIES_REPLACED)
