"""The tiles, the event log, the impact table and `o` show only the outages in the record of incidents."""

import re
from contextlib import closing, contextmanager

import pytest
from helpers.drawn_scripts import overlapping_script
from helpers.measured import scenario_of
from helpers.screen.boards import Watched
from helpers.screen.costs import false_cells
from helpers.tiers import cases

from algorithms.units import MS, SECOND
from playground.live_report.so_far import overview_so_far
from playground.report.incident import steps_of
from playground.text.phrases import lasting
from tui.dashboard.cost_rows import CostRows
from tui.frame.screen_time import ScreenTime
from tui.live.pace import UNLIMITED, Pace
from tui.live.runs import scenario_run_for_viewer

FRAME = 100 * MS
LOSSY = 'set services=["raft"]\nwait 1s\nlose * -- * 40% for 4s\nwait 1s'


@contextmanager
def on_screen(script):
    scenario = scenario_of(script)
    with closing(Watched(run=scenario_run_for_viewer(scenario, scenario.seed, Pace(UNLIMITED)))) as board:
        yield board.run


def disagreements(script, end):
    """Play a script frame by frame, and yield what the screen has shown but the record does not have at the end."""
    with on_screen(script) as run:
        ((service, watched),) = run.monitor.services.items()
        time = ScreenTime()
        table = CostRows(run, time)
        outages_on_tile = []
        while run.now < end:
            run.run_to(run.now + FRAME)
            time.advance(run.now, FRAME / SECOND)
            table.of((service,))
            status = watched.told()
            if status.headline == "outage":
                outages_on_tile.append((run.now, status.stalled))
        time.advance(run.now, None)
        rows = table.of((service,))
        overview = overview_so_far(run.recorder, [service])
        down = watched.outcome().down
        story = list(run.monitor.story)

    yield from false_cells(rows, [step for step in steps_of(overview) if not step.is_start])
    outages = [outage for outage in overview.incidents[service].outages if not outage.period.client]
    intervals = [interval for outage in outages for interval in outage.intervals]
    if down != {interval.shard for outage in outages if outage.period.lasts for interval in outage.intervals}:
        yield "down at the end", down
    for at, length in outages_on_tile:
        # While no request is pending, an outage reaches only to the last failure.
        if not any(interval.since <= at - length < interval.until for interval in intervals):
            yield "tile", at, length
    for line in story:
        found = re.search(r"after an outage of (.*)\.", line.text)
        if found and found[1] not in {lasting(interval.length) for interval in intervals if interval.until == line.at}:
            yield "event log", line.at, line.text


def end_of(script):
    """An instant after the last fault of a drawn script, and before its end."""
    return int(re.findall(r"^at (\d+)ms", script, re.MULTILINE)[-1]) * MS + 1_800 * MS


@pytest.mark.parametrize("seed", cases(slow=[1, 2, 3, 47], long=range(4, 40)))
def test_the_table_the_tile_and_the_log_agree_with_the_record_under_overlapping_faults(seed):
    script = overlapping_script(seed)
    assert list(disagreements(script, end_of(script))) == []


def two_rounds(seed):
    """A drawn script whose faults are repeated after a `calm`, so that its first rows are no longer recomputed."""
    lines = overlapping_script(seed).splitlines()
    faults = [re.fullmatch(r"at (\d+)ms (.*)", line) for line in lines if line.startswith("at ")]
    calm_at = int(faults[-1][1]) + 1_000
    again = [f"at {calm_at + int(fault[1])}ms {fault[2]}" for fault in faults]
    return "\n".join([*lines[:-1], f"at {calm_at}ms calm", *again, lines[-1]])


@pytest.mark.parametrize("seed", cases(slow=[3], long=[1, *range(4, 30)]))
def test_they_agree_after_more_actions_than_an_update_recomputes(seed):
    script = two_rounds(seed)
    assert list(disagreements(script, end_of(script))) == []


@pytest.mark.slow
def test_the_stalls_on_a_lossy_network_are_no_outages():
    assert list(disagreements(LOSSY, 5 * SECOND)) == []


@pytest.mark.slow
def test_a_client_is_not_called_unserved_while_only_some_of_its_requests_wait():
    with on_screen('use production\nset services=["raft"]\nwait 3s\nkill leader\nwait 9s') as run:
        watched = run.monitor.services["raft"]
        run.run_to(3 * SECOND)
        claims = []
        while run.now < 11 * SECOND:
            run.run_to(run.now + FRAME)
            claims += [(run.now, wording) for wording in watched.outcome().waiting]
        (outage,) = overview_so_far(run.recorder, ["raft"]).incidents["raft"].outages
    afterwards = [wording for at, wording in claims if at > outage.period.until]
    assert afterwards
    assert not any("not being served" in wording for wording in afterwards)


@pytest.mark.slow
def test_the_report_so_far_starts_with_the_strips_and_has_a_paragraph_for_each_visible_system():
    with closing(Watched()) as board:
        board.do("kill n1 n2 n3", then=SECOND)
        board.view.zoom = "charts"
        lines = [line.strip("│ ") for line in board.text("charts", (120, 200)).splitlines()[1:]]
        hidden = {*board.run.monitor.services} - {*board.view.tiles}
    strips, *paragraphs = "\n".join(lines).split("\n\n")
    assert set(board.view.tiles) <= {line.split()[0] for line in strips.splitlines()}
    for title in ("ring", "raft", "broker"):
        assert sum(title in paragraph.lower() for paragraph in paragraphs[:3]) == 1
    assert hidden
    assert not any(service in line.lower() for service in hidden for line in lines)
