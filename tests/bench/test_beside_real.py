"""The simulation agrees with the stored values of real Kafka, etcd, Cassandra and ZooKeeper. None is started."""

import sys
from pathlib import Path
from unittest.mock import Mock

import pytest
from helpers.tiers import cases
from msgspec.structs import replace

sys.path.append(str(Path(__file__).parent))  # The benchmarks are scripts, which find `real_systems` beside them.

from beside_real import BLIND, MANUAL, PUBLISHED_DRAWS, overall_accuracy, stored_pairs
from real_systems import figures, measuring, network, prediction, running, store
from real_systems.accuracy import accuracy, interval
from real_systems.cluster import Stuck
from real_systems.comparison import COUNTS, REPORTED, SEEDS, Pair, pairs_of
from real_systems.drawing import FAULTS, draw
from real_systems.experiment import SYSTEM_OF, Experiment, experiments_in, read_experiment, written_list
from real_systems.figures import Event, Timeline
from real_systems.simulated import ClientLog, reported, simulate, timeline_of
from real_systems.tables import medians, score, totals
from real_systems.zookeeper import ZooKeeper, sessions_expired

from algorithms.broker.commands import Polled
from algorithms.machine import Answer
from algorithms.units import SECOND
from playground.config import parts_of
from playground.runner.run import Run
from playground.scripts.files.what_if import edited
from playground.systems.broker.lookup import leading_replica, newest_image

EXPERIMENTS = {experiment.name: experiment for experiment in experiments_in()}
NAMES = [*EXPERIMENTS]
START_TIMES = {"etcd": 0.1, "kafka": 1, "cassandra": 6, "zookeeper": 1}
LEAST_RUNS = 5
QUICK = ("etcd-leader-killed",)
TYPICAL_SEEDS = {"cassandra-replica-returns": 3, "kafka-consumer-leaves-eager": 4}
"""These vary so much between runs that not every seed agrees. The long tier compares the median of all `SEEDS`."""
THINNING = 5


def test_every_experiment_was_run_five_times_on_a_named_version():
    measured = store.read()
    assert sorted(measured) == sorted(NAMES)
    for entry in measured.values():
        assert entry["versions"]
        assert {len(values) for values in entry["figures"].values()} == {entry["runs"]}
        assert entry["runs"] >= LEAST_RUNS


class Thinned(Experiment):
    """An experiment with a fraction of its traffic, and without the check of protocol invariants."""

    def scenario(self):
        key = f"workload.{self.service}.rate"
        return replace(edited(super().scenario(), [f"{key}={self.settings[key] // THINNING}"]), is_lean=True)


def simulate_once(name):
    """Traffic takes most of the time of Kafka and Cassandra. Their counts are in proportion to it."""
    experiment, seeds = EXPERIMENTS[name], [TYPICAL_SEEDS.get(name, 1)]
    if experiment.system not in ("kafka", "cassandra"):
        return simulate(experiment, seeds)
    found = simulate(Thinned(*experiment), seeds)
    return found | {figure: [count and count * THINNING for count in found[figure]] for figure in COUNTS}


@pytest.mark.parametrize(
    ("name", "extent"),
    cases(
        quick=[(name, "once") for name in QUICK],
        slow=[(name, "once") for name in NAMES if name not in QUICK],
        long=[(name, "in full") for name in NAMES],
    ),
)
def test_the_simulation_agrees_with_the_real_system(name, extent):
    simulated = simulate_once(name) if extent == "once" else simulate(EXPERIMENTS[name], SEEDS)
    assert set(simulated["verdict"]) == {"pass"}
    pairs = pairs_of(EXPERIMENTS[name], simulated, store.read()[name]["figures"])
    assert not [pair for pair in pairs if pair.is_surprise]


@pytest.mark.parametrize(
    ("figure", "simulated", "real", "agrees"),
    [
        ("outage", [7.6], [9.0, 10.0, 30.0], True),
        ("outage", [7.4], [9.0, 10.0, 30.0], False),
        ("outage", [0.0], [0.4], True),
        ("outage", [0.0], [0.6], False),
        ("lost", [300], [400], True),
        ("lost", [299], [400], False),
        ("lost", [0], [0, 5, 5], True),
        ("lost", [0], [0, 6, 6], False),
        ("errors", [["A"]], [["A"], ["A", "B"], ["A"]], True),
        ("errors", [["A"]], [["A", "B"], ["A", "B"], ["A"]], False),
        ("first_error_after", [None], [120.0], False),
    ],
)
def test_what_counts_as_agreement(figure, simulated, real, agrees):
    assert Pair("any", figure, simulated, real).agrees is agrees


