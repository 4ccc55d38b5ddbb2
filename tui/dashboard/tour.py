"""The tour for a newcomer: one key a step. Each step speaks of one system, and waits until it has reacted.

The tour never holds the user back: the key of the next step skips ahead, and any other key leaves the tour as it is.
The user may have done something else than the step asked for, so its words come from the cluster as it is. For the same
reason no step explains a term itself: whichever text uses one of `TERMS` first gets its explanation in front.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Mapping
from typing import NamedTuple

from playground.runs.topology import Cut, Topology, topology_of
from playground.status.state import ServiceState
from playground.status.values import Health
from playground.status.words import listed
from tui.dashboard.picture import Spotlight
from tui.input.actions import consumers
from tui.input.key_commands import ONE_LINK
from tui.live.live import LiveRun

AT_LEAST = 400_000
"""Virtual time that a step waits in any case (us): a fault begins with silence."""

SERVICES = 3
"""The tour speaks of the first so many: the ring, Raft and the broker."""

AT_MOST = 12_000_000
"""After so long the tour goes on, even if other faults keep the services busy."""


ELECTING, GROWING, CONSUMED = "electing", "growing", "consumed"
"""The parts that the services play in the tour: Raft, the ring and the broker."""

TERMS = {
    "^": "Each tile is one system, and all run on the same nodes.",  # Any first text.
    r"Raft|\blog\b": "Raft keeps the same log, a list of writes, on several nodes.",
    r"\blead": "One node, the leader, takes the writes.",
    r"\belect": "If the leader fails, the others elect a new one.",
    r"\bterm\b": "A term is one leader's time in office; each election begins the next.",
    "pre-vote": "A pre-vote is a trial vote.",
    "majority|minority": "A majority is more than half of all nodes that have a vote.",
    "commit": "The leader commits a write, which makes it final, once a majority has it.",
    r"\bring\b": "The ring spreads keys over the nodes, in several copies.",
    r"\bhint": "A hint is a write that one node keeps for another that is away.",
    "broker|topic": (
        "The broker works like Kafka: producers write records to a topic. Its lanes are called partitions, but "
        "have nothing to do with cuts of the network."
    ),
    "consumer": "Each partition has replicas, copies on several nodes, and is read by one consumer.",
    "coordinator": "One node, the coordinator, keeps track of the consumers.",
    "rebalanc": "To rebalance is to share the data out anew.",
    "network partition": "In a network partition, some nodes cannot reach the others.",
}
"""Patterns of terms, with their explanations. An explanation uses only the terms before it."""


class Words(NamedTuple):
    """A text, the part of the service that it speaks of, and the thing in that service's picture that it names."""

    text: str
    part: str = ""
    thing: tuple[str, str] | None = None


class Situation(NamedTuple):
    """What a step's words depend on."""

    run: LiveRun
    state: ServiceState
    nodes: tuple[str, ...]
    """The nodes that the user has killed or restarted last."""
    old_leader: str
    """Who led when the step's key was pressed."""
    across: Collection[str]
    """The machines that the choice of a partition has behind the wall."""
    beyond: Collection[str] = ()
    """The machines of `across` that are behind a second wall."""
    was_evicted: bool = False
    """Whether the ring had removed one of `nodes` when the step's key was pressed."""

    @property
    def servers(self) -> list[str]:
        """The items of `nodes` that are no clients."""
        return [name for name in self.nodes if name in self.state.servers]

    @property
    def topology(self) -> Topology:
        """Who reaches whom now."""
        return topology_of(self.state.world, tuple(self.state.servers), self.run.session.spec.clients)

    @property
    def consumer(self) -> str:
        """The first consumer that runs, if another can take its place; else empty."""
        session = self.run.session
        running = [consumer.name for consumer in consumers(session) if session.world.node(consumer.name).up]
        return running[0] if running[1:] else ""

    @property
    def growing(self) -> str:
        """The name of the service that takes in new nodes."""
        return next(name for name, display in self.run.log.displays.items() if "grow" in display.actions)

    @property
    def evicted(self) -> list[str]:
        """The items of `nodes` that the ring has removed because they were dead."""
        return [name for name in self.nodes if name in getattr(self.run.session.state(self.growing), "evicted", ())]

    @property
    def has_leftovers(self) -> bool:
        """Whether a service that the tour speaks of has old copies to erase, or records to catch up on."""
        return any(self.run.session.state(name).has_leftovers for name in [*self.run.monitor.services][:SERVICES])

    @property
    def is_stuck(self) -> bool:
        """Whether Raft is down, and no election can change that."""
        return self.state.status.health is Health.DOWN and not self.state.status.episode

    def is_sound(self, but: Collection[str] = ()) -> bool:
        """Whether these machines are down, and nothing else is wrong with a server or a link."""
        session = self.run.session
        services = [session.state(name).servers for name in self.run.monitor.services]
        return (
            self.topology.is_whole
            and not any(session.world.node(name).up for name in but)
            and all(each.runs(name) or name in but for each in services for name in each)
            and not self.state.servers.are_hindered(session.world.names)
        )

    @property
    def is_calm(self) -> bool:
        """Whether the services that the tour speaks of serve their clients, and have nothing left to work out.

        They count even while a zoom or another choice of tiles hides them.
        """
        statuses = [self.run.monitor.status(name) for name in [*self.run.monitor.services][:SERVICES]]
        return not any(each.episode or each.health is Health.DOWN for each in statuses)


