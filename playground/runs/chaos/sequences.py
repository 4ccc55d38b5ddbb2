"""The profiles `recovery`, `outages` and `retries`: sequences of faults that make latent damage visible to clients.

Redundancy hides most bugs. A server that has forgotten a write does no harm while another one leads, and a repair soon
covers the gap. Independent random faults rarely remove that cover in time, so each sequence here does it on purpose,
and then reads back what was acknowledged. None of them needs knowledge of a system.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import partial
from heapq import merge

from algorithms.units import MS, SECOND
from nodes.observation import Watch
from playground.runs.chaos.clients import ClientActivity
from playground.runs.chaos.crash_loops import fail_over_and_back
from playground.runs.chaos.injector import PATIENT_LOOK, Injector, Lines
from playground.runs.chaos.profiles import OUTAGES, RECOVERY, RETRIES, ROUNDS, SEQUENCES, SwarmDraw, longest_outage
from playground.runs.chaos.read_back import read_back
from playground.runs.chaos.rounds import Rounds
from playground.runs.chaos.schedule import Chaos, time_of
from playground.runs.chaos.swarm import Names, Swarm, minority_of
from playground.runs.chaos.timescales import running_timeouts, stated_timeouts
from playground.runs.script import Line, Watchful
from playground.session.language.values import Ask
from playground.session.load import busy_clients
from playground.session.plugin.registry import system_of
from playground.session.session import Session
from playground.session.spec import Spec

PATIENCE = 1_500 * MS
"""How long a sequence waits for a client to do what it hopes for."""


def drawn_faults(
    chaos: Chaos, drawn: SwarmDraw, seed: int | str, spec: Spec, requests: Sequence[Ask]
) -> Swarm | FaultSequences:
    """The faults of a profile that draws. `requests` are those of the scenario's steps."""
    swarm = Swarm(chaos, drawn, seed, spec, requests)
    return FaultSequences(chaos, swarm, spec) if chaos.profile in SEQUENCES else swarm


