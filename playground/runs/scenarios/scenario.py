"""Reads scenarios, each from a TOML file or a chaos script: a cluster, what happens to it, and what is expected.

The whole file is checked before anything runs. Whatever is not understood is refused with its file, line and column.
"""

from __future__ import annotations

import json
import os
import re
import tomllib
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from difflib import get_close_matches
from pathlib import Path
from typing import Any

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
from playground.io.ranges import CLIENTS, NODES, PERIOD, STEPS
from playground.io.tables import Table, merged, read_toml
from playground.runs.chaos.drawing import SwarmDraw, draw, draw_for_programs
from playground.runs.chaos.fitting import TIMES, for_production, keeping
from playground.runs.chaos.profiles import CHOICES, PROFILES, PROGRAMS, UNIFORM, Chaos, profile_of, with_profile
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
    without_comments,
)
from playground.runs.scenarios.compared_designs import Alternatives, first_design
from playground.runs.scenarios.single_fault import FAULT, SingleFault
from playground.runs.steps.line import Line
from playground.session.default_cluster import CLUSTERS, named_cluster
from playground.session.editions import PRODUCTION_EDITION
from playground.session.language import introduced, write_step
from playground.session.language.names import no_such
from playground.session.language.steps import requests
from playground.session.language.validity import checks_of
from playground.session.own_code import OPTIONS, hosting, is_hosted, listed, programs_of
from playground.session.plugin.catalogue import HOSTS, INTRODUCTIONS, OWN_CODE, PROGRAM, other_names, system_called
from playground.session.plugin.faults import write_list
from playground.session.production import derived_settings
from playground.session.real_names import conflicts_in
from playground.session.real_tables import translate_products, translate_table
from playground.session.recording import FORMAT, cluster_table, workload_table
from playground.session.saved_files import keep_new
from playground.session.spec import Spec
from playground.session.spec_tables import read_names, read_production_edition, read_spec, with_workloads
from playground.session.timings import REAL_SETTLE, time_to_settle
from playground.session.variation import USE, as_options, asked_by, in_words, key_of, varied

__all__ = ["Expectations", "Scenario", "built_in", "load", "read_scenario"]

SETTLE = 5_000_000
"""Microseconds that a healed cluster has to make progress, unless its scenario says otherwise."""

SIMILAR = 0.65
"""Among so many names, some have half the letters of any word."""

NO_PROGRAMS = f'this profile aims at the programs of a service of kind "{PROGRAM}", and there are none'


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
    """A chaos script that is read again for other settings, since it has no one cluster from which they could start."""

    text: str
    settings: tuple[str, ...]
    """The settings that have been added to it so far."""
    alternatives: tuple[Alternatives, ...]
    """What it compares, unless those settings have decided it."""


class Change(Record, frozen=True):
    """What `--profile` or `--set` has done to a scenario."""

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
    """Where its settings do less than they seem to."""
    is_script: bool = False
    """Whether it was read from a chaos script, so that advice must be lines of one."""
    stated: tuple[str, ...] = ()
    """The settings of a script, or those of a file that uses real names, as `--set` takes them."""
    recipe: Recipe | None = None
    """How it was made, if it is a file on the cluster `production`."""
    is_lean: bool = False
    """Whether its runs have neither a digest nor the check `lemmas`."""
    brief_fault: SingleFault | None = None
    """The fault of its last wait, if that wait may end once the outcome is steady."""
    is_edition_typed: bool = False
    """Whether the user has asked for the edition in `typed` with an option."""
    question: str = ""
    """What a script asks in its first line. Its title then begins with that, and not with its name."""

    @classmethod
    def of_spec(cls, spec: Spec, name: str = "", title: str = "", settle: int = SETTLE) -> Scenario:
        """A scenario without steps and without random faults."""
        expect = Expectations(settle)
        where = name or "recording"
        return cls(
            name=name, where=where, title=title, story="", seed=1, spec=spec, lines=(), chaos=None, expect=expect
        )

    def with_profile(self, profile: str | None) -> Scenario:
        """The scenario with this profile, if one is given; it gets chaos if it has none. Raises BadInput."""
        if profile is None:
            return self
        chaos = with_profile(self.chaos or Chaos(), profile)
        if self.chaos is None:
            kinds = kinds_for(self.spec) if profile_of(chaos).is_for_programs else survived_kinds(self.spec)
            chaos = with_profile(replace(profile_of(chaos).times, kinds=kinds), profile)
            chaos = _fitted(chaos, self)
        if profile_of(chaos).is_for_programs and not _has_programs(self.spec):
            raise BadInput(f"{self.name}: {NO_PROGRAMS}")
        recipe = self.recipe and self.recipe.then(Change(profile=profile))
        return replace(self, chaos=chaos, recipe=recipe, typed=typed_with(self, f" --profile {profile}", self.spec))

    def under(self, seed: int | str) -> Scenario:
        """The scenario with the cluster and the kinds of faults that this seed draws, if its profile draws any."""
        if self.chaos is None or self.swarm_draw is not None:
            return self
        if not profile_of(self.chaos).draws_a_cluster:
            settings, spec = draw_for_programs(self.chaos, self.spec, seed)
            return self if settings is None else replace(self, spec=spec, swarm_draw=settings)
        swarm_draw, spec = draw(self.chaos, self.spec, " ".join(write_step(line.step) for line in self.lines), seed)
        return replace(self, spec=spec, swarm_draw=swarm_draw)

    def fault_schedule(self, seed: int | str) -> Iterable[Line]:
        """The fault schedule generated from this seed; empty if the scenario has no chaos."""
        if self.chaos is None:
            return iter(())
        from playground.runs.chaos.schedule import random_faults  # Most runs need none of the schedules.

        asked = tuple(ask for line in self.lines for ask in requests(line.step))
        return random_faults(self.chaos, seed, self.spec, asked, self.under(seed).swarm_draw)


