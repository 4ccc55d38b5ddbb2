"""Defines a `Scenario`, finds one by its name, and reads it from a TOML file or a chaos script.

A scenario is a cluster, what happens to it, and the verdict that is expected. What happens is a list of *steps*, such
as `kill leader`, and perhaps *chaos*: random faults, drawn from the seed according to a *profile*.

`load` is the entry point. It finds the text that a name stands for, and `read_file` tells the two formats apart.
`script_scenario` reads a script with the help of `chaos_script`, and `read_scenario` a TOML file with that of
`toml_tables`.

The whole file is checked before anything runs. Whatever is not understood is refused with its file, line and column.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Sequence
from contextlib import suppress
from difflib import get_close_matches
from pathlib import Path

from msgspec import field
from msgspec.structs import replace

from algorithms.machine import Record
from cluster_playground.compat.renamed_fields import AcceptsOldField
from playground.checks.retired import successors
from playground.io.errors import BadInput, did_you_mean
from playground.io.escaping import as_argument, brief, visible, visible_lines
from playground.io.folders import state_folder
from playground.io.input_file import read_standard_input, read_text
from playground.io.notices import inform
from playground.io.tables import Table, merged, read_toml
from playground.runs.chaos.drawing import SwarmDraw, draw, draw_for_programs
from playground.runs.chaos.fitting import for_production, keeping
from playground.runs.chaos.profiles import Chaos, profile_of, with_profile
from playground.runs.chaos.subject import kinds_for, survived_kinds
from playground.runs.scenarios.built_in import (
    EXAMPLES,
    LABS,
    SUFFIX,
    all_names,
    built_in,
    is_built_in,
    lab_rules,
    question_of,
    source_of,
)
from playground.runs.scenarios.chaos_script import (
    SCRIPT_SUFFIX,
    after_real_start,
    has_real_start,
    is_script,
    read_script,
    read_steps,
    refuse_unevaluable,
    with_waits,
)
from playground.runs.scenarios.compared_designs import Alternatives, first_design
from playground.runs.scenarios.single_fault import FAULT, SingleFault
from playground.runs.scenarios.toml_tables import (
    NO_PROGRAMS,
    fill_in_cluster,
    read_chaos,
    read_chaos_table,
    refuse_draws_of_unknown_nodes,
    runs_programs,
    step_texts,
)
from playground.runs.steps.line import Line
from playground.session.default_cluster import CLUSTERS, named_cluster
from playground.session.editions import FAULT_EDITION, FAULTS_1, PRODUCTION_EDITION, ZONE_EDITION, ZONES_1
from playground.session.language import Ask, write_step
from playground.session.language.steps import requests
from playground.session.language.validity import checks_of
from playground.session.own_code import OPTIONS, describe_programs, hosting, is_hosted, programs_of
from playground.session.plugin.catalogue import INTRODUCTIONS, OWN_CODE, other_names, system_called
from playground.session.real_names import conflicts_in
from playground.session.real_tables import translate_products, translate_table
from playground.session.recording import FORMAT
from playground.session.saved_files import keep_new
from playground.session.spec import Spec
from playground.session.spec_tables import read_spec, with_workloads
from playground.session.timings import REAL_SETTLE, time_to_settle
from playground.session.variation import USE, as_options, asked_by, in_words, key_of

__all__ = ["Expectations", "Scenario", "built_in", "load", "read_chaos", "read_scenario"]

SETTLE = 5_000_000
"""Microseconds that a healed cluster has to make progress, unless its scenario says otherwise."""

SIMILAR = 0.65
"""How alike a scenario's name must be to be suggested. Among so many names, some have half the letters of any word."""


class Expectations(Record, frozen=True):
    """The expected verdict. Times are microseconds.

    A scenario may demonstrate a weakness: the checks in `fails` must then fail for the reason `because`, and those in
    `may_fail` may fail as well. After the last step all faults are healed, and the cluster must make progress within
    `settle`; a service that is still moving data then gets more time.
    """

    settle: int = SETTLE
    fails: tuple[str, ...] = ()
    may_fail: tuple[str, ...] = ()
    because: str = ""
    shows: tuple[str, ...] = ()
    """The checks that the scenario is about. A brief report has their results even if they pass."""


class ScriptSource(Record, frozen=True):
    """The text of a chaos script that has no single cluster to start from, and so is read again for other settings."""

    text: str
    settings: tuple[str, ...]
    """The settings that have been added to it so far."""
    alternatives: tuple[Alternatives, ...]
    """What it compares, unless those settings have decided it."""


