"""Who leads a service or a shard, and the times at which nobody has. Times are microseconds of true time."""

from algorithms.machine import Record


class Vacancy(Record, frozen=True):
    """No leader worked from `began` to `ended`. `why` says what prevented an election; empty if nothing did."""

    began: int
    ended: int
    why: str


class Seat:
    """Who has worked as the leader of a service or a shard, and how long nobody has."""

    def __init__(self, at: int) -> None:
        self.leader = ""
        """Empty while the seat is vacant."""
        self.since = at
        self.last = ""
        """The present leader, or else the one before."""
        self.former = ""
        """The server from which the present leader took over; empty if it is the first, or has followed itself."""
        self.changes = 0
        """How often another server was assigned, even if it could not work as the leader."""
        self._assigned = ""
        self.longest_gap = 0
        """The longest time from one leader to the next. The wait for the first does not count."""
        self.why = ""
        """What prevents an election while the seat is vacant; empty if nothing does."""
        self._vacant = 0
        self._longest = Vacancy(0, 0, "")

    def give(self, leader: str, at: int) -> None:
        """Note that this server leads from `at` on; an empty name means that nobody does."""
        if leader == self.leader:
            return
        self._vacant = self.time_vacant(at)
        self._longest = self.longest_vacancy(at)
        if leader and self.last and not self.leader:
            self.longest_gap = max(self.longest_gap, at - self.since)
        self.former = ""
        if leader and self.last not in ("", leader):
            self.former = self.last
        self.leader = leader
        self.last = leader or self.last
        self.since = at
        self.why = ""

    def assign(self, leader: str) -> None:
        """Note that the metadata name this running server as the leader; an empty name changes nothing."""
        if leader and self._assigned not in ("", leader):
            self.changes += 1
        self._assigned = leader or self._assigned

    def time_vacant(self, now: int) -> int:
        """The total time without a leader."""
        return self._vacant if self.leader else self._vacant + now - self.since

    def longest_vacancy(self, now: int) -> Vacancy:
        """The longest time without a leader, which may be the present one."""
        is_longer = not self.leader and now - self.since > self._longest.ended - self._longest.began
        return Vacancy(self.since, now, self.why) if is_longer else self._longest
