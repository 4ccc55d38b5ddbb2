"""The dashboard's ring is read. A stale read that its quorums allow is shown with its values, and is no alarm."""

import random
import re
from contextlib import closing

import pytest
from helpers.screen.boards import Watched, alone
from helpers.screen.costs import latest_cell, table_of
from helpers.screen.hunting import spec_of
from helpers.screen.started import at_work
from helpers.tiers import cases

from algorithms.machine import Answer, Invoke, Ok
from algorithms.ring.commands import Found
from nodes.observation import Turn
from playground.cluster.session import Session
from playground.config.variation import varied
from playground.debugger.saved_runs.saving import origin_of
from playground.live_report.conclusion import conclude
from playground.live_report.ending import Ending
from playground.systems.ring.checks.reads import Reads
from tui.dashboard.sides import partition_command

SECOND = 1_000_000
SPLIT = "partition n1 n2 app2 | n3 n4 n5 app1"


class Requests:
    """What the clients have asked and got, from their turns alone."""

    def __init__(self):
        self.open = {}
        self.reads = {}
        self.acknowledged = {}

    def observe(self, seen):
        for effect in seen.effects if type(seen) is Turn else ():
            if type(effect) is Invoke:
                self.open[seen.node, effect.request_id] = seen.at, effect.command
            elif type(effect) is Answer and (seen.node, effect.request_id) in self.open:
                began, command = self.open[seen.node, effect.request_id]
                if isinstance(effect.result, Found):
                    values = sorted(value.rstrip(".") for value in effect.result.values)
                    self.reads[seen.at, seen.node, command.key] = began, values
                elif isinstance(effect.result, Ok):
                    self.acknowledged[command.key, command.value.rstrip(".")] = seen.at


@pytest.mark.parametrize("seed", cases(slow=[1], long=range(2, 41)))
def test_a_partition_gives_stale_reads_and_the_tile_shows_one_that_happened(seed):
    with closing(Watched(run=at_work(spec_of("ring", ()), seed))) as board:
        board.view.tiles = ("ring", "ring")  # Side by side, the picture is the calm one.
        session = board.run.session
        harm = board.run.monitor.services["ring"].harm
        requests = Requests()
        session.world.add_observer(requests.observe)
        board.do(then=2 * SECOND)
        assert requests.reads
        assert not harm.stale
        minority = random.Random(seed).sample(session.spec.nodes, 2)
        board.do(partition_command(session, {*minority, "app2"}), then=3 * SECOND)
        read = harm.example_since(0)
        began, values = requests.reads[read.at, read.client, read.key]
        assert sorted(read.got) == values
        assert read.written not in values
        if read.got:  # A read that finds nothing may have missed a value that was there from the start.
            assert requests.acknowledged[read.key, read.written] <= began
        for size in ((27, 13), (27, 16), (40, 24)):
            text = board.text("ring", size)
            has_old_value = bool(read.got) and read.is_plain
            assert f"{read.client} {'read an old value' if has_old_value else 'read old data'}" in text, size
        # Only the detailed picture has room to explain the values.
        words = re.findall(r"[a-z\d]+", board.text("ring", (66, 45)))
        assert {read.client, read.key, read.written, *read.got} <= {*words}


@pytest.mark.parametrize("is_allowed", [True, False])
def test_only_a_stale_read_that_the_quorums_forbid_is_an_alarm(is_allowed, monkeypatch):
    if not is_allowed:
        monkeypatch.setattr(Reads, "_may_miss", lambda *_: False)
    with alone("ring") as board:
        board.do(SPLIT, then=2 * SECOND)
        (line,) = (line for line in board.run.monitor.story if "has read stale data" in line.text)
        alarms = line.is_outcome, "✕" in board.text("header", (120, 1)), "✕" in board.text("ring")
        assert alarms == (not is_allowed,) * 3


@pytest.mark.slow
@pytest.mark.parametrize(("settings", "verdict"), [((), "pass"), (("workload.accepts_stale_reads=false",), "fail")])
def test_a_saved_run_is_not_failed_by_the_stale_reads_that_its_clients_accept(settings, verdict):
    session = Session(varied(spec_of("ring", ()), settings), 1)
    session.run_until(SECOND)
    session.do(SPLIT)
    session.run_until(3 * SECOND)
    (check,) = (each for each in origin_of(session.recording()).checks if each.name == "fresh-reads")
    assert check.verdict == verdict


@pytest.mark.slow
def test_stale_reads_stay_under_the_partition_that_caused_them():
    with alone("ring") as board:
        board.do(SPLIT, then=2 * SECOND)
        assert re.match(r"\d+ stale reads?", latest_cell(board, "ring"))
        board.do("kill n1 n2 n3 n4 n5", then=2 * SECOND)
        board.do("calm", then=3 * SECOND)
        split, kill, _ = (row["ring"] for row in table_of(board).rows)
        assert ("stale" in split, "stale" in kill, "unavailable" in kill) == (True, False, True)


@pytest.mark.slow
def test_the_result_of_a_saved_run_raises_no_alarm_for_them_either():
    with alone("ring") as board:
        board.do(SPLIT, then=3 * SECOND)
        run = board.run
        conclusion = conclude(Ending.of_recording(run.session.recording()))
    assert "stale read" in conclusion.sentence.text
    assert (conclusion.sentence.tone, conclusion.harm) == ("waiting", {})
