"""The checks of Raft.

Start with `safety`, which checks the properties of the paper's Figure 3 after each turn. `invariants` checks the steps
of their proof, and so fails earlier. `planted_bugs` shows that the checks can fail, and `models` has small worlds for
model checking. A check never reads the service's state or story, so a mistake in those cannot hide a bug.
"""

from playground.systems.raft.checks.results import GUARANTEES

__all__ = ["GUARANTEES"]
