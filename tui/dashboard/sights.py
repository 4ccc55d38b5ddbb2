"""What the tour says about the cluster. Each sentence is found in the present state, from which the picture is drawn.

A function returns None if the cluster shows nothing that it has words for, as after other keys than the tour asked for.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from playground.health import Health, ServiceState
from playground.record import FULL, PresentLoad
from playground.text import listed, they
from tui.live.responses import Responses

NOTICED = 400_000
"""Faults begin silently. After so long, a service that has nothing to work out counts as unaffected (us)."""

FELT = 1_000_000
"""A fault of the network must last so long for each tile to show what it does to the clients (us)."""

READ = 6_000_000
"""How long the tour waits for a leader in the minority to step down. Without CheckQuorum it never does (us)."""

QUEUED = 2_000_000
"""So long a higher load is watched at least, for the table to show what it costs (us)."""

BEHIND = 3
"""A server that lacks so many committed entries is seen to lag. Some follower always lacks the very latest."""


class Situation(NamedTuple):
    """One service, some time after the user's action."""

    state: ServiceState
    title: str
    old_leader: str
    """Who led before the first kill."""
    waited: int
    """Since the action (us)."""
    has_shards_down: bool = False
    """Whether the tile still counts some shards as down."""
    loads: Mapping[str, PresentLoad] = {}
    """Of this service and those beside it, by their titles."""
    has_waiting_clients: bool = False
    """Whether the service's tile reports an outage that its clients have not recovered from."""
    responses: Responses | None = None
    """The requests of the client panel."""
    titles: Mapping[str, str] = {}
    """The title of each service on the screen, by its name."""


class Sight(NamedTuple):
    """A sentence that is true now. If it `is_final`, the tour has shown what it wanted to."""

    sentence: str
    is_final: bool = False


def election(now: Situation) -> Sight | None:
    """After a kill, in the service that elects its leader."""
    leader = now.state.leader
    if not leader and now.state.status.episode:
        return Sight(
            f"{now.title} has lost its leader. Without heartbeats, a follower times out (election timeout) "
            "and asks for votes."
        )
    if not leader:
        return None
    if leader != now.old_leader:
        sentence = f"{leader} has won votes from a majority (a quorum) and is the new {now.title} leader."
        if now.has_waiting_clients:
            sentence += " Clients have not found it yet."
        return Sight(sentence, is_final=True)
    return Sight(f"{leader} still leads {now.title}, so no election is needed.", is_final=now.waited >= NOTICED)


def fail_over(now: Situation) -> Sight | None:
    """After a kill, in the service whose shards each have a leader."""
    state = now.state
    dead = listed(_dead(state), 3)
    if not dead:
        return None
    if state.has_stuck_shards and state.status.episode:
        return Sight(
            "Each partition has a set of in-sync copies (replicas), its ISR. "
            f"Writes that need {dead} wait for a timeout."
        )
    if state.has_stuck_shards or not all(state.shard_leaders.values()):
        return None
    sentence = f"The broker continues without {dead}. Other nodes lead all partitions (failover), and clients retry."
    return Sight(sentence, is_final=not (now.has_shards_down or now.has_waiting_clients))


def moving_keys(now: Situation) -> Sight | None:
    """After a kill, in the service that gives a dead node's keys to others."""
    status = now.state.status
    dead = _dead(now.state)
    if not dead:
        return None
    if status.episode == "rebalance":
        return Sight("Arcs (token ranges) change owners, and the bars grow as other nodes receive the replicas.")
    if status.episode:
        return Sight(
            f"The ring keeps each key on several nodes. It delays moving data because {listed(dead, 3)} may return."
        )
    if status.health is Health.OK:
        return Sight(
            f"Other nodes have taken over the keys from {listed(dead, 3)} (rebalancing). No other keys moved.", True
        )
    return None


def cut_link(now: Situation) -> Sight | None:
    """After one link was cut, in the service that elects its leader."""
    state = now.state
    leader = now.state.leader
    if not leader or not state.servers.cuts(state.voters):
        return None
    apart = _apart(state)
    if not apart:
        sentence = f"{now.title} is unaffected because its leader, {leader}, can still reach the other nodes."
        return Sight(sentence, is_final=now.waited >= FELT)
    if _are_behind(state, apart) and now.waited >= FELT:
        lags = they(apart, "is falling", "are falling", 3)
        return Sight(
            f"In {now.title}, {lags} behind (replication lag). Leader {leader} still has a quorum and keeps working.",
            True,
        )
    return Sight(f"{now.title} leader {leader} cannot reach {listed(apart, 3)}. Watch the logs.")


def partition(now: Situation) -> Sight | None:
    """After a partition, in the service that elects its leader."""
    state = now.state
    leader = now.state.leader
    if len(state.servers.sides(state.voters)) < 2:
        return None
    if not leader and state.status.episode:
        return Sight(f"{now.title} has no leader on the majority side, so that side is electing one.")
    if not leader:
        return None
    apart = _apart(state)
    if _are_behind(state, apart) and now.waited >= FELT:
        lags = they(apart, "is falling", "are falling", 3)
        sentence = f"In {now.title}, only the majority side commits writes. {lags} behind."
        has_old_leader = any(state.members[name].leads for name in apart)
        return Sight(sentence, is_final=not has_old_leader or now.waited >= READ)
    return Sight(f"{leader} leads {now.title} on the majority side. Watch the logs on both sides.")


def full_leader(now: Situation) -> Sight | None:
    """After a rise of the load, in the service that elects its leader."""
    leader = now.state.leader
    load = now.loads.get(now.title)
    if not leader or load is None:
        return None
    if leader not in load.full:
        return Sight("As a server nears its capacity, a gauge above the tile shows how busy it is (utilization).")
    sentence = f"{now.title} leader {leader} gets every request and cannot keep up (saturated)."
    coping = [title for title, other in now.loads.items() if other.window.peak < FULL]
    if coping:
        others = listed(coping)
        sentence += f" {others[0].upper()}{others[1:]} still can."
    return Sight(sentence, is_final=now.waited >= QUEUED)


def _dead(state: ServiceState) -> list[str]:
    world = state.servers.world
    return [name for name in world.names if name not in state.servers.clients and not world.node(name).up]


def _apart(state: ServiceState) -> list[str]:
    """The voters that run, and cannot talk to the leader."""
    servers = state.servers
    return [name for name in state.voters if servers.runs(name) and not servers.talk(state.leader, name)]


def _are_behind(state: ServiceState, names: list[str]) -> bool:
    committed = state.members[state.leader].progress
    return all(name in state.members and state.members[name].progress + BEHIND <= committed for name in names)
