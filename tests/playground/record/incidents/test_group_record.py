"""The record of a consumer group agrees with what its consumers did, and charges each incident to its own action."""

import random
from collections import Counter
from functools import cache
from itertools import pairwise

import pytest
from helpers.measured import MS, SECOND, lean_script, scenario_of, unhealed
from helpers.tiers import cases

from algorithms.broker.commands import Polled
from algorithms.machine import Answer
from nodes.observation import Crashed, Injected, Turn
from playground.health import lag_history
from playground.health.group_history import Change, LaneState
from playground.record.incidents.group_record import GroupIncidentKind, unread_times
from playground.report.client_recovery import RecoveryState
from playground.report.cost_cells import Present, cell_of
from playground.report.lanes import Panel, Sign, as_text, columns_of, lane_cells, paint_lanes
from playground.report.results import results_of
from playground.runner.run import Run

BROKER = 'set services=["broker"]\n'
KAFKA = 'use production\nset services=["kafka"]\nset nodes=3\n'
PROTOCOLS = (
    "",
    "set broker.client.partition_assignment_strategy=cooperative_sticky\n",
    "set broker.client.group_protocol=consumer\n",
)
ACTIONS = (
    "kill {c} for {t}ms",
    "pause {c} for {t}ms",
    "shut down {c} for {t}ms",
    "isolate {c} for {t}ms",
    "add consumer",
    "kill coordinator for {t}ms",
    "load 3 for {t}ms",
)


def drawn_script(seed):
    draw = random.Random(seed)
    lines = [BROKER, PROTOCOLS[seed % 3], f"set process_time={draw.choice([0, 0, 30])}ms\n"]
    if draw.random() < 0.25:
        lines.append("set group.instance.id=static\n")
    at = 1_000
    for action in draw.sample(ACTIONS, draw.randint(1, 4)):
        lines.append(f"at {at}ms {action.format(c=draw.choice(['c1', 'c2']), t=draw.choice([300, 2_000]))}\n")
        at += draw.choice([150, 900, 2_500])
    return "".join([*lines, "wait 2s\n"])


class Diaries:
    """Each consumer's own history: the partitions that it could read after each instant, and what it has polled."""

    def __init__(self, world):
        self.world = world
        self.reading = {}
        self.polls = []
        self.fault_at = None
        self.note(world.now)

    def observe(self, seen):
        if self.fault_at is not None:  # A fault is announced before it takes effect.
            self.note(self.fault_at, without=seen.node if type(seen) is Turn else "")
        self.fault_at = seen.at if isinstance(seen, Injected | Crashed) else None
        if type(seen) is not Turn:
            return
        self.note(seen.at)
        for effect in seen.effects:
            if type(effect) is Answer and type(effect.result) is Polled:
                self.polls += [(seen.at, seen.node, record) for record in effect.result.records]

    def note(self, at, without=""):
        for name in self.world.names:
            machine = self.world.machine(name, "broker")
            if name.startswith("c") and name != without:
                is_running = machine is not None and not self.world.node(name).paused
                is_polling = is_running and not (machine.consumer.is_revoking or machine.consumer.is_releasing_all)
                partitions = {key.partition for key in machine.consumer.reading()} if is_polling else set()
                diary = self.reading.setdefault(name, [(at, partitions)])
                if diary[-1][1] != partitions:
                    diary.append((at, partitions))

    def readers(self, partition, at):
        present = {name: [own for since, own in diary if since <= at] for name, diary in self.reading.items()}
        return {name for name, states in present.items() if states and partition in states[-1]}

    def unread(self, partition, since, until):
        changes = {at for diary in self.reading.values() for at, _ in diary if since < at < until}
        bounds = sorted({since, until, *changes})
        return sum(end - start for start, end in pairwise(bounds) if not self.readers(partition, start))


@cache
def watched(seed):
    run = Run(scenario_of(drawn_script(seed)), seed)
    diaries = Diaries(run.session.world)
    run.session.world.add_observer(diaries.observe)
    run.play()
    (group,) = run.with_overview(run.result()).overview.incidents["broker"].groups
    return group, diaries


DRAWN = cases(quick=[1], slow=[7, 10, 12, 59], long=[*range(2, 7), 8, 9, 11, *range(13, 59), *range(60, 120)])


