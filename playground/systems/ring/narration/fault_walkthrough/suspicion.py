"""The steps of the failure detector: a probe, a suspicion, a death, and a return (SWIM 3.1 and 4.2)."""

from collections.abc import Mapping, Sequence

from algorithms.machine import Received, TimerFired
from algorithms.ring import rules
from algorithms.ring.membership import DEAD, SUSPECTED
from algorithms.ring.messages import Ack, Ping, PingRequest
from algorithms.ring.state import State
from nodes.observation import Turn
from playground.health import Servers
from playground.system_api import SparingReaction, notes, rule_of, said, sends, values
from playground.text import listed, they


class SuspicionSteps:
    """Tells what a node finds out by itself before any other on its side. What it hears by gossip is left out."""

    def __init__(self, walk: SparingReaction) -> None:
        self._walk = walk
        self._trail = walk.trail
        self.acted_at = 0
        """When the last action took effect."""
        self._probe = ("", 0)
        """The node whose indirect probe was told, and that probe's sequence number."""
        self._declarers: dict[str, str] = {}
        """By node: who has last declared it dead."""

    def take(self, turn: Turn, state: State) -> None:
        self._tell_start_and_shutdown(turn)
        if type(turn.event) is TimerFired:
            self._tell_probe(turn, state)
            for note in notes(turn, rules.SUSPECTED):
                self._tell_suspicion(state, values(note)["peer"])
            for note in notes(turn, rules.DEAD):
                if rule_of(note) == rules.DEAD:
                    self._gather_death(state, values(note)["peer"])
        elif type(turn.event) is Received:
            self._tell_relayed_ack(state, turn.event)
            for note in notes(turn, rules.ALIVE):
                was_dead = rule_of(note) == rules.ALIVE_AGAIN
                self._tell_return(state, values(note)["peer"], turn.event, was_dead)

    def _tell_start_and_shutdown(self, turn: Turn) -> None:
        for rule in (rules.STARTING, rules.SERVING, rules.SHUT_DOWN, rules.DEAD_BY_SHUTDOWN, rules.DEAD_SINCE_START):
            for note in notes(turn, rule):
                if rule_of(note) == rule and self._trail.is_first(rule):
                    self._walk.tell(said(note, [turn.node]), turn.node, rule=rule.id)

    def _beliefs(self, state: State, peer: str) -> list[str]:
        """What the other nodes with which this one can talk think of the peer."""
        others = (name for name in state.everyone if name != state.name and self._trail.can_talk(state.name, name))
        return [self._trail.machine(name).state.membership.status(peer) for name in others]

    def _is_outdated(self, state: State, peer: str, timeouts: int) -> bool:
        """Whether a probe that began this many timeouts ago has met a fault which the last action has ended."""
        began = self._trail.world.now - timeouts * state.settings.probe_timeout
        return began < self.acted_at and self._trail.can_talk(state.name, peer)

    def _tell_probe(self, turn: Turn, state: State) -> None:
        requests = list(sends(turn, PingRequest))
        if not requests:
            return
        node = state.name
        (_, request) = requests[0]
        is_known = not state.is_alive(request.target) or {SUSPECTED, DEAD} & {*self._beliefs(state, request.target)}
        if not is_known and not self._is_outdated(state, request.target, 1) and self._trail.is_first("probe"):
            self._probe = node, request.sequence
            waited = self._walk.timeout(node, state.settings.probe_timeout)
            helpers = [name for name, _ in requests]
            text = (
                f"{node}'s Ping to {request.target} has had no Ack for {waited}, so it asks {listed(sorted(helpers))} "
                "to try as well (PingRequest): only its own link may be at fault."
            )
            self._walk.tell(text, node, request.target, sent=requests, tone="waiting")

    def _tell_relayed_ack(self, state: State, event: Received) -> None:
        ack = event.message
        node = state.name
        if isinstance(ack, Ack) and (node, ack.sequence) == self._probe:
            self._probe = ("", 0)
            if self._trail.has_told("probe") and not self._trail.has_told("suspected", ack.node):
                way = "late" if event.source == ack.node else f"through {event.source}"
                self._walk.tell(f"{ack.node}'s Ack arrives {way}, so {node} considers it alive.", node, ack.node)

    def _tell_suspicion(self, state: State, peer: str) -> None:
        node = state.name
        is_known = {SUSPECTED, DEAD} & {*self._beliefs(state, peer)}
        if not is_known and not self._is_outdated(state, peer, 3) and self._trail.is_first("suspicion"):
            self._trail.is_first("suspected", peer)
            text = f"{node}'s probe of {peer} ends without an Ack, so it suspects {peer}, and spreads that by gossip."
            self._walk.tell(text, node, peer, tone="waiting", rule=rules.SUSPECTED.id)

    def _gather_death(self, state: State, peer: str) -> None:
        """The nodes that one side of a partition declares dead share a step."""
        if peer not in state.everyone or DEAD in self._beliefs(state, peer) or not self._trail.is_first("dead", peer):
            return
        side = [name for name in state.everyone if self._trail.can_talk(state.name, name)]
        time = self._walk.timeout(state.name, state.settings.suspicion_time)
        self._declarers[peer] = state.name

        def sentence(dead: Sequence[str]) -> str:
            declarers = they(sorted({self._declarers[name] for name in dead}), "has", "have")
            are = they(dead, "is", "are")
            return f"{declarers} had no sign of life in {time} of suspicion, so {are} declared dead."

        def is_complete() -> bool:
            return all(name in side or self._trail.has_told("dead", name) for name in state.everyone)

        self._trail.gather(("deaths", *side), peer, sentence, is_complete, "waiting", rules.DEAD.id)

    def _tell_return(self, state: State, peer: str, event: Received, was_dead: bool) -> None:
        """Each node that a step has doubted is cleared by name. Of other nodes that are back, the first one is."""
        node = state.name
        walk = self._walk
        is_named = self._trail.has_told("dead", peer) if was_dead else self._trail.has_told("suspected", peer)
        is_back = was_dead or not self._trail.has_told("suspicion")
        if not (
            self._trail.is_first("alive", peer, was_dead) if is_named else is_back and self._trail.is_first("return")
        ):
            return
        if event.source == peer and isinstance(event.message, Ping | Ack):
            sign = f"gets {'a Ping' if isinstance(event.message, Ping) else 'an Ack'} from {peer}"
        else:
            sign = f"hears from {event.source} that {peer} is alive"
        text = f"{node} {sign}, so it no longer {'considers it dead' if was_dead else 'suspects it'}."
        walk.tell(text, node, peer, tone="good", rule=rules.ALIVE.id)

    def unfinished(self, servers: Servers, members: Mapping[str, State], everyone: Sequence[str]) -> str:
        """Over a link that is lossy, slow or open in one direction, opinions never settle, so none is waited for."""
        prober, sequence = self._probe
        if prober in members and (target := members[prober].membership.probes.get(sequence)):
            return f"{prober} is still waiting for an Ack from {target}."
        sides = servers.sides(everyone)
        for side in sides:
            unheard = [name for name in everyone if not any(servers.hears(peer, name) for peer in side)]
            if living := [name for name in unheard if not self._is_given_up(name, [members[peer] for peer in side])]:
                return f"The probes of {listed(side)} have not led to a verdict on {listed(living)} yet."
        for side in sides:
            doubted = [name for name in side if not all(members[peer].is_alive(name) for peer in side)]
            if doubted and not servers.cuts(side) and not servers.are_hindered(side):
                return "Some nodes have not heard yet that all the others within their reach are alive."
        if closed := [name for name, state in members.items() if not state.serves_clients]:
            return f"{they(closed, 'accepts', 'accept')} no clients while starting or stopping."
        return ""

    def _is_given_up(self, name: str, side: Sequence[State]) -> bool:
        watchers = [server for server in side if name in server.everyone]
        return not watchers or any(name in watcher.membership.dead for watcher in watchers)
