"""The random faults of a replicated log: leadership transfers and changes of the voters."""

from __future__ import annotations

from typing import TYPE_CHECKING

from playground.io.keywords import old_keywords
from playground.session.language.steps import StepAction, StepActions
from playground.session.language.values import Ask, Choice, Named, Some
from playground.systems.replicated.verbs import Members, Transfer

if TYPE_CHECKING:
    from playground.session.plugin.faults import FaultDraws


class LogFaults:
    """The requests name no service, so they go to the first one that supports them."""

    kinds = ("transfer", "members")

    @old_keywords(weather="draws")
    def begin(self, draws: FaultDraws) -> None: ...

    @old_keywords(weather="draws")
    def deeds(self, kind: str, lasts: int, draws: FaultDraws) -> StepActions:
        if kind == "transfer":
            return (StepAction(Ask(Transfer(Named(draws.target(draws.servers))))),)
        return self._members(lasts, draws)

    def _members(self, lasts: int, draws: FaultDraws) -> StepActions:
        """Reduce the voters for a while, to no fewer than three."""
        fewest = min(3, len(draws.servers))
        voters = draws.shuffled(draws.servers)[: draws.between(fewest, len(draws.servers))]
        fewer = Ask(Members(tuple(Named(name) for name in sorted(voters))))
        return StepAction(fewer), StepAction(Ask(Members((Some(Choice.ALL),))), lasts)