@pytest.mark.parametrize("seed", DRAWN)
def test_each_lane_and_unread_time_follows_from_the_consumers_own_histories(seed):
    group, diaries = watched(seed)
    instants = {at for diary in diaries.reading.values() for at, _ in diary if at < group.until}
    times = unread_times(group.pauses)
    for partition in range(6):
        lane = group.history.lanes.get(f"orders/{partition}", ())
        for at in instants | {stretch.since for stretch in lane if stretch.since < group.until}:
            stretches = [stretch for stretch in lane if stretch.since <= at]
            readers = diaries.readers(partition, at)
            assert bool(readers) == bool(stretches and stretches[-1].state is LaneState.READ), (partition, at)
            assert not readers or stretches[-1].member in readers
        since = max(group.history.formed_at, lane[0].since if lane else group.until)
        assert times[f"orders/{partition}"] == diaries.unread(partition, since, group.until)


@pytest.mark.parametrize("seed", DRAWN)
def test_no_record_is_polled_in_a_pause_and_each_repeat_is_counted_once(seed):
    group, diaries = watched(seed)
    polls = [(at, record) for at, _, record in diaries.polls if at <= group.until]
    for pause in group.pauses:
        inside = [record for at, record in polls if pause.since < at < pause.until]
        assert pause.partition not in {f"orders/{record.partition.partition}" for record in inside}
    deliveries = Counter((record.partition, record.offset) for _, record in polls)
    assert group.count_records(GroupIncidentKind.DUPLICATES) == sum(count > 1 for count in deliveries.values())


@pytest.mark.parametrize("seed", DRAWN)
def test_the_picture_marks_every_pause_and_no_other_and_fits_its_width(seed):
    group, _ = watched(seed)
    time = range(group.history.formed_at, group.until)
    pause_signs = (Sign.UNOWNED, Sign.ABSENT, Sign.BLOCKED, Sign.BRIEF)
    for partition in group.history.lanes:
        cells = zip(columns_of(time, 30), lane_cells(group, partition, time, 30), strict=True)
        marked = [column for column, cell in cells if cell.sign in pause_signs]
        pauses = [pause for pause in group.pauses if pause.partition == partition and pause.length]
        step = len(time) // 30 + 1  # The edge of a long pause is rounded.
        assert all(
            any(it.start - step < pause.until and pause.since < it.stop + step for it in marked) for pause in pauses
        )
        assert all(any(it.start < pause.until and pause.since < it.stop for pause in pauses) for it in marked)

    for count, width in ((1, 24), (2, 38), (3, 78), (4, 78), (2, 200)):
        rows = paint_lanes([Panel("a configuration with a long name", group, time)] * count, width)
        assert max(len(as_text(row)) for row in rows) <= width


def result_of(text):
    return lean_script(text.replace("; ", "\n"))[1]


def group_of(text, name="billing"):
    return next(group for group in result_of(text).overview.incidents["broker"].groups if group.name == name)


def cells_of(text):
    """The facts of the broker's cell in the impact table, by each step's first fault."""
    overview = result_of(text).overview
    present = Present(overview.until, has_faults=False, is_at_work=False)
    steps = [step for step in results_of(overview).steps if step.faults]
    return {step.faults[0].verb: cell_of(step.reactions["broker"], "partition", present) for step in steps}


def test_a_rebalance_after_a_session_timeout_is_charged_to_the_kill_and_not_to_the_step_before_it():
    text = f"{BROKER}at 1s kill c1; at 1.5s slow n1 -- n2 1ms; wait 3s"
    (interruption,) = group_of(text).of_kind(GroupIncidentKind.INTERRUPTION)
    assert interruption.trigger.fault.verb == "kill"
    assert [(event.member, event.change) for event in interruption.member_events] == [("c1", Change.EXPIRED)]
    assert set(interruption.reassigned.values()) == {"c2"}

    cells = cells_of(text)
    assert cells["kill"][0].size == max(unread_times(interruption.pauses).values())
    assert not any(fact.weight for fact in cells["slow"])


def test_a_lag_is_charged_to_the_cut_that_lasts_and_not_to_a_brief_one_before_it():
    text = f"{BROKER}set session.timeout.ms=20000; at 1s cut c1 -- n2 for 150ms; at 2s isolate c2 for 3s; wait 1s"
    (lag,) = group_of(text).of_kind(GroupIncidentKind.LAG)
    assert lag.trigger.fault.targets == ("c2",)


@pytest.mark.parametrize("seed", cases(slow=range(3), long=range(3, 6)))
def test_a_clean_start_has_no_incidents_and_no_rebalances(seed):
    (group,) = unhealed(f"{BROKER}{PROTOCOLS[seed % 3]}wait 2s", seed=seed)[1].overview.incidents["broker"].groups
    assert (group.incidents, group.history.rebalance_count) == ([], 0)


