"""What a service of users' own nodes looks like now, by the role and the term that each node reports.

The algorithm is unknown, so every sentence is a reading of one machine, and none explains or predicts.
"""

from collections import Counter
from pathlib import PurePath
from typing import Any

from algorithms.machine import Received, Record, TimerFired
from algorithms.maelstrom.protocol import Message
from nodes.agenda import Arrival
from nodes.node import Node
from nodes.observation import Turn
from playground.health import Health, Leader, Member, Narrator, ServiceState, Status
from playground.io import brief
from playground.text import lasting
from playground.usercode.hosts.maelstrom.portrait import REQUESTS, LogTail, Portrait, portrait_of
from playground.usercode.hosts.maelstrom.server import DIES, LEADS, REPORTS, RESIGNS, Server
from playground.usercode.hosts.variables import value_of

ELECTION = "election"
MOST_CAMPAIGNS = 3
"""The story tells so many of each server between two leaders. A server that is cut off campaigns for ever."""


def title_of(node: str) -> str:
    """What the screen calls the code in this file or command: `my_raft.py`."""
    words = [node] if node.endswith(".py") else node.split()
    files = [word for word in words if "." in word or "/" in word]
    return brief(PurePath((files or words or [""])[-1]).name.split(" ")[-1], 24)


def portrait_of_server(server: Server) -> Portrait:
    """It is empty for a program that is no Raft, and in a recording that has no attributes."""
    attributes = server.guest.variables() if server.guest else {}  # Copying a long log takes longer than a frame.
    if not attributes:
        attributes = {name: value_of(copy) for name, copy in server.attributes().items()}
    return portrait_of(attributes, server.lives.setup.settings.workload)


def own_timers(node: Node, service: str) -> dict[str, tuple[int, int]]:
    """By name: when the code has set each timer, and when it is due. Those of its host have names in parentheses."""
    timers = ((name, timer) for (owner, name), timer in node.timers.items() if owner == service)
    return {name: (timer.set_at, timer.due) for name, timer in timers if not name.startswith("(")}


def election_timer(timers: dict[str, tuple[int, int]]) -> str:
    """The one that is called so, or else the longest; empty if none is set."""
    return max(timers, key=lambda name: ("elect" in name.lower(), timers[name][1] - timers[name][0]), default="")


class MaelstromState(ServiceState):
    has_leaders = True

    @classmethod
    def title_with(cls, settings: Any) -> str:
        return title_of(settings.node)

    @classmethod
    def member(cls, machine: Any) -> Member | None:
        if not isinstance(machine, Server):
            return None
        return Member(machine.status.role or None, machine.status.term, leads=machine.status.role == "leader")

    @classmethod
    def mark(cls, machine: Any) -> object:
        """Never False, so that the timeline takes a state, and its `memory`, after a server's first turn."""
        return super().mark(machine) or None

    def as_leader(self, name: str) -> Leader:
        leader = super().as_leader(name)
        return leader._replace(title="") if self.members[name].term is None else leader

    @property
    def memory(self) -> LogTail:
        """The log of a server that has just been born, which shows how the code counts its entries."""
        known: LogTail | None = self.timeline.memory
        if known is not None:
            return known
        machines = (self.world.machine(name, self.service) for name in self.members)
        logs = (portrait_of_server(machine).log for machine in machines if isinstance(machine, Server))
        return next((log for log in logs if log is not None), LogTail())

    @property
    def status(self) -> Status:
        """Only code that has the roles of an election is expected to have a leader."""
        usual = super().status
        members = self.members
        servers = self.servers
        machines = {name: self.world.machine(name, self.service) for name in members}
        for name, machine in machines.items():
            if isinstance(machine, Server) and machine.end:
                return Status(Health.DEGRADED, f"{name} has crashed", f"{name} {machine.end.splitlines()[0]}")
        missing = servers.missing(servers.names)
        present = [name for name in members if name not in missing]
        if leader := next((leader for leader in self.leaders if leader.node in present), None):
            rivals = (other.node for other in self.leaders if other is not leader and other.works)
            rest = f"; {usual.sentence}" if usual.health is not Health.OK else "."
            rest = next((f"; {rival} also says that it leads." for rival in rivals), rest)
            return Status(usual.health, usual.headline, f"{leader.node} leads {leader.title}".strip() + rest)
        if not present or not (self.timeline.elected or self.in_role("follower") or self.in_role("candidate")):
            return usual
        return self._election(present)

    def _election(self, present: list[str]) -> Status:
        timers = {name: own_timers(self.world.node(name), self.service) for name in present}
        waits = [(own[election_timer(own)][1], name, election_timer(own)) for name, own in timers.items() if own]
        due, first, timer = min(waits, default=(0, "", ""))
        if candidate := next((name for name in self.in_role("candidate") if name in present), ""):
            sentence = f"{candidate} is a candidate{_in_term(self.members[candidate])}."
            return Status(Health.DOWN, ELECTION, sentence, ELECTION, due=due)
        old = self.leaders[0].node if self.leaders else ""
        cause = f"The leader {self.servers.absence([old])}" if old else "Nobody leads"
        left = lasting(max(0, due - self.world.now))
        wait = f"; {first}'s timer ({brief(timer, 16)}) has {left} left" if first else ""
        headline = f"leader is {self.servers.trouble(old)}" if old else "no leader"
        return Status(Health.DOWN, headline, f"{cause}{wait}.", ELECTION, due=due)


class MaelstromNarrator(Narrator):
    """Tells of each change of a role to or from leader or candidate, with the event that caused it."""

    cues = (REPORTS, LEADS, RESIGNS, DIES)

    def __init__(self, *given: Any) -> None:
        super().__init__(*given)
        self._known: dict[str, Member] = {}
        self._campaigns = Counter[str]()

    def narrate(self, state: MaelstromState, turn: Turn | None) -> None:
        before = self._known
        self._known = state.members
        for name, member in self._known.items():
            old = before.get(name, Member())
            cause = _cause(turn) if turn is not None and turn.node == name else ""
            if member == old:
                continue
            if member.leads:
                self.say_elected(f"{name} {cause}becomes the leader{_in_term(member)}.", name)
                self._campaigns.clear()
            elif old.leads and member.role and cause:  # Without a turn, it has been restarted.
                self.say(f"{name} {cause}steps down{_in_term(member)}.", (name,), Health.DEGRADED)
            elif member.role == "candidate" and self._campaigns[name] < MOST_CAMPAIGNS:
                self.say(f"{name} {cause}becomes a candidate{_in_term(member)}.", (name,), Health.DEGRADED)
                self._campaigns[name] += 1
        machine = self.world.machine(turn.node, self.service) if turn is not None else None
        if turn is not None and isinstance(machine, Server) and machine.end:
            self.say(f"{turn.node} {machine.end.splitlines()[0]}", (turn.node,), Health.DOWN)

    def episode_of(self, packet: Arrival, payload: Record) -> str:
        """While nobody leads, all that the servers say to each other counts, except for the clients' requests."""
        is_own = packet.source in self.servers and packet.target in self.servers
        return ELECTION if is_own and isinstance(payload, Message) and payload.type_name not in REQUESTS else ""


def _in_term(member: Member) -> str:
    return "" if member.term is None else f" in term {member.term}"


def _cause(turn: Turn) -> str:
    match turn.event:
        case TimerFired(name) if not name.startswith("("):
            return f"times out ({brief(name, 24)}) and "
        case Received(source, Message(type_name)):
            return f"gets {brief(type_name, 24)} from {source} and "
        case _:
            return ""