STUCK = "Raft has no majority that can work together. It needs one to elect a leader and to commit."
WATCH = "Watch what each system does about it."
"""For a cluster with more faults than the step's own: the tour cannot foresee what comes of them."""


def _before_kill(now: Situation) -> Words:
    leader = now.state.leader
    return Words(
        f"{leader} leads Raft. Press {{key}} to kill it, and watch for an election.", ELECTING, ("node", leader)
    )


def _after_kill(now: Situation) -> Words:
    names, leader, session = listed(now.nodes), now.state.leader, now.run.session
    if not now.is_sound(but=now.nodes):
        return Words(WATCH)
    if leader and (words := _after_election(now)):
        return words
    if now.old_leader in now.nodes:
        if leader:
            term = now.state.as_leader(leader).term
            return Words(f"{leader} has won the votes, and leads Raft now, in term {term}.", ELECTING, ("node", leader))
        text = "Watch the timers run out. A node whose timer runs out asks for pre-votes, and then for votes."
        return Words(text, ELECTING, ("thing", "timer"))
    if now.servers:
        fact = f"{leader} still leads Raft. " if leader and leader == now.old_leader else ""
        return Words(f"{fact}Watch what the ring and the broker do without {listed(now.servers)}.")
    if any(consumer.name in now.nodes for consumer in consumers(session)):
        text = f"Watch whether the broker's group of consumers rebalances without {names}."
        return Words(text, CONSUMED, ("thing", "unread"))
    return Words(f"You have killed no server. The requests of {names} have stopped.")


def _after_election(now: Situation) -> Words | None:
    """The broker and the ring take longer than Raft to give a node up. None while Raft is still the news."""
    names = listed(now.servers)
    if now.evicted:
        return Words(f"Watch the ring rebalance: the others take over the keys of {listed(now.evicted)}.", GROWING)
    if now.run.monitor.status(now.growing).episode == "countdown":
        text = f"The ring keeps hints for {names}, but removes a node that stays dead. Watch the countdown."
        return Words(text, GROWING, ("thing", "hints"))
    if now.old_leader in now.nodes and now.run.now - now.state.timeline.seat.since >= AT_LEAST:
        return Words(f"Watch the broker fail over: any partitions that {names} led get new leaders.", CONSUMED)
    return None


def _before_restart(now: Situation) -> Words:
    if not now.servers:
        return Words(f"{now.nodes[0]} is still down. Press {{key}} to restart it.")
    if now.nodes[0] in now.evicted:
        return Words(f"{now.nodes[0]} is still down, and out of the ring. Press {{key}} to restart it.", GROWING)
    text = f"{now.nodes[0]} is still down. Press {{key}} to restart it, and watch the ring's hints."
    return Words(text, GROWING, ("thing", "hints"))


def _after_restart(now: Situation) -> Words:
    if not (now.nodes and now.is_sound()):
        return Words(WATCH)
    if not now.servers:
        return Words(f"Watch {listed(now.nodes)} go back to work.")
    if now.was_evicted:
        return Words(f"Watch {listed(now.servers)} join the ring again, and get a share of the keys back.", GROWING)
    return Words(f"Watch the ring hand any hints over to {listed(now.servers)}.", GROWING, ("thing", "hints"))


