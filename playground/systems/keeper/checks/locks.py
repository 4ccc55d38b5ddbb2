"""Checks locks, elections, and the fencing tokens that a resource accepts (Kleppmann 2016).

A client may believe that it holds a lock after its session has expired, so two clients may believe so at once. It is a
violation only if both sessions are alive, or if a client knows that its own is not. The resource alone can stop the
outdated client, by comparing tokens.

Whom a holder excludes follows from the command that was granted, not from what its recipe has made of it.
"""

import re
from collections import defaultdict, deque
from itertools import takewhile
from typing import NamedTuple

from algorithms.keeper.client.machine import KeeperClient
from algorithms.keeper.commands import Elect, GetChildren, Guarded, Lock
from algorithms.keeper.messages import ChildrenAre, ReadResource, Reply, ResourceResponse, WriteResource
from algorithms.keeper.recipes.lock import LockRecipe
from algorithms.keeper.resource import REMEMBERED, Held
from algorithms.keeper.tree.paths import child_of
from algorithms.keeper.zxid import Zxid, zxid_of
from algorithms.machine import Ok, Received, Record, Save, Saved, Send, Started
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.checks import Findings, sent
from playground.systems.keeper.checks.names import ELECTIONS, FENCING, GUARDED, LOCKS
from playground.systems.keeper.checks.sequence import Sequence
from playground.systems.keeper.lookup import client_of
from playground.text import format_value

CONTENDER = re.compile(r"(?:(__rlock__|__READ__)|__lock__|__WRIT__|lock-)(\d{10})$")
"""The end of a znode's name in the locks of kazoo and Curator: whether it only wants to read, and its number."""


class Holder(NamedTuple):
    """A real client that has seen no contender before its own `znode`."""

    client: str
    znode: str
    czxid: Zxid
    shared: bool


class Grant(NamedTuple):
    """What a client was told that it holds, with this token."""

    token: object
    shared: bool
    permits: int


class Accepted(NamedTuple):
    """A guarded write that the resource on `server` has accepted. `words` name it in a finding."""

    token: int
    value: str
    words: str
    server: str
    is_acknowledged: bool = False


