"""The commands that a client was asked for, until each has ended.

`Ok` and `Failed` are certain: a server has said so, or nothing was ever sent. Everything else ends as `Unknown`. A
command waits for a connection and a reply for `request_timeout`, a recipe for its turn for `lock_wait`.
"""

from __future__ import annotations

from typing import cast, get_args

from algorithms.keeper import rules
from algorithms.keeper.client.replies import outcome_of
from algorithms.keeper.client.session import CHANGES, close, connect, leave
from algorithms.keeper.client.state import Client, Pending, Recipe, ReplyHandler, Sendable
from algorithms.keeper.commands import (
    AddAuth,
    CloseSession,
    Dequeue,
    Elect,
    Enqueue,
    EnterBarrier,
    Guarded,
    Join,
    Leave,
    LeaveBarrier,
    Lock,
    Look,
    Members,
    Reconnect,
    Resign,
    Unlock,
)
from algorithms.keeper.errors import Error
from algorithms.keeper.messages import ReadResource, Reply, ResourceResponse, WriteResource
from algorithms.keeper.recipes.barrier import BarrierRecipe
from algorithms.keeper.recipes.group import GroupRecipe, MembersRecipe
from algorithms.keeper.recipes.lock import ElectionRecipe, LockRecipe
from algorithms.keeper.recipes.queue import DequeueRecipe, EnqueueRecipe
from algorithms.machine import Failed, Ok, Outcome, Record, Send, Unknown

FENCED = "fenced"
"""How the reason begins if a resource refuses an old token."""

SENDABLE = frozenset(get_args(Sendable))
RECIPES = frozenset((Lock, Unlock, Elect, Resign, EnterBarrier, LeaveBarrier, Enqueue, Dequeue, Join, Leave, Members))
HOLDING = ("held", "leading")
"""The states of a recipe that holds a lock or leads."""
RESOURCE_RETRY = 100_000
"""How long to wait for a resource before it is asked again, us."""


class Operation(ReplyHandler):
    """A command that is a single operation."""

    __slots__ = ("client", "request_id")

    def __init__(self, client: Client, request_id: int) -> None:
        self.client = client
        self.request_id = request_id

    def replied(self, operation: Sendable, reply: Reply) -> None:
        self.client.end(self.request_id, outcome_of(operation, reply))
        if isinstance(operation, CloseSession) and reply.error is not Error.NOTREADONLY:
            close(self.client)

    def unsure(self, operation: Sendable, why: str) -> None:
        self.client.end(self.request_id, Unknown(why))


def begin(client: Client, request_id: int, command: Record) -> None:
    """Start working on a command."""
    client.commands[request_id] = command
    if client.status == "closed" and not isinstance(command, CloseSession | Look):
        connect(client)
    if type(command) in RECIPES:
        _begin_recipe(client, request_id, command)
        return
    client.set_timer(f"deadline {request_id}", client.settings.request_timeout)
    if type(command) is Reconnect:
        leave(client, rules.TOLD_TO_RECONNECT.words())
        connect(client, command.server)
        client.end(request_id, Ok(client.server))
    elif type(command) is Guarded:
        _write_guarded(client, request_id, command)
    elif type(command) is Look:
        _ask_resource(client, request_id, ReadResource(*_resource_header(client), command.name))
    elif type(command) is CloseSession and not client.session_id:
        client.end(request_id, Failed(Error.SESSIONEXPIRED.reason))
    else:
        assert type(command) in SENDABLE, f"a client of the keeper cannot be asked for {command}"
        if type(command) is AddAuth:
            client.auths[command] = None
        client.commands[request_id] = client.requests.add(cast(Sendable, command), Operation(client, request_id))


def on_timer(client: Client, timer: str) -> None:
    """A command has taken too long, or a resource has not answered."""
    what, _, number = timer.partition(" ")
    request_id = int(number)
    if what == "resource":
        _ask_resource_again(client, request_id)
    elif what == "wait":
        recipe = client.working.get(request_id)
        if recipe is not None and recipe.request_id == request_id:
            recipe.give_up()
    else:
        assert what == "deadline", f"a client of the keeper has no timer {timer}"
        _give_up(client, request_id)


def _give_up(client: Client, request_id: int) -> None:
    """End a command without a reply: `Unknown` if it may have changed something."""
    command = client.commands.get(request_id)
    why = Error.OPERATIONTIMEOUT.reason
    if isinstance(command, Pending):
        command.over = True
        sent = command.xid and isinstance(command.operation, CHANGES)
        client.end(request_id, Unknown(f"{why}, and the change may have been made") if sent else Failed(why))
    else:
        client.end(request_id, Unknown(why) if isinstance(command, Guarded) else Failed(why))


