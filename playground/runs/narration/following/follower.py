"""Follows one request of a session, from its client to its answer and to what is still open after that.

The system's tracer tells what the machines do; without one, the messages that the request causes are told.
"""

from __future__ import annotations

from msgspec.structs import replace

from algorithms.machine import Asked, Failed, Ok, Received, Record, Send, SetTimer, TimerFired, Unknown
from nodes.node import CLIENT_WENT_DOWN
from nodes.observation import Observation, Turn
from playground.io.errors import BadInput
from playground.runs.narration.following.base import STALL_THRESHOLD, BaseFollower, following_of, posthumous
from playground.runs.narration.story.monitor import Monitor
from playground.session.events.sentences import in_all
from playground.session.language import Ask, write
from playground.session.language.requests import verb_of
from playground.session.plugin.followed import Followed, Remark, Step, Tone
from playground.session.plugin.following import ONLY_SENT, WRITES, Reaction, Tracer, Trail, shown
from playground.session.plugin.system import System
from playground.session.requests import comparable
from playground.session.session import Session
from playground.status.words import lasting, listed

MOST_STEPS = 24
"""A request can set off an exchange that never ends, as heartbeats do."""


class MessageTracer(Tracer):
    """A turn belongs to the request if it takes a message that such a turn has sent, or a timer set by the client's."""

    def __init__(self, trail: Trail, system: System, label: str) -> None:
        super().__init__(trail)
        self.label = label
        self._system = system
        self._under_way: list[tuple[str, str, Record]] = []
        self._timers: set[str] = set()

    def _name(self, message: Record) -> str:
        return shown(self._system.message_name(message))

    def take(self, turn: Turn) -> None:
        if self.trail.outcome is not None or (cause := self._cause(turn)) is None:
            return
        node = turn.node
        targets = dict[str, list[str]]()
        for effect in turn.effects:
            if type(effect) is Send and self._system.messaging.payload(effect.message) is not None:
                self._under_way.append((node, effect.target, effect.message))
                if effect.target != node:
                    targets.setdefault(self._name(effect.message), []).append(effect.target)
            elif type(effect) is SetTimer and node == self.trail.client:
                self._timers.add(effect.name)
        writes = any(isinstance(effect, WRITES) for effect in turn.effects)
        actions = ["writes to its disk"] if writes else []
        actions += [f"sends {name} to {listed(list(dict.fromkeys(names)))}" for name, names in targets.items()]
        if writes and not self.trail.can_write(node):
            actions = ["cannot write to its disk"]  # What it sends waits for that write.
        if actions and len(self.trail.steps) < MOST_STEPS:
            text = f"{node} {listed([cause, *actions] if cause else actions)}."
            self.trail.tell_once(text, text, node)

    def _cause(self, turn: Turn) -> str | None:
        """What the node does first, as in "gets Prepare from n1"; None if the turn is not the request's."""
        event = turn.event
        if type(event) is Asked:
            return "" if event.request_id == self.trail.request_id else None
        if type(event) is TimerFired:
            return "has waited" if turn.node == self.trail.client and event.name in self._timers else None
        if type(event) is not Received or (event.source, turn.node, event.message) not in self._under_way:
            return None
        self._under_way.remove((event.source, turn.node, event.message))
        return "" if event.source == turn.node else f"gets {self._name(event.message)} from {event.source}"

    def carried(self, source: str, target: str, message: Record) -> str | None:
        is_ours = self.trail.outcome is None and (source, target, message) in self._under_way
        return self._name(message) if is_ours else None


def sample(session: Session, service: str, is_write: bool, number: int) -> str:
    """A command for the service: its `number`-th write, or a read of that. Raises BadInput if there is none."""
    system = session.system(service)
    if not system.following and "put" not in system.requests.verbs:
        raise BadInput(f'{service} has no usual {"write" if is_write else "read"}; type ":follow" and a request')
    return f"{service}: {following_of(system).sample(session.world, service, is_write, number)}"


