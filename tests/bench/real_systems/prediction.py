"""Stores what the simulator says of a draw before any real run, so that the comparison is blind."""

from __future__ import annotations

import subprocess
from concurrent.futures import ProcessPoolExecutor
from datetime import UTC, datetime
from functools import partial
from hashlib import sha256
from pathlib import Path
from typing import Any

from real_systems import store
from real_systems.experiment import Experiment, experiments_in
from real_systems.simulated import simulate

PREDICTED = "predicted.json"
Values = dict[str, dict[str, list[Any]]]
"""By experiment and figure: the value of each run."""


def simulate_all(experiments: list[Experiment], seeds: range, jobs: int | None) -> Values:
    with ProcessPoolExecutor(jobs) as workers:
        found = workers.map(partial(simulate, seeds=seeds), experiments)
        return {experiment.name: figures for experiment, figures in zip(experiments, found, strict=True)}


def refuse_used(folder: Path) -> None:
    if any(folder.glob("*")):
        raise SystemExit(f"{folder} is not empty, and a draw is never replaced; name a new folder with --draw.")


def origin_of(seed: int | None) -> dict[str, Any]:
    describe = ["git", "describe", "--always", "--dirty", "--exclude=*"]
    return {
        "draw": seed,
        "commit": subprocess.check_output(describe, cwd=Path(__file__).parent, text=True).strip(),
        "time": datetime.now(UTC).isoformat(timespec="seconds"),
    }


def write(experiments: list[Experiment], values: Values, origin: dict[str, Any], folder: Path) -> None:
    entries = {each.name: {**origin, "script": _digest(each), "figures": values[each.name]} for each in experiments}
    store.write(entries, folder / PREDICTED)


def read(folder: Path) -> Values:
    """The stored prediction, which must be of just the scripts that the folder has now."""
    entries = store.read(folder / PREDICTED)
    if not entries:
        raise SystemExit(f"{folder} has no prediction; make one with --predict SEED.")
    scripts = {each.name: _digest(each) for each in experiments_in(folder)}
    if changed := scripts.items() ^ {(name, entry["script"]) for name, entry in entries.items()}:
        raise SystemExit(f"{min(changed)[0]} was added, changed or removed after the prediction; make a new draw.")
    return {name: entry["figures"] for name, entry in entries.items()}


def _digest(experiment: Experiment) -> str:
    return sha256(experiment.file.read_text(encoding="utf-8").encode()).hexdigest()
