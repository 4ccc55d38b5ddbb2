"""Goes from the options to an experiment: it reads the sources, plays the dry run, plans, and builds the scenarios."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from algorithms.machine import counted
from playground.checks import Evidence, Remark
from playground.config import OPTIONS, NodeOptions, node_of, node_options, timings_in_words
from playground.experiments import can_search
from playground.io import as_argument, visible
from playground.scripts.files import Scenario, built_in_scenarios, load
from playground.serve import allowing
from playground.system_api import system_of
from playground.usercode.hosts.maelstrom import hosting, is_python_file, read_changes, recognise
from playground.usercode.testing.node_plan import plan_node
from playground.usercode.testing.observations import NodeObservations, observe_node
from playground.usercode.testing.options import Options
from playground.usercode.testing.plan import Plan, Scope
from playground.usercode.testing.programs.arrangement import observe_programs
from playground.usercode.testing.programs.plan import plan_programs
from playground.usercode.testing.programs.setup import scenario_of, setup_of
from playground.usercode.testing.sources import IN_WORDS, Kind, node_syntax


class Experiment(NamedTuple):
    """A plan that is ready to run. `name` is the code as the user has called it, and a report begins with `opening`."""

    name: str
    plan: Plan
    scenario: Scenario
    opening: tuple[str, ...] = ()
    alone: Scenario | None = None
    """The scenario of `plan.alone`."""
    widened: Callable[[Evidence], Experiment | None] = lambda evidence: None
    """The experiment that the evidence of the runs so far calls for; None if it is still this one."""

    @property
    def is_of_programs(self) -> bool:
        return bool(self.plan.setup.lines)

    @property
    def is_in_real_time(self) -> bool:
        return hosting.is_real_time(self.scenario.spec)

    @property
    def scope(self) -> Scope:
        if self.is_of_programs:
            return Scope(checks=self.plan.checks)
        kinds = self.scenario.chaos.kinds if self.scenario.chaos else ()
        return Scope(workloads=(hosting.workload_of(self.scenario.spec),), faults=tuple(kinds))


def prepare(options: Options, kind: Kind) -> Experiment:
    """Raises BadInput."""
    if kind == "programs":
        return _of_programs(options)
    line = options.programs[0]
    stated = options.node_settings
    given = NodeOptions(changes=_written(stated), real_time=options.real_time)
    with node_options(given):
        scenario, declared = hosting.declared(line, given.changes, is_node=True)
    if is_python_file(line) and (not options.kind or recognise(line)):
        experiment = _of_node(line, line, given, stated, allowed=options.allow)
    else:
        given = given._replace(node=line, changes=_written(read_changes(declared) | stated))
        experiment = _of_node(line, scenario, given, stated, allowed=options.allow)
    return experiment._replace(opening=_opening(experiment, kind, read_changes(declared), options))


def prepare_scenario(name: str, profile: str | None = None, settings: Sequence[str] = ()) -> Experiment:
    """For a scenario or a file, under the current `NodeOptions`. Raises BadInput.

    Only a user's servers in a built-in scenario get a plan. Any other scenario states what it wants.
    """
    scenario = load(name, settings)
    given = OPTIONS.get()
    node = node_of(scenario.spec)
    if node and (is_python_file(name) or (name in built_in_scenarios() and profile is None)):
        return _of_node(given.node or name, name, given, read_changes(given.changes), profile)
    return Experiment(node or name, Plan(), scenario.with_profile(profile))


def _of_node(
    node: str,
    name: str,
    given: NodeOptions,
    stated: Mapping[str, str],
    profile: str | None = None,
    allowed: Sequence[str] = (),
) -> Experiment:
    """`name` and `given` load the scenario that the plan changes. The `allowed` checks may fail in it."""

    def scenario_with(settings: Mapping[str, str]) -> Scenario:
        with node_options(given._replace(changes=_written({**settings, **read_changes(given.changes)}))):
            return load(name).with_profile(profile)

    def planned(seen: NodeObservations) -> Experiment:
        def widened(evidence: Evidence) -> Experiment | None:
            later = seen.updated(evidence)
            return None if plan_node(stated, syntax, later) == plan else planned(later)

        plan = plan_node(stated, syntax, seen)
        scenario = allowing(scenario_with(plan.settings), allowed)
        alone = allowing(scenario_with({**plan.alone.settings, "nodes": "1"}), allowed) if plan.alone else None
        opening = tuple(choice.sentence for choice in plan.choices if choice.topic == "faults")
        return Experiment(visible(node), plan, scenario, opening, alone, widened)

    syntax = node_syntax(hosting.code_of(node), node)
    return planned(observe_node(scenario_with, stated, syntax))


def _opening(experiment: Experiment, kind: Kind, declared: Mapping[str, str], options: Options) -> tuple[str, str]:
    """What the code is taken for, and the command that states it. `declared` are the code's own settings."""
    name = experiment.name
    plan = experiment.plan
    spec = experiment.scenario.spec
    varies = plan.sizes and can_search(experiment.scenario)
    sizes = f"{min(plan.sizes)} to {max(plan.sizes)} servers" if varies else counted(len(spec.nodes), "server")
    clock = "real" if hosting.is_real_time(spec) else "simulated"
    workload = hosting.workload_of(spec)
    settings = {**declared, **plan.settings, **options.node_settings}
    settings |= {"faults": plan.search_faults} if plan.search_faults else {}
    changes = _written({key: value for key, value in settings.items() if key not in ("workload", "vary")})
    purpose = "custom workload" if workload == "own" else f"{workload} workload"
    what = f"Testing {name} as {IN_WORDS[kind]} ({purpose}, {sizes}) in {clock} time."
    again = f"playground test {as_argument(name)} --workload {workload}"
    again += f" --with {as_argument(changes)}" if changes else ""
    again += "".join(f" --allow {as_argument(check)}" for check in options.allow)
    again += " --real-time" if options.real_time else ""
    return what, f"To change these settings, edit this command: {visible(again)}"


def _written(settings: Mapping[str, str]) -> str:
    """As `--with` takes them. A scenario keeps that text, for the command that repeats one of its runs."""
    return ",".join(f"{key}={value}" for key, value in settings.items())


def _of_programs(options: Options) -> Experiment:
    setup = setup_of(options)
    arranged, seen = observe_programs(setup)
    plan = plan_programs(arranged, seen)
    scenario = scenario_of(plan.setup, with_faults=True).with_profile(options.profile)
    systems = (system_of(service.kind) for service in scenario.spec.services)
    protocols = " and ".join(system.load_adapter().protocol for system in systems if system.adapter)
    against = protocols and f" against {protocols} on {counted(len(scenario.spec.nodes), 'server')}"
    opening = (
        f"Testing {setup.describe()}{against} in simulated time.",
        *(Remark(choice.topic, choice.what).sentence for choice in plan.choices if choice.is_announced),
        *timings_in_words(scenario.spec),
        *seen.unreal_timeouts,
    )
    name = setup.describe() if len(setup.lines) == 1 else "The code"
    return Experiment(name, plan, scenario, tuple(map(visible, opening)))
