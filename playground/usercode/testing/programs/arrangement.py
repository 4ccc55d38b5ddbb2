"""Finds the simulation in which plain programs work: their services, their hosts, their start times and their input.

The dry run is played again whenever it shows that one of these must change. Programs that cannot work are refused.
"""

import os
import re
import sys
from collections import Counter

from msgspec.structs import replace

from algorithms.machine import counted
from algorithms.units import SECOND
from playground.checks import Remark
from playground.io import BadInput, brief
from playground.model.catalogue import names
from playground.system_api import system_of
from playground.usercode.hosts.program import is_own_import_mistake
from playground.usercode.testing.plan import Choice, Plan
from playground.usercode.testing.programs.dry_run import DryRun
from playground.usercode.testing.programs.observations import ProgramObservations
from playground.usercode.testing.programs.peers import as_cluster, with_leader
from playground.usercode.testing.programs.rejections import crash_on_input
from playground.usercode.testing.programs.setup import Setup
from playground.usercode.testing.programs.topics import with_input
from playground.usercode.testing.programs.writes import with_writes

PROBE = 5 * SECOND
"""For how long the programs run beside all services, to see which they connect to."""
REPEATED = 3
"""A request that is refused so often, or a program that crashes so often, will not get better."""


def observe_programs(setup: Setup) -> tuple[Plan, ProgramObservations]:
    """The beginning of a plan, which makes the programs work, and what they do under it. Raises BadInput."""
    plan, run = _with_services(Plan(setup=setup))
    if setup.client and not run.seen.has_failed and not {"get", "put"} <= {*run.seen.functions}:
        raise BadInput(
            f"{brief(setup.client)} must define get(key) and put(key, value), and its top-level code must finish"
        )
    plan = with_leader(as_cluster(_if_started(plan, run), run.seen), run.seen)
    setup = plan.setup
    nodes = {*plan.setup.program_nodes()}
    has_latecomers = nodes - {*setup.peers} or setup.has_input
    if setup.one_host and setup.warm_up and has_latecomers and not (setup.writes and run.seen.prompts):
        run = DryRun(setup)  # The other programs and the typing now start when the servers are ready.
    if setup.writes:
        plan = with_writes(plan, run.seen)
        run = DryRun(plan.setup)
    is_waiting = not nodes <= {*run.seen.ended} and not run.seen.has_crashed and not setup.promises.get("ends")
    if is_waiting and not setup.input and not setup.scenario and run.unwritten_topics():
        plan, run = with_input(plan, run)
        plan = _if_started(plan, run)
    return plan, run.seen


def _with_services(plan: Plan) -> tuple[Plan, DryRun]:
    stated = plan.setup
    may_move = not stated.services and not stated.scenario
    # Several programs without a service mostly meet at localhost, so that is tried first.
    if (len(stated.lines) > 1 or stated.servers or stated.writes) and not stated.scenario and not stated.systems():
        shared, run = _on_one_host(plan)
        if run.is_self_contained():
            return shared, run
    if may_move and stated.hides_imports():
        plan = _with_used_services(plan)
    if may_move and stated.lossy:
        plan = plan.with_setup(services=tuple(_larger(system) or system for system in plan.setup.systems()))
    run = DryRun(plan.setup, stops_for=_movable(plan.setup) if may_move else ())
    if may_move and (moved := _moved(plan, run)) is not None:
        plan = moved
        run = DryRun(moved.setup)
    if run.meets_at_localhost():
        plan = plan.with_setup(one_host=True)
        run = DryRun(plan.setup)
    return plan, run


def _on_one_host(plan: Plan) -> tuple[Plan, DryRun]:
    """The programs start in turn, unless they listen at once anyway, or work better when they start together."""
    plan = plan.with_setup(one_host=True)
    together = DryRun(plan.setup)
    _refuse_missing_libraries(together)
    if not together.seen.has_joiners and not together.crashes:
        return plan, together
    run = DryRun(replace(plan.setup, in_turn=together.seen.programs))
    gained = len(run.seen.listeners) - len(together.seen.listeners)
    before, after = (sum(crash.node in run.seen.listeners for crash in tried.crashes) for tried in (together, run))
    if (gained, before - after, run.seen.has_joiners) <= (0, 0, False):
        return plan, together
    return plan.with_setup(in_turn=tuple(node for node in run.seen.programs if node in run.seen.listeners)), run


def _is_installed(system: str) -> bool:
    try:
        system_of(system).load_adapter()
    except BadInput:
        return False
    return True


def _larger(system: str) -> str:
    return system_of(system).load_adapter().larger


