"""The attributes, methods and fields that a class had in a release under another name, and what keeps them working.

`aliases` adds the old names to a class when its module is imported, so neither its source nor a type checker has them.
"""

from __future__ import annotations

from collections.abc import Mapping
from operator import attrgetter
from types import ModuleType
from typing import Any

MEMBERS = {
    "algorithms.keeper.state:State": "reign=leadership",
    "algorithms.keeper.zab.messages:Durable": "reign=leadership",
    "algorithms.keeper.zab.state:State": "reigns=leaderships",
    "nodes.faults:When": "deed=trigger",
    "playground.checks.models.catalogue:Model": "judge=check",
    "playground.checks.transactions.analysis:Analysis": "ruling=result",
    "playground.cli.handlers.check:FileVerdict": "rulings=results",
    "playground.debug.causes.graph:Point": "deeds=actions",
    "playground.runs.chaos.choices:Choices": "dice=rng",
    "playground.runs.chaos.subject:ExtraRequests": "deeds=actions",
    "playground.runs.narration.story.outcome:Outcome": "needs_help=is_unwell",
    "playground.runs.reports.on_screen.conclusion:Conclusion": "headline=sentence",
    "playground.runs.playing.run:CheckedService": "judges=checkers",
    "playground.runs.scenarios.scenario:Scenario": "climate=swarm_draw storm=fault_schedule",
    "playground.runs.steps.script:Script": "storm=schedule add_storm=add_schedule judged=checked_claims",
    "playground.extras.serving.server:Server": "judge=run_checks",
    "playground.session.language.resolve:Resolution": "dice=rng",
    "playground.session.language.steps:After": "deeds=actions",
    "playground.session.language.steps:At": "deeds=actions",
    "playground.session.language.steps:Changes": "deeds=actions",
    "playground.session.language.steps:Every": "deeds=actions",
    "playground.session.language.steps:Now": "deeds=actions",
    "playground.session.language.values:Ask": "wish=request",
    "playground.session.language.values:OnPoint": "deed=trigger",
    "playground.session.planted_bugs.catalogue:PlantedBug": "storm=chaos_scenario",
    "playground.session.planted_bugs.mutation:Collection": "storm=chaos_scenario",
    "playground.systems.broker.faults.kinds:BrokerFaults": "deeds=actions",
    "playground.systems.broker.faults.sequences:FaultsWithSequences": "deeds=actions",
    "playground.systems.keeper.faults.kinds:KeeperFaults": "deeds=actions",
    "playground.systems.replicated.faults:LogFaults": "deeds=actions",
    "playground.systems.ring.faults.kinds:RingFaults": "deeds=actions",
    "playground.testing.trial:CheckedCluster": "is_stormy=in_chaos outlast_storm=outlast_chaos",
    "tui.live.live:LiveRun": "judges=watchers",
}
"""By today's module and class: each `old=new`."""


def new_names(pairs: str) -> dict[str, str]:
    """An entry of `MEMBERS`, as the new name by the old one."""
    return dict(pair.split("=") for pair in pairs.split())


def add_old_members(module: ModuleType, classes: Mapping[str, str]) -> None:
    """Give the classes of a module their old names. `classes` has the entries of `MEMBERS` by the class's name."""
    for name, pairs in classes.items():
        kind = getattr(module, name)
        names = new_names(pairs)
        for old, new in names.items():
            setattr(kind, old, _alias(new))
        if issubclass(kind, tuple):
            from playground.io.keywords import old_keywords  # Not earlier: `playground` imports this module.

            kind.__new__ = staticmethod(old_keywords(**names)(kind.__new__))


def _alias(new: str) -> property:
    return property(attrgetter(new), lambda self, value: setattr(self, new, value))


def actions_method(faults: Any) -> Any:
    """The method `actions` of a system's own faults. A plug-in may define or override it as `deeds`."""
    return getattr(faults, "deeds", None) or faults.actions
