"""The steps by which Zab gets a leader: Fast Leader Election, discovery and synchronisation."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import ClassVar

from algorithms.keeper import rules
from algorithms.keeper.machine import KeeperMachine
from algorithms.keeper.zab import messages as zab
from algorithms.keeper.zab.election import is_better
from algorithms.keeper.zab.state import State
from algorithms.keeper.zxid import ZERO, Zxid
from algorithms.machine import Note, Received, Record, Rule, Send, Started, TimerFired, Words, counted
from nodes.observation import Turn
from playground.system_api import Remark, Trail, notes, rule_of, values
from playground.systems.keeper.lookup import carried, zxid_words
from playground.systems.replicated import QuorumReaction
from playground.text import listed, they

NAMES: dict[type[Record], str] = {
    zab.Notification: "Notification", zab.FollowerInfo: "FOLLOWERINFO", zab.LeaderInfo: "NEWEPOCH",
    zab.AckEpoch: "ACKEPOCH", zab.Diff: "DIFF", zab.Trunc: "TRUNC", zab.Snap: "SNAP", zab.NewLeader: "NEWLEADER",
    zab.AckNewLeader: "ACK", zab.UpToDate: "UPTODATE",
}  # fmt: skip
"""The names that the paper or ZooKeeper gives to the messages."""


class ZabSteps(QuorumReaction):
    """Tells the servers that find a new leader together in common steps, and one that joins later in its own."""

    most_attempts = 3

    def __init__(self, trail: Trail) -> None:
        super().__init__(trail)
        self._latecomers: set[str] = set()
        """The servers whose way into an epoch is told up to UPTODATE."""
        self._missing: dict[tuple[int, str], int] = {}
        """By epoch and follower: how many transactions its DIFF has."""

    def working(self) -> dict[str, State]:
        """The servers that are up, and not paused."""
        return {name: self.trail.machine(name).state.zab.state for name in self.trail.working(KeeperMachine)}

    def take_server(self, turn: Turn, state: State) -> None:
        """Tell what this turn of a server does in Zab."""
        if type(turn.event) is Started:
            self._tell_start(turn, state)
        for note in notes(turn):
            rule = rule_of(note)
            if rule == rules.ELECTED:
                self.count_attempt("elections")
            if rule in self._steps and not self.is_repeating:
                self._steps[rule](self, turn, state, note)
        if state.phase == "synchronisation" and state.following is not None and not self.is_repeating:
            for promise in (message for message in _sent(turn) if isinstance(message, zab.AckEpoch)):
                self._tell_promise(turn, state, promise)

    def _is_under_way(self, kind: type[Record]) -> bool:
        packets = (packet for packet in self.trail.world.agenda.packets() if packet.service == self.trail.service)
        return any(
            isinstance(carried(packet.message), kind) and self.trail.is_working(packet.target) for packet in packets
        )

    # ------------------------------------------------------------ losing a leader

    def _tell_start(self, turn: Turn, state: State) -> None:
        history = _history(state.last_logged)
        votes = state.votes

        def sentence(nodes: Sequence[str]) -> str:
            whom = "each" if nodes[1:] else "it"
            action = "votes for itself" if votes else "asks for one, as an observer"
            return (
                f"{they(nodes, 'starts', 'start', 5)} with {history} and no leader, so {whom} {action} (Notification)."
            )

        self.merge(turn, (Started, history, votes), sentence)

    def _tell_leaving(self, turn: Turn, state: State, note: Note) -> None:
        leader = values(note)["leader"]
        reason = values(note)["reason"]
        votes = state.votes
        is_leader = leader == turn.node

        def sentence(nodes: Sequence[str]) -> str:
            if reason.rule == rules.LEADER_SILENT:
                cause = f"{they(nodes, 'hears', 'hear', 5)} nothing from {leader} for too long"
            elif reason.rule == rules.LEADER_LOST:
                cause = f"{they(nodes, 'has', 'have', 5)} lost the connection to {leader}"
            elif reason.rule == rules.NO_QUORUM:
                cause = f"{leader} no longer has a quorum of followers, and steps down"
            elif is_leader:
                cause = f"{leader} steps down: {_clause(reason, nodes)}"
            else:
                cause = f"{they(nodes, 'leaves', 'leave', 5)} {leader}: {_clause(reason, nodes)}"
            action = "votes for itself as the next leader" if votes else "asks for the next leader"
            return f"{cause}, so {'each' if nodes[1:] else 'it'} {action} (Notification)."

        def awaits() -> bool:
            """The others notice within a few milliseconds, since the leader pings all at once."""
            others = (name for name, server in self.working().items() if server.leader == leader != name)
            return not is_leader and any(not self.trail.can_talk(name, leader) for name in others)

        subject = (leader, reason.rule if reason.rule == rules.LEADER_LOST else reason, votes, self.attempts)
        self.merge(turn, subject, sentence, awaits=awaits, tone="waiting", rule=note.rule)

    def _tell_dropped(self, turn: Turn, state: State, note: Note) -> None:
        def sentence(nodes: Sequence[str]) -> str:
            them = "them" if nodes[1:] else "it"
            return f"{turn.node} has heard nothing from {listed(nodes)} for too long, so it disconnects {them}."

        self.merge(turn, (note.rule, turn.node), sentence, actor=values(note)["follower"], rule=note.rule)

    # ------------------------------------------------------------ Fast Leader Election

    def _tell_vote(self, turn: Turn, state: State, note: Note) -> None:
        """A vote is left out if a better one is about to replace it."""
        facts = values(note)
        best = zab.Vote(facts["candidate"], facts["epoch"], facts["zxid"])
        reason = _why_better(best, _own(state))
        subject = (best, reason, self.attempts)  # Without the round, since rounds can fail for ever.
        rivals = [self.working()[name] for name in self.within_reach(turn.node, state.voters)]
        looking = [rival for rival in rivals if rival.role == "looking" or not self._has_leader(rival)]
        if best.leader == turn.node or any(is_better(_own(rival), best, state.voters) for rival in looking):
            return
        if (winner := self.working().get(best.leader)) is not None and winner.role == "leading":
            return  # It has won without this vote.

        def sentence(nodes: Sequence[str]) -> str:
            change = they(nodes, "changes its vote", "change their votes", 5)
            return f"Election: {change} to {best.leader} (Notification), because {reason}."

        def awaits() -> bool:
            others = (server for server in looking if server.role == "looking" and server.vote != best)
            return any(self.trail.can_talk(server.name, best.leader) for server in others)

        self.merge(turn, subject, sentence, awaits=awaits, rule=note.rule)

    def _has_leader(self, state: State) -> bool:
        return state.leader is not None and self.trail.can_talk(state.name, state.leader)

    def _tell_elected(self, turn: Turn, state: State, note: Note) -> None:
        name = turn.node
        electing = state.electing
        backers = {voter for voter, vote in electing.received.items() if vote.leader == name}
        backers |= {
            voter
            for voter, notification in electing.settled.items()
            if notification.vote and notification.vote.leader == name
        }
        votes = f"{name} has the votes of {listed(sorted(backers), 5)}, a quorum"
        waited = ", and no better vote has come" if type(turn.event) is TimerFired else ""
        text = f"{votes}{waited}, so it is elected, but may not serve yet."
        self.merge(turn, (note.words, state.leaderships, name), lambda _: text, rule=note.rule)

    def _tell_follow(self, turn: Turn, state: State, note: Note) -> None:
        """Servers that elect a leader together are told with its first step."""
        name = values(note)["leader"]
        leader = self.working().get(name)
        self._latecomers.discard(turn.node)
        if leader is not None and leader.phase != "broadcast":
            return
        if leader is not None:
            self._latecomers.add(turn.node)
        is_told = type(turn.event) is Received

        def sentence(nodes: Sequence[str]) -> str:
            news = f"that a quorum has elected {name}" if is_told else f"no better vote than the quorum's for {name}"
            joins = "they connect" if nodes[1:] else "it connects"
            return f"{they(nodes, 'hears', 'hear')} {news}, so {joins} to {name} as a follower (FOLLOWERINFO)."

        self.merge(turn, (note.rule, name, is_told, self.attempts), sentence, rule=note.rule)

    # ------------------------------------------------------------ discovery

    def _tell_new_epoch(self, turn: Turn, state: State, note: Note) -> None:
        epoch = values(note)["epoch"]
        reports = f"a quorum has reported no epoch above {epoch - 1} (FOLLOWERINFO)"
        text = f"Discovery: {reports}, so {turn.node} proposes epoch {epoch} (NEWEPOCH)."
        self.merge(turn, (note.words, turn.node), lambda _: text, rule=note.rule)

    def _tell_promise(self, turn: Turn, state: State, promise: zab.AckEpoch) -> None:
        epoch = state.accepted_epoch
        leader = self.working().get(state.leader or "")
        if not promise.counts or (leader is not None and leader.phase != "discovery"):
            return  # The leader does not wait for this one.

        def sentence(nodes: Sequence[str]) -> str:
            reports = "and report where their histories end" if nodes[1:] else "and reports where its history ends"
            return f"{they(nodes, 'promises', 'promise', 5)} to follow no epoch below {epoch}, {reports} (ACKEPOCH)."

        self.merge(turn, (zab.AckEpoch, epoch), sentence, awaits=lambda: self._is_under_way(zab.LeaderInfo))

    # ------------------------------------------------------------ synchronisation

    def _tell_diff(self, turn: Turn, state: State, note: Note) -> None:
        leader = turn.node
        epoch = state.current_epoch
        follower = values(note)["follower"]
        subject = (zab.Diff, epoch, follower in self._latecomers)
        if self.trail.has_told(subject) and follower not in self._latecomers:
            return  # It gets what the others of its election have got.
        if any(values(sync_note)["follower"] == follower for sync_note in notes(turn, rules.SNAP, rules.TRUNC)):
            return  # That step names the DIFF.
        missing = self._missing
        missing[epoch, follower] = values(note)["count"]

        def sentence(nodes: Sequence[str]) -> str:
            lacking = [name for name in nodes if missing[epoch, name]]
            counts = {missing[epoch, name] for name in lacking}
            if not lacking:
                lack = f"{they(nodes, 'already has', 'already have', 5)} all"
                sent = "an empty DIFF"
            else:
                amount = counted(max(counts), "transaction")
                lack = f"{they(lacking, 'lacks', 'lack', 5)} {'up to ' if len(counts) > 1 else ''}{amount}"
                sent = f"{'them' if max(counts) > 1 else 'it'} in a DIFF"
            return f"Synchronisation: {lack} of {leader}'s history, so {leader} sends {sent}, and then NEWLEADER."

        def awaits() -> bool:
            return state.phase == "synchronisation" and self._is_under_way(zab.AckEpoch)

        self.merge(turn, subject, sentence, actor=follower, awaits=awaits, rule=note.rule)

    def _tell_trunc(self, turn: Turn, state: State, note: Note) -> None:
        facts = values(note)
        leader = turn.node
        theirs = zxid_words(facts["theirs"])
        common = facts["zxid"]
        self._latecomers.add(facts["follower"])

        def sentence(nodes: Sequence[str]) -> str:
            reason = f"{they(nodes, 'has', 'have')} transaction {theirs}, which is not in {leader}'s history"
            what = "everything" if common == ZERO else f"everything after {zxid_words(common)}"
            them = "them" if nodes[1:] else "it"
            return f"{reason}, so {leader} tells {them} to drop {what} (TRUNC), before DIFF and NEWLEADER."

        self.merge(turn, (zab.Trunc, leader, theirs), sentence, actor=facts["follower"], rule=note.rule)

    def _tell_snap(self, turn: Turn, state: State, note: Note) -> None:
        facts = values(note)
        leader = turn.node
        follower = facts["follower"]
        self._latecomers.add(follower)
        reason = f"{leader}'s log no longer reaches back to the end of {follower}'s history"
        if state.leading is not None and (promise := state.leading.learners[follower].epoch) and promise.whole:
            reason = f"{follower} could not truncate its log"
        tree = f"its whole tree as of {zxid_words(facts['zxid'])}"
        text = f"{reason}, so {leader} sends {tree} (SNAP), before DIFF and NEWLEADER."
        self.merge(turn, (zab.Snap, state.current_epoch), lambda _: text, actor=follower, rule=note.rule)

    def _tell_established(self, turn: Turn, state: State, note: Note) -> None:
        name = turn.node
        epoch = values(note)["epoch"]
        zxid = values(note)["zxid"]
        assert state.leading is not None, "It has just begun to lead."
        quorum = listed(sorted(state.leading.voters_acked(name, state.voters)), 5)
        commits = "" if zxid == ZERO else f" commits all up to {zxid_words(zxid)}, and"
        text = f"NEWLEADER is on the disks of {quorum}, a quorum, so {name}{commits} leads epoch {epoch} (UPTODATE)."
        self.merge(turn, (note.words, name), lambda _: text, tone="good", rule=note.rule)

    def _tell_in_sync(self, turn: Turn, state: State, note: Note) -> None:
        if turn.node not in self._latecomers:
            return
        self._latecomers.discard(turn.node)
        leader = values(note)["leader"]

        def sentence(nodes: Sequence[str]) -> str:
            serves = "they get UPTODATE, and serve" if nodes[1:] else "it gets UPTODATE, and serves"
            return f"{they(nodes, 'has', 'have')} acknowledged {leader}'s history, so {serves} clients."

        def awaits() -> bool:
            return self._is_under_way(zab.UpToDate)

        self.merge(turn, (zab.UpToDate, state.current_epoch), sentence, awaits=awaits, tone="good", rule=note.rule)

    _steps: ClassVar[dict[Rule | None, Callable[[ZabSteps, Turn, State, Note], None]]] = {
        rules.STOP_FOLLOWING: _tell_leaving, rules.STEP_DOWN: _tell_leaving, rules.LEARNER_SILENT: _tell_dropped,
        rules.VOTE: _tell_vote, rules.ELECTED: _tell_elected, rules.FOLLOW: _tell_follow,
        rules.NEW_EPOCH: _tell_new_epoch, rules.DIFF: _tell_diff, rules.EMPTY_DIFF: _tell_diff,
        rules.TRUNC: _tell_trunc, rules.SNAP: _tell_snap, rules.ESTABLISHED: _tell_established,
        rules.IN_SYNC: _tell_in_sync,
    }  # fmt: skip

    # ------------------------------------------------------------ for the picture

    def carried(self, source: str, target: str, message: Record) -> str | None:
        """Servers that are cut off vote for ever, so their messages are not among the walk's."""
        payload = carried(message)
        if payload is None or type(payload) not in NAMES or self.is_repeating:
            return None
        if not self.trail.can_talk(source, target):
            return None
        if isinstance(payload, zab.Notification) and payload.vote is not None:
            return f"{'vote' if payload.role == 'looking' else 'leader'} {payload.vote.leader}"
        return NAMES[type(payload)]

    def remarks(self) -> Sequence[Remark]:
        """The histories by which servers are compared, and which synchronisation makes equal."""
        servers = (server for server in self.working().values() if server.phase in ("discovery", "synchronisation"))
        return [Remark(server.name, f"ends at {zxid_words(server.last_logged)}") for server in servers]


def _sent(turn: Turn) -> Iterator[Record | None]:
    return (carried(effect.message) for effect in turn.effects if type(effect) is Send)


def _own(state: State) -> zab.Vote:
    """The server's vote for itself."""
    return zab.Vote(state.name, state.current_epoch, state.last_logged)


def _history(last: Zxid) -> str:
    return "an empty history" if last == ZERO else f"a history up to {zxid_words(last)}"


def _clause(reason: Words, nodes: Sequence[str]) -> str:
    """The algorithm's reason, with its zxids as the picture writes them."""
    short = {name: zxid_words(value) if isinstance(value, Zxid) else value for name, value in reason.values.items()}
    return Words(reason.rule, short).sentence(listed(nodes), len(nodes) > 1)


def _why_better(best: zab.Vote, own: zab.Vote) -> str:
    """What decides between a candidate and the voter itself: epoch, zxid or number."""
    if best.current_epoch > own.current_epoch:
        return f"{best.leader} has synchronised in a later epoch, {best.current_epoch}"
    if best.zxid > own.zxid:
        return f"{best.leader} has a newer history, up to {zxid_words(best.zxid)}"
    return "the histories are equally new, and the higher number wins a tie"
