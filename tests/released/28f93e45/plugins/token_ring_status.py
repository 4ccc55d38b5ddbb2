"""How the token ring is doing, for its tile and for the list of what happened."""

from __future__ import annotations

from typing import ClassVar

from token_ring import Token

from nodes.observation import Turn
from playground.runs.status.reporter import Reporter
from playground.runs.status.values import Health, Status
from playground.runs.status.words import listed


class TokenReporter(Reporter):
    """The ring stands still while a server is missing."""

    title = "the token ring"
    episodes: ClassVar = {Token: "search"}
    has_warned = False

    def status(self) -> Status:
        if missing := self.servers.missing(self.servers.names):
            timer = self.world.timer(self.servers.names[0], self.service, "lost")
            sentence = f"{self.servers.absence(missing)}, so the token cannot go round."
            return Status(Health.DOWN, "ring is broken", sentence, "search", due=timer.due if timer else 0)
        return Status(Health.OK, "healthy", "The token goes round.")

    def narrate(self, turn: Turn | None) -> None:
        holders = self.system.in_role(self.world, self.service, "holder")
        if len(holders) > 1 and not self.has_warned:
            self.say(f"{listed(holders)} each have a token.", holders, Health.DOWN, is_outcome=True)
        self.has_warned = len(holders) > 1


REPORTER = TokenReporter
