"""The schedule `programs`: a few faults, aimed at users' programs and at the servers that they talk to.

The other schedules test servers, with dozens of faults that last a fraction of a second. A client library sleeps
through those. Its bugs need the opposite: one fault at the right moment that lasts until a timeout has run out. So a
run has one to four faults, most of which strike right after a program has sent a request, written a file or printed a
line.

At most one server is out at a time, except in a profile's wide runs and races. Those reach the code that recovers.
Even then no program starts while several servers are out. Nearly every client gives up at that point, and that crash
would hide the bugs behind it.

Some killed servers stay down for longer than all of the programs' timeouts. Three runs in ten also vary the servers'
settings, and latencies and sync times unless a program must end.

A consumer whose commits run ahead of its work loses records only if it dies between the two. That may be a fraction of
a second, once in five, which faults at random times rarely hit. So a profile's commit runs wait for a commit.
Likewise, its lease runs wait for a lock holder; see `lease_pauses`.
"""

import sys
from collections import Counter

from msgspec.structs import replace

from algorithms.machine import Append, Note, Record, Save, Send
from algorithms.units import MS, SECOND
from nodes.observation import Observation, Turn, Watch
from nodes.random_streams import RandomStream
from playground.language import parse
from playground.model import Command, OnLinks, OnNodes
from playground.nemesis.choices import Choices
from playground.nemesis.fault_kinds import KINDS, LISTED, SHUT_DOWN, named
from playground.nemesis.injector import Injector, Lines, Outcome
from playground.nemesis.lease_pauses import LeasePauses
from playground.nemesis.picker import Names
from playground.nemesis.profiles import WeightedFault
from playground.nemesis.program_lives import Life, Lives
from playground.nemesis.races import general_races
from playground.nemesis.stage import STEP_TIMEOUT, Stage
from playground.nemesis.steps import Steps
from playground.nemesis.subject import (
    models_of,
    program_services,
    survived_kinds,
    survives_full_power_loss,
    survives_full_restart,
)
from playground.nemesis.timeouts import MIN_RECOVERY_TIMEOUT, ClientTimeouts
from playground.nemesis.uniform import EVERYONE

LOOK = 1 * MS
"""While a fault waits for its moment, the time between two looks. It is about that of one packet's way."""
LONGEST_AIM = 1 * SECOND
"""A fault waits no longer for its moment."""
SHORTEST = 100 * MS
SLOW = 300 * MS
"""How late packets are on a slow link."""
STARTUP = 200 * MS
"""A program has made its first connections by then."""
RECOVERY = 2 * SECOND
"""Servers that have all returned have a leader by then."""
LONGEST_IN_A_RACE = 4 * SECOND
"""Races are written for the lengths of the other schedules."""
LONGEST_COMMIT_GAP = 16 * SECOND
"""A fault waits no longer for a commit. Kafka's clients commit every 5 s by default."""
BURST_LEAD = (80, 200)
"""Milliseconds, the least and the most. A burst of records needs about so long to reach a consumer."""


def at_programs(injector: Injector) -> Lines:
    return ProgramSchedule(injector).lines()


def shut_down(injector: Injector, service: str, node: str, lasts: int | None = None) -> Lines:
    """Send SIGTERM. The restart after `lasts` kills a program that has not ended by then, as a deployment would."""
    command = parse(f"{service}: {SHUT_DOWN} {node}", "a random fault")
    return (replace(line, kind="shut-down") for line in injector.start(node, command, lasts))


class ProgramActivity:
    """What the programs do, seen from outside. Attach `observe` to the turns of their nodes."""

    def __init__(self, services: list[str]) -> None:
        self._services = services
        self.peers: dict[str, str] = {}
        """By node: where its latest message has gone."""
        self.counts: dict[tuple[str, type], int] = {}
        """By node and type of effect: how many there have been. Every write counts as `Save`."""

    def observe(self, seen: Observation) -> None:
        if type(seen) is not Turn:
            return
        for effect in seen.effects:
            kind = Save if type(effect) is Append else type(effect)
            if type(effect) is Send:
                if effect.target == seen.node:
                    continue
                self.peers[seen.node] = effect.target
            elif seen.service not in self._services:
                continue
            self.counts[seen.node, kind] = self.counts.get((seen.node, kind), 0) + 1


