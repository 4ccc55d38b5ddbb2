"""The schedule `peers`: faults for a cluster whose servers are users' programs, such as a Raft in three terminals.

Nothing is known of its protocol, and its timeouts may be 150 ms or 40 s. So every time is a multiple of the scenario's
`gap`, which stands for an election timeout, or outlasts a timeout on which a program has waited, or ends when the other
programs are seen to react. Half of the faults stay while the next one strikes, so that it interrupts a recovery.

If the logs are checked, half of the faults first wait for a new commit, and so does the end of the run. Programs that
write no file are restarted one at a time, and amid other faults only in a quarter of the runs.

A profile may reserve some seeds for the clients' retries; see `lost_responses`.
"""

import sys
from collections.abc import Callable
from typing import Literal

from algorithms.machine import Send
from algorithms.units import MS, SECOND
from nodes.observation import Observation, Turn, Watch
from nodes.random_streams import RandomStream
from nodes.world import World
from playground.model import OnLinks
from playground.nemesis.choices import Choices
from playground.nemesis.fault_kinds import KINDS, named
from playground.nemesis.injector import NETWORK, Injector, Lines
from playground.nemesis.lost_responses import LostResponses
from playground.nemesis.picker import Names, minority_of
from playground.nemesis.profiles import WeightedFault
from playground.nemesis.program_lives import Life, Lives
from playground.nemesis.programs import shut_down
from playground.nemesis.subject import program_services
from playground.nemesis.timeouts import LONGEST, ClientTimeouts

CHEAP = 3_000
"""A wait that takes more turns of the cluster is rare. A busy one may have set itself a timeout of a minute."""
RUNAWAY = 100
"""Terms."""
FORGETFUL_RUNS = 0.25
"""The share of seeds in which a program that saves nothing returns amid the faults. Otherwise its loss of memory would
hide every other bug."""


def at_peers(injector: Injector) -> Lines:
    return PeerSchedule(injector).lines()


class Traffic:
    """Who sends to whom. Attach `observe` to the turns of the servers."""

    def __init__(self, servers: Names, silence: int) -> None:
        self._servers = servers
        self._silence = silence
        self.sent_at: dict[tuple[str, str], int] = {}
        self.fresh = 0
        """How often a link has carried a packet after a `silence`, as when a follower asks another for its vote."""

    def observe(self, seen: Observation) -> None:
        if type(seen) is not Turn:
            return
        for effect in seen.effects:
            if type(effect) is Send and effect.target != seen.node and effect.target in self._servers:
                last = self.sent_at.get((seen.node, effect.target))
                self.fresh += last is None or seen.at - last > self._silence
                self.sent_at[seen.node, effect.target] = seen.at

    def partners(self, node: str, now: int) -> int:
        """To how many servers it has sent lately."""
        return sum(source == node and now - at <= self._silence for (source, _), at in self.sent_at.items())