def _before_cut(now: Situation) -> Words:
    state, servers = now.state, now.state.servers.names
    walls = {name: (name in now.across) + (name in now.beyond) for name in servers}
    sides = [[name for name in servers if walls[name] == count] for count in range(3)]
    majority = next((side for side in sides if state.has_quorum(side)), None)
    if not now.across:
        return Words("Click a node to move it behind the wall, or choose from the list.", ELECTING)
    if majority is None:
        fact = "No side has enough running voters for a majority in Raft. "
    elif state.leader:
        fact = f"Raft's leader stands with the {'majority' if state.leader in majority else 'minority'}. "
    else:
        fact = ""
    return Words(f"{fact}Press Enter to cut the network there.", ELECTING)


def _after_cut(now: Situation) -> Words:
    old, leader, topology = now.old_leader, now.state.leader, now.topology
    side = next((side for side in topology.sides if old in side.servers), None)
    if topology.is_whole or now.state.servers.are_hindered(now.state.servers.names):
        return Words(WATCH)
    if old and leader == old:
        return Words(f"Raft's leader {old} still reaches a majority. Watch the ring and the broker.")
    if side is None or now.state.has_quorum(side.servers) or not now.state.servers.runs(old):
        return Words(WATCH)
    fact = f"{leader} leads Raft now." if leader else "Watch for an election."
    text = f"{old} is cut off from a majority, which a leader needs to commit. {fact}"
    return Words(text, ELECTING, ("node", leader or old))


def _before_heal(now: Situation) -> Words:
    if now.topology.is_whole:
        return Words("This is the past, before the network was cut. Let time run on.")
    if not now.state.has_quorum(now.state.servers.names):
        return Words("Press {key} to heal the network. Raft also needs more nodes that run.", ELECTING)
    fact = "In Raft, a side needs a majority to commit. " if now.topology.is_split else ""
    return Words(f"{fact}Press {{key}} to heal the network.", ELECTING)


def _after_heal(now: Situation) -> Words:
    text = "Watch the nodes rejoin. Where a Raft log differs, the leader's entries win."
    return Words(text, ELECTING, ("thing", "logs")) if now.is_sound() else Words(WATCH)


def _before_link(now: Situation) -> Words:
    leader = now.state.leader
    whose = f"of the leader {leader}" if leader else "of the selected node"
    text = f"A single link can fail too. Press {{key}}, then {ONE_LINK}, to cut one link {whose}."
    return Words(text, ELECTING, ("node", leader))


def _after_link(now: Situation) -> Words:
    match now.topology.cuts:
        case [Cut([one], [other], False)] if not now.topology.is_split:
            leader = now.state.leader
            fact = f" {leader} leads all the same, because it reaches a majority." if leader in (one, other) else ""
            return Words(f"{one} and {other} cannot talk to each other.{fact}", ELECTING)
        case _:
            return Words(WATCH)


def _before_link_heal(now: Situation) -> Words:
    fact = _after_link(now)
    return fact._replace(text=f"{fact.text} Press {{key}} to heal the link.") if fact.part else _before_heal(now)


def _after_grow(now: Situation) -> Words:
    new = now.state.servers.names[-1]
    text = f"Watch the ring rebalance: {new} gets its tokens, and copies only the keys whose walk now meets one."
    return Words(text, GROWING, ("node", new))


def _before_consumer_kill(now: Situation) -> Words:
    return Words(f"Press {{key}} to kill the consumer {now.consumer}.", CONSUMED, ("node", now.consumer))


def _before_library(now: Situation) -> Words:
    fact = "This is the past, and you can try something else from here. " if now.run.now < now.run.end else ""
    return Words(f"{fact}Press {{key}} for lessons and scenarios.")


class Step(NamedTuple):
    """`action` begins the step. In `ask`, `{key}` is its key."""

    action: str
    ask: Words | Callable[[Situation], Words]
    look: Words | Callable[[Situation], Words] | None = None
    is_sequel: bool = False
    """Whether it counts as one with the step before it."""


WALK = (
    "A key walks clockwise round the ring, and is stored on the first nodes that it meets. Each node has "
    "several tokens, positions on the ring: the more, the more even the load. Press {key} to add a node."
)
PILE = "Watch the consumers let go of their partitions and rebalance. Unread records pile up meanwhile, and then drain."
HEIRS = "Watch the records pile up while the coordinator waits for the dead consumer. Then the others rebalance."