class Commits:
    """Notices the commits of consumers. Attach `observe` to the turns of their nodes.

    A commit counts when it is sent. It arrives even if its sender dies, and quick work is done before the reply comes.
    """

    def __init__(self, requests: tuple[type[Record], ...]) -> None:
        self._requests = requests
        self._counts = Counter[str]()
        self.latest = ""
        """The node that has committed last."""

    def count(self, node: str = "") -> int:
        """The commits of this node, or of all."""
        return self._counts[node] if node else self._counts.total()

    def observe(self, seen: Observation) -> None:
        if type(seen) is not Turn:
            return
        for effect in seen.effects:
            if type(effect) is Send and isinstance(effect.message, self._requests):
                self._counts[seen.node] += 1
                self.latest = seen.node


class ProgramSchedule:
    """The faults of one seed."""

    def __init__(self, injector: Injector) -> None:
        self._injector = injector
        self._chaos = injector.chaos
        self._spec = injector.spec
        self._random = Choices(RandomStream(injector.seed, "chaos", "programs"))
        self._services = program_services(self._spec)
        self._activity = ProgramActivity(self._services)
        self._timeouts = ClientTimeouts()
        self._survived = survived_kinds(self._spec)
        profile = injector.profile
        # A stream of its own decides this, so the other seeds have the same faults as without wide runs.
        self._is_wide = RandomStream(injector.seed, "wide").random() < profile.wide_runs and survives_full_restart(
            self._spec
        )
        aims = (*profile.targets, *(profile.wide_targets if self._is_wide else ()))
        self._aims = [aim for aim in aims if self._is_permitted(aim) for _ in range(aim.weight)]
        self._is_graceful = RandomStream(injector.seed, "graceful").random() < profile.graceful_runs
        self._is_over = False
        """Whether no further fault may begin."""
        self._started_at = self._chaos.start + STARTUP
        """When every program will have started, as far as that is planned."""

    def _is_permitted(self, aim: WeightedFault) -> bool:
        if aim.hits == "service":
            return bool(self._injector.picker.own_kinds()) and not {*self._chaos.spare} & {*self._spec.nodes}
        if aim.kind == "power-loss" and self._is_wide and aim.hits != "program":
            return survives_full_power_loss(self._spec) and aim.kind in self._chaos.kinds
        return aim.kind in self._chaos.kinds

    def lines(self) -> Lines:
        injector = self._injector
        chaos = self._chaos
        random = self._random
        # A fault may outlast the time in which faults begin.
        injector.now = 0
        injector.until = sys.maxsize
        yield from injector.wait(0)
        injector.watch(Watch(self._timeouts.observe, nodes=self._spec.clients))
        injector.watch(Watch(self._activity.observe, nodes=self._running()))
        if self._is_a_lease_run():
            pauses = LeasePauses(injector, random, self._running)
            is_odd_run = not injector.is_seed_a_multiple_of(2 * injector.profile.lease_every)
            if (yield from pauses.lines(is_targeted=is_odd_run)):
                return
        if self._has_a_race():
            yield from self._stage_a_race()
            return
        if self._is_a_commit_run():
            yield from self._kill_after_a_commit()
            return
        count = random.any(injector.profile.counts) * max(1, chaos.duration // (2 * injector.profile.times.duration))
        times = [chaos.start + random.milliseconds(0, chaos.duration // MS) for _ in range(count if self._aims else 0)]
        for at in sorted(times):
            yield from injector.wait(at - injector.now)
            if not self._is_over and (programs := self._running()):
                program = random.any(programs)
                wanted = random.any(self._aims)
                yield from self._wait_for_a_moment(program, is_remote=wanted.hits != "program")
                yield from self._strike(program, wanted)
        yield from injector.wait_for_all_ends()

    def _wait_for_a_moment(self, program: str, is_remote: bool) -> Lines:
        """A fault beyond the program does most harm between a request and its answer."""
        injector = self._injector
        counts = self._activity.counts
        sign = program, self._random.any((Send, Send, Send, Note) if is_remote else (Send, Note, Save))
        if sign in counts:
            yield from injector.wait_for(lambda: counts[sign], LONGEST_AIM, LOOK)
        delay = self._scaled(MS, (16 if is_remote else 64) * MS)
        yield from injector.wait(self._random.any((0, delay)))

    # ------------------------------------------------------------ commits

    def _commit_requests(self) -> tuple[type[Record], ...]:
        requests: list[type[Record]] = []
        for _, model in models_of(self._spec):
            requests += model.commit_requests
        return tuple(requests)

    def _is_a_commit_run(self) -> bool:
        is_possible = "kill" in self._chaos.kinds and bool(self._commit_requests())
        return is_possible and self._injector.is_seed_a_multiple_of(self._injector.profile.commit_every)

    def _is_a_lease_run(self) -> bool:
        is_possible = "pause" in self._chaos.kinds and not self._is_a_commit_run()
        return is_possible and self._injector.is_seed_a_multiple_of(self._injector.profile.lease_every)

    def _kill_after_a_commit(self) -> Lines:
        injector = self._injector
        chaos = self._chaos
        # From the first half of the input, even a commit that comes only every few seconds is met before its end.
        begin = chaos.start + self._random.milliseconds(0, chaos.duration // 2 // MS)
        yield from injector.wait(begin - injector.now)
        kind = injector.profile.commit_fault
        kill = WeightedFault(kind if kind in chaos.kinds else "kill", "program", 1)
        candidates = [node for node in self._running() if self._may_hit(kill, node)]
        if not candidates:
            return
        commits = Commits(self._commit_requests())
        injector.watch(Watch(commits.observe, nodes=candidates))
        if injector.is_seed_a_multiple_of(2 * injector.profile.commit_every) and "pause" in chaos.kinds:
            yield from self._hold_back_the_input(commits)
        has_committed = yield from self._wait_for_a_commit(commits)
        # A consumer that does not commit is killed all the same, so that the run has a fault.
        victim = commits.latest if has_committed else self._random.any(candidates)
        if self._may_hit(kill, victim):
            lasts = min(self._scaled(SHORTEST, 2 * SECOND), chaos.longest)
            yield from injector.start(victim, _command(kill, victim, ""), lasts)
        yield from injector.wait_for_all_ends()

    def _hold_back_the_input(self, commits: Commits) -> Lines:
        """Pause the simulated producers until just before a periodic commit, which then meets a burst of records.

        Otherwise a consumer whose work is quick, or whose commits are rare, is idle whenever it commits.
        """
        injector = self._injector
        producers = [node for node in self._spec.clients if not self._has_program(node)]
        if not producers:
            return
        for node in producers:
            yield from injector.start(node, OnNodes("pause", named([node])))
        if (yield from self._wait_for_a_commit(commits)):
            first = injector.now
            if (yield from self._wait_for_a_commit(commits, commits.latest)):
                interval = injector.now - first
                yield from injector.wait(interval - self._random.milliseconds(*BURST_LEAD))
        yield from injector.end(producers)

    def _wait_for_a_commit(self, commits: Commits, node: str = "") -> Outcome:
        """Wait for the next commit of this node, or of any."""
        before = commits.count(node)
        return self._injector.wait_until(lambda: commits.count(node) > before, LONGEST_COMMIT_GAP, LOOK)

    # ------------------------------------------------------------ races

    def _has_a_race(self) -> bool:
        injector = self._injector
        if RandomStream(injector.seed, "race").random() >= injector.profile.race_runs or not survives_full_restart(
            self._spec
        ):
            return False
        return "halves" in self._survived and bool(general_races(Stage(injector, Steps(self._spec))))

    def _stage_a_race(self) -> Lines:
        """The programs are the clients in it. They may be cut off, but are never restarted."""
        injector = self._injector
        picker = self._injector.picker
        steps = Steps(self._spec)
        injector.watch(Watch(injector.activity.observe, nodes=self._spec.clients))
        yield from injector.wait(self._started_at + self._random.milliseconds(0, self._chaos.duration // 2 // MS))
        yield from injector.wait_for_a_write(min(STEP_TIMEOUT, self._chaos.duration // 4))
        injector.watch(Watch(steps.observe))
        picker.cut_clients = picker.shuffled(tuple(node for node in self._running() if node in self._spec.clients))
        injector.longest = min(injector.longest, LONGEST_IN_A_RACE)
        injector.forbid(self._unbearable_kinds())
        yield from picker.any(general_races(Stage(injector, steps)))()
        yield from injector.end()

    def _unbearable_kinds(self) -> list[str]:
        """The kinds that must not hit several servers at once."""
        kinds = [kind for kind in LISTED if kind not in self._survived]
        crash = WeightedFault("kill", "servers", 1)
        if not (servers := self._several(crash, "")) or not all(self._may_hit(crash, server) for server in servers):
            return [*kinds, "kill", "bounce", "power-loss"]
        return kinds if survives_full_power_loss(self._spec) else [*kinds, "power-loss"]

    # ------------------------------------------------------------ whom

    def _running(self) -> list[str]:
        """The nodes whose program has not ended. To restart one that has would make it do its work twice."""
        world = self._injector.session.world
        views = ((node, world.view(node, service)) for node in world.names for service in self._services)
        return [*dict.fromkeys(node for node, view in views if getattr(view, "role", "") == "running")]

    def _has_program(self, node: str) -> bool:
        return bool(self._service_on(node))

    def _service_on(self, node: str) -> str:
        """The service that runs a program there; empty if none does."""
        world = self._injector.session.world
        return next((name for name in self._services if getattr(world.view(node, name), "program", "")), "")

    def _victims(self, aim: WeightedFault, program: str, peer: str) -> Names:
        """Empty if the fault is not possible now."""
        servers = self._spec.nodes
        out = self._injector.nodes_with_faults()
        match aim.hits:
            case "program" | "link":
                victims: Names = (program,) if peer or aim.hits == "program" else ()
            case "peer":
                victims = (peer,) if peer else ()
            case "service":
                return () if any(server in out or self._has_program(server) for server in servers) else servers
            case _:
                victims = self._several(aim, peer)
        are_several_out = any(victim in servers for victim in victims) and len({*victims, *out} & {*servers}) > 1
        if are_several_out and (not self._is_wide or self._injector.now < self._started_at):
            return ()
        is_possible = all(victim not in out and self._may_hit(aim, victim) for victim in victims)
        return victims if is_possible else ()

    def _several(self, aim: WeightedFault, peer: str) -> Names:
        """A server whose program keeps nothing on disk lives on the memory of the others."""
        servers = self._spec.nodes
        out = self._injector.nodes_with_faults()
        if any(self._has_program(server) and (server, Save) not in self._activity.counts for server in servers):
            return ()
        ordered = sorted((server for server in servers if server not in out), key=lambda server: server != peer)
        if aim.hits == "majority":
            return tuple(ordered[: len(servers) // 2 + 1])
        programs = (node for node in self._running() if node not in (*servers, *out, *self._chaos.spare))
        return (*ordered, *(programs if aim.hits == "everything" else ()))

    def _may_hit(self, aim: WeightedFault, node: str) -> bool:
        is_server = node in self._spec.nodes
        if is_server and aim.kind not in self._survived:
            return False
        if KINDS[aim.kind].end != "restart":
            return True
        is_plain_server = is_server and not self._has_program(node)
        return node not in self._chaos.spare and (is_plain_server or node in self._running())

    # ------------------------------------------------------------ what

    def _strike(self, program: str, wanted: WeightedFault) -> Lines:
        injector = self._injector
        random = self._random
        servers = self._spec.nodes
        peer = self._activity.peers.get(program, "")
        if peer in servers and random.between(0, 3) == 0:  # It may matter to the program without hearing from it.
            peer = random.any(servers)
        possible = [aim for aim in self._aims if self._victims(aim, program, peer)]
        if not possible:
            return
        aim = wanted if wanted in possible else random.any(possible)
        victims = self._victims(aim, program, peer)
        if aim.hits == "service":
            yield from injector.fault_of_a_service(injector.picker, self._scaled(SHORTEST, 2 * SECOND))
        elif aim.hits == "in turn":
            for victim in victims:
                yield from injector.start(victim, _command(aim, victim, peer), lasts := self._scaled(SHORTEST, SECOND))
                yield from injector.wait(lasts + self._scaled(SHORTEST, SECOND))
        else:
            lasts = self._length(aim)
            for node in victims:
                # Whoever returns first must not take the others' silence for a sign that nothing was written.
                later = random.any((0, self._scaled(SHORTEST, 2 * SECOND))) if len(victims) > 1 else 0
                yield from self._start(aim, node, peer, lasts + later)

    def _start(self, aim: WeightedFault, victim: str, peer: str, lasts: int) -> Lines:
        injector = self._injector
        servers = self._spec.nodes
        if KINDS[aim.kind].end == "restart" and victim not in servers:
            if len({*injector.nodes_with_faults()} & {*servers}) > 1:
                lasts = max(lasts, injector.time_until_all_ends() + RECOVERY)
            self._started_at = max(self._started_at, injector.now + lasts + STARTUP)
        lasts = min(lasts, self._chaos.longest)
        if self._is_graceful and aim.kind in ("kill", "power-loss") and aim.hits == "program":
            return shut_down(injector, self._service_on(victim), victim, lasts)
        return injector.start(victim, _command(aim, victim, peer), lasts)

    def _length(self, aim: WeightedFault) -> int:
        """Short, or a little longer than one of the clients' timeouts, or longer than all of them."""
        if self._injector.profile.outlasts_programs:
            for service in self._services:
                self._timeouts.add_own(life for _, life in Lives[Life](self._injector.session.world, service).look())
        random = self._random
        timeouts = self._timeouts.seen
        recovery_timeout = self._timeouts.recovery_timeout
        choice = random.between(0, 5)
        if aim.kind == "kill" and aim.hits == "peer" and choice >= 4:
            # The programs must go on without this server, and can only be held to that while nothing else happens.
            self._is_over = True
            return self._injector.time_until_all_ends() + recovery_timeout + 2 * SECOND
        if choice < (4 if KINDS[aim.kind].end == "restart" else 2):
            return self._scaled(SHORTEST, 2 * SECOND)
        if not timeouts or choice == 5:
            return self._scaled(2 * SECOND, max(MIN_RECOVERY_TIMEOUT, recovery_timeout // 2))
        timeout = min(random.any(timeouts), random.any(timeouts))  # Long runs are costly.
        return (timeout + timeout * random.between(0, 49) // 100 + SECOND) // MS * MS

    def _scaled(self, least: int, most: int) -> int:
        """Like `Choices.scaled`, in whole milliseconds and not below `least`."""
        upper = most >> self._random.between(0, (most // least).bit_length() - 1)
        return max(least, upper // 2 + self._random.between(0, upper // 2)) // MS * MS


def _command(aim: WeightedFault, victim: str, peer: str) -> Command:
    kind = KINDS[aim.kind]
    node = named([victim])
    if aim.hits != "link":
        return OnLinks("cut", node, EVERYONE, both=True) if kind.end == "heal" else OnNodes(kind.begin, node)
    if kind.is_one_way:  # The requests arrive, and their answers are lost.
        return OnLinks(kind.begin, named([peer]), node)
    return OnLinks(kind.begin, node, named([peer]), True, (SLOW,))
