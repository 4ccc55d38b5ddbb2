"""The schedules `recovery`, `outages` and `retries`: sequences of faults that make latent damage visible to clients.

Redundancy hides most bugs. A server that has forgotten a write does no harm while another one leads, and a repair soon
covers the gap. Independent random faults rarely remove that cover in time, so each sequence here does it on purpose,
and then reads back what was acknowledged. None of them needs knowledge of a system.

A leader that restarts at once usually leads again, so its followers' data is never put to the test. Where servers may
restart but not stay down, a crash loop therefore forces the failover.

- Restart all: every server crashes right after an acknowledgement, often with slow disks. A bare majority restarts
  first.
- Rolling restart: the servers restart one after another, the leader first or last.
- Stale server: a minority misses some writes. Then the others crash, and the minority gets a head start in the
  election.
- Deposed leader: clients ask the old leader after the others have accepted a write without it.
- Missing message type: one infrequent type of message is dropped meanwhile, which disables one way to repair a replica.
- Crash loop: the leader restarts until another server has accepted a write.
- Outage, under `outages`: a client or servers stay away until one of the timeouts expires. That is at most 90 s, two
  thirds of `duration`, or a stated `longest`.
- Lost replies, under `retries`: when a client retries or gives up, a second fault hits it or its server.

Requests cost more than faults. So half of the runs use a light workload, and lower thresholds such as that for
snapshots.
"""

from collections.abc import Callable
from functools import partial
from heapq import merge

from algorithms.units import MS, SECOND
from nodes.observation import Watch
from playground.model import busy_clients
from playground.nemesis.injector import SLOW_POLL_INTERVAL, Injector, Lines, Outcome, time_of
from playground.nemesis.picker import Names, minority_of
from playground.nemesis.read_back import read_back
from playground.nemesis.swarm import SwarmSchedule
from playground.nemesis.timeouts import ClientTimeouts
from playground.nemesis.timescales import running_timeouts, stated_timeouts

CLIENT_WAIT_TIMEOUT = 1_500 * MS
"""How long a sequence waits for a client to do what it hopes for."""
MOST_RESTARTS = 8
"""The most restarts of one leader. If nobody has replaced it by then, it may return."""
LATEST_COPY = 600 * MS


def recovery(injector: Injector) -> Lines:
    return _repeat(injector, partial(_recover, bursts=SwarmSchedule(injector)))


def outages(injector: Injector) -> Lines:
    announced = ClientTimeouts()
    if injector.chaos.is_served:  # The timeouts of real clients are in no settings.
        injector.watch(Watch(announced.observe, nodes=injector.spec.gateways))
    return _repeat(injector, partial(_outlast_a_timeout, bursts=SwarmSchedule(injector), announced=announced))


def retries(injector: Injector) -> Lines:
    background = SwarmSchedule(injector).during(injector.now, injector.until)
    return merge(background, _repeat(injector, _harass_a_client), key=time_of)


def _repeat(injector: Injector, sequence: Callable[[Injector], Lines]) -> Lines:
    """One sequence after another until the time for faults is over."""
    yield from injector.wait(0)
    while injector.now < injector.until:
        yield from _let_it_serve(injector)
        yield from sequence(injector)
        yield from injector.end()
        yield from injector.pause(10 * MS, 200 * MS)


def _let_it_serve(injector: Injector) -> Lines:
    """A cluster that elects slowly would never serve anybody if the next sequence began on time."""
    activity = injector.activity
    before = activity.succeeded
    yield from injector.wait_for_a_write(CLIENT_WAIT_TIMEOUT, SLOW_POLL_INTERVAL)
    if activity.succeeded == before and busy_clients(injector.spec):
        yield from injector.wait_for(lambda: activity.succeeded, injector.until, SLOW_POLL_INTERVAL)


def _recover(injector: Injector, bursts: SwarmSchedule) -> Lines:
    """The `bursts` cause the damage that the sequence exposes."""
    picker = injector.picker
    has_only_restarts = injector.permits("restart", "kill", "power-loss", "pause", "isolate") == ("restart",)
    if has_only_restarts and picker.sometimes(0.5):
        yield from fail_over_and_back(injector)
        return
    if picker.sometimes(0.6):
        yield from bursts.burst(picker.scaled(200 * MS, 2 * SECOND))
    if picker.sometimes(0.25) and (messages := bursts.moments.occasional()):
        # Each way to repair a replica has messages of its own, so this switches one of them off.
        yield from injector.cut("", picker.present(), picker.present(), message=picker.any(messages))
    follow_ups = [_restart_in_turn]
    if injector.permits("isolate", "pause"):
        follow_ups += [_depose_the_leader]
    if not injector.spares_majority:
        follow_ups += [_restart_all, _let_the_stalest_lead, _let_the_stalest_lead]
    yield from picker.any(follow_ups)(injector)


