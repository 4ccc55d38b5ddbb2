"""What Raft does not guarantee once one of its rules is turned off, or one of its assumptions is broken."""

from collections.abc import Iterator, Sequence
from typing import Any

from playground.checks import INVARIANTS, LINEARIZABLE
from playground.model import Command, ServiceSpec
from playground.system_api import Weakness, erases_disks
from playground.systems.raft.checks.checker import CHECKS


def weaknesses(service: ServiceSpec, workload: Any, commands: Sequence[Command]) -> Iterator[Weakness]:
    settings: Any = service.settings
    everything = (*CHECKS, INVARIANTS)
    if settings.reads == "local":
        yield Weakness((LINEARIZABLE,), "local reads can return stale data", "reads=read_index")
    if settings.reads == "lease" and settings.lease_clock == "wall":
        checks = (LINEARIZABLE, "leases-exclusive", INVARIANTS)
        yield Weakness(checks, "a lease lasts too long if the wall clock is set back", "lease_clock=monotonic")
    if not getattr(service.client, "sessions", True):
        yield Weakness((LINEARIZABLE,), "without sessions, a retry can be applied twice", "client.sessions=true")
    if not settings.commit_only_current_term:
        explanation = "an old term's entry can be overwritten although a majority has it"
        yield Weakness(everything, explanation, "commit_only_current_term=true")
    if erases_disks(commands):
        yield Weakness(everything, "Raft is safe only if disks retain synced data")
