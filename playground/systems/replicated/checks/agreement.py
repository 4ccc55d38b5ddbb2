"""Checks that servers which have applied the same entries hold the same store: the purpose of all rules of a log.

Checking changes nothing. Since it compares the final result, it also finds errors after the log: a command that is
applied twice, or a snapshot with something missing (Raft 5.4.3, State Machine Safety).
"""

from algorithms import kv
from nodes.world import World
from playground.checks import CheckResult, Findings
from playground.systems.replicated.lookup import log_states
from playground.text import disagreement

SAME_STORE = "same-store"


class Agreement:
    """Call `look` regularly. Servers are compared even if they reach the same entry at different times."""

    def __init__(self, service: str) -> None:
        self.service = service
        self._first: dict[int, tuple[str, kv.Store]] = {}
        """By index: the first server seen with exactly this many applied entries, and its store at that time."""
        self._looked: dict[str, tuple[int, int]] = {}
        """By server: the life and the entry at which it was compared last."""
        self._compared = 0
        self._findings = Findings()

    def look(self, world: World) -> None:
        """Compare every running server with the one first seen at the same entry."""
        for name, state in log_states(world, self.service).items():
            applied = state.last_applied
            life = world.node(name).life
            if self._looked.get(name) == (life, applied):
                self._compared += self._first[applied][0] != name
                continue
            self._looked[name] = (life, applied)
            if applied not in self._first:
                self._first[applied] = name, state.store.copy()
                continue
            first, store = self._first[applied]
            self._compared += first != name
            if not store.equals(state.store):
                difference = disagreement(first, store.snapshot(), name, state.store.snapshot())
                sentence = f"after applying entry {applied}, {difference}"
                self._findings.add(SAME_STORE, sentence, (first, name), at=world.now)

    def result(self) -> CheckResult:
        """The verdict so far."""
        return self._findings.result(SAME_STORE, f"{self._compared:,} comparisons of two servers at the same entry")