class Change(Record, frozen=True):
    """One edit of a scenario, by `--profile` or `--set`."""

    profile: str | None = None
    settings: tuple[str, ...] = ()


class Recipe(Record, frozen=True):
    """How a scenario on `production` was made, so that it can be made again in another edition.

    An edition decides waits, derived settings and the times of random faults, which all are fixed during reading.
    """

    text: str
    path: str
    settings: tuple[str, ...]
    """The settings that `load` was given."""
    changes: tuple[Change, ...] = ()

    def then(self, change: Change) -> Recipe:
        """Return the recipe with one more change at its end."""
        return replace(self, changes=(*self.changes, change))


class Scenario(Record, frozen=True, metaclass=AcceptsOldField):
    """A cluster, the steps and random faults that happen to it, and the verdict that is expected.

    `name` is the scenario's name on the command line, `where` the name of its file in error messages. `typed` is the
    argument with which `playground run` finds it: the name of a built-in scenario, or the path of a file.
    """

    name: str
    where: str
    title: str
    story: str
    seed: int
    spec: Spec
    lines: tuple[Line, ...]
    chaos: Chaos | None
    expect: Expectations
    compare: bool = False
    """Whether the report has a table that compares all services."""
    typed: str = ""
    swarm_draw: SwarmDraw | None = field(default=None, name="climate")
    """The settings and kinds of faults that a seed has drawn; None until `under` has been called."""
    is_edited: bool = False
    """Whether it has other settings than those for which its labels and reasons were written."""
    source: ScriptSource | None = None
    cluster: str = ""
    """The named cluster that it starts from, if it does."""
    remarks: tuple[str, ...] = ()
    """Warnings about settings that do less than they seem to."""
    is_script: bool = False
    """Whether it was read from a chaos script, so that advice must be lines of one."""
    stated: tuple[str, ...] = ()
    """The settings of a script, or those of a file that uses real names, as `--set` takes them."""
    recipe: Recipe | None = None
    """How it was made, if it is a file on the cluster `production`."""
    is_lean: bool = False
    """Whether its runs have neither a digest nor the check of protocol invariants, `lemmas`."""
    brief_fault: SingleFault | None = None
    """The fault of its last wait, if that wait may end once the outcome is steady."""
    is_edition_typed: bool = False
    """Whether the user has asked for the edition in `typed` with an option."""
    question: str = ""
    """What a script asks in its first line. Its title then begins with that, and not with its name."""
    eases_at_once: bool = False
    """Whether the settle phase begins by lowering the load, as it would for a service that was left out."""

    @classmethod
    def of_spec(cls, spec: Spec, name: str = "", title: str = "", settle: int = SETTLE) -> Scenario:
        """Make a scenario of a bare cluster, without steps and without random faults."""
        expect = Expectations(settle)
        where = name if name else "recording"
        return cls(
            name=name, where=where, title=title, story="", seed=1, spec=spec, lines=(), chaos=None, expect=expect
        )

    def with_profile(self, profile: str | None) -> Scenario:
        """Apply `--profile`, if it is given. A scenario without random faults gets some. Raises BadInput."""
        if profile is None:
            return self

        chaos = _new_chaos(self, profile) if self.chaos is None else with_profile(self.chaos, profile)
        if profile_of(chaos).is_for_programs and not runs_programs(self.spec):
            raise BadInput(f"{self.name}: {NO_PROGRAMS}")

        recipe = None if self.recipe is None else self.recipe.then(Change(profile=profile))
        typed = typed_with(self, f" --profile {profile}", self.spec)
        return replace(self, chaos=chaos, recipe=recipe, typed=typed)

    def under(self, seed: int | str) -> Scenario:
        """Draw the settings and the kinds of faults for this seed, if the profile varies them (swarm testing)."""
        if self.chaos is None or self.swarm_draw is not None:
            return self

        if profile_of(self.chaos).draws_a_cluster:
            steps_text = " ".join(write_step(line.step) for line in self.lines)
            swarm_draw, spec = draw(self.chaos, self.spec, steps_text, seed)
            return replace(self, spec=spec, swarm_draw=swarm_draw)

        drawn_settings, spec = draw_for_programs(self.chaos, self.spec, seed)
        if drawn_settings is None:
            return self
        return replace(self, spec=spec, swarm_draw=drawn_settings)

    def fault_schedule(self, seed: int | str) -> Iterable[Line]:
        """Generate the random faults of this seed. There are none if the scenario has no chaos."""
        if self.chaos is None:
            return iter(())
        from playground.runs.chaos.schedule import random_faults  # Most runs need none of the schedules.

        step_requests: list[Ask] = []
        for line in self.lines:
            step_requests += requests(line.step)
        return random_faults(self.chaos, seed, self.spec, tuple(step_requests), self.under(seed).swarm_draw)


