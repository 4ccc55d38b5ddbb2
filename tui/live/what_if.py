"""A cluster or a scenario together with the settings in which the run on the screen differs from it."""

from __future__ import annotations

from dataclasses import dataclass

from playground.runs.scenarios.scenario import Scenario
from playground.runs.scenarios.what_if import edited
from playground.session.spec import Spec
from playground.session.variation import in_words, varied


@dataclass(frozen=True, slots=True)
class WhatIf:
    """`settings` are as `--set` takes them."""

    base: Spec | Scenario
    settings: tuple[str, ...] = ()

    def applied(self, where: str = "--set") -> Spec | Scenario:
        """Raises BadInput."""
        if isinstance(self.base, Scenario):
            return edited(self.base, self.settings, where)
        return varied(self.base, self.settings, where) if self.settings else self.base

    @property
    def heading(self) -> str:
        """For the header; empty if nothing is changed."""
        return f"what if {in_words(self.settings)}" if self.settings else ""


def spec_of(what: Spec | Scenario) -> Spec:
    """The cluster itself, or that of the scenario."""
    return what.spec if isinstance(what, Scenario) else what