STEPS = (
    Step("kill", _before_kill, _after_kill),
    Step("restart", _before_restart, _after_restart),
    Step("partition", Words("Press {key} to make a network partition.", ELECTING)),
    Step("cut", _before_cut, _after_cut, is_sequel=True),
    Step("heal", _before_heal, _after_heal),
    Step("cut_link", _before_link, _after_link),
    Step("heal", _before_link_heal, _after_heal, is_sequel=True),
    Step("grow", Words(WALK, GROWING, ("thing", "walk")), _after_grow),
    Step(
        "add_consumer",
        Words("Press {key} to add a consumer to the broker.", CONSUMED, ("thing", "consumers")),
        Words(PILE, CONSUMED, ("thing", "unread")),
    ),
    Step("kill_consumer", _before_consumer_kill, Words(HEIRS, CONSUMED, ("thing", "unread"))),
    Step(
        "follow_write",
        Words("Press {key} to follow one write.", ELECTING),
        Words("Space shows the next step. Esc stops following."),
    ),
    Step("jump_back", Words("Everything was recorded. Press {key} to go back to just before the last fault.")),
    Step("zoom", Words("The arrows select a node, and with Shift a tile. Press {key} to zoom in, and Esc to leave.")),
    Step("library", _before_library),
)

COMMANDS = {
    "kill ": "kill", "restart ": "restart", "partition ": "cut", "isolate ": "cut", "cut ": "cut", "heal": "heal",
    "calm": "heal", "add node": "grow", "add consumer": "add_consumer",
}  # fmt: skip
FAULTS = ("kill", "restart", "cut", "cut_link", "heal")
REBALANCES = ("restart", "grow", "add_consumer", "kill_consumer")
CHANGES = (*FAULTS, "grow", "add_consumer")


def action_of(command: str) -> str:
    """The action of the tour that a recorded command carries out; empty for none."""
    return next((action for words, action in COMMANDS.items() if command.split(": ")[-1].startswith(words)), "")


def _number(place: int) -> int:
    """The number under which the user sees this item of `STEPS`."""
    return sum(not step.is_sequel for step in STEPS[: place + 1])


