"""Measures one service as its clients see it: how many requests it served, how fast, and when it was down.

`ServiceMeter.observe` finds the start and end of each request in the clients' *turns* (a turn is one event that a node
handles, with its effects). A `Tally` counts the requests, and `Outages` finds the periods without service. Meanwhile a
`ServerWatch` *diagnoses* the servers: it infers from their state which work they cannot do. `ServiceMeter.figures`
combines the results into the *figures* (metrics) of a report, and the dashboard reads live values from the same meter.

A *plain* request is one that a healthy service completes promptly, unlike a wait for a lock (see `requests.Kind`). It
is *slow* once it has taken `slow_threshold`. A plain request that is still pending when the figures are read, or when
its client is killed or paused, counts as waiting if it is slow by then. Any other pending request is excluded.

A *history* is the log of client operations that the consistency checkers read. A *shard* is a part of the data that can
be down by itself, such as a Kafka partition. A *timeline* holds the servers' present state and past leaders. Times are
microseconds.
"""

from collections import Counter, deque
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import Answer, Asked, Failed, Invoke, Ok, Record, SetTimer, Unknown
from algorithms.units import SECOND
from nodes.faults import Kill, Pause, PowerLoss, Restart, StopService
from nodes.observation import Crashed, Injected, Observation, Observer, Turn, Watch
from playground.checks import READS, WRITES, StaleReads
from playground.health import CLIENT_IDLE_TIME, LONG_WAIT_FACTOR, Health, Leadership, Timeline, Unavailability, Unread
from playground.meters.consumer_lag import longest_held_back, longest_unread, with_consumer_lag
from playground.meters.load import LoadMeter, is_worth_showing, with_load, with_throughput
from playground.meters.outages.outages import Outages
from playground.meters.outages.sampling import diagnose
from playground.meters.outages.server_watch import ServerWatch
from playground.meters.outages.waits import with_latencies, with_longest_outages, with_longest_wait
from playground.meters.startup import Startup
from playground.meters.tally import Tally
from playground.model import LoadSpec, WorkloadSpec, first_attempt_of, retry_number_of, timer_after
from playground.record import (
    Cost,
    Diagnosis,
    End,
    Kind,
    Latencies,
    LoadLog,
    OpenRequest,
    Outage,
    OutageLog,
    Percentile,
    Request,
    ServiceFigures,
    is_missing_from_outages,
    peak_of,
    present_outage,
    summary,
    within,
)
from playground.system_api import capacity_of, system_of

NO_LIMITS = LoadSpec()
"""The default load settings, in which servers have unlimited capacity."""
READING = frozenset((*READS, "read", "exists", "stat", "ls", "poll"))
"""The names that read-only operations have in a history."""
ENDS = {"ok": End.OK, "refused": End.REFUSED, "fail": End.FAILED, "info": End.UNKNOWN}
"""Maps an outcome in a history to an `End`. As in Jepsen, "info" means that the request may have taken effect."""
STALE_KEYS = 100
"""The number of stale reads whose keys are kept, which is more than one turn of a client ends."""

_RequestKey = tuple[str, int]
"""A client's name and the id of one of its requests."""


class Mark(NamedTuple):
    """A snapshot of a meter's counts, from which `ServiceMeter.cost` measures."""

    at: int
    ends: Counter[End]
    """The number of finished requests, by outcome."""
    slow: int
    """The number of requests that were served, but slowly."""


