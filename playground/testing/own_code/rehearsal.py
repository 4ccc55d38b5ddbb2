"""Makes the plan of a test from runs without faults. It says what it has concluded, so that the user can correct it."""

from __future__ import annotations

import os
import re
from typing import NamedTuple

from algorithms.machine import counted
from playground.checks.evidence import PEER_MESSAGE, Evidence, Remark, Seen, heard
from playground.io.escaping import as_argument, visible
from playground.runs.scenario import Scenario, built_in, load
from playground.search.own_nodes import SIZES, can_search
from playground.session.own_code import OPTIONS, Habits, NodeOptions, hosting, node_of, node_options
from playground.session.plugin.registry import system_of
from playground.testing.own_code.recognition import IN_WORDS, Kind
from playground.testing.programs import rehearsal as of_programs
from playground.testing.programs.setup import Setup

FOR_ONE_SERVER = re.compile(r"(?i)single|(?<![a-z0-9])[356]_?a(?![a-z0-9])")
"""A path that says so, or that names such a part of the Gossip Glomers exercises."""


class Plan(NamedTuple):
    """What to test. `name` is the code as the user has called it, and `opening` says what was concluded."""

    name: str
    scenario: Scenario
    opening: tuple[str, ...] = ()
    sizes: tuple[int, ...] = ()
    """The numbers of servers in the fast search; none for the scenario's own."""
    changes: str = ""
    """What the user has said and what we have found, in the words of `--with`."""
    evidence: Evidence = Evidence()
    """What the rehearsal demands of a pass, and its doubts."""
    alone: Scenario | None = None
    """The same on one server, for code that has sent nothing to the others. A failure there is no guess of ours."""
    question: Remark | None = None
    """The guess of ours that a failure on several servers may be due to."""
    programs: of_programs.Plan | None = None


# ---------------------------------------------------------------- the code of one server


def plan_for_node(line: str, kind: Kind, options: NodeOptions) -> Plan:
    """The plan for a class or a Maelstrom program, with the user's `options`. Raises BadInput."""
    with node_options(options):
        scenario, own = hosting().declared(line, options.changes)
    is_file = line.endswith(".py") and os.path.isfile(line)
    with node_options(options if is_file else options._replace(node=line, changes=_joined(own, options.changes))):
        plan = plan_of_scenario(line if is_file else scenario)
    return plan._replace(opening=_opening(plan, kind, own))


def plan_of_scenario(name: str, profile: str | None = None) -> Plan:
    """The plan for a scenario or a file, under the current `NodeOptions`. Raises BadInput.

    Where a user's servers run in a built-in scenario, they get all faults that they are built to survive.
    """
    scenario, options = load(name), OPTIONS.get()
    node = node_of(scenario.spec)
    is_open = name.endswith(".py") or name in built_in()
    if not node or not is_open or (profile is not None and not name.endswith(".py")):
        return Plan(node or name, scenario.with_profile(profile))
    habits, stated = hosting().habits(scenario.spec), _keys(options.changes)
    found = []
    if "nodes" not in stated and (size := _size_in_code(name, habits)):
        habits, found, stated = _habits_on(name, size), [f"nodes={size}"], [*stated, "nodes"]
    if habits.lacks_cas and "cas" not in stated:
        found.append("cas=0")
    is_apart = habits.shares_data and not habits.talks and len(scenario.spec.nodes) > 1
    is_guess = is_apart and habits.serves and "nodes" not in stated
    if is_guess and FOR_ONE_SERVER.search(node):
        found, is_apart, is_guess = [*found, "nodes=1"], False, False
    scenario, changes, sentence = _under_faults(name, *found)
    sizes = SIZES if "nodes" not in (*stated, *_keys(*found)) else ()
    plan = Plan(node, scenario.with_profile(profile), (sentence,) if sentence else (), sizes, changes)
    if is_apart:
        plan = _suspecting_one_server(plan, habits)
    return plan._replace(alone=_under_faults(name, *found, "nodes=1")[0]) if is_guess else plan


