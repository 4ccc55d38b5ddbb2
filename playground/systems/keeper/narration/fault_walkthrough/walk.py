"""How a keeper reacts to a fault, step by step: Zab finds a leader, and the leader ends silent sessions."""

from collections.abc import Sequence

from algorithms.keeper import rules
from algorithms.keeper.client.machine import KeeperClient
from algorithms.keeper.machine import KeeperMachine
from algorithms.keeper.messages import WatchEvent
from algorithms.keeper.zab.state import State
from algorithms.machine import Note, Record
from nodes.observation import Turn
from playground.system_api import LONGEST_NAME, Trail, notes, shown, values
from playground.systems.keeper.lookup import carried
from playground.systems.keeper.narration.fault_walkthrough.zab import ZabSteps
from playground.systems.replicated import why_no_leader
from playground.text import listed, they


class KeeperReaction(ZabSteps):
    """Adds the end of sessions to Zab's steps, and says when all is over."""

    def __init__(self, trail: Trail) -> None:
        super().__init__(trail)
        self._closing: dict[int, tuple[str, tuple[str, ...]]] = {}
        """The client and the ephemeral znodes of each session whose end is proposed, and not committed yet."""
        self._ended: dict[int, tuple[str, ...]] = {}
        """The ephemeral znodes of each session whose end was committed since the last action."""

    def notice_action(self) -> None:
        super().notice_action()
        self._ended = {}

    def take(self, turn: Turn) -> None:
        machine = self.trail.machine(turn.node)
        if isinstance(machine, KeeperMachine):
            self.take_server(turn, machine.state.zab.state)
            if machine.state.zab.leads:
                self._take_leader(turn, machine)
            return
        for note in notes(turn, rules.WATCH_EVENT):
            if self._was_ephemeral(values(note)["path"]):
                self.merge_note(turn, note)
        if any(notes(turn, rules.CLIENT_EXPIRED)):
            text = f"{turn.node} reaches a server again, and only now learns that its session has expired."
            rule = rules.CLIENT_EXPIRED.id
            self.merge(turn, rule, lambda _: text, tone="waiting", rule=rule)

    # ------------------------------------------------------------ sessions

    def _take_leader(self, turn: Turn, leader: KeeperMachine) -> None:
        tree = leader.state.tree
        for note in notes(turn, rules.SESSION_EXPIRED):
            self._tell_expiry(turn, note, tree.paths_of(values(note)["session"]))
        for session in [session_id for session_id in self._closing if session_id not in tree.sessions]:
            client, paths = self._closing.pop(session)
            self._ended[session] = paths
            text = f"A quorum has logged the end of {client}'s session, so {turn.node} commits it{_deletion(paths)}."
            self.trail.tell(text, turn.node, client)

    def _tell_expiry(self, turn: Turn, note: Note, paths: tuple[str, ...]) -> None:
        """A client on a bad link can lose one session after another. The first is told."""
        client = values(note)["client"]
        if client in self.actors(note.rule):
            return
        self._closing[values(note)["session"]] = client, paths

        def sentence(nodes: Sequence[str]) -> str:
            sessions = "their sessions" if nodes[1:] else "its session"
            silence = f"{turn.node} has not heard from {listed(nodes)} for a session timeout"
            return f"{silence}, so it proposes a transaction that ends {sessions}."

        self.merge(turn, note.rule, sentence, actor=client, tone="waiting", rule=note.rule)

    def _was_ephemeral(self, path: str) -> bool:
        return any(path in paths for paths in self._ended.values())

    def carried(self, source: str, target: str, message: Record) -> str | None:
        payload = carried(message)
        if isinstance(payload, WatchEvent) and self._was_ephemeral(payload.path):
            return "watch" if self.trail.can_talk(source, target) else None
        return super().carried(source, target, message)

    def _silent_clients(self, leader: State) -> list[str]:
        """The clients of the sessions that nothing keeps alive."""
        trail = self.trail
        servers = self._reach(leader)
        found = []
        for number, session in trail.machine(leader.name).state.tree.sessions.items():
            client = trail.machine(session.client) if session.client in trail.world.nodes else None
            is_replaced = isinstance(client, KeeperClient) and client.state.session_id not in (0, number)
            if is_replaced or not self.within_reach(session.client, servers):
                found.append(session.client)
        return list(dict.fromkeys(found))

    # ------------------------------------------------------------ how things stand

    def _reach(self, state: State) -> list[str]:
        """The voters and observers with which this server can exchange messages."""
        return self.within_reach(state.name, (*state.voters, *state.observers))

    def _leader(self) -> State | None:
        """The leader of the latest established epoch, among those that reach a quorum."""
        leading = (
            server for server in self.working().values() if server.leading is not None and server.phase == "broadcast"
        )
        able = (server for server in leading if server.is_quorum(self._reach(server)))
        return max(able, key=lambda server: server.current_epoch, default=None)

    def _able_to_win(self) -> list[State]:
        return [server for server in self.working().values() if server.votes and server.is_quorum(self._reach(server))]

    def is_stuck(self) -> bool:
        return all(server.role == "looking" for server in self.working().values()) and not self._able_to_win()

    def unfinished(self) -> str:
        servers = self.working()
        leader = self._leader()
        if leader is None:
            return self._why_no_leader([server for server in servers.values() if server.votes])
        name = leader.name
        reached = self._reach(leader)
        for server in (peer for peer in servers.values() if peer.name not in reached and peer.role != "looking"):
            belief = "leads" if server.leader == server.name else f"follows {server.leader}"
            return f"{server.name} is cut off from the leader {name}, and still thinks that it {belief}."
        if behind := [node for node in reached if not _is_in_sync(servers[node], leader)]:
            return f"{they(behind, 'has', 'have')} not synchronised with the leader {name} yet."
        if late := [node for node in reached if self._ended.keys() & self.trail.machine(node).state.tree.sessions]:
            return f"{they(late, 'has', 'have')} not applied the end of the session yet."
        if silent := self._silent_clients(leader):
            sessions = "sessions" if silent[1:] else "session"
            return f"{name} keeps the silent {sessions} of {listed(silent)} until the session timeout has passed."
        return ""

    def _why_no_leader(self, voters: Sequence[State]) -> str:
        if not voters:
            return "No voter is running, so there can be no leader."
        if self._able_to_win():
            return "No leader has synchronised a quorum yet, so no write can be committed."
        reached = max(len(self.within_reach(voter.name, voter.voters)) for voter in voters)
        return why_no_leader(reached, voters[0].voters, "voters", len(voters[0].voters) // 2 + 1)

    def conclusion(self) -> str:
        leader = self._leader()
        if leader is None or (self._ended and not self.attempts):
            return ""
        reached = self._reach(leader)
        leads = f"{leader.name} leads epoch {leader.current_epoch}"
        if missing := [voter for voter in leader.voters if voter not in reached]:
            count = f"{len(leader.voters) - len(missing)} of the {len(leader.voters)} voters"
            return f"{leads}: without {listed(missing)} it has {count}, which is a quorum."
        return f"{leads}, and all voters are in sync with it."


def _is_in_sync(server: State, leader: State) -> bool:
    """A server that was paused may still follow this leader in an earlier epoch."""
    return (server.leader, server.phase, server.current_epoch) == (leader.name, "broadcast", leader.current_epoch)


def _deletion(paths: Sequence[str]) -> str:
    """What goes with a session. Recipes give their znodes long names, so these are told by their parent."""
    if not paths:
        return ""
    if paths[1:]:
        return f", which deletes its {len(paths)} ephemeral znodes"
    parent = paths[0].rpartition("/")[0] or "/"
    name = shown(paths[0]) if len(paths[0]) <= LONGEST_NAME else f"znode under {shown(parent)}"
    return f", which deletes its ephemeral {name}"
