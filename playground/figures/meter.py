"""Measures one service as its clients see it: how many requests it served, how fast, and when it was down.

`ServiceMeter.observe` sees each request begin and end in the turns of the clients. It passes the request on to a
`Tally`, which counts it, and to `Outages`, which finds the periods without service. `ServiceMeter.figures` sums both up
in one `ServiceFigures` record. Times are microseconds.

A *plain* request is one that a healthy service answers promptly, unlike a wait for a lock (see `requests.Kind`). It is
*slow* once it has taken `slow_threshold`. A request that is still open at the last step, or when its client is killed
or paused, counts as waiting if it is slow by then. Otherwise it is left out.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import Answer, Asked, Failed, Invoke, Ok, Record, Unknown
from algorithms.units import SECOND
from nodes.faults import Kill, Pause, PowerLoss, Restart, StopService
from nodes.observation import Crashed, Injected, Observation, Observer, Turn, Watch
from playground.checks.stale_reads import READS, WRITES, StaleReads
from playground.figures.consumer_lag import longest_held_back, longest_unread, with_consumer_lag
from playground.figures.measure.diagnosis import Diagnosis, diagnose
from playground.figures.measure.intervals import within
from playground.figures.measure.latencies import Percentile
from playground.figures.measure.load import LoadLog, LoadMeter
from playground.figures.measure.outages import Outages
from playground.figures.measure.requests import End, Kind, OpenRequest, Request
from playground.figures.measure.server_watch import ServerWatch
from playground.figures.measure.summary import OutageLog, is_further, longest_of, peak_of, present_outage, summary
from playground.figures.record import Cost, Outage, ServiceFigures
from playground.figures.server_load import is_worth_showing, with_load, with_throughput
from playground.figures.startup import Startup
from playground.figures.tally import Tally
from playground.session.plugin.capacity import capacity_of
from playground.session.plugin.registry import system_of
from playground.session.spec import LoadSpec
from playground.session.workload import WorkloadSpec
from playground.status.backlog import Unread
from playground.status.slow_threshold import PAUSE, SILENCE
from playground.status.timeline import Leadership, Timeline
from playground.status.unavailability import Unavailability
from playground.status.values import Health

NO_LIMITS = LoadSpec()
READING = frozenset((*READS, "read", "exists", "stat", "ls", "poll"))
"""The operations that change nothing, as histories name them."""
ENDS = {"ok": End.OK, "refused": End.REFUSED, "fail": End.FAILED, "info": End.UNKNOWN}
"""How a request has ended, by its outcome in a history. As in Jepsen, "info" means that it may have happened."""


class Mark(NamedTuple):
    """A snapshot of a meter's counts, from which `ServiceMeter.cost` measures."""

    at: int
    ends: Counter[End]
    slow: int


