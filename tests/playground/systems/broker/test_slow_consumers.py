"""`slow-consumer`, and the end-to-end delay and drain time that measure its impact.

The expected values come from a fluid model: a backlog grows at (arrival rate - service rate), and drains at the
opposite difference.
"""

import json

import pytest
from helpers.measured import (
    MS,
    SECOND,
    figures_after,
    flowing,
    lean_scenario,
    lean_script,
    scenario_of,
)
from helpers.releases import playground

from playground.cluster.session import Session
from playground.health.group_history import Change
from playground.narration.console import carry_out
from playground.record.incidents.group_record import GroupIncidentKind
from playground.report.headline import headline
from playground.report.sentences import step_warnings
from playground.runner.run import Run
from playground.scripts.hints.situation import Situation

RATE = 20
"""The records per second of all producers together."""
BROKER = ('services=["broker"]', "nodes=3")
ONE_CONSUMER = (*BROKER, "consumers=1", "process_time=25ms")
SERVICE_RATE = 40
TWO_GROUPS = (*BROKER, "topic.payments.traffic=10", "topic.payments.group=fraud")


def group_after(steps, *settings, group="billing"):
    return figures_after(lean_scenario(steps, *settings))["broker"].groups[group]


def at_last_step(steps, *settings):
    run = Run(lean_scenario(steps, *settings))
    for _ in run.go_on():
        if run.script.next_at() is None:
            break
    return run.session.world


def process_times(world):
    consumers = {name: getattr(world.machine(name, "broker"), "consumer", None) for name in world.names}
    return {name: consumer.process_time for name, consumer in consumers.items() if consumer and consumer.group}


def record_of(result, name="billing"):
    return next(group for group in result.overview.incidents["broker"].groups if group.name == name)


# ---------------------------------------------------------------- the fault


@pytest.mark.slow
def test_the_lag_grows_by_the_arrival_rate_less_the_slowed_service_rate():
    group = group_after("slow-consumer c1 200ms\nwait 4s", *ONE_CONSUMER)
    assert group.peak_lag == pytest.approx((RATE - 5) * 4, rel=0.15)


@pytest.mark.parametrize(
    "steps",
    [
        "slow-consumer c1 1min for 2s",
        pytest.param("slow-consumer c1 1min\nwait 2s\nheal", marks=pytest.mark.slow),
        pytest.param("slow-consumer c1 1min\nwait 2s\ncalm", marks=pytest.mark.slow),
        pytest.param("slow-consumer c1 1min\nwait 2s\nslow-consumer c1 off", marks=pytest.mark.slow),
    ],
)
def test_the_end_of_the_fault_also_speeds_up_the_current_batch(steps):
    assert not group_after(f"{steps}\nwait 3s", *ONE_CONSUMER, "max_poll_interval=10min").is_behind


@pytest.mark.slow
@pytest.mark.parametrize(
    "interlude", ["kill c1 for 100ms", "partition n1 | n2 n3 for 100ms", "slow-consumer c1 2s for 100ms"]
)
def test_the_fault_outlasts_a_restart_and_the_end_of_another_fault(interlude):
    world = at_last_step(f"slow-consumer c1 300ms\n{interlude}\nwait 200ms", *ONE_CONSUMER)
    assert process_times(world) == {"c1": 300 * MS}


def test_the_selector_of_a_group_slows_all_its_consumers_and_no_others():
    world = at_last_step("slow-consumer consumers(fraud) 300ms\nwait 1ms", *TWO_GROUPS)
    slowed = [name for name, time in process_times(world).items() if time == 300 * MS]
    assert len(slowed) > 1
    assert slowed == [name for name in process_times(world) if world.machine(name, "broker").consumer.group == "fraud"]


@pytest.mark.slow
def test_a_client_that_also_runs_a_workload_can_be_slowed():
    steps = "consume orders --group audit on app1\nslow-consumer app1 500ms\nwait 3s"
    assert group_after(steps, *BROKER, "process_time=1ms", group="audit").is_behind


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["eager", "kip-848"])
@pytest.mark.parametrize(("lasts", "is_evicted"), [("3s", True), ("1s", False)])
def test_a_consumer_leaves_its_group_only_if_its_batch_really_exceeds_the_poll_interval(protocol, lasts, is_evicted):
    settings = (*BROKER, "process_time=1ms", "max_poll_interval=2s", f"rebalance_protocol={protocol}")
    _, result = lean_script(f"slow-consumer c1 1min for {lasts}\nwait 3s", *settings)
    events = record_of(result).history.member_events
    assert [event.member for event in events if event.change is Change.EVICTED] == ["c1"] * is_evicted
    assert result.exit_code == 0


@pytest.mark.slow
def test_the_earlier_limit_of_a_shortened_batch_does_not_evict_a_busy_consumer():
    settings = (*BROKER, "consumers=1", "process_time=60ms", "max_poll_records=5", "max_poll_interval=2s")
    _, result = lean_script("slow-consumer c1 1min for 1s\nwait 2s", *settings)
    assert Change.EVICTED not in [event.change for event in record_of(result).history.member_events]


