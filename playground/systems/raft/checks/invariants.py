"""The steps of Raft's safety argument (paper 5.4.3 and 6; dissertation, appendix B).

They do not call the functions that they check. A rule that a setting has switched off is not checked.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Protocol

from algorithms.machine import Append, Send, SetTimer
from algorithms.raft.log import describe
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import (
    AppendEntries,
    AppendEntriesResponse,
    Configuration,
    HardState,
    InstallSnapshot,
    InstallSnapshotResponse,
    LogSaved,
    RequestVote,
    RequestVoteResponse,
    TimeoutNow,
)
from algorithms.raft.state import State
from nodes.observation import Turn
from nodes.world import World
from playground.checks import Derived, sent, source_of
from playground.systems.raft.checks import general
from playground.systems.replicated import HEARTBEAT, TIMED_OUT, Electorates, ReadInvariants


class _WithTerm(Protocol):
    @property
    def term(self) -> int: ...


class RaftProtocolInvariants(ReadInvariants[State]):
    """The invariants of votes, of commitment, and of changes of the configuration."""

    machine = RaftMachine
    sees_only_servers = True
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
        self.receiving[InstallSnapshot] = self._installs
        self.receiving[AppendEntriesResponse] = self.receiving[InstallSnapshotResponse] = self._hears
        self.receiving[LogSaved] = self.receiving[TimeoutNow] = self._compares_terms

    def promised(self, state: State) -> tuple[int, str | None]:
        return state.current_term, state.voted_for

    def promise_in(self, saved: HardState) -> object:
        return saved.current_term, saved.voted_for

    def persistent(self, state: State) -> Mapping[str, object]:
        return general.persistent(state)

    def derived(self, state: State) -> Iterable[Derived]:
        return general.derived(state, has_all_applied=state.name not in self._overwritten)

    def timers(self, state: State) -> Iterator[str]:
        if (leading := state.leading) is None:
            if _may_be_needed(state):
                yield "election"
            return
        yield from ("heartbeat", "check_quorum")
        if leading.transfer is not None:
            yield "transfer"
        if leading.change is not None and not leading.change.joint:
            yield "catch_up"

    def electorates(self, state: State) -> Electorates:
        configuration = state.configuration
        return [(voters, len(voters) // 2 + 1) for voters in (configuration.voters, configuration.old_voters) if voters]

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
        term = self.promised_before(turn.node)[0]
        is_granted = answer is not None and answer.vote_granted
        if answer is None and request.term <= state.current_term:
            self.broken(turn.node, f"does not tell {request.candidate_id} of term {state.current_term}", "Raft 5.1")
        if request.pre_vote and self.promised(state) != self.promised_before(turn.node):
            self.broken(turn.node, "changes its term or its vote for a pre-vote", "Ongaro's dissertation 9.6")
        if (request.pre_vote or not is_granted) and state.current_term == term and _resets_election(turn):
            self.broken(turn.node, "resets its election timer without granting a vote", "Raft Figure 2")
        if state.current_term > term and state.settings.leader_stickiness and not request.leadership_transfer:
            self.must_be_free(turn, state, request.candidate_id)
        if answer is not None and is_granted:
            self._votes_for(turn, state, request, answer)

    def _votes_for(self, turn: Turn, state: State, request: RequestVote, answer: RequestVoteResponse) -> None:
        if answer.term != request.term:
            self.broken(turn.node, f"is asked about term {request.term}, and says yes to {answer.term}", "Raft 5.2")
        if (request.last_log_term, request.last_log_index) < (state.log.last_term, state.log.last_index):
            self.broken(turn.node, f"supports {request.candidate_id}, whose log is behind its own", "Raft 5.4.1")
        if not request.pre_vote and self.promised(state) != (request.term, request.candidate_id):
            self.broken(turn.node, f"grants a vote in term {request.term} that it has not recorded", "Raft 5.2")

    def _campaigns(self, turn: Turn, state: State) -> None:
        if state.role == "follower" and _may_be_needed(state):
            self.broken(turn.node, "does not campaign, though its vote may still count", "Ongaro's dissertation 4.2.2")
        elif state.role in ("candidate", "pre_candidate"):
            asked = [
                effect.target for effect in turn.effects if type(effect) is Send and type(effect.message) is RequestVote
            ]
            for name in (*state.configuration.voters, *state.configuration.old_voters):
                if name != turn.node and name not in asked:
                    self.broken(turn.node, f"campaigns without asking the voter {name}", "Raft 5.2")

    def _counts(self, turn: Turn, state: State, response: RequestVoteResponse) -> None:
        pair = turn.node, source_of(turn)
        if response.term > state.current_term and not (response.vote_granted and response.pre_vote):
            self._compares_terms(turn, state, response)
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
        elif state.leader == request.leader_id:
            self.hears_leader(turn, state)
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
        if request.term > state.current_term:
            self._compares_terms(turn, state, request)
        for answer in sent(turn, AppendEntriesResponse):
            if answer.success:
                self.broken(turn.node, f"follows a leader {terms}", "Raft 5.1")
            elif answer.round:
                self.broken(turn.node, f"confirms heartbeat round {answer.round} {terms}", "Ongaro's dissertation 6.4")

    def _installs(self, turn: Turn, state: State, request: InstallSnapshot) -> None:
        if request.term > state.current_term:
            self._compares_terms(turn, state, request)
        elif request.term < state.current_term:
            if any(
                response.round or response.next_offset or response.installed
                for response in sent(turn, InstallSnapshotResponse)
            ):
                self.broken(turn.node, f"takes a snapshot from the leader of the old term {request.term}", "Raft 5.1")
        elif state.commit_index > self.commit_indexes[turn.node]:
            index = request.last_included_index
            term = request.last_included_term
            if (state.commit_index, state.log.term_at(index)) != (index, term):
                self.broken(turn.node, f"installs a snapshot up to {index} that its log does not continue", "Raft 7")

    def _hears(self, turn: Turn, state: State, response: AppendEntriesResponse | InstallSnapshotResponse) -> None:
        tenure = self.tenures.get(turn.node)
        leading = state.leading
        follower = source_of(turn)
        if response.term != state.current_term:
            self._compares_terms(turn, state, response)
        elif tenure is not None:
            tenure.hear(follower, response.round)
            if isinstance(response, AppendEntriesResponse):
                index = response.match_index if response.success else 0
            else:
                index = response.last_included_index if response.installed else 0
            index = tenure.acknowledged[follower] = max(index, tenure.acknowledged.get(follower, 0))
            if leading is not None and follower in leading.progress and leading.progress[follower].match_index > index:
                what = f"counts entries after index {index} as stored on {follower}, which has not acknowledged them"
                self.broken(turn.node, what, "Raft 5.3")

    def _compares_terms(self, turn: Turn, state: State, message: _WithTerm) -> None:
        terms = f"of term {message.term} in term {state.current_term}"
        if message.term > state.current_term:
            self.broken(turn.node, f"receives a message {terms}, but keeps its own term", "Raft 5.1")
        elif message.term < self.promised_before(turn.node)[0] and turn.effects:
            self.broken(turn.node, f"acts on a message {terms}", "Raft 5.1")

    def committed(self, turn: Turn, state: State, before: int) -> None:
        if state.leading is not None and self._configurations[turn.node].old_voters:
            self._commits_jointly(turn.node, state.commit_index, state.leading.match_indexes())
        snapshot = state.snapshot
        log = state.log
        is_new = snapshot is not None and snapshot.last_included_index > before
        if snapshot and is_new and snapshot.configuration != log.configuration_at(snapshot.last_included_index):
            self.broken(turn.node, "has other voters in its log than in its snapshot", "Raft 7")
        if state.role == "leader" and state.settings.commit_only_current_term:
            term = state.log.term_at(state.commit_index)
            if term != state.current_term:
                what = f"leads term {state.current_term}, and commits an entry of term {term} by counting its replicas"
                self.broken(turn.node, what, "Raft 5.4.2")

    # ------------------------------------------------------------ configurations

    def turn(self, turn: Turn, state: State) -> None:
        ReadInvariants.turn(self, turn, state)
        if state.role == "leader":
            self._leads(turn, state)
        elif turn.event == TIMED_OUT:
            self._campaigns(turn, state)
        if state.role in ("leader", "candidate") and state.voted_for != turn.node:
            self.broken(turn.node, f"is {state.role} of term {state.current_term} without its own vote", "Raft 5.2")
        new = state.log.configuration
        if new is not self._configurations[turn.node]:
            old = self._configurations[turn.node]
            self._configurations[turn.node] = new
            if state.leading is not None:
                self._must_be_settled(turn.node, state, old)
                self._reconfigures(turn.node, new, state.log.configuration_at(state.commit_index))

    def _leads(self, turn: Turn, state: State) -> None:
        leading = state.leading
        tenure = self.tenures.get(turn.node)
        if leading is None or tenure is None:
            return
        if leading.transfer is not None and any(sent(turn, TimeoutNow)):
            tenure.has_handed_over = True
        if turn.event == HEARTBEAT:
            for name in (*state.configuration.voters, *state.configuration.old_voters, *state.configuration.learners):
                if name not in leading.progress:
                    self.broken(turn.node, f"does not replicate its log to the member {name}", "Raft 6")

    def _must_be_settled(self, name: str, state: State, old: Configuration) -> None:
        """Until an entry of its own term is committed, a leader cannot know whether another change is under way."""
        is_new_change = state.configuration.voters != old.voters and state.settings.commit_before_change
        if is_new_change and state.log.term_at(state.commit_index) != state.current_term:
            what = f"changes the voters before it has committed an entry of term {state.current_term}"
            self.broken(name, what, "Ongaro on raft-dev, July 2015")

    def _commits_jointly(self, name: str, index: int, matched: Mapping[str, int]) -> None:
        joint = self._configurations[name]
        for voters in (joint.voters, joint.old_voters):
            if 2 * sum(matched.get(voter, index) >= index for voter in voters) <= len(voters):
                self.broken(name, f"commits {index} without a majority of {' '.join(voters)}", "Raft 6")

    def _reconfigures(self, name: str, new: Configuration, committed: Configuration) -> None:
        """Two configurations that may be in effect at once must have majorities that overlap."""
        if all(len({*committed.voters} ^ {*voters}) > 1 for voters in (new.voters, new.old_voters) if voters):
            self.broken(name, f"appends the voters {describe(new)} while {describe(committed)} may decide", "Raft 6")


def _may_be_needed(state: State) -> bool:
    """Whether this server votes in a configuration that may still count. A wiped server cannot tell."""
    counting = state.log.configurations_since(state.commit_index)
    votes = any(state.name in config.voters or state.name in config.old_voters for config in counting)
    return votes and state.log.last_index >= state.joins_at


def _resets_election(turn: Turn) -> bool:
    return any(type(effect) is SetTimer and effect.name == "election" for effect in turn.effects)
