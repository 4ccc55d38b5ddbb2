"""For a lesson's plain picture: what a server holds and what a client was told, in words below their names."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from algorithms import kv
from algorithms.machine import Failed, Record, Unknown
from playground.cluster import comparable
from playground.io import visible
from tui.drawing.paper import clip
from tui.frame.scene import Scene
from tui.tiles.member import Member

LONGEST = 24

Written = Callable[[Record], str]
"""Says what a request writes, such as `x=5`; empty for a request whose result is to be shown."""


def with_store(scene: Scene, member: Member, pairs: Sequence[kv.Pair]) -> Member:
    """A running server with its keys and values. One that is alone has nobody to lead, so its role is left out."""
    if len(scene.moment.servers) == 1:
        member = Member(member.name, "server")
    data = " ".join(f"{pair.key}={pair.value}" for pair in requested_first(scene, pairs)[:LONGEST])
    return member._replace(notes=(_brief(data) or "no data",))


def requested_first(scene: Scene, pairs: Sequence[kv.Pair]) -> list[kv.Pair]:
    """Move the keys that a script or the user has written ahead of those that only the workload writes."""
    requests = (ask.request for ask in scene.session.answers.requests.values() if ask.service == scene.spec.name)
    written = {request.key for request in requests if isinstance(request, kv.Put | kv.CompareAndSet | kv.Append)}
    return sorted(pairs, key=lambda pair: pair.key not in written)


def with_answer(scene: Scene, client: Member, written: Written) -> Member:
    """A client with the outcome of the last request that it was told to make. Its own trouble comes first."""
    if not scene.world.node(client.name).up:
        return Member(client.name, "down")
    if all(scene.world.network.blocked(client.name, server) for server in scene.moment.servers):
        return Member(client.name, "cut off", ill=True)
    ask, outcome = scene.session.answers.newest(scene.world, client=client.name)
    if client.ill or ask is None or ask.service != scene.spec.name:
        return client
    write = written(ask.request)
    subject = _brief(write) + ": " if write else ""
    if outcome is None:
        return Member(client.name, remark=f"{subject}waiting", tone="waiting")
    if isinstance(outcome, Unknown):
        return Member(client.name, remark=f"{subject}no answer", tone="bad")
    value = comparable(ask, outcome, scene.session.system(scene.spec.name))
    if isinstance(outcome, Failed) or (write and value is False):
        return Member(client.name, remark=f"{subject}failed", tone="bad")
    if write:
        return Member(client.name, remark=f"{subject}ok", tone="good")
    return Member(client.name, remark="got nothing" if value is None else f'got "{_brief(str(value))}"')


def pair_written(request: Record) -> str:
    """The `Written` of a store of keys and values."""
    match request:
        case kv.Put(key, value) | kv.CompareAndSet(key, _, value):
            return f"{key}={value}"
        case _:
            return ""


def _brief(text: str) -> str:
    return clip(visible(text), LONGEST)
