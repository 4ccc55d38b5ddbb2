"""Defines `Scenario`, finds a scenario by name, and reads it from a TOML file or a chaos script.

A scenario consists of a cluster, what happens to it, and the expected verdict. What happens is a list of *steps*, such
as `kill leader`, and optionally *chaos*: random faults, generated from the seed according to a *profile*. A cluster can
start from a preset.

`load` is the entry point. It locates the text for a name, and `read_file` detects the format. A script goes to
`script_scenario` (see `chaos_script`), and a TOML file to `read_scenario` (see `toml_tables`).

A *lab* is a programming exercise in which the user's own code runs as the servers; `hosting()` returns the module that
supports this. Text from a user's file passes through `visible`, which escapes unprintable characters, or through
`as_argument`, which quotes it for a shell.

The whole file is validated before anything runs. Errors are raised as `BadInput`, with their location in the file.
"""

from __future__ import annotations

import os
import re
from collections.abc import Collection, Iterable, Sequence
from contextlib import suppress
from difflib import get_close_matches
from pathlib import Path

from msgspec.structs import replace

from algorithms.machine import Record
from playground.cluster import FORMAT, keep_new, require_files
from playground.config import (
    CLUSTERS,
    OPTIONS,
    REAL_SETTLE,
    USE,
    conflicts_in,
    format_for_title,
    hosting,
    is_hosted,
    key_of,
    named_cluster,
    read_spec,
    settings_in,
    take_shorthands,
    time_to_settle,
    translate_products,
    translate_table,
    values_by_key,
    with_workloads,
)
from playground.io import (
    BadInput,
    Table,
    as_argument,
    brief,
    consent,
    did_you_mean,
    inform,
    opened,
    read_text,
    read_toml,
    standard_input,
    state_folder,
    visible,
    visible_lines,
    without_withheld,
    writer_of,
)
from playground.language import write_step
from playground.migrations import keeps_script_waits, migrate_preset, migrate_scenario, was_saved_by_a_release
from playground.model import BUDGET, Ask, Condition, Line, Spec, commands_in, reject_excess_traffic, requests_in
from playground.model.catalogue import INTRODUCTIONS, OWN_CODE, other_names, system_called
from playground.nemesis import (
    Chaos,
    SwarmDraw,
    draw,
    draw_for_programs,
    for_production,
    kinds_for,
    preserving_settings,
    profile_of,
    survived_kinds,
    with_profile,
)
from playground.record import MAY_FAIL, Syntax
from playground.scripts.files.built_in import (
    EXAMPLES,
    LABS,
    SCRIPT_SUFFIX,
    SUFFIX,
    all_names,
    built_in_scenarios,
    is_built_in,
    lab_rules,
    question_of,
    source_of,
)
from playground.scripts.files.chaos_script import (
    after_real_start,
    has_real_start,
    is_script,
    read_script,
    read_steps,
    refuse_unevaluable,
    with_waits,
)
from playground.scripts.files.compared_designs import Alternatives, first_design
from playground.scripts.files.kafka_output import read_source, script_of_output
from playground.scripts.files.signs import is_kafka_output
from playground.scripts.files.single_fault import FAULT, SingleFault
from playground.scripts.files.toml_tables import (
    NO_PROGRAMS,
    fill_in_cluster,
    read_chaos_table,
    refuse_draws_of_unknown_nodes,
    runs_programs,
    step_texts,
    with_shorthands,
)
from playground.scripts.steps import marked_as_saved

SETTLE = 5_000_000
"""The default time within which a healed cluster must make progress, in microseconds."""

SIMILAR = 0.65
"""The minimum similarity for suggesting a scenario name. With so many names, a lower cutoff matches almost any word."""

