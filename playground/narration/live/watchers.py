"""Attaches the watchers of a session's services, which report a broken invariant or a lost write at once."""

from __future__ import annotations

from nodes.observation import Watch
from playground.cluster.session import Session
from playground.system_api.registry import system_of
from playground.system_api.system import Watcher


def watching(session: Session, watchers: list[Watcher] | None) -> list[Watcher]:
    """Let these watchers observe the session, or else new ones: one for each service."""
    world = session.world
    spec = session.spec
    watchers = watchers or [
        system_of(service.kind).checking.watcher_in(world, service, spec.clients) for service in spec.services
    ]
    for service, watcher in zip(spec.services, watchers, strict=True):
        world.add_observer(Watch(watcher.observe, None if hasattr(watcher, "sees_all") else service.name))
    return watchers
