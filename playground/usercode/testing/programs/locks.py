"""Decides from the dry run whether lock holders are paused until their leases expire."""

from __future__ import annotations

from algorithms.units import SECOND
from playground.io.escaping import brief
from playground.nemesis.lease_pauses import LONGEST_LEASE, contended_leases
from playground.usercode.testing.plan import Choice, Plan
from playground.usercode.testing.programs.observations import ProgramObservations

TOPIC = "leases"


def pausing_lock_holders(plan: Plan, seen: ProgramObservations) -> Plan:
    """Return the plan with pauses if programs compete for a lease, or with the reason why expiry is not tested."""
    if plan.setup.scenario:  # It has its own faults.
        return plan
    released = [table.last_released for table in seen.leases if table.last_released]
    names = contended_leases(seen.leases)
    if len(released) > 1:  # With a lock for each job, workers may compete only after a fault.
        names += released
    if any(0 < _duration(seen, name) <= LONGEST_LEASE for name in names):
        return plan.with_setup(has_leases=True)
    if not released:
        return plan
    lock = f'the lock "{brief(released[0])}"'
    if _duration(seen, released[0]) > LONGEST_LEASE:
        reason = f"{lock} has a lease of more than {LONGEST_LEASE // SECOND} s"
        remedy = "use a shorter lease in the test"
    else:
        reason = f"only one program uses {lock}"
        remedy = "list the program twice"
    return plan.choosing(Choice(TOPIC, reason, "takeover after lease expiry was not tested", remedy, narrows=True))


def _duration(seen: ProgramObservations, name: str) -> int:
    return max(table.requested.get(name, 0) for table in seen.leases)
