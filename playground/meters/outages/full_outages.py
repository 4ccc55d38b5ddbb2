"""Finds the full outages of a service: the times in which no request at all was served.

One lasts from the first request that is not served until the next success. It counts if that takes at least
`slow_threshold`, and if every client that uses the service is affected or the success itself had to wait that long. So
a service has no outage while it has no traffic, nor while one client is partitioned and the others are served promptly,
nor if the very next request is served promptly, unless a client has waited for the first until it failed.
"""

from collections.abc import Callable, Collection

from playground.health import CLIENT_IDLE_TIME, SLOW_THRESHOLD

NO_OUTAGE = range(0)


class FullOutages:
    """Tell it of each request's beginning and end, in the order of time (us).

    If only some clients ask all the time, they are the `regulars`. It is then enough that all of these are affected:
    the silence of a client that has carried a single command must not hide the outage. `length_of` measures
    an outage from the time in which no request was served.
    """

    def __init__(
        self,
        slow_threshold: int = SLOW_THRESHOLD,
        regulars: Collection[str] = (),
        length_of: Callable[[range], int] = len,
    ) -> None:
        self.length_of = length_of
        self.slow_threshold = slow_threshold
        self._regulars = regulars
        self._longest = 0
        self._open = 0
        self._used: dict[str, int] = {}
        """By client: when one of its requests last began or ended."""
        self._unserved: dict[str, int] = {}
        """By client: when it first asked since the last success."""
        self._is_certain = False
        """Whether all clients have been affected at some moment since then, or the servers were seen to be down."""
        self.asked = 0
        """How many requests have begun since then."""
        self._has_given_up = False
        """Whether a request has failed since then after a long wait."""
        self._since = 0
        """When the first of them began."""
        self._last_end = 0

    def begin(self, client: str, at: int) -> range:
        """A request begins. Returns the outage that turns out to be over, which is usually empty."""
        ended = NO_OUTAGE
        if self._is_forgotten(at):
            ended = self._close(self._last_end, has_waited=False)
        self._open += 1
        self._ask(client, at)
        return ended

    def end(self, client: str, began: int, at: int, is_served: bool) -> range:
        """A request ends. Returns the outage that ends with it, which is usually empty."""
        self._open -= 1
        self._last_end = self._used[client] = at
        has_waited = at - began >= self.slow_threshold
        if not is_served:
            self._has_given_up |= has_waited
            return NO_OUTAGE
        if self.asked == 2 and not (has_waited or self._has_given_up):  # The very next request was served at once.
            self._unserved = {}
        return self._close(at, has_waited)

    def confirm(self) -> None:
        """The servers cannot serve anybody, so it does not matter which clients have asked."""
        self._is_certain = True

    @property
    def unserved(self) -> list[str]:
        """The clients that have asked since the last success."""
        return sorted(self._unserved)

    def users(self, now: int) -> list[str]:
        """The clients that use the service now."""
        return [client for client in self._clients() if client in self._unserved or not self._is_gone(client, now)]

    def present(self, now: int) -> range:
        """The outage that is under way; empty if there is none."""
        return NO_OUTAGE if self._is_forgotten(now) else self.unfinished(now)

    def unfinished(self, now: int) -> range:
        """The outage that no success has ended, even if the clients have given up since."""
        stretch = self._stretch(now)
        return stretch if len(stretch) >= self.slow_threshold and self._affects_all(stretch.stop) else NO_OUTAGE

    def longest(self, now: int) -> int:
        """The length of the longest outage so far."""
        return max(self._longest, self.length_of(self.unfinished(now)))

    def _ask(self, client: str, at: int) -> None:
        if not self._unserved:
            self._since = at
            self.asked = 0
            self._is_certain = False
            self._has_given_up = False
        elif at - self._since >= self.slow_threshold:
            self._is_certain = self._affects_all(at)
        self.asked += 1
        self._unserved.setdefault(client, at)
        self._used[client] = at

    def _stretch(self, now: int) -> range:
        """The time since the first unserved request. While none is open, nothing was seen after the last failure."""
        if not self._unserved:
            return NO_OUTAGE
        return range(self._since, now if self._open else self._last_end)

    def _is_forgotten(self, now: int) -> bool:
        """Whether all clients have stopped asking."""
        return not self._open and now - self._last_end > CLIENT_IDLE_TIME

    def _affects_all(self, now: int) -> bool:
        """Whether every client that uses the service has gone unserved for a while."""
        return self._is_certain or all(self._is_unserved_or_gone(client, now) for client in self._clients())

    def _clients(self) -> Collection[str]:
        return [client for client in self._used if client in self._regulars] or self._used

    def _is_unserved_or_gone(self, client: str, now: int) -> bool:
        if client in self._unserved:  # A request that has only just begun proves nothing.
            return now - self._unserved[client] >= self.slow_threshold // 2
        return self._is_gone(client, now)

    def _is_gone(self, client: str, now: int) -> bool:
        return now - self._used[client] > CLIENT_IDLE_TIME

    def _close(self, at: int, has_waited: bool) -> range:
        is_long = bool(self._unserved) and at - self._since >= self.slow_threshold
        outage = NO_OUTAGE
        if is_long and (has_waited or self._affects_all(at)):
            outage = range(self._since, at)
            self._longest = max(self._longest, self.length_of(outage))
        self._unserved = {}
        return outage
