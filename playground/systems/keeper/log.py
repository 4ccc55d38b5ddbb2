"""What the event log learns from the keeper's turns, and what its messages carry."""

from __future__ import annotations

from typing import ClassVar

from algorithms.channels.segment import Segment
from algorithms.keeper import rules
from algorithms.keeper.zab import messages as zab
from algorithms.machine import Record
from nodes.observation import Turn
from playground.session.events.happening import Sort
from playground.session.events.service_log import ServiceLog
from playground.systems.keeper.sentences import KEEPER


def carried(message: Record) -> Record | None:
    """The content of a message, without the segments around it; None for an acknowledgement."""
    inner: Record | None = message
    while isinstance(inner, zab.PeerSegment | Segment | zab.Forwarded):
        match inner:
            case zab.PeerSegment(segment):
                inner = segment
            case zab.Forwarded(forwarded):
                inner = forwarded
            case _:
                inner = inner.carried
    return inner


class KeeperLog(ServiceLog):
    """A reign begins when a leader tells a follower that it is up to date, and ends when the leader votes again."""

    sentences = KEEPER
    notes: ClassVar = {
        rules.ELECTED: Sort.ELECTION, rules.ESTABLISHED: Sort.LEADER, rules.TRUNCATE: Sort.MOVE,
        rules.LEARNER_SILENT: Sort.SUSPICION, rules.SESSION_EXPIRED: Sort.SUSPICION,
        rules.CLIENT_EXPIRED: Sort.SUSPICION, rules.LOCK: Sort.EPOCH,
    }  # fmt: skip
    steps_down = (rules.NO_QUORUM, rules.ROLLOVER, rules.NEWER_PROMISE, rules.NEWER_HISTORY, rules.INIT_LIMIT)

    def __init__(self) -> None:
        super().__init__()
        self._coming: dict[str, int] = {}
        """The epoch that each server will lead once a quorum has its history."""
        self.on_send = {zab.PeerSegment: self._says, zab.Notification: self._votes}

    def _says(self, turn: Turn, _: str, message: zab.PeerSegment) -> None:
        carried = message.segment.carried
        if type(carried) is zab.NewLeader:
            self._coming[turn.node] = carried.epoch
        elif type(carried) is zab.UpToDate:
            epoch = self._coming.get(turn.node, 0)
            self.crown(turn, (epoch, ""), f"epoch {epoch}")

    def _votes(self, turn: Turn, _: str, message: zab.Notification) -> None:
        if message.role == "looking":
            self.end(turn.at, turn.node)