def _fitted(chaos: Chaos, scenario: Scenario) -> Chaos:
    """The faults of `--profile`, fitted to a scenario that has none of its own."""
    spec = scenario.spec
    if spec.production and not spec.rules.fits_profile:
        return chaos
    neutral = (USE, "services", PRODUCTION_EDITION) if spec.production else (USE, "services")
    chaos = keeping(chaos, (each for each in scenario.stated if key_of(each) not in neutral))
    if spec.production and not profile_of(chaos).is_for_programs:
        return for_production(chaos, spec, scenario.lines)
    return chaos


def typed_with(scenario: Scenario, options: str, spec: Spec) -> str:
    """The scenario's `typed` with further options, which give it the cluster `spec`.

    On `production` it ends with the edition, so that a printed command gives the same run after an upgrade.
    """
    return scenario.typed.removesuffix(_edition_option(scenario.spec)) + options + _edition_option(spec)


def name_for_ci(scenario: Scenario) -> str:
    """What JSON and JUnit call a scenario: only what the user has typed, because CI follows a test by its name."""
    return scenario.typed if scenario.is_edition_typed else scenario.typed.removesuffix(_edition_option(scenario.spec))


def _edition_option(spec: Spec) -> str:
    return as_options([f"{PRODUCTION_EDITION}={spec.production_edition}"]) if spec.production else ""


# ---------------------------------------------------------------- finding them


def load(name: str, settings: Sequence[str] = ()) -> Scenario:
    """Load a scenario by its built-in name, from a script, a TOML file, or a Python file with the code of a server.

    The current `NodeOptions` apply to it. This does not apply the `settings`; `what_if.load_edited` does. They only
    let a script be read that names nodes or zones which they create. Raises BadInput.
    """
    options = OPTIONS.get()
    node = options.node
    changes = options.changes
    if name.lower().endswith(".py"):  # The user's server takes the place of those in the scenario that it declares.
        if node:
            raise BadInput(f"{visible(name)} and --node both name the servers; leave one out")
        declared, own = hosting().declared(name, changes)
        found = replace(_find(declared), name=visible(Path(name).name), typed=as_argument(name))
        node = name
        changes = f"{own},{changes}"
    else:
        found = _find(name, settings)
    if changes:
        found = hosting().varied(found, changes, node)
    spec = found.spec
    if node:
        spec = hosting().with_node(spec, node, None, options.lockstep, options.real_time)
    recipe = None if node or changes else found.recipe  # The file alone does not give that cluster.
    return replace(found, spec=spec, recipe=recipe, typed=typed_with(found, str(options), spec))


