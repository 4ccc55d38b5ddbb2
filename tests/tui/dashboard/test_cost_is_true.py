"""Under random play, the figures in the table of costs are those that one can count in the clients' history."""

import re
from contextlib import closing
from itertools import pairwise

import pytest
from helpers.play import MS, random_play
from helpers.screen.boards import Watched
from helpers.screen.costs import count_in, table_of
from helpers.screen.hunting import spec_of
from helpers.screen.pictures import microseconds
from helpers.screen.started import showing, unsaved
from helpers.screen.truth import Truth
from helpers.tiers import cases

from nodes.faults import Kill, Pause, PowerLoss, Restart
from nodes.observation import Injected
from playground.checks.stale_reads import stale_reads
from playground.cluster.commands.standing_faults import StandingFaults
from playground.health.slow_threshold import SLOW_THRESHOLD
from playground.meters.recorder.full import FullRecorder
from playground.record.incidents.ranking import Weight
from playground.report import cost_cells
from tui.dashboard.cost_rows import MOST_UPDATED
from tui.live.pace import AUTOMATIC
from tui.live.runs import new_cluster_run

LARGE = (66, 30)
ROUNDING = 50 * MS
SETTLING = 3_000 * MS


class Audit:
    """Plays a recording on the screen, and beside it with histories and checkers. `wrong` has what disagrees."""

    def __init__(self, recording):
        self.wrong = []
        self._stops = []
        self._checked = FullRecorder(recording.spec, recording.seed, observers=(self._note_stop,))
        self._reports = {}
        """By instant: the report's figures before its commands."""
        self._lost = {}
        """By service: the lost writes that the table has shown last."""
        with closing(
            Watched(run=unsaved(new_cluster_run(recording.spec, recording.seed, AUTOMATIC, paused=True)))
        ) as self._board:
            self._truth = Truth(self._board.run.session)
            for command in recording.interventions:
                self._check_at(command.at)
                self._board.do(command.text)
                self._checked.replay([command], command.at)
            self._check_at(recording.until)
            self._board.do("calm")
            self._checked.session.do("calm")
            self._check_at(recording.until + SETTLING)
            self._check_losses()
        self.wrong += (("sentence", each) for each in self._truth.wrong)

    def _note_stop(self, seen):
        if type(seen) is Injected and isinstance(seen.fault, Kill | Pause | PowerLoss | Restart):
            self._stops.append((seen.at, seen.fault.node))

    def _check_at(self, now):
        if now in self._reports:
            return
        run = self._board.run
        run.run_to(now)
        self._checked.replay([], now)
        self._reports[now] = self._checked.figures(*self._board.view.tiles)
        episode = run.monitor.episode
        for fault in StandingFaults.of(run.session):
            self._claim("the episode has each fault", episode.until is None and episode.since <= fault.at, fault)
        table = table_of(self._board)
        for service in self._board.view.tiles:
            self._check_column(service, table)

    def _claim(self, name, is_true, *details):
        if not is_true:
            self.wrong.append((name, self._board.run.now, *details))

    def _check_column(self, service, table):
        now = self._board.run.now
        tile = self._board.text(service, LARGE)
        self._truth.check_absences(tile)
        getattr(self._truth, f"check_{service}")(tile)

        history = self._checked.histories[service]
        requests = [self._as_lived(each, now) for each in history if each.f not in ("poll", "commit")]
        failed = sum(outcome in ("fail", "info") for _, _, outcome in requests)
        totals = table.totals[service]
        self._claim("failed", totals["failed"] == failed, service, totals, failed)

        # A history has no vector clocks, so it shows only some of a ring's stale reads. The checkers know all.
        evident = len(list(stale_reads(history)))
        stale = self._reports[now][service].stale_reads or 0
        self._claim("stale", evident <= totals.get("stale", 0) == stale, service, totals, evident, stale)
        self._lost[service] = totals.get("lost", 0)

        cells = "; ".join(row[service] for row in table.rows)
        has_all_actions = len(table.rows) < MOST_UPDATED
        if has_all_actions:
            self._claim("failed in cells", count_in(cells, "requests? failed") == failed, service, cells, failed)
            self._claim("stale in cells", count_in(cells, "stale read") == stale, service, cells, stale)
            self._check_down(service, cells, requests)

    def _as_lived(self, operation, until):
        """Its beginning, its end and its outcome. A client that is killed or paused gives its requests up."""
        is_open = operation.ended_at is None or operation.ended_at > until
        end = until if is_open else operation.ended_at
        stops = [at for at, node in self._stops if node == operation.client and operation.invoked_at <= at <= end]
        if not (stops or is_open):
            return operation.invoked_at, end, operation.outcome
        end = min(stops, default=end)
        outcome = "given up" if stops else "open"
        return operation.invoked_at, end, outcome if end - operation.invoked_at >= SLOW_THRESHOLD else "young"

    def _check_down(self, service, cells, requests):
        """A history does not name the shards of failed requests, so it only bounds the time."""
        times = re.findall(r"(?:unavailable for|unavailable after|outages,) (?:[\d.]+–)?([\d.]+ m?s)\b", cells)
        down = sum(map(microseconds, times))
        successes = sorted(end for _, end, outcome in requests if outcome in ("ok", "refused"))
        for begin, end in pairwise((*successes, self._board.run.now)):
            asked = [began for began, _, _ in requests if begin <= began < end]
            asking = max(asked, default=0) - min(asked, default=0)
            if asking >= 1_000 * MS and len(asked) >= asking / (100 * MS):
                self._claim("down while all ask in vain", down >= asking - 2 * ROUNDING, service, cells, asking)

    def _check_losses(self):
        """The checkers can tell a lost write from one that is on its way only after the faults have ended."""
        for service, figures in self._reports[self._board.run.now].items():
            self._claim("lost", self._lost[service] == (figures.lost_writes or 0), service, self._lost[service])


@pytest.mark.parametrize(("seed", "moves"), cases(slow=[(2, 6)], long=[(seed, 8) for seed in range(3, 15)]))
def test_each_column_has_the_figures_of_its_history(seed, moves):
    assert Audit(random_play(showing(), seed, moves)).wrong == []


def is_noticed(service, claim):
    audits = (Audit(random_play(spec_of(service, ()), seed, 4)) for seed in range(20))
    return any(wrong[0] == claim for audit in audits for wrong in audit.wrong)


@pytest.mark.slow
def test_failures_that_an_outage_hides_are_noticed(monkeypatch):
    harms = cost_cells._harms
    monkeypatch.setattr(
        cost_cells, "_harms", lambda reaction, *rest: harms(reaction._replace(failed_in_outages=[]), *rest)
    )
    assert is_noticed("raft", "failed in cells")


@pytest.mark.slow
def test_an_outage_that_is_left_out_is_noticed(monkeypatch):
    monkeypatch.setattr(cost_cells, "_outages", lambda *_: cost_cells.Fact(Weight.NOTHING, ("no impact",)))
    assert is_noticed("raft", "down while all ask in vain")
