"""Finds periods without a leader of a replicated log, and why the servers could not elect one.

A leader is recognized by its heartbeat timer, which also runs in a cluster of one. Times are true us.
"""

from __future__ import annotations

from algorithms.machine import Received, Record, SetTimer, TimerFired
from algorithms.replicated.view import LogView
from algorithms.units import SECOND
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.io.wording import listed
from playground.session.plugin.system import Section
from playground.systems.replicated.views import log_states

LONG = 1_000_000
"""Longer periods without a leader are reported. An election takes less."""


class Vacancy(Record, frozen=True):
    """There was no leader from `began` to `ended`. `why` names the voters that were unreachable; empty if none were."""

    began: int
    ended: int
    why: str


class Vacancies:
    """A ledger of the periods without a leader. `electing` are the types of messages that can complete an election.

    A proposer in Paxos may have to learn chosen values first.
    """

    def __init__(self, world: World, service: str, electing: tuple[type[Record], ...]) -> None:
        self._world, self._service, self._electing = world, service, frozenset(electing)
        self._led_until = 0
        self._why = ""
        self._longest = Vacancy(0, 0, "")

    def observe(self, observation: Observation) -> None:
        """Take one observation. Relevant are a leader's heartbeat, the timer of a follower that misses it, and messages
        that may have completed an election."""
        if observation.__class__ is not Turn or observation.service != self._service:
            return
        event = observation.event
        if type(event) is TimerFired:
            if event.name == "heartbeat":
                self._led(observation.at)
            elif event.name == "election":
                self._why = why_nobody_leads(self._world, self._service, observation.node) or self._why
        elif type(event) is Received and event.message.__class__ in self._electing and _sets_heartbeat(observation):
            self._led(observation.at)

    def _led(self, at: int) -> None:
        if at - self._led_until > self._longest.ended - self._longest.began:
            self._longest = Vacancy(self._led_until, at, self._why)
        self._led_until, self._why = at, ""

    @property
    def longest(self) -> Vacancy:
        """The longest period so far."""
        running = Vacancy(self._led_until, self._world.now, self._why)
        return max(self._longest, running, key=lambda each: each.ended - each.began)

    def lines(self) -> tuple[str, ...]:
        """Lines for the report; empty if there was always a leader soon."""
        longest = self.longest
        if longest.ended - longest.began < LONG:
            return ()
        why = longest.why or "no candidate won an election"
        return (f"there was no leader from {longest.began / SECOND:.3f} s to {longest.ended / SECOND:.3f} s: {why}",)

    def section(self) -> Section | None:
        """A section with these lines and their facts, for a service that has nothing else to report."""
        lines = self.lines()
        return Section(self._service, lines, self.longest) if lines else None


def _sets_heartbeat(turn: Turn) -> bool:
    return any(type(effect) is SetTimer and effect.name == "heartbeat" for effect in turn.effects)


def why_nobody_leads(world: World, service: str, candidate: str) -> str:
    """The voters that `candidate` needs and cannot reach; empty if there are none, or if there is a leader."""
    if any(each.leading is not None for each in log_states(world, service).values()):
        return ""
    view = world.view(candidate, service)
    if not isinstance(view, LogView):
        return ""
    for voters, needed in view.electorates:
        missing = [name for name in voters if name != candidate and not _is_reached(world, candidate, name)]
        if len(voters) - len(missing) < needed:
            gone = listed([f"{name} is {_what_is_wrong(world, name)}" for name in missing])
            return f"{gone}, but an election needs {needed} of the voters ({', '.join(voters)})"
    return ""


def _is_reached(world: World, candidate: str, name: str) -> bool:
    node, network = world.node(name), world.network
    return node.up and not node.paused and not network.blocked(candidate, name) and not network.blocked(name, candidate)


def _what_is_wrong(world: World, name: str) -> str:
    node = world.node(name)
    return "down" if not node.up else "paused" if node.paused else "cut off"
