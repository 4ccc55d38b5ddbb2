"""What a primary and its backups go through: the sorts of their events, and their story."""

from typing import Any, ClassVar

from algorithms.machine import Note
from algorithms.primary_backup import rules
from nodes.observation import Turn
from playground.health import Health, LineKind, Narrator, cites
from playground.model import Chapter, Sort, rules_in
from playground.systems.primary_backup.state import PrimaryBackupState
from playground.systems.replicated import ReplicatedLog
from playground.text import lasting, listed, they

PRIMARY_BACKUP = Chapter(
    "primary_backup",
    rules_in(rules),
    "One primary copies each write to its backups. There is no voting: a backup takes over when the primary "
    "goes silent. Each takeover starts a new epoch.",
    {"backup": "n2"},
)


class PrimaryBackupLog(ReplicatedLog):
    chapters = (PRIMARY_BACKUP, *ReplicatedLog.chapters)
    notes: ClassVar = {rules.TAKE_OVER: Sort.LEADER, rules.GIVE_WAY: Sort.ELECTION, rules.GIVE_UP: Sort.SUSPICION}
    steps_down: ClassVar = (rules.GIVE_WAY,)


class PrimaryBackupNarrator(Narrator):
    cues = (rules.TAKE_OVER, rules.GIVE_WAY, rules.GIVE_UP)
    timer = "takeover"

    def __init__(self, *given: Any) -> None:
        super().__init__(*given)
        self._primary = ""
        """The newest one, until its loss has been told."""
        self._has_begun = False

    def narrate(self, state: PrimaryBackupState, turn: Turn | None) -> None:
        if self._primary and not self.servers.runs(self._primary) and not state.primaries:
            self.say(f"The primary {self.servers.absence([self._primary])}.", (self._primary,), Health.DOWN)
        self._primary = state.leader
        if turn is not None:
            self._tell_turn(state, turn)

    def _tell_turn(self, state: PrimaryBackupState, turn: Turn) -> None:
        name = turn.node
        machine = state.machines[turn.node]
        if cites(turn, rules.TAKE_OVER):
            rivals = [primary for primary in state.primaries if primary != name]
            silence = self.world.now - self.timer_set[name] if name in self.timer_set else machine.takeover_delay
            text = f"{name} has heard no primary for {lasting(silence)} and takes over."
            if rivals:
                text = f"{name} takes over, but {they(rivals, 'is', 'are')} primary too: a split brain."
            if machine.state.epoch == 1 and not self._has_begun:
                text = f"{name} becomes the first primary."
            self.say(
                text, (name, *rivals), Health.DOWN if rivals else Health.OK, is_outcome=True, kind=LineKind.ELECTED
            )
            self._has_begun = True
        elif cites(turn, rules.GIVE_WAY):
            winner = machine.state.primary
            self.timer_set[name] = turn.at
            text = f"{name} gives way to {winner} and drops any writes that {winner} lacks."
            self.say(text, (name, winner), Health.DEGRADED, is_outcome=True)
        elif self.settings.replication != "asynchronous":  # Otherwise it has never waited.
            notes = (effect.words for effect in turn.effects if type(effect) is Note and effect.words is not None)
            new = [note.values["backup"] for note in notes if note.rule is rules.GIVE_UP]
            self.say(
                f"{name} has not heard {listed(new)} for too long, and stops waiting.", (name, *new), Health.DEGRADED
            )
