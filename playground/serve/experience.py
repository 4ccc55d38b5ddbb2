"""What each real client has gone through, as far as its requests show it. None of this is part of a run's history.

A request has subjects, which are what the client needs it for: its kind, or its kind on certain partitions. A stall
lasts from a request until the first success for its subject, on whichever connection. A request is a retry if the last
one with one of its subjects and the same content has failed. All times are microseconds.
"""

from collections.abc import Hashable, Iterable, Sequence

from playground.health import CLIENT_IDLE_TIME
from playground.model import RequestFault

MOST_CLIENTS = 200
"""The most clients of one gateway. Further ones are counted together."""
OTHERS = "other clients"
UNNAMED = "unnamed clients"
MOST_SUBJECTS = 10_000
"""How many things one client can be known to wait for."""
STEADY = 1_000_000
"""A client that repeats a kind of request this often is taken to wait when its connection fails."""
OVERDUE = 100_000
"""A client that leaves has given up on a request whose reply is at least this late."""
STUCK = 3
"""A client is stuck if its last requests for a subject, at least this many, have all had the same error."""


class Experience:
    """The totals of one client."""

    def __init__(self) -> None:
        self.requests = self.failures = self.retries = self.broken_connections = self.longest_stall = 0
        self.longest_wait = 0
        """The longest stall, without the times in which the client had taken an error for an answer."""
        self.refused_at: dict[Hashable, int] = {}
        """By stalled subject: when its last request got an error, if none has followed."""
        self.resumed_at: dict[Hashable, int] = {}
        """By stalled subject: when the client last asked for something new after such a time."""
        self.failed: dict[Hashable, None] = {}
        """The subjects, each with the content of its request, that have failed and have not come again."""
        self.stalled_since: dict[Hashable, int] = {}
        """By subject."""
        self.errors: dict[Hashable, tuple[str, str, int]] = {}
        """By subject, if its last request had an error: the request's kind, the error, and how often in a row."""
        self.unreal_timeout = ""
        """What the real system would do about a timeout that the client has got here; empty if it would grant it."""

    def note_wait(self, time: int) -> None:
        """It has waited this long for something other than a reply."""
        self.longest_stall = max(self.longest_stall, time)
        self.longest_wait = max(self.longest_wait, time)

    def stuck(self) -> list[tuple[str, str, int]]:
        """The kinds of request on which the client is stuck, each with its error and how often that came."""
        worst = sorted(self.errors.values(), key=lambda each: each[2])
        return [(*key, count) for key, count in {it[:2]: it[2] for it in worst}.items() if count >= STUCK][::-1]


class Experiences(dict[str, Experience]):
    """By the name of the client."""

    def __missing__(self, name: str) -> Experience:
        return self.setdefault(name if len(self) < MOST_CLIENTS else OTHERS, Experience())


