"""Questions on elections: whether a vote is granted, and who can win (sections 5.2 and 5.4.1)."""

from typing import NamedTuple

from algorithms.raft import rules
from algorithms.raft.messages import RequestVote, RequestVoteResponse
from algorithms.raft.state import State
from algorithms.wording import join_with_and
from playground.systems.raft.practice.history import MAJORITY, PLAIN_RAFT, SERVERS, History
from playground.teaching.practice import REJECT, Case, Draws, Kind, Packet, SomeOf, yes_or_no

LESSONS = ("raft-election", "raft-log-replication")

# ---------------------------------------------------------------- one vote

COMPARISON = "The last terms of the logs are compared first, and their lengths only if those are equal."
ONE_VOTE = "A server has one vote in each term, and gives it to the first candidate whose log is up to date."

VOTE_RULES = {
    "longer but older": (COMPARISON, rules.UP_TO_DATE),
    "same term but shorter": (COMPARISON, rules.UP_TO_DATE),
    "voted for another": (ONE_VOTE, rules.ONE_VOTE),
    "stale term": ("A request from an older term is refused, however good the log is.", rules.STALE_TERM),
    "shorter but newer": (COMPARISON, rules.UP_TO_DATE),
    "equal logs": ("The candidate's log must be at least as up to date, so an equal log will do.", rules.UP_TO_DATE),
    "voted in an earlier term": (
        "A vote counts for one term. In a newer term, a server can vote again.",
        rules.ONE_VOTE,
    ),
    "leads an earlier term": ("A newer term turns any server into a follower that has not voted.", rules.NEWER_TERM),
}
"""By pitfall. The first four are refused, and the others granted."""


def _vote(draws: Draws, pitfall: str) -> Case | None:
    history = History(draws)
    history.diverge(draws.between(2, 3))
    for _ in range(3):
        candidate = draws.any(history.not_leading())
        history.campaign(candidate, history.others(candidate, 0, 1))
        for packet in draws.shuffled(history.bench.pending):
            request = packet.message
            is_open = isinstance(request, RequestVote) and history.state(candidate).role == "candidate"
            if is_open and history.is_small and _pitfall_of(history.state(candidate), history, packet) == pitfall:
                return _vote_case(history, packet, pitfall)
    return None


def _pitfall_of(candidate: State, history: History, packet: Packet) -> str:
    """Only one thing speaks against a vote that is refused, so each refusal has a single reason."""
    voter = history.state(packet.target)
    newer = candidate.log.last_term - voter.log.last_term
    longer = candidate.log.last_index - voter.log.last_index
    is_up_to_date = (newer, longer) >= (0, 0)
    if voter.current_term > candidate.current_term:
        return "stale term" if is_up_to_date else ""
    if voter.current_term == candidate.current_term and voter.voted_for is not None:
        return "voted for another" if is_up_to_date else ""
    # A newer term must not give the answer away: outdated logs come with one, and equal logs without.
    is_new_term = candidate.current_term > voter.current_term
    if not is_up_to_date and not is_new_term:
        return ""
    if newer < 0:
        return "longer but older" if longer > 0 else ""
    if longer < 0:
        return "shorter but newer" if newer else "same term but shorter"
    if voter.role == "leader":
        return "leads an earlier term"
    if not newer and not longer and not is_new_term:
        return "equal logs"
    return "voted in an earlier term" if voter.voted_for not in (None, candidate.name) else ""


def _standing(voter: State) -> str:
    if voter.role != "follower":
        return f"{voter.role} in term {voter.current_term}"
    vote = f"voted for {voter.voted_for}" if voter.voted_for else "has not voted"
    return f"follower in term {voter.current_term}, {vote} in it"