def _find(name: str, settings: Sequence[str] = ()) -> Scenario:
    """The scenario that a name stands for: a lab's test by its path, a built-in one, a system's first, or a file."""
    if name == "-":
        return _from_standard_input(settings)
    if re.fullmatch(r"[\w-]+(/[\w-]+)+", name) and os.path.isfile(test := LABS / f"{name}{SUFFIX}"):
        return _in_lab(replace(read_scenario(read_text(test), name, test.name), typed=name), name.rpartition("/")[0])
    if name in built_in():
        found = read_scenario(source_of(name), name, name + SUFFIX)
        return replace(found, typed=name)
    if is_built_in(name):
        return replace(read_file(source_of(name), name, settings), typed=name)
    if (system := system_called(name)) and not os.path.isfile(name):
        first = INTRODUCTIONS[system].scenario
        inform(f'"{name}" stands for the scenario {first}; "playground list {name}" shows the others')
        return _find(first)
    if not os.path.exists(name):
        raise BadInput(f'there is no scenario and no file "{visible(name)}"{_nearest_scenario(name)}')
    found = read_file(read_text(name), name, settings)
    if programs := programs_of(found.spec):
        inform(f"{visible(name)} starts {listed(programs)}")
    part = str(Path(name).absolute().parent)
    for file in lab_rules(part) if OPTIONS.get().node and is_hosted(found.spec) else ():
        inform(f"the lab's rules in {visible(str(file))} run with your rights")
    return _in_lab(replace(found, typed=as_argument(name)), part)


def _from_standard_input(settings: Sequence[str]) -> Scenario:
    """A script is kept in the user's own folder, so that the commands which a report suggests can find it again."""
    source = read_standard_input()
    path = "-"
    found = read_file(source, "stdin", settings)
    if programs := programs_of(found.spec):
        inform(f"stdin starts {listed(programs)}")
    if is_script(source, path):
        found = replace(found, title=found.question or "A chaos script")
        with suppress(BadInput):
            path = str(keep_new(state_folder() / "saved", "stdin", SCRIPT_SUFFIX, source.encode()))
    return replace(found, typed=as_argument(path))


def _in_lab(test: Scenario, part: str) -> Scenario:
    """The scenario with the rules of its lab, if the folder `part` belongs to one."""
    if not (is_hosted(test.spec) and lab_rules(part)):
        return test
    services = (
        replace(service, settings=replace(service.settings, lab=part)) if service.kind == OWN_CODE else service
        for service in test.spec.services
    )
    return replace(test, spec=replace(test.spec, services=tuple(services)))


def _nearest_scenario(name: str) -> str:
    """A hint that knows the names of products: `kafka-leader-crash` is close to `broker-leader-crash`."""
    first, dash, rest = name.partition("-")
    known = (*all_names(), *other_names())
    meant = f"{system_called(first) or first}{dash}{rest}"
    if rest in EXAMPLES and system_called(first) and meant not in known:
        return did_you_mean(rest)
    whole_words = [each for each in known if f"-{meant}-" in f"-{each}-"]
    close = [meant] if meant in known else whole_words or get_close_matches(brief(meant), known, cutoff=SIMILAR)
    return did_you_mean(close[0]) if close else '; "playground list" shows the scenarios'


# ---------------------------------------------------------------- reading one


def read_file(source: str, path: str, settings: Sequence[str] = (), edition: int | None = None) -> Scenario:
    """A script or a TOML scenario, as if it stated this `edition` of `production`. Raises BadInput."""
    if source.startswith("{") and f'"{FORMAT}"' in source:
        file = as_argument(path)
        commands = f"playground replay {file}, or to try its failure on your code, playground test CODE {file}"
        raise BadInput(visible(f"{path} is a recording, not a scenario; use {commands}"))
    if is_script(source, path):
        found = _read_script_file(source, path, settings, edition)
    else:
        found = read_scenario(source, visible(Path(path).stem), visible(path), edition)
    return replace(found, recipe=Recipe(source, path, tuple(settings))) if found.spec.production else found


def _read_script_file(source: str, path: str, settings: Sequence[str], edition: int | None) -> Scenario:
    name = visible(Path(path).name)
    where = visible(path)
    own = () if edition is None else (f"{PRODUCTION_EDITION}={edition}",)
    try:
        # With `use`, even the script's own settings apply to another cluster. With `fault`, it needs other waits.
        if {USE, FAULT}.isdisjoint(asked_by(settings)):
            return script_scenario(source, name, where, own)
    except BadInput:
        if not settings:
            raise
    found = script_scenario(source, name, where, (*settings, *own))
    return replace(found, source=ScriptSource(source, own, found.source.alternatives if found.source else ()))


def script_scenario(text: str, name: str, where: str, settings: Sequence[str] = ()) -> Scenario:
    """The scenario of a chaos script. One that compares designs has the first of them. Raises BadInput."""
    script = read_script(text, where, settings)
    settle = time_to_settle(script.spec, SETTLE) if script.settle is None else script.settle
    further = (*first_design(script.alternatives), *settings)
    question, story = map(visible, question_of(text))
    title = question or name
    bare = Scenario.of_spec(script.spec, name, f"{title} (with {in_words(further)})" if further else title, settle)
    source = ScriptSource(text, tuple(settings), script.alternatives) if script.alternatives else None
    return replace(
        bare,
        where=where,
        question=question,
        story=story,
        seed=script.seed,
        lines=script.lines,
        source=source,
        cluster=script.cluster,
        remarks=script.remarks,
        is_script=True,
        stated=script.settings,
    )


