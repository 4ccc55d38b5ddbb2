"""Whether a cluster's elections come to an end, as its variables show."""

from collections import deque

from algorithms.units import SECOND
from playground.usercode.hosts.variables.safety import Step

RUNAWAY = "runaway terms"
TERMS = 100
"""No election timeout is so short that this many terms begin in the time `WITHIN`."""
WITHIN = 2 * SECOND


class Elections:
    """Terms that run away flood the network, so waiting for the recovery timeout would take minutes."""

    def __init__(self) -> None:
        self.has_run_away = False
        self._highest = 0
        self._begun = deque[int](maxlen=TERMS)
        """When the terms since the last leader have begun."""

    def take(self, step: Step, is_calm: bool) -> str:
        """What is wrong, when the terms first run away while no fault is in effect."""
        if (term := step.reading.term or 0) > self._highest and step.reading.role:
            self._highest = term
            self._begun.append(step.at)
        if not is_calm or (step.reading.leads and term == self._highest):
            self._begun.clear()
        if self.has_run_away or len(self._begun) < TERMS or (took := step.at - self._begun[0]) > WITHIN:
            return ""
        self.has_run_away = True
        return f"elections do not converge: {TERMS} terms started in {took / SECOND:.1f} s with no faults active"
