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
from algorithms.raft.state import Leading, State, become_follower, see_newer_term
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
    """Whether this server votes in a configuration that is committed, or that may yet turn out to be (dissertation
    4.2.2). A wiped server does not believe the configurations that were replaced before it lost its log."""
    votes = any(
        is_voter(configuration, state.name) for configuration in state.log.configurations_since(state.commit_index)
    )
    if votes and state.log.last_index < state.joins_at:
        return False
    return votes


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
    if has_majority(state.configuration, state.votes):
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
    state.send(state.name, RequestVoteResponse(state.current_term, True))
    _request_votes(state, state.current_term, leadership_transfer=leadership_transfer)


def _request_votes(state: State, term: int, pre_vote: bool = False, leadership_transfer: bool = False) -> None:
    log = state.log
    request = RequestVote(term, state.name, log.last_index, log.last_term, pre_vote, leadership_transfer)
    configuration = state.configuration
    for name in members(configuration):
        if name != state.name and name not in configuration.learners:
            state.send(name, request)


def request_vote_response(state: State, source: str, message: RequestVoteResponse) -> None:
    """Count a vote; with a majority, lead. A granted pre-vote names the next term, which has not begun."""
    if message.term > state.current_term and not (message.pre_vote and message.vote_granted):
        see_newer_term(state, message.term, source)
    elif _is_awaited(state, message):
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
    return state.role == "pre_candidate" and (message.term == state.current_term + 1 or not message.vote_granted)


def timeout_now(state: State, source: str, message: TimeoutNow) -> None:
    """The leader hands over: campaign at once, without asking for pre-votes (dissertation 3.10)."""
    if message.term > state.current_term:
        see_newer_term(state, message.term, source)
    if message.term == state.current_term and state.role != "leader" and may_campaign(state):
        state.explain(shared.TAKE_OVER, leader=source)
        campaign(state, leadership_transfer=True)


# ---------------------------------------------------------------- voters


def request_vote(state: State, source: str, message: RequestVote) -> None:
    """RequestVote, receiver: at most one vote in a term, for a log at least as up to date as this server's.

    A server in contact with a leader ignores the request altogether, including its term: a removed server, which hears
    no leader any more, could otherwise depose one leader after the other (dissertation 4.2.3).
    """
    if message.pre_vote:
        _answer_pre_vote(state, source, message)
        return
    if message.term > state.current_term:
        if _hears_leader(state) and state.settings.leader_stickiness and not message.leadership_transfer:
            rule = rules.STICKINESS if state.leader else rules.STICK_TO_UNKNOWN
            rule = rules.STICK_TO_ITSELF if state.role == "leader" else rule
            state.explain(rule, candidate=source, term=message.term, leader=state.leader)
            return
        see_newer_term(state, message.term, source)
    refusal = _why_not(state, message) or _why_not_during_a_lease(state, message)
    if refusal is None:
        _grant(state, message.candidate_id)
    else:
        state.effects.append(rules.REFUSE_VOTE.note(refusal.rule, candidate=source, term=message.term, reason=refusal))
    state.send(source, RequestVoteResponse(state.current_term, refusal is None))


def _hears_leader(state: State) -> bool:
    return state.role == "leader" or state.heard_lately()


def _grant(state: State, candidate: str) -> None:
    """The vote is on disk before the answer leaves, or a crash could make room for a second one."""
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
    """The election restriction (section 5.4.1).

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
    """Every log is as up to date as an empty one, also that of a removed server which has not heard of its removal."""
    if max(state.log.last_index, message.last_log_index) >= state.joins_at or message.leadership_transfer:
        return None
    return rules.WIPED.words(last=message.last_log_index)


def _why_not_during_a_lease(state: State, message: RequestVote) -> Words | None:
    """A late answer can bring this server into the candidate's term before the request does. The leader of the term
    before may still hold a lease that rests on this server (dissertation 6.4.1)."""
    settings = state.settings
    if settings.reads != "lease" or not settings.leader_stickiness or message.leadership_transfer:
        return None
    if state.leader is not None or state.voted_for is not None or not state.heard_lately():
        return None
    # A newer term has made it forget the leader, whose lease may still run. A vote now would allow a stale read.
    return rules.LEASE_MAY_RUN.words()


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
    state.send(source, RequestVoteResponse(term, refusal is None, True))


# ---------------------------------------------------------------- leaders


def become_leader(state: State) -> None:
    """Upon election: send AppendEntries to all servers, with a no-op of the new term.

    Only an entry of its own term tells a leader how far its predecessors had committed (section 5.4.2, Figure 8).
    Without the no-op, that would take until the next write, and reads would wait for it (dissertation 6.4).
    """
    votes = tally(state.configuration, state.votes)
    configuration = state.configuration
    state.explain(rules.WIN, term=state.current_term, votes=votes)
    state.role = "leader"
    state.leader = state.name
    leading = state.leading = Leading(
        state.name, configuration, state.log.last_index, state.settings, state.window_type
    )
    state.effects += [CANCEL_ELECTION, state.heartbeat_timer]
    _set_quorum_timer(state)
    if state.settings.no_op_on_election:
        leading.round = 1
        append_entry(state, leading, NoOp())
    else:
        begin_round(state, leading)


def heartbeat_timeout(state: State) -> None:
    """Repeat heartbeats during idle periods, so that no follower's election timer fires."""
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
        leading.change.reassure(state, (leading.progress[name].round for name in leading.change.learning))
    if state.settings.heartbeat_channel:
        state.send_keep_alives(dict(leading.peers), state.current_term)


def keep_alive(state: State, source: str, message: KeepAlive) -> None:
    """A follower puts its election off and answers; the leader counts the answer for `check_quorum`."""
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
    heard = {name: progress.unheard == 0 for name, progress in leading.peers} | {state.name: True}
    if has_majority(state.configuration, heard) or not state.settings.check_quorum:
        for _, progress in leading.peers:
            progress.unheard += 1
        _set_quorum_timer(state)
    else:
        why = rules.CHECK_QUORUM.words(votes=tally(state.configuration, heard))
        become_follower(state, state.current_term, why)


def _set_quorum_timer(state: State) -> None:
    settings = state.settings
    timeout = settings.election_timeout_shortest if settings.election_ticks else settings.election_timeout_longest
    state.effects.append(SetTimer("check_quorum", timeout, timeout))
