"""A client of the keeper: which rule takes which event.

On disk is only the cell `life`. The timers are `connect`, `retry` and `ping` (the session), `deadline N`, `wait N` and
`resource N` (command number N), and the two of the channel.
"""

from __future__ import annotations

from algorithms.channels.channels import Broken, Happened
from algorithms.channels.segment import Segment
from algorithms.keeper import rules
from algorithms.keeper.client import commands, session
from algorithms.keeper.client.state import Client
from algorithms.keeper.client_settings import KeeperClientSettings
from algorithms.keeper.messages import ConnectResponse, Gone, Pong, Reply, ResourceResponse, WatchEvent
from algorithms.keeper.view import KeeperClientView
from algorithms.lives import Life, next_life
from algorithms.machine import Asked, Effect, Event, Received, Record, Save, Saved, TimerFired

GONE = {
    "quorum": rules.SERVER_WITHOUT_QUORUM,
    "quorum is back": rules.QUORUM_IS_BACK,
    "it shuts down": rules.SERVER_SHUTS_DOWN,
    "moved": rules.MOVED_AWAY,
}
"""The clause for each reason that a server gives in `Gone`."""


class KeeperClient:
    """The keeper's service on a client node. `resource_node` has the resources that its locks protect."""

    def __init__(
        self, name: str, servers: tuple[str, ...], settings: KeeperClientSettings, resource_node: str = ""
    ) -> None:
        ordered = _in_order(name, servers, settings.server)
        self.state = Client(name, ordered, settings, resource_node or servers[0])

    def handle(self, event: Event, now: int) -> list[Effect]:
        """One turn at local time `now` (us). The first event of a life is `Started`."""
        effects: list[Effect] = []
        client = self.state
        client.now = now
        client.effects = effects
        client.channels.begin_turn(now, effects)
        if type(event) is Received:
            self._receive(event.source, event.message)
        elif type(event) is TimerFired:
            self._on_timer(event.name)
        elif type(event) is Asked:
            commands.begin(client, event.request_id, event.command)
        else:
            self._start(event.saved)
        session.flush(client)
        return effects

    def _receive(self, source: str, message: Record) -> None:
        if type(message) is Segment:
            for event in self.state.channels.receive(source, message):
                self._happened(event)
        else:
            assert type(message) is ResourceResponse, f"{source} sent a keeper's client {message}"
            commands.resource_replied(self.state, message)

    def _start(self, saved: Saved) -> None:
        client = self.state
        client.life = next_life(saved, client.now)
        client.effects.append(Save("life", Life(client.life)))
        client.channels.start(client.life)
        if client.settings.connect_on_demand:
            client.status = "closed"  # The next command opens a session.
        else:
            session.connect(client)

    def _happened(self, what: Happened) -> None:
        """Something has arrived on a channel, or it has ended; former connections do not matter."""
        client = self.state
        if type(what) is not Broken and client.probes.get(what.peer) == what.connection:
            session.probe_answered(client, what.peer, what.payload)
            return
        if what.peer != client.server or what.connection != client.connection:
            return
        if type(what) is Broken:
            session.try_another(client, what.why)
            return
        client.heard_at = client.now
        self.from_server(what.payload)

    def from_server(self, message: Record) -> None:
        """Which rule takes which message of the server."""
        client = self.state
        match message:
            case Reply():
                client.see(message.zxid)
                pending = client.requests.answered(message.xid)
                if client.has_lost_change and client.status == "connected":
                    client.has_lost_change = not isinstance(pending.operation, session.CHANGES)
                client.watches.learn(pending.operation, message)
                if not pending.over:
                    pending.asker.replied(pending.operation, message)
            case WatchEvent():
                session.watch_fired(client, message)
            case Pong(zxid):
                client.see_pong(zxid)
            case ConnectResponse():
                session.connected(client, message)
            case Gone("expired"):
                session.expire(client)
            case Gone(why):
                rule = GONE.get(why, rules.SERVER_SAYS)
                session.try_another(client, rule.words(server=client.server, answer=why))
            case _:
                raise AssertionError(f"{client.server} sent a keeper's client {message}")

    def _on_timer(self, timer: str) -> None:
        client = self.state
        if client.channels.owns(timer):
            for event in client.channels.on_timer(timer):
                self._happened(event)
        elif timer == "ping":
            session.ping(client)
        elif timer == "retry":
            session.connect(client)
        elif timer == "connect":
            if not client.is_up:
                session.try_another(client, rules.NO_ANSWER.words())
        else:
            commands.on_timer(client, timer)

    def view(self) -> KeeperClientView:
        """Where it is connected, what it waits for, what it holds."""
        client = self.state
        return KeeperClientView(
            client.name, client.status, client.session_id, client.server, client.timeout, client.last_zxid,
            client.heard_at, len(client.requests), client.watches.words(),
            tuple(recipe.view() for recipe in client.recipes.values()), client.notifications,
            client.done, client.failed, client.unknown,
        )  # fmt: skip


def _in_order(name: str, servers: tuple[str, ...], first: str) -> tuple[str, ...]:
    """The servers in the order in which the client tries them. Each client starts with another one, to spread them."""
    digits = "".join(letter for letter in name if letter.isdigit())
    place = servers.index(first) if first in servers else (int(digits or "1") - 1) % len(servers)
    return servers[place:] + servers[:place]
