"""The settle phase, which decides the check `liveness`: after the last fault, every service must make progress."""

from collections.abc import Callable, Generator, Hashable, Mapping, Sequence

from algorithms.units import SECOND
from playground.checks import CheckResult, Finding, Operation
from playground.cluster import Session
from playground.config import is_hosted, under_load
from playground.io import write_duration
from playground.model import names_in, nodes_of, verb_of
from playground.nemesis import CORE_TIMEOUTS, ObservingFaults
from playground.record import IDLE_CORE, LIVENESS
from playground.runner import easing
from playground.system_api import NeverIdle, Settling, WithOvertime

GRID = 5_000
"""Virtual time between two checks whether the cluster has settled, microseconds."""
BACKLOG_GRID = 250_000
"""Virtual time between two measurements of the data that has yet to move, microseconds."""
LONGEST_EXTENSION = 300 * SECOND
"""The most time that a service gains by moving data and in overtime."""
TOO_LONG = "a backlog was still draining when this check timed out; increase expect.settle"
RECOVERS = "the cluster makes progress again once all faults have ended"


class Deadline:
    """The time by which one service must have settled. It is put off while the service moves data.

    Only a new low of a backlog is progress. Bytes that travel are not, since a transfer may start over for ever.
    """

    def __init__(self, at: int, longest_pause: int) -> None:
        self.at = at
        self.is_cut_short = False
        """Whether a backlog was still shrinking when `LONGEST_EXTENSION` was used up."""
        self._latest = at + LONGEST_EXTENSION
        self._longest_pause = longest_pause
        self._lowest: dict[Hashable, int] = {}

    def observe(self, backlog: Mapping[Hashable, int], now: int) -> None:
        """Take a measurement of `Checking.backlog`."""
        for transfer, size in backlog.items():
            if size < self._lowest.setdefault(transfer, size):
                self._lowest[transfer] = size
                self.put_off(now + self._longest_pause)
                self.is_cut_short = now + self._longest_pause > self._latest

    def forget_backlog(self) -> None:
        """Measure progress from now on. Under the full load, a backlog may have grown far above its first size."""
        self._lowest.clear()

    def put_off(self, until: int) -> None:
        self.at = min(max(self.at, until), self._latest)


def wait_until_settled(
    session: Session, allowed: int, look: Callable[[], None], has_overtime: bool = False
) -> Generator[int, None, CheckResult]:
    """Run a healed cluster until every service has settled. Every `GRID` it calls `look` and yields the virtual time.

    The services have `allowed` microseconds, and in addition the time that the slowest needs to repair its data.
    After that, one that moves data may go on until it pauses for half of `allowed`, or for `LONGEST_EXTENSION` at most.

    With `has_overtime`, a service that is late by then gets the time that its own settings ask for, with hardly any
    load. So it depends neither on the repair time of another service, nor on another for which the load is eased.
    """
    world = session.world
    phase = _SettlePhase(session, allowed, has_overtime)
    while not (overdue := phase.overdue()):
        phase.look()
        if not phase.deadlines:
            return phase.success()
        session.run_until(min(world.now + GRID, *(deadline.at for deadline in phase.deadlines.values())))
        look()
        yield world.now
    return phase.failure(overdue)


def _pending_shutdowns(session: Session) -> list[tuple[str, str]]:
    """Return the service and the node of each request to shut down one server that has no response yet."""
    answers = session.answers
    answers.copy_outcomes_from(session.world)
    pending = []
    for request_id, ask in answers.requests.items():
        if ask.service and answers.outcome(request_id) is None and verb_of(ask.request) == "shut down":
            pending += [(ask.service, name) for name in names_in(nodes_of(ask.request))]
    return pending


