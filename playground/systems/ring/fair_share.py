"""The weight with which a new node gets a fair share of a ring whose other tokens were placed by hand.

Such a ring has few tokens, and a few hashed ones can land just behind others, where they own next to nothing.
"""

from algorithms.placement.ring import Member
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import initial_tokens, placement
from nodes.world import World
from playground.systems.ring.lookup import newest, servers
from playground.systems.ring.movement import shares_of

ENOUGH = 0.75
"""Of an equal share."""

HEAVIEST = 4


def weight_for(world: World, service: str, node: str) -> float:
    """The least that gives the node `ENOUGH`. Servers that still wait to join count as having got theirs."""
    state = newest(world, service)
    if state is None:
        return 1.0
    known = (*state.ring.everyone, *state.ring.departed, node)
    waiting = [name for name in servers(world, service) if name not in known]
    members = tuple(member for member in state.ring.goal if member.name != node)
    for name in waiting:
        members += (Member(name, _least_weight(members, name, state.settings)),)
    return _least_weight(members, node, state.settings)


def _least_weight(members: tuple[Member, ...], name: str, settings: RingSettings) -> float:
    placed = dict(initial_tokens(settings.initial_tokens))
    if not placed or name in placed or settings.placement != "ring" or settings.allocate_tokens_for:
        return 1.0
    usual = settings.virtual_nodes
    for tokens in range(usual, HEAVIEST * usual, max(1, usual // 2)):
        weight = round(tokens / usual, 2)
        share = shares_of(placement((*members, Member(name, weight)), settings))[name]
        if share >= ENOUGH / (len(members) + 1):
            return weight
    return HEAVIEST