def test_the_score_has_both_shares_of_the_same_values_and_counts_apart_where_nothing_happens():
    pairs = [
        Pair("a", "outage", [20.0], [10.0, 10.0, 10.0, 20.0]),
        Pair("a", "p99", [0.0], [0.1, 0.2, 0.3, 0.4]),
        Pair("a", "failed", [50], [0, 0, 0, 0]),
    ]
    lines = list(score(pairs))
    assert "| durations | 0 of 1 | 4 | 1 (25%) | 3 (75%) |" in lines
    assert "| counts | 0 of 1 | 4 | 0 (0%) | 4 (100%) |" in lines
    assert "Metrics that are about zero on both sides are not counted, which leaves out 1." in lines


def test_the_accuracy_sets_packet_loss_apart_and_tells_the_direction_of_each_miss(tmp_path):
    header = 'set services=["raft"]\n'
    experiments = written({"a": f"{header}cut n1 -> n2", "b": f"{header}at 1s lose n1 -> n2 5% for 1s"}, tmp_path)
    lines = list(accuracy(experiments, [Pair("a", "p99", [4], [4, 4, 4]), Pair("b", "p99", [4], [1, 9, 20])]))
    assert "| durations without packet loss | 1 | 3 | 3 (100%) | 0 | 0 | 3 (100%) |" in lines
    assert "| durations with packet loss | 1 | 3 | 0 (0%) | 2 | 1 | 1 (33%) |" in lines


def test_the_interval_is_that_of_as_many_coins_as_there_are_scripts():
    """Of 10 fair coins, at most 1 shows heads in 1.1% of all throws, and at most 2 in 5.5%."""
    pairs = [Pair(str(script), figure, [script % 2], [1, 1]) for script in range(10) for figure in ("outage", "p99")]
    assert interval(pairs) == pytest.approx((0.2, 0.8))


@pytest.mark.slow
def test_the_manual_has_the_accuracy_of_the_stored_predictions():
    manual = MANUAL.read_text(encoding="utf-8")
    assert "\n".join(overall_accuracy()) in manual
    for folder in PUBLISHED_DRAWS:
        assert "\n".join(totals(stored_pairs(folder))) in manual


@pytest.mark.slow
def test_a_report_suggests_the_start_time_that_was_measured():
    specs = [experiment.scenario().spec for folder in PUBLISHED_DRAWS for experiment in experiments_in(folder)]
    restarting = [(spec, part) for spec in specs if spec.start_time for _, part in parts_of(spec)]
    measured = {part.product: spec.start_time for spec, part in restarting}
    assert len(measured) == len(SYSTEM_OF)
    assert {part.product: part.measured_start for _, part in restarting} == pytest.approx(measured, rel=0.01)


MEMBERS = BLIND.with_name("blind_members")


def pairs_of_members(experiment, simulated):
    return pairs_of(experiment, simulated, store.read(MEMBERS / store.MEASURED.name)[experiment.name]["figures"])


@pytest.mark.slow
def test_the_manual_has_the_predicted_and_real_changes_of_members():
    predicted = prediction.read(MEMBERS)
    pairs = [pair for each in experiments_in(MEMBERS) for pair in pairs_of_members(each, predicted[each.name])]
    assert "\n".join(medians(pairs)) in MANUAL.read_text(encoding="utf-8")


@pytest.mark.parametrize(
    "name",
    cases(
        slow=["add-while-down", "remove-leader"],
        long=["remove-follower", "remove-while-down", "replace-dead", "second-never-starts"],
    ),
)
def test_changes_of_members_still_agree_with_real_etcd(name):
    (experiment,) = (each for each in experiments_in(MEMBERS) if each.name == f"etcd-{name}")
    assert all(pair.agrees for pair in pairs_of_members(experiment, simulate(experiment, [1])))