# ---------------------------------------------------------------- recipes


def _begin_recipe(client: Client, request_id: int, command: Record) -> None:
    recipe = _recipe_for(client, request_id, command)
    if isinstance(recipe, str):
        client.end(request_id, Failed(f"{client.name} {recipe}"))
        return
    timeout = command.timeout if isinstance(command, Lock) else 0
    client.set_timer(f"wait {request_id}", timeout or client.settings.lock_wait)
    client.working[request_id] = recipe
    recipe.begin(request_id, command)


def _recipe_for(client: Client, request_id: int, command: Record) -> Recipe | str:
    """The recipe that works on a command: the one that the client has at this path, or a new one.

    A command that ends something needs an existing one; without it, this returns the reason for the failure.
    """
    held = client.recipes
    match command:
        case Lock(path):
            return _unless_leaving(held.get(("lock", path))) or LockRecipe(client, path, request_id, command)
        case Unlock(path):
            return held.get(("lock", path)) or f"does not hold {path}"
        case Elect(path):
            return _unless_leaving(held.get(("election", path))) or ElectionRecipe(client, path, request_id, command)
        case Resign(path):
            return held.get(("election", path)) or f"is not a candidate at {path}"
        case EnterBarrier(path):
            return held.get(("barrier", path)) or BarrierRecipe(client, path)
        case LeaveBarrier(path):
            return held.get(("barrier", path)) or f"has not entered {path}"
        case Enqueue(path):
            return EnqueueRecipe(client, path)
        case Dequeue(path):
            return held.get(("dequeue", path)) or DequeueRecipe(client, path)
        case Join(path):
            return _unless_leaving(held.get(("group", path))) or GroupRecipe(client, path)
        case Leave(path):
            return held.get(("group", path)) or f"is not a member of {path}"
        case Members(path):
            return MembersRecipe(client, path)
        case _:
            raise AssertionError(f"{command} is no recipe")


def _unless_leaving(recipe: Recipe | None) -> Recipe | None:
    """A recipe that is leaving finishes by itself. The operations of a new one follow its own, in order."""
    if recipe is not None and recipe.state == "leaving":
        return None
    return recipe


# ---------------------------------------------------------------- the resource outside of the keeper


def _write_guarded(client: Client, request_id: int, command: Guarded) -> None:
    """Write under a lock, which the client must hold as far as it knows. The resource decides (see `resource`)."""
    lock = client.recipes.get(("lock", command.path)) or client.recipes.get(("election", command.path))
    if lock is None or lock.state not in HOLDING:
        client.end(request_id, Failed(f"{client.name} does not hold {command.path}"))
    elif client.settings.checks_before_guarded_write and client.status != "connected":
        client.end(request_id, Failed(f"{client.name} does not know whether it still holds {command.path}"))
    else:
        message = WriteResource(*_resource_header(client), command.name, command.value, lock.token)
        _ask_resource(client, request_id, message)


def _resource_header(client: Client) -> tuple[str, int]:
    """What identifies a request: the client with its life, and a number."""
    client.sequence += 1
    return f"{client.name}.{client.life}", client.sequence


def _ask_resource(client: Client, request_id: int, message: WriteResource | ReadResource) -> None:
    client.resource_requests[request_id] = message
    _ask_resource_again(client, request_id)


def _ask_resource_again(client: Client, request_id: int) -> None:
    message = client.resource_requests.get(request_id)
    if message is not None:
        client.effects.append(Send(client.resource_node, message))
        client.set_timer(f"resource {request_id}", RESOURCE_RETRY)


def resource_replied(client: Client, response: ResourceResponse) -> None:
    """The resource has accepted a write, rejected it, or returns its value."""
    header = response.client_id, response.sequence
    for request_id, message in tuple(client.resource_requests.items()):
        if (message.client_id, message.sequence) == header:
            client.cancel(f"resource {request_id}")
            client.end(request_id, _outcome_of(message, response))


def _outcome_of(message: WriteResource | ReadResource, response: ResourceResponse) -> Outcome:
    if isinstance(message, ReadResource):
        return Ok(response.value)
    if response.rejected:
        return Failed(f"{FENCED}: {message.name} has seen the newer token {response.token:#x}")
    return Ok(response.token)
