"""Leader election: the candidate, its voters, and the leader's office (Figure 2; section 5.2).

An election runs down this file: the election timer fires, the server asks whether an election has a chance, raises its
term, votes for itself and asks for votes; others grant or refuse theirs; with a majority it leads, says so at once, and
leads until it hears of a newer term or from no majority.
"""

from __future__ import annotations

from algorithms.machine import SetTimer, Words
from algorithms.raft import rules
from algorithms.raft.log import has_majority, is_voter, members, tally
from algorithms.raft.messages import RequestVote, RequestVoteResponse, TimeoutNow
from algorithms.raft.replication import append_entry, begin_round
from algorithms.raft.state import LeaderState, State, become_follower, see_newer_term
from algorithms.replicated import rules as shared
from algorithms.replicated.messages import KeepAlive, NoOp
from algorithms.replicated.requests import advance_transfer, confirm_reads
from algorithms.replicated.server import CANCEL_ELECTION, NEVER

# ---------------------------------------------------------------- candidates


def election_timeout(state: State) -> None:
    """Followers and candidates: begin an election if no leader was heard for an election timeout."""
    if state.role == "leader":
        return
    state.heard_at = NEVER
    if not may_campaign(state):
        state.explain(rules.NO_VOTER)
    elif state.settings.pre_vote:
        ask_for_pre_votes(state)
    else:
        campaign(state)


def may_campaign(state: State) -> bool:
    """Whether this server may stand for election (dissertation 4.2.2).

    It must be a voter in a configuration that is committed, or that may yet turn out to be. A wiped server does not
    believe the configurations that were replaced before it lost its log.
    """
    configurations = state.log.configurations_since(state.commit_index)
    if not any(is_voter(configuration, state.name) for configuration in configurations):
        return False
    return state.log.last_index >= state.joins_at


def ask_for_pre_votes(state: State) -> None:
    """Ask the others whether they would vote for this server, and campaign only if a majority would.

    A server that was cut off would otherwise come back with a term raised many times, and depose a working leader.
    Nothing changes by asking (dissertation 9.6).
    """
    state.role = "pre_candidate"
    state.leader = None
    state.votes = {state.name: True}
    state.effects.append(state.election_timer)
    state.explain(rules.PRE_VOTE, term=state.current_term + 1)

    if has_majority(state.configuration, state.votes):  # It is the only voter.
        campaign(state)
    else:
        _request_votes(state, state.current_term + 1, pre_vote=True)


def campaign(state: State, leadership_transfer: bool = False) -> None:
    """On conversion to candidate: increment currentTerm, vote for self, reset the election timer, send RequestVote.

    The vote for itself counts only once it is on disk, like any other, so it comes back as a message.
    """
    state.role = "candidate"
    state.leader = None
    state.votes = {}

    state.current_term += 1
    state.voted_for = state.name
    state.save_hard_state()
    state.effects.append(state.election_timer)
    state.explain(rules.CAMPAIGN, term=state.current_term)

    state.send(state.name, RequestVoteResponse(state.current_term, vote_granted=True))
    _request_votes(state, state.current_term, leadership_transfer=leadership_transfer)


def _request_votes(state: State, term: int, pre_vote: bool = False, leadership_transfer: bool = False) -> None:
    """Send RequestVote to all other voters."""
    log = state.log
    request = RequestVote(term, state.name, log.last_index, log.last_term, pre_vote, leadership_transfer)
    configuration = state.configuration
    for name in members(configuration):
        if name != state.name and name not in configuration.learners:
            state.send(name, request)


def request_vote_response(state: State, source: str, message: RequestVoteResponse) -> None:
    """Count a vote. A majority of pre-votes starts the campaign, and a majority of votes wins it."""
    # A granted pre-vote names the next term, which has not begun.
    is_granted_pre_vote = message.pre_vote and message.vote_granted
    if message.term > state.current_term and not is_granted_pre_vote:
        see_newer_term(state, message.term, source)
        return
    if not _is_awaited(state, message):
        return

    # A refusal that was delayed must not take back a vote that has been granted since.
    state.votes[source] = message.vote_granted or state.votes.get(source, False)
    if not message.vote_granted or not has_majority(state.configuration, state.votes):
        return

    if message.pre_vote:
        campaign(state)
    else:
        become_leader(state)


def _is_awaited(state: State, message: RequestVoteResponse) -> bool:
    """Whether this answers the current campaign. A refused pre-vote may come from a voter in an older term."""
    if not message.pre_vote:
        return state.role == "candidate" and message.term == state.current_term
    is_for_next_term = message.term == state.current_term + 1
    return state.role == "pre_candidate" and (is_for_next_term or not message.vote_granted)


