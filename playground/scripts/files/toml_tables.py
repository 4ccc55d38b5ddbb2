"""Reads the parts of a TOML scenario that need more than a look-up: `use`, `steps` and the table `[chaos]`.

`scenario.read_scenario` calls these functions with the file's `root` table. A `Table` knows the line of each key, so
`table.wrong(key, sentence)` makes a BadInput that points there.
"""

import json
import tomllib
from collections.abc import Iterator, Sequence
from typing import Any

from msgspec.structs import replace

from playground.config import (
    cluster_table,
    derived_settings,
    key_of,
    programs_of,
    read_names,
    values_by_key,
    varied,
    workload_table,
)
from playground.io import CAPACITY, CLIENTS, NODES, PERIOD, STEPS, BadInput, Table, merged, plain_rate
from playground.language import no_such
from playground.model import Line, Spec, introduced
from playground.model.catalogue import HOSTS, PROGRAM
from playground.nemesis import (
    CHOICES,
    PROFILES,
    PROGRAMS,
    TIMES,
    UNIFORM,
    Chaos,
    for_production,
    kinds_for,
    survived_kinds,
)
from playground.scripts.files.chaos_script import without_comments
from playground.system_api import write_list

NO_PROGRAMS = f'this profile targets services of kind "{PROGRAM}", but this cluster has none'


# ---------------------------------------------------------------- the cluster


def fill_in_cluster(root: Table, base: Spec, stated: Sequence[str]) -> list[str]:
    """Give [cluster] and [workload] the values of the cluster `base` that `use` names, where they have none.

    `stated` are the file's settings that have real names. Returns the file's `_switches`.
    """
    cluster = root.table("cluster")

    switches = _switches(cluster, root.table("workload"))
    if switches or stated:
        try:
            base = varied(base, [*switches, *stated], root.where)
        except BadInput:
            # The stated settings may need other keys of the file. If they are wrong, reading it finds their lines.
            base = varied(base, switches, root.where)

    _refuse_shared_workload(root.table("workload"), base)

    defaults = {"cluster": cluster_table(base)}
    if workloads := workload_table(base):  # An empty table would ask for the default workload.
        defaults["workload"] = workloads
    derived = _derived_tables(base, cluster)
    root.values = merged(merged(defaults, derived), root.values)
    return switches


def with_shorthands(spec: Spec, shorthands: Sequence[str], own_settings: Sequence[str], where: str) -> Spec:
    """Apply a file's shorthands. Its settings for clients overrule them, as in a script. Raises BadInput."""
    if not shorthands:
        return spec
    of_clients = [setting for setting in own_settings if key_of(setting) == "clients" or ".client." in key_of(setting)]
    return varied(spec, [*shorthands, *of_clients], where)


def _switches(cluster: Table, workload: Table) -> list[str]:
    """Return the file's settings that switch other settings, as `--set` takes them.

    `nodes` changes the controllers, `clients` and `services` the workloads, `real_timings` the timeouts, and
    `capacity` the layout. A named cluster states all its values, so these settings would have no effect if they only
    chose defaults.
    """
    switches = []
    if cluster.has("nodes"):
        nodes = read_names(cluster, "nodes", "n", 0, NODES)
        switches.append(f"nodes={write_list(nodes)}")
    if cluster.has("clients"):
        clients = read_names(cluster, "clients", "c", 0, CLIENTS)
        switches.append(f"clients={write_list(clients)}")
    if cluster.has("services"):
        services = cluster.texts("services", ())
        switches.append(f"services={write_list(services)}")
        for name in services:
            service = cluster.table(name)
            if service.has("kind"):
                switches.append(f"{name}.kind={service.text('kind', name)}")
    if cluster.flag("real_timings", False):
        switches.append("real_timings=true")
    if capacity := _valid_capacity(cluster):
        switches.append(f"capacity={capacity}")
        switches += _chosen_keys(workload)
    return switches


def _valid_capacity(cluster: Table) -> int:
    """A wrong one is reported later, with its line."""
    capacity = plain_rate(cluster.values.get("capacity"))
    return capacity if type(capacity) is int and capacity in CAPACITY else 0


def _chosen_keys(workload: Table) -> Iterator[str]:
    """Yield the settings on keys, since the even start of a capacity must not hide a hot key."""
    for service, values in workload.values.items():
        if isinstance(values, dict):
            yield from (f"workload.{service}.{name}={values[name]}" for name in ("keys", "skew") if name in values)


def _refuse_shared_workload(workload: Table, base: Spec) -> None:
    """Raise BadInput if [workload] has a value outside the tables of the services."""
    keys_of_plain_values = (key for key, value in workload.values.items() if not isinstance(value, dict))
    if first_key := next(keys_of_plain_values, None):
        example = f"[workload.{base.services[0].name}]"
        advice = f'with "use", each service has its own workload; move this setting to a table such as {example}'
        raise workload.wrong(first_key, advice)


def _derived_tables(base: Spec, cluster: Table) -> dict[str, Any]:
    """Return the values that the real systems compute from those in the file, as TOML tables."""
    lines = []
    for service in base.services:
        service_table = cluster.values.get(service.name)
        if isinstance(service_table, dict):
            derived = values_by_key(derived_settings(base, service, service_table))
            lines += [f"cluster.{key} = {json.dumps(value)}" for key, value in derived.items()]
    return tomllib.loads("\n".join(lines))


