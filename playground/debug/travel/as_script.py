"""Writes a run of the dashboard's cluster as a chaos script, with about one line for each action."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import suppress

import tomli_w
from msgspec.structs import replace

from playground.debug.travel.sharing import as_scenario, timed_steps
from playground.io.errors import BadInput
from playground.runs.commands.add_and_remove_nodes import adds_node, carry_out
from playground.session.default_cluster import CLUSTERS, named_cluster
from playground.session.language import Ask, parse, write
from playground.session.language.requests import nodes_of, request_of
from playground.session.recording import Intervention, Recording, differences
from playground.session.session import Session, play_again
from playground.session.variation import varied

TITLE = "A session on the screen"
ADD_NODE = "add node"


def as_script(run: Recording) -> str | None:
    """A script with the same history up to the run's end; None if `use` and `set` cannot describe its cluster."""
    return header + _steps(run) if (header := header_of(run)) else None


def header_of(run: Recording) -> str:
    """The lines above a script's steps; empty if `use` and `set` cannot describe the run's cluster."""
    if (found := _cluster_of(run)) is None:
        return ""
    name, settings = found
    lines = (f"use {name}", *(f"set {each}" for each in settings), f"seed {run.seed}")
    return "".join(f"{line}\n" for line in lines) + "\n"


def as_file(run: Recording, path: str) -> str:
    """A script, unless the path ends in .toml or the cluster needs TOML."""
    if not path.lower().endswith(".toml"):
        return as_script(run) or as_scenario(run, TITLE)
    match _cluster_of(run):
        case (name, []):
            tables = {"title": TITLE, "use": name, "seed": run.seed, "steps": _steps(run)}
            return tomli_w.dumps(tables, multiline_strings=True)
    return as_scenario(run, TITLE)


def _cluster_of(run: Recording) -> tuple[str, list[str]] | None:
    """The name for `use`, and the settings in which the run differs from that cluster."""
    if run.plant or not isinstance(run.seed, int):
        return None
    spec = replace(run.spec, script_rules=True)
    for name in CLUSTERS:
        base = named_cluster(name, "save")
        if [each.name for each in base.services] == [each.name for each in spec.services]:
            settings = [f"{key}={json.dumps(value)}" for key, value in differences(spec, base).items()]
            with suppress(BadInput):
                if varied(base, settings) == spec:
                    return name, settings
    return None


def _steps(run: Recording) -> str:
    return timed_steps(replace(run, interventions=tuple(_actions(run))))


def _actions(run: Recording) -> Iterator[Intervention]:
    """The recorded commands, in the user's own terms where those are certain to do the same."""
    session, place = Session(replace(run.spec, script_rules=True), run.seed), 0
    while place < len(run.interventions):
        recorded = run.interventions[place]
        covered = _covered_by_add_node(session, run, place)
        yield replace(recorded, text=ADD_NODE if covered else _as_typed(recorded))
        place += covered or 1


def _covered_by_add_node(session: Session, run: Recording, place: int) -> int:
    """How many commands from `place` on are just what `add node` does; 0 if it would do anything else.

    That depends on the state of the cluster, so `session` replays the run up to there, and a copy tries the line.
    """
    first = run.interventions[place]
    command = parse(first.text)
    if not (isinstance(command, Ask) and adds_node(command)):
        return 0
    play_again(session, replace(run, interventions=run.interventions[:place]), first.at)
    trial = session.fork()
    with suppress(BadInput):
        carry_out(trial, parse(ADD_NODE), "save", {})
    tried = trial.interventions[place:]
    recorded = [replace(each, reason="") for each in run.interventions[place : place + len(tried)]]
    return len(tried) if tried == recorded else 0


def _as_typed(recorded: Intervention) -> str:
    """A request such as `add consumer` stays as it was typed, unless it depends on chosen nodes or on a file."""
    with suppress(BadInput):
        if isinstance(typed := parse(recorded.typed or recorded.text), Ask) and not nodes_of(typed.request):
            row = request_of(type(typed.request))
            if row is not None and row.read_in is None and row.resolve is None:
                return write(typed)
    return recorded.text
