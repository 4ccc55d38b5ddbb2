"""Keeps predicted and measured values in JSON: for each experiment and figure, the values of all runs in order."""

from __future__ import annotations

import json
import os
import re
from datetime import UTC, datetime
from pathlib import Path
from typing import Any
from uuid import uuid4

from real_systems.figures import Figures

MEASURED = Path(__file__).with_name("measured.json")


def read(file: Path = MEASURED) -> dict[str, Any]:
    return json.loads(file.read_text(encoding="utf-8")) if file.exists() else {}


def runs_of(name: str, file: Path) -> int:
    return read(file).get(name, {}).get("runs", 0)


def add_run(name: str, versions: dict[str, str], figures: Figures, file: Path) -> None:
    measured = read(file)
    entry = measured.setdefault(name, {})
    if entry.setdefault("versions", versions) != versions:
        raise SystemExit(f"{name} was measured with other versions; remove it from {file.name} first.")
    entry["date"] = datetime.now(UTC).date().isoformat()
    entry["cores"] = os.cpu_count()
    entry["runs"] = entry.get("runs", 0) + 1
    for figure, value in figures.items():
        values = entry.setdefault("figures", {}).setdefault(figure, [])
        values.append(round(value, 3) if isinstance(value, float) else value)
    write(measured, file)


def add_stuck_run(name: str, reason: str, file: Path) -> None:
    measured = read(file)
    measured.setdefault(name, {}).setdefault("stuck", []).append(reason)
    write(measured, file)


def write(entries: dict[str, Any], file: Path) -> None:
    text = json.dumps(dict(sorted(entries.items())), indent=2)
    # The values of a figure stand on one line.
    text = re.sub(r"\n {8,}|\n {6}(?=\])", " ", text).replace("[ ", "[").replace(" ]", "]")
    unfinished = file.with_name(f"{uuid4()}.unfinished")
    unfinished.write_text(f"{text}\n", encoding="utf-8")
    unfinished.replace(file)