def _vote_case(history: History, packet: Packet, pitfall: str) -> Case:
    candidate = history.state(packet.source)
    voter = history.state(packet.target)
    picture = history.picture({candidate.name: _standing(candidate), voter.name: _standing(voter)})
    (reply,) = history.bench.deliver(packet)
    assert isinstance(reply.message, RequestVoteResponse)
    note = history.bench.last_note(rules.VOTE, rules.REFUSE_VOTE)
    assert note is not None, "A server explains each vote."
    reason = note.sentence
    if reply.message.vote_granted:
        reason += f" {candidate.name}'s log {_end(candidate)}, and {voter.name}'s {_end(voter)}."
    rule, cited = VOTE_RULES[pitfall]
    return Case(
        picture=picture,
        given=f"{PLAIN_RAFT} There is no pre-vote, and no server ignores a request.",
        question=(
            f"{candidate.name}'s RequestVote for term {candidate.current_term} reaches {voter.name}. "
            f"Does {voter.name} grant its vote?"
        ),
        answer=yes_or_no(reply.message.vote_granted, yes=("grant", "grants", "granted"), no=("reject", *REJECT)),
        reason=reason,
        rule=rule,
        source=cited.source,
    )


def _end(state: State) -> str:
    return f"ends with term {state.log.last_term} at index {state.log.last_index}"


VOTE = Kind(
    name="raft-vote",
    title="Raft: is the vote granted?",
    pitfalls=tuple(VOTE_RULES),
    attempt=_vote,
    in_a_row=8,
    lessons=LESSONS,
)

# ---------------------------------------------------------------- a whole election

DOWN = {"the longest log loses": 0, "a short log wins": 1, "one is down": 1, "two are down": 2}
"""By pitfall: how many servers are down."""


def _winners(draws: Draws, pitfall: str) -> Case | None:
    history = History(draws)
    history.diverge(draws.between(2, 3))
    up = sorted(draws.some(len(SERVERS) - DOWN[pitfall], SERVERS))
    if not history.is_small or len({history.log(name) for name in up}) < 3:
        return None
    picture = history.picture({name: "" if name in up else "down" for name in SERVERS})
    votes = {name: _votes_for(history, name, up) for name in up}
    winners = tuple(name for name in up if votes[name].has_won)
    losers = [name for name in up if name not in winners]
    lengths = {name: len(history.log(name)) for name in up}
    longest_loser = max((lengths[name] for name in losers), default=0)
    if pitfall == "the longest log loses" and longest_loser < max(lengths.values()):
        return None
    if pitfall == "a short log wins" and longest_loser <= min(lengths[name] for name in winners):
        return None
    last_terms = {name: history.log(name)[-1] for name in up}
    newest = tuple(name for name in up if last_terms[name] == max(last_terms.values()))
    if pitfall in ("one is down", "two are down") and winners == newest:
        return None  # These are about counting votes, so a look at the last terms must not be enough.
    tallies = [f"{name} gets {votes[name].granted}" for name in up]
    return Case(
        picture=picture,
        given=f"{PLAIN_RAFT} There is no leader now, and a server that is down stays down.",
        question="Which servers could win the next election, by being the first to campaign in a new term?",
        answer=SomeOf("servers", SERVERS, winners),
        reason=f"It takes {MAJORITY} votes of all {len(SERVERS)}. Counting their own, {join_with_and(tallies)}.",
        rule=(
            "A candidate gets the vote of each server whose log is not more up to date: "
            "the last term counts first, and then the length."
        ),
        source=rules.UP_TO_DATE.source,
    )


class _Votes(NamedTuple):
    granted: int
    has_won: bool


def _votes_for(history: History, candidate: str, up: list[str]) -> _Votes:
    """Hold an election in a term that nobody has seen. No entry is sent, so the logs stay as they are for the next."""
    while history.state(candidate).role == "leader":
        history.campaign(history.not_leading()[0], [candidate])
    newest = max(history.state(name).current_term for name in SERVERS)
    while history.state(candidate).current_term < newest:
        history.campaign(candidate, ())
    has_won = history.campaign(candidate, up)
    return _Votes(sum(history.state(name).voted_for == candidate for name in up), has_won)


WINNERS = Kind(
    name="raft-winners",
    title="Raft: who can win?",
    pitfalls=tuple(DOWN),
    attempt=_winners,
    lessons=("raft-log-replication",),
)
