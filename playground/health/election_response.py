"""The line below the picture of a service with an elected leader: who leads now, or why nobody does."""

from playground.health.causes import Reason
from playground.health.elections import ASKING, ELECTED, ElectionState
from playground.health.response import Response, degraded, done, stuck, working
from playground.text import listed, they

LED = "leader elected"
"""The last wording of several responses. It fits whatever the servers are called."""

FEW = 3
"""Of more servers than this, a wording names only some."""


def election_response(state: ElectionState) -> Response:
    """The present state in a phrase. The worst trouble comes first."""
    if state.full_disk_clause:
        return stuck(f"no writes: {state.full_disk_clause}", "no writes: disk full")
    if state.leader:
        return _led(state)
    if not state.eligible:
        return _without_quorum(state)
    if candidate := state.leading_candidate():
        return _campaign(state, candidate)
    old = state.timeline.seat.last
    if old in state.voters and old not in state.eligible:
        return working(f"leader {state.electorate.absence([old])}", "the leader is unavailable", "leader unavailable")
    return working("no leader yet")


def _led(state: ElectionState) -> Response:
    leader = state.leader
    own = state.everyone[leader]
    leads = f"{leader} leads {state.term_noun} {own.aim}"
    if full := state.servers.full(state.voters):
        disks = state.servers.full_disks(full)
        return stuck(f"{leads}; {disks}", f"{leads}; disk full", f"{leader} leads; disk full", "a disk is full")
    if len(own.to_win) > 1:
        return working(f"{leads}; membership is changing", leads, LED)
    if state.behind:
        return working(f"{leads}; {they(state.behind, 'is', 'are', FEW)} catching up", leads, LED)
    reached = state.reached(leader)
    if missing := [name for name in state.voters if name not in reached]:
        without = f"{leads}, without {listed(missing, FEW)}"
        count = f"{len(state.voters) - len(missing)} of {len(state.voters)} {state.voters_noun}"
        wordings = without, f"{leads}, with {count}", f"{leader} leads {count}", LED
        return degraded(*wordings, offer=state.vote_offer())
    if outsiders := state.outsiders:
        without_vote = f"{leads}; {they(outsiders, 'has', 'have', FEW)} no vote"
        return done(without_vote, leads, LED, offer=state.vote_offer())
    return done(leads, LED)


def _without_quorum(state: ElectionState) -> Response:
    cause = state.lack_of_voters
    no_quorum = f"no {state.quorum_noun}"
    if cause.reason is Reason.NO_SERVER:
        return stuck(f"no leader: no {cause.subject} is running", f"no {cause.subject} is running", no_quorum)
    if cause.reason is not Reason.NO_MAJORITY:
        return stuck(f"no leader: no server can reach enough {cause.subject}", no_quorum)
    # While the members are changing, the subject tells which of the two groups falls short.
    share = f"{cause.present} of {cause.total} {cause.subject}"
    return stuck(
        f"no leader: {share} available, {cause.needed} required",
        f"no leader: {share} available",
        f"no leader: only {share}",
        f"{no_quorum}: {share}",
        f"no leader: {cause.present}/{cause.total} {state.voters_noun}",
        no_quorum,
    )


def _campaign(state: ElectionState, name: str) -> Response:
    """The count is that on the candidate's card: its votes, of all voters."""
    own = state.everyone[name]
    term = f"{state.term_noun} {own.aim}"
    if own.role == ASKING:
        return working(f"electing: {name} requests pre-votes", f"{name} starts a pre-vote", "electing")
    if own.role == ELECTED:
        return working(f"{name} has won {term} and is syncing its followers", f"{name} has won {term}", "electing")
    if len(own.to_win) > 1:
        both = f"electing: {name} needs a {state.quorum_noun} of the old and the new {state.voters_noun}"
        return working(both, f"electing: {name} requests {state.vote_noun}s", "electing")
    voters, needed = own.to_win[0]
    count = f"{own.votes} of {len(voters)} {state.vote_noun}s"
    return working(
        f"electing: {name} has {count} in {term} ({needed} required)",
        f"electing: {name} has {count}",
        f"{name} has {count}",
        f"{name}: {count}",
        "electing",
    )