class Tour:
    """Follows the leader of `service`. `keys` are the keys' names by action."""

    def __init__(self, service: str, keys: Mapping[str, str]) -> None:
        self._service = service
        self._keys = {**keys, "restart": keys["kill"], "kill_consumer": keys["kill"], "cut": "Enter"}
        self._keys["cut_link"] = keys["partition"]
        self._place = 0
        self._since: int | None = None
        """When the present step's key was pressed; None while the step asks for it."""
        self._busy = 0
        """When a rebalance was last seen at work."""
        self._ignored = -1
        """The latest step at which the user has done something else than it asks for."""
        self._nodes: tuple[str, ...] = ()
        self._was_evicted = False
        self._explained: dict[str, tuple[int, bool]] = {}
        """By term: the step that has explained it, and whether it did so while it asked for its key."""
        self.across: Collection[str] = ()
        """The machines behind the wall, while the user chooses a partition."""
        self.beyond: Collection[str] = ()

    @property
    def is_over(self) -> bool:
        """Whether the last step was taken."""
        return self._place >= len(STEPS)

    @property
    def action(self) -> str:
        """The action that the tour asks for; empty while the user should watch."""
        return "" if self.is_over or self._since is not None else STEPS[self._place].action

    def subject(self, run: LiveRun) -> str:
        """The node that must be selected for the present step; empty if any will do."""
        if self.action in ("kill", "cut_link"):
            return self._situation(run).state.leader
        if self.action == "kill_consumer":
            return self._situation(run).consumer
        return self._nodes[0] if self.action == "restart" else ""

    def acted(self, action: str, run: LiveRun, *nodes: str, at: int | None = None) -> None:
        """The user has carried out an action on these nodes, now or at the instant `at`.

        A change that belongs to no coming step ends the present one's watching, since something else goes on now.
        """
        is_late = action == "kill" and not self.is_over and STEPS[self._place].action.endswith("consumer")
        if is_late and any(consumer.name in nodes for consumer in consumers(run.session)):
            action = "kill_consumer"
        if action == "cut" and self.action == "cut_link":
            action = "cut_link"
        ahead = [place for place in range(self._place, len(STEPS)) if STEPS[place].action == action]
        is_pointless = action == "heal" and bool(ahead) and ahead[0] > self._place + (self._since is not None)
        if ahead and _number(ahead[0]) <= _number(self._place) + 2 and not is_pointless:
            is_repeated = ahead[0] == self._place and self._since is not None
            known = tuple(name for name in nodes if name in run.session.world.nodes)
            self._nodes = tuple(dict.fromkeys((*self._nodes, *known))) if is_repeated else known or self._nodes
            if not is_repeated:
                self._place, self._since = ahead[0], run.now if at is None else at
                self._was_evicted = bool(self._situation(run).evicted)
            self.follow(run)
        elif action in CHANGES and self._since is not None:
            self._place, self._since = self._place + 1, None
        elif action in ("", *CHANGES) and self._since is None:
            self._ignored = self._place

    def cancelled(self) -> None:
        """The user has closed the choice of a partition without one."""
        self._place -= self.action == "cut"

    def follow(self, run: LiveRun) -> None:
        """Go on to the next step if this one has happened, or if there is nothing left for it to undo."""
        if self._since is not None and (STEPS[self._place].look is None or self._has_settled(run, self._since)):
            self._place, self._since = self._place + 1, None
        if self.action == "restart":
            world = run.session.world
            self._nodes = tuple(name for name in self._nodes if name in world.nodes and not world.node(name).up)
            if not self._nodes:
                self._place += 1
        elif self.action == "heal" and run.now >= run.end and self._situation(run).topology.is_whole:
            self._place += 1
        elif self.action == "kill_consumer":
            self._place += not self._situation(run).consumer

    def _has_settled(self, run: LiveRun, since: int) -> bool:
        if STEPS[self._place].action == "follow_write":
            return run.following is None
        if not 0 <= run.now - since < AT_MOST:
            return True
        now = self._situation(run)
        if STEPS[self._place].action in REBALANCES and not now.is_stuck:  # The result stays in sight for a while.
            if now.has_leftovers or not now.is_calm:
                self._busy = run.now
            return run.now - max(since, self._busy) >= AT_LEAST
        return run.now - since >= AT_LEAST and (now.is_calm or (now.is_stuck and run.now - since >= 3 * AT_LEAST))

    def _situation(self, run: LiveRun) -> Situation:
        timeline = run.session.timelines[self._service]
        before = (each.node for each in reversed(timeline.leaderships) if each.since < (self._since or 0))
        return Situation(
            run, timeline.state(), self._nodes, next(before, ""), self.across, self.beyond, self._was_evicted
        )

    def text(self, run: LiveRun, selected: str) -> str:
        """What to read now; empty when the tour is over."""
        return self._words(run, selected).text

    def spotlight(self, run: LiveRun) -> Spotlight:
        """What the text speaks of. A user who tries something else gets to see all tiles meanwhile."""
        if self._ignored == self._place and self._since is None:
            return Spotlight()
        _, part, thing = self._words(run, "")
        services = {
            ELECTING: self._service,
            GROWING: self._situation(run).growing,
            CONSUMED: next((consumer.service for consumer in consumers(run.session)), ""),
        }
        return Spotlight(services.get(part, ""), thing)

    def _words(self, run: LiveRun, selected: str) -> Words:
        if self.is_over:
            return Words("")
        step, subject, now = STEPS[self._place], self.subject(run), self._situation(run)
        key = self._keys[step.action]
        if self.action == "kill" and not subject:
            if now.is_stuck:
                return Words(f"{STUCK} {self._keys['heal']} heals the network, and {key} restarts a node.", ELECTING)
            return Words("Raft has no leader that works at the moment. Watch for an election.", ELECTING)
        if subject and subject != selected:
            key = f"the arrows until {subject} is selected, then {key}"
        if self._since is not None and step.action in FAULTS and now.is_stuck:
            return Words(STUCK, ELECTING)
        words = step.ask if self._since is None or step.look is None else step.look
        words = words if isinstance(words, Words) else words(now)
        return words._replace(text=words.text.replace("{key}", key))

    def explanations(self, text: str) -> str:
        """What must be read before `text`: the meanings of its terms, unless an earlier text has given them."""
        here, found = (self._place, self._since is None), list[str]()
        for term, meaning in reversed(TERMS.items()):
            if re.search(term, " ".join((text, *found))) and self._explained.setdefault(term, here) == here:
                found.insert(0, f"{meaning} ")
        return "".join(found)

    @property
    def progress(self) -> str:
        """`3 of 8`."""
        return f"{_number(self._place)} of {_number(len(STEPS))}"
