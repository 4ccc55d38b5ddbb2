"""Plays a session again with checkers and meters, for a question about its past.

Nobody knows in advance whether such a question will come, from a step or a lesson, and to measure and check every
session would slow all of them down. So the first question starts a second run of the same spec, seed and interventions,
and each later one lets that run catch up. It has the same history.
"""

from collections import Counter
from weakref import WeakKeyDictionary

from algorithms.machine import Received
from nodes.observation import Observation, Turn
from playground.cluster import Session
from playground.cluster.event_log import fault_line
from playground.language import faults_of, parse
from playground.meters.recorder.full import FullRecorder
from playground.meters.recorder.traffic import Traffic
from playground.model import Sort


class SecondRun:
    """The checked copy of a session, and what it has counted. `of` finds or makes it."""

    def __init__(self, session: Session) -> None:
        self._clients = session.spec.clients
        self._systems = {service.name: session.system(service.name) for service in session.spec.services}
        self.traffic = Traffic(session.spec.services)
        self.requests: Counter[tuple[str, str]] = Counter()
        """By node and service: the messages from clients, without bare acknowledgements of a channel."""
        self.faults = 0
        self.run = FullRecorder(session.spec, session.seed, observers=(self.traffic.observe, self._observe))
        self.run.session.given = session.given
        self.run.session.kept = session.kept

    @staticmethod
    def of(session: Session) -> SecondRun:
        """The session's own, which has caught up with it."""
        if session not in _SECOND_RUNS:
            _SECOND_RUNS[session] = SecondRun(session)
        _SECOND_RUNS[session].catch_up(session)
        return _SECOND_RUNS[session]

    def catch_up(self, session: Session) -> None:
        """Repeat what has happened in `session` since the last time."""
        new = session.interventions[len(self.run.session.interventions) :]
        self.run.replay(new, session.world.now)
        self.faults += sum(breaks_something(intervention.text) for intervention in new)

    def _observe(self, seen: Observation) -> None:
        if type(seen) is Turn and type(seen.event) is Received and seen.event.source in self._clients:
            carried = self._systems[seen.service].messaging.payload(seen.event.message)
            self.requests[seen.node, seen.service] += carried is not None


_SECOND_RUNS: WeakKeyDictionary[Session, SecondRun] = WeakKeyDictionary()


def second_run(session: Session) -> FullRecorder:
    """A run with the history of `session` so far, with its operations and its checkers."""
    return SecondRun.of(session).run


def breaks_something(command: str) -> bool:
    """Whether a resolved command counts in `faults()`: requests and repairs do not."""
    return any(fault_line(fault)[0] in (Sort.DOWN, Sort.TROUBLE) for fault in faults_of(parse(command)))
