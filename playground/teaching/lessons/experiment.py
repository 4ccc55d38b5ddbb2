"""Says what a command of the reader has changed, for the caption of an experiment.

It only reads the run's monitor and the servers' values. A report words the same moves with times and totals
(`record.words.moves`). A caption names who has what now, in the lesson's language.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from types import MappingProxyType
from typing import NamedTuple

from algorithms.machine import Failed, Unknown
from algorithms.units import SECOND
from playground.cluster import Session
from playground.health import WHOLE, Health, Held, Move, Reason, ServiceState, Status, Timeline
from playground.io import BadInput, visible
from playground.model import Call, Constant, Word
from playground.narration import Monitor
from playground.record import FEW, added_up, by_holding, net_hand_overs
from playground.scripts.conditions import Value, look_up
from playground.teaching.lessons.catalogue import Phrases
from playground.teaching.lessons.prediction import rounded

NEVER = 600 * SECOND
"""A lesson stops a timer by making it at least this long."""
MOST_VALUES = 2
"""A caption that would list more changed values than this lists none, since it must fit above the diagram."""
MOST_KEYS = 12
"""Only the keys that were used last are read, because the values are read for every frame."""
Values = Mapping[str, Mapping[str, str | None]]
"""By key and server that is up: the value as text, or None if the server has none."""


class Snapshot(NamedTuple):
    """One service at one instant. The moves and the counts are those of the whole run."""

    status: Status
    leader: str
    """The leader that works; empty if there is none."""
    moves: Sequence[Move]
    lost_writes: int
    stale_reads: int
    has_failed: bool
    sentence: str = ""
    """The status as the caption states it."""
    office: tuple[str, int] = ("", 0)
    """The newest server that acts as the leader, and its term, even if it has no majority."""
    values: Values = MappingProxyType({})


class Baseline(NamedTuple):
    """The cluster just before a command."""

    at: int
    requests: int
    nodes: dict[str, str]
    """By name: "down", "paused" or "running"."""
    services: dict[str, Snapshot]


class Experiment:
    """Compares a lesson's cluster with how it was before the reader's last command. `monitor` follows the session."""

    def __init__(self, session: Session, monitor: Monitor, say: Phrases) -> None:
        self._session = session
        self._monitor = monitor
        self._say = say
        self._known_values: dict[str, Values] = {}
        """By service: the values before the last command, including those of servers that were down by then."""
        self._before = self._baseline()
        self._has_begun = False
        """Whether the reader has acted. A first wait counts from its own beginning."""

    @contextmanager
    def acting(self) -> Iterator[None]:
        """Count from the command that is given in this block.

        A wait or a refused command keeps the earlier count. So does a command at the same instant, since one key may
        give several.
        """
        session = self._session
        commands = len(session.interventions)
        baseline = self._baseline()
        if not self._has_begun:
            self._before = baseline
        yield
        if len(session.interventions) > commands and baseline.at > self._before.at:
            self._before = baseline
        self._has_begun = True

    def caption(self, *services: str) -> str:
        """What has changed in these services, and then what holds them up."""
        news = list(self._answer(self._before))
        obstacles = []
        for name in services:
            now = self._snapshot(name)
            news += self._news(self._before.services[name], now)
            if now.status.health is Health.DOWN:
                obstacles.append(now.sentence)
            obstacles += self._stopped_timers(self._session.timelines[name], now)
        if not news:
            news = [*self._changed_nodes(self._before), self._say("changed-nothing")]
        return visible(" ".join(dict.fromkeys((*news, *obstacles))))

    def _baseline(self) -> Baseline:
        services = {name: self._snapshot(name) for name in self._monitor.services}
        self._known_values = {name: snapshot.values for name, snapshot in services.items()}
        return Baseline(self._session.world.now, len(self._session.answers.requests), self._nodes(), services)

    def _snapshot(self, service: str) -> Snapshot:
        watched = self._monitor.services[service]
        balance = watched.recorder.balance.fields()
        has_partitions = any(holding.kind is Held.LEADERS for holding in balance["holdings"])
        state = watched.state()
        status = watched.told()
        leader = "" if has_partitions else state.leader  # Kafka's controller is not called a leader.
        return Snapshot(
            status=status,
            sentence=self._lost_majority(state, status) or status.sentence,
            leader=leader,
            office=next(((holder.node, holder.term) for holder in state.leaders), ("", 0)),
            values=with_absent_servers(stored_values(self._session, service), self._known_values.get(service, {})),
            moves=balance["moves"],
            lost_writes=watched.harm.lost,
            stale_reads=watched.harm.stale,
            has_failed=bool(watched.harm_words()),
        )

    def _nodes(self) -> dict[str, str]:
        nodes = self._session.world.nodes.items()
        return {name: "down" if not node.up else "paused" if node.paused else "running" for name, node in nodes}

    # ------------------------------------------------------------ sentences

    def _news(self, before: Snapshot, now: Snapshot) -> Iterator[str]:
        yield from self._harm(before, now)
        changes = [*self._new_leader(before, now), *self._moves(before, now), *self._values(before, now)]
        yield from changes
        is_all_said = bool(changes) and not now.status.episode
        if now.status.sentence == before.status.sentence or is_all_said:
            return

        changed_nodes = list(self._changed_nodes(self._before))
        is_explained = now.status.health is Health.OK or (changed_nodes and now.status.health is not Health.DOWN)
        if is_explained and now.leader and now.office == before.office:
            yield from changed_nodes
            yield self._say("same-leader", now.leader)  # The status has terms that the lesson may not have taught.
        else:
            yield now.sentence

    def _lost_majority(self, state: ServiceState, status: Status) -> str:
        """State in a beginner's terms that no majority of the servers is available; empty if that is not the cause."""
        cause = state.causes[False].get(WHOLE)
        if status.health is not Health.DOWN or cause is None or cause.reason is not Reason.NO_MAJORITY:
            return ""
        is_plain_majority = cause.total == len(state.servers.names) and cause.needed == cause.total // 2 + 1
        return self._say("no-majority", cause.present, cause.total, cause.needed) if is_plain_majority else ""

    def _harm(self, before: Snapshot, now: Snapshot) -> Iterator[str]:
        if now.lost_writes > before.lost_writes:
            yield self._say("changed-lost", now.lost_writes - before.lost_writes)
        elif now.stale_reads > before.stale_reads:
            yield self._say("changed-stale", now.stale_reads - before.stale_reads)
        elif now.has_failed and not before.has_failed:
            yield self._say("changed-check")

    def _answer(self, before: Baseline) -> Iterator[str]:
        answers = self._session.answers
        if len(answers.requests) == before.requests:
            return
        _, outcome = answers.newest(self._session.world)
        if outcome is None:
            yield self._say("request-open")
        elif isinstance(outcome, Unknown) or getattr(outcome, "is_unconfirmed", False):
            yield self._say("request-unknown")
        else:
            yield self._say("request-failed" if isinstance(outcome, Failed) else "request-done")

    def _changed_nodes(self, before: Baseline) -> Iterator[str]:
        for name, condition in self._nodes().items():
            if condition != before.nodes.get(name):
                yield self._say(f"node-{condition}", name)

    def _new_leader(self, before: Snapshot, now: Snapshot) -> Iterator[str]:
        if not now.leader or (now.leader, now.office) == (before.leader, before.office):
            return
        if now.office == before.office:
            yield self._say("leader-works-again", now.leader)
        elif now.leader == before.office[0]:
            yield self._say("leader-elected-again", now.leader)
        else:
            yield self._say("changed-leader", now.leader)

    def _values(self, before: Snapshot, now: Snapshot) -> Iterator[str]:
        changes = changed_values(before.values, now.values)
        if len(changes) > MOST_VALUES:
            return
        for (key, value), servers in changes.items():
            if value is not None:
                yield self._say("got-value", key, self._listed(servers), value)
                continue
            # A restarted server has no value until it has replayed its log, but it has lost nothing.
            stayed_up = [name for name in servers if self._before.nodes.get(name) != "down"]
            if stayed_up:
                yield self._say("lost-value", key, self._listed(stayed_up))

    def _moves(self, before: Snapshot, now: Snapshot) -> Iterator[str]:
        for moves in by_holding(move for move in now.moves if move not in before.moves):
            move = added_up(moves)
            if move.kind.is_data:
                yield from self._data(move)
            elif move.kind is Held.SESSIONS:
                yield from (self._say("lost-sessions", hand_over.old) for hand_over in move.hand_overs)
            elif move.kind in (Held.VOTES, Held.WORKERS):
                yield from (self._say(f"lost-{move.kind}", name) for name in move.left)
                yield from (self._say(f"got-{move.kind}", name) for name in move.joined)
            else:
                yield from self._hand_overs(move)

    def _data(self, move: Move) -> Iterator[str]:
        if move.gained:
            stage = "moving" if move.is_open or move.pending else "moved"
            takers = self._listed(sorted(move.gained))
            yield self._say(f"{stage}-{move.kind}", sum(move.gained.values()), move.total, takers)

    def _hand_overs(self, move: Move) -> Iterator[str]:
        """For what has one holder: a lock, the lead of a partition, or the reading of one."""
        by_taker: dict[str, list[str]] = {}
        # In a rebalance, a consumer may give a partition up and get it straight back. That is no change.
        passed_on = {hand_over.item for hand_over in move.hand_overs if hand_over.new not in ("", hand_over.old)}
        for hand_over in net_hand_overs(move):
            if not hand_over.new or hand_over.item in passed_on or hand_over.item in move.before.unheld:
                by_taker.setdefault(hand_over.new, []).append(hand_over.item)
        for taker, items in by_taker.items():
            yield self._say(f"got-{move.kind}" if taker else f"unheld-{move.kind}", self._listed(items), taker)

    def _stopped_timers(self, timeline: Timeline, now: Snapshot) -> Iterator[str]:
        """Why the cluster does not react as a real one would."""
        settings = timeline.spec.settings
        lacks_leader = not now.leader or now.status.health is Health.DOWN
        if lacks_leader and getattr(settings, "election_timeout_shortest", 0) >= NEVER:
            yield self._say("stopped-elections")
        servers = timeline.servers
        absent = (timeline.spec.client_settings(name) for name in servers.clients if not servers.runs(name))
        if any(getattr(config, "transaction_timeout", 0) >= NEVER for config in absent):
            yield self._say("stopped-transactions")
        if all(servers.talk(one, other) for one in filter(servers.runs, servers) for other in servers):
            return  # No server misses another.
        if any(getattr(settings, setting, 0) >= NEVER for setting in ("probe_interval", "suspicion_time")):
            yield self._say("stopped-detector")
        if not getattr(settings, "health_checks", True):
            yield self._say("stopped-health-checks")

    def _listed(self, names: Sequence[str]) -> str:
        if len(names) > FEW + 1:
            names = [*names[:FEW], self._say("names-more", len(names) - FEW)]
        *others, last = names
        return self._say("names-and", self._say("names-comma").join(others), last) if others else last