def _new_chaos(scenario: Scenario, profile_name: str) -> Chaos:
    """Make the random faults of `--profile`, fitted to a scenario that has none of its own."""
    spec = scenario.spec
    profile = profile_of(with_profile(Chaos(), profile_name))
    kinds = kinds_for(spec) if profile.is_for_programs else survived_kinds(spec)
    chaos = with_profile(replace(profile.times, kinds=kinds), profile_name)
    if spec.production and not spec.rules.fits_profile:
        return chaos

    # The profile's draws must not overrule a setting that the scenario states.
    neutral_keys = [USE, "services"]
    if spec.production:
        neutral_keys.append(PRODUCTION_EDITION)
    # Saved scripts pin these editions. A script that asks for the first one keeps the draws that it has always had.
    if spec.fault_edition != FAULTS_1:
        neutral_keys.append(FAULT_EDITION)
    if spec.zone_edition != ZONES_1:
        neutral_keys.append(ZONE_EDITION)
    chaos = keeping(chaos, [setting for setting in scenario.stated if key_of(setting) not in neutral_keys])

    if spec.production and not profile_of(chaos).is_for_programs:
        return for_production(chaos, spec, scenario.lines)
    return chaos


def typed_with(scenario: Scenario, options: str, spec: Spec) -> str:
    """Extend the scenario's `typed` by further options, which give it the cluster `spec`.

    On `production` it ends with the edition, so that a printed command gives the same run after an upgrade.
    """
    return _typed_without_edition(scenario) + options + _edition_option(spec)


def name_for_ci(scenario: Scenario) -> str:
    """Return a scenario's name in JSON and JUnit: only what the user typed, because CI follows a test by its name."""
    return scenario.typed if scenario.is_edition_typed else _typed_without_edition(scenario)


def _typed_without_edition(scenario: Scenario) -> str:
    return scenario.typed.removesuffix(_edition_option(scenario.spec))


def _edition_option(spec: Spec) -> str:
    return as_options([f"{PRODUCTION_EDITION}={spec.production_edition}"]) if spec.production else ""


# ---------------------------------------------------------------- finding a scenario


def load(name: str, settings: Sequence[str] = ()) -> Scenario:
    """Load a scenario by its built-in name, from a script, a TOML file, or a Python file with the code of a server.

    The current `NodeOptions` apply to it. This does not apply the `settings`; `what_if.load_edited` does. They only
    let a script be read that names nodes or zones which they create. Raises BadInput.
    """
    options = OPTIONS.get()
    node = options.node
    changes = options.changes

    if name.lower().endswith(".py"):
        # The user's server takes the place of those in the scenario that it declares.
        if node:
            raise BadInput(f"{visible(name)} and --node both specify the server code; use only one")
        declared_scenario, declared_changes = hosting().declared(name, changes)
        scenario = replace(_find(declared_scenario), name=visible(Path(name).name), typed=as_argument(name))
        node = name
        changes = f"{declared_changes},{changes}"
    else:
        scenario = _find(name, settings)

    if changes:
        scenario = hosting().varied(scenario, changes, node)
    spec = scenario.spec
    if node:
        spec = hosting().with_node(spec, node, None, options.lockstep, options.real_time)

    recipe = None if node or changes else scenario.recipe  # The file alone does not give that cluster.
    return replace(scenario, spec=spec, recipe=recipe, typed=typed_with(scenario, str(options), spec))


def _find(name: str, settings: Sequence[str] = ()) -> Scenario:
    """Read what a name stands for: a lab's test by its path, a built-in scenario, a system's first, or a file."""
    if name == "-":
        return _from_standard_input(settings)

    lab_test = LABS / f"{name}{SUFFIX}"
    if re.fullmatch(r"[\w-]+(/[\w-]+)+", name) and os.path.isfile(lab_test):
        scenario = read_scenario(read_text(lab_test), name, lab_test.name)
        return _with_lab_rules(replace(scenario, typed=name), folder=name.rpartition("/")[0])

    if name in built_in():
        scenario = read_scenario(source_of(name), name, name + SUFFIX)
        return replace(scenario, typed=name)
    if is_built_in(name):  # An example, which is a chaos script.
        scenario = read_file(source_of(name), name, settings)
        return replace(scenario, typed=name)

    system = system_called(name)
    if system and not os.path.isfile(name):
        introduction = INTRODUCTIONS[system].scenario
        inform(f'"{name}" is an alias for the scenario {introduction}; "playground list {name}" shows the others')
        return _find(introduction)

    if not os.path.exists(name):
        raise BadInput(f'no such scenario or file "{visible(name)}"{_spelling_hint(name)}')
    return _from_file(name, settings)


