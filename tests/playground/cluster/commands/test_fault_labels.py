"""A fault's span describes it in words, has a label for any width, and includes the start-up of its nodes."""

import re

import pytest
from helpers.scripted import script_run

from algorithms.units import MS, SECOND
from playground.cluster.commands.descriptions import describe
from playground.language import parse
from playground.language.faults import DESCRIPTIONS
from playground.report.plots import LatencyPlot
from playground.report.strips import STARTING, Strips
from playground.runner.leaving_out import Rerun

SELF_EXPLANATORY = ("kill n3", "pause n2", "isolate n1", "heal", "add node n6", "stop raft on n1", "partition n1 | n2")
WITH_AMOUNTS = [
    description.example
    for description in DESCRIPTIONS
    if description.subject == "links" or description.name.startswith(("disk", "skew", "drift", "slow", "capacity"))
]


def ran(steps, settings="set nodes=3"):
    return script_run(f'set services=["raft"]; {settings}; {steps}').play()


@pytest.mark.parametrize("command", SELF_EXPLANATORY)
def test_a_self_explanatory_command_has_no_description(command):
    assert describe(parse(command)) == ""


@pytest.mark.parametrize("is_short", [False, True])
@pytest.mark.parametrize("command", WITH_AMOUNTS)
def test_a_description_has_the_nodes_and_the_amount_but_no_syntax(command, is_short):
    description = describe(parse(command), is_short=is_short)
    amounts = re.findall(r"\b\d+", command)[:1]
    assert all(word in description for word in (*re.findall(r"n\d", command), *amounts))
    assert not re.search(r"--|->|\*", description)


@pytest.mark.parametrize("command", ["skew n2 +0us", "drift n2 0ppm", "lose n1 -> n2 0%", "slow n1 -> n2 off"])
def test_a_repair_is_not_described_as_a_fault_of_size_zero(command):
    description = describe(parse(command))
    assert description
    assert "0" not in description


@pytest.mark.parametrize(
    "command",
    [
        "isolate zone east",
        "kill zone east",
        "shut down zone east",
        "partition zone east",
        "partition zone east | *",
        "partition zone east | zone west",
        "delay zone east -- zone west 35ms",
        "heal zone east",
    ],
)
def test_a_description_names_the_zone_that_was_typed(command):
    run = ran(f"{command}; wait 1ms", 'set nodes=4; set zones=["east", "west"]')
    (span,) = (*run.fault_spans(), *run.repair_spans())
    assert "zone east" in span.description
    assert "n1" not in span.description


@pytest.mark.parametrize("fault", ["kill {}", "disk {} slow 10s", "lose {} -- * 20%", "partition {} | *"])
def test_a_label_fits_and_has_all_nodes_of_a_list_or_none(fault):
    nodes = ["n1", "n2", "n3", "n4", "n5", "n6"]
    (span,) = ran(f"{fault.format(' '.join(nodes))}; wait 1ms", "set nodes=7").fault_spans()
    assert span.label(100) == span.in_words
    for width in range(1, 100):
        label = span.label(width)
        assert 0 < len(label) <= width
        assert re.findall(r"n\d", label) in ([], nodes)


@pytest.mark.parametrize(
    ("steps", "until", "starting_until", "back_at"),
    [
        ("kill n1 for 100ms", 100, 400, 400),
        ("restart n1", 0, 300, 300),
        ("power-loss n1 n2; at 1050ms restart n1; at 1100ms restart n2", 100, 400, 400),
        ("kill n1 for 100ms; at 1150ms restart n2", 100, 400, 400),
        ("kill n1 for 100ms; at 1200ms kill n1", 100, 200, None),
        ("kill n1 for 100ms; at 1200ms calm", 100, 200, 200),
        ("kill n1 for 900ms", 900, 1000, None),
        ("kill n1", 1000, None, None),
        ("pause n1 for 100ms; at 1050ms restart n1", 50, None, None),
    ],
)
def test_a_stopped_node_is_back_one_start_time_after_its_restart(steps, until, starting_until, back_at):
    run = ran(f"at 1s {steps}; at 1999ms heal app1 -- app2; wait 1ms", "set nodes=3; set start_time=300ms")
    span = run.fault_spans()[0]
    expected = [None if time is None else SECOND + time * MS for time in (until, starting_until, back_at)]
    assert [span.until, span.starting_until, span.back_at] == expected
    assert all(span.is_command for span in run.fault_spans())


def test_the_strip_and_the_plot_show_the_start_up_after_the_fault():
    run = ran("at 1s kill n1 for 200ms; at 1999ms heal app1 -- app2; wait 1ms", "set nodes=3; set start_time=500ms")
    overview = run.result().overview
    strips = Strips(overview, width=108)  # After the margin, a cell is 20 ms.
    (lane,) = strips.lanes
    assert [cell for cell, sign in enumerate(lane) if sign == "┤"] == pytest.approx([1200 / 20, 1700 / 20], abs=2)
    assert STARTING in lane[60:]
    assert f"{STARTING}: 1.200 s to 1.700 s" in LatencyPlot(overview).svg()
    assert Rerun.of(run, run.fault_spans()).play()[0].fault_spans() == ()
