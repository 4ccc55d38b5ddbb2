"""Chooses a run in which a leader is replaced as fast as its rival's timers allow, and is then asked to read.

This finds the leases that outlast a leader: those that are too long, that are counted from a late reply or renewed by a
minority, and those that the followers do not honour or forget in a restart.
"""

from playground.usercode.hosts.maelstrom.search.clients import READ, WRITE
from playground.usercode.hosts.maelstrom.search.driver import QUIET, Driver


class Leases:
    """Plays one run of this strategy. It needs a node that survives the loss of messages."""

    def __init__(self, driver: Driver) -> None:
        self._driver = driver
        self._cluster = driver.cluster
        self._leader, self._rival = driver.rng.sample(driver.names, 2)

    def play(self) -> None:
        driver = self._driver
        leader = self._leader
        rival = self._rival
        key = self._driver.keys[0]
        if not (driver.take_over(leader, driver.names) and driver.is_served(leader, driver.names, WRITE, key)):
            return
        others = [name for name in driver.names if name not in (leader, rival)]
        supporters, voters = (driver.around(first, driver.majority, others) for first in (leader, rival))
        if driver.chance(0.25):  # All get a write, and their replies stay under way.
            driver.ask(leader, WRITE, key)
            driver.talk(driver.names, 1)
            self._cluster.fresh.clear()
        else:
            self._renew(supporters, driver.rng.choice((1, 2, 4, 7)))
        if driver.chance(0.3):  # A lease may begin only with a read.
            driver.is_served(leader, supporters, READ, key)
        if driver.chance(0.3):
            for name in voters[1:]:
                driver.restart(name)
        # The read shows that a write which is still open has taken effect, so that it cannot be the newest later.
        served = (driver.is_served(rival, voters, kind, key) for kind in (READ, WRITE))
        if driver.take_over(rival, voters) and all(served):
            self._ask_the_deposed([name for name in driver.names if name not in voters], key)

    def _renew(self, group: list[str], times: int) -> None:
        """Let the leader renew its lease with this group, so many `times`. The last replies may stay under way.

        Meanwhile the rival hears nothing, and its timers become due.
        """
        for left in reversed(range(times)):
            self._driver.time_out(self._leader)
            self._driver.talk(group, 1 if not left and self._driver.chance(0.4) else QUIET)
        self._cluster.fresh.clear()

    def _ask_the_deposed(self, unaware: list[str], key: int) -> None:
        """Read at the old leader: at once, after the replies under way, and after the `unaware` have answered again."""
        driver = self._driver
        cluster = self._cluster
        leader = self._leader
        driver.read_at((leader,), key)
        for name in driver.names:
            first = next((packet for packet in cluster.links.get((name, leader), ()) if not packet.deliveries), None)
            if first is not None and name != self._rival:
                cluster.deliver(first)
        driver.read_at((leader,), key)
        self._renew(unaware, 1)
        driver.read_at(unaware, key)