def _from_file(path: str, settings: Sequence[str]) -> Scenario:
    """Read a user's file, and tell the user of any code that it will run."""
    scenario = read_file(read_text(path), path, settings)
    if programs := programs_of(scenario.spec):
        inform(f"{visible(path)} starts {describe_programs(programs)}")

    folder = str(Path(path).absolute().parent)
    if OPTIONS.get().node and is_hosted(scenario.spec):
        for rules_file in lab_rules(folder):
            inform(f"the lab's rules in {visible(str(rules_file))} run with your privileges")
    return _with_lab_rules(replace(scenario, typed=as_argument(path)), folder)


def _from_standard_input(settings: Sequence[str]) -> Scenario:
    """Read standard input. A script is saved in the user's own folder, so that a report's commands can name it."""
    source = read_standard_input()
    scenario = read_file(source, "stdin", settings)
    if programs := programs_of(scenario.spec):
        inform(f"stdin starts {describe_programs(programs)}")

    path = "-"
    if is_script(source, path):
        title = scenario.question if scenario.question else "A chaos script"
        scenario = replace(scenario, title=title)
        with suppress(BadInput):
            path = str(keep_new(state_folder() / "saved", "stdin", SCRIPT_SUFFIX, source.encode()))
    return replace(scenario, typed=as_argument(path))


def _with_lab_rules(scenario: Scenario, folder: str) -> Scenario:
    """Give the services that run the user's code the rules of a lab, if `folder` belongs to one."""
    if not is_hosted(scenario.spec) or not lab_rules(folder):
        return scenario

    services = []
    for service in scenario.spec.services:
        if service.kind == OWN_CODE:
            service = replace(service, settings=replace(service.settings, lab=folder))
        services.append(service)
    return replace(scenario, spec=replace(scenario.spec, services=tuple(services)))


def _spelling_hint(name: str) -> str:
    """Suggest a scenario for an unknown name. Products count as their systems, so `kafka-…` suggests `broker-…`."""
    known = (*all_names(), *other_names())
    first_word, dash, rest = name.partition("-")
    system = system_called(first_word)
    meant = f"{system}{dash}{rest}" if system else name

    if meant in known:
        return did_you_mean(meant)
    if system and rest in EXAMPLES:
        return did_you_mean(rest)

    # A name that contains the typed words is a better guess than one with similar letters.
    candidates = [candidate for candidate in known if f"-{meant}-" in f"-{candidate}-"]
    if not candidates:
        candidates = get_close_matches(brief(meant), known, cutoff=SIMILAR)
    if not candidates:
        return '; run "playground list" to see the scenarios'
    return did_you_mean(candidates[0])


# ---------------------------------------------------------------- reading a scenario


def read_file(source: str, path: str, settings: Sequence[str] = (), edition: int | None = None) -> Scenario:
    """Read a script or a TOML scenario, as if it stated this `edition` of `production`. Raises BadInput."""
    is_recording = source.startswith("{") and f'"{FORMAT}"' in source
    if is_recording:
        file = as_argument(path)
        commands = f"playground replay {file}, or to try its failure on your code, playground test CODE {file}"
        raise BadInput(visible(f"{path} is a recording, not a scenario; use {commands}"))

    if is_script(source, path):
        scenario = _read_script_file(source, path, settings, edition)
    else:
        scenario = read_scenario(source, visible(Path(path).stem), visible(path), edition)

    if scenario.spec.production:
        return replace(scenario, recipe=Recipe(source, path, tuple(settings)))
    return scenario


def _read_script_file(source: str, path: str, settings: Sequence[str], edition: int | None) -> Scenario:
    """Read a script without the `settings` if it can be, since the caller applies them later."""
    name = visible(Path(path).name)
    where = visible(path)
    edition_settings = () if edition is None else (f"{PRODUCTION_EDITION}={edition}",)

    try:
        # With `use`, even the script's own settings apply to another cluster. With `fault`, it needs other waits.
        needs_settings = not {USE, FAULT}.isdisjoint(asked_by(settings))
        if not needs_settings:
            return script_scenario(source, name, where, edition_settings)
    except BadInput:
        # The script may name nodes or zones that only the settings create.
        if not settings:
            raise

    scenario = script_scenario(source, name, where, (*settings, *edition_settings))
    alternatives = scenario.source.alternatives if scenario.source else ()
    return replace(scenario, source=ScriptSource(source, edition_settings, alternatives))


