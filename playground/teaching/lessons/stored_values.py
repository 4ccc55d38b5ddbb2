"""Reads each server's value of the keys that a lesson has used, so that a caption can say which values have changed."""

from __future__ import annotations

from collections.abc import Mapping

from playground.cluster.session import Session
from playground.io.errors import BadInput
from playground.model.conditions import Call, Constant, Word
from playground.scripts.conditions.evaluation import Value, look_up
from playground.teaching.lessons.prediction import rounded

MOST_KEYS = 12
"""Only the keys that were used last are read, because the values are read for every frame."""

Values = Mapping[str, Mapping[str, str | None]]
"""By key and server that is up: the value as text, or None if the server has none."""


def stored_values(session: Session, service: str) -> Values:
    """Return the values of the keys and znodes that commands have sent to `service`. A workload's keys are omitted."""
    servers = session.timelines[service].servers
    running = [name for name in servers.names if session.world.node(name).up]
    inspection = session.system(service).inspection
    values: dict[str, dict[str, str | None]] = {}
    for ask in reversed(session.answers.requests.values()):
        key = getattr(ask.request, "key", None)
        path = getattr(ask.request, "path", None)
        if ask.service != service or key in values or path in values:
            continue
        if isinstance(key, str):
            values[key] = {name: _text(inspection.value(session.world, service, key, name)) for name in running}
        elif isinstance(path, str):
            values[path] = {name: _text(_znode_data(session, service, path, name)) for name in running}
        if len(values) == MOST_KEYS:
            break
    return values


def changed_values(before: Values, now: Values) -> dict[tuple[str, str | None], list[str]]:
    """Return the servers whose value has changed, by key and new value. A server that `before` omits had none."""
    changes: dict[tuple[str, str | None], list[str]] = {}
    for key, earlier in before.items():
        for server, value in now.get(key, {}).items():
            if value != earlier.get(server):
                changes.setdefault((key, value), []).append(server)
    return changes


def with_absent_servers(now: Values, earlier: Values) -> Values:
    """Add the `earlier` values of the servers that are down `now`, so that a restart alone changes no value."""
    return {key: {**earlier.get(key, {}), **values} for key, values in now.items()}


def _znode_data(session: Session, service: str, path: str, server: str) -> Value:
    try:
        return look_up(Call("data", (Constant(path), Word(server), Word(service))), session)
    except BadInput:  # Other systems have paths too, but no znodes.
        return None


def _text(value: Value) -> str | None:
    return None if value is None else rounded(value)