class _SettlePhase:
    """Which services have settled, and until when the others may take."""

    def __init__(self, session: Session, allowed: int, has_overtime: bool) -> None:
        self._session = session
        self._world = session.world
        self._allowed = allowed
        self._checking = {service.name: session.system(service.name).checking for service in session.spec.services}
        self._repair = max(checking.repair_time(self._world, name) for name, checking in self._checking.items())
        self._began = self._measure_at = self._world.now
        self.deadlines: dict[str, Deadline] = {}
        """By service that has yet to settle."""
        self._waiting: dict[str, Settling] = {}
        self._settled: dict[str, str] = {}
        self._helped: set[str] = set()
        """The services that have had their last resort."""
        self._stopping = _pending_shutdowns(session)
        self._has_overtime = has_overtime
        self._in_overtime: set[str] = set()
        for name in self._checking:
            self._wait_for(name)

    def _wait_for(self, name: str) -> None:
        self.deadlines[name] = Deadline(self._world.now + self._allowed + self._repair, self._allowed // 2)
        self._waiting[name] = self._checking[name].settling(self._session, name)
        self._in_overtime.discard(name)
        settling = self._waiting[name]
        if isinstance(settling, NeverIdle) and self._has_workload(name) and settling.is_never_idle():
            easing.lower_load(self._session)

    def _has_workload(self, name: str) -> bool:
        return self._session.spec.work(name) is not None

    def look(self) -> None:
        """Let each service go on with its healing, and note those that have settled."""
        now = self._world.now
        self._start_stopped_servers()
        processes = self._processes()
        for name in tuple(self.deadlines):
            if detail := self._waiting[name].look():
                took = write_duration(now - self._began) if now > self._began else "immediately"
                self._settled[name] = f"{detail} {took} after all faults were cleared"
                del self.deadlines[name]
        if self._processes() != processes:
            for name, checking in self._checking.items():
                if checking.settles_after_restarts and name not in self.deadlines:
                    self._wait_for(name)
        if now >= self._measure_at:  # Counting the data that has yet to move is costly, so it is done less often.
            self._measure_at = now + BACKLOG_GRID
            for name, deadline in self.deadlines.items():
                deadline.observe(self._checking[name].backlog(self._world, name), now)

    def _start_stopped_servers(self) -> None:
        """Undo each shutdown that has completed only after the healing. The server would otherwise stay down."""
        for service, name in tuple(self._stopping):
            node = self._world.node(name)
            if node.up and service not in node.machines:
                self._stopping.remove((service, name))
                self._session.do(f"start {service} on {name}", where="the settle phase")

    def _processes(self) -> list[tuple[int, bool]]:
        """What changes when a node is restarted."""
        return [(node.life, node.up) for node in self._world.nodes.values()]

    def overdue(self) -> list[str]:
        """The services whose time is up, and for which an operator can do nothing more."""
        for name in self._late():
            if name not in self._helped and self._checking[name].last_resort(self._session, name):
                self._helped.add(name)
                self._wait_for(name)
            elif self._has_overtime:
                self._grant_overtime(name)
        return self._late()

    def _grant_overtime(self, name: str) -> None:
        """Ease the load, and put the deadline off. That happens a second time only if the load was still noticeable."""
        settling = self._waiting[name]
        service = next(service for service in self._session.spec.services if service.name == name)
        service = under_load(self._session.spec, service)
        has_own_time = isinstance(settling, WithOvertime)
        # Without a workload there is nothing to ease, and users' servers must recover under their load.
        if not has_own_time and (is_hosted(self._session.spec) or not self._has_workload(name)):
            return
        if name not in self._in_overtime:
            self._in_overtime.add(name)
            if self._has_workload(name):
                easing.lower_load(self._session)
        elif easing.is_noticeable(self._session, name):
            easing.ease_further(self._session)
        else:
            return
        overtime = settling.begin_overtime(service) if isinstance(settling, WithOvertime) else self._allowed
        self.deadlines[name].put_off(self._world.now + overtime)
        self.deadlines[name].forget_backlog()

    def _late(self) -> list[str]:
        return [name for name, deadline in self.deadlines.items() if self._world.now >= deadline.at]

    def success(self) -> CheckResult:
        return CheckResult(LIVENESS, "pass", _joined(self._settled, len(self._checking)))

    def failure(self, overdue: Sequence[str]) -> CheckResult:
        """The result if these services have not settled. It is undecided if each of them has an excuse."""
        now = self._world.now
        late = {name: self._waiting[name].why_not() for name in overdue}
        sentence = (
            f"{write_duration(now - self._began)} after all faults were cleared, {_joined(late, len(self._checking))}"
        )
        excuses = [self._excuse(name) for name in overdue]
        if all(excuses):
            return CheckResult(LIVENESS, "unknown", f"{excuses[0]}; {sentence}", rule=LIVENESS)
        return CheckResult(LIVENESS, "fail", sentence, (Finding(sentence, now),), rule=LIVENESS, promise=RECOVERS)

    def _excuse(self, name: str) -> str:
        excuse = self._checking[name].excuse(self._world, name)
        if not excuse and self.deadlines[name].is_cut_short:
            return TOO_LONG
        return excuse


def with_majority_check(
    liveness: CheckResult, faults: ObservingFaults, histories: Mapping[str, Sequence[Operation]]
) -> CheckResult:
    """If the random faults left only a core of servers healthy for a while, that core must have served clients too."""
    if not faults.core or not liveness.held:
        return liveness
    until = faults.core_time.stop
    core = f"while only {' '.join(faults.core)} were healthy, for {CORE_TIMEOUTS} election timeouts"
    for service, operations in histories.items():
        done = (
            operation for operation in operations if operation.outcome == "ok" and (operation.ended_at or 0) <= until
        )
        if not any((operation.invoked_at or 0) in faults.core_time for operation in done):
            sentence = f"{service} served no clients {core}"
            finding = Finding(sentence, until, faults.core, which=IDLE_CORE)
            return CheckResult(LIVENESS, "fail", sentence, (finding,), rule=LIVENESS)
    return CheckResult(LIVENESS, "pass", f"{liveness.detail}; clients were also served {core}")


def _joined(sentences: dict[str, str], services: int) -> str:
    """Join the sentences, with the name of each service if the cluster has several."""
    return "; ".join(sentence if services == 1 else f"{name}: {sentence}" for name, sentence in sentences.items())
