"""What a sequence of faults is written with: it begins and ends faults, and waits for what clients do.

A sequence is a generator of a script's lines. The script asks for the next line when the world has reached the time of
the last one, so the code after `yield from injector.wait(...)` sees the cluster at that instant.

The injector keeps every sequence within the scenario: it refuses kinds that are not permitted, cuts no power where a
disk lies, and ends each fault after `longest` and when the time for faults is over.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Generator, Iterable, Iterator
from itertools import permutations
from typing import NamedTuple

from algorithms.units import MS
from playground.runs.chaos.clients import ClientActivity
from playground.runs.chaos.moments import next_event
from playground.runs.chaos.swarm import Names, Swarm
from playground.runs.script import Line
from playground.session.language.steps import At, StepAction
from playground.session.language.values import Argument, Command, HealAll, Named, OnLinks, OnNodes, Partition
from playground.session.plugin.faults import FaultDraws

Lines = Iterator[Line]
Outcome = Generator[Line, None, bool]
"""Lines that wait for something, and return whether it has happened."""

LOOK = 2 * MS
"""The time between two looks while it waits for a moment. It is about that of one packet's way."""
PATIENT_LOOK = 50 * MS
"""The same where the exact moment does not matter."""

NETWORK, ECHO = "the partition", "the echo"
"""The names under which `end` knows the faults that concern no single node."""

ENDED_BY = {
    "kill": "restart", "power-loss": "restart", "pause": "resume", "isolate": "heal", "disk slow": "disk ok",
}  # fmt: skip
PERMITTED_BY = {
    "kill": ("kill",), "power-loss": ("power-loss",), "restart": ("bounce", "kill"), "pause": ("pause",),
    "isolate": ("isolate", "halves"), "disk slow": ("slow-disk",), "cut": ("cut",),
    "partition": ("halves",), "hold": ("reorder",), "duplicate": ("duplicate",), "lose": ("lose",),
}  # fmt: skip
"""For each command: the kinds of faults of which a scenario must permit one."""


class Lasting(NamedTuple):
    """A fault under way: the node that it concerns, when it must end (us), and the command that ends it."""

    node: str
    deadline: int
    end: Command


def _has_links(sources: Names, targets: Names) -> bool:
    return any(source != target for source in sources for target in targets)


