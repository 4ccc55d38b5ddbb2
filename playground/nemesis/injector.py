"""The injector: it begins and ends the faults of a run, and waits for what the cluster and its clients do.

A schedule is a generator of a script's lines. The script asks for the next line when the world has reached the time of
the last one, so the code after `yield from injector.wait(...)` sees the cluster at that instant.

The injector keeps every schedule within the scenario: it refuses kinds that are not permitted, cuts no power where a
disk lies, and ends each fault after `longest` and when the time for faults is over.
"""

from collections.abc import Callable, Collection, Generator, Iterable, Iterator, Sequence
from functools import cached_property
from itertools import permutations
from typing import NamedTuple

from algorithms.units import MS
from nodes.observation import Watch
from playground.cluster import Session
from playground.model import Argument, Ask, At, Command, Line, OnLinks, OnNodes, Partition, Spec, StepAction
from playground.nemesis.clients import ClientActivity
from playground.nemesis.drawing import SwarmDraw, all_fixed, longest_fault
from playground.nemesis.fault_kinds import BY_VERB, ending, named
from playground.nemesis.moments import next_event
from playground.nemesis.observing import ObservingFaults
from playground.nemesis.picker import Names, Picker
from playground.nemesis.profiles import Chaos, profile_of
from playground.nemesis.timetable import Timetable
from playground.system_api import FaultDraws

Lines = Iterator[Line]
Outcome = Generator[Line, None, bool]
"""Lines that wait for something, and return whether it has happened."""

LOOK = 2 * MS
"""The time between two looks while it waits for a moment. It is about that of one packet's way."""
SLOW_POLL_INTERVAL = 50 * MS
"""The time between two looks where the exact moment does not matter."""

# The names under which `end` knows the faults that concern no single node.
NETWORK = "the partition"
ECHO = "the echo"

IMPLIED = {"kill": "bounce", "halves": "isolate", "reorder": "hold"}
"""Whatever survives the first kind survives the second, which is a special case of it."""


class ActiveFault(NamedTuple):
    """A fault under way: the node that it concerns, and the command that ends it."""

    node: str
    end: Command


def _has_links(sources: Names, targets: Names) -> bool:
    return any(source != target for source in sources for target in targets)


def line_of(at: int, command: Command) -> Line:
    return Line(0, At(at, (StepAction(command),)))


def time_of(line: Line) -> int:
    """When a line of a fault schedule is due (us)."""
    assert isinstance(line.step, At), "Every line of a fault schedule has its time."
    return line.step.at


