"""Runs the experiments in real_systems/experiments in the simulator, and holds them against Kafka, etcd and Cassandra.

The real values are stored. With `--runs`, each experiment is first run on the real system until it has that many stored
runs, so an interrupted measurement continues. That takes about 90 minutes, and needs root on Linux, nftables, Java 17,
Maven and Go. All real processes run in a network namespace of their own, and end with this one.

Run alone: python tests/bench/beside_real.py [PATTERN ...] [--seeds 5] [--write] [--runs 5] [--cache FOLDER]
"""

from __future__ import annotations

import argparse
import shutil
from concurrent.futures import ProcessPoolExecutor
from contextlib import closing
from fnmatch import fnmatch
from functools import partial
from itertools import chain, groupby
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from figures import Figure
from real_systems import network, store
from real_systems.cassandra import Cassandra
from real_systems.cluster import Cluster
from real_systems.comparison import KNOWN_DIFFERENCES, SEEDS, pairs_of, table
from real_systems.etcd import Etcd
from real_systems.experiment import Experiment, all_experiments
from real_systems.kafka import Kafka
from real_systems.running import run

SYSTEMS: dict[str, type[Cluster]] = {"kafka": Kafka, "etcd": Etcd, "cassandra": Cassandra}
TREE = Path(__file__).resolve().parents[2]
BUILD = TREE / "build" / "real"
MANUAL = TREE / "docs" / "reference" / "compared.md"
BEGIN, END = "<!-- written by tests/bench/beside_real.py --write -->\n", "<!-- end of what it writes -->"


class Run(NamedTuple):
    """One real run, and the experiments that get their figures from it."""

    number: int
    experiments: list[Experiment]

    def cluster(self) -> tuple[str, int]:
        return self.experiments[0].system, self.experiments[0].settings["nodes"]


def missing_runs(experiments: list[Experiment], wanted: int, file: Path) -> list[Run]:
    """They go round by round, so that a busy minute of the machine cannot spoil all runs of one experiment."""
    runs: dict[tuple[int, str], Run] = {}
    for experiment in experiments:
        name = SYSTEMS[experiment.system].run_name(experiment)
        for number in range(store.runs_of(experiment.name, file) + 1, wanted + 1):
            runs.setdefault((number, name), Run(number, [])).experiments.append(experiment)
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


def compare(experiments: list[Experiment], chosen: argparse.Namespace) -> bool:
    """Print the table. Returns whether all figures agree, but for the known differences."""
    measured = store.read(chosen.file)
    names = [experiment.name for experiment in experiments if experiment.name in measured]
    with ProcessPoolExecutor() as workers:
        pairs = [*chain(*workers.map(partial(pairs_of, seeds=range(1, chosen.seeds + 1), measured=measured), names))]
    text = "\n".join(table(pairs))
    print(text)
    if chosen.write:
        before, _, rest = MANUAL.read_text(encoding="utf-8").partition(BEGIN)
        MANUAL.write_text(f"{before}{BEGIN}\n{text}\n\n{rest[rest.index(END) :]}", encoding="utf-8")
    surprises = sum(not pair.agrees and (pair.experiment, pair.figure) not in KNOWN_DIFFERENCES for pair in pairs)
    return Figure("figures that differ from the real systems' without a known reason", surprises, at_most=0).record()


def absolute(text: str) -> Path:
    return Path(text).resolve()


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("patterns", nargs="*", default=["*"], help="names of experiments, such as 'etcd-*'")
    options.add_argument("--seeds", type=int, default=len(SEEDS), help="of each simulated experiment")
    options.add_argument("--write", action="store_true", help="put the table into the manual")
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
    return int(not compare(experiments, chosen))


if __name__ == "__main__":
    raise SystemExit(main())
