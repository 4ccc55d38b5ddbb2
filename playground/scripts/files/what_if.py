"""A scenario with other settings, as if its file had been edited."""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from itertools import chain
from pathlib import Path

from msgspec.structs import replace

from algorithms.machine import counted
from playground.config import (
    REAL_SETTLE,
    USE,
    as_options,
    conflicts_in,
    format_for_title,
    key_of,
    migrated,
    relative_settings,
    remarks_on,
    replace_product_names,
    time_to_settle,
    values_by_key,
    varied,
    with_requested_services,
)
from playground.io import BadInput, brief, problem_of
from playground.language import affected_nodes, checks_of, names_of, no_such, parse_step, write_step
from playground.model import AnyOf, Partition, Show, Spec, commands_in
from playground.nemesis import for_production, preserving_settings
from playground.record import MAY_FAIL
from playground.scripts.files.chaos_script import after_real_start, has_real_start, names_after
from playground.scripts.files.scenario import Scenario, ScriptSource, load, script_scenario
from playground.scripts.files.script_header import read_checks
from playground.scripts.files.single_fault import FAULT, ONLY_FAULT, with_fault, without_fault
from playground.scripts.steps import VALUE_PLACEHOLDER


def load_edited(name: str | Path, settings: Sequence[str] = ()) -> Scenario:
    """Load a built-in scenario by name, or load one from a script, a TOML file, or a Python file that implements a
    server. `settings` is a list of overrides such as `"nodes=3"`, as for `--set`. Raises `BadInput` if a setting is
    unknown or makes a step impossible.
    """
    if isinstance(settings, str | Mapping) or not all(isinstance(setting, str) for setting in settings):
        raise BadInput(f'settings must be a list of strings such as ["nodes=3"], not {brief(repr(settings))}')
    return edited(load(os.fspath(name), settings), settings, "settings")


def edited(scenario: Scenario, settings: Sequence[str], where: str = "--set") -> Scenario:
    """Its steps and what it expects stay. Raises BadInput, also if a step is impossible in the new cluster."""
    settings, migration_remarks = migrated(scenario.spec, settings)
    changed = _with_settings(scenario, settings, where)
    if not migration_remarks:
        return changed
    return replace(changed, remarks=tuple(dict.fromkeys((*changed.remarks, *migration_remarks))))


def _with_settings(scenario: Scenario, settings: Sequence[str], where: str) -> Scenario:
    if not settings:
        return scenario
    if accepting := [setting for setting in settings if key_of(setting) == MAY_FAIL]:
        of_cluster = [setting for setting in settings if setting not in accepting]
        return _accepting(_with_settings(scenario, of_cluster, where), accepting, where)
    if scenario.chaos and FAULT in values_by_key(settings):
        raise BadInput(f"{scenario.where}: {ONLY_FAULT}; remove the random faults ([chaos] or --profile)")
    changed = (
        _read_again(scenario, scenario.source, settings) if scenario.source else _varied(scenario, settings, where)
    )
    if (chaos := scenario.chaos) is not None:
        if chaos.fitted:
            chaos = for_production(chaos, changed.spec, changed.lines, chaos.fitted)  # The timeouts may be others now.
        chaos = preserving_settings(chaos, settings)
    return replace(
        changed,
        # The sentence that states its point was written for its own settings.
        lines=tuple(
            line for line in changed.lines if not (isinstance(line.step, Show) and VALUE_PLACEHOLDER in line.step.label)
        ),
        chaos=chaos,
        is_edited=True,
        typed=scenario.typed and scenario.typed + as_options(settings),
    )


def _accepting(scenario: Scenario, settings: Sequence[str], where: str) -> Scenario:
    """Let the checks fail that these settings of `expect.may_fail` name."""
    checks = [check for setting in settings for check in read_checks(setting.partition("=")[2], where)]
    return replace(
        scenario,
        expect=replace(scenario.expect, may_fail=(*scenario.expect.may_fail, *checks)),
        typed=scenario.typed and scenario.typed + as_options(settings),
    )


