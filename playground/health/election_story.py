"""Describes the elections of a quorum-based service in sentences for the event log (the *story*).

`ElectionNarrator` is the base class of the narrators for Raft, Paxos and keeper (modelled on ZooKeeper). Its `narrate`
method receives the current `ElectionState`, compares it with what it has already reported, and adds a sentence for each
change: a lost leader or quorum, a campaign, a winner, a missing or recovered voter, or a membership change.

The state describes each server as a `Voter`, whose `aim` is the term that it leads or campaigns for. `quorum_margin`
counts how many servers a group has beyond a quorum, and is negative without one. A *turn* is one server's handling of
one event.

A voter's `to_win` and `to_commit` are the quorums that it needs to be elected and to commit. Each is a tuple of
(servers, votes required), with two entries during a membership change and otherwise one. `state.eligible` lists the
servers that could be elected now, and `state.reached(name)` the voters that a server can exchange messages with.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from msgspec.structs import replace

from algorithms.machine import TimerFired
from nodes.observation import Turn
from playground.health.election_response import election_response
from playground.health.elections import ASKING, CANDIDATE, LEADER, ElectionState, Voter, quorum_margin
from playground.health.response import Response
from playground.health.servers import CUT_OFF
from playground.health.story import Narrator
from playground.health.values import Health, LineKind, Offer, Status
from playground.text import are_needed, lasting, listed, they

MOST_ROUNDS = 3
"""The maximum number of rounds of one election that are reported."""

SHORTEST_SILENCE = 20_000
"""An election timer that expires within this many microseconds was fired by a command, not by missed heartbeats."""
JOIN_GRACE_PERIOD = 50_000
"""A new server that is not a member this many microseconds after its boot is assumed not to be joining."""

_MAX_LISTED_VOTERS = 7
"""The number of voters that a sentence about a new membership names before it abbreviates the list."""


class _Leadership(NamedTuple):
    """A server's leadership of one term."""

    term: int
    booted_at: int
    """When the leader last booted. A different time later means that it has restarted."""