_LAB_TEST_NAME = re.compile(r"[\w-]+(/[\w-]+)+")
"""The name of a test in a built-in lab: a relative path with at least two parts, and without dots."""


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
    """The checks that the scenario is about. A brief report shows their results even if they pass."""
    conditions: tuple[Condition, ...] = ()
    """What the steps require, some of which may accept a loss. A replay has no steps; see `expectations_for_replay`."""
    needs_property: bool = True
    """Whether a run of the user's programs is undecided if it checks only for crashes.

    A saved failure needs none, since it may be about a crash. `playground test` decides that for its whole search.
    """

    def without(self, checks: Collection[str]) -> Expectations:
        """Remove checks from `may_fail`, for a cluster that no longer has their service."""
        return replace(self, may_fail=tuple(name for name in self.may_fail if name not in checks))


class ScriptSource(Record, frozen=True):
    """The text of a chaos script that must be parsed again when settings change, as it has no single base cluster."""

    text: str
    settings: tuple[str, ...]
    """The settings that have been applied to the script so far."""
    alternatives: tuple[Alternatives, ...]
    """The script's `compare` settings, except those that `settings` have fixed to one value."""


class Scenario(Record, frozen=True):
    """A cluster specification, the steps and random faults to apply to it, and the expected verdict.

    A scenario is immutable, and is refined in stages that each return a copy: `load` reads it, `with_profile` and
    `what_if` apply command-line options, and a run finally calls `drawn_for_seed`.

    `name` is the scenario's name on the command line, `where` the name of its file in error messages. `typed` is the
    argument with which `playground run` finds it: the name of a built-in scenario, or the path of a file.
    """

    name: str
    where: str
    title: str
    story: str
    """A description of the scenario for its readers."""
    seed: int
    spec: Spec
    """The cluster and its workloads."""
    lines: tuple[Line, ...]
    """The steps, with their line numbers."""
    chaos: Chaos | None
    """The settings for random faults; None if there are no random faults."""
    expect: Expectations
    compare: bool = False
    """Whether the report has a table that compares all services."""
    typed: str = ""
    swarm_draw: SwarmDraw | None = None
    """The settings and kinds of faults that a seed has drawn.

    None before `drawn_for_seed`, and also afterwards if the seed draws nothing.
    """
    is_edited: bool = False
    """Whether the settings differ from those for which the scenario's labels and reasons were written."""
    source: ScriptSource | None = None
    """The script's text, if it has to be parsed again for other settings."""
    cluster: str = ""
    """The name of the preset on which the cluster is based; empty if there is none."""
    remarks: tuple[str, ...] = ()
    """Warnings about settings that do less than they seem to."""
    is_script: bool = False
    """Whether the scenario came from a chaos script, so that advice must use script syntax."""
    stated: tuple[str, ...] = ()
    """The settings of a script, or of a file that uses a real product's setting names, in the syntax of `--set`."""
    is_lean: bool = False
    """Whether runs skip both the digest and the check of protocol invariants (`lemmas`)."""
    brief_fault: SingleFault | None = None
    """The fault before the final wait, if that wait may end early once the run reaches a steady state."""
    question: str = ""
    """The question in a script's first line, if any. It replaces the script's name at the start of the title."""
    eases_at_once: bool = False
    """Whether the settle phase starts by lowering the load, as it would for a service that was omitted."""
    is_measured: bool = True
    """Whether runs have meters. Without them, a result has its checks and its digest, but no metrics."""
    script_text: str = ""
    """The text of its chaos script, from whose comments the dashboard loads notes; empty for any other scenario."""
    is_from_python: bool = False
    """Whether the scenario came from a pytest marker or from `open_cluster`, so that advice must name arguments."""
    is_excerpt: bool = False
    """Whether the scenario is an excerpt of a real cluster. Its steps only set up that cluster's state."""

    @property
    def syntax(self) -> Syntax:
        """How the user wrote the scenario."""
        if self.is_from_python:
            return "python"
        return "script" if self.is_script else "toml"

    @classmethod
    def of_spec(cls, spec: Spec, name: str = "", title: str = "", settle: int = SETTLE) -> Scenario:
        """Create a scenario for a bare cluster, with no steps and no random faults."""
        expect = Expectations(settle)
        where = name or "recording"
        return cls(
            name=name, where=where, title=title, story="", seed=1, spec=spec, lines=(), chaos=None, expect=expect
        )

    def with_profile(self, profile: str | None) -> Scenario:
        """Return the scenario with `--profile` applied, or unchanged if `profile` is None.

        A scenario without random faults gains them. Raises BadInput if the profile is invalid for this scenario.
        """
        if profile is None:
            return self

        # This `with_profile` is the imported function, which parses the option's text.
        chaos = _new_chaos(self, profile) if self.chaos is None else with_profile(self.chaos, profile)
        if profile_of(chaos).is_for_programs and not runs_programs(self.spec):
            raise BadInput(f"{self.name}: {NO_PROGRAMS}")

        return replace(self, chaos=chaos, typed=f"{self.typed} --profile {profile}")

    def drawn_for_seed(self, seed: int | str) -> Scenario:
        """Return the scenario with the settings and fault kinds that this seed draws, if the profile varies them."""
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

        # Imported lazily, because most runs have no random faults.
        from playground.nemesis import random_faults

        step_requests: list[Ask] = []
        for line in self.lines:
            step_requests += requests_in(line.step)
        swarm_draw = self.drawn_for_seed(seed).swarm_draw
        return random_faults(self.chaos, seed, self.spec, tuple(step_requests), swarm_draw)