def timeout_now(state: State, source: str, message: TimeoutNow) -> None:
    """Campaign at once, without asking for pre-votes, because the leader hands over (dissertation 3.10)."""
    if message.term > state.current_term:
        see_newer_term(state, message.term, source)
    if message.term == state.current_term and state.role != "leader" and may_campaign(state):
        state.explain(shared.TAKE_OVER, leader=source)
        campaign(state, leadership_transfer=True)


# ---------------------------------------------------------------- voters


def request_vote(state: State, source: str, message: RequestVote) -> None:
    """Answer RequestVote: grant at most one vote in a term, for a log at least as up to date as this server's.

    A server in contact with a leader ignores the request altogether, including its term: a removed server, which hears
    no leader any more, could otherwise depose one leader after the other (dissertation 4.2.3).
    """
    if message.pre_vote:
        _answer_pre_vote(state, source, message)
        return

    if message.term > state.current_term:
        sticks_to_leader = _hears_leader(state) and state.settings.leader_stickiness
        if sticks_to_leader and not message.leadership_transfer:
            _explain_stickiness(state, source, message.term)
            return
        see_newer_term(state, message.term, source)

    refusal = _why_not(state, message)
    if refusal is None:
        refusal = _why_not_during_a_lease(state, message)

    if refusal is None:
        _grant(state, message.candidate_id)
    else:
        state.effects.append(rules.REFUSE_VOTE.note(refusal.rule, candidate=source, term=message.term, reason=refusal))
    state.send(source, RequestVoteResponse(state.current_term, vote_granted=refusal is None))


def _explain_stickiness(state: State, candidate: str, term: int) -> None:
    """Note that a request for a vote is ignored, and for which leader's sake."""
    if state.role == "leader":
        rule = rules.STICK_TO_ITSELF
    elif state.leader:
        rule = rules.STICKINESS
    else:
        rule = rules.STICK_TO_UNKNOWN
    state.explain(rule, candidate=candidate, term=term, leader=state.leader)


def _hears_leader(state: State) -> bool:
    """Whether this server leads, or has lately heard from a leader."""
    return state.role == "leader" or state.heard_lately()


def _grant(state: State, candidate: str) -> None:
    """Vote for the candidate, and put off this server's own election.

    The vote is on disk before the answer leaves, or a crash could make room for a second one.
    """
    if state.voted_for != candidate:
        state.voted_for = candidate
        state.save_hard_state()
        state.explain(rules.VOTE, candidate=candidate, term=state.current_term)
    state.effects.append(state.election_timer)


def _why_not(state: State, message: RequestVote) -> Words | None:
    """Why this candidate does not get the vote, and by which rule; None if it does."""
    if message.term < state.current_term:
        return rules.STALE_CANDIDATE.words(term=state.current_term)
    if message.term == state.current_term and state.voted_for not in (None, message.candidate_id):
        return rules.ONE_VOTE.words(other=state.voted_for)
    return _why_not_its_log(state, message)


def _why_not_its_log(state: State, message: RequestVote) -> Words | None:
    """Refuse a candidate whose log is less up to date than this server's: the election restriction (section 5.4.1).

    A committed entry is in the logs of a majority. A candidate needs the votes of a majority, and the two share a
    server that has the entry and votes only for a log at least as up to date. So every leader has all committed
    entries.
    """
    log = state.log
    if log.is_up_to_date(message.last_log_index, message.last_log_term):
        return _why_not_after_a_wipe(state, message)
    if message.last_log_term != log.last_term:
        return rules.UP_TO_DATE.words(old_term=message.last_log_term, term=log.last_term)
    return rules.LOG_TOO_SHORT.words(last=message.last_log_index, index=log.last_index)


def _why_not_after_a_wipe(state: State, message: RequestVote) -> Words | None:
    """Refuse a candidate whose log ends before the last change of members, if this server's disk was wiped.

    Every log is as up to date as an empty one, also that of a removed server which has not heard of its removal.
    """
    if max(state.log.last_index, message.last_log_index) >= state.joins_at or message.leadership_transfer:
        return None
    return rules.WIPED.words(last=message.last_log_index)


