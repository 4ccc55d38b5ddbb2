"""What the death or the restart of a node means to a service, in one sentence."""

from __future__ import annotations

from tui.frame.frame import LEADERS, NodeFace
from tui.live.live import LiveRun


def meaning_of_kill(run: LiveRun, service: str, before: NodeFace) -> str:
    """What it means to `service` that a node has just been killed or restarted. `before` is the node as it was."""
    node, (up, servers), called = run.session.world.node(before.name), _running(run, service), _called(run, service)
    if not before.up and not node.up:
        return f"{node.name} cannot start: {node.down_reason}"
    if before.client:
        return f"{node.name} was a client: no server is affected" if before.up else f"the client {node.name} is back"
    if node.up:
        return f"{node.name} is back with what its disk holds: {called} has {len(up)} of {servers}"
    word = before.called or before.role.value
    # Some roles are nouns (follower, primary); the others say what the node does (catches up).
    if word.endswith(("er", "or", "date", "primary", "backup")):
        was = f"was {'the' if before.role in LEADERS else 'an' if word[0] in 'aeiou' else 'a'} {word}"
    else:
        was = f"({word}) is down"
    if 2 * len(up) > servers:
        return f"{node.name} {was}: {called} still has {len(up)} of {servers}"
    return f"{node.name} {was}: {called} has only {len(up)} of {servers}, which is no majority"


def _running(run: LiveRun, service: str) -> tuple[list[str], int]:
    """The servers that run, and the number of all servers."""
    world = run.session.world
    servers = [name for name in world.names if name not in run.session.spec.clients]
    return [name for name in servers if world.machine(name, service) is not None], len(servers)


def _called(run: LiveRun, service: str) -> str:
    pane = run.log.panes[service]
    return pane.proper_name if pane.proper_name and service == pane.name else service
