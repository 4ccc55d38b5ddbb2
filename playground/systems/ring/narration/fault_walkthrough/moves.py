"""The steps of a change of members: its proposal, the new ring, the copies that move, and the old ones that go."""

from collections import Counter
from collections.abc import Hashable, Mapping

from algorithms.machine import Received, Record, counted
from algorithms.ring import rules
from algorithms.ring.commands import AddNode, RemoveNode, SetWeight
from algorithms.ring.expulsion import newly_expelled
from algorithms.ring.messages import ChangeRequest, KeysFetched, Prepare, RingIs
from algorithms.ring.range_transfer import UnitFetch
from algorithms.ring.ranges import gains
from algorithms.ring.state import State
from algorithms.ring.table import Ring, names_of
from nodes.observation import Turn
from playground.health import Servers
from playground.system_api import SparingReaction, notes, said, sends, shown, values
from playground.systems.ring.lookup import live_keys, servers, store_of
from playground.systems.ring.movement import copies_of, movement
from playground.systems.ring.narration.blocked_move import blocked_move
from playground.text import listed, they

MOST_KEYS = 3
"""The most keys that a sentence names."""


class MoveSteps:
    """Tells each ring once, at the node that decides on it. The Paxos rounds in between are left out."""

    def __init__(self, walk: SparingReaction) -> None:
        self._walk = walk
        self._trail = walk.trail
        self._rings: dict[str, Ring] = {}
        """By node: its ring after its last turn."""
        self._known: set[Hashable] = set()
        """The `_content` of each ring that is no news."""
        self._planned = 0
        """How many copies the last ring has to move."""
        self._deleted: Counter[str] = Counter()
        """By node: the old copies that it has deleted since the last step about that."""

    def begin_anew(self) -> None:
        """Start from how things stand at an action. The walk may have been over, and have missed what came before."""
        self._rings |= {name: state.ring for name, state in self._states().items()}
        self._known |= {*map(_content, self._rings.values())}

    def _states(self) -> dict[str, State]:
        return servers(self._trail.world, self._trail.service)

    def take(self, turn: Turn, state: State) -> None:
        self._tell_proposal(turn, state)
        before = self._rings.get(state.name, state.ring)
        self._rings[state.name] = state.ring
        if any(notes(turn, rules.EPOCH)):
            self._tell_ring(turn, state, before)
        for note in notes(turn, rules.LOST_RANGE, rules.EXPELLED):
            is_loss = note.words is not None and note.words.rule != rules.EXPELLED
            if is_loss and self._trail.is_first(note.rule):
                self._walk.tell(said(note, [state.name]), state.name, tone="bad", rule=note.rule)
        for target, message in sends(turn, KeysFetched):
            self._tell_copy(state, target, message)
        for note in notes(turn, rules.STRAYS_ERASED):
            self._deleted[state.name] += values(note)["count"]
            self._tell_deletion(state)

    # ------------------------------------------------------------ the proposal

    def _tell_proposal(self, turn: Turn, state: State) -> None:
        node = state.name
        walk = self._walk
        request = turn.event.message if type(turn.event) is Received else None
        prepares = list(sends(turn, Prepare))
        how = " (Prepare)" if prepares else ""
        if isinstance(request, ChangeRequest) and prepares and self._trail.is_first("asked", request.change):
            self._trail.is_first("proposal")
            text = f"{node} is asked to {_wording(request.change)}, so it proposes a new ring to the members{how}."
            walk.tell(text, node, sent=prepares)
        for note in notes(turn, rules.EVICT):
            peer = values(note).get("peer", node)
            text = f"A majority considers {node} alive again, so {node} proposes a ring with itself in it{how}."
            if peer != node:
                why = f"{node} has considered {peer} dead for {walk.timeout(node, state.settings.remove_dead_after)}"
                text = f"{why}, and a majority agrees, so {node} proposes a ring without {peer}{how}."
            if self._trail.is_first("operator", peer, peer == node):
                walk.tell(text, node, peer, sent=prepares, rule=note.rule)

    # ------------------------------------------------------------ a new ring

    def _tell_ring(self, turn: Turn, state: State, before: Ring) -> None:
        node = state.name
        ring = state.ring
        event = turn.event
        rule = rules.EPOCH.id
        if type(event) is Received and isinstance(event.message, RingIs):
            if node in names_of(ring.evicted) and node in names_of(before.goal):
                text = f"{node} learns from {event.source} (RingIs) that it was declared dead and removed."
                self._walk.tell(text, node, event.source, tone="waiting", rule=rule)
        elif _content(ring) not in self._known:
            self._walk.key = self._walk.label = ""
            text = self._decision(state, before)
            self._walk.tell(text, node, sent=sends(turn, RingIs), tone="plain" if ring.coming else "good", rule=rule)
        self._known.add(_content(ring))

    def _decision(self, state: State, before: Ring) -> str:
        ring = state.ring
        settings = state.settings
        is_agreed = settings.membership == "agreed"
        decider = "a majority accepts" if is_agreed else f"{state.name} announces"
        decision = f"{decider} ring epoch {ring.epoch}"
        opening = decision.capitalize() if is_agreed else decision  # A node's name keeps its small letter.
        if expelled := newly_expelled(before, ring):
            return f"{opening}, which removes {listed(expelled)} by force, so no key is copied first."
        if ring.coming:
            return f"{opening} (RingIs), in which {_difference(ring)}, {self._copies_to_make(state)}."
        if before.coming and ring.members == before.members:
            return f"{opening}, which cancels the change, so the keys stay with {listed(ring.names, 6)}."
        owners = f"{they(ring.names, 'owns', 'own', 6)} the keys now"
        if before.coming == ring.members and gains(before.members, before.coming, settings):
            return f"Every new owner reports that it is ready (RangesHeld), so {decision}: {owners}."
        return f"{opening}: {owners}."

    def _copies_to_make(self, state: State) -> str:
        world = self._trail.world
        ring = state.ring
        settings = state.settings
        names = {*self._states(), *ring.everyone}
        stores = [store_of(world, self._trail.service, name) for name in world.names if name in names]
        moved = movement(live_keys(stores, settings), ring.members, ring.coming, settings)
        self._planned = moved.moved
        if not moved.moves:
            return "but no key is stored in the ranges that change owners"
        targets = {name for _, name in moved.moves}
        return f"so {moved.words()} must move to {listed([name for name in world.names if name in targets])}"

    # ------------------------------------------------------------ the copies

    def _tell_copy(self, state: State, target: str, message: KeysFetched) -> None:
        taker = self._trail.machine(target)
        exchange = taker.state.exchanges.get(message.exchange) if taker is not None and message.keys else None
        if exchange is None or not isinstance(exchange.purpose, UnitFetch):
            return
        if self._trail.is_first("copy", exchange.purpose.epoch):
            names = [shown(key) for key in message.keys]
            keys = listed(names) if len(names) <= MOST_KEYS else counted(len(names), "key")
            if self._planned > len(names):
                keys += " as a first batch"
            text = (
                f"{target} asks for the keys of a range that it gains (FetchKeys), so {state.name} sends it {keys}, "
                "and keeps its own replica for now."
            )
            self._walk.key = message.keys[0]
            self._walk.label = names[0]
            self._walk.tell(text, state.name, sent=[(target, message)])

    def _tell_deletion(self, state: State) -> None:
        """Hints for a former member go the same way as old copies, so they share the step."""
        working = [server for server in self._states().values() if self._trail.is_working(server.name)]
        has_old_hints = any(name not in server.everyone for server in working for name in server.hints.targets())
        if has_old_hints or any(server.ownership.strays for server in working):
            return
        names = [name for name in self._trail.world.names if name in self._deleted]
        copies = copies_of(self._deleted.total())
        self._deleted = Counter()
        if self._trail.is_first("deleted", state.ring.epoch):
            deleted = f"{they(names, 'has', 'have')} deleted {copies} of other nodes' keys"
            text = f"{deleted}, now that every owner has confirmed them (KeysFetched)."
            self._walk.tell(text, *names, tone="good", rule=rules.STRAYS_ERASED.id)

    # ------------------------------------------------------------ how things stand

    def blocked(self, servers: Servers, members: Mapping[str, State], newest: State) -> str:
        """A change that cannot go on until a fault ends."""
        ring = newest.ring
        move = blocked_move(ring, members, servers.missing(ring.everyone), newest.settings)
        if move is not None:
            return f"Ring epoch {ring.epoch} cannot end: {move.clause(servers)}."
        reached = max(len(servers.reached(name, ring.names)) for name in members)
        is_proposed = self._trail.has_told("proposal") or any(member.proposal for member in members.values())
        if is_proposed and 2 * reached <= len(ring.names):
            needed = f"A new ring needs a majority of the {len(ring.names)} members"
            return f"{needed}, and no node reaches more than {reached}, itself included."
        return ""

    def unfinished(self, members: Mapping[str, State], newest: State) -> str:
        ring = newest.ring
        trail = self._trail
        if ring.coming:
            return f"The move of ring epoch {ring.epoch} ends once all new owners have their replicas."
        if any(member.proposal is not None for member in members.values()):
            return "No majority has accepted the proposed ring yet."
        near = [member for member in members.values() if trail.can_talk(member.name, newest.name)]
        if back := [member.name for member in near if member.name in names_of(ring.evicted)]:
            return f"{they(back, 'is', 'are')} within reach again, but not back in the ring yet."
        if any(member.ring != ring and member.name in ring.names for member in near):
            return f"Not every member has heard of ring epoch {ring.epoch} yet."
        if any(member.ownership.strays for member in members.values()):
            return "The old replicas of keys are kept until every owner has confirmed them."
        return ""


def _content(ring: Ring) -> Hashable:
    """The ring without its proposer. With gossip, several nodes announce the same end of a move."""
    return ring.epoch, ring.members, ring.coming


def _wording(change: Record) -> str:
    if isinstance(change, SetWeight):
        return f"give {change.node} the weight {change.weight:g}"
    assert isinstance(change, AddNode | RemoveNode), f"{change} is no change of members."
    return f"{'add' if isinstance(change, AddNode) else 'remove'} {change.node}"


def _difference(ring: Ring) -> str:
    joining = [name for name in ring.everyone if name not in ring.names]
    leaving = [name for name in ring.names if name not in names_of(ring.coming)]
    parts = []
    if joining:
        parts.append(they(joining, "joins", "join"))
    if leaving:
        parts.append(they(leaving, "leaves", "leave"))
    return " and ".join(parts) or "the weights change"
