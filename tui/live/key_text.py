"""The text about the user's own key: where each service puts it, how that has changed, and what to expect of it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import assert_never

from playground.system_api import Placement
from playground.text import as_sentence, listed
from tui.live.key_moves import KeyMove
from tui.live.responses import Responses

_ALL = 99
"""The number of names up to which a list is not abbreviated."""


def placement_wordings(responses: Responses, service: str) -> tuple[str, ...]:
    """State where the service puts the key, from long to short. Return nothing if there is nothing to state."""
    column = responses.columns[service]
    if column.why_unusable():
        return ("cannot store this key",)
    placement = column.placement()
    if placement is None:
        return ("all members store every key", "all members") if column.needs_majority else ()

    def with_state(name: str) -> str:
        return name if responses.run.session.world.node(name).up else f"{name} (down)"

    if placement.partition:
        leaders = [with_state(placement.leader)] if placement.leader else []
        others = [with_state(name) for name in placement.replicas if name != placement.leader]
        return _partition_wordings(placement, leaders, others)

    replicas = list(map(with_state, placement.replicas))
    move = f", moving to {listed(placement.incoming, _ALL)}" if placement.incoming else ""
    return (
        f"{'replicas' if len(replicas) > 1 else 'replica'} on {listed(replicas, _ALL)}{move}",
        f"on {' '.join(replicas)}{move}",
        f"on {' '.join(replicas)}",
        " ".join(placement.replicas),
    )


def _partition_wordings(placement: Placement, leaders: Sequence[str], others: Sequence[str]) -> tuple[str, ...]:
    leader = f"leader {leaders[0]}" if leaders else "no leader"
    short = f"{placement.label}, {leader}"
    whole = f"partition {short}"
    if others:
        noun = "follower" if leaders else "replica"
        whole += f", {noun}{'s' if len(others) > 1 else ''} {listed(others, _ALL)}"
    if placement.incoming:
        whole += f", moving to {listed(placement.incoming, _ALL)}"
    return whole, f"partition {short}", short


def move_clause(move: KeyMove) -> str:
    """Describe a change without its service, as in `replica moved from n2 to n6`."""
    old = listed(move.old, _ALL) if move.old else ""
    new = listed(move.new, _ALL) if move.new else ""
    replicas = "replicas" if max(len(move.old), len(move.new)) > 1 else "replica"
    match move.kind:
        case "partition":
            return f"partition changed from {old} to {new}"
        case "leader" if not new:
            return f"{old} is no longer the leader"
        case "leader" if old in ("", new):
            return f"{new} became the leader"
        case "leader":
            return f"leader changed from {old} to {new}"
        case "replicas" if old and new:
            return f"{replicas} moved from {old} to {new}"
        case "replicas":
            return f"{replicas} added on {new}" if new else f"{replicas} removed from {old}"
        case "moving":
            return f"{replicas} moving from {old} to {new}" if old else f"{replicas} being added on {new}"
        case "cancelled":
            return f"move to {new} cancelled"
        case _:
            assert_never(move.kind)


def moves_text(responses: Responses, moves: Sequence[KeyMove]) -> str:
    """List the changes, as in `replica moved from n2 to n6 in the ring; leader changed from n5 to n1 in the broker`."""
    title = responses.run.monitor.title
    return "; ".join(f"{move_clause(move)} in {title(move.service)}" for move in moves)


def cautions(responses: Responses, services: Sequence[str]) -> Iterator[str]:
    """Yield a sentence for each service that cannot store the key, and one if other clients use the key too."""
    run = responses.run
    for service in services:
        if reason := responses.columns[service].why_unusable():
            yield as_sentence(f"{run.monitor.title(service)} cannot store this key: {reason}")

    usable = responses.able_to_store(services)
    workloads = filter(None, map(run.session.spec.work, usable))
    if any(workload.uses_key(responses.key) for workload in workloads):
        yield "The workload also uses this key, so a read can return a value that you did not write."
        return
    filled = [name for name in usable if responses.columns[name].replicas() and not responses.of((name,))]
    if filled:
        yield f"This key already has a value in {listed([run.monitor.title(name) for name in filled], _ALL)}."
