"""The past of one service, from its successive states. Times are microseconds of true time."""

from collections import deque
from collections.abc import Callable, Mapping
from typing import Any

import msgspec

from nodes.faults import Kill, PowerLoss, Restart, StopService
from nodes.observation import NO_SERVICE, Crashed, Injected, Observation, Turn, Watch
from nodes.world import World
from playground.health.seats import Seat
from playground.health.servers import Servers
from playground.health.slow_threshold import SLOW_THRESHOLD
from playground.health.state import ServiceState
from playground.health.values import Health

MAX_LEADERSHIPS = MAX_EPISODES = 200
MAX_SPLIT_VOTES = 10_000
MAX_CHANGES = 1_000
"""The most changes of health. Beyond that, the older half becomes coarser."""
SAMPLES = 40
"""How many samples of the progress are kept."""
SAMPLE_GAP = 50_000
"""The least time between two samples."""


class Leadership(msgspec.Struct, frozen=True):
    """The leader from `since` on, and its term. An empty name means that no leader is known."""

    since: int
    node: str
    term: int
    title: str = ""
    """The term in words, such as "epoch 3"."""


class Timeline:
    """The leaderships, progress and health of one service over time. A session pickles it with its world.

    It takes a state whenever the leaders may have changed: after a fault, and after a turn that changes a server's
    `mark`. Progress and health change too often for that. They are known only at the instants at which a monitor calls
    `sample` and the `note_` methods. `spec` is the service's `ServiceSpec`, and `slow_threshold` the time after which a
    request is slow.
    """

    def __init__(
        self, kind: type[ServiceState], servers: Servers, spec: Any, slow_threshold: int = SLOW_THRESHOLD
    ) -> None:
        self.kind = kind
        self.servers = servers
        self.spec = spec
        self.workload: Any = None
        """The service's `WorkloadSpec`; None if it has none."""
        self.slow_threshold = slow_threshold
        self.leaderships: deque[Leadership] = deque(maxlen=MAX_LEADERSHIPS)
        """A leadership lasts until its server steps down, goes down or is replaced, even while it cannot commit."""
        self.elected: list[Leadership] = []
        """The first leadership of each term."""
        self.split_votes: deque[int] = deque(maxlen=MAX_SPLIT_VOTES)
        """When each term's votes turned out to be split."""
        self._split_term = 0
        self._ballots: dict[str, tuple[int, str]] = {}
        self.seat = Seat(servers.world.now)
        self.shards: dict[Any, Seat] = {}
        self.memory: Any = None
        """The latest `ServiceState.memory`. In a service without leaders, the narrator may keep a value here."""
        self.behind: tuple[str, ...] = ()
        """Who was behind at the latest sample."""
        self.disruptor = ""
        """The latest `ServiceState.disruptor`. Once an election has started, the terms no longer show who it was."""
        self.healths: list[tuple[int, Health]] = []
        """The instants at which the health changed, each with the health from then on."""
        self.episodes: deque[tuple[int, int | None]] = deque(maxlen=MAX_EPISODES)
        """When the service began to have something to work out, and when it had done so; None until then."""
        self._samples: deque[tuple[int, Mapping[Any, int]]] = deque(maxlen=SAMPLES)
        self.lost_leader = ("", 0)
        """Of the leaders that have gone down, the one that had committed most, and its progress then."""
        self.name_timeout: Callable[[str, str], str] | None = None
        """Gives a setting and its value in words, from the setting's path and the client that it belongs to."""
        self.marked_at = -1
        """The time of the latest turn that changed a server's `mark`."""
        self._committed = 0
        self._marks: dict[str, object] = {}
        self._disturbed_at: int | None = None
        """The instant of a fault whose effect has not been seen yet."""
        self._nodes = servers.world.nodes
        self._service = servers.service
        self._mark = kind.mark

    def state(self) -> ServiceState:
        return self.kind(self)

    def timeout(self, setting: str, client: str = "") -> str:
        """A setting by its real name, with its value; empty if it has none. A client's begins with `client.`."""
        return self.name_timeout(setting, client) if setting and self.name_timeout else ""

    def decided_by(self, cause: str, setting: str, client: str = "") -> str:
        """The cause, with the `timeout` that decides how long it lasts."""
        words = self.timeout(setting, client)
        return f"{cause} ({words})" if words else cause

    def attach(self) -> None:
        """Observe the world from now on. A copy of a world has no observers."""
        service = self._service if self.kind.has_leaders else NO_SERVICE
        self.servers.world.add_observer(Watch(self.observe, service, self.servers, after_faults=self.take))

    @staticmethod
    def of(world: World, service: str) -> Timeline:
        """The timeline that observes this service. Raises KeyError if the world is no session's."""
        owners = (getattr(observer, "__self__", None) for observer in world.observers)
        return {owner.servers.service: owner for owner in owners if isinstance(owner, Timeline)}[service]

    # ------------------------------------------------------------ leaders

    @property
    def leader(self) -> str:
        """The server of the present leadership; empty if there is none."""
        return self.leaderships[-1].node if self.leaderships else ""

    @property
    def elections(self) -> int:
        """How many elections were won."""
        return len(self.elected)

    def observe(self, seen: Observation) -> None:
        """Take a server's turn, or something that happens to a node or a link."""
        if type(seen) is not Turn:
            self._disturb(seen)
            return
        mark = self._mark(self._nodes[seen.node].machines[self._service])
        if mark != self._marks.get(seen.node, False):
            self._marks[seen.node] = mark
            self.marked_at = seen.at
            if seen.node == self.seat.leader:
                self._disturbed_at = None  # If it has just stepped down, it worked until now.
            self.take()
        elif self._disturbed_at is not None:
            self.take()
        if not self.seat.leader:
            self._count_vote(seen)

    def _count_vote(self, turn: Turn) -> None:
        """Record a split vote if this turn has cast the vote after which no candidate can win its term."""
        ballot = self.kind.ballot(self._nodes[turn.node].machines[self._service])
        if ballot is None or ballot == self._ballots.get(turn.node):
            return
        self._ballots[turn.node] = ballot
        term, candidate = ballot
        has_rival = any(other_term == term and choice != candidate for other_term, choice in self._ballots.values())
        if has_rival and term > self._split_term and self.state().has_split_vote(candidate, term):
            self._split_term = term
            self.split_votes.append(turn.at)

    def _disturb(self, seen: Observation) -> None:
        """Note a fault or a crash.

        A fault is reported before it has an effect, so the state is taken after the command or the next turn.
        A crash ends a leadership at once, since there may be no next turn.
        """
        if not self.kind.has_leaders:
            return
        if self._disturbed_at is None:
            self._disturbed_at = seen.at
        match seen:
            case Injected(at, Kill(node) | PowerLoss(node) | Restart(node) | StopService(node, self._service)):
                self._lose(node, at)
            case Crashed(at, node):
                self._lose(node, at)

    def _lose(self, node: str, at: int) -> None:
        machine = self._nodes[node].machines.get(self._service)
        if machine is not None and (member := self.kind.member(machine)) is not None:
            self._committed = max(self._committed, member.progress)
            if member.leads and member.progress >= self.lost_leader[1]:
                self.lost_leader = node, member.progress
        self._marks.pop(node, None)
        if self.leader == node:
            self._end_leadership(at)
        for seat in (self.seat, *self.shards.values()):
            if seat.leader == node:
                seat.give("", at)

    def take(self) -> None:
        """Bring the leaders up to date. A loss counts from the fault that caused it."""
        if not self.kind.has_leaders:
            return
        state = self.state()
        now = self.servers.world.now
        lost_at = now if self._disturbed_at is None else self._disturbed_at
        self._disturbed_at = None
        self.memory = state.memory
        self.disruptor = state.disruptor
        self._follow_leaders(state, now)
        self.seat.give(state.leader, now if state.leader else lost_at)
        if not state.leader:
            self.seat.why = state.why_leaderless or self.seat.why
        shards = state.shard_leaders
        isolated = state.isolated_leaders
        for shard, leader in shards.items():
            if shard not in self.shards:
                self.shards[shard] = Seat(now)
            self.shards[shard].give(leader, now if leader else lost_at)
            self.shards[shard].assign(leader or isolated.get(shard, ""))
        if len(shards) < len(self.shards):
            self.shards = {shard: self.shards[shard] for shard in shards}

    def _follow_leaders(self, state: ServiceState, now: int) -> None:
        """Begin or end a leadership if the leader has changed.

        A leader that was replaced does not take over again just because its successor is gone; it must also work.
        """
        newest = (self.elected[-1].term, self.elected[-1].node) if self.elected else (-1, "")
        found = next((leader for leader in state.leaders if leader.works or (leader.term, leader.node) >= newest), None)
        if found is None:
            if self.leader:
                self._end_leadership(now)
        elif found.node != self.leader or found.term != self.leaderships[-1].term:
            self.leaderships.append(Leadership(now, found.node, found.term, found.title))
            if (found.term, found.node) > newest:
                self.elected.append(self.leaderships[-1])

    def _end_leadership(self, at: int) -> None:
        self.leaderships.append(Leadership(at, "", self.leaderships[-1].term))

    # ------------------------------------------------------------ progress and health

    @property
    def committed(self) -> int:
        """The highest progress that any member has had. A server that restarts knows less, but nothing is lost."""
        return max(self._committed, self.state().progress.get("", 0))

    def progress_before(self, age: int) -> Mapping[Any, int]:
        """The newest sample of the progress that is at least this old; empty if there is none."""
        latest = self.servers.world.now - age
        return next((progress for at, progress in reversed(self._samples) if at <= latest), {})

    def sample(self, state: ServiceState) -> None:
        """Note the progress, and who is behind."""
        now = self.servers.world.now
        self.behind = state.behind
        if not self._samples or now - self._samples[-1][0] >= max(SAMPLE_GAP, self.slow_threshold // 10):
            self._samples.append((now, state.progress))

    def note_episode(self, at: int, is_busy: bool) -> None:
        """Since `at`, the service has had something to work out, or nothing."""
        was_busy = bool(self.episodes) and self.episodes[-1][1] is None
        if is_busy and not was_busy:
            self.episodes.append((at, None))
        elif was_busy and not is_busy:
            self.episodes[-1] = self.episodes[-1][0], at

    def note_health(self, at: int, health: Health) -> None:
        """The service has had this health since `at`."""
        healths = self.healths
        if healths and healths[-1][1] is health:
            return
        healths.append((at, health))
        if len(healths) > MAX_CHANGES:
            half = MAX_CHANGES // 2
            pairs = zip(healths[:half:2], healths[1:half:2], strict=True)
            healths[:half] = [(at, one if one.is_worse_than(other) else other) for (at, one), (_, other) in pairs]
