"""Runs experiments on the real systems until each has enough stored runs."""

from __future__ import annotations

import shutil
import time
from collections import defaultdict, deque
from collections.abc import Iterable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from subprocess import SubprocessError
from tempfile import TemporaryDirectory
from typing import NamedTuple

from real_systems import network, store
from real_systems.cassandra import Cassandra
from real_systems.cluster import Cluster, Setup, Stuck
from real_systems.etcd import Etcd
from real_systems.experiment import Experiment
from real_systems.kafka import Kafka
from real_systems.running import run
from real_systems.zookeeper import ZooKeeper

SYSTEMS: dict[str, type[Cluster]] = {"etcd": Etcd, "kafka": Kafka, "cassandra": Cassandra, "zookeeper": ZooKeeper}
MOST_STUCK = 3
"""An experiment is given up when so many of its runs have got stuck."""


class Places(NamedTuple):
    """Where the installed systems, the logs of each run and the measured values are."""

    cache: Path
    raw: Path
    file: Path


def enter_namespace(systems: Iterable[str], cache: Path) -> None:
    """Install the systems, and start this program anew in a network of its own. Only there does this call return."""
    if not network.is_inside():
        for system in systems:
            SYSTEMS[system].install(cache)
        network.enter()
    network.set_up()


@contextmanager
def booted(system: str, setup: Setup, cache: Path) -> Iterator[Cluster]:
    with TemporaryDirectory() as folder, closing(SYSTEMS[system](setup, cache, Path(folder))) as cluster:
        cluster.boot()
        yield cluster


def start_time_of(system: str, cache: Path) -> float:
    with booted(system, Setup(size=3), cache) as cluster:
        return cluster.start_time()


def measure(experiments: list[Experiment], runs: int, places: Places) -> None:
    by_cluster = defaultdict(list)
    for experiment in experiments:
        by_cluster[experiment.system, SYSTEMS[experiment.system].setup_for(experiment.settings)].append(experiment)
    for (system, setup), alike in by_cluster.items():
        # They go round by round, so that a busy minute of the machine cannot spoil all runs of one experiment.
        due = deque(each for done in range(runs) for each in alike if store.runs_of(each.name, places.file) <= done)
        _work_off(due, system, setup, places)


def _work_off(due: deque[Experiment], system: str, setup: Setup, places: Places) -> None:
    """A run that gets stuck is noted, and repeated on a new cluster."""
    stuck: list[str] = []
    while due:
        try:
            with booted(system, setup, places.cache) as cluster:
                while due:
                    _measure_once(due[0], cluster, places)
                    due.popleft()
                    if not cluster.IS_REUSED:
                        break
        except (Stuck, SubprocessError) as error:
            name = due[0].name
            reason = str(error) if isinstance(error, Stuck) else "A process has failed, or has not ended."
            print(f"{name} got stuck: {error}")
            store.add_stuck_run(name, reason, places.file)
            stuck.append(name)
            due = deque(each for each in due if stuck.count(each.name) < MOST_STUCK)


def _measure_once(experiment: Experiment, cluster: Cluster, places: Places) -> None:
    began = time.monotonic()
    number = store.runs_of(experiment.name, places.file) + 1
    logs = places.raw / experiment.name / str(number)
    if logs.exists():  # They show why the last try has not ended.
        shutil.move(logs, f"{logs}-until-{time.time_ns()}")
    logs.mkdir(parents=True)
    timeline = run(experiment, cluster, logs)
    figures = {**cluster.figures(experiment, timeline, logs), "load": timeline.load}
    store.add_run(experiment.name, cluster.versions() | network.versions(), figures, places.file)
    played = timeline.ended - timeline.began
    print(f"{experiment.name}, run {number}: {time.monotonic() - began:.0f} s, of which the script took {played:.0f} s")
