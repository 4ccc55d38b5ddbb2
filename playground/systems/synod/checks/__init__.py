"""Checks single-decree Paxos. The chosen value is computed from observations, without relying on any server's claim.

Start with `rules`, which rests on the `evidence` of what acceptors have promised and accepted. `invariants` checks the
steps of the argument, and `models` has small worlds for model checking. A check never reads the service's state or
story, so a mistake in those cannot hide a bug.
"""

from playground.systems.synod.checks.checker import SynodChecker
from playground.systems.synod.checks.rules import GUARANTEES, NAMES, SynodRules

__all__ = ["GUARANTEES", "NAMES", "SynodChecker", "SynodRules"]
