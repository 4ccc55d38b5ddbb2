"""No service is healthy while its clients are stuck, and each is healthy again once the fault has ended."""

from __future__ import annotations

from itertools import product

import pytest
from helpers.tiers import cases

from playground.checks.histories.history import HistoryRecorder
from playground.cluster.session import Session
from playground.cluster.timelines import state_of
from playground.health.values import HEADLINE, SENTENCE, Health
from playground.meters.recorder.live import LiveRecorder
from playground.narration.live.monitor import Monitor
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario

MS, SECOND = 1_000, 1_000_000

WORK = {
    "raft": "",
    "paxos": "",
    "ring": "cas = 0\nappend = 0",
    "broker": "get = 0\nput = 0\ncas = 0\nappend = 0\nproduce = 1",
    "keeper": "put = 0\ncas = 0\nappend = 0\ncreate = 1\nset = 1",
    "primary_backup": "",
    "balancer": "put = 0\ncas = 0\nappend = 0",
}
SETTINGS = {"broker": 'initial_topics = ["orders"]\nnum_partitions = 5\nreplica_lag_time_max = "1s"'}

FAULTS = {
    "kill": "kill {key}",
    "kill a majority": "kill n1 n2 n3",
    "pause": "pause {key}",
    "clients in the minority": "partition {key} c1 c2 | {others}",
    "clients in the majority": "partition {key} | {others} c1 c2",
    "clients on both sides": "partition {key} c1 | {others} c2",
    "clients alone": "partition c1 c2 | n1 n2 n3 n4 n5",
    "nobody hears it": "cut {key} -> {others}",
    "it hears nobody": "cut {others} -> {key}",
    "one client hears nobody": "cut n1 n2 n3 n4 n5 -> c1",
}