def _new_chaos(scenario: Scenario, profile_name: str) -> Chaos:
    """Create the random-fault settings for `--profile`, fitted to a scenario that has none of its own."""
    spec = scenario.spec
    # The argument can include options, so it is parsed once only to look up the profile and its default times.
    profile = profile_of(with_profile(Chaos(), profile_name))
    # Programs face every possible kind of fault, and simulated servers only those that they are built to survive.
    kinds = kinds_for(spec) if profile.is_for_programs else survived_kinds(spec)
    chaos = with_profile(replace(profile.times, kinds=kinds), profile_name)

    # Disables the draws that could override these settings.
    chaos = preserving_settings(chaos, _pinned_settings(scenario))
    if spec.production and not profile_of(chaos).is_for_programs:
        return for_production(chaos, spec, scenario.lines)  # Adapts the faults to the cluster's timeouts.
    return chaos


def _pinned_settings(scenario: Scenario) -> list[str]:
    """Return the scenario's own settings that a profile's random draws must not override."""
    return [setting for setting in scenario.stated if key_of(setting) not in (USE, "services")]


# ---------------------------------------------------------------- finding a scenario


def users_text(name: str) -> str | None:
    """Read the file or the standard input that `load` would parse; None for any other name. Raises BadInput."""
    if name == "-":
        return read_source(standard_input(), "standard input")
    if name.lower().endswith(".py") or is_built_in(name) or not os.path.exists(name):
        return None
    if system_called(name) and not os.path.isfile(name):
        return None
    with opened(name) as file:
        return read_source(file, visible(name))


def load(name: str, settings: Sequence[str] = (), text: str | None = None) -> Scenario:
    """Load a scenario by its built-in name, from a script, a TOML file, or a Python file with the code of a server.

    The current `NodeOptions`, such as `--node`, are applied. The `settings` are not (`what_if.load_edited` does that):
    they are used only to parse a script that refers to nodes or zones which they create. A caller that has
    read `users_text` passes that `text`, because a pipe can be read only once. Raises BadInput.
    """
    options = OPTIONS.get()
    node = options.node  # `--node`: the file or command that provides the servers' code.
    changes = options.changes  # `--with`: comma-separated changes, such as `nodes=25,faults=partition`.

    if name.lower().endswith(".py"):
        # The Python file declares a scenario, and its code replaces that scenario's servers.
        if node:
            raise BadInput(f"{visible(name)} and --node both specify the server code; use only one")
        declared_scenario, declared_changes = hosting().declared(name, changes)
        scenario = replace(_find(declared_scenario), name=visible(Path(name).name), typed=as_argument(name))
        node = name
        changes = f"{declared_changes},{changes}"
    else:
        scenario = _find(name, settings, text)

    if changes:
        scenario = hosting().varied(scenario, changes, node)
    spec = scenario.spec
    if node:
        spec = hosting().with_node(spec, node, source=None, lockstep=options.lockstep, real_time=options.real_time)

    return replace(scenario, spec=spec, typed=f"{scenario.typed}{options}")