class LockRules:
    """Checks the locks of one service's clients.

    `granted` counts granted locks, `elected` elected leaders, and `two_believers` locks that were granted while another
    client still believed that it held them.
    """

    def __init__(
        self, world: World, service: str, clients: tuple[str, ...], sequence: Sequence, findings: Findings
    ) -> None:
        self._world = world
        self._service = service
        self._clients = clients
        self._sequence = sequence
        self._findings = findings
        self.granted = self.elected = self.two_believers = self.guarded = 0
        self._newest: dict[str, Accepted] = {}
        """By resource: the last write with the newest token."""
        self._led: dict[str, tuple[int, str]] = {}
        """By election: the newest token of a leader, and the leader."""
        self._holders: dict[str, list[Holder]] = {}
        """By lock: the real clients that hold it."""
        self._sessions: dict[str, tuple[int, KeeperClient]] = {}
        """By client: the session in which it got its locks and won its elections."""
        self._grants: dict[tuple[str, str, str], list[Grant]] = {}
        """By client, recipe and path: the different grants under the newest token."""

    def observe(self, observation: Observation) -> None:
        if type(observation) is Turn and observation.service == self._service:
            self._turn(observation)

    def _turn(self, turn: Turn) -> None:
        event = turn.event
        if type(event) is Received and type(event.message) is WriteResource:
            self._written(turn, event.message)
        elif type(event) is Started:
            self._forget_unsynced(turn.node, event.saved)

    def client_turn(self, turn: Turn) -> None:
        """A client gives up what it holds in the turn in which it learns that its session has ended."""
        if (held := self._sessions.get(turn.node)) is not None and held[1].state.session_id != held[0]:
            _, machine = self._sessions.pop(turn.node)
            for (name, path), recipe in machine.state.recipes.items():
                if self._believer(turn.node, name, path) == (machine, recipe):
                    what = f"{turn.node} knows that its session has ended, and still holds {path}"
                    self._findings.add(LOCKS if name == "lock" else ELECTIONS, what, (turn.node,))

    def ended(self, client: str, command: Record, outcome: Record) -> None:
        if isinstance(command, Lock | Elect) and isinstance(outcome, Ok):
            self._granted(client, command, outcome.value)
        elif isinstance(command, Guarded) and isinstance(outcome, Ok):
            newest = self._newest.get(command.name)
            if newest is not None and newest.value == command.value:
                self._newest[command.name] = newest._replace(is_acknowledged=True)

    # ------------------------------------------------------------ holders and leaders

    def _granted(self, client: str, command: Lock | Elect, token: object) -> None:
        """No other client that believes it holds the lock may have a live session, beyond a semaphore's permits.

        The client's own session may have expired, too: after a pause it gets the outcome late.
        """
        check, recipe = (LOCKS, "lock") if isinstance(command, Lock) else (ELECTIONS, "election")
        self.granted += check == LOCKS
        self.elected += check == ELECTIONS
        mine = self._believer(client, recipe, command.path)
        if mine is not None:
            self._sessions[client] = mine[0].state.session_id, mine[0]
        if check == ELECTIONS and mine is not None and self._is_valid(*mine):
            self._leads(client, command.path, mine[1].token)
        grant = Grant(token, command.shared, command.permits) if isinstance(command, Lock) else Grant(token, False, 1)
        earlier = self._granted_with(client, recipe, command.path, token)
        self._grants[client, recipe, command.path] = earlier if grant in earlier else [*earlier, grant]
        holders = 1
        permits = grant.permits
        for other in self._clients:
            theirs = self._believer(other, recipe, command.path) if other != client else None
            if mine is None or theirs is None:
                continue
            grants = self._granted_with(other, recipe, command.path, theirs[1].token)
            limits = [other_grant.permits for other_grant in grants if not (other_grant.shared and grant.shared)]
            if not limits:
                continue
            if not (self._is_valid(*mine) and self._is_valid(*theirs)):
                self.two_believers += check == LOCKS
            elif (holders := holders + 1) > (permits := min(permits, *limits)):
                what = (
                    f"{client} holds {command.path} with {mine[1].znode} while {other} holds it with {theirs[1].znode}"
                )
                alive = "both sessions are alive" if holders == 2 else f"{holders} holders' sessions are alive"
                self._findings.add(check, f"{what}, and {alive}", (client, other))

    def _granted_with(self, client: str, recipe: str, path: str, token: object) -> list[Grant]:
        return [grant for grant in self._grants.get((client, recipe, path), ()) if grant.token == token]

    def _leads(self, client: str, path: str, token: int) -> None:
        """Check that the leader's token is larger than those of all earlier leaders."""
        newest, whose = self._led.get(path, (0, ""))
        if token < newest:
            what = f"{client} leads in {path} with token {zxid_of(token)}, after {whose} had {zxid_of(newest)}"
            self._findings.add(ELECTIONS, what, (client, whose))
        else:
            self._led[path] = token, client

    def _believer(self, client: str, name: str, path: str) -> tuple[KeeperClient, LockRecipe] | None:
        """The client and its recipe if the client believes that it holds the lock or leads; otherwise None."""
        machine = client_of(self._world, client, self._service)
        recipe = machine.state.recipes.get((name, path)) if machine is not None else None
        if machine is None or not isinstance(recipe, LockRecipe) or recipe.state != recipe.inside:
            return None
        return machine, recipe

    def _is_valid(self, machine: KeeperClient, recipe: LockRecipe) -> bool:
        """Whether the session is alive and the znode exists, according to the committed transactions."""
        tree = self._sequence.tree
        znode = tree.get(recipe.znode)
        return machine.state.session_id in tree.sessions and znode is not None and znode.czxid.number == recipe.token

    # ------------------------------------------------------------ locks of real clients

    def reply(self, client: str, session_id: int, operation: Record, reply: Reply) -> None:
        """Take a reply to a real client. Its recipe is out of sight, but decides by a list of children."""
        if not isinstance(operation, GetChildren) or not isinstance(reply.result, ChildrenAre):
            return
        line = sorted(filter(None, map(CONTENDER.search, reply.result.children)), key=lambda found: found[2])
        for found in list(takewhile(lambda found: found[1], line)) or line[:1]:
            znode = child_of(operation.path, found.string)
            held = self._sequence.held(znode, reply.zxid.number)
            if held is not None and held.stat.ephemeral_owner == session_id:
                self._holds(operation.path, Holder(client, znode, held.stat.czxid, bool(found[1])))

    def _holds(self, path: str, new: Holder) -> None:
        holders = self._holders[path] = [holder for holder in self._holders.get(path, ()) if self._is_there(holder)]
        if not self._is_there(new) or any(holder.znode == new.znode for holder in holders):
            return
        self.granted += 1
        for other in holders:
            if not (new.shared and other.shared):
                what = f"{new.client} holds {path} with {new.znode} while {other.client} holds it with {other.znode}"
                self._findings.add(LOCKS, f"{what}, and both sessions are alive", (new.client, other.client))
        holders.append(new)

    def _is_there(self, holder: Holder) -> bool:
        znode = self._sequence.tree.get(holder.znode)
        return znode is not None and znode.czxid == holder.czxid

    # ------------------------------------------------------------ guarded writes

    def _written(self, turn: Turn, request: WriteResource) -> None:
        """Take a request to the resource. A duplicate changes nothing, so nothing is saved for it."""
        if not any(isinstance(effect, Save) for effect in turn.effects):
            return
        for effect in turn.effects:
            if (
                isinstance(effect, Send)
                and isinstance(effect.message, ResourceResponse)
                and not effect.message.rejected
            ):
                self._accepted(turn.node, request)

    def _accepted(self, server: str, request: WriteResource) -> None:
        self.guarded += 1
        newest = self._newest.get(request.name)
        words = f"{format_value(request.value)} from {_client(request)}"
        if newest is not None and request.token < newest.token:
            sentence = (
                f"the resource {format_value(request.name)} accepted {words} with the fencing "
                f"token {zxid_of(request.token)}, although it had accepted {newest.words} with the newer token "
                f"{zxid_of(newest.token)}: an update is lost"
            )
            self._findings.add(FENCING, sentence, (request.client_id,))
        else:
            was_told = newest is not None and newest.is_acknowledged and newest.token == request.token
            self._newest[request.name] = Accepted(request.token, request.value, words, server, was_told)

    def _forget_unsynced(self, server: str, saved: Saved) -> None:
        """A power loss may take back a token that was not synced, unless a client was told of its acceptance."""
        on_disk = {cell.value.name: cell.value for cell in saved.cells if isinstance(cell.value, Held)}
        for name, newest in self._newest.items():
            held = on_disk.get(name, Held(name, "", 0))
            if newest.server == server and held.token < newest.token and not newest.is_acknowledged:
                self._newest[name] = Accepted(held.token, held.value, format_value(held.value), server)