class Follower(BaseFollower):
    """Collects the steps of one request. Attach it before the world runs on after the request."""

    def __init__(self, session: Session, request_id: int, monitor: Monitor | None = None) -> None:
        """With the session's `monitor`, a request that is an action, such as a handover, ends with the outcome."""
        ask = session.answers.requests[request_id]
        assert ask.client is not None, "A request that was sent names its client."
        assert ask.service is not None, "A request that was sent names its service."
        self.request_id = request_id
        self._ask = ask
        self._system = session.system(ask.service)
        self._title = write(Ask(ask.request, reach=ask.reach))
        trail = Trail(session.world, ask.service, ask.client, request_id, ask.request)
        super().__init__(session, trail, MessageTracer(trail, self._system, verb_of(ask.request)), monitor)
        self._has_begun = False
        self._answer = Remark(ask.client, "waiting", "waiting")
        self._answer_step: Step | None = None
        self._sender = ""
        """The node whose message the client has taken last, if it was down by then."""

    def observe(self, observation: Observation) -> None:
        """Take one observation of the world."""
        if self.is_over:
            return
        told = len(self.steps)
        if not self._faults:
            self._look_for_outcome()
        super().observe(observation)
        if len(self.steps) > told and not self._faults:  # The next `look` may be a while away, and misdate the loss.
            self._look_for_loss()

    def _take(self, turn: Turn) -> None:
        trail = self._trail
        event = turn.event
        if type(event) is Asked and event.request_id == self.request_id:
            trail.client = turn.node
            trail.command = event.command
            self._has_begun = True
            self._tracer = following_of(self._system).tracer(trail) or self._tracer
        if not self._has_begun or trail.machine(turn.node) is None:
            return
        if turn.node == trail.client:
            self._sender = self._dead_sender(turn)
        super()._take(turn)

    def _look_for_outcome(self) -> None:
        """The world knows it, not the client's turn: an answer can wait for the client's disk, and die with it."""
        session = self._session
        if self._trail.outcome is None:
            session.answers.look(session.world)
            if (outcome := session.answers.outcome(self.request_id)) is not None:
                self._tell_outcome(outcome, session.world.answered_at.get(self.request_id, session.world.now))

    def look(self) -> None:
        """Tell what no observation shows: the client's answer, and that a story has come to rest."""
        trail = self._trail
        session = self._session
        if self.is_over:
            return
        self._end_faults()
        trail.tell_gathered()
        if trail.outcome is None:
            return
        if not self.is_lost:
            unfinished = self._tracer.unfinished()
            waited = session.world.now - trail.steps[-1].at
            if waited >= STALL_THRESHOLD and unfinished not in ("", self._awaited):
                self._awaited = unfinished  # Its time is rounded, since a replay looks at other instants.
                trail.steps.append(Step(session.world.now - waited % 100_000, unfinished, "waiting", ()))
            is_finished = not (unfinished or trail.is_gathering or self.carriers())
            if self._ending is None or not self.awaits_outcome:
                self.is_over = is_finished
            else:
                self.is_only_watching = is_finished
                if self._ending.is_due(self.began, trail.steps[-1].at, is_finished, self.is_resting):
                    self.tell_outcome()
        self._ended = session.world.now, len(session.interventions)

    @property
    def awaits_outcome(self) -> bool:
        return super().awaits_outcome and self._ending is not None and self._ending.answers(self.began)

    def _look_for_loss(self) -> None:
        """No step keeps its tick for a write that is gone."""
        trail = self._trail
        client = self._trail.client
        if self.is_over:
            return
        has_written = self._answer.tone != "bad" and self._tracer.is_write and trail.outcome not in (None, Ok(False))
        if not ((loss := self._tracer.loss()) and has_written):  # Asking makes the tracer look at the disks.
            return
        self.is_over = self.is_lost = True
        self._ended = trail.world.now, len(self._session.interventions)
        for place, step in enumerate(trail.steps):
            if step.tone == "good" or step is self._answer_step:
                trail.steps[place] = replace(step, tone="bad")
        told = "takes the write for sent, and it" if self._answer.text == ONLY_SENT else "was told ok, and the write"
        trail.tell(f"{client} {told} is lost: {loss}.", client, tone="bad")
        self._answer = Remark(client, "lost", "bad")

    def _end_faults(self) -> None:
        super()._end_faults()
        self._look_for_outcome()
        self._look_for_loss()

    def _tell_outcome(self, outcome: Record, at: int) -> None:
        trail = self._trail
        trail.end_gathering()
        trail.outcome = outcome
        client = trail.client
        took = round(at, -3) - round(self.began, -3)  # It must agree with the steps' times, which are rounded.
        after = f" after {lasting(took)}" if took else ""
        tone: Tone = "bad"
        if isinstance(outcome, Failed):
            answer = "failed"
            text = f"The request fails{after}, and has changed nothing: {in_all(outcome.reason)}."
        elif isinstance(outcome, Unknown):
            reason = in_all(outcome.reason)
            answer = "unknown"
            text = f"{client} gives up{after}, and cannot know the outcome: {reason}."
            if (is_down := not trail.world.node(client).up) or outcome.reason == CLIENT_WENT_DOWN.format(client):
                text = f"{client} {'is down' if is_down else 'has restarted'}, and does not know the outcome."
        else:
            answer, meaning = self._tracer.success(outcome)
            answer = answer or self._plain_answer(outcome)
            if self._tracer.is_write:
                tone = self._tracer.assurance()
                if tone == "good" and (liars := trail.liars(sorted(self._tracer.holders()))):
                    disks = "disks lie" if liars[1:] else "disk lies"
                    tone = "waiting"
                    meaning = f"A power loss can still take it from {listed(liars, 5)}, whose {disks}."
            elif not any(step.tone == "bad" for step in trail.steps):
                tone = "waiting" if self._tracer.is_doubtful else "good"
            is_blind = self._tracer.is_write and answer == ONLY_SENT
            news = "takes the write for sent" if is_blind else f"gets its answer{after}: {answer}"
            text = f"{client} {news}. {meaning}".rstrip() + posthumous(self._sender)
        self._answer = Remark(client, answer, tone)
        self._answer_step = Step(at, text, tone, (client,))
        trail.steps.append(self._answer_step)

    def _plain_answer(self, outcome: Record) -> str:
        is_empty = isinstance(outcome, Ok) and outcome.value is None
        return "ok" if is_empty else shown(comparable(self._ask, outcome, self._system))

    # ------------------------------------------------------------ for the screen

    @property
    def noun(self) -> str:
        """`write`, `read`, or `request` for any other."""
        if isinstance(self._tracer, MessageTracer | Reaction):
            return "request"
        return "write" if self._tracer.is_write else "read"

    def followed(self, steps: int | None = None) -> Followed:
        """The request now, with only its first `steps` steps if that is given, and no packet of a later step."""
        trail = self._trail
        tracer = self._tracer
        own = Remark(trail.client, f"{tracer.label}: {self._answer.text}".removeprefix(": "), self._answer.tone)
        remarks = [own, *(remark for remark in tracer.remarks() if remark.node != trail.client)]
        if self.is_lost and remarks[1:] and all(remark.tone == "good" for remark in remarks[1:]):
            del remarks[0]  # It may have come back since the story ended.
        is_promising = not (self.is_over or self.is_resting or self._answer.tone == "bad")
        return replace(
            self._followed(self._title, remarks, steps),
            ahead=tuple(tracer.ahead()) if is_promising else (),
            answer="" if trail.outcome is None else self._answer.text,
        )
