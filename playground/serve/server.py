"""A session that serves real clients in real time, and the verdict on it. The screen and the plain loop both use it."""

import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence

from msgspec.structs import replace

from algorithms.machine import counted
from algorithms.units import SECOND
from nodes.observation import Watch
from playground.checks import CheckResult, never
from playground.config import time_to_start
from playground.health import slow_threshold_for
from playground.language import write_step
from playground.model import is_socket_line, target_of_fault, verb_of_fault
from playground.nemesis import Chaos
from playground.record import LIVENESS, ClientReport, RunRecord
from playground.runner import Run
from playground.serve.chaos import begin_chaos
from playground.serve.experience import Experience
from playground.serve.ports import Ports
from playground.serve.real_time import RealTime, marked

LONGEST_SLEEP = 10_000
"""Microseconds. Steps of a scenario, commands and clients that read slowly wait no longer than this."""

CHECKING = 60 * SECOND
"""Real time after which a check gives up. Real clients can leave histories that are far harder than a workload's."""

GLANCE = 2 * SECOND
"""Like `CHECKING`, for a verdict during the run, for which the clients have to wait."""

MOST_MISTAKES = 5
"""How many of a script's impossible commands a report names."""

WARM_UP = 2 * SECOND
"""How long a cluster without a story runs before its ports open, so that the first client finds a leader."""


def real_now() -> int:
    """The monotonic clock, microseconds."""
    return time.monotonic_ns() // 1_000


def has_story(run: Run) -> bool:
    """Whether its scenario has steps or random faults."""
    return bool(run.scenario.lines) or run.scenario.chaos is not None


def warm_up(run: Run) -> None:
    """Skip the start of a new run, unless its scenario has a story that the clients would miss."""
    if not has_story(run):
        run.play_to(time_to_start(run.session.spec, WARM_UP))


