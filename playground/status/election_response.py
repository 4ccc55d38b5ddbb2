"""What a service with an elected leader has done about the latest action."""

from __future__ import annotations

from typing import NamedTuple

from playground.status.elections import ElectionState
from playground.status.response import Response, done, response_of, stuck, working
from playground.status.values import Health, Offer
from playground.status.words import listed, they


class Office(NamedTuple):
    """Who led and who took part, at the moment of an action."""

    leader: str
    """The last leader, if there was none just then."""
    elections: int
    voters: tuple[str, ...]
    away: tuple[str, ...]
    """The voters that were missing or behind."""


def office_of(state: ElectionState) -> Office:
    timeline = state.timeline
    away = (*state.servers.missing(state.voters), *state.behind)
    return Office(leader=timeline.seat.last, elections=timeline.elections, voters=state.voters, away=away)


def election_response(state: ElectionState, before: Office | None) -> Response:
    """The worst trouble comes first, and then the greatest change."""
    if state.lack_of_room:
        return response_of(state.status)
    if not state.leader:
        return _without_leader(state)
    if state.servers.full(state.voters):
        return response_of(state.status)
    if before is None or not before.leader:
        if state.status.health is Health.OK:
            return done(f"{state.leader} is the leader.")
        return _unchanged(state, "leads")
    if state.leader != before.leader:
        return _replaced(state, before.leader)
    if state.timeline.elections > before.elections:
        return done(f"{state.leader} was elected again.")
    return _with_same_leader(state, before)


def _without_leader(state: ElectionState) -> Response:
    if not state.eligible:
        return stuck(
            f"No leader: {state.shortage_with(', and ')}.", f"No {state.quorum_noun} is left to elect a leader."
        )
    if candidate := state.favourite():
        return working(state.campaign(candidate), f"{candidate} wants to be elected.")
    old = state.timeline.seat.last
    if old in state.voters and old not in state.eligible:
        absence = f"The leader {state.electorate.absence([old])}"
        return working(f"{absence}, and no other is elected yet.", f"{absence}.")
    return working("No leader is elected yet.")


def _replaced(state: ElectionState, old: str) -> Response:
    sentence = f"{state.leader} was elected in {old}'s place."
    if state.servers.runs(old) and state.members[old].leads:
        return done(f"{sentence} {old} does not know it yet.", sentence)
    return done(sentence)


def _with_same_leader(state: ElectionState, before: Office) -> Response:
    leader = state.leader
    if len(state.everyone[leader].to_win) > 1:
        return working(f"{leader} changes the {state.voters_noun}.")
    if state.behind:
        return working(f"{they(state.behind, 'catches', 'catch', 3)} up with the leader {leader}.")
    reached = state.reached(leader)
    if joined := [name for name in state.voters if name not in before.voters]:
        return done(f"{they(joined, 'has', 'have', 3)} joined, and {leader} still leads.")
    if left := [name for name in before.voters if name not in state.voters]:
        return done(f"{they(left, 'has', 'have', 3)} left, and {leader} still leads.")
    if back := [name for name in reached if name in before.away]:
        return done(f"{they(back, 'follows', 'follow', 3)} the leader {leader} again.")
    if state.outsiders and len(reached) == len(state.voters):
        return _with_outsiders(state)
    return _unchanged(state, "still leads")


def _with_outsiders(state: ElectionState) -> Response:
    sentence = f"{they(state.outsiders, 'has', 'have', 3)} no vote yet."
    offer = state.status.offer
    if offer is not None:
        offer = Offer(offer.action, f"{sentence} To give it one, {{press}}.")
    return done(f"{sentence} {state.leader} still leads.", sentence, offer=offer)


def _unchanged(state: ElectionState, verb: str) -> Response:
    leads = f"{state.leader} {verb}"
    reached = state.reached(state.leader)
    if missing := [name for name in state.voters if name not in reached]:
        without = f"{leads}, without {listed(missing, 3)}"
        return done(f"{without}: {len(reached)} of {len(state.voters)} are enough.", f"{without}.")
    return done(f"{leads}.")
