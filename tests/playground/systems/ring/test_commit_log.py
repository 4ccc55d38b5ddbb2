"""Cassandra's `commitlog_sync`: what a power loss erases, what a kill does not, and how the checks treat the loss.

The sources are `cassandra.yaml`, `AbstractCommitLogService` and `PeriodicCommitLogService`.
"""

from random import Random
from statistics import mean

import pytest
from helpers.tiers import cases

from algorithms.machine import Save
from algorithms.ring import commit_log
from algorithms.ring.state import State
from algorithms.units import MS, SECOND
from playground.cluster.session import Session
from playground.io.errors import BadInput
from playground.language import parse
from playground.model.requests import as_node_shutdown
from playground.runner.run import Run
from playground.scripts.files.scenario import script_scenario
from playground.systems.ring.checks.checker import RingChecker
from playground.systems.ring.checks.unsynced import UNSYNCED

CASSANDRA = 'use production; set services=["ring"]; set nodes=3; set ring.preloaded_keys=0'
WRITES = "set workload.ring.get=0; set workload.ring.skew=0; set workload.ring.keys=10000"
"""Nearly every write has a key of its own, so none hides the loss of another."""
BLACKOUT = "wait 8s; power-loss all; wait 1s; restart all; wait 10s"


def scenario_of(steps, head=CASSANDRA):
    return script_scenario(f"{head}; {steps}".replace("; ", "\n"), "test.chaos", "test.chaos")


def result_of(steps, head=CASSANDRA):
    return Run(scenario_of(steps, head)).play().result()


def failed(result):
    return {check.name: check for check in result.checks if check.verdict != "pass"}


class Watched:
    """A cluster with a checker, and the times at which each node has started a periodic sync."""

    def __init__(self, settings, seed=1):
        spec = scenario_of(f"{WRITES}; {settings}; wait 1s").spec
        self.session = Session(spec, seed)
        self.checker = RingChecker(self.session.world, "ring", spec.services[0].settings, spec.clients)
        self.syncs = {name: [] for name in spec.nodes}
        self.session.world.add_observer(self.checker.observe)
        self.session.world.add_observer(self._observe)

    def _observe(self, seen):
        for effect in getattr(seen, "effects", ()):
            if type(effect) is Save and type(effect.value) is commit_log.SyncMarker:
                self.syncs[seen.node].append(seen.at)

    def lost_after(self, at, *commands):
        """Give the commands at this time, one second apart, and return the acknowledged writes that are on no disk."""
        for command in commands:
            self.session.run_until(at)
            self.session.do(command)
            at += SECOND
        self.session.run_until(at)
        self.checker.look(self.session.world)
        return [write for write in self.acknowledged() if write.is_on_no_disk]

    def acknowledged(self):
        by_key = self.checker.evidence.ledger.writes.values()
        return [write for writes in by_key for write in writes.values() if write.acked_at]


# ---------------------------------------------------------------- what is lost


@pytest.mark.slow
def test_a_power_loss_erases_only_the_latest_writes_since_the_last_sync_of_any_replica():
    watched = Watched("set commitlog_sync_period=2s; set workload.ring.rate=40")
    lost = watched.lost_after(7 * SECOND, "power-loss all")
    for times in watched.syncs.values():
        assert times[-1] - times[-2] == pytest.approx(2 * SECOND, abs=MS)

    last_sync = max(times[-1] for times in watched.syncs.values())
    first_lost = min(write.acked_at for write in lost)
    assert first_lost > last_sync
    # Each disk keeps a prefix of its log, so no later write survives, apart from one that overtook it on the network.
    later = [write for write in watched.acknowledged() if write.asked_at > first_lost]
    assert all(write in lost for write in later)


@pytest.mark.slow
def test_one_replica_loses_a_quarter_of_a_period_on_average():
    # The last sync is half a period old on average, and the disk model keeps half of the unsynced writes.
    settings = "set replication_factor=1; set commitlog_sync_period=2s; set workload.ring.rate=20"
    losses = [len(Watched(settings, seed).lost_after(3 * SECOND, "power-loss all")) for seed in range(40)]
    writes_per_period = 2 * 20 * 2
    assert mean(losses) == pytest.approx(writes_per_period / 4, rel=0.2)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("settings", "commands"),
    [
        ("set commitlog_sync=batch", ["power-loss all"]),
        ("set commitlog_sync=periodic", ["kill all"]),
        ("set commitlog_sync=periodic", ["power-loss n1"]),
        ("set commitlog_sync=periodic", [as_node_shutdown(parse("shut down all")), "calm", "calm", "power-loss all"]),
    ],
    ids=["batch", "page cache", "another replica", "drained"],
)
def test_nothing_is_lost(settings, commands):
    watched = Watched(settings)
    watched.lost_after(4 * SECOND, *commands)
    assert watched.acknowledged()
    assert watched.checker.durable.result().holds


@pytest.mark.slow
def test_hints_for_a_dead_node_do_not_sync_the_log():
    watched = Watched("set commitlog_sync_period=1h")
    assert watched.lost_after(SECOND, "kill n3") == []
    assert watched.lost_after(8 * SECOND, "power-loss all")
    assert not watched.syncs["n1"]


# ---------------------------------------------------------------- slow disks


def figures_with(fault, settings):
    return result_of(f"{WRITES}; {settings}; wait 2s; disk all {fault}; wait 8s").figures["ring"]


@pytest.mark.slow
def test_a_slow_disk_delays_every_write_in_batch_mode_and_none_in_periodic_mode():
    assert figures_with("slow 400ms", "set commitlog_sync=batch").longest_wait >= 400 * MS
    assert figures_with("slow 400ms", "set commitlog_sync_period=1s").longest_wait < 50 * MS


