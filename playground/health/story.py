"""Puts the changes between successive states of a service into sentences."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any, ClassVar

from algorithms.machine import Note, Record, Rule
from nodes.agenda import Arrival
from nodes.observation import Turn
from playground.health.backlog import DeliveryAnomaly
from playground.health.response import Response
from playground.health.timeline import Timeline
from playground.health.values import Health, Line, LineKind, Offer, Status


class Narrator:
    """Tells of new leaders. A system's own subclass can say more. It remembers only what it has said."""

    cues: ClassVar[tuple[Rule, ...]] = ()
    """`narrate` is called right after each turn with a note that cites one of these rules."""
    episodes: ClassVar[Mapping[type[Record], str]] = {}
    """The messages for which time slows down during an episode, each with the noun for what it is part of."""
    details: ClassVar[tuple[type[Record], ...]] = ()
    """The messages, or their envelopes, that only an enlarged tile draws. Time slows for them only then."""
    timer: ClassVar[str] = ""
    """A timer that messages keep from running out. `timer_set` has, by node, when one last did."""
    awaits_holders = False
    """Whether to tell the end of a move only once the new holders are at work. A program looks at them at once."""
    anomalies: Sequence[DeliveryAnomaly] = ()
    """The records that consumer groups have skipped or received again. The monitor sets it before `narrate`."""

    def __init__(self, timeline: Timeline, tell: Callable[[Line], None]) -> None:
        self.timeline = timeline
        self.servers = timeline.servers
        self.world = timeline.servers.world
        self.service = timeline.servers.service
        self.settings: Any = timeline.spec.settings
        self.timer_set: dict[str, int] = {}
        self.is_expecting = False
        """Set it in `narrate` to be called again after the very next turn, for news that no note announces."""
        self.last_outcome = 0
        """When the latest episode ended."""
        self._tell = tell
        self._known_leader = ""

    def narrate(self, state: Any, turn: Turn | None) -> None:
        """`say` what has changed since the last call. `turn` has a note of `cues`; None is a routine look."""
        leader = state.leader
        known = self._known_leader
        if leader and leader != known:
            self.say_elected(f"{leader} takes over from {known}." if known else f"{leader} leads.", leader)
            self._known_leader = leader

    def status(self, state: Any) -> Status:
        """What the screen says of the servers now."""
        found: Status = state.status
        return found

    def note_standing(self, state: Any) -> Any:
        """What `response` will get as `before`. It is taken at the first fault of an episode, ahead of its effect."""
        return ()

    def response(self, state: Any, before: Any) -> Response | None:
        """What the servers are doing now, for the line of the tile. The default leaves that to the status.

        `before` is None if no episode has begun. What past actions have cost is told by the table, and not here.
        """
        return None

    def episode_of(self, packet: Arrival, payload: Record) -> str:
        """What a message under way is part of; empty for routine. `payload` is the message without its envelopes."""
        return self.episodes.get(type(payload), "")

    def is_ready(self, state: Any) -> bool:
        """Whether a new service has finished its start, beyond being healthy."""
        return True

    def say(
        self,
        text: str,
        nodes: Sequence[str] = (),
        health: Health = Health.OK,
        is_outcome: bool = False,
        offer: Offer | None = None,
        kind: LineKind = LineKind.OTHER,
        subjects: Sequence[str] = (),
        is_stage: bool = False,
    ) -> None:
        """Add a sentence to the story. `Line` explains the arguments."""
        if is_outcome:
            self.last_outcome = self.world.now
        line = Line(
            at=self.world.now,
            service=self.service,
            text=text,
            nodes=tuple(nodes),
            health=health,
            is_outcome=is_outcome,
            kind=kind,
            offer=offer,
            subjects=tuple(subjects),
            is_stage=is_stage,
        )
        self._tell(line)

    def say_elected(self, text: str, leader: str) -> None:
        """Add the outcome of an election."""
        self.last_outcome = self.world.now
        self._tell(Line(self.world.now, self.service, text, (leader,), is_outcome=True, kind=LineKind.ELECTED))


def cites(turn: Turn, rule: Rule) -> bool:
    return any(type(effect) is Note and effect.rule == rule.id for effect in turn.effects)