# ---------------------------------------------------------------- drawing and predicting


def written(scripts, folder):
    for name, script in scripts.items():
        (folder / f"{name}.chaos").write_text(script, encoding="utf-8")
    return experiments_in(folder)


@pytest.mark.parametrize("seed", cases(quick=[1], long=range(2, 20)))
def test_a_draw_has_every_fault_for_every_system_in_scripts_that_both_sides_accept(seed, tmp_path):
    scripts = draw(seed, 32, START_TIMES)
    assert scripts == draw(seed, 32, START_TIMES) != draw(seed + 1, 32, START_TIMES)
    experiments = written(scripts, tmp_path)
    for system, cluster in measuring.SYSTEMS.items():
        own = [each for each in experiments if each.system == system]
        assert len(own) == 8
        assert {each.name.split("-")[2] for each in own} == FAULTS.keys()
        for each in own:
            cluster.check(each)
            assert each.scenario().lines


def test_the_scripts_of_a_system_do_not_depend_on_which_others_are_drawn():
    alone = draw(1, 8, {"zookeeper": START_TIMES["zookeeper"]})
    assert len(alone) == 8
    assert alone.items() <= draw(1, 32, START_TIMES).items()


def test_a_prediction_is_needed_and_holds_only_for_its_own_scripts(tmp_path):
    (experiment,) = written(draw(1, 1, START_TIMES), tmp_path)
    with pytest.raises(SystemExit, match="no prediction"):
        prediction.read(tmp_path)
    values = {experiment.name: {"outage": [1.0]}}
    prediction.write([experiment], values, {}, tmp_path)
    assert prediction.read(tmp_path) == values
    with pytest.raises(SystemExit, match="never replaced"):
        prediction.refuse_used(tmp_path)
    written({experiment.name: experiment.file.read_text(encoding="utf-8") + "wait 1s\n"}, tmp_path)
    with pytest.raises(SystemExit, match="after the prediction"):
        prediction.read(tmp_path)


def test_a_stuck_run_is_repeated_on_a_new_cluster_and_a_measurement_continues(tmp_path, monkeypatch):
    system = Mock(**{"return_value.figures.return_value": {}, "return_value.versions.return_value": {}})
    done = Timeline(0, 1, [], load=0)
    monkeypatch.setitem(measuring.SYSTEMS, "kafka", system)
    monkeypatch.setattr(measuring, "run", Mock(side_effect=[Stuck("No leader."), done, done, done]))
    monkeypatch.setattr(network, "versions", dict)
    places = measuring.Places(tmp_path, tmp_path, tmp_path / "measured.json")
    measuring.measure([EXPERIMENTS["kafka-leader-killed"]], 2, places)
    assert system.return_value.boot.call_count == 2
    measuring.measure([EXPERIMENTS["kafka-leader-killed"]], 3, places)
    (entry,) = store.read(places.file).values()
    assert (entry["runs"], entry["stuck"]) == (3, ["No leader."])


# ---------------------------------------------------------------- both sides mean the same


def script(service, lines, folder):
    header = ["use production", f'set services=["{service}"]', "set nodes=3"]
    senders = measuring.SYSTEMS[SYSTEM_OF[service]].SENDERS
    workload = [
        f"set workload.{service}.clients={written_list(senders)}",
        f"set workload.{service}.rate={50 // len(senders)}",
    ]
    (folder / "own.chaos").write_text("\n".join([*header, *workload, *lines]), encoding="utf-8")
    return read_experiment(folder / "own.chaos")


class Clock:
    now = 0.0

    def time(self):
        return self.now

    def sleep(self, seconds):
        self.now += seconds


