"""A server of the keeper: which rule takes which event.

Zab replicates the transactions (cells and journal `zab ...`); the tree is made of what it delivers. Clients connect
through channels of their own. Also on disk are the cells `life` and `resource ...`.

Checks may read at any time, and cheaply: `state.tree` (`last_zxid`, `digest`, `sessions`, `ephemerals`),
`state.zab.state`, `state.by_session`, `state.watches`, `state.resources.held`.

The timers are Zab's, the two of the clients' channels, and `keeper touch`, `keeper expire`, `keeper clean`.
"""

from __future__ import annotations

from algorithms.channels.channels import LIVES
from algorithms.channels.segment import Segment
from algorithms.keeper import connections, delivery, leader, requests, rules
from algorithms.keeper.forwarding import MovedAway, Revalidated, Synced, Touched
from algorithms.keeper.messages import ReadResource, WriteResource
from algorithms.keeper.settings import KeeperSettings
from algorithms.keeper.state import State
from algorithms.keeper.tree.data_tree import Contents
from algorithms.keeper.txns import Txn
from algorithms.keeper.view import KeeperView, view_of
from algorithms.keeper.zab.application import Application
from algorithms.keeper.zab.election import end_role
from algorithms.keeper.zxid import Zxid
from algorithms.lives import Life, next_life
from algorithms.machine import (
    Answer,
    Effect,
    Event,
    Failed,
    Ok,
    Received,
    Record,
    Save,
    Saved,
    Send,
    Started,
    Terminate,
    TimerFired,
    WallClock,
)


class Server(Application):
    """The application that Zab replicates: a tree, and the clients of this server."""

    state: State

    def deliver(self, zxid: Zxid, txn: Record) -> None:
        assert isinstance(txn, Txn), f"the keeper's log holds {txn}"
        delivery.deliver(self.state, zxid, txn)

    def snapshot(self) -> Record:
        return self.state.tree.contents()

    def restore(self, zxid: Zxid, contents: Record | None) -> None:
        assert contents is None or isinstance(contents, Contents), f"the keeper's snapshot holds {contents}"
        self._dismiss_read_only()
        self.state.tree.restore(contents)

    def established(self) -> None:
        self._dismiss_read_only()
        leader.begin(self.state)

    def following(self, leader: str) -> None:
        self._dismiss_read_only()

    def lost(self) -> None:
        state = self.state
        state.leadership = None
        state.looking_since = state.now
        state.touched.clear()
        for connection in tuple(state.connections.values()):
            state.dismiss(connection, "quorum")
        assert state.in_flight == 0, f"{state.name} has {state.in_flight} requests under way without a connection"

    def heard(self, source: str, message: Record) -> None:
        state = self.state
        if type(message) is Revalidated or type(message) is MovedAway or type(message) is Synced:
            connections.from_leader(state, message)
        elif state.leadership is not None:
            leader.from_server(state, state.leadership, source, message)

    def _dismiss_read_only(self) -> None:
        """There is a quorum again, so read-only clients can have full sessions."""
        for connection in tuple(self.state.connections.values()):
            if connection.read_only:
                self.state.dismiss(connection, "quorum is back")


class KeeperMachine(WallClock):
    """One server of `ensemble`."""

    hands_over = True

    def __init__(self, name: str, ensemble: tuple[str, ...], settings: KeeperSettings) -> None:
        server = Server()
        self.state = server.state = State(name, ensemble, settings, server)

    def handle(self, event: Event, now: int) -> list[Effect]:
        """One turn at local time `now` (us). The first event of a life is `Started`."""
        effects: list[Effect] = []
        state = self.state
        if state.has_stopped:
            return effects  # Its last messages are waiting for the disk.
        state.now = now
        state.clock = now + self.wall_offset
        state.effects = effects
        if now < state.looking_since:  # The clock was set back.
            state.looking_since = now
        state.zab.begin_turn(now, effects)
        state.channels.begin_turn(now, effects)
        if type(event) is Received:
            self._receive(event.source, event.message)
        elif type(event) is TimerFired:
            self._on_timer(event.name)
        elif type(event) is Started:
            self._start(event.saved)
        elif type(event.command) is Terminate:
            self._shut_down(event.request_id)
        else:
            effects.append(Answer(event.request_id, Failed("a keeper takes requests as messages")))
        if state.late:
            requests.take_late(state)
        return effects

    def _start(self, saved: Saved) -> None:
        state = self.state
        life = next_life(saved, state.now)
        state.effects.append(Save("life", Life(life)))
        state.channels.start(life)
        state.attempts = life * LIVES
        state.looking_since = state.now
        state.resources.restore(saved)
        state.zab.start(saved)

    def _shut_down(self, request_id: int) -> None:
        """Zab cannot name a successor. But peers and clients whose connections are closed wait for no timeout."""
        state = self.state
        state.has_stopped = True
        state.explain(rules.SHUT_DOWN)
        for connection in tuple(state.connections.values()):
            state.dismiss(connection, "it shuts down")
        end_role(state.zab.state)
        state.effects.append(Answer(request_id, Ok()))

    def reset_connections_at_exit(self) -> list[Send]:
        """See `HasConnections`. A follower that reads the end of its connection looks for a leader at once
        (Follower.followLeader)."""
        effects: list[Effect] = []
        if self.state.settings.kill_resets_connections:
            for channels in (self.state.zab.state.channels, self.state.channels):
                channels.begin_turn(self.state.now, effects)
                channels.close_all()
        return [effect for effect in effects if type(effect) is Send]

    def _receive(self, source: str, message: Record) -> None:
        state = self.state
        if type(message) is Segment:
            for event in state.channels.receive(source, message):
                connections.happened(state, event)
        elif type(message) is WriteResource:
            state.effects += state.resources.write(source, message)
        elif type(message) is ReadResource:
            state.effects += state.resources.read(source, message)
        else:
            known = state.zab.receive(source, message)
            assert known, f"{source} sent a keeper {message}"

    def _on_timer(self, timer: str) -> None:
        state = self.state
        if state.zab.owns(timer):
            state.zab.on_timer(timer)
        elif state.channels.owns(timer):
            for event in state.channels.on_timer(timer):
                connections.happened(state, event)
        elif timer == "keeper touch":
            self._report_touched()
        elif timer == "keeper expire":
            leader.expire_sessions(state)
        else:
            assert timer == "keeper clean", f"a keeper has no timer {timer}"
            leader.remove_unused(state)

    def _report_touched(self) -> None:
        """Tell the leader which sessions were heard here."""
        touched = tuple(self.state.touched)
        self.state.touched.clear()
        if touched:
            self.state.zab.send_to_leader(Touched(touched))

    def view(self) -> KeeperView:
        """What a screen or a check may want to see of this server."""
        return view_of(self.state)