def read_scenario(source: str, name: str, where: str, edition: int | None = None) -> Scenario:
    """Parse a scenario, as if it stated this `edition` of `production`. Raises BadInput."""
    root = read_toml(source, where)
    if edition is not None:
        root.values = merged(root.values, {"cluster": {PRODUCTION_EDITION: edition}})
    title = root.line("title")
    story = visible_lines(root.text("story", "")).strip()
    seed = root.whole("seed", 1)
    base = named_cluster(root.one_of("use", CLUSTERS), where) if root.has("use") else None
    translate_products(root, base)
    stated = translate_table(root.table("cluster"), base)
    switches = _fill_in_cluster(root, base, stated) if base else []
    spec = read_spec(root.table("cluster"))
    spec = hosting().with_defaults(spec) if is_hosted(spec) else spec
    if root.has("workload"):
        spec = with_workloads(spec, root.table("workload"))
    lines = tuple(read_steps(_written(root), spec, where))
    lines = with_waits(lines, spec) if root.has("use") else lines
    if has_real_start(spec, switches):
        lines = after_real_start(lines)
    _refuse_draws_of_unknown_nodes(root, spec, lines)
    chaos = _chaos_of(root, spec, lines) if root.has("chaos") else None
    expect = _expectations(root.table("expect"), checks_of(spec), _usual_settle(spec, switches))
    if "steps" not in (*expect.fails, *expect.may_fail):  # With that check among them, a failed step is a pass.
        refuse_unevaluable(lines, spec, where)
    compare = root.flag("compare", False)
    root.finish()
    return Scenario(
        name=name,
        where=where,
        title=title,
        story=story,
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


def _usual_settle(spec: Spec, switches: Sequence[str]) -> int:
    return REAL_SETTLE if has_real_start(spec, switches) else time_to_settle(spec, SETTLE)


def _fill_in_cluster(root: Table, base: Spec, stated: Sequence[str]) -> list[str]:
    """Give [cluster] and [workload] the values of the cluster that `use` names, where they have none of their own.

    Returns the file's settings that have switched others. The named cluster states all its values, so these would have
    no effect if they only chose defaults: `nodes` changes the controllers, `clients` and `services` the workloads,
    and `real_timings` the timeouts.
    """
    cluster = root.table("cluster")
    switches = []
    if base.production and cluster.has(PRODUCTION_EDITION):
        base = replace(base, production_edition=read_production_edition(cluster))
    if cluster.has("nodes"):
        switches.append(f"nodes={write_list(read_names(cluster, 'nodes', 'n', 0, NODES))}")
    if cluster.has("clients"):
        switches.append(f"clients={write_list(read_names(cluster, 'clients', 'c', 0, CLIENTS))}")
    if cluster.has("services"):
        services = cluster.texts("services", ())
        switches.append(f"services={write_list(services)}")
        renamed = (name for name in services if cluster.table(name).has("kind"))
        switches += [f"{name}.kind={cluster.table(name).text('kind', name)}" for name in renamed]
    if cluster.flag("real_timings", False):
        switches.append("real_timings=true")
    try:
        base = varied(base, [*switches, *stated], root.where) if switches or stated else base
    except BadInput:  # They may need other keys of the file. If they are wrong, reading it finds their lines.
        base = varied(base, switches, root.where)
    workload = root.table("workload")
    if plain := next((key for key, value in workload.values.items() if not isinstance(value, dict)), None):
        where = f"[workload.{base.services[0].name}]"
        raise workload.wrong(plain, f'with "use", each service has its own workload; set this in one such as {where}')
    tables = {"cluster": cluster_table(base)}
    if workloads := workload_table(base):  # An empty table would ask for the default workload.
        tables["workload"] = workloads
    root.values = merged(merged(tables, _derived_tables(base, cluster)), root.values)
    return switches


def _derived_tables(base: Spec, cluster: Table) -> dict[str, Any]:
    """The values that the real systems compute from those in the file."""
    edition = cluster.values.get(PRODUCTION_EDITION, base.production_edition)
    lines = []
    for service in base.services:
        if isinstance(asked := cluster.values.get(service.name), dict):
            values = asked_by(derived_settings(service, asked, edition))
            lines += [f"cluster.{key} = {json.dumps(value)}" for key, value in values.items()]
    return tomllib.loads("\n".join(lines))


def _refuse_draws_of_unknown_nodes(root: Table, spec: Spec, lines: tuple[Line, ...]) -> None:
    known = (*spec.nodes, *spec.clients, *(name for line in lines for name in introduced(line.step)))
    for name in (name for stated in spec.draws for name in (stated.occasion.node, stated.occasion.target)):
        if name and name not in known:
            raise root.table("cluster").wrong("draws", no_such("node", name, known, known))


def _written(root: Table) -> Iterator[tuple[int, str]]:
    """The lines of `steps` that are neither empty nor comments, with their numbers in the file."""
    first = root.line_of("steps")
    lines = root.text("steps", "").splitlines()
    if len(lines) not in STEPS:
        raise root.wrong("steps", f"a scenario has {STEPS.most} lines of steps at most, not {len(lines)}")
    return without_comments(lines, _first_line(root, first))


def _first_line(root: Table, line: int) -> int:
    """The line on which the text of `steps` begins: TOML drops a line break directly after three quotes."""
    opening = root.source.splitlines()[line - 1] if line else ""
    return line + 1 if opening.rstrip().endswith(('"""', "'''")) else line


def read_chaos(table: Table, spec: Spec, usual: Chaos | None = None, has_programs: bool = False) -> Chaos:
    """Read the times and kinds of uniform random faults. The caller finishes the table. Raises BadInput."""
    usual = usual or Chaos()
    kinds = kinds_for(spec)
    only = table.all_of("only", kinds, kinds if has_programs else survived_kinds(spec))
    without = table.all_of("without", kinds, ())
    chaos = Chaos(
        table.duration("start", usual.start),
        table.duration("duration", usual.duration),
        table.duration("gap", usual.gap, PERIOD),
        table.duration("longest", usual.longest),
        tuple(kind for kind in kinds if kind in only and kind not in without),
        UNIFORM,
    )
    if not chaos.kinds:
        raise table.wrong("without", "this leaves no kind of fault to inject")
    return chaos


def _chaos_of(root: Table, spec: Spec, lines: Sequence[Line]) -> Chaos:
    """The chaos of a scenario. A file that has not asked for a profile keeps every value that it states."""
    table = root.table("chaos")
    cluster = root.table("cluster")
    stated = tuple(choice for choice in CHOICES if any(choice in place.values for place in (root, cluster, table)))
    is_for_programs = any(service.kind == PROGRAM for service in spec.services)
    name = table.one_of("profile", tuple(PROFILES), PROGRAMS if is_for_programs else Chaos().profile)
    profile = PROFILES[name]
    if profile.is_for_programs and not _has_programs(spec):
        raise table.wrong("profile", NO_PROGRAMS)
    if table.has("spare") and not profile.is_for_programs:
        raise table.wrong("spare", f'only a profile for programs, such as "{PROGRAMS}", can spare nodes')
    chaos = replace(
        read_chaos(table, spec, profile.times, profile.is_for_programs),
        profile=name,
        spare=table.all_of("spare", (*spec.nodes, *spec.clients), ()),
        fixed=table.all_of("fixed", CHOICES, ()),
        unfair=table.flag("unfair", False),
    )
    table.finish()
    aimed = dict.fromkeys(target.kind for target in profile.targets)
    if aimed and not {*chaos.kinds} & {*aimed}:
        sentence = f'the profile "{name}" has none of these kinds of fault; it has {", ".join(aimed)}'
        raise table.wrong("only" if table.has("only") else "without", sentence)
    if spec.production and spec.rules.fits_chaos_table and not profile.is_for_programs:
        chaos = for_production(chaos, spec, lines, tuple(time for time in TIMES if not table.has(time)))
    if table.has("profile"):
        return replace(chaos, stated=stated)
    fixed_kinds = ("kinds",) if table.has("only") else ()
    return replace(chaos, fixed=(*chaos.fixed, *stated, *fixed_kinds))


def _has_programs(spec: Spec) -> bool:
    return bool(programs_of(spec)) and any(service.kind in HOSTS for service in spec.services)


def _expectations(table: Table, checks: tuple[str, ...], settle: int) -> Expectations:
    expect = Expectations(
        table.duration("settle", settle),
        successors(table.texts("fails", ()), checks),
        successors(table.texts("may_fail", ()), checks),
        visible(" ".join(table.text("because", "").split())),
        successors(table.texts("shows", ()), checks),
    )
    if expect.fails and not expect.because:
        raise table.wrong("fails", 'a scenario that expects a check to fail says why, in "because"')
    table.finish()
    return expect
