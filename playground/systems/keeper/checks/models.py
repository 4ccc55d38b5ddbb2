"""Small worlds of the lock recipe for exhaustive search.

The recipe, the client's requests and watches, and the resource are the real ones. The servers are one machine that does
what they promise together: one order of all requests, ephemeral znodes, and watches. Their own protocol has too many
states, and sessions end by a clock.
"""

from collections.abc import Hashable
from functools import partial
from typing import Any

from msgspec.structs import replace

from algorithms.keeper.client import commands, session
from algorithms.keeper.client.machine import KeeperClient
from algorithms.keeper.client_settings import KeeperClientSettings
from algorithms.keeper.commands import Create, Delete, GetChildren, GetData, GetStat, Guarded, Lock, Unlock
from algorithms.keeper.errors import Error
from algorithms.keeper.messages import (
    ChildrenAre,
    ClientRequest,
    Created,
    DataIs,
    EventType,
    Gone,
    Nothing,
    Reply,
    ResourceResponse,
    Result,
    Stat,
    StatIs,
    WatchEvent,
    WriteResource,
)
from algorithms.keeper.resource import Resources
from algorithms.keeper.settings import KeeperSettings
from algorithms.keeper.tree.paths import name_of, number_of
from algorithms.keeper.zxid import ZERO, Zxid
from algorithms.machine import Answer, Effect, Event, Machine, Ok, Received, Record, Send, SetTimer, Started, TimerFired
from playground.experiments.model_checking import Directions, Model, Situation, fingerprint_of
from playground.model import Spec, service_of

SERVER = "n1"
LOCK = "/lock"
LEDGER = "ledger"
EXPIRE = "expire"
"""The server's timer for each client at which its session ends."""
DISCONNECT = "disconnect"
"""The server's timer for each client at which the reply to its next change is lost."""
SETTINGS = KeeperClientSettings(checks_before_guarded_write=False)
IGNORED = "client", "channels", "notifications", "done", "failed", "has_lost_change"
"""The fields that do not tell two states apart. The last one matters only with a deposed leader."""


def session_of(client: str) -> int:
    """Each client has one session."""
    return int(client[1:])


class Server:
    """The lock's directory, and the resource that it protects."""

    def __init__(self, clients: tuple[str, ...], fencing: bool) -> None:
        self.alive = dict.fromkeys(clients, True)
        """The clients with a session, and whether their connection will survive the next change."""
        self.owners: dict[str, str] = {}
        """By path, in the order of creation."""
        self.created = 0
        self.watches: set[tuple[str, str]] = set()
        self.resources = Resources(fencing)
        self.effects: list[Effect] = []

    def handle(self, event: Event, now: int) -> list[Effect]:
        self.effects = []
        match event:
            case Started():
                return [SetTimer(f"{what} {client}", 0, 0) for what in (EXPIRE, DISCONNECT) for client in self.alive]
            case Received(client, WriteResource() as write):
                return self.resources.write(client, write)
            case Received(client, ClientRequest(xid, operation)) if client in self.alive:
                self._answer(client, xid, operation)
            case TimerFired(name):
                self._fail(*name.split())
        return self.effects

    def _answer(self, client: str, xid: int, operation: Record) -> None:
        result = self._do(client, operation)
        answer: Record = Reply(xid, ZERO, Error.NONODE) if result is None else Reply(xid, ZERO, result=result)
        if isinstance(operation, Create | Delete) and not self.alive[client]:
            self.alive[client] = True
            answer = Gone("moved")
        self.effects.append(Send(client, answer))

    def _do(self, client: str, operation: Record) -> Result | None:
        """None if there is no such znode."""
        match operation:
            case Create(prefix):
                path = f"{prefix}{self.created:010}"
                self.owners[path] = client
                self.created = self.created + 1
                return Created(path, self._stat(path))
            case GetChildren():
                return ChildrenAre(tuple(sorted(map(name_of, self.owners))), self._stat(LOCK))
            case GetData(path) | GetStat(path) | Delete(path) if path not in self.owners:
                return None
            case GetData(path, watch):
                self.watches |= {(path, client)} if watch else set()
                return DataIs(self.owners[path], self._stat(path))
            case GetStat(path):
                return StatIs(self._stat(path))
            case Delete(path):
                self._delete(path)
        return Nothing()

    def _stat(self, path: str) -> Stat:
        owner, number = (0, 0) if path == LOCK else (session_of(self.owners[path]), number_of(name_of(path)) + 1)
        return Stat(Zxid(0, number), ZERO, ZERO, 0, 0, 0, 0, 0, owner, 0, 0)

    def _delete(self, path: str) -> None:
        del self.owners[path]
        event = WatchEvent(EventType.NODE_DELETED, path, ZERO)
        self.effects += [Send(client, event) for client in self.alive if (path, client) in self.watches]
        self.watches = {watch for watch in self.watches if watch[0] != path}

    def _fail(self, what: str, client: str) -> None:
        if client in self.alive and what == DISCONNECT:
            self.alive[client] = False
        elif client in self.alive:
            del self.alive[client]
            self.effects.append(Send(client, Gone("expired")))
            for path in [path for path, owner in self.owners.items() if owner == client]:
                self._delete(path)

    def view(self) -> Record:
        """Nothing shows it."""
        return Nothing()


