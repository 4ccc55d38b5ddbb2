"""A cause must survive a test: without what the record blames, or with what it advises, the harm is gone."""

import pytest
from helpers.blame import MUCH_SMALLER, random_script, random_weak_script, surviving_harm
from helpers.measured import flowing, lean_scenario, lean_script, script
from helpers.tiers import cases
from helpers.true_reports import wrongly_blamed
from msgspec.structs import replace

from playground.health.causes import CUT_OFF, Cause, Missing, Reason
from playground.runner.run import Run
from playground.runner.suspects import violations, with_suspects_tested
from playground.scripts.files.built_in import built_in_scenarios
from playground.scripts.files.scenario import Expectations, load
from playground.scripts.files.what_if import edited
from playground.systems.broker.state import lag_causes

BROKER = 'services=["broker"]'
RING = 'services=["ring"]'
LAST_WRITE_WINS = "ring.conflicts=last_write_wins"
SHIPPED = (
    "broker-controller-failover", "broker-cut-off-replica", "broker-isr-shrink-expand", "broker-last-replica-standing",
    "broker-leader-crash", "broker-slow-follower", "broker-thin-link", "one-cut-five-reactions", "one-service-stops",
    "paxos-vs-raft", "raft-and-ring-crash", "raft-minority-leader", "raft-power-loss", "raft-ring-and-broker-crash",
    "raft-slow-disk-leader", "ring-cascade", "ring-crash-hinted-handoff", "two-designs-acks-all-and-acks-1",
)  # fmt: skip


def survivors(run):
    """The causes whose harm is still there without the faults that they blame."""
    return [*surviving_harm(run), *wrongly_blamed(run)]


# ---------------------------------------------------------------- properties


@pytest.mark.parametrize("seed", cases(slow=[45, 108], long=(*range(100, 108), *range(109, 160))))
def test_without_the_blamed_faults_of_a_random_script_the_harm_is_much_smaller(seed):
    assert survivors(Run(lean_scenario(random_script(seed))).play()) == []


@pytest.mark.parametrize("name", cases(slow=["raft-no-leader-stays"], long=SHIPPED))
def test_without_the_blamed_faults_of_a_scenario_the_harm_is_much_smaller(name):
    assert survivors(Run(load(name)).play()) == []


@pytest.mark.slow
def test_a_lag_that_is_put_down_to_a_harmless_fault_is_noticed(monkeypatch):
    monkeypatch.setattr(lag_causes, "_as_cause", lambda _: Cause(Reason.STATED, (Missing("n5", CUT_OFF),)))
    run = Run(lean_scenario(f"set {BROKER}\nisolate n4\ncut n5 n2\nwait 3s\n")).play()
    assert list(surviving_harm(run)) == [("broker", "unread_for")]


def useless_advice(scenario):
    """The findings whose harm is still there with the settings that they advise."""
    result = with_suspects_tested(Run(scenario).play().result(), scenario)
    for finding in (finding for finding in result.by_design if finding.prevention):
        again = Run(edited(scenario, [finding.prevention, *finding.further_preventions])).play().result()
        if violations(again, finding.checks) > MUCH_SMALLER * violations(result, finding.checks):
            yield finding


@pytest.mark.parametrize("seed", cases(slow=[0], long=range(1, 30)))
def test_with_the_advised_settings_the_harm_of_a_random_script_is_much_smaller(seed):
    assert list(useless_advice(lean_scenario(random_weak_script(seed)))) == []


def scenarios_that_show_a_weakness():
    return (name for name in built_in_scenarios() if load(name).expect.fails and name != "ring-concurrent-writes-lww")


@pytest.mark.parametrize("name", cases(quick=["ring-concurrent-writes-lww"], long=scenarios_that_show_a_weakness()))
def test_with_the_advised_settings_the_harm_of_a_scenario_is_much_smaller(name):
    """A scenario that expects its failure gets no advice, so that expectation is taken away."""
    scenario = load(name)
    assert list(useless_advice(replace(scenario, expect=Expectations(scenario.expect.settle)))) == []


# ---------------------------------------------------------------- incidents