class ServiceMeter:
    """The request counts, latencies and outages of one service, updated as the simulation runs.

    Subscribe the meter to a world with `watch`. Its state depends only on the observations, and reading it changes
    nothing, so the dashboard and a report show the same figures for the same run. It keeps no list of finished
    requests, so it can run indefinitely.

    A meter has two phases. The `Startup` lasts until the service is ready, or is disturbed by a fault or a command.
    After that, `has_started` is true. The number and total duration of outages exclude the startup. With `skips_start`,
    an undisturbed startup that caused an outage also resets the request counts (see `_on_ready`).

    `_begin` puts a request into `open` or `open_non_plain`, and its response removes it. If the client stops first,
    the request moves to `_abandoned` instead. So do the requests in `open` when the counts are reset.

    The meter also measures the servers' `load`, if the cluster's `limits` include a capacity or the system has its own
    queues.
    """

    def __init__(
        self, timeline: Timeline, workload: WorkloadSpec | None, skips_start: bool = False, limits: LoadSpec = NO_LIMITS
    ) -> None:
        self._system = system_of(timeline.spec.kind)
        self._timeline = timeline
        self._state_class = timeline.kind
        """The system's state class, which declares how its operations, rejections and shards are to be interpreted."""
        self._history_reader = self._system.requests.reading
        """Translates commands and their results into the operations and outcomes of a history."""
        self._clients = frozenset(timeline.servers.clients)
        self._workload_clients = workload.clients if workload else ()
        self._skips_start = skips_start
        self.slow_threshold = timeline.slow_threshold
        self.shard_noun = self._state_class.shard_noun

        self.open_non_plain: dict[_RequestKey, OpenRequest] = {}
        """The pending requests that are not plain."""
        self.uncounted = 0
        """The number of commands that the figures exclude: no history records them, or their client stopped early."""
        self.has_written = False
        """Whether any write has started."""
        self.has_read = False
        """Whether any read has succeeded."""
        self.stale_reads = 0
        self.stale_keys: deque[object] = deque(maxlen=STALE_KEYS)
        """The keys of the latest stale reads, oldest first."""
        self._stale_detector = StaleReads()
        self._abandoned: dict[_RequestKey, Record] = {}
        """Commands that no longer count, but may still get a response. Their outcomes decide which reads are stale."""

        self._limits = limits
        has_capacity = limits.capacity > 0
        self.load: LoadMeter | None = None
        if has_capacity or self._system.has_own_queues:
            self.load = _create_load_meter(timeline)

        # Without a capacity, the balancer's full queues still count as outages, which scripts may expect.
        self._servers = ServerWatch(timeline, self._on_new_diagnosis, self.load if has_capacity else None)
        self._startup = Startup(timeline, self._servers, self._is_ready, self._on_ready)
        self._measure_from(0)

    def _measure_from(self, since: int) -> None:
        """Create or reset the request counts and outages, so that they cover only requests from `since` on.

        Stale reads and `load` are not reset.
        """
        self.since = since
        self.open: dict[_RequestKey, OpenRequest] = {}
        """The pending plain requests, oldest first."""
        self.outages = Outages(self._servers.context, self._workload_clients, self._servers.down)
        self.client_outages: dict[str, Outages] = {}
        self.backlog = self._system.inspection.backlog(self._timeline)
        """Tracks consumer lag; None if the service has no consumers."""
        self._tally = Tally(self.slow_threshold)
        self._longest_plain_wait = 0
        self._first_request_at: int | None = None

    # ------------------------------------------------------------ observing the run

    def watch(self, observer: Observer) -> Watch:
        """Return the subscription with which a world feeds this meter. The `observer` must call `observe`."""
        return Watch(observer, self._timeline.servers.service, after_faults=self.after_faults)

    def after_faults(self) -> None:
        """Diagnose the servers again, after all faults of a command have been injected."""
        now = self._timeline.servers.world.now
        self._servers.after_faults(now)
        self._notify_load_meter(now)

    def observe(self, seen: Observation) -> Sequence[Request]:
        """Record one observation, and return the requests that have ended with it."""
        # This runs for every turn of the service, so the common path makes as few calls as it can.
        servers = self._servers
        # `ends_with` may call `_on_ready`, which resets the counts. So it must precede the counting below.
        if not servers.has_started and self._startup.ends_with(seen):
            servers.end_start(seen.at)
        if self.load is not None and seen.at >= self.load.next_sample:
            self.load.sample(seen.at)

        if type(seen) is not Turn:  # A fault, a crash or a boot.
            self._notify_load_meter(seen.at)
            servers.disturb(seen)
            return self._abandon_if_stopped(seen)

        if seen.at >= servers.next_look or (seen.at == self._timeline.marked_at and servers.has_outage):
            servers.refresh_diagnosis(seen.at)  # Periodically, and when a change of leader may have ended a cause.
        if seen.node not in self._clients:
            return ()

        servers.down.see_client(seen.at)
        if self.backlog is not None:
            self.backlog.observe(seen)

        # A request starts when the client is `Asked` from outside, or when it `Invoke`s one by itself.
        if type(seen.event) is Asked:
            self._begin(seen, seen.event.request_id, seen.event.command, is_external=True)
        ended = []
        for effect in seen.effects:
            if type(effect) is Invoke:
                self._begin(seen, effect.request_id, effect.command, is_external=False)
            elif type(effect) is Answer:
                request = self._end_answered(seen, effect)
                if request is not None:
                    ended.append(request)
        return ended

    def _notify_load_meter(self, now: int) -> None:
        """Report a change to the cluster, such as a fault or an administrative command, if load is measured."""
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
        """With `skips_start`, reset the counts if the startup caused an outage."""
        if self._skips_start and self.outages.all(now):
            for key, request in self.open.items():
                self._abandoned[key] = request.command
            self._measure_from(now)

    def _on_new_diagnosis(self, before: Diagnosis, now: int) -> None:
        """Update the outages of the service and of each client. `before` is the previous diagnosis."""
        for outages in (self.outages, *self.client_outages.values()):
            outages.follow(before, now)

    # ------------------------------------------------------------ tracking requests

    def _begin(self, turn: Turn, request_id: int, command: Record, is_external: bool) -> None:
        """Classify a client's new request, and record it as pending.

        `is_external` is true if the request was submitted to the client, and false if the client issued it by itself.
        """
        client = turn.node
        key = (client, request_id)
        call = self._history_reader.call(command)
        if key in self.open or key in self.open_non_plain:
            return

        if call is None:  # No history records this command.
            if is_external:
                self._notify_load_meter(turn.at)
                self.uncounted += 1
                self.open_non_plain[key] = OpenRequest(client, request_id, turn.at, command, Kind.UNCOUNTED)
            return

        operation, data_key, argument = call
        if self._limits.retries and retry_number_of(request_id):  # Its request is pending since the first attempt.
            self._stale_detector.begin((client, first_attempt_of(request_id)), operation, data_key, argument)
            return
        if operation in self._state_class.background and not is_external:
            return  # No caller is waiting for a client's background work.

        if self._first_request_at is None:
            self._first_request_at = turn.at
        is_read = operation in READING
        self.has_written |= operation in WRITES
        self._stale_detector.begin(key, operation, data_key, argument)

        if operation in self._state_class.blocking:
            self.open_non_plain[key] = OpenRequest(client, request_id, turn.at, command, Kind.BLOCKING)
            return
        if is_external and self._succeeds_locally(turn, request_id):
            self.open_non_plain[key] = OpenRequest(client, request_id, turn.at, command, Kind.LOCAL, is_read=is_read)
            return

        shards = self._state_class.shards_of(self._timeline, client, request_id, command)
        topic = "" if shards else self._state_class.topic_in(command)
        request = OpenRequest(client, request_id, turn.at, command, shards=shards, is_read=is_read, topic=topic)
        self.open[key] = request
        self._servers.context.traffic.add(shards, is_from_workload=not is_external)
        if self.load is not None:
            self.load.begin(turn.at)

        if client not in self.client_outages:
            self.client_outages[client] = Outages(self._servers.context)
        self.outages.begin(request)
        self.client_outages[client].begin(request)

    def _succeeds_locally(self, turn: Turn, request_id: int) -> bool:
        """Return whether the client completed the request locally, in the same turn in which it was submitted."""
        if turn.node in self._timeline.servers:
            return False
        answers = (effect for effect in turn.effects if type(effect) is Answer)
        return any(answer.request_id == request_id and type(answer.result) is Ok for answer in answers)

    def _end_answered(self, turn: Turn, answer: Answer) -> Request | None:
        """End the request that `answer` responds to, and return it; None if that request was not pending."""
        key = (turn.node, answer.request_id)
        result = answer.result
        if self._limits.retries:
            key = (turn.node, first_attempt_of(answer.request_id))
            if _is_retried(turn, answer):  # The request stays pending, but this attempt may have taken effect.
                self._stale_detector.end(key, "fail" if type(result) is Failed else "info")
                return None

        if key in self._abandoned:  # A late response only matters for detecting stale reads.
            command = self._abandoned.pop(key)
            outcome, value = self._history_reader.outcome(command, result)
            if self._stale_detector.end(key, outcome, value):
                self._count_stale_read(command)

        request = self.open.pop(key, None)
        if request is None:
            request = self.open_non_plain.pop(key, None)
        if request is None:
            return None

        if request.kind is Kind.UNCOUNTED:
            outcome = {Failed: "fail", Unknown: "info"}.get(type(result), "ok")
        else:
            outcome, value = self._history_reader.outcome(request.command, result)
            if self._stale_detector.end(key, outcome, value):
                self._count_stale_read(request.command)
            self.has_read |= request.is_read and outcome == "ok"

        error = result.reason if type(result) is Failed or type(result) is Unknown else ""
        # A valid rejection, such as "no such key", counts as served.
        if outcome == "fail" and self._state_class.is_served(outcome, error):
            return self._end(request, turn.at, End.REFUSED)
        return self._end(request, turn.at, ENDS[outcome], error)

    def _count_stale_read(self, command: Record) -> None:
        call = self._history_reader.call(command)
        assert call is not None, "Only an operation of the history can be a stale read."
        _, data_key, _ = call
        self.stale_reads += 1
        self.stale_keys.append(data_key)

    def _abandon_if_stopped(self, observation: Observation) -> Sequence[Request]:
        """Abandon the pending requests of a node that the observation stops, and return those that count."""
        match observation:
            case Injected(at, Pause(node)):
                return self._abandon(node, at, may_resume=True)
            case Injected(at, Kill(node) | PowerLoss(node) | Restart(node)) | Crashed(at, node):
                return self._abandon(node, at, may_resume=False)
            case Injected(at, StopService(node, service)) if service == self._timeline.servers.service:
                return self._abandon(node, at, may_resume=False)
        return ()

    def _abandon(self, client: str, at: int, may_resume: bool) -> list[Request]:
        """End the pending requests of a stopped client, and return those that count in the figures.

        Ending them now avoids attributing the client's downtime to the service. `may_resume` is true for a paused
        client, which can still receive the responses later.
        """
        ended = []
        for requests in (self.open, self.open_non_plain):
            for key in _keys_of(client, requests):
                request = requests.pop(key)
                if request.kind is not Kind.UNCOUNTED:
                    self._abandoned[key] = request.command
                    ended.append(self._end(request, at, End.WAITING))

        if not may_resume:  # No responses will arrive, so the outcomes of the client's writes are unknown.
            for key in _keys_of(client, self._abandoned):
                del self._abandoned[key]
                self._stale_detector.end(key, "info")

        counted = [request for request in ended if self.counts(request)]
        self.uncounted += len(ended) - len(counted)
        return counted

    def _end(self, pending: OpenRequest, at: int, end: End, error: str = "") -> Request:
        """Record the end of a request in the outages and in the tally, and return the finished request."""
        ended_outage = 0  # The length of the full outage that this request's success ends, if any.
        if pending.kind is Kind.PLAIN:
            latency = at - pending.began
            is_served = end in (End.OK, End.REFUSED)
            if is_served and any(map(self._servers.context.is_down, pending.parts)):
                # The servers have probably recovered since they were last diagnosed.
                self._servers.refresh_diagnosis(at)
            if is_served and self.load is not None:
                self.load.serve(latency)
            ended_outage = self.outages.end(pending, at, end)
            self.client_outages[pending.client].end(pending, at, end)
            self._longest_plain_wait = max(self._longest_plain_wait, latency)

        request = Request(
            client=pending.client,
            began=pending.began,
            ended=at,
            end=end,
            kind=pending.kind,
            error=error,
            ended_outage=ended_outage,
            shards=pending.shards,
            is_read=pending.is_read,
            topic=pending.topic,
            obstacle=self._servers.request_obstacles.pop((pending.client, pending.number), None),
        )
        if self.counts(request):
            self._tally.add(request)
        return request

    def is_request(self, command: Record) -> bool:
        """Return whether histories record this command. Other commands are administrative, such as creating a topic."""
        return self._history_reader.call(command) is not None

    def counts(self, request: Request) -> bool:
        """Return whether the figures include this request. One without a response is included only once it is slow."""
        if request.end is End.WAITING:
            return request.kind is Kind.PLAIN and request.took >= self.slow_threshold
        return request.kind is not Kind.UNCOUNTED

    # ------------------------------------------------------------ live readings

    @property
    def title(self) -> str:
        """The service's name in sentences: "Raft", "the ring", or the name that the user gave it."""
        spec = self._timeline.spec
        has_default_name = spec.name == self._system.name
        if has_default_name and (title := self._state_class.title_with(spec.settings)):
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
    def latencies(self) -> Latencies:
        """The latencies of the requests that have ended."""
        return self._tally.latencies

    @property
    def troubled(self) -> int:
        """The number of requests that were slow, failed, had an unknown outcome, or were abandoned while slow."""
        ends = self._tally.ends
        return self._tally.slow + ends[End.FAILED] + ends[End.UNKNOWN] + ends[End.WAITING]

    @property
    def unavailabilities(self) -> tuple[Unavailability, ...]:
        """The work that the servers could not do when they were last diagnosed."""
        return self._servers.context.diagnoses.latest.unavailabilities

    @property
    def later_leaders(self) -> list[Leadership]:
        """The leaders elected after the first one.

        Empty if each shard has its own leader, because clients then do not notice a change of the service's leader.
        """
        return [] if self._state_class.has_shards else self._timeline.elected[1:]

    def overdue(self, now: int) -> list[Request]:
        """Return the pending requests that are already slow, as if they ended `now`."""
        waiting = (
            Request(
                client=own.client,
                began=own.began,
                ended=now,
                end=End.WAITING,
                shards=own.shards,
                is_read=own.is_read,
                topic=own.topic,
                obstacle=self._servers.request_obstacles.get(key),
            )
            for key, own in self.open.items()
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
        """Return the given latency percentiles, including `overdue` requests; None if there are no latencies yet."""
        open_waits = (request.took for request in self.overdue(now))
        return self._tally.latencies.percentiles(percents, open_waits)

    def load_log(self, now: int) -> LoadLog | None:
        """Return the load measured so far; None if the servers have no limit, or there has been no traffic."""
        return self.load.log(now) if self.load else None

    def consumer_delay(self, now: int) -> int:
        """Return how long the oldest unconsumed record has waited; 0 if that is normal for a healthy consumer group."""
        if not self.backlog:
            return 0
        lag_threshold = LONG_WAIT_FACTOR * self.slow_threshold
        open_waits = (wait.length for wait in self.backlog.waits(now) if wait.is_open)
        longest = max(open_waits, default=0)
        return longest if longest >= lag_threshold else 0

    def held_back(self, now: int) -> list[Unread]:
        """Return each consumer group's longest wait for a record that was acknowledged, but not readable."""
        return list(longest_held_back(self.backlog, now).values())

    # ------------------------------------------------------------ outages

    def present_outage(self, now: int) -> Outage | None:
        """Return what is down now, and since when all of it has been; None if nothing is, or traffic has stopped."""
        # A client counts as idle once it has had no pending request for the duration `CLIENT_IDLE_TIME`.
        recent = self.outages.all(now, now - CLIENT_IDLE_TIME)
        return present_outage(recent, kinds_sent=len(self.outages.sent))

    def shards_down(self, now: int) -> frozenset[str]:
        """Return the shards with an ongoing outage, by the same rule that a report's timeline uses."""
        # Imported lazily, so that the dashboard starts without loading these modules.
        from playground.record import lasting_shards

        return lasting_shards(self.final_log(now, since=now - CLIENT_IDLE_TIME, with_clients=False))

    def log(self, now: int, since: int = 0, *, with_clients: bool = True) -> OutageLog:
        """Return the outages of the service and of individual clients that extend past the time `since`.

        The outages of the clients take most of the time, so a caller that does not read them can omit them.
        """
        outages, down_without_traffic = self.outages.measured(now, since)

        clients = sorted(self.client_outages)
        client_only_outages = {}
        for client in clients if with_clients else ():
            unshared = self.client_outages[client].not_shared_with(self.outages, client, now, since)
            if unshared:
                client_only_outages[client] = unshared
        workload_clients = [client for client in clients if client in self._workload_clients]

        return OutageLog(
            until=now,
            outages=outages,
            unasked=down_without_traffic,
            of_clients=client_only_outages,
            clients=workload_clients or clients,
            sent=self.outages.sent,
            context=self._servers.context,
            shard_noun=self.shard_noun,
            ready_at=self._startup.ready_at,
            forgotten=self.outages.forgotten,
            failures=tuple(self._tally.failures.all),
            last_failed=self._tally.last_failed,
            sent_by={client: own.sent for client, own in self.client_outages.items()},
            first_request_at=self._first_request_at or 0,
        )

    def final_log(self, now: int, since: int = 0, *, with_clients: bool = True) -> OutageLog:
        """Return the `log` for a report, checked against a fresh diagnosis of the servers.

        This closes the intervals in `OutageLog.unasked` (downtime that no request encountered) that are in fact over.
        A script often ends just as a leader is elected, before the next periodic diagnosis has detected the recovery.
        """
        log = self.log(now, since, with_clients=with_clients)
        if not any(interval.is_open for interval in log.unasked):
            return log

        diagnosis = diagnose(self._timeline.state())
        rechecked = []
        for interval in log.unasked:
            is_still_down = diagnosis.of_servers(*interval.part)
            rechecked.append(interval if is_still_down else replace(interval, is_open=False))
        return log._replace(unasked=rechecked)

    def further_unavailabilities(self, log: OutageLog) -> list[Unavailability]:
        """Return the work that the servers could not do, where the outages in the `log` do not already show it."""
        present, _ = self._servers.unavailabilities.present(log.until)
        unavailabilities = (*present, *self._servers.unavailabilities.ended)
        return [unavailability for unavailability in unavailabilities if is_missing_from_outages(unavailability, log)]

    # ------------------------------------------------------------ summaries

    def mark(self, now: int) -> Mark:
        """Take a snapshot of the counts, for a later call of `cost`."""
        return Mark(now, self._tally.ends.copy(), self._tally.slow)

    def cost(self, mark: Mark, now: int) -> Cost:
        """Summarize the impact on clients since `mark`.

        Unlike `figures`, this omits latencies and causes, so it is cheap enough to call for every frame.
        """
        log = self.log(now, mark.at)
        return Cost(
            since=mark.at,
            figures=self._figures_since(mark, log),
            wholly_down=sum(len(period) for period in log.wholly_down(mark.at, now)),
            extent=peak_of(within(log.outages, mark.at, now), log),
            still_waiting=len(self.overdue(now)),
            behind_by=self.consumer_delay(now),
        )

    def figures(self, now: int) -> ServiceFigures:
        """Summarize the whole run so far. The caller adds lost writes, stale reads and recovery.

        The result's `at_least` names the figures that are lower bounds, because an outage or a wait is still ongoing.
        """
        log = self.final_log(now)
        figures = self._figures_since(Mark(at=0, ends=Counter(), slow=0), log)
        figures = with_longest_outages(figures, log, self.outages, self.client_outages)
        figures = replace(figures, served_in_time=self._tally.percent_in_time(self.overdue(now)))
        figures = with_latencies(figures, self.percentiles(now, 50, 99))
        # This reads the clients' outages from `figures`, so it must follow `with_longest_outages`.
        figures = with_longest_wait(figures, self._tally.longest_wait, self._pending_waits(now))
        figures = with_consumer_lag(figures, self.backlog, now)
        figures = with_throughput(figures, self._first_request_at, now)
        figures = with_load(figures, self.load_log(now), self._limits, log)

        stayed_down, stayed_down_for = self._servers.unavailabilities.present(now)
        figures = replace(
            figures,
            title=self.title,
            error=self._tally.most_common_error,
            stayed_down=stayed_down,
            stayed_down_for=stayed_down_for,
            came_back=tuple(self._servers.unavailabilities.ended),
        )
        return with_outage_causes(figures, log)

    def recent_figures(self, log: OutageLog) -> ServiceFigures:
        """Return the subset of `figures` that the steps of a timeline need, given a `log` of only recent outages."""
        figures = self._figures_since(self.mark(log.until), log)
        figures = with_consumer_lag(figures, self.backlog, log.until)
        further = tuple(self.further_unavailabilities(log))
        shows_load = is_worth_showing(self.load_log(log.until), self._limits)
        return replace(figures, title=self.title, further_stoppages=further, shows_load=shows_load)

    def _pending_waits(self, now: int) -> list[int]:
        """Return how long each pending request has waited so far, except for those that the figures never count."""
        requests = (*self.open.values(), *self.open_non_plain.values())
        return [now - request.began for request in requests if request.kind is not Kind.UNCOUNTED]

    def _figures_since(self, mark: Mark, log: OutageLog) -> ServiceFigures:
        """Count the outages and the finished or overdue requests since `mark`."""
        now = log.until
        if mark.at < self.since:  # The counts were reset after the startup, so the snapshot is obsolete.
            mark = Mark(at=mark.at, ends=Counter(), slow=0)

        ends = self._tally.ends - mark.ends
        ends[End.WAITING] += len(self.overdue(now))
        figures = summary(log, mark.at, now, ends, self._tally.slow - mark.slow)
        return replace(figures, unread_for=longest_unread(self.backlog, mark.at, now))


def with_outage_causes(figures: ServiceFigures, log: OutageLog) -> ServiceFigures:
    """Return the figures of a whole run with the causes of the outages in `log` added."""
    # Imported lazily, so that the dashboard starts without loading these modules.
    from playground.meters.released_fields import with_released_fields
    from playground.record import gravest_periods

    unavailabilities = (*figures.stayed_down, *figures.came_back)
    further = tuple(
        unavailability for unavailability in unavailabilities if is_missing_from_outages(unavailability, log)
    )
    figures = replace(figures, periods=gravest_periods(log), further_stoppages=further)
    return with_released_fields(figures, log)


def _create_load_meter(timeline: Timeline) -> LoadMeter | None:
    """Create a load meter for the timeline's service; None if its system has no capacity model."""
    capacity_model = capacity_of(timeline.spec.kind)
    if not capacity_model:
        return None
    gauges = capacity_model.gauges(timeline.servers.world, timeline.servers.service)
    return LoadMeter(gauges, timeline.slow_threshold)


def _is_retried(turn: Turn, answer: Answer) -> bool:
    """Return whether the application has scheduled a retry of the attempt that `answer` ends."""
    timer = timer_after(answer.request_id)
    return any(type(effect) is SetTimer and effect.name == timer for effect in turn.effects)


def _keys_of(client: str, requests: Mapping[_RequestKey, object]) -> list[_RequestKey]:
    """Return the keys of one client's requests, as a list, so that the caller can delete them while iterating."""
    return [(owner, request_id) for owner, request_id in requests if owner == client]