def _client(request: WriteResource) -> str:
    """The writer's name, without the boot number that its id ends in."""
    return request.client_id.rpartition(".")[0] or request.client_id


class ResourceRules:
    """Checks that a resource stores the guarded writes that it accepts, once each, and rejects only outdated ones.

    Each server has resources of its own.
    """

    def __init__(self, findings: Findings) -> None:
        self._findings = findings
        self._stored: dict[tuple[str, str], None] = {}
        """The name and the value of every write that was stored."""
        self._tokens: dict[str, int] = {}
        """By resource: the newest token that it has been shown."""
        self._values: defaultdict[str, dict[str, str]] = defaultdict(dict)
        """By server and resource: the value that it has accepted last in this life."""
        self._recent: defaultdict[str, deque[WriteResource]] = defaultdict(lambda: deque(maxlen=REMEMBERED))
        """By server: the last writes that it has decided on in this life, which it must recognise."""

    def forget(self, server: str) -> None:
        """Take a restart, which loses the writes that were not synced."""
        self._values.pop(server, None)
        self._recent.pop(server, None)

    def asked(self, turn: Turn, request: WriteResource | ReadResource) -> None:
        """Take a turn in which a server has received a request."""
        name = request.name
        values = self._values[turn.node]
        recent = self._recent[turn.node]
        answer = next(sent(turn, ResourceResponse), None)
        saved = [effect.value for effect in turn.effects if type(effect) is Save and type(effect.value) is Held]
        if type(request) is WriteResource and answer is not None and saved:
            if not answer.rejected:
                values[name] = request.value
                self._stored[name, saved[-1].value] = None
            if request in recent:
                self._add(turn, name, f"decided twice on the write of {format_value(request.value)}")
            elif answer.rejected and request.token >= self._tokens.get(name, 0):
                self._add(turn, name, f"rejected the token {zxid_of(request.token)}, though it had seen no newer one")
            elif saved[-1].value != values.get(name, saved[-1].value):
                self._add(turn, name, f"stored {format_value(saved[-1].value)} instead of {format_value(values[name])}")
            recent.append(request)
            self._tokens[name] = max(request.token, self._tokens.get(name, 0))
        elif type(request) is ReadResource and answer is not None and answer.value != values.get(name, answer.value):
            self._add(turn, name, f"returned {format_value(answer.value)} instead of {format_value(values[name])}")

    def ended(self, client: str, command: Record, outcome: Record) -> None:
        if type(command) is Guarded and type(outcome) is Ok and (command.name, command.value) not in self._stored:
            what = f"{client} was told that the resource {format_value(command.name)} had accepted"
            self._findings.add(GUARDED, f"{what} {format_value(command.value)}, but it was never stored", (client,))

    def _add(self, turn: Turn, name: str, what: str) -> None:
        self._findings.add(GUARDED, f"the resource {format_value(name)} {what}", (turn.node,))