class ElectionNarrator(Narrator):
    """A narrator that reports lost leaders, campaigns, winners, missing and returning voters, and membership changes.

    In its methods, a `view` is the `Voter` of one server: what that server believes, which may be out of date.

    The private fields record what has been reported, so that nothing is reported twice. `_has_leader` and `_has_quorum`
    form three states:

    - No leader, but a quorum (the initial state). Up to `MOST_ROUNDS` rounds of the election are reported.
    - A leader, entered by `_report_winner`. Only here are missing voters and membership changes reported.
    - No quorum, so no server can be elected. `_report_leader_loss` enters this state or the first, on each call of
      `narrate` without a leader.

    These members are inherited from `Narrator`:

    - `say` adds a sentence about some nodes to the log. `is_outcome` marks the end of an incident, as `say_elected`
      always does, and `last_outcome` is the time of the latest such end.
    - `servers` tells whether a server `runs`, whether two can `talk` in both directions, and the `trouble` of a missing
      one, such as "down". `world` is the simulator, and `timeline` is the history of the service.
    - `timer_set` holds, by server, when a message last reset the election timer, whose name is `timer`.
    - `is_expecting`, if set, requests another call of `narrate` after the very next turn.
    """

    timer = ElectionState.timer

    def __init__(self, *given: Any) -> None:
        super().__init__(*given)
        self._last_winner = ""
        """The leader that was most recently reported as elected; empty before the first election."""
        self._last_winner_term = 0
        self._has_leader = False
        self._has_quorum = True
        self._leaderships: dict[str, _Leadership] = {}
        """The servers that considered themselves leader at the last call of `narrate`."""

        self._campaign_terms: list[int] = []
        """The terms of the election rounds that have been reported since the last leader was lost."""
        self._has_reported_unwinnable = False
        """Whether a candidate without a quorum has been reported. It is reset when returned voters have caught up."""
        self._is_blocked_by_full_disks = False
        """Whether full disks blocked the service at the last call of `narrate`."""
        self._catch_up_targets: dict[str, int | None] = {}
        """By voter: None while it is missing, and once it is back, the `Voter.committed` that it must reach."""

        self._reported_voters: tuple[str, ...] = ()
        self._reported_learners: tuple[str, ...] = ()
        self._known_servers = self.servers.names
        """The initial servers, and the added ones that have already been checked for membership."""

    def narrate(self, state: ElectionState, turn: Turn | None) -> None:
        """Report what has changed since the last call. `turn` is the turn that caused the call, or None for a poll."""
        voters = state.everyone
        self._report_step_downs(state, turn)
        if turn is not None:
            self.tell_turn(turn)

        if not state.leader:
            self._report_leader_loss(state)
        elif self._awaits_followers(state):
            self.is_expecting = True
        else:
            # The winner comes first: it marks the voters that were already unreachable, so that they are not reported.
            self._report_winner(state)
            self._report_voter_changes(state)
            self._report_membership(state)
        self._report_full_disks(state)

        # `ASKING` is the role during a pre-vote.
        if turn is not None and turn.node in voters and voters[turn.node].role in (ASKING, CANDIDATE):
            self._report_campaign(state, turn)

    def _report_full_disks(self, state: ElectionState) -> None:
        """Report that full disks have started to block the service, or note the time at which they stop."""
        is_blocked = bool(state.full_disk_clause)
        if is_blocked and not self._is_blocked_by_full_disks:
            self.say(state.status.sentence, (), Health.DOWN)
        elif self._is_blocked_by_full_disks and not is_blocked:
            self.last_outcome = self.world.now  # The clients need a moment before their requests succeed again.
        self._is_blocked_by_full_disks = is_blocked

    def _awaits_followers(self, state: ElectionState) -> bool:
        """Return whether the old leader has regained its links, but a quorum does not follow it yet.

        Such a leader may still step down, so it is not reported yet.
        """
        leader = state.leader
        voters = state.everyone
        if self._has_leader or not self._is_last_winner(leader, voters[leader].aim):
            return False

        supporters = [name for name in state.reached(leader) if leader in (name, voters[name].leader)]
        return quorum_margin(voters[leader].to_commit, supporters) < 0

    def _is_last_winner(self, leader: str, term: int) -> bool:
        return leader == self._last_winner and term == self._last_winner_term

    def status(self, state: ElectionState) -> Status:
        """Return the status line of the service. If no server can be elected, its sentence explains why."""
        if state.leader or state.eligible:
            return state.status
        return replace(state.status, sentence=f"{self._explain_missing_quorum(state)}.")

    def response(self, state: ElectionState, before: object) -> Response:
        """Return what the servers are currently doing about a fault, for the service's tile on the dashboard."""
        return election_response(state)

    def _explain_missing_quorum(self, state: ElectionState) -> str:
        """Return why no server can be elected, as a sentence without its full stop.

        The usual explanation counts voters. That count would look wrong if no running server has the membership that
        was last reported, so in that case the sentence names the voters instead.
        """
        running = {name: view for name, view in state.everyone.items() if self.servers.runs(name)}
        if not self._reported_voters or len(state.quorums) != 1:
            return state.missing_quorum
        if any(sorted(view.voters) == sorted(self._reported_voters) for view in running.values()):
            return state.missing_quorum

        for name, view in running.items():
            if name in view.voters:
                known_voters = ", ".join(view.voters)
                return f"{name} cannot reach enough of its known {state.voters_noun} ({known_voters})"
        return state.missing_quorum

    def tell_turn(self, turn: Turn) -> None:
        """Report system-specific events of a turn that matched one of the `cues`. Subclasses override this hook.

        These sentences come before the ones about the result, such as that a server has caught up.
        """

    def _report_step_downs(self, state: ElectionState, turn: Turn | None) -> None:
        """Report each leader that has stepped down. A leader that has restarted does not count."""
        voters = state.everyone
        for name, leadership in self._leaderships.items():
            view = voters.get(name)
            if view is None or view.role == LEADER or self.world.node(name).booted_at != leadership.booted_at:
                continue
            self.timer_set.pop(name, None)  # The server was not waiting for heartbeats while it was the leader.
            reason = _step_down_reason(state, name, leadership.term, turn)
            text = f"{name} {reason} and steps down." if reason else f"{name} steps down."
            self.say(text, (name,), Health.DEGRADED)

        self._leaderships = {
            name: _Leadership(view.aim, self.world.node(name).booted_at)
            for name, view in voters.items()
            if view.role == LEADER
        }

    def _report_winner(self, state: ElectionState) -> None:
        """Report a newly elected leader, or an old one that has regained its quorum."""
        leader = state.leader
        view = state.everyone[leader]
        if not self._is_last_winner(leader, view.aim):
            tally = f"{view.votes} of {len(view.voters)} {state.vote_noun}s"
            self.say_elected(f"{leader} wins {state.term_noun} {view.aim} with {tally}.", leader)
            # Voters that are already unreachable at the election are not reported as newly missing.
            for name in view.voters:
                if not self.servers.talk(leader, name):
                    self._catch_up_targets[name] = None
        elif not self._has_leader:
            self.say(f"{leader} reaches a {state.quorum_noun} again.", (leader,), is_outcome=True)

        self._last_winner = leader
        self._last_winner_term = view.aim
        self._has_leader = True
        self._has_quorum = True
        self._campaign_terms = []

    def _report_voter_changes(self, state: ElectionState) -> None:
        """Report voters that the leader can no longer reach, and returned voters once all of them have caught up."""
        leader = state.leader
        view = state.everyone[leader]
        reachable = state.reached(leader)
        missing = [name for name in view.voters if name not in reachable]

        already_missing = [name for name, target in self._catch_up_targets.items() if target is None]
        newly_missing = [name for name in missing if name not in already_missing]
        if newly_missing and not state.full_disk_clause:
            text = self._describe_missing_voters(state, missing, reachable)
            self.say(text, (leader, *newly_missing), Health.DEGRADED)

        returned = self._targets_of_returned_voters(state, reachable)
        if returned and all(_has_caught_up(state, name, target) for name, target in returned.items()):
            subject = they(list(returned), "is", "are")
            have = "has" if len(returned) == 1 else "have"
            text = f"{subject} following {leader} and {have} caught up."
            self.say(text, (*returned, leader), is_outcome=True, kind=LineKind.CAUGHT_UP)
            returned = {}
            self._has_reported_unwinnable = False
        self._catch_up_targets = {**dict.fromkeys(missing), **returned}

    def _describe_missing_voters(self, state: ElectionState, missing: list[str], reachable: list[str]) -> str:
        """Return the sentence for a leader that still has a quorum, but cannot reach the `missing` voters."""
        leader = state.leader
        if self.servers.are_hindered(reachable):
            # A fault may make a reachable voter useless, so do not claim that there are enough of them.
            return f"The leader {leader} has lost contact with {listed(missing)}."

        view = state.everyone[leader]
        enough = "enough" if quorum_margin(view.to_commit, reachable) > 0 else "just enough"
        count = f"{len(reachable)} of {len(view.voters)} {state.voters_noun} are {enough}"
        return f"{leader} remains leader without {listed(missing)}: {count}."

    def _targets_of_returned_voters(self, state: ElectionState, reachable: list[str]) -> dict[str, int]:
        """Return the commit position that each voter that was missing and is reachable again must catch up to."""
        view = state.everyone[state.leader]
        log_end = max(view.committed, view.stored or 0)  # A leader that has restarted knows of no commits at first.

        targets = {}
        for name in reachable:
            if name in self._catch_up_targets and name != state.leader:
                target = self._catch_up_targets[name]
                targets[name] = log_end if target is None else target
        return targets

    def _report_leader_loss(self, state: ElectionState) -> None:
        """Report that the service has lost its quorum, or that it has lost only its leader."""
        old_leader = self._last_winner
        eligible = state.eligible
        if self._has_quorum and not eligible:
            self.say(f"The {state.quorum_noun} is lost.", (), Health.DOWN)  # The status line shows the count.
        elif self._has_leader and old_leader in state.voters and old_leader not in eligible:
            cause = self.servers.trouble(old_leader)
            kind = LineKind.OTHER
            if cause == CUT_OFF:
                kind = LineKind.LEADER_ISOLATED
                cause = f"cut off from the {state.quorum_noun}"
            text = f"The leader {old_leader} is {cause}, so writes are blocked."
            self.say(text, (old_leader,), Health.DOWN, kind=kind)

        self._has_leader = False
        self._has_quorum = bool(eligible)

    def _report_campaign(self, state: ElectionState, turn: Turn) -> None:
        """Report the campaign of the server that took this turn, if it cannot win or starts a new round."""
        candidate = turn.node
        view = state.everyone[candidate]
        reachable = state.reached(candidate)
        if quorum_margin(view.to_win, reachable) < 0:
            self._report_unwinnable(state, candidate, reachable)
            return
        if state.leader:
            return

        terms = self._campaign_terms
        if not terms:
            self._report_first_round(state, turn)
            terms.append(view.aim)
        elif view.aim > terms[-1] and len(terms) < MOST_ROUNDS:
            self._report_next_round(state, candidate)
            terms.append(view.aim)

    def _report_unwinnable(self, state: ElectionState, candidate: str, reachable: list[str]) -> None:
        """Report a candidate that reaches too few voters. Its retries, and other such candidates, are not reported."""
        if not self._has_quorum or self._has_reported_unwinnable:
            return

        view = state.everyone[candidate]
        # Numbers would be confusing if the candidate counted different voters than the screen does.
        # The slice keeps only the first group, so a candidate in the middle of a membership change never matches.
        has_same_voters = view.to_win == state.quorums[:1]
        count = f"only {len(reachable)} of {len(view.voters)}" if has_same_voters else "too few"
        text = f"{candidate} cannot win an election: it can reach {count} {state.voters_noun}, including itself."
        self.say(text, (candidate,), Health.DEGRADED)
        self._has_reported_unwinnable = True

    def _report_first_round(self, state: ElectionState, turn: Turn) -> None:
        """Report the start of an election, and the timeout that caused it, if there was one."""
        candidate = turn.node
        view = state.everyone[candidate]
        action = "starts a pre-vote" if view.role == ASKING else "starts an election"
        is_first_election = not self._last_winner and view.aim <= 1
        if is_first_election:
            self.say(f"{candidate} starts the first election.", (candidate,), Health.DEGRADED)
        elif type(turn.event) is TimerFired:
            self.say(f"{candidate} {self._describe_timeout(candidate)} and {action}.", (candidate,), Health.DOWN)
        else:
            self.say(f"{candidate} {action}.", (candidate,), Health.DEGRADED)

    def _describe_timeout(self, name: str) -> str:
        """Return why a server's election timer has expired, as a phrase that follows the server's name."""
        if name not in self.timer_set:
            return "has not heard from a leader"
        silence = self.world.now - self.timer_set[name]
        if silence < SHORTEST_SILENCE:
            return "times out"
        return f"has not heard from a leader for {lasting(silence)}"

    def _report_next_round(self, state: ElectionState, candidate: str) -> None:
        """Report a further round of an election, and why the previous round elected no leader, if it did not."""
        previous_term = self._campaign_terms[-1]
        retry = f"{candidate} retries in {state.term_noun} {state.everyone[candidate].aim}"
        if any(leadership.term == previous_term for leadership in self.timeline.elected):
            text = f"{retry}."
        elif state.is_split(previous_term, candidate):
            text = f"The {state.vote_noun}s in {state.term_noun} {previous_term} are split, so {retry}."
        else:
            text = f"There is no leader yet, so {retry}."
        self.say(text, (candidate,), Health.DOWN)

    def _report_membership(self, state: ElectionState) -> None:
        """Report new learners, a completed change of the voters, and new servers that are neither."""
        view = state.everyone[state.leader]
        self._report_new_learners(state.leader, view)
        self._report_new_voters(state, view)
        self._report_new_outsiders(state, view)

    def _report_new_learners(self, leader: str, leader_view: Voter) -> None:
        """Report each learner (a member without a vote) once the leader can reach it."""
        reported = self._reported_learners
        learners = tuple(name for name in leader_view.learners if name in reported or self.servers.talk(leader, name))
        new_learners = [name for name in learners if name not in reported]

        # Before any voters are known, these are the initial members, which are not a change.
        if new_learners and self._reported_voters:
            subject = they(new_learners, "is", "are")
            text = f"{subject} copying the log from {leader} and cannot vote yet."
            self.say(text, (leader, *new_learners), kind=LineKind.REBALANCING, subjects=new_learners)
        self._reported_learners = learners

    def _report_new_voters(self, state: ElectionState, leader_view: Voter) -> None:
        """Report a change of the voters once it is complete, that is, once only one quorum is required."""
        old_voters = self._reported_voters
        if len(leader_view.to_win) != 1 or sorted(old_voters) == sorted(leader_view.voters):
            return

        voters, quorum_size = leader_view.to_win[0]
        if old_voters:
            text = f"The {state.voters_noun} are now {listed(voters, _MAX_LISTED_VOTERS)}; {are_needed(quorum_size)}."
            added_or_removed = sorted(set(old_voters).symmetric_difference(voters))
            self.say(text, (state.leader,), is_outcome=True, kind=LineKind.REBALANCED, subjects=added_or_removed)
        self._reported_voters = voters

    def _report_new_outsiders(self, state: ElectionState, leader_view: Voter) -> None:
        """Report each added server that has not become a member within `JOIN_GRACE_PERIOD`."""
        for name in self.servers.names:
            if name in self._known_servers or self.world.now - self.world.node(name).booted_at <= JOIN_GRACE_PERIOD:
                continue
            self._known_servers.append(name)
            if name in leader_view.voters or name in leader_view.learners:
                continue

            members = " ".join((*leader_view.voters, name))
            explanation = state.outsider.format(command=f"{state.service}: members {members}")
            offer = None
            if state.can_add_voters:  # An offer is an action that the user can take with one key press.
                offer = Offer("voter", f"{name} has no vote. To give it one, {{press}}.")
            self.say(f"{name} {explanation}.", (name,), offer=offer)


def _step_down_reason(state: ElectionState, name: str, led_term: int, turn: Turn | None) -> str:
    """Return why the leader of `led_term` has stepped down, as a phrase that follows its name; "" if unknown."""
    view = state.everyone[name]
    has_newer_term = view.term > led_term
    if has_newer_term and view.leader and view.leader != name:
        return f"learns that {view.leader} has won {state.term_noun} {view.term}"
    if name not in view.voters:
        return "is no longer a voter"
    if turn is not None and turn.node == name and type(turn.event) is TimerFired:
        return f"times out waiting for a {state.quorum_noun}"
    if has_newer_term:
        return f"learns of the newer {state.term_noun} {view.term}"
    return ""


def _has_caught_up(state: ElectionState, name: str, target: int) -> bool:
    """Return whether a voter follows the current leader, has committed up to `target`, and is not lagging."""
    view = state.everyone[name]
    return view.leader == state.leader and view.committed >= target and name not in state.behind
