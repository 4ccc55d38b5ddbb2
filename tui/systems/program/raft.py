"""Takes the picture of programs that have Raft's variables."""

from __future__ import annotations

from playground.usercode.hosts.maelstrom import LogTail, portrait_of
from playground.usercode.hosts.program import ProgramState
from tui.frame.scene import Scene
from tui.systems.own_servers import Changes, ShownCluster, ShownServer
from tui.tiles.member import Member


def cluster_of(scene: Scene, state: ProgramState, clients: list[str]) -> ShownCluster:
    changes = scene.cached("changes", None, Changes)
    servers = {}
    authors: dict[int, str] = scene.cached("authors", None, dict)
    for name, reading in state.readings.items():
        portrait = portrait_of(reading.variables(), "")
        if isinstance(portrait.votes, tuple):  # Programs have their own names for each other, so only the count fits.
            portrait = portrait._replace(votes=len(portrait.votes))
        servers[name] = ShownServer(reading.role, reading.term, portrait, {}, changes.recent(scene, name, portrait))
        if reading.leads:
            authors[reading.term or 0] = name
    newest = max((server.term or 0 for server in servers.values()), default=0)
    so_far = {term: name for term, name in authors.items() if term <= newest}  # The user may have gone back in time.
    dummies = int(any(reading.has_dummy_entry for reading in state.readings.values()))
    new_log = LogTail(length=dummies, commit=dummies - (state.settings.commit_index == "position"))
    return ShownCluster(servers, scene.world.now, new_log, so_far, [Member(name) for name in clients])
