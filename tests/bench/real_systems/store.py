"""Keeps the measured values in `measured.json`: for each experiment and figure, the values of all runs in order."""

from __future__ import annotations

import json
import os
import re
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from real_systems.figures import Figures

MEASURED = Path(__file__).with_name("measured.json")


def read(file: Path = MEASURED) -> dict[str, Any]:
    return json.loads(file.read_text(encoding="utf-8")) if file.exists() else {}


def runs_of(name: str, file: Path) -> int:
    return read(file).get(name, {}).get("runs", 0)


def add_run(name: str, versions: dict[str, str], figures: Figures, file: Path) -> None:
    measured = read(file)
    entry = measured.setdefault(name, {"versions": versions, "date": "", "cores": os.cpu_count(), "runs": 0})
    if entry["versions"] != versions:
        raise SystemExit(f"{name} was measured with other versions; remove it from {file.name} first.")
    entry["date"] = datetime.now(UTC).date().isoformat()
    entry["runs"] += 1
    for figure, value in figures.items():
        values = entry.setdefault("figures", {}).setdefault(figure, [])
        values.append(round(value, 3) if isinstance(value, float) else value)
    text = json.dumps(dict(sorted(measured.items())), indent=2)
    # The values of a figure stand on one line.
    text = re.sub(r"\n {8,}|\n {6}(?=\])", " ", text).replace("[ ", "[").replace(" ]", "]")
    unfinished = file.with_name(f"{name}.unfinished")
    unfinished.write_text(f"{text}\n", encoding="utf-8")
    unfinished.replace(file)
