"""What the event log learns from the turns of a primary and its backups."""

from __future__ import annotations

from typing import ClassVar

from algorithms.primary_backup import rules
from algorithms.primary_backup.messages import StateUpdate
from nodes.observation import Turn
from playground.session.events.happening import Sort
from playground.systems.primary_backup.sentences import PRIMARY_BACKUP
from playground.systems.replicated.log import ReplicatedLog


class PrimaryBackupLog(ReplicatedLog):
    """Only a primary sends its state."""

    sentences = PRIMARY_BACKUP
    notes: ClassVar = {rules.TAKE_OVER: Sort.LEADER, rules.GIVE_WAY: Sort.ELECTION, rules.GIVE_UP: Sort.SUSPICION}
    steps_down: ClassVar = (rules.GIVE_WAY,)

    def __init__(self) -> None:
        super().__init__()
        self.on_send[StateUpdate] = self._leads

    def _leads(self, turn: Turn, _: str, message: StateUpdate) -> None:
        self.crown(turn, (message.epoch, message.primary), f"epoch {message.epoch}")
