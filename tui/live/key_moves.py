"""Notices when the replicas, the partition or the leader of the user's key change."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Literal, NamedTuple

from playground.debugger.time_travel import Branch
from playground.system_api import Placement
from tui.live.responses import Responses

Kind = Literal["partition", "leader", "replicas", "moving", "cancelled"]
"""What has changed. `moving` is the start of a move of replicas, which ends with `replicas` or `cancelled`."""


class KeyMove(NamedTuple):
    """One change of a key's placement in one service, from the `old` nodes or partition to the `new` ones."""

    service: str
    kind: Kind
    old: tuple[str, ...]
    new: tuple[str, ...]


class KeyMoves:
    """The changes of one key's placement, found by comparing it from one frame to the next."""

    def __init__(self) -> None:
        self.latest: list[KeyMove] = []
        """The changes that followed the last action that had any: per service, one for replicas and one for leaders."""
        self._placements: dict[str, Placement] = {}
        self._leaders: dict[str, str] = {}
        """The last known leader in each service, so that a new one is named with its predecessor despite a gap."""
        self._branch: Branch | None = None
        self._now = 0
        self._acted_at = 0

    def look(self, responses: Responses, services: Sequence[str]) -> bool:
        """Compare the key's placement in the services with that of the last call. Return whether it has changed.

        Going back in time or to another branch is not a change, and clears `latest`.
        """
        run = responses.run
        if run.now < self._now or run.branches.current is not self._branch:
            self.latest = []
            self._placements = {}
        self._branch = run.branches.current
        self._now = run.now
        self._placements = {name: known for name, known in self._placements.items() if name in services}

        moves: list[KeyMove] = []
        for service in responses.with_columns(services):
            if (placement := responses.columns[service].placement()) is not None:
                moves += self._take(service, placement)
        if moves:
            self._remember(moves, run.monitor.episode.acted_at)
        return bool(moves)

    def _take(self, service: str, placement: Placement) -> list[KeyMove]:
        """Store a service's placement, and return how it differs from the previous one."""
        before = self._placements.get(service)
        former_leader = self._leaders.get(service, "") if before is not None else ""
        self._placements[service] = placement
        self._leaders[service] = placement.leader or former_leader
        return [] if before is None else list(_differences(service, before, placement, former_leader))

    def _remember(self, moves: Sequence[KeyMove], acted_at: int) -> None:
        if acted_at != self._acted_at:
            self.latest = []
        self._acted_at = acted_at
        replaced = set(map(_subject, moves))
        self.latest = [*moves, *(move for move in self.latest if _subject(move) not in replaced)]


def _subject(move: KeyMove) -> tuple[str, bool]:
    return move.service, move.kind == "leader"


def _differences(service: str, before: Placement, after: Placement, former_leader: str) -> Iterator[KeyMove]:
    if before.partition != after.partition:
        yield KeyMove(service, "partition", (before.label,), (after.label,))
        return
    if before.leader != after.leader:
        yield KeyMove(service, "leader", _if_any(former_leader), _if_any(after.leader))

    gone = tuple(name for name in before.replicas if name not in after.replicas)
    added = tuple(name for name in after.replicas if name not in before.replicas)
    if gone or added:
        yield KeyMove(service, "replicas", gone, added)
    elif after.incoming and after.incoming != before.incoming:
        yield KeyMove(service, "moving", after.outgoing, after.incoming)
    elif before.incoming and not after.incoming:
        yield KeyMove(service, "cancelled", (), before.incoming)


def _if_any(name: str) -> tuple[str, ...]:
    return (name,) if name else ()