class PeerSchedule:
    """The faults of one seed."""

    def __init__(self, injector: Injector) -> None:
        self._injector = injector
        self._chaos = injector.chaos
        self._servers = injector.spec.nodes
        self._random = Choices(RandomStream(injector.seed, "chaos", "peers"))
        self._service = program_services(injector.spec)[0]
        self._settings = next(service.settings for service in injector.spec.services if service.name == self._service)
        self._pace = max(10 * MS, injector.chaos.gap)
        self._end = injector.chaos.start + injector.chaos.duration
        """Faults begin until then at least."""
        self._traffic = Traffic(self._servers, 2 * self._pace)
        self._is_long = not hasattr(self._settings, "is_long") or self._settings.is_long(injector.seed)
        """Other runs spend their time on more faults, and end each soon after the programs have reacted."""
        self._longest_wait = 8 if self._is_long else 2
        """In multiples of the pace."""
        self._may_forget = self._random.sometimes(FORGETFUL_RUNS)
        self._savers: set[str] = set()
        self._timeouts: set[int] = set()
        self._client_timeouts = ClientTimeouts()

    @property
    def _world(self) -> World:
        return self._injector.session.world

    def lines(self) -> Lines:
        injector = self._injector
        chaos = self._chaos
        random = self._random
        # A fault may outlast the time in which faults begin.
        injector.now = 0
        injector.until = sys.maxsize
        yield from injector.wait(0)
        injector.watch(Watch(self._traffic.observe, self._service, self._servers))
        if self._drops_responses() and (yield from LostResponses(injector, random, self._may_restart).lines()):
            return
        yield from injector.wait(random.any((chaos.start, chaos.start, chaos.start, random.between(0, chaos.start))))
        joiners = getattr(self._settings, "in_turn", ())
        yield from self._wait_until(lambda: all(map(self._listens, joiners)), LONGEST)
        permitted = [aim for aim in injector.profile.targets if aim.kind in chaos.kinds]
        drawn = [aim for aim in permitted if random.sometimes(0.6)] or permitted
        rounds = random.any(injector.profile.counts) * (1 if self._is_long else 2)
        while (rounds > 0 and not self._is_spent()) or injector.now < self._end:
            rounds -= 1
            yield from self._wait_for_a_commit(0.5)
            yield from self._linger(self._time(1 / 50, 2 if self._is_long else 1 / 2))
            self._look_at_programs()
            victims = {aim: self._victims(aim) for aim in drawn}
            possible = [aim for aim in drawn if victims[aim] for _ in range(aim.weight)]
            if rounds > 0 and not self._is_long:  # The crash of a program that cannot return ends the run.
                possible = [aim for aim in possible if not _is_crash(aim) or self._may_return(victims[aim])]
            if not possible:
                yield from injector.end()
                continue
            aim = random.any(possible)
            earlier = injector.nodes_with_faults()
            if aim.kind == "bounce":
                yield from self._restart_between_rivals(victims[aim])
                continue
            yield from self._round(aim, victims[aim])
            if _is_crash(aim) and not self._may_return(victims[aim]):
                break
            yield from injector.end(earlier if random.sometimes(0.5) and not _is_crash(aim) else None)
        yield from injector.end()
        yield from self._wait_for_a_commit(1)  # Logs that have diverged meet only now.

    def _drops_responses(self) -> bool:
        injector = self._injector
        is_possible = "one-way-cut" in self._chaos.kinds and injector.spec.work(self._service) is not None
        return is_possible and injector.is_seed_a_multiple_of(injector.profile.lost_response_every)

    def _round(self, aim: WeightedFault, victims: Names) -> Lines:
        """Begin a fault, and wait until it has lasted long enough."""
        injector = self._injector
        random = self._random
        leaders = self._leaders()
        has_new_leader = self._sees_new_leader()
        fresh = self._traffic.fresh
        is_test_of_election = aim.kind == "kill" and aim.hits == "leader" and len(self._servers) > 2 and bool(leaders)
        if is_test_of_election and random.sometimes(0.5):
            # The others can only be held to electing a new leader while nothing else is wrong.
            yield from injector.end()
            yield from self._begin(aim, victims)
            yield from self._wait_until(has_new_leader, self._time_to_recover() + 2 * SECOND)
            yield from self._linger(self._time(1 / 50, 2))
            return
        yield from self._begin(aim, victims)
        choice = random.between(0, 7)
        if choice == 0:
            yield from injector.wait(self._time(1 / 8, 1))
        elif choice <= 2 and self._is_long and (timeout := self._a_timeout()):
            time = timeout + timeout * random.between(0, 49) // 100 + self._time(1 / 8, 1)
            yield from injector.wait_until(self._terms_run_away, time, self._pace // 4)
        elif aim.hits == "servers" and aim.kind in ("lose", "slow-link"):
            yield from self._linger(self._time(1, self._longest_wait))
        else:
            rare_limit = min(self._cheap_time(), LONGEST) if choice == 3 and self._is_long else 0
            limit = max(3 * self._pace, 2 * self._chaos.start, rare_limit)
            awaits_leader = bool(leaders) and random.sometimes(0.7)
            yield from self._wait_until(has_new_leader if awaits_leader else lambda: self._traffic.fresh > fresh, limit)
            yield from self._linger(random.any((self._time(1 / 50, 1), self._time(1, self._longest_wait))))

    def _restart_between_rivals(self, voter: Names) -> Lines:
        """The others time out apart. The voter hears one half, restarts and hears the other: it must know its vote."""
        injector = self._injector
        random = self._random
        others = random.shuffled(tuple(node for node in self._servers if node not in voter))
        first = others[: len(others) // 2]
        second = others[len(others) // 2 :]
        halves = {"the first half": first, "the second half": second}
        yield from injector.end()
        yield from injector.cut(NETWORK, first, second, both=True)
        for name, half in halves.items():
            yield from injector.hold(name, half, voter)
        yield from injector.begin("kill", voter)
        yield from injector.wait_until(self._terms_run_away, self._time(2, 4), self._pace // 4)
        for name in halves:
            yield from injector.end(voter)
            yield from injector.wait(self._time(1 / 32, 1 / 16))
            yield from injector.end([name])
            yield from self._wait_until(self._sees_new_leader(), self._pace // 4)
            if injector.nodes_with_faults() != [NETWORK]:
                yield from injector.begin("kill", voter)
                yield from injector.wait(MS)
        yield from injector.end()

    # ------------------------------------------------------------ whom

    def _listens(self, node: str) -> bool:
        return bool(getattr(self._world.view(node, self._service), "ports", ()))

    def _leaders(self) -> dict[str, str]:
        """By running program: the last term that it has said it leads."""
        machines = ((node, self._world.machine(node, self._service)) for node in self._servers)
        return {node: term for node, machine in machines if (term := getattr(machine, "leads", ""))}

    def _sees_new_leader(self) -> Callable[[], bool]:
        """A condition that holds once a program claims a term that it has not claimed until now."""
        before = self._leaders().items()
        return lambda: not self._leaders().items() <= before

    def _ranked(self) -> Names:
        """The leader first: that of the highest term, or else the server that talks to most others."""
        terms = self._leaders()
        now = self._injector.now

        def rank(node: str) -> tuple[int, str, int]:
            return len(term := terms.get(node, "")), term, self._traffic.partners(node, now)

        return tuple(sorted(self._random.shuffled(self._servers), key=rank, reverse=True))

    def _victims(self, aim: WeightedFault) -> Names:
        """Empty if the fault is not possible now."""
        ranked = self._ranked()
        world = self._world
        victims = {
            "leader": ranked[:1],
            "program": (self._random.any(ranked),),
            "minority": ranked[: minority_of(ranked)],
            "followers": ranked[1:],
        }.get(aim.hits, ranked)
        if KINDS[aim.kind].hits != "server" or aim.kind == "isolate":
            return victims if len(ranked) > 1 or aim.hits != "servers" else ()  # A lone server is cut from its clients.
        if _is_crash(aim) and aim.hits == "servers":
            victims = tuple(node for node in victims if node not in self._chaos.spare)
        are_running = all(getattr(world.view(node, self._service), "role", "") == "running" for node in victims)
        if not are_running or any(world.node(node).paused for node in victims):
            return ()
        is_barred = {*victims} & {*self._chaos.spare} or (len(victims) > 1 and not self._savers.issuperset(victims))
        if aim.kind == "bounce":
            return victims if len(ranked) > 2 and self._may_return(victims) and not is_barred else ()
        return () if _is_crash(aim) and is_barred else victims

    def _may_restart(self, node: str) -> bool:
        """Return whether the node is a running server that keeps its state on disk, and may be killed."""
        self._look_at_programs()
        is_running = getattr(self._world.view(node, self._service), "role", "") == "running"
        return is_running and node in self._servers and node in self._savers and node not in self._chaos.spare

    def _may_return(self, victims: Names) -> bool:
        return self._may_forget or self._savers.issuperset(victims)

    # ------------------------------------------------------------ what

    def _begin(self, aim: WeightedFault, victims: Names) -> Lines:
        injector = self._injector
        random = self._random
        servers = self._servers
        key = f"{NETWORK} at {injector.now}"
        victims = tuple(node for node in servers if node in victims)
        others = tuple(node for node in servers if node not in victims) or injector.spec.clients
        match aim.kind:
            case "kill" if len(victims) == 1 and random.sometimes(injector.profile.graceful_runs):
                yield from shut_down(injector, self._service, victims[0])
            case "kill" | "power-loss" | "pause":
                yield from injector.begin(aim.kind, victims)
            case "isolate" | "halves":  # Clients still reach both sides.
                yield from injector.start(key, OnLinks("cut", named(victims), named(others), True))
            case "cut":
                yield from injector.start(key, OnLinks("cut", named(victims), named([random.any(others)]), True))
            case "one-way-cut":
                sources, targets = random.any(((victims, others), (others, victims)))
                yield from injector.start(key, OnLinks("cut", named(sources), named(targets)))
            case "reorder":  # All servers time out, and then hear of each other's elections at once.
                yield from injector.hold(key, servers if len(victims) > 1 else others, victims)
            case _:
                amount = self._time(1 / 16, 1) if aim.kind == "slow-link" else random.between(10, 60) / 100
                links = named(servers), named(servers), False
                yield from injector.start(key, OnLinks(KINDS[aim.kind].begin, *links, (amount,)))

    # ------------------------------------------------------------ how long

    def _look_at_programs(self) -> None:
        found = dict(Lives[Life](self._world, self._service).look())
        self._client_timeouts.add_own(found.values())
        self._savers |= {node for node, activity in found.items() if activity.has_saved}
        waits = (wait.duration for activity in found.values() for wait in activity.timeouts)
        self._timeouts |= {duration for duration in waits if self._pace <= duration <= 2 * LONGEST}

    def _time(self, least: float, most: float) -> int:
        """Between these multiples of the pace, in whole milliseconds."""
        return max(MS, self._random.scaled(int(least * self._pace), int(most * self._pace)) // MS * MS)

    def _cheap_time(self) -> int:
        return CHEAP * self._world.now // max(1, self._world.turns)

    def _a_timeout(self) -> int:
        """One on which a program has waited; 0 if there is none."""
        limit = sys.maxsize if self._random.sometimes(0.1) else self._cheap_time()
        timeouts = sorted(timeout for timeout in self._timeouts if timeout <= limit)
        return max(self._random.any(timeouts), self._random.any(timeouts)) // MS * MS if timeouts else 0

    def _time_to_recover(self) -> int:
        """Return the recovery timeout of the programs' checks."""
        settings = self._settings
        return getattr(settings, "patience", 0) or max(
            self._client_timeouts.recovery_timeout, getattr(settings, "lasting", 0)
        )

    def _is_spent(self) -> bool:
        return self._world.turns > 3 * CHEAP or self._terms_run_away()

    def _terms_run_away(self) -> bool:
        """Whether far more terms have begun than timeouts explain. What matters then is if it stops without faults."""
        if self._world.turns < CHEAP:  # This is asked at every look.
            return False
        return self._highest("term") > RUNAWAY + 10 * self._world.now // self._pace

    def _linger(self, time: int) -> Lines:
        """Let time pass that no fault depends on."""
        injector = self._injector
        yield from injector.wait_until(lambda: self._is_spent() and injector.now >= self._end, time, self._pace // 4)

    def _wait_for_a_commit(self, chance: float) -> Lines:
        """Faults that follow each other too closely leave the logs empty."""
        if getattr(self._settings, "commit_index", "") and self._random.sometimes(chance):
            before = self._highest("commit")
            yield from self._wait_until(lambda: self._highest("commit") > before, 4 * self._pace)
            yield from self._injector.wait(self._time(1 / 50, 1 / 2))

    def _highest(self, variable: Literal["term", "commit"]) -> int:
        readings = (getattr(self._world.machine(node, self._service), "reading", None) for node in self._servers)
        values = (getattr(reading, variable, None) for reading in readings)
        return max((value for value in values if value is not None), default=-1)

    def _wait_until(self, holds: Callable[[], bool], limit: int) -> Lines:
        yield from self._injector.wait_until(
            lambda: holds() or self._terms_run_away(), limit, max(MS, self._pace // 50)
        )


def _is_crash(aim: WeightedFault) -> bool:
    return KINDS[aim.kind].end == "restart"
