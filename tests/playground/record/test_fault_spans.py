"""A run has one span for each fault that was given, and can be played again without any of them."""

import pytest
from helpers.scripted import script_run

from playground.cluster.recording import load, save
from playground.runner.leaving_out import Rerun
from playground.runner.run import Run

LASTING = (
    "kill n2", "power-loss n2", "pause n2", "stop raft on n2", "slow-node n2 5ms", "drift n2 +500ppm",
    "disk n2 slow 50ms", "disk n2 lie", "disk n2 unreadable", "disk n2 full", "partition n1 | n2 n3",
    "partition n1 | *", "isolate n2", "mute n2", "deafen n2", "cut n1 -> n2", "cut n1 -- * of AppendEntries",
    "hold n1 -> n2", "slow n1 -- * 20ms", "delay * -- * 5ms", "lose n1 -> n2 30%", "lose n1 -> n2 30% of AppendEntries",
    "duplicate n1 -- * 10%", "reorder n1 -> n2 20% within 30ms", "limit n1 -> n2 10kB/s", "load 3",
)  # fmt: skip
ONLY_WITH_FOR = ("skew n2 +150ms", "disk n2 corrupt")
OVERLAPS = (
    ("lose app1 -- * 30%", "mute n2"),
    ("lose n1 -> n2 10%", "lose n1 -> n2 50%"),
    ("partition n1 | n2 n3", "partition n2 | n1 n3"),
    ("isolate n1", "partition n2 | n1 n3"),
    ("kill n1 n2", "kill n2"),
    ("disk n2 slow 5ms", "disk n2 full"),
    ("load 3", "load 2"),
)


def ran(steps):
    """Raft on three nodes, for a second."""
    return script_run(f'set services=["raft"]; set nodes=3; {steps}; at 999ms heal app1 -- app2; wait 1ms').play()


def spans(run):
    return [(span.command, span.since // 1000, span.until // 1000) for span in run.fault_spans()]


@pytest.mark.parametrize("fault", [*LASTING, *ONLY_WITH_FOR])
def test_a_fault_has_one_span_and_its_repair_has_none(fault):
    until = 800 if fault in ONLY_WITH_FOR else 1000
    assert spans(ran(f"at 500ms {fault} for 100ms; at 800ms {fault}")) == [(fault, 500, 600), (fault, 800, until)]


@pytest.mark.parametrize("lasts", [100, 300])
@pytest.mark.parametrize(("first", "second"), OVERLAPS)
def test_overlapping_faults_keep_their_own_times_also_in_a_saved_run(first, second, lasts):
    run = ran(f"at 100ms {first} for 300ms; at 200ms {second} for {lasts}ms")
    # A partition replaces the one before it, which comes back only if it outlasts the later one.
    is_replaced = first.startswith("partition") and second.startswith("partition") and 200 + lasts > 400
    assert spans(run) == [(first, 100, 200 if is_replaced else 400), (second, 200, 200 + lasts)]
    assert spans(Run.of(load(save(run.recording_before_settling), "file")).play()) == spans(run)


def test_the_load_is_as_usual_when_overlapping_loads_have_ended():
    run = ran("at 100ms load 3 for 200ms; at 200ms load 2 for 200ms")
    assert [each.text for each in run.recording.interventions[:4]] == ["load 3", "load 2", "load 2", "load 1"]


def test_a_restart_is_a_fault_only_if_the_node_is_running():
    run = ran("at 100ms kill n1; at 200ms restart n1; at 300ms restart n1")
    assert spans(run) == [("kill n1", 100, 200), ("restart n1", 300, 300)]


def test_a_shutdown_is_no_crash():
    assert [span.command for span in ran("at 500ms shut down n2 for 100ms").fault_spans()] == ["shut down n2"]


@pytest.mark.parametrize(
    ("fault", "repair", "label"),
    [
        ("disk n2 fail", "restart n2", "n2 crashed"),
        ("when n2 saves log kill n2", "restart n2", "n2 crashed"),
        ("when n2 saves log pause n2", "resume n2", "n2 paused"),
    ],
)
def test_a_node_that_stops_by_itself_has_a_span_until_it_runs_again(fault, repair, label):
    given, halt = ran(f"at 100ms {fault}; at 900ms {repair}").fault_spans()
    assert (given.command, given.is_command) == (fault, True)
    assert (halt.command, halt.is_command, halt.until) == (label, False, 900_000)
    assert halt.since > given.since


def test_failed_starts_are_one_span_of_one_node():
    starts = "; ".join(f"at {at}ms restart n2" for at in (200, 300, 400, 700))
    run = ran(f"at 100ms disk n2 unreadable for 500ms; {starts}")
    assert spans(run) == [("disk n2 unreadable", 100, 600), ("restart n2", 200, 200), ("n2 crashed", 200, 700)]
    stats = run.result().stats
    assert (stats.crashes, stats.crashed_nodes) == (3, ("n2",))


@pytest.mark.parametrize(
    "faults",
    [
        *((f"at 100ms {first} for 300ms", f"at 200ms {second} for 300ms") for first, second in OVERLAPS),
        ("at 100ms pause n1 for 500ms", "at 200ms kill n1 for 100ms"),
        ("at 100ms kill n1; at 200ms restart n1", "at 300ms disk n2 fail; at 900ms restart n2"),
        ("at 500ms partition n1 | n2 n3 for 300ms", "at 600ms add node n4"),
    ],
)
def test_a_run_without_a_fault_is_that_of_the_script_without_its_lines(faults):
    run = ran("; ".join(faults))
    given = [span for span in run.fault_spans() if span.is_command]
    assert Rerun.of(run, []).play()[0].digest == run.digest
    for span, other in zip(given, reversed(faults), strict=True):
        assert Rerun.of(run, [span]).play()[0].digest == ran(other).digest


@pytest.mark.parametrize(
    ("command", "targets"),
    [
        ("kill n2 n3", ("n2", "n3")),
        ("isolate n2", ("n2",)),
        ("partition n1 | *", ("n1",)),
        ("cut n1 -> n2", ("n1", "n2")),
        ("lose * -- * 10%", ()),
        ("stop raft on n2", ("n2",)),
        ("remove node n3", ("n3",)),
        ("when n1 sends AppendEntries: kill n2", ("n1", "n2")),
    ],
)
def test_a_span_lists_the_nodes_that_its_command_names(command, targets):
    assert ran(f"at 500ms {command}").fault_spans()[0].targets == targets
