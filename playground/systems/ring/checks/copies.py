"""The invariants of a node's keys and hints: a copy only grows, and is erased only when the right nodes have it."""

from algorithms.machine import Received, Record, Save, TimerFired
from algorithms.ring.hints import Hint
from algorithms.ring.messages import Store
from algorithms.ring.state import State
from algorithms.ring.table import Ring
from algorithms.ring.versions import NOTHING, VectorClock, Version, Versions
from nodes.observation import Turn
from playground.systems.ring.checks.dots import is_union, knows, together, within
from playground.systems.ring.checks.holdings import HINT, KEY, versions_in
from playground.systems.ring.checks.part import Part

FIRST_JOINS = 100
"""So many first joins of a run are all computed again."""
LATER_JOINS = 16
"""One in so many of the later joins is computed again."""


class Copies(Part):
    """Follows the cells of all keys and hints, and remembers what each node has erased."""

    def begin(self) -> None:
        self.cells: dict[str, dict[str, Record]] = {}
        """By node and cell."""
        self._erased: dict[tuple[str, str], list[VectorClock]] = {}
        self._joins = 0

    def booted(self, name: str, state: State) -> None:
        hints = (hint for target in state.hints.targets() for hint in state.hints.of(target))
        before = self.cells.get(name, {})
        self.cells[name] = {f"{HINT}{hint.target}/{hint.key}": hint for hint in hints}
        self.cells[name].update((KEY + key, held) for key, held in state.storage.keys.items())
        if state.settings.syncs_periodically:
            # A peer may still receive the acknowledgement of a write that a power loss has since erased.
            for cell, value in before.items():
                if value != self.cells[name].get(cell) and (held := versions_in(value)):
                    self._remember_erased(name, cell, held)

    def _remember_erased(self, node: str, cell: str, held: Versions) -> None:
        earlier = self._erased.get((node, cell), [])
        self._erased[node, cell] = [held.clock, *(clock for clock in earlier if not within(clock, held.clock))]

    def has_had(self, node: str, cell: str, versions: Versions) -> bool:
        """Whether the node has or once had these versions in the cell, or their replacements."""
        held = versions_in(self.cells.get(node, {}).get(cell)) or NOTHING
        return all(
            knows(held.clock, version.dot) or self.has_erased(node, cell, version) for version in versions.siblings
        )

    def has_erased(self, node: str, cell: str, version: Version) -> bool:
        """Whether the node has ever erased this version from the cell, or its replacement."""
        return any(knows(clock, version.dot) for clock in self._erased.get((node, cell), ()))

    # ------------------------------------------------------------ writing

    def saves(self, turn: Turn, state: State, cell: str, value: Versions | Hint) -> None:
        cells = self.cells[turn.node]
        before = cells.get(cell)
        cells[cell] = value
        if type(value) is Hint and type(before) is Hint and _is_weaker(value, before):
            self.broken(
                turn.node,
                f"overwrites its hint for {value.key} with one that lacks a write or may expire",
                "Dynamo 4.6",
            )
        if before is not None and type(turn.event) is Received and type(turn.event.message) is Store:
            self._joins += 1
            if self._joins <= FIRST_JOINS or self._joins % LATER_JOINS == 0:
                self._joined(state, turn.event.message, versions_in(before) or NOTHING, versions_in(value) or NOTHING)

    def _joined(self, state: State, store: Store, before: Versions, after: Versions) -> None:
        siblings = together((before, store.versions), state.last_write_wins)
        is_right = [version.dot for version in siblings] == [version.dot for version in after.siblings]
        if not is_right or not is_union(after.clock, before.clock, store.versions.clock):
            what = f"stores a state of {store.key} that is not the merge of what it had and what it was sent"
            self.broken(state.name, what, "Dynamo 4.4")

    # ------------------------------------------------------------ erasing

    def erases(self, turn: Turn, state: State, cell: str) -> Versions | None:
        """Returns what the cell held if that is a key which the node collects as a tombstone."""
        before = self.cells[turn.node].pop(cell, None)
        if (held := versions_in(before)) is None:
            return None
        self._remember_erased(turn.node, cell, held)
        if turn.event == TimerFired("tombstones"):
            return held
        if self.amnesia.happened or _is_expelled(turn):
            return None
        if not isinstance(before, Hint):
            self._hands_over(state, cell.removeprefix(KEY), held)
        elif not self._may_drop(turn, state, cell, before):
            self.broken(turn.node, f"drops the undelivered hint for {before.key}", "Dynamo 4.6")
        return None

    def _hands_over(self, state: State, key: str, held: Versions) -> None:
        for home in state.homes(key):
            if home == state.name:
                self.broken(home, f"erases {key}, though it is one of its replicas", "Dynamo 4.9")
            elif not self.has_had(home, KEY + key, held):
                self.broken(state.name, f"erases {key}, though the replica {home} has not received it", "Dynamo 4.9")

    def _may_drop(self, turn: Turn, state: State, cell: str, hint: Hint) -> bool:
        """A hint ends when it is delivered, expires, becomes a stray, or is passed on by a node that leaves."""
        if type(turn.event) is TimerFired:
            is_stray = hint.target not in state.everyone and self.has_had(state.name, KEY + hint.key, hint.versions)
            return is_stray or (not hint.counted and state.now > state.hint_ttl)
        if self.has_had(hint.target, KEY + hint.key, hint.versions):
            return True
        stay = [member.name for member in state.ring.goal if member.name != hint.target]
        heirs = sum(self.has_had(name, cell, hint.versions) for name in stay)
        needed = min(state.settings.w, sum(map(state.is_alive, stay))) if hint.counted else 1
        return state.name not in stay and heirs >= max(1, needed)


def _is_expelled(turn: Turn) -> bool:
    """Whether the node adopts a table in which it is removed by force. It gives up all its data then."""
    saved = (effect.value for effect in turn.effects if type(effect) is Save)
    return any(type(value) is Ring and turn.node in value.expelled for value in saved)


def _is_weaker(hint: Hint, than: Hint) -> bool:
    return hint.counted < than.counted or not within(than.versions.clock, hint.versions.clock)
