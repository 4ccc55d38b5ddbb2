"""The step in which anti-entropy brings a node that was away up to date (Dynamo 4.7)."""

from collections.abc import Iterable, Mapping

from algorithms.machine import Received
from algorithms.ring import rules
from algorithms.ring.anti_entropy import Repair
from algorithms.ring.messages import Differ, FetchKeys
from algorithms.ring.state import State
from nodes.observation import Turn
from playground.system_api import SparingReaction, sends
from playground.text import listed


class RepairSteps:
    """All other comparisons are routine: under load, replicas always differ in the writes that are under way."""

    def __init__(self, walk: SparingReaction) -> None:
        self._walk = walk
        self._away: set[str] = set()
        """The nodes that have been missing, until they have compared their keys with another node."""

    def notice_missing(self, names: Iterable[str]) -> None:
        """These members are down or cut off now."""
        self._away.update(names)

    def take(self, turn: Turn, state: State) -> None:
        event = turn.event
        node = state.name
        if type(event) is not Received or not isinstance(event.message, Differ):
            return
        exchange = state.exchanges.get(event.message.exchange)
        peer = event.source
        if not self._away & {node, peer} or (exchange is not None and not isinstance(exchange.purpose, Repair)):
            return
        fetches = [(target, fetch) for target, fetch in sends(turn, FetchKeys) if exchange and target == peer]
        if fetches and self._walk.trail.is_first("repair"):
            text = (
                f"{node} compares its Merkle tree with {peer}'s, and finds keys that differ, so the two exchange them "
                "(anti-entropy, FetchKeys)."
            )
            self._walk.tell(text, node, sent=fetches, rule=rules.ANTI_ENTROPY.id)
        if fetches or exchange is None:
            self._away -= {node, peer}

    def unfinished(self, present: Mapping[str, State]) -> str:
        """`present` are the members that are not missing."""
        back = [
            name
            for name, state in present.items()
            if name in self._away
            and state.settings.anti_entropy
            and any(partner in present for partner in state.partners)
        ]
        return f"Anti-entropy has not compared the keys of {listed(back)} with another node's yet." if back else ""
