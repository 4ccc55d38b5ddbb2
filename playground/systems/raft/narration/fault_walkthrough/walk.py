"""How Raft reacts to a fault, step by step: the election (section 5.2), then the repair of logs (section 5.3)."""

from collections.abc import Sequence

from algorithms.machine import Record
from algorithms.raft import rules
from algorithms.raft.log import members
from algorithms.raft.machine import RaftMachine
from algorithms.raft.state import State
from algorithms.replicated import rules as shared
from nodes.observation import Turn
from playground.system_api import NO_LOST_WRITE, Reaction, Remark, Trail, notes, said, values
from playground.systems.raft.narration.fault_walkthrough.election import ElectionSteps
from playground.systems.raft.narration.fault_walkthrough.log_repair import RepairSteps
from playground.systems.raft.narration.fault_walkthrough.servers import Servers
from playground.systems.replicated import why_no_leader
from playground.text import listed, they

TOLD_AS_NOTED = (
    shared.TRANSFER, shared.TRANSFER_ABORTED, rules.TORN, rules.LEARNERS, rules.JOINT, rules.CHANGE_DONE,
    rules.GIVE_UP_CHANGE, rules.FORCED,
)  # fmt: skip
"""Rare events, for which the algorithm's own sentence will do."""


class RaftReaction(Reaction):
    """Joins the steps of elections and of log repair, and says when both are over."""

    safety = NO_LOST_WRITE

    def __init__(self, trail: Trail) -> None:
        super().__init__(trail)
        self._servers = Servers(trail)
        self._election = ElectionSteps(trail, self._servers)
        self._repair = RepairSteps(trail, self._servers)
        self._goal = (0, 0)
        """A leader's term, and the index up to which its followers' logs must match for the walk to end."""

    def notice_action(self) -> None:
        self._goal = (0, 0)
        self._election.begin_anew()
        self._repair.begin_anew()

    def take(self, turn: Turn) -> None:
        if not isinstance(self.trail.machine(turn.node), RaftMachine):
            return
        node = turn.node
        for note in notes(turn, *TOLD_AS_NOTED):
            self.trail.tell_once((node, note.words), said(note, [node]), node, rule=note.rule)
        for note in notes(turn, rules.BOOT):
            self._tell_boot(node, values(note)["term"], values(note)["index"], note.rule)
        self._election.take(turn)
        self._repair.take(turn)

    def _tell_boot(self, node: str, term: int, index: int, rule: str) -> None:
        def sentence(nodes: Sequence[str]) -> str:
            start = they(nodes, "starts as a follower", "start as followers")
            log = f", and a log up to index {index}" if index else ""
            return f"{start}, with what is on disk: term {term}{log}."

        self.trail.gather(("boot", term, index), node, sentence, until=lambda: True, rule=rule)

    def carried(self, source: str, target: str, message: Record) -> str | None:
        return self._election.carried(source, target, message) or self._repair.carried(source, target, message)

    def remarks(self) -> Sequence[Remark]:
        return self._repair.remarks()

    # ------------------------------------------------------------ how things stand

    def is_stuck(self) -> bool:
        return self._election.has_told_hopeless and not self._servers.able_to_win()

    def unfinished(self) -> str:
        servers = self._servers
        leader = servers.leader()
        if leader is None:
            return self._why_no_leader()
        leading = leader.leading
        assert leading is not None, "The leader leads."
        if self._goal[0] != leader.current_term:
            self._goal = leader.current_term, leader.log.last_index
        for old in servers.leaders():
            if old is not leader and (old.settings.check_quorum or self.trail.can_talk(old.name, leader.name)):
                return f"{old.name} still considers itself the leader of term {old.current_term}."
        if leading.transfer is not None or leading.change is not None:
            return f"{leader.name} has not finished the {'membership change' if leading.change else 'handover'}."
        if behind := [name for name in servers.within_reach(leader) if not self._has_caught_up(leader, name)]:
            return f"{they(behind, 'has', 'have')} not caught up with the leader {leader.name} yet."
        if leader.settings.no_op_on_election and leader.commit_index < leading.term_start:
            return f"{leader.name} has not committed an entry of its term {leader.current_term} yet."
        return ""

    def _has_caught_up(self, leader: State, name: str) -> bool:
        if name == leader.name:
            return True
        follower = self._servers.state(name)
        goal = max(self._goal[1], self._repair.goal(name))
        is_following = (follower.leader, follower.current_term) == (leader.name, leader.current_term)
        confirmed = leader.leading.progress[name].match_index if leader.leading is not None else 0
        return is_following and min(confirmed, follower.log.last_index) >= goal

    def _why_no_leader(self) -> str:
        servers = self._servers
        stale = [server for server in servers.leaders() if not server.settings.check_quorum]  # Any other steps down.
        claim = "".join(
            f" {server.name} still considers itself the leader, but can commit nothing." for server in stale[:1]
        )
        if servers.able_to_win():
            return f"No leader is in touch with a majority, and no election has succeeded yet.{claim}"
        reached, voters = servers.widest_reach()
        if not voters:
            return "No server is running, so there can be no leader."
        return why_no_leader(reached, voters, "voters", len(voters) // 2 + 1) + claim

    def before_outcome(self) -> str:
        """A leader that has not heard of its successor, or the end of a repair."""
        servers = self._servers
        leader = self._servers.leader()
        if leader is None:
            return ""
        name = leader.name
        term = leader.current_term
        reached = servers.within_reach(leader)
        if stale := [server for server in servers.leaders() if server is not leader]:
            old = f"{stale[0].name} still considers itself the leader of term {stale[0].current_term}"
            return f"{old}, since it is unaware of {name}'s term {term}; without a majority, it can commit nothing."
        if repaired := [follower for follower in self._repair.repaired if follower in reached and follower != name]:
            progress = leader.leading.progress if leader.leading is not None else {}
            index = min(progress[follower].match_index for follower in repaired)
            confirm = they(repaired, "has confirmed that its log matches", "have confirmed that their logs match", 6)
            return f"{confirm} {name}'s up to index {index}, and {name} notes that as matchIndex."
        return ""

    def conclusion(self) -> str:
        leader = self._servers.leader()
        news = self.before_outcome()
        if leader is None or news or self._election.has_told_win:
            return news
        name = leader.name
        term = leader.current_term
        reached = self._servers.within_reach(leader)
        everyone = members(leader.configuration)
        missing = [node for node in everyone if node not in reached]
        if not missing:
            return f"{name} still leads term {term}, and is in touch with all servers."
        count = f"{len(reached)} of {len(everyone)} servers"
        return f"{name} still leads term {term}: without {listed(missing)} it has {count}, which is a majority."
