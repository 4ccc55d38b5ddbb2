"""Checks Multi-Paxos by the actions of servers and the content of disks.

Start with `rules`, which finds out from the `disks` what is chosen in each slot. `invariants` checks the steps of the
argument, and so fails earlier. A check never reads the service's state or story, so a mistake in those cannot hide a
bug.
"""

from playground.systems import replicated
from playground.systems.paxos.checks import rules
from playground.systems.paxos.checks.checker import PaxosChecker
from playground.systems.paxos.checks.rules import NAMES, PaxosRules

__all__ = ["GUARANTEES", "NAMES", "PaxosChecker", "PaxosRules"]

GUARANTEES = {**rules.GUARANTEES, **replicated.GUARANTEES}
"""What each check guarantees, including those of the store."""