@pytest.mark.slow
def test_writes_block_once_the_last_completed_sync_started_one_and_a_half_periods_ago():
    watched = Watched("set commitlog_sync_period=2s; set consistency=ALL; set workload.ring.rate=40")
    watched.lost_after(5 * SECOND, "disk n1 slow 1m")
    watched.session.run_until(10 * SECOND)
    last_completed = watched.syncs["n1"][-2]
    last_acknowledged = max(write.acked_at for write in watched.acknowledged())
    assert last_acknowledged - last_completed == pytest.approx(3 * SECOND, abs=60 * MS)


@pytest.mark.slow
def test_a_full_disk_acknowledges_nothing():
    watched = Watched("set commitlog_sync_period=1s")
    watched.lost_after(3 * SECOND, "disk all full")
    watched.session.run_until(8 * SECOND)
    assert max(write.asked_at for write in watched.acknowledged()) < 3 * SECOND


# ---------------------------------------------------------------- the verdict


@pytest.mark.slow
def test_the_loss_fails_the_run_with_its_cause_until_it_is_accepted_or_prevented():
    result = result_of(BLACKOUT)
    assert result.verdict == "fail"
    assert result.figures["ring"].lost_writes == failed(result)["acknowledged-writes"].total
    for finding in failed(result)["acknowledged-writes"].findings:
        assert finding.weakness == UNSYNCED
        assert {lead.at for lead in finding.leads} == {8 * SECOND}

    (design,) = (finding for finding in result.by_design if not finding.is_accepted)
    assert design.unaccepted == ["acknowledged-writes"]
    assert result_of(f'set expect.may_fail=["acknowledged-writes"]; {BLACKOUT}').verdict == "pass"
    prevented = result_of(f"set {design.prevention}; {BLACKOUT}")
    assert (prevented.verdict, prevented.figures["ring"].lost_writes) == ("pass", 0)


@pytest.mark.slow
def test_a_lost_write_stays_lost_when_its_key_is_written_again():
    result = result_of("set workload.ring.keys=2; set commitlog_sync_period=1h; " + BLACKOUT + "; wait 10s")
    assert result.figures["ring"].lost_writes > 0


@pytest.mark.slow
def test_a_power_loss_excuses_no_write_that_it_did_not_take(monkeypatch):
    log = State.log

    def forget_one_key(state, cell, value):
        if cell != "key/x":
            log(state, cell, value)

    monkeypatch.setattr(State, "log", forget_one_key)
    result = result_of(f"put x 1; {BLACKOUT}")
    assert "acknowledged-writes" not in result.excused
    assert not failed(result)["acknowledged-writes"].findings[0].weakness
    assert not any("acknowledged-writes" in finding.checks for finding in result.by_design)


@pytest.mark.parametrize(
    ("setting", "hint"),
    [
        ("commitlog_sync=group", "batch"),
        ("commitlog_sync=never", "periodic, batch"),
        ("commitlog_sync_group_window=1s", "commitlog_sync=batch"),
        ("commitlog_sync_period=0ms", "commitlog_sync_period"),
    ],
)
def test_an_unsupported_mode_is_rejected_with_what_would_be_valid(setting, hint):
    with pytest.raises(BadInput, match=hint):
        scenario_of(f"set {setting}; wait 1s")


def test_the_period_has_its_name_from_before_cassandra_4_1_too():
    (ring,) = scenario_of("set commitlog_sync_period_in_ms=2500; wait 1s").spec.services
    assert ring.settings.commitlog_sync_period == 2_500 * MS


# ---------------------------------------------------------------- random faults

RINGS = {
    "cassandra": 'use production; set services=["ring"]; set ring.preloaded_keys=40; set workload.ring.keys=40',
    "dynamo": 'set services=["ring"]; set ring.commitlog_sync=periodic; set ring.preloaded_keys=0; '
    "set workload.ring.keys=20; set workload.ring.get=1; set ring.sloppy_quorum=false",
}
FAULTS = (
    "power-loss {a}", "power-loss {a} {b}", "power-loss all", "power-loss all", "kill {a} {b}", "isolate {a}",
    "pause {a}", "disk {a} slow 3s", "disk {a} full",
)  # fmt: skip


def drawn_power_losses(seed):
    """Overlapping faults, of which about half are power losses, and sometimes a change of members among them."""
    chance = Random(f"power losses {seed}")
    nodes = [f"n{number}" for number in range(1, chance.randint(3, 5) + 1)]
    steps = [f"seed {seed}", f"set nodes={len(nodes)}", f"set workload.ring.delete={chance.choice((0, 1))}"]
    steps.append(f"set ring.commitlog_sync_period={chance.choice((1, 10))}s")
    at = 0
    for _ in range(chance.randint(3, 6)):
        at += chance.choice((30, 700, 3_000, 11_000))
        a, b = chance.sample(nodes, 2)
        steps.append(f"at {at}ms {chance.choice(FAULTS).format(a=a, b=b)} for {chance.choice((1, 3, 7))}s")
    if chance.random() < 0.4:
        steps.append(f"at {chance.randint(1, at)}ms {chance.choice(('add node', f'remove node {nodes[-1]}'))}")
    return "; ".join((*steps, "wait 12s"))


@pytest.mark.parametrize("seed", cases(slow=[1], long=range(2, 20)))
@pytest.mark.parametrize("ring", RINGS)
def test_random_power_losses_raise_no_false_alarm(ring, seed):
    result = result_of(drawn_power_losses(seed), RINGS[ring])
    explained = {name for finding in result.by_design for name in finding.checks}
    assert failed(result).keys() - explained <= {"steps"}