def _movable(setup: Setup) -> list[str]:
    return [system for system in setup.systems() if _larger(system) and _is_installed(_larger(system))]


def _with_used_services(plan: Plan) -> Plan:
    """The services that the scripts name or connect to, or else those whose libraries have been imported."""
    named = plan.setup.systems()
    offered = [
        system
        for system in names()
        if system_of(system).client_libraries and (system in named or _is_installed(system))
    ]
    probe = plan.with_setup(services=tuple(offered), lossy=False, topics=(), input=())
    run = DryRun(probe.setup, PROBE, _movable(probe.setup))
    if (moved := _moved(probe, run)) is not None:  # What the programs do after that request is still unknown.
        probe = moved
        run = DryRun(moved.setup, PROBE)
    systems = dict(zip(offered, probe.setup.services, strict=True))
    used = [system for system in offered if system in named or systems[system] in run.dialled()]
    imported = [system for system in names() if run.imported() & {*system_of(system).client_libraries}]
    services = tuple(systems.get(system, system) for system in used or imported)
    return replace(plan, choices=probe.choices).with_setup(services=services)


def _moved(plan: Plan, run: DryRun) -> Plan | None:
    """The plan with a larger system in the place of one that lacks a request; None if none does."""
    for system in _movable(plan.setup):
        if needed := _needed(run, system):
            request = next(iter(needed))
            larger = _larger(system)
            what = f"the test uses {_word(larger)} because the programs need {request}"
            choice = Choice(
                "service", f"{system} does not support a required request", what, "--service NAME", is_announced=True
            )
            services = tuple(larger if other == system else other for other in plan.setup.systems())
            return plan.choosing(choice).with_setup(services=services)
    return None


def _needed(run: DryRun, service: str) -> Counter[str]:
    """How often each request was refused. What a client tries while it connects counts only if a crash quotes it."""
    crashes = " ".join(crash.text for crash in run.crashes).upper()
    return Counter({
        request: count
        for (request, is_optional), count in run.unserved(service).items()
        if not is_optional or request in crashes or f"'{request.split()[-1]}'" in crashes
    })  # fmt: skip


def _if_started(plan: Plan, run: DryRun) -> Plan:
    """Raise BadInput if the programs do not work even without faults, for a reason that no check would report."""
    for service in run.services:
        for request, count in _needed(run, service.name).most_common(1):
            what = f"{request}, which {_word(service.kind)} does not support"
            if run.crashes or count >= REPEATED:
                how = f"{run.crashes[0].node} fails after sending" if run.crashes else "the programs keep sending"
                remedy = run.instead(service.name, request) or _remedy(service.kind)
                raise BadInput(f"without faults, {how} {what}; {remedy}")
            plan = plan.remarking(Remark("unserved", f"a program sends {what}, and continues without it"))
    _refuse_missing_libraries(run)
    if crash_on_input(run.setup, run.seen):  # The plan asks for real records.
        return plan
    for node, count in Counter(crash.node for crash in run.crashes).items():
        last = [crash for crash in run.crashes if crash.node == node][-1]
        if count >= REPEATED and node not in run.seen.ended and run.is_recent(last.at):
            sentence = f"without faults, {node} crashes repeatedly ({counted(count, 'time')})"
            raise BadInput(f"{sentence}, so there is nothing to test: {brief(last.text, 300)}")
    return plan


def _refuse_missing_libraries(run: DryRun) -> None:
    for crash in run.crashes:
        if crash.text.startswith(ModuleNotFoundError.__name__):  # Python's own form: the name, and then the message.
            remedy = _remedy_for_import(crash.text, run.setup)
            raise BadInput(f"{crash.node} cannot start: {brief(crash.text, 200)}{remedy}")


def _remedy_for_import(failure: str, setup: Setup) -> str:
    """What follows the failure. No library stands in for a module of the program's own."""
    if any(is_own_import_mistake(failure, folder) for folder in setup.folders()):
        return ""
    module = re.search(r"No module named '(\w+)", failure)
    if module and (os.path.isdir(module[1]) or os.path.isfile(f"{module[1]}.py")):
        return "; it is in the working directory, so add --env PYTHONPATH=."
    return f"; if that is a library, install it in the playground's environment ({sys.executable})"


def _remedy(system: str) -> str:
    if not (larger := _larger(system)):
        return "the protocols reference lists the supported requests"
    try:
        system_of(larger).load_adapter()
    except BadInput as missing:
        return str(missing)
    return f"use --service {_word(larger)}"


def _word(system: str) -> str:
    return system.replace("_", "-")
