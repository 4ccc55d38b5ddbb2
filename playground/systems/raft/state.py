"""What a Raft service looks like now, and when it counts as settled."""

from typing import Any

from algorithms.raft.log import has_majority
from algorithms.raft.machine import RaftMachine
from algorithms.raft.state import State
from playground.health import ASKING, ElectionState, Heading, Member, Voter, quorum_margin
from playground.systems.raft.wiped import was_removed_since_wipe
from playground.systems.replicated import LogSettling, log_state
from playground.text import they


def backers(state: State) -> tuple[str, ...]:
    """The voters whose yes this server has counted.

    A candidate's own vote waits for its disk. It counts at once, unless it would be the deciding one.
    """
    halves = state.configuration.voters, state.configuration.old_voters
    needed = max(len(half) // 2 + 1 for half in halves)
    own = {state.name: True} if state.role == "candidate" and sum(state.votes.values()) + 1 < needed else {}
    return tuple(name for name, vote in (own | state.votes).items() if vote and any(name in half for half in halves))


def _has_pre_vote(settings: Any) -> bool:
    return getattr(settings, "pre_vote", True)  # A user's Raft has other settings, so nothing is blamed on this one.


class RaftState(ElectionState):
    title = "Raft"
    lists_leaders = True
    has_forced_recovery = True

    @classmethod
    def heading_with(cls, settings: Any) -> Heading | None:
        return Heading("Raft", "etcd") if cls.title_with(settings) == cls.title else None

    @property
    def clients_take_turns(self) -> bool:
        return getattr(self.timeline.spec.client, "round_robin", False)  # A user's Raft has other clients.

    @property
    def disk_blocks_heartbeats(self) -> bool:
        return getattr(self.settings, "sync_delays_heartbeats", False)  # A user's Raft has other settings.

    @property
    def client_timeout(self) -> str:
        return "client.request_timeout" if self.clients_take_turns else super().client_timeout

    @classmethod
    def member(cls, machine: Any) -> Member | None:
        if not isinstance(machine, RaftMachine):
            return None
        state = machine.state
        return Member(state.role, state.current_term, state.commit_index, state.role == "leader")

    @classmethod
    def mark(cls, machine: RaftMachine) -> object:
        """A change of members can take the quorum from a leader, and a campaign without pre-vote can depose it."""
        state = machine.state
        if state.role == "candidate" and not _has_pre_vote(state.settings):
            return state.current_term
        return state.leading is not None and (state.current_term, state.log.configuration)

    @classmethod
    def ballot(cls, machine: RaftMachine) -> tuple[int, str] | None:
        state = machine.state
        return (state.current_term, state.voted_for) if state.voted_for else None

    @classmethod
    def inputs(cls, machine: Any) -> object:
        if not isinstance(machine, RaftMachine):
            return None
        state = machine.state
        return state.role, state.current_term, state.configuration

    def voter(self, machine: RaftMachine) -> Voter:
        state = machine.state
        configuration = state.configuration
        is_asking = state.role == "pre_candidate"
        quorums = tuple((half, len(half) // 2 + 1) for half in (configuration.voters, configuration.old_voters) if half)
        return Voter(
            role=ASKING if is_asking else state.role,
            term=state.current_term,
            aim=state.current_term + is_asking,
            leader=state.leader,
            votes=len(backers(state)),
            committed=state.commit_index,
            to_win=quorums,
            to_commit=quorums,
            learners=configuration.learners,
            stored=state.log.last_index,
            choice=state.voted_for,
        )

    @property
    def disruptor(self) -> str:
        """Without pre-vote, a follower that loses contact raises its term and deposes the leader (dissertation 9.6)."""
        if _has_pre_vote(self.settings):
            return ""
        if self.leader:
            term = self.everyone[self.leader].term
            ahead = (name for name, server in self.everyone.items() if server.term > term)
            return next(filter(self._would_lose_pre_vote, ahead), "")

        suspect = self.timeline.disruptor
        if not suspect or self.timeline.seat.last not in self.eligible:
            return ""
        term = self.timeline.elected[-1].term
        ahead = (name for name, server in self.everyone.items() if name != suspect and server.term > term)
        return suspect if any(self.servers.hears(name, suspect) for name in ahead) else ""

    def _would_lose_pre_vote(self, candidate: str) -> bool:
        """Return whether too few of the voters that a candidate reaches have also lost contact with the leader."""
        leading = self._state_of(self.leader).leading
        if leading is None or leading.transfer is not None:  # A leadership transfer skips the pre-vote anyway.
            return False
        supporters = [name for name in self.reached(candidate) if name == candidate or not self._hears_leader(name)]
        return quorum_margin(self.everyone[candidate].to_win, supporters) < 0

    def _hears_leader(self, name: str) -> bool:
        silence = self.world.node(name).clock.read(self.world.now) - self._state_of(name).heard_at
        return name == self.leader or silence < self.settings.election_timeout_shortest

    def _state_of(self, name: str) -> State:
        machine = self.world.machine(name, self.service)
        assert isinstance(machine, RaftMachine), f"{name} is a member, so it runs a server."
        return machine.state

    @property
    def wiped(self) -> list[str]:
        """The voters that cannot start until they are removed."""
        return [name for name in self.voters if self.service in self.world.node(name).failed_starts]

    @property
    def needs_force(self) -> bool:
        """Whether the other voters are too few to remove the `wiped` ones."""
        return 0 < len(self.voters) - len(self.wiped) <= len(self.wiped)

    @property
    def removal(self) -> str:
        """The command that removes the `wiped` voters."""
        others = " ".join(name for name in self.voters if name not in self.wiped)
        return f"{self.service}: members {others}{' --force' if self.needs_force else ''}"

    def blocked_moves(self) -> tuple[str, ...]:
        return (*self._blocked_return(), *self._blocked_change())

    def _blocked_return(self) -> tuple[str, ...]:
        wiped = self.wiped
        if len(wiped) in (0, len(self.voters)):
            return ()
        if all(was_removed_since_wipe(self.world, self.service, name) for name in wiped):
            subject = they(wiped, "has been re-added but is", "have been re-added but are")
            return (f'{subject} not running; run "restart {" ".join(wiped)}"',)
        missing = self.servers.missing([name for name in self.voters if name not in wiped])
        steps = [self.servers.recovery_commands(missing)] if missing else []
        steps += [self.removal, f"restart {' '.join(wiped)}", f"{self.service}: members {' '.join(self.voters)}"]
        commands = ", then ".join(f'"{step}"' for step in steps)
        subject = they(wiped, "was wiped and exits", "were wiped and exit")
        return (f"{subject} on startup until removed and re-added; run these a few seconds apart: {commands}",)

    def _blocked_change(self) -> tuple[str, ...]:
        """A joint configuration ends only when a majority of the old voters and one of the new have it (Raft 6)."""
        found = (log_state(self.world, self.service, name) for name in self.members)
        logs = (state.log for state in found if isinstance(state, State))
        newest = max(logs, key=lambda log: (log.last_term, log.last_index), default=None)
        if newest is None or not newest.configuration.old_voters:
            return ()
        joint = newest.configuration
        voters = sorted({*joint.voters, *joint.old_voters})
        missing = self.servers.missing(voters)
        present = [name for name in voters if name not in missing]
        if has_majority(joint, dict.fromkeys(present, True)):
            return ()
        force = f", or: {self.service}: members {' '.join(present)} --force" if present else ""
        return (
            f"the membership change is waiting for {self.servers.awaited(missing)}; "
            f"{self.servers.recovery_commands(missing)}{force}",
        )


class RaftSettling(LogSettling):
    def _waits_for_a_write(self, leader: str) -> bool:
        """Without an entry of its own term, a leader does not learn what its predecessor committed (Raft 5.4.2)."""
        state = log_state(self._session.world, self._service, leader)
        if not isinstance(state, State) or state.settings.no_op_on_election:
            return False
        return state.log.last_term < state.current_term and state.commit_index < self._reached
