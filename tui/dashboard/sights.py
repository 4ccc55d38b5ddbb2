"""What the tour says about the cluster. Each sentence is found in the present state, from which the picture is drawn.

A function returns None if the cluster shows nothing that it has words for, as after other keys than the tour asked for.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from playground.health import Line, LineKind, ServiceState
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
"""So long a higher load is watched at least, for the queues to grow (us)."""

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
    news: Sequence[Line] = ()
    """The service's story since the action."""
    is_any_reacting: bool = False
    """Whether a service on the screen is in an election, a failover or a rebalance."""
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
            f"Each partition has copies (replicas) on several nodes. Writes that need {dead} wait for a timeout."
        )
    if state.has_stuck_shards or not all(state.shard_leaders.values()):
        return None
    sentence = f"The broker continues without {dead}. Other nodes lead all partitions (failover), and clients retry."
    return Sight(sentence, is_final=not (now.has_shards_down or now.has_waiting_clients))


def new_node(now: Situation) -> Sight | None:
    """After a join, in the service that gives the new node a share of the keys."""
    joined = _cause_of_rebalance(now)
    if not joined:
        return None
    if now.state.status.episode == "rebalance":
        return Sight(f"{joined} takes over some arcs of the ring (token ranges), and fetches their keys.")
    if not _has_rebalanced(now):
        return None
    sentence = f"{joined} has received the keys of its arcs (rebalancing), and no other keys moved."
    return Sight(sentence, is_final=not now.is_any_reacting)


def new_consumer(now: Situation) -> Sight | None:
    """After a consumer has joined, in the service that divides its shards among a group."""
    joined = _cause_of_rebalance(now)
    if not joined:
        return None
    if not _has_rebalanced(now):
        return Sight(f"{joined} joins, so the group must divide the partitions again. Reading pauses meanwhile.")
    return Sight(f"The group has divided the partitions again, to include {joined} (a group rebalance).", True)


def _cause_of_rebalance(now: Situation) -> str:
    """Return the machines for which the first rebalance since the action has started; empty if none has."""
    return next((listed(line.subjects, 3) for line in now.news if line.kind is LineKind.REBALANCING), "")


def _has_rebalanced(now: Situation) -> bool:
    """Return whether the latest rebalance since the action has ended."""
    stages = [line.kind for line in now.news if line.kind in (LineKind.REBALANCING, LineKind.REBALANCED)]
    return stages[-1:] == [LineKind.REBALANCED]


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
    return Sight(f"{leader} leads {now.title} on the majority side.")


def full_leader(now: Situation) -> Sight | None:
    """After a rise of the load, in the service that elects its leader."""
    leader = now.state.leader
    load = now.loads.get(now.title)
    if not leader or load is None:
        return None
    if leader not in load.full:
        return Sight("The clients send more requests, so the servers get busier (utilization).")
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