class Contender:
    """A client that takes the lock, writes under it and releases it. It stops when one of these fails."""

    def __init__(self, name: str, guid: bool) -> None:
        self.keeper = KeeperClient(name, (SERVER,), SETTINGS)
        self.program: list[Record] = [Lock(LOCK, guid=guid), Guarded(LOCK, LEDGER, name), Unlock(LOCK)]

    def handle(self, event: Event, now: int) -> list[Effect]:
        """As `KeeperClient`, without its channel."""
        client = self.keeper.state
        effects = client.effects = []
        match event:
            case Started():
                client.session_id = session_of(client.name)
                client.life = 1
            case Received(_, Gone("expired")):
                session.close(client)
                self.program = []
            case Received(_, Gone(why)):
                session.leave(client, why)
            case Received(_, ResourceResponse() as response):
                commands.resource_replied(client, response)
            case Received(_, message):
                self.keeper.from_server(message)
        has_succeeded = any(isinstance(effect, Answer) and isinstance(effect.result, Ok) for effect in effects)
        if self.program and (has_succeeded or isinstance(event, Started)):
            commands.begin(client, 4 - len(self.program), self.program.pop(0))
        while pending := client.requests.next(1):  # Replies come in order, so they need no numbers of their own.
            effects.append(Send(SERVER, ClientRequest(pending.xid, pending.operation)))
        return effects

    def view(self) -> Record:
        return self.keeper.view()


def fact(machine: Machine) -> Hashable:
    """Of the server, the live sessions and the tokens of accepted writes; of a client, its session and its recipe."""
    if isinstance(machine, Server):
        answers = (response for held in machine.resources.held.values() for response in held.answered)
        return tuple(machine.alive), tuple(response.token for response in answers if not response.rejected)
    assert isinstance(machine, Contender)
    client = machine.keeper.state
    return client.session_id, next((recipe.state for recipe in client.recipes.values()), "")


def broken_lock(situation: Situation) -> str:
    """Mutual exclusion, fencing, and that nobody is left waiting. A holder may be wrong until it is told so."""
    clients = dict(situation.facts)
    alive, tokens = clients.pop(SERVER)
    informed = {name: state for name, (number, state) in clients.items() if name in alive or not number}
    holders, waiting = ([name for name in informed if informed[name] == state] for state in ("held", "waiting"))
    if len(holders) > 1:
        return f"{' and '.join(holders)} both hold the lock"
    if list(tokens) != sorted(tokens):
        return f"a former lock holder overwrote the next holder's write to the {LEDGER}"
    return f"{waiting[0]} waits forever for a lock that no client holds" if waiting and not situation.messages else ""


def steps(guid: bool, node: str, event: Event) -> tuple[str, ...]:
    """The steps in a cluster. Its clients are not held up, so each command is given when the server takes it."""
    match event:
        case Received(client, ClientRequest(_, Create())):
            return f"lock {LOCK}{'' if guid else ' --no-guid'} on {client}", "wait 50ms"
        case Received(client, ClientRequest(_, Delete())):
            return f"unlock {LOCK} on {client}", "wait 50ms"
        case Received(client, WriteResource()):
            return f"heal {client} -> {SERVER}", f"guarded {LOCK} {LEDGER} {client} on {client}", "wait 50ms"
        case Received(_, Gone()):
            return f"reconnect on {node}", f"heal {SERVER} -- {node}", "wait 300ms"
        case TimerFired(name) if name.startswith(EXPIRE):
            return f"cut {SERVER} -- {name.split()[1]}", "wait 2s"
        case TimerFired(name):
            return (f"cut {SERVER} -> {name.split()[1]}",)
    return ()


def lock(title: str, count: int, fencing: bool = True, guid: bool = True, **own: Any) -> Model:
    """`count` contenders. Each of the model's `timeouts` is an expired session or a lost reply."""
    clients = tuple(f"c{number}" for number in range(1, count + 1))
    keeper = replace(service_of("keeper"), settings=KeeperSettings(fencing=fencing), client=SETTINGS)
    harm = (
        f"overwritten(keeper) > 0 or count(believers({LOCK})) > 1 or (children({LOCK}) > 0 and not believers({LOCK}))"
    )
    return Model(
        title=f"ZooKeeper's lock recipe with {title}",
        machines={
            SERVER: partial(Server, clients, fencing),
            **{client: partial(Contender, client, guid) for client in clients},
        },
        violation=broken_lock,
        fact=fact,
        watched=(Record,),
        duplicating=False,
        ordered=True,
        may_fire=lambda node, timer: node == SERVER,
        may_crash=False,
        fingerprint=partial(fingerprint_of, without=IGNORED),
        spec=partial(Spec, (SERVER,), clients, (keeper,)),
        commands=("wait 1s", f"create {LOCK}", "wait 50ms"),
        directions=Directions(partial(steps, guid), harm),
        **own,
    )


def models() -> dict[str, Model]:
    """The recipe, and what its two precautions are for."""
    return {
        "keeper-lock": lock("three clients and one expired session or lost response", 3, timeouts=1),
        "keeper-lock-without-fencing": lock(
            "two clients and a resource that ignores fencing tokens",
            2,
            fencing=False,
            fails="a client can still write after its session has expired, because nothing checks its fencing token",
        ),
        "keeper-lock-without-guid": lock(
            "one client whose znode names have no GUID",
            1,
            guid=False,
            fails="after a lost response, the client creates a second znode and waits for the first to be deleted",
        ),
    }