def test_real_faults_overlap_and_end_as_a_script_says(tmp_path, monkeypatch):
    clock = Clock()
    dropped = {}
    monkeypatch.setattr(running, "time", clock)
    monkeypatch.setattr(running.os, "getloadavg", lambda: [0], raising=False)
    monkeypatch.setattr(network, "drop", lambda shares: dropped.update({clock.now: shares}))
    lines = ["at 1s lose n1 -> * 10% for 4s", "at 2s isolate n1 for 1s", "cut rest -> n2"]
    steps = [line.step for line in script("raft", lines, tmp_path).scenario().lines]
    timeline = running.Player(Mock(servers=["n1", "n2", "n3"])).play(steps)
    lossy = {("n1", node): 0.1 for node in ("n2", "n3", *network.CLIENT_NODES)}
    isolated = {("n1", "n2"): 1, ("n2", "n1"): 1, ("n1", "n3"): 1, ("n3", "n1"): 1}
    assert dropped == {1: lossy, 2: lossy | isolated, 3: lossy, 5: {("n1", "n2"): 1, ("n3", "n2"): 1}}
    assert timeline.ended > 5, "A script that ends with a fault waits for the reaction."


def test_real_zookeeper_gets_its_tick_in_milliseconds_and_its_limits_in_ticks():
    setup = ZooKeeper.setup_for({"keeper.tick_time": "1s", "keeper.sync_limit": 2})
    assert dict(setup.options) == {"tickTime": 1000, "syncLimit": 2}


def test_a_fault_cannot_single_out_one_real_session(tmp_path):
    with pytest.raises(SystemExit, match="cannot single out app1"):
        ZooKeeper.check(script("keeper", ["cut n1 -- app1"], tmp_path))


def test_an_expiry_counts_once_and_only_if_it_was_committed_during_the_script(tmp_path):
    """The deposed leader gives up three sessions. One survives, and the new leader ends one after the script."""
    expiries = {"new": [(5, "0xa"), (9, "0xb")], "deposed": [(1, "0xa"), (1, "0xb"), (1, "0xc")]}
    for leader, own in expiries.items():
        lines = (f"1970-01-01T00:00:0{at}.000Z Expiring session {session}, timeout exceeded\n" for at, session in own)
        (tmp_path / leader).write_text("".join(lines), encoding="utf-8")
    assert sessions_expired([tmp_path / leader for leader in expiries], survivors=["0xc"], until=8) == 1


class LogWithConsumers(ClientLog):
    """Also notes what real Kafka's consumers and its watermarks would."""

    def __init__(self, experiment):
        super().__init__(experiment)
        self.reads = []
        self.readable = {}

    def observe(self, seen):
        super().observe(seen)
        for effect in getattr(seen, "effects", ()):
            if type(effect) is Answer and type(effect.result) is Polled:
                words = ([each.value, str(each.partition), each.offset] for each in effect.result.records)
                self.reads += [Event(seen.at / SECOND, each) for each in words]

    def look_at_watermarks(self, world):
        image = newest_image(world, "broker")
        for record in image.of_topic("orders"):
            if (leader := leading_replica(world, "broker", record.partition, image)) and leader.high_watermark:
                place = (str(record.partition), leader.high_watermark - 1)
                self.readable.setdefault(place, Event(world.now / SECOND, place))


def from_report_and_from_logs(experiment):
    log = LogWithConsumers(experiment)
    run = Run(experiment.scenario(), 1, observers=(log.observe,))
    for _ in run.go_on():
        if experiment.service == "broker":
            log.look_at_watermarks(run.session.world)
    result = run.result()
    timeline = timeline_of(result)
    found = figures.of_report(figures.during(timeline, log.requests.values()), timeline)
    if experiment.service == "broker":
        found["unread_for"] = figures.longest_unread([*log.readable.values()], log.reads, timeline)
        found["read_twice"] = figures.read_twice(log.reads)
    names = found.keys() & REPORTED[experiment.system]
    return [{name: side[name] for name in names} for side in (reported(result), found)]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("service", "lines"),
    [
        ("raft", ["set workload.raft.get=0", "kill leader(raft)", "wait 8s"]),
        ("keeper", ["pause leader(keeper) for 12s", "wait 3s"]),
        ("ring", ["pause n1 n2 for 3s", "wait 1s"]),
        ("broker", ["set broker.client.session_timeout=6s", "pause n1 for 2s", "kill c2", "wait 9s"]),
    ],
)
def test_the_real_sides_functions_give_the_reports_figures_from_a_simulated_log(service, lines, tmp_path):
    report, from_logs = from_report_and_from_logs(script(service, lines, tmp_path))
    assert report["p99"] > 0.5
    assert from_logs == pytest.approx(report, abs=0.15)  # Watermarks are looked at every 0.1 s.