class Watched:
    """One service with two busy clients, from the moment at which it works."""

    def __init__(self, kind, seed=1):
        text = (
            f'title = "t"\n[cluster]\nservices = ["{kind}"]\nclients = 2\n[cluster.{kind}]\n{SETTINGS.get(kind, "")}\n'
            f'[workload]\nrate = 10\nstart = "500ms"\n{WORK[kind]}'
        )
        self.kind, self.session = kind, Session(read_scenario(text, "t", "t.toml").spec, seed)
        self.system, world = self.session.system(kind), self.session.world
        self.history = HistoryRecorder(kind, self.session.spec.clients, self.system.requests.reading)
        world.add_observer(self.history.observe)
        self.monitor = Monitor(LiveRecorder.unchecked(self.session))
        self.session.run_until(600 * MS)
        assert self.recovers()

    @property
    def status(self):
        return self.monitor.status(self.kind)

    def strike(self, fault):
        """Aim the fault at the server that matters most."""
        roles = [
            role for role in ("leader", "primary", "controller", "balancer") if role in self.system.inspection.roles
        ]
        key = self.system.inspection.in_role(self.session.world, self.kind, roles[0])[0] if roles else "n1"
        others = " ".join(name for name in self.session.spec.nodes if name != key)
        self.session.do(fault.format(key=key, others=others))

    def stuck(self):
        """By the history alone: the operations that are overdue, or have just gone wrong."""
        now, refusals = self.session.world.now, state_of(self.system).refusals
        return [
            each
            for each in self.history.operations
            if (each.ended_at is None and now - each.invoked_at >= 100 * MS)
            or (
                each.outcome in ("fail", "info")
                and now - (each.ended_at or -SECOND) < 100 * MS
                and not dict(each.details)["error"].startswith(refusals)
            )
        ]

    def watch(self, duration):
        """The status at every 50 ms. None of them is healthy while a client is stuck."""
        for _ in range(duration // (50 * MS)):
            self.session.run_until(self.session.world.now + 50 * MS)
            status = self.status
            assert status.health is not Health.OK or not self.stuck()
            assert len(status.headline) <= HEADLINE
            assert len(status.sentence) <= SENTENCE
            assert not status.headline.endswith("...")
            assert not status.sentence.endswith("...")
            yield status

    def recovers(self):
        return any(status.health is Health.OK for status in self.watch(20 * SECOND))


QUICK = list(zip(WORK, FAULTS, strict=False))
"""Each kind of service, with another fault."""


@pytest.mark.parametrize(
    ("kind", "fault", "seed"),
    cases(
        quick=[(*pair, 1) for pair in QUICK],
        slow=[(*pair, 1) for pair in product(WORK, FAULTS) if pair not in QUICK],
        long=product(WORK, FAULTS, [2]),
    ),
)
def test_no_service_is_healthy_during_a_fault_and_each_is_afterwards(kind, fault, seed):
    watched = Watched(kind, seed)
    watched.strike(FAULTS[fault])
    during = list(watched.watch(1_500 * MS))
    assert during[-1].health is not Health.OK
    watched.session.do("calm")
    assert watched.recovers(), watched.status
    assert watched.monitor.lane(kind)[-1][1] is Health.OK
    assert all(line.text.endswith(".") and len(line.text) <= 110 for line in watched.monitor.story)


@pytest.mark.slow
@pytest.mark.parametrize("kind", WORK)
def test_a_service_without_faults_stays_healthy_and_has_no_news(kind):
    watched = Watched(kind)
    list(watched.watch(SECOND))
    told = watched.monitor.told
    assert {status.health for status in watched.watch(3 * SECOND)} == {Health.OK}
    assert watched.monitor.told == told


@pytest.mark.parametrize("kind", cases(quick=["raft"], slow=[kind for kind in WORK if kind != "raft"]))
def test_the_monitor_and_the_report_measure_the_same_outage(kind):
    watched = Watched(kind)
    watched.strike(FAULTS["clients alone"])
    *_, last = watched.watch(1_500 * MS)
    assert (last.health, last.stalled > SECOND) == (Health.DOWN, True)
    watched.session.do("heal")
    assert watched.recovers()
    figures = watched.monitor.services[kind].meter.figures(watched.session.world.now)
    reported = Run.of(watched.session.recording()).play().figures()[kind]
    assert reported.longest_outage == figures.longest_outage >= figures.longest_full_outage >= last.stalled
    assert sum("succeeds after an outage of" in line.text for line in watched.monitor.story) == 1


def test_one_client_that_is_cut_off_is_no_outage():
    watched = Watched("raft")
    watched.session.do("partition c1 | n1 n2 n3 n4 n5")
    *_, last = watched.watch(SECOND)
    assert (last.health, last.headline, last.stalled) == (Health.DEGRADED, "c1 is waiting", 0)


@pytest.mark.parametrize("kind", ["raft", "paxos", "keeper"])
def test_a_bare_majority_has_nothing_to_spare(kind):
    watched = Watched(kind)
    followers = watched.system.inspection.in_role(watched.session.world, kind, "follower")
    watched.session.do(f"kill {followers[0]} {followers[1]}")
    assert watched.status.health is Health.DEGRADED
    assert watched.status.headline.startswith("just enough")
    watched.session.do(f"kill {followers[2]}")
    assert watched.status.health is Health.DOWN
    assert watched.status.sentence.startswith("Quorum is lost (2 of 5")


def test_two_primaries_are_not_healthy_although_they_serve_everybody():
    watched = Watched("primary_backup")
    watched.strike(FAULTS["clients on both sides"])
    assert "split brain" in {status.headline for status in watched.watch(SECOND)}


@pytest.mark.parametrize("fault", ["kill", "pause", "clients in the majority"])
def test_the_report_counts_the_time_in_which_a_lost_broker_is_still_named_the_leader(fault):
    watched = Watched("broker")
    watched.strike(FAULTS[fault].format(key="n5", others="n1 n2 n3 n4"))
    watched.session.run_until(watched.session.world.now + 500 * MS)
    assert watched.status.headline == "3 of 5 blocked"  # It leads one partition, and follows in two.
    world = watched.session.world
    assert sum(each.time_vacant(world.now) for each in watched.session.timelines["broker"].shards.values()) == 500 * MS


@pytest.mark.parametrize("fault", ["power-loss {key}", FAULTS["pause"], FAULTS["clients in the majority"]])
def test_the_report_counts_the_time_in_which_a_keeper_leads_nobody(fault):
    watched = Watched("keeper")
    before = watched.session.ledgers["keeper"].without_leader
    watched.strike(fault)
    watched.session.run_until(watched.session.world.now + 250 * MS)
    assert watched.session.ledgers["keeper"].without_leader - before == 250 * MS


def test_a_request_that_has_only_just_begun_continues_no_outage_of_before_the_repair():
    session = Session(read_scenario('title = "t"\n[cluster]\nservices = ["ring"]', "t", "t.toml").spec, 1)
    monitor = Monitor(LiveRecorder.unchecked(session))
    session.run_until(500 * MS)
    session.do("kill all")
    request_id = session.do("get y").request_id
    while session.outcome(request_id) is None:
        session.run_until(session.world.now + 10 * MS)
    session.do("restart all")
    session.run_until(session.world.now + 900 * MS)
    session.do("get y")
    session.run_until(session.world.now + 1)
    assert monitor.status("ring").health is not Health.DOWN


def test_an_outage_names_its_clients_and_says_if_they_reach_no_server():
    watched = Watched("ring")
    watched.strike(FAULTS["clients alone"])
    *_, last = watched.watch(SECOND)
    assert (last.headline, last.sentence) == ("outage", "c1 and c2 are cut off from every running server.")


def test_an_outage_does_not_end_because_some_partitions_get_a_cause_for_it():
    watched = Watched("broker")
    watched.strike(FAULTS["clients alone"])
    list(watched.watch(600 * MS))
    watched.session.do("kill n5")
    assert (watched.status.health, watched.status.headline) == (Health.DOWN, "3 of 5 blocked")


@pytest.mark.parametrize("kind", ["ring", "broker"])
def test_the_only_client_that_asks_does_not_speak_for_a_store_that_others_reach(kind):
    text = f'title = "t"\n[cluster]\nservices = ["{kind}"]\nclients = 2\n[cluster.{kind}]\n{SETTINGS.get(kind, "")}'
    session = Session(read_scenario(text, "t", "t.toml").spec, 1)
    monitor = Monitor(LiveRecorder.unchecked(session))
    session.run_until(SECOND)
    session.do("isolate c1")
    session.do("put x 1" if kind == "ring" else "produce orders x 1")
    session.run_until(1_500 * MS)
    assert (monitor.status(kind).health, monitor.status(kind).headline) == (Health.DEGRADED, "unavailable to c1")


@pytest.mark.slow
def test_the_strip_of_requests_has_those_that_no_history_has():
    session = Session(read_scenario('title = "t"\n[cluster]\nservices = ["redis_server"]', "t", "t.toml").spec, 1)
    monitor = Monitor(LiveRecorder.unchecked(session))
    session.do('redis_server: call "SET stock 10"')
    session.run_until(500 * MS)
    assert [each.ok for each in monitor.served("redis_server", 1, SECOND)] == [1]
