"""The invariants of tombstones: one is dropped only after the grace time, and with the consent of the other nodes."""

from algorithms.ring.messages import MayForget, StillKept
from algorithms.ring.state import State
from algorithms.ring.versions import Versions
from nodes.observation import Turn
from playground.checks import sent, source_of
from playground.systems.ring.checks.part import Part

SOURCE = "Cassandra, gc_grace_seconds"


class Question:
    """A node's latest question about its tombstones."""

    def __init__(self, number: int = -1, asked: dict[str, Versions] | None = None) -> None:
        self.number = number
        self.asked = asked or {}
        self.answers: dict[str, StillKept] = {}


class Forgetting(Part):
    """Follows the questions and their answers."""

    def begin(self) -> None:
        self._questions: dict[str, Question] = {}
        self._drained: dict[str, set[str]] = {}
        """By node: the former members that have told it in this epoch that they hold nothing."""
        self._written: dict[str, dict[str, int]] = {}
        """By node and cell: when a tombstone was last written in this life (us since the boot)."""

    def booted(self, name: str) -> None:
        self._written[name] = {}
        self.ring_changed(name)

    def ring_changed(self, name: str) -> None:
        self._questions[name] = Question()
        self._drained[name] = set()

    def saves(self, state: State, cell: str) -> None:
        """The node writes a key whose first sibling is a tombstone."""
        self._written[state.name][cell] = state.now

    def asks(self, turn: Turn, state: State) -> None:
        """Call this at the end of the turn in which the node collects tombstones."""
        keys = state.tombstones.asked
        self._questions[turn.node] = Question(state.tombstones.round, {key: state.storage.get(key) for key in keys})

    def answers(self, turn: Turn, state: State, question: MayForget) -> None:
        for answer in sent(turn, StillKept):
            hinted = {hint.key for target in state.hints.targets() for hint in state.hints.of(target)}
            if answer.holds_nothing and (hinted or state.storage.keys):
                self.broken(turn.node, f"tells {source_of(turn)} that it is empty, but still has keys or hints", SOURCE)
            for key in question.keys:
                siblings = state.storage.get(key).siblings
                is_stray = bool(siblings) and turn.node not in state.homes(key)
                needs = key in hinted or is_stray or not all(version.deleted for version in siblings)
                if needs and key not in answer.keys:
                    what = f"lets {source_of(turn)} drop the tombstone of {key}, though it keeps a copy that needs it"
                    self.broken(turn.node, what, SOURCE)

    def hears(self, turn: Turn, state: State, answer: StillKept) -> None:
        question = self._questions[turn.node]
        source = source_of(turn)
        if answer.look == question.number:
            question.answers[source] = answer
        if answer.holds_nothing and source not in state.everyone:
            self._drained[turn.node].add(source)

    def drops(self, state: State, cell: str, key: str, held: Versions) -> None:
        age = state.now - self._written[state.name].pop(cell, 0)
        if not all(version.deleted for version in held.siblings):
            self.broken(state.name, f"garbage-collects {key}, which is not deleted", SOURCE)
        elif age <= state.settings.tombstone_grace:
            self.broken(state.name, f"drops the tombstone of {key} before the grace period is over", SOURCE)
        elif state.is_cassandra:
            return  # Cassandra relies on the grace period alone.
        elif not self.amnesia.happened and (other := self._objector(state, key, held)):
            self.broken(state.name, f"drops the tombstone of {key}, though {other} may have an older value", SOURCE)

    def _objector(self, state: State, key: str, held: Versions) -> str:
        """Only the silence of a home counts as consent, because the grace time covers that."""
        question = self._questions[state.name]
        if question.asked.get(key) != held:
            return "another node"
        if state.hints.keeps(key):
            return "its own hint"
        excused = (state.name, *state.homes(key), *self._drained[state.name])
        for other in (*state.everyone, *state.ring.departed):
            answer = question.answers.get(other)
            if key in answer.keys if answer is not None else other not in excused:
                return other
        return ""
