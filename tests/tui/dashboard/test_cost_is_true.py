"""Under random play, the figures that a tile shows are those that one can count in the clients' history."""

import re
from contextlib import closing
from itertools import pairwise

import pytest
from helpers.play import MS, random_play
from helpers.screen.boards import Watched
from helpers.screen.hunting import spec_of
from helpers.screen.pictures import figures_of, microseconds, outcome_of
from helpers.screen.truth import Truth
from helpers.tiers import cases

from nodes.faults import Kill, Pause, PowerLoss, Restart
from nodes.observation import Injected
from playground.checks.stale_reads import stale_reads
from playground.figures.meter import ServiceMeter
from playground.runs.checking.checked_session import CheckedSession
from playground.runs.commands.standing_faults import StandingFaults
from playground.session.default_cluster import showcase
from playground.status.patience import PATIENCE
from tui.live.pace import AUTOMATIC
from tui.live.runs import fresh

LARGE, SMALL = (66, 30), (26, 16)
ROUNDING = 50 * MS
SETTLING = 3_000 * MS


class Audit:
    """Plays a recording on the screen, and beside it with histories and checkers. `wrong` has what disagrees."""

    def __init__(self, recording):
        self.wrong = []
        self._stops = []
        self._checked = CheckedSession(recording.spec, recording.seed, observers=(self._note_stop,))
        self._reports = {}
        """By instant: the report's figures before its commands."""
        self._lost = {}
        """By service and episode: the lost writes that the tile has shown last."""
        with closing(Watched(run=fresh(recording.spec, recording.seed, AUTOMATIC, paused=True))) as self._board:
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
        if episode.since is not None:
            header = self._board.text("header", (120, 1))
            self._claim("since when", f" {episode.since / 1e6:.1f} s" in header, header)
            for service in self._board.view.tiles:
                self._check_tile(service, episode.since, episode.until or now)

    def _claim(self, name, is_true, *details):
        if not is_true:
            self.wrong.append((name, self._board.run.now, *details))

    def _check_tile(self, service, since, until):
        tile = self._board.text(service, LARGE)
        self._truth.check_absences(tile)
        getattr(self._truth, f"check_{service}")(tile)
        shown = figures_of(tile)
        history = self._checked.histories[service]
        requests = [self._as_lived(each, until) for each in history if each.f not in ("poll", "commit")]
        ended = [outcome for _, end, outcome in requests if since < end or (end, outcome) == (since, "given up")]
        failed = ended.count("fail") + ended.count("info")
        total = len(ended) - ended.count("young")
        if "moved" in shown:  # By showing a move in their place, a tile says that these figures are 0.
            shown = {"down": "0", "failed": f"0 of {total:,}", "stale": "0", "lost": "0"}
        self._claim("failed", shown["failed"] == f"{failed:,} of {total:,}", service, shown, failed, total)
        waiting = sum(map(int, re.findall(r"(\d+) (?:requests? )?(?:still wait|waiting)", outcome_of(tile))))
        self._claim("waiting", waiting == ended.count("open"), service, waiting, ended.count("open"))
        self._check_down(service, tile, shown, requests, since, until)
        self._check_harm(service, shown, since)
        small = outcome_of(self._board.text(service, SMALL))
        for label, cell in (*shown.items(), ("wait", f"{waiting}")):
            value = cell.split()[0]
            phrase = rf"down (for )?{value} m?s" if label == "down" else rf"\b{value}( of \S+)?( \w+){{0,2}} {label}"
            is_shown = bool(re.search(phrase, small))
            self._claim("a small tile has what is not zero", is_shown == (value not in ("0", "-")), label, small)

    def _as_lived(self, operation, until):
        """Its beginning, its end and its outcome. A client that is killed or paused gives its requests up."""
        is_open = operation.ended_at is None or operation.ended_at > until
        end = until if is_open else operation.ended_at
        stops = [at for at, node in self._stops if node == operation.client and operation.invoked_at <= at <= end]
        if not (stops or is_open):
            return operation.invoked_at, end, operation.outcome
        end = min(stops, default=end)
        outcome = "given up" if stops else "open"
        return operation.invoked_at, end, outcome if end - operation.invoked_at >= PATIENCE else "young"

    def _check_down(self, service, tile, shown, requests, since, until):
        """A history does not name the shards of failed requests, so it only bounds the time. The report has it."""
        down = microseconds(shown["down"])
        told = self._checked.experiences(service)[service].summary(since, self._board.run.now + 1)
        reported = told.longest_outage or 0
        is_rounded_down = told.outage is not None and told.outage.is_open and reported >= 2 * ROUNDING
        middle = down + ROUNDING if is_rounded_down and not shown["down"].endswith("ms") else down
        self._claim("down as reported", abs(middle - reported) <= ROUNDING, service, down, reported)
        words = outcome_of(tile)
        if found := re.search(r"outages \(([\d.]+ m?s) in all", words):
            self._claim(
                "total as reported", abs(microseconds(found[1]) - told.total_outage) <= ROUNDING, service, words
            )
        is_partial = told.peak is not None and bool(told.peak.shards or told.peak.only)
        says_partial = bool(re.search(r"\boutage\b|partly down", words))
        self._claim("partial as reported", is_partial == says_partial, service, words)
        successes = sorted(end for _, end, outcome in requests if outcome in ("ok", "refused") and end > since)
        silent = []
        for begin, end in pairwise((since, *successes, until)):
            asked = [began for began, _, _ in requests if begin <= began < end]
            if asked and end - begin >= PATIENCE:
                silent.append((end - begin, max(asked) - min(asked), len(asked)))
        busy = [asking for _, asking, count in silent if asking >= 1_000 * MS and count >= asking / (100 * MS)]
        self._claim("down while all ask in vain", middle >= max(busy, default=0) - ROUNDING, service, down, busy)
        outages = self._board.run.monitor.services[service].measurement.history(self._board.run.now).outages
        wholly = sum(max(0, min(until, end) - max(since, begin)) for begin, end in outages)
        unserved = sum(length for length, _, _ in silent)
        self._claim("wholly down only without a success", wholly <= unserved + 2 * PATIENCE, service, wholly, unserved)

    def _check_harm(self, service, shown, since):
        """A history has no vector clocks, so it shows only some of a ring's stale reads. The checkers know all."""
        before = self._reports[max(at for at in self._reports if at <= since)][service]
        after = self._reports[self._board.run.now][service]
        counts = {label: int(shown[label].split()[0].replace("-", "0")) for label in ("stale", "lost")}
        evident = sum(each.ended_at > since for each in stale_reads(self._checked.histories[service]))
        stale = (after.stale_reads or 0) - (before.stale_reads or 0)
        self._claim("stale", evident <= counts["stale"] == stale, service, shown, evident, stale)
        self._lost[service, since] = counts["lost"]

    def _check_losses(self):
        """The checkers can tell a lost write from one that is on its way only after the faults have ended."""
        for service, figures in self._reports[self._board.run.now].items():
            shown = sum(count for (name, _), count in self._lost.items() if name == service)
            self._claim("lost", shown == (figures.lost_writes or 0), service, shown, figures.lost_writes)


@pytest.mark.parametrize(("seed", "moves"), cases(slow=[(2, 6)], long=[(seed, 8) for seed in range(3, 15)]))
def test_each_tile_has_the_figures_of_its_history(seed, moves):
    assert Audit(random_play(showcase(), seed, moves)).wrong == []


def is_noticed(service, claim):
    audits = (Audit(random_play(spec_of(service, ()), seed, 4)) for seed in range(20))
    return any(wrong[0] == claim for audit in audits for wrong in audit.wrong)


@pytest.mark.slow
def test_figures_that_include_the_time_before_the_episode_are_noticed(monkeypatch):
    mark = ServiceMeter.mark
    monkeypatch.setattr(ServiceMeter, "mark", lambda meter, now: mark(meter, now)._replace(ends=type(meter.ends)()))
    assert is_noticed("raft", "failed")


@pytest.mark.slow
def test_a_partial_outage_that_is_shown_as_a_full_one_is_noticed(monkeypatch):
    monkeypatch.setattr("playground.figures.words.cost._partial_extent", lambda figures: None)
    assert is_noticed("broker", "partial as reported")
