"""Chooses a run phase by phase, for protocols in which any server asks a quorum and then asks again, as in Paxos.

Once such a protocol has decided, nothing more can go wrong, so most attempts here are left unfinished. Clients hardly
see an answer in these runs; it takes a rule about the servers' attributes to notice a failure.
"""

from playground.usercode.hosts.maelstrom.search.driver import Driver


class Phases:
    """Plays one run of this strategy. It needs a node that survives the loss of messages."""

    def __init__(self, driver: Driver) -> None:
        self._driver = driver
        self._cluster = driver.cluster
        self._rng = driver.rng
        allows = driver.allows
        rate = driver.rate
        driver.copies = rate(allows.copies, 0, 0, 0, 0.7)
        self._stragglers = rate(allows.delays, 0, 0.5, 0.9)
        self._echoes = rate(allows.delays, 0, 0, 0.5)
        self._stalls = rate(allows.loses_power, 0, 0.3, 0.6)
        self._restarts = rate(allows.restarts, 0, 0, 0.3)

    def play(self) -> None:
        driver = self._driver
        rng = self._rng
        majority = self._driver.majority
        actors = rng.sample(driver.names, rng.choice((1, 2, 2, 2, 3)))
        for _ in range(len(actors) + rng.randint(1, 2)):
            actor = rng.choice(actors)
            began = self._cluster.now
            self._cluster.fresh.clear()
            driver.time_out(actor)
            if not self._cluster.fresh or driver.chance(0.3):
                driver.ask(actor)
            self._phase(actor, majority + rng.choice((-1, 0, 0, 0, 1)), began)
            self._phase(actor, rng.choice((1, majority - 1, majority - 1, majority, majority)), began)
            for host in self._cluster.hosts.values():
                if host.is_stalled or driver.chance(self._restarts):
                    driver.restart(host.name)
                if driver.chance(self._echoes):
                    driver.echo(host.name)

    def _phase(self, actor: str, size: int, began: int) -> None:
        """So many servers hear the actor. Their replies may be lost, or mixed with those from before `began` (us)."""
        driver = self._driver
        group = driver.around(actor, size)
        driver.talk(group, 1)
        if driver.chance(self._stalls):
            self._cluster.stall(actor if driver.chance(0.5) else self._rng.choice(driver.names))
        driver.talk(group if driver.chance(0.85) else (), 1)
        driver.deliver_stragglers(actor, began, self._stragglers)
