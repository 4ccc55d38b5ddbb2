"""Chooses a run round by round. In each, one server takes over with a majority, and then few hear what it does.

This finds the bugs that need several leaders, coordinators or proposers in turn. Random packets seldom line up so.
"""

from __future__ import annotations

from collections.abc import Iterable

from playground.systems.maelstrom.search.cluster import Packet
from playground.systems.maelstrom.search.driver import Driver


class Rounds:
    """One run. It needs a node that survives the loss of messages."""

    def __init__(self, driver: Driver) -> None:
        self._driver, self._cluster, self._rng = driver, driver.cluster, driver.rng
        allows, rate = driver.allows, driver.rate
        self._rivals = self._rng.sample(driver.names, 2) if driver.chance(0.75) else []
        """Two servers that take turns, since most bugs need one that comes back."""
        self._restarts = rate(allows.restarts, 0, 0, 0, 0.3, 0.8)
        self._stalls = rate(allows.loses_power and bool(self._restarts), 0, 0, 0.4)
        self._echoes = rate(allows.delays, 0, 0, 0.5, 1)
        self._unaware = rate(True, 0, 0.3, 0.8) if self._restarts or driver.chance(0.4) else 0
        """How often a deposed leader goes on as if it still led."""
        self._loss = rate(True, 0, 0, 0, 0.25)
        self._voters: list[str] = []
        self._audience: list[str] = []

    def play(self) -> None:
        driver, rng = self._driver, self._rng
        for number in range(rng.choice((3, 4, 4, 6))):
            actor = self._rivals[number % 2] if self._rivals and driver.chance(0.95) else rng.choice(driver.names)
            if not self._take_over(actor):
                continue
            self._echo(actor)
            for _ in range(rng.choice((1, 1, 1, 2))):
                self._act(actor)
                if len(ignorant := driver.ignorant()) >= driver.majority:
                    driver.audit(ignorant, len(ignorant))
                    return
        driver.audit(driver.ignorant() or self._outsiders(), 2 if driver.chance(0.5) else 1)

    def _outsiders(self) -> list[str]:
        """Those that have missed the last actor's work."""
        return [each for each in self._driver.names if each not in self._audience]

    def _take_over(self, actor: str) -> bool:
        driver = self._driver
        driver.loss = 0
        if driver.leads(actor):
            informed = [each for each in self._voters if each != actor]
            if informed and not driver.chance(self._unaware):
                driver.time_out(actor)
                driver.talk((actor, self._rng.choice(informed)))
            if driver.leads(actor):
                return True
        for _ in range(2):
            voters = driver.around(actor, driver.majority, self._outsiders() if driver.chance(0.75) else ())
            self._stall(voters)
            has_taken_over = driver.take_over(actor, voters, 2)
            self._restart(each for each in voters if self._cluster.hosts[each].is_stalled)
            if has_taken_over:
                self._voters = voters
                return True
            self._echo(actor)
        return bool(driver.leads(actor)) or driver.chance(0.2)

    def _act(self, actor: str) -> None:
        """The actor gets requests, and repeats itself, while a random group hears it."""
        driver, rng = self._driver, self._rng
        few = driver.majority - 1
        size = rng.choice(
            (1, few, driver.majority, driver.majority) if self._restarts else (1, *[few] * 4, few + 1, few + 1)
        )
        audience = driver.around(actor, size, self._rivals if driver.chance(0.2) else ())
        self._stall(audience)
        for _ in range(rng.choice((0, 1, 1, 1, 2, 2))):
            driver.ask(actor)
        if driver.leads(actor) is None:  # A request may have a first phase of its own, which needs a majority.
            driver.talk(self._voters, rng.choice((0, 0, 2, 2, 4)))
        driver.loss = self._loss
        driver.talk(audience)
        for _ in range(rng.choice((0, 1, 1, 2)) if size > 1 else 0):
            driver.time_out(actor)
            driver.talk(audience)
        for each in audience[1:]:
            if driver.chance(0.3):
                self._echo(each)
        self._audience, spared = audience, self._rivals if driver.chance(0.6) else ()
        concerned = (each for each in dict.fromkeys((*audience, *self._voters)) if each not in spared)
        self._restart(each for each in concerned if driver.chance(self._restarts))
        self._restart(each for each in audience if self._cluster.hosts[each].is_stalled)

    def _stall(self, group: list[str]) -> None:
        if self._driver.chance(self._stalls):
            self._cluster.stall(self._rng.choice(group))

    def _restart(self, nodes: Iterable[str]) -> None:
        for each in nodes:
            self._driver.restart(each)

    def _echo(self, node: str) -> None:
        """Perhaps deliver old messages to the server, late or a second time: one of each type from each sender."""
        if not self._driver.chance(self._echoes):
            return
        cluster, rng = self._cluster, self._rng
        for source in self._driver.names:
            by_type: dict[str, list[Packet]] = {}
            for each in cluster.links.get((source, node), ()):
                if cluster.can_deliver(each) and each not in cluster.fresh:
                    by_type.setdefault(each.message.type_name, []).append(each)
            for packets in by_type.values():
                if self._driver.chance(0.7):
                    cluster.deliver(packets[-1] if self._driver.chance(0.5) else rng.choice(packets))