def _find(name: str, settings: Sequence[str] = (), text: str | None = None) -> Scenario:
    """Locate and read the scenario for a name. Raises BadInput.

    The name can be `-` for standard input, the path of a test in a lab, a built-in scenario, an example, a system
    (meaning its introductory scenario), or a file. They are tried in that order, except that an existing file takes
    precedence over an example or a system.
    """
    lab_test = LABS / f"{name}{SUFFIX}"
    if _LAB_TEST_NAME.fullmatch(name) and os.path.isfile(lab_test):
        scenario = read_scenario(read_text(lab_test), name, where=lab_test.name)
        folder, _, _ = name.rpartition("/")
        return _with_lab_rules(replace(scenario, typed=name), folder)

    if text is None:
        text = users_text(name)
    if text is not None:
        return _from_standard_input(text, settings) if name == "-" else _from_file(text, name, settings)

    if name in built_in_scenarios():
        scenario = read_scenario(source_of(name), name, where=name + SUFFIX)
        return replace(scenario, typed=name)
    if is_built_in(name):  # An example, which is a chaos script.
        scenario = read_file(source_of(name), name, settings)
        return replace(scenario, typed=name)

    if system := system_called(name):
        introduction = INTRODUCTIONS[system].scenario
        inform(f'"{name}" is an alias for the scenario {introduction}; "playground list {name}" shows the others')
        return _find(introduction)

    raise BadInput(f'no such scenario or file "{visible(name)}"{_spelling_hint(name)}')


def _from_file(source: str, path: str, settings: Sequence[str]) -> Scenario:
    """Parse a user's file."""
    scenario = read_file(source, path, settings)
    folder = str(Path(path).absolute().parent)
    return _with_lab_rules(replace(scenario, typed=as_argument(path)), folder)


def _from_standard_input(source: str, settings: Sequence[str]) -> Scenario:
    """Parse standard input. A script is saved to a file, so that a report's commands can refer to it.

    The output of Kafka's tools is not saved, because the settings in it can include passwords.
    """
    scenario = read_file(source, "stdin", settings)

    path = "-"
    if is_script(source, path):
        scenario = replace(scenario, title=scenario.question or "A chaos script")
        with suppress(BadInput):  # If the script cannot be saved, it still runs, under the name "-".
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
    """Return a suggestion to append to the error for an unknown scenario name.

    Product names are mapped to their systems, so `kafka-…` suggests `broker-…`.
    """
    known_names = (*all_names(), *other_names())
    first_word, dash, rest = name.partition("-")
    system = system_called(first_word)
    normalized = f"{system}{dash}{rest}" if system else name

    if normalized in known_names:
        return did_you_mean(normalized)
    if system and rest in EXAMPLES:
        return did_you_mean(rest)

    # A name that contains the typed words is a better guess than one with similar letters.
    # The surrounding dashes make only whole words match.
    candidates = [candidate for candidate in known_names if f"-{normalized}-" in f"-{candidate}-"]
    if not candidates:
        candidates = get_close_matches(brief(normalized), known_names, cutoff=SIMILAR)
    if not candidates:
        return '; run "playground list" to see the scenarios'
    return did_you_mean(candidates[0])


# ---------------------------------------------------------------- reading a scenario


