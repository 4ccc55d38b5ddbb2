"""The steps by which a Raft leader repairs its followers' logs: reject, go back, overwrite (section 5.3)."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Literal

from algorithms.machine import Note, Received, Record
from algorithms.raft import rules
from algorithms.raft.messages import AppendEntries, AppendEntriesResponse, InstallSnapshot
from nodes.observation import Turn
from playground.system_api import Remark, Tone, Trail, notes, said, sends, values
from playground.systems.raft.narration.fault_walkthrough.servers import Servers
from playground.text import listed, they

MOST_TRIES = 3
"""How many rejections of one follower are told. A leader that goes back entry by entry may need hundreds."""


@dataclass
class Repair:
    """How far the repair of one follower's log has come."""

    leader: str
    term: int
    phase: Literal["rejected", "retried", "accepted"] = "rejected"
    tries: int = 1
    goal: int = 0
    """The index that the follower has rejected at first, or up to which it has accepted."""


class RepairSteps:
    """Tells one repair of each follower after each action. On links that lose packets, further ones are routine."""

    def __init__(self, trail: Trail, servers: Servers) -> None:
        self._trail = trail
        self._servers = servers
        self._repairs: dict[str, Repair] = {}
        self._rejected: dict[str, int] = {}
        """For each follower, the term that it has where the logs differ, or its last index if it has no entry there."""
        self._next_indexes: dict[str, int] = {}

    def begin_anew(self) -> None:
        """After an action, a follower that has been repaired may need it again."""
        self._repairs = {name: repair for name, repair in self._repairs.items() if repair.phase != "accepted"}

    @property
    def repaired(self) -> list[str]:
        """The followers that have accepted entries after a rejection, or have replaced their own."""
        return sorted(name for name, repair in self._repairs.items() if repair.phase == "accepted")

    def goal(self, follower: str) -> int:
        """The index up to which this follower must confirm the log for its repair to be over; 0 if it has none."""
        repair = self._repairs.get(follower)
        return repair.goal if repair is not None and repair.term == self._servers.state(follower).current_term else 0

    def take(self, turn: Turn) -> None:
        for note in notes(turn, rules.CONSISTENCY_CHECK):
            self._tell_rejection(turn.node, note)
        for note in notes(turn, rules.BACK_UP):
            self._tell_retry(turn.node, note)
        for note in notes(turn, rules.RECEIVE_SNAPSHOT):
            self._tell_snapshot(turn.node, note)
        for note in notes(turn, rules.INSTALL_SNAPSHOT):
            self._trail.tell(said(note, [turn.node]), turn.node, rule=note.rule)
            self._accept(turn.node)
        if type(turn.event) is Received and isinstance(turn.event.message, AppendEntries):
            self._tell_acceptance(turn, turn.event.message)

    def _current(self, follower: str, leader: str, term: int) -> Repair | None:
        repair = self._repairs.get(follower)
        return repair if repair is not None and (repair.leader, repair.term) == (leader, term) else None

    def _accept(self, follower: str) -> None:
        state = self._servers.state(follower)
        self._repairs[follower] = Repair(state.leader or "", state.current_term, "accepted", goal=state.log.last_index)

    def _none_in_flight(self, leader: str) -> bool:
        """Whether each follower whose log may be at issue has got the leader's AppendEntries."""
        waiting = (
            server.name
            for server in self._servers.working()
            if server.leader != leader or self._is_retried(server.name)
        )
        is_expected = any(self._trail.is_under_way(AppendEntries, leader, name) for name in waiting)
        return not is_expected and not self._trail.turning

    def _is_retried(self, follower: str) -> bool:
        return follower in self._repairs and self._repairs[follower].phase == "retried"

    # ------------------------------------------------------------ the follower rejects

    def _is_routine(self, leader: str, follower: str) -> bool:
        """Over lossy links, every follower misses an entry sooner or later. The first one stands for the others."""
        link = self._trail.world.network.links_from[leader].get(follower)
        return link is not None and link.loss_share > 0 and not self._trail.is_first("repair after a loss")

    def _tell_rejection(self, node: str, note: Note) -> None:
        told = values(note)
        term = self._servers.state(node).current_term
        leader = told["leader"]
        index = told["index"]
        if (repair := self._current(node, leader, term)) is None:
            if self._is_routine(leader, node):
                return
            repair = self._repairs[node] = Repair(leader, term, goal=index)
        elif repair.phase == "retried" and index < self._next_indexes[node]:
            repair.phase = "rejected"
            repair.tries = repair.tries + 1
        else:
            return  # It answers a message that was sent before the leader went back.
        if repair.tries > MOST_TRIES:
            return
        is_missing = not told["old_term"]
        self._rejected[node] = told["last"] if is_missing else told["old_term"]

        def sentence(nodes: Sequence[str]) -> str:
            found = _respectively({name: self._rejected[name] for name in nodes})
            expects = f"{leader}'s AppendEntries, which expects term {told['term']} at index {index}"
            if is_missing:
                reason = f"{'their logs end' if nodes[1:] else 'its log ends'} at index {found}"
            else:
                reason = f"{'they have' if nodes[1:] else 'it has'} term {found} there"
            return f"{they(nodes, 'rejects', 'reject', 6)} {expects}: {reason}."

        subject = ("rejects", leader, term, index, is_missing)
        self._trail.gather(subject, node, sentence, lambda: self._none_in_flight(leader), "waiting", note.rule)

    # ------------------------------------------------------------ the leader goes back

    def _tell_retry(self, leader: str, note: Note) -> None:
        follower = values(note)["follower"]
        term = self._servers.state(leader).current_term
        repair = self._current(follower, leader, term)
        if repair is None or repair.phase == "accepted":
            return
        repair.phase = "retried"
        self._next_indexes[follower] = values(note)["next_index"]
        if repair.tries > MOST_TRIES:
            return

        def sentence(followers: Sequence[str]) -> str:
            sharing: dict[int, list[str]] = {}
            for name in followers:
                sharing.setdefault(self._next_indexes[name], []).append(name)
            lowered = ", ".join(f"to {index} for {listed(names, 6)}" for index, names in sharing.items())
            return f"{leader} lowers nextIndex {lowered}, and tries again from there."

        def all_are_answered() -> bool:
            trail = self._trail
            rejecting = (name for name, repair in self._repairs.items() if repair.phase == "rejected")
            coming = (name for name in rejecting if trail.can_talk(name, leader))
            is_expected = any(
                not trail.has_sent(name) or trail.is_under_way(AppendEntriesResponse, name) for name in coming
            )
            return not is_expected and not trail.turning

        self._trail.gather(("retries", leader, term), follower, sentence, all_are_answered, rule=note.rule)

    def _tell_snapshot(self, follower: str, note: Note) -> None:
        leader = values(note)["leader"]
        index = values(note)["index"]
        reason = f"{leader} has discarded entries that {follower} needs"
        text = f"{reason}, so it sends its snapshot up to index {index} with InstallSnapshot."
        self._trail.tell_once((follower, note.words), text, leader, follower, rule=note.rule)

    # ------------------------------------------------------------ the follower accepts

    def _tell_acceptance(self, turn: Turn, request: AppendEntries) -> None:
        node = turn.node
        leader = request.leader_id
        repair = self._current(node, leader, request.term)
        skipped = 0 if repair is None else max(0, repair.tries - MOST_TRIES)
        after = f"After {skipped} more {'tries' if skipped > 1 else 'try'}, " if skipped else ""
        for note in notes(turn, rules.TRUNCATE):
            self._tell_truncation(node, note, after, is_committed=any(notes(turn, rules.LOST_COMMIT)))
            return
        is_accepted = any(answer.success for _, answer in sends(turn, AppendEntriesResponse))
        if repair is None or repair.phase != "retried" or not is_accepted or not request.entries:
            return
        self._accept(node)
        self._next_indexes[node] = request.prev_log_index + 1

        def sentence(nodes: Sequence[str]) -> str:
            starts = _respectively({name: self._next_indexes[name] for name in nodes})
            logs = "their logs agree" if nodes[1:] else "its log agrees"
            accept = f"{they(nodes, 'accepts', 'accept', 6)} {leader}'s entries from index {starts} on"
            return f"{after}{accept}, because {logs} with the leader's before that."

        self._trail.gather(
            ("accepts", leader, request.term, skipped), node, sentence, lambda: self._none_in_flight(leader)
        )

    def _tell_truncation(self, node: str, note: Note, after: str, is_committed: bool) -> None:
        leader = values(note)["leader"]
        index = values(note)["index"]
        self._accept(node)

        def sentence(nodes: Sequence[str]) -> str:
            logs = f"the logs of {listed(nodes, 6)} agree" if nodes[1:] else f"{nodes[0]}'s log agrees"
            extent = f"up to index {index - 1}" if index > 1 else "in no entry"
            delete, store = ("they delete their", "store") if nodes[1:] else ("it deletes its", "stores")
            entries = f"{'committed' if is_committed else 'conflicting'} entries from index {index} on"
            text = f"{after}{logs} with {leader}'s {extent}, so {delete} {entries}, and {store} the leader's."
            return f"T{text[1:]}" if text.startswith("the ") else text

        subject = (note.words, after, is_committed)
        tone: Tone = "bad" if is_committed else "plain"
        self._trail.gather(subject, node, sentence, lambda: self._none_in_flight(leader), tone, note.rule)

    # ------------------------------------------------------------ for the picture

    def carried(self, source: str, target: str, message: Record) -> str | None:
        """The standard name of a message between a leader and a follower whose repair is open."""
        follower = source if isinstance(message, AppendEntriesResponse) else target
        if (repair := self._repairs.get(follower)) is None or repair.phase == "accepted":
            return None
        match message:
            case AppendEntries(term=repair.term) if repair.phase == "retried":
                return "AppendEntries"
            case AppendEntriesResponse(term=repair.term, success=False):
                return "reject"
            case InstallSnapshot(term=repair.term):
                return "InstallSnapshot"
        return None

    def remarks(self) -> list[Remark]:
        """What each follower under repair has last done."""
        found = []
        for name, repair in self._repairs.items():
            state = self._servers.find(name)
            if state is None or state.current_term != repair.term:
                continue
            if repair.phase == "accepted":
                found.append(Remark(name, "accepts", "good"))
            else:
                text = "rejects" if repair.phase == "rejected" else f"nextIndex {self._next_indexes[name]}"
                found.append(Remark(name, text, "waiting"))
        return found


def _respectively(numbers: Mapping[str, int]) -> str:
    """`4` if all nodes have the same number, and else `9 (n2) and 4 (n3)`."""
    if len(set(numbers.values())) == 1:
        return str(next(iter(numbers.values())))
    return listed([f"{number} ({name})" for name, number in numbers.items()], len(numbers))