def _size_in_code(name: str, habits: Habits) -> int:
    """The number of servers that the code names and cannot do without; 0 if it works on our usual few."""
    if not habits.named_sizes or not _habits_on(name, min(SIZES)).has_offended:
        return 0
    return next((size for size in habits.named_sizes if not _habits_on(name, size).has_offended), 0)


def _habits_on(name: str, servers: int) -> Habits:
    options = OPTIONS.get()
    with node_options(options._replace(changes=_joined(options.changes, f"nodes={servers}"))):
        return hosting().habits(load(name).spec)


def _under_faults(name: str, *found: str) -> tuple[Scenario, str, str]:
    """The scenario with the changes that we have `found`, all its changes, and a sentence about its faults."""
    options = OPTIONS.get()
    changes = _joined(*found, options.changes)
    with node_options(options._replace(changes=changes)):
        scenario = load(name)
    faults, sentence = hosting().survivable(scenario, name, changes)
    changes = _joined(faults, changes)
    with node_options(options._replace(changes=changes)):
        return (load(name) if faults else scenario), changes, sentence


def _suspecting_one_server(plan: Plan, habits: Habits) -> Plan:
    needed: Seen = heard(0, 0, is_needed=True)
    if not habits.serves:
        return plan._replace(evidence=Evidence(seen=(needed,)))
    advice = f"if it is meant for a single server, run: playground test {as_argument(plan.name)} --nodes 1"
    question = Remark("apart", f"{visible(plan.name)} never sends a message to another server", advice)
    return plan._replace(evidence=Evidence(seen=(Seen(PEER_MESSAGE, needed.name, 0, 0, question),)), question=question)


def _opening(plan: Plan, kind: Kind, declared: str) -> tuple[str, str]:
    """What the code is taken for, and the command that states it. `declared` are the code's own changes."""
    spec = plan.scenario.spec
    varies = plan.sizes and can_search(plan.scenario)
    sizes = f"{min(plan.sizes)} to {max(plan.sizes)} servers" if varies else counted(len(spec.nodes), "server")
    clock = "real" if hosting().is_real_time(spec) else "virtual"
    workload = hosting().workload_of(spec)
    latest = dict(zip(_keys(declared, plan.changes), _joined(declared, plan.changes).split(","), strict=True))
    changes = _joined(*(change for key, change in latest.items() if key not in ("workload", "vary")))
    purpose = "with its own requests" if workload == "own" else f"for {workload}"
    what = f"Testing {visible(plan.name)} as {IN_WORDS[kind]} {purpose}, on {sizes} in {clock} time."
    again = f"playground test {as_argument(plan.name)} --workload {workload}"
    again += f" --with {as_argument(changes)}" if changes else ""
    return what, f"To change that, edit: {visible(again)}"


def _joined(*changes: str) -> str:
    return ",".join(filter(None, changes))


def _keys(*changes: str) -> list[str]:
    return [change.partition("=")[0].strip() for change in _joined(*changes).split(",")]


# ---------------------------------------------------------------- plain programs


def plan_for_programs(setup: Setup, profile: str | None) -> Plan:
    """Raises BadInput."""
    found = of_programs.plan_of(setup)
    scenario = found.scenario.with_profile(profile)
    systems = (system_of(service.kind) for service in scenario.spec.services)
    protocols = " and ".join(system.load_adapter().protocol for system in systems if system.adapter)
    against = protocols and f" against {protocols} on {counted(len(scenario.spec.nodes), 'server')}"
    opening = (f"Testing {setup.in_words()}{against}, in virtual time.", *found.conclusions)
    return Plan(
        setup.in_words() if len(setup.lines) == 1 else "The code",
        scenario,
        tuple(map(visible, opening)),
        evidence=found.evidence,
        programs=found._replace(scenario=scenario),
    )