class Injector(ObservingFaults):
    """The faults of one seed: iterating yields the lines of its `schedule`. Times are microseconds."""

    def __init__(
        self,
        chaos: Chaos,
        drawn: SwarmDraw,
        seed: int | str,
        spec: Spec,
        requests: Sequence[Ask],
        schedule: Callable[[Injector], Lines],
    ) -> None:
        self.chaos = chaos
        self.profile = profile_of(chaos)
        self.seed = seed
        self.spec = spec
        self.picker = Picker(chaos, drawn, seed, spec, requests)
        self.now = chaos.start
        self.until = self.picker.end
        self.longest = longest_fault(chaos)
        self.spares_majority = "victims" in all_fixed(chaos, spec)
        """Whether each fault may hit only one server."""
        self._permitted = {*chaos.kinds, *(IMPLIED[kind] for kind in chaos.kinds if kind in IMPLIED)}
        self._lasting: Timetable[ActiveFault] = Timetable()
        self._watches: list[Watch] = []
        if self.profile.is_thorough:
            self.watch(Watch(self.activity.observe, nodes=spec.clients))
        self._lines = schedule(self)

    def __iter__(self) -> Lines:
        return self._lines

    @cached_property
    def activity(self) -> ClientActivity:
        """What the clients do. Only a thorough profile watches them."""
        return ClientActivity(self.spec)

    @property
    def session(self) -> Session:
        return self.picker.session

    @session.setter
    def session(self, session: Session) -> None:
        """Going back in time makes a new session, whose world has to be observed as well."""
        self.picker.session = session
        for watch in self._watches:
            session.world.add_observer(watch)

    def watch(self, watch: Watch) -> None:
        """Observe the world from now on."""
        self._watches.append(watch)
        if hasattr(self.picker, "session"):
            self.session.world.add_observer(watch)

    def is_seed_a_multiple_of(self, number: int) -> bool:
        """Return whether the seed is a multiple of this number. No seed is a multiple of 0."""
        seed = str(self.seed)
        return number > 0 and seed.isdecimal() and int(seed) % number == 0

    def permits(self, *verbs: str) -> Names:
        """The commands among `verbs` that may be used."""
        return tuple(verb for verb in verbs if BY_VERB[verb].name in self._permitted)

    def forbid(self, kinds: Iterable[str]) -> None:
        """Do without these kinds from now on."""
        self._permitted.difference_update(kinds)

    def permits_kinds(self, *kinds: str) -> bool:
        """Whether the scenario permits all these kinds of faults, even if the seed has not drawn them."""
        return {*kinds} <= {*self.chaos.kinds}

    # ------------------------------------------------------------ faults

    def do(self, *commands: Command) -> Lines:
        """Carry out commands that need no end, unless the time for faults is over."""
        if self.now < self.until:
            yield from (line_of(self.now, command) for command in commands)

    def read(self, *requests: Ask) -> Lines:
        """Let simulated clients look at the data. Real clients must not meet any that they do not know of."""
        return self.do(*(() if self.chaos.is_served else requests))

    def start(self, node: str, command: Command, lasts: int | None = None) -> Lines:
        """Begin a fault, and end it after `lasts` or `longest`. `end` knows it by `node`."""
        if (end := ending(command)) is not None and self.now < self.until:
            deadline = self.now + (self.longest if lasts is None else lasts)
            self._lasting.add(deadline, ActiveFault(node, end))
        yield from self.do(command)

    def begin(self, verb: str, nodes: Iterable[str], *arguments: Argument) -> Lines:
        """Begin a fault on each of these nodes. A node whose disk may lie is killed instead of losing power."""
        for node in nodes if self.permits(verb) else ():
            own = "kill" if verb == "power-loss" and node in self.picker.liars else verb
            if self.permits(own):
                yield from self.start(node, OnNodes(own, named([node]), arguments))

    def crash(self, nodes: Iterable[str]) -> Lines:
        """Kill these nodes, or cut their power."""
        if verbs := self.permits("kill", "power-loss", "power-loss"):
            yield from self.begin(self.picker.any(verbs), nodes)

    def restart(self, nodes: Names) -> Lines:
        """Crash these nodes, and end all their faults at once."""
        if verbs := self.permits("restart", "power-loss", "power-loss"):
            yield from self.begin(self.picker.any(verbs), nodes)
            yield from self.end(nodes)

    def lose(self, node: str, ones: Names, others: Names, share: float) -> Lines:
        """Drop this share of the packets between two groups. `end` knows the fault by `node`."""
        if self.permits("lose") and _has_links(ones, others):
            yield from self.start(node, OnLinks("lose", named(ones), named(others), True, (share,)))

    def cut(self, node: str, sources: Names, targets: Names, both: bool = False, message: str = "") -> Lines:
        """Cut these links, or drop one type of `message` on them. `end` knows the fault by `node`."""
        if self.permits("cut") and _has_links(sources, targets):
            yield from self.start(node, OnLinks("cut", named(sources), named(targets), both, (), message))

    def hold(self, node: str, sources: Names, targets: Names, message: str = "") -> Lines:
        """Like `cut`, but the packets arrive when the fault ends."""
        if self.permits("hold") and _has_links(sources, targets):
            yield from self.start(node, OnLinks("hold", named(sources), named(targets), False, (), message))

    def partition(self, *groups: Names) -> Lines:
        """Replace the partition, if there is one. Its end heals every link."""
        if self.permits("partition") and all(groups) and self.now < self.until:
            self._lasting.take(lambda fault: fault.node == NETWORK)
            yield from self.start(NETWORK, Partition(tuple(named(sorted(group)) for group in groups)))

    def echo(self, nodes: Names, late: int) -> Lines:
        """Deliver every packet between these nodes twice, some copies up to `late` later, unless that is so already."""
        network = self.session.world.network
        is_on = all(network.link(one, other).duplicate for one, other in permutations(nodes, 2))
        if not is_on and self.permits("duplicate") and self.permits("hold"):
            self._lasting.take(lambda fault: fault.node == ECHO)
            links = named(nodes), named(nodes), False
            yield from self.start(ECHO, OnLinks("duplicate", *links, (1.0,)))
            yield from self.do(OnLinks("reorder", *links, (0.2, late)))

    def fault_of_a_service(self, draws: FaultDraws, lasts: int) -> Generator[Line, None, int]:
        """One of the systems' own faults, if the seed has drawn any. It ends by itself. Returns how long it takes."""
        lasts = min(lasts, self.until - self.now)
        kinds = self.picker.own_kinds()
        if lasts <= 0 or not kinds:
            return 0
        line = self.picker.own_fault(self.picker.any(kinds), self.now, lasts, draws)
        assert isinstance(line.step, At), "It has its time."
        if line.step.actions:
            yield line
        return sum(action.delay for action in line.step.actions)

    def end(self, nodes: Iterable[str] | None = None) -> Lines:
        """End the faults of these nodes, or all. What was held back comes last, so that its answers get through."""
        wanted = None if nodes is None else tuple(nodes)
        ended = self._lasting.take(lambda fault: wanted is None or fault.node in wanted)
        for fault in sorted(
            ended, key=lambda active_fault: getattr(active_fault.end, "fault", "") in ("release", "resume")
        ):
            yield line_of(self.now, fault.end)

    def end_all_but(self, nodes: Collection[str]) -> Lines:
        return self.end([node for node in self.nodes_with_faults() if node not in nodes])

    def nodes_with_faults(self) -> list[str]:
        return [entry.what.node for entry in self._lasting]

    # ------------------------------------------------------------ time

    def wait(self, duration: int) -> Lines:
        """Let this much time pass, or what is left for faults."""
        goal = max(self.now, min(self.now + duration, self.until))
        for due in self._lasting.take_due(goal):
            self.now = due.at
            yield line_of(due.at, due.what.end)
        self.now = goal
        yield Line(0, At(goal, ()))

    def time_until_all_ends(self) -> int:
        return self._lasting.last_time(self.now) - self.now

    def wait_for_all_ends(self) -> Lines:
        while self._lasting:
            yield from self.wait(self._lasting.first_time(self.now) - self.now)

    def pause(self, least: int, most: int) -> Lines:
        """Wait for a random time, of which each order of magnitude is as likely as the next."""
        return self.wait(self.picker.scaled(least, most))

    def wait_until(self, holds: Callable[[], object], within: int, look: int = LOOK) -> Outcome:
        """Wait until the condition is true, which it may be already."""
        limit = min(self.now + within, self.until)
        while not (is_true := bool(holds())) and self.now < limit:
            yield from self.wait(min(look, limit - self.now))
        return is_true

    def wait_for(self, counter: Callable[[], int], within: int, look: int = LOOK) -> Lines:
        """Wait until the counter has grown."""
        before = counter()
        yield from self.wait_until(lambda: counter() != before, within, look)

    def wait_for_the_next_event(self, limit: int) -> Lines:
        """Wait until the world has done something, but not beyond the time `limit`."""
        world = self.session.world
        return self.wait(max(1, min(next_event(world, limit - self.now), limit - self.now)))

    def wait_for_a_write(self, within: int, look: int = LOOK) -> Lines:
        """Wait until a client has been told that a write is done."""
        return self.wait_for(lambda: self.activity.acknowledged, within, look)

    def wait_until_recovered(self, within: int) -> Outcome:
        """Wait until no server of any service is catching up."""
        return self.wait_until(self.has_recovered, within, 20 * MS)

    def has_recovered(self) -> bool:
        session = self.session
        names = (service.name for service in session.spec.services)
        return all(session.system(name).fault_model.has_recovered(session.world, name) for name in names)

    def wait_with_a_core(self, outside: Names, verbs: Names, limit: int) -> Outcome:
        """End all faults and break these servers, until a request succeeds. Returns whether one did within `limit`.

        This may take longer than other faults, and may outlast the time for faults.
        """
        yield from self.end()
        usual = (self.longest, self.until)
        self.longest = limit + 1
        self.until = self.now + limit
        for node in outside:
            if (verb := self.picker.any(verbs)) == "deafen":
                yield from self.cut(node, self.picker.present(), (node,))
            else:
                yield from self.begin(verb, (node,))
        yield from self.wait(20 * MS)  # Responses in flight do not count.
        before = self.activity.succeeded
        yield from self.wait_for(lambda: self.activity.succeeded, limit, SLOW_POLL_INTERVAL // 5)
        yield from self.end()
        self.longest, self.until = usual
        return self.activity.succeeded > before
