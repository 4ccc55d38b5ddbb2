"""Checks that a cluster without faults serves its clients, and goes on doing so.

Every message arrives at once, timers run out in their order, and clients try one server after another. Nothing is
demanded of a request from the time of the faults: its messages may be lost, and it is the client's job to ask again.
"""

from collections.abc import Callable
from random import Random

from algorithms.maelstrom.protocol import OWN
from algorithms.units import MS, SECOND
from playground.checks import Finding
from playground.io import write_duration
from playground.record import LIVENESS
from playground.usercode.hosts.maelstrom.retrying import allowance, attempts
from playground.usercode.hosts.maelstrom.search.clients import CAS, READ, WRITE, Request
from playground.usercode.hosts.maelstrom.search.cluster import NAP, Cluster
from playground.usercode.hosts.maelstrom.search.driver import LEADING, Experience
from playground.usercode.hosts.maelstrom.search.endings import Stuck
from playground.usercode.hosts.maelstrom.search.host import Timer
from playground.usercode.hosts.maelstrom.server import WAKE

LONGEST_WAIT = 2_000
"""Steps. A busy cluster is given up before its time is over, and the simulator then gives it all of that time."""
SHORTEST_WAIT = 2 * SECOND
"""If those steps cover less time than this, they prove nothing."""
AGE = 600 * SECOND
"""How long a long run lasts."""