@pytest.mark.slow
def test_an_eviction_counts_without_any_command_and_the_healing_has_its_own_duplicates():
    text = f"{BROKER}set nodes=3; set max.poll.interval.ms=1000; set broker.client.c2.process_time=400ms; wait 5s"
    group = group_of(text)
    figures = result_of(text).figures["broker"]
    evictions = [event for event in group.history.member_events if event.change is Change.EVICTED]
    assert {event.member for event in evictions} == {"c2"}
    assert len(evictions) > 1
    assert figures.read_twice_in_healing > 0
    assert group.history.rebalance_count >= len(evictions) - 1
    assert figures.read_twice - figures.read_twice_in_healing == group.count_records(GroupIncidentKind.DUPLICATES) > 0


@pytest.mark.slow
def test_the_records_in_a_new_partition_are_skipped_until_the_metadata_refresh():
    text = f"{KAFKA}set metadata.max.age.ms=6000; wait 1s; add 3 partitions; wait 10s"
    (skipped,) = group_of(text).of_kind(GroupIncidentKind.SKIPPED)
    assert skipped.records == result_of(text).figures["broker"].never_read > 0
    assert "auto.offset.reset" in skipped.cause
    assert cells_of(text)["topic alter"][0].size == skipped.records


@pytest.mark.slow
@pytest.mark.parametrize("policy", ["latest", "earliest"])
def test_a_new_group_misses_the_earlier_records_only_if_it_starts_at_the_end(policy):
    text = f"{KAFKA}set auto.offset.reset={policy}; wait 3s; group audit add app1; wait 5s"
    group = group_of(text, "audit")
    started_at = min(lane[0].since for lane in group.history.lanes.values())
    requests = result_of(text).overview.experiences["broker"].requests
    earlier = sum(request.is_served and request.ended < started_at for request in requests)
    expected = earlier if policy == "latest" else 0
    assert group.count_records(GroupIncidentKind.LATE_START) == pytest.approx(expected, abs=3)

    labels = [row.label for row in results_of(result_of(text).overview).summary]
    assert {"group audit", "group billing"} <= set(labels)


@pytest.mark.slow
def test_commits_to_a_coordinator_without_power_stall_for_the_request_timeout():
    group = group_of(
        f"{KAFKA}set workload.rate=3; set request.timeout.ms=12000; at 4s power-loss coordinator; wait 25s"
    )
    (stall,) = group.of_kind(GroupIncidentKind.STALLED_COMMITS)
    assert stall.trigger.fault.verb == "power-loss"
    assert 9 * SECOND <= stall.length <= (12 + 5 + 1) * SECOND  # The next automatic commit follows within 5 s.


def test_a_static_member_that_shuts_down_is_absent_and_does_not_leave():
    group = group_of(f"{BROKER}set group.instance.id=static; wait 1s; shut down c1 for 500ms; wait 1s")
    assert [event for incident in group.incidents for event in incident.member_events] == []
    assert {(pause.state, pause.member, pause.successor) for pause in group.pauses} == {(LaneState.ABSENT, "c1", "c1")}


def test_clients_have_not_recovered_while_no_consumer_is_reading():
    def recovery(steps):
        return results_of(result_of(f"{BROKER}wait 1s; {steps}").overview).recoveries["broker"]

    assert recovery("kill c1 c2; wait 2s").state is RecoveryState.NOT_RECOVERED
    back = recovery("kill c1 c2 for 2s; wait 3s")
    assert back.state is RecoveryState.RECOVERED
    assert back.at > 3 * SECOND


def test_the_history_of_the_lag_has_a_size_limit_and_keeps_every_peak(monkeypatch):
    monkeypatch.setattr(lag_history, "MOST_SAMPLES", 64)
    draw = random.Random(1)
    lags = [draw.choice([0, 1, 2, 500 * (draw.random() < 0.01)]) for _ in range(5_000)]
    recorder = lag_history.LagRecorder()
    for step, lag in enumerate(lags):
        recorder.add(lag, step * MS)
    history = recorder.history()
    assert len(history.times) <= 64
    assert all(history.peak(range(step * MS, step * MS + 1)) >= lag for step, lag in enumerate(lags))
    assert max(history.lags) == max(lags)


def test_many_partitions_share_identical_lanes():
    group = group_of(f"{BROKER}set broker.num_partitions=30; wait 1s; pause c1 for 500ms; wait 1s")
    rows = [as_text(row) for row in paint_lanes([Panel("", group, range(SECOND // 2, 2 * SECOND))], 78)]
    assert [row.split()[1] for row in rows if row.startswith("p")] == ["+14", "+14"]
