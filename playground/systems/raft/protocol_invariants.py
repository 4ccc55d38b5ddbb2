"""The steps of Raft's safety argument (paper 5.4.3 and 6; dissertation, appendix B).

They do not call the functions that they judge. A rule that a setting has switched off is not judged.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from algorithms.machine import Append
from algorithms.raft.log import describe
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import (
    AppendEntries,
    AppendEntriesResponse,
    Configuration,
    HardState,
    RequestVote,
    RequestVoteResponse,
)
from algorithms.raft.state import State
from nodes.observation import Turn
from nodes.world import World
from playground.checks.invariants import Derived, sent, source_of
from playground.systems.raft import general
from playground.systems.replicated.invariants import ReadInvariants


class RaftProtocolInvariants(ReadInvariants[State]):
    """Of votes, of commitment, and of changes of the configuration."""

    machine = RaftMachine
    cell = "hard_state"
    claims = general.CLAIMS

    def __init__(self, world: World, service: str) -> None:
        self._votes: dict[tuple[str, str], int] = {}
        """By candidate and voter: the newest term in which a vote has arrived."""
        self._configurations: dict[str, Configuration] = {}
        self._overwritten: set[str] = set()
        """The servers whose applied entries a leader has replaced in this life, as after a forced recovery."""
        super().__init__(world, service)
        self.receiving[RequestVote] = self._asked_to_vote
        self.receiving[RequestVoteResponse] = self._counts
        self.receiving[AppendEntries] = self._follows
        self.receiving[AppendEntriesResponse] = self._hears

    def promised(self, state: State) -> tuple[int, str | None]:
        return state.current_term, state.voted_for

    def promise_in(self, saved: HardState) -> object:
        return saved.current_term, saved.voted_for

    def persistent(self, state: State) -> Mapping[str, object]:
        return general.persistent(state)

    def derived(self, state: State) -> Iterable[Derived]:
        return general.derived(state, has_all_applied=state.name not in self._overwritten)

    def booted(self, name: str, state: State) -> None:
        super().booted(name, state)
        self._configurations[name] = state.configuration
        self._overwritten.discard(name)

    # ------------------------------------------------------------ votes

    def promise_changed(self, turn: Turn, state: State, before: tuple[int, str | None]) -> None:
        term, vote = before
        if state.current_term < term:
            self.broken(turn.node, f"goes back from term {term} to {state.current_term}", "Raft 5.1")
        elif state.current_term == term and vote is not None:
            self.broken(turn.node, f"takes back its vote for {vote} in term {term}", "Raft 5.2")

    def _asked_to_vote(self, turn: Turn, state: State, request: RequestVote) -> None:
        answer = next(sent(turn, RequestVoteResponse), None)
        if answer is None and request.term <= state.current_term:
            self.broken(turn.node, f"does not tell {request.candidate_id} of term {state.current_term}", "Raft 5.1")
        if answer is None or not answer.vote_granted:
            return
        if answer.term != request.term:
            self.broken(turn.node, f"is asked about term {request.term}, and says yes to {answer.term}", "Raft 5.2")
        if (request.last_log_term, request.last_log_index) < (state.log.last_term, state.log.last_index):
            self.broken(turn.node, f"supports {request.candidate_id}, whose log is behind its own", "Raft 5.4.1")
        if not request.pre_vote and self.promised(state) != (request.term, request.candidate_id):
            self.broken(turn.node, f"grants a vote in term {request.term} that it has not recorded", "Raft 5.2")

    def _counts(self, turn: Turn, state: State, response: RequestVoteResponse) -> None:
        pair = turn.node, source_of(turn)
        if response.vote_granted and not response.pre_vote:
            self._votes[pair] = max(response.term, self._votes.get(pair, 0))
        is_counted = state.role in ("candidate", "leader") and state.votes.get(pair[1])
        if is_counted and self._votes.get(pair, 0) < state.current_term:
            self.broken(
                turn.node, f"counts a vote that {pair[1]} did not give in term {state.current_term}", "Raft 5.2"
            )

    # ------------------------------------------------------------ commitment

    def _follows(self, turn: Turn, state: State, request: AppendEntries) -> None:
        if request.term != state.current_term:
            self._refuses(turn, state, request)
        applied = self.commit_indexes[turn.node]
        if request.prev_log_index < applied and any(type(it) is Append and it.index <= applied for it in turn.effects):
            self._overwritten.add(turn.node)
        if state.commit_index > self.commit_indexes[turn.node]:
            known = min(request.leader_commit, request.prev_log_index + len(request.entries))
            if state.commit_index > known:
                allowed = f"its log is only known to match the leader's committed entries up to index {known}"
                what = f"commits up to index {state.commit_index}, but {allowed}"
                self.broken(turn.node, what, "Raft Figure 2")

    def _refuses(self, turn: Turn, state: State, request: AppendEntries) -> None:
        terms = f"of term {request.term} in term {state.current_term}"
        for answer in sent(turn, AppendEntriesResponse):
            if answer.success:
                self.broken(turn.node, f"follows a leader {terms}", "Raft 5.1")
            elif answer.round:
                self.broken(turn.node, f"confirms heartbeat round {answer.round} {terms}", "Ongaro's dissertation 6.4")

    def _hears(self, turn: Turn, state: State, response: AppendEntriesResponse) -> None:
        if response.term < state.current_term and turn.effects:
            self.broken(
                turn.node, f"acts on an answer of term {response.term} in term {state.current_term}", "Raft 5.1"
            )

    def committed(self, turn: Turn, state: State, before: int) -> None:
        if state.leading is not None and self._configurations[turn.node].old_voters:
            self._commits_jointly(turn.node, state.commit_index, state.leading.match_indexes())
        snapshot, log = state.snapshot, state.log
        is_new = snapshot is not None and snapshot.last_included_index > before
        if snapshot and is_new and snapshot.configuration != log.configuration_at(snapshot.last_included_index):
            self.broken(turn.node, "has other voters in its log than in its snapshot", "Raft 7")
        if state.role == "leader" and state.settings.commit_only_current_term:
            term = state.log.term_at(state.commit_index)
            if term != state.current_term:
                what = f"leads term {state.current_term}, and commits an entry of term {term} by counting its copies"
                self.broken(turn.node, what, "Raft 5.4.2")

    # ------------------------------------------------------------ configurations

    def turn(self, turn: Turn, state: State) -> None:
        ReadInvariants.turn(self, turn, state)
        new = state.log.configuration
        if new is not self._configurations[turn.node]:
            self._configurations[turn.node] = new
            if state.role == "leader":
                self._reconfigures(turn.node, new, state.log.configuration_at(state.commit_index))

    def _commits_jointly(self, name: str, index: int, matched: Mapping[str, int]) -> None:
        joint = self._configurations[name]
        for voters in (joint.voters, joint.old_voters):
            if 2 * sum(matched.get(each, index) >= index for each in voters) <= len(voters):
                self.broken(name, f"commits {index} without a majority of {' '.join(voters)}", "Raft 6")

    def _reconfigures(self, name: str, new: Configuration, committed: Configuration) -> None:
        """Two configurations that may be in effect at once must have majorities that overlap."""
        if all(len({*committed.voters} ^ {*each}) > 1 for each in (new.voters, new.old_voters) if each):
            self.broken(name, f"appends the voters {describe(new)} while {describe(committed)} may decide", "Raft 6")