@pytest.mark.slow
def test_the_report_blames_the_lag_on_the_slow_consumer_and_not_on_a_later_fault():
    _, result = lean_script("slow-consumer c1 400ms\nskew n1 +1ms\nwait 4s\nheal\nwait 2s", *BROKER)
    (lag,) = record_of(result).of_kind(GroupIncidentKind.LAG)
    assert lag.trigger.fault.verb == "slow-consumer"
    assert lag.trigger.fault.in_words in headline(result)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("line", "valid"), [("slow-consumer n1 1s", "c1"), ("slow-consumer consumers(x) 1s", "billing")]
)
def test_a_target_that_is_no_consumer_fails_the_step_and_gets_the_valid_ones(line, valid):
    _, result = lean_script(line, *BROKER)
    (failure,) = (check for check in result.checks if check.holds is False)
    assert valid in failure.detail


@pytest.mark.slow
@pytest.mark.parametrize(
    ("steps", "kind"), [("slow-consumer app1 1s", "not consuming"), ("slow-consumer c1 1s\nheal c1", "still slow")]
)
def test_a_step_that_does_less_than_it_seems_gets_a_warning(steps, kind):
    _, result = lean_script(steps, *BROKER)
    assert [warning.kind for warning in step_warnings(result)] == [kind]


@pytest.mark.parametrize(
    ("earlier", "line", "mentioned"), [("slow-consumer c2 1s", "heal", "c2"), ("", "remove consumer", "fraud")]
)
def test_the_console_states_an_effect_that_the_command_does_not_name(earlier, line, mentioned):
    session = Session(scenario_of("wait 1s", *TWO_GROUPS).spec, 1)
    session.run_until(SECOND)
    if earlier:
        session.do(earlier)
    assert mentioned in carry_out(Situation(session, "broker", session.world.names, ("broker",)), line, session.do)


# ---------------------------------------------------------------- drain time


@pytest.mark.parametrize("seconds", [3, pytest.param(8, marks=pytest.mark.slow)])
def test_a_backlog_drains_at_the_service_rate_less_the_arrival_rate(seconds):
    group = group_after(
        f"slow-consumer c1 1min for {seconds}s\nwait {seconds + 2}s", *ONE_CONSUMER, "max_poll_interval=10min"
    )
    backlog = RATE * seconds
    assert group.drain.records == pytest.approx(backlog, rel=0.15)
    assert group.drain_time == pytest.approx(backlog / (SERVICE_RATE - RATE) * SECOND, rel=0.2)


@pytest.mark.slow
@pytest.mark.parametrize(("steps", "holds"), [("wait 2s", True), ("slow-consumer c1 1s\nwait 3s", False)])
def test_a_backlog_that_has_not_drained_meets_no_limit(steps, holds):
    _, result = lean_script(f"{steps}\nexpect drain-time(billing) < 1h", *ONE_CONSUMER)
    assert (result.exit_code == 0) is holds


@pytest.mark.slow
def test_a_later_and_smaller_backlog_does_not_replace_the_drain_time():
    first = "slow-consumer c1 1s for 4s\nwait 6s\n"
    both = group_after(f"{first}slow-consumer c1 1s for 2s\nwait 4s", *ONE_CONSUMER)
    assert both.drain == group_after(first, *ONE_CONSUMER).drain


# ---------------------------------------------------------------- end-to-end delay

QUIET = (*BROKER, "consumers=1", "num_partitions=1", "workload.broker.start=1h")
TRANSIT = 100 * MS
"""More than a record needs from its producer to its consumer in a healthy cluster."""


@pytest.mark.parametrize("skew", ["", pytest.param("skew app1 -1h\n", marks=pytest.mark.slow)])
def test_the_last_of_a_burst_waits_for_the_processing_of_all_its_records(skew):
    burst = "produce orders k same\n" * 4
    delay = group_after(f"wait 1s\n{skew}slow-consumer c1 500ms\n{burst}wait 3s", *QUIET).end_to_end
    assert not delay.is_open
    assert delay.length == pytest.approx(4 * 500 * MS, abs=TRANSIT)


def test_the_delay_includes_the_time_in_the_producer():
    delay = group_after("wait 1s\nproduce orders k v\nwait 1s", *QUIET, "linger=600ms", "process_time=200ms").end_to_end
    assert delay.length == pytest.approx(800 * MS, abs=TRANSIT)


@pytest.mark.slow
@pytest.mark.parametrize(
    "steps",
    [
        "kill c1\nproduce orders k v",
        "slow-consumer c1 1h\nproduce orders k v",
        "kill c1\nproduce orders k v\ndelete records orders/0 1\nrestart c1\nproduce orders k later",
    ],
    ids=["unread", "unfinished", "skipped"],
)
def test_a_record_that_is_never_processed_counts_with_its_age(steps):
    delay = group_after(f"wait 1s\n{steps}\nwait 6s", *QUIET).end_to_end
    assert delay.is_open
    assert delay.length >= 6 * SECOND


