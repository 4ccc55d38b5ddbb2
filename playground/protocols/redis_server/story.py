"""What Redis' servers go through: the sorts of their events, and their story."""

from typing import Any, ClassVar

from algorithms.machine import Note
from algorithms.redis_server import rules
from nodes.observation import Turn
from playground.cluster.event_log import note_clause
from playground.health import Health, Narrator, cites
from playground.model import Chapter, Sort, rules_in
from playground.protocols.redis_server.state import RedisState
from playground.system_api import ServiceNotes
from playground.text import they

REDIS = Chapter(
    "redis_server",
    rules_in(rules),
    "The primary logs each write in its append-only file, and copies it to the replicas without waiting for "
    "them. Each failover starts a new epoch.",
)


class RedisNotes(ServiceNotes):
    chapters = (REDIS,)
    notes: ClassVar = {rules.PROMOTE: Sort.LEADER, rules.DEMOTE: Sort.ELECTION, rules.SUSPECT: Sort.SUSPICION}
    steps_down: ClassVar = (rules.DEMOTE,)


class RedisNarrator(Narrator):
    cues = (rules.PROMOTE, rules.DEMOTE, rules.FULL_SYNC)

    def __init__(self, *given: Any) -> None:
        super().__init__(*given)
        self._primary = ""
        """The newest one, until its loss has been told."""

    def narrate(self, state: RedisState, turn: Turn | None) -> None:
        if self._primary and not state.leader and not self.servers.runs(self._primary):
            rest = "" if state.settings.failover else " Failover is off."
            self.say(f"The primary {self.servers.absence([self._primary])}.{rest}", (self._primary,), Health.DOWN)
        self._primary = state.leader
        if turn is None:
            return
        name = turn.node
        if cites(turn, rules.PROMOTE):
            rivals = [leader.node for leader in state.leaders if leader.works and leader.node != name]
            rest = f" {they(rivals, 'does', 'do')} not know that yet." if rivals else ""
            health = Health.DEGRADED if rivals else Health.OK
            self.say(f"The replicas promote {name} to primary.{rest}", (name, *rivals), health, is_outcome=True)
        if cites(turn, rules.DEMOTE):
            self.say(f"{name} learns that it was replaced, and refuses writes.", (name,), Health.DEGRADED)
        for each in turn.effects:
            if type(each) is Note and each.rule == rules.FULL_SYNC.id:
                self.say(f"{note_clause('', name, each)}.", (name,), Health.DEGRADED, is_outcome=True)