class Injector:
    """`swarm` makes the random choices. `permitted` are the scenario's kinds of faults. Times are microseconds."""

    def __init__(self, swarm: Swarm, activity: ClientActivity, permitted: Names, longest: int) -> None:
        self.swarm, self.activity = swarm, activity
        self._permitted, self.longest = permitted, longest
        self.now, self.until = swarm.chaos.start, swarm.end
        self._lasting: list[Lasting] = []

    def permits(self, *verbs: str) -> Names:
        """Those of these commands that may be used."""
        return tuple(verb for verb in verbs if any(kind in self._permitted for kind in PERMITTED_BY[verb]))

    def permits_kinds(self, *kinds: str) -> bool:
        """Whether the scenario permits all these kinds of faults, even if the seed has not drawn them."""
        return {*kinds} <= {*self._permitted}

    # ------------------------------------------------------------ faults

    def do(self, *commands: Command) -> Lines:
        """Carry out commands that need no end, unless the time for faults is over."""
        if self.now < self.until:
            yield from map(self._line, commands)

    def begin(self, verb: str, nodes: Iterable[str], *arguments: Argument) -> Lines:
        """Begin a fault on each of these nodes. A node whose disk may lie is killed instead of losing power."""
        for node in nodes if self.permits(verb) else ():
            own, group = "kill" if verb == "power-loss" and node in self.swarm.liars else verb, (Named(node),)
            if self.permits(own):
                end = OnNodes(ENDED_BY[own], group) if own in ENDED_BY else None
                yield from self._begin(node, OnNodes(own, group, arguments), end)

    def crash(self, nodes: Iterable[str]) -> Lines:
        """Kill these nodes, or cut their power."""
        if verbs := self.permits("kill", "power-loss", "power-loss"):
            yield from self.begin(self.swarm.any(verbs), nodes)

    def restart(self, nodes: Names) -> Lines:
        """Crash these nodes, and end all their faults at once."""
        if verbs := self.permits("restart", "power-loss", "power-loss"):
            yield from self.begin(self.swarm.any(verbs), nodes)
            yield from self.end(nodes)

    def lose(self, node: str, ones: Names, others: Names, share: float) -> Lines:
        """Drop this share of the packets between two groups. `end` knows the fault by `node`."""
        if self.permits("lose") and _has_links(ones, others):
            links = tuple(map(Named, ones)), tuple(map(Named, others)), True
            yield from self._begin(node, OnLinks("lose", *links, (share,)), OnLinks("heal", *links))

    def cut(self, node: str, sources: Names, targets: Names, both: bool = False, message: str = "") -> Lines:
        """Cut these links, or drop one type of `message` on them. `end` knows the fault by `node`."""
        if self.permits("cut") and _has_links(sources, targets):
            links = tuple(map(Named, sources)), tuple(map(Named, targets)), both, (), message
            yield from self._begin(node, OnLinks("cut", *links), OnLinks("heal", *links))

    def hold(self, node: str, sources: Names, targets: Names, message: str = "") -> Lines:
        """Like `cut`, but the packets arrive when the fault ends."""
        if self.permits("hold") and _has_links(sources, targets):
            links = tuple(map(Named, sources)), tuple(map(Named, targets)), False, (), message
            yield from self._begin(node, OnLinks("hold", *links), OnLinks("release", *links))

    def partition(self, *groups: Names) -> Lines:
        """Replace the partition, if there is one. Its end heals every link."""
        if self.permits("partition") and all(groups) and self.now < self.until:
            self._lasting = [each for each in self._lasting if each.node != NETWORK]
            sides = tuple(tuple(map(Named, sorted(each))) for each in groups)
            yield from self._begin(NETWORK, Partition(sides), HealAll())

    def echo(self, nodes: Names, late: int) -> Lines:
        """Deliver every packet between these nodes twice, some copies up to `late` later, unless that is so already."""
        network = self.swarm.session.world.nodes
        is_on = all(network[one].links[other].duplicate for one, other in permutations(nodes, 2))
        if not is_on and self.permits("duplicate") and self.permits("hold"):
            self._lasting = [each for each in self._lasting if each.node != ECHO]
            links = tuple(map(Named, nodes)), tuple(map(Named, nodes)), False
            yield from self._begin(ECHO, OnLinks("duplicate", *links, (1.0,)), OnLinks("heal", *links))
            yield from self.do(OnLinks("reorder", *links, (0.2, late)))

    def fault_of_a_service(self, draws: FaultDraws, lasts: int) -> Generator[Line, None, int]:
        """One of the systems' own faults, if the seed has drawn any. It ends by itself. Returns how long it takes."""
        lasts = min(lasts, self.until - self.now)
        deeds = self.swarm.of_a_service(lasts, draws) if lasts > 0 else ()
        if deeds:
            yield Line(0, At(self.now, deeds))
        return sum(each.delay for each in deeds)

    def _begin(self, node: str, begin: Command, end: Command | None) -> Lines:
        if end is not None and self.now < self.until:
            self._lasting.append(Lasting(node, self.now + self.longest, end))
        yield from self.do(begin)

    def end(self, nodes: Iterable[str] | None = None) -> Lines:
        """End the faults of these nodes, or all. What was held back comes last, so that its answers get through."""
        wanted = None if nodes is None else tuple(nodes)
        ending = [each for each in self._lasting if wanted is None or each.node in wanted]
        for each in sorted(ending, key=lambda each: getattr(each.end, "fault", "") in ("release", "resume")):
            self._lasting.remove(each)
            yield self._line(each.end)

    def end_all_but(self, nodes: Collection[str]) -> Lines:
        return self.end([each.node for each in self._lasting if each.node not in nodes])

    def _line(self, command: Command) -> Line:
        return Line(0, At(self.now, (StepAction(command),)))

    # ------------------------------------------------------------ time

    def wait(self, duration: int) -> Lines:
        """Let this much time pass, or what is left for faults."""
        goal = max(self.now, min(self.now + duration, self.until))
        while self._lasting and self._lasting[0].deadline <= goal:
            self.now = self._lasting[0].deadline
            yield self._line(self._lasting.pop(0).end)
        self.now = goal
        yield Line(0, At(goal, ()))

    def pause(self, least: int, most: int) -> Lines:
        """Wait for a random time, of which each order of magnitude is as likely as the next."""
        return self.wait(self.swarm.scaled(least, most))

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
        world = self.swarm.session.world
        return self.wait(max(1, min(next_event(world, limit - self.now), limit - self.now)))

    def wait_for_a_write(self, within: int, look: int = LOOK) -> Lines:
        """Wait until a client has been told that a write is done."""
        return self.wait_for(lambda: self.activity.acknowledged, within, look)

    def wait_until_recovered(self, within: int) -> Outcome:
        """Wait until no server of any service is catching up."""
        return self.wait_until(self.has_recovered, within, 20 * MS)

    def has_recovered(self) -> bool:
        session = self.swarm.session
        names = (each.name for each in session.spec.services)
        return all(session.system(name).fault_model.has_recovered(session.world, name) for name in names)

    def wait_with_a_core(self, outside: Names, verbs: Names, limit: int) -> Outcome:
        """End all faults and break these servers, until a request succeeds. Returns whether one did within `limit`.

        This may take longer than other faults, and may outlast the time for faults.
        """
        yield from self.end()
        usual, self.longest, self.until = (self.longest, self.until), limit + 1, self.now + limit
        for node in outside:
            if (verb := self.swarm.any(verbs)) == "deafen":
                yield from self.cut(node, self.swarm.present(), (node,))
            else:
                yield from self.begin(verb, (node,))
        yield from self.wait(20 * MS)  # Answers that are under way do not count.
        before = self.activity.succeeded
        yield from self.wait_for(lambda: self.activity.succeeded, limit, PATIENT_LOOK // 5)
        yield from self.end()
        self.longest, self.until = usual
        return self.activity.succeeded > before

    def burst(self, duration: int) -> Lines:
        """Let the swarm inject its own faults for this long. They have all ended afterwards."""
        goal = min(self.now + duration, self.until)
        yield from self.swarm.during(self.now, goal)
        self.now = goal
