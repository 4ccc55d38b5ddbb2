"""What a server says of itself to anybody who asks, without a session: the facts of ZooKeeper's four-letter words."""

from __future__ import annotations

from algorithms.keeper.settings import KeeperSettings
from algorithms.keeper.state import State
from algorithms.keeper.zxid import Zxid
from algorithms.machine import Record

MODES = {"leading": "leader", "following": "follower", "observing": "observer"}


class StatusRequest(Record, frozen=True):
    """The only message of its connection."""


class Status(Record, frozen=True):
    """`mode` is one of `MODES` or `read-only`; empty if the server does not serve."""

    mode: str
    zxid: Zxid
    znodes: int
    outstanding: int
    connections: tuple[tuple[str, int, int], ...]
    """Peer, session and timeout (us) of each."""
    ephemerals: tuple[tuple[int, str], ...]
    """Session and path of each."""
    watches: tuple[tuple[int, str], ...]
    settings: KeeperSettings


def status_of(state: State) -> Status:
    """Build the answer to a `StatusRequest`."""
    if state.zab.serves:
        mode = MODES[state.zab.state.role]
    elif state.serves_reads:
        mode = "read-only"
    else:
        mode = ""

    connections = tuple(
        (connection.peer, connection.session_id, connection.timeout) for connection in state.connections.values()
    )
    watches = tuple((session_id, path) for path, _, session_id in state.watches.listed())
    ephemerals: list[tuple[int, str]] = []
    for session_id, paths in state.tree.ephemerals.items():
        ephemerals += [(session_id, path) for path in paths]

    return Status(
        mode=mode,
        zxid=state.tree.last_zxid,
        znodes=len(state.tree),
        outstanding=state.in_flight,
        connections=connections,
        ephemerals=tuple(ephemerals),
        watches=watches,
        settings=state.settings,
    )