def script_scenario(text: str, name: str, where: str, settings: Sequence[str] = ()) -> Scenario:
    """Read a chaos script as a scenario. One that compares designs gets the first of them. Raises BadInput."""
    script = read_script(text, where, settings)
    settle = time_to_settle(script.spec, SETTLE) if script.settle is None else script.settle
    source = ScriptSource(text, tuple(settings), script.alternatives) if script.alternatives else None

    question, description = map(visible, question_of(text))
    title = question if question else name
    if overrides := (*first_design(script.alternatives), *settings):
        title += f" (with {in_words(overrides)})"

    return replace(
        Scenario.of_spec(script.spec, name, title, settle),
        where=where,
        question=question,
        story=description,
        seed=script.seed,
        lines=script.lines,
        source=source,
        cluster=script.cluster,
        remarks=script.remarks,
        is_script=True,
        stated=script.settings,
    )


def read_scenario(source: str, name: str, where: str, edition: int | None = None) -> Scenario:
    """Read a TOML scenario, as if it stated this `edition` of `production`. Raises BadInput."""
    root = read_toml(source, where)
    if edition is not None:
        root.values = merged(root.values, {"cluster": {PRODUCTION_EDITION: edition}})
    title = root.line("title")
    description = visible_lines(root.text("story", "")).strip()
    seed = root.whole("seed", 1)

    # Rewrite the tables in our own names, and complete them from the cluster that `use` names.
    base = named_cluster(root.one_of("use", CLUSTERS), where) if root.has("use") else None
    translate_products(root, base)
    stated = translate_table(root.table("cluster"), base)
    switches = fill_in_cluster(root, base, stated) if base else []

    spec = _read_cluster(root)
    starts_slowly = has_real_start(spec, switches)
    lines = _read_lines(root, spec, where, starts_slowly=starts_slowly)
    chaos = read_chaos_table(root, spec, lines) if root.has("chaos") else None

    usual_settle = REAL_SETTLE if starts_slowly else time_to_settle(spec, SETTLE)
    expect = _read_expectations(root.table("expect"), checks_of(spec), usual_settle)
    steps_may_fail = "steps" in (*expect.fails, *expect.may_fail)
    if not steps_may_fail:
        refuse_unevaluable(lines, spec, where)

    compare = root.flag("compare", False)
    root.finish()
    return Scenario(
        name=name,
        where=where,
        title=title,
        story=description,
        seed=seed,
        spec=spec,
        lines=lines,
        chaos=chaos,
        expect=expect,
        compare=compare,
        cluster=root.text("use", ""),
        remarks=conflicts_in(spec, stated),
        stated=tuple(stated),
    )


def _read_cluster(root: Table) -> Spec:
    """Read the tables [cluster] and [workload]."""
    spec = read_spec(root.table("cluster"))
    if is_hosted(spec):
        spec = hosting().with_defaults(spec)
    if root.has("workload"):
        spec = with_workloads(spec, root.table("workload"))
    return spec


def _read_lines(root: Table, spec: Spec, where: str, *, starts_slowly: bool) -> tuple[Line, ...]:
    """Read `steps`. On a named cluster, they get the same waits as those of a chaos script."""
    lines = tuple(read_steps(step_texts(root), spec, where))
    if root.has("use"):
        lines = with_waits(lines, spec)
    if starts_slowly:
        lines = after_real_start(lines)
    refuse_draws_of_unknown_nodes(root, spec, lines)
    return lines


def _read_expectations(table: Table, checks: tuple[str, ...], usual_settle: int) -> Expectations:
    """Read the table [expect]. The id of a retired check stands for its successors."""
    expect = Expectations(
        settle=table.duration("settle", usual_settle),
        fails=successors(table.texts("fails", ()), checks),
        may_fail=successors(table.texts("may_fail", ()), checks),
        because=visible(" ".join(table.text("because", "").split())),
        shows=successors(table.texts("shows", ()), checks),
    )
    if expect.fails and not expect.because:
        raise table.wrong("fails", 'a scenario that expects a check to fail must give the reason in "because"')
    table.finish()
    return expect
