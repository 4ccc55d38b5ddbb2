"""The brokers' own faults where real clients or programs use them."""

from __future__ import annotations

from typing import TYPE_CHECKING

from algorithms.broker.commands import ElectLeader
from algorithms.broker.topics import INTERNAL
from algorithms.machine import Record
from playground.model import Ask, Named, OnNodes, StepAction, StepActions
from playground.model.catalogue import HOSTS
from playground.systems.broker import lookup
from playground.systems.broker.faults.kinds import brokers_in
from playground.systems.broker.language.verbs import Reassign
from playground.systems.servers import ShutDown

if TYPE_CHECKING:
    from playground.cluster import Session
    from playground.model import Spec
    from playground.system_api import FaultDraws


class LiveBrokerFaults:
    """They aim at the topics and groups that exist when they strike, and do nothing while there are none.

    No simulated consumer joins a group, because it would take the user's records. `operator` is the client that makes
    the requests of an administrator.
    """

    kinds = ("kill-partition-leader", "kill-coordinator", "shut-down", "reassign", "elect")

    def __init__(self, service: str, operator: str) -> None:
        self._service = service
        self._operator = operator

    def begin(self, draws: FaultDraws, /) -> None:
        """Brokers need no preparation."""

    def actions(self, kind: str, lasts: int, draws: FaultDraws, /) -> StepActions:
        session: Session | None = getattr(draws, "session", None)
        if session is None:
            return ()
        world = session.world
        service = self._service
        brokers = brokers_in(session.spec, service, draws)
        if kind == "shut-down":
            node = Named(draws.any(brokers))
            return self._asked(ShutDown(node)), StepAction(OnNodes("restart", (node,)), lasts)
        if kind == "kill-coordinator":
            found = (lookup.group_and_coordinator(world, service, group) for group in lookup.groups(world, service))
            coordinators = [pair[1] for pair in found if pair is not None]
            return _killed(draws.any(coordinators), lasts) if coordinators else ()
        image = lookup.newest_image(world, service)
        records = (
            [record for record in image.partitions.values() if record.partition.topic not in INTERNAL] if image else []
        )
        if not records:
            return ()
        record = draws.any(records)
        if kind == "kill-partition-leader":
            return _killed(record.leader, lasts) if record.leader else ()
        if kind == "elect":
            return (self._asked(ElectLeader(record.partition)),)
        replicas = draws.shuffled(brokers)[: len(record.replicas) - len(record.removing)]
        return (self._asked(Reassign(record.partition, tuple(map(Named, replicas)))),)

    def _asked(self, request: Record) -> StepAction:
        return StepAction(Ask(request, self._operator, self._service))


def operator_of(spec: Spec) -> str:
    """The first client that is neither a gateway nor the node of a program; empty if there is none."""
    with_programs = {client.client for service in spec.services if service.kind in HOSTS for client in service.special}
    return next((client for client in spec.clients if client not in (*spec.gateways, *with_programs)), "")


def _killed(server: str, lasts: int) -> StepActions:
    return StepAction(OnNodes("kill", (Named(server),))), StepAction(OnNodes("restart", (Named(server),)), lasts)
