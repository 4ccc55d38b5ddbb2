"""What Raft and Paxos share on the screen: the messages of their clients, and the keys for leaders and voters."""

from __future__ import annotations

from algorithms import kv
from algorithms.machine import Record
from algorithms.replicated.messages import (
    ChangeConfiguration,
    ClientCommand,
    ClientRequest,
    ClientResponse,
    KeepAlive,
    TransferLeadership,
)
from nodes.world import World
from playground.cluster import Session
from playground.health import Timeline
from playground.io import visible
from playground.systems.replicated import in_role
from tui.drawing.glyphs import Kind
from tui.input.key_commands import CannotNow
from tui.systems.display import Label, initial_members

MESSAGES: dict[type[Record], Label] = {
    ClientRequest: Label(Kind.CLIENT, lambda asked: f"request {asked.request.sequence}"),
    ClientResponse: Label(Kind.ANSWER, lambda answer: f"{answer.status.replace('_', ' ')} {answer.sequence}"),
    ChangeConfiguration: Label(Kind.CLIENT),
    TransferLeadership: Label(Kind.CLIENT),
    KeepAlive: Label(Kind.BEAT, "alive"),
}


def write_label(request: Record) -> str:
    """See `LogAccess.label`."""
    return visible(f"{request.key}={kv.text_of(request.value)}") if isinstance(request, kv.Put) else ""


def carries(payload: object, request: Record) -> bool:
    """Return whether an entry's payload is this request of a client."""
    return isinstance(payload, ClientCommand) and payload.command == request


def heir(world: World, service: str, node: str, clients: tuple[str, ...]) -> str:
    """Check that the leader can hand over to `node` (Raft dissertation, 3.10), and return it. Raises CannotNow."""
    if not world.node(node).up:
        raise CannotNow(f"{node} is down: press x to restart it")
    if node in clients:
        raise CannotNow(f"{node} is a client: only a server can lead")
    leaders = in_role(world, service, "leader")
    if not leaders:
        raise CannotNow("no leader to transfer from: wait for an election")
    if leaders[0] == node:
        raise CannotNow(f"{node} is already the leader")
    return node


def change_voters(world: World, service: str, node: str, clients: tuple[str, ...]) -> str:
    """The command that gives `node` a vote, or takes its vote away. Raises CannotNow."""
    voters = Timeline.of(world, service).state().voters
    if node in clients:
        raise CannotNow(f"{node} is a client: only a server can vote")
    if not in_role(world, service, "leader"):
        raise CannotNow("only a leader can change the voters: wait for an election")
    if voters == (node,):
        raise CannotNow(f"{node} is the last voter and cannot be removed")
    wanted = [voter for voter in voters if voter != node] if node in voters else [*voters, node]
    return f"{service}: members {' '.join(wanted)}"


def former_voters(session: Session, service: str) -> list[str]:
    """Return the initial voters that no longer have a vote."""
    voters = session.state(service).voters
    return [name for name in initial_members(session, service) if name not in voters] if voters else []
