"""The four-letter words, by which operators ask a server how it is (ZooKeeper administrator's guide, "Commands").

The answers have ZooKeeper's form. What the keeper does not measure, such as latencies, is left out.
"""

from collections.abc import Callable, Iterable

from algorithms.keeper.status import Status
from algorithms.units import MS

VERSION = "3.8.0-playground"


def _lines(separator: str, facts: dict[str, object]) -> str:
    return "".join(f"{name}{separator}{value}\n" for name, value in facts.items())


def _grouped(pairs: Iterable[tuple[str, str]]) -> str:
    groups: dict[str, list[str]] = {}
    for head, item in pairs:
        groups.setdefault(head, []).append(f"\t{item}\n")
    return "".join(f"{head}\n{''.join(items)}" for head, items in groups.items())


def _server(status: Status, clients: str = "") -> str:
    facts = {
        "Connections": len(status.connections), "Outstanding": status.outstanding, "Zxid": hex(status.zxid.number),
        "Mode": status.mode, "Node count": status.znodes,
    }  # fmt: skip
    return f"Zookeeper version: {VERSION}\n{clients}{_lines(': ', facts)}"


def _connections(status: Status) -> str:
    lines = (
        f" /{peer}[1](sid={session_id:#x},to={timeout // MS})\n" for peer, session_id, timeout in status.connections
    )
    return "".join(lines) + "\n"


def _monitoring(status: Status) -> str:
    return _lines("\t", {
        "zk_version": VERSION, "zk_server_state": status.mode, "zk_znode_count": status.znodes,
        "zk_num_alive_connections": len(status.connections), "zk_outstanding_requests": status.outstanding,
        "zk_watch_count": len(status.watches), "zk_ephemerals_count": len(status.ephemerals),
    })  # fmt: skip


def _configuration(status: Status) -> str:
    settings = status.settings
    return _lines("=", {
        "tickTime": settings.tick_time // MS, "initLimit": settings.init_limit,
        "syncLimit": settings.sync_limit, "minSessionTimeout": settings.min_session_timeout // MS,
        "maxSessionTimeout": settings.max_session_timeout // MS,
    })  # fmt: skip


def _watches(status: Status) -> str:
    sessions = len(dict(status.watches))
    paths = len({path for _, path in status.watches})
    return f"{sessions} connections watching {paths} paths\nTotal watches:{len(status.watches)}\n"


def _ephemerals(status: Status) -> str:
    listed = _grouped((f"{session_id:#x}:", path) for session_id, path in status.ephemerals)
    return f"ephemeral nodes dump:\nSessions with Ephemerals ({len(dict(status.ephemerals))}):\n{listed}"


ALWAYS: dict[str, Callable[[Status], str]] = {
    "ruok": lambda status: "imok",
    "isro": lambda status: {"": "null", "read-only": "ro"}.get(status.mode, "rw"),
    "envi": lambda status: f"Environment:\nzookeeper.version={VERSION}\n",
}
WHILE_SERVING: dict[str, Callable[[Status], str]] = {
    "srvr": _server,
    "stat": lambda status: _server(status, f"Clients:\n{_connections(status)}"),
    "mntr": _monitoring,
    "conf": _configuration,
    "cons": _connections,
    "dump": _ephemerals,
    "wchs": _watches,
    "wchc": lambda status: _grouped((hex(session_id), path) for session_id, path in status.watches) + "\n",
    "wchp": lambda status: _grouped((path, hex(session_id)) for session_id, path in status.watches) + "\n",
}


def answer(word: str, status: Status) -> str:
    """What a server in this state says to any four letters."""
    if word in ALWAYS:
        return ALWAYS[word](status)
    if word not in WHILE_SERVING:
        return f"{word} is not executed because it is not in the whitelist: {', '.join(ALWAYS | WHILE_SERVING)}\n"
    return WHILE_SERVING[word](status) if status.mode else "This ZooKeeper instance is not currently serving requests\n"