def _why_not_during_a_lease(state: State, message: RequestVote) -> Words | None:
    """Refuse the vote while the previous leader may hold a lease that rests on this server (dissertation 6.4.1).

    Leader stickiness alone misses this case: a late answer can bring this server into the candidate's term before the
    request does.
    """
    settings = state.settings
    protects_leases = settings.reads == "lease" and settings.leader_stickiness
    if not protects_leases or message.leadership_transfer:
        return None

    is_new_to_term = state.leader is None and state.voted_for is None
    if is_new_to_term and state.heard_lately():
        # A newer term has made it forget the leader, whose lease may still run. A vote now would allow a stale read.
        return rules.LEASE_MAY_RUN.words()
    return None


def _answer_pre_vote(state: State, source: str, message: RequestVote) -> None:
    """Answer as for a real vote, and promise nothing. A yes repeats the term asked about, as ours is older."""
    if _hears_leader(state):
        rule = rules.STILL_LEADS if state.leader else rules.MAY_STILL_LEAD
        refusal: Words | None = rule.words(leader=state.leader)
    else:
        refusal = _why_not(state, message)

    if refusal is not None:
        note = rules.ANSWER_PRE_VOTE.note(refusal.rule, candidate=source, term=message.term, reason=refusal)
        state.effects.append(note)
    term = state.current_term if refusal is not None else message.term
    state.send(source, RequestVoteResponse(term, vote_granted=refusal is None, pre_vote=True))


# ---------------------------------------------------------------- leaders


def become_leader(state: State) -> None:
    """Upon election: send AppendEntries to all servers, with a no-op of the new term.

    Only an entry of its own term tells a leader how far its predecessors had committed (section 5.4.2, Figure 8).
    Without the no-op, that would take until the next write, and reads would wait for it (dissertation 6.4).
    """
    configuration = state.configuration
    state.explain(rules.WIN, term=state.current_term, votes=tally(configuration, state.votes))

    leading = LeaderState(state.name, configuration, state.log.last_index, state.settings, state.window_type)
    state.role = "leader"
    state.leader = state.name
    state.leading = leading
    state.effects += [CANCEL_ELECTION, state.heartbeat_timer]
    _set_quorum_timer(state)

    if state.settings.no_op_on_election:
        leading.round = 1  # The no-op serves as the first heartbeat.
        append_entry(state, leading, NoOp())
    else:
        begin_round(state, leading)


def heartbeat_timeout(state: State) -> None:
    """Repeat heartbeats during idle periods, so that no follower's election timer fires.

    This is the leader's regular tick, so it also moves on whatever waits: reads, a leadership transfer, and a change of
    members, whose client must hear that the change is still in progress.
    """
    leading = state.leading
    if leading is None:
        return

    state.effects.append(state.heartbeat_timer)
    begin_round(state, leading)

    if leading.reads.waiting or leading.reads.rounds_begun:
        confirm_reads(state, leading)
    if leading.transfer is not None:
        advance_transfer(state, leading)
    if leading.change is not None:
        learner_rounds = (leading.progress[name].round for name in leading.change.learning)
        leading.change.reassure(state, learner_rounds)
    if state.settings.heartbeat_channel:
        state.send_keep_alives(dict(leading.peers), state.current_term)


def keep_alive(state: State, source: str, message: KeepAlive) -> None:
    """Handle a keep-alive: a follower puts its election off and answers; the leader counts it for `check_quorum`."""
    if message.term != state.current_term:
        return
    if source == state.leader:
        state.answer_keep_alive(source, message)
    elif state.leading is not None and source in state.leading.progress:
        state.leading.progress[source].unheard = 0


def check_quorum(state: State) -> None:
    """Step down if no majority was heard for an election timeout (dissertation 6.2).

    Such a leader can commit nothing, and its clients would wait for it while another one may lead already. With
    `check_quorum` off, the timer only keeps count of who is heard.
    """
    leading = state.leading
    if leading is None:
        return

    heard = {name: progress.unheard == 0 for name, progress in leading.peers}
    heard[state.name] = True
    if has_majority(state.configuration, heard) or not state.settings.check_quorum:
        for _, progress in leading.peers:
            progress.unheard += 1
        _set_quorum_timer(state)
    else:
        reason = rules.CHECK_QUORUM.words(votes=tally(state.configuration, heard))
        become_follower(state, state.current_term, reason)


def _set_quorum_timer(state: State) -> None:
    """Schedule the next `check_quorum`, one election timeout from now."""
    settings = state.settings
    # etcd, which `election_ticks` imitates, checks its quorum after the shortest election timeout.
    timeout = settings.election_timeout_shortest if settings.election_ticks else settings.election_timeout_longest
    state.effects.append(SetTimer("check_quorum", timeout, timeout))
