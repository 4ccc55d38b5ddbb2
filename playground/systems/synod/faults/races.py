"""The races of single-decree Paxos, for the profile `rounds`.

A service decides only once, so a race needs one in which nothing was proposed yet. It makes the first proposals itself.
"""

from collections.abc import Callable
from functools import partial

from algorithms.ballots import NO_BALLOT
from algorithms.synod.commands import Learn, Propose
from algorithms.synod.settings import SynodSettings
from algorithms.synod.view import SynodView
from nodes.observation import Turn
from playground.model import Ask, ServiceSpec
from playground.nemesis import GLANCE, ROUND_TRIP, STEP_TIMEOUT, Lines, Names, Race, Stage, minority_of
from playground.systems.synod.lookup import views


def races(stage: Stage, service: ServiceSpec) -> list[Race]:
    injector = stage.injector
    if not (isinstance(service.settings, SynodSettings) and service.settings.backoff):
        return []  # One more proposer could begin a duel that never ends.
    if not (stage.picker.ordinary_clients and injector.permits("cut") and injector.permits("hold")):
        return []
    chosen = [_delay_the_promises, _report_two_values]
    if injector.permits("power-loss"):
        chosen += [_restart_the_proposer] * 2
    return [partial(race, Decree(stage, service.name)) for race in chosen]


class Decree:
    """The one decision of a service."""

    def __init__(self, stage: Stage, service: str) -> None:
        self.stage = stage
        self._service = service

    def untouched_acceptors(self) -> Names:
        """The acceptors that run, in a random order. There are none if a ballot has begun."""
        found = views(self.stage.picker.session.world, self._service)
        if any(max(view.promised, view.ballot) > NO_BALLOT for view in found.values()):
            return ()
        return self.stage.picker.shuffled(tuple(name for name, view in found.items() if name in view.acceptors))

    def ask(self, *requests: Propose | Learn) -> Lines:
        """Servers that the scenario's steps have stopped meanwhile are left out."""
        picker = self.stage.picker
        for request in requests:
            if request.server in views(picker.session.world, self._service):
                yield from self.stage.injector.do(Ask(request, picker.any(picker.ordinary_clients), self._service))

    def wait_until(self, server: str, holds: Callable[[SynodView], bool]) -> Lines:
        def is_so() -> bool:
            view = self.stage.picker.session.world.view(server, self._service)
            return isinstance(view, SynodView) and holds(view)

        yield from self.stage.injector.wait_until(is_so, STEP_TIMEOUT // 2, GLANCE)

    def wait_for_message(self, server: str, kind: str) -> Lines:
        """Until the instant at which the server sends it."""
        steps = self.stage.steps

        def sends_it(turn: Turn) -> bool:
            return turn.node == server and turn.service == self._service and kind in steps.sent(turn)

        yield from steps.wait_for(self.stage.injector, sends_it, STEP_TIMEOUT // 2)


def _restart_the_proposer(decree: Decree) -> Lines:
    """A proposer loses power as phase 2 begins, and then proposes another value. A minority gets both, late."""
    injector = decree.stage.injector
    picker = decree.stage.picker
    servers = decree.untouched_acceptors()
    if len(servers) < 3:
        return
    size = picker.any((minority_of(servers), minority_of(servers), 1))
    proposer = servers[0]
    quorum = servers[1:-size]
    late = servers[-size:]
    yield from injector.hold("late", (proposer,), late)
    yield from injector.cut("apart", quorum, late)
    yield from injector.cut("lost", (proposer,), quorum, message="Accept")
    yield from decree.ask(Propose("early", proposer))
    yield from decree.wait_for_message(proposer, "Accept")
    yield from injector.begin("power-loss", (proposer,))  # Its own acceptance may not be on disk yet.
    yield from injector.end((proposer, "lost"))
    yield from decree.ask(Propose("late", proposer))
    yield from decree.wait_until(proposer, lambda it: it.chosen is not None)
    yield from injector.end(("late",))
    yield from decree.ask(*map(Learn, late))
    yield from injector.wait(2 * ROUND_TRIP)


def _delay_the_promises(decree: Decree) -> Lines:
    """A proposer gets the promises for its first ballot only in a later one. Meanwhile a rival's value is chosen."""
    injector = decree.stage.injector
    picker = decree.stage.picker
    servers = decree.untouched_acceptors()
    if len(servers) < 3:
        return
    slow = servers[0]
    rival = servers[1]
    others = servers[1:]
    yield from injector.hold("promises", others, (slow,), "Promise")
    for kind in ("Accept", "Accepted"):
        yield from injector.cut("news", others, (slow,), message=kind)
    yield from decree.ask(Propose("early", slow))
    for acceptor in others:
        yield from decree.wait_until(acceptor, lambda it: it.promised > NO_BALLOT)
    yield from injector.cut("rival", (slow,), others)
    yield from decree.ask(Propose("late", rival))
    yield from decree.wait_until(rival, lambda it: it.chosen is not None)
    if picker.sometimes(0.25):
        yield from injector.restart((slow,))
        yield from decree.ask(Propose("early", slow))
    yield from decree.wait_until(slow, lambda it: it.phase == "prepare")
    yield from injector.end()
    yield from decree.wait_until(slow, lambda it: it.chosen is not None)


def _report_two_values(decree: Decree) -> Lines:
    """Only its proposer accepts the first value. It misses the choice of another, and then both are reported to it."""
    injector = decree.stage.injector
    servers = decree.untouched_acceptors()
    if len(servers) < 3:
        return
    first = servers[0]
    rival = servers[1]
    others = servers[1:]
    yield from injector.cut("lost", (first,), others, message="Accept")
    yield from decree.ask(Propose("early", first))
    yield from decree.wait_until(first, lambda it: it.accepted > NO_BALLOT)
    yield from injector.cut("apart", (first,), others, both=True)
    yield from decree.ask(Propose("late", rival))
    yield from decree.wait_until(rival, lambda it: it.chosen is not None)
    yield from injector.end(("lost", "apart"))
    yield from injector.cut("news", others, (first,), message="Accepted")
    yield from decree.wait_until(first, lambda it: it.phase == "prepare")
    yield from decree.wait_until(first, lambda it: it.phase == "accept")
    yield from injector.end(("news",))
    yield from decree.wait_until(first, lambda it: it.chosen is not None)
