"""`add node` and `remove node` as etcd's `member add` and `member remove`, which they are in `production`.

In other clusters, they leave the voters alone.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import TYPE_CHECKING

from algorithms.machine import Record
from algorithms.raft.expiry import ExpiringMachine
from algorithms.raft.member import MemberMachine
from algorithms.replicated.messages import ChangeConfiguration
from nodes.world import World
from playground.language import ADD_NODE, REMOVE_NODE
from playground.model import Ask, names_in, nodes_of, verb_of
from playground.system_api import Farewell, Welcome
from playground.systems.replicated import LogInspection, LogRequests

if TYPE_CHECKING:
    from playground.model import Spec
    from playground.system_api import Running


def is_etcd(world: World, service: str) -> bool:
    """Return whether the servers are etcd's members. Their factories tell that even while all are down."""
    factories = (node.factories.get(service) for node in world.nodes.values())
    return any(getattr(factory, "func", None) in (MemberMachine, ExpiringMachine) for factory in factories)


class RaftRequests(LogRequests):
    def changes_members(self, spec: Spec) -> bool:
        return spec.production

    def request(self, ask: Ask, session: Running) -> Record:
        verb = verb_of(ask.request)
        if verb not in (ADD_NODE, REMOVE_NODE):
            return super().request(ask, session)
        (node,) = names_in(nodes_of(ask.request))
        if verb == ADD_NODE:
            return ChangeConfiguration(0, (), adds=node)
        return ChangeConfiguration(0, (), removes=node)


class MembersInspection(LogInspection):
    """If etcd refuses a change, the step says so. So nothing is left to remark on afterwards."""

    def welcome(self, world: World, service: str, node: str) -> Welcome:
        if not is_etcd(world, service):
            return super().welcome(world, service, node)
        sentence = f"Requested that etcd add {node} as a voter, as `member add` does."
        return Welcome(sentence, (f"{service}: {ADD_NODE} {node}",), creates_node=True)

    def left_outside(
        self, world: World, service: str, added: Collection[str], removed: Collection[str]
    ) -> tuple[str, str]:
        if is_etcd(world, service):
            return "", ""
        return super().left_outside(world, service, added, removed)

    def farewell(self, world: World, service: str, node: str, removed: Collection[str]) -> Farewell | None:
        if is_etcd(world, service):
            return Farewell((f"{service}: {REMOVE_NODE} {node}",))
        return super().farewell(world, service, node, removed)