class Admitted:
    """One request, which counts in the experience of its client, with the fault that it meets at the wire."""

    __slots__ = (
        "began", "client", "content", "error", "fault", "has_failed", "kind", "subjects", "usual_wait", "words",
    )  # fmt: skip

    def __init__(
        self, client: Experience, kind: str, subjects: Sequence[Hashable], content: Hashable, began: int
    ) -> None:
        self.client = client
        self.kind = kind
        self.subjects = subjects
        self.content = content
        self.began = began
        self.fault: RequestFault | None = None
        self.usual_wait: int | None = 0
        """How long its reply takes by design; None if the program does not wait for it."""
        self.has_failed = False
        """An adapter sets this if the reply has an error that is the cluster's fault."""
        self.error = ""
        """The name of the error in its reply, if the adapter tells it."""
        self.words: Sequence[bytes] = ()
        """The whole command, if the adapter needs it to interpret the reply."""
        client.requests += 1
        again = [subject for subject in subjects if (subject, content) in client.failed] if client.failed else []
        for each in subjects if client.refused_at else ():
            if began - client.refused_at.pop(each, began) > CLIENT_IDLE_TIME and not again:
                client.resumed_at[each] = began
        if again:
            client.retries += 1
            for each in again:
                client.failed.pop((each, content), None)

    def succeed(self, now: int) -> None:
        """Its reply reaches the client."""
        since = self.began
        stalled = self.client.stalled_since
        for each in self.subjects if stalled else ():
            since = min(since, stalled.pop(each, since))
        self._stall(since, now)
        for each in self.subjects if self.client.resumed_at else ():
            self.client.resumed_at.pop(each, None)

    def fail(self, now: int, has_reply: bool) -> None:
        """It ends with an error, or without a reply."""
        client = self.client
        client.failures += 1
        if len(client.failed) < MOST_SUBJECTS:
            client.failed.update({(subject, self.content): None for subject in self.subjects})
        if has_reply and len(client.refused_at) + len(client.resumed_at) < MOST_SUBJECTS:
            client.refused_at.update(dict.fromkeys(self.subjects, now))
        self.hold_up(self.began)
        self._stall(min(client.stalled_since.get(subject, self.began) for subject in self.subjects), now)

    def note_error(self) -> None:
        """Its reply, with or without an error, is written."""
        errors = self.client.errors
        for each in self.subjects if errors or self.error else ():
            _, error, count = errors.pop(each, ("", "", 0))
            if self.error and len(errors) < MOST_SUBJECTS:
                errors[each] = self.kind, self.error, count + 1 if error == self.error else 1

    def hold_up(self, since: int) -> None:
        """The client cannot go on with its subjects."""
        for each in self.subjects if len(self.client.stalled_since) < MOST_SUBJECTS else ():
            self.client.stalled_since.setdefault(each, since)

    def is_overdue(self, now: int) -> bool:
        """Whether a client that leaves now has waited in vain. One that leaves during a long poll has not."""
        return self.usual_wait is not None and now > self.began + self.usual_wait + OVERDUE

    def _stall(self, since: int, now: int) -> None:
        client = self.client
        if self.usual_wait is not None and now - since - self.usual_wait > client.longest_wait:
            client.longest_stall = max(client.longest_stall, now - since - self.usual_wait)
            resumed = min(client.resumed_at.get(subject, since) for subject in self.subjects)
            client.longest_wait = max(client.longest_wait, now - max(since, resumed) - self.usual_wait)


class Progress:
    """How the requests of one connection fare.

    While a server is paused or cut off, its port is blocked: the gateway sees neither requests nor a client's leaving.
    """

    def __init__(self) -> None:
        self.is_broken = False
        """Whether a fault or its server ends the connection, and not its client."""
        self._last: Admitted | None = None
        """The last success that the program has waited for."""
        self._is_steady = self._was_blocked = False
        self._blocked_since: int | None = None
        self._waited = 0

    def block(self, under_way: Iterable[Admitted], now: int) -> None:
        """The client has sent something that stays in its socket for now."""
        if self._blocked_since is None:
            self._blocked_since = now
            self._was_blocked = True
            for each in under_way:
                each.hold_up(each.began)
            self._interrupt(now)

    def arrive(self, now: int) -> None:
        """Bytes reach the gateway."""
        self._waited = 0 if self._blocked_since is None else now - self._blocked_since
        self._blocked_since = None

    def began(self, now: int) -> int:
        """When the client has sent the request that is taken now."""
        waited = self._waited
        self._waited = 0
        return now - waited

    def answer(self, request: Admitted, now: int, has_ended: bool) -> None:
        """The reply is written. `has_ended` says whether the client has closed its side."""
        if self._was_blocked and has_ended:
            request.client.failures += 1  # It gave up at an unknown time, and may long be served elsewhere.
        elif request.has_failed:
            request.fail(now, has_reply=not has_ended)
        else:
            request.succeed(now)
            self._was_blocked = self._blocked_since is not None
            if request.usual_wait is not None:
                last = self._last
                self._last = request
                self._is_steady = last is not None and last.kind == request.kind and now - last.began < STEADY

    def end(self, under_way: Iterable[Admitted], now: int) -> None:
        for each in under_way:
            if self.is_broken or each.is_overdue(now):
                each.has_failed = True
                self.answer(each, now, has_ended=True)
        if self.is_broken and not self._was_blocked:
            self._interrupt(now)

    def _interrupt(self, now: int) -> None:
        if self._is_steady and self._last is not None and now - self._last.began < STEADY:
            self._last.hold_up(now)
