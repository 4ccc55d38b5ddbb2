"""Chooses a run packet by packet. This finds the bugs that need a single late or copied message, or a race.

Each run draws its own rates, and leaves some kinds of faults out (swarm testing, Groce and others 2012).
"""

from playground.usercode.hosts.maelstrom.search.driver import Driver
from playground.usercode.hosts.maelstrom.search.steps import Packet


class Packets:
    """Plays one run of this strategy, with the rates of faults that it draws at the start."""

    def __init__(self, driver: Driver) -> None:
        self._driver = driver
        self._cluster = driver.cluster
        self._rng = driver.rng
        allows = driver.allows
        rate = driver.rate
        self._asks = rate(True, 0.05, 0.1, 0.25)
        self._cuts = rate(allows.loses, 0, 0.02, 0.05, 0.1)
        self._restarts = rate(allows.restarts, 0, 0, 0.02, 0.05)
        self._stalls = rate(allows.loses_power, 0, 0, 0, 0.03)
        self._hurry = rate(True, 0, 0.01, 0.05, 0.15)
        """How often a timer runs out although packets are under way."""
        self._waits = rate(True, 0, 0, 0, 0.03)
        self._holds = rate(allows.loses or allows.reorders, 0, 0.05, 0.2, 0.4)
        self._copies = rate(allows.copies, 0, 0, 0.1, 0.4)
        self._shuffles = rate(True, 0, 0.3, 1)
        """How often the next packet is that of a random link, and not the oldest."""
        self._burst = self._rng.choice((1, 1, 2, 3))
        """So many requests come at once, to race with each other."""
        self._cut_off: list[str] = []
        self._late: list[Packet] = []

    def play(self) -> None:
        driver = self._driver
        is_watchful = self._driver.chance(0.5)
        for _ in range(self._rng.choice((40, 80, 160))):
            if driver.chance(self._cuts):
                self._cut_off = self._rng.sample(driver.names, self._rng.randint(0, len(driver.names) // 2))
            if not self._strike():
                self._go_on()
            if is_watchful:
                driver.audit_if_suspicious()
        if driver.chance(0.3):
            driver.talk(driver.names)
        driver.audit_if_suspicious()
        if driver.chance(0.7):
            driver.audit(2)

    def _strike(self) -> bool:
        """Perhaps inject a fault of a server, and say whether. A stalled disk only matters if the power fails soon."""
        driver = self._driver
        rng = self._rng
        stalled = [host.name for host in self._cluster.hosts.values() if host.is_fenced] if self._stalls else []
        if stalled and driver.chance(0.3):
            driver.restart(rng.choice(stalled))
        elif driver.chance(self._restarts):
            last = self._cluster.steps[-1].node if self._cluster.steps else ""
            one = last if last in driver.names and driver.chance(0.5) else rng.choice(driver.names)
            for name in driver.names if driver.chance(0.15) else (one,):
                driver.restart(name)
        elif driver.chance(self._stalls):
            self._cluster.stall(rng.choice(driver.names))
        elif driver.changes and driver.chance(0.04):
            driver.change_members()
        elif driver.chance(self._waits):
            driver.wait()
        else:
            return False
        return True

    def _go_on(self) -> None:
        driver = self._driver
        cluster = self._cluster
        rng = self._rng
        late = self._late
        if driver.chance(self._asks / self._burst**2):
            self._ask()
        elif late and driver.chance((self._holds + self._copies + self._cuts) / 3):
            # Mostly one of the packets that were held back last.
            self._deliver(late.pop(-1 - min(int(rng.expovariate(0.2)), len(late) - 1)))
        elif driver.chance(self._hurry) and driver.time_out(rng.choice(driver.names)):
            pass
        elif cluster.fresh:
            self._pass_a_packet()
        elif driver.chance(0.3) or not self._fire_next():
            self._ask()

    def _ask(self) -> None:
        """Make a burst of requests. A leader is asked more often, because the others may only refuse."""
        driver = self._driver
        leaders = [name for name in driver.names if driver.leads(name)] if driver.chance(0.6) else []
        for _ in range(self._burst):
            driver.ask(self._rng.choice(leaders or driver.names))

    def _pass_a_packet(self) -> None:
        """Deliver the next packet that is neither lost nor held back."""
        driver = self._driver
        fresh = self._cluster.fresh
        while fresh:
            chosen = self._rng.choice(fresh) if driver.chance(self._shuffles) else fresh[0]
            packet = next(
                waiting for waiting in fresh if waiting.source == chosen.source and waiting.target == chosen.target
            )
            fresh.remove(packet)
            is_cut = (packet.source in self._cut_off) != (packet.target in self._cut_off)
            is_reliable = not driver.allows.loses or packet.is_reliable
            if not (is_cut or driver.chance(self._holds)) or (is_reliable and not driver.allows.delays):
                if driver.chance(self._copies):
                    self._late.append(packet)
                self._deliver(packet)
                return
            if is_reliable or driver.chance(0.5):
                self._late.append(packet)

    def _deliver(self, packet: Packet) -> None:
        """Where it may, the packet overtakes those of its link that are held back."""
        if self._driver.allows.reorders:
            self._cluster.deliver(packet)
        else:
            self._driver.deliver(packet)

    def _fire_next(self) -> bool:
        """Fire the timer that runs out first when each gets a random length, as in a real run."""
        timers = (
            (timer.earliest + self._rng.random() * (timer.latest - timer.earliest + 1), host.name, name)
            for host in self._cluster.hosts.values()
            for name, timer in host.timers.items()
        )
        first = min(timers, default=None)
        return first is not None and self._driver.fire(*first[1:])
