"""Measures the experiments in real_systems/experiments on real Kafka, etcd and Cassandra, and prints the stored values.

Without `--runs` it only prints. With it, each experiment is run until it has that many stored runs, so an interrupted
measurement continues. Measuring takes about 90 minutes, and needs root on Linux, nftables, Java 17, Maven and Go.
All processes run in a network namespace of their own, and end with this one.

Run alone: python tests/bench/beside_real.py [PATTERN ...] [--runs 5] [--cache FOLDER] [--raw FOLDER]
"""

from __future__ import annotations

import argparse
import shutil
from contextlib import closing
from fnmatch import fnmatch
from itertools import groupby
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from real_systems import network, store
from real_systems.cassandra import Cassandra
from real_systems.cluster import Cluster
from real_systems.etcd import Etcd
from real_systems.experiment import Experiment, all_experiments
from real_systems.kafka import Kafka
from real_systems.running import run

SYSTEMS: dict[str, type[Cluster]] = {"kafka": Kafka, "etcd": Etcd, "cassandra": Cassandra}
BUILD = Path(__file__).resolve().parents[2] / "build" / "real"


class Run(NamedTuple):
    """One real run, and the experiments that get their figures from it."""

    number: int
    experiments: list[Experiment]

    def cluster(self) -> tuple[str, int]:
        return self.experiments[0].system, self.experiments[0].settings["nodes"]


def what_is_played(experiment: Experiment) -> str:
    shared = SYSTEMS[experiment.system].SIDE_BY_SIDE
    settings = {path: value for path, value in experiment.settings.items() if path not in shared}
    return repr((settings, experiment.steps))


def missing_runs(experiments: list[Experiment], wanted: int, file: Path) -> list[Run]:
    """They go round by round, so that a busy minute of the machine cannot spoil all runs of one experiment."""
    runs: dict[tuple[int, str], Run] = {}
    for experiment in experiments:
        for number in range(store.runs_of(experiment.name, file) + 1, wanted + 1):
            runs.setdefault((number, what_is_played(experiment)), Run(number, [])).experiments.append(experiment)
    return sorted(runs.values(), key=lambda each: (each.experiments[0].system, each.number, each.cluster()))


def measure(experiments: list[Experiment], chosen: argparse.Namespace) -> None:
    for (system, size), runs in groupby(missing_runs(experiments, chosen.runs, chosen.file), key=Run.cluster):
        with TemporaryDirectory() as folder, closing(SYSTEMS[system](size, chosen.cache, Path(folder))) as cluster:
            cluster.boot()
            for each in runs:
                measure_once(each, cluster, chosen)


def measure_once(due: Run, cluster: Cluster, chosen: argparse.Namespace) -> None:
    played = due.experiments[0]
    logs = chosen.raw / played.name / str(due.number)
    shutil.rmtree(logs, ignore_errors=True)
    logs.mkdir(parents=True)
    timeline = run(played, cluster, logs)
    for experiment in due.experiments:
        figures = {**cluster.figures(experiment, timeline, logs), "load": timeline.load}
        store.add_run(experiment.name, cluster.versions(), figures, chosen.file)
        print(f"{experiment.name}, run {due.number}: {figures}")


def show(experiments: list[Experiment], file: Path) -> None:
    measured = store.read(file)
    for experiment in experiments:
        if entry := measured.get(experiment.name):
            print(f"{experiment.name}: median (range) of {entry['runs']} runs")
            for figure, values in entry["figures"].items():
                print(f"  {figure}: {store.summary(values)}")


def absolute(text: str) -> Path:
    return Path(text).resolve()


def main() -> None:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("patterns", nargs="*", default=["*"], help="names of experiments, such as 'etcd-*'")
    options.add_argument("--runs", type=int, default=0, help="measure until each experiment has so many")
    options.add_argument("--cache", type=absolute, default=BUILD / "cache", help="for the downloaded systems")
    options.add_argument("--raw", type=absolute, default=BUILD / "raw", help="for the logs of each run")
    options.add_argument("--file", type=absolute, default=store.MEASURED, help="for the measured values")
    chosen = options.parse_args()
    experiments = [each for each in all_experiments() if any(fnmatch(each.name, one) for one in chosen.patterns)]
    if chosen.runs:
        if not network.is_inside():
            for system in {experiment.system for experiment in experiments}:
                SYSTEMS[system].install(chosen.cache)
            network.enter()
        network.set_up()
        measure(experiments, chosen)
    show(experiments, chosen.file)


if __name__ == "__main__":
    main()
