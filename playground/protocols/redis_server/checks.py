"""Checks that Redis keeps what it has acknowledged, and names the setting that allows a loss."""

from collections.abc import Callable

from algorithms.machine import counted
from algorithms.redis_server.machine import Replication
from algorithms.redis_server.messages import Entry
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.checks import LINEARIZABILITY_GUARANTEE, LINEARIZABLE, CheckResult, Findings, Harm
from playground.io import brief, visible
from playground.protocols.redis_server.messages import Position
from playground.protocols.redis_server.server import RedisServer
from playground.protocols.redis_server.views import described

LOST_WRITE = "lost-write"
GUARANTEES = {LOST_WRITE: "no acknowledged write is lost", LINEARIZABLE: LINEARIZABILITY_GUARANTEE}


class LostWrites:
    """A write is lost once a client has its reply and the newest primary lacks it. It is also the watcher."""

    names = (LOST_WRITE,)
    rules = 1

    def __init__(self, world: World, service: str) -> None:
        self._world = world
        self._service = service
        self._findings = Findings(world)
        self.harm = Harm()
        self._acknowledged: list[Position] = []
        self._logs: dict[str, list[Entry]] = {}
        """By history: the log of the primary that has written it, which outlives that primary here."""
        self._newest: Replication | None = None
        self._server: RedisServer | None = None
        """The machine of `_newest`, which keeps its engine after a kill."""
        self._history = ""
        self._doomed = False
        """Whether a write of an old primary was reported since the last fail-over."""
        for node in world.names:
            self._look_at(node)

    @property
    def violations(self) -> tuple[str, ...]:
        return self._findings.sentences()

    def observe(self, observation: Observation) -> None:
        if type(observation) is Turn and observation.service == self._service:
            self._look_at(observation.node)

    def _look_at(self, node: str) -> None:
        machine = self._world.machine(node, self._service)
        if not isinstance(machine, RedisServer):
            for each in getattr(machine, "acknowledged", ()):
                self._acknowledge(each)
        elif (state := machine.replication) is not None and state.is_primary and state.history not in self._logs:
            self._logs[state.history] = state.log.entries
            if self._newest is None or not self._newest.configuration.is_newer_than(state.configuration):
                self._compare_with_log(node)
                self._server = machine
                self._succeed(state)

    def _compare_with_log(self, successor: str) -> None:
        """A successor has only the log, so a change that never got there is lost whatever the settings are."""
        if self._server is not None and self._newest is not None and (keys := self._server.unlogged_keys()):
            key = visible(brief(keys[0].decode(errors="replace")))
            writer = self._newest.name
            self.harm.lose(len(keys), f"{successor} began with older data", successor)
            sentence = f'{successor} lacks a change of the key "{key}", which {writer} did not write to its log'
            self._findings.add(LOST_WRITE, f"{sentence}; that is a bug in the playground", (successor,))

    def _has(self, write: Position) -> bool:
        log = self._logs[self._history]
        return write.offset <= len(log) and log[write.offset - 1].history == write.history

    def _acknowledge(self, write: Position) -> None:
        if write.history not in self._logs:
            return
        if self._has(write):
            self._acknowledged.append(write)
        elif not self._doomed:
            self._doomed = True
            self._report([write])
        else:
            self.harm.lost += 1

    def _succeed(self, primary: Replication) -> None:
        self._newest = primary
        self._history = primary.history
        self._doomed = False
        if lost := [each for each in self._acknowledged if not self._has(each)]:
            self._acknowledged = [each for each in self._acknowledged if self._has(each)]
            self._report(lost)

    def _report(self, lost: list[Position]) -> None:
        primary = self._newest
        first = lost[0]
        assert primary is not None, "Somebody has written."
        writer = first.history.rsplit(".", 2)[0]
        settings = primary.settings
        what = f'"{described(self._logs[first.history][first.offset - 1])}"'
        if len(lost) > 1:
            what += f" and {counted(len(lost) - 1, 'later write')}"
        did = "restarted" if writer == primary.name else "took over"
        self.harm.lose(len(lost), f"{primary.name} {did} with older data", primary.name)
        if writer != primary.name:
            sentence = f"{primary.name} took over without {what}, which {writer} acknowledged"
            cause = "failover = true allows that, because replication is asynchronous"
        else:
            sentence = f"{writer} restarted without {what}, which it had acknowledged"
            is_allowed = settings.appendfsync != "always"
            cause = (
                f"appendfsync = {settings.appendfsync} allows that" if is_allowed else "its disk has lost synced data"
            )
        self._findings.add(LOST_WRITE, f"{sentence}; {cause}", tuple(dict.fromkeys((primary.name, writer))))

    def look(self, world: World) -> None:
        """Nothing to do: a write is lost in a turn."""

    def results(self, world: World, expired: Callable[[], bool]) -> tuple[CheckResult, ...]:
        return (self._findings.result(LOST_WRITE, GUARANTEES[LOST_WRITE]),)
