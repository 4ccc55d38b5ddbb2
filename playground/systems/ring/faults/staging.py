"""What the ring's races are written with: changes of members, keys with chosen owners, and requests for those keys."""

from collections.abc import Callable, Iterable
from itertools import islice

from algorithms import kv
from algorithms.machine import Record
from algorithms.placement.ring import Member
from algorithms.ring.settings import RingSettings
from algorithms.ring.state import State
from algorithms.ring.table import Ring, placement
from playground.model import Ask, At, Line, Named, Reach, StepAction
from playground.nemesis import GLANCE, MOMENT, STEP_TIMEOUT, Lines, Names, Outcome, Stage
from playground.systems.ring import lookup
from playground.systems.ring.language.verbs import AddNode, RemoveNode

CANDIDATES = 200
"""How many names are tried for a key with certain owners. With few tokens there may be no such key."""
USUAL = Reach()


class RingStage:
    """One ring in a run with at least one client. Only newcomers are removed, so that enough members always remain."""

    def __init__(self, stage: Stage, service: str, settings: RingSettings) -> None:
        self.injector = stage.injector
        self.picker = stage.picker
        self.steps = stage.steps
        self.service = service
        self.settings = settings
        self.client = self.picker.ordinary_clients[0]
        """It makes all requests, so each of its writes replaces the one before."""

    def until(self, holds: Callable[[], object], within: int = STEP_TIMEOUT) -> Outcome:
        """False also if the time for faults is over, because the rest of a race would then be ignored."""
        return (yield from self.injector.wait_until(holds, within, GLANCE)) and self.injector.now < self.injector.until

    # ------------------------------------------------------------ members

    def states(self) -> dict[str, State]:
        """The states of the servers that are up."""
        return lookup.servers(self.picker.session.world, self.service)

    def table(self) -> Ring:
        """The newest one. It is empty while no server is up."""
        return lookup.table(self.picker.session.world, self.service) or Ring(0, ())

    def others(self, *nodes: str) -> Names:
        return tuple(server for server in self.picker.present() if server not in nodes)

    def newcomers(self) -> Names:
        """The nodes that random faults may add, whether or not they exist yet."""
        return tuple(server for server in self.picker.servers if server not in self.picker.session.spec.nodes)

    def outsiders(self) -> Names:
        """The newcomers that are not members."""
        return tuple(server for server in self.newcomers() if server not in self.table().everyone)

    def is_steady(self) -> bool:
        """Whether no ranges move, and every member is up and has the newest table."""
        ring = self.table()
        states = self.states()
        is_known = all(node in states and states[node].ring.epoch == ring.epoch for node in ring.names)
        return is_known and bool(ring.members) and not ring.coming

    def add(self, nodes: Names) -> Outcome:
        """Wait until these nodes own their ranges."""
        for node in nodes:
            yield from self._change(AddNode(node), node, joins=True)
        return (yield from self.until(self.is_steady, 2 * STEP_TIMEOUT)) and {*nodes} <= {*self.table().names}

    def remove(self, nodes: Names) -> Outcome:
        """Wait until these nodes have left."""
        if len({*self.table().names} - {*self.newcomers()}) < self.settings.n:
            return False  # The scenario's steps have removed others.
        for node in nodes:
            yield from self._change(RemoveNode(Named(node)), node, joins=False)
        return (yield from self.until(self.is_steady, 2 * STEP_TIMEOUT)) and {*nodes}.isdisjoint(self.table().names)

    def _change(self, request: Record, node: str, joins: bool) -> Lines:
        def is_agreed() -> bool:
            return any(member.name == node for member in self.table().goal) == joins

        if self.picker.session.spec.production:
            yield from self.until(self.is_steady, 2 * STEP_TIMEOUT)
        if not is_agreed():
            yield from self.ask(request)
            yield from self.until(is_agreed)

    def grow_to(self, size: int) -> Outcome:
        """Wait for a steady ring of at least this size, and add newcomers if that takes any."""
        if not (yield from self.until(self.is_steady)):
            return False
        missing = size - len(self.table().members)
        outsiders = self.outsiders() if self.injector.permits_kinds("add-node") else ()
        return missing <= 0 or (missing <= len(outsiders) and (yield from self.add(outsiders[:missing])))

    # ------------------------------------------------------------ keys

    def has_no_strays(self) -> bool:
        """Whether every key is only on its homes."""
        return self.is_steady() and not any(state.ownership.strays for state in self.states().values())

    def has_no_hints(self, key: str) -> bool:
        return not any(state.hints.keeps(key) for state in self.states().values())

    def new_key(self, fits: Callable[[str], bool] = bool) -> str:
        """A key that no workload overwrites; empty if none fits."""
        return next(filter(fits, (f"race-{self.injector.now}-{number}" for number in range(CANDIDATES))), "")

    def first(self, count: int, key: str, members: Iterable[Member] = ()) -> Names:
        """The first nodes of the key's preference list, among these members or the present ones."""
        if not (members := tuple(members) or self.table().members):
            return ()
        ring = placement(members, self.settings)
        return tuple(islice(ring.walk(ring.range_of(ring.position(key))), count))

    # ------------------------------------------------------------ requests

    def ask(self, request: Record, reach: Reach = USUAL, through: Names = ()) -> Lines:
        """A client asks the members in turn. So it reads a key that nobody writes until one of `through` is next."""
        injector = self.injector
        members = self.table().everyone
        before = [members[place - 1] for place, member in enumerate(members) if member in through]
        for _ in members if before else ():
            yield from injector.do(Ask(kv.Get("race"), self.client, self.service))
            yield from injector.wait(MOMENT)
            if injector.activity.peers.get(self.client) in before:
                break
        yield from injector.do(Ask(request, self.client, self.service, reach))

    def write(self, key: str, request: Record | None = None, reach: Reach = USUAL, through: Names = ()) -> Outcome:
        """Put a new value, unless `request` is another write of the key. Wait until it is acknowledged."""
        activity = self.injector.activity
        yield from self.ask(request or kv.Put(key, str(self.injector.now)), reach, through)
        before = activity.acknowledged

        def is_acknowledged(_: object) -> bool:
            return activity.acknowledged > before and activity.writes[-1].key == key

        return (yield from self.steps.wait_for(self.injector, is_acknowledged, STEP_TIMEOUT // 2)) is not None

    def overwrite(self, key: str) -> Lines:
        """Put a new value on all homes, even if the time for faults is over and the injector ignores requests."""
        now = self.injector.now
        reach = Reach(w=self.settings.n)
        if now < self.injector.until:
            yield from self.write(key, reach=reach)
        else:
            yield Line(0, At(now, (StepAction(Ask(kv.Put(key, str(now)), self.client, self.service, reach)),)))