class FaultSequences(Watchful):
    """One sequence after another until the time for faults is over. The `swarm` causes the damage that they expose."""

    def __init__(self, chaos: Chaos, swarm: Swarm, spec: Spec) -> None:
        self._chaos, self._swarm, self._spec = chaos, swarm, spec
        spared = (*spec.gateways, *(name for each in spec.services for name in system_of(each.kind).fault_model.spared))
        swarm.ordinary_clients = tuple(each for each in spec.clients if each not in spared)
        swarm.cut_clients = swarm.ordinary_clients if "cut" in chaos.kinds else ()
        longest = longest_outage(chaos) if chaos.profile == OUTAGES else chaos.longest
        self._injector = Injector(swarm, ClientActivity(spec), chaos.kinds, longest)
        self._rounds = Rounds(self._injector, spec, "victims" in chaos.fixed) if chaos.profile == ROUNDS else None

    @property
    def session(self) -> Session:
        return self._swarm.session

    @session.setter
    def session(self, session: Session) -> None:
        """Going back in time makes a new session, whose world has to be observed as well."""
        self._swarm.session = session
        session.world.add_observer(Watch(self._injector.activity.observe, nodes=self._spec.clients))
        if self._rounds is not None:
            session.world.add_observer(Watch(self._rounds.steps.observe))

    def __iter__(self) -> Iterator[Line]:
        injector = self._injector
        if self._rounds is not None:
            return self._in_rounds(self._rounds)
        if self._chaos.profile == RETRIES:
            return merge(self._swarm.during(injector.now, injector.until), self._repeat(_harass_a_client), key=time_of)
        return self._repeat(self._recover if self._chaos.profile == RECOVERY else self._outlast_a_timeout)

    def _repeat(self, sequence: Callable[[Injector], Lines]) -> Lines:
        injector = self._injector
        yield from injector.wait(0)
        while injector.now < injector.until:
            yield from self._let_it_serve()
            yield from sequence(injector)
            yield from injector.end()
            yield from injector.pause(10 * MS, 200 * MS)

    def _in_rounds(self, rounds: Rounds) -> Lines:
        yield from self._injector.wait(0)
        while self._injector.now < self._injector.until and not rounds.core and not rounds.is_stuck:
            yield from rounds.play()
        self.core, self.core_time = rounds.core, rounds.core_time
        yield from self._injector.end()

    def _let_it_serve(self) -> Lines:
        """A cluster that elects slowly would never serve anybody if the next sequence began on time."""
        injector, activity = self._injector, self._injector.activity
        before = activity.succeeded
        yield from injector.wait_for_a_write(PATIENCE, PATIENT_LOOK)
        if activity.succeeded == before and busy_clients(self._spec):
            yield from injector.wait_for(lambda: activity.succeeded, injector.until, PATIENT_LOOK)

    def _recover(self, injector: Injector) -> Lines:
        swarm = self._swarm
        has_only_restarts = injector.permits("restart", "kill", "power-loss", "pause", "isolate") == ("restart",)
        if has_only_restarts and swarm.sometimes(0.5):
            yield from fail_over_and_back(injector)
            return
        if swarm.sometimes(0.6):
            yield from injector.burst(swarm.scaled(200 * MS, 2 * SECOND))
        if swarm.sometimes(0.25) and (messages := swarm.moments.occasional()):
            # Each way to repair a replica has messages of its own, so this switches one of them off.
            yield from injector.cut("", swarm.present(), swarm.present(), message=swarm.any(messages))
        follow_ups = [_restart_in_turn]
        if injector.permits("isolate", "pause"):
            follow_ups += [_depose_the_leader]
        if "victims" not in self._chaos.fixed:
            follow_ups += [_restart_all, _let_the_stalest_lead, _let_the_stalest_lead]
        yield from swarm.any(follow_ups)(injector)

    def _outlast_a_timeout(self, injector: Injector) -> Lines:
        """Keep some servers, all of them or a client away until one of the timeouts has run out."""
        swarm, servers = self._swarm, injector.swarm.leader_first()
        most = min(injector.longest, injector.until - injector.now) * 4 // 5
        timeouts = [*stated_timeouts(self._spec, most), *running_timeouts(self.session.world, most)[-1:]]
        timeout = swarm.any((max(timeouts), swarm.any(timeouts))) if timeouts else most // 2
        victims = [servers[:1], servers[-1:]]
        if "victims" not in self._chaos.fixed:
            victims += [servers[-minority_of(servers) :], servers[: len(servers) // 2 + 1], servers]
        yield from injector.wait_for_a_write(PATIENCE)
        if swarm.ordinary_clients and swarm.sometimes(0.3):
            yield from _hit_a_client(injector, swarm.any(swarm.ordinary_clients))
        else:
            yield from _take_out(injector, swarm.any(victims))
        yield from injector.wait(timeout + swarm.between(0, timeout // 4))
        yield from injector.end()
        yield from read_back(injector, swarm.shuffled(servers))
        yield from self._recover(injector)


# ---------------------------------------------------------------- removing redundancy


def _restart_all(injector: Injector) -> Lines:
    """Crash every server right after an acknowledgement. A bare majority returns first, and answers alone."""
    swarm, servers = injector.swarm, injector.swarm.shuffled(injector.swarm.present())
    if swarm.sometimes(0.5):  # Whatever is acknowledged before it is synced now stays unsynced for longer.
        slow = servers[: swarm.between(1, len(servers))]
        yield from injector.begin("disk slow", slow, swarm.scaled(20 * MS, 200 * MS))
    yield from injector.wait_for_a_write(PATIENCE)
    yield from _crash(injector, servers)
    yield from injector.pause(MS, 200 * MS)
    yield from _return_in_order(injector, servers)


def _restart_in_turn(injector: Injector) -> Lines:
    """A rolling restart. Whether it waits for each server to catch up is left to chance."""
    servers = injector.swarm.leader_first()[:: injector.swarm.any((1, -1))]
    for each in servers:
        yield from _crash(injector, (each,))
        yield from injector.pause(5 * MS, 300 * MS)
        yield from injector.end((each,))
        yield from injector.pause(5 * MS, 300 * MS)
    yield from read_back(injector, servers)


def _let_the_stalest_lead(injector: Injector) -> Lines:
    """A minority misses some writes. Then the others crash, and the minority's timers get a head start."""
    swarm, servers = injector.swarm, injector.swarm.leader_first()
    order = servers if swarm.sometimes(0.4) else servers[::-1]  # A deposed leader is stale in another way.
    stale, current = order[: minority_of(servers)], order[minority_of(servers) :]
    yield from _take_out(injector, stale)
    yield from injector.pause(20 * MS, SECOND)
    yield from injector.wait_for_a_write(PATIENCE)
    leader = swarm.leading()
    yield from _crash(injector, current)
    yield from injector.end(stale)
    yield from injector.pause(50 * MS, 500 * MS)
    yield from _return_in_order(injector, (*stale, *sorted(current, key=lambda each: each == leader)))


def _depose_the_leader(injector: Injector) -> Lines:
    """The others move on without the leader, and clients ask it before it has learned that."""
    servers = injector.swarm.leader_first()
    verb = injector.swarm.any(injector.permits("isolate", "pause"))
    yield from injector.begin(verb, servers[:1])
    yield from injector.wait(20 * MS)  # Answers that are under way do not count.
    yield from injector.wait_for_a_write(PATIENCE)
    if verb == "pause":
        yield from injector.end(servers[:1])
        yield from injector.begin("isolate", servers[:1])
    yield from read_back(injector, servers[:1] * len(injector.swarm.ordinary_clients))
    yield from injector.end()
    yield from read_back(injector, servers)


def _return_in_order(injector: Injector, servers: Names) -> Lines:
    majority, rest = servers[: len(servers) // 2 + 1], servers[len(servers) // 2 + 1 :]
    yield from injector.end(majority)
    yield from read_back(injector, majority)
    yield from injector.wait_for_a_write(PATIENCE, PATIENT_LOOK)
    yield from injector.end(rest)
    yield from read_back(injector, rest)


def _crash(injector: Injector, servers: Names) -> Lines:
    """Where servers may not stay down, they restart at once."""
    if injector.permits("kill", "power-loss"):
        return injector.crash(servers)
    return injector.restart(servers) if injector.permits("restart") else _take_out(injector, servers)


def _take_out(injector: Injector, servers: Names) -> Lines:
    if verbs := injector.permits("kill", "pause", "isolate", "isolate") or injector.permits("power-loss"):
        yield from injector.begin(injector.swarm.any(verbs), servers)


# ---------------------------------------------------------------- clients


def _harass_a_client(injector: Injector) -> Lines:
    """Withhold a client's answers, and strike again when it retries, or when it gives up and cleans up."""
    swarm, activity = injector.swarm, injector.activity
    if not swarm.ordinary_clients:
        return
    client = swarm.any(swarm.ordinary_clients)
    yield from injector.wait_for(lambda: activity.sent[client], PATIENCE)
    yield from injector.cut(client, swarm.present(), (client,))
    for _ in range(swarm.between(1, 3)):
        counts, within = swarm.any(((activity.retried, PATIENCE),) * 2 + ((activity.gave_up, injector.longest),))
        yield from injector.wait_for(partial(counts.__getitem__, client), within)
        yield from injector.end()
        if swarm.sometimes(0.5):  # The first message after the trouble opens a session, or undoes something.
            yield from injector.wait_for(lambda: activity.sent[client], PATIENCE)
        if (peer := activity.peers.get(client)) in swarm.present() and swarm.sometimes(0.4):
            yield from injector.pause(MS, 16 * MS)
            yield from _crash(injector, (peer,))
        else:
            yield from _hit_a_client(injector, client)
        yield from injector.pause(5 * MS, 500 * MS)
    yield from injector.end()
    yield from read_back(injector, swarm.shuffled(swarm.present()))


def _hit_a_client(injector: Injector, client: str) -> Lines:
    """A client crashes only if the seed has drawn that, because a test may be running on it."""
    swarm = injector.swarm
    crashes = ("kill", "kill") if "client-crash" in swarm.drawn.kinds else ()
    if not (verbs := injector.permits(*crashes, "pause", "cut")):
        return
    if (verb := swarm.any(verbs)) == "cut":
        yield from injector.cut(client, swarm.present(), (client,), both=swarm.sometimes(0.5))
    else:
        yield from injector.begin(verb, (client,))