@pytest.mark.slow
@pytest.mark.parametrize(("reset", "is_owed"), [("earliest", True), ("latest", False)])
def test_a_new_group_is_owed_earlier_records_only_if_it_starts_with_them(reset, is_owed):
    steps = "wait 1s\nproduce orders k old\nwait 4s\n"
    steps += "consume orders --group audit on app2\nwait 1s\nproduce orders k new\nwait 2s"
    delay = group_after(steps, *QUIET, f"auto_offset_reset={reset}", group="audit").end_to_end
    assert not delay.is_open
    assert (delay.length > 4 * SECOND) is is_owed


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["kill n2 for 2s", "kill app1", "kill c1 for 1s", "lose app1 -- * 30% for 2s"])
def test_no_record_stays_owed_once_a_group_has_caught_up(fault):
    assert not group_after(f"{fault}\nwait 6s", *BROKER).end_to_end.is_open


@pytest.mark.slow
def test_a_joining_group_is_not_owed_what_is_written_before_its_first_position():
    settings = (*BROKER, "auto_offset_reset=latest", "group_initial_rebalance_delay=1s")
    steps = "wait 2s\nconsume orders --group audit on app2\nwait 4s"
    assert group_after(steps, *settings, group="audit").end_to_end.length < SECOND


@pytest.mark.slow
@pytest.mark.parametrize(
    ("end", "least"), [("then kill app1 after 100ms", 0), ("refused", 3 * SECOND)], ids=["pending", "failed_send"]
)
def test_a_send_without_success_counts_only_as_long_as_its_producer_tries(end, least):
    steps = f"wait 1s\nproduce orders k warm\ncut app1 -- *\nproduce orders k v {end}\nwait 8s"
    delay = group_after(steps, *QUIET, "delivery_timeout=3s").end_to_end
    assert not delay.is_open
    assert least <= delay.length < 4 * SECOND


@pytest.mark.slow
def test_a_batch_counts_as_processed_if_its_consumer_exits_right_after_it():
    steps = "wait 1s\ndrift c1 +500000ppm\nproduce orders k v\nwait 100ms\nshut down c1\nwait 3s"
    assert not group_after(steps, *QUIET, "process_time=1s", "revoke_time=0ms").end_to_end.is_open


@pytest.mark.slow
def test_each_group_has_its_own_metrics_in_conditions_json_and_comparisons(tmp_path):
    file = tmp_path / "slow.chaos"
    header = "".join(f"set {setting}\n" for setting in TWO_GROUPS)
    expectations = "expect end-to-end-delay(fraud) > 1s\nexpect end-to-end-delay(billing) < 1s\n"
    expectations += "expect drain-time(fraud) > 0\nexpect drain-time(billing) == 0\n"
    file.write_text(f"{header}slow-consumer consumers(fraud) 1s for 3s\nwait 4s\n{expectations}", encoding="utf-8")

    run = json.loads(playground("run", str(file), "--json").out)
    figures = run["figures"]["broker"]
    fraud = figures["groups"]["fraud"]
    assert run["held"]
    assert figures["end_to_end_delay"] == fraud["end_to_end"]["until"] - fraud["end_to_end"]["since"]
    assert figures["drain_time"] == fraud["drain"]["until"] - fraud["drain"]["peak_at"]

    table = playground("run", str(file), "--compare", "process_time=10ms,80ms", "--seeds", "1", "--jobs", "1").out
    assert "end-to-end delay" in table
    assert "drain time" in table


# ---------------------------------------------------------------- several groups


@pytest.mark.slow
@pytest.mark.parametrize(("settings", "is_listed"), [(TWO_GROUPS, True), (BROKER, False)])
def test_the_report_lists_the_consumers_of_each_group_if_there_are_several(settings, is_listed):
    run, result = lean_script("wait 1s", *settings)
    for group in result.overview.incidents["broker"].groups:
        members = [
            name
            for name in process_times(run.session.world)
            if run.session.world.machine(name, "broker").consumer.group == group.name
        ]
        assert group.history.members == members
        assert (f"{group.name} ({' and '.join(members)})" in flowing(result)) is is_listed


@pytest.mark.slow
@pytest.mark.parametrize(
    ("line", "settings", "groups"),
    [
        ("remove consumer", TWO_GROUPS, ["fraud"]),
        ("remove 3 consumers", TWO_GROUPS, ["fraud", "billing"]),
        ("add consumer", TWO_GROUPS, ["billing"]),
        ("remove consumer c1", TWO_GROUPS, []),
        ("remove consumer", BROKER, []),
    ],
)
def test_a_command_that_chooses_among_several_groups_says_which(line, settings, groups):
    _, result = lean_script(line, *settings)
    warnings = [warning for warning in step_warnings(result) if warning.kind == "chosen group"]
    assert len(warnings) == len(groups)
    assert all(f'"{group}"' in warning.text for group, warning in zip(groups, warnings, strict=True))