def stored_values(session: Session, service: str) -> Values:
    """Return the values of the keys and znodes that commands have sent to `service`. A workload's keys are omitted."""
    servers = session.timelines[service].servers
    running = [name for name in servers.names if session.world.node(name).up]
    inspection = session.system(service).inspection
    values: dict[str, dict[str, str | None]] = {}
    for ask in reversed(session.answers.requests.values()):
        key = getattr(ask.request, "key", None)
        path = getattr(ask.request, "path", None)
        if ask.service != service or key in values or path in values:
            continue
        if isinstance(key, str):
            values[key] = {name: _text(inspection.value(session.world, service, key, name)) for name in running}
        elif isinstance(path, str):
            values[path] = {name: _text(_znode_data(session, service, path, name)) for name in running}
        if len(values) == MOST_KEYS:
            break
    return values


def changed_values(before: Values, now: Values) -> dict[tuple[str, str | None], list[str]]:
    """Return the servers whose value has changed, by key and new value. A server that `before` omits had none."""
    changes: dict[tuple[str, str | None], list[str]] = {}
    for key, earlier in before.items():
        for server, value in now.get(key, {}).items():
            if value != earlier.get(server):
                changes.setdefault((key, value), []).append(server)
    return changes


def with_absent_servers(now: Values, earlier: Values) -> Values:
    """Add the `earlier` values of the servers that are down `now`, so that a restart alone changes no value."""
    return {key: {**earlier.get(key, {}), **values} for key, values in now.items()}


def _znode_data(session: Session, service: str, path: str, server: str) -> Value:
    try:
        return look_up(Call("data", (Constant(path), Word(server), Word(service))), session)
    except BadInput:  # Other systems have paths too, but no znodes.
        return None


def _text(value: Value) -> str | None:
    return None if value is None else rounded(value)
