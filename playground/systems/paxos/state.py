"""What a Multi-Paxos service looks like now."""

from typing import Any

from algorithms.ballots import Ballot
from algorithms.paxos.machine import PaxosMachine
from algorithms.paxos.view import role_of
from playground.health import ASKING, CANDIDATE, FOLLOWER, LEADER, ElectionState, Leader, Member, Voter

ROLES = {"follower": FOLLOWER, "probing": ASKING, "preparing": CANDIDATE, "leader": LEADER}


class PaxosState(ElectionState):
    """Phase 1 is the election. A ballot is named by its round."""

    title = "Paxos"
    term_noun = "ballot"
    vote_noun = "promise"
    voters_noun = "acceptors"
    quorum_noun = "quorum"
    has_forced_recovery = True

    @classmethod
    def member(cls, machine: Any) -> Member | None:
        if not isinstance(machine, PaxosMachine):
            return None
        state = machine.state
        term = max(state.ballot, state.promised).round
        return Member(role_of(state), term, state.commit_index, state.role == "leader")

    @classmethod
    def mark(cls, machine: PaxosMachine) -> object:
        state = machine.state
        return state.leading is not None and (state.ballot.round, state.configuration_for(state.commit_index + 1))

    def as_leader(self, name: str) -> Leader:
        leader = super().as_leader(name)
        return leader._replace(title=f"ballot {Ballot(leader.term, name)}")

    def voter(self, machine: PaxosMachine) -> Voter:
        state = machine.state
        configuration = state.configuration_for(state.commit_index + 1)
        role = ROLES[state.role]
        quorums = state.quorums_among(configuration)
        change = state.leading.change if state.leading is not None else None
        return Voter(
            role=role,
            term=state.promised.round,
            aim=state.highest_round + 1 if role == ASKING else state.ballot.round,
            leader=state.leader,
            votes=len(state.preparation.promised) if state.preparation is not None else 0,
            committed=state.commit_index,
            to_win=((configuration.acceptors, quorums.phase_1),),
            to_commit=((configuration.acceptors, quorums.phase_2),),
            learners=change.learning if change is not None else (),
            stored=state.acceptor.last_slot,
        )
