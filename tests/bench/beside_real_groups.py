"""Compares the rebalances of simulated consumer groups with those of a real Kafka broker, under each protocol.

    beside_real_groups.py            simulate, and compare with the stored real values
    beside_real_groups.py --measure  replace the stored values first

The experiments are the example `rolling-deploy` and `real_systems/groups/busy-group.chaos`. `Groups.java` has their
real counterparts. `--measure` needs Java 17, Maven, vmstat and three minutes on an idle machine. Its broker listens
only on the loopback interface.

Run alone: python tests/bench/beside_real_groups.py
"""

from __future__ import annotations

import argparse
import os
from collections.abc import Iterable
from datetime import UTC, datetime
from pathlib import Path
from random import Random
from statistics import median
from typing import Any

from beside_real import BUILD, absolute
from msgspec.structs import replace
from real_systems import group_trial, jvm, store
from real_systems.comparison import Pair
from real_systems.figures import Figures
from real_systems.kafka import Kafka

from algorithms.units import SECOND
from playground.health.group_history import Change, LaneState
from playground.record.incidents.group_record import unread_times
from playground.record.run_record import RunRecord
from playground.runner.run import played
from playground.scripts.files.scenario import read_file
from playground.scripts.files.what_if import edited

FOLDER = Path(__file__).resolve().parent / "real_systems" / "groups"
MEASURED = FOLDER / "measured.json"
DEPLOY = "rolling-deploy"
BUSY = "busy-group"
EXAMPLE = Path(__file__).resolve().parents[2] / "playground" / "scenarios" / "examples" / f"{DEPLOY}.chaos"
COPIES = 5
WAVES = 3
SEEDS = range(1, COPIES * WAVES + 1)
"""As many as there were real deploys. The results are multimodal, so a median of fewer runs is a matter of chance."""


def store_trial(jars: Path, logs: Path) -> None:
    """Store the metrics of each group of a trial, in entries named `EXPERIMENT/PROTOCOL`."""
    conditions = {
        "versions": {"kafka": jvm.version_of("kafka_2.13", jars), "java": jvm.java_version()},
        "date": datetime.now(UTC).date().isoformat(),
        "cores": os.cpu_count(),
        "cpu_idle_percent": group_trial.cpu_idle(logs),
    }
    entries: dict[str, Any] = {}
    for group, events in group_trial.events_by_group(logs).items():
        name = group.rpartition("/")[0]
        metrics_of = group_trial.of_rolling_deploy if name.startswith(DEPLOY) else group_trial.of_busy_group
        entry = entries.setdefault(name, {**conditions, "runs": 0, "figures": {}})
        entry["runs"] += 1
        for metric, value in metrics_of(events).items():
            entry["figures"].setdefault(metric, []).append(round(value, 3))
    store.write(entries, MEASURED)


def _of_rolling_deploy(result: RunRecord) -> Figures:
    (group,) = result.overview.incidents["broker"].groups
    figures = result.figures["broker"]
    return {
        "unread_total": unread_times(group.pauses).total() / SECOND,
        "unread_longest": group.longest_unread / SECOND,
        "unread_for": figures.unread_for / SECOND,
        "read_twice": figures.read_twice,
    }


def _of_busy_group(result: RunRecord) -> Figures:
    (group,) = result.overview.incidents["broker"].groups
    history = group.history
    joined = next(event.at for event in history.member_events if (event.member, event.change) == ("c3", Change.JOINED))
    gains = []
    for lane in history.lanes.values():
        own = [stretch.since - joined for stretch in lane if (stretch.state, stretch.member) == (LaneState.READ, "c3")]
        gains += own[:1]
    return {
        "first_partition_after": min(gains) / SECOND,
        "all_partitions_after": max(gains) / SECOND,
    }


def _as_in_trial(experiment: str, seed: int) -> str:
    """Return the experiment's script with the random timing of `Groups.java`.

    The trial starts at any phase of the heartbeats or batches. It also takes up to 125 ms to see that a group is
    stable, which under KIP-848 decides whether a restarted member joins before or after another member's heartbeat.
    """
    random = Random(seed)
    if experiment == BUSY:
        source, fixed = FOLDER / f"{BUSY}.chaos", "wait 25s"
        varied = f"wait {random.randrange(20_000, 30_000)}ms"
    else:
        source, fixed = EXAMPLE, "wait 2s; rolling restart consumers"
        restarts = [f"rolling restart {name}; wait {random.randint(1, 125)}ms" for name in ("c1", "c2", "c3")]
        varied = "; ".join([f"wait {random.randrange(2_000, 7_000)}ms", *restarts])
    script = source.read_text(encoding="utf-8")
    assert fixed in script, f"{source} no longer has the step {fixed}"
    return script.replace(fixed, varied)


def pairs_of(name: str, seeds: Iterable[int]) -> list[Pair]:
    """Simulate the entry `EXPERIMENT/PROTOCOL`, and pair each metric with its real values."""
    experiment, protocol = name.split("/")
    metrics_of = _of_rolling_deploy if experiment == DEPLOY else _of_busy_group
    runs = []
    for seed in seeds:
        scenario = read_file(_as_in_trial(experiment, seed), f"{experiment}.chaos")
        scenario = edited(scenario, [f"rebalance_protocol={protocol}"])
        runs.append(metrics_of(played(replace(scenario, seed=seed)).result()))
    real = store.read(MEASURED)[name]["figures"]
    return [Pair(name, metric, [run[metric] for run in runs], real[metric]) for metric in real]


def _summary(values: Iterable[float]) -> str:
    ordered = sorted(values)
    return f"{median(ordered):.1f} ({ordered[0]:.1f} to {ordered[-1]:.1f})"


def main() -> None:
    options = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    options.add_argument("--measure", action="store_true", help="run the experiments on a real broker")
    options.add_argument("--seeds", type=int, default=len(SEEDS), help="of each simulated experiment")
    options.add_argument("--cache", type=absolute, default=BUILD / "cache", help="for the downloaded jars")
    options.add_argument("--raw", type=absolute, default=BUILD / "raw" / "groups", help="for the logs")
    chosen = options.parse_args()
    if chosen.measure:
        Kafka.install(chosen.cache)
        group_trial.run_trial(chosen.cache / "kafka", chosen.raw, COPIES, WAVES)
        store_trial(chosen.cache / "kafka", chosen.raw)

    print("| experiment | metric | simulated: median (range) | real | agrees |\n| --- | --- | --- | --- | --- |")
    for name in store.read(MEASURED):
        for pair in pairs_of(name, range(1, chosen.seeds + 1)):
            cells = [name, pair.figure, _summary(pair.simulated), _summary(pair.real), "yes" if pair.agrees else "no"]
            print(f"| {' | '.join(cells)} |", flush=True)


if __name__ == "__main__":
    main()