def _read_again(scenario: Scenario, source: ScriptSource, settings: Sequence[str]) -> Scenario:
    again = script_scenario(source.text, scenario.name, scenario.where, (*source.settings, *settings))
    return replace(again, seed=scenario.seed)


def _varied(scenario: Scenario, settings: Sequence[str], where: str) -> Scenario:
    if USE in values_by_key(settings) and (scenario.lines or scenario.chaos):
        reason = "only a chaos script or the dashboard can switch to another preset"
        raise BadInput(f'{scenario.name} defines its own cluster; {reason}. In TOML, write use = "production"')
    told = format_for_title(settings)
    settings = replace_product_names(scenario.spec, settings)
    again = relative_settings(with_requested_services(scenario.spec, values_by_key(settings)), scenario.stated)
    spec = varied(scenario.spec, [*again, *without_fault(settings)], where)
    _check(scenario, spec, where)
    lines = with_fault(scenario.lines, spec, settings, scenario.where)
    removed_checks = set(checks_of(scenario.spec)) - set(checks_of(spec))
    settle = scenario.expect.settle
    if has_real_start(spec, settings):
        lines = after_real_start(lines)
        settle = max(settle, REAL_SETTLE)
    elif time_to_settle(spec, 0) > time_to_settle(scenario.spec, 0):
        settle = time_to_settle(spec, settle)
    return replace(
        scenario,
        spec=spec,
        stated=(*scenario.stated, *without_fault(settings)),
        lines=lines,
        expect=replace(scenario.expect.without(removed_checks), settle=settle),
        remarks=_remarks(scenario, spec, settings),
        title=f"{scenario.title} (with {told})",
        story=scenario.story and f"This run has {told}. Without that:\n\n{scenario.story}",
    )


def _remarks(scenario: Scenario, spec: Spec, settings: Sequence[str]) -> tuple[str, ...]:
    """The remarks once the settings have given the scenario this cluster. They may make a conflict, or end one."""
    conflicts = conflicts_in(spec, (*scenario.stated, *settings))
    if not spec.script_rules:
        return conflicts
    outdated = conflicts_in(scenario.spec, scenario.stated)
    kept = (remark for remark in scenario.remarks if remark not in outdated)
    return (*kept, *remarks_on(spec, settings), *conflicts)


def refuse_too_few_nodes(scenario: Scenario, where: str) -> None:
    """Raise BadInput if a step chooses more nodes at random than the cluster can have by then."""
    names = names_of(scenario.spec)
    for line in scenario.lines:
        names = names_after(line.step, names, scenario.spec)
        servers = len(scenario.spec.nodes) + len(names.added)
        for command in commands_in(line.step):
            groups = command.groups if isinstance(command, Partition) else (affected_nodes(command),)
            if any(isinstance(who, AnyOf) and who.number > servers for who in chain(*groups)):
                step = f'the scenario\'s step "{write_step(line.step)}"'
                raise BadInput(
                    f"{where}: {step} cannot run with these settings: the cluster has only {counted(servers, 'node')}"
                )


def _check(scenario: Scenario, spec: Spec, where: str) -> None:
    """Read the steps again, with the names of the new cluster."""
    names = names_of(spec)
    for line in scenario.lines:
        text = write_step(line.step)
        try:
            parse_step(text, scenario.where, line.number, names)
        except BadInput as error:
            problem = problem_of(error)
            is_guess = problem.meant_word or problem.meant_line  # The step has no typing mistake.
            reason = problem.fact if is_guess else str(problem)
            raise BadInput(f'{where}: the scenario\'s step "{text}" cannot run with these settings: {reason}') from None
        names = names_after(line.step, names, spec)
    checks = checks_of(spec)
    if gone := [check for check in scenario.expect.fails if check in checks_of(scenario.spec) and check not in checks]:
        raise BadInput(f"{where}: the scenario expects a failure of {no_such('check', gone[0], checks, checks)}")
