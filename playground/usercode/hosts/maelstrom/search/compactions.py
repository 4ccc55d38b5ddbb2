"""Chooses runs in which the power fails while a server replaces its log by a snapshot.

A server that does this in two saves loses entries, or finds them at the wrong indexes. Lost entries show only if just a
majority had them, and that server then goes on with those who lack them. Misplaced ones show if the leader goes on.
"""

from playground.usercode.hosts.maelstrom.search.clients import WRITE
from playground.usercode.hosts.maelstrom.search.driver import Driver
from playground.usercode.hosts.maelstrom.search.host import Host

MOST_WRITES = 8
"""Enough to fill the small logs of a search twice."""


class Compactions:
    """Plays one run of this strategy. It needs a node that survives lost messages and power losses."""

    def __init__(self, driver: Driver) -> None:
        self._driver = driver
        self._cluster = driver.cluster
        self._until_cut = driver.rng.randint(1, 4)
        """Counts compactions. The leader's come before a follower's, and the first finds no older snapshot."""

    def play(self) -> None:
        driver = self._driver
        self._cluster.cuts_power = None
        driver.needs_a_leader()
        leader = driver.rng.choice(driver.names)
        group = driver.around(leader, len(driver.names) // 2 + 1)
        if not driver.take_over(leader, group):
            return
        self._cluster.cuts_power = self._choose_gap
        for _ in range(MOST_WRITES):
            driver.is_served(leader, group, WRITE)
            if self._until_cut <= 0:
                break
        if driver.leads(leader) and driver.chance(0.5):
            for _ in range(2):
                driver.is_served(leader, group, WRITE)
        driver.audit(2, [name for name in driver.names if name not in group])

    def _choose_gap(self, gaps: range) -> int | None:
        if not any(map(_may_compact, self._cluster.hosts.values())):
            return None
        self._until_cut -= 1
        return self._driver.rng.choice(gaps) if self._until_cut == 0 else None


def _may_compact(host: Host) -> bool:
    """Whether the server has applied entries in the turn that is under way, or does not report that."""
    applied = host.server.status.last_applied
    return applied is None or applied != host.status.last_applied
