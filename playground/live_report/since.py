"""The record of a run in progress that covers only the time since an instant. Times are microseconds."""

from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from playground.health import CLIENT_IDLE_TIME
from playground.meters import LiveRecorder, LiveService
from playground.narration import Account
from playground.record import OUTAGE, Experience, RunRecord, ServiceFigures, stats_of


class Interim:
    """Counts from the instant `since` on, as the dashboard's tiles do. The run must not have passed that instant."""

    def __init__(self, recorder: LiveRecorder, services: Sequence[str], since: int) -> None:
        self.since = since
        self._recorder = recorder
        self._accounts = {name: Account(recorder.services[name], since) for name in services}
        self._earlier_work = {name: recorder.services[name].recovery.counts() for name in services}

    def record(self) -> RunRecord:
        """Return the record up to the present time."""
        now = self._recorder.until
        counts = {}
        for name, account in self._accounts.items():
            work = self._recorder.services[name].recovery.counts()
            recovery = {kind: count - self._earlier_work[name][kind] for kind, count in work.items()}
            counts[name] = replace(account.cost(now).figures, recovery=recovery)
        return record_between(self._recorder, counts, self.since, now)


def record_between(recorder: LiveRecorder, counts: Mapping[str, ServiceFigures], since: int, until: int) -> RunRecord:
    """Return the record of a recent time, for which an `Account` of each service has these `counts`.

    It has no checks, because they would take three times as long as the simulation.
    """
    experiences = {}
    for name, own in counts.items():
        experiences[name] = _experience(recorder.services[name], own, range(since, until + 1), recorder.until)
    figures = {name: experience.figures for name, experience in experiences.items()}
    overview = replace(recorder.overview(experiences, figures), since=since, until=until)
    _ = overview.incidents  # They are built from the meters' logs, which change when the run continues.
    return RunRecord(seed=recorder.session.seed, overview=overview, figures=figures)


def _experience(service: LiveService, counts: ServiceFigures, time: range, now: int) -> Experience:
    # Requests are in flight when a fault strikes.
    recent = service.measurement.recent_experience(now, time.start - CLIENT_IDLE_TIME)
    waits = [wait for wait in recent.unread if wait.until > time.start]
    requests = stats_of([request for request in recent.requests if request.ended in time], recent.slow_threshold)
    lags = {history.group: history.lag for history in recent.groups}
    groups = {}
    for name, group in recent.figures.groups.items():
        longest = max((wait for wait in waits if wait.group == name), key=lambda wait: wait.length, default=None)
        peak = lags[name].peak(time) if name in lags else group.peak_lag
        groups[name] = replace(group, peak_lag=peak, longest=longest, behind=None)
    balance = service.balance.added_to(counts)
    figures = replace(
        counts,
        title=recent.figures.title,
        further_stoppages=recent.figures.further_stoppages,
        latency_p50=requests.latency_p50,
        groups=groups,
        holdings=balance.holdings,
        imbalance=balance.imbalance,
        moves=tuple(move for move in balance.moves if move.until >= time.start),
    )

    ongoing = {OUTAGE: figures.outage, "unread_for": figures.unread}
    at_least = [name for name, wait in ongoing.items() if wait and wait.is_open]
    return recent._replace(
        figures=replace(figures, at_least=(*at_least, *requests.at_least)),
        unread=waits,
        history=replace(service.measurement.history(now), until=time[-1]),
        load=service.meter.load_log(now),
    )
