"""The random faults of a replicated log: leadership transfers and changes of the voters."""

from __future__ import annotations

from typing import TYPE_CHECKING

from playground.session.language.steps import StepAction, StepActions
from playground.session.language.values import Ask, Choice, Named, Some
from playground.systems.replicated.verbs import Members, Transfer

if TYPE_CHECKING:
    from playground.session.plugin.faults import FaultDraws


class LogFaults:
    """The requests name no service, so they go to the first one that supports them."""

    kinds = ("transfer", "members")

    def begin(self, weather: FaultDraws) -> None: ...

    def deeds(self, kind: str, lasts: int, weather: FaultDraws) -> StepActions:
        if kind == "transfer":
            return (StepAction(Ask(Transfer(Named(weather.target(weather.servers))))),)
        return self._members(lasts, weather)

    def _members(self, lasts: int, weather: FaultDraws) -> StepActions:
        """Reduce the voters for a while, to no fewer than three."""
        fewest = min(3, len(weather.servers))
        voters = weather.shuffled(weather.servers)[: weather.between(fewest, len(weather.servers))]
        fewer = Ask(Members(tuple(Named(name) for name in sorted(voters))))
        return StepAction(fewer), StepAction(Ask(Members((Some(Choice.ALL),))), lasts)