def read_file(source: str, path: str, settings: Sequence[str] = ()) -> Scenario:
    """Parse a chaos script, a TOML scenario or the output of Kafka's tools, detecting the format. Raises BadInput.

    The user must consent to the programs that it starts, and to the files that it reads outside its directory.
    """
    is_recording = source.startswith("{") and f'"{FORMAT}"' in source
    if is_recording:
        file = as_argument(path)
        commands = f"playground replay {file}, or to try its failure on your code, playground test CODE {file}"
        raise BadInput(visible(f"{path} is a recording, not a scenario; use {commands}"))

    if is_kafka_output(source):
        return _read_kafka_output(source, path)

    with consent.reading(visible(path), source):
        scenario = _read_script_or_toml(source, path, settings)
        if (public_source := without_withheld(source)) != source:  # Reports and recordings can include the text.
            scenario = _read_script_or_toml(public_source, path, settings)
        if BUDGET.get() is None:  # A link may read no files, with or without consent.
            step_commands = (command for line in scenario.lines for command in commands_in(line.step))
            directory = Path(path).parent if os.path.isfile(path) else None
            require_files(step_commands, visible(path), directory)
    return scenario


def _read_script_or_toml(source: str, path: str, settings: Sequence[str]) -> Scenario:
    if is_script(source, path):
        return _read_script_file(source, path, settings)
    return read_scenario(source, visible(Path(path).stem), visible(path))


def _read_kafka_output(source: str, path: str) -> Scenario:
    """Return an excerpt of the described cluster. Its steps only set up that state, so they have no line numbers."""
    where = visible(path)
    scenario = script_scenario(script_of_output(source, where), visible(Path(path).name), f"the script for {where}")
    return replace(scenario, lines=tuple(Line(0, line.step) for line in scenario.lines), is_excerpt=True)


def _read_script_file(source: str, path: str, settings: Sequence[str]) -> Scenario:
    """Parse a script, without the `settings` if possible, since the caller applies them later.

    If the script can only be parsed with them, the result's `source` keeps the text and does not list them as applied.
    """
    name = visible(Path(path).name)
    where = visible(path)

    try:
        # Two settings always change the parse: `use` selects another cluster, and `fault` needs other waits.
        requested = values_by_key(settings)
        needs_settings = USE in requested or FAULT in requested
        if not needs_settings:
            return script_scenario(source, name, where)
    except BadInput:
        # The script may name nodes or zones that only the settings create.
        if not settings:
            raise

    of_cluster = [setting for setting in settings if key_of(setting) != MAY_FAIL]
    scenario = script_scenario(source, name, where, of_cluster)
    alternatives = scenario.source.alternatives if scenario.source else ()
    return replace(scenario, source=ScriptSource(text=source, settings=(), alternatives=alternatives))


def script_scenario(text: str, name: str, where: str, settings: Sequence[str] = ()) -> Scenario:
    """Parse a chaos script into a scenario. Each `compare` setting takes its first value. Raises BadInput."""
    script = read_script(text, where, settings)
    spec = script.spec
    settle = time_to_settle(spec, SETTLE) if script.settle is None else script.settle
    source = ScriptSource(text, tuple(settings), script.alternatives) if script.alternatives else None

    question, description = map(visible, question_of(text))
    title = question or name
    if overrides := (*first_design(script.alternatives), *settings):
        title += f" (with {format_for_title(overrides)})"

    return replace(
        Scenario.of_spec(spec, name, title),
        where=where,
        expect=Expectations(settle, may_fail=script.may_fail),
        question=question,
        story=description,
        seed=script.seed,
        lines=script.lines,
        source=source,
        cluster=script.cluster,
        remarks=script.remarks,
        is_script=True,
        stated=script.settings,
        script_text=text,
    )