def refuse_draws_of_unknown_nodes(root: Table, spec: Spec, lines: tuple[Line, ...]) -> None:
    """Raise BadInput if `draws`, the random choices that the file fixes, names a node that never exists."""
    known = (*spec.nodes, *spec.clients)
    for line in lines:
        known = (*known, *introduced(line.step))

    for fixed_draw in spec.draws:
        for name in (fixed_draw.occasion.node, fixed_draw.occasion.target):
            if name and name not in known:
                raise root.table("cluster").wrong("draws", no_such("node", name, known, known))


# ---------------------------------------------------------------- the steps


def step_texts(root: Table) -> Iterator[tuple[int, str]]:
    """Return the lines of `steps` that are neither empty nor comments, with their numbers in the file."""
    key_line = root.line_of("steps")
    texts = root.text("steps", "").splitlines()
    if len(texts) not in STEPS:
        raise root.wrong("steps", f"a scenario can have at most {STEPS.most} lines of steps, not {len(texts)}")
    return without_comments(texts, _first_line_of_text(root, key_line))


def _first_line_of_text(root: Table, key_line: int) -> int:
    """Return the line on which the text of a key begins. TOML drops a line break directly after three quotes."""
    if not key_line:
        return key_line
    opening = root.source.splitlines()[key_line - 1]
    begins_on_next_line = opening.rstrip().endswith(('"""', "'''"))
    return key_line + 1 if begins_on_next_line else key_line


# ---------------------------------------------------------------- the random faults


def read_chaos(table: Table, spec: Spec, usual: Chaos | None = None, has_programs: bool = False) -> Chaos:
    """Read the times and kinds of uniform random faults. The caller finishes the table. Raises BadInput."""
    if usual is None:
        usual = Chaos()

    possible = kinds_for(spec)
    usual_kinds = possible if has_programs else survived_kinds(spec)
    only = table.all_of("only", possible, usual_kinds)
    without = table.all_of("without", possible, ())
    kinds = tuple(kind for kind in possible if kind in only and kind not in without)

    chaos = Chaos(
        start=table.duration("start", usual.start),
        duration=table.duration("duration", usual.duration),
        gap=table.duration("gap", usual.gap, PERIOD),
        longest=table.duration("longest", usual.longest),
        kinds=kinds,
        profile=UNIFORM,
    )
    if not kinds:
        raise table.wrong("without", "all fault types are excluded, so there is nothing to inject")
    return chaos


def read_chaos_table(root: Table, spec: Spec, lines: Sequence[Line]) -> Chaos:
    """Read the table [chaos]. A file that has not asked for a profile keeps every value that it states."""
    table = root.table("chaos")
    keys_in_file = {*root.values, *root.table("cluster").values, *table.values}
    stated = tuple(choice for choice in CHOICES if choice in keys_in_file)

    profile_name = _read_profile_name(table, spec)
    profile = PROFILES[profile_name]
    chaos = replace(
        read_chaos(table, spec, profile.times, has_programs=profile.is_for_programs),
        profile=profile_name,
        spare=table.all_of("spare", (*spec.nodes, *spec.clients), ()),
        fixed=table.all_of("fixed", CHOICES, ()),
        unfair=table.flag("unfair", False),
    )
    table.finish()
    _refuse_kinds_outside_profile(table, chaos)

    if spec.production and not profile.is_for_programs:
        unstated_times = tuple(time for time in TIMES if not table.has(time))
        chaos = for_production(chaos, spec, lines, unstated_times)

    if table.has("profile"):
        return replace(chaos, stated=stated)
    fixed = (*chaos.fixed, *stated)
    if table.has("only"):
        fixed = (*fixed, "kinds")
    return replace(chaos, fixed=fixed)


def _read_profile_name(table: Table, spec: Spec) -> str:
    """Read the name of the fault profile. Raises BadInput if it does not suit the cluster or the table."""
    has_program_service = any(service.kind == PROGRAM for service in spec.services)
    default = PROGRAMS if has_program_service else Chaos().profile
    name = table.one_of("profile", tuple(PROFILES), default)

    is_for_programs = PROFILES[name].is_for_programs
    if is_for_programs and not runs_programs(spec):
        raise table.wrong("profile", NO_PROGRAMS)
    if table.has("spare") and not is_for_programs:
        raise table.wrong("spare", f'only a profile for programs, such as "{PROGRAMS}", can spare nodes')
    return name


def _refuse_kinds_outside_profile(table: Table, chaos: Chaos) -> None:
    """Raise BadInput if the profile aims at certain kinds of fault, and the table allows none of them."""
    aimed_at = dict.fromkeys(target.kind for target in PROFILES[chaos.profile].targets)
    if aimed_at and not any(kind in aimed_at for kind in chaos.kinds):
        key = "only" if table.has("only") else "without"
        sentence = f'the profile "{chaos.profile}" has none of these fault types; valid types: {", ".join(aimed_at)}'
        raise table.wrong(key, sentence)


def runs_programs(spec: Spec) -> bool:
    """Return whether a service of the cluster runs users' programs."""
    return bool(programs_of(spec)) and any(service.kind in HOSTS for service in spec.services)