class Server:
    """Call `step` again and again. `run_to` runs the session of `ports`, with its story, up to an instant."""

    def __init__(self, ports: Ports, run_to: Callable[[int], None]) -> None:
        self.ports = ports
        self.run_to = run_to
        self.world = ports.session.world
        self.time = RealTime(real_now())
        self.chores: list[Callable[[], None]] = []
        """These functions are called after each exchange with the clients."""
        self.is_held: Callable[[], bool] = lambda: False
        """Whether virtual time stands for now."""
        self._drawn: tuple[str, ...] | None = None
        """What the seed has chosen for the faults of `disturb`; None if there are none."""
        self.in_vain: tuple[str, ...] = ()
        """Once the run has ended: a sentence for each fault that was asked for and has not happened."""
        session = ports.session
        adapters = {port.service: session.system(port.service).load_adapter() for port in ports.ports.values()}
        self._observers = {name: each.witness(name) for name, each in adapters.items() if each.witness}
        for name, observer in self._observers.items():
            self.world.add_observer(Watch(observer.observe, name, session.spec.gateways))

    def disturb(self, run: Run, chaos: Chaos) -> None:
        """Let random faults begin when the first client connects: a program may take seconds to start."""

        def begin() -> None:
            if self._drawn is None and self.ports.accepted:
                self._drawn = begin_chaos(run, chaos)

        self.chores.append(begin)

    @property
    def is_disturbed(self) -> bool:
        """Whether the random faults of `disturb` have begun."""
        return self._drawn is not None

    def step(self, speed: float = 1.0) -> None:
        """Run the world for as long as has really passed, times `speed`, and exchange bytes with the clients."""
        if self.is_held():
            self.idle()
            return
        lags = len(self.time.lags)
        self.advance(self.world.now + self.time.stride(real_now(), self.world.now, self._shortest_timeout, speed))
        if len(self.time.lags) > lags:
            self.ports.notice(f"{self.time.lags[-1]}: a timeout now is the host's fault")
        self._exchange()

    def advance(self, until: int) -> None:
        """Run the world to the instant `until`.

        While a `when` waits, the ports follow every event. Otherwise the reply at which a server is killed would reach
        its client or not, depending on how long the host's steps are.
        """
        while self.world.awaits() and (at := self.world.next_at()) is not None and at < until:
            self.run_to(goal := max(at, self.world.now + 1))
            if self.world.now < goal:
                return  # A breakpoint has stopped the run.
            self.ports.exchange()
        self.run_to(until)

    def idle(self) -> None:
        """Only look for new clients. Whatever time has done since the last step, nobody has waited for it."""
        self.time.real = real_now()
        self._exchange()

    def _exchange(self) -> None:
        self.ports.exchange()
        for chore in self.chores:
            chore()

    @property
    def leisure(self) -> float:
        """Seconds until the next step is due, unless a socket has something earlier."""
        next_at = None if self.is_held() else self.world.next_at()
        ahead = LONGEST_SLEEP if next_at is None else min(next_at - self.world.now, LONGEST_SLEEP)
        return max(0, self.time.real + ahead - real_now()) / SECOND

    def time_left(self) -> int | None:
        """Microseconds until the first client has heard nothing for its session timeout; None if none has one."""
        now = time.monotonic()
        timed = (peer for peer in self.ports.peers.values() if peer.timeout)
        return min((max(0, each.timeout - round((now - each.sent_at) * SECOND)) for each in timed), default=None)

    def _shortest_timeout(self) -> int:
        return min(filter(None, (peer.timeout for peer in self.ports.peers.values())), default=0)

    def run_checks(self, run: Run, interrupted: Callable[[], bool] = never) -> RunRecord:
        """End the run that has been served: heal everything, let it settle, and ask its checkers."""
        in_vain = tuple(self._in_vain(run))
        was_calm = all(is_socket_line(intervention.text) for intervention in run.session.interventions)
        run.finish()
        result = self._result(run, CHECKING, interrupted)
        if self._drawn is not None and was_calm:
            in_vain += ("The run ended before the first random fault.",)
        self.in_vain = in_vain
        return replace(result, warnings=(*result.warnings, *in_vain))

    def verdict_so_far(self, run: Run, mistakes: Sequence[str] = ()) -> RunRecord:
        """The checks on what has happened until now. Nothing is healed, so liveness is left out."""
        result = self._result(run, GLANCE, never)
        checks = tuple(check for check in result.checks if check.name != LIVENESS)
        return with_checks(replace(result, checks=checks), *script_check(mistakes))

    def _result(self, run: Run, make_deadline: int, interrupted: Callable[[], bool]) -> RunRecord:
        systems = [run.session.system(port.service) for port in self.ports.ports.values()]
        timed = [f"{system.name}.{check}" for system in systems for check in system.load_adapter().timed]
        end = real_now() + make_deadline
        result = run.result(lambda: real_now() > end or interrupted())
        lags = self.time.lags
        checks = tuple(marked(check, timed, lags) for check in result.checks)
        warnings = (f"{lag}: timeouts and expired sessions then are the host's fault" for lag in lags)
        drawn = (*result.drawn, *(self._drawn or ()))
        clients = tuple(self._clients())
        # A history lacks what a real client has not got through to a server, so its waits are outages too.
        waits = (
            experience.longest_wait for _, gateway in self.ports.gateways for experience in gateway.experiences.values()
        )
        outages = (wait for wait in waits if wait >= slow_threshold_for(run.scenario.spec.network.slowest))
        stats = replace(result.stats, longest_outage=max((result.stats.longest_outage, *outages)))
        result = replace(result, checks=checks, stats=stats, drawn=drawn, clients=clients)
        return replace(result, warnings=(*result.warnings, *warnings))

    def _in_vain(self, run: Run) -> Iterator[str]:
        """The faults that were asked for and have not happened, so that a pass is not taken for more than it is."""
        if left := run.script.left:
            steps = counted(len(left), "step")
            yield f'The run ended with {steps} of the scenario left, from "{write_step(left[0].step)}" on.'
        for service, gateway in self.ports.gateways:
            for fault in gateway.faults.waiting[:MOST_MISTAKES]:
                command = f"{service}: {verb_of_fault(fault)} {target_of_fault(fault)}"
                yield f'"{command}" was still waiting for {counted(fault.count, "request")} in the end.'

    def _clients(self) -> Iterator[ClientReport]:
        lives: dict[tuple[str, str], list[Experience]] = {}
        for service, gateway in self.ports.gateways:
            for client, experience in gateway.experiences.items():
                lives.setdefault((service, client), []).append(experience)
        seen = {service: observer.counts(self.world) for service, observer in self._observers.items()}
        for (service, client), found in lives.items():
            yield ClientReport(
                service,
                client,
                requests=sum(each.requests for each in found),
                failures=sum(each.failures for each in found),
                retries=sum(each.retries for each in found),
                broken_connections=sum(each.broken_connections for each in found),
                longest_stall=max(each.longest_stall for each in found),
                **seen.get(service, {}).get(client, Counter()),
            )


def script_check(mistakes: Sequence[str]) -> tuple[CheckResult, ...]:
    """A failed check if there are commands that could not be carried out. Without their faults a pass says nothing."""
    more = f"; and {len(mistakes) - MOST_MISTAKES} more" if len(mistakes) > MOST_MISTAKES else ""
    detail = (
        f"{counted(len(mistakes), 'command')} could not be carried out: {'; '.join(mistakes[:MOST_MISTAKES])}{more}"
    )
    return (CheckResult("commands", "fail", detail, rule="commands"),) if mistakes else ()


def with_checks(result: RunRecord, *more: CheckResult) -> RunRecord:
    """The result with further checks, and the verdict on them all."""
    checks = (*result.checks, *more)
    return replace(
        result, checks=checks, verdict="pass" if all(check.verdict == "pass" for check in checks) else "fail"
    )
