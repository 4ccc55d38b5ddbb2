"""Measures one service by what its clients get.

A request that is open at the last step, or when its client is killed or paused, counts as waiting if it is slow by
then. Otherwise it is left out.
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Sequence
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import Answer, Asked, Failed, Invoke, Ok, Record, Unknown
from algorithms.units import SECOND
from nodes.faults import Kill, LinkFault, Pause, PowerLoss, Restart, StopService
from nodes.observation import Crashed, Injected, Observation, Observer, Turn, Watch
from playground.checks.stale_reads import READS, WRITES, StaleReads
from playground.figures.measure.diagnosis import Diagnosis, diagnose
from playground.figures.measure.history import Spans
from playground.figures.measure.intervals import within
from playground.figures.measure.latencies import Latencies, Percentile
from playground.figures.measure.outages import Outages
from playground.figures.measure.requests import DEADLINE, End, Kind, OpenRequest, Request
from playground.figures.measure.server_watch import ServerWatch
from playground.figures.measure.summary import OutageLog, is_further, longest_of, peak_of, present_outage, summary
from playground.figures.record import Cost, GroupFigures, Outage, ServiceFigures
from playground.session.plugin.registry import system_of
from playground.session.workload import WorkloadSpec
from playground.status.backlog import LONG_UNREAD, Unread, time_behind
from playground.status.patience import PAUSE, SILENCE
from playground.status.stoppage import Stoppage
from playground.status.timeline import Leadership, Timeline
from playground.status.values import Health

START_LOOK = 10_000
"""The least time between two looks at whether the service is ready (us)."""
READING = frozenset((*READS, "read", "exists", "stat", "ls", "poll"))
"""The operations of histories that change nothing."""
MOST_ERRORS = 100
"""How many different reasons of failures are counted. Some name a key, so there may be any number."""
ENDS = {"ok": End.OK, "refused": End.REFUSED, "fail": End.FAILED, "info": End.UNKNOWN}


class Mark(NamedTuple):
    """What a meter had counted at one instant (us)."""

    at: int
    ends: Counter[End]
    slow: int


class ServiceMeter:
    """Counts the requests of one service. Give `observe` its turns and what happens to nodes, as `watch` does.

    What it records depends on the observations alone, and reading it changes nothing. So the screen and a report have
    the same figures for the same run. It keeps no list of requests, so it can run for any time.

    The number and the total time of outages leave out the wait until the service is first ready. With `skips_start`,
    all figures do. A fault or a command before that ends the start, so that nothing hides what it does.
    """

    def __init__(self, timeline: Timeline, workload: WorkloadSpec | None, skips_start: bool = False) -> None:
        self._system = system_of(timeline.spec.kind)
        self._timeline = timeline
        self._kind = timeline.kind
        self._reading = self._system.requests.reading
        self._regulars = workload.clients if workload else ()
        self._skips_start = skips_start
        self._clients = frozenset(timeline.servers.clients)
        self._next_start_look = 0
        self._faulty_links: dict[tuple[str, str], None] = {}
        """The ends of those that have got a fault during the start."""
        self._ready_at = 0
        """When an undisturbed start has ended."""
        self.patience = timeline.patience
        self.shard_noun = self._kind.shard_noun
        self.lengthy: dict[tuple[str, int], OpenRequest] = {}
        """The requests under way that are not plain, by client and number."""
        self.uncounted = 0
        """How many commands the figures leave out: no history records them, or their client stopped too soon."""
        self.stale_reads = 0
        self.has_written = False
        self.has_read = False
        self._stale = StaleReads()
        self._paused: dict[tuple[str, int], Record] = {}
        """The commands of paused clients. They count no longer, but their outcomes decide which reads are stale."""
        self._servers = ServerWatch(timeline, self._follow_servers)
        self._measure_from(0)

    def _measure_from(self, since: int) -> None:
        self.since = since
        """The figures cover the requests that began from then on."""
        self.open: dict[tuple[str, int], OpenRequest] = {}
        """The plain requests that are under way, by client and number, oldest first."""
        self.outages = Outages(self._servers.witness, self._regulars, self._servers.down)
        self.client_outages: dict[str, Outages] = {}
        self.backlog = self._system.inspection.backlog(self._timeline)
        self.ends: Counter[End] = Counter()
        """Of the requests that count. `WAITING` ones were overdue when their clients stopped."""
        self._slow = 0
        self._in_time = 0
        self._too_late = 0
        self._longest_plain_wait = 0
        self._longest_wait = 0
        self._latencies = Latencies()
        self._errors: Counter[str] = Counter()
        self._failures = Spans(self.patience)
        self._last_failed = 0
        self._served_at: deque[int] = deque()
        """The ends of the served requests, for the last second."""

    # ------------------------------------------------------------ observing

    def watch(self, observer: Observer) -> Watch:
        """What a world needs in order to feed this meter. The `observer` must call `observe`."""
        return Watch(observer, self._timeline.servers.service, after_faults=self.after_faults)

    def after_faults(self) -> None:
        """All faults of a command have been carried out."""
        self._servers.after_faults(self._timeline.servers.world.now)

    @property
    def has_started(self) -> bool:
        """Whether the service has become ready, or was disturbed before that."""
        return self._servers.has_started

    def observe(self, seen: Observation) -> Sequence[Request]:
        """Returns the requests that have ended with this observation."""
        servers = self._servers
        if not servers.has_started and self._ends_start(seen):
            servers.end_start(seen.at)
        if type(seen) is not Turn:
            servers.disturb(seen.at, is_fault=type(seen) is Injected)
            return self._disturb(seen)
        if seen.at >= servers.next_look:
            servers.look(seen.at)
        if seen.node not in self._clients:
            return ()
        servers.down.see_client(seen.at)
        if self.backlog is not None:
            self.backlog.observe(seen)
        if type(seen.event) is Asked:
            self._begin(seen, seen.event.request_id, seen.event.command, is_asked=True)
        ended = []
        for effect in seen.effects:
            if type(effect) is Invoke:
                self._begin(seen, effect.request_id, effect.command, is_asked=False)
            elif type(effect) is Answer and (request := self._take_answer(seen, effect)):
                ended.append(request)
        return ended

    def _ends_start(self, seen: Observation) -> bool:
        """A fault of a link disturbs the start only once it has touched a packet."""
        if type(seen) is Injected:
            if not isinstance(seen.fault, LinkFault):
                return True
            ends = seen.fault.source, seen.fault.target
            self._faulty_links[ends] = None
            return self._timeline.servers.world.network.link(*ends).has_touched_packets  # This one may heal it.
        if type(seen) is not Turn:
            return False
        is_client = seen.node in self._clients
        if is_client and type(seen.event) is Asked:
            return True
        if is_client and seen.at >= self._next_start_look:
            self._next_start_look = seen.at + START_LOOK
            if self._is_ready(seen.at):
                self._leave_out_start(seen.at)
                return True
        return seen.at >= self._servers.next_look and self._are_packets_touched()

    def _are_packets_touched(self) -> bool:
        network = self._timeline.servers.world.network
        return any(network.link(*ends).has_touched_packets for ends in self._faulty_links)

    def _leave_out_start(self, now: int) -> None:
        if self._are_packets_touched():
            return
        self._ready_at = now
        if self._skips_start and self.outages.all(now):
            self._paused |= {key: request.command for key, request in self.open.items()}
            self._measure_from(now)

    def _is_ready(self, now: int) -> bool:
        """Whether requests are served, consumers have caught up, and the servers lack nothing."""
        if not self._served_at or (self.backlog and any(wait.is_open for wait in self.backlog.waits(now))):
            return False
        return self._timeline.state().status.health is Health.OK

    def _follow_servers(self, before: Diagnosis, now: int) -> None:
        for outages in (self.outages, *self.client_outages.values()):
            outages.follow(before, now)

    def _begin(self, turn: Turn, number: int, command: Record, is_asked: bool) -> None:
        client = turn.node
        call = self._reading.call(command)
        if (client, number) in self.open or (client, number) in self.lengthy:
            return
        if call is None:  # No history records this command.
            if is_asked:
                self.uncounted += 1
                self.lengthy[client, number] = OpenRequest(client, number, turn.at, command, Kind.UNCOUNTED)
            return
        operation = call[0]
        if operation in self._kind.background and not is_asked:  # The client does it by itself, and nobody waits.
            return
        self.has_written |= operation in WRITES
        self._stale.begin((client, number), *call)
        if operation in self._kind.blocking:
            self.lengthy[client, number] = OpenRequest(client, number, turn.at, command, Kind.BLOCKING)
            return
        if is_asked and self._needs_no_server(turn, number):
            self.lengthy[client, number] = OpenRequest(
                client, number, turn.at, command, Kind.LOCAL, is_read=operation in READING
            )
            return
        shards = self._kind.shards_of(self._timeline, client, number, command)
        request = OpenRequest(client, number, turn.at, command, shards=shards, is_read=operation in READING)
        self.open[client, number] = request
        if client not in self.client_outages:
            self.client_outages[client] = Outages(self._servers.witness)
        self.outages.begin(request)
        self.client_outages[client].begin(request)

    def _needs_no_server(self, turn: Turn, number: int) -> bool:
        """Whether the request succeeds on a client in the very turn in which it is asked."""
        if turn.node in self._timeline.servers:
            return False
        answers = (effect for effect in turn.effects if type(effect) is Answer)
        return any(answer.request_id == number and type(answer.result) is Ok for answer in answers)

    def _take_answer(self, turn: Turn, answer: Answer) -> Request | None:
        key = (turn.node, answer.request_id)
        result = answer.result
        if key in self._paused:
            self.stale_reads += self._stale.end(key, *self._reading.outcome(self._paused.pop(key), result))
        if (request := self.open.pop(key, None) or self.lengthy.pop(key, None)) is None:
            return None
        error = result.reason if type(result) is Failed or type(result) is Unknown else ""
        if request.kind is Kind.UNCOUNTED:
            outcome = {Failed: "fail", Unknown: "info"}.get(type(result), "ok")
        else:
            outcome, value = self._reading.outcome(request.command, result)
            self.stale_reads += self._stale.end(key, outcome, value)
            self.has_read |= request.is_read and outcome == "ok"
        if outcome == "fail" and self._kind.is_served(outcome, error):
            return self._end(request, turn.at, End.REFUSED)
        return self._end(request, turn.at, ENDS[outcome], error)

    def _disturb(self, seen: Observation) -> Sequence[Request]:
        match seen:
            case Injected(at, Pause(node)):
                return self._abandon(node, at, may_go_on=True)
            case Injected(at, Kill(node) | PowerLoss(node) | Restart(node)) | Crashed(at, node):
                return self._abandon(node, at, may_go_on=False)
            case Injected(at, StopService(node, service)) if service == self._timeline.servers.service:
                return self._abandon(node, at, may_go_on=False)
        return ()

    def _abandon(self, client: str, at: int, may_go_on: bool) -> list[Request]:
        """End the requests of a client that has stopped waiting. The service is not to blame for the time after it."""
        ended = []
        for requests in (self.open, self.lengthy):
            for key in [key for key in requests if key[0] == client]:
                request = requests.pop(key)
                if request.kind is not Kind.UNCOUNTED:
                    self._paused[key] = request.command
                    ended.append(self._end(request, at, End.WAITING))
        if not may_go_on:  # Its answers will never come, so its writes may or may not have happened.
            for key in [key for key in self._paused if key[0] == client]:
                del self._paused[key]
                self._stale.end(key, "info")
        counted = list(filter(self.counts, ended))
        self.uncounted += len(ended) - len(counted)
        return counted

    def _end(self, opened: OpenRequest, at: int, end: End, error: str = "") -> Request:
        outage = 0
        if opened.kind is Kind.PLAIN:
            if end in (End.OK, End.REFUSED) and any(map(self._servers.witness.is_down, opened.parts)):
                self._servers.look(at)  # They have probably recovered since the last look.
            outage = self.outages.end(opened, at, end)
            self.client_outages[opened.client].end(opened, at, end)
            self._longest_plain_wait = max(self._longest_plain_wait, at - opened.began)
        request = Request(
            client=opened.client,
            began=opened.began,
            ended=at,
            end=end,
            kind=opened.kind,
            error=error,
            ended_outage=outage,
            shards=opened.shards,
            is_read=opened.is_read,
        )
        if self.counts(request):
            self._count(request)
        return request

    def is_request(self, command: Record) -> bool:
        """Whether histories record such a command. The others manage the service, as by creating a topic."""
        return self._reading.call(command) is not None

    def counts(self, request: Request) -> bool:
        """Whether it is one of the figures' requests. An open one is too young to tell until it is slow."""
        if request.end is End.WAITING:
            return request.kind is Kind.PLAIN and request.took >= self.patience
        return request.kind is not Kind.UNCOUNTED

    def _count(self, request: Request) -> None:
        self.ends[request.end] += 1
        self._longest_wait = max(self._longest_wait, request.took)
        is_in_time = request.meets(DEADLINE)
        self._in_time += is_in_time is True
        self._too_late += is_in_time is False
        if request.has_latency(self.patience):
            self._latencies.add(request.took, request.is_served)
        if request.end in (End.FAILED, End.UNKNOWN):
            self._failures.add(request.began, request.ended)
            self._last_failed = max(self._last_failed, request.began)
        if request.is_served:
            self._slow += request.is_troubled(self.patience)
            self._served_at.append(request.ended)
            while self._served_at[0] <= request.ended - SECOND:
                self._served_at.popleft()
        elif request.error in self._errors or (request.error and len(self._errors) < MOST_ERRORS):
            self._errors[request.error] += 1

    # ------------------------------------------------------------ reading

    def overdue(self, now: int) -> list[Request]:
        """The open requests that count as waiting."""
        waiting = (
            Request(each.client, each.began, now, End.WAITING, shards=each.shards, is_read=each.is_read)
            for each in self.open.values()
        )
        return list(filter(self.counts, waiting))

    def longest_plain_wait(self, now: int) -> int:
        """The longest time that a plain request took, or has taken so far."""
        return max([self._longest_plain_wait, *(now - request.began for request in self.open.values())])

    def rate(self, now: int) -> int:
        """How many requests were served in the last second."""
        return sum(at > now - SECOND for at in self._served_at)

    def percentiles(self, now: int, *percents: float) -> list[Percentile] | None:
        """Of the latency so far; None if no request has one."""
        return self._latencies.percentiles(percents, (request.took for request in self.overdue(now)))

    @property
    def troubled(self) -> int:
        """How many requests have ended late, or without a proper answer."""
        return self._slow + self.ends[End.FAILED] + self.ends[End.UNKNOWN] + self.ends[End.WAITING]

    @property
    def stoppages(self) -> tuple[Stoppage, ...]:
        """What the servers could not do at the last look."""
        return self._servers.witness.diagnoses.latest.stoppages

    def behind_by(self, now: int) -> int:
        """How long the oldest unread record has waited, if that is longer than a healthy group takes."""
        unread = self.backlog.waits(now) if self.backlog else ()
        return max((wait.length for wait in unread if wait.is_open and wait.length >= PAUSE * self.patience), default=0)

    def mark(self, now: int) -> Mark:
        """The counts at this instant, for `cost`."""
        return Mark(now, self.ends.copy(), self._slow)

    def log(self, now: int, since: int = 0) -> OutageLog:
        """The intervals that reach beyond the instant `since`."""
        outages, unasked = self.outages.measured(now, since)
        of_clients = sorted(self.client_outages.items())
        apart = {client: own.not_shared_with(self.outages, client, now, since) for client, own in of_clients}
        return OutageLog(
            until=now,
            outages=outages,
            unasked=unasked,
            of_clients={client: own for client, own in apart.items() if own},
            clients=[client for client in apart if client in self._regulars] or list(apart),
            sent=self.outages.sent,
            witness=self._servers.witness,
            shard_noun=self.shard_noun,
            ready_at=self._ready_at,
            forgotten=self.outages.forgotten,
            failures=tuple(self._failures.all),
            last_failed=self._last_failed,
        )

    def final_log(self, now: int) -> OutageLog:
        """The `log` for a report. A script often ends as a leader is elected, before the next look at the servers."""
        log = self.log(now)
        if not any(each.is_open for each in log.unasked):
            return log
        present = diagnose(self._timeline.state())
        unasked = [each if present.of_servers(*each.part) else replace(each, is_open=False) for each in log.unasked]
        return log._replace(unasked=unasked)

    def present_outage(self, now: int) -> Outage | None:
        """What is down now, and since when all of that has been. None if nothing is, or if nobody asks any more."""
        return present_outage(self.outages.all(now, now - SILENCE), len(self.outages.sent))

    def cost(self, mark: Mark, now: int) -> Cost:
        """What the clients have paid since the mark. Without latencies and causes, it is cheap enough for a frame."""
        log = self.log(now, mark.at)
        return Cost(
            since=mark.at,
            figures=self._figures_since(mark, log),
            wholly_down=sum(map(len, log.wholly_down(mark.at, now))),
            extent=peak_of(within(log.outages, mark.at, now), log),
            still_waiting=len(self.overdue(now)),
            behind_by=self.behind_by(now),
        )

    @property
    def title(self) -> str:
        """What sentences call the service: "Raft", "the ring", or the name that the user gave it."""
        spec = self._timeline.spec
        title = self._kind.title_with(spec.settings) if spec.name == self._system.name else ""
        return title or str(spec.name)

    def _figures_since(self, mark: Mark, log: OutageLog) -> ServiceFigures:
        """A request belongs to the time in which it has ended."""
        now = log.until
        if mark.at < self.since:  # The start has been left out since then.
            mark = Mark(mark.at, Counter(), 0)
        ends = self.ends - mark.ends
        ends[End.WAITING] += len(self.overdue(now))
        figures = summary(log, mark.at, now, ends, self._slow - mark.slow)
        return replace(figures, unread_for=self._unread_for(mark.at, now))

    @property
    def later_leaders(self) -> list[Leadership]:
        """The leaders after the first. Where each shard has its own leader, clients do not notice the service's."""
        return [] if self._kind.has_shards else self._timeline.elected[1:]

    def _unread_for(self, since: int, now: int) -> int | None:
        if self.backlog is None or not self.backlog.peak_lags:
            return None
        return max([0, *(wait.until - max(wait.since, since) for wait in self.backlog.waits(now))])

    def figures(self, now: int) -> ServiceFigures:
        """What the clients have got until now. Lost writes, stale reads and recovery are for the run to add."""
        log = self.final_log(now)
        counts = self._figures_since(Mark(at=0, ends=Counter(), slow=0), log)
        outages = self.outages
        overdue = self.overdue(now)
        p50, p99 = self.percentiles(now, 50, 99) or (None, None)
        full = outages.full.longest(now)
        of_clients = {client: longest_of(own.all(now), log) for client, own in sorted(self.client_outages.items())}
        # A client that retries has many short requests in one long wait, so its outages count as waits too.
        under_way = (*self.open.values(), *self.lengthy.values())
        waits = [now - request.began for request in under_way if request.kind is not Kind.UNCOUNTED]
        waits += [own.length for own in of_clients.values() if own and own.is_open]
        longest_ended = max([self._longest_wait, *(own.length for own in of_clients.values() if own)])
        unread = self.backlog.waits(now) if self.backlog else []
        groups = self._groups(unread, now)
        held_back = [group.held_back for group in groups.values() if group.held_back]
        stayed_down, stayed_down_for = self._servers.stoppages.present(now)
        decided = self._in_time + self._too_late + sum(one.meets(DEADLINE) is False for one in overdue)
        figures = replace(
            counts,
            latency_p50=p50.value if p50 else None,
            latency_p99=p99.value if p99 else None,
            error=max(self._errors, key=self._errors.__getitem__, default=""),
            longest_wait=max([longest_ended, *waits]) if counts.requests or waits else None,
            longest_full_outage=full if counts.requests else None,
            client_outages=of_clients,
            peak_lag=max((group.peak_lag for group in groups.values()), default=None),
            groups=groups,
            served_in_time=100 * self._in_time / decided if decided else None,
            title=self.title,
            held_back_for=max((wait.length for wait in held_back), default=0) if groups else None,
            stayed_down=stayed_down,
            stayed_down_for=stayed_down_for,
            came_back=tuple(self._servers.stoppages.ended),
        )
        is_lower_bound = {
            "longest_outage": counts.outage and counts.outage.is_open,
            "total_outage": any(one.is_open for one in log.outages),
            "longest_full_outage": full and full == len(outages.full.unfinished(now)),
            "latency_p50": p50 and p50.is_lower_bound,
            "latency_p99": p99 and p99.is_lower_bound,
            "longest_wait": waits and max(waits) >= longest_ended,
            "held_back_for": any(wait.is_open for wait in held_back),
            "unread_for": any(
                wait.is_open and (wait == figures.unread or wait.length >= LONG_UNREAD) for wait in unread
            ),
        }
        figures = replace(figures, at_least=tuple(name for name, is_so in is_lower_bound.items() if is_so))
        return explained(figures, log)

    def further_stoppages(self, log: OutageLog) -> list[Stoppage]:
        """What the servers could not do, as far as the log's intervals cannot show it."""
        present, _ = self._servers.stoppages.present(log.until)
        return [each for each in (*present, *self._servers.stoppages.ended) if is_further(each, log)]

    def held_back(self, now: int) -> list[Unread]:
        """For each group: the longest time in which an acknowledged record was not readable for it."""
        waits = self.backlog.held_back(now) if self.backlog and hasattr(self.backlog, "held_back") else []
        return list({wait.group: wait for wait in sorted(waits, key=lambda wait: wait.length)}.values())

    def _groups(self, unread: Sequence[Unread], now: int) -> dict[str, GroupFigures]:
        if self.backlog is None:
            return {}
        longest = {wait.group: wait for wait in sorted(unread, key=lambda wait: wait.length)}
        behind = {group: time_behind(wait, unread) for group, wait in longest.items()}
        peaks = self.backlog.peak_lags.items()
        held = {wait.group: wait for wait in self.held_back(now)}
        return {
            group: GroupFigures(lag, longest.get(group), behind.get(group), held.get(group)) for group, lag in peaks
        }


def explained(figures: ServiceFigures, log: OutageLog) -> ServiceFigures:
    """The figures of a whole run with their causes."""
    # The screen starts without these modules.
    from playground.figures.explain.periods import gravest_periods
    from playground.figures.released_fields import with_released_fields

    further = tuple(each for each in (*figures.stayed_down, *figures.came_back) if is_further(each, log))
    return with_released_fields(replace(figures, periods=gravest_periods(log), further_stoppages=further), log)
