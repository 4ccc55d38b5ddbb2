"""Reads the chaos scripts that run on both the simulated and the real systems."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any, NamedTuple

from playground.session.language import Step, parse_step

FOLDER = Path(__file__).with_name("experiments")


class Experiment(NamedTuple):
    name: str
    settings: dict[str, Any]
    steps: list[Step]

    @property
    def system(self) -> str:
        return self.name.partition("-")[0]


def read_experiment(file: Path) -> Experiment:
    settings = {}
    steps = []
    for text in file.read_text(encoding="utf-8").splitlines():
        line = text.partition("#")[0].strip()
        if line.startswith("set "):
            path, _, value = line.removeprefix("set ").partition("=")
            settings[path] = _value_of(value)
        elif line and line != "use production":
            steps.append(parse_step(line))
    return Experiment(file.stem, settings, steps)


def all_experiments() -> list[Experiment]:
    return [read_experiment(file) for file in sorted(FOLDER.glob("*.chaos"))]


def _value_of(text: str) -> Any:
    try:
        return json.loads(text)
    except ValueError:
        return text
