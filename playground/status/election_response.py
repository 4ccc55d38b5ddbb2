"""What a service with an elected leader has done since the first fault of an episode."""

from __future__ import annotations

from typing import NamedTuple

from playground.status.cause_words import in_words
from playground.status.elections import ElectionState
from playground.status.patience import VERY_LONG
from playground.status.response import Response, done, response_of, stuck, working
from playground.status.values import Health, Offer
from playground.status.words import listed, they

LED = "It has a leader."
"""The last wording of several responses. It fits whatever the servers are called."""


class Office(NamedTuple):
    """Who led and who took part when an episode began."""

    at: int
    leader: str
    """The last leader, if there was none just then."""
    elections: int
    voters: tuple[str, ...]


class Absences:
    """When voters were last seen to be missing. The state keeps no trace of that once they are back."""

    def __init__(self) -> None:
        self.away_at: dict[str, int] = {}
        """By voter: when the leader last could not reach it, or it was behind."""
        self.no_quorum_at = -1
        """When there last were too few to elect a leader."""

    def note(self, state: ElectionState) -> None:
        now = state.world.now
        if state.leader:
            self.away_at |= dict.fromkeys((*_missing(state), *state.behind), now)
        elif not state.eligible:
            self.no_quorum_at = now


def office_of(state: ElectionState) -> Office:
    timeline = state.timeline
    return Office(at=state.world.now, leader=timeline.seat.last, elections=timeline.elections, voters=state.voters)


def election_response(state: ElectionState, before: Office | None, absences: Absences) -> Response:
    """The worst trouble comes first, then what is under way, and then the greatest change."""
    leader = state.leader
    if state.lack_of_room:
        return response_of(state.status)
    if not leader:
        return _without_leader(state)
    if state.servers.full(state.voters):
        return response_of(state.status)
    if before is None or not before.leader:
        if state.status.health is Health.OK:
            return done(f"{leader} is the leader.", LED)
        return done(*_leading(state, f"{leader} leads"), LED)
    if len(state.everyone[leader].to_win) > 1:
        return working(f"{leader} changes the {state.voters_noun}.", "The members change.")
    if state.behind:
        catching_up = f"{they(state.behind, 'catches', 'catch', 3)} up"
        return working(f"{catching_up} with the leader {leader}.", f"{catching_up}.", "Logs are catching up.")
    return _at_rest(state, before, absences)


def _without_leader(state: ElectionState) -> Response:
    if not state.eligible:
        none_left = f"No {state.quorum_noun} is left"
        return stuck(
            f"No leader: {in_words(state.lack_of_voters)}.", f"{none_left} to elect a leader.", f"{none_left}."
        )
    if candidate := state.favourite():
        return working(state.campaign(candidate), f"{candidate} wants to be elected.", "It elects a leader.")
    old = state.timeline.seat.last
    if old in state.voters and old not in state.eligible:
        absence = f"The leader {state.electorate.absence([old])}"
        return working(f"{absence}, and no other is elected yet.", f"{absence}.", "It lost its leader.")
    return working("No leader is elected yet.", "It has no leader yet.")


def _at_rest(state: ElectionState, before: Office, absences: Absences) -> Response:
    """A leader works, and the voters that it reaches are up to date."""
    leader = state.leader
    has_led_throughout = state.timeline.seat.since <= before.at and state.timeline.elections == before.elections
    succession = () if has_led_throughout else _succession(state, before, absences)
    summary = succession[0] if succession else f"{leader} still leads."
    outsiders = [name for name in state.outsiders if name not in before.voters]
    if newcomers := [name for name in outsiders if _is_news(state, name, before)]:
        return _with_outsiders(state, newcomers, summary)
    if change := _change_of_voters(state, before):
        return done(f"{change} {summary}", change, "The members changed.")
    if succession:
        return done(*succession, LED)
    if not _missing(state):
        if back := [name for name in state.voters if absences.away_at.get(name, -1) >= before.at]:
            follow = they(back, "follows", "follow", 3)
            return done(f"{follow} the leader {leader} again.", f"{follow} {leader} again.", summary, LED)
        if outsiders:
            return _with_outsiders(state, outsiders, summary)
    return done(*_leading(state, f"{leader} still leads"), LED)


def _succession(state: ElectionState, before: Office, absences: Absences) -> tuple[str, ...]:
    """The wordings for a leader that has not led throughout the episode."""
    leader = state.leader
    winners = [leadership.node for leadership in state.timeline.elected[before.elections :]]
    if absences.no_quorum_at >= before.at:
        return f"It is back, and {leader} leads.", f"It is back; {leader} leads."
    if len(winners) > 1:
        elections = f"{len(winners)} elections"
        return f"{leader} leads after {elections}.", f"{elections}; {leader} leads."
    if winners != [leader]:
        return (f"{leader} leads {'again' if leader == before.leader else 'now'}.",)
    if leader == before.leader:
        return (f"{leader} was elected again.",)
    return *_replaced(state, before.leader), f"{leader} was elected."


def _replaced(state: ElectionState, old: str) -> tuple[str, ...]:
    sentence = f"{state.leader} was elected in {old}'s place."
    if state.servers.runs(old) and state.members[old].leads:
        return f"{sentence} {old} does not know it yet.", sentence
    if (missing := _missing(state)) not in ([], [old]):
        return f"{sentence} It leads without {listed(missing, 3)}.", sentence
    if old in state.reached(state.leader) and state.everyone[old].leader == state.leader:
        return f"{sentence} {old} follows it now.", sentence
    return (sentence,)


def _change_of_voters(state: ElectionState, before: Office) -> str:
    if joined := [name for name in state.voters if name not in before.voters]:
        return f"{they(joined, 'has', 'have', 3)} joined."
    if left := [name for name in before.voters if name not in state.voters]:
        return f"{they(left, 'has', 'have', 3)} left."
    return ""


def _is_news(state: ElectionState, name: str, before: Office) -> bool:
    """Whether a server has come in this episode, and no election has followed but one that was due then."""
    came_at = state.world.node(name).booted_at
    return came_at >= before.at and state.timeline.seat.since <= came_at + VERY_LONG * state.timeline.patience


def _with_outsiders(state: ElectionState, outsiders: list[str], summary: str) -> Response:
    sentence = f"{they(outsiders, 'has', 'have', 3)} no vote yet."
    offer = None
    if name := next((each for each in outsiders if each in state.awaiting_vote), ""):
        shorter = (
            f"Select {name} and press {{key}} to give it a vote.",
            f"For a vote, select {name} and press {{key}}.",
            f"{{key}} on {name} lets it vote.",
        )
        offer = Offer("voter", f"{name} has no vote yet. To give it one, {{press}}.", shorter)
    return done(f"{sentence} {summary}", sentence, "Not all have a vote.", offer=offer)


def _missing(state: ElectionState) -> list[str]:
    """The voters that the leader cannot talk to."""
    reached = state.reached(state.leader)
    return [name for name in state.voters if name not in reached]


def _leading(state: ElectionState, leads: str) -> tuple[str, ...]:
    missing = _missing(state)
    if not missing:
        return (f"{leads}.",)
    without = f"{leads}, without {listed(missing, 3)}"
    total = len(state.voters)
    return f"{without}: {total - len(missing)} of {total} are enough.", f"{without}.", f"{leads}."
