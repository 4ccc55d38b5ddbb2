"""The calm after a schedule: every message arrives, every disk syncs, and timers fire in time, so the cluster must
elect a leader and make progress."""

from __future__ import annotations

from algorithms.machine import Received, TimerFired
from helpers.paxos.schedule import World
from helpers.schedules import Server

HEARTBEAT = 50_000
ROUNDS = 300
"""How many heartbeat intervals a cluster gets."""
WANTED = 5
"""How many more slots it has to choose."""


def recovers(world: World) -> bool:
    """Whether all acceptors learn new slots in time."""
    world.apart, goal = (), world.laws.commit_index + WANTED
    for server in world.servers:
        if server.machine is None:
            world.boot(server)
    for number in range(ROUNDS):
        settle(world)
        world.now += HEARTBEAT
        for place, server in enumerate(world.servers):
            for timer in due(world, server, number, place):
                if timer in server.timers:  # The one before may have ended it.
                    server.timers.remove(timer)
                    world.turn(server, TimerFired(timer))
        leaders = [each for each in world.servers if each.machine and each.machine.state.role == "leader"]
        if len(leaders) == 1 and number % 5 == 0:
            world.request(leaders[0])
        if all(known(each) >= goal for each in world.servers if counts(world, each)):
            return True
    return False


def settle(world: World) -> None:
    """Deliver all messages, and those that result."""
    for _ in range(6):
        for server in world.servers:
            world.sync(server)
        packets, world.packets = world.packets, []
        for source, target, message in packets:
            world.turn(world.by_name[target], Received(source, message))


def due(world: World, server: Server, number: int, place: int) -> list[str]:
    """The timers that fire now. If no leader was heard, election timers fire one after another."""
    found = [timer for timer in server.timers if timer in ("heartbeat", "prepare")]
    found += [timer for timer in server.timers if timer in ("transfer", "check_quorum") and number % 6 == 0]
    found += [timer for timer in server.timers if timer == "catch_up" and number % 24 == 0]
    if "election" in server.timers and number % 20 == 4 * place and is_silent(world, server):
        found.append("election")
    return found


def is_silent(world: World, server: Server) -> bool:
    """No leader was heard for four heartbeats."""
    return server.machine is not None and world.now - server.machine.state.heard_at > 4 * HEARTBEAT


def known(server: Server) -> int:
    return server.machine.state.commit_index if server.machine is not None else 0


def counts(world: World, server: Server) -> bool:
    """Whether it is an acceptor for the next slot to be chosen."""
    return server.name in world.laws.acceptors(world.laws.prefix + 1)