def _outlast_a_timeout(injector: Injector, bursts: SwarmSchedule, announced: ClientTimeouts) -> Lines:
    """Keep some servers, all of them or a client away until one of the timeouts has run out."""
    picker = injector.picker
    servers = injector.picker.leader_first()
    most = min(injector.longest, injector.until - injector.now) * 4 // 5
    timeouts = [timeout for timeout in announced.seen if timeout <= most] or stated_timeouts(injector.spec, most)
    timeouts += running_timeouts(injector.session.world, most)[-1:]
    timeout = picker.any((max(timeouts), picker.any(timeouts))) if timeouts else most // 2
    victims = [servers[:1], servers[-1:]]
    if not injector.spares_majority:
        victims += [servers[-minority_of(servers) :], servers[: len(servers) // 2 + 1], servers]
    yield from injector.wait_for_a_write(CLIENT_WAIT_TIMEOUT)
    if picker.ordinary_clients and picker.sometimes(0.3):
        yield from _hit_a_client(injector, picker.any(picker.ordinary_clients))
    else:
        yield from _take_out(injector, picker.any(victims))
    yield from injector.wait(timeout + picker.between(0, timeout // 4))
    yield from injector.end()
    yield from read_back(injector, picker.shuffled(servers))
    yield from _recover(injector, bursts)


# ---------------------------------------------------------------- removing redundancy


def _restart_all(injector: Injector) -> Lines:
    """Crash every server right after an acknowledgement. A bare majority returns first, and answers alone."""
    picker = injector.picker
    servers = injector.picker.shuffled(injector.picker.present())
    if picker.sometimes(0.5):  # Whatever is acknowledged before it is synced now stays unsynced for longer.
        slow = servers[: picker.between(1, len(servers))]
        yield from injector.begin("disk slow", slow, picker.scaled(20 * MS, 200 * MS))
    yield from injector.wait_for_a_write(CLIENT_WAIT_TIMEOUT)
    yield from _crash(injector, servers)
    yield from injector.pause(MS, 200 * MS)
    yield from _return_in_order(injector, servers)


def _restart_in_turn(injector: Injector) -> Lines:
    """A rolling restart. Whether it waits for each server to catch up is left to chance."""
    servers = injector.picker.leader_first()[:: injector.picker.any((1, -1))]
    for server in servers:
        yield from _crash(injector, (server,))
        yield from injector.pause(5 * MS, 300 * MS)
        yield from injector.end((server,))
        yield from injector.pause(5 * MS, 300 * MS)
    yield from read_back(injector, servers)


def _let_the_stalest_lead(injector: Injector) -> Lines:
    """A minority misses some writes. Then the others crash, and the minority's timers get a head start."""
    picker = injector.picker
    servers = injector.picker.leader_first()
    order = servers if picker.sometimes(0.4) else servers[::-1]  # A deposed leader is stale in another way.
    stale = order[: minority_of(servers)]
    current = order[minority_of(servers) :]
    yield from _take_out(injector, stale)
    yield from injector.pause(20 * MS, SECOND)
    yield from injector.wait_for_a_write(CLIENT_WAIT_TIMEOUT)
    leader = picker.leading()
    yield from _crash(injector, current)
    yield from injector.end(stale)
    yield from injector.pause(50 * MS, 500 * MS)
    yield from _return_in_order(injector, (*stale, *sorted(current, key=lambda server: server == leader)))


def _depose_the_leader(injector: Injector) -> Lines:
    """The others move on without the leader, and clients ask it before it has learned that."""
    servers = injector.picker.leader_first()
    verb = injector.picker.any(injector.permits("isolate", "pause"))
    yield from injector.begin(verb, servers[:1])
    yield from injector.wait(20 * MS)  # Responses in flight do not count.
    yield from injector.wait_for_a_write(CLIENT_WAIT_TIMEOUT)
    if verb == "pause":
        yield from injector.end(servers[:1])
        yield from injector.begin("isolate", servers[:1])
    yield from read_back(injector, servers[:1] * len(injector.picker.ordinary_clients))
    yield from injector.end()
    yield from read_back(injector, servers)


def _return_in_order(injector: Injector, servers: Names) -> Lines:
    majority = servers[: len(servers) // 2 + 1]
    rest = servers[len(servers) // 2 + 1 :]
    yield from injector.end(majority)
    yield from read_back(injector, majority)
    yield from injector.wait_for_a_write(CLIENT_WAIT_TIMEOUT, SLOW_POLL_INTERVAL)
    yield from injector.end(rest)
    yield from read_back(injector, rest)


def _crash(injector: Injector, servers: Names) -> Lines:
    """Where servers may not stay down, they restart at once."""
    if injector.permits("kill", "power-loss"):
        return injector.crash(servers)
    return injector.restart(servers) if injector.permits("restart") else _take_out(injector, servers)


def _take_out(injector: Injector, servers: Names) -> Lines:
    if verbs := injector.permits("kill", "pause", "isolate", "isolate") or injector.permits("power-loss"):
        yield from injector.begin(injector.picker.any(verbs), servers)


# ---------------------------------------------------------------- clients


def _harass_a_client(injector: Injector) -> Lines:
    """Withhold a client's answers, and strike again when it retries, or when it gives up and cleans up."""
    picker = injector.picker
    activity = injector.activity
    if not picker.ordinary_clients:
        return
    client = picker.any(picker.ordinary_clients)
    yield from injector.wait_for(lambda: activity.sent[client], CLIENT_WAIT_TIMEOUT)
    yield from injector.cut(client, picker.present(), (client,))
    for _ in range(picker.between(1, 3)):
        counts, within = picker.any(
            ((activity.retried, CLIENT_WAIT_TIMEOUT),) * 2 + ((activity.gave_up, injector.longest),)
        )
        yield from injector.wait_for(partial(counts.__getitem__, client), within)
        yield from injector.end()
        if picker.sometimes(0.5):  # The first message after the trouble opens a session, or undoes something.
            yield from injector.wait_for(lambda: activity.sent[client], CLIENT_WAIT_TIMEOUT)
        if (peer := activity.peers.get(client)) in picker.present() and picker.sometimes(0.4):
            yield from injector.pause(MS, 16 * MS)
            yield from _crash(injector, (peer,))
        else:
            yield from _hit_a_client(injector, client)
        yield from injector.pause(5 * MS, 500 * MS)
    yield from injector.end()
    yield from read_back(injector, picker.shuffled(picker.present()))


def _hit_a_client(injector: Injector, client: str) -> Lines:
    """A client crashes only if the seed has drawn that, because a test may be running on it."""
    picker = injector.picker
    crashes = ("kill", "kill") if "client-crash" in picker.drawn.kinds else ()
    if not (verbs := injector.permits(*crashes, "pause", "cut")):
        return
    if (verb := picker.any(verbs)) == "cut":
        yield from injector.cut(client, picker.present(), (client,), both=picker.sometimes(0.5))
    else:
        yield from injector.begin(verb, (client,))


def fail_over_and_back(injector: Injector) -> Lines:
    """The leader restarts again and again until another server has accepted a write. Then that one does the same.

    A system may prefer its first leader, and tolerate longer delays under it. So no other fault comes in between.
    """
    if (yield from _replace_the_leader(injector)):
        yield from _replace_the_leader(injector)
    yield from read_back(injector, injector.picker.leader_first())


def _replace_the_leader(injector: Injector) -> Outcome:
    """Returns whether another server leads now."""
    picker = injector.picker
    activity = injector.activity
    yield from injector.end()
    if not (yield from injector.wait_until_recovered(2 * SECOND)) or not (leader := picker.leading()):
        return False
    yield from _disturb_the_last_writes(injector, leader)
    for _ in range(MOST_RESTARTS):
        yield from injector.begin("restart", (leader,))
        yield from injector.wait(SLOW_POLL_INTERVAL)  # Responses in flight do not count.
        before = activity.acknowledged
        yield from injector.wait_for_a_write(_before_its_next_timer(injector, leader), SLOW_POLL_INTERVAL)
        if activity.acknowledged > before:
            break
    return picker.leading() not in ("", leader)


def _disturb_the_last_writes(injector: Injector, leader: str) -> Lines:
    """The followers get late copies of the leader's messages, or get its last messages only after its crash."""
    picker = injector.picker
    if picker.sometimes(0.5):
        yield from injector.echo(picker.present(), min(LATEST_COPY, injector.longest // 4))
    else:
        yield from injector.hold("last writes", (leader,), picker.present())
    for _ in range(3):
        yield from injector.wait_for_a_write(100 * MS)


def _before_its_next_timer(injector: Injector, server: str) -> int:
    """Most of the time that is left until the server acts of its own accord (us)."""
    timers = injector.picker.session.world.nodes[server].timers.values()
    return max(0, min((timer.due - injector.now for timer in timers), default=SECOND) * 3 // 4)