class Progress:
    """The calm part of one run. Its methods raise `Broken`.

    `recovery_timeout` is how long a request may take to succeed (us), besides the servers' own timers.
    """

    def __init__(self, cluster: Cluster, experience: Experience, recovery_timeout: int) -> None:
        self._cluster = cluster
        self._experience = experience
        self._recovery_timeout = recovery_timeout
        self._clients = cluster.clients
        self._workload = cluster.plan.settings.workload
        self._rng = Random(0)
        self._due: dict[tuple[str, str, Timer], int] = {}
        self._turn = 0
        """The place of the server that is asked first."""
        self._last_step = 0
        """No timer runs out once the run has so many steps."""

    def recover(self) -> None:
        """End the faults, wait for the user's rules for the end, and demand everything that has worked."""
        self._cluster.heal()
        self._await_rules()
        if self._cluster.plan.checks_progress:
            self._demand_everything()

    def endure(self, steps: int) -> None:
        """Make a long run of about so many steps: first many requests, and then much time."""
        cluster = self._cluster
        cluster.most_steps += 3 * steps  # Servers may spread all those requests only when time passes.
        for kind in sorted(self._experience.worked):
            self._serve(kind, 0)
        for _ in range(steps):
            if len(cluster.steps) > 0.6 * steps or not self._demand_everything():
                break
        until = cluster.now
        while len(cluster.steps) < steps and until < AGE:
            self._last_step = steps
            until = 2 * until + SECOND
            self._pass(until, lambda: False)
            self._demand_everything()
        if cluster.now < AGE and cluster.plan.tolerance.pauses and cluster.wait(AGE):
            self._demand_everything()

    def _await_rules(self) -> None:
        cluster = self._cluster
        unmet = self._cluster.shared.referee.unmet
        place = len(cluster.steps)
        began = cluster.now
        self._last_step = place + LONGEST_WAIT
        if not self._pass(self._deadline(), lambda: not unmet()) and self._is_long(cluster.now - began):
            cluster.mark_calm(place, began)
            violation = unmet()[0]
            raise Stuck(violation.check, Finding(violation.sentence, began, exception=violation.exception))

    def _deadline(self) -> int:
        return self._cluster.now + self._recovery_timeout + allowance(self._cluster.longest_timer)

    def _is_long(self, waited: int) -> bool:
        return waited >= min(self._recovery_timeout, SHORTEST_WAIT) + allowance(self._cluster.longest_timer)

    def _demand_everything(self) -> bool:
        """Raise `Stuck` unless all `_demands` are served. Returns False if there are none, or it cannot tell."""
        cluster = self._cluster
        demands = self._demands()
        slowest = 0
        if not demands:
            return False
        place = len(cluster.steps)
        calm_since = cluster.now
        for kind, key in demands:
            began = cluster.now
            is_served = self._serve(kind, key)
            waited = cluster.now - began
            if not is_served and not self._is_long(waited):  # Busy servers have used up the steps.
                return False
            if not is_served:
                cluster.mark_calm(place, calm_since)
                sentence = f"for {write_duration(round(waited, -5))} without faults, {self._missing(kind, key)}"
                raise Stuck(LIVENESS, Finding(sentence, began), cause=kind)
            slowest = max(slowest, waited)
        cluster.recoveries.append(slowest)
        return True

    def _demands(self) -> list[tuple[str, int]]:
        """Each kind and key that has worked in this run, and the simplest request if it has worked in any.

        The settle phase of the simulator demands no less.
        """
        worked = sorted(self._clients.worked, key=lambda pair: pair[0] != READ)  # A write could hide a lost one.
        if self._workload == OWN:
            return worked
        if self._workload == "election":
            return [("", 0)] if self._experience.has_leaders else []
        if self._workload == "kafka":  # Which request about offsets a client makes depends on its earlier polls.
            return [(kind, key) for kind, key in worked if kind != CAS]
        if self._workload == "lock":
            return [(WRITE, 0)] if WRITE in self._experience.worked else []
        if READ in self._experience.worked and all(kind != READ for kind, _ in worked):
            return [(READ, worked[0][1] if worked else 0), *worked]
        return worked

    def _missing(self, kind: str, key: int) -> str:
        if not kind:
            return "no server became leader"
        call = self._clients.last_call
        assert call is not None, "A client has asked."
        others = any(other != key for _, other in self._clients.worked) and self._workload not in ("lock", OWN)
        of_key = f" of key {key}" if others else ""
        return f"no {call.request}{of_key} succeeded at any server"

    def _serve(self, kind: str, key: int) -> bool:
        """Whether a request of this kind succeeds in time. With none, a server must lead."""
        cluster = self._cluster
        worked = self._clients.worked
        names = self._cluster.shared.members
        before = worked[kind, key]
        end = self._deadline()
        self._last_step = len(cluster.steps) + LONGEST_WAIT
        if not kind:
            return self._pass(end, lambda: self._leader() is not None)
        self._pass(cluster.now, lambda: False)
        self._turn += 1
        for count, (node, wait, rest) in enumerate(attempts(names, self._leader() or names[self._turn % len(names)])):
            if self._workload == "lock":
                self._release_locks(may_give_up=count >= len(names))
            elif self._workload == OWN and count >= len(names):  # It may be waiting for another request.
                cluster.ask(node, Request(self._rng.choice((READ, WRITE)), key, self._clients.last_value + 1, (), True))
            caller = cluster.ask(node, Request(kind, key, self._clients.last_value + 1, may_give_up=True))
            self._pass(cluster.now + wait, lambda: caller is None or caller.call is None)  # noqa: B023
            if self._pass(cluster.now + rest, lambda: worked[kind, key] > before):
                return True
            if cluster.now >= end or len(cluster.steps) >= self._last_step:
                break
        return False

    def _leader(self) -> str | None:
        hosts = self._cluster.hosts
        members = self._cluster.shared.members
        return next((name for name in members if hosts[name].server.status.role in LEADING), None)

    def _release_locks(self, may_give_up: bool) -> None:
        """Let each client release the lock that it may hold. One that gives up waiting cannot know, so it does too."""
        for caller in [*self._clients.callers.values()]:
            if caller.call and caller.call.request == "acquire" and self._cluster.plan.settings.waits_for_lock:
                continue
            releases = caller.may_hold_lock if caller.call is None else may_give_up
            if releases:
                self._cluster.ask(caller.server, Request(READ, 0, 0, may_give_up=may_give_up))
                self._pass(self._cluster.now, lambda: False)

    def _pass(self, until: int, is_done: Callable[[], bool]) -> bool:
        """Let time pass up to `until`, or until it `is_done`. Returns whether it is."""
        cluster = self._cluster
        while True:
            while cluster.fresh:
                cluster.deliver(cluster.fresh.popleft())
            if is_done():
                return True
            if len(cluster.steps) >= self._last_step:
                return False
            timers = ((host.name, *timer) for host in cluster.hosts.values() for timer in host.timers.items())
            first = min(((self._due_time(*timer), *timer) for timer in timers), default=None)
            if first is None or first[0] > until:
                if until > cluster.now + MS:
                    cluster.wait(until - cluster.now)
                return False
            due, node, name, timer = first
            if not cluster.fire(node, name, due - timer.earliest) and not cluster.fresh:
                return False

    def _due_time(self, node: str, name: str, timer: Timer) -> int:
        """When the timer runs out. Its length is drawn once, at random: servers may need that to break a tie."""
        if name == WAKE:
            return timer.earliest + self._cluster.lateness(node, NAP)
        if (node, name, timer) not in self._due:
            self._due[node, name, timer] = self._rng.randint(timer.earliest, timer.latest)
        return self._due[node, name, timer]