class ServiceMeter:
    """Counts the requests of one service. Feed `observe` with its turns and its nodes' faults, as `watch` does.

    What it records depends on the observations alone, and reading it changes nothing. So the screen and a report have
    the same figures for the same run. It keeps no list of requests, so it can run for any time.

    The number and the total time of outages leave out the service's `Startup`. With `skips_start`, all figures do.
    If the cluster's `limits` have a capacity, it also measures the `load`.
    """

    def __init__(
        self, timeline: Timeline, workload: WorkloadSpec | None, skips_start: bool = False, limits: LoadSpec = NO_LIMITS
    ) -> None:
        self._system = system_of(timeline.spec.kind)
        self._timeline = timeline
        self._kind = timeline.kind
        self._reading = self._system.requests.reading
        self._clients = frozenset(timeline.servers.clients)
        self._workload_clients = workload.clients if workload else ()
        self._skips_start = skips_start
        self.slow_threshold = timeline.slow_threshold
        self.shard_noun = self._kind.shard_noun

        self.lengthy: dict[tuple[str, int], OpenRequest] = {}
        """The open requests that are not plain, by client and request number."""
        self.uncounted = 0
        """How many commands the figures leave out: no history records them, or their client stopped too soon."""
        self.has_written = False
        self.has_read = False
        self.stale_reads = 0
        self._stale = StaleReads()
        self._abandoned: dict[tuple[str, int], Record] = {}
        """The commands that count no longer, but may still be answered. Their outcomes decide which reads are stale."""

        self._limits = limits
        has_capacity = limits.capacity > 0
        self.load: LoadMeter | None = None
        if (has_capacity or self._system.has_own_queues) and (part := capacity_of(timeline.spec.kind)):
            self.load = LoadMeter(part.gauges(timeline.servers.world, timeline.servers.service), self.slow_threshold)

        # Without a capacity, the balancer's full queues still count as outages, which scripts may expect.
        self._servers = ServerWatch(timeline, self._on_new_diagnosis, self.load if has_capacity else None)
        self._startup = Startup(timeline, self._servers, self._is_ready, self._on_ready)
        self._measure_from(0)

    def _measure_from(self, since: int) -> None:
        """Reset all counts, so that the figures cover only the requests that begin from `since` on."""
        self.since = since
        self.open: dict[tuple[str, int], OpenRequest] = {}
        """The open plain requests, by client and request number, oldest first."""
        self.outages = Outages(self._servers.context, self._workload_clients, self._servers.down)
        self.client_outages: dict[str, Outages] = {}
        self.backlog = self._system.inspection.backlog(self._timeline)
        self._tally = Tally(self.slow_threshold)
        self._longest_plain_wait = 0
        self._first_asked_at: int | None = None

    # ------------------------------------------------------------ observing the run

    def watch(self, observer: Observer) -> Watch:
        """Return the subscription with which a world feeds this meter. The `observer` must call `observe`."""
        return Watch(observer, self._timeline.servers.service, after_faults=self.after_faults)

    def after_faults(self) -> None:
        """Diagnose the servers again, once all faults of a command have been carried out."""
        now = self._timeline.servers.world.now
        self._servers.after_faults(now)
        self._note_change(now)

    def observe(self, seen: Observation) -> Sequence[Request]:
        """Record one observation, and return the requests that have ended with it."""
        # This runs for every turn of the service, so the common path makes as few calls as it can.
        servers = self._servers
        if not servers.has_started and self._startup.ends_with(seen):
            servers.end_start(seen.at)
        if self.load is not None and seen.at >= self.load.next_sample:
            self.load.sample(seen.at)
        if type(seen) is not Turn:
            self._note_change(seen.at)
            servers.disturb(seen.at, is_fault=type(seen) is Injected)
            return self._abandon_if_stopped(seen)
        if seen.at >= servers.next_look:
            servers.look(seen.at)
        if seen.node not in self._clients:
            return ()

        servers.down.see_client(seen.at)
        if self.backlog is not None:
            self.backlog.observe(seen)

        # A request begins when the client is `Asked` from outside, or when it `Invoke`s one by itself.
        if type(seen.event) is Asked:
            self._begin(seen, seen.event.request_id, seen.event.command, is_asked=True)
        ended = []
        for effect in seen.effects:
            if type(effect) is Invoke:
                self._begin(seen, effect.request_id, effect.command, is_asked=False)
            elif type(effect) is Answer:
                request = self._take_answer(seen, effect)
                if request is not None:
                    ended.append(request)
        return ended

    def _note_change(self, now: int) -> None:
        if self.load is not None:
            self.load.note_change(now)

    def _is_ready(self, now: int) -> bool:
        """Return whether requests are served, consumers have caught up, and the servers are healthy."""
        if not self._tally.served_at:
            return False
        if self.backlog and any(wait.is_open for wait in self.backlog.waits(now)):
            return False
        return self._timeline.state().status.health is Health.OK

    def _on_ready(self, now: int) -> None:
        """With `skips_start`, begin afresh if the startup has left an outage in the figures."""
        if self._skips_start and self.outages.all(now):
            for key, request in self.open.items():
                self._abandoned[key] = request.command
            self._measure_from(now)

    def _on_new_diagnosis(self, before: Diagnosis, now: int) -> None:
        for outages in (self.outages, *self.client_outages.values()):
            outages.follow(before, now)

    # ------------------------------------------------------------ the life of a request

    def _begin(self, turn: Turn, number: int, command: Record, is_asked: bool) -> None:
        """Classify a client's new request, and note it as open."""
        client = turn.node
        key = (client, number)
        call = self._reading.call(command)
        if key in self.open or key in self.lengthy:
            return
        if call is None:  # No history records this command.
            if is_asked:
                self._note_change(turn.at)
                self.uncounted += 1
                self.lengthy[key] = OpenRequest(client, number, turn.at, command, Kind.UNCOUNTED)
            return

        operation = call[0]
        if operation in self._kind.background and not is_asked:  # The client does it by itself, and nobody waits.
            return
        if self._first_asked_at is None:
            self._first_asked_at = turn.at
        is_read = operation in READING
        self.has_written |= operation in WRITES
        self._stale.begin(key, *call)

        if operation in self._kind.blocking:
            self.lengthy[key] = OpenRequest(client, number, turn.at, command, Kind.BLOCKING)
            return
        if is_asked and self._needs_no_server(turn, number):
            self.lengthy[key] = OpenRequest(client, number, turn.at, command, Kind.LOCAL, is_read=is_read)
            return

        shards = self._kind.shards_of(self._timeline, client, number, command)
        request = OpenRequest(client, number, turn.at, command, shards=shards, is_read=is_read)
        self.open[key] = request
        if self.load is not None:
            self.load.begin(turn.at)
        if client not in self.client_outages:
            self.client_outages[client] = Outages(self._servers.context)
        self.outages.begin(request)
        self.client_outages[client].begin(request)

    def _needs_no_server(self, turn: Turn, number: int) -> bool:
        """Return whether the request succeeds on a client in the very turn in which it is asked."""
        if turn.node in self._timeline.servers:
            return False
        answers = (effect for effect in turn.effects if type(effect) is Answer)
        return any(answer.request_id == number and type(answer.result) is Ok for answer in answers)

    def _take_answer(self, turn: Turn, answer: Answer) -> Request | None:
        """End the request that was answered, and return it; None if it was not open."""
        key = (turn.node, answer.request_id)
        result = answer.result
        if key in self._abandoned:
            outcome, value = self._reading.outcome(self._abandoned.pop(key), result)
            self.stale_reads += self._stale.end(key, outcome, value)

        request = self.open.pop(key, None)
        if request is None:
            request = self.lengthy.pop(key, None)
        if request is None:
            return None

        if request.kind is Kind.UNCOUNTED:
            outcome = {Failed: "fail", Unknown: "info"}.get(type(result), "ok")
        else:
            outcome, value = self._reading.outcome(request.command, result)
            self.stale_reads += self._stale.end(key, outcome, value)
            self.has_read |= request.is_read and outcome == "ok"

        error = result.reason if type(result) is Failed or type(result) is Unknown else ""
        if outcome == "fail" and self._kind.is_served(outcome, error):  # A proper no, such as "no such key".
            return self._end(request, turn.at, End.REFUSED)
        return self._end(request, turn.at, ENDS[outcome], error)

    def _abandon_if_stopped(self, seen: Observation) -> Sequence[Request]:
        """If the observation stops a node, end and return its open requests."""
        match seen:
            case Injected(at, Pause(node)):
                return self._abandon(node, at, may_resume=True)
            case Injected(at, Kill(node) | PowerLoss(node) | Restart(node)) | Crashed(at, node):
                return self._abandon(node, at, may_resume=False)
            case Injected(at, StopService(node, service)) if service == self._timeline.servers.service:
                return self._abandon(node, at, may_resume=False)
        return ()

    def _abandon(self, client: str, at: int, may_resume: bool) -> list[Request]:
        """End the requests of a client that has stopped waiting. The service is not to blame for the time after it."""
        ended = []
        for requests in (self.open, self.lengthy):
            for key in _keys_of(client, requests):
                request = requests.pop(key)
                if request.kind is not Kind.UNCOUNTED:
                    self._abandoned[key] = request.command
                    ended.append(self._end(request, at, End.WAITING))

        if not may_resume:  # Its answers will never come, so its writes may or may not have happened.
            for key in _keys_of(client, self._abandoned):
                del self._abandoned[key]
                self._stale.end(key, "info")

        counted = [request for request in ended if self.counts(request)]
        self.uncounted += len(ended) - len(counted)
        return counted

    def _end(self, opened: OpenRequest, at: int, end: End, error: str = "") -> Request:
        """Record the end of a request in the outages and in the tally."""
        ended_outage = 0
        if opened.kind is Kind.PLAIN:
            is_served = end in (End.OK, End.REFUSED)
            if is_served and any(map(self._servers.context.is_down, opened.parts)):
                self._servers.look(at)  # The servers have probably recovered since they were last diagnosed.
            if is_served and self.load is not None:
                self.load.serve(at - opened.began)
            ended_outage = self.outages.end(opened, at, end)
            self.client_outages[opened.client].end(opened, at, end)
            self._longest_plain_wait = max(self._longest_plain_wait, at - opened.began)

        request = Request(
            client=opened.client,
            began=opened.began,
            ended=at,
            end=end,
            kind=opened.kind,
            error=error,
            ended_outage=ended_outage,
            shards=opened.shards,
            is_read=opened.is_read,
        )
        if self.counts(request):
            self._tally.add(request)
        return request

    def is_request(self, command: Record) -> bool:
        """Return whether histories record such a command. The others manage the service, as by creating a topic."""
        return self._reading.call(command) is not None

    def counts(self, request: Request) -> bool:
        """Return whether the figures include this request. An unanswered one is included only once it is slow."""
        if request.end is End.WAITING:
            return request.kind is Kind.PLAIN and request.took >= self.slow_threshold
        return request.kind is not Kind.UNCOUNTED

    # ------------------------------------------------------------ live readings

    @property
    def title(self) -> str:
        """The service's name in sentences: "Raft", "the ring", or the name that the user gave it."""
        spec = self._timeline.spec
        has_default_name = spec.name == self._system.name
        if has_default_name and (title := self._kind.title_with(spec.settings)):
            return title
        return str(spec.name)

    @property
    def has_started(self) -> bool:
        """Whether the service has become ready, or was disturbed before that."""
        return self._servers.has_started

    @property
    def ends(self) -> Counter[End]:
        """The number of requests by how they ended. `WAITING` ones were slow when their clients stopped."""
        return self._tally.ends

    @property
    def troubled(self) -> int:
        """How many requests have ended late, or without a proper answer."""
        ends = self._tally.ends
        return self._tally.slow + ends[End.FAILED] + ends[End.UNKNOWN] + ends[End.WAITING]

    @property
    def unavailabilities(self) -> tuple[Unavailability, ...]:
        """The work that the servers could not do when they were last diagnosed."""
        return self._servers.context.diagnoses.latest.unavailabilities

    @property
    def later_leaders(self) -> list[Leadership]:
        """The leaders after the first. Where each shard has its own leader, clients do not notice the service's."""
        return [] if self._kind.has_shards else self._timeline.elected[1:]

    def overdue(self, now: int) -> list[Request]:
        """Return the open requests that are slow, as if they ended now."""
        waiting = (
            Request(request.client, request.began, now, End.WAITING, shards=request.shards, is_read=request.is_read)
            for request in self.open.values()
        )
        return list(filter(self.counts, waiting))

    def longest_plain_wait(self, now: int) -> int:
        """Return the longest time that a plain request took, or has taken so far."""
        open_waits = (now - request.began for request in self.open.values())
        return max([self._longest_plain_wait, *open_waits])

    def rate(self, now: int) -> int:
        """Return how many requests were served in the last second."""
        return sum(at > now - SECOND for at in self._tally.served_at)

    def percentiles(self, now: int, *percents: float) -> list[Percentile] | None:
        """Return these percentiles of the latency so far; None if no request has a latency."""
        open_waits = (request.took for request in self.overdue(now))
        return self._tally.latencies.percentiles(percents, open_waits)

    def load_log(self, now: int) -> LoadLog | None:
        """Return the load so far; None if the servers have no limit, or nobody has asked."""
        return self.load.log(now) if self.load else None

    def behind_by(self, now: int) -> int:
        """Return how long the oldest unread record has waited; 0 unless that is longer than a healthy group takes."""
        if not self.backlog:
            return 0
        too_long = PAUSE * self.slow_threshold
        waits = self.backlog.waits(now)
        return max((wait.length for wait in waits if wait.is_open and wait.length >= too_long), default=0)

    def held_back(self, now: int) -> list[Unread]:
        """Return each consumer group's longest wait for a record that was acknowledged, but not readable."""
        return list(longest_held_back(self.backlog, now).values())

    # ------------------------------------------------------------ outages

    def present_outage(self, now: int) -> Outage | None:
        """Return what is down now, and since when all of it has been; None if nothing is, or nobody asks any more."""
        recent = self.outages.all(now, now - SILENCE)
        return present_outage(recent, len(self.outages.sent))

    def shards_down(self, now: int) -> frozenset[str]:
        """Return the shards whose outages go on, by the rule of a report's timeline."""
        # Imported late, so that the screen starts without these modules.
        from playground.figures.explain.periods import lasting_shards

        return lasting_shards(self.final_log(now, since=now - SILENCE))

    def log(self, now: int, since: int = 0) -> OutageLog:
        """Return the outages of the service and of single clients that last beyond the instant `since`."""
        outages, unasked = self.outages.measured(now, since)

        clients = sorted(self.client_outages)
        of_clients = {}
        for client in clients:
            if unshared := self.client_outages[client].not_shared_with(self.outages, client, now, since):
                of_clients[client] = unshared
        workload_clients = [client for client in clients if client in self._workload_clients]

        return OutageLog(
            until=now,
            outages=outages,
            unasked=unasked,
            of_clients=of_clients,
            clients=workload_clients if workload_clients else clients,
            sent=self.outages.sent,
            context=self._servers.context,
            shard_noun=self.shard_noun,
            ready_at=self._startup.ready_at,
            forgotten=self.outages.forgotten,
            failures=tuple(self._tally.failures.all),
            last_failed=self._tally.last_failed,
        )

    def final_log(self, now: int, since: int = 0) -> OutageLog:
        """Return the `log` for a report, checked against a fresh diagnosis of the servers.

        A script often ends just as a leader is elected, before the next routine diagnosis has seen the recovery.
        """
        log = self.log(now, since)
        if not any(interval.is_open for interval in log.unasked):
            return log

        diagnosis = diagnose(self._timeline.state())
        unasked = []
        for interval in log.unasked:
            is_still_down = diagnosis.of_servers(*interval.part)
            unasked.append(interval if is_still_down else replace(interval, is_open=False))
        return log._replace(unasked=unasked)

    def further_unavailabilities(self, log: OutageLog) -> list[Unavailability]:
        """Return the work that the servers could not do, where the outages in the `log` do not already show it."""
        present, _ = self._servers.unavailabilities.present(log.until)
        unavailabilities = (*present, *self._servers.unavailabilities.ended)
        return [unavailability for unavailability in unavailabilities if is_further(unavailability, log)]

    # ------------------------------------------------------------ summing up

    def mark(self, now: int) -> Mark:
        """Take a snapshot of the counts, for a later call of `cost`."""
        return Mark(now, self._tally.ends.copy(), self._tally.slow)

    def cost(self, mark: Mark, now: int) -> Cost:
        """Sum up the harm to clients since the `mark`. Without latencies and causes, it is cheap enough for a frame."""
        log = self.log(now, mark.at)
        return Cost(
            since=mark.at,
            figures=self._figures_since(mark, log),
            wholly_down=sum(len(period) for period in log.wholly_down(mark.at, now)),
            extent=peak_of(within(log.outages, mark.at, now), log),
            still_waiting=len(self.overdue(now)),
            behind_by=self.behind_by(now),
        )

    def figures(self, now: int) -> ServiceFigures:
        """Sum up the whole run so far. Lost writes, stale reads and recovery are for the run to add.

        A figure that may still grow, because its outage or wait is not over, is named in the field `at_least`.
        """
        log = self.final_log(now)
        figures = self._figures_since(Mark(at=0, ends=Counter(), slow=0), log)
        figures = self._with_outages(figures, log)
        figures = self._with_latencies(figures, now)
        figures = self._with_longest_wait(figures, now)
        figures = with_consumer_lag(figures, self.backlog, now)
        figures = with_throughput(figures, self._first_asked_at, now)
        figures = with_load(figures, self.load_log(now), self._limits)

        stayed_down, stayed_down_for = self._servers.unavailabilities.present(now)
        figures = replace(
            figures,
            title=self.title,
            error=self._tally.most_common_error,
            stayed_down=stayed_down,
            stayed_down_for=stayed_down_for,
            came_back=tuple(self._servers.unavailabilities.ended),
        )
        return explained(figures, log)

    def recent_figures(self, log: OutageLog) -> ServiceFigures:
        """Return those `figures` that the steps of a timeline read, for a `log` that lacks the earlier outages."""
        figures = self._figures_since(self.mark(log.until), log)
        figures = with_consumer_lag(figures, self.backlog, log.until)
        further = tuple(self.further_unavailabilities(log))
        shows_load = is_worth_showing(self.load_log(log.until), self._limits)
        return replace(figures, title=self.title, further_stoppages=further, shows_load=shows_load)

    def _figures_since(self, mark: Mark, log: OutageLog) -> ServiceFigures:
        """Count the outages since the `mark`, and the requests that have ended since then."""
        now = log.until
        if mark.at < self.since:  # The counts were reset after the startup, so the mark's are void.
            mark = Mark(mark.at, Counter(), 0)
        ends = self._tally.ends - mark.ends
        ends[End.WAITING] += len(self.overdue(now))
        figures = summary(log, mark.at, now, ends, self._tally.slow - mark.slow)
        return replace(figures, unread_for=longest_unread(self.backlog, mark.at, now))

    def _with_outages(self, figures: ServiceFigures, log: OutageLog) -> ServiceFigures:
        """Add the longest full outage, and each client's longest outage."""
        now = log.until
        longest_full = self.outages.full.longest(now)
        of_clients = {}
        for client, outages in sorted(self.client_outages.items()):
            of_clients[client] = longest_of(outages.all(now), log)

        at_least = list(figures.at_least)
        if figures.outage and figures.outage.is_open:
            at_least.append("longest_outage")
        if any(outage.is_open for outage in log.outages):
            at_least.append("total_outage")
        if longest_full and longest_full == len(self.outages.full.unfinished(now)):
            at_least.append("longest_full_outage")

        return replace(
            figures,
            longest_full_outage=longest_full if figures.requests else None,
            client_outages=of_clients,
            at_least=tuple(at_least),
        )

    def _with_latencies(self, figures: ServiceFigures, now: int) -> ServiceFigures:
        """Add the share of requests that were served in time, the median latency and the 99th percentile."""
        figures = replace(figures, served_in_time=self._tally.percent_in_time(self.overdue(now)))
        percentiles = self.percentiles(now, 50, 99)
        if not percentiles:
            return figures

        p50, p99 = percentiles
        at_least = list(figures.at_least)
        if p50.is_lower_bound:
            at_least.append("latency_p50")
        if p99.is_lower_bound:
            at_least.append("latency_p99")
        return replace(figures, latency_p50=p50.value, latency_p99=p99.value, at_least=tuple(at_least))

    def _with_longest_wait(self, figures: ServiceFigures, now: int) -> ServiceFigures:
        """Add the longest time for which any client has waited. `figures` must have the `client_outages`."""
        open_requests = (*self.open.values(), *self.lengthy.values())
        open_waits = [now - request.began for request in open_requests if request.kind is not Kind.UNCOUNTED]
        longest = self._tally.longest_wait

        # A client that retries has many short requests in one long wait, so its outages count as waits too.
        for outage in figures.client_outages.values():
            if outage:
                longest = max(longest, outage.length)
                if outage.is_open:
                    open_waits.append(outage.length)

        if open_waits and max(open_waits) >= longest:
            return replace(figures, longest_wait=max(open_waits), at_least=(*figures.at_least, "longest_wait"))
        if open_waits or figures.requests:
            return replace(figures, longest_wait=longest)
        return figures


def explained(figures: ServiceFigures, log: OutageLog) -> ServiceFigures:
    """Add the causes of the outages to the figures of a whole run."""
    # Imported late, so that the screen starts without these modules.
    from playground.figures.explain.periods import gravest_periods
    from playground.figures.released_fields import with_released_fields

    unavailabilities = (*figures.stayed_down, *figures.came_back)
    further = tuple(unavailability for unavailability in unavailabilities if is_further(unavailability, log))
    figures = replace(figures, periods=gravest_periods(log), further_stoppages=further)
    return with_released_fields(figures, log)


def _keys_of(client: str, requests: Mapping[tuple[str, int], object]) -> list[tuple[str, int]]:
    """Return the keys of one client's requests, as a list, so that the caller can delete them."""
    return [(owner, number) for owner, number in requests if owner == client]