def read_scenario(source: str, name: str, where: str) -> Scenario:
    """Parse a TOML scenario. Raises BadInput.

    A `Table` remembers which keys have been read, and its `finish` rejects all others. So every key must be read before
    that call.
    """
    root = read_toml(source, where)
    migration_note = migrate_scenario(root.values, writer_of(source))
    title = root.line("title")
    description = visible_lines(root.text("story", default="")).strip()
    seed = root.whole("seed", default=1)

    # Translate product and setting names to the playground's own, and fill in defaults from the preset in `use`.
    # These calls modify `root`, so they must precede `_read_cluster`.
    preset_name, preset = _read_preset(root)
    translate_products(root, preset)
    shorthands = take_shorthands(root.table("cluster"), preset)
    stated = translate_table(root.table("cluster"), preset)
    own_settings = settings_in(root.table("cluster"))
    switches = fill_in_cluster(root, preset, stated) if preset else []

    spec = with_shorthands(_read_cluster(root), shorthands, own_settings, where)
    reject_excess_traffic(spec, where)
    starts_slowly = has_real_start(spec, switches)
    lines = _read_lines(root, spec, where, starts_slowly=starts_slowly)
    if was_saved_by_a_release(source):
        lines = marked_as_saved(lines, awaits_shutdowns=keeps_script_waits(source))
    chaos = read_chaos_table(root, spec, lines) if root.has("chaos") else None

    default_settle = REAL_SETTLE if starts_slowly else time_to_settle(spec, SETTLE)
    expect = _read_expectations(root.table("expect"), default_settle)
    if was_saved_by_a_release(source):
        expect = replace(expect, needs_property=False)
    steps_may_fail = "steps" in (*expect.fails, *expect.may_fail)
    if not steps_may_fail:  # Otherwise a step that can never pass may be intended.
        refuse_unevaluable(lines, spec, where)

    compare = root.flag("compare", default=False)
    root.finish()
    migration_remarks = (migration_note,) if migration_note else ()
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
        cluster=preset_name,
        remarks=(*migration_remarks, *conflicts_in(spec, stated)),
        stated=tuple(stated),
    )


def _read_preset(root: Table) -> tuple[str, Spec | None]:
    """Read `use`. Return the preset's current name and its cluster, or "" and None if the file has none."""
    if not root.has("use"):
        return "", None
    written = root.text("use")
    name, _ = migrate_preset(written)
    if name not in CLUSTERS:
        root.one_of("use", CLUSTERS)  # Raises BadInput, with the line and the valid names.
    return name, named_cluster(written, root.where, root.source)


def _read_cluster(root: Table) -> Spec:
    """Read the tables [cluster] and [workload]."""
    spec = read_spec(root.table("cluster"))
    if is_hosted(spec):
        spec = hosting().with_defaults(spec)
    if root.has("workload"):
        spec = with_workloads(spec, root.table("workload"))
    return spec


def _read_lines(root: Table, spec: Spec, where: str, *, starts_slowly: bool) -> tuple[Line, ...]:
    """Read `steps`. On a preset cluster, they get the same implicit waits as those of a chaos script."""
    lines = tuple(read_steps(step_texts(root), spec, where))
    if root.has("use"):
        lines = with_waits(lines, spec)
    if starts_slowly:
        lines = after_real_start(lines)
    refuse_draws_of_unknown_nodes(root, spec, lines)
    return lines


def _read_expectations(table: Table, default_settle: int) -> Expectations:
    """Read the table [expect]."""
    expect = Expectations(
        settle=table.duration("settle", default_settle),
        fails=tuple(dict.fromkeys(table.texts("fails", ()))),
        may_fail=tuple(dict.fromkeys(table.texts("may_fail", ()))),
        because=visible(" ".join(table.text("because", "").split())),
        shows=tuple(dict.fromkeys(table.texts("shows", ()))),
    )
    if expect.fails and not expect.because:
        raise table.wrong("fails", 'a scenario that expects a check to fail must give the reason in "because"')
    table.finish()
    return expect
