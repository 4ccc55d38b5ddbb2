"""Reads the chaos scripts that run on both the simulated and the real systems."""

from __future__ import annotations

import json
from collections.abc import Sequence
from pathlib import Path
from typing import Any, NamedTuple

from msgspec.structs import replace

from playground.language import parse_condition, parse_step
from playground.language.validity import ADD_NODE, REMOVE_NODE
from playground.model.requests import verb_of
from playground.model.steps import commands_in
from playground.model.values import Ask, OnLinks
from playground.scripts.files.scenario import Scenario, load

FOLDER = Path(__file__).with_name("experiments")
SYSTEM_OF = {"raft": "etcd", "broker": "kafka", "ring": "cassandra", "keeper": "zookeeper"}
ANY_LOSS = parse_condition("lost-writes() >= 0")
"""Accepts the writes that a documented weakness loses."""
Settings = dict[str, Any]


class Experiment(NamedTuple):
    """A script, and what its `set` lines say."""

    file: Path
    settings: Settings

    @property
    def name(self) -> str:
        return self.file.stem

    @property
    def service(self) -> str:
        return self.settings["services"][0]

    @property
    def system(self) -> str:
        return SYSTEM_OF[self.service]

    @property
    def loses_packets(self) -> bool:
        """Whether it has the fault `lose`. A cut does not count."""
        commands = (command for line in self.scenario().lines for command in commands_in(line.step))
        return any(isinstance(command, OnLinks) and command.fault == "lose" for command in commands)

    @property
    def changes_members(self) -> bool:
        commands = (command for line in self.scenario().lines for command in commands_in(line.step))
        verbs = (verb_of(command.request) for command in commands if isinstance(command, Ask))
        return any(verb in (ADD_NODE, REMOVE_NODE) for verb in verbs)

    def scenario(self) -> Scenario:
        """The script as `playground run` reads it, with the waits that it adds before and after.

        Lost writes are one of the compared figures, so they do not fail the run.
        """
        scenario = load(str(self.file))
        return replace(scenario, expect=replace(scenario.expect, conditions=(ANY_LOSS,)))


def read_experiment(file: Path) -> Experiment:
    settings = {}
    for text in file.read_text(encoding="utf-8").splitlines():
        line = text.partition("#")[0].strip()
        if line.startswith("set "):
            path, _, value = line.removeprefix("set ").partition("=")
            settings[path] = _value_of(value)
    if settings.get("services") not in [[service] for service in SYSTEM_OF]:
        raise SystemExit(f'{file.name} must name one service, as in `set services=["raft"]`.')
    return Experiment(file, settings)


def experiments_in(folder: Path = FOLDER) -> list[Experiment]:
    return [read_experiment(file) for file in sorted(folder.glob("*.chaos"))]


def real_options(settings: Settings, timeouts: dict[str, str]) -> dict[str, int]:
    """Those of the `timeouts` that a script sets, by their real names and in milliseconds."""
    return {name: milliseconds(settings[ours]) for ours, name in timeouts.items() if ours in settings}


def milliseconds(time: str) -> int:
    return parse_step(f"wait {time}").duration // 1000


def written_list(names: Sequence[str]) -> str:
    """The names as the value of a `set` line."""
    return json.dumps(names, separators=(",", ":"))


def _value_of(text: str) -> Any:
    try:
        return json.loads(text)
    except ValueError:
        return text
