"""The steps of hinted handoff: a hint is stored for a node that does not answer, and handed over (Dynamo 4.6)."""

from collections.abc import Mapping, Sequence

from algorithms.machine import Erase, Note, TimerFired, counted
from algorithms.ring import rules
from algorithms.ring.hints import PREFIX
from algorithms.ring.messages import Store
from algorithms.ring.state import State
from nodes.observation import Turn
from playground.system_api import SparingReaction, notes, said, sends, shown, values
from playground.systems.ring.lookup import servers
from playground.text import listed, they


class HintSteps:
    """Tells the first hint that is stored, the first ones that are handed over, and when a node has got them all."""

    def __init__(self, walk: SparingReaction) -> None:
        self._walk = walk
        self._trail = walk.trail
        self._served: set[str] = set()
        """The nodes to which some node has handed over all its hints, since the last step about that."""

    def take(self, turn: Turn, state: State) -> None:
        for note in notes(turn, rules.STAND_IN, rules.HINT):
            if not self._trail.has_told("hint") and self._is_first_hint(note) and self._trail.is_first("hint"):
                self._tell_hint(turn, state, note)
        for note in notes(turn, rules.HINTS_EXPIRED, rules.HINTS_PASSED_ON):
            if self._trail.is_first(note.rule):
                self._walk.tell(said(note, [state.name]), state.name, tone="waiting", rule=note.rule)
        if turn.event == TimerFired("hints"):
            self._tell_handoff(turn, state)
            self._tell_former_member(turn, state)
        for note in notes(turn, rules.HINTS_DELIVERED):
            self._served.add(values(note)["peer"])
            self._tell_delivery()

    def _is_first_hint(self, note: Note) -> bool:
        """A coordinator has stored its own hint by now. A stand-in has yet to get the write."""
        states = servers(self._trail.world, self._trail.service).values()
        return sum(len(state.hints.of(values(note)["owner"])) for state in states) <= (note.rule == rules.HINT.id)

    def _tell_hint(self, turn: Turn, state: State, note: Note) -> None:
        node = state.name
        key = values(note)["key"]
        owner = values(note)["owner"]
        keeper = node if note.rule == rules.HINT.id else values(note)["stand_in"]
        if state.is_alive(owner) and self._is_full(owner):
            why = f"{owner}'s disk is full, and it has not confirmed the write of {shown(key)} in time, so {node}"
        elif state.is_alive(owner):
            why = f"{owner} has not confirmed the write of {shown(key)} in time, so {node}"
        else:
            why = f"{node} believes that {owner}, a replica of {shown(key)}, is down, so it"
        if keeper == node:
            text = f"{why} keeps the write for {owner}, as a hint."
        else:
            text = f"{why} asks {keeper} to stand in and keep the write as a hint (Store)."
        stores = [
            (target, store) for target, store in sends(turn, Store) if (store.key, store.hint_for) == (key, owner)
        ]
        self._walk.key = key
        self._walk.label = shown(key)
        self._walk.tell(text, node, owner, sent=stores, tone="waiting", rule=note.rule)

    def _tell_handoff(self, turn: Turn, state: State) -> None:
        node = state.name
        stores = [(target, store) for target, store in sends(turn, Store) if not store.hint_for]
        if stores and self._can_hand_over(node, target := stores[0][0]) and self._trail.is_first("handoff"):
            hints = counted(len(state.hints.of(target)), "hint")
            text = f"{node} keeps {hints} for {target} and considers it alive, so the hinted handoff begins (Store)."
            self._walk.key = stores[0][1].key
            self._walk.label = shown(stores[0][1].key)
            self._walk.tell(text, node, sent=stores[:1])

    def _tell_former_member(self, turn: Turn, state: State) -> None:
        erased = (effect.cell for effect in turn.effects if type(effect) is Erase and effect.cell.startswith(PREFIX))
        targets = (cell.removeprefix(PREFIX).partition("/")[0] for cell in erased)
        former = next((name for name in targets if name not in state.everyone), "")
        if former and self._trail.is_first("former member"):
            text = f"{former} is no longer a member, so {state.name}'s hints for it go to the new owners of their keys."
            self._walk.tell(text, state.name)

    def _tell_delivery(self) -> None:
        if not self._owed() and self._trail.is_first("delivered"):
            targets = [name for name in self._trail.world.names if name in self._served]
            self._served = set()
            confirmed = f"{they(targets, 'has', 'have', 6)} confirmed every hint from the nodes within reach (Stored)"
            text = f"{confirmed}, so those nodes have deleted them."
            self._walk.tell(text, *targets, tone="good", rule=rules.HINTS_DELIVERED.id)

    def _can_hand_over(self, node: str, target: str) -> bool:
        return self._trail.can_talk(node, target) and not self._is_full(target)

    def _is_full(self, node: str) -> bool:
        return self._trail.is_working(node) and self._trail.world.node(node).disk.full

    def _owed(self) -> list[str]:
        """The nodes for which a node within their reach has hints."""
        states = servers(self._trail.world, self._trail.service).values()
        return [name for state in states for name in state.hints.targets() if self._can_hand_over(state.name, name)]

    def unfinished(self, members: Mapping[str, State], everyone: Sequence[str]) -> str:
        """What happens without further help. It names nobody, since the load keeps changing who has hints."""
        if self._owed():
            return "Some hints have not been replayed yet."
        if any(name not in everyone for member in members.values() for name in member.hints.targets()):
            return "The hints for a former member have not gone to the new owners of their keys yet."
        return ""

    def blocked(self, members: Mapping[str, State]) -> str:
        """The hints that stay until a fault ends."""
        targets = {name for member in members.values() for name in member.hints.targets()}
        waiting = [name for name in self._trail.world.names if name in targets]
        if waiting and all(map(self._is_full, waiting)):
            return f"The hints for {listed(waiting)} are kept for as long as the disk is full."
        if waiting:
            return f"The hints for {listed(waiting)} are kept until {'they' if waiting[1:] else 'it'} can be reached."
        return ""
