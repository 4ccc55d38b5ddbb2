"""What a lesson's picture of one key's replicas shows, at any moment of a run."""

from collections.abc import Iterator
from importlib import import_module
from typing import NamedTuple

from playground.cluster import Session, play_again
from playground.io import visible
from playground.system_api import Extra, Fact, KeyObserver, Request, time_of_day
from playground.text import listed

LATEST = 2
"""How many requests stand below a client."""


class KeyState(NamedTuple):
    """The key in one service now, with the requests since the picture began."""

    observer: KeyObserver
    requests: list[Request]

    def of_server(self, name: str) -> list[Fact]:
        """The rows below a server's name."""
        return [*self.observer.holdings(name), *self._trouble(name)]

    def of_client(self, name: str) -> list[Fact]:
        """The rows below a client's name. A timeline has its requests already."""
        extras = self.observer.extras
        clock = [Fact(f"clock {time_of_day(self.observer.clock(name))}")] if "clocks" in extras else []
        has_stamps = "clocks" in extras and "replaces" not in extras
        own = [
            request.fact(has_stamps) for request in self.requests if request.client == name and "timeline" not in extras
        ]
        return [*clock, *(self._trouble(name) or own[-LATEST:])]

    def quorums(self) -> Iterator[tuple[Request, str, str]]:
        """The latest write and the latest read after it, if they succeeded, with a verb and its object for each."""
        if "quorums" not in self.observer.extras:
            return
        writes = [request for request in self.requests if request.written is not None]
        if writes and writes[-1].quorum:
            yield writes[-1], "confirmed", "write"
        if self.requests and self.requests[-1].written is None and self.requests[-1].quorum:
            yield self.requests[-1], "answered", "read"

    def _trouble(self, name: str) -> list[Fact]:
        node = self.observer.world.node(name)
        if not node.up:
            return [Fact("down", "bad")]
        service = self.observer.spec.name
        if service in node.factories and service not in node.machines:
            return [Fact("stopped", "bad")]
        return [Fact("paused", "bad")] if node.paused else []


class Replicas:
    """A picture of `key` that begins at the instant `since`.

    It observes a second run of its own, so that it can also show a copy of the session, or an earlier moment.
    """

    def __init__(self, key: str, extras: tuple[Extra, ...], since: int) -> None:
        self._key = key
        self._extras = extras
        self._since = since
        self._shown: Session | None = None
        self._second: Session | None = None
        self._observers: dict[str, KeyObserver] = {}

    def state(self, session: Session, service: str) -> KeyState | None:
        """None for a service whose system has no such picture."""
        if not session.system(service).replicas:
            return None
        if self._second is None or session is not self._shown:
            self._second = self._observed_copy(session)
            self._shown = session
        play_again(self._second, session.recording())
        observer = self._observers[service]
        return KeyState(observer, [request for request in observer.requests.values() if request.began >= self._since])

    def _observed_copy(self, session: Session) -> Session:
        second = Session(session.spec, session.seed)
        second.kept = session.kept
        for spec in session.spec.services:
            if module := session.system(spec.name).replicas:
                observer = import_module(module).KEY_OBSERVER(second.world, spec, self._key, self._extras)
                second.watch(spec.name, observer.observe, only_servers=False)
                self._observers[spec.name] = observer
        return second

    def sentences(self, session: Session) -> Iterator[str]:
        """The picture as text: a line for each machine, for each bar of the timeline, and for each bracket."""
        for spec in session.spec.services:
            if (state := self.state(session, spec.name)) is not None:
                yield f"The key {visible(self._key)} in {spec.name}:"
                yield from (f"  {line}" for line in self._lines(session, state))

    def _lines(self, session: Session, state: KeyState) -> Iterator[str]:
        for name in session.world.names:
            if facts := state.of_client(name) if name in session.spec.clients else state.of_server(name):
                yield f"{name}: {'; '.join(fact.text for fact in facts)}"
        for client_request in state.requests if "timeline" in self._extras else ():
            end = "" if client_request.ended is None else f" to {client_request.ended / 1e6:.3f} s"
            yield f"From {client_request.began / 1e6:.3f} s{end}, {client_request.client} {client_request.fact().text}"
        for request, verb, noun in state.quorums():
            yield f"{listed(sorted(request.quorum))} {verb} the {noun}."
