"""The story of any service in which a quorum elects a leader."""

from __future__ import annotations

from typing import Any

from msgspec.structs import replace

from algorithms.machine import TimerFired
from nodes.observation import Turn
from playground.status.election_response import election_response
from playground.status.elections import ASKING, CANDIDATE, LEADER, ElectionState, spare
from playground.status.response import Response
from playground.status.servers import CUT_OFF
from playground.status.story import Narrator
from playground.status.values import Health, LineKind, Offer, Status
from playground.status.words import are_needed, lasting, listed, they

MOST_ROUNDS = 3
"""How many rounds of one election the story tells."""

SHORTEST_SILENCE = 20_000
"""A timer that runs out sooner than this (us) was fired by a command, so silence is not the cause."""
SETTLING_IN = 50_000
"""A new machine that is no member after this long was not meant to become one (us)."""


class ElectionNarrator(Narrator):
    """Tells of lost leaders, campaigns, winners, voters that go and come back, and changes of members."""

    timer = ElectionState.timer

    def __init__(self, *given: Any) -> None:
        super().__init__(*given)
        self._leader_told = ("", 0)
        """The last winner that the story has named, and its term."""
        self._is_led = False
        self._has_quorum = True
        self._rounds: list[int] = []
        """The terms that were campaigned for since the last leader was lost."""
        self._crowned: dict[str, tuple[int, int]] = {}
        """The leaders that have not stepped down: each one's term and time of boot."""
        self._away: dict[str, int | None] = {}
        """By voter: None while it is missing; once it is back, the `Voter.committed` that it must catch up to."""
        self._is_hopeless_told = self._lacks_room = False
        self._members: tuple[tuple[str, ...], tuple[str, ...]] = ((), ())
        """The voters and the learners that the story has named last."""
        self._machines = self.servers.names

    def narrate(self, state: ElectionState, turn: Turn | None) -> None:
        everyone = state.everyone
        self._tell_step_downs(state, turn)
        if turn is not None:
            self.tell_turn(turn)
        if not state.leader:
            self._tell_vacancy(state)
        elif not self._is_yet_to_be_followed(state):
            self._tell_winner(state)
            self._tell_absent(state)
            self._tell_members(state)
        if state.lack_of_room and not self._lacks_room:
            self.say(state.status.sentence, (), Health.DOWN)
        elif self._lacks_room and not state.lack_of_room:
            self.last_outcome = self.world.now  # The clients need a moment to get through.
        self._lacks_room = bool(state.lack_of_room)
        if turn is not None and turn.node in everyone and everyone[turn.node].role in (ASKING, CANDIDATE):
            self._tell_campaign(state, turn)

    def _is_yet_to_be_followed(self, state: ElectionState) -> bool:
        """Whether an old leader has only regained its links. It may step down before enough servers follow it."""
        leader = state.leader
        everyone = state.everyone
        if self._is_led or self._leader_told != (leader, everyone[leader].aim):
            return False
        following = [name for name in state.reached(leader) if leader in (name, everyone[name].leader)]
        is_early = spare(everyone[leader].to_commit, following) < 0
        self.is_expecting |= is_early
        return is_early

    def status(self, state: ElectionState) -> Status:
        if state.leader or state.eligible:
            return state.status
        return replace(state.status, sentence=f"{self._missing_quorum(state)}.")

    def response(self, state: ElectionState, before: object) -> Response:
        return election_response(state)

    def _missing_quorum(self, state: ElectionState) -> str:
        """Why nobody can be elected.

        A count of other voters than the story has named last would seem wrong, so such voters are named instead.
        """
        told = self._members[0]
        views = {name: own for name, own in state.everyone.items() if self.servers.runs(name)}
        if told and len(state.quorums) == 1 and all(sorted(own.voters) != sorted(told) for own in views.values()):
            for name, own in views.items():
                if name in own.voters:
                    return f"{name} cannot reach enough of its known {state.voters_noun} ({', '.join(own.voters)})"
        return state.missing_quorum

    def tell_turn(self, turn: Turn) -> None:
        """Say what else a turn with a cue did. It comes before the result, such as that the server has caught up."""

    def _tell_step_downs(self, state: ElectionState, turn: Turn | None) -> None:
        """Tell of each leader that has stepped down, with the reason that it knows. A restart is no stepping down."""
        everyone = state.everyone
        noun = state.term_noun
        node = self.world.node
        for name, (term, booted_at) in self._crowned.items():
            own = everyone.get(name)
            if own is None or own.role == LEADER or node(name).booted_at != booted_at:
                continue
            why = ""
            self.timer_set.pop(name, None)  # It has not waited for a leader while it led.
            if own.term > term and own.leader and own.leader != name:
                why = f"learns that {own.leader} has won {noun} {own.term} and "
            elif name not in own.voters:
                why = "is no longer a voter and "
            elif turn is not None and turn.node == name and type(turn.event) is TimerFired:
                why = f"times out waiting for a {state.quorum_noun} and "
            elif own.term > term:
                why = f"learns of the newer {noun} {own.term} and "
            self.say(f"{name} {why}steps down.", (name,), Health.DEGRADED)
        leading = (name for name, own in everyone.items() if own.role == LEADER)
        self._crowned = {name: (everyone[name].aim, node(name).booted_at) for name in leading}

    def _tell_winner(self, state: ElectionState) -> None:
        everyone = state.everyone
        leader = state.leader
        own = everyone[leader]
        if self._leader_told != (leader, own.aim):
            tally = f"{own.votes} of {len(own.voters)} {state.vote_noun}s"
            self.say_elected(f"{leader} wins {state.term_noun} {own.aim} with {tally}.", leader)
            self._away |= {name: None for name in own.voters if not self.servers.talk(leader, name)}
        elif not self._is_led:
            self.say(f"{leader} reaches a {state.quorum_noun} again.", (leader,), is_outcome=True)
        self._leader_told = (leader, own.aim)
        self._is_led = True
        self._has_quorum = True
        self._rounds = []

    def _tell_absent(self, state: ElectionState) -> None:
        """Tell of voters that the leader has lost, and of those that are back once all of them have caught up."""
        everyone = state.everyone
        leader = state.leader
        own = everyone[leader]
        present = state.reached(leader)
        missing = [name for name in own.voters if name not in present]
        new = [name for name in missing if self._away.get(name, 0) is not None]
        if new and not state.lack_of_room:
            is_tight = spare(own.to_commit, present) <= 0
            enough = "just enough" if is_tight else "enough"
            count = f"{len(present)} of {len(own.voters)} {state.voters_noun} are {enough}"
            text = f"{leader} remains leader without {listed(missing)}: {count}."
            if self.servers.are_hindered(present):  # A voter in reach may be of no use.
                text = f"The leader {leader} has lost contact with {listed(missing)}."
            self.say(text, (leader, *new), Health.DEGRADED)
        goals = {name: self._away[name] for name in present if name in self._away and name != leader}
        end = max(own.committed, own.stored or 0)  # A leader that has restarted knows of no commit at first.
        back = {name: end if goal is None else goal for name, goal in goals.items()}
        done = [name for name in back if everyone[name].leader == leader and everyone[name].committed >= back[name]]
        if back and all(name in done and name not in state.behind for name in back):
            text = f"{they(list(back), 'is', 'are')} following {leader} and {'has' if len(back) == 1 else 'have'}"
            self.say(f"{text} caught up.", (*back, leader), is_outcome=True)
            back = {}
            self._is_hopeless_told = False
        self._away = {**dict.fromkeys(missing), **back}

    def _tell_vacancy(self, state: ElectionState) -> None:
        old = self._leader_told[0]
        eligible = state.eligible
        if self._has_quorum and not eligible:
            self.say(f"The {state.quorum_noun} is lost.", (), Health.DOWN)  # The status has the count.
        elif self._is_led and old in state.voters and old not in eligible:
            trouble = self.servers.trouble(old)
            cause = f"cut off from the {state.quorum_noun}" if trouble == CUT_OFF else trouble
            self.say(f"The leader {old} is {cause}, so writes are blocked.", (old,), Health.DOWN)
        self._is_led = False
        self._has_quorum = bool(eligible)

    def _tell_campaign(self, state: ElectionState, turn: Turn) -> None:
        name = turn.node
        own = state.everyone[name]
        reached = state.reached(name)
        if spare(own.to_win, reached) < 0:
            self._tell_hopeless(state, name, reached)
        elif not state.leader and not self._rounds:
            self._tell_first_round(state, turn)
            self._rounds.append(own.aim)
        elif not state.leader and own.aim > self._rounds[-1] and len(self._rounds) < MOST_ROUNDS:
            self._tell_next_round(state, name)
            self._rounds.append(own.aim)

    def _tell_hopeless(self, state: ElectionState, name: str, reached: list[str]) -> None:
        """Tell of a candidate that reaches too few voters, but only once: it will try again and again."""
        if not self._has_quorum or self._is_hopeless_told:
            return
        own = state.everyone[name]
        is_plain = own.to_win == state.quorums[:1]  # Otherwise it counts other voters than the screen does.
        count = f"only {len(reached)} of {len(own.voters)}" if is_plain else "too few"
        text = f"{name} cannot win an election: it can reach {count} {state.voters_noun}, including itself."
        self.say(text, (name,), Health.DEGRADED)
        self._is_hopeless_told = True

    def _tell_first_round(self, state: ElectionState, turn: Turn) -> None:
        name = turn.node
        own = state.everyone[turn.node]
        calls = "starts a pre-vote" if own.role == ASKING else "starts an election"
        if not self._leader_told[0] and own.aim <= 1:
            self.say(f"{name} starts the first election.", (name,), Health.DEGRADED)
        elif type(turn.event) is TimerFired:
            self.say(f"{name} {self._why_it_times_out(name)} and {calls}.", (name,), Health.DOWN)
        else:
            self.say(f"{name} {calls}.", (name,), Health.DEGRADED)

    def _why_it_times_out(self, name: str) -> str:
        if name not in self.timer_set:
            return "has not heard from a leader"
        silence = self.world.now - self.timer_set[name]
        return f"has not heard from a leader for {lasting(silence)}" if silence >= SHORTEST_SILENCE else "times out"

    def _tell_next_round(self, state: ElectionState, name: str) -> None:
        last_term = self._rounds[-1]
        again = f"{name} retries in {state.term_noun} {state.everyone[name].aim}"
        if any(leadership.term == last_term for leadership in self.timeline.elected):
            text = f"{again}."
        elif state.is_split(last_term, name):
            text = f"The {state.vote_noun}s in {state.term_noun} {last_term} are split, so {again}."
        else:
            text = f"There is no leader yet, so {again}."
        self.say(text, (name,), Health.DOWN)

    def _tell_members(self, state: ElectionState) -> None:
        """Tell of new learners, of a finished change of the voters, and of new machines that are neither."""
        own = state.everyone[state.leader]
        leader = state.leader
        (voters, learners) = self._members
        now = self.world.now
        copying = tuple(name for name in own.learners if name in learners or self.servers.talk(leader, name))
        if new := [name for name in copying if voters and name not in learners]:
            text = f"{they(new, 'is', 'are')} copying the log from {leader} and cannot vote yet."
            self.say(text, (leader, *new), kind=LineKind.REBALANCING, subjects=new)
        if len(own.to_win) == 1 and sorted(voters) != sorted(own.voters):
            if voters:
                text = f"The {state.voters_noun} are now {listed(own.voters, 7)}; {are_needed(own.to_win[0][1])}."
                changed = sorted({*voters} ^ {*own.voters})
                self.say(text, (leader,), is_outcome=True, kind=LineKind.REBALANCED, subjects=changed)
            voters = own.voters
        self._members = voters, copying
        for name in self.servers.names:
            if name not in self._machines and now - self.world.node(name).booted_at > SETTLING_IN:
                self._machines.append(name)
                if name not in (*own.voters, *own.learners):
                    command = f"{state.service}: members {' '.join((*own.voters, name))}"
                    text = f"{name} {state.outsider.format(command=command)}."
                    offer = Offer("voter", f"{name} has no vote. To give it one, {{press}}.")
                    self.say(text, (name,), offer=offer if state.can_add_voters else None)