@pytest.mark.parametrize("seed", cases(slow=[1], long=range(2, 6)))
def test_a_slow_broker_is_named_by_its_queue(seed):
    _, result = lean_script("slow-node n4 50ms\nwait 4s", BROKER, seed=seed)
    assert result.figures["broker"].hindrance.startswith("n4 is overloaded")


@pytest.mark.slow
def test_followers_that_are_out_of_sync_are_named_with_their_leader():
    _, result = lean_script("slow n4 -- * 300ms\nwait 3s", BROKER)
    assert "are out of sync with n4, so fewer than 2 replicas are in sync" in flowing(result)


@pytest.mark.slow
def test_each_partition_has_its_own_cause():
    _, result = lean_script("set nodes=6\nset zones=3\nkill n4 n5 n6\nwait 2s", BROKER)
    lasting = {each.phases[-1].cause.reason: each.shards for each in result.figures["broker"].periods if each.lasts}
    assert lasting == {Reason.NO_REPLICA: ("orders/3",), Reason.TOO_FEW_IN_SYNC: ("orders/2", "orders/4")}


@pytest.mark.slow
def test_an_overload_that_outlasts_its_load_is_put_down_to_retries():
    run = Run(lean_scenario("load 3 for 1500ms\nwait 3s", RING, "nodes=3", "service_time=8ms", "workload.rate=10"))
    run.play_to(5_500_000)
    assert "overloaded, and retries sustain the overload" in run.figures()["ring"].outage.cause


@pytest.mark.slow
def test_a_group_waits_for_a_dead_member_only_until_its_session_ends():
    settings = (BROKER, "nodes=3", "broker.client.session_timeout=2s", "broker.client.process_time=60ms")
    _, result = lean_script("kill c2\nwait 5s", *settings)
    waiting, busy = result.figures["broker"].groups["billing"].behind.phases
    assert waiting.cause.startswith("c2 is down, so the group is waiting for c2")
    assert 2_500_000 < waiting.until < 3_100_000  # The kill is at 1 s, and the last heartbeat a little before it.
    assert busy.cause.startswith("c1 is still processing")


def test_under_last_write_wins_a_write_that_a_later_one_has_replaced_is_not_lost():
    _, result = script("wait 1500ms", RING, LAST_WRITE_WINS, "workload.keys=5")
    assert (result.figures["ring"].lost_writes, result.figures["ring"].stale_reads, result.by_design) == (0, 0, ())


def test_an_update_of_a_value_that_has_changed_since_it_was_read_loses_a_write():
    steps = "put x 0 on c1\nget x on c1\nget x on c2\nput x 1 on c1\nput x 2 on c2"
    _, result = script(steps, RING, LAST_WRITE_WINS, "ring.sloppy_quorum=false")
    assert result.figures["ring"].lost_writes == 1
    assert "last-write-wins drops one of two concurrent writes" in flowing(result)


def test_a_wrong_clock_is_known_from_the_stamps():
    _, result = script("put x old\nskew app1 -5s\nput x new", RING, LAST_WRITE_WINS, "ring.sloppy_quorum=false")
    (finding,) = result.by_design
    assert finding.explanation.startswith("app1's clock is 5 s behind and clients assign the write timestamps")


@pytest.mark.slow
def test_of_two_weaknesses_the_one_is_named_without_which_the_harm_is_gone():
    text = "wait 1s\nkill n1 n2 n3\nremove node n1 --force\nwait 1500ms"
    _, result = lean_script(text, RING)
    (untested,) = result.by_design
    assert (len(untested.suspects), untested.prevention) == (2, "")
    (finding,) = with_suspects_tested(result, lean_scenario(text, RING)).by_design
    assert (finding.prevention, finding.suspects) == ("ring.sloppy_quorum=false", ())
    assert "forced" not in finding.explanation


@pytest.mark.slow
def test_clients_that_inherit_a_weak_setting_are_no_further_suspects():
    _, result = lean_script("isolate partition-leader(orders/0) for 1500ms", BROKER, "broker.client.acks=1")
    (finding,) = result.by_design
    assert (finding.explanation.count("acks=1"), finding.prevention) == (1, "broker.client.acks=all")
